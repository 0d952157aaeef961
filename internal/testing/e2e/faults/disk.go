package faults

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// disksFill limits the size of the program's files, as a full disk does. The limit applies from the beginning
// of a step, in the middle of its first journal entry, or between a write to the worker and the entry that
// records it.
func disksFill() []Case {
	var cases []Case
	for _, step := range stepsOf(allPoints()) {
		if step == "verify" {
			continue // writes nothing
		}
		for _, f := range []struct {
			when string
			room int
		}{{"no byte fits", 0}, {"half a line of the journal fits", 100}} {
			cases = append(cases, Case{
				Step: step, Fault: "disk full", When: f.when, family: "disk", memory: true,
				run: func(ctx context.Context, tr *trial) (*Outcome, error) { return tr.diskIsFull(ctx, step, f.room) },
			})
		}
	}
	for _, w := range mainPath {
		cases = append(cases, Case{
			Step: w.step, Fault: "disk full", When: "from " + w.at.String() + " on", family: "disk", memory: true,
			run: func(ctx context.Context, tr *trial) (*Outcome, error) { return tr.diskFills(ctx, w.step, w.at) },
		})
	}
	return cases
}

func (tr *trial) journalSize() (int, error) {
	info, err := os.Stat(filepath.Join(tr.dir, "state", "journal.jsonl"))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	return int(info.Size()), nil
}

// diskIsFull runs a step in which the journal can grow only by room bytes, and retries it without the limit.
func (tr *trial) diskIsFull(ctx context.Context, step string, room int) (*Outcome, error) {
	if err := tr.runUpTo(ctx, step); err != nil {
		return nil, err
	}
	args, err := tr.args(step)
	if err != nil {
		return nil, err
	}
	size, err := tr.journalSize()
	if err != nil {
		return nil, err
	}
	p, err := startWithFileLimit(ctx, tr.Program, tr.dir, size+room, args...)
	if err != nil {
		return nil, err
	}
	tr.logf("no file may have more than %d bytes, and the journal has %d", size+room, size)
	return tr.onFullDisk(ctx, step, p, args)
}

// diskFills lets no file grow once the program has sent the request.
func (tr *trial) diskFills(ctx context.Context, step string, at request) (*Outcome, error) {
	if err := tr.runUpTo(ctx, step); err != nil {
		return nil, err
	}
	args, err := tr.args(step)
	if err != nil {
		return nil, err
	}
	started := make(chan *process, 1)
	tr.proxy.Intercept(func(e *Exchange) bool {
		if e.Kind != at.kind || e.Nth != at.nth {
			return false
		}
		size, err := tr.journalSize()
		if err == nil {
			p := <-started
			err = limit(ctx, p.cmd.Process.Pid, size)
		}
		tr.logf("no file may have more than the %d bytes of the journal: %v", size, err)
		return false
	})
	p, err := tr.launch(ctx, args...)
	if err != nil {
		return nil, err
	}
	started <- p
	return tr.onFullDisk(ctx, step, p, args)
}

func (tr *trial) onFullDisk(ctx context.Context, step string, p *process, args []string) (*Outcome, error) {
	out := &Outcome{}
	var err error
	if out.First, err = tr.wait(p, args); err != nil {
		return out, err
	}
	tr.proxy.Intercept(nil)
	if out.First.Status == 0 {
		return out, fmt.Errorf("%s was done on a full disk", step)
	}
	return out, tr.retryAndFinish(ctx, step, out)
}

package translate

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var (
	// ErrNoPlan means that a [Store] does not have the requested plan.
	ErrNoPlan = hint.Sentinel(hint.Waiting, "there is no translation plan", "{run:translate}")
	// ErrNothingRecorded means that a recording has no offsets, and must not replace the last one.
	ErrNothingRecorded = hint.Sentinel(hint.Waiting, "nothing was recorded: none of the selected groups has a committed offset for the topics", "")
)

// A Store is a directory with the last recording, all plans, and a journal of the writes to the
// target's groups. The directory is created by the first save. Do not use the directory of a
// migration, because every entry in a migration's journal affects its steps.
type Store struct {
	Dir string
	// Connector and Tool are recorded in the journal. Tool may be nil.
	Connector string
	Tool      *offsetmap.Tool
}

const recordingFile = "recording.json"

// Recording returns the last recording, or nil if there is none.
func (s Store) Recording() (*Recording, error) {
	r, err := statedir.Load(filepath.Join(s.Dir, recordingFile), ReadRecording)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case errors.Is(err, errUnusable):
		return nil, fmt.Errorf("%w; move the file away to start a new recording", err)
	}
	return r, err
}

// SaveRecording replaces the last recording atomically. It can fail with [ErrNothingRecorded].
func (s Store) SaveRecording(r *Recording) error {
	if r == nil || r.Summary().Offsets == 0 {
		return ErrNothingRecorded
	}
	return s.write(r, recordingFile)
}

// Plan returns the plan that was saved last. It fails with [ErrNoPlan], or as [ReadPlan] does.
func (s Store) Plan() (*Plan, error) { return s.readPlan(statedir.Plan) }

// SavePlan saves a plan. Earlier plans are kept, since each holds a backup.
func (s Store) SavePlan(ctx context.Context, p *Plan) error {
	if err := p.check(); err != nil {
		return err
	}
	if err := s.write(p, statedir.Named("plan", p.Digest), statedir.Plan); err != nil {
		return err
	}
	return s.journal(ctx, journal.Entry{Act: "translate", Phase: journal.PhaseDone, Plan: p.Digest})
}

// Apply calls [Apply] for the saved plan with the digest that a person has approved. It holds the
// directory's lock, and journals the start and the result. In addition to the errors of Apply and
// [Store.Plan], it can fail with [lock.ErrLocked].
func (s Store) Apply(ctx context.Context, target *kgo.Client, digest, by string) (_ *Plan, written int, _ error) {
	return s.commit(ctx, "translate-apply", digest, by, func(p *Plan) (int, error) { return Apply(ctx, target, p, time.Now()) })
}

// Restore is like [Store.Apply], but calls [Restore].
func (s Store) Restore(ctx context.Context, target *kgo.Client, digest, by string) (_ *Plan, written int, _ error) {
	return s.commit(ctx, "translate-restore", digest, by, func(p *Plan) (int, error) { return Restore(ctx, target, p) })
}

func (s Store) commit(ctx context.Context, action, digest, by string, write func(*Plan) (int, error)) (*Plan, int, error) {
	if strings.TrimSpace(by) == "" || strings.ContainsAny(digest, `/\`) {
		return nil, 0, errors.New("an approval needs the plan's digest and the name of a person")
	}
	plan, err := s.readPlan(statedir.Named("plan", digest))
	if err != nil {
		return nil, 0, err
	}
	if plan.Digest != digest {
		return nil, 0, fmt.Errorf("not approved: %w: its digest is %s", offsetmap.ErrPlan, plan.Digest)
	}
	release, err := statedir.TakeLock(ctx, s.Dir, s.Connector, program.User())
	if err != nil {
		return nil, 0, err
	}
	defer release()
	entry := journal.Entry{Act: action, Phase: journal.PhaseBegin, Plan: digest, Approved: by}
	if err := s.journal(ctx, entry); err != nil {
		return nil, 0, err
	}
	written, err := write(plan)
	entry.Phase = journal.PhaseDone
	if err != nil {
		entry.Phase = journal.PhaseFailed
		entry.Detail = err.Error()
	}
	if errors.Is(err, ErrIncomplete) {
		entry.Phase = journal.PhaseUnknown
	}
	return plan, written, errors.Join(err, s.journal(context.WithoutCancel(ctx), entry))
}

func (s Store) readPlan(name string) (*Plan, error) {
	path := filepath.Join(s.Dir, name)
	plan, err := statedir.Load(path, ReadPlan)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w %s", ErrNoPlan, path)
	}
	return plan, err
}

func (s Store) write(document interface{ Encode() ([]byte, error) }, names ...string) error {
	raw, err := document.Encode()
	if err := errors.Join(err, os.MkdirAll(s.Dir, 0o700)); err != nil {
		return err
	}
	for _, name := range names {
		if err := localfs.WriteFile(filepath.Join(s.Dir, name), raw); err != nil {
			return err
		}
	}
	return nil
}

func (s Store) journal(ctx context.Context, e journal.Entry) error {
	e.At, e.Connector, e.By, e.Tool = time.Now().UTC(), s.Connector, program.User(), s.Tool
	return journal.NewFile(filepath.Join(s.Dir, statedir.Journal)).Append(ctx, e)
}

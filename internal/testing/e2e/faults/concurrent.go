package faults

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/cutover"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// concurrentPrograms applies and starts two plans for one connector at the same time. At most one plan may
// start, and the target must get each record once.
func concurrentPrograms() []Case {
	var cases []Case
	for _, j := range []struct {
		what   string
		shared bool
	}{{"one journal for all", true}, {"a journal each", false}} {
		cases = append(cases, Case{
			Step: "apply and start", Fault: "twenty at once, with two plans that differ in C", When: j.what, family: "concurrent", memory: true,
			run: func(ctx context.Context, tr *trial) (*Outcome, error) { return tr.race(ctx, j.shared) },
		})
	}
	return cases
}

// contenders is the number of programs that run at the same time.
const contenders = 20

// laterC is the second plan's cutover offset for partition 0.
const laterC = 26

// contender is one program with its own directory.
type contender struct {
	dir  string
	plan *offsetmap.Plan
}

func (tr *trial) race(ctx context.Context, shared bool) (*Outcome, error) {
	// The old job has copied up to the later plan's cutover offset.
	if err := tr.Deliver(ctx, tr.at(0), firstC, laterC); err != nil {
		return nil, err
	}
	tr.targetEnds[tr.at(0)] += laterC - firstC
	all, err := tr.contenders(ctx, shared)
	if err != nil {
		return nil, err
	}
	out := &Outcome{}
	started, counts, err := tr.runContenders(ctx, all)
	if err != nil {
		return out, err
	}
	for _, line := range slices.Sorted(maps.Keys(counts)) {
		tr.logf("%d× %s", counts[line], line)
	}
	if len(started) > 1 {
		return out, fmt.Errorf("both plans were started: %v", started)
	}
	// If no program started a plan, a later attempt must be able to start one of them.
	for _, r := range all[:2] {
		if len(started) == 0 {
			if done, err := tr.attempt(ctx, r, false, counts); err != nil {
				return out, err
			} else if done {
				started[r.plan.Digest]++
			}
		}
	}
	if len(started) != 1 {
		return out, fmt.Errorf("afterwards no plan could be started: %v", counts)
	}
	if _, ok := started[all[1].plan.Digest]; ok {
		tr.expected[tr.at(0)] = cutover.Span{From: laterC, To: firstEnd}
	}
	for digest, n := range started {
		tr.logf("plan %.15s… was started by %d", digest, n)
	}
	out.Result = "one of the two plans was started; the others were refused"
	if out.Lost, out.Duplicates, err = tr.count(ctx); err != nil {
		return out, err
	}
	// Before the start, each plan may overwrite the other plan's offset.
	tr.watch.allowRewind(fmt.Sprintf("%s was rewound from %d to %d", tr.at(0), laterC-1, firstC-1))
	return out, tr.countRewinds(out)
}

// contenders makes both plans, and gives each directory one of them.
func (tr *trial) contenders(ctx context.Context, shared bool) ([]contender, error) {
	if err := tr.must(ctx, "create"); err != nil {
		return nil, err
	}
	base := tr.dir
	defer func() { tr.dir = base }()
	var all []contender
	for n := range contenders {
		r := contender{dir: filepath.Join(base, fmt.Sprintf("contender-%d", n))}
		if err := tr.prepareContender(base, r.dir, n%2 == 1, shared); err != nil {
			return nil, err
		}
		if n < 2 {
			tr.dir = r.dir
			if err := tr.must(ctx, "plan"); err != nil {
				return nil, err
			}
		} else if err := copyFile(filepath.Join(all[n%2].dir, "state", "plan.json"), filepath.Join(r.dir, "state", "plan.json")); err != nil {
			return nil, err
		}
		tr.dir = r.dir
		var err error
		if r.plan, err = tr.plan(); err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}

// prepareContender writes a contender's migration file, savepoint and journal.
func (tr *trial) prepareContender(base, dir string, later, shared bool) error {
	state := filepath.Join(dir, "state")
	if err := os.MkdirAll(state, 0o700); err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(base, "migration.yaml"))
	if err != nil {
		return err
	}
	const none = `"maxDuplicates": {
   "by": "faults",
   "reason": "set up by the test",
   "value": 0
  }`
	some := strings.Replace(none, "0\n", fmt.Sprintf("%d\n", laterC-firstC), 1)
	if !strings.Contains(string(text), none) {
		return errors.New("migration.yaml does not attest how many records may be repeated as it did")
	}
	if err := os.WriteFile(filepath.Join(dir, "migration.yaml"), []byte(strings.Replace(string(text), none, some, 1)), 0o600); err != nil {
		return err
	}
	from, to := filepath.Join(base, "state", "journal.jsonl"), filepath.Join(state, "journal.jsonl")
	if shared {
		err = os.Link(from, to)
	} else {
		err = copyFile(from, to)
	}
	if err != nil {
		return err
	}
	return tr.savepointAt(base, dir, later)
}

// savepointAt writes a contender's savepoint, optionally with the later cutover offset.
func (tr *trial) savepointAt(base, dir string, later bool) error {
	from, to := filepath.Join(base, "savepoint"), filepath.Join(dir, "savepoint")
	if !later {
		return os.CopyFS(to, os.DirFS(from))
	}
	next, err := offsetmap.Next(laterC)
	if err != nil {
		return err
	}
	var kept []offsetmap.TopicPartition
	for p := int32(1); p < partitions; p++ {
		kept = append(kept, tr.at(p))
	}
	prepared, err := flinkstate.PrepareRewriteDir(from, flinkstate.Rewrite{Next: map[offsetmap.TopicPartition]offsetmap.NextOffset{tr.at(0): next}, Kept: kept})
	if err != nil {
		return err
	}
	_, err = prepared.WriteDir(context.Background(), to)
	return err
}

func copyFile(from, to string) error {
	text, err := os.ReadFile(from)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.WriteFile(to, text, 0o600)
}

// runContenders runs apply and start in all directories at once. Half of the programs try to start even if
// their apply failed.
func (tr *trial) runContenders(ctx context.Context, all []contender) (started, counts map[string]int, err error) {
	started, counts = map[string]int{}, map[string]int{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for n, r := range all {
		wg.Go(func() {
			mine := map[string]int{}
			done, failed := tr.attempt(ctx, r, n%4 < 2, mine)
			mu.Lock()
			defer mu.Unlock()
			err = errors.Join(err, failed)
			if done {
				started[r.plan.Digest]++
			}
			for line, times := range mine {
				counts[line] += times
			}
		})
	}
	wg.Wait()
	return started, counts, err
}

// attempt applies and starts a contender's plan, and counts the exit statuses. Each command must succeed,
// refuse or report an unknown outcome.
func (tr *trial) attempt(ctx context.Context, r contender, startAnyway bool, counts map[string]int) (done bool, err error) {
	for _, args := range [][]string{{"apply"}, {"start", "--digest", r.plan.Digest, "--by", "faults"}} {
		p, err := startProgram(ctx, tr.Program, r.dir, nil, args...)
		if err != nil {
			return false, err
		}
		e, err := p.await()
		if err != nil {
			return false, err
		}
		counts[fmt.Sprintf("%s: exit %d", args[0], e.Status)]++
		switch e.Status {
		case 0, 3, 4, 5:
		default:
			return false, fmt.Errorf("%s: exit %d, neither done, nor refused, nor unknown: %s", args[0], e.Status, e.stderr)
		}
		if e.Status != 0 && (args[0] == "start" || !startAnyway) {
			return false, nil
		}
	}
	return true, nil
}

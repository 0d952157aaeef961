package chart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// Follow is the watching process. It does what [workspace.Set.Watch] does with o.Follow, and writes the status after each round.
func (p *Pod) Follow(ctx context.Context, set workspace.Set, o workspace.WatchOptions) error {
	ctx, cancel := context.WithCancel(ctx)
	var background sync.WaitGroup
	defer background.Wait()
	defer cancel()
	every := cmp.Or(o.Follow.Every, time.Minute)
	if p.objects != nil && p.name == "" {
		w := &watcher{Pod: p, rounds: make(chan []migration.Round, 1), proposals: map[string]*proposal{}}
		background.Go(func() { w.run(ctx) })
		p.expectRound(every)
		export := o.Rounds
		_, err := os.Stat(p.serversFile())
		hasServers := err == nil // an earlier chart has no such file
		o.Rounds = func(rounds []migration.Round) {
			if !p.applies && hasServers {
				rounds = append(rounds, p.removedEntries(ctx, rounds)...)
			}
			if export != nil {
				export(rounds)
			}
			p.expectRound(every)
			w.offer(rounds)
		}
	}
	if !p.applies || p.name != "" {
		set.Only = collect.NonNil(set.Only) // the volume also has the files of removed entries
		_, err := set.Watch(ctx, o)
		return err
	}
	release := p.asRelease()
	release.Options = set.Options
	if p.objects != nil {
		c := &commits{Pod: p, dir: filepath.Join(p.directory, ".values"), changed: make(chan struct{}, 1), written: map[string]string{}}
		if err := os.RemoveAll(c.dir); err != nil { // an earlier container of the pod may have left files
			return err
		}
		if _, err := c.refresh(ctx); err != nil {
			return err
		}
		background.Go(func() { c.run(ctx, min(every, commitsEvery)) })
		release.Dir = c.dir
		release.Changed = c.changed
	}
	return release.Watch(ctx, p.directory, o)
}

// longestRound is more than a round takes if no server answers.
const longestRound = 10 * time.Minute

func (p *Pod) expectRound(every time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.roundDue = time.Now().Add(2*every + longestRound)
}

// IsStuck reports whether the watching process has stopped making rounds. A round that finds every server down counts too.
func (p *Pod) IsStuck() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.roundDue.IsZero() && time.Now().After(p.roundDue)
}

// A watcher writes the status. It works behind the rounds, because a dry run may compare records.
type watcher struct {
	*Pod
	rounds    chan []migration.Round
	proposals map[string]*proposal // by name
	failed    bool                 // the last write has failed
}

// offer replaces the round that waits to be written.
func (w *watcher) offer(rounds []migration.Round) {
	select {
	case <-w.rounds:
	default:
	}
	w.rounds <- rounds
}

func (w *watcher) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case rounds := <-w.rounds:
			err := w.write(ctx, rounds)
			if err != nil && !w.failed && ctx.Err() == nil {
				w.Program.Notef("warning: the status is not written: %v", err)
			}
			w.failed = err != nil
		}
	}
}

// write writes the state of each migration, and removes the keys of those that are gone.
func (w *watcher) write(ctx context.Context, rounds []migration.Round) error {
	old, err := w.objects.read(ctx, w.objects.status)
	if err != nil {
		return err
	}
	// A Job may have written the result of an entry that is newer than this round.
	declared, err := w.objects.read(ctx, w.objects.values)
	if err != nil {
		return err
	}
	if v, ok := parseValues(declared); ok {
		w.setValues(v)
	}
	keys := map[string]*string{}
	for key := range old {
		if name, _, _ := strings.Cut(key, "."); declared[name+".yaml"] == nil {
			keys[key] = nil
		}
	}
	for _, r := range rounds {
		keys[keyOf(r.Name)] = new(block(w.describe(ctx, r)))
		if lines := w.updatesOf(r.Name); len(lines) > 0 {
			keys[keyOf(r.Name)+"."+updateKind] = new(block(lines))
		}
		if r.Status != nil && declared[r.Name+".yaml"] != nil {
			fields, _ := os.ReadFile(filepath.Join(w.directory, r.Name, statedir.Values)) // only a release with apply has the file
			keys[r.Name+"."+valuesKind] = w.offerOf(r.Name, fields)
		}
		if r.Status != nil && r.Status.Copying == "flink" {
			retireRollback(r.Name, old, keys)
		}
	}
	maps.DeleteFunc(w.proposals, func(_ string, p *proposal) bool { return p.age > proposalRounds })
	for _, p := range w.proposals {
		p.age++
	}
	if len(keys) == 0 {
		return nil
	}
	return w.objects.setStatus(ctx, keys)
}

// Updating keeps a line about an update for the status, until a commit changes the migration.
func (p *Pod) Updating(name, line string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.updates[name]) == 0 {
		p.updates[name] = []string{"The watching process has begun an update (" + now() + ")"}
	}
	if !slices.Contains(p.updates[name], line) {
		p.updates[name] = append(p.updates[name], line)
	}
}

func (p *Pod) updatesOf(name string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.updates[name])
}

// retireRollback removes the step that starts the Flink job from a rollback's result, once that job runs. After a new draft, it removes the whole result.
func retireRollback(name string, old, keys map[string]*string) {
	key := name + "." + rollbackKind
	switch result := old[key]; {
	case result == nil:
	case old[name+"."+draftKind] != nil:
		keys[key] = nil
	case strings.Contains(*result, startFlink):
		keys[key] = new(strings.ReplaceAll(*result, startFlink, "done: the Flink job runs again, so do not start it. The rollback's savepoint is "))
	}
}

// keyOf returns a valid key for a name. That of a connector without an entry may have any character.
func keyOf(name string) string {
	return strings.Map(func(r rune) rune {
		if isValid := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '-'; isValid {
			return r
		}
		return '_'
	}, name[:min(len(name), 200)])
}

// StateOf returns the lines of the status about a migration's state and its problems. word describes an error.
func StateOf(r migration.Round, word func(error) string) []string {
	s := stateOf(r.Status)
	switch {
	case r.Status != nil && r.Status.Failure == migration.FailureNoFiles:
		s.add("problem", fmt.Sprintf("connector %s is in service, but has no entry, so nothing verifies or updates it", r.Status.Connector))
		s.add("next", "restore its entry under migrations; to end the copy, set {connector: {state: absent}} there")
	case r.Status != nil && r.Status.Err() != nil:
		s.add("problem", word(r.Status.Err()))
	case r.Unreadable != nil:
		s.add("problem", word(r.Unreadable))
	}
	return s
}

// describe returns the state of a migration, with its problems and any change that is not applied.
func (w *watcher) describe(ctx context.Context, r migration.Round) state {
	s := state(StateOf(r, func(err error) string { return w.Program.Describe(r.Name, err) }))
	if errors.Is(r.Unreadable, kerr.SaslAuthenticationFailed) && w.hasCurrentChart() {
		s.add("next", fmt.Sprintf("set {restart: %q} at the top level of the values, once the Secret has the right login", now()))
	}
	if r.Status == nil || r.Status.Failure == migration.FailureNoFiles {
		return s
	}
	proposed := w.propose(ctx, r)
	switch {
	case len(proposed) > 0:
		s = append(s, proposed...)
	case r.UpdateErr != nil:
		s.add("not applied", w.Program.Describe(r.Name, r.UpdateErr))
	case r.Status.UpdatePending && w.applies:
		s.add("pending", "the values have a change that is not applied yet")
	case r.Status.Copying == "flink" && w.entry(r.Name).Rollback:
		s.add("next", w.Hints(r.Name).Command(hint.Step{"cutover", "--dry-run"})+", if you want a new cutover")
	}
	return s
}

// A proposal is the dry run of an update that needs a person's approval.
type proposal struct {
	cause string
	lines state
	age   int // in rounds
}

// proposalRounds is how many rounds a proposal is kept, unless its cause changes.
const proposalRounds = 10

// propose returns the lines for an update that only a person may approve, or none. That is a repair, the
// cancellation of a rollback, or the start of a connector that a person has stopped or deleted.
func (w *watcher) propose(ctx context.Context, r migration.Round) state {
	next := r.Status.Next.Command
	if updateNext := hint.Of(r.UpdateErr).Next.Step(); slices.Contains(updateNext, "--repair") {
		next = updateNext
	}
	o := migration.UpdateOptions{Repair: slices.Contains(next, "--repair"), CancelRollback: slices.Contains(next, "--cancel-rollback")}
	wasHalted := r.Status.Disruptions.Has(migration.CauseConnectorStopped, migration.CauseConnectorDeleted)
	if needsPerson := o.Repair || o.CancelRollback || wasHalted || errors.Is(r.UpdateErr, migration.ErrApproval); !needsPerson || !w.applies {
		delete(w.proposals, r.Name)
		return nil
	}
	cause := fmt.Sprint(o.Repair, o.CancelRollback, r.Status.Stage, r.Status.ConnectorState, r.Status.LastProofAt, w.entry(r.Name).Attempt, w.versionOf(r.Name))
	if known := w.proposals[r.Name]; known == nil || known.cause != cause {
		w.proposals[r.Name] = &proposal{cause: cause, lines: w.dryRun(ctx, r.Name, o)}
	}
	return w.proposals[r.Name].lines
}

// versionOf changes with the files of a migration. Its own file follows a commit only in the next round.
func (w *watcher) versionOf(name string) string {
	text, _ := os.ReadFile(w.pathOf(name)) // the round reports it
	w.mu.Lock()
	defer w.mu.Unlock()
	return fmt.Sprint(w.revision, statedir.Hash(text))
}

// dryRun describes an update, and names the values that approve it.
func (w *watcher) dryRun(ctx context.Context, name string, o migration.UpdateOptions) (s state) {
	files, err := workspace.Open(w.pathOf(name), w.quiet())
	if err != nil {
		return nil // the next round reports it
	}
	defer files.Close()
	u, err := files.UpdateWith(ctx, o)
	if err != nil {
		s.add("refused", w.Program.Describe(name, err))
		return s
	}
	if u.State != migration.UpdatePending {
		return nil
	}
	for _, line := range tables.UpdateLines(u) {
		s.add("needs an approval", line)
	}
	step := hint.Step{"update", "--approve", u.Digest}
	if o.Repair {
		step = append(step, "--repair")
	}
	if o.CancelRollback {
		step = append(step, "--cancel-rollback")
	}
	s.add("next", w.Hints(name).Command(step))
	return s
}

// NameOf returns the name of the migration that has a file in the release's directory.
func NameOf(path string) string { return filepath.Base(filepath.Dir(path)) }

package cutover

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// rivals makes a plan for each C of partition 0, all for one connector. The old job has delivered
// the records before the last C, which is more than the other plans claim.
func (env *testEnv) rivals(ctx context.Context, cs ...int64) (topic string, plans []*offsetmap.Plan, err error) {
	topic, mig, err := env.fillSmallTopic(ctx)
	if err != nil {
		return "", nil, err
	}
	if _, err := mig.Create(ctx); err != nil {
		return "", nil, err
	}
	last := slices.Max(cs)
	if err := produce(ctx, env.target, topicPartition{Topic: topic}, 50, int(last)); err != nil {
		return "", nil, err
	}
	for i, c := range cs {
		req := request(snapshot(positionAt(topic, 0, c), positionAt(topic, 1, 40)))
		req.Attestations.CopyOnly.Reason = fmt.Sprintf("rival %d says so", i) // makes the digests differ even if all else is equal
		req.Attestations.MaxDuplicates = offsetmap.Attest(last-c, "suite", "the scenario made it so")
		plan, err := mig.MakePlan(ctx, req)
		if err != nil {
			return "", nil, err
		}
		plans = append(plans, plan)
	}
	return topic, plans, nil
}

// otherProcess returns another program's Migration. It reads back for only a second, because an offset
// that a rival overwrote never returns.
func (env *testEnv) otherProcess(journal journal.Journal, topic string) (*migration.Migration, error) {
	return env.build(noWaitConnect{env.client}, journal, env.Stage, topic)
}

type noWaitConnect struct{ migration.Connect }

func (h noWaitConnect) AwaitOffsets(ctx context.Context, name string, want func([]connectrest.Offset) error, within time.Duration) ([]connectrest.Offset, error) {
	return h.Connect.AwaitOffsets(ctx, name, want, min(within, time.Second))
}

func (env *testEnv) journal(name string) *journal.File {
	return journal.NewFile(filepath.Join(env.dir, name))
}

// Twenty callers concurrently apply and start two different plans. At most one plan starts, the
// target has its records once, and every other caller gets the reason.
func TestTwoPlansAtOnce(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	var all sync.WaitGroup
	for _, journals := range []string{"one journal", "a journal each"} {
		for round := range 2 {
			env, _, _ := cell(t, stage, fmt.Sprintf("%s %d", journals, round))
			all.Go(func() {
				if err := env.race(t.Context(), journals == "a journal each"); err != nil {
					t.Errorf("%s: %v", journals, err)
				}
			})
		}
	}
	all.Wait()
}

func (env *testEnv) race(ctx context.Context, apart bool) error {
	topic, plans, err := env.rivals(ctx, 50, 60)
	if err != nil {
		return err
	}
	before, err := env.ends(ctx, topic)
	if err != nil {
		return err
	}
	var mu sync.Mutex
	started := map[int]int{}
	var refusals []error
	var all sync.WaitGroup
	for n := range 20 {
		name := "journal.jsonl"
		if apart {
			name = fmt.Sprintf("journal-%d.jsonl", n)
		}
		mig, err := env.otherProcess(env.journal(name), topic)
		if err != nil {
			return err
		}
		all.Go(func() {
			_, err := mig.Apply(ctx, plans[n%2])
			if err == nil || n%4 < 2 { // some start what others applied
				err = start(ctx, mig, plans[n%2])
			}
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				started[n%2]++
			} else {
				refusals = append(refusals, err)
			}
		})
	}
	all.Wait()
	for _, err := range refusals {
		var refused *migration.RefusedError
		if !errors.As(err, &refused) && migration.ExitStatus(err) != migration.ExitUnknown && !errors.Is(err, connectrest.ErrNotStopped) {
			return fmt.Errorf("neither refused nor unknown: exit status %d: %w", migration.ExitStatus(err), err)
		}
	}
	if err := check(len(started) <= 1, "both plans were started: %v", started); err != nil {
		return err
	}
	if _, err := env.journal("journal.jsonl").Read(ctx); err != nil {
		return err
	}
	// A later caller may finish one of the two plans, but not both.
	if len(started) == 0 {
		mig, err := env.migration([]string{topic})
		if err != nil {
			return err
		}
		for i, p := range plans {
			if _, err := mig.Apply(ctx, p); err == nil && start(ctx, mig, p) == nil {
				started[i]++
			}
		}
		if err := check(len(started) == 1, "afterwards %d plans could be started: %v", len(started), errors.Join(refusals...)); err != nil {
			return err
		}
	}
	from := 50
	if started[1] > 0 {
		from = 60
	}
	return env.expectCopied(ctx, before, map[topicPartition][2]int{{Topic: topic}: {from, 100}, {Topic: topic, Partition: 1}: {40, 40}})
}

// hookedJournal is a journal that runs a hook before an entry is written. It simulates another process
// that acts between a step's last check and its write, or after the write.
type hookedJournal struct {
	journal.Journal
	action string
	do     func()
	after  func() // runs before the write is journaled as done
}

func (b *hookedJournal) Append(ctx context.Context, e journal.Entry) error {
	if e.Act == b.action && e.Phase == journal.PhaseBegin && b.do != nil {
		do := b.do
		b.do = nil
		do()
	}
	if e.Act == b.action && e.Phase == journal.PhaseDone && b.after != nil {
		b.after()
	}
	return b.Journal.Append(ctx, e)
}

// A write of another plan is delayed. It arrives after the first plan's last check before its
// resume.
func TestAWriteOnItsWayWhileAnotherPlanStarts(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	env, _, r := cell(t, stage, "")
	ctx := t.Context()
	topic, plans, err := env.rivals(ctx, 50, 60)
	if err != nil {
		t.Fatal(err)
	}
	before, err := env.ends(ctx, topic)
	if err != nil {
		t.Fatal(err)
	}
	arrived, release, written := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	r.answer(func(_ http.ResponseWriter, req *http.Request) bool {
		if req.Method == http.MethodPatch {
			body, _ := io.ReadAll(req.Body)
			req.Body = io.NopCloser(bytes.NewReader(body))
			if bytes.Contains(body, []byte(`"offset":59`)) {
				close(arrived)
				<-release
			}
		}
		return false
	})
	slow, err := env.otherProcess(env.journal("journal.jsonl"), topic)
	if err != nil {
		t.Fatal(err)
	}
	go func() { _, err := slow.Apply(ctx, plans[1]); written <- err }()
	<-arrived
	let := sync.OnceValue(func() error { close(release); return <-written })
	quick, err := env.otherProcess(&hookedJournal{Journal: env.journal("journal.jsonl"), action: "resume", do: func() { _ = let() }}, topic)
	if err != nil {
		t.Fatal(err)
	}
	_, first := quick.Apply(ctx, plans[0])
	if first == nil {
		first = start(ctx, quick, plans[0])
	}
	second := let()
	if first == nil {
		t.Error("plan 1 was started while a write of plan 2 was on its way")
	} else if s := migration.ExitStatus(first); s != migration.ExitDrift {
		t.Errorf("exit status %d: %v", s, first)
	}
	if second != nil {
		t.Fatalf("plan 2: %v", second)
	}
	if err := start(ctx, slow, plans[1]); err != nil {
		t.Fatal(err)
	}
	if err := env.expectCopied(ctx, before, map[topicPartition][2]int{{Topic: topic}: {60, 100}, {Topic: topic, Partition: 1}: {40, 40}}); err != nil {
		t.Error(err)
	}
}

// Two operators start two equivalent plans at once. One plan starts, and that plan can be rolled
// back.
func TestEqualPlansStartedAtOnce(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	env, _, r := cell(t, stage, "")
	ctx := t.Context()
	topic, plans, err := env.rivals(ctx, 50, 50)
	if err != nil {
		t.Fatal(err)
	}
	first, err := env.otherProcess(env.journal("journal.jsonl"), topic)
	if err != nil {
		t.Fatal(err)
	}
	errs := map[int]error{}
	second, err := env.otherProcess(&hookedJournal{Journal: env.journal("journal.jsonl"), action: "resume", do: func() { errs[0] = start(ctx, first, plans[0]) }}, topic)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range plans {
		if _, err := first.Apply(ctx, p); err != nil {
			t.Fatal(err)
		}
	}
	errs[1] = start(ctx, second, plans[1])
	maps.DeleteFunc(errs, func(_ int, err error) bool { return err != nil })
	if len(errs) != 1 || r.sent("/resume") != 1 {
		t.Fatalf("%d plans were started by %d resumes", len(errs), r.sent("/resume"))
	}
	for won := range errs {
		_, err := first.Rollback(ctx, plans[1-won], migration.RollbackOptions{})
		if err := refusedFor(err, "journal/other-plan"); err != nil {
			t.Error(err)
		}
		if back, err := first.Rollback(ctx, plans[won], migration.RollbackOptions{}); err != nil || !back.Started {
			t.Errorf("rollback of the plan that was started: %+v, %v", back, err)
		}
	}
}

// A rollback runs between a start's last check and its resume. The connector is kept, because the
// migration did not create it. It must not run from the offsets that the rollback restored.
func TestRolledBackWhileItStarts(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	env, _, r := cell(t, stage, "")
	ctx := t.Context()
	topic, mig, err := env.fillSmallTopic(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := env.connect.Create(ctx, connectrest.CreateRequest{Name: env.connector, Config: env.config([]string{topic}), InitialState: connectrest.StateStopped}); err != nil {
		t.Fatal(err)
	}
	plan, err := mig.MakePlan(ctx, request(snapshot(positionAt(topic, 0, 50), positionAt(topic, 1, 40))))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := mig.Apply(ctx, plan); err != nil {
		t.Fatal(err)
	}
	var back *migration.RolledBack
	var backErr error
	racing, err := env.otherProcess(&hookedJournal{Journal: env.journal("journal.jsonl"), action: "resume", do: func() {
		back, backErr = mig.Rollback(ctx, plan, migration.RollbackOptions{})
	}}, topic)
	if err != nil {
		t.Fatal(err)
	}
	started := start(ctx, racing, plan)
	if backErr != nil || back.Started {
		t.Fatalf("rollback: %+v, %v", back, backErr)
	}
	if err := refusedFor(started, "journal/rolled-back"); err != nil {
		t.Error(err)
	}
	if n := r.sent("/resume"); n != 0 {
		t.Errorf("%d resumes were sent after the rollback", n)
	}
}

// A start runs between a rollback's check and its first write. The rollback must see that the
// connector runs, and not delete it as if it had never run.
func TestStartedWhileItIsRolledBack(t *testing.T) {
	t.Parallel()
	stage, _ := embedded(t)
	env, _, _ := cell(t, stage, "")
	ctx := t.Context()
	topic := env.topic("t")
	if err := env.create(ctx, 1, topic); err != nil {
		t.Fatal(err)
	}
	if err := env.flinkCopied(ctx, topicPartition{Topic: topic}, 30, 0); err != nil {
		t.Fatal(err)
	}
	mig, err := env.migration([]string{topic})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := mig.Create(ctx); err != nil {
		t.Fatal(err)
	}
	plan, err := mig.MakePlan(ctx, request(snapshot(positionAt(topic, 0, 0)))) // no offset is stored, so none is restored
	if err != nil {
		t.Fatal(err)
	}
	if _, err := mig.Apply(ctx, plan); err != nil {
		t.Fatal(err)
	}
	racing, err := env.otherProcess(&hookedJournal{Journal: env.journal("journal.jsonl"), action: "rollback", do: func() {
		if err := start(ctx, mig, plan); err != nil {
			t.Error(err)
		}
		if _, err := mig.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience}); err != nil {
			t.Error(err)
		}
	}}, topic)
	if err != nil {
		t.Fatal(err)
	}
	back, err := racing.Rollback(ctx, plan, migration.RollbackOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if err := expectBoundary(back, "30"); err != nil {
		t.Error(err)
	}
}

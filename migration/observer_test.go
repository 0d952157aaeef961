package migration_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
)

// recordingObserver records each event, and the step whose context came with it.
type recordingObserver struct {
	steps, entries, proofs []string
	plans                  map[string]string
}

type recordingKey struct{}

func (o *recordingObserver) BeginStep(ctx context.Context, s migration.Step) (context.Context, func(migration.StepResult)) {
	o.plans[s.Name] = s.Plan
	return context.WithValue(ctx, recordingKey{}, s.Name), func(r migration.StepResult) { o.steps = append(o.steps, s.Name+" "+r.Outcome()) }
}

func (o *recordingObserver) Journaled(ctx context.Context, e journal.Entry) {
	if ctx.Value(recordingKey{}) != nil {
		o.entries = append(o.entries, fmt.Sprint(e.Act, " ", e.Phase))
	}
}

func (o *recordingObserver) Compared(ctx context.Context, p *migration.Proof) {
	o.proofs = append(o.proofs, fmt.Sprint(ctx.Value(recordingKey{}), " ", p.Copied))
}

type diskFullJournal struct{ journal.Journal }

func (diskFullJournal) Append(context.Context, journal.Entry) error { return errors.New("disk full") }

func TestAnObserverSeesStepsEntriesAndProofs(t *testing.T) {
	t.Parallel()
	ctx, o := t.Context(), &recordingObserver{plans: map[string]string{}}
	w := prepared(t)
	w.options = append(w.options, migration.WithObserver(nil, o))
	w.steps = w.migration(w.source.admin)
	w.migrationWith(w.source.admin, diskFullJournal{w.journal}).Create(ctx)
	w.steps.Preflight(ctx, w.requestFrom("20", "32")) // there is no connector
	w.steps.Create(ctx)
	plan, err := w.planFrom(w.steps, "20", "32")
	w.must(err)
	w.plan = plan
	w.apply()
	w.steps.Start(ctx, w.plan, migration.Approval{Digest: "sha256:other", By: "li"})
	w.start()
	w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute})
	w.apply()
	w.steps.Verify(ctx, nil)
	w.steps.Follow(ctx, w.plan, migration.FollowOptions{For: time.Hour, Round: func(*migration.Proof, error) error { return errors.New("enough") }})

	want := []string{"create failed", "preflight blocked", "create done", "plan done", "apply done", "start not-approved", "start done", "watch done", "apply moved", "verify moved", "follow failed"}
	if diff := cmp.Diff(want, o.steps); diff != "" {
		t.Errorf("steps (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"watch 30", "follow 30"}, o.proofs); diff != "" {
		t.Errorf("proofs (-want +got):\n%s", diff)
	}
	if got := (migration.StepResult{Err: lock.ErrLocked}).Outcome(); got != "locked" {
		t.Errorf("a lock that another holds: %s", got)
	}
	if o.plans["start"] != w.plan.Digest || o.plans["create"] != "" {
		t.Errorf("plans: %v", o.plans)
	}
	entries, err := w.journal.Read(ctx)
	w.must(err)
	var kept []string
	for _, e := range entries {
		kept = append(kept, fmt.Sprint(e.Act, " ", e.Phase))
	}
	if diff := cmp.Diff(kept, o.entries); diff != "" {
		t.Errorf("entries (-journal +observer):\n%s", diff)
	}
}

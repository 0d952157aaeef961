package migration_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
)

// scripted is a lock that a test can refuse or revoke.
type scripted struct {
	name     string
	log      *[]string
	refuse   error
	loseAt   int // the check that fails; 0 is none
	checked  int
	released error
}

func (s *scripted) Acquire(_ context.Context, who lock.Owner) (lock.Handle, error) {
	if who.Connector != "mm2" || who.By == "" || who.Since.IsZero() {
		return nil, errors.New("the owner is lacking")
	}
	*s.log = append(*s.log, s.name+" acquired")
	return s, s.refuse
}

func (s *scripted) Check(context.Context) error {
	if s.checked++; s.checked == s.loseAt {
		return lock.ErrLost
	}
	return nil
}

func (s *scripted) Release() error {
	*s.log = append(*s.log, s.name+" released")
	return s.released
}

func TestStepsAcquireAndReleaseTheirLocks(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	var log []string
	a, b := &scripted{name: "a", log: &log, released: errors.New("gone")}, &scripted{name: "b", log: &log}
	w.options = append(w.options, migration.WithLock(a), migration.WithLock(b))
	w.steps = w.migration(w.source.admin)
	once := []string{"a acquired", "b acquired", "b released", "a released"}
	held := func(step string, changes bool, err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s: %v", step, err)
		}
		if diff := cmp.Diff(once, log); diff != "" {
			t.Errorf("%s (-want +got):\n%s", step, diff)
		}
		if (a.checked > 0) != changes || a.checked != b.checked {
			t.Errorf("%s: looked %d and %d times whether the locks are held", step, a.checked, b.checked)
		}
		log, a.checked, b.checked = nil, 0, 0
	}
	_, err := w.steps.Create(t.Context())
	held("create", true, err)
	w.makePlan()
	if log != nil {
		t.Errorf("a plan is no act: %v", log)
	}
	_, err = w.steps.Apply(t.Context(), w.plan)
	held("apply", true, err)
	_, err = w.steps.Apply(t.Context(), w.plan)
	held("apply again", false, err)
	_, err = w.steps.Start(t.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: "ana"})
	held("start", true, err)
	if _, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute}); err != nil || log != nil {
		t.Errorf("a watch is no act: %v, %v", log, err)
	}
	back, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{})
	held("rollback", true, err)
	w.offsets = back.Boundary
	_, err = w.commitToGroup("back")
	held("commit-boundary", true, err)
}

func TestNothingIsDoneWithoutTheLock(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	var log []string
	taken := &lock.LockedError{Lock: "b", Holder: "mo"}
	w.options = append(w.options, migration.WithLock(&scripted{name: "a", log: &log}, &scripted{name: "b", log: &log, refuse: taken}))
	locked := w.migration(w.source.admin)
	before, err := w.journal.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, err = locked.Apply(t.Context(), w.plan)
	if !errors.Is(err, lock.ErrLocked) || err.Error() != "apply: nothing was done: locked: b is held by mo" {
		t.Errorf("%v", err)
	}
	if diff := cmp.Diff([]string{"a acquired", "b acquired", "a released"}, log); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	after, err := w.journal.Read(t.Context())
	if err != nil || len(after) != len(before) {
		t.Errorf("%d entries more, %v", len(after)-len(before), err)
	}
	if stored, err := w.connect.Offsets(t.Context(), "mm2"); len(stored) > 0 || err != nil {
		t.Errorf("%v, %v", stored, err)
	}
}

func TestALockThatIsLostStopsTheStepBeforeItsRequest(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	if _, err := w.steps.Apply(t.Context(), w.plan); err != nil {
		t.Fatal(err)
	}
	var log []string
	w.options = append(w.options, migration.WithLock(&scripted{name: "a", log: &log, loseAt: 1}))
	_, err := w.migration(w.source.admin).Start(t.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: "ana"})
	if !errors.Is(err, lock.ErrLost) || migration.ExitStatus(err) != migration.ExitDrift {
		t.Errorf("%v", err)
	}
	status, err := w.connect.Status(t.Context(), "mm2")
	if err != nil || status.Connector.State != "STOPPED" {
		t.Errorf("the connector is %s, %v", status.Connector.State, err)
	}
	if e := w.findEntry("resume", journal.PhaseFailed); !strings.Contains(e.Detail, "the request was not sent: the lock was lost") {
		t.Errorf("%+v", e)
	}
	if len(log) != 2 {
		t.Errorf("%v", log)
	}
	if _, err := w.steps.Start(t.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: "ana"}); err != nil {
		t.Errorf("the lock still blocks later steps: %v", err)
	}
}

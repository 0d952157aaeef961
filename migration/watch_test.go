package migration_test

import (
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
)

// startedUnder starts a migration whose worker has a fault, with more source records pending.
func startedUnder(t *testing.T, fault connecttest.Fault, more ...int32) *fixture {
	t.Helper()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	if _, err := w.steps.Apply(t.Context(), w.plan); err != nil {
		t.Fatal(err)
	}
	w.worker.Inject(fault)
	for _, p := range more {
		w.source.produce(t, p, 5)
	}
	if _, err := w.steps.Start(t.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: "test"}); err != nil {
		t.Fatal(err)
	}
	return w
}

// watchUntil watches until the outcomes show that the worker has copied all that it can,
// however slow it is.
func (w *fixture) watchUntil(want map[string]string) (*migration.Proof, error) {
	w.Helper()
	for began := time.Now(); ; {
		proof, err := w.steps.Watch(w.Context(), w.plan, migration.WatchOptions{Within: time.Minute, Quiet: time.Second})
		if proof == nil {
			w.Fatal(err)
		}
		got := map[string]string{}
		for _, one := range proof.Partitions {
			if name := one.TopicPartition.String(); want[name] != "" {
				got[name] = one.Outcome
			}
		}
		if maps.Equal(got, want) {
			return proof, err
		}
		if time.Since(began) > time.Minute {
			w.Fatalf("%v, want %v: %v", got, want, err)
		}
	}
}

// The last record of a partition is dropped, as by a filter. Connect stores its offset, and
// no later record shows that it was skipped.
func TestProgressWithoutRecordsIsNoLag(t *testing.T) {
	t.Parallel()
	w := startedUnder(t, connecttest.DropRecord{Topic: "orders", Partition: 0, Offset: 49})
	proof, err := w.watchUntil(map[string]string{"orders-0": "progress-without-records"})
	if !errors.Is(err, migration.ErrProgressWithoutRecords) || migration.ExitStatus(err) != migration.ExitProof {
		t.Fatalf("%v", err)
	}
	if proof.Outcome != "progress-without-records" {
		t.Errorf("%s", proof.Outcome)
	}
	if say := "stores the source offset 49 as copied, and the record at 49 is not on the target"; !strings.Contains(err.Error(), say) {
		t.Errorf("%v, want %q", err, say)
	}
	// A pending record is not a fault: the same connector has not reached this record yet.
	if err := w.connect.Stop(t.Context(), "mm2"); err != nil {
		t.Fatal(err)
	}
	w.await("STOPPED")
	w.source.produce(t, 1, 1)
	if _, err = w.watchUntil(map[string]string{"orders-0": "progress-without-records", "orders-1": "pending"}); err == nil {
		t.Error("no error")
	}
}

// The tasks are RUNNING, but no records arrive.
func TestARunningConnectorThatCopiesNothingIsReported(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name  string
		more  []int32
		kind  error
		exit  int
		other string // the outcome of orders-1
		cause string
	}{
		{"none moves", nil, migration.ErrNoProgress, migration.ExitNoProgress, "nothing-to-copy", "authentication"},
		{"one of two moves", []int32{1}, migration.ErrNotProven, migration.ExitNotProven, "proven", "so the worker reaches both clusters"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			w := startedUnder(t, connecttest.SilencePartition{Topic: "orders", Partition: 0}, tt.more...)
			_, err := w.watchUntil(map[string]string{"orders-0": "pending", "orders-1": tt.other})
			if !errors.Is(err, tt.kind) || migration.ExitStatus(err) != tt.exit {
				t.Fatalf("exit %d: %v", migration.ExitStatus(err), err)
			}
			for _, say := range []string{"orders-0: pending: 30 records are not on the target yet, and no target record matches", "its tasks are RUNNING", tt.cause, "worker's log"} {
				if !strings.Contains(err.Error(), say) {
					t.Errorf("%v, want %q", err, say)
				}
			}
			if strings.Contains(err.Error(), "orders-1:") {
				t.Errorf("a partition that moved is listed: %v", err)
			}
		})
	}
}

func TestWatch_EndsAtTheRollbackOffsets(t *testing.T) {
	t.Parallel()
	w := started(t)
	first := w.plan.Body.Rows[0].TopicPartition
	w.proves(migration.WatchOptions{Within: time.Minute})
	if _, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{}); err != nil {
		t.Fatal(err)
	}
	w.source.writeRange(t, first, 1000, 1005)
	w.proves(migration.WatchOptions{Within: time.Minute})
}

//go:build slow

package migration_test

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// After a failed proof, resuming Flink at the rollback offset would never copy the record that
// MirrorMaker 2 skipped.
func TestEveryCheckOfTheRollbackFiresAndPasses(t *testing.T) {
	t.Parallel()
	w := started(t)
	ctx := t.Context()
	var listed func()
	var kept *journal.File
	other := func(value string) {
		w.must(w.connect.AlterOffsets(ctx, "mm2", []connectrest.Offset{{Partition: []byte(`{"cluster":"source","partition":0,"topic":"refunds"}`), Offset: []byte(value)}}))
	}
	hand := func() error {
		_, err := w.commitToGroup("g")
		return err
	}
	back := func() error { return w.rollback() }
	firesThenPasses(t, []fault{
		{"rollback/not-done", func() { w.offsets = rolledBackLike(w) }, w.rollBackAgain, hand},
		{"rollback/offset-absent", func() { w.alter(0, -1) }, func() { w.alter(0, 49) }, back},
		{"rollback/offset-below-plan", func() { w.alter(0, 10) }, func() { w.alter(0, 49) }, back},
		{"rollback/offset-beyond-end", func() { w.alter(0, 99) }, func() { w.alter(0, 49) }, back},
		{"rollback/offset-without-records", func() { w.source.produce(t, 1, 5); w.alter(1, 34) }, func() { w.alter(1, 31) }, back},
		{"rollback/unplanned", func() { other(`{"offset":3}`) }, func() { other("null") }, back},
		{"rollback/target-unknown", func() {
			listed = w.target.bounds(func(int32, int64) (int64, *kerr.Error) { return -1, kerr.TopicAuthorizationFailed })
		}, func() { listed() }, back},
		{"rollback/offset-expired", func() {
			w.source.produce(t, 0, 5)
			w.must(w.source.DeleteRecords("orders", 0, 55))
		}, func() { w.target.produce(t, 0, 5); w.alter(0, 54) }, back},
		{"rollback/nothing-started", func() {
			*w = *planned(t)
			w.must(w.apply())
			w.must(w.rollback())
			w.offsets = rolledBackLike(w)
		}, func() { *w = *rolledBack(t) }, hand},
		{"start/overtaken", func() {
			*w = *planned(t)
			w.must(w.apply())
			w.otherConnect = connectWithConcurrentWrite{fastConnect{w.connect}, func() { w.alter(0, 35) }}
			w.steps = w.migration(w.source.admin)
		}, func() { *w = *planned(t); w.must(w.apply()) }, func() error { return w.start() }},
		{"rollback/overtaken", func() {
			*w = *planned(t)
			w.must(w.apply())
			w.otherConnect = connectWithConcurrentWrite{fastConnect{w.connect}, func() { w.alter(0, 35) }}
			w.steps = w.migration(w.source.admin)
			if err := w.start(); err == nil {
				t.Fatal("a start with a conflict succeeded")
			}
		}, func() { *w = *started(t) }, back},
		{"rollback/proof-failed", func() {
			*w = *startedUnder(t, connecttest.DropRecord{Topic: "orders", Partition: 0, Offset: 25})
			if _, err := w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute}); !errors.Is(err, migration.ErrProofFailed) {
				t.Fatalf("a record was dropped: %v", err)
			}
		}, func() { *w = *started(t) }, back},
		{"rollback/start-unrecorded", func() {
			*w = *started(t)
			kept = w.journal
			w.journal = journal.NewFile(filepath.Join(t.TempDir(), "journal.jsonl")) // as on another machine
			w.steps = w.migration(w.source.admin)
		}, func() { w.journal = kept; w.steps = w.migration(w.source.admin) }, back},
	})
}

// Starting a later wave also resumes the earlier waves. Records are duplicated if one of them
// was rolled back, and lost if its records expired while the connector was stopped.
func TestEveryCheckOfALaterWaveFiresAndPasses(t *testing.T) {
	t.Parallel()
	w := newWaves(t, nil)
	ctx := t.Context()
	var second *offsetmap.Plan
	plan := func(accept ...offsetmap.Acceptance) error {
		req := w.request()
		req.Acceptances = append(req.Acceptances, accept...)
		made, err := w.wider.MakePlan(ctx, req)
		if err == nil {
			second = made
		}
		return err
	}
	apply := func() error {
		_, err := w.wider.Apply(ctx, second)
		return err
	}
	start := func() error {
		_, err := w.wider.Start(ctx, second, migration.Approval{Digest: second.Digest, By: "li"})
		return err
	}
	fresh := func() { *w = *newWaves(t, nil) }
	widened := func() {
		_, err := w.wider.Reconfigure(ctx, w.first, migration.ReconfigureOptions{})
		w.must(err)
	}
	back := func() {
		_, err := w.narrow.Rollback(ctx, w.first, migration.RollbackOptions{Acceptances: []offsetmap.Acceptance{accept("rollback/unplanned", "pay-0")}})
		w.must(err)
	}
	firesThenPasses(t, []fault{
		{"earlier/offsets-changed", func() { widened(); w.alter(0, 52) }, func() { w.alter(0, 49) }, func() error { return plan() }},
		{"earlier/target-moved", func() { w.target.produce(t, 0, 1) }, func() {
			w.must(plan(accept("earlier/target-moved", "orders")))
			fresh()
			widened()
		}, func() error { return plan() }},
		{"earlier/offsets-changed", func() { w.must(plan()); w.alter(0, 52) }, func() {
			fresh()
			widened()
			w.source.produce(t, 0, 5)
			w.alter(0, 52)
			w.must(plan(accept("earlier/offsets-changed", "orders")))
		}, apply},
		{"offsets/earlier-raised", func() { fresh(); widened(); w.must(plan()); w.alter(0, 52) }, func() { w.alter(0, 49) }, apply},
		// The end offsets did not change, and the first wave's log continued.
		{"earlier/offset-expired", func() {
			w.source.produce(t, 0, 20)
			w.must(w.source.DeleteRecords("orders", 0, 60))
		}, func() {
			w.must(plan(accept("earlier/offset-expired", "orders-0:10")))
			w.must(apply())
		}, start},
		{"earlier/offset-expired", func() {
			fresh()
			widened()
			w.source.produce(t, 0, 20)
			w.must(w.source.DeleteRecords("orders", 0, 60))
		}, func() {
			w.must(plan(accept("earlier/offset-expired", "orders-0:10")))
		}, func() error {
			if second != nil && second.Body.Earlier[0].Digest == w.first.Digest {
				return nil
			}
			return plan()
		}},
		{"earlier/other-log", func() {
			fresh()
			w.copied("orders", 50)
			widened()
			w.alter(0, 99) // an offset that another log could have reached
		}, func() { w.alter(0, 49) }, func() error { return plan() }},
		{"earlier/other-log", func() {
			id := second.Body.Earlier[0].Partitions[0].TopicID
			if id == (offsetmap.TopicID{}) {
				t.Error("the plan does not say of which log the earlier offsets are")
			}
			_, err := w.source.admin.DeleteTopic(ctx, "orders")
			w.must(err)
			_, err = w.source.admin.CreateTopic(ctx, 3, 1, nil, "orders")
			w.must(err)
		}, func() { fresh(); widened(); w.must(plan()) }, apply},
		{"earlier/gone-back", func() { back() }, func() { fresh(); widened(); w.must(plan()) }, apply},
		{"earlier/gone-back", func() { back() }, func() { fresh(); widened() }, func() error { return plan() }},
		{"earlier/journal-missing", func() {
			w.journal = journal.NewFile(filepath.Join(t.TempDir(), "journal.jsonl")) // as on another machine
			w.wider = w.throughWithJournal(w.gate, w.journal)
		}, func() {
			w.must(plan(accept("earlier/journal-missing", w.first.Digest)))
		}, apply},
	})
	one := planned(t)
	later := one.requestFrom("20", "32")
	later.Earlier = []*offsetmap.Plan{one.plan}
	firesThenPasses(t, []fault{{"earlier/not-started", func() {}, func() { later.Earlier = nil }, func() error {
		_, err := one.steps.MakePlan(ctx, later)
		return err
	}}})
}

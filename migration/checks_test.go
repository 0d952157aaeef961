package migration_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// fault triggers one check of a step by changing the brokers, the worker or the journal.
// It can also fix the fault, so that the step succeeds.
type fault struct {
	id     string
	inject func()
	fix    func()
	step   func() error
}

// firesThenPasses injects each fault in turn. The check must refuse the step, and the step
// must succeed after the fix.
func firesThenPasses(t *testing.T, faults []fault) {
	t.Helper()
	for _, f := range faults {
		f.inject()
		if err := f.step(); !slices.Contains(checksThatRefuse(err), f.id) {
			t.Fatalf("%s does not fire: %v", f.id, err)
		}
		f.fix()
		if err := f.step(); err != nil {
			t.Fatalf("%s, mended: %v", f.id, err)
		}
	}
}

// checksThatRefuse returns the check IDs in an error.
func checksThatRefuse(err error) (ids []string) {
	var findings []offsetmap.Finding
	if refusal, is := errors.AsType[*migration.RefusedError](err); is {
		findings = refusal.Findings
	}
	if blocked, is := errors.AsType[*offsetmap.BlockedError](err); is {
		findings = append(findings, blocked.Findings...)
	}
	for _, f := range findings {
		if f.Severity == offsetmap.Block && f.Accepted == nil {
			ids = append(ids, f.Check)
		}
	}
	return ids
}

func (w *fixture) apply() error {
	_, err := w.steps.Apply(w.Context(), w.plan)
	return err
}

func (w *fixture) start() error {
	_, err := w.steps.Start(w.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: "test"})
	return err
}

func (w *fixture) rollback() error {
	_, err := w.steps.Rollback(w.Context(), w.plan, migration.RollbackOptions{})
	return err
}

// planned is a migration that was planned and not applied.
func planned(t *testing.T) *fixture {
	t.Helper()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	return w
}

// must stops the test if injecting or fixing a fault fails.
func (w *fixture) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// bounds intercepts a cluster's requests for log bounds until the returned function is
// called. at returns the response for a partition of orders.
func (s *side) bounds(at func(partition int32, timestamp int64) (offset int64, err *kerr.Error)) (fix func()) {
	var fixed atomic.Bool
	s.ControlKey(int16(kmsg.ListOffsets), func(r kmsg.Request) (kmsg.Response, error, bool) {
		if fixed.Load() {
			return nil, nil, false
		}
		s.KeepControl()
		req := r.(*kmsg.ListOffsetsRequest)
		resp := req.ResponseKind().(*kmsg.ListOffsetsResponse)
		for _, topic := range req.Topics {
			answer := kmsg.NewListOffsetsResponseTopic()
			answer.Topic = topic.Topic
			for _, p := range topic.Partitions {
				one := kmsg.NewListOffsetsResponseTopicPartition()
				one.Partition = p.Partition
				offset, err := at(p.Partition, p.Timestamp)
				if one.Offset = offset; err != nil {
					one.ErrorCode = err.Code
				}
				answer.Partitions = append(answer.Partitions, one)
			}
			resp.Topics = append(resp.Topics, answer)
		}
		return resp, nil, true
	})
	return func() { fixed.Store(true) }
}

// endsAt makes the logs of orders appear to span from 0 to the given end offsets.
func endsAt(ends ...int64) func(int32, int64) (int64, *kerr.Error) {
	return func(partition int32, timestamp int64) (int64, *kerr.Error) {
		if timestamp == -2 { // the earliest
			return 0, nil
		}
		return ends[partition], nil
	}
}

func TestEveryCheckBeforeTheStartFiresAndPasses(t *testing.T) {
	t.Parallel()
	w := planned(t)
	ctx := t.Context()
	usual := func() { w.steps = w.migration(w.source.admin) }
	var listed func()
	firesThenPasses(t, []fault{
		{"widen/not-started", func() {}, func() { *w = *started(t) }, func() error {
			_, err := w.steps.Reconfigure(ctx, w.plan, migration.ReconfigureOptions{})
			return err
		}},
		{"continue/not-started", func() { *w = *planned(t) }, func() { w.must(w.apply()); w.must(w.start()) }, func() error {
			_, err := w.steps.ResumeWave(ctx, w.plan, migration.Approval{Digest: w.plan.Digest, By: "test"}, migration.ReconfigureOptions{})
			return err
		}},
		{"offsets/not-applied", func() { *w = *planned(t) }, func() { w.must(w.apply()) }, func() error {
			_, err := w.steps.Verify(ctx, w.plan)
			return err
		}},
		{"plan/expired", func() { w.ahead += 48 * time.Hour }, func() { w.ahead -= 48 * time.Hour }, w.apply},
		{"journal/unreadable", func() { w.steps = w.migrationWith(w.source.admin, unreadable{w.journal}) }, usual, w.apply},
		{"source/cluster", func() { w.steps = w.migration(newSide(t, "elsewhere").admin) }, usual, w.apply},
		{"target/cluster", func() {
			there := *w
			there.target = newSide(t, "elsewhere")
			w.steps = there.migration(w.source.admin)
		}, usual, w.apply},
		{"connector/config", func() {
			config := w.config()
			config["tasks.max"] = "7"
			_, err := w.connect.ReplaceConfig(ctx, "mm2", config)
			w.must(err)
		}, func() {
			_, err := w.connect.ReplaceConfig(ctx, "mm2", w.config())
			w.must(err)
		}, w.apply},
		// An embedded broker never loses records, so the loss is simulated.
		{"source/log-truncated", func() { listed = w.source.bounds(endsAt(45, 32, 0)) }, func() { listed() }, w.apply},
		{"source/partition-added", func() {
			for _, s := range []*side{w.source, w.target} {
				_, err := s.admin.CreatePartitions(ctx, 1, "orders")
				w.must(err)
			}
		}, func() { w.replan("20") }, w.apply},
		{"source/topic-recreated", func() {
			_, err := w.source.admin.DeleteTopics(ctx, "orders")
			w.must(err)
			_, err = w.source.admin.CreateTopic(ctx, 4, 1, nil, "orders")
			w.must(err)
			clear(w.source.wrote)
			client, err := kgo.NewClient(w.source.client.Opts()...) // the other one knows the old topic's id
			w.must(err)
			defer client.Close()
			fresh := *w.source
			fresh.client = client
			fresh.produce(t, 0, 50)
			fresh.produce(t, 1, 32)
		}, func() { w.replan("20") }, w.apply},
		{"target/ends-moved", w.writeForeignRecord, func() { w.replan("20"); w.must(w.apply()) }, w.start},
		{"journal/started", func() { w.copied("orders", 51) }, func() { w.must(w.rollback()); w.replan("50") }, w.apply},
		{"offsets/changed", func() { w.alter(0, 30) }, func() { w.alter(0, 49) }, w.rollback},
	})
}

// writeForeignRecord writes a target record that is not a copy of any source record.
func (w *fixture) writeForeignRecord() {
	w.Helper()
	w.must(w.target.client.ProduceSync(w.Context(), &kgo.Record{Topic: "orders", Partition: 0, Value: []byte("audited")}).FirstErr())
}

// replan makes a new plan from another savepoint, which has c0 for orders-0 and
// none of the added partitions.
func (w *fixture) replan(c0 string) {
	w.Helper()
	w.checkpoint++
	w.makePlanFrom(c0, "32")
}

func TestEveryCheckOfTheJournalFiresAndPasses(t *testing.T) {
	t.Parallel()
	w := planned(t)
	ctx := t.Context()
	var older, newer *offsetmap.Plan
	firesThenPasses(t, []fault{
		{"journal/other-plan", func() {
			older = w.plan
			w.replan("20")
			newer = w.plan
			w.must(w.apply())
			w.must(w.start())
			_, err := w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute})
			w.must(err)
			w.plan = older
		}, func() { w.plan = newer }, w.rollback},
		{"journal/rolled-back", func() {}, func() { w.replan("50") }, w.apply},
		{"journal/handed-back", func() {
			spare := w.plan
			w.plan = newer
			w.rollBackAgain()
			_, err := w.commitToGroup(oldGroup)
			w.must(err)
			w.plan = spare
		}, func() { w.replan("50") }, w.apply},
	})
	var k *backupStore
	w, k = withBackup(t)
	restore := func(accepted ...offsetmap.Acceptance) error {
		b := k.kept[0]
		_, err := w.steps.Restore(ctx, b, migration.RestoreOptions{Approval: migration.Approval{Digest: b.Digest, By: "li"}, Acceptances: accepted})
		return err
	}
	skipping := func() error { return restore(accept("restore/skip", "orders-0:4")) }
	var listed func()
	w.must(w.apply())
	firesThenPasses(t, []fault{
		{"restore/rewind", func() {}, func() { w.alter(0, 9); w.alter(1, -1) }, func() error { return restore() }},
		{"restore/skip", func() { w.alter(0, 5) }, func() { w.alter(0, 9) }, func() error { return restore() }},
		{"restore/other-log", func() { w.alter(0, 5); listed = w.source.bounds(endsAt(8, 32, 0)) }, func() { listed() }, skipping},
		{"journal/restored", func() {}, func() { w.checkpoint++; w.planAfter("20", "orders-0:10") }, func() error { return w.apply() }},
	})
}

// connectWithConcurrentWrite is a Connect to which another client writes just before the resume.
type connectWithConcurrentWrite struct {
	fastConnect
	write func()
}

func (o connectWithConcurrentWrite) Resume(ctx context.Context, name string) error {
	o.write()
	return o.fastConnect.Resume(ctx, name)
}

func TestEveryCheckOfAWaveThatResumesFiresAndPasses(t *testing.T) {
	t.Parallel()
	w := newWaves(t, nil)
	ctx := t.Context()
	// stopWave stops the wave, as a second wave does that is aborted before it is planned.
	stopWave := func() {
		_, err := w.wider.Reconfigure(ctx, w.first, migration.ReconfigureOptions{})
		w.must(err)
		_, err = w.narrow.Reconfigure(ctx, w.first, migration.ReconfigureOptions{})
		w.must(err)
	}
	var accepted []offsetmap.Acceptance
	resume := func() error {
		_, err := w.narrow.ResumeWave(ctx, w.first, migration.Approval{Digest: w.first.Digest, By: "li"}, migration.ReconfigureOptions{Acceptances: accepted})
		return err
	}
	firesThenPasses(t, []fault{
		{"continue/offsets-changed", func() { stopWave(); w.source.produce(t, 0, 5); w.alter(0, 52) }, func() { w.alter(0, 49) }, resume},
		{"continue/other-log", func() { w.copied("orders", 55); stopWave(); w.alter(0, 99) }, func() { w.alter(0, 54) }, resume},
		{"continue/offset-expired", func() {
			stopWave()
			w.source.produce(t, 0, 5)
			w.must(w.source.DeleteRecords("orders", 0, 60))
		}, func() { accepted = append(accepted, accept("continue/offset-expired", "orders-0:5")) }, resume},
		{"continue/target-moved", func() { stopWave(); w.writeForeignRecord() }, func() { *w = *newWaves(t, nil); stopWave() }, resume},
	})
}

// If the predecessor copied while the wave was stopped, resuming the wave would duplicate
// those records.
func TestAWaveDoesNotResumeIfThePreviousReplicatorMoved(t *testing.T) {
	t.Parallel()
	w, ctx := prepared(t), t.Context()
	with := func(topics string, at ...int64) *migration.Migration {
		w.changes = map[string]string{"topics": topics}
		w.options = append(w.options, migration.WithPredecessor(predecessorAt(at...)))
		return w.migration(w.source.admin)
	}
	w.steps = with("orders", 20, 32)
	_, err := w.steps.Create(ctx)
	w.must(err)
	w.plan, err = w.steps.MakePlan(ctx, withoutFlink())
	w.must(err)
	w.applyAndStart("li")
	w.copied("orders", 50)
	var o migration.ReconfigureOptions
	for _, topics := range []string{"orders,pay", "orders"} {
		_, err = with(topics, 20, 32).Reconfigure(ctx, w.plan, o)
		w.must(err)
	}
	// These cover orders-1, whose offset expires, and not orders-0, which advances.
	for _, scope := range []string{"*", "orders", "orders-0", "orders-0:24"} {
		o.Acceptances = append(o.Acceptances, accept("continue/predecessor-moved", scope))
	}
	firesThenPasses(t, []fault{
		{"continue/predecessor-moved", func() { w.steps = with("orders", 25) }, func() {
			o.Acceptances = append(o.Acceptances, accept("continue/predecessor-moved", "orders-0:25"))
		}, func() error {
			_, err := w.steps.ResumeWave(ctx, w.plan, migration.Approval{Digest: w.plan.Digest, By: "li"}, o)
			return err
		}},
	})
}

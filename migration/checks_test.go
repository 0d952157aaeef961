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
	breaks func()
	mend   func()
	step   func() error
}

// firesThenPasses injects each fault in turn. The check must refuse the step, and the step
// must succeed after the fix.
func firesThenPasses(t *testing.T, faults []fault) {
	t.Helper()
	for _, f := range faults {
		f.breaks()
		if err := f.step(); !slices.Contains(checksThatRefuse(err), f.id) {
			t.Fatalf("%s does not fire: %v", f.id, err)
		}
		f.mend()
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

func (w *wayBack) apply() error {
	_, err := w.steps.Apply(w.Context(), w.plan)
	return err
}

func (w *wayBack) start() error {
	_, err := w.steps.Start(w.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: "test"})
	return err
}

func (w *wayBack) rollback() error {
	_, err := w.steps.Rollback(w.Context(), w.plan, migration.RollbackOptions{})
	return err
}

// planned is a migration that was planned and not applied.
func planned(t *testing.T) *wayBack {
	t.Helper()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	return w
}

// must stops the test if injecting or fixing a fault fails.
func (w *wayBack) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// bounds intercepts a cluster's requests for log bounds until the returned function is
// called. at returns the response for a partition of orders.
func (s *side) bounds(at func(partition int32, timestamp int64) (offset int64, err *kerr.Error)) (mend func()) {
	var mended atomic.Bool
	s.ControlKey(int16(kmsg.ListOffsets), func(r kmsg.Request) (kmsg.Response, error, bool) {
		if mended.Load() {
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
	return func() { mended.Store(true) }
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
		{"journal/unreadable", func() { w.steps = w.over(w.source.admin, unreadable{w.journal}) }, usual, w.apply},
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
		}, func() { w.planAsItStands("20") }, w.apply},
		{"source/topic-recreated", func() {
			_, err := w.source.admin.DeleteTopics(ctx, "orders")
			w.must(err)
			_, err = w.source.admin.CreateTopic(ctx, 4, 1, nil, "orders")
			w.must(err)
			clear(w.source.wrote)
			client, err := kgo.NewClient(w.source.client.Opts()...) // the other one knows the old topic's id
			w.must(err)
			defer client.Close()
			anew := *w.source
			anew.client = client
			anew.produce(t, 0, 50)
			anew.produce(t, 1, 32)
		}, func() { w.planAsItStands("20") }, w.apply},
		{"target/ends-moved", w.audit, func() { w.planAsItStands("20"); w.must(w.apply()) }, w.start},
		{"journal/started", func() { w.copied("orders", 51) }, func() { w.must(w.rollback()); w.planAsItStands("50") }, w.apply},
		{"offsets/changed", func() { w.alter(0, 30) }, func() { w.alter(0, 49) }, w.rollback},
	})
}

// audit writes a target record that is not a copy of any source record.
func (w *wayBack) audit() {
	w.Helper()
	w.must(w.target.client.ProduceSync(w.Context(), &kgo.Record{Topic: "orders", Partition: 0, Value: []byte("audited")}).FirstErr())
}

// planAsItStands makes a new plan from another savepoint, which has c0 for orders-0 and
// none of the added partitions.
func (w *wayBack) planAsItStands(c0 string) {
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
			w.planAsItStands("20")
			newer = w.plan
			w.must(w.apply())
			w.must(w.start())
			_, err := w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute})
			w.must(err)
			w.plan = older
		}, func() { w.plan = newer }, w.rollback},
		{"journal/rolled-back", func() {}, func() { w.planAsItStands("50") }, w.apply},
		{"journal/handed-back", func() {
			spare := w.plan
			w.plan = newer
			w.again()
			_, err := w.hand(oldGroup)
			w.must(err)
			w.plan = spare
		}, func() { w.planAsItStands("50") }, w.apply},
	})
	var k *keeper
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

// overtaking is a Connect to which another client writes just before the resume.
type overtaking struct {
	hasty
	write func()
}

func (o overtaking) Resume(ctx context.Context, name string) error {
	o.write()
	return o.hasty.Resume(ctx, name)
}

func TestEveryCheckOfAWaveThatResumesFiresAndPasses(t *testing.T) {
	t.Parallel()
	w := newWaves(t, nil)
	ctx := t.Context()
	// stands stops the wave, as a second wave does that is aborted before it is planned.
	stands := func() {
		_, err := w.wider.Reconfigure(ctx, w.first, migration.ReconfigureOptions{})
		w.must(err)
		_, err = w.narrow.Reconfigure(ctx, w.first, migration.ReconfigureOptions{})
		w.must(err)
	}
	var accepted []offsetmap.Acceptance
	goOn := func() error {
		_, err := w.narrow.ResumeWave(ctx, w.first, migration.Approval{Digest: w.first.Digest, By: "li"}, migration.ReconfigureOptions{Acceptances: accepted})
		return err
	}
	firesThenPasses(t, []fault{
		{"continue/offsets-changed", func() { stands(); w.source.produce(t, 0, 5); w.alter(0, 52) }, func() { w.alter(0, 49) }, goOn},
		{"continue/other-log", func() { w.copied("orders", 55); stands(); w.alter(0, 99) }, func() { w.alter(0, 54) }, goOn},
		{"continue/offset-expired", func() {
			stands()
			w.source.produce(t, 0, 5)
			w.must(w.source.DeleteRecords("orders", 0, 60))
		}, func() { accepted = append(accepted, accept("continue/offset-expired", "orders-0:5")) }, goOn},
		{"continue/target-moved", func() { stands(); w.audit() }, func() { *w = *newWaves(t, nil); stands() }, goOn},
	})
}

// If the predecessor copied while the wave was stopped, resuming the wave would duplicate
// those records.
func TestAWaveDoesNotResumeIfThePreviousReplicatorMoved(t *testing.T) {
	t.Parallel()
	w, ctx := prepared(t), t.Context()
	with := func(topics string, at ...int64) *migration.Migration {
		w.changes = map[string]string{"topics": topics}
		w.options = append(w.options, migration.WithPredecessor(givenAt(at...)))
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

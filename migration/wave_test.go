package migration_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// waves is a migration whose first wave, orders, runs and has copied everything. The
// second is pay, of which the old job has copied 6 of 10 records.
type waves struct {
	*fixture
	first  *offsetmap.Plan
	narrow *migration.Migration // with the config of the first wave
	gate   *gate                // in front of the worker
	wider  *migration.Migration
}

func newWaves(t *testing.T, changes map[string]string) *waves {
	t.Helper()
	w := started(t)
	for _, s := range []*side{w.source, w.target} {
		if _, err := s.admin.CreateTopic(t.Context(), 1, 1, nil, "pay"); err != nil {
			t.Fatal(err)
		}
	}
	out := &waves{fixture: w, first: w.plan}
	out.pay(w.source, 0, 10)
	out.pay(w.target, 0, 6)
	out.gate = newGate(t, w.worker.URL, nil)
	out.narrow = w.throughWithJournal(out.gate, w.journal)
	w.changes = map[string]string{"topics": "orders,pay"}
	maps.Copy(w.changes, changes)
	out.wider = w.throughWithJournal(out.gate, w.journal)
	return out
}

// pay writes records to the second wave's topic.
func (w *waves) pay(s *side, from, to int) {
	w.Helper()
	for n := from; n < to; n++ {
		r := &kgo.Record{Topic: "pay", Value: fmt.Appendf(nil, "pay %d", n), Timestamp: began.Add(time.Duration(n) * time.Millisecond)}
		if err := s.client.ProduceSync(w.Context(), r).FirstErr(); err != nil {
			w.Fatal(err)
		}
	}
}

// request is what the second wave is planned from.
func (w *waves) request() migration.PlanRequest {
	w.Helper()
	req := w.requestFrom("20", "32")
	req.Snapshot.CheckpointID++
	req.Snapshot.Files[0].SHA256 = strings.Repeat("ab", 32)
	req.Snapshot.Sources[0].Partitions = []offsetmap.Position{{Topic: "pay", Next: offset(w.T, "6")}}
	req.Earlier = []*offsetmap.Plan{w.first}
	return req
}

// copied waits until partition 0 of a target topic has the given number of records.
func (w *fixture) copied(topic string, n int64) {
	w.Helper()
	var end int64
	harness.Await(w, "the copies of "+topic, func() bool {
		ends, err := w.target.admin.ListEndOffsets(w.Context(), topic)
		w.must(err)
		end = ends[topic][0].Offset
		return end >= n
	})
	if end != n {
		w.Fatalf("the target has %d records of %s, want %d", end, topic, n)
	}
}

// wrote returns the write requests that the worker received since the last call.
func (w *waves) wrote() []string {
	w.gate.mu.Lock()
	defer w.gate.mu.Unlock()
	out := w.gate.writes
	w.gate.writes = nil
	return out
}

func (w *waves) isIn(state connectrest.State, topics string) {
	w.Helper()
	status, err := w.connect.Status(w.Context(), "mm2")
	if err != nil {
		w.Fatal(err)
	}
	config, err := w.connect.Config(w.Context(), "mm2")
	if err != nil {
		w.Fatal(err)
	}
	if status.Connector.State != state || config["topics"] != topics {
		w.Errorf("the connector is %s with topics %q, want %s with %q", status.Connector.State, config["topics"], state, topics)
	}
}

func checksOf(findings []offsetmap.Finding) (out []string) {
	for _, f := range findings {
		if f.Severity == offsetmap.Block {
			out = append(out, strings.TrimSpace(f.Check+" "+f.Scope))
		}
	}
	return out
}

func TestTwoWavesUnderOneConnector(t *testing.T) {
	t.Parallel()
	w := newWaves(t, nil)
	ctx := t.Context()
	for _, state := range []connectrest.State{connectrest.StateRunning, connectrest.StatePaused} {
		if state == connectrest.StatePaused {
			if err := w.connect.Pause(ctx, "mm2"); err != nil {
				t.Fatal(err)
			}
			w.await(state)
		}
		_, err := w.wider.MakePlan(ctx, w.request())
		if blocked, is := errors.AsType[*offsetmap.BlockedError](err); !is || !slices.Contains(checksOf(blocked.Findings), "connector/topics-widened pay") {
			t.Errorf("planned while it is %s: %v", state, err)
		}
		if got := w.wrote(); got != nil {
			t.Errorf("while it is %s there was sent %v", state, got)
		}
	}
	if err := w.connect.Resume(ctx, "mm2"); err != nil {
		t.Fatal(err)
	}
	w.await(connectrest.StateRunning)

	widened, err := w.wider.Reconfigure(ctx, w.first, migration.ReconfigureOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"orders"}, widened.Halted); diff != "" || !widened.Put || !slices.Equal(widened.Added, []string{"pay"}) {
		t.Errorf("widened %+v", widened)
	}
	if diff := cmp.Diff([]string{"PUT /connectors/mm2/stop", "PUT /connectors/mm2/config"}, slices.Compact(w.wrote())); diff != "" {
		t.Error(diff)
	}
	w.isIn(connectrest.StateStopped, "orders,pay")
	if again, err := w.wider.Reconfigure(ctx, w.first, migration.ReconfigureOptions{}); err != nil || again.Put || w.wrote() != nil {
		t.Errorf("run again: %+v, %v", again, err)
	}

	second, err := w.wider.MakePlan(ctx, w.request())
	if err != nil {
		t.Fatal(err)
	}
	w.alter(0, 30) // above the first wave's planned offset, below the offset that it reached
	if _, err := w.wider.Apply(ctx, second); !errors.Is(err, migration.ErrDrift) || !strings.Contains(err.Error(), "orders-0: stored 30, but an earlier plan had reached 49") {
		t.Errorf("applied over a wave that was set back: %v", err)
	}
	w.alter(0, 49)
	if _, err := w.wider.Apply(ctx, second); err != nil {
		t.Fatal(err)
	}
	if _, err := w.narrow.ResumeWave(ctx, w.first, migration.Approval{Digest: w.first.Digest, By: "li"}, migration.ReconfigureOptions{}); !errors.Is(err, migration.ErrDrift) {
		t.Errorf("the first wave resumes with the config of the second: %v", err)
	}
	if _, err := w.wider.Start(ctx, second, migration.Approval{Digest: second.Digest, By: "li"}); err != nil {
		t.Fatal(err)
	}
	w.source.produce(t, 0, 7)
	w.copied("orders", 57)
	w.copied("pay", 10)
	for _, p := range []*offsetmap.Plan{w.first, second} {
		if _, err := w.wider.Watch(ctx, p, migration.WatchOptions{Within: time.Minute}); err != nil {
			t.Errorf("the proof of %s: %v", p.Digest, err)
		}
	}
	w.abortSecond(second)
}

// abortSecond returns the second wave to Flink and resumes the first.
func (w *waves) abortSecond(second *offsetmap.Plan) {
	w.Helper()
	ctx := w.Context()
	attestation := migration.Approval{Digest: w.first.Digest, By: "li"}
	back, err := w.wider.Rollback(ctx, second, migration.RollbackOptions{})
	if err != nil {
		w.Fatal(err)
	}
	if diff := cmp.Diff([]string{"orders"}, back.Halted); diff != "" || len(back.Boundary.Partitions) != 1 || back.Boundary.Partitions[0].Next != offset(w.T, "10") {
		w.Errorf("rolled back: %+v", back)
	}
	w.wrote()
	if _, err := w.narrow.Reconfigure(ctx, w.first, migration.ReconfigureOptions{}); !errors.Is(err, migration.ErrDrift) || !strings.Contains(err.Error(), "offsets/unplanned pay-0") || w.wrote() != nil {
		w.Errorf("without the plan that explains them: %v", err)
	}
	extra := migration.ReconfigureOptions{GivenUp: []*offsetmap.Plan{second}}
	if _, err := w.narrow.Reconfigure(ctx, w.first, extra); err != nil {
		w.Fatal(err)
	}
	w.isIn(connectrest.StateStopped, "orders")
	w.source.produce(w.T, 0, 3)
	w.pay(w.source, 10, 12)
	if _, err := w.narrow.ResumeWave(ctx, w.first, migration.Approval{Digest: second.Digest, By: "li"}, extra); !errors.Is(err, migration.ErrApproval) {
		w.Errorf("on the word for another plan: %v", err)
	}
	if _, err := w.narrow.ResumeWave(ctx, w.first, attestation, extra); err != nil {
		w.Fatal(err)
	}
	w.copied("orders", 60)
	if _, err := w.narrow.Watch(ctx, w.first, migration.WatchOptions{Within: time.Minute}); err != nil {
		w.Error(err)
	}
	w.copied("pay", 10) // it stays with Flink
	if _, err := w.narrow.ResumeWave(ctx, w.first, attestation, extra); err != nil {
		w.Errorf("run again: %v", err)
	}
}

// Both waves are planned from one savepoint, and the second is rolled back to it. A restored
// job would also read the first wave's partitions, which MirrorMaker 2 copies.
func TestAWaveIsNotGivenTheSavepointOfAnother(t *testing.T) {
	t.Parallel()
	w := newWaves(t, nil)
	ctx := t.Context()
	if _, err := w.wider.Reconfigure(ctx, w.first, migration.ReconfigureOptions{}); err != nil {
		t.Fatal(err)
	}
	req, shared := w.request(), w.requestFrom("20", "32").Snapshot
	req.Snapshot.Files = shared.Files
	second, err := w.wider.MakePlan(ctx, req)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.wider.Apply(ctx, second); err != nil {
		t.Fatal(err)
	}
	if _, err := w.wider.Rollback(ctx, second, migration.RollbackOptions{}); err != nil {
		t.Fatal(err)
	}
	shared.Sources[0].Partitions = append(shared.Sources[0].Partitions, req.Snapshot.Sources[0].Partitions...)
	old := migration.Failback{Form: journal.FormOldSavepoint, FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "flink list is empty")}
	both := []string{"rollback/partition-kept orders-0", "rollback/partition-kept orders-1", "rollback/partition-kept orders-2"}
	for read, want := range map[*flinkstate.Snapshot][]string{shared: both, nil: append(slices.Clone(both), "rollback/partition-kept sha256:"+shared.Files[0].SHA256)} {
		old.Savepoint = read
		_, err := w.wider.Failback(ctx, second, nil, old)
		w.wantRefused(err, migration.ExitBlocked, want...)
	}
	old.Savepoint = shared
	for _, at := range []string{"orders-0", "orders-1", "orders-2"} {
		old.Acceptances = append(old.Acceptances, accept("rollback/partition-kept", at))
	}
	if _, err := w.wider.Failback(ctx, second, nil, old); err != nil {
		t.Fatal(err)
	}
	extra := migration.ReconfigureOptions{GivenUp: []*offsetmap.Plan{second}}
	if _, err := w.narrow.Reconfigure(ctx, w.first, extra); !errors.Is(err, migration.ErrDrift) || !strings.Contains(err.Error(), "journal/handed-back") {
		t.Errorf("the first wave resumes alongside a job that reads its partitions: %v", err)
	}
	if _, err := w.narrow.Reconfigure(ctx, second, migration.ReconfigureOptions{GivenUp: []*offsetmap.Plan{second}}); err == nil {
		t.Error("a wave was accepted as its own aborted wave")
	}
}

// The first wave must not be stopped for a config that is invalid for the second.
func TestAWaveThatWouldChangeOthersStopsNothing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		changes map[string]string
		want    []string
	}{
		"another alias":     {map[string]string{"source.cluster.alias": "old"}, []string{"offsets/foreign old", "widen/other-setting source.cluster.alias"}},
		"another setting":   {map[string]string{"producer.override.linger.ms": "100"}, []string{"widen/other-setting producer.override.linger.ms"}},
		"the first is left": {map[string]string{"topics": "pay"}, []string{"config/topics-unselected orders"}},
		"more tasks too":    {map[string]string{"tasks.max": "3"}, nil},
		"more tasks alone":  {map[string]string{"tasks.max": "3", "topics": "orders"}, []string{"widen/other-setting tasks.max"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWaves(t, c.changes)
			_, err := w.wider.Reconfigure(t.Context(), w.first, migration.ReconfigureOptions{})
			var got []string
			if blocked, is := errors.AsType[*offsetmap.BlockedError](err); is {
				got = checksOf(blocked.Findings)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("(-want +got)\n%s%v", diff, err)
			}
			if sent := w.wrote(); c.want != nil && sent != nil {
				t.Errorf("it has sent %v", sent)
			}
			if c.want == nil {
				return
			}
			w.isIn(connectrest.StateRunning, "orders")
		})
	}
	w := newWaves(t, map[string]string{"producer.override.linger.ms": "100"})
	o := migration.ReconfigureOptions{Acceptances: []offsetmap.Acceptance{{Check: "widen/other-setting", Scope: "producer.override.linger.ms", By: "li", Reason: "it only waits"}}}
	if _, err := w.wider.Reconfigure(t.Context(), w.first, o); err != nil {
		t.Errorf("accepted: %v", err)
	}
}

// reloading shows how a worker applies a new config to a stopped connector: the old status
// remains for one read, and the next reads show the given states.
type reloading struct {
	fastConnect
	reads  *atomic.Int32 // since the config changed
	states []connectrest.State
}

func (c reloading) Status(ctx context.Context, name string) (connectrest.Status, error) {
	config, err := c.Config(ctx, name)
	if err != nil {
		return connectrest.Status{}, err
	}
	status, err := c.fastConnect.Status(ctx, name)
	if config["topics"] != "orders" {
		if i := int(c.reads.Add(1)) - 2; i >= 0 && i < len(c.states) {
			status.Connector.State = c.states[i]
		}
	}
	return status, err
}

func TestReconfigureWaitsWhileTheWorkerAppliesTheConfig(t *testing.T) {
	t.Parallel()
	unassigned := []connectrest.State{connectrest.StateUnassigned}
	for name, c := range map[string]struct {
		states []connectrest.State
		want   error
	}{
		"briefly unassigned": {slices.Repeat(unassigned, 3), nil},
		"stays unassigned":   {slices.Repeat(unassigned, 10_000), migration.ErrDrift},
		"runs in between":    {[]connectrest.State{connectrest.StateUnassigned, connectrest.StateRunning}, migration.ErrDrift},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWaves(t, nil)
			if c.want == nil {
				w.options = append(w.options, migration.WithReadBackTimeout(time.Minute))
			}
			w.otherConnect = reloading{fastConnect{w.connect}, new(atomic.Int32), c.states}
			if _, err := w.migration(w.source.admin).Reconfigure(t.Context(), w.first, migration.ReconfigureOptions{}); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
			w.isIn(connectrest.StateStopped, "orders,pay")
		})
	}
}

func TestStartWaitsWhileTheWorkersRejoinTheirGroup(t *testing.T) {
	t.Parallel()
	w := newWaves(t, nil)
	second := w.secondApplied()
	reads := new(atomic.Int32)
	reads.Store(1)
	w.options = append(w.options, migration.WithReadBackTimeout(time.Minute))
	w.otherConnect = reloading{fastConnect{w.connect}, reads, slices.Repeat([]connectrest.State{connectrest.StateUnassigned}, 3)}
	if _, err := w.migration(w.source.admin).Start(t.Context(), second, migration.Approval{Digest: second.Digest, By: "li"}); err != nil {
		t.Error(err)
	}
}

// secondApplied widens the connector, and plans and applies the second wave.
func (w *waves) secondApplied() *offsetmap.Plan {
	w.Helper()
	_, err := w.wider.Reconfigure(w.Context(), w.first, migration.ReconfigureOptions{})
	w.must(err)
	second, err := w.wider.MakePlan(w.Context(), w.request())
	w.must(err)
	_, err = w.wider.Apply(w.Context(), second)
	w.must(err)
	return second
}

// resumeFirst restores the first wave's config and resumes that wave, as the status advises.
func (w *waves) resumeFirst(aborted ...*offsetmap.Plan) {
	w.Helper()
	extra := migration.ReconfigureOptions{GivenUp: aborted}
	_, err := w.narrow.Reconfigure(w.Context(), w.first, extra)
	w.must(err)
	w.nextIs(w.first, "continue --digest "+w.first.Digest)
	_, err = w.narrow.ResumeWave(w.Context(), w.first, migration.Approval{Digest: w.first.Digest, By: "li"}, extra)
	w.must(err)
}

func (w *waves) nextIs(plan *offsetmap.Plan, want string) {
	w.Helper()
	s, err := w.narrow.Status(w.Context(), plan)
	w.must(err)
	if got := strings.Join(s.Next.Command, " "); got != want {
		w.Errorf("%s, next %q, want %q; blocked by %v", s.Stage, got, want, s.Against)
	}
}

// An aborted wave must still be returnable to Flink after the earlier wave resumed. Otherwise
// its topics would not be copied until their records expire.
func TestAWaveReturnsToFlinkAfterTheEarlierOneResumed(t *testing.T) {
	t.Parallel()
	w, ctx := newWaves(t, nil), t.Context()
	second := w.secondApplied()
	_, err := w.wider.Start(ctx, second, migration.Approval{Digest: second.Digest, By: "li"})
	w.must(err)
	w.copied("pay", 10)
	back, err := w.wider.Rollback(ctx, second, migration.RollbackOptions{})
	w.must(err)
	w.nextIs(w.first, "widen")
	w.resumeFirst(second)

	sql := migration.Failback{Form: journal.FormSQL, FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "flink list is empty")}
	_, err = w.narrow.Failback(ctx, second, back.Boundary, sql)
	w.wantRefused(err, migration.ExitDrift, "connector/state", "rollback/not-done")
	w.nextIs(second, "rollback")
	back, err = w.narrow.Rollback(ctx, second, migration.RollbackOptions{})
	w.must(err)
	if got, err := w.narrow.Failback(ctx, second, back.Boundary, sql); err != nil || startsAt(got) != "10" {
		t.Fatalf("%+v, %v", got, err)
	}
	w.nextIs(second, "widen")
	w.resumeFirst(second)
	w.nextIs(second, "")
}

func TestAWaveResumesFromTheBackupOfTheNextOne(t *testing.T) {
	t.Parallel()
	w := newWaves(t, nil)
	var backup *migration.OffsetsBackup
	w.options = append(w.options, migration.WithBackup(func(_ context.Context, b *migration.OffsetsBackup) error {
		backup = b
		return nil
	}))
	w.wider = w.throughWithJournal(w.gate, w.journal)
	w.secondApplied()
	w.alter(1, 21)
	_, err := w.wider.Restore(t.Context(), backup, migration.RestoreOptions{
		Approval:    migration.Approval{Digest: backup.Digest, By: "li"},
		Acceptances: []offsetmap.Acceptance{accept("restore/skip", "orders-1:10"), accept("restore/rewind", "pay-0:6")},
	})
	w.must(err)
	w.resumeFirst()
}

// If a recreated topic's offsets were reported as rewound, the remedy would write the old
// offsets and skip records of the new log.
func TestAnOffsetOfANewLogIsNotReportedAsRewound(t *testing.T) {
	t.Parallel()
	w, ctx := newWaves(t, nil), t.Context()
	_, err := w.wider.Reconfigure(ctx, w.first, migration.ReconfigureOptions{})
	w.must(err)
	_, err = w.source.admin.DeleteTopic(ctx, "orders")
	w.must(err)
	_, err = w.source.admin.CreateTopic(ctx, 3, 1, nil, "orders")
	w.must(err)
	w.alter(0, -1)
	report, err := w.wider.Preflight(ctx, w.request())
	w.must(err)
	if got := checksOf(report.Findings); !slices.Contains(got, "earlier/other-log orders-0") || slices.Contains(got, "offsets/earlier-rewound orders-0") {
		t.Error(got)
	}
}

// The first plan is rolled back before its start, the second after it.
// If both plans were returned to Flink, two jobs would write the same topic.
func TestTwoPlansOfOneTopicDoNotBothReturnToFlink(t *testing.T) {
	t.Parallel()
	var first *offsetmap.Plan
	w := started(t, func(w *fixture) {
		_, err := w.steps.Create(t.Context())
		w.must(err)
		first, err = w.planFrom(w.steps, "20", "32")
		w.must(err)
		_, err = w.steps.Rollback(t.Context(), first, migration.RollbackOptions{})
		w.must(err)
	})
	w.rollBackAgain()
	_, err := w.failback(journal.FormSQL)
	w.must(err)
	second := w.plan
	w.plan = first
	_, err = w.failback(journal.FormOldSavepoint)
	w.wantRefused(err, migration.ExitBlocked, "rollback/another-form "+second.Digest)
	_, err = w.failback(journal.FormOldSavepoint, accept("rollback/another-form", second.Digest))
	w.must(err)
}

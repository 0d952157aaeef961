package delay_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// testEnv is a flow whose copying the test does by hand. Its ten records are an hour old.
type testEnv struct {
	*testing.T
	a, b     flowstage.Site
	flow     *flow.Flow
	now      time.Time
	records  []kgo.Record
	accepted []offsetmap.Acceptance
}

func newTestEnv(t *testing.T) *testEnv {
	t.Parallel()
	env := &testEnv{T: t, a: flowstage.Embedded(t, "a", "orders"), b: flowstage.Embedded(t, "b"), now: time.Now()}
	env.b.Create(t, "orders")
	env.flow = flowstage.Flow(t, env.a, env.b, "consumer.isolation.level", "read_committed")
	env.records = flowstage.Records(env.now.Add(-time.Hour), 10)
	return env
}

func (env *testEnv) write(from, to int)  { env.a.Write(env, "orders", env.records[from:to]...) }
func (env *testEnv) mirror(from, to int) { env.b.Write(env, "orders", env.records[from:to]...) }

func (env *testEnv) expire(before int64) {
	_, err := env.a.Admin.DeleteRecords(env.Context(), kadm.OffsetsList{{Topic: "orders", At: before}}.Offsets())
	flowstage.Must(env, err)
}

func (env *testEnv) store(m int64) {
	env.flow.Stored = func(context.Context) (flow.Offsets, error) {
		at, err := offsetmap.Source(m)
		return flow.Offsets{{Topic: "orders"}: at}, err
	}
}

func (env *testEnv) sample() delay.Report {
	env.Helper()
	r, err := delay.Look(env.Context(), env.flow, delay.Options{Topics: []string{"orders"}, Acceptances: env.accepted, Now: func() time.Time { return env.now }})
	flowstage.Must(env, err)
	return r
}

func seconds(s *float64) string {
	if s == nil {
		return "?"
	}
	return fmt.Sprint(*s)
}

func (env *testEnv) want(r delay.Report, parts ...string) {
	env.Helper()
	t := r.Topics[0]
	got := fmt.Sprintf("%s at %s for %s, zero %t; %s; newest %s %s; heartbeat %s %s", t.State, t.Partitions[0].Next, seconds(t.Seconds), r.Zero(), t.Partitions[0].Notes,
		seconds(t.NewestTimestamp.Seconds), t.NewestTimestamp.Note, seconds(r.Heartbeat.Seconds), r.Heartbeat.Note)
	for _, part := range parts {
		if !strings.Contains(got, part) {
			env.Errorf("want %q in: %s", part, got)
		}
	}
}

func TestIdleSlowAndStalledAreDistinguished(t *testing.T) {
	env := newTestEnv(t)
	env.write(0, 1)
	env.mirror(0, 1)
	env.store(0) // and never again, as between two flushes
	last := env.sample()
	then := func(parts ...string) {
		t.Helper()
		last = env.sample().Since(last)
		env.want(last, parts...)
	}
	then("idle at 1 for 0, zero true", "newest 3600 this age includes time in which the source had nothing")
	env.write(1, 6)
	then("behind at 1 for 3599, zero false")
	then("stalled at 1 for 3599")
	env.mirror(1, 5)
	then("slow at 5 for 3595")
	env.write(6, 10)
	env.mirror(5, 6)
	then("keeping-up at 6 for 3594, zero false")
	env.mirror(1, 2)
	then("unknown at 2 for ?", "duplicates, identical records")
	env.mirror(1, 2)
	then("unknown at 2 for ?", "duplicates, identical records")
}

func TestATopicIsAsLateAsItsWorstPartition(t *testing.T) {
	env := newTestEnv(t)
	_, err := env.a.Admin.UpdatePartitions(t.Context(), 3, "orders") // the target keeps one
	flowstage.Must(t, err)
	env.records[0].Partition, env.records[1].Partition = 1, 2
	env.write(0, 10)
	env.mirror(2, 10)
	first := env.sample()
	env.want(env.sample().Since(first), "stalled at 8 for 3600, zero false", "newest 3591 newer records on the target hide")
	if got := first.Topics[0].Backlog; got != 2 {
		t.Errorf("backlog %d, want 2", got)
	}
}

func TestAFutureRecordHidesNoDelay(t *testing.T) {
	env := newTestEnv(t)
	env.records[1].Timestamp = env.now.Add(50 * time.Minute)
	env.write(0, 10)
	env.mirror(0, 1)
	env.want(env.sample(), "behind at 1 for ?", "3000.000 s in the future")
	env.mirror(1, 4)
	env.want(env.sample(), "behind at 4 for 3596", "newest -3000 a record has a timestamp in the future")
}

func TestATargetWithLogAppendTime(t *testing.T) {
	env := newTestEnv(t)
	env.b.Stamp(t)
	env.write(0, 10)
	env.mirror(0, 4)
	env.now = env.now.Add(time.Hour)
	env.want(env.sample(), "behind at 4 for 7196", "LogAppendTime")
}

func TestAnEqualRecordDoesNotPassForCopied(t *testing.T) {
	env := newTestEnv(t)
	env.records[3] = env.records[2]
	env.write(0, 4)
	env.mirror(0, 3)
	env.want(env.sample(), "unknown", "zero false", "stored offsets are not available")
	env.store(2)
	env.want(env.sample(), "behind at 3", "several source records equal")
}

func TestMarkersAndAbortedRecordsDoNotWait(t *testing.T) {
	env := newTestEnv(t)
	env.write(0, 2)
	env.mirror(0, 2)
	producer, err := kgo.NewClient(kgo.SeedBrokers(env.a.Addresses[0]), kgo.TransactionalID("tx"))
	flowstage.Must(t, err)
	defer producer.Close()
	flowstage.Must(t, producer.BeginTransaction())
	flowstage.Must(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Timestamp: env.now.Add(-time.Minute)}).FirstErr())
	env.want(env.sample().Since(env.sample()), "held at 2 for 60, zero false", "an open transaction")
	flowstage.Must(t, producer.EndTransaction(t.Context(), kgo.TryAbort))
	env.want(env.sample(), "caught-up at 4 for 0")
	env.flow.Isolation = kgo.ReadUncommitted()
	env.want(env.sample(), "behind at 2")
}

func TestAStoredOffsetOutsideTheLog(t *testing.T) {
	env := newTestEnv(t)
	env.write(0, 10)
	env.mirror(0, 2)
	env.store(10)
	env.want(env.sample(), "unknown", "zero false", "beyond the end offset 10")
	env.store(1)
	before := env.sample()
	env.expire(5)
	env.want(env.sample().Since(before), "stalled at 5", "3 offsets after the connector's stored offset were deleted")
	env.expire(10)
	env.want(env.sample(), "unknown", "zero false", "8 offsets after the connector's stored offset were deleted")
}

func TestOnlyHeartbeatsThatCrossedTheFlowCount(t *testing.T) {
	env := newTestEnv(t)
	beat := func(ago time.Duration) kgo.Record {
		return kgo.Record{Key: flowstage.Encode(t, "b", "a"), Value: flowstage.Encode(t, int16(0), env.now.Add(-ago).UnixMilli())}
	}
	env.b.Create(t, "heartbeats")
	env.b.Write(t, "heartbeats", beat(0))
	env.want(env.sample(), "heartbeat ? the source has no heartbeats")
	env.a.Create(t, "heartbeats")
	env.b.Create(t, "a.heartbeats")
	env.a.Write(t, "heartbeats", beat(time.Minute), beat(time.Second))
	env.b.Write(t, "a.heartbeats", beat(time.Minute))
	env.want(env.sample(), "heartbeat 60 ")
	env.b.Write(t, "a.heartbeats", beat(time.Second))
	env.want(env.sample(), "heartbeat 1 the source has no newer heartbeat")
	env.b.Write(t, "a.heartbeats", beat(-time.Minute))
	env.want(env.sample(), "heartbeat ? the last copied heartbeat has a timestamp 60.000 s in the future")
	env.b.Write(t, "a.heartbeats", env.records[0])
	env.want(env.sample(), "heartbeat ? b/a.heartbeats:")
}

func TestStoredOffsetsDoNotVouchForATargetThatIsGone(t *testing.T) {
	env := newTestEnv(t)
	env.write(0, 10)
	env.store(9)
	env.want(env.sample(), "unknown", "zero false", "has never had a record")
	env.flow.Config["transforms"] = "rename"
	env.want(env.sample(), "caught-up", "only the stored offset")
	env.b.Client.Close()
	env.want(env.sample(), "unknown", "zero false", "the target cannot be read")
}

func TestAnEqualRecordIsNotMistakenForADeletedOriginal(t *testing.T) {
	env := newTestEnv(t)
	env.b.Stamp(t)
	env.records[9].Value = env.records[1].Value
	env.write(0, 10)
	env.mirror(0, 2)
	env.store(1)
	env.expire(2)
	env.want(env.sample(), "behind at 2", "zero false")
}

func TestSamplesThatCannotBeCompared(t *testing.T) {
	env := newTestEnv(t)
	empty := env.sample()
	env.write(0, 10)
	env.want(empty.Since(env.sample()), "unknown", "the end offset decreased from 10 to 0")
	second := env.sample().Since(delay.Report{})
	env.want(second, "unknown", "not measured in the first sample")
	env.want(env.sample().Since(second), "stalled")
}

func (env *testEnv) accept(check, scope string) {
	env.accepted = append(env.accepted, offsetmap.Acceptance{Check: check, Scope: scope, By: "li", Reason: "checked"})
}

func TestExpiredOffsetsAreAcceptedExactly(t *testing.T) {
	env := newTestEnv(t)
	env.write(0, 3)
	env.mirror(0, 2)
	env.store(1)
	env.expire(3)
	env.accept(delay.CheckExpired, "*")
	env.want(env.sample(), "unknown", "waive delay/expired for a/b/orders-0:2-2)")
	env.accept(delay.CheckExpired, "a/b/orders-0:2-2")
	env.want(env.sample(), "caught-up", "zero true", "waived by li: checked")
	env.write(3, 4)
	env.expire(4)
	env.want(env.sample(), "unknown", "orders-0:2-3)")
}

func TestAnEmptyTargetIsAcceptedExactly(t *testing.T) {
	env := newTestEnv(t)
	env.write(0, 9)
	env.store(8)
	env.accept(delay.CheckTargetEmpty, "a/b/orders-0:9")
	env.want(env.sample(), "caught-up", "zero true", "waived by li: checked")
	env.write(9, 10)
	env.store(9)
	env.want(env.sample(), "unknown", "waive delay/target-empty for a/b/orders-0:10)")
	env.accept(delay.CheckTargetEmpty, "a/b/orders-0:10")
	_, err := env.b.Admin.DeleteTopic(t.Context(), "orders")
	flowstage.Must(t, err)
	env.want(env.sample(), "unknown", "partition is missing")
}

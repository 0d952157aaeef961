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

// world is a flow whose copying the test does by hand. Its ten records are an hour old.
type world struct {
	*testing.T
	a, b     flowstage.Site
	flow     *flow.Flow
	now      time.Time
	records  []kgo.Record
	accepted []offsetmap.Acceptance
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	w := &world{T: t, a: flowstage.Embedded(t, "a", "orders"), b: flowstage.Embedded(t, "b"), now: time.Now()}
	w.b.Create(t, "orders")
	w.flow = flowstage.Flow(t, w.a, w.b, "consumer.isolation.level", "read_committed")
	w.records = flowstage.Records(w.now.Add(-time.Hour), 10)
	return w
}

func (w *world) write(from, to int)  { w.a.Write(w, "orders", w.records[from:to]...) }
func (w *world) mirror(from, to int) { w.b.Write(w, "orders", w.records[from:to]...) }

func (w *world) expire(before int64) {
	_, err := w.a.Admin.DeleteRecords(w.Context(), kadm.OffsetsList{{Topic: "orders", At: before}}.Offsets())
	flowstage.Must(w, err)
}

func (w *world) store(m int64) {
	w.flow.Stored = func(context.Context) (flow.Offsets, error) {
		at, err := offsetmap.Source(m)
		return flow.Offsets{{Topic: "orders"}: at}, err
	}
}

func (w *world) look() delay.Report {
	w.Helper()
	r, err := delay.Look(w.Context(), w.flow, delay.Options{Topics: []string{"orders"}, Acceptances: w.accepted, Now: func() time.Time { return w.now }})
	flowstage.Must(w, err)
	return r
}

func seconds(s *float64) string {
	if s == nil {
		return "?"
	}
	return fmt.Sprint(*s)
}

func (w *world) want(r delay.Report, parts ...string) {
	w.Helper()
	t := r.Topics[0]
	got := fmt.Sprintf("%s at %s for %s, zero %t; %s; newest %s %s; heartbeat %s %s", t.State, t.Partitions[0].Next, seconds(t.Seconds), r.Zero(), t.Partitions[0].Notes,
		seconds(t.NewestTimestamp.Seconds), t.NewestTimestamp.Note, seconds(r.Heartbeat.Seconds), r.Heartbeat.Note)
	for _, part := range parts {
		if !strings.Contains(got, part) {
			w.Errorf("want %q in: %s", part, got)
		}
	}
}

func TestIdleSlowAndStalledAreToldApart(t *testing.T) {
	w := newWorld(t)
	w.write(0, 1)
	w.mirror(0, 1)
	w.store(0) // and never again, as between two flushes
	last := w.look()
	then := func(parts ...string) {
		t.Helper()
		last = w.look().Since(last)
		w.want(last, parts...)
	}
	then("idle at 1 for 0, zero true", "newest 3600 this age includes time in which the source had nothing")
	w.write(1, 6)
	then("behind at 1 for 3599, zero false")
	then("stalled at 1 for 3599")
	w.mirror(1, 5)
	then("slow at 5 for 3595")
	w.write(6, 10)
	w.mirror(5, 6)
	then("keeping-up at 6 for 3594, zero false")
	w.mirror(1, 2)
	then("unknown at 2 for ?", "duplicates, identical records")
	w.mirror(1, 2)
	then("unknown at 2 for ?", "duplicates, identical records")
}

func TestATopicIsAsLateAsItsWorstPartition(t *testing.T) {
	w := newWorld(t)
	_, err := w.a.Admin.UpdatePartitions(t.Context(), 3, "orders") // the target keeps one
	flowstage.Must(t, err)
	w.records[0].Partition, w.records[1].Partition = 1, 2
	w.write(0, 10)
	w.mirror(2, 10)
	first := w.look()
	w.want(w.look().Since(first), "stalled at 8 for 3600, zero false", "newest 3591 newer records on the target hide")
	if got := first.Topics[0].Backlog; got != 2 {
		t.Errorf("backlog %d, want 2", got)
	}
}

func TestAFutureRecordHidesNoDelay(t *testing.T) {
	w := newWorld(t)
	w.records[1].Timestamp = w.now.Add(50 * time.Minute)
	w.write(0, 10)
	w.mirror(0, 1)
	w.want(w.look(), "behind at 1 for ?", "3000.000 s in the future")
	w.mirror(1, 4)
	w.want(w.look(), "behind at 4 for 3596", "newest -3000 a record has a timestamp in the future")
}

func TestATargetWithLogAppendTime(t *testing.T) {
	w := newWorld(t)
	w.b.Stamp(t)
	w.write(0, 10)
	w.mirror(0, 4)
	w.now = w.now.Add(time.Hour)
	w.want(w.look(), "behind at 4 for 7196", "LogAppendTime")
}

func TestAnEqualRecordDoesNotPassForCopied(t *testing.T) {
	w := newWorld(t)
	w.records[3] = w.records[2]
	w.write(0, 4)
	w.mirror(0, 3)
	w.want(w.look(), "unknown", "zero false", "stored offsets are not available")
	w.store(2)
	w.want(w.look(), "behind at 3", "several source records equal")
}

func TestMarkersAndAbortedRecordsDoNotWait(t *testing.T) {
	w := newWorld(t)
	w.write(0, 2)
	w.mirror(0, 2)
	producer, err := kgo.NewClient(kgo.SeedBrokers(w.a.Addresses[0]), kgo.TransactionalID("tx"))
	flowstage.Must(t, err)
	defer producer.Close()
	flowstage.Must(t, producer.BeginTransaction())
	flowstage.Must(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Timestamp: w.now.Add(-time.Minute)}).FirstErr())
	w.want(w.look().Since(w.look()), "held at 2 for 60, zero false", "an open transaction")
	flowstage.Must(t, producer.EndTransaction(t.Context(), kgo.TryAbort))
	w.want(w.look(), "caught-up at 4 for 0")
	w.flow.Isolation = kgo.ReadUncommitted()
	w.want(w.look(), "behind at 2")
}

func TestAStoredOffsetOutsideTheLog(t *testing.T) {
	w := newWorld(t)
	w.write(0, 10)
	w.mirror(0, 2)
	w.store(10)
	w.want(w.look(), "unknown", "zero false", "beyond the end offset 10")
	w.store(1)
	before := w.look()
	w.expire(5)
	w.want(w.look().Since(before), "stalled at 5", "3 offsets after the connector's stored offset were deleted")
	w.expire(10)
	w.want(w.look(), "unknown", "zero false", "8 offsets after the connector's stored offset were deleted")
}

func TestOnlyHeartbeatsThatCrossedTheFlowCount(t *testing.T) {
	w := newWorld(t)
	beat := func(ago time.Duration) kgo.Record {
		return kgo.Record{Key: flowstage.Encode(t, "b", "a"), Value: flowstage.Encode(t, int16(0), w.now.Add(-ago).UnixMilli())}
	}
	w.b.Create(t, "heartbeats")
	w.b.Write(t, "heartbeats", beat(0))
	w.want(w.look(), "heartbeat ? the source has no heartbeats")
	w.a.Create(t, "heartbeats")
	w.b.Create(t, "a.heartbeats")
	w.a.Write(t, "heartbeats", beat(time.Minute), beat(time.Second))
	w.b.Write(t, "a.heartbeats", beat(time.Minute))
	w.want(w.look(), "heartbeat 60 ")
	w.b.Write(t, "a.heartbeats", beat(time.Second))
	w.want(w.look(), "heartbeat 1 the source has no newer heartbeat")
	w.b.Write(t, "a.heartbeats", beat(-time.Minute))
	w.want(w.look(), "heartbeat ? the last copied heartbeat has a timestamp 60.000 s in the future")
	w.b.Write(t, "a.heartbeats", w.records[0])
	w.want(w.look(), "heartbeat ? b/a.heartbeats:")
}

func TestStoredOffsetsDoNotVouchForATargetThatIsGone(t *testing.T) {
	w := newWorld(t)
	w.write(0, 10)
	w.store(9)
	w.want(w.look(), "unknown", "zero false", "has never had a record")
	w.flow.Config["transforms"] = "rename"
	w.want(w.look(), "caught-up", "only the stored offset")
	w.b.Client.Close()
	w.want(w.look(), "unknown", "zero false", "the target cannot be read")
}

func TestAnEqualRecordDoesNotStandInForADeletedOriginal(t *testing.T) {
	w := newWorld(t)
	w.b.Stamp(t)
	w.records[9].Value = w.records[1].Value
	w.write(0, 10)
	w.mirror(0, 2)
	w.store(1)
	w.expire(2)
	w.want(w.look(), "behind at 2", "zero false")
}

func TestSamplesThatCannotBeCompared(t *testing.T) {
	w := newWorld(t)
	empty := w.look()
	w.write(0, 10)
	w.want(empty.Since(w.look()), "unknown", "the end offset decreased from 10 to 0")
	second := w.look().Since(delay.Report{})
	w.want(second, "unknown", "not measured in the first sample")
	w.want(w.look().Since(second), "stalled")
}

func (w *world) accept(check, scope string) {
	w.accepted = append(w.accepted, offsetmap.Acceptance{Check: check, Scope: scope, By: "li", Reason: "checked"})
}

func TestExpiredOffsetsAreAcceptedExactly(t *testing.T) {
	w := newWorld(t)
	w.write(0, 3)
	w.mirror(0, 2)
	w.store(1)
	w.expire(3)
	w.accept(delay.CheckExpired, "*")
	w.want(w.look(), "unknown", "accept delay/expired for a/b/orders-0:2-2)")
	w.accept(delay.CheckExpired, "a/b/orders-0:2-2")
	w.want(w.look(), "caught-up", "zero true", "accepted by li: checked")
	w.write(3, 4)
	w.expire(4)
	w.want(w.look(), "unknown", "orders-0:2-3)")
}

func TestAnEmptyTargetIsAcceptedExactly(t *testing.T) {
	w := newWorld(t)
	w.write(0, 9)
	w.store(8)
	w.accept(delay.CheckTargetEmpty, "a/b/orders-0:9")
	w.want(w.look(), "caught-up", "zero true", "accepted by li: checked")
	w.write(9, 10)
	w.store(9)
	w.want(w.look(), "unknown", "accept delay/target-empty for a/b/orders-0:10)")
	w.accept(delay.CheckTargetEmpty, "a/b/orders-0:10")
	_, err := w.b.Admin.DeleteTopic(t.Context(), "orders")
	flowstage.Must(t, err)
	w.want(w.look(), "unknown", "partition is missing")
}

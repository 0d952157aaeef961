package delay_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
)

// recreate leaves four records of an earlier source topic on the target, with their offset stored.
func (env *testEnv) recreate() {
	old := flowstage.Records(env.now.Add(-2*time.Hour), 4)
	for i := range old {
		old[i].Key = []byte("old")
	}
	env.b.Write(env, "orders", old...)
	env.store(3)
}

// abort uses up two offsets without leaving a committed record.
func (env *testEnv) abort(on flowstage.Site, r kgo.Record) {
	producer, err := kgo.NewClient(kgo.SeedBrokers(on.Addresses[0]), kgo.TransactionalID("aborted"), kgo.DefaultProduceTopic("orders"))
	flowstage.Must(env, err)
	defer producer.Close()
	flowstage.Must(env, producer.BeginTransaction())
	flowstage.Must(env, producer.ProduceSync(env.Context(), &r).FirstErr())
	flowstage.Must(env, producer.EndTransaction(env.Context(), kgo.TryAbort))
}

func TestRecordsSkippedInARecreatedTopicAreFound(t *testing.T) {
	t.Parallel()
	for name, stamped := range map[string]bool{"CreateTime": false, "LogAppendTime": true} {
		t.Run(name, func(t *testing.T) {
			env := newTestEnv(t)
			if stamped {
				env.b.Stamp(t)
			}
			env.recreate()
			env.write(0, 4)
			env.want(env.sample(), "unknown", "zero false", "the record at the stored offset is not the one that was copied")
			env.write(4, 10)
			env.want(env.sample(), "unknown", "will skip source offsets 0-3")
			env.mirror(4, 10)
			env.want(env.sample(), "unknown", "the target lacks source offsets 0-3")
			env.store(9)
			env.want(env.sample().Since(env.sample()), "unknown", "zero false", "the target lacks source offsets 0-3")
			env.flow.Stored = nil
			if got := env.sample().Topics[0].Partitions[0].Skipped; got != 4 {
				t.Errorf("%d offsets skipped without a REST API, want 4", got)
			}
			env.store(9)
			env.mirror(0, 10)
			env.want(env.sample(), "caught-up", "zero true")
		})
	}
}

func TestSkippedOffsetsAreAcceptedExactly(t *testing.T) {
	env := newTestEnv(t)
	env.recreate()
	env.write(0, 10)
	env.mirror(4, 10)
	env.accept(delay.CheckSkipped, "*")
	env.want(env.sample(), "unknown", "waive delay/skipped for a/b/orders-0:0-3)")
	env.accept(delay.CheckSkipped, "a/b/orders-0:0-3")
	env.want(env.sample(), "caught-up", "zero true", "waived by li: checked")
}

func TestAHealthyFlowHasSkippedNothing(t *testing.T) {
	t.Parallel()
	for name, history := range map[string]func(*testEnv){
		"began in the middle of the log": func(env *testEnv) {
			env.write(0, 10)
			env.mirror(4, 10)
		},
		"an earlier copier dropped headers and timestamps": func(env *testEnv) {
			for i := range env.records {
				if i < 4 {
					env.b.Write(env, "orders", kgo.Record{Value: env.records[i].Value, Timestamp: env.records[4].Timestamp})
				}
				env.records[i].Headers = []kgo.RecordHeader{{Key: "trace"}}
			}
			env.write(0, 10)
			env.mirror(4, 10)
		},
		"an earlier copier wrote no timestamps": func(env *testEnv) {
			env.write(0, 10)
			for i := range 4 {
				env.records[i].Timestamp = time.UnixMilli(-1)
			}
			env.mirror(0, 10)
		},
		"an earlier copier chose other partitions": func(env *testEnv) {
			for _, site := range []flowstage.Site{env.a, env.b} {
				_, err := site.Admin.UpdatePartitions(env.Context(), 2, "orders")
				flowstage.Must(env, err)
			}
			env.records[0].Partition = 1
			env.write(0, 10)
			env.records[0].Partition, env.records[1].Partition = 0, 1
			env.mirror(0, 10)
		},
		"retention on the source": func(env *testEnv) {
			env.write(0, 10)
			env.mirror(0, 10)
			env.expire(4)
		},
		"retention on the target, with a first record from the future": func(env *testEnv) {
			env.records[0].Timestamp = env.now.Add(time.Hour)
			env.write(0, 10)
			env.mirror(0, 10)
			_, err := env.b.Admin.DeleteRecords(env.Context(), kadm.OffsetsList{{Topic: "orders", At: 4}}.Offsets())
			flowstage.Must(env, err)
		},
		"a recreated topic that was copied from its start": func(env *testEnv) {
			env.recreate()
			env.write(0, 10)
			env.mirror(0, 10)
		},
		"a recreated topic that begins with an aborted transaction": func(env *testEnv) {
			env.recreate()
			env.abort(env.a, kgo.Record{Timestamp: env.records[0].Timestamp})
			env.write(0, 8)
			env.mirror(0, 8)
		},
		"LogAppendTime on a target whose clock is late": func(env *testEnv) {
			env.b.Stamp(env)
			env.write(0, 10)
			for _, r := range env.records {
				r.Timestamp = r.Timestamp.Add(-5 * time.Second)
				env.b.Write(env, "orders", r)
			}
		},
		"a compacted source with equal records, and LogAppendTime": func(env *testEnv) {
			env.b.Stamp(env)
			for i := range env.records {
				env.records[i].Key = env.records[i].Value
			}
			for i := range 2 {
				env.records[8+i].Key, env.records[8+i].Value = env.records[i].Key, env.records[i].Value
			}
			for _, r := range env.records {
				env.a.Write(env, "orders", r)
				r.Timestamp = r.Timestamp.Add(time.Second)
				env.b.Write(env, "orders", r)
			}
			env.a.Compact(env, "orders")
		},
		"a recreated topic whose copy is compacted": func(env *testEnv) {
			env.recreate()
			for i := range env.records {
				env.records[i].Key = []byte{byte(i % 6)}
				env.mirror(i, i+1)
			}
			env.write(0, 10)
			env.b.Compact(env, "orders")
		},
	} {
		t.Run(name, func(t *testing.T) {
			env := newTestEnv(t)
			history(env)
			env.store(env.a.End(t.Context(), "orders") - 1)
			partitions := env.sample().Topics[0].Partitions
			if partitions[0].State != delay.CaughtUp || slices.ContainsFunc(partitions, func(p delay.Partition) bool { return p.Skipped > 0 || p.SkippedUnknown }) {
				t.Errorf("%s, notes %q", partitions[0].State, partitions[0].Notes)
			}
		})
	}
}

package delivery_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// After a resume, the records before the connector's start offset were Flink's to copy. Their
// copies may have other headers, be changed, or be missing from an older full copy. None of
// that shows that the connector started at another offset.
func TestRecordsBelowTheBoundBelongToAnotherWriter(t *testing.T) {
	t.Parallel()
	byFlink := func(rs []*kgo.Record) []*kgo.Record {
		return changed(rs, func(r *kgo.Record) { r.Headers, r.Value = nil, append([]byte("old "), r.Value...) })
	}
	for name, c := range map[string]struct {
		samples int
		source  func(*testEnv)
		target  [][]*kgo.Record
		from    []int64 // by partition
		upTo    []int64
	}{
		"more samples than were copied": {
			samples: 20,
			source:  func(env *testEnv) { env.source.write(records(0, 0, 40)...) },
			target:  [][]*kgo.Record{byFlink(records(0, 0, 30)), records(0, 30, 35)},
			from:    []int64{30}, upTo: []int64{35},
		},
		"the offsets between are markers": {
			source: func(env *testEnv) {
				env.source.write(records(0, 0, 30)...)
				for n := range 3 { // a marker follows each: 30, 32, 34
					cl := env.source.connect(kgo.TransactionalID("tx"))
					env.source.must(cl.BeginTransaction())
					env.source.must(cl.ProduceSync(env.t.Context(), copied(record(0, 30+n))).FirstErr())
					env.source.must(cl.EndTransaction(env.t.Context(), kgo.TryCommit))
				}
			},
			target: [][]*kgo.Record{byFlink(records(0, 0, 30)), records(0, 30, 33)},
			from:   []int64{30}, upTo: []int64{35},
		},
		"another partition's last records are of Flink": {
			samples: 3,
			source:  func(env *testEnv) { env.source.write(append(records(0, 0, 40), records(1, 0, 40)...)...) },
			target:  [][]*kgo.Record{byFlink(records(0, 0, 30)), byFlink(records(1, 0, 20)), records(0, 30, 35), records(1, 20, 21)},
			from:    []int64{30, 20}, upTo: []int64{35, 21},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			env := newTestEnv(t, int32(len(c.from)))
			env.bounds.Samples = c.samples
			c.source(env)
			for _, rs := range c.target {
				env.target.write(rs...)
			}
			var positions []offsetmap.Position
			from := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
			for p, n := range c.upTo {
				positions = append(positions, at(t, int32(p), n))
				from[tp(int32(p))] = at(t, int32(p), c.from[p]).Next
			}
			all := true
			for _, d := range env.check(positions...) {
				all = all && d.Outcome == preflight.Delivered
			}
			if all {
				t.Error("without the bound the case shows nothing")
			}
			env.from = from
			for at, d := range env.check(positions...) {
				if d.Outcome != preflight.Delivered || d.Looked == 0 {
					t.Errorf("%s: %+v", at, d)
				}
			}
		})
	}
}

// The bound hides no record that the connector had to copy.
func TestWhatIsMissingFromTheBoundOn(t *testing.T) {
	t.Parallel()
	env := newTestEnv(t, 1)
	env.bounds.Samples = 20
	env.source.write(records(0, 0, 40)...)
	env.target.write(append(records(0, 0, 30), records(0, 31, 35)...)...)
	env.from = map[offsetmap.TopicPartition]offsetmap.NextOffset{tp(0): at(t, 0, 30).Next}
	if d := env.one(35); d.Outcome != preflight.NotDelivered || d.Looked != 5 || d.Missing != 1 {
		t.Errorf("one is missing: %+v", d)
	}
	if d := env.one(30); d.Outcome != preflight.NothingBefore {
		t.Errorf("nothing was copied: %+v", d)
	}
	env.from[tp(0)] = at(t, 0, 100).Next
	if d := env.one(35); d.Outcome != preflight.NothingBefore {
		t.Errorf("a bound above C: %+v", d)
	}
}

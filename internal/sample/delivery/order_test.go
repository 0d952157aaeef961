package delivery_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// updates makes records of "key=value" words, all in one millisecond. "key=" is a tombstone.
func updates(words string) []*kgo.Record {
	var out []*kgo.Record
	for word := range strings.FieldsSeq(words) {
		key, value, _ := strings.Cut(word, "=")
		r := &kgo.Record{Topic: orders, Key: []byte(key), Timestamp: time.Now().Truncate(time.Hour)}
		if value != "" {
			r.Value = []byte(value)
		}
		if len(out) > 0 {
			r.Timestamp = out[0].Timestamp
		}
		out = append(out, r)
	}
	return out
}

func TestEqualRecordsOfACompactedSource(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, log    string
		c, delivered int
		outcome      preflight.DeliveryOutcome
		beyond       int64
	}{
		{"two tombstones around C", "a=1 b=1 k= k=", 3, 3, preflight.Delivered, 0},                 //nolint:dupword // the same tombstone, repeated
		{"two tombstones around C, both delivered", "a=1 b=1 k= k=", 3, 4, preflight.Delivered, 1}, //nolint:dupword // the same tombstone, repeated
		{"two tombstones with a record between them", "a=1 k= b=1 k=", 3, 3, preflight.Delivered, 0},
		{"a value that returns after C", "a=1 d=open d=closed b=1 d=open", 4, 4, preflight.Delivered, 0},
		{"a value that returns after C and is delivered", "a=1 d=open d=closed b=1 d=open", 4, 5, preflight.Delivered, 1},
		{"no sample has a single copy", "d=open e=1 d=closed d=open e=1", 4, 4, preflight.Delivered, 0},
		{"a new record after a removed one is delivered", "a=1 k=1 k=2", 2, 3, preflight.Delivered, 1},
		{"C is the log start", "a=1 d=0 a=1 d=1", 2, 2, preflight.CannotTell, 0},
		{"a lost record has the value of removed ones", "d=0 b=0 e=0 d=1 b=1", 3, 2, preflight.CannotTell, 0},
		{"a value that returns before C", "a=1 d=open d=closed d=open", 4, 4, preflight.Delivered, 0},
		{"a value that returns before C and is lost", "a=1 d=open d=closed d=open", 4, 3, preflight.CannotTell, 0},
	} {
		for _, stamps := range []string{"CreateTime", "LogAppendTime"} {
			t.Run(tt.name+", "+stamps, func(t *testing.T) {
				t.Parallel()
				env := &testEnv{t: t, source: newSide(t), target: newSide(t), isolation: offsetmap.ReadUncommitted, compacted: true}
				env.source.create(1, map[string]string{"cleanup.policy": "compact"})
				env.target.create(1, nil)
				log := updates(tt.log + " last=1") // compaction does not touch the last batch
				for i, r := range log {
					env.source.write(r)
					if stamps == "LogAppendTime" {
						r.Timestamp = r.Timestamp.Add(time.Duration(i+1) * time.Second)
					}
				}
				env.target.write(log[:tt.delivered]...)
				env.source.fake.Compact()
				if got := env.one(int64(tt.c)); got.Outcome != tt.outcome || got.Beyond != tt.beyond {
					t.Errorf("got %+v", got)
				}
			})
		}
	}
}

// The order of the copies tells equal records apart where the target has its own timestamps.
func TestEqualRecordsOnATargetWithItsOwnTimestamps(t *testing.T) {
	t.Parallel()
	for delivered, want := range map[int]preflight.Delivery{
		3: {Outcome: preflight.CannotTell},
		4: {Outcome: preflight.Delivered},
		5: {Outcome: preflight.Delivered, Beyond: 1},
	} {
		env := newTestEnv(t, 1)
		log := updates("a=1 b=1 k= k= k=") //nolint:dupword // the same tombstone, repeated
		env.source.write(log...)
		stamped := changed(log[:delivered], func(r *kgo.Record) { r.Timestamp = r.Timestamp.Add(time.Minute) })
		env.target.transact(stamped...)
		if got := env.one(4); got.Outcome != want.Outcome || got.Beyond != want.Beyond {
			t.Errorf("%d delivered: got %+v", delivered, got)
		}
	}
}

// transact commits each record in a transaction of its own, so that a marker follows it.
func (s *side) transact(rs ...*kgo.Record) {
	s.t.Helper()
	cl := s.connect(kgo.TransactionalID("sink"))
	for _, r := range rs {
		s.must(cl.BeginTransaction())
		s.must(cl.ProduceSync(s.t.Context(), copied(r)).FirstErr())
		s.must(cl.EndTransaction(s.t.Context(), kgo.TryCommit))
	}
}

func TestAMarkerBeforeTheCutoverOffsetIsNoRemovedRecord(t *testing.T) {
	t.Parallel()
	env := newTestEnv(t, 1)
	env.compacted = true
	log := updates("a=1 b=1 c=1")
	env.source.transact(log...) // at offsets 0, 2 and 4
	env.target.write(log...)
	if got := env.one(4); got.Outcome != preflight.Delivered || got.Beyond != 1 {
		t.Errorf("got %+v", got)
	}
}

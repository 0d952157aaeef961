package delivery_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/preflight"
)

// seen collects the revealed samples, one line for each.
func (env *testEnv) seen() *[]string {
	out := &[]string{}
	env.sample = func(s preflight.DeliverySample) {
		side := "from C on"
		if s.Before {
			side = "before C"
		}
		*out = append(*out, fmt.Sprintf("%s@%s %s %s %s=%s", s.TopicPartition, s.Offset, side, s.Target, s.Key, s.Value))
	}
	return out
}

func TestSamplesAreRevealedToWhoAsksForThem(t *testing.T) {
	t.Parallel()
	env := newTestEnv(t, 1)
	env.bounds.Samples = 2
	env.source.write(records(0, 0, 10)...)
	env.target.write(slices.Concat(records(0, 0, 4), records(0, 5, 6))...)
	samples := env.seen()
	if d := env.one(5); d.Outcome != preflight.NotDelivered || d.Beyond != 1 {
		t.Errorf("%+v", d)
	}
	want := []string{
		"orders-0@3 before C there key-0=value 0/3", "orders-0@4 before C not-there key-1=value 0/4",
		"orders-0@5 from C on there key-2=value 0/5", "orders-0@6 from C on not-there key-0=value 0/6",
	}
	if diff := cmp.Diff(want, *samples); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

func TestASampleIsTruncatedAndReportsItsSize(t *testing.T) {
	t.Parallel()
	env := newTestEnv(t, 1)
	large := record(0, 0)
	large.Key, large.Value = nil, []byte(strings.Repeat("x", 5000))
	env.source.write(large)
	env.target.write(large)
	var got []preflight.DeliverySample
	env.sample = func(s preflight.DeliverySample) { got = append(got, s) }
	env.one(1)
	if len(got) != 1 || got[0].Key != nil || len(got[0].Value) != preflight.MostSampleBytes || got[0].ValueSize != 5000 {
		t.Errorf("%d samples: %+v", len(got), got)
	}
}

// A sample does not claim which of several equal records is present, or anything about
// records that were not read.
func TestASampleSaysWhatIsNotKnownOfIt(t *testing.T) {
	t.Parallel()
	alike := func(r *kgo.Record) { r.Key, r.Headers, r.Value, r.Timestamp = nil, nil, []byte("ping"), began }
	env := newTestEnv(t, 1)
	env.bounds.Samples = 1
	env.source.write(changed(records(0, 0, 200), alike)...)
	env.target.write(changed(records(0, 0, 100), alike)...)
	samples := env.seen()
	env.one(100)
	if len(*samples) == 0 || !strings.Contains((*samples)[0], "before C cannot-tell") {
		t.Errorf("equal records: %q", *samples)
	}
	env = newTestEnv(t, 1)
	env.bounds.Samples, env.bounds.Bytes = 1, 1
	env.source.write(records(0, 0, 4)...)
	env.target.write(records(0, 100, 200)...)
	samples = env.seen()
	env.one(4)
	if len(*samples) != 1 || !strings.Contains((*samples)[0], "before C not-read") {
		t.Errorf("within the bound: %q", *samples)
	}
}

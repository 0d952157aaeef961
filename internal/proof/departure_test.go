package proof

import (
	"slices"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestACopierThatWasRewoundOverAGapIsProven(t *testing.T) {
	t.Parallel()
	const topic, n = "orders", 6 * minBefore
	c := startClusters(t)
	c.topic(topic, 1, nil)
	rs := records(topic, 0, 0, n)
	writeAll(t, c.source, rs)
	// The gap and the replay are both longer than the smallest window.
	writeAll(t, c.target, copyOf(slices.Concat(rs[:100], rs[2*minBefore:5*minBefore], rs[90:])...))
	check := func(t *testing.T, r Report) {
		t.Helper()
		if p := r.Partitions[0]; r.Outcome != Proven || p.Counts.Copied != n || p.Counts.Repeated != 3*minBefore+10 || p.Counts.Foreign != 0 {
			t.Errorf("%s (%s), %+v; want proven with %d duplicates", r.Outcome, p.Reason, p.Counts, 3*minBefore+10)
		}
	}
	for name, window := range map[string]int{"the smallest window": 1, "the default window": 0} {
		o := c.proof(c.from(topic, 0, 0, n, 0))
		o.Window = window
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			check(t, mustRun(t, o))
		})
	}
}

func TestARewoundCopierIsNotFailedAfterTheTargetHasDeletedItsFirstCopies(t *testing.T) {
	t.Parallel()
	const topic, n, deleted = "orders", 6 * minBefore, 2 * minBefore
	rs := records(topic, 0, 0, n)
	withGap := slices.Concat(rs[:3*minBefore], rs[5*minBefore:])
	for name, tt := range map[string]struct {
		replay     []*kgo.Record
		want       PartitionOutcome
		unprovable int64
	}{
		"a rewind to the gap":             {rs[3*minBefore:], PartitionUnprovable, deleted},
		"a rewind into the deleted part":  {rs[minBefore:], PartitionUnprovable, deleted},
		"a rewind to the start":           {rs, PartitionProven, 0},
		"a rewind to one record too late": {rs[3*minBefore+1:], PartitionFailed, deleted},
		"only the gap is copied again":    {rs[3*minBefore : 5*minBefore], PartitionFailed, deleted},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startClusters(t)
			c.topic(topic, 1, nil)
			writeAll(t, c.source, copyOf(rs...))
			writeAll(t, c.target, copyOf(slices.Concat(withGap, tt.replay)...))
			c.target.deleteBefore(t, topic, deleted)
			for _, window := range []int{0, 1} {
				o := c.proof(c.from(topic, 0, 0, n, 0))
				o.Window = window
				if _, p := onlyPartition(t, o); p.Outcome != tt.want || p.Counts.Unprovable != tt.unprovable {
					t.Errorf("window %d: %s (%s), %+v; want %s with %d unprovable records", window, p.Outcome, p.Reason, p.Counts, tt.want, tt.unprovable)
				}
			}
		})
	}
}

func TestARewindAfterAHoleIsAcceptedWhileRetentionAdvances(t *testing.T) {
	t.Parallel()
	const topic, deleted, n = "orders", 2 * minBefore, 2*minBefore + 20
	rs := records(topic, 0, 0, n)
	for name, tt := range map[string]struct{ source, target int64 }{
		"on the source":        {1, deleted},
		"on the target":        {0, deleted + 1},
		"up to the first copy": {0, deleted + 10},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startClusters(t)
			c.topic(topic, 1, nil)
			writeAll(t, c.source, copyOf(rs...))
			writeAll(t, c.target, copyOf(rs[:deleted+10]...))
			c.target.deleteBefore(t, topic, deleted)
			rewind := sync.OnceFunc(func() {
				c.source.deleteBefore(t, topic, tt.source)
				c.target.deleteBefore(t, topic, tt.target)
				writeAll(t, c.target, copyOf(slices.Concat(rs[deleted+12:deleted+15], rs[deleted+10:])...))
			})
			o := c.proof(c.from(topic, 0, 0, n, 0))
			o.Window = 1
			o.Progress = func(p Progress) {
				if p.Counts.Copied == 10 {
					rewind()
				}
			}
			if _, p := onlyPartition(t, o); p.Outcome != PartitionUnprovable || p.Counts.Unprovable != tt.target-tt.source {
				t.Errorf("%s (%s), %+v; want only the deleted copies unprovable", p.Outcome, p.Reason, p.Counts)
			}
		})
	}
}

func TestEqualRecordsFurtherApartThanTheWindowDoNotChangeTheVerdict(t *testing.T) {
	t.Parallel()
	const topic = "orders"
	c := startClusters(t)
	c.topic(topic, 1, nil)
	rs := records(topic, 0, 0, 3*minBefore)
	source := copyOf(slices.Concat(rs[:2*minBefore+50], rs[:10], rs[2*minBefore+50:])...)
	writeAll(t, c.source, source)
	writeAll(t, c.target, copyOf(slices.Concat(source[:2*minBefore], source)...))
	o := c.proof(c.from(topic, 0, 0, int64(len(source)), 0))
	o.Window = 1
	if outcome, p := onlyPartition(t, o); outcome != Proven || p.Counts.Repeated != 2*minBefore {
		t.Errorf("%s (%s), %+v; want proven with %d duplicates", outcome, p.Reason, p.Counts, 2*minBefore)
	}
}

func TestARewoundCopierDoesNotRemoveTheDoubtAboutTheStart(t *testing.T) {
	t.Parallel()
	const topic = "doors"
	c := startClusters(t)
	c.topic(topic, 1, nil)
	// The target's first two records may be the copies of the two that the source no longer has.
	for b, values := range map[*brokers]string{c.source: "ABABACD", c.target: "ABDACD"} {
		for _, v := range values {
			b.write(t, &kgo.Record{Topic: topic, Value: []byte{byte(v)}, Timestamp: written})
		}
	}
	c.source.deleteBefore(t, topic, 2)
	o := c.proof(c.from(topic, 0, 2, 7, 0))
	o.Partitions[0].Align = true
	if _, p := onlyPartition(t, o); p.Outcome != PartitionUnprovable || p.Reason != equalAtStart {
		t.Errorf("want it unprovable because of equal records: %+v", p)
	}
}

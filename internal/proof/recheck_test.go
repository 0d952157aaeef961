package proof

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// longReplay writes a source and a target that repeats more records than the smallest
// window holds, with another writer's record after every tenth.
func longReplay(t *testing.T, c *clusters) (o Options, duplicates, foreign int64) {
	t.Helper()
	const n = 4 * minBefore
	topic := topicName(t)
	c.topic(topic, 1, nil)
	rs := records(topic, 0, 0, n)
	var target []*kgo.Record
	for i, r := range copyOf(slices.Concat(rs[:n-10], rs)...) {
		if target = append(target, r); i%10 == 9 && i < 2*n-20 {
			target = append(target, &kgo.Record{Topic: topic, Value: fmt.Appendf(nil, "other %d", i)})
			foreign++
		}
	}
	writeAll(t, c.source, rs)
	writeAll(t, c.target, target)
	o = c.proof(c.from(topic, 0, 0, n, 0))
	o.Window = 1 // the smallest
	return o, n - 10, foreign
}

func TestDuplicatesBeyondTheWindowAreCounted(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	for name, until := range map[string]Until{"end": {}, "caught up": {Kind: CaughtUp}, "first": {FirstRecords, 4 * minBefore}, "records": {TotalRecords, 4 * minBefore}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o, duplicates, foreign := longReplay(t, c)
			o.Until = until
			outcome, p := onlyPartition(t, o)
			if outcome != Proven || p.Counts.Repeated != duplicates || p.Counts.Foreign != foreign {
				t.Errorf("%s (%s), %+v; want %d duplicates and %d of another writer", outcome, p.Reason, p.Counts, duplicates, foreign)
			}
		})
	}
}

func TestDuplicatesOfExpiredRecordsAreNotProven(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic, n = "orders", 3 * minBefore
	c.topic(topic, 1, nil)
	rs := records(topic, 0, 0, n+1)
	writeAll(t, c.source, rs[:n])
	writeAll(t, c.target, copyOf(rs[:n]...))
	o := c.proof(c.from(topic, 0, 0, n, 0))
	o.Window = 1
	var mark Mark
	o.Marks = func(marks []PartitionMark) { mark = marks[0].Mark }
	mustRun(t, o)

	c.source.write(t, rs[n])
	c.target.write(t, copyOf(rs[0], rs[n])...)
	c.source.deleteBefore(t, topic, 10)
	o.Partitions[0].End, o.Partitions[0].From, o.Marks = nextOffset(n+1), &mark, nil
	if outcome, p := onlyPartition(t, o); outcome != NotProven || p.Outcome != PartitionUnprovable || p.Counts.Older != 1 {
		t.Errorf("%s, partition %s (%s), %+v; want one record that cannot be counted", outcome, p.Outcome, p.Reason, p.Counts)
	}
}

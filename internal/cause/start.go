package cause

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// explainStart notes whether the target begins with the copy of a record that is not the source's first.
func (t *study) explainStart() {
	if t.target.compacted && !t.source.compacted {
		return // the cleaner may have removed the first copies, which is a loss
	}
	t.firsts = map[int32]int64{}
	start := Cause{Kind: LateStart, Topic: t.source.topic, TargetTopic: t.target.topic}
	for _, p := range slices.Backward(t.partitions) {
		if first, late := t.firstCopied(p); late {
			t.firsts[p.Source.Partition] = first
			start.Partition, start.Offset = p.Source.Partition, first
		}
	}
	if len(t.firsts) == 0 {
		return
	}
	if slices.ContainsFunc(t.target.partitions, func(p int32) bool { return t.target.start(p) > 0 }) {
		start.Kind = ShorterRetention
	}
	t.causes = append(t.causes, start)
}

// trustsComparison reports whether the comparison could recognize copies, so that its faults are real.
func (t *study) trustsComparison() bool {
	return !slices.ContainsFunc(t.causes, Cause.AffectsEveryRecord)
}

// firstCopied returns the offset of a partition's first record that has a copy, if earlier records have
// none and nothing but copies precedes it on the target. Otherwise the earlier records are a gap.
func (t *study) firstCopied(p proof.PartitionReport) (offset int64, late bool) {
	number := p.Source.Partition
	lacksBefore := func(offset int64) bool {
		return slices.ContainsFunc(p.Examples, func(e proof.Example) bool {
			return (e.Fault == proof.Missing || e.Fault == proof.Unprovable) && offsetOf(e.Source) < offset
		})
	}
	if first := offsetOf(p.First.Source); t.trustsComparison() && first >= 0 {
		head := t.target.start(number)
		if r := t.target.head(number); r != nil {
			head = r.offset
		}
		return first, lacksBefore(first) && offsetOf(p.First.Target) == head
	}
	i := slices.IndexFunc(t.pairs, func(one pair) bool { return one.from.partition == number })
	if i < 0 {
		return 0, false
	}
	first, head := t.pairs[i], t.target.head(t.pairs[i].to.partition)
	lacking := false
	for at, r := range t.source.records {
		if at.partition == number && at.offset < first.from.offset && !r.aborted && r.value != 0 {
			if lacking = t.absent[at]; !lacking {
				return 0, false
			}
		}
	}
	begins := head != nil && first.to.offset < head.offset+rangeOffsets && slices.ContainsFunc(t.pairs, func(one pair) bool { return one.to == head })
	return first.from.offset, lacking && begins && (lacksBefore(first.from.offset) || !t.trustsComparison() && !t.source.compacted)
}

// mostAttempts bounds the search for a time that no record without a copy has reached.
const mostAttempts = 8

// commonStart returns one time from which all late copies are complete. It returns the zero time if
// a comparison from then on would have no record, or would leave out a fault that is not a late start.
func (s *search) commonStart(ctx context.Context, studies map[string]*study, all []proof.PartitionReport) time.Time {
	late := slices.DeleteFunc(slices.Collect(maps.Values(studies)), func(t *study) bool { return len(t.firsts) == 0 })
	if len(late) == 0 {
		return time.Time{}
	}
	var partitions []offsetmap.TopicPartition
	for _, p := range all {
		partitions = append(partitions, p.Source)
	}
	var since int64
	for range mostAttempts {
		for _, t := range late {
			since = max(since, t.earliestStart())
		}
		listed, err := kafkaread.Since(ctx, s.sourceClient, since, partitions...)
		if err != nil {
			break
		}
		starts, left := map[offsetmap.TopicPartition]int64{}, false
		for _, p := range all {
			starts[p.Source] = math.MaxInt64
			if offset, some := listed[p.Source].Offset.Value(); some {
				starts[p.Source], left = offset, left || offset < offsetOf(p.End)
			}
		}
		again := false
		for _, t := range late {
			again = t.readUncopied(ctx, starts) || again
		}
		if again {
			continue
		}
		if !left || slices.ContainsFunc(all, func(p proof.PartitionReport) bool {
			return hasDamageBefore(studies[p.Source.Topic], p, starts[p.Source])
		}) {
			break
		}
		return time.UnixMilli(since).UTC()
	}
	return time.Time{}
}

// earliestStart returns the time of the oldest first copy, or a later one if a sampled record
// without a copy needs it.
func (t *study) earliestStart() int64 {
	var since int64
	oldest := int64(math.MaxInt64)
	for at, r := range t.source.records {
		switch first, late := t.firsts[at.partition]; {
		case late && at.offset < first:
			since = max(since, r.time+1)
		case late && at.offset == first:
			oldest = min(oldest, r.time)
		}
	}
	// Retention cuts each target partition at another time. With another partitioner, every source
	// partition has gaps until the last of them.
	for _, p := range t.pairs {
		if t.isRepartitioned() && t.target.start(p.to.partition) > 0 && p.to == t.target.head(p.to.partition) {
			since = max(since, p.from.time)
		}
	}
	if oldest == math.MaxInt64 {
		return since
	}
	return max(since, oldest)
}

func (t *study) isRepartitioned() bool {
	return t.IgnorePartition || slices.ContainsFunc(t.causes, func(c Cause) bool { return c.Kind == OtherPartitioner })
}

// readUncopied samples the records without a copy that a comparison from starts would still
// require, and reports whether there are any.
func (t *study) readUncopied(ctx context.Context, starts map[offsetmap.TopicPartition]int64) bool {
	var ranges []position
	for _, p := range t.partitions {
		if first, late := t.firsts[p.Source.Partition]; late && starts[p.Source] < first && len(ranges) < 2*mostPartitions {
			ranges = append(ranges, position{p.Source.Partition, starts[p.Source]}, around(p.Source.Partition, first))
		}
	}
	t.source.read(ctx, ranges)
	return len(ranges) > 0
}

// hasDamageBefore reports whether a comparison from the offset start would leave out a fault that
// comes after the first copy of a partition. The study is nil for a topic that was not sampled.
func hasDamageBefore(t *study, p proof.PartitionReport, start int64) bool {
	var first int64
	switch {
	case t != nil && !t.trustsComparison():
		return t.lacksBetween(p.Source.Partition, t.firsts[p.Source.Partition], start)
	case t != nil:
		first = t.firsts[p.Source.Partition]
	case len(p.Missing) > 0 && p.Missing[0].From == offsetOf(p.Next):
		first = max(p.Missing[0].To, offsetOf(p.First.Source))
	}
	return slices.ContainsFunc(p.Missing, func(run proof.OffsetRun) bool { return max(run.From, first) < min(run.To, start) }) ||
		slices.ContainsFunc(p.Examples, func(e proof.Example) bool {
			return (e.Fault == proof.Altered || e.Fault == proof.OutOfOrder) && offsetOf(e.Source) < start
		})
}

// lacksBetween reports whether the sample shows a gap in the copy of the offsets from..to-1.
func (t *study) lacksBetween(partition int32, from, to int64) bool {
	if !t.target.isComplete() || t.isRepartitioned() && slices.ContainsFunc(t.causes, func(c Cause) bool { return c.Kind == ShorterRetention }) {
		return false
	}
	moved := slices.ContainsFunc(t.pairs, func(p pair) bool { return p.from.partition == partition })
	for at := range t.absent {
		if moved && at.partition == partition && from <= at.offset && at.offset < to && !t.source.records[at].aborted {
			return true
		}
	}
	return false
}

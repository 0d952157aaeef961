package cause

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// explainStart notes whether the target begins with the copy of a record that is not the source's first.
// moved counts the copies that are in another partition.
func (t *study) explainStart(moved sample.Tally) {
	if t.target.compacted && !t.source.compacted {
		if t.Cleaned[t.source.Name] && t.trustsComparison() {
			t.causes = append(t.causes, t.cause(CompactedTarget))
		}
		return // the cleaner may have removed the first copies, which is a loss
	}
	// If records change partitions, a copy can be anywhere outside the sample. If one partition's first record
	// has a copy, only a comparison that ignores partitions can tell whether records are missing.
	isFirst := func(p sample.Pair) bool { return p.Original == t.source.head(p.Original.Partition) }
	if moved.Reaches(common) && !t.IgnorePartition && slices.ContainsFunc(t.pairs, isFirst) {
		return
	}
	t.firsts = map[int32]int64{}
	start := t.cause(LateStart)
	for _, p := range slices.Backward(t.partitions) {
		if first, late := t.firstCopied(p); late {
			t.firsts[p.Source.Partition] = first
			start.Partition = p.Source.Partition
			start.Offset = first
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
		has := func(faults ...proof.Fault) bool {
			return slices.ContainsFunc(p.Examples, func(e proof.Example) bool { return slices.Contains(faults, e.Fault) && offsetOf(e.Source) < offset })
		}
		return has(proof.Missing, proof.Unprovable) && !has(proof.OutOfOrder) // a rewound copier brings them later
	}
	if first := offsetOf(p.First.Source); t.trustsComparison() && first >= 0 {
		head := t.target.start(number)
		if r := t.target.head(number); r != nil {
			head = r.Offset
		}
		return first, lacksBefore(first) && offsetOf(p.First.Target) == head
	}
	i := slices.IndexFunc(t.pairs, func(one sample.Pair) bool { return one.Original.Partition == number })
	if i < 0 {
		return 0, false
	}
	first, head := t.pairs[i], t.target.head(t.pairs[i].Copy.Partition)
	offset = first.Original.Offset
	lacking := false
	for _, r := range t.source.records {
		if r.Partition == number && r.Offset < offset && !r.Aborted && r.Value != 0 {
			if lacking = t.absent[r]; !lacking {
				return 0, false
			}
		}
	}
	headIsCopy := slices.ContainsFunc(t.pairs, func(one sample.Pair) bool { return one.Copy == head })
	begins := headIsCopy && first.Copy.Offset < head.Offset+rangeOffsets
	onlySampleTells := !t.trustsComparison() && !t.source.compacted
	confirmed := lacksBefore(offset) || onlySampleTells
	return offset, lacking && begins && confirmed
}

// mostAttempts bounds the search for a time that no record without a copy has reached.
const mostAttempts = 8

// suggestSince completes the cause of the copy that begins last: with a time from which all copies
// are complete, or with the reason why there is none.
func (s *search) suggestSince(ctx context.Context, causes []Cause, studies map[string]*study, all []proof.PartitionReport) {
	var late []*study
	for _, c := range causes {
		if c.isLate() {
			late = append(late, studies[c.Topic])
		}
	}
	if len(late) == 0 {
		return
	}
	// Only a full comparison in which copies match shows every fault that a time would leave out.
	if len(late) < len(causes) {
		causes[slices.IndexFunc(causes, Cause.isLate)].NoSince = "it could hide damage until the other causes are resolved"
		return
	}
	since, setBy, starts := s.commonStart(ctx, late, all)
	c := &causes[max(0, slices.IndexFunc(causes, func(c Cause) bool { return c.Topic == setBy.Topic }))]
	if first, known := studies[c.Topic].firsts[setBy.Partition]; known {
		c.Partition = setBy.Partition
		c.Offset = first
	}
	if isTooLate(since) {
		c.NoSince = fmt.Sprintf("%s-%d has a timestamp far in the future", setBy.Topic, setBy.Partition)
		return
	}
	if starts == nil {
		c.NoSince = "no time was found from which the copy is complete"
		return
	}
	var leftOut, kept int64
	for _, p := range all {
		start := max(starts[p.Source], offsetOf(p.Next))
		if fault := firstFault(studies[p.Source.Topic], p); fault < start {
			c.NoSince = fmt.Sprintf("it would hide %s-%d offset %d", p.Source.Topic, p.Source.Partition, fault)
			return
		}
		leftOut += start - offsetOf(p.Next)
		kept += offsetOf(p.End) - start
	}
	if kept == 0 {
		c.NoSince = "it would leave no record to compare"
		return
	}
	c.Since = time.UnixMilli(since).UTC()
	c.LeftOut = leftOut
}

// isTooLate reports whether RFC 3339 cannot express a timestamp.
func isTooLate(millis int64) bool { return time.UnixMilli(millis).UTC().Year() > 9999 }

// commonStart returns a time that is after every record before a late start, the partition that
// needs this time, and the offsets at which a comparison would then start. They are nil if the
// search fails.
func (s *search) commonStart(ctx context.Context, late []*study, all []proof.PartitionReport) (
	since int64, setBy offsetmap.TopicPartition, starts map[offsetmap.TopicPartition]int64,
) {
	var partitions []offsetmap.TopicPartition
	for _, p := range all {
		partitions = append(partitions, p.Source)
	}
	for range mostAttempts {
		for _, t := range late {
			if needed, partition := t.earliestStart(); needed > since {
				since = needed
				setBy = offsetmap.TopicPartition{Topic: t.source.Name, Partition: partition}
			}
		}
		if since == 0 { // the sampled records have been deleted meanwhile
			break
		}
		if isTooLate(since) {
			break
		}
		listed, err := kafkaread.Since(ctx, s.clusters.Source.Client, since, partitions...)
		if err != nil {
			break
		}
		starts = map[offsetmap.TopicPartition]int64{}
		for _, p := range all {
			starts[p.Source] = listed[p.Source].OrEnd(offsetOf(p.End))
		}
		again := false
		for _, t := range late {
			again = t.readUncopied(ctx, starts) || again
		}
		if !again {
			return since, setBy, starts
		}
	}
	return since, setBy, nil
}

// earliestStart returns the time of the oldest first copy, or a later one if a sampled record
// without a copy needs it. It also returns the partition of the record that sets the time.
func (t *study) earliestStart() (since int64, partition int32) {
	need := func(moment int64, r *sample.Record) {
		if moment > since {
			since = moment
			partition = r.Partition
		}
	}
	var firstCopied []*sample.Record
	for _, r := range t.source.records {
		switch first, late := t.firsts[r.Partition]; {
		case late && r.Offset < first:
			need(r.Time+1, r)
		case late && r.Offset == first:
			firstCopied = append(firstCopied, r)
		}
	}
	// Retention cuts each target partition at another time. With another partitioner, every source
	// partition has gaps until the last of them.
	for _, p := range t.pairs {
		if t.IgnorePartition && t.target.start(p.Copy.Partition) > 0 && p.Copy == t.target.head(p.Copy.Partition) {
			need(p.Original.Time, p.Original)
		}
	}
	if len(firstCopied) > 0 {
		oldest := slices.MinFunc(firstCopied, sample.ByTime)
		need(oldest.Time, oldest)
	}
	return since, partition
}

// readUncopied samples the records without a copy that a comparison from starts would still
// require, and reports whether there are any.
func (t *study) readUncopied(ctx context.Context, starts map[offsetmap.TopicPartition]int64) bool {
	var middles []sample.Position
	for _, p := range t.partitions {
		number := p.Source.Partition
		if first, late := t.firsts[number]; late && starts[p.Source] < first && len(middles) < 2*mostPartitions {
			middles = append(middles, at(number, starts[p.Source]+rangeOffsets/2), at(number, first))
		}
	}
	t.source.readAround(ctx, middles)
	return len(middles) > 0
}

// firstFault returns the lowest offset of a partition that is damaged, pending or unread, apart from
// those before a late start. It returns math.MaxInt64 for none. The study is nil for a topic that
// was not sampled.
func firstFault(t *study, p proof.PartitionReport) int64 {
	if p.Outcome == "" || p.Outcome == proof.PartitionUnread {
		return offsetOf(p.Next)
	}
	var first int64
	switch {
	case t != nil:
		first = t.firsts[p.Source.Partition]
	case len(p.Missing) > 0 && p.Missing[0].From == offsetOf(p.Next):
		first = max(p.Missing[0].To, offsetOf(p.First.Source))
	}
	fault := int64(math.MaxInt64)
	for _, run := range p.Missing {
		if run.To > first {
			fault = min(fault, max(run.From, first))
		}
	}
	for _, e := range p.Examples {
		if e.Fault == proof.Altered || e.Fault == proof.OutOfOrder {
			fault = min(fault, offsetOf(e.Source))
		}
	}
	if p.Counts.Pending > 0 {
		fault = min(fault, max(offsetOf(p.Waits), offsetOf(p.Next)))
	}
	if p.Unread > 0 {
		fault = min(fault, offsetOf(p.End)-p.Unread)
	}
	return fault
}

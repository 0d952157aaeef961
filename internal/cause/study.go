package cause

import (
	"cmp"
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/proof"
)

// mostMoments is how many of one side's differences are looked up on the other side, by their time.
const mostMoments = 2

// A study is the samples of a topic and its copy, and what they show.
type study struct {
	Finder
	partitions     []proof.PartitionReport
	source, target *sample
	pairs          []pair
	// absent holds the source records that no sampled target record can be the copy of.
	absent map[position]bool
	causes []Cause
	// firsts holds the offset of the first copied record of each source partition whose copy begins late.
	firsts map[int32]int64
}

// A pair is a source record and its copy.
type pair struct{ from, to *record }

// newStudy samples both topics, and pairs their records.
func (s *search) newStudy(ctx context.Context, partitions []proof.PartitionReport, target string) *study {
	t := &study{Finder: s.Finder, partitions: partitions}
	parallel.Do(
		func() { t.source = s.open(ctx, s.sourceClient, partitions[0].Source.Topic) },
		func() { t.target = s.open(ctx, s.targetClient, target) },
	)
	if len(t.target.logs.Logs) == 0 {
		return t
	}
	t.source.withAborted = true
	t.source.compacted, t.target.compacted = t.SourceTopics[t.source.topic].Compacted, t.TargetTopics[target].Compacted
	inSource, inTarget := t.choose()
	sourceRanges, targetRanges := t.source.ends(), t.target.ends()
	for _, p := range inSource {
		sourceRanges = append(sourceRanges, around(p.partition, p.offset))
	}
	for _, p := range inTarget {
		targetRanges = append(targetRanges, around(p.partition, p.offset))
	}
	t.source.read(ctx, sourceRanges)
	t.target.read(ctx, targetRanges)

	// The counterpart of a record can be in any partition, but it has a similar timestamp.
	inTarget = inTarget[:min(len(inTarget), mostMoments)]
	if heads := t.targetHeads(); len(heads) > 0 {
		inTarget = append(inTarget, heads[0].position(), heads[len(heads)-1].position())
	}
	t.target.readAtTimesOf(ctx, t.source, inSource[:min(len(inSource), mostMoments)])
	t.source.readAtTimesOf(ctx, t.target, inTarget)
	t.pair()
	return t
}

// choose selects the partitions to sample, and returns where the comparison found differences in them.
func (t *study) choose() (inSource, inTarget []position) {
	for _, p := range t.partitions {
		number := p.Source.Partition
		t.source.from[number] = offsetOf(p.Next)
		if t.Planned {
			t.target.from[number] = offsetOf(p.TargetEnd)
		}
		if !isSuspect(p) || len(t.source.partitions) == mostPartitions {
			continue
		}
		t.source.include(number)
		source, target := int64(-1), int64(-1)
		for _, e := range slices.Backward(p.Examples) { // the gravest is first
			if !e.Source.IsNone() && e.Fault != proof.Repeated {
				source = offsetOf(e.Source)
			}
			if !e.Target.IsNone() && e.Fault != proof.Repeated {
				target = offsetOf(e.Target)
			}
		}
		if source < 0 {
			source = offsetOf(p.Waits)
		}
		inSource = append(inSource, position{number, max(source, t.source.start(number))})
		if p.Target.Topic == t.target.topic && target >= 0 {
			inTarget = append(inTarget, position{p.Target.Partition, target})
		}
	}
	for _, number := range t.source.partitions {
		if int(number) < len(t.target.logs.Logs) {
			t.target.include(number)
		}
	}
	for _, l := range t.target.logs.Logs {
		t.target.include(l.Partition)
	}
	return inSource, inTarget
}

// targetHeads returns the first record of each sampled target partition, the oldest first.
func (t *study) targetHeads() (heads []*record) {
	for _, p := range t.target.partitions {
		if r := t.target.head(p); r != nil {
			heads = append(heads, r)
		}
	}
	slices.SortFunc(heads, func(a, b *record) int { return cmp.Compare(a.time, b.time) })
	return heads
}

// readAtTimesOf adds the records that are about as old as some records of the other sample.
func (s *sample) readAtTimesOf(ctx context.Context, other *sample, positions []position) {
	var ranges []position
	for _, p := range positions {
		if r := other.first(p.partition, p.offset); r != nil {
			ranges = append(ranges, s.at(ctx, r.time)...)
		}
	}
	s.read(ctx, ranges)
}

// An identity is the parts by which a record's copy is recognized.
type identity struct {
	value, key uint64
	time       int64
}

func byValue(r *record) identity        { return identity{value: r.value} }
func byValueAndTime(r *record) identity { return identity{value: r.value, time: r.time} }
func byValueAndKey(r *record) identity  { return identity{value: r.value, key: r.key} }

func index(records []*record, by func(*record) identity) map[identity][]*record {
	same := make(map[identity][]*record, len(records))
	for _, r := range records {
		same[by(r)] = append(same[by(r)], r)
	}
	return same
}

// pair finds the copies by the identity that recognizes most of them. An identity that often
// repeats in the sample also repeats outside of it, so it would pair unrelated records.
func (t *study) pair() {
	sources, targets := t.source.sorted(), t.target.sorted()
	for _, by := range []func(*record) identity{byValue, byValueAndTime, byValueAndKey} {
		originals, copies := index(sources, by), index(targets, by)
		var pairs []pair
		var unique tally
		absent := map[position]bool{}
		for _, r := range sources {
			id := by(r)
			if id == (identity{}) { // a tombstone
				continue
			}
			unique.add(r, len(originals[id]) == 1)
			if len(copies[id]) == 0 {
				absent[r.position()] = true
			} else if len(originals[id]) == 1 {
				pairs = append(pairs, pair{r, slices.MinFunc(copies[id], func(a, b *record) int { return r.distance(a) - r.distance(b) })})
			}
		}
		if unique.isUsual() && len(pairs) > len(t.pairs) {
			t.pairs, t.absent = pairs, absent
		}
	}
}

// hasCopies reports whether the target seems to be a copy. Records with few values have no pairs.
func (t *study) hasCopies() bool {
	var equal tally
	originals := index(t.source.sorted(), byValueAndTime)
	for _, r := range t.target.records {
		equal.add(r, len(originals[byValueAndTime(r)]) > 0)
	}
	return len(t.pairs) > 0 || equal.isCommon()
}

// distance counts the parts in which two records differ.
func (r *record) distance(o *record) (n int) {
	for _, same := range []bool{r.partition == o.partition, r.time == o.time, r.key == o.key, r.bytes == o.bytes, slices.Equal(r.headers, o.headers)} {
		if !same {
			n++
		}
	}
	return n
}

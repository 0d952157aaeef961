package cause

import (
	"cmp"
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// mostMoments is how many of one side's differences are looked up on the other side, by their time.
const mostMoments = 2

// The percentages of the records that make a difference usual and common. The rest of a usual one
// allows for coincidences.
const usual, common = 90, 10

// A study is the samples of a topic and its copy, and what they show.
type study struct {
	Finder
	partitions     []proof.PartitionReport
	source, target *side
	pairs          []sample.Pair // in the source's order
	// absent holds the source records that no sampled target record can be the copy of.
	absent map[*sample.Record]bool
	causes []Cause
	// firsts holds the offset of the first copied record of each source partition whose copy begins late.
	firsts map[int32]int64
}

// newStudy samples both topics, and pairs their records.
func (s *search) newStudy(ctx context.Context, partitions []proof.PartitionReport, target string) *study {
	t := &study{Finder: s.Finder, partitions: partitions}
	parallel.Do(
		func() { t.source = s.open(ctx, s.clusters.Source, partitions[0].Source.Topic) },
		func() { t.target = s.open(ctx, s.clusters.Target, target) },
	)
	if len(t.target.Logs) == 0 {
		return t
	}
	t.source.Uncommitted = true
	t.source.MarkAborted = true
	t.source.compacted = t.SourceTopics[t.source.Name].Compacted
	t.target.compacted = t.TargetTopics[target].Compacted
	inSource, inTarget := t.choose()
	t.source.readEnds(ctx)
	t.source.readAround(ctx, inSource)
	t.target.readEnds(ctx)
	t.target.readAround(ctx, inTarget)

	// The counterpart of a record can be in any partition, but it has a similar timestamp.
	inTarget = inTarget[:min(len(inTarget), mostMoments)]
	var heads []*sample.Record
	for _, p := range t.target.partitions {
		if r := t.target.head(p); r != nil {
			heads = append(heads, r)
		}
	}
	if len(heads) > 0 {
		inTarget = append(inTarget, slices.MinFunc(heads, sample.ByTime).Position, slices.MaxFunc(heads, sample.ByTime).Position)
	}
	t.target.readAtTimesOf(ctx, t.source, inSource[:min(len(inSource), mostMoments)])
	t.source.readAtTimesOf(ctx, t.target, inTarget)
	t.pair()
	return t
}

// choose selects the partitions to sample, and returns where the comparison found differences in them.
func (t *study) choose() (inSource, inTarget []sample.Position) {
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
		var source, target offsetmap.NextOffset
		for _, e := range p.Examples { // the gravest is first
			if e.Fault != proof.Repeated {
				source = cmp.Or(source, e.Source)
				target = cmp.Or(target, e.Target)
			}
		}
		inSource = append(inSource, at(number, max(offsetOf(cmp.Or(source, p.Waits)), t.source.start(number))))
		if p.Target.Topic == t.target.Name && !target.IsNone() {
			inTarget = append(inTarget, at(p.Target.Partition, offsetOf(target)))
		}
	}
	for _, number := range t.source.partitions {
		if int(number) < len(t.target.Logs) {
			t.target.include(number)
		}
	}
	for _, l := range t.target.Logs {
		t.target.include(l.Partition)
	}
	return inSource, inTarget
}

// pair finds the copies by the parts that recognize most of them. Parts that often repeat in the
// sample also repeat outside of it, so they would pair unrelated records.
func (t *study) pair() {
	for _, by := range []sample.Parts{sample.ValueOnly, sample.Timestamp, sample.Key} {
		var pairs []sample.Pair
		var unique sample.Tally
		absent := map[*sample.Record]bool{}
		for _, m := range sample.Matches(t.source.records, t.target.records, by) {
			r := m.Original
			if r.Value == 0 && !r.Has(by) { // a tombstone with nothing to recognize it by
				continue
			}
			unique.Add(r, m.Unique)
			absent[r] = len(m.Candidates) == 0
			if m.Unique && !absent[r] {
				pairs = append(pairs, m.Pair())
			}
		}
		if unique.Reaches(usual) && len(pairs) > len(t.pairs) {
			t.pairs = pairs
			t.absent = absent
		}
	}
}

// hasCopies reports whether the target seems to be a copy. Records with few values have no pairs.
func (t *study) hasCopies() bool {
	var equal sample.Tally
	originals := sample.NewIndex(t.source.records, sample.Timestamp)
	for _, r := range t.target.records {
		equal.Add(r, originals.Has(r))
	}
	return len(t.pairs) > 0 || equal.Reaches(common)
}

package verify

import (
	"context"
	"errors"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds a second copier among the other producers of a shared target topic. The comparison takes its
// copies for foreign records if it changes timestamps or partitions, or drops keys.

const (
	// sampledTargets and searchedOriginals limit how many of a topic's compared records are read again.
	sampledTargets, searchedOriginals = 2000, 40_000
	// margin is how many records of a partition are read beyond the compared ones.
	margin = 200
	// enoughCopies is how many consecutive second copies show a copier, however many first copies a sample has.
	enoughCopies = 10
)

// A copierSign is what a sample shows about a second copier.
type copierSign int

const (
	inconclusive copierSign = iota
	oneCopier
	twoCopiers
)

// IsCopiedTwice reports whether the last comparisons have shown a second copier of a topic.
func IsCopiedTwice(t *service.Topic) bool {
	return slices.ContainsFunc(t.Partitions(), func(partition int32) bool { return t.Partition(partition).Doubled >= doubledPasses })
}

// secondCopies estimates how many of a partition's newly copied records have arrived twice. It returns 0 for a few,
// because another producer's record can equal a copy by chance.
func (p *pass) secondCopies(t *service.Topic, before, after statetopic.PartitionProgress, copied int64) (n int64, isKnown bool) {
	duplicates := func(at statetopic.PartitionProgress) int64 {
		return at.Repeated + at.LaterRepeated - at.Excused - at.LaterExcused
	}
	if exact := duplicates(after) - duplicates(before); 4*exact >= copied {
		return exact, true
	}
	if p.copiers[t.Name] == twoCopiers {
		return copied, true
	}
	return 0, p.copiers[t.Name] == oneCopier
}

// A comparedPart is what one pass has newly compared of a topic.
type comparedPart struct {
	source, target  map[int32]sample.Span
	copied, foreign int64
}

// comparedPartOf needs the topic's progress from before the reports.
func comparedPartOf(t *service.Topic, reports []proof.PartitionReport) comparedPart {
	c := comparedPart{source: map[int32]sample.Span{}, target: map[int32]sample.Span{}}
	for _, r := range reports {
		if r.Source.Topic != t.Name || r.Outcome == proof.PartitionUnread || r.Compacted {
			continue
		}
		before := t.Partition(r.Source.Partition)
		source := sample.Span{From: before.Ledger.Settled(), To: service.ValueOf(r.SourceRead)}
		if proof.WaitsForRecords(r) {
			source.To = max(source.From, service.ValueOf(r.Waits))
		}
		target := sample.Span{From: before.Target, To: service.ValueOf(r.TargetRead)}
		if before.Settled != nil {
			target.From = max(target.From, before.Settled.Target)
		}
		c.source[r.Source.Partition] = source
		c.target[r.Source.Partition] = target
		c.copied += max(0, r.Counts.Copied-before.Copied)
		c.foreign += max(0, r.Counts.Foreign-before.Foreign-before.LaterForeign)
	}
	return c
}

// sampleCopiers samples each shared topic that has new copies. It must be called before the reports are noted.
func (p *pass) sampleCopiers(ctx context.Context, reports []proof.PartitionReport) map[string]copierSign {
	signs := map[string]copierSign{}
	for _, t := range p.topics {
		if !p.WaivesWriters(t) || t.IsMerged || p.o.isLimited() {
			continue
		}
		if part := comparedPartOf(t, reports); part.copied > 0 {
			signs[t.Name] = p.lookUpForeign(ctx, t, part)
		}
	}
	return signs
}

// lookUpForeign looks up a sample of a topic's foreign records in the compared part of the source. It also looks at their
// timestamps, because a second copier may lag. The comparison reports a log that cannot be read.
func (p *pass) lookUpForeign(ctx context.Context, t *service.Topic, part comparedPart) copierSign {
	clusters := sample.Using(p.Source.Client, p.Target.Client)
	clusters.Source.Uncommitted = service.IsolationOf(p.Effective()) != offsetmap.ReadCommitted
	source, errSource := clusters.Source.Open(ctx, t.Name)
	target, errTarget := clusters.Target.Open(ctx, t.Target)
	if errors.Join(errSource, errTarget) != nil {
		return inconclusive
	}
	sourceSpans, _ := lastCompared(source, part.source, searchedOriginals, margin)
	targetSpans, isWhole := lastCompared(target, part.target, sampledTargets, 0)
	originals, errSource := source.Read(ctx, sourceSpans...)
	targets, errTarget := target.Read(ctx, targetSpans...)
	isOld := func(r *sample.Record) bool { return !isCompared(part.target, r) }
	recent := collect.Without(targets.Records, isOld)
	lagging, err := source.ReadAround(ctx, originals.Lacks(recent), 2, sampledTargets/2)
	if errors.Join(errSource, errTarget, err) != nil {
		return inconclusive
	}
	searched := sample.Sorted(originals.Records, lagging)
	foreign := withoutExactCopies(searched, targets.Records)
	recentForeign := len(collect.Without(foreign, isOld))
	firstCopies := len(recent) - recentForeign

	all, consecutive := sample.LooseCopies(searched, foreign)
	isOldPair := func(pair sample.Pair) bool { return isOld(pair.Copy) && !isCompared(part.source, pair.Original) }
	twice := len(collect.Without(consecutive, isOldPair))
	if 2*twice > len(collect.Without(all, isOldPair)) && twice > min(enoughCopies, firstCopies/2) {
		return twoCopiers
	}
	missesForeign := recentForeign == 0 && 4*part.foreign >= part.copied
	if isOneSided := missesForeign || firstCopies == 0; isOneSided && !isWhole {
		return inconclusive
	}
	return oneCopier
}

func isCompared(spans map[int32]sample.Span, r *sample.Record) bool {
	return spans[r.Partition].From <= r.Offset && r.Offset < spans[r.Partition].To
}

// lastCompared returns about limit offsets at the ends of the compared spans, and whether that is all of them. Each span
// continues for some offsets beyond its end. A partition that was not compared gives its newest records.
func lastCompared(t *sample.Topic, compared map[int32]sample.Span, limit int, beyond int64) (spans []sample.Span, isWhole bool) {
	isWhole = true
	spans = t.Spans(func(log peek.Log) (from, to int64) {
		end := t.Visible(log.Partition).End
		s, found := compared[log.Partition]
		if !found {
			return end - margin, end
		}
		n := int64(max(limit/len(t.Logs), margin))
		isWhole = isWhole && s.Len() <= n
		return max(s.From-margin, s.To-n), min(s.To+beyond, end)
	})
	return spans, isWhole
}

// withoutExactCopies returns the target records that the connector has not made of the originals.
func withoutExactCopies(originals, targets []*sample.Record) []*sample.Record {
	index := sample.NewIndex(originals, sample.Key|sample.Headers)
	return collect.Without(targets, func(r *sample.Record) bool {
		return slices.ContainsFunc(index.Like(r), func(original *sample.Record) bool {
			timeFits := r.Time == original.Time || r.Stamped || original.Time < 0
			return timeFits && r.Partition == original.Partition
		})
	})
}

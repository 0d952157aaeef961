package service

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file searches a target topic for copies that the connector has not made. In a shared topic, end offsets cannot show them.

const (
	// sampledOriginals is how many records are sampled at each end of a source partition.
	sampledOriginals = 100
	// searchedCopies is how many records of a target topic are read at each place where their copies would be.
	searchedCopies = 20_000
	// places is at how many places the target is sampled, and searchedOriginals how many source records are read for each.
	places, searchedOriginals = 16, 4000
)

// HasCopies reports whether a sample shows copies after the given positions, which are by partition.
// Only read_uncommitted shows an exactly-once job before its checkpoint, but it also shows the connector's aborted records.
func (s *Snapshot) HasCopies(ctx context.Context, t *Topic, from map[int32]statetopic.Position, ofTarget offsetmap.Isolation) (bool, error) {
	copied, err := s.CopiedRecords(ctx, t, from, ofTarget)
	return len(copied) > 0, err
}

// CopiedRecords returns the source records whose copies [Snapshot.HasCopies] finds.
func (s *Snapshot) CopiedRecords(ctx context.Context, t *Topic, from map[int32]statetopic.Position, ofTarget offsetmap.Isolation) (copied []*sample.Record, _ error) {
	originals, targets, err := s.Sample(ctx, t, from, ofTarget)
	exact := sample.NewIndex(targets, sample.Timestamp|sample.Key)
	for _, r := range originals {
		if exact.Has(r) {
			copied = append(copied, r)
		}
	}
	if loose, consecutive := sample.LooseCopies(originals, targets); 2*len(consecutive) > len(loose) {
		for _, pair := range consecutive {
			copied = append(copied, pair.Original)
		}
	}
	return copied, err
}

// HasNewest reports whether a sample shows a copy of the source's newest record. An idle copier shows in no other way.
func (s *Snapshot) HasNewest(ctx context.Context, t *Topic) (bool, error) {
	originals, targets, err := s.Sample(ctx, t, nil, offsetmap.ReadUncommitted)
	if err != nil || len(originals) == 0 {
		return false, err
	}
	newest := slices.MaxFunc(originals, func(a, b *sample.Record) int { return cmp.Or(sample.ByTime(a, b), cmp.Compare(a.Offset, b.Offset)) })
	_, consecutive := sample.LooseCopies(originals, targets)
	hasLooseCopy := slices.ContainsFunc(consecutive, func(p sample.Pair) bool { return p.Original == newest })
	return hasLooseCopy || sample.NewIndex(targets, sample.Timestamp|sample.Key).Has(newest), nil
}

// Sample samples a topic and its target after the given positions, which may be nil.
func (s *Snapshot) Sample(
	ctx context.Context, t *Topic, from map[int32]statetopic.Position, ofTarget offsetmap.Isolation,
) (originals, targets []*sample.Record, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("search topic %s on the target for copies: %w", t.Target, err)
		}
	}()
	clusters := sample.Using(s.Source.Client, s.Target.Client)
	clusters.Target.Uncommitted = ofTarget == offsetmap.ReadUncommitted
	source, err := clusters.Source.Open(ctx, t.Name)
	if err != nil {
		return nil, nil, err
	}
	target, err := clusters.Target.Open(ctx, t.Target)
	if err != nil {
		return nil, nil, err
	}
	for i, log := range source.Logs {
		source.Logs[i].Start = max(log.Start, from[log.Partition].Source)
	}
	for i, log := range target.Logs {
		target.Logs[i] = target.Visible(log.Partition)
		target.Logs[i].Start = max(log.Start, from[log.Partition].Target)
	}
	return sampleBothWays(ctx, source, target)
}

// sampleBothWays reads both ends of the source, and the target where their copies would be. A copier may have run only
// in between, so it also reads records from all over the target, and the source where their originals would be.
func sampleBothWays(ctx context.Context, source, target *sample.Topic) (originals, targets []*sample.Record, _ error) {
	ends, err := source.Read(ctx, bothEnds(source, sampledOriginals)...)
	if err != nil || len(ends.Records) == 0 || len(target.Logs) == 0 {
		return nil, nil, err
	}
	firsts, err := target.Since(ctx, slices.MinFunc(ends.Records, sample.ByTime).Time, target.Logs)
	if err != nil {
		return nil, nil, err
	}
	n := int64(max(searchedCopies/len(target.Logs), sampledOriginals))
	// The target may keep its records for longer than the source.
	first := func(log peek.Log) int64 { return max(log.Start, firsts[log.Partition].Offset) }
	sinceFirst := target.Spans(func(log peek.Log) (from, to int64) { return first(log), min(first(log)+n, log.End) })
	copies, err := target.Read(ctx, append(sinceFirst, bothEnds(target, n)...)...)
	if err != nil {
		return nil, nil, err
	}
	var spans []sample.Span
	for i := range int64(places) {
		spans = append(spans, target.Spans(func(log peek.Log) (from, to int64) {
			place := func(i int64) int64 { return first(log) + (log.End-first(log))*i/places }
			return max(place(i), place(i+1)-n/places), place(i + 1)
		})...)
	}
	spread, err := target.Read(ctx, spans...)
	if err != nil {
		return nil, nil, err
	}
	between, err := source.ReadAround(ctx, spread.Records, places, searchedOriginals)
	return sample.Sorted(ends.Records, between), sample.Sorted(copies.Records, spread.Records), err
}

// bothEnds returns the first and the last n offsets of each partition.
func bothEnds(t *sample.Topic, n int64) []sample.Span {
	first := t.Spans(func(log peek.Log) (from, to int64) { return log.Start, min(log.Start+n, log.End) })
	last := t.Spans(func(log peek.Log) (from, to int64) { return max(log.End-n, log.Start+n), log.End })
	return append(first, last...)
}

package update

import (
	"context"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/sharing"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file searches a target topic for the records that an update is about to copy.

const (
	// sampledOriginals is how many records are sampled at each end of a source partition.
	sampledOriginals = 100
	// searchedCopies is how many records of a target topic are read at each place where their copies would be.
	searchedCopies = 20_000
	// places is at how many places the target is sampled, and searchedOriginals how many source records are read for each.
	places, searchedOriginals = 16, 4000
)

// checkUsedTarget blocks the copy if the target's records come from the same source topic. Other records need the
// statement that the topic is shared.
func (u *updater) checkUsedTarget(ctx context.Context, t *service.Topic) (found []offsetmap.Finding, _ error) {
	originals, targets, err := u.sampleUncopied(ctx, t, nil)
	if err != nil {
		return nil, fmt.Errorf("search topic %s on the target for copies: %w", t.Target, err)
	}
	exact := sample.NewIndex(targets, sample.Timestamp|sample.Key)
	var copied []int32
	for _, r := range originals {
		if exact.Has(r) && !slices.Contains(copied, r.Partition) {
			copied = append(copied, r.Partition)
		}
	}
	for _, partition := range copied {
		f := unsafe(t.SourceOf(partition).String(), "the target topic %s already has records, and a copy from the start would duplicate them", t.Target)
		if u.isNew {
			f.Detail += "; if a deleted connector of this name has copied them, set connector.start to latest, and it continues from Connect's offsets. " +
				"Under another name, that would skip the records that are not copied yet"
		}
		found = append(found, f)
	}
	if len(found) > 0 {
		return found, nil
	}
	found = append(found, sharing.Finding(t.Target, fmt.Sprintf("the target topic %s already has records; a sample shows no exact copy of %s among them", t.Target, t.Name)))
	hasEqualValue := func(m sample.Match) bool { return m.Unique && m.Original.Value != 0 && len(m.Candidates) > 0 }
	if slices.ContainsFunc(sample.Matches(originals, targets, sample.ValueOnly), hasEqualValue) {
		found = append(found, waivable(checkid.TargetOtherWriters, t.Target+sharing.Twice,
			"the target topic %s has values of %s with other timestamps or keys: if those are copies, a copy from the start would duplicate them", t.Target, t.Name))
	}
	return found, nil
}

// isShared reports whether the files state that a topic is shared, or only its cutover has allowed other producers.
func (u *updater) isShared(t *service.Topic) bool {
	return sharing.IsStated(u.Waivers, t.Target) || t.Shared && !sharing.IsWaivedByHand(u.Waivers, t.Target)
}

// checkSharedTargets blocks the start of a stopped copy if a shared target has records from after Connect's offsets. The end
// offsets cannot show that there. uncommitted is the result of [updater.uncommittedCopies].
func (u *updater) checkSharedTargets(ctx context.Context, topics []*service.Topic, stored service.Offsets, uncommitted map[string]int64) (found []offsetmap.Finding, _ error) {
	for _, t := range topics {
		resumes := u.Exists && !u.copiesNow(t) && !slices.Contains(u.Added, t.Name) && t.Replacement() == ""
		if !resumes || !u.isShared(t) || u.Record.Pending != nil || sharing.IsWaivedByHand(u.Waivers, t.Target) {
			continue
		}
		originals, targets, err := u.sampleUncopied(ctx, t, stored)
		if err != nil {
			return nil, fmt.Errorf("search topic %s on the target for copies: %w", t.Target, err)
		}
		hasExactCopy := slices.ContainsFunc(originals, sample.NewIndex(targets, sample.Timestamp|sample.Key).Has)
		loose, consecutive := sample.LooseCopies(originals, targets)
		if uncommitted[t.Name] > 0 || hasExactCopy || 2*len(consecutive) > len(loose) {
			found = append(found, waivable(checkid.TargetOtherWriters, t.Target+sharing.Twice,
				"topic %s on the target already has records of %s from after the connector's offsets, and the connector would duplicate them: "+
					"make sure that their producer, which may be the old job, has stopped", t.Target, t.Name))
		}
	}
	return found, nil
}

// sampleUncopied samples a topic from the stored offsets on, which may be nil, and its target from where the copy has stopped.
func (u *updater) sampleUncopied(ctx context.Context, t *service.Topic, stored service.Offsets) (originals, targets []*sample.Record, _ error) {
	clusters := sample.Using(u.Source.Client, u.Target.Client)
	source, err := clusters.Source.Open(ctx, t.Name)
	if err != nil {
		return nil, nil, err
	}
	target, err := clusters.Target.Open(ctx, t.Target)
	if err != nil {
		return nil, nil, err
	}
	if stored != nil {
		for i, log := range source.Logs {
			source.Logs[i].Start = max(log.Start, service.ValueOf(stored[log.TopicPartition].Next()))
		}
		for i, log := range target.Logs {
			target.Logs[i].Start = max(log.Start, t.Ends[log.Partition].Target)
		}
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

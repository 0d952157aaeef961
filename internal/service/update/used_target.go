package update

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/sharing"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file checks a target topic that has records before a copy from the first record begins.

const (
	// sampledOriginals is how many records are sampled at each end of a source partition.
	sampledOriginals = 100
	// searchedCopies is how many records of a target topic are read at each place where their copies would be.
	searchedCopies = 20_000
)

// checkUsedTarget blocks the copy if the target's records come from the same source topic. Other records need the
// statement that the topic is shared.
func (u *updater) checkUsedTarget(ctx context.Context, t *service.Topic) (found []offsetmap.Finding, _ error) {
	originals, targets, err := u.sampleBothEnds(ctx, t)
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

// sampleBothEnds reads the first and the last records of a topic and of its target. It also reads the target from
// the time of the first original, because the target may keep its records for longer.
func (u *updater) sampleBothEnds(ctx context.Context, t *service.Topic) (originals, targets []*sample.Record, _ error) {
	clusters, err := sample.Connect(u.Source.Options, u.Target.Options, sample.Options{})
	if err != nil {
		return nil, nil, err
	}
	defer clusters.Close()
	if err := errors.Join(clusters.Source.Describe(ctx, t.Name), clusters.Target.Describe(ctx, t.Target)); err != nil {
		return nil, nil, err
	}
	source, err := clusters.Source.Open(ctx, t.Name)
	if err != nil {
		return nil, nil, err
	}
	read, err := source.Read(ctx, bothEnds(source, sampledOriginals)...)
	if err != nil || len(read.Records) == 0 {
		return nil, nil, err
	}
	originals = sample.Sorted(read.Records)
	target, err := clusters.Target.Open(ctx, t.Target)
	if err != nil {
		return nil, nil, err
	}
	firsts, err := target.Since(ctx, max(slices.MinFunc(originals, sample.ByTime).Time, 0), target.Logs)
	if err != nil {
		return nil, nil, err
	}
	n := int64(max(searchedCopies/len(target.Logs), sampledOriginals))
	sinceFirst := target.Spans(func(log peek.Log) (from, to int64) {
		return firsts[log.Partition].Offset, firsts[log.Partition].Offset + n
	})
	read, err = target.Read(ctx, append(sinceFirst, bothEnds(target, n)...)...)
	return originals, sample.Sorted(read.Records), err
}

// bothEnds returns the first and the last n offsets of each partition.
func bothEnds(t *sample.Topic, n int64) []sample.Span {
	first := t.Spans(func(log peek.Log) (from, to int64) { return log.Start, log.Start + n })
	last := t.Spans(func(log peek.Log) (from, to int64) { return max(log.End-n, log.Start+n), log.End })
	return append(first, last...)
}

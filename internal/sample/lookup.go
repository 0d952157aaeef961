package sample

import (
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
)

// This file finds the originals of target records whose producer is not known.

// ReadAround reads a source topic where the originals of some target records would be. It picks some of
// their timestamps, and reads about n records at each. Most of those are earlier, because a copy may have a later timestamp.
func (t *Topic) ReadAround(ctx context.Context, targets []*Record, places, n int) (records []*Record, _ error) {
	const leastPerPartition = 20
	if len(targets) == 0 || len(t.Logs) == 0 {
		return nil, nil
	}
	targets = slices.SortedFunc(slices.Values(targets), ByTime)
	each := int64(max(n/len(t.Logs), leastPerPartition))
	var previous []Span
	for i := range places {
		firsts, err := t.Since(ctx, targets[i*(len(targets)-1)/max(places-1, 1)].Time, t.Logs)
		if err != nil {
			return nil, err
		}
		spans := t.Spans(func(log peek.Log) (from, to int64) {
			at := firsts[log.Partition].Offset
			return at - each*3/4, min(at+each/4, t.Visible(log.Partition).End)
		})
		if slices.Equal(spans, previous) {
			continue
		}
		previous = spans
		read, err := t.Read(ctx, spans...)
		if err != nil {
			return nil, err
		}
		records = append(records, read.Records...)
	}
	return Sorted(records), nil
}

// LooseCopies pairs sorted originals with the target records that a copier may have made of them, if it changes
// partitions, sets later timestamps or drops keys. It leaves out the originals whose value is null or repeats.
//
// The second result has the pairs whose previous original has a pair too. Most of a copier's pairs do, and those
// of values that are equal by chance do not.
func LooseCopies(originals, targets []*Record) (all, consecutive []Pair) {
	followsPair := false
	for _, m := range Matches(originals, targets, ValueOnly) {
		if !m.Unique || m.Original.Value == 0 {
			continue
		}
		i := slices.IndexFunc(m.Candidates, func(r *Record) bool {
			keyFits := r.Key == 0 || r.Key == m.Original.Key
			return keyFits && r.Time >= m.Original.Time
		})
		if i >= 0 {
			pair := Pair{m.Original, m.Candidates[i]}
			all = append(all, pair)
			if followsPair {
				consecutive = append(consecutive, pair)
			}
		}
		followsPair = i >= 0
	}
	return all, consecutive
}

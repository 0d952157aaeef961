package lag

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
)

// This file measures the progress on a target that other producers write too. The offsets and the timestamps
// of such a target say nothing about the connector, so its copies are recognized by their content.

// newestRecords is how many records of a shared target partition are searched for copies.
const newestRecords = 2000

// locate moves a queue past the last record whose copy is among the newest records of its shared target.
// The queue stays coarse if the search shows nothing.
func locate(ctx context.Context, s *service.Snapshot, q *Queue, target peek.Log) {
	next, found, err := afterLastCopy(ctx, q, target)
	mayAlterRecords := s.Unverified && s.Live["transforms"] != ""
	switch {
	case err != nil:
	case found:
		q.Next = max(q.Next, next)
		q.coarse = false
		q.err = readOldest(ctx, s, q)
	case !mayAlterRecords: // the newest records are all another producer's
		q.coarse = false
	}
}

// afterLastCopy returns the source offset after the last record whose copy is among the newest records of the target.
func afterLastCopy(ctx context.Context, q *Queue, target peek.Log) (next int64, found bool, _ error) {
	newest, err := target.Newest(ctx, newestRecords)
	if err != nil || len(newest) == 0 {
		return 0, false, err
	}
	from := q.Next - 1 // if the connector has stalled, this is its last copy, and the search ends at once
	timestamps := proof.Stamped
	if !peek.Stamped(newest[0]) && !q.topic.Progress.Partitions[q.Partition].Untimed {
		timestamps = proof.Kept
		oldest := slices.MinFunc(newest, func(a, b *kgo.Record) int { return a.Timestamp.Compare(b.Timestamp) })
		since, err := q.log.Since(ctx, oldest)
		if err != nil {
			return 0, false, err
		}
		from = max(from, since)
	}
	content := peek.Content(timestamps)
	unmatched := map[proof.Print]int{}
	for _, r := range newest {
		unmatched[content(r)]++
	}
	err = q.log.Read(ctx, from, q.log.End, func(r *kgo.Record) bool {
		original := content(r)
		if unmatched[original] == 0 {
			return !found // the connector copies in order, so no later record has a copy
		}
		unmatched[original]--
		next = r.Offset + 1
		found = true
		return true
	})
	return next, found, err
}

package lag

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// This file measures the progress on a target that other producers write too. The offsets and the timestamps
// of such a target say nothing about the connector, so its copies are recognized by their content.

const (
	// NewestRecords is how many records of a shared target partition are searched for copies.
	NewestRecords = 2000
	// fewRecords is that number while Connect's next commit is not due yet, so that nothing suggests a stall.
	fewRecords = 100
)

// locate moves a queue past the last record whose copy is among the newest records of its shared target.
// The queue stays coarse if the search shows nothing.
func locate(ctx context.Context, s *service.Snapshot, q *Queue, target peek.Log) {
	search := Search{Source: q.log, Target: target, From: q.Next, Records: fewRecords, Untimed: q.topic.Progress.Partitions[q.Partition].Untimed}
	isDue := waited(s, q) >= 0
	if isDue {
		search.Records = NewestRecords
	}
	next, found, err := search.AfterLastCopy(ctx)
	mayAlterRecords := s.Unverified && s.Live["transforms"] != ""
	switch {
	case err != nil:
		q.mayHideCopies = errors.Is(err, peek.ErrBound)
	case found:
		q.Next = max(q.Next, next)
		q.coarse = false
		q.err = readOldest(ctx, s, q)
	case isDue && !mayAlterRecords: // the newest records are all another producer's
		q.coarse = false
		q.mayHideCopies = target.End-target.Start > NewestRecords
	}
}

// acrossCommits samples the late queues at Connect's commits, if only those can show their progress. No API shows the
// workers' commit interval, so a rate needs two commits. A task drains one partition at a time, so once a
// queue is drained, the others are returned only if none of them moves for another interval, or if the backlog of all grows.
//
// A target that is not shared is sampled only if it seems to grow more slowly than its source. That alone
// shows no lag, because the source's offsets include markers and aborted records.
func acrossCommits(ctx context.Context, s *service.Snapshot, late []*Queue, seemsSlow bool) (changes []change) {
	const pause = 2 * time.Second
	late = collect.Without(late, func(q *Queue) bool {
		isUnclear := q.mayHideCopies || !q.shared && seemsSlow
		return !isUnclear || waited(s, q) < stuckAfter
	})
	if len(late) == 0 {
		return nil
	}
	s.LogWait(ctx, "Connect to commit its offsets twice", 2*commitInterval)
	var latest map[*Queue]statetopic.Backlog
	atCommits := map[*Queue][]statetopic.Backlog{}
	hasOneCommit := func(q *Queue) bool { return len(atCommits[q]) == 1 }
	sampled := late
	for began := s.Now(); ; {
		elapsed := s.Now().Sub(began)
		now, err := committedBacklogs(ctx, s, sampled)
		if err != nil {
			late[0].err = err
			return nil
		}
		waiting := collect.Without(late, func(q *Queue) bool { return now[q].Next >= q.End })
		if len(waiting) < len(late) {
			if len(waiting) == 0 || elapsed > commitInterval {
				return nil
			}
			late = waiting
		}
		for _, q := range sampled {
			if latest != nil && now[q].Next != latest[q].Next {
				atCommits[q] = append(atCommits[q], now[q])
			}
		}
		latest = now
		limit := commitInterval
		if len(late) < len(sampled) || slices.ContainsFunc(late, hasOneCommit) {
			limit = 2 * commitInterval
		}
		if elapsed >= limit {
			break
		}
		if s.Sleep(ctx, pause) != nil {
			return nil
		}
	}
	var drained []change
	hasRate := false
	for _, q := range sampled {
		c := change{q, q.Backlog, latest[q], waited(s, q)}
		all := atCommits[q]
		hasTwoCommits := len(all) > 1
		if hasTwoCommits {
			c.before = all[0]
			c.now = all[len(all)-1]
		}
		switch isDrained := latest[q].Next >= q.End; {
		case isDrained && hasTwoCommits:
			drained = append(drained, c)
		case isDrained: // nothing of it was copied after the first commit
		case hasTwoCommits:
			changes = append(changes, c)
			hasRate = true
		case q.shared: // otherwise its target has grown, so it is not stuck
			changes = append(changes, c)
		}
	}
	trend := trendOf(changes)
	fallsBehind := hasRate && trend.isGrowth() && trendOf(slices.Concat(changes, drained)).isGrowth()
	switch {
	case len(late) < len(sampled) && trend != Stuck && !fallsBehind:
		return nil
	case !hasRate && trend == Shrinking: // a single commit may cover a much longer time
		late[0].err = fmt.Errorf("the workers committed its offset less than twice in %s", 2*commitInterval)
		return nil
	}
	return changes
}

// committedBacklogs returns the offsets between Connect's last commit and the end of each queue's source.
func committedBacklogs(ctx context.Context, s *service.Snapshot, all []*Queue) (map[*Queue]statetopic.Backlog, error) {
	stored, err := s.ReadOffsets(ctx)
	if err != nil {
		return nil, err
	}
	logs := Read(ctx, s.Connector, topicsOf(all))
	backlogs := map[*Queue]statetopic.Backlog{}
	for _, q := range all {
		end, _ := logs.Ends(q.topic, q.Partition)
		if end < 0 {
			return nil, fmt.Errorf("the source did not give the end offset of %s", q.TopicPartition)
		}
		backlogs[q] = statetopic.Backlog{Next: service.ValueOf(stored[q.TopicPartition].Next()), End: end}
	}
	return backlogs, nil
}

// A Search finds out how far a source partition is copied, by the content of the target's newest records.
type Search struct {
	Source, Target peek.Log
	// From is a source offset before which every record is copied.
	From int64
	// Records is how many of the target's newest records are read.
	Records int
	// Untimed says that the copies do not have their originals' timestamps.
	Untimed bool
	// needsTimestamps says that nothing is found if the brokers stamp the copies, because keys and values can repeat.
	needsTimestamps bool
}

// AfterLastCopy returns the source offset after the last record whose copy is among the newest records of the target.
func (s Search) AfterLastCopy(ctx context.Context) (next int64, found bool, _ error) {
	newest, err := s.Target.Newest(ctx, s.Records)
	if err != nil || len(newest) == 0 || s.needsTimestamps && peek.Stamped(newest[0]) {
		return 0, false, err
	}
	from := s.From - 1 // if the connector has stalled, this is its last copy, and the search ends at once
	timestamps := proof.Stamped
	if !peek.Stamped(newest[0]) && !s.Untimed {
		timestamps = proof.Kept
		oldest := slices.MinFunc(newest, func(a, b *kgo.Record) int { return a.Timestamp.Compare(b.Timestamp) })
		since, err := s.Source.Since(ctx, oldest)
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
	err = s.Source.Read(ctx, from, s.Source.End, func(r *kgo.Record) bool {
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

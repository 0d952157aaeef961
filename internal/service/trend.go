package service

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file judges whether records wait for too long. A timestamp may be an old event time, so it alone never
// makes a problem of a running connector: two samples of the offsets must show that the backlog does not shrink.

const (
	// lateAfter is the wait from which a backlog is sampled twice.
	lateAfter = 10 * time.Second
	// longestHiccup is how long a rebalance or a new leader may keep a task from copying.
	longestHiccup = 30 * time.Second
	// stuckAfter is how long records may wait while none is copied.
	stuckAfter = 90 * time.Second
	// commitInterval is the default of offset.flush.interval.ms, plus the time for a commit.
	commitInterval = 70 * time.Second
	// longestTransaction is how long an open transaction on the source may hold records back.
	longestTransaction = 5 * time.Minute
	// A saved sample is used at an age between these two. Otherwise the status takes a second sample itself.
	youngestSample, oldestSample = 20 * time.Second, 5 * time.Minute
	// largestSample limits the partitions of a saved sample, and so the size of its record.
	largestSample = 1000
	// rateNoise is the share by which equal rates can seem to differ.
	rateNoise = 0.02
)

// waited returns how long the connector may have been able to copy the first record of a queue.
func (s *state) waited(q *queue) time.Duration {
	since := slices.MaxFunc([]time.Time{q.oldest, q.topic.progress.ProvenAt, s.record.ChangedAt}, time.Time.Compare)
	waited := s.Now().Sub(since)
	if q.coarse && !q.hidden {
		waited -= commitInterval
	}
	if _, hasStart := q.topic.Start[q.Partition]; !hasStart && q.Target == 0 { // the connector has yet to find a new partition
		seconds, err := strconv.Atoi(s.live["refresh.topics.interval.seconds"])
		if err != nil {
			seconds = 600
		}
		waited -= time.Duration(seconds) * time.Second
	}
	return waited
}

// judgeQueues returns the ways in which the records of each queue wait for longer than usual.
func (s *state) judgeQueues(ctx context.Context, all []*queue, tasksRun bool) map[*queue][]Wait {
	all = collect.Without(all, func(q *queue) bool { return q.isFresh || q.err != nil })
	if len(all) == 0 || !s.exists || s.isUpdating() {
		return nil
	}
	settings := s.Source.describe(ctx, sourceNames(topicsOf(all)))
	waits := map[*queue][]Wait{}
	var late []*queue
	for _, q := range all {
		isThreatened := s.nearsRetention(q, settings[q.Topic])
		switch {
		case s.isStopped() && isThreatened:
			waits[q] = []Wait{NearRetention}
		case !tasksRun, isSticky(q.topic.progress.Partitions[q.Partition].Fault): // another problem explains the wait
		case s.hangs(q):
			waits[q] = []Wait{InHangingTransaction}
		case q.hidden && s.waited(q) >= longestTransaction:
			waits[q] = []Wait{InOldTransaction}
		case q.hidden:
			waits[q] = []Wait{InTransaction}
		case s.waited(q) >= lateAfter, s.waited(q) >= 0 && (isThreatened || q.hasExpired()):
			late = append(late, q)
		}
	}
	changes := s.sampleTwice(ctx, late)
	trend := trendOf(changes)
	for _, c := range changes {
		if trend != 0 {
			waits[c.queue] = []Wait{trend}
		}
		switch isOvertaken := c.now.Next >= c.before.End; {
		case c.hasExpired():
			waits[c.queue] = append(waits[c.queue], PastRetention)
		case trend != Shrinking && !isOvertaken && s.nearsRetention(c.queue, settings[c.Topic]):
			waits[c.queue] = append(waits[c.queue], NearRetention)
		}
	}
	return waits
}

// nearsRetention reports whether the first record of a queue has used up half of its retention.
func (s *state) nearsRetention(q *queue, topic proof.Topic) bool {
	return s.isHalfExpired(topic, offsetmap.Range{Start: next(q.log.Start), End: next(q.End)}, q.Next, q.oldest.UnixMilli())
}

// hangs reports whether the comparisons have seen an open transaction hold a queue back for too long.
func (s *state) hangs(q *queue) bool {
	seen := q.topic.progress.Partitions[q.Partition].Hidden
	return q.log.End < min(seen.End, q.log.High) && (seen.Overdue || s.Now().Sub(seen.Since) >= longestTransaction)
}

// A change is two samples of a queue.
type change struct {
	*queue
	before, now statetopic.Backlog
	waited      time.Duration
}

// sampleTwice compares the queues with a sample that a comparison has saved, or else with one that it takes within seconds.
// It empties the queues whose records are copied meanwhile, and leaves them out.
func (s *state) sampleTwice(ctx context.Context, late []*queue) (changes []change) {
	for _, saved := range s.progress.Backlogs { // the older one first, because a throttled task copies in bursts
		if age := s.Now().Sub(saved.At); age < youngestSample || age > oldestSample || saved.At.Before(s.record.ChangedAt) {
			continue
		}
		for _, q := range late {
			before, found := saved.Partitions[q.String()]
			if mayHaveStalledSince := q.Next >= before.End && s.waited(q) >= stuckAfter; found && !mayHaveStalledSince {
				changes = append(changes, change{q, before, q.Backlog, s.waited(q)})
			}
		}
		// If only one comparison has seen a backlog, and all its records are copied, the present backlog may be a new one.
		isSameBacklog := len(s.progress.Backlogs) > 1 || slices.ContainsFunc(changes, func(c change) bool { return c.now.Next < c.before.End })
		if len(changes) > 0 && (isSameBacklog || trendOf(changes) == Growing) {
			return changes
		}
		changes = nil
	}
	for _, pause := range []time.Duration{time.Second, 4 * time.Second} {
		if len(late) == 0 || s.Sleep(ctx, pause) != nil {
			return nil
		}
		topics := topicsOf(late)
		later := sampleOf(s.queues(ctx, topics, s.readLogs(ctx, topics)))
		changes = nil
		late = slices.DeleteFunc(late, func(q *queue) bool {
			now, waits := later[q.String()]
			if !waits || now.Next >= q.End {
				q.Next = q.End
				return true
			}
			if mayHaveMoved := q.coarse && now.Target > q.Target; !mayHaveMoved {
				changes = append(changes, change{q, q.Backlog, now, s.waited(q)})
			}
			return false
		})
	}
	return changes
}

func sampleOf(queues []*queue) map[string]statetopic.Backlog {
	sample := map[string]statetopic.Backlog{}
	for _, q := range queues {
		if !q.hidden { // the connector has copied all that it can read
			sample[q.String()] = q.Backlog
		}
	}
	return sample
}

// trendOf judges the late queues together, because a task drains one partition at a time. It returns 0 if there is no trend yet.
func trendOf(changes []change) Wait {
	var copied, written int64
	var waited time.Duration
	for _, c := range changes {
		progress := c.now.Next - c.before.Next
		if !c.topic.Shared { // a task that copies records again is catching up too
			progress = max(progress, c.now.Target-c.before.Target)
		}
		copied += max(0, progress)
		written += c.now.End - c.before.End
		waited = max(waited, c.waited)
	}
	switch {
	case copied == 0 && waited >= stuckAfter:
		return Stuck
	case copied == 0 && waited < longestHiccup:
		return 0
	case float64(copied) < float64(written)*(1-rateNoise):
		return Growing
	case copied > written:
		return Shrinking
	default:
		return 0
	}
}

// noteBacklogs saves a sample of the late queues after a comparison, so that a status sees their trend over minutes, and need not wait.
func (s *state) noteBacklogs(ctx context.Context, topics []*topic) {
	earlier := s.progress.Backlogs
	s.progress.Backlogs = nil
	if len(topics) == 0 || TaskProblem(s.Name, s.status, s.tasks) != "" {
		return
	}
	if n := len(earlier); n > 0 && s.Now().Sub(earlier[n-1].At) < youngestSample {
		s.progress.Backlogs = earlier
		return
	}
	late := slices.DeleteFunc(s.queues(ctx, topics, s.readLogs(ctx, topics)), func(q *queue) bool {
		return q.isFresh || q.hidden || q.err != nil || s.waited(q) < lateAfter
	})
	if late = late[:min(len(late), largestSample)]; len(late) > 0 {
		s.progress.Backlogs = append(slices.Clone(earlier[max(0, len(earlier)-1):]), statetopic.Sample{At: s.Now(), Partitions: sampleOf(late)})
	}
}

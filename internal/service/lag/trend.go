package lag

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file judges whether records wait for too long. A timestamp may be an old event time, so it alone never
// makes a problem of a running connector: two samples of the offsets must show that the backlog does not shrink.

const (
	// lateAfter is the wait from which a backlog is sampled twice.
	lateAfter = 10 * time.Second
	// stuckAfter is how long records may wait while none is copied.
	stuckAfter = 90 * time.Second
	// longestBurst is the lag up to which a backlog may grow while records are copied.
	longestBurst = 2 * time.Minute
	// commitInterval is the default of offset.flush.interval.ms, plus the time for a commit.
	commitInterval = 70 * time.Second
	// LongestTransaction is how long an open transaction on the source may hold records back.
	LongestTransaction = 5 * time.Minute
	// A saved sample is used at an age between these two. Otherwise the status takes a second sample itself.
	youngestSample, oldestSample = 20 * time.Second, 5 * time.Minute
	// largestSample limits the partitions of a saved sample, and so the size of its record.
	largestSample = 1000
	// rateNoise is the share by which equal rates can seem to differ.
	rateNoise = 0.02
)

// waited returns how long the connector may have been able to copy the first record of a queue.
func waited(s *service.Snapshot, q *Queue) time.Duration {
	since := slices.MaxFunc([]time.Time{q.oldest, q.topic.Progress.ComparedAt, s.Record.ChangedAt}, time.Time.Compare)
	waited := s.Now().Sub(since)
	if q.coarse && !q.hidden {
		waited -= commitInterval
	}
	hasCopies := q.Target != 0
	if q.shared {
		hasCopies = q.Next > 0
	}
	if _, hasStart := q.topic.Start[q.Partition]; !hasStart && !hasCopies { // the connector has yet to find a new partition
		seconds, err := strconv.Atoi(s.Live["refresh.topics.interval.seconds"])
		if err != nil {
			seconds = 600
		}
		waited -= time.Duration(seconds) * time.Second
	}
	return waited
}

// judgeQueues returns the ways in which the records of each queue wait for longer than usual.
func judgeQueues(ctx context.Context, s *service.Snapshot, all []*Queue, tasksRun bool) map[*Queue][]Wait {
	all = collect.Without(all, func(q *Queue) bool { return q.IsFresh || q.err != nil })
	if len(all) == 0 || !s.Exists || s.IsUpdating() {
		return nil
	}
	settings := s.Source.Describe(ctx, service.SourceNames(topicsOf(all)))
	waits := map[*Queue][]Wait{}
	var late []*Queue
	for _, q := range all {
		isThreatened := nearsRetention(s, q, settings[q.Topic])
		switch {
		case s.IsStopped() && isThreatened:
			waits[q] = []Wait{NearRetention}
		case !tasksRun, q.topic.Partition(q.Partition).IsTruncated(): // another problem explains the wait
		case hangs(s, q):
			waits[q] = []Wait{InHangingTransaction}
		case q.hidden && waited(s, q) >= LongestTransaction:
			waits[q] = []Wait{InOldTransaction}
		case q.hidden:
			waits[q] = []Wait{InTransaction}
		case waited(s, q) >= lateAfter, waited(s, q) >= 0 && (isThreatened || q.hasExpired()):
			late = append(late, q)
		}
	}
	changes := sampleTwice(ctx, s, late)
	trend := trendOf(changes)
	for _, c := range changes {
		if trend != 0 {
			waits[c.Queue] = []Wait{trend}
		}
		switch isOvertaken := c.now.Next >= c.before.End; {
		case c.hasExpired():
			waits[c.Queue] = append(waits[c.Queue], PastRetention)
		case trend != Shrinking && !isOvertaken && nearsRetention(s, c.Queue, settings[c.Topic]):
			waits[c.Queue] = append(waits[c.Queue], NearRetention)
		}
	}
	return waits
}

// nearsRetention reports whether the first record of a queue has used up half of its retention.
func nearsRetention(s *service.Snapshot, q *Queue, topic proof.Topic) bool {
	return IsHalfExpired(s, topic, offsetmap.Range{Start: service.Next(q.log.Start), End: service.Next(q.End)}, q.Next, q.oldest.UnixMilli())
}

// hangs reports whether the comparisons have seen an open transaction hold a queue back for too long.
func hangs(s *service.Snapshot, q *Queue) bool {
	seen := q.topic.Progress.Partitions[q.Partition].Hidden
	return q.log.End < min(seen.End, q.log.High) && isOld(seen, s.Now())
}

// isOld reports whether a comparison has seen an open transaction so long ago that it hangs, unless it has ended.
func isOld(seen statetopic.Hidden, now time.Time) bool {
	return seen.End > 0 && now.Sub(seen.Since) >= LongestTransaction
}

// A change is two samples of a queue.
type change struct {
	*Queue
	before, now statetopic.Backlog
	waited      time.Duration
}

// sampleTwice compares the queues with a sample that a comparison has saved, or else with one that it takes within seconds.
// It empties the queues whose records are copied meanwhile, and leaves them out.
func sampleTwice(ctx context.Context, s *service.Snapshot, late []*Queue) (changes []change) {
	for _, saved := range s.Progress.Backlogs { // the older one first, because a throttled task copies in bursts
		if age := s.Now().Sub(saved.At); age < youngestSample || age > oldestSample || saved.At.Before(s.Record.ChangedAt) {
			continue
		}
		for _, q := range late {
			before, found := saved.Partitions[q.String()]
			if mayHaveStalledSince := q.Next >= before.End && waited(s, q) >= stuckAfter; found && !mayHaveStalledSince {
				changes = append(changes, change{q, before, q.Backlog, waited(s, q)})
			}
		}
		// If only one comparison has seen a backlog, and all its records are copied, the present backlog may be a new one.
		isSameBacklog := len(s.Progress.Backlogs) > 1 || slices.ContainsFunc(changes, func(c change) bool { return c.now.Next < c.before.End })
		if len(changes) > 0 && (isSameBacklog || trendOf(changes) == Growing) {
			return changes
		}
		changes = nil
	}
	var arrived, written int64 // between the samples, on the targets that are not shared and on their sources
	for _, pause := range []time.Duration{time.Second, 4 * time.Second} {
		if len(late) == 0 || s.Sleep(ctx, pause) != nil {
			return nil
		}
		topics := topicsOf(late)
		later := map[offsetmap.TopicPartition]*Queue{}
		for _, q := range queues(ctx, s, topics, Read(ctx, s.Connector, topics)) {
			later[q.TopicPartition] = q
		}
		changes, arrived, written = nil, 0, 0
		late = slices.DeleteFunc(late, func(q *Queue) bool {
			now, waits := later[q.TopicPartition]
			if !waits || now.hidden || now.Next >= q.End { // before a transaction, the connector has copied all that it can read
				q.Next = q.End
				return true
			}
			if !mayHaveMoved(q, now) {
				changes = append(changes, change{q, q.Backlog, now.Backlog, waited(s, q)})
			}
			if !q.shared {
				arrived += now.Target - q.Target
				written += now.End - q.End
			}
			return false
		})
	}
	if len(changes) == 0 {
		return acrossCommits(ctx, s, late, grows(arrived, written))
	}
	return changes
}

// mayHaveMoved reports whether the connector may have copied records between two samples that their source offsets do not show.
func mayHaveMoved(before, now *Queue) bool {
	if now.Target <= before.Target {
		return false
	}
	if before.shared {
		return now.coarse || now.mayHideCopies
	}
	return before.coarse
}

func sampleOf(queues []*Queue) map[string]statetopic.Backlog {
	sample := map[string]statetopic.Backlog{}
	for _, q := range queues {
		sample[q.String()] = q.Backlog
	}
	return sample
}

// trendOf judges the late queues together, because a task drains one partition at a time. It returns 0 if there is no trend yet.
func trendOf(changes []change) Wait {
	var copied, written int64
	var waited time.Duration
	for _, c := range changes {
		progress := c.now.Next - c.before.Next
		if !c.shared && !c.transactional { // a task that copies records again is catching up too
			progress = max(progress, c.now.Target-c.before.Target)
		}
		copied += max(0, progress)
		written += c.now.End - c.before.End
		waited = max(waited, c.waited)
	}
	switch {
	case copied == 0 && waited >= stuckAfter:
		return Stuck
	case grows(copied, written) && waited >= longestBurst:
		return Growing
	case grows(copied, written):
		return Delayed
	case copied > written:
		return Shrinking
	default:
		return 0
	}
}

func (w Wait) isGrowth() bool { return w == Delayed || w == Growing }

// grows reports whether a backlog grows at these rates.
func grows(copied, written int64) bool { return float64(copied) < float64(written)*(1-rateNoise) }

// NoteBacklogs saves a sample of the late queues after a comparison, so that a status sees their trend over minutes, and need not wait.
func NoteBacklogs(ctx context.Context, s *service.Snapshot, topics []*service.Topic) {
	earlier := s.Progress.Backlogs
	s.Progress.Backlogs = nil
	if len(topics) == 0 || service.TaskProblem(s.Name, s.Status, s.Tasks) != "" {
		return
	}
	if n := len(earlier); n > 0 && s.Now().Sub(earlier[n-1].At) < youngestSample {
		s.Progress.Backlogs = earlier
		return
	}
	late := slices.DeleteFunc(queues(ctx, s, topics, Read(ctx, s.Connector, topics)), func(q *Queue) bool {
		return q.IsFresh || q.hidden || q.err != nil || waited(s, q) < lateAfter
	})
	if late = late[:min(len(late), largestSample)]; len(late) > 0 {
		s.Progress.Backlogs = append(slices.Clone(earlier[max(0, len(earlier)-1):]), statetopic.Sample{At: s.Now(), Partitions: sampleOf(late)})
	}
}

// IsHalfExpired reports whether the record at an offset has used up half of its retention. Its timestamp may be 0.
func IsHalfExpired(s *service.Snapshot, topic proof.Topic, log offsetmap.Range, offset, timestamp int64) bool {
	start, end := service.ValueOf(log.Start), service.ValueOf(log.End)
	byTime := topic.Retention > 0 && timestamp > 0 && s.Now().Sub(time.UnixMilli(timestamp)) > topic.Retention/2
	bySize := topic.RetentionBytes > 0 && start > 0 && offset-start < end-offset
	return byTime || bySize
}

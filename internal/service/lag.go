package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds the records that wait to be copied. trend.go judges whether they wait for too long.
//
// Connect stores its offsets only once a minute, so there are two better estimates of the next record to copy. One counts the
// offsets that both logs have received since the last comparison. The other needs no comparison: MirrorMaker 2 keeps
// timestamps, so a source record is not copied yet if its timestamp is above the largest one of its target partition.

const (
	// inFlight is the lag up to which the timestamps alone are trusted, so that no record is read.
	inFlight = 5 * time.Second
	// clockSkew is how far a timestamp may be ahead of the local clock.
	clockSkew = time.Minute
	// lagTimeout limits one measurement.
	lagTimeout = 15 * time.Second
)

// Logs holds the end offsets of some topics and of their targets. The target's were read first.
type Logs struct {
	source, target kafkaread.Offsets
	times          func() timestamps // it asks at its first call
}

// timestamps has the largest timestamp of the target partitions that keep the source's. newer has the first offset of each
// source partition that is newer than that. The offset may be too low, and may hold a transaction marker.
type timestamps struct{ largest, newer kafkaread.Offsets }

// ReadLogs reads the logs of all topics that a store knows. Both clusters need a Client. It leaves out what it cannot read.
func ReadLogs(ctx context.Context, store *statetopic.Store, source, target Cluster, listed *Listing) *Logs {
	c := &Connector{Source: source, Target: target, Now: time.Now}
	var topics []*topic
	for _, r := range store.AllRecords() {
		s := &state{Connector: c, source: listed.Source, target: listed.Target, version: listed.Version, record: r, selections: map[string]*selection{}}
		s.progress, _ = store.Progress(r.Key) // the connector's own status reports the error
		if r.Config != nil && r.Phase != statetopic.Absent {
			topics = append(topics, s.topics(r.Config)...)
		}
	}
	return c.readLogs(ctx, topics)
}

func (c *Connector) readLogs(ctx context.Context, topics []*topic) *Logs {
	logs := &Logs{times: sync.OnceValue(func() timestamps { return c.readTimestamps(ctx, topics) })}
	brief, cancel := context.WithTimeout(ctx, lagTimeout)
	defer cancel()
	logs.target, _ = kafkaread.List(brief, c.Target.Admin, "end offset", c.Target.Admin.ListEndOffsets, targetNames(topics)...)
	logs.source, _ = kafkaread.List(brief, c.Source.Admin, "end offset", c.Source.Admin.ListEndOffsets, collect.SortedUnique(sourceNames(topics))...)
	return logs
}

// ends returns the end offsets of a partition. One that could not be read is -1, and a target that does not exist is empty.
func (logs *Logs) ends(t *topic, partition int32) (source, target int64) {
	if t.target.Has(partition) {
		target = valueOf(logs.target[t.targetOf(partition)].Offset)
	}
	return valueOf(logs.source[t.sourceOf(partition)].Offset), target
}

// unread returns the source partitions for which an end offset is missing.
func (logs *Logs) unread(topics []*topic) (all []offsetmap.TopicPartition) {
	for _, t := range topics {
		for _, partition := range t.source.Partitions {
			if source, target := logs.ends(t, partition); min(source, target) < 0 {
				all = append(all, t.sourceOf(partition))
			}
		}
	}
	return all
}

func (c *Connector) readTimestamps(ctx context.Context, topics []*topic) (times timestamps) {
	ctx, cancel := context.WithTimeout(ctx, lagTimeout)
	defer cancel()
	targets := targetNames(topics)
	settings, _, _ := proof.DescribeOrAssume(ctx, c.Target.Client, targets...) // a topic that is not described counts as the usual one
	targets = slices.DeleteFunc(targets, func(name string) bool { return settings[name].Timestamps == proof.Stamped })
	admin := kadm.NewClient(c.Target.Client)
	times.largest, _ = kafkaread.List(ctx, admin, "largest timestamp", admin.ListMaxTimestampOffsets, targets...) // brokers before 3.0 have none
	maps.DeleteFunc(times.largest, func(_ offsetmap.TopicPartition, l kafkaread.Listed) bool {
		return time.UnixMilli(l.Timestamp).Sub(c.Now()) > clockSkew // it would hide a stall
	})
	moments := map[offsetmap.TopicPartition]int64{}
	for _, t := range topics {
		for _, partition := range t.source.Partitions {
			largest, known := times.largest[t.targetOf(partition)]
			other, twoTargets := moments[t.sourceOf(partition)]
			if isLowest := !twoTargets || largest.Timestamp+1 < other; known && isLowest {
				moments[t.sourceOf(partition)] = largest.Timestamp + 1
			}
		}
	}
	times.newer, _ = kafkaread.SinceEach(ctx, c.Source.Client, moments) // Connect's offsets take the place of those that are missing
	return times
}

// A queue is the records of one source partition that wait to be copied.
type queue struct {
	offsetmap.TopicPartition
	topic *topic
	statetopic.Backlog
	// counted says that Next comes from counting, and coarse that it is only Connect's last commit.
	counted, coarse bool
	// copiedUntil is the target's largest timestamp, if Next comes from that.
	copiedUntil time.Time
	// isFresh says that the timestamps show only records in flight. The log is then not read.
	isFresh bool
	log     peek.Log
	// oldest is the timestamp of the first record. It is zero if there is none that can be trusted.
	oldest time.Time
	// hidden says that an open transaction holds that record back.
	hidden bool
	err    error
}

// estimate returns the partitions that may have waiting records. It reads no record.
func (s *state) estimate(topics []*topic, logs *Logs) (all []*queue) {
	exactlyOnce, _ := mm2config.Settings{Config: s.effective()}.ExactlyOnce() // its markers make a late copy look new
	for _, t := range topics {
		isOwn := s.isActive() && !exactlyOnce && !s.waivesWriters(t)
		for _, partition := range t.source.Partitions {
			q := &queue{TopicPartition: t.sourceOf(partition), topic: t, coarse: s.isActive()}
			q.End, q.Target = logs.ends(t, partition)
			q.Next = max(0, t.needed(partition))
			if q.Next < q.End && q.Target >= 0 && isOwn {
				s.refine(q, logs)
			}
			if q.Next < q.End {
				all = append(all, q)
			}
		}
	}
	return all
}

// refine estimates the next record to copy. New duplicates make the count too high, and so
// do old timestamps for the other estimate, so the lower one counts.
func (s *state) refine(q *queue, logs *Logs) {
	at := q.topic.progress.Partitions[q.Partition]
	estimate := q.End
	if q.counted = at.Copied > 0 && !at.SourceGaps && !at.TargetGaps && at.Fault == nil && !s.Unverified; q.counted {
		q.coarse = false
		if estimate = at.Source + q.Target - at.Target - at.LaterRepeated - at.LaterForeign; estimate == q.End {
			q.Next = q.End
			return
		}
	} else if from, _ := q.topic.position(q.Partition); q.topic.needed(q.Partition) >= 0 && q.Target <= from.Target+at.LaterRepeated+at.LaterForeign {
		q.coarse, estimate = false, q.Next // nothing was copied since the last comparison
	}
	largest, keepsTimes := logs.times().largest[q.topic.targetOf(q.Partition)]
	if newer, listed := logs.times().newer[q.TopicPartition]; listed && keepsTimes && !at.Untimed {
		q.coarse = false
		if newer.OrEnd(q.End) < estimate {
			estimate, q.copiedUntil = newer.OrEnd(q.End), time.UnixMilli(largest.Timestamp)
		}
		if q.oldest = time.UnixMilli(newer.Timestamp); newer.Offset.IsNone() {
			q.oldest = time.UnixMilli(largest.Timestamp)
		}
		q.isFresh = s.Now().Sub(q.oldest).Abs() < inFlight && !at.Hidden.Overdue
	}
	if !q.coarse {
		q.Next = max(q.Next, estimate)
	}
}

// queues returns the partitions with waiting records. It fetches only from those that seem to be behind, to
// tell a waiting record from a transaction marker or an aborted record.
func (s *state) queues(ctx context.Context, topics []*topic, logs *Logs) []*queue {
	all := s.estimate(topics, logs)
	behind := collect.Without(all, func(q *queue) bool { return q.isFresh })
	if len(behind) == 0 {
		return all
	}
	ctx, cancel := context.WithTimeout(ctx, lagTimeout)
	defer cancel()
	var stored offsets
	var err error
	if s.exists {
		stored, err = s.readOffsets(ctx) // first, so that no stored offset is beyond the end
	}
	source := peek.Open(ctx, s.Source.Client, kafkaread.Level(isolationOf(s.effective())), sourceNames(topicsOf(behind))...)
	target := sync.OnceValue(func() map[string]peek.Topic {
		return peek.Open(ctx, s.Target.Client, kgo.ReadCommitted(), targetNames(topicsOf(behind))...)
	})
	parallel.Each(len(behind), 64, func(i int) {
		q := behind[i]
		q.log = source[q.Topic].Log(q.Partition)
		q.Next = max(q.Next, valueOf(stored[q.TopicPartition].Next()))
		q.err = cmp.Or(err, s.readOldest(ctx, q))
		// A transaction marker has the broker's time, so it is newer than the copied records if those have old event times.
		q.coarse = q.coarse || !q.oldest.IsZero() && !q.oldest.After(q.copiedUntil)
		if isUnsure := q.coarse && q.err == nil && !q.hidden && q.Next < q.End; isUnsure && endsAlike(ctx, q.log, target()[q.topic.Target].Log(q.Partition)) {
			q.Next = q.log.End
			q.err = s.readOldest(ctx, q)
		}
	})
	return slices.DeleteFunc(all, func(q *queue) bool { return q.Next >= q.End && q.err == nil })
}

// endsAlike reports whether the last record of the target is a copy of the last readable one of the source.
func endsAlike(ctx context.Context, source, target peek.Log) bool {
	originals, _ := source.Newest(ctx, 1) // the estimate stays as it is if a log cannot be read
	copies, _ := target.Newest(ctx, 1)
	if len(originals) == 0 || len(copies) == 0 {
		return false
	}
	content := peek.Content(proof.Kept)
	if peek.Stamped(copies[0]) {
		content = peek.Content(proof.Stamped)
	}
	return content(originals[0]) == content(copies[0])
}

func topicsOf(queues []*queue) (topics []*topic) {
	for _, q := range queues {
		topics = append(topics, q.topic)
	}
	return slices.Compact(topics)
}

// readOldest reads the first record of a queue. It empties a queue that has none.
func (s *state) readOldest(ctx context.Context, q *queue) error {
	q.oldest = time.Time{}
	first, err := q.log.First(ctx, q.Next)
	if q.hidden = err == nil && first == nil && q.log.End < q.log.High; q.hidden {
		first, err = q.log.Uncommitted().First(ctx, q.log.End)
	}
	switch {
	case err != nil:
		return err
	case q.Next > q.log.High:
		return errors.New("the source ends before the connector's offset")
	case first == nil && !q.hasExpired():
		q.Next = q.End
	case first != nil && first.Timestamp.UnixMilli() > 0 && first.Timestamp.Sub(s.Now()) <= clockSkew:
		q.oldest = first.Timestamp
	}
	return nil
}

// hasExpired reports whether the source has deleted the first records of a queue.
func (q *queue) hasExpired() bool { return q.counted && q.Next < q.log.Start }

// measureLag returns the lag of each topic, by its name. tasksRun is false if another problem explains why records wait.
func (s *state) measureLag(ctx context.Context, topics []*topic, logs *Logs, tasksRun bool) map[string]Lag {
	all := s.queues(ctx, topics, logs)
	now := s.Now()
	waits := s.judgeQueues(ctx, all, tasksRun)
	lags := map[string]Lag{}
	for _, q := range all {
		lag := lags[q.Topic]
		switch {
		case q.err != nil:
			lag.Unknown = fmt.Sprintf("%s could not be measured: %v", q.TopicPartition, q.err)
		case q.Next >= q.End: // it was copied meanwhile
		case q.oldest.IsZero():
			lag.Unknown = fmt.Sprintf("the next record of %s has no usable timestamp", q.TopicPartition)
		default:
			lag.Age = max(lag.Age, now.Sub(q.oldest))
		}
		for _, wait := range waits[q] {
			if lag.Waiting == nil {
				lag.Waiting = map[Wait][]offsetmap.TopicPartition{}
			}
			lag.Waiting[wait] = append(lag.Waiting[wait], q.TopicPartition)
		}
		lags[q.Topic] = lag
	}
	return lags
}

// Package lag finds the records that wait to be copied, and judges whether they wait for too long.
package lag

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

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds the records that wait to be copied. trend.go judges whether they wait for too long.
//
// Connect stores its offsets only once a minute, so there are two better estimates of the next record to copy. One counts the
// offsets that both logs have received since the last comparison. The other needs no comparison: MirrorMaker 2 keeps
// timestamps, so a source record is not copied yet if its timestamp is above the largest one of its target partition.
//
// Transaction markers and aborted records spoil both estimates. A transactional connector needs neither, because it
// commits its offsets together with its records. If no estimate applies, and Connect's next commit is overdue,
// the source is searched for the original of the target's last record.

const (
	// inFlight is the lag up to which the timestamps alone are trusted, so that no record is read.
	inFlight = 5 * time.Second
	// clockSkew is how far a timestamp may be ahead of the local clock.
	clockSkew = time.Minute
	// Timeout limits one measurement.
	Timeout = 15 * time.Second
)

// ReadLogs reads the logs of all topics that a store knows. Both clusters need a Client. It leaves out what it cannot read.
func ReadLogs(ctx context.Context, store *statetopic.Store, source, target service.Cluster, listed *service.Listing) *service.Logs {
	c := &service.Connector{Source: source, Target: target, Now: time.Now}
	var topics []*service.Topic
	for _, r := range store.AllRecords() {
		s := &service.Snapshot{Connector: c, SourceCluster: listed.Source, TargetCluster: listed.Target, Version: listed.Version, Record: r}
		s.Progress, _ = store.Progress(r) // the connector's own status reports the error
		if r.Config != nil && r.Phase != statetopic.Absent {
			topics = append(topics, s.Topics(r.Config)...)
		}
	}
	return Read(ctx, c, topics)
}

// Read reads the logs of the topics. It leaves out what it cannot read.
func Read(ctx context.Context, c *service.Connector, topics []*service.Topic) *service.Logs {
	logs := &service.Logs{Times: sync.OnceValue(func() service.Timestamps { return readTimestamps(ctx, c, topics) })}
	brief, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	logs.Target, _ = kafkaread.List(brief, c.Target.Admin, "end offset", c.Target.Admin.ListEndOffsets, service.TargetNames(topics)...)
	logs.Source, _ = kafkaread.List(brief, c.Source.Admin, "end offset", c.Source.Admin.ListEndOffsets, collect.SortedUnique(service.SourceNames(topics))...)
	return logs
}

func readTimestamps(ctx context.Context, c *service.Connector, topics []*service.Topic) (times service.Timestamps) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	if kafkaread.SupportOf(ctx, c.Target.Admin).LacksLargestTimestamp {
		return times
	}
	targets := service.TargetNames(topics)
	settings, _, _ := proof.DescribeOrAssume(ctx, c.Target.Client, targets...) // a topic that is not described counts as the usual one
	targets = slices.DeleteFunc(targets, func(name string) bool { return settings[name].Timestamps == proof.Stamped })
	admin := kadm.NewClient(c.Target.Client)
	times.Largest, _ = kafkaread.List(ctx, admin, "largest timestamp", admin.ListMaxTimestampOffsets, targets...) // Connect's offsets take the place of those that are missing
	maps.DeleteFunc(times.Largest, func(_ offsetmap.TopicPartition, l kafkaread.Listed) bool {
		return time.UnixMilli(l.Timestamp).Sub(c.Now()) > clockSkew // it would hide a stall
	})
	moments := map[offsetmap.TopicPartition]int64{}
	for _, t := range topics {
		for _, partition := range t.SourceTopic.Partitions {
			largest, known := times.Largest[t.TargetOf(partition)]
			other, twoTargets := moments[t.SourceOf(partition)]
			if isLowest := !twoTargets || largest.Timestamp+1 < other; known && isLowest {
				moments[t.SourceOf(partition)] = largest.Timestamp + 1
			}
		}
	}
	times.Newer, _ = kafkaread.SinceEach(ctx, c.Source.Client, moments)
	return times
}

// A Queue is the records of one source partition that wait to be copied.
type Queue struct {
	offsetmap.TopicPartition
	topic *service.Topic
	statetopic.Backlog
	// counted says that Next comes from counting, and coarse that it is only Connect's last commit.
	counted, coarse bool
	// shared says that other producers may write to the target.
	shared bool
	// mayHideCopies says that the queue or its shared target is too long to be searched for copies.
	mayHideCopies bool
	// transactional says that the target also grows by markers and aborted records.
	transactional bool
	// copiedUntil is the target's largest timestamp, if Next comes from that.
	copiedUntil time.Time
	// IsFresh says that the timestamps show only records in flight. The log is then not read.
	IsFresh bool
	log     peek.Log
	// oldest is the timestamp of the first record. It is zero if there is none that can be trusted.
	oldest time.Time
	// hidden says that an open transaction holds that record back.
	hidden bool
	err    error
}

// Estimate returns the partitions that may have waiting records. It reads no record.
func Estimate(ctx context.Context, s *service.Snapshot, topics []*service.Topic, logs *service.Logs) (all []*Queue) {
	for _, t := range topics {
		shared := s.WaivesWriters(t)
		for _, partition := range t.SourceTopic.Partitions {
			q := &Queue{TopicPartition: t.SourceOf(partition), topic: t, coarse: s.IsActive(), shared: shared}
			q.End, q.Target = logs.Ends(t, partition)
			q.Next = max(0, t.Needed(partition))
			switch {
			case q.Next >= q.End || !s.IsActive():
			case s.IsTransactional(ctx):
				q.transactional = true
				q.coarse = !mm2config.Settings{Config: s.Effective()}.CommitsEachPoll()
			case q.Target >= 0 && !shared:
				refine(s, q, logs)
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
func refine(s *service.Snapshot, q *Queue, logs *service.Logs) {
	at := q.topic.Partition(q.Partition)
	estimate := q.End
	if q.counted = at.Copied > 0 && !at.SourceGaps && !at.TargetGaps && !at.Ledger.IsDamaged() && !s.Unverified; q.counted {
		q.coarse = false
		if estimate = at.Source + q.Target - at.Target - at.LaterRepeated - at.LaterForeign; estimate == q.End {
			q.Next = q.End
			return
		}
	} else if q.topic.Needed(q.Partition) >= 0 && q.Target <= at.Target+at.LaterRepeated+at.LaterForeign {
		q.coarse, estimate = false, q.Next // nothing was copied since the last comparison
	}
	largest, keepsTimes := logs.Times().Largest[q.topic.TargetOf(q.Partition)]
	if newer, listed := logs.Times().Newer[q.TopicPartition]; listed && keepsTimes && !at.Untimed {
		q.coarse = false
		if newer.OrEnd(q.End) < estimate {
			estimate, q.copiedUntil = newer.OrEnd(q.End), time.UnixMilli(largest.Timestamp)
		}
		if q.oldest = time.UnixMilli(newer.Timestamp); newer.Offset.IsNone() {
			q.oldest = time.UnixMilli(largest.Timestamp)
		}
		q.IsFresh = s.Now().Sub(q.oldest).Abs() < inFlight && !isOld(at.Hidden, s.Now())
	}
	if !q.coarse {
		q.Next = max(q.Next, estimate)
	}
}

// queues returns the partitions with waiting records. It fetches only from those that seem to be behind, to
// tell a waiting record from a transaction marker or an aborted record.
func queues(ctx context.Context, s *service.Snapshot, topics []*service.Topic, logs *service.Logs) []*Queue {
	all := Estimate(ctx, s, topics, logs)
	behind := collect.Without(all, func(q *Queue) bool { return q.IsFresh })
	if len(behind) == 0 {
		return all
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var stored service.Offsets
	var err error
	if s.Exists {
		stored, err = s.ReadOffsets(ctx) // first, so that no stored offset is beyond the end
	}
	source := peek.Open(ctx, s.Source.Client, kafkaread.Level(service.IsolationOf(s.Effective())), service.SourceNames(topicsOf(behind))...)
	target := sync.OnceValue(func() map[string]peek.Topic {
		return peek.Open(ctx, s.Target.Client, kgo.ReadCommitted(), service.TargetNames(topicsOf(behind))...)
	})
	parallel.Each(len(behind), 64, func(i int) {
		q := behind[i]
		q.log = source[q.Topic].Log(q.Partition)
		q.Next = max(q.Next, service.ValueOf(stored[q.TopicPartition].Next()))
		q.err = cmp.Or(err, readOldest(ctx, s, q))
		// A transaction marker has the broker's time, so it is newer than the copied records if those have old event times.
		q.coarse = q.coarse || !q.oldest.IsZero() && !q.oldest.After(q.copiedUntil)
		if isUnsure := q.coarse && q.err == nil && !q.hidden && q.Next < q.End; isUnsure && endsAlike(ctx, q.log, target()[q.topic.Target].Log(q.Partition)) {
			q.Next = q.log.End
			q.err = readOldest(ctx, s, q)
		}
	})
	peek.Each(len(behind), func(i int) {
		q := behind[i]
		switch waits := q.err == nil && !q.hidden && q.Next < q.End; {
		case !waits || !q.coarse:
		case q.shared:
			locate(ctx, s, q, target()[q.topic.Target].Log(q.Partition))
		case !q.transactional && waited(s, q) >= 0: // Connect's next commit is overdue
			skipToLastCopy(ctx, s, q, target()[q.topic.Target].Log(q.Partition))
		}
	})
	return slices.DeleteFunc(all, func(q *Queue) bool { return q.Next >= q.End && q.err == nil })
}

// skipToLastCopy moves a queue past the original of the target's last record. If it cannot, the queue stays as it is.
func skipToLastCopy(ctx context.Context, s *service.Snapshot, q *Queue, target peek.Log) {
	next, found, err := Search{Source: q.log, Target: target, From: q.Next, Records: 1, needsTimestamps: true}.AfterLastCopy(ctx)
	exact := *q
	exact.Next, exact.coarse = max(q.Next, next), false
	if found && err == nil && readOldest(ctx, s, &exact) == nil {
		*q = exact
	}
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

func topicsOf(queues []*Queue) (topics []*service.Topic) {
	for _, q := range queues {
		topics = append(topics, q.topic)
	}
	return slices.Compact(topics)
}

// readOldest reads the first record of a queue. It empties a queue that has none.
func readOldest(ctx context.Context, s *service.Snapshot, q *Queue) error {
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
func (q *Queue) hasExpired() bool { return q.counted && q.Next < q.log.Start }

// Measure returns the lag of each topic, by its name. tasksRun is false if another problem explains why records wait.
func Measure(ctx context.Context, s *service.Snapshot, topics []*service.Topic, logs *service.Logs, tasksRun bool) map[string]Lag {
	all := queues(ctx, s, topics, logs)
	now := s.Now()
	waits := judgeQueues(ctx, s, all, tasksRun)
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
			lag.IsUpperBound = lag.IsUpperBound || q.coarse && !q.hidden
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

// Lag says how far behind a topic is.
type Lag struct {
	// Age is that of the oldest record that is not copied yet, by its timestamp.
	Age time.Duration
	// IsUpperBound means that only Connect's last commit shows which records are copied, so Age may be too high.
	IsUpperBound bool
	// Unknown says why Age may be too low.
	Unknown string
	// Waiting lists the partitions whose records wait for longer than usual.
	Waiting map[Wait][]offsetmap.TopicPartition
}

// A Wait is a way in which records wait.
type Wait int

// These are the waits. The first four say how a backlog changes.
const (
	Shrinking Wait = iota + 1
	Delayed        // it grows, but no record has waited for two minutes
	Growing
	Stuck
	InTransaction
	InOldTransaction // by its timestamp, which may be an event time
	InHangingTransaction
	NearRetention
	PastRetention
)

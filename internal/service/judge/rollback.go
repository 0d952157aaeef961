package judge

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds out whether the old job copies the topics of a connector that is rolled back.

const (
	// rollbackStopWait is how long a rollback may take from its entry in the record to the stop of the connector.
	rollbackStopWait = 20 * time.Second
	// longestJobDelay is how long a record may wait for a job that Flink does not list.
	longestJobDelay = 2 * time.Minute
	// longestJobSilence limits the wait for the next copy of a job that may only lag.
	longestJobSilence = 5 * time.Second
)

// awaitRollbackStop returns a snapshot from after the stop, if a rollback is about to stop the connector. The connector
// would otherwise seem to run in spite of the rollback. It always reads again, because a round's listing can be older than the record.
func awaitRollbackStop(ctx context.Context, c *service.Connector, s *service.Snapshot) (*service.Snapshot, error) {
	for s.Record.Phase == statetopic.Rollback && runs(s.Status) {
		var err error
		if s, err = c.Read(ctx); err != nil || !isAboutToStop(s) {
			return s, err
		}
		if err := c.Sleep(ctx, time.Second); err != nil { // each read lists both clusters
			return nil, err
		}
	}
	return s, nil
}

func isAboutToStop(s *service.Snapshot) bool {
	for _, t := range s.Record.Topics {
		if t.Ends != nil && !t.Removed {
			return false
		}
	}
	return runs(s.Status) && s.Now().Sub(s.Record.ChangedAt).Abs() < rollbackStopWait
}

// runs reports whether a connector copies, or would do so again after a resume.
func runs(s connectrest.Status) bool {
	state := s.Connector.State
	return state == connectrest.StatePaused || state != connectrest.StateStopped && len(s.Tasks) > 0
}

// readOutOfService is for a connector that has no record, or that a cutover or a rollback has taken out of service.
func readOutOfService(ctx context.Context, s *service.Snapshot, f *Facts) (err error) {
	if f.Found, err = Unaccounted(ctx, s); err != nil || !s.Record.Phase.IsRolledBack() {
		return err
	}
	topics := slices.DeleteFunc(s.AllTopics(), (*service.Topic).IsDeleted)
	for _, t := range topics {
		if s.Record.Origin != "" && !t.Removed {
			f.Copies = append(f.Copies, Copy{Topic: t.Name, Target: t.Target, Verified: verified(s, t, nil)})
		}
	}
	if s.Record.Origin != "" {
		keepEnded(s, f)
	}
	if f.Copier != Nothing {
		return nil
	}
	return readUnlistedJob(ctx, s, f, collect.Without(topics, func(t *service.Topic) bool { return t.LeftBehind || t.Removed || t.Ends == nil }))
}

// keepEnded keeps what the last proof does not cover in the deleted and removed topics. A gap there is no longer a problem that a step could fix.
func keepEnded(s *service.Snapshot, f *Facts) {
	var ended Facts
	judgeEnded(s, &ended, s.Topics(s.Effective()))
	f.LostInEndedTopics = ended.LostInEndedTopics
	f.DeletedTopics = ended.DeletedTopics
	f.PartlyCompared = ended.PartlyCompared
	if len(ended.Found) > 0 {
		f.Doubt = ended.Found[0].Detail
	}
}

// readUnlistedJob looks for the old job's records, because the job may run on another cluster, or under another name.
func readUnlistedJob(ctx context.Context, s *service.Snapshot, f *Facts, topics []*service.Topic) error {
	logs := lag.Read(ctx, s.Connector, topics)
	var grown []*service.Topic
	waits := false
	for _, t := range topics {
		for partition, stopped := range t.Ends {
			source, target := logs.Ends(t, partition)
			waits = waits || source > stopped.Source
			if target > stopped.Target {
				grown = append(grown, t)
			}
		}
	}
	copied, err := lastCopies(ctx, s, slices.Compact(grown))
	if err != nil {
		return err
	}
	if len(copied) > 0 {
		if f.JobEndedAt, err = endOfCopies(ctx, s, topics, copied); err != nil {
			f.Found.add(Unreadable, "it is unknown whether the old job still copies: %v", err)
		}
	}
	isShared := slices.ContainsFunc(topics, s.WaivesWriters)
	recordsShowNothing := !waits || isShared
	isUnfinished := s.Record.Phase == statetopic.Rollback && s.Record.Origin != ""
	switch {
	case !f.JobEndedAt.IsZero():
		f.Notes = append(f.Notes, "the target has received records since the rollback, but newer records are not being copied, and Flink does not list the old job as running")
	case len(copied) > 0:
		f.Copier = UnknownCopier
		f.Notes = append(f.Notes, "Flink does not list the old job as running, but the target has received records since the rollback, so the job may run elsewhere")
	case isUnfinished:
	case len(topics) == 0, recordsShowNothing && jobName(s) == "":
		f.Copier = UnknownCopier
		f.Notes = append(f.Notes, "neither Flink nor the target's records show whether the old job is running")
	case isShared:
		f.Notes = append(f.Notes, "the target has other producers, so check that the old job does not run elsewhere before you start it")
	}
	return nil
}

// copyTimes has the newest timestamp among the last copies since the rollback, in milliseconds, by source topic.
type copyTimes map[string]int64

// lastCopies leaves out the topics that have no such copy. It includes uncommitted records, because a checkpoint can take minutes.
func lastCopies(ctx context.Context, s *service.Snapshot, topics []*service.Topic) (copyTimes, error) {
	const recordsPerPartition = 20 // timestamps need not be in order
	copied := copyTimes{}
	for _, t := range topics {
		if s.WaivesWriters(t) {
			originals, err := s.CopiedRecords(ctx, t, t.Ends, offsetmap.ReadUncommitted)
			if err != nil {
				return nil, err
			}
			if len(originals) > 0 {
				copied[t.Name] = slices.MaxFunc(originals, sample.ByTime).Time
			}
			continue
		}
		target := peek.Open(ctx, s.Target.Client, kgo.ReadUncommitted(), t.Target)[t.Target]
		if target.Err != nil {
			return nil, target.Err
		}
		for _, log := range target.Logs {
			log.Start = max(log.Start, t.Ends[log.Partition].Target)
			log.Compacted = true // it may be
			records, err := log.Newest(ctx, recordsPerPartition)
			if err != nil {
				return nil, err
			}
			for _, r := range records {
				at := r.Timestamp.UnixMilli()
				if r.Timestamp.After(s.Now().Add(longestJobDelay)) { // a timestamp in the future would hide the job's end
					at = 0
				}
				copied[t.Name] = max(copied[t.Name], at)
			}
		}
		if _, found := copied[t.Name]; !found { // the target has grown, so retention has removed the copies
			copied[t.Name] = 0
			if retention := s.Target.Describe(ctx, []string{t.Target})[t.Target].Retention; retention > 0 {
				copied[t.Name] = s.Now().Add(-retention).UnixMilli() // a newer copy would still be there
			}
		}
	}
	return copied, nil
}

// endOfCopies returns the timestamp of a record that has waited for too long. It is zero if there is none, or if copies still arrive.
func endOfCopies(ctx context.Context, s *service.Snapshot, topics []*service.Topic, copied copyTimes) (time.Time, error) {
	waiting, err := overdueSince(ctx, s, topics, copied)
	if waiting.IsZero() {
		return time.Time{}, err
	}
	written := sumOfEnds(ctx, s, topics)
	if err := s.Sleep(ctx, min(s.Observation, longestJobSilence)); err != nil {
		return time.Time{}, err
	}
	if sumOfEnds(ctx, s, topics) != written {
		return time.Time{}, nil
	}
	later, err := lastCopies(ctx, s, collect.Without(topics, func(t *service.Topic) bool { return !s.WaivesWriters(t) }))
	for name, last := range later {
		if last != copied[name] {
			return time.Time{}, nil
		}
	}
	return waiting, err
}

// sumOfEnds adds the present end offsets of the target topics that have no other producers.
func sumOfEnds(ctx context.Context, s *service.Snapshot, topics []*service.Topic) (sum int64) {
	for _, t := range collect.Without(topics, s.WaivesWriters) {
		for _, log := range peek.Open(ctx, s.Target.Client, kgo.ReadUncommitted(), t.Target)[t.Target].Logs {
			sum += log.End
		}
	}
	return sum
}

// overdueSince returns the timestamp of an old source record that is newer than the job's last copy of any topic, or the zero time.
func overdueSince(ctx context.Context, s *service.Snapshot, topics []*service.Topic, copied copyTimes) (_ time.Time, unread error) {
	last := time.UnixMilli(slices.Max(slices.Collect(maps.Values(copied))))
	due := s.Now().Add(-longestJobDelay)
	if last.After(due) || last.UnixMilli() == 0 {
		return time.Time{}, nil
	}
	source := peek.Open(ctx, s.Source.Client, kgo.ReadCommitted(), service.SourceNames(topics)...)
	for _, t := range topics {
		unread = cmp.Or(unread, source[t.Name].Err)
		for _, log := range source[t.Name].Logs {
			next, err := nextAfter(ctx, log, t.Ends[log.Partition].Source, last)
			if !next.IsZero() && next.Before(due) {
				return next, nil
			}
			if !errors.Is(err, peek.ErrBound) {
				unread = cmp.Or(unread, err)
			}
		}
	}
	return time.Time{}, unread
}

// nextAfter returns the timestamp of the first record from an offset on that is newer than last, or the zero time.
func nextAfter(ctx context.Context, log peek.Log, from int64, last time.Time) (next time.Time, _ error) {
	since, err := log.Since(ctx, &kgo.Record{Timestamp: last})
	if err != nil {
		return next, err
	}
	log.Compacted = true // it may be
	err = log.Read(ctx, max(from, since), log.End, func(r *kgo.Record) bool {
		if r.Timestamp.After(last) && r.Value != nil { // the job may drop tombstones
			next = r.Timestamp
		}
		return next.IsZero()
	})
	return next, err
}

// howToStartJob is the advice while nothing copies the topics that were returned to the old job.
func (f *Facts) howToStartJob() string {
	switch {
	case !f.JobEndedAt.IsZero():
		return "find out why the old job no longer copies; if it has ended, start it from its latest checkpoint"
	case f.Record.RestartFrom != "":
		return "start the old job from savepoint " + escape.Line(f.Record.RestartFrom)
	default:
		return "start the old job from the savepoint or the offsets that the rollback has printed"
	}
}

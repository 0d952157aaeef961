package assess

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds out at which offsets the job started. Its start time alone does not show that: a job that
// starts at the earliest offsets or at a timestamp reads older records, and a job that was restored
// from state continues an earlier run.

// locateStart finds the first record of each partition that is not older than the job. After an error, sinceStart stays nil.
func (s *topicStudy) locateStart(ctx context.Context) {
	if s.logs == nil {
		return
	}
	if firsts, err := s.source.NewTopic(s.Source, s.logs).Since(ctx, s.jobStart, s.logs); err == nil {
		s.sinceStart = firsts
	}
}

// measure compares the job's latest positions with the source's partitions. It returns the number of
// records that the job has passed and that are not older than the job, or fewer if that is not known.
// On a transactional topic, it has also passed the unsampled offsets, each of which may be a record or a marker.
func (s *topicStudy) measure(positions map[offsetmap.TopicPartition]offsetmap.Position) (passed, unsampled int64) {
	for _, log := range s.logs {
		position, listed := positions[s.inMetrics(log.Partition)]
		if !listed {
			continue
		}
		next, known := position.Next.Value()
		first, located := s.sinceStart[log.Partition]
		s.Backlog += max(log.High-max(next, log.Start), 0)
		if !known && log.Start < log.High {
			s.Unread = append(s.Unread, log.Partition)
			s.quiet = s.quiet || !located || first.Offset >= log.High
		}
		if located && s.Transactional {
			unsampled += max(next-max(first.Offset, log.High), 0)
		} else if located {
			passed += max(next-first.Offset, 0)
		}
	}
	if !s.Transactional || s.sinceStart == nil {
		return passed, 0
	}
	for _, r := range s.originals.Records { // markers and aborted records have offsets too, so only the sample counts
		next, _ := positions[s.inMetrics(r.Partition)].Next.Value()
		isRead := !r.Aborted || s.copiesAborted
		first, located := s.sinceStart[r.Partition] // a partition may have been added since
		if located && isRead && first.Offset <= r.Offset && r.Offset < min(next, s.logs[r.Partition].High) {
			passed++
		}
	}
	return passed, unsampled
}

func (s *topicStudy) inMetrics(partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: inMetrics(s.Source), Partition: partition}
}

// findUnread sets [Topic.UnreadBelow]. onlyNewer means that the job has read no record that is older than the job.
func (s *topicStudy) findUnread(job *flinkJob, onlyNewer bool) {
	for _, log := range s.logs {
		unread := onlyNewer || job.idle[s.inMetrics(log.Partition)]
		if first := s.sinceStart[log.Partition].Offset; unread && first > log.Start {
			if s.UnreadBelow == nil {
				s.UnreadBelow = map[int32]int64{}
			}
			s.UnreadBelow[log.Partition] = first
		}
	}
}

// mayPrecedeJob reports whether a restart without state may have skipped some consecutive records. A
// job takes a while to start, and a restart leaves one gap in a partition.
func (s *topicStudy) mayPrecedeJob(gap []*sample.Record) bool {
	first, last := gap[0], gap[len(gap)-1]
	isSecond := slices.ContainsFunc(s.oldGaps, func(old sample.Span) bool { return old.Partition == first.Partition })
	return first.Time < s.jobStart && last.Time < s.jobStart+youngJob.Milliseconds() && !isSecond
}

// judgeOldGaps reports the records without a copy that are older than the job.
func (r *Result) judgeOldGaps(s *topicStudy) {
	if len(s.oldGaps) == 0 {
		return
	}
	text := fmt.Sprintf("Records of topic %s that are older than the job have no copy: %s.", s.Source, listOffsets(s.oldGaps))
	if !slices.ContainsFunc(s.oldGaps, func(gap sample.Span) bool { return gap.From >= s.UnreadBelow[gap.Partition] }) {
		r.note("%s The job did not read these records, and MirrorMaker 2 will not copy them either.", text)
		return
	}
	text += " A restart without state may have skipped them, or the job filters records."
	const fix = "Check in the job's code that the job copies every record. If so, waive flink/not-a-copy. MirrorMaker 2 will not copy these records."
	if s.partial {
		r.decide(s.Source, fix, "%s The target may also have deleted the copies.", text)
		return
	}
	r.needDecision(Reason{Topic: s.Source, Text: text, Fix: fix, Check: checkid.FlinkNotACopy, Scope: s.Source})
}

// judgeUnread reports the partitions for which a savepoint may have no offset yet.
func (r *Result) judgeUnread(s *topicStudy, job *flinkJob) {
	if len(s.Unread) == 0 {
		return
	}
	text := fmt.Sprintf("The job has not read %s %s of topic %s yet, although there are records. The cutover needs an offset for every such partition.",
		english.Agree(len(s.Unread), "partition", "partitions"), english.List(s.Unread, 5), s.Source)
	const wait = "Keep the job running until it has read a record from each of them. " +
		"A job that started at the latest offsets reads only new records, so produce one to a quiet partition."
	// Before Flink 1.18, the state has the marker "latest" in place of the offset at which the job started.
	keepsMarker := s.quiet && flinkrest.Server{FlinkVersion: r.FlinkVersion}.Before(1, 18)
	if time.Since(job.Start) <= youngJob && !keepsMarker { // its metrics may only be behind
		r.note("%s %s", text, wait)
		return
	}
	r.decide(s.Source, wait, "%s", text)
}

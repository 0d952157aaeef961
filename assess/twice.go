package assess

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// This file finds a second job that makes the same copy.

// leastRepeats is how many of the newest records must be on the target twice. A producer's retry can duplicate one.
const leastRepeats = 3

// producerMetric matches the metrics of a Kafka sink.
var producerMetric = regexp.MustCompile(`\.KafkaProducer\.`)

// repeats describes the originals that have several copies.
type repeats struct {
	// newestTwice is the newest copied original, if the newest ones have several copies in the target topic repeatedIn.
	newestTwice *sample.Record
	repeatedIn  string
	// alternating means that the order of the copies is that of two copiers.
	alternating bool
	// hasRepeats means that any original has several copies.
	hasRepeats bool
}

// findRepeatsInCandidates looks for a second copier although the target topic is not certain.
func (s *topicStudy) findRepeatsInCandidates(ctx context.Context) {
	for _, candidate := range s.Candidates {
		trial := *s
		trial.Target = candidate
		if trial.compareCopies(ctx) == nil && trial.newestTwice != nil {
			s.repeats = trial.repeats
		}
	}
}

// findRepeats notes which originals have more than one copy. A restart repeats a whole run of
// records, as in ABCABC. Two copiers take turns, as in AABCBC.
func (s *topicStudy) findRepeats(matches []sample.Match) {
	var repeated []*sample.Record
	var newestSingle int64
	// The offset of the previous original's last copy, by source and target partition.
	previous := map[[2]int32]int64{}
	for _, m := range matches {
		r := m.Original
		if !m.Unique || len(m.Candidates) == 0 || r.Value == 0 || r.Aborted {
			continue
		}
		// An older candidate is the copy of an earlier record with the same value, unless all of them are older.
		copies := collect.Without(m.Candidates, func(c *sample.Record) bool { return c.Time < r.Time })
		if len(copies) == 0 {
			copies = m.Candidates
		}
		first, last := copies[0], copies[len(copies)-1]
		if first == last {
			clear(previous)
			if s.hasRead(r) {
				newestSingle = max(newestSingle, r.Time)
			}
			continue
		}
		repeated = append(repeated, r)
		if route := [2]int32{r.Partition, first.Partition}; first.Partition == last.Partition {
			offset, follows := previous[route]
			if follows && offset < first.Offset {
				s.alternating = true
			}
			previous[route] = last.Offset
		}
	}
	s.hasRepeats = len(repeated) > 0
	repeated = slices.DeleteFunc(repeated, func(r *sample.Record) bool { return r.Time < newestSingle })
	if len(repeated) >= leastRepeats {
		s.newestTwice = slices.MaxFunc(repeated, sample.ByTime)
		s.repeatedIn = s.Target
	}
}

// findReaders names the other running jobs whose metrics show a partition of the topic. It leaves
// out a job that cannot be read.
func (s *topicStudy) findReaders(ctx context.Context, job *flinkJob) {
	isOfTopic := func(metric string) bool {
		match := offsetMetric.FindStringSubmatch(metric)
		return match != nil && match[2] == inMetrics(s.Source)
	}
	jobs, _ := job.flink.Jobs(ctx)
	deadline := time.Now().Add(metricsWait)
	for _, other := range jobs {
		if other.ID == job.ID || other.State.Ended() {
			continue
		}
		metrics := awaitMetricNames(ctx, job.flink, other, deadline)
		if slices.ContainsFunc(metrics, isOfTopic) {
			s.readers = append(s.readers, fmt.Sprintf("%q (%s)", other.Name, other.ID))
			s.readerProduces = s.readerProduces || slices.ContainsFunc(metrics, producerMetric.MatchString)
		}
	}
}

// awaitMetricNames returns the names of a job's metrics. Flink's cache may predate the first
// records of a job that has just started, so it waits for such a job's offsets until the deadline.
func awaitMetricNames(ctx context.Context, flink Flink, job flinkrest.JobSummary, deadline time.Time) []string {
	details, err := flink.Job(ctx, job.ID)
	if err != nil {
		return nil
	}
	for {
		var metrics []string
		for _, v := range details.Vertices {
			names, _ := flink.MetricNames(ctx, job.ID, v.ID)
			metrics = append(metrics, names...)
		}
		complete := time.Since(job.Start) > youngJob || slices.ContainsFunc(metrics, offsetMetric.MatchString)
		if complete || time.Now().After(deadline) || ctxtime.Sleep(ctx, metricsPoll) != nil {
			return metrics
		}
	}
}

// judgeSecondCopier adds a reason if something else makes the same copy, and reports whether it did.
func (r *Result) judgeSecondCopier(s *topicStudy, job *flinkJob) bool {
	if s.newestTwice == nil {
		return false
	}
	restartsKnown := !job.lastStart.IsZero()
	afterLastStart := restartsKnown && s.newestTwice.Time > job.lastStart.UnixMilli()
	readerMayCopy := s.readerProduces || len(s.readers) > 0 && !restartsKnown
	if !s.alternating && !afterLastStart && !readerMayCopy {
		return false
	}
	who := "A restart of the job does not explain that, so a second job or replicator seems to make the same copy. It may run on another cluster."
	if len(s.readers) > 0 {
		who = "A second job seems to make the same copy. These running jobs also read that topic: " + english.List(s.readers, 3) + "."
	}
	// A cutover would halt after the stop while the second copier runs. On a topic that has long been quiet,
	// the records cannot show that it has ended.
	active := time.Since(time.UnixMilli(s.newestTwice.Time)) < recent
	fix := "Stop the second copier, and check again when the job has copied a new record. Flink's metrics can take 10 seconds to show that."
	if !active {
		fix += " If there is no second copier any more, waive target/other-writers."
	}
	r.needDecision(Reason{
		Topic: s.Source, Check: checkid.TargetOtherWriters, Scope: s.repeatedIn + sharing.Twice, Unwaivable: active, Fix: fix,
		Text: fmt.Sprintf("The latest records of topic %s are on the target twice. %s", s.Source, who),
	})
	return true
}

// describeOrigin sets the fields that tell a second copier from a job that reads another cluster's topic of the same name.
func (s *topicStudy) describeOrigin(job *flinkJob) {
	hasRead := func(log peek.Log) bool { return s.next[log.Partition] > 0 && !job.idle[s.inMetrics(log.Partition)] }
	isBeforeStart := func(log peek.Log) bool { return hasRead(log) && s.next[log.Partition] < log.Start }
	readsOnlyDeleted := len(s.originals.Records) == 0 && slices.ContainsFunc(s.logs, isBeforeStart)
	_, misfit := errors.AsType[misfitError](s.err)
	s.OnOtherCluster = misfit || readsOnlyDeleted
	s.CopiedOnce = s.err == nil && s.found > 0 && !s.hasRepeats && slices.ContainsFunc(s.logs, hasRead)
}

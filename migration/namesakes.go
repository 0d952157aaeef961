package migration

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file tells a restart of the job from another job that has the same name.

// dropOtherJobs removes the jobs with the same name that are known not to be runs of the migration's job.
// done is the journal's last completed stop, or nil.
func (m *Migration) dropOtherJobs(ctx context.Context, e *flinkrest.Evidence, done *journal.Entry) {
	// Before Flink 1.16, every application with high availability has the same job id, and YARN reuses ports.
	listed := valueOf(e.Job)
	if done != nil && listed.State.Alive() && string(listed.ID) == done.Stop.Job && m.isOtherJob(ctx, listed) {
		*e = stoppedJob(done).Evidence(e.From, e.At)
	}
	sameName := valueOf(e.Namesakes)
	if len(sameName) == 0 {
		return
	}
	job := valueOf(e.Job)
	end := valueOf(job.End)
	stop := m.readJournal(ctx).StopRequest
	e.Namesakes = offsetmap.Known(collect.Without(sameName, func(other flinkrest.JobSummary) bool {
		// The checks before the stop have judged such a job, which may have no metrics now. The end is
		// compared too, because only that time is from Flink's clock.
		judged := stop != nil && stop.Stop.Job == string(job.ID) && other.Start.Before(stop.At) && other.Start.Before(end)
		return judged || m.isOtherJob(ctx, other)
	}))
}

// isOtherJob reports whether the metrics of a running job show Kafka partitions, and none of the migration's topics.
// Neither its port nor its YARN application tells a job from a restart of the old one.
func (m *Migration) isOtherJob(ctx context.Context, other flinkrest.JobSummary) bool {
	server, hasMetrics := m.flink.(assess.Flink)
	if !hasMetrics || other.State.Ended() || len(m.topics) == 0 {
		return false
	}
	var metrics strings.Builder
	hasOffsets := false
	// The first request only makes Flink refresh its metrics.
	_ = m.poll(ctx, 250*time.Millisecond, 2*time.Second, func() (bool, error) {
		job, err := server.Job(ctx, other.ID)
		if err != nil {
			return true, err
		}
		for _, v := range job.Vertices {
			names, err := server.MetricNames(ctx, other.ID, v.ID)
			if err != nil {
				return true, err
			}
			metrics.WriteString(strings.Join(names, " "))
		}
		hasOffsets = strings.Contains(metrics.String(), ".currentOffset")
		return hasOffsets, nil
	})
	return hasOffsets && !slices.ContainsFunc(m.topics, func(topic string) bool {
		return strings.Contains(metrics.String(), ".topic."+strings.ReplaceAll(topic, ".", "_")+".partition.")
	})
}

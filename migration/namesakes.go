package migration

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file finds a restart of the job, and tells it from another job that has the same name.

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
	past := m.readJournal(ctx)
	stop := past.StopRequest
	e.Namesakes = offsetmap.Known(collect.Without(sameName, func(other flinkrest.JobSummary) bool {
		// The checks before the stop have judged such a job, which may have no metrics now. The end is
		// compared too, because only that time is from Flink's clock.
		judged := stop != nil && stop.Stop.Job == string(job.ID) && other.Start.Before(stop.At) && other.Start.Before(end)
		return judged || slices.Contains(past.Sample.OtherJobs, string(other.ID)) || m.isOtherJob(ctx, other)
	}))
}

// isOtherJob reports whether the metrics of a running job show Kafka partitions, and none of the migration's topics on its source.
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
	if !hasOffsets {
		return false
	}
	readsSameNames := slices.ContainsFunc(m.topics, func(topic string) bool {
		return strings.Contains(metrics.String(), ".topic."+strings.ReplaceAll(topic, ".", "_")+".partition.")
	})
	return !readsSameNames || m.isOtherRegion(ctx, other)
}

// jobName returns the name of the old job, or else its id.
func (m *Migration) jobName(past *history.View) string {
	if m.partOfJob {
		return ""
	}
	if past.Stop != nil && past.Stop.Stop.Name != "" {
		return past.Stop.Stop.Name
	}
	return cmp.Or(m.flinkJob.Name, string(m.flinkJob.ID), m.operatorName())
}

// operatorName stands for a job that only its resource names.
func (m *Migration) operatorName() string {
	if m.operator == nil {
		return ""
	}
	return m.operator.Ref.String()
}

// silentFlink limits the wait for a Flink cluster that may be gone.
const silentFlink = 3 * time.Second

// impatientFlink does not wait long for a cluster that may be gone.
type impatientFlink struct{ preflight.Flink }

func (f impatientFlink) Evidence(ctx context.Context, job flinkrest.Job) (flinkrest.Evidence, error) {
	ctx, cancel := context.WithTimeout(restapi.WithoutRetries(ctx), silentFlink)
	defer cancel()
	return f.Flink.Evidence(ctx, job)
}

// jobsNamed returns the ids of the running jobs that may be the old one, given its name or its id.
// Its cluster may be gone for good, so silence counts as no job.
func (m *Migration) jobsNamed(ctx context.Context, name string, orStarting bool, isOther func(id string) bool) (ids []string) {
	jobs := m.shared().Jobs
	server, canList := m.flink.(jobManager)
	switch {
	case m.operator != nil, m.flink != nil && !canList: // a resource can show a restart too
		evidence, _ := impatientFlink{m.flinkServer()}.Evidence(ctx, m.flinkJob)
		for _, job := range valueOf(evidence.Running()) {
			ids = append(ids, string(job.ID))
		}
		if owner := evidence.Owner; orStarting && len(ids) == 0 && owner != nil {
			if state, known := owner.State.Get(); known && !state.Suspended {
				ids = []string{owner.Resource}
			}
		}
		return slices.DeleteFunc(ids, isOther)
	case canList && m.shared().Listing == nil: // the evidence about a job that has just ended would wait for Flink's cache
		listing, cancel := context.WithTimeout(restapi.WithoutRetries(ctx), silentFlink)
		defer cancel()
		jobs, _ = server.Jobs(listing)
	}
	if i := slices.IndexFunc(jobs, func(job flinkrest.JobSummary) bool { return string(job.ID) == name }); i >= 0 {
		name = jobs[i].Name
	}
	for _, job := range jobs {
		if job.Name == name && job.State.Alive() && !isOther(string(job.ID)) && !m.isOtherJob(ctx, job) {
			ids = append(ids, string(job.ID))
		}
	}
	return ids
}

// howToStop says how a person stops a restarted job for good.
func (m *Migration) howToStop(ctx context.Context, id string) string {
	if m.operator == nil && len(sharedTargets(m.connectorConfig, m.topics, m.service.Waivers)) > 0 {
		return "if job " + id + " reads another cluster, waive flink/namesake-running for that id; otherwise cancel it"
	}
	if m.operator == nil {
		return "cancel job " + id
	}
	stop := fmt.Sprintf("suspend %s and remove its JobManager", m.operator.Ref) // that would run a canceled job again
	if state, err := m.operator.State(ctx); err == nil {
		stop += " with `" + state.SuspendCommand + "`"
	}
	return stop
}

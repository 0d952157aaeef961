package migration

import (
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/stage"
)

// This file holds the parts of a status that say whether records are being copied.

// fillOverview fills in the fields that a line about the migration needs. Only a caller with files has asked Flink first.
func (r *statusReading) fillOverview(s *Status, files *stage.Files) {
	status := valueOf(r.facts.Status)
	s.ConnectorState = string(status.Connector.State)
	s.Tasks = map[string]int{}
	for _, task := range status.Tasks {
		s.Tasks[string(task.State)]++
	}
	s.Topics = r.topics
	s.Down = r.m.servers.Down
	if r.plan != nil {
		if last := r.past.Plan(r.plan.Digest).Proofs.Last; last != nil {
			s.LastProof = last.ProofOutcome()
			s.LastProofAt = last.At
		}
	} else if err := r.m.servers.FlinkErr; err != nil && r.past.IdleSince.IsZero() && !files.StopAttested { // after the stop, the cluster may be removed
		s.Down = append(slices.Clip(s.Down), err.Error())
	}
	switch mirrors := s.Tasks[string(connectrest.StateRunning)] > 0; {
	case mirrors && r.JobRuns:
		s.Copying = "both"
	case mirrors:
		s.Copying = "mirrormaker2"
	case r.JobRuns:
		s.Copying = "flink"
	case s.NotCopyingSince != nil, r.replaced && r.Connector.Err() == nil:
		s.Copying = "nothing"
	default: // the job may run with another id, or on another cluster
		s.Copying = "unknown"
	}
}

// jobIsListed reports whether Flink's first answer has the job, or one with its name, as alive.
func (r *statusReading) jobIsListed(ctx context.Context) bool {
	job := r.m.selectedJob(ctx)
	if stop := r.past.Stop; stop != nil {
		job.Name = stop.Stop.Name
	}
	return slices.ContainsFunc(r.m.servers.Jobs, func(j flinkrest.JobSummary) bool {
		same := j.ID == job.ID || j.Name == job.Name
		return same && j.State.Alive()
	})
}

// jobIsGone reports whether Flink's first answer makes it needless to ask about a job that was replaced.
func (r *statusReading) jobIsGone(ctx context.Context) bool {
	if r.m.operator != nil { // its resource can show a restart too
		return false
	}
	listSuffices := r.m.servers.Connector != nil && r.past.Stop != nil // the journal has the job's name
	return r.m.servers.FlinkErr != nil || listSuffices && !r.jobIsListed(ctx)
}

// allTopics lists a cluster's topics, unless they are known.
func allTopics(ctx context.Context, c Cluster, known kafkaread.Cluster) (kafkaread.Cluster, error) {
	if known.Topics != nil {
		return known, nil
	}
	return kafkaread.Topics(ctx, c.Admin)
}

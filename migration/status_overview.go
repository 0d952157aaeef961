package migration

import (
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
)

// This file holds the parts of a status that say whether records are being copied.

// fillOverview fills in the fields that a line about the migration needs. Only a caller with files has asked Flink first.
func (r *statusReading) fillOverview(s *Status, files *stage.Files) {
	s.setTasks(valueOf(r.facts.Status))
	s.Down = r.m.shared().Down
	if r.unread != nil && r.m.hasStateTopic() {
		s.Down = []string{r.unread.Error()}
	} else if r.unread != nil {
		s.Why = append(s.Why, r.unread.Error())
	}
	if err := r.m.shared().FlinkErr; r.plan == nil && err != nil && r.past.IdleSince.IsZero() && !files.StopAttested { // after the stop, the cluster may be removed
		s.Down = append(slices.Clip(s.Down), err.Error())
	}
	switch mirrors := s.Tasks[string(connectrest.StateRunning)] > 0; {
	case mirrors && r.JobRuns:
		s.Copying = "both"
	case mirrors:
		s.Copying = "mirrormaker2"
	case r.JobRuns:
		s.Copying = "flink"
	case s.NotCopyingSince != nil:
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
	return slices.ContainsFunc(r.m.shared().Jobs, func(j flinkrest.JobSummary) bool {
		same := j.ID == job.ID || j.Name == job.Name
		return same && j.State.Alive()
	})
}

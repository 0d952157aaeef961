package preflight

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// AgainstPlan repeats the checks of the old job before a plan starts, and returns the blocking
// findings, unsorted. Above all, it reports a Flink job that was restarted after planning.
//
// Flink may have forgotten the job since planning. That is not a finding if Flink reported the
// same job for the plan, the same job name is configured, and no job with that name is running.
// If the plan used Flink's REST API, it is a finding that no job, or another job, is configured now.
//
// For a plan made from a previous replicator other than Flink, AgainstPlan checks that
// this replicator is still stopped. It also reports a connector that reads from a cluster
// other than the source.
func (f Facts) AgainstPlan(plan *offsetmap.Plan) []offsetmap.Finding {
	return append(f.recheckWith(plan, standstillChecks), f.otherSource()...)
}

// recheckWith runs the Flink checks, or the given checks if the plan is from a predecessor.
func (f Facts) recheckWith(plan *offsetmap.Plan, standstill judges) []offsetmap.Finding {
	q := Question{Origin: offsetmap.FromGroup, Attestations: plan.Body.Attestations}
	if s := plan.Body.Savepoint; s != nil {
		q.Origin = offsetmap.FromSavepoint
		q.Location = s.Location
		q.CheckpointID = s.CheckpointID
	}
	checks := flinkJobChecks
	if plan.Body.Predecessor != nil {
		q, checks = predecessorQuestion(plan), standstill
	}
	return blocking(checks.run(&Case{Facts: f, Question: q, plannedJob: plannedJobOf(plan)}))
}

// blocking removes the findings that do not block.
func blocking(findings []offsetmap.Finding) []offsetmap.Finding {
	return slices.DeleteFunc(findings, func(f offsetmap.Finding) bool { return f.Severity != offsetmap.Block })
}

// JobRuns reports whether a finding says that the Flink job or another previous
// replicator is running.
func JobRuns(f offsetmap.Finding) bool {
	return slices.Contains([]string{checkid.FlinkJobRunning, checkid.FlinkNamesakeRunning, checkid.PredecessorRunning}, f.Check) && f.Severity == offsetmap.Block && !f.Unmade
}

// plannedJob describes what Flink reported when a plan was made. The zero value means no plan.
type plannedJob struct {
	at time.Time
	// job is the job that Flink reported, and said is the plan's finding about it. Both are
	// empty if Flink reported no job.
	job         flinkrest.JobID
	findingText string
}

func plannedJobOf(plan *offsetmap.Plan) plannedJob {
	p := plannedJob{at: plan.Body.CreatedAt.Time}
	for _, f := range plan.Body.Findings {
		if f.Check == checkid.FlinkJobEvidence {
			p.job = flinkrest.JobID(f.Scope)
			p.findingText = f.Detail
		}
	}
	return p
}

// hasID reports whether the id matches the plan's job, if both ids are known.
func (p plannedJob) hasID(id flinkrest.JobID) bool {
	return p.job == "" || id == "" || strings.EqualFold(string(id), string(p.job))
}

// hasName reports whether the name, if there is one, matches the plan's job. A plan stores
// the name only in the finding about what Flink reported.
func (p plannedJob) hasName(name string) bool {
	return name == "" || strings.Contains(p.findingText, jobFindingPrefix(p.job, name))
}

// jobFindingPrefix returns the start of the finding about a job. It includes the closing quote, so that
// a name cannot match a longer name. Stored plans contain this text: do not reword it.
func jobFindingPrefix(id flinkrest.JobID, name string) string {
	return fmt.Sprintf("says of %s: ", describeJob(flinkrest.JobSummary{ID: id, Name: name}))
}

// AgainstWave returns the findings that forbid resuming a connector that has run before. Flink
// may have forgotten the old job long ago. AgainstWave therefore reports only an old replicator
// that is running, may be running or has run since the plan, and a connector that reads from
// a cluster other than the source.
func (f Facts) AgainstWave(plan *offsetmap.Plan) []offsetmap.Finding {
	checks := join(standstillChecks, judges{checkid.ContinuePredecessorMoved: ofPredecessor(movedSinceWave)})
	against := slices.DeleteFunc(f.recheckWith(plan, checks), func(found offsetmap.Finding) bool {
		return found.Check != checkid.ContinuePredecessorMoved && !JobRuns(found) && !found.Unmade
	})
	return append(against, f.otherSource()...)
}

// movedSinceWave reports changed predecessor offsets. The findings can be waived, because a
// started plan cannot be replaced and a stopped group's offsets expire. An offset that still
// exists is waived only by its value, so that waiving an expiry does not cover a later run.
func movedSinceWave(c *Case, now predecessor.Reading, r *Reporter) {
	for tp, m := range c.predecessorMoves(now) {
		if m.to.IsNone() {
			r.Block(tp.String(), "%s", m)
			continue
		}
		r.report(offsetmap.Block, tp.String()+":"+m.to.String(), "%s", m).Acceptable = offsetmap.Exact
	}
}

package preflight

import (
	"cmp"
	"fmt"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// owner returns the job's owner, or nil. The state is the zero value unless the migration names the resource.
func (f Facts) owner() (owner *flinkrest.Owner, state flinkrest.OwnerState, known bool) {
	e := valueOf(f.Flink)
	if e.Owner != nil {
		state, known = e.Owner.State.Get()
	}
	return e.Owner, state, known
}

func judgeOperator(c *Case, r *Reporter) {
	owner, state, known := c.Facts.owner()
	waived := c.Question.hasWaiver(checkid.FlinkOperator)
	starting := !c.plannedJob.at.IsZero()
	stillRuns := c.beforeStop != nil && c.beforeStop.Facts.job().State.Alive()
	canRefuse := waived || stillRuns
	switch {
	case owner == nil:
	case owner.State.IsAbsent() && canRefuse:
		r.Block(owner.Resource, "the Flink Kubernetes Operator runs the job's cluster, and would start the job again after the stop; the resource is %s",
			owner.Resource)
	case owner.State.IsAbsent(): // to refuse now would only prolong the pause
		r.Warn(owner.Resource, "the Flink Kubernetes Operator runs the job's cluster, and can start the job again: delete %s, or name it in flink.resource",
			owner.Resource)
	case !known:
		r.Unmade(owner.Resource, owner.State.Err())
	case starting && state.Suspended && state.JobManagerStays:
		r.Block(owner.Resource, "%s is suspended, but the next pod of its JobManager could run the job again; remove the JobManager: %s",
			owner.Resource, state.SuspendCommand)
	case state.GitOps != "":
		r.Warn(owner.Resource, "%s owns %s, and would run the job again: turn off its sync before the cutover, and afterwards make this change in its source: %s",
			state.GitOps, owner.Resource, state.SuspendCommand)
	}
}

// ownerRunsJob reports a job that its operator runs or will run, whatever Flink's REST API says.
func ownerRunsJob(c *Case, r *Reporter) bool {
	owner, state, known := c.Facts.owner()
	job := c.Facts.job()
	scope := cmp.Or(string(job.ID), string(c.plannedJob.job))
	switch {
	case !known:
		return false
	case !state.Suspended:
		r.Block(scope, "the state of %s is running, so the operator runs the job; suspend it: %s", owner.Resource, state.SuspendCommand)
	case job.State.Alive():
		r.Block(scope, "%s is suspended, but its JobManager runs job %s; remove the JobManager: %s",
			owner.Resource, describeJob(job), state.SuspendCommand)
	default:
		return false
	}
	return true
}

// observeNoRestart attests that nothing restarts the job, if the operator alone decides that. Other checks
// require that the resource is suspended, and that its JobManager is removed.
func (f Facts) observeNoRestart(a *offsetmap.Attestations) {
	if owner, state, known := f.owner(); known && state.GitOps == "" {
		observe(&a.AutoRestartOff, true, fmt.Sprintf("the job is suspended through %s, which no GitOps tool owns", owner.Resource))
	}
}

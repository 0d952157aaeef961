package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/kube/flinkoperator"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file holds what differs for a job that the Flink Kubernetes Operator owns.

// WithFlinkOperator names the resource that owns the job of [WithFlink], whose job may then be left empty.
// [Migration.Cutover] suspends the job through the resource, unless it has a [Stopper], and has the
// JobManager removed. Unless a GitOps tool owns the resource, the attestation AutoRestartOff is observed.
// By default, a cutover refuses a job whose cluster looks like the operator's.
func WithFlinkOperator(job *flinkoperator.Job) Option { return func(m *Migration) { m.operator = job } }

// ResumeCommand returns the command with which a person restarts the stopped job from a savepoint. With
// [WithFlinkOperator], it is [flinkoperator.Job.ResumeCommand], and an empty savepoint starts the job without state.
func (m *Migration) ResumeCommand(ctx context.Context, savepoint string) string {
	if m.operator != nil {
		return m.operator.ResumeCommand(ctx, withoutUser(savepoint))
	}
	return flinkRun(savepoint)
}

func flinkRun(savepoint string) string {
	return fmt.Sprintf("flink run --fromSavepoint %s JOB.jar", escape.Argument(withoutUser(savepoint)))
}

// ownedEvidence returns what Flink and the resource say about the job. stop is the journal's last
// completed stop, or nil.
func (m *Migration) ownedEvidence(ctx context.Context, job flinkrest.Job, stop *journal.Entry) (flinkrest.Evidence, error) {
	state, err := m.operator.State(ctx)
	if errors.Is(err, kube.ErrNotFound) && stop != nil { // it has been cleaned up
		state.Suspended, err = true, nil
	}
	if stop != nil && state.Savepoint != "" && !sameLocation(stop.Stop.Savepoint, state.Savepoint) {
		stop = nil // the job has run and was suspended again since
	}
	switch mayBeSuspended := err != nil || state.Suspended; {
	case job != flinkrest.Job{}:
	case mayBeSuspended && isStopOf(stop, job):
		job = jobOf(stop.Stop)
	default:
		job = state.Job
	}
	var e flinkrest.Evidence
	resource := m.operator.Ref.String()
	switch {
	case job.Check() != nil:
		return e, cmp.Or(err, fmt.Errorf("%s has no job yet", resource))
	case state.JobManagerGone && isStopOf(stop, job):
		e = stoppedJob(stop).Evidence(resource, m.now())
	case state.JobManagerGone && state.Savepoint != "": // it was suspended without a cutover
		e = flinkrest.Stopped{
			Job:       flinkrest.JobSummary{ID: state.Job.ID, Name: job.Name, State: flinkrest.Finished},
			Server:    flinkrest.Server{Kind: flinkrest.JobManager},
			Savepoint: state.Savepoint,
		}.Evidence(resource, m.now())
		e.Vertices = offsetmap.NotKnown[[]flinkrest.Vertex](errJobManagerRemoved)
	default:
		asking, cancel := m.untilRemoval(ctx, state)
		defer cancel()
		var invalid error
		e, invalid = m.askFlink(asking, job, stop)
		isGone := errors.Is(context.Cause(asking), errJobManagerRemoved)
		if isBeingRemoved := state.Savepoint != "" && !state.JobManagerStays; isBeingRemoved && hasUnknownHost(e) {
			isGone = m.awaitRemoval(ctx)
		}
		if isGone {
			return m.ownedEvidence(ctx, job, stop)
		}
		if invalid != nil {
			return e, invalid
		}
	}
	e.Owner = &flinkrest.Owner{Resource: resource, State: factOf(state.OwnerState, err)}
	return e, nil
}

var errJobManagerRemoved = errors.New("the JobManager has been removed")

// untilRemoval returns a context that ends when the operator has removed the JobManager of a job that
// it has suspended with a savepoint. That can happen between two requests, and no retry would succeed.
func (m *Migration) untilRemoval(ctx context.Context, state flinkoperator.State) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	if state.Savepoint != "" {
		watching.Go(func() {
			if m.awaitRemoval(ctx) {
				cancel(errJobManagerRemoved)
			}
		})
	}
	return ctx, func() {
		cancel(nil)
		watching.Wait()
	}
}

// awaitRemoval waits for the operator to remove the JobManager, and reports whether it has.
func (m *Migration) awaitRemoval(ctx context.Context) bool {
	_ = m.operator.AwaitRemoval(ctx) // it also returns for other reasons, so the state decides
	now, _ := m.operator.State(ctx)
	return now.JobManagerGone
}

// hasUnknownHost reports whether the JobManager's DNS name was not found. The client hardly retries such a
// request, and the JobManager's Service can be deleted long before the resource says so.
func hasUnknownHost(e flinkrest.Evidence) bool {
	dns, failed := errors.AsType[*net.DNSError](errors.Join(e.Server.Err(), e.Job.Err(), e.Namesakes.Err(), e.Vertices.Err(), e.Checkpoints.Err()))
	return failed && dns.IsNotFound
}

// jobComesFromOperator reports whether only the resource names the job.
func (m *Migration) jobComesFromOperator() bool {
	return m.operator != nil && m.flinkJob == flinkrest.Job{}
}

// selectedJob returns the job of [WithFlink], or else the one that the resource has.
func (m *Migration) selectedJob(ctx context.Context) flinkrest.Job {
	if !m.jobComesFromOperator() {
		return m.flinkJob
	}
	state, _ := m.operator.State(ctx) // flink/operator reports a failure
	return state.Job
}

// checkSuspend refuses a job that its operator cannot suspend.
func (c *cutover) checkSuspend(ctx context.Context) error {
	if c.m.operator == nil {
		return nil
	}
	if err := c.m.operator.CheckSuspend(ctx, c.prior.job.ID, c.m.clusterConfig(ctx)); err != nil {
		return hint.Blockedf("the job keeps running, because it cannot be suspended: %w", err)
	}
	return nil
}

// adoptSuspend records a suspend that was made without a cutover, if Flink confirms it. The journal then
// knows the job after its JobManager has been removed.
func (c *cutover) adoptSuspend(ctx context.Context, past *history.View) error {
	m := c.m
	if m.operator == nil || past.StopOf(c.Savepoint) != nil {
		return nil
	}
	e, _ := m.flinkServer().Evidence(ctx, m.flinkJob) // the plan's checks report whatever is unknown
	if e.Vertices.Err() != nil || !sameLocation(pathOf(e.StoppedWithSavepoint()), c.Savepoint) {
		return nil //nolint:nilerr // see above
	}
	stop := m.describeStop(ctx, e)
	stop.Savepoint = withoutUser(c.Savepoint)
	return m.record(ctx, journal.Entry{Act: journal.OpStopJob, Stop: stop}, nil)
}

// startWithoutJobManager is start for a job whose JobManager may have to be removed. The removal takes
// seconds, and is awaited only after the start, so that it does not add to the pause.
func (c *cutover) startWithoutJobManager(ctx context.Context) error {
	if err := c.m.operator.RemoveJobManager(ctx); err != nil {
		return fmt.Errorf("the removal of the JobManager: %w", err)
	}
	if err := c.start(ctx); err != nil || c.Stage != StageStarted {
		return err
	}
	return c.m.operator.AwaitRemoval(ctx)
}

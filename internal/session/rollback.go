package session

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ErrNoSavepoint refuses a rollback method before anything is changed.
var ErrNoSavepoint = errors.New("the plan was made from a consumer group, so the job's savepoint is not known")

// ErrNeverRan means that a rollback is complete, and has no offsets to give to Flink.
var ErrNeverRan = errors.New("the connector never ran, so there are no rollback offsets")

// PlannedSavepoint returns the directory of the savepoint that a plan was made from, or words for it if the plan names none.
func PlannedSavepoint(plan *offsetmap.Plan) string {
	if plan.Body.Savepoint == nil {
		return "the one it was stopped with"
	}
	return strings.TrimSuffix(plan.Body.Savepoint.Location, "/_metadata")
}

// ReportedSavepoint returns the savepoint of a plan that has one, as the stop reported it, or "" if the journal
// does not record that stop. If it does, the savepoint in the migration file only served for the draft.
func (s *Session) ReportedSavepoint(plan *offsetmap.Plan) string {
	if e := History(s.Dir).AnyStopOf(plan.Body.Savepoint.Location); e != nil {
		return e.Stop.Savepoint
	}
	return ""
}

// WithoutPlan explains why there is no rollback without a plan. Unless the journal shows that none
// was made, the plan or its directory may be lost, and a new plan would not help.
func (s *Session) WithoutPlan(ctx context.Context, err error) error {
	if past := History(s.Dir); len(past.Entries) > 0 && past.LastOfPlan == nil {
		err = beforePlan(past)
		if stopped, ok := errors.AsType[*migration.StoppedError](err); ok && s.Operator != nil {
			stopped.Resume = s.Steps.ResumeCommand(ctx, stopped.Savepoint)
		}
		return hint.Next(hint.Blocked(err), "{run:status}")
	}
	err = restapi.WithText(err, "the state directory "+s.Dir+" has no plan")
	stop := ", set connector.state to stopped, and update it"
	if s.Connector.Resource != "" {
		stop = ", set its state to stopped in " + s.Connector.Resource
	}
	return hint.Blockedf("%w; if a cutover was begun, a rollback needs the state.dir in which the plan was made: roll back on that machine, or copy the directory here. "+
		"If the directory is lost, stop the connector, wait until it is STOPPED with no tasks, and restore the job from its savepoint. "+
		"That duplicates everything copied since the cutover, and loses nothing that the source still has. To stop the connector%s",
		hint.NoNext(err), stop)
}

// beforePlan says where a cutover that has made no plan has left the job.
func beforePlan(past *history.View) error {
	err := fmt.Errorf("%w, so no offset was written, and there is nothing to roll back", ErrNoPlan)
	switch past.StopState {
	case history.StopDone:
		return &migration.StoppedError{Savepoint: past.Stop.Stop.Savepoint, Err: err}
	case history.JobFailed:
		return &migration.StoppedError{Savepoint: past.Stop.Stop.RestartFrom, Err: err}
	case history.StopPending:
		return hint.Errorf("%w; the Flink job may have stopped: use {run:cutover} without an approval to find its savepoint", err)
	default:
		return err
	}
}

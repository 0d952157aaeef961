package migration

import (
	"context"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file ends a job that has a FlinkKafkaConsumer. Before Flink 1.15, a stop stores current
// offsets. From 1.15 to 1.17, a stop fails, so the job is canceled after a savepoint. From 1.18 on, a stop
// writes the offsets of the previous snapshot, so a savepoint is taken just before it.

// canceler is the part of [*flinkrest.Client] that cancels a job.
type canceler interface {
	Cancel(ctx context.Context, id flinkrest.JobID, application bool) error
	CancelResult(context.Context, flinkrest.JobID) error
}

func hasLegacySource(s *flinkstate.Snapshot) bool {
	return s != nil && slices.ContainsFunc(s.Sources, func(source flinkstate.Source) bool { return source.Kind == flinkstate.FlinkKafkaConsumer })
}

// stopMethod returns how a cutover will end the running job of a request.
func (m *Migration) stopMethod(req planInput, facts preflight.Facts) preflight.StopMethod {
	e := valueOf(facts.Flink)
	server := valueOf(e.Server)
	job := valueOf(e.Job)
	switch _, cancels := m.flink.(canceler); {
	case req.stoppedByOthers || m.flink == nil:
		return preflight.StopByOthers
	case !req.Running || !job.State.Alive() || !cancels || !hasLegacySource(req.Snapshot) || !preflight.StopFails(server):
		return preflight.StopByREST
	case e.Owner != nil: // the operator deploys a canceled job again, so flink/offsets-may-be-stale refuses the job
		return preflight.StopByOthers
	}
	return preflight.StopByCancel
}

// saveLegacyOffsets takes the savepoint that holds the last offsets of a FlinkKafkaConsumer, if the
// job needs one. If the job is to be canceled, it sets stop.CancelAt.
func (c *cutover) saveLegacyOffsets(ctx context.Context) error {
	m, t, stop := c.m, c.trial, c.trial.stop
	if !hasLegacySource(t.snapshot) || (flinkrest.Server{FlinkVersion: stop.FlinkVersion}).Before(1, 15) {
		return nil
	}
	location, err := m.TakeSavepoint(ctx, c.prior.job, c.req.SavepointDir)
	switch method := m.stopMethod(c.trialInput(), t.facts); {
	case method == preflight.StopByOthers: // the draft has allowed for the offsets of the last checkpoint
		return nil
	case err != nil, method == preflight.StopByREST:
		return err
	}
	stop.Directory = ""
	stop.CancelAt = withoutUser(location)
	return c.awaitCancelable(ctx, location)
}

// awaitCancelable waits until the job can be canceled at a savepoint. The location is empty if the job is stopped instead.
func (c *cutover) awaitCancelable(ctx context.Context, location string) error {
	if location == "" {
		return nil
	}
	snapshot, err := c.req.Read(ctx, location)
	if err == nil {
		err = c.m.awaitCommits(ctx, c.commitCheck(ctx, snapshot), c.trial.facts)
	}
	return prefixed("the job keeps running, because it cannot be canceled at savepoint "+withoutUser(location), err)
}

// awaitCommits waits until the sink has committed the transactions of a savepoint. The next
// checkpoint commits them, and a cancellation before it would lose their records.
func (m *Migration) awaitCommits(ctx context.Context, checkCommitted func() error, facts preflight.Facts) error {
	e := valueOf(facts.Flink)
	interval := valueOf(valueOf(e.CheckpointConfig).Interval)
	if checkCommitted() == nil {
		return nil
	}
	m.log.InfoContext(ctx, LogWait, "for", "the job's next checkpoint, which commits the sink's transactions", "duration", interval)
	return m.poll(ctx, 50*time.Millisecond, 2*interval+time.Minute, func() (bool, error) {
		err := checkCommitted()
		return err == nil, err
	})
}

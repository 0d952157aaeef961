package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// A PhasedCutover is a [Migration.Cutover] whose phases the caller runs, so that it can prepare many jobs at
// once and pause one at a time. Call Check, CreateConnector, [ReplaceJob] and Finish, in that order.
// Finish must always be called. After a failure, the later phases do nothing. They also do nothing if the request
// only asks for a draft.
//
// Deprecated: It only joins the packages of this module. Use [Migration.Cutover], or Set of package workspace.
type PhasedCutover struct{ c *cutover }

// PhasedCutover returns the cutover of a request. It does nothing yet.
//
// Deprecated: It only joins the packages of this module. Use [Migration.Cutover], or Set of package workspace.
func (m *Migration) PhasedCutover(req CutoverRequest) *PhasedCutover {
	return &PhasedCutover{m.newCutover(req)}
}

// Check reports whether the job runs. If it does, Check takes a trial savepoint, runs every check, and makes
// the draft or compares the approved one. Otherwise it completes a stop that an earlier cutover has begun.
// The job is then paused, so call [ReplaceJob] without delay.
func (p *PhasedCutover) Check(ctx context.Context) (jobRuns bool, _ error) {
	err := p.c.do(ctx, (*cutover).check)
	return p.c.jobRuns, err
}

// CreateConnector takes the migration's locks, and creates the STOPPED connector while the job runs. A new
// connector causes a rebalance, so do not call it while the Check of another cutover observes the same workers.
func (p *PhasedCutover) CreateConnector(ctx context.Context) error {
	if !p.c.jobRuns || p.c.req.Until == StageDrafted {
		return p.c.err
	}
	return p.c.do(ctx, (*cutover).createBeforeStop)
}

// ReplaceJob stops one job, and starts the connectors that replace it. It needs the cutover of each migration of
// that job. The job is stopped once, and only if all of them are ready. [PhasedCutover.Finish] returns any error.
//
// Deprecated: It only joins the packages of this module. Use [Migration.Cutover], or Set of package workspace.
func ReplaceJob(ctx context.Context, migrations ...*PhasedCutover) {
	var job jobCutovers
	for _, p := range migrations {
		if p.c.req.Until == StageDrafted {
			return
		}
		job = append(job, p.c)
	}
	if slices.ContainsFunc(job, func(c *cutover) bool { return c.jobRuns }) {
		if !job.isOneJob() || !job.each(ctx, (*cutover).recheck) {
			return
		}
		first, stop := job[0], job[0].trial.stop
		if first.do(ctx, (*cutover).saveLegacyOffsets) != nil {
			return
		}
		if !job[1:].each(ctx, func(c *cutover, ctx context.Context) error { return c.awaitCancelable(ctx, stop.CancelAt) }) {
			return
		}
		if !job.recordIntents(ctx, stop) {
			return
		}
		// The pause begins here, and ends with the first copies after the start.
		result := first.sendStop(ctx, stop, first.repeatsStop)
		job.each(ctx, func(c *cutover, ctx context.Context) error { return c.recordStop(ctx, result) })
	}
	job.each(ctx, (*cutover).planAndStart)
}

// Finish releases the locks. If the connector has started, it then compares both clusters. It returns what
// [Migration.Cutover] does. The result has no stage if the job keeps running because another cutover has failed.
func (p *PhasedCutover) Finish(ctx context.Context) (*CutoverResult, error) {
	c := p.c
	c.release(ctx)
	var err error
	switch {
	case c.err != nil:
		err = c.explainFailure(ctx, c.err)
	case c.Stage == StageApplied && c.Savepoint != "":
		c.Resume = c.m.ResumeCommand(ctx, c.Savepoint)
	case c.Stage == StageStarted && c.req.Until != StageStarted:
		err = c.prove(ctx)
	}
	return &c.CutoverResult, err
}

// A phase is a part of one migration's cutover.
type phase func(*cutover, context.Context) error

// do runs a phase with the locks that the cutover holds, unless an earlier phase has failed.
func (c *cutover) do(ctx context.Context, run phase) error {
	if c.err == nil {
		c.err = run(c, c.m.holding(ctx, c.locks))
	}
	return c.err
}

// jobCutovers are the cutovers of all migrations of one job.
type jobCutovers []*cutover

// each runs a phase for all of them at the same time, and reports whether none has failed so far.
func (job jobCutovers) each(ctx context.Context, run phase) (ok bool) {
	if len(job) == 1 { // a panic of the caller's code then reaches the caller
		return job[0].do(ctx, run) == nil
	}
	parallel.Each(len(job), len(job), func(i int) { _ = job[i].do(ctx, run) }) // each keeps its error
	return !slices.ContainsFunc(job, func(c *cutover) bool { return c.err != nil })
}

// isOneJob reports whether all cutovers have found the same running job. If not, it fails the first one that differs.
func (job jobCutovers) isOneJob() bool {
	first := job[0]
	for _, c := range job[1:] {
		if c.err == nil && c.jobRuns && first.jobRuns && c.prior.job != first.prior.job {
			c.err = fmt.Errorf("the jobs keep running, because one stop cannot end both job %s and job %s", first.prior.job, c.prior.job)
			return false
		}
	}
	return true
}

var errSiblingFailed = errors.New("the job keeps running, because another migration of the job has failed")

// recordIntents writes the intent to stop the job to every journal. If one of them fails, it records in the
// earlier ones that the stop was not sent.
func (job jobCutovers) recordIntents(ctx context.Context, stop *journal.JobStop) (ok bool) {
	for i, c := range job {
		if c.do(ctx, func(c *cutover, ctx context.Context) error { return c.recordIntent(ctx, stop) }) == nil {
			continue
		}
		for _, earlier := range job[:i] {
			earlier.err = earlier.m.journalEnd(ctx, outcomeOf(earlier.intent, errSiblingFailed))
		}
		return false
	}
	return true
}

// lock takes the migration's locks, unless the cutover has them. It keeps them from before the stop
// until the start, so that the pause includes no wait for one.
func (c *cutover) lock(ctx context.Context) (_ context.Context, err error) {
	if c.locks == nil {
		if c.locks, err = c.m.acquireLocks(ctx); err != nil {
			return ctx, fmt.Errorf("cutover: %w", err)
		}
	}
	return c.m.holding(ctx, c.locks), nil
}

// release gives up what the cutover holds. It can be called again.
func (c *cutover) release(ctx context.Context) {
	ctx = context.WithoutCancel(ctx)
	if c.announcedPause && c.m.readJournal(ctx).IdleSince.IsZero() && !errors.Is(c.err, ErrConflict) {
		c.m.hold(ctx, nil, statetopic.Cutover, false)
	}
	c.announcedPause = false
	c.closeDelivery()
	c.closeDelivery = func() {}
	c.m.releaseLocks(ctx, c.locks)
	c.locks = nil
}

package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// apply makes the plan unless the stored one is still good, writes its offsets and reads them back.
func (c *cutover) apply(ctx context.Context, stored *offsetmap.Plan) error {
	m := c.m
	past := m.readJournal(ctx)
	if past.Err != nil {
		return past.Err
	}
	if before := c.prior.beforeStop; before != nil && !c.isFresh(before.At) { // the stop has taken long
		c.prior.beforeStop = nil
		c.prior.baseline = nil
	}
	var approved *Draft
	if c.req.Approval.Digest != "" && c.readApprovedDraft(past) == nil { // the start reports an approval that is not valid
		approved = c.approved
	}
	c.Plan = stored
	switch {
	case !c.isPlanReusable(ctx, stored, approved):
		if err := c.replacePlan(ctx, past.StopOf(c.Savepoint), approved); err != nil {
			return err
		}
	case past.Plan(stored.Digest).StartEnds != nil:
		return nil // the start has begun, and checks the offsets itself
	}
	rebalanceWindow := min(m.windows.rebalance, briefWindow) // the plan has waited for the whole window
	if approved != nil {
		rebalanceWindow = 0 // a rebalance would not halt the cutover
	}
	if _, err := m.apply(ctx, c.goalInput(), rebalanceWindow); err != nil {
		return err
	}
	_, err := m.verify(ctx, c.goalInput())
	return err
}

// replacePlan sets c.Plan to a new plan, and saves it. stop is the journal's entry about the stop, or nil.
// With an approved draft, only the findings of haltConditions block.
func (c *cutover) replacePlan(ctx context.Context, stop *journal.Entry, approved *Draft) (err error) {
	m := c.m
	// A plan from the same second could have the digest of the one that it replaces.
	if now := m.now(); c.Plan != nil && c.Plan.Body.CreatedAt.Equal(offsetmap.At(now).Time) {
		if err := m.sleep(ctx, c.Plan.Body.CreatedAt.Add(time.Second).Sub(now)); err != nil {
			return err
		}
	}
	if stop != nil && m.flink == nil && !c.isFresh(stop.At) && c.req.StoppedAt == "" {
		c.Savepoint = "" // the job may be copying
		return hint.Fix(fmt.Errorf("the job was stopped at %s, and without Flink's REST API the cutover cannot see whether it was restarted since. "+
			"If it is still stopped, pass %s as its final savepoint. Otherwise stop it, and pass its new savepoint",
			offsetmap.At(stop.At), stop.Stop.Savepoint), passSavepoint)
	}
	c.Plan = nil
	if c.prior.beforeStop == nil { // another process has stopped the job, or a rollback has deleted the connector
		if err := service.DeleteTrials(ctx, m.connect, m.connector); err != nil {
			m.log.WarnContext(ctx, "a temporary connector of a killed cutover may be left", "reason", err)
		}
		if err := c.renewConnector(ctx); err != nil {
			return err
		}
	}
	req := c.planInput()
	if approved != nil {
		req.approved = approved
		req.tolerates = func(f offsetmap.Finding) bool { return !approved.halts(f) }
	}
	req.Judged = func(r preflight.Report) { c.saveResults(ctx, r) }
	if c.Savepoint != "" {
		if req.Snapshot == nil || req.Snapshot.Location != c.Savepoint {
			if req.Snapshot, err = c.req.Read(ctx, c.Savepoint); err != nil {
				return hint.Fix(fmt.Errorf("the final savepoint: %w", err), "if this program cannot read that location, "+
					"copy the savepoint to a local directory with the same name, and pass the copy "+asFinalSavepoint)
			}
		}
		if err := c.savePositions(ctx, req.Snapshot); err != nil {
			if approved == nil {
				return err
			}
			m.log.WarnContext(ctx, "the job's offsets could not be exported, so the evidence will lack them", "reason", err)
		}
	}
	if justStopped := stop != nil && stop.Draft != "" && c.isFresh(stop.At); justStopped {
		return c.planAfterStop(ctx, req, stop.Stop)
	}
	return c.makePlan(ctx, req)
}

// makePlan sets c.Plan to a new plan, and saves it.
func (c *cutover) makePlan(ctx context.Context, req planInput) (err error) {
	c.Plan, err = c.m.makePlan(ctx, req)
	c.saving.Wait()
	if err != nil {
		return err
	}
	return ReplacePlan(c.path(statedir.Plan), c.Plan)
}

// briefWindow replaces a window that has already passed. A window of zero would skip its check.
const briefWindow = time.Millisecond

const (
	asFinalSavepoint = "[[as CutoverRequest.StoppedAt or CutoverOptions.Savepoint||with --savepoint]]"
	passSavepoint    = "pass the final savepoint " + asFinalSavepoint
)

// isPlanReusable reports whether a stored plan is for this stop of the job, and may still be applied.
// A plan that tolerates a finding is reusable only with an approved draft that covers it.
func (c *cutover) isPlanReusable(ctx context.Context, plan *offsetmap.Plan, approved *Draft) bool {
	if plan == nil || plan.CheckExpiry(c.m.now()) != nil || !slices.Equal(plan.Body.Acceptances, c.req.Acceptances) {
		return false
	}
	if checkNothingTolerated(plan.Body) != nil {
		if approved == nil || approved.Difference(plan.Body) != "" {
			return false
		}
	}
	sameStop := c.Savepoint == ""
	if s := plan.Body.Savepoint; s != nil {
		sameStop = sameLocation(c.Savepoint, s.Location)
	}
	return sameStop && !errors.Is(c.m.CheckApplicable(ctx, plan), ErrDrift)
}

// sameLocation reports whether two locations name one savepoint, or a savepoint and its copy.
func sameLocation(reported, location string) bool {
	return flinkrest.MatchLocation(reported, location) != flinkrest.MatchNone
}

// transientAfterStop lists the findings that a job which has just stopped resolves within moments.
var transientAfterStop = []string{
	checkid.FlinkJobRunning, checkid.FlinkSinkTransactions, checkid.FlinkSinkTransactionsOpen,
	checkid.TargetOpenTransaction, checkid.TargetOtherWriters, checkid.SourceOffsetAboveStable,
	checkid.BoundaryUnproven, checkid.AttestFlinkStopped, checkid.AttestSinkNone,
}

// planAfterStop is makePlan for a job that has just stopped. It waits for the transient findings to end.
func (c *cutover) planAfterStop(ctx context.Context, req planInput, stop *journal.JobStop) error {
	m := c.m
	// The windows have passed before the stop.
	req.windows = windows{observation: min(m.windows.observation, briefWindow), rebalance: min(m.windows.rebalance, briefWindow)}
	lasts := func(f offsetmap.Finding) bool { return !slices.Contains(transientAfterStop, f.Check) }
	checkCommitted := c.commitCheck(ctx, req.Snapshot)
	deadline := m.now().Add(30 * time.Second)
	for pause := 10 * time.Millisecond; m.now().Before(deadline); pause = min(2*pause, time.Second) {
		// This is much faster than a plan, so an exactly-once sink does not cost a second one. A job
		// was canceled only after these commits, and may have reused their transactional ids.
		var err error
		if stop.CancelAt == "" {
			err = checkCommitted()
		}
		if err == nil {
			err = c.makePlan(ctx, req)
		}
		if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); !ok || slices.ContainsFunc(blocked.Findings, lasts) {
			return err
		}
		m.log.DebugContext(ctx, "waiting for the stopped job to settle", "reason", err)
		if err := m.sleep(ctx, pause); err != nil {
			return err
		}
	}
	return c.makePlan(ctx, req)
}

// commitCheck returns a function that fails until the transactions that a savepoint lists are committed.
func (c *cutover) commitCheck(ctx context.Context, s *flinkstate.Snapshot) func() error {
	draft := cmp.Or(c.Draft, c.approved, &Draft{}) // without one, only the plan's checks wait on old brokers
	findings := c.m.commitFindings(ctx, s.Sinks, targetTopics(&offsetmap.Plan{Body: draft.Body}))
	return func() error { return offsetmap.Blocked(offsetmap.Accept(findings(), c.req.Acceptances)) }
}

// commitFindings returns a function that has a blocking finding until the transactions that the sinks list are committed.
//
// Before Kafka 3.0, it waits for every transaction that had a record in the target topics at its first call.
// The plan's checks show whether one was aborted.
func (m *Migration) commitFindings(ctx context.Context, sinks []flinkstate.Sink, topics []string) func() []offsetmap.Finding {
	target := m.target.Admin
	hasTransactions := func(sink flinkstate.Sink) bool { return len(sink.Transactions) > 0 }
	if !slices.ContainsFunc(sinks, hasTransactions) || !kafkaread.SupportOf(ctx, target).LacksTransactions {
		return func() []offsetmap.Finding { return preflight.Probe{Target: target, Sinks: sinks}.SinksCommitted(ctx) }
	}
	var first map[offsetmap.TopicPartition]offsetmap.Range
	return func() (open []offsetmap.Finding) {
		if len(topics) == 0 {
			return nil
		}
		now, err := kafkaread.Ranges(ctx, target, topics...)
		if err != nil {
			return append(open, unchecked(checkid.FlinkSinkTransactions, "", "the target's stable offsets could not be read: %v", err))
		}
		if first == nil {
			first = now
		}
		for _, tp := range collect.KeysInOrder(first) {
			if now[tp].Stable.Compare(first[tp].End) < 0 {
				open = append(open, blocking(checkid.FlinkSinkTransactions, tp.String(), "a transaction is still open at offset %s of the target", now[tp].Stable))
			}
		}
		return open
	}
}

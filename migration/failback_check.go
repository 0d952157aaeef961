package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A failback is one call that returns the topics to Flink. It holds what all modes have in common: the
// checks before, the journal's entries, and the check afterwards.
type failback struct {
	m            *Migration
	plan         *offsetmap.Plan
	goal         engine.Goal
	to           history.Destination
	offsets      *FailbackOffsets // nil if Flink restores the plan's savepoint
	flinkStopped *offsetmap.Attestation[offsetmap.FlinkEnd]
	waivers      []offsetmap.Acceptance

	// These fields are set by check.
	goalResult
	last     failbackSample
	findings []offsetmap.Finding // warnings and waived findings, sorted

	// reached is set by the operation once it may have taken effect.
	reached bool
}

// A failbackSample shows whether anything else uses the groups or has been given the topics.
type failbackSample struct {
	earlier history.Failbacks
	// The samples are zero unless the offsets are committed to a group, or the job has another group.
	destination, job groupSample
	findings         []offsetmap.Finding
}

func (f *failback) sample(ctx context.Context) (s failbackSample, err error) {
	past := f.m.readJournal(ctx)
	if past.Err != nil {
		return s, refused(f.goal, ErrNotKnown, unreadableJournalFinding(past.Err))
	}
	s.earlier = past.Failbacks(f.plan.Digest, f.to)
	offsets := f.offsets.flinkOffsets()
	if f.to.Group != "" {
		s.destination = f.m.sampleGroup(ctx, f.to.Group, f.offsets.Topics())
		s.findings = s.destination.findings(f.plan, offsets, s.earlier)
	}
	if own := f.plan.Body.Group; own != nil && own.ID != f.to.Group {
		s.job = f.m.sampleGroup(ctx, own.ID, topicsOf(f.plan))
		s.findings = append(s.findings, s.job.checkNoNewCommits(f.plan, offsets, s.earlier)...)
	}
	s.findings = append(s.findings, s.earlier.Findings(f.to)...)
	return s, ctx.Err() // report the cancellation, not the reads that it broke
}

// check runs the checks that need no wait, waits until the connector's offsets are stable, and runs all
// checks again. The mode's own findings are in known.
func (f *failback) check(ctx context.Context, known []offsetmap.Finding) error {
	first, err := f.sample(ctx)
	if err != nil {
		return err
	}
	if err := preflight.Blocked(offsetmap.Accept(slices.Concat(known, first.findings), f.waivers)); err != nil {
		return err
	}
	if f.goalResult, err = f.m.reachRollbackGoal(ctx, f.goal, f.plan, f.waivers); err != nil {
		return err
	}
	if err := f.completeDrain(ctx); err != nil {
		return err
	}
	if f.last, err = f.sample(ctx); err != nil {
		return err
	}
	found := slices.Concat(known, f.last.findings, first.destination.changesUntil(f.last.destination), first.job.changesUntil(f.last.job), f.operator)
	var unusable, moved []offsetmap.Finding
	account, done := f.m.newAccountant(ctx, f.plan, f.waivers)
	defer done()
	if f.offsets == nil {
		found = append(found, account.recall(ctx)...)
		unusable = slices.Concat(expiredSince(f.plan, f.seen), account.lostBeforeCutover())
	} else {
		account.ask(ctx)
		found = slices.Concat(found, account.findings(ctx), account.unknownLoss(account.neverCompared(ctx)))
		var rows []offsetmap.Reverse
		if rows, unusable = reverseOffsets(f.plan, f.seen, account.Record, f.waivers); rows != nil {
			moved = f.checkOffsetsCurrent(ctx, rows, account.Record)
		}
	}
	f.findings = offsetmap.Accept(slices.Concat(found, unusable, moved), f.waivers)
	if len(moved) > 0 { // these cannot be waived
		return refused(f.goal, ErrDrift, slices.DeleteFunc(f.findings, func(one offsetmap.Finding) bool { return one.Severity != offsetmap.Block })...)
	}
	return account.blocked(ctx, f.findings)
}

// completeDrain drains if the rollback has not, because the old savepoint can be restored after a rollback that failed.
func (f *failback) completeDrain(ctx context.Context) (err error) {
	past := f.m.readJournal(ctx)
	if h := past.Plan(f.plan.Digest); !h.Resumed || h.LastRollbackDone || len(f.m.topicsToDrain(f.plan, past)) == 0 {
		return nil
	}
	if err := f.m.drainAfterRollback(ctx, f.plan, f.seen, nil); err != nil {
		return err
	}
	f.goalResult, err = f.m.reachRollbackGoal(ctx, f.goal, f.plan, f.waivers) // the last observation is old by now
	return err
}

// perform journals the failback around do, which sets f.reached. It does nothing if another process wrote
// to the journal after the checks, because that process may have started the connector. intent has the
// beginning of the detail. nothing says what has not happened if the failback fails.
func (f *failback) perform(ctx context.Context, intent journal.Entry, nothing string, do func(context.Context) error) error {
	intent.Act, intent.Plan = journal.OpFailback, f.plan.Digest
	intent.Form, intent.Group = f.to.Form, f.to.Group
	intent.Rewritten, intent.Content = f.to.Savepoint, f.to.Content
	intent.Savepoint, intent.Approved = history.SavepointID(f.plan.Body.Savepoint), f.flinkStopped.By
	intent.Detail += fmt.Sprintf("Flink attested %s: %s", f.flinkStopped.Value, f.flinkStopped.Reason)
	err := f.m.performAfter(ctx, f.entries, intent, func(ctx context.Context) error {
		f.m.hold(ctx, f.plan, statetopic.Returned, false) // first, so that no kill leaves a rollback that can still be canceled
		return do(ctx)
	})
	if err == nil && f.to.Restores() { // other directories may name the savepoint only once it is complete
		f.m.hold(ctx, f.plan, statetopic.Returned, false)
	}
	switch {
	case errors.Is(err, ErrConflict):
		return fmt.Errorf("%w, %s: %w", ErrDrift, nothing, err)
	case f.reached:
		return err
	default:
		return prefixed(nothing, err)
	}
}

// checkStillStopped checks the connector again after a failback, because Connect has no lock.
// A connector that was resumed in between would be a second producer. If it was also
// stopped again, the rollback offsets are out of date. result says what Flink has now, and
// write names the operation for [RefusedError.Before].
func (f *failback) checkStillStopped(ctx context.Context, result, write string) error {
	name := f.m.connector
	now := (&observer{m: f.m, plan: f.plan, goal: engine.Rollback}).observe(ctx) // so that added topics are measured too
	refusal := refused(f.goal, ErrNotKnown)
	moved := func(check, what string) {
		refusal.kind = ErrDrift
		refusal.Findings = append(refusal.Findings, blocking(check, "", "%s, but %s: do not start Flink, stop the connector and roll back again", result, what))
	}
	unknown := func(check, what string, err error) {
		refusal.Findings = append(refusal.Findings,
			unchecked(check, "", "%s, but %s could not be determined; do not start Flink until this is known: %v", result, what, err))
	}
	if c, ok := now.Connector.Get(); !ok {
		unknown(checkid.ConnectorState, "whether connector "+name+" is still STOPPED", now.Connector.Err())
	} else if !c.IsIdle() {
		moved(checkid.ConnectorState, fmt.Sprintf("connector %s is %s now, with %s", name, c.State, english.Count(c.Tasks, "task")))
	}
	previous := valueOf(f.seen.Stored)
	if stored, ok := now.Stored.Get(); !ok {
		unknown(checkid.OffsetsUnknown, "whether the connector's offsets are unchanged", now.Stored.Err())
	} else if d := differences("Connect's offset", previous.Offsets, stored.Offsets); len(d) > 0 {
		moved(checkid.RollbackBoundaryChanged, "the connector has run, or another process wrote its offsets: "+english.Join(d))
	}
	ended := valueOf(f.seen.Measured)
	measured, ok := now.Measured.Get()
	was, is := fixedEnds(f.plan, ended), fixedEnds(f.plan, measured)
	for tp, end := range is {
		if end.IsNone() && !was[tp].IsNone() {
			unknown(checkid.SourceRangeUnknown, "the target end offset of "+tp.String(), errors.New("the offset was not read"))
			is[tp] = was[tp]
		}
	}
	if !ok {
		unknown(checkid.SourceRangeUnknown, "whether the target end offsets are unchanged", now.Measured.Err())
	} else if d := differences("the target end offset", was, is); len(d) > 0 {
		moved(checkid.RollbackBoundaryChanged, "the connector has run, or another producer is writing to the target: "+english.Join(d))
	}
	if len(refusal.Findings) == 0 {
		return nil
	}
	if f.reached && write != "" {
		refusal.Before = []string{write}
	}
	slices.SortStableFunc(refusal.Findings, offsetmap.Finding.Compare)
	return refusal
}

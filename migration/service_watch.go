package migration

import (
	"context"
	"errors"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file asks package verify about a connector in service.

// verify compares the records that are new since the last comparison. It returns no proof for a connector that is stopped or deleted
// on purpose, unless that has a fault. The error is [outcome.ErrNotInService] if the connector is in a cutover or rolled back.
func (w *watcher) verify(ctx context.Context) (*Proof, error) {
	m := w.m
	if w.plan != nil {
		if err := w.plan.Check(); err != nil {
			return nil, err
		}
	}
	if err := w.consult(ctx); err != nil {
		return nil, err
	}
	v, err := verify.Run(ctx, w.judge, w.options(ctx))
	if err != nil {
		return nil, err
	}
	wasReread := w.o.FromStart && len(v.Partitions) > 0
	hasNoProof := v.Idle && !wasReread && !errors.Is(v.Err(), ErrProofFailed)
	w.wasIdle = w.wasIdle || hasNoProof
	if hasNoProof && w.omitsLag { // the caller reads the status itself
		return nil, nil //nolint:nilnil // see above
	}
	read := judge.Read
	if w.omitsLag {
		read = judge.Health
	}
	now, err := m.ask(ctx, w.past, w.judge, read)
	if err != nil {
		return nil, err
	}
	if !now.Managed { // a rollback has begun meanwhile
		return nil, outcome.ErrNotInService
	}
	m.journalRepair(ctx, w.plan, now.Record)
	if hasNoProof {
		s := m.statusOf(now, w.plan)
		return nil, hint.Next(s.Err(), "%s, %s", hint.Step(s.Next.Command), s.Next.Why)
	}
	p := m.proofOf(v)
	p.Lost += now.LostInEndedTopics
	p.Disruptions = disruptionsOf(now.Problems)
	w.warnOfDrift(ctx, now)
	verdict := m.verdictOn(p, now, w.plan)
	if w.plan != nil && p.extendTo(w.plan, w.past.Plan(w.plan.Digest), v) {
		w.topicIDs, w.isNoted = v.TopicIDs, true
		m.journalLimit(ctx, w.plan, now.Record)
	}
	if m.service.Unverified {
		p.markComparedOnce()
	}
	return p, verdict
}

// verdictOn returns the error of a comparison. If that has found every record, it returns the error of the status afterwards.
func (m *Migration) verdictOn(p *Proof, now *judge.Status, plan *offsetmap.Plan) error {
	s := m.statusOf(now, plan)
	err := errors.Join(p.Disruptions.err(s.InService), p.outcomeErr())
	// Records that have arrived since the comparison are for the next one.
	addsProblem := !slices.Contains([]Failure{"", FailureUnexplained, FailureDuplicates, FailureUncovered}, s.Failure)
	if addsProblem && !isFault(err) {
		err = errors.Join(s.stageErr(), err)
	}
	if len(now.Problems) == 0 {
		return p.withStepInService(err)
	}
	return hint.Next(err, "%s, %s", hint.Step(s.Next.Command), s.Next.Why)
}

func (w *watcher) warnOfDrift(ctx context.Context, now *judge.Status) {
	if len(now.Drift) > 0 && !w.isRound {
		w.m.log.WarnContext(ctx, "the update command restores or approves a change", "connector", w.m.connector, "detail", judge.DescribeDrift(now.Drift))
	}
}

// extendTo makes a comparison the proof of a plan, and reports whether it could. It can if, together with the earlier
// comparisons, it covers each partition of the plan from its cutover offset on, and excuses no record.
func (p *Proof) extendTo(plan *offsetmap.Plan, past *history.Plan, v *verify.Result) bool {
	isOfPlan := v.Record.Origin == plan.Digest && continuesPlan(v.Record, plan)
	if !isOfPlan || v.Record.Lost+v.Uncompared > 0 || v.Outcome == proof.NothingToCopy {
		return false
	}
	planned, isOwn := cutoverOffsets(plan), ownsTopic(plan, past)
	var parts []PartitionProof
	for _, removed := range v.Removed {
		if _, isPlanned := planned[removed.Source]; isPlanned {
			parts = append(parts, partitionProofOf(removed, verify.Unexplained))
		}
	}
	for _, part := range p.Partitions {
		isComplete := history.IsSuccess(part.Outcome) || part.Outcome == history.OutcomeNothingToCopy
		switch {
		case isOwn(part.Topic):
			parts = append(parts, part)
		case !isComplete, part.Repeated > 0:
			return false
		}
	}
	extended := *p
	if extended.setPlan(plan, parts); !extended.HasPlanned(plan.Body.Rows) || extended.Validate() != nil {
		return false
	}
	*p = extended
	return true
}

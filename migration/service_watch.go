package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/outcome"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file gives the comparisons of package service the form of a migration's proofs.

// verify compares the records that are new since the last comparison. It returns no proof for a connector that is stopped or deleted
// on purpose, unless that has a fault. The error is [outcome.ErrNotInService] if the connector is in a cutover or rolled back.
func (w *watcher) verify(ctx context.Context) (*Proof, error) {
	m := w.m
	if err := w.consult(ctx); err != nil {
		return nil, err
	}
	o := verify.Options{
		Within: cmp.Or(max(w.o.Within, 0), defaultWatchTimeout), Round: w.isRound, VisibleOnly: w.o.VisibleOnly, FromStart: w.o.FromStart, Pace: w.pace,
		Longest: w.longestRound, Quiet: w.o.Quiet, Progress: func(p proof.Progress) { w.showProgress(ctx, p) },
	}
	v, err := verify.Run(ctx, w.judge, o)
	if err != nil {
		return nil, err
	}
	wasReread := o.FromStart && len(v.Partitions) > 0
	hasNoProof := v.Idle && !wasReread && !errors.Is(v.Err(), ErrProofFailed)
	if hasNoProof && w.isRound {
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
	if hasNoProof {
		s := m.statusOf(now, w.plan)
		return nil, hint.Next(s.stageErr(), "%s, %s", hint.Step(s.Next.Command), s.Next.Why)
	}
	p := m.proofInService(v)
	p.Disruptions = disruptionsOf(now.Problems)
	w.warnOfDrift(ctx, now)
	verdict := m.verdictOn(p, now, w.plan)
	if w.plan != nil && p.extendTo(w.plan, v) {
		recorded := w.past.Plan(w.plan.Digest).Proofs
		w.failed, w.topicIDs, w.isNoted = slices.Concat(recorded.Failed, recorded.Unprovable), v.TopicIDs, true
		m.journalLimit(ctx, w.plan, now.Record)
		if m.isUnverified() { // for the partitions of removed topics
			p.markComparedOnce()
		}
	}
	return p, verdict
}

// consult gives the watcher's judge what the journal says now, and the saved progress of an earlier release.
func (w *watcher) consult(ctx context.Context) error {
	if w.plan != nil {
		if err := w.plan.Check(); err != nil {
			return err
		}
	}
	if w.past = w.m.readJournal(ctx); w.past.Err != nil {
		return fmt.Errorf("%w: the journal could not be read: %w", ErrNotProven, w.past.Err)
	}
	known := w.m.cutoverOf(w.plan, w.past)
	w.judge.Cutover = known
	if known == nil || known.Origin == "" || w.o.Checkpoint == nil {
		return nil
	}
	marks, err := w.m.loadMarks(ctx, w.plan, w.o.Checkpoint, plannedPartitions(w.plan))
	if err != nil {
		return prefixed("checkpoint", err)
	}
	known.Proofs.Marks = marks.at
	for tp, mark := range marks.at {
		if _, failed := known.Proofs.Faults[tp]; mark.HasFaults() && !failed {
			known.Proofs.Faults[tp] = statetopic.Fault{At: marks.savedAt, Detail: "the saved progress of a proof has a fault", Missing: mark.Missing, Altered: mark.Altered}
		}
	}
	return nil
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
		return hint.Next(err, "{run:status}")
	}
	return hint.Next(err, "%s, %s", hint.Step(s.Next.Command), s.Next.Why)
}

func (w *watcher) warnOfDrift(ctx context.Context, now *judge.Status) {
	if len(now.Drift) > 0 && !w.isRound {
		w.m.log.WarnContext(ctx, "the update command restores or approves a change", "connector", w.m.connector, "detail", judge.DescribeDrift(now.Drift))
	}
}

func (m *Migration) isUnverified() bool { return m.service != nil && m.service.Unverified }

// proofInService converts a comparison of package service. The proof has no plan.
func (m *Migration) proofInService(v *verify.Result) *Proof {
	p := &Proof{
		APIVersion: offsetmap.APIVersion, Kind: ProofKind, CreatedAt: offsetmap.At(m.now()), Connector: m.connector,
		Outcome: string(v.Outcome), ProofCounts: countsOf(v.Total), Lost: v.Record.Lost, Partitions: []PartitionProof{}, Lag: []LagPoint{}, Causes: v.Uncovered,
	}
	for _, one := range v.Partitions {
		part := partitionProofOf(one, v.Expected[one.Source])
		part.ForeignExpected = part.Foreign > 0 && v.Expected[one.Source]
		p.Partitions = append(p.Partitions, part)
	}
	if limit := v.Record.MaxDuplicates; limit != nil {
		p.Bearable = &DuplicateLimit{MaxDuplicates: limit.Count, By: limit.By}
	}
	if m.isUnverified() {
		p.markComparedOnce()
	}
	return p
}

// extendTo makes a comparison the proof of a plan, and reports whether it could. It can if, together with the earlier
// comparisons, it covers each partition of the plan from its cutover offset on, and excuses no record.
func (p *Proof) extendTo(plan *offsetmap.Plan, v *verify.Result) bool {
	if v.Record.Origin != plan.Digest || v.Record.Lost > 0 || v.Uncompared > 0 || v.Outcome == proof.NothingToCopy {
		return false
	}
	rows := map[offsetmap.TopicPartition]offsetmap.Row{}
	for _, row := range plan.Body.Rows {
		rows[row.TopicPartition] = row
	}
	parts := slices.Clone(p.Partitions)
	for _, removed := range v.Removed {
		if _, isPlanned := rows[removed.Source]; isPlanned && removed.Outcome != proof.PartitionFailed {
			parts = append(parts, partitionProofOf(removed, false))
		}
	}
	whole := Proof{}
	own, accounted := engine.TargetsOf(plan.Body.Rows), accountedTopics(plan)
	for _, part := range parts {
		row, isPlanned := rows[part.TopicPartition]
		isComplete := history.IsSuccess(part.Outcome) || part.Outcome == history.OutcomeNothingToCopy
		switch isOfOtherWave := accounted[part.Topic] && own[part.Topic] == ""; {
		case isOfOtherWave && isComplete && part.Repeated == 0:
			continue
		case isOfOtherWave, isPlanned && v.Record.Topics[part.Topic].Epoch != plan.Digest:
			return false
		case isPlanned:
			part.Next, part.Lost = row.Next, row.Lost
		default:
			part.Next, part.Added = firstOffset, true
		}
		whole.Partitions = append(whole.Partitions, part)
		whole.ProofCounts = whole.plus(part.ProofCounts)
		whole.Lost += part.Lost
	}
	slices.SortFunc(whole.Partitions, func(a, b PartitionProof) int { return a.Compare(b.TopicPartition) })
	extended := *p
	extended.Plan, extended.Partitions, extended.ProofCounts, extended.Lost = plan.Digest, whole.Partitions, whole.ProofCounts, whole.Lost
	if !extended.HasPlanned(plan.Body.Rows) || extended.Validate() != nil {
		return false
	}
	*p = extended
	return true
}

// note gives the judge what a proof from the cutover offsets has found, and returns the verdict on the connector afterwards.
// It returns nil if the connector should not be copying for the plan, or if a server cannot be read.
func (w *watcher) note(ctx context.Context, r proof.Report) *judge.Status {
	m := w.m
	run, copying := w.past.CurrentRun(w.plan.Digest)
	if w.abandoned || !copying && m.service == nil {
		return nil
	}
	done := verify.Comparison{
		Report: r, Marks: slices.Collect(maps.Values(w.reached)), At: w.began, Whole: w.o.Until.reachesEnd() && copying, Hidden: w.stillHidden, IsRound: w.isRound,
	}
	w.judge.Cutover = m.cutoverOf(w.plan, w.past)
	err := verify.Note(ctx, w.judge, done)
	var now *judge.Status
	if w.isNoted = err == nil && m.service != nil; err == nil {
		now, err = m.ask(ctx, w.past, w.judge, judge.Health)
	}
	if err != nil {
		m.log.WarnContext(ctx, "the connector's state could not be checked after the proof", "connector", m.connector, "error", err)
		return nil
	}
	if later, still := m.readJournal(ctx).CurrentRun(w.plan.Digest); !now.Managed || !still || later.Index != run.Index { // a rollback or a wave has begun meanwhile
		return nil
	}
	w.warnOfDrift(ctx, now)
	if m.journalLimit(ctx, w.plan, now.Record) {
		w.refreshJournal(ctx)
	}
	return now
}

package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file asks package verify for the proof of a plan.

// prove makes a strict comparison of the plan's partitions, and of those that were added since.
func (w *watcher) prove(ctx context.Context) (*Proof, error) {
	if err := w.checkProvable(ctx); err != nil {
		return nil, err
	}
	reader := *w.judge
	reader.NeedsNoWorkers = true
	stored, _ := reader.ReadRecord(ctx) // a proof must work without the state
	if why := whyObsolete(w.plan, w.past.Plan(w.plan.Digest), stored); why != "" {
		err := fmt.Errorf("%w: the cutover can no longer be compared or signed off, because %s", ErrNotProven, why)
		return nil, hint.Next(err, "{run:status}, which has the verdict on the new copy")
	}
	isComparedOnce := w.m.service.Unverified && !w.owesProof(ctx)
	c, record := w.connectorOfPlan(stored)
	v, err := w.compareStrictly(ctx, c, record)
	if err != nil {
		return nil, err
	}
	w.refreshJournal(ctx)
	if w.isAbandoned(ctx) {
		v = w.unjudged()
	} else {
		w.isNoted = c == w.judge
	}
	now := w.healthAfterProof(ctx)
	p := w.m.proofOf(v)
	p.setPlan(w.plan, p.Partitions)
	p.Until, p.RolledBack = w.o.Until, w.past.Plan(w.plan.Digest).Aborted
	if isComparedOnce {
		p.markComparedOnce()
	}
	if shard := w.o.Shard; shard.Of > 0 {
		p.Shard = &shard
	}
	if p.Lag = collect.NonNil(slices.Clone(w.lag.points)); len(p.Lag) > 0 {
		p.Lag[len(p.Lag)-1].Copied = p.Copied
	}
	p.Causes = append(w.findCauses(ctx, v.Report), p.Causes...)
	w.topicIDs = v.TopicIDs
	if p.lacksNothing() && !w.m.hasStateTopic() {
		w.epochs = new(comparedEpochs(v))
	}
	if now != nil {
		p.Disruptions = disruptionsOf(now.Problems)
		w.warnOfOtherFaults(ctx, p, now)
	}
	err = errors.Join(p.Disruptions.Err(), w.explain(ctx, p))
	isInService := now != nil && w.m.statusOf(now, w.plan).InService
	if rollbackHasBegun := w.past.Plan(w.plan.Digest).RolledBack; rollbackHasBegun || isInService { // the usual steps include a rollback
		err = hint.Next(err, "{run:status}")
	}
	return p, err
}

// checkProvable returns an error unless the plan was started, on these clusters and with these topics.
func (w *watcher) checkProvable(ctx context.Context) error {
	m, plan := w.m, w.plan
	if err := errors.Join(plan.Check(), w.o.Shard.validate()); err != nil {
		return err
	}
	if err := w.consult(ctx); err != nil {
		return err
	}
	if w.past.Plan(plan.Digest).StartEnds == nil {
		return fmt.Errorf("%w: the journal has no start record of plan %s, so the target's end offsets before the start are unknown; "+
			"either the plan was not started yet, or it was started with another journal (connector %q)",
			ErrNotProven, plan.Digest, m.connector)
	}
	if err := errors.Join(
		m.checkClusterID(ctx, "source", m.source, plan.Body.Source.ID),
		m.checkClusterID(ctx, "target", m.target, plan.Body.Target.ID),
	); err != nil {
		return err
	}
	rows := w.o.Shard.rows(plan)
	if len(rows) == 0 {
		return fmt.Errorf("shard %s has no partition: the plan has %d", w.o.Shard, len(plan.Body.Rows))
	}
	source, err := kafkaread.Topics(ctx, m.source.Admin, distinct(rows, func(r offsetmap.Row) string { return r.Topic })...)
	if err != nil {
		return err
	}
	var recreated []offsetmap.Finding
	for _, r := range rows {
		switch t := source.Topics[r.Topic]; {
		case t.Missing():
			recreated = append(recreated, blocking(checkid.SourceTopicRecreated, r.TopicPartition.String(),
				"the topic was deleted: the copied records no longer exist on the source"))
		case t.Err == nil && t.ID != r.TopicID:
			recreated = append(recreated, blocking(checkid.SourceTopicRecreated, r.TopicPartition.String(),
				"the topic's id is %s, but the plan has %s: the copied records no longer exist on the source", t.ID, r.TopicID))
		}
	}
	if len(recreated) > 0 {
		return hint.Next(&RefusedError{Act: "watch", Findings: recreated, kind: ErrNotProven}, "{run:status}, because this plan can no longer be compared")
	}
	return nil
}

// whyObsolete says why the offsets of a plan, and its proofs, do not describe the copy any more. It is empty if they do.
// Only the record knows a recent repair from another directory, and only the journal knows one after the state was lost.
func whyObsolete(plan *offsetmap.Plan, past *history.Plan, r statetopic.Record) string {
	var restarted []string
	for _, name := range topicsOf(plan) {
		_, isInJournal := past.NewStarts[name]
		t, isRecorded := r.Topics[name]
		if isInJournal || r.Origin == plan.Digest && isRecorded && !t.Adopted && t.Epoch != plan.Digest {
			restarted = append(restarted, name)
		}
	}
	if len(restarted) == 0 {
		return ""
	}
	return fmt.Sprintf("a repair has copied %s again, after a source or target topic was recreated", english.Few(restarted))
}

// connectorOfPlan returns the judge and its record if that is about the plan's copy. Otherwise, for example after another
// cutover, it returns a connector that knows only the journal, and keeps its progress in memory.
func (w *watcher) connectorOfPlan(r statetopic.Record) (*service.Connector, statetopic.Record) {
	if continuesPlan(r, w.plan) {
		return w.judge, r
	}
	alone := *w.judge
	alone.Store, alone.Files = nil, &w.memory
	alone.Cutover = w.m.startedCutover(w.plan, w.past)
	alone.Cutover.Phase, alone.Cutover.Proofs.Marks = statetopic.Rollback, w.judge.Cutover.Proofs.Marks
	return &alone, alone.Cutover.Record
}

// continuesPlan reports whether a record has the copies that a plan has started. The record of a later wave has them too.
func continuesPlan(r statetopic.Record, plan *offsetmap.Plan) bool {
	wasReplaced := func(row offsetmap.Row) bool { return r.Topics[row.Topic].Epoch != plan.Digest }
	return r.Origin != "" && !slices.ContainsFunc(plan.Body.Rows, wasReplaced)
}

// compareStrictly compares nothing if the plan is abandoned.
func (w *watcher) compareStrictly(ctx context.Context, c *service.Connector, r statetopic.Record) (*verify.Result, error) {
	if w.isAbandoned(ctx) {
		return w.unjudged(), nil
	}
	c.Cutover.Proofs.ProvenAt = time.Time{} // an earlier proof is no part of this one
	o := w.options(ctx)
	o.Strict, o.FromStart, o.Only, o.Ends = true, false, w.selection(r), w.rollbackOffsets(ctx)
	o.Until, o.Window = proof.Until{Kind: w.o.Until.name, Records: w.o.Until.records}, w.o.Window
	o.Progress = func(p proof.Progress) {
		if now := w.m.now().UTC().Truncate(time.Millisecond); p.Measured {
			w.lag.add(LagPoint{At: offsetmap.At(now), MeasuredAt: now, Lag: p.ReplicationLag, Copied: p.Counts.Copied})
		}
		w.showProgress(ctx, p)
	}
	if w.checkpoint != nil {
		o.Marks = func(marks []verify.Mark) { w.checkpoint.update(ctx, marks) }
	}
	return verify.Run(ctx, c, o)
}

// selection tells which partitions belong to the proof. The topics of other waves have their own.
// The record also keeps the topics that an earlier rollback has left behind, which this plan has never copied.
func (w *watcher) selection(r statetopic.Record) func(offsetmap.TopicPartition) bool {
	planned, inShard := cutoverOffsets(w.plan), map[offsetmap.TopicPartition]bool{}
	for _, row := range w.o.Shard.rows(w.plan) {
		inShard[row.TopicPartition] = true
	}
	isOwn := ownsTopic(w.plan, w.past.Plan(w.plan.Digest))
	return func(tp offsetmap.TopicPartition) bool {
		_, isPlanned := planned[tp]
		t := r.Topics[tp.Topic]
		isOfEarlierPlan := t.LeftBehind && t.Removed
		isAdded := !isPlanned && !isOfEarlierPlan && isOwn(tp.Topic)
		return inShard[tp] || isAdded && w.o.Shard.hasAdded(tp)
	}
}

// ownsTopic tells which of the connector's topics belong to a plan: its own, and those that the connector has begun to select since.
func ownsTopic(plan *offsetmap.Plan, past *history.Plan) func(topic string) bool {
	own, accounted := engine.TargetsOf(plan.Body.Rows), accountedTopics(plan)
	return func(topic string) bool { return own[topic] != "" || !accounted[topic] && !past.LaterWave }
}

func (w *watcher) refreshJournal(ctx context.Context) {
	if past := w.m.readJournal(ctx); past.Err == nil { // else recording the proof reports the error
		w.past = past
	}
}

// isAbandoned reports whether the plan was rolled back, and the target has changed since. Flink
// can be resumed without an entry in the journal. An end offset that cannot be read counts as changed.
func (w *watcher) isAbandoned(ctx context.Context) bool {
	recorded, rows := w.past.Plan(w.plan.Digest), w.o.Shard.rows(w.plan)
	if !recorded.Aborted {
		return false
	}
	ends, _ := kafkaread.Ranges(ctx, w.m.target.Admin, distinct(rows, func(r offsetmap.Row) string { return r.TargetTopic })...)
	return slices.ContainsFunc(rows, func(r offsetmap.Row) bool {
		return ends[partitionOf(r.TargetTopic, r.Partition)].End != recorded.Progress[r.TopicPartition].TargetEnd
	})
}

// unjudged is the result for an abandoned plan. The records that Flink writes after a rollback need not
// equal the source's, so a comparison would report faults that the connector has not made.
func (w *watcher) unjudged() *verify.Result {
	var parts []proof.PartitionReport
	for _, r := range w.o.Shard.rows(w.plan) {
		parts = append(parts, proof.PartitionReport{
			Source: r.TopicPartition, Target: partitionOf(r.TargetTopic, r.Partition), Next: r.Next, End: r.Next,
			Outcome: proof.PartitionPending, Reason: "not judged: the plan was rolled back, and the target has changed since",
		})
	}
	return &verify.Result{Report: proof.Conclude(parts)}
}

// rollbackOffsets returns where Flink resumes, if the plan was rolled back. It leaves out a partition
// whose stored offset has moved beyond that, because the records in between may be lost.
func (w *watcher) rollbackOffsets(ctx context.Context) map[offsetmap.TopicPartition]int64 {
	recorded := w.past.Plan(w.plan.Digest)
	if !recorded.Aborted || w.o.Until == UntilCaughtUp() || w.isRound { // a round must not replace the proof from before the rollback
		return nil
	}
	offsets := map[offsetmap.TopicPartition]int64{}
	stored, _ := w.m.awaitPlannedOffsets(ctx, w.plan) // without them, the comparison goes to the end of the source
	for tp, last := range stored {
		if back := recorded.Progress[tp].Offset.Next(); !back.IsNone() && last.Next().Compare(back) <= 0 {
			offsets[tp] = service.ValueOf(back)
		}
	}
	return offsets
}

// healthAfterProof returns the verdict on the connector. It returns nil if the connector should not be copying for the plan, or if a server cannot be read.
func (w *watcher) healthAfterProof(ctx context.Context) *judge.Status {
	m := w.m
	run, copying := w.past.CurrentRun(w.plan.Digest)
	if !copying {
		return nil
	}
	now, err := m.ask(ctx, w.past, w.judge, judge.Health)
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

// warnOfOtherFaults names the known faults that a comparison of only the first records has not met.
func (w *watcher) warnOfOtherFaults(ctx context.Context, p *Proof, now *judge.Status) {
	if p.ReachesEnd() || !history.FoundEveryRecord(p.Outcome) {
		return
	}
	for _, problem := range now.Problems {
		if failures[problem.Kind] == FailureProof {
			w.m.log.WarnContext(ctx, "the target has the first records, but an earlier comparison has found a fault in later ones", "connector", w.m.connector, "detail", problem.Detail)
		}
	}
}

// explain returns the error of a proof's outcome, with what may keep the connector from copying.
func (w *watcher) explain(ctx context.Context, p *Proof) error {
	err := p.outcomeErr()
	if err == nil || p.Outcome == string(proof.NothingToCopy) || p.Disruptions.Has(CauseConnectorDeleted, CauseConnectorStopped) {
		return err
	}
	isStalled := slices.ContainsFunc(p.Partitions, func(one PartitionProof) bool {
		return one.Outcome == string(proof.PartitionPending) && one.Pending > 0 && one.First.IsNone()
	})
	if isStalled {
		return fmt.Errorf("%w\n  %s", err, w.m.explainStall(ctx, w.plan, p.Copied > 0))
	}
	if tasks, unread := w.m.readTasks(ctx); unread == nil && tasks.problem != "" {
		return fmt.Errorf("%w\n  %s", err, tasks.problem)
	}
	return err
}

package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/consumers/readers"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// RolledBack is the result of [Migration.Rollback].
type RolledBack struct {
	Digest string `json:"digest"`
	// Started is false if the connector never ran. Connect's offsets are then restored, and
	// Flink resumes from its savepoint. Started is true if the connector ran. It is then
	// STOPPED, and Flink resumes from Boundary.
	Started  bool                       `json:"started"`
	Restored []offsetmap.TopicPartition `json:"restored"` // partitions whose offsets were restored, sorted
	Deleted  bool                       `json:"deleted"`  // the connector was deleted, because this migration had created it
	// Untouched lists the target end offsets that have not changed since planning, sorted.
	// It is nil if Started. Otherwise it has every partition, except those for which the
	// plan waives other producers (target/ends-moved). It is empty if the connector was
	// already deleted, because the target topic names come from the connector's config.
	Untouched []journal.PartitionEnd `json:"untouched"`
	Boundary  *FailbackOffsets       `json:"boundary"` // the rollback offsets; nil unless Started
	// Truncated has the offsets, below the cutover offsets, at which the source was truncated, sorted. Flink must resume
	// at those offsets or lower ones, and not from its savepoint. It is nil if Started.
	Truncated []journal.PartitionEnd `json:"truncated,omitempty"`
	// ResumePending is true if it is unknown whether the worker received a resume request,
	// for this plan or for an earlier wave that was resumed since. A delayed request would
	// start the connector while Flink runs. Delete the connector after you return the
	// offsets to Flink and before you start Flink. Connect keeps the connector's offsets.
	ResumePending bool `json:"resumePending"`
	// Halted lists the topics of the plan's earlier waves, sorted. They stopped with the
	// connector and are not in Boundary. To resume them, call [Migration.Reconfigure] with
	// the previous wave's config, and then [Migration.ResumeWave]. Halted is empty if the
	// connector was deleted.
	Halted []string `json:"halted"`
	// Unverified says why it is unknown whether records are lost. For example, rollback/unverified was waived.
	Unverified string `json:"unverified,omitempty"`
	// Uncompared are then the partitions that were added after the start and that no complete
	// proof has compared up to M, sorted. Watch shows whether the target has their records.
	Uncompared []offsetmap.TopicPartition `json:"uncompared,omitempty"`
	// Unproven are the partitions in which a proof has found a fault or unprovable records,
	// sorted. The target may lack records before their C'.
	Unproven []offsetmap.TopicPartition `json:"unproven,omitempty"`
	// ProofFailure describes the failed proof for which rollback/proof-failed was waived.
	// It is empty if no proof has failed.
	ProofFailure string `json:"proofFailure,omitempty"`
}

// Rollback undoes the cutover for all partitions of the plan.
//
// If the connector was never resumed, Rollback restores the offsets that Connect had at
// planning, and reads them back. It deletes the connector if this migration created it.
// Flink can then be restored from its savepoint. An offset that the workers cannot delete stays.
//
// If the connector was resumed, Rollback stops it but does not delete it. It waits until
// no tasks remain and the offsets have been stable for longer than the flush timeout. It
// then returns the rollback offset (the Connect offset M, plus 1) of every partition,
// including partitions and topics that were added after the start. Return them to Flink with
// [Migration.CommitBoundary], [Migration.RewriteSavepoint] or [Migration.Failback].
//
// Connect's offsets can lag the copied records by one flush, so Rollback also compares the
// end of the target with the source. [FailbackOffsets.Next] is above M + 1 if the target
// certainly has all records up to there. [FailbackOffsets.Repeated] counts the expected
// duplicates. Resuming at the rollback offsets loses no record, even if this comparison
// is inconclusive.
//
// Flink copies no record before those offsets, so Rollback first compares all that is unverified, while the connector
// still runs, and the rest after the stop. Without [WithService], that comparison begins at the cutover offsets.
//
// If the cutover has drained a topic, Rollback tries that drain before the stop, and repeats it afterwards: see [WithDrain].
//
// Seven cases block until they are waived in [RollbackOptions.Acceptances]:
//
//   - rollback/not-fenced: workers with exactly-once support could not fence the stopped tasks.
//   - rollback/operator: Strimzi might resume the connector. With [WithConnectorResource], Rollback
//     sets the resource's state to stopped, and never deletes the connector.
//   - rollback/start-unrecorded: the offsets have advanced, but the journal has no start
//     record, so it is unknown whether the connector started at the cutover offsets.
//   - rollback/proof-failed: the target lacks records, or a topic was recreated.
//     A skipped record would stay lost. A repair clears this finding,
//     and so does a later proof that finds every record of the same range. With a plan from a savepoint,
//     it blocks before the connector is stopped.
//     Waive it for [journal.FormOldSavepoint], which copies those records again.
//   - rollback/lost-before-cutover: the target lacks copies from before the cutover offsets, which no form of failback restores.
//     If the connector never ran, the source was truncated below those offsets: see [RolledBack.Truncated].
//   - rollback/unverified: the comparison could not be finished. Its waiver skips the comparison, for an emergency.
//   - rollback/topic-deleted: the source has deleted one of the plan's topics, which then gets no offsets.
//
// No waiver helps if the source has recreated a topic of the plan, or has deleted all. With a plan
// from a savepoint, that also blocks before the connector is stopped.
//
// If an earlier wave was resumed before the offsets were returned to Flink, call Rollback
// again to stop that wave. Offsets cannot be returned while the connector is running.
//
// After a rollback, the plan cannot be applied or started; make a new plan to migrate
// again. The plan stays usable if Rollback was refused before it changed anything.
func (m *Migration) Rollback(ctx context.Context, plan *offsetmap.Plan, o RollbackOptions) (*RolledBack, error) {
	return lockedStep(ctx, m, "rollback", plan, func(ctx context.Context) (*RolledBack, error) {
		if err := o.Tail.check(); err != nil {
			return nil, fmt.Errorf("rollback: %w", err)
		}
		m.catchUp(ctx, plan)
		account, done := m.newAccountant(ctx, plan, o.Acceptances)
		defer done()
		groups, err := m.tryRollback(ctx, plan, account)
		if err != nil {
			return nil, err
		}
		r, err := m.reachRollbackGoal(ctx, engine.Rollback, plan, o.Acceptances)
		var out *RolledBack
		if err == nil {
			out, err = m.rolledBack(ctx, plan, r, account, groups, o)
		}
		if !r.rollbackBegun {
			return nil, err
		}
		end := journal.Entry{Act: journal.OpRollback, Phase: journal.PhaseDone, Plan: plan.Digest, Stood: map[string]string{}}
		if err == nil {
			end.Accepted = slices.Concat(r.unfenced, r.operator)
		}
		if err == nil && !out.Started {
			found := offsetmap.Accept(account.lostBeforeCutover(), o.Acceptances)
			end.Accepted = append(end.Accepted, collect.Without(found, func(f offsetmap.Finding) bool { return f.Accepted == nil })...)
		}
		if r.seen.Settled { // even if no rollback offsets were computed
			stored := valueOf(r.seen.Stored)
			end.Stood, end.Ends = topicOffsets(engine.EarlierTopics(plan), stored.Offsets), earlierEnds(r.seen)
			end.CameTo, end.Settled = progressOf(end.Ends, stored.Offsets), settledAt(stored.Offsets, r.seen.Active)
			end.Topics = collect.SortedKeys(r.added)
			maps.Copy(end.Stood, r.added)
		}
		if err == nil && out.Started {
			for _, deleted := range deletedTopics(plan, r.seen, o.Acceptances) {
				end.Accepted = append(end.Accepted, deleted)
				end.Stood[deleted.Scope] = engine.DigestByTopic(valueOf(r.seen.Stored).Offsets)[deleted.Scope]
			}
			end.CameTo = append(end.CameTo, out.Boundary.progress(r.seen)...)
			for _, p := range out.Boundary.Partitions {
				if p.Added && !p.Stored.IsNone() {
					end.Added = append(end.Added, journal.AddedPartition{TopicPartition: p.TopicPartition, TopicID: p.TopicID})
				}
			}
			var file []byte
			file, err = out.Boundary.Encode()
			end.File = jsonfile.Sum(file)
		}
		if err != nil {
			end.Phase, end.Detail = journal.PhaseFailed, err.Error()
		}
		if jerr := m.journalEnd(ctx, end); jerr != nil {
			return nil, fmt.Errorf("rollback: %w", errors.Join(err, jerr))
		}
		m.hold(ctx, plan, statetopic.Rollback, out == nil || out.Started)
		return out, err
	})
}

// CheckRollback returns the error with which [Migration.Rollback] would refuse to stop the connector because of its operator, its
// copy or its consumers. It changes no connector. Use it before you stop several connectors of one job.
func (m *Migration) CheckRollback(ctx context.Context, plan *offsetmap.Plan, o RollbackOptions) error {
	if err := m.checkPlan(plan); err != nil {
		return prefixed("rollback", err)
	}
	m.catchUp(ctx, plan)
	watcher := &observer{m: m, plan: plan, goal: engine.Rollback}
	watcher.observeAfter(ctx, m.readJournal(ctx))
	found := m.operatorFindings(ctx, plan, watcher.facts, false)
	found = slices.DeleteFunc(found, func(f offsetmap.Finding) bool { return f.Check != checkid.RollbackOperator })
	if err := preflight.Blocked(offsetmap.Accept(found, o.Acceptances)); err != nil {
		return notStopped(err)
	}
	account, done := m.newAccountant(ctx, plan, o.Acceptances)
	defer done()
	_, err := m.tryRollback(ctx, plan, account)
	return cmp.Or(err, ctx.Err())
}

// tryRollback does what a rollback can do while the connector copies, and returns the groups that it must drain.
func (m *Migration) tryRollback(ctx context.Context, plan *offsetmap.Plan, account *accountant) (none readers.Census, _ error) {
	if err := m.checkBeforeRollback(ctx, plan, account); err != nil {
		return none, err
	}
	groups, blockers := m.tryRollbackDrain(ctx, plan)
	if len(blockers) > 0 {
		return none, notStopped(cmp.Or(ctx.Err(), drainHalt(blockers)))
	}
	return groups, nil
}

// checkBeforeRollback makes the long comparison, and refuses a rollback whose offsets would be blocked, while the connector still copies.
func (m *Migration) checkBeforeRollback(ctx context.Context, plan *offsetmap.Plan, account *accountant) error {
	if isOwnPlan := m.checkPlan(plan) == nil; !isOwnPlan { // the rollback reports it
		return nil
	}
	h := m.readJournal(ctx).Plan(plan.Digest)
	if h.RolledBack && h.Resumed || h.StartConflict { // without a start, no later step checks the source
		return nil
	}
	account.ask(ctx)
	findings := account.findings(ctx)
	if !h.ResumeConfirmed && preflight.Blocked(findings) == nil {
		return nil
	}
	lost := m.lostTopics(ctx, plan, account.waivers)
	// After a failed proof, a job without a savepoint continues from its own offsets, for which the connector must stop.
	mustStop := plan.Body.Savepoint == nil && account.failure(ctx) != ""
	err := account.blocked(ctx, slices.Concat(findings, lost))
	if err == nil || ctx.Err() != nil || mustStop {
		return nil //nolint:nilerr // the rollback itself reports the findings, or the end of the context
	}
	return notStopped(err)
}

func notStopped(why error) error {
	return inOperation(engine.Rollback, fmt.Errorf("nothing was changed, and the connector was not stopped: %w", why))
}

// lostTopics returns the findings of [offsetmap.Plan.Reverse] about deleted and recreated topics, which need no stable offsets.
func (m *Migration) lostTopics(ctx context.Context, plan *offsetmap.Plan, waivers []offsetmap.Acceptance) []offsetmap.Finding {
	source, _ := kafkaread.Topics(ctx, m.source.Admin, topicsOf(plan)...) // the rollback reports a source that does not answer
	now := offsetmap.Return{Measured: measuredByPartition{}, Acceptances: waivers}
	for _, row := range plan.Body.Rows {
		if t := source.Topics[row.Topic]; !t.Missing() {
			now.Measured[row.TopicPartition] = offsetmap.Measured{TopicID: cmp.Or(t.ID, row.TopicID)}
		}
	}
	_, findings := plan.Reverse(now)
	return collect.Without(findings, func(f offsetmap.Finding) bool { return !isLostForGood(f) && !isTopicDeleted(f) })
}

// isLostForGood reports whether a finding says that the job's offsets are for a log that no longer exists.
func isLostForGood(f offsetmap.Finding) bool {
	return f.Check == checkid.SourcePartitionMissing || f.Check == checkid.SourceTopicRecreated
}

// losesPlannedTopic reports whether such a finding concerns a partition of the plan, so that no rollback is possible.
func losesPlannedTopic(plan *offsetmap.Plan, findings []offsetmap.Finding) bool {
	lost := map[string]bool{}
	for _, f := range findings {
		lost[f.Scope] = lost[f.Scope] || isLostForGood(f)
	}
	return slices.ContainsFunc(plan.Body.Rows, func(row offsetmap.Row) bool { return lost[row.String()] })
}

func isTopicDeleted(f offsetmap.Finding) bool { return f.Check == checkid.RollbackTopicDeleted }

// RollbackOptions configures [Migration.Rollback].
type RollbackOptions struct {
	// Acceptances are waivers for rollback findings. The plan's waivers do not apply.
	Acceptances []offsetmap.Acceptance
	// Tail limits the comparison of the end of the target with the source.
	Tail TailBounds
}

func (m *Migration) rolledBack(ctx context.Context, plan *offsetmap.Plan, r goalResult, account *accountant, groups readers.Census, o RollbackOptions) (*RolledBack, error) {
	past := valueOf(r.seen.History)
	out := &RolledBack{Digest: plan.Digest, Restored: []offsetmap.TopicPartition{}, Halted: []string{}}
	out.Deleted = past.Deleted && r.lastAction != engine.Reverse
	if !out.Deleted {
		out.Halted = collect.NonNil(collect.SortedKeys(engine.EarlierTopics(plan)))
	}
	for _, c := range r.written {
		out.Restored = append(out.Restored, c.TopicPartition)
	}
	if r.lastAction != engine.Reverse {
		out.Untouched, out.Unverified = collect.NonNil(r.untouched), account.doubt(nil)
		for _, tp := range collect.KeysInOrder(account.truncated) {
			out.Truncated = append(out.Truncated, journal.PartitionEnd{TopicPartition: tp, End: service.Next(account.truncated[tp])})
		}
		return out, nil
	}
	account.ask(ctx)
	rows, findings := reverseOffsets(plan, r.seen, account.Record, o.Acceptances)
	if err := account.blocked(ctx, append(findings, account.findings(ctx)...)); err != nil {
		return nil, inOperation(engine.Rollback, fmt.Errorf("the connector is STOPPED: %w", err))
	}
	if err := m.drainAfterRollback(ctx, plan, r.seen, groups); err != nil {
		return nil, err
	}
	out.Started, out.ResumePending = true, past.ResumePending || r.seen.Earlier[past.OtherStarted].ResumePending
	out.Boundary = &FailbackOffsets{
		APIVersion: offsetmap.APIVersion, Kind: BoundaryKind, CreatedAt: offsetmap.At(m.now()),
		Plan: plan.Digest, SourceID: plan.Body.Source.ID, Connector: plan.Body.Connector.Name, Partitions: rows,
		Delivered: m.readDelivered(ctx, plan, rows, r.seen, account.Record, o.Tail),
	}
	recorded := m.readJournal(context.WithoutCancel(ctx))
	if recorded.Err != nil {
		return nil, fmt.Errorf("rollback: the connector is STOPPED: %w: the journal: %w", ErrNotKnown, recorded.Err)
	}
	proofs := recorded.Plan(plan.Digest).Proofs
	out.Unproven, out.ProofFailure, out.Unverified = account.unproven(proofs), account.failure(ctx), account.doubt(rows)
	if why := account.neverCompared(ctx); why != "" {
		m.log.WarnContext(ctx, "it is not known whether records before the rollback offsets are lost", "connector", m.connector, "detail", why)
	}
	for _, row := range rows {
		if end, _ := proofs.ProvenEnd(row.TopicPartition, row.TopicID); out.Unverified != "" && row.Added && row.Copied > end {
			out.Uncompared = append(out.Uncompared, row.TopicPartition)
		}
	}
	return out, nil
}

// unchangedTargetEnds lists the target end offsets that have not changed since planning.
func unchangedTargetEnds(plan *offsetmap.Plan, seen engine.Observed) []journal.PartitionEnd {
	var out []journal.PartitionEnd
	measured := valueOf(seen.Measured)
	for _, row := range plan.Body.Rows {
		if end := measured[row.TopicPartition].TargetEnd; !end.IsNone() && end == row.TargetEnd {
			out = append(out, journal.PartitionEnd{TopicPartition: row.TopicPartition, End: end})
		}
	}
	return out
}

// reverseOffsets computes C' from offsets that are stable.
func reverseOffsets(plan *offsetmap.Plan, seen engine.Observed, r statetopic.Record, waivers []offsetmap.Acceptance) ([]offsetmap.Reverse, []offsetmap.Finding) {
	past := valueOf(seen.History)
	stored := valueOf(seen.Stored)
	measured := valueOf(seen.Measured)
	selected := map[string]offsetmap.TopicID{} // only covered topics are measured
	for tp, m := range measured {
		selected[tp.Topic] = cmp.Or(past.TopicIDs[tp.Topic], m.TopicID)
	}
	starts, ends := copyStarts(plan, seen, r)
	moved := *plan
	moved.Body.Rows = slices.Clone(plan.Body.Rows)
	for i, row := range moved.Body.Rows { // an offset that a repair has written needs no copies on the target
		if start := starts[row.TopicPartition]; start.Compare(row.Next) > 0 && start == stored.Offsets[row.TopicPartition].Next() {
			moved.Body.Rows[i].Write, _ = start.Write()
		}
	}
	return moved.Reverse(offsetmap.Return{
		Stored: stored.Offsets, Measured: measured, Selected: selected, Ends: ends, CameTo: past.Progress,
		Overtaken: past.StartConflict, Unrecorded: past.StartEnds == nil, Acceptances: waivers,
	})
}

// deletedTopics returns a finding for each topic that only a waiver leaves out of the rollback.
func deletedTopics(plan *offsetmap.Plan, seen engine.Observed, waivers []offsetmap.Acceptance) []offsetmap.Finding {
	_, findings := reverseOffsets(plan, seen, statetopic.Record{}, waivers)
	return collect.Without(findings, func(f offsetmap.Finding) bool { return !isTopicDeleted(f) })
}

// copyStarts returns the source and target offsets at which the copy of each planned partition has begun. If another
// process resumed the connector, the target's are those at planning. The record, which may be empty, has the starts that
// a repair has moved, because the target was recreated or truncated.
func copyStarts(plan *offsetmap.Plan, seen engine.Observed, r statetopic.Record) (source, target history.Ends) {
	recorded := valueOf(seen.History).StartEnds
	source, target = history.Ends{}, history.Ends{}
	for _, row := range plan.Body.Rows {
		tp := row.TopicPartition
		source[tp], target[tp] = row.Next, recorded[tp]
		switch began := r.Topics[row.Topic].Repaired[row.Partition].Began; {
		case began != nil && r.Origin == plan.Digest:
			source[tp], target[tp] = service.Next(began.Source), service.Next(began.Target)
		case recorded == nil:
			target[tp] = row.TargetEnd
		}
	}
	return source, target
}

// progressOf returns the progress of each partition from the offsets of a stopped connector.
func progressOf(ends []journal.PartitionEnd, stored history.Offsets) (out []offsetmap.CameTo) {
	for _, e := range ends {
		out = append(out, offsetmap.CameTo{TopicPartition: e.TopicPartition, Offset: stored[e.TopicPartition], TargetEnd: e.End})
	}
	return out
}

// progress returns the progress of each partition from C', which can be ahead of Connect's offsets.
func (b *FailbackOffsets) progress(seen engine.Observed) (out []offsetmap.CameTo) {
	measured := valueOf(seen.Measured)
	for _, p := range b.Partitions {
		tp := p.TopicPartition
		last, _ := b.Next(tp).Write() // each partition of a boundary has a C'
		out = append(out, offsetmap.CameTo{TopicPartition: tp, Offset: last.Result(), TargetEnd: measured[tp].TargetEnd})
	}
	return out
}

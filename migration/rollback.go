package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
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
// If the cutover has drained a topic, Rollback drains it again after the stop: see [WithDrain].
//
// Five cases block until they are waived in [RollbackOptions.Acceptances]:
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
//   - rollback/unverified: the comparison could not be finished. Its waiver skips the comparison, for an emergency.
//
// No waiver helps if the source has deleted or recreated a topic of the plan. With a plan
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
		if err := m.checkBeforeRollback(ctx, plan, account); err != nil {
			return nil, err
		}
		r, err := m.reachRollbackGoal(ctx, engine.Rollback, plan, o.Acceptances)
		var out *RolledBack
		if err == nil {
			out, err = m.rolledBack(ctx, plan, r, account, o)
		}
		if !r.rollbackBegun {
			return nil, err
		}
		end := journal.Entry{Act: journal.OpRollback, Phase: journal.PhaseDone, Plan: plan.Digest}
		if err == nil {
			end.Accepted = slices.Concat(r.unfenced, r.operator)
		}
		if r.seen.Settled { // even if no rollback offsets were computed
			stored := valueOf(r.seen.Stored)
			end.Stood, end.Ends = topicOffsets(engine.EarlierTopics(plan), stored.Offsets), earlierEnds(r.seen)
			end.CameTo, end.Settled = progressOf(end.Ends, stored.Offsets), settledAt(stored.Offsets, r.seen.Active)
			end.Topics = collect.SortedKeys(r.added)
			maps.Copy(end.Stood, r.added)
		}
		if err == nil && out.Started {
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

// checkBeforeRollback makes the long comparison, and refuses a rollback whose offsets would be blocked, while the connector still copies.
func (m *Migration) checkBeforeRollback(ctx context.Context, plan *offsetmap.Plan, account *accountant) error {
	if isOwnPlan := m.checkPlan(plan) == nil; !isOwnPlan { // the rollback reports it
		return nil
	}
	h := m.readJournal(ctx).Plan(plan.Digest)
	if h.RolledBack || h.StartConflict {
		return nil
	}
	account.ask(ctx)
	findings := account.findings(ctx)
	if !h.ResumeConfirmed && preflight.Blocked(findings) == nil {
		return nil
	}
	lost := m.lostTopics(ctx, plan)
	hasSavepoint := plan.Body.Savepoint != nil
	// After a failed proof, a job without a savepoint continues from its own offsets, for which the connector must stop.
	mustStop := !hasSavepoint && account.failure(ctx) != ""
	err := m.blockedRollback(ctx, plan, slices.Concat(findings, lost))
	switch {
	case ctx.Err() != nil, mustStop:
		return nil //nolint:nilerr // the rollback itself reports the findings, or the end of the context
	case hasSavepoint && len(lost) > 0:
		err = hint.Next(err, "{run:status}, and keep the connector, because the job's savepoint is for a topic that no longer exists")
	case preflight.Blocked(findings) == nil:
		return nil
	}
	return inOperation(engine.Rollback, fmt.Errorf("nothing was changed, and the connector was not stopped: %w", err))
}

// lostTopics returns a finding for each partition that has no rollback offset even with a waiver, because its topic was deleted or recreated.
func (m *Migration) lostTopics(ctx context.Context, plan *offsetmap.Plan) (findings []offsetmap.Finding) {
	names := distinct(plan.Body.Rows, func(row offsetmap.Row) string { return row.Topic })
	source, _ := kafkaread.Topics(ctx, m.source.Admin, names...) // the rollback reports a source that does not answer
	var noID offsetmap.TopicID
	for _, row := range plan.Body.Rows {
		switch t := source.Topics[row.Topic]; {
		case t.Missing():
			findings = append(findings, blocking(checkid.SourcePartitionMissing, row.TopicPartition.String(), "the topic was deleted, so the partition has no rollback offset"))
		case t.ID != noID && row.TopicID != noID && t.ID != row.TopicID:
			findings = append(findings, blocking(checkid.SourceTopicRecreated, row.TopicPartition.String(), "the topic was recreated, so the job's offsets are not valid in it"))
		}
	}
	return findings
}

// RollbackOptions configures [Migration.Rollback].
type RollbackOptions struct {
	// Acceptances are waivers for rollback findings. The plan's waivers do not apply.
	Acceptances []offsetmap.Acceptance
	// Tail limits the comparison of the end of the target with the source.
	Tail TailBounds
}

func (m *Migration) rolledBack(ctx context.Context, plan *offsetmap.Plan, r goalResult, account *accountant, o RollbackOptions) (*RolledBack, error) {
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
		out.Untouched = collect.NonNil(r.untouched)
		return out, nil
	}
	rows, findings := reverseOffsets(plan, r.seen, o.Acceptances)
	account.ask(ctx)
	if err := m.blockedRollback(ctx, plan, append(findings, account.findings(ctx)...)); err != nil {
		return nil, inOperation(engine.Rollback, fmt.Errorf("the connector is STOPPED: %w", err))
	}
	if err := m.drainAfterRollback(ctx, plan, r.seen); err != nil {
		return nil, err
	}
	out.Started, out.ResumePending = true, past.ResumePending || r.seen.Earlier[past.OtherStarted].ResumePending
	out.Boundary = &FailbackOffsets{
		APIVersion: offsetmap.APIVersion, Kind: BoundaryKind, CreatedAt: offsetmap.At(m.now()),
		Plan: plan.Digest, SourceID: plan.Body.Source.ID, Connector: plan.Body.Connector.Name, Partitions: rows,
		Delivered: m.readDelivered(ctx, plan, rows, r.seen, o.Tail),
	}
	recorded := m.readJournal(context.WithoutCancel(ctx))
	if recorded.Err != nil {
		return nil, fmt.Errorf("rollback: the connector is STOPPED: %w: the journal: %w", ErrNotKnown, recorded.Err)
	}
	proofs := recorded.Plan(plan.Digest).Proofs
	out.Unproven, out.ProofFailure, out.Unverified = account.unproven(proofs), account.failure(ctx), account.doubt(rows)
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
func reverseOffsets(plan *offsetmap.Plan, seen engine.Observed, waivers []offsetmap.Acceptance) ([]offsetmap.Reverse, []offsetmap.Finding) {
	past := valueOf(seen.History)
	stored := valueOf(seen.Stored)
	measured := valueOf(seen.Measured)
	selected := map[string]offsetmap.TopicID{} // only covered topics are measured
	for tp, m := range measured {
		selected[tp.Topic] = cmp.Or(past.TopicIDs[tp.Topic], m.TopicID)
	}
	return plan.Reverse(offsetmap.Return{
		Stored: stored.Offsets, Measured: measured, Selected: selected, Ends: startEnds(plan, seen), CameTo: past.Progress,
		Overtaken: past.StartConflict, Unrecorded: past.StartEnds == nil, Acceptances: waivers,
	})
}

// startEnds returns the target end offsets before the first resume. If another process
// resumed the connector, it returns those at planning.
func startEnds(plan *offsetmap.Plan, seen engine.Observed) history.Ends {
	if past := valueOf(seen.History); past.StartEnds != nil {
		return past.StartEnds
	}
	ends := make(history.Ends, len(plan.Body.Rows))
	for _, row := range plan.Body.Rows {
		ends[row.TopicPartition] = row.TargetEnd
	}
	return ends
}

// RollbackChoices lists the ways in which Flink could resume, with the duplicates and losses
// of each. If the connector is running, the counts grow as it copies more records.
type RollbackChoices struct {
	Digest string         `json:"digest"`
	At     offsetmap.Time `json:"at"`
	// State is the connector's state. Unless it is STOPPED, the end of the target was not
	// compared, and the records copied since the last commit are unknown.
	State      string            `json:"state"`
	Partitions []PartitionChoice `json:"partitions"` // sorted
	Forms      []FormChoice      `json:"forms"`
	// Unverified says why more records may be lost at the rollback offsets than are counted. It is empty if the count is complete.
	Unverified string `json:"unverified,omitempty"`
	// Siblings names the other migrations of the job that the offsets and the counts include. Package workspace sets it.
	Siblings []string `json:"siblings,omitempty"`
	// Findings are those that would block a rollback or need a waiver.
	Findings []offsetmap.Finding `json:"findings"` // sorted
}

// A PartitionChoice has the offsets at which Flink could resume one partition. Records are
// counted on the source, with the Flink job's isolation level.
type PartitionChoice struct {
	offsetmap.TopicPartition
	C         offsetmap.NextOffset `json:"c"`         // from the savepoint; null for a partition that was added since
	Committed offsetmap.NextOffset `json:"committed"` // M + 1, or the log start offset if that is higher
	Next      offsetmap.NextOffset `json:"next"`      // C'
	// SinceC counts the records from C to C', which the old savepoint would duplicate.
	// SinceCommit counts those from M + 1 to C', which were copied but not committed.
	SinceC      int64 `json:"sinceC"`
	SinceCommit int64 `json:"sinceCommit"`
	// Beyond counts the records from C' onward that the target already has. Every choice
	// duplicates them.
	Beyond int64 `json:"beyond"`
	// Uncounted counts the offsets before C' that were not read. Each may be a record.
	Uncounted int64 `json:"uncounted"`
	// Expired counts the offsets from C onward that the source has deleted. Lost counts
	// those of them that Connect has not recorded as copied.
	Expired int64 `json:"expired"`
	Lost    int64 `json:"lost"`
	// Missing counts the records that the connector has passed, and that the target lacks.
	Missing int64 `json:"missing,omitempty"`
	// Doubt says why there may be more duplicates than counted. It is empty if the count is exact.
	Doubt string `json:"doubt"`
}

// A FormChoice is the cost of one failback mode.
type FormChoice struct {
	Form     journal.FailbackMode `json:"form"`
	Possible bool                 `json:"possible"`
	Why      string               `json:"why"` // why the mode is impossible, or what it requires; may be empty
	// Repeated counts the records that would be duplicated.
	Repeated int64 `json:"repeated"`
	// Certain is true if there would be no other duplicates.
	Certain bool `json:"certain"`
	// Lost counts the offsets that the job would not read, because they have expired or the
	// log was truncated below C. The target has those before M + 1. At the rollback offsets, it also counts the missing records.
	Lost int64 `json:"lost"`
}

// ChoicesOptions limits what [Migration.RollbackChoices] reads.
type ChoicesOptions struct {
	// Tail limits the comparison of the end of the target. Its Records and Bytes also limit
	// the counting of each source partition from C onward. Counting takes at most a minute.
	Tail TailBounds
}

// RollbackChoices counts the records that each failback mode would duplicate or lose. It compares what is
// unverified, and saves only that progress. It does not stop the connector or write to the journal, so it can be called
// at any time after the start. The error wraps [ErrNotKnown] if the connector, the offsets
// or the journal cannot be read.
func (m *Migration) RollbackChoices(ctx context.Context, plan *offsetmap.Plan, o ChoicesOptions) (_ *RollbackChoices, err error) {
	defer addPrefix(&err, "rollback choices")
	if err := m.checkPlan(plan); err != nil {
		return nil, err
	}
	if err := o.Tail.check(); err != nil {
		return nil, err
	}
	past := m.readJournal(ctx)
	seen := (&observer{m: m, plan: plan, goal: engine.Rollback}).observeAfter(ctx, past)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c, read := seen.Connector.Get()
	_, stored := seen.Stored.Get()
	measured, known := seen.Measured.Get()
	if err := errors.Join(prefixed("the journal", past.Err), seen.Connector.Err(), seen.Stored.Err(), seen.Measured.Err()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotKnown, err)
	}
	if !read || !stored || !known {
		return nil, fmt.Errorf("the connector's progress %w: connector %s does not exist", ErrNotKnown, m.connector)
	}
	out := &RollbackChoices{Digest: plan.Digest, At: offsetmap.At(m.now()), State: c.State, Partitions: []PartitionChoice{}}
	account, done := m.newAccountant(ctx, plan, nil)
	defer done()
	account.ask(ctx)
	rows, findings := reverseOffsets(plan, seen, nil)
	out.Findings = collect.NonNil(slices.Concat(findings, account.findings(ctx)))
	slices.SortStableFunc(out.Findings, offsetmap.Finding.Compare)
	if rows == nil { // the counts help to decide whether to waive the findings
		rows, _ = reverseOffsets(plan, seen, waiversOf(findings))
	}
	out.Unverified = account.doubt(rows)
	if rows != nil {
		var tail []DeliveredPartition
		if c.IsIdle() {
			tail = m.readDelivered(ctx, plan, rows, seen, o.Tail)
		}
		out.Partitions, err = m.countChoices(ctx, plan, rows, tail, measured, o)
		if err != nil {
			return nil, err
		}
	}
	for i, p := range out.Partitions {
		if f, failed := account.Faults[p.TopicPartition]; failed {
			out.Partitions[i].Missing = f.Missing + f.Altered
			if f.Missing+f.Altered+f.OutOfOrder == 0 {
				out.Unverified = cmp.Or(out.Unverified, judge.DescribeFault(p.TopicPartition, f))
			}
		}
	}
	out.Forms = formChoices(plan, out.Partitions, measured, past.Failbacks(plan.Digest, history.Destination{}))
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return out, nil
}

// waiversOf waives every finding that can be waived, to preview the result.
func waiversOf(findings []offsetmap.Finding) []offsetmap.Acceptance {
	var out []offsetmap.Acceptance
	for _, f := range findings {
		if f.Acceptable != offsetmap.Never {
			out = append(out, offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "nobody", Reason: "counted beforehand"})
		}
	}
	return out
}

// countChoices counts the source's records between C, M + 1 and C'.
func (m *Migration) countChoices(
	ctx context.Context, plan *offsetmap.Plan, rows []offsetmap.Reverse, tail []DeliveredPartition, measured measuredByPartition, o ChoicesOptions,
) ([]PartitionChoice, error) {
	begin := cutoverOffsets(plan)
	out := make([]PartitionChoice, 0, len(rows))
	var spans []proof.Span
	for i, row := range rows {
		p := PartitionChoice{TopicPartition: row.TopicPartition, C: begin[row.TopicPartition], Committed: row.Next, Next: row.Next, Lost: row.Lost}
		if tail == nil {
			p.Doubt = "the connector is not stopped, so the records copied since the last commit are unknown"
		} else {
			p.Next, p.Beyond, p.Doubt = tail[i].Next, tail[i].Beyond, tail[i].Doubt
		}
		from := p.C
		if row.Added {
			from = firstOffset
		}
		expired, _ := measured[row.TopicPartition].Range.Start.Sub(from)
		p.Expired = max(0, expired)
		spans = append(spans, proof.Span{TopicPartition: row.TopicPartition, From: from, To: p.Committed},
			proof.Span{TopicPartition: row.TopicPartition, From: p.Committed, To: p.Next})
		out = append(out, p)
	}
	counted, err := proof.Count(ctx, m.source.readAt(plan.Body.Isolation), spans, proof.ReadLimits{Records: o.Tail.Records, Bytes: o.Tail.Bytes})
	if err != nil {
		return nil, fmt.Errorf("count the source's records: %w", err)
	}
	for i := range out {
		before, since := counted[2*i], counted[2*i+1]
		out[i].SinceCommit = since.Records
		out[i].SinceC = before.Records + since.Records
		out[i].Uncounted = before.Rest + since.Rest
	}
	return out, nil
}

// formChoices computes whether each failback mode is possible, and its cost.
func formChoices(plan *offsetmap.Plan, partitions []PartitionChoice, measured measuredByPartition, earlier history.Failbacks) []FormChoice {
	// All modes but the old savepoint resume at the rollback offsets, and so have the same cost.
	atRollbackOffsets, old := FormChoice{Certain: true}, FormChoice{Certain: true}
	for _, p := range partitions {
		atRollbackOffsets.Repeated += p.Beyond
		atRollbackOffsets.Lost += p.Lost + p.Missing
		atRollbackOffsets.Certain = atRollbackOffsets.Certain && p.Doubt == ""
		old.Repeated += p.Beyond + p.SinceC
		old.Certain = old.Certain && p.Doubt == "" && p.Uncounted == 0
		if p.C.IsNone() {
			old.Lost += p.Expired // a partition that was added since counts from its first record
		}
	}
	for _, row := range plan.Body.Rows {
		expired, truncated, _ := countUnreadable(row, measured[row.TopicPartition].Range)
		old.Lost += expired + truncated
	}
	topics := distinct(partitions, func(p PartitionChoice) string { return p.Topic })
	isLost := func(row offsetmap.Row) bool {
		now, found := measured[row.TopicPartition]
		return !found || now.TopicID != row.TopicID
	}
	var out []FormChoice
	for _, form := range []journal.FailbackMode{
		journal.FormSavepoint, journal.FormGroup, journal.FormInitializer, journal.FormLegacy, journal.FormSQL, journal.FormOldSavepoint,
	} {
		c := atRollbackOffsets
		if form == journal.FormOldSavepoint {
			c = old
		}
		c.Form, c.Possible = form, true
		needsSavepoint := form == journal.FormSavepoint || form == journal.FormOldSavepoint
		switch {
		case plan.Body.Predecessor != nil:
			c.Possible, c.Why = false, "the plan took over from "+history.Predecessor(plan.Body)+", not from Flink"
		case len(partitions) == 0 && form != journal.FormOldSavepoint:
			c.Possible, c.Certain, c.Why = false, false, "a rollback would be refused, so there are no rollback offsets"
		case plan.Body.Savepoint == nil && needsSavepoint:
			c.Possible, c.Why = false, "the plan was made from a consumer group, so no savepoint of the job is known"
		case len(partitions) == 0 && slices.ContainsFunc(plan.Body.Rows, isLost):
			c.Possible, c.Certain, c.Why = false, false, "a topic of the savepoint was deleted or recreated"
		case len(partitions) == 0:
			c.Certain, c.Why = false, "the number of duplicates is unknown, because a rollback would be refused"
		case form == journal.FormSQL && len(topics) > 1:
			c.Why = "a table with specific offsets can read only one topic: " + strings.Join(topics, ", ") + " need one table each"
		case form == journal.FormOldSavepoint:
			c.Why = history.RestoreWarning(plan.Body.Rows)
		case form == journal.FormGroup:
			c.Why = "a group's offsets expire after offsets.retention.minutes"
		}
		if len(earlier.Plans) > 0 {
			c.Possible, c.Why = false, "another plan for these topics was already returned to Flink: see rollback/another-form"
		}
		for _, other := range earlier.Others {
			if other.Form != form {
				c.Possible, c.Why = false, "Flink was already told to resume "+other.String()+": see rollback/another-form"
			}
		}
		out = append(out, c)
	}
	return out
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

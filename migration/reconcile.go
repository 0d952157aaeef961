package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// maxSteps limits the operations for one goal. A plan needs only a few; more mean that
// another process is interfering.
const maxSteps = 24

// maxSettles limits the waits for stable offsets in a rollback or a failback. A stopped task
// commits only within the flush timeout, so changes that continue come from another process.
const maxSettles = 3

// goalResult is the result of working towards a goal.
type goalResult struct {
	seen          engine.Observed // what the last decision was made from
	lastAction    engine.Action
	written       []engine.Change
	before        history.Offsets // what was stored before the last write
	performed     []string        // the operations that changed something
	rollbackBegun bool            // the journal records that a rollback began
	entries       int             // length of the journal at the last decision
	// untouched has the target end offsets that matched the plan, from the last observation
	// that had any. The target topics are unknown once the connector is deleted.
	untouched []journal.PartitionEnd
	// operator has the waived findings about an operator that might resume the connector.
	operator []offsetmap.Finding
	// unfenced has the waived finding about tasks that could not be fenced.
	unfenced []offsetmap.Finding
	// added has the digests of the offsets that a rollback leaves for the topics that updates have added.
	added map[string]string
}

// did reports whether the operation a was performed.
func (r goalResult) did(a engine.Action) bool { return slices.Contains(r.performed, string(a)) }

// resumePending returns RolledBack.ResumePending from the last read of the journal.
func (r goalResult) resumePending() bool {
	return valueOf(r.seen.History).ResumePending
}

// changesState reports whether an operation changes anything outside the journal.
func changesState(a engine.Action) bool {
	return slices.Contains([]engine.Action{engine.Write, engine.Resume, engine.Stop, engine.Delete, engine.PutConfig}, a)
}

// undoes reports whether a goal is a rollback or a failback.
func undoes(goal engine.Goal) bool { return goal == engine.Rollback || goal.IsFailback() }

// goalInput is the input of a step that works towards a goal. Only the plan is required.
type goalInput struct {
	plan *offsetmap.Plan
	// validated says that the plan is known to match its digest and the connector. Checking a large plan takes long.
	validated  bool
	approvedBy string
	// approvedDraft is the digest of the draft whose approval covers the plan.
	approvedDraft string
	setDigest     string
	wave          wave
	prior         priorReads
	// offsetsPerRequest limits one write of offsets. By default, it is [connectrest.DefaultPartEntries].
	offsetsPerRequest int
	// saveBackup receives Connect's offsets before the plan's first write.
	saveBackup func(context.Context, *OffsetsBackup) error
	// onResume receives the last measurement when the worker has accepted the resume.
	onResume func(measuredByPartition)
}

// validate checks the plan of a step, unless that has been done.
func (m *Migration) validate(goal engine.Goal, in goalInput) error {
	if in.validated {
		return nil
	}
	return inOperation(goal, m.checkPlan(in.plan))
}

// reachRollbackGoal validates the plan, and works towards a rollback or a failback, which have waivers of their own.
func (m *Migration) reachRollbackGoal(ctx context.Context, goal engine.Goal, plan *offsetmap.Plan, waivers []offsetmap.Acceptance) (goalResult, error) {
	if err := m.checkPlan(plan); err != nil {
		return goalResult{}, inOperation(goal, err)
	}
	return m.reachGoal(ctx, goal, goalInput{plan: plan, wave: wave{acceptances: waivers}})
}

// reachGoal repeatedly observes the live state, asks the engine for the next operation and
// performs it, until the goal is reached or refused. It does not validate the plan, which may represent a backup.
func (m *Migration) reachGoal(ctx context.Context, goal engine.Goal, in goalInput) (goalResult, error) {
	r := &reconciler{goalInput: in, m: m, goal: goal}
	r.observer = &observer{m: m, plan: in.plan, goal: goal, wave: in.wave, prior: in.prior}
	for range maxSteps {
		r.observe(ctx)
		if err := ctx.Err(); err != nil {
			return r.goalResult, inOperation(goal, err)
		}
		decision := engine.Next(goal, in.plan, r.seen)
		if decision.Refusal != nil {
			r.observer.facts.Explain(decision.Refusal.Findings, r.observer.targetOf)
			return r.goalResult, newRefusedError(goal, decision.Refusal, r.performed)
		}
		if done, err := r.step(ctx, decision); done || err != nil {
			return r.goalResult, inOperation(goal, err)
		}
	}
	return r.goalResult, r.unfinishedError()
}

// reconciler is the state of one call of reachGoal.
type reconciler struct {
	goalInput
	goalResult
	m        *Migration
	goal     engine.Goal
	observer *observer

	settles, stops int                    // how often the engine has asked for each
	producers      map[producerState]bool // before the last wait for stable offsets
}

// observe replaces the observation from which the engine decides.
func (r *reconciler) observe(ctx context.Context) {
	_ = r.m.poll(ctx, 200*time.Millisecond, r.m.readBack, func() (bool, error) { // the caller checks the context
		r.freeObservation()
		r.seen = r.observer.observe(ctx)
		return !r.awaitsWorker(), nil
	})
	r.entries = r.observer.entries
	if r.goal != engine.Rollback {
		return
	}
	r.added = r.addedOffsets(ctx)
	if ends := unchangedTargetEnds(r.plan, r.seen); len(ends) > 0 {
		r.untouched = ends
	}
}

// awaitsWorker reports whether a worker may be about to report the connector as STOPPED again. It is UNASSIGNED
// while a worker applies a new config, and while the workers rejoin their group. A rollback stops it instead of waiting.
func (r *reconciler) awaitsWorker() bool {
	c := valueOf(r.seen.Connector)
	return r.goal != engine.Rollback && c.State == string(connectrest.StateUnassigned) && c.Tasks == 0
}

// freeObservation drops the last observation, which is large with 100,000 partitions.
func (r *reconciler) freeObservation() {
	r.seen, r.observer.facts = engine.Observed{}, preflight.Facts{}
}

// step carries out one decision, and reports whether the goal is reached.
func (r *reconciler) step(ctx context.Context, d engine.Decision) (done bool, err error) {
	r.lastAction = d.Action
	changes := changesState(d.Action)
	final := d.Action == engine.Done || d.Action == engine.Reverse
	if acts := changes || final; acts && r.goal == engine.Rollback && !r.rollbackBegun {
		// Observe again before acting. A concurrent start either sees this entry, or appears in
		// the next observation.
		return false, r.beginRollback(ctx)
	}
	if final && undoes(r.goal) {
		if err := r.checkOperator(ctx, true); err != nil {
			return false, err
		}
	}
	r.m.log.DebugContext(ctx, "next act", "goal", r.goal, "act", d.Action, "writes", len(d.Writes))
	if final {
		return true, nil
	}

	performed, written := r.performed, r.written
	if changes {
		r.performed = append(r.performed, string(d.Action))
	}
	err = r.perform(ctx, d)
	if err == nil && d.Action == engine.Resume {
		// Do not observe again: the connector may still show STOPPED, and would then be
		// resumed twice.
		return true, nil
	}
	if d.Action != engine.RecordStart {
		r.prior.recent.forget()
	}
	if errors.Is(err, ErrConflict) {
		// Another process wrote to the journal first, so nothing was sent. Decide again.
		r.performed, r.written = performed, written
		return false, nil
	}
	return false, err
}

// checkOperator blocks if an operator might resume the connector, unless that is waived.
func (r *reconciler) checkOperator(ctx context.Context, stopped bool) error {
	found := offsetmap.Accept(r.m.operatorFindings(ctx, r.plan, r.observer.facts, stopped), r.wave.acceptances)
	r.operator = slices.DeleteFunc(found, func(f offsetmap.Finding) bool { return f.Check != checkid.RollbackOperator })
	return preflight.Blocked(r.operator)
}

func (r *reconciler) beginRollback(ctx context.Context) error {
	if err := r.checkOperator(ctx, false); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	if len(r.added) > 0 {
		r.m.log.WarnContext(ctx, "topics that an update has added are not returned to the old job", "detail", english.Few(collect.SortedKeys(r.added))+
			": the rollback stops their copy too. To continue where it stops, make a new copy of them, or add them again after the next cutover. "+
			"The status reports them until then, unless you waive "+checkid.ConnectorTopicRemoved+" for them")
	}
	err := r.m.journal(ctx, journal.Entry{Act: journal.OpRollback, Phase: journal.PhaseBegin, Plan: r.plan.Digest})
	r.rollbackBegun = err == nil
	if r.rollbackBegun {
		r.m.hold(ctx, r.plan, statetopic.Rollback, true)
	}
	return err
}

// perform performs an action that is not final.
func (r *reconciler) perform(ctx context.Context, d engine.Decision) error {
	m := r.m
	switch d.Action {
	case engine.AwaitTasks:
		return m.awaitStopped(ctx)
	case engine.AwaitResume:
		return m.wait(ctx, "the resume request in the journal to take effect", m.startWait/4+time.Millisecond)
	case engine.Settle:
		return r.settle(ctx)
	case engine.Write:
		return r.write(ctx, d.Writes)
	case engine.RecordStart:
		return r.recordStart(ctx)
	case engine.Resume:
		return r.resume(ctx, d.Accepted)
	case engine.Stop:
		return r.stop(ctx)
	case engine.PutConfig:
		return r.putConfig(ctx, d.Accepted)
	case engine.Delete:
		return r.deleteConnector(ctx)
	}
	return nil
}

// settle waits for late offset commits.
func (r *reconciler) settle(ctx context.Context) error {
	r.settles++
	switch {
	case !undoes(r.goal):
	case r.settles > maxSettles:
		return preflight.Blocked(r.observer.unsettled(r.observer.describeWriters(ctx, r.producers)))
	case r.settles == maxSettles:
		r.producers, _ = r.observer.readProducers(ctx) // the second reading reports a failure
	}
	if err := r.fence(ctx); err != nil {
		return err
	}
	return r.m.awaitLateCommits(ctx)
}

// write backs up the stored offsets, and then changes them.
func (r *reconciler) write(ctx context.Context, changes []engine.Change) error {
	stored := valueOf(r.seen.Stored)
	backup, err := r.backUp(ctx)
	if err != nil {
		return err
	}
	want := applyChanges(stored.Offsets, changes)
	intent := r.writeIntent(backup)
	if r.goal != engine.Rollback { // other goals write only to a connector that has settled or never ran
		intent.Settled = settledAt(want, r.seen.Active)
	}
	r.freeObservation()
	r.before = stored.Offsets
	r.written = append(r.written, changes...)
	if err := r.writeOffsets(ctx, intent, want, changes); err != nil {
		return err
	}
	// Without this, the next observation would describe every written offset as a change, which takes much memory.
	r.observer.stored, r.observer.ends = nil, nil
	return nil
}

// stop sends a stop request.
func (r *reconciler) stop(ctx context.Context) error {
	r.stops++
	if r.stops == 1 && r.goal == engine.Widen {
		r.m.hold(ctx, r.plan, statetopic.Cutover, true)
	}
	if r.stops > 1 { // the worker accepted the stop, but the status does not show it yet
		if err := r.m.backOffBeforeStop(ctx, r.stops); err != nil {
			return err
		}
	}
	err := r.m.performAfter(ctx, r.entries, r.stopIntent(), r.m.stopConnector)
	r.observer.stopAccepted = err == nil
	r.observer.stored = nil // stability before the stop does not count
	return err
}

func (r *reconciler) deleteConnector(ctx context.Context) error {
	m := r.m
	intent := journal.Entry{Act: journal.OpDelete, Plan: r.plan.Digest, Request: m.request(http.MethodDelete, "")}
	return m.performAfter(ctx, r.entries, intent, func(ctx context.Context) error {
		if err := m.connect.Delete(ctx, m.connector); err != nil {
			return err
		}
		return m.awaitGone(ctx)
	})
}

// unfinishedError says why maxSteps operations did not reach the goal.
func (r *reconciler) unfinishedError() error {
	if r.lastAction == engine.Stop {
		return fmt.Errorf("%w: %s: the worker accepted %s, but connector %s is still not STOPPED. If a worker was lost, "+
			"Connect reassigns its connectors after scheduled.rebalance.max.delay.ms (5 minutes by default); run the step again after that",
			ErrOutcomeUnknown, r.goal, english.Count(r.stops, "stop request"), r.m.connector)
	}
	return fmt.Errorf("%w: %s did not finish within %d operations: another process is changing connector %s", ErrOutcomeUnknown, r.goal, maxSteps, r.m.connector)
}

// backOffBeforeStop waits before the nth stop request. Over maxSteps, the waits add up to more
// than the default scheduled.rebalance.max.delay.ms, during which a dead worker's connectors
// are unassigned. Short waits are not logged.
func (m *Migration) backOffBeforeStop(ctx context.Context, n int) error {
	d := min(100*time.Millisecond<<(n-2), 20*time.Second)
	if d < 3*time.Second {
		return m.sleep(ctx, d)
	}
	return m.wait(ctx, "the connector to stop", d)
}

// wait logs the reason and sleeps.
func (m *Migration) wait(ctx context.Context, why string, d time.Duration) error {
	m.log.InfoContext(ctx, LogWait, "for", why, "duration", d, "connector", m.connector)
	return m.sleep(ctx, d)
}

// poll calls try until it is done or the limit has passed, with the interval between two calls.
// It returns the last error of try.
func (m *Migration) poll(ctx context.Context, interval, limit time.Duration, try func() (done bool, _ error)) error {
	for deadline := m.now().Add(limit); ; {
		if done, err := try(); done || !m.now().Before(deadline) {
			return err
		}
		if err := m.sleep(ctx, interval); err != nil {
			return err
		}
	}
}

func (m *Migration) awaitStopped(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, m.stopWait)
	defer cancel()
	_, err := m.connect.AwaitStopped(ctx, m.connector)
	return err
}

// awaitGone waits until the worker no longer lists a deleted connector.
func (m *Migration) awaitGone(ctx context.Context) error {
	return m.poll(ctx, 200*time.Millisecond, m.stopWait, func() (bool, error) {
		_, err := m.connectorInfo(ctx)
		if errors.Is(err, connectrest.ErrNotFound) {
			return true, nil
		}
		return false, errors.Join(fmt.Errorf("%w: the worker accepted the deletion of connector %s, but the deletion is not confirmed after %s",
			ErrOutcomeUnknown, m.connector, m.stopWait), err)
	})
}

// applyChanges returns the offsets as they will be after the changes.
func applyChanges(before history.Offsets, changes []engine.Change) history.Offsets {
	after := maps.Clone(before)
	for _, c := range changes {
		if v := c.Write.Result(); v.IsNone() {
			delete(after, c.TopicPartition)
		} else {
			after[c.TopicPartition] = v
		}
	}
	return after
}

// writeOffsets alters the stored offsets in batches and reads all of them back. A failed batch
// ends it with a *connectrest.PartsError. A partial write is safe: Start requires every
// offset of the plan, and the next call writes the remaining ones.
func (r *reconciler) writeOffsets(ctx context.Context, intent journal.Entry, want history.Offsets, changes []engine.Change) error {
	m, alias := r.m, r.plan.Body.Connector.SourceAlias
	intent.Detail = english.Count(len(changes), "partition")
	all := make(map[offsetmap.TopicPartition]offsetmap.Write, len(changes))
	for _, c := range changes {
		all[c.TopicPartition] = c.Write
	}
	entries, err := connectrest.MirrorSourceWrites(alias, all)
	if err != nil {
		return err
	}
	intent.Request, err = history.WithBody(m.request(http.MethodPatch, "/offsets"), connectrest.OffsetsBody{Offsets: entries}, len(entries))
	if err != nil {
		return err
	}
	return m.performAfter(ctx, r.entries, intent, func(ctx context.Context) error {
		err := m.connect.AlterOffsetsInParts(ctx, m.connector, entries,
			connectrest.WithPartSize(cmp.Or(r.offsetsPerRequest, connectrest.DefaultPartEntries), connectrest.DefaultPartBytes),
			connectrest.WithoutPartsReadBack(),
			connectrest.WithPartsProgress(func(p connectrest.PartsProgress) {
				if p.Part.Of > 1 {
					m.log.InfoContext(ctx, LogProgress, "what", "offsets written", "done", p.Written, "total", p.Total, "connector", m.connector)
				}
			}))
		if err != nil {
			return err
		}
		_, err = m.connectAfter(r.prior).AwaitOffsets(ctx, m.connector, func(all []connectrest.Offset) error {
			s, err := mirrorOffsets(alias, all)
			if err == nil && !maps.Equal(s.Offsets, want) {
				return fmt.Errorf("only %d of %d offsets match what was written", countEqual(s.Offsets, want), len(want))
			}
			return err
		}, m.readBack)
		return err
	})
}

func countEqual(a, b history.Offsets) (n int) {
	for tp, v := range b {
		if a[tp] == v {
			n++
		}
	}
	return n
}

func (r *reconciler) recordStart(ctx context.Context) error {
	measured, ok := r.seen.Measured.Get()
	if !ok {
		return errors.New("the target end offsets could not be read")
	}
	connector := valueOf(r.observer.facts.Connector)
	e := journal.Entry{
		Act: journal.OpStart, Phase: journal.PhaseDone, Plan: r.plan.Digest, Approved: r.approvedBy, Draft: r.approvedDraft, SetDigest: r.setDigest,
		Ends: targetEnds(r.plan, r.seen), Lag: lagBeforeStart(r.plan, measured),
		Baseline: r.prior.baseline, OtherTopics: otherTopics(r.plan, r.observer.facts), Config: connector.Config.Redacted(),
		TargetIDs: targetIDs(r.plan, r.observer.facts),
	}
	e.SourceEpochs, e.TargetEpochs = r.m.epochsOfStart(ctx, r.plan)
	if e.Baseline == nil {
		e.Baseline = r.m.baseline(ctx, r.plan)
	}
	return r.m.journal(ctx, e)
}

// lagBeforeStart counts the source offsets that the connector has to copy. It returns nil if an
// end offset is not known.
func lagBeforeStart(plan *offsetmap.Plan, measured measuredByPartition) *int64 {
	var total int64
	for _, r := range plan.Body.Rows {
		end := readableEnd(plan, measured[r.TopicPartition].Range)
		if end.IsNone() {
			return nil
		}
		offsets, _ := end.Sub(r.Next)
		total += max(0, offsets)
	}
	return &total
}

// targetEnds returns the observed target end offsets of the plan's partitions.
func targetEnds(plan *offsetmap.Plan, seen engine.Observed) []journal.PartitionEnd {
	measured := valueOf(seen.Measured)
	ends := make([]journal.PartitionEnd, 0, len(plan.Body.Rows))
	for _, r := range plan.Body.Rows {
		ends = append(ends, journal.PartitionEnd{TopicPartition: r.TopicPartition, End: measured[r.TopicPartition].TargetEnd})
	}
	return ends
}

// targetIDs returns the observed ids of the plan's target topics, by source topic. Brokers before Kafka 2.8 have none.
func targetIDs(plan *offsetmap.Plan, facts preflight.Facts) map[string]offsetmap.TopicID {
	ids := map[string]offsetmap.TopicID{}
	for _, r := range plan.Body.Rows {
		if id := valueOf(facts.Target).Topics[r.TargetTopic].ID; id != (offsetmap.TopicID{}) {
			ids[r.Topic] = id
		}
	}
	if len(ids) == 0 {
		return nil // an empty map is read back as nil
	}
	return ids
}

func (r *reconciler) resume(ctx context.Context, waived []offsetmap.Finding) error {
	intent := journal.Entry{Act: journal.OpResume, Plan: r.plan.Digest, Approved: r.approvedBy, Accepted: waived, Request: r.m.changeRequest("/resume")}
	if r.goal == engine.Continue {
		stored := valueOf(r.seen.Stored)
		for _, tp := range collect.KeysInOrder(stored.Offsets) {
			intent.From = append(intent.From, journal.PartitionOffset{TopicPartition: tp, Offset: stored.Offsets[tp]})
		}
	}
	return r.m.performAfter(ctx, r.entries, intent, func(ctx context.Context) error {
		err := r.m.resumeConnector(ctx)
		if measured, ok := r.seen.Measured.Get(); ok && err == nil && r.onResume != nil {
			r.onResume(measured)
		}
		return err
	})
}

func partitionOf(topic string, partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: topic, Partition: partition}
}

// stopIntent returns the journal entry for a stop. A stop for another wave is recorded as
// halting the running wave, and not as a rollback.
func (r *reconciler) stopIntent() journal.Entry {
	e := journal.Entry{Act: journal.OpStop, Plan: r.plan.Digest, Request: r.m.changeRequest("/stop")}
	switch h := valueOf(r.seen.History); {
	case r.goal == engine.Widen:
		e.Act = journal.OpReconfigureStop
	case engine.EarlierResumed(r.plan, h):
		e.Act = journal.OpReconfigureStop
		e.Plan = h.OtherStarted
		e.Detail = "for the rollback of plan " + r.plan.Digest
	}
	return e
}

// writeIntent returns the journal entry for a write of offsets.
func (r *reconciler) writeIntent(backup string) journal.Entry {
	switch plan := r.plan; r.goal {
	case engine.Rollback:
		return journal.Entry{Act: journal.OpRestore, Plan: plan.Digest}
	case engine.Restore: // belongs to no plan
		held := make(history.Offsets, len(plan.Body.Rows))
		for _, row := range plan.Body.Rows {
			held[row.TopicPartition] = row.Write.Result()
		}
		return journal.Entry{Act: journal.OpRestoreBackup, Backup: plan.Digest, Approved: r.approvedBy, Stood: engine.DigestByTopic(held)}
	default:
		return journal.Entry{Act: journal.OpApply, Plan: plan.Digest, Backup: backup}
	}
}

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
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file asks package service whether the target has the records that a job would skip at the rollback offsets.

// An accountant asks that question for one step. Its later answers continue the comparison of the earlier ones.
type accountant struct {
	m       *Migration
	plan    *offsetmap.Plan
	waivers []offsetmap.Acceptance
	judge   *service.Connector

	verify.Account // the last answer
	// recheckErr says why a truncation in that answer could not be checked by a comparison.
	recheckErr error
	// hasNoStart says that the journal does not show where a comparison would begin.
	hasNoStart bool
	// truncated has the offsets, below the cutover offsets, at which the source was truncated, if the connector never ran.
	truncated map[offsetmap.TopicPartition]int64
	// truncatedErr says why there may be more of them. Unless a truncation is known, it does not block, because the job must be able to resume.
	truncatedErr error
	// ofJob selects the topics with which the connector has replaced the job. It is nil if those are not known.
	ofJob *mm2config.Selector
}

// newAccountant returns an accountant that has not asked yet. Call done afterwards.
func (m *Migration) newAccountant(ctx context.Context, plan *offsetmap.Plan, waivers []offsetmap.Acceptance) (_ *accountant, done func()) {
	judge, done := m.inService(plan, m.readJournal(ctx))
	return &accountant{m: m, plan: plan, waivers: waivers, judge: judge}, done
}

var errComparisonWaived = errors.New("a waiver has skipped the comparison of the unverified records")

// ask compares what is unverified, unless a waiver skips that.
func (a *accountant) ask(ctx context.Context) {
	isWaived := slices.ContainsFunc(offsetmap.Accept([]offsetmap.Finding{a.unverified()}, a.waivers), func(f offsetmap.Finding) bool { return f.Accepted != nil })
	switch wasRead := a.read(ctx, isWaived); {
	case !wasRead || !isWaived:
	case a.Unverified == nil:
		a.Unverified = errComparisonWaived
	default:
		a.Unverified = fmt.Errorf("%w, and %w", errComparisonWaived, a.unchecked())
	}
}

// recall reads what is known. If that fails, it returns a warning, so that an emergency rollback can continue.
func (a *accountant) recall(ctx context.Context) []offsetmap.Finding {
	a.read(ctx, true)
	if a.Unverified == nil {
		return nil
	}
	return a.unknownLoss(a.unchecked().Error())
}

// unchecked explains the error of an answer that has made no comparison.
func (a *accountant) unchecked() error {
	return fmt.Errorf("the logs could not be checked for a truncation: %w", a.Unverified)
}

// read returns false, and has no account, for a connector that never ran for the plan.
func (a *accountant) read(ctx context.Context, skipsComparison bool) bool {
	m := a.m
	past := m.readJournal(ctx)
	h := past.Plan(a.plan.Digest)
	// Without a store, the rollback's comparison would begin at the cutover offsets again.
	isSettled := (h.ReturnedToFlink || h.RollbackDone) && a.judge.Store == nil
	a.hasNoStart = !h.Resumed || h.Start == nil || h.StartConflict || h.OtherStarted != ""
	if neverRan := !h.Resumed && !h.StartConflict && h.OtherStarted == ""; neverRan {
		a.truncated, a.truncatedErr = m.truncatedSincePlan(ctx, a.plan, h.SourceEpochs)
		if a.truncatedErr != nil && h.TruncatedBeforeStart {
			a.Unverified = fmt.Errorf("an earlier rollback has found the source truncated, and it could not be checked again: %w", a.truncatedErr)
		}
	}
	if a.hasNoStart {
		return false
	}
	a.judge.Cutover = m.cutoverOf(a.plan, past)
	var err error
	if skipsComparison || isSettled {
		err = a.readKnown(ctx)
	} else {
		a.Account, err = m.readAccount(ctx, a.judge)
	}
	if h.FirstConfig != nil {
		a.ofJob = selectorOf(a.plan, h.FirstConfig)
	}
	maps.DeleteFunc(a.Faults, func(tp offsetmap.TopicPartition, _ statetopic.Fault) bool { // the rollback changes nothing for such a topic
		return a.isAdded(tp.Topic) && a.Record.Topics[tp.Topic].Removed
	})
	a.Unverified = cmp.Or(err, a.Unverified)
	return true
}

// readKnown checks the logs for a truncation. It compares records only if a truncation blocks and there is no store.
// Without a store, only a comparison shows that the connector has copied a truncated source again.
func (a *accountant) readKnown(ctx context.Context) (err error) {
	brief, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	a.Account, err = verify.KnownAccount(brief, a.judge)
	if a.judge.Store == nil && slices.ContainsFunc(offsetmap.Accept(a.lostBeforeCutover(), a.waivers), isBlocking) {
		compared, err := a.m.readAccount(ctx, a.judge)
		if a.recheckErr = cmp.Or(err, compared.Unverified); a.recheckErr == nil {
			a.Account = compared
		}
	}
	return err
}

func (a *accountant) unverified() offsetmap.Finding {
	f := waivable(checkid.RollbackUnverified, a.m.connector, "it is unknown whether the target has every record before the rollback offsets: %v", a.Unverified)
	f.Unmade = true
	return f
}

// isOfPlan reports whether the last answer is about the plan's copy, and replaces what the journal says.
func (a *accountant) isOfPlan() bool { return a.judge.Store != nil && a.Record.Origin == a.plan.Digest }

// failure describes what the target lacks, or returns "".
func (a *accountant) failure(ctx context.Context) string {
	var faults []string
	for _, tp := range collect.KeysInOrder(a.Faults) {
		faults = append(faults, judge.DescribeFault(tp, a.Faults[tp]))
	}
	if a.isOfPlan() {
		return english.Few(faults)
	}
	return cmp.Or(a.m.readJournal(ctx).Plan(a.plan.Digest).Proofs.Failure(), english.Few(faults))
}

// findings returns what speaks against resuming at the rollback offsets, with the waivers applied.
func (a *accountant) findings(ctx context.Context) (found []offsetmap.Finding) {
	if failure := a.failure(ctx); failure != "" {
		found = append(found, waivable(checkid.RollbackProofFailed, a.m.connector,
			"a proof of the plan failed: resuming at the rollback offset does not repair earlier records that are missing or wrong on the target; %s", failure))
	}
	if a.Unverified != nil {
		found = append(found, a.unverified())
	}
	return offsetmap.Accept(append(found, a.lostBeforeCutover()...), a.waivers)
}

// missingBeforeCutover counts, by topic, the offsets before the cutover offsets whose copies the target lacks. Not even the
// old savepoint copies those again. It also reports whether a repair can copy some of them.
func (a *accountant) missingBeforeCutover() (byTopic map[string]int64, isRepairable bool) {
	byTopic = map[string]int64{}
	for _, row := range a.plan.Body.Rows {
		if n, repairable := a.MissingBefore(row.TopicPartition, service.ValueOf(row.Next)); n > 0 {
			byTopic[row.Topic] += n
			isRepairable = isRepairable || repairable
		}
	}
	return byTopic, isRepairable
}

func (a *accountant) lostBeforeCutover() (found []offsetmap.Finding) {
	missing, _ := a.missingBeforeCutover()
	for topic, n := range collect.InOrder(missing) {
		found = append(found, waivable(checkid.RollbackLostBeforeCutover, topic,
			"a log was truncated or replaced, so the target may lack the copies of up to %s before the cutover offsets; the old job does not read those again",
			english.Count(n, "offset")))
	}
	places := map[string][]string{}
	for _, tp := range collect.KeysInOrder(a.truncated) {
		places[tp.Topic] = append(places[tp.Topic], fmt.Sprintf("%s at offset %d", tp, a.truncated[tp]))
	}
	for topic, where := range collect.InOrder(places) {
		found = append(found, waivable(checkid.RollbackLostBeforeCutover, topic,
			"the source was truncated below the cutover offsets: %s; the old job skips the new records unless it starts at the offsets of the truncation or at lower ones", strings.Join(where, ", ")))
	}
	return found
}

// blocked is [preflight.Blocked], with the next step after a failed proof or a lost topic.
func (a *accountant) blocked(ctx context.Context, found []offsetmap.Finding) error {
	err := preflight.Blocked(found)
	if err == nil {
		return nil
	}
	blocks := func(check string) bool {
		return slices.ContainsFunc(found, func(f offsetmap.Finding) bool { return f.Check == check && isBlocking(f) })
	}
	isImpossible := losesPlannedTopic(a.plan, found)
	_, repairsEarlier := a.missingBeforeCutover()
	// A repair of earlier records moves Connect's offset below the plan's, or deletes it.
	isBeforeCutover := blocks(checkid.RollbackLostBeforeCutover) || blocks(checkid.RollbackOffsetBelowPlan) || blocks(checkid.RollbackOffsetAbsent)
	needsRepair := blocks(checkid.RollbackProofFailed) || isBeforeCutover && repairsEarlier
	switch h := a.m.readJournal(ctx).Plan(a.plan.Digest); {
	case h.ReturnedToFlink: // the connector must not run again
		return err
	case isImpossible && h.RolledBack:
		return hint.Next(err, "{run:update --dry-run --cancel-rollback}, to start the connector again, because the job's offsets are for a topic that no longer exists")
	case isImpossible:
		return hint.Next(err, "{run:status}, and keep the connector, because the job's offsets are for a topic that no longer exists")
	case blocks(checkid.RollbackTopicDeleted) && h.RolledBack:
		return hint.Next(err, "{again}, with the waiver; or {run:update --dry-run --cancel-rollback}, to keep the connector")
	case blocks(checkid.RollbackLostBeforeCutover) && len(a.truncated) > 0:
		return hint.Next(err, "{again}, with the waiver; it then prints the offsets at which the old job must start")
	case blocks(checkid.RollbackLostBeforeCutover) && a.recheckErr != nil:
		err = fmt.Errorf("it is unknown whether the connector has copied the truncated offsets again, because the comparison failed (%w): %w", a.recheckErr, err)
		return hint.Next(err, "{again}")
	case !needsRepair:
		return err
	case a.failure(ctx) == "" && h.RolledBack:
		return hint.Next(err, "{run:update --dry-run --cancel-rollback}, to start the stopped connector, which still has to copy records from before the cutover offsets")
	case a.failure(ctx) == "":
		return hint.Next(err, "{run:watch}, until it has compared the records before the cutover offsets; then roll back again")
	case !a.isRepairable(ctx):
		return hint.Next(err, "{run:rollback --choices}, to see what the old savepoint would duplicate: no repair covers a topic that the connector no longer copies")
	case h.RolledBack:
		return hint.Next(err, "{run:update --dry-run --repair --cancel-rollback}, to start the stopped connector and copy the missing records")
	default:
		return hint.Next(err, "{run:update --dry-run --repair}, to copy the missing records; then roll back again")
	}
}

// isRepairable reports whether the target lacks records, and the connector still selects all their topics.
func (a *accountant) isRepairable(ctx context.Context) bool {
	for tp := range a.Faults {
		if a.Record.Topics[tp.Topic].Removed {
			return false
		}
	}
	return a.failure(ctx) != ""
}

// isAdded reports whether only an update has selected a topic, so that the job does not read it.
func (a *accountant) isAdded(topic string) bool { return a.ofJob != nil && !a.ofJob.Copies(topic) }

// leftBehind warns of each topic that nothing would copy after the rollback.
func (a *accountant) leftBehind() (found []offsetmap.Finding) {
	for name, t := range a.Record.Topics {
		if a.isAdded(name) && !t.Removed {
			f := blocking(checkid.ConnectorTopicRemoved, name, "an update has added this topic, so a rollback stops its copy, and the job does not continue it")
			f.Severity = offsetmap.Warn
			found = append(found, f)
		}
	}
	return found
}

// delivered says how far the comparisons have seen a running connector copy. Connect's offsets can be a minute older.
func (a *accountant) delivered(rows []offsetmap.Reverse) (out []DeliveredPartition) {
	for _, row := range rows {
		p := DeliveredPartition{TopicPartition: row.TopicPartition, Next: row.Next, Doubt: "the connector is not stopped, so its latest copies are not counted"}
		if verified, err := offsetmap.Next(a.Verified[row.TopicPartition]); err == nil && a.isOfPlan() && verified.Compare(p.Next) > 0 {
			p.Next = verified
		}
		out = append(out, p)
	}
	return out
}

// unproven returns the sorted partitions in which the target may lack records.
func (a *accountant) unproven(recorded history.Proofs) []offsetmap.TopicPartition {
	all := slices.AppendSeq(slices.Clone(a.Uncompared), maps.Keys(a.Faults))
	if !a.isOfPlan() {
		all = append(all, history.Unproven(slices.Concat(recorded.Failed, recorded.Unprovable))...)
	}
	slices.SortFunc(all, offsetmap.TopicPartition.Compare)
	return slices.Compact(all)
}

// neverCompared names the records before the rollback offsets that no comparison can cover any more, or returns "".
func (a *accountant) neverCompared(ctx context.Context) string {
	partitions := a.Uncompared
	if !a.isOfPlan() {
		partitions = slices.Concat(partitions, history.Unproven(a.m.readJournal(ctx).Plan(a.plan.Digest).Proofs.Unprovable))
	}
	if len(partitions) == 0 {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	s, err := a.judge.Read(ctx) // it only adds the count
	var counted, others, reasons []string
	var offsets int64
	for _, tp := range partitions {
		var n int64
		if err == nil {
			n = s.Topic(tp.Topic, s.Effective()).Uncompared(tp.Partition)
		}
		if n == 0 {
			others = append(others, tp.String())
		} else if !slices.Contains(counted, tp.String()) {
			counted = append(counted, tp.String())
			offsets += n
		}
	}
	if len(counted) > 0 {
		reasons = append(reasons, english.Phrase(offsets, "offset was", "offsets were")+" never compared, in "+english.Few(counted))
	}
	if len(others) > 0 {
		reasons = append(reasons, "records expired before they were compared or repaired, in "+english.Few(others))
	}
	return strings.Join(reasons, "; ")
}

// unknownLoss returns a warning that gives a reason why records may be lost, or nothing if there is no reason.
// It does not block, because no step brings expired records back, and an emergency rollback must be able to continue.
func (a *accountant) unknownLoss(why string) []offsetmap.Finding {
	if why == "" {
		return nil
	}
	f := blocking(checkid.RollbackUnverified, a.m.connector, "it is not known whether records before the rollback offsets are lost, because %s", why)
	f.Severity = offsetmap.Warn
	return []offsetmap.Finding{f}
}

// doubt returns why the loss at the rollback offsets is unknown, or "".
func (a *accountant) doubt(rows []offsetmap.Reverse) string {
	switch {
	case a.Unverified != nil:
		return a.Unverified.Error()
	case a.truncatedErr != nil:
		return fmt.Sprintf("the source could not be checked for a truncation (%v); roll back again when the source is reachable, before you start the old job", a.truncatedErr)
	case a.hasNoStart && slices.ContainsFunc(rows, func(r offsetmap.Reverse) bool { return r.Copied > 0 }):
		return "the connector was not started for this plan alone, so its records were not compared"
	default:
		return ""
	}
}

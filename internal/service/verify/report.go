package verify

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file words the verdicts of the ledgers as reports. A report is proven only if its ledger is.

// conclude returns the result of the pass. again has the reports of the earlier records, if those were compared again.
func (p *pass) conclude(reports []proof.PartitionReport, again searchResults) *Result {
	v := &Result{
		Record: p.Record, Foreign: map[offsetmap.TopicPartition]Explanation{}, TopicIDs: map[string]offsetmap.TopicID{},
		Epochs: map[offsetmap.TopicPartition]statetopic.LeaderEpochs{}, StaleOffsets: p.goal.staleOffsets, isDoubled: p.isDoubled, mayBeDoubled: p.mayBeDoubled, isLagging: p.isLagging,
	}
	for i, r := range reports {
		t, partition := p.byName[r.Source.Topic], r.Source.Partition
		v.TopicIDs[t.Name] = t.SourceTopic.ID
		if t.Replacement() != "" {
			continue
		}
		v.Epochs[r.Source] = intactEpochs(t, partition)
		whole, isReread := again[r.Source]
		if isReread {
			whole.MustRepeat = whole.MustRepeat || r.MustRepeat
			r = whole.PartitionReport
		}
		reports[i] = p.withVerdict(t, r)
		p.goal.keepExamples(&reports[i])
		if t.Adopted && IsComplete(reports[i]) {
			reports[i] = p.withLateStart(t, reports[i], whole)
		}
		if isReread && !IsComplete(reports[i]) {
			p.goal.rereading = true
		}
		v.Uncompared += t.Uncompared(partition)
		v.Foreign[r.Source] = p.explanationOf(t, r)
	}
	reports = append(reports, p.gapsOfDeleted()...)
	slices.SortFunc(reports, func(a, b proof.PartitionReport) int { return a.Source.Compare(b.Source) })
	if p.o.reachesEnd() {
		p.noteComplete(reports)
	}
	v.Report = proof.Conclude(reports)
	return v
}

// withLateStart adds to a complete report that a copy without a recorded start begins after the source's first records. That may be
// intended, so the ledger has no fault. But unless the files give a later start, a comparison from the start does not prove the copy.
func (p *pass) withLateStart(t *service.Topic, r proof.PartitionReport, whole searchResult) proof.PartitionReport {
	switch unowed := whole.unowed(t); {
	case whole.lacksCopies && p.o.FromStart && p.Start == "":
		setting := "set connector.start to earliest"
		if !p.MustExist {
			setting = "remove the sections flink and positions from the file, " + setting
		}
		r.Outcome = proof.PartitionUnprovable
		r.Reason = "the target has no unaltered copies of the first " + english.Count(whole.omitted, "source offset") + ", which is right only if the copy began later. " +
			"If every topic must be copied from its first record, " + setting + ", compare from the start again, repair the gap, and remove that setting"
	case unowed > 0:
		r.Limits = append(slices.Clip(r.Limits), proof.Limit{Kind: proof.LimitDeletedStart, Count: unowed, Detail: beforeFirstCopy})
	}
	return r
}

// gapsOfDeleted reports the gaps that no waiver has accepted, in the topics that the source has deleted.
func (p *pass) gapsOfDeleted() (reports []proof.PartitionReport) {
	for _, t := range collect.Without(p.topics, func(t *service.Topic) bool { return !t.IsDeleted() || t.Removed }) {
		for _, gap := range p.Gaps(t) {
			if !p.Accepts(gap) && (p.o.Only == nil || p.o.Only(gap.TopicPartition)) {
				r := withFault(lastReport(t, gap.Partition), gap.Fault)
				r.Reason += ". " + gap.Advice(t)
				reports = append(reports, r)
			}
		}
	}
	return reports
}

// provenOfRemoved returns the reports for [Result.Removed].
func provenOfRemoved(s *service.Snapshot) (reports []proof.PartitionReport) {
	for _, t := range s.AllTopics() {
		if !t.Removed || t.Replacement() != "" {
			continue
		}
		for partition := range collect.InOrder(t.Progress.Partitions) {
			l := t.Partition(partition).Ledger
			if l.VerdictUpTo(l.Seen(), l.LastLogs()) == ledger.Proven && !t.IsPartlyCompared(partition) {
				reports = append(reports, verifiedReport(t, partition))
			}
		}
	}
	return reports
}

// keepExamples gives a complete report the examples of an earlier pass, if it has none of its own.
func (g *goal) keepExamples(r *proof.PartitionReport) {
	switch {
	case !IsComplete(*r):
	case len(r.Examples) > 0:
		g.duplicates[r.Source] = r.Examples
	default:
		r.Examples = g.duplicates[r.Source]
	}
}

// startMayMove reports whether a repair or a new copy is under way. It may have moved the start back during this pass.
func (p *pass) startMayMove() bool {
	pending := p.Record.Pending
	return pending != nil && (pending.Creates || pending.Repairs) && p.IsUpdating()
}

func (p *pass) explanationOf(t *service.Topic, r proof.PartitionReport) Explanation {
	switch {
	case p.WaivesWriters(t):
		return AllowedWriter
	case p.o.isLimited() && len(t.Start) > 0 && !r.Compacted && r.SourceExpired == 0:
		return Unexplained
	case r.Compacted, p.startMayMove(), p.ForeignIn(t, r.Source.Partition) == 0:
		return EarlierCopies
	default:
		return Unexplained
	}
}

// withVerdict gives a report the outcome that follows from its partition's ledger.
func (p *pass) withVerdict(t *service.Topic, r proof.PartitionReport) proof.PartitionReport {
	partition := r.Source.Partition
	at := t.Partition(partition)
	verdict := at.Ledger.VerdictUpTo(max(0, service.ValueOf(r.End)), p.logsOf(t, partition))
	if at.Ledger.IsDamaged() && !p.o.isLimited() {
		verdict = ledger.Damaged
	}
	hasEarlyCopies := r.Counts.Early > 0
	switch {
	case verdict == ledger.Damaged && IsFault(r) && r.SourceExpired == 0 && !at.Finding.Truncated: // the report has the fault's details
		if r.Outcome == proof.PartitionWithoutRecords {
			r.Counts.Missing = min(r.Counts.Pending, at.Finding.Missing)
			r.Counts.Pending -= r.Counts.Missing
		}
	case verdict == ledger.Damaged:
		r = withCopiesOf(lastReport(t, partition), r)
	case !isSettled(r) && !IsFault(r), p.o.Strict && r.Outcome == proof.PartitionUnprovable && verdict != ledger.Proven: // the report says why it is not proven
	case r.Outcome == proof.PartitionNothingToCopy && !at.Ledger.IsOpen(): // the source is empty, so nothing is owed yet
	case verdict != ledger.Proven, r.MustRepeat:
		r.Outcome, r.Reason = proof.PartitionPending, pendingReasons[verdict]
	default:
		r = p.provenReport(t, r)
	}
	if p.o.isLimited() {
		return r
	}
	r.Counts.Repeated = at.Duplicates()
	if r.Outcome != proof.PartitionUnprovable {
		r.Counts.Older = 0
	}
	precedesAdoption := t.Adopted && p.o.rereads(t)
	if first := cmp.Or(t.Repaired[partition].FirstCopy, at.FirstCopy); first != nil && !hasEarlyCopies && !precedesAdoption {
		r.First.Source = service.Next(*first)
	}
	return r
}

const newLeader = "the source or target partition got a new leader, so the next comparison checks it again"

var pendingReasons = map[ledger.Verdict]string{
	ledger.NotCompared: "the new records have not been compared yet",
	ledger.NotSeen:     "the end offsets could not be read",
	ledger.NotChecked:  newLeader,
	ledger.InDoubt:     "the source was truncated, and its new records are not on the target yet",
	ledger.TableOwed:   "the latest values have not been compared since the partition was damaged",
	ledger.Proven:      newLeader, // during the comparison
}

// provenReport is for a partition whose ledger is proven up to the report's end. It names what the verdict leaves out.
func (p *pass) provenReport(t *service.Topic, r proof.PartitionReport) proof.PartitionReport {
	partition := r.Source.Partition
	at, uncompared := t.Partition(partition), t.Uncompared(partition)
	repaired, isRepaired := t.Repaired[partition]
	waived := repaired.GivenUp() + repaired.StaleKeys
	switch {
	case p.o.Strict && uncompared > 0 && r.Outcome == proof.PartitionUnprovable:
		return r
	case p.o.Strict && uncompared > 0:
		r.Outcome = proof.PartitionUnprovable
		r.Reason = english.Phrase(uncompared, "source offset expired before it was read", "source offsets expired before they were read")
		return r
	case p.o.Strict && waived > 0:
		r.Outcome = proof.PartitionUnprovable
		r.Reason = "a waiver has accepted the loss of up to " + english.Count(waived, "record") + ", and the proof of a plan excuses none"
		return r
	case p.goal.overdue[r.Source]:
		r.Outcome = proof.PartitionWaiting
		r.Reason = proof.HiddenReason(proof.OffsetRun{From: service.ValueOf(r.End), To: at.Hidden.End}, p.Now().Sub(at.Hidden.Since).Round(time.Second))
		return r
	case r.Outcome == proof.PartitionWaiting && p.o.Strict && !p.o.Round:
		return r
	case r.Outcome == proof.PartitionWaiting:
		r.Outcome = proof.PartitionNothingToCopy
	case !IsComplete(r): // the ledger has what this comparison could not find, or a waiver has accepted its loss
		r.Outcome, r.Reason, r.Examples = proof.PartitionProven, "", nil
		if n := r.Counts.Unprovable; n > 0 && uncompared == 0 {
			r.Reason = "the target has deleted " + english.Phrase(n, "copy after it was", "copies after they were") + " verified"
		}
		r.Counts = proof.Counts{Source: r.Counts.Copied, Copied: r.Counts.Copied, Target: r.Counts.Target, Repeated: r.Counts.Repeated, Foreign: r.Counts.Foreign}
	}
	if isRepaired {
		r.Limits = append(slices.Clip(r.Limits), proof.Limit{Kind: proof.LimitRepaired})
	}
	if coversEarlierCopies := t.Progress.Reread || p.o.rereads(t); t.Adopted && coversEarlierCopies {
		r.Limits = append(slices.Clip(r.Limits), proof.Limit{Kind: proof.LimitAdopted})
	}
	switch {
	case uncompared > 0:
		r.Outcome, r.Reason = proof.PartitionProven, DescribeUncompared(uncompared, t.IsForgotten)
		limit := proof.Limit{Kind: proof.LimitDeletedStart, Count: uncompared, Detail: "because retention or a purge removed the originals or the copies"}
		if t.IsForgotten {
			limit.Detail = beforeFirstCopy
		}
		r.Limits = append(slices.Clip(r.Limits), limit)
	case r.Reason != "", p.o.rereads(t):
	case isPartial(t):
		r.Reason = "the start of this copy is not known, as after an adoption, so its earlier records are not compared"
	case isRepaired && r.Outcome == proof.PartitionProven:
		r.Reason = fmt.Sprintf("a repair has reset the counts, which begin at offset %d", at.From.Source)
	}
	return r
}

// beforeFirstCopy says which offsets are not compared if the start of a copy is not known.
const beforeFirstCopy = "before the first record that both clusters have"

// DescribeUncompared words a count of [ledger.Uncompared] offsets.
func DescribeUncompared(offsets int64, startIsLost bool) string {
	if startIsLost {
		return english.Phrase(offsets, "source offset was", "source offsets were") + " not compared, " + beforeFirstCopy
	}
	return "retention or a purge removed " + english.Phrase(offsets, "offset before it was", "offsets before they were") + " compared"
}

// noteComplete notes the end offsets of the complete partitions in their ledgers, and dates the topics that have no others.
func (p *pass) noteComplete(reports []proof.PartitionReport) {
	complete := map[string]int{}
	for _, r := range reports {
		t, partition := p.byName[r.Source.Topic], r.Source.Partition
		at := t.Partition(partition)
		if !IsComplete(r) || p.o.endsAtOffsets(t) || !at.Ledger.IsOpen() {
			continue
		}
		complete[t.Name]++
		at.Ledger = at.Ledger.Demanded(service.ValueOf(r.End))
		at.ComparedAt = time.Time{}
		if len(p.o.partitionsOf(t)) < len(t.Partitions()) {
			at.ComparedAt = visibleAt(at, p.goal.at)
		}
		t.SetPartition(partition, at)
	}
	allAreComplete := len(p.topics) >= len(p.Selected(p.Effective()))
	for _, t := range p.topics {
		if complete[t.Name] < len(t.Partitions()) {
			allAreComplete = false
			continue
		}
		t.Progress.ComparedAt = p.goal.at
		for _, at := range t.Progress.Partitions {
			t.Progress.ComparedAt = visibleAt(at, t.Progress.ComparedAt)
		}
	}
	if allAreComplete {
		p.Progress.Restarts = statetopic.Restarts{}
	}
}

// visibleAt returns a time, or an earlier one before which no record of a partition was written that a transaction hides.
func visibleAt(at statetopic.PartitionProgress, latest time.Time) time.Time {
	if at.Hidden.End > 0 && at.Hidden.VisibleAt.Before(latest) {
		return at.Hidden.VisibleAt
	}
	return latest
}

// lastReport describes a partition by its progress alone.
func lastReport(t *service.Topic, partition int32) proof.PartitionReport {
	at := t.Partition(partition)
	r := proof.PartitionReport{
		Source: t.SourceOf(partition), Target: t.TargetOf(partition), Next: service.Next(at.Base.Source), End: service.Next(at.Ledger.Seen()),
		Outcome: proof.PartitionPending, Reason: pendingReasons[ledger.NotCompared], Counts: proof.Counts{Source: at.Copied, Copied: at.Copied},
	}
	if at.FirstCopy != nil {
		r.First.Source = service.Next(*at.FirstCopy)
	}
	if f := at.Fault(); f != nil {
		r = withFault(r, *f)
		r.Counts.Early = at.Ledger.Early()
	}
	return r
}

// withCopiesOf adds to the last report of a damaged partition how far a comparison has found it copied. The cursor stays before the fault.
func withCopiesOf(last, compared proof.PartitionReport) proof.PartitionReport {
	later := max(0, compared.Counts.Copied-last.Counts.Copied)
	last.Counts.Source += later
	last.Counts.Copied += later
	last.Waits = compared.Waits
	return last
}

func withFault(r proof.PartitionReport, f statetopic.Fault) proof.PartitionReport {
	r.Outcome, r.Reason = proof.PartitionFailed, f.Detail
	r.Counts.Missing, r.Counts.Altered, r.Counts.OutOfOrder = f.Missing, f.Altered, f.OutOfOrder
	r.Counts.Source = r.Counts.Copied + f.Missing + f.Altered
	return r
}

// verifiedReport is lastReport for a partition whose later records need no comparison.
func verifiedReport(t *service.Topic, partition int32) proof.PartitionReport {
	r := lastReport(t, partition)
	r.End = service.Next(t.Partition(partition).Ledger.Settled())
	switch {
	case IsFault(r):
	case r.Counts.Copied == 0:
		r.Outcome, r.Reason = proof.PartitionNothingToCopy, ""
	case t.Removed:
		r.Outcome, r.Reason = proof.PartitionProven, "the topic was removed from the connector, so its later records are not compared"
	default:
		r.Outcome, r.Reason = proof.PartitionProven, ""
	}
	return r
}

// settledReport is the report of a partition that has not changed since a comparison settled it.
func settledReport(t *service.Topic, partition int32) proof.PartitionReport {
	at, r := t.Partition(partition), verifiedReport(t, partition)
	r.Counts.Foreign, r.Untimed, r.Moved = at.Foreign+at.LaterForeign, at.Settled.Untimed, at.Copied > 0
	if at.Copied > 0 {
		r.Limits = []proof.Limit{{Kind: proof.LimitResumed, Count: at.Copied}}
	}
	if r.Compacted = at.Settled.LatestValues; r.Compacted {
		r.Outcome, r.Limits = proof.PartitionProven, append(r.Limits, proof.Limit{Kind: proof.LimitLatestValues})
	}
	return r
}

// intactEpochs returns the last leader epochs in which a partition's start is known to have been intact.
func intactEpochs(t *service.Topic, partition int32) statetopic.LeaderEpochs {
	l := t.Partition(partition).Ledger
	if began, _ := t.Began(partition); l.Owed() < began.Source { // the source was truncated below the start
		return t.StartEpochs[partition]
	}
	return statetopic.EpochsOf(l.Position().Epochs)
}

package proof

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// This file decides the outcome of a partition that is compared in order. evaluate and isFinished
// say when it is decided, and verdict says how.

// verdict returns the outcome by the first case that applies, and its reason.
func (p *partition) verdict(c Counts, moved bool) (PartitionOutcome, string) {
	source, target := p.sourceRange, p.targetRange
	notYet := english.Phrase(c.Pending, "record is", "records are") + " not on the target yet"
	switch {
	// There are faults.
	case c.Faults() > 0 && p.mayBeRepaired():
		return p.pendingf("%s so far; the rest of the target has not been checked, and a rewound copier may have copied them again", c.faults())
	case c.Faults() > 0 && p.faultsMayBeMisaligned(c):
		return PartitionUnprovable, c.faults() + ", but " + equalFaults
	case c.Faults() > 0:
		return PartitionFailed, c.faults()

	// The logs were not compared to the end.
	case p.source.fatal != nil:
		return PartitionUnread, "source: " + p.source.fatal.Error()
	case p.target.fatal != nil:
		return PartitionUnread, "target: " + p.target.fatal.Error()
	case !p.hasReadEnoughSource():
		return p.pendingf("the source has been read up to offset %d of %d", p.source.position, p.end)
	case c.Pending > 0 && p.target.failing && p.target.position < target.end:
		return p.pendingf("the target has been read only up to offset %d of %d", p.target.position, target.end)
	case c.Pending > 0 && target.hidesRecords():
		return PartitionHidden, fmt.Sprintf("%s, and an open transaction hides the target's records from offset %d to %d",
			notYet, target.stable, target.end)
	case c.Pending > 0 || !p.ended:
		return p.pendingf("%s", notYet+p.explainPending(c, moved))
	case p.cmp.needsRecheck():
		return p.pendingf("the target has additional records, and reading the logs a second time to check them has not finished")
	case !p.complete:
		return p.pendingf("the target has been read only up to offset %d, and may have more records", p.target.position)

	// Removed or equal records leave the answer open.
	case p.cmp.allFaultsAreAmbiguous():
		return PartitionUnprovable, equalAtEnd
	case c.Unprovable > 0 || p.expired > 0:
		return PartitionUnprovable, p.describeUnprovable(c)
	case c.Older > 0:
		return PartitionUnprovable, english.Phrase(c.Older,
			"target record could not be counted: it may be a duplicate of a record that retention or compaction has removed",
			"target records could not be counted: they may be duplicates of records that retention or compaction has removed")
	case c.Source > 0 && p.startIsAmbiguous():
		return PartitionUnprovable, equalAtStart
	case p.cmp.mayUseLaterCopies():
		return PartitionPending, equalAtEnd

	// The target has every required record.
	case c.Source == 0 && source.hidesRecords():
		return PartitionWaiting, fmt.Sprintf("an open transaction on the source holds back the records from offset %d to %d, "+
			"so the connector is waiting for the transaction to end", source.stable, source.end)
	case c.Source == 0:
		return PartitionNothingToCopy, ""
	case p.learned.hasUntimedRecords:
		return PartitionProven, "timestamps were not compared, because the source partition has records without one"
	}
	return PartitionProven, ""
}

// mayBeRepaired reports whether the target had records at the start of the run that may still
// complete the copy in spite of its faults.
func (p *partition) mayBeRepaired() bool {
	c := p.cmp
	if c.faultsAreFinal || c.tally.early > 0 {
		return false
	}
	hasUnread := p.target.position < p.targetEndAtStart
	hasUnclassified := c.queue.len() > 0 && c.queue.front().record.offset < p.targetEndAtStart
	hasMoreToCompare := !p.stopsAtLastRequired && (hasUnread || hasUnclassified)
	awaitsRecheck := c.firstSkip.mayBeRefuted && !c.firstSkip.checked
	return hasMoreToCompare || awaitsRecheck || p.restartWith != nil
}

// faultsMayBeMisaligned reports whether the faults may be due only to a wrong start of the copy.
func (p *partition) faultsMayBeMisaligned(c Counts) bool {
	start := cmp.Or(p.learned.start, new(copyStart))
	earlyStartExplainsAll := c.Faults() == c.Missing && c.Missing <= start.maxTooEarly
	targetIsTrimmed := p.learned.alignsByContent && p.targetRange.start != 0
	mayBeWrongRepetition := p.cmp.src.repeats() && (targetIsTrimmed || p.startsEarly())
	isUnconfirmed := p.Start.Guessed && !p.cmp.hasLongRun() && !p.matchesConfirmStart(c, start)
	return earlyStartExplainsAll || mayBeWrongRepetition || isUnconfirmed
}

// matchesConfirmStart reports whether more records were copied or altered than equal records or equal
// timestamps can explain.
func (p *partition) matchesConfirmStart(c Counts, start *copyStart) bool {
	hasTimedCopy := c.Copied > 0 && p.timestamps == Kept
	byCopies := !start.hasEqualRecords && (c.Copied >= certainRun || hasTimedCopy)

	// With other timestamps, a target that ends before the compared offsets begin may have nothing but
	// copies of earlier records.
	hasOtherTimestamps := p.cmp.restamped || p.timestamps == Stamped
	mayHaveOnlyEarlierCopies := hasOtherTimestamps && p.Start.Target+c.Target <= p.next
	allAreAltered := c.Altered == c.Source && c.Foreign+c.Older == 0 && !mayHaveOnlyEarlierCopies
	manyAreAltered := c.Altered >= max(certainRun, c.Missing+c.OutOfOrder)
	byAltered := !start.sharesTimestamp && (manyAreAltered || allAreAltered)
	return byCopies || byAltered
}

// startIsAmbiguous reports whether copies of earlier records may be what makes the copy complete.
func (p *partition) startIsAmbiguous() bool {
	firstRunMayBeEarlierCopy := p.learned.start != nil && p.learned.start.mayBeEarlierCopy
	mayStartLater := p.startsEarly() && p.cmp.mayStartLater()
	mayStartAfterInterruption := p.cmp.runs.interrupted && (firstRunMayBeEarlierCopy || mayStartLater)
	return p.Start.Ambiguous || mayStartAfterInterruption
}

// startsEarly reports whether a start that was found by content may follow fewer target records than
// the source had before. The records there may then be copies of earlier ones. Offsets count records
// only if the target has no gaps, such as transaction markers.
func (p *partition) startsEarly() bool {
	isByContent := p.learned.alignsByContent || p.Start.Guessed
	hasGaps := p.target.position-p.Start.Target > p.cmp.tally.read
	mayFollowFewer := p.Start.Target < p.next || hasGaps
	return isByContent && p.next > 0 && mayFollowFewer
}

// startHasEquals reports whether copies of earlier records may equal the first compared ones.
func (p *partition) startHasEquals() bool {
	return p.next > 0 && (p.learned.start == nil || p.learned.start.hasEqualRecords)
}

// mayUseEarlierCopies reports whether the first matches may be copies of equal records that have
// expired on the source. The true copies then look like duplicates.
func (p *partition) mayUseEarlierCopies(c Counts) bool {
	start := p.learned.start
	hasSampleTwice := start != nil && start.hasSampleTwice
	hasUntimedDuplicates := c.Repeated > 0 && p.timestamps == Stamped
	followsEarlyStart := p.startsEarly() && (hasSampleTwice || hasUntimedDuplicates)
	isWeakStart := start != nil && !start.hasWholeSample && !p.cmp.startIsCertain()
	followsWeakStart := isWeakStart && p.next > 0 && c.Repeated > 0
	return followsEarlyStart || followsWeakStart
}

// allFaultsAreAmbiguous reports whether every fault may be due to equal records that are further
// apart than the window.
func (c *Comparer) allFaultsAreAmbiguous() bool {
	return !c.faultIsConfirmed && (c.faultsAreAmbiguous || len(c.toRecheck.suspects) > 0)
}

// barrier is a pair of end offsets, the target's measured first. Once all source records
// below source are added, every target record below target can be classified.
type barrier struct {
	target, source int64
	final          bool // the target had every required record before it was measured
}

// evaluate evaluates the partition with fresh end offsets, and reports whether that decided
// it. The target's end offsets must have been read before the source's.
func (p *partition) evaluate(target, source bounds) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided {
		return false
	}
	if target.hasEnds() {
		p.targetRange = target
	}
	if source.hasEnds() {
		p.sourceRange = source
	}
	if p.EndsAtExpiry && p.source.outOfRange && p.source.position < min(source.start, p.end) {
		p.noteRemoved(sourceSide, p.source.position, source.start)
		p.source.fatal = errors.New(expiredReason(p.expired))
	}
	switch {
	case p.isUnreadable():
		p.decide()
		return true
	case p.alignment != aligned, p.restartWith != nil, p.cmp.needsWindow, p.hasReadEnoughSource() && p.alignsAgain():
		return false
	case p.rechecks.passed, p.limitReached() && p.rechecked(true):
		return p.finish()
	case p.rechecks.running != nil, p.limitReached(), p.cmp.mustRecheckNow() && !p.rechecked(false):
		return false
	}
	if p.barrier == nil && min(target.readable, source.readable) >= 0 {
		p.barrier = &barrier{target: target.readable, source: source.readable, final: p.cmp.Reached()}
	}
	b := p.barrier
	if b == nil || !p.classifyUpTo(b) {
		return false
	}
	p.barrier = nil
	if !b.final && !p.stopsAtLastRequired && p.cmp.firstSkip.mayBeRefuted {
		p.rechecked(false)
	}
	return b.final && p.rechecked(true) && p.finish()
}

// classifyUpTo classifies what it can of the target records below a barrier, and reports whether that is all.
func (p *partition) classifyUpTo(b *barrier) bool {
	c := p.cmp
	sourceIsBehind := p.source.position < b.source
	if !sourceIsBehind {
		c.Settle(nextOffset(b.target))
		p.throttle()
	}
	if c.needsWindow {
		return false
	}
	waitsForSource := sourceIsBehind && c.Waits()
	mayNeedSearch := c.HasUnmatched() && !b.final
	if waitsForSource || mayNeedSearch {
		p.noteStall(b, sourceIsBehind)
		return false
	}
	// The target has every required record, so the recheck classifies these, not a search.
	for c.HasUnmatched() && !p.stall.searching {
		c.flushUnmatched()
		c.drain()
		p.throttle()
	}
	return p.target.position >= b.target && !c.HasUnmatched()
}

// isFinished reports whether a partition with a fixed end can be decided without a barrier. The
// end offset in a fetch response serves as one: if the target was read up to it and has every
// required record, it was measured after the last of them was written. The source's end offset
// is not needed while no target record waits to be classified.
func (p *partition) isFinished() bool {
	c := p.cmp
	switch {
	case p.moving, p.restartWith != nil, !p.ended, c.head < c.end, p.isUnreadable():
		return false
	case c.paused, p.stall.searching, c.needsRecheck():
		return false
	case p.limitReached():
		return true
	}
	// A new leader can report a lower end offset than its predecessor did.
	targetIsRead := p.target.last && p.targetRange.hasEnds() && p.target.position >= p.targetRange.readable
	return targetIsRead && c.Waiting() == 0 && p.sourceRange.hasEnds()
}

// finish notes that the target has every required record, and reports whether that
// decided the partition.
func (p *partition) finish() bool {
	switch {
	case p.moving:
		p.reached = true
	case !p.alignsAgain():
		p.complete = true
		p.decide()
	}
	return p.decided
}

// decide ends the comparison.
func (p *partition) decide() {
	p.noteMark()
	p.lastShift = p.offsetShift()
	moved := p.cmp.Moved()
	p.latest.decides = p.hasNoCommonOrder()
	p.report = p.reportOf(p.cmp.Result(), moved)
	if p.report.Counts.Missing > 0 {
		p.report.Missing = p.cmp.missing
	}
	p.report.MayBeMissing = p.cmp.mayBeMissing
	if p.latest.decides {
		p.discardOrderedResult()
	}
	p.decided = true
	p.cmp.recycle()
	p.cmp = nil
	for _, cursor := range p.cursors {
		cursor.Close()
	}
}

func (p *partition) reportOf(r Result, moved bool) PartitionReport {
	if p.cmp.allFaultsAreAmbiguous() {
		r.withdrawFaults()
	}
	report := PartitionReport{
		Source: p.Source, Target: p.Target, Next: p.Next, End: p.End, TargetEnd: p.TargetEnd, Start: p.startOfCopy(),
		SourceRead: nextOffset(p.source.position), TargetRead: nextOffset(p.target.position), SourceExpired: p.expired, TargetExpired: p.holes,
		Unread: p.unreadOffsets(), Compacted: p.source.compacted && p.cmp.removed > 0,
		Moved: moved, Lag: r.Lag, Waits: r.Waits, First: r.First, Counts: r.Counts, Examples: r.Examples,
		Limits: p.limits(), Untimed: p.timestamps == Stamped, Recreated: p.isRecreated(), Divergence: p.divergence,
	}
	report.Outcome, report.Reason = p.verdict(r.Counts, moved)
	report.BlamesRemoval = report.Outcome == PartitionUnprovable && p.expired == 0 && report.Reason == p.describeUnprovable(r.Counts)
	duplicateMayHideLoss := p.cmp.duplicateIsAmbiguous || p.mayUseEarlierCopies(r.Counts)
	if duplicateMayHideLoss && report.Outcome == PartitionProven {
		report.addLimit(LimitEqualRecords)
	}
	if report.Outcome == PartitionFailed {
		report.Remarks = p.explainFaults(r.Counts)
		report.Reason += report.Remarks
	}
	return report
}

// withdrawFaults counts what may be missing or altered as unprovable.
func (r *Result) withdrawFaults() {
	r.Unprovable += r.Missing + r.Altered
	r.Older += r.Altered + r.Early
	r.Missing, r.Altered, r.OutOfOrder, r.Early = 0, 0, 0, 0
	r.First.Fault = ""
	r.Examples = slices.DeleteFunc(r.Examples, func(e Example) bool {
		return slices.Contains([]Fault{Missing, Altered, OutOfOrder, Early}, e.Fault)
	})
}

// The rest of the file words the reasons.

const (
	equalAtStart = "the source has equal records, so the start of the copy cannot be told from copies of earlier records"
	equalFaults  = "the start of the copy is not certain, and similar or equal records from another part of the source may only look like faults"
	equalAtEnd   = "the source has equal records, so a duplicate on the target cannot be told from a record that follows a lost one"
)

// pendingf returns the outcome pending, with a reason that ends with the last error of each side.
func (p *partition) pendingf(format string, args ...any) (PartitionOutcome, string) {
	reason := fmt.Sprintf(format, args...)
	if p.source.err != nil {
		reason += "; source: " + p.source.err.Error()
	}
	if p.target.err != nil {
		reason += "; target: " + p.target.err.Error()
	}
	return PartitionPending, reason
}

// explainPending says why pending records may be lost, or may be on the target after all.
func (p *partition) explainPending(c Counts, moved bool) (note string) {
	if !moved {
		note = ", and no target record matches"
	}
	if p.cmp.mayMatchByChance() && c.Foreign+c.Older > 0 {
		note += "; the target has other records, but they may be copies of records that the source no longer has, " +
			"or another writer's, so they do not show a loss"
	}
	switch {
	case p.cmp.duplicateIsAmbiguous:
		note += "; " + equalAtEnd
	case p.startIsAmbiguous(), p.cmp.hasEarlierStart && p.startHasEquals():
		note += "; " + equalAtStart
	}
	if !p.ended {
		note += fmt.Sprintf("; the source has been read up to offset %d of %d, and reading continues when the target catches up",
			p.source.position, p.end)
	}
	return note
}

// explainFaults says whether the window may have inflated the counts, whether other
// records may be the missing ones, and whether a repair may be under way.
func (p *partition) explainFaults(c Counts) (note string) {
	if c.Older > 0 {
		note = fmt.Sprintf("; %s nothing in the comparison window of %s, so the counts may be too high",
			english.Phrase(c.Older, "target record matches", "target records match"), english.Count(p.cmp.window.before, "record"))
	}
	if missing := p.cmp.missing; len(missing) > 0 {
		note += earlierLoss(p.cmp.mayBeMissing, missing[0].From)
	}
	if skip := p.cmp.firstSkip; skip.atTail && skip.target == p.cmp.classifiedTo {
		note += fmt.Sprintf("; if the copier was rewound, it has reached source offset %d, and the copy will be complete when it has caught up",
			skip.source)
	}
	return note
}

// earlierLoss returns a remark if a loss may begin before the source offset that is named for it.
func earlierLoss(mayBeMissing []OffsetRun, named int64) string {
	if len(mayBeMissing) == 0 || mayBeMissing[0].From >= named {
		return ""
	}
	return fmt.Sprintf("; the target has also deleted records, so the loss may begin as early as source offset %d", mayBeMissing[0].From)
}

// describeUnprovable counts what could not be compared because a log no longer has it.
func (p *partition) describeUnprovable(c Counts) string {
	var parts []string
	if c.Unprovable > 0 {
		parts = append(parts, "retention or compaction may have removed "+english.Count(c.Unprovable, "record"))
	}
	if p.expired > 0 {
		parts = append(parts, expiredReason(p.expired))
	}
	return strings.Join(parts, "; ")
}

func expiredReason(n int64) string {
	return english.Phrase(n, "source offset expired before it was read", "source offsets expired before they were read")
}

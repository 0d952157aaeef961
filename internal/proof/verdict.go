package proof

import (
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// barrier is a pair of end offsets, the target's measured first. Once all source records
// below source are added, every target record below target can be classified.
type barrier struct {
	target, source int64
	final          bool // the target had every required record before it was measured
}

// readable returns the end offset that is visible at the isolation level.
func readable(r offsetmap.Range, i offsetmap.Isolation) (int64, bool) {
	if i == offsetmap.ReadCommitted {
		return r.Stable.Value()
	}
	return r.End.Value()
}

// evaluate evaluates the partition with fresh end offsets, and reports whether that decided
// it. The target's end offsets must have been read before the source's.
func (p *partition) evaluate(o *Options, target, source offsetmap.Range) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided {
		return false
	}
	if !target.End.IsNone() && !target.Stable.IsNone() {
		p.targetRange = target
	}
	if !source.End.IsNone() && !source.Stable.IsNone() {
		p.sourceRange = source
		p.sourceEnd, _ = readable(source, o.Source.Isolation)
	}
	if p.source.fatal != nil || p.target.fatal != nil {
		p.decide(o)
		return true
	}
	switch {
	case p.alignment != aligned, p.restartWith != nil, (p.ended || p.source.held) && p.alignsAgain():
		return false
	case p.rechecks.passed, p.limitReached() && p.rechecked(true):
		return p.finish(o)
	case p.rechecks.running != nil, p.limitReached(), p.mustRecheckNow() && !p.rechecked(false):
		return false
	}
	t, knownT := readable(target, o.Target.Isolation)
	s, knownS := readable(source, o.Source.Isolation)
	if p.barrier == nil && knownT && knownS {
		p.barrier = &barrier{target: t, source: s, final: p.cmp.Reached()}
	}
	b := p.barrier
	if b == nil {
		return false
	}
	behind := p.source.position < b.source
	if !behind {
		p.cmp.Settle(nextOffset(b.target))
		p.throttle()
	}
	if behind && p.cmp.Waits() || p.cmp.HasUnmatched() && !b.final {
		p.noteStall(b, behind)
		return false
	}
	// The target has every required record, so the recheck classifies these, not a search.
	for b.final && p.cmp.HasUnmatched() && !p.stall.searching {
		p.cmp.flushUnmatched()
		p.cmp.drain()
		p.throttle()
	}
	if p.target.position < b.target || p.cmp.HasUnmatched() {
		return false
	}
	p.barrier = nil
	if !b.final && !p.stopsAtLastRequired && p.cmp.firstSkip.mayBeRefuted {
		p.rechecked(false)
	}
	return b.final && p.rechecked(true) && p.finish(o)
}

// isFinished reports whether a partition with a fixed end can be decided without a barrier. The
// end offset in a fetch response serves as one: if the target was read up to it and has every
// required record, it was measured after the last of them was written. The source's end offset
// is not needed while no target record waits to be classified.
func (p *partition) isFinished(o *Options) bool {
	c := p.cmp
	switch {
	case p.moving, p.restartWith != nil, !p.ended, c.head < c.end, p.source.fatal != nil, p.target.fatal != nil:
		return false
	case c.paused, p.stall.searching, c.needsRecheck():
		return false
	case p.limitReached():
		return true
	}
	// A new leader can report a lower end offset than its predecessor did.
	measured, known := readable(p.targetRange, o.Target.Isolation)
	return p.target.last && c.Waiting() == 0 && known && p.target.position >= measured && !p.sourceRange.End.IsNone()
}

// finish notes that the target has every required record, and reports whether that
// decided the partition.
func (p *partition) finish(o *Options) bool {
	if p.moving {
		p.reached = true
		return false
	}
	if p.alignsAgain() {
		return false
	}
	p.complete = true
	p.decide(o)
	return true
}

// progressState is the progress of a partition.
type progressState struct {
	counts      Counts
	lag, unread int64
	read        int64 // the source read position, while required records remain unread
	decided     bool
}

func (p *partition) progressState() progressState {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided {
		return progressState{p.report.Counts, p.report.Lag, p.report.Unread, p.source.position, !p.moving || !p.latest.decides}
	}
	return progressState{p.cmp.Counts(), int64(p.cmp.Ahead()), p.unreadOffsets(), min(p.source.position, max(p.end, p.next)), false}
}

// unreadOffsets is how many offsets up to the end were not read.
func (p *partition) unreadOffsets() int64 { return max(0, p.end-max(p.source.position, p.next)) }

// needsEndOffsets reports whether the partition needs fresh end offsets to continue.
func (p *partition) needsEndOffsets() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.decided && (p.barrier == nil && (p.ended || p.source.held) || p.source.outOfRange || p.target.outOfRange)
}

// decide ends the comparison.
func (p *partition) decide(o *Options) {
	p.noteMark()
	p.lastShift = p.offsetShift()
	moved := p.cmp.Moved()
	p.latest.decides = p.hasNoCommonOrder()
	p.report = p.reportOf(o, p.cmp.Result(), moved)
	if p.report.Counts.Missing > 0 {
		p.report.Missing = p.cmp.missing
	}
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

// currentReport returns the current report without ending the comparison.
func (p *partition) currentReport(o *Options) PartitionReport {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.leaveOrder(o); p.decided {
		return p.report
	}
	p.endAtTargetPosition()
	return p.reportOf(o, p.cmp.Snapshot(), p.cmp.Moved())
}

func (p *partition) reportOf(o *Options, r Result, moved bool) PartitionReport {
	if p.allFaultsAreAmbiguous() {
		r = r.withoutFaults()
	}
	report := PartitionReport{
		Source: p.Source, Target: p.Target, Next: p.Next, End: p.End, TargetEnd: p.TargetEnd,
		SourceRead: nextOffset(p.source.position), TargetRead: nextOffset(p.target.position), SourceExpired: p.expired,
		Unread: p.unreadOffsets(), Compacted: p.source.compacted && p.cmp.removed > 0,
		Moved: moved, Lag: r.Lag, Waits: r.Waits, First: r.First, Counts: r.Counts, Examples: r.Examples,
		Limits: p.limits(), Untimed: p.timestamps == Stamped, Recreated: p.isRecreated(),
	}
	report.Start = p.startOfCopy()
	report.Outcome, report.Reason = p.verdict(o, r.Counts, moved)
	if (p.cmp.duplicateIsAmbiguous || p.mayUseEarlierCopies(r.Counts)) && report.Outcome == PartitionProven {
		report.Limits = append(report.Limits, Limit{Kind: LimitEqualRecords})
	}
	complete := report.Outcome == PartitionProven || report.Outcome == PartitionNothingToCopy
	if complete && p.FromLogStart && p.target.position > 0 && r.First.Target != nextOffset(0) {
		report.Outcome = PartitionUnprovable
		report.Reason = "the target does not begin with the first record that the source still has, so records may have expired after the copying began"
	}
	return report
}

// allFaultsAreAmbiguous reports whether every fault may be due to equal records that are further
// apart than the window.
func (p *partition) allFaultsAreAmbiguous() bool {
	c := p.cmp
	return !c.faultIsConfirmed && (c.faultsAreAmbiguous || len(c.toRecheck.suspects) > 0)
}

// withoutFaults counts what may be missing or altered as unprovable.
func (r Result) withoutFaults() Result {
	r.Unprovable += r.Missing + r.Altered
	r.Older += r.Altered + r.Early
	r.Missing, r.Altered, r.OutOfOrder, r.Early, r.First.Fault = 0, 0, 0, 0, ""
	r.Examples = slices.DeleteFunc(r.Examples, func(e Example) bool {
		return slices.Contains([]Fault{Missing, Altered, OutOfOrder, Early}, e.Fault)
	})
	return r
}

func (p *partition) verdict(o *Options, c Counts, moved bool) (PartitionOutcome, string) {
	stable, knownStable := p.targetRange.Stable.Value()
	end, knownEnd := p.targetRange.End.Value()
	switch {
	case c.Faults() > 0 && p.mayBeRepaired():
		return PartitionPending, fmt.Sprintf("%s so far; the rest of the target has not been checked, and a rewound copier may have copied them again%s", c.faults(), p.errorsNote())
	case c.Faults() > 0 && p.startIsInDoubt(c):
		return PartitionUnprovable, c.faults() + ", but " + equalFaults
	case c.Faults() > 0:
		return PartitionFailed, c.faults() + p.windowNote(c) + p.rewindNote()
	case p.source.fatal != nil:
		return PartitionUnread, fmt.Sprintf("source: %v", p.source.fatal)
	case p.target.fatal != nil:
		return PartitionUnread, fmt.Sprintf("target: %v", p.target.fatal)
	case !p.ended && !p.source.held:
		return PartitionPending, fmt.Sprintf("the source has been read up to offset %d of %d%s", p.source.position, p.end, p.errorsNote())
	case c.Pending > 0 && p.target.failing && p.target.position < end:
		return PartitionPending, fmt.Sprintf("the target has been read only up to offset %d of %d%s", p.target.position, end, p.errorsNote())
	case c.Pending > 0 && o.Target.Isolation == offsetmap.ReadCommitted && knownStable && knownEnd && stable < end:
		return PartitionHidden, fmt.Sprintf("%s not on the target yet, and an open transaction hides the target's records from offset %d to %d", english.Phrase(c.Pending, "record is", "records are"), stable, end)
	case c.Pending > 0 || !p.ended:
		none := ""
		if !moved {
			none = ", and no target record matches"
		}
		return PartitionPending, fmt.Sprintf("%s not on the target yet%s%s%s", english.Phrase(c.Pending, "record is", "records are"), none+p.otherRecordsNote(c)+p.equalRecordsNote(c), p.unreadNote(), p.errorsNote())
	case p.cmp.needsRecheck():
		return PartitionPending, fmt.Sprintf("the target has additional records, and reading the logs a second time to check them has not finished%s", p.errorsNote())
	case !p.complete:
		return PartitionPending, fmt.Sprintf("the target has been read only up to offset %d, and may have more records%s", p.target.position, p.errorsNote())
	case p.allFaultsAreAmbiguous():
		return PartitionUnprovable, equalAtEnd
	case c.Unprovable > 0 || p.expired > 0:
		return PartitionUnprovable, p.describeUnprovable(c)
	case c.Older > 0:
		return PartitionUnprovable, english.Phrase(c.Older, "target record could not be counted: it may be a duplicate of a record", "target records could not be counted: they may be duplicates of records") + " that retention or compaction has removed"
	case c.Source > 0 && p.startIsInDoubt(c):
		return PartitionUnprovable, equalAtStart
	case p.cmp.mayUseLaterCopies():
		return PartitionPending, equalAtEnd
	case c.Source == 0 && p.sourceHasOpenTransaction(o):
		s, _ := p.sourceRange.Stable.Value()
		e, _ := p.sourceRange.End.Value()
		return PartitionWaiting, fmt.Sprintf("an open transaction on the source holds back the records from offset %d to %d, so the connector is waiting for the transaction to end", s, e)
	case c.Source == 0:
		return PartitionNothingToCopy, ""
	case p.learned.hasUntimedRecords:
		return PartitionProven, "timestamps were not compared, because the source partition has records without one"
	default:
		return PartitionProven, ""
	}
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

// otherRecordsNote explains why later records on the target do not show a loss.
func (p *partition) otherRecordsNote(c Counts) string {
	if !p.cmp.mayMatchByChance() || c.Foreign+c.Older == 0 {
		return ""
	}
	return "; the target has other records, but they may be copies of records that the source no longer has, or another writer's, so they do not show a loss"
}

// errorsNote returns the last error of each side, as a suffix for a reason.
func (p *partition) errorsNote() string {
	var tail strings.Builder
	for _, w := range []sideID{sourceSide, targetSide} {
		if err := p.side(w).err; err != nil {
			fmt.Fprintf(&tail, "; %s: %v", w, err)
		}
	}
	return tail.String()
}

// sourceHasOpenTransaction reports whether an open transaction hides source records from the
// copier, as far as was measured.
func (p *partition) sourceHasOpenTransaction(o *Options) bool {
	s, known := p.sourceRange.Stable.Value()
	e, measured := p.sourceRange.End.Value()
	return o.Source.Isolation == offsetmap.ReadCommitted && known && measured && s < e
}

// windowNote warns that the window size may have inflated the fault counts.
func (p *partition) windowNote(c Counts) string {
	if c.Older == 0 {
		return ""
	}
	return fmt.Sprintf("; %s nothing in the comparison window of %s, so the counts may be too high", english.Phrase(c.Older, "target record matches", "target records match"), english.Count(p.window.before, "record"))
}

// unreadNote says how far the source has been read, if it has not been read to the end.
func (p *partition) unreadNote() string {
	if p.ended {
		return ""
	}
	return fmt.Sprintf("; the source has been read up to offset %d of %d, and reading continues when the target catches up", p.source.position, p.end)
}

package proof

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Run compares a compacted partition in order for as long as the two logs have a common order. It
// hands the partition to the comparison without order, which compares latest values, in these cases:
//
//   - The target was cleaned, or the source was and the target is not its remaining sequence. The
//     latest values then decide the partition.
//   - The partition is proven, but the target has additional records. One of them may have replaced
//     the latest value of its key.
//   - The partition is proven, but the source may have purged a tombstone that was never copied.

// latestState is what a partition knows about its latest values.
type latestState struct {
	matters       bool // a log is compacted, and keys are compared
	suffices      bool // equal latest values prove the partition
	cleaned       bool // a log lacks offsets that may have held records
	targetCleaned bool // that log is the target
	decides       bool // the comparison in order has ended, and the latest values decide
	// cleanedBeforeMark says that the source lacks records that an earlier run may have compared.
	cleanedBeforeMark bool

	repeated         int64 // the most duplicates that were counted
	agreedAdditional int64 // the number of additional target records when the latest values last agreed
	trusted          int64 // the source offset up to which they did

	// The source has every tombstone that was not compared yet for keepsTombstones after since.
	since           time.Time
	keepsTombstones time.Duration

	untimed, wholeTarget bool        // see groupState
	decidedBy            *groupState // the last group that has decided the partition
}

// defaultKeepsTombstones is Kafka's default of delete.retention.ms.
const defaultKeepsTombstones = 24 * time.Hour

func newLatestState(spec Partition, o *Options, source, target Topic) latestState {
	matters := !o.Ignore.Key && (source.Compacted || target.Compacted)
	return latestState{
		matters:         matters,
		suffices:        matters && (source.Compacted || spec.LatestValues),
		since:           time.Now().Add(-spec.Age),
		keepsTombstones: cmp.Or(source.KeepsTombstones, defaultKeepsTombstones),
	}
}

// mayHavePurged reports whether a tombstone can be gone from the source without having been compared.
func (p *partition) mayHavePurged() bool {
	return p.source.compacted && p.latest.cleaned && !p.OtherWriters && time.Since(p.latest.since) >= p.latest.keepsTombstones
}

// noteCleaned is called before the Comparer is told of removed records. After that, it may take
// their copies for duplicates.
func (p *partition) noteCleaned() {
	if !p.latest.cleaned {
		p.latest.cleaned = true
		p.latest.repeated = p.cmp.Counts().Repeated
	}
}

// hasNoCommonOrder reports whether compaction keeps the Comparer from proving the partition.
func (p *partition) hasNoCommonOrder() bool {
	if !p.latest.suffices || p.isUnreadable() {
		return false
	}
	c := p.cmp.Counts()
	if !p.latest.cleaned {
		mayHaveSkipped := p.latest.cleanedBeforeMark && c.Pending > 0 && c.Foreign > p.From.Foreign
		return c.Faults() == 0 && mayHaveSkipped && !p.OtherWriters
	}
	sequencesDiffer := p.latest.targetCleaned || c.Unprovable > 0 || c.additional() > p.latest.agreedAdditional || p.cmp.HasUnmatched()
	return c.Faults() == 0 && sequencesDiffer
}

// additional counts the target records that are not the first copy of a source record.
func (c Counts) additional() int64 { return c.Repeated + c.Foreign + c.Older }

// leaveOrder ends the comparison in order if it is of no more use, and reports whether it did.
func (p *partition) leaveOrder() bool {
	if p.decided || !p.hasNoCommonOrder() {
		return false
	}
	p.decide()
	return true
}

// discardOrderedResult keeps only what compaction cannot have distorted.
func (p *partition) discardOrderedResult() {
	r := &p.report
	if !p.latest.cleaned {
		p.latest.repeated = p.From.Repeated
	}
	r.Outcome = PartitionPending
	r.Counts = Counts{Source: r.Counts.Copied, Copied: r.Counts.Copied, Repeated: p.latest.repeated}
	r.Reason, r.Remarks, r.First.Fault = "", "", ""
	r.Examples = nil
	r.Missing, r.MayBeMissing = nil, nil
	if p.timestamps == Stamped { // equal records may have been matched in place of removed ones
		p.mark = nil
	}
}

// needsLatest reports whether a report of the comparison in order depends on the latest values.
func (p *partition) needsLatest(r *PartitionReport) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	mayDiffer := r.Counts.additional() != p.latest.agreedAdditional || p.mayHavePurged()
	needsConfirming := p.latest.matters && r.Outcome == PartitionProven && mayDiffer
	return p.latest.decides || needsConfirming
}

// concludeByKey completes the final reports of a run.
func (r *runner) concludeByKey(ctx context.Context, reports []PartitionReport) {
	for {
		late := r.compareByKey(ctx, reports) > caughtUpIntervals*r.Interval
		if !late || !r.caughtUp || Conclude(reports).Outcome != Proven {
			return
		}
	}
}

// compareByKey compares the latest values of the partitions that need it, and changes their reports,
// which are in the order of r.parts. It returns how long it has waited for the copier.
func (r *runner) compareByKey(ctx context.Context, reports []PartitionReport) (waited time.Duration) {
	var due []int
	for i, p := range r.parts {
		if p.needsLatest(&reports[i]) {
			due = append(due, i)
		}
	}
	if len(due) > 0 && r.moving() && ctx.Err() == nil {
		r.measureAll(ctx)
	}
	for len(due) > 0 {
		u := newUnordered(r.optionsByKey())
		u.pace = r.source.pace
		for _, i := range due {
			r.parts[i].addTo(u, reports[i].End, r.source.bounds(reports[i].Source))
		}
		err := u.run(ctx)
		if !u.firstAt.IsZero() {
			waited += time.Since(u.firstAt)
		}
		var again []int
		for n, i := range due {
			g := u.groups[n]
			if err != nil && ctx.Err() == nil && !g.decided {
				g.source[0].fatal = err
			}
			if !r.parts[i].takeLatest(&reports[i], g) {
				again = append(again, i)
			}
		}
		due = again
	}
	for i, p := range r.parts {
		p.nameCompaction(&reports[i])
	}
	return waited
}

// optionsByKey returns the options of the comparison without order. Its progress shows only as
// undecided partitions, because it counts keys.
func (r *runner) optionsByKey() Options {
	o := *r.Options
	if r.Progress != nil {
		o.Progress = func(now Progress) {
			all := r.lastProgress
			all.Decided = min(all.Decided, all.Partitions-now.Partitions+now.Decided)
			all.Measured = false
			r.Progress(all)
		}
	}
	return o
}

// addTo adds the partition to a comparison without order, as a group that ends at the given offset. If
// the Comparer no longer advances a moving end, the group ends at the measured one.
func (p *partition) addTo(u *unordered, end offsetmap.NextOffset, measured bounds) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.moving && p.latest.decides && measured.readable >= 0 {
		p.endAt(max(p.end, measured.readable))
		p.Hidden = measured.hidden()
		end = p.End
	}
	g := u.addGroup(Group{Source: []Span{{p.Source, p.Next, end}}, Target: []Span{{TopicPartition: p.Target, From: p.TargetEnd}}, Latest: true})
	g.beginsWithCopier = true
	g.otherWriters = p.OtherWriters
	g.timed = p.timestamps == Kept && !p.latest.untimed
	source, target := g.source[0], g.target[0]
	if g.wholeSource = p.mayHavePurged(); g.wholeSource {
		source.at = 0
	}
	if g.wholeTarget = p.latest.wholeTarget || g.wholeSource; g.wholeTarget {
		target.at = 0
	}
	if p.From != nil {
		g.resumed = *p.From
	}
	source.trusted = p.latest.trusted
	for _, m := range []*Mark{p.From, p.mark} {
		if m != nil && m.Missing+m.Altered+m.Unprovable+m.Expired == 0 {
			source.trusted = max(source.trusted, m.Source)
		}
	}
}

// takeLatest changes the report of the comparison in order by what the group has found. It returns
// false if the group has ended early, and must be compared again with other settings.
func (p *partition) takeLatest(r *PartitionReport, g *groupState) (done bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &p.latest
	s.untimed = s.untimed || g.metUntimed
	s.wholeTarget = s.wholeTarget || g.needsWholeTarget
	if g.metUntimed || g.needsWholeTarget {
		return false
	}
	found := g.reports()[0]
	agree := found.Outcome.isComplete()
	if agree {
		s.agreedAdditional = r.Counts.additional()
		s.trusted = g.source[0].end
		s.since = g.began
	}
	if agree && !s.decides {
		return true
	}
	r.Outcome = found.Outcome
	r.Reason = found.Reason
	r.Waits = found.Waits
	r.TargetRead = found.TargetRead
	if !s.decides && found.Outcome != PartitionFailed {
		r.Reason = "every record is on the target, but the latest values are not proven: " + r.Reason
		return true
	}
	// The counts are the group's from here on. Only the comparison in order knows the rest.
	s.repeated = max(s.repeated, r.Counts.Repeated, found.Counts.Repeated)
	found.Counts.Repeated = s.repeated
	found.Compacted = found.Compacted || r.Compacted
	found.Moved = found.Moved || r.Moved
	found.Untimed = s.untimed || r.Untimed
	if p.From != nil { // the group also counts the offsets that an earlier run has read
		found.TargetExpired = max(0, found.TargetExpired-(p.From.Target-offsetOf(p.TargetEnd)))
	}
	found.Start = r.Start
	found.Recreated = r.Recreated
	found.Limits = r.Limits
	if !r.First.Source.IsNone() {
		found.First = r.First
	}
	if s.decides {
		found.Limits = p.limits()
		p.report = found
		s.decidedBy = g
	}
	if s.decides && agree {
		p.lastShift = g.source[0].at - g.target[0].at
	}
	*r = found
	return true
}

// nameCompaction adds the limits that compaction puts on a report.
func (p *partition) nameCompaction(r *PartitionReport) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.latest
	if provenWithGaps := s.suffices && s.cleaned && r.Outcome == PartitionProven; s.decides || provenWithGaps {
		r.addLimit(LimitLatestValues)
	}
	r.nameCompactedTarget(p.source.compacted, p.target.compacted, s.suffices)
}

// nameCompactedTarget names a compacted target of a source that is not compacted. Unless the latest
// values suffice, it is also the reason why records are unprovable.
func (p *PartitionReport) nameCompactedTarget(source, target, latestSuffices bool) {
	if source || !target {
		return
	}
	if p.addLimit(LimitCompactedTarget) && !latestSuffices && p.Outcome == PartitionUnprovable && p.Counts.Unprovable > 0 {
		p.Reason = fmt.Sprintf("%s, and %s", Limit{Kind: LimitCompactedTarget}, p.Reason)
	}
}

// addLimit adds a limit without a count, and reports whether it is new.
func (p *PartitionReport) addLimit(kind LimitKind) bool {
	if slices.Contains(p.Limits, Limit{Kind: kind}) {
		return false
	}
	p.Limits = append(slices.Clip(p.Limits), Limit{Kind: kind})
	return true
}

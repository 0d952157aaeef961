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
	suffices      bool // equal latest values prove the partition
	cleaned       bool // a log lacks offsets that may have held records
	targetCleaned bool // that log is the target
	decides       bool // the comparison in order has ended, and the latest values decide

	repeated         int64 // the most duplicates that were counted
	agreedAdditional int64 // the number of additional target records when the latest values last agreed
	trusted          int64 // the source offset up to which they did

	// The source has every tombstone that was not compared yet for keepsTombstones after since.
	since           time.Time
	keepsTombstones time.Duration

	untimed, wholeTarget bool // see groupState
}

// defaultKeepsTombstones is Kafka's default of delete.retention.ms.
const defaultKeepsTombstones = 24 * time.Hour

func newLatestState(spec Partition, o *Options, source, target Topic) latestState {
	return latestState{
		suffices: !o.Ignore.Key && (source.Compacted || target.Compacted && spec.LatestValues),
		since:    time.Now().Add(-spec.Age), keepsTombstones: cmp.Or(source.KeepsTombstones, defaultKeepsTombstones),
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
		p.latest.cleaned, p.latest.repeated = true, p.cmp.Counts().Repeated
	}
}

// hasNoCommonOrder reports whether compaction keeps the Comparer from proving the partition.
func (p *partition) hasNoCommonOrder() bool {
	if !p.latest.suffices || !p.latest.cleaned || p.source.fatal != nil || p.target.fatal != nil {
		return false
	}
	c := p.cmp.Counts()
	return c.Faults() == 0 && (p.latest.targetCleaned || c.Unprovable+c.additional() > 0 || p.cmp.HasUnmatched())
}

// additional counts the target records that are not the first copy of a source record.
func (c Counts) additional() int64 { return c.Repeated + c.Foreign + c.Older }

// leaveOrder ends the comparison in order if it is of no more use, and reports whether it did.
func (p *partition) leaveOrder(o *Options) bool {
	if p.decided || !p.hasNoCommonOrder() {
		return false
	}
	p.decide(o)
	return true
}

// discardOrderedResult keeps only what compaction cannot have distorted.
func (p *partition) discardOrderedResult() {
	r := &p.report
	r.Outcome, r.Reason, r.First.Fault = PartitionPending, "", ""
	r.Counts, r.Examples, r.Missing = Counts{Source: r.Counts.Copied, Copied: r.Counts.Copied, Repeated: p.latest.repeated}, nil, nil
}

// needsLatest reports whether a report of the comparison in order depends on the latest values.
func (p *partition) needsLatest(o *Options, r *PartitionReport) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	compacted := (p.source.compacted || p.target.compacted) && !o.Ignore.Key
	return p.latest.decides || compacted && r.Outcome == PartitionProven && (r.Counts.additional() != p.latest.agreedAdditional || p.mayHavePurged())
}

// concludeByKey completes the final reports of a run.
func (r *runner) concludeByKey(ctx context.Context, reports []PartitionReport) {
	for {
		late := r.compareByKey(ctx, reports, 0) > caughtUpIntervals*r.Interval
		if !late || !r.caughtUp || Conclude(reports).Outcome != Proven {
			return
		}
	}
}

// compareByKey compares the latest values of the partitions that need it, and changes their reports,
// which are in the order of r.parts. It waits for the copier no longer than patience, unless that is
// zero, and returns how long it has waited.
func (r *runner) compareByKey(ctx context.Context, reports []PartitionReport, patience time.Duration) (waited time.Duration) {
	var due []int
	for i, p := range r.parts {
		if p.needsLatest(r.Options, &reports[i]) {
			due = append(due, i)
		}
	}
	if len(due) > 0 && r.moving() && ctx.Err() == nil {
		r.measureAll(ctx)
	}
	for len(due) > 0 {
		groups := make([]Group, len(due))
		for n, i := range due {
			groups[n] = r.parts[i].latestGroup(reports[i].End, r.ranges[sourceSide][r.parts[i].Source], r.Source.Isolation)
		}
		u, _ := newUnordered(r.optionsByKey(), groups) // Run has validated the offsets
		u.pace, u.patience = r.pace, patience
		for n, i := range due {
			r.parts[i].configure(u.groups[n])
		}
		err := u.run(ctx)
		if !u.firstAt.IsZero() {
			waited += time.Since(u.firstAt)
		}
		var again []int
		for n, i := range due {
			g := u.groups[n]
			if err != nil && ctx.Err() == nil && !g.decided {
				g.logs[sourceSide][0].fatal = err
			}
			if r.parts[i].adapt(g) {
				again = append(again, i)
			} else {
				r.parts[i].takeLatest(&reports[i], g)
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
	if o.Examples == 0 {
		o.Examples = -1
	}
	if r.Progress != nil {
		o.Progress = func(now Progress) {
			all := r.lastProgress
			all.Decided, all.Measured = min(all.Decided, all.Partitions-now.Partitions+now.Decided), false
			r.Progress(all)
		}
	}
	return o
}

// latestGroup returns the partition as a group. If the Comparer no longer advances a moving end, the
// group ends at the measured one.
func (p *partition) latestGroup(end offsetmap.NextOffset, measured offsetmap.Range, i offsetmap.Isolation) Group {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now, known := readable(measured, i); known && p.moving && p.latest.decides {
		p.endAt(max(p.end, now))
		end, p.Hidden = p.End, HiddenIn(measured, i)
	}
	return Group{Source: []Span{{p.Source, p.Next, end}}, Target: []Span{{TopicPartition: p.Target, From: p.TargetEnd}}, Latest: true}
}

// configure gives a group what the partition knows.
func (p *partition) configure(g *groupState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	source, target := g.logs[sourceSide][0], g.logs[targetSide][0]
	source.topic.Compacted, target.topic.Compacted = p.source.compacted, p.target.compacted
	g.beginsWithCopier, g.otherWriters, g.timed = true, p.OtherWriters, p.timestamps == Kept && !p.latest.untimed
	if g.wholeSource = p.mayHavePurged(); g.wholeSource {
		source.at = 0
	}
	if g.wholeTarget = p.latest.wholeTarget || g.wholeSource; g.wholeTarget {
		target.at = 0
	}
	source.trusted = p.latest.trusted
	for _, m := range []*Mark{p.From, p.mark} {
		if m != nil && m.Missing+m.Altered+m.Unprovable+m.Expired == 0 {
			source.trusted = max(source.trusted, m.Source)
		}
	}
	if p.FromLogStart && p.expired == 0 && !p.latest.decides {
		source.trusted = source.end // reportOf has checked where the copier began
	}
}

// adapt reports whether a group has ended early, and notes the settings for its next comparison.
func (p *partition) adapt(g *groupState) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.latest.untimed, p.latest.wholeTarget = p.latest.untimed || g.metUntimed, p.latest.wholeTarget || g.needsWholeTarget
	return g.metUntimed || g.needsWholeTarget
}

// takeLatest changes the report of the comparison in order by what the group has found.
func (p *partition) takeLatest(r *PartitionReport, g *groupState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	found, s := g.reports()[0], &p.latest
	agree := found.Outcome == PartitionProven || found.Outcome == PartitionNothingToCopy
	if agree {
		s.agreedAdditional, s.trusted, s.since = r.Counts.additional(), g.logs[sourceSide][0].end, g.began
	}
	if agree && !s.decides {
		return
	}
	r.Outcome, r.Reason, r.Waits, r.TargetRead = found.Outcome, found.Reason, found.Waits, found.TargetRead
	if !s.decides && found.Outcome != PartitionFailed {
		r.Reason = "every record is on the target, but the latest values are not proven: " + r.Reason
		return
	}
	s.repeated = max(s.repeated, r.Counts.Repeated, found.Counts.Repeated)
	r.Counts, r.Examples, r.Missing = found.Counts, found.Examples, found.Missing
	r.Counts.Repeated = s.repeated
	r.End, r.SourceRead, r.SourceExpired, r.Lag, r.Unread = found.End, found.SourceRead, found.SourceExpired, found.Lag, found.Unread
	r.Compacted, r.Moved = r.Compacted || found.Compacted, r.Moved || found.Moved
	if r.First.Source.IsNone() {
		r.First = found.First
	}
	r.Untimed = r.Untimed || s.untimed
	if s.decides {
		r.Limits = p.limits()
		p.report = *r
	}
	if s.decides && agree {
		p.lastShift = g.logs[sourceSide][0].at - g.logs[targetSide][0].at
	}
}

// nameCompaction adds the limits that compaction puts on a report.
func (p *partition) nameCompaction(r *PartitionReport) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.latest; s.decides || s.suffices && s.cleaned && r.Outcome == PartitionProven {
		r.addLimit(LimitLatestValues)
	}
	r.nameCompactedTarget(p.source.compacted, p.target.compacted, p.latest.suffices)
}

// nameCompactedTarget names a compacted target of a source that is not compacted. Unless that is
// accepted, it is also the reason why records are unprovable.
func (p *PartitionReport) nameCompactedTarget(source, target, accepted bool) {
	if source || !target {
		return
	}
	if p.addLimit(LimitCompactedTarget) && !accepted && p.Outcome == PartitionUnprovable && p.Counts.Unprovable > 0 {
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

package compare

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// partitionProgress is what earlier rounds have found in one partition. Only a comparison in order continues from
// a mark. A later round finds each fault again, but only while the source has the records, so faults are noted too.
type partitionProgress struct {
	// Complete is the end offset of the last round that found the copy complete.
	Complete offsetmap.NextOffset `json:"complete,omitzero"`
	// CompleteAt is unused. Checkpoints of earlier releases have it.
	CompleteAt int64 `json:"completeAt,omitempty"`

	Start proof.Alignment `json:"start"`
	Mark  *proof.Mark     `json:"mark"`

	// NotFound is [Counts.NotFound], of the records before Start.
	NotFound int64 `json:"notFound,omitempty"`
	// Lacking is the records that the target lacked at the end of a round.
	Lacking lacking `json:"lacking,omitzero"`
	// Anchor is the last pair of offsets that was compared before the start moved on. The target must have an
	// offset for each source offset since then, if the source has shown records, and no offset without one.
	Anchor     *offsetPair `json:"anchor,omitempty"`
	HasRecords bool        `json:"hasRecords,omitempty"`
	HasGaps    bool        `json:"hasGaps,omitempty"`
}

type lacking struct {
	First   int64 `json:"first"` // a source offset
	Records int64 `json:"records"`
}

type offsetPair struct {
	Source int64 `json:"source"`
	Target int64 `json:"target"`
}

// position returns the pair of offsets up to which the last round has compared the logs, or nil.
func (at *partitionProgress) position() *offsetPair {
	switch {
	case at.Mark != nil:
		return &offsetPair{at.Mark.Source, at.Mark.Target}
	case offsetOf(at.Complete) == at.Start.Source: // the source was empty
		return &offsetPair{at.Start.Source, at.Start.Target}
	}
	return nil
}

// moveStart makes the comparison begin again at a later offset, after so many records that the target lacks.
func (p *Partition) moveStart(to, logStart, notFound int64) {
	at := p.progress
	if at.Anchor == nil && p.resumedAt != nil && p.resumedAt.Source <= to {
		at.Anchor = p.resumedAt
	}
	p.From = to
	p.Counts = Counts{Unread: p.To - to}
	at.NotFound = at.notFoundSince(logStart) + notFound
	at.Start.Source = to
	at.Mark = nil
}

// notFoundSince returns NotFound without the records that the source has deleted since.
func (at *partitionProgress) notFoundSince(logStart int64) int64 {
	return max(0, min(at.NotFound, at.Start.Source-logStart))
}

// forgetMark makes a partition begin again, because a log no longer has the records at its mark.
func (p *Partition) forgetMark() {
	at := p.progress
	if at.Lacking.Records == 0 {
		at.Lacking = lacking{at.Mark.Source - 1, 1}
	}
	at.Anchor = cmp.Or(at.Anchor, &offsetPair{at.Start.Source, at.Start.Target})
	at.Mark = nil
	at.Complete = offsetmap.NextOffset{}
	p.next = p.From
}

// remember judges a partition by what earlier rounds have found, and notes what this one has.
func (r *round) remember(p *Partition, isInterrupted bool) {
	at, log := p.progress, r.source.logs[p.source()]
	if at == nil {
		return
	}
	transactions := r.source.engine.Ranges[p.source()]
	at.HasGaps = at.HasGaps || transactions.Stable != transactions.End || p.isComplete() && p.Records < p.To-p.From
	at.HasRecords = at.HasRecords || p.Outcome == Proven

	var gone int64 // records that lacked a copy, and that can no longer be compared
	if first := at.Lacking.First; first < p.From && (first < log.start || p.NotFound > 0) {
		gone = min(at.Lacking.Records, p.From-first)
	}
	now := p.Missing + p.Altered + p.Reordered
	isUnfinished := isInterrupted || p.found.Outcome == "" || p.found.Outcome == proof.PartitionUnread
	if !isUnfinished {
		now += p.Pending
		if p.hasNoCopy() {
			now += p.Unprovable
		}
	}
	switch {
	case gone > 0:
		at.Lacking.Records = gone + now
	case now > 0 && (!isUnfinished || at.Lacking.Records == 0):
		at.Lacking = lacking{p.firstLacking(), now}
	case p.isComplete():
		at.Lacking = lacking{}
	}

	first := at.Lacking.First
	if gone == 0 && p.isComplete() && at.Anchor != nil {
		first = at.Anchor.Source
		gone = p.missingSinceAnchor()
	}
	if gone == 0 {
		return
	}
	p.Records += gone
	p.Unprovable += gone
	if p.isComplete() {
		p.Outcome = NotProven
		p.Reason = fmt.Sprintf("the target lacked %s from source offset %d on, which can no longer be compared", english.Count(gone, "record"), first)
		p.skipped = hint.Next(errors.New(p.Reason), "once you have dealt with that loss, begin again without the saved progress: "+
			"[[delete the file in Options.Checkpoint, and call Run or Follow again||remove the --resume file, if there is one, and run the same command]]")
	}
}

// missingSinceAnchor returns how many offsets the target lacks between the anchor and the start of a complete copy.
func (p *Partition) missingSinceAnchor() int64 {
	at := p.progress
	firstCopy, exists := p.found.First.Target.Value()
	if !exists {
		firstCopy = p.TargetFrom
	}
	missing := (p.From - at.Anchor.Source) - (firstCopy - at.Anchor.Target)
	switch {
	case !at.HasRecords:
		return 0
	case at.HasGaps, missing <= 0 && at.Mark != nil:
		at.Anchor = nil
		return 0
	case missing > 0 && at.Mark != nil: // without a later copy, the records may still be on their way
		at.Lacking = lacking{at.Anchor.Source, missing}
	}
	return max(0, missing)
}

// firstLacking returns the lowest source offset at which the last pass has found no copy.
func (p *Partition) firstLacking() int64 {
	first := p.To
	if waits, known := p.found.Waits.Value(); known {
		first = waits
	}
	for _, f := range p.Faults {
		if f.Kind != "duplicate" && f.Source >= 0 {
			first = min(first, f.Source)
		}
	}
	if first == p.To {
		return p.From
	}
	return first
}

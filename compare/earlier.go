package compare

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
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
	// Lacking is the records that the last round has not found on the target. Gone is those of earlier rounds
	// that have left the compared offsets since.
	Lacking lacking `json:"lacking,omitzero"`
	Gone    lacking `json:"gone,omitzero"`
	// Anchor is the last pair of offsets that was compared before the start moved on. The target must have an
	// offset for each source offset since then, if the source has shown records, and no offset without one.
	Anchor     *offsetPair `json:"anchor,omitempty"`
	HasRecords bool        `json:"hasRecords,omitempty"`
	HasGaps    bool        `json:"hasGaps,omitempty"`
}

// lacking is about so many records among the source offsets First..End-1. Only [partitionProgress.Gone] has an End.
type lacking struct {
	First   int64 `json:"first"`
	End     int64 `json:"end,omitempty"`
	Records int64 `json:"records"`
	// ByOffsets says that the records were never read, and that only the anchor suggests them.
	ByOffsets bool `json:"byOffsets,omitempty"`
}

func (l lacking) String() string {
	if l.ByOffsets {
		return fmt.Sprintf("the source has deleted its offsets %d to %d before they were compared, and the target has %d fewer in their place; "+
			"those were records that are lost, or transaction markers", l.First, l.End-1, l.Records)
	}
	return fmt.Sprintf("an earlier run did not find about %s of the source offsets %d to %d, and a deletion now keeps them from being compared",
		english.Count(l.Records, "record"), l.First, l.End-1)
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

// earlierCopies returns how many of the target's first offsets belong to source records before the offset next.
func (at *partitionProgress) earlierCopies(next, logStart int64) int64 {
	switch {
	case at.Mark == nil:
		return at.notFoundSince(logStart)
	case at.Mark.Source == next:
		return at.Mark.Target
	}
	return max(at.Start.Target, at.notFoundSince(logStart))
}

// notFoundSince returns NotFound without the records that the source has deleted since.
func (at *partitionProgress) notFoundSince(logStart int64) int64 {
	return max(0, min(at.NotFound, at.Start.Source-logStart))
}

// forgetMark makes a partition begin again, because a log no longer has the records at its mark.
func (p *Partition) forgetMark() {
	at := p.progress
	if at.Lacking.Records == 0 {
		at.Lacking = lacking{First: at.Mark.Source - 1, Records: 1}
	}
	if first := p.found.Divergence.First; first >= 0 {
		at.Lacking.First = min(at.Lacking.First, max(first, at.Start.Source))
	}
	at.Anchor = cmp.Or(at.Anchor, &offsetPair{at.Start.Source, at.Start.Target})
	at.Mark = nil
	at.Complete = offsetmap.NextOffset{}
	p.next = p.From
}

// remember judges a partition by what earlier rounds have found, and notes what this one has.
func (r *round) remember(p *Partition, isInterrupted bool) {
	at := p.progress
	if at == nil {
		return
	}
	transactions := r.source.engine.Ranges[p.source()]
	at.HasGaps = at.HasGaps || transactions.Stable != transactions.End || p.isComplete() && p.Records < p.To-p.From
	at.HasRecords = at.HasRecords || p.Outcome == Proven

	if first := at.Lacking.First; at.Lacking.Records > 0 && first < p.From {
		if at.Gone.Records == 0 {
			at.Gone.First = first
		}
		at.Gone.End = p.From
		at.Gone.Records += min(at.Lacking.Records, p.From-first)
		at.Lacking = lacking{}
	}
	now := p.Missing + p.Altered + p.Reordered
	isUnfinished := isInterrupted || p.found.Outcome == "" || p.found.Outcome == proof.PartitionUnread
	if !isUnfinished {
		now += p.Pending
	}
	if keptDeleting := p.retries >= mostRetries; !isUnfinished && !keptDeleting {
		now += p.Unprovable
	}
	switch {
	case now > 0 && (!isUnfinished || at.Lacking.Records == 0):
		at.Lacking = lacking{First: p.firstLacking(), Records: now}
	case p.isComplete():
		at.Lacking = lacking{}
	}

	gone := at.Gone
	if gone.Records == 0 && p.isComplete() && at.Anchor != nil {
		gone = p.lackingSinceAnchor()
	}
	p.Records += gone.Records
	p.Unprovable += gone.Records
	if gone.Records > 0 && p.isComplete() {
		p.Outcome = NotProven
		p.Reason = gone.String()
		p.skipped = hint.Next(errors.New(p.Reason), "nothing can show any more whether those records were copied. To accept that, "+
			"[[remove the file of Options.Checkpoint, if there is one, and compare again||run the command again, without the old --resume file if it has one]]")
	}
}

// lackingSinceAnchor returns the offsets that the target lacks between the anchor and the start of a complete copy.
func (p *Partition) lackingSinceAnchor() (none lacking) {
	at := p.progress
	firstCopy, exists := p.found.First.Target.Value()
	if !exists {
		firstCopy = p.TargetFrom
	}
	fewer := lacking{First: at.Anchor.Source, End: p.From, Records: (p.From - at.Anchor.Source) - (firstCopy - at.Anchor.Target), ByOffsets: true}
	hasLaterCopy := at.Mark != nil // otherwise the records may still be on their way
	switch {
	case at.HasGaps, fewer.Records <= 0 && hasLaterCopy:
		at.Anchor = nil
		return none
	case !at.HasRecords, fewer.Records <= 0:
		return none
	case hasLaterCopy:
		at.Gone = fewer
	}
	return fewer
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

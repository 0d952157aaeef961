package translate

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Method says how an offset was translated.
type Method string

// The methods. The first two are exact.
const (
	BySyncs     Method = "syncs"       // an offset sync names the record, or both offsets advanced equally between syncs and the record matches
	ByContent   Method = "content"     // the record was found by its content
	LowerBound  Method = "lower-bound" // the lowest offset that the record can have
	ByTimestamp Method = "timestamp"   // the first record that is not older; only with [PlanOptions.TimestampOnly]
	LogStart    Method = "log-start"   // the partition is empty, or a finding was waived
)

// answer is the translation of one position. If it has no method, there is no translation, and
// the notes say why. The offset may be below the target's log start.
type answer struct {
	method  Method
	offset  int64
	repeats int64
	notes   []string
	doubt   string // why unread records may still precede the offset
}

func (a answer) withNote(format string, args ...any) answer {
	a.notes = append(slices.Clip(a.notes), fmt.Sprintf(format, args...))
	return a
}

// atMost lowers an answer to an offset that may hold an unread record.
func (a answer) atMost(at int64, why string) answer {
	if a.method == "" || a.offset <= at {
		return a
	}
	a.method, a.offset, a.repeats = LowerBound, at, a.repeats+a.offset-at
	return a.withNote("%s", why)
}

// translate finds a position of the partition on the target.
func (part *partition) translate(p *position, target log) (answer, error) {
	a, err := part.locate(p, target)
	if err != nil {
		return answer{}, err
	}
	return part.beforeUnread(p, a, target)
}

// beforeUnread lowers an answer so that it precedes every unread record that the recording found.
func (part *partition) beforeUnread(p *position, a answer, target log) (answer, error) {
	if p.NotAfter != nil {
		a = a.atMost(*p.NotAfter, "the offset was lowered, because unread records are out of order, are identical to others, or were not yet copied when the recording was made")
	}
	return part.beforeReplay(p, a, target)
}

// locate finds the copy of a position's next record.
func (part *partition) locate(p *position, target log) (answer, error) {
	nothingUnread := p.Committed < 0 || p.Committed == part.End
	noCopies := part.End == 0 || target.start == target.watermark
	switch {
	case p.Committed > part.End:
		return answer{}.withNote("offset %d is beyond the source's end offset %d: the topic was truncated or recreated", p.Committed, part.End), nil
	case part.beganAt(p):
		return answer{method: BySyncs, offset: part.Began.Down}.withNote("the connector started at this offset"), nil
	case part.Start == part.End && nothingUnread && noCopies:
		return answer{method: LogStart, offset: target.start}.withNote("the source partition is empty"), nil
	case p.Committed < 0:
		return answer{}.withNote("the group reads the topic, but has committed nothing for this partition"), nil
	case p.Anchor == nil:
		return part.withoutSync(p, target)
	}
	sound := p.Anchor.Down < target.watermark && p.Anchor.Up < part.End
	if err := target.read(p.Anchor.Down, p.Anchor.Down+1, func(f fingerprint) bool {
		matches := p.AnchorRecord == nil || f.copies(*p.AnchorRecord)
		sound = sound && matches
		return false
	}); err != nil {
		return answer{}, err
	}
	if !sound {
		return answer{}.withNote("the offset sync %d -> %d does not match the records: two flows share the offset-syncs topic, "+
			"a topic was truncated or recreated, or records are changed during copying", p.Anchor.Up, p.Anchor.Down), nil
	}
	a, err := part.fromSync(p, target)
	// Records that were counted, but not copied yet, may have been compacted away instead.
	if part.Compacted && a.offset > part.TargetEnd {
		a = answer{method: LowerBound, offset: part.TargetEnd, repeats: p.offset() - p.Anchor.Up - 1}
		a = a.withNote("the topic is compacted, and the group was ahead of the connector when the recording was made")
	}
	if p.Committed < part.Start {
		a = a.withNote("the record has expired on the source, so it could not be compared")
	}
	if target.stamped {
		a = a.withNote("the target uses LogAppendTime, so timestamps were not compared")
	}
	if p.Surplus > 0 {
		a = a.withNote("after the offset sync, the target has %s than the source; the group will read any duplicates that a restarted task wrote",
			english.Count(p.Surplus, "more offset"))
	}
	// A reader of uncommitted records can be ahead of all that the connector may read yet.
	if pending := p.Committed - part.Readable; pending > 0 {
		a.method, a.repeats = LowerBound, a.repeats+pending
		a = a.withNote("the group has read into an open transaction")
	}
	return a, err
}

func (part *partition) fromSync(p *position, target log) (answer, error) {
	distance := p.offset() - p.Anchor.Up
	if distance == 0 {
		return answer{method: BySyncs, offset: p.Anchor.Down}, nil
	}
	// MirrorMaker 2's own rule, which needs no record.
	floor := answer{method: LowerBound, offset: p.Anchor.Down + 1, repeats: distance - 1}
	for past, r := range []*probe{p.Next, p.Previous} {
		if r == nil {
			continue
		}
		f, err := part.search(p, target, r)
		switch {
		case err != nil:
			return answer{}, err
		case f.partial:
			return floor.withNote("the search ended early, after %d records or at an open transaction on the target", searchLimit), nil
		case f.n > 0:
			return part.beyond(r, p, p.judge(f, r, int64(past))), nil
		case p.Following != nil:
			return floor.withNote("the record is not where the offset syncs place it: the connector has dropped or changed records"), nil
		}
	}
	if p.Previous != nil {
		// Advance only by the counted records, because a target that is further ahead has other writers.
		// Also, records not copied at that time may have expired since, so that unread records took
		// their offsets.
		floor.offset = max(floor.offset, min(p.Anchor.Down+p.Previous.Before, part.TargetEnd, target.end))
		return floor.withNote("the group is ahead of the connector: it will read some records again once they are copied"), nil
	}
	if floor.repeats == 0 {
		floor.method = BySyncs
	}
	return floor, nil
}

// judge turns the candidates for a record into an answer that is past offsets after the record.
func (p *position) judge(f found, r *probe, past int64) answer {
	a := answer{method: ByContent, offset: f.first + past, repeats: f.spread}
	even := p.Following != nil && p.Following.Up-p.Anchor.Up == p.Following.Down-p.Anchor.Down
	predictable := even || r.Offset == p.Anchor.Up
	if predictable && f.first-p.Anchor.Down == r.Offset-p.Anchor.Up {
		a.method = BySyncs
	}
	if f.open {
		a.repeats = p.offset() - p.Anchor.Up - 1
	} else if f.removed && f.n > 1 {
		a.repeats += past // the last candidate itself
	}
	switch {
	case f.removed:
		a.method = LowerBound
		return a.withNote("the copy may have been removed from the target by compaction or retention")
	case f.n > 1:
		a.method = LowerBound
		return a.withNote("%d records match (identical records or duplicates); the first was chosen", f.n)
	case f.open:
		a.method = LowerBound
		return a.withNote("records were removed since the last offset sync, so the match may be an earlier, identical record")
	case r.Twins > 0:
		return a.withNote("identical records were distinguished by counting")
	}
	return a
}

// beyond adds the records that may be between the found record and the group's offset. The
// target can still have records that compaction has removed from the source.
func (part *partition) beyond(r *probe, p *position, a answer) answer {
	if gap := p.Committed - r.Offset - 1; gap > 0 && part.Compacted {
		a.method, a.repeats = LowerBound, a.repeats+gap
		return a.withNote("the last %s before the group's offset %s no record on the compacted source",
			english.Count(gap, "offset"), english.Agree(gap, "has", "have"))
	}
	return a
}

func (part *partition) withoutSync(p *position, target log) (answer, error) {
	const why = "there is no offset sync at or before the offset"
	for past, r := range []*probe{p.Next, p.Previous} {
		if at, err := part.searchByTime(target, r); err != nil || at >= 0 {
			return part.beyond(r, p, answer{method: ByContent, offset: at + int64(past)}).withNote(why + "; found by content and timestamp"), err
		}
	}
	return answer{}.withNote(why + ", and no copy can be identified by content and timestamp: the copy is missing, records are identical, or the target does not keep timestamps"), nil
}

// byTimestamp translates using only the time index. It returns -1 if the index gives no result.
func (p *position) byTimestamp(target log) (int64, error) {
	r := cmp.Or(p.Next, p.Previous)
	if r == nil || r.Timestamp < 0 { // negative timestamps request a log's start or end offset
		return -1, nil
	}
	return target.since(r.Timestamp)
}

// timestampOnly builds an answer from the time index result, with the factors that affect its
// accuracy. The best answer is used to count duplicates and to refuse a skip.
func (part *partition) timestampOnly(p *position, at int64, best answer, target log) (answer, error) {
	if at < 0 {
		return answer{}.withNote("the timestamp lookup found no offset: the record has no timestamp, has expired, or is not copied yet (replication lag)"), nil
	}
	if best.method == "" {
		if p.Anchor != nil || p.NotAfter == nil || target.stamped || target.compacted || at == target.start {
			return best.withNote("the timestamp lookup gives offset %d, but unread records before that offset cannot be ruled out", at), nil
		}
		var err error
		if best, err = part.beforeUnread(p, answer{method: ByTimestamp, offset: at, repeats: target.watermark - at, notes: best.notes}, target); err != nil {
			return answer{}, err
		}
	}
	if at > best.offset {
		return answer{}.withNote("the timestamp lookup gives offset %d, which may skip %s", at, english.Count(at-best.offset, "record")), nil
	}
	a := answer{ByTimestamp, at, best.offset - at + best.repeats, best.notes, best.doubt}
	if at < best.offset {
		a = a.withNote("a record %s earlier has the same timestamp or a later one", english.Count(best.offset-at, "offset"))
	}
	return a, nil
}

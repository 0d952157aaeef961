package delivery

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/english"
)

// judge returns the search's result for one partition. It is called once for each
// partition.
func (s *search) judge(p *part) Result {
	d := Result{Looked: int64(len(p.before)), Ahead: int64(len(p.after)), NotCarried: s.preserved.notPreserved()}
	repeated, unread, cut := 0, false, false
	order := s.order(p)
	for _, b := range p.before {
		found := s.copied(b.content)
		if found == CannotTell && order.exact {
			found = Delivered
		}
		s.revealBefore(b, found)
		switch found {
		case NotDelivered:
			from := s.from(b.time)
			unread, cut, repeated = unread || !s.readSince(from), cut || s.ranges[from].cut, 0
			d.Missing++
			if b.key != 0 && b.time >= 0 && s.changed[stamp{b.key, b.time}] {
				d.Changed++
			}
		case CannotTell:
			repeated++ // in a row: the last record decides
		default:
			repeated = 0
			s.keyOrder(p, b.content, &d)
		}
	}
	uncounted := s.beyond(p, order, &d)
	if d.Missing == 0 && d.Beyond == 0 {
		d.Missing = s.lostUpdates(p)
		unread = !s.readSince(s.firstRangeOf(p.before))
	}
	switch {
	case p.nothing != "":
		d.Outcome, d.Reason = p.nothing, p.reason
	case d.Missing > 0 && unread:
		d.Outcome, d.Reason = Unproven, "the target was not fully read from the records' timestamp onward"
	case d.Missing > 0:
		d.Outcome, d.Reason = s.missing(&d, cut)
	case repeated > 0:
		d.Outcome, d.Reason = CannotTell, fmt.Sprintf("the last %s before the cutover offset cannot be told apart from other records by the fields that the sink copies", english.Count(repeated, "record"))
	default:
		d.Outcome = Delivered
	}
	if d.Outcome != Delivered && d.Outcome != NothingBefore || len(p.after) == 0 {
		return d
	}
	switch {
	case !s.readSince(s.firstRangeOf(p.after)):
		d.Outcome, d.Reason = Unproven, "cannot tell whether the target already has records from the cutover offset onward: the target was not fully read from their timestamp onward"
	case uncounted == len(p.after):
		d.Outcome, d.Reason = CannotTell, "the records read from the cutover offset onward cannot be told apart from earlier records by the fields that the sink copies"
	}
	return d
}

// missing returns the outcome for records before C that a complete search did not find.
func (s *search) missing(d *Result, cut bool) (Outcome, string) {
	switch {
	case len(s.hidden) > 0:
		return Unproven, fmt.Sprintf("an open transaction hides later records in %s", english.List(s.hidden, 5))
	case 2*d.Changed > d.Missing:
		return ContentChanged, fmt.Sprintf("for %d of %s, the target has a record with the same key and timestamp but a different value", d.Changed, english.Count(d.Missing, "missing record"))
	case cut:
		return CannotTell, fmt.Sprintf("%s not on the target, but the target has deleted records from that time", english.Phrase(d.Missing, "record is", "records are"))
	case s.request.MayBeCompacted(s.target.name):
		return CannotTell, fmt.Sprintf("%s not on the target, but compaction may have removed %s",
			english.Phrase(d.Missing, "record is", "records are"), english.Agree(d.Missing, "it", "them"))
	}
	return NotDelivered, ""
}

// copied says whether a record before C is on the target.
func (s *search) copied(c content) Outcome {
	t := s.tally(c)
	have, need := len(t.copies), t.before
	switch {
	case have == 0:
		return NotDelivered
	case need+t.after == 1:
		return Delivered
	case !s.isCounted(c):
		return CannotTell
	case have < need:
		return NotDelivered
	}
	return Delivered
}

// beyond counts the records from C onward that are on the target. It returns the number for
// which that cannot be determined.
func (s *search) beyond(p *part, order order, d *Result) (uncounted int) {
	taken := map[content]int{} // in this partition
	for i, a := range p.after {
		by := s.matchedParts(a.content)
		class := a.class(by)
		t := s.tally(a.content)
		have, before := len(t.copies), t.before
		there := false
		if have > 0 {
			earlier, later := order.split(a, by, t.copies)
			if earlier > before && !slices.ContainsFunc(s.parts, func(q *part) bool { return !q.whole || q.compacted }) {
				earlier = before // every record before C was read, so the count is exact
			}
			switch unknown := before > 0 && !s.isCounted(class); {
			case unknown && order.exact:
				there = taken[class] < later
			case unknown, p.compacted && len(p.before) == 0:
				uncounted++
				s.reveal(a, SampleUnclear)
				continue
			default:
				there = s.taken[class] < min(have-max(before, earlier), t.after)
			}
		}
		if !there {
			s.revealAbsent(p, a)
			continue
		}
		s.reveal(a, SampleThere)
		s.taken[class]++
		taken[class]++
		d.Beyond++
		d.BeyondBytes += a.size
		d.BeyondAtLeast = p.more && i == len(p.after)-1
	}
	return uncounted
}

// keyOrder records whether the copy of a keyed record is in another partition. If the sink
// drops keys, the target has no order within a key that the cutover could break.
func (s *search) keyOrder(p *part, c content, d *Result) {
	if c.key == 0 || slices.Contains(d.NotCarried, "key") {
		return
	}
	d.Keyed++
	if slices.ContainsFunc(s.tally(c).copies, func(at location) bool { return at.partition == p.tp.Partition }) {
		return
	}
	if key := s.hash.show(c.key); !slices.Contains(d.Moved, key) {
		d.Moved = append(d.Moved, key)
	}
}

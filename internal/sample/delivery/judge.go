package delivery

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// judge returns the search's result for one partition. It is called once for each partition.
func (s *search) judge(p *partition) Result {
	d := Result{Looked: int64(len(p.before)), Ahead: int64(len(p.after)), NotCarried: (^s.kept).Names(), Keyless: s.keyless, Transactional: s.transactional}
	order := s.order(p)
	unclear := 0     // how many of the last records cannot be told apart from others
	unread := false  // a missing record may be in a range that was not read
	expired := false // a missing record may have been in a range that the target has deleted
	for _, r := range p.before {
		outcome := s.delivered(r)
		if outcome == CannotTell && !order.exact {
			s.reveal(p, r, SampleUnclear)
			unclear++
			continue
		}
		unclear = 0
		if outcome != NotDelivered {
			s.reveal(p, r, SampleThere)
			s.keyOrder(r, &d)
			continue
		}
		earliest := s.earliestFor(r.Time)
		s.reveal(p, r, s.absence(earliest))
		unread = unread || !s.readSince(earliest)
		expired = expired || s.ranges[earliest].expired
		d.Missing++
		if s.changed[identityOf(r)] {
			d.Changed++
		}
	}
	uncounted := s.countBeyond(p, order, &d)
	if d.Missing == 0 && d.Beyond == 0 {
		d.Missing = s.lostUpdates(p)
		unread = !s.readSince(s.oldestHome(p.before))
	}
	switch {
	case p.withoutSamples.Outcome != "":
		d.conclude(p.withoutSamples.Outcome, "%s", p.withoutSamples.Reason)
	case d.Missing > 0 && unread:
		d.conclude(Unproven, "the target was not fully read from the records' timestamp onward")
	case d.Missing > 0:
		s.explainMissing(&d, expired)
	case unclear > 0:
		d.conclude(CannotTell, "the last %s before the cutover offset cannot be told apart from other records by the fields that the sink copies",
			english.Count(unclear, "record"))
	default:
		d.Outcome = Delivered
	}
	nothingLost := d.Outcome == Delivered || d.Outcome == NothingBefore
	switch {
	case !nothingLost || len(p.after) == 0:
	case !s.readSince(s.oldestHome(p.after)):
		d.conclude(Unproven, "cannot tell whether the target already has records from the cutover offset onward: "+
			"the target was not fully read from their timestamp onward")
	case uncounted == len(p.after):
		d.conclude(CannotTell, "the records read from the cutover offset onward cannot be told apart from earlier records by the fields that the sink copies")
	}
	return d
}

func (d *Result) conclude(outcome Outcome, format string, args ...any) {
	d.Outcome = outcome
	d.Reason = fmt.Sprintf(format, args...)
}

// explainMissing sets the outcome for records before C that a complete search did not find.
func (s *search) explainMissing(d *Result, expired bool) {
	records := english.Phrase(d.Missing, "record is", "records are")
	switch {
	case len(s.hidden) > 0:
		d.conclude(Unproven, "an open transaction hides later records in %s", english.List(s.hidden, 5))
	case 2*d.Changed > d.Missing:
		d.conclude(ContentChanged, "for %d of %s, the target has a record with the same key and timestamp but a different value",
			d.Changed, english.Count(d.Missing, "missing record"))
	case expired:
		d.conclude(CannotTell, "%s not on the target, but the target has deleted records from that time", records)
	case s.targetTopic.compacted:
		d.conclude(CannotTell, "%s not on the target, but compaction may have removed %s", records, english.Agree(d.Missing, "it", "them"))
	default:
		d.Outcome = NotDelivered
	}
}

// countBeyond counts the records from C onward that are on the target. It returns the number for
// which that cannot be determined.
func (s *search) countBeyond(p *partition, order order, d *Result) (uncounted int) {
	absent := s.absence(s.oldestHome(p.after))
	inPartition := map[sample.Content]int{} // like s.duplicates
	for i, r := range p.after {
		have := len(s.copies.Like(r))
		if have == 0 {
			s.reveal(p, r, absent)
			continue
		}
		class, before := r.Class(s.kept), len(s.beforeC.Like(r))
		earlier, later := s.split(p, order, r)
		if earlier > before && !slices.ContainsFunc(s.parts, func(q *partition) bool { return !q.complete || q.compacted }) {
			earlier = before // every record before C was read, so the count is exact
		}
		var there bool
		switch unknown := before > 0 && !s.isCounted(r); {
		case unknown && order.exact:
			there = inPartition[class] < later
		case unknown, p.compacted && len(p.before) == 0:
			uncounted++
			s.reveal(p, r, SampleUnclear)
			continue
		default:
			there = s.duplicates[class] < min(have-max(before, earlier), len(s.fromC.Like(r)))
		}
		if !there {
			s.reveal(p, r, absent)
			continue
		}
		s.reveal(p, r, SampleThere)
		s.duplicates[class]++
		inPartition[class]++
		d.Beyond++
		d.BeyondBytes += int64(r.Size)
		d.BeyondAtLeast = p.more && i == len(p.after)-1
	}
	return uncounted
}

// keyOrder records whether the copy of a keyed record is in another partition. If the sink
// drops keys, the target has no order within a key that the cutover could break.
func (s *search) keyOrder(r *sample.Record, d *Result) {
	if r.Key == 0 || !s.kept.Has(sample.Key) {
		return
	}
	d.Keyed++
	if len(s.copiesAtHome(r)) > 0 {
		return
	}
	// The secret keeps a short key from being found by brute force.
	if name := fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, s.secret, r.Key))); !slices.Contains(d.Moved, name) {
		d.Moved = append(d.Moved, name)
	}
}

// absence returns the state of a sample without a copy, which could be in any range from the given one on.
func (s *search) absence(earliest int) SampleState {
	if s.readSince(earliest) {
		return SampleNotThere
	}
	return SampleNotRead
}

// reveal passes a record to [Request.Sample], once, if the record was read with its contents.
func (s *search) reveal(p *partition, r *sample.Record, state SampleState) {
	e := r.Excerpt
	if e == nil {
		return
	}
	r.Excerpt = nil
	offset, _ := offsetmap.Next(r.Offset) // no record has a negative offset
	s.Sample(Sample{p.TopicPartition, offset, r.Offset < p.c, state, e.Key, e.Value, e.KeySize, e.ValueSize})
}

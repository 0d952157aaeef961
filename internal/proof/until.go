package proof

import (
	"cmp"
	"time"
)

// Until says how far a run goes. The zero value is each partition's End.
type Until struct {
	Kind    string // one of the constants below, or empty
	Records int64
}

// The kinds of [Until]. Stored proofs have these names.
const (
	// FirstRecords runs until the given number of readable records of each partition, from Next
	// on, are on the target or were skipped. If there are fewer, it runs until End. Later
	// target records are not checked.
	FirstRecords = "boundary"

	// TotalRecords runs until the given number of readable records in total, and at least one
	// in each partition, are on the target or were skipped. If there are fewer, it runs until
	// End. Each partition is then proven up to the offset that it reached. Later target records
	// are not checked.
	TotalRecords = "records"

	// CaughtUp runs until the target reaches the source's end offset, which is measured
	// again as long as it advances. If the source is written continuously, the run ends when
	// the target reaches an end offset within ten Intervals of its measurement. Bound ends the
	// run if the target keeps lagging.
	CaughtUp = "caught-up"
)

// caughtUpIntervals is how soon, in Intervals, the target must reach a measured end offset.
const caughtUpIntervals = 10

// moving reports whether the end offsets are measured again during the run.
func (o *Options) moving() bool { return o.Until.Kind == CaughtUp }

// endAt sets the end offset of the required records.
func (p *partition) endAt(offset int64) { p.end, p.End = offset, nextOffset(offset) }

// limitTo requires only the given number of records, counted from the first.
func (p *partition) limitTo(records int64) {
	p.stopsAtLastRequired = true
	p.due = records
	if m := p.From; m != nil {
		p.due -= m.compared()
		if p.due <= 0 {
			p.endAt(min(p.end, m.Source))
		}
	}
}

// countRequired notes that a required record was added.
func (p *partition) countRequired(offset int64) {
	if p.ended || p.due <= 0 {
		return
	}
	p.due--
	if p.due == 0 {
		p.endAt(offset + 1)
		p.endBefore(p.end)
	}
}

// limitReached reports whether a partition whose records are limited needs no more of
// either side.
func (p *partition) limitReached() bool { return p.stopsAtLastRequired && p.ended && p.cmp.Passed() }

// canHalt reports whether a partition can end at its current position and be proven up to
// there. Its first record must have arrived, and nothing may be unresolved.
func (p *partition) canHalt() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.decided, p.isUnreadable():
		return true
	case p.ended && p.cmp.Required() == 0 && p.cmp.marks.resumed == nil:
		return true // no record is required; the log end offsets decide that case
	}
	return p.cmp.headIsCertain() && p.rechecked(false)
}

// halt ends a partition for which canHalt is true.
func (p *partition) halt() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided || p.isUnreadable() || !p.cmp.headIsCertain() || !p.rechecked(false) {
		return
	}
	if !p.ended || p.cmp.head < p.cmp.Required() {
		p.endAtHead()
		p.ended = true
	}
	p.complete = true
	p.decide()
}

// endAtTargetPosition moves the end offset to the target's position, once the target has reached
// the end, so that what was found beyond the end is reported too.
func (p *partition) endAtTargetPosition() {
	p.complete = p.reached
	if p.reached && p.cmp.headIsCertain() && p.cmp.headOffset() > p.end {
		p.cmp.Extend()
		p.endAtHead()
	}
}

// endAtHead requires only the records that the target has reached.
func (p *partition) endAtHead() {
	c := p.cmp
	n := &c.tally.byState
	n[later][pending] += n[required][pending]
	n[required][pending] = 0
	c.end = c.head
	p.endAt(c.headOffset())
}

// extend advances the end offset to what was measured or already read.
func (p *partition) extend(source bounds) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if source.hasEnds() {
		p.Hidden = source.hidden()
	}
	if p.decided {
		return
	}
	p.reached = false
	p.barrier = nil
	p.endAt(max(p.end, source.readable, p.source.position))
	p.ended = false
	p.cmp.Extend()
	p.endBefore(p.source.position)
	if p.rechecks.passed {
		p.unpause()
	}
	if job := p.rechecks.running; job != nil {
		job.final = false
	}
}

// movingEnds is a runner's state for end offsets that advance during the run.
type movingEnds struct {
	measuredAt time.Time // when the latest end offsets were measured
	began      time.Time // when the required end offsets were measured
	reachedAt  time.Time // when the target reached them; time spent on rechecks is not lag
	caughtUp   bool
	judged     int64 // source records of all partitions that the target has reached
}

// advanceRun acts on the combined progress of all partitions, and reports whether the run is
// over.
func (r *runner) advanceRun() (done bool) {
	r.began = cmp.Or(r.began, r.measuredAt)
	switch {
	case r.Until.Kind == CaughtUp:
		return r.catchUp()
	case r.Until.Kind == TotalRecords && r.judged >= r.Until.Records:
		r.haltAll()
	}
	return false
}

// haltAll ends the partitions at their current positions, once all of them can end.
// Partitions that are decided by their log end offsets are still read.
func (r *runner) haltAll() {
	for _, p := range r.parts {
		if !p.canHalt() {
			return
		}
	}
	for _, p := range r.parts {
		p.halt()
	}
}

// catchUp advances the end offsets each time the target reaches all of them. It is done
// when the target reaches them soon after they were measured.
func (r *runner) catchUp() (done bool) {
	var lags, waits, grown bool
	for _, p := range r.parts {
		now := r.source.bounds(p.Source).readable
		p.mu.Lock()
		if !p.decided {
			isBehind := !p.isAtEnd() && !p.inFinalRecheck()
			lags = lags || isBehind
			waits = waits || !p.isAtEnd() || now == unknownOffset
			grown = grown || now > p.end
		}
		p.mu.Unlock()
	}
	if !lags {
		r.reachedAt = cmp.Or(r.reachedAt, r.measuredAt)
	}
	if waits {
		return false
	}
	r.caughtUp = !grown || r.reachedAt.Sub(r.began) <= caughtUpIntervals*r.Interval
	if !r.caughtUp {
		r.extend()
	}
	return r.caughtUp
}

// extend advances the end offsets to the latest measurement. An unmeasured one stays unchanged.
func (r *runner) extend() {
	for _, p := range r.parts {
		p.extend(r.source.bounds(p.Source))
	}
	r.began = r.measuredAt
	r.reachedAt = time.Time{}
}

// isAtEnd reports whether the target had every record up to the end offset.
func (p *partition) isAtEnd() bool { return p.reached && !p.cmp.needsRecheck() }

// inFinalRecheck reports whether the target has every required record and is being rechecked.
func (p *partition) inFinalRecheck() bool {
	return p.rechecks.running != nil && p.rechecks.running.final
}

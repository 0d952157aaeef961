package proof

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
)

// Until says how far a run goes. The zero value is each partition's End.
type Until struct {
	kind    untilKind
	records int64
}

type untilKind uint8

const (
	untilEnd untilKind = iota
	untilFirst
	untilRecords
	untilCaughtUp
)

// UntilFirst runs until the given number of readable records of each partition, from Next
// on, are on the target or were skipped. If there are fewer, it runs until End. Later
// target records are not checked.
func UntilFirst(records int64) Until { return Until{untilFirst, records} }

// UntilRecords runs until the given number of readable records in total, and at least one
// in each partition, are on the target or were skipped. If there are fewer, it runs until
// End. Each partition is then proven up to the offset that it reached. Later target records
// are not checked.
func UntilRecords(records int64) Until { return Until{untilRecords, records} }

// UntilCaughtUp runs until the target reaches the source's end offset, which is measured
// again as long as it advances. If the source is written continuously, the run ends when
// the target reaches an end offset within ten Intervals of its measurement. Bound ends the
// run if the target keeps lagging.
func UntilCaughtUp() Until { return Until{kind: untilCaughtUp} }

// caughtUpIntervals is how soon, in Intervals, the target must reach a measured end offset.
const caughtUpIntervals = 10

func (u Until) validate() error {
	if (u.kind == untilFirst || u.kind == untilRecords) && u.records <= 0 {
		return fmt.Errorf("until %d records: want at least one", u.records)
	}
	return nil
}

// moving reports whether the end offsets are measured again during the run.
func (o *Options) moving() bool { return o.Until.kind == untilCaughtUp || o.Round != nil }

// endAt sets the end offset of the required records.
func (p *partition) endAt(offset int64) { p.end, p.End = offset, nextOffset(offset) }

// limitTo requires only the given number of records, counted from the first.
func (p *partition) limitTo(records int64) {
	p.stopsAtLastRequired, p.due = true, records
	if m := p.From; m != nil {
		p.due -= m.Copied + m.Missing + m.Altered + m.Unprovable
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
		p.ended = true
		p.cmp.End()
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
	case p.decided, p.source.fatal != nil, p.target.fatal != nil:
		return true
	case p.ended && p.cmp.Required() == 0 && p.cmp.marks.resumed == nil:
		return true // no record is required; the log end offsets decide that case
	}
	_, _, ok := p.cmp.headPosition()
	return ok && p.rechecked(false)
}

// halt ends a partition for which halts is true.
func (p *partition) halt(o *Options) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided || p.source.fatal != nil || p.target.fatal != nil {
		return
	}
	head, offset, ok := p.cmp.headPosition()
	if !ok || !p.rechecked(false) {
		return
	}
	if !p.ended || head < p.cmp.Required() {
		p.cmp.endAtHead()
		p.endAt(offset)
		p.ended = true
	}
	p.complete = true
	p.decide(o)
}

// endAtTargetPosition moves the end offset to the target's position, once the target has reached
// the end, so that what was found beyond the end is reported too.
func (p *partition) endAtTargetPosition() {
	p.complete = p.reached
	if !p.reached {
		return
	}
	if _, offset, ok := p.cmp.headPosition(); ok && offset > p.end {
		p.cmp.Extend()
		p.cmp.endAtHead()
		p.endAt(offset)
	}
}

// extend advances the end offset to what was measured or already read.
func (p *partition) extend(to int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided {
		return
	}
	p.reached, p.barrier = false, nil
	p.endAt(max(p.end, to, p.source.position))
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

// Passed reports whether the target has reached the end of the required source records.
func (c *Comparer) Passed() bool {
	return c.end >= 0 && c.head >= c.end && (c.end > 0 || c.marks.resumed != nil)
}

// Extend undoes End, so that later records are required too. Call End again afterwards.
func (c *Comparer) Extend() {
	for s, n := range c.tally.byState[later] {
		c.tally.byState[required][s] += n
	}
	c.tally.repeated[required] += c.tally.repeated[later]
	c.tally.outOfOrder[required] += c.tally.outOfOrder[later]
	c.tally.byState[later], c.tally.repeated[later], c.tally.outOfOrder[later] = [states]int64{}, 0, 0
	c.end = -1
}

// headPosition returns the head and the offset after the last record before it, once the
// target has a record and nothing is unresolved.
func (c *Comparer) headPosition() (head int, offset int64, ok bool) {
	switch {
	case c.unmatched.len() > 0 || c.skippingToMatch():
		return 0, 0, false
	case c.head > 0, c.marks.resumed != nil:
		return c.head, c.headOffset(), true
	}
	return 0, 0, false
}

// endAtHead requires only the records that the target has reached.
func (c *Comparer) endAtHead() {
	n := &c.tally.byState
	n[later][pending] += n[required][pending]
	n[required][pending] = 0
	c.end = c.head
}

// rounds is a runner's state for end offsets that advance during the run.
type rounds struct {
	measuredAt time.Time // when the latest end offsets were measured
	began      time.Time // when the required end offsets were measured
	reachedAt  time.Time // when the target reached them; time spent on rechecks is not lag
	caughtUp   bool
	judged     int64 // source records of all partitions that the target has reached
}

// advanceRun acts on the combined progress of all partitions, and reports whether the run is
// over.
func (r *runner) advanceRun(ctx context.Context) (done bool, err error) {
	if r.began.IsZero() {
		r.began = r.measuredAt
	}
	switch {
	case r.Round != nil:
		return r.round(ctx)
	case r.Until.kind == untilCaughtUp:
		return r.catchUp(), nil
	case r.Until.kind == untilRecords && r.judged >= r.Until.records:
		r.haltAll()
	}
	return false, nil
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
		p.halt(r.Options)
	}
}

// catchUp advances the end offsets each time the target reaches all of them. It is done
// when the target reaches them soon after they were measured.
func (r *runner) catchUp() (done bool) {
	lags := func(p *partition) bool {
		reached, _ := p.atEnd()
		return !reached && !p.inFinalRecheck()
	}
	if r.reachedAt.IsZero() && !slices.ContainsFunc(r.parts, lags) {
		r.reachedAt = r.measuredAt
	}
	to, grown := make([]int64, len(r.parts)), false
	for i, p := range r.parts {
		reached, end := p.atEnd()
		if !reached {
			return false
		}
		now, known := readable(r.ranges[sourceSide][p.Source], r.Source.Isolation)
		if !known && !p.isDecided() {
			return false
		}
		to[i] = now
		grown = grown || now > end && !p.isDecided()
	}
	if !grown || cmp.Or(r.reachedAt, r.measuredAt).Sub(r.began) <= caughtUpIntervals*r.Interval {
		r.caughtUp = true
		return true
	}
	r.extend(to)
	return false
}

// round calls Round when a round is over, and then begins the next.
func (r *runner) round(ctx context.Context) (done bool, err error) {
	over := true
	for _, p := range r.parts {
		reached, _ := p.atEnd()
		over = over && reached
	}
	if !over && time.Since(r.began) < r.Every {
		return false, nil
	}
	r.checkMarksOfRound(ctx)
	parts := make([]PartitionReport, 0, len(r.parts))
	for _, p := range r.parts {
		parts = append(parts, p.currentReport(r.Options))
	}
	if r.Marks != nil {
		r.reportMarks()
	}
	if r.compareByKey(ctx, parts, max(r.Every-time.Since(r.began), r.Every/2)); ctx.Err() != nil {
		return true, nil //nolint:nilerr // Run reports an interruption, and the bound is no error
	}
	if err := r.Round(Conclude(parts)); err != nil {
		return true, err
	}
	if !r.pauseReading(ctx, time.Until(r.began.Add(r.Every))) {
		return true, nil
	}
	r.measureAll(ctx)
	to := make([]int64, len(r.parts))
	for i, p := range r.parts {
		to[i], _ = readable(r.ranges[sourceSide][p.Source], r.Source.Isolation) // an unmeasured end offset stays unchanged
	}
	r.extend(to)
	return false, nil
}

func (r *runner) extend(to []int64) {
	for i, p := range r.parts {
		p.extend(to[i])
		p.noteHidden(r.ranges[sourceSide][p.Source], r.Source.Isolation)
	}
	r.began, r.reachedAt = r.measuredAt, time.Time{}
}

// pauseReading pauses all reading. It reports whether the run continues.
func (r *runner) pauseReading(ctx context.Context, pause time.Duration) bool {
	if pause <= 0 {
		return ctx.Err() == nil
	}
	for _, reader := range r.readers {
		reader.stream.Pause(true)
	}
	if ctxtime.Sleep(ctx, pause) != nil {
		return false
	}
	for _, reader := range r.readers {
		reader.stream.Pause(false)
	}
	return true
}

// atEnd reports whether the target had every record up to the end offset, or the partition
// can make no more progress.
func (p *partition) atEnd() (reached bool, end int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.decided || p.reached && !p.cmp.needsRecheck(), p.end
}

func (p *partition) isDecided() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.decided
}

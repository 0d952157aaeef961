package proof

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
)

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

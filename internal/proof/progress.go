package proof

import (
	"cmp"
	"time"
)

// A run is quiet when it only waits for the copier. It is not quiet while it works through
// records that existed when the copy last made progress. Records that arrive later do not
// count, because another writer could otherwise keep the run alive for ever.

// backlog is the work that keeps a partition from being quiet.
type backlog struct {
	sourceEnd, targetEnd int64 // the readable end offsets when the copy last made progress
	done                 int64 // grows as the records below them are read and classified
	jobs                 int   // searches and rechecks that have finished since then
}

// backlogJobs is how many searches and rechecks in a row count as work.
const backlogJobs = 3

// finished notes the end of a search or recheck. The attempts after a failure are not work.
func (b *backlog) finished(err error) {
	b.jobs++
	if err != nil {
		b.jobs = backlogJobs
	}
}

// hasBacklog reports whether the partition is working through its backlog, or did so since the last
// call. Progressed says that the copy has made progress in any partition.
func (p *partition) hasBacklog(progressed bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided {
		return false
	}
	b := &p.backlog
	if progressed {
		b.sourceEnd = p.sourceRange.readable
		b.targetEnd = p.targetRange.readable
		b.jobs = 0
	}
	done := min(p.source.position, b.sourceEnd) + min(p.target.position, b.targetEnd) + min(p.cmp.classifiedTo, b.targetEnd)
	if done != b.done {
		b.done = done
		b.jobs = 0
		return true
	}
	reads := !p.limitReached() && (p.source.readsBelow(b.sourceEnd) || p.target.readsBelow(b.targetEnd))
	hasJob := p.stall.searching || p.rechecks.running != nil || p.alignment >= alignDue || p.restartWith != nil
	works := hasJob && b.jobs < backlogJobs
	return reads || works
}

func (s *logSide) readsBelow(offset int64) bool { return s.position < offset && s.expectsRecords() }

// futileAfter is how long a run is quiet before it asks whether waiting is futile.
const futileAfter = 2 * time.Second

// endsWait reports whether a run that has been quiet for some time waits no longer.
func (o *Options) endsWait(quiet time.Duration) bool {
	if quiet >= o.Quiet {
		return o.Quiet > 0
	}
	return quiet >= futileAfter && o.Futile != nil && o.Futile()
}

// Replication lag is the distance between the ends of the two logs. It does not depend on how
// far the comparison has read: the comparison only supplies a pair of offsets that correspond.

// lagIntervals is the longest time between two measurements of the lag, in Intervals.
const lagIntervals = 5

// lagIsDue reports whether the log ends must be measured although no partition needs them.
// A run that ends measures once more, unless the last lag that it reported was zero.
func (r *runner) lagIsDue() bool {
	if r.undecided.Load() == 0 {
		return r.lagged
	}
	return r.Progress != nil && !r.OmitsLag && time.Since(r.measuredAt) >= lagIntervals*r.Interval
}

// replicationLag returns how many source records the target lacked when the log ends were
// measured. It returns false if the ends of any partition are not known.
//
// Each offset that has not been compared yet counts as one record, on both sides. Transaction
// markers and duplicates therefore distort the result until the comparison reaches them.
func (r *runner) replicationLag() (total int64, known bool) {
	if r.OmitsLag {
		return 0, false
	}
	for _, p := range r.parts {
		source := r.source.bounds(p.Source).readable
		target := r.target.bounds(p.Target).readable
		p.mu.Lock()
		shift, broken := p.offsetShift(), p.isUnreadable()
		p.mu.Unlock()
		if min(source, target) < 0 || broken {
			return 0, false
		}
		total += max(0, source-target-shift)
	}
	return total, true
}

// offsetShift returns the source's end offset minus the target's, if the target had every record.
func (p *partition) offsetShift() int64 {
	if p.decided {
		return p.lastShift
	}
	source := max(p.source.position, p.from) - int64(p.cmp.Ahead())
	target := p.target.position - int64(p.cmp.Waiting())
	return source - target
}

// addProgress adds the partition to the progress of a run. It returns the source's read position, which
// stops at the end offset until the partition is decided.
func (p *partition) addProgress(to *Progress) int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	now, position := p.report, p.source.position
	if !p.decided {
		now = PartitionReport{Counts: p.cmp.Counts(), Unread: p.unreadOffsets()}
		position = min(position, max(p.end, p.next))
	}
	to.Counts = to.Counts.Plus(now.Counts)
	to.Unread += now.Unread
	if followsLatestValues := p.moving && p.latest.decides; p.decided && !followsLatestValues {
		to.Decided++
	} else {
		to.WaitsFor = cmp.Or(to.WaitsFor, p.Source)
	}
	return position
}

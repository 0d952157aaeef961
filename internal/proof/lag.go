package proof

import "time"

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
	return r.Progress != nil && time.Since(r.measuredAt) >= lagIntervals*r.Interval
}

// replicationLag returns how many source records the target lacked when the log ends were
// measured. It returns false if the ends of any partition are not known.
//
// Each offset that has not been compared yet counts as one record, on both sides. Transaction
// markers and duplicates therefore distort the result until the comparison reaches them.
func (r *runner) replicationLag() (total int64, known bool) {
	for _, p := range r.parts {
		source, knownSource := readable(r.ranges[sourceSide][p.Source], r.Source.Isolation)
		target, knownTarget := readable(r.ranges[targetSide][p.Target], r.Target.Isolation)
		p.mu.Lock()
		shift, broken := p.shift(), p.source.fatal != nil || p.target.fatal != nil
		p.mu.Unlock()
		if !knownSource || !knownTarget || broken {
			return 0, false
		}
		total += max(0, source-target-shift)
	}
	return total, true
}

// shift returns the source's end offset minus the target's, if the target had every record.
func (p *partition) shift() int64 {
	if p.decided {
		return p.lastShift
	}
	source := max(p.source.position, p.from) - int64(p.cmp.Ahead())
	target := p.target.position - int64(p.cmp.Waiting())
	return source - target
}

package proof

import (
	"cmp"
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
)

// Once the latest values have proven a partition, its mark moves to a source record and its copy. The next run then compares
// in order again, and reads only the new records. A wrong pair could hide no stale value, because every later source record needs
// a copy after the mark, and any other target record makes that run compare the latest values. But it would show false lag or duplicates.

// markAgreements moves the marks of the partitions that the latest values have proven. It has a time
// limit of its own, because another partition may have used all the time of the run.
func (r *runner) markAgreements(ctx context.Context, reports []PartitionReport) {
	ctx, cancel := context.WithTimeout(ctx, r.Bound/2)
	defer cancel()
	var due []int
	for i, p := range r.parts {
		if p.latest.decidedBy != nil {
			due = append(due, i)
		}
	}
	parallel.Each(len(due), rereadConcurrency, func(n int) {
		p, report := r.parts[due[n]], &reports[due[n]]
		p.correctForeign(report)
		switch timed := p.latest.decidedBy.timed; {
		case timed && r.Incremental, !timed && p.Committed > 0:
			r.markAgreement(ctx, p, report)
		}
	})
	if len(due) > 0 {
		r.reportMarks()
	}
}

// correctForeign takes the copies of removed records out of the mark, where the comparison in order has counted them as foreign.
// Unless the latest values agree, the next run must compare them again. It does so if a compacted target has more offsets than records.
func (p *partition) correctForeign(report *PartitionReport) {
	p.mu.Lock()
	defer p.mu.Unlock()
	hidesNothing := report.Outcome.isComplete() || p.target.compacted
	if p.mark == nil || !hidesNothing || !p.latest.decidedBy.isRead() {
		return
	}
	copies := max(0, p.mark.Foreign-report.Counts.Foreign)
	p.mark.Foreign -= copies
	p.mark.Read -= copies
}

// markAgreement leaves the mark as it is unless it can find the copier's position.
func (r *runner) markAgreement(ctx context.Context, p *partition, report *PartitionReport) {
	onlyExpired := report.Outcome == PartitionUnprovable && report.SourceExpired > 0 && report.Counts.Unprovable == 0
	if agrees := report.Outcome == PartitionProven || onlyExpired; !agrees {
		return
	}
	g := p.latest.decidedBy
	source, earlier := g.source[0], cmp.Or(p.From, new(Mark))
	m := Mark{
		First: report.First, Copied: max(earlier.Copied, report.Counts.Copied), Foreign: max(earlier.Foreign, report.Counts.Foreign),
		Repeated: report.Counts.Repeated, Expired: report.SourceExpired, Untimed: p.learned.hasUntimedRecords || p.latest.untimed,
	}
	if g.timed {
		last := source.found.last
		if followsAllCounted := last.exists && last.target.offset >= source.found.additionalBelow; !followsAllCounted {
			return
		}
		m.Source, m.Target, m.Timestamp = last.source.offset+1, last.target.offset+1, last.source.time
	} else {
		var found bool
		if m.Source, m.Target, found = r.alignTails(ctx, p, g); !found {
			return
		}
		m.Repeated = p.duplicatesBefore(m)
		if report.Counts.Repeated = max(m.Repeated, min(report.Counts.Repeated, source.surplus())); report.Counts.Repeated == 0 {
			report.Examples = slices.DeleteFunc(report.Examples, func(e Example) bool { return e.Fault == Repeated })
		}
	}
	m.Window = m.Source - 1
	m.Read = m.Copied + m.Repeated + m.Foreign
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mark = &m
}

// duplicatesBefore corrects the duplicates of a new mark by its offsets. Without timestamps,
// the content cannot tell a duplicate from the copy of a removed record.
func (p *partition) duplicatesBefore(m Mark) int64 {
	g, earlier := p.latest.decidedBy, cmp.Or(p.From, new(Mark))
	source, additional := g.source[0], p.additionalOffsets(m.Source, m.Target)
	byOffsets := earlier.Repeated + max(0, additional)
	switch {
	case additional < 0, source.hasMarkers: // some source offsets were never copied, so the offsets count too few
		return min(m.Repeated, max(byOffsets, source.found.repeatedUnique, source.surplus()))
	case g.target[0].hasMarkers, p.OtherWriters, source.found.Foreign > 0: // some target offsets may not hold copies
		return min(m.Repeated, byOffsets)
	case earlier.Copied == 0: // the first ones may be an earlier copier's
		return min(max(m.Repeated, source.found.Repeated), byOffsets)
	}
	return byOffsets
}

// additionalOffsets returns by how many offsets the target has advanced further than the source since the start of the run.
func (p *partition) additionalOffsets(source, target int64) int64 {
	return (target - p.targetEnd) - (source - p.from)
}

// alignTails finds the original of the record with which the target ended before the run, without timestamps.
// It returns the offsets after the two. That original is the last committed record, or a later one.
func (r *runner) alignTails(ctx context.Context, p *partition, g *groupState) (source, target int64, found bool) {
	logs, s, t := r.logsOf(p), g.source[0], g.target[0]
	logs.timestamps = Stamped
	search := tailSearch{from: p.Committed - 1}
	const tailOffsets = 2 * certainRun // each record may be followed by a transaction marker
	logs.scan(ctx, targetSide, max(t.first, p.Written-tailOffsets), p.Written, rereadBytes, func(record Print) bool {
		search.tail, target = append(search.tail, record.sum), record.offset+1
		return false
	})
	if lastIsRemoved := target < p.Written && !t.hasMarkers; len(search.tail) == 0 || lastIsRemoved {
		return 0, 0, false
	}
	logs.scan(ctx, sourceSide, max(s.first, search.from-tailOffsets), s.end, rereadBytes, func(record Print) bool {
		search.see(record)
		return false
	})
	source = search.highest + 1
	mayBeRemoved := search.records < s.end-search.from && !s.hasMarkers
	switch {
	case logs.err != nil, search.equal != 1 && search.runs == 0, source < p.from, target < p.targetEnd:
		return 0, 0, false
	case search.runs <= 1 && !mayBeRemoved:
		return source, target, true
	}
	// The position is ambiguous, and one that is too high would show false duplicates later. So it is
	// accepted only if the target has advanced at least as far as the source.
	return source, target, !t.hasMarkers && p.additionalOffsets(source, target) >= 0
}

// tailSearch looks in the source for the original of the target's last record.
type tailSearch struct {
	tail   []sum // the target's last records
	from   int64 // the lowest offset that the original can have
	recent []sum // the last source records, at most certainRun

	records int64 // the source records from that offset on
	equal   int   // those that equal the target's last record
	runs    int   // those that also end the same certainRun records
	highest int64 // the offset of the last that ends such a run, or else of the last that is equal
}

// see takes the next source record.
func (s *tailSearch) see(record Print) {
	s.recent = lastOf(append(s.recent, record.sum))
	if record.offset < s.from {
		return
	}
	s.records++
	if record.sum != s.tail[len(s.tail)-1] {
		return
	}
	s.equal++
	endsRun := len(s.recent) == certainRun && slices.Equal(s.recent, lastOf(s.tail))
	if endsRun {
		s.runs++
	}
	if endsRun || s.runs == 0 {
		s.highest = record.offset
	}
}

func lastOf(sums []sum) []sum { return sums[max(0, len(sums)-certainRun):] }

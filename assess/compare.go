package assess

import (
	"math"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A comparison is the result of looking for a source sample in a target sample.
type comparison struct {
	// found counts the originals with a copy.
	found int
	// missing counts the originals without a copy that lie between two with a copy. Neither lag
	// nor the job's starting offset explains them.
	missing, missingTombstones int
	// gaps holds the offsets of the missing originals.
	gaps []sample.Span
	// early counts the originals without a copy that may precede the job's starting offset. oldGaps
	// holds the offsets of those that lie between two with a copy.
	early   int
	oldGaps []sample.Span
	// pending counts all other originals without a copy. overdue counts those of them that
	// the job has read.
	pending, overdue int
	// unmatched counts the target records that copy no original. It covers only the second
	// half of the period in which copies were found: the originals of earlier records can
	// precede the sample, and those of later records can have arrived since.
	unmatched int
	// partial means that a missing copy may only be missing from the sample.
	partial bool

	oldestCopy, newestCopy int64
	differences            sample.Differences
	// lastCopy is the newest copy, or nil. After a rollback, the older ones are the connector's.
	lastCopy *sample.Record
	// copiesAborted and skipsAborted mean that an aborted record has a copy, and that one between two
	// copied records has none.
	copiesAborted, skipsAborted bool
	repeats
}

// lagging reports whether too many of the records that the job has read have no copy yet.
func (c *comparison) lagging() bool { return c.overdue > c.found }

// isolation returns the job's isolation level, or "" if the sample does not show it.
func (c *comparison) isolation() offsetmap.Isolation {
	switch {
	case c.copiesAborted:
		return offsetmap.ReadUncommitted
	case c.skipsAborted && c.missing == 0 && !c.partial:
		return offsetmap.ReadCommitted
	}
	return ""
}

// compare replaces the study's comparison.
func (s *topicStudy) compare(copies sample.Sample) {
	s.comparison = comparison{partial: copies.Partial, oldestCopy: math.MaxInt64, newestCopy: s.sampleStart}
	matches := sample.Matches(s.originals.Records, copies.Records, sample.ValueOnly)
	allRepeat := !slices.ContainsFunc(matches, func(m sample.Match) bool { return m.Unique })
	var pairs []sample.Pair
	var gap []*sample.Record // the originals without a copy since the partition's last copy
	copied := false
	for i, m := range matches {
		r := m.Original
		switch {
		case len(m.Candidates) == 0:
			gap = append(gap, r)
		case r.Aborted: // a producer that retries an aborted transaction writes the same values again
			s.copiesAborted = s.copiesAborted || m.Unique
		default:
			// Only a unique value proves that the job has reached this very record.
			if m.Unique && r.Value != 0 {
				s.countGap(gap, copied, true)
				gap = nil
				copied = true
			}
			s.found++
			if canPair := allRepeat && s.hasRead(r); m.Unique || canPair {
				pairs = append(pairs, s.pair(m))
			}
		}
		if i+1 == len(matches) || matches[i+1].Original.Partition != r.Partition {
			s.countGap(gap, copied, false)
			gap = nil
			copied = false
		}
	}
	s.differences = sample.Compare(pairs)
	s.findRepeats(matches)
	for _, r := range s.notSampledSince(copies, s.sampleStart) {
		if s.found == 0 || r.Time < s.newestCopy {
			s.unmatched++
		}
	}
}

func (s *topicStudy) hasRead(r *sample.Record) bool { return r.Offset < s.next[r.Partition] }

// pair returns an original's pair, and notes when and how its copies were written.
func (c *comparison) pair(m sample.Match) sample.Pair {
	newest := slices.MaxFunc(m.Candidates, sample.ByTime)
	c.oldestCopy = min(c.oldestCopy, newest.Time)
	c.newestCopy = max(c.newestCopy, newest.Time)
	if c.lastCopy == nil || newest.Time >= c.lastCopy.Time {
		c.lastCopy = newest
	}
	return m.Pair()
}

// countGap counts consecutive originals without a copy. before and after say whether a copied
// record precedes and follows them.
func (s *topicStudy) countGap(gap []*sample.Record, before, after bool) {
	between := before && after
	mayBeSkipped := func(r *sample.Record) bool { return r.Aborted || r.Value == 0 }
	if missing := collect.Without(gap, mayBeSkipped); between && len(missing) > 0 {
		span := sample.Span{Partition: missing[0].Partition, From: missing[0].Offset, To: missing[len(missing)-1].Offset + 1}
		if s.mayPrecedeJob(missing) {
			s.oldGaps = append(s.oldGaps, span)
			s.early += len(missing)
			return
		}
		s.gaps = append(s.gaps, span)
	}
	for _, r := range gap {
		switch {
		case r.Aborted:
			s.skipsAborted = s.skipsAborted || between
		case between && r.Value == 0:
			s.missingTombstones++
		case between:
			s.missing++
		case !s.hasRead(r):
			s.pending++
		case !before && r.Time < s.jobStart:
			s.early++
		default:
			s.pending++
			s.overdue++
		}
	}
}

// notSampledSince returns the target records since a time whose values are not in the source's sample.
// It leaves out the older half of the period with copies, whose originals can precede that sample.
func (s *topicStudy) notSampledSince(copies sample.Sample, since int64) []*sample.Record {
	since = max(since, (s.sampleStart+s.newestCopy)/2)
	return slices.DeleteFunc(s.originals.Lacks(copies.Records), func(r *sample.Record) bool { return r.Time < since })
}

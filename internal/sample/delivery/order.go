package delivery

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/sample"
)

// An order says where a source partition's C falls among the copies on the target.
//
// Counting equal records fails when some of them cannot be read on the source, because
// compaction has removed them or because they are older than what was read. Their copies
// would pass for copies of records from C on. A sink keeps the order of a partition, so the
// position of a copy tells the two apart.
type order struct {
	// boundary is, for a target partition, the offset below which copies are of records before C.
	boundary map[int32]int64
	// exact says that the last samples before C are at exactly the expected offsets, after a
	// sample that equals no other record.
	exact bool
}

// order finds C on the target from the copies of the samples before C.
func (s *search) order(p *partition) order {
	o := order{boundary: map[int32]int64{}}
	home := p.Partition
	// An anchor is a sample that occurs once on each side. Each target partition keeps its last.
	anchor, moved := -1, false
	for i, r := range p.before {
		if copies := s.copies.Like(r); len(copies) == 1 && s.originals(r) == 1 {
			o.boundary[copies[0].Partition] = copies[0].Offset + 1
			anchor = i
			moved = moved || copies[0].Partition != home
		}
	}
	if moved || len(p.before) == 0 { // after a sink that repartitions, distances on the source mean nothing
		return o
	}
	slices.Sort(s.skipped[home])
	if anchor >= 0 {
		from, at := p.before[anchor].Offset, o.boundary[home]-1
		o.boundary[home] = s.expectedOffset(p, from, at, p.c)
		o.exact = !slices.ContainsFunc(p.before[anchor:], func(r *sample.Record) bool {
			return !slices.Contains(s.copiesAtHome(r), s.expectedOffset(p, from, at, r.Offset))
		})
	}
	if o.exact || !p.compacted {
		return o
	}
	// The job may have read the log after compaction, or the last sample may have several
	// copies. C is then no later than what its last copy implies.
	last := p.before[len(p.before)-1]
	if offsets := s.copiesAtHome(last); len(offsets) > 0 {
		if latest := s.expectedOffset(p, last.Offset, slices.Max(offsets), p.c); anchor < 0 || latest < o.boundary[home] {
			o.boundary[home] = latest
		}
	}
	return o
}

// copiesAtHome returns the offsets of a record's copies in the target partition with the same number.
func (s *search) copiesAtHome(r *sample.Record) (offsets []int64) {
	for _, c := range s.copies.Like(r) {
		if c.Partition == r.Partition {
			offsets = append(offsets, c.Offset)
		}
	}
	return offsets
}

// distance counts the records that a reader saw in from..to-1 before any compaction.
func (p *partition) distance(from, to int64) int64 {
	n := to - from
	for _, offset := range p.skipped {
		if from <= offset && offset < to {
			n--
		}
	}
	return n
}

// expectedOffset returns where the copy of a source offset belongs, given where the copy of an
// earlier one is.
func (s *search) expectedOffset(p *partition, earlier, earlierCopy, offset int64) int64 {
	expected := earlierCopy + p.distance(earlier, offset)
	for _, skipped := range s.skipped[p.Partition] { // sorted
		if earlierCopy < skipped && skipped <= expected {
			expected++
		}
	}
	return expected
}

// split counts the copies that equal a record from C on: earlier are those of records before
// C, and later are the others in the record's own partition.
func (s *search) split(p *partition, o order, r *sample.Record) (earlier, later int) {
	// A record that is newer than the last one before C equals no record before C, unless
	// compaction has removed records in between. An early copy of it came from a replay.
	mayRepeat := !s.isTimed(r)
	if n := len(p.before); n > 0 {
		last := p.before[n-1]
		mayRepeat = mayRepeat || r.Time <= last.Time || p.distance(last.Offset, p.c) > 1
	}
	for _, c := range s.copies.Like(r) {
		if mayRepeat && c.Offset < o.boundary[c.Partition] {
			earlier++
		} else if c.Partition == p.Partition {
			later++
		}
	}
	return earlier, later
}

// lostUpdates counts the samples whose key has a different latest value on the target, one
// that compaction has removed from the source. Such a sample was not delivered: the copy
// that was found belongs to an older, equal record.
func (s *search) lostUpdates(p *partition) (n int64) {
	if !p.compacted {
		return 0
	}
	for _, r := range p.before {
		known := s.latest[partitionKey{p.Partition, r.Key}]
		if known == nil {
			continue
		}
		latest := *known
		if !s.isTimed(r) {
			latest.Time = -1
		} else if latest.Time != r.Time {
			continue
		}
		if s.originals(&latest) == 0 {
			n++
		}
	}
	return n
}

package delivery

import (
	"slices"
)

// order says where a source partition's C falls among the copies on the target.
//
// Counting equal records fails when some of them cannot be read on the source, because
// compaction has removed them or because they are older than what was read. Their copies
// would pass for copies of records from C on. A sink keeps the order of a partition, so the
// position of a copy tells the two apart.
type order struct {
	source *part
	// cut is, for a target partition, the offset below which copies are of records before C.
	cut map[int32]int64
	// exact says that the last samples before C are at exactly the expected offsets, after a
	// sample that equals no other record.
	exact bool
}

// order finds C on the target from the copies of the samples before C.
func (s *search) order(p *part) order {
	o := order{source: p, cut: map[int32]int64{}}
	if len(p.before) == 0 {
		return o
	}
	home := p.tp.Partition
	// An anchor is a sample that occurs once on each side. Each target partition keeps its last.
	anchor, moved := -1, false
	for i, b := range p.before {
		if t := s.tally(b.content); len(t.copies) == 1 && t.before+t.after == 1 {
			o.cut[t.copies[0].partition] = t.copies[0].offset + 1
			anchor, moved = i, moved || t.copies[0].partition != home
		}
	}
	if moved { // the sink has repartitioned, so distances on the source mean nothing here
		return o
	}
	slices.Sort(s.skipped[home])
	if anchor >= 0 {
		from, at := p.before[anchor].offset, o.cut[home]-1
		o.cut[home] = s.advance(home, at, p.distance(from, p.c))
		o.exact = !slices.ContainsFunc(p.before[anchor:], func(b sample) bool {
			return !slices.Contains(s.copiesOf(b), location{home, s.advance(home, at, p.distance(from, b.offset))})
		})
	}
	if o.exact || !p.compacted {
		return o
	}
	// The job may have read the log after compaction, or the last sample may have several
	// copies. C is then no later than what its last copy implies.
	last, at := p.before[len(p.before)-1], int64(-1)
	for _, c := range s.copiesOf(last) {
		if c.partition == home {
			at = max(at, c.offset)
		}
	}
	if latest := s.advance(home, at, p.distance(last.offset, p.c)); at >= 0 && (anchor < 0 || latest < o.cut[home]) {
		o.cut[home] = latest
	}
	return o
}

func (s *search) copiesOf(one sample) []location { return s.tally(one.content).copies }

// distance counts the records that a reader saw in from..to-1 before any compaction.
func (p *part) distance(from, to int64) int64 {
	n := to - from
	for _, offset := range p.skipped {
		if from <= offset && offset < to {
			n--
		}
	}
	return n
}

// advance returns the offset of the nth record after an offset of a target partition.
func (s *search) advance(partition int32, from, n int64) int64 {
	to := from + n
	for _, offset := range s.skipped[partition] { // sorted
		if from < offset && offset <= to {
			to++
		}
	}
	return to
}

// split counts the copies that equal a record from C on: earlier are those of records before
// C, and later are the others in the record's own partition.
func (o order) split(a sample, by preservedParts, copies []location) (earlier, later int) {
	p := o.source
	// A record that is newer than the last one before C equals no record before C, unless
	// compaction has removed records in between. An early copy of it came from a replay.
	mayRepeat := !by.time
	if n := len(p.before); n > 0 {
		last := p.before[n-1]
		mayRepeat = mayRepeat || a.time <= last.time || p.distance(last.offset, p.c) > 1
	}
	for _, at := range copies {
		if mayRepeat && at.offset < o.cut[at.partition] {
			earlier++
		} else if at.partition == p.tp.Partition {
			later++
		}
	}
	return earlier, later
}

// partitionKey is a record key in one partition of the target.
type partitionKey struct {
	partition int32
	key       digest
}

// version is one record of a key on the target.
type version struct {
	content
	offset int64
}

func (s *search) noteVersion(partition int32, r *sample) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := partitionKey{partition, r.key}
	if known, some := s.latest[key]; !some || known.offset < r.offset {
		s.latest[key] = version{r.content, r.offset}
	}
}

// lostUpdates counts the samples whose key has a different latest value on the target, one
// that compaction has removed from the source. Such a sample was not delivered: the copy
// that was found belongs to an older, equal record.
func (s *search) lostUpdates(p *part) (n int64) {
	if !p.compacted {
		return 0
	}
	for _, b := range p.before {
		latest, some := s.latest[partitionKey{p.tp.Partition, b.key}]
		timed := s.matchedParts(b.content).time
		if !timed {
			latest.time = -1
		}
		if t := s.tally(latest.content); some && t.before+t.after == 0 && (!timed || latest.time == b.time) {
			n++
		}
	}
	return n
}

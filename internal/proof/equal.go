package proof

import "math/bits"

// Equal records cannot be told apart. Where the source has many, a duplicate looks like the
// record after a lost one, and the copy of an earlier record looks like the start of the copy.
//
// If the target has the source's records in order, positions and counts decide whether that is
// ambiguous. If it does not, a long run of records in order is the evidence that tells a fault from lag.

// inOrderRuns measures the runs of target records that follow the source.
type inOrderRuns struct {
	interrupted bool // a target record was not the head
	first       int  // the length of the first run, once it is interrupted
	firstIsLong bool // it had certainRun records
	since       int  // the position at which the current run began
	longest     int
}

// interruptRun ends the current run. The next one begins at the given position.
func (c *Comparer) interruptRun(next int) {
	a := &c.runs
	if !a.interrupted {
		a.first = c.head
	}
	a.firstIsLong = c.startIsCertain()
	a.interrupted = true
	a.longest = max(a.longest, c.head-a.since)
	a.since = next
}

// startIsCertain reports whether the target began with a long run.
func (c *Comparer) startIsCertain() bool {
	if c.runs.interrupted {
		return c.runs.firstIsLong
	}
	return c.tally.byState[required][copied] >= certainRun
}

// hasLongRun reports whether there has been a long run.
func (c *Comparer) hasLongRun() bool {
	return max(c.runs.longest, c.head-c.runs.since) >= certainRun
}

// prefixRepeats notes where the source has its first records again.
type prefixRepeats struct {
	sums    []sum  // at most certainRun
	runs    uint64 // bit n is set if the last records are the first n+1 again
	longest int    // of those runs
	last    int    // the last position whose record equals the first
	oldest  int64  // the lowest timestamp
}

func (o *prefixRepeats) see(position int, p Print) {
	if position < certainRun {
		o.sums = append(o.sums, p.sum)
	}
	if position == 0 || p.parts.time < o.oldest {
		o.oldest = p.parts.time
	}
	if position == 0 {
		return
	}
	if o.runs == 0 && p.sum != o.sums[0] {
		return // no run continues, and none begins
	}
	o.runs = o.runs<<1 | 1
	for rest := o.runs; rest != 0; rest &= rest - 1 {
		if n := bits.TrailingZeros64(rest); o.sums[n] != p.sum {
			o.runs &^= 1 << n
		}
	}
	if o.longest = max(o.longest, bits.Len64(o.runs)); o.runs&1 != 0 {
		o.last = position
	}
}

// firstRecordRecursLate reports whether the source has its first record again in its second half.
func (s *source) firstRecordRecursLate() bool { return s.prefix.last > 0 && 2*s.prefix.last >= s.len() }

// repeats reports whether the source may repeat a sequence. That is so for every source that does,
// however long the sequence is.
func (s *source) repeats() bool {
	return s.firstRecordRecursLate() && s.prefix.longest >= min(certainRun, s.len()/4)
}

// mayStartLater reports whether the source has its first record again so late that the copy could
// begin after the first interruption.
func (c *Comparer) mayStartLater() bool {
	return c.src.firstRecordRecursLate() || c.src.prefix.last >= max(1, c.runs.first)
}

// checksRun reports whether a target record that equals the source record at first, before the
// head, is the occasion for runAhead. The distance between two occasions doubles.
func (c *Comparer) checksRun(first int) bool {
	x := &c.src.index
	next := x.links.at(first).next
	return len(c.uncertain.records) >= max(certainRun, 2*c.uncertain.checked) && next != 0 && x.decode(next) < c.head
}

// runAhead returns the position of t's original, if the source has the last certainRun target records
// only beyond the head. The copier has then skipped records, although each single one that it wrote
// looks like a duplicate.
func (c *Comparer) runAhead(first int) (position int, found bool) {
	s, x := &c.uncertain, &c.src.index
	s.checked = len(s.records)
	before := s.records[len(s.records)-certainRun+1:]
	for position = first; ; position = x.decode(x.links.at(position).next) {
		n, from := 0, position-len(before)
		for from >= c.windowStart() && n < len(before) && *c.src.sums.at(from + n) == before[n].sum {
			n++
		}
		if n == len(before) {
			return position, position > c.head
		}
		if x.links.at(position).next == 0 {
			return 0, false
		}
	}
}

// mayUseLaterCopies reports whether the copies of records beyond the end may have been matched in
// place of lost ones.
func (c *Comparer) mayUseLaterCopies() bool {
	return c.duplicateIsAmbiguous && len(c.uncertain.records) > 0 && c.src.len() > c.Required()
}

// Limits of an uncertainRun. After enough consecutive records in order, everything before them
// counts as certain. One that grows too long between two such runs is abandoned.
const (
	certainRun      = 64
	maxUncertainRun = 4096
)

// uncertainRun holds the target records since the last certain position that equal source
// records. It begins with an apparent duplicate. With equal records, that may really be
// the record after a lost one.
type uncertainRun struct {
	base    int // the head where it begins
	records []uncertainRecord
	run     int // records in order since the last repeat
	checked int // how many records there were at the last [Comparer.runAhead]
}

type uncertainRecord struct {
	like   int // a position with its sum: its own, or for a repeat the first
	sum    sum
	repeat bool
	offset int64
}

func (s *uncertainRun) follow(position int, t sum) {
	if len(s.records) == 0 {
		return
	}
	s.run++
	if s.run == certainRun || len(s.records) == maxUncertainRun {
		s.forget()
		return
	}
	s.records = append(s.records, uncertainRecord{like: position, sum: t})
}

func (s *uncertainRun) repeat(head, first int, t Print) {
	if len(s.records) == maxUncertainRun {
		s.forget()
	}
	if len(s.records) == 0 {
		s.base = head
	}
	s.run = 0
	s.records = append(s.records, uncertainRecord{like: first, sum: t.sum, repeat: true, offset: t.offset})
}

func (s *uncertainRun) forget() { s.records, s.run, s.checked = s.records[:0], 0, 0 }

// sinceHead returns the repeats since the head last moved.
func (s *uncertainRun) sinceHead() []uncertainRecord {
	i := len(s.records)
	for i > 0 && s.records[i-1].repeat {
		i--
	}
	return s.records[i:]
}

// matchSubsequence reports whether the run is a subsequence of the source records from base to a
// position, and if so which positions it keeps. Records that match none of those positions
// are duplicates of older records, and are ignored.
func (s *uncertainRun) matchSubsequence(src *source, to int) (kept []bool, used []uncertainRecord, ok bool) {
	if len(s.records) == 0 {
		return nil, nil, false
	}
	inside := make(map[sum]struct{}, to-s.base)
	for i := s.base; i < to; i++ {
		inside[*src.sums.at(i)] = struct{}{}
	}
	kept = make([]bool, to-s.base)
	i := s.base
	for _, r := range s.records {
		if _, found := inside[r.sum]; !found {
			continue
		}
		for i < to && *src.sums.at(i) != r.sum {
			i++
		}
		if i == to {
			return nil, nil, false
		}
		kept[i-s.base] = true
		used = append(used, r)
		i++
	}
	return kept, used, true
}

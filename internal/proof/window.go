package proof

// extent is the size of the source window: the number of records before the head, and the
// number from the head on.
type extent struct{ before, ahead int }

// windowStart is the lowest position in the window.
func (c *Comparer) windowStart() int { return max(0, c.head-c.window.before) }

// windowEnd is the first position after the window.
func (c *Comparer) windowEnd() int { return c.head + c.window.ahead }

// findInWindow returns the first position in the window whose record has the sum.
func (c *Comparer) findInWindow(want sum) (position int, found bool) {
	return c.src.find(want, c.windowStart(), min(c.src.len(), c.windowEnd()))
}

// Ahead returns how many source records the target has not reached. Once that is the
// window's size, reading more of the source does not help.
func (c *Comparer) Ahead() int { return c.src.len() - c.head }

// hasForgottenRecords reports whether some source records from C on are no longer compared with
// target records.
func (c *Comparer) hasForgottenRecords() bool { return c.windowStart() > 0 || c.marks.resumed != nil }

// slide forgets the records that have left the window.
func (c *Comparer) slide() {
	low := c.windowStart()
	c.src.forget(low)
	if c.uncertain.base < low {
		c.uncertain.forget()
	}
}

// unmatched holds the target records since the head last moved that match nothing in the
// window, but may match source records beyond it. The first later record that advances the
// head shows that they are not the next records of the sequence.
type unmatched struct {
	queue
	arrived  int // how many arrived since a matching record last moved the head
	searchAt int // how many must arrive before the next search
	held     int // how many a search is using; they are not dropped
	moves    int // how often the head advanced after unmatched records
	passTo   int64
}

func (s *unmatched) add(t Print) {
	s.push(item{record: t})
	s.arrived++
}

// flushUnmatched is called before a matching target record advances the head. The unmatched records that
// arrived in between are not part of the sequence.
func (c *Comparer) flushUnmatched() {
	s := &c.unmatched
	if s.arrived == 0 {
		return
	}
	for s.len() > 0 {
		c.classifyFirstUnmatched(false)
	}
	s.held = 0
	s.reset()
}

// reset notes that the head has advanced after unmatched records.
func (s *unmatched) reset() {
	s.arrived = 0
	s.searchAt = 1
	s.moves++
}

// classifyFirstUnmatched classifies the first unmatched record. It counts as older unless it certainly
// equals no source record.
func (c *Comparer) classifyFirstUnmatched(settled bool) {
	t := c.unmatched.front().record
	c.unmatched.pop()
	c.classifyOther(other{t, !settled || c.hasForgottenRecords()})
}

// classifySettled classifies the unmatched records that no further source record can match.
func (c *Comparer) classifySettled() {
	s := &c.unmatched
	for !c.paused && s.len() > 0 && s.held == 0 && c.src.len() <= c.windowEnd() && s.front().record.offset < c.settled {
		c.classifyFirstUnmatched(true)
		c.passPairs()
	}
}

// limitUnmatched keeps the number of unmatched records within its limit, unless a pending search needs them.
func (c *Comparer) limitUnmatched() {
	s := &c.unmatched
	for s.len() > c.window.ahead && !s.awaitSearch() {
		c.classifyFirstUnmatched(false)
		c.passPairs()
	}
}

// passPairs moves the head past a window full of altered records.
func (c *Comparer) passPairs() {
	if len(c.pairs) > 0 && c.pairAt == c.windowEnd() {
		c.skipWithoutMatch(c.pairAt, c.pairs[len(c.pairs)-1].record)
	}
}

// Blocked reports whether a Search is needed before more target records can be classified.
func (c *Comparer) Blocked() bool {
	s := &c.unmatched
	return s.len() >= c.window.ahead && s.awaitSearch()
}

// awaitSearch reports whether a search is due or running.
func (s *unmatched) awaitSearch() bool { return s.held > 0 || s.arrived >= s.searchAt }

// Waits reports whether target records wait for more of the source to be read.
func (c *Comparer) Waits() bool { return c.queue.records > 0 && !c.Blocked() }

// HasUnmatched reports whether unmatched target records wait for a [Search], or for the
// comparison to advance in the source.
func (c *Comparer) HasUnmatched() bool { return c.unmatched.len() > 0 }

// unmatchedEnd is the target offset after the last unmatched record.
func (c *Comparer) unmatchedEnd() int64 {
	s := &c.unmatched
	if s.len() == 0 {
		return 0
	}
	return s.items[len(s.items)-1].record.offset + 1
}

// targetWaits reports whether the target waits for a recheck, for a search, or for what
// a search found.
func (c *Comparer) targetWaits() bool { return c.paused || c.skippingToMatch() || c.Blocked() }

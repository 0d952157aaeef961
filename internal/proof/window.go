package proof

import "math"

// extent is the size of the source window: the number of records before the head, and the
// number from the head on.
type extent struct{ behind, ahead int }

// everywhere is an unlimited window.
var everywhere = extent{math.MaxInt32 / 4, math.MaxInt32 / 4}

// WithWindow bounds how much of the source is remembered: up to behind records that the
// target has passed, and up to ahead records that it has not reached. Each is at least
// one. The guarantees of [Comparer] then apply to the records within the window; see Older.
//
// By default everything is remembered.
func WithWindow(behind, ahead int) CompareOption {
	return func(c *Comparer) {
		c.window = extent{
			min(max(1, behind), everywhere.behind),
			min(max(1, ahead), everywhere.ahead),
		}
		c.strangers.most = c.window.ahead
	}
}

// low is the lowest position in the window.
func (c *Comparer) low() int { return max(0, c.head-c.window.behind) }

// reach is the first position after the window.
func (c *Comparer) reach() int { return c.head + c.window.ahead }

// Ahead returns how many source records the target has not reached. Once that is the
// window's size, reading more of the source does not help.
func (c *Comparer) Ahead() int { return c.src.len() - c.head }

// forgotten reports whether some source records from C on are no longer compared with
// target records.
func (c *Comparer) forgotten() bool { return c.low() > 0 || c.marks.resumed != nil }

// slide forgets the records that have left the window.
func (c *Comparer) slide() {
	low := c.low()
	c.src.forget(low)
	if c.stretch.base < low {
		c.stretch.forget()
	}
}

// keepGap remembers a skipped record. If there is no room, the oldest gap is forgotten and
// classified without waiting for later records.
func (c *Comparer) keepGap(position int) {
	if c.gaps.full() {
		c.conclude(c.gaps.oldest)
		c.gaps.remove(c.gaps.oldest)
	}
	p := c.src.record(position)
	c.passing = append(c.passing, c.gaps.add(passed{sum: p.sum, parts: p.parts, position: position, offset: p.offset, state: gap}))
}

// strangers holds the target records since the head last moved that match nothing in the
// window, but may match source records beyond it. The first later record that advances the
// head shows that they are not the next records of the sequence.
type strangers struct {
	queue
	most     int
	came     int // how many arrived since a matching record last moved the head
	searchAt int // how many must arrive before the next search
	held     int // how many a search is using; they are not dropped
	moves    int // how often the head advanced after strangers
	passTo   int64
}

func newStrangers() strangers {
	return strangers{most: everywhere.ahead, passTo: unknownOffset, searchAt: 1}
}

func (s *strangers) add(t Print) {
	s.push(item{record: t})
	s.came++
}

// arrive is called before a matching target record advances the head. The strangers that
// arrived in between are not part of the sequence.
func (c *Comparer) arrive() {
	s := &c.strangers
	if s.came == 0 {
		return
	}
	for s.len() > 0 {
		c.dismissStranger(false)
	}
	s.came, s.searchAt, s.held = 0, 1, 0
	s.moves++
}

// dismissStranger classifies the first stranger. It counts as older unless it certainly
// equals no source record.
func (c *Comparer) dismissStranger(settled bool) {
	t := c.strangers.front().record
	c.strangers.pop()
	c.dismiss(other{t, !settled || c.forgotten()})
}

// dismissSettled classifies the strangers that no further source record can match.
func (c *Comparer) dismissSettled() {
	s := &c.strangers
	for !c.paused && s.len() > 0 && s.held == 0 && c.src.len() <= c.reach() && s.front().record.offset < c.settled {
		c.dismissStranger(true)
		c.passPairs()
	}
}

// yield keeps the number of strangers within its limit, unless a pending search needs them.
func (c *Comparer) yield() {
	s := &c.strangers
	for s.len() > s.most && s.held == 0 && s.came < s.searchAt {
		c.dismissStranger(false)
		c.passPairs()
	}
}

// passPairs moves the head past a window full of altered records.
func (c *Comparer) passPairs() {
	if len(c.pairs) > 0 && c.pairAt == c.reach() {
		c.passOverAlone(c.pairAt, c.pairs[len(c.pairs)-1].record)
	}
}

// Blocked reports whether a Search is needed before more target records can be classified.
func (c *Comparer) Blocked() bool {
	s := &c.strangers
	return s.len() >= s.most && (s.held > 0 || s.came >= s.searchAt)
}

// Waits reports whether target records wait for more of the source to be read.
func (c *Comparer) Waits() bool { return c.queue.records > 0 && !c.Blocked() }

// Strangers reports whether unmatched target records wait for a [Search], or for the
// comparison to advance in the source.
func (c *Comparer) Strangers() bool { return c.strangers.len() > 0 }

// strangersEnd is the target offset after the last stranger.
func (c *Comparer) strangersEnd() int64 {
	s := &c.strangers
	if s.len() == 0 {
		return 0
	}
	return s.items[len(s.items)-1].record.offset + 1
}

// stands reports whether the target waits for a recheck, for a search, or for what
// a search found.
func (c *Comparer) stands() bool { return c.paused || c.passingTo() || c.Blocked() }

package proof

import (
	"cmp"
	"context"
	"slices"
)

// Search looks beyond the window for source records that the target already has. A match
// means that the replicator skipped the records in between. A Search holds one digest for
// each target record that matches nothing in the window, however far it reads.
type Search struct {
	sums  map[sum]int // the first unmatched record with the sum
	count int
	moves int
	found int // the first unmatched record that was found, or count
	at    int64
}

// Search starts a search if enough unmatched target records are waiting. The required
// number doubles after each search that finds nothing, so a target full of another
// producer's records causes few searches.
func (c *Comparer) Search() (*Search, bool) {
	s := &c.unmatched
	if s.len() == 0 || s.arrived < s.searchAt || s.held > 0 || c.skippingToMatch() || c.paused {
		return nil, false
	}
	x := &Search{sums: make(map[sum]int, s.len()), count: s.len(), found: s.len(), moves: s.moves}
	for i, t := range slices.Backward(s.waiting()) {
		x.sums[t.record.sum] = i
	}
	s.held = s.len()
	for i := c.windowEnd(); i < c.src.len(); i++ {
		if x.See(c.src.record(i)) {
			break
		}
	}
	return x, true
}

// See compares one source record with the unmatched target records, and reports whether
// the search is over. Call it, in order, for the records after those that were added to
// the Comparer.
func (x *Search) See(p Print) (over bool) {
	if i, some := x.sums[p.sum]; some && i < x.found {
		x.found = i
		x.at = p.offset
	}
	return x.found == 0
}

// Conclude applies the result of a search. A complete search has seen every source record
// that the unmatched target records could be copies of. A search that is neither
// complete nor over has no result.
func (c *Comparer) Conclude(x *Search, complete bool) {
	s := &c.unmatched
	if s.held == 0 || x.moves != s.moves {
		return // the head has advanced, so the unmatched records are already classified
	}
	s.held = 0
	isEarliestMatch := complete || x.found == 0
	found := x.found < x.count && isEarliestMatch && c.maySkip()
	if !found && !complete {
		return // ignore the search
	}
	s.searchAt = 2 * s.arrived
	if found {
		for range x.found {
			c.classifyFirstUnmatched(complete)
		}
		// The records from the match on are reclassified, before the queued ones.
		c.queue = queue{items: slices.Concat(s.waiting(), c.queue.waiting()), records: s.len() + c.queue.records}
		s.queue = queue{}
		s.passTo = x.at
		if c.isInHole() {
			s.passTo = min(x.at, c.inOrderFrom)
		}
		c.skipToMatch()
		return
	}
	for range x.count {
		c.classifyFirstUnmatched(true)
		c.passPairs()
	}
	c.limitUnmatched()
	c.drain()
}

// skippingToMatch reports whether source records are being skipped up to a search's match.
func (c *Comparer) skippingToMatch() bool { return c.unmatched.passTo != unknownOffset }

// skipToMatch skips the source records before a search's match, as far as they have been
// added. If an aligner found the match, it first waits for a target record, because what the target
// has lost before that record may excuse them.
func (c *Comparer) skipToMatch() {
	to := c.src.offsets.position(c.unmatched.passTo)
	there := to < c.src.len()
	if waitsForSource := !there && c.Ahead() < c.window.ahead; c.queue.len() == 0 || waitsForSource {
		return
	}
	by := c.queue.front().record
	for c.head < to {
		c.skipWithoutMatch(min(to, c.windowEnd()), by)
	}
	if there {
		c.unmatched.passTo = unknownOffset
		c.unmatched.reset()
		c.drain()
	}
}

// skipWithoutMatch moves the head over records without matching a target record to the
// position after them.
func (c *Comparer) skipWithoutMatch(to int, by Print) {
	c.skipTo(to, by)
	c.uncertain.forget()
	c.moveHead(to, c.hole)
}

// When the target continues with records that are not in the window, a search reads the
// source beyond the window, ahead of the reader that feeds the Comparer. Either the
// replicator skipped more records than the window holds, or the records did not come
// from the source.

// searchConcurrency bounds the searches, each of which reads a source partition
// to its end as fast as it can.
const searchConcurrency = 2

// searchBytes is how much a search asks for at a time.
const searchBytes = 1 << 20

// stalledChecks is how many checks must find a partition stalled before the source is
// searched for a few unmatched records at the target's end. The next records usually
// explain them without a search.
const stalledChecks = 3

// stallState is the search state of a stalled partition.
type stallState struct {
	head      int
	checks    int
	upTo      int64 // the source's end to search to; 0 when no search is due
	searching bool
}

// noteStall is called at a barrier while target records wait. No search is needed if more of
// the source will be read anyway.
func (p *partition) noteStall(b *barrier, behind bool) {
	s := &p.stall
	if readsMoreSource := behind && !p.source.held; readsMoreSource || p.cmp.Waits() || s.searching {
		return
	}
	if p.cmp.head != s.head {
		s.head = p.cmp.head
		s.checks = 0
	}
	blocked := p.cmp.Blocked()
	if p.target.position < b.target && !blocked {
		return
	}
	// The barrier covers only the records below it, so a new one is measured next.
	p.barrier = nil
	s.checks++
	if stalled := blocked || s.checks >= stalledChecks; stalled && p.cmp.unmatchedEnd() <= b.target {
		s.upTo = b.source
	}
}

// startSearch begins the search that is due.
func (p *partition) startSearch() (x *Search, from, to int64, due bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &p.stall
	if p.decided || s.searching || s.upTo == 0 {
		return nil, 0, 0, false
	}
	from = p.source.position
	to = s.upTo
	s.upTo = 0
	x, s.searching = p.cmp.Search()
	return x, from, to, s.searching
}

// searchDone records the result of a search.
func (p *partition) searchDone(x *Search, complete bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stall.searching = false
	p.backlog.finished(err)
	if p.decided {
		return
	}
	p.source.err = cmp.Or(err, p.source.err)
	p.cmp.Conclude(x, complete)
	p.throttle()
}

// search begins the searches that are due and for which there is a slot.
func (r *runner) search(ctx context.Context, searches slots) {
	for _, p := range r.parts {
		if len(searches) == cap(searches) {
			return
		}
		x, from, to, due := p.startSearch()
		if !due {
			continue
		}
		searches <- struct{}{}
		r.running.Go(func() {
			l := r.logsOf(p)
			l.scan(ctx, sourceSide, from, to, searchBytes, x.See)
			complete := l.err == nil
			if ctx.Err() != nil {
				l.err = nil // the run ends, which says nothing about the log
			}
			p.searchDone(x, complete, l.err)
			<-searches
		})
	}
}

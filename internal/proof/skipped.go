package proof

// This file classifies the source records that the target has skipped, by the second list of rules on [Comparer].

// skipTo classifies the records from the head up to a position as skipped. The target
// record by shows that they can no longer arrive in order.
func (c *Comparer) skipTo(to int, by Print) {
	c.restoreRepeats()
	c.noteFirstSkip()
	c.interruptRun(to)
	c.newGapIndexes = c.newGapIndexes[:0]
	if c.targetIsCleaned {
		// Their copies may have been removed. A later copy does not prove them, because it does not show their order.
		c.markUnprovable(to)
		return
	}
	if c.hole < int64(to-c.head) {
		c.noteSuspect(by)
	}
	if !c.skipAroundSubsequence(to) {
		c.skipAll(to)
	}
	c.fillFromRepeats()
	if c.hole == 0 || !c.otherWriters { // else the copy may have expired, and the record in its place be another's
		c.pairAltered()
	}
	c.hideInHole()
	c.noteFirstGap(by)
}

// skipAroundSubsequence is rule 1 for skipped records. It reports whether the rule applies.
func (c *Comparer) skipAroundSubsequence(to int) bool {
	kept, used, ok := c.uncertain.matchSubsequence(&c.src, to)
	for i, isCopied := range kept {
		position := c.uncertain.base + i
		was := pending
		if position < c.head {
			was = copied
		}
		if isCopied {
			c.setState(position, was, copied)
		} else {
			c.markSkipped(position, was)
		}
	}
	for _, r := range used {
		if r.repeat {
			c.undoRepeat(r.like, r.offset)
		}
	}
	return ok
}

// skipAll skips every record up to a position. The duplicates since the head last moved then fill the gaps that they equal.
func (c *Comparer) skipAll(to int) {
	for i := c.head; i < to; i++ {
		c.markSkipped(i, pending)
	}
	highest := -1
	for _, r := range c.uncertain.sinceHead() {
		if id, found := c.gaps.lowest(r.sum); found {
			position := c.gaps.at(id).position
			c.undoRepeat(r.like, r.offset)
			c.fill(id, r.offset, position <= highest)
			highest = max(highest, position)
		}
	}
}

// markUnprovable classifies the records from the head up to a position as unprovable. Each uses up an offset of the hole.
func (c *Comparer) markUnprovable(to int) {
	for i := c.head; i < to; i++ {
		c.setState(i, pending, unprovable)
		c.addExample(Unprovable, i, c.src.offsets.at(i), unknownOffset)
	}
	c.hole = max(0, c.hole-int64(to-c.head))
}

// markSkipped records a position as a gap. If there is no room, the oldest gap is forgotten and
// classified without waiting for later records.
func (c *Comparer) markSkipped(position int, was state) {
	c.setState(position, was, missing)
	if c.gaps.full() {
		c.reportGap(c.gaps.oldest)
		c.gaps.remove(c.gaps.oldest)
	}
	id := c.gaps.add(skippedRecord{Print: c.src.record(position), position: position, state: missing})
	c.newGapIndexes = append(c.newGapIndexes, id)
}

// setGapState gives a gap another state.
func (c *Comparer) setGapState(id int32, to state) {
	p := c.gaps.at(id)
	c.setState(p.position, p.state, to)
	p.state = to
}

// fill matches a gap with a target record, which is late if it arrived out of order. If the target lost
// records to retention, an earlier copy may have arrived in order, so a late one is a duplicate and proves nothing.
func (c *Comparer) fill(id int32, target int64, late bool) {
	p := *c.gaps.at(id)
	c.gaps.remove(id)
	if p.state == unprovable && late {
		c.tally.add(c.zone(p.position), repeated, 1)
		return
	}
	c.setState(p.position, p.state, copied)
	if p.state == altered {
		c.tally.foreign++ // the record that was in its place
		c.examples.remove(Altered, func(e Example) bool { return e.Source == nextOffset(p.offset) })
	}
	if late {
		c.tally.add(c.zone(p.position), reordered, 1)
		c.addExample(OutOfOrder, p.position, p.offset, target)
		if c.firstSkip.exists && c.firstSkip.waitsInHole(c.firstGap) {
			c.firstSkip.mayBeRefuted = true
		}
	}
}

// undoRepeat undoes the classification of a record as a duplicate.
func (c *Comparer) undoRepeat(first int, target int64) {
	if first >= c.src.index.from {
		c.src.index.links.at(first).repeats--
	}
	c.tally.add(c.zone(first), repeated, -1)
	c.examples.removeAt(Repeated, target)
}

// fillFromRepeats matches duplicates of a record with equal skipped records, because
// equal records count as a multiset.
func (c *Comparer) fillFromRepeats() {
	if !c.hasDuplicates {
		return
	}
	for _, id := range c.newGapIndexes {
		p := c.gaps.at(id)
		if p.state != missing {
			continue
		}
		first, known := c.findInWindow(p.sum)
		if known && c.src.index.links.at(first).repeats > 0 {
			c.undoRepeat(first, unknownOffset)
			// The lowest gap with the sum is this one, or one that was skipped earlier.
			lowest, _ := c.gaps.lowest(p.sum)
			c.fill(lowest, unknownOffset, true)
		}
	}
}

// pairAltered finds the foreign records that are in the place of gaps.
func (c *Comparer) pairAltered() {
	at := 0
	for _, p := range c.pairs {
		for at < len(c.newGapIndexes) && c.gaps.at(c.newGapIndexes[at]).position < p.position {
			at++
		}
		if at < len(c.newGapIndexes) && c.gaps.at(c.newGapIndexes[at]).position == p.position {
			c.alter(c.newGapIndexes[at], p.other)
		}
	}
	others := c.others
	for _, id := range c.newGapIndexes {
		if len(others) == 0 {
			return
		}
		if c.gaps.at(id).state != missing {
			continue
		}
		for k, o := range others[:min(maxReach, len(others))] {
			if o.record.parts.resembles(c.gaps.at(id).parts) {
				c.alter(id, o)
				others = others[k+1:]
				break
			}
		}
	}
}

func (c *Comparer) alter(id int32, o other) {
	if c.gaps.at(id).state != missing {
		return
	}
	c.setGapState(id, altered)
	if c.tally.older == 0 {
		o.older = false // a recheck has classified it
	}
	*c.tally.countOf(o)--
	p := c.gaps.at(id)
	c.restamped = c.restamped || o.record.parts.time != p.parts.time
	if !c.isReported(p.position) {
		return
	}
	c.examples.removeAt(Foreign, o.record.offset)
	c.examples.removeAt(Older, o.record.offset)
	if c.examples.hasRoom(Altered) {
		e := example(Altered, p.offset, o.record.offset)
		e.Differs = o.record.parts.differ(p.parts)
		c.examples.add(e)
	}
}

// hideInHole makes as many gaps unprovable as retention may have removed.
func (c *Comparer) hideInHole() {
	for _, id := range c.newGapIndexes {
		if c.hole == 0 {
			return
		}
		if c.gaps.at(id).state == missing {
			c.setGapState(id, unprovable)
			c.hole--
		}
	}
}

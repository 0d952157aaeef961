package proof

// order says whether a record that fills a gap arrived in order.
type order uint8

const (
	inOrder order = iota
	outOfOrder
)

// Limits on what is remembered to describe a fault. Beyond them, the counts are less
// specific but never lower: missing and foreign instead of altered, and out of order
// instead of in order.
const (
	maxOthers = 4096
	maxReach  = 32
)

// skipTo classifies the records from the head up to a position as skipped. The target
// record by shows that they can no longer arrive in order.
func (c *Comparer) skipTo(to int, by Print) {
	c.restoreRepeats()
	c.depart()
	c.interrupt(to)
	c.newGapIndexes = c.newGapIndexes[:0]
	if c.cleaned {
		c.skipUnprovable(to)
		return
	}
	if c.hole < int64(to-c.head) {
		c.suspect(by)
	}
	if kept, used, ok := c.stretch.matchSubsequence(&c.src, to); ok {
		for i := c.stretch.base; i < to; i++ {
			was := open
			if i < c.head {
				was = copied
			}
			if kept[i-c.stretch.base] {
				c.set(i, was, copied)
			} else {
				c.pass(i, was)
			}
		}
		for _, r := range used {
			if r.repeat {
				c.undoRepeat(r.like, r.offset)
			}
		}
	} else {
		for i := c.head; i < to; i++ {
			c.pass(i, open)
		}
		highest := -1
		for _, r := range c.stretch.sinceHead() {
			id, found := c.gaps.lowest(r.sum)
			if !found {
				continue
			}
			c.undoRepeat(r.like, r.offset)
			if position := c.gaps.at(id).position; position > highest {
				c.fill(id, r.offset, inOrder)
				highest = position
			} else {
				c.fill(id, r.offset, outOfOrder)
			}
		}
	}
	c.fillFromRepeats()
	if c.hole == 0 || !c.otherWriters { // else the copy may have expired, and the record in its place be another's
		c.pairAltered()
	}
	c.hideInHole()
}

// skipUnprovable skips records whose copies may have been removed from the
// target. A later copy does not prove them, because it does not show their order.
func (c *Comparer) skipUnprovable(to int) {
	for i := c.head; i < to; i++ {
		c.set(i, open, hidden)
		if c.names(i) {
			c.name(Unprovable, c.src.record(i), unknownOffset)
		}
	}
	c.hole = max(0, c.hole-int64(to-c.head))
}

// pass records a position as a gap.
func (c *Comparer) pass(position int, was state) {
	c.set(position, was, gap)
	c.keepGap(position)
}

// change gives a gap another state.
func (c *Comparer) change(id int32, to state) {
	p := c.gaps.at(id)
	c.set(p.position, p.state, to)
	p.state = to
}

// fill matches a gap with a target record. If the target lost records to retention, an
// earlier copy may have arrived in order, so a late one is a duplicate and proves nothing.
func (c *Comparer) fill(id int32, target int64, o order) {
	p := *c.gaps.at(id)
	c.gaps.remove(id)
	if p.state == hidden && o == outOfOrder {
		c.tally.repeated[c.zone(p.position)]++
		return
	}
	c.set(p.position, p.state, copied)
	if p.state == altered {
		c.tally.others[kindForeign]++ // the record that was in its place
		at := place(p.offset)
		c.examples.remove(Altered, func(e Example) bool { return e.Source == at })
	}
	if o == inOrder {
		return
	}
	zone := c.zone(p.position)
	c.tally.outOfOrder[zone]++
	if !c.names(p.position) {
		return
	}
	c.name(OutOfOrder, p.record(), target)
}

// undoRepeat undoes the classification of a record as a duplicate.
func (c *Comparer) undoRepeat(first int, target int64) {
	if first >= c.src.index.from {
		c.src.index.links.at(first).repeats--
	}
	c.tally.repeated[c.zone(first)]--
	c.examples.remove(Repeated, func(e Example) bool { return e.Target == place(target) })
}

// fillFromRepeats matches duplicates of a record with equal skipped records, because
// equal records count as a multiset.
func (c *Comparer) fillFromRepeats() {
	if !c.repeated {
		return
	}
	for _, id := range c.newGapIndexes {
		p := c.gaps.at(id)
		if p.state != gap {
			continue
		}
		first, known := c.src.find(p.sum, c.low(), min(c.src.len(), c.windowEnd()))
		if known && c.src.index.links.at(first).repeats > 0 {
			c.undoRepeat(first, unknownOffset)
			// The lowest gap with the sum is this one, or one that was skipped earlier.
			lowest, _ := c.gaps.lowest(p.sum)
			c.fill(lowest, unknownOffset, outOfOrder)
		}
	}
}

// foreign is rule 6. A foreign record that is evidently derived from a record at or after
// the head is paired with that record until the head moves.
func (c *Comparer) foreign(o other) {
	c.tally.others[o.kind()]++
	fault := Foreign
	if o.older {
		fault = Older
		if !c.failed() {
			c.open.older.push(o.record.offset)
		}
	}
	c.examples.add(fault, func() Example {
		return Example{Fault: fault, Target: place(o.record.offset), TargetDigest: o.record.sum.String()}
	})
	from := max(c.pairAt, c.head)
	due := c.Required()
	switch {
	case c.otherWriters || c.unsure() || o.record.offset < c.inOrderTo.target:
		due = from // resemblance is not enough evidence
	case c.moving:
		due = c.src.len()
	}
	for i := from; i < min(from+maxReach, due, c.windowEnd()); i++ {
		if o.record.parts.copies(*c.src.parts.at(i)) {
			c.pairs = append(c.pairs, pair{o, i})
			c.pairAt = i + 1
			return
		}
	}
	if len(c.others) < maxOthers {
		c.others = append(c.others, o)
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
		if c.gaps.at(id).state != gap {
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
	if c.gaps.at(id).state != gap {
		return
	}
	c.change(id, altered)
	if c.tally.others[kindOlder] == 0 {
		o.older = false // a recheck has classified it
	}
	c.tally.others[o.kind()]--
	p := c.gaps.at(id)
	c.restamped = c.restamped || o.record.parts.time != p.parts.time
	if !c.names(p.position) {
		return
	}
	t := o.record
	for _, f := range []Fault{Foreign, Older} {
		c.examples.remove(f, func(e Example) bool { return e.Target == place(t.offset) })
	}
	c.examples.add(Altered, func() Example {
		return Example{
			Fault:        Altered,
			Source:       place(p.offset),
			Target:       place(t.offset),
			Differs:      t.parts.differ(p.parts),
			SourceDigest: p.sum.String(),
			TargetDigest: t.sum.String(),
		}
	})
}

// hideInHole makes as many gaps unprovable as retention may have removed.
func (c *Comparer) hideInHole() {
	for _, id := range c.newGapIndexes {
		if c.hole == 0 {
			return
		}
		if c.gaps.at(id).state == gap {
			c.change(id, hidden)
			c.hole--
		}
	}
}

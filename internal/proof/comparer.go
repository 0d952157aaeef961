package proof

import (
	"math"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Comparer compares the target records of one partition with its source
// records. It does no I/O and reads no clock.
//
// Call Source for each readable source record in order, from the cutover offset C on.
// Call End once, after the last record that the target must have. Source may be called
// after End, so that later target records can be identified. Call Target for each readable
// target record in order, from the recorded end offset on. The result does not
// depend on how the two sequences are interleaved. A target record that cannot be
// classified yet waits for more source records, or for [Comparer.Settle].
//
// Records are equal when their digests are. The head is the lowest source
// record that the target has not reached. Each target record is classified by the
// first rule that applies:
//
//  1. It equals the head: copied in order, and the head advances by one.
//  2. It equals a skipped record: copied, out of order.
//  3. It equals a record before the head: a duplicate (repeated). The head does
//     not move. A replay is a run of duplicates, so nested replays, partial replays
//     and single duplicates need no rule of their own. The exception is a long run
//     of such records that the source has only after the head; rule 4 applies to it.
//  4. It equals a record after the head: copied, and all records from the head
//     up to it are skipped. The head moves to the record after it.
//  5. It equals a record before C: early.
//  6. Otherwise it is foreign, from another producer. The head does not move.
//
// A record is compared only with the window and the skipped
// records. If it equals none of them and the source has more records, it is older
// instead of foreign, or waits for a Search.
//
// A skipped record is classified by the first rule that applies:
//
//  1. Copied in order, if the target records since the last certain position are a
//     subsequence of the source. This happens only with equal records, where rule 3
//     may have mistaken one for a duplicate.
//  2. Copied out of order, if the target has more equal records than the source
//     had up to that point. Equal records count as a multiset.
//  3. Altered, if a foreign record is in its place and matches it in at least one
//     meaningful part. Its place is after the preceding record and before the record
//     that skipped it.
//  4. Unprovable, if retention removed as many offsets from the target at that
//     place. Equal records can leave the place open; see holeAfter.
//  5. Missing, unless it arrives later under rule 2 of the first list.
//
// A source record is pending while no later record is on the target. It becomes
// altered or missing only if the target ends with foreign records that are
// evidently derived from it or from later records.
//
// Rule 4 assumes that a target record which equals a later source record is its
// copy. That does not hold after Removed, because the record may be the copy of an
// equal record that the source no longer has. From then on the head waits for its own
// copy. After Cleaned the head cannot wait, because that copy may be gone, so every
// skipped record is unprovable.
//
// A target without a fault therefore has the source's records in order. One with a fault
// may have them too; see [firstSkip]. If all source records
// differ, every count is exact. With equal records, the totals of missing, repeated
// and foreign records are exact, and so is whether there is a fault. Which of several
// equal records is missing cannot be known.
//
// Time is linear in the number of records for any content, except for searches.
// Each search reads the rest of the source. The number of searches is logarithmic in
// the number of consecutive target records that match no source record.
type Comparer struct {
	// otherWriters says that other producers also write to the target. A record that resembles the
	// expected one then counts as altered only after a later record arrives.
	otherWriters bool
	window       extent
	// lacksWindow says that Known was not called after Resume. If a target record then needs those records,
	// needsWindow is set, and the Comparer classifies no more.
	lacksWindow, needsWindow bool

	src      source
	before   map[sum]int64 // records before C, by their offset
	end      int           // positions from here on need not be on the target; -1 before End
	endMoves bool          // Extend may be called, so faults beyond the end get examples too
	head     int
	settled  int64 // target records below this offset can be classified
	// classifiedTo is the offset after the last target record that was classified.
	classifiedTo int64
	queue        queue
	done         bool

	// What was seen since the head last moved.
	others []other // the first foreign records
	pairs  []pair  // foreign records evidently derived from a record at or after the head
	pairAt int     // the lowest source position that a new pair may have
	hole   int64   // offsets lost to retention on the target

	marks         marks
	unmatched     unmatched
	uncertain     uncertainRun
	gaps          gaps
	newGapIndexes []int32 // the gaps caused by the current target record
	hasDuplicates bool    // whether there has been any duplicate

	// removed counts the offsets that the source no longer has. From the position
	// unsureFrom on, a target record may be the copy of one of them.
	removed    int64
	unsureFrom int
	// targetIsCleaned is set once the target has lost records whose places equal ones can take.
	targetIsCleaned bool
	rechecksEarly   bool // see recheckEarly

	toRecheck          recheckInput
	paused             bool // a recheck is under way
	faultIsConfirmed   bool // a fault has no other explanation
	faultsAreAmbiguous bool // a fault may be due to equal records that are further apart than the window

	firstSkip firstSkip
	// firstGap is the first skip that no hole explains. hasHiddenGaps says that a hole has explained one.
	firstGap      firstSkip
	hasHiddenGaps bool
	// faultsAreFinal says that no skip is noted, because no recheck could refute it; see [firstSkip].
	faultsAreFinal  bool
	hasEarlierStart bool // see [copyStart]
	// hasUnreadEarlier says that the copier may have read records before the first one that was added.
	hasUnreadEarlier bool
	// sourceIsCompacted says that a record that was added may be gone before the copier reads it.
	sourceIsCompacted bool
	// inOrderTo is known from an earlier attempt. No target record below it shows a skip,
	// except that a hole may hide the copies of the records before inOrderFrom.
	inOrderTo   inOrderTo
	inOrderFrom int64
	runs        inOrderRuns
	// duplicateIsAmbiguous says that a duplicate equals several source records, and no new record has followed in order.
	duplicateIsAmbiguous bool
	restamped            bool // an altered copy has another timestamp

	tally    tally
	start    firstRecord
	first    First
	waits    offsetmap.NextOffset
	examples examples
	missing  []OffsetRun
	// hidden is the latest run of unprovable records, which ends before the position hiddenTo.
	hidden       OffsetRun
	hiddenTo     int
	mayBeMissing []OffsetRun
}

// other is a foreign record. An older one may be a duplicate of a record outside the window.
type other struct {
	record Print
	older  bool
}

// pair is a foreign record and the position of the source record that it was derived from.
type pair struct {
	other
	position int
}

// firstRecord records the outcome for the first source record.
type firstRecord struct {
	offset int64
	state  state
}

// NewComparer returns a Comparer that has seen no record. Its window is the source records that it
// remembers: so many that the target has passed, and so many that it has not reached.
func NewComparer(before, ahead int) *Comparer {
	return &Comparer{
		window: extent{before, ahead}, end: -1, unsureFrom: math.MaxInt, examples: examples{},
		unmatched: unmatched{passTo: unknownOffset, searchAt: 1},
		gaps:      gaps{most: before + ahead, oldest: none, newest: none, bySum: map[sum]span{}},
	}
}

// Before adds a source record from before the cutover offset, so that an early copy can
// be identified. Call it before any other method.
func (c *Comparer) Before(p Print) {
	if c.before == nil {
		c.before = map[sum]int64{}
	}
	c.before[p.sum] = p.offset
}

// Source adds the next readable source record.
func (c *Comparer) Source(p Print) {
	if c.src.len() == 0 {
		c.start.offset = p.offset
	}
	c.tally.add(c.zone(c.src.len()), pending, 1)
	c.src.push(p)
	if c.skippingToMatch() {
		c.skipToMatch()
		return
	}
	if c.queue.len() == 0 {
		return
	}
	// The first queued target record waits until the head is read, the window is full, or an
	// equal source record is read.
	if c.head == c.src.len()-1 || c.src.len() == c.windowEnd() || c.queue.front().record.sum == p.sum {
		c.drain()
	}
}

// Removed says that n source offsets after the records so far may have held records
// that the copier read and the source no longer has.
func (c *Comparer) Removed(n int64) {
	c.removed += n
	c.unsureFrom = min(c.unsureFrom, c.src.len())
}

// mayMatchByChance reports whether a target record may equal a later source record without being
// its copy.
func (c *Comparer) mayMatchByChance() bool { return c.head >= c.unsureFrom }

// maySkip reports whether a copy of a later record shows that the head will not come.
func (c *Comparer) maySkip() bool { return !c.mayMatchByChance() || c.targetIsCleaned }

// Cleaned says that the target has lost records, and that equal records may be matched in
// their place. From now on, no skipped record can be reported as missing.
func (c *Comparer) Cleaned() { c.targetIsCleaned = true }

// End says that the records so far are all that the target must have.
func (c *Comparer) End() {
	if c.end < 0 {
		c.end = c.src.len()
	}
}

// Target adds the next readable target record.
func (c *Comparer) Target(p Print) {
	c.tally.read++
	if c.queue.len() > 0 || c.targetWaits() || !c.classify(p) {
		if c.queue.push(item{record: p}); c.queue.len() == 1 && c.skippingToMatch() {
			c.skipToMatch()
		}
		return
	}
	c.markIfWanted()
}

// Hole says that retention removed n offsets between the target records so far and
// the next one.
func (c *Comparer) Hole(n int64) {
	if c.queue.len() > 0 {
		c.queue.push(item{hole: n})
		return
	}
	c.hole += n
}

// Settle declares that every possible original of the target records below the offset
// has been added. End must have been called.
func (c *Comparer) Settle(below offsetmap.NextOffset) {
	if v, known := below.Value(); known && v > c.settled && c.end >= 0 {
		c.settled = v
		c.drain()
		c.classifySettled()
		c.drain()
	}
}

// Waiting returns how many target records are not classified yet.
func (c *Comparer) Waiting() int { return c.queue.records + c.unmatched.len() }

// Required returns how many of the source records so far, remembered or not, the target
// must have.
func (c *Comparer) Required() int {
	if c.end < 0 {
		return c.src.len()
	}
	return c.end
}

// Reached reports whether no required record is outstanding. That is so if the target
// has them all, or retention removed as many target offsets as there are outstanding
// records, or each of them has a target record that is evidently derived from it.
func (c *Comparer) Reached() bool {
	due := c.end - c.head
	isAccountedFor := int64(due) <= c.hole || due == len(c.pairs)
	return c.end >= 0 && isAccountedFor
}

// Moved reports whether any record of the source was seen on the target.
func (c *Comparer) Moved() bool {
	return c.tally.ofBothZones()[copied] > 0 || c.tally.early > 0 || len(c.pairs) > 0
}

func (c *Comparer) drain() {
	for c.queue.len() > 0 && !c.targetWaits() {
		it := c.queue.front()
		if it.hole > 0 {
			c.hole += it.hole
		} else if !c.classify(it.record) {
			return
		}
		c.queue.pop()
		c.markIfWanted()
	}
}

// classify classifies t by the rules on [Comparer]. It returns false if t must wait.
func (c *Comparer) classify(t Print) bool {
	if !c.applyRules(t) {
		return false
	}
	c.classifiedTo = max(c.classifiedTo, t.offset+1)
	if d := &c.firstSkip; d.exists && d.awaited == t.sum {
		d.mayBeRefuted = true
	}
	return true
}

func (c *Comparer) applyRules(t Print) bool {
	settled := t.offset < c.settled
	reach := min(c.src.len(), c.windowEnd())
	windowIsRead := reach == c.windowEnd() || settled
	if !windowIsRead && c.mayFollowEqualInHole(t) && int64(reach-c.head) <= c.hole {
		return false // it may equal a source record that is not read yet
	}
	if c.head < c.src.len() {
		if *c.src.sums.at(c.head) == t.sum {
			c.flushUnmatched()
			c.matchHead(t)
			return true
		}
	} else if !settled {
		return false // it may equal the next source record
	}
	if c.needsWindow = c.lacksWindow && c.head < c.window.before; c.needsWindow {
		return false
	}
	c.restoreRepeats()
	c.interruptRun(c.head)
	if id, found := c.gaps.lowest(t.sum); found {
		c.fill(id, t.offset, true) // rule 2
		return true
	}
	first, known := c.findInWindow(t.sum)
	explained := t.offset < c.inOrderTo.target && !c.isInHole() // an earlier attempt has shown that it skips nothing
	if known && first < c.head && !explained && c.maySkip() && c.checksRun(first) {
		if !windowIsRead {
			return false // the run may be in source records that are not read yet
		}
		if position, found := c.runAhead(first); found {
			first = position
			c.faultIsConfirmed = true
		}
	}
	switch {
	case known && first < c.head:
		c.repeat(first, t)
	case known && explained:
		c.duplicate(first, t)
	case known && c.isInHole() && c.src.offsets.at(first) > c.inOrderFrom:
		c.flushUnmatched()
		c.skipWithoutMatch(c.src.offsets.position(c.inOrderFrom), t)
		return c.applyRules(t)
	case known && c.maySkip():
		c.flushUnmatched()
		c.matchAhead(first, t)
	case known:
		c.foreign(other{record: t})
	case explained && windowIsRead:
		c.classifyOther(other{t, true})
	case reach < c.src.len(), reach == c.windowEnd() && !settled:
		c.unmatched.add(t)
		c.limitUnmatched()
	case !settled:
		return false // it may equal a source record that is not read yet
	default:
		c.classifyOther(other{t, c.hasForgottenRecords()})
		c.passPairs()
	}
	return true
}

// isInHole reports whether a hole may hide the head's copy, although an earlier attempt has found the later
// records in order. A skip then ends at the first of those.
func (c *Comparer) isInHole() bool {
	return c.hole > 0 && c.head < c.src.len() && c.src.offsets.at(c.head) < c.inOrderFrom
}

// matchHead is rule 1.
func (c *Comparer) matchHead(t Print) {
	if c.duplicateIsAmbiguous {
		first, _ := c.findInWindow(t.sum)
		c.duplicateIsAmbiguous = first < c.head
	}
	c.setState(c.head, pending, copied)
	c.noteFirstCopy(c.head, t)
	c.uncertain.follow(c.head, t.sum)
	c.moveHead(c.head+1, c.holeAfter(c.head, t))
}

// repeat is rule 3.
func (c *Comparer) repeat(first int, t Print) {
	link := c.src.index.links.at(first)
	link.repeats++
	c.hasDuplicates = true
	c.duplicateIsAmbiguous = c.duplicateIsAmbiguous || link.next != 0
	c.duplicate(first, t)
	c.uncertain.repeat(c.head, first, t)
}

// duplicate counts t as a further copy of the record at a position.
func (c *Comparer) duplicate(position int, t Print) {
	c.tally.add(c.zone(position), repeated, 1)
	c.addExample(Repeated, position, c.src.offsets.at(position), t.offset)
}

// matchAhead is rule 4.
func (c *Comparer) matchAhead(position int, t Print) {
	c.skipTo(position, t)
	c.setState(position, pending, copied)
	c.noteFirstCopy(position, t)
	c.uncertain.forget()
	c.duplicateIsAmbiguous = false
	c.moveHead(position+1, c.holeAfter(position, t))
}

// classifyOther classifies a record that equals no source record from C on.
func (c *Comparer) classifyOther(o other) {
	mayBeAnotherWriters := c.otherWriters && o.record.parts.time == untimed
	if at, found := c.before[o.record.sum]; found && !mayBeAnotherWriters {
		c.early(o.record, at)
		return
	}
	c.foreign(o)
}

// early is rule 5.
func (c *Comparer) early(t Print, at int64) {
	c.noteSuspect(t)
	c.tally.early++
	if c.first.Target.IsNone() {
		c.first = First{Source: nextOffset(at), Target: nextOffset(t.offset), Fault: TooEarly}
	}
	c.examples.add(example(Early, at, t.offset))
}

// mayFollowEqualInHole reports whether the hole before t may end with the copies of records that equal t. That is
// settled in another way if the target was cleaned, or if timestamps are not compared.
func (c *Comparer) mayFollowEqualInHole(t Print) bool {
	return c.hole > 0 && !c.targetIsCleaned && t.parts.time != untimed
}

// holeAfter returns what is left of the hole once t is matched with a position. If t may
// also be the copy of a later, equal record, the hole may have had the records up to that one.
func (c *Comparer) holeAfter(position int, t Print) int64 {
	if !c.mayFollowEqualInHole(t) {
		return 0
	}
	n := int(min(c.hole, int64(min(c.src.len(), c.windowEnd())-1-position)))
	for n > 0 && *c.src.sums.at(position + n) != t.sum {
		n--
	}
	return int64(n)
}

// moveHead also discards the state of the old head, and records that have left the window.
func (c *Comparer) moveHead(to int, hole int64) {
	c.head = to
	c.hole = hole
	c.forgetOthers()
	c.slide()
}

// forgetOthers keeps the foreign records since the head last moved from counting as altered copies.
func (c *Comparer) forgetOthers() {
	c.others = c.others[:0]
	c.pairs = c.pairs[:0]
	c.pairAt = c.head
}

// setState changes the state of a source record.
func (c *Comparer) setState(position int, from, to state) {
	zone := c.zone(position)
	c.tally.add(zone, from, -1)
	c.tally.add(zone, to, 1)
	if position == 0 {
		c.start.state = to
	}
}

// zone says whether a position must be on the target.
func (c *Comparer) zone(position int) zone {
	if c.end >= 0 && position >= c.end {
		return later
	}
	return required
}

// isReported reports whether the outcome at a position is counted, or may be counted once the
// end offset advances.
func (c *Comparer) isReported(position int) bool { return c.endMoves || c.zone(position) == required }

// noteFirstCopy notes the first record of the source that the target has.
func (c *Comparer) noteFirstCopy(position int, t Print) {
	if !c.first.Target.IsNone() {
		return
	}
	c.first = First{Source: nextOffset(c.src.offsets.at(position)), Target: nextOffset(t.offset)}
	if position == 0 {
		return
	}
	switch c.start.state {
	case missing:
		c.first.Fault = TooLate
	case copied, altered:
		c.first.Source = nextOffset(c.start.offset)
	}
}

// Limits on what is remembered to describe a fault. Beyond them, the counts are less
// specific but never lower: missing and foreign instead of altered, and out of order
// instead of in order.
const (
	maxOthers = 4096
	maxReach  = 32
)

// foreign is rule 6. A foreign record that is evidently derived from a record at or after
// the head is paired with that record until the head moves.
func (c *Comparer) foreign(o other) {
	*c.tally.countOf(o)++
	fault := Foreign
	if o.older {
		fault = Older
		if !c.failed() {
			c.toRecheck.older.push(o.record.offset)
		}
	}
	c.examples.add(example(fault, unknownOffset, o.record.offset))
	from := max(c.pairAt, c.head)
	due := c.Required()
	switch {
	case c.otherWriters || c.mayMatchByChance() || o.record.offset < c.inOrderTo.target:
		due = from // resemblance is not enough evidence
	case c.endMoves:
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

// Passed reports whether the target has reached the end of the required source records.
func (c *Comparer) Passed() bool {
	requiresRecords := c.end > 0 || c.marks.resumed != nil
	return c.end >= 0 && c.head >= c.end && requiresRecords
}

// Extend undoes End, so that later records are required too. Call End again afterwards.
func (c *Comparer) Extend() {
	c.tally.byState = [zones]zoneCounts{required: c.tally.ofBothZones()}
	c.end = -1
}

// headIsCertain reports whether the target has a record, and nothing is unresolved.
func (c *Comparer) headIsCertain() bool {
	return c.hasBegun() && !c.HasUnmatched() && !c.skippingToMatch()
}

// hasBegun reports whether the target has reached a source record, in this run or an earlier one.
func (c *Comparer) hasBegun() bool { return c.head > 0 || c.marks.resumed != nil }

// headOffset is the offset after the last source record that the target has reached.
func (c *Comparer) headOffset() int64 {
	switch {
	case c.head > 0:
		return c.src.offsets.at(c.head-1) + 1
	case c.marks.resumed != nil:
		return c.marks.resumed.Source
	}
	return 0
}

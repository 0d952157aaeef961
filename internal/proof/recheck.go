package proof

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"
)

// A Comparer sees both logs once, through a window. That leaves three questions
// open, which a recheck answers by reading the logs again:
//
//   - Is a target record that matches nothing in the window a duplicate of an older
//     source record, or another writer's?
//   - Is the copy complete, although the Comparer has skipped records? See [firstSkip].
//   - Was a fault caused only by equal records that are further apart than the window?
//
// A partition whose target holds exactly the source's sequence needs no recheck.

const (
	// recheckBatch is how many digests a recheck holds at a time.
	recheckBatch = 1 << 18
	// recheckConcurrency bounds the memory of all rechecks together.
	recheckConcurrency = 2
	// maxSuspects bounds the suspects of a partition. One that is confirmed fails it.
	maxSuspects = 64
)

// suspect is a target record that caused a fault. If it equals a source record below
// the offset, it may be a duplicate instead.
type suspect struct {
	sum   sum
	below int64
	time  int64
}

// recheckInput is what a Comparer has left for a recheck.
type recheckInput struct {
	older    offsets // of the target records that are counted as Older
	suspects []suspect
}

// noteSuspect notes that t is about to cause a fault.
func (c *Comparer) noteSuspect(t Print) {
	switch {
	case c.faultIsConfirmed, !c.hasForgottenRecords():
		c.faultIsConfirmed = true
	case len(c.toRecheck.suspects) < maxSuspects:
		c.toRecheck.suspects = append(c.toRecheck.suspects, suspect{t.sum, c.headOffset(), t.parts.time})
	}
}

// failed reports whether the partition has a fault that no recheck can explain.
func (c *Comparer) failed() bool { return c.faultIsConfirmed && c.Counts().Faults() > 0 }

// pairsInDoubt reports whether what seems to be altered copies may be duplicates.
func (c *Comparer) pairsInDoubt() bool {
	return len(c.pairs) > 0 && c.toRecheck.older.n > 0 && !c.failed()
}

// mayReplayEarlier reports whether the target may end in a replay of records that are not compared.
// Some of those can resemble the pending ones. They then do not all have their timestamps, or are
// no newer than the oldest compared record.
func (c *Comparer) mayReplayEarlier() bool {
	restamped := func(p pair) bool { return p.record.parts.time != c.src.parts.at(p.position).time }
	newer := func(p pair) bool {
		return p.record.parts.time == untimed || p.record.parts.time > c.src.prefix.oldest
	}
	hasUnpaired := len(c.others)+len(c.uncertain.sinceHead()) > 0
	looksLikeReplay := hasUnpaired || slices.ContainsFunc(c.pairs, restamped) || !slices.ContainsFunc(c.pairs, newer)
	return c.hasUnreadEarlier && c.Counts().Copied > 0 && looksLikeReplay
}

// needsRecheck reports whether the verdict depends on a recheck.
func (c *Comparer) needsRecheck() bool {
	hasQuestions := c.toRecheck.older.n > 0 || len(c.toRecheck.suspects) > 0
	answersMatter := hasQuestions && !c.failed()
	return answersMatter || c.firstSkip.mayBeRefuted
}

// mustRecheckNow reports whether a recheck cannot wait until the target has everything.
func (c *Comparer) mustRecheckNow() bool {
	holdsBackMark := c.rechecksEarly && c.toRecheck.older.n > 0
	return holdsBackMark || c.olderIsFull() || len(c.toRecheck.suspects) > 0 || c.pairsInDoubt()
}

// olderIsFull reports whether the list of older records must be emptied before more of
// the target is read.
func (c *Comparer) olderIsFull() bool { return len(c.toRecheck.older.runs) >= c.window.before }

// recheck is one second reading of a partition. It runs without the partition's lock,
// while the Comparer is paused.
type recheck struct {
	logs
	recheckInput
	batch int
	// final is set when the partition ends with this recheck, if nothing remains open.
	final bool
	// midway is set when the comparison continues after the recheck.
	midway bool
	order  *orderCheck // nil if the order need not be checked
	// inOrderTo is the source offset that the target is known to reach, which may be beyond head.
	inOrderTo int64

	next, head, sourceEnd    int64 // C, the end of what is compared, and the end of the log
	sourceStart, targetStart int64 // of the logs; above next, source records have expired
	targetFrom, targetTo     int64

	// The results.
	duplicates, foreign int64 // of the older records; the rest could not be classified
	confirmed           bool  // a suspect equals no earlier source record
}

// run answers the open questions. The answers are valid only if the logs could be read.
func (r *recheck) run(ctx context.Context, l logs) {
	r.logs = l
	r.confirmSuspects(ctx)
	if r.order != nil {
		if r.checkOrder(ctx); r.order.refutesSkips {
			return
		}
	}
	if !r.confirmed {
		r.countDuplicates(ctx)
	}
}

func (r *recheck) confirmSuspects(ctx context.Context) {
	if len(r.suspects) == 0 {
		return
	}
	below, oldest := map[sum]int64{}, int64(math.MaxInt64)
	for _, s := range slices.Backward(r.suspects) { // of equal suspects, the first counts
		below[s.sum] = s.below
		oldest = min(oldest, s.time)
	}
	from := max(r.next, r.sourceStart)
	if oldest > 0 { // equal records have equal timestamps
		from = max(from, r.since(ctx, sourceSide, oldest-1, from))
	}
	r.scan(ctx, sourceSide, from, r.head, searchBytes, func(p Print) bool {
		if p.offset < below[p.sum] {
			delete(below, p.sum)
		}
		return len(below) == 0
	})
	r.confirmed = len(below) > 0
}

// countDuplicates looks for the older records in the source, a batch at a time.
func (r *recheck) countDuplicates(ctx context.Context) {
	for first := 0; first < r.older.n; first += r.batch {
		last := min(first+r.batch, r.older.n) - 1
		sought := map[sum]int64{}
		oldest := int64(math.MaxInt64)
		r.scan(ctx, targetSide, max(r.older.at(first), r.targetFrom), r.older.at(last)+1, searchBytes, func(p Print) bool {
			if r.older.has(p.offset) {
				sought[p.sum]++
				oldest = min(oldest, p.parts.time)
			}
			return false
		})
		// A copy has the timestamp of its original, unless the target sets its own.
		from := max(r.next, r.sourceStart)
		if oldest > 0 && len(sought) > 0 {
			from = max(from, r.since(ctx, sourceSide, oldest-1, r.sourceEnd))
		}
		r.scan(ctx, sourceSide, from, max(r.head, r.inOrderTo), searchBytes, func(p Print) bool {
			r.duplicates += sought[p.sum]
			delete(sought, p.sum)
			return len(sought) == 0
		})
		if originalsMayHaveExpired := from == r.sourceStart && from > r.next; originalsMayHaveExpired {
			continue
		}
		for _, n := range sought {
			r.foreign += n
		}
	}
}

// rechecks is the state of a partition's rechecks.
type rechecks struct {
	running *recheck
	started bool
	passed  bool // a final recheck left nothing open, and the Comparer is still paused
	// notBefore keeps a partition whose recheck fails from being read again and again.
	notBefore time.Time
}

// rechecked reports whether the verdict needs no recheck, and asks for one otherwise.
func (p *partition) rechecked(final bool) bool {
	c, s := p.cmp, &p.rechecks
	if !c.needsRecheck() {
		return true
	}
	if s.running != nil || p.stall.searching || time.Now().Before(s.notBefore) {
		return false
	}
	r := &recheck{
		recheckInput: c.toRecheck, batch: recheckBatch, final: final, midway: c.mustRecheckNow(),
		next: p.next, head: c.headOffset(), inOrderTo: c.inOrderTo.source,
		sourceStart: p.sourceRange.start, sourceEnd: max(p.source.position, p.sourceRange.readable),
		targetStart: p.targetRange.start, targetFrom: max(offsetOf(p.TargetEnd), p.targetRange.start), targetTo: c.classifiedTo,
	}
	if c.firstSkip.mayBeRefuted && !r.midway {
		r.order = &orderCheck{firstSkip: c.firstSkip, earlierStart: unknownOffset, unconfirmed: c.allFaultsAreAmbiguous()}
		if c.hasEarlierStart {
			r.order.earlierStart = p.learned.start.earlierStart
		}
		if c.tally.ofBothZones()[reordered] > 0 {
			r.order.firstGap = c.firstGap
		}
	}
	s.running = r
	s.started = false
	c.paused = true
	p.throttle()
	return false
}

// takeRecheck returns the recheck that is due, if any.
func (p *partition) takeRecheck() *recheck {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &p.rechecks
	if s.started {
		return nil
	}
	s.started = true
	return s.running
}

// recheckDone records the result of a recheck.
func (p *partition) recheckDone(r *recheck, took time.Duration, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c, s := p.cmp, &p.rechecks
	p.backlog.finished(err)
	s.running = nil
	switch {
	case p.decided:
		return
	case err != nil:
		p.source.err = fmt.Errorf("read the logs a second time: %w", err)
		s.notBefore = time.Now().Add(2 * took)
	case r.order != nil && r.order.refutesSkips:
		p.restartInOrder(r.order)
		return
	default:
		c.applyRecheck(r)
		s.passed = !c.needsRecheck() && c.Reached() && r.final
		endsHere := !c.needsRecheck() && p.stopsAtLastRequired && !r.midway
		if s.passed || endsHere {
			return
		}
	}
	p.barrier = nil
	p.unpause()
}

// unpause lets the Comparer continue after a recheck.
func (p *partition) unpause() {
	p.rechecks.passed = false
	p.cmp.paused = false
	p.cmp.drain()
	p.throttle()
}

// applyRecheck applies a recheck's answers to the open questions.
func (c *Comparer) applyRecheck(r *recheck) {
	if r.order != nil {
		c.firstSkip = r.order.firstSkip
	}
	if r.confirmed {
		c.faultIsConfirmed = true
		c.toRecheck.suspects = nil
		return
	}
	c.faultsAreAmbiguous = c.faultsAreAmbiguous || len(r.suspects) > 0
	c.toRecheck = recheckInput{}
	t := &c.tally
	duplicates := min(r.duplicates, t.older)
	foreign := min(r.foreign, t.older-duplicates)
	t.older -= duplicates + foreign
	t.foreign += foreign
	t.add(required, repeated, duplicates)
	if duplicates > 0 || t.older > 0 { // duplicates can resemble the expected records
		c.forgetOthers()
	}
	if t.older == 0 {
		delete(c.examples, Older)
	}
	c.marks.wanted = c.marks.wanted || c.rechecksEarly
	c.rechecksEarly = false
	c.markIfWanted()
}

// recheckEarly allows each partition one recheck before its end, which the run may not reach. A mark cannot pass a record that awaits a recheck.
func (r *runner) recheckEarly() {
	for _, p := range r.parts {
		p.mu.Lock()
		if !p.decided {
			p.cmp.rechecksEarly = true
		}
		p.mu.Unlock()
	}
}

// recheck starts the rechecks that are due.
func (r *runner) recheck(ctx context.Context, rechecks slots) {
	for _, p := range r.parts {
		if job := p.takeRecheck(); job != nil {
			r.background(rechecks, func() {
				began, l := time.Now(), r.logsOf(p)
				if job.run(ctx, l); ctx.Err() == nil {
					p.recheckDone(job, time.Since(began), l.err)
					r.update(p)
				}
			})
		}
	}
}

// A copy is complete if the source's records are on the target, in order, possibly among
// duplicates. A Comparer follows that rule until it skips a record. It skips in order to count what
// is lost, and cannot know that the copier will be rewound, or that it has mistaken one of several
// equal records for another.
//
// If a skipped record arrives after all, a recheck therefore applies the rule itself, which needs
// neither a window nor a search distance. If the rule gets as far as the Comparer, the partition is
// restarted with that knowledge.
//
// On a compacted source, the rule is applied after any skip. The cleaner may have removed the
// skipped records after the Comparer has read them, and before the copier has.
//
// The rule would wait for ever for a record whose copy the target's retention has deleted. If a later
// record seems to be out of order, the rule therefore begins at the first skip that no hole explains.

// inOrderTo says that the source records below one offset are on the target, in order, below another.
type inOrderTo struct{ source, target int64 }

// firstSkip is where the rule waits for a record that the Comparer has skipped.
type firstSkip struct {
	inOrderTo
	from         int64 // the source offset at which the rule has begun
	awaited      sum
	exists       bool
	followsHole  bool // a hole has made earlier records unprovable
	mayBeRefuted bool // the rule may get further now
	checked      bool // a recheck has applied the rule
	atTail       bool // the rule's last match was the target's last record
}

// noteFirstSkip is called before the head is skipped.
func (c *Comparer) noteFirstSkip() {
	if skip := &c.firstSkip; !skip.exists && !c.faultsAreFinal && !c.done && c.head < c.src.len() {
		*skip = c.skipOf(c.src.record(c.head))
		skip.mayBeRefuted = c.hasEarlierStart || c.sourceIsCompacted
	}
}

// noteFirstGap is called after the skip that a target record has shown.
func (c *Comparer) noteFirstGap(by Print) {
	for _, id := range c.newGapIndexes {
		switch gap := c.gaps.at(id); {
		case gap.state == unprovable:
			c.hasHiddenGaps = true
		case !c.firstGap.exists:
			c.firstGap = c.skipOf(gap.Print)
			c.firstGap.target = by.offset // a search has let later records pass
		}
	}
}

func (c *Comparer) skipOf(skipped Print) firstSkip {
	at := inOrderTo{skipped.offset, c.classifiedTo}
	return firstSkip{inOrderTo: at, from: at.source, awaited: skipped.sum, exists: true, followsHole: c.hasHiddenGaps}
}

// waitsInHole reports whether the rule waits for a record whose copy may be deleted, before a gap that no hole explains.
func (s firstSkip) waitsInHole(firstGap firstSkip) bool {
	return firstGap.followsHole && s.source < firstGap.source
}

// orderCheck is the part of a recheck that applies the rule.
type orderCheck struct {
	firstSkip
	// earlierStart is as in [copyStart]. It stays only if the copy is complete from there.
	earlierStart int64
	// unconfirmed says that every skip may be due to equal records that are further apart than the window.
	unconfirmed bool
	// firstGap is that of the Comparer, if a record seems to be out of order.
	firstGap     firstSkip
	refutesSkips bool
}

func (r *recheck) checkOrder(ctx context.Context) {
	x := r.order
	r.applyRule(ctx)
	if !x.refutesSkips && x.waitsInHole(x.firstGap) {
		x.firstSkip = x.firstGap
		r.applyRule(ctx)
	}
}

func (r *recheck) applyRule(ctx context.Context) {
	x := r.order
	earlierStart := x.earlierStart
	x.earlierStart = unknownOffset
	x.mayBeRefuted = false
	x.checked = true
	if x.source < r.sourceStart {
		x.exists = false // the awaited record has expired
		return
	}
	from := inOrderTo{x.source, max(x.target, r.targetFrom)}
	at, awaited := r.matchInOrder(ctx, from)
	x.inOrderTo = at
	skipWasMistaken := x.unconfirmed && !r.confirmed && at != from
	if x.refutesSkips = awaited == nil || skipWasMistaken; x.refutesSkips {
		return
	}
	x.awaited = awaited.sum
	x.target = r.targetTo
	x.atTail = at != from && at.target == r.targetTo
	if earlierStart == unknownOffset || r.next < r.sourceStart || earlierStart < r.targetStart {
		return
	}
	if at, awaited = r.matchInOrder(ctx, inOrderTo{r.next, earlierStart}); awaited == nil {
		x.inOrderTo = at
		x.refutesSkips = true
		x.earlierStart = earlierStart
		x.from = r.next
	}
}

// matchInOrder applies the rule from a position on, to the records that the Comparer has seen. Unless
// it finds all source records, it returns the one that it waits for.
func (r *recheck) matchInOrder(ctx context.Context, at inOrderTo) (_ inOrderTo, awaited *Print) {
	for most := 256; ; most = min(4*most, recheckBatch) {
		due := firstRecords(ctx, r, sourceSide, at.source, r.head, searchBytes, most)
		if len(due) == 0 {
			return at, nil
		}
		r.scan(ctx, targetSide, at.target, r.targetTo, searchBytes, func(t Print) bool {
			if t.sum == due[0].sum {
				at = inOrderTo{due[0].offset + 1, t.offset + 1}
				due = due[1:]
			}
			return len(due) == 0
		})
		if len(due) > 0 {
			return at, new(due[0])
		}
	}
}

// restartInOrder asks for a restart, after the rule has refuted the skips.
func (p *partition) restartInOrder(x *orderCheck) {
	found := cmp.Or(p.learned.start, &copyStart{hasEqualRecords: p.Start.Guessed})
	start := &copyStart{
		Alignment: p.Start, earlierStart: unknownOffset,
		hasEqualRecords: found.hasEqualRecords, sharesTimestamp: found.sharesTimestamp, mayBeEarlierCopy: found.mayBeEarlierCopy,
	}
	if !x.followsHole {
		start.Target = p.firstRead // no copy that is needed has expired
	}
	if x.earlierStart != unknownOffset {
		start.Target = x.earlierStart
		start.Ambiguous = found.hasEqualRecords
		start.Guessed = found.hasEqualRecords
	}
	p.restartWith = new(p.learned)
	if isFirst := p.learned.inOrderTo == (inOrderTo{}); isFirst || x.from < p.learned.inOrderFrom {
		p.restartWith.inOrderFrom = x.from
	}
	p.restartWith.inOrderTo = x.inOrderTo
	p.restartWith.start = start
}

package proof

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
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
}

// recheckInput is what a Comparer has left for a recheck.
type recheckInput struct {
	older    offsets // of the target records that are counted as Older
	suspects []suspect
}

func (q *recheckInput) hasQuestions() bool { return q.older.n > 0 || len(q.suspects) > 0 }

// noteSuspect notes that t is about to cause a fault.
func (c *Comparer) noteSuspect(t Print) {
	switch {
	case c.faultIsConfirmed, !c.hasForgottenRecords():
		c.faultIsConfirmed = true
	case len(c.toRecheck.suspects) < maxSuspects:
		c.toRecheck.suspects = append(c.toRecheck.suspects, suspect{t.sum, c.headOffset()})
	}
}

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
	return c.hasUnreadEarlier && c.Counts().Copied > 0 &&
		(len(c.others)+len(c.uncertain.sinceHead()) > 0 || slices.ContainsFunc(c.pairs, restamped) || !slices.ContainsFunc(c.pairs, newer))
}

// needsRecheck reports whether the verdict depends on a recheck.
func (c *Comparer) needsRecheck() bool {
	return c.toRecheck.hasQuestions() && !c.failed() || c.firstSkip.mayBeRefuted
}

// logs reads the two logs of one partition again.
type logs interface {
	// scan calls fn with each readable record of [from, to), in order, until fn returns true.
	scan(ctx context.Context, w sideID, from, to int64, fetchBytes int32, fn func(Print) (stop bool)) error
	// since returns the first offset whose record has the timestamp or a later one.
	since(ctx context.Context, w sideID, timestamp int64) (offset int64, found bool, err error)
}

// recheck is one second reading of a partition. It runs without the partition's lock,
// while the Comparer is paused.
type recheck struct {
	recheckInput
	batch int
	// final is set when the partition ends with this recheck, if nothing remains open.
	final bool
	// midway is set when the comparison continues after the recheck.
	midway bool
	order  *orderCheck // nil if the rule need not be applied
	// inOrderTo is the source offset that the target is known to reach, which may be beyond head.
	inOrderTo int64

	next, head, sourceEnd    int64 // C, the end of what is compared, and the end of the log
	sourceStart, targetStart int64 // of the logs; above next, source records have expired
	targetFrom, targetTo     int64

	recheckResult
}

// recheckResult is what a recheck found.
type recheckResult struct {
	duplicates, foreign int64 // of the older records; the rest could not be classified
	confirmed           bool  // a suspect equals no earlier source record
}

func (r *recheck) run(ctx context.Context, l logs) error {
	err := r.confirmSuspects(ctx, l)
	if err == nil && r.order != nil {
		err = r.checkOrder(ctx, l)
	}
	if err != nil || r.confirmed || r.order != nil && r.order.refutesSkips {
		return err
	}
	return r.countDuplicates(ctx, l)
}

func (r *recheck) confirmSuspects(ctx context.Context, l logs) error {
	if len(r.suspects) == 0 {
		return nil
	}
	below := map[sum]int64{}
	for _, s := range r.suspects {
		if _, seen := below[s.sum]; !seen {
			below[s.sum] = s.below
		}
	}
	err := l.scan(ctx, sourceSide, max(r.next, r.sourceStart), r.head, searchBytes, func(p Print) bool {
		if p.offset < below[p.sum] {
			delete(below, p.sum)
		}
		return len(below) == 0
	})
	r.confirmed = err == nil && len(below) > 0
	return err
}

// countDuplicates looks for the older records in the source, a batch at a time.
func (r *recheck) countDuplicates(ctx context.Context, l logs) error {
	for first := 0; first < r.older.n; first += r.batch {
		last := min(first+r.batch, r.older.n) - 1
		sought, oldest := map[sum]int64{}, int64(math.MaxInt64)
		err := l.scan(ctx, targetSide, max(r.older.at(first), r.targetFrom), r.older.at(last)+1, searchBytes, func(p Print) bool {
			if r.older.has(p.offset) {
				sought[p.sum]++
				oldest = min(oldest, p.parts.time)
			}
			return false
		})
		if err != nil {
			return err
		}
		// A copy has the timestamp of its original, unless the target sets its own.
		from := max(r.next, r.sourceStart)
		if oldest > 0 && len(sought) > 0 {
			at, found, err := l.since(ctx, sourceSide, oldest-1)
			if err != nil {
				return err
			}
			if !found {
				at = r.sourceEnd
			}
			from = max(from, at)
		}
		err = l.scan(ctx, sourceSide, from, max(r.head, r.inOrderTo), searchBytes, func(p Print) bool {
			r.duplicates += sought[p.sum]
			delete(sought, p.sum)
			return len(sought) == 0
		})
		if err != nil {
			return err
		}
		if from == r.sourceStart && from > r.next {
			continue // the rest may be duplicates of records that have expired
		}
		for _, n := range sought {
			r.foreign += n
		}
	}
	return nil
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
		recheckInput: c.toRecheck, batch: recheckBatch, final: final, midway: p.mustRecheckNow(),
		next: p.next, head: c.headOffset(), sourceEnd: max(p.source.position, p.sourceEnd),
		targetTo: c.classifiedTo, inOrderTo: c.inOrderTo.source,
	}
	if c.firstSkip.mayBeRefuted && !r.midway {
		r.order = &orderCheck{firstSkip: c.firstSkip, earlierStart: unknownOffset, unconfirmed: p.allFaultsAreAmbiguous()}
		if c.hasEarlierStart {
			r.order.earlierStart = p.learned.start.earlierStart
		}
	}
	r.sourceStart, _ = p.sourceRange.Start.Value()
	r.targetFrom, _ = p.TargetEnd.Value()
	r.targetStart, _ = p.targetRange.Start.Value()
	r.targetFrom = max(r.targetFrom, r.targetStart)
	s.running, s.started, c.paused = r, false, true
	p.throttle()
	return false
}

// mustRecheckNow reports whether a recheck cannot wait until the target has everything.
func (p *partition) mustRecheckNow() bool {
	return p.olderFull() || len(p.cmp.toRecheck.suspects) > 0 || p.cmp.pairsInDoubt()
}

// inFinalRecheck reports whether the target has every required record and is being rechecked.
func (p *partition) inFinalRecheck() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.rechecks.running != nil && p.rechecks.running.final
}

// olderFull reports whether the list of older records must be emptied before more of
// the target is read.
func (p *partition) olderFull() bool { return len(p.cmp.toRecheck.older.runs) >= p.window.before }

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
	if p.decided || err == nil && r.order != nil && p.orderChecked(r.order) {
		return
	}
	if err == nil {
		c.applyRecheck(r)
	} else {
		p.source.err = fmt.Errorf("read the logs a second time: %w", err)
	}
	switch {
	case err != nil:
		s.notBefore = time.Now().Add(2 * took)
	case !c.needsRecheck() && c.Reached() && r.final:
		s.passed = true
		return
	case !c.needsRecheck() && p.stopsAtLastRequired && !r.midway:
		return // the partition ends in its current state
	}
	p.barrier = nil
	p.unpause()
}

// unpause lets the Comparer continue after a recheck.
func (p *partition) unpause() {
	p.rechecks.passed, p.cmp.paused = false, false
	p.cmp.drain()
	p.throttle()
}

// applyRecheck applies a recheck's answers to the open questions.
func (c *Comparer) applyRecheck(r *recheck) {
	if r.confirmed {
		c.faultIsConfirmed, c.toRecheck.suspects = true, nil
		return
	}
	c.faultsAreAmbiguous = c.faultsAreAmbiguous || len(r.suspects) > 0
	c.toRecheck = recheckInput{}
	older := &c.tally.others[kindOlder]
	duplicates := min(r.duplicates, *older)
	foreign := min(r.foreign, *older-duplicates)
	*older -= duplicates + foreign
	c.tally.repeated[required] += duplicates
	c.tally.others[kindForeign] += foreign
	if duplicates > 0 || *older > 0 { // duplicates can resemble the expected records
		c.others, c.pairs, c.pairAt = c.others[:0], c.pairs[:0], c.head
	}
	if *older == 0 {
		c.examples.remove(Older, func(Example) bool { return true })
	}
	c.markIfWanted()
}

// recheck starts the rechecks that are due.
func (r *runner) recheck(ctx context.Context, wg *sync.WaitGroup, slots chan struct{}) {
	for _, p := range r.parts {
		job := p.takeRecheck()
		if job == nil {
			continue
		}
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			began := time.Now()
			err := job.run(ctx, brokerLogs{r, p})
			if ctx.Err() == nil {
				p.recheckDone(job, time.Since(began), err)
				r.update(p)
			}
		})
	}
}

// brokerLogs reads the logs of a partition from the brokers.
type brokerLogs struct {
	*runner
	p *partition
}

func (l brokerLogs) scan(ctx context.Context, w sideID, from, to int64, fetchBytes int32, fn func(Print) bool) error {
	return l.runner.scan(ctx, l.p, w, from, to, fetchBytes, fn)
}

func (l brokerLogs) since(ctx context.Context, w sideID, timestamp int64) (int64, bool, error) {
	first, err := kafkaread.FirstSince(ctx, l.readers[w].conn.Client, l.p.name(w), timestamp)
	offset, found := first.Value()
	return offset, found, err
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

// inOrderTo says that the source records below one offset are on the target, in order, below another.
type inOrderTo struct{ source, target int64 }

// firstSkip is where the rule waits for a record that the Comparer has skipped.
type firstSkip struct {
	inOrderTo
	awaited      sum
	exists       bool
	mayBeRefuted bool // the rule may get further now
	checked      bool // a recheck has applied the rule
	atTail       bool // the rule's last match was the target's last record
}

// noteFirstSkip is called before the head is skipped.
func (c *Comparer) noteFirstSkip() {
	if d := &c.firstSkip; !d.exists && !c.faultsAreFinal && !c.done && c.head < c.src.len() {
		head := c.src.record(c.head)
		d.inOrderTo, d.awaited, d.exists, d.mayBeRefuted = inOrderTo{head.offset, c.classifiedTo}, head.sum, true, c.hasEarlierStart || c.sourceIsCompacted
	}
}

// matchInOrder applies the rule from a position on, to the source records below sourceEnd and the
// target records below targetEnd. Unless it finds them all, it returns the one that it waits for.
func matchInOrder(ctx context.Context, l logs, at inOrderTo, sourceEnd, targetEnd int64) (_ inOrderTo, awaited *Print, err error) {
	for most := 256; ; most = min(4*most, recheckBatch) {
		var due []Print
		err = l.scan(ctx, sourceSide, at.source, sourceEnd, searchBytes, func(r Print) bool {
			due = append(due, r)
			return len(due) == most
		})
		if err != nil || len(due) == 0 {
			return at, nil, err
		}
		err = l.scan(ctx, targetSide, at.target, targetEnd, searchBytes, func(t Print) bool {
			if t.sum == due[0].sum {
				at, due = inOrderTo{due[0].offset + 1, t.offset + 1}, due[1:]
			}
			return len(due) == 0
		})
		if len(due) > 0 {
			return at, new(due[0]), err
		}
	}
}

// orderCheck is the part of a recheck that applies the rule.
type orderCheck struct {
	firstSkip
	// earlierStart is as in [copyStart]. It stays only if the copy is complete from there.
	earlierStart int64
	// unconfirmed says that every skip may be due to equal records that are further apart than the window.
	unconfirmed bool
	// refutesSkips says that the rule refutes the skips.
	refutesSkips bool
}

func (r *recheck) checkOrder(ctx context.Context, l logs) error {
	x := r.order
	from, rival := inOrderTo{x.source, max(x.target, r.targetFrom)}, x.earlierStart
	x.mayBeRefuted, x.checked, x.earlierStart = false, true, unknownOffset
	if x.source < r.sourceStart {
		x.exists = false // the awaited record has expired
		return nil
	}
	at, awaited, err := matchInOrder(ctx, l, from, r.head, r.targetTo)
	if err != nil {
		return err
	}
	x.inOrderTo, x.refutesSkips = at, awaited == nil || x.unconfirmed && !r.confirmed && at != from
	if x.refutesSkips {
		return nil
	}
	x.awaited, x.target, x.atTail = awaited.sum, r.targetTo, at != from && at.target == r.targetTo
	if rival == unknownOffset || r.next < r.sourceStart || rival < r.targetStart {
		return nil
	}
	at, awaited, err = matchInOrder(ctx, l, inOrderTo{r.next, rival}, r.head, r.targetTo)
	if awaited == nil {
		x.inOrderTo, x.refutesSkips, x.earlierStart = at, true, rival
	}
	return err
}

// orderChecked records the result of an orderCheck, and reports whether the partition will be restarted.
func (p *partition) orderChecked(x *orderCheck) (restarts bool) {
	if !x.refutesSkips {
		p.cmp.firstSkip = x.firstSkip
		return false
	}
	again := p.learned
	again.inOrderTo = x.inOrderTo
	found := cmp.Or(p.learned.start, &copyStart{hasEqualRecords: p.Start.Guessed})
	again.start = &copyStart{Alignment: p.Start, earlierStart: unknownOffset, hasEqualRecords: found.hasEqualRecords, sharesTimestamp: found.sharesTimestamp, mayBeEarlierCopy: found.mayBeEarlierCopy}
	again.start.Target = p.firstRead // no copy that is needed has expired
	if x.earlierStart != unknownOffset {
		again.start.Target, again.start.Ambiguous, again.start.Guessed = x.earlierStart, found.hasEqualRecords, found.hasEqualRecords
	}
	p.restartWith = &again
	return true
}

// mayBeRepaired reports whether the target had records at the start of the run that may still
// complete the copy in spite of its faults.
func (p *partition) mayBeRepaired() bool {
	c := p.cmp
	unread := p.target.position < p.targetEndAtStart || c.queue.len() > 0 && c.queue.front().record.offset < p.targetEndAtStart
	return !c.faultsAreFinal && c.tally.early == 0 && (unread && !p.stopsAtLastRequired || p.restartWith != nil || c.firstSkip.mayBeRefuted && !c.firstSkip.checked)
}

// rewindNote says that a repair may be under way, if the target's last record continues one.
func (p *partition) rewindNote() string {
	if d := p.cmp.firstSkip; d.atTail && d.target == p.cmp.classifiedTo {
		return fmt.Sprintf("; if the copier was rewound, it has reached source offset %d, and the copy will be complete when it has caught up", d.source)
	}
	return ""
}

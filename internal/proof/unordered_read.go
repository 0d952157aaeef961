package proof

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// startRound sets the offsets up to which this round reads the logs of one cluster, and starts reading.
func (u *unordered) startRound(ctx context.Context, c *clusterReader) {
	logs := u.undecided(c.side)
	c.names = nil
	for _, l := range logs {
		c.names = append(c.names, l.Topic)
	}
	if _ = c.measure(ctx); ctx.Err() != nil { // each log gets its own reason
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, l := range logs {
		if l.unmeasured = c.whyUnmeasured(l.TopicPartition); l.unmeasured == nil {
			u.setRange(l, c.bounds(l.TopicPartition))
			u.read(l)
		}
	}
}

// awaitTransactions waits for the open transactions of the source partitions whose latest values do not agree yet.
// A copier that reads with read_uncommitted has written their records to the target, where they hide the committed
// values. The copier of a migration has the isolation level of the comparison.
func (u *unordered) awaitTransactions(ctx context.Context) {
	logs := collect.Without(u.undecided(sourceSide), func(l *logState) bool { return !l.group.latest || l.group.beginsWithCopier })
	if len(logs) == 0 || u.Source.Isolation != offsetmap.ReadCommitted {
		return
	}
	var partitions []offsetmap.TopicPartition
	for _, l := range logs {
		partitions = append(partitions, l.TopicPartition)
	}
	ranges, _ := kafkaread.Bounds(ctx, u.source.fetcher.Client, partitions...) // the round reports a log that cannot be measured
	hidden := map[offsetmap.TopicPartition]OffsetRun{}
	for tp, r := range ranges {
		hidden[tp] = HiddenIn(r, offsetmap.ReadCommitted)
	}
	AwaitStable(ctx, u.Source.Admin, hidden, u.Quiet)
}

func (u *unordered) setRange(l *logState, log bounds) {
	if known := max(l.at, l.end); log.end < known {
		// A new leader can report a lower end offset than its predecessor did, until it has caught up.
		l.unmeasured = fmt.Errorf("the log ends at offset %d, below offset %d, so it was truncated or recreated", log.end, known)
		if !l.measured || errors.Is(l.failing, kerr.OffsetOutOfRange) {
			l.fatal = l.unmeasured
			u.stopReading(l)
		}
		return
	}
	if !l.measured {
		l.existing = log.readable
	}
	l.measured = true
	l.unmeasured = nil
	l.readable = log.readable
	l.written = log.end
	l.skipsStart = l.skipsStart || l.from > log.start
	l.trimmed = log.start > 0
	if log.start <= l.at {
		return
	}
	u.stopReading(l)
	from, to := max(l.at, l.from), log.start
	if l.side == sourceSide {
		to = min(to, l.end) // offsets beyond the end are not required
	}
	l.noteRemoved(from, min(to, l.trusted)-from)
	l.expired += max(0, to-max(from, l.trusted))
	l.at = log.start
	l.failing = nil
}

// read starts a cursor for a log that has records to read in this round. The cursor's id tells its
// pieces from those that an earlier cursor of the log may still deliver.
func (u *unordered) read(l *logState) {
	if l.at >= l.readable {
		u.stopReading(l)
	} else if l.cursor == nil && l.fatal == nil {
		l.reads++
		l.failing = nil
		l.cursor = u.sides()[l.side].stream.Add(l.reads*len(u.logs)+int(l.index), l.TopicPartition)
		l.cursor.Start(l.at, l.readable)
		u.cursors++
	}
}

// logOf returns the log of a cursor's id.
func (u *unordered) logOf(id int) *logState { return u.logs[id%len(u.logs)] }

func (u *unordered) isCurrent(id int) bool {
	l := u.logOf(id)
	return l.cursor != nil && l.reads == id/len(u.logs)
}

func (u *unordered) stopReading(l *logState) {
	if l.cursor == nil {
		return
	}
	l.cursor.Close()
	l.cursor = nil
	if u.cursors--; u.cursors == 0 {
		kafkaread.Signal(u.idle)
	}
}

// awaitReads waits until the logs are read, and reports progress meanwhile. It waits no more than an
// Interval for those that are failing. The streams keep trying them.
func (u *unordered) awaitReads(ctx context.Context) error {
	tick := time.Tick(u.Interval)
	for patient := true; ctx.Err() == nil; {
		u.mu.Lock()
		reading := u.logs.any(func(l *logState) bool { return l.cursor != nil && (patient || l.failing == nil) })
		u.mu.Unlock()
		if !reading {
			break
		}
		select {
		case <-ctx.Done():
		case <-u.idle:
		case <-tick:
			patient = false
			u.progress()
		}
	}
	return ctx.Err()
}

// failed notes a stream's error. The next measurement explains an offset that is out of range.
func (u *unordered) failed(id int, err error, stopped bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.isCurrent(id) {
		return
	}
	l := u.logOf(id)
	if l.failing = err; !stopped {
		return
	}
	if u.stopReading(l); !errors.Is(err, kerr.OffsetOutOfRange) {
		l.fatal = err
	}
}

// taker returns a function that stores the pieces that one goroutine reads.
func (u *unordered) taker() func(int, *kafkaread.Piece) {
	var prints []Print
	return func(id int, piece *kafkaread.Piece) {
		l, stamps := u.logOf(id), Stamped
		if l.group.timed {
			stamps = Kept
		}
		prints = u.digester.digestAll(prints, piece.Records, stamps)
		u.mu.Lock()
		defer u.mu.Unlock()
		if !u.isCurrent(id) {
			return
		}
		u.take(l, fetched{prints: prints, next: piece.Next, markers: piece.Markers + piece.Aborted})
		if l.at >= l.readable || u.entries.err != nil {
			u.stopReading(l)
		}
	}
}

// take stores what was fetched, up to the end of the round. Aborted records count as markers.
func (u *unordered) take(l *logState, f fetched) {
	from, to := l.at, min(f.next, l.readable)
	if to <= from {
		return
	}
	// The markers that may be after the end of the round are not subtracted from the gaps before it.
	n := len(f.prints)
	for n > 0 && f.prints[n-1].offset >= to {
		n--
	}
	markers := max(0, f.markers-(f.next-to-int64(len(f.prints)-n)))
	first := max(from, l.from) // gaps before the span do not matter
	gaps, firstGap := to-first-markers, first
	for _, p := range f.prints[:n] {
		if p.offset == firstGap {
			firstGap++
		}
		if u.store(l, p); p.offset >= first {
			gaps--
		}
	}
	if l.topic.Compacted {
		l.noteRemoved(firstGap, gaps)
	}
	l.hasMarkers = l.hasMarkers || f.markers > 0
	l.at = to
	l.failing = nil
	u.caughtUp = u.caughtUp || from < l.existing
}

// noteRemoved records that compaction has removed n offsets, none of them below first.
func (l *logState) noteRemoved(first, n int64) {
	if l.removed == 0 {
		l.firstRemoved = first
	}
	l.removed += max(0, n)
}

// store files a record by its digest, and also by its key if latest values are compared.
func (u *unordered) store(l *logState, p Print) {
	g := l.group
	byKey := g.latest && p.parts.key != null
	e := entry{sum: p.sum, offset: p.offset, time: p.parts.time, log: l.index}
	// The proof of a migration does not rely on the order of timestamps, because its failure advises a rollback.
	if g.timed && !g.beginsWithCopier {
		l.date(&e, p.parts.time)
	}
	if byKey {
		keyed := e
		keyed.key = p.parts.key
		keyed.tombstone = p.parts.value == null
		u.entries.add(keyed)
	}
	if g.latest && p.offset < l.from {
		return
	}
	if l.records++; l.records == 1 {
		l.first = p.offset
	}
	if p.parts.time < 0 && g.timed && l.side == sourceSide && u.StampsUntimed {
		g.metUntimed = true
	}
	e.superseded = byKey
	u.entries.add(e)
}

// date compares the timestamp of a log's next record with the earlier ones. The record is backdated if
// one of those is newer. It is dated if it is newer than all of them, or than all up to the end of the last
// gap. While timestamps rise with the offsets, a dated record equals none that was removed before its predecessor.
func (l *logState) date(e *entry, timestamp int64) {
	if e.offset > l.undated {
		l.newestRemoved = max(l.newest, timestamp)
	}
	e.backdated = timestamp < l.newest
	e.dated = !e.backdated && timestamp > min(l.newest, l.newestRemoved)
	l.newest = max(l.newest, timestamp)
	l.undated = e.offset + 1
}

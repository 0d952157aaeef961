package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// startStreams connects to both clusters.
func (u *unordered) startStreams(ctx context.Context) (stop func(), err error) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	var conns []Connection
	stop = func() {
		cancel()
		wg.Wait()
		for _, conn := range conns {
			conn.close()
		}
	}
	for w, c := range u.clusters {
		r, err := openReader(sideID(w), c, u.pace, u.Interval, u.taker, u.failed)
		if err != nil {
			stop()
			return nil, err
		}
		conns, u.streams[w] = append(conns, r.conn), r.stream
		wg.Go(func() { r.stream.Run(ctx) })
	}
	return stop, nil
}

// measure sets the offsets up to which this round reads the logs of one side, and starts reading.
func (u *unordered) measure(ctx context.Context, w sideID) {
	logs := u.undecided(w)
	names := make([]string, len(logs))
	for i, l := range logs {
		names[i] = l.Topic
	}
	ranges, err := u.clusters[w].measure(ctx, topicNames(names))
	if ctx.Err() != nil {
		return
	}
	unmeasured, partly := errors.AsType[*kafkaread.UnmeasuredError](err)
	if partly {
		err = nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, l := range logs {
		r := ranges[l.TopicPartition]
		if r.Start.IsNone() || r.End.IsNone() || r.Stable.IsNone() {
			l.unmeasured = cmp.Or(err, unmeasured.Reason(l.TopicPartition), errNoPartition)
			continue
		}
		u.setRange(l, r)
		u.read(l)
	}
}

func (u *unordered) setRange(l *logState, r offsetmap.Range) {
	start, _ := r.Start.Value()
	written, _ := r.End.Value()
	if known := max(l.at, l.end); written < known {
		// A new leader can report a lower end offset than its predecessor did, until it has caught up.
		l.unmeasured = fmt.Errorf("the log ends at offset %d, below offset %d, so it was truncated or recreated", written, known)
		if !l.measured || errors.Is(l.failing, kerr.OffsetOutOfRange) {
			l.fatal = l.unmeasured
			u.stopReading(l)
		}
		return
	}
	l.readable, _ = readable(r, u.clusters[l.side].Isolation)
	if !l.measured {
		l.existing = l.readable
	}
	l.written, l.measured, l.unmeasured = written, true, nil
	l.skipsStart, l.trimmed = l.skipsStart || l.from > start, start > 0
	if start <= l.at {
		return
	}
	u.stopReading(l)
	from, to := max(l.at, l.from), start
	if l.side == sourceSide {
		to = min(start, l.end) // offsets beyond the end are not required
	}
	l.noteRemoved(from, min(to, l.trusted)-from)
	l.expired += max(0, to-max(from, l.trusted))
	l.at, l.failing = start, nil
}

// read starts a cursor for a log that has records to read in this round. The cursor's id tells its
// pieces from those that an earlier cursor of the log may still deliver.
func (u *unordered) read(l *logState) {
	if l.at >= l.readable {
		u.stopReading(l)
	} else if l.cursor == nil && l.fatal == nil {
		l.reads, l.failing = l.reads+1, nil
		l.cursor = u.streams[l.side].Add(l.reads*len(u.logs)+int(l.index), l.TopicPartition)
		l.cursor.Expect(l.readable)
		l.cursor.Start(l.at)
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
		select {
		case u.idle <- struct{}{}:
		default:
		}
	}
}

// awaitReads waits until the logs are read, and reports progress meanwhile. It waits no more than an
// Interval for those that are failing. The streams keep trying them.
func (u *unordered) awaitReads(ctx context.Context) error {
	tick := time.NewTicker(u.Interval)
	defer tick.Stop()
	for patient := true; ctx.Err() == nil; {
		u.mu.Lock()
		reading := slices.ContainsFunc(u.logs, func(l *logState) bool { return l.cursor != nil && (patient || l.failing == nil) })
		u.mu.Unlock()
		if !reading {
			break
		}
		select {
		case <-ctx.Done():
		case <-u.idle:
		case <-tick.C:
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
		prints = slices.Grow(prints[:0], len(piece.Records))[:len(piece.Records)]
		for i := range piece.Records {
			u.digester.digest(&prints[i], &piece.Records[i], stamps)
		}
		u.mu.Lock()
		defer u.mu.Unlock()
		if !u.isCurrent(id) {
			return
		}
		if u.take(l, fetched{prints: prints, next: piece.Next, markers: piece.Markers + piece.Aborted}); l.at >= l.readable || u.unstored != nil {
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
	l.at, l.failing, u.caughtUp = to, nil, u.caughtUp || from < l.existing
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
	byKey, early := g.latest && p.parts.key != null, g.timed && u.Since != 0 && p.parts.time < u.Since
	if byKey && u.unstored == nil {
		u.unstored = u.entries.add(entry{sum: p.sum, key: p.parts.key, offset: p.offset, log: l.index, tombstone: p.parts.value == null, early: early})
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
	if u.unstored == nil {
		u.unstored = u.entries.add(entry{sum: p.sum, offset: p.offset, log: l.index, superseded: byKey, early: early})
	}
}

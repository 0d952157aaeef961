package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Group is a set of source partitions whose records may be in any of a set of target partitions.
type Group struct {
	// Source spans end at a fixed offset. The To of a Target span is ignored.
	Source, Target []Span
	// Latest compares only the latest record of each key, and makes Counts.Source count keys.
	// The target may also have a later record of the key, and a tombstone equals an absent key.
	// Without Latest, and for records without a key, each source record needs its own copy.
	Latest bool
}

// RunUnordered compares groups of partitions without regard to the order of their records,
// and returns a report for each source span. Of the options, it uses the clusters, Ignore,
// OtherWriters, Quiet, Interval, BytesPerSecond, Examples and Progress. If Target.Topics says
// that timestamps are not compared, it also reads the source records before each span.
//
// It reads both sides in rounds until nothing is pending, or until nothing has improved for
// Quiet. Only then is a record missing, and only if a later record of its source partition
// is on the target. Digests that do not fit in memory are kept in a temporary file.
//
// An error that wraps ctx's error comes with the report so far. A problem with one partition
// is in the reports of its group.
func RunUnordered(ctx context.Context, o Options, groups []Group) (Report, error) {
	u, err := newUnordered(o, groups)
	if err != nil {
		return Report{}, fmt.Errorf("proof options: %w", err)
	}
	defer u.entries.close()
	for w, c := range u.clusters {
		if u.sides[w], err = openTail(ctx, sideID(w), c, u.pace, u.topics(sideID(w))); err != nil {
			break
		}
		defer u.sides[w].conn.close()
	}
	if err == nil {
		err = u.run(ctx)
	}
	switch {
	case err == nil:
		return u.report(), nil
	case ctx.Err() != nil:
		return u.report(), fmt.Errorf("proof was interrupted: %w", ctx.Err())
	}
	return Report{}, err
}

// unordered is one call of RunUnordered.
type unordered struct {
	Options
	clusters [2]Cluster
	sides    [2]*tailSide
	groups   []*groupState
	logs     []*logState
	digester *Digester
	pace     *pace

	mu      sync.Mutex // guards entries while the logs are read
	entries *spill
}

type groupState struct {
	logs    [2][]*logState
	latest  bool
	timed   bool // timestamps are compared
	settled bool // every log is read to its end, and no old transaction hides a copy
	decided bool
	// The best values so far. Only an improvement on them prolongs the wait.
	arrived, copied, orphans int64
}

func (g *groupState) any(w sideID, is func(*logState) bool) bool {
	return slices.ContainsFunc(g.logs[w], is)
}

// logState is one partition of either side.
type logState struct {
	Span
	side  sideID
	index uint32
	group *groupState
	peer  *logState // the partition of the other side that shares a report with this one

	from     int64        // the start of the span
	end      int64        // the fixed end of a source partition
	at       atomic.Int64 // the next offset to read
	readable int64        // the end of the current round
	written  int64        // the high watermark of the current round
	awaited  int64        // the high watermark at the last improvement
	err      error

	records, first        int64 // how many were read, and the offset of the first
	skipsStart            bool  // the span begins above the log start
	expired               int64 // offsets that retention removed before they were read
	removed, firstRemoved int64 // offsets that compaction removed

	found findings
}

func (l *logState) partial() bool    { return l.skipsStart }
func (l *logState) hasExpired() bool { return l.expired > 0 || l.found.beginsLate }
func (l *logState) compacted() bool  { return l.removed > 0 }
func (l *logState) hidden() bool     { return l.at.Load() < l.awaited }
func (l *logState) unread() int64    { return max(0, l.end-max(l.from, l.at.Load())) }

func newUnordered(o Options, groups []Group) (*unordered, error) {
	o.setDefaults()
	u := &unordered{Options: o, digester: NewDigester(o.Ignore), pace: newPace(o.BytesPerSecond), entries: &spill{limit: spillEntries}}
	u.clusters[sourceSide], u.clusters[targetSide] = o.Source, o.Target
	if len(groups) == 0 {
		return nil, errors.New("no partitions")
	}
	for _, group := range groups {
		g := &groupState{latest: group.Latest}
		for w, spans := range [2][]Span{sourceSide: group.Source, targetSide: group.Target} {
			if len(spans) == 0 {
				return nil, fmt.Errorf("a group has no %s partition", sideID(w))
			}
			for _, s := range spans {
				l := &logState{Span: s, side: sideID(w), index: uint32(len(u.logs)), group: g}
				from, known := s.From.Value()
				l.from = from
				if known && l.side == sourceSide {
					l.end, known = s.To.Value()
					if !g.latest && len(group.Target) > 0 && o.Target.Topics[group.Target[0].Topic].Timestamps == Stamped {
						from = 0 // see match.earlier
					}
				}
				l.at.Store(from)
				if !known {
					return nil, fmt.Errorf("%s %s: no start or end offset", l.side, s.TopicPartition)
				}
				g.logs[w], u.logs = append(g.logs[w], l), append(u.logs, l)
			}
		}
		for w, logs := range g.logs {
			for i, l := range logs {
				l.peer = g.logs[1-w][i%len(g.logs[1-w])]
			}
		}
		u.groups = append(u.groups, g)
	}
	return u, nil
}

// undecided returns the logs of one side that are still read.
func (u *unordered) undecided(w sideID) []*logState {
	return slices.DeleteFunc(slices.Clone(u.logs), func(l *logState) bool { return l.side != w || l.group.decided })
}

func (u *unordered) topics(w sideID) []string {
	var names []string
	for _, l := range u.undecided(w) {
		names = append(names, l.Topic)
	}
	return topicNames(names)
}

func (u *unordered) run(ctx context.Context) error {
	var improvedAt time.Time
	for {
		began, stored := time.Now(), u.entries.entries
		// In this order, every copy that is read has its original below the source's end.
		u.measure(ctx, targetSide)
		u.measure(ctx, sourceSide)
		if err := u.readAll(ctx); err != nil {
			return err
		}
		if u.entries.entries > stored {
			if err := u.compare(ctx, false); err != nil {
				return err
			}
		}
		if u.decide() || improvedAt.IsZero() {
			improvedAt = time.Now()
			for _, l := range u.undecided(targetSide) {
				l.awaited = l.written
			}
		}
		done := len(u.undecided(sourceSide)) == 0
		if !done && u.Quiet > 0 && began.Sub(improvedAt) >= u.Quiet {
			if err := u.finish(ctx); err != nil {
				return err
			}
			done = true
		}
		if u.progress(); done {
			return nil
		}
		if err := ctxtime.Sleep(ctx, u.Interval); err != nil {
			return err
		}
	}
}

// measure sets the offsets between which this round reads the logs of one side.
func (u *unordered) measure(ctx context.Context, w sideID) {
	ranges, err := u.clusters[w].measure(ctx, u.topics(w))
	if ctx.Err() != nil {
		return
	}
	unmeasured, _ := errors.AsType[*kafkaread.UnmeasuredError](err)
	for _, l := range u.undecided(w) {
		r, at := ranges[l.TopicPartition], l.at.Load()
		start, _ := r.Start.Value()
		l.written, _ = r.End.Value()
		l.readable, l.err = l.written, nil
		if u.clusters[w].Isolation == offsetmap.ReadCommitted {
			l.readable, _ = r.Stable.Value()
		}
		switch {
		case r.Start.IsNone() || r.End.IsNone() || r.Stable.IsNone():
			l.err = cmp.Or(unmeasured.Reason(l.TopicPartition), errNoPartition)
		case l.written < max(at, l.end):
			l.err = fmt.Errorf("the log ends at offset %d, below offset %d, so it was truncated or recreated", l.written, max(at, l.end))
		case start > at:
			to := start
			if w == sourceSide {
				to = min(start, l.end) // offsets beyond the end are not required
			}
			l.expired += max(0, to-max(at, l.from))
			l.at.Store(start)
		}
		l.skipsStart = l.skipsStart || l.From.Compare(r.Start) > 0
	}
}

// The readers of a round and the size of their fetches bound the memory for records.
const (
	unorderedReaders = 16
	unorderedFetch   = 512 << 10
)

// readAll reads the new records of the undecided groups, and reports progress meanwhile.
func (u *unordered) readAll(ctx context.Context) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var logs []*logState
	for _, g := range u.groups {
		if !g.decided && g.failure() == nil {
			logs = append(logs, slices.Concat(g.logs[:]...)...)
		}
	}
	logs = slices.DeleteFunc(logs, func(l *logState) bool { return l.at.Load() >= l.readable })
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		parallel.Each(len(logs), unorderedReaders, func(i int) { u.read(ctx, logs[i], stop) })
	}()
	for {
		select {
		case <-finished:
			return context.Cause(ctx)
		case <-time.After(u.Interval):
			u.progress()
		}
	}
}

// read stores the entries of one log. It calls fail if they cannot be stored.
func (u *unordered) read(ctx context.Context, l *logState, fail func(error)) {
	side, digester := u.sides[l.side], u.digester.Clone()
	stamps := u.sides[targetSide].topics[l.group.logs[targetSide][0].Topic].Timestamps
	var batch []entry
	next := l.at.Load()
	store := func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		for i := 0; i < len(batch) && ctx.Err() == nil; i++ {
			if err := u.entries.add(batch[i]); err != nil {
				fail(err)
			}
		}
		batch = batch[:0]
		l.at.Store(next)
	}
	reading := kafkaread.Reading{
		Isolation: side.isolation, Compacted: side.topics[l.Topic].Compacted, Bytes: unorderedFetch,
		Ahead: func() error {
			store()
			u.pace.wait(ctx)
			return ctx.Err()
		},
	}
	if u.BytesPerSecond > 0 {
		reading.Bytes = int32(min(max(u.BytesPerSecond/unorderedReaders, minFetch), unorderedFetch))
	}
	reach := func(offset int64) {
		if reading.Compacted {
			l.noteRemoved(next, offset)
		}
		next = offset + 1
	}
	if reading.Compacted {
		reading.Skipped = reach
	}
	var timed bool
	at, err := side.fetcher.Read(ctx, l.TopicPartition, next, l.readable, reading, func(r *kgo.Record) bool {
		reach(r.Offset)
		p := digester.Print(r, stamps)
		batch, timed = l.appendEntries(batch, p), p.parts.time != untimed
		return true
	})
	reach(at)
	next = at
	if store(); ctx.Err() == nil {
		l.err = err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	l.group.timed = l.group.timed || timed
}

// noteRemoved records that compaction has removed the offsets [from, to).
func (l *logState) noteRemoved(from, to int64) {
	if l.removed == 0 {
		l.firstRemoved = from
	}
	l.removed += max(0, to-from)
}

// appendEntries files a record by its digest, and also by its key if latest values are compared.
func (l *logState) appendEntries(to []entry, p Print) []entry {
	l.records++
	if l.records == 1 {
		l.first = p.offset
	}
	byKey := l.group.latest && p.parts.key != null
	if byKey {
		to = append(to, entry{sum: p.sum, key: p.parts.key, offset: p.offset, log: l.index, tombstone: p.parts.value == null})
	}
	return append(to, entry{sum: p.sum, offset: p.offset, log: l.index, superseded: byKey})
}

// failure returns the first error of the group's logs in this round.
func (g *groupState) failure() error {
	for _, l := range slices.Concat(g.logs[:]...) {
		if l.err != nil {
			return fmt.Errorf("%s %s: %w", l.side, l.TopicPartition, l.err)
		}
	}
	return nil
}

// decide ends the groups that have nothing to wait for, and reports whether any has improved.
func (u *unordered) decide() (improved bool) {
	for _, g := range u.groups {
		if g.decided {
			continue
		}
		var arrived, copied, orphans, open int64
		for _, l := range g.logs[sourceSide] {
			arrived, copied, orphans = arrived+l.found.arrived, copied+l.found.Copied, orphans+l.found.orphans
			open += l.found.Pending + l.found.orphans + l.unread()
		}
		if arrived > g.arrived || copied > g.copied || orphans < g.orphans {
			improved = true
			g.arrived, g.copied, g.orphans = max(arrived, g.arrived), max(copied, g.copied), orphans
		}
		// The Fetcher has already retried. Only retention that overtook a read needs another round.
		err := g.failure()
		g.decided = err == nil && open == 0 || err != nil && !errors.Is(err, kerr.OffsetOutOfRange)
	}
	return improved
}

// finish decides the remaining groups, once waiting no longer helps.
func (u *unordered) finish(ctx context.Context) error {
	for _, g := range u.groups {
		g.settled = g.failure() == nil && !g.any(targetSide, (*logState).hidden)
	}
	if err := u.compare(ctx, true); err != nil {
		return err
	}
	for _, g := range u.groups {
		g.decided = true
	}
	return nil
}

func (u *unordered) progress() {
	if u.Progress == nil {
		return
	}
	var p Progress
	for _, g := range u.groups {
		for _, l := range g.logs[sourceSide] {
			p.Partitions++
			p.Counts, p.Unread = p.Counts.Plus(l.found.Counts), p.Unread+l.unread()
			if g.decided {
				p.Decided++
			}
		}
	}
	p.Lag = p.Counts.Pending
	u.Progress(p)
}

func (u *unordered) report() Report {
	var parts []PartitionReport
	for _, g := range u.groups {
		records, err := map[*logState]int64{}, g.failure()
		for _, l := range g.logs[targetSide] {
			records[l.peer] += l.records
		}
		orphans := g.any(sourceSide, func(l *logState) bool { return l.found.orphans > 0 })
		for _, l := range g.logs[sourceSide] {
			f := &l.found
			p := PartitionReport{
				Source: l.TopicPartition, Target: l.peer.TopicPartition, Next: l.From, End: l.To, TargetEnd: l.peer.From,
				SourceRead: place(l.at.Load()), TargetRead: place(l.peer.at.Load()), SourceExpired: l.expired,
				Moved: f.arrived > 0, Lag: f.Pending, Unread: l.unread(), Counts: f.Counts, Missing: f.missingRuns(),
			}
			p.Counts.Target = records[l]
			if len(f.waits) > 0 {
				p.Waits = place(f.waits[0])
			}
			for _, fault := range faultOrder {
				p.Examples = append(p.Examples, f.examples[fault]...)
			}
			p.Outcome, p.Reason = l.outcome(err, orphans)
			parts = append(parts, p)
		}
	}
	slices.SortFunc(parts, func(a, b PartitionReport) int { return a.Source.Compare(b.Source) })
	return Conclude(parts)
}

// outcome judges a source partition. The arguments describe its whole group.
func (l *logState) outcome(err error, orphans bool) (PartitionOutcome, string) {
	f, g, unit := &l.found, l.group, "record"
	if g.latest {
		unit = "key"
	}
	switch {
	case f.Faults() > 0:
		return PartitionFailed, f.faults()
	case err != nil:
		return PartitionUnread, err.Error()
	case !g.decided:
		return PartitionPending, "the comparison ended before the partition was decided"
	case f.Pending > 0 && g.any(targetSide, (*logState).hidden):
		return PartitionHidden, english.Phrase(f.Pending, unit+" is", unit+"s are") + " pending, and an open transaction on the target hides later records"
	case f.Pending > 0:
		return PartitionPending, fmt.Sprintf("the target is behind by %s, from source offset %d; no later record shows whether this is lag or loss", english.Count(f.Pending, unit), f.waits[0])
	case l.unread() > 0:
		return PartitionPending, fmt.Sprintf("an open transaction on the source hides %s", english.Count(l.unread(), "offset"))
	case l.expired > 0:
		return PartitionUnprovable, expiredReason(l.expired)
	case f.ambiguous && g.latest:
		return PartitionUnprovable, "a key is in several partitions of one cluster, so it has no defined latest value"
	case f.equalsEarlier:
		return PartitionUnprovable, "the source has equal records before and after the start of the comparison, and without timestamps their copies cannot be told apart"
	case f.Unprovable > 0:
		return PartitionUnprovable, "the target lacks " + english.Count(f.Unprovable, unit) + ", which retention, compaction or another writer may have removed"
	case f.ambiguous:
		return PartitionUnprovable, "several partitions have equal records, and the target has too few copies of them"
	case orphans:
		return PartitionUnprovable, "the target has values for keys that the source does not have, so a tombstone may be lost"
	case f.Source == 0:
		return PartitionNothingToCopy, ""
	}
	return PartitionProven, ""
}

package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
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
// is on the target. The latest values of a single pair of partitions need no such wait, because
// their order is kept. A log that cannot be read is tried again for as long. Digests that do not
// fit in memory are kept in a temporary file.
//
// An error that wraps ctx's error comes with the report so far. A problem with one partition
// is in the reports of its group.
func RunUnordered(ctx context.Context, o Options, groups []Group) (Report, error) {
	for w, c := range []*Cluster{sourceSide: &o.Source, targetSide: &o.Target} {
		var names []string
		for _, g := range groups {
			for _, s := range g.spans()[w] {
				names = append(names, s.Topic)
			}
		}
		var err error
		if c.Topics, err = describe(ctx, sideID(w), *c, topicNames(names)); err != nil {
			return Report{}, err
		}
	}
	u, err := newUnordered(o, groups)
	if err != nil {
		return Report{}, fmt.Errorf("proof options: %w", err)
	}
	switch err = u.run(ctx); {
	case err == nil:
		return u.report(), nil
	case ctx.Err() != nil:
		return u.report(), fmt.Errorf("the comparison was stopped: %w", ctx.Err())
	}
	return Report{}, err
}

func (g Group) spans() [2][]Span { return [2][]Span{sourceSide: g.Source, targetSide: g.Target} }

// unordered is one call of RunUnordered.
type unordered struct {
	Options
	clusters [2]Cluster
	streams  [2]*kafkaread.Stream
	groups   []*groupState
	logs     []*logState
	digester *Digester
	pace     *pace
	// patience, if it is not zero, limits the wait after the first round. Unlike Quiet, it leaves
	// the remaining groups undecided.
	patience time.Duration
	idle     chan struct{} // signals that no log is being read

	// mu guards the fields below, and the groups and logs, while the streams run.
	mu                  sync.Mutex
	entries             *spill
	unstored            error     // why entries could not be stored
	cursors             int       // how many logs are being read
	caughtUp            bool      // records that existed at the start were read in this round
	compared            int       // the number of entries at the last pass
	compareAgain        bool      // another pass can use the witnesses of the last, or a source that is now read
	firstAt, improvedAt time.Time // the ends of the first round, and of the last that improved anything
}

type groupState struct {
	logs         [2][]*logState
	latest       bool
	timed        bool // timestamps are compared
	otherWriters bool
	// beginsWithCopier says that the target's span has only what was written since the copier began at the source's.
	beginsWithCopier bool
	// wholeTarget says that the target is also read before its span, for the values that keys have there.
	wholeTarget bool
	// wholeSource says that the source is too, for the keys that it has.
	wholeSource bool
	began       time.Time
	replayed    bool // the target has duplicates of records that the source does not have

	// These end an aligned group early, so that it is compared again with other settings.
	metUntimed, needsWholeTarget bool

	mayFindFaults bool // the pass may find faults: every log is read, and no old transaction hides a copy
	sourceIsRead  bool
	decided       bool
	onlyOrphans   bool // the previous round left nothing else open
	// The best values so far. Only an improvement on them prolongs the wait.
	arrived, copied, orphans int64
}

// keepsOrder reports whether no copy can arrive after that of a later record, except in a replay.
func (g *groupState) keepsOrder() bool {
	return g.latest && len(g.logs[sourceSide]) == 1 && len(g.logs[targetSide]) == 1
}

// mayHaveEarlierValues reports whether a part of the target that is not read may have a key's value.
func (g *groupState) mayHaveEarlierValues() bool {
	return !g.wholeTarget && g.anyLog(targetSide, (*logState).beginsAboveLogStart)
}

// mayLoseTombstones reports whether a key that only the target has may be due to a lost tombstone,
// which the source has purged since.
func (g *groupState) mayLoseTombstones() bool {
	if g.beginsWithCopier {
		return g.anyLog(sourceSide, (*logState).wasCleaned)
	}
	return !g.otherWriters && !g.anyLog(sourceSide, (*logState).beginsAboveLogStart)
}

func (g *groupState) anyLog(w sideID, is func(*logState) bool) bool {
	return slices.ContainsFunc(g.logs[w], is)
}

// logState is one partition of either side.
type logState struct {
	Span
	side  sideID
	index uint32
	group *groupState
	peer  *logState // the partition of the other side that shares a report with this one

	topic Topic

	from     int64 // the start of the span
	end      int64 // the fixed end of a source partition
	trusted  int64 // an earlier comparison has proven the source records below this offset
	at       int64 // the next offset to read
	readable int64 // the end of the current round
	existing int64 // the end of the first round
	written  int64 // the high watermark of the current round
	awaited  int64 // the high watermark at the last improvement

	cursor                     *kafkaread.Cursor // nil while the log is not being read
	reads                      int               // how many cursors it has had
	measured                   bool
	unmeasured, failing, fatal error // only the last is permanent

	records, first        int64 // how many were read, and the offset of the first
	trimmed               bool  // the log starts above offset 0
	skipsStart            bool  // the span begins above the log start
	expired               int64 // offsets that retention removed before they were read
	removed, firstRemoved int64 // offsets that compaction removed

	found findings
}

func (l *logState) beginsAboveLogStart() bool { return l.skipsStart }
func (l *logState) hasExpired() bool          { return l.expired > 0 || l.found.beginsLate }
func (l *logState) wasCleaned() bool          { return l.removed > 0 }
func (l *logState) isHidden() bool            { return l.at < l.awaited }
func (l *logState) unread() int64             { return max(0, l.end-max(l.from, l.at)) }

func newUnordered(o Options, groups []Group) (*unordered, error) {
	o.setDefaults()
	u := &unordered{Options: o, digester: NewDigester(o.Ignore), pace: newPace(o.BytesPerSecond), entries: &spill{limit: spillEntries}, idle: make(chan struct{}, 1)}
	u.clusters[sourceSide], u.clusters[targetSide] = o.Source, o.Target
	if len(groups) == 0 {
		return nil, errors.New("no partitions")
	}
	for _, group := range groups {
		g := &groupState{latest: group.Latest, otherWriters: o.OtherWriters, began: time.Now()}
		for w, spans := range group.spans() {
			if len(spans) == 0 {
				return nil, fmt.Errorf("a group has no %s partition", sideID(w))
			}
			for _, s := range spans {
				l := &logState{Span: s, side: sideID(w), index: uint32(len(u.logs)), group: g, topic: u.clusters[w].Topics[s.Topic]}
				from, known := s.From.Value()
				l.from = from
				if known && l.side == sourceSide {
					l.end, known = s.To.Value()
					if !g.latest && len(group.Target) > 0 && o.Target.Topics[group.Target[0].Topic].Timestamps == Stamped {
						from = 0 // see match.earlier
					}
				}
				l.at = from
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
		g.timed = g.logs[targetSide][0].topic.Timestamps == Kept
		u.groups = append(u.groups, g)
	}
	return u, nil
}

// undecided returns the logs of one side that are still read.
func (u *unordered) undecided(w sideID) []*logState {
	return slices.DeleteFunc(slices.Clone(u.logs), func(l *logState) bool { return l.side != w || l.group.decided })
}

func (u *unordered) run(ctx context.Context) error {
	defer u.entries.close()
	stop, err := u.startStreams(ctx)
	if err != nil {
		return err
	}
	defer stop()
	for round := 0; ; round++ {
		began := time.Now()
		// In this order, every copy that is read has its original below the source's end.
		u.measure(ctx, targetSide)
		u.measure(ctx, sourceSide)
		if err := u.awaitReads(ctx); err != nil {
			return err
		}
		err := u.judge(ctx)
		// endsWait calls the caller, who may read from the clusters, so it runs without the lock.
		if err == nil && len(u.undecided(sourceSide)) > 0 && u.endsWait(began.Sub(u.improvedAt)) {
			err = u.finish(ctx)
		}
		if err != nil {
			return err
		}
		u.progress()
		switch open := u.undecided(sourceSide); {
		case len(open) == 0, u.patience > 0 && began.Sub(u.firstAt) >= u.patience:
			return nil
		case round == 0 && slices.ContainsFunc(open, func(l *logState) bool { return l.group.keepsOrder() }):
			continue // the second round can confirm a fault
		}
		if err := ctxtime.Sleep(ctx, u.Interval); err != nil {
			return err
		}
	}
}

// judge decides the groups that the round has completed.
func (u *unordered) judge(ctx context.Context) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.unstored != nil {
		return u.unstored
	}
	grown := u.entries.entries > u.compared
	if grown || u.compareAgain {
		if err := u.compare(ctx, false); err != nil {
			return err
		}
	}
	improved := u.decide() || u.caughtUp
	u.compared, u.caughtUp = u.entries.entries, false
	u.compareAgain = slices.ContainsFunc(u.groups, func(g *groupState) bool {
		return !g.decided && (!g.sourceIsRead || g.keepsOrder() && (grown || !g.mayFindFaults))
	})
	if u.firstAt.IsZero() {
		u.firstAt, improved = time.Now(), true
	}
	if improved {
		u.improvedAt = time.Now()
		for _, l := range u.undecided(targetSide) {
			l.awaited = l.written
		}
	}
	return nil
}

// failure returns the first error of the group's logs, preferring a permanent one.
func (g *groupState) failure() (permanent bool, err error) {
	for _, l := range slices.Concat(g.logs[:]...) {
		if l.fatal != nil {
			return true, fmt.Errorf("%s %s: %w", l.side, l.TopicPartition, l.fatal)
		}
		if passing := cmp.Or(l.failing, l.unmeasured); passing != nil && err == nil {
			err = fmt.Errorf("%s %s: %w", l.side, l.TopicPartition, passing)
		}
	}
	return false, err
}

// isRead reports whether every log was measured in this round, and read up to there.
func (g *groupState) isRead() bool {
	return !g.anyLog(sourceSide, (*logState).isUnread) && !g.anyLog(targetSide, (*logState).isUnread)
}

func (l *logState) isUnread() bool { return l.at < l.readable || l.unmeasured != nil || l.fatal != nil }

// decide ends the groups that have nothing to wait for, and reports whether any has improved.
func (u *unordered) decide() (improved bool) {
	for _, g := range u.groups {
		if g.decided {
			continue
		}
		var arrived, copied, orphans, open int64
		changing := false
		for _, l := range g.logs[sourceSide] {
			f := &l.found
			arrived, copied, orphans = arrived+f.arrived, copied+f.Copied, orphans+f.orphans
			open, changing = open+f.Pending+l.unread(), changing || f.orphanIsRewritten
			g.needsWholeTarget = g.beginsWithCopier && len(f.purged) > 0 && len(f.witnesses) > 0 && f.witnesses[0].offset > f.purged[0]
		}
		if arrived > g.arrived || copied > g.copied || orphans < g.orphans {
			improved = true
			g.arrived, g.copied, g.orphans = max(arrived, g.arrived), max(copied, g.copied), orphans
		}
		// A key can seem to be an orphan for one round, if the source was cleaned while it was read.
		complete := open == 0 && g.isRead()
		lasting := g.onlyOrphans && !changing && g.keepsOrder()
		g.onlyOrphans = complete && !changing
		if broken, _ := g.failure(); broken || g.metUntimed || g.needsWholeTarget || complete && (orphans == 0 || lasting) {
			u.end(g)
		}
	}
	return improved
}

func (u *unordered) end(g *groupState) {
	g.decided = true
	for _, l := range slices.Concat(g.logs[:]...) {
		u.stopReading(l)
	}
}

// finish decides the remaining groups, once waiting no longer helps.
func (u *unordered) finish(ctx context.Context) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if err := u.compare(ctx, true); err != nil {
		return err
	}
	for _, g := range u.groups {
		u.end(g)
	}
	return nil
}

func (u *unordered) progress() {
	if u.Progress == nil {
		return
	}
	var p Progress
	u.mu.Lock()
	for _, g := range u.groups {
		for _, l := range g.logs[sourceSide] {
			p.Partitions++
			p.Counts, p.Unread = p.Counts.Plus(l.found.Counts), p.Unread+l.unread()
			if g.decided {
				p.Decided++
			}
		}
	}
	u.mu.Unlock()
	p.Lag = p.Counts.Pending
	u.Progress(p)
}

func (u *unordered) report() Report {
	var parts []PartitionReport
	for _, g := range u.groups {
		for i, p := range g.reports() {
			l := g.logs[sourceSide][i]
			p.nameCompactedTarget(l.topic.Compacted, l.peer.topic.Compacted, g.latest)
			parts = append(parts, p)
		}
	}
	slices.SortFunc(parts, func(a, b PartitionReport) int { return a.Source.Compare(b.Source) })
	return Conclude(parts)
}

// reports returns a report for each source span.
func (g *groupState) reports() (parts []PartitionReport) {
	records := map[*logState]int64{}
	for _, l := range g.logs[targetSide] {
		records[l.peer] += l.records
	}
	var err error
	if !g.isRead() {
		_, err = g.failure()
	}
	orphans := g.anyLog(sourceSide, func(l *logState) bool { return l.found.orphans > 0 })
	for _, l := range g.logs[sourceSide] {
		f := &l.found
		p := PartitionReport{
			Source: l.TopicPartition, Target: l.peer.TopicPartition, Next: l.From, End: l.To, TargetEnd: l.peer.From,
			SourceRead: nextOffset(l.at), TargetRead: nextOffset(l.peer.at), SourceExpired: l.expired, Compacted: l.wasCleaned(),
			Moved: f.arrived > 0, Lag: f.Pending, Unread: l.unread(), Counts: f.Counts, Missing: f.missingRuns(),
		}
		p.Counts.Target, p.Counts.Repeated = records[l], l.duplicates()
		if g.beginsWithCopier && !l.wasCleaned() {
			p.Counts.Foreign = max(f.Foreign, f.unmatched) // records instead of keys
		}
		if len(f.awaited) > 0 {
			p.Waits = nextOffset(f.awaited[0])
		}
		if g.beginsWithCopier && len(f.first) > 0 {
			p.First = f.first[0]
		}
		for _, fault := range faultOrder {
			if fault != Repeated || p.Counts.Repeated > 0 {
				p.Examples = append(p.Examples, f.examples[fault]...)
			}
		}
		p.Outcome, p.Reason = l.outcome(err, orphans)
		parts = append(parts, p)
	}
	return parts
}

// duplicates tells the duplicates of a source partition from copies of the records that compaction
// has removed from it. Content cannot tell them apart, so their number decides: a faultless copy has
// at most one for each removed offset, and exactly one unless it was cleaned too or lagged. With any
// other number, every further copy of a remaining record counts, except where it shows nothing.
func (l *logState) duplicates() int64 {
	f, g := &l.found, l.group
	surplus := f.Repeated + f.unmatched - l.removed - l.expired
	switch {
	case !l.wasCleaned() || !g.keepsOrder() || g.otherWriters:
		return f.Repeated
	case surplus == 0:
		return 0
	case !g.beginsWithCopier:
		return f.Repeated
	case !g.timed && l.peer.wasCleaned():
		return max(0, surplus)
	}
	return max(f.Repeated, surplus)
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
	case !g.decided && (f.Pending == 0 || !g.isRead()):
		return PartitionPending, "the comparison ended before the partition was decided"
	case f.Pending > 0 && g.anyLog(targetSide, (*logState).isHidden):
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

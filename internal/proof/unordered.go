package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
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
// OtherWriters, Handled, Quiet, Interval, BytesPerSecond and Progress. If the target sets its own timestamps,
// it also reads the source records before each span.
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
	if len(groups) == 0 || slices.ContainsFunc(groups, Group.isIncomplete) {
		return Report{}, errors.New("proof options: no partitions, or a group lacks a partition or an offset")
	}
	var names topicNames
	for _, g := range groups {
		for w, spans := range [][]Span{sourceSide: g.Source, targetSide: g.Target} {
			for _, s := range spans {
				names.add(sideID(w), s.Topic)
			}
		}
	}
	for w, c := range []*Cluster{sourceSide: &o.Source, targetSide: &o.Target} {
		if err := c.describe(ctx, sideID(w), names[w]); err != nil {
			return Report{}, err
		}
	}
	u := newUnordered(o)
	for _, g := range groups {
		u.addGroup(g)
	}
	switch err := u.run(ctx); {
	case err == nil:
		return u.report(), nil
	case ctx.Err() != nil:
		return u.report(), fmt.Errorf("the comparison was stopped: %w", ctx.Err())
	default:
		return Report{}, err
	}
}

func (g Group) isIncomplete() bool {
	lacksStart := func(s Span) bool { return s.From.IsNone() }
	lacksBound := func(s Span) bool { return s.From.IsNone() || s.To.IsNone() }
	return min(len(g.Source), len(g.Target)) == 0 || slices.ContainsFunc(g.Source, lacksBound) || slices.ContainsFunc(g.Target, lacksStart)
}

// unordered is one call of RunUnordered.
type unordered struct {
	Options
	clusterPair
	groups   []*groupState
	logs     logStates
	digester *Digester
	pace     *Pace
	idle     chan struct{} // signals that no log is being read

	// mu guards the fields below, and the groups and logs, while the streams run.
	mu                  sync.Mutex
	entries             *spill
	cursors             int       // how many logs are being read
	caughtUp            bool      // records that existed at the start were read in this round
	compared            int       // the number of entries at the last pass
	compareAgain        bool      // another pass can use the witnesses of the last, or a source that is now read
	firstAt, improvedAt time.Time // the ends of the first round, and of the last that improved anything
}

type groupState struct {
	source, target logStates
	latest         bool
	timed          bool // timestamps are compared
	otherWriters   bool
	// beginsWithCopier says that the target's span has only what was written since the copier began at the source's.
	beginsWithCopier bool
	// skipsOnlyExpired says that the source records before the spans are older than the retention.
	skipsOnlyExpired bool
	// wholeTarget says that the target is also read before its span, for the values that keys have there.
	wholeTarget bool
	// wholeSource says that the source is too, for the keys that it has.
	wholeSource bool
	began       time.Time
	replayed    bool // the target has duplicates of records that the source does not have

	// resumed is the mark of an earlier run, or zero. That run has classified the target's records before it.
	resumed Mark

	// These end an aligned group early, so that it is compared again with other settings.
	metUntimed, needsWholeTarget bool

	mayFindFaults bool // the pass may find faults: every log is read, and no old transaction hides a copy
	sourceIsRead  bool
	wasRead       bool // every log was, when the pass began
	decided       bool
	onlyOrphans   bool // the previous round left nothing else open
	// The best values so far. Only an improvement on them prolongs the wait.
	arrived, copied, orphans int64
}

// keepsOrder reports whether no copy can arrive after that of a later record, except in a replay.
func (g *groupState) keepsOrder() bool {
	return g.latest && len(g.source) == 1 && len(g.target) == 1
}

// mayHaveEarlierValues reports whether a part of the target that is not read may have a key's value.
func (g *groupState) mayHaveEarlierValues() bool {
	return !g.wholeTarget && g.target.any((*logState).beginsAboveLogStart)
}

// mayLoseTombstones reports whether a key that only the target has may be due to a lost tombstone,
// which the source has purged since.
func (g *groupState) mayLoseTombstones(originalWasInSpan bool) bool {
	if g.beginsWithCopier {
		return g.source.any((*logState).wasCleaned)
	}
	spanHadKey := originalWasInSpan || g.skipsOnlyExpired || !g.source.any((*logState).beginsAboveLogStart)
	return !g.otherWriters && spanHadKey
}

// logStates is the logs of one side of a group.
type logStates []*logState

func (logs logStates) any(is func(*logState) bool) bool { return slices.ContainsFunc(logs, is) }

func (g *groupState) all() logStates { return slices.Concat(g.source, g.target) }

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
	hasMarkers            bool  // of transactions
	skipsStart            bool  // the span begins above the log start
	expired               int64 // offsets that retention removed before they were read
	removed, firstRemoved int64 // offsets that compaction removed

	// See [logState.date].
	undated               int64 // the offset after the last record
	newest, newestRemoved int64 // timestamps

	found findings
}

func (l *logState) beginsAboveLogStart() bool { return l.skipsStart }
func (l *logState) hasExpired() bool          { return l.expired > 0 || l.found.beginsLate }
func (l *logState) wasCleaned() bool          { return l.removed > 0 }
func (l *logState) isHidden() bool            { return l.at < l.awaited }
func (l *logState) unread() int64             { return max(0, l.end-max(l.from, l.at)) }

func newUnordered(o Options) *unordered {
	o.setDefaults()
	return &unordered{
		Options: o, digester: NewDigester(o.Ignore), pace: o.readLimit(),
		entries: &spill{limit: spillEntries}, idle: make(chan struct{}, 1),
	}
}

func (u *unordered) addGroup(spec Group) *groupState {
	g := &groupState{latest: spec.Latest, otherWriters: u.OtherWriters, began: time.Now()}
	g.skipsOnlyExpired = u.Expired != nil && u.Since == 0
	g.timed = u.Target.Topics[spec.Target[0].Topic].Timestamps == Kept
	g.source = u.addLogs(g, sourceSide, spec.Source, u.Source.Topics)
	g.target = u.addLogs(g, targetSide, spec.Target, u.Target.Topics)
	for i, l := range g.source {
		l.peer = g.target[i%len(g.target)]
		l.end = offsetOf(l.To)
		if !g.latest && !g.timed {
			l.at = 0 // see match.earlier
		}
	}
	for i, l := range g.target {
		l.peer = g.source[i%len(g.source)]
	}
	u.groups = append(u.groups, g)
	return g
}

func (u *unordered) addLogs(g *groupState, w sideID, spans []Span, topics map[string]Topic) (logs logStates) {
	for _, s := range spans {
		from := offsetOf(s.From)
		l := &logState{Span: s, side: w, index: uint32(len(u.logs)), group: g, topic: topics[s.Topic], from: from, at: from}
		logs = append(logs, l)
		u.logs = append(u.logs, l)
	}
	return logs
}

// undecided returns the logs of one side that are still read.
func (u *unordered) undecided(w sideID) logStates {
	return collect.Without(u.logs, func(l *logState) bool { return l.side != w || l.group.decided })
}

func (u *unordered) run(ctx context.Context) error {
	defer u.entries.close()
	var err error
	if u.clusterPair, err = openClusters(ctx, &u.Source, &u.Target, topicNames{}, u.pace); err != nil {
		return err
	}
	defer u.close()
	var streams sync.WaitGroup
	defer streams.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for _, c := range u.sides() {
		c.newStream(&u.Options, u.taker, u.failed)
		streams.Go(func() { c.stream.Run(ctx) })
	}
	for round := 0; ; round++ {
		began := time.Now()
		// In this order, every copy that is read has its original below the source's end.
		u.startRound(ctx, u.target)
		if round > 0 {
			u.awaitTransactions(ctx)
		}
		u.startRound(ctx, u.source)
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
		case len(open) == 0:
			return nil
		case round == 0 && open.any(func(l *logState) bool { return l.group.keepsOrder() }):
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
	if u.entries.err != nil {
		return u.entries.err
	}
	grown := u.entries.entries > u.compared
	if grown || u.compareAgain {
		if err := u.compare(ctx, false); err != nil {
			return err
		}
	}
	improved := u.caughtUp || u.firstAt.IsZero()
	u.compared = u.entries.entries
	u.caughtUp = false
	u.compareAgain = false
	for _, g := range u.groups {
		if g.decided {
			continue
		}
		improved = g.noteImprovement() || improved
		mayUseWitnesses := g.keepsOrder() && (grown || !g.mayFindFaults)
		mayUseRetained := grown && g.target.any((*logState).hasExpired)
		if g.waitsForNothing() {
			u.end(g)
		} else if mayUseWitnesses || mayUseRetained || !g.sourceIsRead {
			u.compareAgain = true
		}
	}
	if improved {
		u.improvedAt = time.Now()
		u.firstAt = cmp.Or(u.firstAt, u.improvedAt)
		for _, l := range u.undecided(targetSide) {
			l.awaited = l.written
		}
	}
	return nil
}

// failure returns the first error of the group's logs, preferring a permanent one.
func (g *groupState) failure() (permanent bool, err error) {
	for _, l := range g.all() {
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
func (g *groupState) isRead() bool { return !g.all().any((*logState).isUnread) }

func (l *logState) isUnread() bool { return l.at < l.readable || l.unmeasured != nil || l.fatal != nil }

// noteImprovement reports whether more has arrived or agrees than in any earlier round.
func (g *groupState) noteImprovement() bool {
	var arrived, copied, orphans int64
	for _, l := range g.source {
		arrived += l.found.arrived
		copied += l.found.Copied
		orphans += l.found.orphans
	}
	improved := arrived > g.arrived || copied > g.copied || orphans < g.orphans
	if improved {
		g.arrived = max(arrived, g.arrived)
		g.copied = max(copied, g.copied)
		g.orphans = orphans
	}
	return improved
}

// waitsForNothing reports whether another round cannot change the group's outcome. It is called once in a round.
func (g *groupState) waitsForNothing() bool {
	complete, rewritten := g.isRead(), false
	for _, l := range g.source {
		f := &l.found
		complete = complete && f.Pending+l.unread() == 0
		rewritten = rewritten || f.orphanIsRewritten
		hasPassedPurged := !f.purged.IsNone() && len(f.witnesses) > 0 && f.witnesses[0].offset > offsetOf(f.purged)
		g.needsWholeTarget = g.beginsWithCopier && hasPassedPurged
	}
	// A key can seem to be an orphan for one round, if the source was cleaned while it was read.
	// The key of an aborted record can seem so until its producer has tried again.
	mayBeAborted := !g.beginsWithCopier && g.source[0].hasMarkers
	orphansLast := g.onlyOrphans && !rewritten && g.keepsOrder() && !mayBeAborted
	g.onlyOrphans = complete && !rewritten
	isSettled := complete && (!g.hasOrphans() || orphansLast)
	broken, _ := g.failure()
	return isSettled || broken || g.metUntimed || g.needsWholeTarget
}

func (g *groupState) hasOrphans() bool {
	return g.source.any(func(l *logState) bool { return l.found.orphans > 0 })
}

func (u *unordered) end(g *groupState) {
	g.decided = true
	for _, l := range g.all() {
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
		for _, l := range g.source {
			p.Partitions++
			p.Counts = p.Counts.Plus(l.found.Counts)
			p.Unread += l.unread()
			if g.decided {
				p.Decided++
			}
		}
	}
	u.mu.Unlock()
	u.Progress(p)
}

func (u *unordered) report() Report {
	var parts []PartitionReport
	for _, g := range u.groups {
		for i, p := range g.reports() {
			l := g.source[i]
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
	for _, l := range g.target {
		records[l.peer] += l.records
	}
	var err error
	if !g.isRead() {
		_, err = g.failure()
	}
	for _, l := range g.source {
		f := &l.found
		p := PartitionReport{
			Source: l.TopicPartition, Target: l.peer.TopicPartition, Next: l.From, End: l.To, TargetEnd: l.peer.From,
			SourceRead: nextOffset(l.at), TargetRead: nextOffset(l.peer.at), SourceExpired: l.expired, TargetExpired: l.peer.expired, Compacted: l.wasCleaned(),
			Moved: f.arrived > 0, Lag: f.Pending, Unread: l.unread(), Counts: f.Counts, Missing: f.missingRuns(), Waits: f.awaited,
			TrimmedBelow: f.trimmedBelow,
		}
		p.Counts.Target = records[l]
		p.Counts.Repeated = l.duplicates()
		p.Counts.Foreign += g.resumed.Foreign
		if g.beginsWithCopier && !l.wasCleaned() {
			p.Counts.Foreign = max(p.Counts.Foreign, f.unmatched) // records instead of keys
		}
		if g.beginsWithCopier {
			p.First = f.first
		}
		p.Examples = slices.DeleteFunc(f.examples.sorted(), func(e Example) bool { return e.Fault == Repeated && p.Counts.Repeated == 0 })
		p.Outcome, p.Reason = l.outcome(err)
		p.BlamesRemoval = p.Outcome == PartitionUnprovable && f.Unprovable > 0 && l.expired == 0 && !f.ambiguous && !f.equalsEarlier
		parts = append(parts, p)
	}
	return parts
}

// duplicates tells the duplicates of a source partition from copies of the records that compaction
// has removed from it. A faultless copy has at most one of those for each removed offset. Without timestamps,
// they often equal a remaining record, so only the records beyond that number count.
func (l *logState) duplicates() int64 {
	f, g := &l.found, l.group
	surplus := l.surplus()
	surplusIsCopiers := g.beginsWithCopier && !g.otherWriters
	switch {
	case !l.wasCleaned():
		return f.Repeated
	case !g.timed && surplusIsCopiers:
		return max(0, surplus, l.surplusAfterSingle())
	case !g.timed:
		return max(0, surplus-f.unmatched)
	case surplus == 0 && g.keepsOrder() && !g.otherWriters:
		return 0
	case surplusIsCopiers:
		return max(f.Repeated, surplus)
	}
	return f.Repeated
}

// surplus counts the additional target records that no removed source offset explains. It can be negative.
func (l *logState) surplus() int64 {
	return l.found.Repeated + l.found.unmatched - l.removed - l.expired
}

// surplusAfterSingle counts duplicates by the offsets after a record with exactly one copy. Unlike
// surplus, it is not lowered by earlier records that were removed before the copier read them.
func (l *logState) surplusAfterSingle() int64 {
	f, target := &l.found, l.peer
	if !f.single.exists || f.Pending > 0 || target.hasMarkers {
		return 0
	}
	return min(f.Repeated, (target.at-f.single.target.offset)-(l.at-f.single.source.offset))
}

// outcome judges a source partition, by the first case that applies. The error is that of its whole group.
func (l *logState) outcome(err error) (PartitionOutcome, string) {
	f, g, unit := &l.found, l.group, "record"
	if g.latest {
		unit = "key"
	}
	switch {
	case f.Faults() > 0:
		return PartitionFailed, f.faults()
	case err != nil:
		return PartitionUnread, err.Error()
	case !g.decided && f.Pending == 0, !g.decided && !g.isRead():
		return PartitionPending, "the comparison ended before the partition was decided"
	case f.Pending > 0 && g.target.any((*logState).isHidden):
		return PartitionHidden, english.Phrase(f.Pending, unit+" is", unit+"s are") + " pending, and an open transaction on the target hides later records"
	case f.Pending > 0:
		return PartitionPending, fmt.Sprintf("the target is behind by %s, from source offset %s; no later record shows whether this is lag or loss",
			english.Count(f.Pending, unit), f.waits)
	case l.unread() > 0:
		return PartitionPending, "an open transaction on the source hides " + english.Count(l.unread(), "offset")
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
	case g.hasOrphans():
		return PartitionUnprovable, "the target has values for keys that the source does not have: a tombstone may be lost, " +
			"or an aborted transaction or another producer wrote them"
	case f.Source == 0:
		return PartitionNothingToCopy, ""
	}
	return PartitionProven, ""
}

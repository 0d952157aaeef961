package proof

import (
	"cmp"
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// findings is what one pass over the entries found for a partition.
type findings struct {
	Counts
	arrived           int64                  // records below the end that have a copy; unlike keys, they show all progress
	orphans           int64                  // keys with a value on the target and no record on the source
	ambiguous         bool                   // a key, or a record that lacks a copy, is also in another partition
	witnesses         []witness              // the highest source offsets, in descending order
	waits             offsetmap.NextOffset   // the lowest pending offset, if any
	awaited           offsetmap.NextOffset   // the same, but only of records whose copy would be sure to be seen
	purged            offsetmap.NextOffset   // the same, of tombstones whose copy compaction may have removed
	first             First                  // the lowest source record that has a copy, if any
	last              recordPair             // the highest required source record that has a copy and equals no other
	single            recordPair             // the lowest source record after a gap that has exactly one copy and equals no other
	additionalBelow   int64                  // follows the last target record that is a duplicate, or has no original
	repeatedUnique    int64                  // further copies of source records that equal no other
	unmatched         int64                  // target records that equal no source record
	replayed          bool                   // two of those are equal
	orphanIsRewritten bool                   // the source has a record after the end for an orphan's key
	retained          map[*logState]retained // by target partition, if retention has trimmed it
	missing           map[int64]uint64
	examples          examples

	equalsEarlier bool // a record may lack a copy only because of match.earlier
	// beginsLate is for a target partition. Its oldest remaining record is the copy of one in a
	// source span, so other such copies may have expired.
	beginsLate bool
	// beginsWithCopy is for a target partition too. Its oldest remaining record equals one in a source span.
	beginsWithCopy bool

	trimmedBelow int64 // see [PartitionReport.TrimmedBelow]
	orphansBelow int64 // follows the last target record of an orphan, even of one that [Options.Expired] excuses
	// firstEarlierCopy is the lowest target offset with the value of a key that both sides have before their spans.
	firstEarlierCopy offsetmap.NextOffset
}

// recordPair is a source record and its last copy.
type recordPair struct {
	source, target entry
	exists         bool
}

// A witness is a source record that has a copy, and equals no record before it or in another
// partition. It shows that the copier has passed the records before it.
type witness struct {
	offset int64
	copied entry // the last copy
	dated  bool  // see [logState.date]
}

const (
	// maxWitnesses is the number of witnesses that no coincidence explains.
	maxWitnesses = 64
	// datedWitnesses is that number if one of them is dated. It is above one, because a record that a
	// producer has sent twice can be newer than another producer's record between the two.
	datedWitnesses = 3
)

// occurrences summarizes the entries of one digest or key on one side.
type occurrences struct {
	n      int64
	last   entry
	spread bool // over several partitions
}

func (o *occurrences) add(e entry) {
	if o.n > 0 && o.last.log != e.log {
		o.spread = true
	}
	o.n++
	o.last = e
}

// match is everything known about one digest or key of a group. Its size does not depend on
// the number of entries.
type match struct {
	matchID
	source, target occurrences
	first          int64 // the offset of the first source entry
	required       int64 // source entries below the end
	newest         entry // the last of them
	passed         int64 // of the required, those that the copier has passed and that are not classified yet
	used           int64 // copies that are assigned to a required record
	updated        bool  // the target's latest record is one that was written after the end
	outdated       bool  // it is one that the source has, but not as the latest
	// earlier counts the equal source records before the span, whose copies may be among those
	// that were read. Timestamps rule that out, so these records are read only without them.
	earlier int64
	// hasEarlierValue says that the target's latest record of the key before its span has a value.
	hasEarlierValue bool
	earlierValueAt  int64 // the offset of that record
	newestIsCopied  bool  // the target has a record of the key that equals newest
}

type matchID struct {
	group *groupState
	sum   sum
	key   uint64
}

// matchTable holds the matches of one bucket. A map is several times as fast with a plain
// integer as its key, so a match whose hash is taken uses the next one.
type matchTable struct {
	index   map[uint64]int
	matches []match
}

// find returns the match of an entry, which is valid until the next call.
func (t *matchTable) find(g *groupState, e entry) *match {
	id := matchID{group: g, key: e.key}
	if e.key == null {
		id.sum = e.sum
	}
	for hash := e.hash() + uint64(g.source[0].index)<<32; ; hash++ {
		i, known := t.index[hash]
		if !known {
			i = len(t.matches)
			t.index[hash] = i
			t.matches = append(t.matches, match{matchID: id})
		}
		if t.matches[i].matchID == id {
			return &t.matches[i]
		}
	}
}

// matching is one pass over the entries of the undecided groups.
type matching struct {
	*unordered
	final    bool       // nothing more is waited for
	found    []findings // by log
	expiries map[*groupState]*expiry
}

// compare replaces the findings of the undecided groups, unless it fails.
func (u *unordered) compare(ctx context.Context, final bool) error {
	m := matching{u, final, make([]findings, len(u.logs)), map[*groupState]*expiry{}}
	for _, g := range u.groups {
		g.sourceIsRead = !g.source.any((*logState).isUnread)
		needsNoWait := final || g.keepsOrder()
		g.wasRead = g.isRead()
		g.mayFindFaults = needsNoWait && g.wasRead && !g.target.any((*logState).isHidden)
	}
	table := matchTable{index: map[uint64]int{}}
	err := u.entries.eachBucket(func(scan entryScan) error {
		clear(table.index)
		table.matches = table.matches[:0]
		for _, step := range []func(*match, entry){m.collect, m.classify} {
			err := scan(func(e entry) {
				if g := u.logs[e.log].group; !g.decided {
					step(table.find(g, e), e)
				}
			})
			if err != nil {
				return err
			}
		}
		for i := range table.matches {
			switch x := &table.matches[i]; {
			case x.source.n == 0 && !x.group.sourceIsRead: // the original may still be found
			case x.key == null:
				m.concludeDigest(x)
			default:
				m.concludeKey(x)
			}
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	m.shareExpired()
	for i, l := range u.logs {
		if !l.group.decided {
			l.found = m.found[i]
			l.judgeOrphansByOffset()
			l.group.replayed = l.group.replayed || l.found.replayed
		}
	}
	return nil
}

func (m matching) collect(x *match, e entry) {
	l := m.logs[e.log]
	switch {
	case l.side == targetSide && e.offset < l.from:
		x.hasEarlierValue = !e.tombstone
		x.earlierValueAt = e.offset
		return
	case l.side == targetSide:
		x.target.add(e)
		return
	case e.offset < l.from:
		x.earlier++
		return
	}
	if x.source.add(e); x.source.n == 1 {
		x.first = e.offset
	}
	if e.offset < l.end {
		x.required++
		x.newest = e
		if m.copierHasPassed(e, nil) {
			x.passed++
		}
	}
}

// classify sees each entry again, once its match is complete.
func (m matching) classify(x *match, e entry) {
	l, f := m.logs[e.log], &m.found[e.log]
	switch {
	case e.offset < l.from:
	case l.side == targetSide && e.key == null:
		m.noteRetained(x, e)
	case l.side == targetSide:
		x.newestIsCopied = x.newestIsCopied || e.sum == x.newest.sum
	case e.key != null && e.offset >= l.end:
		x.updated = x.updated || x.agrees(e)
	case e.key != null:
		x.outdated = x.outdated || x.agrees(e)
		f.ambiguous = f.ambiguous || x.source.spread || x.target.spread
	case e.offset < l.end:
		// Among equal records, the copies go first to those that the copier has passed.
		passed := m.copierHasPassed(e, nil)
		unused := x.target.n - x.earlier - x.used
		copied := unused > x.passed
		if passed {
			copied = copied || unused > 0
			x.passed--
		}
		if copied {
			x.used++
			f.arrived++
		}
		if e.superseded {
			return
		}
		f.Source++
		if x.source.spread && x.target.n < x.required {
			f.ambiguous = true
		}
		if copied {
			f.Copied++
		} else {
			unsure := x.earlier > 0 && x.target.n > 0
			f.equalsEarlier = f.equalsEarlier || unsure
			m.classifyAbsent(absence{record: e, earliest: x.earliest(), excused: unsure || l.group.target.any((*logState).wasCleaned)})
		}
	}
}

// agrees reports whether the target's latest record of a key is the source record e.
func (x *match) agrees(e entry) bool {
	if x.target.n == 0 {
		return e.tombstone && !x.hasEarlierValue && !x.group.mayHaveEarlierValues()
	}
	bothAreTombstones := e.tombstone && x.target.last.tombstone
	return e.sum == x.target.last.sum || bothAreTombstones
}

// concludeDigest counts the target's records of a digest.
func (m matching) concludeDigest(x *match) {
	if x.target.n == 0 {
		return
	}
	s, t := x.source.last, x.target.last
	if x.source.n == 0 {
		f := m.findingsOfPeer(t)
		f.unmatched += x.target.n
		f.additionalBelow = max(f.additionalBelow, t.offset+1)
		f.replayed = f.replayed || x.target.n > 1
		if !t.superseded && t.offset >= x.group.resumed.Target {
			f.addForeign(t, x.target.n)
		}
		return
	}
	f := &m.found[s.log]
	if f.first.Source.IsNone() || x.first < offsetOf(f.first.Source) {
		f.first = First{Source: nextOffset(x.first), Target: nextOffset(t.offset)}
	}
	if isHigher := !f.last.exists || s.offset > f.last.source.offset; isHigher && x.required == 1 && x.source.n == 1 {
		f.last = recordPair{source: s, target: t, exists: true}
	}
	isSingle := x.source.n == 1 && x.target.n == 1 && s.offset > m.logs[s.log].firstRemoved
	if isLower := !f.single.exists || s.offset < f.single.source.offset; isLower && isSingle {
		f.single = recordPair{source: s, target: t, exists: true}
	}
	f.Later += max(0, min(x.target.n, x.source.n)-x.required)
	if surplus := x.target.n - x.source.n - x.earlier; surplus > 0 {
		f.Repeated += surplus
		if x.source.n == 1 {
			f.repeatedUnique += surplus
		}
		f.additionalBelow = max(f.additionalBelow, t.offset+1)
		f.addExample(example(Repeated, s.offset, t.offset))
	}
	mayEqualUnreadEarlier := m.isEarly(t) && m.logs[s.log].from != 0
	if x.earliest() != unknownOffset && !mayEqualUnreadEarlier {
		highestFirst := func(a, b witness) int { return cmp.Compare(b.offset, a.offset) }
		f.witnesses = keepLowest(f.witnesses, witness{x.first, t, s.dated}, maxWitnesses, highestFirst)
	}
}

// isEarly reports whether a record is older than [Options.Since], so that it may equal one before the span.
func (m matching) isEarly(e entry) bool {
	return m.logs[e.log].group.timed && m.Since != 0 && e.time < m.Since
}

// concludeKey compares the latest records of a key, by the first case that applies.
func (m matching) concludeKey(x *match) {
	if x.earlier > 0 && x.hasEarlierValue {
		lower(&m.found[x.group.source[0].index].firstEarlierCopy, x.earlierValueAt)
	}
	if x.required == 0 {
		m.concludeUnrequiredKey(x)
		return
	}
	g, s, t := x.group, x.newest, x.target.last
	f := &m.found[s.log]
	f.Source++
	absent := absence{record: s, earliest: s.offset, keyIsRewritten: x.source.n > x.required}
	switch {
	case x.source.spread || x.target.spread:
		m.count(absent, Unprovable)
	case x.updated || x.agrees(s):
		f.Copied++
	case x.target.n > 0:
		absent.instead = &t
		absent.replaced = !x.outdated && t.time >= s.time // untimed records have equal times
		absent.excused = g.otherWriters && x.mayBeOverwritten()
		m.classifyAbsent(absent)
	case s.offset < m.logs[s.log].trusted && g.target.any((*logState).hasExpired):
		f.Copied++
	default:
		absent.excused = s.tombstone && g.mayHaveEarlierValues() && g.target.any((*logState).wasCleaned)
		if absent.excused {
			lower(&f.purged, s.offset)
		}
		m.classifyAbsent(absent)
	}
}

// mayBeOverwritten reports whether the target's latest record of a key can be one that another producer has written after the required copy.
func (x *match) mayBeOverwritten() bool {
	g := x.group
	isEarlierCopy := x.outdated && g.timed
	precedesCopy := x.target.last.offset < g.resumed.Target && x.newest.offset >= g.resumed.Source
	switch {
	case precedesCopy:
		return false
	case x.newestIsCopied:
		return true
	case isEarlierCopy:
		return false
	}
	return g.target.any((*logState).wasCleaned) || g.target.any((*logState).hasExpired)
}

// concludeUnrequiredKey judges a key that the source's span does not have. A value on the target is
// another writer's, or the source has deleted the key and the tombstone is lost.
func (m matching) concludeUnrequiredKey(x *match) {
	g, t := x.group, x.target.last
	onlyBeforeTargetSpan := x.source.n+x.earlier+x.target.n == 0 && x.hasEarlierValue
	isDeleted := t.tombstone && !x.target.spread
	switch {
	case onlyBeforeTargetSpan && g.wholeSource:
		// Unless retention explains it, the source has deleted a key from before the spans.
		l := g.source[0]
		switch f := &m.found[l.index]; {
		case !l.wasCleaned():
		case l.trimmed:
			f.orphansBelow = max(f.orphansBelow, x.earlierValueAt+1)
		default:
			f.orphans++
		}
	case x.target.n > 0 && !x.updated && !isDeleted:
		f := m.findingsOfPeer(t)
		mayBeCopyOfRemoved := g.beginsWithCopier && x.source.n > 0 && g.source[0].wasCleaned()
		if t.offset >= g.resumed.Target && !mayBeCopyOfRemoved {
			f.addForeign(t, 1)
		}
		originalWasInSpan := g.timed && m.Since != 0 && t.time >= m.Since
		if !g.mayLoseTombstones(originalWasInSpan) {
			return
		}
		f.orphansBelow = max(f.orphansBelow, t.offset+1)
		if t.offset >= m.Expired[m.logs[t.log].TopicPartition] {
			f.orphans++
			f.orphanIsRewritten = f.orphanIsRewritten || x.source.n > 0
		}
	}
}

// judgeOrphansByOffset decides whether the keys that only the target has are those of the source's deleted first records.
// Their copies precede that of the source's first remaining record. So do those of the records that compaction has removed
// between the log start and that record, and only those can have a lost tombstone.
func (l *logState) judgeOrphansByOffset() {
	f := &l.found
	if l.side != sourceSide || !l.group.keepsOrder() || f.orphansBelow == 0 {
		return
	}
	if l.group.beginsWithCopier {
		if first, exists := f.firstEarlierCopy.Value(); exists && f.orphansBelow > first {
			f.orphans = max(f.orphans, 1)
		}
		return
	}
	hasDeletedStart := l.topic.Deletes && l.trimmed && !l.skipsStart
	firstCopy, hasCopy := f.first.Target.Value()
	compacted := min(offsetOf(f.first.Source)-l.from, l.removed)
	if l.hasMarkers && l.topic.RetentionBytes > 0 {
		compacted = 0 // neither the offsets nor the timestamps tell the two kinds apart
	}
	switch {
	case hasCopy && f.orphansBelow > firstCopy:
		f.orphans = max(f.orphans, 1)
	case hasDeletedStart && hasCopy && f.orphansBelow <= firstCopy-compacted, hasDeletedStart && l.records == 0 && !l.wasCleaned():
		f.orphans = 0
	}
}

// findingsOfPeer returns the findings in which a target entry without an original is counted.
func (m matching) findingsOfPeer(t entry) *findings { return &m.found[m.logs[t.log].peer.index] }

func (f *findings) addForeign(t entry, n int64) {
	f.Foreign += n
	f.addExample(example(Foreign, unknownOffset, t.offset))
}

// lower keeps the lowest of some offsets in a variable that starts as none.
func lower(lowest *offsetmap.NextOffset, offset int64) {
	if lowest.IsNone() || offset < offsetOf(*lowest) {
		*lowest = nextOffset(offset)
	}
}

// absence is a source record without a copy.
type absence struct {
	record  entry
	instead *entry // the target's latest record of the key, if it has one
	// replaced says that instead is not known to be an earlier record of the key.
	replaced bool
	// earliest is the lowest offset at which the record may be, among equal records.
	earliest int64
	excused  bool // the copy may have been compacted or overwritten
	// keyIsRewritten says that the key has a later record on the source, for which a cleaner may have
	// removed records while they were read.
	keyIsRewritten bool
}

// classifyAbsent counts a source record without a copy, by the first case that applies.
func (m matching) classifyAbsent(a absence) {
	l, f := m.logs[a.record.log], &m.found[a.record.log]
	mayStillChange := a.keyIsRewritten && !m.final
	passed := !mayStillChange && m.copierHasPassed(a.record, a.instead)
	excused := a.excused || l.expired > 0
	expiry := l.chanceOfExpiry(a)
	switch {
	case l.precedesTrimmedStart(a): // no wait can bring its copy
		f.trimmedBelow = max(f.trimmedBelow, a.earliest+1)
		m.claimExpired(a, likely)
	case excused && passed, excused && m.final, !passed && m.final && expiry == likely:
		m.count(a, Unprovable)
	case !passed:
		f.Pending++
		lower(&f.waits, a.record.offset)
		if !excused && expiry == impossible {
			lower(&f.awaited, a.record.offset)
		}
	case expiry != impossible:
		m.claimExpired(a, expiry)
	default:
		m.count(a, Missing)
	}
}

// count counts an absent record as unprovable or missing. A missing record that was replaced is altered.
func (m matching) count(a absence, fault Fault) {
	f := &m.found[a.record.log]
	offset := a.record.offset
	e := example(fault, offset, unknownOffset)
	switch {
	case fault == Unprovable:
		f.Unprovable++
	case a.replaced:
		f.Altered++
		e = example(Altered, offset, a.instead.offset)
	default:
		f.Missing++
	}
	if fault != Unprovable {
		if f.missing == nil {
			f.missing = map[int64]uint64{}
		}
		f.missing[offset/64] |= 1 << (offset % 64)
	}
	f.addExample(e)
}

// copierHasPassed reports whether the witnesses of the previous pass show that the copier has gone beyond
// the source record s. If the target has another record for the key, the copier must have done so
// after writing that record, which may be part of an unfinished replay. In the final pass,
// [Options.Handled] can show it too.
func (m matching) copierHasPassed(s entry, instead *entry) bool {
	l := m.logs[s.log]
	if !l.group.mayFindFaults {
		return false
	}
	handled, isStored := m.Handled[l.TopicPartition]
	if m.final && l.found.arrived > 0 && s.offset < handled {
		return true
	}
	// A false witness is the copy of an equal record that compaction has removed from before s,
	// of one before the span, or another writer's equal record. Without timestamps, such records
	// are common.
	need := int64(1)
	if l.wasCleaned() && s.offset > l.firstRemoved {
		need += l.removed
	}
	// Timestamps make a false witness unlikely, but a producer can send many records again with their old ones.
	mayLag := isStored && s.offset >= handled
	switch g := l.group; {
	case g.timed && mayLag:
	case g.timed:
		need = min(need, maxWitnesses)
	case g.otherWriters:
		need = max(need, maxWitnesses)
	case g.latest && !g.beginsWithCopier && l.beginsAboveLogStart():
		need = max(need, min(need+l.from, maxWitnesses))
	}
	// Only a witness in the same target partition can show that a replay has gone on.
	follows := func(w entry) bool {
		switch {
		case instead == nil:
			return true
		case w.log != instead.log:
			return !m.isEarly(*instead) && l.found.Repeated == 0 && !l.group.replayed
		}
		return w.offset > instead.offset
	}
	var found int64
	for _, w := range l.found.witnesses {
		if w.offset <= s.offset || !follows(w.copied) {
			continue
		}
		if w.dated && !s.backdated && !mayLag && l.group.keepsOrder() {
			need = min(need, datedWitnesses)
		}
		if found++; found >= need {
			return true
		}
	}
	return false
}

func (f *findings) addExample(e Example) {
	if f.examples == nil {
		f.examples = examples{}
	}
	f.examples[e.Fault] = keepLowest(f.examples[e.Fault], e, maxExamples, Example.compare)
}

// keepLowest inserts v into a sorted list of at most n elements.
func keepLowest[T any](list []T, v T, n int, compare func(a, b T) int) []T {
	if len(list) == n && compare(v, list[n-1]) >= 0 {
		return list
	}
	i, _ := slices.BinarySearchFunc(list, v, compare)
	return slices.Insert(list[:min(len(list), n-1)], i, v)
}

// missingRuns converts the set of missing offsets, which has one bit for each.
func (f *findings) missingRuns() []OffsetRun {
	var runs []OffsetRun
	for word, bits := range collect.InOrder(f.missing) {
		for bit := range int64(64) {
			if bits>>bit&1 != 0 {
				runs = withOffset(runs, word*64+bit)
			}
		}
	}
	return runs
}

// Retention removes a prefix of each target partition. Two facts limit which records can have had
// their copy there:
//
//   - A copier writes the records of a source partition in order. If a target partition still has
//     the copies of an earlier and of a later record, a copy of the record would be between them.
//   - Each expired offset held at most one copy.

// retained describes the copies of one source partition that a trimmed target partition still has.
// Among equal records, it takes the one that shows the least.
type retained struct {
	low  int64 // the source offset of the first copy
	at   int64 // the target offset of that copy
	high int64 // the highest source offset that has a copy
}

// mayBeginLate reports whether a target partition is read from a log start that retention has moved.
func (l *logState) mayBeginLate() bool {
	return l.from > 0 && !l.beginsAboveLogStart() && !l.group.beginsWithCopier
}

// noteRetained sees a target entry that is filed by digest.
func (m matching) noteRetained(x *match, e entry) {
	l := m.logs[e.log]
	mayBeginLate := l.mayBeginLate()
	if e.offset == l.first {
		// Without timestamps, nothing dates the copy of a record that compaction has removed.
		undated := !l.group.timed && x.earlier == 0 && l.group.source.any((*logState).wasCleaned)
		mayBeCopy := x.source.n > 0 || undated
		m.found[e.log].beginsLate = mayBeginLate && mayBeCopy
		m.found[e.log].beginsWithCopy = x.source.n > 0
	}
	isTrimmed := l.expired > 0 || mayBeginLate
	mayBeAnotherWriters := l.group.otherWriters && !l.group.timed
	if !isTrimmed || x.source.n == 0 || x.earliest() < 0 || mayBeAnotherWriters {
		return
	}
	f := &m.found[x.source.last.log]
	if f.retained == nil {
		f.retained = map[*logState]retained{}
	}
	r, known := f.retained[l]
	if !known || e.offset < r.at {
		r.low = x.source.last.offset
		r.at = e.offset
	}
	r.high = max(r.high, x.first)
	f.retained[l] = r
}

// earliest returns the offset of the first of the equal source records, or -1 if some are in
// another partition or before the span.
func (x *match) earliest() int64 {
	if x.source.spread || x.earlier > 0 {
		return unknownOffset
	}
	return x.first
}

// expiryChance says whether the copy of a record can have expired.
type expiryChance uint8

const (
	impossible expiryChance = iota
	// possible: a trimmed partition has no copy of an earlier or no copy of a later record.
	possible
	// likely: the record is older than those whose copies a trimmed partition begins with.
	likely
)

// chanceOfExpiry judges an absent record of l by what the previous pass has found.
func (l *logState) chanceOfExpiry(a absence) (c expiryChance) {
	for _, target := range l.group.target {
		r, known := l.found.retained[target]
		// A rewound copier may have filled this partition with older records, but not yet the others.
		lacksLaterCopy := !known || a.record.offset >= r.high
		replaying := len(l.group.target) > 1 && lacksLaterCopy
		switch {
		case !target.hasExpired():
			if replaying && target.mayBeginLate() {
				c = possible
			}
		case a.earliest < 0, known && a.earliest <= r.low, len(l.found.retained) == 0 && !l.hasCopyBefore(a.earliest):
			return likely
		case !known, replaying:
			c = possible
		}
	}
	return c
}

// precedesTrimmedStart reports whether an absent record of l is older than the copies with which a trimmed
// target partition begins. A partition that begins with an older record cannot have deleted its copy.
func (l *logState) precedesTrimmedStart(a absence) bool {
	g := l.group
	if a.earliest < 0 || a.instead != nil || g.beginsWithCopier || !g.wasRead || len(l.found.retained) == 0 {
		return false
	}
	mayBeOfOtherPartition := g.source.any(func(source *logState) bool { return source != l && (source.trimmed || source.wasCleaned()) })
	return g.target.any(func(target *logState) bool {
		r, known := l.found.retained[target]
		mayBeCompacted := l.wasCleaned() && r.at-target.first < r.low-a.earliest
		mayBeginWithCopy := target.found.beginsWithCopy || mayBeCompacted || mayBeOfOtherPartition || g.otherWriters
		return known && target.hasExpired() && a.earliest <= r.low && mayBeginWithCopy
	})
}

func (l *logState) hasCopyBefore(offset int64) bool {
	first, exists := l.found.first.Source.Value()
	return exists && first < offset
}

// expiry holds the records of a group that the copier has passed, and whose copies may have expired.
type expiry struct {
	offsets  int64     // expired target offsets that are not assigned to a record yet
	doubtful []absence // at most maxDoubtful records whose expiry is only possible
}

// maxDoubtful bounds the memory of an expiry. Further records are unprovable.
const maxDoubtful = 1 << 16

// claimExpired assigns an expired offset to a record, or defers that until the pass is complete.
func (m matching) claimExpired(a absence, c expiryChance) {
	g := m.logs[a.record.log].group
	e := m.expiries[g]
	if e == nil {
		e = &expiry{}
		for _, l := range g.target {
			if e.offsets += l.expired; l.mayBeginLate() {
				e.offsets += l.from
			}
		}
		m.expiries[g] = e
	}
	if c == possible && len(e.doubtful) < maxDoubtful {
		e.doubtful = append(e.doubtful, a)
		return
	}
	e.offsets--
	m.count(a, Unprovable)
}

// shareExpired gives the remaining expired offsets to the oldest doubtful records. The others are missing.
func (m matching) shareExpired() {
	for _, e := range m.expiries {
		slices.SortFunc(e.doubtful, func(a, b absence) int {
			return cmp.Or(cmp.Compare(a.earliest, b.earliest), cmp.Compare(a.record.log, b.record.log))
		})
		for i, a := range e.doubtful {
			if int64(i) < e.offsets {
				m.count(a, Unprovable)
			} else {
				m.count(a, Missing)
			}
		}
	}
}

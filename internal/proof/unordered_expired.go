package proof

import (
	"cmp"
	"slices"
)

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
func (l *logState) mayBeginLate() bool { return l.from > 0 && !l.partial() && !l.group.aligned }

// noteRetained sees a target entry that is filed by digest.
func (m matching) noteRetained(x *match, e entry) {
	l := m.logs[e.log]
	mayBeginLate := l.mayBeginLate()
	if e.offset == l.first {
		// Without timestamps, nothing dates the copy of a record that compaction has removed.
		undated := !l.group.timed && x.earlier == 0 && l.group.any(sourceSide, (*logState).compacted)
		m.found[e.log].beginsLate = mayBeginLate && (x.source.n > 0 || undated)
	}
	if l.expired == 0 && !mayBeginLate || x.source.n == 0 || x.earliest() < 0 || l.group.otherWriters && !l.group.timed {
		return
	}
	f := &m.found[x.source.last.log]
	if f.retained == nil {
		f.retained = map[*logState]retained{}
	}
	r, known := f.retained[l]
	if !known || e.offset < r.at {
		r.low, r.at = x.source.last.offset, e.offset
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

// chance says whether the copy of a record can have expired.
type chance uint8

const (
	impossible chance = iota
	// possible: a trimmed partition has no copy of an earlier or no copy of a later record.
	possible
	// likely: the record is older than those whose copies a trimmed partition begins with.
	likely
)

// chanceOfExpiry judges an absent record of l by what the previous pass has found.
func (l *logState) chanceOfExpiry(a absence) (c chance) {
	for _, target := range l.group.logs[targetSide] {
		r, known := l.found.retained[target]
		// A rewound copier may have filled this partition with older records, but not yet the others.
		replaying := len(l.group.logs[targetSide]) > 1 && (!known || a.record.offset >= r.high)
		switch {
		case !target.hasExpired():
			if replaying && target.mayBeginLate() {
				c = possible
			}
		case a.earliest < 0, known && a.earliest <= r.low, !known && len(l.found.retained) == 0 && !l.hasCopyBefore(a.earliest):
			return likely
		case !known, replaying:
			c = possible
		}
	}
	return c
}

func (l *logState) hasCopyBefore(offset int64) bool {
	return len(l.found.first) > 0 && l.found.first[0].Source.Compare(place(offset)) < 0
}

// expiry holds the records of a group that the copier has passed, and whose copies may have expired.
type expiry struct {
	offsets  int64     // expired target offsets that are not assigned to a record yet
	doubtful []absence // at most maxDoubtful records whose expiry is only possible
}

// maxDoubtful bounds the memory of an expiry. Further records are unprovable.
const maxDoubtful = 1 << 16

// claimExpired assigns an expired offset to a record, or defers that until the pass is complete.
func (m matching) claimExpired(a absence, c chance) {
	g := m.logs[a.record.log].group
	e := m.expiries[g]
	if e == nil {
		e = &expiry{}
		for _, l := range g.logs[targetSide] {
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

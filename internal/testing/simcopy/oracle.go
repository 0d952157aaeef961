package simcopy

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Result is what a comparison says of a [Copy].
type Result struct {
	Outcome                      string // proven, failed, not-proven or empty
	Reason                       string
	From                         int64 // the first source offset that was compared
	Missing, Altered, Duplicates int64
	Pending, NotFound            int64
}

// Doubt names a result that is not true to the history, but is accepted because the logs fit
// another history too.
type Doubt string

// The doubts.
const (
	HiddenLoss    Doubt = "proven, and an equal record stands in for one that was not copied"
	NamedLoss     Doubt = "proven with the warning that an equal record can stand in, and one does"
	SeemingLoss   Doubt = "failed without a loss, because the copy of an unreadable record resembles a later one"
	UnknownOrigin Doubt = "complete, but not proven because of equal records"
)

// The ways in which a result can be wrong.
var (
	errIncomplete    = errors.New("proven, but the copy is not complete")
	errLeftOut       = errors.New("a record that must be compared is before the start of the comparison")
	errHidden        = errors.New("proven or empty, but an open transaction hides offsets")
	errStandIn       = errors.New("proven, but only equal records hide a loss, and no faultless copier leaves such logs")
	errDuplicates    = errors.New("the count of duplicates is wrong")
	errNothingProven = errors.New("proven, but the source has no record")
	errEmpty         = errors.New("empty, but the source has records")
	errNotEmpty      = errors.New("not empty, but the source has no record")
	errComplete      = errors.New("failed, but the copy is complete")
	errNoLoss        = errors.New("failed, but the copier lost nothing")
	errUnproven      = errors.New("not proven, but the copy is complete")
	errExactUnproven = errors.New("not proven, but the copy is exact")
	errUnnoticed     = errors.New("not failed, but a record is certainly lost")
	errMissing       = errors.New("the count of lost records is wrong")
)

// IsInexact reports whether a wrong result is still true about the copy: the result is not proven, has
// a wrong count, or blames the copier for records that the target does lack.
func IsInexact(err error) bool {
	inexact := []error{errNotEmpty, errNoLoss, errUnproven, errUnnoticed, errMissing}
	return slices.ContainsFunc(inexact, func(kind error) bool { return errors.Is(err, kind) })
}

// view is what can be read of a copy now.
type view struct {
	*Copy
	from    int64
	source  []entry // the records that are compared
	logs    []*Log  // the target partitions that are compared
	target  []entry
	copied  map[int64]bool // by source offset: a committed copy was written at some time
	trimmed bool           // the target
}

func (c *Copy) view(from int64) view {
	v := view{Copy: c, from: from, logs: c.Target, copied: map[int64]bool{}}
	v.source = filter(c.Source.visible(c.Uncommitted), func(e entry) bool { return e.Offset >= v.from })
	if !c.Repartitioned {
		v.logs = v.logs[:1]
	}
	for _, l := range v.logs {
		v.target, v.trimmed = append(v.target, l.visible(false)...), v.trimmed || l.start > 0
		for _, e := range l.written(false) {
			v.copied[e.origin] = true
		}
	}
	return v
}

// Judge returns an error if a result is wrong. [errors.Unwrap] of the error, if not nil, is the
// error without its details.
//
// A copy is complete if the source's records are on the target, in order, possibly among others.
// Order does not matter for a repartitioned copy. The copy of a compacted source is complete
// if the latest values agree.
//
// "Proven" requires a complete copy. "Failed" requires an incomplete one, and a fault of the copier. The
// only exceptions are the doubts, where the logs fit such a history too. "Not proven" is wrong only where the logs
// leave no doubt: see [view.exact] for a complete copy, and [view.losses] for a loss.
func (c *Copy) Judge(r Result) (Doubt, error) {
	isLeftOut := func(e entry) bool { return e.Offset < r.From && (!c.Since || e.Time >= 0) }
	if slices.ContainsFunc(c.Source.visible(c.Uncommitted), isLeftOut) {
		return "", errLeftOut
	}
	v := c.view(r.From)
	isCompared := func(e entry) bool { return !c.Since || e.Time >= 0 }
	hidden := !c.Uncommitted && c.Source.stable() < c.Source.end() && slices.ContainsFunc(c.Source.visible(true), isCompared)
	switch {
	case hidden && (r.Outcome == "proven" || r.Outcome == "empty"):
		return "", errHidden
	case r.Outcome == "empty" && len(v.source) > 0:
		return "", errEmpty
	case r.Outcome == "empty":
		return "", nil
	case r.Outcome == "proven":
		return v.judgeProven(r)
	case r.Outcome == "failed":
		return v.judgeFailed(r)
	}
	switch certain, _ := v.losses(); {
	case certain > 0:
		return "", errUnnoticed
	case !c.Uncommitted && c.Source.stable() < c.Source.end(), !v.complete(true):
		return "", nil
	case c.TargetCompacted && !v.latestAgree(true): // the cleaner will keep a wrong value
		return "", nil
	case v.hasRecentKeyOutsideSpan(): // its tombstone may be lost
		return "", nil
	case v.hasOpenTransaction() && v.hasEqual(c.Source.written(true)): // it can hide the true copies
		return UnknownOrigin, nil
	case len(v.source) == 0:
		return "", errNotEmpty
	case v.exact():
		return "", errExactUnproven
	case v.from > 0 && (v.hasEqual(c.Source.written(true)) || v.startIsUncertain()) && strings.Contains(r.Reason, "equal records"):
		return UnknownOrigin, nil
	}
	return "", errUnproven
}

func (v view) judgeProven(r Result) (Doubt, error) {
	switch {
	case !v.complete(false):
		return "", errIncomplete
	case v.SourceCompacted:
		return "", nil
	case len(v.source) == 0:
		return "", errNothingProven
	case !slices.ContainsFunc(v.source, func(e entry) bool { return !v.copied[e.Offset] }):
		if want, known := v.duplicates(); known && r.Duplicates != want {
			return "", fmt.Errorf("%w: want %d", errDuplicates, want)
		}
		return "", nil
	case strings.Contains(r.Reason, "equal records"):
		return NamedLoss, nil
	case v.Repartitioned, v.fitsFullCopy(), v.fitsLateStart(), v.beginsWithExpiredTwin():
		return HiddenLoss, nil
	}
	return "", errStandIn
}

func (v view) judgeFailed(r Result) (Doubt, error) {
	faulty := v.lastFault >= v.from || v.scattered || v.SourceCompacted && (v.copiesAborted || v.lastFault >= 0 && !v.complete(false))
	switch {
	case v.complete(true) && (!v.TargetCompacted || v.latestAgree(true)):
		return "", errComplete
	case !faulty && v.resemblesLoss(r):
		return SeemingLoss, nil
	case !faulty:
		return "", errNoLoss
	}
	// Another record in the place of a lost one makes it altered.
	if least, most := v.losses(); least > 0 && (r.Missing+r.Altered < least || r.Missing+r.Altered > most) {
		return "", fmt.Errorf("%w: want %d to %d", errMissing, least, most)
	}
	return "", nil
}

// content is the part of a record that is compared.
func (v view) content(e entry) Record {
	if e.Offset = 0; v.LogAppendTime || v.Restamped {
		e.Time = 0
	}
	return e.Record
}

func (v view) count(records []entry) map[Record]int {
	counts := make(map[Record]int, len(records))
	for _, e := range records {
		counts[v.content(e)]++
	}
	return counts
}

func (v view) hasEqual(records []entry) bool { return len(v.count(records)) < len(records) }

// complete applies the rule. Only latest values have a strict and a lenient reading.
func (v view) complete(strict bool) bool {
	switch {
	case v.SourceCompacted:
		return v.latestAgree(strict)
	case v.Repartitioned:
		have := v.count(v.target)
		for content, want := range v.count(v.source) {
			if have[content] < want {
				return false
			}
		}
		return true
	}
	_, found := v.match(v.source, v.target)
	return found
}

// match reports whether source is a subsequence of target, and returns the target records after it.
func (v view) match(source, target []entry) (rest []entry, found bool) {
	for ; len(source) > 0 && len(target) > 0; target = target[1:] {
		if v.content(source[0]) == v.content(target[0]) {
			source = source[1:]
		}
	}
	return target, len(source) == 0
}

func latest(records []entry) map[string]entry {
	byKey := map[string]entry{}
	for _, e := range records {
		byKey[e.Key] = e
	}
	return byKey
}

// latestAgree compares the latest value of each key. The strict reading also compares
// timestamps, and requires a tombstone unless the target's cleaner can have removed it.
func (v view) latestAgree(strict bool) bool {
	source, target := latest(v.source), latest(v.target)
	for key, want := range source {
		got, present := target[key]
		if got.Value != want.Value || strict && (present && v.content(got) != v.content(want) || !present && !v.TargetCompacted) {
			return false
		}
	}
	// A key that only the target has can be older, or another writer's. If the source has expired
	// records, it can also be that of a lost tombstone.
	if v.OtherWriters || !strict && (v.Since || v.from > 0) {
		return true
	}
	source = latest(v.Source.visible(v.Uncommitted))
	for key, got := range target {
		if _, present := source[key]; !present && got.Value != "" {
			return false
		}
	}
	return true
}

// exact reports whether the target has one copy of each source record since the very first, and
// nothing else. Where records are equal, only their offsets show that. It is therefore false if
// transactions have expired on the source, or if the target has any, because markers take offsets too.
func (v view) exact() bool {
	all := v.Source.written(v.Uncommitted)
	expired := filter(all, func(e entry) bool { return e.Offset < v.Source.start })
	if v.trimmed || len(v.target) != len(all) || int64(len(expired)) != v.Source.start {
		return false
	}
	if v.from > 0 && v.hasEqual(all) && slices.ContainsFunc(v.logs, (*Log).hasTransactions) {
		return false
	}
	if v.Repartitioned {
		return !slices.ContainsFunc(all, func(e entry) bool { return !v.copied[e.Offset] })
	}
	return slices.EqualFunc(all, v.target, func(s, t entry) bool { return t.origin == s.Offset })
}

// duplicates returns their number, if both logs are whole and the last target record is needed.
func (v view) duplicates() (n int64, known bool) {
	copies := filter(v.target, func(e entry) bool { return e.origin != foreign })
	rest, _ := v.match(v.source, v.target)
	whole := v.from == 0 && !v.trimmed && !v.TargetCompacted && !v.scattered
	alone := !v.SecondWriter && !v.copiesAborted
	return int64(len(copies) - len(v.source)), whole && alone && v.lastFault < 0 && len(rest) == 0 && !v.Repartitioned
}

// fitsFullCopy reports whether a copier that began at offset 0 and lost nothing can have left
// the logs. An expired offset, on either side, can have held any record.
func (v view) fitsFullCopy() bool {
	source, target := v.Source.visible(v.Uncommitted), v.target
	if ahead := v.Source.start - v.logs[0].start; ahead > 0 {
		target = target[min(ahead, int64(len(target))):]
	} else {
		source = source[min(int(-ahead), len(source)-len(v.source)):]
	}
	_, found := v.match(source, target)
	return found
}

// fitsLateStart reports whether a copier that began no later than the comparison, may have
// been rewound and never skipped a record can have left the logs.
func (v view) fitsLateStart() bool {
	known, next := v.count(v.Source.visible(v.Uncommitted)), 0
	for _, e := range v.target {
		if known[v.content(e)] == 0 {
			continue // another writer's
		}
		for next >= 0 && v.content(v.source[next]) != v.content(e) {
			next--
		}
		if next++; next == len(v.source) {
			return true
		}
	}
	return false
}

// beginsWithExpiredTwin reports whether the target has the copy of an expired record that equals the first
// compared one, even in its timestamp. Nothing that can be read tells the two apart.
func (v view) beginsWithExpiredTwin() bool {
	return slices.ContainsFunc(v.target, func(e entry) bool {
		isExpired := e.origin != foreign && e.origin < v.Source.start
		return isExpired && !v.LogAppendTime && !v.Restamped && v.content(e) == v.content(v.source[0])
	})
}

// hasRecentKeyOutsideSpan reports whether the target has a value from after the start of the comparison
// for a key that the compared records of a compacted source lack.
func (v view) hasRecentKeyOutsideSpan() bool {
	compared := latest(v.source)
	for key, e := range latest(v.target) {
		if _, found := compared[key]; !found && e.Value != "" && e.Time >= 0 {
			return v.SourceCompacted && v.Since && !v.LogAppendTime && !v.Restamped && !v.OtherWriters
		}
	}
	return false
}

func (v view) hasOpenTransaction() bool {
	return slices.ContainsFunc(v.logs, func(l *Log) bool { return l.stable() < l.end() })
}

// resemblesLoss reports whether the target has the copy of a record that the comparison cannot
// account for, and that looks like a compared record.
func (v view) resemblesLoss(r Result) bool {
	compared := v.count(v.source)
	return slices.ContainsFunc(v.target, func(e entry) bool {
		if e.origin == foreign {
			return v.lastFault >= 0 && r.Altered > 0
		}
		original := v.Source.entries[e.origin]
		if !v.Uncommitted && (original.state == aborted || e.origin >= v.Source.stable()) {
			return compared[v.content(e)] > 0 || r.Altered > 0 || v.TargetCompacted && !v.latestAgree(true)
		}
		// After an earlier fault, the records before Since do not show where the copy begins.
		unaccounted := original.cleaned || e.origin < v.Source.start || e.origin < v.from && v.lastFault >= 0
		looksAltered := r.Altered > 0 && slices.ContainsFunc(v.source, func(s entry) bool {
			return s.Time == e.Time && (s.Key == e.Key || s.Value == e.Value)
		})
		return unaccounted && (compared[v.content(e)] > 0 || looksAltered)
	})
}

// losses returns how many lost records a comparison must report, and how many it may. It demands
// none unless all records differ.
func (v view) losses() (least, most int64) {
	others := filter(v.target, func(e entry) bool { return e.origin == foreign })
	switch {
	case v.hasEqual(slices.Concat(v.Source.written(true), others)), v.scattered:
		return 0, 0
	case v.TargetCompacted && !v.SourceCompacted: // the cleaner can have removed any copy
		return 0, 0
	case v.OtherWriters && (v.LogAppendTime || v.Restamped): // a later record can be another writer's
		return 0, 0
	case v.rewound && (v.SourceCompacted && !v.caughtUp || v.Repartitioned && (v.trimmed || v.SourceCompacted)): // a replay can be under way
		return 0, 0
	case v.startIsUncertain():
		return 0, 0
	case (v.SourceCompacted || v.Repartitioned) && v.hasOpenTransaction():
		return 0, 0 // without order, an open transaction can hide the copy of any record
	}
	present, last := map[int64]bool{}, int64(-1)
	for _, e := range v.target {
		present[e.origin] = true
	}
	for _, e := range v.source {
		if present[e.Offset] {
			last = e.Offset
		}
	}
	byKey, onTarget, safe := latest(v.source), latest(v.target), v.expiredBelow()
	// Another record can pass for the altered copy of one that has not arrived.
	mixed := slices.ContainsFunc(v.target, func(e entry) bool { return e.origin == foreign || e.origin > last })
	for _, e := range v.source {
		if !present[e.Offset] && (e.Offset < last || mixed || v.StoredOffsets && e.Offset < v.Handled) {
			most++
		}
		required := !v.SourceCompacted || byKey[e.Key].Offset == e.Offset && e.Value != ""
		// Another writer can have overwritten the copy with any record of its key, and so can an uncommitted record.
		if _, hasKey := onTarget[e.Key]; hasKey && v.SourceCompacted && (v.OtherWriters || v.copiesAborted) {
			required = false
		}
		replayMayCopy := v.rewound && e.Offset >= v.Handled
		if required && !replayMayCopy && !v.copied[e.Offset] && safe <= e.Offset && v.isPassed(e, present) {
			least++
		}
	}
	if v.SourceCompacted { // the counts are keys, including those that the source has deleted
		most = int64(len(latest(slices.Concat(v.source, v.target))))
	}
	return least, most
}

// longRun is the number of matching records that no coincidence explains.
const longRun = 64

// startIsUncertain reports whether every match on the target can be the copy of an equal record from
// before the comparison. That is so without timestamps, unless the matches are many and begin near the start
// of the source, or two neighbors from there are neighbors on the target too.
func (v view) startIsUncertain() bool {
	untimed := v.LogAppendTime || v.Restamped
	if !untimed || v.from == 0 || v.Repartitioned || v.SourceCompacted {
		return false
	}
	position := map[int64]int{}
	for i, e := range v.source {
		position[e.Offset] = i
	}
	matches, next, first := map[int]bool{}, -1, len(v.source)
	for _, e := range v.target {
		i, compared := position[e.origin]
		if !compared {
			next = -1
			continue
		}
		if i == next && i < longRun {
			return false
		}
		matches[i], next, first = true, i+1, min(first, i)
	}
	return len(matches) < longRun || first > 8*longRun
}

// isPassed reports whether the target shows that the copier has passed a source record. A later
// record on the target does, unless it can be the copy of an equal record that the source no longer has.
// Compaction removes single records. Retention leaves only the untimed ones in doubt.
func (v view) isPassed(e entry, present map[int64]bool) bool {
	for _, l := range v.logs {
		// During a replay, a trimmed partition can have lost the copy of any record beyond those that it has.
		if v.Repartitioned && l.start > 0 && !slices.ContainsFunc(l.visible(false), func(t entry) bool { return t.origin > e.Offset }) {
			return false
		}
	}
	// So does the copier's offset, if some copy shows that it belongs to this topic, and no transaction hides the rest.
	if v.StoredOffsets && e.Offset < v.Handled && v.logs[0].stable() == v.logs[0].end() &&
		slices.ContainsFunc(v.source, func(s entry) bool { return present[s.Offset] }) {
		return true
	}
	var gone int64
	// The gaps that transactions leave cannot be told from those of the cleaner.
	if isCleaned := func(e entry) bool { return e.cleaned }; v.Source.hasTransactions() || slices.ContainsFunc(v.Source.entries[:e.Offset], isCleaned) {
		gone = int64(len(filter(v.Source.entries, isCleaned)))
	}
	if v.LogAppendTime || v.Restamped {
		if gone >= longRun { // even many later records can be copies of removed ones
			return false
		}
		gone = max(gone, min(v.Source.start, 1))
		if v.SourceCompacted && v.from > v.Source.start {
			gone += v.from
		}
	}
	// Without order, a record from before Since can be the copy of one that is not compared.
	undated := func(later entry) bool {
		return v.Since && v.from > 0 && later.Time < 0 && !v.LogAppendTime && !v.Restamped && (v.Repartitioned || v.SourceCompacted)
	}
	shows := func(later entry) bool { return later.Offset > e.Offset && present[later.Offset] && !undated(later) }
	return int64(len(filter(v.source, shows))) > min(gone, longRun)
}

// expiredBelow returns the lowest source offset whose copy cannot have expired on the target.
func (v view) expiredBelow() (offset int64) {
	for _, l := range v.logs {
		if l.start == 0 {
			continue
		}
		// Only the copy of a compared record shows where the target begins.
		left := filter(l.visible(false), func(e entry) bool {
			_, compared := slices.BinarySearchFunc(v.source, e.origin, func(s entry, offset int64) int { return int(s.Offset - offset) })
			return compared
		})
		if len(left) == 0 {
			return v.Source.end()
		}
		offset = max(offset, left[0].origin)
	}
	return offset
}

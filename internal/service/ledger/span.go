package ledger

import (
	"cmp"
	"math"
	"slices"
)

// A Kind says what is known about a range of source offsets.
type Kind uint8

// These are the kinds. Matched, Accepted and Uncompared are settled, and Doubtful and Missing are faults.
const (
	Unknown    Kind = iota
	Matched         // the target has each record
	Accepted        // a waiver has accepted the loss
	Uncompared      // retention removed the records or their copies before a comparison
	Doubtful        // the connector may have skipped the records; they are missing unless a comparison finds them
	Missing         // the target lacks the records, or has altered or reordered them
)

func (k Kind) isSettled() bool { return k == Matched || k == Accepted || k == Uncompared }
func (k Kind) isFault() bool   { return k == Doubtful || k == Missing }

// severity orders the kinds from the best to the worst.
var severity = [...]int{Matched: 0, Accepted: 1, Uncompared: 2, Unknown: 3, Doubtful: 4, Missing: 5}

// A Range is the source offsets from From up to To. A statement about it holds for at most Count of them, and the others are matched.
type Range struct {
	From  int64 `json:"from"`
	To    int64 `json:"to"`
	Count int64 `json:"count"`
}

// Between returns the range of all offsets from one up to another.
func Between(from, to int64) Range { return Range{from, max(from, to), max(0, to-from)} }

func (r Range) isExact() bool { return r.Count == r.To-r.From }

// within returns the part of a range from one offset up to another.
func (r Range) within(from, to int64) Range {
	part := Between(max(r.From, from), min(r.To, to))
	part.Count = min(part.Count, r.Count)
	return part
}

// A span is a range of one kind.
type span struct {
	Range
	Kind Kind `json:"kind"`
	// Clears counts how often a fault here was ended. It tells [Merge] whether a fault is older than its end.
	Clears int `json:"clears,omitempty"`
}

func compareSpans(a, b span) int {
	return cmp.Or(
		cmp.Compare(a.From, b.From),
		cmp.Compare(a.To, b.To),
		cmp.Compare(severity[a.Kind], severity[b.Kind]),
		cmp.Compare(a.Count, b.Count),
		cmp.Compare(a.Clears, b.Clears),
	)
}

// as returns the span with another kind, which holds for all its offsets.
func (s span) as(kind Kind) span {
	if s.Kind.isFault() && !kind.isFault() {
		s.Clears++
	}
	s.Kind = kind
	s.Count = s.To - s.From
	return s
}

// isWaived reports whether a waiver covers each offset of the span, so that nothing can be missing there.
func (s span) isWaived() bool { return s.Kind == Accepted && s.isExact() }

// A rule says what an event makes of a span.
type rule func(span) span

// becomes returns the rule that gives a kind to the spans of some other kinds, or to unknown spans if none are listed.
func becomes(kind Kind, from ...Kind) rule {
	if len(from) == 0 {
		from = []Kind{Unknown}
	}
	return func(s span) span {
		if slices.Contains(from, s.Kind) && !s.isWaived() {
			return s.as(kind)
		}
		return s
	}
}

// change applies a rule to the offsets of a range.
func (l Ledger) change(r Range, apply rule) Ledger { return l.changeAll([]Range{r}, apply) }

// changeAll applies a rule to sorted ranges that do not overlap. Offsets below the owed one are left out.
func (l Ledger) changeAll(ranges []Range, apply rule) Ledger {
	var changed []span
	rest := reader{l.spans, l.owed}
	for _, r := range ranges {
		for rest.at < r.From {
			changed = append(changed, rest.next(r.From))
		}
		for rest.at < r.To {
			before := rest.next(r.To)
			after := apply(before)
			if after.Kind != before.Kind && !r.isExact() {
				after.Count = min(after.Count, r.Count)
			}
			changed = append(changed, after)
		}
	}
	for rest.at < l.end() {
		changed = append(changed, rest.next(l.end()))
	}
	l.spans = join(changed)
	return l
}

// end returns the offset after the last span.
func (l Ledger) end() int64 {
	if len(l.spans) == 0 {
		return l.owed
	}
	return l.spans[len(l.spans)-1].To
}

// extend makes the copy owed from an earlier offset.
func (l Ledger) extend(owed int64) Ledger {
	if owed < l.owed {
		l.spans = join(slices.Concat([]span{{Range: Between(owed, l.owed)}}, l.spans))
		l.owed = owed
	}
	return l
}

// first returns the first offset from another one on whose span has a property, or [math.MaxInt64].
func (l Ledger) first(from int64, has func(Kind) bool) int64 {
	for _, s := range l.spans {
		if s.To > from && has(s.Kind) {
			return max(from, s.From)
		}
	}
	return math.MaxInt64
}

// A reader returns the spans of a ledger in pieces, and unknown spans after them.
type reader struct {
	spans []span
	at    int64
}

// limit returns where the next span ends.
func (r *reader) limit() int64 {
	if len(r.spans) == 0 {
		return math.MaxInt64
	}
	return r.spans[0].To
}

// next returns the next span, as far as it is below an offset.
func (r *reader) next(below int64) span {
	s := span{Range: Between(r.at, below)}
	if len(r.spans) > 0 {
		s = r.spans[0]
		if s.To <= below {
			r.spans = r.spans[1:]
		}
		s.Range = s.within(r.at, below)
	}
	r.at = s.To
	return s
}

// join joins equal neighbors.
func join(spans []span) (joined []span) {
	for _, s := range spans {
		if n := len(joined) - 1; n >= 0 && joined[n].continuesAs(s) {
			joined[n].To = s.To
			joined[n].Count += s.Count
		} else {
			joined = append(joined, s)
		}
	}
	if n := len(joined) - 1; n >= 0 && joined[n].Kind == Unknown && joined[n].Clears == 0 {
		return joined[:n]
	}
	return joined
}

func (s span) continuesAs(next span) bool {
	return s.Kind == next.Kind && s.Clears == next.Clears && s.isExact() == next.isExact()
}

// A comparison leaves at most mostSpans spans, of which at most mostSettled precede the first one that is not settled.
const mostSpans, mostSettled = 64, 32

// bounded folds the oldest and the newest spans if there are too many. So the first faults stay exact.
func (l Ledger) bounded() Ledger {
	settled := 0
	for settled < len(l.spans) && l.spans[settled].Kind.isSettled() {
		settled++
	}
	if n := settled - mostSettled + 1; n > 1 {
		l.spans = slices.Concat([]span{fold(l.spans[:n])}, l.spans[n:])
	}
	if last := mostSpans - 1; len(l.spans) > mostSpans {
		l.spans = slices.Concat(l.spans[:last], []span{fold(l.spans[last:])})
	}
	return l
}

// fold returns one span of the worst kind, which counts all offsets that are not matched.
func fold(spans []span) span {
	folded := span{Range{From: spans[0].From, To: spans[len(spans)-1].To}, Matched, spans[0].Clears}
	for _, s := range spans {
		if severity[s.Kind] > severity[folded.Kind] {
			folded.Kind = s.Kind
		}
		if s.Kind != Matched {
			folded.Count += s.Count
		}
		folded.Clears = min(folded.Clears, s.Clears)
	}
	if folded.Kind == Matched || folded.Kind == Unknown {
		return folded.as(folded.Kind)
	}
	return folded
}

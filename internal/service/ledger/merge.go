package ledger

import (
	"math"
	"slices"
)

// Merge joins what two processes know about a partition. The order of the two does not matter.
//
// A match counts only with the position that vouches for it, so the matches come from one ledger. That is the one that has
// come further, unless its position has passed a fault that only the other knows. Faults and waivers come from both.
func Merge(a, b Ledger) Ledger {
	if compare(a, b) < 0 {
		a, b = b, a
	}
	if !b.isOpen {
		return a
	}
	a, b = a.extend(b.owed), b.extend(a.owed)
	merged := a.with(b)
	if merged.Settled() < a.position.Source {
		merged = b.with(a)
	}
	merged.due = max(a.due, b.due)
	merged.repairs = a.repairs
	merged.earlier, merged.early = a.earlier, a.early
	merged.table = a.table
	if a.repairs == b.repairs {
		merged.earlier = max(a.earlier, b.earlier)
		merged.early = max(a.early, b.early)
		merged.table = slices.MaxFunc([]Table{a.table, b.table}, compareTables)
	}
	if settled := merged.Settled(); settled < merged.position.Source { // the two were opened at different offsets
		merged = merged.rewound(settled, 0)
	}
	return merged.bounded()
}

// with adds the faults and the waivers of another ledger, and ends the faults that the other has ended.
func (l Ledger) with(other Ledger) Ledger {
	var spans []span
	own, others := reader{l.spans, l.owed}, reader{other.spans, other.owed}
	for {
		below := min(own.limit(), others.limit())
		if below == math.MaxInt64 {
			l.spans = join(spans)
			return l
		}
		spans = append(spans, mergeSpans(own.next(below), others.next(below)))
	}
}

// mergeSpans joins two spans of the same offsets. It takes no match from the other one.
func mergeSpans(own, other span) span {
	isOtherLater := other.Clears > own.Clears
	isOtherWorse := other.Clears == own.Clears && severity[other.Kind] > severity[own.Kind]
	switch {
	case other.Kind.isFault() && (isOtherLater || isOtherWorse):
		return other
	case other.Kind == Accepted && isOtherLater:
		return other
	case own.Kind.isFault() && isOtherLater:
		return other.as(Unknown)
	default:
		return own
	}
}

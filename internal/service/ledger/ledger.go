// Package ledger keeps the evidence about the copy of one partition, and computes the verdict from it.
//
// A [Ledger] has the source offset from which a copy is owed, and the [Kind] of each range after that. It stores no verdict.
// An offset about which nothing is known is [Unknown], so a ledger that was lost, or was not saved, proves nothing.
//
// A ledger is a value. It changes only by the events in events.go, each of which returns a new one:
//
//	Demanded         the records up to an offset must be accounted for
//	Compared         a comparison has read both logs
//	Checked          the position is still valid under the present leaders
//	TargetTruncated  the target has lost copies
//	SourceTruncated  the source has other records at offsets that the connector has passed
//	Idle             the connector is not copying, and will resume at an offset
//	SourceDeleted    the source topic is gone
//	Orphaned         the target has records that the source has lost
//	TableCompared    a comparison has read the whole table of a compacted partition
//	Repaired         an approved repair has rewound the connector, and accepted a loss
//
// [Ledger.Verdict] judges a ledger by the present logs, [Ledger.Plan] says which repair ends its faults, and [Merge] joins
// the ledgers of two processes. The package has no I/O and no clock. search_test.go checks its rules exhaustively.
package ledger

import (
	"cmp"
	"slices"
)

// A Ledger is what is known about the copy of one partition. The zero value knows nothing, and is never proven.
type Ledger struct {
	isOpen bool
	// owed is the first source offset that needs a copy.
	owed int64
	// due is the source offset below which no range may be unknown. It is -1 until the source has been measured.
	due int64
	// spans follow each other from owed on, without holes. Every later offset is unknown.
	spans []span
	// position is where the next comparison begins. Every offset below it is settled, and its copy, if any, is
	// below the position's target offset. A matched range counts only while both logs are in the position's epochs.
	position Position
	// earlier counts the target offsets that were lost from before the copy's start. No rewind restores them.
	earlier int64
	// early counts the copies of records from before the copy's start. Most comparisons do not look for them, so only a repair resets it.
	early int64
	table Table
	// repairs is the number of the last repair that was applied.
	repairs int
}

// A Position is a source offset and a target offset, with the leader epochs in which they were valid.
type Position struct {
	Source int64  `json:"source"`
	Target int64  `json:"target"`
	Epochs Epochs `json:"epochs"`
}

// Epochs are the leader epochs of a source partition and its target.
type Epochs struct {
	Source int32 `json:"source"`
	Target int32 `json:"target"`
}

// NoEpoch stands for a leader epoch that is not known.
const NoEpoch = -1

// HaveEnded reports whether a known epoch is not the present one.
func (e Epochs) HaveEnded(now Epochs) bool {
	sourceEnded := e.Source != NoEpoch && e.Source != now.Source
	targetEnded := e.Target != NoEpoch && e.Target != now.Target
	return sourceEnded || targetEnded
}

// mayPrecede reports whether a known epoch may have ended before another one began.
func (e Epochs) mayPrecede(other Epochs) bool {
	precedes := func(a, b int32) bool { return a != NoEpoch && (b == NoEpoch || a < b) }
	return precedes(e.Source, other.Source) || precedes(e.Target, other.Target)
}

// A Table says whether the latest values of a compacted partition agree. Records alone do not show that after damage,
// because the target may have a record that the source has lost, or lack a tombstone that the source has purged.
type Table struct {
	// IsOwed says that the tables have not agreed since the partition was last damaged.
	IsOwed bool `json:"owed,omitempty"`
	// Outdated counts the keys that a rewind to First corrects.
	Outdated int64 `json:"outdated,omitempty"`
	First    int64 `json:"first,omitempty"`
	// Stale counts the keys that have a value only on the target. The first of their target offsets and the sum of all tell them from others.
	Stale     int64 `json:"stale,omitempty"`
	StaleFrom int64 `json:"staleFrom,omitempty"`
	StaleSum  int64 `json:"staleSum,omitempty"`
}

// Differs reports whether the last comparison of the tables has found a fault.
func (t Table) Differs() bool { return t.Outdated+t.Stale > 0 }

// Open returns the ledger of a copy that is owed from a source offset, and is compared from a position.
// The offsets in between can no longer be compared, and are counted as such.
func Open(owed int64, at Position) Ledger {
	l := Ledger{isOpen: true, owed: owed, due: -1, position: at}
	return l.change(Between(owed, at.Source), becomes(Uncompared))
}

// IsOpen reports whether it is known from where the copy is owed.
func (l Ledger) IsOpen() bool { return l.isOpen }

// Owed returns the first source offset that needs a copy.
func (l Ledger) Owed() int64 { return l.owed }

// IsDemanded reports whether a comparison has ever seen the end of the source.
func (l Ledger) IsDemanded() bool { return l.isOpen && l.due >= 0 }

// Position returns where the next comparison begins. It never passes a fault.
func (l Ledger) Position() Position { return l.position }

// Early counts the copies of records from before the copy's start that were found since the last repair.
func (l Ledger) Early() int64 { return l.early }

// Table returns what is known about the latest values.
func (l Ledger) Table() Table { return l.table }

// Settled returns the first source offset that is unknown, doubtful or missing.
func (l Ledger) Settled() int64 { return l.SettledFrom(l.owed) }

// SettledFrom is like [Ledger.Settled], but leaves out the offsets before one.
func (l Ledger) SettledFrom(offset int64) int64 {
	return min(max(offset, l.end()), l.first(offset, func(k Kind) bool { return !k.isSettled() }))
}

// Repairs returns the number of the last repair that the ledger has.
func (l Ledger) Repairs() int { return l.repairs }

// Seen returns the source offset from which nothing is known.
func (l Ledger) Seen() int64 {
	for _, s := range slices.Backward(l.spans) {
		if s.Kind != Unknown {
			return s.To
		}
	}
	return l.owed
}

// Ranges returns the ranges of a kind.
func (l Ledger) Ranges(kind Kind) (all []Range) {
	for _, s := range l.spans {
		if s.Kind == kind {
			all = append(all, s.Range)
		}
	}
	return all
}

// Count returns how many offsets of a kind there are from one offset up to another, at most.
func (l Ledger) Count(kind Kind, from, to int64) (n int64) {
	for _, r := range l.Ranges(kind) {
		n += r.within(from, to).Count
	}
	return n
}

// Unknown returns how many offsets from one up to another are unknown.
func (l Ledger) Unknown(from, to int64) int64 {
	return l.Count(Unknown, from, to) + Between(max(from, l.end()), to).Count
}

// Equal reports whether two ledgers know the same.
func (l Ledger) Equal(other Ledger) bool { return compare(l, other) == 0 }

// compare orders ledgers by how far they have come. Only equal ledgers have the same rank.
func compare(a, b Ledger) int {
	return cmp.Or(
		compareBool(a.isOpen, b.isOpen),
		cmp.Compare(a.repairs, b.repairs),
		cmp.Compare(a.position.Epochs.Source, b.position.Epochs.Source),
		cmp.Compare(a.position.Epochs.Target, b.position.Epochs.Target),
		cmp.Compare(a.position.Source, b.position.Source),
		cmp.Compare(a.position.Target, b.position.Target),
		cmp.Compare(a.Seen(), b.Seen()),
		cmp.Compare(b.owed, a.owed),
		cmp.Compare(a.due, b.due),
		cmp.Compare(a.earlier, b.earlier),
		cmp.Compare(a.early, b.early),
		compareTables(a.table, b.table),
		slices.CompareFunc(a.spans, b.spans, compareSpans),
	)
}

// compareTables puts the worse table last.
func compareTables(a, b Table) int {
	return cmp.Or(
		compareBool(a.IsOwed, b.IsOwed),
		cmp.Compare(a.Outdated, b.Outdated),
		cmp.Compare(a.Stale, b.Stale),
		cmp.Compare(a.StaleFrom, b.StaleFrom),
		cmp.Compare(a.StaleSum, b.StaleSum),
		cmp.Compare(b.First, a.First),
	)
}

func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	default:
		return -1
	}
}

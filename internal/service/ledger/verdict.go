package ledger

import "math"

// Logs is the present state of a source partition and its target. The zero value says that they cannot be seen.
type Logs struct {
	AreSeen bool
	// AreReplaced says that one of the topics was recreated, or that the target was deleted.
	AreReplaced          bool
	SourceEnd, TargetEnd int64
	Epochs               Epochs
}

// LastLogs assumes that both logs are intact since the last comparison. Use it only for a copy that has ended.
func (l Ledger) LastLogs() Logs {
	return Logs{AreSeen: true, SourceEnd: math.MaxInt64, TargetEnd: math.MaxInt64, Epochs: l.position.Epochs}
}

// A Verdict says whether the copy of a partition is proven, and otherwise why not.
type Verdict uint8

// These are the verdicts. The zero value is not proven.
const (
	NotCompared Verdict = iota // a record that is due has not been compared
	NotSeen                    // a log cannot be seen
	NotChecked                 // a log has a new leader or has become shorter, and the position has not been checked
	InDoubt                    // the source was truncated, and its new records have not been compared
	TableOwed                  // the latest values have not been compared since the partition was damaged
	Damaged                    // the target lacks records, has early copies, or its table differs
	Proven                     // each record that is due is on the target, or is counted as uncompared or accepted
)

// Verdict judges the ledger by the present logs.
func (l Ledger) Verdict(now Logs) Verdict {
	if l.IsDamaged() {
		return Damaged
	}
	return l.VerdictUpTo(l.due, now)
}

// VerdictUpTo judges only the records below a source offset.
func (l Ledger) VerdictUpTo(end int64, now Logs) Verdict {
	due := min(end, now.SourceEnd)
	switch {
	case l.isDamagedBelow(end), now.AreReplaced:
		return Damaged
	case !now.AreSeen:
		return NotSeen
	case !l.isOpen:
		return NotCompared
	case l.NeedsCheck(now):
		return NotChecked
	case l.first(l.owed, Kind.isFault) < due:
		return InDoubt
	case end < 0, l.Settled() < due:
		return NotCompared
	case l.table.IsOwed && !l.IsDamaged(): // a later fault keeps it owed
		return TableOwed
	default:
		return Proven
	}
}

// IsDamaged reports whether the ledger has a fault that stays until its records are found, or until a repair.
func (l Ledger) IsDamaged() bool { return l.isDamagedBelow(math.MaxInt64) }

func (l Ledger) isDamagedBelow(end int64) bool {
	hasMissing := l.first(l.owed, func(k Kind) bool { return k == Missing }) < end
	return hasMissing || l.earlier+l.early > 0 || l.table.Differs()
}

// NeedsCheck reports whether a log may have changed behind the position.
func (l Ledger) NeedsCheck(now Logs) bool {
	at := l.position
	return at.Epochs != now.Epochs || now.SourceEnd < at.Source || now.TargetEnd < at.Target
}

// A Plan is the repair that ends the faults of a ledger.
type Plan struct {
	// To is the source offset from which the connector must copy again.
	To int64
	// A waiver must accept the rest. Lost has the missing ranges that the source has deleted, Earlier
	// counts the lost target offsets from before the copy's start, and Stale the keys that only the target has.
	Lost           []Range
	Earlier, Stale int64
}

// Plan returns the repair of a source partition that has the offsets from one up to another.
func (l Ledger) Plan(logStart, logEnd int64) Plan {
	p := Plan{To: l.SettledFrom(logStart), Earlier: l.earlier, Stale: l.table.Stale}
	if l.table.Outdated > 0 {
		p.To = min(p.To, max(logStart, l.table.First))
	}
	p.To = min(p.To, logEnd)
	for _, s := range l.spans {
		if s.Kind.isFault() && s.From < logStart {
			p.Lost = append(p.Lost, s.within(s.From, logStart))
		}
	}
	return p
}

package ledger

import "slices"

// Demanded notes that the copy is proven only once the records below a source offset are accounted for.
func (l Ledger) Demanded(end int64) Ledger {
	l.due = max(l.due, end)
	return l
}

// demandedAgain is [Ledger.Demanded] for a ledger that has seen the source's end. No lower offset may take the place of that end.
func (l Ledger) demandedAgain(end int64) Ledger {
	if !l.IsDemanded() {
		return l
	}
	return l.Demanded(end)
}

// A Comparison is what one reading of both logs has found. The ledger's position was checked before it.
type Comparison struct {
	// Start is where it began. That is the ledger's position, or an earlier one.
	Start Position
	// The source had deleted the offsets below Expired. The target has no copies of Lacking of those that were unknown.
	Expired, Lacking int64
	// The target has every record from Expired up to To, except for the Missing ones, which are sorted, and
	// for a number of Unprovable ones, whose copies its retention may have removed.
	To         int64
	Missing    []Range
	Unprovable int64
	// MayBeMissing has the unprovable records that may be the missing ones instead, in order.
	MayBeMissing []Range
	// Early counts the copies of records from before the copy's start.
	Early int64
	// Reached is where another comparison can continue. It is nil if there is no such position, or
	// if an election during the comparison has left it without the epochs that it needs.
	Reached *Position
}

// Compared notes a comparison. Only a record that was found ends a fault, and only one that was missed ends a match.
func (l Ledger) Compared(c Comparison) Ledger {
	l = l.extend(c.Start.Source)
	l = l.expire(Between(c.Start.Source, c.Expired), c.Lacking)
	l = l.changeAll(c.MayBeMissing, becomes(Missing))
	found := Between(max(c.Start.Source, c.Expired), c.To).without(c.Missing)
	if c.Unprovable == 0 {
		l = l.changeAll(found, becomes(Matched, Unknown, Uncompared, Doubtful, Missing))
	} else {
		for i := range found {
			found[i].Count = min(found[i].Count, c.Unprovable)
		}
		l = l.changeAll(found, becomes(Uncompared))
		l = l.changeAll(found, becomes(Missing, Doubtful))
	}
	l = l.changeAll(c.Missing, becomes(Missing, Unknown, Matched, Accepted, Uncompared, Doubtful))
	l.early = max(l.early, c.Early)
	l.table.IsOwed = l.table.IsOwed || l.IsDamaged()
	switch settled := l.Settled(); {
	case settled < l.position.Source:
		l.position.Source = c.Start.Source
		l.position.Target = c.Start.Target
	case c.Reached != nil && c.Reached.follows(l.position) && c.Reached.Source <= settled:
		l.position = *c.Reached
	}
	return l.bounded()
}

func (p Position) follows(other Position) bool {
	return p.Source >= other.Source && p.Target >= other.Target
}

// expire notes that the source has deleted a range. It is not known which of its offsets lack a copy, so the first ones stand for them.
func (l Ledger) expire(r Range, lacking int64) Ledger {
	l = l.change(r, becomes(Missing, Doubtful))
	for rest := (reader{l.spans, l.owed}); rest.at < r.To && lacking > 0; {
		if s := rest.next(r.To); s.Kind == Unknown {
			from := max(s.From, r.From)
			lost := Between(from, min(s.To, from+lacking))
			l = l.change(lost, becomes(Missing))
			lacking -= lost.Count
		}
	}
	return l.change(r, becomes(Uncompared))
}

// without returns the parts of a range that sorted others do not cover.
func (r Range) without(others []Range) (parts []Range) {
	from := r.From
	for _, other := range slices.Concat(others, []Range{Between(r.To, r.To)}) {
		if part := r.within(from, other.From); part.Count > 0 {
			parts = append(parts, part)
		}
		from = max(from, other.To)
	}
	return parts
}

// Checked notes that both logs are intact up to the position. A new leader may lack anything
// after it, so the later matches are void, and all that the source has now is due.
func (l Ledger) Checked(now Logs) Ledger {
	if l.position.Epochs.HaveEnded(now.Epochs) {
		l = l.change(Between(l.position.Source, l.end()), becomes(Unknown, Matched))
		l = l.demandedAgain(now.SourceEnd)
	}
	l.position.Epochs = now.Epochs
	return l
}

// TargetTruncated notes that the target has lost the copies of the records from a source offset on, and a number of
// offsets from before the copy's start. If there are other copies, they are at or after a target offset.
func (l Ledger) TargetTruncated(source, target, earlier int64) Ledger {
	l = l.extend(source)
	l = l.change(Between(source, l.position.Source), becomes(Missing))
	l = l.change(Between(source, l.end()), becomes(Missing, Matched, Accepted, Uncompared))
	l.earlier = max(l.earlier, earlier)
	return l.rewound(source, target)
}

// SourceTruncated notes that the source has lost its records from an offset on, although the connector may have read up to another.
// The records that now get those offsets need copies, which are at or after a target offset.
func (l Ledger) SourceTruncated(source, read, target int64) Ledger {
	l = l.extend(source)
	l = l.change(Between(source, max(read, l.position.Source, l.Seen())), func(s span) span {
		if s.Kind == Missing {
			return s
		}
		return s.as(Doubtful) // a waiver was for the records that had these offsets before
	})
	return l.rewound(source, target)
}

// rewound moves the position back after damage.
func (l Ledger) rewound(source, target int64) Ledger {
	l.position.Source = min(l.position.Source, source)
	l.position.Target = min(l.position.Target, target)
	return l.Orphaned()
}

// Idle notes that the connector is not copying, and will resume at a source offset. It will
// copy no doubtful record before that offset, and no record that the source has deleted.
func (l Ledger) Idle(resumes, logStart int64) Ledger {
	l = l.change(Between(l.owed, resumes), becomes(Missing, Doubtful))
	l = l.change(Between(resumes, logStart), becomes(Missing, Unknown, Doubtful))
	l.table.IsOwed = l.table.IsOwed || l.IsDamaged()
	return l
}

// SourceDeleted notes that the source topic is gone. A record that is due, and was not found, now counts as missing.
func (l Ledger) SourceDeleted() Ledger {
	return l.change(Between(l.owed, l.due), becomes(Missing, Unknown, Doubtful))
}

// Orphaned notes that the target has records that the source no longer has, and that may be the latest of their keys.
func (l Ledger) Orphaned() Ledger {
	l.table.IsOwed = true
	return l
}

// TableCompared notes a comparison of the latest values. The table stays owed while the partition is damaged.
func (l Ledger) TableCompared(t Table) Ledger {
	l.table = t
	l.table.IsOwed = l.IsDamaged()
	return l
}

// A Repair is an approved rewind of the connector.
type Repair struct {
	// Number counts the repairs of the partition, this one included.
	Number int
	// To has the offset from which the connector copies again, and the target's end while it was stopped.
	To Position
	// Accepted has the ranges whose loss a waiver has accepted.
	Accepted []Range
}

// Repaired notes a repair, unless the ledger has it. The records from the rewind on must be found again.
func (l Ledger) Repaired(r Repair) Ledger {
	if r.Number <= l.repairs {
		return l
	}
	l.repairs = r.Number
	l = l.extend(r.To.Source)
	l = l.demandedAgain(max(l.Seen(), r.To.Source))
	l = l.change(Between(r.To.Source, l.end()), func(s span) span {
		if s.isWaived() {
			return s
		}
		return s.as(Unknown)
	})
	for _, accepted := range r.Accepted {
		if accepted.isExact() { // count a cleared fault, so that Merge prefers the waiver to the gap that another process finds
			l = l.change(accepted, becomes(Missing))
		}
		l = l.change(accepted, becomes(Accepted, Unknown, Doubtful, Missing))
	}
	l.earlier, l.early = 0, 0
	l.table = Table{IsOwed: true}
	// After an election that the ledger has not seen, only the old position can show a truncation.
	if l.Settled() >= r.To.Source && !l.position.Epochs.mayPrecede(r.To.Epochs) {
		l.position = r.To
		return l
	}
	return l.rewound(r.To.Source, l.position.Target)
}

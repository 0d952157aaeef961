package engine

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// restore decides for Restore, which makes Connect's offsets for the alias exactly equal to
// a backup. The plan has one row for each entry of the backup.
//
// Only the stored offsets matter, not whether the connector has run. Rewinding an offset
// duplicates records and moving it forward skips records, whichever client changed it last.
func (d *decider) restore() Action {
	d.history()
	d.checkClusters()
	tasks := d.checkStopped()
	d.addUnlessWaived(d.seen.Resource)
	stored, _ := d.storedOffsets()
	if d.refused() {
		return refuse
	}
	writes := d.changesTo(stored)
	if len(writes) > 0 {
		if _, measured := d.measured(); !measured {
			return refuse
		}
	}
	switch {
	case tasks > 0:
		return AwaitTasks
	case d.refused():
		return refuse
	case len(writes) == 0:
		return Done
	case !d.seen.Settled:
		return Settle
	default:
		return d.write(writes)
	}
}

// changesTo returns the sorted changes to the stored offsets. It adds a finding for each
// change that is not allowed.
func (d *decider) changesTo(stored Offsets) []Change {
	now, measured := d.seen.Measured.Get()
	rest := maps.Clone(stored)
	var writes []Change
	for _, r := range d.plan.Body.Rows {
		delete(rest, r.TopicPartition)
		was := stored[r.TopicPartition]
		restored := r.Write.Result()
		if was == restored {
			continue
		}
		writes = append(writes, Change{r.TopicPartition, r.Write})
		d.checkRewind(r.TopicPartition, was, restored)
		if measured && d.checkSameLog(r, now) {
			d.checkSkip(r.TopicPartition, was, restored, now[r.TopicPartition].Range.Start)
		}
	}
	var absent offsetmap.SourceOffset
	for tp, was := range rest {
		writes = append(writes, Change{tp, absent.Restore()})
		d.checkRewind(tp, was, absent)
	}
	slices.SortFunc(writes, func(a, b Change) int { return a.Compare(b.TopicPartition) })
	return writes
}

// storedOffsets returns the stored offsets, and adds a finding for each entry of another alias.
func (d *decider) storedOffsets() (Offsets, bool) {
	s, ok := d.stored()
	for _, f := range s.Foreign {
		d.find(Moved, checkid.OffsetsForeign, "", "Connect stores an offset entry that does not belong to source alias %q: %s", d.plan.Body.Connector.SourceAlias, f)
	}
	return s.Offsets, ok
}

// checkRewind reports an offset that would be rewound. A cleared offset rewinds to the first
// record.
func (d *decider) checkRewind(tp offsetmap.TopicPartition, from, to offsetmap.SourceOffset) {
	if from.Compare(to) <= 0 {
		return
	}
	m, _ := from.Value()
	by := uint64(m) + 1 // also for M = 2^63 - 1
	where := "no offset, so the connector would start at the first record"
	if v, exists := to.Value(); exists {
		by, where = uint64(m-v), fmt.Sprintf("M = %d", v)
	}
	d.findUnlessWaived(checkid.RestoreRewind, fmt.Sprintf("%s:%d", tp, by), "Connect stores offset %s, but the backup has %s: %s would be copied again",
		from, where, english.Count(by, "offset"))
}

// checkSkip reports an offset that would be moved forward over records that the source still
// has, which would never be copied. An absent offset counts as the first record.
func (d *decider) checkSkip(tp offsetmap.TopicPartition, from, to offsetmap.SourceOffset, start offsetmap.NextOffset) {
	next, _ := offsetmap.Next(0)
	where := "no offset, so the connector starts at the first record"
	if m, exists := from.Value(); exists {
		next, where = from.Next(), fmt.Sprintf("M = %d", m)
	}
	skipped, known := to.Next().Sub(next)
	left, measured := to.Next().Sub(start)
	allExpired := measured && left <= 0
	if !known || skipped <= 0 || allExpired {
		return
	}
	remaining := "an unknown number"
	if measured {
		remaining = strconv.FormatInt(min(left, skipped), 10)
	}
	d.findUnlessWaived(checkid.RestoreSkip, fmt.Sprintf("%s:%d", tp, skipped),
		"Connect stores %s, but the backup has offset %s: %s would be skipped, of which the source still has %s",
		where, to, english.Count(skipped, "offset"), remaining)
}

// findUnlessWaived adds a blocking finding, unless the plan waives exactly its scope.
func (d *decider) findUnlessWaived(check, scope, format string, args ...any) {
	f := blocking(check, scope, offsetmap.Exact, format, args...)
	if !planWaives(d.plan, f) {
		d.add(Blocked, f)
	}
}

// checkSameLog reports whether an offset to restore belongs to the current log, and adds a
// finding if not.
func (d *decider) checkSameLog(r offsetmap.Row, now Measurements) bool {
	const check = checkid.RestoreOtherLog
	m, exists := now[r.TopicPartition]
	restored := r.Write.Result()
	next := restored.Next()
	scope := r.String()
	switch {
	case !exists:
		d.find(Moved, check, scope, "the partition no longer exists on the source, so the Connect offset %s cannot be restored", restored)
	case m.TopicID != r.TopicID:
		d.find(Moved, check, scope, "the topic was recreated after the backup: its id is %s but was %s, and the Connect offset %s belongs to the old topic",
			m.TopicID, r.TopicID, restored)
	case m.Range.End.IsNone():
		d.find(Unknown, check, scope, "could not read the log end offset")
	case next.IsNone() || m.Range.End.Compare(next) < 0:
		d.find(Moved, check, scope, "the log end offset is %s, so the log does not contain the Connect offset %s: the log was truncated after the backup",
			m.Range.End, restored)
	default:
		return true
	}
	return false
}

// refuseIfRestored refuses a plan that was made before a backup was restored, and reports whether
// it did.
func (d *decider) refuseIfRestored(h History) bool {
	if h.Restored {
		d.find(Moved, checkid.JournalRestored, "", "a backup of the connector's offsets was restored, perhaps only in part, after the plan was made: the plan is out of date")
	}
	return h.Restored
}

package translate

import (
	"fmt"
	"slices"
	"sync/atomic"
)

// Before the first sync, nothing says who copied a record, and one that is found says nothing
// of the next: a Flink job or MirrorMaker 1 may have put that anywhere. So every unread record
// there is followed on the target, and those out of place are looked for in all partitions.

// strayLimit is how many records that are out of place one recording holds in memory.
const strayLimit = 4 * searchLimit

// unsynced is a partition's records that no sync vouches for and that were not found in order.
type unsynced struct {
	part    *partition
	missing []fingerprint
}

func (part *partition) unsyncedPositions() (all []*position) {
	for i := range part.Positions {
		p := &part.Positions[i]
		if p.Anchor == nil && p.Committed >= 0 && p.Committed <= part.End && (part.Began == nil || p.Committed != part.Began.Up) {
			all = append(all, p)
		}
	}
	return all
}

// followUnsynced bounds the positions before the first sync by the copies of all their unread
// records. held counts towards strayLimit.
func (part *partition) followUnsynced(source, target log, held *atomic.Int64) (unsynced, error) {
	u, until := unsynced{part: part}, pair{source.end, target.end}
	for _, s := range part.Syncs {
		if s.Up < until.Up {
			until = s
		}
	}
	var near []*position
	for _, p := range part.unsyncedPositions() {
		p.NotAfter = new(min(until.Down, target.end))
		if n := until.Up - max(p.offset(), source.start); n > searchLimit {
			p.Unchecked = fmt.Sprintf("%d unread offsets have no sync, too many to compare", n)
		} else {
			near = append(near, p)
		}
	}
	if len(near) == 0 {
		return u, nil
	}
	unread, err := source.records(near[0].Committed, until.Up)
	if err != nil {
		return u, err
	}
	places, err := near[0].followUnread(unread, target, until.Down)
	n := int64(len(unread) - len(places))
	tooMany := n > 0 && held.Add(n) > strayLimit
	if !tooMany {
		u.missing = slices.Clone(unread[len(places):])
	}
	for _, p := range near {
		i := indexFrom(unread, p.Committed)
		if i < len(places) {
			p.NotAfter = new(places[i])
		}
		if tooMany && i < len(unread) {
			p.Unchecked = fmt.Sprintf("%d records without a sync were not found in order, too many to look for", n)
		}
	}
	return u, err
}

// followUnread follows a position's unread records below an offset of the target, as far as none
// can take another unread record's copy for its own.
func (p *position) followUnread(unread []fingerprint, target log, below int64) ([]int64, error) {
	if i := slices.IndexFunc(unread, func(f fingerprint) bool { return f.Timestamp < 0 }); i >= 0 {
		unread = unread[:i] // it fits a twin of any time
	}
	if len(unread) == 0 || p.Replay != nil && p.Replay.Unchecked == "" && p.Replay.From < below { // first copies of later records
		return nil, nil
	}
	from, err := target.earliest(unread[:1])
	if err != nil {
		return nil, err
	}
	if p.Next != nil && !p.Next.Distinct { // begin behind the twins that were read
		previous, err := searchByTime(target, p.Previous)
		if err != nil {
			return nil, err
		}
		from = max(from, previous+1)
	}
	return target.follow(unread, from, below)
}

// findStrays looks for the missing records of a topic in each partition of its target. Both
// are indexed by partition.
func findStrays(topic []unsynced, targets []log) error {
	var missing []fingerprint
	unseen := make([][]fingerprint, len(topic))
	for i, u := range topic {
		missing, unseen[i] = append(missing, u.missing...), slices.Clone(u.missing)
	}
	for n, target := range targets {
		from, err := target.earliest(missing)
		if err != nil {
			return err
		}
		if target.end-from > searchLimit {
			for _, u := range topic {
				u.unchecked(u.missing, "some are not in their place, and partition %d of the target is too long to search", n)
			}
			continue
		}
		copies, err := target.firsts(from, target.end)
		if err != nil {
			return err
		}
		for i, u := range topic {
			u.noteStrays(topic, n, copies)
			unseen[i] = slices.DeleteFunc(unseen[i], func(f fingerprint) bool { return copies.of(f) != nowhere })
		}
	}
	for i, u := range topic {
		// The connector is past them, so they are not merely late.
		if len(u.part.Syncs) > 0 && i < len(targets) && !targets[i].compacted {
			u.unchecked(unseen[i], "the target has no copy of some: they were changed, have expired, or were never copied")
		}
		if len(targets) > 1 {
			u.unchecked([]fingerprint{{Offset: u.part.Start - 1}}, "some have expired on the source, and cannot be looked for in other partitions")
		}
	}
	return nil
}

// noteStrays holds back, in partition n, each group that has an unread record among the copies.
func (u unsynced) noteStrays(topic []unsynced, n int, copies firsts) {
	if len(copies) == 0 {
		return
	}
	for _, p := range u.part.unsyncedPositions() {
		switch at := copies.of(u.missing[indexFrom(u.missing, p.Committed):]...); {
		case at == nowhere:
		case n >= len(topic):
			p.Unchecked = fmt.Sprintf("unread records lie in partition %d of the target, which the source lacks and the plan does not set", n)
		case topic[n].part == u.part:
			p.NotAfter = new(min(*p.NotAfter, at))
		default:
			topic[n].part.holdBack(p.Groups, at)
		}
	}
}

func (part *partition) holdBack(groups []string, at int64) {
	if part.Strays == nil {
		part.Strays = map[string]int64{}
	}
	for _, group := range groups {
		if before, ok := part.Strays[group]; !ok || at < before {
			part.Strays[group] = at
		}
	}
}

// unchecked gives a reason to the positions that have none and have not read all the records.
func (u unsynced) unchecked(records []fingerprint, format string, args ...any) {
	for _, p := range u.part.unsyncedPositions() {
		if p.Unchecked == "" && indexFrom(records, p.Committed) < len(records) {
			p.Unchecked = "of the unread records without a sync, " + fmt.Sprintf(format, args...)
		}
	}
}

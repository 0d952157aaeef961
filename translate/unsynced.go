package translate

import (
	"fmt"
	"slices"
	"sync/atomic"
)

// Before the first sync, it is unknown which program copied a record. Finding one record says
// nothing about the next, which a Flink job or MirrorMaker 1 may have written anywhere. So every
// unread record in that range is traced on the target, and misplaced records are searched for in
// all partitions.

// misplacedLimit is the maximum number of misplaced records that one recording holds in memory.
const misplacedLimit = 4 * searchLimit

// unsynced holds the records that no sync covers, starting at the first one that was not found
// in order. It also holds the positions that have read none of those records.
type unsynced struct {
	part      *partition
	positions []*position
	missing   []fingerprint
	first     int64  // offset of those, or of an unread twin that may have been given the copy of one
	seen      []bool // in any partition
	passed    int    // how many precede a record that was certainly copied
}

// beganAt reports whether the connector was started at exactly a position, which then needs no sync.
func (part *partition) beganAt(p *position) bool {
	return part.Began != nil && p.Committed == part.Began.Up
}

func (part *partition) unsyncedPositions() (all []*position) {
	for i := range part.Positions {
		p := &part.Positions[i]
		if p.Anchor == nil && p.Committed <= part.End && !part.beganAt(p) {
			all = append(all, p)
		}
	}
	return all
}

// followUnsynced bounds the positions before the first sync by the copies of all their unread
// records. held counts towards misplacedLimit.
func (part *partition) followUnsynced(source, target log, held *atomic.Int64) ([]*unsynced, error) {
	until := pair{source.end, target.end}
	for _, s := range part.Syncs {
		if s.Up < until.Up {
			until = s
		}
	}
	var near []*position
	for _, p := range part.unsyncedPositions() {
		if p.Committed < 0 && until.Up <= source.start { // without a commit, all that the source has is unread
			continue
		}
		p.NotAfter = new(min(until.Down, target.end))
		if n := until.Up - max(p.offset(), source.start); n > searchLimit {
			p.Unchecked = fmt.Sprintf("%d unread offsets have no offset sync, too many to compare", n)
		} else {
			near = append(near, p)
		}
	}
	if len(near) == 0 {
		return nil, nil
	}
	unread, err := source.records(near[0].Committed-neighbors, until.Up)
	if err != nil {
		return nil, err
	}
	var all []*unsynced
	for len(near) > 0 { // repeat after each break, which does not affect the groups after it
		unread = unread[indexFrom(unread, near[0].Committed):]
		places, err := part.followUnread(near[0], unread, target, until.Down)
		if err != nil {
			return nil, err
		}
		u := &unsynced{part: part, missing: unread[len(places):]}
		for ; len(near) > 0 && indexFrom(unread, near[0].Committed) <= len(places); near = near[1:] {
			u.positions = append(u.positions, near[0])
			if i := indexFrom(unread, near[0].Committed); i < len(places) {
				near[0].NotAfter = new(places[i])
			}
		}
		n := int64(len(u.missing))
		if n == 0 {
			break
		}
		if len(all) == 0 { // the later ones share its records
			if held.Add(n)+n > misplacedLimit { // a long stretch leaves room for short ones
				held.Add(-n)
				unchecked(u.positions, "%d were not found in order, too many to search for", n)
				continue
			}
			u.missing = slices.Clone(u.missing)
		}
		followed := firsts{}
		for _, f := range unread[:len(places)] {
			f.stamped = target.stamped
			followed.add(f)
		}
		u.first = min(u.missing[0].Offset, followed.of(u.missing...))
		unread, u.seen, all = u.missing, make([]bool, n), append(all, u)
	}
	return all, nil
}

// followUnread traces a position's unread records below a target offset. It stops where the copy
// of one unread record could be mistaken for the copy of another.
func (part *partition) followUnread(p *position, unread []fingerprint, target log, below int64) ([]int64, error) {
	if i := slices.IndexFunc(unread, func(f fingerprint) bool { return f.Timestamp < 0 }); i >= 0 {
		unread = unread[:i] // it matches an identical record with any timestamp
	}
	replayed := p.Replay != nil && p.Replay.Unchecked == "" && p.Replay.From < below // first copies of later records
	if len(unread) == 0 || replayed {
		return nil, nil
	}
	from, err := target.earliest(unread[:1])
	if err != nil {
		return nil, err
	}
	if p.Next != nil && !p.Next.Distinct { // start after the identical records that were read
		previous, err := part.searchByTime(target, p.Previous)
		if err != nil {
			return nil, err
		}
		from = max(from, previous+1)
	}
	return target.follow(unread, max(from, part.noCopyBelow(unread[0].Offset)), below)
}

package translate

import (
	"fmt"
	"slices"
)

// topicCopy is the partitions of a topic and those of its target, which may have more or fewer.
type topicCopy struct {
	parts   []*partition
	targets []log
}

// findMisplaced looks for the missing records of a topic in each partition of its target.
func (t topicCopy) findMisplaced(all []*unsynced) error {
	for n, target := range t.targets {
		from, err := t.searchFrom(n, all)
		if err != nil {
			return err
		}
		copies, err := target.firsts(from, target.end)
		if err != nil {
			return err
		}
		for _, u := range all {
			t.noteMisplaced(u, n, copies)
		}
	}
	for _, u := range all {
		if gone, err := t.mayBeLost(u); err != nil {
			return err
		} else if gone {
			unchecked(u.positions, "some may have no copy on the target: they were changed, have expired, or were never copied")
		}
	}
	for _, part := range t.parts {
		if len(t.targets) > 1 {
			expired := slices.DeleteFunc(part.unsyncedPositions(), func(p *position) bool { return p.Committed < 0 || p.Committed >= part.Start })
			unchecked(expired, "some have expired on the source, so other partitions cannot be searched for them")
		}
	}
	return nil
}

// unwrittenAt returns where partition n of the target ended before the missing records existed, or 0.
func (t topicCopy) unwrittenAt(u *unsynced, n int) int64 {
	if n >= len(t.parts) {
		return 0
	}
	return u.part.unwrittenAt(u.first, t.parts[n])
}

// searchFrom returns where the search of partition n begins. It excludes records that would make
// the search too long, and finds them by bisection, because each timestamp lookup is a request.
func (t topicCopy) searchFrom(n int, all []*unsynced) (int64, error) {
	target := t.targets[n]
	var old []fingerprint
	unwritten := target.end
	for _, u := range all {
		old, unwritten = append(old, oldest(u.missing)), min(unwritten, t.unwrittenAt(u, n))
	}
	from, err := target.earliest(old)
	if from = max(from, unwritten); err != nil || target.end-from <= searchLimit {
		return from, err
	}
	if len(all) == 1 {
		unchecked(all[0].positions, "some are not at the expected offsets, and partition %d of the target is too long to search", n)
		return target.end, nil
	}
	if from, err = t.searchFrom(n, all[:len(all)/2]); err != nil {
		return 0, err
	}
	other, err := t.searchFrom(n, all[len(all)/2:])
	return min(from, other), err
}

// noteMisplaced lowers the offset in partition n of each group that has an unread record among the copies.
func (t topicCopy) noteMisplaced(u *unsynced, n int, copies firsts) {
	own, first := n == int(u.part.Partition), int64(noCopy)
	for i, f := range u.missing {
		if at := copies.of(f); at != noCopy {
			first, u.seen[i] = min(first, at), true
			if own && !f.repeated {
				u.passed = max(u.passed, i)
			}
		}
	}
	for _, p := range u.positions {
		switch {
		case first == noCopy:
		case n >= len(t.parts):
			p.Unchecked = fmt.Sprintf("unread records are in partition %d of the target, which does not exist on the source and gets no offset from the plan", n)
		case own:
			p.NotAfter = new(min(*p.NotAfter, first))
		default:
			t.parts[n].holdBack(p.Groups, first)
		}
	}
}

func (t topicCopy) mayHaveExpired(u *unsynced) bool {
	for n, target := range t.targets {
		if target.start > t.unwrittenAt(u, n) {
			return true
		}
	}
	return false
}

// mayBeLost reports whether a missing record may be lost, rather than late or stored elsewhere.
func (t topicCopy) mayBeLost(u *unsynced) (bool, error) {
	n := int(u.part.Partition)
	if n >= len(t.targets) {
		return false, nil
	}
	target := t.targets[n]
	if unseen := slices.Index(u.seen, false); unseen >= 0 && !target.compacted {
		// Replication has passed the record. A match that may be the copy of an identical record shows
		// this only if records can have expired.
		laterMatch := slices.Contains(u.seen[unseen:], true) && t.mayHaveExpired(u)
		if len(u.part.Syncs) > 0 || unseen < u.passed || laterMatch {
			return true, nil
		}
	}
	if target.start <= t.unwrittenAt(u, n) {
		return false, nil
	}
	// If retention has deleted all older records, it may have deleted the copy and left an identical
	// record.
	from, err := target.earliest(u.missing[:1])
	return from <= target.start, err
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

// unchecked gives a reason to the positions that have none.
func unchecked(positions []*position, format string, args ...any) {
	for _, p := range positions {
		if p.Unchecked == "" {
			p.Unchecked = "of the unread records without an offset sync, " + fmt.Sprintf(format, args...)
		}
	}
}

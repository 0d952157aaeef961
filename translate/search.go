package translate

// candidates are the places of the target at which a record's copy can lie.
type candidates struct {
	n     int
	first int64
	// spread counts the records from the first place up to the last.
	spread int64
	passed int64 // records before the first
}

func (c *candidates) add(offset, passed int64) {
	if c.n++; c.n == 1 {
		c.first, c.passed = offset, passed
	}
	c.spread = passed - c.passed
}

// found is the result of one search. Its first candidate is never past the copy.
type found struct {
	candidates
	removed bool // the first candidate is a record that compaction or retention has taken
	open    bool // the copy may be still to come, and all candidates earlier twins
	partial bool // there may be more candidates than were looked at
}

// search looks for the copy of a record behind the position's anchor.
//
// Each source record takes at least one offset of the target, so counting from both syncs
// confines the copy, and it has at least as many twins before it as the original. Second
// copies and other writers can add candidates but cannot hide the right one. Where records
// are removed, a hole may have been the copy, or a twin.
func (part *partition) search(p *position, target log, r *probe) (found, error) {
	lowest, highest := p.Anchor.Down+max(1, r.Before), target.end-1
	switch {
	case r.Offset == p.Anchor.Up:
		lowest, highest = p.Anchor.Down, p.Anchor.Down
	case p.Following != nil:
		highest = p.Following.Down - r.After
	}
	var all, present candidates
	var twins, passed int64
	var settled, holes bool
	next := p.Anchor.Down
	holesUpTo := func(to int64) {
		if !target.compacted {
			to = min(to, target.start) // other holes are markers and aborted records
		}
		if first := max(next, lowest); first < to {
			all.add(first, passed)
		}
		if to > next {
			twins, holes = twins+to-next, true
		}
	}
	// After the last sync nothing limits the search. If no source record is missing from the
	// count, a later candidate can only be a later twin or a second copy.
	counted := p.Following == nil && (r.Before == r.Offset-p.Anchor.Up || !part.Compacted && p.AnchorRecord != nil)
	to := min(highest+1, target.end)
	err := target.read(next, to, func(f fingerprint) bool {
		holesUpTo(f.Offset)
		if f.copies(r.fingerprint) && twins >= r.Twins && (f.Offset >= lowest || r.Twins == 0 && f.Offset > p.Anchor.Down) {
			all.add(f.Offset, passed)
			present.add(f.Offset, passed)
			settled = counted && (r.Twins == 0 || !holes)
		}
		if f.Content == r.Content {
			twins++
		}
		next = f.Offset + 1
		passed++
		return !settled && passed < searchLimit
	})
	partial := passed >= searchLimit || to <= highest
	if !settled && !partial {
		holesUpTo(to)
	}
	open := p.Following == nil && !settled && r.Offset != p.Anchor.Up
	noTwinBelow := r.NoTwinBelow
	// What was counted but not yet copied may never have arrived, or have arrived twice.
	if part.Compacted || p.Following == nil {
		noTwinBelow = min(noTwinBelow, part.TargetEnd)
	}
	// A record that cannot be a later twin outweighs the holes before it. Those after it
	// do not matter either: an earlier twin would have been removed before the copy.
	if present.n > 0 && (present.first == all.first || present.first < noTwinBelow) {
		return found{candidates: present, open: open, partial: partial}, err
	}
	return found{candidates: all, removed: true, open: open, partial: partial}, err
}

// searchByTime looks for a record without the help of a sync, and returns -1 unless
// content and timestamp together identify it.
func (part *partition) searchByTime(target log, r *probe) (int64, error) {
	if r == nil || !r.Distinct || r.Timestamp < 0 || target.stamped {
		return -1, nil
	}
	from, err := target.since(r.Timestamp)
	if err != nil || from < 0 {
		return -1, err
	}
	at, passed := int64(-1), 0
	err = target.read(max(from, part.noCopyBelow(r.Offset)), target.end, func(f fingerprint) bool {
		if !f.stamped && f.copies(r.fingerprint) {
			at = f.Offset
		}
		passed++
		return at < 0 && passed < searchLimit
	})
	return at, err
}

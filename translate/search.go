package translate

// candidates are the target offsets at which a record's copy may be.
type candidates struct {
	n     int
	first int64
	// spread counts the records from the first candidate up to the last.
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
	removed bool // the first candidate is a record that compaction or retention has removed
	open    bool // the copy may not be written yet, and all candidates may be earlier twins
	partial bool // there may be more candidates than were read
}

// search looks for the copy of a record after the position's anchor.
//
// Each source record takes at least one target offset, so counting from both syncs limits where
// the copy can be. The copy also has at least as many twins (records with the same content)
// before it as the original. Duplicates and other writers can add candidates, but cannot hide
// the right one. Where records were removed, a gap may have held the copy or a twin.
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
	gapless := r.Before == r.Offset-p.Anchor.Up
	nothingRemoved := !part.Compacted && p.AnchorRecord != nil
	counted := p.Following == nil && (gapless || nothingRemoved)
	to := min(highest+1, target.end)
	err := target.read(next, to, func(f fingerprint) bool {
		holesUpTo(f.Offset)
		firstOfItsKind := r.Twins == 0 && f.Offset > p.Anchor.Down
		inRange := f.Offset >= lowest || firstOfItsKind
		if f.copies(r.fingerprint) && twins >= r.Twins && inRange {
			all.add(f.Offset, passed)
			present.add(f.Offset, passed)
			twinsCertain := r.Twins == 0 || !holes
			settled = counted && twinsCertain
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
	// A record that cannot be a later twin takes precedence over the gaps before it. The gaps after
	// it do not matter either: an earlier twin would have been removed before the copy.
	preferred := present.first == all.first || present.first < noTwinBelow
	if present.n > 0 && preferred {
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

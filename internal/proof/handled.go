package proof

// The last records of a partition have no later record that shows their loss. The copier's own
// offset shows it instead; see [Options.Handled].

// skipHandled calls [partition.skipHandled] for each partition, and reports whether any has skipped a record.
func (r *runner) skipHandled() (skipped bool) {
	for _, p := range r.parts {
		p.mu.Lock()
		skipped = p.skipHandled() || skipped
		p.mu.Unlock()
	}
	return skipped
}

// skipHandled skips the pending records that the copier has handled, and reports whether there were any.
//
// The target must be classified up to its high watermark. An exactly-once copier commits its offset and
// its records in one transaction, but the offset can become visible first.
func (p *partition) skipHandled() bool {
	if p.decided || p.target.compacted { // the cleaner can have removed any copy
		return false
	}
	c := p.cmp
	to := min(c.src.offsets.position(p.handled), c.Required())
	targetIsRead := p.targetRange.hasEnds() && p.target.position >= p.targetRange.end
	targetIsClassified := targetIsRead && c.Waiting() == 0 && !c.targetWaits()
	if to <= c.head || !targetIsClassified || !c.hasBegun() {
		return false
	}
	p.noteMark() // the last one, so that a resumed run looks for these records again
	p.skipsHandled = true
	c.faultIsConfirmed = true
	for c.head < to {
		c.skipWithoutMatch(min(to, c.windowEnd()), Print{})
	}
	p.throttle()
	return true
}

package proof

import (
	"sync"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// admission bounds the partitions that are read at full speed. Each of them may hold a whole
// batch of one side until the other side arrives, so reading all at once would take memory in
// proportion to their number.
//
// A partition counts only until it is decided or has to wait for anything but a fetch. It is
// then read on without counting, so that it never keeps another partition from being read.
type admission struct {
	mu      sync.Mutex
	waiting []*partition
	room    int64 // in records
}

const (
	// admittedRecords is the room for all partitions. Each takes as much as it has records, within bounds.
	admittedRecords      = 16 * maxWeight
	minWeight, maxWeight = 64, 1 << 12
)

// enqueue adds a partition that has not been started. A brief partition takes no room, because
// its run may need a first record of every partition.
func (a *admission) enqueue(p *partition) {
	if !p.stopsAtLastRequired {
		p.weight = min(max(p.end-p.source.position, minWeight), maxWeight)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.waiting = append(a.waiting, p)
}

// admit adds room, and starts the partitions that fit.
func (a *admission) admit(room int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for a.room += room; a.room > 0 && len(a.waiting) > 0; a.waiting = a.waiting[1:] {
		a.room -= a.waiting[0].start()
	}
}

// start begins to read the partition, and returns the room that it takes.
func (p *partition) start() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided {
		return 0
	}
	for w, cursor := range p.cursors {
		if end, known := [...]offsetmap.Range{sourceSide: p.sourceRange, targetSide: p.targetRange}[w].End.Value(); known {
			cursor.Expect(end)
		}
		cursor.Start(p.side(sideID(w)).position)
	}
	p.admitted = true
	return p.weight
}

// leave returns the partition's room, once it no longer needs it.
func (p *partition) leave() int64 {
	if !p.admitted {
		return 0
	}
	if !p.decided {
		stuck := p.source.failing || p.target.failing
		if !stuck && (p.source.expectsRecords() || p.target.expectsRecords()) && !p.cmp.Reached() {
			return 0
		}
		p.cmp.queue.trim()
	}
	p.admitted = false
	return p.weight
}

// expectsRecords reports whether more records are on their way.
func (s *logSide) expectsRecords() bool {
	return !s.last && !s.held && !s.failing && !s.outOfRange && s.fatal == nil
}

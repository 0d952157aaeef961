package proof

import (
	"context"
	"sync"
)

// When the target continues with records that are not in the window, a search reads the
// source beyond the window, ahead of the reader that feeds the Comparer. Either the
// replicator skipped more records than the window holds, or the records did not come
// from the source.

// searchConcurrency bounds the searches, each of which reads a source partition
// to its end as fast as it can.
const searchConcurrency = 2

// searchBytes is how much a search asks for at a time.
const searchBytes = 1 << 20

// stalledChecks is how many checks must find a partition stalled before the source is
// searched for a few unmatched records at the target's end. The next records usually
// explain them without a search.
const stalledChecks = 3

// stallState is the search state of a stalled partition.
type stallState struct {
	head      int
	checks    int
	upTo      int64 // the source's end to search to; 0 when no search is due
	searching bool
}

// noteStall is called at a barrier while target records wait. No search is needed if more of
// the source will be read anyway.
func (p *partition) noteStall(b *barrier, behind bool) {
	s := &p.stall
	if p.cmp.Waits() || behind && !p.source.held || s.searching {
		return
	}
	if p.cmp.head != s.head {
		s.head, s.checks = p.cmp.head, 0
	}
	blocked := p.cmp.Blocked()
	if p.target.position < b.target && !blocked {
		return
	}
	// The barrier covers only the records below it, so a new one is measured next.
	p.barrier = nil
	s.checks++
	if (blocked || s.checks >= stalledChecks) && p.cmp.unmatchedEnd() <= b.target {
		s.upTo = b.source
	}
}

// startSearch begins the search that is due.
func (p *partition) startSearch() (x *Search, from, to int64, due bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &p.stall
	if p.decided || s.searching || s.upTo == 0 {
		return nil, 0, 0, false
	}
	from, to, s.upTo = p.source.position, s.upTo, 0
	x, due = p.cmp.Search()
	if due {
		s.searching = true
	}
	return x, from, to, due
}

// found records the result of a search.
func (p *partition) found(x *Search, complete bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stall.searching = false
	p.backlog.finished(err)
	if p.decided {
		return
	}
	if err != nil {
		p.source.err = err
	}
	p.cmp.Conclude(x, complete)
	p.throttle()
}

// search begins the searches that are due and for which there is a slot.
func (r *runner) search(ctx context.Context, wg *sync.WaitGroup, slots chan struct{}) {
	for _, p := range r.parts {
		select {
		case slots <- struct{}{}:
		default:
			return
		}
		x, from, to, due := p.startSearch()
		if !due {
			<-slots
			continue
		}
		wg.Go(func() {
			defer func() { <-slots }()
			err := r.scan(ctx, p, sourceSide, from, to, searchBytes, x.See)
			complete := err == nil
			if ctx.Err() != nil {
				err = nil // the run ends, which says nothing about the log
			}
			p.found(x, complete, err)
		})
	}
}

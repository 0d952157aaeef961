package proof

import (
	"context"
	"sync"
	"sync/atomic"
)

// restartFacts is what the comparison of a partition has learned too late. The partition is then
// replaced by one that knows it from the start. The other partitions continue.
type restartFacts struct {
	// hasUntimedRecords says that the source partition has records without a timestamp.
	hasUntimedRecords bool
	// alignsByContent says that this run finds the start by content.
	alignsByContent bool
	// sourceRepeats says that the source may repeat a sequence.
	sourceRepeats bool
	// start says where the copy begins, if an aligner or a recheck has found that.
	start     *copyStart
	inOrderTo inOrderTo
}

// newAttempt makes the partition at an index of r.parts, and queues it for reading.
func (r *runner) newAttempt(index int, spec Partition, h restartFacts, previous *partition) *partition {
	target := r.policies[targetSide][spec.Target.Topic]
	if h.hasUntimedRecords {
		target.Timestamps = Stamped
	}
	h.alignsByContent = h.alignsByContent || spec.Align
	if spec.Align = spec.Align || h.sourceRepeats; h.start != nil {
		spec.Align, spec.Start, spec.TargetEnd = false, h.start.Alignment, nextOffset(h.start.Target)
	}
	p := newPartition(spec, r.Options, r.policies[sourceSide][spec.Source.Topic], target)
	p.id, p.previous = index, previous
	p.cmp.share(&r.memory)
	source, targetRange := r.ranges[sourceSide][p.Source], r.ranges[targetSide][p.Target]
	p.targetEndAtStart, _ = readable(targetRange, r.Target.Isolation)
	if previous != nil {
		p.id, p.targetEndAtStart = previous.id+len(r.parts), previous.targetEndAtStart
		source, targetRange = previous.sourceRange, previous.targetRange
		p.sourceRange, p.sourceEnd, p.targetRange = source, previous.sourceEnd, targetRange
	}
	p.learn(h)
	p.begin(source, targetRange, r.Lookback)
	if h.start != nil && target.Compacted && p.TargetEnd.Compare(targetRange.Start) > 0 && previous.Align {
		p.noteTargetCleaned() // the offsets before the start may have had the first copies
	}
	for w, reader := range r.readers {
		p.cursors = append(p.cursors, reader.stream.Add(p.id, p.name(sideID(w))))
	}
	p.hold = func(w sideID) { p.cursors[w].Pause() }
	p.release = func(w sideID) { p.cursors[w].Resume() }
	r.parts[index] = p
	r.attempts[index].Store(p)
	return p
}

// learn gives the facts of earlier attempts to a new partition.
func (p *partition) learn(h restartFacts) {
	p.learned, p.cmp.inOrderTo = h, h.inOrderTo
	if h.start == nil {
		return
	}
	p.cmp.hasEarlierStart = h.start.earlierStart != unknownOffset
	if h.start.firstCopied > 0 && p.cmp.maySkip() {
		p.cmp.unmatched.passTo = h.start.firstCopied
	}
}

// attempts holds the latest attempt at each partition, for the readers.
type attempts []atomic.Pointer[partition]

// of returns the partition with a cursor id. One that was replaced is decided, and ignores what it is given.
func (a attempts) of(id int) *partition {
	p := a[id%len(a)].Load()
	for p.id != id {
		p = p.previous
	}
	return p
}

// restart starts the aligners that are due, and replaces the partitions that have asked for it.
func (r *runner) restart(ctx context.Context, wg *sync.WaitGroup, slots chan struct{}) {
	for i, p := range r.parts {
		if a, due := p.takeAligner(r.Options); due {
			a.logs = brokerLogs{r, p}
			wg.Go(func() {
				slots <- struct{}{}
				defer func() { <-slots }()
				if s, err := a.run(ctx); ctx.Err() == nil {
					p.alignerDone(s, err)
					r.update(p)
				}
			})
		}
		h, due := p.retire(r.Options)
		if !due {
			continue
		}
		r.update(p)
		next := r.newAttempt(i, p.Partition, h, p)
		if next.From != nil {
			if err := r.readKnown(ctx, next); err != nil {
				next.fail(sourceSide, err, true)
			}
		}
		r.admission.enqueue(next)
		r.admission.admit(0)
	}
}

// retire ends a partition that has asked for a restart.
func (p *partition) retire(o *Options) (h restartFacts, due bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided || p.restartWith == nil {
		return h, false
	}
	p.decide(o)
	return *p.restartWith, true
}

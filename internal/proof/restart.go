package proof

import (
	"context"
	"sync/atomic"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// restartFacts is what the comparison of a partition has learned too late. The partition is then
// replaced by one that knows it from the start. The other partitions continue.
type restartFacts struct {
	// hasUntimedRecords says that the source partition has records without a timestamp.
	hasUntimedRecords bool
	// alignsByContent says that this run finds the start of the copy by content.
	alignsByContent bool
	// sourceRepeats says that the source may repeat a sequence.
	sourceRepeats bool
	// start says where the copy begins, if an aligner or a recheck has found that.
	start       *copyStart
	inOrderTo   inOrderTo
	inOrderFrom int64
}

// newAttempt makes the partition at an index of r.parts. Previous is the attempt that it replaces, if any.
func (r *runner) newAttempt(index int, spec Partition, known restartFacts, previous *partition) *partition {
	topic := r.Target.Topics[spec.Target.Topic]
	if known.hasUntimedRecords {
		topic.Timestamps = Stamped
	}
	known.alignsByContent = known.alignsByContent || spec.Align
	spec.Align = spec.Align || known.sourceRepeats
	start := known.start
	if start != nil {
		spec.Align = false
		spec.Start = start.Alignment
		spec.TargetEnd = nextOffset(start.Target)
	}
	p := newPartition(spec, r.Options, r.Source.Topics[spec.Source.Topic], topic)
	p.id = index
	p.previous = previous
	p.learned = known
	p.cmp.inOrderFrom = known.inOrderFrom
	p.cmp.inOrderTo = known.inOrderTo
	p.cmp.share(&r.memory)
	if m := p.From; m != nil && r.Incremental && previous == nil {
		p.cmp.lacksWindow = m.Window < m.Source && len(m.Gaps)+len(m.Repeats) == 0 && r.Lookback == 0
	}
	source, target := r.source.bounds(p.Source), r.target.bounds(p.Target)
	p.targetEndAtStart = target.readable
	if previous != nil {
		p.id = previous.id + len(r.parts)
		p.targetEndAtStart = previous.targetEndAtStart
		source = previous.sourceRange
		target = previous.targetRange
		p.sourceRange = source
		p.targetRange = target
	}
	if start != nil {
		p.cmp.hasEarlierStart = start.earlierStart != unknownOffset
		if start.firstCopied > 0 && p.cmp.maySkip() {
			p.cmp.unmatched.passTo = start.firstCopied
		}
	}
	p.begin(source, target, r.Lookback)
	if start != nil && previous.Align && topic.Compacted && start.Target > target.start {
		p.noteTargetCleaned() // the offsets before the start may have had the first copies
	}
	for _, c := range r.sides() {
		p.cursors = append(p.cursors, c.stream.Add(p.id, p.name(c.side)))
	}
	p.hold = func(w sideID) { p.cursors[w].Pause() }
	p.release = func(w sideID) { p.cursors[w].Resume() }
	r.parts[index] = p
	r.attempts[index].Store(p)
	return p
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
func (r *runner) restart(ctx context.Context, aligners slots) {
	for i, p := range r.parts {
		if a := p.takeAligner(r.Since); a != nil {
			l := r.logsOf(p)
			a.logs = l
			r.background(aligners, func() {
				if start := a.run(ctx); ctx.Err() == nil {
					p.alignerDone(start, l.err)
					r.update(p)
				}
			})
		}
		known := p.retire()
		if known == nil {
			continue
		}
		r.update(p)
		next := r.newAttempt(i, p.Partition, *known, p)
		if err := r.readKnown(ctx, next); next.source.fatal == nil {
			next.source.fatal = err
		}
		r.admission.enqueue(next)
		r.admission.admit(0)
	}
}

// retire ends a partition that has asked for a restart, and returns what it has learned. Otherwise it returns nil.
func (p *partition) retire() *restartFacts {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided || p.restartWith == nil {
		return nil
	}
	p.decide()
	return new(*p.restartWith)
}

// meetsUntimed asks for a restart if a source record from C on has no timestamp. It reports whether
// the partition will be restarted, and must therefore read no further.
func (p *partition) meetsUntimed(records []kafkaread.Record) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range records {
		if records[i].Timestamp < 0 && records[i].Offset >= p.next {
			p.restartWith = &restartFacts{hasUntimedRecords: true, alignsByContent: p.learned.alignsByContent}
			break
		}
	}
	return p.restartWith != nil
}

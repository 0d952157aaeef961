package proof

import (
	"cmp"
	"context"
	"fmt"
)

// A copy is complete if the source's records are on the target, in order, possibly among
// duplicates. A Comparer follows that rule until it skips a record. It skips in order to count what
// is lost, and cannot know that the copier will be rewound, or that it has mistaken one of several
// equal records for another.
//
// If a skipped record arrives after all, a recheck therefore applies the rule itself, which needs
// neither a window nor a search distance. If the rule gets as far as the Comparer, the partition is
// restarted with that knowledge.
//
// On a compacted source, the rule is applied after any skip. The cleaner may have removed the
// skipped records after the Comparer has read them, and before the copier has.

// inOrderTo says that the source records below one offset are on the target, in order, below another.
type inOrderTo struct{ source, target int64 }

// departure is where the rule waits for a record that the Comparer has skipped.
type departure struct {
	inOrderTo
	awaited sum
	exists  bool
	moved   bool // the rule may get further now
	checked bool // a recheck has applied the rule
	atTail  bool // the rule's last match was the target's last record
}

// depart is called before the head is skipped.
func (c *Comparer) depart() {
	if d := &c.departure; !d.exists && !c.faultsAreFinal && !c.done && c.head < c.src.len() {
		head := c.src.record(c.head)
		d.inOrderTo, d.awaited, d.exists, d.moved = inOrderTo{head.offset, c.judgedTo}, head.sum, true, c.hasRival || c.sourceIsCompacted
	}
}

// followRule applies the rule from a position on, to the source records below sourceEnd and the
// target records below targetEnd. Unless it finds them all, it returns the one that it waits for.
func followRule(ctx context.Context, l logs, at inOrderTo, sourceEnd, targetEnd int64) (_ inOrderTo, awaited *Print, err error) {
	for most := 256; ; most = min(4*most, recheckBatch) {
		var due []Print
		err = l.scan(ctx, sourceSide, at.source, sourceEnd, searchBytes, func(r Print) bool {
			due = append(due, r)
			return len(due) == most
		})
		if err != nil || len(due) == 0 {
			return at, nil, err
		}
		err = l.scan(ctx, targetSide, at.target, targetEnd, searchBytes, func(t Print) bool {
			if t.sum == due[0].sum {
				at, due = inOrderTo{due[0].offset + 1, t.offset + 1}, due[1:]
			}
			return len(due) == 0
		})
		if len(due) > 0 {
			return at, new(due[0]), err
		}
	}
}

// ruleCheck is the part of a recheck that applies the rule.
type ruleCheck struct {
	departure
	// rival is as in [start]. It stays only if the copy is complete from there.
	rival int64
	// unconfirmed says that every skip may be due to equal records that are further apart than the window.
	unconfirmed bool
	// complete says that the rule refutes the skips.
	complete bool
}

func (r *recheck) applyRule(ctx context.Context, l logs) error {
	x := r.rule
	from, rival := inOrderTo{x.source, max(x.target, r.targetFrom)}, x.rival
	x.moved, x.checked, x.rival = false, true, unknownOffset
	if x.source < r.sourceStart {
		x.exists = false // the awaited record has expired
		return nil
	}
	at, awaited, err := followRule(ctx, l, from, r.head, r.targetTo)
	if err != nil {
		return err
	}
	x.inOrderTo, x.complete = at, awaited == nil || x.unconfirmed && !r.confirmed && at != from
	if x.complete {
		return nil
	}
	x.awaited, x.target, x.atTail = awaited.sum, r.targetTo, at != from && at.target == r.targetTo
	if rival == unknownOffset || r.next < r.sourceStart || rival < r.targetStart {
		return nil
	}
	at, awaited, err = followRule(ctx, l, inOrderTo{r.next, rival}, r.head, r.targetTo)
	if awaited == nil {
		x.inOrderTo, x.complete, x.rival = at, true, rival
	}
	return err
}

// ruleChecked records the result of a ruleCheck, and reports whether the partition will be restarted.
func (p *partition) ruleChecked(x *ruleCheck) (restarts bool) {
	if !x.complete {
		p.cmp.departure = x.departure
		return false
	}
	again := p.hindsight
	again.inOrderTo = x.inOrderTo
	found := cmp.Or(p.hindsight.start, &start{equal: p.Start.Guessed})
	again.start = &start{Alignment: p.Start, rival: unknownOffset, equal: found.equal, oneTime: found.oneTime, earlier: found.earlier}
	again.start.Target = p.firstRead // no copy that is needed has expired
	if x.rival != unknownOffset {
		again.start.Target, again.start.Ambiguous, again.start.Guessed = x.rival, found.equal, found.equal
	}
	p.again = &again
	return true
}

// mayBeRepaired reports whether the target had records at the start of the run that may still
// complete the copy in spite of its faults.
func (p *partition) mayBeRepaired() bool {
	c := p.cmp
	unread := p.target.position < p.targetEndAtStart || c.queue.len() > 0 && c.queue.front().record.offset < p.targetEndAtStart
	return !c.faultsAreFinal && c.tally.early == 0 && (unread && !p.stopsAtLastRequired || p.again != nil || c.departure.moved && !c.departure.checked)
}

// rewound says that a repair may be under way, if the target's last record continues one.
func (p *partition) rewound() string {
	if d := p.cmp.departure; d.atTail && d.target == p.cmp.judgedTo {
		return fmt.Sprintf("; if the copier was rewound, it has reached source offset %d, and the copy will be complete when it has caught up", d.source)
	}
	return ""
}

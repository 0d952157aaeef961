package delivery

import (
	"context"
	"errors"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
)

// countStep is the factor by which the number of records searched for grows, each time that
// all of them are found.
const countStep = 8

// continueCount searches for more records from C onward in partitions where all samples were on
// the target. It stops at the first record that is absent, or at the topic's read limit. It
// changes only the duplicate counts of the first search. After an error, they stay lower bounds.
func (c *topicCheck) continueCount(ctx context.Context) {
	var records, bytes int64 // read before the last search
	for most := neighbors * countStep; ; most *= countStep {
		uncounted := collect.Without(c.sought, func(p *partition) bool { return !p.result.BeyondAtLeast })
		usedRecords, usedBytes := c.budget.usedRecords.Load(), c.budget.usedBytes.Load()
		if len(uncounted) == 0 || !c.budget.allows(usedRecords-records, usedBytes-bytes) {
			return // another search of the same size would exceed the limit
		}
		records = usedRecords
		bytes = usedBytes
		c.sourceTopic.ExcerptBytes = 0
		errs := make([]error, len(uncounted))
		parallel.Each(len(uncounted), maxConcurrentReads, func(i int) { errs[i] = c.readAfter(ctx, uncounted[i], most) })
		if errors.Join(errs...) != nil {
			return
		}
		c.search, _ = c.startSearch(ctx)
		c.finish(ctx)
		if !c.searched() || !c.recount() {
			return
		}
	}
}

// recount replaces the lower bounds with the counts of the latest search. It reports whether that
// search agrees with the earlier one.
func (c *topicCheck) recount() bool {
	for _, p := range c.sought { // all of them, because they compete for equal copies
		was, now := &p.result, c.search.judge(p)
		if !was.BeyondAtLeast {
			continue
		}
		if now.Outcome != was.Outcome || now.Beyond < was.Beyond {
			return false
		}
		was.Ahead = now.Ahead
		was.Beyond = now.Beyond
		was.BeyondBytes = now.BeyondBytes
		was.BeyondAtLeast = now.BeyondAtLeast
	}
	return true
}

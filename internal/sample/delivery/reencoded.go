package delivery

import (
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/sample"
)

// checkTopic searches a topic for exact copies and, only if that leaves JSON records unexplained,
// for copies that are equal as JSON. It returns the check that applies. Neither search reads far
// until the other has begun, because the wrong one would read up to its limits.
func (p *pass) checkTopic(ctx context.Context, name string) *topicCheck {
	exact := p.startCheck(ctx, name, false)
	exactSuffices := func() bool {
		exact.finish(ctx)
		return !exact.leavesJSON()
	}
	if !exact.leavesJSON() && exactSuffices() {
		return exact
	}
	loose := p.startCheck(ctx, name, true)
	if !loose.showsReencoding() && exactSuffices() {
		return exact
	}
	loose.finish(ctx)
	loose.reencoded = loose.showsReencoding()
	// Records are not reported as lost while they may be in a part that the second search missed.
	inDoubt := !loose.searched() && len(exact.search.missing) > 0
	if loose.reencoded || inDoubt {
		return loose
	}
	return exact
}

// leavesJSON reports whether a JSON record before C has no copy so far, or whether the target
// ends with an unknown JSON record, which may be the copy of a record from C onward.
func (c *topicCheck) leavesJSON() bool {
	s := c.search
	if s == nil {
		return false
	}
	if slices.ContainsFunc(s.missing, func(r *sample.Record) bool { return r.JSON }) {
		return true
	}
	var unknown []*sample.Record
	for _, last := range s.tails {
		if last.JSON && !s.values[last.Value] {
			unknown = append(unknown, last)
		}
	}
	return c.hasOtherBytes(unknown) && slices.ContainsFunc(c.sought, func(p *partition) bool { return len(p.after) > 0 })
}

// showsReencoding reports whether the copy of a source record has bytes that no source record has.
func (c *topicCheck) showsReencoding() bool {
	s := c.search
	return s != nil && c.hasOtherBytes(collect.Without(s.hits, func(r *sample.Record) bool {
		return r.Value == r.Bytes || s.originals(r) == 0
	}))
}

// hasOtherBytes reports whether one of the target records has bytes that no source record has.
func (c *topicCheck) hasOtherBytes(targets []*sample.Record) bool {
	return len(c.notOnSource(targets, func(r *sample.Record) uint64 { return r.Bytes })) > 0
}

package delivery

import (
	"context"
	"slices"
)

// searchTopic searches a topic for exact copies and, only if that leaves JSON records unexplained,
// for copies that are equal as JSON. It returns the search that applies. Neither search reads far
// until the other has had a first look, because the wrong one would read up to its limits.
func searchTopic(ctx context.Context, start func(asJSON bool) *topicCheck) *topicCheck {
	exact := start(false)
	if !exact.leavesJSON() {
		exact.finish(ctx)
		if !exact.leavesJSON() {
			return exact
		}
	}
	loose := start(true)
	if !loose.showsReencoding() {
		if exact.finish(ctx); !exact.leavesJSON() {
			return exact
		}
	}
	loose.finish(ctx)
	loose.reencoded = loose.showsReencoding()
	// Records are not reported as lost while they may be in a part that the second search missed.
	incomplete := loose.search == nil || loose.search.err != nil
	if loose.reencoded || incomplete && len(exact.search.notFound()) > 0 {
		return loose
	}
	return exact
}

// tail is the last record that was read of a target partition.
type tail struct {
	offset int64
	value  digest
	json   bool
}

// leavesJSON reports whether a JSON record before C has no copy so far, or whether the target
// ends with an unknown JSON record, which may be the copy of a record from C onward.
func (l *topicCheck) leavesJSON() bool {
	s := l.search
	if s == nil {
		return false
	}
	if slices.ContainsFunc(s.notFound(), func(b sample) bool { return b.json }) {
		return true
	}
	unknown := map[digest]bool{}
	for _, last := range s.tails {
		if last.json && !s.values[last.value] {
			unknown[last.value] = true
		}
	}
	l.dropSourceValues(unknown)
	return len(unknown) > 0 && slices.ContainsFunc(l.sought, func(p *part) bool { return len(p.after) > 0 })
}

// showsReencoding reports whether the copy of a source record has bytes that no source record has.
func (l *topicCheck) showsReencoding() bool {
	if l.search == nil {
		return false
	}
	raws := map[digest]bool{}
	for c, h := range l.search.hits {
		if t := l.search.tally(c); t.before+t.after > 0 {
			for _, raw := range h.raws {
				raws[raw] = true
			}
		}
	}
	l.dropSourceValues(raws)
	return len(raws) > 0
}

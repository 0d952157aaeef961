package delivery

import (
	"context"
	"errors"

	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// countStep is the factor by which the number of records searched for grows, each time that
// all of them are found.
const countStep = 8

// continueCount searches for more records from C onward in partitions where all samples were on
// the target. It stops at the first record that is absent, or at the topic's read limit. It
// changes only the duplicate counts of the first search.
func (l *topicCheck) continueCount(ctx context.Context, source, target *cluster) {
	for _, p := range l.sought { // the first search has already revealed the samples
		conceal(p.before)
		conceal(p.after)
	}
	l.request.Sample = nil
	var records, bytes int64 // read before the last search
	for most := neighbors * countStep; ; most *= countStep {
		usedRecords, usedBytes := l.budget.usedRecords.Load(), l.budget.usedBytes.Load()
		if !l.budget.allows(usedRecords-records, usedBytes-bytes) {
			return // another search of the same size would exceed the limit
		}
		records, bytes = usedRecords, usedBytes
		var on []*part
		for _, p := range l.sought {
			if l.found[p.tp].BeyondAtLeast {
				on = append(on, p)
			}
		}
		if len(on) == 0 {
			return
		}
		more, err := l.recountBeyond(ctx, source, target, on, most)
		if err != nil {
			return // keep the lower bound from the last search
		}
		for tp, d := range more {
			was := l.found[tp]
			if d.Outcome != was.Outcome || d.Beyond < was.Beyond {
				return
			}
			was.Ahead, was.Beyond, was.BeyondBytes, was.BeyondAtLeast = d.Ahead, d.Beyond, d.BeyondBytes, d.BeyondAtLeast
			l.found[tp] = was
		}
	}
}

// recountBeyond evaluates the partitions again, with up to most records from C onward. An error
// means that not all the necessary records were read.
func (l *topicCheck) recountBeyond(ctx context.Context, source, target *cluster, on []*part, most int) (map[offsetmap.TopicPartition]Result, error) {
	from, err := l.sourceTopic(source)
	if err != nil {
		return nil, err
	}
	errs := make([]error, len(on))
	parallel.Each(len(on), maxConcurrentReads, func(i int) { errs[i] = on[i].readAfter(ctx, l, from, most) })
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	s, err := l.newSearch(ctx, target)
	if err != nil {
		return nil, err
	}
	s.start(ctx)
	s.finish(ctx)
	out := map[offsetmap.TopicPartition]Result{}
	for _, p := range l.sought {
		if d := s.judge(p); l.found[p.tp].BeyondAtLeast {
			out[p.tp] = d
		}
	}
	return out, s.err
}

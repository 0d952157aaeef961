package compare

import (
	"context"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// This file finds a copier that has stopped.

// includeUncopied looks at the partitions that have no record since [Options.Since]. A timestamp does not tell when
// a record was written. So if the target ends with the copy of an earlier record than the last, the comparison begins there.
// If the source does not have that record, it begins after the connector's stored offset.
func (r *round) includeUncopied(ctx context.Context) {
	if r.Since.IsZero() || r.Ignore&IgnorePartition != 0 {
		return
	}
	partitions := r.report.Partitions
	starts := make([]int64, len(partitions))
	parallel.Each(len(partitions), logsAtOnce, func(i int) { starts[i] = r.startOfUncopied(ctx, &partitions[i]) })
	for i, start := range starts {
		tp := partitions[i].source()
		if log := r.source.logs[tp]; start < log.from {
			log.from = start
			r.source.logs[tp] = log
		}
	}
}

// startOfUncopied returns the source offset at which the comparison of a partition begins.
func (r *round) startOfUncopied(ctx context.Context, p *Partition) int64 {
	log := r.source.logs[p.source()]
	if log.from < log.end || log.start == log.end {
		return log.from
	}
	source, target := r.reader(r.source, p.source(), p), r.reader(r.target, r.targetsOf(p)[0], p)
	last, hasLast := source.last(ctx)
	if lastCopy, exists := target.last(ctx); exists {
		if hasLast && last.sum == lastCopy.sum {
			return log.from
		}
		if offsets := source.find(ctx, lastCopy); len(offsets) > 0 {
			return offsets[len(offsets)-1]
		}
	}
	if handled, isStored := r.handled[p.source()]; isStored && hasLast && handled <= last.offset {
		return max(log.start, handled)
	}
	return log.from
}

// findStall says that nothing is being copied, if the target lacks the last records, and none of its partitions
// grows within [Options.Wait] of the round's start. It drops the causes that only blame retention for that.
func (r *round) findStall(ctx context.Context) {
	var topics []string
	for _, p := range r.report.Partitions {
		if p.Outcome == NotProven && r.lacksLastRecords(&p) {
			topics = append(topics, p.Topic)
		}
	}
	copiesDiffer := slices.ContainsFunc(r.report.Causes, Cause.AffectsEveryRecord)
	if len(topics) == 0 || copiesDiffer || !r.targetStandsStill(ctx) {
		return
	}
	topics = slices.Compact(topics)
	for _, topic := range topics {
		r.find(FindingNothingCopied, topic, true, "nothing is being copied: the target lacks the last records, and none of its topics has grown for %s", r.Wait)
	}
	r.report.Causes = slices.DeleteFunc(r.report.Causes, func(c Cause) bool {
		return c.Kind == CauseShorterRetention && slices.Contains(topics, c.Topic)
	})
}

// lacksLastRecords reports whether records are pending. They count as unprovable instead if the target has
// deleted records, and has no later copy.
func (r *round) lacksLastRecords(p *Partition) bool {
	hasNoCopy := !r.targetHasRecords(p) || p.Method != InOrder && !p.found.Moved
	return p.hasWaitedInVain() || p.found.Counts.Unprovable > 0 && hasNoCopy
}

// targetStandsStill waits for the rest of [Options.Wait], unless a partition of the target grows.
func (r *round) targetStandsStill(ctx context.Context) bool {
	for {
		left := r.Wait - time.Since(r.began)
		now, err := kafkaread.Bounds(ctx, r.target.client, r.target.AllPartitions()...)
		for tp, log := range now {
			if log.End != r.firstOfTarget[tp].End {
				return false
			}
		}
		if err != nil || left <= 0 {
			return err == nil
		}
		if ctxtime.Sleep(ctx, min(left, time.Second)) != nil {
			return false
		}
	}
}

package compare

import (
	"context"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file recognizes the records of aborted transactions on the target. MirrorMaker 2 copies them by default.

// abortions notes the source partitions in which the engine has read an aborted transaction.
type abortions struct {
	mu sync.Mutex
	// records has the offsets of the first and the last aborted record. It has none under read_uncommitted.
	records map[offsetmap.TopicPartition][]int64
}

func (a *abortions) add(tp offsetmap.TopicPartition, record int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	known := a.records[tp]
	if record >= 0 {
		known = append(known[:min(len(known), 1)], record)
	}
	a.records[tp] = known
}

func (a *abortions) of(tp offsetmap.TopicPartition) (records []int64, exist bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	records, exist = a.records[tp]
	return slices.Clone(records), exist
}

// hasAbortedCopies reports whether the target is known to have aborted records of a topic.
func (r *round) hasAbortedCopies(ctx context.Context, partitions []*Partition) bool {
	const mostTried = 3
	tried := 0
	for _, p := range partitions {
		records, exist := r.aborted.of(p.source())
		if exist && r.ReadUncommitted && (p.Outcome == Proven || r.copiedByConnector(p.Topic)) {
			return true
		}
		mayHaveCopies := p.Method == LatestValue || p.Extra+p.Duplicates+p.Altered > 0
		if len(records) == 0 || !mayHaveCopies || p.Ignored&(IgnorePartition|IgnoreTimestamp) != 0 || tried == mostTried {
			continue
		}
		tried++
		if slices.ContainsFunc(records, func(offset int64) bool { return r.hasCopyOfAborted(ctx, p, offset) }) {
			return true
		}
	}
	return false
}

// hasCopyOfAborted looks for one aborted record on the target. The producer may have sent an equal record again.
func (r *round) hasCopyOfAborted(ctx context.Context, p *Partition, offset int64) bool {
	committed := r.reader(r.source, p.source(), p)
	committed.end = max(committed.end, offset+1)
	all := committed
	all.reading.Isolation = kgo.ReadUncommitted()
	record, exists := all.at(ctx, offset)
	if !exists {
		return false
	}
	copies := r.reader(r.target, r.targetsOf(p)[0], p).find(ctx, record)
	return len(copies) > 0 && len(copies) > len(committed.find(ctx, record))
}

// findAborted names a topic whose aborted records the copier has made ordinary ones. The source's
// cleaner removes aborted records, and later their markers, so an altered key may be the only trace.
func (r *round) findAborted(partitions []*Partition, hasAbortedCopies bool) {
	topic := partitions[0].Topic
	hasAlteredKey := slices.ContainsFunc(partitions, func(p *Partition) bool { return p.Method == LatestValue && p.Altered > 0 })
	switch {
	case hasAlteredKey && r.ReadUncommitted:
		r.find(FindingAbortedCopied, topic, false, "the copier reads with read_uncommitted, "+
			"so an altered key may have an aborted value on the target, which the source's cleaner has removed")
	case hasAbortedCopies:
		r.find(FindingAbortedCopied, topic, false,
			"records of aborted transactions are ordinary records on the target, because the copier reads with read_uncommitted")
	case hasAlteredKey && r.flow == nil:
		r.find(FindingAbortedCopied, topic, false, "if the copier reads with read_uncommitted, as MirrorMaker 2 does by default, "+
			"an altered key may have an aborted value on the target, which the source's cleaner has removed")
	}
}

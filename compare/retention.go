package compare

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A broker deletes a segment once its newest record is older than retention.ms. The two sides have
// other segments, so each may still have old records that the other has deleted.
//
// The engine excuses no record. Instead, a partition begins after the records that need no copy, and
// one that retention overtakes is compared again from a later offset. Two kinds of offsets are left out:
//
//   - Records at the start of the source that are older than the retention of both sides, if the target
//     has deleted its own start. A first pass leaves out only those up to the target's first timestamp.
//   - Offsets that the source has deleted before they were read, if their age explains that.

const (
	// mostRetries limits the passes over a partition that stays unprovable.
	mostRetries = 3
	// checkConcurrency bounds the partitions whose last expired records are read at once, and
	// checkBytes is the size of one fetch.
	checkConcurrency = 64
	checkBytes       = 4 << 10
)

// byPartition holds an offset or a timestamp for each partition.
type byPartition = map[offsetmap.TopicPartition]int64

// horizon returns the timestamp below which a record is older than a topic's retention. Zero says that no record is.
func horizon(t proof.Topic) int64 {
	if t.Retention == 0 {
		return 0
	}
	return max(0, time.Now().Add(-t.Retention).UnixMilli())
}

// isOvertaken reports whether retention may be what keeps a partition from being proven.
func (p *Partition) isOvertaken() bool {
	mayRetry := p.found.Outcome == proof.PartitionUnprovable && p.retries < mostRetries
	return p.Outcome == NotProven && (p.found.SourceExpired > 0 || mayRetry)
}

// skipExpired moves the start of each partition past the offsets that need no copy. It returns the
// units (see [round.unit]) in which a start has moved.
func (r *round) skipExpired(ctx context.Context, due []*Partition) map[offsetmap.TopicPartition]bool {
	for _, p := range due {
		p.logStart = r.source.logs[p.source()].start
		p.sourceHorizon = horizon(r.source.engine.Topics[p.Topic])
		p.horizon = min(p.sourceHorizon, horizon(r.target.engine.Topics[p.TargetTopic]))
	}
	sources, targets := r.readFirstRecords(ctx, due)
	moments := byPartition{}
	var movable []*Partition
	for _, p := range due {
		first, inDoubt := sources[p.source()]
		if moment, ok := r.expiredBefore(p, timeOf(first), targets); ok {
			movable = append(movable, p)
			if inDoubt && moment > 0 {
				moments[p.source()] = moment
			}
		}
	}
	listed, _ := kafkaread.SinceEach(ctx, r.source.client, moments) // without an answer, every record needs a copy
	starts := make([]int64, len(movable))
	parallel.Each(len(movable), checkConcurrency, func(i int) { starts[i] = r.firstNeeded(ctx, movable[i], moments, listed) })

	moved := map[offsetmap.TopicPartition]bool{}
	for i, p := range movable {
		// A further pass is useless unless it leaves out as many offsets as the last one has lacked.
		if from := starts[i]; from > p.next && from-p.From >= p.Unprovable {
			p.From = from
			p.Counts = Counts{Unread: p.To - from}
			p.progress.Start.Source = from
			p.progress.Mark = nil
			moved[r.unit(p)] = true
		}
	}
	return moved
}

// readFirstRecords reads the first timestamps of the logs whose start is in doubt. That costs a broker two
// reads, so it leaves out an uncompacted copy that seems long enough. If it is not, a second pass follows.
func (r *round) readFirstRecords(ctx context.Context, due []*Partition) (sources, targets kafkaread.Offsets) {
	ofSource, ofTarget := byPartition{}, byPartition{}
	for _, p := range due {
		for _, tp := range r.targetsOf(p) {
			log := r.target.logs[tp]
			seemsLongEnough := p.Method != LatestValue && p.retries == 0 && log.end-log.start >= p.To-p.next
			inDoubt := p.logStart > p.next || log.start > 0 && !seemsLongEnough
			if p.sourceHorizon > 0 && inDoubt {
				ofSource[p.source()] = 0
				ofTarget[tp] = 0
			}
		}
	}
	parallel.Do(
		func() { sources, _ = kafkaread.SinceEach(ctx, r.source.client, ofSource) },
		func() { targets, _ = kafkaread.SinceEach(ctx, r.target.client, ofTarget) },
	)
	return sources, targets
}

// timeOf returns the timestamp of a listed record. If there is none, it is later than any other.
func timeOf(l kafkaread.Listed) int64 {
	if l.Offset.IsNone() {
		return math.MaxInt64
	}
	return l.Timestamp
}

// expiredBefore returns the timestamp below which the first source records need no copy. It returns
// false if the source has deleted offsets that were not compared, and that may not have been old.
func (r *round) expiredBefore(p *Partition, sourceFirst int64, targets kafkaread.Offsets) (moment int64, ok bool) {
	// A deleted record has no timestamp to read. It was old if the target's first record is, or if the
	// target has deleted it too.
	wereOld := false
	for _, tp := range r.targetsOf(p) {
		first, trimmed := timeOf(targets[tp]), r.target.logs[tp].start > 0
		hasDeleted := trimmed || offsetOf(targets[tp].Offset) > 0 // compaction leaves the log start
		deletedToo := p.sourceHorizon > 0 && hasDeleted && sourceFirst <= first
		wereOld = wereOld || first < p.sourceHorizon || deletedToo
		switch {
		case !trimmed:
		case p.retries == 0 && first < p.horizon:
			moment = max(moment, first+1) // records with the same timestamp may be gone
		default:
			moment = p.horizon
		}
	}
	// After a complete round, the time is known at which the later records did not exist yet.
	if !p.progress.Complete.IsNone() {
		wereOld = p.progress.CompleteAt < p.horizon
	}
	// An earlier round may have missed the copies. The deletion shows that the records are old on both
	// sides only if the source deletes by age alone, and no sooner than the target.
	deletesOnlyOld := p.horizon == p.sourceHorizon && r.source.engine.Topics[p.Topic].RetentionBytes == 0
	if p.resumed && !deletesOnlyOld {
		wereOld = wereOld && sourceFirst < p.horizon
	}
	compared := max(p.next, offsetOf(p.progress.Complete))
	return moment, wereOld || p.logStart <= compared
}

// firstNeeded returns the first source offset that needs a copy, given what the time index has listed for
// the moments. It checks the records around that offset. The index passes over records without a timestamp,
// whose age is unknown. It also stops at a transaction marker, which can be much newer than the next records.
func (r *round) firstNeeded(ctx context.Context, p *Partition, moments byPartition, listed kafkaread.Offsets) int64 {
	tp, start := p.source(), min(p.logStart, p.To)
	found, answered := listed[tp]
	if !answered {
		return start
	}
	from := found.OrEnd(p.To)
	_, err := r.source.engine.Fetcher.Scan(ctx, tp, max(start, p.next, from-2), p.To, kafkaread.Reading{Bytes: checkBytes}, func(record *kafkaread.Record) bool {
		isOld := record.Timestamp >= 0 && record.Timestamp < moments[tp]
		if isOld {
			from = max(from, record.Offset+1)
		} else if record.Offset < from {
			from = start
		}
		return isOld
	})
	if err != nil && !errors.Is(err, kerr.OffsetOutOfRange) {
		return start
	}
	return from
}

// expiredCopies returns [proof.Options.Expired].
func (r *round) expiredCopies(ctx context.Context, due []*Partition) byPartition {
	below := byPartition{}
	moments := byPartition{}
	for _, p := range due {
		if p.sourceHorizon > 0 && p.Method == LatestValue && p.From > 0 {
			for _, tp := range r.targetsOf(p) {
				moments[tp] = p.sourceHorizon
			}
		}
	}
	listed, _ := kafkaread.SinceEach(ctx, r.target.client, moments) // without an answer, no key is excused
	for tp, first := range listed {
		below[tp] = first.OrEnd(r.target.logs[tp].end)
	}
	return below
}

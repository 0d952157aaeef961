package compare

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A target with LogAppendTime keeps no timestamp of the source, so the copies of deleted records can equal the compared
// ones, as when a table is published again every night. But it shows when each record was written, and no copy precedes its original.

// clockSkew is how far a producer's clock may be ahead of the target's, in milliseconds.
const clockSkew = 5 * 60 * 1000

// doubtEarlyCopies withdraws a verdict that rests on target records which are older than their originals.
func (r *round) doubtEarlyCopies(ctx context.Context, p *Partition) {
	hasVerdict := p.Outcome == Proven || p.Outcome == Failed
	if r.hasAppendTimes(p) && hasVerdict && p.From > 0 {
		isEarly, err := r.hasOnlyEarlyCopies(ctx, p)
		p.withdrawIf(isEarly, err)
	}
}

// doubtEarlyCopiesOfTopic is doubtEarlyCopies for the partitions of a topic that was compared as a whole.
func (r *round) doubtEarlyCopiesOfTopic(ctx context.Context, topic []*Partition) {
	hasExpired := func(p *Partition) bool { return r.source.logs[p.source()].start > 0 }
	if topic[0].Method != AnyPartition || !r.hasAppendTimes(topic[0]) || !slices.ContainsFunc(topic, hasExpired) {
		return
	}
	last := map[*Partition]digest{}
	for _, p := range collect.Without(topic, func(p *Partition) bool { return p.Outcome != Proven }) {
		source := r.reader(r.source, p.source(), p)
		source.start = max(source.start, p.From)
		source.end = p.To
		if record, exists := source.last(ctx); exists {
			last[p] = record
		} else if first, err := source.first(ctx, source.start, 1); len(first) > 0 {
			last[p] = first[0]
		} else {
			p.withdrawIf(false, unlessExpired(err))
		}
	}
	uncopied, err := r.withoutLaterCopy(ctx, topic[0], slices.Collect(maps.Values(last))...)
	for p, record := range last {
		_, isEarly := uncopied[record.sum]
		p.withdrawIf(isEarly, err)
	}
}

func (r *round) hasAppendTimes(p *Partition) bool { return p.Ignored&^r.Ignore&IgnoreTimestamp != 0 }

// withdrawIf withdraws the verdict if the copies are too early, or if an error leaves that open.
func (p *Partition) withdrawIf(isEarly bool, err error) {
	if err != nil && p.Outcome == Proven {
		p.Outcome = NotProven
		p.skipped = fmt.Errorf("the copies' append times could not be read: %w", err)
		p.Reason = p.skipped.Error()
		p.progress.Mark = nil
	}
	if !isEarly {
		return
	}
	p.Outcome = NotProven
	p.Reason = "the matching target records were written before their originals, so they may be copies of earlier, equal records"
	p.skipped = hint.Next(errors.New(p.Reason), "check that the copier runs, and [[compare again||run the same command]] when it has caught up. "+
		"If the source's timestamps are ahead of the target's clock, [[set IgnoreTimestamp||add --ignore timestamp]], and use no saved progress")
	p.Counts = Counts{Records: p.Records, Pending: p.Records, Unread: p.Unread}
	p.Faults = nil
	p.missing = nil
	p.progress.Mark = nil
}

// hasOnlyEarlyCopies reports whether the first copy is older than its original, and the last record has no newer copy either.
func (r *round) hasOnlyEarlyCopies(ctx context.Context, p *Partition) (bool, error) {
	first := p.found.First
	if first.Source == first.Target { // there is no copy, or it follows as many offsets as its original
		return false, nil
	}
	source, target := r.reader(r.source, p.source(), p), r.reader(r.target, r.targetsOf(p)[0], p)
	source.end = p.To
	target.end = offsetOf(p.found.TargetRead)
	originals, err := source.first(ctx, offsetOf(first.Source), 1)
	if err != nil || len(originals) == 0 {
		return false, unlessExpired(err)
	}
	copies, err := target.first(ctx, offsetOf(first.Target), 1)
	if err != nil || len(copies) == 0 {
		return false, unlessExpired(err)
	}
	original := originals[0]
	if copies[0].timestamp >= original.timestamp-clockSkew {
		return false, nil
	}
	last, exists := source.last(ctx)
	if !exists {
		last = original
	}
	last.timestamp = max(last.timestamp, original.timestamp)
	uncopied, err := r.withoutLaterCopy(ctx, p, last)
	return len(uncopied) > 0, err
}

// withoutLaterCopy returns the originals of which the targets of a partition have received no copy in time, each with the earliest time for one.
func (r *round) withoutLaterCopy(ctx context.Context, p *Partition, originals ...digest) (map[proof.Sum]int64, error) {
	sought := map[proof.Sum]int64{}
	for _, original := range originals {
		if earliest := original.timestamp - clockSkew; earliest <= time.Now().UnixMilli() { // otherwise it is not a time of writing
			sought[original.sum] = max(sought[original.sum], earliest)
		}
	}
	ranges, err := kafkaread.Bounds(ctx, r.target.client, r.targetsOf(p)...) // copies may have arrived since the round began
	if err != nil {
		return nil, err
	}
	for tp, log := range ranges {
		if len(sought) == 0 {
			break
		}
		target := r.reader(r.target, tp, p)
		target.start = offsetOf(log.Start)
		target.end = offsetOf(log.End)
		if r.target.engine.Isolation == offsetmap.ReadCommitted {
			target.end = offsetOf(log.Stable)
		}
		from, err := kafkaread.FirstSince(ctx, r.target.client, tp, slices.Min(slices.Collect(maps.Values(sought))), target.end)
		if err != nil {
			return nil, err
		}
		err = target.scan(ctx, from, func(record digest) bool {
			if record.timestamp >= sought[record.sum] {
				delete(sought, record.sum)
			}
			return len(sought) > 0
		})
		if err != nil {
			return nil, err
		}
	}
	return sought, nil
}

// unlessExpired drops the error for a record that retention has deleted since it was compared, which is normal for a first record.
func unlessExpired(err error) error {
	if errors.Is(err, kerr.OffsetOutOfRange) {
		return nil
	}
	return err
}

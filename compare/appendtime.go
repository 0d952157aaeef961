package compare

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// A target with LogAppendTime keeps no timestamp of the source, so the copies of deleted records can equal the compared
// ones, as when a table is published again every night. But it shows when each record was written, and no copy precedes its original.

// clockSkew is how far a producer's clock may be ahead of the target's, in milliseconds.
const clockSkew = 5 * 60 * 1000

// doubtEarlyCopies withdraws a verdict that rests on target records which are older than their originals.
func (r *round) doubtEarlyCopies(ctx context.Context, p *Partition) {
	hasAppendTimes := p.Ignored&^r.Ignore&IgnoreTimestamp != 0
	hasVerdict := p.Outcome == Proven || p.Outcome == Failed
	if !hasAppendTimes || !hasVerdict || p.From == 0 {
		return
	}
	isEarly, err := r.hasOnlyEarlyCopies(ctx, p)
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
	earliest := max(last.timestamp, original.timestamp) - clockSkew
	if earliest > time.Now().UnixMilli() { // the source's timestamps are not times of writing
		return false, nil
	}
	target.start, err = kafkaread.FirstSince(ctx, r.target.client, target.TopicPartition, earliest, target.end)
	if err != nil {
		return false, err
	}
	return len(target.find(ctx, last)) == 0, nil
}

// unlessExpired drops the error for a record that retention has deleted since it was compared, which is normal for a first record.
func unlessExpired(err error) error {
	if errors.Is(err, kerr.OffsetOutOfRange) {
		return nil
	}
	return err
}

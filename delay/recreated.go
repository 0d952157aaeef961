package delay

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
)

// checkRecreated returns an error if the flow has skipped the first records of a recreated
// source topic and that is not waived. Connect stores offsets by topic name, so the
// flow resumes in the new topic at the offset that it had reached in the old one.
func (l sampler) checkRecreated(ctx context.Context, p *Partition, topic peek.Topic, target peek.Log, reached int64) error {
	if l.transforms { // a copy cannot be recognized
		p.SkippedUnknown = false
		return nil
	}
	s, err := findSkip(ctx, topic, p.Partition, target.Uncommitted(), reached)
	if errors.Is(err, kerr.OffsetOutOfRange) {
		return err // Look opens the logs again
	}
	if p.SkippedUnknown = err != nil; err != nil {
		p.note("the check for a recreated source topic could not run: %v", err)
	}
	if s == nil {
		return nil
	}
	offsets := fmt.Sprintf("%d-%d", s.start, s.end-1)
	finding := "the record at the stored offset is not the one that was copied: was the source topic recreated? The connector will skip source offsets " + offsets
	if s.resumed {
		finding = fmt.Sprintf("the target lacks source offsets %s: was the source topic recreated? The copy continues at offset %d, after records that are older than the topic", offsets, s.end)
	}
	if l.waived(p, CheckSkipped, offsets, finding, "if these records are not needed or were copied later") {
		return nil
	}
	p.Skipped = s.end - s.start
	return errors.New("the delay is not measured while records are skipped")
}

// skip is the source offsets start..end-1 that the target lacks.
type skip struct {
	start, end int64
	resumed    bool // the flow has already copied the record at end
}

// findSkip looks for the trace that a recreated source topic leaves on the target: records
// that are older than the whole topic, followed by nothing or by the middle of the source's log.
// It returns nil if there is no such trace.
//
// A record that is merely absent from the target shows nothing. The flow may have begun after
// it, retention or compaction may have removed it, and an earlier copier may have changed it
// or written it to another partition. None of these puts older records on the target.
func findSkip(ctx context.Context, topic peek.Topic, partition int32, target peek.Log, reached int64) (*skip, error) {
	source := topic.Log(partition)
	if target.Err != nil || target.High == 0 || source.Start > 0 {
		return nil, target.Err
	}
	first, err := source.First(ctx, 0)
	if err != nil || first == nil {
		return nil, err
	}
	older, newer, err := splitAt(ctx, target, first)
	if err != nil || older == nil || older.Timestamp.UnixMilli() < 0 {
		return nil, err
	}
	content := peek.Content(proof.Kept)
	if peek.Stamped(older) {
		content = peek.Content(proof.Stamped)
	}
	equalTo := func(want *kgo.Record) func(*kgo.Record) bool {
		digest := content(want)
		return func(r *kgo.Record) bool { return content(r) == digest }
	}

	s, newerAt := &skip{start: first.Offset, end: reached}, target.End
	if newer != nil {
		from := s.start
		if !peek.Stamped(newer) {
			if from, err = source.Since(ctx, newer); err != nil {
				return nil, err
			}
		}
		original, err := search(ctx, source, from, equalTo(newer))
		if err != nil || original == nil {
			return nil, err
		}
		s.end, s.resumed, newerAt = original.Offset, true, newer.Offset
	}

	// Source timestamps in the future make an ordinary copy look older than the topic.
	source.End = min(source.End, s.end)
	last, err := newest(ctx, source)
	if err != nil || last == nil || equalTo(last)(older) || !older.Timestamp.Before(last.Timestamp) {
		return nil, err
	}
	// Compaction leaves an unused offset on the target for each record that it removes.
	unused := newerAt - older.Offset - 1
	if surplus, err := search(ctx, source, 0, func(*kgo.Record) bool { unused--; return unused < 0 }); err != nil || surplus == nil {
		return nil, err
	}
	// The flow may have been rewound since.
	if copied, err := search(ctx, target, newerAt, equalTo(first)); err != nil || copied != nil {
		return nil, err
	}
	if ok, err := predates(ctx, older, topic); err != nil || !ok {
		return nil, err
	}
	return s, nil
}

// splitAt returns the first record of a log that is not older than r, and the record before it.
// Either is nil if there is none.
func splitAt(ctx context.Context, log peek.Log, r *kgo.Record) (older, newer *kgo.Record, err error) {
	since, err := log.Since(ctx, r)
	if err != nil || since <= log.Start {
		return nil, nil, err
	}
	// The time index can point at a transaction marker.
	err = log.Read(ctx, since, log.End, func(c *kgo.Record) bool {
		if !c.Timestamp.Before(r.Timestamp) {
			newer = c
		}
		return newer == nil
	})
	if err != nil {
		return nil, nil, withinBound(err)
	}
	if newer != nil {
		log.End = newer.Offset
	}
	older, err = newest(ctx, log)
	return older, newer, err
}

// predates reports whether r is older than the first record of every partition of a topic.
// That is not known, and so false, once a partition has lost its offset 0.
func predates(ctx context.Context, r *kgo.Record, topic peek.Topic) (bool, error) {
	for _, log := range topic.Logs {
		first, err := log.Uncommitted().First(ctx, 0)
		beginsLater := first != nil && first.Offset == 0 && r.Timestamp.Before(first.Timestamp)
		mayBeOlder := log.High > 0 && !beginsLater
		if err != nil || mayBeOlder {
			return false, err
		}
	}
	return true, nil
}

// search returns the first record from an offset on that matches, or nil if a bounded read finds none.
func search(ctx context.Context, log peek.Log, from int64, matches func(*kgo.Record) bool) (found *kgo.Record, err error) {
	err = log.Read(ctx, from, log.End, func(r *kgo.Record) bool {
		if matches(r) {
			found = r
		}
		return found == nil
	})
	return found, withinBound(err)
}

// newest returns the last record of a log, or nil if a bounded read finds none.
func newest(ctx context.Context, log peek.Log) (*kgo.Record, error) {
	records, err := log.Newest(ctx, 1)
	if err != nil || len(records) == 0 {
		return nil, withinBound(err)
	}
	return records[0], nil
}

// withinBound drops the error of a read that reached its size limit, as reads of a healthy flow can.
func withinBound(err error) error {
	if errors.Is(err, peek.ErrBound) {
		return nil
	}
	return err
}

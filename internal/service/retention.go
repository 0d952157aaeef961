package service

import (
	"context"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds out what the source's retention does to the records that wait while the connector does not copy.

// A loss is a range of source offsets that the target lacks, and that cannot be copied any more.
type loss struct {
	offsetmap.TopicPartition
	from, to int64
}

// finding returns the finding that a waiver must accept. Its scope does not change as more records expire.
func (l loss) finding() offsetmap.Finding {
	return waivable(checkid.ConnectorRecordsLost, scopeOf(l.TopicPartition, l.from), "%s", l)
}

func (l loss) String() string {
	return fmt.Sprintf("the source no longer has the offsets %d to %d of %s, and the target may lack their records", l.from, l.to-1, l.TopicPartition)
}

// A backlog is the part of a source partition that the connector has yet to read.
type backlog struct {
	offsetmap.TopicPartition
	next int64
	log  offsetmap.Range
}

// backlogs returns the backlog of each partition whose position is known. It also notes a source that ends before Connect's offset.
func (s *state) backlogs(ctx context.Context, topics []*topic) ([]backlog, error) {
	stored, err := s.readOffsets(ctx)
	if err != nil {
		return nil, err
	}
	ranges, err := kafkaread.Ranges(ctx, s.Source.Admin, sourceNames(topics)...)
	if err != nil {
		return nil, fmt.Errorf("read the source's offsets: %w", err)
	}
	var all []backlog
	for _, t := range topics {
		for _, partition := range t.source.Partitions {
			tp := t.sourceOf(partition)
			s.checkStored(t, partition, stored[tp], ranges[tp])
			at := max(valueOf(stored[tp].Next()), t.needed(partition))
			if stored[tp].IsNone() {
				at = t.resumesAt(partition)
			}
			if at >= 0 && t.replacement() == "" {
				all = append(all, backlog{tp, at, ranges[tp]})
			}
		}
	}
	return all, nil
}

// expired returns the losses among the backlogs.
func expired(backlogs []backlog) (losses []loss) {
	for _, b := range backlogs {
		if start := valueOf(b.log.Start); b.next < start {
			losses = append(losses, loss{b.TopicPartition, b.next, start})
		}
	}
	return losses
}

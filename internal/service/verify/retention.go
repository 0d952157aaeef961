package verify

import (
	"context"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds out what the source's retention does to the records that wait while the connector does not copy.

// A Loss is a range of source offsets that the target lacks, and that cannot be copied any more.
type Loss struct {
	offsetmap.TopicPartition
	From, To int64
}

// String describes the loss.
func (l Loss) String() string {
	if l.To == l.From+1 {
		return fmt.Sprintf("the source no longer has offset %d of %s, and the target may lack its record", l.From, l.TopicPartition)
	}
	return fmt.Sprintf("the source no longer has the offsets %d to %d of %s, and the target may lack their records", l.From, l.To-1, l.TopicPartition)
}

// A Backlog is the part of a source partition that the connector has yet to read.
type Backlog struct {
	offsetmap.TopicPartition
	Next int64
	Log  offsetmap.Range
}

// Backlogs returns the backlog of each idle partition whose position is known. Call it only after a failure, or for
// topics that are not being copied. Backlogs also notes in the ledgers what the connector will skip when it resumes.
func Backlogs(ctx context.Context, s *service.Snapshot, topics []*service.Topic) ([]Backlog, error) {
	stored, err := s.ReadOffsets(ctx)
	if err != nil {
		return nil, err
	}
	ranges, err := kafkaread.Ranges(ctx, s.Source.Admin, service.SourceNames(topics)...)
	if err != nil {
		return nil, fmt.Errorf("read the source's offsets: %w", err)
	}
	var all []Backlog
	for _, t := range topics {
		for _, partition := range t.SourceTopic.Partitions {
			tp := t.SourceOf(partition)
			isIdle := !s.CopiesDespiteFailure(tp)
			noteOffset(t, partition, stored[tp], ranges[tp], isIdle)
			if at := resumesAt(t, partition, stored[tp]); isIdle && at >= 0 && t.Replacement() == "" {
				all = append(all, Backlog{tp, at, ranges[tp]})
			}
		}
	}
	return all, nil
}

// Expired returns the losses among the backlogs.
func Expired(backlogs []Backlog) (losses []Loss) {
	for _, b := range backlogs {
		if start := service.ValueOf(b.Log.Start); b.Next < start {
			losses = append(losses, Loss{b.TopicPartition, b.Next, start})
		}
	}
	return losses
}

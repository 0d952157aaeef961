package service

import (
	"context"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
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
	return waivable(checkid.ConnectorRecordsLost, fmt.Sprintf("%s@%d", l.TopicPartition, l.from), "%s", l)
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

// backlogs returns the backlog of each partition whose position is known.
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
			if at := max(valueOf(stored[tp].Next()), t.needed(partition)); at >= 0 && t.replacement() == "" {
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

// judgeRetention reports the records that have expired unread, and those that have used up half of their retention.
func (s *state) judgeRetention(ctx context.Context, out *Status, topics []*topic) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if err := s.findExpiring(ctx, out, topics); err != nil {
		out.Notes = append(out.Notes, fmt.Sprintf("it is not known whether retention threatens the records that are not copied yet: %v", err))
	}
}

func (s *state) findExpiring(ctx context.Context, out *Status, topics []*topic) error {
	backlogs, err := s.backlogs(ctx, topics)
	if err != nil {
		return err
	}
	for _, l := range expired(backlogs) {
		out.add(Damaged, "%s", l)
	}
	if s.isActive() { // its failed task is the problem to fix
		return nil
	}
	settings, err := proof.Describe(ctx, "source", s.Source.Admin, sourceNames(topics)...)
	if err != nil {
		return err
	}
	client, err := kafkaread.NewClient(s.Source.Options...)
	if err != nil {
		return err
	}
	defer client.Close()
	logs := peek.Open(ctx, client, kafkaread.Level(isolationOf(s.live)), sourceNames(topics)...)
	var threatened english.ListBuilder
	for _, b := range backlogs {
		start, end := valueOf(b.log.Start), s.readableEnd(b.log)
		if b.next < start || b.next >= end {
			continue
		}
		first, err := logs[b.Topic].Log(b.Partition).First(ctx, b.next)
		if err != nil {
			return err
		}
		if first == nil {
			continue
		}
		topic := settings[b.Topic]
		byTime := topic.Retention > 0 && first.Timestamp.UnixMilli() > 0 && s.Now().Sub(first.Timestamp) > topic.Retention/2
		bySize := topic.RetentionBytes > 0 && start > 0 && b.next-start < end-b.next
		if byTime || bySize {
			threatened.Add("%s", b.TopicPartition)
		}
	}
	if threatened.N > 0 {
		out.add(Expiring, "the records that wait in %s have used up half of the source's retention: let the connector run, or raise the retention", &threatened)
	}
	return nil
}

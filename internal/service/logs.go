package service

import (
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Logs holds the end offsets of some topics and of their targets. The target's were read first.
type Logs struct {
	Source, Target kafkaread.Offsets
	Times          func() Timestamps // it asks at its first call
}

// Timestamps help to estimate a lag. Largest has the largest timestamp of the target partitions that keep the source's. Newer has the first offset of each
// source partition that is newer than that. The offset may be too low, and may hold a transaction marker.
type Timestamps struct{ Largest, Newer kafkaread.Offsets }

// Ends returns the end offsets of a partition. One that could not be read is -1, and a target that does not exist is empty.
func (logs *Logs) Ends(t *Topic, partition int32) (source, target int64) {
	if t.TargetTopic.Has(partition) {
		target = ValueOf(logs.Target[t.TargetOf(partition)].Offset)
	}
	return ValueOf(logs.Source[t.SourceOf(partition)].Offset), target
}

// Unread returns the source partitions for which an end offset is missing.
func (logs *Logs) Unread(topics []*Topic) (all []offsetmap.TopicPartition) {
	for _, t := range topics {
		for _, partition := range t.SourceTopic.Partitions {
			if source, target := logs.Ends(t, partition); min(source, target) < 0 {
				all = append(all, t.SourceOf(partition))
			}
		}
	}
	return all
}

package service

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file gives each partition of a topic its ledger.

// Window is how many source records a comparison remembers. It is small, because each one reads them again.
const Window = 1 << 12

// Partitions returns the sorted partitions that are owed a copy: those that the brokers, the record or the progress name.
// A deleted topic has none. A hidden one has at least one.
func (t *Topic) Partitions() []int32 {
	if !t.IsHidden {
		return t.SourceTopic.Partitions
	}
	all := slices.AppendSeq([]int32{0}, maps.Keys(t.Start))
	all = slices.AppendSeq(all, maps.Keys(t.Progress.Partitions))
	slices.Sort(all)
	return slices.Compact(all)
}

// Partition returns the progress of a partition, with the record's last repair. Its ledger is not
// open if only a comparison can find out from where the copy is owed.
func (t *Topic) Partition(partition int32) statetopic.PartitionProgress {
	at, found := t.Progress.Partitions[partition]
	if !found {
		at = t.opened(partition)
	}
	repaired := t.Repaired[partition]
	if repaired.Count <= at.Ledger.Repairs() {
		return at
	}
	to := t.Start[partition].In(t.StartEpochs[partition])
	before := at.Position
	at = at.With(at.Ledger.Repaired(repaired.Event(to)))
	at.IsRecounting = at.Position != t.Start[partition] // the comparison will meet the repair's duplicates
	if at.Position != before {
		at.EarlierDuplicates = repaired.Duplicates // a comparison that began before the repair may have counted those too
	}
	return at
}

// opened returns the progress of a partition before its first comparison.
func (t *Topic) opened(partition int32) (at statetopic.PartitionProgress) {
	start, hasStart := t.Start[partition]
	repaired, isRepaired := t.Repaired[partition]
	epochs := t.StartEpochs[partition]
	if began := repaired.Began; repaired.Count > 0 && began != nil && *began != start {
		start, epochs = *began, statetopic.LeaderEpochs{}
	}
	isNew := t.beginsAtZero || t.OlderPartitions > 0 && int(partition) >= t.OlderPartitions
	if t.Adopted {
		isNew = t.Progress.Adopted > 0 && int(partition) >= t.Progress.Adopted
	}
	if isRecorded := isRepaired || hasStart && !t.IsForgotten; !isRecorded && !isNew {
		return at
	}
	at = statetopic.Opened(ledger.Open(start.Source, start.In(epochs)))
	at.EarlierDuplicates = repaired.Duplicates
	return at
}

// SetPartition replaces the progress of a partition.
func (t *Topic) SetPartition(partition int32, at statetopic.PartitionProgress) {
	if t.Progress.Partitions == nil {
		t.Progress.Partitions = map[int32]statetopic.PartitionProgress{}
	}
	at.Start = t.Start[partition]
	t.Progress.Partitions[partition] = at
}

// takeProgress gives the topic the part of a saved progress that is about its recorded copy.
func (t *Topic) takeProgress(saved statetopic.TopicProgress) {
	t.Progress = saved
	t.Progress.Partitions = nil
	for partition, at := range saved.Partitions {
		repairs := t.Repaired[partition].Count
		isOfOtherStart := at.Start != t.Start[partition] && repairs == at.Ledger.Repairs()
		if isOfOtherStart || repairs > at.Ledger.Repairs() {
			t.Progress.OtherWriter = "" // a comparison from the earlier start takes the rewound records for foreign ones
		}
		if !isOfOtherStart {
			t.SetPartition(partition, at)
		}
	}
}

// Logs returns the present state of a partition with two end offsets, each of which is -1 if it could not be read.
func (t *Topic) Logs(partition int32, sourceEnd, targetEnd int64) ledger.Logs {
	// A broker can report an epoch that has ended.
	known := t.Partition(partition).Ledger
	now := statetopic.LeaderEpochs{Source: EpochOf(t.SourceEpochs, partition), Target: EpochOf(t.TargetEpochs, partition)}.ForLedger()
	if known.IsOpen() {
		now.Source = max(now.Source, known.Position().Epochs.Source)
		now.Target = max(now.Target, known.Position().Epochs.Target)
	}
	return ledger.Logs{
		AreSeen: !t.IsHidden && t.Target != "" && min(sourceEnd, targetEnd) >= 0, AreReplaced: t.Replacement() != "",
		SourceEnd: sourceEnd, TargetEnd: targetEnd, Epochs: now,
	}
}

// Began returns where the copy of a partition began, before any repair. It is zero if that is not known.
func (t *Topic) Began(partition int32) (_ statetopic.Position, known bool) {
	if repaired, found := t.Repaired[partition]; found && repaired.Began != nil {
		return *repaired.Began, true
	} else if !found && !t.Adopted {
		return t.Start[partition], true
	}
	return statetopic.Position{}, false
}

// Needed returns the source offset from which the target still needs records, as far as the store knows.
// It is -1 if the partition is copied from whatever its first record is.
func (t *Topic) Needed(partition int32) int64 {
	_, hasStart := t.Start[partition]
	at := t.Partition(partition)
	switch {
	case !at.Ledger.IsOpen() && hasStart:
		return t.Start[partition].Source
	case !at.Ledger.IsOpen():
		return -1
	case t.Adopted && !hasStart && at.FirstCopy == nil && int(partition) < t.Progress.Adopted:
		return -1 // its comparison may begin at an offset that the connector has not reached
	default:
		return at.Ledger.Settled()
	}
}

// ResumesAt is like [Topic.Needed], but also counts what was copied before a stop, and not compared.
func (t *Topic) ResumesAt(partition int32) int64 {
	if stopped := t.Ends[partition].Source; stopped > 0 {
		return max(stopped, t.Needed(partition))
	}
	return t.Needed(partition)
}

// Uncompared counts the offsets of a partition that retention removed before they were compared.
func (t *Topic) Uncompared(partition int32) int64 {
	l := t.Partition(partition).Ledger
	return l.Count(ledger.Uncompared, l.Owed(), l.Seen())
}

// IsPartlyCompared reports whether a partition whose copy has ended has records before that end that no comparison has covered.
func (t *Topic) IsPartlyCompared(partition int32) bool {
	l := t.Partition(partition).Ledger
	return l.Unknown(l.Owed(), t.Ends[partition].Source)+t.Uncompared(partition) > 0
}

// ForeignIn counts the records that another producer has written to a partition's target.
func (s *Snapshot) ForeignIn(t *Topic, partition int32) int64 {
	at := t.Partition(partition)
	if _, hasStart := t.Start[partition]; !hasStart || s.WaivesWriters(t) || t.Uncompared(partition) > 0 {
		return 0
	}
	return max(0, at.Foreign+at.LaterForeign-at.Explained)
}

// DescribeWriter describes another producer's records in a target partition.
func DescribeWriter(records int64, target offsetmap.TopicPartition) string {
	return fmt.Sprintf("another producer has written %s to %s", english.Count(records, "record"), target)
}

// EpochOf returns the leader epoch of a partition, or nil if the brokers report none.
func EpochOf(epochs []int32, partition int32) *int32 {
	if int(partition) >= len(epochs) || epochs[partition] < 0 {
		return nil
	}
	return new(epochs[partition])
}

// WithEpochs returns the epochs of a topic's starts. A start that has none gets the given ones.
func WithEpochs(t statetopic.Topic, source, target []int32) map[int32]statetopic.LeaderEpochs {
	all := map[int32]statetopic.LeaderEpochs{}
	for partition := range t.Start {
		all[partition] = cmp.Or(t.StartEpochs[partition], statetopic.LeaderEpochs{Source: EpochOf(source, partition), Target: EpochOf(target, partition)})
	}
	return all
}

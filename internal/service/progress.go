package service

import (
	"cmp"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// StartAt returns the progress of a partition whose comparison begins at a position.
func StartAt(p statetopic.Position) statetopic.PartitionProgress {
	return statetopic.PartitionProgress{Position: p, Window: p.Source, Verified: p.Source, From: p, Base: p, NextBase: p}
}

// SetProgress replaces the progress of a partition.
func (t *Topic) SetProgress(partition int32, p statetopic.PartitionProgress) {
	if t.Progress.Partitions == nil {
		t.Progress.Partitions = map[int32]statetopic.PartitionProgress{}
	}
	p.From, p.Repairs = t.Start[partition], t.Repaired[partition].Count
	t.Progress.Partitions[partition] = p
}

// Position returns where the comparison of a partition continues, if that is known before its first one.
func (t *Topic) Position(partition int32) (_ statetopic.PartitionProgress, known bool) {
	if at, found := t.Progress.Partitions[partition]; found {
		return at, true
	}
	start, found := t.Start[partition]
	at := StartAt(start)
	at.SourceEpoch, at.TargetEpoch = t.StartEpochs[partition].Source, t.StartEpochs[partition].Target
	return at, found
}

// Began returns where the copy of a partition began, before any repair. It is zero if that is not known.
func (t *Topic) Began(partition int32) (_ statetopic.Position, known bool) {
	if repaired, found := t.Repaired[partition]; found {
		return *cmp.Or(repaired.Began, new(statetopic.Position)), repaired.Began != nil
	}
	if t.Adopted {
		return statetopic.Position{}, false
	}
	return t.Start[partition], true
}

// FirstCompared returns the first source offset of a partition that any comparison has covered, also before a repair.
func (t *Topic) FirstCompared(partition int32) int64 {
	at, _ := t.Position(partition)
	return min(*cmp.Or(at.FirstCopy, &at.Source), *cmp.Or(t.Repaired[partition].FirstCopy, &at.Source))
}

// Duplicates counts those of a partition, without those that a repair has made.
func (t *Topic) Duplicates(partition int32) int64 {
	at := t.Progress.Partitions[partition]
	return t.Repaired[partition].Duplicates + max(0, at.Repeated+at.LaterRepeated-at.Excused-at.LaterExcused)
}

// ForeignIn counts the records that another producer has written to a partition's target.
func (s *Snapshot) ForeignIn(t *Topic, partition int32) int64 {
	at := t.Progress.Partitions[partition]
	if _, hasStart := t.Start[partition]; !hasStart || s.WaivesWriters(t) || at.Uncompared > 0 {
		return 0
	}
	return max(0, at.Foreign+at.LaterForeign-at.Explained)
}

// DescribeWriter describes another producer's records in a target partition.
func DescribeWriter(records int64, target offsetmap.TopicPartition) string {
	return fmt.Sprintf("another producer has written %s to %s", english.Count(records, "record"), target)
}

// IsSticky reports whether a fault, which may be nil, is before its partition's position.
func IsSticky(f *statetopic.Fault) bool { return f != nil && (f.Truncated || f.Passed) }

// IsUnlocated reports whether a fault, which may be nil, has no known first offset.
func IsUnlocated(f *statetopic.Fault) bool { return IsSticky(f) && !f.Located }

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

// AddFault gives a partition a sticky fault, which also covers the one that it has.
func (t *Topic) AddFault(partition int32, f *statetopic.Fault) {
	at, _ := t.Position(partition)
	at.Fault = covering(*f, at.Fault)
	t.SetProgress(partition, at)
}

// covering extends a sticky fault over another one, which may be nil.
func covering(f statetopic.Fault, other *statetopic.Fault) *statetopic.Fault {
	if other == nil {
		return &f
	}
	if IsSticky(other) {
		f.At = other.At
	}
	f.Truncated = f.Truncated || other.Truncated
	f.First = min(f.First, other.First)
	f.Located = f.Located && !IsUnlocated(other)
	f.Missing = max(f.Missing, other.Missing)
	f.BeforeStart = max(f.BeforeStart, other.BeforeStart)
	return &f
}

const (
	// Window is how many source records a comparison remembers. It is small, because each one reads them again.
	Window = 1 << 12
	// QuietPass ends a pass in which nothing arrives, so that Connect's offsets can show whether anything still will.
	QuietPass = 2 * time.Second
	// PassInterval is the time between two passes.
	PassInterval = time.Second
	// MostRepeats limits how often elections make a pass start again. A partition then stays pending.
	MostRepeats = 3
	// LongestPass limits a pass that should last for as long as it makes progress.
	LongestPass = 24 * time.Hour
	// Only new records can show whether duplicates keep arriving. A comparison waits doubledPatience passes for each, and doubledWait in all.
	DoubledPatience, DoubledWait = 5, 20 * time.Second
)

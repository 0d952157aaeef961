package service

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file handles what is wrong before a saved position: a log that was truncated there, and a gap that an earlier
// comparison has passed over. A comparison from the position would not find either, so such a fault stays until it is repaired.

// checkTimeout limits the check of the positions.
const checkTimeout = 30 * time.Second

// isSticky reports whether a fault, which may be nil, is before its partition's position.
func isSticky(f *statetopic.Fault) bool { return f != nil && (f.Truncated || f.Passed) }

// isUnlocated reports whether a fault, which may be nil, has no known first offset.
func isUnlocated(f *statetopic.Fault) bool { return isSticky(f) && !f.Located }

// epochOf returns the leader epoch of a partition, or nil if the brokers report none.
func epochOf(epochs []int32, partition int32) *int32 {
	if int(partition) >= len(epochs) || epochs[partition] < 0 {
		return nil
	}
	return new(epochs[partition])
}

// leaderEpochs returns the current epochs by topic, or none. Call it after
// reading the offsets, because an epoch that has ended before an offset looks like a truncation.
func (c Cluster) leaderEpochs(ctx context.Context, topics []string) map[string][]int32 {
	if len(topics) == 0 {
		return nil
	}
	now, _ := kafkaread.Topics(ctx, c.Admin, topics...) // otherwise the first comparison saves them
	return now.LeaderEpochs
}

// withEpochs returns the epochs of a topic's starts. A start that has none gets the given ones.
func withEpochs(t statetopic.Topic, source, target []int32) map[int32]statetopic.LeaderEpochs {
	all := map[int32]statetopic.LeaderEpochs{}
	for partition := range t.Start {
		all[partition] = cmp.Or(t.StartEpochs[partition], statetopic.LeaderEpochs{Source: epochOf(source, partition), Target: epochOf(target, partition)})
	}
	return all
}

// hasNewLeader reports whether a partition has left an epoch, which may be nil.
func hasNewLeader(epochs []int32, partition int32, epoch *int32) bool {
	return epoch != nil && int(partition) < len(epochs) && epochs[partition] != *epoch
}

func (t *topic) hasNewLeader(partition int32, at statetopic.PartitionProgress) bool {
	return hasNewLeader(t.sourceEpochs, partition, at.SourceEpoch) || hasNewLeader(t.targetEpochs, partition, at.TargetEpoch)
}

// checkPositions checks the positions whose logs have a new leader or have become shorter, and gives
// a fault to those that are no longer valid. A comparison also checks all others.
func (s *state) checkPositions(ctx context.Context, topics []*topic, ends func(*topic, int32) (source, target int64)) error {
	o := s.proofOptions(checkTimeout)
	for _, t := range topics {
		for _, partition := range t.source.Partitions {
			at, known := t.position(partition)
			source, target := ends(t, partition)
			if !known || min(source, target) < 0 || !t.target.Has(partition) || t.replacement() != "" {
				continue
			}
			if source < at.Source || target < at.Target || t.hasNewLeader(partition, at) {
				p := s.partitionAt(t, partition, at, at.Source)
				p.From = markOf(at)
				o.Partitions = append(o.Partitions, p)
			}
		}
	}
	if len(o.Partitions) == 0 {
		return nil
	}
	found, err := proof.CheckMarks(ctx, o)
	byName := topicsByName(topics)
	for tp, d := range found {
		s.diverge(byName[tp.Topic], tp.Partition, d)
	}
	for _, p := range o.Partitions {
		t := byName[p.Source.Topic]
		if at, _ := t.position(p.Source.Partition); s.Unverified && err == nil && at.Fault == nil { // no comparison will save the new epochs
			t.saveEpochs(p.Source.Partition, at)
		}
	}
	return err
}

// saveEpochs saves a valid position with the current leader epochs.
func (t *topic) saveEpochs(partition int32, at statetopic.PartitionProgress) {
	at.SourceEpoch, at.TargetEpoch = epochOf(t.sourceEpochs, partition), epochOf(t.targetEpochs, partition)
	t.setProgress(partition, at)
}

// diverge gives a partition the fault of a truncated log. The fault never begins before the copy does.
func (s *state) diverge(t *topic, partition int32, d proof.Divergence) {
	at, _ := t.position(partition)
	if d.CountsExpired && (at.SourceGaps || t.Repaired[partition].SourceGaps) {
		d.First = min(d.First, intactBefore(at, d.Target))
	}
	f := &statetopic.Fault{At: s.Now(), Truncated: true, Located: d.First >= 0, First: d.First}
	began, hasStart := t.began(partition)
	if !hasStart && (at.FirstCopy == nil || d.First <= *at.FirstCopy) { // the connector may have had a backlog at its adoption
		f.Located = false
	}
	wasFoundInTime := at.Fault != nil && at.Fault.Truncated && at.Fault.First < d.Source
	switch {
	case d.MayBeEarlier && !wasFoundInTime: // the truncation may be at any expired offset
		f.Detail = fmt.Sprintf("the source was truncated at offset %d or earlier, after it was copied up to %d, so the connector may skip records, and those may have expired", d.Source, at.Source)
		f.Located = true
		f.First = 0
		if began.Source >= d.Source {
			began.Source = 0
		}
	case d.Source >= 0:
		f.Detail = fmt.Sprintf("the source was truncated at offset %d, after it was copied up to %d, so the connector may skip the records that now have those offsets", d.Source, at.Source)
		began.Source = min(began.Source, d.Source)
		if !hasStart { // the new records need copies, although their offsets may be from before the adoption
			at.FirstCopy = new(min(t.firstCompared(partition), d.Source))
			t.setProgress(partition, at)
		}
	case d.Target >= 0:
		f.Detail = fmt.Sprintf("the target was truncated at offset %d, and has lost its copies up to offset %d", d.Target, at.Target)
		if f.Located {
			f.Missing = max(0, min(at.Target-d.Target, at.Source-max(f.First, began.Source)))
		}
	default:
		f.Detail = "the records that were compared have changed, so the source or the target was truncated"
	}
	if d.Target >= 0 && d.Target < began.Target {
		f.BeforeStart = began.Target - d.Target
		f.Detail += fmt.Sprintf("; the target has also lost %s from before the connector's start, which no repair copies", english.Count(f.BeforeStart, "offset"))
	}
	f.First = max(f.First, began.Source)
	if !f.Located {
		f.First = min(at.Source, began.Source)
	}
	t.addFault(partition, f)
}

// intactBefore returns a source offset before which every record had its copy below a target offset.
func intactBefore(at statetopic.PartitionProgress, target int64) int64 {
	for _, p := range []statetopic.Position{at.NextBase, at.Base, at.From} {
		if p.Target <= target {
			return p.Source
		}
	}
	return 0
}

// addFault gives a partition a sticky fault, which also covers the one that it has.
func (t *topic) addFault(partition int32, f *statetopic.Fault) {
	at, _ := t.position(partition)
	at.Fault = covering(*f, at.Fault)
	t.setProgress(partition, at)
}

// covering extends a sticky fault over another one, which may be nil.
func covering(f statetopic.Fault, other *statetopic.Fault) *statetopic.Fault {
	if other == nil {
		return &f
	}
	if isSticky(other) {
		f.At = other.At
	}
	f.Truncated = f.Truncated || other.Truncated
	f.First = min(f.First, other.First)
	f.Located = f.Located && !isUnlocated(other)
	f.Missing = max(f.Missing, other.Missing)
	f.BeforeStart = max(f.BeforeStart, other.BeforeStart)
	return &f
}

// checkStored gives a fault to a partition that ends before Connect's offset. The source was truncated after the last comparison then.
func (s *state) checkStored(t *topic, partition int32, stored offsetmap.SourceOffset, log offsetmap.Range) {
	at, known := t.position(partition)
	if end, resumes := valueOf(log.End), valueOf(stored.Next()); known && t.replacement() == "" && !isSticky(at.Fault) && end >= 0 && resumes > end {
		t.addFault(partition, &statetopic.Fault{
			At: s.Now(), Truncated: true, Located: true, First: min(at.Verified, end),
			Detail: fmt.Sprintf("the source was truncated: it ends at offset %d, but the connector resumes at %d, and may skip the records in between", end, resumes),
		})
	}
}

// compareAgain compares all that the source still has of the chosen partitions. It keeps their positions and counts, and
// changes only their sticky faults: it adds those that it finds, locates those that are known, and removes those that it disproves.
func (s *state) compareAgain(ctx context.Context, topics []*topic, chosen func(*topic, int32) bool, o VerifyOptions) ([]proof.PartitionReport, error) {
	p := s.newPass(topics, newGoal(s.Now()), o)
	if err := p.measure(ctx); err != nil {
		return nil, err
	}
	var due []proof.Partition
	for _, t := range topics {
		for _, partition := range t.source.Partitions {
			if _, known := t.position(partition); !known || !chosen(t, partition) || !p.canCompare(t, partition) {
				continue
			}
			tp := t.sourceOf(partition)
			start, _ := t.began(partition)
			start.Source = min(max(start.Source, valueOf(p.source[tp].Start)), p.goal.ends[tp])
			start.Target = min(start.Target, valueOf(p.target[t.targetOf(partition)].End))
			due = append(due, s.partitionAt(t, partition, startAt(start), p.goal.ends[tp]))
		}
	}
	byName := topicsByName(topics)
	var done []proof.PartitionReport
	beforeSkip := map[offsetmap.TopicPartition]int64{} // counts the copies before a skipped record
	for deadline := time.Now().Add(o.Within); len(due) > 0; {
		reports, _, err := p.run(ctx, due, max(time.Until(deadline), quietPass))
		if err != nil {
			return nil, err
		}
		due = nil
		for _, r := range reports {
			t := byName[r.Source.Topic]
			later, found := t.laterStart(r)
			if first := firstLacking(r); slices.Contains(t.Repaired[r.Source.Partition].Skipped, first) {
				later, found = statetopic.Position{Source: first + 1, Target: valueOf(r.TargetEnd)}, true
				beforeSkip[r.Source] += s.count(ctx, r.Source, valueOf(r.Next), first)
			}
			if found {
				due = append(due, s.partitionAt(t, r.Source.Partition, startAt(later), valueOf(r.End)))
				continue
			}
			s.noteWhole(t, r)
			done = append(done, withEarlierCopies(r, beforeSkip[r.Source]))
		}
	}
	return done, nil
}

// withEarlierCopies adds the copies of the records before its start to a report, which has taken them for foreign records.
func withEarlierCopies(r proof.PartitionReport, n int64) proof.PartitionReport {
	r.Counts.Source += n
	r.Counts.Copied += n
	r.Counts.Foreign = max(0, r.Counts.Foreign-n)
	if n > 0 && r.Outcome == proof.PartitionNothingToCopy {
		r.Outcome = proof.PartitionProven
	}
	return r
}

// isPartial reports whether the topic has copies from before its adoption that were never compared.
func (t *topic) isPartial() bool { return t.Adopted && !t.progress.Reread }

// reread compares the topics again, for as long as that makes progress.
func (s *state) reread(ctx context.Context, topics []*topic, o VerifyOptions) ([]proof.PartitionReport, error) {
	o.Within = longestPass
	reports, err := s.compareAgain(ctx, topics, func(*topic, int32) bool { return true }, o)
	settled := map[string]int{}
	for _, r := range reports {
		if isSettled(r) {
			settled[r.Source.Topic]++
		}
	}
	for _, t := range topics {
		t.progress.Reread = t.progress.Reread || t.Adopted && !o.Committed && settled[t.name] == len(t.source.Partitions)
	}
	return reports, err
}

// laterStart finds the start of a copy that has no recorded one, by its first copy. The source's earlier records need none,
// unless a comparison has covered them. The source offset of that copy shows only once the target is read from the copy on.
func (t *topic) laterStart(r proof.PartitionReport) (later statetopic.Position, found bool) {
	at, _ := t.position(r.Source.Partition)
	covered := min(at.Base.Source, t.firstCompared(r.Source.Partition))
	start := statetopic.Position{Source: valueOf(r.Next), Target: valueOf(r.TargetEnd)}
	if _, known := t.began(r.Source.Partition); known || isComplete(r) || start.Source >= covered {
		return start, false
	}
	later = statetopic.Position{Source: min(valueOf(r.First.Source), covered), Target: valueOf(r.First.Target)}
	if r.First.Target.IsNone() {
		return statetopic.Position{Source: covered, Target: start.Target}, isFault(r)
	}
	return later, later != start
}

// noteWhole notes the faults of a comparison that began before a partition's position.
func (s *state) noteWhole(t *topic, r proof.PartitionReport) {
	partition := r.Source.Partition
	at, _ := t.position(partition)
	earlier, first := at.Fault, firstLacking(r)
	hasExpired := earlier != nil && earlier.First < valueOf(r.Next)+r.SourceExpired
	isRead := isSettled(r) || isFault(r) || first >= 0 && r.Counts.Undecided == 0
	switch {
	case isUnlocated(earlier) && earlier.Truncated && isRead:
		located := *earlier
		located.Located = true
		located.Missing = r.Counts.Missing
		_, isRepaired := t.Repaired[partition] // the only copy of an expired record may then follow those of later ones
		if found := min(firstNotCopied(r), at.Source); found > valueOf(r.Next) && (!isRepaired || !hasExpired) {
			located.First = found
		} else if _, known := t.began(partition); !known {
			located.First = min(valueOf(r.Next), t.firstCompared(partition)) // verified records may have expired since
		}
		at.Fault = &located
	case lacksRecords(r) && first < at.Source:
		f := s.faultOf(r, startAt(statetopic.Position{Source: valueOf(r.Next) + r.SourceExpired}))
		f.Passed, f.Located, f.First = true, true, max(first, valueOf(r.Next))
		if isUnlocated(earlier) && !hasExpired {
			at.Fault = nil
			t.setProgress(partition, at)
		}
		t.addFault(partition, f)
		return
	case earlier != nil && earlier.Passed && !earlier.Truncated && !hasExpired && isComplete(r) && valueOf(r.End) >= at.Source:
		at.Fault = nil // the connector was rewound over it
	}
	t.setProgress(partition, at)
}

// locate finds the first offset of the faults for which the leader epochs have not given it.
func (s *state) locate(ctx context.Context, topics []*topic, within time.Duration) error {
	chosen := func(t *topic, partition int32) bool { return isUnlocated(t.progress.Partitions[partition].Fault) }
	topics = collect.Without(topics, func(t *topic) bool {
		return !slices.ContainsFunc(t.source.Partitions, func(partition int32) bool { return chosen(t, partition) })
	})
	if len(topics) == 0 {
		return nil
	}
	_, err := s.compareAgain(ctx, topics, chosen, VerifyOptions{Within: within})
	return err
}

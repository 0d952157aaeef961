package verify

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file handles what is wrong before a saved position: a log that was truncated there, and a gap that an earlier
// comparison has passed over. A comparison from the position would not find either, so such a fault stays until it is repaired.

// checkTimeout limits the check of the positions.
const checkTimeout = 30 * time.Second

// LeaderEpochs returns the current epochs by topic, or none. Call it after
// reading the offsets, because an epoch that has ended before an offset looks like a truncation.
func LeaderEpochs(ctx context.Context, c service.Cluster, topics []string) map[string][]int32 {
	if len(topics) == 0 {
		return nil
	}
	now, _ := kafkaread.Topics(ctx, c.Admin, topics...) // otherwise the first comparison saves them
	return now.LeaderEpochs
}

// hasNewLeader reports whether a partition has left an epoch, which may be nil.
func hasNewLeader(epochs []int32, partition int32, epoch *int32) bool {
	return epoch != nil && int(partition) < len(epochs) && epochs[partition] != *epoch
}

// HasNewLeader reports whether a partition or its copy has had an election since its progress was saved.
func HasNewLeader(t *service.Topic, partition int32, at statetopic.PartitionProgress) bool {
	return hasNewLeader(t.SourceEpochs, partition, at.SourceEpoch) || hasNewLeader(t.TargetEpochs, partition, at.TargetEpoch)
}

// CheckPositions checks the positions whose logs have a new leader or have become shorter, and gives
// a fault to those that are no longer valid. A comparison also checks all others.
func CheckPositions(ctx context.Context, s *service.Snapshot, topics []*service.Topic, ends func(*service.Topic, int32) (source, target int64)) error {
	o := proofOptions(s, checkTimeout)
	for _, t := range topics {
		for _, partition := range t.SourceTopic.Partitions {
			at, known := t.Position(partition)
			source, target := ends(t, partition)
			if !known || min(source, target) < 0 || !t.TargetTopic.Has(partition) || t.Replacement() != "" {
				continue
			}
			if source < at.Source || target < at.Target || HasNewLeader(t, partition, at) {
				p := partitionAt(s, t, partition, at, at.Source)
				p.From = markOf(at)
				o.Partitions = append(o.Partitions, p)
			}
		}
	}
	if len(o.Partitions) == 0 {
		return nil
	}
	found, err := proof.CheckMarks(ctx, o)
	byName := TopicsByName(topics)
	for tp, d := range found {
		diverge(s, byName[tp.Topic], tp.Partition, d)
	}
	for _, p := range o.Partitions {
		t := byName[p.Source.Topic]
		if at, _ := t.Position(p.Source.Partition); s.Unverified && err == nil && at.Fault == nil { // no comparison will save the new epochs
			saveEpochs(t, p.Source.Partition, at)
		}
	}
	return err
}

// saveEpochs saves a valid position with the current leader epochs.
func saveEpochs(t *service.Topic, partition int32, at statetopic.PartitionProgress) {
	at.SourceEpoch, at.TargetEpoch = service.EpochOf(t.SourceEpochs, partition), service.EpochOf(t.TargetEpochs, partition)
	t.SetProgress(partition, at)
}

// diverge gives a partition the fault of a truncated log. The fault never begins before the copy does.
func diverge(s *service.Snapshot, t *service.Topic, partition int32, d proof.Divergence) {
	at, _ := t.Position(partition)
	if d.CountsExpired && (at.SourceGaps || t.Repaired[partition].SourceGaps) {
		d.First = min(d.First, intactBefore(at, d.Target))
	}
	f := &statetopic.Fault{At: s.Now(), Truncated: true, Located: d.First >= 0, First: d.First}
	began, hasStart := t.Began(partition)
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
			at.FirstCopy = new(min(t.FirstCompared(partition), d.Source))
			t.SetProgress(partition, at)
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
	t.AddFault(partition, f)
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

// checkStored gives a fault to a partition that ends before Connect's offset. The source was truncated after the last comparison then.
func checkStored(s *service.Snapshot, t *service.Topic, partition int32, stored offsetmap.SourceOffset, log offsetmap.Range) {
	at, known := t.Position(partition)
	if end, resumes := service.ValueOf(log.End), service.ValueOf(stored.Next()); known && t.Replacement() == "" && !service.IsSticky(at.Fault) && end >= 0 && resumes > end {
		t.AddFault(partition, &statetopic.Fault{
			At: s.Now(), Truncated: true, Located: true, First: min(at.Verified, end),
			Detail: fmt.Sprintf("the source was truncated: it ends at offset %d, but the connector resumes at %d, and may skip the records in between", end, resumes),
		})
	}
}

// compareAgain compares all that the source still has of the chosen partitions. It keeps their positions and counts, and
// changes only their sticky faults: it adds those that it finds, locates those that are known, and removes those that it disproves.
func compareAgain(ctx context.Context, s *service.Snapshot, topics []*service.Topic, chosen func(*service.Topic, int32) bool, o Options) ([]proof.PartitionReport, error) {
	p := newPass(s, topics, NewGoal(s.Now()), o)
	if err := p.measure(ctx); err != nil {
		return nil, err
	}
	var due []proof.Partition
	for _, t := range topics {
		for _, partition := range t.SourceTopic.Partitions {
			if _, known := t.Position(partition); !known || !chosen(t, partition) || !p.canCompare(t, partition) {
				continue
			}
			tp := t.SourceOf(partition)
			start, _ := t.Began(partition)
			start.Source = min(max(start.Source, service.ValueOf(p.source[tp].Start)), p.goal.ends[tp])
			start.Target = min(start.Target, service.ValueOf(p.target[t.TargetOf(partition)].End))
			due = append(due, partitionAt(s, t, partition, service.StartAt(start), p.goal.ends[tp]))
		}
	}
	byName := TopicsByName(topics)
	var done []proof.PartitionReport
	beforeSkip := map[offsetmap.TopicPartition]int64{} // counts the copies before a skipped record
	for deadline := time.Now().Add(o.Within); len(due) > 0; {
		reports, _, err := p.run(ctx, due, max(time.Until(deadline), service.QuietPass))
		if err != nil {
			return nil, err
		}
		due = nil
		for _, r := range reports {
			t := byName[r.Source.Topic]
			later, found := laterStart(t, r)
			if first := FirstLacking(r); slices.Contains(t.Repaired[r.Source.Partition].Skipped, first) {
				later, found = statetopic.Position{Source: first + 1, Target: service.ValueOf(r.TargetEnd)}, true
				beforeSkip[r.Source] += Count(ctx, s, r.Source, service.ValueOf(r.Next), first)
			}
			if found {
				due = append(due, partitionAt(s, t, r.Source.Partition, service.StartAt(later), service.ValueOf(r.End)))
				continue
			}
			noteWhole(s, t, r)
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
func isPartial(t *service.Topic) bool { return t.Adopted && !t.Progress.Reread }

// reread compares the topics again, for as long as that makes progress.
func reread(ctx context.Context, s *service.Snapshot, topics []*service.Topic, o Options) ([]proof.PartitionReport, error) {
	o.Within = service.LongestPass
	reports, err := compareAgain(ctx, s, topics, func(*service.Topic, int32) bool { return true }, o)
	settled := map[string]int{}
	for _, r := range reports {
		if isSettled(r) {
			settled[r.Source.Topic]++
		}
	}
	for _, t := range topics {
		t.Progress.Reread = t.Progress.Reread || t.Adopted && !o.Committed && settled[t.Name] == len(t.SourceTopic.Partitions)
	}
	return reports, err
}

// laterStart finds the start of a copy that has no recorded one, by its first copy. The source's earlier records need none,
// unless a comparison has covered them. The source offset of that copy shows only once the target is read from the copy on.
func laterStart(t *service.Topic, r proof.PartitionReport) (later statetopic.Position, found bool) {
	at, _ := t.Position(r.Source.Partition)
	covered := min(at.Base.Source, t.FirstCompared(r.Source.Partition))
	start := statetopic.Position{Source: service.ValueOf(r.Next), Target: service.ValueOf(r.TargetEnd)}
	if _, known := t.Began(r.Source.Partition); known || IsComplete(r) || start.Source >= covered {
		return start, false
	}
	later = statetopic.Position{Source: min(service.ValueOf(r.First.Source), covered), Target: service.ValueOf(r.First.Target)}
	if r.First.Target.IsNone() {
		return statetopic.Position{Source: covered, Target: start.Target}, IsFault(r)
	}
	return later, later != start
}

// noteWhole notes the faults of a comparison that began before a partition's position.
func noteWhole(s *service.Snapshot, t *service.Topic, r proof.PartitionReport) {
	partition := r.Source.Partition
	at, _ := t.Position(partition)
	earlier, first := at.Fault, FirstLacking(r)
	hasExpired := earlier != nil && earlier.First < service.ValueOf(r.Next)+r.SourceExpired
	isRead := isSettled(r) || IsFault(r) || first >= 0 && r.Counts.Undecided == 0
	switch {
	case service.IsUnlocated(earlier) && earlier.Truncated && isRead:
		located := *earlier
		located.Located = true
		located.Missing = r.Counts.Missing
		_, isRepaired := t.Repaired[partition] // the only copy of an expired record may then follow those of later ones
		if found := min(FirstNotCopied(r), at.Source); found > service.ValueOf(r.Next) && (!isRepaired || !hasExpired) {
			located.First = found
		} else if _, known := t.Began(partition); !known {
			located.First = min(service.ValueOf(r.Next), t.FirstCompared(partition)) // verified records may have expired since
		}
		at.Fault = &located
	case lacksRecords(r) && first < at.Source:
		f := faultOf(s, r, service.StartAt(statetopic.Position{Source: service.ValueOf(r.Next) + r.SourceExpired}))
		f.Passed, f.Located, f.First = true, true, max(first, service.ValueOf(r.Next))
		if service.IsUnlocated(earlier) && !hasExpired {
			at.Fault = nil
			t.SetProgress(partition, at)
		}
		t.AddFault(partition, f)
		return
	case earlier != nil && earlier.Passed && !earlier.Truncated && !hasExpired && IsComplete(r) && service.ValueOf(r.End) >= at.Source:
		at.Fault = nil // the connector was rewound over it
	}
	t.SetProgress(partition, at)
}

// locate finds the first offset of the faults for which the leader epochs have not given it.
func locate(ctx context.Context, s *service.Snapshot, topics []*service.Topic, within time.Duration) error {
	chosen := func(t *service.Topic, partition int32) bool {
		return service.IsUnlocated(t.Progress.Partitions[partition].Fault)
	}
	topics = collect.Without(topics, func(t *service.Topic) bool {
		return !slices.ContainsFunc(t.SourceTopic.Partitions, func(partition int32) bool { return chosen(t, partition) })
	})
	if len(topics) == 0 {
		return nil
	}
	_, err := compareAgain(ctx, s, topics, chosen, Options{Within: within})
	return err
}

// Count returns the number of source records from an offset up to another. An offset that cannot be read counts as one.
func Count(ctx context.Context, s *service.Snapshot, tp offsetmap.TopicPartition, from, to int64) int64 {
	if from >= to {
		return 0
	}
	source := proof.Cluster{Options: s.Source.Options, Admin: s.Source.Admin, Isolation: service.IsolationOf(s.Effective())}
	counted, err := proof.Count(ctx, source, []proof.Span{{TopicPartition: tp, From: service.Next(from), To: service.Next(to)}}, proof.ReadLimits{})
	if err != nil {
		return to - from
	}
	return counted[0].Records + counted[0].Rest
}

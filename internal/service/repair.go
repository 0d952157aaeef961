package service

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Rewind makes the connector copy a partition again from an offset.
type Rewind struct {
	offsetmap.TopicPartition
	// To is the offset of the next record to copy.
	To int64
	// Duplicates counts the records from there on that the target has. It grows while the connector runs.
	Duplicates int64
	// Lost counts the offsets before To that the target may lack, and that the source no longer has or that precede the copy.
	Lost int64
	// Skipped has the offsets of the records before To that a waiver names. Lost does not count them.
	Skipped []int64
	Reason  string

	// identity says what is repaired. Unlike To, it does not change as records are copied or expire.
	identity string
}

// repairWait limits the comparison that finds what to repair.
const repairWait = time.Minute

// findRewinds compares the topics, and finds the partitions to copy again.
func (u *updater) findRewinds(ctx context.Context) error {
	topics := slices.DeleteFunc(u.topics(u.wanted), func(t *topic) bool { return t.isDeleted() })
	source, err := kafkaread.Ranges(ctx, u.Source.Admin, sourceNames(topics)...)
	if err != nil {
		return fmt.Errorf("read the source's offsets: %w", err)
	}
	var added, intact, replaced []*topic
	for _, t := range topics {
		switch {
		case slices.Contains(u.Added, t.name):
			added = append(added, t)
		case t.replacement() != "":
			replaced = append(replaced, t)
		default:
			intact = append(intact, t)
		}
	}
	if err := u.rewindAdded(ctx, added, source); err != nil {
		return err
	}
	if err := u.rewindReplaced(ctx, replaced, source); err != nil {
		return err
	}
	if err := u.rewindFaults(ctx, intact, source); err != nil {
		return err
	}
	slices.SortFunc(u.Rewinds, func(a, b Rewind) int { return a.Compare(b.TopicPartition) })
	return nil
}

type ranges = map[offsetmap.TopicPartition]offsetmap.Range

// rewind adds a rewind over the records from the offset first on, as far as the source has them.
func (u *updater) rewind(t *topic, r Rewind, first int64, log offsetmap.Range) {
	start := valueOf(log.Start)
	r.To = max(r.To, start)
	r.identity = fmt.Sprint(r.TopicPartition, first, t.source.ID, t.targetWasReplaced())
	if first < start {
		r.Lost += start - first
		u.losses = append(u.losses, loss{r.TopicPartition, first, start}.finding())
	}
	u.Rewinds = append(u.Rewinds, r)
}

// rewindAdded removes the offsets that Connect has from an earlier copy of a new topic.
func (u *updater) rewindAdded(ctx context.Context, topics []*topic, source ranges) error {
	if len(topics) == 0 || !u.exists {
		return nil
	}
	stored, err := u.readOffsets(ctx)
	if err != nil {
		return err
	}
	for _, t := range topics {
		for _, partition := range t.source.Partitions {
			if tp := t.sourceOf(partition); !stored[tp].IsNone() {
				u.Rewinds = append(u.Rewinds, Rewind{
					TopicPartition: tp, To: valueOf(source[tp].Start), Reason: "the connector has a stale offset of this new topic", identity: tp.String(),
				})
			}
		}
	}
	return nil
}

// rewindReplaced rewinds each partition of the topics to its start. A comparison from there counts the duplicates.
func (u *updater) rewindReplaced(ctx context.Context, topics []*topic, source ranges) error {
	var trials []*topic
	for _, t := range topics {
		trial := &topic{Topic: statetopic.Topic{Target: t.Target, Start: map[int32]statetopic.Position{}}, name: t.name, source: t.source, target: t.target}
		for _, partition := range t.source.Partitions {
			if !t.targetWasReplaced() { // the copies of the earlier topic need not be read
				start := valueOf(source[t.sourceOf(partition)].Start)
				trial.Start[partition] = statetopic.Position{Source: start, Target: max(t.Start[partition].Target, t.progress.Partitions[partition].Target)}
			}
		}
		trials = append(trials, trial)
	}
	v, err := u.compare(ctx, trials, newGoal(u.Now()), VerifyOptions{}, repairWait)
	if err != nil {
		return err
	}
	byName := topicsByName(topics)
	for _, r := range v.Partitions {
		t := byName[r.Source.Topic]
		rewind := Rewind{TopicPartition: r.Source, Duplicates: r.Counts.Copied, Reason: t.replacement()}
		if u.Start != "" && !t.sourceWasRecreated() { // after a cutover, the old job's copies are gone too
			began, _ := t.began(r.Source.Partition)
			rewind.To = began.Source
		}
		if f := t.progress.Partitions[r.Source.Partition].Fault; t.sourceWasRecreated() && f != nil && f.Missing+f.Altered > 0 {
			rewind.Lost = f.Missing + f.Altered
			u.losses = append(u.losses, waivable(checkid.ConnectorRecordsLost, fmt.Sprintf("%s:%d", r.Source, rewind.Lost),
				"%s lacks %s of the source topic that was deleted, which the repair cannot copy", r.Target, english.Count(rewind.Lost, "record")))
		}
		u.rewind(t, rewind, rewind.To, source[r.Source])
	}
	return nil
}

// rewindFaults rewinds each partition with a fault to its first missing record.
func (u *updater) rewindFaults(ctx context.Context, topics []*topic, source ranges) error {
	hadFault := slices.ContainsFunc(topics, (*topic).hasFault)
	v, err := u.compare(ctx, topics, newGoal(u.Now()), VerifyOptions{}, repairWait)
	if err != nil {
		return err
	}
	// A person may have repaired the fault by hand. A cutover's proof also fails for copies of records before its offsets.
	if hadFault && !slices.ContainsFunc(topics, (*topic).hasFault) {
		u.progress.Overruled = u.record.Origin
	}
	u.saveProgress(ctx, topics)
	unread, err := u.expiredUnread(ctx, topics)
	if err != nil {
		return err
	}
	var stored offsets
	mayBeStuck := u.isIdle() || u.progress.Restarts.Count > 0 // a restarted task is RUNNING until it fails again
	if u.exists && mayBeStuck {
		if stored, err = u.readOffsets(ctx); err != nil {
			return err
		}
	}
	byName := topicsByName(topics)
	for _, r := range v.Partitions {
		t, log := byName[r.Source.Topic], source[r.Source]
		at := t.progress.Partitions[r.Source.Partition]
		i := slices.IndexFunc(unread, func(l loss) bool { return l.TopicPartition == r.Source })
		switch f := at.Fault; {
		case f == nil && i < 0:
		case f == nil:
			u.rewind(t, Rewind{TopicPartition: r.Source, Reason: "records expired while the connector was not copying"}, unread[i].from, log)
		case isSticky(f):
			rewind := Rewind{TopicPartition: r.Source, Reason: f.Detail, To: min(f.First, valueOf(log.End)), Lost: f.BeforeStart}
			if f.BeforeStart > 0 {
				u.losses = append(u.losses, waivable(checkid.ConnectorRecordsLost, fmt.Sprintf("%s:%d", r.Source, f.BeforeStart),
					"%s has lost %s from before the connector's start, which the repair does not copy", r.Target, english.Count(f.BeforeStart, "offset")))
			}
			began, hasStart := t.began(r.Source.Partition)
			if !f.Located { // all that the source has of the copy
				rewind.To = min(max(rewind.To, began.Source), valueOf(log.End))
			}
			first := rewind.To
			if !f.Located && f.Truncated && !hasStart {
				first = min(valueOf(log.Start), t.firstCompared(r.Source.Partition))
			}
			rewind.Duplicates = max(0, u.count(ctx, r.Source, max(first, valueOf(log.Start)), min(u.readableEnd(log), u.copiedUpTo(r.Source, stored)))-f.Missing)
			u.rewind(t, rewind, first, log)
		default:
			rewind := Rewind{TopicPartition: r.Source, Reason: f.Detail, To: f.First}
			if f.First < valueOf(log.Start) { // only the gaps that the source can still fill are worth duplicates
				rewind.To = firstNotCopied(r)
			}
			copiedBefore := at.Copied + u.count(ctx, r.Source, at.Source, rewind.To)
			rewind.Duplicates = max(0, r.Counts.Copied-copiedBefore)
			u.rewind(t, rewind, f.First, log)
		}
	}
	return u.skipRefused(ctx, topics, v.Partitions, stored)
}

// copiedUpTo returns the source offset that a stopped connector has reached. A running one will reach any.
func (u *updater) copiedUpTo(tp offsetmap.TopicPartition, stored offsets) int64 {
	if !u.isStopped() {
		return math.MaxInt64
	}
	return valueOf(stored[tp].Next())
}

// firstNotCopied returns the offset of the first source record that a report does not show on the target.
func firstNotCopied(r proof.PartitionReport) int64 {
	if first := firstLacking(r); first >= 0 || hasLatestValues(r) {
		return first
	}
	if r.Counts.Unprovable > 0 || r.Counts.Undecided > 0 {
		return -1
	}
	return min(valueOf(r.End), valueOf(r.SourceRead))
}

// expiredUnread returns the records that have expired while their topic was not being copied.
func (u *updater) expiredUnread(ctx context.Context, topics []*topic) ([]loss, error) {
	if !u.isIdle() {
		topics = slices.DeleteFunc(slices.Clone(topics), func(t *topic) bool { return !t.Removed })
	}
	if !u.exists || len(topics) == 0 {
		return nil, nil
	}
	backlogs, err := u.backlogs(ctx, topics)
	return expired(backlogs), err
}

// count returns the number of source records from an offset up to another. An offset that cannot be read counts as one.
func (s *state) count(ctx context.Context, tp offsetmap.TopicPartition, from, to int64) int64 {
	if from >= to {
		return 0
	}
	source := proof.Cluster{Options: s.Source.Options, Admin: s.Source.Admin, Isolation: isolationOf(s.effective())}
	counted, err := proof.Count(ctx, source, []proof.Span{{TopicPartition: tp, From: next(from), To: next(to)}}, proof.ReadLimits{})
	if err != nil {
		return to - from
	}
	return counted[0].Records + counted[0].Rest
}

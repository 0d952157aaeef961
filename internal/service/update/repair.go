package update

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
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
	topics := slices.DeleteFunc(u.Topics(u.wanted), func(t *service.Topic) bool { return t.IsDeleted() })
	source, err := kafkaread.Ranges(ctx, u.Source.Admin, service.SourceNames(topics)...)
	if err != nil {
		return fmt.Errorf("read the source's offsets: %w", err)
	}
	var added, intact, replaced []*service.Topic
	for _, t := range topics {
		switch {
		case slices.Contains(u.Added, t.Name):
			added = append(added, t)
		case t.Replacement() != "":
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
func (u *updater) rewind(t *service.Topic, r Rewind, first int64, log offsetmap.Range) {
	start := service.ValueOf(log.Start)
	r.To = max(r.To, start)
	r.identity = fmt.Sprint(r.TopicPartition, first, t.SourceTopic.ID, t.TargetWasReplaced())
	if first < start {
		r.Lost += start - first
		u.losses = append(u.losses, lossFinding(verify.Loss{TopicPartition: r.TopicPartition, From: first, To: start}))
	}
	u.Rewinds = append(u.Rewinds, r)
}

// rewindAdded removes the offsets that Connect has from an earlier copy of a new topic.
func (u *updater) rewindAdded(ctx context.Context, topics []*service.Topic, source ranges) error {
	if len(topics) == 0 || !u.Exists {
		return nil
	}
	stored, err := u.ReadOffsets(ctx)
	if err != nil {
		return err
	}
	for _, t := range topics {
		for _, partition := range t.SourceTopic.Partitions {
			if tp := t.SourceOf(partition); !stored[tp].IsNone() {
				u.Rewinds = append(u.Rewinds, Rewind{
					TopicPartition: tp, To: service.ValueOf(source[tp].Start), Reason: "the connector has a stale offset of this new topic", identity: tp.String(),
				})
			}
		}
	}
	return nil
}

// rewindReplaced rewinds each partition of the topics to its start. A comparison from there counts the duplicates.
func (u *updater) rewindReplaced(ctx context.Context, topics []*service.Topic, source ranges) error {
	var trials []*service.Topic
	for _, t := range topics {
		trial := &service.Topic{Topic: statetopic.Topic{Target: t.Target, Start: map[int32]statetopic.Position{}}, Name: t.Name, SourceTopic: t.SourceTopic, TargetTopic: t.TargetTopic}
		for _, partition := range t.SourceTopic.Partitions {
			if !t.TargetWasReplaced() { // the copies of the earlier topic need not be read
				start := service.ValueOf(source[t.SourceOf(partition)].Start)
				trial.Start[partition] = statetopic.Position{Source: start, Target: max(t.Start[partition].Target, t.Progress.Partitions[partition].Target)}
			}
		}
		trials = append(trials, trial)
	}
	v, err := verify.Compare(ctx, u.Snapshot, trials, verify.NewGoal(u.Now()), verify.Options{}, repairWait)
	if err != nil {
		return err
	}
	byName := verify.TopicsByName(topics)
	for _, r := range v.Partitions {
		t := byName[r.Source.Topic]
		rewind := Rewind{TopicPartition: r.Source, Duplicates: r.Counts.Copied, Reason: t.Replacement()}
		if u.Start != "" && !t.SourceWasRecreated() { // after a cutover, the old job's copies are gone too
			began, _ := t.Began(r.Source.Partition)
			rewind.To = began.Source
		}
		if f := t.Progress.Partitions[r.Source.Partition].Fault; t.SourceWasRecreated() && f != nil && f.Missing+f.Altered > 0 {
			rewind.Lost = f.Missing + f.Altered
			u.losses = append(u.losses, waivable(checkid.ConnectorRecordsLost, fmt.Sprintf("%s:%d", r.Source, rewind.Lost),
				"%s lacks %s of the source topic that was deleted, which the repair cannot copy", r.Target, english.Count(rewind.Lost, "record")))
		}
		u.rewind(t, rewind, rewind.To, source[r.Source])
	}
	return nil
}

// rewindFaults rewinds each partition with a fault to its first missing record.
func (u *updater) rewindFaults(ctx context.Context, topics []*service.Topic, source ranges) error {
	hadFault := slices.ContainsFunc(topics, (*service.Topic).HasFault)
	v, err := verify.Compare(ctx, u.Snapshot, topics, verify.NewGoal(u.Now()), verify.Options{}, repairWait)
	if err != nil {
		return err
	}
	// A person may have repaired the fault by hand. A cutover's proof also fails for copies of records before its offsets.
	if hadFault && !slices.ContainsFunc(topics, (*service.Topic).HasFault) {
		u.Progress.Overruled = u.Record.Origin
	}
	u.SaveProgress(ctx, topics)
	unread, err := u.expiredUnread(ctx, topics)
	if err != nil {
		return err
	}
	var stored service.Offsets
	mayBeStuck := u.IsIdle() || u.Progress.Restarts.Count > 0 // a restarted task is RUNNING until it fails again
	if u.Exists && mayBeStuck {
		if stored, err = u.ReadOffsets(ctx); err != nil {
			return err
		}
	}
	byName := verify.TopicsByName(topics)
	for _, r := range v.Partitions {
		t, log := byName[r.Source.Topic], source[r.Source]
		at := t.Progress.Partitions[r.Source.Partition]
		i := slices.IndexFunc(unread, func(l verify.Loss) bool { return l.TopicPartition == r.Source })
		switch f := at.Fault; {
		case f == nil && i < 0:
		case f == nil:
			u.rewind(t, Rewind{TopicPartition: r.Source, Reason: "records expired while the connector was not copying"}, unread[i].From, log)
		case service.IsSticky(f):
			rewind := Rewind{TopicPartition: r.Source, Reason: f.Detail, To: min(f.First, service.ValueOf(log.End)), Lost: f.BeforeStart}
			if f.BeforeStart > 0 {
				u.losses = append(u.losses, waivable(checkid.ConnectorRecordsLost, fmt.Sprintf("%s:%d", r.Source, f.BeforeStart),
					"%s has lost %s from before the connector's start, which the repair does not copy", r.Target, english.Count(f.BeforeStart, "offset")))
			}
			began, hasStart := t.Began(r.Source.Partition)
			if !f.Located { // all that the source has of the copy
				rewind.To = min(max(rewind.To, began.Source), service.ValueOf(log.End))
			}
			first := rewind.To
			if !f.Located && f.Truncated && !hasStart {
				first = min(service.ValueOf(log.Start), t.FirstCompared(r.Source.Partition))
			}
			rewind.Duplicates = max(0, verify.Count(ctx, u.Snapshot, r.Source, max(first, service.ValueOf(log.Start)), min(verify.ReadableEnd(u.Snapshot, log), u.copiedUpTo(r.Source, stored)))-f.Missing)
			u.rewind(t, rewind, first, log)
		default:
			rewind := Rewind{TopicPartition: r.Source, Reason: f.Detail, To: f.First}
			if f.First < service.ValueOf(log.Start) { // only the gaps that the source can still fill are worth duplicates
				rewind.To = verify.FirstNotCopied(r)
			}
			copiedBefore := at.Copied + verify.Count(ctx, u.Snapshot, r.Source, at.Source, rewind.To)
			rewind.Duplicates = max(0, r.Counts.Copied-copiedBefore)
			u.rewind(t, rewind, f.First, log)
		}
	}
	return u.skipRefused(ctx, topics, v.Partitions, stored)
}

// copiedUpTo returns the source offset that a stopped connector has reached. A running one will reach any.
func (u *updater) copiedUpTo(tp offsetmap.TopicPartition, stored service.Offsets) int64 {
	if !u.IsStopped() {
		return math.MaxInt64
	}
	return service.ValueOf(stored[tp].Next())
}

// expiredUnread returns the records that have expired while their topic was not being copied.
func (u *updater) expiredUnread(ctx context.Context, topics []*service.Topic) ([]verify.Loss, error) {
	if !u.IsIdle() {
		topics = slices.DeleteFunc(slices.Clone(topics), func(t *service.Topic) bool { return !t.Removed })
	}
	if !u.Exists || len(topics) == 0 {
		return nil, nil
	}
	backlogs, err := verify.Backlogs(ctx, u.Snapshot, topics)
	return verify.Expired(backlogs), err
}

// lossFinding returns the finding that a waiver must accept. Its scope does not change as more records expire.
func lossFinding(l verify.Loss) offsetmap.Finding {
	return waivable(checkid.ConnectorRecordsLost, service.ScopeOf(l.TopicPartition, l.From), "%s", l)
}

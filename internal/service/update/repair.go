package update

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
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

	// accepted has the ranges that Lost counts, and staleKeys the keys that stay only on a compacted target.
	accepted  []ledger.Range
	staleKeys int64
	// staleOffsets has the first target offsets of such keys, including those that an earlier waiver has accepted.
	staleOffsets []int64
	// hasAltered says that some of the copies differ from their originals.
	hasAltered bool
	// identity says what is repaired. Unlike To, it does not change as records are copied or expire.
	identity string
}

// repairWait limits the comparison that finds what to repair.
const repairWait = time.Minute

// findRewinds compares the topics, and finds the partitions to copy again.
func (u *updater) findRewinds(ctx context.Context) error {
	topics := u.Topics(u.wanted)
	source, err := kafkaread.Ranges(ctx, u.Source.Admin, service.SourceNames(topics)...)
	if err != nil {
		return fmt.Errorf("read the source's offsets: %w", err)
	}
	var deleted, hidden, added, intact, replaced []*service.Topic
	for _, t := range topics {
		switch {
		case t.IsDeleted():
			deleted = append(deleted, t)
		case t.IsHidden:
			hidden = append(hidden, t)
		case slices.Contains(u.Added, t.Name):
			added = append(added, t)
		case t.Replacement() != "":
			replaced = append(replaced, t)
		default:
			intact = append(intact, t)
		}
	}
	u.Notes = append(u.Notes, u.lastingGaps(deleted)...)
	if err := u.rewindAdded(ctx, added, source); err != nil {
		return err
	}
	if err := u.rewindReplaced(ctx, replaced, source); err != nil {
		return err
	}
	if err := u.rewindFaults(ctx, intact, source); err != nil {
		return err
	}
	if len(hidden) > 0 && len(u.Rewinds) == 0 { // otherwise the comparison after the repair names the topic
		return hint.Next(hint.Blockedf("nothing can be repaired now, because %s", hidden[0].DescribeHidden()),
			"%s, after you have given this login the ACLs on that topic", u.repairStep())
	}
	u.Repairs = len(hidden) == 0
	slices.SortFunc(u.Rewinds, func(a, b Rewind) int { return a.Compare(b.TopicPartition) })
	return nil
}

type ranges = map[offsetmap.TopicPartition]offsetmap.Range

// mostGapWaivers limits the waivers of one partition. The last one is also for all later gaps.
const mostGapWaivers = 5

// accept asks for a waiver of each expired gap that a rewind leaves out. Its scope does not change as more of that gap expires.
func (u *updater) accept(r *Rewind, lost []ledger.Range) {
	var gaps []ledger.Range
	for _, one := range lost {
		r.Lost += one.Count
		if last := len(gaps) - 1; last >= 0 && (gaps[last].To == one.From || len(gaps) == mostGapWaivers) {
			gaps[last].To = one.To
			gaps[last].Count += one.Count
		} else {
			gaps = append(gaps, one)
		}
	}
	r.accepted = lost
	for _, gap := range gaps {
		detail := verify.Loss{TopicPartition: r.TopicPartition, From: gap.From, To: gap.To}.String()
		if gap.Count < gap.To-gap.From {
			detail += fmt.Sprintf(", up to %d of them", gap.Count)
		}
		if gap.To == r.To {
			detail += ". A waiver also accepts the missing records after those, if they expire before the repair"
		}
		u.losses = append(u.losses, waivable(checkid.ConnectorRecordsLost, service.ScopeOf(r.TopicPartition, gap.From), "%s", detail))
	}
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
	gaps := map[offsetmap.TopicPartition][]service.Gap{} // by the partition whose rewind counts them
	for _, t := range topics {
		for _, gap := range u.Gaps(t) {
			tp := gap.TopicPartition
			if !t.SourceTopic.Has(gap.Partition) { // the new topic has fewer partitions
				tp = t.SourceOf(0)
			}
			gaps[tp] = append(gaps[tp], gap)
		}
		trial := &service.Topic{Target: t.Target, Start: map[int32]statetopic.Position{}, Name: t.Name, SourceTopic: t.SourceTopic, TargetTopic: t.TargetTopic}
		for _, partition := range t.SourceTopic.Partitions {
			start := statetopic.Position{Source: service.ValueOf(source[t.SourceOf(partition)].Start)}
			if !t.TargetWasReplaced() { // the copies of the earlier topic need not be read
				start.Target = max(t.Start[partition].Target, t.Partition(partition).Target)
			}
			trial.Start[partition] = start
		}
		trials = append(trials, trial)
	}
	v, err := verify.Try(ctx, u.Snapshot, trials, verify.Options{}, repairWait)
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
		for _, gap := range gaps[r.Source] {
			u.acceptDeleted(&rewind, t, gap)
		}
		rewind.identity = fmt.Sprint(r.Source, rewind.To, t.SourceTopic.ID, t.TargetWasReplaced())
		if start := service.ValueOf(source[r.Source].Start); rewind.To < start {
			expired := ledger.Between(rewind.To, start)
			rewind.To = start
			u.accept(&rewind, []ledger.Range{expired})
		}
		u.Rewinds = append(u.Rewinds, rewind)
	}
	return nil
}

// acceptDeleted asks for a waiver of a gap whose source topic was recreated, unless one has accepted it after the deletion.
func (u *updater) acceptDeleted(r *Rewind, t *service.Topic, gap service.Gap) {
	lost := gap.Missing + gap.Altered
	r.Lost += lost
	if lost > 0 && !u.Accepts(gap) {
		u.losses = append(u.losses, waivable(checkid.ConnectorRecordsLost, fmt.Sprintf("%s:%d", gap.TopicPartition, lost),
			"%s lacks %s of the source topic that was deleted, which the repair cannot copy", t.TargetOf(gap.Partition), english.Count(lost, "record")))
	}
}

// rewindFaults rewinds each damaged partition as its ledger plans.
func (u *updater) rewindFaults(ctx context.Context, topics []*service.Topic, source ranges) error {
	if _, err := u.expiredUnread(ctx, topics); err != nil { // it notes them in the ledgers
		return err
	}
	v, after, err := verify.Compare(ctx, u.Snapshot, topics, verify.Options{}, repairWait)
	if err != nil {
		return err
	}
	u.Snapshot = after
	var stored service.Offsets
	mayBeStuck := u.IsIdle() || u.Progress.Restarts.Count > 0 // a restarted task is RUNNING until it fails again
	if u.Exists && mayBeStuck {
		if stored, err = u.ReadOffsets(ctx); err != nil {
			return err
		}
	}
	firstPending := map[offsetmap.TopicPartition]int64{}
	for _, r := range v.Partitions {
		firstPending[r.Source] = service.ValueOf(r.Waits)
	}
	for _, t := range topics {
		for _, partition := range t.Partitions() {
			if tp := t.SourceOf(partition); t.Partition(partition).Ledger.IsDamaged() {
				r := u.rewindOf(ctx, t, partition, source[tp], firstPending[tp])
				r.staleOffsets = v.StaleOffsets[tp]
				u.Rewinds = append(u.Rewinds, r)
			}
		}
	}
	return u.skipRefused(ctx, topics, v.Partitions, stored)
}

// rewindOf returns the rewind of a damaged partition, and asks for the waivers that it needs.
func (u *updater) rewindOf(ctx context.Context, t *service.Topic, partition int32, log offsetmap.Range, firstPending int64) Rewind {
	at := t.Partition(partition)
	plan := at.Ledger.Plan(service.ValueOf(log.Start), service.ValueOf(log.End))
	r := Rewind{TopicPartition: t.SourceOf(partition), To: plan.To, Reason: at.Fault().Detail, Lost: plan.Earlier + plan.Stale, staleKeys: plan.Stale}
	r.hasAltered = at.Fault().Altered > 0
	r.identity = fmt.Sprint(r.TopicPartition, at.Ledger.Repairs(), t.SourceTopic.ID)
	if len(at.Ledger.Ranges(ledger.Missing)) > 0 { // the position then stays, while the first missing record moves with the cleaner
		r.identity += fmt.Sprint(" ", at.Ledger.Position().Source)
	}
	// While records are pending, a comparison of the latest values gives the ledger no matches.
	copiedTo := min(max(at.Ledger.Seen(), firstPending), verify.ReadableEnd(u.Snapshot, log))
	r.Duplicates = max(0, verify.Count(ctx, u.Snapshot, r.TopicPartition, r.To, copiedTo)-at.Ledger.Count(ledger.Missing, r.To, copiedTo))
	u.accept(&r, plan.Lost)
	if plan.Earlier > 0 {
		u.losses = append(u.losses, waivable(checkid.ConnectorRecordsLost, fmt.Sprintf("%s:%d", r.TopicPartition, plan.Earlier),
			"%s has lost %s from before the connector's start, which the repair does not copy", t.TargetOf(partition), english.Count(plan.Earlier, "offset")))
	}
	if plan.Stale > 0 {
		u.losses = append(u.losses, waivable(checkid.ConnectorRecordsLost, fmt.Sprintf("%s:keys:%d@%d", r.TopicPartition, plan.Stale, at.Ledger.Table().StaleFrom),
			"the target partition %s has %s that the source does not have, from target offset %d on. A repair cannot delete a key. "+
				"To end the fault, write each key or its tombstone to the source again. With a waiver, the target keeps the old values",
			t.TargetOf(partition), english.Count(plan.Stale, "key"), at.Ledger.Table().StaleFrom))
	}
	return r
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

// recordRewinds makes the rewinds the new starts of their partitions. The ledgers take them from the record.
func (u *updater) recordRewinds(ctx context.Context, topics []*service.Topic, stored service.Offsets) error {
	if len(u.Rewinds) == 0 {
		return nil
	}
	ends, err := u.TargetEnds(ctx, topics)
	if err != nil {
		return err
	}
	targetEpochs := verify.LeaderEpochs(ctx, u.Target, service.TargetNames(topics))
	for _, t := range topics {
		if epochs := targetEpochs[t.Target]; epochs != nil {
			t.TargetEpochs = epochs
		}
	}
	// After an election, a ledger moves to its new start only once it knows that the new leader has its copies.
	_ = verify.CheckPositions(ctx, u.Snapshot, topics, lag.Read(ctx, u.Connector, topics).Ends)
	u.SaveProgress(ctx, collect.Without(topics, func(t *service.Topic) bool { return len(t.Progress.Partitions) == 0 }))
	for _, t := range topics {
		recorded := t.WithIDs()
		if t.Replacement() != "" {
			recorded.ID, recorded.TargetID = t.SourceTopic.ID, t.TargetTopic.ID
			recorded.Epoch = u.Digest
			recorded.Adopted = false
			recorded.Start, recorded.StartEpochs = nil, nil
		}
		for _, r := range u.Rewinds {
			if r.Topic == t.Name {
				recorded = u.withRewind(recorded, t, r, ends[t.TargetOf(r.Partition)])
			}
		}
		u.Record.Topics[t.Name] = recorded
	}
	u.Record.RepairedAt = u.Now()
	for _, r := range u.Rewinds {
		u.Record.Rewound += max(r.Duplicates, service.ValueOf(stored[r.TopicPartition].Next())-r.To)
	}
	return nil
}

// mostAccepted limits the accepted ranges in the record of a partition. Its ledger has the earlier ones.
const mostAccepted = 64

// withRewind returns the record of a topic after a rewind, and adds its losses to the connector's record.
func (u *updater) withRewind(recorded statetopic.Topic, t *service.Topic, r Rewind, targetEnd int64) statetopic.Topic {
	start := statetopic.Position{Source: r.To, Target: targetEnd}
	kept := repaired(t, r.Partition, start)
	skipped := slices.Concat(kept.Skipped, r.Skipped)
	slices.Sort(skipped)
	skipped = slices.Compact(skipped)
	u.Record.Lost += r.Lost + int64(len(skipped)-len(kept.Skipped))
	kept.Skipped = skipped
	kept.Lost += r.Lost - r.staleKeys
	if len(r.staleOffsets) > 0 { // otherwise the table may not have been compared
		kept.StaleOffsets = r.staleOffsets
	}
	if r.staleKeys > 0 {
		u.Record.Lost -= kept.StaleKeys // the new count includes those that are left
		kept.StaleKeys, kept.StaleSum = r.staleKeys, t.Partition(r.Partition).Ledger.Table().StaleSum
	}
	accepted := slices.Concat(kept.Accepted, r.accepted)
	kept.Accepted = collect.NonNil(accepted[max(0, len(accepted)-mostAccepted):])

	epochs := statetopic.LeaderEpochs{Source: service.EpochOf(t.SourceEpochs, r.Partition), Target: service.EpochOf(t.TargetEpochs, r.Partition)}
	if t.Replacement() == "" {
		epochs = statetopic.EpochsOf(t.Logs(r.Partition, 0, 0).Epochs)
	}
	recorded.Repaired = with(recorded.Repaired, r.Partition, kept)
	recorded.Start = with(recorded.Start, r.Partition, start)
	recorded.StartEpochs = with(recorded.StartEpochs, r.Partition, epochs)
	if recorded.Ends != nil {
		recorded.Ends = with(recorded.Ends, r.Partition, start)
	}
	return recorded
}

// with returns a copy of a map, which may be nil, with a value for a partition.
func with[V statetopic.Repaired | statetopic.Position | statetopic.LeaderEpochs](values map[int32]V, partition int32, value V) map[int32]V {
	changed := map[int32]V{}
	maps.Copy(changed, values)
	changed[partition] = value
	return changed
}

// repaired returns what is kept of a partition that is copied again from a start.
func repaired(t *service.Topic, partition int32, start statetopic.Position) statetopic.Repaired {
	at, kept := t.Partition(partition), t.Repaired[partition]
	if t.Replacement() != "" {
		return statetopic.Repaired{Count: kept.Count + 1, Duplicates: at.Duplicates(), Began: &start}
	}
	if isOfEarlierRelease := kept.Accepted == nil && kept.Lost > 0; isOfEarlierRelease {
		kept.Accepted = []ledger.Range{{To: t.Start[partition].Source, Count: kept.Lost}}
	}
	kept.Count++
	kept.Duplicates = at.Duplicates()
	kept.SourceGaps = kept.SourceGaps || at.SourceGaps
	kept.FirstCopy = cmp.Or(kept.FirstCopy, at.FirstCopy)
	if began, known := t.Began(partition); known {
		kept.Began = &statetopic.Position{Source: min(began.Source, start.Source), Target: min(began.Target, start.Target)}
	}
	return kept
}

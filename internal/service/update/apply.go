package update

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// apply carries out the update. It first records its intent, so that a second call continues after a kill.
func (u *updater) apply(ctx context.Context) error {
	if u.onlyRestarts() {
		if err := u.restart(ctx); err != nil {
			return err
		}
		u.Applied = true
		u.countDuplicates(ctx)
		return nil
	}
	if u.Record.Phase == statetopic.Returned { // it stays out of service
		err := u.stop(ctx)
		u.Applied = err == nil
		return err
	}
	if u.does(Delete) {
		if err := u.verifyLast(ctx); err != nil {
			return err
		}
	}
	if err := u.begin(ctx); err != nil {
		return err
	}
	// The tasks may copy for a moment, and then fail on the same record, so only a comparison shows whether the repair has worked.
	repairsRecord := u.req.Repair && u.FailsOnRecord()
	if err := u.change(ctx); err != nil {
		return u.explainStop(err)
	}
	ofRemoved := u.compareRemoved(ctx)
	if (len(u.Rewinds) > 0 || repairsRecord) && u.State == statetopic.Running {
		return errors.Join(u.proveRepair(ctx), ofRemoved)
	}
	keepsCopying := u.State == statetopic.Running && (len(u.Keys) > 0 || u.does(CancelRollback))
	if !u.isNew && (u.does(Start, Restart) || keepsCopying) {
		u.countDuplicates(ctx)
	} else if u.does(Stop) && u.State == statetopic.Stopped { // a later truncation shows only below a saved position
		u.compareBriefly(ctx, verify.Options{Round: true, Committed: true}, repairWait)
	}
	return ofRemoved
}

// change gives the connector its wanted state, config and offsets, and records that.
func (u *updater) change(ctx context.Context) (err error) {
	switch u.State {
	case statetopic.Absent:
		err = u.end(ctx)
	case statetopic.Stopped:
		err = u.prepareStopped(ctx)
	default:
		err = u.run(ctx)
	}
	if err != nil {
		return err
	}
	return u.finish(ctx)
}

// continueUpdate is the next step after a failure. The record keeps the digest of the update, so its approval stays valid.
const continueUpdate = "{again}, after you fix the cause"

// explainStop adds to the error of an update that the connector is still stopped, if it is. An error keeps its own next step.
func (u *updater) explainStop(err error) error {
	if u.Status.Connector.State != connectrest.StateStopped {
		return err
	}
	err = fmt.Errorf("the update failed, and connector %s is still stopped: %w", u.Name, err)
	if !hint.Of(err).Next.IsZero() {
		return err
	}
	return hint.Next(err, continueUpdate)
}

// explainInterrupted is explainStop for the checks of an update that continues an earlier one. The error may be nil.
func (u *updater) explainInterrupted(err error) error {
	if err == nil || u.Snapshot == nil || u.Record.Pending == nil || !u.Record.Pending.Stops {
		return err
	}
	return u.explainStop(err)
}

// countDuplicates compares the topics for a moment after tasks have started. They copy their uncommitted
// records again, which a status could not tell from another producer's.
func (u *updater) countDuplicates(ctx context.Context) {
	u.compareBriefly(ctx, verify.Options{Round: true}, verify.QuietPass)
}

// compareRemoved compares the last copies of the removed topics, which no later comparison reads.
// It returns an error only for a gap. The status names a topic that it could not compare.
func (u *updater) compareRemoved(ctx context.Context) error {
	topics := slices.DeleteFunc(u.AllTopics(), func(t *service.Topic) bool { return !slices.Contains(u.Removed, t.Name) || t.IsDeleted() || t.IsHidden })
	if len(topics) == 0 || u.Unverified || !u.Exists {
		return nil
	}
	u.LogWait(ctx, "the comparison of the removed topics", proofWait)
	ctx, cancel := context.WithTimeout(ctx, proofWait)
	defer cancel()
	var err error
	if _, u.Snapshot, err = verify.UpToOffsets(ctx, u.Snapshot, topics, verify.Options{}); err != nil {
		u.Log.WarnContext(ctx, "the last copies of a removed topic are not verified", "connector", u.Name, "error", err)
	}
	gaps := u.lastingGaps(topics)
	if len(gaps) == 0 {
		return nil
	}
	return hint.Next(fmt.Errorf("the connector is updated, but the %w:\n  %s", outcome.ErrProofFailed, strings.Join(gaps, "\n  ")), "{run:status}")
}

// compareBriefly continues the comparisons that have begun.
func (u *updater) compareBriefly(ctx context.Context, o verify.Options, within time.Duration) {
	topics := slices.DeleteFunc(u.Topics(u.Live), func(t *service.Topic) bool { return len(t.Progress.Partitions)+len(t.Repaired) == 0 })
	if len(topics) == 0 || u.Unverified {
		return
	}
	_, u.Snapshot, _ = verify.Compare(ctx, u.Snapshot, topics, o, within) // after an error, the next watch does it
}

// remember saves the record. It does without the store if that is denied and has never had the record.
func (u *updater) remember(ctx context.Context) error {
	u.Record.ChangedAt = u.Now()
	err := u.Save(ctx)
	if errors.Is(err, statetopic.ErrDenied) && u.Stored == nil {
		return nil
	}
	return err
}

// begin records the intent, with the start of each new topic.
func (u *updater) begin(ctx context.Context) error {
	r := &u.Record
	if u.Store != nil && u.Store.Denied() != nil {
		u.Log.WarnContext(ctx, "without the state topic, a change by hand or a recreated topic is noticed only where the state directory is", "error", u.Store.Denied())
	}
	if u.does(Adopt) {
		*r = statetopic.Record{Key: r.Key, Connector: u.Name, Config: u.Live.Redacted(), Job: u.Job, MaxDuplicates: r.MaxDuplicates, Topics: map[string]statetopic.Topic{}}
		for _, t := range u.Topics(u.Live) {
			r.Topics[t.Name] = t.WithIDs()
		}
	}
	for _, t := range u.Topics(u.approved()) {
		if !u.isNew {
			r.Topics[t.Name] = t.WithIDs()
		}
	}
	if err := u.recordAdded(ctx); err != nil {
		return err
	}
	stops := u.does(Create, Stop, Delete, Start) || len(u.Rewinds) > 0 || u.needsOffsets
	if !r.Phase.InService() {
		r.Phase = statetopic.Running
	}
	if u.isNew {
		r.Config = u.After
	}
	r.Recreated = r.Recreated || u.does(Create) && !u.isNew
	r.By = u.req.By
	r.PausedAt = time.Time{}
	r.SourceCluster = u.SourceCluster.ClusterID
	r.TargetCluster = u.TargetCluster.ClusterID
	hasOffsets := r.Pending != nil && r.Pending.HasOffsets
	r.Pending = &statetopic.Pending{
		Digest: u.Digest, At: u.Now(), Phase: u.State, Config: u.After, Before: u.Before,
		Stops: stops, Repairs: u.req.Repair, Creates: u.isNew, HasOffsets: hasOffsets,
	}
	return u.remember(ctx)
}

// recordAdded records where the copy of each new topic begins. Until the update has finished, it counts as removed.
func (u *updater) recordAdded(ctx context.Context) error {
	var topics []*service.Topic
	for _, name := range u.Added {
		if _, recorded := u.Record.Topics[name]; !recorded { // an interrupted update may have begun to copy it
			topics = append(topics, u.Topic(name, u.wanted))
		}
	}
	targets, err := u.TargetEnds(ctx, topics)
	if err != nil {
		return err
	}
	starts, err := u.firstOffsets(ctx, topics)
	if err != nil {
		return err
	}
	sourceEpochs, targetEpochs := verify.LeaderEpochs(ctx, u.Source, service.SourceNames(topics)), verify.LeaderEpochs(ctx, u.Target, service.TargetNames(topics))
	for _, t := range topics {
		recorded := statetopic.Topic{Target: t.Target, ID: t.SourceTopic.ID, TargetID: t.TargetTopic.ID, Epoch: u.Digest, Removed: !u.isNew}
		if alreadyCopied := u.Exists && u.SelectionOf(u.Live).Copies(t.Name); alreadyCopied {
			recorded.OlderPartitions = len(t.SourceTopic.Partitions)
		} else {
			recorded.Start = map[int32]statetopic.Position{}
			for _, partition := range t.SourceTopic.Partitions {
				recorded.Start[partition] = statetopic.Position{Source: starts[t.SourceOf(partition)], Target: targets[t.TargetOf(partition)]}
			}
			recorded.StartEpochs = service.WithEpochs(recorded, sourceEpochs[t.Name], targetEpochs[t.Target])
		}
		u.Record.Topics[t.Name] = recorded
	}
	return nil
}

// firstOffsets returns the offset of the first record to copy in each partition of new topics.
func (u *updater) firstOffsets(ctx context.Context, topics []*service.Topic) (map[offsetmap.TopicPartition]int64, error) {
	logs, err := kafkaread.Ranges(ctx, u.Source.Admin, service.SourceNames(topics)...)
	if err != nil {
		return nil, fmt.Errorf("read the source's offsets: %w", err)
	}
	starts := map[offsetmap.TopicPartition]int64{}
	for tp, log := range logs {
		starts[tp] = service.ValueOf(log.Start)
		if u.isNew && u.Start != service.Earliest {
			starts[tp] = verify.ReadableEnd(u.Snapshot, log)
		}
	}
	if !u.isNew || u.Start == service.Earliest || u.Start == service.Latest || len(logs) == 0 {
		return starts, nil
	}
	at, err := time.Parse(time.RFC3339, u.Start)
	if err != nil {
		return nil, hint.Usagef("{set:connector.start}: %w", err)
	}
	client, err := kafkaread.NewClient(u.Source.Options...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	found, err := kafkaread.Since(ctx, client, max(0, at.UnixMilli()), slices.Collect(maps.Keys(logs))...)
	if err != nil {
		return nil, fmt.Errorf("find the source's first records since %s: %w", u.Start, err)
	}
	for tp, end := range starts {
		starts[tp] = found[tp].OrEnd(end)
	}
	return starts, nil
}

// finish records that the servers match the files.
func (u *updater) finish(ctx context.Context) error {
	if target, err := kafkaread.Topics(ctx, u.Target.Admin); err == nil { // otherwise a comparison records the ids of new target topics
		u.TargetCluster = target
	}
	if source, err := kafkaread.Topics(ctx, u.Source.Admin); err == nil { // an epoch that has ended before a new position would look like a truncation
		u.SourceCluster.LeaderEpochs = source.LeaderEpochs
	}
	r := &u.Record
	selected := u.Selected(u.wanted)
	var idle []*service.Topic
	for name, t := range r.Topics {
		if !t.Removed {
			t.ExistedAtRemoval = u.Topic(name, u.wanted).SourceExists()
		}
		t.Removed = !slices.Contains(selected, name)
		t.ExistedAtRemoval = t.ExistedAtRemoval && t.Removed
		t.LeftBehind = t.LeftBehind && t.Removed
		t.TargetID = u.Topic(name, u.wanted).WithIDs().TargetID
		if hasCopiedSince := u.State == statetopic.Running || u.does(Stop); hasCopiedSince && !t.Removed {
			t.Ends = nil
		}
		staysStopped := u.State == statetopic.Stopped && !u.isNew
		if isRemovedNow := u.Exists && slices.Contains(u.Removed, name); isRemovedNow || staysStopped {
			idle = append(idle, u.Topic(name, u.wanted))
		}
		r.Topics[name] = t
	}
	if err := u.RecordEnds(ctx, idle); err != nil {
		return err
	}
	r.Phase = u.State
	r.Config = u.After
	r.ConfigDigest = u.ConfigDigest
	r.Revision = u.Digest
	r.AppliedAt, r.AppliedBy = time.Time{}, ""
	if u.req.Unattended {
		r.AppliedAt, r.AppliedBy = u.Now(), fmt.Sprintf("%s, process %d", u.Actor, os.Getpid())
	}
	r.Pending = nil
	if err := u.remember(ctx); err != nil {
		return hint.Next(fmt.Errorf("%w: the connector was updated, but that is not recorded: %w", outcome.ErrOutcomeUnknown, err), "{again}")
	}
	u.Applied = true
	if u.does(Adopt) && u.State == statetopic.Running {
		var err error
		_, u.Snapshot, err = verify.Verify(ctx, u.Snapshot, verify.Options{Round: true, OffsetsOnly: u.Unverified}) // it fixes the offsets from which records are verified
		u.SaveQuietly(ctx, err)
	}
	return nil
}

// prepareStopped leaves the connector STOPPED, with the wanted config and offsets.
func (u *updater) prepareStopped(ctx context.Context) error {
	if u.Exists {
		if err := u.stop(ctx); err != nil {
			return err
		}
	}
	if !u.Exists || u.hasIdleConfig() {
		if err := u.create(ctx); err != nil {
			return err
		}
	}
	if err := u.put(ctx, u.wanted); err != nil {
		return err
	}
	if err := u.awaitConfig(ctx, u.wanted); err != nil {
		return err
	}
	return u.writeOffsets(ctx)
}

// hasIdleConfig reports whether the creation of the connector on an early worker was interrupted.
func (u *updater) hasIdleConfig() bool {
	return maps.Equal(u.Live, connectrest.MirrorSourceIdle(u.wanted)) && !maps.Equal(u.Live, u.wanted)
}

// run leaves the connector copying with the wanted config, or else with the old one.
func (u *updater) run(ctx context.Context) error {
	hadFailed := u.NeedsRestart()
	hadFailedOnRecord := u.FailsOnRecord()
	changes := len(u.Keys) > 0 || u.wasInterrupted // that update may have replaced a secret
	canRestore := changes && !u.does(Create) && !u.isNew
	var cause error
	idleSize := int64(-1) // of the target, if the connector was not copying
	switch {
	case !u.IsActive() || len(u.Rewinds) > 0 || u.needsOffsets || u.hasIdleConfig():
		if err := u.prepareStopped(ctx); err != nil {
			return err
		}
		idleSize = u.targetSize(ctx)
		if err := u.remember(ctx); err != nil { // it fails if a rollback has begun meanwhile
			return err
		}
		if err := u.resume(ctx); err != nil {
			return err
		}
	case hadFailed && maps.Equal(u.Live, u.wanted):
		idleSize = u.targetSize(ctx)
		cause = u.requestRestart(ctx)
	case changes || !maps.Equal(u.Live, u.wanted):
		cause = u.put(ctx, u.wanted)
		hadFailedOnRecord = hadFailedOnRecord && cause == nil
	default:
		return nil
	}
	if cause == nil {
		cause = u.awaitCopying(ctx, !hadFailed)
	}
	if u.Idle && idleSize >= 0 && u.targetSize(ctx) > idleSize { // the backlog was copied before the first measurement
		u.Idle, u.Copied = false, true
	}
	switch oldIsNoBetter := hadFailedOnRecord && u.FailsOnRecord() && len(u.Added) == 0; {
	case cause == nil:
		return nil
	case canRestore && !oldIsNoBetter:
		return u.restore(ctx, cause, hadFailed)
	case ctx.Err() != nil:
		return cause
	}
	if err := u.finish(ctx); err != nil {
		return err
	}
	notCopying := restapi.WithText(outcome.ErrNoProgress, "the connector is updated, but it does not copy: "+cause.Error())
	if u.FailsOnRecord() {
		return hint.Next(notCopying, findRecord)
	}
	if service.FailureOf(u.Status, u.Live) != "" {
		return hint.Next(notCopying, "{run:update --dry-run}, to restart what has failed, after you fix the cause")
	}
	return hint.Next(notCopying, "{run:status}, after you fix the cause")
}

// targetSize returns the sum of the end offsets of the target topics that have no other writer. A topic that cannot be read counts as empty.
func (u *updater) targetSize(ctx context.Context) (size int64) {
	var names []string
	for _, t := range u.Topics(u.wanted) {
		if !u.WaivesWriters(t) {
			names = append(names, t.Target)
		}
	}
	logs, _ := kafkaread.Ranges(ctx, u.Target.Admin, collect.SortedUnique(names)...) // the connector may have yet to create a topic
	for _, log := range logs {
		size += max(0, service.ValueOf(log.End))
	}
	return size
}

// restore gives the connector its old config again, because the new one does not copy.
func (u *updater) restore(ctx context.Context, cause error, hadFailed bool) error {
	old := maps.Clone(u.old)
	maps.DeleteFunc(old, func(_, value string) bool { return mm2config.IsMask(value) })
	err := u.put(ctx, old)
	if err == nil {
		err = u.awaitConfig(ctx, old)
	}
	if err == nil {
		_ = u.Poll(ctx, u.StartWait, func() (bool, error) { // so that a status shows the restored tasks
			_, err := u.checkTasks(ctx)
			return err == nil || hadFailed, nil
		})
		for name, t := range u.Record.Topics {
			if !t.Removed { // the new config may have copied some records
				t.Ends = nil
			}
			u.Record.Topics[name] = t
		}
		if u.does(CancelRollback) { // a new revision shows the journal that the rollback has ended
			u.Record.Revision = u.Digest
		}
		u.Record.Phase = statetopic.Running
		u.Record.Pending = nil
		err = u.remember(ctx)
	}
	if err != nil {
		return hint.Next(fmt.Errorf("%w: the new config is not confirmed (%v), and the old one was not restored: %w", outcome.ErrOutcomeUnknown, cause, err), "{again}") //nolint:errorlint // the cause does not decide the status
	}
	restored := "the new config does not copy, so the old one was restored"
	if u.wasInterrupted {
		restored += ", except for any secret that the interrupted update had replaced"
	}
	// The cause is not wrapped, because the outcome is now known.
	return hint.Next(restapi.WithText(outcome.ErrNoProgress, restored+": "+cause.Error()), "{run:update --dry-run}, after you correct the config")
}

// writeOffsets writes the offsets that the STOPPED connector must start from, and reads them back.
// Those are the rewinds, the start of a new copy, and any offset that Connect has lost.
func (u *updater) writeOffsets(ctx context.Context) error {
	if len(u.Rewinds) > 0 && !u.does(Create) && u.mayUndoRewind(ctx) {
		if err := u.awaitLateCommits(ctx); err != nil {
			return err
		}
	}
	if u.does(Create) && !u.isNew { // other workers continue after the last copy that is known
		u.compareBriefly(ctx, verify.Options{Round: true}, repairWait)
	}
	stored, err := u.ReadOffsets(ctx)
	if err != nil {
		return err
	}
	if u.isNew {
		if err := u.continueEarlierCopy(ctx, stored); err != nil {
			return err
		}
	}
	topics := u.Topics(u.wanted)
	first := map[offsetmap.TopicPartition]int64{}
	for _, t := range topics {
		for _, partition := range t.SourceTopic.Partitions {
			tp := t.SourceOf(partition)
			hasOwnStart := u.isNew || u.does(Create) && slices.Contains(u.Added, t.Name)
			isOutdated := u.Record.Recreated && service.ValueOf(stored[tp].Next()) < t.Ends[partition].Source
			isLost := stored[tp].IsNone() || isOutdated
			if needed := t.ResumesAt(partition); hasOwnStart && needed >= 0 || isLost && needed > 0 {
				first[tp] = needed
			}
		}
	}
	for _, r := range u.Rewinds {
		first[r.TopicPartition] = r.To
	}
	writes := map[offsetmap.TopicPartition]offsetmap.Write{}
	keepsOffsets := service.KeepsOffsets(ctx, u.Connect, u.wanted)
	for tp, offset := range first {
		if offset == 0 && stored[tp].IsNone() && keepsOffsets {
			continue
		}
		if writes[tp], err = service.Next(offset).Write(); err != nil {
			return err
		}
	}
	if len(writes) > 0 {
		entries, err := u.EncodeOffsets(writes)
		if err != nil {
			return err
		}
		if err := u.Connect.AlterOffsetsInParts(ctx, u.Name, entries); err != nil { // it reads them back
			return err
		}
	}
	if err := u.recordRewinds(ctx, topics, stored); err != nil {
		return err
	}
	u.Record.Pending.Creates, u.Record.Pending.HasOffsets = false, false
	if !u.does(Create) || u.State != statetopic.Running {
		return nil
	}
	// Connect shows no offsets of a deleted connector, so the checks could not see them.
	losses, err := u.expiredUnread(ctx, u.Topics(u.wanted))
	if err != nil || len(losses) == 0 {
		return err
	}
	var reasons []string
	for _, l := range losses {
		reasons = append(reasons, l.String())
	}
	if err := u.remember(ctx); err != nil { // the copy is no longer new, so the next update sees the losses too
		return err
	}
	return u.needsRepair(reasons)
}

// continueEarlierCopy moves the start of a new copy to the offsets that Connect has kept under its name, so that it neither skips nor
// duplicates records. The copy may only seem new, because its record was lost, so only a person may start it then.
func (u *updater) continueEarlierCopy(ctx context.Context, stored service.Offsets) error {
	needsPerson := false
	for _, tp := range collect.KeysInOrder(stored) {
		t := u.Record.Topics[tp.Topic]
		start, planned := t.Start[tp.Partition]
		kept := service.ValueOf(stored[tp].Next())
		if isOwn := kept == start.Source && !u.does(Create) && !u.Record.Pending.HasOffsets; !planned || t.Removed || kept < 0 || isOwn {
			continue
		}
		needsPerson = u.req.Unattended
		hasCopies := start.Target > 0
		if continues := kept < start.Source || hasCopies && u.Start != service.Latest; continues && u.Start != service.Earliest && !needsPerson {
			u.warn(ctx, fmt.Sprintf("%s continues at offset %d, where an earlier connector of this name has ended", tp, kept))
			t.Start = maps.Clone(t.Start)
			t.Start[tp.Partition] = statetopic.Position{Source: kept, Target: start.Target}
		}
		t.Adopted = t.Adopted || hasCopies
		u.Record.Topics[tp.Topic] = t
	}
	if !needsPerson {
		return nil
	}
	u.Record.Pending.HasOffsets = true
	u.needsPerson = judge.EarlierOffsets
	return errors.Join(u.approve(), u.remember(ctx))
}

// mayUndoRewind reports whether the late commit of a stopped task could change which records are copied.
// It cannot if the rewound partitions have no record after Connect's offsets, and none is to be copied again.
func (u *updater) mayUndoRewind(ctx context.Context) bool {
	stored, err := u.ReadOffsets(ctx)
	if err != nil {
		return true
	}
	topics := u.Topics(u.wanted)
	byName := verify.TopicsByName(topics)
	logs := peek.Open(ctx, u.Source.Client, kafkaread.Level(service.IsolationOf(u.wanted)), service.SourceNames(topics)...)
	return slices.ContainsFunc(u.Rewinds, func(r Rewind) bool {
		t, committed := byName[r.Topic], service.ValueOf(stored[r.TopicPartition].Next())
		if t == nil || committed > r.To {
			return true
		}
		if t.Replacement() != "" || t.Partition(r.Partition).IsTruncated() { // a task may have read beyond the log's present end
			return true
		}
		next, err := logs[r.Topic].Log(r.Partition).First(ctx, committed)
		return next != nil || err != nil
	})
}

// awaitLateCommits waits until no task that was stopped can commit an offset any more.
func (u *updater) awaitLateCommits(ctx context.Context) error {
	u.Log.InfoContext(ctx, "wait", "for", "the stopped tasks' last offset commits", "duration", u.FlushTimeout, "connector", u.Name)
	if err := u.Sleep(ctx, u.FlushTimeout); err != nil {
		return err
	}
	_, err := u.Connect.AwaitStableOffsets(ctx, u.Name, 200*time.Millisecond, service.OffsetsTimeout)
	return err
}

// proofWait limits the wait for the records of a repair, or of a copy that ends.
const proofWait = 10 * time.Minute

// proveRepair compares the topics after a repair.
func (u *updater) proveRepair(ctx context.Context) (err error) {
	u.LogWait(ctx, "the copy to catch up", proofWait)
	if u.Verification, u.Snapshot, err = verify.Verify(ctx, u.Snapshot, verify.Options{Within: proofWait}); err != nil {
		return fmt.Errorf("the repair was applied, but the copy could not be compared: %w", err)
	}
	if u.FailsOnRecord() {
		return hint.Next(u.Verification.Err(), findRecord)
	}
	return u.Verification.Err()
}

// verifyLast refuses to end a copy that should be running before the target has the records that the source has now.
func (u *updater) verifyLast(ctx context.Context) (err error) {
	showsNoTopic := func(o service.Omission) bool { return o.Cause == service.NoTopicShown }
	if uncovered, _ := u.Uncovered(ctx); slices.ContainsFunc(uncovered, showsNoTopic) {
		unknown := waivable(checkid.ConnectorRecordsLost, u.Name, "it is unknown which topics the connector copies, so their last records cannot be verified")
		if err := u.judge(ctx, []offsetmap.Finding{unknown}); err != nil {
			return err
		}
	}
	wasStoppedOnPurpose := u.IsStopped() && (u.Record.Phase == statetopic.Stopped || u.wasInterrupted || cmp.Or(u.Stored, u.Local) == nil)
	if wasStoppedOnPurpose {
		return u.verifyStopped(ctx)
	}
	o := verify.Options{Patient: true, BeforeAdoption: true}
	if !u.IsIdle() {
		o.Within = u.StartWait
		u.LogWait(ctx, "the last records to be copied", o.Within)
	}
	if u.Verification, u.Snapshot, err = verify.Verify(ctx, u.Snapshot, o); err != nil {
		return err
	}
	if err := u.judge(ctx, u.faults()); err != nil {
		return err
	}
	i := slices.IndexFunc(u.Verification.Partitions, func(r proof.PartitionReport) bool {
		return !verify.IsComplete(r) && !verify.IsFault(r) && r.Outcome != proof.PartitionUnprovable
	})
	if i < 0 {
		return nil
	}
	open := u.Verification.Partitions[i]
	err = fmt.Errorf("%w: the connector is not deleted, because the target does not have the last records yet: %s: %s", outcome.ErrNotProven, open.Source, open.Reason)
	if u.IsIdle() {
		return hint.Next(err, "%s, after you have set {set:connector.state} to running; or to stopped, to end the copy without those records", u.dryRunStep())
	}
	return hint.Next(err, "{again}; or first set {set:connector.state} to stopped, to end the copy without those records")
}

// verifyStopped refuses to end a stopped copy unless the target has the records that Connect's offsets have passed, or a waiver accepts their loss.
func (u *updater) verifyStopped(ctx context.Context) error {
	var unverified error
	u.Verification, u.Snapshot, unverified = verify.UpToOffsets(ctx, u.Snapshot, u.Topics(u.Live), verify.Options{BeforeAdoption: true})
	found := u.faults()
	if unverified != nil {
		found = append(found, waivable(checkid.ConnectorRecordsLost, u.Name, "it is unknown whether the target has all that the connector has read: %v", unverified))
	}
	return u.judge(ctx, found)
}

// end stops the connector, verifies what it has copied meanwhile, and deletes it. Connect keeps its offsets.
func (u *updater) end(ctx context.Context) error {
	if !u.Exists {
		return nil
	}
	if err := u.stop(ctx); err != nil {
		return err
	}
	if err := u.verifyStopped(ctx); err != nil {
		return err
	}
	if err := u.RecordEnds(ctx, u.Topics(u.Live)); err != nil {
		return err
	}
	if err := u.Connect.Delete(ctx, u.Name); err != nil && !errors.Is(err, connectrest.ErrNotFound) {
		return err
	}
	u.Status = connectrest.Status{}
	return u.Poll(ctx, u.StopWait, func() (bool, error) {
		_, err := u.Connect.Connector(ctx, u.Name)
		if errors.Is(err, connectrest.ErrNotFound) {
			return true, nil
		}
		return false, fmt.Errorf("%w: the deletion of connector %s is not confirmed: %w", outcome.ErrOutcomeUnknown, u.Name, cmp.Or(err, connectrest.ErrExists))
	})
}

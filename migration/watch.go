package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// WatchOptions configures [Migration.Watch].
type WatchOptions struct {
	// Until says how far to compare. By default, the watch compares up to the source's end
	// offsets at the time it begins.
	Until Until
	// Shard selects a part of the plan; see [MergeProofs]. By default, the whole plan is
	// watched.
	Shard Shard
	// Within is the timeout of the whole watch. By default, ten minutes.
	Within time.Duration
	// Quiet ends the watch early if no target partition receives a record for this long.
	// Note that Connect replaces a lost worker only after scheduled.rebalance.max.delay.ms
	// (five minutes by default). By default, only Within applies.
	Quiet time.Duration
	// VisibleOnly allows a proof up to the last stable offset under read_committed, which names the
	// offsets that an open transaction hides as a [Limit]. Watch then waits for a transaction only in
	// a partition without a visible offset. By default, it waits in every partition, for at most half of
	// Within or for Quiet, and a partition whose offsets stay hidden is not proven.
	VisibleOnly bool
	// Window is how many source records are remembered, over all partitions. Older
	// duplicates are counted by reading both logs again. Each record takes about 60
	// bytes, and each partition has at least 1024. By default, 2^21.
	Window int
	// Checkpoint saves the progress of the proof. The next watch of the same plan resumes
	// from there, up to the new end offsets. Without it or [WithService], each watch begins at C.
	Checkpoint CheckpointStore
	// FromStart compares again all records that the source still has, with [WithService]. It finds a gap that
	// an earlier comparison has passed over, or that is older than the state. Until and Shard ignore it.
	FromStart bool
	// Progress, if not nil, is called about once a second, from one goroutine.
	Progress func(WatchProgress)
}

// WatchProgress reports the progress of [Migration.Watch].
type WatchProgress struct {
	Partitions int // all that are being compared
	Decided    int // those that need no more reading
	// Unread is how many source offsets are still to be read: Records grows by at most as many.
	Unread int64
	// WaitsFor is the first partition that is not decided, if there is one.
	WaitsFor offsetmap.TopicPartition
	ProofCounts
}

const defaultWatchTimeout = 10 * time.Minute

// Watch proves that the target has every source record from the cutover offset C onward.
// For each partition, it reads the source from C to the current end offset, or as far as
// [WatchOptions.Until] says. It reads the target from the end offset that Start
// recorded. It reports the first copied record, and records that are missing,
// duplicated, altered or out of order. It waits until all records have arrived or
// [WatchOptions.Within] has passed.
//
// MirrorMaker 2 delivers at least once. Duplicates are counted in [ProofCounts.Repeated].
// They fail the proof only if they exceed the plan's attested maxDuplicates, or the
// number that [Migration.AcknowledgeDuplicates] has accepted since.
//
// Once compaction has changed a compacted topic, only the latest value of each key is compared, and
// the partition has [LimitLatestValues]. A compacted target of a source that is not compacted is
// compared in that way only if the plan waives the check target/cleanup-policy.
//
// Watch also compares every partition that was added to the plan's topics and every
// topic that the connector has begun to select, even during the comparison. They are compared
// from offset 0 on both clusters, or from the log start if the partition is older than the
// start and the target begins with that record. A failed proof stops counting against the plan once a
// later Watch has read the same range again, and has found every record.
//
// MirrorMaker 2 skips some topics that match its pattern, such as orders-internal before Kafka 4.0. Watch
// logs such a topic while it is empty. Once it has a record, the copy is not proven, and [Proof.Causes]
// names the topic, until the connector's topics.exclude matches it.
//
// A plan that was rolled back is compared up to the rollback offsets, and only while the target is as the rollback left it. Once Flink
// or another plan writes there, every partition is pending, and the copy is not proven.
//
// The error wraps:
//
//   - [ErrDisrupted] if [Proof.Disruptions] is not empty, whatever the outcome is;
//   - [ErrProofFailed] if records are missing, altered or out of order;
//   - [ErrTooManyDuplicates] if the duplicates exceed the limit;
//   - [ErrNoProgress] if the connector is running but no records arrive;
//   - [ErrProgressWithoutRecords] if Connect stores offsets of records that the target lacks;
//   - [ErrNotProven] if the proof is incomplete, the journal has no start record, there
//     is nothing to copy, a source topic of the plan was recreated, or a target topic was
//     recreated and then repaired.
//
// With [WithService], a watch continues where the last comparison has ended, unless Until limits it to some records.
// After the cutover's proof, and without Until or Shard, the plan may be nil, and the error also has the problems of
// [Migration.Status]. The proof is then the plan's, and is journaled, if the comparisons together cover every record
// from C on. There is none if the connector is stopped or deleted on purpose, or with [Service.Unverified].
//
// If records were compared, Watch returns the [Proof] even with an error. The journal
// records the outcome and the SHA-256 of the proof file.
func (m *Migration) Watch(ctx context.Context, plan *offsetmap.Plan, o WatchOptions) (*Proof, error) {
	return observedStep(ctx, m, "watch", plan, func(ctx context.Context) (*Proof, error) {
		w, done := m.newWatcher(ctx, plan, o)
		defer done()
		p, err := w.compare(ctx)
		m.notifyProof(ctx, p)
		return p, w.record(ctx, p, prefixed("watch", err))
	})
}

// newWatcher returns a watcher. The plan may be nil. Call done afterwards.
func (m *Migration) newWatcher(ctx context.Context, plan *offsetmap.Plan, o WatchOptions) (_ *watcher, done func()) {
	w := &watcher{m: m, plan: plan, o: o, past: m.readJournal(ctx)}
	w.judge, done = m.inService(plan, w.past)
	return w, done
}

// compare makes one comparison, which is strict if it must be the proof of the plan.
func (w *watcher) compare(ctx context.Context) (*Proof, error) {
	if isStrict := !w.m.hasStateTopic() || w.o.Until != (Until{}) || w.o.Shard != (Shard{}) || w.owesProof(ctx); !isStrict {
		if p, err := w.verify(ctx); w.plan == nil || !errors.Is(err, outcome.ErrNotInService) {
			return p, err
		}
	}
	return w.prove(ctx)
}

// owesProof reports whether the cutover still lacks the result of its proof, which also looks for records from before the cutover offsets.
func (w *watcher) owesProof(ctx context.Context) bool {
	if w.plan == nil || w.isRound {
		return false
	}
	if proofs := w.past.Plan(w.plan.Digest).Proofs; proofs.Complete != nil || len(proofs.Unprovable)+len(proofs.Failed) > 0 {
		return false
	}
	r, err := w.judge.ReadRecord(ctx)
	return err != nil || w.m.offersRollback(r, w.plan) && r.Revision == ""
}

// watcher is one Watch or Follow.
type watcher struct {
	m    *Migration
	plan *offsetmap.Plan
	o    WatchOptions
	// pace is the read limit of Follow.
	pace         *proof.Pace
	longestRound time.Duration
	// isRound is set for Follow. omitsLag is set if the caller measures the lag itself.
	isRound, omitsLag bool

	past       *history.View
	judge      *service.Connector
	memory     statetopic.Files // has the progress of a plan that the judge's state is not about
	checkpoint *checkpointFile  // nil if there is none
	earlier    history.Proofs   // those that the journal had when the last comparison began

	// isNoted says that the judge's store has the last comparison.
	isNoted bool
	// wasIdle says that the connector was not to be compared at least once, so that only its status was read.
	wasIdle  bool
	topicIDs map[string]offsetmap.TopicID // of the last comparison's source topics
	lag      lagSeries
	// epochs are those of the last comparison that found every record of its partitions. They are nil if a state topic keeps them.
	epochs *epochs

	tasksDue      time.Time // when checkTasks asks the worker next
	taskProblem   string    // what it has found last
	warnedProblem string    // the last one that was logged
}

// consult gives the watcher's judge what the journal and the checkpoint say now.
func (w *watcher) consult(ctx context.Context) (err error) {
	if w.past = w.m.readJournal(ctx); w.past.Err != nil {
		return fmt.Errorf("%w: the journal could not be read: %w", ErrNotProven, w.past.Err)
	}
	w.judge.Cutover = w.m.cutoverOf(w.plan, w.past)
	if w.plan == nil {
		return nil
	}
	w.judge.Cutover.Proofs.Added = nil // a comparison finds out where those copies begin
	recorded := w.past.Plan(w.plan.Digest)
	if w.earlier = recorded.Proofs; w.o.Checkpoint == nil || recorded.StartEnds == nil {
		return nil
	}
	if w.checkpoint == nil {
		if w.checkpoint, err = w.loadCheckpoint(ctx); err != nil {
			return prefixed("checkpoint", err)
		}
	}
	w.checkpoint.addTo(&w.judge.Cutover.Proofs)
	return nil
}

// options returns what every comparison of the watcher has in common.
func (w *watcher) options(ctx context.Context) verify.Options {
	return verify.Options{
		Within: cmp.Or(max(w.o.Within, 0), defaultWatchTimeout), Round: w.isRound, VisibleOnly: w.o.VisibleOnly, FromStart: w.o.FromStart, Pace: w.pace,
		Longest: w.longestRound, Quiet: w.o.Quiet, Progress: func(p proof.Progress) { w.showProgress(ctx, p) },
	}
}

func (w *watcher) showProgress(ctx context.Context, p proof.Progress) {
	if p.Decided < p.Partitions {
		w.checkTasks(ctx)
	}
	if w.o.Progress != nil {
		w.o.Progress(WatchProgress{Partitions: p.Partitions, Decided: p.Decided, Unread: p.Unread, WaitsFor: p.WaitsFor, ProofCounts: countsOf(p.Counts)})
	}
}

// checkTasks warns of a task that does not run, because the watch may wait long for its records.
func (w *watcher) checkTasks(ctx context.Context) {
	if w.tasksDue.IsZero() {
		w.tasksDue = time.Now().Add(warnAfter)
	}
	if time.Now().Before(w.tasksDue) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second) // the comparison waits for this call
	defer cancel()
	tasks, err := w.m.readTasks(ctx)
	if errors.Is(err, connectrest.ErrNoStatus) || errors.Is(err, connectrest.ErrNotFound) {
		tasks.problem, err = "the workers report no connector "+w.m.connector, nil
	}
	if err == nil {
		persists := tasks.failed || tasks.problem == w.taskProblem // a healthy rebalance also unassigns tasks for a moment
		w.taskProblem = tasks.problem
		if persists && tasks.problem != w.warnedProblem {
			w.warnedProblem = tasks.problem
			if copying := w.plan == nil || isCopying(w.m.readJournal(ctx), w.plan); copying && tasks.problem != "" {
				w.m.log.WarnContext(ctx, "not every task is running", "connector", w.m.connector, "detail", tasks.problem)
			}
		}
	}
	w.tasksDue = time.Now().Add(warnAfter)
}

// record writes a proof's outcome and digest to the journal, and returns the verdict.
func (w *watcher) record(ctx context.Context, p *Proof, verdict error) error {
	if p == nil || p.Plan == "" {
		return verdict
	}
	e, err := proofEntry(p, slices.Concat(w.earlier.Failed, w.earlier.Unprovable), w.topicIDs)
	if err != nil {
		return errors.Join(verdict, err)
	}
	if w.isNoted {
		e.Topics = w.m.stateTopics()
	}
	if w.epochs != nil && p.lacksNothing() {
		e.SourceEpochs, e.TargetEpochs = w.epochs.source, w.epochs.target
	}
	return w.m.record(ctx, e, verdict)
}

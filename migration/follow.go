package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// FollowOptions configures [Migration.Follow].
type FollowOptions struct {
	// Every is the time between the starts of two rounds. By default, one minute.
	Every time.Duration
	// BytesPerSecond limits the network bytes read from both clusters together, averaged
	// over a few seconds. Set it above the combined write rate of both clusters, or the
	// rounds lag and report pending records. By default, there is no limit.
	BytesPerSecond int64
	// For is how long to follow. By default, Follow runs until the plan's rollback
	// window ends, counted from the start.
	For time.Duration
	// Shard, Window and Checkpoint have the same meaning as in [WatchOptions].
	Shard      Shard
	Window     int
	Checkpoint CheckpointStore
	// Round, if not nil, is called after each round with the current proof and the error
	// that Watch would return for it. If Round returns an error, Follow returns that error.
	Round func(p *Proof, verdict error) error
}

// A Round is what a process that watches many migrations has found for one of them, at one time.
type Round struct {
	// Name is the name of the migration.
	Name string
	// Status is nil if the migration's files cannot be read.
	Status *Status
	// Proof is the result of [Migration.FollowOnce]. It is nil if no records were compared.
	Proof *Proof
	// Offsets are those that Connect stores. OffsetsErr says why the request for them has failed.
	Offsets    map[offsetmap.TopicPartition]offsetmap.SourceOffset
	OffsetsErr error
	// UpdateErr says why the last unattended update or restart has failed, or was refused. It is nil once there is nothing to apply.
	UpdateErr error
	// Restarts counts the restarts of failed tasks since they last ran for ten rounds.
	Restarts int
	// Unreadable is nil unless a file or a server could not be read.
	Unreadable error
}

const (
	defaultEvery     = time.Minute
	minPollsPerRound = 10 // the minimum number of polls in a round
)

// Follow proves repeatedly that the target has every source record from the cutover
// offset onward. Use it while a rollback must remain possible. Each round reads the
// source's end offsets, and compares up to there from where the previous round ended. Only
// a partition that is compared by its latest values is read again in each round, with a temporary
// file if necessary. Otherwise memory use depends only on [FollowOptions.Window]. A round
// that has not finished when the next one is due reports the pending records. A new
// partition or topic is pending in the round that notices it, and is compared from the
// next round on.
//
// The journal records the first round, the last round, each round whose outcome or disruptions
// differ from the previous one, and the last of each series of proven rounds.
//
// Follow returns the last proof. It ends:
//
//   - when [FollowOptions.For] has passed, with the error of the last round;
//   - at the first round that finds a fault, with [ErrProofFailed] or
//     [ErrProgressWithoutRecords], because no later round can fix the fault;
//   - when ctx is done.
//
// With [WithService], a connector that has outlived its plan is compared as by [Migration.Watch], and without an end unless For is set.
//
// A round does not wait for an open transaction on the source. A partition is no longer proven once the same
// offsets have stayed hidden for five minutes.
//
// Too many duplicates and a [Disruption] do not end Follow early. Each round reports them again.
// Nor does a rollback, after which the rounds judge the plan only as far as [Migration.Watch] does.
func (m *Migration) Follow(ctx context.Context, plan *offsetmap.Plan, o FollowOptions) (last *Proof, err error) {
	ctx, end := m.beginStep(ctx, "follow", plan)
	defer func() { end(err) }()
	if o.Shard.Of == 0 {
		if now, err := m.governedByService(ctx, plan); err != nil {
			return nil, prefixed("follow", err)
		} else if now != nil {
			return m.followInService(ctx, plan, now, o)
		}
	}
	w := &watcher{m: m, plan: plan, o: WatchOptions{Shard: o.Shard, Window: o.Window, Checkpoint: o.Checkpoint}, bytesPerSecond: o.BytesPerSecond}
	if err := w.begin(ctx); err != nil {
		return nil, fmt.Errorf("follow: %w", err)
	}
	if w.marks == nil {
		w.marks = m.newMarks(plan, nil)
	}
	length, err := w.followDuration(o.For)
	if err != nil {
		return nil, fmt.Errorf("follow: %w", err)
	}
	deadline := time.Now().Add(length)
	var verdict error
	var journaled *Proof // the last proof in the journal
	round := func(r proof.Report) error {
		w.refresh(ctx)
		ready, waiting, err := w.remaining(ctx, r.Partitions)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		w.incomplete = errors.Join(w.incomplete, err)
		before := last
		last, verdict = w.conclude(ctx, "follow", joinReports(r.Partitions, waiting, notCompared(ready)))
		m.notifyProof(ctx, last)
		if before != journaled && before.Outcome == history.OutcomeProven && last.Outcome != history.OutcomeProven {
			// This proof may be the one that is kept, for example after a rollback. An audit
			// accepts only proofs that the journal records.
			verdict = errors.Join(verdict, w.record(ctx, before, nil))
		}
		if journaled == nil || differsForJournal(journaled, last) {
			journaled, verdict = last, w.record(ctx, last, verdict)
		}
		if o.Round != nil {
			if err := o.Round(last, verdict); err != nil {
				return err
			}
		}
		if isFault(verdict) {
			return errFault
		}
		if len(ready) > 0 || w.abandoned {
			return errAdded
		}
		return nil
	}
	err = w.rounds(ctx, o, length, round)
	for errors.Is(err, errAdded) && time.Until(deadline) >= refreshInterval {
		err = w.rounds(ctx, o, time.Until(deadline), round)
	}
	switch {
	case err == nil || errors.Is(err, errFault) || errors.Is(err, errAdded):
		err = verdict
	case ctx.Err() != nil && errors.Is(err, context.Canceled):
		err = restapi.WithText(err, "the comparison was stopped") // the usual way to end early
	default:
		err = fmt.Errorf("follow: %w", err)
	}
	if last != journaled {
		err = w.record(ctx, last, err)
	}
	return last, err
}

// FollowOnce makes one round like those of [Migration.Follow], for a caller that follows many migrations
// in turn. It continues from o.Checkpoint, compares for at most o.Every, and ends before an open
// transaction, as [WatchOptions.VisibleOnly] does. It ignores o.Shard and o.Round.
//
// The round replaces the proof in the file at path, and is recorded in the journal, only if it
// has found a fault or every record, and says something new. So neither changes while all is well.
//
// FollowOnce reads no records in these cases:
//
//   - The journal has a failed proof, which no round can disprove. The proof is that of the file.
//   - The connector is not meant to copy for the plan now, for example after a rollback. The proof is nil.
//   - The rollback window has passed, and o.For is zero. The proof is nil.
//
// The error is not the verdict, which [Proof.Err] gives. It says why nothing was compared or saved.
//
// Deprecated: It only joins the packages of this module. Use Set.Watch of package workspace.
func (m *Migration) FollowOnce(ctx context.Context, plan *offsetmap.Plan, o FollowOptions, path string) (*Proof, error) {
	if now, err := m.governedByService(ctx, plan); err != nil {
		return nil, err
	} else if now != nil {
		return m.roundInService(ctx, plan, now, o)
	}
	w := &watcher{
		m: m, plan: plan, past: m.readJournal(ctx), bytesPerSecond: o.BytesPerSecond,
		o: WatchOptions{Within: o.Every, VisibleOnly: true, Window: o.Window, Checkpoint: o.Checkpoint},
	}
	if w.past.Plan(plan.Digest).ProofFailed {
		return ReadProof(path)
	}
	if !w.isDue(o.For) {
		return nil, w.past.Err
	}
	p, verdict := w.watch(ctx)
	switch {
	case p == nil:
		return nil, verdict
	case ctx.Err() != nil, !w.isDue(o.For): // the disruptions are unchecked, or another process has taken over meanwhile
		return nil, ctx.Err()
	case !isFault(verdict) && !history.FoundEveryRecord(p.Outcome), isSaved(p, path):
		return p, nil
	}
	if err := w.record(ctx, p, verdict); errors.Is(err, ErrNotJournaled) {
		return p, err
	}
	_, err := ReplaceProof(path, p)
	return p, err
}

// isDue reports whether the connector should be copying for this plan, and not for a later wave, and
// whether there is time left to follow.
func (w *watcher) isDue(length time.Duration) bool {
	_, copying := w.past.CurrentRun(w.plan.Digest)
	_, over := w.followDuration(length)
	return copying && over == nil && !w.past.Plan(w.plan.Digest).LaterWave
}

// isSaved reports whether the proof in a file says all that matters of a later round. The records of
// another producer are a disruption until the journal counts them, which it does at most once an hour.
func isSaved(p *Proof, path string) bool {
	saved, err := ReadProof(path)
	if err != nil {
		return false
	}
	recount := p.Disruptions.Has(CauseOtherWriter) && p.CreatedAt.Sub(saved.CreatedAt.Time) > time.Hour
	return saved.Plan == p.Plan && saved.ReachesEnd() && !differsForJournal(saved, p) && !recount
}

func isFault(verdict error) bool {
	return errors.Is(verdict, ErrProofFailed) || errors.Is(verdict, ErrProgressWithoutRecords)
}

// rounds compares the partitions that can be compared now, from their marks on, and
// calls round after each round until it returns an error or the time is up.
func (w *watcher) rounds(ctx context.Context, o FollowOptions, length time.Duration, round func(proof.Report) error) error {
	every := cmp.Or(o.Every, defaultEvery)
	if w.abandoned { // the rounds continue without reading, so that the caller can notice the next plan
		_ = ctxtime.Sleep(ctx, min(every, length)) // round checks ctx
		return round(proof.Report{})
	}
	ready, _, err := w.remaining(ctx, nil)
	if err != nil {
		return err
	}
	options, err := w.options(ctx, ready, length, 0)
	if err != nil {
		return err
	}
	options.Every = every
	options.Interval = min(time.Second, min(max(every, 0), length)/minPollsPerRound)
	reported := false
	options.Round = func(r proof.Report) error {
		reported = true
		return round(r)
	}
	report, err := proof.Run(ctx, options)
	decided := report.Outcome == proof.Failed || report.Outcome == proof.Proven || report.Count(proof.PartitionUnread) > 0
	if needsRound := decided || !reported; needsRound && err == nil {
		err = round(report) // else the last round was cut off by the end, which is not lag
	}
	return err
}

// differsForJournal reports whether a later round changes what the journal must know.
func differsForJournal(journaled, later *Proof) bool {
	moreDuplicates := later.Outcome == history.OutcomeTooManyRepeated && journaled.Repeated != later.Repeated
	return moreDuplicates || journaled.Outcome != later.Outcome || len(journaled.Partitions) != len(later.Partitions) ||
		!slices.Equal(journaled.Disruptions.causes(), later.Disruptions.causes())
}

// errAdded ends the rounds so that they can start again with other partitions.
var errAdded = errors.New("the partitions to compare have changed")

// errFault ends the rounds; the verdict says why.
var errFault = errors.New("a round found a fault")

// followDuration is how long to follow from now on.
func (w *watcher) followDuration(given time.Duration) (time.Duration, error) {
	switch {
	case given < 0:
		return 0, fmt.Errorf("for %s: want a duration above 0", given)
	case given > 0:
		return given, nil
	}
	window, err := rollbackWindow(w.plan.Body.Attestations)
	if err != nil {
		return 0, fmt.Errorf("%w: specify how long to keep comparing", err)
	}
	start := w.past.Plan(w.plan.Digest).Start
	if start == nil { // begin reports this
		return 0, ErrNotProven
	}
	left := start.At.Add(window).Sub(w.m.now())
	if left <= 0 {
		return 0, fmt.Errorf("the rollback window of %s has passed since the start at %s: specify how long to keep comparing", window, start.At)
	}
	return left, nil
}

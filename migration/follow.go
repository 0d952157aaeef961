package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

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
// Too many duplicates and a [Disruption] do not end Follow early. Each round reports them again.
func (m *Migration) Follow(ctx context.Context, plan *offsetmap.Plan, o FollowOptions) (last *Proof, err error) {
	ctx, end := m.beginStep(ctx, "follow", plan)
	defer func() { end(err) }()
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
		if errors.Is(verdict, ErrProofFailed) || errors.Is(verdict, ErrProgressWithoutRecords) {
			return errFault
		}
		if len(ready) > 0 {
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

// rounds compares the partitions that can be compared now, from their marks on, and
// calls round after each round until it returns an error or the time is up.
func (w *watcher) rounds(ctx context.Context, o FollowOptions, length time.Duration, round func(proof.Report) error) error {
	ready, _, err := w.remaining(ctx, nil)
	if err != nil {
		return err
	}
	options, err := w.options(ctx, ready, length, 0)
	if err != nil {
		return err
	}
	options.Every, options.BytesPerSecond = cmp.Or(o.Every, defaultEvery), o.BytesPerSecond
	options.Interval = min(time.Second, max(options.Every, 0)/minPollsPerRound, length/minPollsPerRound)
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

// errAdded ends the rounds so that they can start again with more partitions.
var errAdded = errors.New("partitions were added")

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
	started := w.past.Plan(w.plan.Digest).Start.At // begin has found the start record
	left := started.Add(window).Sub(w.m.now())
	if left <= 0 {
		return 0, fmt.Errorf("the rollback window of %s has passed since the start at %s: specify how long to keep comparing", window, started)
	}
	return left, nil
}

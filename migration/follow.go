package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// FollowOptions configures [Migration.Follow].
type FollowOptions struct {
	// Every is the time between the starts of two rounds. By default, one minute.
	Every time.Duration
	// BytesPerSecond limits the network bytes read from both clusters together, averaged
	// over a few seconds. Set it above the combined write rate of both clusters, or the
	// rounds fall behind. The migrations of a directory share one limit. By default, there is no limit.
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
	defaultEvery = time.Minute
	// shortestRound is the least time that a round has to connect and to compare.
	shortestRound = 2 * time.Second
	// longestRound limits a round that follows rounds without progress.
	longestRound = 20 * time.Minute
)

// Follow proves repeatedly that the target has every source record from the cutover
// offset onward. Use it while a rollback must remain possible. Each round reads the
// source's end offsets, and compares up to there from where the previous round ended. Only
// a partition that is compared by its latest values is read again in each round, with a temporary
// file if necessary. Otherwise memory use depends only on [FollowOptions.Window]. A round
// that has not finished when the next one is due reports the pending records. A new
// partition or topic is pending until the target has it.
//
// The journal records the first round, the last round, each round whose outcome or disruptions
// differ from the previous one, and the last of each series of proven rounds. With [WithService], it records
// that another producer has stopped at most once an hour. Without [WithService], the journal also records the first proof after an election.
//
// Follow returns the last proof. It ends:
//
//   - when [FollowOptions.For] has passed, with the error of the last round;
//   - at the first round that finds a fault, with [ErrProofFailed] or
//     [ErrProgressWithoutRecords], because no later round can fix the fault;
//   - when ctx is done.
//
// With [WithService], each round is a comparison as by [Migration.Watch], and the plan may be nil. After the
// rollback window, Follow then has no end unless For is set. It writes back what the state topic loses meanwhile.
//
// A round does not wait for an open transaction on the source. A partition is no longer proven once the same
// offsets have stayed hidden for five minutes.
//
// Too many duplicates and a [Disruption] do not end Follow early. Each round reports them again.
// Nor does a rollback, after which the rounds judge the plan only as far as [Migration.Watch] does.
func (m *Migration) Follow(ctx context.Context, plan *offsetmap.Plan, o FollowOptions) (last *Proof, err error) {
	ctx, end := m.beginStep(ctx, "follow", plan)
	defer func() { end(err) }()
	w, done := m.newRounds(ctx, plan, o)
	defer done()
	length, err := w.followDuration(o)
	if err != nil {
		return nil, fmt.Errorf("follow: %w", err)
	}
	stores := func() []*statetopic.Store {
		return collect.Without([]*statetopic.Store{w.judge.Store}, func(s *statetopic.Store) bool { return s == nil })
	}
	var verdict error    // of the last proof
	var problem error    // of the last round, if that has compared nothing
	var journaled *Proof // the last proof in the journal
	every, ends := cmp.Or(o.Every, defaultEvery), time.Now().Add(cmp.Or(length, math.MaxInt64))
	w.o.Quiet = max(every, shortestRound)
	err = verify.Follow(ctx, every, length, nil, m.log, stores, func() error {
		w.o.Within = max(min(w.o.Quiet, time.Until(ends)), shortestRound)
		w.longestRound = min(longestRound, time.Until(ends))
		p, err := w.compare(ctx)
		problem = nil
		hasBegun := last != nil || w.wasIdle
		switch isFinal := !hasBegun || errors.Is(err, outcome.ErrNotInService) || errors.As(err, new(*RefusedError)); {
		case ctx.Err() != nil:
			return ctx.Err()
		case p == nil && (err == nil || isFinal):
			return err
		case p == nil:
			problem = prefixed("follow", err)
			m.log.WarnContext(ctx, "this round has compared nothing", "connector", m.connector, "error", err)
			return nil
		}
		before := last
		last, verdict = p, prefixed("follow", err)
		m.notifyProof(ctx, last)
		if before != journaled && history.IsSuccess(before.Outcome) && (!history.IsSuccess(last.Outcome) || last.Plan == "") {
			// This proof may be the one that is kept, for example after a rollback. An audit
			// accepts only proofs that the journal records.
			verdict = errors.Join(verdict, w.record(ctx, before, nil))
		}
		if journaled == nil || m.differsForJournal(journaled, last) || w.hasNewEpochs(last) {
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
		return nil
	})
	switch {
	case err == nil || errors.Is(err, errFault):
		err = cmp.Or(problem, verdict)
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

// newRounds returns the watcher for rounds. Call done afterwards.
func (m *Migration) newRounds(ctx context.Context, plan *offsetmap.Plan, o FollowOptions) (_ *watcher, done func()) {
	w, done := m.newWatcher(ctx, plan, WatchOptions{Within: cmp.Or(o.Every, defaultEvery), VisibleOnly: true, Shard: o.Shard, Window: o.Window, Checkpoint: o.Checkpoint})
	w.isRound, w.pace = true, cmp.Or(m.shared().Pace, proof.NewPace(o.BytesPerSecond))
	return w, done
}

// FollowOnce makes one round like those of [Migration.Follow], for a caller that follows many migrations
// in turn. It continues from o.Checkpoint, compares for o.Every, or longer if that was too short for any progress, and ends
// before an open transaction, as [WatchOptions.VisibleOnly] does. It ignores o.Shard and o.Round.
//
// The round replaces the proof in the file at path, and is recorded in the journal, only if it
// has found a fault or every record, and says something new. So neither changes while all is well.
//
// FollowOnce reads no records in these cases:
//
//   - A fault is known, which no round can disprove. With [WithService], the other partitions are still compared.
//   - The connector is not meant to copy for the plan now, for example after a rollback. The proof is nil.
//   - The rollback window has passed, o.For is zero, and no problem needs a comparison. The proof is nil.
//
// The error is not the verdict, which [Proof.Err] gives. It says why nothing was compared or saved.
//
// Deprecated: It only joins the packages of this module. Use Set.Watch of package workspace.
func (m *Migration) FollowOnce(ctx context.Context, plan *offsetmap.Plan, o FollowOptions, path string) (*Proof, error) {
	o.Shard = Shard{}
	w, done := m.newRounds(ctx, plan, o)
	defer done()
	w.omitsLag, w.longestRound = true, longestRound
	compare := w.verify
	switch {
	case m.hasStateTopic():
	case plan == nil:
		return nil, m.checkPlan(plan)
	case w.past.Plan(plan.Digest).ProofFailed:
		return ReadProof(path)
	case !isCopying(w.past, plan):
		return nil, w.past.Err
	default:
		compare = w.prove
	}
	if due, err := w.isDue(ctx, o.For); !due {
		return nil, err
	}
	p, verdict := compare(ctx)
	switch {
	case ctx.Err() != nil, plan != nil && errors.Is(verdict, outcome.ErrNotInService):
		return nil, ctx.Err()
	case p == nil:
		return nil, verdict
	case p.Plan == "":
		return p, nil
	case !isCopying(m.readJournal(ctx), plan): // another process has taken over meanwhile
		return nil, nil //nolint:nilnil // see above
	case !isFault(verdict) && !history.FoundEveryRecord(p.Outcome), m.isSaved(p, path) && !w.hasNewEpochs(p):
		return p, nil
	}
	if err := w.record(ctx, p, verdict); errors.Is(err, ErrNotJournaled) {
		return p, err
	}
	_, err := ReplaceProof(path, p)
	return p, err
}

// isDue reports whether a round should read records.
func (w *watcher) isDue(ctx context.Context, length time.Duration) (bool, error) {
	if length > 0 {
		return true, nil
	}
	r, err := w.judge.ReadRecord(ctx)
	if err != nil || r.RollbackUntil.IsZero() || w.m.now().Before(r.RollbackUntil) {
		return err == nil, err
	}
	now, err := judge.Health(ctx, w.judge)
	return err == nil && (now.Behind.Offsets > 0 || now.Problems.Has(judge.Unexplained, judge.OtherWriter, judge.Unsaved)), err
}

// isSaved reports whether the proof in a file says all that matters of a later round.
func (m *Migration) isSaved(p *Proof, path string) bool {
	saved, err := ReadProof(path)
	return err == nil && saved.ReachesEnd() && !m.differsForJournal(saved, p)
}

func isFault(verdict error) bool {
	return errors.Is(verdict, ErrProofFailed) || errors.Is(verdict, ErrProgressWithoutRecords)
}

// writerMemory is how long the rounds leave another producer in the journal, so that one that writes
// only now and then does not fill it. The state topic has the present state.
const writerMemory = time.Hour

// differsForJournal reports whether a later round changes what the journal must know.
func (m *Migration) differsForJournal(journaled, later *Proof) bool {
	known := journaled.Disruptions
	if m.hasStateTopic() && !later.Disruptions.Has(CauseOtherWriter) && later.CreatedAt.Sub(journaled.CreatedAt.Time) < writerMemory {
		known = collect.Without(known, func(d Disruption) bool { return d.Cause == CauseOtherWriter })
	}
	moreDuplicates := later.Outcome == history.OutcomeTooManyRepeated && journaled.Repeated != later.Repeated
	return moreDuplicates || journaled.Plan != later.Plan || journaled.Outcome != later.Outcome || len(journaled.Partitions) != len(later.Partitions) ||
		!slices.Equal(known.causes(), later.Disruptions.causes())
}

// errFault ends the rounds; the verdict says why.
var errFault = errors.New("a round found a fault")

// followDuration is how long to follow from now on. It is zero if there is no end.
func (w *watcher) followDuration(o FollowOptions) (time.Duration, error) {
	switch {
	case o.Every < 0:
		return 0, fmt.Errorf("rounds every %s: want a positive interval", o.Every)
	case o.For < 0:
		return 0, fmt.Errorf("for %s: want a duration above 0", o.For)
	case o.For > 0 || w.plan == nil:
		return o.For, nil
	}
	window, err := rollbackWindow(w.plan.Body.Attestations)
	if err != nil && w.m.hasStateTopic() {
		window = defaultRollbackWindow
	} else if err != nil {
		return 0, fmt.Errorf("%w: specify how long to keep comparing", err)
	}
	start := w.past.Plan(w.plan.Digest).Start
	if start == nil { // the first round reports this
		return 0, nil
	}
	left := start.At.Add(window).Sub(w.m.now())
	if left <= 0 && w.m.hasStateTopic() && o.Shard == (Shard{}) && isCopying(w.past, w.plan) {
		return 0, nil
	}
	if left <= 0 {
		return 0, fmt.Errorf("the rollback window of %s has passed since the start at %s: specify how long to keep comparing", window, start.At)
	}
	return left, nil
}

package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
)

// A follower watches migrations without an end. Its rounds only read the status. The proofs and the updates
// run in the background, so that what the rounds report is current however long those take.
type follower struct {
	set     Set
	open    func() ([]member, error)
	options WatchOptions
	every   time.Duration
	// changed begins a round at once, and remaining gives the rows of a round that has none. Both may be nil.
	changed   <-chan struct{}
	remaining func() []Result[*migration.Status]

	stores     session.Stores
	background sync.WaitGroup
	turnSlots  chan struct{}
	proofSlots chan struct{}
	busySlots  chan struct{}
	reporting  chan struct{} // has an element during a report
	pace       *proof.Pace
	earlier    []member // those of the last round that had any

	mu       sync.Mutex
	followed map[string]*followed // by name
	updating bool
	reported []Result[*migration.Status] // the rows of this round, once it has reported them
	latest   *sharedRound
}

// followed is what a follower remembers of one migration.
type followed struct {
	row    Result[*migration.Status] // of the last round
	inTurn bool
	// interrupt ends the present turn. It is nil unless all servers had answered when that turn began.
	interrupt context.CancelFunc
	// last is the result of the last turn. It counts only while the migration is in the run of which it was made.
	last   turnResult
	logged string
	upkeep upkeep
}

// runOf identifies the time in which a connector copies for one cutover. It is empty if the connector should not be copying.
func (m *followed) runOf(s *migration.Status) string {
	switch {
	case s == nil:
		return ""
	case s.Topics != nil:
		return "plan " + s.Plan
	case len(s.Down) > 0: // the failed requests are still counted
		return m.last.run
	default:
		return ""
	}
}

func newFollower(s Set, open func() ([]member, error), o WatchOptions) *follower {
	return &follower{
		set: s, open: open, options: o, every: cmp.Or(o.Follow.Every, time.Minute), followed: map[string]*followed{},
		turnSlots: make(chan struct{}, turnsAtOnce), proofSlots: make(chan struct{}, proofsAtOnce), busySlots: make(chan struct{}, busyAtOnce),
		pace: proof.NewPace(o.Follow.BytesPerSecond), latest: new(sharedRound), reporting: make(chan struct{}, 1),
	}
}

func (f *follower) run(ctx context.Context) error {
	defer f.stores.Close()
	defer func() { f.latest.Close() }()
	defer f.background.Wait()
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(f.options.Follow.For, math.MaxInt64))
	defer cancel()
	log := cmp.Or(f.set.Options.Logger, slog.New(slog.DiscardHandler))
	if err := verify.Follow(ctx, f.every, 0, f.changed, log, f.stores.All, func() error { return f.round(ctx) }); ctx.Err() == nil {
		return err
	}
	return nil
}

// round reads the status, begins the work that it calls for, and reports.
func (f *follower) round(ctx context.Context) error {
	members, err := f.open()
	if err != nil {
		return err
	}
	round := &sharedRound{OfSet: true, Stores: &f.stores}
	rows := f.set.statusOf(ctx, &round.Round, members, f.earlier)
	if len(rows) == 0 && f.remaining != nil {
		rows = f.remaining()
	}
	f.share(round)
	if len(sessionsOf(members)) > 0 {
		f.earlier = members
	}
	if ctx.Err() != nil {
		return nil //nolint:nilerr // that is the normal end
	}
	turnsDone := f.beginTurns(ctx, rows)
	if f.options.Apply {
		f.beginUpkeep(ctx, members, rows)
	}
	select { // a report is more useful with this round's proofs
	case <-turnsDone:
	case <-time.After(f.every / 4):
	case <-ctx.Done():
		return nil
	}
	f.mu.Lock()
	f.reported = collect.NonNil(rows)
	f.mu.Unlock()
	f.report()
	return nil
}

// openRow opens the migration of a row again. Its steps use the follower's state topic.
func (f *follower) openRow(row Result[*migration.Status], o Options) (*Workspace, error) {
	w, err := Open(row.Path, o)
	if err != nil {
		return nil, err
	}
	w.session().Shared.Store, err = f.stores.Of(w.session())
	return w, err
}

// report passes on the rows of this round, unless that still waits for its turns.
func (f *follower) report() {
	f.reporting <- struct{}{}
	defer func() { <-f.reporting }()
	if rounds := f.rounds(); rounds != nil && f.options.Rounds != nil {
		f.options.Rounds(rounds)
	}
}

// rounds adds the last turns and updates to the rows, and logs what has changed.
func (f *follower) rounds() []migration.Round {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.reported == nil {
		return nil
	}
	rounds := make([]migration.Round, len(f.reported))
	for i, row := range f.reported {
		m := f.followed[row.Name]
		r := migration.Round{Name: row.Name, Status: row.Value, UpdateErr: m.upkeep.err, Restarts: m.upkeep.restarts.attempts}
		if run := m.runOf(row.Value); run != "" && run == m.last.run {
			r.Proof, r.Offsets, r.OffsetsErr, r.Unreadable = m.last.proof, m.last.offsets, m.last.offsetsErr, m.last.err
			m.last.offsetsErr = nil // it is counted once
			m.last.isReported = true
		}
		if row.Value == nil || errors.Is(row.Err, migration.ErrNotKnown) {
			r.Unreadable = row.Err
		}
		rounds[i] = r

		problem := cmp.Or(r.Unreadable, row.Err)
		state := strconv.Itoa(migration.ExitStatus(problem)) // the counts and times in its text keep changing
		if problem == nil {
			state = fmt.Sprintf("stage %s, copying: %s", r.Status.Stage, r.Status.Copying)
		}
		switch log := f.set.optionsOf(row.Name).internal(); {
		case m.logged == state:
		case problem != nil:
			log.WarnOf(problem, row.Path)
		default:
			log.Notef("%s", state)
		}
		m.logged = state
	}
	return rounds
}

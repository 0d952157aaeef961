package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/outcome"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// proofsAtOnce bounds the memory of a watch, which then does not depend on the number of migrations.
	// A proof with a backlog holds about 50 MiB of fetched records.
	proofsAtOnce = 3
	// turnsAtOnce is higher, so that the migrations of a silent server wait for it together.
	turnsAtOnce = 32
	// shortestTurn is the least time that a round allows for a proof.
	shortestTurn = 5 * time.Second
	// turnOverhead is the time that a turn may need before and after it compares.
	turnOverhead = 30 * time.Second
)

// A follower watches migrations without an end. Its rounds only read the status. The proofs and the updates
// run in the background, so that what the rounds report is current however long those take.
type follower struct {
	set     Set
	open    func() ([]member, error)
	options WatchOptions
	every   time.Duration

	stores     session.Stores
	background sync.WaitGroup
	turnSlots  chan struct{}
	proofSlots chan struct{}
	earlier    []member // those of the last round that had any

	mu       sync.Mutex
	followed map[string]*followed // by name
	updating bool
}

// followed is what a follower remembers of one migration.
type followed struct {
	inTurn bool
	// last is the result of the last turn. It counts only while the migration is in the run of which it was made.
	last   turnResult
	logged string
	upkeep upkeep
}

// A turnResult is one reading of a connector's offsets, with one round of its proof.
type turnResult struct {
	run        string // see runOf
	proof      *migration.Proof
	offsets    map[offsetmap.TopicPartition]offsetmap.SourceOffset
	offsetsErr error
	err        error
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
		turnSlots: make(chan struct{}, turnsAtOnce), proofSlots: make(chan struct{}, proofsAtOnce),
	}
}

func (f *follower) run(ctx context.Context) error {
	defer f.stores.Close()
	defer f.background.Wait()
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(f.options.Follow.For, math.MaxInt64))
	defer cancel()
	log := cmp.Or(f.set.Options.Logger, slog.New(slog.DiscardHandler))
	if err := service.Follow(ctx, f.every, 0, log, f.stores.All, func() error { return f.round(ctx) }); ctx.Err() == nil {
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
	rows := f.set.statusOf(ctx, members, f.earlier, &f.stores)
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
	rounds := f.report(rows)
	if f.options.Rounds != nil {
		f.options.Rounds(rounds)
	}
	return nil
}

// beginTurns begins a turn for each connector that should be copying, unless its last one is still running.
// The channel is closed when those turns have ended.
func (f *follower) beginTurns(ctx context.Context, rows []Result[*migration.Status]) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	listed := map[string]bool{}
	var turns sync.WaitGroup
	for _, row := range rows {
		listed[row.Name] = true
		m := f.followed[row.Name]
		if m == nil {
			m = &followed{}
			f.followed[row.Name] = m
		}
		run := m.runOf(row.Value)
		if run == "" || m.inTurn {
			continue
		}
		m.inTurn = true
		turns.Go(func() {
			f.turnSlots <- struct{}{}
			defer func() { <-f.turnSlots }()
			result := f.takeTurn(ctx, row, run)
			f.mu.Lock()
			defer f.mu.Unlock()
			m.inTurn = false
			m.last = result
		})
	}
	maps.DeleteFunc(f.followed, func(name string, _ *followed) bool { return !listed[name] })
	done := make(chan struct{})
	f.background.Go(func() {
		turns.Wait()
		close(done)
	})
	return done
}

// openRow opens the migration of a row again. Its steps use the follower's state topic.
func (f *follower) openRow(row Result[*migration.Status], o Options) (*Workspace, error) {
	w, err := Open(row.Path, o)
	if err != nil {
		return nil, err
	}
	w.session().Store, err = f.stores.Of(w.session())
	return w, err
}

// takeTurn reads the stored offsets, and continues the proof.
func (f *follower) takeTurn(ctx context.Context, row Result[*migration.Status], run string) turnResult {
	t := turnResult{run: run}
	if ctx.Err() != nil {
		return t
	}
	w, err := f.openRow(row, f.set.quiet().Options)
	if err != nil {
		t.err = err
		return t
	}
	defer w.Close()
	brief, cancel := context.WithTimeout(restapi.WithoutRetries(ctx), session.FirstAnswer)
	defer cancel()
	s, plan, err := w.running(brief)
	if err != nil {
		t.err = err
		return t
	}
	t.offsets, t.offsetsErr = s.StoredOffsets(brief)
	if len(row.Value.Down) > 0 { // the proof would only wait, and keep the others waiting
		return t
	}

	f.proofSlots <- struct{}{}
	defer func() { <-f.proofSlots }()
	o := *f.options.Follow
	o.Every = max(shortestTurn, f.every/4)
	if f.options.Apply { // it compares after the rollback window too
		o.For = math.MaxInt64
	}
	ctx, cancel = context.WithTimeout(ctx, o.Every+turnOverhead)
	defer cancel()
	if plan != nil { // an earlier release may have left its progress there
		if o.Checkpoint, t.err = checkpointOf(s, plan, statedir.Checkpoint); t.err != nil {
			return t
		}
	}
	t.proof, t.err = s.Steps.FollowOnce(ctx, plan, o, s.PathOf(statedir.Proof))
	if errors.Is(t.err, outcome.ErrNotInService) { // a rollback has begun since the round
		t.err = nil
	}
	return t
}

// report adds the last turns and updates to the rows, and logs what has changed.
func (f *follower) report(rows []Result[*migration.Status]) []migration.Round {
	f.mu.Lock()
	defer f.mu.Unlock()
	rounds := make([]migration.Round, len(rows))
	for i, row := range rows {
		m := f.followed[row.Name]
		r := migration.Round{Name: row.Name, Status: row.Value, UpdateErr: m.upkeep.err, Restarts: m.upkeep.restarts.attempts}
		if run := m.runOf(row.Value); run != "" && run == m.last.run {
			r.Proof, r.Offsets, r.OffsetsErr, r.Unreadable = m.last.proof, m.last.offsets, m.last.offsetsErr, m.last.err
			m.last.offsetsErr = nil // it is counted once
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

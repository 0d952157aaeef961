package workspace

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file shares a follower's time among its connectors. Each has one turn in each round. A turn that uses
// all its time is followed by another at once, and those have slots of their own, so that neither kind waits for the other.

const (
	// proofsAtOnce and busyAtOnce bound the memory of a watch, which then does not depend on the number of migrations.
	// A proof with a backlog holds about 15 MiB of fetched records.
	proofsAtOnce, busyAtOnce = 6, 2
	// turnsAtOnce is higher, so that the migrations of a silent server wait for it together.
	turnsAtOnce = 32
	// shortestTurn is the least time that a turn allows for a proof.
	shortestTurn = 5 * time.Second
	// turnOverhead is the time that a turn may need before and after it compares.
	turnOverhead = 30 * time.Second
)

// A turnResult is one reading of a connector's offsets, with one round of its proof.
type turnResult struct {
	run        string // see runOf
	proof      *migration.Proof
	offsets    map[offsetmap.TopicPartition]offsetmap.SourceOffset
	offsetsErr error
	err        error
	isCutShort bool
	isReported bool
}

func (t turnResult) hasLoss() bool { return t.proof != nil && t.proof.Missing+t.proof.Altered > 0 }

// keepOtherWriter adds to the proof the other producer that the previous turn has found, unless that was reported.
// Only one turn sees the records of that producer as new, and several turns can end between two reports.
func (t turnResult) keepOtherWriter(previous turnResult) {
	if previous.isReported || previous.run != t.run || previous.proof == nil || t.proof == nil || t.proof.Disruptions.Has(migration.CauseOtherWriter) {
		return
	}
	for _, d := range previous.proof.Disruptions {
		if d.Cause == migration.CauseOtherWriter {
			t.proof.Disruptions = append(t.proof.Disruptions, d)
		}
	}
}

// A sharedRound lends its connections to the turns. Each round opens new ones, so that it uses a rotated secret.
type sharedRound struct {
	session.Round
	turns sync.WaitGroup
}

// share lets the later turns use a round, and closes the previous one after its turns.
func (f *follower) share(round *sharedRound) {
	f.mu.Lock()
	defer f.mu.Unlock()
	previous := f.latest
	f.latest = round
	f.background.Go(func() {
		previous.turns.Wait()
		previous.Close()
	})
}

// beginTurns begins a turn for each connector that should be copying, unless it still has one.
// The channel is closed when those turns have ended.
func (f *follower) beginTurns(ctx context.Context, rows []Result[*migration.Status]) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	earlier := f.followed
	f.followed, f.reported = make(map[string]*followed, len(rows)), nil
	var first sync.WaitGroup
	for _, row := range rows {
		m := cmp.Or(earlier[row.Name], new(followed))
		f.followed[row.Name], m.row = m, row
		if m.interrupt != nil && row.Value != nil && len(row.Value.Down) > 0 { // its retries would hold a slot for minutes
			m.interrupt()
		}
		if m.runOf(row.Value) == "" || m.inTurn {
			continue
		}
		m.inTurn = true
		first.Add(1)
		f.background.Go(func() {
			continues := f.awaitTurn(ctx, m, false)
			first.Done()
			for continues {
				continues = f.awaitTurn(ctx, m, true)
			}
			f.mu.Lock()
			defer f.mu.Unlock()
			m.inTurn = false
		})
	}
	done := make(chan struct{})
	f.background.Go(func() {
		first.Wait()
		close(done)
	})
	return done
}

// awaitTurn takes a turn once it has a slot, and reports whether another must follow. A busy
// connector that gets no slot gives up, so that it has its turn in the next round.
func (f *follower) awaitTurn(ctx context.Context, m *followed, isBusy bool) bool {
	slots := f.turnSlots
	var giveUp <-chan time.Time
	if isBusy {
		slots, giveUp = f.busySlots, time.After(f.every/2)
	}
	select {
	case slots <- struct{}{}:
	case <-giveUp:
		return false
	}
	defer func() { <-slots }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	f.mu.Lock()
	row, run, round := m.row, m.runOf(m.row.Value), f.latest
	isDue := run != "" && f.followed[row.Name] == m && ctx.Err() == nil
	if isDue && len(row.Value.Down) == 0 {
		m.interrupt = cancel
	}
	round.turns.Add(1)
	f.mu.Unlock()
	defer round.turns.Done()
	var result turnResult
	if isDue {
		result = f.takeTurn(ctx, &round.Round, row, isBusy)
	}
	if ctx.Err() != nil { // the status names the server that is down
		result.err = nil
	}
	f.mu.Lock()
	m.interrupt = nil
	isNewLoss := result.hasLoss() && !m.last.hasLoss()
	result.run = run
	result.keepOtherWriter(m.last)
	m.last = result
	f.mu.Unlock()
	if isNewLoss { // it does not wait for the next round
		f.report()
	}
	return result.isCutShort
}

// takeTurn reads the stored offsets, and continues the proof.
func (f *follower) takeTurn(ctx context.Context, round *session.Round, row Result[*migration.Status], isBusy bool) (t turnResult) {
	w, err := f.openRow(row, f.set.quiet().Options)
	if err != nil {
		t.err = err
		return t
	}
	defer w.Close()
	round.Lend(ctx, w.session())
	w.session().Shared.Pace = f.pace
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

	if !isBusy {
		f.proofSlots <- struct{}{}
		defer func() { <-f.proofSlots }()
	}
	o := *f.options.Follow
	o.Every = max(shortestTurn, f.every/4)
	if f.options.Apply { // it compares after the rollback window too
		o.For = math.MaxInt64
	}
	ctx, cancel = context.WithTimeout(ctx, o.Every<<verify.MostDoublings+turnOverhead)
	defer cancel()
	if plan != nil { // an earlier release may have left its progress there
		if o.Checkpoint, t.err = checkpointOf(s, plan, statedir.Checkpoint); t.err != nil {
			return t
		}
	}
	began := time.Now()
	t.proof, t.err = s.Steps.FollowOnce(ctx, plan, o, s.PathOf(statedir.Proof))
	t.isCutShort = t.proof != nil && time.Since(began) >= o.Every && !history.FoundEveryRecord(t.proof.Outcome)
	if errors.Is(t.err, outcome.ErrNotInService) { // a rollback has begun since the round
		t.err = nil
	}
	return t
}

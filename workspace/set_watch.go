package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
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
	// turnWindow is small, because each round reads the records of the window again.
	turnWindow = 1 << 12
)

// Watch calls [Workspace.Watch] for each migration that was started, and not rolled back since. The
// proof of any other migration is nil.
//
// With o.Follow, Watch instead makes rounds until ctx is done, and takes no lock. Each round reads the
// directory again, calls [Set.Status], continues each proof as [migration.Migration.FollowOnce] does, and
// passes what it found to o.Rounds. A migration's stage or problem is logged when it changes. A problem does not end Watch.
// There are no results, and the only error is that the directory cannot be listed. If Follow.For is
// set, Watch ends after that time, and also compares after a migration's rollback window.
// Follow.BytesPerSecond applies to each proof. The other fields of o are ignored.
func (s Set) Watch(ctx context.Context, o WatchOptions) ([]Result[*migration.Proof], error) {
	if o.Follow != nil {
		return nil, s.follow(ctx, *o.Follow, o.Rounds)
	}
	members, err := s.open()
	results := each(members, proofsAtOnce, func(w *Workspace) (*migration.Proof, error) {
		if past := session.History(w.Dir()); !past.Progress.Started {
			return nil, past.Err
		}
		return w.Watch(ctx, o)
	})
	return results, cmp.Or(err, failure(results))
}

func (s Set) follow(ctx context.Context, o migration.FollowOptions, report func([]migration.Round)) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(o.For, math.MaxInt64))
	defer cancel()
	every := cmp.Or(o.Every, time.Minute)
	o.Every = max(shortestTurn, every/4)
	o.Window = turnWindow
	proofs := make(chan struct{}, proofsAtOnce)
	logged := map[string]string{}
	for ctx.Err() == nil {
		due := time.Now().Add(every)
		rows, err := s.Status(ctx)
		if rows == nil {
			return err
		}
		rounds := make([]migration.Round, len(rows))
		parallel.Each(len(rows), turnsAtOnce, func(i int) {
			rounds[i] = migration.Round{Name: rows[i].Name, Status: rows[i].Value}
			rounds[i].Unreadable = s.turn(ctx, rows[i], o, proofs, &rounds[i])
		})
		if ctx.Err() != nil {
			break
		}
		for i, r := range rounds {
			problem, log := cmp.Or(r.Unreadable, rows[i].Err), s.optionsOf(r.Name).internal()
			state := strconv.Itoa(migration.ExitStatus(problem)) // the counts and times in its text keep changing
			if problem == nil {
				state = fmt.Sprintf("stage %s, copying: %s", r.Status.Stage, r.Status.Copying)
			}
			switch {
			case logged[r.Name] == state:
			case problem != nil:
				log.Warnf("%v", problem)
			default:
				log.Notef("%s", state)
			}
			logged[r.Name] = state
		}
		if report != nil {
			report(rounds)
		}
		_ = ctxtime.Sleep(ctx, time.Until(due)) // the loop checks ctx
	}
	return nil
}

// turn adds the stored offsets and a proof to r. The channel has an element for each running proof.
func (s Set) turn(ctx context.Context, row Result[*migration.Status], o migration.FollowOptions, proofs chan struct{}, r *migration.Round) error {
	switch {
	case row.Value == nil, row.Value.Topics == nil && errors.Is(row.Err, migration.ErrNotKnown):
		return row.Err
	case row.Value.Topics == nil: // the connector should not be copying
		return nil
	}
	s.Options.Logger = nil // the clients would repeat their warnings in each round
	w, err := Open(row.Path, s.Options)
	if err != nil {
		return err
	}
	defer w.Close()
	brief, cancel := context.WithTimeout(restapi.WithoutRetries(ctx), session.FirstAnswer)
	defer cancel()
	m, plan, err := w.planned(brief)
	if err != nil {
		return err
	}
	offsets, err := m.StoredOffsets(brief, plan)
	r.Offsets, r.OffsetsErr = offsets.Stored, err
	if len(row.Value.Down) > 0 { // the proof would only wait, and keep the others waiting
		return row.Err
	}
	proofs <- struct{}{}
	defer func() { <-proofs }()
	ctx, cancel = context.WithTimeout(ctx, o.Every+turnOverhead)
	defer cancel()
	if o.Checkpoint, err = checkpointOf(m, plan, statedir.Checkpoint); err == nil {
		r.Proof, err = m.Steps.FollowOnce(ctx, plan, o, m.PathOf(statedir.Proof))
	}
	if r.Proof != nil && r.Proof.Outcome == "failed" {
		_ = os.Remove(m.PathOf(statedir.Checkpoint)) // it would repeat the fault after a repair; it may be gone already
	}
	return err
}

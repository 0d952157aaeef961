package workspace

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/service/update"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/lock"
)

// This file applies the changes of the files, and restarts failed tasks, for a follower with [WatchOptions.Apply].

const (
	// longestBackOff is the longest time between two attempts, in rounds.
	longestBackOff = 32
	// recoveredAfter is how many rounds the tasks must run before a failure counts as a new one.
	recoveredAfter = 10
)

// A backOff doubles the number of rounds between two attempts. Each restart of a task duplicates its uncommitted records.
type backOff struct {
	attempts int
	wait     int // rounds until the next one
}

func (b *backOff) attempted() {
	b.wait = min(1<<min(b.attempts, 10), longestBackOff)
	b.attempts++
}

// isDue counts a round, and reports whether an attempt may be made in it.
func (b *backOff) isDue() bool {
	b.wait = max(0, b.wait-1)
	return b.wait == 0
}

// upkeep is what a follower remembers of its attempts on one connector.
type upkeep struct {
	updates, restarts backOff
	files             fileHashes // what the files said at the last update
	inForceSince      time.Time  // when the connector was first seen to match those files, or last updated to them
	healthy           int        // rounds since a task was last FAILED
	err               error
}

// A chore is one attempt.
type chore struct {
	row             Result[*migration.Status]
	update, restart bool
	inForceSince    time.Time
}

// beginUpkeep begins the attempts that are due, unless those of an earlier round are still running.
func (f *follower) beginUpkeep(ctx context.Context, members []member, rows []Result[*migration.Status]) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.updating {
		return
	}
	var chores []chore
	for i, m := range members {
		if row := rows[i]; row.Value != nil && len(row.Value.Down) == 0 {
			c := f.followed[row.Name].upkeep.plan(row, m.Value.hashOfFiles())
			if c.update || c.restart {
				chores = append(chores, c)
			}
		}
	}
	// A restart ends an outage, so it does not wait for the others' updates.
	slices.SortStableFunc(chores, func(a, b chore) int { return rank(b.restart) - rank(a.restart) })
	f.updating = true
	f.background.Go(func() {
		for _, c := range chores {
			// The same mistake may be in the other files, so the others wait for the next round.
			if failed := f.do(ctx, c); failed || ctx.Err() != nil {
				break
			}
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		f.updating = false
	})
}

func rank(first bool) int {
	if first {
		return 1
	}
	return 0
}

// fileHashes change with anything in the files that an update depends on. They cover secrets, and never leave the process.
type fileHashes struct{ connector, others string }

func (w *Workspace) hashOfFiles() fileHashes {
	s := w.session()
	return fileHashes{
		connector: statedir.Hash(slices.Concat(encoded(map[string]string(s.Config)), []byte(s.Connector.State))),
		others:    statedir.Hash(slices.Concat(encoded(s.Accept), encoded(s.Connect.URLs), []byte(s.Connector.Start))),
	}
}

// plan returns what is due for a connector in this round.
func (u *upkeep) plan(row Result[*migration.Status], files fileHashes) chore {
	s := row.Value
	if u.files.connector != files.connector {
		u.inForceSince = time.Time{}
	}
	if !s.UpdatePending && s.Topics != nil {
		u.inForceSince = cmp.Or(u.inForceSince, time.Now())
	}
	if u.files != files {
		u.err = nil
	}
	if u.files != files || !s.UpdatePending {
		u.updates = backOff{}
		u.files = files
	}
	if u.healthy++; s.NeedsRestart {
		u.healthy = 0
	}
	if u.healthy >= recoveredAfter {
		u.restarts = backOff{}
	}
	if !s.UpdatePending && !s.NeedsRestart {
		u.err = nil
	}
	updateIsDue, restartIsDue := u.updates.isDue(), u.restarts.isDue()
	return chore{row: row, update: s.UpdatePending && updateIsDue, restart: s.NeedsRestart && restartIsDue, inForceSince: u.inForceSince}
}

// do makes an attempt, and reports whether it has changed the connector without success.
func (f *follower) do(ctx context.Context, c chore) (failed bool) {
	log := f.set.optionsOf(c.row.Name).internal()
	var updateErr, restartErr error
	applied := false
	if c.update {
		var u *migration.Update
		u, updateErr = f.update(ctx, c, migration.UpdateOptions{Unattended: true})
		if applied = updateErr == nil && u.State == migration.UpdateApplied; applied {
			log.Notef("updated: %s", describe(u))
		}
	}
	restarts := c.restart && !applied // an update restarts them too
	if restarts {
		log.Notef("restarting what has failed")
		_, restartErr = f.update(ctx, c, migration.UpdateOptions{Unattended: true, OnlyRestart: true})
	}
	err := errors.Join(updateErr, restartErr)
	if ctx.Err() != nil {
		return false
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	m := f.followed[c.row.Name]
	if m == nil { // its files were removed meanwhile
		return false
	}
	u := &m.upkeep
	if err != nil && (u.err == nil || u.err.Error() != err.Error()) {
		log.WarnOf(err, c.row.Path)
	}
	u.err = err
	if applied {
		u.inForceSince = time.Now()
	}
	if mustWait := errors.Is(err, update.ErrPaused) || errors.Is(err, lock.ErrLocked); mustWait {
		return false
	}
	if c.update {
		u.updates.attempted()
	}
	if restarts {
		u.restarts.attempted()
	}
	return errors.Is(updateErr, migration.ErrNoProgress) || errors.Is(updateErr, migration.ErrOutcomeUnknown)
}

// updateGrace is how long an update may continue after the watch was told to end, so that it can restore the old config.
const updateGrace = 20 * time.Second

func (f *follower) update(ctx context.Context, c chore, o migration.UpdateOptions) (*migration.Update, error) {
	work, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		_ = ctxtime.Sleep(work, updateGrace) // the update may end first
		cancel()
	})()
	w, err := f.openRow(c.row, f.set.optionsOf(c.row.Name))
	if err != nil {
		return nil, err
	}
	defer w.Close()
	w.session().Shared.InForceSince = c.inForceSince
	return w.UpdateWith(work, o)
}

// describe names what an update has changed.
func describe(u *migration.Update) string {
	what := slices.Clone(u.Actions)
	for _, c := range u.Changes {
		what = append(what, c.Key)
	}
	if len(what) == 0 {
		return "recorded that the connector is as its files say"
	}
	return strings.Join(what, ", ")
}

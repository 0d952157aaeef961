package workspace

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration/lock"
)

// Await lets separate processes, such as Kubernetes Jobs, work on the migrations of one directory in turn. Otherwise
// one cutover would cause a rebalance during the checks of another. Await returns when no other caller has the turn,
// and no other method is changing the directory.
// Call release to end the turn. The end of the process ends it too.
//
// If stopsJob is true, Await also waits while nothing copies the topics of a migration that is not in [Set.Only],
// so that one cause does not halt many jobs.
//
// A migration that is paused itself waits only for callers with the same Set.Only, because any wait extends its pause.
func (s Set) Await(ctx context.Context, stopsJob bool) (release func(), err error) {
	for reported := ""; ; {
		reason := "another migration of the directory is being checked, cut over or updated"
		release, err = s.takeTurn(ctx)
		if err == nil {
			paused, isOwn := s.paused()
			if paused == "" || isOwn || !stopsJob {
				return release, nil
			}
			release()
			reason = "nothing copies the topics of migration " + paused + ", and no other job is stopped until something does. Its status gives the next step"
		} else if !errors.Is(err, lock.ErrLocked) {
			return nil, err
		}
		if reason != reported {
			s.Options.internal().Notef("waiting, because %s", reason)
			reported = reason
		}
		if err := ctxtime.Sleep(ctx, time.Second); err != nil {
			return nil, err
		}
	}
}

// takeTurn takes the lock of [Set.Only], and that of the directory. A paused migration can do without the second.
func (s Set) takeTurn(ctx context.Context) (release func(), _ error) {
	if err := statedir.Create(s.stateDir()); err != nil {
		return nil, err
	}
	dir := filepath.Join(s.stateDir(), "turn")
	releaseOwn, err := statedir.TakeLock(ctx, filepath.Join(dir, statedir.Hash(encoded(s.Only))), "", program.User())
	if err != nil {
		return nil, err
	}
	releaseAll, err := s.takeTurnOfAll(ctx, dir)
	if err == nil {
		return func() {
			releaseAll()
			releaseOwn()
		}, nil
	}
	if _, isOwn := s.paused(); isOwn {
		return releaseOwn, nil
	}
	releaseOwn()
	return nil, err
}

// takeTurnOfAll fails while another caller has the turn, or holds the lock of the set. It does not keep that
// lock, because the caller's next method takes it.
func (s Set) takeTurnOfAll(ctx context.Context, dir string) (release func(), _ error) {
	release, err := statedir.TakeLock(ctx, dir, "", program.User())
	if err != nil {
		return nil, err
	}
	unlock, err := s.lock(ctx)
	if err != nil {
		release()
		return nil, err
	}
	unlock()
	return release, nil
}

// paused returns a migration whose topics nothing copies, or "". It prefers one of [Set.Only].
func (s Set) paused() (name string, isOwn bool) {
	entries, _ := os.ReadDir(s.Dir) // the lock has just been taken in it
	for _, entry := range entries {
		paused := false
		// The file need not be valid, because it may refer to files that only its own process has.
		_, _ = config.Read(s.locate(entry.Name()).Path, func(m *config.Migration) { paused = !session.History(m.State.Dir).IdleSince.IsZero() })
		if paused && slices.Contains(s.Only, entry.Name()) {
			return entry.Name(), true
		} else if paused {
			name = entry.Name()
		}
	}
	return name, false
}

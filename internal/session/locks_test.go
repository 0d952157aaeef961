package session

import (
	"log/slog"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
)

// onWrite is a log destination that calls a function.
type onWrite func()

func (f onWrite) Write(p []byte) (int, error) {
	f()
	return len(p), nil
}

func TestSession_AwaitLocks_WaitsForTheHolderAndKeepsNoLock(t *testing.T) {
	t.Parallel()
	m := &config.Migration{State: config.StateSection{Dir: t.TempDir()}}
	release, err := statedir.TakeLock(t.Context(), m.State.Dir, "copy", program.User())
	if err != nil {
		t.Fatal(err)
	}
	// The lock is released only once the session has said that it waits.
	New(m, Options{Logger: slog.New(slog.NewTextHandler(onWrite(release), nil))}).AwaitLocks(t.Context())
	if release, err = statedir.TakeLock(t.Context(), m.State.Dir, "copy", program.User()); err != nil {
		t.Fatalf("the lock is still taken: %v", err)
	}
	release()
}

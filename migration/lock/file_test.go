package lock_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// owner is the holder of a lock in these tests.
func owner(by string) lock.Owner {
	index := 2
	return lock.Owner{
		Connector: "mm2", By: by, Host: "node-7", Since: offsetmap.At(time.Date(2026, 10, 15, 8, 0, 0, 0, time.UTC)),
		Job: &journal.JobIdentity{Namespace: "kafka", Name: "start", Pod: "start-x", Index: &index},
	}
}

func fileLock(t *testing.T) (*lock.File, string) {
	t.Helper()
	if !localfs.Locks {
		t.Skip("no file locks on this system")
	}
	path := filepath.Join(t.TempDir(), "state", "lock")
	return lock.NewFile(path), path
}

func TestFileLockHasOneHolderAndNamesIt(t *testing.T) {
	l, path := fileLock(t)
	held, err := l.Acquire(t.Context(), owner("li"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = lock.NewFile(path).Acquire(t.Context(), owner("mo"))
	locked, ok := errors.AsType[*lock.LockedError](err)
	want := "li on node-7, Job kafka/start, pod start-x, index 2, for connector mm2, since 2026-10-15T08:00:00Z"
	if !ok || !errors.Is(err, lock.ErrLocked) || locked.Lock != path || locked.Holder != want || migration.ExitStatus(err) != migration.ExitDrift {
		t.Errorf("%v", err)
	}
	if err := held.Check(t.Context()); err != nil {
		t.Error(err)
	}
	if err := held.Release(); err != nil {
		t.Error(err)
	}
	again, err := l.Acquire(t.Context(), owner("mo"))
	if err != nil {
		t.Fatal(err)
	}
	defer again.Release()
	text, err := os.ReadFile(path)
	if err != nil || strings.Contains(string(text), "li") || !strings.Contains(string(text), `"by":"mo"`) {
		t.Errorf("%q, %v", text, err)
	}
}

func TestFileLockIsLostWhenItsFileIsRemoved(t *testing.T) {
	l, path := fileLock(t)
	held, err := l.Acquire(t.Context(), owner("li"))
	if err != nil {
		t.Fatal(err)
	}
	defer held.Release()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if err := held.Check(t.Context()); !errors.Is(err, lock.ErrLost) {
		t.Errorf("%v", err)
	}
	other, err := l.Acquire(t.Context(), owner("mo"))
	if err != nil {
		t.Fatal(err)
	}
	defer other.Release()
	if err := held.Check(t.Context()); !errors.Is(err, lock.ErrLost) {
		t.Errorf("another holds it: %v", err)
	}
}

func TestFileLockInAnImpossiblePlaceIsAnError(t *testing.T) {
	if !localfs.Locks {
		t.Skip("no file locks on this system")
	}
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "lock"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{filepath.Join(dir, "lock"), "/dev/null/lock"} {
		if _, err := lock.NewFile(path).Acquire(t.Context(), owner("li")); err == nil || errors.Is(err, lock.ErrLocked) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

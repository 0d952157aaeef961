package lock

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
)

// File is a [Locker] for processes that share a directory. It uses a file lock (flock),
// which is released whenever the holding process ends. Acquire returns an error if the
// system or file system has no such locks.
type File struct{ path string }

// NewFile returns a lock on the file at path. Acquire creates the file if necessary, and
// Release leaves it empty.
func NewFile(path string) *File { return &File{path} }

// Acquire takes the lock and writes the owner to the file. It returns a [*LockedError] if
// another process holds the lock.
func (l *File) Acquire(_ context.Context, owner Owner) (Handle, error) {
	if err := os.MkdirAll(filepath.Dir(l.path), 0o700); err != nil {
		return nil, fmt.Errorf("lock: %w", err)
	}
	f, err := os.OpenFile(l.path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock: %w", err)
	}
	h := heldFile{f}
	if err := h.acquire(owner); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return h, nil
}

type heldFile struct {
	*os.File
}

func (h heldFile) acquire(owner Owner) error {
	ok, err := localfs.TryLock(h.File)
	if err != nil {
		return fmt.Errorf("lock: %w", err)
	}
	if !ok {
		var holder Owner
		_ = json.NewDecoder(io.LimitReader(h, 1<<16)).Decode(&holder) // the holder may not have written its name yet
		return &LockedError{Lock: h.Name(), Holder: holder.String()}
	}
	if err := errors.Join(h.Truncate(0), json.NewEncoder(h).Encode(owner)); err != nil {
		return fmt.Errorf("lock: %w", err)
	}
	return nil
}

// Check returns ErrLost if the file was removed or replaced, because another process can
// then lock a new one.
func (h heldFile) Check(context.Context) error {
	ours, err := h.Stat()
	now, pathErr := os.Stat(h.Name())
	if err := errors.Join(err, pathErr); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("lock: %w", err)
	}
	if !os.SameFile(ours, now) {
		return fmt.Errorf("%w: %s was removed or replaced", ErrLost, h.Name())
	}
	return nil
}

// Release empties the file and releases the lock.
func (h heldFile) Release() error {
	return errors.Join(h.Truncate(0), h.Close())
}

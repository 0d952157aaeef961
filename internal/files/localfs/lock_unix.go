//go:build unix

package localfs

import (
	"errors"
	"os"
	"syscall"
)

// Locks says that TryLock can lock files on this system.
const Locks = true

// TryLock takes an exclusive lock (flock) on an open file. The lock is released when the
// file is closed or the process ends. TryLock reports false if another open file, in any
// process, holds the lock. It fails if the file system does not support locks.
func TryLock(f *os.File) (bool, error) {
	for {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		switch {
		case err == nil:
			return true, nil
		case errors.Is(err, syscall.EWOULDBLOCK):
			return false, nil
		case !errors.Is(err, syscall.EINTR):
			return false, &os.PathError{Op: "flock", Path: f.Name(), Err: err}
		}
	}
}

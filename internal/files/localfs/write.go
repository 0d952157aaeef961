package localfs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// WriteFile replaces the file at path atomically and durably, with mode 0600.
func WriteFile(path string, data []byte) error {
	return Replace(path, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// Replace is like [WriteFile], for content that is streamed. If write fails, the old file stays.
func Replace(path string, write func(io.Writer) error) (err error) {
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("write %s: %w", path, errors.Join(err, f.Close(), os.Remove(f.Name())))
		}
	}()
	if err := write(f); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	userfile.MarkOwn(path)
	return SyncDir(filepath.Dir(path))
}

// Copy is like [WriteFile], with the content of another file, which it does not hold in memory.
func Copy(path, from string) error {
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // it was only read
	return Replace(path, func(w io.Writer) error {
		_, err := io.Copy(w, f)
		return err
	})
}

// SyncDir makes new entries in a directory durable. It does nothing on Windows, which does
// not allow flushing a directory that was opened for reading.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

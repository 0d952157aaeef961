// Package userfile reads the files that people write, as their editors save them and as
// Kafka's tools read them. Every read has a size limit. Errors name the line and the cause,
// and never quote a line, which may hold a secret.
package userfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// ErrTooLarge is wrapped by the error for input that exceeds its [Limit].
var ErrTooLarge = errors.New("too large")

// A Limit is the largest accepted size of one kind of input.
type Limit struct {
	What  string // with its article, such as "a properties file"
	Bytes int64
}

// String returns the size, such as "16 MiB".
func (l Limit) String() string {
	n, units := l.Bytes, []string{"bytes", "KiB", "MiB", "GiB"}
	for n >= 1024 && n%1024 == 0 && len(units) > 1 {
		n /= 1024
		units = units[1:]
	}
	return fmt.Sprintf("%d %s", n, units[0])
}

// Check returns an error that wraps [ErrTooLarge] if size exceeds the limit.
func (l Limit) Check(size int64) error {
	if size <= l.Bytes {
		return nil
	}
	return fmt.Errorf("%w: the limit for %s is %s", ErrTooLarge, l.What, l)
}

// Read is like [os.ReadFile], but refuses a file that exceeds the limit before reading it.
// It reads a pipe or a device up to the limit. Errors are of type [*fs.PathError].
func Read(path string, l Limit) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // it was only read
	data, err := ReadAll(f, l)
	if errors.Is(err, ErrTooLarge) {
		err = &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return data, err
}

// ReadAll is like [io.ReadAll], but fails with [ErrTooLarge] beyond the limit. If r is a
// regular [fs.File], its size is checked first.
func ReadAll(r io.Reader, l Limit) ([]byte, error) {
	size := Size(r)
	if err := l.Check(size); err != nil {
		return nil, err
	}
	var data bytes.Buffer
	data.Grow(int(size) + bytes.MinRead)
	n, err := data.ReadFrom(io.LimitReader(r, l.Bytes+1))
	if err == nil {
		err = l.Check(n)
	}
	if err != nil {
		return nil, err
	}
	return data.Bytes(), nil
}

// Size returns the size of r if it is a regular [fs.File], and 0 otherwise.
func Size(r io.Reader) int64 {
	if f, ok := r.(fs.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return max(info.Size(), 0)
		}
	}
	return 0
}

package journal

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// ErrAltered is returned when lines of a journal were altered, removed or inserted after
// they were written.
var ErrAltered = errors.New("the journal was altered")

// errUTF16 keeps a journal in UTF-16 from being read as truncated lines, and so as empty.
var errUTF16 = errors.New("the file was converted to UTF-16: save it as UTF-8")

// File is a [Journal] stored in one file with mode 0600. Each entry is one line of JSON,
// and is synced to disk. Each line has a digest of all preceding lines, so the next line
// reveals an altered or removed one. The digests cannot reveal that the last lines were
// removed, or that the whole file was rewritten. They ignore a byte order mark and CRLF line
// ends, which git or an editor may add.
//
// Several processes may append to one file. Each holds the file lock (flock) while it
// appends, on systems that have such locks.
type File struct {
	path string
	mu   sync.Mutex
}

// NewFile returns the journal at path. The first [File.Append] creates the file and its
// directory.
func NewFile(path string) *File { return &File{path: path} }

// lockWait limits the wait for another process that is appending. An append takes
// milliseconds, unless that process was suspended.
const lockWait = 30 * time.Second

// Append writes one line and syncs it. If a crash truncated the last line, the new entry
// starts on a new line and has [Entry.AfterTorn] set.
func (j *File) Append(ctx context.Context, e Entry) (err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if err := os.MkdirAll(filepath.Dir(j.path), 0o700); err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	f, err := os.OpenFile(j.path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }() // also releases the lock
	if localfs.Locks {
		if err := lockFile(ctx, f, lockWait); err != nil {
			return fmt.Errorf("journal %s: %w", j.path, err)
		}
	}
	before, err := userfile.Read(j.path, userfile.StateFile)
	if err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	if userfile.IsUTF16(before) {
		return fmt.Errorf("journal %s: %w", j.path, errUTF16)
	}
	var line []byte
	e.AfterTorn = len(userfile.AsWritten(before)) > 0 && before[len(before)-1] != '\n'
	if e.AfterTorn {
		line, before = append(line, '\n'), append(before, '\n')
	}
	written := sha256.New()
	for stored := range bytes.Lines(before) {
		written.Write(userfile.AsWritten(stored))
	}
	e.Prev = digest(written)
	text, err := json.Marshal(e)
	if err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	line = append(append(line, text...), '\n')
	if _, err := f.Write(line); err != nil {
		return fmt.Errorf("journal %s: %w", j.path, err)
	}
	if err := f.Sync(); err != nil {
		return fmt.Errorf("journal %s: %w", j.path, err)
	}
	if len(before) == 0 {
		return localfs.SyncDir(filepath.Dir(j.path))
	}
	return nil
}

// lockFile waits for the lock of an open file.
func lockFile(ctx context.Context, f *os.File, timeout time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("another process has held the file lock for %s", timeout))
	defer cancel()
	for {
		if ok, err := localfs.TryLock(f); ok || err != nil {
			return err
		}
		if err := ctxtime.Sleep(ctx, 5*time.Millisecond); err != nil {
			return context.Cause(ctx)
		}
	}
}

// Read returns the entries.
//
// It skips a line that a crash or a full disk truncated, if that line is the last or the
// next entry has [Entry.AfterTorn] set. The Append of such a line never succeeded. So an
// operation that the line would have begun was never sent, and an operation that it would
// have ended still counts as begun.
//
// Read returns an error with the line number for any other line that cannot be parsed, and
// [ErrAltered] if a digest does not match. Lines before the first line with a digest are
// accepted as they are.
func (j *File) Read(context.Context) ([]Entry, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	raw, err := userfile.Read(j.path, userfile.StateFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}
	entries, err := Parse(raw)
	if err != nil {
		return nil, fmt.Errorf("journal %s: %w", j.path, err)
	}
	return entries, nil
}

// Parse parses the contents of a [File], with the same rules and errors as [File.Read].
func Parse(raw []byte) ([]Entry, error) {
	if userfile.IsUTF16(raw) {
		return nil, errUTF16
	}
	var entries []Entry
	var torn error // the first of unreadable lines, which must be the last or be explained by the next entry
	held := chain{written: sha256.New(), stored: sha256.New()}
	n := 0
	for stored := range bytes.Lines(raw) {
		n++
		line := userfile.AsWritten(stored)
		var e Entry
		d := json.NewDecoder(bytes.NewReader(line))
		d.DisallowUnknownFields()
		bad := d.Decode(&e)
		if bad == nil && d.More() {
			bad = errors.New("more than one entry on a line")
		}
		switch {
		case torn != nil && bad == nil && !e.AfterTorn:
			return nil, torn
		case bad != nil && torn == nil: // a full disk can truncate several lines in a row
			torn = fmt.Errorf("line %d: %w", n, bad)
		case bad != nil:
		default:
			torn = nil
			if err := held.verify(n, e.Prev); err != nil {
				return nil, err
			}
			entries = append(entries, e)
		}
		held.written.Write(line)
		held.stored.Write(stored)
	}
	if torn != nil && raw[len(raw)-1] == '\n' {
		return nil, torn
	}
	return entries, nil
}

// chain checks each line's digest of the preceding lines.
type chain struct {
	written  hash.Hash // of the lines as they were written
	stored   hash.Hash // of the lines as they are now; the first release appended that digest to a converted file
	verified int       // the last line with a correct digest; all lines before it are verified
}

func digest(h hash.Hash) string { return "sha256:" + hex.EncodeToString(h.Sum(nil)) }

func (c *chain) verify(n int, prev string) error {
	switch {
	case prev == "" && c.verified == 0: // written by a version without digests
		return nil
	case prev == "":
		return fmt.Errorf("%w: line %d has no digest of the preceding lines, but line %d has one", ErrAltered, n, c.verified)
	case prev != digest(c.written) && prev != digest(c.stored):
		what := "an earlier line was altered, removed or inserted"
		if c.verified > 0 {
			what = fmt.Sprintf("line %d was altered, or a line after it was altered, removed or inserted", c.verified)
		}
		return fmt.Errorf("%w: the digest in line %d does not match the preceding lines: %s; restore the file from a copy", ErrAltered, n, what)
	}
	c.verified = n
	return nil
}

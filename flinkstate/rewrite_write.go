package flinkstate

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// Rewritten is a savepoint that [PreparedRewrite.WriteDir] has written.
type Rewritten struct {
	// Location is the absolute path of the new directory.
	Location string `json:"location"`
	// Changes lists the change to each split of the source, sorted by partition.
	Changes []SplitChange `json:"changes"`
	// Files lists all files, including _metadata, sorted by name.
	Files []File `json:"files"`
}

// WriteDir writes the savepoint into the local directory named by the argument "to". That
// directory must not exist and must be outside any savepoint. It writes a temporary
// directory next to it, syncs and verifies the files, and then renames the directory. After an
// error, nothing is left. A killed process may leave the temporary directory, whose name begins
// with a dot and ends with ".partial". It is safe to delete.
//
// Restore Flink from the new directory or from a copy of it. The directory is
// self-contained, and the old savepoint is not changed.
func (p *PreparedRewrite) WriteDir(ctx context.Context, to string) (_ *Rewritten, err error) {
	defer func() { err = escapeError(err) }()
	to, err = localPath(to)
	if err != nil {
		return nil, err
	}
	to = fullPath(to)
	if _, err := os.Lstat(to); err == nil {
		return nil, fmt.Errorf("%s: %w: choose a new directory for the savepoint", escape.Name(to), fs.ErrExist)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if !utf8.ValidString(to) {
		return nil, fmt.Errorf("the path %q is not valid UTF-8, so a plan cannot store it", to)
	}
	parent := filepath.Dir(to)
	if err := p.outside(parent); err != nil {
		return nil, err
	}
	temp, err := os.MkdirTemp(parent, "."+filepath.Base(to)+"-*.partial")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temp) //nolint:errcheck // it is not there any more, or what failed before says more
	// Flink usually runs as a different user.
	if err := os.Chmod(temp, 0o755); err != nil { //nolint:gosec // as Flink makes it
		return nil, err
	}
	if err := p.reopen(func(s *store, _ string) error { return p.copy(ctx, s, temp) }); err != nil {
		return nil, err
	}
	files, err := p.compare(ReadDir(temp, WithSinkFiles(), WithMaxFileSize(p.maxBytes)))
	if err != nil {
		return nil, fmt.Errorf("the new savepoint failed verification and was deleted: %w", err)
	}
	if err := os.Rename(temp, to); err != nil {
		return nil, err
	}
	if err := localfs.SyncDir(parent); err != nil {
		return nil, errors.Join(err, os.RemoveAll(to))
	}
	return &Rewritten{Location: to, Changes: p.Changes(), Files: files}, nil
}

// outside refuses a directory inside a savepoint. Writing there would change the old savepoint, and
// deleting the old one would delete both.
func (p *PreparedRewrite) outside(parent string) error {
	dir, err := filepath.EvalSymlinks(parent)
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, filepath.Base(p.snapshot.Location))); err == nil {
			return fmt.Errorf("%s is inside the old savepoint or another one, %s, which must not be changed: choose a directory outside it",
				escape.Name(parent), escape.Name(dir))
		}
	}
	return err
}

// copy writes all files, the metadata last.
func (p *PreparedRewrite) copy(ctx context.Context, s *store, dir string) error {
	hashes := map[string]string{}
	for _, f := range p.snapshot.Files {
		hashes[f.Name] = f.SHA256
	}
	for _, f := range append(slices.Clip(p.files), copiedFile{name: metadataName, content: p.metadata}) {
		name := filepath.Join(dir, filepath.FromSlash(f.name))
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil { //nolint:gosec // as Flink makes it
			return err
		}
		out, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644) //nolint:gosec // Flink reads it
		if err != nil {
			return err
		}
		if err := errors.Join(s.writeContent(ctx, out, f, hashes[f.stream.path]), out.Sync(), out.Close(), localfs.SyncDir(filepath.Dir(name))); err != nil {
			return err
		}
	}
	return nil
}

// writeContent writes what a file of the new savepoint holds. known is the hash that the old file
// had when the savepoint was read, or "".
func (s *store) writeContent(ctx context.Context, out io.Writer, f copiedFile, known string) error {
	if f.content != nil {
		_, err := out.Write(f.content)
		return err
	}
	if err := s.copyStream(ctx, out, &f.stream, known); err != nil {
		return stateFileError(f.stream.path, err)
	}
	return nil
}

// copyStream copies the part of a file that a handle references. It verifies that all of it was
// read, and that it has not changed since the savepoint was read.
func (s *store) copyStream(ctx context.Context, out io.Writer, st *stream, known string) error {
	at, err := s.locate(st)
	if err != nil {
		return err
	}
	file, err := at.fsys.Open(at.name)
	if err != nil {
		return err
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return errors.Join(err, errors.New("it is not a regular file"))
	}
	if _, err := io.CopyN(io.Discard, file, st.start); err != nil {
		return fmt.Errorf("it ends before byte %d", st.start)
	}
	sum := sha256.New()
	switch n, err := io.CopyN(io.MultiWriter(out, sum), contextReader{ctx, file}, st.size); {
	case errors.Is(err, io.EOF):
		return fmt.Errorf("only %s could be read, but the metadata says %d", english.Count(n, "byte"), st.size)
	case err != nil, st.kind == streamSegment:
		return err
	}
	if more, _ := file.Read(make([]byte, 1)); more > 0 { // Flink reads a file to its end
		return fmt.Errorf("the file is longer than the %s that the metadata says", english.Count(st.size, "byte"))
	}
	if known != "" && known != hex.EncodeToString(sum.Sum(nil)) {
		return errors.New("the file has changed since the savepoint was read")
	}
	return nil
}

// contextReader fails when its context has ended.
type contextReader struct {
	ctx context.Context //nolint:containedctx // of one copy, which it ends
	in  io.Reader
}

func (r contextReader) Read(b []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.in.Read(b)
}

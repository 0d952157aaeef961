// Package localfs exposes a local directory as an [fs.FS] for file names that come from
// untrusted input. It opens only regular files and directories, and nothing outside the
// directory, even through symbolic links.
//
// The package also writes files durably ([WriteFile], [Replace]), locks a file ([TryLock]),
// and converts file URIs to paths ([FromURI]).
package localfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// Dir is an open directory. It is an [fs.StatFS] and an [fs.ReadDirFS].
type Dir struct{ root *os.Root }

// Open opens a local directory.
func Open(dir string) (Dir, error) {
	root, err := os.OpenRoot(dir)
	return Dir{root}, err
}

// Close releases the directory. Files that were opened in it stay open.
func (d Dir) Close() error { return d.root.Close() }

// Open rejects pipes, sockets and devices before opening them, because opening a named pipe
// without a writer blocks forever. The open is also non-blocking, in case a pipe replaces the
// file after the check. That saves package os four system calls, too.
func (d Dir) Open(name string) (fs.File, error) {
	info, err := d.Stat(name)
	if err != nil && isLink(d.root.FS(), name) && !errors.Is(err, fs.ErrNotExist) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fmt.Errorf("the path is a symbolic link that is not followed (%w): replace the link with a copy of the file", reason(err))}
	}
	if err != nil {
		return nil, err
	}
	if m := info.Mode(); !m.IsRegular() && !m.IsDir() {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fmt.Errorf("it is %s, not a file", kind(m))}
	}
	return d.root.OpenFile(name, os.O_RDONLY|nonblock, 0)
}

// Stat implements [fs.StatFS].
func (d Dir) Stat(name string) (fs.FileInfo, error) { return fs.Stat(d.root.FS(), name) }

// ReadDir implements [fs.ReadDirFS].
func (d Dir) ReadDir(name string) ([]fs.DirEntry, error) { return fs.ReadDir(d.root.FS(), name) }

func isLink(in fs.FS, name string) bool {
	info, err := fs.Lstat(in, name)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}

// reason is an error without the system call and the path.
func reason(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return p.Err
	}
	return err
}

func kind(m fs.FileMode) string {
	switch {
	case m&fs.ModeNamedPipe != 0:
		return "a named pipe"
	case m&fs.ModeSocket != 0:
		return "a socket"
	case m&fs.ModeDevice != 0:
		return "a device"
	default:
		return "of mode " + m.String()
	}
}

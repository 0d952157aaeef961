package stores

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"time"
)

// object is a store's metadata of one object, file or directory.
type object struct {
	key     string
	size    int64
	mod     time.Time
	isDir   bool
	version string // changes with the content; "" where a store has none
}

// The methods of fs.FileInfo.

func (o object) Name() string       { return path.Base(o.key) }
func (o object) Size() int64        { return o.size }
func (o object) ModTime() time.Time { return o.mod }
func (o object) IsDir() bool        { return o.isDir }
func (o object) Sys() any           { return nil }

func (o object) Mode() fs.FileMode {
	if o.isDir {
		return fs.ModeDir | 0o555
	}
	return 0o444
}

// objects is one bucket or file system. Keys have no leading or trailing slash, and "" is
// the root. A missing key returns fs.ErrNotExist.
type objects interface {
	// stat may return fs.ErrNotExist for a directory that exists only as a key prefix.
	stat(ctx context.Context, key string) (object, error)
	// open streams the object from a byte offset, to the end if length is negative.
	open(ctx context.Context, o object, offset, length int64) (io.ReadCloser, error)
	// list returns at most limit direct children of a directory.
	list(ctx context.Context, key string, limit int) ([]object, error)
	// put creates an object. Under its key, the object is either complete or absent.
	put(ctx context.Context, key string, content []byte) error
}

// errReplaced says that a file is no longer the one that was opened.
var errReplaced = errors.New("the object was replaced while it was read")

// maxEntries limits the number of entries listed in one directory.
const maxEntries = 10_000

// objectFS makes an fs.FS of objects, for a Store, which validates the names. It needs no Stat,
// because Open requests only the metadata.
type objectFS struct {
	//nolint:containedctx // the methods of fs.FS take none; it is that of Open
	ctx context.Context
	in  objects
	// mount is put before names in the errors of open files, which a Store does
	// not see.
	mount string
}

func key(name string) string {
	if name == "." {
		return ""
	}
	return name
}

// prefixOf returns what the keys in a directory of a bucket begin with.
func prefixOf(dir string) string { return strings.TrimPrefix(dir+"/", "/") }

// find determines whether a name is an object or a directory, or does not exist.
func (f objectFS) find(name string) (object, error) {
	o, err := object{}, fs.ErrNotExist
	if name != "." {
		o, err = f.in.stat(f.ctx, name)
	}
	if errors.Is(err, fs.ErrNotExist) {
		// Buckets have no directories. A directory exists as long as it contains an object.
		inside, listErr := f.in.list(f.ctx, key(name), 1)
		switch exists := len(inside) > 0 || name == "."; {
		case listErr == nil && exists:
			return object{key: name, isDir: true}, nil
		case listErr != nil && !errors.Is(listErr, fs.ErrNotExist):
			err = listErr
		}
	}
	o.key = name
	return o, err
}

func (f objectFS) Open(name string) (fs.File, error) {
	o, err := f.find(name)
	switch {
	case err != nil:
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	case o.isDir:
		return &directory{object: o, fs: f}, nil
	default:
		return &file{object: o, fs: f}, nil
	}
}

func (f objectFS) ReadDir(name string) ([]fs.DirEntry, error) {
	o, err := f.find(name)
	var all []object
	if err == nil && o.isDir {
		all, err = f.in.list(f.ctx, key(name), maxEntries+1)
	} else {
		err = cmp.Or(err, errors.New("not a directory"))
	}
	if err == nil && len(all) > maxEntries {
		err = fmt.Errorf("the directory has more than %d entries", maxEntries)
	}
	if err != nil {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: err}
	}
	return entries(all), nil
}

// directory is an open directory.
type directory struct {
	object
	fs   objectFS
	rest []fs.DirEntry // nil until the directory is listed
}

func (d *directory) Stat() (fs.FileInfo, error) { return d.object, nil }
func (d *directory) Close() error               { return nil }

func (d *directory) Read([]byte) (int, error) {
	return 0, &fs.PathError{Op: "read", Path: path.Join(d.fs.mount, d.key), Err: errors.New("is a directory")}
}

// ReadDir is that of fs.ReadDirFile.
func (d *directory) ReadDir(n int) ([]fs.DirEntry, error) {
	if d.rest == nil {
		all, err := d.fs.ReadDir(d.key)
		if err != nil {
			return nil, err
		}
		d.rest = all
	}
	if n > 0 && len(d.rest) == 0 {
		return nil, io.EOF
	}
	if n <= 0 || n > len(d.rest) {
		n = len(d.rest)
	}
	part := d.rest[:n]
	d.rest = d.rest[n:]
	return part, nil
}

package stores

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// A Store is a read-only file system that contains a savepoint. It covers a whole bucket
// or HDFS, but only the savepoint's directory on a local disk. [Store.Mount] adds other
// locations to the same tree.
//
// A path in a Store is a location with one slash after the scheme, such as
// s3:/bucket/flink/savepoint-2b3ed0-f0c7ba51791f/_metadata.
type Store struct {
	//nolint:containedctx // the methods of fs.FS take none
	ctx    context.Context
	opts   *options
	mounts map[string]fs.FS // by path in the Store

	dir  string
	home location
}

// Open opens the store that contains the given location. ctx also applies to every later
// read. The error wraps [flinkstate.ErrUnsupported] if the scheme is not supported.
//
// Open does not check that a remote location exists, unless the location may be
// percent-encoded.
func Open(ctx context.Context, at string, opts ...Option) (*Store, error) {
	o, err := newOptions(opts)
	if err != nil {
		return nil, err
	}
	s := &Store{ctx: ctx, opts: o, mounts: map[string]fs.FS{}}
	if s.dir, s.home, err = s.mount(at); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Dir returns the location's path in the Store, to pass to [flinkstate.Read].
func (s *Store) Dir() string { return s.dir }

// Location converts a path in the Store to a URI or a local path.
func (s *Store) Location(name string) string { return uri(name) }

// Mount adds another location to the Store and returns its path, for use as the target
// of a path map. Do not call Mount while the Store is being read.
func (s *Store) Mount(at string) (dir string, err error) {
	dir, _, err = s.mount(at)
	return dir, err
}

// Close releases directories and connections. Close all open files first.
func (s *Store) Close() {
	if s.opts == nil {
		return
	}
	for _, c := range s.opts.closes {
		c()
	}
	s.opts.closes = nil
}

func (s *Store) mount(at string) (string, location, error) {
	l, err := parseLocation(at)
	if err != nil {
		return "", l, err
	}
	if l.isLocal() {
		dir, err := s.mountLocal(l.path)
		return dir, l, err
	}
	if l.authority == "" {
		conf, err := s.opts.hadoop()
		if err == nil {
			l.authority, err = conf.defaultAuthority()
		}
		if err != nil {
			return "", l, fmt.Errorf("%s: %w", l, err)
		}
	}
	if s.mounts[l.mount()] == nil {
		in, err := s.connect(l)
		if err != nil {
			return "", l, fmt.Errorf("%s: %w", l, err)
		}
		s.mounts[l.mount()] = objectFS{s.ctx, in, l.mount()}
	}
	return s.decoded(l)
}

func (s *Store) connect(l location) (objects, error) {
	switch {
	case l.scheme == "s3":
		return newS3(s.opts, awsService(s.ctx, s.opts), l.authority)
	case l.scheme == "gs":
		return newGCS(s.ctx, s.opts, l.authority)
	case l.isBucket():
		service, err := vendorService(s.opts, l.scheme)
		if err != nil {
			return nil, err
		}
		return newS3(s.opts, service, l.authority)
	case l.scheme == "hdfs" && len(s.opts.hdfs) == 0:
		return newHDFS(s.ctx, s.opts, l.authority)
	default:
		return newWebHDFS(s.opts, l)
	}
}

// decoded chooses between a location as it is written and percent-decoded.
func (s *Store) decoded(l location) (string, location, error) {
	var readings []location // none if there is only one
	if plain, err := url.PathUnescape(l.path); err == nil && plain != l.path {
		if other, err := l.at(l.String(), "//"+l.authority+"/"+plain); err == nil {
			readings = []location{l, other}
		}
	}
	for _, one := range readings {
		switch _, err := fs.Stat(s, one.name()); {
		case err == nil:
			return one.name(), one, nil
		case !errors.Is(err, fs.ErrNotExist):
			return "", l, err
		}
	}
	return l.name(), l, nil
}

// mountLocal opens a local directory, or the directory that contains a local file.
func (s *Store) mountLocal(at string) (string, error) {
	if localfs.IsURI(at) {
		p, ok := localfs.FromURI(at)
		if !ok {
			return "", fmt.Errorf("%w: %q is not a file: URI of an absolute local path", flinkstate.ErrUnsupported, at)
		}
		at = p
	}
	local, err := filepath.Abs(at)
	if err != nil {
		return "", err
	}
	dir, name := local, "."
	info, err := os.Stat(local)
	if isFile := err == nil && !info.IsDir(); isFile || filepath.Base(local) == metadataName {
		dir, name = filepath.Split(local)
	}
	root, err := localfs.Open(filepath.Clean(dir))
	if err != nil {
		return "", err
	}
	s.opts.closes = append(s.opts.closes, func() { _ = root.Close() })
	prefix := path.Join("file:", filepath.ToSlash(filepath.Clean(dir)))
	if s.mounts[prefix] == nil {
		s.mounts[prefix] = root
	}
	return path.Join(prefix, name), nil
}

// inMount runs an operation on a path in its mount, the one with the longest prefix. An error names the path in the Store.
func inMount[T any](s *Store, op, name string, do func(fs.FS, string) (T, error)) (result T, err error) {
	if !fs.ValidPath(name) {
		return result, &fs.PathError{Op: op, Path: name, Err: fs.ErrInvalid}
	}
	prefix, rest := name, "."
	for s.mounts[prefix] == nil {
		if prefix == "." {
			return result, &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist}
		}
		rest = path.Join(path.Base(prefix), rest)
		prefix = path.Dir(prefix)
	}
	found, err := do(s.mounts[prefix], rest)
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return result, &fs.PathError{Op: op, Path: name, Err: e.Err}
	}
	return found, err
}

// Open implements [fs.FS].
func (s *Store) Open(name string) (fs.File, error) { return inMount(s, "open", name, fs.FS.Open) }

// Stat implements [fs.StatFS].
func (s *Store) Stat(name string) (fs.FileInfo, error) { return inMount(s, "stat", name, fs.Stat) }

// ReadDir implements [fs.ReadDirFS]. It fails for a directory in a bucket or HDFS that has
// more than 10,000 entries.
func (s *Store) ReadDir(name string) ([]fs.DirEntry, error) {
	return inMount(s, "readdir", name, fs.ReadDir)
}

// ReadSavepoint reads the savepoint or checkpoint at a location, as [flinkstate.ReadDir]
// does for a local one. The result's Location is the URI of the metadata file.
//
// pathMap locates files that the state refers to by absolute URI. It maps a URI prefix
// to a location in any store. Files in the savepoint's own bucket, or under the same hdfs
// authority, need no entry. Files with an hdfs URI need an entry if the savepoint is at a
// webhdfs location.
func ReadSavepoint(ctx context.Context, at string, pathMap map[string]string, opts ...Option) (*flinkstate.Snapshot, error) {
	o, err := newOptions(opts)
	if err != nil {
		return nil, err
	}
	if at != "" && !slices.ContainsFunc(append(slices.Collect(maps.Values(pathMap)), at), localfs.IsRemote) {
		return flinkstate.ReadDir(at, append(o.read, flinkstate.WithPathMap(pathMap))...)
	}
	s, err := Open(ctx, at, opts...)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	paths, err := s.PathMap(pathMap)
	if err != nil {
		return nil, err
	}
	snap, err := flinkstate.Read(s, s.Dir(), append(o.read, paths)...)
	if err != nil {
		return nil, s.shown(err)
	}
	snap.Location = uri(path.Clean(snap.Location))
	return snap, nil
}

// PathMap mounts the targets of a path map, as [ReadSavepoint] describes it. It returns the option with
// which package flinkstate finds the files of the Store that a state refers to by absolute URI.
func (s *Store) PathMap(pathMap map[string]string) (flinkstate.Option, error) {
	mapped := map[string]string{}
	schemes := []string{s.home.scheme}
	if s.home.scheme == "s3" {
		schemes = s3Schemes
	}
	if !s.home.isLocal() {
		for _, scheme := range schemes {
			mapped[scheme+"://"+s.home.authority] = s.home.mount()
		}
	}
	if top, _, _ := strings.Cut(s.home.path, "/"); s.home.scheme == "hdfs" && top != "" {
		// A job that writes to hdfs:///path names its files hdfs:/path. The prefix hdfs:/ alone
		// would also match the files of other clusters.
		mapped["hdfs:/"+top] = path.Join(s.home.mount(), top)
	}
	for from, to := range collect.InOrder(pathMap) {
		dir, err := s.Mount(to)
		if err != nil {
			return nil, fmt.Errorf("path map: target of %q: %w", from, err)
		}
		delete(mapped, strings.TrimRight(from, "/"))
		mapped[from] = dir
	}
	return flinkstate.WithPathMap(mapped), nil
}

// shown gives the locations in an error of flinkstate as the user writes them, in its fields and in its
// text. A path in the Store has only one slash after the scheme.
func (s *Store) shown(err error) error {
	if e, ok := errors.AsType[*flinkstate.MissingFilesError](err); ok {
		e.Metadata = uri(e.Metadata)
		for i := range e.Files {
			file := &e.Files[i]
			file.Path = uri(file.Path)
			file.To = uri(file.To)
		}
	}
	if e, ok := errors.AsType[*flinkstate.NoPositionError](err); ok {
		e.Metadata = uri(e.Metadata)
		e.Snapshot.Location = uri(path.Clean(e.Snapshot.Location))
	}
	if e, ok := errors.AsType[*flinkstate.CorruptError](err); ok {
		e.File = uri(e.File)
	}
	if e, ok := errors.AsType[*flinkstate.UnsupportedError](err); ok {
		e.File = uri(e.File)
	}
	text := err.Error()
	for _, prefix := range collect.SortedKeys(s.mounts) {
		text = strings.ReplaceAll(text, prefix, uri(prefix))
		text = strings.ReplaceAll(text, escape.Line(prefix), escape.Line(uri(prefix)))
	}
	return restapi.WithText(err, text)
}

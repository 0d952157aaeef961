package flinkstate

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/files/memory"
	"github.com/flinkmm2/flinkmm2/internal/flink/savepointdir"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// store finds and reads the files that a state names.
type store struct {
	home place                    // the directory of the metadata file
	maps []mapping                // longest prefix first
	near []place                  // where to search for a missing file, home first
	full func(path string) string // returns the full path for messages
	options
	files []File // the state files that were read
}

// errUnmapped means that no entry of the path map matches.
var errUnmapped = errors.New("no path map entry matches")

// locate finds the place of a stream that is in a file.
func (s *store) locate(st *stream) (file, error) {
	if st.kind == streamRelative {
		if isAbsolute(st.path) {
			return file{}, errors.New("the path must be relative")
		}
		return s.home.at(st.path)
	}
	uri := canonicalURI(st.path)
	for _, m := range s.maps {
		if rest, ok := strings.CutPrefix(uri, m.prefix+"/"); ok {
			return m.to.at(rest)
		}
	}
	return file{}, errUnmapped
}

// describe returns the entry of a file that was read, with its hash unless hashes are turned off.
func (s *store) describe(name string, b []byte) *File {
	f := &File{Name: name, Size: int64(len(b))}
	if !s.noHashes {
		sum := sha256.Sum256(b)
		f.SHA256 = hex.EncodeToString(sum[:])
	}
	return f
}

// readWhole reads a whole file into buf, or into a new slice when that is too small. If
// checkHead is not nil, it can refuse the file by its first bytes, whatever its size.
func readWhole(f file, buf []byte, most int64, checkHead func(head []byte) error) (b []byte, err error) {
	in, err := f.fsys.Open(f.name)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	info, err := in.Stat()
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, errors.New("it is a directory")
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("it is not a regular file (mode %v)", info.Mode())
	case info.Size() < 0:
		return nil, fmt.Errorf("the file's size is %d", info.Size())
	}
	var whole io.Reader = in
	if checkHead != nil {
		head, err := readUpTo(in, int(min(headSize-1, info.Size())+1), nil)
		if err == nil {
			err = checkHead(head)
		}
		if err != nil {
			return nil, err
		}
		whole = io.MultiReader(bytes.NewReader(head), in)
	}
	if info.Size() > most {
		return nil, fmt.Errorf("%d bytes are more than the limit of %d (WithMaxFileSize)", info.Size(), most)
	}
	n := int(info.Size())
	// Read one extra byte, to detect a file that is longer than expected.
	b, err = readUpTo(whole, n+1, buf)
	switch {
	case err != nil:
		return nil, err
	case len(b) > n:
		return nil, fmt.Errorf("the file's size is %d, but more bytes could be read", n)
	case len(b) < n:
		return nil, fmt.Errorf("the file's size is %d, but %s could be read", n, english.Count(len(b), "byte"))
	}
	return b, nil
}

// readUpTo does not trust a file's declared size. It first allocates at most firstRead
// bytes, and then at most growth times the bytes read so far.
const (
	firstRead = 16 << 20
	growth    = 8
)

// readUpTo reads until the end of a file, but no more than most bytes.
func readUpTo(in io.Reader, most int, buf []byte) ([]byte, error) {
	b := buf[:min(cap(buf), most)]
	if len(b) < most {
		b = make([]byte, min(most, firstRead))
	}
	read := 0
	for {
		n, err := io.ReadFull(in, b[read:])
		read += n
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return b[:read], nil
		case err != nil:
			return nil, err
		case read == most:
			return b, nil
		}
		size := min(most, growth*len(b))
		if err := memory.Check(int64(size)); err != nil {
			return nil, err
		}
		more := make([]byte, size)
		copy(more, b)
		b = more
	}
}

// missing describes a file that is not there.
func (s *store) missing(st *stream, f file, operator string) MissingFile {
	m := MissingFile{Name: st.path, Path: f.path, OperatorID: operator}
	if st.kind == streamRelative {
		return m
	}
	// Find the longest suffix of the path that names a file under a nearby directory.
	prefix, rest := strings.TrimRight(canonicalURI(st.path), "/"), ""
	for range maxDepth {
		i := strings.LastIndexByte(prefix, '/')
		if i <= 0 || prefix[i-1] == '/' || prefix[i-1] == ':' {
			break
		}
		rest = path.Join(prefix[i+1:], rest)
		prefix = prefix[:i]
		for _, p := range s.near {
			at, err := p.at(rest)
			if err != nil {
				continue
			}
			if info, err := fs.Stat(p.fsys, at.name); err == nil && info.Mode().IsRegular() {
				m.From = prefix
				m.To = p.shown
				break
			}
		}
	}
	return m
}

// noMetadata explains why the metadata file could not be read.
func (s *store) noMetadata(f file, err error) error {
	if !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read %s: %w", escape.Name(f.path), err)
	}
	full := s.full(f.path)
	absent := fmt.Errorf("%w: %s", ErrNoMetadata, escape.Name(full))
	entries, err := fs.ReadDir(s.home.fsys, s.home.dir)
	if err != nil {
		return fmt.Errorf("%w: the directory cannot be listed: %w", absent, err)
	}
	var names []string
	var savepoints []string // subdirectories with metadata: the user usually meant one of them
	dirs := 0
	for _, e := range entries {
		name := e.Name()
		if e.IsDir() {
			name += "/"
			if dirs++; dirs <= maxListed && s.hasMetadata(name) {
				savepoints = append(savepoints, e.Name())
			}
		}
		names = append(names, escape.Name(name))
	}
	if len(savepoints) > 0 {
		return &savepointdir.ParentError{Err: absent, Savepoints: savepoints}
	}
	return fmt.Errorf("%w does not exist%s; the directory contains %s", absent, uncompleted(full), cmp.Or(english.List(names, maxListed), "nothing"))
}

func (s *store) hasMetadata(subdirectory string) bool {
	_, err := fs.Stat(s.home.fsys, path.Join(s.home.dir, subdirectory, metadataName))
	return err == nil
}

// uncompleted explains a checkpoint directory without metadata. Flink writes that file
// last and deletes it first.
func uncompleted(metadata string) string {
	if checkpointDir.MatchString(path.Base(path.Dir(metadata))) {
		return ", so this checkpoint was not completed, or is not retained"
	}
	return ""
}

var checkpointDir = regexp.MustCompile(`^chk-[0-9]+$`)

// maxListed limits how many directory entries an error lists or inspects. In a bucket,
// each inspection is a request.
const maxListed = 20

// place is a directory that files are read from.
type place struct {
	fsys  fs.FS
	dir   string // inside fsys
	shown string // the directory's name in errors and in Location
}

// file is one file below a place.
type file struct {
	place
	name string // inside fsys
	path string // for errors
}

// at returns the file that rel names under the directory. It refuses a path outside the
// directory.
func (p place) at(rel string) (file, error) {
	name := path.Join(p.dir, rel)
	switch {
	case strings.Contains("/"+rel+"/", "/../"):
		return file{}, errors.New("the path leads outside the directory")
	case name == p.dir:
		return file{}, errors.New("the path has no file name")
	case !fs.ValidPath(name):
		return file{}, errors.New("the path is not valid")
	}
	return file{place: p, name: name, path: path.Join(p.shown, rel)}, nil
}

// mapping says where the files of a prefix of absolute URIs are now.
type mapping struct {
	prefix string // canonical, without a slash at the end
	to     place
}

// newMappings validates a path map and sorts it with the longest prefix first. open converts a
// target into a place.
func newMappings(m map[string]string, open func(target string) (place, error)) ([]mapping, error) {
	var ms []mapping
	for _, from := range collect.SortedKeys(m) {
		from, target := withoutUser(from), m[from]
		prefix := strings.TrimRight(canonicalURI(from), "/")
		if prefix == "" || !isAbsolute(prefix+"/") {
			return nil, fmt.Errorf("path map: %q is neither a URI nor an absolute path", from)
		}
		to, err := open(target)
		if err != nil {
			return nil, fmt.Errorf("path map: target of %q: %w", from, err)
		}
		ms = append(ms, mapping{prefix, to})
	}
	slices.SortFunc(ms, func(a, b mapping) int {
		return cmp.Or(cmp.Compare(len(b.prefix), len(a.prefix)), strings.Compare(a.prefix, b.prefix))
	})
	for i := 1; i < len(ms); i++ {
		if ms[i].prefix == ms[i-1].prefix {
			return nil, fmt.Errorf("path map: %q appears twice (file:/a, file:///a and /a are the same location)", ms[i].prefix)
		}
	}
	return ms, nil
}

// canonicalURI normalizes the forms of a local path: Flink writes file:/a, other programs
// file:///a, and users /a. Other URIs are not changed.
func canonicalURI(s string) string {
	if rest, ok := strings.CutPrefix(s, "file:"); ok || strings.HasPrefix(s, "/") {
		return "file:/" + strings.TrimLeft(rest, "/")
	}
	return s
}

// withoutUser redacts the user-info of a URI, where s3n: URIs hold the bucket's keys.
// State file names and path map prefixes are kept and compared only in this form, so
// the keys cannot leak.
func withoutUser(uri string) string {
	if !strings.Contains(uri, "@") { // fast path, because a state can name very many files
		return uri
	}
	return offsetmap.RedactSetting("location", uri)
}

// isAbsolute reports whether s is a URI with a scheme, or an absolute path.
func isAbsolute(s string) bool { return strings.HasPrefix(s, "/") || localfs.Scheme(s) != "" }

// localPath returns the path of a local directory that may be given as a file: URI.
func localPath(s string) (string, error) {
	if localfs.IsURI(s) {
		p, ok := localfs.FromURI(s)
		if !ok {
			return "", fmt.Errorf("%w: %q is not a file: URI with a local absolute path", ErrUnsupported, s)
		}
		return p, nil
	}
	if sc := localfs.Scheme(s); sc != "" {
		return "", fmt.Errorf(
			"%w: %q: only local paths and file: URIs can be read here, not %s: (make a local copy; in Go, package stores opens HDFS and object stores, and Read takes any fs.FS)",
			ErrUnsupported, s, sc)
	}
	return filepath.Clean(s), nil
}

// likelyMistake suggests a likely mistake in a local path that does not exist. The result
// begins with a semicolon, or is empty.
func likelyMistake(path string) string {
	if bare := strings.TrimSpace(path); bare != path && bare != "" {
		if _, err := os.Stat(bare); err == nil {
			return "; the directory exists without the leading or trailing white space in its name"
		}
	}
	if strings.HasPrefix(path, "~") || strings.Contains(path, "$") {
		return "; ~ and $ were not expanded: a shell does not expand them inside single quotes, or ~ after ="
	}
	return ""
}

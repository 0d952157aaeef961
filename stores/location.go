package stores

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// location is a directory or file in a store or on the local disk.
type location struct {
	scheme    string // s3, gs, oss, cosn, obs, hdfs, webhdfs, swebhdfs; "" for local
	authority string // bucket, host or nameservice; "" for the default HDFS
	path      string // without leading and trailing slashes; the full path if local
}

var s3Schemes = []string{"s3", "s3a", "s3p", "s3n"}

func parseLocation(s string) (location, error) {
	l := location{scheme: strings.ToLower(localfs.Scheme(s))}
	switch {
	case s == "":
		return l, errors.New("the location is empty")
	case !localfs.IsRemote(s):
		return location{path: s}, nil
	case slices.Contains(s3Schemes, l.scheme):
		l.scheme = "s3"
	case l.isBucket(), l.scheme == "hdfs", l.scheme == "webhdfs", l.scheme == "swebhdfs":
	default:
		return location{}, fmt.Errorf(
			"%w: savepoints are read from local paths and from file:, hdfs:, webhdfs:, s3:, gs:, oss:, cosn: and obs: locations, not from %s:; "+
				"make a local copy with `hadoop fs -get` or the store's own tool, and give its path (in Go, flinkstate.Read takes any fs.FS)",
			flinkstate.ErrUnsupported, l.scheme)
	}
	if restapi.HoldsCredentials(s) {
		return location{}, fmt.Errorf("%s: the location must not contain credentials (its text is withheld); in a path, write @ as %%40 and ? as %%3F", l.scheme)
	}
	_, rest, _ := strings.Cut(s, ":")
	return l.at(s, rest)
}

// at fills in authority and path from the part of the URI s after the scheme.
func (l location) at(s, rest string) (location, error) {
	if l.scheme == "hdfs" && strings.HasPrefix(rest, "/") && !strings.HasPrefix(rest, "//") {
		rest = "//" + rest // Flink prints hdfs:///path as hdfs:/path
	}
	rest, ok := strings.CutPrefix(rest, "//")
	l.authority, l.path, _ = strings.Cut(rest, "/")
	defaultHDFS := l.scheme == "hdfs" && rest != ""
	switch {
	case !ok, l.authority == "" && !defaultHDFS, l.authority == ".", l.authority == "..":
		return location{}, fmt.Errorf("%q: want %s://%s/path", s, l.scheme, map[bool]string{true: "bucket", false: "host"}[l.isBucket()])
	case l.isBucket() && strings.ContainsAny(l.authority, `:\?#%`):
		return location{}, fmt.Errorf("%q: %q is not the name of a bucket", s, l.authority)
	}
	if !utf8.ValidString(l.authority) || !utf8.ValidString(l.path) {
		return location{}, fmt.Errorf("%q: the location is not UTF-8", s)
	}
	for e := range strings.SplitSeq(l.path, "/") {
		if e == "." || e == ".." {
			return location{}, fmt.Errorf("%q: the path must not contain the element %q", s, e)
		}
	}
	// Flink's own paths do not hold two slashes in a row (Path.normalizePath).
	l.path = path.Clean("/" + l.path)[1:]
	return l, nil
}

func (l location) isLocal() bool { return l.scheme == "" }

func (l location) isBucket() bool {
	_, ofVendor := vendors[l.scheme]
	return ofVendor || l.scheme == "s3" || l.scheme == "gs"
}

// mount returns the path at which the location's store is mounted in a Store.
func (l location) mount() string { return l.scheme + ":/" + l.authority }

// name returns the path of the location itself in a Store.
func (l location) name() string { return path.Join(l.mount(), l.path) }

// String is the location as a URI, for errors.
func (l location) String() string {
	if l.isLocal() {
		return l.path
	}
	return strings.TrimRight(l.scheme+"://"+l.authority+"/"+l.path, "/")
}

// uri converts a path in a Store back to a URI.
func uri(name string) string {
	scheme, rest, ok := strings.Cut(name, ":/")
	switch {
	case !ok:
		return name
	case scheme == "file":
		return filepath.FromSlash("/" + rest)
	default:
		return scheme + "://" + rest
	}
}

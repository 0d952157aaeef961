package flinkrest

import (
	"net/url"
	"path"
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
)

// A Match is the result of [MatchLocation].
type Match string

const (
	// MatchNone means that the savepoints differ, or that one path is empty.
	MatchNone Match = "none"
	// MatchName means that the locations differ but the directory name is the same.
	// Flink gives each savepoint a random name, so one is probably a copy of the other.
	// Checkpoint names such as chk-7 are not random and never match this way.
	MatchName Match = "name"
	// MatchPath means that both paths refer to the same location.
	MatchPath Match = "path"
)

var (
	defaultHDFS   = regexp.MustCompile(`^hdfs:(/|///)[^/]`)
	hdfsAuthority = regexp.MustCompile(`^hdfs://[^/]*`)
)

// MatchLocation compares a savepoint path that Flink reports with a location that the
// user gave. The location may be a plain path, a file: URI or the URI of another store,
// and may end with a slash or /_metadata. The schemes s3, s3a, s3n and s3p are treated
// as equal, and hdfs:/path matches that path under any NameNode.
func MatchLocation(flink, location string) Match {
	if defaultHDFS.MatchString(flink) || defaultHDFS.MatchString(location) {
		flink = hdfsAuthority.ReplaceAllString(flink, "hdfs:")
		location = hdfsAuthority.ReplaceAllString(location, "hdfs:")
	}
	a, b := canonical(flink), canonical(location)
	switch {
	case a == "" || b == "":
		return MatchNone
	case a == b || unescaped(a) == unescaped(b):
		return MatchPath
	}
	if name := directoryOf(a); strings.HasPrefix(name, "savepoint-") && name == directoryOf(b) {
		return MatchName
	}
	return MatchNone
}

func directoryOf(canonical string) string {
	_, p, _ := strings.Cut(unescaped(canonical), ":")
	return path.Base(p)
}

func canonical(s string) string {
	scheme, rest := "file", s
	if given := localfs.Scheme(s); given != "" {
		scheme = strings.ToLower(given)
		rest = s[len(given)+1:]
	}
	switch scheme {
	case "file":
		rest = strings.TrimPrefix(rest, "//localhost/")
		if strings.HasPrefix(s, scheme) || strings.HasPrefix(rest, "/") {
			rest = "/" + strings.TrimLeft(rest, "/")
		}
	case "s3a", "s3p", "s3n":
		scheme = "s3"
	}
	if rest == "" {
		return ""
	}
	rest = strings.TrimSuffix(path.Clean(rest), "/_metadata")
	return scheme + ":" + rest
}

// unescaped removes percent-encoding. Flink does not use it, but pasted URLs do.
func unescaped(s string) string {
	if plain, err := url.PathUnescape(s); err == nil {
		return plain
	}
	return s
}

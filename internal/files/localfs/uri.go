package localfs

import (
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var scheme = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]+:/`)

// HasScheme reports whether s begins like s3://bucket or hdfs:/path. A single letter is a Windows drive.
func HasScheme(s string) bool { return scheme.MatchString(s) }

// Scheme returns what Flink takes for the scheme of a location, or "" for a plain path. A single
// letter is a Windows drive.
func Scheme(location string) string {
	before, _, ok := strings.Cut(location, ":")
	if !ok || len(before) < 2 || strings.ContainsAny(before, `/\`) {
		return ""
	}
	return before
}

// IsURI reports whether s is a file: URI.
func IsURI(s string) bool { return len(s) >= 5 && strings.EqualFold(s[:5], "file:") }

// IsRemote reports whether a location is a URI other than a file: URI.
func IsRemote(location string) bool { return Scheme(location) != "" && !IsURI(location) }

// FromURI returns the path of a file: URI. It reports false unless the URI is an absolute
// local path: file:/path, file:///path or file://localhost/path.
//
// Flink prints paths into URIs unencoded, but users often encode them. The literal path is
// used if it exists, and the percent-decoded path otherwise. Invalid escapes are kept.
func FromURI(uri string) (path string, ok bool) {
	p := uri[len("file:"):]
	if rest, authority := strings.CutPrefix(p, "//"); authority {
		host, _, _ := strings.Cut(rest, "/")
		if host != "" && !strings.EqualFold(host, "localhost") {
			return "", false
		}
		p = rest[len(host):]
	}
	if !strings.HasPrefix(p, "/") {
		return "", false
	}
	literal := filepath.Clean(filepath.FromSlash(p))
	plain, err := url.PathUnescape(p)
	if err != nil || plain == p {
		return literal, true
	}
	if _, err := os.Lstat(literal); err == nil {
		return literal, true
	}
	return filepath.Clean(filepath.FromSlash(plain)), true
}

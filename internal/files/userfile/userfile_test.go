package userfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAReadEndsAtItsLimit(t *testing.T) {
	limit, path := Limit{"a note", 2048}, filepath.Join(t.TempDir(), "note")
	for size, want := range map[int]error{0: nil, 2048: nil, 2049: ErrTooLarge} {
		text := strings.Repeat("a", size)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		file, err := Read(path, limit)
		stream, streamErr := ReadAll(strings.NewReader(text), limit)
		switch {
		case !errors.Is(err, want) || !errors.Is(streamErr, want):
			t.Errorf("%d bytes: %v and %v, want %v", size, err, streamErr, want)
		case want == nil && (string(file) != text || string(stream) != text):
			t.Errorf("%d bytes are read as %d and %d", size, len(file), len(stream))
		case want != nil && !strings.HasSuffix(err.Error(), path+": too large: the limit for a note is 2 KiB"):
			t.Error(err)
		}
	}
}

func TestTextIsTheSameInEveryEncoding(t *testing.T) {
	for _, data := range []string{
		"ab\n中", "\ufeffab\r\n中", "ab\r中",
		"\xff\xfea\x00b\x00\r\x00\n\x00\x2d\x4e", "\xfe\xff\x00a\x00b\x00\n\x4e\x2d", "a\x00b\x00\n\x00\x2d\x4e", "\x00a\x00b\x00\n\x4e\x2d",
	} {
		if got, err := Text([]byte(data)); err != nil || got != "ab\n中" {
			t.Errorf("%q: %q, %v", data, got, err)
		}
	}
	for data, want := range map[string]string{
		"中\r\n\xd6\xd0":                 "line 2: the text is not UTF-8",
		"\xff\xfea":                     "an odd number of bytes",
		"\xff\xfe\x00\x00a\x00\x00\x00": "line 1: there is a NUL byte",
	} {
		if _, err := Text([]byte(data)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", data, err, want)
		}
	}
}

func TestTrimKeepsSpacesThatJavaKeeps(t *testing.T) {
	if got := Trim("\x01 \u00a0a\u3000\r\n"); got != "\u00a0a\u3000" {
		t.Errorf("%+q", got)
	}
}

func TestBrokers(t *testing.T) {
	got, err := Brokers(" a:1 ,, SASL_SSL://b_2.c:2,", "[::1]:3", "::1:4")
	if want := "a:1 b_2.c:2 [::1]:3 [::1]:4"; err != nil || strings.Join(got, " ") != want {
		t.Errorf("%q, %v; want %s", got, err, want)
	}
	for list, want := range map[string]string{
		"a": `"a" is not HOST:PORT`, "a:0": "is not HOST:PORT", "a:65536": "is not HOST:PORT",
		"a：1": "U+FF1A in place of ':'", "a:1，b:2": "U+FF0C in place of ','", "a。b:1": "U+3002", "a:1\u3000": "space U+3000", "a\u200b:1": "invisible",
		"a:1;b:2": "with commas", "a:1 # b": "a comment", `"a:1"`: "remove the quotes", "me:hunter2@a:1": "contains @",
	} {
		if _, err := Brokers(list); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %s", list, err, want)
		}
	}
}

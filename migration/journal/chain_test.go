package journal

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
)

// chained returns the lines of a journal, each with its newline.
func chained(t *testing.T, path string, acts ...string) [][]byte {
	t.Helper()
	j := NewFile(path)
	for _, act := range acts {
		appendAll(t, j, entry(act))
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return slices.Collect(bytes.Lines(raw))
}

func readRaw(t *testing.T, path string, raw []byte) error {
	t.Helper()
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := NewFile(path).Read(t.Context())
	return err
}

// If the line of a start could be removed unnoticed, an old plan could be applied again and
// rewind the offsets.
func TestARemovedInsertedOrMovedLineIsDetected(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	lines := chained(t, path, "create", "plan", "apply", "verify", "start")
	whole := bytes.Join(lines, nil)
	if err := readRaw(t, path, whole); err != nil {
		t.Fatal(err)
	}
	for i := range len(lines) - 1 {
		cases := map[string][][]byte{
			"taken out": slices.Delete(slices.Clone(lines), i, i+1),
			"put in":    slices.Insert(slices.Clone(lines), i+1, lines[i]),
			"unchained": slices.Insert(slices.Clone(lines), i+1, []byte(`{"at":"2026-10-15T08:00:00Z","act":"plan","phase":"done","connector":"mm2","by":"li"}`+"\n")),
			"torn":      slices.Insert(slices.Clone(lines), i+1, []byte("{\n"), bytes.Replace(lines[i], []byte(`"by":"li"`), []byte(`"by":"li","afterTorn":true`), 1)),
		}
		swapped := slices.Clone(lines)
		swapped[i], swapped[i+1] = swapped[i+1], swapped[i]
		cases["moved"] = swapped
		for name, altered := range cases {
			if err := readRaw(t, path, bytes.Join(altered, nil)); !errors.Is(err, ErrAltered) {
				t.Errorf("line %d %s: %v", i+1, name, err)
			}
		}
	}
}

func TestAnAlteredByteIsDetected(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	lines := chained(t, path, "create", "plan", "apply")
	whole := bytes.Join(lines, nil)
	for i := range len(whole) - len(lines[2]) {
		altered := slices.Clone(whole)
		altered[i] ^= 1
		if err := readRaw(t, path, altered); err == nil {
			t.Errorf("byte %d (%q to %q) was altered and the journal is read", i, whole[i], altered[i])
		}
	}
	altered := bytes.Replace(whole, []byte(`"act":"plan"`), []byte(`"act":"stop"`), 1)
	if err := readRaw(t, path, altered); !errors.Is(err, ErrAltered) || !strings.Contains(err.Error(), "line 2 was altered") {
		t.Errorf("%v", err)
	}
}

// A journal written by a version without digests can be continued. Its lines are protected
// by digests from then on.
func TestJournalWithoutDigestsCanBeContinued(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	old := `{"at":"2026-10-15T08:00:00Z","act":"create","phase":"begin","connector":"mm2","by":"li"}` + "\n" +
		`{"at":"2026-10-15T08:00:01Z","act":"create","phase":"done","connector":"mm2","by":"li"}` + "\n"
	if err := readRaw(t, path, []byte(old)); err != nil {
		t.Fatal(err)
	}
	whole := bytes.Join(chained(t, path, "plan", "apply"), nil)
	if got := readAll(t, NewFile(path)); !cmp.Equal(got, []string{"create", "create", "plan", "apply"}) {
		t.Fatalf("%v", got)
	}
	altered := bytes.Replace(whole, []byte(`"phase":"done"`), []byte(`"phase":"fail"`), 1)
	if err := readRaw(t, path, altered); !errors.Is(err, ErrAltered) {
		t.Errorf("%v", err)
	}
}

// Pods on several nodes append to one volume.
func TestJournalAppendedToByManyAtOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	const writers, each = 8, 10
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			for range each {
				if err := NewFile(path).Append(t.Context(), entry("plan")); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	if got := readAll(t, NewFile(path)); len(got) != writers*each {
		t.Errorf("%d entries", len(got))
	}
}

// A process that was suspended in the middle of an append holds the lock.
func TestWaitForALockedJournalTimesOut(t *testing.T) {
	if !localfs.Locks {
		t.Skip("no file locks on this system")
	}
	path := filepath.Join(t.TempDir(), "journal")
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if ok, err := localfs.TryLock(f); !ok || err != nil {
		t.Fatal(ok, err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	gone := errors.New("the caller has gone")
	cancel(gone)
	if err := NewFile(path).Append(ctx, entry("plan")); !errors.Is(err, gone) {
		t.Errorf("%v", err)
	}
	second, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()
	if err := lockFile(t.Context(), second, 1); err == nil || !strings.Contains(err.Error(), "another process has held the file lock") {
		t.Errorf("%v", err)
	}
	if raw, err := os.ReadFile(path); err != nil || len(raw) > 0 {
		t.Errorf("%q was written without the lock, %v", raw, err)
	}
}

func TestAConvertedJournalIsReadAndContinued(t *testing.T) {
	crlf := func(s string) string { return strings.ReplaceAll(strings.ReplaceAll(s, "\r\n", "\n"), "\n", "\r\n") }
	for name, convert := range map[string]func(string) string{
		"CRLF":             crlf,
		"byte order mark":  func(s string) string { return "\uFEFF" + s },
		"both, torn":       func(s string) string { return "\uFEFF" + crlf(s) + `{"at":` },
		"torn inside CRLF": func(s string) string { return strings.TrimSuffix(crlf(s), "\n") },
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "journal")
			written := string(bytes.Join(chained(t, path, "create", "plan"), nil))
			if err := readRaw(t, path, []byte(convert(written))); err != nil {
				t.Fatal(err)
			}
			mixed := string(bytes.Join(chained(t, path, "apply", "start"), nil))
			for _, text := range []string{mixed, crlf(mixed), strings.ReplaceAll(mixed, "\r\n", "\n")} {
				if entries, err := Parse([]byte(text)); err != nil || len(entries) != 4 {
					t.Errorf("%q: %d entries, %v", text, len(entries), err)
				}
				for _, edit := range [][2]string{{`"plan"`, `"stop"`}, {`"plan"`, "\r\"plan\""}} {
					if _, err := Parse([]byte(strings.Replace(text, edit[0], edit[1], 1))); !errors.Is(err, ErrAltered) {
						t.Errorf("%q: %v, want ErrAltered", edit, err)
					}
				}
			}
		})
	}
}

func TestADigestOfConvertedLinesIsStillAccepted(t *testing.T) {
	first := bytes.ReplaceAll(chained(t, filepath.Join(t.TempDir(), "journal"), "create")[0], []byte("\n"), []byte("\r\n"))
	e := entry("plan")
	e.Prev = fmt.Sprintf("sha256:%x", sha256.Sum256(first)) // as the first release appended it
	second, err := json.Marshal(e)
	if err != nil {
		t.Fatal(err)
	}
	if entries, err := Parse(slices.Concat(first, second, []byte("\n"))); err != nil || len(entries) != 2 {
		t.Errorf("%d entries, %v", len(entries), err)
	}
}

func TestAJournalInUTF16IsNotTakenForEmpty(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	wide := []byte("\xff\xfe")
	for _, b := range chained(t, path, "start")[0] {
		wide = append(wide, b, 0)
	}
	for _, err := range []error{readRaw(t, path, wide), NewFile(path).Append(t.Context(), entry("stop"))} {
		if !errors.Is(err, errUTF16) {
			t.Errorf("got %v", err)
		}
	}
}

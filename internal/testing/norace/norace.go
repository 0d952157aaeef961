// Package norace lets tests measure time and memory even when they run under the race detector,
// which shadows all memory and slows everything.
package norace

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
)

// Binary returns a test binary of the package under test that has no race
// detector in it: this one, or one that is built for the purpose.
func Binary(t testing.TB) string {
	t.Helper()
	if !Race {
		exe, err := os.Executable()
		if err != nil {
			t.Fatal(err)
		}
		return exe
	}
	path := filepath.Join(t.TempDir(), "without-race.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-race=false", "-tags="+buildTags(), "-vet=off", "-ldflags=-s -w", "-o", path, ".") //nolint:gosec // a directory of this test
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build without the race detector: %v\n%s", err, out)
	}
	return path
}

// buildTags returns the tags that this test binary was built with.
func buildTags() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "-tags" {
				return s.Value
			}
		}
	}
	return ""
}

// Elsewhere runs t in [Binary] if this program has the race detector, and reports whether it did.
// If so, the caller should return. It is for tests with large inputs, which the detector slows
// tenfold, and whose code small tests also cover. t must have no subtests.
func Elsewhere(t *testing.T) bool {
	t.Helper()
	if !Race {
		return false
	}
	only := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	out, err := exec.CommandContext(t.Context(), Binary(t), "-test.v", "-test.run="+only).CombinedOutput() //nolint:gosec // this test itself
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()+" (") {
		t.Fatalf("without the race detector it did not pass: %v\n%s", err, out)
	}
	t.Logf("%s", out)
	return true
}

package harness

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
)

// BinaryWithoutRace returns a test binary of the package under test that has no race
// detector in it: this one, or one that is built for the purpose. The detector would distort a measurement of memory.
func BinaryWithoutRace(t testing.TB) string {
	t.Helper()
	if !hasRaceDetector {
		exe, err := os.Executable()
		if err != nil {
			t.Fatal(err)
		}
		return exe
	}
	path := filepath.Join(t.TempDir(), "without-race.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-race=false", "-tags="+buildTags(), "-vet=off", "-ldflags=-s -w", "-o", path, ".")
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

// RerunWithoutRace runs t in [BinaryWithoutRace] if this program has the race detector, and reports whether it did.
// If so, the caller should return. It is for tests with large inputs, which the detector slows
// tenfold, and whose code small tests also cover. t must have no subtests.
func RerunWithoutRace(t *testing.T) bool {
	t.Helper()
	if !hasRaceDetector {
		return false
	}
	only := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	out, err := exec.CommandContext(t.Context(), BinaryWithoutRace(t), "-test.v", "-test.run="+only).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()+" (") {
		t.Fatalf("without the race detector it did not pass: %v\n%s", err, out)
	}
	t.Logf("%s", out)
	return true
}

package main

import (
	"os"
	"os/exec"
	"regexp"
	"testing"
)

func TestMain(m *testing.M) {
	if os.Getenv("EMBED_AS_PROGRAM") != "" {
		main()
		return
	}
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestRunInMemory_CutsOverAndRollsBack(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	must(t, err)
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), self)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "EMBED_AS_PROGRAM=1", "TMPDIR="+dir, "GORACE=atexit_sleep_ms=0")
	out, err := cmd.CombinedOutput()
	want := regexp.MustCompile(`(?s)job +\w+ \(copy-orders\).*checklist.*draft sha256:.*proven: [1-9]\d* records, 0 missing.*rolled back.*every record exactly once\n$`)
	if err != nil || !want.Match(out) {
		t.Errorf("%v; want %s in:\n%s", err, want, out)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the run has left %v, want no files: %v", left, err)
	}
}

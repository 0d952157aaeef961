package lab

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

func TestProgramReceivesCommandsOnStandardInput(t *testing.T) {
	home := t.TempDir()
	program(t, filepath.Join(home, "bin"), "java", `case $1 in -version) echo 'openjdk version "17"' >&2; exit;; esac
echo "ready with $*"; while read -r line; do echo "heard $line"; done; echo over; exec sleep 600`)
	t.Setenv("JAVA17_HOME", home)
	p := StartProgram(t, Program{Name: "copy", Args: []string{"-cp", "jars", "Main"}, Ready: func(log string) bool { return strings.Contains(log, "ready") }})
	if want := "-XX:TieredStopAtLevel=1 -cp jars Main\n"; !strings.Contains(p.Log(), want) {
		t.Errorf("log %q lacks %q", p.Log(), want)
	}
	p.Tell(t, "stop here")
	harness.Await(t, "the answer", func() bool { return strings.Contains(p.Log(), "heard stop here\n") })
	p.Kill(t)
	if got := judge(t, func(t testing.TB) { p.Tell(t, "again") }); got.outcome != "failed" || !strings.Contains(got.message, `copy: telling it "again"`) {
		t.Errorf("%s: %s", got.outcome, got.message)
	}
	quiet := shell(t, `echo READY; exec sleep 600`)
	if err := quiet.start(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := judge(t, func(t testing.TB) { quiet.Tell(t, "hello") }); got.outcome != "failed" || got.message != "shell: nobody reads its standard input" {
		t.Errorf("%s: %s", got.outcome, got.message)
	}
}

func TestStagesOfOthersAreNamedInRequire(t *testing.T) {
	for _, tc := range []struct {
		outcome, message string
		missing          []string
	}{
		{"", "", nil},
		{"failed", "stage flink cannot run here: mvn: gone", []string{"mvn: gone"}},
		{"failed", "stage flink cannot run here: mvn: gone; java: gone", []string{"mvn: gone", "java: gone"}},
	} {
		got := judge(t, func(t testing.TB) { RequireParts(t, Flink, tc.missing...) })
		if got.outcome != tc.outcome || got.message != tc.message {
			t.Errorf("%q: %s: %q, want %s: %q", tc.missing, got.outcome, got.message, tc.outcome, tc.message)
		}
	}
	if got := judge(t, func(t testing.TB) { Require(t, Flink) }); got.outcome != "failed" || !strings.Contains(got.message, "flinklab") {
		t.Errorf("%s: %s", got.outcome, got.message)
	}
}

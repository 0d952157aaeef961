//go:build slow && linux

package harness

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

func TestSuitesContinuesAndKeepsEveryResult(t *testing.T) {
	script := filepath.Join(Root(t), ".ci", "suites.sh")
	t.Chdir(t.TempDir())
	results := t.TempDir()
	t.Setenv("SUITES_DIR", results)
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	shell := func(line string) string {
		t.Helper()
		out, err := exec.Command("sh", "-ec", line).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	commit := func(change string) string {
		return shell(change + "; git add .; git -c user.name=li -c user.email=li@example.com commit -qm change; git rev-parse --short=8 HEAD")
	}
	// suites runs life, which is the given command, and ci.
	suites := func(life string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), script, "life", "ci")
		cmd.Env = append(os.Environ(), "LIFE="+life)
		return cmd
	}
	row := regexp.MustCompile(`(?m)^\| (\w+) \| (\w+) \| (\w{8}) `)
	expect := func(life string, status int, ran, want string) {
		t.Helper()
		cmd := suites(life)
		out, _ := cmd.CombinedOutput()
		var got []string
		for _, r := range row.FindAllStringSubmatch(string(out), -1) {
			got = append(got, r[1]+" "+r[2])
			if r[3] != ran {
				t.Errorf("%s ran on %s, want %s", r[1], r[3], ran)
			}
		}
		if cmd.ProcessState.ExitCode() != status || strings.Join(got, ", ") != want {
			t.Fatalf("got %s, want status %d and %q:\n%s", cmd.ProcessState, status, want, out)
		}
	}

	first := commit(`git init -q; mkdir .ci; echo 'test ! -e README.md' >.ci/run; echo 'life: ; @eval "$$LIFE"' >Makefile`)
	shell("touch README.md") // a clean checkout lacks it
	expect("false", 1, first, "ci passed, life FAILED")

	interrupted := suites(`sh -c 'echo $PPID' >../pid; touch ../started; exec sleep 600`)
	if err := interrupted.Start(); err != nil {
		t.Fatal(err)
	}
	Eventually(t, func() error {
		_, err := os.Stat(filepath.Join(results, "started"))
		return err
	})
	expect("true", 2, "", "") // one run at a time
	interrupted.Process.Signal(syscall.SIGTERM)
	if interrupted.Wait() == nil {
		t.Error("an interrupted run has succeeded")
	}
	shell(`test ! -e "/proc/$(cat "$SUITES_DIR/pid")"`)

	const history = "ci passed, life FAILED, life interrupted, life passed"
	expect("true", 0, first, history)
	commit("echo text >README.md")
	expect("false", 0, first, history)
	for _, change := range []string{"touch main.go", "mkdir -p a/testdata; touch a/testdata/input.md"} {
		expect("true", 1, commit(change), "ci FAILED, life passed")
	}
}

package lab

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// A Site is a stage with the program, and the directory in which a user runs it. A copy shares the servers.
type Site struct {
	*Lab
	// T is the test that the methods fail.
	T       testing.TB
	Program string
	// Dir is the program's working directory. The methods' files are relative to it.
	Dir string
	// Env adds to the program's environment.
	Env []string
}

// StartSite builds the program, and calls [Start].
func StartSite(t testing.TB, o Options) Site {
	t.Helper()
	return Site{T: t, Program: harness.Program(t), Dir: t.TempDir(), Lab: Start(t, o)}
}

// In returns the site for another test or directory.
func (s Site) In(t testing.TB, dir string) Site {
	s.T = t
	s.Dir = dir
	return s
}

// An Output describes one run of the program.
type Output struct {
	Stdout, Stderr string
	Took           time.Duration
	Status         int
}

// All returns the standard output, followed by the standard error.
func (o Output) All() string { return o.Stdout + o.Stderr }

const (
	// Killed is the exit status of a process that was ended by a signal.
	Killed = -1
	// AnyStatus makes [Site.Run] accept every exit status.
	AnyStatus = -2
)

// Command returns a command of the program that has not started.
func (s Site) Command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, s.Program, args...)
	cmd.Dir = s.Dir
	cmd.Env = append(os.Environ(), s.Env...)
	return cmd
}

// Run runs the program for at most ten minutes, and fails the test unless it exits with the status.
func (s Site) Run(status int, args ...string) Output {
	s.T.Helper()
	return s.RunUntil(s.T.Context(), status, args...)
}

// RunUntil is like [Site.Run], and sends SIGKILL when the context ends.
func (s Site) RunUntil(ctx context.Context, status int, args ...string) Output {
	s.T.Helper()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := s.Command(ctx, args...)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	began := time.Now()
	if err := cmd.Run(); cmd.ProcessState == nil {
		s.T.Fatal(err)
	}
	out := Output{Stdout: stdout.String(), Stderr: stderr.String(), Took: time.Since(began), Status: cmd.ProcessState.ExitCode()}
	transcript := fmt.Sprintf("$ flinkmm2 %s (%.1f s)\n%s", strings.Join(args, " "), out.Took.Seconds(), out.All())
	if out.Status != status && status != AnyStatus {
		s.T.Fatalf("exit status %d, want %d\n%s", out.Status, status, transcript)
	}
	if _, isTest := s.T.(*testing.T); isTest { // a benchmark always prints its log
		s.T.Log(transcript)
	}
	return out
}

// ApprovalHint matches the flag with which the program asks for an approval. Its group is the digest.
var ApprovalHint = regexp.MustCompile(`--approve (sha256:[0-9a-f]{64})`)

// Digest returns the digest that the program's last hint asks the user to approve.
func (s Site) Digest(o Output) string {
	s.T.Helper()
	found := ApprovalHint.FindAllStringSubmatch(o.Stderr, -1)
	if found == nil {
		s.T.Fatalf("the program does not say what to approve:\n%s", o.Stderr)
	}
	return found[len(found)-1][1]
}

// Read returns the text of a file.
func (s Site) Read(file string) string {
	s.T.Helper()
	text, err := os.ReadFile(filepath.Join(s.Dir, file))
	if err != nil {
		s.T.Fatal(err)
	}
	return string(text)
}

// Write replaces a file in one step, because a watching process may read it at any time.
func (s Site) Write(file, text string) {
	s.T.Helper()
	path := filepath.Join(s.Dir, file)
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		s.T.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		s.T.Fatal(err)
	}
}

// Edit replaces old with new strings in a file, and returns how many lines it has changed.
func (s Site) Edit(file string, oldAndNew ...string) (edited int) {
	s.T.Helper()
	replacer := strings.NewReplacer(oldAndNew...)
	lines := strings.Split(s.Read(file), "\n")
	for i, line := range lines {
		lines[i] = replacer.Replace(line)
		if lines[i] != line {
			edited++
		}
	}
	s.Write(file, strings.Join(lines, "\n"))
	return edited
}

// Attest fills in the attestations that init leaves open, and returns how many lines it has changed.
func (s Site) Attest(file string) int {
	s.T.Helper()
	return s.Edit(file, `by: ""`, "by: li", "autoRestartOff: {value: false}", "autoRestartOff: {value: true}", "# maxDuplicates:", "maxDuplicates:")
}

// Waive uncomments the waivers that init has prepared, and returns their number.
func (s Site) Waive(file string) int {
	s.T.Helper()
	s.Edit(file, "# accept:", "accept:")
	return s.Edit(file, "#   - {check:", "  - {check:")
}

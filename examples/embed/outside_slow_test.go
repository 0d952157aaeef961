//go:build slow && unix

package main

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

const module = "github.com/flinkmm2/flinkmm2"

// The tool is this example, built in a module outside the checkout, where only public packages can
// be imported. The program is flinkmm2. One of them begins a migration and gets SIGKILL during the
// pause, and one of them continues. Both run with their default settings.
func TestAKilledCutoverContinues(t *testing.T) {
	t.Parallel()
	program := harness.Program(t)

	for _, c := range []struct {
		name          string
		first, second func(*trial) operator
		kill          func(*trial, []string)
	}{
		{"the tool, killed before it sees the savepoint", (*trial).tool, (*trial).tool, (*trial).killDuringStop},
		{"the tool, killed while it writes the offsets", (*trial).tool, (*trial).tool, (*trial).killDuringWrite},
		{"the program continues the tool", (*trial).tool, (*trial).program, (*trial).killDuringWrite},
		{"the tool continues the program", (*trial).program, (*trial).tool, (*trial).killDuringStop},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			env, err := workspacetest.Start(t.Context())
			must(t, err)
			t.Cleanup(env.Close)
			r := &trial{T: t, env: env, dir: t.TempDir(), programPath: program, toolPath: buildTool(t, env)}
			first, second := c.first(r), c.second(r)

			digest := regexp.MustCompile(`sha256:[0-9a-f]{64}`).FindString(first.draft())
			c.kill(r, first.cutover(digest))
			r.wantPause()
			must(t, env.Produce(t.Context(), 50))

			if out := execute(t, r.dir, second.cutover(digest)...); !strings.Contains(out, "proven") {
				t.Errorf("want a proof in:\n%s", out)
			}
			audit := execute(t, r.dir, program, "audit", "state/evidence.tar")
			for _, claim := range []string{"journal", "story", "positions", "backup", "writes", "start", "proof", "report"} {
				if !strings.Contains(audit, "\n"+claim+": shown") {
					t.Errorf("want the claim %q to be shown in:\n%s", claim, audit)
				}
			}
			must(t, env.CheckCopy(t.Context()))
			if stops := env.JobManager.Stops(); len(stops) != 1 || env.JobManager.Running() {
				t.Errorf("Flink has received the stops %q, and runs: %t; want one stop", stops, env.JobManager.Running())
			}
		})
	}
}

// building lets later builds use the packages that the first one has compiled.
var building sync.Mutex

// buildTool does what a user does: it copies the example to a new module, and changes the addresses.
func buildTool(t *testing.T, env *workspacetest.Env) (path string) {
	t.Helper()
	checkout, err := filepath.Abs("../..")
	must(t, err)
	read := func(name string) string {
		text, err := os.ReadFile(name)
		must(t, err)
		return string(text)
	}
	code := read("main.go")
	for sample, address := range map[string]string{
		setup.Flink: env.Flink, setup.Connect[0]: env.Connect, setup.Source.Bootstrap[0]: env.Source[0], setup.Target.Bootstrap[0]: env.Target[0],
	} {
		if n := strings.Count(code, sample); n != 1 {
			t.Fatalf("main.go has %s %d times, want once", sample, n)
		}
		code = strings.Replace(code, sample, address, 1)
	}
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":  "module example.com/tool\n\ngo 1.27.0\n\nrequire " + module + " v0.0.0\n\nreplace " + module + " => " + checkout + "\n",
		"go.sum":  read("../../go.sum"),
		"main.go": code, "memory.go": read("memory.go"),
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	building.Lock()
	defer building.Unlock()
	execute(t, dir, "go", "build", "-mod=mod", "-o", "tool", ".")
	return filepath.Join(dir, "tool")
}

// execute runs a command that must succeed, and returns its standard output.
func execute(t *testing.T, dir string, argv ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.Stderr, cmd.Env = dir, &stderr, append(os.Environ(), "GOWORK=off")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%q: %v\n%s%s", argv, err, out, &stderr)
	}
	return string(out)
}

// A trial is one migration, with its servers and its working directory.
type trial struct {
	*testing.T
	env                        *workspacetest.Env
	dir, toolPath, programPath string
}

// An operator uses either the tool or the program.
type operator struct {
	draft   func() (output string) // init and dry run
	cutover func(digest string) (argv []string)
}

func (r *trial) tool() operator {
	return operator{
		draft:   func() string { return execute(r.T, r.dir, r.toolPath, "draft") },
		cutover: func(digest string) []string { return []string{r.toolPath, "cutover", "ana", digest} },
	}
}

func (r *trial) program() operator {
	return operator{
		draft: func() string {
			execute(r.T, r.dir, r.programPath, "init", "--flink", r.env.Flink, "--job", r.env.Job, "--connect", r.env.Connect,
				"--source-bootstrap", r.env.Source[0], "--target-bootstrap", r.env.Target[0])
			path := filepath.Join(r.dir, "migration.yaml")
			text, err := os.ReadFile(path)
			must(r.T, err)
			attest := strings.NewReplacer(`by: ""`, "by: li", "{value: false}", "{value: true}", "# maxDuplicates", "maxDuplicates")
			must(r.T, os.WriteFile(path, []byte(attest.Replace(string(text))), 0o600))
			return execute(r.T, r.dir, r.programPath, "-f", "migration.yaml", "cutover", "--dry-run")
		},
		cutover: func(digest string) []string {
			return []string{r.programPath, "-f", "migration.yaml", "cutover", "--approve", digest, "--by", "ana"}
		},
	}
}

// killDuringStop kills the cutover once Flink has its request. The job then stops unobserved.
func (r *trial) killDuringStop(argv []string) {
	flink := r.env.JobManager
	release := flink.HoldStops()
	r.killWhen(argv, func() bool { return len(flink.Stops()) > 0 })
	release()
	harness.Await(r, "the job to stop", func() bool { return !flink.Running() })
}

// killDuringWrite kills the cutover while it waits for the response to its write of the offsets.
func (r *trial) killDuringWrite(argv []string) {
	delay := r.env.Worker.Inject(connecttest.Delay{Method: http.MethodPatch, Path: "/connectors/*/offsets", For: time.Hour})
	defer delay.Remove()
	r.killWhen(argv, func() bool { return delay.Hits() > 0 && !r.env.JobManager.Running() })
}

func (r *trial) killWhen(argv []string, reached func() bool) {
	ctx, kill := context.WithTimeout(r.Context(), 2*time.Minute) // the end of the context sends SIGKILL
	defer kill()
	go func() {
		for ctx.Err() == nil && !reached() {
			time.Sleep(5 * time.Millisecond)
		}
		kill()
	}()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir = r.dir
	out, err := cmd.CombinedOutput()
	exit, exited := errors.AsType[*exec.ExitError](err)
	if !exited || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL || !reached() {
		r.Fatalf("%q ended with %v, want SIGKILL during the pause:\n%s", argv, err, out)
	}
}

// wantPause checks that nothing is copying.
func (r *trial) wantPause() {
	connect, err := connectrest.New(r.env.Connect)
	must(r.T, err)
	status, err := connect.Status(r.Context(), r.env.Job)
	must(r.T, err)
	if status.Connector.State != connectrest.StateStopped || r.env.JobManager.Running() {
		r.Fatalf("the connector is %s, and the job runs: %t; want both stopped", status.Connector.State, r.env.JobManager.Running())
	}
}

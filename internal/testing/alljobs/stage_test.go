//go:build e2e

package alljobs

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var (
	program = flag.String("alljobs.program", "", "the program to run, instead of one that is built from this tree")
	hold    = flag.Bool("alljobs.hold", false, "at the end, keep the servers running until the file that is named in the output is removed")
)

// patience limits every wait for a server or the program.
const patience = 5 * time.Minute

// A stage holds the servers, the load, and the directory in which the user runs the program.
type stage struct {
	*lab.Lab
	t       testing.TB
	load    *load
	program string
	dir     string
	env     []string // added to the program's environment
}

func newStage(t testing.TB, o lab.Options) *stage {
	t.Helper()
	s := &stage{t: t, program: *program, dir: t.TempDir()}
	if s.program == "" {
		s.program = filepath.Join(t.TempDir(), "flinkmm2")
		if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", s.program, "../../../cmd/flinkmm2").CombinedOutput(); err != nil {
			t.Fatalf("go build: %v\n%s", err, out)
		}
	}
	s.Lab = lab.Start(t, o)
	s.load = startLoad(t, s.Source)
	return s
}

// holdServers must be deferred, because the load ends before the cleanups run.
func (s *stage) holdServers() {
	if !*hold {
		return
	}
	file := filepath.Join(s.dir, "hold")
	must(s.t, os.WriteFile(file, []byte(strings.Join(s.env, "\n")), 0o600))
	fmt.Printf("The servers keep running until you remove %s\n", file)
	for _, err := os.Stat(file); err == nil; _, err = os.Stat(file) {
		time.Sleep(time.Second)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t testing.TB, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(patience); !done(); time.Sleep(250 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited %s for %s", patience, what)
		}
	}
}

func decode[T any](t testing.TB, text []byte) (value T) {
	t.Helper()
	if err := json.Unmarshal(text, &value); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return value
}

// call sends a request without a body, and returns the body of a successful response.
func call(ctx context.Context, method, url string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, http.NoBody)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s: %s: %s", method, url, resp.Status, body)
	}
	return body, err
}

func get[T any](t testing.TB, url string) T {
	t.Helper()
	body, err := call(t.Context(), http.MethodGet, url)
	must(t, err)
	return decode[T](t, body)
}

func freeAddress(t testing.TB) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	return l.Addr().String()
}

// An output is what one run of the program printed, and how long it took.
type output struct {
	stdout, stderr string
	took           time.Duration
	status         int
}

const (
	// killed is the exit status of a process that was ended by a signal.
	killed = -1
	// anyStatus makes run accept every exit status.
	anyStatus = -2
)

func (s *stage) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, s.program, args...)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), s.env...)
	return cmd
}

// run runs the program, and fails the test unless it exits with the status.
func (s *stage) run(status int, args ...string) output {
	s.t.Helper()
	return s.runUntil(s.t.Context(), status, args...)
}

// runUntil is like run, and sends SIGKILL when the context ends.
func (s *stage) runUntil(ctx context.Context, status int, args ...string) output {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 2*patience)
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := s.command(ctx, args...)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	began := time.Now()
	err := cmd.Run()
	took := time.Since(began)
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		must(s.t, err)
	}
	transcript := fmt.Sprintf("$ flinkmm2 %s (%.1f s)\n%s%s", strings.Join(args, " "), took.Seconds(), &stdout, &stderr)
	got := cmd.ProcessState.ExitCode()
	if got != status && status != anyStatus {
		s.t.Fatalf("exit status %d, want %d\n%s", got, status, transcript)
	}
	if _, isTest := s.t.(*testing.T); isTest { // a benchmark always prints its log
		s.t.Log(transcript)
	}
	return output{stdout.String(), stderr.String(), took, got}
}

// A daemon is a process that runs until it is stopped or the test ends.
type daemon struct {
	pid    int
	log    string
	exited chan struct{}
	stop   func()
}

// startDaemon starts the command that newCommand returns. If the test fails, its output is part of the test's.
func startDaemon(t testing.TB, newCommand func(context.Context) *exec.Cmd) *daemon {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	defer log.Close()
	ctx, kill := context.WithCancel(t.Context())
	d := &daemon{log: log.Name(), exited: make(chan struct{})}
	d.stop = func() {
		kill()
		<-d.exited
	}
	cmd := newCommand(ctx)
	cmd.Stdout = log
	cmd.Stderr = log
	must(t, cmd.Start())
	d.pid = cmd.Process.Pid
	go func() {
		_ = cmd.Wait() // it ends by a kill
		close(d.exited)
	}()
	t.Cleanup(func() {
		d.stop()
		if t.Failed() {
			t.Logf("%s:\n%s", cmd, d.output())
		}
	})
	return d
}

func (d *daemon) output() string {
	text, _ := os.ReadFile(d.log)
	return string(text)
}

func (d *daemon) running() bool {
	select {
	case <-d.exited:
		return false
	default:
		return true
	}
}

// watch starts watch --follow on a directory, and returns the address of its metrics.
func (s *stage) watch(dir string, every time.Duration) (*daemon, string) {
	s.t.Helper()
	address := freeAddress(s.t)
	return s.watchAt(address, dir, every), address
}

// watchAt starts watch --follow with further flags, and returns when it serves metrics at the address.
func (s *stage) watchAt(address, dir string, every time.Duration, flags ...string) *daemon {
	s.t.Helper()
	args := []string{"-f", dir, "watch", "--follow", "--every", every.String(), "--metrics-addr", address}
	watcher := startDaemon(s.t, func(ctx context.Context) *exec.Cmd {
		return s.command(ctx, append(args, flags...)...)
	})
	await(s.t, "the metrics of watch", func() bool {
		_, err := call(s.t.Context(), http.MethodGet, "http://"+address+"/metrics")
		return err == nil || !watcher.running()
	})
	if !watcher.running() {
		s.t.Fatal("the watching process has ended")
	}
	return watcher
}

// initAll runs init --all on the Flink clusters. Further flags can follow their URLs.
func (s *stage) initAll(dir string, flinks ...string) output {
	s.t.Helper()
	args := []string{"-f", dir, "init", "--all"}
	for _, url := range flinks {
		if strings.HasPrefix(url, "http") {
			args = append(args, "--flink")
		}
		args = append(args, url)
	}
	return s.run(0, append(args, s.clusterFlags()...)...)
}

func (s *stage) clusterFlags() []string {
	return []string{"--source-bootstrap", s.Source.Bootstrap, "--target-bootstrap", s.Target.Bootstrap, "--connect", s.Worker.RESTURL}
}

// attest fills in the attestations that init leaves open, and returns how many lines it has changed.
func (s *stage) attest(file string) int {
	s.t.Helper()
	return s.edit(file, `by: ""`, "by: li", "autoRestartOff: {value: false}", "autoRestartOff: {value: true}", "# maxDuplicates:", "maxDuplicates:")
}

// waive uncomments the waivers that init has prepared in a directory, and returns their number.
func (s *stage) waive(dir string) (waivers int) {
	s.t.Helper()
	for _, file := range s.migrations(dir) {
		s.edit(file, "# accept:", "accept:")
		waivers += s.edit(file, "#   - {check:", "  - {check:")
	}
	return waivers
}

// migrations returns the migration files of a directory, relative to the user's directory.
func (s *stage) migrations(dir string) []string {
	s.t.Helper()
	files, err := filepath.Glob(filepath.Join(s.dir, dir, "*", "migration.yaml"))
	must(s.t, err)
	for i, file := range files {
		files[i] = strings.TrimPrefix(file, s.dir+string(filepath.Separator))
	}
	return files
}

func (s *stage) read(file string) string {
	s.t.Helper()
	text, err := os.ReadFile(filepath.Join(s.dir, file))
	must(s.t, err)
	return string(text)
}

// write replaces a file in one step, because the watching process may read it at any time.
func (s *stage) write(file, text string) {
	s.t.Helper()
	path := filepath.Join(s.dir, file)
	must(s.t, os.WriteFile(path+".new", []byte(text), 0o600))
	must(s.t, os.Rename(path+".new", path))
}

// edit replaces old with new strings in a file, and returns how many lines it has changed.
func (s *stage) edit(file string, oldAndNew ...string) (edited int) {
	s.t.Helper()
	replacer := strings.NewReplacer(oldAndNew...)
	lines := strings.Split(s.read(file), "\n")
	for i, line := range lines {
		if lines[i] = replacer.Replace(line); lines[i] != line {
			edited++
		}
	}
	s.write(file, strings.Join(lines, "\n"))
	return edited
}

var approvalHint = regexp.MustCompile(`--approve (sha256:[0-9a-f]{64})`)

// digest returns the digest that the program's last hint asks the user to approve.
func (s *stage) digest(o output) string {
	s.t.Helper()
	found := approvalHint.FindAllStringSubmatch(o.stderr, -1)
	if found == nil {
		s.t.Fatalf("the program does not say what to approve:\n%s", o.stderr)
	}
	return found[len(found)-1][1]
}

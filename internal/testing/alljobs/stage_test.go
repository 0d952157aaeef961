//go:build e2e

package alljobs

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var (
	program = flag.String("alljobs.program", "", "the program to run, instead of one that is built from this tree")
	hold    = flag.Bool("alljobs.hold", false, "at the end, keep the servers running until the file that is named in the output is removed")
)

// patience limits every wait for a server.
const patience = 5 * time.Minute

var await = harness.Waiter{Patience: patience, Every: 250 * time.Millisecond}.Await

// A stage is a site with a load on its source.
type stage struct {
	lab.Site
	load *load
}

func newStage(t testing.TB, o lab.Options) *stage {
	t.Helper()
	s := lab.StartSite(t, o)
	if *program != "" {
		s.Program = *program
	}
	return &stage{Site: s, load: startLoad(t, s.Source)}
}

// holdServers must be deferred, because the load ends before the cleanups run.
func (s *stage) holdServers() {
	if !*hold {
		return
	}
	file := filepath.Join(s.Dir, "hold")
	must(s.T, os.WriteFile(file, []byte(strings.Join(s.Env, "\n")), 0o600))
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
	s.T.Helper()
	address := harness.ClosedAddress(s.T)
	return s.watchAt(address, dir, every), address
}

// watchAt starts watch --follow with further flags, and returns when it serves metrics at the address.
func (s *stage) watchAt(address, dir string, every time.Duration, flags ...string) *daemon {
	s.T.Helper()
	args := []string{"-f", dir, "watch", "--follow", "--every", every.String(), "--metrics-addr", address}
	watcher := startDaemon(s.T, func(ctx context.Context) *exec.Cmd {
		return s.Command(ctx, append(args, flags...)...)
	})
	await(s.T, "the metrics of watch", func() bool {
		_, err := call(s.T.Context(), http.MethodGet, "http://"+address+"/metrics")
		return err == nil || !watcher.running()
	})
	if !watcher.running() {
		s.T.Fatal("the watching process has ended")
	}
	return watcher
}

// initAll runs init --all on the Flink clusters. Further flags can follow their URLs.
func (s *stage) initAll(dir string, flinks ...string) lab.Output {
	s.T.Helper()
	args := []string{"-f", dir, "init", "--all"}
	for _, url := range flinks {
		if strings.HasPrefix(url, "http") {
			args = append(args, "--flink")
		}
		args = append(args, url)
	}
	return s.Run(0, append(args, s.clusterFlags()...)...)
}

func (s *stage) clusterFlags() []string {
	return []string{"--source-bootstrap", s.Source.Bootstrap, "--target-bootstrap", s.Target.Bootstrap, "--connect", s.Worker.RESTURL}
}

// waive uncomments the waivers that init has prepared in a directory, and returns their number.
func (s *stage) waive(dir string) (waivers int) {
	s.T.Helper()
	for _, file := range s.migrations(dir) {
		waivers += s.Waive(file)
	}
	return waivers
}

// migrations returns the migration files of a directory, relative to the user's directory.
func (s *stage) migrations(dir string) []string {
	s.T.Helper()
	files, err := filepath.Glob(filepath.Join(s.Dir, dir, "*", "migration.yaml"))
	must(s.T, err)
	for i, file := range files {
		files[i] = strings.TrimPrefix(file, s.Dir+string(filepath.Separator))
	}
	return files
}

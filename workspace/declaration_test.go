package workspace_test

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// onLine is a log destination that calls a function for each line.
type onLine func(string)

func (f onLine) Write(p []byte) (int, error) {
	f(string(p))
	return len(p), nil
}

func TestDeclaration_Complete_WaitsForNewWorkersOnOneBroker(t *testing.T) {
	t.Parallel()
	env, err := workspacetest.Start(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer env.Close()
	worker, err := url.Parse(env.Connect)
	if err != nil {
		t.Fatal(err)
	}
	var started atomic.Bool
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !started.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		httputil.NewSingleHostReverseProxy(worker).ServeHTTP(w, r)
	}))
	defer service.Close()
	logger := slog.New(slog.NewTextHandler(onLine(func(line string) {
		if strings.Contains(line, "waiting for the workers") {
			started.Store(true)
		}
	}), nil))

	dir := t.TempDir()
	path := filepath.Join(dir, "declared.yaml")
	if err := os.WriteFile(path, fmt.Appendf(nil, `
flink: {rest: %q, job: %q}
source: {bootstrap: %q}
target: {bootstrap: %q}
connect: {urls: [%q], topics: {config: configs, offset: offsets, status: status}}
workers: {group: workers, count: 1}
positions: {from: savepoint}
state: {dir: %q}
attest: {by: li, isolation: {value: read_uncommitted}, autoRestartOff: {value: true}, maxDuplicates: {value: 0}}
`, env.Flink, env.Job, env.Source[0], env.Target[0], service.URL, dir), 0o600); err != nil {
		t.Fatal(err)
	}
	declared, err := workspace.ReadDeclaration(path, workspace.Options{Logger: logger})
	if err != nil {
		t.Fatal(err)
	}
	completed, found, err := declared.Complete(t.Context(), workspace.CompleteOptions{Refresh: true})
	if err != nil || found.Topics[0].Name != workspacetest.Topic {
		t.Fatalf("got %v, %v; want the job's topic", found, err)
	}
	if _, err := workspace.Open(completed, workspace.Options{}); err != nil {
		t.Error(err)
	}
	if again, found, err := declared.Complete(t.Context(), workspace.CompleteOptions{}); again != completed || found != nil || err != nil {
		t.Errorf("the second call returned %s, %v, %v; want the same file without a discovery", again, found, err)
	}
}

func TestReadDeclaration_RefusesPlaintextSecrets(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path, file := filepath.Join(dir, "declared.yaml"), filepath.Join(dir, "connector.json")
	for secret, refused := range map[string]bool{"hunter2": true, "${env:MM2_PASSWORD}": false} {
		settings := fmt.Sprintf(`{"source.cluster.sasl.jaas.config": "a.PlainLoginModule required username=\"mm2\" password=\"%s\";"}`, secret)
		for _, section := range []string{"connector: {config: " + settings, "generate: {sourceSecurity: " + settings, "generate: {targetSecurity: " + settings, fmt.Sprintf("connector: {file: %q", file)} {
			if err := errors.Join(os.WriteFile(file, []byte(settings), 0o600), os.WriteFile(path, fmt.Appendf(nil, "state: {dir: %q}\n%s}", dir, section), 0o600)); err != nil {
				t.Fatal(err)
			}
			_, err := workspace.ReadDeclaration(path, workspace.Options{})
			if (err != nil) != refused || refused && (!strings.Contains(err.Error(), "contains a secret") || strings.Contains(err.Error(), secret)) {
				t.Errorf("%s: got %v, want a refusal that hides the secret: %t", section, err, refused)
			}
		}
	}
}

func TestDeclaration_Complete_KeepsThePlansConfigAndJob(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flink, dir := e.AddJob("orders"), t.TempDir()
	copied := filepath.Join(e.Set.Dir, "orders", "migration.yaml")
	complete := func(job string, tasks int, o workspace.CompleteOptions) (string, error) {
		t.Helper()
		path := filepath.Join(dir, "declared.yaml")
		if err := os.WriteFile(path, fmt.Appendf(nil, `
flink: {rest: %q, %s}
source: {bootstrap: %q}
target: {bootstrap: %q}
connect: {urls: [%q], flushTimeout: 200ms}
generate: {tasks: %d}
window: 100ms
positions: {from: savepoint}
state: {dir: %q}
attest: {by: li, isolation: {value: read_uncommitted}, autoRestartOff: {value: true}, maxDuplicates: {value: 10000}}
`, flink.URL, job, e.Source.ListenAddrs()[0], e.Target.ListenAddrs()[0], e.Worker.URL, tasks, dir), 0o600); err != nil {
			t.Fatal(err)
		}
		declared, err := workspace.ReadDeclaration(path, workspace.Options{})
		if err != nil {
			t.Fatal(err)
		}
		path, _, err = declared.Complete(t.Context(), o)
		return path, err
	}
	if _, err := complete("job: orders", 1, workspace.CompleteOptions{Pin: true, Copy: copied}); err != nil {
		t.Fatal(err)
	}
	w, err := workspace.Open(copied, workspace.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if _, err := w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied}); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		o     workspace.CompleteOptions
		tasks string
	}{
		{workspace.CompleteOptions{Pin: true}, "1"},
		{workspace.CompleteOptions{Update: true}, "2"},
		{workspace.CompleteOptions{}, "1"},
		{workspace.CompleteOptions{Update: true, Pin: true}, "2"},
		{workspace.CompleteOptions{}, "2"},
	} {
		path, err := complete("job: orders", 2, c.o)
		text, _ := os.ReadFile(path)
		if err != nil || !strings.Contains(string(text), `"tasks.max": "`+c.tasks+`"`) {
			t.Errorf("%+v: got %v, want %s tasks in\n%s", c.o, err, c.tasks, text)
		}
	}

	otherID := strings.Repeat("a", 32)
	for job, refused := range map[string]bool{
		"job: payments": true, "job: " + otherID: true, "resource: flink/flinkdeployment/payments": true,
		"job: " + flink.JobID(): false, "name: orders, job: " + otherID: false, "name: earlier, job: orders": false,
	} {
		_, err := complete(job, 2, workspace.CompleteOptions{})
		if got := err != nil && strings.Contains(err.Error(), "belongs to job orders"); got != refused || !got && err != nil {
			t.Errorf("%s: got %v, want a refusal: %t", job, err, refused)
		}
	}
}

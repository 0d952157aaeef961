package workspace_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// withoutKafkaMetrics returns the URL of a proxy that shows an old job without Kafka metrics, as
// flink.disable-metrics=true does.
func (f *fixture) withoutKafkaMetrics() string {
	flink, err := url.Parse(f.Flink)
	f.must(err)
	started := regexp.MustCompile(`"start-time":\d+`)
	proxy := httputil.NewSingleHostReverseProxy(flink)
	proxy.ModifyResponse = func(r *http.Response) error {
		defer r.Body.Close()
		body, err := io.ReadAll(r.Body)
		if strings.HasSuffix(r.Request.URL.Path, "/subtasks/metrics") {
			body = []byte(`[{"id": "Source__Kafka.numRecordsOut"}]`)
		}
		r.Header.Del("Content-Length")
		r.Body = io.NopCloser(bytes.NewReader(started.ReplaceAll(body, []byte(`"start-time":1700000000000`))))
		return err
	}
	server := httptest.NewServer(proxy)
	f.t.Cleanup(server.Close)
	return server.URL
}

func TestInitTakesTheTopicsOfAJobWithoutKafkaMetricsFromASavepoint(t *testing.T) {
	f := startJob(t)
	setup := f.setup()
	savepoint, err := f.JobManager.Savepoint(t.TempDir())
	f.must(err)
	setup.Savepoint = savepoint
	if _, err := workspace.Init(t.Context(), f.path, setup, workspace.Options{}); migration.ExitStatus(err) != 2 {
		t.Errorf("with metrics and a savepoint: %v, want a usage error", err)
	}

	setup.Flink, setup.Savepoint = f.withoutKafkaMetrics(), ""
	found, err := workspace.Init(t.Context(), f.path, setup, workspace.Options{})
	if migration.ExitStatus(err) != 3 || found.Assessment.Verdict != assess.NeedsDecision {
		t.Fatalf("without a savepoint: %v, want a refusal that needs a decision", err)
	}
	setup.Savepoint = savepoint
	f.initialize(setup)
	f.StartLoad()
	done := f.cutover(f.open(), workspace.CutoverOptions{})
	if !slices.ContainsFunc(done.Draft.Body.Findings, func(f offsetmap.Finding) bool {
		return f.Check == preflight.CheckNotACopy && f.Severity == offsetmap.Warn
	}) {
		t.Error("the draft does not warn that the job's input and output were not compared")
	}
	f.StopLoad()
	f.must(f.CheckCopy(t.Context()))
}

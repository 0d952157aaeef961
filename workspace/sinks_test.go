package workspace_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// showUnionTo makes Flink show a job in which the union of all sources goes to each of the sinks.
func (f *fixture) showUnionTo(sinks ...string) {
	type object = map[string]any
	jobManager, err := url.Parse(f.Flink)
	f.must(err)
	proxy := httputil.NewSingleHostReverseProxy(jobManager)
	proxy.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	proxy.ModifyResponse = func(r *http.Response) error {
		var body any
		if err := errors.Join(json.NewDecoder(r.Body).Decode(&body), r.Body.Close()); err != nil {
			return err
		}
		if job, _ := body.(object); job["vertices"] != nil {
			var vertices, inputs, nodes []object
			for _, v := range job["vertices"].([]any) {
				vertices = append(vertices, object{"id": v.(object)["id"], "name": "Source: Kafka", "parallelism": 1})
				inputs = append(inputs, object{"id": v.(object)["id"]})
			}
			for _, sink := range sinks {
				vertices = append(vertices, object{"id": "sink-" + sink, "name": sink + ": Writer -> " + sink + ": Committer"})
				nodes = append(nodes, object{"id": "sink-" + sink, "inputs": inputs})
			}
			job["vertices"] = vertices
			job["plan"] = object{"nodes": nodes}
		} else if strings.Contains(r.Request.URL.Path, "/vertices/sink-") {
			body = []object{{"id": "numRecordsIn"}}
		}
		text, err := json.Marshal(body)
		r.Body = io.NopCloser(bytes.NewReader(text))
		r.Header.Del("Content-Length")
		return err
	}
	server := httptest.NewServer(proxy)
	f.t.Cleanup(server.Close)
	f.Flink = server.URL
}

// refusesSinks requires that the dry run blocks with a finding about the sinks, and returns that finding.
func (f *fixture) refusesSinks(w *workspace.Workspace) offsetmap.Finding {
	f.t.Helper()
	_, err := w.DryRun(f.t.Context())
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok && f.JobManager.Running() {
		for _, found := range blocked.Findings {
			if found.Check == preflight.CheckNotReplaced && found.Scope == "sinks" {
				return found
			}
		}
	}
	f.t.Fatalf("got %v, want a finding about the sinks, and a running job", err)
	return offsetmap.Finding{}
}

// An application cluster is gone after the stop, so the plan has only the graph in the journal.
func TestCutoverNamesTheSinksOfAUnionThatIsWrittenTwice(t *testing.T) {
	f := startJob(t, withSecondSource(t, "refunds"), workspacetest.WithFlink(func(c *flinktest.Config) { c.Application = true }))
	f.showUnionTo("east", "west")
	f.initialize(f.setup())
	w := f.open()
	const want = `"Source: Kafka" (orders), "Source: Kafka" (refunds) reach 2 sinks ("east: Writer", "west: Writer")`
	if found := f.refusesSinks(w); !strings.Contains(found.Detail, want) {
		t.Errorf("the finding says %q, want %q", found.Detail, want)
	}
	f.must(w.Waive(offsetmap.Acceptance{Check: preflight.CheckNotReplaced, Scope: "sinks", By: "li", Reason: "nobody reads west"}))
	done := f.cutover(w, workspace.CutoverOptions{})
	if left := done.NotReplaced(); len(left) != 1 || !strings.Contains(left[0], want) || !strings.Contains(done.Report.Summary, want) {
		t.Errorf("the result says %q and the report %q, want %q in both", left, done.Report.Summary, want)
	}
}

func TestTwoMigrationsReplaceTwoSinksOfOneSource(t *testing.T) {
	east := startJob(t)
	east.StopLoad()
	// The job of the second environment stands for the second sink.
	env, err := workspacetest.Start(t.Context(), workspacetest.WithFlink(func(c *flinktest.Config) { c.Source = east.Source }))
	east.must(err)
	t.Cleanup(env.Close)
	env.StopLoad()
	east.must(errors.Join(east.JobManager.CatchUp(t.Context()), env.JobManager.CatchUp(t.Context())))
	east.showUnionTo("east", "west")
	west := &fixture{env, t, filepath.Join(t.TempDir(), "migration.yaml")}
	west.Source = east.Source
	west.Flink = east.Flink
	open := func(f *fixture) *workspace.Workspace {
		f.initialize(f.setup())
		w := f.open()
		f.must(w.Waive(offsetmap.Acceptance{Check: preflight.CheckNotReplaced, Scope: "sinks", By: "li", Reason: "each sink has a migration"}))
		return w
	}
	first, second := open(east), open(west)

	stopped, err := first.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied})
	east.must(err)
	env.JobManager.Cancel()
	east.StartLoad()
	done := east.cutover(first, workspace.CutoverOptions{Approval: migration.Approval{Digest: stopped.Plan.Digest, By: "ana"}})

	planned, err := second.Cutover(t.Context(), workspace.CutoverOptions{Savepoint: done.Savepoint, Until: migration.StageApplied})
	west.must(err)
	alsoDone := west.cutover(second, workspace.CutoverOptions{Approval: migration.Approval{Digest: planned.Plan.Digest, By: "ana"}})
	if len(done.NotReplaced()) != 1 || len(alsoDone.NotReplaced()) != 1 {
		t.Errorf("the results say %q and %q, want each to name the sinks", done.NotReplaced(), alsoDone.NotReplaced())
	}
}

func TestDryRunRefusesAJobWhoseOnlySinkWritesElsewhere(t *testing.T) {
	f := startJob(t, workspacetest.WithFlink(func(c *flinktest.Config) {
		createTopic(t, c.Target, "dr_orders", workspacetest.Partitions)
		c.Change = func(r *kgo.Record) bool { r.Topic = "dr_" + r.Topic; return true }
	}))
	f.initialize(f.setup())
	createTopic(t, f.Target, "wrong_orders", workspacetest.Partitions)
	connector := filepath.Join(filepath.Dir(f.path), "connector.json")
	for _, path := range []string{f.path, connector} {
		text, err := os.ReadFile(path)
		f.must(err)
		f.must(os.WriteFile(path, bytes.ReplaceAll(text, []byte("dr_"), []byte("wrong_")), 0o600))
	}
	if found := f.refusesSinks(f.open()); !strings.Contains(found.Detail, `none of the last records that sink "Sink: Writer" got`) {
		t.Errorf("the finding says %q, want it to name the sink whose records are not on the target", found.Detail)
	}
}

func TestDryRunShowsTheSourcesOfEachSink(t *testing.T) {
	f := startJob(t, withSecondSource(t, "refunds"))
	f.initialize(f.setup())
	draft, err := f.open().DryRun(t.Context())
	f.must(err)
	var page strings.Builder
	tables.Draft(&page, draft, hint.Reader{})
	for _, want := range []string{
		`"Source: Kafka" (orders) -> "Sink: Writer": the target has records`,
		`"Source: Kafka" (refunds) -> "Sink: Writer": no record shows that this sink writes to the target`,
	} {
		if !slices.ContainsFunc(strings.Split(page.String(), "\n"), func(line string) bool { return strings.HasPrefix(line, "sink\t"+want) }) {
			t.Errorf("the page lacks %q:\n%s", want, &page)
		}
	}
}

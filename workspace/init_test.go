package workspace_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// initAsPerson runs Init without attestations, requires the verdict, and fills in the usual three lines.
func (f *fixture) initAsPerson(setup workspace.Setup, want assess.Verdict) *workspace.Discovery {
	f.t.Helper()
	setup.Attest = nil
	found, err := workspace.Init(f.t.Context(), f.path, setup, workspace.Options{})
	f.must(err)
	if r := found.Assessment; r.Verdict != want {
		f.t.Fatalf("the verdict is %q, want %q: %v %v", r.Verdict, want, r.Reasons, found.Blocking)
	}
	f.edit(`by: ""`, "by: li", "{value: false}", "{value: true}", "# maxDuplicates:", "maxDuplicates:", "\nstate:", "\nwindow: 10ms\nstate:")
	return found
}

func (f *fixture) edit(oldAndNew ...string) {
	f.t.Helper()
	f.must(os.WriteFile(f.path, []byte(strings.NewReplacer(oldAndNew...).Replace(f.text())), 0o600))
}

func (f *fixture) dryRun() (*migration.Draft, error) { return f.open().DryRun(f.t.Context()) }

func checksOf(findings []offsetmap.Finding) (checks []string) {
	for _, f := range findings {
		checks = append(checks, f.Check)
	}
	return slices.Compact(checks)
}

func TestInit_ReadyMeansThatTheDryRunPasses(t *testing.T) {
	f := startJob(t)
	f.initAsPerson(f.setup(), assess.Ready)
	if files, _ := os.ReadDir(filepath.Dir(f.path)); len(files) != 2 {
		t.Errorf("init has written %v, want only the two files", files)
	}
	text := f.text()
	if line := strings.Split(text, "\n")[1]; !strings.Contains(line, "cutover --dry-run") {
		t.Errorf("line 2 does not lead to the dry run: %s", line)
	}
	if !strings.Contains(text, "tolerate after a worker crash\n  isolation: {value: read_uncommitted}\n") {
		t.Errorf("want the default level without a reminder:\n%s", text)
	}
	_, err := f.dryRun()
	f.must(err)
}

func TestInit_WritesEveryWaiverThatTheDryRunNeeds(t *testing.T) {
	f := startJob(t, workspacetest.WithFlink(func(c *flinktest.Config) {
		createTopic(t, c.Target, "narrow", 1)
		c.Change = func(r *kgo.Record) bool { r.Topic, r.Partition = "narrow", 0; return true }
	}))
	found := f.initAsPerson(f.setup(), assess.NeedsDecision)
	_, err := f.dryRun()
	blocked, _ := errors.AsType[*offsetmap.BlockedError](err)
	if blocked == nil || len(found.Blocking) < 2 || !slices.Equal(checksOf(blocked.Findings), checksOf(found.Blocking)) {
		t.Fatalf("init has found %v, want the findings of the dry run: %v", found.Blocking, err)
	}
	for _, one := range found.Blocking {
		if !strings.Contains(f.text(), one.Check) {
			t.Errorf("the file does not name %s:\n%s", one.Check, f.text())
		}
	}
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(f.Target...))
	f.must(err)
	defer admin.Close()
	_, err = admin.UpdatePartitions(t.Context(), workspacetest.Partitions, "narrow")
	f.must(err)
	f.edit("# drain:", "drain:")
	_, err = f.dryRun()
	f.must(err)
}

func TestForesee_ReturnsTheFindingsThatAnotherHides(t *testing.T) {
	var changes atomic.Bool
	f := startJob(t, workspacetest.WithFlink(func(c *flinktest.Config) {
		c.Change = func(r *kgo.Record) bool {
			if changes.Load() {
				r.Value = []byte("changed")
			}
			return true
		}
	}))
	f.initialize(f.setup())
	changes.Store(true)
	f.must(f.Produce(t.Context(), 10))
	f.must(f.JobManager.CatchUp(t.Context()))
	steps, err := f.open().Steps(t.Context())
	f.must(err)
	refused := &assess.Result{Reasons: []assess.Reason{{Verdict: assess.CannotBeReplaced, Text: "it changes values"}}}
	found, err := steps.Foresee(t.Context(), migration.CutoverRequest{
		Assessment: refused, Attestations: offsetmap.Attestations{Isolation: offsetmap.Attest(offsetmap.ReadUncommitted, "li", "the default")},
	})
	f.must(err)
	checks := checksOf(slices.DeleteFunc(found, func(f offsetmap.Finding) bool { return f.Severity != offsetmap.Block }))
	hidden := slices.Contains(checks, checkid.BoundaryContentChanged) || slices.Contains(checks, checkid.BoundaryNotDelivered)
	if !slices.Contains(checks, checkid.FlinkNotACopy) || !hidden {
		t.Errorf("got %v, want %s and the finding about the last records", checks, checkid.FlinkNotACopy)
	}
}

func TestInit_SaysThatTheDryRunWillFailWithoutASavepoint(t *testing.T) {
	f := startJob(t, workspacetest.WithFlink(func(c *flinktest.Config) { c.SavepointDir = "" }))
	found := f.initAsPerson(f.setup(), assess.NeedsDecision)
	if r := found.Assessment.Reasons; len(r) != 1 || !strings.Contains(r[0].Fix, "flink.savepointDir") || len(found.Blocking) > 0 {
		t.Errorf("got %v and %v, want only the advice to set the directory", r, found.Blocking)
	}
	f.edit("# savepointDir: s3://bucket/savepoints", "savepointDir: "+t.TempDir())
	_, err := f.dryRun()
	f.must(err)
}

func TestInit_LeavesAnUnknownTargetAsATODO(t *testing.T) {
	f := startJob(t, workspacetest.WithFlink(func(c *flinktest.Config) {
		createTopic(t, c.Source, "refunds", 1)
		createTopic(t, c.Target, "dr_refunds", 1)
		c.Topics = append(c.Topics, "refunds")
	}))
	if found := f.initAsPerson(f.setup(), assess.NeedsDecision); len(found.Blocking) > 0 {
		t.Errorf("got findings about a name that is a guess: %v", found.Blocking)
	}
	if _, err := workspace.Open(f.path, workspace.Options{}); err == nil || !strings.Contains(err.Error(), "fill in the target topic of refunds") {
		t.Errorf("before the answer: %v, want an error that names the topic", err)
	}
	f.edit(`"refunds": ""`, `"refunds": dr_refunds`)
	_, err := f.dryRun()
	f.must(err)
}

// A waiver from the search under a guessed name would later cover records that the job has lost.
func TestInit_ProposesNoWaiverForTheRecordsOfAnUnknownTarget(t *testing.T) {
	f := startJob(t, workspacetest.WithFlink(func(c *flinktest.Config) {
		createTopic(t, c.Source, "refunds", 2)
		c.Topics = append(c.Topics, "refunds")
		c.Change = func(r *kgo.Record) bool { return r.Topic != "refunds" }
	}))
	producer, err := kgo.NewClient(kgo.SeedBrokers(f.Source...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	f.must(err)
	defer producer.Close()
	for partition := range int32(2) {
		f.must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "refunds", Partition: partition, Value: fmt.Append(nil, "refund ", partition)}).FirstErr())
	}
	f.must(f.JobManager.CatchUp(t.Context()))
	if found := f.initAsPerson(f.setup(), assess.NeedsDecision); len(found.Blocking) > 0 {
		t.Errorf("got findings about a name that is a guess: %v", found.Blocking)
	}
}

func TestInit_NamesWhatBlocksAQuietTopicThoughItsTargetIsUnknown(t *testing.T) {
	f := startJob(t, workspacetest.WithFlink(func(c *flinktest.Config) {
		createTopic(t, c.Source, "refunds", 1)
		producer, err := kgo.NewClient(kgo.SeedBrokers(c.Source...))
		if err != nil {
			t.Fatal(err)
		}
		defer producer.Close()
		if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "refunds", Value: []byte("old")}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		c.MoreSources = [][]string{{"refunds"}}
		c.Version = "1.17.2"
		c.StartAtLatest = true
	}))
	f.must(f.Produce(t.Context(), 1))
	f.must(f.JobManager.CatchUp(t.Context()))
	found := f.initAsPerson(f.setup(), assess.NeedsDecision)
	for check, scope := range map[string]string{checkid.SourceUnread: "refunds-0", checkid.FlinkNotReplaced: "unproven"} {
		if !slices.ContainsFunc(found.Blocking, func(b offsetmap.Finding) bool { return b.Check == check && b.Scope == scope }) {
			t.Errorf("got %v, want %s for %s", found.Blocking, check, scope)
		}
	}
}

// startTransactionalJob starts a job whose source has a committed transaction.
func startTransactionalJob(t *testing.T) *fixture {
	t.Helper()
	f := startJob(t)
	f.StopLoad()
	producer, err := kgo.NewClient(kgo.SeedBrokers(f.Source...), kgo.TransactionalID("shop"))
	f.must(err)
	defer producer.Close()
	f.must(producer.BeginTransaction())
	f.must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: workspacetest.Topic, Value: []byte("paid")}).FirstErr())
	f.must(producer.EndTransaction(t.Context(), kgo.TryCommit))
	f.must(f.Produce(t.Context(), 1))
	f.must(f.JobManager.CatchUp(t.Context()))
	return f
}

func TestInit_DoesNotAssumeTheLevelForAProgram(t *testing.T) {
	f := startTransactionalJob(t)
	found, err := workspace.Init(t.Context(), f.path, f.setup(), workspace.Options{})
	f.must(err)
	if found.Assessment.Verdict != assess.NeedsDecision {
		t.Errorf("the verdict is %q, want %q", found.Assessment.Verdict, assess.NeedsDecision)
	}
	f.edit("\nstate:", "\nwindow: 10ms\nstate:")
	if _, err := f.dryRun(); !strings.Contains(fmt.Sprint(err), checkid.AttestIsolation) {
		t.Errorf("got %v, want a refusal by %s", err, checkid.AttestIsolation)
	}
}

func TestInit_AsksForTheLevelOfATransactionalSource(t *testing.T) {
	f := startTransactionalJob(t)
	f.initAsPerson(f.setup(), assess.NeedsDecision)
	_, err := f.dryRun()
	if blocked, _ := errors.AsType[*offsetmap.BlockedError](err); blocked == nil || blocked.Findings[0].Check != checkid.AttestIsolation {
		t.Fatalf("before the answer: %v, want %s", err, checkid.AttestIsolation)
	}
	unanswered := f.text()
	for _, level := range []offsetmap.Isolation{offsetmap.ReadCommitted, offsetmap.ReadUncommitted} {
		f.must(os.WriteFile(f.path, []byte(unanswered), 0o600))
		f.edit("# isolation: {value: LEVEL}", fmt.Sprintf("isolation: {value: %s}", level))
		if draft, err := f.dryRun(); err != nil || draft.Body.Isolation != level {
			t.Errorf("with the answer %s: %v, want a draft at that level", level, err)
		}
	}
}

// commitGroup commits an offset of each partition of the job's topic.
func (f *fixture) commitGroup(group string) {
	f.t.Helper()
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(f.Source...))
	f.must(err)
	defer admin.Close()
	var offsets kadm.Offsets
	for p := range int32(workspacetest.Partitions) {
		offsets.AddOffset(workspacetest.Topic, p, 100, -1)
	}
	f.must(admin.CommitAllOffsets(f.t.Context(), group, offsets))
}

func TestInit_OffersTheGroupsOfAJobWithoutAUsableSavepoint(t *testing.T) {
	t.Parallel()
	for name, flink := range map[string]func(*fixture) string{
		"restarting": func(f *fixture) string {
			return f.rewritingFlink(func(_ string, body []byte) []byte {
				return bytes.ReplaceAll(body, []byte(`"RUNNING"`), []byte(`"RESTARTING"`))
			})
		},
		"running between two restarts": func(f *fixture) string { return f.restartedAt(time.Now()) },
		"no metrics, and a savepoint that cannot be read": func(f *fixture) string {
			f.Flink = f.withoutKafkaMetrics()
			return f.rewritingFlink(func(_ string, body []byte) []byte {
				return bytes.ReplaceAll(body, []byte("/savepoint-"), []byte("/unreadable-"))
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := startJob(t)
			f.commitGroup("audit")
			f.commitGroup(f.Job)
			setup := f.setup()
			setup.Flink = flink(f)
			found, err := workspace.Init(t.Context(), f.path, setup, workspace.Options{})
			if migration.ExitStatus(err) != migration.ExitBlocked || len(found.FromGroup) != 2 || found.FromGroup[0].Group != f.Job {
				t.Fatalf("got %v and %+v, want a refusal with both groups, the job's first", err, found.FromGroup)
			}
			if _, err := os.Stat(f.path); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("got %v, want no file", err)
			}
			_, err = workspace.Init(t.Context(), f.path, found.FromGroup[0], workspace.Options{})
			f.must(err)
			if text := f.text(); !strings.Contains(text, "from: group") || strings.Count(text, "\n") > 35 {
				t.Errorf("want a short file that plans from the group:\n%s", text)
			}
			f.open()
		})
	}
}

// restartedAt returns the URL of a proxy that shows a job with a restart.
func (f *fixture) restartedAt(at time.Time) string {
	var shown atomic.Bool
	f.t.Cleanup(func() {
		if !shown.Load() {
			f.t.Error("the job's details were never requested")
		}
	})
	return f.rewritingFlink(func(path string, body []byte) []byte {
		if !strings.HasSuffix(path, f.JobManager.JobID()) {
			return body
		}
		shown.Store(true)
		return fmt.Appendf(bytes.TrimSuffix(bytes.TrimSpace(body), []byte("}")), `,"timestamps":{"RESTARTING":%d}}`, at.UnixMilli())
	})
}

func TestInit_IgnoresASingleRestart(t *testing.T) {
	f := startJob(t)
	flink, err := url.Parse(f.restartedAt(time.Now()))
	f.must(err)
	mux := http.NewServeMux()
	mux.Handle("/", httputil.NewSingleHostReverseProxy(flink))
	mux.HandleFunc("GET /jobs/{job}/metrics", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `[{"id":"numRestarts","value":"1"}]`)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	setup := f.setup()
	setup.Flink = server.URL
	f.initAsPerson(setup, assess.Ready)
}

func TestInit_IgnoresAnOldRestart(t *testing.T) {
	f := startJob(t)
	setup := f.setup()
	setup.Flink = f.restartedAt(time.Now().Add(-5 * time.Minute))
	f.initAsPerson(setup, assess.Ready)
}

func TestInit_GivesTheWholeCommandThatAddsPartitions(t *testing.T) {
	f := startJob(t)
	_, err := kadm.NewClient(f.client(f.Source)).UpdatePartitions(t.Context(), 5, workspacetest.Topic)
	f.must(err)
	found, err := workspace.Init(t.Context(), f.path, f.setup(), workspace.Options{})
	f.must(err)
	want := "--bootstrap-server " + f.Target[0] + " --alter --topic orders --partitions 5"
	for _, got := range []string{fmt.Sprint(found.Assessment.Reasons), f.text()} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}

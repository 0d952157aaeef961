package workspace_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

type foundJobs = []workspace.Result[workspace.FoundJob]

// initAll runs Set.Init, which must not fail, and requires the outcomes: see [outcomes].
func initAll(t *testing.T, e *settest.Env, setup workspace.Setup, flinks []string, want ...string) foundJobs {
	t.Helper()
	results, err := e.Set.Init(t.Context(), setup, flinks...)
	if err != nil {
		t.Fatalf("%v: %+v", err, results)
	}
	outcomes(t, results, want...)
	return results
}

// outcomes requires a result for each text, in any order. A result reads "NAME: VERDICT", "NAME: REASON" or "NAME: failed",
// and must begin with the text.
func outcomes(t *testing.T, results foundJobs, want ...string) {
	t.Helper()
	var got []string
	for _, r := range results {
		outcome := r.Value.Reason
		if d := r.Value.Discovery; d != nil {
			outcome = fmt.Sprint(d.Assessment.Verdict, " ", d.Assessment.Reasons, d.Blocking)
		} else if r.Err != nil {
			outcome = "failed: " + r.Err.Error()
		}
		got = append(got, r.Name+": "+outcome)
	}
	missing := func(text string) bool {
		return !slices.ContainsFunc(got, func(line string) bool { return strings.HasPrefix(line, text) })
	}
	if len(got) != len(want) || slices.ContainsFunc(want, missing) {
		t.Fatalf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func requireEntries(t *testing.T, dir string, want ...string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	var got []string
	for _, entry := range entries {
		got = append(got, entry.Name())
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("the directory has %q (%v), want %q", got, err, want)
	}
}

func readMigration(t *testing.T, e *settest.Env, name string) *config.Migration {
	t.Helper()
	m, err := config.Read(filepath.Join(e.Set.Dir, name, "migration.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func jobNamed(name string) func(*flinktest.Config) {
	return func(c *flinktest.Config) { c.Name = name }
}

// addReader starts another job that copies a topic, to a topic that exists on a cluster.
func addReader(t *testing.T, e *settest.Env, name string, sink settest.Sink) *flinktest.Cluster {
	t.Helper()
	flink, err := flinktest.NewCluster(t.Context(), flinktest.Config{
		Name: name, Source: e.Source.ListenAddrs(), Target: sink.Cluster.ListenAddrs(), Topics: []string{sink.From}, SavepointDir: "file://" + t.TempDir(),
		Change: func(r *kgo.Record) bool { r.Topic = sink.Topic; return true },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(flink.Close)
	if err := flink.CatchUp(t.Context()); err != nil {
		t.Fatal(err)
	}
	return flink
}

func TestSetInit_WritesAMigrationForEachJobThatCopies(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.Set.Dir = filepath.Join(e.Set.Dir, "new")
	busy, idle := e.AddJob("orders"), e.AddJob("archive")
	e.Idle("archive")
	filter := e.AddJob("clicks", func(c *flinktest.Config) {
		c.Change = func(r *kgo.Record) bool { return r.Value[len(r.Value)-1] != '5' }
	})
	elsewhere := e.SinkElsewhere("audit")
	e.AddTopic("audit")
	e.CreateTopic(elsewhere.Cluster, "audit")
	e.ShareCluster(busy, filter)
	down := httptest.NewServer(http.NotFoundHandler())
	defer down.Close()
	setup := e.Setup()
	setup.Attest = nil

	results, err := e.Set.Init(t.Context(), setup, busy.URL, down.URL, idle.URL, busy.URL, addReader(t, e, "audit", elsewhere).URL)
	outcomes(t, results, "orders: ready", "archive: ready", "clicks: no migration: The job filters", "audit: no migration: No copy", down.URL+": failed")
	if err == nil || !strings.Contains(err.Error(), down.URL) {
		t.Errorf("got %v, want an error that names the cluster that is down", err)
	}
	requireEntries(t, e.Set.Dir, "archive", "orders", "shared.yaml", "state")

	shared := filepath.Join(e.Set.Dir, "shared.yaml")
	dryRun := func(name string) error {
		path := filepath.Join(e.Set.Dir, name, "migration.yaml")
		if text, _ := os.ReadFile(path); strings.Contains(string(text), "TODO") {
			t.Errorf("want nothing to edit in:\n%s", text)
		}
		w, err := workspace.Open(path, workspace.Options{})
		if err == nil {
			defer w.Close()
			_, err = w.DryRun(t.Context())
		}
		return err
	}
	if err := dryRun("orders"); err == nil || !strings.HasPrefix(err.Error(), shared+": attest.by: missing") {
		t.Errorf("got %v, want an error about attest.by in %s", err, shared)
	}
	if text, _ := os.ReadFile(shared); strings.Count(string(text), "TODO") != 3 {
		t.Errorf("want three lines to edit in:\n%s", text)
	}
	e.Edit(shared, `by: ""`, "by: li")
	e.Edit(shared, "{value: false}", "{value: true}")
	e.Edit(shared, "# maxDuplicates", "maxDuplicates")
	e.Edit(shared, "\nattest:", "\nwindow: 0s\nattest:")
	if err := dryRun("archive"); err != nil {
		t.Errorf("the dry run of the idle job: %v", err)
	}
}

func TestSetInit_GivesEachJobItsOwnName(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flinks := []string{e.AddJob("pay", jobNamed("Copy")).URL, e.AddJob("refunds", jobNamed("Copy")).URL, e.AddJob("state").URL}
	flinks = append(flinks, e.AddJob("orders", jobNamed("订单同步")).URL, e.AddJob("clicks", jobNamed("Kafka同步")).URL)
	e.CreateConnector("copy")
	results := initAll(t, e, e.Setup(), flinks, "copy-2: ready", "copy-3: ready", "state-2: ready", "orders: ready", "kafka-clicks: ready")
	for _, r := range results {
		m := readMigration(t, e, r.Name)
		if m.Connector.Name != r.Name || m.Job.ID != r.Value.ID || *m.Attest.By != "li" {
			t.Errorf("%s has connector %s and job %s, want its own name, job %s and the attestations", r.Name, m.Connector.Name, m.Job, r.Value.ID)
		}
	}
	if first := readMigration(t, e, "copy-2").Flink.REST; first != min(flinks[0], flinks[1]) {
		t.Errorf("the first name went to the job at %s, want the first URL in sorted order", first)
	}
}

func TestSetInit_AddsOnlyWhatIsNew(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	orders, pay := e.AddJob("orders"), e.AddJob("pay")
	path := initAll(t, e, e.Setup(), []string{orders.URL}, "orders: ready")[0].Path
	e.Edit(filepath.Join(e.Set.Dir, "shared.yaml"), `by: "li"`, "by: ana")
	setup := e.Setup()
	setup.Target.Bootstrap = []string{strings.Replace(setup.Target.Bootstrap[0], "127.0.0.1", "localhost", 1)}
	both := []string{orders.URL, pay.URL}
	results := initAll(t, e, setup, both, "orders: the migration exists", "pay: ready")
	if first, second := *readMigration(t, e, "orders").Attest.By, *readMigration(t, e, "pay").Attest.By; first != "ana" || second != "li" {
		t.Errorf("%s and %s attest, want ana of the shared file, and li of the second call", first, second)
	}

	// A kill between the two files of a migration leaves only the connector's config.
	written := results[slices.IndexFunc(results, func(r workspace.Result[workspace.FoundJob]) bool { return r.Name == "pay" })]
	if err := os.Remove(written.Path); err != nil {
		t.Fatal(err)
	}
	// After a rollback, the job has another id.
	savepoint, err := orders.Stop(t.TempDir())
	if err == nil {
		err = orders.Restore(t.Context(), savepoint)
	}
	if err != nil {
		t.Fatal(err)
	}
	initAll(t, e, setup, both, "pay: ready", "orders: the migration exists",
		"orders: no migration: "+path+" may have the same topics. If that is this job's migration, as after a rollback, set flink.job to "+orders.JobID())

	e.Edit(written.Path, "\nflink:", "\nflinck:")
	results, err = e.Set.Init(t.Context(), setup, pay.URL)
	outcomes(t, results, "pay: failed: "+written.Path, "pay: no migration: "+written.Path)
	if migration.ExitStatus(err) != 2 {
		t.Errorf("got %v, want the error of the broken file", err)
	}
	requireEntries(t, e.Set.Dir, "orders", "pay", "shared.yaml", "state")
}

func TestSetInit_WritesAMigrationForEachCopyOfAJob(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flinks := []string{e.AddJobWithSinks("orders", e.Sink("orders", "archive"), e.Sink("pay", "pay")).URL}
	initAll(t, e, e.Setup(), flinks, "orders: ready", "orders-2: ready")
	first, second := readMigration(t, e, "orders"), readMigration(t, e, "orders-2")
	if got := fmt.Sprint(first.Names(nil).Topics, second.Names(nil).Topics); got != "map[orders:orders pay:pay] map[orders:archive]" {
		t.Errorf("the migrations copy %s, want each of the three copies once", got)
	}

	// A kill has come between the two migrations.
	if err := os.RemoveAll(second.FileDir()); err != nil {
		t.Fatal(err)
	}
	initAll(t, e, e.Setup(), flinks, "orders: the migration exists", "orders-2: ready")
}

func TestSetInit_AddsTheCopyOnASecondCluster(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	west := e.SinkElsewhere("orders")
	flinks := []string{e.AddJobWithSinks("orders", west).URL}
	initAll(t, e, e.Setup(), flinks, "orders: "+string(assess.NeedsDecision))
	setup := e.Setup()
	setup.Target.Bootstrap, setup.Connect = west.Cluster.ListenAddrs(), []string{west.Worker.URL}
	initAll(t, e, setup, flinks, "orders-2: ready")
	initAll(t, e, setup, flinks, "orders-2: the migration exists")
}

func TestSetInit_DoesNotGuessWhichJobWritesATopic(t *testing.T) {
	t.Parallel()
	t.Run("two target topics", func(t *testing.T) {
		t.Parallel()
		e := settest.Start(t)
		// The job has two sinks, and the target has two copies, but only one of those is the job's.
		twoSinks := e.AddJobWithSinks("orders", e.SinkElsewhere("orders"))
		e.CreateTopic(e.Target, "archive")
		flinks := []string{twoSinks.URL, addReader(t, e, "archive", e.Sink("orders", "archive")).URL}
		for _, r := range initAll(t, e, e.Setup(), flinks, "orders: needs a decision", "archive: needs a decision") {
			if text, _ := os.ReadFile(r.Path); !strings.Contains(string(text), `"orders": "" # TODO`) {
				t.Errorf("want a question about the target topic in:\n%s", text)
			}
		}
		initAll(t, e, e.Setup(), flinks, "orders: the migration exists", "archive: the migration exists")
	})
	t.Run("two target clusters", func(t *testing.T) {
		t.Parallel()
		e := settest.Start(t)
		east, west := e.AddJob("orders", jobNamed("east")), e.SinkElsewhere("orders")
		e.CreateTopic(west.Cluster, "orders")
		initAll(t, e, e.Setup(), []string{east.URL, addReader(t, e, "west", west).URL}, "east: no migration: job", "west: no migration: job "+east.JobID())
	})
}

func TestSetInit_ListsJobsWithoutKafkaAndTakesNoSavepointOfThem(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	job := func(digit, name, state string) string {
		return fmt.Sprintf(`"jid": %q, "name": %q, "state": %q, "start-time": 1700000000000`, strings.Repeat(digit, 32), name, state)
	}
	flink := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.Method != http.MethodGet:
			t.Errorf("got %s %s, want only reads", r.Method, r.URL)
		case strings.HasSuffix(r.URL.Path, "/metrics"):
			fmt.Fprint(w, `[{"id": "numRecordsIn"}]`)
		default:
			fmt.Fprintf(w, `{"flink-version": "1.20.3", "refresh-interval": 20, "taskmanagers": [], "jobs": [{%s}, {%s}, {%s}], %[1]s, "plan": {"nodes": []},
				"vertices": [{"id": "a", "name": "Source: Files -> Sink: Print", "parallelism": 1}]}`,
				job("1", "files", "RUNNING"), job("2", "looping", "RESTARTING"), job("3", "ended", "FINISHED"))
		}
	}))
	defer flink.Close()
	initAll(t, e, e.Setup(), []string{flink.URL},
		"files: no migration: Flink's metrics do not show which Kafka partitions", "looping: no migration: the Flink job is not running",
		"ended: no migration: the job is FINISHED")
	requireEntries(t, e.Set.Dir, "shared.yaml", "state")
}

// A fixedResource is a Kubernetes API that has one resource, and that can only be read.
type fixedResource struct {
	kube.API
	json string
}

func (f fixedResource) Get(context.Context, kube.Ref) ([]byte, error) { return []byte(f.json), nil }

func (fixedResource) Context() string { return "" }

func TestSetInit_RecognizesAJobByItsResource(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flink, path := e.AddMigration("orders")
	e.Edit(path, `job: "`+flink.JobID()+`"`, "resource: flink/flinkdeployment/orders")
	e.Set.Options.Kubernetes = func(string) (kube.API, error) {
		return fixedResource{json: `{"spec": {"job": {"state": "running"}}, "status": {"jobStatus": {"jobId": "` + flink.JobID() + `"}}}`}, nil
	}
	initAll(t, e, e.Setup(), []string{flink.URL}, "orders: the migration exists")
}

func TestSetInit_RefusesAMalformedURLWithoutItsPassword(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	results, err := e.Set.Init(t.Context(), e.Setup(), e.Worker.URL, "li:secret@127.0.0.1")
	if results != nil || migration.ExitStatus(err) != 2 || strings.Contains(err.Error(), "secret") {
		t.Errorf("got %+v and %v, want only a usage error, without the password", results, err)
	}
}

func TestSetInit_RefusesASetupOfOneJob(t *testing.T) {
	t.Parallel()
	set := workspace.Set{Dir: t.TempDir()}
	for _, setup := range []workspace.Setup{{Job: "a"}, {Connector: "a"}, {Rename: map[string]string{"a": "b"}}, {Flink: "a"}} {
		if _, err := set.Init(t.Context(), setup, "unused"); migration.ExitStatus(err) != 2 || !strings.Contains(err.Error(), "one job") {
			t.Errorf("got %v for %+v, want a usage error", err, setup)
		}
	}
	requireEntries(t, set.Dir)
}

func TestSetInit_OffersNoWaiverForATargetThatIsNotKnown(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.AddTopic("orders")
	var flinks []string
	for _, name := range []string{"east", "west"} {
		e.CreateTopic(e.Target, name)
		flinks = append(flinks, addReader(t, e, name, e.Sink("orders", name)).URL)
	}
	e.CreateTopic(e.Target, "orders")
	for _, r := range initAll(t, e, e.Setup(), flinks, "east: needs a decision", "west: needs a decision") {
		text, _ := os.ReadFile(r.Path)
		if !strings.Contains(string(text), `"orders": "" # TODO`) || strings.Contains(string(text), "flink/not-replaced") {
			t.Errorf("want a question about the target topic, and no waiver, in:\n%s", text)
		}
	}
}

func TestInit_TakesWhatAJobLacksFromTheSharedFile(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	const shared = `
source: {bootstrap: %q}
target: {bootstrap: %q}
connect: {urls: [%q], flushTimeout: 7s}
flink: {rest: %q}
attest: {by: ana, autoRestartOff: {value: true}, maxDuplicates: {value: 0}}
`
	text := fmt.Appendf(nil, shared, e.Source.ListenAddrs()[0], e.Target.ListenAddrs()[0], e.Worker.URL, e.AddJob("orders").URL)
	if err := os.WriteFile(filepath.Join(e.Set.Dir, "shared.yaml"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(e.Set.Dir, "orders", "migration.yaml")
	if _, err := workspace.Init(t.Context(), path, workspace.Setup{Job: "orders"}, workspace.Options{}); err != nil {
		t.Fatal(err)
	}
	text, _ = os.ReadFile(path)
	if strings.Contains(string(text), "TODO") || strings.Contains(string(text), "bootstrap") {
		t.Errorf("want nothing to edit, and no brokers, in:\n%s", text)
	}
	if m := readMigration(t, e, "orders"); *m.Attest.By != "ana" || m.FlushTimeout.String() != "7s" {
		t.Errorf("%s attests, and the timeout is %s; want those of the shared file", *m.Attest.By, m.FlushTimeout)
	}
}

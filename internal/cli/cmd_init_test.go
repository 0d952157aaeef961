package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

func TestInit_PrintsACommandThatWorksForAJobInARestartLoop(t *testing.T) {
	t.Parallel()
	env, err := workspacetest.Start(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer env.Close()
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(env.Source...))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	var offsets kadm.Offsets
	offsets.AddOffset(workspacetest.Topic, 0, 50, -1)
	if err := admin.CommitAllOffsets(t.Context(), "copier", offsets); err != nil {
		t.Fatal(err)
	}
	const job = `"jid": "5e1f0c3a9b7d4e62a8c4d0f1b2a39876", "name": "copy", "state": "RESTARTING", "start-time": 1700000000000`
	flink := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"flink-version": "1.20.3", "refresh-interval": 20, "taskmanagers": [],
			"jobs": [{%s}], %[1]s, "vertices": [{"id": "a", "name": "Source: Kafka", "parallelism": 2}]}`, job)
	}))
	defer flink.Close()

	path := filepath.Join(t.TempDir(), "migration.yaml")
	var out strings.Builder
	status := run(t.Context(), []string{
		"-f", path, "init", "--flink", flink.URL, "--job", "copy", "--connect", env.Connect,
		"--source-bootstrap", env.Source[0], "--target-bootstrap", env.Target[0],
	}, &out, &out)
	command := regexp.MustCompile(`(?m)^  \S+ (init .* --group copier --name copy .* --tasks 2 --topics orders)$`).FindStringSubmatch(out.String())
	if status != 3 || command == nil || strings.Contains(out.String(), "Verdict") {
		t.Fatalf("status %d, want 3 and the command for the group, without a verdict:\n%s", status, &out)
	}
	out.Reset()
	status = run(t.Context(), strings.Fields(command[1]), &out, &out)
	if status != 0 || !strings.Contains(out.String(), "written: "+path) || !strings.Contains(out.String(), "Cancel the job") {
		t.Errorf("status %d, want the file and the remaining steps:\n%s", status, &out)
	}
}

func TestInitAll_PrintsALineForEachJobAndDetailsForDecisions(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	ready, twoSinks := e.AddJob("orders"), e.AddJobWithSinks("pay", e.SinkElsewhere("pay"))
	filter := e.AddJob("clicks", func(c *flinktest.Config) {
		c.Change = func(r *kgo.Record) bool { return r.Value[len(r.Value)-1] != '5' }
	})
	e.ShareCluster(ready, filter, twoSinks)
	dir := filepath.Join(e.Set.Dir, "migrations")
	initialize := func(file string, status int, flags []string, want ...string) string {
		t.Helper()
		var out, errs strings.Builder
		got := run(t.Context(), append([]string{
			"-f", file, "init", "--connect", e.Worker.URL, "--source-bootstrap", e.Source.ListenAddrs()[0], "--target-bootstrap", e.Target.ListenAddrs()[0],
		}, flags...), &out, &errs)
		text := out.String() + errs.String()
		t.Log(text)
		for _, pattern := range want {
			if got != status || !regexp.MustCompile("(?m)"+pattern).MatchString(text) {
				t.Errorf("%q: status %d, want %d and %s", flags, got, status, pattern)
			}
		}
		return text
	}
	all := []string{"--all", "--flink", ready.URL}
	text := initialize(dir, 0, all, `^orders +written: ready +orders +\w+ +"orders"$`, `^job "clicks" \(\w+\): no migration: The job filters records`,
		`^pay +written: needs a decision +pay +\w+ +"pay"$`, `(?s)pay/migration.yaml:$.*flink/not-replaced`, `^next: .*shared.yaml.*migrations cutover --dry-run$`)
	if strings.Contains(text, "orders/migration.yaml") {
		t.Error("want no details of a job that is ready")
	}
	down := httptest.NewServer(http.NotFoundHandler())
	defer down.Close()
	initialize(dir, 1, append(all, "--flink", down.URL), `^orders +exists +- +\w+ +"orders"$`, `^\S*`+down.URL+`\S*:$`, `404`)
	initialize(dir, 2, append(all, "--name", "copy"), `takes nothing that describes one job: --job, .*--name`)
	initialize(filepath.Join(e.Set.Dir, "one.yaml"), 0, []string{"--flink", down.URL, "--flink", ready.URL, "--job", "orders"}, `Verdict: ready`)
}

func TestInitAll_NamesTheCommandForStrimzisWorkers(t *testing.T) {
	t.Parallel()
	e := settest.Start(t, connecttest.WithAdvertisedAddress("my-connect-0.my-connect.kafka.svc:8083"))
	e.CreateConnector("other") // whose status shows the workers' address
	flink := e.AddJob("orders")
	var out strings.Builder
	run(t.Context(), []string{
		"-f", e.Set.Dir, "init", "--all", "--flink", flink.URL, "--connect", e.Worker.URL,
		"--source-bootstrap", e.Source.ListenAddrs()[0], "--target-bootstrap", e.Target.ListenAddrs()[0],
	}, &out, &out)
	t.Log(&out)
	for _, want := range []string{"written: needs a decision", "init --job " + flink.JobID() + " --connector-resource kafka/kafkaconnector/orders\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q", want)
		}
	}
}

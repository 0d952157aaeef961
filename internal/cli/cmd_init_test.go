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

package docker

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/e2e/containers"
)

// runbookInItsImage runs the program like a Job: as an unprivileged user, with a read-only root, on the
// worker's network and with a volume for its state.
func runbookInItsImage(t *testing.T, s *containers.Environment, w *containers.Worker) {
	image := containers.BuildRunbook(t)
	work := t.TempDir()
	const connector, topic = "of-the-runbook", "runbook"
	createOnBoth(t.Context(), t, s, topic, 1)
	config, err := json.Marshal(mirror(s, topic))
	if err != nil {
		t.Fatal(err)
	}
	migration := fmt.Sprintf(`source: {bootstrap: [%q]}
target: {bootstrap: [%q]}
connect: {urls: ["http://worker-1:8088"]}
connector: {name: %s, config: %s}
positions: {from: savepoint, savepoint: /savepoint}
state: {dir: state}
`, s.Source.Plain, s.Target.Plain, connector, config)
	savepoint, err := filepath.Abs("../../../../flinkstate/testdata/savepoints/flink-1.20-stop-p2/savepoint")
	if err != nil {
		t.Fatal(err)
	}
	// What a volume with fsGroup 10001 is to the pod.
	for _, err := range []error{
		os.WriteFile(filepath.Join(work, "migration.yaml"), []byte(migration), 0o644), os.Mkdir(filepath.Join(work, "state"), 0o755),
		os.Chmod(work, 0o755), os.Chown(filepath.Join(work, "state"), 10001, 10001),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	run := func(args ...string) (stdout, stderr string, status int) {
		return containers.Docker(t, slices.Concat([]string{"run", "--rm"}, containers.RestrictedFlags, []string{
			"--network=" + s.Network(), "--volume=" + work + ":/work", "--volume=" + savepoint + ":/savepoint:ro", image,
		}, args)...)
	}
	if out, _, status := run("version"); status != 0 || !strings.HasPrefix(out, "runbook") {
		t.Errorf("version: %d, %s", status, out)
	}
	if out, stderr, status := run("inspect", "--savepoint", "/savepoint", "-o", "json"); status != 0 || !json.Valid([]byte(out)) {
		t.Errorf("inspect: %d, %s", status, stderr)
	}
	for range 2 { // a Job may be run again
		if _, stderr, status := run("-f", "migration.yaml", "create"); status != 0 {
			t.Fatalf("create: %d\n%s", status, stderr)
		}
	}
	connect := client(t, w)
	defer func() { _ = connect.Delete(t.Context(), connector) }()
	if got, err := connect.Status(t.Context(), connector); err != nil || got.Connector.State != connectrest.StateStopped {
		t.Errorf("the connector: %+v, %v", got, err)
	}
	// The attestations are missing, so the plan is refused.
	if _, stderr, status := run("-f", "migration.yaml", "plan"); status != 3 {
		t.Errorf("plan: %d\n%s", status, stderr)
	}
	info, err := os.Stat(filepath.Join(work, "state", "journal.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 10001 || info.Mode().Perm() != 0o600 {
		t.Errorf("the journal belongs to %d with mode %o, want 10001 and 600", owner.Uid, info.Mode().Perm())
	}
}

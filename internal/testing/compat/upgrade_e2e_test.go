//go:build slow && e2e

package compat_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration"
)

func TestAMigrationStartedByTheReleaseIsFinishedByThisProgram(t *testing.T) {
	t.Parallel()
	tree := harness.Export(t, "544b173")
	old, current := harness.Build(t, tree, "examples/runbook"), harness.Program(t)

	// The savepoint's job has read orders-0 up to 20 and orders-1 up to 32.
	stamp := time.Now()
	source, toSource := cluster(t, "the-source", 5, stamp)
	target, toTarget := cluster(t, "the-target", 5, stamp)
	toSource(0, 0, 50)
	toSource(1, 0, 32)
	toTarget(0, 0, 20)
	toTarget(1, 0, 32)
	worker := must(connecttest.NewWorker(t.Context(), []string{target}, connecttest.WithOffsetFlushInterval(100*time.Millisecond)))
	t.Cleanup(worker.Close)

	dir := t.TempDir()
	config := strings.NewReplacer(
		"$SOURCE", source, "$TARGET", target, "$CONNECT", worker.URL,
		"$SAVEPOINT", must(filepath.Abs("../../../flinkstate/testdata/savepoints/flink-1.20-stop-p2/savepoint")),
	).Replace(string(read(t, "testdata/544b173/migration.yaml")))
	if err := os.WriteFile(filepath.Join(dir, "migration.yaml"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(program string, args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Dir = dir
		if args[0] != "audit" { // audit reads only the archive, and refuses a migration file.
			cmd.Env = append(os.Environ(), "RUNBOOK_FILE=migration.yaml")
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s %s: %v\n%s", filepath.Base(program), strings.Join(args, " "), err, out)
		}
	}
	state := func(name string) string { return filepath.Join(dir, "state", name) }

	for _, step := range []string{"offsets", "create", "plan", "apply"} {
		run(old, step)
	}
	run(current, "plan") // must keep the stored plan, although findings are worded differently
	run(old, "start", "--digest", must(migration.ReadPlan(state("plan.json"))).Digest)
	run(old, "watch", "--resume")

	toSource(0, 50, 60)
	run(current, "status")
	run(current, "watch", "--resume")
	if p := must(migration.ReadProof(state("proof.json"))); p.Outcome != "proven" || p.Copied != 40 {
		t.Errorf("the proof is %s with %d records copied, want proven with 40", p.Outcome, p.Copied)
	}
	run(current, "rollback")
	offsets := must(migration.ReadFailbackOffsets(state("boundary.json")))
	if got := offsets.Partitions[0].Next.String(); got != "60" {
		t.Errorf("Flink would resume orders-0 at %s, want 60", got)
	}
	run(current, "report")
	run(current, "evidence")
	run(current, "audit", state("evidence.tar"))
}

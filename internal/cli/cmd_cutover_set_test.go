package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
)

func wantInOutput(t *testing.T, output string, once ...string) {
	t.Helper()
	for _, pattern := range once {
		if n := len(regexp.MustCompile("(?m)"+pattern).FindAllString(output, -1)); n != 1 {
			t.Errorf("want one match of %q, got %d in:\n%s", pattern, n, output)
		}
	}
}

func TestCutover_OfADirectory(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.AddMigration("orders")
	payments, _ := e.AddMigration("payments")
	for _, name := range []string{"x", "y"} {
		_, path := e.AddMigration(name)
		e.Edit(path, "\nflink:\n", "\nunknown: 1\nflink:\n")
	}
	cutover := "-f " + e.Set.Dir + " cutover "

	out, errs, status := typeIn(t, cutover+"--dry-run")
	wantInOutput(t, out, `^orders +ready +orders +orders$`, `^x +blocked`, `^x, y:$`, `unknown field`,
		`^all +checklist +The job only copies`, `^2 migrations are ready`)
	digest := regexp.MustCompile(`sha256:\w+`).FindString(errs)
	if status != 0 || !strings.HasSuffix(out, "\ndraft "+digest+"\n") {
		t.Fatalf("status %d, want 0 and the digest in the last line:\n%s%s", status, out, errs)
	}

	payments.FailNextStop()
	out, errs, status = typeIn(t, cutover+"--by li --approve "+digest)
	wantInOutput(t, out, `^orders +The cutover is done and proven. Copying paused for`, `^payments +FAILED`, `^x +Not replaced`)
	wantInOutput(t, errs, `^orders: stopping the Flink job`, `^orders: starting MirrorMaker 2`, `^payments:$`, `hint: .*--approve `, `--approve `+digest)
	if status != 1 {
		t.Errorf("status %d after a failed stop, want 1", status)
	}

	out, errs, status = typeIn(t, cutover+"-o json --by li --approve "+digest)
	var document setDocument[cutoverDocument]
	if err := json.Unmarshal([]byte(out), &document); err != nil || status != 0 || document.Migrations[1].Result.Stage != "proven" {
		t.Errorf("status %d, %v; want 0, and one document in which payments is proven:\n%s%s", status, err, out, errs)
	}

	for _, report := range []string{"state/index.html", "orders/state/report.html", "payments/state/report.html"} {
		if text, err := os.ReadFile(filepath.Join(e.Set.Dir, report)); !strings.Contains(string(text), digest) {
			t.Errorf("%s lacks the approved digest: %v", report, err)
		}
	}
	_, errs, _ = typeIn(t, "-f "+e.Set.Dir+" lint")
	wantInOutput(t, errs, `lint works on one migration: give -f`)
	_, errs, _ = typeIn(t, "lint --kafka 4.3 "+filepath.Join(e.Set.Dir, "orders"))
	wantInOutput(t, errs, `is a directory: give a connector's config`)

	out, errs, status = typeIn(t, cutover+"--dry-run")
	t.Log(errs)
	wantInOutput(t, out, `^orders +cut over`)
	if status == 0 || strings.Contains(out, "sha256:") {
		t.Errorf("status %d, want a failure without a digest, because only broken files are left:\n%s", status, out)
	}
}

func TestDryRun_OfADirectoryNamesADeadClusterOnce(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	for _, name := range []string{"a", "b"} {
		flink, _ := e.AddMigration(name)
		e.Idle(name)
		if err := flink.CatchUp(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	harness.CloseBrokers(t, e.Target)
	out, _, status := typeIn(t, "-f "+e.Set.Dir+" cutover --dry-run")
	wantInOutput(t, out, `^a, b:$`, `target/unknown`)
	if status != 3 {
		t.Errorf("status %d without a ready migration, want 3", status)
	}
}

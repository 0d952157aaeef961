package cli

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
)

func TestStatus_OfADirectory(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	_, orders := e.AddMigration("orders")
	e.AddMigration("payments")
	e.ReplaceUntil(orders, "")
	e.Idle("payments")

	out, errs, status := typeIn(t, "-f "+e.Set.Dir+" status")
	t.Log(out, errs)
	table := regexp.MustCompile(`^NAME +TOPICS +STAGE +COPYING +LAG +LAST PROOF +NEXT\n` +
		`orders +orders +proven +mirrormaker2 +[\d.]+ s +proven \S+Z +-\npayments +payments +no-connector +flink +- +- +cutover --dry-run\n$`)
	if status != 0 || !table.MatchString(out) || !strings.Contains(errs, e.Set.Dir+" cutover --dry-run") {
		t.Errorf("status %d, want 0, only the table, and the directory's next command:\n%s%s", status, out, errs)
	}

	if out, errs, _ = typeIn(t, "-f "+e.Set.Dir+" update --dry-run"); !strings.HasSuffix(out, "digest none\n") {
		t.Errorf("want no digest without a difference:\n%s%s", out, errs)
	}

	_, _, _ = typeIn(t, "-f "+e.Set.Dir+" cutover --dry-run")
	if out, errs, _ = typeIn(t, "-f "+e.Set.Dir+" status"); !strings.Contains(errs, "cutover --approve DIGEST") {
		t.Errorf("want the approval as the next step after a draft:\n%s%s", out, errs)
	}
	out, errs, status = typeIn(t, "-f "+e.Set.Dir+" report")
	if status != 0 || !strings.Contains(errs, "written: "+filepath.Join(e.Set.Dir, "state", "index.html")) {
		t.Errorf("report: status %d, want 0 and the index:\n%s%s", status, out, errs)
	}

	_, _, _ = typeIn(t, "-f "+orders+" rollback")
	if out, errs, _ = typeIn(t, "-f "+e.Set.Dir+" status"); !strings.Contains(out, " nothing ") || strings.Contains(errs, "cutover") {
		t.Errorf("want no other cutover advised while nothing copies:\n%s%s", out, errs)
	}

	e.Worker.Kill()
	harness.KeepClosed(t, e.Worker.URL)
	out, errs, status = typeIn(t, "-f "+e.Set.Dir+" status")
	t.Log(out, errs)
	if status != 1 || strings.Count(out+errs, "cannot be read") != 1 || !strings.Contains(out, "Kafka Connect cannot be read") {
		t.Errorf("status %d, want 1 and the workers named once:\n%s%s", status, out, errs)
	}
	out, errs, status = typeIn(t, "-f "+orders+" status")
	t.Log(out, errs)
	if status != 1 || strings.Count(out+errs, "cannot be read") != 1 || strings.Contains(out, "cluster") {
		t.Errorf("one migration: status %d, want 1 and only the workers named:\n%s%s", status, out, errs)
	}
}

func TestStatusAndWatch_RefuseADirectoryWithoutMigrations(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"status", "watch"} {
		if out, errs, status := typeIn(t, "-f "+t.TempDir()+" "+command); status != 2 || !strings.Contains(errs, "has no migrations") {
			t.Errorf("%s: status %d, want 2 and the reason:\n%s%s", command, status, out, errs)
		}
	}
}

//go:build slow

package workspace_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration"
)

func TestSetWatch_ReportsEachProblemOnceAndContinues(t *testing.T) {
	// A round waits 250 ms for its turns. The turn that finds another producer takes longer.
	w := startSetWatcherEvery(t, time.Second)
	_, orders := w.AddMigration("orders")
	_, audit := w.AddMigration("audit")
	w.StartAlone(orders)
	w.StartAlone(audit)
	broken := filepath.Join(w.Set.Dir, "broken", "migration.yaml")
	w.must(errors.Join(os.Mkdir(filepath.Dir(broken), 0o700), os.WriteFile(broken, []byte("nonsense: ["), 0o600)))
	end, _ := w.proven("orders", 0).Proof.Partitions[0].End.Value()
	for offset := end; offset < end+1000; offset += 2 {
		w.Worker.Inject(connecttest.DropRecord{Topic: "orders", Offset: offset})
	}
	all := w.until("the failed proof", func(all roundsByName) bool { return all["orders"].Status.Stage == migration.StageFailed })
	if r := all["orders"]; !errors.Is(problemOf(r), migration.ErrProofFailed) || r.Unreadable != nil || r.Proof.Outcome == "proven" {
		t.Errorf("got %+v, want the failed proof", r)
	}
	if r := all["broken"]; r.Unreadable == nil {
		t.Errorf("got %+v, want an unreadable migration", r)
	}
	journal := w.stateFile("orders", "journal.jsonl")

	w.WriteForeign("audit")
	w.until("another producer", func(all roundsByName) bool { return all["audit"].Proof.Disruptions.Has(migration.CauseOtherWriter) })
	if r := w.proven("audit", 0); r.Proof.OtherWriterRecords() != 1 {
		t.Errorf("got %+v, want the other producer's record, which is no longer a disruption", r.Proof)
	}
	if w.stateFile("orders", "journal.jsonl") != journal {
		t.Error("the journal grows after a failed proof")
	}

	w.Worker.Inject(connecttest.Answer{Path: "/connectors/*/offsets", Status: http.StatusForbidden})
	w.until("the failed request for the offsets", func(all roundsByName) bool { return all["audit"].OffsetsErr != nil })
	w.Worker.Kill()
	harness.KeepClosed(t, w.Worker.URL)
	w.until("that the worker is down", func(all roundsByName) bool { return errors.Is(all["audit"].Unreadable, migration.ErrNotKnown) })
	w.stop()
	if n := strings.Count(w.log.String(), "migration=broken"); n != 1 {
		t.Errorf("the broken file is logged %d times, want once:\n%s", n, &w.log)
	}
}

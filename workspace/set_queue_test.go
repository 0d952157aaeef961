package workspace_test

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestSet_Await_WaitsForTheTurnAndForAPausedMigration(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	_, path := e.AddMigration("orders")
	// waitsFor returns the reason for which Await waits, or "".
	waitsFor := func(only string, stopsJob bool) (reason string) {
		t.Helper()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		logger := slog.New(slog.NewTextHandler(onLine(func(line string) { reason = line; cancel() }), nil))
		release, err := workspace.Set{Dir: e.Set.Dir, Only: []string{only}, Options: workspace.Options{Logger: logger}}.Await(ctx, stopsJob)
		if err == nil {
			release()
		} else if !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		return reason
	}
	release, err := e.Set.Await(t.Context(), true)
	if err != nil {
		t.Fatal(err)
	}
	if got := waitsFor("payments", false); !strings.Contains(got, "another migration") {
		t.Errorf("got %q, want a wait for the turn", got)
	}
	release()

	w, err := workspace.Open(path, workspace.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if _, err := w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied}); err != nil {
		t.Fatal(err)
	}
	if got := waitsFor("payments", true); !strings.Contains(got, "migration orders") {
		t.Errorf("got %q, want a wait for the paused migration", got)
	}
	if got := waitsFor("payments", false) + waitsFor("orders", true); got != "" {
		t.Errorf("got %q, want no wait for a dry run, or for the paused migration itself", got)
	}
	for holder, wantsWait := range map[string]bool{"payments": false, "orders": true} {
		release, err := workspace.Set{Dir: e.Set.Dir, Only: []string{holder}}.Await(t.Context(), false)
		if err != nil {
			t.Fatal(err)
		}
		if got := waitsFor("orders", true); (got != "") != wantsWait {
			t.Errorf("while %s has the turn, got %q, want the paused migration to wait only for itself", holder, got)
		}
		release()
	}

	for only, exists := range map[string]bool{"orders": true, "ordres": false} {
		rows, err := (workspace.Set{Dir: e.Set.Dir, Only: []string{only}}).Status(t.Context())
		if len(rows) != 1 || errors.Is(err, fs.ErrNotExist) == exists {
			t.Errorf("with only %s, the status has %d rows and the error %v; want one row, and a missing file only for the typo", only, len(rows), err)
		}
	}
}

package session

import (
	"path/filepath"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

func TestAnUnfinishedRollbackDoesNotCount(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, phase := range []journal.Phase{journal.PhaseBegin, journal.PhaseDone, journal.PhaseBegin, journal.PhaseFailed} {
		if err := journal.NewFile(filepath.Join(dir, statedir.Journal)).Append(t.Context(), journal.Entry{Act: "rollback", Phase: phase, Plan: "a"}); err != nil {
			t.Fatal(err)
		}
		if got := History(dir).Plan("a").LastRollbackDone; got != (phase == journal.PhaseDone) {
			t.Errorf("after %s RolledBack is: %t", phase, got)
		}
	}
}

func TestAnOlderJournalTellsFailedProofsByTheirDetail(t *testing.T) {
	t.Parallel()
	for outcome, want := range map[string]bool{"restart-not-proven": false, "failed": true} {
		dir := t.TempDir()
		e := journal.Entry{Act: "watch", Phase: journal.PhaseFailed, Plan: "a", Detail: outcome + ": 3 of 3 records copied"}
		if err := journal.NewFile(filepath.Join(dir, statedir.Journal)).Append(t.Context(), e); err != nil {
			t.Fatal(err)
		}
		if got := History(dir).Plan("a").ProofFailed; got != want {
			t.Errorf("after a watch that was %s, ProofFailed is %t, want %t", outcome, got, want)
		}
	}
}

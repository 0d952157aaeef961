package main

import (
	"path/filepath"
	"testing"

	"github.com/flinkmm2/flinkmm2"
)

func TestARollbackThatDidNotEndHasNotGoneBack(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, phase := range []flinkmm2.Phase{flinkmm2.PhaseBegin, flinkmm2.PhaseDone, flinkmm2.PhaseBegin, flinkmm2.PhaseFailed} {
		if err := flinkmm2.NewFileJournal(filepath.Join(dir, journalFile)).Append(t.Context(), flinkmm2.Entry{Act: "rollback", Phase: phase, Plan: "a"}); err != nil {
			t.Fatal(err)
		}
		if got := journaledOf(dir, "a").wentBack; got != (phase == flinkmm2.PhaseDone) {
			t.Errorf("after %s it has gone back: %t", phase, got)
		}
	}
}

func TestAnOlderJournalTellsOpenWatchesByTheirDetail(t *testing.T) {
	t.Parallel()
	for outcome, want := range map[string]string{"restart-not-proven": "", "failed": "failed"} {
		dir := t.TempDir()
		e := flinkmm2.Entry{Act: "watch", Phase: flinkmm2.PhaseFailed, Plan: "a", Detail: outcome + ": 3 of 3 records copied"}
		if err := flinkmm2.NewFileJournal(filepath.Join(dir, journalFile)).Append(t.Context(), e); err != nil {
			t.Fatal(err)
		}
		if got := journaledOf(dir, "a").open[""]; got != want {
			t.Errorf("after a watch that was %s, open is %q, want %q", outcome, got, want)
		}
	}
}

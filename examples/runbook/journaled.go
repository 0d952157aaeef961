package main

import (
	"context"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2"
)

// journaled is what the journal alone tells of a plan. It chooses hints and the names of
// files; whether a step may be done is the library's to say.
type journaled struct {
	applied  bool // its offsets were read back
	started  bool // a start was begun
	wentBack bool // a rollback was begun
}

// journaledOf tells nothing where the journal cannot be read: each step says that itself.
func journaledOf(dir, digest string) (j journaled) {
	// Also after an interrupt: the last round of a watch is kept then.
	entries, _ := flinkmm2.NewFileJournal(filepath.Join(dir, journalFile)).Read(context.Background())
	for _, e := range entries {
		switch {
		case e.Plan != digest:
		case (e.Act == "apply" || e.Act == "verify") && e.Phase == flinkmm2.PhaseDone:
			j.applied = true
		case e.Act == "start":
			j.started = true
		case e.Act == "rollback":
			j.wentBack = true
		}
	}
	return j
}

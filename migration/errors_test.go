package migration_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

func TestTheLibraryPageListsEveryErrorWithItsExitStatus(t *testing.T) {
	t.Parallel()
	errs := map[string]error{
		"*offsetmap.BlockedError":        &offsetmap.BlockedError{},
		"ErrNotJournaled":                migration.ErrNotJournaled,
		"journal.ErrInconsistent":        journal.ErrInconsistent,
		"journal.ErrAltered":             journal.ErrAltered,
		"ErrNotKnown":                    migration.ErrNotKnown,
		"ErrJobFailed":                   migration.ErrJobFailed,
		"ErrNotStopped":                  migration.ErrNotStopped,
		"ErrConflict":                    migration.ErrConflict,
		"ErrMemory":                      migration.ErrMemory,
		"ErrPartlyCommitted":             migration.ErrPartlyCommitted,
		"ErrDrift":                       migration.ErrDrift,
		"ErrDisrupted":                   migration.ErrDisrupted,
		"ErrApproval":                    migration.ErrApproval,
		"lock.ErrLocked":                 lock.ErrLocked,
		"lock.ErrLost":                   lock.ErrLost,
		"ErrShardMismatch":               migration.ErrShardMismatch,
		"ErrEvidence":                    migration.ErrEvidence,
		"ErrOutcomeUnknown":              migration.ErrOutcomeUnknown,
		"ErrNoProgress":                  migration.ErrNoProgress,
		"ErrProofFailed":                 migration.ErrProofFailed,
		"ErrProgressWithoutRecords":      migration.ErrProgressWithoutRecords,
		"ErrTooManyDuplicates":           migration.ErrTooManyDuplicates,
		"ErrNotProven":                   migration.ErrNotProven,
		"flinkstate.ErrNoPosition":       flinkstate.ErrNoPosition,
		"flinkstate.ErrNoGroup":          flinkstate.ErrNoGroup,
		"flinkstate.ErrNoCommit":         flinkstate.ErrNoCommit,
		"flinkstate.ErrNotConsumerGroup": flinkstate.ErrNotConsumerGroup,
		"flinkstate.ErrSelector":         flinkstate.ErrSelector,
		"predecessor.ErrNoPosition":      predecessor.ErrNoPosition,
		"offsetmap.ErrPlan":              offsetmap.ErrPlan,
		"offsetmap.ErrEdited":            offsetmap.ErrEdited,
		"offsetmap.ErrExpired":           offsetmap.ErrExpired,
		"connectrest.ErrOutcomeUnknown":  connectrest.ErrOutcomeUnknown,
		"connectrest.ErrReadBack":        connectrest.ErrReadBack,
	}
	find := func(pattern, path string) [][]string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1)
	}
	listed := map[string]bool{}
	for _, row := range find(`(?m)^\| (\d) \| ([^|]+) \|$`, "../docs/library.md") {
		for name := range strings.SplitSeq(strings.ReplaceAll(row[2], "`", ""), ", ") {
			listed[name] = true
			if got := strconv.Itoa(migration.ExitStatus(errs[name])); got != row[1] {
				t.Errorf("%s has status %s, the page says %s", name, got, row[1])
			}
		}
	}
	named := find(`errors\.Is\(err, ([\w.]+)\)`, "errors.go")
	for dir, qualifier := range map[string]string{".": "", "journal": "journal.", "lock": "lock.", "evidence": "evidence."} {
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			for _, m := range find(`\b(Err\w+) += errors\.New`, file) {
				named = append(named, []string{m[0], qualifier + m[1]})
			}
		}
	}
	for _, m := range named {
		if !listed[m[1]] {
			t.Errorf("the page lacks %s", m[1])
		}
	}
}

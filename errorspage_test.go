package flinkmm2_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

func TestThePageOnEmbeddingHasEveryErrorWithItsStatus(t *testing.T) {
	t.Parallel()
	errs := map[string]error{
		"*offsetmap.BlockedError":        &offsetmap.BlockedError{},
		"ErrNotJournaled":                flinkmm2.ErrNotJournaled,
		"ErrJournalUnfaithful":           flinkmm2.ErrJournalUnfaithful,
		"ErrJournalAltered":              flinkmm2.ErrJournalAltered,
		"ErrNotKnown":                    flinkmm2.ErrNotKnown,
		"ErrOvertaken":                   flinkmm2.ErrOvertaken,
		"ErrPartlyCommitted":             flinkmm2.ErrPartlyCommitted,
		"ErrMoved":                       flinkmm2.ErrMoved,
		"ErrApproval":                    flinkmm2.ErrApproval,
		"ErrLocked":                      flinkmm2.ErrLocked,
		"ErrLockLost":                    flinkmm2.ErrLockLost,
		"ErrParts":                       flinkmm2.ErrParts,
		"ErrEvidence":                    flinkmm2.ErrEvidence,
		"ErrOutcomeUnknown":              flinkmm2.ErrOutcomeUnknown,
		"ErrNoProgress":                  flinkmm2.ErrNoProgress,
		"ErrProofFailed":                 flinkmm2.ErrProofFailed,
		"ErrProgressWithoutRecords":      flinkmm2.ErrProgressWithoutRecords,
		"ErrTooManyRepeated":             flinkmm2.ErrTooManyRepeated,
		"ErrNotProven":                   flinkmm2.ErrNotProven,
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
	for _, row := range find(`(?m)^\| (\d) \| ([^|]+) \|`, "docs/embedding.md") {
		for name := range strings.SplitSeq(strings.ReplaceAll(row[2], "`", ""), ", ") {
			listed[name] = true
			if got := strconv.Itoa(flinkmm2.ExitStatus(errs[name])); got != row[1] {
				t.Errorf("%s has status %s, the page says %s", name, got, row[1])
			}
		}
	}
	named := find(`errors\.Is\(err, ([\w.]+)\)`, "errors.go")
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		named = append(named, find(`\b(Err\w+) += errors\.New`, file)...)
	}
	for _, m := range named {
		if !listed[m[1]] {
			t.Errorf("the page lacks %s", m[1])
		}
	}
}

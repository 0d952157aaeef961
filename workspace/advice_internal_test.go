package workspace

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A rollback or a new plan would change the real migration.
func TestAdviseRehearsal_NamesNoStepOfTheRealMigration(t *testing.T) {
	t.Parallel()
	for _, err := range []error{migration.ErrProofFailed, migration.ErrDisrupted, offsetmap.ErrExpired} {
		if got := advice.Of(adviseRehearsal(t.Context(), nil, "", err)); !slices.Equal(got.Command, []string{"rehearse"}) {
			t.Errorf("%v: the next step is %q, want the rehearsal", err, got.Next)
		}
	}
}

func TestAdviseCutover_ContinuesTheCutover(t *testing.T) {
	t.Parallel()
	again := CutoverOptions{Approval: migration.Approval{Digest: "sha256:1"}}.step()
	for err, want := range map[error]string{
		migration.ErrOutcomeUnknown: "cutover --approve sha256:1",
		migration.ErrApproval:       "cutover --dry-run",
		migration.ErrDisrupted:      "cutover",
	} {
		got := advice.Of(adviseCutover(t.Context(), again, &migration.CutoverResult{}, err))
		if strings.Join(got.Command, " ") != want {
			t.Errorf("%v: the next step is %q, want %s", err, got.Command, want)
		}
	}
	if err := adviseCutover(t.Context(), again, &migration.CutoverResult{}, nil); err != nil {
		t.Errorf("a success became %v", err)
	}
}

func TestAdviseCutover_ReplacesADriftedPlanFirst(t *testing.T) {
	t.Parallel()
	err := errors.Join(&migration.RefusedError{}, migration.ErrDrift)
	got := advice.Of(adviseCutover(t.Context(), CutoverOptions{}.step(), &migration.CutoverResult{Savepoint: "file:/sp"}, err))
	if strings.Join(got.Command, " ") != "plan --replace" {
		t.Errorf("the next step is %q, want plan --replace", got.Command)
	}
}

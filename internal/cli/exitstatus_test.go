package cli

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/report"
	"github.com/flinkmm2/flinkmm2/translate"
)

// The program exits with migration.ExitStatus, so a Go caller gets the same status and the same next step.
func TestExitStatus_KnowsTheErrorsOfEveryPackage(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		err    error
		status int
		next   string
	}{
		{compare.ErrFailed, 7, ""},
		{compare.ErrNotProven, 8, ""},
		{report.ErrSources, 4, ""},
		{translate.ErrMoved, 4, ""},
		{translate.ErrIncomplete, 5, ""},
		{connectrest.ErrReadBack, 5, "verify"},
		{&lock.LockedError{}, 4, ""},
		{offsetmap.ErrExpired, 4, "plan --replace"},
		{&flinkstate.NoPositionError{}, 3, ""},
		{&flinkstate.SelectorError{}, 3, ""},
		{predecessor.ErrNoPosition, 3, "offsets"},
		{offsetmap.Blocked([]offsetmap.Finding{{Check: "connector/absent", Severity: offsetmap.Block}}), 3, "create"},
		{&migration.DuplicatesError{Counted: 2}, 7, "watch --acknowledge-duplicates 2 --reason WHY"},
		{errors.Join(migration.ErrDisrupted, migration.ErrProofFailed), 7, "watch"},
		{migration.ErrNotKnown, 1, ""},
	} {
		err := fmt.Errorf("step: %w", c.err)
		if status, next := migration.ExitStatus(err), strings.Join(advice.Of(err).Command, " "); status != c.status || next != c.next {
			t.Errorf("%q: status %d and step %q, want %d and %q", err, status, next, c.status, c.next)
		}
	}
}

func TestUnwrap_ReturnsTheSentinelItself(t *testing.T) {
	t.Parallel()
	for err, want := range map[error]error{
		&migration.DuplicatesError{}: migration.ErrTooManyDuplicates,
		&migration.RefusedError{}:    nil,
		&offsetmap.BlockedError{}:    nil,
	} {
		if got := errors.Unwrap(err); got != want { //nolint:errorlint // released programs may compare it
			t.Errorf("%T unwraps to %#v, want %v", err, got, want)
		}
	}
}

const exitUsage = 2

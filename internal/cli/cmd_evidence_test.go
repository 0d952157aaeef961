package cli

import (
	"errors"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/migration"
)

// Whether a line to fill in is offered depends on the facts, and not on the wording of the advice.
func TestRemainingSteps_OffersAnAttestationOnlyWhereItHelps(t *testing.T) {
	open := migration.ErrNotProven
	for name, c := range map[string]struct {
		id      migration.AcceptanceID
		others  int64
		verdict error
		want    bool
	}{
		"a restart":                 {migration.AcceptRestart, 0, open, true},
		"a companion":               {migration.AcceptNoCompanions, 0, open, false},
		"idle partitions":           {migration.AcceptFirstRecord, 0, open, true},
		"a proof with a next step":  {migration.AcceptFirstRecord, 0, hint.Next(open, "{run:rollback}"), false},
		"another producer":          {migration.AcceptOneWriter, 2, open, true},
		"no other producer is seen": {migration.AcceptOneWriter, 0, open, false},
		"the old job runs again":    {migration.AcceptOneWriter, 2, errors.Join(open, migration.ErrDisrupted), false},
	} {
		for _, advice := range []string{"confirm it", "read attest.yaml"} {
			list := &migration.AcceptanceList{
				OtherWriterRecords: c.others,
				Points:             []migration.Criterion{{ID: c.id, State: migration.NotProven, Open: []string{"not seen"}, Next: advice}},
			}
			if got := strings.Contains(remainingSteps(list, c.verdict), "\nacceptance:"); got != c.want {
				t.Errorf("%s, with the advice %q: an attestation is offered: %t, want %t", name, advice, got, c.want)
			}
		}
	}
}

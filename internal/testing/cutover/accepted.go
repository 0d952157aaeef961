package cutover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// expectAccepted checks that a running migration that has caught up meets every acceptance
// criterion, except those that need an attestation. Workers before 3.9 always write offset-syncs,
// which the plan notes and an operator must attest.
func (env *testEnv) expectAccepted(ctx context.Context, m *migration.Migration, plan *offsetmap.Plan, proof *migration.Proof) error {
	word := *offsetmap.Attest("as the suite has made it", "suite", "it is a test")
	attested := map[migration.AcceptanceID]offsetmap.Attestation[string]{
		migration.AcceptFirstRecord: word, migration.AcceptImage: word, migration.AcceptRestart: word, migration.AcceptNoSynchronisation: word,
	}
	for until := time.Now().Add(env.Patience); ; {
		list, err := m.AcceptanceList(ctx, plan, migration.AcceptanceRequest{Proof: proof, Attested: attested, Between: 100 * time.Millisecond})
		if list == nil {
			return err
		}
		var wrong []error
		for _, p := range list.Points {
			want := migration.Verified
			switch p.ID {
			case migration.AcceptFirstRecord, migration.AcceptImage, migration.AcceptRestart: // a partition is quiet
				want = migration.Attested
			case migration.AcceptNoSynchronisation:
				if !env.Version.AtLeast(3, 9) {
					want = migration.Attested
				}
			}
			if p.State != want {
				wrong = append(wrong, fmt.Errorf("point %s is %s, want %s: seen %q, open %q", p.ID, p.State, want, p.Evidence, p.Open))
			}
		}
		if len(wrong) == 0 {
			return check(err == nil && list.Complete, "the list is complete: %t, %v", list.Complete, err)
		}
		if time.Now().After(until) { // the worker stores offsets only at intervals
			return errors.Join(wrong...)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

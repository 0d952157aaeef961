package preflight_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A requester would pass a platform's gate whenever the database behind it is down.
func TestAnOwnCheckThatWasNotMadeIsAcceptedOnlyWhereItSaysSo(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		acceptable offsetmap.Acceptable
		scope      string
		want       offsetmap.Severity
	}{
		{"", "orders", offsetmap.Block},
		{offsetmap.Never, "orders", offsetmap.Block},
		{"Exact", "orders", offsetmap.Block},
		{offsetmap.Exact, "orders", offsetmap.Warn},
		{offsetmap.ByScope, "orders", offsetmap.Warn},
		{offsetmap.ByScope, "*", offsetmap.Block},
	} {
		gate := preflight.Check{ID: "platform/owner", Severity: offsetmap.Block, Acceptable: c.acceptable, Judge: func(_ *preflight.Case, r *preflight.Reporter) {
			r.Unmade("orders", errors.New("db down"))
		}}
		q := preflight.Question{Acceptances: []offsetmap.Acceptance{{Check: gate.ID, Scope: c.scope, By: "li", Reason: "mine"}}}
		var got offsetmap.Severity
		for _, f := range preflight.Judge(preflight.Facts{}, q, gate).Findings {
			if f.Check == gate.ID {
				got = f.Severity
			}
		}
		if got != c.want {
			t.Errorf("acceptable %q, accepted for %q: %q, want %q", c.acceptable, c.scope, got, c.want)
		}
	}
}

func TestTheRemedyOfAnOwnCheckIsInTheError(t *testing.T) {
	t.Parallel()
	gate := preflight.Check{ID: "platform/owner", Severity: offsetmap.Block, Remedy: "Ask the owner.", Judge: func(_ *preflight.Case, r *preflight.Reporter) {
		r.Block("orders", "not yours")
	}}
	err := preflight.Judge(preflight.Facts{}, preflight.Question{}, gate).Err()
	if err == nil || !strings.Contains(err.Error(), "platform/owner orders: not yours\n    -> Ask the owner.") {
		t.Error(err)
	}
}

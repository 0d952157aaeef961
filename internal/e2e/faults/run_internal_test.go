package faults

import "testing"

func TestCellsHaveDistinctIDs(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, c := range Cells() {
		if seen[c.ID()] {
			t.Errorf("two cases have the id %q", c.ID())
		}
		seen[c.ID()] = true
	}
}

func TestOutcomeCheckRefusesALossARewindAndTooManyDuplicates(t *testing.T) {
	t.Parallel()
	for out, allowed := range map[Outcome]bool{
		{Ends: finished, Repeated: 2, Allowed: 2}: true,
		{Ends: finished, Repeated: 3, Allowed: 2}: false,
		{Ends: finished, Lost: 1}:                 false,
		{Ends: finished, Rewound: 1}:              false,
		{}:                                        false,
	} {
		if err := out.check(); (err == nil) != allowed {
			t.Errorf("%s: got the error %v, want allowed = %t", out, err, allowed)
		}
	}
}

package faults

import "testing"

func TestCasesHaveDistinctIDs(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, c := range Cases() {
		if seen[c.ID()] {
			t.Errorf("two cases have the id %q", c.ID())
		}
		seen[c.ID()] = true
	}
}

func TestOutcomeCheckRefusesALossARewindAndTooManyDuplicates(t *testing.T) {
	t.Parallel()
	for out, allowed := range map[Outcome]bool{
		{Result: finished, Duplicates: 2, Allowed: 2}: true,
		{Result: finished, Duplicates: 3, Allowed: 2}: false,
		{Result: finished, Lost: 1}:                   false,
		{Result: finished, Rewound: 1}:                false,
		{}:                                            false,
	} {
		if err := out.check(); (err == nil) != allowed {
			t.Errorf("%s: got the error %v, want allowed = %t", out, err, allowed)
		}
	}
}

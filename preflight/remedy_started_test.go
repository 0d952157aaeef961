package preflight_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestWhatFollowsFromAStartIsNothingToMend(t *testing.T) {
	t.Parallel()
	for found, want := range map[string]string{
		"connector/state offsets/not-applied":                                  "connector/state offsets/not-applied",
		"connector/config connector/state journal/started offsets/not-applied": "connector/config journal/started",
		"connector/state journal/other-plan journal/started":                   "connector/state journal/other-plan journal/started",
	} {
		var findings []offsetmap.Finding
		for check := range strings.FieldsSeq(found) {
			findings = append(findings, offsetmap.Finding{Check: check})
		}
		if got := strings.Join(slices.Sorted(maps.Keys(preflight.Remedies(findings))), " "); got != want {
			t.Errorf("%s: remedies for %s, want %s", found, got, want)
		}
	}
}

package proof

import (
	"slices"
	"testing"
)

func TestLimitSummaryAddsUpCountsAndNamesTheTopicsOfAPartialLimit(t *testing.T) {
	t.Parallel()
	var s LimitSummary
	ignored := Limit{Kind: LimitIgnored, Detail: "key"}
	s.Add("orders", []Limit{ignored, {Kind: LimitHidden, Count: 2}})
	s.Add("orders", []Limit{ignored, {Kind: LimitHidden, Count: 3}})
	s.Add("refunds", []Limit{ignored})
	want := []string{"compared without key", "an open transaction hides 5 source offsets (orders)"}
	if got := s.Clauses(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

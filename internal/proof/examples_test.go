package proof

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestExamplesNameWhatIsWrong(t *testing.T) {
	c := comparerWith()
	for _, p := range word("X", sourceFrom-1) {
		c.Before(p)
	}
	//          100             5000
	feed(c, "ABCDEFGH", "", "XAbDC0EEG")
	got := c.Result().Examples
	want := []Example{
		{Fault: Missing, Source: at(t, 105)},
		{Fault: Altered, Source: at(t, 101), Target: at(t, 5002), Differs: []string{"value"}},
		{Fault: OutOfOrder, Source: at(t, 102), Target: at(t, 5004)},
		{Fault: Early, Source: at(t, 99), Target: at(t, 5000)},
		{Fault: Repeated, Source: at(t, 104), Target: at(t, 5007)},
		{Fault: Foreign, Target: at(t, 5005)},
	}
	if d := cmp.Diff(want, got, places); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

func TestExamplesAreBounded(t *testing.T) {
	c := compare("ABCDEFGHIJKLZ", "", "00000000000Z")
	r := c.Result()
	n := map[Fault]int{}
	for _, e := range r.Examples {
		n[e.Fault]++
	}
	if d := cmp.Diff(map[Fault]int{Missing: 10, Foreign: 10}, n); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if r.Missing != 12 || r.Foreign != 11 {
		t.Errorf("missing %d, foreign %d: the bound is on examples, not on counts", r.Missing, r.Foreign)
	}
}

func TestExamplesOfWithdrawnFaultsAreRemoved(t *testing.T) {
	// The second A is a repeat until C shows that B is missing.
	r := compare("ABAC", "", "AAC").Result()
	if d := cmp.Diff([]Example{{Fault: Missing, Source: at(t, 101)}}, r.Examples, places); d != "" {
		t.Errorf("a repeat that was none (-want +got):\n%s", d)
	}
	// b counts as an altered B until B itself arrives.
	r = compare("ABC", "", "AbCB").Result()
	for _, e := range r.Examples {
		if e.Fault == Altered {
			t.Errorf("altered, though the record came: %+v", e)
		}
	}
}

func TestOnlyRequiredRecordsMakeExamples(t *testing.T) {
	if got := compare("AB", "CDE", "ABCCdE").Result().Examples; len(got) != 1 || got[0].Fault != Foreign {
		t.Errorf("%+v, want the foreign one alone", got)
	}
}

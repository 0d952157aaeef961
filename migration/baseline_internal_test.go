package migration

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestFingerprintsNameWhatChanged(t *testing.T) {
	t.Parallel()
	was := map[string]string{"a": "1", "b": "2", "gone": "3"}
	now := map[string]string{"a": "1", "b": "4", "new": ""}
	f := newFingerprints(was, false)
	if diff := cmp.Diff([]string{"b", "gone", "new"}, changedSince(f, now)); diff != "" {
		t.Error(diff)
	}
	if moved := changedSince(f, was); len(moved) > 0 {
		t.Errorf("%q has moved, and nothing has", moved)
	}
}

func TestOffsetSyncsExpectedNamesWhoWaivedThem(t *testing.T) {
	t.Parallel()
	waived := offsetmap.Finding{Check: "config/offset-syncs", Detail: "offset-syncs are on", Accepted: &offsetmap.Acceptance{By: "li"}}
	got := offsetSyncsExpected(&offsetmap.Plan{Body: offsetmap.Body{Findings: []offsetmap.Finding{waived}}})
	if want := "li waived the finding that offset-syncs are on"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

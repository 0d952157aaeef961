package migration

import (
	"testing"

	"github.com/google/go-cmp/cmp"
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

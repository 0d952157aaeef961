package drill_test

import (
	"errors"
	"testing"

	"github.com/flinkmm2/flinkmm2"
	"github.com/flinkmm2/flinkmm2/drill"
)

func TestABlankNameGivesNoConsent(t *testing.T) {
	t.Parallel()
	if _, err := new(drill.Drill).Rehearse(t.Context(), drill.Consent{Digest: "sha256:1", By: " "}); !errors.Is(err, flinkmm2.ErrApproval) {
		t.Error(err)
	}
}

package report_test

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/report"
)

func TestAFindingWithoutAnAcceptanceIsShown(t *testing.T) {
	action := report.Act{Accepted: []report.Finding{{}}}
	if got := action.Tells(); !strings.HasSuffix(got, "waived by nobody") {
		t.Error(got)
	}
}

//go:build slow

package report_test

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

func TestAHundredThousandPartitionsFitAPage(t *testing.T) {
	t.Parallel()
	if harness.RerunWithoutRace(t) {
		return
	}
	d := hundredThousand(t)
	for name, c := range map[string]struct {
		text   string
		atMost int
	}{
		"html": {written(t, d.WriteHTML), 25 << 20}, "markdown": {written(t, d.WriteMarkdown), 25 << 20}, "json": {written(t, d.WriteJSON), 64 << 20},
	} {
		if len(c.text) > c.atMost {
			t.Errorf("%s: %d bytes, at most %d", name, len(c.text), c.atMost)
		}
		t.Logf("%s: %d bytes", name, len(c.text))
		if !strings.Contains(c.text, "8000099999") { // the end of the last partition
			t.Errorf("%s: the last partition is not there", name)
		}
	}
}

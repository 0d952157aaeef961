package cli

import (
	"strings"
	"testing"
	"time"
)

func TestParseSince_ReadsDaysAndEverySpellingOfATime(t *testing.T) {
	now := time.Date(2026, 3, 5, 0, 0, 0, 0, time.UTC)
	for _, text := range []string{"4d", "96h", "2026-03-01 08:00 +0800"} {
		if got, err := parseSince(text, now); err != nil || !got.Equal(now.AddDate(0, 0, -4)) {
			t.Errorf("%q gives %s and %v, want four days ago", text, got, err)
		}
	}
}

func TestAcceptDays_AppliesToTheFlags(t *testing.T) {
	if _, errs, _ := typeIn(t, "cutover --within 0d"); !strings.Contains(errs, "--within 0s: want a duration above 0") {
		t.Errorf("got %q, want 0d to be read as 0s", errs)
	}
}

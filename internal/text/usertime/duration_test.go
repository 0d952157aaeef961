package usertime

import (
	"testing"
	"time"
)

func TestParseDuration_ReadsDays(t *testing.T) {
	for text, hours := range map[string]int{"4d": 96, "1d12h": 36, "1.5d": 36, "3 days": 72, "120m": 2, "0d": 0} {
		if got, err := ParseDuration(text); err != nil || got != time.Duration(hours)*time.Hour {
			t.Errorf("%q gives %s and %v, want %d hours", text, got, err, hours)
		}
	}
	for _, text := range []string{"", "d", "4", "1d2", "1ds", "1d-1h", "999999999d"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q gives %s, want an error", text, got)
		}
	}
}

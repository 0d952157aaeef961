package usertime

import (
	"testing"
	"time"
)

func TestParseDuration_ReadsEverySpellingWithOneMeaning(t *testing.T) {
	for text, hours := range map[string]int{
		"4d": 96, "1d12h": 36, "1.5d": 36, "3 days": 72, "120m": 2, "0d": 0,
		"60min": 1, "3600 s": 1, "1w": 168, "7D": 168, "P7D": 168, "PT120M": 2, "P1DT12H": 36,
	} {
		if got, err := ParseDuration(text); err != nil || got != time.Duration(hours)*time.Hour {
			t.Errorf("%q gives %s and %v, want %d hours", text, got, err, hours)
		}
	}
	for _, text := range []string{"", "d", "4", "1d2", "1ds", "1d-1h", "999999999d", "1M", "P1M", "P", "PT", "1 month", "1.2.3d"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q gives %s, want an error", text, got)
		}
	}
}

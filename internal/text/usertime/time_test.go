package usertime

import (
	"testing"
	"time"
)

func TestParse_ReadsEverySpellingWithOneMeaning(t *testing.T) {
	want := time.Date(2026, 3, 1, 8, 0, 0, 0, time.UTC)
	for _, text := range []string{
		"2026-03-01T08:00:00Z", "2026-03-01t08:00z", "2026-03-01 8:00 UTC", "2026-03-01T16:00:00+0800", "2026-03-01T16:00+08:00",
		"2026-03-01 16:00:00.000 +08", "2026-03-01 16:00 GMT+8", "2026-03-01 04:30 -0330", "1772352000000",
		"1772352000", "2026/03/01 16:00 +0800", "2026-03-01 16:00 Asia/Shanghai", "2026-03-01 9:00 Europe/Berlin",
	} {
		if got, err := Parse(text); err != nil || !got.Equal(want) {
			t.Errorf("%s: got %s and %v, want %s", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", "2026-03-01", "2026-03-01 08:00:00", "2026-03-01 16:00 CST", "2026-02-30T08:00Z", "2026030108", "20260301080000",
		"2026-03-01 3:00 EST", "2026-03-01 8:00 Local", "2026-03-29 2:30 Europe/Berlin", "2026-10-25 2:30 Europe/Berlin",
	} {
		if got, err := Parse(text); err == nil {
			t.Errorf("%s: got %s, want an error", text, got)
		}
	}
}

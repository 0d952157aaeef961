package english

import (
	"testing"
	"time"
)

func TestCountsAndLists(t *testing.T) {
	var long ListBuilder
	for i := range 12 {
		long.Add("p%d", i)
	}
	for _, tt := range []struct{ got, want string }{
		{Count(0, "record"), "0 records"},
		{Count(int64(1), "record"), "1 record"},
		{Count(int32(2), "target topic"), "2 target topics"},
		{Phrase(1, "batch is", "batches are"), "1 batch is"},
		{Phrase(2, "batch is", "batches are"), "2 batches are"},
		{Agree(1, "is", "are"), "is"},
		{List([]string(nil), 3), ""},
		{List([]string{"c", "a", "a"}, 3), "c, a, a"},
		{List([]time.Duration{time.Second, time.Minute, time.Hour}, 2), "1s, 1m0s and 1 more"},
		{Few([]string{"g", "f", "e", "d", "c", "b", "a", "a"}), "a, b, c, d, e and 2 more"},
		{new(ListBuilder).String(), ""},
		{long.String(), "p0, p1, p2, p3, p4, p5, p6, p7, p8, p9 and 2 more"},
	} {
		if tt.got != tt.want {
			t.Errorf("got %q, want %q", tt.got, tt.want)
		}
	}
}

package harness

import "testing"

func TestMedianIsTheUpperMiddle(t *testing.T) {
	if got := Median([]int64{9, 1, 5}); got != 5 {
		t.Errorf("got %d", got)
	}
	if got := Median([]float64{4, 1, 3, 2}); got != 3 {
		t.Errorf("got %v", got)
	}
}

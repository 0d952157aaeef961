//go:build slow

package lag

import (
	"slices"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestMeasure_AwaitsACommitIfTheBacklogOfASharedTopicIsTooLargeToSearch(t *testing.T) {
	for copied, want := range map[int][]Wait{0: {Stuck}, 5: nil} {
		w := startWorld(t, 24*time.Hour, time.Hour)
		w.foreignAge = 2 * time.Hour
		w.key = make([]byte, 400<<10)
		w.rates = rates{written: 5, copied: copied}
		w.must(w.sleep(t.Context(), 10*time.Second))
		w.rates = rates{foreign: NewestRecords}
		w.must(w.sleep(t.Context(), time.Second))
		w.committed = 5 * 70 // all records before the large ones
		w.rates = rates{foreign: 1}
		if got := w.measure(offsetmap.SharedTarget(orders.Topic)); !slices.Equal(got, want) {
			t.Errorf("with %d copies a second, got the waits %v, want %v", copied, got, want)
		}
	}
}

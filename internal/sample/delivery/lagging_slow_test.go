//go:build slow

package delivery_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/preflight"
)

// The job has read partition 0 to its end, and is 20 seconds behind in partition 1.
func TestAJobThatLagsInOnePartitionOfABusyTopic(t *testing.T) {
	t.Parallel()
	const n = 150_000
	ahead, behind := records(0, 0, n), records(1, 0, 200)
	for i, r := range slices.Concat(behind, ahead) {
		r.Timestamp = began.Add(time.Duration(i) * 20 * time.Second / n)
	}
	for name, c := range map[string]struct {
		copies          []*kgo.Record
		missing, beyond int64
		mostRead        int64
	}{
		"it keeps the partitions": {slices.Concat(behind[:100], ahead), 0, 0, 1000},
		"it has copied past C":    {slices.Concat(behind[:103], ahead), 0, 3, 1000},
		"it has lost a record":    {slices.Concat(behind[:99], ahead), 1, 0, 2 * n},
		"it moves the records":    {changed(slices.Concat(behind[:103], ahead), func(r *kgo.Record) { r.Partition = 1 - r.Partition }), 0, 3, 2 * n},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			env := newTestEnv(t, 2)
			env.source.write(slices.Concat(behind, ahead)...)
			env.target.write(c.copies...)
			got := env.check(at(t, 0, n), at(t, 1, 100))
			late := got[tp(1)]
			if got[tp(0)].Outcome != preflight.Delivered || late.Outcome == preflight.Unproven || late.Missing != c.missing || late.Beyond != c.beyond {
				t.Errorf("got %+v, want %d missing and %d beyond C", got, c.missing, c.beyond)
			}
			if late.ReadRecords > c.mostRead {
				t.Errorf("the search has read %d records, want at most %d", late.ReadRecords, c.mostRead)
			}
		})
	}
}

package proof

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// trimmedCopy compares source partitions of 1000 records with target partitions whose first
// offsets have expired. Written lists the source partition and offset of each partition's copies.
func trimmedCopy(t *testing.T, sources int, latest bool, written [][][2]int, starts []int) Report {
	t.Helper()
	group := Group{spansOf("t", slices.Repeat([]int64{1000}, sources)...), spansOf("t", make([]int64, len(written))...), latest}
	u := newUnordered(Options{})
	u.addGroup(group)
	defer u.entries.close()
	digest := func(of [2]int, offset int) Print {
		key := []byte{byte(of[0]), byte(of[1]), byte(of[1] >> 8)}
		return u.digester.Print(&kgo.Record{Offset: int64(offset), Key: key, Value: key, Timestamp: time.UnixMilli(1)}, Kept)
	}
	for p, l := range u.groups[0].source {
		var log []Print
		for offset := range 1000 {
			log = append(log, digest([2]int{p, offset}, offset))
		}
		feedLog(u, l, logRange(0, 1000), log)
	}
	for p, l := range u.groups[0].target {
		var log []Print
		for offset, of := range written[p] {
			log = append(log, digest(of, offset))
		}
		feedLog(u, l, logRange(int64(starts[p]), int64(len(log))), log)
	}
	judgeUntilQuiet(t, u)
	return u.report()
}

func TestUnorderedFindsALossFarFromWhatHasExpired(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name             string
		sources, targets int
		latest           bool
		partitioner      func(source, offset int) int
		duplicates       int // of the first records
	}{
		{"one partition", 1, 1, false, func(int, int) int { return 0 }, 0},
		{"latest values", 1, 1, true, func(int, int) int { return 0 }, 0},
		{"the same partitions", 3, 3, false, func(source, _ int) int { return source }, 0},
		{"another partitioner", 2, 3, false, func(source, offset int) int { return (source + offset) % 3 }, 0},
		{"expired duplicates", 2, 3, false, func(source, offset int) int { return (source + offset) % 3 }, 30},
	} {
		written := make([][][2]int, tt.targets)
		for n := -tt.duplicates; n < 1000; n++ {
			for source := range tt.sources {
				if offset := max(n, -n); source > 0 || offset < 700 || offset >= 705 {
					p := tt.partitioner(source, offset)
					written[p] = append(written[p], [2]int{source, offset})
				}
			}
		}
		r := trimmedCopy(t, tt.sources, tt.latest, written, slices.Repeat([]int{100}, tt.targets))
		expired := int64(100*tt.targets - tt.duplicates*tt.sources)
		if !slices.Equal(r.Partitions[0].Missing, []OffsetRun{{700, 705}}) || r.Total.Missing != 5 || r.Total.Unprovable != expired {
			t.Errorf("%s: %+v, missing %v; want the offsets 700 to 704 missing, and %d unprovable", tt.name, r.Total, r.Partitions[0].Missing, expired)
		}
	}
}

// The copiers are faultless, but use some partitions seldom, replay, and may stop at any time.
func TestUnorderedNeverTakesAnExpiredCopyForALoss(t *testing.T) {
	t.Parallel()
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		sources, written, rare := 1+r.IntN(2), make([][][2]int, 1+r.IntN(3)), 1+r.IntN(300)
		next := make([]int, sources)
		for range r.IntN(3000) {
			source := r.IntN(sources)
			if r.IntN(500) == 0 {
				next[source] = r.IntN(next[source] + 1)
			}
			if p := source % len(written); next[source] < 1000 {
				if r.IntN(rare) == 0 {
					p = r.IntN(len(written))
				}
				written[p] = append(written[p], [2]int{source, next[source]})
				next[source]++
			}
		}
		starts := make([]int, len(written))
		for p := range starts {
			starts[p] = r.IntN(len(written[p]) + 1)
		}
		latest := len(written) == 1 && r.IntN(2) == 0
		if report := trimmedCopy(t, sources, latest, written, starts); report.Outcome == Failed {
			t.Fatalf("seed %d: failed, but nothing was lost: %+v", seed, report.Total)
		}
	}
}

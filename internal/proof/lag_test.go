package proof

import (
	"slices"
	"testing"
	"time"
)

func TestReplicationLagIsWhatTheTargetLacks(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const before, n = 5, 3000
	for _, tt := range []struct {
		name               string
		copied, duplicates int
		first, last        int64
	}{
		{"all copied, though nothing is compared yet", n, 0, 0, 0},
		{"behind by more than the window", 1000, 0, 2000, 2000},
		{"duplicates are no progress once they are compared", 2900, 40, 60, 100},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			topic := topicName(t)
			c.topic(topic, 1, nil)
			rs := records(topic, 0, 0, before+n)
			c.source.write(t, rs...)
			end := before + tt.copied
			c.target.write(t, copyOf(slices.Concat(rs[:2], rs[before:end], rs[end-tt.duplicates:end])...)...)
			o := c.proof(c.from(topic, 0, before, before+n, 2))
			o.Window, o.Quiet = 1024, time.Second
			var lags []int64
			o.Progress = func(p Progress) {
				if p.Measured {
					lags = append(lags, p.ReplicationLag)
				}
			}
			onlyPartition(t, o)
			if len(lags) == 0 || lags[0] < tt.first || lags[0] > tt.last || lags[len(lags)-1] != tt.last {
				t.Errorf("%v, want from %d to %d", lags, tt.first, tt.last)
			}
		})
	}
}

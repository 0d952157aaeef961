package proof

import (
	"context"
	"slices"
	"sync"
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

func TestReplicationLagEndsAtZeroIfTheTargetIsCompletedDuringAMeasurement(t *testing.T) {
	t.Parallel()
	c, topic := startClusters(t), topicName(t)
	c.topic(topic, 1, nil)
	rs := records(topic, 0, 0, 100)
	c.source.write(t, rs...)
	o := c.proof(c.from(topic, 0, 0, 100, 0))
	o.setDefaults()
	last := int64(-1)
	o.Progress = func(p Progress) { last = p.ReplicationLag }
	r, err := prepare(t.Context(), &o)
	if err != nil {
		t.Fatal(err)
	}
	defer r.close()
	// The run has measured an empty target. The readers decide the partition before it evaluates that.
	c.target.write(t, copyOf(rs...)...)
	reading, stop := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	r.evaluateAll()
	r.admission.admit(admittedRecords)
	for _, reader := range r.sides() {
		readers.Go(func() { reader.stream.Run(reading) })
	}
	r.resolve()
	<-r.finished
	stop()
	readers.Wait()
	if r.watch(t.Context()); last != 0 {
		t.Errorf("the last lag is %d, want 0", last)
	}
}

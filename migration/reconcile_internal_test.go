package migration

import (
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// An abandoned task may commit until the flush timeout has passed. A slow worker, broker or
// group can make one sample take that long. Such a sample counts only from its end.
func TestTimeSpentObservingDoesNotCountAsStable(t *testing.T) {
	t.Parallel()
	const timeout = 30 * time.Second
	began := time.Unix(1_790_000_000, 0)
	now := began
	o := &observer{
		m:    &Migration{now: func() time.Time { return now }, flushTimeout: timeout, startWait: timeout},
		plan: &offsetmap.Plan{},
	}
	for _, sample := range []struct {
		from, to time.Duration
		want     bool
	}{
		{0, 40 * time.Second, false},
		{50 * time.Second, 51 * time.Second, false},
		{70 * time.Second, 70 * time.Second, false}, // not longer than the timeout
		{70*time.Second + time.Millisecond, 90 * time.Second, true},
	} {
		now = began.Add(sample.to)
		seen := engine.Observed{
			Now:       began.Add(sample.from),
			Connector: offsetmap.Known(engine.Connector{State: "STOPPED"}),
			Stored:    offsetmap.Known(engine.Stored{Offsets: history.Offsets{}}),
			Measured:  offsetmap.Known(measuredByPartition{}),
		}
		if got := o.settled(seen); got != sample.want {
			t.Errorf("settled at the sample from %s to %s: %v", sample.from, sample.to, got)
		}
		if got := o.stayedStopped(seen); got != sample.want {
			t.Errorf("stayed stopped at the sample from %s to %s: %v", sample.from, sample.to, got)
		}
	}
}

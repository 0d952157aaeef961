package delay_test

import (
	"sync"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
)

func TestLookOutlastsRecordsThatExpireDuringTheSample(t *testing.T) {
	env := newTestEnv(t)
	env.write(0, 10)
	env.mirror(0, 10)
	env.store(2)
	var once sync.Once
	// Look reads the clock after the log starts, and before the records.
	r, err := delay.Look(t.Context(), env.flow, delay.Options{Topics: []string{"orders"}, Now: func() time.Time {
		once.Do(func() { env.expire(5) })
		return env.now
	}})
	flowstage.Must(t, err)
	if p := r.Topics[0].Partitions[0]; p.State != delay.CaughtUp || p.SkippedUnknown || p.Expired > 0 {
		t.Errorf("got %+v, want a partition that has caught up", p)
	}
}

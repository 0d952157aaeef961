package settest

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
)

// UseKeys gives each later record of the load a key.
func (e *Env) UseKeys() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.keyed = true
}

// SwapsPartitions makes a job write each record to the other partition.
func SwapsPartitions(cfg *flinktest.Config) {
	cfg.Change = func(r *kgo.Record) bool {
		r.Partition = 1 - r.Partition
		return true
	}
}

// Consume makes a group follow a topic of the target without a member, as Flink does. While isUp reports true,
// the group commits the end offsets that it saw 300 ms earlier.
func (e *Env) Consume(group, topic string, isUp func() bool) {
	admin := kadm.NewClient(e.client(e.Target))
	commit := func(ctx context.Context) {
		ends, _ := admin.ListEndOffsets(ctx, topic) // the next round repeats a failure
		time.Sleep(300 * time.Millisecond)
		if isUp() {
			_ = admin.CommitAllOffsets(ctx, group, ends.Offsets())
		}
	}
	ctx := e.t.Context()
	commit(ctx)
	var wg sync.WaitGroup
	e.t.Cleanup(wg.Wait)
	wg.Go(func() {
		for ctx.Err() == nil {
			commit(ctx)
		}
	})
}

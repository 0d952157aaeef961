//go:build slow

package life

import (
	"bytes"
	"context"
	"runtime"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestWatcher_DoesNotGrow(t *testing.T) {
	afterCutover(t, func(l *life) {
		const every = 2 * time.Second
		w := l.startWatcher(migration.FollowOptions{Every: every})
		defer w.stop()
		measure := func(rounds int) (heap uint64, goroutines int) {
			for range rounds {
				l.must(l.produce("orders", 1))
				time.Sleep(every)
				l.network.program.Store(&process{}) // it remembers its connections
			}
			// The brokers' logs are in the same heap.
			for _, p := range partitionsOf("orders") {
				l.oracle.giveUp(p, func(*record) bool { return true })
				for _, c := range []*kfake.Cluster{l.source, l.target} {
					l.must(c.DeleteRecords(p.topic, p.index, c.PartitionInfo(p.topic, p.index).HighWatermark))
				}
			}
			l.target.Compact()
			runtime.GC()
			runtime.GC() // it empties the pools
			var stats runtime.MemStats
			runtime.ReadMemStats(&stats)
			stacks := make([]byte, 16<<20)
			ofBrokers := bytes.Count(stacks[:runtime.Stack(stacks, true)], []byte("created by github.com/twmb/franz-go/pkg/kfake"))
			return stats.HeapAlloc, runtime.NumGoroutine() - ofBrokers
		}
		heap, goroutines := measure(100)
		laterHeap, laterGoroutines := measure(2000)
		t.Logf("the heap has %d and then %d KiB, with %d and %d goroutines", heap>>10, laterHeap>>10, goroutines, laterGoroutines)
		if laterHeap > heap+1<<20 || laterGoroutines > goroutines+2 || w.after(0).Status.Stage != migration.StageProven {
			t.Errorf("want no growth, and a proven copy: %q", w.after(0).Status.Why)
		}
	})
}

func TestWatcher_SavesTheProgressOf20000Partitions(t *testing.T) {
	afterCutover(t, func(l *life) {
		for _, c := range []*kfake.Cluster{l.target, l.source} {
			_, err := kadm.NewClient(l.client(c)).UpdatePartitions(l.ctx, 20_000, "orders")
			l.must(err)
		}
		began := time.Now()
		l.startWatcher(migration.FollowOptions{Every: every}).stop()
		l.inClone(func() {
			l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
				s, err := w.Status(ctx)
				if err == nil && (s.Stage != migration.StageProven || s.LastProofAt.Before(began.Truncate(time.Second))) {
					t.Errorf("got %s: %q, want what the watcher has proven", s.Stage, s.Why)
				}
				return err
			}))
		})
	})
}

package life

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds truncations whose verdict depends on what the connector does next.

// truncate gives a partition a leader whose log ends at an offset.
func (l *life) truncate(c *kfake.Cluster, p partition, end int64) {
	side, client := "target", l.oracle.target
	if c == l.source {
		side, client = "source", l.oracle.source
	}
	l.note("an election ends %s on the %s at %d", p, side, end)
	_, err := fakekafka.ElectUncleanly(l.ctx, c, client, p.topic, p.index, end)
	l.must(err)
	time.Sleep(6 * time.Second) // the worker's clients find the new leader
}

// truncateAndRewind truncates a source partition, and lets the connector continue at its new end, as Kafka's consumer
// does. The worker in memory would apply auto.offset.reset instead, so its offset is written by hand.
func (l *life) truncateAndRewind(p partition, end int64) {
	l.stopByHand()
	l.truncate(l.source, p, end)
	l.must(l.connect.AlterOffsets(l.ctx, connector, []connectrest.Offset{{
		Partition: fmt.Appendf(nil, `{"cluster":"source","partition":%d,"topic":%q}`, p.index, p.topic),
		Offset:    fmt.Appendf(nil, `{"offset":%d}`, end-1),
	}}))
	l.resumeByHand()
}

// writeCommitted writes n records to each partition of orders, and waits until the worker has committed its offsets.
func (l *life) writeCommitted(n int) {
	l.write("orders", n)
	time.Sleep(2 * time.Minute)
}

// truncateCompared lets the source lose 20 compared records of orders-0. It then receives some later ones.
func (l *life) truncateCompared(truncate func(l *life, end int64), later int) {
	kept := l.endOf(firstOrders).Offset
	l.writeCommitted(20)
	l.compareRecords()
	truncate(l, kept)
	l.unrepaired["orders"] = true
	l.observe("orders")
	l.writeCommitted(later)
}

func TestWatch_NeedsNoRepairIfTheConnectorHasRewoundItself(t *testing.T) {
	rewind := func(l *life, end int64) { l.truncateAndRewind(firstOrders, end) }
	reset := func(l *life, end int64) { l.truncate(l.source, firstOrders, end) }
	for name, c := range variants(map[string]struct {
		truncate func(*life, int64)
		later    int
	}{
		"the source is shorter than before": {rewind, 5},
		"the source is longer than before":  {rewind, 40},
		"the consumer resets to the start":  {reset, 40},
	}) {
		t.Run(name, func(t *testing.T) {
			withEvents(t, earliestSeed, func(l *life) {
				l.truncateCompared(c.truncate, c.later)
				if lacking := l.lacking(time.Now()); len(lacking) > 0 {
					t.Fatalf("the target lacks %v, want a connector that has rewound itself", lacking)
				}
				s, _ := l.askStatus()
				if s.Stage != migration.StageRunning || s.Err() != nil || !slices.Equal(s.Next.Command, []string{"watch"}) {
					t.Errorf("got %s, %v and the next step %q, want a running copy that needs a comparison", s.Stage, s.Err(), s.Next.Command)
				}
				if err := l.watch(migration.Until{}); err != nil {
					t.Errorf("got %v, want a comparison that finds every record", err)
				}
				l.wantProven("the connector has copied the new records")
				if u, err := l.tryRepair(); err != nil || len(u.Rewinds) > 0 {
					t.Errorf("got %+v and %v, want nothing to repair", u, err)
				}
			})
		})
	}
}

func TestStatus_FailsIfTheSourceIsTruncatedWhileTheConnectorIsStopped(t *testing.T) {
	withEvents(t, earliestSeed, func(l *life) {
		l.truncateCompared(func(l *life, end int64) {
			l.stopByHand()
			l.truncate(l.source, firstOrders, end)
		}, 40)
		if s, _ := l.askStatus(); s.Stage != migration.StageFailed || !strings.Contains(fmt.Sprint(s.Why), "truncated") {
			t.Errorf("got %s and %q, want the truncation", s.Stage, s.Why)
		}
		l.resumeByHand()
		l.compareRecords()
		l.wantFault("the connector has skipped the records that now have the old offsets")
	})
}

func TestStatus_FindsATruncationOfTheTargetAboveTheLastComparison(t *testing.T) {
	for name, later := range map[string]int{"idle": 0, "busy": 30} {
		t.Run(name, func(t *testing.T) {
			withEvents(t, earliestSeed, func(l *life) {
				l.compareRecords()
				compared := l.target.PartitionInfo("orders", 0).HighWatermark
				l.writeCommitted(20)
				l.truncate(l.target, firstOrders, compared)
				l.unrepaired["orders"] = true
				l.writeCommitted(later)
				if why := l.wantFault("Connect's offsets have passed the lost copies"); !strings.Contains(why, "truncated") {
					t.Errorf("got %s, want the truncation", why)
				}
				err := l.watch(migration.Until{})
				if migration.ExitStatus(err) != migration.ExitProof {
					t.Fatalf("got %v, want a failed comparison", err)
				}
				if text := program.Message(err) + fmt.Sprint(l.status().Why); strings.Contains(text, "transform") {
					t.Errorf("got %s, want a truncation instead of a transform", text)
				}
			})
		})
	}
}

func TestStatus_DoesNotTakeTransactionMarkersForLostCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live(t, earliestSeed, func(l *life) {
			l.write("orders", 10)
			l.compareRecords()
			producer := l.client(l.source, kgo.TransactionalID("app"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
			for i := range 3 {
				l.must(producer.BeginTransaction())
				l.must(producer.ProduceSync(l.ctx, &kgo.Record{Topic: "orders", Value: fmt.Append(nil, "committed ", i)}).FirstErr())
				l.must(producer.EndTransaction(l.ctx, kgo.TryCommit))
			}
			time.Sleep(2 * time.Minute)
			l.truncate(l.target, firstOrders, l.target.PartitionInfo("orders", 0).HighWatermark)
			l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
				s, err := w.Status(ctx)
				return cmp.Or(err, s.Err())
			}))
		})
	})
}

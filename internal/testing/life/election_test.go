package life

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// No record can confirm a position in a compacted topic, so only its leader epochs show a truncation.
func TestStatus_FindsATruncationAfterAnElectionDuringAComparison(t *testing.T) {
	for name, o := range map[string]workspace.WatchOptions{"new records": {}, "from the start": {FromStart: true}} {
		t.Run(name, func(t *testing.T) { electDuringWatch(t, o) })
	}
}

func electDuringWatch(t *testing.T, o workspace.WatchOptions) {
	synctest.Test(t, func(t *testing.T) {
		live(t, newCopySeed, func(l *life) {
			for _, c := range []*kfake.Cluster{l.source, l.target} {
				l.configure(c, "orders", "cleanup.policy", "compact")
			}
			write := func(n int) {
				for range n {
					l.written++
					l.must(l.producer.ProduceSync(l.ctx, &kgo.Record{Topic: "orders", Key: fmt.Append(nil, l.written), Value: []byte("v")}).FirstErr())
				}
			}
			elect := func(end int64) {
				if _, err := fakekafka.ElectUncleanly(l.ctx, l.target, l.oracle.target, "orders", 0, end); err != nil {
					t.Error(err)
				}
			}
			write(1)
			l.compareRecords()
			kept := l.target.PartitionInfo("orders", 0).HighWatermark
			write(5)
			time.Sleep(time.Second)

			stall := l.worker.Inject(connecttest.SilencePartition{Topic: "orders"})
			write(1)
			time.AfterFunc(500*time.Millisecond, func() {
				elect(math.MaxInt64)
				stall.Remove()
			})
			l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
				_, err := w.Watch(ctx, o)
				return err
			}))
			if status := l.status(); status.Stage != migration.StageProven {
				t.Errorf("after a clean election, got %s, want a proven copy", status.Why)
			}

			elect(kept)
			write(20)
			time.Sleep(6 * time.Second) // the worker's clients find the new leader
			if why := fmt.Sprint(l.status().Why); !strings.Contains(why, "the target was truncated") {
				t.Errorf("got %s, want the truncation", why)
			}
		})
	})
}

// The restored job would skip the records that have replaced the lost ones.
func TestRollback_FindsATruncationBeforeTheStart(t *testing.T) {
	for name, c := range map[string]struct{ lost, later int }{"refilled": {2, 60}, "not refilled": {2, 0}, "only at the cutover offset": {0, 60}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				live(t, cutoverSeed, func(l *life) {
					truncated := l.cutoverOffset() - int64(c.lost)
					l.truncate(l.source, firstOrders, truncated)
					l.write("orders", c.later)
					steps, o := l.withJournalOnly(), migration.RollbackOptions{}
					if c.lost > 0 {
						err := l.rollBack(workspace.RollbackOptions{}, &process{})
						if want := fmt.Sprintf("orders-0 at offset %d", truncated); err == nil || !strings.Contains(err.Error(), want) {
							t.Fatalf("got %v, want a refusal that names %s", err, want)
						}
						o.Acceptances = []offsetmap.Acceptance{{Check: "rollback/lost-before-cutover", Scope: "orders", By: "li", Reason: "the job starts earlier"}}
					}
					back, err := steps.Rollback(l.ctx, steps.plan, o)
					l.must(err)
					if c.lost == 0 {
						return
					}
					if advice := session.ResumeAtTruncation(back); !strings.HasSuffix(advice, fmt.Sprintf(": orders-0 at offset %d", truncated)) {
						t.Errorf("got the advice %q, want offset %d", advice, truncated)
					}
					if status := fmt.Sprintf("%+v", l.status().Next); strings.Contains(status, "from savepoint") {
						t.Errorf("got the next step %s, want none from the savepoint", status)
					}
					if _, err := steps.Rollback(l.ctx, steps.plan, migration.RollbackOptions{}); !errors.As(err, new(*offsetmap.BlockedError)) {
						t.Errorf("got %v from another rollback without the waiver, want a refusal", err)
					}
				}, func(l *life) { l.cutoverUntil = migration.StageApplied })
			})
		})
	}
}

func TestCutover_FindsATruncationBetweenThePlanAndTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live(t, cutoverSeed, func(l *life) {
			truncated, end := l.cutoverOffset()-2, l.endOf(firstOrders).Offset
			l.truncate(l.source, firstOrders, truncated)
			l.write("orders", int(end)+5)
			err := l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
				plan, err := w.Plan()
				l.must(err)
				_, err = w.Cutover(ctx, workspace.CutoverOptions{Approval: migration.Approval{Digest: plan.Digest, By: "li"}})
				return err
			})
			if !errors.Is(err, migration.ErrProofFailed) {
				t.Fatalf("got %v, want a failed proof", err)
			}
			u, err := l.tryRepair()
			l.must(err)
			if len(u.Rewinds) != 1 {
				t.Fatalf("got %+v, want one rewind", u.Rewinds)
			}
			if next, _ := u.Rewinds[0].Next.Value(); next != truncated {
				t.Errorf("got a rewind to offset %d, want one to %d", next, truncated)
			}
		}, func(l *life) { l.cutoverUntil = migration.StageApplied })
	})
}

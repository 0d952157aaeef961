package life

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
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
var refusesEpochs = kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetForLeaderEpoch}, Err: kerr.TopicAuthorizationFailed, Count: -1}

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
						choices, err := steps.RollbackChoices(l.ctx, steps.plan, migration.ChoicesOptions{})
						l.must(err)
						if lost := choices.Forms[0].Lost; lost != int64(c.lost) {
							t.Errorf("the choices count %d lost offsets, want %d", lost, c.lost)
						}
						o.Acceptances = []offsetmap.Acceptance{{Check: "rollback/lost-before-cutover", Scope: "orders", By: "li", Reason: "the job starts earlier"}}
					}
					back, err := steps.Rollback(l.ctx, steps.plan, o)
					l.must(err)
					if c.lost == 0 {
						return
					}
					if len(back.Truncated) != 1 || back.Truncated[0].End.String() != strconv.FormatInt(truncated, 10) {
						t.Errorf("got the truncations %v, want offset %d", back.Truncated, truncated)
					}
					if status := fmt.Sprintf("%+v", l.status().Next); strings.Contains(status, "from savepoint") {
						t.Errorf("got the next step %s, want none from the savepoint", status)
					}
					if _, err := steps.Rollback(l.ctx, steps.plan, migration.RollbackOptions{}); !errors.As(err, new(*offsetmap.BlockedError)) {
						t.Errorf("got %v from another rollback without the waiver, want a refusal", err)
					}
					l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error { return w.Waive(o.Acceptances[0]) }))
					for _, method := range []workspace.RollbackOptions{{}, toOldSavepoint} {
						err := l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
							_, err := w.Rollback(ctx, method)
							return err
						})
						if text := fmt.Sprint(err); !strings.Contains(text, "the rollback is done") || !strings.HasSuffix(text, fmt.Sprintf("orders-0 at offset %d", truncated)) {
							t.Errorf("got %v, want the offset at which the job must start", err)
						}
					}
					l.source.Fault(refusesEpochs)
					if _, err := steps.Rollback(l.ctx, steps.plan, o); !strings.Contains(fmt.Sprint(err), "rollback/unverified") {
						t.Errorf("got %v when the source cannot be checked again, want rollback/unverified", err)
					}
				}, func(l *life) { l.cutoverUntil = migration.StageApplied })
			})
		})
	}
}

func TestRollback_SaysThatTheSourceWasNotCheckedBeforeTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live(t, cutoverSeed, func(l *life) {
			l.truncate(l.source, firstOrders, l.cutoverOffset())
			l.source.Fault(refusesEpochs)
			steps := l.withJournalOnly()
			back, err := steps.Rollback(l.ctx, steps.plan, migration.RollbackOptions{})
			l.must(err)
			if !strings.Contains(back.Unverified, "could not be checked for a truncation") {
				t.Errorf("got %q, want the failed check", back.Unverified)
			}
		}, func(l *life) { l.cutoverUntil = migration.StageApplied })
	})
}

func TestRollback_DoesNotJournalAnUnusedWaiverBeforeTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live(t, cutoverSeed, func(l *life) {
			l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error {
				return w.Waive(offsetmap.Acceptance{Check: "rollback/not-fenced", Scope: connector, By: "li", Reason: "in case it is needed"})
			}))
			l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
				_, err := w.Rollback(ctx, workspace.RollbackOptions{})
				for _, e := range session.History(w.Dir()).Entries {
					if e.Act == journal.OpRollback && len(e.Accepted) > 0 {
						t.Errorf("the journal says that the rollback has waived %v", e.Accepted)
					}
				}
				return err
			}))
		}, func(l *life) { l.cutoverUntil = migration.StageApplied })
	})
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

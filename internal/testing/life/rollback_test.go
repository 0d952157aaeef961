package life

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds rollbacks while the target lacks records from before the cutover offsets.

func TestRollback_NeedsAWaiverOfWhatTheOldSavepointDoesNotCopyAgain(t *testing.T) {
	const check = "rollback/lost-before-cutover"
	for name, c := range map[string]struct {
		lose      func(*life)
		isStopped bool
		step      string
	}{
		"recreated":                                          {lose: (*life).recreateTarget, step: "update --dry-run --repair"},
		"recreated in the rollback":                          {lose: (*life).recreateTarget, isStopped: true, step: "update --dry-run --repair --cancel-rollback"},
		"truncated before the start":                         {lose: func(l *life) { l.truncate(l.target, firstOrders, 0); l.compareRecords() }},
		"the repair is still copying":                        {lose: func(l *life) { l.beginRepairOfRecreatedTarget() }, step: "watch"},
		"truncated since the last comparison":                {lose: func(l *life) { l.truncate(l.target, firstOrders, 0) }},
		"the source was truncated":                           {lose: func(l *life) { l.refillSource(); l.compareRecords() }, step: "update --dry-run --repair"},
		"the source was truncated since the last comparison": {lose: (*life).refillSource, step: "watch"},
		"the source was truncated, and the state is lost": {step: "update --dry-run --repair", lose: func(l *life) {
			l.refillSource()
			l.compareRecords()
			l.must(l.target.DeleteTopic(stateTopic))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withoutOracle(t, func(l *life) {
				l.compareRecords()
				if c.isStopped {
					l.must(l.rollBack(workspace.RollbackOptions{}, &process{}))
				}
				c.lose(l)
				err := l.rollBack(toOldSavepoint, &process{})
				if !strings.Contains(fmt.Sprint(err), check+" orders") || strings.Join(hint.Go.Advice(err).Command, " ") != c.step {
					t.Fatalf("got %v with the step %q, want a refusal with %q", err, hint.Go.Advice(err).Command, c.step)
				}
				if !c.isStopped && !l.live().isRunning {
					t.Error("the refused rollback has stopped the connector")
				}
				forms := l.rollbackChoices().Forms
				if old := forms[slices.IndexFunc(forms, func(f migration.FormChoice) bool { return f.Form == journal.FormOldSavepoint })]; old.Lost == 0 {
					t.Errorf("got %+v, want a loss", old)
				}

				l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error {
					return w.Waive(offsetmap.Acceptance{Check: check, Scope: "orders", By: "li", Reason: "the consumers have read them"})
				}))
				l.must(l.rollBack(toOldSavepoint, &process{}))
			})
		})
	}
}

func TestRollback_AcceptsARepairedTargetThatIsShorterThanAtTheCutover(t *testing.T) {
	for name, repair := range repairsOfARecreatedTarget {
		t.Run(name, func(t *testing.T) {
			afterCutover(t, func(l *life) {
				atCutover := l.target.PartitionInfo("orders", 0).HighWatermark
				l.writeCommitted(1)
				l.compareRecords()
				l.expire(firstOrders, l.endOf(firstOrders).Offset)
				repair(l)
				if end := l.target.PartitionInfo("orders", 0).HighWatermark; end >= atCutover {
					t.Fatalf("the new target ends at %d, want less than %d", end, atCutover)
				}
				if found := l.rollbackChoices().Findings; offsetmap.Blocked(found) != nil {
					t.Errorf("got %v, want no blocking finding", found)
				}
				l.must(l.rollBack(workspace.RollbackOptions{}, &process{}))
				if l.finishRollback(); !l.returned {
					t.Error("the offsets were not given to the old job")
				}
			})
		})
	}
}

func TestRollback_AcceptsAPartitionInWhichARepairHadNothingToCopy(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.writeCommitted(2)
		l.compareRecords()
		l.stopByHand()
		l.expire(firstOrders, l.endOf(firstOrders).Offset)
		l.recreateTarget()
		l.resumeByHand()
		l.must(l.update(migration.UpdateOptions{Repair: true}, &process{}))
		if end := l.target.PartitionInfo("orders", 0).HighWatermark; end > 0 {
			t.Fatalf("the new target ends at %d, want no copy", end)
		}
		l.must(l.rollBack(workspace.RollbackOptions{}, &process{}))
	})
}

func TestRollback_AdvisesToFinishARepairThatHasNotReachedTheCutoverOffsets(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.compareRecords()
		silence := l.beginRepairOfRecreatedTarget()
		l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error {
			return w.Waive(offsetmap.Acceptance{Check: "rollback/lost-before-cutover", Scope: "orders", By: "li", Reason: "the consumers have read them"})
		}))
		err := l.rollBack(workspace.RollbackOptions{}, &process{})
		if step := strings.Join(hint.Go.Advice(err).Command, " "); step != "update --dry-run --cancel-rollback" {
			t.Fatalf("got %v with the step %q, want the step that starts the connector again", err, step)
		}

		silence.Remove()
		l.must(l.update(migration.UpdateOptions{CancelRollback: true}, &process{}))
		l.writeCommitted(1)
		l.compareRecords()
		l.must(l.rollBack(workspace.RollbackOptions{}, &process{}))
	})
}

func TestRollback_WarnsIfTheOldSavepointCannotBeCheckedForEarlierLosses(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.compareRecords()
		l.must(l.rollBack(workspace.RollbackOptions{}, &process{}))
		l.target.Fault(kfake.Fault{Topic: stateTopic, Err: kerr.LeaderNotAvailable, Count: -1})
		l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
			done, err := w.Rollback(ctx, toOldSavepoint)
			if err == nil && !slices.ContainsFunc(done.Failback.Findings, func(f offsetmap.Finding) bool { return f.Check == "rollback/unverified" }) {
				t.Errorf("got %v, want a warning of rollback/unverified", done.Failback.Findings)
			}
			return err
		}))
	})
}

func TestRollback_NamesAnUnreadableStateBesideTheWaivedComparison(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.target.Fault(kfake.Fault{Topic: stateTopic, Err: kerr.LeaderNotAvailable, Count: -1})
		l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error {
			return w.Waive(offsetmap.Acceptance{Check: "rollback/unverified", Scope: connector, By: "li", Reason: "the target is failing"})
		}))
		l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
			done, err := w.Rollback(ctx, workspace.RollbackOptions{})
			l.must(err)
			if why := done.RolledBack.Unverified; !strings.Contains(why, "waiver") || !strings.Contains(why, "could not be checked for a truncation") {
				t.Errorf("got %q, want both reasons", why)
			}
			return nil
		}))
	})
}

func TestRollback_HintsLeadToARepairOfATruncationThatNothingHasCompared(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.compareRecords()
		l.refillSource()
		wantStep := func(want string) {
			err := l.rollBack(toOldSavepoint, &process{})
			if step := strings.Join(hint.Go.Advice(err).Command, " "); step != want {
				t.Fatalf("got %v with the step %q, want %q", err, step, want)
			}
		}
		wantStep("watch")
		l.compareRecords()
		wantStep("update --dry-run --repair")
		l.must(l.update(migration.UpdateOptions{Repair: true}, &process{}))
		l.must(l.rollBack(toOldSavepoint, &process{}))
	})
}

func TestRepair_FindsATruncationBelowTheCutoverOffsetsAfterLostState(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.compareRecords()
		l.refillSource()
		l.must(l.target.DeleteTopic(stateTopic))
		l.compareRecords()
		u, err := l.tryRepair()
		l.must(err)
		if len(u.Rewinds) != 1 {
			t.Fatalf("got %+v, want one rewind", u.Rewinds)
		}
		if next, _ := u.Rewinds[0].Next.Value(); next != l.cutoverOffset()-2 {
			t.Errorf("got a rewind to offset %d, want one to the truncation", next)
		}
	})
}

func TestRollback_NeedsOneWaiverIfTheSourceEndsBeforeTheOldSavepoint(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.compareRecords()
		l.truncateAndRewind(firstOrders, l.cutoverOffset()-2)
		l.writeCommitted(1)
		l.compareRecords()
		err := l.rollBack(toOldSavepoint, &process{})
		if text := fmt.Sprint(err); !strings.Contains(text, "rollback/savepoint-expired") || strings.Contains(text, "rollback/lost-before-cutover") {
			t.Errorf("got %v, want only rollback/savepoint-expired", err)
		}
	})
}

var toOldSavepoint = workspace.RollbackOptions{
	Form: journal.FormOldSavepoint, FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "li", "it has finished"),
}

// cutoverOffset returns that of orders-0.
func (l *life) cutoverOffset() (offset int64) {
	l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error {
		plan, err := w.Plan()
		if err == nil {
			offset, _ = plan.Body.Rows[0].Next.Value()
		}
		return err
	}))
	return offset
}

// refillSource truncates orders-0 just below its cutover offset. New records get the lost offsets, and the connector skips them.
func (l *life) refillSource() {
	end := l.endOf(firstOrders).Offset
	l.stopByHand()
	l.truncate(l.source, firstOrders, l.cutoverOffset()-2)
	l.write("orders", int(end)+5)
	l.resumeByHand()
}

// beginRepairOfRecreatedTarget leaves a repair that copies no record of orders-0 until the returned fault is removed.
func (l *life) beginRepairOfRecreatedTarget() *connecttest.Injected {
	l.stopByHand()
	l.recreateTarget()
	silence := l.worker.Inject(connecttest.SilencePartition{Topic: "orders", Partition: 0})
	l.resumeByHand()
	_ = l.update(migration.UpdateOptions{Repair: true}, &process{}) // its proof cannot finish
	return silence
}

func (l *life) rollbackChoices() (choices *migration.RollbackChoices) {
	l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) (err error) {
		choices, err = w.RollbackChoices(ctx)
		return err
	}))
	return choices
}

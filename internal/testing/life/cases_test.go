package life

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

const (
	// cutoverSeed draws a cutover of two topics.
	cutoverSeed = 20
	// newCopySeed draws a new copy of two topics from their end offsets.
	newCopySeed = 1798748136612
	// earliestSeed draws a new copy of one topic from its first records.
	earliestSeed = 4
	// adoptionSeed draws the adoption of a connector with one topic.
	adoptionSeed = 1
	// rareCommitsSeed draws a cutover of one topic, on a worker that commits offsets once a minute.
	rareCommitsSeed = 1798751011414
)

// This file holds lives that have shown a fault. Their events are written out, so that they stay when the drawn events change.
// The files of single subjects, such as shared_test.go, have more of them.

// afterCutover lets events happen within the rollback window, and then lets the operator come.
func afterCutover(t *testing.T, happen func(*life)) {
	t.Helper()
	withEvents(t, cutoverSeed, func(l *life) {
		if l.flink == nil {
			l.t.Fatal("the seed draws a new copy, want a cutover")
		}
		happen(l)
	}, func(l *life) { l.window = time.Hour })
}

// withEvents lets events happen after the start that a seed draws, and then lets the operator come.
func withEvents(t *testing.T, seed uint64, happen func(*life), beforeStart ...func(*life)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		live(t, seed, func(l *life) {
			happen(l)
			l.pass()
			l.visit()
		}, beforeStart...)
	})
}

// variants returns the variants of a case to run. Without the tag "slow", that is the first by name.
func variants[V any](all map[string]V) map[string]V {
	if runsEveryVariant {
		return all
	}
	first := slices.Min(slices.Collect(maps.Keys(all)))
	return map[string]V{first: all[first]}
}

func TestWatch_StopsNoCopyForTheEarlyRecordsOfARestartedJob(t *testing.T) {
	afterCutover(t, func(l *life) { l.must(l.flink.Submit(l.ctx, nil)) })
}

func TestWatch_ComparesAStoppedConnectorThatWasResumedByHand(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.setState(stopped)
		l.visit()
		l.restartOldJob()
		l.pass()
		l.visit()
		l.cancelJob()
		l.setState(running)
		l.must(l.connect.Resume(l.ctx, connector))
	})
}

func TestStatus_RecreatesAConnectorThatWasDeletedInARollback(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.beginRollback()
		l.must(l.connect.Delete(l.ctx, connector))
	})
}

func TestStatus_OrdersTheStepsForATopicThatARollbackLeftBehind(t *testing.T) {
	finish := func(l *life) {
		if !l.finishRollback() || !l.returned {
			l.t.Fatal("the topics were not returned to the old job")
		}
	}
	remove := func(l *life) { l.must(l.connect.Delete(l.ctx, connector)) }
	restartJob := func(l *life) { l.restartOldJob() }
	for name, c := range map[string]struct {
		events []func(*life)
		exit   int
		next   string
	}{
		"the connector is deleted":               {[]func(*life){finish, remove}, migration.ExitNotProven, "status"},
		"the connector is resumed":               {[]func(*life){finish, (*life).resumeByHand}, migration.ExitDrift, "rollback"},
		"the connector is deleted in a rollback": {[]func(*life){remove, restartJob}, migration.ExitNotProven, "update --dry-run --cancel-rollback"},
	} {
		t.Run(name, func(t *testing.T) {
			afterCutover(t, func(l *life) {
				files := l.files()
				files.topics = toggled(files.topics, "refunds")
				l.commit(files)
				l.visit()
				l.beginRollback()
				for _, happen := range c.events {
					happen(l)
				}
				l.pass()
				s := l.status()
				if exit, next := migration.ExitStatus(s.Err()), strings.Join(s.Next.Command, " "); exit != c.exit || next != c.next {
					l.t.Fatalf("the status is %d with the next step %q, want %d and %q", exit, next, c.exit, c.next)
				}
			})
		})
	}
}

func TestStatus_WaitsForARollbackToStopTheConnector(t *testing.T) {
	afterCutover(t, func(l *life) {
		rebalance := l.worker.Inject(connecttest.Rebalance{Path: "/connectors/copy/stop"})
		time.AfterFunc(8*time.Second, rebalance.Remove)
		w, err := workspace.Open(l.path(), programOptions())
		l.must(err)
		defer w.Close()
		var status *migration.Status
		var reading sync.WaitGroup
		reading.Go(func() {
			time.Sleep(4 * time.Second)
			status, err = w.Status(l.ctx)
		})
		l.must(l.run(&process{}, func(ctx context.Context, other *workspace.Workspace) error {
			defer reading.Wait() // the status uses the connections of this process
			_, err := other.Rollback(ctx, workspace.RollbackOptions{})
			return err
		}))
		l.rollingBack = true
		l.must(err)
		if got := status.Stage; got != migration.StageRollingBack && got != migration.StageRolledBack {
			t.Errorf("got the stage %s, want that of the rollback", got)
		}
	})
}

func TestRollback_KeepsTheConnectorIfATopicOfTheJobWasDeleted(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.must(l.source.DeleteTopic("payments"))
		l.observe("payments")
		l.beginRollback()
		if l.rollingBack || !l.live().isRunning {
			l.t.Fatal("the rollback has stopped the connector, although it cannot finish")
		}
	})
}

func TestStatus_NamesADeletedTopicOfAPattern(t *testing.T) {
	happen := func(l *life) {
		l.compareRecords()
		l.drop(l.endOf(partition{"payments", 0}))
		l.must(l.source.DeleteTopic("payments"))
		l.observe("payments")
		l.pass()
		l.compareRecords()
		if cell := tables.LastProof(l.status()); !strings.Contains(cell, "without the last records of payments") {
			l.t.Errorf("a directory shows %q, want the deleted topic", cell)
		}
		if why := fmt.Sprint(l.status().Why); !strings.Contains(why, "except as noted") || !strings.Contains(why, "has deleted or hidden payments") {
			l.t.Errorf("got %s, want a proof that leaves out the last records of payments", why)
		}
	}
	synctest.Test(t, func(t *testing.T) { live(t, newCopySeed, happen, func(l *life) { l.usesPattern = true }) })
}

func TestUpdate_ComparesTheLastCopiesOfARemovedTopic(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.compareRecords()
		l.drop(l.endOf(partition{"payments", 0}))
		if err := l.togglePayments(); !errors.Is(err, migration.ErrProofFailed) || !strings.Contains(err.Error(), "add the topic again") {
			l.t.Errorf("got %v, want the gap with its advice", err)
		}
		l.wantFault("the connector has skipped a record of the removed topic")
		l.must(l.togglePayments())
		l.visit()
		if s := l.wantProven("the topic was added again, and repaired"); s.Lost > 0 {
			l.t.Errorf("got %d lost records, want none", s.Lost)
		}
	})
}

func TestStatus_NamesARemovedTopicWhoseLastCopiesWereNotCompared(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.compareRecords()
		l.write("payments", 3)
		time.Sleep(2 * time.Minute) // the worker commits its offsets
		l.must(l.source.DeleteTopic("payments"))
		l.observe("payments")
		l.must(l.togglePayments())
		l.compareRecords()
		if why := fmt.Sprint(l.status().Why); !strings.Contains(why, "except as noted") || !strings.Contains(why, "no longer copies payments") {
			l.t.Errorf("got %s, want a proof that leaves out the last records of payments", why)
		}
	})
}

func TestStatus_NamesADeletedTopicAfterItsRemoval(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.compareRecords()
		l.must(l.source.DeleteTopic("payments"))
		l.observe("payments")
		l.must(l.togglePayments())
		l.compareRecords()
		if why := fmt.Sprint(l.status().Why); !strings.Contains(why, "except as noted") || !strings.Contains(why, "the source has deleted or hidden payments") {
			l.t.Errorf("got %s, want a proof that leaves out the last records of payments", why)
		}
		l.deny("payments")
		l.hidden = nil // only a hidden topic that the connector selects must fail the status
		if why := fmt.Sprint(l.status().Why); !strings.Contains(why, "hidden payments") {
			l.t.Errorf("got %s, want the same note without the ACLs on payments", why)
		}
	})
}

func TestStatus_IgnoresADeletionAfterTheRemoval(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.compareRecords()
		l.must(l.togglePayments())
		l.must(l.source.DeleteTopic("payments"))
		l.observe("payments")
		l.compareRecords()
		if why := fmt.Sprint(l.wantProven("a removed topic was deleted").Why); strings.Contains(why, "payments") {
			l.t.Errorf("got %s, want no note about payments", why)
		}
	})
}

func TestAccept_AdvisesNoRollbackOfARepairedCopy(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.noteRecreated("payments")
		l.must(l.source.DeleteTopic("payments"))
		l.must(l.source.CreateTopic("payments", partitions, nil))
		l.observe("payments")
		l.compareRecords()
		l.visit()
		l.wantProven("the recreated topic was repaired")
		l.wantNoSignOff()
	})
}

// wantNoSignOff holds that accept says why the cutover cannot be signed off, and advises neither a rollback nor a new proof.
func (l *life) wantNoSignOff() {
	var list *migration.AcceptanceList
	err := l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) (err error) {
		list, err = w.Accept(ctx, migration.AcceptanceRequest{Between: time.Second})
		return err
	})
	if list == nil {
		l.t.Fatalf("got %v, want a list", err)
	}
	for _, c := range list.Points {
		if c.ID == migration.AcceptNothingMissing && (c.State != migration.NotProven || !strings.Contains(c.Next, "signed off")) {
			l.t.Errorf("got %+v, want an open criterion that rules out the sign-off", c)
		}
		if strings.Contains(c.Next, "roll back") || strings.Contains(c.Next, "watch --") {
			l.t.Errorf("got the step %q for %s, want neither a rollback nor a proof", c.Next, c.ID)
		}
	}
	if next := hint.Go.Advice(err).Command; !slices.Equal(next, []string{"status"}) {
		l.t.Errorf("got the step %q after %v, want status", next, err)
	}
}

// pause pauses the connector. A task still copies what its current poll returns, and a poll lasts for a second.
func (l *life) pause() {
	l.must(l.connect.Pause(l.ctx, connector))
	time.Sleep(2 * time.Second)
}

// togglePayments removes that topic from the connector, or adds it.
func (l *life) togglePayments() error {
	c := l.files()
	c.topics = toggled(c.topics, "payments")
	l.commit(c)
	return l.update(migration.UpdateOptions{}, &process{})
}

func TestWatch_WarnsOfAKnownGapAfterTheRecordsThatItCompares(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.write("orders", 3)
		l.drop(l.endOf(firstOrders))
		l.compareRecords()
		var log strings.Builder
		options := programOptions()
		options.Logger = slog.New(slog.NewTextHandler(&log, nil))
		l.network.program.Store(&process{})
		w, err := workspace.Open(l.path(), options)
		l.must(err)
		defer w.Close()
		_, err = w.Watch(l.ctx, workspace.WatchOptions{Until: migration.UntilFirst(1)})
		if err != nil || !strings.Contains(log.String(), "failed in orders-0") {
			l.t.Errorf("got %v and the log %q, want a warning of the gap", err, &log)
		}
	})
}

func TestUpdate_FinishesAnAddedTopicWithoutAStopAfterAKill(t *testing.T) {
	withEvents(t, rareCommitsSeed, func(l *life) {
		c := l.files()
		c.topics = toggled(c.topics, "refunds")
		l.commit(c)
		p := &process{killAfterWrites: 3, killAfterRequests: 1, onKill: func() {}}
		l.must(l.update(migration.UpdateOptions{}, p))
		if !p.isKilled() || len(p.changes) != 1 {
			l.t.Fatalf("the update has sent %q, want it killed after the new config", p.changes)
		}
		time.Sleep(31 * time.Second) // its lease expires
		l.pass()
		l.compareRecords()
	})
}

func TestRepair_BeginsAtATruncationBeforeTheAdoption(t *testing.T) {
	for name, sinceAdoption := range map[string]int{"idle": 0, "busy": 3} {
		t.Run(name, func(t *testing.T) {
			withEvents(t, newCopySeed, func(l *life) {
				l.adoptAgain()
				l.write("orders", sinceAdoption)
				l.compareRecords()

				l.pause()
				l.truncateOrders()
			})
		})
	}
}

// adoptAgain lets the connector copy some records, loses all state, and adopts the connector.
func (l *life) adoptAgain() {
	l.write("orders", 20)
	time.Sleep(2 * time.Minute) // the worker commits its offsets
	l.must(l.target.DeleteTopic(stateTopic))
	l.loseStateDirectory()
	l.describeAdoption()
	l.noteStateLost()
	l.must(l.update(migration.UpdateOptions{}, &process{}))
	time.Sleep(2 * time.Second)
}

// truncateOrders removes all that was copied from the source's orders-0, which then grows past its old end.
func (l *life) truncateOrders() { l.elect(l.source, l.oracle.source, l.endsAtStart["sourceorders-0"]) }

// elect ends orders-0 at an offset on one cluster, and then writes more records to the source.
func (l *life) elect(c *kfake.Cluster, client *kgo.Client, end int64) {
	_, err := fakekafka.ElectUncleanly(l.ctx, c, client, "orders", 0, end)
	l.must(err)
	l.unrepaired["orders"] = true
	l.observe("orders")
	l.write("orders", 40)
	time.Sleep(6 * time.Second) // the worker's clients find the new leader
}

func TestStatus_FindsATruncationAfterAnAdoptionWithoutComparisons(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.edit(`  state: running\n`, "  state: running\n  verify: false\n")
		l.adoptAgain()
		l.pause()
		l.truncateOrders()
		l.edit(`  verify: false\n`, "")
	})
}

func TestRepair_NamesTheRecordsThatExpiredAfterATruncation(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.write("orders", 20)
		time.Sleep(2 * time.Minute) // the worker commits its offsets
		l.compareRecords()
		l.pause()
		l.truncateOrders()
		l.must(l.source.DeleteRecords("orders", 0, l.endsAtStart["sourceorders-0"]+10))
		l.observe("orders")
	})
}

func TestRepair_NamesTheLostCopiesFromBeforeAnAcceptedLoss(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.write("orders", 20)
		time.Sleep(2 * time.Minute) // the worker commits its offsets
		l.compareRecords()
		l.setState(stopped)
		l.must(l.update(migration.UpdateOptions{}, &process{}))
		copied := l.target.PartitionInfo("orders", 0).HighWatermark
		l.write("orders", 10)
		l.must(l.source.DeleteRecords("orders", 0, l.source.PartitionInfo("orders", 0).HighWatermark-2))
		l.observe("orders")
		l.setState(running)
		l.visit()
		l.elect(l.target, l.oracle.target, copied-3)
	})
}

func TestRepair_NamesTheLostCopiesOfExpiredTransactions(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		producer := l.client(l.source, kgo.TransactionalID("single"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		for range 10 {
			l.written++
			l.must(producer.BeginTransaction())
			l.must(producer.ProduceSync(l.ctx, &kgo.Record{Topic: "orders", Value: fmt.Append(nil, "record ", l.written)}).FirstErr())
			l.must(producer.EndTransaction(l.ctx, kgo.TryCommit))
		}
		l.write("orders", 1)
		time.Sleep(2 * time.Minute) // the worker commits its offsets
		l.compareRecords()
		l.must(l.source.DeleteRecords("orders", 0, l.source.PartitionInfo("orders", 0).HighWatermark-1))
		l.observe("orders")
		l.elect(l.target, l.oracle.target, l.target.PartitionInfo("orders", 0).HighWatermark-8)
	})
}

// loseAnOrder writes records to orders, of which the connector skips one.
func (l *life) loseAnOrder() {
	drop := l.worker.Inject(connecttest.DropRecord{Topic: "orders", Offset: 20})
	l.write("orders", 20)
	time.Sleep(time.Second)
	drop.Remove()
}

func TestRepair_NamesAKnownLossOfARecreatedSource(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.loseAnOrder()
		l.compareRecords()
		l.noteRecreated("orders")
		l.must(l.source.DeleteTopic("orders"))
		l.must(l.source.CreateTopic("orders", partitions, nil))
		l.write("orders", 5)
		l.visit()
		if why := fmt.Sprint(l.status().Why); !strings.Contains(why, "loss of up to 1 offset") {
			t.Errorf("got %s, want the accepted loss", why)
		}
	})
}

func TestStatus_KeepsAKnownLossOfADeletedSourceUntilItIsAccepted(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.loseAnOrder()
		l.compareRecords()
		l.must(l.source.DeleteTopic("orders"))
		l.observe("orders")
		l.pass()
		if s := l.status(); migration.ExitStatus(s.Err()) != migration.ExitProof || !strings.Contains(fmt.Sprint(s.Why), "scope: orders-0@20") {
			t.Fatalf("got %v and %q, want the loss with its waiver", s.Err(), s.Why)
		}
		if u, err := l.tryRepair(); err != nil || !strings.Contains(fmt.Sprint(u.Notes), "scope: orders-0@20") {
			t.Errorf("a repair gives %+v and %v, want a note with the waiver", u, err)
		}
		l.waiveAsPrinted()
		if s := l.status(); migration.ExitStatus(s.Err()) == migration.ExitProof || s.Lost != 1 {
			t.Errorf("got %v and %d lost records, want an accepted loss of 1", s.Err(), s.Lost)
		}
		l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
			if p, err := w.Watch(ctx, workspace.WatchOptions{}); p == nil || p.Lost != 1 {
				t.Errorf("the watch gives %+v and %v, want an accepted loss of 1", p, err)
			}
			return nil
		}))
	})
}

func TestUpdate_AdoptsAStoppedNewCopyAfterTheLossOfTheState(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.setState(stopped)
		l.must(l.update(migration.UpdateOptions{}, &process{}))
		l.must(l.target.DeleteTopic(stateTopic))
		l.mayLackState = true
		l.pass()
		if s := l.status(); s.Stage != migration.StageStopped || !slices.Contains(s.Next.Command, "update") {
			t.Fatalf("got the stage %s and %+v, want a stopped connector that an update adopts", s.Stage, s.Next)
		}
		if text := fmt.Sprint(l.watchAlone()); !strings.Contains(text, "is STOPPED") || strings.Contains(text, "cutover") {
			t.Errorf("the watch gives %q, want the stopped connector, and no word of a cutover", text)
		}
		l.visit()
		if s := l.status(); s.Stage != migration.StageSuspended {
			t.Errorf("got the stage %s and %q, want a connector that is stopped on purpose", s.Stage, s.Why)
		}
	})
}

func TestStatus_FindsATruncationAfterTheRepairOfAStoppedCopy(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.loseAnOrder()
		l.setState(stopped)
		l.must(l.update(migration.UpdateOptions{}, &process{}))
		l.must(l.update(migration.UpdateOptions{Repair: true}, &process{}))
		l.truncateOrders()
		l.setState(running)
	})
}

func TestStatus_FindsATruncationAfterARepairThatWasKilledBeforeItsProof(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.loseAnOrder()
		l.compareRecords()
		p := &process{killAfterWrites: 7, onKill: func() {}}
		_ = l.update(migration.UpdateOptions{Repair: true}, p)
		if !p.isKilled() || !slices.Contains(p.changes, "PUT /connectors/copy/resume") {
			l.t.Fatalf("the repair has sent %q, want it killed after the resume", p.changes)
		}
		time.Sleep(31 * time.Second) // its lease expires
		l.elect(l.target, l.oracle.target, 0)
	})
}

func TestStatus_FindsATruncationBelowAStartBeforeAnyComparison(t *testing.T) {
	for _, seed := range []uint64{newCopySeed, cutoverSeed} {
		synctest.Test(t, func(t *testing.T) {
			live(t, seed, func(l *life) {
				l.pause()
				l.endsAtStart["sourceorders-0"] -= 10
				l.truncateOrders()
				if why := fmt.Sprint(l.status().Why); !strings.Contains(why, "the source was truncated") {
					t.Errorf("got %s, want the truncation", why)
				}
				l.visit()
			}, func(l *life) {
				l.cutoverUntil = migration.StageStarted
				l.write("orders", 10)
			})
		})
	}
}

func TestStatus_ShowsAFaultAfterTheRestartOfAnEndedCopyWasKilled(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.write("orders", 20)
		time.Sleep(time.Second)
		l.setState(absent)
		l.must(l.update(migration.UpdateOptions{}, &process{}))
		l.setState(running)
		for writes := 1; len(l.live().topics) == 0 && writes < 9; writes++ {
			_ = l.update(migration.UpdateOptions{}, &process{killAfterWrites: writes, onKill: func() {}})
			time.Sleep(31 * time.Second) // its lease expires
		}
		l.elect(l.target, l.oracle.target, l.endsAtStart["targetorders-0"])
		l.askWatch()
	})
}

func TestWatch_FindsATruncationAfterItsCheckHasFailed(t *testing.T) {
	withEvents(t, newCopySeed, func(l *life) {
		l.adoptAgain()
		l.compareRecords()
		l.must(l.connect.Stop(l.ctx, connector))
		time.Sleep(time.Second)
		l.truncateOrders()
		l.must(l.connect.Resume(l.ctx, connector))
		time.Sleep(time.Minute)
		refusal := l.source.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetForLeaderEpoch}, Err: kerr.UnknownServerError, Count: -1})
		l.compareRecords()
		refusal.Remove()
	})
}

func TestUpdate_TakesATopicAsNewIfAKilledUpdateNeverCopiedIt(t *testing.T) {
	withEvents(t, rareCommitsSeed, func(l *life) {
		c := l.files()
		c.topics = toggled(c.topics, "refunds")
		l.commit(c)
		p := &process{killAfterWrites: 2, onKill: func() {}}
		l.must(l.update(migration.UpdateOptions{}, p))
		if len(p.changes) > 0 || !strings.Contains(strings.Join(l.status().Why, "\n"), "was interrupted") {
			l.t.Fatalf("the update has sent %q, want it killed just before the new config", p.changes)
		}
		time.Sleep(31 * time.Second) // its lease expires
		l.must(l.source.DeleteRecords("refunds", 0, 2))
		l.observe("refunds")
		l.oracle.giveUp(partition{"refunds", 0}, func(r *record) bool { return r.expired })
	})
}

func TestStatus_ReportsALagThatGrowsAgain(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.brake.on.Store(true)
		l.underLoad(allTopics[:1], func() {
			time.Sleep(time.Minute)
			l.askWatcher()
		})
		l.brake.on.Store(false)
		time.Sleep(3 * time.Second)
		if !l.slowDown() {
			l.t.Fatal("the connector has not caught up")
		}
	})
}

// Neither timestamps nor a comparison show the progress of this copy.
func TestStatus_ReportsALagOnOldBrokersBeforeAnyComparison(t *testing.T) {
	for name, happen := range map[string]func(*life) bool{"slow": (*life).slowDown, "stuck": (*life).stallPartition} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				liveOn(t, servers{oldBrokers: true}, earliestSeed, func(l *life) {
					if !happen(l) {
						l.t.Fatal("the connector has not caught up")
					}
				})
			})
		})
	}
}

// If the target's records cannot be read either, only Connect's commits show the progress.
func TestStatus_JudgesASlowCopyByTwoCommits(t *testing.T) {
	for flushInterval, want := range map[time.Duration]migration.Failure{time.Minute: migration.FailureFallsBehind, time.Hour: ""} {
		t.Run(flushInterval.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				liveOn(t, servers{oldBrokers: true, flushInterval: flushInterval}, earliestSeed, func(l *life) {
					l.brake.on.Store(true)
					defer l.brake.on.Store(false)
					l.underLoad(allTopics[:1], func() {
						time.Sleep(7 * time.Minute)
						defer l.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Topic: "orders", Err: kerr.TopicAuthorizationFailed, Count: -1}).Remove()
						if s := l.status(); s.Failure != want || !s.LagIsUpperBound {
							l.t.Errorf("the status has the failure %q and says %q, want %q and an upper bound of the lag", s.Failure, s.Why, want)
						}
					})
				})
			})
		})
	}
}

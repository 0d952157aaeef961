package life

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds what a copy still owes after its state is lost.

// noteStateLost notes that the program cannot read what it has stored in the state topic.
func (l *life) noteStateLost() {
	l.mayLackState = true
	excused := map[*record]bool{}
	maps.Copy(excused, l.beforeFirstCopy)
	for _, p := range l.allPartitions(allTopics...) {
		records, err := l.oracle.beforeFirstCopy(l.ctx, p)
		l.must(err)
		for _, r := range records {
			excused[r] = true
		}
	}
	l.beforeFirstCopy = excused
}

// knowsStart reports whether the files or the journal of the current directory say where the copy of a topic has begun.
func (l *life) knowsStart(topic string) bool {
	isInPlan := l.hasPlan() && slices.Contains(l.commits[0].topics, topic)
	return isInPlan || l.start == "earliest"
}

// wantNoProofInClone holds that a directory without a journal does not call a copy proven whose state has just been lost.
func (l *life) wantNoProofInClone() {
	l.inClone(func() {
		if saysProven(l.status()) {
			l.t.Fatal("the status says proven, although nothing was compared since the state was lost")
		}
	})
}

// loseStateAfterLoss loses a record, and then all state that may know about it.
func (l *life) loseStateAfterLoss() bool {
	if !l.isSettled() || !l.loseRecord() {
		return false
	}
	if l.oneIn(2) {
		l.compareRecords()
	}
	if l.oneIn(2) {
		l.loseStateDirectory()
	}
	l.loseState()
	return true
}

// loseAllState deletes the state topic and the state directory, after the worker has committed its offsets.
func (l *life) loseAllState() {
	time.Sleep(2 * time.Minute)
	l.note("the state topic is deleted")
	l.must(l.target.DeleteTopic(stateTopic))
	l.loseStateDirectory()
	l.noteStateLost()
}

var startsWithoutAdoption = map[string]uint64{"earliest": earliestSeed, "latest": newCopySeed, "cutover": cutoverSeed}

func TestWatcher_FindsAGapAgainAfterLostState(t *testing.T) {
	for start, seed := range variants(startsWithoutAdoption) {
		t.Run(start, func(t *testing.T) {
			withEvents(t, seed, func(l *life) {
				l.write("orders", 10)
				l.drop(l.endOf(firstOrders))
				l.write("orders", 10)
				l.compareRecords()
				l.loseAllState()
				l.followFor(time.Minute, func(r migration.Round) {
					if r.Status != nil && saysProven(r.Status) {
						t.Errorf("a round says proven, although a record is missing: %q", r.Status.Why)
					}
				})
				l.updateUnattended()
				l.wantFault("the watcher has compared all that the source has")
			})
		})
	}
}

func TestStatus_SaysThatACopyIsVerifiedAgainAfterLostState(t *testing.T) {
	for start, seed := range variants(startsWithoutAdoption) {
		t.Run(start, func(t *testing.T) {
			withEvents(t, seed, func(l *life) {
				l.write("orders", 20)
				l.compareRecords()
				l.loseAllState()
				l.wantNoProofInClone()
				l.must(l.update(migration.UpdateOptions{}, &process{}))
				if s := l.status(); !strings.Contains(fmt.Sprint(s.Why), "verified again") { // the update has compared the records
					t.Errorf("got %s and %q, want a copy that is verified again", s.Stage, s.Why)
				}
				l.compareRecords()
				if s := l.wantProven("every record is verified again"); !s.ProvenSince.IsZero() {
					t.Errorf("the copy is proven only since %s, want all of it", s.ProvenSince)
				}
			})
		})
	}
}

func TestStatus_CountsWhatHasExpiredBeforeItIsVerifiedAgain(t *testing.T) {
	withEvents(t, earliestSeed, func(l *life) {
		l.write("orders", 20)
		l.compareRecords()
		l.expire(firstOrders, 12)
		l.loseAllState()
		l.updateUnattended()
		l.wantProven("all that the source has is verified again")
		l.wantUncompared(12)
	})
}

func TestWatcher_AdoptsAgainAfterLostState(t *testing.T) {
	withEvents(t, adoptionSeed, func(l *life) {
		l.compareRecords()
		l.loseAllState()
		l.updateUnattended()
		l.write("orders", 3)
		l.compareRecords()
		if s := l.wantProven("the files describe an adoption"); s.ProvenSince.IsZero() {
			t.Errorf("got %q, want a proof that begins at the adoption", s.Why)
		}
	})
}

func TestStatus_KnowsARecreatedTargetFromTheJournal(t *testing.T) {
	for name, c := range map[string]struct {
		repair      func(*life)
		isRecreated bool
	}{
		"not repaired": {func(*life) {}, true},
		"the repair is killed": {func(l *life) {
			_ = l.update(migration.UpdateOptions{Repair: true}, &process{killAfterWrites: 2, onKill: func() {}})
		}, true},
		"repaired":                      {(*life).visit, false},
		"repaired in another directory": {func(l *life) { l.inClone(l.visit); l.must(l.watchAlone()) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			afterCutover(t, func(l *life) {
				l.recreateTarget()
				l.write("orders", 20) // the new log is longer than the old one was at the start
				l.pass()
				c.repair(l)
				l.loseStateTopic()
				l.noteStateLost()
				if why := strings.Join(l.status().Why, "; "); strings.Contains(why, "orders was recreated") != c.isRecreated {
					l.t.Fatalf("got %q, want a recreated topic: %t", why, c.isRecreated)
				}
			})
		})
	}
}

func (l *life) recreateTarget() {
	l.noteRecreated("orders")
	l.must(l.target.DeleteTopic("orders"))
	l.must(l.target.CreateTopic("orders", l.width("orders"), nil))
}

// repairRecreatedTarget repairs a recreated target whose first records are copies of later ones. It returns their number in orders-0.
func (l *life) repairRecreatedTarget() int64 {
	l.stopByHand() // a running task would fail
	l.recreateTarget()
	l.resumeByHand()
	l.writeCommitted(1)
	copies := l.target.PartitionInfo("orders", 0).HighWatermark
	if copies == 0 {
		l.t.Fatal("the recreated target is empty, want copies before the repair")
	}
	l.visit()
	return copies
}

func TestRepair_RestoresWhatAForgottenRepairHadCopied(t *testing.T) {
	for start, seed := range map[string]uint64{"latest": newCopySeed, "cutover": cutoverSeed} {
		t.Run(start, func(t *testing.T) {
			withEvents(t, seed, func(l *life) {
				l.write("orders", 2)
				l.compareRecords()
				copies := l.repairRecreatedTarget()
				l.stopByHand()
				l.loseStateTopic()
				l.noteStateLost()
				l.compareRecords()
				l.resumeByHand()
				l.visit()
				l.truncate(l.target, firstOrders, copies)
				l.unrepaired["orders"] = true
				l.observe("orders")
				l.compareRecords()
			})
		})
	}
}

func TestStatus_KeepsTheWaivedLossOfARecreatedTargetAfterLostState(t *testing.T) {
	for name, adopt := range map[string]func(*life){
		"in the cutover's directory":   func(*life) {},
		"adopted in another directory": func(l *life) { l.inClone(l.visit) },
	} {
		t.Run(name, func(t *testing.T) {
			afterCutover(t, func(l *life) {
				l.write("orders", 20)
				l.compareRecords()
				l.expire(firstOrders, 3)
				l.repairRecreatedTarget()
				l.loseStateTopic()
				l.noteStateLost()
				adopt(l)
				l.compareRecords()
				if why := fmt.Sprint(l.wantProven("the repair is in the journal").Why); !strings.Contains(why, "loss of up to 3 offsets") {
					t.Errorf("got %s, want the waived loss", why)
				}
			})
		})
	}
}

// repairsOfARecreatedTarget are the places from which such a repair is made.
var repairsOfARecreatedTarget = map[string]func(*life){
	"in the cutover's directory": func(l *life) { l.repairRecreatedTarget() },
	"in another directory":       func(l *life) { l.inClone(func() { l.repairRecreatedTarget() }) },
}

func TestWatch_DoesNotJudgeARecreatedTargetByThePlansOffsets(t *testing.T) {
	for name, repair := range repairsOfARecreatedTarget {
		t.Run(name, func(t *testing.T) {
			afterCutover(t, func(l *life) {
				repair(l)
				err := l.watch(migration.UntilCaughtUp())
				if migration.ExitStatus(err) != migration.ExitNotProven || !strings.Contains(err.Error(), "copied orders again") {
					t.Errorf("got %v, want a refusal that names the topic", err)
				}
			})
		})
	}
}

func TestAccept_DoesNotSignOffWithTheProofOfADeletedTarget(t *testing.T) {
	for name, repair := range repairsOfARecreatedTarget {
		t.Run(name, func(t *testing.T) {
			afterCutover(t, func(l *life) {
				l.write("orders", 20)
				l.pass()
				l.must(l.watch(migration.UntilCaughtUp()))
				repair(l)
				l.wantNoSignOff()
			})
		})
	}
}

func TestStatus_AdvisesNoSignOffOfARecreatedTargetAfterLostState(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.must(l.watchWith(workspace.WatchOptions{BeforeRestart: true}))
		l.repairRecreatedTarget()
		l.loseStateTopic()
		l.noteStateLost()
		l.compareRecords()
		if next := l.wantProven("the repair is in the journal").Next; len(next.Command) > 0 {
			t.Errorf("got the step %v, want none", next)
		}
	})
}

func TestReport_NamesTheLossThatARepairHasWaived(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.write("orders", 20)
		l.compareRecords()
		l.expire(firstOrders, 3)
		l.repairRecreatedTarget()
		l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error {
			d, err := w.Report("")
			if err == nil && !strings.Contains(d.Summary, "loss of up to 3 offsets") {
				t.Errorf("got %q, want the waived loss", d.Summary)
			}
			return err
		}))
	})
}

func TestEvidence_DoesNotRelyOnTheProofOfADeletedTarget(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.repairRecreatedTarget()
		l.must(l.run(&process{}, func(_ context.Context, w *workspace.Workspace) error {
			d, err := w.Report("")
			l.must(err)
			if !strings.Contains(d.Summary, "replaces the result of any earlier proof") {
				t.Errorf("got %q, want the present state", d.Summary)
			}
			bundle, err := w.Evidence("")
			l.must(err)
			if audit, _ := bundle.Audit(); !strings.Contains(fmt.Sprint(audit), "target of orders was recreated") {
				t.Errorf("got %+v, want an open point about the proof", audit)
			}
			return nil
		}))
	})
}

func TestWatch_DoesNotTakeARepairAfterAnAdoptionForARecreatedTopic(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.loseStateTopic()
		l.noteStateLost()
		l.inClone(func() {
			l.visit()
			l.loseAnOrder()
			if err := l.watchAlone(); !errors.Is(err, migration.ErrProofFailed) {
				t.Fatalf("got %v, want a gap", err)
			}
			l.visit()
		})
		if err := l.watch(migration.UntilCaughtUp()); strings.Contains(fmt.Sprint(err), "recreated") {
			t.Errorf("got %v, but no topic was recreated", err)
		}
	})
}

func TestWatch_DoesNotProveATargetThatWasLostWithItsState(t *testing.T) {
	for start, seed := range variants(startsWithoutAdoption) {
		t.Run(start, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				live(t, seed, func(l *life) {
					l.write("orders", 20)
					l.compareRecords()
					l.must(l.target.DeleteTopic("orders"))
					l.must(l.target.CreateTopic("orders", l.width("orders"), nil))
					l.loseAllState()
					l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
						_, _ = w.Watch(ctx, workspace.WatchOptions{Within: 15 * time.Second}) // the status has the result
						s, err := w.Status(ctx)
						l.must(err)
						// A copy from the latest offsets may have begun after those records.
						if isCounted := start == "latest" && s.Uncompared >= 20; !isCounted && s.Failure != migration.FailureProof {
							t.Errorf("got %s and %q, want a fault", s.Stage, s.Why)
						}
						return nil
					}))
				})
			})
		})
	}
}

func TestStatus_SaysThatOnlyItsDirectoryHasTheResultsOfADenial(t *testing.T) {
	withoutOracle(t, func(l *life) {
		denial := l.target.Fault(kfake.Fault{Topic: stateTopic, Err: kerr.TopicAuthorizationFailed, Count: -1})
		l.compareRecords()
		denial.Remove()
		for _, want := range []bool{true, false} {
			if why := fmt.Sprint(l.status().Why); strings.Contains(why, "results that the state topic lacks") != want {
				t.Errorf("got %s, want the note only before the next comparison", why)
			}
			l.compareRecords()
		}
	})
}

func TestStatus_KeepsOnlyTheNewFaultsOfADenial(t *testing.T) {
	for name, hasNewGap := range variants(map[string]bool{"a repaired loss": false, "another gap": true}) {
		t.Run(name, func(t *testing.T) {
			afterCutover(t, func(l *life) {
				l.compareRecords()
				l.resumeAfterLoss(firstOrders, false)
				l.visit()
				denial := l.target.Fault(kfake.Fault{Topic: stateTopic, Err: kerr.TopicAuthorizationFailed, Count: -1})
				next := l.endOf(firstOrders)
				if hasNewGap {
					l.drop(next)
				}
				if err := l.watch(migration.Until{}); errors.Is(err, migration.ErrProofFailed) != hasNewGap {
					l.t.Errorf("got %v during the denial, want a fault only for a new gap", err)
				}
				denial.Remove()
				s := l.status()
				namesGap := strings.Contains(fmt.Sprint(s.Why), fmt.Sprintf("from source offset %d:", next.Offset))
				if (s.Failure == migration.FailureProof) != hasNewGap || namesGap != hasNewGap {
					l.t.Errorf("got %s and %q, want a fault only for a new gap", s.Stage, s.Why)
				}
			})
		})
	}
}

func TestStatus_KeepsALossOfVerifiedRecordsThatWasFoundInADenial(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.compareRecords()
		l.drop(l.endOf(firstOrders))
		l.compareRecords()
		l.visit()
		for i, key := range []string{"first", "same", "same", "same"} {
			l.must(l.producer.ProduceSync(l.ctx, &kgo.Record{Topic: "orders", Key: []byte(key), Value: fmt.Append(nil, "value ", i)}).FirstErr())
			time.Sleep(time.Second)
		}
		l.write("orders", 3)
		time.Sleep(2 * time.Minute) // the worker commits its offsets
		l.must(l.watchAlone())

		denial := l.target.Fault(kfake.Fault{Topic: stateTopic, Err: kerr.TopicAuthorizationFailed, Count: -1})
		l.configure(l.target, "orders", "cleanup.policy", "compact")
		l.target.Compact()
		l.configure(l.target, "orders", "cleanup.policy", "delete")
		if err := l.watchAlone(); !errors.Is(err, migration.ErrProofFailed) {
			l.t.Fatalf("got %v, want the records that compaction has removed", err)
		}
		denial.Remove()
		if s := l.status(); s.Failure != migration.FailureProof {
			l.t.Errorf("got %s and %q, want the fault after the denial too", s.Stage, s.Why)
		}
	})
}

// watchAlone compares the records, and does not ask the oracle.
func (l *life) watchAlone() error {
	return l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
		_, err := w.Watch(ctx, workspace.WatchOptions{Within: 15 * time.Second})
		return err
	})
}

func TestStatus_KeepsTheGapOfADeletedTopicWithoutARecord(t *testing.T) {
	happen := func(l *life) {
		l.drop(l.endOf(firstOrders))
		l.must(l.target.DeleteTopic(stateTopic))
		l.loseStateDirectory()
		l.noteStateLost()
		l.compareRecords()
		l.must(l.source.DeleteTopic("orders"))
		l.observe("orders")
		if err := l.watchAlone(); !strings.Contains(fmt.Sprint(err), "scope: orders-0@") {
			l.t.Errorf("got %v, want the gap with its waiver", err)
		}
		l.wantFault("the gap was found before its topic was deleted")
	}
	synctest.Test(t, func(t *testing.T) { live(t, newCopySeed, happen, func(l *life) { l.usesPattern = true }) })
}

func TestWatch_RemembersARepairFromAnotherDirectoryDuringADenial(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.resumeAfterLoss(firstOrders, false)
		l.inClone(l.visit)
		l.must(l.watchAlone())
		defer l.target.Fault(kfake.Fault{Topic: stateTopic, Err: kerr.TopicAuthorizationFailed, Count: -1}).Remove()
		if s := l.status(); s.Failure == migration.FailureProof {
			l.t.Errorf("got %q, want no failure from before the repair", s.Why)
		}
	})
}

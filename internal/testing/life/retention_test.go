package life

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds the events in which records expire before they are copied or compared.

var firstOrders = partition{"orders", 0}

// isVerified reports whether the copy is settled, and a comparison has just found nothing wrong.
func (l *life) isVerified() bool { return l.isSettled() && l.watch(migration.Until{}) == nil }

// drawTopic draws a topic that is being copied.
func (l *life) drawTopic() string { return pick(l, l.sourceTopics(l.live().topics)...) }

func (l *life) stopByHand() {
	l.note("by hand: stop")
	l.must(l.connect.Stop(l.ctx, connector))
	time.Sleep(time.Second)
}

func (l *life) resumeByHand() {
	l.note("by hand: resume")
	l.must(l.connect.Resume(l.ctx, connector))
	time.Sleep(6 * time.Second) // the connector finds new partitions
}

// addPartition adds a partition to a source topic. Its first records may expire while the connector is stopped.
func (l *life) addPartition() bool {
	if !l.isVerified() {
		return false
	}
	topic := l.drawTopic()
	// Another producer's records can make up for the lost ones, which are then only uncompared.
	if l.oneIn(3) || l.shared[topic] {
		l.widen(topic)
		l.write(topic, 3)
		time.Sleep(6 * time.Second) // the connector finds new partitions
		return true
	}
	l.loseStartOfNewPartition(topic, l.oneIn(2))
	return true
}

func (l *life) widen(topic string) partition {
	p := partition{topic, l.width(topic)}
	l.note("partition %s is added to the source", p)
	l.added[topic]++
	widened, err := kadm.NewClient(l.oracle.source).UpdatePartitions(l.ctx, int(l.width(topic)), topic)
	l.must(err)
	l.must(widened.Error())
	l.producer.PurgeTopicsFromProducing(topic) // it knows only the earlier partitions
	return p
}

// loseStartOfNewPartition holds that the records of a new partition that expire while the connector is stopped are a loss.
func (l *life) loseStartOfNewPartition(topic string, isResumed bool) {
	l.stopByHand()
	p := l.widen(topic)
	l.write(topic, 8)
	l.expire(p, 6)
	if isResumed {
		l.resumeByHand()
	}
	l.compareRecords()
	l.wantFault("the first records of a new partition have expired")
	l.wantWaiver(p.String() + "@0")
}

func TestWatch_ReportsTheExpiredStartOfANewPartition(t *testing.T) {
	for start, seed := range variants(map[string]uint64{"cutover": cutoverSeed, "new copy": newCopySeed, "adoption": adoptionSeed}) {
		for state, isResumed := range map[string]bool{"stopped": false, "resumed": true} {
			t.Run(start+", "+state, func(t *testing.T) {
				withEvents(t, seed, func(l *life) {
					l.compareRecords()
					l.loseStartOfNewPartition("orders", isResumed)
					l.visit()
					if s := l.wantProven("the loss is accepted"); s.Lost != 6 {
						t.Errorf("got %d lost offsets, want 6", s.Lost)
					}
				})
			})
		}
	}
}

func TestWatch_ReportsTheExpiredStartOfANewPartitionOfATopicThatWasAddedByHand(t *testing.T) {
	withEvents(t, earliestSeed, func(l *life) {
		c := l.files()
		c.topics = toggled(c.topics, "refunds")
		l.commit(c)
		l.setByHand(l.live().config, "topics", strings.Join(c.topics, ","))
		l.pass()
		l.must(l.update(migration.UpdateOptions{}, &process{}))
		l.loseStartOfNewPartition("refunds", true)
	})
}

func TestWatch_ReportsTheExpiredStartOfANewPartitionOfAnAddedTopicAfterLostState(t *testing.T) {
	afterCutover(t, func(l *life) {
		c := l.files()
		c.topics = toggled(c.topics, "refunds")
		l.commit(c)
		l.must(l.update(migration.UpdateOptions{}, &process{}))
		l.must(l.target.DeleteTopic(stateTopic))
		l.compareRecords()
		l.loseStartOfNewPartition("refunds", true)
	})
}

// Without ids, only their names tell the added topics apart.
func TestWatch_KnowsTheNewPartitionsOfEachAddedTopicOnOldBrokers(t *testing.T) {
	for name, otherWidth := range map[string]int32{"the other topic is narrower": 1, "the other topic is wider": 4} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				liveOn(t, servers{oldBrokers: true}, cutoverSeed, func(l *life) {
					l.must(l.source.CreateTopic("zones", otherWidth, nil))
					l.write("refunds", 8)
					l.expire(partition{"refunds", 1}, 6)
					c := l.files()
					c.topics = slices.Concat(c.topics, []string{"refunds", "zones"})
					l.commit(c)
					l.must(l.update(migration.UpdateOptions{}, &process{}))
					l.must(l.target.DeleteTopic(stateTopic))
					l.writeCommitted(1)
					l.must(l.watch(migration.Until{}))
					l.loseStartOfNewPartition("refunds", true)
				}, func(l *life) { l.window = time.Hour })
			})
		})
	}
}

func TestWatch_ReportsExpiredRecordsAsLostOnlyForTheTaskThatHasFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		liveOn(t, servers{flushInterval: time.Hour}, earliestSeed, func(l *life) {
			l.compareRecords()
			failed := partition{"orders", 1}
			refused := l.endOf(failed)
			l.poison = append(l.poison, l.worker.Inject(connecttest.FailTask{Record: refused}))
			l.write("orders", 3)
			time.Sleep(time.Second)

			l.expire(firstOrders, l.endOf(firstOrders).Offset-1) // its task has copied them, but has not committed yet
			l.compareRecords()
			if exit := migration.ExitStatus(l.status().Err()); exit == migration.ExitProof {
				t.Fatal("the status reports a loss in the partition of the running task")
			}
			l.wantUncompared(2)

			l.expire(failed, refused.Offset+1)
			l.wantFault("a record of the failed task has expired")
			l.wantWaiver(fmt.Sprint(failed, "@", refused.Offset))
			l.visit()
			if s := l.wantProven("the loss is accepted"); s.Lost != 1 {
				t.Errorf("got %d lost offsets, want 1", s.Lost)
			}
		})
	})
}

// expireUncompared lets copied records expire before a comparison. A later record of their partition is then lost and repaired.
func (l *life) expireUncompared() bool {
	if !l.isVerified() {
		return false
	}
	p, n := pick(l, l.allPartitions(l.drawTopic())...), pick(l, 1, 7)
	if l.endOf(p).Offset < l.formerEnds[p] { // a restarted task may skip those offsets, so their expiry counts as a loss
		return false
	}
	l.repairAfterUncompared(p, n)
	return true
}

// repairAfterUncompared holds that a repair keeps the count of the uncompared offsets.
func (l *life) repairAfterUncompared(p partition, n int) {
	want := l.status().Uncompared + int64(n)
	l.write(p.topic, n)
	time.Sleep(time.Second)
	l.expire(p, l.endOf(p).Offset)
	l.write(p.topic, 2)
	l.compareRecords()
	l.wantUncompared(want)
	l.drop(l.endOf(p))
	l.compareRecords()
	l.must(l.update(migration.UpdateOptions{Repair: true}, &process{}))
	l.wantUncompared(want)
}

// uncomparedCount finds the counts of uncompared offsets in a status, which has one for each reason.
var uncomparedCount = regexp.MustCompile(`retention or a purge removed (\d+) offset|(\d+) source offsets? (?:was|were) not compared`)

// wantUncompared holds that both directories count that number of uncompared offsets, and say so.
func (l *life) wantUncompared(want int64) {
	original, clone := l.askStatus()
	for _, s := range []*migration.Status{original, clone} {
		var said int64
		for _, match := range uncomparedCount.FindAllStringSubmatch(fmt.Sprint(s.Why), -1) {
			n, err := strconv.ParseInt(match[1]+match[2], 10, 64)
			l.must(err)
			said += n
		}
		if s.Uncompared != want || said != want {
			l.t.Fatalf("the status counts %d uncompared offsets and says %q, want %d", s.Uncompared, s.Why, want)
		}
	}
}

func TestRepair_KeepsTheCountOfUncomparedOffsets(t *testing.T) {
	for start, seed := range variants(map[string]uint64{"cutover": cutoverSeed, "new copy": newCopySeed}) {
		t.Run(start, func(t *testing.T) {
			withEvents(t, seed, func(l *life) {
				l.compareRecords()
				l.repairAfterUncompared(firstOrders, 37)
				l.visit()
				l.wantUncompared(37)
			})
		})
	}
}

func TestWatch_ProvesNoPlanWhoseRemovedTopicHasUncomparedRecords(t *testing.T) {
	afterCutover(t, func(l *life) {
		p := partition{"payments", 0}
		l.write(p.topic, 5)
		time.Sleep(time.Second)
		l.expire(p, l.endOf(p).Offset)
		l.compareRecords()
		c := l.files()
		c.topics = toggled(c.topics, p.topic)
		l.commit(c)
		l.must(l.update(migration.UpdateOptions{}, &process{}))
		l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
			proof, err := w.Watch(ctx, workspace.WatchOptions{})
			if err == nil && proof.Plan != "" {
				l.t.Error("got a proof of the plan, want only a comparison of the other topic")
			}
			return err
		}))
	})
}

func TestWatch_UntilKeepsAGapThatFollowsAnAcceptedLoss(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.resumeAfterLoss(firstOrders, false)
		l.visit()
		if err := l.watch(migration.UntilCaughtUp()); !errors.Is(err, migration.ErrNotProven) {
			l.t.Errorf("got %v, want no proof of the plan after an accepted loss", err)
		}
		l.drop(l.endOf(partition{"payments", 0}))
		_ = l.watch(migration.UntilCaughtUp()) // the status must show what it has found
		l.wantFault("the proof has found another gap")
	})
}

func TestWatch_FromStartAcceptsVerifiedRecordsThatHaveExpired(t *testing.T) {
	for name, kept := range variants(map[string]struct{ source, target int64 }{
		"equal starts":            {10, 10},
		"the source expires more": {5, 10},
		"the target expires more": {10, 5},
		"all records":             {0, 0},
	}) {
		t.Run(name, func(t *testing.T) {
			withEvents(t, earliestSeed, func(l *life) {
				l.write("orders", 30)
				time.Sleep(2 * time.Minute) // the worker commits its offsets
				l.compareRecords()
				for _, p := range partitionsOf("orders") {
					end := l.endOf(p).Offset
					l.expire(p, end-kept.source)
					l.expireCopies(p, end-kept.target)
				}
				if err := l.watchWith(workspace.WatchOptions{FromStart: true}); err != nil {
					t.Errorf("got %v, want status 0, because the expired records were verified", err)
				}
				if s := l.wantProven("every record was verified"); s.Uncompared != 0 {
					t.Errorf("got %d uncompared offsets, want none", s.Uncompared)
				}
			})
		})
	}
}

// expireCopies applies the target's retention to a partition whose copies have the offsets of their source records.
func (l *life) expireCopies(p partition, below int64) {
	l.note("the copies in %s below %d expire", p, below)
	l.must(l.target.DeleteRecords(p.topic, p.index, below))
	l.oracle.giveUp(p, func(r *record) bool { return r.offset < below })
}

func TestRepair_AcceptsOnlyTheSizeOfAGapThatHasExpired(t *testing.T) {
	const gap = 15
	withEvents(t, newCopySeed, func(l *life) {
		l.compareRecords()
		first := l.endOf(firstOrders)
		for r := first; r.Offset < first.Offset+gap; r.Offset++ {
			l.worker.Inject(connecttest.DropRecord{Record: r})
		}
		l.write("orders", gap+30)
		l.compareRecords()
		for range 2 {
			l.write("orders", 40)
			l.compareRecords()
			l.expire(firstOrders, l.endOf(firstOrders).Offset-5)
			l.wantWaiver(fmt.Sprintf("%s@%d", firstOrders, first.Offset))
			if u, _ := l.tryRepair(); u == nil || len(u.Rewinds) != 1 || u.Rewinds[0].Lost != gap {
				t.Errorf("got %+v, want a repair that loses %d offsets", u, gap)
			}
		}
		l.visit()
		if s := l.wantProven("the loss is accepted"); s.Lost != gap {
			t.Errorf("got %d lost offsets, want %d", s.Lost, gap)
		}
	})
}

package life

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/migration"
)

// This file holds the events that Connect does not report: its tasks stay RUNNING.

const stateTopic = "mm2-flinkmm2.internal"

// electUncleanly gives a partition of either cluster a leader that lacks its last records. The log then grows again, or not.
func (l *life) electUncleanly() bool {
	topics := l.sourceTopics(l.live().topics)
	if len(topics) == 0 || l.returned || l.jobRuns() {
		return false
	}
	p := pick(l, l.allPartitions(topics...)...)
	side, cluster, client := "target", l.target, l.oracle.target
	if l.oneIn(3) {
		side, cluster, client = "source", l.source, l.oracle.source
	}
	info := cluster.PartitionInfo(p.topic, p.index)
	if info == nil {
		return false
	}
	// The old job's copies stay, because no repair begins before the cutover.
	keep := max(info.HighWatermark-pick[int64](l, 0, 2, 6, 20), l.endsAtStart[side+p.String()])
	end, err := fakekafka.ElectUncleanly(l.ctx, cluster, client, p.topic, p.index, keep)
	l.must(err)
	l.note("an election ends %s on the %s at %d instead of %d", p, side, end, info.HighWatermark)
	l.unrepaired[p.topic] = l.unrepaired[p.topic] || end < info.HighWatermark
	if cluster == l.source {
		l.formerEnds[p] = max(l.formerEnds[p], info.HighWatermark)
	}
	l.observe(p.topic)
	if l.oneIn(2) {
		l.write(p.topic, 25)
	}
	time.Sleep(6 * time.Second) // the worker's clients find the new leader
	return true
}

// isSettled reports whether the connector copies as its files say, and nothing is known to be wrong.
func (l *life) isSettled() bool {
	if !l.isHealthy() {
		return false
	}
	s := l.status()
	return s.Err() == nil && !s.UpdatePending
}

// hangTransaction leaves a transaction open on the source, with committed records after it, while the commands are asked.
func (l *life) hangTransaction() bool {
	if !l.readsCommitted || !l.isSettled() {
		return false
	}
	l.note("a transaction hangs")
	l.written++
	producer := l.client(l.source, kgo.TransactionalID(fmt.Sprint("hanging-", l.written)), kgo.TransactionTimeout(15*time.Minute),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	l.must(producer.BeginTransaction())
	l.must(producer.ProduceSync(l.ctx, &kgo.Record{Topic: allTopics[0], Value: fmt.Append(nil, "record ", l.written)}).FirstErr())
	l.write(allTopics[0], 3)
	began := time.Now()
	l.inClone(l.askWatch)
	if time.Since(began) < 4*time.Minute {
		l.wantNoProblem("the transaction is less than five minutes old")
	}
	l.ask()
	time.Sleep(time.Until(began.Add(5*time.Minute + 30*time.Second)))
	l.wantProblem("a comparison has seen the transaction over five minutes ago")
	if l.oneIn(2) {
		l.setState(absent)
		l.inClone(func() { _ = l.update(migration.UpdateOptions{}, &process{}) })
		if !l.live().allTasksRun {
			l.t.Fatal("the copy has ended without the records after the transaction")
		}
		l.setState(running)
	}
	l.note("the transaction is committed")
	l.must(producer.EndTransaction(l.ctx, kgo.TryCommit))
	return true
}

// duplicateRecords makes the connector write more duplicates than the lower of the two limits allows.
func (l *life) duplicateRecords() bool {
	r, found := l.nextRecord()
	if !found || !l.isSettled() {
		return false
	}
	l.note("the connector duplicates 8 records from %v on", r)
	var faults []*connecttest.Injected
	for range 8 {
		faults = append(faults, l.worker.Inject(connecttest.RepeatRecord{Record: r}))
		r.Offset++
	}
	l.write(r.Topic, 12)
	time.Sleep(time.Second)
	duplicates := 0
	for _, fault := range faults {
		duplicates += fault.Hits()
		fault.Remove()
	}
	if l.maxDuplicates == 5 && duplicates > 5 && !l.mayLackState && !l.shared[r.Topic] {
		l.inClone(l.askWatch)
		l.wantProblem("there are more duplicates than the limit")
	}
	return true
}

// stallPartition lets records wait for two minutes while the tasks run.
func (l *life) stallPartition() bool {
	if !l.isSettled() {
		return false
	}
	p := pick(l, partitionsOf(allTopics[0])...)
	l.note("the copy of %s is stuck", p)
	stall := l.worker.Inject(connecttest.SilencePartition{Topic: p.topic, Partition: p.index})
	l.write(p.topic, 3)
	time.Sleep(2 * time.Minute)
	l.wantProblem("records have waited for two minutes")
	l.ask()
	l.note("the copy continues")
	stall.Remove()
	time.Sleep(2 * time.Second)
	return true
}

// A brake slows down the worker's producers.
type brake struct{ on atomic.Bool }

func (b *brake) OnProduceRecordBuffered(r *kgo.Record) {
	if b.on.Load() && slices.Contains(allTopics, r.Topic) {
		time.Sleep(time.Second)
	}
}

// slowDown lets the connector copy at most half as fast as the source is written.
func (l *life) slowDown() bool {
	if !l.isSettled() {
		return false
	}
	l.note("the connector is slower than the source")
	l.brake.on.Store(true)
	l.underLoad(allTopics[:1], func() {
		time.Sleep(40 * time.Second)
		l.wantNoProblem("records are copied, and the lag is under two minutes")
		time.Sleep(4 * time.Minute)
		l.wantProblem("the lag is over two minutes, and keeps growing")
		pick(l, l.askWatcher, l.askReport, l.askAccept)()
	})
	l.note("the connector is fast again")
	l.brake.on.Store(false)
	time.Sleep(3 * time.Second)
	return true
}

// denyStateTopic takes the ACLs on the state topic away while the commands are asked.
func (l *life) denyStateTopic() bool {
	if !l.isInService() || !l.live().allTasksRun {
		return false
	}
	l.note("the state topic is denied")
	denial := l.target.Fault(kfake.Fault{Topic: stateTopic, Err: kerr.TopicAuthorizationFailed, Count: -1})
	lackedState, unreported, beforeFirstCopy := l.mayLackState, l.unreported, l.beforeFirstCopy
	l.unreported = nil
	if l.oneIn(2) {
		l.loseRecord()
	}
	l.noteStateLost()
	l.ask()
	l.note("the state topic is allowed")
	denial.Remove()
	l.mayLackState, l.unreported, l.beforeFirstCopy = lackedState, unreported, beforeFirstCopy
	return true
}

func (l *life) loseStateTopic() {
	if l.oneIn(2) {
		l.note("the state topic is deleted")
		l.must(l.target.DeleteTopic(stateTopic))
		return
	}
	l.note("the records of the state topic expire")
	l.must(l.target.DeleteRecords(stateTopic, 0, l.target.PartitionInfo(stateTopic, 0).HighWatermark))
}

// loseWatchedState loses the state while a watcher runs, which must write it back.
func (l *life) loseWatchedState() bool {
	if l.mayLackState {
		return false
	}
	var rounds []migration.Round
	l.inClone(func() {
		l.followFor(19*time.Second, func(r migration.Round) {
			if rounds = append(rounds, r); len(rounds) == 1 {
				l.loseStateTopic()
			}
		})
	})
	return true
}

// loseState loses the state while no watcher runs. The operator then comes at once.
func (l *life) loseState() bool {
	live := l.live()
	if !l.isInService() || l.files().state != running || !live.allTasksRun || l.target.TopicInfo(stateTopic) == nil {
		return false
	}
	l.loseStateTopic()
	l.noteStateLost()
	clear(l.approved)
	clear(l.unreported)
	l.wantNoProofInClone()
	for _, topic := range allTopics { // earlier repairs are forgotten
		l.unrepaired[topic] = true
	}
	if l.start == "latest" && l.oneIn(2) {
		l.note("by hand: delete")
		l.must(l.connect.Delete(l.ctx, connector))
		for _, p := range l.allPartitions(l.files().topics...) { // nothing shows any more that a topic was added, so it begins as the files say
			l.oracle.giveUp(p, func(*record) bool { return !l.everCopied[p.topic] })
		}
		l.updateUnattended()
		if l.live().isRunning {
			l.t.Fatal("lost state has started the connector without an approval")
		}
	}
	l.ask()
	l.visit()
	return true
}

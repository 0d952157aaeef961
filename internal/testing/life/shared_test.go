package life

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file holds the events of a target topic that has another producer, which a waiver allows.

// longestStall is the time after which a stall is a problem, even if another producer makes the target grow.
const longestStall = 210 * time.Second

// share allows another producer on a target topic for the rest of the life, and returns that producer.
func (l *life) share(topic string) *kgo.Client {
	if !l.shared[topic] {
		l.shared[topic] = true
		l.waive(offsetmap.Finding{Check: "target/other-writers", Scope: topic})
		l.must(l.update(migration.UpdateOptions{}, &process{}))
	}
	return l.client(l.target, kgo.DisableIdempotentWrite(), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
}

// unlessShared keeps an event of the first topic from happening if that is shared. Only
// Connect's offsets show the progress of such a topic, so its lag takes longer to judge.
func unlessShared(happen func(*life) bool) func(*life) bool {
	return func(l *life) bool { return !l.shared[allTopics[0]] && happen(l) }
}

// produceForeign writes n records to a target partition that are no copies.
func (l *life) produceForeign(producer *kgo.Client, p partition, n int) error {
	var records []*kgo.Record
	for i := range n {
		records = append(records, &kgo.Record{Topic: p.topic, Partition: p.index, Value: fmt.Append(nil, "foreign ", time.Since(l.began), i)})
	}
	return producer.ProduceSync(l.ctx, records...).FirstErr()
}

func (l *life) writeForeign(p partition, n int) {
	producer := l.share(p.topic)
	l.note("another producer writes %d records to %s on the target", n, p)
	l.must(l.produceForeign(producer, p, n))
}

// writeToTarget lets another producer write a few records.
func (l *life) writeToTarget() bool {
	if !l.isVerified() {
		return false
	}
	l.writeForeign(pick(l, l.allPartitions(l.drawTopic())...), pick(l, 1, 10))
	return true
}

// expireWhileStopped lets records expire while a person has stopped the connector. The target may have another producer.
func (l *life) expireWhileStopped() bool {
	if !l.isVerified() {
		return false
	}
	l.resumeAfterLoss(pick(l, l.allPartitions(l.drawTopic())...), !l.oneIn(3))
	return true
}

// resumeAfterLoss holds that a reported loss stays a fault after a person has resumed the connector.
func (l *life) resumeAfterLoss(p partition, hasOtherProducer bool) {
	const lost = 6
	if hasOtherProducer {
		l.writeForeign(p, 2)
		l.compareRecords()
	}
	l.stopByHand()
	l.write(p.topic, lost)
	l.expire(p, l.endOf(p).Offset)
	l.write(p.topic, 2)
	if hasOtherProducer {
		l.writeForeign(p, 2*lost)
	}
	if exit := migration.ExitStatus(l.watch(migration.Until{})); exit != migration.ExitProof {
		l.t.Fatalf("watch exits with %d, although records have expired before they were copied", exit)
	}
	l.resumeByHand()
	l.compareRecords()
	l.wantFault("the reported loss is neither repaired nor accepted")
}

func TestStatus_KeepsAReportedLossAfterAResumeByHand(t *testing.T) {
	for name, hasOtherProducer := range map[string]bool{"one producer": false, "another producer": true} {
		t.Run(name, func(t *testing.T) {
			withEvents(t, earliestSeed, func(l *life) {
				l.compareRecords()
				l.resumeAfterLoss(firstOrders, hasOtherProducer)
				l.killWorker()
				l.pass()
				l.compareRecords()
				l.wantFault("a restart repairs nothing")
				l.visit()
				if s := l.wantProven("the loss is accepted"); s.Lost != 6 {
					t.Errorf("got %d lost offsets, want 6", s.Lost)
				}
			})
		})
	}
}

// stallSharedTopic lets records wait while the tasks run, and another producer makes the target grow.
func (l *life) stallSharedTopic() bool {
	if !l.isVerified() {
		return false
	}
	l.duringSharedStall(pick(l, l.allPartitions(l.drawTopic())...), func() {
		time.Sleep(longestStall)
		l.wantProblem("only another producer has written to the target for minutes")
		pick(l, l.askWatcher, l.askReport, l.askAccept)()
	})
	return true
}

// duringSharedStall calls do while the copy of a partition is stuck, and its target receives one foreign record a second.
func (l *life) duringSharedStall(p partition, do func()) {
	producer := l.share(p.topic)
	l.note("the copy of %s is stuck, and another producer writes to its target", p)
	stall := l.worker.Inject(connecttest.SilencePartition{Topic: p.topic, Partition: p.index})
	l.write(p.topic, 3)

	var load sync.WaitGroup
	done := make(chan struct{})
	load.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(time.Second):
			}
			if err := l.produceForeign(producer, p, 1); err != nil {
				l.t.Error(err)
			}
		}
	})
	defer load.Wait()
	defer close(done)

	do()
	l.note("the copy continues")
	stall.Remove()
	time.Sleep(2 * time.Second)
}

func TestStatus_ReportsAStallOfASharedTopic(t *testing.T) {
	withEvents(t, earliestSeed, func(l *life) {
		l.compareRecords()
		l.duringSharedStall(firstOrders, func() {
			time.Sleep(longestStall)
			l.wantProblem("only another producer has written to the target for minutes")
		})
	})
}

func TestWatcher_ReportsAStallOfASharedTopic(t *testing.T) {
	withEvents(t, earliestSeed, func(l *life) {
		l.compareRecords()
		l.duringSharedStall(firstOrders, func() {
			w := l.startWatcher(migration.FollowOptions{Every: every})
			defer w.stop()
			time.Sleep(longestStall)
			for range 3 {
				if s := w.after(1).Status; s.Err() == nil {
					t.Fatalf("got %s and %q, want the waiting records", s.Stage, s.Why)
				}
			}
		})
	})
}

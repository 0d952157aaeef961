//go:build e2e

package onecommand

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// consumerLag is how late both consumers are in the odd partitions. It is longer than a pause without a drain.
const consumerLag = 20 * time.Second

// TestKeyOrder replaces a job that hashes keys from 2 partitions into 6, and rolls back.
//
//nolint:tparallel // the servers of other tests would lengthen the pause beyond consumerLag
func TestKeyOrder(t *testing.T) {
	session := flinklab.StartSession(t, flink1)
	for topic, setting := range map[string]string{
		"drained": "drain: 2m",
		"waived":  "accept: [{check: boundary/key-order, scope: waived, reason: the order does not matter}]",
	} {
		t.Run(topic, func(t *testing.T) {
			s := lab.StartSite(t, lab.Options{}) // both sites start before either job
			t.Parallel()
			m := &migration{user: newUser(t, s), session: session, flink: session.URL}
			createTopic(t, s.Source, topic, 2)
			createTopic(t, s.Target, topic, 6)
			written, stopLoad := m.numberedLoad(topic)
			// The job's transactions leave a marker at the end of each partition.
			m.job = flinklab.Copy{
				Kind: flinklab.Hashing, Name: "copy-" + topic, Source: s.Source.Bootstrap, Target: s.Target.Bootstrap,
				From: topic, Guarantee: offsetmap.SinkExactlyOnce,
			}
			session.Submit(t, m.job)
			consumers := map[string]*arrivals{"plain": m.plainConsumer(topic), "Flink": m.flinkConsumer(topic)}
			awaitConsumers := func() {
				n := int(written.Load())
				for name, seen := range consumers {
					harness.Await(t, "the "+name+" consumer", func() bool { return seen.hasAll(n) })
				}
			}
			awaitConsumers()

			// Without the target's name, init asks whether the Flink consumer passes the records on.
			m.Run(0, m.initCommand(m.flink, m.job.Name, "--rename", topic+"="+topic)...)
			m.attest()
			m.Edit(migrationFile, "# drain: 5m", setting, "flushTimeout: 30s", "flushTimeout: 5s")
			draft := m.Run(0, cutover("--dry-run")...)
			if topic == "drained" {
				m.expect(draft.Stdout, "flink-drained", "plain-drained", "The expected wait is")
			}
			m.approve(m.Digest(draft))
			awaitConsumers()
			for name, seen := range consumers {
				late := seen.takeLate()
				t.Logf("at the cutover, the %s consumer saw %d records out of order", name, late)
				if (late == 0) != (topic == "drained") {
					t.Errorf("want records out of order only without the drain")
				}
			}

			m.Run(0, "-f", "migration.yaml", "rollback", "--rewrite-savepoint", "back", "--flink-stopped", "stopped-with-savepoint", "--reason", "it was not restarted", "--by", "li")
			m.job.Restore = filepath.Join(m.Dir, "back")
			session.Submit(t, m.job)
			stopLoad()
			awaitConsumers()
			for name, seen := range consumers {
				late := seen.takeLate()
				t.Logf("at the rollback, the %s consumer saw %d of %d records out of order", name, late, written.Load())
				if late > 0 && topic == "drained" { // without the drain, a slow restart of Flink can keep the order too
					t.Errorf("want no record out of order")
				}
			}
		})
	}
}

// numberedLoad writes 500 records a second with 41 keys to two partitions. The values count from 0.
func (m *migration) numberedLoad(topic string) (written *atomic.Int64, stop func()) {
	c := client(m.T, m.Source, kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	m.T.Cleanup(c.Close)
	written = new(atomic.Int64)
	return written, m.repeat(func(ctx context.Context) {
		next := time.After(100 * time.Millisecond)
		var burst []*kgo.Record
		for range 50 {
			n := written.Add(1) - 1
			key := n % 41
			burst = append(burst, &kgo.Record{Partition: int32(key % 2), Key: fmt.Appendf(nil, "%s-%d", topic, key), Value: fmt.Appendf(nil, "%s %d", topic, n)})
		}
		if err := c.ProduceSync(context.WithoutCancel(ctx), burst...).FirstErr(); err != nil {
			m.T.Errorf("produce: %v", err)
		}
		<-next
	})
}

// repeat calls do in the background until stop is called or the test ends.
func (m *migration) repeat(do func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(m.T.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for ctx.Err() == nil {
			do(ctx)
		}
	})
	stop = func() { cancel(); wg.Wait() }
	m.T.Cleanup(stop)
	return stop
}

// plainConsumer is a member of a group. It processes each partition separately, and commits what it has processed.
func (m *migration) plainConsumer(topic string) *arrivals {
	c := client(m.T, m.Target, kgo.ConsumeTopics(topic), kgo.ConsumerGroup("plain-"+topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.AutoCommitMarks(), kgo.AutoCommitInterval(time.Second))
	m.T.Cleanup(c.Close)
	seen := newArrivals()
	var queues [6][]*kgo.Record
	m.repeat(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		defer cancel()
		for r := range c.PollFetches(ctx).RecordsAll() {
			queues[r.Partition] = append(queues[r.Partition], r)
		}
		for p, queue := range queues {
			for _, r := range queue {
				if p%2 == 1 && time.Since(r.Timestamp) < consumerLag {
					break
				}
				seen.add(r)
				c.MarkCommitRecords(r)
				queues[p] = queues[p][1:]
			}
		}
	})
	return seen
}

// flinkConsumer is a job that writes what it reads to a topic with one partition.
func (m *migration) flinkConsumer(topic string) *arrivals {
	output := "seen-" + topic
	createTopic(m.T, m.Source, output, 1)
	m.session.Submit(m.T, flinklab.Copy{
		Kind: flinklab.Hashing, Name: "flink-" + topic, Source: m.Target.Bootstrap, Target: m.Source.Bootstrap, From: topic, To: output,
		OddLag: consumerLag, CheckpointInterval: 3 * time.Second,
		Consumer: map[string]string{"isolation.level": "read_committed", "max.partition.fetch.bytes": "4096"},
	})
	c := client(m.T, m.Source, kgo.ConsumeTopics(output))
	m.T.Cleanup(c.Close)
	seen := newArrivals()
	m.repeat(func(ctx context.Context) { c.PollFetches(ctx).EachRecord(seen.add) })
	return seen
}

// arrivals are the records of a numbered load that a consumer has seen.
type arrivals struct {
	mu      sync.Mutex
	numbers map[int]bool
	highest map[string]int // by key
	late    int            // the records that came after a later one of their key
}

func newArrivals() *arrivals { return &arrivals{numbers: map[int]bool{}, highest: map[string]int{}} }

func (a *arrivals) add(r *kgo.Record) {
	a.mu.Lock()
	defer a.mu.Unlock()
	_, number, _ := strings.Cut(string(r.Value), " ")
	n, _ := strconv.Atoi(number) // hasAll notices a wrong value
	a.numbers[n] = true
	if key := string(r.Key); n < a.highest[key] {
		a.late++
	} else {
		a.highest[key] = n
	}
}

func (a *arrivals) hasAll(n int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range n {
		if !a.numbers[i] {
			return false
		}
	}
	return true
}

// takeLate returns how many records were late since the last call.
func (a *arrivals) takeLate() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	late := a.late
	a.late = 0
	return late
}

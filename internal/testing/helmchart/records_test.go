//go:build kubernetes && linux

package helmchart

import (
	"context"
	"crypto/rand"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const partitions = 4

// records writes numbered records to the source, and counts them on the target without any code of the product.
type records struct {
	source        *kgo.Client
	target, topic string
	written       int  // Each partition has the records from 0 to written-1.
	mayRepeat     bool // A task has failed, so records may be duplicated.
	// pause waits until the load has stopped.
	pause func()
}

func startRecords(t *testing.T, l *lab.Lab, topic string) *records {
	r := &records{source: createTopic(t, l.Source, topic), target: l.Target.Bootstrap, topic: topic}
	createTopic(t, l.Target, topic)
	r.resume(t)
	return r
}

func createTopic(t *testing.T, broker *lab.Broker, topic string) *kgo.Client {
	c, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1),
		kgo.ProducerBatchMaxBytes(2*tooLarge))
	must(t, err)
	t.Cleanup(c.Close)
	_, err = kadm.NewClient(c).CreateTopic(t.Context(), partitions, 1, nil, topic)
	must(t, err)
	return c
}

// value names the topic, because the dry run finds a job's target topic by the values of its records.
func (r *records) value(n int) string { return r.topic + "-" + strconv.Itoa(n) }

// resume writes up to 80 records a second.
func (r *records) resume(t *testing.T) {
	running, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for ; running.Err() == nil; time.Sleep(250 * time.Millisecond) {
			var batch []*kgo.Record
			for range 5 {
				for partition := range int32(partitions) {
					batch = append(batch, &kgo.Record{Topic: r.topic, Partition: partition, Key: []byte("order"), Value: []byte(r.value(r.written))})
				}
				r.written++
			}
			if err := r.source.ProduceSync(context.WithoutCancel(running), batch...).FirstErr(); err != nil {
				t.Errorf("writing to the source: %v", err)
				return
			}
		}
	})
	r.pause = func() { cancel(); wg.Wait() }
	t.Cleanup(r.pause)
}

// count requires that the target has every record in order, and exactly once unless mayRepeat is set. It pauses the load, and waits for the
// last record. The load runs for a while before that, so that whatever copies now must continue from the right offsets.
func (r *records) count(t *testing.T) {
	t.Helper()
	time.Sleep(2 * time.Second)
	r.pause()
	defer r.resume(t)
	c, err := kgo.NewClient(kgo.SeedBrokers(r.target), kgo.ConsumeTopics(r.topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	must(t, err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var next [partitions]int
	repeated := 0
	for total := 0; total < partitions*r.written; {
		fetches := c.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("the target's partitions have %v records, want %d in each: %v", next, r.written, err)
		}
		for record := range fetches.RecordsAll() {
			if n, _ := strconv.Atoi(strings.TrimPrefix(string(record.Value), r.topic+"-")); r.mayRepeat && n < next[record.Partition] {
				repeated++
				continue
			}
			if want := r.value(next[record.Partition]); string(record.Value) != want {
				t.Fatalf("offset %d of partition %d on the target is record %s, want record %s", record.Offset, record.Partition, record.Value, want)
			}
			next[record.Partition]++
			total++
		}
	}
	t.Logf("the target has all %d records of %s in order, with %d duplicates", partitions*r.written, r.topic, repeated)
}

// reject makes the target refuse the topic's records, which fails the task that writes them.
func (r *records) reject(t *testing.T) (undo func()) {
	c, err := kgo.NewClient(kgo.SeedBrokers(r.target))
	must(t, err)
	t.Cleanup(c.Close)
	alter := func(op kadm.IncrementalOp) {
		changed, err := kadm.NewClient(c).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Op: op, Name: "message.timestamp.before.max.ms", Value: new("0")}}, r.topic)
		must(t, err)
		must(t, changed[0].Err)
	}
	r.mayRepeat = true
	alter(kadm.SetConfig)
	return func() { alter(kadm.DeleteConfig) }
}

// tooLarge is twice the size that a topic takes by default.
const tooLarge = 2 << 20

// writeTooLarge writes a record without a number to partition 0, which the target refuses. It returns its offset.
func (r *records) writeTooLarge(t *testing.T) int64 {
	limit := kadm.AlterConfig{Name: "max.message.bytes", Value: new(strconv.Itoa(2 * tooLarge))}
	changed, err := kadm.NewClient(r.source).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{limit}, r.topic)
	must(t, err)
	must(t, changed[0].Err)
	record := &kgo.Record{Topic: r.topic, Value: make([]byte, tooLarge)}
	_, err = rand.Read(record.Value)
	must(t, err)
	r.mayRepeat = true
	r.pause()
	defer r.resume(t)
	await(t, "the source to take the record", func() bool { return r.source.ProduceSync(t.Context(), record).FirstErr() == nil })
	return record.Offset
}

package kafkaread_test

import (
	"context"
	"crypto/rand"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// A broker returns a batch that exceeds the size limit only for the first partition of a request.
// For the others, the empty answer must not pass for the end of the log.
func TestConcurrentReadsShareRequests(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, b *bubble) {
		const partitions, large = 100, 5
		c := b.Cluster
		cl := b.connect(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		create(t, c, "orders", partitions)
		var records []*kgo.Record
		for p := range int32(partitions) {
			r := &kgo.Record{Topic: "orders", Partition: p, Value: make([]byte, 10)}
			if p%(partitions/large) == 0 {
				r.Value = make([]byte, 5000)
				rand.Read(r.Value)
			}
			records = append(records, r)
		}
		if err := cl.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
		var requests atomic.Int32
		c.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
			if requests.Add(1) == 1 {
				time.Sleep(50 * time.Millisecond) // the other reads queue up
			}
			return nil, nil, false
		})
		fetcher := kafkaread.NewFetcher(b.connect(t))
		fetcher.Prepare(t.Context(), "orders")
		var wg sync.WaitGroup
		for i := range int32(2 * partitions) { // each partition twice
			wg.Go(func() {
				p, n := i%partitions, 0
				_, err := fetcher.Read(t.Context(), tp("orders", p), 0, 1, kafkaread.Reading{Bytes: 1000}, func(r *kgo.Record) bool {
					n += len(r.Value)
					return true
				})
				if err != nil || n != len(records[p].Value) {
					t.Errorf("partition %d: read %d bytes: %v", p, n, err)
				}
			})
		}
		wg.Wait()
		if n := requests.Load(); n > partitions/2 {
			t.Errorf("%d requests", n)
		}
	})
}

func TestAReadOutlivesTheOneWhoseRequestItShares(t *testing.T) {
	t.Parallel()
	c, cl, _ := cluster(t)
	create(t, c, "orders", 1)
	produce(t, cl, "orders", 0, 10)
	fetcher := kafkaread.NewFetcher(connect(t, c))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var wg sync.WaitGroup
	c.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
		c.DropControl()
		cancel()
		return nil, nil, false
	})
	for _, reading := range []context.Context{ctx, t.Context(), ctx, t.Context()} {
		wg.Go(func() {
			at, err := fetcher.Read(reading, tp("orders", 0), 0, 10, kafkaread.Reading{Bytes: 1}, func(*kgo.Record) bool { return true })
			if reading != ctx && (at != 10 || err != nil) {
				t.Errorf("read up to %d: %v", at, err)
			}
		})
	}
	wg.Wait()
}

// A response has one answer for each partition, which would be taken for the answer to both reads.
func TestConcurrentReadsOfOnePartitionGetTheirOwnOffsets(t *testing.T) {
	t.Parallel()
	fetcher := kafkaread.NewFetcher(connect(t, orders(t)))
	var wg sync.WaitGroup
	for from := range int64(10) {
		wg.Go(func() {
			n := int64(0)
			_, err := fetcher.Read(t.Context(), tp("orders", 0), from, 10, kafkaread.Reading{Bytes: 1}, func(*kgo.Record) bool { n++; return true })
			if err != nil || n != 10-from {
				t.Errorf("from offset %d: %d records: %v", from, n, err)
			}
		})
	}
	wg.Wait()
}

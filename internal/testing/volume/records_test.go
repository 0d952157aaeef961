//go:build volume && linux

package volume

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// A cluster is the source or the target. The tests reach it directly, and the copiers at address, through the link.
type cluster struct {
	*lab.Broker
	link    *link
	address string
	admin   *kadm.Client
}

func newCluster(t testing.TB, broker *lab.Broker, l *link) *cluster {
	c := &cluster{Broker: broker, link: l, address: broker.Listeners[l.Name]}
	l.serverPort.Store(int64(number(t, find(t, `\d+$`, c.address))))
	c.admin = kadm.NewClient(c.client(t, kgo.MetadataMinAge(time.Second)))
	return c
}

func (c *cluster) client(t testing.TB, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.Bootstrap))...)
	must(t, err)
	t.Cleanup(client.Close)
	return client
}

// recreate replaces a topic with an empty one.
func (c *cluster) recreate(t testing.TB, topic string, partitions, replicas int) {
	t.Helper()
	c.admin.DeleteTopic(t.Context(), topic) // it may not exist
	_, err := c.admin.CreateTopic(t.Context(), int32(partitions), int16(replicas), nil, topic)
	must(t, err)
	await(t, "topic "+topic, func() bool {
		ends, err := c.admin.ListEndOffsets(t.Context(), topic)
		return err == nil && ends.Error() == nil && len(ends[topic]) == partitions && sum(ends) == 0
	})
}

// count returns the number of offsets in the topics. Transaction markers have offsets too.
func (c *cluster) count(t testing.TB, topics ...string) int {
	t.Helper()
	return sum(c.ends(t, topics...))
}

func (c *cluster) ends(t testing.TB, topics ...string) (ends kadm.ListedOffsets) {
	t.Helper()
	await(t, "the end offsets", func() bool {
		var err error
		ends, err = c.admin.ListEndOffsets(t.Context(), topics...)
		return err == nil && ends.Error() == nil
	})
	return ends
}

// awaitStable waits until each partition's last stable offset is some offsets beyond an earlier end offset.
func (c *cluster) awaitStable(t testing.TB, topic string, ends kadm.ListedOffsets, beyond int64) {
	t.Helper()
	await(t, "commits in "+topic, func() bool {
		stable, err := c.admin.ListCommittedOffsets(t.Context(), topic)
		for partition, end := range ends[topic] {
			if stable[topic][partition].Offset < end.Offset+beyond {
				return false
			}
		}
		return err == nil
	})
}

// countCommitted returns the number of records that a read_committed consumer receives between two listings of a
// topic's end offsets. It waits for open transactions. If from is nil, it counts from the first record.
func (c *cluster) countCommitted(t testing.TB, topic string, from, to kadm.ListedOffsets) (records int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	unread := map[int32]kgo.Offset{}
	for partition, end := range to[topic] {
		if start := from[topic][partition].Offset; start < end.Offset {
			unread[partition] = kgo.NewOffset().At(start)
		}
	}
	client := c.client(t, readCommitted, kgo.KeepControlRecords(), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: maps.Clone(unread)}))
	defer client.Close()
	for len(unread) > 0 {
		fetches := client.PollFetches(ctx)
		must(t, fetches.Err())
		for r := range fetches.RecordsAll() {
			last := to[topic][r.Partition].Offset - 1
			if r.Offset <= last && !r.Attrs.IsControl() {
				records++
			}
			if r.Offset >= last {
				delete(unread, r.Partition)
			}
		}
	}
	return records
}

var readCommitted = kgo.FetchIsolationLevel(kgo.ReadCommitted())

func sum(ends kadm.ListedOffsets) (n int) {
	ends.Each(func(end kadm.ListedOffset) { n += int(end.Offset) })
	return n
}

// size returns the bytes of a topic on the first broker.
func (c *cluster) size(t testing.TB, topic string) (bytes int64) {
	t.Helper()
	dirs, err := c.admin.DescribeBrokerLogDirs(t.Context(), 1, nil)
	must(t, err)
	dirs.EachPartition(func(p kadm.DescribedLogDirPartition) {
		if p.Topic == topic {
			bytes += p.Size
		}
	})
	return bytes
}

// A writer writes JSON of about 500 bytes with lz4. A record's key is its number in its partition.
type writer struct {
	client  *kgo.Client
	written []int // by partition
	// hot puts 99 of 100 records into partition 0.
	hot bool
	// onTime counts the records of a steady load since it was last half a second late. It writes faster until it has caught up.
	onTime atomic.Int64
	// mostOverdue is the highest number of records that were due at once.
	mostOverdue atomic.Int64
}

func (c *cluster) writer(t testing.TB, topic string, partitions int) *writer {
	c.recreate(t, topic, partitions, 1)
	return &writer{written: make([]int, partitions), client: c.client(t,
		kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.Lz4Compression()),
		kgo.ProducerBatchMaxBytes(64<<10), kgo.ProducerLinger(20*time.Millisecond), kgo.MaxBufferedRecords(100_000),
	)}
}

func (w *writer) write(t testing.TB, records int) {
	for range records {
		partition := rand.IntN(len(w.written))
		if w.hot && rand.IntN(100) > 0 {
			partition = 0
		}
		record := &kgo.Record{Partition: int32(partition), Key: strconv.AppendInt(nil, int64(w.written[partition]), 10), Value: shipment()}
		w.written[partition]++
		w.client.Produce(context.Background(), record, func(_ *kgo.Record, err error) {
			if err != nil {
				t.Errorf("produce: %v", err)
			}
		})
	}
	w.client.Flush(context.Background())
}

// start writes at a steady rate until stop is called or the test ends.
func (w *writer) start(t testing.TB, perSecond int) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	writing.Go(func() {
		for began, written := time.Now(), 0; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			due := int(time.Since(began).Seconds() * float64(perSecond))
			if overdue := int64(due - written); overdue > w.mostOverdue.Load() {
				w.mostOverdue.Store(overdue)
			}
			if due-written > perSecond/2 {
				w.onTime.Store(0)
			} else {
				w.onTime.Add(int64(due - written))
			}
			w.write(t, due-written)
			written = due
		}
	})
	stop = func() {
		cancel()
		writing.Wait()
	}
	t.Cleanup(stop)
	return stop
}

func shipment() []byte {
	cities := []string{"Rotterdam", "Shenzhen", "Santos", "Mombasa", "Busan", "Vancouver"}
	states := []string{"booked", "loaded", "in_transit", "held_by_customs", "delivered"}
	return fmt.Appendf(make([]byte, 0, 520), `{"shipment":"%016x%016x","state":"%s","updatedAt":%d,`+
		`"origin":{"port":"%s","terminal":%d},"destination":{"port":"%s","terminal":%d},`+
		`"container":{"number":"%x","kind":"forty-foot high cube","grossKilograms":%d,"refrigerated":false},`+
		`"customer":{"account":%d,"terms":"delivered at place","notify":["email","webhook"]},`+
		`"documents":["bill of lading","commercial invoice","packing list"],"trace":"%016x"}`,
		rand.Uint64(), rand.Uint64(), states[rand.IntN(len(states))], time.Now().UnixMilli(),
		cities[rand.IntN(len(cities))], rand.IntN(9), cities[rand.IntN(len(cities))], rand.IntN(9),
		rand.Uint32(), rand.IntN(30000), rand.IntN(1_000_000), rand.Uint64())
}

// verify reads the target with a read_committed consumer. It requires every record that the writer has written, with
// its first copy in order, and returns the number of duplicates.
func (c *cluster) verify(t testing.TB, topic string, w *writer) (duplicates int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	client := c.client(t, readCommitted, kgo.ConsumeTopics(topic), kgo.FetchMaxBytes(4<<20))
	defer client.Close()
	next := make([]int, len(w.written))
	for !slices.Equal(next, w.written) {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("the partitions of %s have %v records, want %v: %v", topic, next, w.written, err)
		}
		for r := range fetches.RecordsAll() {
			switch n, err := strconv.Atoi(string(r.Key)); {
			case err != nil, n > next[r.Partition]:
				t.Fatalf("%s-%d has record %s at offset %d, before record %d", topic, r.Partition, r.Key, r.Offset, next[r.Partition])
			case n < next[r.Partition]:
				duplicates++
			default:
				next[r.Partition]++
			}
		}
	}
	return duplicates
}

// lag returns the age of the oldest among the last records of a topic's partitions. A transaction marker counts as a record.
func (c *cluster) lag(t testing.TB, topic string) (most time.Duration) {
	t.Helper()
	var newest kadm.ListedOffsets
	await(t, "the newest timestamps", func() bool {
		var err error
		newest, err = c.admin.ListMaxTimestampOffsets(t.Context(), topic)
		return err == nil && newest.Error() == nil
	})
	newest.Each(func(last kadm.ListedOffset) { most = max(most, time.Since(time.UnixMilli(last.Timestamp))) })
	return most
}

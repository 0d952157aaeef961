//go:build slow && e2e && linux

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const valueBytes = 200

// mixedSizes are the sizes of 64 MB of values, from 100 bytes to 900 KB. The size changes after every 5 MB, which
// misleads a reader that estimates offsets from the records that it has seen.
var mixedSizes = sync.OnceValue(func() (sizes []int) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 13 {
		size := int(100 * math.Pow(9000, random.Float64()))
		sizes = append(sizes, slices.Repeat([]int{size}, 5_000_000/size)...)
	}
	return sizes
})

// A topic is one case of the benchmark. Both clusters have it, with the same records.
type topic struct {
	name       string
	partitions int
	share      float64 // the number of records, as a multiple of -pairs
	codec      kgo.CompressionCodec
	small      bool // a record is only a 4-byte value
	mixed      bool // the values have the sizes of mixedSizes
	mirror     bool // the case is not one topic, but the running mirror of package oldmirror
	expires    bool // the source has lost its oldest records, and the target still has their copies
	distant    bool // the readers use the link
	unordered  bool // compare also runs with --ignore partition

	// A case has at most one of these targets.
	leastSpeed float64 // relative to the faster of kcat and the plain consumer
	mostTime   float64 // relative to the floor
}

var topics = []topic{
	{name: "distant-1", partitions: 1, share: 0.25, distant: true, leastSpeed: 2},
	{name: "distant-12", partitions: 12, share: 0.25, distant: true, unordered: true, leastSpeed: 2},
	{name: "distant-small", partitions: 1, share: 0.5, codec: kgo.ZstdCompression(), small: true, distant: true, leastSpeed: 1},
	{name: "distant-mixed", partitions: 1, mixed: true, distant: true, leastSpeed: 1},
	{name: "uncompressed", partitions: 8, share: 1, leastSpeed: 1.2},
	{name: "lz4", partitions: 8, share: 1, codec: kgo.Lz4Compression(), leastSpeed: 1.6},
	{name: "wide", partitions: 5000, share: 1, codec: kgo.Lz4Compression(), expires: true, mostTime: 3},
	{name: "mirror", partitions: 1, share: 0.25, mirror: true, mostTime: 3},
	{name: "long", partitions: 8, share: 10, codec: kgo.Lz4Compression()},
}

// perPartition is the number of records that a source partition has, and expired the number that it has lost.
func (t topic) perPartition() int {
	if t.mixed {
		return len(mixedSizes())
	}
	return max(int(float64(*pairs)*t.share)/t.partitions, 1)
}

func (t topic) expired() int {
	if t.expires {
		return max(t.perPartition()/20, 1)
	}
	return 0
}

// records returns the number of records on the source and on the target.
func (t topic) records() [2]int64 {
	return [2]int64{int64(t.perPartition() * t.partitions), int64((t.perPartition() + t.expired()) * t.partitions)}
}

// diskBytes is a little more than the topic takes on both brokers.
func (t topic) diskBytes() int64 {
	each := int64(150)
	switch {
	case t.mixed:
		return 150e6
	case t.small:
		each = 15
	case t.codec == kgo.NoCompression():
		each = 250
	}
	return 2 * t.records()[1] * each
}

// A layout is what differs between the logs of the two clusters.
type layout struct {
	batchRecords int
	first        int // the offset of the first record
	start        int // the log start offset
}

// fill writes the topic to both clusters. As in a real copy, the offsets and the batches differ.
func (t topic) fill(ctx context.Context, addresses [2]string) error {
	oldest := time.Now().Add(-24 * time.Hour)
	layouts := [2]layout{{batchRecords: 2000, start: t.expired()}, {batchRecords: 1900, first: 17, start: 17}}
	var errs [2]error
	var wg sync.WaitGroup
	for i, address := range addresses {
		wg.Go(func() { errs[i] = t.write(ctx, address, oldest, layouts[i]) })
	}
	wg.Wait()
	syscall.Sync() // or the kernel writes the logs to disk during the measurement
	return errors.Join(errs[:]...)
}

// write creates the topic on one cluster.
func (t topic) write(ctx context.Context, address string, oldest time.Time, l layout) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DefaultProduceTopic(t.name), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(t.codec), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(100*time.Millisecond), kgo.RetryTimeout(5*time.Minute))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	admin.SetTimeoutMillis(300_000)
	if _, err := admin.CreateTopic(ctx, int32(t.partitions), 1, nil, t.name); err != nil {
		return fmt.Errorf("creating %s: %w", t.name, err)
	}
	var filler []*kgo.Record
	var starts kadm.Offsets
	for p := range int32(t.partitions) {
		starts.AddOffset(t.name, p, int64(l.start), -1)
		for range l.first {
			filler = append(filler, &kgo.Record{Partition: p, Timestamp: oldest})
		}
	}
	if err := client.ProduceSync(ctx, filler...).FirstErr(); err != nil {
		return fmt.Errorf("writing %s: %w", t.name, err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	each := t.expired() + t.perPartition()
	for p := range int32(t.partitions) {
		for first, size := 0, l.batchRecords; first < each; first += size {
			if t.mixed { // about 10 KB, or one record
				size = max(5*l.batchRecords/mixedSizes()[first], 1)
			}
			batch := make([]*kgo.Record, 0, size)
			for i := first; i < min(first+size, each); i++ {
				r := t.record(i, random)
				r.Partition, r.Timestamp = p, oldest.Add(time.Duration(i)*time.Millisecond)
				batch = append(batch, r)
			}
			if err := client.ProduceSync(ctx, batch...).FirstErr(); err != nil {
				return fmt.Errorf("writing %s: %w", t.name, err)
			}
		}
	}
	deleted, err := admin.DeleteRecords(ctx, starts)
	if err := errors.Join(err, deleted.Error()); err != nil {
		return fmt.Errorf("moving the start of %s: %w", t.name, err)
	}
	return nil
}

// record returns the contents of a partition's record i. Half of a large value is noise, which
// does not compress.
func (t topic) record(i int, random *rand.Rand) *kgo.Record {
	if t.small {
		return &kgo.Record{Value: binary.BigEndian.AppendUint32(nil, uint32(i))}
	}
	if t.mixed {
		return &kgo.Record{Key: strconv.AppendInt(nil, int64(i), 10), Value: make([]byte, mixedSizes()[i])}
	}
	value := make([]byte, valueBytes)
	for at := 0; at < valueBytes/2; at += 4 {
		binary.BigEndian.PutUint32(value[at:], random.Uint32())
	}
	return &kgo.Record{
		Key: strconv.AppendInt(nil, int64(i), 10), Value: value,
		Headers: []kgo.RecordHeader{{Key: "trace", Value: strconv.AppendInt(nil, int64(i), 16)}},
	}
}

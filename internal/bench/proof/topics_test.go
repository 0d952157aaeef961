//go:build slow && e2e && linux

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const valueBytes = 200

// A topic is one case of the benchmark. Both clusters have it, with the same records.
type topic struct {
	name       string
	partitions int
	times      int // the number of records, as a multiple of -pairs
	lz4        bool
	timed      bool // all readers run, and the speed has a target
}

var topics = []topic{
	{name: "uncompressed", partitions: 8, times: 1, timed: true},
	{name: "lz4", partitions: 8, times: 1, lz4: true, timed: true},
	{name: "long", partitions: 8, times: 10, lz4: true},
	{name: "wide", partitions: 5000, times: 1, lz4: true},
}

func (t topic) perPartition() int { return max(*pairs*t.times/t.partitions, 1) }
func (t topic) records() int64    { return int64(t.perPartition() * t.partitions) }

// diskBytes is a little more than the topic takes on both brokers.
func (t topic) diskBytes() int64 {
	if t.lz4 {
		return 2 * t.records() * 150
	}
	return 2 * t.records() * 250
}

// fill writes the topic to both clusters. As in a real copy, the offsets and the batches differ.
func (t topic) fill(ctx context.Context, source, target string) error {
	oldest := time.Now().Add(-24 * time.Hour)
	var sourceErr, targetErr error
	var wg sync.WaitGroup
	wg.Go(func() { sourceErr = t.write(ctx, source, oldest, 2000, 0) })
	wg.Go(func() { targetErr = t.write(ctx, target, oldest, 1900, 17) })
	wg.Wait()
	syscall.Sync() // or the kernel writes the logs to disk during the measurement
	return errors.Join(sourceErr, targetErr)
}

// write creates the topic on one cluster, with records that begin at offset start. Half of each
// value is noise, which does not compress.
func (t topic) write(ctx context.Context, address string, oldest time.Time, batchRecords int, start int64) error {
	codec := kgo.NoCompression()
	if t.lz4 {
		codec = kgo.Lz4Compression()
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DefaultProduceTopic(t.name), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(codec), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(100*time.Millisecond), kgo.RetryTimeout(5*time.Minute))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	admin.SetTimeoutMillis(300_000)
	if _, err := admin.CreateTopic(ctx, int32(t.partitions), 1, nil, t.name); err != nil {
		return fmt.Errorf("creating %s: %w", t.name, err)
	}
	if err := t.skip(ctx, client, admin, oldest, start); err != nil {
		return fmt.Errorf("moving the start of %s: %w", t.name, err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	each := t.perPartition()
	for p := range t.partitions {
		for first := 0; first < each; first += batchRecords {
			batch := make([]*kgo.Record, 0, batchRecords)
			for i := first; i < min(first+batchRecords, each); i++ {
				value := make([]byte, valueBytes)
				for at := 0; at < valueBytes/2; at += 4 {
					binary.BigEndian.PutUint32(value[at:], random.Uint32())
				}
				batch = append(batch, &kgo.Record{
					Partition: int32(p), Timestamp: oldest.Add(time.Duration(i) * time.Millisecond),
					Key: strconv.AppendInt(nil, int64(i), 10), Value: value,
					Headers: []kgo.RecordHeader{{Key: "trace", Value: strconv.AppendInt(nil, int64(i), 16)}},
				})
			}
			if err := client.ProduceSync(ctx, batch...).FirstErr(); err != nil {
				return fmt.Errorf("writing %s: %w", t.name, err)
			}
		}
	}
	return nil
}

// skip moves the start of every partition to offset start, by writing records and deleting them.
func (t topic) skip(ctx context.Context, client *kgo.Client, admin *kadm.Client, oldest time.Time, start int64) error {
	if start == 0 {
		return nil
	}
	var filler []*kgo.Record
	var starts kadm.Offsets
	for p := range int32(t.partitions) {
		starts.AddOffset(t.name, p, start, -1)
		for range start {
			filler = append(filler, &kgo.Record{Partition: p, Timestamp: oldest})
		}
	}
	if err := client.ProduceSync(ctx, filler...).FirstErr(); err != nil {
		return err
	}
	deleted, err := admin.DeleteRecords(ctx, starts)
	return errors.Join(err, deleted.Error())
}

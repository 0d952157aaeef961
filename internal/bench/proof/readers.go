//go:build linux

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// readers read a topic from its start, until they have the wanted number of records. They return
// the number that they read.
var readers = map[string]func(ctx context.Context, address, topic string, want int64) (int64, error){
	"floor":    floor,
	"consumer": consumer,
}

// consumer is franz-go with its default options. It does nothing with the records.
func consumer(ctx context.Context, address, topic string, want int64) (n int64, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumeTopics(topic))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	for n < want && err == nil {
		fetches := client.PollFetches(ctx)
		n, err = n+int64(fetches.NumRecords()), fetches.Err()
	}
	return n, err
}

// floor fetches from a cluster of one broker, and reads only the header of each batch. It neither
// checks, decompresses nor decodes the records.
func floor(ctx context.Context, address, topic string, want int64) (n int64, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	topics, err := admin.ListTopics(ctx, topic)
	if err := errors.Join(err, topics.Error()); err != nil {
		return 0, err
	}
	starts, err := admin.ListStartOffsets(ctx, topic)
	if err := errors.Join(err, starts.Error()); err != nil {
		return 0, err
	}
	var unread []kmsg.FetchRequestTopicPartition
	for _, start := range starts[topic] {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = start.Partition, start.Offset, 1<<20
		unread = append(unread, p)
	}
	broker := client.Broker(int(topics[topic].Partitions[0].Leader))
	for n < want && len(unread) > 0 {
		asked := unread[:min(len(unread), 64)]
		request := kmsg.NewPtrFetchRequest()
		request.MaxBytes = 8 << 20
		request.Topics = []kmsg.FetchRequestTopic{{Topic: topic, TopicID: topics[topic].ID, Partitions: asked}}
		response, err := request.RequestWith(ctx, broker)
		if err != nil {
			return n, err
		}
		if len(response.Topics) != 1 {
			return n, fmt.Errorf("the fetch returned %d topics and the error code %d", len(response.Topics), response.ErrorCode)
		}
		for _, p := range response.Topics[0].Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return n, fmt.Errorf("partition %d: %w", p.Partition, err)
			}
			i := slices.IndexFunc(unread, func(u kmsg.FetchRequestTopicPartition) bool { return u.Partition == p.Partition })
			records, next := countBatches(p.RecordBatches, unread[i].FetchOffset)
			n, unread[i].FetchOffset = n+records, next
			if next >= p.HighWatermark {
				unread = slices.Delete(unread, i, i+1)
			}
		}
	}
	return n, nil
}

// countBatches counts the offsets at or above from in the complete batches of a fetch, and returns
// the offset to fetch next. The benchmark's topics have a record at every offset.
func countBatches(b []byte, from int64) (records, next int64) {
	const lengthAt, lengthEnd, lastDeltaAt = 8, 12, 23 // positions in a record batch
	next = from
	for len(b) >= lengthEnd {
		size := lengthEnd + int(binary.BigEndian.Uint32(b[lengthAt:]))
		if size > len(b) {
			break
		}
		next = int64(binary.BigEndian.Uint64(b)) + int64(binary.BigEndian.Uint32(b[lastDeltaAt:])) + 1
		b = b[size:]
	}
	return next - from, next
}

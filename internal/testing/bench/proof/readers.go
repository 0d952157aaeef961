//go:build linux

package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// readers read a topic from its start, until they have the wanted number of records. They return
// the number that they read.
var readers = map[string]func(ctx context.Context, address, topic string, want int64) (int64, error){
	"floor":     floor,
	"floor-all": floorAll,
	"consumer":  consumer,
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

// floorAll is like floor, for all topics that match a pattern. It reads up to the end offsets that it finds at its
// start, and follows the log start if retention overtakes it.
func floorAll(ctx context.Context, address, pattern string, _ int64) (n int64, err error) {
	matcher, err := regexp.Compile(pattern)
	if err != nil {
		return 0, err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	topics, err := admin.ListTopics(ctx)
	if err != nil {
		return 0, err
	}
	names := slices.DeleteFunc(topics.Names(), func(name string) bool { return !matcher.MatchString(name) })
	if len(names) == 0 {
		return 0, fmt.Errorf("no topic matches %s", pattern)
	}
	starts, err := admin.ListStartOffsets(ctx, names...)
	if err := errors.Join(err, starts.Error()); err != nil {
		return 0, err
	}
	ends, err := admin.ListEndOffsets(ctx, names...)
	if err := errors.Join(err, ends.Error()); err != nil {
		return 0, err
	}
	var unread []*span
	starts.Each(func(start kadm.ListedOffset) {
		end, _ := ends.Lookup(start.Topic, start.Partition)
		unread = append(unread, &span{start.Topic, topics[start.Topic].ID, start.Partition, start.Offset, end.Offset})
	})
	broker := client.Broker(int(topics[names[0]].Partitions[0].Leader))
	for {
		unread = slices.DeleteFunc(unread, func(s *span) bool { return s.next >= s.end })
		if len(unread) == 0 {
			return n, nil
		}
		offsets, err := fetchSpans(ctx, admin, broker, unread[:min(len(unread), 64)])
		if err != nil {
			return n, err
		}
		n += offsets
	}
}

// A span is the part of a partition that is still to be read.
type span struct {
	topic     string
	id        kadm.TopicID
	partition int32
	next, end int64
}

// fetchSpans advances the spans by one fetch, and returns the number of offsets that it read.
func fetchSpans(ctx context.Context, admin *kadm.Client, broker *kgo.Broker, spans []*span) (n int64, err error) {
	request := kmsg.NewPtrFetchRequest()
	request.MaxBytes = 8 << 20
	for _, s := range spans {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition = s.partition
		p.FetchOffset = s.next
		p.PartitionMaxBytes = 1 << 20
		request.Topics = append(request.Topics, kmsg.FetchRequestTopic{Topic: s.topic, TopicID: s.id, Partitions: []kmsg.FetchRequestTopicPartition{p}})
	}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return 0, err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			s := spans[slices.IndexFunc(spans, func(s *span) bool { return s.id == t.TopicID && s.partition == p.Partition })]
			switch err := kerr.ErrorForCode(p.ErrorCode); {
			case errors.Is(err, kerr.OffsetOutOfRange):
				starts, err := admin.ListStartOffsets(ctx, s.topic)
				if err := errors.Join(err, starts.Error()); err != nil {
					return n, err
				}
				s.next = starts[s.topic][s.partition].Offset
			case err != nil:
				return n, fmt.Errorf("%s-%d: %w", s.topic, s.partition, err)
			default:
				offsets, next := countBatches(p.RecordBatches, s.next)
				n += offsets
				s.next = next
			}
		}
	}
	return n, kerr.ErrorForCode(response.ErrorCode)
}

// countBatches counts the offsets at or above from in the complete batches of a fetch, and returns
// the offset to fetch next. Except in the mirror, there is a record at every offset.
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

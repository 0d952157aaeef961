package kafkaread

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"runtime"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// sharedBytes limits the response to a request for several partitions.
const sharedBytes = 8 << 20

// fetchGroup holds what fetches must have in common to share a request.
type fetchGroup struct {
	broker    int32
	isolation kgo.IsolationLevel
	byName    bool // the brokers have no topic ids
}

func (r route) fetchGroup(isolation kgo.IsolationLevel) fetchGroup {
	return fetchGroup{broker: r.broker, isolation: isolation, byName: r.topicID == [16]byte{}}
}

// call is one fetch of one partition.
type call struct {
	route
	tp       offsetmap.TopicPartition
	from     int64
	maxBytes int32
	// answered receives one answer. An answer without data and without an error means that the
	// partition needs a request of its own.
	answered chan answer
	canceled <-chan struct{}
}

type answer struct {
	got *kmsg.FetchResponseTopicPartition
	err error
}

// queue collects the calls that arrive while a request of the lane is in flight. The callers
// take turns at sending, so a Fetcher has no goroutine of its own.
type queue struct {
	turn chan struct{}

	mu      sync.Mutex
	waiting []*call
}

func (q *queue) add(calls ...*call) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = append(q.waiting, calls...)
}

// take removes the calls for the next request, which can name each partition only once.
func (q *queue) take() (calls []*call) {
	q.mu.Lock()
	defer q.mu.Unlock()
	var later []*call
	named := make(map[offsetmap.TopicPartition]bool, len(q.waiting))
	for _, c := range q.waiting {
		select {
		case <-c.canceled:
		default:
			if named[c.tp] {
				later = append(later, c)
			} else {
				calls, named[c.tp] = append(calls, c), true
			}
		}
	}
	q.waiting = later
	return calls
}

func (f *Fetcher) queue(l fetchGroup) *queue {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.queues[l] == nil {
		f.queues[l] = &queue{turn: make(chan struct{}, 1)}
	}
	return f.queues[l]
}

// submit fetches a partition, in one request with the other calls that wait for the same broker.
func (f *Fetcher) submit(ctx context.Context, c *call, isolation kgo.IsolationLevel) (*kmsg.FetchResponseTopicPartition, error) {
	l := c.fetchGroup(isolation)
	c.answered, c.canceled = make(chan answer, 1), ctx.Done()
	q := f.queue(l)
	q.add(c)
	for {
		select {
		case a := <-c.answered:
			if a.got == nil && a.err == nil {
				f.send(ctx, l, []*call{c})
				continue
			}
			return a.got, a.err
		case <-ctx.Done():
			return nil, fmt.Errorf("broker %d: fetch: %w", l.broker, ctx.Err())
		case q.turn <- struct{}{}:
			runtime.Gosched() // callers that are about to fetch can join this request
			if len(c.answered) == 0 {
				q.add(f.send(ctx, l, q.take())...)
			}
			<-q.turn
		}
	}
}

// send answers the calls with one request. It returns those that must wait for the next one.
func (f *Fetcher) send(ctx context.Context, l fetchGroup, calls []*call) (again []*call) {
	if len(calls) == 0 {
		return nil
	}
	most := int32(sharedBytes)
	if len(calls) == 1 {
		most = calls[0].maxBytes
	}
	raw, err := f.client.Broker(int(l.broker)).Request(ctx, l.request(calls, most, 0))
	if err != nil && ctx.Err() != nil {
		return calls // only the sender has given up
	}
	resp, _ := raw.(*kmsg.FetchResponse)
	if err != nil {
		for _, c := range calls {
			c.answered <- answer{err: fmt.Errorf("broker %d: fetch: %w", l.broker, err)}
		}
		return nil
	}
	parts, size := partitionsOf(resp)
	for _, c := range calls {
		got := parts.of(c)
		err := failure(resp, got)
		switch {
		case err != nil || len(calls) == 1 || batchSize(got.RecordBatches) > 0:
			c.answered <- answer{got, err}
		// A broker exceeds the size limits only for the first batch of a response. For any other
		// partition, an answer without a whole batch does not mean that the log has none.
		case size > sharedBytes/2:
			again = append(again, c)
		default:
			c.answered <- answer{}
		}
	}
	return again
}

// fetchByName is a Fetch request of a version that names topics. Later versions carry
// only topic ids.
type fetchByName struct{ *kmsg.FetchRequest }

func (fetchByName) MaxVersion() int16 { return 12 }

func (l fetchGroup) request(calls []*call, maxBytes int32, maxWait time.Duration) kmsg.Request {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = int32(maxWait.Milliseconds()), 0, maxBytes
	req.SessionEpoch = -1 // no session
	if l.isolation == kgo.ReadCommitted() {
		req.IsolationLevel = 1
	}
	at := map[string]int{}
	for _, c := range calls {
		i, named := at[c.tp.Topic]
		if !named {
			i = len(req.Topics)
			at[c.tp.Topic] = i
			topic := kmsg.NewFetchRequestTopic()
			topic.Topic, topic.TopicID = c.tp.Topic, c.topicID
			req.Topics = append(req.Topics, topic)
		}
		part := kmsg.NewFetchRequestTopicPartition()
		part.Partition, part.FetchOffset, part.PartitionMaxBytes = c.tp.Partition, c.from, c.maxBytes
		part.CurrentLeaderEpoch = c.epoch // without it, a former leader would answer as a follower
		req.Topics[i].Partitions = append(req.Topics[i].Partitions, part)
	}
	if l.byName {
		return fetchByName{req}
	}
	return req
}

// partitionKey identifies a partition of a response by its topic's name or id.
type partitionKey struct {
	name      string
	id        [16]byte
	partition int32
}

type partitions map[partitionKey]*kmsg.FetchResponseTopicPartition

// of returns the answer to a call, or nil.
func (p partitions) of(c *call) *kmsg.FetchResponseTopicPartition {
	return cmp.Or(p[partitionKey{id: c.topicID, partition: c.tp.Partition}], p[partitionKey{name: c.tp.Topic, partition: c.tp.Partition}])
}

// partitionsOf returns the partitions of a response and the size of their batches.
func partitionsOf(resp *kmsg.FetchResponse) (parts partitions, size int) {
	parts = partitions{}
	for _, t := range resp.Topics {
		key := partitionKey{name: t.Topic}
		if t.Topic == "" {
			key.id = t.TopicID
		}
		for i := range t.Partitions {
			key.partition = t.Partitions[i].Partition
			parts[key] = &t.Partitions[i]
			size += len(t.Partitions[i].RecordBatches)
		}
	}
	return parts, size
}

// failure is nil only if a partition's part of a response reflects the contents of the log.
func failure(resp *kmsg.FetchResponse, got *kmsg.FetchResponseTopicPartition) error {
	switch {
	case resp.ErrorCode != 0:
		return kerr.ErrorForCode(resp.ErrorCode)
	case got != nil && (got.ErrorCode != 0 || len(got.RecordBatches) > 0):
		return kerr.ErrorForCode(got.ErrorCode)
	case resp.ThrottleMillis > 0:
		return errThrottled
	case got == nil:
		return errNotAnswered
	case got.PreferredReadReplica >= 0:
		return errRedirected
	default:
		return nil
	}
}

// Positions in the header of a record batch. The first field is the batch's first offset.
const lengthAt, afterLength, magicAt = 8, 12, 16

// batchSize returns the size of the first batch, or 0 if the batch is incomplete.
func batchSize(batches []byte) int {
	if len(batches) <= magicAt {
		return 0
	}
	size := afterLength + int64(binary.BigEndian.Uint32(batches[lengthAt:]))
	if size > int64(len(batches)) {
		return 0
	}
	return int(size)
}

// batchesBelow cuts off the batches after the first one that begin at or after offset to, so
// that they are not decoded. Message formats before version 2 state no first offset.
func batchesBelow(batches []byte, to int64) []byte {
	for at := batchSize(batches); at > 0; {
		size := batchSize(batches[at:])
		if size == 0 {
			break
		}
		if batches[at+magicAt] == 2 && int64(binary.BigEndian.Uint64(batches[at:])) >= to {
			return batches[:at]
		}
		at += size
	}
	return batches
}

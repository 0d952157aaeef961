package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A broker may wait this long for tiered storage, and longer after an empty answer. It waits for
// nothing else, because a request has no minimum size. Kafka 3.6 and 3.7 return no remote record
// to a request that allows no wait.
const remoteWait, longRemoteWait = 500 * time.Millisecond, 5 * time.Second

// call is the part of a request that fetches one span.
type call struct {
	*Cursor
	route route
	// The span is to cover about from..until-1, and has this index among the cursor's.
	from, until int64
	index       int
	span        *span
	maxBytes    int64
	expected    int64 // the likely size of the answer
	assumed     shape // on which the estimates rest
	urgent      bool  // the cursor has nothing to decode until the answer arrives
}

// request is one Fetch request. The Stream's mutex guards the last two fields.
type request struct {
	lane     *lane
	conn     *connection
	calls    []call // those that have waited longest come first
	limit    int64  // of the response
	room     int64  // the Stream's room when the request was made
	expected int64
	small    bool
	// single says that the request must name only one partition. Silent and probe are that cursor's.
	single, silent, probe bool
	// moved holds the cursors whose positions the broker must confirm first.
	moved map[*Cursor]position

	bytes   int64 // what the response takes of the Stream's room
	holders int   // the spans that keep the response in memory
}

// fetchByName is a Fetch request of a version that names topics. Later versions carry
// only topic ids.
type fetchByName struct{ *kmsg.FetchRequest }

func (fetchByName) MaxVersion() int16 { return 12 }

func (r *request) message(isolation kgo.IsolationLevel) kmsg.Request {
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis = int32(remoteWait.Milliseconds())
	req.MinBytes = 0
	req.MaxBytes = int32(r.limit)
	req.SessionEpoch = -1 // no session
	if r.silent {
		req.MaxWaitMillis = int32(longRemoteWait.Milliseconds())
	}
	if isolation == kgo.ReadCommitted() && !r.probe {
		req.IsolationLevel = 1
	}
	at := map[string]int{}
	for _, c := range r.calls {
		part := kmsg.NewFetchRequestTopicPartition()
		part.Partition = c.tp.Partition
		part.FetchOffset = c.span.asked
		part.PartitionMaxBytes = int32(c.maxBytes)
		part.CurrentLeaderEpoch = c.route.epoch // without it, a former leader would answer as a follower
		t := topicIn(&req.Topics, at, c.tp.Topic, kmsg.FetchRequestTopic{Topic: c.tp.Topic, TopicID: c.route.topicID})
		t.Partitions = append(t.Partitions, part)
	}
	if r.lane.byName {
		return fetchByName{req}
	}
	return req
}

// topicIn returns the topic of a request that has a name, and appends fresh if there is none yet. The
// map holds the index of each name.
func topicIn[T any](topics *[]T, at map[string]int, name string, fresh T) *T {
	if _, named := at[name]; !named {
		at[name] = len(*topics)
		*topics = append(*topics, fresh)
	}
	return &(*topics)[at[name]]
}

// send sends a request, and gives each of its spans the answer or the failure.
func (s *Stream) send(ctx context.Context, r *request) {
	if s.Wait != nil {
		s.Wait(ctx)
	}
	unconfirmed := s.fetcher.confirm(ctx, r.lane.broker, r.calls, r.moved)
	began := time.Now()
	raw, err := r.conn.broker.Request(ctx, r.message(s.Isolation))
	took := time.Since(began)
	resp, _ := raw.(*kmsg.FetchResponse)
	if err != nil {
		resp = new(kmsg.FetchResponse)
		err = fmt.Errorf("broker %d: fetch: %w", r.lane.broker, r.conn.failed(err))
	}
	parts, size := partitionsOf(resp)
	found := make([]survey, len(r.calls))
	for i, c := range r.calls {
		if got := parts.of(c); got != nil {
			found[i] = surveyOf(got.RecordBatches)
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.landed(r, int64(size), took, err)
	r.holders++
	defer s.release(r)
	longest := true // no cursor with something to read has waited longer
	for i, c := range r.calls {
		if c.flying--; c.caller != nil {
			Signal(c.caller.wake)
		}
		if c.span.dropped || ctx.Err() != nil {
			continue
		}
		got := parts.of(c)
		err := cmp.Or(unconfirmed[c.Cursor], err, failure(resp, got))
		if _, asked := r.moved[c.Cursor]; asked && unconfirmed[c.Cursor] == nil {
			c.checked = c.route.epoch
		}
		c.throttled = errors.Is(err, errThrottled)
		switch {
		case c.throttled: // franz-go holds the next request back
			c.drop(c.span)
		case errors.Is(err, errRedirected) && got.PreferredReadReplica != r.lane.broker:
			c.span.fail(redirectError{got.PreferredReadReplica})
		case err != nil && !errors.Is(err, errNotAnswered):
			c.span.fail(err)
		case err == nil && r.probe:
			c.probed(got, found[i])
		case err == nil && c.fill(r, answerOf(got, s.Isolation), found[i]):
			longest = longest && found[i].batches == 0
		// A broker exceeds the size limits only for the first batch of a response, and reads only
		// one partition from tiered storage. Only a request for one partition shows that it is silent.
		case len(r.calls) > 1:
			c.alone = longest || size == 0
			c.idle = false
			longest = false
			if r.limit-int64(size) > 2*c.maxBytes {
				c.shape.largest = max(min(2*c.maxBytes, defaultPartBytes), s.shape.largest, c.shape.largest)
			}
			c.drop(c.span)
		default:
			c.silent = true
			c.idle = false
			c.probe = err == nil && s.Isolation == kgo.ReadCommitted() && got.LastStableOffset < got.HighWatermark
			c.span.fail(cmp.Or(err, ErrNoBatch))
		}
		c.offer()
	}
}

// release notes that one holder of the response no longer needs it.
func (s *Stream) release(r *request) {
	if r.holders--; r.holders == 0 {
		s.buffered -= r.bytes
	}
}

// fill gives the span an answer, unless the answer is empty although the log has more.
func (c call) fill(r *request, a answer, found survey) bool {
	s, sp := c.stream, c.span
	if c.end = a.end; found.batches == 0 && sp.asked < a.end {
		return false
	}
	c.alone, c.silent, c.probe = false, false, false
	if found.batches == 0 {
		sp.answer = answer{logStart: a.logStart, end: a.end}
		sp.answered = true
		sp.until = sp.asked
		sp.bytes = 0
		return true
	}
	if found.end <= sp.asked {
		sp.fail(ErrNoBatch)
		return true
	}
	sp.answer = a
	sp.answered = true
	sp.until = found.end
	sp.bytes = int64(len(a.batches))
	sp.response = r
	if found.firstEnd > sp.asked { // the first batch may begin below the offset
		sp.from = min(sp.from, found.first)
	}
	r.holders++
	s.clock++
	c.served = s.clock
	c.idle = false
	if found.end < math.MaxInt64 {
		c.judge(a.batches, found)
		c.shape = found.shape()
		s.shape = found.shape()
	}
	return true
}

// judge changes the cursor's trust by how well the size of an answer was predicted. Nothing
// predicts the first answer, so its first half must predict the whole.
func (c call) judge(batches []byte, found survey) {
	if c.assumed.batch == 0 {
		c.assumed = surveyOf(batches[:len(batches)/2]).shape()
	}
	predicted := c.assumed.bytes(found.end - found.first)
	missed := min(max(predicted-found.bytes, found.bytes-predicted), found.bytes)
	c.trust = min(max(c.trust+trustGain*found.bytes-trustLoss*missed, leastTrust), mostTrust)
}

// probed uses the first batch that a broker has after an offset at which it was silent. If compaction
// has removed all batches before an open transaction, only the transaction's own batch shows that.
func (c call) probed(got *kmsg.FetchResponseTopicPartition, found survey) {
	sp := c.span
	if c.probe = false; found.batches == 0 || got.RecordBatches[magicAt] != 2 || found.first <= sp.asked || c.end <= sp.asked {
		c.drop(sp)
		return
	}
	sp.answered = true
	sp.until = min(found.first, c.end)
	sp.bytes = 0
	sp.answer = answer{logStart: got.LogStartOffset, end: c.end, emptyUntil: sp.until}
}

// redirectError is a leader's answer that another replica should be read.
type redirectError struct{ replica int32 }

func (redirectError) Error() string { return errRedirected.Error() }

// survey is what the headers of an answer's whole batches say.
type survey struct {
	batches, bytes, largest int64
	first, firstEnd         int64 // the offsets of the first batch
	end                     int64 // the offset after the last batch, or the highest one if a batch is malformed
}

func surveyOf(b []byte) (s survey) {
	for size := batchSize(b); size > 0; size = batchSize(b) {
		first, end, ok := batchOffsets(b[:size])
		if s.batches++; !ok {
			s.end = math.MaxInt64 // the decoder reports it
			break
		}
		if s.batches == 1 {
			s.first = first
			s.firstEnd = end
		}
		s.end = max(s.end, end)
		s.bytes += int64(size)
		s.largest = max(s.largest, int64(size))
		b = b[size:]
	}
	return s
}

func (s survey) shape() shape {
	if s.batches == 0 {
		return shape{}
	}
	return shape{batch: s.bytes / s.batches, largest: s.largest, offsets: max(1, float64(s.end-s.first)/float64(s.batches))}
}

// partitionKey identifies a partition of a response by its topic's name or id.
type partitionKey struct {
	name      string
	id        [16]byte
	partition int32
}

type partitions map[partitionKey]*kmsg.FetchResponseTopicPartition

// of returns the answer to a call, or nil.
func (p partitions) of(c call) *kmsg.FetchResponseTopicPartition {
	return cmp.Or(p[partitionKey{id: c.route.topicID, partition: c.tp.Partition}], p[partitionKey{name: c.tp.Topic, partition: c.tp.Partition}])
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
	hasContent := got != nil && (got.ErrorCode != 0 || len(got.RecordBatches) > 0)
	switch {
	case resp.ErrorCode != 0:
		return kerr.ErrorForCode(resp.ErrorCode)
	case hasContent:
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

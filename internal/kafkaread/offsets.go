package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// UnmeasuredError says which partitions' start or end offsets could not be read, and why.
type UnmeasuredError struct {
	// Topics holds the errors of whole topics, such as a topic that does not exist.
	Topics map[string]error
	// Partitions holds the errors of single partitions.
	Partitions map[offsetmap.TopicPartition]error
}

// Reason returns why an offset of the partition tp could not be read, or nil.
func (e *UnmeasuredError) Reason(tp offsetmap.TopicPartition) error {
	if e == nil {
		return nil
	}
	return both(e.Topics[tp.Topic], e.Partitions[tp])
}

// both is like [errors.Join], with a message of one line.
func both(first, second error) error {
	if first == nil || second == nil {
		return cmp.Or(first, second)
	}
	return fmt.Errorf("%w; %w", first, second)
}

// WhyUnmeasured returns the reason that a measurement's error gives for one partition, or nil.
func WhyUnmeasured(err error, tp offsetmap.TopicPartition) error {
	unmeasured, _ := errors.AsType[*UnmeasuredError](err)
	return unmeasured.Reason(tp)
}

// Error counts what was not measured and names the first reasons.
func (e *UnmeasuredError) Error() string {
	const most = 3
	var texts []string
	for t, err := range collect.InOrder(e.Topics) {
		texts = append(texts, fmt.Sprintf("%s: %v", t, err))
	}
	for _, tp := range collect.KeysInOrder(e.Partitions) {
		texts = append(texts, fmt.Sprintf("%s: %v", tp, e.Partitions[tp]))
	}
	if len(texts) > most {
		texts = append(texts[:most], fmt.Sprintf("and %d more", len(texts)-most))
	}
	return fmt.Sprintf("not measured, %s and %s: %s",
		english.Count(len(e.Topics), "topic"), english.Count(len(e.Partitions), "partition"), strings.Join(texts, "; "))
}

// orNil returns nil if everything was measured.
func (e *UnmeasuredError) orNil() error {
	if len(e.Topics)+len(e.Partitions) == 0 {
		return nil
	}
	return e
}

// reasons says why each partition has no result.
type reasons = map[offsetmap.TopicPartition]error

// Offsets is the result of one listing.
type Offsets = map[offsetmap.TopicPartition]Listed

// Unwrap returns the reasons.
func (e *UnmeasuredError) Unwrap() []error {
	return slices.AppendSeq(slices.Collect(maps.Values(e.Topics)), maps.Values(e.Partitions))
}

// Ranges measures log start, last stable offset and high watermark of every
// partition of the topics, with one ListOffsets of each kind for all of them
// (kadm splits it by leader). Naming no topic measures nothing.
//
// Every existing partition is in the map. An offset that could not be read is unset, and
// the error, an [*UnmeasuredError], says why. The rest of the map is still valid.
func Ranges(ctx context.Context, admin Admin, topics ...string) (map[offsetmap.TopicPartition]offsetmap.Range, error) {
	return RangesOf(ctx, admin, describe(ctx, admin, topics))
}

// RangesOf is like [Ranges], for topics that [Topics] has just read with the same client.
func RangesOf(ctx context.Context, admin Admin, topics []Topic) (map[offsetmap.TopicPartition]offsetmap.Range, error) {
	m := newMeasuring(topics)
	starts := m.require(ctx, "log start", admin.ListStartOffsets)
	ranges := make(map[offsetmap.TopicPartition]offsetmap.Range, len(starts))
	for tp, tail := range m.tails(ctx, admin) {
		if !tail.End.IsNone() {
			tail.Stable = lower(tail.Stable, tail.End)
		}
		ranges[tp] = offsetmap.Range{Start: starts[tp].Offset, Stable: tail.Stable, End: tail.End}
	}
	return ranges, m.failed.orNil()
}

// lower returns the lower of two offsets. None is the lowest.
func lower(a, b offsetmap.NextOffset) offsetmap.NextOffset {
	if a.Compare(b) > 0 {
		return b
	}
	return a
}

// Tail is where the log of one partition ended at one moment. An offset that could not be read
// is unset.
type Tail struct {
	End offsetmap.NextOffset // the high watermark
	// Stable is the last stable offset, measured after End. If Stable >= End, no transaction
	// with a record before End is open, even if other producers are still writing.
	Stable offsetmap.NextOffset
}

// TailsOf measures the high watermark and then the last stable offset of every partition of topics
// that [Topics] has just read with the same client. The map and the error are as for [Ranges].
func TailsOf(ctx context.Context, admin Admin, topics []Topic) (map[offsetmap.TopicPartition]Tail, error) {
	m := newMeasuring(topics)
	tails := m.tails(ctx, admin)
	return tails, m.failed.orNil()
}

func (m *measuring) tails(ctx context.Context, admin Admin) map[offsetmap.TopicPartition]Tail {
	// In the opposite order, a record written between the requests would look like an open transaction.
	ends := m.require(ctx, "high watermark", admin.ListEndOffsets)
	stable := m.require(ctx, "last stable offset", admin.ListCommittedOffsets)
	tails := make(map[offsetmap.TopicPartition]Tail, len(m.partitions))
	for tp := range m.partitions {
		tails[tp] = Tail{End: ends[tp].Offset, Stable: stable[tp].Offset}
	}
	return tails
}

// Listed is the ListOffsets result for one partition.
type Listed struct {
	Offset    offsetmap.NextOffset // none if no record matches
	Timestamp int64                // of that record, in milliseconds; -1 if the response has none
}

// OrEnd returns the offset, or end if there is none below it.
func (l Listed) OrEnd(end int64) int64 {
	if offset, found := l.Offset.Value(); found {
		return min(offset, end)
	}
	return end
}

// List reads one kind of offset for every partition of the topics, with one listing. The
// argument what names that kind in errors. The map and the error are as for [Ranges], but a
// partition whose offset was not measured is not in the map.
func List(ctx context.Context, admin Admin, what string, list Listing, topics ...string) (Offsets, error) {
	m := newMeasuring(describe(ctx, admin, topics))
	listed := m.list(ctx, what, list)
	return listed, m.failed.orNil()
}

// listedAt converts a broker's answer, in which a negative offset says that no record matches.
func listedAt(offset, timestamp int64) Listed {
	next, _ := offsetmap.Next(offset)
	return Listed{next, timestamp}
}

// measuring runs several listings for the same partitions, and collects their failures.
type measuring struct {
	failed UnmeasuredError
	topics []string
	// partitions has every partition that exists: a listing leaves out those whose leader did not answer.
	partitions map[offsetmap.TopicPartition]bool
}

func newMeasuring(topics []Topic) *measuring {
	m := &measuring{UnmeasuredError{map[string]error{}, reasons{}}, nil, map[offsetmap.TopicPartition]bool{}}
	for _, t := range topics {
		if t.Err != nil {
			m.failed.Topics[t.Name] = t.Err
			continue
		}
		m.topics = append(m.topics, t.Name)
		for _, p := range t.Partitions {
			m.partitions[offsetmap.TopicPartition{Topic: t.Name, Partition: p}] = true
		}
	}
	return m
}

func describe(ctx context.Context, admin Admin, names []string) []Topic {
	topics, _ := Describe(ctx, admin, names)
	return topics
}

// Describe reads the partitions of the topics to measure, and their leader epochs. A topic that cannot be read has an error.
func Describe(ctx context.Context, admin Admin, names []string) (topics []Topic, epochs map[string][]int32) {
	if len(names) == 0 { // Topics would read all topics
		return nil, nil
	}
	names = collect.SortedUnique(names)
	c, err := Topics(ctx, admin, names...)
	for _, name := range names {
		t := c.Topics[name]
		t.Name = name
		if err != nil && !errors.Is(err, ErrNoClusterID) {
			t.Err = err
		}
		topics = append(topics, t)
	}
	return topics, c.LeaderEpochs
}

// Listing is a function that requests one kind of offset for every partition of the topics.
type Listing func(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)

// require is like list, for a kind of offset that every log has.
func (m *measuring) require(ctx context.Context, kind string, list Listing) Offsets {
	listed := m.list(ctx, kind, list)
	for tp, l := range listed {
		if l.Offset.IsNone() {
			m.fail(tp, kind, errNoOffset)
		}
	}
	return listed
}

// list returns the answers of a listing. It repeats the listing while a partition fails for a
// transient reason, such as a leader change.
func (m *measuring) list(ctx context.Context, kind string, list Listing) Offsets {
	out := make(Offsets, len(m.partitions))
	if len(m.topics) == 0 { // kadm would list all topics
		return out
	}
	failed := reasons{}
	repeated := false // the client's metadata was just refreshed, so the first attempt can use it
	retry(ctx, func() (wait time.Duration) {
		listCtx := ctx
		if repeated {
			listCtx = uncached(ctx)
		}
		repeated = true
		listed, err := list(listCtx, m.topics...)
		m.noteTopics(kind, listed)
		ofShards, other := shardReasons(err)
		for tp := range m.partitions {
			o, told := listed.Lookup(tp.Topic, tp.Partition)
			switch _, answered := out[tp]; {
			case answered, !told && m.failed.Topics[tp.Topic] != nil:
			case told && o.Err == nil:
				out[tp] = listedAt(o.Offset, o.Timestamp)
				delete(failed, tp)
			case failed[tp] == nil || ctx.Err() == nil: // an earlier error is more useful than the context's
				failed[tp] = cmp.Or(o.Err, ofShards[tp], other, errNotAnswered)
				if m.failed.Partitions[tp] == nil { // otherwise an earlier listing has already retried it without success
					wait = max(wait, listingWait(failed[tp]))
				}
			}
		}
		return wait
	})
	for tp, err := range failed {
		m.fail(tp, kind, err)
	}
	return out
}

// noteTopics records a listing's errors of whole topics, and the partitions that were added
// since the metadata was read.
func (m *measuring) noteTopics(kind string, listed kadm.ListedOffsets) {
	listed.Each(func(o kadm.ListedOffset) {
		if o.Partition >= 0 {
			m.partitions[offsetmap.TopicPartition{Topic: o.Topic, Partition: o.Partition}] = true
		} else if o.Err != nil { // kadm reports a topic's error as partition -1
			m.failed.Topics[o.Topic] = fmt.Errorf("%s: %w", kind, o.Err)
		}
	})
}

func (m *measuring) fail(tp offsetmap.TopicPartition, kind string, err error) {
	m.failed.Partitions[tp] = both(m.failed.Partitions[tp], fmt.Errorf("%s: %w", kind, err))
}

// shardReasons splits kadm's error for failed brokers into one reason for each partition
// that those brokers lead. Any other kind of error applies to all partitions, and is
// returned as the error.
func shardReasons(err error) (reasons, error) {
	shards, ok := errors.AsType[*kadm.ShardErrors](err)
	if !ok {
		return nil, err
	}
	failed := reasons{}
	for _, s := range shards.Errs {
		failAll(failed, s.Broker.NodeID, s.Req, s.Err)
	}
	return failed, nil
}

// failAll gives each partition of a failed ListOffsets request the reason for the failure. A negative
// broker id means that the failure is not from a specific broker.
func failAll(failed reasons, broker int32, req kmsg.Request, why error) {
	list, ok := req.(*kmsg.ListOffsetsRequest)
	if !ok {
		return
	}
	if broker >= 0 {
		why = fmt.Errorf("broker %d: %w", broker, why)
	}
	for _, t := range list.Topics {
		for _, p := range t.Partitions {
			failed[offsetmap.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = why
		}
	}
}

// Sharder sends a request to each broker that it concerns. *kgo.Client satisfies it.
type Sharder interface {
	RequestSharded(ctx context.Context, req kmsg.Request) []kgo.ResponseShard
}

// The timestamps with which ListOffsets requests the log start offset, the end offset, the record with
// the largest timestamp, and the first offset on the broker's own disk.
const earliest, latest, newest, earliestLocal = -2, -1, -3, -4

// newestSince is the version of ListOffsets that Kafka 3.0 has added for the largest timestamp.
const newestSince = 7

// Starts is like [Bounds], but reads only the log start offsets.
func Starts(ctx context.Context, client Sharder, partitions ...offsetmap.TopicPartition) Offsets {
	listed, _ := query{timestamp: earliest}.send(ctx, client, partitions...)
	return listed
}

// Bounds is [Ranges] for a caller that knows the partitions. It needs no Metadata requests, and
// usually takes one round trip. A partition that could not be measured is not in the map, and the
// error, an [*UnmeasuredError], says why.
func Bounds(ctx context.Context, client Sharder, partitions ...offsetmap.TopicPartition) (map[offsetmap.TopicPartition]offsetmap.Range, error) {
	var start, end, stable Offsets
	var startErr, endErr, stableErr error
	lastStable := query{timestamp: latest, isolationLevel: 1}
	parallel.Do(
		func() { start, startErr = query{timestamp: earliest}.send(ctx, client, partitions...) },
		func() { end, endErr = query{timestamp: latest}.send(ctx, client, partitions...) },
		func() { stable, stableErr = lastStable.send(ctx, client, partitions...) },
	)
	// A record that was written between the requests looks like an open transaction. Only a last
	// stable offset that was read after the end tells them apart.
	var behind []offsetmap.TopicPartition
	for tp, s := range stable {
		if !s.Offset.IsNone() && s.Offset.Compare(end[tp].Offset) < 0 {
			behind = append(behind, tp)
			delete(stable, tp)
		}
	}
	later, laterErr := lastStable.send(ctx, client, behind...)
	maps.Copy(stable, later)

	out := make(map[offsetmap.TopicPartition]offsetmap.Range, len(partitions))
	failed := UnmeasuredError{Partitions: reasons{}}
	for _, tp := range partitions {
		last := end[tp].Offset
		// The start is above the end if the log was written and emptied between the requests.
		r := offsetmap.Range{Start: lower(start[tp].Offset, last), Stable: lower(stable[tp].Offset, last), End: last}
		if r.Start.IsNone() || r.Stable.IsNone() {
			failed.Partitions[tp] = cmp.Or(
				WhyUnmeasured(startErr, tp), WhyUnmeasured(endErr, tp), WhyUnmeasured(stableErr, tp), WhyUnmeasured(laterErr, tp), errNoOffset)
		} else {
			out[tp] = r
		}
	}
	return out, failed.orNil()
}

var errNoOffset = errors.New("the broker returned no offset")

// A query is a ListOffsets request without its partitions. At most one of its timestamp fields is set.
type query struct {
	timestamp      int64
	timestamps     map[offsetmap.TopicPartition]int64
	isolationLevel int8 // 1 is read_committed
}

// send asks each leader for its partitions, and asks again for those that fail for a transient reason.
func (q query) send(ctx context.Context, client Sharder, partitions ...offsetmap.TopicPartition) (Offsets, error) {
	out := make(Offsets, len(partitions))
	if len(partitions) == 0 {
		return out, nil
	}
	var failed UnmeasuredError
	retry(ctx, func() (wait time.Duration) {
		failed.Partitions = reasons{}
		for _, shard := range client.RequestSharded(ctx, q.request(partitions)) {
			if q.timestamp == newest && shard.Err == nil && shard.Resp.GetVersion() < newestSince {
				shard.Err = kerr.UnsupportedVersion // the broker has taken the value for a timestamp
			}
			takeShard(shard, out, failed.Partitions)
		}
		var left []offsetmap.TopicPartition
		for _, tp := range partitions {
			if _, told := out[tp]; !told {
				err := cmp.Or(failed.Partitions[tp], errNotAnswered)
				failed.Partitions[tp] = err
				left = append(left, tp)
				wait = max(wait, listingWait(err), patientWait(ctx, err))
			}
		}
		partitions = left
		return wait
	})
	return out, failed.orNil()
}

func (q query) request(partitions []offsetmap.TopicPartition) *kmsg.ListOffsetsRequest {
	req := kmsg.NewPtrListOffsetsRequest()
	req.IsolationLevel = q.isolationLevel
	at := map[string]int{}
	for _, tp := range partitions {
		part := kmsg.NewListOffsetsRequestTopicPartition()
		part.Partition = tp.Partition
		part.Timestamp = q.momentOf(tp)
		t := topicIn(&req.Topics, at, tp.Topic, kmsg.ListOffsetsRequestTopic{Topic: tp.Topic})
		t.Partitions = append(t.Partitions, part)
	}
	return req
}

// takeShard records one broker's response, or its error.
func takeShard(shard kgo.ResponseShard, out Offsets, failed reasons) {
	if shard.Err != nil {
		failAll(failed, shard.Meta.NodeID, shard.Req, shard.Err)
		return
	}
	resp, _ := shard.Resp.(*kmsg.ListOffsetsResponse)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			tp := offsetmap.TopicPartition{Topic: t.Topic, Partition: p.Partition}
			if p.ErrorCode == 0 {
				out[tp] = listedAt(p.Offset, p.Timestamp)
			} else {
				failed[tp] = kerr.ErrorForCode(p.ErrorCode)
			}
		}
	}
}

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

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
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
	switch topic, partition := e.Topics[tp.Topic], e.Partitions[tp]; {
	case topic != nil && partition != nil:
		return fmt.Errorf("%w; %w", topic, partition)
	case topic != nil:
		return topic
	default:
		return partition
	}
}

// WhyUnmeasured returns the reason that a measurement's error gives for one partition, or nil.
func WhyUnmeasured(err error, tp offsetmap.TopicPartition) error {
	unmeasured, _ := errors.AsType[*UnmeasuredError](err)
	return unmeasured.Reason(tp)
}

// Error counts what was not measured and names the first reasons.
func (e *UnmeasuredError) Error() string {
	const most = 3
	var first []string
	for _, t := range slices.Sorted(maps.Keys(e.Topics)) {
		first = append(first, fmt.Sprintf("%s: %v", t, e.Topics[t]))
	}
	for _, tp := range slices.SortedFunc(maps.Keys(e.Partitions), offsetmap.TopicPartition.Compare) {
		first = append(first, fmt.Sprintf("%s: %v", tp, e.Partitions[tp]))
	}
	more := ""
	if len(first) > most {
		first, more = first[:most], fmt.Sprintf("; and %d more", len(first)-most)
	}
	return fmt.Sprintf("not measured, %s and %s: %s%s", english.Count(len(e.Topics), "topic"), english.Count(len(e.Partitions), "partition"), strings.Join(first, "; "), more)
}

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
	return describe(ctx, admin, topics).measureRanges(ctx, admin)
}

// RangesOf is like [Ranges], for topics that [Topics] has just read with the same client.
func RangesOf(ctx context.Context, admin Admin, topics []Topic) (map[offsetmap.TopicPartition]offsetmap.Range, error) {
	return newMeasuring(topics).measureRanges(ctx, admin)
}

func (m *measuring) measureRanges(ctx context.Context, admin Admin) (map[offsetmap.TopicPartition]offsetmap.Range, error) {
	m.list(ctx, "log start", admin.ListStartOffsets, func(r *offsetmap.Range, o offsetmap.NextOffset) { r.Start = o })
	m.list(ctx, "high watermark", admin.ListEndOffsets, func(r *offsetmap.Range, o offsetmap.NextOffset) { r.End = o })
	// In the opposite order, a record written between the requests would look like an open transaction.
	m.list(ctx, "last stable offset", admin.ListCommittedOffsets, func(r *offsetmap.Range, o offsetmap.NextOffset) {
		r.Stable = o
		if !r.End.IsNone() && o.Compare(r.End) > 0 {
			r.Stable = r.End
		}
	})
	return m.ranges, m.err()
}

// Tail is where the log of one partition ended at one moment. An offset that could not be read
// is unset.
type Tail struct {
	End offsetmap.NextOffset // the high watermark
	// Stable is the last stable offset, measured after End. If Stable >= End, no transaction
	// with a record before End is open, even if other producers are still writing.
	Stable offsetmap.NextOffset
}

// Tails measures the high watermark and then the last stable offset of every
// partition of the topics. The map and the error are as for [Ranges].
func Tails(ctx context.Context, admin Admin, topics ...string) (map[offsetmap.TopicPartition]Tail, error) {
	return describe(ctx, admin, topics).measureTails(ctx, admin)
}

// TailsOf is like [Tails], for topics that [Topics] has just read with the same client.
func TailsOf(ctx context.Context, admin Admin, topics []Topic) (map[offsetmap.TopicPartition]Tail, error) {
	return newMeasuring(topics).measureTails(ctx, admin)
}

func (m *measuring) measureTails(ctx context.Context, admin Admin) (map[offsetmap.TopicPartition]Tail, error) {
	m.list(ctx, "high watermark", admin.ListEndOffsets, func(r *offsetmap.Range, o offsetmap.NextOffset) { r.End = o })
	m.list(ctx, "last stable offset", admin.ListCommittedOffsets, func(r *offsetmap.Range, o offsetmap.NextOffset) { r.Stable = o })
	tails := make(map[offsetmap.TopicPartition]Tail, len(m.ranges))
	for tp, r := range m.ranges {
		tails[tp] = Tail{End: r.End, Stable: r.Stable}
	}
	return tails, m.err()
}

// Listed is the ListOffsets result for one partition.
type Listed struct {
	Offset    offsetmap.NextOffset // none if no record matches
	Timestamp int64                // of that record, in milliseconds; -1 if the response has none
}

// List reads one kind of offset for every partition of the topics, with one listing. The
// argument what names that kind in errors. The map and the error are as for [Ranges], but a
// partition whose offset was not measured is not in the map.
func List(ctx context.Context, admin Admin, what string, list Listing, topics ...string) (map[offsetmap.TopicPartition]Listed, error) {
	m := describe(ctx, admin, topics)
	out := make(map[offsetmap.TopicPartition]Listed, len(m.ranges))
	m.each(ctx, what, list, func(tp offsetmap.TopicPartition, o kadm.ListedOffset) error {
		found := Listed{Timestamp: o.Timestamp}
		if o.Offset >= 0 {
			next, err := offsetmap.Next(o.Offset)
			if err != nil {
				return err
			}
			found.Offset = next
		}
		out[tp] = found
		return nil
	})
	return out, m.err()
}

// measuring collects the results of several listings for the same partitions.
type measuring struct {
	topics  []string
	ranges  map[offsetmap.TopicPartition]offsetmap.Range
	reasons UnmeasuredError
}

// newMeasuring puts every partition that exists into the map: a listing leaves out
// those whose leader did not answer.
func newMeasuring(topics []Topic) *measuring {
	n := 0
	for _, t := range topics {
		n += len(t.Partitions)
	}
	m := &measuring{
		ranges:  make(map[offsetmap.TopicPartition]offsetmap.Range, n),
		reasons: UnmeasuredError{Topics: map[string]error{}, Partitions: map[offsetmap.TopicPartition]error{}},
	}
	for _, t := range topics {
		if t.Err != nil {
			m.reasons.Topics[t.Name] = t.Err
			continue
		}
		m.topics = append(m.topics, t.Name)
		for _, p := range t.Partitions {
			m.ranges[offsetmap.TopicPartition{Topic: t.Name, Partition: p}] = offsetmap.Range{}
		}
	}
	return m
}

// describe reads the partitions of the topics to measure.
func describe(ctx context.Context, admin Admin, names []string) *measuring {
	if len(names) == 0 { // Topics would read all topics
		return newMeasuring(nil)
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	c, err := Topics(ctx, admin, names...)
	topics := make([]Topic, len(names))
	for i, name := range names {
		topics[i] = c.Topics[name]
		topics[i].Name = name
		if err != nil && !errors.Is(err, ErrNoClusterID) {
			topics[i].Err = err
		}
	}
	return newMeasuring(topics)
}

// Listing is a function that requests one kind of offset for every partition of the topics.
type Listing func(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)

func (m *measuring) list(ctx context.Context, kind string, list Listing, set func(*offsetmap.Range, offsetmap.NextOffset)) {
	m.each(ctx, kind, list, func(tp offsetmap.TopicPartition, o kadm.ListedOffset) error {
		next, err := offsetmap.Next(o.Offset)
		if err != nil {
			return fmt.Errorf("the broker answered %d", o.Offset)
		}
		r := m.ranges[tp]
		set(&r, next)
		m.ranges[tp] = r
		return nil
	})
}

// each calls take once for every partition that the listing has an answer for. It repeats
// the listing while a partition fails for a transient reason, such as a leader change.
func (m *measuring) each(ctx context.Context, kind string, list Listing, take func(offsetmap.TopicPartition, kadm.ListedOffset) error) {
	if len(m.topics) == 0 { // kadm would list all topics
		return
	}
	answered := make(map[offsetmap.TopicPartition]bool, len(m.ranges))
	failed := map[offsetmap.TopicPartition]error{}
	repeated := false // the client's metadata was just refreshed, so the first attempt can use it
	retry(ctx, func() (wait time.Duration) {
		listCtx := ctx
		if repeated {
			listCtx = uncached(ctx)
		}
		repeated = true
		listed, err := list(listCtx, m.topics...)
		m.noteTopics(kind, listed)
		reasons, other := shardReasons(err)
		for tp := range m.ranges {
			o, told := listed.Lookup(tp.Topic, tp.Partition)
			switch {
			case answered[tp], !told && m.reasons.Topics[tp.Topic] != nil:
			case told && o.Err == nil:
				answered[tp] = true
				delete(failed, tp)
				if err := take(tp, o); err != nil {
					failed[tp] = err
				}
			case failed[tp] == nil || ctx.Err() == nil: // an earlier error is more useful than the context's
				failed[tp] = cmp.Or(o.Err, reasons[tp], other, errNotAnswered)
				if m.reasons.Partitions[tp] == nil { // otherwise an earlier listing has already retried it without success
					wait = max(wait, listingWait(failed[tp]))
				}
			}
		}
		return wait
	})
	for tp, err := range failed {
		m.fail(tp, fmt.Errorf("%s: %w", kind, err))
	}
}

// noteTopics records a listing's errors of whole topics, and the partitions that were added
// since the metadata was read.
func (m *measuring) noteTopics(kind string, listed kadm.ListedOffsets) {
	listed.Each(func(o kadm.ListedOffset) {
		tp := offsetmap.TopicPartition{Topic: o.Topic, Partition: o.Partition}
		if _, known := m.ranges[tp]; !known && o.Partition >= 0 {
			m.ranges[tp] = offsetmap.Range{}
		} else if o.Partition < 0 && o.Err != nil { // kadm reports a topic's error as partition -1
			m.reasons.Topics[o.Topic] = fmt.Errorf("%s: %w", kind, o.Err)
		}
	})
}

func (m *measuring) fail(tp offsetmap.TopicPartition, err error) {
	if before := m.reasons.Partitions[tp]; before != nil {
		err = fmt.Errorf("%w; %w", before, err)
	}
	m.reasons.Partitions[tp] = err
}

func (m *measuring) err() error {
	if len(m.reasons.Topics) == 0 && len(m.reasons.Partitions) == 0 {
		return nil
	}
	return &m.reasons
}

// shardReasons splits kadm's error for failed brokers into one reason for each partition
// that those brokers lead. Any other kind of error applies to all partitions, and is
// returned as the error.
func shardReasons(err error) (map[offsetmap.TopicPartition]error, error) {
	var shards *kadm.ShardErrors
	if !errors.As(err, &shards) {
		return nil, err
	}
	reasons := map[offsetmap.TopicPartition]error{}
	for _, s := range shards.Errs {
		req, ok := s.Req.(*kmsg.ListOffsetsRequest)
		if !ok {
			continue
		}
		maps.Copy(reasons, reasonsOf(s.Broker.NodeID, req, s.Err))
	}
	return reasons, nil
}

// reasonsOf gives each partition of a failed request the reason for the failure. A negative
// broker id means that the failure is not from a specific broker.
func reasonsOf(broker int32, req *kmsg.ListOffsetsRequest, why error) map[offsetmap.TopicPartition]error {
	if broker >= 0 {
		why = fmt.Errorf("broker %d: %w", broker, why)
	}
	reasons := map[offsetmap.TopicPartition]error{}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			reasons[offsetmap.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = why
		}
	}
	return reasons
}

// Sharder sends a request to each broker that it concerns. *kgo.Client satisfies it.
type Sharder interface {
	RequestSharded(ctx context.Context, req kmsg.Request) []kgo.ResponseShard
}

// Since returns the first offset of each partition whose timestamp is at or after moment, in
// milliseconds. It sends one ListOffsets request to each leader. If there is no such record,
// the offset is unset, whereas kadm would send a second request for the end offset.
//
// A partition that could not be read is not in the map, and the error, an
// [*UnmeasuredError], says why.
func Since(ctx context.Context, client Sharder, moment int64, partitions ...offsetmap.TopicPartition) (map[offsetmap.TopicPartition]Listed, error) {
	if moment >= 0 || len(partitions) == 0 {
		return listAt(ctx, client, moment, kgo.ReadUncommitted(), partitions)
	}
	// Negative values request special offsets, such as the log start or end.
	failed := UnmeasuredError{Partitions: map[offsetmap.TopicPartition]error{}}
	for _, tp := range partitions {
		failed.Partitions[tp] = fmt.Errorf("invalid timestamp %d", moment)
	}
	return map[offsetmap.TopicPartition]Listed{}, &failed
}

// SinceEach is like [Since], with a moment for each partition. No moment may be negative.
func SinceEach(ctx context.Context, client Sharder, moments map[offsetmap.TopicPartition]int64) (map[offsetmap.TopicPartition]Listed, error) {
	return listEach(ctx, client, func(tp offsetmap.TopicPartition) int64 { return moments[tp] }, kgo.ReadUncommitted(), slices.Collect(maps.Keys(moments)))
}

// The timestamps with which ListOffsets requests the log start offset, the end offset, and the
// first offset on the broker's own disk.
const earliest, latest, earliestLocal = -2, -1, -4

// Starts is like [Bounds], but reads only the log start offsets.
func Starts(ctx context.Context, client Sharder, partitions ...offsetmap.TopicPartition) map[offsetmap.TopicPartition]Listed {
	listed, _ := listAt(ctx, client, earliest, kgo.ReadUncommitted(), partitions)
	return listed
}

// Bounds is [Ranges] for a caller that knows the partitions. It needs no Metadata requests, and
// usually takes one round trip. A partition that could not be measured is not in the map, and the
// error, an [*UnmeasuredError], says why.
func Bounds(ctx context.Context, client Sharder, partitions ...offsetmap.TopicPartition) (map[offsetmap.TopicPartition]offsetmap.Range, error) {
	var start, end, stable map[offsetmap.TopicPartition]Listed
	var errs [4]error
	parallel.Do(
		func() { start, errs[0] = listAt(ctx, client, earliest, kgo.ReadUncommitted(), partitions) },
		func() { end, errs[1] = listAt(ctx, client, latest, kgo.ReadUncommitted(), partitions) },
		func() { stable, errs[2] = listAt(ctx, client, latest, kgo.ReadCommitted(), partitions) },
	)
	// A record that was written between the requests looks like an open transaction. Only a last
	// stable offset that was read after the end tells them apart.
	var behind []offsetmap.TopicPartition
	for _, tp := range partitions {
		if s, e := stable[tp].Offset, end[tp].Offset; !s.IsNone() && !e.IsNone() && s.Compare(e) < 0 {
			behind = append(behind, tp)
			delete(stable, tp)
		}
	}
	var later map[offsetmap.TopicPartition]Listed
	later, errs[3] = listAt(ctx, client, latest, kgo.ReadCommitted(), behind)
	maps.Copy(stable, later)

	out := make(map[offsetmap.TopicPartition]offsetmap.Range, len(partitions))
	failed := UnmeasuredError{Partitions: map[offsetmap.TopicPartition]error{}}
	for _, tp := range partitions {
		r := offsetmap.Range{Start: start[tp].Offset, Stable: stable[tp].Offset, End: end[tp].Offset}
		if r.Start.IsNone() || r.Stable.IsNone() || r.End.IsNone() {
			failed.Partitions[tp] = firstReason(tp, errs[:])
			continue
		}
		if r.Stable.Compare(r.End) > 0 {
			r.Stable = r.End
		}
		if r.Start.Compare(r.End) > 0 { // the log was written and emptied between the requests
			r.Start = r.End
		}
		out[tp] = r
	}
	if len(failed.Partitions) > 0 {
		return out, &failed
	}
	return out, nil
}

var errNoOffset = errors.New("the broker returned no offset")

// firstReason returns why the first of several listings has no offset for a partition.
func firstReason(tp offsetmap.TopicPartition, errs []error) error {
	for _, err := range errs {
		if unmeasured, _ := errors.AsType[*UnmeasuredError](err); unmeasured.Reason(tp) != nil {
			return unmeasured.Reason(tp)
		}
	}
	return errNoOffset
}

func listAt(ctx context.Context, client Sharder, moment int64, isolation kgo.IsolationLevel, partitions []offsetmap.TopicPartition) (map[offsetmap.TopicPartition]Listed, error) {
	return listEach(ctx, client, func(offsetmap.TopicPartition) int64 { return moment }, isolation, partitions)
}

func listEach(ctx context.Context, client Sharder, moment func(offsetmap.TopicPartition) int64, isolation kgo.IsolationLevel, partitions []offsetmap.TopicPartition) (map[offsetmap.TopicPartition]Listed, error) {
	failed := UnmeasuredError{Partitions: map[offsetmap.TopicPartition]error{}}
	out := make(map[offsetmap.TopicPartition]Listed, len(partitions))
	if len(partitions) > 0 {
		retry(ctx, func() (wait time.Duration) {
			reasons := map[offsetmap.TopicPartition]error{}
			for _, shard := range client.RequestSharded(ctx, sinceRequest(moment, isolation, partitions)) {
				takeSince(shard, out, reasons)
			}
			var left []offsetmap.TopicPartition
			for _, tp := range partitions {
				if _, told := out[tp]; told {
					delete(failed.Partitions, tp)
					continue
				}
				failed.Partitions[tp] = cmp.Or(reasons[tp], errNotAnswered)
				left, wait = append(left, tp), max(wait, listingWait(failed.Partitions[tp]), patientWait(ctx, failed.Partitions[tp]))
			}
			partitions = left
			return wait
		})
	}
	if len(failed.Partitions) > 0 {
		return out, &failed
	}
	return out, nil
}

func sinceRequest(moment func(offsetmap.TopicPartition) int64, isolation kgo.IsolationLevel, partitions []offsetmap.TopicPartition) *kmsg.ListOffsetsRequest {
	req := kmsg.NewPtrListOffsetsRequest()
	if isolation == kgo.ReadCommitted() {
		req.IsolationLevel = 1
	}
	at := map[string]int{}
	for _, tp := range partitions {
		i, there := at[tp.Topic]
		if !there {
			i = len(req.Topics)
			at[tp.Topic] = i
			topic := kmsg.NewListOffsetsRequestTopic()
			topic.Topic = tp.Topic
			req.Topics = append(req.Topics, topic)
		}
		part := kmsg.NewListOffsetsRequestTopicPartition()
		part.Partition, part.Timestamp = tp.Partition, moment(tp)
		req.Topics[i].Partitions = append(req.Topics[i].Partitions, part)
	}
	return req
}

// takeSince records one broker's response, or its error.
func takeSince(shard kgo.ResponseShard, out map[offsetmap.TopicPartition]Listed, failed map[offsetmap.TopicPartition]error) {
	if shard.Err != nil {
		req, _ := shard.Req.(*kmsg.ListOffsetsRequest)
		maps.Copy(failed, reasonsOf(shard.Meta.NodeID, req, shard.Err))
		return
	}
	resp, _ := shard.Resp.(*kmsg.ListOffsetsResponse)
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			tp := offsetmap.TopicPartition{Topic: t.Topic, Partition: p.Partition}
			listed := Listed{Timestamp: p.Timestamp}
			err := kerr.ErrorForCode(p.ErrorCode)
			if err == nil && p.Offset >= 0 {
				listed.Offset, err = offsetmap.Next(p.Offset)
			}
			if err != nil {
				failed[tp] = err
				continue
			}
			out[tp] = listed
		}
	}
}

// FirstSince is like [Since], for one partition.
func FirstSince(ctx context.Context, client Sharder, tp offsetmap.TopicPartition, moment int64) (offsetmap.NextOffset, error) {
	listed, err := Since(ctx, client, moment, tp)
	if err != nil {
		return offsetmap.NextOffset{}, fmt.Errorf("list offsets: %w", err)
	}
	return listed[tp].Offset, nil
}

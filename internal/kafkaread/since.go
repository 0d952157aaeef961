package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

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

package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Ages maps a timestamp in milliseconds to the first record at or after it in each
// source partition. Brokers answer from their time index (ListOffsets), so no records are
// fetched.
type Ages map[int64]FirstRecords

// FirstRecords holds each partition's first record at or after one timestamp.
type FirstRecords struct {
	ByTopic map[string][]kafkaread.Listed // by partition; there may be many, and several moments
	errs    map[offsetmap.TopicPartition]error
}

// Of returns a partition's first record, or its end offset if no record is recent enough.
func (f FirstRecords) Of(tp offsetmap.TopicPartition) (kafkaread.Listed, error) {
	if all := f.ByTopic[tp.Topic]; int(tp.Partition) < len(all) && !all[tp.Partition].Offset.IsNone() {
		return all[tp.Partition], nil
	}
	return kafkaread.Listed{}, cmp.Or(f.errs[tp], errNoAge)
}

// Queries groups the topics by the timestamp to look up, so that each timestamp needs only one
// listing.
type Queries map[int64]map[string]bool

// Add asks for the first record of a topic at or after a timestamp.
func (m Queries) Add(at int64, topic string) {
	if m[at] == nil {
		m[at] = map[string]bool{}
	}
	m[at][topic] = true
}

// AddBefore is like Add, for the timestamp that [Before] returns. It reports whether there is one.
func (m Queries) AddBefore(at time.Time, ms int64, topic string) bool {
	moment, ends := Before(at, ms)
	if ends {
		m.Add(moment, topic)
	}
	return ends
}

// Before returns the timestamp ms milliseconds before at, or false if ms means no limit.
// Brokers express no limit as a negative number, or as one that reaches back before 1970. A
// negative timestamp has a special meaning in ListOffsets.
func Before(at time.Time, ms int64) (int64, bool) {
	moment := at.UnixMilli() - ms
	return moment, ms >= 0 && moment > 0
}

// After is like [Before], for a timestamp after at.
func After(at time.Time, ms int64) (int64, bool) {
	now := at.UnixMilli()
	if ms < 0 || ms > math.MaxInt64-now {
		return 0, false
	}
	return now + ms, true
}

// AgeReader looks up timestamps on the source. If it cannot, Err says why.
type AgeReader struct {
	Client *kgo.Client
	Ranges map[offsetmap.TopicPartition]offsetmap.Range
	Err    error
}

// Close closes the client.
func (r *AgeReader) Close() {
	if r.Client != nil {
		r.Client.Close()
	}
}

// Read looks up the timestamps. A partition that cannot be read gets an error of its own.
func (r *AgeReader) Read(ctx context.Context, wanted Queries) Ages {
	ages := Ages{}
	for moment, topics := range wanted {
		var partitions []offsetmap.TopicPartition
		for tp := range r.Ranges {
			if topics[tp.Topic] {
				partitions = append(partitions, tp)
			}
		}
		ages[moment] = r.since(ctx, moment, partitions)
	}
	return ages
}

// since lists the first record at or after the timestamp. If there is none, it uses the
// measured end offset.
func (r *AgeReader) since(ctx context.Context, moment int64, partitions []offsetmap.TopicPartition) FirstRecords {
	what := "first record since " + time.UnixMilli(moment).UTC().Format(time.RFC3339)
	failed := map[offsetmap.TopicPartition]error{}
	var listed kafkaread.Offsets
	var unmeasured *kafkaread.UnmeasuredError
	if r.Err == nil {
		// A search that finds nothing costs further requests, so an empty log is not searched.
		isEmpty := func(tp offsetmap.TopicPartition) bool { return r.Ranges[tp].Empty() }
		var err error
		listed, err = kafkaread.Since(ctx, r.Client, moment, collect.Without(partitions, isEmpty)...)
		errors.As(err, &unmeasured) // its only error
		for _, tp := range partitions {
			if isEmpty(tp) {
				listed[tp] = kafkaread.Listed{Timestamp: -1}
			}
		}
	}
	for _, tp := range partitions {
		if one, ok := listed[tp]; ok && one.Offset.IsNone() {
			one.Offset = r.Ranges[tp].End
			listed[tp] = one
		}
		if reason := cmp.Or(r.Err, unmeasured.Reason(tp)); reason != nil {
			failed[tp] = fmt.Errorf("%s: %w", what, reason)
		}
	}
	return FirstRecords{byPartition(listed), failed}
}

var errNoAge = errors.New("the age of the partition's records was not measured")

// Older returns the first offset whose timestamp is at or after moment, and whether any offset
// from c onward precedes it. Timestamps need not increase with offsets, so later records may
// be older too. Transaction markers also have timestamps.
func (a Ages) Older(tp offsetmap.TopicPartition, c offsetmap.NextOffset, moment int64) (until offsetmap.NextOffset, found bool, err error) {
	listed, err := a[moment].Of(tp)
	return listed.Offset, err == nil && listed.Offset.Compare(c) > 0, err
}

func byPartition(listed map[offsetmap.TopicPartition]kafkaread.Listed) map[string][]kafkaread.Listed {
	out := map[string][]kafkaread.Listed{}
	for tp, one := range listed {
		all := out[tp.Topic]
		if missing := int(tp.Partition) + 1 - len(all); missing > 0 {
			all = append(all, make([]kafkaread.Listed, missing)...)
		}
		all[tp.Partition] = one
		out[tp.Topic] = all
	}
	return out
}

package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Since returns the first offset of each partition whose timestamp is at or after moment, in
// milliseconds. If there is no such record, the offset is unset.
//
// A partition that could not be read is not in the map, and the error, an
// [*UnmeasuredError], says why.
func Since(ctx context.Context, client Sharder, moment int64, partitions ...offsetmap.TopicPartition) (Offsets, error) {
	if moment >= 0 {
		return query{timestamp: moment}.search(ctx, client, partitions...)
	}
	// Negative values request special offsets, such as the log start or end.
	failed := UnmeasuredError{Partitions: reasons{}}
	for _, tp := range partitions {
		failed.Partitions[tp] = fmt.Errorf("invalid timestamp %d", moment)
	}
	return Offsets{}, failed.orNil()
}

// SinceEach is like [Since], with a moment for each partition. No moment may be negative.
func SinceEach(ctx context.Context, client Sharder, moments map[offsetmap.TopicPartition]int64) (Offsets, error) {
	return query{timestamps: moments}.search(ctx, client, collect.KeysInOrder(moments)...)
}

// FirstSince is like [Since], for one partition. It returns otherwise if there is no such record, and with an error.
func FirstSince(ctx context.Context, client Sharder, tp offsetmap.TopicPartition, moment, otherwise int64) (int64, error) {
	listed, err := Since(ctx, client, moment, tp)
	if err != nil {
		return otherwise, fmt.Errorf("list offsets: %w", err)
	}
	if first, found := listed[tp].Offset.Value(); found {
		return first, nil
	}
	return otherwise, nil
}

// search sends a search by time, and checks each answer that there is no such record. A broker searches only the
// first segment whose largest timestamp is late enough, and a segment that compaction has emptied reports its
// file time instead. The broker then finds nothing, although later segments have such records.
func (q query) search(ctx context.Context, client Sharder, partitions ...offsetmap.TopicPartition) (Offsets, error) {
	found, err := q.send(ctx, client, partitions...)
	var empty []offsetmap.TopicPartition
	for _, tp := range partitions {
		if listed, answered := found[tp]; answered && listed.Offset.IsNone() {
			empty = append(empty, tp)
		}
	}
	// A broker before 3.0 does not know this request, and answers with its first record or not at all.
	newestOf, _ := query{timestamp: newest}.send(ctx, client, empty...)
	var missed []offsetmap.TopicPartition
	for _, tp := range empty {
		if last := newestOf[tp]; !last.Offset.IsNone() && last.Timestamp >= q.momentOf(tp) {
			missed = append(missed, tp)
		}
	}
	if len(missed) == 0 {
		return found, err
	}

	// The record may have been written between the two requests.
	again, _ := q.send(ctx, client, missed...)
	failed, _ := errors.AsType[*UnmeasuredError](err)
	failed = cmp.Or(failed, &UnmeasuredError{Partitions: reasons{}})
	var mu sync.Mutex
	parallel.Each(len(missed), scansAtOnce, func(i int) {
		tp, first := missed[i], again[missed[i]]
		var err error
		if first.Offset.IsNone() {
			first, err = scanSince(ctx, client, tp, q.momentOf(tp), newestOf[tp])
		}
		mu.Lock()
		defer mu.Unlock()
		found[tp] = first
		if err != nil {
			delete(found, tp)
			failed.Partitions[tp] = fmt.Errorf("the broker's search by time has missed records, and reading them failed: %w", err)
		}
	})
	return found, failed.orNil()
}

func (q query) momentOf(tp offsetmap.TopicPartition) int64 {
	return cmp.Or(q.timestamp, q.timestamps[tp])
}

const (
	scansAtOnce = 8
	// mostScanned limits the bytes that are read of one partition. An emptied segment is usually the first of
	// its log, and the record follows it closely.
	mostScanned = 256 << 20
)

// scanSince reads a log from its start up to the first record at or after a moment. last is such a record.
func scanSince(ctx context.Context, client Sharder, tp offsetmap.TopicPartition, moment int64, last Listed) (Listed, error) {
	reader, canFetch := client.(*kgo.Client)
	from, hasStart := Starts(ctx, client, tp)[tp].Offset.Value()
	if !canFetch || !hasStart {
		return Listed{}, errNoOffset
	}
	to, _ := last.Offset.Value()
	first, scanned := last, 0
	how := Reading{
		Compacted: true, Bytes: 1 << 20,
		Fetched: func(bytes int) { scanned += bytes },
		Ahead: func() error {
			if scanned > mostScanned {
				return fmt.Errorf("the first %d MiB are older", mostScanned>>20)
			}
			return nil
		},
	}
	_, err := NewFetcher(reader).Read(ctx, tp, from, to, how, func(r *kgo.Record) bool {
		if r.Timestamp.UnixMilli() < moment {
			return true
		}
		first = listedAt(r.Offset, r.Timestamp.UnixMilli())
		return false
	})
	return first, err
}

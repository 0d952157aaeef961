package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Since returns the first offset of each partition whose timestamp is at or after moment, in
// milliseconds. If there is no such record, the offset is unset.
//
// A partition that could not be read is not in the map, and the error, an
// [*UnmeasuredError], says why.
func Since(ctx context.Context, client *kgo.Client, moment int64, partitions ...offsetmap.TopicPartition) (Offsets, error) {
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
func SinceEach(ctx context.Context, client *kgo.Client, moments map[offsetmap.TopicPartition]int64) (Offsets, error) {
	return query{timestamps: moments}.search(ctx, client, collect.KeysInOrder(moments)...)
}

// FirstSince is like [Since], for one partition. It returns otherwise if there is no such record, and with an error.
func FirstSince(ctx context.Context, client *kgo.Client, tp offsetmap.TopicPartition, moment, otherwise int64) (int64, error) {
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
// first segment whose largest timestamp is late enough. It finds nothing if compaction or a purge has removed that
// segment's records, although later segments have such records.
func (q query) search(ctx context.Context, client *kgo.Client, partitions ...offsetmap.TopicPartition) (Offsets, error) {
	found, err := q.send(ctx, client, partitions...)
	var empty []offsetmap.TopicPartition
	for _, tp := range partitions {
		if listed, answered := found[tp]; answered && listed.Offset.IsNone() {
			empty = append(empty, tp)
		}
	}
	newestOf, newestErr := query{timestamp: newest}.send(ctx, client, empty...)
	doubtful := collect.Without(empty, func(tp offsetmap.TopicPartition) bool {
		last := newestOf[tp]
		return !last.Offset.IsNone() && last.Timestamp < q.momentOf(tp)
	})
	if len(doubtful) == 0 {
		return found, err
	}

	// The record may have been written after the search.
	var again Offsets
	var ranges map[offsetmap.TopicPartition]offsetmap.Range
	var rangesErr error
	parallel.Do(
		func() { again, _ = q.send(ctx, client, doubtful...) },
		func() { ranges, rangesErr = Bounds(ctx, client, doubtful...) },
	)
	failed, _ := errors.AsType[*UnmeasuredError](err)
	failed = cmp.Or(failed, &UnmeasuredError{Partitions: reasons{}})
	fetcher := NewFetcher(client)
	var mu sync.Mutex
	parallel.Each(len(doubtful), scansAtOnce, func(i int) {
		tp := doubtful[i]
		first, err := again[tp], WhyUnmeasured(rangesErr, tp)
		if !first.Offset.IsNone() {
			err = nil
		} else if err == nil {
			first, err = timeScan{
				fetcher: fetcher, tp: tp, moment: q.momentOf(tp), mayBeEmptied: newestOf[tp].Offset.IsNone(),
				isOldBroker: errors.Is(WhyUnmeasured(newestErr, tp), kerr.UnsupportedVersion),
			}.first(ctx, ranges[tp])
		}
		mu.Lock()
		defer mu.Unlock()
		found[tp] = first
		if err != nil {
			delete(found, tp)
			failed.Partitions[tp] = fmt.Errorf("the broker's search by time may have missed records, and reading them failed: %w", err)
		}
	})
	return found, failed.orNil()
}

func (q query) momentOf(tp offsetmap.TopicPartition) int64 {
	return cmp.Or(q.timestamp, q.timestamps[tp])
}

const (
	scansAtOnce = 64
	// mostScanned limits the bytes that are read of one partition. An emptied segment is usually the first of
	// its log, and the record follows it closely.
	mostScanned = 256 << 20
	// lastOffsets is how much of a log's end stands in for its largest timestamp.
	lastOffsets = 16
)

// A timeScan reads a log for its first record at or after a moment.
type timeScan struct {
	fetcher *Fetcher
	tp      offsetmap.TopicPartition
	moment  int64
	// mayBeEmptied says that the broker has named no record at all, so that offsets without a batch can count as empty.
	mayBeEmptied bool
	isOldBroker  bool
}

// first reads the log from its start. A broker before Kafka 3.0 cannot tell the largest timestamp, so every idle
// log would be read whole. There, a log is read only if it ends with such a record.
func (s timeScan) first(ctx context.Context, log offsetmap.Range) (Listed, error) {
	start, _ := log.Start.Value()
	end, _ := log.End.Value()
	if s.isOldBroker {
		last, err := s.firstIn(ctx, max(start, end-lastOffsets), end)
		if err != nil || last.Offset.IsNone() {
			return last, err
		}
	}
	return s.firstIn(ctx, start, end)
}

// firstIn reads the offsets from..to-1.
func (s timeScan) firstIn(ctx context.Context, from, to int64) (Listed, error) {
	first, scanned := Listed{Timestamp: -1}, 0
	how := Reading{
		Compacted: s.mayBeEmptied, Bytes: 64 << 10,
		Fetched: func(bytes int) { scanned += bytes },
		Ahead: func() error {
			if scanned > mostScanned {
				return fmt.Errorf("the first %d MiB are older", mostScanned>>20)
			}
			return nil
		},
	}
	_, err := s.fetcher.Scan(ctx, s.tp, from, to, how, func(r *Record) bool {
		if r.Timestamp < s.moment {
			return true
		}
		first = listedAt(r.Offset, r.Timestamp)
		return false
	})
	return first, err
}

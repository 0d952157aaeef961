package kafkaread

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ErrNoBatch says that the broker returned no batch at an offset below the end of a read.
var ErrNoBatch = errors.New("the broker returned no batch")

// emptyAnswers is how many empty answers show that compaction has removed the last batches of a
// log. A single one may only mean that the broker could not serve them at that moment.
const emptyAnswers = 3

// TimeFor returns the default time limit for reading around one offset in each of the given
// number of partitions. The limit is 200 ms for each partition, with the argument "least" as
// its minimum.
func TimeFor(partitions int, least time.Duration) time.Duration {
	return max(least, time.Duration(partitions)*200*time.Millisecond)
}

// Reading configures [Fetcher.Read]. The functions may be nil.
type Reading struct {
	Isolation kgo.IsolationLevel
	// Compacted says that the last offsets of the log may have no batch.
	Compacted bool
	// Bytes is the size limit of one fetch. A fetch still returns at least one batch.
	Bytes int32
	// Ahead is called before each fetch. Its error ends the read.
	Ahead func() error
	// Fetched is told the size of each response.
	Fetched func(bytes int)
	// Skipped is told the offset of each transaction marker and aborted record that the read
	// passes. Any other offset without a record was removed by compaction.
	Skipped func(offset int64)
}

// Read passes the readable records at offsets from..to-1 to the function "each", in order,
// until that function returns false. It returns the offset up to which everything was read, and
// the error that ended the read early, if any.
func (f *Fetcher) Read(ctx context.Context, tp offsetmap.TopicPartition, from, to int64, r Reading, each func(*kgo.Record) bool) (int64, error) {
	return f.read(ctx, tp, from, to, r, func(from int64, got *kmsg.FetchResponseTopicPartition) (int64, bool, error) {
		readable, stored, next, err := r.decode(tp, from, got, f.decompressor)
		if err != nil {
			return from, true, err
		}
		for _, record := range stored {
			switch {
			case record.Offset >= to:
				return to, true, nil
			case len(readable) == 0 || readable[0].Offset != record.Offset:
				r.Skipped(record.Offset)
			case !each(readable[0]):
				return record.Offset + 1, true, nil
			default:
				readable = readable[1:]
			}
		}
		return next, false, nil
	})
}

// Scan is a faster [Fetcher.Read] whose records are valid only during the call of each. It does
// not call Skipped.
func (f *Fetcher) Scan(ctx context.Context, tp offsetmap.TopicPartition, from, to int64, r Reading, each func(*Record) bool) (int64, error) {
	return f.read(ctx, tp, from, to, r, func(from int64, got *kmsg.FetchResponseTopicPartition) (next int64, over bool, err error) {
		d, _ := f.decoders.Get().(*decoder)
		defer f.decoders.Put(d)
		_, err = d.decode(got, r.Isolation, &position{next: from}, math.MaxInt, func(p *Piece) bool {
			for i := range p.Records {
				if record := &p.Records[i]; record.Offset >= to || !each(record) {
					next, over = min(record.Offset+1, to), true
					return false
				}
			}
			next = p.Next
			return true
		})
		return next, over, err
	})
}

// read passes each response to take, which returns how far it has read and whether that is enough.
func (f *Fetcher) read(ctx context.Context, tp offsetmap.TopicPartition, from, to int64, r Reading, take func(from int64, got *kmsg.FetchResponseTopicPartition) (next int64, over bool, err error)) (int64, error) {
	// An empty response ends a read only if compaction can have removed the last batches and
	// the broker has the whole range. Otherwise a new leader is still catching up, or tiered
	// storage was slow.
	empty := 0
	check := func(got *kmsg.FetchResponseTopicPartition) error {
		if len(got.RecordBatches) > 0 {
			empty = 0
			return nil
		}
		if r.Compacted && readableEnd(got, r.Isolation) >= to {
			empty++
			if empty >= emptyAnswers {
				return nil
			}
		}
		return fmt.Errorf("%w below offset %d", ErrNoBatch, to)
	}
	for from < to {
		if r.Ahead != nil {
			if err := r.Ahead(); err != nil {
				return from, err
			}
		}
		got, err := f.fetch(ctx, tp, from, r.Bytes, r.Isolation, check)
		if err != nil {
			return from, fmt.Errorf("%s from offset %d: %w", tp, from, err)
		}
		if r.Fetched != nil {
			r.Fetched(len(got.RecordBatches))
		}
		if len(got.RecordBatches) == 0 {
			return to, nil
		}
		got.RecordBatches = batchesBelow(got.RecordBatches, to)
		next, over, err := take(from, got)
		if err != nil {
			return min(next, to), fmt.Errorf("%s from offset %d: %w", tp, from, err)
		}
		if over {
			return next, nil
		}
		if next <= from {
			return from, fmt.Errorf("%s from offset %d: %w below offset %d", tp, from, ErrNoBatch, to)
		}
		from = next
	}
	return to, nil
}

// decode returns the readable records of a response and the offset to fetch next. Stored
// holds the same records, and also markers and aborted records if Skipped is set.
func (r Reading) decode(tp offsetmap.TopicPartition, from int64, got *kmsg.FetchResponseTopicPartition, with kgo.Decompressor) (readable, stored []*kgo.Record, next int64, err error) {
	opts := kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: r.Isolation, Topic: tp.Topic, Partition: tp.Partition}
	shown, next := kgo.ProcessFetchPartition(opts, got, with, nil)
	if shown.Err != nil || r.Skipped == nil || int64(len(shown.Records)) == next-from {
		return shown.Records, shown.Records, next, shown.Err
	}
	opts.KeepControlRecords, opts.IsolationLevel = true, kgo.ReadUncommitted()
	all, _ := kgo.ProcessFetchPartition(opts, got, with, nil)
	return shown.Records, all.Records, next, all.Err
}

func readableEnd(p *kmsg.FetchResponseTopicPartition, isolation kgo.IsolationLevel) int64 {
	if isolation == kgo.ReadCommitted() {
		return p.LastStableOffset
	}
	return p.HighWatermark
}

package assess

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// maxRecords and maxBytes limit one sample of one topic.
	maxRecords = 100_000
	maxBytes   = 256 << 20
	readers    = 16
)

var errTooLarge = errors.New("the sample has reached its size limit")

// A record is the hashes of a Kafka record. The hash of a null key, a null value or no headers
// is zero.
type record struct {
	partition         int32
	offset, timestamp int64
	// value is the same for values that are equal as JSON. bytes is not.
	value, bytes, key, headers uint64

	transactional, aborted bool
}

// A span is the offsets from..to-1 of a partition.
type span struct {
	partition int32
	from, to  int64
}

// A sample holds records in the order of the spans that were read.
type sample struct {
	records []record
	// partial means that records of the requested range may be missing: the range was too
	// large, or compaction or retention has deleted some.
	partial bool
	sizes   *sizes
}

// bounds are the log start, last stable offset and end of a partition.
type bounds struct{ start, stable, end int64 }

// A cluster reads samples from the source or the target.
type cluster struct {
	kafkaread.Cluster
	side    string
	client  *kgo.Client
	admin   *kadm.Client
	fetcher *kafkaread.Fetcher
	hash    proof.Hasher
}

// connect lists a cluster's topics. The caller closes the client.
func connect(ctx context.Context, side string, opts []kgo.Opt, hash proof.Hasher) (*cluster, error) {
	client, err := kgo.NewClient(opts...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", side, err)
	}
	c := &cluster{side: side, client: client, admin: kadm.NewClient(client), fetcher: kafkaread.NewFetcher(client), hash: hash}
	if c.Cluster, err = kafkaread.Topics(ctx, c.admin); err != nil {
		client.Close()
		return nil, fmt.Errorf("%s: %w", side, err)
	}
	return c, nil
}

// A window is a topic's bounds, and the offsets at which the records since some time begin.
// Both are indexed by partition.
type window struct {
	bounds []bounds
	since  []int64
}

func (c *cluster) bounds(ctx context.Context, topic string) ([]bounds, error) {
	ranges, err := kafkaread.Ranges(ctx, c.admin, topic)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.side, err)
	}
	all := make([]bounds, len(ranges))
	for p := range all {
		r := ranges[offsetmap.TopicPartition{Topic: topic, Partition: int32(p)}]
		all[p].start, _ = r.Start.Value()
		all[p].stable, _ = r.Stable.Value()
		all[p].end, _ = r.End.Value()
	}
	return all, nil
}

// window measures a topic. No record before since[p] has a timestamp at or after moment.
func (c *cluster) window(ctx context.Context, topic string, moment int64) (window, error) {
	all, err := c.bounds(ctx, topic)
	if err != nil {
		return window{}, err
	}
	partitions := make([]offsetmap.TopicPartition, len(all))
	for p := range all {
		partitions[p] = offsetmap.TopicPartition{Topic: topic, Partition: int32(p)}
	}
	listed, err := kafkaread.Since(ctx, c.client, max(moment, 0), partitions...)
	if err != nil {
		return window{}, fmt.Errorf("%s: %w", c.side, err)
	}
	w := window{bounds: all, since: make([]int64, len(all))}
	for p, tp := range partitions {
		w.since[p] = all[p].end
		if first, ok := listed[tp].Offset.Value(); ok {
			w.since[p] = min(first, all[p].end)
		}
	}
	return w, nil
}

// limited shortens the spans to about limit records in all. A long span keeps both of its ends.
func limited(spans []span, limit int64) (kept []span, cut bool) {
	spans = slices.DeleteFunc(slices.Clone(spans), func(s span) bool { return s.from >= s.to })
	var total int64
	for _, s := range spans {
		total += s.to - s.from
	}
	if total <= limit {
		return spans, false
	}
	half := max(limit/int64(len(spans))/2, 1)
	for _, s := range spans {
		if s.to-s.from <= 2*half {
			kept = append(kept, s)
		} else {
			kept = append(kept, span{s.partition, s.from, s.from + half}, span{s.partition, s.to - half, s.to})
		}
	}
	return kept, true
}

// read reads the spans, including aborted records and those of open transactions.
func (c *cluster) read(ctx context.Context, topic string, spans []span) (sample, error) {
	spans, cut := limited(spans, maxRecords)
	parts := make([][]record, len(spans))
	var fetched atomic.Int64
	var incomplete atomic.Bool
	var measured sizes
	err := parallel.Try(ctx, len(spans), readers, func(ctx context.Context, i int) error {
		s := spans[i]
		unseen := s.to - s.from
		reading := readingOf(s, kgo.ReadUncommitted(), func(int64) { unseen-- })
		reading.Fetched = func(n int) { fetched.Add(int64(n)) }
		reading.Ahead = func() error {
			if fetched.Load() > maxBytes {
				return errTooLarge
			}
			return nil
		}
		_, err := c.fetcher.Read(ctx, offsetmap.TopicPartition{Topic: topic, Partition: s.partition}, s.from, s.to, reading, func(r *kgo.Record) bool {
			parts[i] = append(parts[i], c.hashed(r))
			measured.add(r)
			unseen--
			return true
		})
		if unseen > 0 {
			incomplete.Store(true)
		}
		if errors.Is(err, errTooLarge) {
			return nil
		}
		return err
	})
	if err != nil {
		return sample{}, fmt.Errorf("%s: %w", c.side, err)
	}
	return sample{records: slices.Concat(parts...), partial: cut || incomplete.Load(), sizes: &measured}, nil
}

func readingOf(s span, isolation kgo.IsolationLevel, skipped func(int64)) kafkaread.Reading {
	const usualRecord, least, most = 1 << 10, 16 << 10, 1 << 20
	size := int32(min(max((s.to-s.from)*usualRecord, least), most))
	return kafkaread.Reading{Isolation: isolation, Bytes: size, Skipped: skipped}
}

// markAborted marks the records of aborted transactions. The records are sorted.
func (c *cluster) markAborted(ctx context.Context, topic string, records []record, all []bounds) error {
	var runs [][]record
	for from, to := 0, 1; to <= len(records); to++ {
		// A gap that is too wide for transaction markers is where a span was shortened.
		if to == len(records) || records[to].partition != records[from].partition || records[to].offset > records[to-1].offset+100 {
			if slices.ContainsFunc(records[from:to], func(r record) bool { return r.transactional }) {
				runs = append(runs, records[from:to])
			}
			from = to
		}
	}
	return parallel.Try(ctx, len(runs), readers, func(ctx context.Context, i int) error {
		run, skipped := runs[i], map[int64]bool{}
		s := span{run[0].partition, run[0].offset, min(run[len(run)-1].offset+1, all[run[0].partition].stable)}
		reading := readingOf(s, kgo.ReadCommitted(), func(offset int64) { skipped[offset] = true })
		if _, err := c.fetcher.Read(ctx, offsetmap.TopicPartition{Topic: topic, Partition: s.partition}, s.from, s.to, reading, func(*kgo.Record) bool { return true }); err != nil {
			return fmt.Errorf("%s: %w", c.side, err)
		}
		for j := range run {
			run[j].aborted = skipped[run[j].offset]
		}
		return nil
	})
}

func (c *cluster) hashed(r *kgo.Record) record {
	out := record{
		partition: r.Partition, offset: r.Offset, timestamp: r.Timestamp.UnixMilli(),
		bytes: c.hash.Bytes(r.Value), key: c.hash.Bytes(r.Key), transactional: r.Attrs.IsTransactional(),
	}
	var isJSON bool
	out.value, isJSON = c.hash.JSON(r.Value)
	if !isJSON {
		out.value = out.bytes
	}
	for i := range r.Headers { // a sum, because Flink SQL keeps headers in a map
		out.headers += c.hash.Headers(r.Headers[i : i+1])
	}
	return out
}

// spread returns at most n evenly spaced elements.
func spread[T any](all []T, n int) []T {
	if len(all) <= n {
		return all
	}
	some := make([]T, n)
	for i := range some {
		some[i] = all[i*len(all)/n]
	}
	return some
}

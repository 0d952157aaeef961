package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Span is an offset range of one partition. To is exclusive.
type Span struct {
	offsetmap.TopicPartition
	From, To offsetmap.NextOffset
}

// Counted is the result of counting one span.
type Counted struct {
	// Records counts the records that are visible at the isolation level.
	Records int64
	// Rest counts the offsets at the end of the span that were not read, and Err
	// says why. Each of these offsets may hold a record.
	Rest int64
	Err  error
}

// ReadLimits bounds what [Count] and [Delivered] read.
type ReadLimits struct {
	// Records and Bytes are the limits for each span or partition, on both sides together. Zero is 1,000,000 and 256 MiB.
	Records, Bytes int64
	// Within is the total time limit. Zero is 200 ms for each span or partition, and at
	// least one minute for Count and five minutes for Delivered.
	Within time.Duration
}

// Count counts the readable records of spans by reading them. Subtracting offsets would
// overcount, because transaction markers, aborted records and records removed by compaction
// also use offsets. Offsets below the log start are not counted. An error means that
// nothing could be read.
func Count(ctx context.Context, c Cluster, spans []Span, limits ReadLimits) ([]Counted, error) {
	bounded, cancel := context.WithTimeout(ctx, cmp.Or(limits.Within, kafkaread.TimeFor(len(spans), time.Minute)))
	defer cancel()
	var names []string
	for _, s := range spans {
		names = append(names, s.Topic)
	}
	source, err := c.open(bounded, sourceSide, names, nil)
	if err != nil {
		return nil, err
	}
	defer source.close()
	if err := source.prepare(bounded); err != nil {
		return nil, err
	}
	out := make([]Counted, len(spans))
	parallel.Each(len(spans), budgetConcurrency, func(i int) {
		out[i] = source.count(bounded, spans[i], limits.budget())
	})
	return out, ctx.Err()
}

func (c *clusterReader) count(ctx context.Context, s Span, b budget) Counted {
	from, to := offsetOf(s.From), offsetOf(s.To)
	if min(from, to) < 0 {
		return Counted{Err: errors.New("the partition's log start or end offset is not known")}
	}
	reading := b.reading(ctx, c)
	reading.Compacted = c.Topics[s.Topic].Compacted
	at, err := c.fetcher.Scan(ctx, s.TopicPartition, max(from, c.bounds(s.TopicPartition).start), to, reading, func(*kafkaread.Record) bool {
		b.records++
		return b.records < b.maxRecords
	})
	if err == nil && at < to {
		err = b.exceeded()
	}
	return Counted{Records: b.records, Rest: max(0, to-at), Err: err}
}

// budgetConcurrency bounds the partitions that Count and Delivered read at once.
const budgetConcurrency = 8

// prepare measures the logs and looks up their leaders, for reads of single partitions.
func (c *clusterReader) prepare(ctx context.Context) error {
	err := c.measure(ctx)
	if err == nil {
		c.fetcher.Prepare(ctx, c.names...)
	}
	return err
}

// budget bounds what is read of one partition. The reader counts the records.
type budget struct{ maxRecords, maxBytes, records, bytes int64 }

// budget replaces a limit of zero by its default.
func (l ReadLimits) budget() budget {
	return budget{maxRecords: cmp.Or(l.Records, 1_000_000), maxBytes: cmp.Or(l.Bytes, 256<<20)}
}

func (b *budget) exceeded() error {
	if b.records < b.maxRecords && b.bytes < b.maxBytes {
		return nil
	}
	return fmt.Errorf("the read limit for the partition was reached: %s, %s", english.Count(b.records, "record"), english.Count(b.bytes, "byte"))
}

// reading returns the settings of a read that ends once the budget is spent.
func (b *budget) reading(ctx context.Context, c *clusterReader) kafkaread.Reading {
	return kafkaread.Reading{
		Isolation: kafkaread.Level(c.Isolation), Bytes: searchBytes,
		Ahead:   func() error { return cmp.Or(b.exceeded(), ctx.Err()) },
		Fetched: func(bytes int) { b.bytes += int64(bytes) },
	}
}

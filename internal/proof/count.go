package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Span is an offset range of one partition. To is exclusive.
type Span struct {
	offsetmap.TopicPartition
	From, To offsetmap.NextOffset
}

// Counted is the result of counting one span.
type Counted struct {
	Span
	// Records counts the records that are visible at the isolation level.
	Records int64
	// Rest counts the offsets at the end of the span that were not read, and Reason
	// says why. Each of these offsets may hold a record.
	Rest   int64
	Reason string
}

// CountBounds bounds what Count reads.
type CountBounds struct {
	// Records and Bytes are the limits for each span. Zero is 1,000,000 and 256 MiB.
	Records, Bytes int64
	// Within is the total time limit. Zero is 200 ms for each span, and at least one minute.
	Within time.Duration
}

// Count counts the readable records of spans by reading them. Subtracting offsets would
// overcount, because transaction markers, aborted records and records removed by compaction
// also use offsets. Offsets below the log start are not counted. An error means that
// nothing could be read.
func Count(ctx context.Context, c Cluster, spans []Span, bounds CountBounds) ([]Counted, error) {
	bounds.Records, bounds.Bytes, bounds.Within = cmp.Or(bounds.Records, deliveredRecords), cmp.Or(bounds.Bytes, deliveredBytes), cmp.Or(bounds.Within, kafkaread.TimeFor(len(spans), time.Minute))
	reading, cancel := context.WithTimeout(ctx, bounds.Within)
	defer cancel()
	var names []string
	for _, s := range spans {
		names = append(names, s.Topic)
	}
	side, err := openTail(reading, sourceSide, c, names)
	if err != nil {
		return nil, err
	}
	defer side.conn.close()
	out := make([]Counted, len(spans))
	parallel.Each(len(spans), deliveredConcurrency, func(i int) { out[i] = side.count(reading, spans[i], bounds) })
	return out, ctx.Err()
}

func (s *tailSide) count(ctx context.Context, span Span, bounds CountBounds) Counted {
	out := Counted{Span: span}
	from, begins := span.From.Value()
	to, ends := span.To.Value()
	if !begins || !ends {
		out.Reason = "the partition's log start or end offset is not known"
		return out
	}
	if start, known := s.ranges[span.TopicPartition].Start.Value(); known {
		from = min(max(from, start), max(from, to))
	}
	var bytes int64
	at, err := s.fetcher.Scan(ctx, span.TopicPartition, from, to, kafkaread.Reading{
		Isolation: s.isolation, Compacted: s.topics[span.Topic].Compacted, Bytes: tailBytes,
		Ahead: func() error {
			if bytes >= bounds.Bytes {
				return fmt.Errorf("%w: %d bytes", errTailBound, bytes)
			}
			return ctx.Err()
		},
		Fetched: func(n int) { bytes += int64(n) },
	}, func(*kafkaread.Record) bool {
		out.Records++
		return out.Records < bounds.Records
	})
	if err == nil && at < to {
		err = fmt.Errorf("%w: %s", errTailBound, english.Count(out.Records, "record"))
	}
	if err != nil {
		out.Rest, out.Reason = max(0, to-at), err.Error()
		if errors.Is(err, context.DeadlineExceeded) {
			out.Reason = "counting timed out"
		}
	}
	return out
}

// topicNames returns the names sorted and without duplicates.
func topicNames(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}

package cause

import (
	"context"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
)

const (
	// One range of a sample has at most rangeOffsets offsets, and ends after rangeBytes.
	rangeOffsets = 256
	rangeBytes   = 1 << 20
	// mostPartitions is how many partitions of a topic are sampled.
	mostPartitions = 32
	// readers is how many ranges are read at a time, unless the rate is limited.
	readers = 8
)

// A side is the ranges that were read of the source topic or the target topic.
type side struct {
	*sample.Topic
	search    *search
	compacted bool
	// partitions are those that are sampled. Their records before the offset in from are not.
	partitions []int32
	from       map[int32]int64

	spans   []sample.Span
	records []*sample.Record // sorted
}

func (s *search) open(ctx context.Context, c *sample.Cluster, name string) *side {
	topic, _ := c.Open(ctx, name) // a partition that cannot be measured is not read
	return &side{Topic: topic, search: s, from: map[int32]int64{}}
}

// include adds a partition to those that are sampled, if there is room.
func (s *side) include(partition int32) {
	if len(s.partitions) < mostPartitions && !slices.Contains(s.partitions, partition) {
		s.partitions = append(s.partitions, partition)
	}
}

// start returns the first offset of a partition that may be sampled.
func (s *side) start(partition int32) int64 { return max(s.from[partition], s.Log(partition).Start) }

func at(partition int32, offset int64) sample.Position {
	return sample.Position{Partition: partition, Offset: offset}
}

// readEnds reads the first and the last range of each sampled partition.
func (s *side) readEnds(ctx context.Context) {
	var middles []sample.Position
	for _, p := range s.partitions {
		middles = append(middles, at(p, 0), at(p, s.Log(p).End-rangeOffsets/2))
	}
	s.readAround(ctx, middles)
}

// readAtTimesOf reads the records that are about as old as some records of the other side.
func (s *side) readAtTimesOf(ctx context.Context, other *side, positions []sample.Position) {
	var long []peek.Log // the first and the last range do not cover them
	for _, p := range s.partitions {
		if log := s.Log(p); log.End-s.start(p) > 2*rangeOffsets {
			long = append(long, log)
		}
	}
	var middles []sample.Position
	for _, p := range positions {
		if r := other.first(p); r != nil && r.Time >= 0 {
			firsts, _ := s.Since(ctx, r.Time, long) // a partition without an answer has no range
			for partition, first := range firsts {
				middles = append(middles, at(partition, first.Offset))
			}
		}
	}
	s.readAround(ctx, middles)
}

// readAround reads the ranges that have the given positions in their middle, or that begin at the
// partition's start if that is later. A failed read leaves a shorter sample.
func (s *side) readAround(ctx context.Context, middles []sample.Position) {
	known := len(s.spans)
	for _, p := range middles {
		log, from := s.Log(p.Partition), max(p.Offset-rangeOffsets/2, s.start(p.Partition))
		span := sample.Span{Partition: p.Partition, From: from, To: min(from+rangeOffsets, log.End)}
		if log.Err == nil && span.Len() > 0 && !slices.Contains(s.spans, span) {
			s.spans = append(s.spans, span)
		}
	}
	rate, concurrent := s.search.BytesPerSecond, readers
	if rate > 0 {
		concurrent = 1
	}
	for spans := range slices.Chunk(s.spans[known:], concurrent) {
		_ = ctxtime.Sleep(ctx, time.Until(s.search.nextRead)) // the read reports a canceled context
		got, _ := s.Read(ctx, spans...)
		s.records = sample.Sorted(s.records, got.Records)
		if rate > 0 {
			s.search.nextRead = s.search.nextRead.Add(time.Duration(got.Fetched * int64(time.Second) / rate))
		}
	}
}

// first returns the first sampled record in the range that begins at a position, or nil.
func (s *side) first(p sample.Position) *sample.Record {
	i, _ := slices.BinarySearchFunc(s.records, p, (*sample.Record).Compare)
	if i < len(s.records) && s.records[i].Compare(at(p.Partition, p.Offset+rangeOffsets)) < 0 {
		return s.records[i]
	}
	return nil
}

// head returns the first record of a partition, or nil.
func (s *side) head(partition int32) *sample.Record {
	return s.first(at(partition, s.start(partition)))
}

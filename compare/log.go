package compare

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// logsAtOnce bounds the partitions that are read outside the engine at the same time, and
	// smallFetch is the size of their first fetches.
	logsAtOnce = 128
	smallFetch = 16 << 10
	// newerInARow ends the search for a record. Timestamps are seldom that far out of order.
	newerInARow = 64
)

// A logReader reads a few records of a partition, outside the engine. What it finds only decides where a
// comparison begins, or explains or withdraws its result.
type logReader struct {
	offsetmap.TopicPartition
	start, end int64
	fetcher    *kafkaread.Fetcher
	reading    kafkaread.Reading
	digester   *proof.Digester
	timestamps proof.Timestamps
}

// A digest is a record without its contents.
type digest struct {
	offset, timestamp int64
	sum               proof.Sum
}

// reader returns a reader of one of the logs of a partition, as that was last measured.
func (r *round) reader(c *cluster, tp offsetmap.TopicPartition, p *Partition) logReader {
	l := logReader{TopicPartition: tp, start: c.logs[tp].start, end: c.logs[tp].end, fetcher: c.engine.Fetcher, reading: r.paced, digester: r.digester}
	l.reading.Isolation = kafkaread.Level(c.engine.Isolation)
	l.reading.Compacted = c.engine.Topics[tp.Topic].Compacted
	if p.Ignored&IgnoreTimestamp != 0 {
		l.timestamps = proof.Stamped
	}
	return l
}

// scan passes on the records from an offset to the end, until each returns false.
func (l logReader) scan(ctx context.Context, from int64, each func(digest) bool) error {
	l.reading.Bytes = smallFetch
	_, err := l.fetcher.Scan(ctx, l.TopicPartition, max(from, l.start), l.end, l.reading, func(r *kafkaread.Record) bool {
		return each(digest{r.Offset, r.Timestamp, l.digester.Sum(r, l.timestamps)})
	})
	return err
}

// first returns at most n records from an offset on.
func (l logReader) first(ctx context.Context, from int64, n int) (records []digest, _ error) {
	err := l.scan(ctx, from, func(r digest) bool {
		records = append(records, r)
		return len(records) < n
	})
	return records, err
}

// at returns the record at an offset, if the log still has it and can be read.
func (l logReader) at(ctx context.Context, offset int64) (_ digest, found bool) {
	records, _ := l.first(ctx, offset, 1)
	if len(records) == 0 {
		return digest{}, false
	}
	return records[0], records[0].offset == offset
}

// mayHold reports whether the log can have so many bytes. It reads on only while the part that it has read suggests fewer.
func (l logReader) mayHold(ctx context.Context, bytes int64) (bool, error) {
	var fetched, read int64
	isLarge := false
	l.reading.Fetched = func(n int) {
		isLarge = read > 0 && fetched/read*(l.end-l.start) >= bytes
		fetched += int64(n)
	}
	err := l.scan(ctx, l.start, func(r digest) bool {
		read = r.offset + 1 - l.start
		return !isLarge
	})
	return isLarge || fetched >= bytes, err
}

// last returns the last record, if it is near the end and can be read.
func (l logReader) last(ctx context.Context) (last digest, found bool) {
	const lastOffsets = 16
	err := l.scan(ctx, l.end-lastOffsets, func(r digest) bool {
		last, found = r, true
		return true
	})
	return last, found && err == nil
}

// find returns the offsets of the records that equal one of the other side. With timestamps, it reads only
// the records near that time. It finds nothing in a log that cannot be read.
func (l logReader) find(ctx context.Context, want digest) (offsets []int64) {
	from, timed := l.start, l.timestamps == proof.Kept
	if timed {
		from, _ = kafkaread.FirstSince(ctx, l.fetcher.Client, l.TopicPartition, want.timestamp, l.end)
	}
	newer := 0
	_ = l.scan(ctx, from, func(r digest) bool {
		if r.sum == want.sum {
			offsets = append(offsets, r.offset)
		}
		newer++
		if !timed || r.timestamp <= want.timestamp {
			newer = 0
		}
		return newer < newerInARow
	})
	return offsets
}

// explains reports whether records of the other side can be copies of what is not readable from an offset to the
// end. Each must equal an aborted record, or stand for an offset that compaction has removed.
func (l logReader) explains(ctx context.Context, from int64, copies []digest) (bool, error) {
	removed := l.end - from
	l.reading.Isolation = kgo.ReadUncommitted()
	l.reading.Bytes = smallFetch
	l.reading.Skipped = func(int64) { removed-- }
	aborted := map[proof.Sum]bool{}
	_, err := l.fetcher.Read(ctx, l.TopicPartition, from, l.end, l.reading, func(r *kgo.Record) bool {
		aborted[l.digester.Sum(new(kafkaread.RecordOf(r, nil)), l.timestamps)] = true
		removed--
		return true
	})
	others := collect.Without(copies, func(r digest) bool { return aborted[r.sum] })
	return err == nil && int64(len(others)) <= removed, err
}

package proof

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Table is a compacted source partition and its copy.
type Table struct {
	Source, Target offsetmap.TopicPartition
	// From is a source offset. A key that has a source record at or after it is not judged, because
	// that record will be copied and compared later.
	From int64
	// OtherWriters says that an allowed producer writes to the target too. That producer may have
	// written the latest record of any key, so no key is outdated or stale, and nothing is read.
	OtherWriters bool
}

// TableReport says how the latest values of a target differ from those of its source.
type TableReport struct {
	// Outdated counts the keys whose latest record on the target differs from their latest record on
	// the source: it has another value, or only one of the two is a tombstone. First is the lowest source
	// offset of those latest source records, so a rewind to First fixes them all. It is zero without such a key.
	Outdated, First int64
	// Stale counts the keys that have a value on the target and no record on the source. Examples has the
	// target offsets of the first 100, sorted. StaleSum is the sum of all those offsets, which tells one set of records from another.
	Stale, StaleSum int64
	Examples        []int64
}

// mostStaleOffsets limits [TableReport.Examples].
const mostStaleOffsets = 100

// CompareTable compares the latest value of each key in the whole of both logs. Of the options, it
// uses only the clusters, Bound and Pace. It ignores timestamps, headers, records without a key, and keys that the
// target does not have. A key is not stale if the source's retention may have deleted its record.
//
// The target is read before the source, so the source has the original of every copy that was read, or a later
// record of its key. Like any consumer of a compacted topic, the comparison can miss a tombstone if it takes
// longer than delete.retention.ms.
//
// CompareTable fails if a log cannot be read completely within Bound, if retention overtakes the read, or if the
// temporary directory has no room for the digests of a large table.
func CompareTable(ctx context.Context, o Options, t Table) (TableReport, error) {
	if t.OtherWriters {
		return TableReport{}, nil
	}
	zero := nextOffset(0)
	o.Partitions = []Partition{{Source: t.Source, Next: zero, End: zero, Target: t.Target, TargetEnd: zero}}
	if err := o.validate(); err != nil {
		return TableReport{}, fmt.Errorf("proof options: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, o.Bound)
	defer cancel()
	o.Source.Ranges = nil // an earlier measurement would leave out the latest records
	o.Target.Ranges = nil
	names := topicNames{sourceSide: {t.Source.Topic}, targetSide: {t.Target.Topic}}
	clusters, err := openClusters(ctx, &o.Source, &o.Target, names, o.readLimit())
	if err != nil {
		return TableReport{}, err
	}
	defer clusters.close()
	c := tableComparison{Table: t, clusterPair: clusters, digester: NewDigester(Ignore{Headers: true}), entries: &spill{limit: spillEntries}}
	defer c.entries.close()
	if _, err := c.read(ctx, c.target, t.Target, 0); err != nil {
		return TableReport{}, fmt.Errorf("read the table of the target partition %s: %w", t.Target, err)
	}
	if err := c.readSource(ctx); err != nil {
		return TableReport{}, fmt.Errorf("read the table of the source partition %s: %w", t.Source, err)
	}
	return c.judge(ctx)
}

// tableComparison files the records of both logs by key. The log of an entry is its sideID.
type tableComparison struct {
	Table
	clusterPair
	digester *Digester
	entries  *spill
}

// sourceReads limits how often the end of a source that keeps growing is measured.
const sourceReads = 4

// readSource also reads what the source gains meanwhile. The cleaner may remove a record before it is
// read, in favour of one after the measured end, and the key would then seem to be only on the target.
func (c *tableComparison) readSource(ctx context.Context) error {
	var at int64
	for range sourceReads {
		end, err := c.read(ctx, c.source, c.Source, at)
		if err != nil || end == at {
			return err
		}
		at = end
	}
	return nil
}

// read files the records of a log from an offset up to its present readable end, which it returns.
func (c *tableComparison) read(ctx context.Context, r *clusterReader, tp offsetmap.TopicPartition, from int64) (end int64, _ error) {
	if err := cmp.Or(r.prepare(ctx), r.whyUnmeasured(tp)); err != nil {
		return 0, err
	}
	log := r.bounds(tp)
	if log.readable < from {
		return 0, fmt.Errorf("the log ends at offset %d, below offset %d, so it was truncated or recreated", log.readable, from)
	}
	reading := kafkaread.Reading{Isolation: kafkaread.Level(r.Isolation), Bytes: searchBytes, Ahead: func() error {
		r.pace.wait(ctx)
		return ctx.Err()
	}}
	end, err := r.fetcher.Scan(ctx, tp, max(from, log.start), log.readable, reading, func(record *kafkaread.Record) bool {
		if record.Key != nil {
			p := c.digester.printOf(record, Stamped)
			c.entries.add(entry{sum: p.sum, key: p.parts.key, offset: p.offset, time: record.Timestamp, log: uint32(r.side), tombstone: record.Value == nil})
		}
		return c.entries.err == nil
	})
	return end, cmp.Or(c.entries.err, err)
}

// A row has the latest record of one key on each side.
type row struct {
	source, target     entry
	onSource, onTarget bool
}

func (c *tableComparison) eachRow(ctx context.Context, visit func(row)) error {
	rows := map[uint64]row{}
	return c.entries.eachBucket(func(scan entryScan) error {
		clear(rows)
		err := scan(func(e entry) {
			r := rows[e.key]
			if sideID(e.log) == sourceSide {
				r.source = e
				r.onSource = true
			} else {
				r.target = e
				r.onTarget = true
			}
			rows[e.key] = r
		})
		for _, r := range rows {
			visit(r)
		}
		return cmp.Or(err, ctx.Err())
	})
}

func (c *tableComparison) judge(ctx context.Context) (TableReport, error) {
	deletedUntil, err := c.deletedUntil(ctx)
	if err != nil {
		return TableReport{}, err
	}
	var report TableReport
	err = c.eachRow(ctx, func(r row) {
		switch {
		case !r.onTarget:
		case !r.onSource:
			if !r.target.tombstone && r.target.time > deletedUntil {
				report.Stale++
				report.StaleSum += r.target.offset
				report.Examples = keepLowest(report.Examples, r.target.offset, mostStaleOffsets, cmp.Compare[int64])
			}
		case r.source.offset < c.From && r.source.sum != r.target.sum:
			if report.Outdated == 0 || r.source.offset < report.First {
				report.First = r.source.offset
			}
			report.Outdated++
		}
	})
	if err != nil {
		return TableReport{}, err
	}
	return report, nil
}

// deletedUntil returns the latest timestamp that the copy of a record can have, if the source's retention has
// deleted that record. Such a copy is older than the retention, or no newer than what the source still has. A copy
// may have a later timestamp than its original, so the age of what the source still has is taken from both sides.
func (c *tableComparison) deletedUntil(ctx context.Context) (int64, error) {
	topic := c.source.Topics[c.Source.Topic]
	if !topic.Deletes || c.source.bounds(c.Source).start == 0 {
		return math.MinInt64, nil
	}
	first := entry{offset: math.MaxInt64, time: math.MaxInt64} // an empty source may have deleted any record
	firstCopied := int64(math.MaxInt64)
	copyTime := int64(math.MinInt64)
	err := c.eachRow(ctx, func(r row) {
		if r.onSource && r.source.offset < first.offset {
			first = r.source
		}
		isCopied := r.onSource && r.onTarget && r.source.sum == r.target.sum
		if isCopied && r.source.offset < firstCopied {
			firstCopied = r.source.offset
			copyTime = r.target.time
		}
	})
	until := max(first.time, copyTime)
	if topic.Retention > 0 {
		until = max(until, time.Now().Add(-topic.Retention).UnixMilli())
	}
	return until, err
}

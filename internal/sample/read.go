package sample

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// maxRecords and maxBytes limit one call of [Topic.Read].
	maxRecords = 100_000
	maxBytes   = 256 << 20
	// readers is how many spans it reads at a time. Their fetches share requests, which saves round trips.
	readers = 256
	// blockSize is how many records are allocated at once. A record that is kept also keeps its block.
	blockSize = 16
)

var errTooLarge = errors.New("the sample has reached its size limit")

// Options say which records are read, and what is kept of them. The zero value reads committed
// records, and compares their bytes.
type Options struct {
	// Uncommitted includes the records of open and aborted transactions.
	Uncommitted bool
	// MarkAborted sets [Record.Aborted] in [Topic.Read], which then reads transactions twice.
	MarkAborted bool
	// SpanBytes, if positive, ends a span of [Topic.Read] when its keys and values have this size.
	SpanBytes int64
	// AsJSON hashes JSON objects and arrays alike if they differ only in their notation: see jsoneq.Canonical.
	AsJSON bool
	// AnyEncoding is like AsJSON for every JSON value, such as a number. It also ignores the order of headers.
	AnyEncoding bool
	// Detailed sets [Record.Detail].
	Detailed bool
	// ExcerptBytes, if positive, sets [Record.Excerpt] and limits its length.
	ExcerptBytes int
	// Inspect, if not nil, receives each record before it is hashed, and may change it.
	// It is called from several goroutines.
	Inspect func(*kgo.Record)
}

// A Cluster is the source or the target.
type Cluster struct {
	peek.Cluster
	Options
	// Side is "source" or "target".
	Side     string
	Metadata kafkaread.Cluster // from the last call of [Cluster.Describe]

	hash proof.Hasher
}

// Clusters are a source and a target whose records can be compared.
type Clusters struct{ Source, Target *Cluster }

// Connect returns the clusters, which the caller must close. It does not contact them.
func Connect(source, target []kgo.Opt, o Options) (c Clusters, err error) {
	hash := proof.NewHasher()
	connect := func(side string, opts []kgo.Opt) (*Cluster, error) {
		// The caller's options must not turn this client into a consumer.
		client, err := kgo.NewClient(append(slices.Clone(opts), kgo.ConsumeTopics(), kgo.DisableClientMetrics())...)
		if err != nil {
			return nil, fmt.Errorf("%s client: %w", side, err)
		}
		return &Cluster{Cluster: peek.NewCluster(client), Options: o, Side: side, hash: hash}, nil
	}
	if c.Source, err = connect("source", source); err != nil {
		return c, err
	}
	if c.Target, err = connect("target", target); err != nil {
		c.Source.Client.Close()
	}
	return c, err
}

// Using returns the clusters of clients that the caller keeps, with the zero [Options].
func Using(source, target *kgo.Client) Clusters {
	hash := proof.NewHasher()
	return Clusters{
		Source: &Cluster{Cluster: peek.NewCluster(source), Side: "source", hash: hash},
		Target: &Cluster{Cluster: peek.NewCluster(target), Side: "target", hash: hash},
	}
}

// Close closes the clients.
func (c Clusters) Close() {
	c.Source.Client.Close()
	c.Target.Client.Close()
}

// named adds the cluster's side to an error. It returns nil for nil.
func (c *Cluster) named(err error) error {
	if err != nil {
		return fmt.Errorf("%s: %w", c.Side, err)
	}
	return nil
}

// Describe reads the metadata of the named topics, or of all topics.
func (c *Cluster) Describe(ctx context.Context, topics ...string) (err error) {
	c.Metadata, err = kafkaread.Topics(ctx, c.Admin, topics...)
	return c.named(err)
}

// Partitions returns the number of partitions of a described topic, and 0 for any other.
func (c *Cluster) Partitions(topic string) int { return len(c.Metadata.Topics[topic].Partitions) }

// A Topic is a topic as it was measured. It has its own copy of the cluster's [Options].
type Topic struct {
	Cluster
	// Topic holds the partitions. The End of each is its last stable offset, and High is its end offset.
	peek.Topic
	Name string
}

// Open measures a topic. After an error, the topic still has the partitions that can be read.
func (c *Cluster) Open(ctx context.Context, name string) (*Topic, error) {
	ranges, err := kafkaread.Ranges(ctx, c.Admin, name)
	return c.NewTopic(name, c.Logs(name, len(ranges), ranges)), c.named(err)
}

// NewTopic returns a topic whose partitions the caller has measured.
func (c *Cluster) NewTopic(name string, logs []peek.Log) *Topic {
	return &Topic{*c, peek.Topic{Logs: logs}, name}
}

// Visible returns a partition at the isolation level of the topic's options.
func (t *Topic) Visible(partition int32) peek.Log {
	if t.Uncommitted {
		return t.Log(partition).Uncommitted()
	}
	return t.Log(partition)
}

// A First is a partition's first record at or after some time.
type First struct{ Offset, Time int64 }

// NoFirst returns the [First] of a log that has no such record: its end, which is later than any time.
func NoFirst(log peek.Log) First { return First{log.High, math.MaxInt64} }

// Since returns the first record of each log whose timestamp is at or after a moment, by partition.
func (t *Topic) Since(ctx context.Context, moment int64, logs []peek.Log) (map[int32]First, error) {
	var partitions []offsetmap.TopicPartition
	for _, log := range logs {
		partitions = append(partitions, log.TopicPartition)
	}
	listed, err := kafkaread.Since(ctx, t.Client, max(moment, 0), partitions...)
	firsts := make(map[int32]First, len(listed))
	for tp, found := range listed {
		firsts[tp.Partition] = NoFirst(t.Log(tp.Partition))
		if offset, some := found.Offset.Value(); some {
			firsts[tp.Partition] = First{offset, found.Timestamp}
		}
	}
	return firsts, t.named(err)
}

// A Span is the offsets From..To-1 of a partition.
type Span struct {
	Partition int32
	From, To  int64
}

// Len returns the number of offsets. It is not positive for an empty span.
func (s Span) Len() int64 { return s.To - s.From }

// Spans returns a span of each partition, within its log. It leaves out the empty ones.
func (t *Topic) Spans(of func(peek.Log) (from, to int64)) (spans []Span) {
	for _, log := range t.Logs {
		from, to := of(log)
		if s := (Span{log.Partition, max(from, log.Start), min(to, log.High)}); s.Len() > 0 {
			spans = append(spans, s)
		}
	}
	return spans
}

// Total returns the number of offsets in the spans.
func Total(spans []Span) (n int64) {
	for _, s := range spans {
		n += s.Len()
	}
	return n
}

// Shorten cuts the middle out of long spans, so that about limit offsets remain in all.
func Shorten(spans []Span, limit int64) (kept []Span) {
	if Total(spans) <= limit {
		return spans
	}
	half := max(limit/int64(len(spans))/2, 1)
	for _, s := range spans {
		if s.Len() <= 2*half {
			kept = append(kept, s)
		} else {
			kept = append(kept, Span{s.Partition, s.From, s.From + half}, Span{s.Partition, s.To - half, s.To})
		}
	}
	return kept
}

// Scan calls each with the records of a span, in order, until each returns false. It returns the offset
// up to which everything was read, and the error that stopped it. The caller sets all limits.
func (t *Topic) Scan(ctx context.Context, s Span, how kafkaread.Reading, each func(*Record) bool) (int64, error) {
	var block []Record
	at, err := t.Visible(s.Partition).Fetch(ctx, s.From, s.To, how, func(r *kgo.Record) bool {
		if t.Inspect != nil {
			t.Inspect(r)
		}
		if len(block) == 0 {
			block = make([]Record, min(max(s.To-r.Offset, 1), blockSize))
		}
		next := &block[0]
		block = block[1:]
		return each(t.record(next, r))
	})
	if err != nil {
		err = fmt.Errorf("%s %w", t.Side, err) // the error begins with the partition
	}
	return at, err
}

// A Sample is the records of some spans, by partition and offset.
type Sample struct {
	Records []*Record
	// Partial means that records of the spans may be missing: the spans were too large, or compaction
	// or retention has deleted some.
	Partial bool
	// Fetched is the number of bytes that the brokers have sent for it.
	Fetched int64
}

// Lacks returns those of the records whose values are not in the sample.
func (s Sample) Lacks(records []*Record) []*Record {
	return collect.Without(records, NewIndex(s.Records, ValueOnly).Has)
}

// Read reads the spans, up to 100,000 records and 256 MiB. After an error, the sample still has the
// records that could be read.
func (t *Topic) Read(ctx context.Context, spans ...Span) (Sample, error) {
	const usualRecord, leastFetch, mostFetch = 1 << 10, 16 << 10, 1 << 20
	wanted := Total(spans)
	spans = Shorten(spans, maxRecords)
	lists, errs := make([][]*Record, len(spans)), make([]error, len(spans))
	var fetched, passed atomic.Int64
	parallel.Each(len(spans), readers, func(i int) {
		how := kafkaread.Reading{
			Bytes:   int32(min(max(spans[i].Len()*usualRecord, leastFetch), mostFetch)),
			Skipped: func(int64) { passed.Add(1) },
			Fetched: func(n int) { fetched.Add(int64(n)) },
			Ahead: func() error {
				if fetched.Load() > maxBytes {
					return errTooLarge
				}
				return ctx.Err()
			},
		}
		var records []*Record
		var size int64
		_, err := t.Scan(ctx, spans[i], how, func(r *Record) bool {
			records = append(records, r)
			size += int64(r.Size)
			return t.SpanBytes == 0 || size < t.SpanBytes
		})
		if !errors.Is(err, errTooLarge) {
			errs[i] = err
		}
		passed.Add(int64(len(records)))
		if err := t.markAborted(ctx, records, how); err != nil {
			errs[i] = err
			return
		}
		lists[i] = records
	})
	return Sample{Sorted(lists...), passed.Load() < wanted, fetched.Load()}, cmp.Or(errs...)
}

// markAborted reads the records of one span again, as a read_committed consumer does.
func (t *Topic) markAborted(ctx context.Context, records []*Record, how kafkaread.Reading) error {
	if !t.MarkAborted || !slices.ContainsFunc(records, IsTransactional) {
		return nil
	}
	first, last := records[0], records[len(records)-1]
	committed, aborted := t.Log(first.Partition), map[int64]bool{}
	how.Ahead = nil // the first read has kept to the limit
	how.Skipped = func(offset int64) { aborted[offset] = true }
	_, err := committed.Fetch(ctx, first.Offset, min(last.Offset+1, committed.End), how, func(*kgo.Record) bool { return true })
	for _, r := range records {
		r.Aborted = aborted[r.Offset]
	}
	return t.named(err)
}

package cause

import (
	"cmp"
	"context"
	"encoding/base64"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/jsoneq"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// One range of a sample has at most rangeOffsets offsets, and ends after rangeBytes.
	rangeOffsets = 256
	rangeBytes   = 1 << 20
	// mostPartitions is how many partitions of a topic are sampled.
	mostPartitions = 32
	// mostHeaders is how many headers of a record are kept.
	mostHeaders = 64
	readers     = 8
)

// A record is the hashes of a Kafka record's parts. Null has the hash 0.
type record struct {
	partition    int32
	offset, time int64
	key          uint64
	// Values that are equal by [jsoneq.Canonical] have the same value, and those that are equal by
	// [jsoneq.Strict] have the same strict. Only identical values have the same bytes.
	value, strict, bytes uint64
	headers              []header
	// stamped says that the broker set the timestamp.
	stamped, aborted bool
}

// A header has the hashes of its value, and of that value in base64.
type header struct {
	name          string
	value, base64 uint64
}

// reader reads samples of both clusters.
type reader struct {
	sourceClient, targetClient *kgo.Client
	hash                       proof.Hasher
	ignore                     proof.Ignore
	pace                       pace
}

func newReader(f Finder) (r *reader, err error) {
	r = &reader{hash: proof.NewHasher(), ignore: f.Ignore, pace: pace{bytesPerSecond: f.BytesPerSecond, began: time.Now()}}
	paced := []kgo.Opt{kgo.WithHooks(&r.pace)}
	if r.sourceClient, err = kgo.NewClient(slices.Concat(f.Source, paced)...); err != nil {
		return nil, err
	}
	if r.targetClient, err = kgo.NewClient(slices.Concat(f.Target, paced)...); err != nil {
		r.sourceClient.Close()
		return nil, err
	}
	return r, nil
}

func (r *reader) close() {
	r.sourceClient.Close()
	r.targetClient.Close()
}

// pace delays a read until the earlier ones are within the rate limit.
type pace struct {
	bytesPerSecond int64
	began          time.Time
	read           atomic.Int64
}

// OnBrokerRead implements [kgo.HookBrokerRead].
func (p *pace) OnBrokerRead(_ kgo.BrokerMetadata, _ int16, bytes int, _, _ time.Duration, _ error) {
	p.read.Add(int64(bytes))
}

func (p *pace) wait(ctx context.Context) error {
	if p.bytesPerSecond == 0 {
		return nil
	}
	return ctxtime.Sleep(ctx, time.Duration(p.read.Load())*time.Second/time.Duration(p.bytesPerSecond)-time.Since(p.began))
}

// hashed leaves out the parts that the comparison ignores.
func (r *reader) hashed(in *kgo.Record) *record {
	raw := r.hash.Bytes(in.Value)
	out := &record{partition: in.Partition, offset: in.Offset, time: in.Timestamp.UnixMilli(), value: raw, strict: raw, bytes: raw, stamped: peek.Stamped(in)}
	if value, isJSON := r.hash.JSON(in.Value); isJSON {
		out.value = value
		if canonical, ok := jsoneq.Strict(in.Value); ok {
			out.strict = r.hash.Bytes(canonical)
		}
	}
	if r.ignore.JSONNotation {
		out.bytes = out.strict
	}
	if !r.ignore.Key {
		out.key = r.hash.Bytes(in.Key)
	}
	for _, h := range in.Headers[:min(len(in.Headers), mostHeaders)] {
		if !r.ignore.Headers && !slices.Contains(r.ignore.NamedHeaders, h.Key) {
			out.headers = append(out.headers, header{h.Key, r.hash.Bytes(h.Value), r.hash.Bytes(base64.StdEncoding.AppendEncode(nil, h.Value))})
		}
	}
	return out
}

// A position is an offset of a partition.
type position struct {
	partition int32
	offset    int64
}

func (r *record) position() position { return position{r.partition, r.offset} }

func (p position) compare(o position) int {
	return cmp.Or(cmp.Compare(p.partition, o.partition), cmp.Compare(p.offset, o.offset))
}

// A sample is the records that were read of one topic.
type sample struct {
	*reader
	client           *kgo.Client
	clusterID, topic string
	// withAborted also reads the records of aborted transactions.
	withAborted bool
	compacted   bool
	logs        peek.Topic
	// partitions are those that are sampled. Their records before the offset in from are not.
	partitions []int32
	from       map[int32]int64

	mu      sync.Mutex
	begun   map[position]bool // the first offset of each range
	records map[position]*record
}

func (r *reader) open(ctx context.Context, client *kgo.Client, topic string) *sample {
	cluster, logs, _ := peek.OpenCluster(ctx, client, kgo.ReadCommitted(), topic) // a topic that cannot be read has no logs
	return &sample{
		reader: r, client: client, clusterID: cluster.ClusterID, topic: topic, logs: logs[topic],
		from: map[int32]int64{}, begun: map[position]bool{}, records: map[position]*record{},
	}
}

// include adds a partition to those that are sampled, if there is room.
func (s *sample) include(partition int32) {
	if len(s.partitions) < mostPartitions && !slices.Contains(s.partitions, partition) {
		s.partitions = append(s.partitions, partition)
	}
}

// start returns the first offset of a partition that may be sampled.
func (s *sample) start(partition int32) int64 {
	return max(s.from[partition], s.logs.Log(partition).Start)
}

// ends returns the first and the last range of each sampled partition.
func (s *sample) ends() (ranges []position) {
	for _, p := range s.partitions {
		ranges = append(ranges, position{p, s.start(p)}, position{p, s.logs.Log(p).End - rangeOffsets})
	}
	return ranges
}

// around returns the range with an offset in its middle.
func around(partition int32, offset int64) position {
	return position{partition, offset - rangeOffsets/2}
}

// at returns the range of each sampled partition that has the records of a time in its middle.
func (s *sample) at(ctx context.Context, moment int64) (ranges []position) {
	var partitions []offsetmap.TopicPartition
	for _, p := range s.partitions {
		if !s.hasAll(p) {
			partitions = append(partitions, offsetmap.TopicPartition{Topic: s.topic, Partition: p})
		}
	}
	listed, _ := kafkaread.Since(ctx, s.client, moment, partitions...) // a partition without an answer has no range
	for tp, found := range listed {
		if offset, some := found.Offset.Value(); some {
			ranges = append(ranges, around(tp.Partition, offset))
		}
	}
	return ranges
}

// hasAll reports whether the first and the last range of a partition cover all of it.
func (s *sample) hasAll(partition int32) bool {
	return s.logs.Log(partition).End-s.start(partition) <= 2*rangeOffsets
}

// read adds the ranges that begin at the given positions.
func (s *sample) read(ctx context.Context, ranges []position) {
	var fresh []position
	for _, p := range ranges {
		p.offset = max(p.offset, s.start(p.partition))
		if !s.begun[p] && p.offset < s.logs.Log(p.partition).End {
			s.begun[p], fresh = true, append(fresh, p)
		}
	}
	concurrent := readers
	if s.pace.bytesPerSecond > 0 {
		concurrent = 1
	}
	parallel.Each(len(fresh), concurrent, func(i int) {
		records := s.readRange(ctx, fresh[i])
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, r := range records {
			s.records[r.position()] = r
		}
	})
}

func (s *sample) readRange(ctx context.Context, from position) (records []*record) {
	if s.pace.wait(ctx) != nil {
		return nil
	}
	committed := s.logs.Log(from.partition)
	log, to := committed, min(from.offset+rangeOffsets, committed.End)
	if s.withAborted {
		log = committed.Uncommitted()
	}
	size, transactional := 0, false
	// A failed read leaves a shorter sample.
	_ = log.Read(ctx, from.offset, to, func(r *kgo.Record) bool {
		records, size, transactional = append(records, s.hashed(r)), size+len(r.Value), transactional || r.Attrs.IsTransactional()
		return size < rangeBytes
	})
	if s.withAborted && transactional {
		visible := map[int64]bool{}
		if committed.Read(ctx, from.offset, records[len(records)-1].offset+1, func(r *kgo.Record) bool { visible[r.Offset] = true; return true }) != nil {
			return nil
		}
		for _, r := range records {
			r.aborted = !visible[r.offset]
		}
	}
	return records
}

// sorted returns the records by partition and offset.
func (s *sample) sorted() []*record {
	return slices.SortedFunc(maps.Values(s.records), func(a, b *record) int { return a.position().compare(b.position()) })
}

// first returns the first sampled record in the range that begins at an offset, or nil.
func (s *sample) first(partition int32, from int64) *record {
	for offset := from; offset < from+rangeOffsets; offset++ {
		if r := s.records[position{partition, offset}]; r != nil {
			return r
		}
	}
	return nil
}

// head returns the first record of a partition, or nil.
func (s *sample) head(partition int32) *record { return s.first(partition, s.start(partition)) }

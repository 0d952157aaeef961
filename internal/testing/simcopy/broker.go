package simcopy

import (
	"cmp"
	"context"
	"encoding/binary"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

// Epoch is the timestamp 0 of a [Copy], in Unix milliseconds. It is a day before the clock of
// a synctest bubble starts.
const Epoch = 946_598_400_000

// Topic is a topic that a [Broker] serves.
type Topic struct {
	Name                     string
	Compacted, LogAppendTime bool
	Retention                Retention
	Partitions               []*Log
}

// Broker serves generated logs on a network in memory, so it works in a synctest bubble. It
// answers fetches and offset requests itself, because kfake moves the log start offset when it
// compacts, and sets no LogAppendTime.
type Broker struct {
	// Options are those of a client.
	Options []kgo.Opt

	cluster *kfake.Cluster
	names   map[[16]byte]string
	mu      sync.Mutex // guards the troubles of the partitions
	topics  map[string][]*partition
}

// partition is a log as the broker stores it.
type partition struct {
	*Log
	stableOffset int64
	batches      []batch
	segment      int   // a fetch returns batches of one segment, which has so many
	searched     int64 // the number of offsets in a segment of the search by time
	// Each fetch that finds records takes the next trouble, and each ListOffsets request the next error.
	troubles   []trouble
	listErrors []*kerr.Error
}

type batch struct {
	first entry
	last  int64
	bytes []byte
}

// trouble is what goes wrong with one fetch. The zero value is nothing.
type trouble struct {
	empty, abortedTwice bool
	delay               time.Duration
	err                 *kerr.Error
}

// StartBroker starts a broker. An unreliable one answers a few requests for each partition late,
// without records, or with a passing error.
func StartBroker(ctx context.Context, r *rand.Rand, unreliable bool, topics []Topic) (*Broker, error) {
	network := new(kfake.VirtualNetwork)
	cluster, err := fakekafka.NewCluster(kfake.Ports(9092), kfake.ListenFn(network.Listen))
	if err != nil {
		return nil, err
	}
	b := &Broker{
		Options: []kgo.Opt{kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.Dialer(network.DialContext)},
		cluster: cluster, names: map[[16]byte]string{}, topics: map[string][]*partition{},
	}
	b.Serve(r, unreliable, topics)
	if err := b.create(ctx, topics); err != nil {
		cluster.Close()
		return nil, err
	}
	serve(b, b.fetch)
	serve(b, b.listOffsets)
	serve(b, b.endOfEpoch)
	return b, nil
}

// Serve replaces the logs of the broker's topics.
func (b *Broker) Serve(r *rand.Rand, unreliable bool, topics []Topic) {
	b.mu.Lock()
	defer b.mu.Unlock()
	clear(b.topics)
	for _, t := range topics {
		for _, l := range t.Partitions {
			p := store(r, l, t.LogAppendTime)
			if unreliable {
				p.drawTroubles(r)
			}
			b.topics[t.Name] = append(b.topics[t.Name], p)
		}
	}
}

// Close stops the broker.
func (b *Broker) Close() { b.cluster.Close() }

func (b *Broker) create(ctx context.Context, topics []Topic) error {
	client, err := kgo.NewClient(b.Options...)
	if err != nil {
		return err
	}
	defer client.Close()
	req := kmsg.NewPtrCreateTopicsRequest()
	for _, t := range topics {
		policy, stamps := "delete", "CreateTime"
		if t.Compacted {
			policy = "compact"
			if t.Retention != "" || slices.ContainsFunc(t.Partitions, func(l *Log) bool { return l.start > 0 }) {
				policy = "compact,delete"
			}
		}
		if t.LogAppendTime {
			stamps = "LogAppendTime"
		}
		configs := []kmsg.CreateTopicsRequestTopicConfig{{Name: "cleanup.policy", Value: &policy}, {Name: "message.timestamp.type", Value: &stamps}}
		for name, value := range retentionSettings[t.Retention] {
			configs = append(configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
		}
		req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic{
			Topic: t.Name, NumPartitions: int32(len(t.Partitions)), ReplicationFactor: 1, Configs: configs,
		})
	}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, t := range resp.Topics {
		b.names[t.TopicID], err = t.Topic, cmp.Or(err, kerr.ErrorForCode(t.ErrorCode))
	}
	return err
}

// serve answers every request of one kind, after the delay that answer returns.
func serve[R kmsg.Request](b *Broker, answer func(R) (kmsg.Response, time.Duration)) {
	var kind R
	b.cluster.ControlKey(kind.Key(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		typed, _ := req.(R)
		b.mu.Lock()
		resp, delay := answer(typed)
		b.mu.Unlock()
		if delay > 0 {
			b.cluster.SleepControl(func() { time.Sleep(delay) })
		}
		b.cluster.KeepControl()
		return resp, nil, true
	})
}

func (p *partition) drawTroubles(r *rand.Rand) {
	passing := []*kerr.Error{kerr.NotLeaderForPartition, kerr.KafkaStorageError, kerr.OffsetNotAvailable, kerr.UnknownServerError}
	for range r.IntN(4) {
		switch r.IntN(5) {
		case 0:
			p.troubles = append(p.troubles, slices.Repeat([]trouble{{empty: true}}, 1+r.IntN(4))...)
		case 1:
			p.troubles = append(p.troubles, trouble{err: passing[r.IntN(len(passing))]})
		case 2:
			p.troubles = append(p.troubles, trouble{delay: time.Duration(r.IntN(300)) * time.Millisecond})
		default:
			p.troubles = append(p.troubles, trouble{abortedTwice: oneIn(r, 2)})
		}
	}
	if oneIn(r, 20) {
		p.listErrors = append(make([]*kerr.Error, r.IntN(4)), passing[r.IntN(3)])
	}
}

func pop[T any](queue *[]T) (first T) {
	if len(*queue) > 0 {
		first, *queue = (*queue)[0], (*queue)[1:]
	}
	return first
}

func (b *Broker) fetch(req *kmsg.FetchRequest) (kmsg.Response, time.Duration) {
	resp := &kmsg.FetchResponse{Version: req.Version}
	size, failed, delay := 0, false, time.Duration(0)
	for _, t := range req.Topics {
		topic := kmsg.FetchResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for _, want := range t.Partitions {
			p := b.topics[cmp.Or(t.Topic, b.names[t.TopicID])][want.Partition]
			room := min(int(want.PartitionMaxBytes), int(req.MaxBytes)-size)
			got, late := p.read(want.FetchOffset, req.IsolationLevel == 1, room, size == 0)
			got.Partition = want.Partition
			topic.Partitions = append(topic.Partitions, got)
			size, failed, delay = size+len(got.RecordBatches), failed || got.ErrorCode != 0, max(delay, late)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	if size == 0 && !failed && req.MinBytes > 0 {
		delay = max(delay, time.Duration(req.MaxWaitMillis)*time.Millisecond)
	}
	return resp, delay
}

// read fills room bytes, and so can end inside a batch. Only the first batch of a response may be larger.
func (p *partition) read(offset int64, committedOnly bool, room int, first bool) (kmsg.FetchResponseTopicPartition, time.Duration) {
	got := kmsg.NewFetchResponseTopicPartition()
	got.RecordBatches, got.HighWatermark = []byte{}, -1
	if offset < p.start || offset > p.end() {
		got.ErrorCode = kerr.OffsetOutOfRange.Code
		return got, 0
	}
	limit := p.end()
	if committedOnly {
		limit = p.stableOffset
	}
	var now trouble
	if offset < limit {
		now = pop(&p.troubles)
	}
	if now.err != nil {
		got.ErrorCode = now.err.Code
		return got, 0
	}
	got.LogStartOffset, got.LastStableOffset, got.HighWatermark = p.start, p.stableOffset, p.end()
	i, _ := slices.BinarySearchFunc(p.batches, offset, func(b batch, offset int64) int { return cmp.Compare(b.last, offset) })
	if now.empty || i == len(p.batches) || !first && len(p.batches[i].bytes) > room {
		return got, 0
	}
	room = max(room, len(p.batches[i].bytes))
	for _, b := range p.batches[i:min(len(p.batches), (i/p.segment+1)*p.segment)] {
		if b.last >= limit || len(got.RecordBatches) >= room {
			break
		}
		got.RecordBatches = append(got.RecordBatches, b.bytes...)
		txn := kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: producerID, FirstOffset: b.first.begin}
		listed := slices.ContainsFunc(got.AbortedTransactions, func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
			return t.FirstOffset == txn.FirstOffset
		})
		if committedOnly && b.first.state == aborted && (!listed || now.abortedTwice) {
			got.AbortedTransactions = append(got.AbortedTransactions, txn)
		}
	}
	got.RecordBatches = got.RecordBatches[:min(room, len(got.RecordBatches))]
	return got, now.delay
}

func (b *Broker) listOffsets(req *kmsg.ListOffsetsRequest) (kmsg.Response, time.Duration) {
	const latest, earliest, newest, earliestLocal = -1, -2, -3, -4
	resp := &kmsg.ListOffsetsResponse{Version: req.Version}
	for _, t := range req.Topics {
		topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, want := range t.Partitions {
			p, got := b.topics[t.Topic][want.Partition], kmsg.NewListOffsetsResponseTopicPartition()
			limit := p.end()
			if got.Partition = want.Partition; req.IsolationLevel == 1 {
				limit = p.stableOffset
			}
			switch err := pop(&p.listErrors); {
			case err != nil:
				got.ErrorCode = err.Code
			case want.Timestamp == latest:
				got.Offset, got.LeaderEpoch = limit, 0
			case want.Timestamp == earliest, want.Timestamp == earliestLocal:
				got.Offset, got.LeaderEpoch = p.start, 0
			case want.Timestamp == newest:
				if e, exists := p.newest(); exists {
					got.Offset, got.Timestamp, got.LeaderEpoch = e.Offset, Epoch+e.Time, 0
				}
			default:
				if offset := p.search(want.Timestamp - Epoch); offset < limit {
					got.Offset, got.Timestamp, got.LeaderEpoch = offset, Epoch+p.entries[offset].Time, 0
				}
			}
			topic.Partitions = append(topic.Partitions, got)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp, 0
}

// segments returns what the cleaner has left of each segment that retention has not removed. The first can
// have entries before the log start.
func (p *partition) segments() (all [][]entry) {
	for segment := range slices.Chunk(p.entries[p.start/p.searched*p.searched:], int(p.searched)) {
		all = append(all, filter(segment, func(e entry) bool { return !e.cleaned }))
	}
	return all
}

// search is Kafka's search by time, which returns the end offset here if it finds nothing. It looks only into the first
// segment whose largest timestamp is late enough. For an emptied segment, that is the time of its file.
func (p *partition) search(timestamp int64) int64 {
	for _, segment := range p.segments() {
		late := filter(segment, func(e entry) bool { return e.Time >= timestamp })
		if len(segment) > 0 && len(late) == 0 {
			continue
		}
		if i := slices.IndexFunc(late, func(e entry) bool { return e.Offset >= p.start }); i >= 0 {
			return late[i].Offset
		}
		break
	}
	return p.end()
}

// newest returns the entry with the largest timestamp, which can be before the log start.
func (p *partition) newest() (_ entry, exists bool) {
	all := slices.Concat(p.segments()...)
	if len(all) == 0 {
		return entry{}, false
	}
	return slices.MaxFunc(all, func(a, b entry) int { return cmp.Compare(a.Time, b.Time) }), true
}

func (b *Broker) endOfEpoch(req *kmsg.OffsetForLeaderEpochRequest) (kmsg.Response, time.Duration) {
	resp := &kmsg.OffsetForLeaderEpochResponse{Version: req.Version}
	for _, t := range req.Topics {
		topic := kmsg.OffsetForLeaderEpochResponseTopic{Topic: t.Topic}
		for _, want := range t.Partitions {
			end := b.topics[t.Topic][want.Partition].end()
			topic.Partitions = append(topic.Partitions, kmsg.OffsetForLeaderEpochResponseTopicPartition{Partition: want.Partition, EndOffset: end})
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp, 0
}

// store divides what the cleaner has left of a log into batches and segments.
func store(r *rand.Rand, l *Log, appendTime bool) *partition {
	p, size := &partition{Log: l, stableOffset: l.stable()}, 1+r.IntN(8+len(l.entries)/10)
	for left := filter(l.entries, func(e entry) bool { return !e.cleaned }); len(left) > 0; {
		first, n := left[0], 1
		for ; n < min(size, len(left)); n++ {
			if e := left[n]; e.marker || e.state != first.state || e.state != plain && e.begin != first.begin || appendTime && e.Time != first.Time {
				break
			}
		}
		p.batches, left = append(p.batches, batch{first, left[n-1].Offset, encode(left[:n], appendTime)}), left[n:]
	}
	if p.segment = len(p.batches) + 1; oneIn(r, 3) {
		p.segment = 1 + len(p.batches)/(2+r.IntN(4))
	}
	p.searched = 1 + r.Int64N(1+r.Int64N(l.end()+1))
	return p
}

// producerID is that of every transaction.
const producerID = 7

func encode(entries []entry, appendTime bool) []byte {
	const logAppendTime, transactional, control = 0x08, 0x10, 0x20
	first := entries[0]
	b := kmsg.RecordBatch{
		FirstOffset: first.Offset, Magic: 2, LastOffsetDelta: int32(entries[len(entries)-1].Offset - first.Offset),
		FirstTimestamp: Epoch + first.Time, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, NumRecords: int32(len(entries)),
	}
	if appendTime {
		b.Attributes |= logAppendTime
	}
	if first.state != plain {
		b.Attributes, b.ProducerID, b.ProducerEpoch = b.Attributes|transactional, producerID, 0
	}
	for _, e := range entries {
		rec := kmsg.Record{TimestampDelta64: e.Time - first.Time, OffsetDelta: int32(e.Offset - first.Offset), Key: []byte(e.Key)}
		switch {
		case e.marker:
			b.Attributes, rec.Key, rec.Value = b.Attributes|control, make([]byte, 4), make([]byte, 6)
			if e.state == committed {
				rec.Key[3] = 1
			}
		case e.Value != "":
			rec.Value = []byte(e.Value)
		}
		rec.Length = int32(len(rec.AppendTo(nil)) - 1)
		b.Records, b.MaxTimestamp = rec.AppendTo(b.Records), max(b.MaxTimestamp, Epoch+e.Time)
	}
	b.Length = int32(49 + len(b.Records))
	raw := b.AppendTo(nil)
	binary.BigEndian.PutUint32(raw[17:], crc32.Checksum(raw[21:], crc32.MakeTable(crc32.Castagnoli)))
	return raw
}

package kafkaread

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// logMaker generates logs with every feature of the message formats.
type logMaker struct {
	*rand.Rand
	compressors []kgo.Compressor
	got         kmsg.FetchResponseTopicPartition
	next        int64
}

func compressors(tb testing.TB) (all []kgo.Compressor) {
	tb.Helper()
	for _, codec := range []kgo.CompressionCodec{kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		c, err := kgo.DefaultCompressor(codec)
		if err != nil {
			tb.Fatal(err)
		}
		all = append(all, c)
	}
	return all
}

// varint sometimes writes more bytes than the number needs.
func (m *logMaker) varint(b []byte, v int64) []byte {
	if b = binary.AppendVarint(b, v); m.IntN(12) == 0 && v < 1<<20 && v > -1<<20 {
		b[len(b)-1] |= 0x80
		b = append(b, 0)
	}
	return b
}

func (m *logMaker) field(b []byte) []byte {
	n := []int64{-2, -1, 0, 1, 5, 70, 300}[m.IntN(7)]
	return append(m.varint(b, n), bytes.Repeat([]byte{byte(m.IntN(256))}, int(max(n, 0)))...)
}

func seal(batch []byte) []byte {
	binary.BigEndian.PutUint32(batch[lengthAt:], uint32(len(batch)-afterLength))
	binary.BigEndian.PutUint32(batch[crcAt:], crc32.Checksum(batch[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
	return batch
}

// batch adds a batch of data, or a marker with the given key.
func (m *logMaker) batch(attributes int16, producer int64, marker []byte) {
	b := kmsg.RecordBatch{FirstOffset: m.next, Magic: 2, ProducerID: producer, Attributes: attributes | int16(m.IntN(2)*appendTimeBit), MaxTimestamp: m.Int64N(1 << 42)}
	b.FirstTimestamp = []int64{-1, 1 << 40, 1 << 51, math.MinInt64}[m.IntN(4)]
	if b.NumRecords = []int32{0, 1, 2, 9, 9, pieceRecords + 3}[m.IntN(6)]; marker != nil {
		b.NumRecords = 1
	}
	for range b.NumRecords {
		m.next += int64(m.IntN(10) / 9) // compacted
		r := m.varint(m.varint([]byte{0}, m.Int64N(1<<36)-1<<35), m.next-b.FirstOffset)
		if m.next++; marker != nil {
			r = append(m.varint(r, int64(len(marker))), marker...)
		} else {
			r = m.field(r)
		}
		headers := m.Int64N(4)
		r = m.varint(m.field(r), headers)
		for range 2 * headers {
			r = m.field(r)
		}
		b.Records = append(m.varint(b.Records, int64(len(r))), r...)
	}
	m.next = max(m.next+int64(m.IntN(2)), b.FirstOffset+1)
	b.LastOffsetDelta = int32(m.next - 1 - b.FirstOffset)
	if i := m.IntN(2 * len(m.compressors)); i < len(m.compressors) && b.NumRecords > 0 {
		records, codec := m.compressors[i].Compress(new(bytes.Buffer), b.Records)
		b.Records, b.Attributes = records, b.Attributes|int16(codec)
	}
	m.got.RecordBatches = append(m.got.RecordBatches, seal(b.AppendTo(nil))...)
}

func (m *logMaker) message() {
	b := (&kmsg.MessageV1{Offset: m.next, Magic: 1, Timestamp: m.Int64N(1 << 42), Value: []byte("old")}).AppendTo(nil)
	if m.IntN(2) == 0 {
		b = (&kmsg.MessageV0{Offset: m.next, Key: []byte("older")}).AppendTo(nil)
	}
	binary.BigEndian.PutUint32(b[lengthAt:], uint32(len(b)-afterLength))
	binary.BigEndian.PutUint32(b[afterLength:], crc32.ChecksumIEEE(b[magicAt:]))
	m.got.RecordBatches, m.next = append(m.got.RecordBatches, b...), m.next+1
}

func (m *logMaker) log() {
	open := map[int64]int64{}
	for range m.IntN(12) {
		producer := m.Int64N(2)
		first, isOpen := open[producer]
		switch kind := m.IntN(7); {
		case kind == 0:
			m.message()
		case kind == 1:
			m.batch(0, producer, nil)
		case kind < 4 && isOpen:
			if kind == 2 {
				m.got.AbortedTransactions = slices.Insert(m.got.AbortedTransactions, 0, kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: producer, FirstOffset: first})
			}
			m.batch(transactionalBit|controlBit, producer, []byte{0, 0, 0, byte(kind - 2)})
			delete(open, producer)
		default:
			if !isOpen {
				open[producer] = m.next
			}
			m.batch(transactionalBit, producer, nil)
		}
	}
	if all := m.got.RecordBatches; len(all) > 0 && m.IntN(3) == 0 {
		m.got.RecordBatches = all[:m.IntN(len(all))]
	}
}

// decoded is everything that a response says.
type decoded struct {
	records       []Record
	markers, next int64
}

func always(int64) bool { return true }

func decodeAll(d *decoder, got *kmsg.FetchResponseTopicPartition, from int64, isolation kgo.IsolationLevel) (out decoded, err error) {
	_, err = d.decode(new(answerOf(got, isolation)), &position{next: from}, always, func(p *Piece) bool {
		for _, r := range p.Records {
			out.records = append(out.records, Record{r.Offset, r.Timestamp, bytes.Clone(r.Key), bytes.Clone(r.Value), bytes.Clone(r.Headers)})
		}
		out.markers, out.next = out.markers+p.Markers, p.Next
		return true
	})
	return out, err
}

// consume decodes as franz-go does. It begins at offset 0, because a consumer never gets a marker
// from below its offset, and would ignore it.
func consume(got *kmsg.FetchResponseTopicPartition, from int64, isolation kgo.IsolationLevel, with kgo.Decompressor) ([]*kgo.Record, int64, error) {
	p, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{IsolationLevel: isolation, KeepControlRecords: true}, got, with, nil)
	if p.Err != nil && strings.Contains(p.Err.Error(), "only a part of the batch") {
		p.Err = nil // a decoder leaves a response without a whole batch to its caller
	}
	return slices.DeleteFunc(p.Records, func(r *kgo.Record) bool { return r.Offset < from }), max(from, next), p.Err
}

func decodeAsAConsumer(got *kmsg.FetchResponseTopicPartition, from int64, isolation kgo.IsolationLevel, with kgo.Decompressor) (out decoded, err error) {
	var records []*kgo.Record
	records, out.next, err = consume(got, from, isolation, with)
	for _, r := range records {
		if r.Attrs.IsControl() {
			out.markers++
		} else {
			out.records = append(out.records, RecordOf(r, nil))
		}
	}
	return out, err
}

func TestBatchesAreDecodedAsByAConsumer(t *testing.T) {
	t.Parallel()
	d, all, with := newDecoder(), compressors(t), kgo.DefaultDecompressor()
	for seed := range uint64(400) {
		m := logMaker{Rand: rand.New(rand.NewPCG(seed, 0)), compressors: all}
		m.log()
		from, isolation := m.Int64N(m.next/4+1), []kgo.IsolationLevel{kgo.ReadCommitted(), kgo.ReadUncommitted()}[seed%2]
		want, wantErr := decodeAsAConsumer(&m.got, from, isolation, with)
		// A transaction that is listed twice still ends at its marker.
		m.got.AbortedTransactions = slices.Repeat(m.got.AbortedTransactions, 1+m.IntN(2))
		if got, err := decodeAll(d, &m.got, from, isolation); err != nil || wantErr != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: %d records and %d markers up to %d (%v), want %d and %d up to %d (%v)",
				seed, len(got.records), got.markers, got.next, err, len(want.records), want.markers, want.next, wantErr)
		}
	}
}

// The decoder is interrupted after every batch, as it is for a cursor that is paused.
func TestADetailedDecoderGivesTheRecordsOfAConsumer(t *testing.T) {
	t.Parallel()
	d, all, with := newDecoder(), compressors(t), kgo.DefaultDecompressor()
	d.detailed = true
	for seed := range uint64(100) {
		m := logMaker{Rand: rand.New(rand.NewPCG(seed, 1)), compressors: all}
		m.log()
		stored, _, _ := consume(&m.got, 0, kgo.ReadUncommitted(), with)
		want, _, _ := consume(&m.got, 0, kgo.ReadCommitted(), with)
		want = slices.DeleteFunc(want, func(r *kgo.Record) bool { return r.Attrs.IsControl() })
		var got []*kgo.Record
		var at position
		hidden := 0
		for a := answerOf(&m.got, kgo.ReadCommitted()); batchSize(a.batches) > 0; {
			left := len(a.batches)
			if _, err := d.decode(&a, &at, func(int64) bool { return len(a.batches) == left }, func(p *Piece) bool {
				for i := range p.Records {
					if p.kind == readableRecord {
						got = append(got, p.own(&p.Records[i]))
					} else {
						hidden++
					}
				}
				return true
			}); err != nil {
				t.Fatal(err)
			}
		}
		if hidden != len(stored)-len(want) || !slices.EqualFunc(got, want, func(a, b *kgo.Record) bool {
			return reflect.DeepEqual(RecordOf(a, nil), RecordOf(b, nil)) && a.Attrs == b.Attrs && a.ProducerID == b.ProducerID &&
				a.ProducerEpoch == b.ProducerEpoch && a.LeaderEpoch == b.LeaderEpoch && a.Timestamp.IsZero() == b.Timestamp.IsZero()
		}) {
			t.Fatalf("seed %d: %d records and %d hidden ones, want %d and %d", seed, len(got), hidden, len(want), len(stored)-len(want))
		}
	}
}

func TestADamagedBatchIsNeverSkipped(t *testing.T) {
	m := logMaker{Rand: rand.New(rand.NewPCG(1, 0)), compressors: compressors(t)}
	m.batch(0, 0, []byte("key"))
	for at := magicAt; at < len(m.got.RecordBatches); at++ {
		got := kmsg.FetchResponseTopicPartition{RecordBatches: bytes.Clone(m.got.RecordBatches)}
		got.RecordBatches[at] ^= 4
		if out, err := decodeAll(newDecoder(), &got, 0, kgo.ReadUncommitted()); err == nil || out.next != 0 {
			t.Errorf("byte %d: read up to %d: %v", at, out.next, err)
		}
	}
}

// Whatever batch the decoder accepts, a consumer reads the same records from it.
func FuzzDecode(f *testing.F) {
	all := compressors(f)
	for seed := range uint64(20) {
		m := logMaker{Rand: rand.New(rand.NewPCG(seed, 0)), compressors: all}
		m.batch(0, 0, nil)
		f.Add(m.got.RecordBatches)
	}
	d, with := newDecoder(), kgo.DefaultDecompressor()
	f.Fuzz(func(t *testing.T, batch []byte) {
		if len(batch) < recordsAt || int64At(batch, 0) < 0 {
			return
		}
		response := kmsg.FetchResponseTopicPartition{RecordBatches: seal(bytes.Clone(batch))}
		got, err := decodeAll(d, &response, 0, kgo.ReadUncommitted())
		want, wantErr := decodeAsAConsumer(&response, 0, kgo.ReadUncommitted(), with)
		if err == nil && wantErr == nil && !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

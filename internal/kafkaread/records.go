package kafkaread

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Record is a readable record whose bytes still belong to the response that it came in.
type Record struct {
	Offset     int64
	Timestamp  int64  // in milliseconds, as [kgo.Record] reports it
	Key, Value []byte // nil if null
	Headers    []byte // as [AppendHeaders] encodes them; nil if there are none
}

// RecordOf converts a decoded record. It writes the headers to the start of buf.
func RecordOf(r *kgo.Record, buf []byte) Record {
	out := Record{Offset: r.Offset, Timestamp: r.Timestamp.UnixMilli(), Key: r.Key, Value: r.Value}
	if len(r.Headers) > 0 {
		out.Headers = AppendHeaders(buf[:0], r.Headers)
	}
	return out
}

// AppendHeaders encodes headers as a record batch does, with the shortest varints and
// without their number. Two lists are equal exactly when their encodings are.
func AppendHeaders(b []byte, headers []kgo.RecordHeader) []byte {
	for _, h := range headers {
		b = append(binary.AppendVarint(b, int64(len(h.Key))), h.Key...)
		if h.Value == nil {
			b = binary.AppendVarint(b, -1)
		} else {
			b = append(binary.AppendVarint(b, int64(len(h.Value))), h.Value...)
		}
	}
	return b
}

// Piece is a range of a log that directly follows the previous Piece. It is valid only
// during the call that receives it.
type Piece struct {
	Records  []Record
	Markers  int64 // transaction markers in the range
	Aborted  int64 // records of aborted transactions in the range
	Next     int64 // the offset after the range
	LogStart int64
	// Last says that the log had nothing readable after the range when the broker answered.
	Last bool
	// aborts says that the range has the marker of an aborted transaction, at any isolation level.
	aborts bool
	// lastAborted is the offset of the last of the Aborted records, if there are any.
	lastAborted int64

	// A detailed decoder passes each batch on separately, and also its markers and aborted records.
	kind  recordKind
	batch kgo.Record // the fields that the records of the batch share
}

// recordKind says whether a consumer is given a record, or why not.
type recordKind uint8

const (
	readableRecord recordKind = iota
	markerRecord
	abortedRecord
)

// own converts a record of a detailed Piece into one that has its own bytes.
func (p *Piece) own(r *Record) *kgo.Record {
	out := new(p.batch)
	out.Offset = r.Offset
	out.Timestamp = time.UnixMilli(r.Timestamp)
	buf := make([]byte, 0, len(r.Key)+len(r.Value)+len(r.Headers))
	keep := func(b []byte) []byte {
		if b == nil {
			return nil
		}
		buf = append(buf, b...)
		return slices.Clip(buf[len(buf)-len(b):])
	}
	out.Key = keep(r.Key)
	out.Value = keep(r.Value)
	for at := 0; at < len(r.Headers); {
		var key, value []byte
		key, at = field(r.Headers, at)
		value, at = field(r.Headers, at)
		out.Headers = append(out.Headers, kgo.RecordHeader{Key: string(key), Value: keep(value)})
	}
	return out
}

// The layout of a record batch (message format 2). All formats begin with an offset, and share
// the fields in the first line.
const (
	lengthAt, afterLength, magicAt            = 8, 12, 16
	epochAt, crcAt, attributesAt, lastDeltaAt = 12, 17, 21, 23
	firstTimeAt, maxTimeAt, producerAt        = 27, 35, 43
	producerEpochAt, countAt, recordsAt       = 51, 57, 61

	codecBits, appendTimeBit, transactionalBit, controlBit = 0x07, 0x08, 0x10, 0x20
)

const (
	// smallestMessage is the size of an empty message of format 0.
	smallestMessage = 26
	// pieceRecords keeps a Piece and its bytes in the processor's cache.
	pieceRecords = 256
	// usualRatio is how much room a batch is first given to decompress into.
	usualRatio = 4
	// keptBuffer is the largest decompression buffer that is reused.
	keptBuffer = 16 << 20
)

var (
	errUndecodable = errors.New("decode the batch")
	errMalformed   = errors.New("the batch is malformed")
)

// batchSize returns the size of the first batch, or 0 if the batch is incomplete.
func batchSize(batches []byte) int {
	if len(batches) <= magicAt {
		return 0
	}
	size := afterLength + int64(binary.BigEndian.Uint32(batches[lengthAt:]))
	if size > int64(len(batches)) {
		return 0
	}
	return int(size)
}

// batchOffsets returns the offsets that a whole batch covers. The formats before version 2 state
// only their last offset.
func batchOffsets(b []byte) (first, end int64, ok bool) {
	switch first = int64At(b, 0); {
	case len(b) >= smallestMessage && b[magicAt] < 2:
		return first, first + 1, true
	case len(b) >= recordsAt && b[magicAt] == 2:
		return first, first + int32At(b, lastDeltaAt) + 1, true
	}
	return 0, 0, false
}

// position is how far a log was read.
type position struct {
	next int64
	// The leader epoch of the last batch, or -1, and the offset after that batch.
	epoch    int32
	epochEnd int64
}

// decoder reads record batches in place. Decoding them into [kgo.Record] values would take
// several times as long as fetching them.
type decoder struct {
	decompressor kgo.Decompressor
	buf          []byte // the records of the current batch, if it is compressed
	castagnoli   *crc32.Table

	detailed bool // see [Piece]
	piece    Piece
	take     func(*Piece) bool
	stopped  bool // take wants no more
}

func newDecoder() *decoder {
	d := &decoder{castagnoli: crc32.MakeTable(crc32.Castagnoli)}
	d.decompressor = kgo.DefaultDecompressor(d)
	return d
}

// GetDecompressBytes implements [kgo.PoolDecompressBytes].
func (d *decoder) GetDecompressBytes([]byte, kgo.CompressionCodecType) []byte { return d.buf }

// PutDecompressBytes implements [kgo.PoolDecompressBytes].
func (*decoder) PutDecompressBytes([]byte) {}

// answer is a broker's answer for one partition, as far as it is not decoded yet.
type answer struct {
	batches       []byte
	logStart, end int64 // end is the readable end of the log
	emptyUntil    int64 // the log has no batch from the fetched offset up to here

	// A producer's batches are aborted from the first offset of one of its listed transactions
	// until its next abort marker. As in Java's consumer, the producers are a set, so a
	// transaction that is listed twice ends at one marker.
	listed   []kmsg.FetchResponseTopicPartitionAbortedTransaction // not begun yet, in order
	aborting map[int64]bool
}

func answerOf(got *kmsg.FetchResponseTopicPartition, isolation kgo.IsolationLevel) answer {
	a := answer{batches: got.RecordBatches, logStart: got.LogStartOffset, end: got.HighWatermark}
	if isolation != kgo.ReadCommitted() {
		return a
	}
	if a.end = got.LastStableOffset; len(got.AbortedTransactions) > 0 {
		a.aborting = map[int64]bool{}
		a.listed = slices.SortedFunc(slices.Values(got.AbortedTransactions), func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
			return cmp.Compare(a.FirstOffset, b.FirstOffset)
		})
	}
	return a
}

// decode passes the whole batches of an answer to take, and advances the answer and at. It ends
// when take returns false, and begins no batch unless more returns true. After an error,
// everything below at was passed.
func (d *decoder) decode(a *answer, at *position, more func(next int64) bool, take func(*Piece) bool) (last bool, err error) {
	d.piece = Piece{Records: d.piece.Records[:0], Next: max(at.next, a.emptyUntil), LogStart: a.logStart}
	d.take = take
	d.stopped = false
	for size := batchSize(a.batches); size > 0 && err == nil && !d.stopped && more(d.piece.Next); size = batchSize(a.batches) {
		before, batch := d.piece.Next, a.batches[:size]
		switch {
		case size < smallestMessage:
			err = errMalformed
		case batch[magicAt] != 2:
			err = d.messages(batch)
		default:
			err = d.batch(a, batch)
			if d.piece.Next > before {
				at.epoch = int32(int32At(batch, epochAt))
				at.epochEnd = d.piece.Next
			}
		}
		if a.batches = a.batches[size:]; err != nil {
			err = fmt.Errorf("%w at offset %d: %w", errUndecodable, int64At(batch, 0), err)
		}
	}
	at.next = d.piece.Next
	d.piece.Last = err == nil && at.next >= a.end
	d.flush()
	clear(d.piece.Records[:cap(d.piece.Records)]) // they would keep the response in memory
	d.take = nil
	return d.piece.Last, err
}

func (d *decoder) flush() {
	d.stopped = d.stopped || !d.take(&d.piece)
	d.piece.Records = d.piece.Records[:0]
	d.piece.Markers = 0
	d.piece.Aborted = 0
	d.piece.aborts = false
}

// messages reads a message of the formats before Kafka 0.11, which may wrap several others.
func (d *decoder) messages(b []byte) error {
	opts := kgo.ProcessFetchPartitionOpts{Offset: d.piece.Next}
	got, next := kgo.ProcessFetchPartition(opts, &kmsg.FetchResponseTopicPartition{RecordBatches: b}, d.decompressor, nil)
	if got.Err != nil {
		return got.Err
	}
	for _, r := range got.Records {
		d.piece.Records = append(d.piece.Records, RecordOf(r, nil))
		d.piece.kind = readableRecord
		d.piece.batch = kgo.Record{Attrs: r.Attrs, ProducerID: r.ProducerID, ProducerEpoch: r.ProducerEpoch, LeaderEpoch: r.LeaderEpoch}
	}
	d.piece.Next = next
	d.flush()
	return nil
}

func int64At(b []byte, at int) int64 { return int64(binary.BigEndian.Uint64(b[at:])) }

func int32At(b []byte, at int) int64 { return int64(int32(binary.BigEndian.Uint32(b[at:]))) }

func (d *decoder) batch(a *answer, b []byte) error {
	if len(b) < recordsAt {
		return errMalformed
	}
	if stored, computed := binary.BigEndian.Uint32(b[crcAt:]), crc32.Checksum(b[attributesAt:], d.castagnoli); stored != computed {
		return fmt.Errorf("its checksum is %08x, but its contents give %08x", stored, computed)
	}
	end := int64At(b, 0) + int32At(b, lastDeltaAt) + 1
	for ; len(a.listed) > 0 && a.listed[0].FirstOffset < end; a.listed = a.listed[1:] {
		a.aborting[a.listed[0].ProducerID] = true
	}
	// Answers can overlap. A marker that was already passed on still ends a transaction of this answer.
	attributes := b[attributesAt+1]
	if end <= d.piece.Next && attributes&controlBit == 0 {
		return nil
	}
	records, codec := b[recordsAt:], kgo.CompressionCodecType(attributes&codecBits)
	if d.detailed {
		d.piece.batch = kgo.Record{
			ProducerID: int64At(b, producerAt), ProducerEpoch: int16(binary.BigEndian.Uint16(b[producerEpochAt:])), LeaderEpoch: int32(int32At(b, epochAt)),
			Attrs: kgo.NewRecordAttrs(kgo.RecordAttrsOpts{Codec: codec, TimestampType: int8(attributes & appendTimeBit), Transactional: attributes&transactionalBit != 0}),
		}
	}
	if codec != kgo.CodecNone {
		var err error
		if records, err = d.decompress(records, codec); err != nil {
			return fmt.Errorf("decompress: %w", err)
		}
		if cap(records) <= keptBuffer {
			d.buf = records
		}
	}
	if err := d.records(a, b, records); err != nil || d.stopped {
		return err
	}
	d.piece.Next = max(d.piece.Next, end)     // compaction may have removed the last records
	if codec != kgo.CodecNone || d.detailed { // the next batch overwrites the buffer
		d.flush()
	}
	return nil
}

func (d *decoder) decompress(in []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if codec == kgo.CodecLz4 {
		d.buf = slices.Grow(d.buf[:0], usualRatio*len(in))
		if out, ok := unlz4(d.buf, in); ok {
			return out, nil
		}
	}
	return d.decompressor.Decompress(in, codec)
}

// records reads the uncompressed records of the batch with the given header.
func (d *decoder) records(a *answer, header, in []byte) error {
	attributes, producer, count := header[attributesAt+1], int64At(header, producerAt), int32At(header, countAt)
	firstOffset, firstTime, maxTime := int64At(header, 0), int64At(header, firstTimeAt), int64At(header, maxTimeAt)
	if count < 0 {
		return errMalformed
	}
	p := &d.piece
	switch {
	case attributes&controlBit != 0:
		p.kind = markerRecord
	case attributes&transactionalBit != 0 && a.aborting[producer]:
		p.kind = abortedRecord
	default:
		p.kind = readableRecord
	}
	marker, passed := p.kind == markerRecord, p.kind == readableRecord || d.detailed
	for at := 0; count > 0; count-- {
		if len(p.Records) >= pieceRecords {
			if d.flush(); d.stopped {
				return nil
			}
		}
		var body []byte
		body, at = field(in, at)
		if body == nil {
			return errMalformed
		}
		timeDelta, i := varint(body, 1) // after the unused attributes
		offsetDelta, i := varint(body, i)
		key, i := field(body, i)
		value, i := field(body, i)
		n, i := varint(body, i)
		var headers []byte
		if n > 0 {
			headers, i = headersAt(body, i, n)
		}
		if i > len(body) || offsetDelta != int64(int32(offsetDelta)) {
			return errMalformed
		}
		offset := firstOffset + offsetDelta
		if marker {
			if len(key) >= 4 && key[2] == 0 && key[3] == 0 { // an abort marker
				delete(a.aborting, producer)
				p.aborts = p.aborts || offset >= p.Next
			}
			if offset >= p.Next {
				p.Markers++
			}
		} else if p.kind == abortedRecord && offset >= p.Next {
			p.Aborted++
			p.lastAborted = offset
		}
		if passed && offset >= p.Next {
			millis := firstTime + timeDelta
			if attributes&appendTimeBit != 0 {
				millis = maxTime
			}
			p.Records = slices.Grow(p.Records, 1)[:len(p.Records)+1] // clearing the element would cost a write barrier
			r := &p.Records[len(p.Records)-1]
			r.Offset = offset
			r.Timestamp = millis
			r.Key = key
			r.Value = value
			r.Headers = headers
		}
		p.Next = max(p.Next, offset+1)
	}
	return nil
}

// invalid is the index that follows a malformed field. Reading at it returns it again.
const invalid = math.MaxInt32

// varint returns the varint at an index, and the index after it.
func varint(b []byte, at int) (int64, int) {
	var u uint64
	for shift := uint(0); uint(at) < uint(len(b)) && shift < 64; shift += 7 {
		c := b[at]
		at++
		u |= uint64(c&0x7f) << (shift & 63)
		if c < 0x80 {
			return int64(u>>1) ^ -int64(u&1), at
		}
	}
	return 0, invalid
}

// field returns the bytes whose length is at an index, and the index after them.
func field(b []byte, at int) ([]byte, int) {
	var n int64
	if uint(at) < uint(len(b)) && b[at] < 0x80 { // most keys and headers are short
		n = int64(b[at]>>1) ^ -int64(b[at]&1)
		at++
	} else {
		n, at = varint(b, at)
	}
	switch {
	case n < 0:
		return nil, at
	case n > int64(len(b)-at):
		return nil, invalid
	}
	return b[at : at+int(n)], at + int(n)
}

// headersAt returns the n headers at an index as [AppendHeaders] encodes them, and the index
// after them. That is how producers encode them too, so a copy is seldom needed.
func headersAt(b []byte, from int, n int64) ([]byte, int) {
	if n > int64(len(b)) {
		return nil, invalid
	}
	at, usual := from, true
	for i := range 2 * n {
		length, start := varint(b, at)
		if length > int64(len(b)-start) || start > len(b) {
			return nil, invalid
		}
		padded := start > at+1 && (b[start-1] == 0 || start > at+binary.MaxVarintLen32)
		nullValue := length == -1 && i%2 == 1
		usualLength := length >= 0 || nullValue
		usual = usual && !padded && usualLength
		at = start + int(max(length, 0))
	}
	if usual {
		return b[from:at], at
	}
	headers := make([]kgo.RecordHeader, n)
	for i := range headers {
		var key []byte
		key, from = field(b, from)
		headers[i].Key = string(key)
		headers[i].Value, from = field(b, from)
	}
	return AppendHeaders(nil, headers), at
}

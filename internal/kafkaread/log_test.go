package kafkaread_test

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// scriptedLog is a log whose batches a test chooses. Unlike kfake, it cuts the last batch of an
// answer off at the size limit, as Kafka does.
type scriptedLog struct {
	data    []byte
	offsets []int64 // the first offset of each batch, and the end offset
	starts  []int   // likewise, in data
}

func newScriptedLog() *scriptedLog { return &scriptedLog{offsets: []int64{0}, starts: []int{0}} }

func (l *scriptedLog) end() int64 { return l.offsets[len(l.offsets)-1] }

// add appends a batch of records whose values have the given size.
func (l *scriptedLog) add(records, size int) {
	const header, lengthAt, afterLength, crcAt, afterCRC = 61, 8, 12, 17, 21
	from := len(l.data)
	l.data = (&kmsg.RecordBatch{FirstOffset: l.end(), Magic: 2, LastOffsetDelta: int32(records - 1), NumRecords: int32(records)}).AppendTo(l.data)[:from+header]
	for i := range records {
		fields := binary.AppendVarint(append(binary.AppendVarint([]byte{0, 0}, int64(i)), 1), int64(size)) // the key is null
		l.data = append(binary.AppendVarint(l.data, int64(len(fields)+size+1)), fields...)
		l.data = append(l.data, make([]byte, size+1)...) // the last byte is the number of headers
	}
	batch := l.data[from:]
	binary.BigEndian.PutUint32(batch[lengthAt:], uint32(len(batch)-afterLength))
	binary.BigEndian.PutUint32(batch[crcAt:], crc32.Checksum(batch[afterCRC:], crc32.MakeTable(crc32.Castagnoli)))
	l.offsets = append(l.offsets, l.end()+int64(records))
	l.starts = append(l.starts, len(l.data))
}

// prefix returns the log as it was when it had the given number of batches.
func (l *scriptedLog) prefix(batches int) *scriptedLog {
	return &scriptedLog{data: l.data[:l.starts[batches]], offsets: l.offsets[:batches+1], starts: l.starts[:batches+1]}
}

// read returns the bytes from the batch that holds an offset. Only the first batch of a response
// may exceed the limit.
func (l *scriptedLog) read(offset int64, limit int, first bool) []byte {
	if offset >= l.end() {
		return nil
	}
	after, _ := slices.BinarySearch(l.offsets, offset+1)
	from := l.starts[after-1]
	if size := l.starts[after] - from; first {
		limit = max(limit, size)
	} else if size > limit {
		return nil
	}
	return l.data[from:min(from+limit, len(l.data))]
}

// plainBytes returns what kcat or Java's consumer fetches: 1 MiB at a time, from the end of the
// last whole batch.
func (l *scriptedLog) plainBytes() (total int64) {
	for batch := 0; l.offsets[batch] < l.end(); {
		size := len(l.read(l.offsets[batch], 1<<20, true))
		total += int64(size)
		after, _ := slices.BinarySearch(l.starts, l.starts[batch]+size+1)
		batch = after - 1
	}
	return total
}

// respond answers a fetch from the logs of the partitions.
func respond(req *kmsg.FetchRequest, logOf func(partition int32) *scriptedLog) *kmsg.FetchResponse {
	resp, size := req.ResponseKind().(*kmsg.FetchResponse), 0
	for _, topic := range req.Topics {
		answer := kmsg.FetchResponseTopic{Topic: topic.Topic, TopicID: topic.TopicID}
		for _, asked := range topic.Partitions {
			log, part := logOf(asked.Partition), kmsg.NewFetchResponseTopicPartition()
			part.Partition = asked.Partition
			part.HighWatermark = log.end()
			part.LastStableOffset = log.end()
			part.RecordBatches = log.read(asked.FetchOffset, min(int(asked.PartitionMaxBytes), int(req.MaxBytes)-size), size == 0)
			size += len(part.RecordBatches)
			answer.Partitions = append(answer.Partitions, part)
		}
		resp.Topics = append(resp.Topics, answer)
	}
	return resp
}

// serve creates the topic orders, and lets a function answer all fetches.
func (b *bubble) serve(t *testing.T, partitions int32, answer func(*kmsg.FetchRequest) *kmsg.FetchResponse) {
	t.Helper()
	create(t, b.Cluster, "orders", partitions)
	for p := range partitions {
		if err := b.MoveTopicPartition("orders", p, p%2); err != nil {
			t.Fatal(err)
		}
	}
	b.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		b.KeepControl()
		return answer(r.(*kmsg.FetchRequest)), nil, true
	})
}

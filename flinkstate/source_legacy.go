package flinkstate

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/flinkmm2/flinkmm2/internal/english"
)

// Numbers that the FlinkKafkaConsumer stores where it has no offset
// (KafkaTopicPartitionStateSentinel).
const (
	legacyNotSet   = -915623761776
	legacyEarliest = -915623761775
	legacyLatest   = -915623761774
	legacyGroup    = -915623761773
)

// legacyClass is the class that Kryo writes in front of a partition when it is
// not registered.
const legacyClass = "org.apache.flink.streaming.connectors.kafka.internals.KafkaTopicPartition"

// legacyElement is one partition of a FlinkKafkaConsumer: what TupleSerializer
// writes with a KryoSerializer for the partition and a LongSerializer for the
// offset.
type legacyElement struct {
	topic     []byte
	partition int32
	last      int64 // the offset of the last record read, or a sentinel
}

// parse reports whether b is exactly one element.
func (e *legacyElement) parse(b []byte) bool {
	k := kryoReader{b: b}
	e.read(&k)
	return k.ok() && k.off == len(b)
}

// legacySize returns the length of the element that b starts with, -1 when it
// starts with none.
func legacySize(b []byte) int {
	var e legacyElement
	k := kryoReader{b: b}
	if e.read(&k); !k.ok() {
		return -1
	}
	return k.off
}

// read reads the fields in the order of Kryo's FieldSerializer, which is that of
// their names: cachedHash, partition, topic.
func (e *legacyElement) read(k *kryoReader) {
	// The id of the class depends on what else the job has registered.
	if class := k.varint(); class < 2 {
		if class != 1 || k.varint() != 0 || string(k.str()) != legacyClass {
			k.fail()
		}
	}
	k.notNull()
	k.varint() // cachedHash
	e.partition = k.zigzag()
	k.notNull()
	e.topic = k.str()
	e.last = k.i64()
}

// next returns C, which is the offset of the last record read plus one, or the
// KafkaSource's equivalent of a sentinel. It returns false if C would overflow.
func (e *legacyElement) next() (int64, bool) {
	switch {
	case e.last == math.MaxInt64:
		return 0, false
	case e.last >= -1:
		return e.last + 1, true
	}
	switch e.last {
	case legacyNotSet:
		return offsetMigrated, true
	case legacyEarliest:
		return offsetEarliest, true
	case legacyLatest:
		return offsetLatest, true
	case legacyGroup:
		return offsetCommitted, true
	default:
		return offsetUnknown, true
	}
}

// kryoReader reads the format of Kryo 2.24, the version that Flink uses. It keeps the first
// error.
type kryoReader struct {
	b      []byte
	off    int
	failed bool
}

func (k *kryoReader) ok() bool { return !k.failed }

func (k *kryoReader) fail() { k.failed = true }

func (k *kryoReader) byte() byte {
	if k.failed || k.off == len(k.b) {
		k.failed = true
		return 0
	}
	k.off++
	return k.b[k.off-1]
}

// varint reads an int of one to five bytes, the lowest seven bits first.
func (k *kryoReader) varint() uint32 {
	var v uint64
	for shift := 0; shift < 35; shift += 7 {
		x := k.byte()
		v |= uint64(x&0x7f) << shift
		if x < 0x80 {
			if v > math.MaxUint32 {
				k.failed = true
			}
			return uint32(v)
		}
	}
	k.failed = true
	return 0
}

// zigzag reads an int that may be negative.
func (k *kryoReader) zigzag() int32 {
	v := k.varint()
	return int32(v>>1) ^ -int32(v&1)
}

// notNull reads the marker for an object's first occurrence. Each element starts a new stream,
// so no object occurs twice.
func (k *kryoReader) notNull() {
	if k.byte() != 1 {
		k.failed = true
	}
}

// str reads an ASCII string, which is enough for topic and class names. Kryo writes 2
// to 63 characters directly, with bit 7 set on the last. Other strings are prefixed
// with their length plus one.
func (k *kryoReader) str() []byte {
	first := k.byte()
	if k.failed {
		return nil
	}
	if first < 0x80 {
		from := k.off - 1
		for x := first; x < 0x80; {
			x = k.byte()
			if k.failed {
				return nil
			}
		}
		s := append([]byte(nil), k.b[from:k.off]...)
		s[len(s)-1] &= 0x7f
		return s
	}
	// Six bits of the number are in the first byte, whose bit 6 says that more
	// follow.
	n := int(first & 0x3f)
	if first&0x40 != 0 {
		n |= int(k.varint()) << 6
	}
	n--
	if k.failed || n < 1 || n > len(k.b)-k.off {
		k.failed = true
		return nil
	}
	s := k.b[k.off : k.off+n]
	k.off += n
	for _, x := range s {
		if x >= 0x80 {
			k.failed = true
		}
	}
	return s
}

func (k *kryoReader) i64() int64 {
	if k.failed || len(k.b)-k.off < 8 {
		k.failed = true
		return 0
	}
	k.off += 8
	return int64(binary.BigEndian.Uint64(k.b[k.off-8:]))
}

const (
	skippedEmpty     = "is a FlinkKafkaConsumer whose list of offsets is empty"
	skippedNotLegacy = "holds state %s whose elements are not FlinkKafkaConsumer offsets (the first is at byte %d of %s), so its source type is unknown"
)

// legacyElement takes one element of a FlinkKafkaConsumer's list.
func (r *sourceReader) legacyElement(b []byte, file string, at int64, subtask, i int) {
	var e legacyElement
	if e.parse(b) && e.partition >= 0 {
		start, ok := e.next()
		if topic, legal := r.topics.id(e.topic); ok && legal {
			r.splits.add(&split{
				start: start, stop: noStop, topic: topic, partition: e.partition,
				subtask: int32(subtask), state: splitHeld,
			})
			return
		}
	}
	r.other++
	if r.first == nil {
		r.first = &foreign{legacyState, file, at, subtask, i, -1}
	}
}

// legacySource classifies an operator with FlinkKafkaConsumer state. That source has no
// enumerator, so partitions missing from its list are unknown.
func (r *sourceReader) legacySource(m *metadata) (*Source, []Warning, error) {
	op := r.op
	switch held := r.splits.len(); {
	case len(op.readers) > 0:
		return nil, nil, op.corrupt(fmt.Sprintf("the operator has both FlinkKafkaConsumer state (%s) and the state of another source (%s)", legacyState, readerState))
	case op.legacyOld > 0:
		return nil, nil, op.unsupported(fmt.Sprintf("offsets of a FlinkKafkaConsumer as Flink 1.2 stored them: %s of state %s", english.Count(op.legacyOld, "element"), legacyOldState))
	case held > 0 && r.other > 0:
		return nil, nil, r.first.corrupt(op, fmt.Sprintf("not a valid FlinkKafkaConsumer offset, although %s of the operator %s", english.Count(held, "other element"), english.Agree(held, "is", "are")))
	case r.other > 0:
		op.Skipped = fmt.Sprintf(skippedNotLegacy, legacyState, r.first.at, r.first.file)
		return nil, []Warning{op.warn(SourceUnidentified, "the operator "+op.Skipped)}, nil
	case held == 0:
		op.Skipped = skippedEmpty
		return nil, []Warning{op.warn(OffsetsEmpty, "this FlinkKafkaConsumer has an empty list of offsets, so its positions are unknown: from Flink 1.15 on, a stop with savepoint leaves the list empty if no checkpoint was taken before it")}, nil
	}
	if err := r.mergeUnion(); err != nil {
		return nil, nil, err
	}
	ix, err := r.index()
	if err != nil {
		return nil, nil, err
	}
	return op.source(FlinkKafkaConsumer, ix), r.legacyWarnings(m), nil
}

// mergeUnion removes duplicate partitions, which several subtasks may hold because the
// list is union state. Copies with different offsets are refused, because the state
// does not say which is right. A duplicate within one subtask is refused too: Flink
// writes the list from a map, so such a duplicate means corruption.
func (r *sourceReader) mergeUnion() error {
	type key struct {
		topic     uint32
		partition int32
	}
	first := make(map[key]int, r.splits.len())
	var kept []split
	for s := range r.splits.all() {
		k := key{s.topic, s.partition}
		i, copied := first[k]
		switch {
		case !copied:
			first[k] = len(kept)
			kept = append(kept, s)
		case kept[i].subtask == s.subtask:
			return r.op.corrupt(fmt.Sprintf("%s: partition %s-%d appears twice in subtask %d, %s and %s",
				legacyState, r.topics.names[s.topic], s.partition, s.subtask, describeStart(kept[i].start), describeStart(s.start)))
		case kept[i].start != s.start:
			return r.op.corrupt(fmt.Sprintf("%s: partition %s-%d appears with different offsets: subtask %d says %s, subtask %d says %s",
				legacyState, r.topics.names[s.topic], s.partition, kept[i].subtask, describeStart(kept[i].start), s.subtask, describeStart(s.start)))
		}
	}
	r.splits = newSplitList(len(kept))
	for i := range kept {
		r.splits.add(&kept[i])
	}
	return nil
}

// describeStart describes a split's starting offset.
func describeStart(start int64) string {
	if start < 0 {
		return "unread, " + marker(start).String()
	}
	return fmt.Sprintf("next offset %d", start)
}

func (r *sourceReader) legacyWarnings(m *metadata) []Warning {
	op := r.op
	var ws []Warning
	if why := staleReason(m); why != "" {
		ws = append(ws, op.warn(OffsetsMayBeStale, why))
	}
	n := op.Parallelism - len(op.legacy)
	if n > 0 {
		ws = append(ws, op.warn(SubtaskMissing, fmt.Sprintf("subtasks that have not stored which partitions they read: %d of %d, of which %d had finished", n, op.Parallelism, len(op.FinishedSubtasks))))
	}
	return ws
}

// oldestStaleMetadata is the oldest metadata version that Flink 1.15 writes. From Flink
// 1.15 on, a stop with savepoint cancels the FlinkKafkaConsumer before its state is
// written.
const oldestStaleMetadata = 3

// staleReason says why a FlinkKafkaConsumer's offsets may be older than what the job
// had copied. It returns "" if they are current.
func staleReason(m *metadata) string {
	const stop = "a stop with savepoint cancels this source before its state is written, so the offsets may come from the last checkpoint and be older than the data on the target"
	switch {
	case m.version < oldestStaleMetadata, m.kind == KindCheckpoint, m.kind == KindSavepoint:
		return ""
	case m.kind.Stopped():
		return "from Flink 1.15 on " + stop
	default:
		return fmt.Sprintf("if this savepoint comes from a stop on Flink 1.15 or later: %s; the snapshot kind is unknown: %s", stop, m.kindReason)
	}
}

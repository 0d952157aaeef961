package flinkstate

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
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
func (e *legacyElement) parse(b []byte) bool { return e.read(b) == len(b) }

// read reads the element that b starts with, and returns its length, or -1 if there is none. The
// fields are in the order of Kryo's FieldSerializer, which is that of their names: cachedHash,
// partition, topic.
func (e *legacyElement) read(b []byte) int {
	k := kryoReader{rest: b}
	k.class()
	k.notNull()
	k.varint() // cachedHash
	zigzag := k.varint()
	e.partition = int32(zigzag>>1) ^ -int32(zigzag&1)
	k.notNull()
	e.topic = k.str()
	last := k.take(8)
	if k.failed {
		return -1
	}
	e.last = int64(binary.BigEndian.Uint64(last))
	return len(b) - len(k.rest)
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

// kryoReader reads the format of Kryo 2.24, the version that Flink uses. After a failure, it has no bytes left.
type kryoReader struct {
	rest   []byte
	failed bool
}

func (k *kryoReader) fail() { k.rest, k.failed = nil, true }

func (k *kryoReader) take(n int) (taken []byte) {
	if n < 1 || n > len(k.rest) {
		k.fail()
		return nil
	}
	taken = k.rest[:n]
	k.rest = k.rest[n:]
	return taken
}

// class reads the class of a partition. Its id depends on what else the job has registered.
func (k *kryoReader) class() {
	const null, byName = 0, 1
	switch k.varint() {
	case null:
		k.fail()
	case byName:
		if k.varint() != 0 || string(k.str()) != legacyClass {
			k.fail()
		}
	}
}

// varint reads an int of one to five bytes, the lowest seven bits first.
func (k *kryoReader) varint() uint32 {
	v, n := binary.Uvarint(k.rest)
	if k.take(n); n > binary.MaxVarintLen32 || v > math.MaxUint32 {
		k.fail()
	}
	return uint32(v)
}

// notNull reads the marker for an object's first occurrence. Each element starts a new stream,
// so no object occurs twice.
func (k *kryoReader) notNull() {
	if string(k.take(1)) != "\x01" {
		k.fail()
	}
}

// str reads an ASCII string, which is enough for topic and class names. Kryo writes 2
// to 63 characters directly, with bit 7 set on the last. Other strings are prefixed
// with their length plus one.
func (k *kryoReader) str() []byte {
	marked := func(x byte) bool { return x >= 0x80 }
	switch last := slices.IndexFunc(k.rest, marked); {
	case last < 0:
		k.fail()
		return nil
	case last > 0:
		s := slices.Clone(k.take(last + 1))
		s[last] &= 0x7f
		return s
	}
	// Six bits of the number are in the first byte, whose bit 6 says that more follow.
	first := k.take(1)[0]
	n := int(first & 0x3f)
	if first&0x40 != 0 {
		n |= int(k.varint()) << 6
	}
	s := k.take(n - 1)
	if slices.ContainsFunc(s, marked) {
		k.fail()
	}
	return s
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
func (r *sourceReader) legacySource(m *metadata) (*Source, error) {
	op := r.op
	switch held, old := r.splits.len(), op.state(legacyOldState).Elements; {
	case len(op.readers) > 0:
		return nil, op.spot().corrupt("the operator has both FlinkKafkaConsumer state (%s) and the state of another source (%s)", legacyState, readerState)
	case old > 0:
		return nil, op.spot().unsupported("offsets of a FlinkKafkaConsumer as Flink 1.2 stored them: %s of state %s",
			english.Count(old, "element"), legacyOldState)
	case held > 0 && r.other > 0:
		return nil, r.notLikeTheOthers("FlinkKafkaConsumer offset", held)
	case r.other > 0:
		return op.unidentified(fmt.Sprintf(skippedNotLegacy, legacyState, r.first.at, r.first.file))
	case held == 0:
		op.warn(OffsetsEmpty, "this FlinkKafkaConsumer has an empty list of offsets, so its positions are unknown: "+
			"from Flink 1.15 on, a stop with savepoint leaves the list empty if no checkpoint was taken before it")
		return op.skip(skippedEmpty)
	}
	if err := r.mergeUnion(); err != nil {
		return nil, err
	}
	ix, err := r.index()
	if err != nil {
		return nil, err
	}
	op.warnIfStale(m)
	if n := op.Parallelism - len(op.legacy); n > 0 {
		op.warn(SubtaskMissing, "subtasks that have not stored which partitions they read: %d of %d, of which %d had finished",
			n, op.Parallelism, len(op.FinishedSubtasks))
	}
	return op.source(FlinkKafkaConsumer, ix), nil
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
			return r.op.spot().corrupt("%s: partition %s-%d appears twice in subtask %d, %s and %s",
				legacyState, r.topics.names[s.topic], s.partition, s.subtask, describeStart(kept[i].start), describeStart(s.start))
		case kept[i].start != s.start:
			return r.op.spot().corrupt("%s: partition %s-%d appears with different offsets: subtask %d says %s, subtask %d says %s",
				legacyState, r.topics.names[s.topic], s.partition, kept[i].subtask, describeStart(kept[i].start), s.subtask, describeStart(s.start))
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

// oldestStaleMetadata is the oldest metadata version that Flink 1.15 writes. From Flink
// 1.15 on, a stop with savepoint cancels the FlinkKafkaConsumer before its state is
// written.
const oldestStaleMetadata = 3

// warnIfStale warns if a FlinkKafkaConsumer's offsets may be older than what the job had copied.
func (op *operator) warnIfStale(m *metadata) {
	const stop = "a stop with savepoint cancels this source before its state is written, so the offsets may come from the last checkpoint and be older than the data on the target"
	switch {
	case m.version < oldestStaleMetadata, m.kind == KindCheckpoint, m.kind == KindSavepoint:
	case m.kind.Stopped():
		op.warn(OffsetsMayBeStale, "from Flink 1.15 on %s", stop)
	default:
		op.warn(OffsetsMayBeStale, "if this savepoint comes from a stop on Flink 1.15 or later: %s; the snapshot kind is unknown: %s", stop, m.kindReason)
	}
}

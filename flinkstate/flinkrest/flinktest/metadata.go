package flinktest

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// vertexID identifies the vertex of a source, and its source operator. Sources count from 0.
func vertexID(source int) string {
	return fmt.Sprintf("cbc357ccb763df2852fee8c4fc7d%04x", 0x55f2+source)
}

// These are the CheckpointProperties of a Flink 1.20 savepoint, as Java serializes them, up to
// the name of the savepoint's type and from there to its action.
const (
	beforeName = "\xac\xed\x00\x05sr\x008org.apache.flink.runtime.checkpoint.CheckpointProperties\x00\x00\x00\x00\x00\x00\x00\x02\x02\x00\x08Z\x00\x10discardCance" +
		"lledZ\x00\x0ddiscardFailedZ\x00\x0fdiscardFinishedZ\x00\x0fdiscardSubsumedZ\x00\x10discardSuspendedZ\x00\x06forcedZ\x00\x09unc" +
		"laimedL\x00\x0echeckpointTypet\x002Lorg/apache/flink/runtime/checkpoint/SnapshotType;xp\x00\x00\x00\x00\x00\x01\x00sr\x001o" +
		"rg.apache.flink.runtime.checkpoint.SavepointType\xa0\x87\xd3\x08\xa4X\x14\xb8\x02\x00\x03L\x00\x0aformatTypet\x005Lorg/apache/fli" +
		"nk/core/execution/SavepointFormatType;L\x00\x04namet\x00\x12Ljava/lang/String;L\x00\x14postCheckpointActiont" +
		"\x00HLorg/apache/flink/runtime/checkpoint/SavepointType$PostCheckpointAction;xp~r\x003org.apache" +
		".flink.core.execution.SavepointFormatType\x00\x00\x00\x00\x00\x00\x00\x00\x12\x00\x00xr\x00\x0ejava.lang.Enum\x00\x00\x00\x00\x00\x00\x00\x00\x12\x00\x00xpt\x00\x09CANO" +
		"NICALt"
	beforeAction = "~r\x00Forg.apache.flink.runtime.checkpoint.SavepointType$PostCheckpointAction\x00\x00\x00\x00\x00\x00\x00\x00\x12\x00\x00xq\x00~\x00" +
		"\x09t"
)

// Metadata returns the _metadata file of a job that was stopped with a savepoint at the given
// next offsets. The job has one KafkaSource, and its sink has no state. Write the file to a
// directory to get a savepoint without running a job.
func Metadata(next map[offsetmap.TopicPartition]int64) []byte {
	return metadata(20, false, 1, []offsets{next}, true)
}

func metadata(r release, legacy bool, id int64, sources []offsets, stop bool) []byte {
	var operators []byte
	for i, next := range sources {
		state := sourceState
		if legacy {
			state = consumerState
		}
		operators = append(operators, state(vertexID(i), next)...)
	}
	if r < 16 {
		return encode(0x4960672d, 3, id, 0, len(sources), operators)
	}
	name, action := "Savepoint", "NONE"
	if stop {
		name, action = "Suspend Savepoint", "SUSPEND"
	}
	return encode(0x4960672d, 4, id, 0, len(sources), operators, []byte(beforeName), name, []byte(beforeAction), action)
}

// sourceState returns the state of a KafkaSource with parallelism 1.
func sourceState(id string, next offsets) []byte {
	const state = "SourceReaderState"
	stream := encode(6, false, int16(1), state, 0, 1, "OPERATOR_STATE_DISTRIBUTION_MODE", "SPLIT_DISTRIBUTE", 1, "VALUE_SERIALIZER", []byte("snapshot"), int16(0))
	var assigned, starts []byte
	for _, tp := range slices.SortedFunc(maps.Keys(next), offsetmap.TopicPartition.Compare) {
		assigned = append(assigned, encode(tp.Topic, tp.Partition, 0)...)
		starts = append(starts, encode(int64(len(stream)))...)
		stream = append(stream, sized(0, sized(tp.Topic, tp.Partition, next[tp], int64(math.MinInt64)))...)
	}
	enumerator := inline(encode(1, 2, sized(len(next), assigned, true)))
	reader := encode(int8(4), 1, state, int8(0), len(next), starts, inline(stream))
	subtask := encode(0, 1, reader, 0, int8(0), int8(0), 0, 0)
	operator, _ := hex.DecodeString(id)
	return encode(operator, 1, 128, enumerator, 1, subtask)
}

// consumerState returns the state of a FlinkKafkaConsumer with parallelism 1. Kryo writes its elements.
func consumerState(id string, next offsets) []byte {
	const state, class, notNull, unreadEarliest = "topic-partition-offset-states", 0x57, 1, -915623761775
	stream := encode(5, int16(1), state, 0, 1, "OPERATOR_STATE_DISTRIBUTION_MODE", "UNION", 1, "VALUE_SERIALIZER", []byte("snapshot"), int16(0))
	var starts []byte
	for _, tp := range slices.SortedFunc(maps.Keys(next), offsetmap.TopicPartition.Compare) {
		starts = append(starts, encode(int64(len(stream)))...)
		stream = append(binary.AppendVarint(append(stream, class, notNull, 0), int64(tp.Partition)), notNull)
		last := next[tp] - 1
		if next[tp] == earliest {
			last = unreadEarliest
		}
		stream = append(stream, encode(kryoString(tp.Topic), last)...)
	}
	list := encode(int8(4), 1, state, int8(1), len(next), starts, inline(stream))
	operator, _ := hex.DecodeString(id)
	return encode(operator, 1, 128, int8(0), 1, 0, 1, list, 0, int8(0), int8(0), 0, 0)
}

// kryoString encodes an ASCII string.
func kryoString(s string) []byte {
	switch n := len(s) + 1; {
	case len(s) == 1:
		return []byte{0x80 | byte(n), s[0]}
	case len(s) >= 64:
		return append([]byte{0xc0 | byte(n&0x3f), byte(n >> 6)}, s...)
	}
	b := []byte(s)
	b[len(b)-1] |= 0x80
	return b
}

func inline(b []byte) []byte { return encode(int8(1), "file:/inline", sized(b)) }

func sized(values ...any) []byte {
	b := encode(values...)
	return encode(len(b), b)
}

// encode writes as java.io.DataOutput does. An int has 32 bits.
func encode(values ...any) (b []byte) {
	for _, value := range values {
		switch v := value.(type) {
		case string:
			value = encode(int16(len(v)), []byte(v))
		case int:
			value = int32(v)
		}
		var err error
		if b, err = binary.Append(b, binary.BigEndian, value); err != nil {
			panic(err)
		}
	}
	return b
}

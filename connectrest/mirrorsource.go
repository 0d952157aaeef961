package connectrest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The keys of a MirrorSourceConnector's source partition and source offset
// (MirrorUtils).
const (
	mirrorCluster   = "cluster"
	mirrorTopic     = "topic"
	mirrorPartition = "partition"
	mirrorOffset    = "offset"
)

// MirrorOffsets holds the offsets that Connect stores for a MirrorSourceConnector.
type MirrorOffsets struct {
	// Stored holds the offsets that the connector reads when it starts.
	Stored map[offsetmap.TopicPartition]offsetmap.SourceOffset
	// Foreign holds all other entries, sorted by partition. The connector ignores them
	// or cannot parse them.
	Foreign []ForeignOffset
}

// A ForeignOffset is an entry that a MirrorSourceConnector with the given alias does
// not use. [Offset.Clear] returns the entry that deletes it.
type ForeignOffset struct {
	Offset
	// Reason says why the connector does not use the entry.
	Reason string `json:"reason"`
}

// String returns the raw entry and the reason.
func (f ForeignOffset) String() string {
	return fmt.Sprintf("%s: %s: %s", restapi.Bound(string(f.Partition), 512), restapi.Bound(string(f.Offset.Offset), 512), f.Reason)
}

// MirrorSourceOffsets interprets offsets as a MirrorSourceConnector with the given
// source.cluster.alias does. The connector uses an entry if its partition has exactly
// the keys cluster, topic and partition, the cluster equals alias, and the offset is a
// non-negative integer. All other entries are returned as foreign, with their raw JSON.
//
// Like the connector, MirrorSourceOffsets ignores offset members other than "offset".
// Entries with a null offset are omitted.
//
// It fails if alias is empty, and returns [ErrDuplicatePartition] if a partition
// appears twice.
func MirrorSourceOffsets(alias string, offsets []Offset) (MirrorOffsets, error) {
	if alias == "" {
		return MirrorOffsets{Stored: map[offsetmap.TopicPartition]offsetmap.SourceOffset{}}, fmt.Errorf("offsets of a MirrorSourceConnector: %w", errNoAlias)
	}
	return mirrorSourceOffsets(alias, offsets)
}

// EmptyAliasOffsets is [MirrorSourceOffsets] for a connector whose source.cluster.alias is
// known to be set to "", which a worker accepts.
func EmptyAliasOffsets(offsets []Offset) (MirrorOffsets, error) {
	return mirrorSourceOffsets("", offsets)
}

func mirrorSourceOffsets(alias string, offsets []Offset) (MirrorOffsets, error) {
	m := MirrorOffsets{Stored: make(map[offsetmap.TopicPartition]offsetmap.SourceOffset, len(offsets))}
	seen := make(map[mirrorKey]bool, len(offsets))
	var others []Offset // entries whose partition is not this mirror's
	for i, o := range offsets {
		key, err := mirrorPartitionOf(o.Partition)
		switch {
		case err != nil:
			others = append(others, o)
		case seen[key]:
			return m, fmt.Errorf("offsets of a MirrorSourceConnector: entry %d: %w: %s", i, ErrDuplicatePartition, entryText(o.Partition))
		default:
			seen[key] = true
		}
		if o.IsNull() {
			continue
		}
		var offset offsetmap.SourceOffset
		if err == nil {
			offset, err = mirrorOffsetOf(alias, key, o)
		}
		if err != nil {
			m.Foreign = append(m.Foreign, ForeignOffset{Offset: o, Reason: err.Error()})
			continue
		}
		m.Stored[key.TopicPartition] = offset
	}
	if _, err := newOffsetTable(others); err != nil {
		return m, fmt.Errorf("offsets of a MirrorSourceConnector: %w", err)
	}
	slices.SortFunc(m.Foreign, func(a, b ForeignOffset) int { return bytes.Compare(a.Partition, b.Partition) })
	return m, nil
}

var errNoAlias = errors.New("the alias of the source cluster is empty")

// mirrorKey is the partition of a MirrorSourceConnector of any alias.
type mirrorKey struct {
	cluster string
	offsetmap.TopicPartition
}

func mirrorPartitionOf(raw json.RawMessage) (k mirrorKey, err error) {
	var buffer [maxPlain]plainMember
	members, err := membersOf(buffer[:0], raw)
	if err != nil {
		return k, fmt.Errorf("the partition %w", err)
	}
	if k.cluster, err = stringMember(members, mirrorCluster); err != nil {
		return k, err
	}
	if k.Topic, err = stringMember(members, mirrorTopic); err != nil {
		return k, err
	}
	number := valueOf(members, mirrorPartition)
	if number == nil {
		return k, fmt.Errorf("the partition has no %q", mirrorPartition)
	}
	n, err := strconv.ParseInt(string(number), 10, 32)
	if err != nil || n < 0 {
		return k, wrongValue(mirrorPartition, number, fmt.Sprint("an integer from 0 to ", math.MaxInt32))
	}
	k.Partition = int32(n)
	var extra []string
	for _, m := range members {
		if key := string(m.key); key != mirrorCluster && key != mirrorTopic && key != mirrorPartition {
			extra = append(extra, string(m.key))
		}
	}
	if len(extra) > 0 {
		return k, fmt.Errorf("the partition has the extra key %q, so no task reads this offset", slices.Min(extra))
	}
	return k, k.Validate()
}

func wrongValue(key string, value []byte, want string) error {
	return fmt.Errorf("%q is %s, not %s", key, restapi.Bound(string(value), 64), want)
}

// mirrorOffsetOf returns the offset of an entry whose partition is key.
func mirrorOffsetOf(alias string, key mirrorKey, o Offset) (offset offsetmap.SourceOffset, err error) {
	if key.cluster != alias {
		return offset, fmt.Errorf("%q is %q, not %q", mirrorCluster, restapi.Bound(key.cluster, maxEntryText), alias)
	}
	var buffer [maxPlain]plainMember
	members, err := membersOf(buffer[:0], o.Offset)
	switch raw := valueOf(members, mirrorOffset); {
	case err != nil:
		err = fmt.Errorf("the offset %w", err)
	case raw == nil:
		err = fmt.Errorf("the offset has no %q", mirrorOffset)
	case offset.UnmarshalJSON(raw) != nil || offset.IsNone():
		err = wrongValue(mirrorOffset, raw, fmt.Sprint("an integer from 0 to ", int64(math.MaxInt64)))
	}
	return offset, err
}

func stringMember(members []plainMember, key string) (string, error) {
	switch raw := valueOf(members, key); {
	case raw == nil:
		return "", fmt.Errorf("the partition has no %q", key)
	case raw[0] != '"':
		return "", wrongValue(key, raw, "a string")
	case bytes.IndexByte(raw, '\\') < 0 && utf8.Valid(raw): // nothing to decode
		return string(raw[1 : len(raw)-1]), nil
	default:
		var s string
		err := json.Unmarshal(raw, &s)
		return s, err
	}
}

// MirrorSourceWrites converts writes into entries for [Client.AlterOffsets], sorted by
// topic and partition. Each partition has exactly the keys cluster, topic and
// partition, because tasks ignore entries with any other key. Each offset is null or {"offset":
// M}, where M is the last source offset that was copied.
//
// The error lists every problem: an empty alias, an illegal topic name, a negative
// partition, or a write with the zero value.
func MirrorSourceWrites(alias string, writes map[offsetmap.TopicPartition]offsetmap.Write) ([]Offset, error) {
	entries, err := mirrorSourceWrites(alias, writes)
	if alias == "" {
		return nil, errors.Join(errNoAlias, err)
	}
	return entries, err
}

// EmptyAliasWrites is [MirrorSourceWrites] for a connector whose source.cluster.alias is known to be set to "".
func EmptyAliasWrites(writes map[offsetmap.TopicPartition]offsetmap.Write) ([]Offset, error) {
	return mirrorSourceWrites("", writes)
}

func mirrorSourceWrites(alias string, writes map[offsetmap.TopicPartition]offsetmap.Write) ([]Offset, error) {
	cluster, err := json.Marshal(alias)
	errs := []error{err}
	entries := make([]Offset, 0, len(writes))
	for _, tp := range collect.KeysInOrder(writes) {
		if err := tp.Validate(); err != nil {
			errs = append(errs, err)
			continue
		}
		offset, err := writes[tp].MarshalJSON()
		if err != nil {
			errs = append(errs, fmt.Errorf("%v: %w", tp, err))
			continue
		}
		// A topic name contains no character that JSON escapes.
		partition := fmt.Appendf(nil, `{"%s":%s,"%s":"%s","%s":%d}`, mirrorCluster, cluster, mirrorTopic, tp.Topic, mirrorPartition, tp.Partition)
		entries = append(entries, Offset{Partition: partition, Offset: offset})
	}
	if err := errors.Join(errs...); err != nil {
		return nil, fmt.Errorf("offsets to write for a MirrorSourceConnector: %w", err)
	}
	return entries, nil
}

// MirrorSourceAssigned maps each partition that a running MirrorSourceConnector copies
// to the id of its task. It reads task.assigned.partitions (MirrorSourceTaskConfig)
// from the result of [Client.Tasks].
//
// It fails if a task lacks that key, if an entry is not TOPIC-PARTITION, or if two
// tasks have the same partition.
func MirrorSourceAssigned(tasks []TaskInfo) (map[offsetmap.TopicPartition]int, error) {
	const key = "task.assigned.partitions"
	assigned := make(map[offsetmap.TopicPartition]int)
	for _, t := range tasks {
		list, ok := t.Config[key]
		if !ok {
			return nil, fmt.Errorf("task %d of connector %q has no %s: check that the connector is a MirrorSourceConnector", t.ID.Task, t.ID.Connector, key)
		}
		for s := range strings.SplitSeq(list, ",") {
			tp, err := offsetmap.ParseTopicPartition(strings.TrimSpace(s))
			if err != nil {
				return nil, fmt.Errorf("task %d of connector %q: %s: %w", t.ID.Task, t.ID.Connector, key, err)
			}
			if other, ok := assigned[tp]; ok {
				return nil, fmt.Errorf("connector %q: %v is assigned to task %d and to task %d", t.ID.Connector, tp, other, t.ID.Task)
			}
			assigned[tp] = t.ID.Task
		}
	}
	return assigned, nil
}

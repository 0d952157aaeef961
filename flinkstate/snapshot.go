package flinkstate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Snapshot describes the sources, sinks and other state in a savepoint or checkpoint.
// Its slices are sorted, so equal files give equal snapshots.
type Snapshot struct {
	// Location is the path of the metadata file: a path inside the fs.FS for [Read],
	// and a local path for [ReadDir].
	Location string `json:"location"`

	// MetadataVersion is the version of the metadata format, 2 to 6.
	MetadataVersion int `json:"metadataVersion"`

	// CheckpointID is the number that Flink gave the checkpoint or savepoint.
	CheckpointID int64 `json:"checkpointId"`

	// Kind says whether the state is a checkpoint, a savepoint or the savepoint of a
	// stop. It is known from metadata version 4 (Flink 1.16) on.
	Kind SnapshotKind `json:"kind"`
	// KindReason says why Kind is KindUnknown, and is empty otherwise.
	KindReason string `json:"kindReason,omitempty"`

	// Sources has one entry for each Kafka source, sorted by operator id. It is never
	// empty. Sources are never merged, even if they share a partition.
	Sources []Source `json:"sources"`

	// OtherClusters lists the clusters whose partitions [Snapshot.InCluster] has left out, sorted.
	OtherClusters []string `json:"otherClusters,omitempty"`

	// Sinks lists the transactions of Kafka sinks, sorted by operator id. A sink whose
	// state could not be read is omitted, and [State.NotRead] says why.
	Sinks []Sink `json:"sinks,omitempty"`

	// Operators lists every operator, including sources and sinks, sorted by id.
	Operators []Operator `json:"operators"`

	// InFlight lists the operators with channel state, sorted by operator id. The
	// sources have read those records but the sink has not written them, so starting at
	// C would lose them. Only unaligned checkpoints have channel state.
	InFlight []InFlight `json:"inFlight,omitempty"`

	// Files lists every file that was opened, sorted by name.
	Files []File `json:"files"`

	// Warnings lists problems that affect the positions, sorted by operator id.
	Warnings []Warning `json:"warnings"`
}

// Kind names the kind of a source.
type Kind string

const (
	// KafkaSource is the FLIP-27 source of flink-connector-kafka
	// (org.apache.flink.connector.kafka.source.KafkaSource), also under SQL.
	KafkaSource Kind = "KafkaSource"
	// DynamicKafkaSource is the source of flink-connector-kafka 3.1 and later
	// that reads from several clusters (FLIP-246).
	DynamicKafkaSource Kind = "DynamicKafkaSource"
	// FlinkKafkaConsumer is the source that KafkaSource replaced, last released in
	// flink-connector-kafka 3.x. It stores the offset of the last record read. This
	// package adds one to get the next offset to read.
	FlinkKafkaConsumer Kind = "FlinkKafkaConsumer"
)

// Cluster is one Kafka cluster of a DynamicKafkaSource, as its enumerator knows
// it.
type Cluster struct {
	// ID is the cluster's name in the job's KafkaMetadataService. It may differ from
	// the brokers' cluster id.
	ID string `json:"id"`
	// BootstrapServers holds the cluster's bootstrap.servers. It has several entries if
	// the source's streams use different values.
	BootstrapServers []string `json:"bootstrapServers,omitempty"`
	// Topics lists the topics that the streams read from this cluster.
	Topics []string `json:"topics,omitempty"`
}

// Discovery says whether the enumerator of a source had seen all partitions
// that existed when the job started.
type Discovery string

const (
	// DiscoveryUnknown means that the enumerator does not store this fact, as before
	// flink-connector-kafka 3.1.
	DiscoveryUnknown Discovery = "unknown"
	// DiscoveryFinished means that the initial discovery had finished.
	DiscoveryFinished Discovery = "finished"
	// DiscoveryUnfinished means that the state may not list all partitions.
	DiscoveryUnfinished Discovery = "unfinished"
)

// Source is one operator that reads Kafka.
type Source struct {
	// OperatorID is 32 lower-case hex digits, as Flink prints it.
	OperatorID string `json:"operatorId"`
	// UID is the uid that the job gave the operator, if any. It is stored from metadata
	// version 5 (Flink 2.0) on. Older versions store only its hash, which is
	// OperatorID.
	UID string `json:"uid,omitempty"`
	// Name is the operator's name, from metadata version 5 on.
	Name string `json:"name,omitempty"`
	// Kind says which source it is.
	Kind Kind `json:"kind"`
	// Parallelism is the number of the operator's subtasks.
	Parallelism int `json:"parallelism"`
	// FinishedSubtasks lists the subtasks that had finished (FLIP-147). They store no
	// splits.
	FinishedSubtasks []int `json:"finishedSubtasks,omitempty"`
	// Discovery says whether the enumerator had seen all partitions.
	Discovery Discovery `json:"discovery"`
	// Clusters lists the clusters of a DynamicKafkaSource, sorted by id. It is empty
	// for other sources.
	Clusters []Cluster `json:"clusters,omitempty"`
	// Partitions lists each partition that a reader or the enumerator knows, sorted by
	// topic, partition and cluster. Only a DynamicKafkaSource has clusters: use
	// [Snapshot.InCluster] to select one.
	Partitions []offsetmap.Position `json:"partitions"`
}

// Operator is one operator of the job.
type Operator struct {
	// ID is 32 lower-case hex digits, as Flink prints it.
	ID string `json:"id"`
	// UID and Name are stored from metadata version 5 (Flink 2.0) on.
	UID  string `json:"uid,omitempty"`
	Name string `json:"name,omitempty"`
	// Parallelism and MaxParallelism are numbers of subtasks and key groups.
	Parallelism    int `json:"parallelism"`
	MaxParallelism int `json:"maxParallelism"`
	// States holds the operator's list and broadcast states, by name.
	States []State `json:"states,omitempty"`
	// Keyed reports whether the operator has keyed state.
	Keyed bool `json:"keyed,omitempty"`
	// Bytes are the sizes of what the operator has stored.
	Bytes Sizes `json:"bytes,omitzero"`
	// BeyondCopying describes state that a job that only copies records would not have.
	// Such state may hold records, or results computed from records, that are not in
	// the target. Known state of Kafka sources and sinks is not listed.
	BeyondCopying []string `json:"beyondCopying,omitempty"`
	// FullyFinished reports that all subtasks had finished (FLIP-147). Flink then
	// stores no state for the operator, so its type is unknown.
	FullyFinished bool `json:"fullyFinished,omitempty"`
	// FinishedSubtasks lists the finished subtasks if only some had finished.
	FinishedSubtasks []int `json:"finishedSubtasks,omitempty"`
	// Skipped says why the operator is not in [Snapshot.Sources]. It is empty for a
	// source.
	Skipped string `json:"skipped,omitempty"`
}

// StateKind says how Flink redistributes a state on restore (OperatorStateHandle.Mode).
type StateKind string

const (
	ListState      StateKind = "list"      // SPLIT_DISTRIBUTE: each element to one subtask
	UnionListState StateKind = "union"     // UNION: all elements to each subtask
	BroadcastState StateKind = "broadcast" // BROADCAST: the same to each subtask
)

// State is one list or broadcast state of an operator, over all subtasks.
type State struct {
	Name string    `json:"name"`
	Kind StateKind `json:"kind"`
	// Elements is the number of elements that the subtasks have stored.
	Elements int `json:"elements"`
	// Holds describes the elements. It is empty if they were not read or not
	// recognized.
	Holds string `json:"holds,omitempty"`
	// NotRead says why state that may belong to a Kafka sink could not be read.
	NotRead string `json:"notRead,omitempty"`
}

// Sizes holds state sizes in bytes, as recorded in the metadata. For incremental
// checkpoints, shared files count in full.
type Sizes struct {
	// Operator is the size of list and broadcast states, with their headers.
	Operator int64 `json:"operator,omitempty"`
	// Raw is the size of raw operator state, which operators write themselves.
	Raw int64 `json:"raw,omitempty"`
	// Keyed is the size of managed and raw keyed state.
	Keyed int64 `json:"keyed,omitempty"`
	// Coordinator is the size of the coordinator's state.
	Coordinator int64 `json:"coordinator,omitempty"`
	// Channels is the size of the in-flight records.
	Channels int64 `json:"channels,omitempty"`
}

// InFlight is the channel state of one operator: records that were on their
// way through the job when an unaligned checkpoint was taken.
type InFlight struct {
	OperatorID string `json:"operatorId"`
	UID        string `json:"uid,omitempty"`
	Name       string `json:"name,omitempty"`
	// Handles is the number of channel state handles, of inputs and outputs.
	Handles int `json:"handles"`
	// Bytes is the size of the channel state, as recorded in the metadata.
	Bytes int64 `json:"bytes"`
}

// File is one file that was opened and read to its end.
type File struct {
	// Name is the file's name in the state: a path relative to the metadata, or an
	// absolute URI with user-info replaced by [offsetmap.SecretMark]. It does not
	// change when a savepoint is moved. For the metadata file, it is the file's own
	// name, normally _metadata.
	Name string `json:"name"`
	// Size is in bytes.
	Size int64 `json:"size"`
	// SHA256 is the hash of the whole file in lower-case hex. It is empty with
	// [WithoutHashes].
	SHA256 string `json:"sha256"`
}

// SnapshotKind says why Flink wrote the state. It does not show what happened to the
// job afterwards: a stop can fail after its savepoint is complete, and the job then
// keeps running.
type SnapshotKind string

const (
	// KindUnknown means that the kind is not stored, or is in an unknown format.
	// [Snapshot.KindReason] says which.
	KindUnknown SnapshotKind = "unknown"
	// KindCheckpoint is a retained checkpoint.
	KindCheckpoint SnapshotKind = "checkpoint"
	// KindSavepoint is a savepoint taken without stopping the job. From Flink 1.15 on,
	// it does not commit the transactions of exactly-once sinks (FLIP-203).
	KindSavepoint SnapshotKind = "savepoint"
	// KindStopWithSavepoint is the savepoint of a stop without drain
	// (PostCheckpointAction SUSPEND).
	KindStopWithSavepoint SnapshotKind = "stop-with-savepoint"
	// KindStopWithDrain is the savepoint of a stop with drain (PostCheckpointAction
	// TERMINATE), which advances event time to its end.
	KindStopWithDrain SnapshotKind = "stop-with-drain"
)

// Stopped reports whether the savepoint was taken to stop the job.
func (k SnapshotKind) Stopped() bool {
	return k == KindStopWithSavepoint || k == KindStopWithDrain
}

// Classes in org.apache.flink.runtime.checkpoint that identify the kind. Flink uses these names
// to restore, so they cannot change.
const (
	classProperties = "org.apache.flink.runtime.checkpoint.CheckpointProperties"
	classCheckpoint = "org.apache.flink.runtime.checkpoint.CheckpointType"
	classSavepoint  = "org.apache.flink.runtime.checkpoint.SavepointType"
	classAction     = "org.apache.flink.runtime.checkpoint.SavepointType$PostCheckpointAction"
)

// KindVersion is the first metadata version that stores the kind, in its
// CheckpointProperties (MetadataV4Serializer, Flink 1.16).
const KindVersion = 4

// snapshotKind reads the kind from the checkpoint properties at the end of the
// metadata. It follows the object's fields and ignores names elsewhere in the stream.
func snapshotKind(properties *javaObject) (kind SnapshotKind, reason string) {
	unknown := func(format string, args ...any) (SnapshotKind, string) {
		return KindUnknown, fmt.Sprintf(format, args...)
	}
	if properties == nil {
		return unknown("the checkpoint properties are not in a known format")
	}
	if properties.class != classProperties {
		return unknown("the checkpoint properties are of class %q, not %s", properties.class, classProperties)
	}
	t := properties.fields["checkpointType"]
	if t == nil {
		return unknown("the checkpoint properties have no field checkpointType")
	}
	switch t.class {
	case classCheckpoint:
		return KindCheckpoint, ""
	case classSavepoint:
	default:
		return unknown("the checkpoint type is of class %q, neither %s nor %s", t.class, classCheckpoint, classSavepoint)
	}
	action := t.fields["postCheckpointAction"]
	if action == nil || action.class != classAction {
		return unknown("the savepoint type has no post-checkpoint action")
	}
	switch action.text {
	case "NONE":
		return KindSavepoint, ""
	case "SUSPEND":
		return KindStopWithSavepoint, ""
	case "TERMINATE":
		return KindStopWithDrain, ""
	default:
		return unknown("the post-checkpoint action %q is not NONE, SUSPEND or TERMINATE", action.text)
	}
}

// minPrefix is the fewest hex digits of an operator id that select a source.
const minPrefix = 4

// Source returns the source that selector matches. An empty selector matches the job's
// only source.
//
// A selector is an operator id, a uid or a name. If none of these matches, it may be a
// prefix of an operator id with at least 4 hex digits, in upper or lower case. A uid
// also works before metadata version 5, because the operator id is its murmur3 hash.
//
// If the selector does not match exactly one source, the error is a [*SelectorError]
// that lists the choices. This includes a selector that is the uid of one source and
// the name of another, and the id or uid of an operator that is not a source. [Snapshot.Select]
// returns several sources.
func (s *Snapshot) Source(selector string) (Source, error) {
	if selector == "" {
		if len(s.Sources) == 1 {
			return s.Sources[0], nil
		}
		return Source{}, s.selectorError("", "the job has %d sources and none was selected", len(s.Sources))
	}
	hash, digits := uidHash(selector), strings.ToLower(selector)
	identifies := func(id, uid, _ string) bool { return id == digits || id == hash || uid == selector }
	for _, fits := range []func(id, uid, name string) bool{
		func(id, uid, name string) bool { return identifies(id, uid, name) || name == selector },
		func(id, _, _ string) bool { return len(digits) >= minPrefix && strings.HasPrefix(id, digits) },
	} {
		found := collect.Without(s.Sources, func(src Source) bool { return !fits(src.OperatorID, src.UID, src.Name) })
		if len(found) > 1 {
			return Source{}, s.selectorError(selector, "%q matches %d sources", selector, len(found))
		}
		for _, op := range s.Operators {
			if op.Skipped != "" && (identifies(op.ID, op.UID, op.Name) || len(found) == 0 && fits(op.ID, op.UID, op.Name)) {
				return Source{}, s.selectorError(selector, "%q is operator %s, which %s", selector, label(op.ID, op.UID, op.Name), op.Skipped)
			}
		}
		if len(found) == 1 {
			return found[0], nil
		}
	}
	return Source{}, s.selectorError(selector, "%q matches no source", selector)
}

// Select is like [Snapshot.Source], but an empty selector matches all sources. That fails if two
// of them share a partition.
func (s *Snapshot) Select(selector string) (Selection, error) {
	if selector != "" {
		source, err := s.Source(selector)
		if err != nil {
			return nil, err
		}
		return Selection{source}, nil
	}
	if len(s.Sources) == 0 {
		return nil, s.selectorError("", "the job has no sources")
	}
	if shared := sharedPartitions(s.Sources); len(shared) > 0 {
		return nil, s.selectorError("", "two of the job's %d sources read the same partition, and none was selected", len(s.Sources))
	}
	return s.Sources, nil
}

// A Selection holds sources of one job.
type Selection []Source

// Positions returns the partitions of all sources, sorted.
func (s Selection) Positions() []offsetmap.Position {
	if len(s) == 1 {
		return s[0].Partitions
	}
	var all []offsetmap.Position
	for i := range s {
		all = append(all, s[i].Partitions...)
	}
	slices.SortStableFunc(all, func(a, b offsetmap.Position) int { return a.Compare(b.TopicPartition) })
	return all
}

// Topics returns the topics of all sources, sorted.
func (s Selection) Topics() []string {
	var topics []string
	for _, p := range s.Positions() {
		if len(topics) == 0 || topics[len(topics)-1] != p.Topic {
			topics = append(topics, p.Topic)
		}
	}
	return topics
}

func (s *Snapshot) selectorError(selector, format string, args ...any) *SelectorError {
	e := &SelectorError{Selector: selector, Reason: fmt.Sprintf(format, args...)}
	for _, src := range s.Sources {
		src.Partitions = nil
		e.Choices = append(e.Choices, src)
	}
	return e
}

// operator returns the operator with an id. For an unknown id, it returns an empty one that is not stored.
func (s *Snapshot) operator(id string) *Operator {
	for i := range s.Operators {
		if s.Operators[i].ID == id {
			return &s.Operators[i]
		}
	}
	return &Operator{}
}

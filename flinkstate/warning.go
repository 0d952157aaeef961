package flinkstate

import (
	"cmp"
	"slices"
)

// A Warning describes something in the state that affects the use of the positions.
type Warning struct {
	Code WarningCode `json:"code"`
	// OperatorID, UID and Name say which operator it is about.
	OperatorID string `json:"operatorId"`
	UID        string `json:"uid,omitempty"`
	Name       string `json:"name,omitempty"`
	// Text says what was found and what follows from it.
	Text string `json:"text"`
}

// WarningCode is the type of a [Warning].
type WarningCode string

const (
	// RecordsInFlight means that the operator has channel state: the sources have read
	// records that are not in the target.
	RecordsInFlight WarningCode = "records-in-flight"
	// OperatorFinished means that all subtasks of an operator have finished and no
	// state is stored. The operator may have been a source.
	OperatorFinished WarningCode = "operator-finished"
	// SourceFinished means that the enumerator had assigned splits but no reader holds
	// any. A bounded source has reached its end.
	SourceFinished WarningCode = "source-finished"
	// SplitsFinished means that some, but not all, assigned partitions are no longer
	// held by a reader.
	SplitsFinished WarningCode = "splits-finished"
	// SubtasksFinished means that some subtasks of the source have finished.
	SubtasksFinished WarningCode = "subtasks-finished"
	// SubtaskMissing means that an unfinished subtask of the source has no reader
	// state.
	SubtaskMissing WarningCode = "subtask-missing"
	// DiscoveryNotFinished means that the state may not list all partitions.
	DiscoveryNotFinished WarningCode = "discovery-not-finished"
	// EnumeratorMissing means that the source has no enumerator state, so only the
	// partitions that readers hold are known.
	EnumeratorMissing WarningCode = "enumerator-missing"
	// SourceUnidentified means that a source's type is unknown because it has no split
	// and lists no partition. It is also used for a HybridSource that reads Kafka,
	// which is not supported.
	SourceUnidentified WarningCode = "source-unidentified"
	// SplitsBounded means that splits have stopping offsets. A replicator that starts
	// at the next offset does not stop at those offsets.
	SplitsBounded WarningCode = "splits-bounded"
	// PartitionsShared means that two sources hold the same partition.
	PartitionsShared WarningCode = "partitions-shared"
	// OffsetsEmpty means that a FlinkKafkaConsumer's list of offsets is empty. From
	// Flink 1.15 on, a stop with savepoint leaves the list empty if no checkpoint was
	// taken before it, even if records were copied.
	OffsetsEmpty WarningCode = "offsets-empty"
	// OffsetsMayBeStale means that a FlinkKafkaConsumer's offsets may come from the
	// last checkpoint, and so be older than what the job had copied. From Flink 1.15
	// on, a stop with savepoint cancels that source before its state is written.
	OffsetsMayBeStale WarningCode = "offsets-may-be-stale"
	// SeveralClusters means that a DynamicKafkaSource holds partitions of several
	// clusters. Select one with [Snapshot.InCluster].
	SeveralClusters WarningCode = "several-clusters"
)

// Unfit reports whether a warning with this code makes the positions unusable for a
// plan, regardless of the brokers' state. Either records were read but not written to
// the target, or it is unknown what was read. Warnings with other codes must be checked
// for each partition.
func (c WarningCode) Unfit() bool {
	switch c {
	case RecordsInFlight, OperatorFinished, SourceFinished, SplitsFinished, SubtaskMissing,
		DiscoveryNotFinished, SourceUnidentified, PartitionsShared,
		OffsetsEmpty, OffsetsMayBeStale, SeveralClusters:
		return true
	default:
		return false
	}
}

func sortWarnings(ws []Warning) {
	slices.SortFunc(ws, func(a, b Warning) int {
		return cmp.Or(
			cmp.Compare(a.OperatorID, b.OperatorID),
			cmp.Compare(a.Code, b.Code),
			cmp.Compare(a.Text, b.Text),
		)
	})
}

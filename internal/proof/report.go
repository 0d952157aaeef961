package proof

import (
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Outcome is the overall result of a [Run].
type Outcome string

// The outcomes of a run, the first that applies.
const (
	// Failed: a partition failed.
	Failed Outcome = "failed"
	// ProgressWithoutRecords: the connector has committed offsets for records that the
	// target does not have. Run never returns it, because only the caller knows the
	// connector's offsets.
	ProgressWithoutRecords Outcome = "progress-without-records"
	// Proven: every partition is proven or has nothing to copy, and at least one
	// is proven.
	Proven Outcome = "proven"
	// NothingToCopy: no partition has anything to copy, so nothing is proven.
	NothingToCopy Outcome = "nothing-to-copy"
	// NoProgress: records are pending, and no source record has reached the target in
	// any partition.
	NoProgress Outcome = "no-progress"
	// NotProven: any other case; see the outcomes of the partitions.
	NotProven Outcome = "not-proven"
)

// PartitionOutcome is the result of comparing one partition.
type PartitionOutcome string

// The outcomes of a partition, the first that applies.
const (
	// PartitionFailed: records are missing, altered, out of order or early.
	// Only a copier that is rewound can repair the copy, for a later run.
	PartitionFailed PartitionOutcome = "failed"
	// PartitionUnread: a log could not be read completely; Reason says why.
	PartitionUnread PartitionOutcome = "unread"
	// PartitionHidden: records are pending under read_committed, and an open
	// transaction on the target hides later records.
	PartitionHidden PartitionOutcome = "hidden-by-open-transaction"
	// PartitionWithoutRecords: as for a whole run.
	PartitionWithoutRecords PartitionOutcome = "progress-without-records"
	// PartitionPending: records are not there yet, or not all of the target was
	// read in time.
	PartitionPending PartitionOutcome = "pending"
	// PartitionUnprovable: every record that can be compared matches, but retention or
	// compaction removed the rest.
	PartitionUnprovable PartitionOutcome = "unprovable"
	// PartitionNothingToCopy: the source has no readable record from C to the end.
	PartitionNothingToCopy PartitionOutcome = "nothing-to-copy"
	// PartitionWaiting: nothing is readable from C to the end, and an open
	// transaction on the source holds back later records from read_committed
	// consumers, including the connector. It is neither lag nor loss.
	PartitionWaiting PartitionOutcome = "waits-for-open-transaction"
	// PartitionProven: the target has the source's sequence.
	PartitionProven PartitionOutcome = "proven"
)

// isComplete reports whether the target has every record that it must have.
func (o PartitionOutcome) isComplete() bool {
	return o == PartitionProven || o == PartitionNothingToCopy
}

// Report is what a run found.
type Report struct {
	Outcome    Outcome           `json:"outcome"`
	Total      Counts            `json:"total"`
	Partitions []PartitionReport `json:"partitions"` // by source topic and partition
}

// PartitionReport is the result for one partition.
type PartitionReport struct {
	Source    offsetmap.TopicPartition `json:"source"`
	Target    offsetmap.TopicPartition `json:"target"`
	Next      offsetmap.NextOffset     `json:"next"`
	End       offsetmap.NextOffset     `json:"end"`
	TargetEnd offsetmap.NextOffset     `json:"targetEnd"`

	Outcome PartitionOutcome `json:"outcome"`
	Reason  string           `json:"reason,omitempty"`
	// Remarks is the end of a failed partition's Reason, after the counts of its faults.
	Remarks string `json:"-"`
	// Limits lists what the engine knows to limit the outcome. The caller adds those of its options.
	Limits []Limit `json:"limits,omitempty"`

	// SourceRead and TargetRead are the offsets up to which the logs were read.
	SourceRead offsetmap.NextOffset `json:"sourceRead"`
	TargetRead offsetmap.NextOffset `json:"targetRead"`
	// SourceExpired is how many offsets from C to the end were gone before they
	// could be read. They may or may not have held records.
	SourceExpired int64 `json:"sourceExpired"`
	// TargetExpired is how many target offsets were gone before this run could read them.
	TargetExpired int64 `json:"-"`
	// Compacted says that compaction had removed source records, whose copies count as foreign.
	Compacted bool `json:"compacted,omitempty"`
	// Untimed says that timestamps were not compared.
	Untimed bool `json:"untimed,omitempty"`
	// Recreated says that the last records that were compared earlier have changed.
	Recreated bool `json:"recreated,omitempty"`
	// Divergence is set with Recreated.
	Divergence Divergence `json:"-"`
	// Epochs are those in which the logs were read. They are set only if marks are checked.
	Epochs Epochs `json:"-"`
	// MustRepeat says that the progress must not be saved, because an election during the run
	// could hide a later truncation. Epochs are then those from before the election.
	MustRepeat bool `json:"-"`
	// Moved says whether any record of the source was seen on the target.
	Moved bool `json:"moved"`
	// Lag is how many readable source records, those read beyond the end
	// included, the target has not reached.
	Lag int64 `json:"lag"`
	// Unread counts the source offsets up to the end that were not read, because the target
	// lags too far. At most this many records are pending in addition to Lag.
	Unread int64 `json:"unread"`

	// Waits is the offset of the first readable source record that is not there
	// yet, null when none is known.
	Waits offsetmap.NextOffset `json:"waits"`

	// BlamesRemoval says that the partition is unprovable only because the target may have removed copies.
	BlamesRemoval bool `json:"-"`
	// TrimmedBelow is set by [RunUnordered]. It follows the last source record that the target lacks, and
	// that precedes the copies with which a trimmed target partition begins. It is 0 if there is none.
	TrimmedBelow int64 `json:"-"`

	// Start is where the comparison began.
	Start Alignment `json:"-"`

	First    First     `json:"first"`
	Counts   Counts    `json:"counts"`
	Examples []Example `json:"examples,omitempty"`
	// Missing lists the offsets of the missing records that this run has read, in order. It has
	// at most 65,536 runs, and is set only in a final report.
	Missing []OffsetRun `json:"-"`
	// MayBeMissing lists the runs of unprovable records that missing ones or Waits closely follow. A hole
	// shows only how many copies the target has deleted, so any of these may be the records that it never had.
	MayBeMissing []OffsetRun `json:"-"`
}

// OffsetRun is the offsets From..To-1.
type OffsetRun struct{ From, To int64 }

// maxMissingRuns bounds the memory for a partition that has lost scattered records.
const maxMissingRuns = 1 << 16

// withOffset appends an offset to runs, unless they are full.
func withOffset(runs []OffsetRun, offset int64) []OffsetRun {
	switch n := len(runs); {
	case n > 0 && runs[n-1].To == offset:
		runs[n-1].To++
	case n < maxMissingRuns:
		runs = append(runs, OffsetRun{offset, offset + 1})
	}
	return runs
}

// Progress says how far a run is.
type Progress struct {
	Partitions int // all
	Decided    int // those that need no more reading
	// WaitsFor is the first source partition that is not decided, if there is one.
	WaitsFor offsetmap.TopicPartition
	Counts   Counts
	// Unread is the total over all partitions; see [PartitionReport].
	Unread int64
	// ReplicationLag counts the source records that are not on the target yet, whether or not
	// the run has read them. It is valid only if Measured is true.
	ReplicationLag int64
	Measured       bool
}

// Count returns how many partitions have the outcome.
func (r Report) Count(o PartitionOutcome) int {
	n := 0
	for _, p := range r.Partitions {
		if p.Outcome == o {
			n++
		}
	}
	return n
}

// Conclude makes the report of a run from those of its partitions.
func Conclude(parts []PartitionReport) Report {
	r := Report{Partitions: parts}
	var moved, waits bool
	for _, p := range parts {
		r.Total = r.Total.Plus(p.Counts)
		moved = moved || p.Moved
		if p.Outcome == PartitionPending && p.Counts.Pending > 0 {
			waits = true
		}
	}
	nothing, proven := r.Count(PartitionNothingToCopy), r.Count(PartitionProven)
	switch {
	case r.Count(PartitionFailed) > 0:
		r.Outcome = Failed
	case r.Count(PartitionWithoutRecords) > 0:
		r.Outcome = ProgressWithoutRecords
	case nothing == len(parts):
		r.Outcome = NothingToCopy
	case nothing+proven == len(parts):
		r.Outcome = Proven
	case waits && !moved:
		r.Outcome = NoProgress
	default:
		r.Outcome = NotProven
	}
	return r
}

// faults describes the faults as text.
func (c Counts) faults() string {
	var parts []string
	for _, f := range []struct {
		n    int64
		what Fault
	}{{c.Missing, Missing}, {c.Altered, Altered}, {c.OutOfOrder, OutOfOrder}, {c.Early, Early}} {
		if f.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", f.n, f.what))
		}
	}
	return strings.Join(parts, ", ")
}

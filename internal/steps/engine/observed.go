package engine

import (
	"cmp"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Goal is the state of the migration that the caller asks [Next] to reach.
type Goal string

const (
	Apply    Goal = "apply"    // Connect holds the plan's offsets, the connector stays STOPPED
	Verify   Goal = "verify"   // like Apply, but only checks and never writes
	Start    Goal = "start"    // the connector runs from the plan's offsets
	Rollback Goal = "rollback" // Flink can resume, from its old state or from C'
	Restore  Goal = "restore"  // Connect holds what a backup holds; the connector stays STOPPED
	Widen    Goal = "widen"    // the connector has the config of another wave, STOPPED
	Continue Goal = "continue" // a wave that was stopped for another wave runs again
	// CommitToGroup checks that C' may be committed to Flink's group. It performs no
	// operation.
	CommitToGroup Goal = "commit-boundary"
	// RewriteSavepoint checks that C' may be written to a savepoint.
	RewriteSavepoint Goal = "rewrite-savepoint"
	// ManualFailback checks that an operator may give C' to Flink manually.
	ManualFailback Goal = "hand-back"
	// OldSavepoint checks that Flink may restore the plan's savepoint. It needs no C'.
	OldSavepoint Goal = "old-savepoint"
)

// IsFailback reports whether the goal returns the topics to Flink.
func (g Goal) IsFailback() bool {
	return g == CommitToGroup || g == RewriteSavepoint || g == ManualFailback || g == OldSavepoint
}

type (
	// Offsets holds Connect's offset for each source partition.
	Offsets = map[offsetmap.TopicPartition]offsetmap.SourceOffset
	// Ends holds an end offset for each source partition.
	Ends = map[offsetmap.TopicPartition]offsetmap.NextOffset
	// Measurements holds the measured offsets for each source partition.
	Measurements = map[offsetmap.TopicPartition]offsetmap.Measured
)

// Observed is the live state at one time.
type Observed struct {
	Now time.Time

	SourceID   offsetmap.Fact[string] // cluster ids, as the brokers report them
	TargetID   offsetmap.Fact[string]
	ProducerID offsetmap.Fact[string] // the cluster that the data producer reaches

	Worker    offsetmap.Fact[Versions]  // of the worker and of MirrorSourceConnector
	Connector offsetmap.Fact[Connector] // absent: the worker has no such connector
	Config    offsetmap.Fact[string]    // digest of its config
	// OtherConfig has a finding for each setting in which the connector's config differs
	// from the caller's. It is empty if the caller gives no config.
	OtherConfig []offsetmap.Finding
	// Resource has a finding for each reason why the resource that owns the connector would not keep
	// it stopped, or could not start it.
	Resource []offsetmap.Finding
	Stored   offsetmap.Fact[Stored] // its Connect offsets
	// KeepsOffsets is true if the workers cannot delete an offset. Only a rollback depends on it.
	KeepsOffsets bool
	// Settled is true if Stored and the target end offsets were the same in two reads. The
	// reads are further apart than the worker's flush timeout, with no task in between. End
	// offsets that other writers may move (checkid.TargetEndsMoved) are ignored. It is also true if the
	// journal shows that the connector had settled earlier, and nothing has changed since.
	Settled bool
	// StayedStopped is true if the connector has been STOPPED for longer than a resume takes to
	// become visible.
	StayedStopped bool

	// Measured holds every partition of the plan's topics, measured freshly.
	Measured offsetmap.Fact[Measurements]
	// MeasuredEarlier holds the partitions of the plan's earlier waves. It is absent if those
	// waves have no topics other than the plan's own.
	MeasuredEarlier offsetmap.Fact[Measurements]
	// Earlier holds the history of each earlier wave, by digest: see [CheckEarlierHistories]. It is
	// read with History, and is meaningless if History is unknown.
	Earlier map[string]History
	// Open has a finding for each target partition that has an open transaction, or that
	// could not be checked for one.
	Open []offsetmap.Finding
	// Group holds the committed offsets of the plan's group. It is read only for a start, and
	// only if the plan has a group. Absent means that the group is gone or has no offsets.
	Group offsetmap.Fact[Ends]
	// Flink has a finding for each fact about the old job that contradicts the plan or could
	// not be read. It is empty if there is no Flink endpoint to ask.
	Flink []offsetmap.Finding
	// Active lists the target topics that the connector has written since its
	// active topics were last reset (KIP-558). Absent: the worker does not track
	// them.
	Active offsetmap.Fact[[]string]

	// The caller's input for Widen and Continue: the digest of the wanted config, the topics of
	// aborted waves, and waivers in addition to the plan's.
	WantedConfig  string
	AbortedTopics []string
	Acceptances   []offsetmap.Acceptance

	History offsetmap.Fact[History] // what the journal holds of this plan
}

// Versions are those of the worker and the connector. They determine the meaning of a
// config and of an absent offset.
type Versions struct {
	Worker string
	Plugin string
}

const stateStopped = "STOPPED"

// Connector is the state of the connector as the worker shows it.
type Connector struct {
	State string // RUNNING, PAUSED, STOPPED, ...
	Tasks int    // tasks that still exist
}

// IsIdle reports whether the connector is STOPPED, with no task left.
func (c Connector) IsIdle() bool { return c.State == stateStopped && c.Tasks == 0 }

// Stored is the set of offsets that Connect stores under the connector's name.
type Stored struct {
	Offsets Offsets
	Foreign []string // entries with another format or alias, as text
}

// History is the journal's record of one plan, plus what the caller has done for the plan
// since.
type History struct {
	Planned bool // the plan was made with this journal
	// Written: an apply of the plan was sent, or was about to be, and no later restore is
	// known to have completed.
	Written bool
	Created bool // this migration created the connector, and no other plan has used it
	// StartEnds holds the target end offsets recorded before the first resume. It is nil
	// if no start was recorded.
	StartEnds Ends
	Resumed   bool // a resume was sent, or was about to be
	// ResumePending: a resume has an unknown outcome, so it may still take effect, even after a
	// stop.
	ResumePending bool
	RolledBack    bool // a rollback was begun
	// RollbackDone: the plan's last rollback completed, and no plan has resumed the connector
	// since.
	RollbackDone bool
	// Proven: since the last resume, a proof completed and found every record on the target,
	// and no proof has failed.
	Proven bool
	// ReturnedToFlink: this plan was, or may have been, returned to Flink.
	ReturnedToFlink bool
	// StartConflict: the check after the resume found that another client had changed the offsets,
	// so the connector may not have started at C.
	StartConflict bool
	// ProofFailed: a proof found a fault on the target. Only a later proof that compares
	// the same records again, and finds all of them, clears it.
	ProofFailed bool
	// TopicIDs are the ids that the journal has for topics with added partitions.
	TopicIDs map[string]offsetmap.TopicID
	Deleted  bool // the connector was deleted for this plan, or was about to be
	Stopped  bool // a stop was sent for this plan at some time, so the connector was seen running
	// StoppedNow is true if the worker accepted a stop from the caller during this goal. That
	// stop overrides any pending resume.
	StoppedNow bool
	// Restored: a restore of an offsets backup began after this plan was made. A restore that
	// only returns the wave to the offsets at which it stopped does not count.
	Restored bool
	// StoppedForWave: the connector was stopped for another wave, or was about to be, and not
	// resumed for this plan since.
	StoppedForWave bool
	// ResumedSinceStop: a resume of the plan was sent, or was about to be, since the connector was
	// last stopped for another wave or a rollback.
	ResumedSinceStop bool
	// ResumedFrom holds Connect's offsets at the final check before the resume that ResumedSinceStop refers to.
	// It is nil if that resume was a start.
	ResumedFrom Offsets
	// OffsetsAtStop holds each topic's [DigestByTopic] digest from the connector's last stop. It omits topics
	// for which the journal has none.
	OffsetsAtStop map[string]string
	// EndsAtStop holds the target end offsets that the first widen or rollback recorded after
	// the connector last ran. It is nil if the journal has none.
	EndsAtStop Ends
	// Progress holds the progress recorded at stops since the plan was made. A later resume does
	// not clear it.
	Progress map[offsetmap.TopicPartition]offsetmap.CameTo
	// OtherStarted is the digest of another plan that was started on the connector since
	// this one was made, and not rolled back; empty when there is none.
	OtherStarted string
	// OtherIncludesPlan says that the plan in OtherStarted lists this plan as an earlier wave.
	OtherIncludesPlan bool
	// OtherWriting is the digest of another plan that began to write offsets after this plan was
	// made, if that write may still be in flight. It is empty if there is none.
	OtherWriting string
	// OtherReturned is the digest of another plan that was, or may have been, returned to Flink
	// after this plan or its savepoint was made. It is empty if there is none.
	OtherReturned string
	// UpdatedConfig is the digest of the config that the last finished update has set. It is empty if there was none.
	UpdatedConfig string
	// AddedTopics lists the topics that updates have added, or have tried to add. A topic can be repeated.
	AddedTopics []string
}

// ConfigOf returns the digest of the config that is approved for the plan.
func (h History) ConfigOf(plan *offsetmap.Plan) string {
	return cmp.Or(h.UpdatedConfig, plan.Body.Connector.Config)
}

// An Action is one operation for the caller to perform.
type Action string

const (
	Done        Action = "done"         // the goal is reached
	AwaitTasks  Action = "await-tasks"  // STOPPED, but tasks are still there, or no worker has it
	AwaitResume Action = "await-resume" // a resume that was begun may still take effect
	Settle      Action = "settle"       // wait for stragglers: see Observed.Settled
	Write       Action = "write"        // alter the Connect offsets of Decision.Writes
	RecordStart Action = "record-start" // write the target's ends to the journal
	Resume      Action = "resume"       // resume the connector, once
	Stop        Action = "stop"         // stop the connector
	PutConfig   Action = "put-config"   // give the STOPPED connector the wanted config
	Delete      Action = "delete"       // delete the connector that this migration created
	Reverse     Action = "reverse"      // read C' from the settled offsets
)

// A Decision is one operation or a refusal.
type Decision struct {
	Action Action
	Writes []Change // for Write, sorted
	// Accepted lists the findings that Observed.Acceptances waived, sorted.
	Accepted []offsetmap.Finding
	// Refusal says why no operation is allowed. If it is set, Action is empty.
	Refusal *Refusal
}

// Change is the offset change of one partition in a [Write].
type Change struct {
	offsetmap.TopicPartition
	Write offsetmap.Write
}

// Reason classifies a refusal by what a caller can do about it.
type Reason string

const (
	// Moved means that the live state no longer matches the plan, or the plan has expired. Make
	// a new plan.
	Moved Reason = "moved"
	// Unknown means that a required fact could not be read. Try again.
	Unknown Reason = "unknown"
	// Blocked means that the plan does not allow the operation, whatever the live state is.
	Blocked Reason = "blocked"
)

// Refusal says why nothing is done. Nothing was written for this decision.
type Refusal struct {
	Reason   Reason
	Findings []offsetmap.Finding // sorted
}

package statetopic

import (
	"maps"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Phase says what a connector is meant to do.
type Phase string

// In the first three phases, the connector's files govern it. In the others, a migration does.
const (
	Running  Phase = "running"
	Stopped  Phase = "stopped"
	Absent   Phase = "absent"
	Cutover  Phase = "cutover"
	Rollback Phase = "rollback" // the old job has not been given its offsets yet
	Returned Phase = "returned" // it has, or may have
)

// InService reports whether the connector's files govern it.
func (p Phase) InService() bool { return p == Running || p == Stopped || p == Absent }

// A Record is what was last decided about a connector.
type Record struct {
	// Key is the connector's name and one of its topics, because two Connect clusters can use the same name.
	Key       string    `json:"-"`
	Connector string    `json:"connector"`
	Phase     Phase     `json:"phase"`
	ChangedAt time.Time `json:"changedAt"`
	By        string    `json:"by,omitempty"`
	// AppliedAt is the time of the last update, if that was unattended. AppliedBy is the process that has made it.
	AppliedAt time.Time `json:"appliedAt,omitzero"`
	AppliedBy string    `json:"appliedBy,omitempty"`
	// PausedAt is when a cutover or a rollback began its pause.
	PausedAt time.Time `json:"pausedAt,omitzero"`
	// Origin identifies the cutover that put the connector in service, and Revision the last update since.
	Origin   string `json:"origin,omitempty"`
	Revision string `json:"revision,omitempty"`

	SourceCluster string `json:"sourceCluster,omitempty"`
	TargetCluster string `json:"targetCluster,omitempty"`
	// Config is the approved config, with its secrets redacted.
	Config map[string]string `json:"config,omitempty"`
	// ConfigDigest is the digest of that config. The journals of early releases have only the digest.
	ConfigDigest string `json:"configDigest,omitempty"`
	// Topics has the source topics. It lacks those that a pattern has matched since the last update.
	Topics map[string]Topic `json:"topics,omitempty"`

	// Job names the job that the connector has replaced. Jobs with the ids in OtherJobs only share its name.
	Job       string   `json:"job,omitempty"`
	OtherJobs []string `json:"otherJobs,omitempty"`
	// Savepoint is that job's final savepoint, if it has one.
	Savepoint string `json:"savepoint,omitempty"`
	// RollbackUntil is the end of the rollback window. It is zero if there is none.
	RollbackUntil time.Time `json:"rollbackUntil,omitzero"`
	// RepairedAt is the time of the last repair. Lost counts the source offsets whose loss all repairs have accepted.
	RepairedAt time.Time `json:"repairedAt,omitzero"`
	Lost       int64     `json:"lost,omitempty"`

	// Recreated says that the connector was created again, so that other workers may have outdated offsets of it.
	Recreated bool `json:"recreated,omitempty"`
	// Rewound counts the source offsets that repairs have copied again. The limit does not apply to their duplicates.
	Rewound int64 `json:"rewound,omitempty"`
	// MaxDuplicates is nil if there is no limit.
	MaxDuplicates *Limit `json:"maxDuplicates,omitempty"`
	// Unwanted lists the topics that MirrorMaker 2 skips although they match, and that the old job did not copy either.
	Unwanted []string `json:"unwanted,omitempty"`
	// Pending is set from the start of an update until its outcome is known.
	Pending *Pending `json:"pending,omitempty"`
}

// A Limit is the number of duplicates that a person has allowed.
type Limit struct {
	Count int64  `json:"count"`
	By    string `json:"by"`
	// Reason is set if the person has acknowledged duplicates that were counted.
	Reason string `json:"reason,omitempty"`
}

// Pending is an approved update that has not finished.
type Pending struct {
	Digest string            `json:"digest"`
	At     time.Time         `json:"at"`
	Phase  Phase             `json:"phase"`
	Config map[string]string `json:"config"`   // redacted
	Before map[string]string `json:"previous"` // the connector's config before the update, redacted
	// Stops is true if the update stops or creates the connector, so that a STOPPED state is its own work.
	Stops   bool `json:"stops,omitempty"`
	Repairs bool `json:"repairs,omitempty"`
	// Creates is true for a new copy, whose first offsets may not be written yet.
	Creates bool `json:"creates,omitempty"`
	// HasOffsets is true if that copy has turned out to have the offsets of an earlier connector.
	HasOffsets bool `json:"hasOffsets,omitempty"`
}

// A Topic says where the copy of a source topic begins.
type Topic struct {
	Target   string            `json:"target"`
	ID       offsetmap.TopicID `json:"id,omitzero"`
	TargetID offsetmap.TopicID `json:"targetId,omitzero"`
	// Epoch changes when the topic is copied from the start again. Progress of another epoch is void.
	Epoch string `json:"epoch"`
	// Start has the first offsets of the copy. A partition that it lacks is copied from its first record.
	Start map[int32]Position `json:"start,omitempty"`
	// StartEpochs show a truncation below Start, even if no comparison has been made from there.
	StartEpochs map[int32]LeaderEpochs `json:"startEpochs,omitempty"`
	// Repaired has the partitions whose Start a repair has replaced.
	Repaired map[int32]Repaired `json:"repaired,omitempty"`
	// Adopted says that the start is not known, so that only records after the first comparison can be verified.
	Adopted bool `json:"adopted,omitempty"`
	// Removed says that the connector no longer selects the topic. Connect still has its offsets.
	Removed bool `json:"removed,omitempty"`
	// LeftBehind says that an update has added the topic, so that a rollback has not returned it to the old job.
	LeftBehind bool `json:"leftBehind,omitempty"`
	// Shared allows other producers on the target. LatestValues allows a compacted target.
	Shared       bool `json:"shared,omitempty"`
	LatestValues bool `json:"latestValues,omitempty"`
	// Ends has Connect's next offsets and the target's end offsets from when the copying stopped. It is nil while the topic is copied.
	Ends map[int32]Position `json:"ends,omitempty"`
}

// LeaderEpochs are those of a source partition and its target. An epoch is nil if it is not known.
type LeaderEpochs struct {
	Source *int32 `json:"source,omitempty"`
	Target *int32 `json:"target,omitempty"`
}

// Repaired is what is kept of a partition's copy from before its repairs.
type Repaired struct {
	Count int `json:"count,omitempty"`
	// Began is the first Start. It is nil if that is not known.
	Began      *Position `json:"began,omitempty"`
	FirstCopy  *int64    `json:"firstCopy,omitempty"`
	Duplicates int64     `json:"duplicates,omitempty"`
	// Skipped has the source offsets of the records that were skipped with a waiver.
	Skipped []int64 `json:"skipped,omitempty"`
	// Lost counts the other offsets whose loss was accepted. SourceGaps is that of the earlier progress.
	Lost       int64 `json:"lost,omitempty"`
	SourceGaps bool  `json:"sourceGaps,omitempty"`
}

// GivenUp counts the source offsets that need no copy, because a waiver names them.
func (r Repaired) GivenUp() int64 { return r.Lost + int64(len(r.Skipped)) }

// A Position is a source offset, and a target offset before which no later source record has its copy.
type Position struct {
	Source int64 `json:"source"`
	Target int64 `json:"target"`
}

// Progress is how far the topics of a connector are verified.
type Progress struct {
	Topics map[string]TopicProgress `json:"topics"`
	// Doubt is the outcome of the last comparison, if it has waited in vain or needs a person's attention.
	Doubt string `json:"doubt,omitempty"`
	// Overruled is the origin of a cutover whose proof has failed, although the comparison of a repair has found every record.
	Overruled string `json:"overruled,omitempty"`
	// Imported is the origin of the cutover whose journal has been taken into account.
	Imported string `json:"imported,omitempty"`
	// Restarts counts the restarts of failed tasks since a comparison last found every record.
	Restarts Restarts `json:"restarts,omitzero"`
	// Backlogs has the last two samples of the partitions that are behind, the older one first.
	Backlogs []Sample `json:"backlogs,omitempty"`
	Behind   Behind   `json:"behind,omitzero"`
}

// Behind describes the copies that the last round had no time to compare.
type Behind struct {
	// Offsets counts them. Sample is an earlier count, which is renewed every few minutes.
	Offsets   int64     `json:"offsets"`
	Sample    int64     `json:"sample"`
	SampledAt time.Time `json:"sampledAt"`
	// Growing says that Sample is no lower than the one before it, and Expiring that retention threatens them.
	Growing  bool `json:"growing,omitempty"`
	Expiring bool `json:"expiring,omitempty"`
	// Doublings says how often the time of the next round is doubled.
	Doublings int `json:"doublings,omitempty"`
}

// Clone returns a copy whose topics and partitions can be replaced. Its Topics is not nil.
func (p Progress) Clone() Progress {
	topics := make(map[string]TopicProgress, len(p.Topics))
	for name, t := range p.Topics {
		t.Partitions = maps.Clone(t.Partitions)
		topics[name] = t
	}
	p.Topics = topics
	return p
}

// Restarts describes the last of some restarts.
type Restarts struct {
	Count int       `json:"count"`
	At    time.Time `json:"at"`
}

// A Sample has the backlogs of some source partitions at one time, by the partition's name.
type Sample struct {
	At         time.Time          `json:"at"`
	Partitions map[string]Backlog `json:"partitions"`
}

// A Backlog is the source offsets from Next to End that are not copied yet, with the target's end offset.
type Backlog struct {
	Next   int64 `json:"next"`
	End    int64 `json:"end"`
	Target int64 `json:"target"`
}

// TopicProgress is how far one topic is verified.
type TopicProgress struct {
	Epoch    string            `json:"epoch"`
	ID       offsetmap.TopicID `json:"id,omitzero"`
	TargetID offsetmap.TopicID `json:"targetId,omitzero"`
	// The records that were written from Since to ProvenAt are verified. Since is zero for the copy's start.
	Since    time.Time `json:"since,omitzero"`
	ProvenAt time.Time `json:"provenAt,omitzero"`
	// Reread says that the records before Since were compared too, as far as the source still had them.
	Reread bool `json:"reread,omitempty"`
	// Covered is the number of partitions at ProvenAt. Earlier releases have not recorded it.
	Covered int `json:"covered,omitempty"`
	// Journaled says that ProvenAt is that of a journal's proof, whose records are not counted here.
	Journaled bool `json:"journaled,omitempty"`
	// OtherWriter describes the signs of another producer that the last comparison found.
	OtherWriter string                      `json:"otherWriter,omitempty"`
	Partitions  map[int32]PartitionProgress `json:"partitions,omitempty"`
}

// PartitionProgress is how far one partition is verified.
type PartitionProgress struct {
	// Position is where the next comparison continues. It never passes a fault.
	Position
	// From is the partition's entry in [Topic.Start]. A repair changes that entry, which makes the progress void.
	From Position `json:"from"`
	// Repairs is [Repaired.Count], which does the same if a repair leaves that entry as it was.
	Repairs int `json:"repairs,omitempty"`
	// Window is the source offset from which records are read again, to recognize their duplicates.
	Window int64 `json:"window"`
	// Verified is the source offset below which the target had every record.
	Verified int64 `json:"verified"`
	// Base limits how far back a comparison searches. NextBase replaces it some time after NextBaseAt.
	Base       Position  `json:"base"`
	NextBase   Position  `json:"nextBase"`
	NextBaseAt time.Time `json:"nextBaseAt,omitzero"`

	// These count the target records before Position.
	Copied   int64 `json:"copied,omitempty"`
	Repeated int64 `json:"repeated,omitempty"`
	Foreign  int64 `json:"foreign,omitempty"`
	// These count the records that the last comparison found after Position.
	LaterRepeated int64 `json:"laterRepeated,omitempty"`
	LaterForeign  int64 `json:"laterForeign,omitempty"`
	// Excused and LaterExcused count those of the repeated records that may be first copies, such as of expired records.
	Excused      int64 `json:"excused,omitempty"`
	LaterExcused int64 `json:"laterExcused,omitempty"`
	// Explained counts those of the foreign records that do not show another producer.
	Explained int64 `json:"explained,omitempty"`
	// FirstCopy is the source offset of the first record that was found on the target.
	FirstCopy *int64 `json:"firstCopy,omitempty"`
	// Uncompared counts the offsets that retention removed before they were compared.
	Uncompared int64 `json:"uncompared,omitempty"`
	// Doubled counts the consecutive comparisons that found both new copies and new duplicates.
	Doubled int `json:"doubled,omitempty"`

	// SourceGaps and TargetGaps say that a log has offsets without a record, such as transaction markers.
	SourceGaps bool `json:"sourceGaps,omitempty"`
	TargetGaps bool `json:"targetGaps,omitempty"`
	// Timestamp and Untimed are those of the comparison's mark.
	Timestamp int64 `json:"timestamp,omitempty"`
	Untimed   bool  `json:"untimed,omitempty"`

	// SourceEpoch and TargetEpoch are the leader epochs in which Position was valid.
	SourceEpoch *int32 `json:"sourceEpoch,omitempty"`
	TargetEpoch *int32 `json:"targetEpoch,omitempty"`

	// Settled is set if the last comparison has left nothing open below Verified.
	Settled *Settled `json:"settled,omitempty"`
	Hidden  Hidden   `json:"hidden,omitzero"`
	Fault   *Fault   `json:"fault,omitempty"`
}

// Settled has what is needed to repeat the result of a comparison, while neither log grows.
type Settled struct {
	// Target is the offset up to which the target was read.
	Target int64 `json:"target"`
	// LatestValues says that only the latest value of each key was compared, and Untimed that the timestamps were not.
	LatestValues bool `json:"latestValues,omitempty"`
	Untimed      bool `json:"untimed,omitempty"`
}

// Hidden says that an open transaction has kept the source offsets below End from being read since a time.
type Hidden struct {
	End   int64     `json:"end"`
	Since time.Time `json:"since"`
	// VisibleAt is a time before which no hidden record was written.
	VisibleAt time.Time `json:"visibleAt,omitzero"`
	// Overdue says that a comparison has waited for the transaction in vain.
	Overdue bool `json:"overdue,omitempty"`
}

// A Fault is what a comparison found wrong in a partition.
type Fault struct {
	At     time.Time `json:"at"`
	Detail string    `json:"detail"`
	// First is the source offset of the first record that the target lacks.
	First      int64 `json:"first"`
	Missing    int64 `json:"missing,omitempty"`
	Altered    int64 `json:"altered,omitempty"`
	OutOfOrder int64 `json:"outOfOrder,omitempty"`
	// BeforeStart counts the offsets that the target has lost from before the connector's start.
	BeforeStart int64 `json:"beforeStart,omitempty"`
	// Truncated says that a log has lost records that were compared, so that Position is void.
	Truncated bool `json:"truncated,omitempty"`
	// Passed says that the fault is before Position, so that a comparison from there would not find it again.
	Passed bool `json:"passed,omitempty"`
	// Located says that First is known, although the fault is Truncated or Passed.
	Located bool `json:"located,omitempty"`
}

// Discovered is what was found out about a copy whose config is generated. Its declaration changes this config.
type Discovered struct {
	Job       string `json:"job,omitempty"`
	JobName   string `json:"jobName,omitempty"`
	Connector Copy   `json:"connector"`
	// JobResource is the job's resource of the Flink Kubernetes Operator, as it was declared.
	JobResource string `json:"jobResource,omitempty"`
	// Adopted says that the config was not generated, but taken from the running connector.
	Adopted bool `json:"adopted,omitempty"`
}

// A Copy is a connector with its topics. The config lacks the settings for Rename, and has no plaintext secret.
type Copy struct {
	Name   string            `json:"name"`
	Config map[string]string `json:"config"`
	Topics []string          `json:"topics,omitempty"`
	Rename map[string]string `json:"rename,omitempty"`
}

package statetopic

import (
	"time"

	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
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

// IsRolledBack reports whether a rollback has taken the connector out of service.
func (p Phase) IsRolledBack() bool { return p == Rollback || p == Returned }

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
	// IdleSince is when the copying stopped, and RestartFrom is the job's savepoint, if it has one. Both count only after a rollback.
	IdleSince   time.Time `json:"idleSince,omitzero"`
	RestartFrom string    `json:"restartFrom,omitempty"`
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
	// OlderPartitions is the number of partitions at the approval of a topic that the connector was copying already.
	// Such a topic has no Start, but each later partition is copied from its first record.
	OlderPartitions int `json:"olderPartitions,omitempty"`
	// StartEpochs show a truncation below Start, even if no comparison has been made from there.
	StartEpochs map[int32]LeaderEpochs `json:"startEpochs,omitempty"`
	// Repaired has the partitions whose Start a repair has replaced.
	Repaired map[int32]Repaired `json:"repaired,omitempty"`
	// Adopted says that the start is not known, so that only records after the first comparison can be verified.
	Adopted bool `json:"adopted,omitempty"`
	// Removed says that the connector no longer selects the topic. Connect still has its offsets.
	Removed bool `json:"removed,omitempty"`
	// ExistedAtRemoval says that the source still listed the topic when an update removed it from the connector.
	ExistedAtRemoval bool `json:"existedAtRemoval,omitempty"`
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

// EpochsOf converts the epochs of a ledger.
func EpochsOf(e ledger.Epochs) LeaderEpochs {
	known := func(epoch int32) *int32 {
		if epoch == ledger.NoEpoch {
			return nil
		}
		return &epoch
	}
	return LeaderEpochs{known(e.Source), known(e.Target)}
}

// ForLedger is the inverse of [EpochsOf].
func (e LeaderEpochs) ForLedger() ledger.Epochs {
	value := func(epoch *int32) int32 {
		if epoch == nil {
			return ledger.NoEpoch
		}
		return *epoch
	}
	return ledger.Epochs{Source: value(e.Source), Target: value(e.Target)}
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
	// Accepted has the last ranges that Lost counts. It is nil in the records of earlier releases.
	Accepted []ledger.Range `json:"accepted,omitzero"`
	// StaleKeys and StaleSum identify the accepted keys that have a value only on a compacted target, as in [ledger.Table].
	StaleKeys int64 `json:"staleKeys,omitempty"`
	StaleSum  int64 `json:"staleSum,omitempty"`
	// StaleOffsets has the first target offsets of those keys, as the last repair has found them.
	StaleOffsets []int64 `json:"staleOffsets,omitempty"`
}

// Event returns the last repair for the ledger. The record has it even if the process was killed before it saved the ledger.
func (r Repaired) Event(to ledger.Position) ledger.Repair {
	repair := ledger.Repair{Number: r.Count, To: to}
	for _, offset := range r.Skipped {
		repair.Accepted = append(repair.Accepted, ledger.Between(offset, offset+1))
	}
	if r.Accepted == nil { // every earlier record was verified, or is among the lost ones
		repair.Accepted = append(repair.Accepted, ledger.Range{To: to.Source, Count: r.Lost})
	}
	repair.Accepted = append(repair.Accepted, r.Accepted...)
	return repair
}

// GivenUp counts the source offsets that need no copy, because a waiver names them.
func (r Repaired) GivenUp() int64 { return r.Lost + int64(len(r.Skipped)) }

// A Position is a source offset, and a target offset before which no later source record has its copy.
type Position struct {
	Source int64 `json:"source"`
	Target int64 `json:"target"`
}

// In returns the position for a ledger.
func (p Position) In(epochs LeaderEpochs) ledger.Position {
	return ledger.Position{Source: p.Source, Target: p.Target, Epochs: epochs.ForLedger()}
}

// Discovered is what was found out about a copy whose config is generated. Its declaration changes this config.
type Discovered struct {
	Job       string `json:"job,omitempty"`
	JobName   string `json:"jobName,omitempty"`
	Connector Copy   `json:"connector"`
	// JobResource is the job's resource of the Flink Kubernetes Operator, as it was declared.
	JobResource string `json:"jobResource,omitempty"`
	// Application is the job's YARN application, if only the ResourceManager was declared.
	Application string `json:"application,omitempty"`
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

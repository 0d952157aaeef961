// Package journal records every operation of a migration in an append-only, hash-chained log.
package journal

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Journal records each operation of a migration: what was done, by whom, when, and under
// which plan. It is opened before the first operation and stored next to the plan. Its
// start record has the target end offsets, which every proof needs.
//
// Most users want [File]. The migration's steps decide from what Read returns, so another
// implementation must obey these rules:
//
//   - Read returns every entry whose Append has returned, in any process. Do not use a
//     cache, a lagging replica or a limit.
//   - Entries are in append order, which is the same for all readers. No entry ever appears
//     before one that was already read. Sorting by At does not give this order. A sequence
//     number gives it only if appends are serialized.
//   - Every field except Prev and AfterTorn is returned unchanged. At needs microsecond
//     precision, in any time zone. Store each entry as JSON, because later versions add
//     fields.
//
// The migration reads each entry back, and reads a begin entry before it performs the
// operation. It returns [ErrInconsistent] if the entry is missing or changed.
type Journal interface {
	// Append returns nil only when the entry is durable.
	Append(ctx context.Context, e Entry) error
	// Read returns all entries, oldest first. A journal that was never written
	// is empty, not an error.
	Read(ctx context.Context) ([]Entry, error)
}

// An Entry is one line of a journal. An operation that changes something has a [PhaseBegin]
// entry before it, and an entry with another phase after it. A begin entry without an end
// entry means that the outcome is unknown. An operation that changes nothing outside the
// journal (positions, plan, verify, watch, the start record) has one entry.
type Entry struct {
	At        time.Time       `json:"at"`
	Act       string          `json:"act"` // the operation: one of the Op constants, such as OpApply
	Phase     Phase           `json:"phase"`
	Plan      string          `json:"plan,omitempty"` // digest; empty before there is a plan
	Connector string          `json:"connector"`
	By        string          `json:"by"`
	Host      string          `json:"host,omitempty"` // the host name of the machine that did it
	Job       *JobIdentity    `json:"job,omitempty"`  // the Kubernetes Job that did it
	Tool      *offsetmap.Tool `json:"tool,omitempty"`
	// Approved says who approved a start, a resume, an update or a restore-backup. For a hand-back, it says who attested
	// that Flink had stopped, and for acknowledge-duplicates, who acknowledged them.
	Approved  string       `json:"approvedBy,omitempty"`
	Form      FailbackMode `json:"form,omitempty"`      // hand-back: what Flink resumes from
	Group     string       `json:"group,omitempty"`     // hand-back to a group: the group id
	Savepoint string       `json:"savepoint,omitempty"` // plan, hand-back: "sha256:" and the hash of the _metadata that the plan was made from
	Rewritten string       `json:"rewritten,omitempty"` // hand-back by a rewritten savepoint: the same hash for the new savepoint
	Location  string       `json:"location,omitempty"`  // hand-back by a rewritten savepoint: its directory
	Content   string       `json:"content,omitempty"`   // hand-back by a rewritten savepoint: "sha256:" and a digest of all changes, including files other than _metadata
	Backup    string       `json:"backup,omitempty"`    // apply: the digest of the OffsetsBackup saved before it; restore-backup: the digest of the restored backup
	Request   *Request     `json:"request,omitempty"`   // begin entries: the request to Connect or Kafka
	File      string       `json:"file,omitempty"`      // positions, watch, the end of a rollback with rollback offsets: "sha256:" and the SHA-256 of the result file
	Shard     string       `json:"shard,omitempty"`     // watch: the shard of the plan's partitions that was compared; empty for all
	Outcome   string       `json:"outcome,omitempty"`   // watch: the proof's outcome; older journals lack it, so use ProofOutcome
	// Faults are the partitions in which a watch found a fault, each with the source
	// offset up to which it was compared.
	Faults []PartitionEnd `json:"faults,omitempty"`
	// Unprovable is the same for partitions that have lost records before they were compared.
	Unprovable []PartitionEnd `json:"unprovable,omitempty"`
	// Added are the partitions of a watch or a rollback that the plan does not have.
	Added []AddedPartition `json:"added,omitempty"`
	// OtherTopics is set by a start. It has the number of partitions of each source topic
	// that the plan does not have, by topic id. An update has the same for the topics that it adds,
	// by name if the brokers have no ids.
	OtherTopics map[string]int `json:"otherTopics,omitempty"`
	// TargetIDs is set by a start. It has the id of each target topic, by the name of its source topic.
	// After a repair, an update has the ids that have changed. An id is zero if it is no longer known.
	TargetIDs map[string]offsetmap.TopicID `json:"targetIds,omitempty"`
	// SourceEpochs and TargetEpochs are set by a start. They have the leader epoch of each partition, by the name of its topic,
	// so that a later truncation can be found. An epoch is -1 if the brokers report none. Older journals lack them.
	// A plan has those of the source, which its start repeats. Without a state topic, a proof that has found every record also sets them.
	SourceEpochs map[string][]int32 `json:"sourceEpochs,omitempty"`
	TargetEpochs map[string][]int32 `json:"targetEpochs,omitempty"`
	// Duplicates and Supersedes are set by a watch that found every record. Duplicates is the
	// number that was counted, or that an acknowledge-duplicates allows. Supersedes has the
	// File of each failed or unprovable proof whose records were all compared again.
	// In an update, it has that of each failed proof whose faults a repair has copied again or accepted.
	Duplicates int64    `json:"duplicates,omitempty"`
	Supersedes []string `json:"supersedes,omitempty"`
	// Foreign and Disruptions are set by a watch. Foreign counts, by source partition, the records that
	// another producer wrote without a waiver. Disruptions has the cause of each disruption of the cutover.
	Foreign     map[string]int64 `json:"foreign,omitempty"`
	Disruptions []string         `json:"disruptions,omitempty"`
	// Limited is set by a watch that compared only the first records of each partition.
	Limited bool `json:"limited,omitempty"`
	// Stood maps each topic to a digest of its Connect offsets while the connector was stopped.
	// A widen records the stopped wave and its earlier waves. The end of a rollback records the
	// earlier waves and the added topics. An overtaken entry records the earlier waves' topics that another client
	// changed. A restore-backup records the contents of the backup.
	Stood map[string]string `json:"stood,omitempty"`
	// Settled is set by a step that found the connector stopped, with no task left that could
	// commit an offset. For a write, it has the offsets after the write. Older journals lack it.
	Settled *Settled `json:"settled,omitempty"`
	// CameTo is each partition's progress. It is set by a widen and by the end of a rollback.
	// In an update with TargetIDs, it says where a repair has begun the copy in each recreated target.
	CameTo  []offsetmap.CameTo `json:"cameTo,omitempty"`
	Earlier []string           `json:"earlier,omitempty"` // plan: the digests of its earlier waves
	Topics  []string           `json:"topics,omitempty"`  // plan: its source topics, sorted; update, rollback: the added ones; watch, acknowledge: the state topic that has it too
	// Accepted lists the findings that were waived outside the plan. It is set
	// by a widen, by an update, by a drain and by the resume of a stopped wave.
	Accepted []offsetmap.Finding `json:"accepted,omitempty"`
	Detail   string              `json:"detail,omitempty"`
	// Ends has target end offsets. A start has those before the first resume, and a widen those while the
	// connector is stopped. The end of a rollback has those of the earlier waves. A drain has those that it waits for, by target partition.
	Ends     []PartitionEnd `json:"targetEnds,omitempty"`
	Baseline *Baseline      `json:"baseline,omitempty"` // start: the synced state before the first resume
	// Draft is the digest of a cutover's draft. It is set by the draft's own entry, by the stop
	// of the job, and by a start that the draft's approval authorized. An update has its own digest here.
	Draft string `json:"draft,omitempty"`
	// SetDigest is the approved digest of a directory that has this draft. It is set by the stop of the job and by the start.
	SetDigest string `json:"setDigest,omitempty"`
	// Config is the connector's config at a start, or the one that an update sets. PreviousConfig is the
	// one that the update replaces. Secrets are redacted. The starts of earlier releases lack Config.
	Config         map[string]string `json:"config,omitempty"`
	PreviousConfig map[string]string `json:"previousConfig,omitempty"`
	// ConfigDigest is the digest of the config that an update sets. If it is empty, the digest is that of Config.
	ConfigDigest string `json:"configDigest,omitempty"`
	// Stop describes the Flink job and its stop. It is set by [OpStopJob].
	Stop *JobStop `json:"stop,omitempty"`
	// Sample is what a large sample of the running job has shown. It is set by a draft, and by a stop that a cutover begins.
	Sample JobSample `json:"sample,omitzero"`
	// Lag counts the source offsets from C on. It is set by a start, just before the first resume.
	// Older journals also have it in [OpFirstCopy], for the end of the pause.
	Lag *int64 `json:"lag,omitempty"`
	// Pause is set by [OpFirstCopy].
	Pause *Pause `json:"pause,omitempty"`
	// CancelsRollback is set by the resume of a connector whose rollback was canceled before the job got its offsets.
	CancelsRollback bool `json:"cancelsRollback,omitempty"`
	// From holds Connect's offsets at the final check before a stopped wave was resumed, or those that a cutover has cleared.
	From      []PartitionOffset `json:"from,omitempty"`
	AfterTorn bool              `json:"afterTorn,omitempty"` // a crash truncated the previous line
	// Prev is "sha256:" and the SHA-256 of all bytes before this entry's line. [File] sets and
	// verifies it.
	Prev string `json:"prev,omitempty"`
}

// Settled is the state of a stopped connector whose tasks can no longer commit an offset. Later
// steps do not wait for late commits while the connector is in this state and was not resumed.
type Settled struct {
	// Offsets maps each source topic to a digest of its Connect offsets.
	Offsets map[string]string `json:"offsets,omitempty"`
	// ActiveTopics lists the target topics that the connector has written, sorted. It is empty
	// if the worker does not track them.
	ActiveTopics []string `json:"activeTopics,omitempty"`
}

// A Request describes what an operation sends to change something. Only a digest of the
// body is recorded, because offsets are already in the plan and a config may contain
// secrets.
type Request struct {
	Method     string `json:"method"`               // the HTTP method, or OffsetCommit for Kafka
	Path       string `json:"path"`                 // the path in Connect's REST API, or the group of an OffsetCommit
	BodyDigest string `json:"bodyDigest,omitempty"` // offsetmap.Digest of the body, or offsetmap.ConfigDigest of a config
	Partitions int    `json:"partitions,omitempty"` // the number of partitions written
}

// Phase says how far an operation has progressed.
type Phase string

const (
	PhaseBegin   Phase = "begin"
	PhaseDone    Phase = "done"
	PhaseFailed  Phase = "failed"  // the operation was refused, or failed with the error in Detail; for a hand-back, nothing took effect or will
	PhaseUnknown Phase = "unknown" // the response was lost and the result could not be read back; for a hand-back, part of it took effect or still may
)

// A JobStop describes the stop of a Flink job by a cutover. The fields about the job and its
// cluster are empty if no Flink server is configured.
type JobStop struct {
	// ID identifies the stop. For a stop through Flink's REST API, it is the trigger id.
	ID string `json:"id"`
	// REST is true if the stop was requested through Flink's REST API.
	REST bool `json:"rest"`
	// Suspend is true if the stop was requested through the resource of the Flink Kubernetes Operator.
	Suspend bool `json:"suspend,omitempty"`
	// Resource is that resource, if the operator is known to run the job's cluster.
	Resource string `json:"resource,omitempty"`
	// Directory is where Flink was told to write the savepoint, if REST is true.
	Directory string `json:"directory,omitempty"`
	// Savepoint is the location of the final savepoint. It is set when the stop is done.
	Savepoint string `json:"savepoint,omitempty"`
	// CancelAt is set if the job is canceled instead of stopped. It is the savepoint that was taken
	// just before. The sink had committed that savepoint's transactions.
	CancelAt string `json:"cancelAt,omitempty"`
	// RestartFrom is set if the job failed during the stop. It is the job's latest snapshot.
	RestartFrom string `json:"restartFrom,omitempty"`

	Job          string    `json:"job,omitempty"`
	Name         string    `json:"name,omitempty"`
	Submitted    time.Time `json:"submitted,omitzero"`
	FlinkVersion string    `json:"flinkVersion,omitempty"`
	// Vertices maps the id of each of the job's vertices to its name.
	Vertices map[string]string `json:"vertices,omitempty"`
	// Inputs maps the id of each vertex that has inputs to their ids, separated by spaces. Earlier releases did not record it.
	Inputs map[string]string `json:"inputs,omitempty"`
	// OnlySelects lists the vertices whose SQL Calc operators only select columns.
	OnlySelects []string `json:"onlySelects,omitempty"`
	// Application is true if the cluster has only this job, and may be gone after the stop.
	Application bool `json:"application,omitempty"`
	// ExitsWithJob is true if the cluster is configured to exit as soon as the job has ended.
	ExitsWithJob bool `json:"exitsWithJob,omitempty"`
}

// A JobSample is what the checks after the stop need to know from a large sample of the job's
// input and output. That sample can be taken only while the job runs.
type JobSample struct {
	// Starts holds offsets below which the job has read no record, because those records are older than the job.
	Starts []offsetmap.Position `json:"starts,omitempty"`
	// KeysStay lists the topics whose keys stay in their partitions. Only earlier releases set it.
	KeysStay []string `json:"keysStay,omitempty"`
	// DropsTombstones lists the topics whose tombstones the job does not copy.
	DropsTombstones []string `json:"dropsTombstones,omitempty"`
	// OtherJobs are the ids of the jobs with the same name that copy other clusters into a shared target topic.
	OtherJobs []string `json:"otherJobs,omitempty"`
	// Groups are the consumer groups that may be the job's, if none was named.
	Groups []string `json:"groups,omitempty"`
	// Consumers says how the job's copies differ from the source, and who reads them.
	//
	// Deprecated: It only joins the packages of this module. Use the findings of the draft.
	Consumers consumers.Job `json:"consumers,omitzero"`
	// Readers has the consumer groups of each target topic that is drained. An active group has -1, and an inactive one the sum of its offsets.
	//
	// Deprecated: It only joins the packages of this module. Use the findings of the draft.
	Readers map[string]map[string]int64 `json:"readers,omitempty"`
	// Copies is that of the PlanRequest, if several migrations of the job are cut over together.
	Copies map[string][]string `json:"copies,omitempty"`
}

// IsOwn reports whether the cutover has sent the stop itself, and not through a command or a person.
func (s *JobStop) IsOwn() bool { return s.REST || s.Suspend }

// A Pause is the time in which no records were copied. It ends when the target has the first copy
// of every partition that had records waiting at the start.
type Pause struct {
	// From is when the stop was requested. If the job was stopped by a Stopper,
	// AtLeast is set, and From is when the stop was known to be done.
	From    time.Time `json:"from"`
	To      time.Time `json:"to"`
	AtLeast bool      `json:"atLeast"`
	// Stalled counts the partitions that still had no copy at To. If there are any, AtLeast is set too.
	Stalled int `json:"stalled,omitempty"`
}

// PartitionOffset is the Connect offset of one partition.
type PartitionOffset struct {
	offsetmap.TopicPartition
	Offset offsetmap.SourceOffset `json:"offset"`
}

// PartitionEnd is the end offset of one target partition, identified by its source
// partition.
type PartitionEnd struct {
	offsetmap.TopicPartition
	End offsetmap.NextOffset `json:"end"`
}

// AddedPartition is a source partition that the connector began to copy after the start.
type AddedPartition struct {
	offsetmap.TopicPartition
	TopicID offsetmap.TopicID `json:"topicId"`
	// Proven is the source's end up to which a complete proof has found every record.
	// It is null in any other entry.
	Proven offsetmap.NextOffset `json:"proven"`
}

// A Baseline records the state that MirrorMaker 2 can sync besides records: topic configs,
// ACLs and group offsets. It is captured before the connector first resumes: by an approved
// cutover just before it stops the job, and otherwise just before the resume.
// Migration.AcceptanceList compares the current state with it.
type Baseline struct {
	// TopicConfigs covers the config overrides of each of the plan's target topics.
	TopicConfigs Fingerprints `json:"topicConfigs"`
	// ACLs covers the ACLs of those topics, except ACLs granted by a pattern. It is empty if
	// the cluster has no authorizer.
	ACLs Fingerprints `json:"acls"`
	// Groups covers the committed offsets of the target's consumer groups that have no members.
	// MirrorCheckpointConnector commits only for such groups.
	Groups Fingerprints `json:"groups"`
	// SourceFlowTopics and TargetFlowTopics cover the end offsets of the offset-syncs and
	// checkpoints topics of every flow.
	SourceFlowTopics Fingerprints `json:"sourceFlowTopics"`
	TargetFlowTopics Fingerprints `json:"targetFlowTopics"`
}

// Fingerprints holds hashes of named values, for detecting changes without storing the
// values. Above 1,000 values it hashes them in up to 1,024 buckets, so a change can be
// traced only to its bucket.
type Fingerprints struct {
	// Of maps a name, or a bucket number, to its hash.
	Of map[string]string `json:"of"`
	// Grouped is true if the keys of Of are bucket numbers.
	Grouped bool `json:"grouped"`
	// Unknown says why the values could not be read. Of is then empty.
	Unknown string `json:"unknown,omitempty"`
}

// FailbackMode says what Flink resumes from after a rollback. Use only one mode for a plan:
// a job could run from each, and the target would have two writers.
type FailbackMode string

const (
	FormGroup        FailbackMode = "group"         // C' as a consumer group's committed offsets: Migration.CommitBoundary
	FormSavepoint    FailbackMode = "savepoint"     // a savepoint that contains C': Migration.RewriteSavepoint
	FormInitializer  FailbackMode = "initializer"   // C' as the starting offsets of a KafkaSource: FailbackOffsets.OffsetsInitializer
	FormLegacy       FailbackMode = "legacy"        // C' as the starting offsets of a FlinkKafkaConsumer: FailbackOffsets.LegacyOffsets
	FormSQL          FailbackMode = "sql"           // C' as the starting offsets of SQL tables: FailbackOffsets.SpecificOffsets
	FormOldSavepoint FailbackMode = "old-savepoint" // the plan's savepoint: every record copied since the start is duplicated
)

// ErrInconsistent is returned when a [Journal] does not return an entry as it was appended.
// The entry's operation was not performed, unless the error also wraps
// migration.ErrNotJournaled.
var ErrInconsistent = errors.New("the journal does not return what was appended")

// ProofOutcome returns the proof's outcome from a watch entry, including older entries
// without [Entry.Outcome]. It returns "" for other operations.
func (e Entry) ProofOutcome() string {
	if e.Act != OpWatch || e.Outcome != "" {
		return e.Outcome
	}
	outcome, _, _ := strings.Cut(e.Detail, ":")
	return outcome
}

// The operations that a journal records in [Entry.Act].
const (
	OpPositions       = "positions"
	OpCreate          = "create"
	OpPlan            = "plan"
	OpApply           = "apply"
	OpVerify          = "verify"
	OpWatch           = "watch"
	OpStart           = "start"
	OpResume          = "resume"
	OpStop            = "stop"
	OpRestore         = "restore"
	OpDelete          = "delete"
	OpRollback        = "rollback"
	OpRestoreBackup   = "restore-backup"
	OpReconfigureStop = "widen-stop"
	OpReconfigure     = "widen"
	OpFailback        = string(engine.ManualFailback)
	// OpAcknowledge is an acknowledgement of counted duplicates.
	OpAcknowledge = "acknowledge-duplicates"
	// OpConflict records that the check after a resume found a concurrent change
	// (start/overtaken).
	OpConflict = "overtaken"
	// OpDraft records that a cutover checked everything while the Flink job was running.
	OpDraft = "draft"
	// OpSettle records that a cutover waited for the connector's late offset commits while the
	// Flink job was running.
	OpSettle = "settle"
	// OpStopJob is the stop of the Flink job with a savepoint.
	OpStopJob = "stop-job"
	// OpUpdate is a change of the running connector's config. If it has failed, the connector has its previous config.
	OpUpdate = "update"
	// OpFirstCopy records that the first record copied by MirrorMaker 2 is on the target.
	OpFirstCopy = "first-copy"
)

// Older journals use these operations in place of [OpFailback].
const (
	OpCommitBoundary   = "commit-boundary"
	OpRewriteSavepoint = "rewrite-savepoint"
)

// Actor describes who performed and who approved an entry's operation, with the host and
// Job. Control characters are escaped.
func Actor(e *Entry) string {
	out := e.By
	if e.Host != "" {
		out += " on " + e.Host
	}
	if j := e.Job; j != nil {
		out += fmt.Sprintf(", Job %s/%s, pod %s", j.Namespace, j.Name, j.Pod)
		if j.Index != nil {
			out += fmt.Sprintf(", index %d", *j.Index)
		}
	}
	if e.Approved != "" {
		out += ", approved by " + e.Approved
	}
	return escape.Line(out)
}

package report

import (
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Kind is the value of the "kind" field that identifies a JSON file as a report.
const Kind = "Report"

// Stage says how far a migration has progressed, according to its journal.
type Stage string

// The stages, in the order in which a migration reaches them.
const (
	Planned   Stage = "planned"    // nothing was written to Connect
	Applied   Stage = "applied"    // Connect holds M of each partition
	Started   Stage = "started"    // the connector was resumed
	GoingBack Stage = "going-back" // a rollback has begun and has not ended
	WentBack  Stage = "went-back"  // it was rolled back
	// HandedBack means that Flink was given the offsets to resume from, such as C' in a
	// consumer group.
	HandedBack Stage = "handed-back"
	// Unknown means that an operation began, and its outcome was lost or is not in the journal.
	Unknown Stage = "unknown"
)

// Document is the report of one migration, for approvers and auditors. [New] creates it.
type Document struct {
	APIVersion string         `json:"apiVersion"`
	Kind       string         `json:"kind"`
	CreatedAt  offsetmap.Time `json:"createdAt"`
	Tool       offsetmap.Tool `json:"tool"` // the program that made the report
	// Job is nil if no Flink server was configured.
	Job    *FlinkJob `json:"job,omitempty"`
	Topics []Topic   `json:"topics,omitempty"` // sorted by source name
	// Verdict is the proof's outcome if Stage is [Started], or "not-proven" without a proof. [Sources.Status] overrides both.
	// In any other stage, it is the stage.
	Verdict string `json:"verdict,omitempty"`
	// Pause is nil if it was not measured. Only [migration.Migration.Cutover] measures it.
	Pause    *Pause  `json:"pause,omitempty"`
	Stage    Stage   `json:"stage"`
	Summary  string  `json:"summary"`            // the verdict, in a sentence or two
	Timeline []Event `json:"timeline,omitempty"` // oldest first
	Plan     Plan    `json:"plan"`
	// Approval says who approved the start. It is null until the plan is started.
	Approval *Approval `json:"approval"`
	Totals   Totals    `json:"totals"`
	// Proof is null until a watch has made one.
	Proof *Proof `json:"proof"`
	// Acceptance is null until the acceptance criteria have been checked.
	Acceptance   *Acceptance   `json:"acceptance"`
	Attestations []Attestation `json:"attestations"`
	// Forecast is the expected number of duplicates. It is null if the forecast was not made or
	// not saved.
	Forecast *preflight.Forecast `json:"forecast"`
	// LatestStart is the deadline for starting MirrorMaker 2 before the source deletes records
	// that are not copied yet. LatestRollback is the deadline for restoring the old job at its
	// positions. Both come from the plan's preflight.
	LatestStart    preflight.Latest `json:"latestStart"`
	LatestRollback preflight.Latest `json:"latestRollback"`
	// Checks is null if the check results were not saved.
	Checks *Checks `json:"checks"`
	// Findings are the plan's warnings and accepted findings, sorted.
	Findings []Finding  `json:"findings"`
	Acts     []Act      `json:"acts"` // oldest first
	Lag      []LagPoint `json:"lag"`  // oldest first
	// Return summarizes the rollback offsets. It is null unless the plan was rolled back after
	// its start.
	Return     *Return     `json:"return"`
	Partitions []Partition `json:"partitions"` // sorted by topic, then partition
}

// Plan summarizes the plan that a report is about.
type Plan struct {
	Digest        string              `json:"digest"`
	CreatedAt     offsetmap.Time      `json:"createdAt"`
	ExpiresAt     offsetmap.Time      `json:"expiresAt"`
	Tool          offsetmap.Tool      `json:"tool"`
	Source        string              `json:"sourceClusterId"`
	Target        string              `json:"targetClusterId"`
	Connector     string              `json:"connector"`
	SourceAlias   string              `json:"sourceAlias"`
	ConfigDigest  string              `json:"configDigest"`
	Worker        string              `json:"workerVersion"`
	WorkerCluster string              `json:"workerClusterId"`
	Plugin        string              `json:"pluginVersion"`
	Savepoint     *Savepoint          `json:"savepoint"` // null when planned only from a group
	Group         string              `json:"group"`     // empty when none was named
	Isolation     offsetmap.Isolation `json:"isolation"`
	Earlier       []string            `json:"earlier"` // digests of earlier plans of the connector
	// FoundGroup is the only group that could be the job's, if none was named. It may be another reader's.
	FoundGroup string `json:"foundGroup,omitempty"`
	// Predecessor is the replicator that the positions come from, if it is not Flink.
	Predecessor string `json:"predecessor,omitempty"`
}

// Savepoint names the Flink state that the cutover offsets come from.
type Savepoint struct {
	Location     string `json:"location"`
	CheckpointID int64  `json:"checkpointId"`
	OperatorID   string `json:"operatorId"`
	Metadata     string `json:"metadataSha256"` // empty where the plan names no _metadata
}

// Approval says who approved a start, and when.
type Approval struct {
	By string         `json:"by"`
	At offsetmap.Time `json:"at"` // when the start was recorded
	// Draft is the digest that was approved, if that was a draft's and not the plan's.
	Draft string `json:"draft,omitempty"`
	// SetDigest is the digest that was approved for a directory of migrations, which covers Draft.
	SetDigest string `json:"setDigest,omitempty"`
}

// Totals holds the plan's counts, summed over all partitions.
type Totals struct {
	Topics     int   `json:"topics"`
	Partitions int   `json:"partitions"`
	Set        int   `json:"set"`     // partitions whose M is written
	Cleared    int   `json:"cleared"` // partitions with C = 0, which are cleared
	ToCopy     int64 `json:"toCopy"`  // offsets from C to the log end, as they were when the plan was made
	Lost       int64 `json:"lost"`    // offsets whose loss was waived
	Warnings   int   `json:"warnings"`
	Accepted   int   `json:"accepted"` // findings that were waived
}

// Proof summarizes the record-by-record comparison of source and target.
type Proof struct {
	CreatedAt offsetmap.Time `json:"createdAt"`
	Outcome   string         `json:"outcome"` // that of the migration.Proof, or "limited" if it proves only the first records
	migration.ProofCounts
	Lag    int64 `json:"lag"`    // readable source records that the target has not reached
	Unread int64 `json:"unread"` // source offsets that were not read, beyond those of Lag
	// Outcomes counts the partitions for each outcome, sorted by outcome.
	Outcomes []OutcomeCount `json:"outcomes"`
	// Added are the compared partitions that the plan does not have, sorted. The counts
	// above include them.
	Added []AddedPartition `json:"added,omitempty"`
	// Disruptions says what undid the cutover when the proof was made.
	Disruptions []string `json:"disruptions,omitempty"`
	// Limits says why the outcome means less than an exact copy.
	Limits []string `json:"limits,omitempty"`
}

// AddedPartition is the proof of a partition that was added after the start.
type AddedPartition struct {
	offsetmap.TopicPartition
	TargetTopic string          `json:"targetTopic"`
	Proof       *PartitionProof `json:"proof"`
}

// OutcomeCount is how many partitions ended in an outcome.
type OutcomeCount struct {
	Outcome    string `json:"outcome"`
	Partitions int    `json:"partitions"`
}

// Checks are the checks of one preflight.
type Checks struct {
	At      offsetmap.Time `json:"at"`
	Results []Check        `json:"results"` // sorted by id
}

// Check is the result of one check.
type Check struct {
	preflight.Result
	Title string `json:"title"` // the requirement; empty for a custom check
}

// Finding is one thing that a check found.
type Finding struct {
	offsetmap.Finding
	Title string `json:"title"` // the check's requirement
	// Remedy says how to fix the finding, with commands between backticks. It is empty if there
	// is nothing to fix.
	Remedy string `json:"remedy"`
}

// Act is one operation, such as apply or start, as the migration's journal records it.
type Act struct {
	At       offsetmap.Time `json:"at"`
	Act      string         `json:"act"`
	Phase    journal.Phase  `json:"phase"`
	By       string         `json:"by"`
	Approved string         `json:"approvedBy"` // empty for operations that need no approval
	Detail   string         `json:"detail"`
	ThisPlan bool           `json:"thisPlan"` // false for an operation before the plan was made
	Host     string         `json:"host"`     // empty if the journal does not record it
	// Job is the Kubernetes Job that performed the operation, or null.
	Job *journal.JobIdentity `json:"job"`
	// Request is what was sent. It is null for end entries and for operations that send
	// nothing.
	Request *journal.Request `json:"request"`
	// Accepted lists the findings that were waived by acceptances outside the plan.
	Accepted []Finding `json:"accepted"`
}

// Where returns the host and the Job that performed the operation.
func (a Act) Where() string {
	if a.Job == nil {
		return a.Host
	}
	return strings.TrimPrefix(fmt.Sprintf("%s, Job %s/%s, pod %s", a.Host, clean(a.Job.Namespace), clean(a.Job.Name), clean(a.Job.Pod)), ", ")
}

// Tells returns the operation's detail, its request and the findings that were waived.
func (a Act) Tells() string {
	var parts []string
	if a.Detail != "" {
		parts = append(parts, a.Detail)
	}
	if r := a.Request; r != nil {
		parts = append(parts, clean(strings.TrimSpace(r.Method+" "+r.Path)))
	}
	for _, f := range a.Accepted {
		by := "nobody" // in a journal that was edited
		if f.Accepted != nil {
			by = f.Accepted.By + ": " + f.Accepted.Reason
		}
		parts = append(parts, clean(fmt.Sprintf("despite %s %s, waived by %s", f.Check, f.Scope, by)))
	}
	return strings.Join(parts, "; ")
}

// Return summarizes the offsets at which Flink resumes after a rollback.
type Return struct {
	CreatedAt offsetmap.Time `json:"createdAt"`
	Copied    int64          `json:"copied"` // offsets from C to C'
	Lost      int64          `json:"lost"`
	// Added are the partitions that the plan does not have.
	Added []ReturnedPartition `json:"added"`
}

// ReturnedPartition is the rollback offset of one partition.
type ReturnedPartition struct {
	offsetmap.TopicPartition
	Next offsetmap.NextOffset `json:"next"` // C'
}

// Partition is one partition of the plan, with its proof and rollback offset.
type Partition struct {
	offsetmap.TopicPartition
	TargetTopic string                 `json:"targetTopic"`
	Rule        offsetmap.Rule         `json:"rule"`
	LogStart    offsetmap.NextOffset   `json:"logStart"`
	Next        offsetmap.NextOffset   `json:"next"` // C
	LastStable  offsetmap.NextOffset   `json:"lastStable"`
	LogEnd      offsetmap.NextOffset   `json:"logEnd"`
	TargetEnd   offsetmap.NextOffset   `json:"targetEnd"`
	Before      offsetmap.SourceOffset `json:"before"` // Connect's offset when the plan was made; null if none
	After       offsetmap.SourceOffset `json:"after"`  // M, what the plan writes; null when it clears
	Group       offsetmap.NextOffset   `json:"group"`  // what the old group had committed; null when nothing
	Lost        int64                  `json:"lost"`
	Proof       *PartitionProof        `json:"proof"`    // null until a watch has made a proof
	Returned    offsetmap.NextOffset   `json:"returned"` // C'; null unless rolled back after the start
}

// PartitionProof is the result of comparing one partition on the source and the target.
type PartitionProof struct {
	Outcome string               `json:"outcome"`
	Reason  string               `json:"reason"`
	First   offsetmap.NextOffset `json:"first"`
	End     offsetmap.NextOffset `json:"end"`
	Lag     int64                `json:"lag"`
	Unread  int64                `json:"unread"` // source offsets up to End that were not read
	migration.ProofCounts
	Examples []migration.ProofExample `json:"examples"`
}

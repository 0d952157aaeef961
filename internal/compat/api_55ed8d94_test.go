// Code generated from the exported API of commit 55ed8d94, without what api_544b173_test.go holds. DO NOT EDIT.

package compat_test

import (
	"context"
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2"
	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/diagnose"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/report"
	"github.com/flinkmm2/flinkmm2/telemetry/otelobserver"
	"github.com/flinkmm2/flinkmm2/telemetry/promobserver"
	"github.com/flinkmm2/flinkmm2/telemetry/slogobserver"
	"github.com/twmb/franz-go/pkg/kgo"
)

func _(x flinkmm2.Config) { _ = flinkmm2.Config{Rename: x.Rename}; var _ map[string]string = x.Rename }

func _(x flinkmm2.Entry) {
	_ = flinkmm2.Entry{Faults: x.Faults}
	var _ []journal.PartitionEnd = x.Faults
}

func _(x flinkmm2.Entry) {
	_ = flinkmm2.Entry{Unprovable: x.Unprovable}
	var _ []journal.PartitionEnd = x.Unprovable
}

func _(x flinkmm2.Entry) {
	_ = flinkmm2.Entry{Added: x.Added}
	var _ []journal.AddedPartition = x.Added
}

func _(x flinkmm2.Entry) {
	_ = flinkmm2.Entry{OtherTopics: x.OtherTopics}
	var _ map[string]int = x.OtherTopics
}

func _(x flinkmm2.Entry) { _ = flinkmm2.Entry{Duplicates: x.Duplicates}; var _ int64 = x.Duplicates }

func _(x flinkmm2.Entry) { _ = flinkmm2.Entry{Supersedes: x.Supersedes}; var _ []string = x.Supersedes }

func _(x flinkmm2.Entry) { _ = flinkmm2.Entry{Settled: x.Settled}; var _ *journal.Settled = x.Settled }
func _(x flinkmm2.Entry) { _ = flinkmm2.Entry{Draft: x.Draft}; var _ string = x.Draft }
func _(x flinkmm2.Entry) { _ = flinkmm2.Entry{Stop: x.Stop}; var _ *journal.JobStop = x.Stop }
func _(x flinkmm2.Entry) { _ = flinkmm2.Entry{Lag: x.Lag}; var _ *int64 = x.Lag }
func _(x flinkmm2.Entry) { _ = flinkmm2.Entry{Pause: x.Pause}; var _ *journal.Pause = x.Pause }
func _(x flinkmm2.LagPoint) {
	_ = flinkmm2.LagPoint{MeasuredAt: x.MeasuredAt}
	var _ time.Time = x.MeasuredAt
}

func _(x flinkmm2.MarkedPartition) {
	_ = flinkmm2.MarkedPartition{Added: x.Added}
	var _ bool = x.Added
}

func _(x *flinkmm2.Migration) {
	var _ func(ctx context.Context, plan *offsetmap.Plan, counted offsetmap.Attestation[int64]) error = x.AcknowledgeDuplicates
}

func _(x *flinkmm2.Migration) {
	var _ func(ctx context.Context, plan *offsetmap.Plan) error = x.CheckApplicable
}

func _(x *flinkmm2.Migration) {
	var _ func(ctx context.Context, req migration.CutoverRequest) (*migration.CutoverResult, error) = x.Cutover
}

func _(x *flinkmm2.Migration) {
	var _ func(ctx context.Context, plan *offsetmap.Plan, req migration.PlanRequest) (string, error) = x.DiffPlan
}

func _(x *flinkmm2.Migration) {
	var _ func(ctx context.Context, plan *offsetmap.Plan, b *migration.FailbackOffsets, h migration.Failback) (*migration.FailbackResult, error) = x.Failback
}

func _(x *flinkmm2.Migration) {
	var _ func(ctx context.Context) (migration.JobState, error) = x.JobState
}

func _(x *flinkmm2.Migration) {
	var _ func(ctx context.Context, plan *offsetmap.Plan, o migration.ReconfigureOptions) (*migration.ReconfigureResult, error) = x.Reconfigure
}

func _(x *flinkmm2.Migration) {
	var _ func(ctx context.Context, plan *offsetmap.Plan, approval migration.Approval, o migration.ReconfigureOptions) (*migration.Started, error) = x.ResumeWave
}

func _(x *flinkmm2.Migration) {
	var _ func(ctx context.Context, job flinkrest.Job, dir string) (string, error) = x.TakeSavepoint
}

func _(x *flinkmm2.OffsetsBackup) {
	var _ func() (map[offsetmap.TopicPartition]offsetmap.SourceOffset, error) = x.Stored
}

func _(x flinkmm2.PartitionProof) { _ = flinkmm2.PartitionProof{Added: x.Added}; var _ bool = x.Added }

func _(x flinkmm2.PlanRequest) { _ = flinkmm2.PlanRequest{Observe: x.Observe}; var _ bool = x.Observe }

func _(x flinkmm2.PlanRequest) { _ = flinkmm2.PlanRequest{Running: x.Running}; var _ bool = x.Running }

func _(x flinkmm2.PlanRequest) {
	_ = flinkmm2.PlanRequest{Assessment: x.Assessment}
	var _ *assess.Result = x.Assessment
}
func _(x *flinkmm2.Proof) { var _ func(rows []offsetmap.Row) bool = x.HasPlanned }
func _(x *flinkmm2.Proof) { var _ func() (migration.NextStep, bool) = x.Next }
func _(x *flinkmm2.Proof) {
	var _ func(tp offsetmap.TopicPartition) (migration.PartitionProof, bool) = x.Partition
}
func _(x *flinkmm2.Proof) { var _ func() error = x.Validate }
func _(x *flinkmm2.Proof) {
	var _ func(plan *offsetmap.Plan, journal []journal.Entry) *migration.Proof = x.WithJournal
}

func _(x flinkmm2.RolledBack) {
	_ = flinkmm2.RolledBack{Uncompared: x.Uncompared}
	var _ []offsetmap.TopicPartition = x.Uncompared
}

func _(x flinkmm2.RolledBack) {
	_ = flinkmm2.RolledBack{Unproven: x.Unproven}
	var _ []offsetmap.TopicPartition = x.Unproven
}

func _(x flinkmm2.RolledBack) {
	_ = flinkmm2.RolledBack{ProofFailure: x.ProofFailure}
	var _ string = x.ProofFailure
}

func _(x flinkmm2.Status) {
	_ = flinkmm2.Status{Failure: x.Failure}
	var _ migration.Failure = x.Failure
}

var (
	_ assess.Verdict = assess.CannotBeReplaced
	_ error          = assess.ErrNotRunning
	_ error          = assess.ErrSameCluster
	_ *assess.Flink
)

func _(x interface {
	CheckpointConfig(ctx context.Context, id flinkrest.JobID) (*flinkrest.CheckpointConfig, error)
	Job(ctx context.Context, id flinkrest.JobID) (*flinkrest.JobDetails, error)
	Jobs(ctx context.Context) ([]flinkrest.JobSummary, error)
	MetricNames(ctx context.Context, id flinkrest.JobID, vertex string) ([]string, error)
	Metrics(ctx context.Context, id flinkrest.JobID, vertex string, names ...string) (map[string]flinkrest.Metric, error)
	SavepointDirectory(ctx context.Context) (string, error)
	Server(ctx context.Context) (flinkrest.Server, error)
	WhereClauses(ctx context.Context, id flinkrest.JobID) ([]string, error)
},
) assess.Flink {
	return x
}

func _(x assess.Flink) {
	var _ func(ctx context.Context, id flinkrest.JobID) (*flinkrest.CheckpointConfig, error) = x.CheckpointConfig
}

func _(x assess.Flink) {
	var _ func(ctx context.Context, id flinkrest.JobID) (*flinkrest.JobDetails, error) = x.Job
}
func _(x assess.Flink) { var _ func(ctx context.Context) ([]flinkrest.JobSummary, error) = x.Jobs }
func _(x assess.Flink) {
	var _ func(ctx context.Context, id flinkrest.JobID, vertex string) ([]string, error) = x.MetricNames
}

func _(x assess.Flink) {
	var _ func(ctx context.Context, id flinkrest.JobID, vertex string, names ...string) (map[string]flinkrest.Metric, error) = x.Metrics
}
func _(x assess.Flink) { var _ func(ctx context.Context) (string, error) = x.SavepointDirectory }
func _(x assess.Flink) { var _ func(ctx context.Context) (flinkrest.Server, error) = x.Server }
func _(x assess.Flink) {
	var _ func(ctx context.Context, id flinkrest.JobID) ([]string, error) = x.WhereClauses
}

var (
	_ func(ctx context.Context, req assess.Request) (*assess.Result, error) = assess.Job
	_ assess.Verdict                                                        = assess.NeedsDecision
	_ *assess.Operator
)

func _(x assess.Operator) { _ = assess.Operator{Name: x.Name}; var _ string = x.Name }
func _(x assess.Operator) { _ = assess.Operator{Vertex: x.Vertex}; var _ string = x.Vertex }
func _(x assess.Operator) { _ = assess.Operator{RecordsIn: x.RecordsIn}; var _ int64 = x.RecordsIn }
func _(x assess.Operator) { _ = assess.Operator{RecordsOut: x.RecordsOut}; var _ int64 = x.RecordsOut }

var (
	_ assess.Verdict = assess.Ready
	_ *assess.Reason
)

func _(x assess.Reason) { _ = assess.Reason{Verdict: x.Verdict}; var _ assess.Verdict = x.Verdict }
func _(x assess.Reason) { _ = assess.Reason{Topic: x.Topic}; var _ string = x.Topic }
func _(x assess.Reason) { _ = assess.Reason{Text: x.Text}; var _ string = x.Text }
func _(x assess.Reason) { _ = assess.Reason{Fix: x.Fix}; var _ string = x.Fix }

var _ *assess.Request

func _(x assess.Request) { _ = assess.Request{Flink: x.Flink}; var _ assess.Flink = x.Flink }
func _(x assess.Request) { _ = assess.Request{Job: x.Job}; var _ flinkrest.Job = x.Job }
func _(x assess.Request) { _ = assess.Request{Source: x.Source}; var _ []kgo.Opt = x.Source }
func _(x assess.Request) { _ = assess.Request{Target: x.Target}; var _ []kgo.Opt = x.Target }
func _(x assess.Request) { _ = assess.Request{Topics: x.Topics}; var _ map[string]string = x.Topics }

var _ *assess.Result

func _(x assess.Result) { _ = assess.Result{JobID: x.JobID}; var _ flinkrest.JobID = x.JobID }
func _(x assess.Result) { _ = assess.Result{JobName: x.JobName}; var _ string = x.JobName }
func _(x assess.Result) {
	_ = assess.Result{FlinkVersion: x.FlinkVersion}
	var _ string = x.FlinkVersion
}
func _(x assess.Result) { _ = assess.Result{Sources: x.Sources}; var _ int = x.Sources }
func _(x assess.Result) { _ = assess.Result{Parallelism: x.Parallelism}; var _ int = x.Parallelism }
func _(x assess.Result) {
	_ = assess.Result{CheckpointInterval: x.CheckpointInterval}
	var _ time.Duration = x.CheckpointInterval
}

func _(x assess.Result) {
	_ = assess.Result{SavepointDirectory: x.SavepointDirectory}
	var _ string = x.SavepointDirectory
}

func _(x assess.Result) { _ = assess.Result{ExactlyOnce: x.ExactlyOnce}; var _ bool = x.ExactlyOnce }

func _(x assess.Result) {
	_ = assess.Result{Isolation: x.Isolation}
	var _ offsetmap.Isolation = x.Isolation
}

func _(x assess.Result) {
	_ = assess.Result{Operators: x.Operators}
	var _ []assess.Operator = x.Operators
}

func _(x assess.Result) {
	_ = assess.Result{Positions: x.Positions}
	var _ []offsetmap.Position = x.Positions
}
func _(x assess.Result) { _ = assess.Result{Topics: x.Topics}; var _ []assess.Topic = x.Topics }
func _(x assess.Result) { _ = assess.Result{Verdict: x.Verdict}; var _ assess.Verdict = x.Verdict }
func _(x assess.Result) { _ = assess.Result{Reasons: x.Reasons}; var _ []assess.Reason = x.Reasons }
func _(x assess.Result) { _ = assess.Result{Notes: x.Notes}; var _ []string = x.Notes }

var _ *assess.Topic

func _(x assess.Topic) { _ = assess.Topic{Source: x.Source}; var _ string = x.Source }
func _(x assess.Topic) { _ = assess.Topic{Target: x.Target}; var _ string = x.Target }
func _(x assess.Topic) {
	_ = assess.Topic{SourcePartitions: x.SourcePartitions}
	var _ int = x.SourcePartitions
}

func _(x assess.Topic) {
	_ = assess.Topic{TargetPartitions: x.TargetPartitions}
	var _ int = x.TargetPartitions
}
func _(x assess.Topic) { _ = assess.Topic{Compared: x.Compared}; var _ int = x.Compared }
func _(x assess.Topic) { _ = assess.Topic{Exact: x.Exact}; var _ bool = x.Exact }
func _(x assess.Topic) { _ = assess.Topic{Renames: x.Renames}; var _ bool = x.Renames }
func _(x assess.Topic) { _ = assess.Topic{DropsKeys: x.DropsKeys}; var _ bool = x.DropsKeys }
func _(x assess.Topic) { _ = assess.Topic{DropsHeaders: x.DropsHeaders}; var _ bool = x.DropsHeaders }

func _(x assess.Topic) {
	_ = assess.Topic{DropsTimestamps: x.DropsTimestamps}
	var _ bool = x.DropsTimestamps
}

func _(x assess.Topic) {
	_ = assess.Topic{DropsTombstones: x.DropsTombstones}
	var _ bool = x.DropsTombstones
}

func _(x assess.Topic) {
	_ = assess.Topic{ChangesPartitions: x.ChangesPartitions}
	var _ bool = x.ChangesPartitions
}
func _(x assess.Topic)  { _ = assess.Topic{MovesKeys: x.MovesKeys}; var _ bool = x.MovesKeys }
func _(x assess.Topic)  { _ = assess.Topic{Reencodes: x.Reencodes}; var _ bool = x.Reencodes }
func _(x assess.Topic)  { _ = assess.Topic{Filters: x.Filters}; var _ bool = x.Filters }
func _(x assess.Topic)  { _ = assess.Topic{Transforms: x.Transforms}; var _ bool = x.Transforms }
func _(x assess.Topic)  { _ = assess.Topic{Foreign: x.Foreign}; var _ int64 = x.Foreign }
func _(x assess.Topic)  { _ = assess.Topic{Changes: x.Changes}; var _ []string = x.Changes }
func _(x *assess.Topic) { var _ func() []string = x.Effects }

var (
	_ *assess.Verdict
	_                = (*string)((*assess.Verdict)(nil))
	_ compare.Method = compare.AnyPartition
	_ *compare.Counts
)

func _(x compare.Counts) { _ = compare.Counts{Records: x.Records}; var _ int64 = x.Records }
func _(x compare.Counts) { _ = compare.Counts{Copied: x.Copied}; var _ int64 = x.Copied }
func _(x compare.Counts) { _ = compare.Counts{Missing: x.Missing}; var _ int64 = x.Missing }
func _(x compare.Counts) { _ = compare.Counts{Altered: x.Altered}; var _ int64 = x.Altered }
func _(x compare.Counts) { _ = compare.Counts{Pending: x.Pending}; var _ int64 = x.Pending }
func _(x compare.Counts) { _ = compare.Counts{Unprovable: x.Unprovable}; var _ int64 = x.Unprovable }
func _(x compare.Counts) { _ = compare.Counts{Reordered: x.Reordered}; var _ int64 = x.Reordered }
func _(x compare.Counts) { _ = compare.Counts{Duplicates: x.Duplicates}; var _ int64 = x.Duplicates }
func _(x compare.Counts) { _ = compare.Counts{Extra: x.Extra}; var _ int64 = x.Extra }
func _(x compare.Counts) { _ = compare.Counts{Unread: x.Unread}; var _ int64 = x.Unread }

var (
	_ compare.Outcome = compare.Empty
	_ error           = compare.ErrFailed
	_ error           = compare.ErrInvalid
	_ error           = compare.ErrNotProven
	_ compare.Outcome = compare.Failed
	_ *compare.Fault
)

func _(x compare.Fault) { _ = compare.Fault{Kind: x.Kind}; var _ string = x.Kind }
func _(x compare.Fault) { _ = compare.Fault{Source: x.Source}; var _ int64 = x.Source }
func _(x compare.Fault) { _ = compare.Fault{Target: x.Target}; var _ int64 = x.Target }
func _(x compare.Fault) { _ = compare.Fault{Differs: x.Differs}; var _ []string = x.Differs }

var (
	_ func(ctx context.Context, o compare.Options, every time.Duration, round func(*compare.Report) error) (*compare.Report, error) = compare.Follow
	_ *compare.Ignore
	_ = (*uint8)((*compare.Ignore)(nil))
)

func _(x *compare.Ignore) { var _ func() ([]byte, error) = x.MarshalText }
func _(x *compare.Ignore) { var _ func() string = x.String }
func _(x *compare.Ignore) { var _ func(text []byte) (err error) = x.UnmarshalText }

var (
	_ compare.Ignore = compare.IgnoreHeaders
	_ compare.Ignore = compare.IgnoreKey
	_ compare.Ignore = compare.IgnorePartition
	_ compare.Ignore = compare.IgnoreTimestamp
	_ compare.Method = compare.InOrder
	_ compare.Method = compare.LatestValue
	_ *compare.Method
	_                 = (*string)((*compare.Method)(nil))
	_ compare.Outcome = compare.NotProven
	_ *compare.Options
)

func _(x compare.Options) { _ = compare.Options{Source: x.Source}; var _ []kgo.Opt = x.Source }
func _(x compare.Options) { _ = compare.Options{Target: x.Target}; var _ []kgo.Opt = x.Target }
func _(x compare.Options) { _ = compare.Options{Topics: x.Topics}; var _ map[string]string = x.Topics }
func _(x compare.Options) { _ = compare.Options{Since: x.Since}; var _ time.Time = x.Since }
func _(x compare.Options) { _ = compare.Options{Ignore: x.Ignore}; var _ compare.Ignore = x.Ignore }
func _(x compare.Options) {
	_ = compare.Options{ReadUncommitted: x.ReadUncommitted}
	var _ bool = x.ReadUncommitted
}

func _(x compare.Options) {
	_ = compare.Options{OtherWriters: x.OtherWriters}
	var _ bool = x.OtherWriters
}
func _(x compare.Options) { _ = compare.Options{Wait: x.Wait}; var _ time.Duration = x.Wait }
func _(x compare.Options) { _ = compare.Options{Shard: x.Shard}; var _ int = x.Shard }
func _(x compare.Options) { _ = compare.Options{Shards: x.Shards}; var _ int = x.Shards }
func _(x compare.Options) { _ = compare.Options{Checkpoint: x.Checkpoint}; var _ string = x.Checkpoint }

func _(x compare.Options) {
	_ = compare.Options{BytesPerSecond: x.BytesPerSecond}
	var _ int64 = x.BytesPerSecond
}

func _(x compare.Options) {
	_ = compare.Options{Progress: x.Progress}
	var _ func(compare.Progress) = x.Progress
}

var (
	_ *compare.Outcome
	_                                           = (*string)((*compare.Outcome)(nil))
	_ func(text string) (compare.Ignore, error) = compare.ParseIgnore
	_ *compare.Partition
)

func _(x compare.Partition) { _ = compare.Partition{Topic: x.Topic}; var _ string = x.Topic }
func _(x compare.Partition) { _ = compare.Partition{Partition: x.Partition}; var _ int32 = x.Partition }

func _(x compare.Partition) {
	_ = compare.Partition{TargetTopic: x.TargetTopic}
	var _ string = x.TargetTopic
}

func _(x compare.Partition) {
	_ = compare.Partition{Outcome: x.Outcome}
	var _ compare.Outcome = x.Outcome
}
func _(x compare.Partition) { _ = compare.Partition{Reason: x.Reason}; var _ string = x.Reason }
func _(x compare.Partition) { _ = compare.Partition{Method: x.Method}; var _ compare.Method = x.Method }

func _(x compare.Partition) {
	_ = compare.Partition{Ignored: x.Ignored}
	var _ compare.Ignore = x.Ignored
}
func _(x compare.Partition) { _ = compare.Partition{From: x.From}; var _ int64 = x.From }
func _(x compare.Partition) { _ = compare.Partition{To: x.To}; var _ int64 = x.To }
func _(x compare.Partition) {
	_ = compare.Partition{TargetFrom: x.TargetFrom}
	var _ int64 = x.TargetFrom
}

func _(x compare.Partition) { _ = compare.Partition{Counts: x.Counts}; var _ compare.Counts = x.Counts }

func _(x compare.Partition) {
	_ = compare.Partition{Faults: x.Faults}
	var _ []compare.Fault = x.Faults
}

var _ *compare.Progress

func _(x compare.Progress) { _ = compare.Progress{Done: x.Done}; var _ int64 = x.Done }
func _(x compare.Progress) { _ = compare.Progress{Total: x.Total}; var _ int64 = x.Total }
func _(x compare.Progress) { _ = compare.Progress{Partitions: x.Partitions}; var _ int = x.Partitions }
func _(x compare.Progress) { _ = compare.Progress{Decided: x.Decided}; var _ int = x.Decided }
func _(x compare.Progress) { _ = compare.Progress{Counts: x.Counts}; var _ compare.Counts = x.Counts }

var (
	_ compare.Outcome = compare.Proven
	_ *compare.Report
)

func _(x compare.Report) { _ = compare.Report{Outcome: x.Outcome}; var _ compare.Outcome = x.Outcome }
func _(x compare.Report) { _ = compare.Report{Since: x.Since}; var _ time.Time = x.Since }
func _(x compare.Report) { _ = compare.Report{Shard: x.Shard}; var _ int = x.Shard }
func _(x compare.Report) { _ = compare.Report{Shards: x.Shards}; var _ int = x.Shards }
func _(x compare.Report) { _ = compare.Report{Counts: x.Counts}; var _ compare.Counts = x.Counts }
func _(x compare.Report) {
	_ = compare.Report{Partitions: x.Partitions}
	var _ []compare.Partition = x.Partitions
}
func _(x *compare.Report) { var _ func() error = x.Err }
func _(x *compare.Report) {
	var _ func(ctx context.Context, w io.Writer, source []kgo.Opt) (written int64, err error) = x.WriteMissing
}

var (
	_ func(ctx context.Context, o compare.Options) (*compare.Report, error) = compare.Run
	_ func(offsets []connectrest.Offset) (connectrest.MirrorOffsets, error) = connectrest.EmptyAliasOffsets
	_ func(src interface {
		Token() (connectrest.AuthHeaderSetter, error)
	}) connectrest.Option = connectrest.WithTokenSource[connectrest.AuthHeaderSetter]
)

func _(x delay.Partition) { _ = delay.Partition{Skipped: x.Skipped}; var _ int64 = x.Skipped }
func _(x delay.Partition) {
	_ = delay.Partition{SkippedUnknown: x.SkippedUnknown}
	var _ bool = x.SkippedUnknown
}
func _(x delay.Report) { _ = delay.Report{NotChecked: x.NotChecked}; var _ string = x.NotChecked }

var _ diagnose.Symptom = diagnose.SourceRecreated

func _(x *flinkrest.Client) {
	var _ func(ctx context.Context, s flinkrest.Stopped) (flinkrest.Evidence, error) = x.EvidenceAfter
}

func _(x *flinkrest.Client) {
	var _ func(ctx context.Context, id flinkrest.JobID, vertex string) ([]string, error) = x.MetricNames
}

func _(x *flinkrest.Client) {
	var _ func(ctx context.Context, id flinkrest.JobID, vertex string, names ...string) (map[string]flinkrest.Metric, error) = x.Metrics
}

func _(x *flinkrest.Client) {
	var _ func(ctx context.Context, req flinkrest.SavepointRequest) (string, error) = x.Savepoint
}

func _(x *flinkrest.Client) { var _ func(ctx context.Context) (string, error) = x.SavepointDirectory }

func _(x *flinkrest.Client) {
	var _ func(ctx context.Context, req flinkrest.SavepointRequest) (string, error) = x.Stop
}

func _(x *flinkrest.Client) {
	var _ func(ctx context.Context, req flinkrest.SavepointRequest) (string, error) = x.StopResult
}

func _(x *flinkrest.Client) {
	var _ func(ctx context.Context, id flinkrest.JobID) ([]string, error) = x.WhereClauses
}

var (
	_ error = flinkrest.ErrNoSuchStop
	_ error = flinkrest.ErrSavepointFailed
	_ *flinkrest.Metric
)

func _(x flinkrest.Metric) { _ = flinkrest.Metric{Max: x.Max}; var _ float64 = x.Max }
func _(x flinkrest.Metric) { _ = flinkrest.Metric{Sum: x.Sum}; var _ float64 = x.Sum }

var (
	_ func(operator string) string = flinkrest.MetricPrefix
	_ func() string                = flinkrest.NewTriggerID
	_ *flinkrest.SavepointRequest
)

func _(x flinkrest.SavepointRequest) {
	_ = flinkrest.SavepointRequest{Job: x.Job}
	var _ flinkrest.JobID = x.Job
}

func _(x flinkrest.SavepointRequest) {
	_ = flinkrest.SavepointRequest{Directory: x.Directory}
	var _ string = x.Directory
}

func _(x flinkrest.SavepointRequest) {
	_ = flinkrest.SavepointRequest{TriggerID: x.TriggerID}
	var _ string = x.TriggerID
}

func _(x flinkrest.Server) {
	_ = flinkrest.Server{NoSubmission: x.NoSubmission}
	var _ bool = x.NoSubmission
}

var _ *flinkrest.Stopped

func _(x flinkrest.Stopped) { _ = flinkrest.Stopped{Job: x.Job}; var _ flinkrest.JobSummary = x.Job }

func _(x flinkrest.Stopped) {
	_ = flinkrest.Stopped{Server: x.Server}
	var _ flinkrest.Server = x.Server
}

func _(x flinkrest.Stopped) {
	_ = flinkrest.Stopped{Vertices: x.Vertices}
	var _ []flinkrest.Vertex = x.Vertices
}

func _(x flinkrest.Stopped) {
	_ = flinkrest.Stopped{Savepoint: x.Savepoint}
	var _ string = x.Savepoint
}

func _(x flinkrest.Stopped) {
	_ = flinkrest.Stopped{Application: x.Application}
	var _ bool = x.Application
}

var (
	_ migration.AcceptanceID          = migration.AcceptAsBefore
	_ migration.AcceptanceID          = migration.AcceptFirstRecord
	_ migration.AcceptanceID          = migration.AcceptImage
	_ migration.AcceptanceID          = migration.AcceptImported
	_ migration.AcceptanceID          = migration.AcceptNoCompanions
	_ migration.AcceptanceID          = migration.AcceptNoSynchronisation
	_ migration.AcceptanceID          = migration.AcceptNothingMissing
	_ migration.AcceptanceID          = migration.AcceptRestart
	_ migration.AcceptanceID          = migration.AcceptRunning
	_ *migration.AcceptanceID         = (*flinkmm2.AcceptanceID)(nil)
	_ func() []migration.AcceptanceID = migration.AcceptanceIDs
	_ *migration.AcceptanceList       = (*flinkmm2.AcceptanceList)(nil)
	_ func() []byte                   = migration.AcceptanceListSchema
	_ *migration.AcceptanceRequest    = (*flinkmm2.AcceptanceRequest)(nil)
	_ *migration.Admin                = (*flinkmm2.Admin)(nil)
	_ *migration.Applied              = (*flinkmm2.Applied)(nil)
	_ *migration.Approval             = (*flinkmm2.Approval)(nil)
	_ migration.CriterionState        = migration.Attested
	_ func() []byte                   = migration.AuditSchema
	_ *migration.BackupBody           = (*flinkmm2.BackupBody)(nil)
	_ *migration.BackupTopic          = (*flinkmm2.BackupTopic)(nil)
	_ func() []byte                   = migration.BoundarySchema
	_ func(name string) error         = migration.CheckGroup
	_ func() []byte                   = migration.CheckpointSchema
	_ *migration.CheckpointStore      = (*flinkmm2.CheckpointStore)(nil)
	_ *migration.ChoicesOptions       = (*flinkmm2.ChoicesOptions)(nil)
	_ *migration.Cluster              = (*flinkmm2.Cluster)(nil)
	_ *migration.CommittedBoundary    = (*flinkmm2.CommittedBoundary)(nil)
	_ *migration.CommittedOffset      = (*flinkmm2.CommittedOffset)(nil)
	_ *migration.Config               = (*flinkmm2.Config)(nil)
	_ *migration.Connect              = (*flinkmm2.Connect)(nil)
	_ *migration.Created              = (*flinkmm2.Created)(nil)
	_ *migration.Criterion            = (*flinkmm2.AcceptancePoint)(nil)
	_ *migration.CriterionState       = (*flinkmm2.PointState)(nil)
	_ *migration.CutoverRequest
)

func _(x migration.CutoverRequest) {
	_ = migration.CutoverRequest{PlanRequest: x.PlanRequest}
	var _ migration.PlanRequest = x.PlanRequest
}

func _(x migration.CutoverRequest) { _ = migration.CutoverRequest{Dir: x.Dir}; var _ string = x.Dir }

func _(x migration.CutoverRequest) {
	_ = migration.CutoverRequest{Stopper: x.Stopper}
	var _ migration.Stopper = x.Stopper
}

func _(x migration.CutoverRequest) {
	_ = migration.CutoverRequest{SavepointDir: x.SavepointDir}
	var _ string = x.SavepointDir
}

func _(x migration.CutoverRequest) {
	_ = migration.CutoverRequest{StoppedAt: x.StoppedAt}
	var _ string = x.StoppedAt
}

func _(x migration.CutoverRequest) {
	_ = migration.CutoverRequest{Read: x.Read}
	var _ func(ctx context.Context, location string) (*flinkstate.Snapshot, error) = x.Read
}

func _(x migration.CutoverRequest) {
	_ = migration.CutoverRequest{Approval: x.Approval}
	var _ migration.Approval = x.Approval
}

func _(x migration.CutoverRequest) {
	_ = migration.CutoverRequest{Confirm: x.Confirm}
	var _ func(context.Context, *migration.Draft) (migration.Approval, error) = x.Confirm
}

func _(x migration.CutoverRequest) {
	_ = migration.CutoverRequest{Until: x.Until}
	var _ migration.Stage = x.Until
}

func _(x migration.CutoverRequest) {
	_ = migration.CutoverRequest{Watch: x.Watch}
	var _ migration.WatchOptions = x.Watch
}

var _ *migration.CutoverResult

func _(x migration.CutoverResult) {
	_ = migration.CutoverResult{Stage: x.Stage}
	var _ migration.Stage = x.Stage
}

func _(x migration.CutoverResult) {
	_ = migration.CutoverResult{Draft: x.Draft}
	var _ *migration.Draft = x.Draft
}

func _(x migration.CutoverResult) {
	_ = migration.CutoverResult{Savepoint: x.Savepoint}
	var _ string = x.Savepoint
}

func _(x migration.CutoverResult) {
	_ = migration.CutoverResult{Plan: x.Plan}
	var _ *offsetmap.Plan = x.Plan
}

func _(x migration.CutoverResult) {
	_ = migration.CutoverResult{Unapproved: x.Unapproved}
	var _ string = x.Unapproved
}

func _(x migration.CutoverResult) {
	_ = migration.CutoverResult{Doubts: x.Doubts}
	var _ []offsetmap.Finding = x.Doubts
}

func _(x migration.CutoverResult) {
	_ = migration.CutoverResult{Pause: x.Pause}
	var _ *journal.Pause = x.Pause
}

func _(x migration.CutoverResult) {
	_ = migration.CutoverResult{Proof: x.Proof}
	var _ *migration.Proof = x.Proof
}

var (
	_ func(text []byte) (*migration.Draft, error)          = migration.DecodeDraft
	_ func(raw []byte) (*migration.FailbackOffsets, error) = migration.DecodeFailbackOffsets
	_ *migration.DeliveredPartition                        = (*flinkmm2.DeliveredPartition)(nil)
	_ *migration.Draft
)

func _(x migration.Draft)  { _ = migration.Draft{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x migration.Draft)  { _ = migration.Draft{Kind: x.Kind}; var _ string = x.Kind }
func _(x migration.Draft)  { _ = migration.Draft{Digest: x.Digest}; var _ string = x.Digest }
func _(x migration.Draft)  { _ = migration.Draft{Body: x.Body}; var _ offsetmap.Body = x.Body }
func _(x *migration.Draft) { var _ func(plan offsetmap.Body) string = x.Difference }
func _(x *migration.Draft) { var _ func() ([]byte, error) = x.Encode }

var (
	_ func(digest string) string = migration.DraftFile
	_ *migration.DuplicateLimit  = (*flinkmm2.Bearable)(nil)
	_ *migration.DuplicatesError
)

func _(x migration.DuplicatesError) {
	_ = migration.DuplicatesError{Counted: x.Counted}
	var _ int64 = x.Counted
}

func _(x migration.DuplicatesError) {
	_ = migration.DuplicatesError{Limit: x.Limit}
	var _ migration.DuplicateLimit = x.Limit
}
func _(x *migration.DuplicatesError) { var _ func() []string = x.Command }
func _(x *migration.DuplicatesError) { var _ func() string = x.Error }
func _(x *migration.DuplicatesError) { var _ func() error = x.Unwrap }

var (
	_ error                                             = migration.ErrApproval
	_ error                                             = migration.ErrConflict
	_ error                                             = migration.ErrDrift
	_ error                                             = migration.ErrEvidence
	_ error                                             = migration.ErrNoProgress
	_ error                                             = migration.ErrNotJournaled
	_ error                                             = migration.ErrNotKnown
	_ error                                             = migration.ErrNotProven
	_ error                                             = migration.ErrNotStopped
	_ error                                             = migration.ErrOutcomeUnknown
	_ error                                             = migration.ErrPartlyCommitted
	_ error                                             = migration.ErrProgressWithoutRecords
	_ error                                             = migration.ErrProofFailed
	_ error                                             = migration.ErrShardMismatch
	_ error                                             = migration.ErrTooManyDuplicates
	_ func() []byte                                     = migration.EvidenceSchema
	_ func(err error) int                               = migration.ExitStatus
	_ func(s *flinkstate.Snapshot) *migration.Positions = migration.Export
	_ *migration.Failback                               = (*flinkmm2.HandBack)(nil)
	_ *migration.FailbackOffsets                        = (*flinkmm2.Boundary)(nil)
	_ *migration.FailbackResult                         = (*flinkmm2.HandedBack)(nil)
	_ *migration.Failure
	_                                             = (*string)((*migration.Failure)(nil))
	_ migration.Failure                           = migration.FailureConnector
	_ migration.Failure                           = migration.FailureDuplicates
	_ migration.Failure                           = migration.FailureProof
	_ func(path string) migration.CheckpointStore = migration.FileCheckpoint
	_ *migration.FollowOptions                    = (*flinkmm2.FollowOptions)(nil)
	_ *migration.FormChoice                       = (*flinkmm2.FormChoice)(nil)
	_ *migration.GroupFailback                    = (*flinkmm2.GroupReturn)(nil)
	_ func() []byte                               = migration.InventorySchema
	_ *migration.JobState
)

func _(x migration.JobState) { _ = migration.JobState{Running: x.Running}; var _ bool = x.Running }
func _(x migration.JobState) { _ = migration.JobState{Job: x.Job}; var _ flinkrest.Job = x.Job }
func _(x migration.JobState) {
	_ = migration.JobState{Savepoint: x.Savepoint}
	var _ string = x.Savepoint
}

var (
	_ *migration.LagPoint                                                                = (*flinkmm2.LagPoint)(nil)
	_ *migration.MarkedPartition                                                         = (*flinkmm2.MarkedPartition)(nil)
	_ *migration.MarkedTask                                                              = (*flinkmm2.MarkedTask)(nil)
	_ func(plan *offsetmap.Plan, parts ...*migration.Proof) (*migration.Proof, error)    = migration.MergeProofs
	_ *migration.Migration                                                               = (*flinkmm2.Migration)(nil)
	_ func(cfg migration.Config, opts ...migration.Option) (*migration.Migration, error) = migration.New
	_ *migration.NextStep                                                                = (*flinkmm2.NextStep)(nil)
	_ migration.CriterionState                                                           = migration.NotProven
	_ *migration.Observer                                                                = (*flinkmm2.Observer)(nil)
	_ *migration.OffsetExpiry                                                            = (*flinkmm2.OffsetExpiry)(nil)
	_ *migration.OffsetsBackup                                                           = (*flinkmm2.OffsetsBackup)(nil)
	_ func() []byte                                                                      = migration.OffsetsBackupSchema
	_ *migration.Option                                                                  = (*flinkmm2.Option)(nil)
	_ func(text string) (migration.Shard, error)                                         = migration.ParseShard
	_ func(text string) (migration.Until, error)                                         = migration.ParseUntil
	_ *migration.PartitionChoice                                                         = (*flinkmm2.PartitionChoice)(nil)
	_ *migration.PartitionProof                                                          = (*flinkmm2.PartitionProof)(nil)
	_ *migration.PlanRequest                                                             = (*flinkmm2.PlanRequest)(nil)
	_ *migration.Positions                                                               = (*flinkmm2.Positions)(nil)
	_ func() []byte                                                                      = migration.PositionsSchema
	_ func() []byte                                                                      = migration.PreflightSchema
	_ *migration.Proof                                                                   = (*flinkmm2.Proof)(nil)
	_ *migration.ProofCounts                                                             = (*flinkmm2.ProofCounts)(nil)
	_ *migration.ProofExample                                                            = (*flinkmm2.ProofExample)(nil)
	_ func() []byte                                                                      = migration.ProofSchema
	_ func(path string) (*migration.Draft, error)                                        = migration.ReadDraft
	_ func(path string) (*migration.FailbackOffsets, error)                              = migration.ReadFailbackOffsets
	_ func(path string) (*migration.OffsetsBackup, error)                                = migration.ReadOffsetsBackup
	_ func(path string) (*offsetmap.Plan, error)                                         = migration.ReadPlan
	_ func(path string) (*migration.Proof, error)                                        = migration.ReadProof
	_ func(path string) (*migration.RestartMark, error)                                  = migration.ReadRestartMark
	_ *migration.ReconfigureOptions                                                      = (*flinkmm2.WidenOptions)(nil)
	_ *migration.ReconfigureResult                                                       = (*flinkmm2.Widened)(nil)
	_ *migration.RefusedError                                                            = (*flinkmm2.RefusedError)(nil)
	_ func(path string, plan *offsetmap.Plan) error                                      = migration.ReplacePlan
	_ *migration.RestartMark                                                             = (*flinkmm2.RestartMark)(nil)
	_ func() []byte                                                                      = migration.RestartMarkSchema
	_ *migration.RestartProof                                                            = (*flinkmm2.RestartProof)(nil)
	_ *migration.RestartedTask                                                           = (*flinkmm2.RestartedTask)(nil)
	_ *migration.RestoreOptions                                                          = (*flinkmm2.RestoreOptions)(nil)
	_ *migration.Restored                                                                = (*flinkmm2.Restored)(nil)
	_ *migration.RestoredOffset                                                          = (*flinkmm2.RestoredOffset)(nil)
	_ *migration.RewrittenSavepoint                                                      = (*flinkmm2.RewrittenSavepoint)(nil)
	_ *migration.RollbackChoices                                                         = (*flinkmm2.RollbackChoices)(nil)
	_ *migration.RollbackOptions                                                         = (*flinkmm2.RollbackOptions)(nil)
	_ *migration.RollbackPath                                                            = (*flinkmm2.WayBack)(nil)
	_ *migration.RolledBack                                                              = (*flinkmm2.RolledBack)(nil)
	_ *migration.SavepointFailback                                                       = (*flinkmm2.SavepointReturn)(nil)
	_ *migration.Shard                                                                   = (*flinkmm2.Shard)(nil)
	_ *migration.Stage                                                                   = (*flinkmm2.Stage)(nil)
	_ migration.Stage                                                                    = migration.StageAdopted
	_ migration.Stage                                                                    = migration.StageApplied
	_ migration.Stage                                                                    = migration.StageApplying
	_ migration.Stage                                                                    = migration.StageConflict
	_ migration.Stage                                                                    = migration.StageCreated
	_ migration.Stage                                                                    = migration.StageDrafted
	_ migration.Stage                                                                    = migration.StageDrifted
	_ migration.Stage                                                                    = migration.StageFailed
	_ migration.Stage                                                                    = migration.StageHalted
	_ migration.Stage                                                                    = migration.StageHandedBack
	_ migration.Stage                                                                    = migration.StageNoConnector
	_ migration.Stage                                                                    = migration.StagePlanned
	_ migration.Stage                                                                    = migration.StageProven
	_ migration.Stage                                                                    = migration.StageRolledBack
	_ migration.Stage                                                                    = migration.StageRollingBack
	_ migration.Stage                                                                    = migration.StageRunning
	_ migration.Stage                                                                    = migration.StageStarted
	_ migration.Stage                                                                    = migration.StageStopped
	_ migration.Stage                                                                    = migration.StageSuperseded
	_ migration.Stage                                                                    = migration.StageUnknown
	_ *migration.Started                                                                 = (*flinkmm2.Started)(nil)
	_ *migration.StartingOffset                                                          = (*flinkmm2.StartingOffset)(nil)
	_ *migration.Status                                                                  = (*flinkmm2.Status)(nil)
	_ func() []byte                                                                      = migration.StatusSchema
	_ *migration.Step                                                                    = (*flinkmm2.Step)(nil)
	_ *migration.StepResult                                                              = (*flinkmm2.StepResult)(nil)
	_ *migration.StopFunc
	_ = (*func(context.Context, migration.StopRequest) (string, error))((*migration.StopFunc)(nil))
)

func _(x *migration.StopFunc) {
	var _ func(ctx context.Context, req migration.StopRequest) (string, error) = x.Stop
}

var _ *migration.StopRequest

func _(x migration.StopRequest) { _ = migration.StopRequest{ID: x.ID}; var _ string = x.ID }
func _(x migration.StopRequest) { _ = migration.StopRequest{Job: x.Job}; var _ flinkrest.Job = x.Job }

func _(x migration.StopRequest) {
	_ = migration.StopRequest{Repeated: x.Repeated}
	var _ bool = x.Repeated
}

var _ *migration.StoppedError

func _(x migration.StoppedError) {
	_ = migration.StoppedError{Savepoint: x.Savepoint}
	var _ string = x.Savepoint
}
func _(x migration.StoppedError)  { _ = migration.StoppedError{Err: x.Err}; var _ error = x.Err }
func _(x *migration.StoppedError) { var _ func() string = x.Error }
func _(x *migration.StoppedError) { var _ func() error = x.Unwrap }

var _ *migration.Stopper

func _(x interface {
	Stop(ctx context.Context, req migration.StopRequest) (savepoint string, err error)
},
) migration.Stopper {
	return x
}

func _(x migration.Stopper) {
	var _ func(ctx context.Context, req migration.StopRequest) (savepoint string, err error) = x.Stop
}

var (
	_ *migration.TailBounds                                                                         = (*flinkmm2.TailBounds)(nil)
	_ func() []byte                                                                                 = migration.TranslationPlanSchema
	_ func() []byte                                                                                 = migration.TranslationRecordingSchema
	_ *migration.Until                                                                              = (*flinkmm2.Until)(nil)
	_ func() migration.Until                                                                        = migration.UntilCaughtUp
	_ func(records int64) migration.Until                                                           = migration.UntilFirst
	_ func(records int64) migration.Until                                                           = migration.UntilRecords
	_ migration.CriterionState                                                                      = migration.Verified
	_ *migration.WatchOptions                                                                       = (*flinkmm2.WatchOptions)(nil)
	_ *migration.WatchProgress                                                                      = (*flinkmm2.WatchProgress)(nil)
	_ func(by string) migration.Option                                                              = migration.WithActor
	_ func(keep func(context.Context, *migration.OffsetsBackup) error) migration.Option             = migration.WithBackup
	_ func(checks ...preflight.Check) migration.Option                                              = migration.WithChecks
	_ func(now func() time.Time, sleep func(context.Context, time.Duration) error) migration.Option = migration.WithClock
	_ func(t preflight.ConnectTopics) migration.Option                                              = migration.WithConnectTopics
	_ func(b preflight.DeliveryBounds) migration.Option                                             = migration.WithDeliveryBounds
	_ func(r preflight.DeliveryReader) migration.Option                                             = migration.WithDeliveryReader
	_ func(server preflight.Flink, job flinkrest.Job) migration.Option                              = migration.WithFlink
	_ func(d time.Duration) migration.Option                                                        = migration.WithFlushTimeout
	_ func(d time.Duration) migration.Option                                                        = migration.WithGroupWindow
	_ func(job *journal.JobIdentity) migration.Option                                               = migration.WithJob
	_ func(d time.Duration) migration.Option                                                        = migration.WithLifetime
	_ func(locks ...lock.Locker) migration.Option                                                   = migration.WithLock
	_ func(l *slog.Logger) migration.Option                                                         = migration.WithLogger
	_ func(d time.Duration) migration.Option                                                        = migration.WithObservationWindow
	_ func(observers ...migration.Observer) migration.Option                                        = migration.WithObserver
	_ func(read predecessor.Reader) migration.Option                                                = migration.WithPredecessor
	_ func(p preflight.Principals) migration.Option                                                 = migration.WithPrincipals
	_ func(r preflight.Resolver) migration.Option                                                   = migration.WithProducerResolver
	_ func(d time.Duration) migration.Option                                                        = migration.WithReadBackTimeout
	_ func(d time.Duration) migration.Option                                                        = migration.WithRebalanceWindow
	_ func(r preflight.Resolver) migration.Option                                                   = migration.WithSourceResolver
	_ func(d time.Duration) migration.Option                                                        = migration.WithStartTimeout
	_ func(d time.Duration) migration.Option                                                        = migration.WithStopTimeout
	_ func(name string, version string) migration.Option                                            = migration.WithTool
	_ func(path string, data []byte) (err error)                                                    = migration.WriteFile
	_ func(path string, p *offsetmap.Plan) error                                                    = migration.WritePlan
	_ evidence.AuditID                                                                              = evidence.AuditAcceptance
	_ evidence.AuditID                                                                              = evidence.AuditBackup
	_ evidence.AuditID                                                                              = evidence.AuditBoundary
	_ evidence.AuditState                                                                           = evidence.AuditContradicted
	_ *evidence.AuditID                                                                             = (*flinkmm2.AuditID)(nil)
	_ evidence.AuditID                                                                              = evidence.AuditJournal
	_ evidence.AuditState                                                                           = evidence.AuditNotReached
	_ evidence.AuditState                                                                           = evidence.AuditNotShown
	_ *evidence.AuditPoint                                                                          = (*flinkmm2.AuditPoint)(nil)
	_ evidence.AuditID                                                                              = evidence.AuditPositions
	_ evidence.AuditID                                                                              = evidence.AuditProof
	_ *evidence.AuditReport                                                                         = (*flinkmm2.AuditReport)(nil)
	_ evidence.AuditID                                                                              = evidence.AuditReports
	_ evidence.AuditState                                                                           = evidence.AuditShown
	_ evidence.AuditID                                                                              = evidence.AuditStart
	_ *evidence.AuditState                                                                          = (*flinkmm2.AuditState)(nil)
	_ evidence.AuditID                                                                              = evidence.AuditStory
	_ evidence.AuditID                                                                              = evidence.AuditWrites
	_ *evidence.Bundle                                                                              = (*flinkmm2.Evidence)(nil)
	_ func(dir string) (files []evidence.File, left []evidence.Skipped, err error)                  = evidence.Collect
	_ *evidence.File                                                                                = (*flinkmm2.EvidenceFile)(nil)
	_ *evidence.Manifest                                                                            = (*flinkmm2.EvidenceBody)(nil)
	_ *evidence.Member                                                                              = (*flinkmm2.EvidenceMember)(nil)
	_ func(tool offsetmap.Tool, files ...evidence.File) (*evidence.Bundle, error)                   = evidence.New
	_ func(r io.Reader) (*evidence.Bundle, error)                                                   = evidence.Read
	_ *evidence.Role                                                                                = (*flinkmm2.EvidenceRole)(nil)
	_ evidence.Role                                                                                 = evidence.RoleAcceptance
	_ evidence.Role                                                                                 = evidence.RoleBackup
	_ evidence.Role                                                                                 = evidence.RoleBoundary
	_ evidence.Role                                                                                 = evidence.RoleDraft
	_ evidence.Role                                                                                 = evidence.RoleJournal
	_ evidence.Role                                                                                 = evidence.RoleOtherPlan
	_ evidence.Role                                                                                 = evidence.RolePlan
	_ evidence.Role                                                                                 = evidence.RolePositions
	_ evidence.Role                                                                                 = evidence.RolePreflight
	_ evidence.Role                                                                                 = evidence.RoleProof
	_ evidence.Role                                                                                 = evidence.RoleReport
	_ evidence.Role                                                                                 = evidence.RoleRestartMark
	_ evidence.Role                                                                                 = evidence.RoleRestartProof
	_ evidence.Role                                                                                 = evidence.RoleShardProof
	_ *evidence.Skipped                                                                             = (*flinkmm2.LeftOut)(nil)
	_ func(e *journal.Entry) string                                                                 = journal.Actor
	_ *journal.AddedPartition
)

func _(x journal.AddedPartition) {
	_ = journal.AddedPartition{TopicPartition: x.TopicPartition}
	var _ offsetmap.TopicPartition = x.TopicPartition
}

func _(x journal.AddedPartition) {
	_ = journal.AddedPartition{TopicID: x.TopicID}
	var _ offsetmap.TopicID = x.TopicID
}

func _(x journal.AddedPartition) {
	_ = journal.AddedPartition{Proven: x.Proven}
	var _ offsetmap.NextOffset = x.Proven
}
func _(x *journal.AddedPartition) { var _ func(o offsetmap.TopicPartition) int = x.Compare }
func _(x *journal.AddedPartition) { var _ func() string = x.String }
func _(x *journal.AddedPartition) { var _ func() error = x.Validate }

var (
	_ *journal.Baseline                                              = (*flinkmm2.Baseline)(nil)
	_ *journal.Entry                                                 = (*flinkmm2.Entry)(nil)
	_ error                                                          = journal.ErrAltered
	_ error                                                          = journal.ErrInconsistent
	_ *journal.FailbackMode                                          = (*flinkmm2.HandBackForm)(nil)
	_ *journal.File                                                  = (*flinkmm2.FileJournal)(nil)
	_ *journal.Fingerprints                                          = (*flinkmm2.Fingerprints)(nil)
	_ journal.FailbackMode                                           = journal.FormGroup
	_ journal.FailbackMode                                           = journal.FormInitializer
	_ journal.FailbackMode                                           = journal.FormLegacy
	_ journal.FailbackMode                                           = journal.FormOldSavepoint
	_ journal.FailbackMode                                           = journal.FormSQL
	_ journal.FailbackMode                                           = journal.FormSavepoint
	_ func(getenv func(string) string) (*journal.JobIdentity, error) = journal.JobFromEnv
	_ *journal.JobIdentity                                           = (*flinkmm2.JobIdentity)(nil)
	_ *journal.JobStop
)

func _(x journal.JobStop) { _ = journal.JobStop{ID: x.ID}; var _ string = x.ID }
func _(x journal.JobStop) { _ = journal.JobStop{REST: x.REST}; var _ bool = x.REST }
func _(x journal.JobStop) { _ = journal.JobStop{Directory: x.Directory}; var _ string = x.Directory }

func _(x journal.JobStop) { _ = journal.JobStop{Savepoint: x.Savepoint}; var _ string = x.Savepoint }
func _(x journal.JobStop) { _ = journal.JobStop{Job: x.Job}; var _ string = x.Job }
func _(x journal.JobStop) { _ = journal.JobStop{Name: x.Name}; var _ string = x.Name }
func _(x journal.JobStop) { _ = journal.JobStop{Submitted: x.Submitted}; var _ time.Time = x.Submitted }

func _(x journal.JobStop) {
	_ = journal.JobStop{FlinkVersion: x.FlinkVersion}
	var _ string = x.FlinkVersion
}

func _(x journal.JobStop) {
	_ = journal.JobStop{Vertices: x.Vertices}
	var _ map[string]string = x.Vertices
}

func _(x journal.JobStop) {
	_ = journal.JobStop{Application: x.Application}
	var _ bool = x.Application
}

var (
	_ *journal.Journal                          = (*flinkmm2.Journal)(nil)
	_ func(path string) *journal.File           = journal.NewFile
	_ string                                    = journal.OpFailback
	_ func(raw []byte) ([]journal.Entry, error) = journal.Parse
	_ *journal.PartitionEnd                     = (*flinkmm2.PartitionEnd)(nil)
	_ *journal.PartitionOffset                  = (*flinkmm2.PartitionOffset)(nil)
	_ *journal.Pause
)

func _(x journal.Pause) { _ = journal.Pause{From: x.From}; var _ time.Time = x.From }
func _(x journal.Pause) { _ = journal.Pause{To: x.To}; var _ time.Time = x.To }
func _(x journal.Pause) { _ = journal.Pause{AtLeast: x.AtLeast}; var _ bool = x.AtLeast }

var (
	_ *journal.Phase   = (*flinkmm2.Phase)(nil)
	_ journal.Phase    = journal.PhaseBegin
	_ journal.Phase    = journal.PhaseDone
	_ journal.Phase    = journal.PhaseFailed
	_ journal.Phase    = journal.PhaseUnknown
	_ *journal.Request = (*flinkmm2.Request)(nil)
	_ *journal.Settled
)

func _(x journal.Settled) {
	_ = journal.Settled{Offsets: x.Offsets}
	var _ map[string]string = x.Offsets
}

func _(x journal.Settled) {
	_ = journal.Settled{ActiveTopics: x.ActiveTopics}
	var _ []string = x.ActiveTopics
}

var (
	_ error                                                                       = lock.ErrLocked
	_ error                                                                       = lock.ErrLost
	_ *lock.File                                                                  = (*flinkmm2.FileLock)(nil)
	_ *lock.Handle                                                                = (*flinkmm2.Held)(nil)
	_ *lock.Kafka                                                                 = (*flinkmm2.KafkaLock)(nil)
	_ func(connector string) string                                               = lock.KafkaID
	_ *lock.LockedError                                                           = (*flinkmm2.LockedError)(nil)
	_ *lock.Locker                                                                = (*flinkmm2.Lock)(nil)
	_ func(path string) *lock.File                                                = lock.NewFile
	_ func(connector string, opts ...kgo.Opt) (*lock.Kafka, error)                = lock.NewKafka
	_ *lock.Owner                                                                 = (*flinkmm2.Owner)(nil)
	_ func() offsetmap.Fact[string]                                               = offsetmap.Absent[string]
	_ func(value string, by string, reason string) *offsetmap.Attestation[string] = offsetmap.Attest[string]
)

func _(x offsetmap.Attestation[string]) {
	_ = offsetmap.Attestation[string]{Value: x.Value}
	var _ string = x.Value
}

func _(x offsetmap.Attestation[string]) {
	_ = offsetmap.Attestation[string]{By: x.By}
	var _ string = x.By
}

func _(x offsetmap.Attestation[string]) {
	_ = offsetmap.Attestation[string]{Reason: x.Reason}
	var _ string = x.Reason
}
func _(x *offsetmap.Attestation[string]) { var _ func() error = x.Check }
func _(x *offsetmap.Attestations)        { var _ func() offsetmap.Attestations = x.WithChecklist }
func _(x offsetmap.BlockedError) {
	_ = offsetmap.BlockedError{Unused: x.Unused}
	var _ []offsetmap.Finding = x.Unused
}

var (
	_ func(text []byte, kind string, v *string) error = offsetmap.DecodeKind[string]
	_ func(text []byte, v *string) error              = offsetmap.DecodeStrictly[string]
)

func _(x *offsetmap.Fact[string]) { var _ func() error = x.Err }
func _(x *offsetmap.Fact[string]) { var _ func() (string, bool) = x.Get }
func _(x *offsetmap.Fact[string]) { var _ func() bool = x.IsAbsent }

var (
	_ func(v string) offsetmap.Fact[string]  = offsetmap.Known[string]
	_ func(err error) offsetmap.Fact[string] = offsetmap.NotKnown[string]
	_ offsetmap.TargetNames                  = offsetmap.RenamedNames
)

func _(x offsetmap.Return) {
	_ = offsetmap.Return{Selected: x.Selected}
	var _ map[string]offsetmap.TopicID = x.Selected
}

var (
	_ func(topic string) string                             = offsetmap.TopicScope
	_ func(ctx context.Context, admin preflight.Admin) bool = preflight.CapsMinISR
)

func _(x preflight.Delivery) {
	_ = preflight.Delivery{Reencoded: x.Reencoded}
	var _ bool = x.Reencoded
}

func _(x preflight.DeliveryRequest) {
	_ = preflight.DeliveryRequest{Running: x.Running}
	var _ bool = x.Running
}

func _(x *preflight.Facts) { var _ func(q preflight.Question) offsetmap.Attestations = x.Attest }

func _(x preflight.LintOptions) { _ = preflight.LintOptions{Mirror: x.Mirror}; var _ bool = x.Mirror }

func _(x preflight.LintOptions) {
	_ = preflight.LintOptions{Checkpoints: x.Checkpoints}
	var _ connectrest.Config = x.Checkpoints
}

var (
	_ func(config connectrest.Config) bool                                             = preflight.MentionsGroups
	_ func(config connectrest.Config, topic string, onSource int, onTarget int) string = preflight.MissingPartitions
)

func _(x preflight.Names) { _ = preflight.Names{Program: x.Program}; var _ string = x.Program }

var _ *preflight.OwnRuns

func _(x preflight.OwnRuns) { _ = preflight.OwnRuns{Offsets: x.Offsets}; var _ []string = x.Offsets }

func _(x preflight.OwnRuns) {
	_ = preflight.OwnRuns{ActiveTopics: x.ActiveTopics}
	var _ []string = x.ActiveTopics
}
func _(x preflight.Probe) { _ = preflight.Probe{Running: x.Running}; var _ bool = x.Running }
func _(x *preflight.Probe) {
	var _ func(ctx context.Context, before preflight.Facts) preflight.Facts = x.Resurvey
}
func _(x preflight.Question) { _ = preflight.Question{Running: x.Running}; var _ bool = x.Running }
func _(x preflight.Question) {
	_ = preflight.Question{Assessed: x.Assessed}
	var _ []offsetmap.Finding = x.Assessed
}

func _(x preflight.Question) {
	_ = preflight.Question{OwnRuns: x.OwnRuns}
	var _ preflight.OwnRuns = x.OwnRuns
}

var (
	_ func(config connectrest.Config, rename map[string]string) (connectrest.Config, error) = preflight.Renamed
	_ func(config connectrest.Config, topics []string) (offsetmap.TargetNames, error)       = preflight.TargetNamesOf
	_ func(findings []offsetmap.Finding, n preflight.Names) []string                        = preflight.Waivers
	_ *report.AddedPartition
)

func _(x report.AddedPartition) {
	_ = report.AddedPartition{TopicPartition: x.TopicPartition}
	var _ offsetmap.TopicPartition = x.TopicPartition
}

func _(x report.AddedPartition) {
	_ = report.AddedPartition{TargetTopic: x.TargetTopic}
	var _ string = x.TargetTopic
}

func _(x report.AddedPartition) {
	_ = report.AddedPartition{Proof: x.Proof}
	var _ *report.PartitionProof = x.Proof
}
func _(x *report.AddedPartition) { var _ func(o offsetmap.TopicPartition) int = x.Compare }
func _(x *report.AddedPartition) { var _ func() string = x.String }
func _(x *report.AddedPartition) { var _ func() error = x.Validate }
func _(x report.Approval)        { _ = report.Approval{Draft: x.Draft}; var _ string = x.Draft }
func _(x report.Document)        { _ = report.Document{Job: x.Job}; var _ *report.FlinkJob = x.Job }
func _(x report.Document)        { _ = report.Document{Topics: x.Topics}; var _ []report.Topic = x.Topics }

func _(x report.Document) { _ = report.Document{Verdict: x.Verdict}; var _ string = x.Verdict }

func _(x report.Document) { _ = report.Document{Pause: x.Pause}; var _ *report.Pause = x.Pause }

func _(x report.Document) {
	_ = report.Document{Timeline: x.Timeline}
	var _ []report.Event = x.Timeline
}

var _ *report.Event

func _(x report.Event) { _ = report.Event{At: x.At}; var _ time.Time = x.At }
func _(x report.Event) { _ = report.Event{Act: x.Act}; var _ string = x.Act }
func _(x report.Event) { _ = report.Event{Phase: x.Phase}; var _ journal.Phase = x.Phase }
func _(x report.Event) { _ = report.Event{What: x.What}; var _ string = x.What }
func _(x report.Event) { _ = report.Event{Digest: x.Digest}; var _ string = x.Digest }

var _ *report.FlinkJob

func _(x report.FlinkJob) { _ = report.FlinkJob{ID: x.ID}; var _ string = x.ID }
func _(x report.FlinkJob) { _ = report.FlinkJob{Name: x.Name}; var _ string = x.Name }
func _(x report.LagPoint) {
	_ = report.LagPoint{MeasuredAt: x.MeasuredAt}
	var _ time.Time = x.MeasuredAt
}

var _ *report.Pause

func _(x report.Pause) { _ = report.Pause{Pause: x.Pause}; var _ journal.Pause = x.Pause }
func _(x report.Pause) { _ = report.Pause{Milliseconds: x.Milliseconds}; var _ int64 = x.Milliseconds }
func _(x report.Proof) { _ = report.Proof{Added: x.Added}; var _ []report.AddedPartition = x.Added }

var _ *report.Topic

func _(x report.Topic) { _ = report.Topic{Source: x.Source}; var _ string = x.Source }
func _(x report.Topic) { _ = report.Topic{Target: x.Target}; var _ string = x.Target }
func _(x report.Topic) { _ = report.Topic{Partitions: x.Partitions}; var _ int = x.Partitions }

// These structs can be compared, and be keys of maps.
var (
	_ map[assess.Operator]bool
	_ map[assess.Reason]bool
	_ map[compare.Counts]bool
	_ map[compare.Progress]bool
	_ map[flinkrest.Metric]bool
	_ map[flinkrest.SavepointRequest]bool
	_ map[migration.DuplicatesError]bool
	_ map[migration.JobState]bool
	_ map[migration.StopRequest]bool
	_ map[migration.StoppedError]bool
	_ map[journal.AddedPartition]bool
	_ map[journal.Pause]bool
	_ map[offsetmap.Attestation[string]]bool
	_ map[offsetmap.Fact[string]]bool
	_ map[report.AddedPartition]bool
	_ map[report.Event]bool
	_ map[report.FlinkJob]bool
	_ map[report.Pause]bool
	_ map[report.Topic]bool
	_ map[otelobserver.Observer]bool
	_ map[promobserver.Observer]bool
	_ map[slogobserver.Observer]bool
)

func TestConstantsOf55ed8d94KeepTheirValues(t *testing.T) {
	same := func(name string, ok bool) {
		if !ok {
			t.Errorf("%s has changed", name)
		}
	}
	same("assess.CannotBeReplaced", assess.CannotBeReplaced == "cannot be replaced")
	same("assess.NeedsDecision", assess.NeedsDecision == "needs a decision")
	same("assess.Ready", assess.Ready == "ready")
	same("compare.AnyPartition", compare.AnyPartition == "any-partition")
	same("compare.Empty", compare.Empty == "empty")
	same("compare.Failed", compare.Failed == "failed")
	same("compare.IgnoreHeaders", compare.IgnoreHeaders == 2)
	same("compare.IgnoreKey", compare.IgnoreKey == 1)
	same("compare.IgnorePartition", compare.IgnorePartition == 8)
	same("compare.IgnoreTimestamp", compare.IgnoreTimestamp == 4)
	same("compare.InOrder", compare.InOrder == "in-order")
	same("compare.LatestValue", compare.LatestValue == "latest-value")
	same("compare.NotProven", compare.NotProven == "not-proven")
	same("compare.Proven", compare.Proven == "proven")
	same("delay.CheckSkipped", delay.CheckSkipped == "delay/skipped")
	same("delay.NotChecked", delay.NotChecked == "past data loss was not checked, except at the start of a recreated source topic; records that the source deleted before they were copied leave no trace once the flow has resumed")
	same("diagnose.SourceRecreated", diagnose.SourceRecreated == "source-recreated")
	same("flinkrest.UnknownCheckpoint", flinkrest.UnknownCheckpoint == -1)
	same("migration.AcceptAsBefore", migration.AcceptAsBefore == "as-before")
	same("migration.AcceptFirstRecord", migration.AcceptFirstRecord == "first-record")
	same("migration.AcceptImage", migration.AcceptImage == "image")
	same("migration.AcceptImported", migration.AcceptImported == "imported")
	same("migration.AcceptNoCompanions", migration.AcceptNoCompanions == "no-companions")
	same("migration.AcceptNoSynchronisation", migration.AcceptNoSynchronisation == "no-synchronisation")
	same("migration.AcceptNothingMissing", migration.AcceptNothingMissing == "nothing-missing")
	same("migration.AcceptRestart", migration.AcceptRestart == "restart")
	same("migration.AcceptRunning", migration.AcceptRunning == "running")
	same("migration.AcceptanceListKind", migration.AcceptanceListKind == "AcceptanceList")
	same("migration.Attested", migration.Attested == "attested")
	same("migration.BoundaryKind", migration.BoundaryKind == "Boundary")
	same("migration.CheckpointKind", migration.CheckpointKind == "ProofCheckpoint")
	same("migration.DraftKind", migration.DraftKind == "Draft")
	same("migration.ExitBlocked", migration.ExitBlocked == 3)
	same("migration.ExitDrift", migration.ExitDrift == 4)
	same("migration.ExitFailed", migration.ExitFailed == 1)
	same("migration.ExitNoProgress", migration.ExitNoProgress == 6)
	same("migration.ExitNotProven", migration.ExitNotProven == 8)
	same("migration.ExitProof", migration.ExitProof == 7)
	same("migration.ExitUnknown", migration.ExitUnknown == 5)
	same("migration.FailureConnector", migration.FailureConnector == "connector")
	same("migration.FailureDuplicates", migration.FailureDuplicates == "duplicates")
	same("migration.FailureProof", migration.FailureProof == "proof")
	same("migration.LogAct", migration.LogAct == "act")
	same("migration.LogProgress", migration.LogProgress == "progress")
	same("migration.LogWait", migration.LogWait == "wait")
	same("migration.NotProven", migration.NotProven == "not-proven")
	same("migration.OffsetsBackupKind", migration.OffsetsBackupKind == "ConnectOffsets")
	same("migration.PositionsKind", migration.PositionsKind == "Positions")
	same("migration.ProofKind", migration.ProofKind == "Proof")
	same("migration.RestartMarkKind", migration.RestartMarkKind == "RestartMark")
	same("migration.StageAdopted", migration.StageAdopted == "carried")
	same("migration.StageApplied", migration.StageApplied == "applied")
	same("migration.StageApplying", migration.StageApplying == "applying")
	same("migration.StageConflict", migration.StageConflict == "overtaken")
	same("migration.StageCreated", migration.StageCreated == "created")
	same("migration.StageDrafted", migration.StageDrafted == "drafted")
	same("migration.StageDrifted", migration.StageDrifted == "astray")
	same("migration.StageFailed", migration.StageFailed == "failed")
	same("migration.StageHalted", migration.StageHalted == "halted")
	same("migration.StageHandedBack", migration.StageHandedBack == "handed-back")
	same("migration.StageNoConnector", migration.StageNoConnector == "no-connector")
	same("migration.StagePlanned", migration.StagePlanned == "planned")
	same("migration.StageProven", migration.StageProven == "proven")
	same("migration.StageRolledBack", migration.StageRolledBack == "rolled-back")
	same("migration.StageRollingBack", migration.StageRollingBack == "rolling-back")
	same("migration.StageRunning", migration.StageRunning == "running")
	same("migration.StageStarted", migration.StageStarted == "started")
	same("migration.StageStopped", migration.StageStopped == "stopped")
	same("migration.StageSuperseded", migration.StageSuperseded == "spent")
	same("migration.StageUnknown", migration.StageUnknown == "unknown")
	same("migration.StatusKind", migration.StatusKind == "Status")
	same("migration.Verified", migration.Verified == "shown")
	same("evidence.AuditAcceptance", evidence.AuditAcceptance == "acceptance")
	same("evidence.AuditBackup", evidence.AuditBackup == "backup")
	same("evidence.AuditBoundary", evidence.AuditBoundary == "boundary")
	same("evidence.AuditContradicted", evidence.AuditContradicted == "contradicted")
	same("evidence.AuditJournal", evidence.AuditJournal == "journal")
	same("evidence.AuditKind", evidence.AuditKind == "Audit")
	same("evidence.AuditNotReached", evidence.AuditNotReached == "not-reached")
	same("evidence.AuditNotShown", evidence.AuditNotShown == "not-shown")
	same("evidence.AuditPositions", evidence.AuditPositions == "positions")
	same("evidence.AuditProof", evidence.AuditProof == "proof")
	same("evidence.AuditReports", evidence.AuditReports == "report")
	same("evidence.AuditShown", evidence.AuditShown == "shown")
	same("evidence.AuditStart", evidence.AuditStart == "start")
	same("evidence.AuditStory", evidence.AuditStory == "story")
	same("evidence.AuditWrites", evidence.AuditWrites == "writes")
	same("evidence.Kind", evidence.Kind == "Evidence")
	same("evidence.RoleAcceptance", evidence.RoleAcceptance == "acceptance")
	same("evidence.RoleBackup", evidence.RoleBackup == "backup")
	same("evidence.RoleBoundary", evidence.RoleBoundary == "boundary")
	same("evidence.RoleDraft", evidence.RoleDraft == "draft")
	same("evidence.RoleJournal", evidence.RoleJournal == "journal")
	same("evidence.RoleOtherPlan", evidence.RoleOtherPlan == "other-plan")
	same("evidence.RolePlan", evidence.RolePlan == "plan")
	same("evidence.RolePositions", evidence.RolePositions == "positions")
	same("evidence.RolePreflight", evidence.RolePreflight == "preflight")
	same("evidence.RoleProof", evidence.RoleProof == "proof")
	same("evidence.RoleReport", evidence.RoleReport == "report")
	same("evidence.RoleRestartMark", evidence.RoleRestartMark == "restart-mark")
	same("evidence.RoleRestartProof", evidence.RoleRestartProof == "restart-proof")
	same("evidence.RoleShardProof", evidence.RoleShardProof == "shard-proof")
	same("journal.EnvIndex", journal.EnvIndex == "JOB_COMPLETION_INDEX")
	same("journal.EnvJob", journal.EnvJob == "JOB_NAME")
	same("journal.EnvNamespace", journal.EnvNamespace == "POD_NAMESPACE")
	same("journal.EnvPod", journal.EnvPod == "POD_NAME")
	same("journal.EnvPodUID", journal.EnvPodUID == "POD_UID")
	same("journal.FormGroup", journal.FormGroup == "group")
	same("journal.FormInitializer", journal.FormInitializer == "initializer")
	same("journal.FormLegacy", journal.FormLegacy == "legacy")
	same("journal.FormOldSavepoint", journal.FormOldSavepoint == "old-savepoint")
	same("journal.FormSQL", journal.FormSQL == "sql")
	same("journal.FormSavepoint", journal.FormSavepoint == "savepoint")
	same("journal.OpAcknowledge", journal.OpAcknowledge == "acknowledge-duplicates")
	same("journal.OpApply", journal.OpApply == "apply")
	same("journal.OpCommitBoundary", journal.OpCommitBoundary == "commit-boundary")
	same("journal.OpConflict", journal.OpConflict == "overtaken")
	same("journal.OpCreate", journal.OpCreate == "create")
	same("journal.OpDelete", journal.OpDelete == "delete")
	same("journal.OpDraft", journal.OpDraft == "draft")
	same("journal.OpFailback", journal.OpFailback == "hand-back")
	same("journal.OpFirstCopy", journal.OpFirstCopy == "first-copy")
	same("journal.OpPlan", journal.OpPlan == "plan")
	same("journal.OpPositions", journal.OpPositions == "positions")
	same("journal.OpReconfigure", journal.OpReconfigure == "widen")
	same("journal.OpReconfigureStop", journal.OpReconfigureStop == "widen-stop")
	same("journal.OpRestore", journal.OpRestore == "restore")
	same("journal.OpRestoreBackup", journal.OpRestoreBackup == "restore-backup")
	same("journal.OpResume", journal.OpResume == "resume")
	same("journal.OpRewriteSavepoint", journal.OpRewriteSavepoint == "rewrite-savepoint")
	same("journal.OpRollback", journal.OpRollback == "rollback")
	same("journal.OpSettle", journal.OpSettle == "settle")
	same("journal.OpStart", journal.OpStart == "start")
	same("journal.OpStop", journal.OpStop == "stop")
	same("journal.OpStopJob", journal.OpStopJob == "stop-job")
	same("journal.OpVerify", journal.OpVerify == "verify")
	same("journal.OpWatch", journal.OpWatch == "watch")
	same("journal.PhaseBegin", journal.PhaseBegin == "begin")
	same("journal.PhaseDone", journal.PhaseDone == "done")
	same("journal.PhaseFailed", journal.PhaseFailed == "failed")
	same("journal.PhaseUnknown", journal.PhaseUnknown == "unknown")
	same("offsetmap.ByApprover", offsetmap.ByApprover == "the approver")
	same("offsetmap.ByObservation", offsetmap.ByObservation == "observation")
	same("offsetmap.RenamedNames", offsetmap.RenamedNames == "renamed")
	same("preflight.CheckNotACopy", preflight.CheckNotACopy == "flink/not-a-copy")
}

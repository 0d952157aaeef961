// Code generated from the exported API of commit 544b173. DO NOT EDIT.

package compat_test

import (
	p3 "context"
	p18 "crypto/tls"
	p17 "encoding/json"
	p14 "fmt"
	p6 "io"
	p26 "io/fs"
	p16 "iter"
	p11 "log/slog"
	p20 "net"
	p15 "net/http"
	"testing"
	p2 "time"

	p0 "github.com/flinkmm2/flinkmm2"
	p13 "github.com/flinkmm2/flinkmm2/clientprops"
	p5 "github.com/flinkmm2/flinkmm2/connectrest"
	p19 "github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	p21 "github.com/flinkmm2/flinkmm2/delay"
	p23 "github.com/flinkmm2/flinkmm2/diagnose"
	p24 "github.com/flinkmm2/flinkmm2/drill"
	p8 "github.com/flinkmm2/flinkmm2/flinkstate"
	p10 "github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	p22 "github.com/flinkmm2/flinkmm2/flow"
	p28 "github.com/flinkmm2/flinkmm2/flow/flowtest"
	p29 "github.com/flinkmm2/flinkmm2/loops"
	p30 "github.com/flinkmm2/flinkmm2/mm2record"
	p1 "github.com/flinkmm2/flinkmm2/offsetmap"
	p12 "github.com/flinkmm2/flinkmm2/predecessor"
	p9 "github.com/flinkmm2/flinkmm2/preflight"
	p31 "github.com/flinkmm2/flinkmm2/report"
	p32 "github.com/flinkmm2/flinkmm2/schemaids"
	p34 "github.com/flinkmm2/flinkmm2/stores"
	p36 "github.com/flinkmm2/flinkmm2/telemetry/otelobserver"
	p37 "github.com/flinkmm2/flinkmm2/telemetry/promobserver"
	p39 "github.com/flinkmm2/flinkmm2/telemetry/slogobserver"
	p25 "github.com/flinkmm2/flinkmm2/translate"
	p38 "github.com/prometheus/client_golang/prometheus"
	p4 "github.com/twmb/franz-go/pkg/kadm"
	p7 "github.com/twmb/franz-go/pkg/kgo"
	p27 "github.com/twmb/franz-go/pkg/kmsg"
	p33 "github.com/twmb/franz-go/pkg/sr"
	p35 "go.opentelemetry.io/otel/trace"
)

var _ *p0.AcceptanceID

func _(x *p0.AcceptanceID) { var _ func() bool = x.Attestable }

var _ *p0.AcceptanceList

func _(x p0.AcceptanceList) {
	_ = p0.AcceptanceList{APIVersion: x.APIVersion}
	var _ string = x.APIVersion
}
func _(x p0.AcceptanceList) { _ = p0.AcceptanceList{Kind: x.Kind}; var _ string = x.Kind }
func _(x p0.AcceptanceList) {
	_ = p0.AcceptanceList{CreatedAt: x.CreatedAt}
	var _ p1.Time = x.CreatedAt
}
func _(x p0.AcceptanceList) { _ = p0.AcceptanceList{Plan: x.Plan}; var _ string = x.Plan }
func _(x p0.AcceptanceList) {
	_ = p0.AcceptanceList{Connector: x.Connector}
	var _ string = x.Connector
}
func _(x p0.AcceptanceList) { _ = p0.AcceptanceList{Complete: x.Complete}; var _ bool = x.Complete }
func _(x p0.AcceptanceList) {
	_ = p0.AcceptanceList{Points: x.Points}
	var _ []p0.AcceptancePoint = x.Points
}
func _(x *p0.AcceptanceList) { var _ func() ([]byte, error) = x.Encode }

var (
	_ func() []byte = p0.AcceptanceListSchema
	_ *p0.AcceptancePoint
)

func _(x p0.AcceptancePoint) { _ = p0.AcceptancePoint{ID: x.ID}; var _ p0.AcceptanceID = x.ID }
func _(x p0.AcceptancePoint) { _ = p0.AcceptancePoint{Title: x.Title}; var _ string = x.Title }
func _(x p0.AcceptancePoint) { _ = p0.AcceptancePoint{State: x.State}; var _ p0.PointState = x.State }

func _(x p0.AcceptancePoint) {
	_ = p0.AcceptancePoint{Evidence: x.Evidence}
	var _ []string = x.Evidence
}
func _(x p0.AcceptancePoint) { _ = p0.AcceptancePoint{Open: x.Open}; var _ []string = x.Open }
func _(x p0.AcceptancePoint) {
	_ = p0.AcceptancePoint{Attested: x.Attested}
	var _ *p1.Attestation[string] = x.Attested
}
func _(x p0.AcceptancePoint) { _ = p0.AcceptancePoint{Next: x.Next}; var _ string = x.Next }

var _ *p0.AcceptanceRequest

func _(x p0.AcceptanceRequest) { _ = p0.AcceptanceRequest{Proof: x.Proof}; var _ *p0.Proof = x.Proof }

func _(x p0.AcceptanceRequest) {
	_ = p0.AcceptanceRequest{AfterRestart: x.AfterRestart}
	var _ *p0.Proof = x.AfterRestart
}

func _(x p0.AcceptanceRequest) {
	_ = p0.AcceptanceRequest{Attested: x.Attested}
	var _ map[p0.AcceptanceID]p1.Attestation[string] = x.Attested
}

func _(x p0.AcceptanceRequest) {
	_ = p0.AcceptanceRequest{Between: x.Between}
	var _ p2.Duration = x.Between
}

var _ *p0.Admin

func _(x interface {
	CommitOffsets(ctx p3.Context, group string, offsets p4.Offsets) (p4.OffsetResponses, error)
	DescribeACLs(ctx p3.Context, filter *p4.ACLBuilder) (p4.DescribeACLsResults, error)
	DescribeAllLogDirs(ctx p3.Context, of p4.TopicsSet) (p4.DescribedAllLogDirs, error)
	DescribeBrokerConfigs(ctx p3.Context, brokers ...int32) (p4.ResourceConfigs, error)
	DescribeConsumerGroups(ctx p3.Context, groups ...string) (p4.DescribedConsumerGroups, error)
	DescribeGroups(ctx p3.Context, groups ...string) (p4.DescribedGroups, error)
	DescribeProducers(ctx p3.Context, partitions p4.TopicsSet) (p4.DescribedProducersTopics, error)
	DescribeTopicConfigs(ctx p3.Context, topics ...string) (p4.ResourceConfigs, error)
	DescribeTransactions(ctx p3.Context, ids ...string) (p4.DescribedTransactions, error)
	FetchManyOffsets(ctx p3.Context, groups ...string) p4.FetchOffsetsResponses
	FetchOffsets(ctx p3.Context, group string) (p4.OffsetResponses, error)
	ListCommittedOffsets(ctx p3.Context, topics ...string) (p4.ListedOffsets, error)
	ListEndOffsets(ctx p3.Context, topics ...string) (p4.ListedOffsets, error)
	ListGroups(ctx p3.Context, filterStates ...string) (p4.ListedGroups, error)
	ListLocalLogStartOffsets(ctx p3.Context, topics ...string) (p4.ListedOffsets, error)
	ListStartOffsets(ctx p3.Context, topics ...string) (p4.ListedOffsets, error)
	ListTransactions(ctx p3.Context, producerIDs []int64, states []string) (p4.ListedTransactions, error)
	Metadata(ctx p3.Context, topics ...string) (p4.Metadata, error)
},
) p0.Admin {
	return x
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, group string, offsets p4.Offsets) (p4.OffsetResponses, error) = x.CommitOffsets
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, filter *p4.ACLBuilder) (p4.DescribeACLsResults, error) = x.DescribeACLs
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, of p4.TopicsSet) (p4.DescribedAllLogDirs, error) = x.DescribeAllLogDirs
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, brokers ...int32) (p4.ResourceConfigs, error) = x.DescribeBrokerConfigs
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, groups ...string) (p4.DescribedConsumerGroups, error) = x.DescribeConsumerGroups
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, groups ...string) (p4.DescribedGroups, error) = x.DescribeGroups
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, partitions p4.TopicsSet) (p4.DescribedProducersTopics, error) = x.DescribeProducers
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, topics ...string) (p4.ResourceConfigs, error) = x.DescribeTopicConfigs
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, ids ...string) (p4.DescribedTransactions, error) = x.DescribeTransactions
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, groups ...string) p4.FetchOffsetsResponses = x.FetchManyOffsets
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, group string) (p4.OffsetResponses, error) = x.FetchOffsets
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, topics ...string) (p4.ListedOffsets, error) = x.ListCommittedOffsets
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, topics ...string) (p4.ListedOffsets, error) = x.ListEndOffsets
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, filterStates ...string) (p4.ListedGroups, error) = x.ListGroups
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, topics ...string) (p4.ListedOffsets, error) = x.ListLocalLogStartOffsets
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, topics ...string) (p4.ListedOffsets, error) = x.ListStartOffsets
}

func _(x p0.Admin) {
	var _ func(ctx p3.Context, producerIDs []int64, states []string) (p4.ListedTransactions, error) = x.ListTransactions
}

func _(x p0.Admin) { var _ func(ctx p3.Context, topics ...string) (p4.Metadata, error) = x.Metadata }

var _ *p0.Applied

func _(x p0.Applied) { _ = p0.Applied{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.Applied) { _ = p0.Applied{Partitions: x.Partitions}; var _ int = x.Partitions }
func _(x p0.Applied) { _ = p0.Applied{Written: x.Written}; var _ []p1.TopicPartition = x.Written }

var _ *p0.Approval

func _(x p0.Approval) { _ = p0.Approval{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.Approval) { _ = p0.Approval{By: x.By}; var _ string = x.By }

var (
	_ *p0.AuditID
	_ *p0.AuditPoint
)

func _(x p0.AuditPoint) { _ = p0.AuditPoint{ID: x.ID}; var _ p0.AuditID = x.ID }
func _(x p0.AuditPoint) { _ = p0.AuditPoint{Title: x.Title}; var _ string = x.Title }
func _(x p0.AuditPoint) { _ = p0.AuditPoint{State: x.State}; var _ p0.AuditState = x.State }
func _(x p0.AuditPoint) { _ = p0.AuditPoint{Evidence: x.Evidence}; var _ []string = x.Evidence }
func _(x p0.AuditPoint) { _ = p0.AuditPoint{Open: x.Open}; var _ []string = x.Open }
func _(x p0.AuditPoint) { _ = p0.AuditPoint{Against: x.Against}; var _ []string = x.Against }

var _ *p0.AuditReport

func _(x p0.AuditReport)  { _ = p0.AuditReport{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x p0.AuditReport)  { _ = p0.AuditReport{Kind: x.Kind}; var _ string = x.Kind }
func _(x p0.AuditReport)  { _ = p0.AuditReport{Evidence: x.Evidence}; var _ string = x.Evidence }
func _(x p0.AuditReport)  { _ = p0.AuditReport{Plan: x.Plan}; var _ string = x.Plan }
func _(x p0.AuditReport)  { _ = p0.AuditReport{Connector: x.Connector}; var _ string = x.Connector }
func _(x p0.AuditReport)  { _ = p0.AuditReport{Points: x.Points}; var _ []p0.AuditPoint = x.Points }
func _(x *p0.AuditReport) { var _ func() ([]byte, error) = x.Encode }

var (
	_ func() []byte = p0.AuditSchema
	_ *p0.AuditState
	_ *p0.BackupBody
)

func _(x p0.BackupBody) { _ = p0.BackupBody{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p0.BackupBody) { _ = p0.BackupBody{Plan: x.Plan}; var _ string = x.Plan }
func _(x p0.BackupBody) { _ = p0.BackupBody{SourceID: x.SourceID}; var _ string = x.SourceID }
func _(x p0.BackupBody) { _ = p0.BackupBody{TargetID: x.TargetID}; var _ string = x.TargetID }
func _(x p0.BackupBody) { _ = p0.BackupBody{ProducerID: x.ProducerID}; var _ string = x.ProducerID }
func _(x p0.BackupBody) { _ = p0.BackupBody{Connector: x.Connector}; var _ string = x.Connector }
func _(x p0.BackupBody) { _ = p0.BackupBody{SourceAlias: x.SourceAlias}; var _ string = x.SourceAlias }
func _(x p0.BackupBody) { _ = p0.BackupBody{Topics: x.Topics}; var _ []p0.BackupTopic = x.Topics }
func _(x p0.BackupBody) { _ = p0.BackupBody{Offsets: x.Offsets}; var _ []p5.Offset = x.Offsets }

var _ *p0.BackupTopic

func _(x p0.BackupTopic) { _ = p0.BackupTopic{Topic: x.Topic}; var _ string = x.Topic }
func _(x p0.BackupTopic) { _ = p0.BackupTopic{ID: x.ID}; var _ p1.TopicID = x.ID }

var _ *p0.Baseline

func _(x p0.Baseline) {
	_ = p0.Baseline{TopicConfigs: x.TopicConfigs}
	var _ p0.Fingerprints = x.TopicConfigs
}
func _(x p0.Baseline) { _ = p0.Baseline{ACLs: x.ACLs}; var _ p0.Fingerprints = x.ACLs }
func _(x p0.Baseline) { _ = p0.Baseline{Groups: x.Groups}; var _ p0.Fingerprints = x.Groups }
func _(x p0.Baseline) {
	_ = p0.Baseline{SourceFlowTopics: x.SourceFlowTopics}
	var _ p0.Fingerprints = x.SourceFlowTopics
}

func _(x p0.Baseline) {
	_ = p0.Baseline{TargetFlowTopics: x.TargetFlowTopics}
	var _ p0.Fingerprints = x.TargetFlowTopics
}

var _ *p0.Bearable

func _(x p0.Bearable) { _ = p0.Bearable{MaxDuplicates: x.MaxDuplicates}; var _ int64 = x.MaxDuplicates }
func _(x p0.Bearable) { _ = p0.Bearable{By: x.By}; var _ string = x.By }

var _ *p0.Boundary

func _(x p0.Boundary) { _ = p0.Boundary{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x p0.Boundary) { _ = p0.Boundary{Kind: x.Kind}; var _ string = x.Kind }
func _(x p0.Boundary) { _ = p0.Boundary{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p0.Boundary) { _ = p0.Boundary{Plan: x.Plan}; var _ string = x.Plan }
func _(x p0.Boundary) { _ = p0.Boundary{SourceID: x.SourceID}; var _ string = x.SourceID }
func _(x p0.Boundary) { _ = p0.Boundary{Connector: x.Connector}; var _ string = x.Connector }
func _(x p0.Boundary) { _ = p0.Boundary{Partitions: x.Partitions}; var _ []p1.Reverse = x.Partitions }

func _(x p0.Boundary) {
	_ = p0.Boundary{Delivered: x.Delivered}
	var _ []p0.DeliveredPartition = x.Delivered
}
func _(x *p0.Boundary) { var _ func() ([]byte, error) = x.Encode }
func _(x *p0.Boundary) { var _ func(w p6.Writer) error = x.LegacyOffsets }
func _(x *p0.Boundary) { var _ func(tp p1.TopicPartition) p1.NextOffset = x.Next }
func _(x *p0.Boundary) { var _ func(w p6.Writer) error = x.OffsetsInitializer }
func _(x *p0.Boundary) { var _ func() []p1.Position = x.Positions }
func _(x *p0.Boundary) { var _ func() (records int64, doubts []string) = x.Repeated }
func _(x *p0.Boundary) { var _ func(topic string) (string, error) = x.SpecificOffsets }
func _(x *p0.Boundary) { var _ func(topic string) (string, error) = x.TableOptions }
func _(x *p0.Boundary) { var _ func() []string = x.Topics }

var (
	_ func() []byte           = p0.BoundarySchema
	_ func(name string) error = p0.CheckGroup
	_ func() []byte           = p0.CheckpointSchema
	_ *p0.CheckpointStore
)

func _(x interface {
	Load(ctx p3.Context) ([]byte, error)
	Save(ctx p3.Context, checkpoint []byte) error
},
) p0.CheckpointStore {
	return x
}
func _(x p0.CheckpointStore) { var _ func(ctx p3.Context) ([]byte, error) = x.Load }
func _(x p0.CheckpointStore) { var _ func(ctx p3.Context, checkpoint []byte) error = x.Save }

var _ *p0.ChoicesOptions

func _(x p0.ChoicesOptions) { _ = p0.ChoicesOptions{Tail: x.Tail}; var _ p0.TailBounds = x.Tail }

var _ *p0.Cluster

func _(x p0.Cluster) { _ = p0.Cluster{Admin: x.Admin}; var _ p0.Admin = x.Admin }
func _(x p0.Cluster) { _ = p0.Cluster{Options: x.Options}; var _ []p7.Opt = x.Options }

var (
	_ func(dir string) (files []p0.EvidenceFile, left []p0.LeftOut, err error) = p0.CollectEvidence
	_ *p0.CommittedBoundary
)

func _(x p0.CommittedBoundary) { _ = p0.CommittedBoundary{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.CommittedBoundary) { _ = p0.CommittedBoundary{Group: x.Group}; var _ string = x.Group }
func _(x p0.CommittedBoundary) {
	_ = p0.CommittedBoundary{FlinkStopped: x.FlinkStopped}
	var _ p1.Attestation[p1.FlinkEnd] = x.FlinkStopped
}

func _(x p0.CommittedBoundary) { _ = p0.CommittedBoundary{Written: x.Written}; var _ bool = x.Written }

func _(x p0.CommittedBoundary) {
	_ = p0.CommittedBoundary{Partitions: x.Partitions}
	var _ []p0.CommittedOffset = x.Partitions
}

func _(x p0.CommittedBoundary) {
	_ = p0.CommittedBoundary{Expiry: x.Expiry}
	var _ p0.OffsetExpiry = x.Expiry
}

func _(x p0.CommittedBoundary) {
	_ = p0.CommittedBoundary{Findings: x.Findings}
	var _ []p1.Finding = x.Findings
}

func _(x p0.CommittedBoundary) {
	_ = p0.CommittedBoundary{ResumePending: x.ResumePending}
	var _ bool = x.ResumePending
}

var _ *p0.CommittedOffset

func _(x p0.CommittedOffset) {
	_ = p0.CommittedOffset{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p0.CommittedOffset) { _ = p0.CommittedOffset{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x p0.CommittedOffset) {
	_ = p0.CommittedOffset{Before: x.Before}
	var _ p1.NextOffset = x.Before
}
func _(x *p0.CommittedOffset) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p0.CommittedOffset) { var _ func() string = x.String }
func _(x *p0.CommittedOffset) { var _ func() error = x.Validate }

var _ *p0.Config

func _(x p0.Config) { _ = p0.Config{Source: x.Source}; var _ p0.Cluster = x.Source }
func _(x p0.Config) { _ = p0.Config{Target: x.Target}; var _ p0.Cluster = x.Target }
func _(x p0.Config) { _ = p0.Config{Connect: x.Connect}; var _ p0.Connect = x.Connect }
func _(x p0.Config) { _ = p0.Config{Connector: x.Connector}; var _ string = x.Connector }
func _(x p0.Config) {
	_ = p0.Config{ConnectorConfig: x.ConnectorConfig}
	var _ p5.Config = x.ConnectorConfig
}
func _(x p0.Config) { _ = p0.Config{Topics: x.Topics}; var _ []string = x.Topics }
func _(x p0.Config) { _ = p0.Config{Journal: x.Journal}; var _ p0.Journal = x.Journal }

var _ *p0.Connect

func _(x interface {
	ActiveTopics(ctx p3.Context, name string) ([]string, error)
	AlterOffsetsInParts(ctx p3.Context, name string, offsets []p5.Offset, opts ...p5.PartsOption) error
	AwaitOffsets(ctx p3.Context, name string, want func([]p5.Offset) error, within p2.Duration) ([]p5.Offset, error)
	AwaitStableOffsets(ctx p3.Context, name string, quiet p2.Duration, within p2.Duration) ([]p5.Offset, error)
	AwaitStopped(ctx p3.Context, name string) (p5.Status, error)
	Connector(ctx p3.Context, name string) (p5.ConnectorInfo, error)
	Create(ctx p3.Context, req p5.CreateRequest) (p5.ConnectorInfo, error)
	CreateThenStop(ctx p3.Context, req p5.CreateRequest, idle p5.Config) (p5.ConnectorInfo, error)
	Delete(ctx p3.Context, name string) error
	Info(ctx p3.Context) (p5.WorkerInfo, error)
	ListConnectors(ctx p3.Context, expand ...p5.Expansion) (p5.ConnectorList, error)
	PluginConfig(ctx p3.Context, class string) ([]p5.ConfigKey, error)
	Plugins(ctx p3.Context) ([]p5.PluginInfo, error)
	Probe(ctx p3.Context) (p5.ProbeReport, error)
	ProbeForwarding(ctx p3.Context) (p5.ProbeReport, error)
	ReplaceConfig(ctx p3.Context, name string, config p5.Config) (p5.ConnectorInfo, error)
	Resume(ctx p3.Context, name string) error
	Status(ctx p3.Context, name string) (p5.Status, error)
	Stop(ctx p3.Context, name string) error
},
) p0.Connect {
	return x
}
func _(x p0.Connect) { var _ func(ctx p3.Context, name string) ([]string, error) = x.ActiveTopics }
func _(x p0.Connect) {
	var _ func(ctx p3.Context, name string, offsets []p5.Offset, opts ...p5.PartsOption) error = x.AlterOffsetsInParts
}

func _(x p0.Connect) {
	var _ func(ctx p3.Context, name string, want func([]p5.Offset) error, within p2.Duration) ([]p5.Offset, error) = x.AwaitOffsets
}

func _(x p0.Connect) {
	var _ func(ctx p3.Context, name string, quiet p2.Duration, within p2.Duration) ([]p5.Offset, error) = x.AwaitStableOffsets
}
func _(x p0.Connect) { var _ func(ctx p3.Context, name string) (p5.Status, error) = x.AwaitStopped }
func _(x p0.Connect) { var _ func(ctx p3.Context, name string) (p5.ConnectorInfo, error) = x.Connector }

func _(x p0.Connect) {
	var _ func(ctx p3.Context, req p5.CreateRequest) (p5.ConnectorInfo, error) = x.Create
}

func _(x p0.Connect) {
	var _ func(ctx p3.Context, req p5.CreateRequest, idle p5.Config) (p5.ConnectorInfo, error) = x.CreateThenStop
}
func _(x p0.Connect) { var _ func(ctx p3.Context, name string) error = x.Delete }
func _(x p0.Connect) { var _ func(ctx p3.Context) (p5.WorkerInfo, error) = x.Info }
func _(x p0.Connect) {
	var _ func(ctx p3.Context, expand ...p5.Expansion) (p5.ConnectorList, error) = x.ListConnectors
}

func _(x p0.Connect) {
	var _ func(ctx p3.Context, class string) ([]p5.ConfigKey, error) = x.PluginConfig
}
func _(x p0.Connect) { var _ func(ctx p3.Context) ([]p5.PluginInfo, error) = x.Plugins }
func _(x p0.Connect) { var _ func(ctx p3.Context) (p5.ProbeReport, error) = x.Probe }
func _(x p0.Connect) { var _ func(ctx p3.Context) (p5.ProbeReport, error) = x.ProbeForwarding }
func _(x p0.Connect) {
	var _ func(ctx p3.Context, name string, config p5.Config) (p5.ConnectorInfo, error) = x.ReplaceConfig
}
func _(x p0.Connect) { var _ func(ctx p3.Context, name string) error = x.Resume }
func _(x p0.Connect) { var _ func(ctx p3.Context, name string) (p5.Status, error) = x.Status }
func _(x p0.Connect) { var _ func(ctx p3.Context, name string) error = x.Stop }

var _ *p0.Created

func _(x p0.Created) { _ = p0.Created{Name: x.Name}; var _ string = x.Name }
func _(x p0.Created) { _ = p0.Created{ConfigDigest: x.ConfigDigest}; var _ string = x.ConfigDigest }
func _(x p0.Created) { _ = p0.Created{Existed: x.Existed}; var _ bool = x.Existed }

var _ *p0.DeliveredPartition

func _(x p0.DeliveredPartition) {
	_ = p0.DeliveredPartition{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p0.DeliveredPartition) {
	_ = p0.DeliveredPartition{Next: x.Next}
	var _ p1.NextOffset = x.Next
}

func _(x p0.DeliveredPartition) { _ = p0.DeliveredPartition{Beyond: x.Beyond}; var _ int64 = x.Beyond }

func _(x p0.DeliveredPartition) { _ = p0.DeliveredPartition{Doubt: x.Doubt}; var _ string = x.Doubt }

func _(x p0.DeliveredPartition) {
	_ = p0.DeliveredPartition{TargetEnd: x.TargetEnd}
	var _ p1.NextOffset = x.TargetEnd
}
func _(x *p0.DeliveredPartition) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p0.DeliveredPartition) { var _ func() string = x.String }
func _(x *p0.DeliveredPartition) { var _ func() error = x.Validate }

var _ *p0.Entry

func _(x p0.Entry)  { _ = p0.Entry{At: x.At}; var _ p2.Time = x.At }
func _(x p0.Entry)  { _ = p0.Entry{Act: x.Act}; var _ string = x.Act }
func _(x p0.Entry)  { _ = p0.Entry{Phase: x.Phase}; var _ p0.Phase = x.Phase }
func _(x p0.Entry)  { _ = p0.Entry{Plan: x.Plan}; var _ string = x.Plan }
func _(x p0.Entry)  { _ = p0.Entry{Connector: x.Connector}; var _ string = x.Connector }
func _(x p0.Entry)  { _ = p0.Entry{By: x.By}; var _ string = x.By }
func _(x p0.Entry)  { _ = p0.Entry{Host: x.Host}; var _ string = x.Host }
func _(x p0.Entry)  { _ = p0.Entry{Job: x.Job}; var _ *p0.JobIdentity = x.Job }
func _(x p0.Entry)  { _ = p0.Entry{Tool: x.Tool}; var _ *p1.Tool = x.Tool }
func _(x p0.Entry)  { _ = p0.Entry{Approved: x.Approved}; var _ string = x.Approved }
func _(x p0.Entry)  { _ = p0.Entry{Form: x.Form}; var _ p0.HandBackForm = x.Form }
func _(x p0.Entry)  { _ = p0.Entry{Group: x.Group}; var _ string = x.Group }
func _(x p0.Entry)  { _ = p0.Entry{Savepoint: x.Savepoint}; var _ string = x.Savepoint }
func _(x p0.Entry)  { _ = p0.Entry{Rewritten: x.Rewritten}; var _ string = x.Rewritten }
func _(x p0.Entry)  { _ = p0.Entry{Content: x.Content}; var _ string = x.Content }
func _(x p0.Entry)  { _ = p0.Entry{Backup: x.Backup}; var _ string = x.Backup }
func _(x p0.Entry)  { _ = p0.Entry{Request: x.Request}; var _ *p0.Request = x.Request }
func _(x p0.Entry)  { _ = p0.Entry{File: x.File}; var _ string = x.File }
func _(x p0.Entry)  { _ = p0.Entry{Shard: x.Shard}; var _ string = x.Shard }
func _(x p0.Entry)  { _ = p0.Entry{Outcome: x.Outcome}; var _ string = x.Outcome }
func _(x p0.Entry)  { _ = p0.Entry{Stood: x.Stood}; var _ map[string]string = x.Stood }
func _(x p0.Entry)  { _ = p0.Entry{CameTo: x.CameTo}; var _ []p1.CameTo = x.CameTo }
func _(x p0.Entry)  { _ = p0.Entry{Earlier: x.Earlier}; var _ []string = x.Earlier }
func _(x p0.Entry)  { _ = p0.Entry{Topics: x.Topics}; var _ []string = x.Topics }
func _(x p0.Entry)  { _ = p0.Entry{Accepted: x.Accepted}; var _ []p1.Finding = x.Accepted }
func _(x p0.Entry)  { _ = p0.Entry{Detail: x.Detail}; var _ string = x.Detail }
func _(x p0.Entry)  { _ = p0.Entry{Ends: x.Ends}; var _ []p0.PartitionEnd = x.Ends }
func _(x p0.Entry)  { _ = p0.Entry{Baseline: x.Baseline}; var _ *p0.Baseline = x.Baseline }
func _(x p0.Entry)  { _ = p0.Entry{From: x.From}; var _ []p0.PartitionOffset = x.From }
func _(x p0.Entry)  { _ = p0.Entry{AfterTorn: x.AfterTorn}; var _ bool = x.AfterTorn }
func _(x p0.Entry)  { _ = p0.Entry{Prev: x.Prev}; var _ string = x.Prev }
func _(x *p0.Entry) { var _ func() string = x.ProofOutcome }

var (
	_ error = p0.ErrApproval
	_ error = p0.ErrEvidence
	_ error = p0.ErrJournalAltered
	_ error = p0.ErrJournalUnfaithful
	_ error = p0.ErrLockLost
	_ error = p0.ErrLocked
	_ error = p0.ErrMoved
	_ error = p0.ErrNoProgress
	_ error = p0.ErrNotJournaled
	_ error = p0.ErrNotKnown
	_ error = p0.ErrNotProven
	_ error = p0.ErrOutcomeUnknown
	_ error = p0.ErrOvertaken
	_ error = p0.ErrPartlyCommitted
	_ error = p0.ErrParts
	_ error = p0.ErrProgressWithoutRecords
	_ error = p0.ErrProofFailed
	_ error = p0.ErrTooManyRepeated
	_ *p0.Evidence
)

func _(x p0.Evidence)  { _ = p0.Evidence{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x p0.Evidence)  { _ = p0.Evidence{Kind: x.Kind}; var _ string = x.Kind }
func _(x p0.Evidence)  { _ = p0.Evidence{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.Evidence)  { _ = p0.Evidence{Body: x.Body}; var _ p0.EvidenceBody = x.Body }
func _(x *p0.Evidence) { var _ func() (*p0.AuditReport, error) = x.Audit }
func _(x *p0.Evidence) { var _ func(w p6.Writer) error = x.Encode }

var _ *p0.EvidenceBody

func _(x p0.EvidenceBody) { _ = p0.EvidenceBody{Tool: x.Tool}; var _ p1.Tool = x.Tool }
func _(x p0.EvidenceBody) { _ = p0.EvidenceBody{Plan: x.Plan}; var _ string = x.Plan }
func _(x p0.EvidenceBody) { _ = p0.EvidenceBody{Connector: x.Connector}; var _ string = x.Connector }

func _(x p0.EvidenceBody) { _ = p0.EvidenceBody{Files: x.Files}; var _ []p0.EvidenceMember = x.Files }

var _ *p0.EvidenceFile

func _(x p0.EvidenceFile) { _ = p0.EvidenceFile{Name: x.Name}; var _ string = x.Name }
func _(x p0.EvidenceFile) { _ = p0.EvidenceFile{Content: x.Content}; var _ []byte = x.Content }

var _ *p0.EvidenceMember

func _(x p0.EvidenceMember) { _ = p0.EvidenceMember{Name: x.Name}; var _ string = x.Name }
func _(x p0.EvidenceMember) { _ = p0.EvidenceMember{Role: x.Role}; var _ p0.EvidenceRole = x.Role }
func _(x p0.EvidenceMember) { _ = p0.EvidenceMember{Size: x.Size}; var _ int64 = x.Size }
func _(x p0.EvidenceMember) { _ = p0.EvidenceMember{SHA256: x.SHA256}; var _ string = x.SHA256 }

var (
	_ *p0.EvidenceRole
	_ func() []byte                        = p0.EvidenceSchema
	_ func(err error) int                  = p0.ExitStatus
	_ func(s *p8.Snapshot) *p0.Positions   = p0.Export
	_ func(path string) p0.CheckpointStore = p0.FileCheckpoint
	_ *p0.FileJournal
)

func _(x *p0.FileJournal) { var _ func(ctx p3.Context, e p0.Entry) (err error) = x.Append }
func _(x *p0.FileJournal) { var _ func(p3.Context) ([]p0.Entry, error) = x.Read }

var _ *p0.FileLock

func _(x *p0.FileLock) { var _ func(_ p3.Context, who p0.Owner) (p0.Held, error) = x.Acquire }

var _ *p0.Fingerprints

func _(x p0.Fingerprints) { _ = p0.Fingerprints{Of: x.Of}; var _ map[string]string = x.Of }
func _(x p0.Fingerprints) { _ = p0.Fingerprints{Grouped: x.Grouped}; var _ bool = x.Grouped }
func _(x p0.Fingerprints) { _ = p0.Fingerprints{Unknown: x.Unknown}; var _ string = x.Unknown }

var _ *p0.FollowOptions

func _(x p0.FollowOptions) { _ = p0.FollowOptions{Every: x.Every}; var _ p2.Duration = x.Every }
func _(x p0.FollowOptions) {
	_ = p0.FollowOptions{BytesPerSecond: x.BytesPerSecond}
	var _ int64 = x.BytesPerSecond
}
func _(x p0.FollowOptions) { _ = p0.FollowOptions{For: x.For}; var _ p2.Duration = x.For }
func _(x p0.FollowOptions) { _ = p0.FollowOptions{Shard: x.Shard}; var _ p0.Shard = x.Shard }
func _(x p0.FollowOptions) { _ = p0.FollowOptions{Window: x.Window}; var _ int = x.Window }
func _(x p0.FollowOptions) {
	_ = p0.FollowOptions{Checkpoint: x.Checkpoint}
	var _ p0.CheckpointStore = x.Checkpoint
}

func _(x p0.FollowOptions) {
	_ = p0.FollowOptions{Round: x.Round}
	var _ func(p *p0.Proof, verdict error) error = x.Round
}

var _ *p0.FormChoice

func _(x p0.FormChoice) { _ = p0.FormChoice{Form: x.Form}; var _ p0.HandBackForm = x.Form }
func _(x p0.FormChoice) { _ = p0.FormChoice{Possible: x.Possible}; var _ bool = x.Possible }
func _(x p0.FormChoice) { _ = p0.FormChoice{Why: x.Why}; var _ string = x.Why }
func _(x p0.FormChoice) { _ = p0.FormChoice{Repeated: x.Repeated}; var _ int64 = x.Repeated }
func _(x p0.FormChoice) { _ = p0.FormChoice{Certain: x.Certain}; var _ bool = x.Certain }
func _(x p0.FormChoice) { _ = p0.FormChoice{Lost: x.Lost}; var _ int64 = x.Lost }

var _ *p0.GroupReturn

func _(x p0.GroupReturn) { _ = p0.GroupReturn{Group: x.Group}; var _ string = x.Group }
func _(x p0.GroupReturn) {
	_ = p0.GroupReturn{FlinkStopped: x.FlinkStopped}
	var _ *p1.Attestation[p1.FlinkEnd] = x.FlinkStopped
}

func _(x p0.GroupReturn) {
	_ = p0.GroupReturn{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}
func _(x *p0.GroupReturn) { var _ func() error = x.Check }

var _ *p0.HandBack

func _(x p0.HandBack) { _ = p0.HandBack{Form: x.Form}; var _ p0.HandBackForm = x.Form }
func _(x p0.HandBack) {
	_ = p0.HandBack{FlinkStopped: x.FlinkStopped}
	var _ *p1.Attestation[p1.FlinkEnd] = x.FlinkStopped
}
func _(x p0.HandBack) { _ = p0.HandBack{Savepoint: x.Savepoint}; var _ *p8.Snapshot = x.Savepoint }
func _(x p0.HandBack) { _ = p0.HandBack{Cluster: x.Cluster}; var _ string = x.Cluster }
func _(x p0.HandBack) {
	_ = p0.HandBack{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}
func _(x *p0.HandBack) { var _ func() error = x.Check }

var (
	_ *p0.HandBackForm
	_ *p0.HandedBack
)

func _(x p0.HandedBack) { _ = p0.HandedBack{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.HandedBack) { _ = p0.HandedBack{Form: x.Form}; var _ p0.HandBackForm = x.Form }
func _(x p0.HandedBack) {
	_ = p0.HandedBack{FlinkStopped: x.FlinkStopped}
	var _ p1.Attestation[p1.FlinkEnd] = x.FlinkStopped
}
func _(x p0.HandedBack) { _ = p0.HandedBack{Since: x.Since}; var _ p1.Time = x.Since }
func _(x p0.HandedBack) { _ = p0.HandedBack{Savepoint: x.Savepoint}; var _ string = x.Savepoint }
func _(x p0.HandedBack) {
	_ = p0.HandedBack{Partitions: x.Partitions}
	var _ []p0.StartingOffset = x.Partitions
}
func _(x p0.HandedBack) { _ = p0.HandedBack{Findings: x.Findings}; var _ []p1.Finding = x.Findings }
func _(x p0.HandedBack) {
	_ = p0.HandedBack{ResumePending: x.ResumePending}
	var _ bool = x.ResumePending
}

var _ *p0.Held

func _(x interface {
	Check(ctx p3.Context) error
	Release() error
},
) p0.Held {
	return x
}
func _(x p0.Held) { var _ func(ctx p3.Context) error = x.Check }
func _(x p0.Held) { var _ func() error = x.Release }

var (
	_ func() []byte                                             = p0.InventorySchema
	_ func(getenv func(string) string) (*p0.JobIdentity, error) = p0.JobFromEnv
	_ *p0.JobIdentity
)

func _(x p0.JobIdentity) { _ = p0.JobIdentity{Namespace: x.Namespace}; var _ string = x.Namespace }
func _(x p0.JobIdentity) { _ = p0.JobIdentity{Name: x.Name}; var _ string = x.Name }
func _(x p0.JobIdentity) { _ = p0.JobIdentity{Pod: x.Pod}; var _ string = x.Pod }
func _(x p0.JobIdentity) { _ = p0.JobIdentity{UID: x.UID}; var _ string = x.UID }
func _(x p0.JobIdentity) { _ = p0.JobIdentity{Index: x.Index}; var _ *int = x.Index }

var _ *p0.Journal

func _(x interface {
	Append(ctx p3.Context, e p0.Entry) error
	Read(ctx p3.Context) ([]p0.Entry, error)
},
) p0.Journal {
	return x
}
func _(x p0.Journal) { var _ func(ctx p3.Context, e p0.Entry) error = x.Append }
func _(x p0.Journal) { var _ func(ctx p3.Context) ([]p0.Entry, error) = x.Read }

var _ *p0.KafkaLock

func _(x *p0.KafkaLock) { var _ func(ctx p3.Context, _ p0.Owner) (p0.Held, error) = x.Acquire }
func _(x *p0.KafkaLock) { var _ func(ctx p3.Context) (bool, error) = x.Break }

var (
	_ func(connector string) string = p0.KafkaLockID
	_ *p0.LagPoint
)

func _(x p0.LagPoint) { _ = p0.LagPoint{At: x.At}; var _ p1.Time = x.At }
func _(x p0.LagPoint) { _ = p0.LagPoint{Lag: x.Lag}; var _ int64 = x.Lag }
func _(x p0.LagPoint) { _ = p0.LagPoint{Unread: x.Unread}; var _ int64 = x.Unread }
func _(x p0.LagPoint) { _ = p0.LagPoint{Copied: x.Copied}; var _ int64 = x.Copied }

var _ *p0.LeftOut

func _(x p0.LeftOut) { _ = p0.LeftOut{Name: x.Name}; var _ string = x.Name }
func _(x p0.LeftOut) { _ = p0.LeftOut{Why: x.Why}; var _ string = x.Why }

var _ *p0.Lock

func _(x interface {
	Acquire(ctx p3.Context, who p0.Owner) (p0.Held, error)
},
) p0.Lock {
	return x
}
func _(x p0.Lock) { var _ func(ctx p3.Context, who p0.Owner) (p0.Held, error) = x.Acquire }

var _ *p0.LockedError

func _(x p0.LockedError)  { _ = p0.LockedError{Lock: x.Lock}; var _ string = x.Lock }
func _(x p0.LockedError)  { _ = p0.LockedError{Holder: x.Holder}; var _ string = x.Holder }
func _(x *p0.LockedError) { var _ func() string = x.Error }
func _(x *p0.LockedError) { var _ func() error = x.Unwrap }

var _ *p0.MarkedPartition

func _(x p0.MarkedPartition) {
	_ = p0.MarkedPartition{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p0.MarkedPartition) {
	_ = p0.MarkedPartition{Stored: x.Stored}
	var _ p1.SourceOffset = x.Stored
}
func _(x p0.MarkedPartition)  { _ = p0.MarkedPartition{Copied: x.Copied}; var _ int64 = x.Copied }
func _(x p0.MarkedPartition)  { _ = p0.MarkedPartition{Repeated: x.Repeated}; var _ int64 = x.Repeated }
func _(x *p0.MarkedPartition) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p0.MarkedPartition) { var _ func() string = x.String }
func _(x *p0.MarkedPartition) { var _ func() error = x.Validate }

var _ *p0.MarkedTask

func _(x p0.MarkedTask) { _ = p0.MarkedTask{ID: x.ID}; var _ int = x.ID }
func _(x p0.MarkedTask) { _ = p0.MarkedTask{Worker: x.Worker}; var _ string = x.Worker }
func _(x p0.MarkedTask) { _ = p0.MarkedTask{Member: x.Member}; var _ string = x.Member }

var (
	_ func(plan *p1.Plan, parts ...*p0.Proof) (*p0.Proof, error) = p0.MergeProofs
	_ *p0.Migration
)

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, r p0.AcceptanceRequest) (*p0.AcceptanceList, error) = x.AcceptanceList
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, mark *p0.RestartMark, o p0.WatchOptions) (*p0.Proof, error) = x.AfterRestart
}
func _(x *p0.Migration) { var _ func(ctx p3.Context, plan *p1.Plan) (*p0.Applied, error) = x.Apply }
func _(x *p0.Migration) { var _ func(ctx p3.Context, plan *p1.Plan) error = x.CheckForward }
func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, b *p0.Boundary, r p0.GroupReturn) (*p0.CommittedBoundary, error) = x.CommitBoundary
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, approval p0.Approval, o p0.WidenOptions) (*p0.Started, error) = x.Continue
}
func _(x *p0.Migration) { var _ func(ctx p3.Context) (*p0.Created, error) = x.Create }
func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, req p0.PlanRequest) (string, error) = x.Differs
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, o p0.FollowOptions) (*p0.Proof, error) = x.Follow
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, b *p0.Boundary, h p0.HandBack) (*p0.HandedBack, error) = x.HandBack
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, req p0.PlanRequest) (*p1.Plan, error) = x.MakePlan
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, o p0.WatchOptions) (*p0.RestartMark, *p0.Proof, error) = x.MarkRestart
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, req p0.PlanRequest) (p9.Report, error) = x.Preflight
}
func _(x *p0.Migration) { var _ func(ctx p3.Context, file []byte) error = x.RecordPositions }
func _(x *p0.Migration) {
	var _ func(ctx p3.Context, b *p0.OffsetsBackup, o p0.RestoreOptions) (*p0.Restored, error) = x.Restore
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, b *p0.Boundary, r p0.SavepointReturn) (*p0.RewrittenSavepoint, error) = x.RewriteSavepoint
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, o p0.RollbackOptions) (*p0.RolledBack, error) = x.Rollback
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, o p0.ChoicesOptions) (*p0.RollbackChoices, error) = x.RollbackChoices
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, approval p0.Approval) (*p0.Started, error) = x.Start
}
func _(x *p0.Migration) { var _ func(ctx p3.Context, plan *p1.Plan) (*p0.Status, error) = x.Status }
func _(x *p0.Migration) { var _ func(ctx p3.Context, plan *p1.Plan) (*p0.Applied, error) = x.Verify }

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, o p0.WatchOptions) (*p0.Proof, error) = x.Watch
}

func _(x *p0.Migration) {
	var _ func(ctx p3.Context, plan *p1.Plan, o p0.WidenOptions) (*p0.Widened, error) = x.Widen
}

var (
	_ func(cfg p0.Config, opts ...p0.Option) (*p0.Migration, error)      = p0.New
	_ func(tool p1.Tool, files ...p0.EvidenceFile) (*p0.Evidence, error) = p0.NewEvidence
	_ func(path string) *p0.FileJournal                                  = p0.NewFileJournal
	_ func(path string) *p0.FileLock                                     = p0.NewFileLock
	_ func(connector string, opts ...p7.Opt) (*p0.KafkaLock, error)      = p0.NewKafkaLock
	_ *p0.NextStep
)

func _(x p0.NextStep) { _ = p0.NextStep{Command: x.Command}; var _ []string = x.Command }
func _(x p0.NextStep) { _ = p0.NextStep{Why: x.Why}; var _ string = x.Why }

var _ *p0.Observer

func _(x interface {
	BeginStep(ctx p3.Context, s p0.Step) (_ p3.Context, end func(p0.StepResult))
	Compared(ctx p3.Context, p *p0.Proof)
	Journaled(ctx p3.Context, e p0.Entry)
},
) p0.Observer {
	return x
}

func _(x p0.Observer) {
	var _ func(ctx p3.Context, s p0.Step) (_ p3.Context, end func(p0.StepResult)) = x.BeginStep
}
func _(x p0.Observer) { var _ func(ctx p3.Context, p *p0.Proof) = x.Compared }
func _(x p0.Observer) { var _ func(ctx p3.Context, e p0.Entry) = x.Journaled }

var _ *p0.OffsetExpiry

func _(x p0.OffsetExpiry) {
	_ = p0.OffsetExpiry{RetentionMinutes: x.RetentionMinutes}
	var _ *int64 = x.RetentionMinutes
}
func _(x p0.OffsetExpiry) { _ = p0.OffsetExpiry{Earliest: x.Earliest}; var _ *p1.Time = x.Earliest }
func _(x p0.OffsetExpiry) { _ = p0.OffsetExpiry{Unknown: x.Unknown}; var _ string = x.Unknown }

var _ *p0.OffsetsBackup

func _(x p0.OffsetsBackup) {
	_ = p0.OffsetsBackup{APIVersion: x.APIVersion}
	var _ string = x.APIVersion
}
func _(x p0.OffsetsBackup)  { _ = p0.OffsetsBackup{Kind: x.Kind}; var _ string = x.Kind }
func _(x p0.OffsetsBackup)  { _ = p0.OffsetsBackup{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.OffsetsBackup)  { _ = p0.OffsetsBackup{Body: x.Body}; var _ p0.BackupBody = x.Body }
func _(x *p0.OffsetsBackup) { var _ func() error = x.Check }
func _(x *p0.OffsetsBackup) { var _ func() ([]byte, error) = x.Encode }

var (
	_ func() []byte = p0.OffsetsBackupSchema
	_ *p0.Option
	_ *p0.Owner
)

func _(x p0.Owner)  { _ = p0.Owner{Connector: x.Connector}; var _ string = x.Connector }
func _(x p0.Owner)  { _ = p0.Owner{By: x.By}; var _ string = x.By }
func _(x p0.Owner)  { _ = p0.Owner{Host: x.Host}; var _ string = x.Host }
func _(x p0.Owner)  { _ = p0.Owner{Job: x.Job}; var _ *p0.JobIdentity = x.Job }
func _(x p0.Owner)  { _ = p0.Owner{Since: x.Since}; var _ p1.Time = x.Since }
func _(x *p0.Owner) { var _ func() string = x.String }

var (
	_ func(text string) (p0.Shard, error) = p0.ParseShard
	_ func(text string) (p0.Until, error) = p0.ParseUntil
	_ *p0.PartitionChoice
)

func _(x p0.PartitionChoice) {
	_ = p0.PartitionChoice{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p0.PartitionChoice) { _ = p0.PartitionChoice{C: x.C}; var _ p1.NextOffset = x.C }
func _(x p0.PartitionChoice) {
	_ = p0.PartitionChoice{Committed: x.Committed}
	var _ p1.NextOffset = x.Committed
}
func _(x p0.PartitionChoice) { _ = p0.PartitionChoice{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x p0.PartitionChoice) { _ = p0.PartitionChoice{SinceC: x.SinceC}; var _ int64 = x.SinceC }
func _(x p0.PartitionChoice) {
	_ = p0.PartitionChoice{SinceCommit: x.SinceCommit}
	var _ int64 = x.SinceCommit
}
func _(x p0.PartitionChoice) { _ = p0.PartitionChoice{Beyond: x.Beyond}; var _ int64 = x.Beyond }
func _(x p0.PartitionChoice) {
	_ = p0.PartitionChoice{Uncounted: x.Uncounted}
	var _ int64 = x.Uncounted
}

func _(x p0.PartitionChoice)  { _ = p0.PartitionChoice{Expired: x.Expired}; var _ int64 = x.Expired }
func _(x p0.PartitionChoice)  { _ = p0.PartitionChoice{Lost: x.Lost}; var _ int64 = x.Lost }
func _(x p0.PartitionChoice)  { _ = p0.PartitionChoice{Doubt: x.Doubt}; var _ string = x.Doubt }
func _(x *p0.PartitionChoice) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p0.PartitionChoice) { var _ func() string = x.String }
func _(x *p0.PartitionChoice) { var _ func() error = x.Validate }

var _ *p0.PartitionEnd

func _(x p0.PartitionEnd) {
	_ = p0.PartitionEnd{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p0.PartitionEnd)  { _ = p0.PartitionEnd{End: x.End}; var _ p1.NextOffset = x.End }
func _(x *p0.PartitionEnd) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p0.PartitionEnd) { var _ func() string = x.String }
func _(x *p0.PartitionEnd) { var _ func() error = x.Validate }

var _ *p0.PartitionOffset

func _(x p0.PartitionOffset) {
	_ = p0.PartitionOffset{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p0.PartitionOffset) {
	_ = p0.PartitionOffset{Offset: x.Offset}
	var _ p1.SourceOffset = x.Offset
}
func _(x *p0.PartitionOffset) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p0.PartitionOffset) { var _ func() string = x.String }
func _(x *p0.PartitionOffset) { var _ func() error = x.Validate }

var _ *p0.PartitionProof

func _(x p0.PartitionProof) {
	_ = p0.PartitionProof{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p0.PartitionProof) {
	_ = p0.PartitionProof{TargetTopic: x.TargetTopic}
	var _ string = x.TargetTopic
}
func _(x p0.PartitionProof) { _ = p0.PartitionProof{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x p0.PartitionProof) { _ = p0.PartitionProof{End: x.End}; var _ p1.NextOffset = x.End }
func _(x p0.PartitionProof) { _ = p0.PartitionProof{First: x.First}; var _ p1.NextOffset = x.First }
func _(x p0.PartitionProof) { _ = p0.PartitionProof{Outcome: x.Outcome}; var _ string = x.Outcome }
func _(x p0.PartitionProof) { _ = p0.PartitionProof{Reason: x.Reason}; var _ string = x.Reason }
func _(x p0.PartitionProof) { _ = p0.PartitionProof{Lag: x.Lag}; var _ int64 = x.Lag }
func _(x p0.PartitionProof) { _ = p0.PartitionProof{Unread: x.Unread}; var _ int64 = x.Unread }
func _(x p0.PartitionProof) {
	_ = p0.PartitionProof{ProofCounts: x.ProofCounts}
	var _ p0.ProofCounts = x.ProofCounts
}
func _(x p0.PartitionProof) { _ = p0.PartitionProof{Lost: x.Lost}; var _ int64 = x.Lost }
func _(x p0.PartitionProof) {
	_ = p0.PartitionProof{Examples: x.Examples}
	var _ []p0.ProofExample = x.Examples
}
func _(x *p0.PartitionProof) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p0.PartitionProof) { var _ func() string = x.String }
func _(x *p0.PartitionProof) { var _ func() error = x.Validate }

var (
	_ *p0.Phase
	_ *p0.PlanRequest
)

func _(x p0.PlanRequest) { _ = p0.PlanRequest{Origin: x.Origin}; var _ p1.Origin = x.Origin }
func _(x p0.PlanRequest) { _ = p0.PlanRequest{Snapshot: x.Snapshot}; var _ *p8.Snapshot = x.Snapshot }
func _(x p0.PlanRequest) { _ = p0.PlanRequest{Group: x.Group}; var _ string = x.Group }
func _(x p0.PlanRequest) { _ = p0.PlanRequest{Source: x.Source}; var _ string = x.Source }
func _(x p0.PlanRequest) {
	_ = p0.PlanRequest{Attestations: x.Attestations}
	var _ p1.Attestations = x.Attestations
}

func _(x p0.PlanRequest) {
	_ = p0.PlanRequest{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}
func _(x p0.PlanRequest) { _ = p0.PlanRequest{Earlier: x.Earlier}; var _ []*p1.Plan = x.Earlier }
func _(x p0.PlanRequest) { _ = p0.PlanRequest{Judged: x.Judged}; var _ func(p9.Report) = x.Judged }
func _(x p0.PlanRequest) {
	_ = p0.PlanRequest{Sample: x.Sample}
	var _ func(p9.DeliverySample) = x.Sample
}

var (
	_ *p0.PointState
	_ *p0.Positions
)

func _(x p0.Positions) { _ = p0.Positions{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x p0.Positions) { _ = p0.Positions{Kind: x.Kind}; var _ string = x.Kind }
func _(x p0.Positions) { _ = p0.Positions{From: x.From}; var _ p1.Origin = x.From }
func _(x p0.Positions) { _ = p0.Positions{Location: x.Location}; var _ string = x.Location }
func _(x p0.Positions) {
	_ = p0.Positions{MetadataVersion: x.MetadataVersion}
	var _ int = x.MetadataVersion
}

func _(x p0.Positions) { _ = p0.Positions{CheckpointID: x.CheckpointID}; var _ int64 = x.CheckpointID }

func _(x p0.Positions) {
	_ = p0.Positions{SnapshotKind: x.SnapshotKind}
	var _ p8.SnapshotKind = x.SnapshotKind
}
func _(x p0.Positions)  { _ = p0.Positions{Sources: x.Sources}; var _ []p8.Source = x.Sources }
func _(x p0.Positions)  { _ = p0.Positions{Warnings: x.Warnings}; var _ []p8.Warning = x.Warnings }
func _(x *p0.Positions) { var _ func() ([]byte, error) = x.Encode }

var (
	_ func() []byte = p0.PositionsSchema
	_ func() []byte = p0.PreflightSchema
	_ *p0.Proof
)

func _(x p0.Proof)  { _ = p0.Proof{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x p0.Proof)  { _ = p0.Proof{Kind: x.Kind}; var _ string = x.Kind }
func _(x p0.Proof)  { _ = p0.Proof{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p0.Proof)  { _ = p0.Proof{Plan: x.Plan}; var _ string = x.Plan }
func _(x p0.Proof)  { _ = p0.Proof{Connector: x.Connector}; var _ string = x.Connector }
func _(x p0.Proof)  { _ = p0.Proof{Outcome: x.Outcome}; var _ string = x.Outcome }
func _(x p0.Proof)  { _ = p0.Proof{Until: x.Until}; var _ p0.Until = x.Until }
func _(x p0.Proof)  { _ = p0.Proof{Shard: x.Shard}; var _ *p0.Shard = x.Shard }
func _(x p0.Proof)  { _ = p0.Proof{ProofCounts: x.ProofCounts}; var _ p0.ProofCounts = x.ProofCounts }
func _(x p0.Proof)  { _ = p0.Proof{Lost: x.Lost}; var _ int64 = x.Lost }
func _(x p0.Proof)  { _ = p0.Proof{Partitions: x.Partitions}; var _ []p0.PartitionProof = x.Partitions }
func _(x p0.Proof)  { _ = p0.Proof{Lag: x.Lag}; var _ []p0.LagPoint = x.Lag }
func _(x p0.Proof)  { _ = p0.Proof{Bearable: x.Bearable}; var _ *p0.Bearable = x.Bearable }
func _(x p0.Proof)  { _ = p0.Proof{Restart: x.Restart}; var _ *p0.RestartProof = x.Restart }
func _(x *p0.Proof) { var _ func() ([]byte, error) = x.Encode }
func _(x *p0.Proof) { var _ func() error = x.Err }
func _(x *p0.Proof) { var _ func(plan *p1.Plan) *p0.Proof = x.HeldTo }
func _(x *p0.Proof) { var _ func() bool = x.ShowsEveryRecord }

var _ *p0.ProofCounts

func _(x p0.ProofCounts) { _ = p0.ProofCounts{Records: x.Records}; var _ int64 = x.Records }
func _(x p0.ProofCounts) { _ = p0.ProofCounts{Copied: x.Copied}; var _ int64 = x.Copied }
func _(x p0.ProofCounts) { _ = p0.ProofCounts{Missing: x.Missing}; var _ int64 = x.Missing }
func _(x p0.ProofCounts) { _ = p0.ProofCounts{Altered: x.Altered}; var _ int64 = x.Altered }
func _(x p0.ProofCounts) { _ = p0.ProofCounts{OutOfOrder: x.OutOfOrder}; var _ int64 = x.OutOfOrder }
func _(x p0.ProofCounts) { _ = p0.ProofCounts{Early: x.Early}; var _ int64 = x.Early }
func _(x p0.ProofCounts) { _ = p0.ProofCounts{Pending: x.Pending}; var _ int64 = x.Pending }
func _(x p0.ProofCounts) { _ = p0.ProofCounts{Unprovable: x.Unprovable}; var _ int64 = x.Unprovable }
func _(x p0.ProofCounts) { _ = p0.ProofCounts{Repeated: x.Repeated}; var _ int64 = x.Repeated }
func _(x p0.ProofCounts) { _ = p0.ProofCounts{Foreign: x.Foreign}; var _ int64 = x.Foreign }
func _(x p0.ProofCounts) { _ = p0.ProofCounts{Older: x.Older}; var _ int64 = x.Older }

var _ *p0.ProofExample

func _(x p0.ProofExample) { _ = p0.ProofExample{Fault: x.Fault}; var _ string = x.Fault }
func _(x p0.ProofExample) { _ = p0.ProofExample{Source: x.Source}; var _ p1.NextOffset = x.Source }
func _(x p0.ProofExample) { _ = p0.ProofExample{Target: x.Target}; var _ p1.NextOffset = x.Target }
func _(x p0.ProofExample) { _ = p0.ProofExample{Differs: x.Differs}; var _ []string = x.Differs }

var (
	_ func() []byte                                = p0.ProofSchema
	_ func(path string) (*p0.Boundary, error)      = p0.ReadBoundary
	_ func(r p6.Reader) (*p0.Evidence, error)      = p0.ReadEvidence
	_ func(path string) (*p0.OffsetsBackup, error) = p0.ReadOffsetsBackup
	_ func(path string) (*p1.Plan, error)          = p0.ReadPlan
	_ func(path string) (*p0.Proof, error)         = p0.ReadProof
	_ func(path string) (*p0.RestartMark, error)   = p0.ReadRestartMark
	_ *p0.RefusedError
)

func _(x p0.RefusedError)  { _ = p0.RefusedError{Act: x.Act}; var _ string = x.Act }
func _(x p0.RefusedError)  { _ = p0.RefusedError{Findings: x.Findings}; var _ []p1.Finding = x.Findings }
func _(x p0.RefusedError)  { _ = p0.RefusedError{Before: x.Before}; var _ []string = x.Before }
func _(x *p0.RefusedError) { var _ func() string = x.Error }
func _(x *p0.RefusedError) { var _ func() error = x.Unwrap }

var _ *p0.Request

func _(x p0.Request) { _ = p0.Request{Method: x.Method}; var _ string = x.Method }
func _(x p0.Request) { _ = p0.Request{Path: x.Path}; var _ string = x.Path }
func _(x p0.Request) { _ = p0.Request{BodyDigest: x.BodyDigest}; var _ string = x.BodyDigest }
func _(x p0.Request) { _ = p0.Request{Partitions: x.Partitions}; var _ int = x.Partitions }

var _ *p0.RestartMark

func _(x p0.RestartMark) { _ = p0.RestartMark{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x p0.RestartMark) { _ = p0.RestartMark{Kind: x.Kind}; var _ string = x.Kind }
func _(x p0.RestartMark) { _ = p0.RestartMark{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p0.RestartMark) { _ = p0.RestartMark{Plan: x.Plan}; var _ string = x.Plan }
func _(x p0.RestartMark) { _ = p0.RestartMark{Connector: x.Connector}; var _ string = x.Connector }
func _(x p0.RestartMark) { _ = p0.RestartMark{Tasks: x.Tasks}; var _ []p0.MarkedTask = x.Tasks }
func _(x p0.RestartMark) {
	_ = p0.RestartMark{Partitions: x.Partitions}
	var _ []p0.MarkedPartition = x.Partitions
}
func _(x *p0.RestartMark) { var _ func() ([]byte, error) = x.Encode }

var (
	_ func() []byte = p0.RestartMarkSchema
	_ *p0.RestartProof
)

func _(x p0.RestartProof) { _ = p0.RestartProof{MarkedAt: x.MarkedAt}; var _ p1.Time = x.MarkedAt }
func _(x p0.RestartProof) { _ = p0.RestartProof{Copied: x.Copied}; var _ int64 = x.Copied }
func _(x p0.RestartProof) { _ = p0.RestartProof{Repeated: x.Repeated}; var _ int64 = x.Repeated }
func _(x p0.RestartProof) { _ = p0.RestartProof{Allowed: x.Allowed}; var _ int64 = x.Allowed }
func _(x p0.RestartProof) { _ = p0.RestartProof{Tasks: x.Tasks}; var _ []p0.RestartedTask = x.Tasks }
func _(x p0.RestartProof) { _ = p0.RestartProof{Open: x.Open}; var _ []string = x.Open }

var _ *p0.RestartedTask

func _(x p0.RestartedTask) { _ = p0.RestartedTask{ID: x.ID}; var _ int = x.ID }
func _(x p0.RestartedTask) { _ = p0.RestartedTask{Before: x.Before}; var _ string = x.Before }
func _(x p0.RestartedTask) { _ = p0.RestartedTask{After: x.After}; var _ string = x.After }
func _(x p0.RestartedTask) { _ = p0.RestartedTask{Restarted: x.Restarted}; var _ bool = x.Restarted }

var _ *p0.RestoreOptions

func _(x p0.RestoreOptions) {
	_ = p0.RestoreOptions{Approval: x.Approval}
	var _ p0.Approval = x.Approval
}

func _(x p0.RestoreOptions) {
	_ = p0.RestoreOptions{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}

var _ *p0.Restored

func _(x p0.Restored) { _ = p0.Restored{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.Restored) { _ = p0.Restored{Partitions: x.Partitions}; var _ int = x.Partitions }
func _(x p0.Restored) { _ = p0.Restored{Changed: x.Changed}; var _ []p0.RestoredOffset = x.Changed }

var _ *p0.RestoredOffset

func _(x p0.RestoredOffset) {
	_ = p0.RestoredOffset{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p0.RestoredOffset) {
	_ = p0.RestoredOffset{Before: x.Before}
	var _ p1.SourceOffset = x.Before
}

func _(x p0.RestoredOffset) {
	_ = p0.RestoredOffset{Stored: x.Stored}
	var _ p1.SourceOffset = x.Stored
}
func _(x *p0.RestoredOffset) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p0.RestoredOffset) { var _ func() string = x.String }
func _(x *p0.RestoredOffset) { var _ func() error = x.Validate }

var _ *p0.RewrittenSavepoint

func _(x p0.RewrittenSavepoint) { _ = p0.RewrittenSavepoint{Digest: x.Digest}; var _ string = x.Digest }

func _(x p0.RewrittenSavepoint) {
	_ = p0.RewrittenSavepoint{Location: x.Location}
	var _ string = x.Location
}

func _(x p0.RewrittenSavepoint) {
	_ = p0.RewrittenSavepoint{Savepoint: x.Savepoint}
	var _ string = x.Savepoint
}

func _(x p0.RewrittenSavepoint) {
	_ = p0.RewrittenSavepoint{FlinkStopped: x.FlinkStopped}
	var _ p1.Attestation[p1.FlinkEnd] = x.FlinkStopped
}

func _(x p0.RewrittenSavepoint) {
	_ = p0.RewrittenSavepoint{Written: x.Written}
	var _ bool = x.Written
}

func _(x p0.RewrittenSavepoint) {
	_ = p0.RewrittenSavepoint{Splits: x.Splits}
	var _ []p8.SplitChange = x.Splits
}

func _(x p0.RewrittenSavepoint) {
	_ = p0.RewrittenSavepoint{Committables: x.Committables}
	var _ []p8.Transaction = x.Committables
}

func _(x p0.RewrittenSavepoint) {
	_ = p0.RewrittenSavepoint{Findings: x.Findings}
	var _ []p1.Finding = x.Findings
}

func _(x p0.RewrittenSavepoint) {
	_ = p0.RewrittenSavepoint{SourceID: x.SourceID}
	var _ string = x.SourceID
}

func _(x p0.RewrittenSavepoint) {
	_ = p0.RewrittenSavepoint{ResumePending: x.ResumePending}
	var _ bool = x.ResumePending
}

var _ *p0.RollbackChoices

func _(x p0.RollbackChoices) { _ = p0.RollbackChoices{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.RollbackChoices) { _ = p0.RollbackChoices{At: x.At}; var _ p1.Time = x.At }
func _(x p0.RollbackChoices) { _ = p0.RollbackChoices{State: x.State}; var _ string = x.State }
func _(x p0.RollbackChoices) {
	_ = p0.RollbackChoices{Partitions: x.Partitions}
	var _ []p0.PartitionChoice = x.Partitions
}

func _(x p0.RollbackChoices) { _ = p0.RollbackChoices{Forms: x.Forms}; var _ []p0.FormChoice = x.Forms }

func _(x p0.RollbackChoices) {
	_ = p0.RollbackChoices{Findings: x.Findings}
	var _ []p1.Finding = x.Findings
}

var _ *p0.RollbackOptions

func _(x p0.RollbackOptions) {
	_ = p0.RollbackOptions{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}
func _(x p0.RollbackOptions) { _ = p0.RollbackOptions{Tail: x.Tail}; var _ p0.TailBounds = x.Tail }

var _ *p0.RolledBack

func _(x p0.RolledBack) { _ = p0.RolledBack{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.RolledBack) { _ = p0.RolledBack{Started: x.Started}; var _ bool = x.Started }
func _(x p0.RolledBack) {
	_ = p0.RolledBack{Restored: x.Restored}
	var _ []p1.TopicPartition = x.Restored
}
func _(x p0.RolledBack) { _ = p0.RolledBack{Deleted: x.Deleted}; var _ bool = x.Deleted }
func _(x p0.RolledBack) {
	_ = p0.RolledBack{Untouched: x.Untouched}
	var _ []p0.PartitionEnd = x.Untouched
}
func _(x p0.RolledBack) { _ = p0.RolledBack{Boundary: x.Boundary}; var _ *p0.Boundary = x.Boundary }
func _(x p0.RolledBack) {
	_ = p0.RolledBack{ResumePending: x.ResumePending}
	var _ bool = x.ResumePending
}
func _(x p0.RolledBack) { _ = p0.RolledBack{Halted: x.Halted}; var _ []string = x.Halted }

var _ *p0.SavepointReturn

func _(x p0.SavepointReturn) { _ = p0.SavepointReturn{From: x.From}; var _ string = x.From }
func _(x p0.SavepointReturn) { _ = p0.SavepointReturn{To: x.To}; var _ string = x.To }
func _(x p0.SavepointReturn) { _ = p0.SavepointReturn{Read: x.Read}; var _ []p8.Option = x.Read }
func _(x p0.SavepointReturn) { _ = p0.SavepointReturn{Cluster: x.Cluster}; var _ string = x.Cluster }

func _(x p0.SavepointReturn) {
	_ = p0.SavepointReturn{WithoutCommittables: x.WithoutCommittables}
	var _ bool = x.WithoutCommittables
}

func _(x p0.SavepointReturn) {
	_ = p0.SavepointReturn{FlinkStopped: x.FlinkStopped}
	var _ *p1.Attestation[p1.FlinkEnd] = x.FlinkStopped
}

func _(x p0.SavepointReturn) {
	_ = p0.SavepointReturn{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}
func _(x *p0.SavepointReturn) { var _ func() error = x.Check }

var _ *p0.Shard

func _(x p0.Shard)  { _ = p0.Shard{Index: x.Index}; var _ int = x.Index }
func _(x p0.Shard)  { _ = p0.Shard{Of: x.Of}; var _ int = x.Of }
func _(x *p0.Shard) { var _ func() string = x.String }

var (
	_ *p0.Stage
	_ *p0.Started
)

func _(x p0.Started) { _ = p0.Started{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.Started) { _ = p0.Started{Tasks: x.Tasks}; var _ int = x.Tasks }
func _(x p0.Started) { _ = p0.Started{Doubts: x.Doubts}; var _ []p1.Finding = x.Doubts }

var _ *p0.StartingOffset

func _(x p0.StartingOffset) {
	_ = p0.StartingOffset{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p0.StartingOffset)  { _ = p0.StartingOffset{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x *p0.StartingOffset) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p0.StartingOffset) { var _ func() string = x.String }
func _(x *p0.StartingOffset) { var _ func() error = x.Validate }

var _ *p0.Status

func _(x p0.Status) { _ = p0.Status{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x p0.Status) { _ = p0.Status{Kind: x.Kind}; var _ string = x.Kind }
func _(x p0.Status) { _ = p0.Status{At: x.At}; var _ p1.Time = x.At }
func _(x p0.Status) { _ = p0.Status{Connector: x.Connector}; var _ string = x.Connector }
func _(x p0.Status) { _ = p0.Status{Plan: x.Plan}; var _ string = x.Plan }
func _(x p0.Status) { _ = p0.Status{Stage: x.Stage}; var _ p0.Stage = x.Stage }
func _(x p0.Status) { _ = p0.Status{Why: x.Why}; var _ []string = x.Why }
func _(x p0.Status) { _ = p0.Status{Next: x.Next}; var _ p0.NextStep = x.Next }
func _(x p0.Status) { _ = p0.Status{Against: x.Against}; var _ []p1.Finding = x.Against }
func _(x p0.Status) { _ = p0.Status{Unknown: x.Unknown}; var _ []p1.Finding = x.Unknown }
func _(x p0.Status) { _ = p0.Status{LatestStart: x.LatestStart}; var _ *p9.Latest = x.LatestStart }
func _(x p0.Status) {
	_ = p0.Status{LatestRollback: x.LatestRollback}
	var _ []p0.WayBack = x.LatestRollback
}
func _(x p0.Status)  { _ = p0.Status{Earlier: x.Earlier}; var _ []string = x.Earlier }
func _(x *p0.Status) { var _ func() error = x.Err }

var (
	_ func() []byte = p0.StatusSchema
	_ *p0.Step
)

func _(x p0.Step) { _ = p0.Step{Name: x.Name}; var _ string = x.Name }
func _(x p0.Step) { _ = p0.Step{Connector: x.Connector}; var _ string = x.Connector }
func _(x p0.Step) { _ = p0.Step{Plan: x.Plan}; var _ string = x.Plan }

var _ *p0.StepResult

func _(x p0.StepResult)  { _ = p0.StepResult{Err: x.Err}; var _ error = x.Err }
func _(x p0.StepResult)  { _ = p0.StepResult{Duration: x.Duration}; var _ p2.Duration = x.Duration }
func _(x *p0.StepResult) { var _ func() string = x.Outcome }

var _ *p0.TailBounds

func _(x p0.TailBounds) { _ = p0.TailBounds{Records: x.Records}; var _ int64 = x.Records }
func _(x p0.TailBounds) { _ = p0.TailBounds{Bytes: x.Bytes}; var _ int64 = x.Bytes }
func _(x p0.TailBounds) { _ = p0.TailBounds{Within: x.Within}; var _ p2.Duration = x.Within }

var (
	_ func() []byte = p0.TranslationPlanSchema
	_ func() []byte = p0.TranslationRecordingSchema
	_ *p0.Until
)

func _(x *p0.Until) { var _ func() ([]byte, error) = x.MarshalText }
func _(x *p0.Until) { var _ func() string = x.String }
func _(x *p0.Until) { var _ func(text []byte) (err error) = x.UnmarshalText }

var (
	_ func() p0.Until              = p0.UntilCaughtUp
	_ func(records int64) p0.Until = p0.UntilFirst
	_ func(records int64) p0.Until = p0.UntilRecords
	_ *p0.WatchOptions
)

func _(x p0.WatchOptions) { _ = p0.WatchOptions{Until: x.Until}; var _ p0.Until = x.Until }
func _(x p0.WatchOptions) { _ = p0.WatchOptions{Shard: x.Shard}; var _ p0.Shard = x.Shard }
func _(x p0.WatchOptions) { _ = p0.WatchOptions{Within: x.Within}; var _ p2.Duration = x.Within }
func _(x p0.WatchOptions) { _ = p0.WatchOptions{Quiet: x.Quiet}; var _ p2.Duration = x.Quiet }
func _(x p0.WatchOptions) { _ = p0.WatchOptions{Window: x.Window}; var _ int = x.Window }
func _(x p0.WatchOptions) {
	_ = p0.WatchOptions{Checkpoint: x.Checkpoint}
	var _ p0.CheckpointStore = x.Checkpoint
}

func _(x p0.WatchOptions) {
	_ = p0.WatchOptions{Progress: x.Progress}
	var _ func(p0.WatchProgress) = x.Progress
}

var _ *p0.WatchProgress

func _(x p0.WatchProgress) { _ = p0.WatchProgress{Partitions: x.Partitions}; var _ int = x.Partitions }
func _(x p0.WatchProgress) { _ = p0.WatchProgress{Decided: x.Decided}; var _ int = x.Decided }
func _(x p0.WatchProgress) { _ = p0.WatchProgress{Unread: x.Unread}; var _ int64 = x.Unread }
func _(x p0.WatchProgress) {
	_ = p0.WatchProgress{ProofCounts: x.ProofCounts}
	var _ p0.ProofCounts = x.ProofCounts
}

var _ *p0.WayBack

func _(x p0.WayBack)  { _ = p0.WayBack{Way: x.Way}; var _ string = x.Way }
func _(x p0.WayBack)  { _ = p0.WayBack{Latest: x.Latest}; var _ p9.Latest = x.Latest }
func _(x *p0.WayBack) { var _ func() p1.Fact[p9.Deadline] = x.Fact }
func _(x *p0.WayBack) { var _ func() string = x.String }

var _ *p0.WidenOptions

func _(x p0.WidenOptions) { _ = p0.WidenOptions{GivenUp: x.GivenUp}; var _ []*p1.Plan = x.GivenUp }
func _(x p0.WidenOptions) {
	_ = p0.WidenOptions{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}

var _ *p0.Widened

func _(x p0.Widened) { _ = p0.Widened{Digest: x.Digest}; var _ string = x.Digest }
func _(x p0.Widened) { _ = p0.Widened{ConfigDigest: x.ConfigDigest}; var _ string = x.ConfigDigest }
func _(x p0.Widened) { _ = p0.Widened{Put: x.Put}; var _ bool = x.Put }
func _(x p0.Widened) { _ = p0.Widened{Added: x.Added}; var _ []string = x.Added }
func _(x p0.Widened) { _ = p0.Widened{Halted: x.Halted}; var _ []string = x.Halted }

var (
	_ func(by string) p0.Option                                                     = p0.WithActor
	_ func(keep func(p3.Context, *p0.OffsetsBackup) error) p0.Option                = p0.WithBackup
	_ func(d p2.Duration) p0.Option                                                 = p0.WithCalm
	_ func(checks ...p9.Check) p0.Option                                            = p0.WithChecks
	_ func(now func() p2.Time, sleep func(p3.Context, p2.Duration) error) p0.Option = p0.WithClock
	_ func(t p9.ConnectTopics) p0.Option                                            = p0.WithConnectTopics
	_ func(b p9.DeliveryBounds) p0.Option                                           = p0.WithDeliveryBounds
	_ func(r p9.DeliveryReader) p0.Option                                           = p0.WithDeliveryReader
	_ func(server p9.Flink, job p10.Job) p0.Option                                  = p0.WithFlink
	_ func(d p2.Duration) p0.Option                                                 = p0.WithFlushTimeout
	_ func(d p2.Duration) p0.Option                                                 = p0.WithGroupWindow
	_ func(job *p0.JobIdentity) p0.Option                                           = p0.WithJob
	_ func(d p2.Duration) p0.Option                                                 = p0.WithLifetime
	_ func(locks ...p0.Lock) p0.Option                                              = p0.WithLock
	_ func(l *p11.Logger) p0.Option                                                 = p0.WithLogger
	_ func(observers ...p0.Observer) p0.Option                                      = p0.WithObserver
	_ func(read p12.Reader) p0.Option                                               = p0.WithPredecessor
	_ func(p p9.Principals) p0.Option                                               = p0.WithPrincipals
	_ func(r p9.Resolver) p0.Option                                                 = p0.WithProducerResolver
	_ func(d p2.Duration) p0.Option                                                 = p0.WithReadBackTimeout
	_ func(r p9.Resolver) p0.Option                                                 = p0.WithSourceResolver
	_ func(d p2.Duration) p0.Option                                                 = p0.WithStartTimeout
	_ func(d p2.Duration) p0.Option                                                 = p0.WithStopTimeout
	_ func(name string, version string) p0.Option                                   = p0.WithTool
	_ func(d p2.Duration) p0.Option                                                 = p0.WithWindow
	_ func(path string, data []byte) (err error)                                    = p0.WriteFile
	_ func(path string, p *p1.Plan) error                                           = p0.WritePlan
	_ *p13.KeyError
)

func _(x p13.KeyError)  { _ = p13.KeyError{Key: x.Key}; var _ string = x.Key }
func _(x p13.KeyError)  { _ = p13.KeyError{Err: x.Err}; var _ error = x.Err }
func _(x *p13.KeyError) { var _ func() string = x.Error }
func _(x *p13.KeyError) { var _ func() error = x.Unwrap }

var _ *p13.Note

func _(x p13.Note)  { _ = p13.Note{Key: x.Key}; var _ string = x.Key }
func _(x p13.Note)  { _ = p13.Note{Text: x.Text}; var _ string = x.Text }
func _(x p13.Note)  { _ = p13.Note{Warning: x.Warning}; var _ bool = x.Warning }
func _(x *p13.Note) { var _ func() string = x.String }

var (
	_ *p13.Option
	_ func(text []byte, opts ...p13.Option) (*p13.Props, error) = p13.Parse
	_ *p13.Props
)

func _(x *p13.Props) { var _ func() []string = x.Bootstrap }
func _(x *p13.Props) { var _ func(err error) string = x.Explain }
func _(x *p13.Props) { var _ func(s p14.State, _ rune) = x.Format }
func _(x *p13.Props) { var _ func() p11.Value = x.LogValue }
func _(x *p13.Props) { var _ func() string = x.Mechanism }
func _(x *p13.Props) { var _ func() []p13.Note = x.Notes }
func _(x *p13.Props) { var _ func() []p7.Opt = x.Options }
func _(x *p13.Props) { var _ func() string = x.Principal }
func _(x *p13.Props) { var _ func() string = x.Protocol }
func _(x *p13.Props) { var _ func() string = x.ServiceName }
func _(x *p13.Props) { var _ func() string = x.String }

var (
	_ func(path string, opts ...p13.Option) (*p13.Props, error) = p13.Read
	_ *p13.TokenError
)

func _(x p13.TokenError)  { _ = p13.TokenError{URL: x.URL}; var _ string = x.URL }
func _(x p13.TokenError)  { _ = p13.TokenError{Status: x.Status}; var _ int = x.Status }
func _(x p13.TokenError)  { _ = p13.TokenError{Code: x.Code}; var _ string = x.Code }
func _(x p13.TokenError)  { _ = p13.TokenError{Err: x.Err}; var _ error = x.Err }
func _(x *p13.TokenError) { var _ func() string = x.Error }
func _(x *p13.TokenError) { var _ func() error = x.Unwrap }

var (
	_ func(lookup func(name string) (value string, found bool)) p13.Option = p13.WithEnv
	_ *p5.AuthHeaderSetter
)

func _(x interface{ SetAuthHeader(*p15.Request) }) p5.AuthHeaderSetter { return x }
func _(x p5.AuthHeaderSetter)                                          { var _ func(*p15.Request) = x.SetAuthHeader }

var (
	_ func(name string) error = p5.CheckName
	_ *p5.Client
)

func _(x *p5.Client) { var _ func(ctx p3.Context, name string) ([]string, error) = x.ActiveTopics }
func _(x *p5.Client) { var _ func(ctx p3.Context) ([]p5.PluginInfo, error) = x.AllPlugins }
func _(x *p5.Client) {
	var _ func(ctx p3.Context, name string, offsets []p5.Offset) error = x.AlterOffsets
}

func _(x *p5.Client) {
	var _ func(ctx p3.Context, name string, offsets []p5.Offset, opts ...p5.PartsOption) error = x.AlterOffsetsInParts
}

func _(x *p5.Client) {
	var _ func(ctx p3.Context, name string, offsets []p5.Offset, within p2.Duration) error = x.AlterOffsetsOnceStopped
}

func _(x *p5.Client) {
	var _ func(ctx p3.Context, name string, want func([]p5.Offset) error, within p2.Duration) ([]p5.Offset, error) = x.AwaitOffsets
}

func _(x *p5.Client) {
	var _ func(ctx p3.Context, name string, quiet p2.Duration, within p2.Duration) ([]p5.Offset, error) = x.AwaitStableOffsets
}
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) (p5.Status, error) = x.AwaitStopped }
func _(x *p5.Client) { var _ func() = x.CloseIdleConnections }
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) (p5.Config, error) = x.Config }
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) (p5.ConnectorInfo, error) = x.Connector }
func _(x *p5.Client) { var _ func(ctx p3.Context) ([]string, error) = x.Connectors }
func _(x *p5.Client) {
	var _ func(ctx p3.Context, failed *p5.PartsError, opts ...p5.PartsOption) error = x.ContinueOffsets
}

func _(x *p5.Client) {
	var _ func(ctx p3.Context, req p5.CreateRequest) (p5.ConnectorInfo, error) = x.Create
}

func _(x *p5.Client) {
	var _ func(ctx p3.Context, req p5.CreateRequest, idle p5.Config) (p5.ConnectorInfo, error) = x.CreateThenStop
}
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) error = x.Delete }
func _(x *p5.Client) { var _ func() string = x.GoString }
func _(x *p5.Client) { var _ func(ctx p3.Context) (p5.Health, error) = x.Health }
func _(x *p5.Client) { var _ func(ctx p3.Context) (p5.WorkerInfo, error) = x.Info }
func _(x *p5.Client) {
	var _ func(ctx p3.Context, expand ...p5.Expansion) (p5.ConnectorList, error) = x.ListConnectors
}
func _(x *p5.Client) { var _ func() p11.Value = x.LogValue }
func _(x *p5.Client) { var _ func(ctx p3.Context, logger string) (p5.LoggerLevel, error) = x.Logger }
func _(x *p5.Client) { var _ func(ctx p3.Context) (p5.LoggerLevels, error) = x.Loggers }
func _(x *p5.Client) { var _ func() ([]byte, error) = x.MarshalText }
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) ([]p5.Offset, error) = x.Offsets }
func _(x *p5.Client) {
	var _ func(ctx p3.Context, name string, patch p5.ConfigPatch) (p5.ConnectorInfo, error) = x.PatchConfig
}
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) error = x.Pause }
func _(x *p5.Client) {
	var _ func(ctx p3.Context, class string) ([]p5.ConfigKey, error) = x.PluginConfig
}
func _(x *p5.Client) { var _ func(ctx p3.Context) ([]p5.PluginInfo, error) = x.Plugins }
func _(x *p5.Client) { var _ func(ctx p3.Context) (p5.ProbeReport, error) = x.Probe }
func _(x *p5.Client) { var _ func(ctx p3.Context) (p5.ProbeReport, error) = x.ProbeForwarding }
func _(x *p5.Client) {
	var _ func(ctx p3.Context, name string, config p5.Config) (p5.ConnectorInfo, error) = x.ReplaceConfig
}
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) error = x.ResetActiveTopics }
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) error = x.ResetOffsets }
func _(x *p5.Client) {
	var _ func(ctx p3.Context, name string, r p5.RestartRequest) (p5.Status, error) = x.Restart
}
func _(x *p5.Client) { var _ func(ctx p3.Context, name string, task int) error = x.RestartTask }
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) error = x.Resume }
func _(x *p5.Client) {
	var _ func(ctx p3.Context, logger string, level string, scope p5.LoggerScope) ([]string, error) = x.SetLogger
}
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) (p5.Status, error) = x.Status }
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) error = x.Stop }
func _(x *p5.Client) { var _ func() string = x.String }
func _(x *p5.Client) {
	var _ func(ctx p3.Context, name string, task int) (p5.TaskStatus, error) = x.TaskStatus
}
func _(x *p5.Client) { var _ func(ctx p3.Context, name string) ([]p5.TaskInfo, error) = x.Tasks }
func _(x *p5.Client) {
	var _ func(ctx p3.Context, class string, config p5.Config) (p5.Validation, error) = x.Validate
}
func _(x *p5.Client) { var _ func(ctx p3.Context) (p5.Version, error) = x.Version }

var _ *p5.Clock

func _(x interface {
	Now() p2.Time
	Sleep(ctx p3.Context, d p2.Duration) error
},
) p5.Clock {
	return x
}
func _(x p5.Clock) { var _ func() p2.Time = x.Now }
func _(x p5.Clock) { var _ func(ctx p3.Context, d p2.Duration) error = x.Sleep }

var _ *p5.Config

func _(x *p5.Config) { var _ func() string = x.GoString }
func _(x *p5.Config) { var _ func() p11.Value = x.LogValue }
func _(x *p5.Config) { var _ func() ([]byte, error) = x.MarshalJSON }
func _(x *p5.Config) { var _ func() p5.Config = x.Redacted }
func _(x *p5.Config) { var _ func(text string) string = x.Scrub }
func _(x *p5.Config) { var _ func() string = x.String }
func _(x *p5.Config) { var _ func(b []byte) error = x.UnmarshalJSON }

var _ *p5.ConfigKey

func _(x p5.ConfigKey) { _ = p5.ConfigKey{Name: x.Name}; var _ string = x.Name }
func _(x p5.ConfigKey) { _ = p5.ConfigKey{Type: x.Type}; var _ string = x.Type }
func _(x p5.ConfigKey) { _ = p5.ConfigKey{Required: x.Required}; var _ bool = x.Required }
func _(x p5.ConfigKey) { _ = p5.ConfigKey{Default: x.Default}; var _ *string = x.Default }
func _(x p5.ConfigKey) { _ = p5.ConfigKey{Errors: x.Errors}; var _ []string = x.Errors }

var _ *p5.ConfigPatch

func _(x p5.ConfigPatch)  { _ = p5.ConfigPatch{Set: x.Set}; var _ p5.Config = x.Set }
func _(x p5.ConfigPatch)  { _ = p5.ConfigPatch{Remove: x.Remove}; var _ []string = x.Remove }
func _(x *p5.ConfigPatch) { var _ func() p11.Value = x.LogValue }

var _ *p5.ConnectorInfo

func _(x p5.ConnectorInfo)  { _ = p5.ConnectorInfo{Name: x.Name}; var _ string = x.Name }
func _(x p5.ConnectorInfo)  { _ = p5.ConnectorInfo{Config: x.Config}; var _ p5.Config = x.Config }
func _(x p5.ConnectorInfo)  { _ = p5.ConnectorInfo{Tasks: x.Tasks}; var _ []p5.TaskID = x.Tasks }
func _(x p5.ConnectorInfo)  { _ = p5.ConnectorInfo{Type: x.Type}; var _ string = x.Type }
func _(x *p5.ConnectorInfo) { var _ func() p11.Value = x.LogValue }
func _(x *p5.ConnectorInfo) { var _ func(b []byte) error = x.UnmarshalJSON }

var _ *p5.ConnectorList

func _(x *p5.ConnectorList) { var _ func() p16.Seq2[string, p5.ListedConnector] = x.Sorted }

var _ *p5.ConnectorStatus

func _(x p5.ConnectorStatus) { _ = p5.ConnectorStatus{State: x.State}; var _ p5.State = x.State }
func _(x p5.ConnectorStatus) { _ = p5.ConnectorStatus{WorkerID: x.WorkerID}; var _ string = x.WorkerID }
func _(x p5.ConnectorStatus) { _ = p5.ConnectorStatus{Trace: x.Trace}; var _ string = x.Trace }
func _(x p5.ConnectorStatus) { _ = p5.ConnectorStatus{Version: x.Version}; var _ string = x.Version }

var _ *p5.CreateRequest

func _(x p5.CreateRequest) { _ = p5.CreateRequest{Name: x.Name}; var _ string = x.Name }
func _(x p5.CreateRequest) { _ = p5.CreateRequest{Config: x.Config}; var _ p5.Config = x.Config }
func _(x p5.CreateRequest) {
	_ = p5.CreateRequest{InitialState: x.InitialState}
	var _ p5.State = x.InitialState
}
func _(x *p5.CreateRequest) { var _ func() p11.Value = x.LogValue }

var (
	_ func(want []p5.Offset, got []p5.Offset) error = p5.DiffOffsets
	_ error                                         = p5.ErrBadRequest
	_ error                                         = p5.ErrDuplicatePartition
	_ error                                         = p5.ErrExists
	_ error                                         = p5.ErrForbidden
	_ error                                         = p5.ErrForwarding
	_ error                                         = p5.ErrName
	_ error                                         = p5.ErrNoAnswer
	_ error                                         = p5.ErrNoStatus
	_ error                                         = p5.ErrNotFound
	_ error                                         = p5.ErrNotReady
	_ error                                         = p5.ErrNotStopped
	_ error                                         = p5.ErrOutcomeUnknown
	_ error                                         = p5.ErrProbe
	_ error                                         = p5.ErrReadBack
	_ error                                         = p5.ErrRebalance
	_ error                                         = p5.ErrRejected
	_ error                                         = p5.ErrStaleConfig
	_ error                                         = p5.ErrStartedAnyway
	_ error                                         = p5.ErrTimedOut
	_ error                                         = p5.ErrUnauthorized
	_ error                                         = p5.ErrUnexpected
	_ error                                         = p5.ErrUnreachable
	_ error                                         = p5.ErrUnsupported
	_ error                                         = p5.ErrVersion
	_ *p5.Error
)

func _(x p5.Error)  { _ = p5.Error{Method: x.Method}; var _ string = x.Method }
func _(x p5.Error)  { _ = p5.Error{URL: x.URL}; var _ string = x.URL }
func _(x p5.Error)  { _ = p5.Error{StatusCode: x.StatusCode}; var _ int = x.StatusCode }
func _(x p5.Error)  { _ = p5.Error{Code: x.Code}; var _ int = x.Code }
func _(x p5.Error)  { _ = p5.Error{Message: x.Message}; var _ string = x.Message }
func _(x p5.Error)  { _ = p5.Error{Attempts: x.Attempts}; var _ int = x.Attempts }
func _(x p5.Error)  { _ = p5.Error{Hint: x.Hint}; var _ string = x.Hint }
func _(x *p5.Error) { var _ func() string = x.Error }
func _(x *p5.Error) { var _ func() string = x.GoString }
func _(x *p5.Error) { var _ func() []error = x.Unwrap }

var _ *p5.ErrorBody

func _(x p5.ErrorBody) { _ = p5.ErrorBody{Code: x.Code}; var _ int = x.Code }
func _(x p5.ErrorBody) { _ = p5.ErrorBody{Message: x.Message}; var _ string = x.Message }

var (
	_ *p5.Expansion
	_ *p5.ForeignOffset
)

func _(x p5.ForeignOffset)  { _ = p5.ForeignOffset{Offset: x.Offset}; var _ p5.Offset = x.Offset }
func _(x p5.ForeignOffset)  { _ = p5.ForeignOffset{Reason: x.Reason}; var _ string = x.Reason }
func _(x *p5.ForeignOffset) { var _ func() p5.Offset = x.Clear }
func _(x *p5.ForeignOffset) { var _ func() bool = x.IsNull }
func _(x *p5.ForeignOffset) { var _ func() string = x.String }

var _ *p5.Health

func _(x p5.Health) { _ = p5.Health{Status: x.Status}; var _ p5.HealthStatus = x.Status }
func _(x p5.Health) { _ = p5.Health{Message: x.Message}; var _ string = x.Message }

var (
	_ *p5.HealthStatus
	_ func(hostPort string) bool            = p5.IsLoopback
	_ func(class string) bool               = p5.IsMirrorSource
	_ func(major int, minor int) p5.Version = p5.KafkaVersion
	_ *p5.ListedConnector
)

func _(x p5.ListedConnector) { _ = p5.ListedConnector{Status: x.Status}; var _ p5.Status = x.Status }

func _(x p5.ListedConnector) { _ = p5.ListedConnector{Info: x.Info}; var _ p5.ConnectorInfo = x.Info }

var _ *p5.LoggerLevel

func _(x p5.LoggerLevel) { _ = p5.LoggerLevel{Level: x.Level}; var _ string = x.Level }
func _(x p5.LoggerLevel) {
	_ = p5.LoggerLevel{LastModified: x.LastModified}
	var _ *int64 = x.LastModified
}
func _(x *p5.LoggerLevel) { var _ func() (p2.Time, bool) = x.Modified }

var _ *p5.LoggerLevels

func _(x *p5.LoggerLevels) { var _ func() p16.Seq2[string, p5.LoggerLevel] = x.Sorted }

var (
	_ *p5.LoggerScope
	_ *p5.MirrorOffsets
)

func _(x p5.MirrorOffsets) {
	_ = p5.MirrorOffsets{Stored: x.Stored}
	var _ map[p1.TopicPartition]p1.SourceOffset = x.Stored
}

func _(x p5.MirrorOffsets) {
	_ = p5.MirrorOffsets{Foreign: x.Foreign}
	var _ []p5.ForeignOffset = x.Foreign
}

var (
	_ func(tasks []p5.TaskInfo) (_ map[p1.TopicPartition]int, _ error)               = p5.MirrorSourceAssigned
	_ func(config p5.Config) p5.Config                                               = p5.MirrorSourceIdle
	_ func(alias string, offsets []p5.Offset) (p5.MirrorOffsets, error)              = p5.MirrorSourceOffsets
	_ func(alias string, writes map[p1.TopicPartition]p1.Write) ([]p5.Offset, error) = p5.MirrorSourceWrites
	_ func(baseURL string, opts ...p5.Option) (*p5.Client, error)                    = p5.New
	_ func(baseURLs []string, opts ...p5.Option) (*p5.Client, error)                 = p5.NewCluster
	_ *p5.NotStoppedError
)

func _(x p5.NotStoppedError) { _ = p5.NotStoppedError{Name: x.Name}; var _ string = x.Name }
func _(x p5.NotStoppedError) { _ = p5.NotStoppedError{State: x.State}; var _ p5.State = x.State }
func _(x p5.NotStoppedError) { _ = p5.NotStoppedError{Tasks: x.Tasks}; var _ []p5.TaskStatus = x.Tasks }

func _(x p5.NotStoppedError) {
	_ = p5.NotStoppedError{Configured: x.Configured}
	var _ []p5.TaskID = x.Configured
}
func _(x p5.NotStoppedError)  { _ = p5.NotStoppedError{Err: x.Err}; var _ error = x.Err }
func _(x *p5.NotStoppedError) { var _ func() string = x.Error }
func _(x *p5.NotStoppedError) { var _ func() []error = x.Unwrap }

var _ *p5.Offset

func _(x p5.Offset)  { _ = p5.Offset{Partition: x.Partition}; var _ p17.RawMessage = x.Partition }
func _(x p5.Offset)  { _ = p5.Offset{Offset: x.Offset}; var _ p17.RawMessage = x.Offset }
func _(x *p5.Offset) { var _ func() p5.Offset = x.Clear }
func _(x *p5.Offset) { var _ func() bool = x.IsNull }

var _ *p5.OffsetsBody

func _(x p5.OffsetsBody) { _ = p5.OffsetsBody{Offsets: x.Offsets}; var _ []p5.Offset = x.Offsets }

var (
	_ *p5.Option
	_ func(s string) (p5.Version, error) = p5.ParseVersion
	_ *p5.Part
)

func _(x p5.Part)  { _ = p5.Part{Number: x.Number}; var _ int = x.Number }
func _(x p5.Part)  { _ = p5.Part{Of: x.Of}; var _ int = x.Of }
func _(x p5.Part)  { _ = p5.Part{Offsets: x.Offsets}; var _ []p5.Offset = x.Offsets }
func _(x p5.Part)  { _ = p5.Part{State: x.State}; var _ p5.PartState = x.State }
func _(x *p5.Part) { var _ func() string = x.String }

var (
	_ *p5.PartState
	_ *p5.PartsError
)

func _(x p5.PartsError)  { _ = p5.PartsError{Name: x.Name}; var _ string = x.Name }
func _(x p5.PartsError)  { _ = p5.PartsError{Parts: x.Parts}; var _ []p5.Part = x.Parts }
func _(x p5.PartsError)  { _ = p5.PartsError{Failed: x.Failed}; var _ int = x.Failed }
func _(x p5.PartsError)  { _ = p5.PartsError{Err: x.Err}; var _ error = x.Err }
func _(x *p5.PartsError) { var _ func() string = x.Error }
func _(x *p5.PartsError) { var _ func(state p5.PartState) []p5.Part = x.In }
func _(x *p5.PartsError) { var _ func() error = x.Unwrap }

var (
	_ *p5.PartsOption
	_ *p5.PartsProgress
)

func _(x p5.PartsProgress) { _ = p5.PartsProgress{Part: x.Part}; var _ p5.Part = x.Part }
func _(x p5.PartsProgress) { _ = p5.PartsProgress{Written: x.Written}; var _ int = x.Written }
func _(x p5.PartsProgress) { _ = p5.PartsProgress{Total: x.Total}; var _ int = x.Total }

var _ *p5.PluginInfo

func _(x p5.PluginInfo) { _ = p5.PluginInfo{Class: x.Class}; var _ string = x.Class }
func _(x p5.PluginInfo) { _ = p5.PluginInfo{Type: x.Type}; var _ string = x.Type }
func _(x p5.PluginInfo) { _ = p5.PluginInfo{Version: x.Version}; var _ string = x.Version }

var _ *p5.ProbeFinding

func _(x p5.ProbeFinding)  { _ = p5.ProbeFinding{Kind: x.Kind}; var _ p5.ProbeKind = x.Kind }
func _(x p5.ProbeFinding)  { _ = p5.ProbeFinding{Workers: x.Workers}; var _ []string = x.Workers }
func _(x p5.ProbeFinding)  { _ = p5.ProbeFinding{Detail: x.Detail}; var _ string = x.Detail }
func _(x p5.ProbeFinding)  { _ = p5.ProbeFinding{Hint: x.Hint}; var _ string = x.Hint }
func _(x *p5.ProbeFinding) { var _ func() string = x.String }

var (
	_ *p5.ProbeKind
	_ *p5.ProbeReport
)

func _(x p5.ProbeReport) { _ = p5.ProbeReport{Workers: x.Workers}; var _ []p5.WorkerView = x.Workers }

func _(x p5.ProbeReport) { _ = p5.ProbeReport{Advertised: x.Advertised}; var _ []string = x.Advertised }

func _(x p5.ProbeReport) {
	_ = p5.ProbeReport{Findings: x.Findings}
	var _ []p5.ProbeFinding = x.Findings
}
func _(x *p5.ProbeReport) { var _ func() error = x.Err }

var _ *p5.ReadBackError

func _(x p5.ReadBackError)  { _ = p5.ReadBackError{Name: x.Name}; var _ string = x.Name }
func _(x p5.ReadBackError)  { _ = p5.ReadBackError{Reads: x.Reads}; var _ int = x.Reads }
func _(x p5.ReadBackError)  { _ = p5.ReadBackError{Err: x.Err}; var _ error = x.Err }
func _(x *p5.ReadBackError) { var _ func() string = x.Error }
func _(x *p5.ReadBackError) { var _ func() []error = x.Unwrap }

var _ *p5.RestartRequest

func _(x p5.RestartRequest) {
	_ = p5.RestartRequest{IncludeTasks: x.IncludeTasks}
	var _ bool = x.IncludeTasks
}

func _(x p5.RestartRequest) {
	_ = p5.RestartRequest{OnlyFailed: x.OnlyFailed}
	var _ bool = x.OnlyFailed
}

var _ *p5.RetryPolicy

func _(x p5.RetryPolicy) { _ = p5.RetryPolicy{MinPause: x.MinPause}; var _ p2.Duration = x.MinPause }

func _(x p5.RetryPolicy) { _ = p5.RetryPolicy{MaxPause: x.MaxPause}; var _ p2.Duration = x.MaxPause }
func _(x p5.RetryPolicy) { _ = p5.RetryPolicy{Budget: x.Budget}; var _ p2.Duration = x.Budget }
func _(x p5.RetryPolicy) { _ = p5.RetryPolicy{ReadBack: x.ReadBack}; var _ p2.Duration = x.ReadBack }

var _ *p5.StartedError

func _(x p5.StartedError)  { _ = p5.StartedError{Name: x.Name}; var _ string = x.Name }
func _(x p5.StartedError)  { _ = p5.StartedError{Asked: x.Asked}; var _ p5.State = x.Asked }
func _(x p5.StartedError)  { _ = p5.StartedError{Status: x.Status}; var _ p5.Status = x.Status }
func _(x p5.StartedError)  { _ = p5.StartedError{Topics: x.Topics}; var _ string = x.Topics }
func _(x p5.StartedError)  { _ = p5.StartedError{Written: x.Written}; var _ []string = x.Written }
func _(x p5.StartedError)  { _ = p5.StartedError{WrittenErr: x.WrittenErr}; var _ error = x.WrittenErr }
func _(x p5.StartedError)  { _ = p5.StartedError{StopErr: x.StopErr}; var _ error = x.StopErr }
func _(x *p5.StartedError) { var _ func() string = x.Error }
func _(x *p5.StartedError) { var _ func() []error = x.Unwrap }

var (
	_ *p5.State
	_ *p5.Status
)

func _(x p5.Status) { _ = p5.Status{Name: x.Name}; var _ string = x.Name }
func _(x p5.Status) { _ = p5.Status{Connector: x.Connector}; var _ p5.ConnectorStatus = x.Connector }
func _(x p5.Status) { _ = p5.Status{Tasks: x.Tasks}; var _ []p5.TaskStatus = x.Tasks }
func _(x p5.Status) { _ = p5.Status{Type: x.Type}; var _ string = x.Type }

var _ *p5.TaskID

func _(x p5.TaskID) { _ = p5.TaskID{Connector: x.Connector}; var _ string = x.Connector }
func _(x p5.TaskID) { _ = p5.TaskID{Task: x.Task}; var _ int = x.Task }

var _ *p5.TaskInfo

func _(x p5.TaskInfo)  { _ = p5.TaskInfo{ID: x.ID}; var _ p5.TaskID = x.ID }
func _(x p5.TaskInfo)  { _ = p5.TaskInfo{Config: x.Config}; var _ p5.Config = x.Config }
func _(x *p5.TaskInfo) { var _ func() p11.Value = x.LogValue }
func _(x *p5.TaskInfo) { var _ func(b []byte) error = x.UnmarshalJSON }

var _ *p5.TaskStatus

func _(x p5.TaskStatus) { _ = p5.TaskStatus{ID: x.ID}; var _ int = x.ID }
func _(x p5.TaskStatus) { _ = p5.TaskStatus{State: x.State}; var _ p5.State = x.State }
func _(x p5.TaskStatus) { _ = p5.TaskStatus{WorkerID: x.WorkerID}; var _ string = x.WorkerID }
func _(x p5.TaskStatus) { _ = p5.TaskStatus{Trace: x.Trace}; var _ string = x.Trace }
func _(x p5.TaskStatus) { _ = p5.TaskStatus{Version: x.Version}; var _ string = x.Version }

var _ *p5.UnsupportedError

func _(x p5.UnsupportedError) { _ = p5.UnsupportedError{Feature: x.Feature}; var _ string = x.Feature }

func _(x p5.UnsupportedError) { _ = p5.UnsupportedError{Needed: x.Needed}; var _ p5.Version = x.Needed }

func _(x p5.UnsupportedError)  { _ = p5.UnsupportedError{Found: x.Found}; var _ p5.Version = x.Found }
func _(x p5.UnsupportedError)  { _ = p5.UnsupportedError{Err: x.Err}; var _ error = x.Err }
func _(x *p5.UnsupportedError) { var _ func() string = x.Error }
func _(x *p5.UnsupportedError) { var _ func() []error = x.Unwrap }

var _ *p5.Validation

func _(x p5.Validation) { _ = p5.Validation{ErrorCount: x.ErrorCount}; var _ int = x.ErrorCount }
func _(x p5.Validation) { _ = p5.Validation{Keys: x.Keys}; var _ []p5.ConfigKey = x.Keys }

var _ *p5.Version

func _(x *p5.Version) { var _ func(major int, minor int) bool = x.AtLeast }
func _(x *p5.Version) { var _ func(o p5.Version) int = x.Compare }
func _(x *p5.Version) { var _ func() bool = x.Known }
func _(x *p5.Version) { var _ func() ([]byte, error) = x.MarshalText }
func _(x *p5.Version) { var _ func() string = x.String }
func _(x *p5.Version) { var _ func(b []byte) error = x.UnmarshalText }

var (
	_ func(v p5.Version) p5.Option                       = p5.WithAssumedVersion
	_ func(d p2.Duration) p5.Option                      = p5.WithAttemptTimeout
	_ func(user string, password string) p5.Option       = p5.WithBasicAuth
	_ func(token string) p5.Option                       = p5.WithBearerToken
	_ func(path string) p5.Option                        = p5.WithBearerTokenFile
	_ func(paths ...string) p5.Option                    = p5.WithCAFile
	_ func() p5.Option                                   = p5.WithCapabilityQuestions
	_ func(certFile string, keyFile string) p5.Option    = p5.WithClientCertificate
	_ func(c p5.Clock) p5.Option                         = p5.WithClock
	_ func(c *p15.Client) p5.Option                      = p5.WithHTTPClient
	_ func(name string, value string) p5.Option          = p5.WithHeader
	_ func(f func() float64) p5.Option                   = p5.WithJitter
	_ func(l *p11.Logger) p5.Option                      = p5.WithLogger
	_ func(partitions int, bytes int) p5.PartsOption     = p5.WithPartSize
	_ func(report func(p5.PartsProgress)) p5.PartsOption = p5.WithPartsProgress
	_ func(within p2.Duration) p5.PartsOption            = p5.WithPartsReadBack
	_ func(p p5.RetryPolicy) p5.Option                   = p5.WithRetry
	_ func(c *p18.Config) p5.Option                      = p5.WithTLSConfig
	_ func(t p15.RoundTripper) p5.Option                 = p5.WithTransport
	_ func(name string) p5.Option                        = p5.WithUserAgent
	_ func() p5.PartsOption                              = p5.WithoutPartsReadBack
	_ *p5.WorkerInfo
)

func _(x p5.WorkerInfo) { _ = p5.WorkerInfo{Version: x.Version}; var _ p5.Version = x.Version }
func _(x p5.WorkerInfo) { _ = p5.WorkerInfo{Commit: x.Commit}; var _ string = x.Commit }
func _(x p5.WorkerInfo) {
	_ = p5.WorkerInfo{KafkaClusterID: x.KafkaClusterID}
	var _ string = x.KafkaClusterID
}

var _ *p5.WorkerView

func _(x p5.WorkerView) { _ = p5.WorkerView{URL: x.URL}; var _ string = x.URL }
func _(x p5.WorkerView) { _ = p5.WorkerView{Info: x.Info}; var _ p5.WorkerInfo = x.Info }
func _(x p5.WorkerView) { _ = p5.WorkerView{Health: x.Health}; var _ *p5.Health = x.Health }
func _(x p5.WorkerView) {
	_ = p5.WorkerView{Connectors: x.Connectors}
	var _ p5.ConnectorList = x.Connectors
}
func _(x p5.WorkerView) { _ = p5.WorkerView{Err: x.Err}; var _ error = x.Err }
func _(x p5.WorkerView) { _ = p5.WorkerView{ForwardErr: x.ForwardErr}; var _ error = x.ForwardErr }

var _ *p19.AlterRecord

func _(x p19.AlterRecord) { _ = p19.AlterRecord{Record: x.Record}; var _ p19.Record = x.Record }
func _(x p19.AlterRecord) { _ = p19.AlterRecord{Change: x.Change}; var _ func(*p7.Record) = x.Change }

var _ *p19.Answer

func _(x p19.Answer) { _ = p19.Answer{Requests: x.Requests}; var _ p19.Requests = x.Requests }
func _(x p19.Answer) { _ = p19.Answer{Status: x.Status}; var _ int = x.Status }
func _(x p19.Answer) { _ = p19.Answer{ContentType: x.ContentType}; var _ string = x.ContentType }
func _(x p19.Answer) { _ = p19.Answer{Body: x.Body}; var _ string = x.Body }
func _(x p19.Answer) { _ = p19.Answer{AfterWork: x.AfterWork}; var _ bool = x.AfterWork }

var _ *p19.CutAnswer

func _(x p19.CutAnswer) { _ = p19.CutAnswer{Requests: x.Requests}; var _ p19.Requests = x.Requests }

var _ *p19.Delay

func _(x p19.Delay) { _ = p19.Delay{Requests: x.Requests}; var _ p19.Requests = x.Requests }
func _(x p19.Delay) { _ = p19.Delay{For: x.For}; var _ p2.Duration = x.For }

var _ *p19.DropRecord

func _(x p19.DropRecord) { _ = p19.DropRecord{Record: x.Record}; var _ p19.Record = x.Record }

var _ *p19.FailTask

func _(x p19.FailTask) { _ = p19.FailTask{Record: x.Record}; var _ p19.Record = x.Record }

var (
	_ *p19.Fault
	_ *p19.Follower
)

func _(x *p19.Follower) { _ = p19.Follower{URL: x.URL}; var _ string = x.URL }
func _(x *p19.Follower) { var _ func() = x.Close }
func _(x *p19.Follower) { var _ func(fault p19.Fault) *p19.Injected = x.Inject }

var _ *p19.ForwardingFailure

func _(x p19.ForwardingFailure) {
	_ = p19.ForwardingFailure{Requests: x.Requests}
	var _ p19.Requests = x.Requests
}

func _(x p19.ForwardingFailure) { _ = p19.ForwardingFailure{Cause: x.Cause}; var _ string = x.Cause }

func _(x p19.ForwardingFailure) {
	_ = p19.ForwardingFailure{AfterWork: x.AfterWork}
	var _ bool = x.AfterWork
}

var (
	_ *p19.IgnoreAlias
	_ *p19.IgnoreInitialState
	_ *p19.Injected
)

func _(x *p19.Injected) { var _ func() int = x.Hits }
func _(x *p19.Injected) { var _ func() = x.Remove }

var _ *p19.LoseAnswer

func _(x p19.LoseAnswer) { _ = p19.LoseAnswer{Requests: x.Requests}; var _ p19.Requests = x.Requests }

var _ *p19.LoseRequest

func _(x p19.LoseRequest) { _ = p19.LoseRequest{Requests: x.Requests}; var _ p19.Requests = x.Requests }

var (
	_ func(ctx p3.Context, bootstrap []string, opts ...p19.Option) (*p19.Worker, error) = p19.NewWorker
	_ *p19.NotStopped
)

func _(x p19.NotStopped) { _ = p19.NotStopped{Requests: x.Requests}; var _ p19.Requests = x.Requests }

var (
	_ *p19.Option
	_ *p19.OverridePolicy
	_ *p19.PartialWrite
)

func _(x p19.PartialWrite) {
	_ = p19.PartialWrite{Requests: x.Requests}
	var _ p19.Requests = x.Requests
}
func _(x p19.PartialWrite) { _ = p19.PartialWrite{Entries: x.Entries}; var _ int = x.Entries }

var _ *p19.ProxyPage

func _(x p19.ProxyPage) { _ = p19.ProxyPage{Requests: x.Requests}; var _ p19.Requests = x.Requests }
func _(x p19.ProxyPage) { _ = p19.ProxyPage{Status: x.Status}; var _ int = x.Status }

var _ *p19.Rebalance

func _(x p19.Rebalance) { _ = p19.Rebalance{Requests: x.Requests}; var _ p19.Requests = x.Requests }
func _(x p19.Rebalance) { _ = p19.Rebalance{Message: x.Message}; var _ string = x.Message }

var _ *p19.Record

func _(x p19.Record) { _ = p19.Record{Topic: x.Topic}; var _ string = x.Topic }
func _(x p19.Record) { _ = p19.Record{Partition: x.Partition}; var _ int32 = x.Partition }
func _(x p19.Record) { _ = p19.Record{Offset: x.Offset}; var _ int64 = x.Offset }

var _ *p19.RepeatRecord

func _(x p19.RepeatRecord) { _ = p19.RepeatRecord{Record: x.Record}; var _ p19.Record = x.Record }

var _ *p19.RequestTimeout

func _(x p19.RequestTimeout) {
	_ = p19.RequestTimeout{Requests: x.Requests}
	var _ p19.Requests = x.Requests
}

func _(x p19.RequestTimeout) {
	_ = p19.RequestTimeout{AfterWork: x.AfterWork}
	var _ bool = x.AfterWork
}

func _(x p19.RequestTimeout) {
	_ = p19.RequestTimeout{WorkAfter: x.WorkAfter}
	var _ p2.Duration = x.WorkAfter
}

var _ *p19.Requests

func _(x p19.Requests) { _ = p19.Requests{Method: x.Method}; var _ string = x.Method }
func _(x p19.Requests) { _ = p19.Requests{Path: x.Path}; var _ string = x.Path }
func _(x p19.Requests) { _ = p19.Requests{Skip: x.Skip}; var _ int = x.Skip }
func _(x p19.Requests) { _ = p19.Requests{Times: x.Times}; var _ int = x.Times }

var _ *p19.ShortOffsets

func _(x p19.ShortOffsets) {
	_ = p19.ShortOffsets{Requests: x.Requests}
	var _ p19.Requests = x.Requests
}
func _(x p19.ShortOffsets) { _ = p19.ShortOffsets{Keep: x.Keep}; var _ int = x.Keep }

var _ *p19.SilencePartition

func _(x p19.SilencePartition) { _ = p19.SilencePartition{Topic: x.Topic}; var _ string = x.Topic }
func _(x p19.SilencePartition) {
	_ = p19.SilencePartition{Partition: x.Partition}
	var _ int32 = x.Partition
}

var _ *p19.SlowStop

func _(x p19.SlowStop) { _ = p19.SlowStop{Connector: x.Connector}; var _ string = x.Connector }
func _(x p19.SlowStop) { _ = p19.SlowStop{For: x.For}; var _ p2.Duration = x.For }

var _ *p19.StaleOffsets

func _(x p19.StaleOffsets) {
	_ = p19.StaleOffsets{Requests: x.Requests}
	var _ p19.Requests = x.Requests
}

var _ *p19.Starting

func _(x p19.Starting) { _ = p19.Starting{Requests: x.Requests}; var _ p19.Requests = x.Requests }

var _ *p19.StragglingCommit

func _(x p19.StragglingCommit) {
	_ = p19.StragglingCommit{Connector: x.Connector}
	var _ string = x.Connector
}

func _(x p19.StragglingCommit) { _ = p19.StragglingCommit{After: x.After}; var _ p2.Duration = x.After }

var _ *p19.SwapRecords

func _(x p19.SwapRecords) { _ = p19.SwapRecords{Record: x.Record}; var _ p19.Record = x.Record }

var (
	_ *p19.TopicTracking
	_ *p19.UnreadableOffsets
)

func _(x p19.UnreadableOffsets) {
	_ = p19.UnreadableOffsets{Requests: x.Requests}
	var _ p19.Requests = x.Requests
}

var (
	_ func(hostPort string) p19.Option                                                   = p19.WithAdvertisedAddress
	_ func(d p2.Duration) p19.Option                                                     = p19.WithGracefulTimeout
	_ func(opts ...p7.Opt) p19.Option                                                    = p19.WithKafkaOptions
	_ func(listen func(network string, address string) (p20.Listener, error)) p19.Option = p19.WithListen
	_ func(l *p11.Logger) p19.Option                                                     = p19.WithLogger
	_ func(d p2.Duration) p19.Option                                                     = p19.WithOffsetFlushInterval
	_ func(p p19.OverridePolicy) p19.Option                                              = p19.WithOverridePolicy
	_ func(d p2.Duration) p19.Option                                                     = p19.WithRequestTimeout
	_ func(d p2.Duration) p19.Option                                                     = p19.WithSettleTime
	_ func(d p2.Duration) p19.Option                                                     = p19.WithTopicRefreshInterval
	_ func(t p19.TopicTracking) p19.Option                                               = p19.WithTopicTracking
	_ func(v string) p19.Option                                                          = p19.WithVersion
	_ func(s string) p19.Option                                                          = p19.WithVersionString
	_ *p19.Worker
)

func _(x *p19.Worker) { _ = p19.Worker{URL: x.URL}; var _ string = x.URL }
func _(x *p19.Worker) { var _ func() = x.Close }
func _(x *p19.Worker) { var _ func(f p19.Fault) *p19.Injected = x.Inject }
func _(x *p19.Worker) { var _ func() = x.Kill }
func _(x *p19.Worker) { var _ func(ctx p3.Context) error = x.Restart }
func _(x *p19.Worker) { var _ func() (*p19.Follower, error) = x.StartFollower }

var _ *p19.WrongSeek

func _(x p19.WrongSeek) { _ = p19.WrongSeek{By: x.By}; var _ int64 = x.By }

var _ *p21.Age

func _(x p21.Age) { _ = p21.Age{Seconds: x.Seconds}; var _ *float64 = x.Seconds }
func _(x p21.Age) { _ = p21.Age{Note: x.Note}; var _ string = x.Note }

var (
	_ func(ctx p3.Context, f *p22.Flow, o p21.Options) (p21.Report, error) = p21.Look
	_ *p21.Options
)

func _(x p21.Options) { _ = p21.Options{Topics: x.Topics}; var _ []string = x.Topics }
func _(x p21.Options) { _ = p21.Options{Now: x.Now}; var _ func() p2.Time = x.Now }
func _(x p21.Options) {
	_ = p21.Options{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}

func _(x p21.Options) {
	_ = p21.Options{HowToAccept: x.HowToAccept}
	var _ func(check string, scope string) string = x.HowToAccept
}

var _ *p21.Partition

func _(x p21.Partition) {
	_ = p21.Partition{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p21.Partition)  { _ = p21.Partition{State: x.State}; var _ p21.State = x.State }
func _(x p21.Partition)  { _ = p21.Partition{Seconds: x.Seconds}; var _ *float64 = x.Seconds }
func _(x p21.Partition)  { _ = p21.Partition{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x p21.Partition)  { _ = p21.Partition{End: x.End}; var _ p1.NextOffset = x.End }
func _(x p21.Partition)  { _ = p21.Partition{TargetEnd: x.TargetEnd}; var _ p1.NextOffset = x.TargetEnd }
func _(x p21.Partition)  { _ = p21.Partition{Backlog: x.Backlog}; var _ int64 = x.Backlog }
func _(x p21.Partition)  { _ = p21.Partition{Held: x.Held}; var _ int64 = x.Held }
func _(x p21.Partition)  { _ = p21.Partition{Expired: x.Expired}; var _ int64 = x.Expired }
func _(x p21.Partition)  { _ = p21.Partition{Accepted: x.Accepted}; var _ bool = x.Accepted }
func _(x p21.Partition)  { _ = p21.Partition{NextBytes: x.NextBytes}; var _ int = x.NextBytes }
func _(x p21.Partition)  { _ = p21.Partition{Written: x.Written}; var _ int64 = x.Written }
func _(x p21.Partition)  { _ = p21.Partition{Copied: x.Copied}; var _ int64 = x.Copied }
func _(x p21.Partition)  { _ = p21.Partition{Notes: x.Notes}; var _ []string = x.Notes }
func _(x *p21.Partition) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p21.Partition) { var _ func() string = x.String }
func _(x *p21.Partition) { var _ func() error = x.Validate }

var _ *p21.Report

func _(x p21.Report)  { _ = p21.Report{Flow: x.Flow}; var _ string = x.Flow }
func _(x p21.Report)  { _ = p21.Report{At: x.At}; var _ p2.Time = x.At }
func _(x p21.Report)  { _ = p21.Report{Topics: x.Topics}; var _ []p21.Topic = x.Topics }
func _(x p21.Report)  { _ = p21.Report{Heartbeat: x.Heartbeat}; var _ p21.Age = x.Heartbeat }
func _(x *p21.Report) { var _ func(earlier p21.Report) p21.Report = x.Since }
func _(x *p21.Report) { var _ func() []string = x.TopicNames }
func _(x *p21.Report) { var _ func() bool = x.Zero }

var (
	_ *p21.State
	_ func() []p21.State = p21.States
	_ *p21.Topic
)

func _(x p21.Topic) { _ = p21.Topic{Topic: x.Topic}; var _ string = x.Topic }
func _(x p21.Topic) { _ = p21.Topic{Target: x.Target}; var _ string = x.Target }
func _(x p21.Topic) { _ = p21.Topic{State: x.State}; var _ p21.State = x.State }
func _(x p21.Topic) { _ = p21.Topic{Seconds: x.Seconds}; var _ *float64 = x.Seconds }
func _(x p21.Topic) { _ = p21.Topic{Backlog: x.Backlog}; var _ int64 = x.Backlog }
func _(x p21.Topic) { _ = p21.Topic{Note: x.Note}; var _ string = x.Note }
func _(x p21.Topic) {
	_ = p21.Topic{NewestTimestamp: x.NewestTimestamp}
	var _ p21.Age = x.NewestTimestamp
}

func _(x p21.Topic)  { _ = p21.Topic{Partitions: x.Partitions}; var _ []p21.Partition = x.Partitions }
func _(x *p21.Topic) { var _ func() bool = x.Waits }

var _ *p23.Evidence

func _(x p23.Evidence) { _ = p23.Evidence{Verdict: x.Verdict}; var _ p23.Verdict = x.Verdict }
func _(x p23.Evidence) { _ = p23.Evidence{About: x.About}; var _ string = x.About }
func _(x p23.Evidence) { _ = p23.Evidence{Detail: x.Detail}; var _ string = x.Detail }
func _(x p23.Evidence) { _ = p23.Evidence{Remedy: x.Remedy}; var _ string = x.Remedy }

var _ *p23.Options

func _(x p23.Options) { _ = p23.Options{Window: x.Window}; var _ p22.Window = x.Window }
func _(x p23.Options) { _ = p23.Options{Topics: x.Topics}; var _ []string = x.Topics }
func _(x p23.Options) { _ = p23.Options{Groups: x.Groups}; var _ []string = x.Groups }
func _(x p23.Options) {
	_ = p23.Options{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}

func _(x p23.Options) {
	_ = p23.Options{HowToAccept: x.HowToAccept}
	var _ func(check string, scope string) string = x.HowToAccept
}
func _(x p23.Options) { _ = p23.Options{Now: x.Now}; var _ func() p2.Time = x.Now }

var _ *p23.Report

func _(x p23.Report)  { _ = p23.Report{Rows: x.Rows}; var _ []p23.Row = x.Rows }
func _(x p23.Report)  { _ = p23.Report{Delays: x.Delays}; var _ []p21.Report = x.Delays }
func _(x *p23.Report) { var _ func(v p23.Verdict) []p23.Symptom = x.With }

var _ *p23.Row

func _(x p23.Row) { _ = p23.Row{Symptom: x.Symptom}; var _ p23.Symptom = x.Symptom }
func _(x p23.Row) { _ = p23.Row{Verdict: x.Verdict}; var _ p23.Verdict = x.Verdict }
func _(x p23.Row) { _ = p23.Row{Evidence: x.Evidence}; var _ []p23.Evidence = x.Evidence }

var (
	_ func(ctx p3.Context, set p22.Set, o p23.Options) (p23.Report, error) = p23.Run
	_ *p23.Symptom
	_ *p23.Verdict
	_ *p24.ApprovalError
)

func _(x p24.ApprovalError)  { _ = p24.ApprovalError{Digest: x.Digest}; var _ string = x.Digest }
func _(x p24.ApprovalError)  { _ = p24.ApprovalError{File: x.File}; var _ string = x.File }
func _(x p24.ApprovalError)  { _ = p24.ApprovalError{Groups: x.Groups}; var _ *p25.Plan = x.Groups }
func _(x p24.ApprovalError)  { _ = p24.ApprovalError{Offsets: x.Offsets}; var _ *p1.Plan = x.Offsets }
func _(x *p24.ApprovalError) { var _ func() string = x.Error }

var _ *p24.Config

func _(x p24.Config) { _ = p24.Config{Primary: x.Primary}; var _ p24.Site = x.Primary }
func _(x p24.Config) { _ = p24.Config{Standby: x.Standby}; var _ p24.Site = x.Standby }
func _(x p24.Config) { _ = p24.Config{Topics: x.Topics}; var _ []string = x.Topics }
func _(x p24.Config) { _ = p24.Config{Groups: x.Groups}; var _ []string = x.Groups }
func _(x p24.Config) { _ = p24.Config{Dir: x.Dir}; var _ string = x.Dir }
func _(x p24.Config) { _ = p24.Config{Recording: x.Recording}; var _ *p25.Recording = x.Recording }
func _(x p24.Config) {
	_ = p24.Config{Flows: x.Flows}
	var _ func(p3.Context) (p22.Set, error) = x.Flows
}
func _(x p24.Config) { _ = p24.Config{Window: x.Window}; var _ p2.Duration = x.Window }
func _(x p24.Config) { _ = p24.Config{Within: x.Within}; var _ p2.Duration = x.Within }
func _(x p24.Config) { _ = p24.Config{Progress: x.Progress}; var _ func(p24.Gate) = x.Progress }

var _ *p24.Consent

func _(x p24.Consent) { _ = p24.Consent{By: x.By}; var _ string = x.By }
func _(x p24.Consent) { _ = p24.Consent{Digest: x.Digest}; var _ string = x.Digest }
func _(x p24.Consent) {
	_ = p24.Consent{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}

var _ *p24.Drill

func _(x *p24.Drill) { var _ func() = x.Close }
func _(x *p24.Drill) { var _ func(ctx p3.Context, c p24.Consent) (*p24.Report, error) = x.Rehearse }
func _(x *p24.Drill) {
	var _ func(ctx p3.Context, way p24.Way, c p24.Consent) (*p24.Report, error) = x.Switch
}

var (
	_ error = p24.ErrFlowsLeftOut
	_ *p24.Gate
	_ *p24.Leg
)

func _(x p24.Leg)  { _ = p24.Leg{Way: x.Way}; var _ p24.Way = x.Way }
func _(x p24.Leg)  { _ = p24.Leg{Passed: x.Passed}; var _ []p24.Passed = x.Passed }
func _(x p24.Leg)  { _ = p24.Leg{From: x.From}; var _ []p25.Landmark = x.From }
func _(x p24.Leg)  { _ = p24.Leg{Ends: x.Ends}; var _ []p25.Landmark = x.Ends }
func _(x p24.Leg)  { _ = p24.Leg{Groups: x.Groups}; var _ []p25.Row = x.Groups }
func _(x p24.Leg)  { _ = p24.Leg{Pending: x.Pending}; var _ string = x.Pending }
func _(x p24.Leg)  { _ = p24.Leg{AppliedBy: x.AppliedBy}; var _ string = x.AppliedBy }
func _(x *p24.Leg) { var _ func(g p24.Gate) bool = x.Has }

var (
	_ func(c p24.Config) (*p24.Drill, error) = p24.New
	_ *p24.Passed
)

func _(x p24.Passed) { _ = p24.Passed{Gate: x.Gate}; var _ p24.Gate = x.Gate }
func _(x p24.Passed) { _ = p24.Passed{At: x.At}; var _ p1.Time = x.At }
func _(x p24.Passed) { _ = p24.Passed{Seen: x.Seen}; var _ string = x.Seen }
func _(x p24.Passed) { _ = p24.Passed{Accepted: x.Accepted}; var _ []p1.Finding = x.Accepted }

var (
	_ func(dir string) (*p24.Report, error) = p24.ReadReport
	_ *p24.Report
)

func _(x p24.Report) { _ = p24.Report{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x p24.Report) { _ = p24.Report{Kind: x.Kind}; var _ string = x.Kind }
func _(x p24.Report) { _ = p24.Report{Subject: x.Subject}; var _ []string = x.Subject }
func _(x p24.Report) { _ = p24.Report{Flows: x.Flows}; var _ bool = x.Flows }
func _(x p24.Report) { _ = p24.Report{Legs: x.Legs}; var _ []*p24.Leg = x.Legs }

var _ *p24.Site

func _(x p24.Site) { _ = p24.Site{Client: x.Client}; var _ []p7.Opt = x.Client }
func _(x p24.Site) { _ = p24.Site{Connect: x.Connect}; var _ *p5.Client = x.Connect }
func _(x p24.Site) { _ = p24.Site{Connector: x.Connector}; var _ string = x.Connector }
func _(x p24.Site) { _ = p24.Site{Config: x.Config}; var _ p5.Config = x.Config }
func _(x p24.Site) {
	_ = p24.Site{Attestations: x.Attestations}
	var _ p1.Attestations = x.Attestations
}

func _(x p24.Site) { _ = p24.Site{Acceptances: x.Acceptances}; var _ []p1.Acceptance = x.Acceptances }
func _(x p24.Site) { _ = p24.Site{Options: x.Options}; var _ []p0.Option = x.Options }

var (
	_ *p24.Way
	_ *p8.Between
)

func _(x *p8.Between) { var _ func() bool = x.Hollow }

var (
	_ *p8.ChangeKind
	_ *p8.Cluster
)

func _(x p8.Cluster) { _ = p8.Cluster{ID: x.ID}; var _ string = x.ID }
func _(x p8.Cluster) {
	_ = p8.Cluster{BootstrapServers: x.BootstrapServers}
	var _ []string = x.BootstrapServers
}
func _(x p8.Cluster) { _ = p8.Cluster{Topics: x.Topics}; var _ []string = x.Topics }

var (
	_ func(positions []p1.Position, committed map[p1.TopicPartition]p1.NextOffset) p8.Comparison = p8.Compare
	_ *p8.Compared
)

func _(x p8.Compared) {
	_ = p8.Compared{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p8.Compared)  { _ = p8.Compared{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x p8.Compared)  { _ = p8.Compared{Committed: x.Committed}; var _ p1.NextOffset = x.Committed }
func _(x p8.Compared)  { _ = p8.Compared{Relation: x.Relation}; var _ p8.Relation = x.Relation }
func _(x p8.Compared)  { _ = p8.Compared{By: x.By}; var _ int64 = x.By }
func _(x p8.Compared)  { _ = p8.Compared{Between: x.Between}; var _ p8.Between = x.Between }
func _(x *p8.Compared) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p8.Compared) { var _ func() ([]byte, error) = x.MarshalJSON }
func _(x *p8.Compared) { var _ func() string = x.String }
func _(x *p8.Compared) { var _ func() error = x.Validate }

var _ *p8.Comparison

func _(x *p8.Comparison) { var _ func(r p8.Relation) (partitions int, most int64) = x.Count }
func _(x *p8.Comparison) {
	var _ func(ctx p3.Context, client *p7.Client, isolation p1.Isolation, opts ...p8.ExplainOption) (p8.Comparison, error) = x.Explain
}
func _(x *p8.Comparison) { var _ func() []p8.Compared = x.Lacking }
func _(x *p8.Comparison) { var _ func() string = x.String }
func _(x *p8.Comparison) { var _ func(earlier p8.Comparison) p8.Comparison = x.WithBetween }

var _ *p8.CorruptError

func _(x p8.CorruptError)  { _ = p8.CorruptError{File: x.File}; var _ string = x.File }
func _(x p8.CorruptError)  { _ = p8.CorruptError{Offset: x.Offset}; var _ int64 = x.Offset }
func _(x p8.CorruptError)  { _ = p8.CorruptError{Structure: x.Structure}; var _ string = x.Structure }
func _(x p8.CorruptError)  { _ = p8.CorruptError{Reason: x.Reason}; var _ string = x.Reason }
func _(x *p8.CorruptError) { var _ func() string = x.Error }
func _(x *p8.CorruptError) { var _ func(target error) bool = x.Is }

var (
	_ *p8.Discovery
	_ error = p8.ErrCorrupt
	_ error = p8.ErrMissingFiles
	_ error = p8.ErrNoCommit
	_ error = p8.ErrNoGroup
	_ error = p8.ErrNoMetadata
	_ error = p8.ErrNoPosition
	_ error = p8.ErrNotConsumerGroup
	_ error = p8.ErrRewrite
	_ error = p8.ErrSelector
	_ error = p8.ErrUnsupported
	_ *p8.ExplainOption
	_ *p8.File
)

func _(x p8.File) { _ = p8.File{Name: x.Name}; var _ string = x.Name }
func _(x p8.File) { _ = p8.File{Size: x.Size}; var _ int64 = x.Size }
func _(x p8.File) { _ = p8.File{SHA256: x.SHA256}; var _ string = x.SHA256 }

var _ *p8.Group

func _(x p8.Group) {
	_ = p8.Group{GroupDescription: x.GroupDescription}
	var _ p8.GroupDescription = x.GroupDescription
}
func _(x p8.Group)  { _ = p8.Group{At: x.At}; var _ p2.Time = x.At }
func _(x p8.Group)  { _ = p8.Group{Positions: x.Positions}; var _ []p1.Position = x.Positions }
func _(x p8.Group)  { _ = p8.Group{Missing: x.Missing}; var _ []p1.TopicPartition = x.Missing }
func _(x p8.Group)  { _ = p8.Group{Warnings: x.Warnings}; var _ []p8.Warning = x.Warnings }
func _(x *p8.Group) { var _ func() bool = x.Active }
func _(x *p8.Group) { var _ func() map[p1.TopicPartition]p1.NextOffset = x.Committed }
func _(x *p8.Group) { var _ func() string = x.String }

var _ *p8.GroupAdmin

func _(x interface {
	DescribeConsumerGroups(ctx p3.Context, groups ...string) (p4.DescribedConsumerGroups, error)
	DescribeGroups(ctx p3.Context, groups ...string) (p4.DescribedGroups, error)
	FetchOffsets(ctx p3.Context, group string) (p4.OffsetResponses, error)
	ListGroups(ctx p3.Context, filterStates ...string) (p4.ListedGroups, error)
	Metadata(ctx p3.Context, topics ...string) (p4.Metadata, error)
},
) p8.GroupAdmin {
	return x
}

func _(x p8.GroupAdmin) {
	var _ func(ctx p3.Context, groups ...string) (p4.DescribedConsumerGroups, error) = x.DescribeConsumerGroups
}

func _(x p8.GroupAdmin) {
	var _ func(ctx p3.Context, groups ...string) (p4.DescribedGroups, error) = x.DescribeGroups
}

func _(x p8.GroupAdmin) {
	var _ func(ctx p3.Context, group string) (p4.OffsetResponses, error) = x.FetchOffsets
}

func _(x p8.GroupAdmin) {
	var _ func(ctx p3.Context, filterStates ...string) (p4.ListedGroups, error) = x.ListGroups
}

func _(x p8.GroupAdmin) {
	var _ func(ctx p3.Context, topics ...string) (p4.Metadata, error) = x.Metadata
}

var _ *p8.GroupDescription

func _(x p8.GroupDescription) { _ = p8.GroupDescription{ID: x.ID}; var _ string = x.ID }
func _(x p8.GroupDescription) { _ = p8.GroupDescription{Type: x.Type}; var _ p8.GroupType = x.Type }
func _(x p8.GroupDescription) { _ = p8.GroupDescription{State: x.State}; var _ string = x.State }
func _(x p8.GroupDescription) {
	_ = p8.GroupDescription{ProtocolType: x.ProtocolType}
	var _ string = x.ProtocolType
}

func _(x p8.GroupDescription) {
	_ = p8.GroupDescription{Protocol: x.Protocol}
	var _ string = x.Protocol
}

func _(x p8.GroupDescription) {
	_ = p8.GroupDescription{Members: x.Members}
	var _ []p8.GroupMember = x.Members
}
func _(x *p8.GroupDescription) { var _ func() bool = x.Active }
func _(x *p8.GroupDescription) { var _ func() string = x.String }

var _ *p8.GroupMember

func _(x p8.GroupMember)  { _ = p8.GroupMember{ClientID: x.ClientID}; var _ string = x.ClientID }
func _(x p8.GroupMember)  { _ = p8.GroupMember{Host: x.Host}; var _ string = x.Host }
func _(x *p8.GroupMember) { var _ func() string = x.String }

var (
	_ *p8.GroupOption
	_ *p8.GroupReader
)

func _(x *p8.GroupReader) {
	var _ func(ctx p3.Context, group string) (p8.GroupDescription, error) = x.Describe
}

func _(x *p8.GroupReader) {
	var _ func(ctx p3.Context, group string, topics ...string) (*p8.Group, error) = x.Read
}

func _(x *p8.GroupReader) {
	var _ func(ctx p3.Context, window p2.Duration, group string, topics ...string) (*p8.Group, p8.Movement, error) = x.Watch
}

var (
	_ *p8.GroupType
	_ *p8.InFlight
)

func _(x p8.InFlight) { _ = p8.InFlight{OperatorID: x.OperatorID}; var _ string = x.OperatorID }
func _(x p8.InFlight) { _ = p8.InFlight{UID: x.UID}; var _ string = x.UID }
func _(x p8.InFlight) { _ = p8.InFlight{Name: x.Name}; var _ string = x.Name }
func _(x p8.InFlight) { _ = p8.InFlight{Handles: x.Handles}; var _ int = x.Handles }
func _(x p8.InFlight) { _ = p8.InFlight{Bytes: x.Bytes}; var _ int64 = x.Bytes }

var (
	_ *p8.Kind
	_ *p8.MissingFile
)

func _(x p8.MissingFile) { _ = p8.MissingFile{Name: x.Name}; var _ string = x.Name }
func _(x p8.MissingFile) { _ = p8.MissingFile{Path: x.Path}; var _ string = x.Path }
func _(x p8.MissingFile) { _ = p8.MissingFile{OperatorID: x.OperatorID}; var _ string = x.OperatorID }
func _(x p8.MissingFile) { _ = p8.MissingFile{From: x.From}; var _ string = x.From }
func _(x p8.MissingFile) { _ = p8.MissingFile{To: x.To}; var _ string = x.To }

var _ *p8.MissingFilesError

func _(x p8.MissingFilesError) {
	_ = p8.MissingFilesError{Metadata: x.Metadata}
	var _ string = x.Metadata
}

func _(x p8.MissingFilesError) {
	_ = p8.MissingFilesError{Files: x.Files}
	var _ []p8.MissingFile = x.Files
}
func _(x *p8.MissingFilesError) { var _ func() string = x.Error }
func _(x *p8.MissingFilesError) { var _ func(target error) bool = x.Is }

var _ *p8.Move

func _(x p8.Move) {
	_ = p8.Move{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p8.Move)  { _ = p8.Move{From: x.From}; var _ p1.NextOffset = x.From }
func _(x p8.Move)  { _ = p8.Move{To: x.To}; var _ p1.NextOffset = x.To }
func _(x p8.Move)  { _ = p8.Move{FromAt: x.FromAt}; var _ p2.Time = x.FromAt }
func _(x p8.Move)  { _ = p8.Move{ToAt: x.ToAt}; var _ p2.Time = x.ToAt }
func _(x *p8.Move) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p8.Move) { var _ func() string = x.String }
func _(x *p8.Move) { var _ func() error = x.Validate }

var _ *p8.Movement

func _(x p8.Movement)  { _ = p8.Movement{Verdict: x.Verdict}; var _ p8.Stillness = x.Verdict }
func _(x p8.Movement)  { _ = p8.Movement{Reason: x.Reason}; var _ string = x.Reason }
func _(x p8.Movement)  { _ = p8.Movement{Window: x.Window}; var _ p2.Duration = x.Window }
func _(x p8.Movement)  { _ = p8.Movement{Covered: x.Covered}; var _ p2.Duration = x.Covered }
func _(x p8.Movement)  { _ = p8.Movement{Moved: x.Moved}; var _ []p8.Move = x.Moved }
func _(x p8.Movement)  { _ = p8.Movement{Gone: x.Gone}; var _ []p1.TopicPartition = x.Gone }
func _(x *p8.Movement) { var _ func() string = x.String }

var (
	_ func(window p2.Duration, looks ...*p8.Group) p8.Movement          = p8.MovementOver
	_ func(admin p8.GroupAdmin, opts ...p8.GroupOption) *p8.GroupReader = p8.NewGroupReader
	_ *p8.NoPositionError
)

func _(x p8.NoPositionError) { _ = p8.NoPositionError{Metadata: x.Metadata}; var _ string = x.Metadata }

func _(x p8.NoPositionError) {
	_ = p8.NoPositionError{Operators: x.Operators}
	var _ []p8.Operator = x.Operators
}

func _(x p8.NoPositionError) {
	_ = p8.NoPositionError{Warnings: x.Warnings}
	var _ []p8.Warning = x.Warnings
}

func _(x p8.NoPositionError) {
	_ = p8.NoPositionError{Snapshot: x.Snapshot}
	var _ *p8.Snapshot = x.Snapshot
}
func _(x *p8.NoPositionError) { var _ func() string = x.Error }
func _(x *p8.NoPositionError) { var _ func(target error) bool = x.Is }

var _ *p8.Operator

func _(x p8.Operator) { _ = p8.Operator{ID: x.ID}; var _ string = x.ID }
func _(x p8.Operator) { _ = p8.Operator{UID: x.UID}; var _ string = x.UID }
func _(x p8.Operator) { _ = p8.Operator{Name: x.Name}; var _ string = x.Name }
func _(x p8.Operator) { _ = p8.Operator{Parallelism: x.Parallelism}; var _ int = x.Parallelism }
func _(x p8.Operator) {
	_ = p8.Operator{MaxParallelism: x.MaxParallelism}
	var _ int = x.MaxParallelism
}
func _(x p8.Operator) { _ = p8.Operator{States: x.States}; var _ []p8.State = x.States }
func _(x p8.Operator) { _ = p8.Operator{Keyed: x.Keyed}; var _ bool = x.Keyed }
func _(x p8.Operator) { _ = p8.Operator{Bytes: x.Bytes}; var _ p8.Sizes = x.Bytes }
func _(x p8.Operator) {
	_ = p8.Operator{BeyondCopying: x.BeyondCopying}
	var _ []string = x.BeyondCopying
}

func _(x p8.Operator) { _ = p8.Operator{FullyFinished: x.FullyFinished}; var _ bool = x.FullyFinished }

func _(x p8.Operator) {
	_ = p8.Operator{FinishedSubtasks: x.FinishedSubtasks}
	var _ []int = x.FinishedSubtasks
}
func _(x p8.Operator) { _ = p8.Operator{Skipped: x.Skipped}; var _ string = x.Skipped }

var (
	_ *p8.Option
	_ func(fsys p26.FS, dir string, r p8.Rewrite, opts ...p8.Option) (*p8.PreparedRewrite, error) = p8.PrepareRewrite
	_ func(dir string, r p8.Rewrite, opts ...p8.Option) (*p8.PreparedRewrite, error)              = p8.PrepareRewriteDir
	_ *p8.PreparedRewrite
)

func _(x *p8.PreparedRewrite) { var _ func() []p8.SplitChange = x.Changes }
func _(x *p8.PreparedRewrite) { var _ func(ctx p3.Context, dir string) error = x.Check }
func _(x *p8.PreparedRewrite) { var _ func() []p8.Transaction = x.Committables }
func _(x *p8.PreparedRewrite) { var _ func() string = x.Digest }
func _(x *p8.PreparedRewrite) { var _ func() string = x.SHA256 }
func _(x *p8.PreparedRewrite) { var _ func() *p8.Snapshot = x.Snapshot }
func _(x *p8.PreparedRewrite) {
	var _ func(ctx p3.Context, to string) (*p8.Rewritten, error) = x.WriteDir
}

var (
	_ func(fsys p26.FS, dir string, opts ...p8.Option) (snap *p8.Snapshot, err error)              = p8.Read
	_ func(dir string, opts ...p8.Option) (snap *p8.Snapshot, err error)                           = p8.ReadDir
	_ func(ctx p3.Context, admin p8.GroupAdmin, group string, topics ...string) (*p8.Group, error) = p8.ReadGroup
	_ *p8.Relation
	_ *p8.Rewrite
)

func _(x p8.Rewrite) { _ = p8.Rewrite{Source: x.Source}; var _ string = x.Source }
func _(x p8.Rewrite) { _ = p8.Rewrite{Cluster: x.Cluster}; var _ string = x.Cluster }
func _(x p8.Rewrite) {
	_ = p8.Rewrite{Next: x.Next}
	var _ map[p1.TopicPartition]p1.NextOffset = x.Next
}
func _(x p8.Rewrite) { _ = p8.Rewrite{Kept: x.Kept}; var _ []p1.TopicPartition = x.Kept }
func _(x p8.Rewrite) { _ = p8.Rewrite{Added: x.Added}; var _ []p1.TopicPartition = x.Added }
func _(x p8.Rewrite) {
	_ = p8.Rewrite{WithoutCommittables: x.WithoutCommittables}
	var _ bool = x.WithoutCommittables
}

var (
	_ *p8.RewriteCode
	_ *p8.RewriteError
)

func _(x p8.RewriteError) { _ = p8.RewriteError{Metadata: x.Metadata}; var _ string = x.Metadata }
func _(x p8.RewriteError) {
	_ = p8.RewriteError{Problems: x.Problems}
	var _ []p8.RewriteProblem = x.Problems
}
func _(x *p8.RewriteError) { var _ func() string = x.Error }
func _(x *p8.RewriteError) { var _ func(target error) bool = x.Is }

var _ *p8.RewriteProblem

func _(x p8.RewriteProblem) { _ = p8.RewriteProblem{Code: x.Code}; var _ p8.RewriteCode = x.Code }
func _(x p8.RewriteProblem) {
	_ = p8.RewriteProblem{Partition: x.Partition}
	var _ p1.TopicPartition = x.Partition
}
func _(x p8.RewriteProblem) { _ = p8.RewriteProblem{Text: x.Text}; var _ string = x.Text }

var _ *p8.Rewritten

func _(x p8.Rewritten) { _ = p8.Rewritten{Location: x.Location}; var _ string = x.Location }
func _(x p8.Rewritten) { _ = p8.Rewritten{Changes: x.Changes}; var _ []p8.SplitChange = x.Changes }
func _(x p8.Rewritten) { _ = p8.Rewritten{Files: x.Files}; var _ []p8.File = x.Files }

var _ *p8.SelectorError

func _(x p8.SelectorError) { _ = p8.SelectorError{Selector: x.Selector}; var _ string = x.Selector }
func _(x p8.SelectorError) { _ = p8.SelectorError{Reason: x.Reason}; var _ string = x.Reason }
func _(x p8.SelectorError) { _ = p8.SelectorError{Choices: x.Choices}; var _ []p8.Source = x.Choices }

func _(x p8.SelectorError)  { _ = p8.SelectorError{Clusters: x.Clusters}; var _ []string = x.Clusters }
func _(x *p8.SelectorError) { var _ func() string = x.Error }
func _(x *p8.SelectorError) { var _ func(target error) bool = x.Is }

var _ *p8.Sink

func _(x p8.Sink) { _ = p8.Sink{OperatorID: x.OperatorID}; var _ string = x.OperatorID }
func _(x p8.Sink) { _ = p8.Sink{UID: x.UID}; var _ string = x.UID }
func _(x p8.Sink) { _ = p8.Sink{Name: x.Name}; var _ string = x.Name }
func _(x p8.Sink) { _ = p8.Sink{Kind: x.Kind}; var _ p8.SinkKind = x.Kind }
func _(x p8.Sink) {
	_ = p8.Sink{TransactionalIDPrefixes: x.TransactionalIDPrefixes}
	var _ []string = x.TransactionalIDPrefixes
}

func _(x p8.Sink) {
	_ = p8.Sink{TransactionalIDs: x.TransactionalIDs}
	var _ []string = x.TransactionalIDs
}

func _(x p8.Sink) { _ = p8.Sink{Transactions: x.Transactions}; var _ []p8.Transaction = x.Transactions }

var (
	_ *p8.SinkKind
	_ *p8.Sizes
)

func _(x p8.Sizes) { _ = p8.Sizes{Operator: x.Operator}; var _ int64 = x.Operator }
func _(x p8.Sizes) { _ = p8.Sizes{Raw: x.Raw}; var _ int64 = x.Raw }
func _(x p8.Sizes) { _ = p8.Sizes{Keyed: x.Keyed}; var _ int64 = x.Keyed }
func _(x p8.Sizes) { _ = p8.Sizes{Coordinator: x.Coordinator}; var _ int64 = x.Coordinator }
func _(x p8.Sizes) { _ = p8.Sizes{Channels: x.Channels}; var _ int64 = x.Channels }

var _ *p8.Snapshot

func _(x p8.Snapshot) { _ = p8.Snapshot{Location: x.Location}; var _ string = x.Location }
func _(x p8.Snapshot) {
	_ = p8.Snapshot{MetadataVersion: x.MetadataVersion}
	var _ int = x.MetadataVersion
}

func _(x p8.Snapshot)  { _ = p8.Snapshot{CheckpointID: x.CheckpointID}; var _ int64 = x.CheckpointID }
func _(x p8.Snapshot)  { _ = p8.Snapshot{Kind: x.Kind}; var _ p8.SnapshotKind = x.Kind }
func _(x p8.Snapshot)  { _ = p8.Snapshot{KindReason: x.KindReason}; var _ string = x.KindReason }
func _(x p8.Snapshot)  { _ = p8.Snapshot{Sources: x.Sources}; var _ []p8.Source = x.Sources }
func _(x p8.Snapshot)  { _ = p8.Snapshot{Sinks: x.Sinks}; var _ []p8.Sink = x.Sinks }
func _(x p8.Snapshot)  { _ = p8.Snapshot{Operators: x.Operators}; var _ []p8.Operator = x.Operators }
func _(x p8.Snapshot)  { _ = p8.Snapshot{InFlight: x.InFlight}; var _ []p8.InFlight = x.InFlight }
func _(x p8.Snapshot)  { _ = p8.Snapshot{Files: x.Files}; var _ []p8.File = x.Files }
func _(x p8.Snapshot)  { _ = p8.Snapshot{Warnings: x.Warnings}; var _ []p8.Warning = x.Warnings }
func _(x *p8.Snapshot) { var _ func(id string) (*p8.Snapshot, error) = x.InCluster }
func _(x *p8.Snapshot) { var _ func(selector string) (p8.Source, error) = x.Source }

var _ *p8.SnapshotKind

func _(x *p8.SnapshotKind) { var _ func() bool = x.Stopped }

var _ *p8.Source

func _(x p8.Source) { _ = p8.Source{OperatorID: x.OperatorID}; var _ string = x.OperatorID }
func _(x p8.Source) { _ = p8.Source{UID: x.UID}; var _ string = x.UID }
func _(x p8.Source) { _ = p8.Source{Name: x.Name}; var _ string = x.Name }
func _(x p8.Source) { _ = p8.Source{Kind: x.Kind}; var _ p8.Kind = x.Kind }
func _(x p8.Source) { _ = p8.Source{Parallelism: x.Parallelism}; var _ int = x.Parallelism }
func _(x p8.Source) {
	_ = p8.Source{FinishedSubtasks: x.FinishedSubtasks}
	var _ []int = x.FinishedSubtasks
}
func _(x p8.Source) { _ = p8.Source{Discovery: x.Discovery}; var _ p8.Discovery = x.Discovery }
func _(x p8.Source) { _ = p8.Source{Clusters: x.Clusters}; var _ []p8.Cluster = x.Clusters }
func _(x p8.Source) { _ = p8.Source{Partitions: x.Partitions}; var _ []p1.Position = x.Partitions }

var _ *p8.SplitChange

func _(x p8.SplitChange) {
	_ = p8.SplitChange{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p8.SplitChange)  { _ = p8.SplitChange{Cluster: x.Cluster}; var _ string = x.Cluster }
func _(x p8.SplitChange)  { _ = p8.SplitChange{How: x.How}; var _ p8.ChangeKind = x.How }
func _(x p8.SplitChange)  { _ = p8.SplitChange{From: x.From}; var _ p1.NextOffset = x.From }
func _(x p8.SplitChange)  { _ = p8.SplitChange{Marker: x.Marker}; var _ p1.Marker = x.Marker }
func _(x p8.SplitChange)  { _ = p8.SplitChange{To: x.To}; var _ p1.NextOffset = x.To }
func _(x p8.SplitChange)  { _ = p8.SplitChange{Stop: x.Stop}; var _ p1.NextOffset = x.Stop }
func _(x p8.SplitChange)  { _ = p8.SplitChange{Subtask: x.Subtask}; var _ int = x.Subtask }
func _(x *p8.SplitChange) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p8.SplitChange) { var _ func() string = x.String }
func _(x *p8.SplitChange) { var _ func() error = x.Validate }

var _ *p8.State

func _(x p8.State) { _ = p8.State{Name: x.Name}; var _ string = x.Name }
func _(x p8.State) { _ = p8.State{Kind: x.Kind}; var _ p8.StateKind = x.Kind }
func _(x p8.State) { _ = p8.State{Elements: x.Elements}; var _ int = x.Elements }
func _(x p8.State) { _ = p8.State{Holds: x.Holds}; var _ string = x.Holds }
func _(x p8.State) { _ = p8.State{NotRead: x.NotRead}; var _ string = x.NotRead }

var (
	_ *p8.StateKind
	_ *p8.Stillness
	_ *p8.Transaction
)

func _(x p8.Transaction) {
	_ = p8.Transaction{TransactionalID: x.TransactionalID}
	var _ string = x.TransactionalID
}

func _(x p8.Transaction) { _ = p8.Transaction{ProducerID: x.ProducerID}; var _ int64 = x.ProducerID }
func _(x p8.Transaction) { _ = p8.Transaction{Epoch: x.Epoch}; var _ int16 = x.Epoch }
func _(x p8.Transaction) {
	_ = p8.Transaction{CheckpointID: x.CheckpointID}
	var _ int64 = x.CheckpointID
}
func _(x p8.Transaction) { _ = p8.Transaction{Subtask: x.Subtask}; var _ int = x.Subtask }

var _ *p8.UnexplainedError

func _(x p8.UnexplainedError) {
	_ = p8.UnexplainedError{Reasons: x.Reasons}
	var _ map[p1.TopicPartition]error = x.Reasons
}
func _(x *p8.UnexplainedError) { var _ func() string = x.Error }
func _(x *p8.UnexplainedError) { var _ func() []error = x.Unwrap }

var _ *p8.UnstableOffsetsError

func _(x p8.UnstableOffsetsError) {
	_ = p8.UnstableOffsetsError{Group: x.Group}
	var _ string = x.Group
}

func _(x p8.UnstableOffsetsError) {
	_ = p8.UnstableOffsetsError{Partitions: x.Partitions}
	var _ []p1.TopicPartition = x.Partitions
}

func _(x p8.UnstableOffsetsError) {
	_ = p8.UnstableOffsetsError{Waited: x.Waited}
	var _ p2.Duration = x.Waited
}

func _(x p8.UnstableOffsetsError)  { _ = p8.UnstableOffsetsError{Cause: x.Cause}; var _ error = x.Cause }
func _(x *p8.UnstableOffsetsError) { var _ func() string = x.Error }
func _(x *p8.UnstableOffsetsError) { var _ func() []error = x.Unwrap }

var _ *p8.UnsupportedError

func _(x p8.UnsupportedError) { _ = p8.UnsupportedError{File: x.File}; var _ string = x.File }
func _(x p8.UnsupportedError) { _ = p8.UnsupportedError{Offset: x.Offset}; var _ int64 = x.Offset }
func _(x p8.UnsupportedError) {
	_ = p8.UnsupportedError{Structure: x.Structure}
	var _ string = x.Structure
}
func _(x p8.UnsupportedError)  { _ = p8.UnsupportedError{What: x.What}; var _ string = x.What }
func _(x *p8.UnsupportedError) { var _ func() string = x.Error }
func _(x *p8.UnsupportedError) { var _ func(target error) bool = x.Is }

var _ *p8.Warning

func _(x p8.Warning) { _ = p8.Warning{Code: x.Code}; var _ p8.WarningCode = x.Code }
func _(x p8.Warning) { _ = p8.Warning{OperatorID: x.OperatorID}; var _ string = x.OperatorID }
func _(x p8.Warning) { _ = p8.Warning{UID: x.UID}; var _ string = x.UID }
func _(x p8.Warning) { _ = p8.Warning{Name: x.Name}; var _ string = x.Name }
func _(x p8.Warning) { _ = p8.Warning{Text: x.Text}; var _ string = x.Text }

var _ *p8.WarningCode

func _(x *p8.WarningCode) { var _ func() bool = x.Unfit }

var (
	_ func(d p2.Duration) p8.ExplainOption                                               = p8.WithExplainTimeout
	_ func(now func() p2.Time, sleep func(p3.Context, p2.Duration) error) p8.GroupOption = p8.WithGroupClock
	_ func(bytes int64) p8.Option                                                        = p8.WithMaxFileSize
	_ func(n int64) p8.ExplainOption                                                     = p8.WithMostOffsets
	_ func(m map[string]string) p8.Option                                                = p8.WithPathMap
	_ func(n int) p8.Option                                                              = p8.WithReaders
	_ func(client p27.Requestor) p8.GroupOption                                          = p8.WithRequestor
	_ func() p8.Option                                                                   = p8.WithSinkFiles
	_ func(d p2.Duration) p8.GroupOption                                                 = p8.WithStableTimeout
	_ func() p8.Option                                                                   = p8.WithoutHashes
	_ *p10.AmbiguousError
)

func _(x p10.AmbiguousError)  { _ = p10.AmbiguousError{Name: x.Name}; var _ string = x.Name }
func _(x p10.AmbiguousError)  { _ = p10.AmbiguousError{Jobs: x.Jobs}; var _ []p10.JobSummary = x.Jobs }
func _(x *p10.AmbiguousError) { var _ func() string = x.Error }
func _(x *p10.AmbiguousError) { var _ func(target error) bool = x.Is }

var _ *p10.CheckpointConfig

func _(x p10.CheckpointConfig) { _ = p10.CheckpointConfig{Mode: x.Mode}; var _ string = x.Mode }
func _(x p10.CheckpointConfig) {
	_ = p10.CheckpointConfig{Interval: x.Interval}
	var _ p1.Fact[p2.Duration] = x.Interval
}

func _(x p10.CheckpointConfig) {
	_ = p10.CheckpointConfig{Unaligned: x.Unaligned}
	var _ bool = x.Unaligned
}

func _(x p10.CheckpointConfig) {
	_ = p10.CheckpointConfig{Retained: x.Retained}
	var _ bool = x.Retained
}

var (
	_ *p10.CheckpointType
	_ *p10.Checkpoints
)

func _(x p10.Checkpoints) {
	_ = p10.Checkpoints{Completed: x.Completed}
	var _ p1.Fact[p10.CompletedCheckpoint] = x.Completed
}

func _(x p10.Checkpoints) {
	_ = p10.Checkpoints{Savepoint: x.Savepoint}
	var _ p1.Fact[p10.CompletedCheckpoint] = x.Savepoint
}

func _(x p10.Checkpoints) {
	_ = p10.Checkpoints{Failed: x.Failed}
	var _ p1.Fact[p10.FailedCheckpoint] = x.Failed
}

func _(x p10.Checkpoints) {
	_ = p10.Checkpoints{Restored: x.Restored}
	var _ p1.Fact[p10.Restored] = x.Restored
}

func _(x p10.Checkpoints) { _ = p10.Checkpoints{InProgress: x.InProgress}; var _ int = x.InProgress }

var _ *p10.Client

func _(x *p10.Client) {
	var _ func(ctx p3.Context, id p10.JobID) (*p10.CheckpointConfig, error) = x.CheckpointConfig
}

func _(x *p10.Client) {
	var _ func(ctx p3.Context, id p10.JobID) (*p10.Checkpoints, error) = x.Checkpoints
}
func _(x *p10.Client) { var _ func() = x.CloseIdleConnections }
func _(x *p10.Client) { var _ func(ctx p3.Context, job p10.Job) (p10.Evidence, error) = x.Evidence }
func _(x *p10.Client) { var _ func() string = x.GoString }
func _(x *p10.Client) { var _ func(ctx p3.Context, id p10.JobID) (*p10.JobDetails, error) = x.Job }
func _(x *p10.Client) { var _ func(ctx p3.Context) ([]p10.JobSummary, error) = x.Jobs }
func _(x *p10.Client) { var _ func() p11.Value = x.LogValue }
func _(x *p10.Client) { var _ func() ([]byte, error) = x.MarshalText }
func _(x *p10.Client) { var _ func(ctx p3.Context) (p10.Server, error) = x.Server }
func _(x *p10.Client) { var _ func() string = x.String }

var _ *p10.Clock

func _(x interface {
	Now() p2.Time
	Sleep(ctx p3.Context, d p2.Duration) error
},
) p10.Clock {
	return x
}
func _(x p10.Clock) { var _ func() p2.Time = x.Now }
func _(x p10.Clock) { var _ func(ctx p3.Context, d p2.Duration) error = x.Sleep }

var _ *p10.CompletedCheckpoint

func _(x p10.CompletedCheckpoint) { _ = p10.CompletedCheckpoint{ID: x.ID}; var _ int64 = x.ID }
func _(x p10.CompletedCheckpoint) {
	_ = p10.CompletedCheckpoint{Type: x.Type}
	var _ p10.CheckpointType = x.Type
}

func _(x p10.CompletedCheckpoint) {
	_ = p10.CompletedCheckpoint{IsSavepoint: x.IsSavepoint}
	var _ bool = x.IsSavepoint
}

func _(x p10.CompletedCheckpoint) {
	_ = p10.CompletedCheckpoint{Path: x.Path}
	var _ p1.Fact[string] = x.Path
}

func _(x p10.CompletedCheckpoint) {
	_ = p10.CompletedCheckpoint{Triggered: x.Triggered}
	var _ p2.Time = x.Triggered
}

func _(x p10.CompletedCheckpoint) {
	_ = p10.CompletedCheckpoint{Acknowledged: x.Acknowledged}
	var _ p2.Time = x.Acknowledged
}

func _(x p10.CompletedCheckpoint) {
	_ = p10.CompletedCheckpoint{Discarded: x.Discarded}
	var _ bool = x.Discarded
}

var (
	_ error = p10.ErrAmbiguous
	_ error = p10.ErrContradiction
	_ error = p10.ErrJobID
	_ error = p10.ErrJobNotFound
	_ error = p10.ErrNoAnswer
	_ error = p10.ErrNotReady
	_ error = p10.ErrUnauthorized
	_ error = p10.ErrUnexpected
	_ error = p10.ErrUnreachable
	_ *p10.Error
)

func _(x p10.Error)  { _ = p10.Error{URL: x.URL}; var _ string = x.URL }
func _(x p10.Error)  { _ = p10.Error{StatusCode: x.StatusCode}; var _ int = x.StatusCode }
func _(x p10.Error)  { _ = p10.Error{Message: x.Message}; var _ string = x.Message }
func _(x p10.Error)  { _ = p10.Error{Attempts: x.Attempts}; var _ int = x.Attempts }
func _(x p10.Error)  { _ = p10.Error{Hint: x.Hint}; var _ string = x.Hint }
func _(x *p10.Error) { var _ func() string = x.Error }
func _(x *p10.Error) { var _ func() string = x.GoString }
func _(x *p10.Error) { var _ func() []error = x.Unwrap }

var _ *p10.Evidence

func _(x p10.Evidence) { _ = p10.Evidence{From: x.From}; var _ string = x.From }
func _(x p10.Evidence) { _ = p10.Evidence{At: x.At}; var _ p2.Time = x.At }
func _(x p10.Evidence) { _ = p10.Evidence{Server: x.Server}; var _ p1.Fact[p10.Server] = x.Server }
func _(x p10.Evidence) { _ = p10.Evidence{Job: x.Job}; var _ p1.Fact[p10.JobSummary] = x.Job }
func _(x p10.Evidence) {
	_ = p10.Evidence{Namesakes: x.Namesakes}
	var _ p1.Fact[[]p10.JobSummary] = x.Namesakes
}

func _(x p10.Evidence) {
	_ = p10.Evidence{Vertices: x.Vertices}
	var _ p1.Fact[[]p10.Vertex] = x.Vertices
}

func _(x p10.Evidence) {
	_ = p10.Evidence{Checkpoints: x.Checkpoints}
	var _ p1.Fact[p10.Checkpoints] = x.Checkpoints
}

func _(x p10.Evidence) {
	_ = p10.Evidence{CheckpointConfig: x.CheckpointConfig}
	var _ p1.Fact[p10.CheckpointConfig] = x.CheckpointConfig
}

func _(x p10.Evidence) {
	_ = p10.Evidence{RestartStrategy: x.RestartStrategy}
	var _ p1.Fact[string] = x.RestartStrategy
}
func _(x *p10.Evidence) { var _ func() p1.Fact[[]p10.JobSummary] = x.Running }
func _(x *p10.Evidence) { var _ func() p1.Fact[p10.CompletedCheckpoint] = x.StoppedWithSavepoint }

var _ *p10.FailedCheckpoint

func _(x p10.FailedCheckpoint) { _ = p10.FailedCheckpoint{ID: x.ID}; var _ int64 = x.ID }
func _(x p10.FailedCheckpoint) {
	_ = p10.FailedCheckpoint{Type: x.Type}
	var _ p10.CheckpointType = x.Type
}

func _(x p10.FailedCheckpoint) {
	_ = p10.FailedCheckpoint{IsSavepoint: x.IsSavepoint}
	var _ bool = x.IsSavepoint
}

func _(x p10.FailedCheckpoint) {
	_ = p10.FailedCheckpoint{Triggered: x.Triggered}
	var _ p2.Time = x.Triggered
}

func _(x p10.FailedCheckpoint) { _ = p10.FailedCheckpoint{Reason: x.Reason}; var _ string = x.Reason }

var _ *p10.Job

func _(x p10.Job)  { _ = p10.Job{ID: x.ID}; var _ p10.JobID = x.ID }
func _(x p10.Job)  { _ = p10.Job{Name: x.Name}; var _ string = x.Name }
func _(x *p10.Job) { var _ func() error = x.Check }
func _(x *p10.Job) { var _ func() string = x.String }

var _ *p10.JobDetails

func _(x p10.JobDetails) {
	_ = p10.JobDetails{JobSummary: x.JobSummary}
	var _ p10.JobSummary = x.JobSummary
}

func _(x p10.JobDetails) { _ = p10.JobDetails{Vertices: x.Vertices}; var _ []p10.Vertex = x.Vertices }

var (
	_ *p10.JobID
	_ *p10.JobSummary
)

func _(x p10.JobSummary) { _ = p10.JobSummary{ID: x.ID}; var _ p10.JobID = x.ID }
func _(x p10.JobSummary) { _ = p10.JobSummary{Name: x.Name}; var _ string = x.Name }
func _(x p10.JobSummary) { _ = p10.JobSummary{State: x.State}; var _ p10.State = x.State }
func _(x p10.JobSummary) { _ = p10.JobSummary{Start: x.Start}; var _ p2.Time = x.Start }
func _(x p10.JobSummary) { _ = p10.JobSummary{End: x.End}; var _ p1.Fact[p2.Time] = x.End }

var (
	_ *p10.Match
	_ func(flink string, location string) p10.Match                 = p10.MatchLocation
	_ func(baseURL string, opts ...p10.Option) (*p10.Client, error) = p10.New
	_ *p10.Option
	_ func(s string) (p10.JobID, error) = p10.ParseJobID
	_ *p10.Restored
)

func _(x p10.Restored) { _ = p10.Restored{ID: x.ID}; var _ int64 = x.ID }
func _(x p10.Restored) { _ = p10.Restored{IsSavepoint: x.IsSavepoint}; var _ bool = x.IsSavepoint }
func _(x p10.Restored) { _ = p10.Restored{Path: x.Path}; var _ p1.Fact[string] = x.Path }
func _(x p10.Restored) { _ = p10.Restored{At: x.At}; var _ p2.Time = x.At }

var _ *p10.RetryPolicy

func _(x p10.RetryPolicy) { _ = p10.RetryPolicy{MinPause: x.MinPause}; var _ p2.Duration = x.MinPause }

func _(x p10.RetryPolicy) { _ = p10.RetryPolicy{MaxPause: x.MaxPause}; var _ p2.Duration = x.MaxPause }
func _(x p10.RetryPolicy) { _ = p10.RetryPolicy{Budget: x.Budget}; var _ p2.Duration = x.Budget }

var _ *p10.Server

func _(x p10.Server) { _ = p10.Server{Kind: x.Kind}; var _ p10.ServerKind = x.Kind }
func _(x p10.Server) { _ = p10.Server{FlinkVersion: x.FlinkVersion}; var _ string = x.FlinkVersion }
func _(x p10.Server) { _ = p10.Server{Refresh: x.Refresh}; var _ p2.Duration = x.Refresh }

var (
	_ *p10.ServerKind
	_ *p10.State
)

func _(x *p10.State) { var _ func() bool = x.Alive }
func _(x *p10.State) { var _ func() bool = x.Ended }

var _ *p10.Vertex

func _(x p10.Vertex) { _ = p10.Vertex{ID: x.ID}; var _ string = x.ID }
func _(x p10.Vertex) { _ = p10.Vertex{Name: x.Name}; var _ string = x.Name }
func _(x p10.Vertex) { _ = p10.Vertex{Parallelism: x.Parallelism}; var _ int = x.Parallelism }
func _(x p10.Vertex) {
	_ = p10.Vertex{ReadRecords: x.ReadRecords}
	var _ p1.Fact[int64] = x.ReadRecords
}

func _(x p10.Vertex) {
	_ = p10.Vertex{WriteRecords: x.WriteRecords}
	var _ p1.Fact[int64] = x.WriteRecords
}
func _(x *p10.Vertex) { var _ func() []string = x.BeyondCopying }
func _(x *p10.Vertex) { var _ func() []string = x.Operators }

var (
	_ func(d p2.Duration) p10.Option                = p10.WithAttemptTimeout
	_ func(user string, password string) p10.Option = p10.WithBasicAuth
	_ func(token string) p10.Option                 = p10.WithBearerToken
	_ func(c p10.Clock) p10.Option                  = p10.WithClock
	_ func(f func() float64) p10.Option             = p10.WithJitter
	_ func(l *p11.Logger) p10.Option                = p10.WithLogger
	_ func(p p10.RetryPolicy) p10.Option            = p10.WithRetry
	_ func(c *p18.Config) p10.Option                = p10.WithTLSConfig
	_ func(t p15.RoundTripper) p10.Option           = p10.WithTransport
	_ *p22.Cluster
)

func _(x p22.Cluster)  { _ = p22.Cluster{Name: x.Name}; var _ string = x.Name }
func _(x p22.Cluster)  { _ = p22.Cluster{ID: x.ID}; var _ string = x.ID }
func _(x p22.Cluster)  { _ = p22.Cluster{Addresses: x.Addresses}; var _ []string = x.Addresses }
func _(x p22.Cluster)  { _ = p22.Cluster{Client: x.Client}; var _ *p7.Client = x.Client }
func _(x *p22.Cluster) { var _ func(ctx p3.Context) ([]string, error) = x.Topics }

var _ *p22.Connector

func _(x p22.Connector)  { _ = p22.Connector{Name: x.Name}; var _ string = x.Name }
func _(x p22.Connector)  { _ = p22.Connector{Config: x.Config}; var _ p5.Config = x.Config }
func _(x p22.Connector)  { _ = p22.Connector{Version: x.Version}; var _ p5.Version = x.Version }
func _(x p22.Connector)  { _ = p22.Connector{Connect: x.Connect}; var _ *p5.Client = x.Connect }
func _(x p22.Connector)  { _ = p22.Connector{Status: x.Status}; var _ p5.Status = x.Status }
func _(x *p22.Connector) { var _ func() bool = x.Held }
func _(x *p22.Connector) { var _ func(key string, def string) (bool, error) = x.On }
func _(x *p22.Connector) { var _ func() string = x.Transforms }

var _ *p22.Copier

func _(x p22.Copier) { _ = p22.Copier{Name: x.Name}; var _ string = x.Name }
func _(x p22.Copier) { _ = p22.Copier{Source: x.Source}; var _ *p22.Cluster = x.Source }
func _(x p22.Copier) { _ = p22.Copier{Target: x.Target}; var _ *p22.Cluster = x.Target }
func _(x p22.Copier) { _ = p22.Copier{Topics: x.Topics}; var _ map[string]string = x.Topics }

var _ *p22.Flow

func _(x p22.Flow) { _ = p22.Flow{Connector: x.Connector}; var _ p22.Connector = x.Connector }
func _(x p22.Flow) { _ = p22.Flow{Source: x.Source}; var _ *p22.Cluster = x.Source }
func _(x p22.Flow) { _ = p22.Flow{Target: x.Target}; var _ *p22.Cluster = x.Target }
func _(x p22.Flow) { _ = p22.Flow{SourceAlias: x.SourceAlias}; var _ string = x.SourceAlias }
func _(x p22.Flow) { _ = p22.Flow{TargetAlias: x.TargetAlias}; var _ string = x.TargetAlias }
func _(x p22.Flow) { _ = p22.Flow{Copies: x.Copies}; var _ p9.Filter = x.Copies }
func _(x p22.Flow) { _ = p22.Flow{Isolation: x.Isolation}; var _ p7.IsolationLevel = x.Isolation }
func _(x p22.Flow) {
	_ = p22.Flow{Stored: x.Stored}
	var _ func(p3.Context) (p22.Offsets, error) = x.Stored
}
func _(x *p22.Flow) { var _ func() bool = x.Held }
func _(x *p22.Flow) { var _ func() (*p22.Cluster, string, error) = x.OffsetSyncs }
func _(x *p22.Flow) { var _ func(key string, def string) (bool, error) = x.On }
func _(x *p22.Flow) { var _ func(topic string) (string, error) = x.TargetTopic }
func _(x *p22.Flow) { var _ func(ctx p3.Context, named ...string) ([]string, error) = x.Topics }
func _(x *p22.Flow) { var _ func() string = x.Transforms }

var (
	_ func(d p2.Duration) p22.Window                                                     = p22.For
	_ func(r *p7.Record) bool                                                            = p22.IsHeartbeat
	_ func(topic string) bool                                                            = p22.IsHeartbeats
	_ func(c p22.Connector, source *p22.Cluster, target *p22.Cluster) (*p22.Flow, error) = p22.New
	_ func(ctx p3.Context, name string, client *p7.Client) (*p22.Cluster, error)         = p22.NewCluster
	_ *p22.Offsets
	_ func(topics []string) bool = p22.OnlyHeartbeats
	_ *p22.Set
)

func _(x p22.Set)  { _ = p22.Set{Clusters: x.Clusters}; var _ []*p22.Cluster = x.Clusters }
func _(x p22.Set)  { _ = p22.Set{Flows: x.Flows}; var _ []*p22.Flow = x.Flows }
func _(x p22.Set)  { _ = p22.Set{Checkpoints: x.Checkpoints}; var _ []*p22.Flow = x.Checkpoints }
func _(x p22.Set)  { _ = p22.Set{Connectors: x.Connectors}; var _ []p22.Connector = x.Connectors }
func _(x p22.Set)  { _ = p22.Set{Copiers: x.Copiers}; var _ []p22.Copier = x.Copiers }
func _(x p22.Set)  { _ = p22.Set{Unread: x.Unread}; var _ []p22.Unread = x.Unread }
func _(x *p22.Set) { var _ func(c p22.Connector) = x.Add }
func _(x *p22.Set) { var _ func(ctx p3.Context, connect *p5.Client) error = x.AddConnect }
func _(x *p22.Set) { var _ func(properties map[string]string, version p5.Version) = x.AddDriver }
func _(x *p22.Set) { var _ func(config p5.Config, key string) (_ *p22.Cluster, _ error) = x.ClusterAt }
func _(x *p22.Set) { var _ func(name string) bool = x.Remove }

var _ *p22.Unread

func _(x p22.Unread) { _ = p22.Unread{Name: x.Name}; var _ string = x.Name }
func _(x p22.Unread) { _ = p22.Unread{Reason: x.Reason}; var _ string = x.Reason }

var (
	_ *p22.Window
	_ *p28.Demo
)

func _(x p28.Demo)  { _ = p28.Demo{East: x.East}; var _ *p22.Cluster = x.East }
func _(x p28.Demo)  { _ = p28.Demo{West: x.West}; var _ *p22.Cluster = x.West }
func _(x *p28.Demo) { var _ func() = x.Close }
func _(x *p28.Demo) { var _ func(ctx p3.Context, c *p22.Cluster, group string, next int64) = x.Commit }
func _(x *p28.Demo) { var _ func(from *p22.Cluster, to *p22.Cluster) p22.Connector = x.Mirror }
func _(x *p28.Demo) {
	var _ func(ctx p3.Context, on *p22.Cluster, connectors ...p22.Connector) *p5.Client = x.Worker
}

func _(x *p28.Demo) {
	var _ func(ctx p3.Context, c *p22.Cluster, at p2.Time, values ...string) = x.Write
}

var (
	_ func(ctx p3.Context) *p28.Demo                                                    = p28.NewDemo
	_ func(ctx p3.Context, s p22.Set) []p1.Finding                                      = p29.Check
	_ func(check string) string                                                         = p29.Remedy
	_ func(ctx p3.Context, flows []*p22.Flow, o p29.WatchOptions) ([]p1.Finding, error) = p29.Watch
	_ *p29.WatchOptions
)

func _(x p29.WatchOptions) { _ = p29.WatchOptions{Window: x.Window}; var _ p22.Window = x.Window }
func _(x p29.WatchOptions) {
	_ = p29.WatchOptions{ProducersStopped: x.ProducersStopped}
	var _ bool = x.ProducersStopped
}

var _ *p30.Checkpoint

func _(x p30.Checkpoint) { _ = p30.Checkpoint{Group: x.Group}; var _ string = x.Group }
func _(x p30.Checkpoint) {
	_ = p30.Checkpoint{Partition: x.Partition}
	var _ p1.TopicPartition = x.Partition
}

func _(x p30.Checkpoint) { _ = p30.Checkpoint{Upstream: x.Upstream}; var _ p1.NextOffset = x.Upstream }

func _(x p30.Checkpoint) {
	_ = p30.Checkpoint{Downstream: x.Downstream}
	var _ p1.NextOffset = x.Downstream
}
func _(x p30.Checkpoint) { _ = p30.Checkpoint{Metadata: x.Metadata}; var _ string = x.Metadata }

var _ *p30.Checkpoints

func _(x *p30.Checkpoints) { var _ func(key []byte, value []byte) error = x.Add }

var (
	_ func(key []byte, value []byte) (p30.Checkpoint, error) = p30.DecodeCheckpoint
	_ func(key []byte, value []byte) (p30.Heartbeat, error)  = p30.DecodeHeartbeat
	_ func(key []byte, value []byte) (p30.OffsetSync, error) = p30.DecodeOffsetSync
	_ error                                                  = p30.ErrMalformed
	_ error                                                  = p30.ErrTombstone
	_ error                                                  = p30.ErrVersion
	_ *p30.Heartbeat
)

func _(x p30.Heartbeat) { _ = p30.Heartbeat{SourceAlias: x.SourceAlias}; var _ string = x.SourceAlias }

func _(x p30.Heartbeat) { _ = p30.Heartbeat{TargetAlias: x.TargetAlias}; var _ string = x.TargetAlias }
func _(x p30.Heartbeat) { _ = p30.Heartbeat{Time: x.Time}; var _ p2.Time = x.Time }

var _ *p30.OffsetSync

func _(x p30.OffsetSync) {
	_ = p30.OffsetSync{Partition: x.Partition}
	var _ p1.TopicPartition = x.Partition
}

func _(x p30.OffsetSync) { _ = p30.OffsetSync{Upstream: x.Upstream}; var _ p1.NextOffset = x.Upstream }

func _(x p30.OffsetSync) {
	_ = p30.OffsetSync{Downstream: x.Downstream}
	var _ p1.NextOffset = x.Downstream
}

var (
	_ func(findings []p1.Finding, acceptances []p1.Acceptance) []p1.Finding = p1.Accept
	_ *p1.Acceptable
	_ *p1.Acceptance
)

func _(x p1.Acceptance) { _ = p1.Acceptance{Check: x.Check}; var _ string = x.Check }
func _(x p1.Acceptance) { _ = p1.Acceptance{Scope: x.Scope}; var _ string = x.Scope }
func _(x p1.Acceptance) { _ = p1.Acceptance{Reason: x.Reason}; var _ string = x.Reason }
func _(x p1.Acceptance) { _ = p1.Acceptance{By: x.By}; var _ string = x.By }

var _ *p1.AssignmentState

func _(x *p1.AssignmentState) { var _ func() bool = x.IsNone }
func _(x *p1.AssignmentState) { var _ func() ([]byte, error) = x.MarshalText }
func _(x *p1.AssignmentState) { var _ func() string = x.String }
func _(x *p1.AssignmentState) { var _ func(text []byte) error = x.UnmarshalText }

var (
	_ func(t p2.Time) p1.Time = p1.At
	_ *p1.Attestations
)

func _(x p1.Attestations) {
	_ = p1.Attestations{CopyOnly: x.CopyOnly}
	var _ *p1.Attestation[bool] = x.CopyOnly
}

func _(x p1.Attestations) {
	_ = p1.Attestations{FlinkStopped: x.FlinkStopped}
	var _ *p1.Attestation[p1.FlinkEnd] = x.FlinkStopped
}

func _(x p1.Attestations) {
	_ = p1.Attestations{AutoRestartOff: x.AutoRestartOff}
	var _ *p1.Attestation[bool] = x.AutoRestartOff
}

func _(x p1.Attestations) {
	_ = p1.Attestations{SinkGuarantee: x.SinkGuarantee}
	var _ *p1.Attestation[p1.SinkGuarantee] = x.SinkGuarantee
}

func _(x p1.Attestations) {
	_ = p1.Attestations{Isolation: x.Isolation}
	var _ *p1.Attestation[p1.Isolation] = x.Isolation
}

func _(x p1.Attestations) {
	_ = p1.Attestations{Checkpointing: x.Checkpointing}
	var _ *p1.Attestation[string] = x.Checkpointing
}

func _(x p1.Attestations) {
	_ = p1.Attestations{RollbackWindow: x.RollbackWindow}
	var _ *p1.Attestation[string] = x.RollbackWindow
}

func _(x p1.Attestations) {
	_ = p1.Attestations{MaxDuplicates: x.MaxDuplicates}
	var _ *p1.Attestation[int64] = x.MaxDuplicates
}

func _(x p1.Attestations) {
	_ = p1.Attestations{Confirm: x.Confirm}
	var _ p1.Confirmations = x.Confirm
}

func _(x p1.Attestations) {
	_ = p1.Attestations{PredecessorStopped: x.PredecessorStopped}
	var _ *p1.Attestation[bool] = x.PredecessorStopped
}
func _(x *p1.Attestations) { var _ func() []p1.Finding = x.Check }
func _(x *p1.Attestations) { var _ func(origin p1.Origin) []p1.Finding = x.CheckFor }
func _(x *p1.Attestations) { var _ func() []p1.Finding = x.CheckGroupPlan }
func _(x *p1.Attestations) { var _ func() error = x.CheckValues }

var (
	_ func(findings []p1.Finding) error = p1.Blocked
	_ *p1.BlockedError
)

func _(x p1.BlockedError) { _ = p1.BlockedError{Findings: x.Findings}; var _ []p1.Finding = x.Findings }

func _(x p1.BlockedError) {
	_ = p1.BlockedError{Remedies: x.Remedies}
	var _ map[string]string = x.Remedies
}
func _(x *p1.BlockedError) { var _ func() string = x.Error }
func _(x *p1.BlockedError) { var _ func() string = x.List }

var _ *p1.Body

func _(x p1.Body) { _ = p1.Body{Tool: x.Tool}; var _ p1.Tool = x.Tool }
func _(x p1.Body) { _ = p1.Body{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p1.Body) { _ = p1.Body{ExpiresAt: x.ExpiresAt}; var _ p1.Time = x.ExpiresAt }
func _(x p1.Body) { _ = p1.Body{Source: x.Source}; var _ p1.Cluster = x.Source }
func _(x p1.Body) { _ = p1.Body{Target: x.Target}; var _ p1.Cluster = x.Target }
func _(x p1.Body) { _ = p1.Body{Connector: x.Connector}; var _ p1.Connector = x.Connector }
func _(x p1.Body) { _ = p1.Body{Worker: x.Worker}; var _ p1.Worker = x.Worker }
func _(x p1.Body) { _ = p1.Body{Savepoint: x.Savepoint}; var _ *p1.Savepoint = x.Savepoint }
func _(x p1.Body) { _ = p1.Body{Group: x.Group}; var _ *p1.Group = x.Group }
func _(x p1.Body) { _ = p1.Body{Isolation: x.Isolation}; var _ p1.Isolation = x.Isolation }
func _(x p1.Body) { _ = p1.Body{Attestations: x.Attestations}; var _ p1.Attestations = x.Attestations }

func _(x p1.Body)  { _ = p1.Body{Acceptances: x.Acceptances}; var _ []p1.Acceptance = x.Acceptances }
func _(x p1.Body)  { _ = p1.Body{Findings: x.Findings}; var _ []p1.Finding = x.Findings }
func _(x p1.Body)  { _ = p1.Body{Earlier: x.Earlier}; var _ []p1.EarlierPlan = x.Earlier }
func _(x p1.Body)  { _ = p1.Body{Rows: x.Rows}; var _ []p1.Row = x.Rows }
func _(x p1.Body)  { _ = p1.Body{Predecessor: x.Predecessor}; var _ *p1.Predecessor = x.Predecessor }
func _(x *p1.Body) { var _ func() p1.Origin = x.Origin }

var _ *p1.CameTo

func _(x p1.CameTo) {
	_ = p1.CameTo{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p1.CameTo)  { _ = p1.CameTo{Offset: x.Offset}; var _ p1.SourceOffset = x.Offset }
func _(x p1.CameTo)  { _ = p1.CameTo{TargetEnd: x.TargetEnd}; var _ p1.NextOffset = x.TargetEnd }
func _(x *p1.CameTo) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p1.CameTo) { var _ func() string = x.String }
func _(x *p1.CameTo) { var _ func() error = x.Validate }

var (
	_ func(src []byte) ([]byte, error) = p1.Canonical
	_ *p1.Cluster
)

func _(x p1.Cluster) { _ = p1.Cluster{ID: x.ID}; var _ string = x.ID }

var (
	_ func(config map[string]string) (string, error) = p1.ConfigDigest
	_ *p1.Confirmations
)

func _(x p1.Confirmations) {
	_ = p1.Confirmations{FlinkVersions: x.FlinkVersions}
	var _ *p1.Attestation[string] = x.FlinkVersions
}

func _(x p1.Confirmations) {
	_ = p1.Confirmations{SinkEvidence: x.SinkEvidence}
	var _ *p1.Attestation[string] = x.SinkEvidence
}

func _(x p1.Confirmations) {
	_ = p1.Confirmations{ClustersAndTopics: x.ClustersAndTopics}
	var _ *p1.Attestation[string] = x.ClustersAndTopics
}

func _(x p1.Confirmations) {
	_ = p1.Confirmations{TargetNames: x.TargetNames}
	var _ *p1.Attestation[p1.TargetNames] = x.TargetNames
}

func _(x p1.Confirmations) {
	_ = p1.Confirmations{Image: x.Image}
	var _ *p1.Attestation[string] = x.Image
}

func _(x p1.Confirmations) {
	_ = p1.Confirmations{Kubernetes: x.Kubernetes}
	var _ *p1.Attestation[string] = x.Kubernetes
}

func _(x p1.Confirmations) {
	_ = p1.Confirmations{Limits: x.Limits}
	var _ *p1.Attestation[string] = x.Limits
}

var _ *p1.Connector

func _(x p1.Connector) { _ = p1.Connector{Name: x.Name}; var _ string = x.Name }
func _(x p1.Connector) { _ = p1.Connector{SourceAlias: x.SourceAlias}; var _ string = x.SourceAlias }
func _(x p1.Connector) { _ = p1.Connector{Config: x.Config}; var _ string = x.Config }
func _(x p1.Connector) {
	_ = p1.Connector{ActiveTopics: x.ActiveTopics}
	var _ []string = x.ActiveTopics
}

var _ *p1.Diff

func _(x p1.Diff)  { _ = p1.Diff{Rows: x.Rows}; var _ []p1.DiffRow = x.Rows }
func _(x *p1.Diff) { var _ func() bool = x.Equal }
func _(x *p1.Diff) { var _ func(s ...p1.Standing) []p1.DiffRow = x.Only }

var _ *p1.DiffRow

func _(x p1.DiffRow) {
	_ = p1.DiffRow{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p1.DiffRow)  { _ = p1.DiffRow{Standing: x.Standing}; var _ p1.Standing = x.Standing }
func _(x p1.DiffRow)  { _ = p1.DiffRow{Stored: x.Stored}; var _ p1.SourceOffset = x.Stored }
func _(x p1.DiffRow)  { _ = p1.DiffRow{Planned: x.Planned}; var _ p1.SourceOffset = x.Planned }
func _(x p1.DiffRow)  { _ = p1.DiffRow{Backup: x.Backup}; var _ p1.SourceOffset = x.Backup }
func _(x *p1.DiffRow) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p1.DiffRow) { var _ func() string = x.String }
func _(x *p1.DiffRow) { var _ func() error = x.Validate }

var (
	_ func(src []byte) (string, error)                                   = p1.Digest
	_ func(plans []p1.EarlierPlan) map[p1.TopicPartition]p1.SourceOffset = p1.EarlierOffsets
	_ *p1.EarlierPartition
)

func _(x p1.EarlierPartition) {
	_ = p1.EarlierPartition{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p1.EarlierPartition) {
	_ = p1.EarlierPartition{Offset: x.Offset}
	var _ p1.SourceOffset = x.Offset
}

func _(x p1.EarlierPartition) {
	_ = p1.EarlierPartition{TopicID: x.TopicID}
	var _ p1.TopicID = x.TopicID
}
func _(x *p1.EarlierPartition) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p1.EarlierPartition) { var _ func() string = x.String }
func _(x *p1.EarlierPartition) { var _ func() error = x.Validate }

var _ *p1.EarlierPlan

func _(x p1.EarlierPlan) { _ = p1.EarlierPlan{Digest: x.Digest}; var _ string = x.Digest }
func _(x p1.EarlierPlan) {
	_ = p1.EarlierPlan{Partitions: x.Partitions}
	var _ []p1.EarlierPartition = x.Partitions
}

func _(x *p1.EarlierPlan) {
	var _ func(stored map[p1.TopicPartition]p1.SourceOffset) p1.EarlierPlan = x.CameTo
}

func _(x *p1.EarlierPlan) {
	var _ func(stored map[p1.TopicPartition]p1.SourceOffset, now map[p1.TopicPartition]p1.Measured) p1.EarlierPlan = x.InLogs
}

var (
	_ func(plans []p1.EarlierPlan) map[string]p1.TopicID = p1.EarlierTopics
	_ error                                              = p1.ErrEdited
	_ error                                              = p1.ErrExpired
	_ error                                              = p1.ErrOffset
	_ error                                              = p1.ErrPlan
	_ error                                              = p1.ErrTopicName
	_ *p1.File
)

func _(x p1.File) { _ = p1.File{Name: x.Name}; var _ string = x.Name }
func _(x p1.File) { _ = p1.File{SHA256: x.SHA256}; var _ string = x.SHA256 }

var _ *p1.Finding

func _(x p1.Finding)  { _ = p1.Finding{Check: x.Check}; var _ string = x.Check }
func _(x p1.Finding)  { _ = p1.Finding{Severity: x.Severity}; var _ p1.Severity = x.Severity }
func _(x p1.Finding)  { _ = p1.Finding{Scope: x.Scope}; var _ string = x.Scope }
func _(x p1.Finding)  { _ = p1.Finding{Detail: x.Detail}; var _ string = x.Detail }
func _(x p1.Finding)  { _ = p1.Finding{Acceptable: x.Acceptable}; var _ p1.Acceptable = x.Acceptable }
func _(x p1.Finding)  { _ = p1.Finding{Unmade: x.Unmade}; var _ bool = x.Unmade }
func _(x p1.Finding)  { _ = p1.Finding{Accepted: x.Accepted}; var _ *p1.Acceptance = x.Accepted }
func _(x *p1.Finding) { var _ func(o p1.Finding) int = x.Compare }
func _(x *p1.Finding) { var _ func() string = x.String }

var (
	_ *p1.FlinkEnd
	_ *p1.Found
)

func _(x p1.Found) { _ = p1.Found{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x p1.Found) { _ = p1.Found{Unread: x.Unread}; var _ p1.Marker = x.Unread }
func _(x p1.Found) { _ = p1.Found{Stop: x.Stop}; var _ p1.NextOffset = x.Stop }
func _(x p1.Found) { _ = p1.Found{State: x.State}; var _ p1.AssignmentState = x.State }
func _(x p1.Found) { _ = p1.Found{Start: x.Start}; var _ p1.NextOffset = x.Start }

var _ *p1.Group

func _(x p1.Group) { _ = p1.Group{ID: x.ID}; var _ string = x.ID }

var _ *p1.Input

func _(x p1.Input) { _ = p1.Input{Origin: x.Origin}; var _ p1.Origin = x.Origin }
func _(x p1.Input) { _ = p1.Input{Positions: x.Positions}; var _ []p1.Position = x.Positions }
func _(x p1.Input) { _ = p1.Input{Measured: x.Measured}; var _ []p1.Measured = x.Measured }
func _(x p1.Input) { _ = p1.Input{Isolation: x.Isolation}; var _ p1.Isolation = x.Isolation }
func _(x p1.Input) { _ = p1.Input{Acceptances: x.Acceptances}; var _ []p1.Acceptance = x.Acceptances }

var (
	_ func(key string) bool = p1.IsSecretSetting
	_ *p1.Isolation
	_ *p1.Marker
)

func _(x *p1.Marker) { var _ func() bool = x.IsNone }
func _(x *p1.Marker) { var _ func() ([]byte, error) = x.MarshalText }
func _(x *p1.Marker) { var _ func() string = x.String }
func _(x *p1.Marker) { var _ func(text []byte) error = x.UnmarshalText }

var _ *p1.Measured

func _(x p1.Measured) {
	_ = p1.Measured{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p1.Measured)  { _ = p1.Measured{TopicID: x.TopicID}; var _ p1.TopicID = x.TopicID }
func _(x p1.Measured)  { _ = p1.Measured{Range: x.Range}; var _ p1.Range = x.Range }
func _(x p1.Measured)  { _ = p1.Measured{TargetTopic: x.TargetTopic}; var _ string = x.TargetTopic }
func _(x p1.Measured)  { _ = p1.Measured{TargetEnd: x.TargetEnd}; var _ p1.NextOffset = x.TargetEnd }
func _(x p1.Measured)  { _ = p1.Measured{Group: x.Group}; var _ p1.NextOffset = x.Group }
func _(x p1.Measured)  { _ = p1.Measured{Backup: x.Backup}; var _ p1.SourceOffset = x.Backup }
func _(x *p1.Measured) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p1.Measured) { var _ func() string = x.String }
func _(x *p1.Measured) { var _ func() error = x.Validate }

var (
	_ func(v int64) (p1.NextOffset, error) = p1.Next
	_ *p1.NextOffset
)

func _(x *p1.NextOffset) { var _ func(o p1.NextOffset) int = x.Compare }
func _(x *p1.NextOffset) { var _ func() bool = x.IsNone }
func _(x *p1.NextOffset) { var _ func() ([]byte, error) = x.MarshalJSON }
func _(x *p1.NextOffset) { var _ func() string = x.String }
func _(x *p1.NextOffset) { var _ func(o p1.NextOffset) (int64, bool) = x.Sub }
func _(x *p1.NextOffset) { var _ func(b []byte) error = x.UnmarshalJSON }
func _(x *p1.NextOffset) { var _ func() (int64, bool) = x.Value }
func _(x *p1.NextOffset) { var _ func() (p1.Write, error) = x.Write }

var (
	_ *p1.Origin
	_ func(s string) (p1.TopicPartition, error) = p1.ParseTopicPartition
	_ *p1.PlaceError
)

func _(x p1.PlaceError)  { _ = p1.PlaceError{Place: x.Place}; var _ string = x.Place }
func _(x p1.PlaceError)  { _ = p1.PlaceError{Problem: x.Problem}; var _ string = x.Problem }
func _(x *p1.PlaceError) { var _ func() string = x.Error }

var _ *p1.Plan

func _(x p1.Plan) { _ = p1.Plan{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x p1.Plan) { _ = p1.Plan{Kind: x.Kind}; var _ string = x.Kind }
func _(x p1.Plan) { _ = p1.Plan{Digest: x.Digest}; var _ string = x.Digest }
func _(x p1.Plan) { _ = p1.Plan{Body: x.Body}; var _ p1.Body = x.Body }
func _(x *p1.Plan) {
	var _ func(stored map[p1.TopicPartition]p1.SourceOffset) p1.EarlierPlan = x.AsEarlier
}
func _(x *p1.Plan) { var _ func() error = x.Check }
func _(x *p1.Plan) { var _ func(now p2.Time) error = x.CheckExpiry }
func _(x *p1.Plan) { var _ func(stored map[p1.TopicPartition]p1.SourceOffset) p1.Diff = x.Diff }
func _(x *p1.Plan) { var _ func() ([]byte, error) = x.Encode }
func _(x *p1.Plan) { var _ func(now p1.Return) ([]p1.Reverse, []p1.Finding) = x.Reverse }

var (
	_ func() []byte = p1.PlanSchema
	_ *p1.Position
)

func _(x p1.Position) {
	_ = p1.Position{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p1.Position)  { _ = p1.Position{Cluster: x.Cluster}; var _ string = x.Cluster }
func _(x p1.Position)  { _ = p1.Position{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x p1.Position)  { _ = p1.Position{Unread: x.Unread}; var _ p1.Marker = x.Unread }
func _(x p1.Position)  { _ = p1.Position{State: x.State}; var _ p1.AssignmentState = x.State }
func _(x p1.Position)  { _ = p1.Position{Stop: x.Stop}; var _ p1.NextOffset = x.Stop }
func _(x p1.Position)  { _ = p1.Position{Start: x.Start}; var _ p1.NextOffset = x.Start }
func _(x *p1.Position) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p1.Position) { var _ func() string = x.String }
func _(x *p1.Position) { var _ func() error = x.Validate }

var _ *p1.Predecessor

func _(x p1.Predecessor) { _ = p1.Predecessor{Kind: x.Kind}; var _ p1.PredecessorKind = x.Kind }
func _(x p1.Predecessor) { _ = p1.Predecessor{Name: x.Name}; var _ string = x.Name }
func _(x p1.Predecessor) { _ = p1.Predecessor{Location: x.Location}; var _ string = x.Location }
func _(x p1.Predecessor) {
	_ = p1.Predecessor{SourceAlias: x.SourceAlias}
	var _ string = x.SourceAlias
}
func _(x *p1.Predecessor) { var _ func() string = x.String }

var (
	_ *p1.PredecessorKind
	_ *p1.Range
)

func _(x p1.Range)  { _ = p1.Range{Start: x.Start}; var _ p1.NextOffset = x.Start }
func _(x p1.Range)  { _ = p1.Range{End: x.End}; var _ p1.NextOffset = x.End }
func _(x p1.Range)  { _ = p1.Range{Stable: x.Stable}; var _ p1.NextOffset = x.Stable }
func _(x *p1.Range) { var _ func() bool = x.Empty }

var (
	_ func(r p6.Reader) (*p1.Plan, error)              = p1.ReadPlan
	_ func(config map[string]string) map[string]string = p1.RedactConfig
	_ func(key string, value string) string            = p1.RedactSetting
	_ func(in p1.Input) ([]p1.Row, []p1.Finding)       = p1.Resolve
	_ *p1.Return
)

func _(x p1.Return) {
	_ = p1.Return{Stored: x.Stored}
	var _ map[p1.TopicPartition]p1.SourceOffset = x.Stored
}

func _(x p1.Return) {
	_ = p1.Return{Measured: x.Measured}
	var _ map[p1.TopicPartition]p1.Measured = x.Measured
}

func _(x p1.Return) { _ = p1.Return{Ends: x.Ends}; var _ map[p1.TopicPartition]p1.NextOffset = x.Ends }

func _(x p1.Return) {
	_ = p1.Return{CameTo: x.CameTo}
	var _ map[p1.TopicPartition]p1.CameTo = x.CameTo
}
func _(x p1.Return) { _ = p1.Return{Overtaken: x.Overtaken}; var _ bool = x.Overtaken }
func _(x p1.Return) { _ = p1.Return{ProofFailed: x.ProofFailed}; var _ bool = x.ProofFailed }
func _(x p1.Return) { _ = p1.Return{Unrecorded: x.Unrecorded}; var _ bool = x.Unrecorded }
func _(x p1.Return) { _ = p1.Return{Acceptances: x.Acceptances}; var _ []p1.Acceptance = x.Acceptances }

var _ *p1.Reverse

func _(x p1.Reverse) {
	_ = p1.Reverse{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p1.Reverse)  { _ = p1.Reverse{TopicID: x.TopicID}; var _ p1.TopicID = x.TopicID }
func _(x p1.Reverse)  { _ = p1.Reverse{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x p1.Reverse)  { _ = p1.Reverse{Stored: x.Stored}; var _ p1.SourceOffset = x.Stored }
func _(x p1.Reverse)  { _ = p1.Reverse{Added: x.Added}; var _ bool = x.Added }
func _(x p1.Reverse)  { _ = p1.Reverse{Copied: x.Copied}; var _ int64 = x.Copied }
func _(x p1.Reverse)  { _ = p1.Reverse{Lost: x.Lost}; var _ int64 = x.Lost }
func _(x *p1.Reverse) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p1.Reverse) { var _ func() string = x.String }
func _(x *p1.Reverse) { var _ func() error = x.Validate }

var _ *p1.Row

func _(x p1.Row) {
	_ = p1.Row{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p1.Row)  { _ = p1.Row{TopicID: x.TopicID}; var _ p1.TopicID = x.TopicID }
func _(x p1.Row)  { _ = p1.Row{Found: x.Found}; var _ *p1.Found = x.Found }
func _(x p1.Row)  { _ = p1.Row{Origin: x.Origin}; var _ p1.Origin = x.Origin }
func _(x p1.Row)  { _ = p1.Row{Rule: x.Rule}; var _ p1.Rule = x.Rule }
func _(x p1.Row)  { _ = p1.Row{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x p1.Row)  { _ = p1.Row{Write: x.Write}; var _ p1.Write = x.Write }
func _(x p1.Row)  { _ = p1.Row{LogStart: x.LogStart}; var _ p1.NextOffset = x.LogStart }
func _(x p1.Row)  { _ = p1.Row{LogEnd: x.LogEnd}; var _ p1.NextOffset = x.LogEnd }
func _(x p1.Row)  { _ = p1.Row{LastStable: x.LastStable}; var _ p1.NextOffset = x.LastStable }
func _(x p1.Row)  { _ = p1.Row{TargetTopic: x.TargetTopic}; var _ string = x.TargetTopic }
func _(x p1.Row)  { _ = p1.Row{TargetEnd: x.TargetEnd}; var _ p1.NextOffset = x.TargetEnd }
func _(x p1.Row)  { _ = p1.Row{Group: x.Group}; var _ p1.NextOffset = x.Group }
func _(x p1.Row)  { _ = p1.Row{Backup: x.Backup}; var _ p1.SourceOffset = x.Backup }
func _(x p1.Row)  { _ = p1.Row{Lost: x.Lost}; var _ int64 = x.Lost }
func _(x *p1.Row) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p1.Row) { var _ func() p1.Range = x.Range }
func _(x *p1.Row) { var _ func(now p1.Measured) []p1.Finding = x.Recheck }
func _(x *p1.Row) { var _ func() string = x.String }
func _(x *p1.Row) { var _ func() error = x.Validate }

var (
	_ *p1.Rule
	_ *p1.Savepoint
)

func _(x p1.Savepoint) { _ = p1.Savepoint{Location: x.Location}; var _ string = x.Location }
func _(x p1.Savepoint) {
	_ = p1.Savepoint{MetadataVersion: x.MetadataVersion}
	var _ int = x.MetadataVersion
}

func _(x p1.Savepoint) { _ = p1.Savepoint{CheckpointID: x.CheckpointID}; var _ int64 = x.CheckpointID }
func _(x p1.Savepoint) { _ = p1.Savepoint{OperatorID: x.OperatorID}; var _ string = x.OperatorID }
func _(x p1.Savepoint) { _ = p1.Savepoint{UID: x.UID}; var _ string = x.UID }
func _(x p1.Savepoint) { _ = p1.Savepoint{Files: x.Files}; var _ []p1.File = x.Files }

var (
	_ func(body p1.Body) (*p1.Plan, error) = p1.Seal
	_ *p1.Severity
	_ *p1.SinkGuarantee
)

func _(x *p1.SinkGuarantee) { var _ func() bool = x.Valid }

var (
	_ func(v int64) (p1.SourceOffset, error) = p1.Source
	_ *p1.SourceOffset
)

func _(x *p1.SourceOffset) { var _ func(o p1.SourceOffset) int = x.Compare }
func _(x *p1.SourceOffset) { var _ func() bool = x.IsNone }
func _(x *p1.SourceOffset) { var _ func() ([]byte, error) = x.MarshalJSON }
func _(x *p1.SourceOffset) { var _ func() p1.NextOffset = x.Next }
func _(x *p1.SourceOffset) { var _ func() p1.Write = x.Restore }
func _(x *p1.SourceOffset) { var _ func() string = x.String }
func _(x *p1.SourceOffset) { var _ func(b []byte) error = x.UnmarshalJSON }
func _(x *p1.SourceOffset) { var _ func() (int64, bool) = x.Value }

var (
	_ *p1.Standing
	_ *p1.Standstill
)

func _(x p1.Standstill) { _ = p1.Standstill{Topics: x.Topics}; var _ map[string]p1.TopicID = x.Topics }

func _(x p1.Standstill) {
	_ = p1.Standstill{Stored: x.Stored}
	var _ map[p1.TopicPartition]p1.SourceOffset = x.Stored
}

func _(x *p1.Standstill) {
	var _ func(otherLog string, expired string, now map[p1.TopicPartition]p1.Measured) []p1.Finding = x.Recheck
}

var (
	_ *p1.TargetNames
	_ *p1.Time
)

func _(x p1.Time)  { _ = p1.Time{Time: x.Time}; var _ p2.Time = x.Time }
func _(x *p1.Time) { var _ func(d p2.Duration) p2.Time = x.Add }
func _(x *p1.Time) { var _ func(years int, months int, days int) p2.Time = x.AddDate }
func _(x *p1.Time) { var _ func(u p2.Time) bool = x.After }
func _(x *p1.Time) { var _ func(b []byte) ([]byte, error) = x.AppendBinary }
func _(x *p1.Time) { var _ func(b []byte, layout string) []byte = x.AppendFormat }
func _(x *p1.Time) { var _ func(b []byte) ([]byte, error) = x.AppendText }
func _(x *p1.Time) { var _ func(u p2.Time) bool = x.Before }
func _(x *p1.Time) { var _ func() (hour int, min int, sec int) = x.Clock }
func _(x *p1.Time) { var _ func(u p2.Time) int = x.Compare }
func _(x *p1.Time) { var _ func() (year int, month p2.Month, day int) = x.Date }
func _(x *p1.Time) { var _ func() int = x.Day }
func _(x *p1.Time) { var _ func(u p2.Time) bool = x.Equal }
func _(x *p1.Time) { var _ func(layout string) string = x.Format }
func _(x *p1.Time) { var _ func() string = x.GoString }
func _(x *p1.Time) { var _ func(data []byte) error = x.GobDecode }
func _(x *p1.Time) { var _ func() ([]byte, error) = x.GobEncode }
func _(x *p1.Time) { var _ func() int = x.Hour }
func _(x *p1.Time) { var _ func() (year int, week int) = x.ISOWeek }
func _(x *p1.Time) { var _ func(loc *p2.Location) p2.Time = x.In }
func _(x *p1.Time) { var _ func() bool = x.IsDST }
func _(x *p1.Time) { var _ func() bool = x.IsZero }
func _(x *p1.Time) { var _ func() p2.Time = x.Local }
func _(x *p1.Time) { var _ func() *p2.Location = x.Location }
func _(x *p1.Time) { var _ func() ([]byte, error) = x.MarshalBinary }
func _(x *p1.Time) { var _ func() ([]byte, error) = x.MarshalJSON }
func _(x *p1.Time) { var _ func() ([]byte, error) = x.MarshalText }
func _(x *p1.Time) { var _ func() int = x.Minute }
func _(x *p1.Time) { var _ func() p2.Month = x.Month }
func _(x *p1.Time) { var _ func() int = x.Nanosecond }
func _(x *p1.Time) { var _ func(d p2.Duration) p2.Time = x.Round }
func _(x *p1.Time) { var _ func() int = x.Second }
func _(x *p1.Time) { var _ func() string = x.String }
func _(x *p1.Time) { var _ func(u p2.Time) p2.Duration = x.Sub }
func _(x *p1.Time) { var _ func(d p2.Duration) p2.Time = x.Truncate }
func _(x *p1.Time) { var _ func() p2.Time = x.UTC }
func _(x *p1.Time) { var _ func() int64 = x.Unix }
func _(x *p1.Time) { var _ func() int64 = x.UnixMicro }
func _(x *p1.Time) { var _ func() int64 = x.UnixMilli }
func _(x *p1.Time) { var _ func() int64 = x.UnixNano }
func _(x *p1.Time) { var _ func(data []byte) error = x.UnmarshalBinary }
func _(x *p1.Time) { var _ func(b []byte) error = x.UnmarshalJSON }
func _(x *p1.Time) { var _ func(data []byte) error = x.UnmarshalText }
func _(x *p1.Time) { var _ func() p2.Weekday = x.Weekday }
func _(x *p1.Time) { var _ func() int = x.Year }
func _(x *p1.Time) { var _ func() int = x.YearDay }
func _(x *p1.Time) { var _ func() (name string, offset int) = x.Zone }
func _(x *p1.Time) { var _ func() (start p2.Time, end p2.Time) = x.ZoneBounds }

var _ *p1.Tool

func _(x p1.Tool) { _ = p1.Tool{Name: x.Name}; var _ string = x.Name }
func _(x p1.Tool) { _ = p1.Tool{Version: x.Version}; var _ string = x.Version }

var _ *p1.TopicID

func _(x *p1.TopicID) { var _ func() ([]byte, error) = x.MarshalText }
func _(x *p1.TopicID) { var _ func() string = x.String }
func _(x *p1.TopicID) { var _ func(b []byte) error = x.UnmarshalText }

var _ *p1.TopicPartition

func _(x p1.TopicPartition)  { _ = p1.TopicPartition{Topic: x.Topic}; var _ string = x.Topic }
func _(x p1.TopicPartition)  { _ = p1.TopicPartition{Partition: x.Partition}; var _ int32 = x.Partition }
func _(x *p1.TopicPartition) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p1.TopicPartition) { var _ func() string = x.String }
func _(x *p1.TopicPartition) { var _ func() error = x.Validate }

var (
	_ func(name string) error = p1.ValidateTopic
	_ *p1.Worker
)

func _(x p1.Worker) { _ = p1.Worker{Version: x.Version}; var _ string = x.Version }
func _(x p1.Worker) { _ = p1.Worker{Commit: x.Commit}; var _ string = x.Commit }
func _(x p1.Worker) { _ = p1.Worker{ClusterID: x.ClusterID}; var _ string = x.ClusterID }
func _(x p1.Worker) { _ = p1.Worker{PluginVersion: x.PluginVersion}; var _ string = x.PluginVersion }

func _(x p1.Worker) {
	_ = p1.Worker{ProducerClusterID: x.ProducerClusterID}
	var _ string = x.ProducerClusterID
}

var _ *p1.Write

func _(x *p1.Write) { var _ func() bool = x.IsClear }
func _(x *p1.Write) { var _ func() bool = x.IsZero }
func _(x *p1.Write) { var _ func() ([]byte, error) = x.MarshalJSON }
func _(x *p1.Write) { var _ func() p1.SourceOffset = x.Result }
func _(x *p1.Write) { var _ func() string = x.String }
func _(x *p1.Write) { var _ func(b []byte) error = x.UnmarshalJSON }

var (
	_ func(path string, group string) p12.Reader = p12.CSV
	_ *p12.Connect
)

func _(x interface {
	AwaitStableOffsets(ctx p3.Context, name string, quiet p2.Duration, within p2.Duration) ([]p5.Offset, error)
	Connector(ctx p3.Context, name string) (p5.ConnectorInfo, error)
	Offsets(ctx p3.Context, name string) ([]p5.Offset, error)
	Status(ctx p3.Context, name string) (p5.Status, error)
},
) p12.Connect {
	return x
}

func _(x p12.Connect) {
	var _ func(ctx p3.Context, name string, quiet p2.Duration, within p2.Duration) ([]p5.Offset, error) = x.AwaitStableOffsets
}

func _(x p12.Connect) {
	var _ func(ctx p3.Context, name string) (p5.ConnectorInfo, error) = x.Connector
}
func _(x p12.Connect) { var _ func(ctx p3.Context, name string) ([]p5.Offset, error) = x.Offsets }
func _(x p12.Connect) { var _ func(ctx p3.Context, name string) (p5.Status, error) = x.Status }

var (
	_ func(of p1.Predecessor, at []p1.Position) ([]p5.Offset, error)     = p12.ConnectOffsets
	_ func(workers p12.Connect, name string, location string) p12.Reader = p12.Connector
	_ func(target *p7.Client, flow p12.Flow) p12.Reader                  = p12.Driver
	_ func(at []p1.Position) ([]byte, error)                             = p12.EncodeCSV
	_ error                                                              = p12.ErrNoPosition
	_ *p12.Flow
)

func _(x p12.Flow) { _ = p12.Flow{Source: x.Source}; var _ string = x.Source }
func _(x p12.Flow) { _ = p12.Flow{Target: x.Target}; var _ string = x.Target }
func _(x p12.Flow) { _ = p12.Flow{OffsetsTopic: x.OffsetsTopic}; var _ string = x.OffsetsTopic }
func _(x p12.Flow) { _ = p12.Flow{Group: x.Group}; var _ string = x.Group }
func _(x p12.Flow) { _ = p12.Flow{Config: x.Config}; var _ p5.Config = x.Config }

var (
	_ func(name string, next map[p1.TopicPartition]p1.NextOffset) p12.Reader = p12.Given
	_ func(source p8.GroupAdmin, group string) p12.Reader                    = p12.Group
	_ func(text []byte, group string) ([]p1.Position, error)                 = p12.ParseCSV
	_ *p12.Reader
	_ *p12.Reading
)

func _(x p12.Reading)  { _ = p12.Reading{Of: x.Of}; var _ p1.Predecessor = x.Of }
func _(x p12.Reading)  { _ = p12.Reading{Positions: x.Positions}; var _ []p1.Position = x.Positions }
func _(x p12.Reading)  { _ = p12.Reading{Running: x.Running}; var _ p1.Fact[bool] = x.Running }
func _(x p12.Reading)  { _ = p12.Reading{State: x.State}; var _ string = x.State }
func _(x p12.Reading)  { _ = p12.Reading{Config: x.Config}; var _ p5.Config = x.Config }
func _(x *p12.Reading) { var _ func(topics []string) []p1.Position = x.In }

var (
	_ func(workers p12.Connect, name string, location string) p12.Reader = p12.Replicator
	_ *p9.Admin
)

func _(x interface {
	DescribeACLs(ctx p3.Context, b *p4.ACLBuilder) (p4.DescribeACLsResults, error)
	DescribeAllLogDirs(ctx p3.Context, of p4.TopicsSet) (p4.DescribedAllLogDirs, error)
	DescribeBrokerConfigs(ctx p3.Context, brokers ...int32) (p4.ResourceConfigs, error)
	DescribeConsumerGroups(ctx p3.Context, groups ...string) (p4.DescribedConsumerGroups, error)
	DescribeGroups(ctx p3.Context, groups ...string) (p4.DescribedGroups, error)
	DescribeProducers(ctx p3.Context, partitions p4.TopicsSet) (p4.DescribedProducersTopics, error)
	DescribeTopicConfigs(ctx p3.Context, topics ...string) (p4.ResourceConfigs, error)
	DescribeTransactions(ctx p3.Context, ids ...string) (p4.DescribedTransactions, error)
	FetchOffsets(ctx p3.Context, group string) (p4.OffsetResponses, error)
	ListCommittedOffsets(ctx p3.Context, topics ...string) (p4.ListedOffsets, error)
	ListEndOffsets(ctx p3.Context, topics ...string) (p4.ListedOffsets, error)
	ListGroups(ctx p3.Context, filterStates ...string) (p4.ListedGroups, error)
	ListLocalLogStartOffsets(ctx p3.Context, topics ...string) (p4.ListedOffsets, error)
	ListStartOffsets(ctx p3.Context, topics ...string) (p4.ListedOffsets, error)
	ListTransactions(ctx p3.Context, producerIDs []int64, states []string) (p4.ListedTransactions, error)
	Metadata(ctx p3.Context, topics ...string) (p4.Metadata, error)
},
) p9.Admin {
	return x
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, b *p4.ACLBuilder) (p4.DescribeACLsResults, error) = x.DescribeACLs
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, of p4.TopicsSet) (p4.DescribedAllLogDirs, error) = x.DescribeAllLogDirs
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, brokers ...int32) (p4.ResourceConfigs, error) = x.DescribeBrokerConfigs
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, groups ...string) (p4.DescribedConsumerGroups, error) = x.DescribeConsumerGroups
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, groups ...string) (p4.DescribedGroups, error) = x.DescribeGroups
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, partitions p4.TopicsSet) (p4.DescribedProducersTopics, error) = x.DescribeProducers
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, topics ...string) (p4.ResourceConfigs, error) = x.DescribeTopicConfigs
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, ids ...string) (p4.DescribedTransactions, error) = x.DescribeTransactions
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, group string) (p4.OffsetResponses, error) = x.FetchOffsets
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, topics ...string) (p4.ListedOffsets, error) = x.ListCommittedOffsets
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, topics ...string) (p4.ListedOffsets, error) = x.ListEndOffsets
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, filterStates ...string) (p4.ListedGroups, error) = x.ListGroups
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, topics ...string) (p4.ListedOffsets, error) = x.ListLocalLogStartOffsets
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, topics ...string) (p4.ListedOffsets, error) = x.ListStartOffsets
}

func _(x p9.Admin) {
	var _ func(ctx p3.Context, producerIDs []int64, states []string) (p4.ListedTransactions, error) = x.ListTransactions
}

func _(x p9.Admin) { var _ func(ctx p3.Context, topics ...string) (p4.Metadata, error) = x.Metadata }

var (
	_ func(findings []p1.Finding) error = p9.Blocked
	_ *p9.Brokers
)

func _(x p9.Brokers) { _ = p9.Brokers{Servers: x.Servers}; var _ string = x.Servers }
func _(x p9.Brokers) { _ = p9.Brokers{CommandConfig: x.CommandConfig}; var _ string = x.CommandConfig }

var _ *p9.Case

func _(x p9.Case) { _ = p9.Case{Facts: x.Facts}; var _ p9.Facts = x.Facts }
func _(x p9.Case) { _ = p9.Case{Question: x.Question}; var _ p9.Question = x.Question }
func _(x p9.Case) { _ = p9.Case{Rows: x.Rows}; var _ []p1.Row = x.Rows }

var _ *p9.Check

func _(x p9.Check) { _ = p9.Check{ID: x.ID}; var _ string = x.ID }
func _(x p9.Check) { _ = p9.Check{Title: x.Title}; var _ string = x.Title }
func _(x p9.Check) { _ = p9.Check{Severity: x.Severity}; var _ p1.Severity = x.Severity }
func _(x p9.Check) { _ = p9.Check{Acceptable: x.Acceptable}; var _ p1.Acceptable = x.Acceptable }
func _(x p9.Check) { _ = p9.Check{Looks: x.Looks}; var _ string = x.Looks }
func _(x p9.Check) { _ = p9.Check{Why: x.Why}; var _ string = x.Why }
func _(x p9.Check) { _ = p9.Check{Remedy: x.Remedy}; var _ string = x.Remedy }
func _(x p9.Check) { _ = p9.Check{Judge: x.Judge}; var _ func(*p9.Case, *p9.Reporter) = x.Judge }

var (
	_ func() []p9.Check = p9.Checks
	_ *p9.Cluster
)

func _(x p9.Cluster) { _ = p9.Cluster{ClusterID: x.ClusterID}; var _ string = x.ClusterID }
func _(x p9.Cluster) { _ = p9.Cluster{Brokers: x.Brokers}; var _ []int32 = x.Brokers }
func _(x p9.Cluster) { _ = p9.Cluster{Topics: x.Topics}; var _ map[string]p9.Topic = x.Topics }

var (
	_ func(ctx p3.Context, opts ...p7.Opt) (string, error)           = p9.ClusterID
	_ func(config p5.Config) (class string, is bool)                 = p9.Companion
	_ func(config p5.Config, key string, def string) (bool, error)   = p9.ConfigFlag
	_ func(config p5.Config, key string, def string) (string, error) = p9.ConfigValue
	_ *p9.Connect
)

func _(x interface {
	ActiveTopics(ctx p3.Context, name string) ([]string, error)
	AwaitStableOffsets(ctx p3.Context, name string, quiet p2.Duration, within p2.Duration) ([]p5.Offset, error)
	Connector(ctx p3.Context, name string) (p5.ConnectorInfo, error)
	Info(ctx p3.Context) (p5.WorkerInfo, error)
	PluginConfig(ctx p3.Context, class string) ([]p5.ConfigKey, error)
	Plugins(ctx p3.Context) ([]p5.PluginInfo, error)
	Probe(ctx p3.Context) (p5.ProbeReport, error)
	ProbeForwarding(ctx p3.Context) (p5.ProbeReport, error)
	Status(ctx p3.Context, name string) (p5.Status, error)
},
) p9.Connect {
	return x
}
func _(x p9.Connect) { var _ func(ctx p3.Context, name string) ([]string, error) = x.ActiveTopics }
func _(x p9.Connect) {
	var _ func(ctx p3.Context, name string, quiet p2.Duration, within p2.Duration) ([]p5.Offset, error) = x.AwaitStableOffsets
}

func _(x p9.Connect) { var _ func(ctx p3.Context, name string) (p5.ConnectorInfo, error) = x.Connector }
func _(x p9.Connect) { var _ func(ctx p3.Context) (p5.WorkerInfo, error) = x.Info }
func _(x p9.Connect) {
	var _ func(ctx p3.Context, class string) ([]p5.ConfigKey, error) = x.PluginConfig
}
func _(x p9.Connect) { var _ func(ctx p3.Context) ([]p5.PluginInfo, error) = x.Plugins }
func _(x p9.Connect) { var _ func(ctx p3.Context) (p5.ProbeReport, error) = x.Probe }
func _(x p9.Connect) { var _ func(ctx p3.Context) (p5.ProbeReport, error) = x.ProbeForwarding }
func _(x p9.Connect) { var _ func(ctx p3.Context, name string) (p5.Status, error) = x.Status }

var _ *p9.ConnectGroup

func _(x p9.ConnectGroup) { _ = p9.ConnectGroup{ID: x.ID}; var _ string = x.ID }
func _(x p9.ConnectGroup) { _ = p9.ConnectGroup{State: x.State}; var _ string = x.State }
func _(x p9.ConnectGroup) {
	_ = p9.ConnectGroup{Members: x.Members}
	var _ []p9.ConnectMember = x.Members
}
func _(x *p9.ConnectGroup) { var _ func() map[string]string = x.MemberIDs }

var _ *p9.ConnectLooks

func _(x p9.ConnectLooks) { _ = p9.ConnectLooks{First: x.First}; var _ p9.ConnectGroup = x.First }
func _(x p9.ConnectLooks) { _ = p9.ConnectLooks{Later: x.Later}; var _ p9.ConnectGroup = x.Later }
func _(x p9.ConnectLooks) { _ = p9.ConnectLooks{Over: x.Over}; var _ p2.Duration = x.Over }

var _ *p9.ConnectMember

func _(x p9.ConnectMember) { _ = p9.ConnectMember{ID: x.ID}; var _ string = x.ID }
func _(x p9.ConnectMember) { _ = p9.ConnectMember{URL: x.URL}; var _ string = x.URL }
func _(x p9.ConnectMember) { _ = p9.ConnectMember{LeaderURL: x.LeaderURL}; var _ string = x.LeaderURL }

func _(x p9.ConnectMember) { _ = p9.ConnectMember{Assigned: x.Assigned}; var _ []string = x.Assigned }
func _(x p9.ConnectMember) { _ = p9.ConnectMember{Delay: x.Delay}; var _ p2.Duration = x.Delay }

var _ *p9.ConnectTopics

func _(x p9.ConnectTopics)  { _ = p9.ConnectTopics{Config: x.Config}; var _ string = x.Config }
func _(x p9.ConnectTopics)  { _ = p9.ConnectTopics{Offset: x.Offset}; var _ string = x.Offset }
func _(x p9.ConnectTopics)  { _ = p9.ConnectTopics{Status: x.Status}; var _ string = x.Status }
func _(x *p9.ConnectTopics) { var _ func() error = x.Check }
func _(x *p9.ConnectTopics) {
	var _ func(ctx p3.Context, admin p9.Admin) (p9.ConnectTopicsLook, error) = x.Look
}

var _ *p9.ConnectTopicsLook

func _(x p9.ConnectTopicsLook) {
	_ = p9.ConnectTopicsLook{Topics: x.Topics}
	var _ []p9.InternalTopic = x.Topics
}

func _(x p9.ConnectTopicsLook) {
	_ = p9.ConnectTopicsLook{Findings: x.Findings}
	var _ []p1.Finding = x.Findings
}
func _(x *p9.ConnectTopicsLook) { var _ func() []p9.InternalTopic = x.Missing }

var _ *p9.ConnectorLook

func _(x p9.ConnectorLook) { _ = p9.ConnectorLook{Over: x.Over}; var _ p2.Duration = x.Over }
func _(x p9.ConnectorLook) {
	_ = p9.ConnectorLook{Connector: x.Connector}
	var _ p1.Fact[p5.ConnectorInfo] = x.Connector
}

func _(x p9.ConnectorLook) {
	_ = p9.ConnectorLook{Status: x.Status}
	var _ p1.Fact[p5.Status] = x.Status
}

var (
	_ func(config p5.Config, name string) (string, error)                                     = p9.ConsumerValue
	_ func(properties map[string]string, flow string, v p5.Version) (p9.ConvertedFlow, error) = p9.ConvertFlow
	_ *p9.ConvertedFlow
)

func _(x p9.ConvertedFlow) {
	_ = p9.ConvertedFlow{Copying: x.Copying}
	var _ p9.GeneratedConfig = x.Copying
}

func _(x p9.ConvertedFlow) {
	_ = p9.ConvertedFlow{Checkpoints: x.Checkpoints}
	var _ p9.GeneratedConfig = x.Checkpoints
}

func _(x p9.ConvertedFlow) {
	_ = p9.ConvertedFlow{Heartbeats: x.Heartbeats}
	var _ p9.GeneratedConfig = x.Heartbeats
}

var _ *p9.Copying

func _(x p9.Copying) { _ = p9.Copying{Isolation: x.Isolation}; var _ p1.Isolation = x.Isolation }
func _(x p9.Copying) { _ = p9.Copying{SyncsTopic: x.SyncsTopic}; var _ string = x.SyncsTopic }
func _(x p9.Copying) { _ = p9.Copying{SyncsOnTarget: x.SyncsOnTarget}; var _ bool = x.SyncsOnTarget }

func _(x p9.Copying) {
	_ = p9.Copying{CheckpointsTopic: x.CheckpointsTopic}
	var _ string = x.CheckpointsTopic
}

var (
	_ func(config p5.Config) (p9.Copying, error) = p9.CopyingOf
	_ *p9.Deadline
)

func _(x p9.Deadline) { _ = p9.Deadline{At: x.At}; var _ p1.Time = x.At }
func _(x p9.Deadline) { _ = p9.Deadline{Why: x.Why}; var _ string = x.Why }
func _(x p9.Deadline) { _ = p9.Deadline{Scope: x.Scope}; var _ string = x.Scope }
func _(x p9.Deadline) { _ = p9.Deadline{Estimated: x.Estimated}; var _ bool = x.Estimated }
func _(x p9.Deadline) { _ = p9.Deadline{Unknown: x.Unknown}; var _ string = x.Unknown }

var _ *p9.Delivery

func _(x p9.Delivery) { _ = p9.Delivery{Outcome: x.Outcome}; var _ p9.DeliveryOutcome = x.Outcome }
func _(x p9.Delivery) { _ = p9.Delivery{Reason: x.Reason}; var _ string = x.Reason }
func _(x p9.Delivery) { _ = p9.Delivery{Looked: x.Looked}; var _ int64 = x.Looked }
func _(x p9.Delivery) { _ = p9.Delivery{Missing: x.Missing}; var _ int64 = x.Missing }
func _(x p9.Delivery) { _ = p9.Delivery{Ahead: x.Ahead}; var _ int64 = x.Ahead }
func _(x p9.Delivery) { _ = p9.Delivery{Beyond: x.Beyond}; var _ int64 = x.Beyond }
func _(x p9.Delivery) { _ = p9.Delivery{BeyondAtLeast: x.BeyondAtLeast}; var _ bool = x.BeyondAtLeast }
func _(x p9.Delivery) { _ = p9.Delivery{BeyondBytes: x.BeyondBytes}; var _ int64 = x.BeyondBytes }
func _(x p9.Delivery) { _ = p9.Delivery{NotCarried: x.NotCarried}; var _ []string = x.NotCarried }
func _(x p9.Delivery) { _ = p9.Delivery{Changed: x.Changed}; var _ int64 = x.Changed }
func _(x p9.Delivery) { _ = p9.Delivery{Keyed: x.Keyed}; var _ int64 = x.Keyed }
func _(x p9.Delivery) { _ = p9.Delivery{Moved: x.Moved}; var _ []string = x.Moved }
func _(x p9.Delivery) { _ = p9.Delivery{ReadRecords: x.ReadRecords}; var _ int64 = x.ReadRecords }
func _(x p9.Delivery) { _ = p9.Delivery{ReadBytes: x.ReadBytes}; var _ int64 = x.ReadBytes }

var _ *p9.DeliveryBounds

func _(x p9.DeliveryBounds) { _ = p9.DeliveryBounds{Samples: x.Samples}; var _ int = x.Samples }
func _(x p9.DeliveryBounds) { _ = p9.DeliveryBounds{Records: x.Records}; var _ int64 = x.Records }
func _(x p9.DeliveryBounds) { _ = p9.DeliveryBounds{Bytes: x.Bytes}; var _ int64 = x.Bytes }
func _(x p9.DeliveryBounds) { _ = p9.DeliveryBounds{Within: x.Within}; var _ p2.Duration = x.Within }

var (
	_ *p9.DeliveryOutcome
	_ *p9.DeliveryReader
)

func _(x interface {
	Deliveries(ctx p3.Context, req p9.DeliveryRequest) (map[p1.TopicPartition]p9.Delivery, error)
},
) p9.DeliveryReader {
	return x
}

func _(x p9.DeliveryReader) {
	var _ func(ctx p3.Context, req p9.DeliveryRequest) (map[p1.TopicPartition]p9.Delivery, error) = x.Deliveries
}

var _ *p9.DeliveryRequest

func _(x p9.DeliveryRequest) {
	_ = p9.DeliveryRequest{Positions: x.Positions}
	var _ []p1.Position = x.Positions
}

func _(x p9.DeliveryRequest) {
	_ = p9.DeliveryRequest{Ranges: x.Ranges}
	var _ map[p1.TopicPartition]p1.Range = x.Ranges
}

func _(x p9.DeliveryRequest) {
	_ = p9.DeliveryRequest{From: x.From}
	var _ map[p1.TopicPartition]p1.NextOffset = x.From
}

func _(x p9.DeliveryRequest) {
	_ = p9.DeliveryRequest{TargetTopic: x.TargetTopic}
	var _ func(topic string) string = x.TargetTopic
}

func _(x p9.DeliveryRequest) {
	_ = p9.DeliveryRequest{Isolation: x.Isolation}
	var _ p1.Isolation = x.Isolation
}

func _(x p9.DeliveryRequest) {
	_ = p9.DeliveryRequest{MayBeCompacted: x.MayBeCompacted}
	var _ func(targetTopic string) bool = x.MayBeCompacted
}

func _(x p9.DeliveryRequest) {
	_ = p9.DeliveryRequest{SourceMayBeCompacted: x.SourceMayBeCompacted}
	var _ func(topic string) bool = x.SourceMayBeCompacted
}

func _(x p9.DeliveryRequest) {
	_ = p9.DeliveryRequest{Sample: x.Sample}
	var _ func(p9.DeliverySample) = x.Sample
}

var _ *p9.DeliverySample

func _(x p9.DeliverySample) {
	_ = p9.DeliverySample{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p9.DeliverySample)  { _ = p9.DeliverySample{Offset: x.Offset}; var _ p1.NextOffset = x.Offset }
func _(x p9.DeliverySample)  { _ = p9.DeliverySample{Before: x.Before}; var _ bool = x.Before }
func _(x p9.DeliverySample)  { _ = p9.DeliverySample{Target: x.Target}; var _ p9.SampleState = x.Target }
func _(x p9.DeliverySample)  { _ = p9.DeliverySample{Key: x.Key}; var _ []byte = x.Key }
func _(x p9.DeliverySample)  { _ = p9.DeliverySample{Value: x.Value}; var _ []byte = x.Value }
func _(x p9.DeliverySample)  { _ = p9.DeliverySample{KeySize: x.KeySize}; var _ int = x.KeySize }
func _(x p9.DeliverySample)  { _ = p9.DeliverySample{ValueSize: x.ValueSize}; var _ int = x.ValueSize }
func _(x *p9.DeliverySample) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p9.DeliverySample) { var _ func() string = x.String }
func _(x *p9.DeliverySample) { var _ func() error = x.Validate }

var _ *p9.DriverFlow

func _(x p9.DriverFlow) { _ = p9.DriverFlow{Source: x.Source}; var _ string = x.Source }
func _(x p9.DriverFlow) { _ = p9.DriverFlow{Target: x.Target}; var _ string = x.Target }
func _(x p9.DriverFlow) { _ = p9.DriverFlow{Enabled: x.Enabled}; var _ bool = x.Enabled }
func _(x p9.DriverFlow) { _ = p9.DriverFlow{Copying: x.Copying}; var _ p5.Config = x.Copying }
func _(x p9.DriverFlow) {
	_ = p9.DriverFlow{Checkpoints: x.Checkpoints}
	var _ p5.Config = x.Checkpoints
}

func _(x p9.DriverFlow) { _ = p9.DriverFlow{Heartbeats: x.Heartbeats}; var _ p5.Config = x.Heartbeats }

var (
	_ func(properties map[string]string, flow string) (p12.Flow, error) = p9.DriverPredecessor
	_ error                                                             = p9.ErrNoSetting
	_ error                                                             = p9.ErrPolicy
	_ error                                                             = p9.ErrTemplate
	_ func(id string) (p9.Check, bool)                                  = p9.Explain
	_ *p9.Facts
)

func _(x p9.Facts) { _ = p9.Facts{At: x.At}; var _ p2.Time = x.At }
func _(x p9.Facts) { _ = p9.Facts{Name: x.Name}; var _ string = x.Name }
func _(x p9.Facts) { _ = p9.Facts{Topics: x.Topics}; var _ []string = x.Topics }
func _(x p9.Facts) { _ = p9.Facts{Source: x.Source}; var _ p1.Fact[p9.Cluster] = x.Source }
func _(x p9.Facts) { _ = p9.Facts{Target: x.Target}; var _ p1.Fact[p9.Cluster] = x.Target }
func _(x p9.Facts) { _ = p9.Facts{Ranges: x.Ranges}; var _ map[p1.TopicPartition]p1.Range = x.Ranges }

func _(x p9.Facts) {
	_ = p9.Facts{Earlier: x.Earlier}
	var _ p1.Fact[map[p1.TopicPartition]p1.Measured] = x.Earlier
}

func _(x p9.Facts) {
	_ = p9.Facts{TargetTails: x.TargetTails}
	var _ map[p1.TopicPartition]p9.Tail = x.TargetTails
}
func _(x p9.Facts) { _ = p9.Facts{Open: x.Open}; var _ p1.Fact[[]p9.OpenTransaction] = x.Open }
func _(x p9.Facts) {
	_ = p9.Facts{TargetOpen: x.TargetOpen}
	var _ p1.Fact[[]p9.OpenTransaction] = x.TargetOpen
}
func _(x p9.Facts) { _ = p9.Facts{GroupID: x.GroupID}; var _ string = x.GroupID }
func _(x p9.Facts) {
	_ = p9.Facts{Group: x.Group}
	var _ p1.Fact[map[p1.TopicPartition]p1.NextOffset] = x.Group
}
func _(x p9.Facts) { _ = p9.Facts{GroupFacts: x.GroupFacts}; var _ p9.GroupFacts = x.GroupFacts }
func _(x p9.Facts) { _ = p9.Facts{FlinkJob: x.FlinkJob}; var _ p10.Job = x.FlinkJob }
func _(x p9.Facts) { _ = p9.Facts{Flink: x.Flink}; var _ p1.Fact[p10.Evidence] = x.Flink }
func _(x p9.Facts) {
	_ = p9.Facts{Predecessor: x.Predecessor}
	var _ p1.Fact[p12.Reading] = x.Predecessor
}
func _(x p9.Facts) { _ = p9.Facts{Worker: x.Worker}; var _ p1.Fact[p5.WorkerInfo] = x.Worker }
func _(x p9.Facts) { _ = p9.Facts{Plugins: x.Plugins}; var _ p1.Fact[[]p5.PluginInfo] = x.Plugins }
func _(x p9.Facts) {
	_ = p9.Facts{Connector: x.Connector}
	var _ p1.Fact[p5.ConnectorInfo] = x.Connector
}
func _(x p9.Facts) { _ = p9.Facts{Status: x.Status}; var _ p1.Fact[p5.Status] = x.Status }
func _(x p9.Facts) { _ = p9.Facts{Active: x.Active}; var _ p1.Fact[[]string] = x.Active }
func _(x p9.Facts) { _ = p9.Facts{Stored: x.Stored}; var _ p1.Fact[[]p5.Offset] = x.Stored }
func _(x p9.Facts) {
	_ = p9.Facts{ProducerReached: x.ProducerReached}
	var _ p1.Fact[string] = x.ProducerReached
}

func _(x p9.Facts) {
	_ = p9.Facts{SourceReached: x.SourceReached}
	var _ p1.Fact[string] = x.SourceReached
}

func _(x p9.Facts) {
	_ = p9.Facts{Surroundings: x.Surroundings}
	var _ *p9.Surroundings = x.Surroundings
}
func _(x *p9.Facts) { var _ func(plan *p1.Plan) []p1.Finding = x.AgainstPlan }
func _(x *p9.Facts) { var _ func(plan *p1.Plan) []p1.Finding = x.AgainstWave }
func _(x *p9.Facts) { var _ func(findings []p1.Finding, target func(topic string) string) = x.Explain }

func _(x *p9.Facts) {
	var _ func(target func(topic string) string) (map[p1.TopicPartition]p1.Measured, error) = x.Measured
}
func _(x *p9.Facts) { var _ func() (p5.Version, error) = x.MirrorVersion }
func _(x *p9.Facts) { var _ func(config p5.Config) ([]string, error) = x.NewlyCopied }
func _(x *p9.Facts) { var _ func() []p1.Finding = x.OpenOnTarget }
func _(x *p9.Facts) { var _ func(given p5.Config) []p1.Finding = x.OtherConfig }
func _(x *p9.Facts) { var _ func() (string, error) = x.PluginVersion }
func _(x *p9.Facts) { var _ func() []p1.Finding = x.WorkerVersion }

var (
	_ *p9.Filter
	_ func(ctx p3.Context, admin p9.Admin, addresses ...string) (p9.ConnectGroup, error) = p9.FindConnectGroup
	_ *p9.Flink
)

func _(x interface {
	Evidence(ctx p3.Context, job p10.Job) (p10.Evidence, error)
},
) p9.Flink {
	return x
}
func _(x p9.Flink) { var _ func(ctx p3.Context, job p10.Job) (p10.Evidence, error) = x.Evidence }

var _ *p9.FlowTopics

func _(x p9.FlowTopics) {
	_ = p9.FlowTopics{SyncsOnSource: x.SyncsOnSource}
	var _ string = x.SyncsOnSource
}

func _(x p9.FlowTopics) {
	_ = p9.FlowTopics{SyncsOnTarget: x.SyncsOnTarget}
	var _ string = x.SyncsOnTarget
}

func _(x p9.FlowTopics) { _ = p9.FlowTopics{Checkpoints: x.Checkpoints}; var _ string = x.Checkpoints }

var (
	_ func(config p5.Config) (p9.FlowTopics, error) = p9.FlowTopicsOf
	_ *p9.Forecast
)

func _(x p9.Forecast) { _ = p9.Forecast{Records: x.Records}; var _ int64 = x.Records }
func _(x p9.Forecast) { _ = p9.Forecast{Bytes: x.Bytes}; var _ int64 = x.Bytes }
func _(x p9.Forecast) { _ = p9.Forecast{AtLeast: x.AtLeast}; var _ bool = x.AtLeast }
func _(x p9.Forecast) { _ = p9.Forecast{AtMost: x.AtMost}; var _ int64 = x.AtMost }
func _(x p9.Forecast) {
	_ = p9.Forecast{Partitions: x.Partitions}
	var _ []p9.PartitionForecast = x.Partitions
}
func _(x *p9.Forecast) { var _ func() string = x.String }

var (
	_ func(t p9.Template) (p9.GeneratedConfig, error) = p9.GenerateConfig
	_ *p9.GeneratedConfig
)

func _(x p9.GeneratedConfig) { _ = p9.GeneratedConfig{Config: x.Config}; var _ p5.Config = x.Config }

func _(x p9.GeneratedConfig) {
	_ = p9.GeneratedConfig{Reasons: x.Reasons}
	var _ map[string]string = x.Reasons
}

func _(x p9.GeneratedConfig) { _ = p9.GeneratedConfig{Left: x.Left}; var _ map[string]string = x.Left }

var _ *p9.GroupFacts

func _(x p9.GroupFacts) {
	_ = p9.GroupFacts{GroupDescribed: x.GroupDescribed}
	var _ p1.Fact[p8.GroupDescription] = x.GroupDescribed
}

func _(x p9.GroupFacts) {
	_ = p9.GroupFacts{GroupMovement: x.GroupMovement}
	var _ p8.Movement = x.GroupMovement
}

var (
	_ func(config p5.Config, mm2 p5.Version) (p9.Filter, error) = p9.GroupFilter
	_ *p9.GroupLook
)

func _(x p9.GroupLook) { _ = p9.GroupLook{Window: x.Window}; var _ p2.Duration = x.Window }
func _(x p9.GroupLook) { _ = p9.GroupLook{Options: x.Options}; var _ []p7.Opt = x.Options }
func _(x p9.GroupLook) { _ = p9.GroupLook{Positions: x.Positions}; var _ []p1.Position = x.Positions }

func _(x p9.GroupLook) { _ = p9.GroupLook{Isolation: x.Isolation}; var _ p1.Isolation = x.Isolation }

func _(x p9.GroupLook) {
	_ = p9.GroupLook{Sleep: x.Sleep}
	var _ func(p3.Context, p2.Duration) error = x.Sleep
}

var _ *p9.InternalTopic

func _(x p9.InternalTopic) { _ = p9.InternalTopic{Key: x.Key}; var _ string = x.Key }
func _(x p9.InternalTopic) { _ = p9.InternalTopic{Topic: x.Topic}; var _ p9.Topic = x.Topic }
func _(x p9.InternalTopic) {
	_ = p9.InternalTopic{Settings: x.Settings}
	var _ p9.Settings = x.Settings
}
func _(x p9.InternalTopic)  { _ = p9.InternalTopic{Brokers: x.Brokers}; var _ int = x.Brokers }
func _(x *p9.InternalTopic) { var _ func() bool = x.Missing }

var (
	_ func(name string) bool                                                                                                        = p9.IsFlowTopic
	_ func(f p1.Finding) bool                                                                                                       = p9.JobRuns
	_ func(f p9.Facts, q p9.Question, own ...p9.Check) p9.Report                                                                    = p9.Judge
	_ func(ctx p3.Context, brokers p27.Requestor, rights []p9.ToolRight) (lacking []p9.ToolRight, unseen []p9.ToolRight, err error) = p9.LackingToolRights
	_ *p9.Latest
)

func _(x p9.Latest)  { _ = p9.Latest{At: x.At}; var _ *p1.Time = x.At }
func _(x p9.Latest)  { _ = p9.Latest{Scope: x.Scope}; var _ string = x.Scope }
func _(x p9.Latest)  { _ = p9.Latest{Why: x.Why}; var _ string = x.Why }
func _(x p9.Latest)  { _ = p9.Latest{Estimated: x.Estimated}; var _ bool = x.Estimated }
func _(x p9.Latest)  { _ = p9.Latest{Unknown: x.Unknown}; var _ string = x.Unknown }
func _(x *p9.Latest) { var _ func() p1.Fact[p9.Deadline] = x.Fact }
func _(x *p9.Latest) { var _ func() string = x.String }

var (
	_ func(f p1.Fact[p9.Deadline]) p9.Latest                                           = p9.LatestOf
	_ func(config p5.Config, o p9.LintOptions) []p1.Finding                            = p9.Lint
	_ func(properties map[string]string, v p5.Version) ([]p9.DriverFlow, []p1.Finding) = p9.LintDriver
	_ *p9.LintOptions
)

func _(x p9.LintOptions) { _ = p9.LintOptions{Version: x.Version}; var _ p5.Version = x.Version }
func _(x p9.LintOptions) { _ = p9.LintOptions{Keys: x.Keys}; var _ []p5.ConfigKey = x.Keys }
func _(x p9.LintOptions) { _ = p9.LintOptions{Topics: x.Topics}; var _ []string = x.Topics }

var _ *p9.Moved

func _(x p9.Moved) { _ = p9.Moved{From: x.From}; var _ p1.NextOffset = x.From }
func _(x p9.Moved) { _ = p9.Moved{To: x.To}; var _ p1.NextOffset = x.To }

var _ *p9.Movement

func _(x p9.Movement) { _ = p9.Movement{Over: x.Over}; var _ p2.Duration = x.Over }
func _(x p9.Movement) {
	_ = p9.Movement{Source: x.Source}
	var _ map[p1.TopicPartition]p9.Moved = x.Source
}

func _(x p9.Movement) {
	_ = p9.Movement{Target: x.Target}
	var _ map[p1.TopicPartition]p9.Moved = x.Target
}
func _(x p9.Movement) { _ = p9.Movement{Added: x.Added}; var _ []p1.TopicPartition = x.Added }
func _(x p9.Movement) { _ = p9.Movement{Writers: x.Writers}; var _ p1.Fact[[]p9.Writer] = x.Writers }

var _ *p9.Names

func _(x p9.Names)  { _ = p9.Names{Source: x.Source}; var _ p9.Brokers = x.Source }
func _(x p9.Names)  { _ = p9.Names{Target: x.Target}; var _ p9.Brokers = x.Target }
func _(x p9.Names)  { _ = p9.Names{Worker: x.Worker}; var _ string = x.Worker }
func _(x p9.Names)  { _ = p9.Names{Connector: x.Connector}; var _ string = x.Connector }
func _(x p9.Names)  { _ = p9.Names{Alias: x.Alias}; var _ string = x.Alias }
func _(x p9.Names)  { _ = p9.Names{Group: x.Group}; var _ string = x.Group }
func _(x p9.Names)  { _ = p9.Names{Job: x.Job}; var _ string = x.Job }
func _(x p9.Names)  { _ = p9.Names{Migration: x.Migration}; var _ string = x.Migration }
func _(x p9.Names)  { _ = p9.Names{Topics: x.Topics}; var _ map[string]string = x.Topics }
func _(x *p9.Names) { var _ func(text string) string = x.Fill }

var (
	_ *p9.Naming
	_ *p9.OffsetSyncs
)

func _(x p9.OffsetSyncs) { _ = p9.OffsetSyncs{Topic: x.Topic}; var _ string = x.Topic }
func _(x p9.OffsetSyncs) { _ = p9.OffsetSyncs{OnTarget: x.OnTarget}; var _ bool = x.OnTarget }

var (
	_ func(config p5.Config, mm2 p5.Version) (p9.OffsetSyncs, error) = p9.OffsetSyncsOf
	_ func(committed p2.Time, minutes int64) p2.Time                 = p9.OffsetsKeptUntil
	_ *p9.OpenTransaction
)

func _(x p9.OpenTransaction) {
	_ = p9.OpenTransaction{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p9.OpenTransaction) {
	_ = p9.OpenTransaction{ProducerID: x.ProducerID}
	var _ int64 = x.ProducerID
}
func _(x p9.OpenTransaction) { _ = p9.OpenTransaction{Epoch: x.Epoch}; var _ int16 = x.Epoch }
func _(x p9.OpenTransaction) {
	_ = p9.OpenTransaction{CoordinatorEpoch: x.CoordinatorEpoch}
	var _ int32 = x.CoordinatorEpoch
}

func _(x p9.OpenTransaction) { _ = p9.OpenTransaction{Start: x.Start}; var _ p1.NextOffset = x.Start }

func _(x p9.OpenTransaction) {
	_ = p9.OpenTransaction{LastTimestamp: x.LastTimestamp}
	var _ p2.Time = x.LastTimestamp
}
func _(x *p9.OpenTransaction) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p9.OpenTransaction) { var _ func() string = x.String }
func _(x *p9.OpenTransaction) { var _ func() error = x.Validate }

var _ *p9.OtherAct

func _(x p9.OtherAct) { _ = p9.OtherAct{Act: x.Act}; var _ string = x.Act }
func _(x p9.OtherAct) { _ = p9.OtherAct{By: x.By}; var _ string = x.By }
func _(x p9.OtherAct) { _ = p9.OtherAct{At: x.At}; var _ p2.Time = x.At }
func _(x p9.OtherAct) { _ = p9.OtherAct{Meanwhile: x.Meanwhile}; var _ bool = x.Meanwhile }

var _ *p9.OtherConnector

func _(x p9.OtherConnector) { _ = p9.OtherConnector{Name: x.Name}; var _ string = x.Name }
func _(x p9.OtherConnector) { _ = p9.OtherConnector{Type: x.Type}; var _ string = x.Type }
func _(x p9.OtherConnector) { _ = p9.OtherConnector{Config: x.Config}; var _ p5.Config = x.Config }
func _(x p9.OtherConnector) { _ = p9.OtherConnector{Status: x.Status}; var _ p5.Status = x.Status }
func _(x p9.OtherConnector) {
	_ = p9.OtherConnector{Active: x.Active}
	var _ p1.Fact[[]string] = x.Active
}

func _(x p9.OtherConnector) {
	_ = p9.OtherConnector{Writes: x.Writes}
	var _ p1.Fact[string] = x.Writes
}

func _(x p9.OtherConnector) { _ = p9.OtherConnector{Reads: x.Reads}; var _ p1.Fact[string] = x.Reads }

var _ *p9.PartitionForecast

func _(x p9.PartitionForecast) {
	_ = p9.PartitionForecast{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p9.PartitionForecast) { _ = p9.PartitionForecast{Records: x.Records}; var _ int64 = x.Records }
func _(x p9.PartitionForecast) { _ = p9.PartitionForecast{Bytes: x.Bytes}; var _ int64 = x.Bytes }
func _(x p9.PartitionForecast) { _ = p9.PartitionForecast{AtLeast: x.AtLeast}; var _ bool = x.AtLeast }

func _(x p9.PartitionForecast)  { _ = p9.PartitionForecast{AtMost: x.AtMost}; var _ int64 = x.AtMost }
func _(x p9.PartitionForecast)  { _ = p9.PartitionForecast{Why: x.Why}; var _ string = x.Why }
func _(x *p9.PartitionForecast) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p9.PartitionForecast) { var _ func() string = x.String }
func _(x *p9.PartitionForecast) { var _ func() error = x.Validate }

var _ *p9.Principals

func _(x p9.Principals)  { _ = p9.Principals{Source: x.Source}; var _ string = x.Source }
func _(x p9.Principals)  { _ = p9.Principals{Target: x.Target}; var _ string = x.Target }
func _(x *p9.Principals) { var _ func() error = x.Check }

var _ *p9.Probe

func _(x p9.Probe) { _ = p9.Probe{Source: x.Source}; var _ p9.Admin = x.Source }
func _(x p9.Probe) { _ = p9.Probe{Target: x.Target}; var _ p9.Admin = x.Target }
func _(x p9.Probe) { _ = p9.Probe{Connect: x.Connect}; var _ p9.Connect = x.Connect }
func _(x p9.Probe) { _ = p9.Probe{SourceOptions: x.SourceOptions}; var _ []p7.Opt = x.SourceOptions }
func _(x p9.Probe) { _ = p9.Probe{Connector: x.Connector}; var _ string = x.Connector }
func _(x p9.Probe) { _ = p9.Probe{Config: x.Config}; var _ p5.Config = x.Config }
func _(x p9.Probe) { _ = p9.Probe{Topics: x.Topics}; var _ []string = x.Topics }
func _(x p9.Probe) { _ = p9.Probe{Earlier: x.Earlier}; var _ []string = x.Earlier }
func _(x p9.Probe) { _ = p9.Probe{Group: x.Group}; var _ string = x.Group }
func _(x p9.Probe) { _ = p9.Probe{GroupLook: x.GroupLook}; var _ p9.GroupLook = x.GroupLook }
func _(x p9.Probe) { _ = p9.Probe{Flink: x.Flink}; var _ p9.Flink = x.Flink }
func _(x p9.Probe) { _ = p9.Probe{FlinkJob: x.FlinkJob}; var _ p10.Job = x.FlinkJob }
func _(x p9.Probe) { _ = p9.Probe{Predecessor: x.Predecessor}; var _ p12.Reader = x.Predecessor }
func _(x p9.Probe) {
	_ = p9.Probe{ResolveProducer: x.ResolveProducer}
	var _ p9.Resolver = x.ResolveProducer
}

func _(x p9.Probe) { _ = p9.Probe{ResolveSource: x.ResolveSource}; var _ p9.Resolver = x.ResolveSource }
func _(x p9.Probe) { _ = p9.Probe{Calm: x.Calm}; var _ p2.Duration = x.Calm }
func _(x p9.Probe) { _ = p9.Probe{Principals: x.Principals}; var _ p9.Principals = x.Principals }
func _(x p9.Probe) {
	_ = p9.Probe{ConnectTopics: x.ConnectTopics}
	var _ p9.ConnectTopics = x.ConnectTopics
}
func _(x p9.Probe) { _ = p9.Probe{Sinks: x.Sinks}; var _ []p8.Sink = x.Sinks }
func _(x p9.Probe) { _ = p9.Probe{Window: x.Window}; var _ p2.Duration = x.Window }
func _(x p9.Probe) { _ = p9.Probe{Spans: x.Spans}; var _ []p2.Duration = x.Spans }
func _(x p9.Probe) { _ = p9.Probe{Delivery: x.Delivery}; var _ p9.DeliveryReader = x.Delivery }
func _(x p9.Probe) { _ = p9.Probe{Sample: x.Sample}; var _ func(p9.DeliverySample) = x.Sample }
func _(x p9.Probe) { _ = p9.Probe{Positions: x.Positions}; var _ []p1.Position = x.Positions }
func _(x p9.Probe) { _ = p9.Probe{Isolation: x.Isolation}; var _ p1.Isolation = x.Isolation }
func _(x p9.Probe) { _ = p9.Probe{Now: x.Now}; var _ func() p2.Time = x.Now }
func _(x p9.Probe) { _ = p9.Probe{Sleep: x.Sleep}; var _ func(p3.Context, p2.Duration) error = x.Sleep }

func _(x *p9.Probe) {
	var _ func(ctx p3.Context, f p9.Facts, q p9.Question) (start p1.Fact[p9.Deadline], rollback p1.Fact[p9.Deadline]) = x.Deadlines
}
func _(x *p9.Probe) { var _ func(ctx p3.Context) p9.Facts = x.Observe }
func _(x *p9.Probe) { var _ func(ctx p3.Context) []p1.Finding = x.Rebalancing }
func _(x *p9.Probe) { var _ func(ctx p3.Context) []p1.Finding = x.SinksCommitted }
func _(x *p9.Probe) { var _ func(ctx p3.Context) p9.Facts = x.Survey }

var _ *p9.Question

func _(x p9.Question) { _ = p9.Question{Origin: x.Origin}; var _ p1.Origin = x.Origin }
func _(x p9.Question) {
	_ = p9.Question{Predecessor: x.Predecessor}
	var _ p1.Predecessor = x.Predecessor
}

func _(x p9.Question) {
	_ = p9.Question{PredecessorRan: x.PredecessorRan}
	var _ bool = x.PredecessorRan
}
func _(x p9.Question) { _ = p9.Question{Positions: x.Positions}; var _ []p1.Position = x.Positions }
func _(x p9.Question) { _ = p9.Question{Warnings: x.Warnings}; var _ []p8.Warning = x.Warnings }
func _(x p9.Question) { _ = p9.Question{Kind: x.Kind}; var _ p8.SnapshotKind = x.Kind }
func _(x p9.Question) { _ = p9.Question{KindReason: x.KindReason}; var _ string = x.KindReason }
func _(x p9.Question) {
	_ = p9.Question{MetadataVersion: x.MetadataVersion}
	var _ int = x.MetadataVersion
}
func _(x p9.Question) { _ = p9.Question{Location: x.Location}; var _ string = x.Location }
func _(x p9.Question) { _ = p9.Question{CheckpointID: x.CheckpointID}; var _ int64 = x.CheckpointID }
func _(x p9.Question) { _ = p9.Question{Operators: x.Operators}; var _ []p8.Operator = x.Operators }
func _(x p9.Question) { _ = p9.Question{Sinks: x.Sinks}; var _ []p8.Sink = x.Sinks }
func _(x p9.Question) { _ = p9.Question{Config: x.Config}; var _ p5.Config = x.Config }
func _(x p9.Question) {
	_ = p9.Question{Attestations: x.Attestations}
	var _ p1.Attestations = x.Attestations
}

func _(x p9.Question) {
	_ = p9.Question{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}
func _(x p9.Question) { _ = p9.Question{OtherActs: x.OtherActs}; var _ []p9.OtherAct = x.OtherActs }
func _(x p9.Question) { _ = p9.Question{Earlier: x.Earlier}; var _ []p1.EarlierPlan = x.Earlier }
func _(x p9.Question) {
	_ = p9.Question{EarlierFindings: x.EarlierFindings}
	var _ []p1.Finding = x.EarlierFindings
}

var (
	_ func(key string, opts ...p7.Opt) p9.Resolver                        = p9.ReachedBy
	_ func(ctx p3.Context, admin p9.Admin) (map[int32]p9.Settings, error) = p9.ReadBrokerSettings
	_ func(findings []p1.Finding) map[string]string                       = p9.Remedies
	_ func(findings []p1.Finding, n p9.Names) []p9.Remedy                 = p9.RemediesFor
	_ *p9.Remedy
)

func _(x p9.Remedy) { _ = p9.Remedy{Check: x.Check}; var _ string = x.Check }
func _(x p9.Remedy) { _ = p9.Remedy{Scopes: x.Scopes}; var _ []string = x.Scopes }
func _(x p9.Remedy) { _ = p9.Remedy{Text: x.Text}; var _ string = x.Text }
func _(x p9.Remedy) { _ = p9.Remedy{Commands: x.Commands}; var _ []string = x.Commands }

var (
	_ func(f p1.Finding, n p9.Names) string = p9.RemedyFor
	_ *p9.Report
)

func _(x p9.Report) { _ = p9.Report{Rows: x.Rows}; var _ []p1.Row = x.Rows }
func _(x p9.Report) { _ = p9.Report{Findings: x.Findings}; var _ []p1.Finding = x.Findings }
func _(x p9.Report) { _ = p9.Report{Results: x.Results}; var _ []p9.Result = x.Results }
func _(x p9.Report) {
	_ = p9.Report{LatestStart: x.LatestStart}
	var _ p1.Fact[p9.Deadline] = x.LatestStart
}

func _(x p9.Report) {
	_ = p9.Report{LatestRollback: x.LatestRollback}
	var _ p1.Fact[p9.Deadline] = x.LatestRollback
}
func _(x p9.Report)  { _ = p9.Report{Group: x.Group}; var _ *p1.Group = x.Group }
func _(x p9.Report)  { _ = p9.Report{Topics: x.Topics}; var _ map[string]string = x.Topics }
func _(x p9.Report)  { _ = p9.Report{Forecast: x.Forecast}; var _ *p9.Forecast = x.Forecast }
func _(x *p9.Report) { var _ func() error = x.Err }

var _ *p9.Reporter

func _(x *p9.Reporter) { var _ func(scope string, format string, args ...any) = x.Block }
func _(x *p9.Reporter) { var _ func(scope string, format string, args ...any) = x.Info }
func _(x *p9.Reporter) { var _ func() = x.NotAsked }
func _(x *p9.Reporter) { var _ func(scope string, format string, args ...any) = x.Saw }
func _(x *p9.Reporter) { var _ func(scope string, why error) = x.Unknown }
func _(x *p9.Reporter) { var _ func(scope string, why error) = x.Unmade }
func _(x *p9.Reporter) { var _ func(scope string, format string, args ...any) = x.Warn }

var (
	_ *p9.Resolver
	_ *p9.Result
)

func _(x p9.Result) { _ = p9.Result{Check: x.Check}; var _ string = x.Check }
func _(x p9.Result) { _ = p9.Result{State: x.State}; var _ p9.ResultState = x.State }
func _(x p9.Result) { _ = p9.Result{Severity: x.Severity}; var _ p1.Severity = x.Severity }
func _(x p9.Result) { _ = p9.Result{Saw: x.Saw}; var _ []string = x.Saw }
func _(x p9.Result) { _ = p9.Result{Findings: x.Findings}; var _ int = x.Findings }

var (
	_ *p9.ResultState
	_ *p9.SampleState
	_ *p9.Settings
)

func _(x *p9.Settings) { var _ func(key string) (int64, error) = x.Int }

var _ *p9.SinkTransactions

func _(x p9.SinkTransactions) {
	_ = p9.SinkTransactions{Prepared: x.Prepared}
	var _ map[string]p4.DescribedTransaction = x.Prepared
}

func _(x p9.SinkTransactions) {
	_ = p9.SinkTransactions{Open: x.Open}
	var _ []p4.ListedTransaction = x.Open
}

var (
	_ func(brokers map[int32]p9.Settings, key string) (int64, error) = p9.SmallestSetting
	_ *p9.Surroundings
)

func _(x p9.Surroundings) {
	_ = p9.Surroundings{SourceConfigs: x.SourceConfigs}
	var _ p1.Fact[map[string]p9.Settings] = x.SourceConfigs
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{TargetConfigs: x.TargetConfigs}
	var _ p1.Fact[map[string]p9.Settings] = x.TargetConfigs
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{SourceBrokers: x.SourceBrokers}
	var _ p1.Fact[map[int32]p9.Settings] = x.SourceBrokers
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{TargetBrokers: x.TargetBrokers}
	var _ p1.Fact[map[int32]p9.Settings] = x.TargetBrokers
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{SourceACLs: x.SourceACLs}
	var _ p1.Fact[[]p4.DescribedACL] = x.SourceACLs
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{TargetACLs: x.TargetACLs}
	var _ p1.Fact[[]p4.DescribedACL] = x.TargetACLs
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{Principals: x.Principals}
	var _ p9.Principals = x.Principals
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{Workers: x.Workers}
	var _ p1.Fact[p5.ProbeReport] = x.Workers
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{ConnectGroup: x.ConnectGroup}
	var _ p1.Fact[p9.ConnectLooks] = x.ConnectGroup
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{InternalTopics: x.InternalTopics}
	var _ p1.Fact[map[string]p9.InternalTopic] = x.InternalTopics
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{ConnectorLater: x.ConnectorLater}
	var _ p1.Fact[p9.ConnectorLook] = x.ConnectorLater
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{Connectors: x.Connectors}
	var _ p1.Fact[[]p9.OtherConnector] = x.Connectors
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{SinkTransactions: x.SinkTransactions}
	var _ p1.Fact[p9.SinkTransactions] = x.SinkTransactions
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{KnownKeys: x.KnownKeys}
	var _ p1.Fact[[]p5.ConfigKey] = x.KnownKeys
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{SourceOwners: x.SourceOwners}
	var _ p1.Fact[p9.TransactionOwners] = x.SourceOwners
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{TargetOwners: x.TargetOwners}
	var _ p1.Fact[p9.TransactionOwners] = x.TargetOwners
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{Movement: x.Movement}
	var _ p1.Fact[p9.Movement] = x.Movement
}

func _(x p9.Surroundings) {
	_ = p9.Surroundings{Delivery: x.Delivery}
	var _ p1.Fact[map[p1.TopicPartition]p9.Delivery] = x.Delivery
}

var _ *p9.Tail

func _(x p9.Tail) { _ = p9.Tail{End: x.End}; var _ p1.NextOffset = x.End }
func _(x p9.Tail) { _ = p9.Tail{Stable: x.Stable}; var _ p1.NextOffset = x.Stable }

var (
	_ func(config p5.Config, topic string) (string, error) = p9.TargetTopic
	_ *p9.Template
)

func _(x p9.Template) { _ = p9.Template{Version: x.Version}; var _ p5.Version = x.Version }
func _(x p9.Template) { _ = p9.Template{SourceAlias: x.SourceAlias}; var _ string = x.SourceAlias }
func _(x p9.Template) { _ = p9.Template{TargetAlias: x.TargetAlias}; var _ string = x.TargetAlias }
func _(x p9.Template) {
	_ = p9.Template{SourceBootstrap: x.SourceBootstrap}
	var _ []string = x.SourceBootstrap
}

func _(x p9.Template) {
	_ = p9.Template{TargetBootstrap: x.TargetBootstrap}
	var _ []string = x.TargetBootstrap
}
func _(x p9.Template) { _ = p9.Template{Topics: x.Topics}; var _ []string = x.Topics }
func _(x p9.Template) { _ = p9.Template{Naming: x.Naming}; var _ p9.Naming = x.Naming }
func _(x p9.Template) { _ = p9.Template{Isolation: x.Isolation}; var _ p1.Isolation = x.Isolation }
func _(x p9.Template) { _ = p9.Template{Tasks: x.Tasks}; var _ int = x.Tasks }
func _(x p9.Template) { _ = p9.Template{TargetBrokers: x.TargetBrokers}; var _ int = x.TargetBrokers }

func _(x p9.Template) {
	_ = p9.Template{MaxRequestSize: x.MaxRequestSize}
	var _ int = x.MaxRequestSize
}

func _(x p9.Template) {
	_ = p9.Template{ProducerBootstrap: x.ProducerBootstrap}
	var _ []string = x.ProducerBootstrap
}

func _(x p9.Template) {
	_ = p9.Template{SourceSecurity: x.SourceSecurity}
	var _ p5.Config = x.SourceSecurity
}

func _(x p9.Template) {
	_ = p9.Template{TargetSecurity: x.TargetSecurity}
	var _ p5.Config = x.TargetSecurity
}

func _(x p9.Template) {
	_ = p9.Template{ProducerSecurity: x.ProducerSecurity}
	var _ p5.Config = x.ProducerSecurity
}

var _ *p9.ToolNeeds

func _(x p9.ToolNeeds) { _ = p9.ToolNeeds{Topics: x.Topics}; var _ map[string]string = x.Topics }
func _(x p9.ToolNeeds) { _ = p9.ToolNeeds{Group: x.Group}; var _ string = x.Group }
func _(x p9.ToolNeeds) {
	_ = p9.ToolNeeds{ConnectTopics: x.ConnectTopics}
	var _ []string = x.ConnectTopics
}
func _(x p9.ToolNeeds) { _ = p9.ToolNeeds{Lock: x.Lock}; var _ string = x.Lock }

var _ *p9.ToolRight

func _(x p9.ToolRight) {
	_ = p9.ToolRight{Resource: x.Resource}
	var _ p27.ACLResourceType = x.Resource
}
func _(x p9.ToolRight) { _ = p9.ToolRight{Name: x.Name}; var _ string = x.Name }
func _(x p9.ToolRight) {
	_ = p9.ToolRight{Operations: x.Operations}
	var _ []p27.ACLOperation = x.Operations
}
func _(x p9.ToolRight)  { _ = p9.ToolRight{For: x.For}; var _ string = x.For }
func _(x p9.ToolRight)  { _ = p9.ToolRight{Only: x.Only}; var _ string = x.Only }
func _(x *p9.ToolRight) { var _ func(side string, principal string) string = x.Allow }
func _(x *p9.ToolRight) { var _ func() string = x.String }

var (
	_ func(n p9.ToolNeeds) (source []p9.ToolRight, target []p9.ToolRight) = p9.ToolRights
	_ *p9.Topic
)

func _(x p9.Topic)  { _ = p9.Topic{Name: x.Name}; var _ string = x.Name }
func _(x p9.Topic)  { _ = p9.Topic{ID: x.ID}; var _ p1.TopicID = x.ID }
func _(x p9.Topic)  { _ = p9.Topic{Internal: x.Internal}; var _ bool = x.Internal }
func _(x p9.Topic)  { _ = p9.Topic{Partitions: x.Partitions}; var _ []int32 = x.Partitions }
func _(x p9.Topic)  { _ = p9.Topic{Leaderless: x.Leaderless}; var _ []int32 = x.Leaderless }
func _(x p9.Topic)  { _ = p9.Topic{Replicas: x.Replicas}; var _ [][]int32 = x.Replicas }
func _(x p9.Topic)  { _ = p9.Topic{InSync: x.InSync}; var _ [][]int32 = x.InSync }
func _(x p9.Topic)  { _ = p9.Topic{Err: x.Err}; var _ error = x.Err }
func _(x *p9.Topic) { var _ func() bool = x.Missing }

var (
	_ func(config p5.Config, mm2 p5.Version) (p9.Filter, error) = p9.TopicFilter
	_ *p9.TransactionOwner
)

func _(x p9.TransactionOwner) {
	_ = p9.TransactionOwner{TransactionalID: x.TransactionalID}
	var _ string = x.TransactionalID
}
func _(x p9.TransactionOwner) { _ = p9.TransactionOwner{State: x.State}; var _ string = x.State }
func _(x p9.TransactionOwner) {
	_ = p9.TransactionOwner{Timeout: x.Timeout}
	var _ p2.Duration = x.Timeout
}
func _(x p9.TransactionOwner) { _ = p9.TransactionOwner{Start: x.Start}; var _ p2.Time = x.Start }
func _(x p9.TransactionOwner) {
	_ = p9.TransactionOwner{Partitions: x.Partitions}
	var _ p4.TopicsSet = x.Partitions
}

var _ *p9.TransactionOwners

func _(x p9.TransactionOwners) {
	_ = p9.TransactionOwners{ByProducer: x.ByProducer}
	var _ map[int64]p9.TransactionOwner = x.ByProducer
}

var (
	_ func(ctx p3.Context, admin p9.Admin, from map[p1.TopicPartition]p1.NextOffset) (map[p1.TopicPartition]p2.Time, error) = p9.TransactionStarts
	_ *p9.Writer
)

func _(x p9.Writer) {
	_ = p9.Writer{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p9.Writer)  { _ = p9.Writer{ProducerID: x.ProducerID}; var _ int64 = x.ProducerID }
func _(x p9.Writer)  { _ = p9.Writer{Epoch: x.Epoch}; var _ int16 = x.Epoch }
func _(x p9.Writer)  { _ = p9.Writer{LastTimestamp: x.LastTimestamp}; var _ p2.Time = x.LastTimestamp }
func _(x *p9.Writer) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p9.Writer) { var _ func() string = x.String }
func _(x *p9.Writer) { var _ func() error = x.Validate }

var _ *p31.Acceptance

func _(x p31.Acceptance) { _ = p31.Acceptance{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p31.Acceptance) { _ = p31.Acceptance{Complete: x.Complete}; var _ bool = x.Complete }
func _(x p31.Acceptance) { _ = p31.Acceptance{Points: x.Points}; var _ []p0.AcceptancePoint = x.Points }

var _ *p31.Act

func _(x p31.Act)  { _ = p31.Act{At: x.At}; var _ p1.Time = x.At }
func _(x p31.Act)  { _ = p31.Act{Act: x.Act}; var _ string = x.Act }
func _(x p31.Act)  { _ = p31.Act{Phase: x.Phase}; var _ p0.Phase = x.Phase }
func _(x p31.Act)  { _ = p31.Act{By: x.By}; var _ string = x.By }
func _(x p31.Act)  { _ = p31.Act{Approved: x.Approved}; var _ string = x.Approved }
func _(x p31.Act)  { _ = p31.Act{Detail: x.Detail}; var _ string = x.Detail }
func _(x p31.Act)  { _ = p31.Act{ThisPlan: x.ThisPlan}; var _ bool = x.ThisPlan }
func _(x p31.Act)  { _ = p31.Act{Host: x.Host}; var _ string = x.Host }
func _(x p31.Act)  { _ = p31.Act{Job: x.Job}; var _ *p0.JobIdentity = x.Job }
func _(x p31.Act)  { _ = p31.Act{Request: x.Request}; var _ *p0.Request = x.Request }
func _(x p31.Act)  { _ = p31.Act{Accepted: x.Accepted}; var _ []p31.Finding = x.Accepted }
func _(x *p31.Act) { var _ func() string = x.Tells }
func _(x *p31.Act) { var _ func() string = x.Where }

var _ *p31.Approval

func _(x p31.Approval) { _ = p31.Approval{By: x.By}; var _ string = x.By }
func _(x p31.Approval) { _ = p31.Approval{At: x.At}; var _ p1.Time = x.At }

var _ *p31.Attestation

func _(x p31.Attestation) { _ = p31.Attestation{Name: x.Name}; var _ string = x.Name }
func _(x p31.Attestation) { _ = p31.Attestation{Value: x.Value}; var _ string = x.Value }
func _(x p31.Attestation) { _ = p31.Attestation{By: x.By}; var _ string = x.By }
func _(x p31.Attestation) { _ = p31.Attestation{Reason: x.Reason}; var _ string = x.Reason }

var _ *p31.Check

func _(x p31.Check) { _ = p31.Check{Result: x.Result}; var _ p9.Result = x.Result }
func _(x p31.Check) { _ = p31.Check{Title: x.Title}; var _ string = x.Title }

var _ *p31.Checks

func _(x p31.Checks) { _ = p31.Checks{At: x.At}; var _ p1.Time = x.At }
func _(x p31.Checks) { _ = p31.Checks{Results: x.Results}; var _ []p31.Check = x.Results }

var _ *p31.Document

func _(x p31.Document) { _ = p31.Document{APIVersion: x.APIVersion}; var _ string = x.APIVersion }
func _(x p31.Document) { _ = p31.Document{Kind: x.Kind}; var _ string = x.Kind }
func _(x p31.Document) { _ = p31.Document{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p31.Document) { _ = p31.Document{Tool: x.Tool}; var _ p1.Tool = x.Tool }
func _(x p31.Document) { _ = p31.Document{Stage: x.Stage}; var _ p31.Stage = x.Stage }
func _(x p31.Document) { _ = p31.Document{Summary: x.Summary}; var _ string = x.Summary }
func _(x p31.Document) { _ = p31.Document{Plan: x.Plan}; var _ p31.Plan = x.Plan }
func _(x p31.Document) { _ = p31.Document{Approval: x.Approval}; var _ *p31.Approval = x.Approval }
func _(x p31.Document) { _ = p31.Document{Totals: x.Totals}; var _ p31.Totals = x.Totals }
func _(x p31.Document) { _ = p31.Document{Proof: x.Proof}; var _ *p31.Proof = x.Proof }
func _(x p31.Document) {
	_ = p31.Document{Acceptance: x.Acceptance}
	var _ *p31.Acceptance = x.Acceptance
}

func _(x p31.Document) {
	_ = p31.Document{Attestations: x.Attestations}
	var _ []p31.Attestation = x.Attestations
}
func _(x p31.Document) { _ = p31.Document{Forecast: x.Forecast}; var _ *p9.Forecast = x.Forecast }
func _(x p31.Document) { _ = p31.Document{LatestStart: x.LatestStart}; var _ p9.Latest = x.LatestStart }

func _(x p31.Document) {
	_ = p31.Document{LatestRollback: x.LatestRollback}
	var _ p9.Latest = x.LatestRollback
}
func _(x p31.Document) { _ = p31.Document{Checks: x.Checks}; var _ *p31.Checks = x.Checks }
func _(x p31.Document) { _ = p31.Document{Findings: x.Findings}; var _ []p31.Finding = x.Findings }
func _(x p31.Document) { _ = p31.Document{Acts: x.Acts}; var _ []p31.Act = x.Acts }
func _(x p31.Document) { _ = p31.Document{Lag: x.Lag}; var _ []p31.LagPoint = x.Lag }
func _(x p31.Document) { _ = p31.Document{Return: x.Return}; var _ *p31.Return = x.Return }
func _(x p31.Document) {
	_ = p31.Document{Partitions: x.Partitions}
	var _ []p31.Partition = x.Partitions
}
func _(x *p31.Document) { var _ func(w p6.Writer) error = x.WriteHTML }
func _(x *p31.Document) { var _ func(w p6.Writer) error = x.WriteJSON }
func _(x *p31.Document) { var _ func(w p6.Writer) error = x.WriteMarkdown }

var (
	_ error = p31.ErrSources
	_ *p31.Finding
)

func _(x p31.Finding)  { _ = p31.Finding{Finding: x.Finding}; var _ p1.Finding = x.Finding }
func _(x p31.Finding)  { _ = p31.Finding{Title: x.Title}; var _ string = x.Title }
func _(x p31.Finding)  { _ = p31.Finding{Remedy: x.Remedy}; var _ string = x.Remedy }
func _(x *p31.Finding) { var _ func(o p1.Finding) int = x.Compare }
func _(x *p31.Finding) { var _ func() string = x.String }

var _ *p31.LagPoint

func _(x p31.LagPoint) { _ = p31.LagPoint{At: x.At}; var _ p1.Time = x.At }
func _(x p31.LagPoint) { _ = p31.LagPoint{Lag: x.Lag}; var _ int64 = x.Lag }
func _(x p31.LagPoint) { _ = p31.LagPoint{Unread: x.Unread}; var _ int64 = x.Unread }

var (
	_ func(s p31.Sources) (*p31.Document, error) = p31.New
	_ *p31.OutcomeCount
)

func _(x p31.OutcomeCount) { _ = p31.OutcomeCount{Outcome: x.Outcome}; var _ string = x.Outcome }
func _(x p31.OutcomeCount) { _ = p31.OutcomeCount{Partitions: x.Partitions}; var _ int = x.Partitions }

var _ *p31.Partition

func _(x p31.Partition) {
	_ = p31.Partition{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p31.Partition) { _ = p31.Partition{TargetTopic: x.TargetTopic}; var _ string = x.TargetTopic }
func _(x p31.Partition) { _ = p31.Partition{Rule: x.Rule}; var _ p1.Rule = x.Rule }
func _(x p31.Partition) { _ = p31.Partition{LogStart: x.LogStart}; var _ p1.NextOffset = x.LogStart }
func _(x p31.Partition) { _ = p31.Partition{Next: x.Next}; var _ p1.NextOffset = x.Next }
func _(x p31.Partition) {
	_ = p31.Partition{LastStable: x.LastStable}
	var _ p1.NextOffset = x.LastStable
}
func _(x p31.Partition)  { _ = p31.Partition{LogEnd: x.LogEnd}; var _ p1.NextOffset = x.LogEnd }
func _(x p31.Partition)  { _ = p31.Partition{TargetEnd: x.TargetEnd}; var _ p1.NextOffset = x.TargetEnd }
func _(x p31.Partition)  { _ = p31.Partition{Before: x.Before}; var _ p1.SourceOffset = x.Before }
func _(x p31.Partition)  { _ = p31.Partition{After: x.After}; var _ p1.SourceOffset = x.After }
func _(x p31.Partition)  { _ = p31.Partition{Group: x.Group}; var _ p1.NextOffset = x.Group }
func _(x p31.Partition)  { _ = p31.Partition{Lost: x.Lost}; var _ int64 = x.Lost }
func _(x p31.Partition)  { _ = p31.Partition{Proof: x.Proof}; var _ *p31.PartitionProof = x.Proof }
func _(x p31.Partition)  { _ = p31.Partition{Returned: x.Returned}; var _ p1.NextOffset = x.Returned }
func _(x *p31.Partition) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p31.Partition) { var _ func() string = x.String }
func _(x *p31.Partition) { var _ func() error = x.Validate }

var _ *p31.PartitionProof

func _(x p31.PartitionProof) { _ = p31.PartitionProof{Outcome: x.Outcome}; var _ string = x.Outcome }
func _(x p31.PartitionProof) { _ = p31.PartitionProof{Reason: x.Reason}; var _ string = x.Reason }
func _(x p31.PartitionProof) { _ = p31.PartitionProof{First: x.First}; var _ p1.NextOffset = x.First }
func _(x p31.PartitionProof) { _ = p31.PartitionProof{End: x.End}; var _ p1.NextOffset = x.End }
func _(x p31.PartitionProof) { _ = p31.PartitionProof{Lag: x.Lag}; var _ int64 = x.Lag }
func _(x p31.PartitionProof) { _ = p31.PartitionProof{Unread: x.Unread}; var _ int64 = x.Unread }
func _(x p31.PartitionProof) {
	_ = p31.PartitionProof{ProofCounts: x.ProofCounts}
	var _ p0.ProofCounts = x.ProofCounts
}

func _(x p31.PartitionProof) {
	_ = p31.PartitionProof{Examples: x.Examples}
	var _ []p0.ProofExample = x.Examples
}

var _ *p31.Plan

func _(x p31.Plan) { _ = p31.Plan{Digest: x.Digest}; var _ string = x.Digest }
func _(x p31.Plan) { _ = p31.Plan{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p31.Plan) { _ = p31.Plan{ExpiresAt: x.ExpiresAt}; var _ p1.Time = x.ExpiresAt }
func _(x p31.Plan) { _ = p31.Plan{Tool: x.Tool}; var _ p1.Tool = x.Tool }
func _(x p31.Plan) { _ = p31.Plan{Source: x.Source}; var _ string = x.Source }
func _(x p31.Plan) { _ = p31.Plan{Target: x.Target}; var _ string = x.Target }
func _(x p31.Plan) { _ = p31.Plan{Connector: x.Connector}; var _ string = x.Connector }
func _(x p31.Plan) { _ = p31.Plan{SourceAlias: x.SourceAlias}; var _ string = x.SourceAlias }
func _(x p31.Plan) { _ = p31.Plan{ConfigDigest: x.ConfigDigest}; var _ string = x.ConfigDigest }
func _(x p31.Plan) { _ = p31.Plan{Worker: x.Worker}; var _ string = x.Worker }
func _(x p31.Plan) { _ = p31.Plan{WorkerCluster: x.WorkerCluster}; var _ string = x.WorkerCluster }
func _(x p31.Plan) { _ = p31.Plan{Plugin: x.Plugin}; var _ string = x.Plugin }
func _(x p31.Plan) { _ = p31.Plan{Savepoint: x.Savepoint}; var _ *p31.Savepoint = x.Savepoint }
func _(x p31.Plan) { _ = p31.Plan{Group: x.Group}; var _ string = x.Group }
func _(x p31.Plan) { _ = p31.Plan{Isolation: x.Isolation}; var _ p1.Isolation = x.Isolation }
func _(x p31.Plan) { _ = p31.Plan{Earlier: x.Earlier}; var _ []string = x.Earlier }
func _(x p31.Plan) { _ = p31.Plan{Predecessor: x.Predecessor}; var _ string = x.Predecessor }

var _ *p31.Preflight

func _(x p31.Preflight) { _ = p31.Preflight{At: x.At}; var _ p1.Time = x.At }
func _(x p31.Preflight) { _ = p31.Preflight{Report: x.Report}; var _ p9.Report = x.Report }

var _ *p31.Proof

func _(x p31.Proof) { _ = p31.Proof{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p31.Proof) { _ = p31.Proof{Outcome: x.Outcome}; var _ string = x.Outcome }
func _(x p31.Proof) { _ = p31.Proof{ProofCounts: x.ProofCounts}; var _ p0.ProofCounts = x.ProofCounts }
func _(x p31.Proof) { _ = p31.Proof{Lag: x.Lag}; var _ int64 = x.Lag }
func _(x p31.Proof) { _ = p31.Proof{Unread: x.Unread}; var _ int64 = x.Unread }
func _(x p31.Proof) { _ = p31.Proof{Outcomes: x.Outcomes}; var _ []p31.OutcomeCount = x.Outcomes }

var _ *p31.Return

func _(x p31.Return) { _ = p31.Return{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p31.Return) { _ = p31.Return{Copied: x.Copied}; var _ int64 = x.Copied }
func _(x p31.Return) { _ = p31.Return{Lost: x.Lost}; var _ int64 = x.Lost }
func _(x p31.Return) { _ = p31.Return{Added: x.Added}; var _ []p31.ReturnedPartition = x.Added }

var _ *p31.ReturnedPartition

func _(x p31.ReturnedPartition) {
	_ = p31.ReturnedPartition{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}

func _(x p31.ReturnedPartition) {
	_ = p31.ReturnedPartition{Next: x.Next}
	var _ p1.NextOffset = x.Next
}
func _(x *p31.ReturnedPartition) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p31.ReturnedPartition) { var _ func() string = x.String }
func _(x *p31.ReturnedPartition) { var _ func() error = x.Validate }

var _ *p31.Savepoint

func _(x p31.Savepoint) { _ = p31.Savepoint{Location: x.Location}; var _ string = x.Location }
func _(x p31.Savepoint) {
	_ = p31.Savepoint{CheckpointID: x.CheckpointID}
	var _ int64 = x.CheckpointID
}
func _(x p31.Savepoint) { _ = p31.Savepoint{OperatorID: x.OperatorID}; var _ string = x.OperatorID }
func _(x p31.Savepoint) { _ = p31.Savepoint{Metadata: x.Metadata}; var _ string = x.Metadata }

var (
	_ func() []byte = p31.Schema
	_ *p31.Sources
)

func _(x p31.Sources) { _ = p31.Sources{Plan: x.Plan}; var _ *p1.Plan = x.Plan }
func _(x p31.Sources) { _ = p31.Sources{At: x.At}; var _ p2.Time = x.At }
func _(x p31.Sources) { _ = p31.Sources{Tool: x.Tool}; var _ p1.Tool = x.Tool }
func _(x p31.Sources) { _ = p31.Sources{Journal: x.Journal}; var _ []p0.Entry = x.Journal }
func _(x p31.Sources) { _ = p31.Sources{Proof: x.Proof}; var _ *p0.Proof = x.Proof }
func _(x p31.Sources) {
	_ = p31.Sources{Acceptance: x.Acceptance}
	var _ *p0.AcceptanceList = x.Acceptance
}
func _(x p31.Sources) { _ = p31.Sources{Boundary: x.Boundary}; var _ *p0.Boundary = x.Boundary }
func _(x p31.Sources) { _ = p31.Sources{Preflight: x.Preflight}; var _ *p31.Preflight = x.Preflight }
func _(x p31.Sources) { _ = p31.Sources{Names: x.Names}; var _ p9.Names = x.Names }
func _(x p31.Sources) { _ = p31.Sources{Lag: x.Lag}; var _ []p31.LagPoint = x.Lag }

var (
	_ *p31.Stage
	_ *p31.Totals
)

func _(x p31.Totals) { _ = p31.Totals{Topics: x.Topics}; var _ int = x.Topics }
func _(x p31.Totals) { _ = p31.Totals{Partitions: x.Partitions}; var _ int = x.Partitions }
func _(x p31.Totals) { _ = p31.Totals{Set: x.Set}; var _ int = x.Set }
func _(x p31.Totals) { _ = p31.Totals{Cleared: x.Cleared}; var _ int = x.Cleared }
func _(x p31.Totals) { _ = p31.Totals{ToCopy: x.ToCopy}; var _ int64 = x.ToCopy }
func _(x p31.Totals) { _ = p31.Totals{Lost: x.Lost}; var _ int64 = x.Lost }
func _(x p31.Totals) { _ = p31.Totals{Warnings: x.Warnings}; var _ int = x.Warnings }
func _(x p31.Totals) { _ = p31.Totals{Accepted: x.Accepted}; var _ int = x.Accepted }

var (
	_ func(ctx p3.Context, f *p22.Flow, source p32.Registry, target p32.Registry, o p32.Options) ([]p32.Topic, error) = p32.Check
	_ *p32.Options
)

func _(x p32.Options) { _ = p32.Options{Topics: x.Topics}; var _ []string = x.Topics }
func _(x p32.Options) { _ = p32.Options{Records: x.Records}; var _ int = x.Records }
func _(x p32.Options) { _ = p32.Options{Only: x.Only}; var _ p32.Part = x.Only }

var (
	_ *p32.Part
	_ *p32.Registry
)

func _(x interface {
	SchemaByGUID(ctx p3.Context, guid string) (p33.SubjectSchema, error)
	SchemaByID(ctx p3.Context, id int) (p33.Schema, error)
	SchemaByVersion(ctx p3.Context, subject string, version int) (p33.SubjectSchema, error)
},
) p32.Registry {
	return x
}

func _(x p32.Registry) {
	var _ func(ctx p3.Context, guid string) (p33.SubjectSchema, error) = x.SchemaByGUID
}
func _(x p32.Registry) { var _ func(ctx p3.Context, id int) (p33.Schema, error) = x.SchemaByID }
func _(x p32.Registry) {
	var _ func(ctx p3.Context, subject string, version int) (p33.SubjectSchema, error) = x.SchemaByVersion
}

var _ *p32.Topic

func _(x p32.Topic) { _ = p32.Topic{Topic: x.Topic}; var _ string = x.Topic }
func _(x p32.Topic) { _ = p32.Topic{Verdict: x.Verdict}; var _ p32.Verdict = x.Verdict }
func _(x p32.Topic) { _ = p32.Topic{Sampled: x.Sampled}; var _ int = x.Sampled }
func _(x p32.Topic) { _ = p32.Topic{Framed: x.Framed}; var _ int = x.Framed }
func _(x p32.Topic) { _ = p32.Topic{Detail: x.Detail}; var _ string = x.Detail }
func _(x p32.Topic) { _ = p32.Topic{IDs: x.IDs}; var _ []p32.Use = x.IDs }

var _ *p32.Use

func _(x p32.Use) { _ = p32.Use{Part: x.Part}; var _ p32.Part = x.Part }
func _(x p32.Use) { _ = p32.Use{ID: x.ID}; var _ int = x.ID }
func _(x p32.Use) { _ = p32.Use{GUID: x.GUID}; var _ string = x.GUID }
func _(x p32.Use) { _ = p32.Use{Records: x.Records}; var _ int = x.Records }
func _(x p32.Use) { _ = p32.Use{Example: x.Example}; var _ string = x.Example }
func _(x p32.Use) { _ = p32.Use{Verdict: x.Verdict}; var _ p32.Verdict = x.Verdict }
func _(x p32.Use) { _ = p32.Use{Detail: x.Detail}; var _ string = x.Detail }

var _ *p32.Verdict

func _(x *p32.Verdict) { var _ func() bool = x.OK }

var (
	_ func(ctx p3.Context, at string, opts ...p34.Option) (*p34.Store, error) = p34.Open
	_ *p34.Option
	_ func(ctx p3.Context, at string, pathMap map[string]string, opts ...p34.Option) (*p8.Snapshot, error) = p34.ReadSavepoint
	_ *p34.Store
)

func _(x *p34.Store) { var _ func() = x.Close }
func _(x *p34.Store) { var _ func() string = x.Dir }
func _(x *p34.Store) { var _ func(name string) string = x.Location }
func _(x *p34.Store) { var _ func(at string) (dir string, err error) = x.Mount }
func _(x *p34.Store) { var _ func(name string) (p26.File, error) = x.Open }
func _(x *p34.Store) { var _ func(name string) ([]p26.DirEntry, error) = x.ReadDir }
func _(x *p34.Store) { var _ func(name string) (p26.FileInfo, error) = x.Stat }

var (
	_ func(getenv func(string) string) p34.Option     = p34.WithEnv
	_ func() p34.Option                               = p34.WithGCSAnonymous
	_ func(endpoint string) p34.Option                = p34.WithGCSEndpoint
	_ func(opts ...p8.Option) p34.Option              = p34.WithReadOptions
	_ func(endpoint string) p34.Option                = p34.WithS3Endpoint
	_ func(access string, secret string) p34.Option   = p34.WithS3Keys
	_ func(region string) p34.Option                  = p34.WithS3Region
	_ func(t p15.RoundTripper) p34.Option             = p34.WithTransport
	_ func(endpoints ...string) p34.Option            = p34.WithWebHDFS
	_ func(token string) p34.Option                   = p34.WithWebHDFSToken
	_ func(user string) p34.Option                    = p34.WithWebHDFSUser
	_ func(provider p35.TracerProvider) *p36.Observer = p36.New
	_ *p36.Observer
)

func _(x *p36.Observer) {
	var _ func(ctx p3.Context, s p0.Step) (p3.Context, func(p0.StepResult)) = x.BeginStep
}
func _(x *p36.Observer) { var _ func(ctx p3.Context, p *p0.Proof) = x.Compared }
func _(x *p36.Observer) { var _ func(ctx p3.Context, e p0.Entry) = x.Journaled }

var (
	_ func() *p37.Observer = p37.New
	_ *p37.Observer
)

func _(x *p37.Observer) {
	var _ func(ctx p3.Context, s p0.Step) (p3.Context, func(p0.StepResult)) = x.BeginStep
}
func _(x *p37.Observer) { var _ func(to chan<- p38.Metric) = x.Collect }
func _(x *p37.Observer) { var _ func(_ p3.Context, p *p0.Proof) = x.Compared }
func _(x *p37.Observer) { var _ func(to chan<- *p38.Desc) = x.Describe }
func _(x *p37.Observer) { var _ func(connector string) = x.Forget }
func _(x *p37.Observer) { var _ func(_ p3.Context, e p0.Entry) = x.Journaled }

var (
	_ func(log *p11.Logger) *p39.Observer = p39.New
	_ *p39.Observer
)

func _(x *p39.Observer) {
	var _ func(ctx p3.Context, s p0.Step) (p3.Context, func(p0.StepResult)) = x.BeginStep
}
func _(x *p39.Observer) { var _ func(ctx p3.Context, p *p0.Proof) = x.Compared }
func _(x *p39.Observer) { var _ func(ctx p3.Context, e p0.Entry) = x.Journaled }

var (
	_ func(ctx p3.Context, target *p7.Client, plan *p25.Plan, now p2.Time) (int, error) = p25.Apply
	_ *p25.Body
)

func _(x p25.Body) { _ = p25.Body{CreatedAt: x.CreatedAt}; var _ p1.Time = x.CreatedAt }
func _(x p25.Body) { _ = p25.Body{ExpiresAt: x.ExpiresAt}; var _ p1.Time = x.ExpiresAt }
func _(x p25.Body) { _ = p25.Body{RecordedAt: x.RecordedAt}; var _ p1.Time = x.RecordedAt }
func _(x p25.Body) { _ = p25.Body{Source: x.Source}; var _ string = x.Source }
func _(x p25.Body) { _ = p25.Body{Target: x.Target}; var _ string = x.Target }
func _(x p25.Body) { _ = p25.Body{Findings: x.Findings}; var _ []p1.Finding = x.Findings }
func _(x p25.Body) { _ = p25.Body{Rows: x.Rows}; var _ []p25.Row = x.Rows }

var (
	_ error = p25.ErrIncomplete
	_ error = p25.ErrMoved
	_ *p25.Flow
)

func _(x p25.Flow) { _ = p25.Flow{Topics: x.Topics}; var _ map[string]string = x.Topics }
func _(x p25.Flow) { _ = p25.Flow{Isolation: x.Isolation}; var _ p1.Isolation = x.Isolation }
func _(x p25.Flow) { _ = p25.Flow{SyncsTopic: x.SyncsTopic}; var _ string = x.SyncsTopic }
func _(x p25.Flow) { _ = p25.Flow{SyncsOnTarget: x.SyncsOnTarget}; var _ bool = x.SyncsOnTarget }
func _(x p25.Flow) {
	_ = p25.Flow{CheckpointsTopic: x.CheckpointsTopic}
	var _ string = x.CheckpointsTopic
}

var (
	_ func(config p5.Config, topics ...string) (p25.Flow, error) = p25.FlowOf
	_ *p25.Landmark
)

func _(x p25.Landmark) {
	_ = p25.Landmark{TopicPartition: x.TopicPartition}
	var _ p1.TopicPartition = x.TopicPartition
}
func _(x p25.Landmark)  { _ = p25.Landmark{Source: x.Source}; var _ p1.NextOffset = x.Source }
func _(x p25.Landmark)  { _ = p25.Landmark{Target: x.Target}; var _ p1.NextOffset = x.Target }
func _(x *p25.Landmark) { var _ func(o p1.TopicPartition) int = x.Compare }
func _(x *p25.Landmark) { var _ func() string = x.String }
func _(x *p25.Landmark) { var _ func() error = x.Validate }

var (
	_ func(ctx p3.Context, target *p7.Client, recording *p25.Recording, o p25.PlanOptions) (*p25.Plan, error) = p25.MakePlan
	_ *p25.Method
	_ *p25.Plan
)

func _(x p25.Plan)  { _ = p25.Plan{Digest: x.Digest}; var _ string = x.Digest }
func _(x p25.Plan)  { _ = p25.Plan{Body: x.Body}; var _ p25.Body = x.Body }
func _(x *p25.Plan) { var _ func() ([]byte, error) = x.Encode }

var _ *p25.PlanOptions

func _(x p25.PlanOptions) { _ = p25.PlanOptions{Groups: x.Groups}; var _ []string = x.Groups }
func _(x p25.PlanOptions) { _ = p25.PlanOptions{Prefix: x.Prefix}; var _ string = x.Prefix }
func _(x p25.PlanOptions) {
	_ = p25.PlanOptions{TimestampOnly: x.TimestampOnly}
	var _ bool = x.TimestampOnly
}

func _(x p25.PlanOptions) {
	_ = p25.PlanOptions{Acceptances: x.Acceptances}
	var _ []p1.Acceptance = x.Acceptances
}
func _(x p25.PlanOptions) { _ = p25.PlanOptions{Now: x.Now}; var _ p2.Time = x.Now }

var (
	_ func(raw []byte) (*p25.Plan, error)                                                                                    = p25.ReadPlan
	_ func(raw []byte) (*p25.Recording, error)                                                                               = p25.ReadRecording
	_ func(ctx p3.Context, source *p7.Client, target *p7.Client, flow p25.Flow, o p25.RecordOptions) (*p25.Recording, error) = p25.Record
	_ *p25.RecordOptions
)

func _(x p25.RecordOptions) { _ = p25.RecordOptions{Groups: x.Groups}; var _ []string = x.Groups }
func _(x p25.RecordOptions) {
	_ = p25.RecordOptions{Previous: x.Previous}
	var _ *p25.Recording = x.Previous
}

func _(x p25.RecordOptions) { _ = p25.RecordOptions{Began: x.Began}; var _ []p25.Landmark = x.Began }
func _(x p25.RecordOptions) { _ = p25.RecordOptions{Now: x.Now}; var _ p2.Time = x.Now }

var _ *p25.Recording

func _(x *p25.Recording) { var _ func() ([]byte, error) = x.Encode }
func _(x *p25.Recording) { var _ func() (all []p25.Landmark) = x.Landmarks }
func _(x *p25.Recording) { var _ func() p25.Summary = x.Summary }

var (
	_ func(ctx p3.Context, target *p7.Client, plan *p25.Plan) (int, error) = p25.Restore
	_ *p25.Row
)

func _(x p25.Row) { _ = p25.Row{Group: x.Group}; var _ string = x.Group }
func _(x p25.Row) { _ = p25.Row{Source: x.Source}; var _ p1.TopicPartition = x.Source }
func _(x p25.Row) { _ = p25.Row{Committed: x.Committed}; var _ p1.NextOffset = x.Committed }
func _(x p25.Row) { _ = p25.Row{TargetGroup: x.TargetGroup}; var _ string = x.TargetGroup }
func _(x p25.Row) { _ = p25.Row{Target: x.Target}; var _ p1.TopicPartition = x.Target }
func _(x p25.Row) { _ = p25.Row{TargetID: x.TargetID}; var _ p1.TopicID = x.TargetID }
func _(x p25.Row) { _ = p25.Row{Translated: x.Translated}; var _ p1.NextOffset = x.Translated }
func _(x p25.Row) { _ = p25.Row{Method: x.Method}; var _ p25.Method = x.Method }
func _(x p25.Row) { _ = p25.Row{RepeatsAtMost: x.RepeatsAtMost}; var _ int64 = x.RepeatsAtMost }
func _(x p25.Row) { _ = p25.Row{Notes: x.Notes}; var _ []string = x.Notes }
func _(x p25.Row) { _ = p25.Row{Backup: x.Backup}; var _ p1.NextOffset = x.Backup }
func _(x p25.Row) { _ = p25.Row{BackupMetadata: x.BackupMetadata}; var _ string = x.BackupMetadata }
func _(x p25.Row) { _ = p25.Row{Checkpoint: x.Checkpoint}; var _ p1.NextOffset = x.Checkpoint }
func _(x p25.Row) { _ = p25.Row{Timestamp: x.Timestamp}; var _ p1.NextOffset = x.Timestamp }

var _ *p25.Summary

func _(x p25.Summary) { _ = p25.Summary{At: x.At}; var _ p1.Time = x.At }
func _(x p25.Summary) { _ = p25.Summary{Groups: x.Groups}; var _ int = x.Groups }
func _(x p25.Summary) { _ = p25.Summary{Offsets: x.Offsets}; var _ int = x.Offsets }
func _(x p25.Summary) { _ = p25.Summary{Syncs: x.Syncs}; var _ int = x.Syncs }
func _(x p25.Summary) { _ = p25.Summary{Findings: x.Findings}; var _ []p1.Finding = x.Findings }

var _ func(ctx p3.Context, target *p7.Client, plan *p25.Plan) error = p25.Verify

// These structs can be compared, and be keys of maps.
var (
	_ map[p0.Approval]bool
	_ map[p0.BackupTopic]bool
	_ map[p0.Bearable]bool
	_ map[p0.ChoicesOptions]bool
	_ map[p0.CommittedOffset]bool
	_ map[p0.Created]bool
	_ map[p0.DeliveredPartition]bool
	_ map[p0.EvidenceMember]bool
	_ map[p0.FileJournal]bool
	_ map[p0.FileLock]bool
	_ map[p0.FormChoice]bool
	_ map[p0.JobIdentity]bool
	_ map[p0.LagPoint]bool
	_ map[p0.LeftOut]bool
	_ map[p0.LockedError]bool
	_ map[p0.MarkedPartition]bool
	_ map[p0.MarkedTask]bool
	_ map[p0.OffsetExpiry]bool
	_ map[p0.Owner]bool
	_ map[p0.PartitionChoice]bool
	_ map[p0.PartitionEnd]bool
	_ map[p0.PartitionOffset]bool
	_ map[p0.ProofCounts]bool
	_ map[p0.Request]bool
	_ map[p0.RestartedTask]bool
	_ map[p0.RestoredOffset]bool
	_ map[p0.Shard]bool
	_ map[p0.StartingOffset]bool
	_ map[p0.Step]bool
	_ map[p0.StepResult]bool
	_ map[p0.TailBounds]bool
	_ map[p0.Until]bool
	_ map[p0.WatchProgress]bool
	_ map[p0.WayBack]bool
	_ map[p13.KeyError]bool
	_ map[p13.Note]bool
	_ map[p13.TokenError]bool
	_ map[p5.ConnectorStatus]bool
	_ map[p5.ErrorBody]bool
	_ map[p5.Health]bool
	_ map[p5.LoggerLevel]bool
	_ map[p5.PluginInfo]bool
	_ map[p5.ReadBackError]bool
	_ map[p5.RestartRequest]bool
	_ map[p5.RetryPolicy]bool
	_ map[p5.TaskID]bool
	_ map[p5.TaskStatus]bool
	_ map[p5.UnsupportedError]bool
	_ map[p5.Version]bool
	_ map[p5.WorkerInfo]bool
	_ map[p19.Answer]bool
	_ map[p19.CutAnswer]bool
	_ map[p19.Delay]bool
	_ map[p19.DropRecord]bool
	_ map[p19.FailTask]bool
	_ map[p19.Follower]bool
	_ map[p19.ForwardingFailure]bool
	_ map[p19.IgnoreAlias]bool
	_ map[p19.IgnoreInitialState]bool
	_ map[p19.LoseAnswer]bool
	_ map[p19.LoseRequest]bool
	_ map[p19.NotStopped]bool
	_ map[p19.PartialWrite]bool
	_ map[p19.ProxyPage]bool
	_ map[p19.Rebalance]bool
	_ map[p19.Record]bool
	_ map[p19.RepeatRecord]bool
	_ map[p19.RequestTimeout]bool
	_ map[p19.Requests]bool
	_ map[p19.ShortOffsets]bool
	_ map[p19.SilencePartition]bool
	_ map[p19.SlowStop]bool
	_ map[p19.StaleOffsets]bool
	_ map[p19.Starting]bool
	_ map[p19.StragglingCommit]bool
	_ map[p19.SwapRecords]bool
	_ map[p19.UnreadableOffsets]bool
	_ map[p19.WrongSeek]bool
	_ map[p21.Age]bool
	_ map[p23.Evidence]bool
	_ map[p24.ApprovalError]bool
	_ map[p8.Compared]bool
	_ map[p8.CorruptError]bool
	_ map[p8.File]bool
	_ map[p8.GroupMember]bool
	_ map[p8.InFlight]bool
	_ map[p8.MissingFile]bool
	_ map[p8.Move]bool
	_ map[p8.RewriteProblem]bool
	_ map[p8.Sizes]bool
	_ map[p8.SplitChange]bool
	_ map[p8.State]bool
	_ map[p8.Transaction]bool
	_ map[p8.UnsupportedError]bool
	_ map[p8.Warning]bool
	_ map[p10.CheckpointConfig]bool
	_ map[p10.Checkpoints]bool
	_ map[p10.CompletedCheckpoint]bool
	_ map[p10.Error]bool
	_ map[p10.FailedCheckpoint]bool
	_ map[p10.Job]bool
	_ map[p10.JobSummary]bool
	_ map[p10.Restored]bool
	_ map[p10.RetryPolicy]bool
	_ map[p10.Server]bool
	_ map[p10.Vertex]bool
	_ map[p22.Unread]bool
	_ map[p30.Checkpoint]bool
	_ map[p30.Heartbeat]bool
	_ map[p30.OffsetSync]bool
	_ map[p1.Acceptance]bool
	_ map[p1.Attestations]bool
	_ map[p1.CameTo]bool
	_ map[p1.Cluster]bool
	_ map[p1.Confirmations]bool
	_ map[p1.DiffRow]bool
	_ map[p1.EarlierPartition]bool
	_ map[p1.File]bool
	_ map[p1.Finding]bool
	_ map[p1.Found]bool
	_ map[p1.Group]bool
	_ map[p1.Measured]bool
	_ map[p1.NextOffset]bool
	_ map[p1.PlaceError]bool
	_ map[p1.Position]bool
	_ map[p1.Predecessor]bool
	_ map[p1.Range]bool
	_ map[p1.Reverse]bool
	_ map[p1.Row]bool
	_ map[p1.SourceOffset]bool
	_ map[p1.Time]bool
	_ map[p1.Tool]bool
	_ map[p1.TopicPartition]bool
	_ map[p1.Worker]bool
	_ map[p1.Write]bool
	_ map[p9.Brokers]bool
	_ map[p9.ConnectTopics]bool
	_ map[p9.Copying]bool
	_ map[p9.Deadline]bool
	_ map[p9.DeliveryBounds]bool
	_ map[p9.FlowTopics]bool
	_ map[p9.Latest]bool
	_ map[p9.Moved]bool
	_ map[p9.OffsetSyncs]bool
	_ map[p9.OpenTransaction]bool
	_ map[p9.OtherAct]bool
	_ map[p9.PartitionForecast]bool
	_ map[p9.Principals]bool
	_ map[p9.Tail]bool
	_ map[p9.Writer]bool
	_ map[p31.Approval]bool
	_ map[p31.Attestation]bool
	_ map[p31.Finding]bool
	_ map[p31.LagPoint]bool
	_ map[p31.OutcomeCount]bool
	_ map[p31.Partition]bool
	_ map[p31.ReturnedPartition]bool
	_ map[p31.Savepoint]bool
	_ map[p31.Totals]bool
	_ map[p32.Use]bool
	_ map[p25.Landmark]bool
)

func TestReleasedConstantsKeepTheirValues(t *testing.T) {
	same := func(name string, ok bool) {
		if !ok {
			t.Errorf("%s has changed", name)
		}
	}
	same("flinkmm2.AcceptAsBefore", p0.AcceptAsBefore == "as-before")
	same("flinkmm2.AcceptFirstRecord", p0.AcceptFirstRecord == "first-record")
	same("flinkmm2.AcceptImage", p0.AcceptImage == "image")
	same("flinkmm2.AcceptImported", p0.AcceptImported == "imported")
	same("flinkmm2.AcceptNoCompanions", p0.AcceptNoCompanions == "no-companions")
	same("flinkmm2.AcceptNoSynchronisation", p0.AcceptNoSynchronisation == "no-synchronisation")
	same("flinkmm2.AcceptNothingMissing", p0.AcceptNothingMissing == "nothing-missing")
	same("flinkmm2.AcceptRestart", p0.AcceptRestart == "restart")
	same("flinkmm2.AcceptRunning", p0.AcceptRunning == "running")
	same("flinkmm2.AcceptanceListKind", p0.AcceptanceListKind == "AcceptanceList")
	same("flinkmm2.Attested", p0.Attested == "attested")
	same("flinkmm2.AuditAcceptance", p0.AuditAcceptance == "acceptance")
	same("flinkmm2.AuditBackup", p0.AuditBackup == "backup")
	same("flinkmm2.AuditBoundary", p0.AuditBoundary == "boundary")
	same("flinkmm2.AuditContradicted", p0.AuditContradicted == "contradicted")
	same("flinkmm2.AuditJournal", p0.AuditJournal == "journal")
	same("flinkmm2.AuditKind", p0.AuditKind == "Audit")
	same("flinkmm2.AuditNotReached", p0.AuditNotReached == "not-reached")
	same("flinkmm2.AuditNotShown", p0.AuditNotShown == "not-shown")
	same("flinkmm2.AuditPositions", p0.AuditPositions == "positions")
	same("flinkmm2.AuditProof", p0.AuditProof == "proof")
	same("flinkmm2.AuditReports", p0.AuditReports == "report")
	same("flinkmm2.AuditShown", p0.AuditShown == "shown")
	same("flinkmm2.AuditStart", p0.AuditStart == "start")
	same("flinkmm2.AuditStory", p0.AuditStory == "story")
	same("flinkmm2.AuditWrites", p0.AuditWrites == "writes")
	same("flinkmm2.BoundaryKind", p0.BoundaryKind == "Boundary")
	same("flinkmm2.CheckpointKind", p0.CheckpointKind == "ProofCheckpoint")
	same("flinkmm2.EnvIndex", p0.EnvIndex == "JOB_COMPLETION_INDEX")
	same("flinkmm2.EnvJob", p0.EnvJob == "JOB_NAME")
	same("flinkmm2.EnvNamespace", p0.EnvNamespace == "POD_NAMESPACE")
	same("flinkmm2.EnvPod", p0.EnvPod == "POD_NAME")
	same("flinkmm2.EnvPodUID", p0.EnvPodUID == "POD_UID")
	same("flinkmm2.EvidenceKind", p0.EvidenceKind == "Evidence")
	same("flinkmm2.ExitBlocked", p0.ExitBlocked == 3)
	same("flinkmm2.ExitFailed", p0.ExitFailed == 1)
	same("flinkmm2.ExitMoved", p0.ExitMoved == 4)
	same("flinkmm2.ExitNoProgress", p0.ExitNoProgress == 6)
	same("flinkmm2.ExitNotProven", p0.ExitNotProven == 8)
	same("flinkmm2.ExitProof", p0.ExitProof == 7)
	same("flinkmm2.ExitUnknown", p0.ExitUnknown == 5)
	same("flinkmm2.FormGroup", p0.FormGroup == "group")
	same("flinkmm2.FormInitializer", p0.FormInitializer == "initializer")
	same("flinkmm2.FormLegacy", p0.FormLegacy == "legacy")
	same("flinkmm2.FormOldSavepoint", p0.FormOldSavepoint == "old-savepoint")
	same("flinkmm2.FormSQL", p0.FormSQL == "sql")
	same("flinkmm2.FormSavepoint", p0.FormSavepoint == "savepoint")
	same("flinkmm2.LogAct", p0.LogAct == "act")
	same("flinkmm2.LogProgress", p0.LogProgress == "progress")
	same("flinkmm2.LogWait", p0.LogWait == "wait")
	same("flinkmm2.NotProven", p0.NotProven == "not-proven")
	same("flinkmm2.OffsetsBackupKind", p0.OffsetsBackupKind == "ConnectOffsets")
	same("flinkmm2.PhaseBegin", p0.PhaseBegin == "begin")
	same("flinkmm2.PhaseDone", p0.PhaseDone == "done")
	same("flinkmm2.PhaseFailed", p0.PhaseFailed == "failed")
	same("flinkmm2.PhaseUnknown", p0.PhaseUnknown == "unknown")
	same("flinkmm2.PositionsKind", p0.PositionsKind == "Positions")
	same("flinkmm2.ProofKind", p0.ProofKind == "Proof")
	same("flinkmm2.RestartMarkKind", p0.RestartMarkKind == "RestartMark")
	same("flinkmm2.RoleAcceptance", p0.RoleAcceptance == "acceptance")
	same("flinkmm2.RoleBackup", p0.RoleBackup == "backup")
	same("flinkmm2.RoleBoundary", p0.RoleBoundary == "boundary")
	same("flinkmm2.RoleJournal", p0.RoleJournal == "journal")
	same("flinkmm2.RoleOtherPlan", p0.RoleOtherPlan == "other-plan")
	same("flinkmm2.RolePlan", p0.RolePlan == "plan")
	same("flinkmm2.RolePositions", p0.RolePositions == "positions")
	same("flinkmm2.RolePreflight", p0.RolePreflight == "preflight")
	same("flinkmm2.RoleProof", p0.RoleProof == "proof")
	same("flinkmm2.RoleReport", p0.RoleReport == "report")
	same("flinkmm2.RoleRestartMark", p0.RoleRestartMark == "restart-mark")
	same("flinkmm2.RoleRestartProof", p0.RoleRestartProof == "restart-proof")
	same("flinkmm2.RoleShardProof", p0.RoleShardProof == "shard-proof")
	same("flinkmm2.Shown", p0.Shown == "shown")
	same("flinkmm2.StageApplied", p0.StageApplied == "applied")
	same("flinkmm2.StageApplying", p0.StageApplying == "applying")
	same("flinkmm2.StageAstray", p0.StageAstray == "astray")
	same("flinkmm2.StageCarried", p0.StageCarried == "carried")
	same("flinkmm2.StageCreated", p0.StageCreated == "created")
	same("flinkmm2.StageHalted", p0.StageHalted == "halted")
	same("flinkmm2.StageHandedBack", p0.StageHandedBack == "handed-back")
	same("flinkmm2.StageNoConnector", p0.StageNoConnector == "no-connector")
	same("flinkmm2.StageOvertaken", p0.StageOvertaken == "overtaken")
	same("flinkmm2.StagePlanned", p0.StagePlanned == "planned")
	same("flinkmm2.StageProven", p0.StageProven == "proven")
	same("flinkmm2.StageRolledBack", p0.StageRolledBack == "rolled-back")
	same("flinkmm2.StageRollingBack", p0.StageRollingBack == "rolling-back")
	same("flinkmm2.StageRunning", p0.StageRunning == "running")
	same("flinkmm2.StageSpent", p0.StageSpent == "spent")
	same("flinkmm2.StageStarted", p0.StageStarted == "started")
	same("flinkmm2.StageStopped", p0.StageStopped == "stopped")
	same("flinkmm2.StageUnknown", p0.StageUnknown == "unknown")
	same("flinkmm2.StatusKind", p0.StatusKind == "Status")
	same("connectrest.DefaultAttemptTimeout", p5.DefaultAttemptTimeout == 100000000000)
	same("connectrest.DefaultPartBytes", p5.DefaultPartBytes == 1048576)
	same("connectrest.DefaultPartEntries", p5.DefaultPartEntries == 1000)
	same("connectrest.ExpandInfo", p5.ExpandInfo == "info")
	same("connectrest.ExpandStatus", p5.ExpandStatus == "status")
	same("connectrest.HealthHealthy", p5.HealthHealthy == "healthy")
	same("connectrest.HealthStarting", p5.HealthStarting == "starting")
	same("connectrest.HealthUnhealthy", p5.HealthUnhealthy == "unhealthy")
	same("connectrest.PartNotWritten", p5.PartNotWritten == "not written")
	same("connectrest.PartUnknown", p5.PartUnknown == "unknown")
	same("connectrest.PartWritten", p5.PartWritten == "written")
	same("connectrest.ProbeForwarding", p5.ProbeForwarding == "forwarding")
	same("connectrest.ProbeLoopback", p5.ProbeLoopback == "advertised loopback")
	same("connectrest.ProbeNoAnswer", p5.ProbeNoAnswer == "no answer")
	same("connectrest.ProbeOtherCluster", p5.ProbeOtherCluster == "other Kafka cluster")
	same("connectrest.ProbeOtherVersion", p5.ProbeOtherVersion == "other version")
	same("connectrest.ProbeOtherView", p5.ProbeOtherView == "other view")
	same("connectrest.ProbeSharedAddress", p5.ProbeSharedAddress == "shared advertised address")
	same("connectrest.ProbeUnhealthy", p5.ProbeUnhealthy == "unhealthy")
	same("connectrest.ScopeCluster", p5.ScopeCluster == "cluster")
	same("connectrest.ScopeWorker", p5.ScopeWorker == "worker")
	same("connectrest.StateFailed", p5.StateFailed == "FAILED")
	same("connectrest.StatePaused", p5.StatePaused == "PAUSED")
	same("connectrest.StateRestarting", p5.StateRestarting == "RESTARTING")
	same("connectrest.StateRunning", p5.StateRunning == "RUNNING")
	same("connectrest.StateStopped", p5.StateStopped == "STOPPED")
	same("connectrest.StateUnassigned", p5.StateUnassigned == "UNASSIGNED")
	same("connecttest.OverrideAll", p19.OverrideAll == "All")
	same("connecttest.OverrideNone", p19.OverrideNone == "None")
	same("connecttest.TrackingDisabled", p19.TrackingDisabled == "disabled")
	same("connecttest.TrackingEnabled", p19.TrackingEnabled == "enabled")
	same("connecttest.TrackingResetDisabled", p19.TrackingResetDisabled == "reset disabled")
	same("delay.Behind", p21.Behind == "behind")
	same("delay.CaughtUp", p21.CaughtUp == "caught-up")
	same("delay.CheckExpired", p21.CheckExpired == "delay/expired")
	same("delay.CheckTargetEmpty", p21.CheckTargetEmpty == "delay/target-empty")
	same("delay.Held", p21.Held == "held")
	same("delay.Idle", p21.Idle == "idle")
	same("delay.KeepingUp", p21.KeepingUp == "keeping-up")
	same("delay.Slow", p21.Slow == "slow")
	same("delay.Stalled", p21.Stalled == "stalled")
	same("delay.Unknown", p21.Unknown == "unknown")
	same("diagnose.Clear", p23.Clear == "clear")
	same("diagnose.Failed", p23.Failed == "failed")
	same("diagnose.Found", p23.Found == "found")
	same("diagnose.GroupsNotSynced", p23.GroupsNotSynced == "groups-not-synced")
	same("diagnose.GrowingDelay", p23.GrowingDelay == "growing-delay")
	same("diagnose.NoNewData", p23.NoNewData == "no-new-data")
	same("diagnose.Noted", p23.Noted == "noted")
	same("diagnose.PrefixedNames", p23.PrefixedNames == "prefixed-names")
	same("diagnose.Stalled", p23.Stalled == "stalled")
	same("diagnose.TopicsExploding", p23.TopicsExploding == "topics-exploding")
	same("diagnose.Unknown", p23.Unknown == "unknown")
	same("drill.Back", p24.Back == "back")
	same("drill.ConsumersSwitched", p24.ConsumersSwitched == "consumers-switched")
	same("drill.Copied", p24.Copied == "copied")
	same("drill.CopyReversed", p24.CopyReversed == "copy-reversed")
	same("drill.CopyStopped", p24.CopyStopped == "copy-stopped")
	same("drill.DefaultWindow", p24.DefaultWindow == 10000000000)
	same("drill.DefaultWithin", p24.DefaultWithin == 600000000000)
	same("drill.GroupsTranslated", p24.GroupsTranslated == "groups-translated")
	same("drill.Ready", p24.Ready == "ready")
	same("drill.Rehearsal", p24.Rehearsal == "rehearsal")
	same("drill.There", p24.There == "there")
	same("drill.WritesStopped", p24.WritesStopped == "writes-stopped")
	same("flinkstate.Ahead", p8.Ahead == "ahead")
	same("flinkstate.Behind", p8.Behind == "behind")
	same("flinkstate.BetweenAborted", p8.BetweenAborted == "aborted-records")
	same("flinkstate.BetweenGaps", p8.BetweenGaps == "gaps")
	same("flinkstate.BetweenMarkers", p8.BetweenMarkers == "transaction-markers")
	same("flinkstate.BetweenRecords", p8.BetweenRecords == "records")
	same("flinkstate.BroadcastState", p8.BroadcastState == "broadcast")
	same("flinkstate.ClassicGroup", p8.ClassicGroup == "classic")
	same("flinkstate.CommitMissing", p8.CommitMissing == "commit-missing")
	same("flinkstate.CommitWithoutTopic", p8.CommitWithoutTopic == "commit-without-topic")
	same("flinkstate.ConsumerGroup", p8.ConsumerGroup == "consumer")
	same("flinkstate.DifferenceUnexplained", p8.DifferenceUnexplained == "difference-unexplained")
	same("flinkstate.DiscoveryFinished", p8.DiscoveryFinished == "finished")
	same("flinkstate.DiscoveryNotFinished", p8.DiscoveryNotFinished == "discovery-not-finished")
	same("flinkstate.DiscoveryNotOver", p8.DiscoveryNotOver == "discovery-unfinished")
	same("flinkstate.DiscoveryUnfinished", p8.DiscoveryUnfinished == "unfinished")
	same("flinkstate.DiscoveryUnknown", p8.DiscoveryUnknown == "unknown")
	same("flinkstate.DynamicKafkaSource", p8.DynamicKafkaSource == "DynamicKafkaSource")
	same("flinkstate.EnumeratorMissing", p8.EnumeratorMissing == "enumerator-missing")
	same("flinkstate.Equal", p8.Equal == "equal")
	same("flinkstate.FlinkKafkaConsumer", p8.FlinkKafkaConsumer == "FlinkKafkaConsumer")
	same("flinkstate.FlinkKafkaProducer", p8.FlinkKafkaProducer == "FlinkKafkaProducer")
	same("flinkstate.FormNotWritten", p8.FormNotWritten == "form-not-written")
	same("flinkstate.GroupAbsent", p8.GroupAbsent == "group-absent")
	same("flinkstate.GroupJoined", p8.GroupJoined == "group-joined")
	same("flinkstate.HandleNotMovable", p8.HandleNotMovable == "handle-not-movable")
	same("flinkstate.KafkaSink", p8.KafkaSink == "KafkaSink")
	same("flinkstate.KafkaSource", p8.KafkaSource == "KafkaSource")
	same("flinkstate.KindCheckpoint", p8.KindCheckpoint == "checkpoint")
	same("flinkstate.KindSavepoint", p8.KindSavepoint == "savepoint")
	same("flinkstate.KindStopWithDrain", p8.KindStopWithDrain == "stop-with-drain")
	same("flinkstate.KindStopWithSavepoint", p8.KindStopWithSavepoint == "stop-with-savepoint")
	same("flinkstate.KindUnknown", p8.KindUnknown == "unknown")
	same("flinkstate.KindVersion", p8.KindVersion == 4)
	same("flinkstate.ListState", p8.ListState == "list")
	same("flinkstate.Missing", p8.Missing == "missing")
	same("flinkstate.Moving", p8.Moving == "moving")
	same("flinkstate.OffsetExpiry", p8.OffsetExpiry == "a broker drops each offset of a group without members offsets.retention.minutes (by default 7 days) after that offset's own last commit; the savepoint, which does not expire, is the better source")
	same("flinkstate.OffsetsEmpty", p8.OffsetsEmpty == "offsets-empty")
	same("flinkstate.OffsetsMayBeStale", p8.OffsetsMayBeStale == "offsets-may-be-stale")
	same("flinkstate.OperatorFinished", p8.OperatorFinished == "operator-finished")
	same("flinkstate.PartitionNotInState", p8.PartitionNotInState == "partition-not-in-state")
	same("flinkstate.PartitionNotNamed", p8.PartitionNotNamed == "partition-not-named")
	same("flinkstate.PartitionShared", p8.PartitionShared == "partition-shared")
	same("flinkstate.PartitionsShared", p8.PartitionsShared == "partitions-shared")
	same("flinkstate.PositionRewound", p8.PositionRewound == "position-rewound")
	same("flinkstate.RecordsInFlight", p8.RecordsInFlight == "records-in-flight")
	same("flinkstate.RewriteContradicts", p8.RewriteContradicts == "rewrite-contradicts")
	same("flinkstate.SeveralClusters", p8.SeveralClusters == "several-clusters")
	same("flinkstate.ShareGroup", p8.ShareGroup == "share")
	same("flinkstate.SourceFinished", p8.SourceFinished == "source-finished")
	same("flinkstate.SourceUnidentified", p8.SourceUnidentified == "source-unidentified")
	same("flinkstate.SplitAdded", p8.SplitAdded == "added")
	same("flinkstate.SplitFinishedAlready", p8.SplitFinishedAlready == "split-finished")
	same("flinkstate.SplitFromEnumerator", p8.SplitFromEnumerator == "from-enumerator")
	same("flinkstate.SplitFromMarker", p8.SplitFromMarker == "from-marker")
	same("flinkstate.SplitKept", p8.SplitKept == "kept")
	same("flinkstate.SplitMoved", p8.SplitMoved == "moved")
	same("flinkstate.SplitStops", p8.SplitStops == "split-stops")
	same("flinkstate.SplitUnchanged", p8.SplitUnchanged == "unchanged")
	same("flinkstate.SplitsBounded", p8.SplitsBounded == "splits-bounded")
	same("flinkstate.SplitsFinished", p8.SplitsFinished == "splits-finished")
	same("flinkstate.StateInFlight", p8.StateInFlight == "records-in-flight")
	same("flinkstate.StillnessNotProven", p8.StillnessNotProven == "not-proven")
	same("flinkstate.StoodStill", p8.StoodStill == "stood-still")
	same("flinkstate.StreamsGroup", p8.StreamsGroup == "streams")
	same("flinkstate.SubtaskMissing", p8.SubtaskMissing == "subtask-missing")
	same("flinkstate.SubtasksFinished", p8.SubtasksFinished == "subtasks-finished")
	same("flinkstate.UnionListState", p8.UnionListState == "union")
	same("flinkstate.Unread", p8.Unread == "unread")
	same("flinkrest.Canceled", p10.Canceled == "CANCELED")
	same("flinkrest.Cancelling", p10.Cancelling == "CANCELLING")
	same("flinkrest.Created", p10.Created == "CREATED")
	same("flinkrest.DefaultAttemptTimeout", p10.DefaultAttemptTimeout == 20000000000)
	same("flinkrest.Failed", p10.Failed == "FAILED")
	same("flinkrest.Failing", p10.Failing == "FAILING")
	same("flinkrest.Finished", p10.Finished == "FINISHED")
	same("flinkrest.HistoryServer", p10.HistoryServer == "history-server")
	same("flinkrest.Initializing", p10.Initializing == "INITIALIZING")
	same("flinkrest.JobManager", p10.JobManager == "jobmanager")
	same("flinkrest.MatchName", p10.MatchName == "name")
	same("flinkrest.MatchNone", p10.MatchNone == "none")
	same("flinkrest.MatchPath", p10.MatchPath == "path")
	same("flinkrest.PeriodicCheckpoint", p10.PeriodicCheckpoint == "CHECKPOINT")
	same("flinkrest.Reconciling", p10.Reconciling == "RECONCILING")
	same("flinkrest.Restarting", p10.Restarting == "RESTARTING")
	same("flinkrest.Running", p10.Running == "RUNNING")
	same("flinkrest.Savepoint", p10.Savepoint == "SAVEPOINT")
	same("flinkrest.Suspended", p10.Suspended == "SUSPENDED")
	same("flinkrest.SyncSavepoint", p10.SyncSavepoint == "SYNC_SAVEPOINT")
	same("flinkrest.UnalignedCheckpoint", p10.UnalignedCheckpoint == "UNALIGNED_CHECKPOINT")
	same("flinkrest.UnknownServer", p10.UnknownServer == "")
	same("loops.Alias", p29.Alias == "clash/alias")
	same("loops.Cycle", p29.Cycle == "loop/cycle")
	same("loops.GrowingNames", p29.GrowingNames == "loop/growing-names")
	same("loops.Growth", p29.Growth == "loop/growth")
	same("loops.NoTopics", p29.NoTopics == "loop/no-topics")
	same("loops.Provenance", p29.Provenance == "loop/provenance")
	same("loops.Returned", p29.Returned == "loop/returned")
	same("loops.SharedSyncs", p29.SharedSyncs == "clash/offset-syncs")
	same("loops.SharedTarget", p29.SharedTarget == "clash/target-topic")
	same("offsetmap.APIVersion", p1.APIVersion == "flinkmm2/v1")
	same("offsetmap.AsBackup", p1.AsBackup == "as-backup")
	same("offsetmap.AsPlanned", p1.AsPlanned == "as-planned")
	same("offsetmap.Block", p1.Block == "block")
	same("offsetmap.ByScope", p1.ByScope == "scope")
	same("offsetmap.Canceled", p1.Canceled == "canceled")
	same("offsetmap.CheckPlanLifetime", p1.CheckPlanLifetime == "plan/lifetime")
	same("offsetmap.CheckSinkNone", p1.CheckSinkNone == "attest/sink-none")
	same("offsetmap.Committed", p1.Committed == 3)
	same("offsetmap.DefaultLifetime", p1.DefaultLifetime == 86400000000000)
	same("offsetmap.Earliest", p1.Earliest == 1)
	same("offsetmap.Exact", p1.Exact == "exact")
	same("offsetmap.Failed", p1.Failed == "failed")
	same("offsetmap.FinishedOrUnassigned", p1.FinishedOrUnassigned == 2)
	same("offsetmap.FromGroup", p1.FromGroup == "group")
	same("offsetmap.FromNothing", p1.FromNothing == "none")
	same("offsetmap.FromPredecessor", p1.FromPredecessor == "predecessor")
	same("offsetmap.FromSavepoint", p1.FromSavepoint == "savepoint")
	same("offsetmap.Info", p1.Info == "info")
	same("offsetmap.Latest", p1.Latest == 2)
	same("offsetmap.Moved", p1.Moved == "moved")
	same("offsetmap.Never", p1.Never == "never")
	same("offsetmap.PlanKind", p1.PlanKind == "Plan")
	same("offsetmap.PredecessorCSV", p1.PredecessorCSV == "csv")
	same("offsetmap.PredecessorConnector", p1.PredecessorConnector == "connector")
	same("offsetmap.PredecessorDriver", p1.PredecessorDriver == "driver")
	same("offsetmap.PredecessorGiven", p1.PredecessorGiven == "given")
	same("offsetmap.PredecessorGroup", p1.PredecessorGroup == "consumer-group")
	same("offsetmap.PredecessorReplicator", p1.PredecessorReplicator == "replicator")
	same("offsetmap.PrefixedNames", p1.PrefixedNames == "prefixed")
	same("offsetmap.Raised", p1.Raised == "raised")
	same("offsetmap.ReadCommitted", p1.ReadCommitted == "read_committed")
	same("offsetmap.ReadUncommitted", p1.ReadUncommitted == "read_uncommitted")
	same("offsetmap.Rewound", p1.Rewound == "rewound")
	same("offsetmap.RuleEarliestAccepted", p1.RuleEarliestAccepted == "earliest-accepted")
	same("offsetmap.RuleExpiredAccepted", p1.RuleExpiredAccepted == "expired-accepted")
	same("offsetmap.RuleMarkedEmpty", p1.RuleMarkedEmpty == "marked-empty")
	same("offsetmap.RuleStored", p1.RuleStored == "stored")
	same("offsetmap.RuleUnnamedAccepted", p1.RuleUnnamedAccepted == "unnamed-accepted")
	same("offsetmap.RuleUnnamedEmpty", p1.RuleUnnamedEmpty == "unnamed-empty")
	same("offsetmap.SameNames", p1.SameNames == "same")
	same("offsetmap.SecretMark", p1.SecretMark == "<secret>")
	same("offsetmap.SinkAtLeastOnce", p1.SinkAtLeastOnce == "at-least-once")
	same("offsetmap.SinkExactlyOnce", p1.SinkExactlyOnce == "exactly-once")
	same("offsetmap.SinkNone", p1.SinkNone == "none")
	same("offsetmap.StoppedWithSavepoint", p1.StoppedWithSavepoint == "stopped-with-savepoint")
	same("offsetmap.Unassigned", p1.Unassigned == 1)
	same("offsetmap.Unknown", p1.Unknown == 5)
	same("offsetmap.Unplanned", p1.Unplanned == "unplanned")
	same("offsetmap.Unset", p1.Unset == 4)
	same("offsetmap.Warn", p1.Warn == "warn")
	same("preflight.AliasInFront", p9.AliasInFront == "alias")
	same("preflight.CannotTell", p9.CannotTell == "cannot-tell")
	same("preflight.ContentChanged", p9.ContentChanged == "content-changed")
	same("preflight.Delivered", p9.Delivered == "delivered")
	same("preflight.Found", p9.Found == "found")
	same("preflight.KeepNames", p9.KeepNames == "keep")
	same("preflight.KeyOffsetsRetention", p9.KeyOffsetsRetention == "offsets.retention.minutes")
	same("preflight.MostSampleBytes", p9.MostSampleBytes == 1024)
	same("preflight.NotAsked", p9.NotAsked == "not-asked")
	same("preflight.NotDelivered", p9.NotDelivered == "not-delivered")
	same("preflight.NotMade", p9.NotMade == "not-made")
	same("preflight.NothingBefore", p9.NothingBefore == "nothing-before")
	same("preflight.Passed", p9.Passed == "passed")
	same("preflight.SampleNotRead", p9.SampleNotRead == "not-read")
	same("preflight.SampleNotThere", p9.SampleNotThere == "not-there")
	same("preflight.SampleThere", p9.SampleThere == "there")
	same("preflight.SampleUnclear", p9.SampleUnclear == "cannot-tell")
	same("preflight.StartMargin", p9.StartMargin == 3600000000000)
	same("preflight.Unproven", p9.Unproven == "unproven")
	same("report.Applied", p31.Applied == "applied")
	same("report.GoingBack", p31.GoingBack == "going-back")
	same("report.HandedBack", p31.HandedBack == "handed-back")
	same("report.Kind", p31.Kind == "Report")
	same("report.Planned", p31.Planned == "planned")
	same("report.Started", p31.Started == "started")
	same("report.Unknown", p31.Unknown == "unknown")
	same("report.WentBack", p31.WentBack == "went-back")
	same("schemaids.DefaultRecords", p32.DefaultRecords == 200)
	same("schemaids.Different", p32.Different == "different")
	same("schemaids.Empty", p32.Empty == "empty")
	same("schemaids.Equal", p32.Equal == "equal")
	same("schemaids.Key", p32.Key == "key")
	same("schemaids.Missing", p32.Missing == "missing")
	same("schemaids.NotFramed", p32.NotFramed == "not-framed")
	same("schemaids.Unknown", p32.Unknown == "unknown")
	same("schemaids.Unresolved", p32.Unresolved == "unresolved")
	same("schemaids.Value", p32.Value == "value")
	same("translate.ByContent", p25.ByContent == "content")
	same("translate.BySyncs", p25.BySyncs == "syncs")
	same("translate.ByTimestamp", p25.ByTimestamp == "timestamp")
	same("translate.CheckCheckpoints", p25.CheckCheckpoints == "translate/checkpoints")
	same("translate.CheckExpired", p25.CheckExpired == "translate/expired")
	same("translate.CheckGroupUnread", p25.CheckGroupUnread == "translate/group-unread")
	same("translate.CheckMaySkip", p25.CheckMaySkip == "translate/may-skip")
	same("translate.CheckNoPartition", p25.CheckNoPartition == "translate/no-partition")
	same("translate.CheckRewind", p25.CheckRewind == "translate/rewind")
	same("translate.CheckSourceActive", p25.CheckSourceActive == "translate/source-active")
	same("translate.CheckTargetActive", p25.CheckTargetActive == "translate/target-active")
	same("translate.CheckUntranslated", p25.CheckUntranslated == "translate/no-translation")
	same("translate.LogStart", p25.LogStart == "log-start")
	same("translate.LowerBound", p25.LowerBound == "lower-bound")
	same("translate.PlanKind", p25.PlanKind == "TranslationPlan")
	same("translate.RecordingKind", p25.RecordingKind == "TranslationRecording")
}

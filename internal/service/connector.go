// Package service reads a connector after its start, and keeps its record and its progress. It knows neither a plan nor a journal.
//
// What the connector should be is in a [Connector], which the caller reads from its files. What it is, is in
// Connect and Kafka. What must be remembered is in package statetopic. [Connector.Read] puts all three
// into a [Snapshot], on which the packages in this directory work:
//
//   - lag finds the records that wait to be copied;
//   - verify compares the records that are new since the last comparison;
//   - judge turns the facts into the stage, the problems and the next step;
//   - update makes the servers match the files.
//
// Each snapshot has one owner. Package verify never changes one that it is given, and notes
// what it finds in the [Topic] values that the caller has made for that call.
//
// A cutover gives the connector to this package with [Connector.Enter], and a rollback takes it back with [Connector.Hold].
package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Connector is what a connector should be, with the means to reach it.
type Connector struct {
	Name string
	// Config is the wanted config. With a Resource, it has only the keys that replace the resource's. If it is nil, any config will do.
	Config connectrest.Config
	// State is Running, Stopped or Absent.
	State statetopic.Phase
	// Start is set for a new copy: earliest, latest or a time in RFC 3339.
	Start   string
	Waivers []offsetmap.Acceptance
	// MaxDuplicates counts if the record has no limit. It may be nil.
	MaxDuplicates *statetopic.Limit
	// MustExist says that the files describe neither a cutover nor a new copy.
	MustExist bool
	// Unverified says that the files turn the comparison off. A repair, a rollback and the end of the copy still compare.
	Unverified bool
	// InForceSince is when a watching process first saw the connector match these files. It may be zero.
	InForceSince time.Time

	Source, Target Cluster
	Connect        Connect
	Resource       *Resource         // nil unless Strimzi owns the connector
	Store          *statetopic.Store // nil if there is no state topic
	Files          *statetopic.Files // for what the store cannot take
	// Cutover is nil if the caller has no journal that says anything about the connector.
	Cutover *Cutover
	// Listing saves a status its requests when many connectors are read together. It may be nil.
	Listing *Listing
	// Earlier, if not nil, lists all topics of a moment ago, so that only those of this connector are described again.
	Earlier *Listing
	// Jobs returns the ids of the running jobs with a name or an id on the old job's Flink cluster. It returns none if that cluster does not answer.
	// With orStarting, a resource that asks its operator to run the job counts too. The jobs for which isOther is true are left out unexamined.
	Jobs func(ctx context.Context, name string, orStarting bool, isOther func(id string) bool) []string
	// HowToStop says how a person stops a job for good.
	HowToStop func(ctx context.Context, id string) string
	// Job is the old job's name in the files. It counts if there is no record.
	Job string

	// Probe is the base of an update's checks, and Checks are the caller's own.
	Probe    preflight.Probe
	Checks   []preflight.Check
	Delivery preflight.DeliveryReader // may be nil

	Actor string // who runs this process, and where
	Log   *slog.Logger
	Now   func() time.Time
	Sleep func(context.Context, time.Duration) error
	// StartWait and StopWait limit the wait for the tasks. FlushTimeout is how long a stopped task may still
	// commit. Observation is how long a target must not grow before the connector may start.
	StartWait, StopWait, FlushTimeout, Observation time.Duration

	// NeedsNoWorkers lets a reading succeed while the workers do not answer. It then has the recorded topics, and an [Omission].
	NeedsNoWorkers bool

	entering bool // the caller has just started the cutover
}

// These are the values of [Connector.Start] that are no time.
const (
	Earliest = "earliest"
	Latest   = "latest"
)

// A Cluster gives access to one Kafka cluster.
type Cluster struct {
	Admin   preflight.Admin
	Options []kgo.Opt
	Client  *kgo.Client
}

// Describe returns the settings of those of the topics that can be described. A comparison reports the others.
func (c Cluster) Describe(ctx context.Context, names []string) map[string]proof.Topic {
	topics, unknown, _ := proof.DescribeOrAssume(ctx, c.Client, names...)
	maps.DeleteFunc(topics, func(name string, _ proof.Topic) bool { return unknown[name] != nil })
	return topics
}

// Connect is the part of [connectrest.Client] that this package uses.
type Connect interface {
	preflight.Connect
	AlterOffsetsInParts(ctx context.Context, name string, offsets []connectrest.Offset, opts ...connectrest.PartsOption) error
	AwaitOffsets(ctx context.Context, name string, want func([]connectrest.Offset) error, within time.Duration) ([]connectrest.Offset, error)
	AwaitStopped(ctx context.Context, name string) (connectrest.Status, error)
	CreateThenStop(ctx context.Context, req connectrest.CreateRequest, idle connectrest.Config) (connectrest.ConnectorInfo, error)
	Delete(ctx context.Context, name string) error
	ReplaceConfig(ctx context.Context, name string, config connectrest.Config) (connectrest.ConnectorInfo, error)
	Resume(ctx context.Context, name string) error
	Stop(ctx context.Context, name string) error
}

// A Resource is the KafkaConnector or KafkaMirrorMaker2 that owns a connector.
type Resource struct {
	API kube.API
	Ref kube.Ref
}

// A Listing holds the answers that the connectors of one round share. The store was read before them.
type Listing struct {
	Source, Target kafkaread.Cluster // with all topics
	Version        connectrest.Version
	// Connector is nil if the workers' list must not be trusted.
	Connector *connectrest.ListedConnector
	// Logs returns the logs of all topics that the store knows. It may be nil.
	Logs func() *Logs
	// LostWorkers returns the ids of the workers that have died with their tasks. It may be nil.
	LostWorkers func() []string
	// ExactlyOnce returns the result of [preflight.ExactlyOnceWorkers]. It may be nil.
	ExactlyOnce func() (bool, error)
}

// A Snapshot is one reading of the connector, the clusters and the store.
type Snapshot struct {
	*Connector
	SourceCluster, TargetCluster kafkaread.Cluster
	Version                      connectrest.Version

	Exists bool
	Live   connectrest.Config // without masks
	Status connectrest.Status
	Tasks  int // how many the connector has configured
	// tasksAtFailure maps the name of each partition to its task. It is nil unless the connector or a task has failed.
	tasksAtFailure map[string]int

	// Record has no Phase if nothing is known about the connector. Stored is its version in the store, or nil.
	Record statetopic.Record
	Stored *statetopic.Record
	Local  *statetopic.Record // its version in the files, if the store has none
	// loaded is the progress as it was last read or saved.
	Progress, loaded statetopic.Progress
	// HasLocalProgress says that the files have progress, which the store has not been given.
	HasLocalProgress bool
	// observed has the topics of a connector whose config only Java can evaluate.
	observed observed
	// hidden has the source topics for which [Topic.IsHidden] is true. hiddenTargets has the target topics that cannot be seen.
	hidden, hiddenTargets map[string]bool
	// offsetsErr says why [Snapshot.AddHidden] could not read Connect's offsets.
	offsetsErr error

	selections    map[string]*Selection // a cache, by config
	transactional *bool                 // a cache for [Snapshot.IsTransactional]
}

// Read asks every server.
func (c *Connector) Read(ctx context.Context) (*Snapshot, error) {
	fresh := *c
	fresh.Listing = nil
	return fresh.ReadListed(ctx)
}

// ReadListed reads the store first, because what it says must be older than the offsets that it is compared with.
func (c *Connector) ReadListed(ctx context.Context) (*Snapshot, error) {
	s := &Snapshot{Connector: c}
	if c.Source.Client == nil || c.Target.Client == nil {
		return nil, errors.New("the options of a Kafka client are not valid")
	}
	if c.Store != nil && c.Listing == nil {
		if err := c.Store.Refresh(ctx); err != nil {
			return nil, err
		}
	}
	if err := s.readClusters(ctx); err != nil {
		return nil, err
	}
	if err := s.readConnector(ctx); err == nil {
		s.observe(ctx)
		s.readTasksAtFailure(ctx)
	} else if c.NeedsNoWorkers {
		s.Exists = false
		s.observed.err = err
	} else {
		return nil, err
	}
	if err := s.findRecord(); err != nil {
		return nil, err
	}
	if c.Listing == nil && c.Earlier != nil {
		if err := s.describeAgain(ctx); err != nil {
			return nil, err
		}
	}
	s.Live = s.unmasked(s.Live)
	s.completeRecord()
	s.markLeftBehind()
	s.findHidden(ctx)
	s.importProofs()
	return s, nil
}

// Clone returns a snapshot that can be refreshed, and can save progress, without changing this one.
func (s *Snapshot) Clone() *Snapshot {
	clone := *s
	clone.Progress = s.Progress.Clone()
	clone.hidden = maps.Clone(s.hidden)
	return &clone
}

// Refresh reads the clusters and the connector again. The record and the progress stay.
func (s *Snapshot) Refresh(ctx context.Context) error {
	now, err := s.Read(ctx)
	if err != nil {
		return err
	}
	s.SourceCluster, s.TargetCluster = now.SourceCluster, now.TargetCluster
	s.Exists, s.Status, s.tasksAtFailure = now.Exists, now.Status, now.tasksAtFailure
	s.observed = now.observed
	s.hidden, s.hiddenTargets = now.hidden, now.hiddenTargets
	if now.Exists {
		s.Live = now.Live
	}
	return nil
}

// AreWorkersUnknown reports whether the connector could not be read, which only [Connector.NeedsNoWorkers] allows.
func (s *Snapshot) AreWorkersUnknown() bool { return !s.Exists && s.observed.err != nil }

func (s *Snapshot) readClusters(ctx context.Context) (err error) {
	if l := cmp.Or(s.Listing, s.Earlier); l != nil {
		s.SourceCluster, s.TargetCluster, s.Version = l.Source, l.Target, l.Version
		return nil
	}
	if s.SourceCluster, err = kafkaread.Topics(ctx, s.Source.Admin); err != nil {
		return fmt.Errorf("list the source's topics: %w", err)
	}
	if s.TargetCluster, err = kafkaread.Topics(ctx, s.Target.Admin); err != nil {
		return fmt.Errorf("list the target's topics: %w", err)
	}
	plugins, _ := s.Connect.Plugins(ctx) // the next request reports workers that do not answer
	s.Version = VersionOf(plugins)
	return nil
}

// describeAgain replaces what an earlier listing says of the connector's topics.
func (s *Snapshot) describeAgain(ctx context.Context) (err error) {
	var sources, targets []string
	for _, t := range s.AllTopics() {
		sources = append(sources, t.Name)
		if t.Target != "" {
			targets = append(targets, t.Target)
		}
	}
	if s.SourceCluster, err = s.SourceCluster.Updated(ctx, s.Source.Admin, sources); err != nil {
		return fmt.Errorf("describe the source's topics: %w", err)
	}
	if s.TargetCluster, err = s.TargetCluster.Updated(ctx, s.Target.Admin, targets); err != nil {
		return fmt.Errorf("describe the target's topics: %w", err)
	}
	return nil
}

// VersionOf returns the version of the workers' MirrorMaker 2. An unknown one counts as the newest.
func VersionOf(plugins []connectrest.PluginInfo) connectrest.Version {
	version, err := preflight.Facts{Plugins: offsetmap.Known(plugins)}.MirrorVersion()
	if err != nil || !version.Known() {
		newest := mm2config.Newest()
		version, _ = connectrest.ParseVersion(fmt.Sprintf("%d.%d.%d", newest[0], newest[1], newest[2]))
	}
	return version
}

func (s *Snapshot) readConnector(ctx context.Context) error {
	if s.Listing != nil && s.Listing.Connector != nil {
		listed := s.Listing.Connector
		s.Exists, s.Live, s.Status, s.Tasks = true, listed.Info.Config, listed.Status, len(listed.Info.Tasks)
		return nil
	}
	info, err := s.Connect.Connector(ctx, s.Name)
	if errors.Is(err, connectrest.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	s.Exists, s.Live, s.Tasks = true, info.Config, len(info.Tasks)
	s.Status, err = s.Connect.Status(ctx, s.Name)
	if errors.Is(err, connectrest.ErrNoStatus) { // it was created just now
		s.Status.Connector.State = connectrest.StateUnassigned
		return nil
	}
	return err
}

// unmasked replaces the masks that some workers show in place of secrets. A mask is an unknown value, so it counts as
// the approved one where that is not secret, and otherwise as the wanted one. A mask that is neither stays.
func (s *Snapshot) unmasked(config connectrest.Config) connectrest.Config {
	out := maps.Clone(config)
	for key, value := range config {
		if !mm2config.IsMask(value) {
			continue
		}
		if approved, known := s.Record.Config[key]; known && !IsRedacted(approved) && !mm2config.IsMask(approved) {
			out[key] = approved
		} else if wanted, set := s.Config[key]; set {
			out[key] = wanted
		}
	}
	return out
}

// Wanted returns the config that the connector should have.
func (s *Snapshot) Wanted() connectrest.Config {
	if s.Resource == nil && s.Config != nil {
		return s.Config
	}
	config := connectrest.Config{}
	maps.Copy(config, s.Live)
	maps.Copy(config, s.Config)
	return config
}

// Effective returns the config that says which topics are copied, even if the connector was deleted.
func (s *Snapshot) Effective() connectrest.Config {
	switch {
	case s.Exists:
		return s.Live
	case s.Record.Config != nil:
		return s.Record.Config
	default:
		return s.Config
	}
}

// IsStopped reports whether the connector exists, and was told not to copy.
func (s *Snapshot) IsStopped() bool {
	state := s.Status.Connector.State
	return state == connectrest.StateStopped || state == connectrest.StatePaused
}

// IsActive reports whether the connector exists, and was told to copy.
func (s *Snapshot) IsActive() bool { return s.Exists && !s.IsStopped() }

// HasStarted reports whether the connector is a MirrorSourceConnector that has been started. A cutover's
// connector can be UNASSIGNED or RUNNING for a moment, but it has no tasks before its start.
func (s *Snapshot) HasStarted() bool {
	return s.IsActive() && s.Tasks > 0 && s.IsMirror()
}

// IsMirror reports whether the connector is a MirrorSourceConnector.
func (s *Snapshot) IsMirror() bool { return connectrest.IsMirrorSource(s.Live["connector.class"]) }

// IsolationOf returns the isolation level with which a config reads the source.
func IsolationOf(config connectrest.Config) offsetmap.Isolation {
	level, _ := preflight.ConsumerValue(config, mm2config.KeyIsolation) // the checks of an update report a value that is not known
	if level == string(offsetmap.ReadCommitted) {
		return offsetmap.ReadCommitted
	}
	return offsetmap.ReadUncommitted
}

// Offsets holds the offsets that Connect stores.
type Offsets = map[offsetmap.TopicPartition]offsetmap.SourceOffset

// OffsetsTimeout limits the wait for Connect's offsets. A worker with exactly-once support can need seconds.
const OffsetsTimeout = 30 * time.Second

// ReadOffsets returns the offsets that Connect stores now.
func (s *Snapshot) ReadOffsets(ctx context.Context) (Offsets, error) {
	all, err := s.Connect.AwaitOffsets(ctx, s.Name, func([]connectrest.Offset) error { return nil }, OffsetsTimeout)
	if err != nil {
		return nil, err
	}
	return s.decodeOffsets(all)
}

func (s *Snapshot) alias() string {
	return cmp.Or(s.Effective()[mm2config.KeySourceAlias], s.Config[mm2config.KeySourceAlias])
}

func (s *Snapshot) hasEmptyAlias() bool {
	alias, isSet := s.Effective()[mm2config.KeySourceAlias]
	return isSet && alias == ""
}

// EncodeOffsets converts writes to the form of Connect's REST API.
func (s *Snapshot) EncodeOffsets(writes map[offsetmap.TopicPartition]offsetmap.Write) ([]connectrest.Offset, error) {
	if s.hasEmptyAlias() {
		return connectrest.EmptyAliasWrites(writes)
	}
	return connectrest.MirrorSourceWrites(s.alias(), writes)
}

func (s *Snapshot) decodeOffsets(all []connectrest.Offset) (Offsets, error) {
	if s.hasEmptyAlias() {
		view, err := connectrest.EmptyAliasOffsets(all)
		return view.Stored, err
	}
	view, err := connectrest.MirrorSourceOffsets(s.alias(), all)
	return view.Stored, err
}

// Poll calls try until it is done or the limit has passed, and returns its last error.
func (c *Connector) Poll(ctx context.Context, limit time.Duration, try func() (done bool, _ error)) error {
	for deadline := c.Now().Add(limit); ; {
		if done, err := try(); done || !c.Now().Before(deadline) {
			return err
		}
		if err := c.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// ValueOf returns an offset, or -1 if it is none.
func ValueOf(offset offsetmap.NextOffset) int64 {
	if n, known := offset.Value(); known {
		return n
	}
	return -1
}

// Next returns an offset, or none if it is negative.
func Next(offset int64) offsetmap.NextOffset {
	n, _ := offsetmap.Next(offset)
	return n
}

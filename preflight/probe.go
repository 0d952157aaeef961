package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// Admin is the Kafka admin API that preflight uses. [*kadm.Client] implements it. If an implementation
// lacks kadm's ApiVersions method, min.insync.replicas is checked as for brokers before 3.7, and the
// transactions as for brokers since 3.0.
type Admin interface {
	flinkstate.GroupAdmin
	ListStartOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)
	ListEndOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)
	// ListLocalLogStartOffsets lists where the logs on the leaders' disks begin.
	ListLocalLogStartOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)
	// ListCommittedOffsets lists the last stable offsets.
	ListCommittedOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)
	DescribeAllLogDirs(ctx context.Context, of kadm.TopicsSet) (kadm.DescribedAllLogDirs, error)
	DescribeTopicConfigs(ctx context.Context, topics ...string) (kadm.ResourceConfigs, error)
	DescribeBrokerConfigs(ctx context.Context, brokers ...int32) (kadm.ResourceConfigs, error)
	DescribeProducers(ctx context.Context, partitions kadm.TopicsSet) (kadm.DescribedProducersTopics, error)
	DescribeTransactions(ctx context.Context, ids ...string) (kadm.DescribedTransactions, error)
	// DescribeACLs is called with a filter that matches all ACLs.
	DescribeACLs(ctx context.Context, b *kadm.ACLBuilder) (kadm.DescribeACLsResults, error)
	ListTransactions(ctx context.Context, producerIDs []int64, states []string) (kadm.ListedTransactions, error)
}

// Connect is the Connect REST API that preflight uses. [*connectrest.Client] implements it.
type Connect interface {
	Info(ctx context.Context) (connectrest.WorkerInfo, error)
	Plugins(ctx context.Context) ([]connectrest.PluginInfo, error)
	Connector(ctx context.Context, name string) (connectrest.ConnectorInfo, error)
	Status(ctx context.Context, name string) (connectrest.Status, error)
	ActiveTopics(ctx context.Context, name string) ([]string, error)
	PluginConfig(ctx context.Context, class string) ([]connectrest.ConfigKey, error)
	AwaitStableOffsets(ctx context.Context, name string, quiet, within time.Duration) ([]connectrest.Offset, error)
	Probe(ctx context.Context) (connectrest.ProbeReport, error)
	ProbeForwarding(ctx context.Context) (connectrest.ProbeReport, error)
}

// Resolver returns the id of the Kafka cluster at the bootstrap servers in a connector's
// config. [ReachedBy] makes one.
type Resolver func(ctx context.Context, config connectrest.Config) (clusterID string, err error)

// A Probe reads the [Facts] of a migration from the clusters, Connect and Flink. The
// fields Source, Target, Connect, Connector and Topics are required.
type Probe struct {
	Source, Target Admin
	Connect        Connect
	// SourceOptions configure another client for the source: seed brokers, TLS, SASL.
	// [Probe.Survey] uses it to look up offsets by timestamp, with one request to a broker
	// for each timestamp. Without SourceOptions, the ages of records are unknown.
	SourceOptions []kgo.Opt
	// TargetOptions configure another client for the target. Without options for the workers'
	// cluster, worker/rebalancing sees neither moved tasks nor a scheduled rebalance.
	TargetOptions []kgo.Opt
	// Connector is the connector's name.
	Connector string
	// Config is the connector's intended config. It provides the target topic names if the
	// connector does not exist yet.
	Config connectrest.Config
	// Running means that the job has not been stopped yet: see [Question.Running]. A connector
	// that does not exist yet is then checked as if it had Config.
	Running bool
	// Topics are the source topics of the migration.
	Topics []string
	// Earlier lists the source topics of the connector's earlier plans, which also resume.
	Earlier []string
	// Group is the Flink job's consumer group on the source. If it is empty, no group is read.
	Group string
	// GroupLook configures how the group is read.
	GroupLook GroupLook
	// Flink is queried about FlinkJob. If it is nil, flink/rest-not-asked warns that the
	// job's end is not proven.
	Flink    Flink
	FlinkJob flinkrest.Job
	// Predecessor reads the previous replicator's positions, if that replicator is not Flink.
	Predecessor predecessor.Reader
	// ResolveProducer finds the cluster that the data producer writes to. It is called only
	// if the config has producer.override.bootstrap.servers; otherwise the producer uses the
	// worker's cluster. If ResolveProducer is nil, a config with that key blocks.
	ResolveProducer Resolver
	// ResolveSource finds the cluster at source.cluster.bootstrap.servers of the config that it
	// is given. If the connector overrides that key for its consumer or its source admin
	// client, the key holds the override. Without ResolveSource, that check cannot run.
	ResolveSource Resolver
	// Calm is how long the workers must go without a rebalance. [Probe.Survey] uses Window if
	// that is longer. With zero, a group whose work moves is watched for a second Window. If both are zero, worker/rebalancing warns that stability is not proven.
	Calm time.Duration
	// Principals optionally names the principals of the connector's and the worker's
	// clients, for the ACL checks of [Probe.Survey].
	Principals Principals
	// ConnectTopics names the worker's three internal topics, which no API reports.
	ConnectTopics ConnectTopics
	// Sinks lists the snapshot's sinks. [Probe.Survey] reads their transactions from the target.
	Sinks []flinkstate.Sink
	// Window is the time between the two samples that [Probe.Survey] takes of values that
	// should not change, such as the target's end offsets. It overlaps with GroupLook.Window
	// and Calm, so Survey waits only once. Zero means GroupLook.Window. If that is also zero,
	// Survey takes one sample, and target/other-writers warns that nothing is proven.
	Window time.Duration
	// Spans lists times from now at which [Probe.Survey] determines exactly which source
	// records are still retained, such as the plan's lifetime and the rollback window.
	// Survey always checks several times between now and one week.
	Spans []time.Duration
	// Delivery searches the target for the records around each C during [Probe.Survey]. If
	// it is nil, boundary/not-looked-at warns. [Probe.SurveyFor] then uses a reader of its own.
	Delivery DeliveryReader
	// Sample is DeliveryRequest.Sample.
	Sample func(DeliverySample)
	// Positions and Isolation are the Flink job's offsets and isolation level. Delivery needs
	// both. Survey also uses Positions to narrow down when the record at each C expires.
	Positions []offsetmap.Position
	Isolation offsetmap.Isolation
	// Concurrent sends independent requests at the same time. That is faster, but needs more memory,
	// and clients and resolvers that are safe for concurrent use.
	Concurrent bool
	// Now returns the current time, and Sleep waits. Both default to the real clock.
	Now   func() time.Time
	Sleep func(context.Context, time.Duration) error
}

// Limits for reading the stored offsets. A worker's first response may be incomplete. On every
// version measured, the response was complete within 10 s for 100,000 partitions.
const (
	stableQuiet  = 250 * time.Millisecond
	stableWithin = time.Minute
)

var errNoResolver = errors.New("no resolver is configured to look up the cluster id at the connector's addresses")

// Observe reads the [Facts] once, bypassing caches. It never fails: a value that cannot
// be read is marked as unknown and carries the error.
//
// Observe reads no records and no retention settings, so its facts cannot show that a record is lost.
// To decide whether a migration is safe, use [Probe.SurveyFor].
func (p Probe) Observe(ctx context.Context) Facts {
	f := Facts{Name: p.Connector, Topics: collect.SortedUnique(p.Topics), GroupID: p.Group, given: p.Config}
	// Flink is read first, because waiting for its REST cache can take a minute, and facts
	// read before that would be stale.
	p.observeFlink(ctx, &f)
	f.At = p.now()
	p.observeConnect(ctx, &f)
	// The clusters are read after Connect's offsets, which can take long to become stable, and
	// would exceed earlier end offsets if the connector is running.
	config := f.config()
	p.both(func() { p.observeSource(ctx, &f) }, func() { p.observeTarget(ctx, &f, config) })
	f.Earlier = p.observeEarlier(ctx, f)
	f.measuredAt = p.now()
	// The group is read last, because it may wait for a second sample.
	p.observeGroup(ctx, &f)
	f.Predecessor = p.readPredecessor(ctx)
	return f
}

// both runs two independent reads.
func (p Probe) both(first, second func()) {
	if p.Concurrent {
		parallel.Do(first, second)
		return
	}
	first()
	second()
}

func (p Probe) observeConnect(ctx context.Context, f *Facts) {
	f.Worker = fact(p.Connect.Info(ctx))
	if err := f.Worker.Err(); errors.Is(err, connectrest.ErrUnreachable) {
		// Further calls would only wait for the same timeout and fail in the same way.
		setUnknown(&f.Plugins, err)
		setUnknown(&f.Stored, err)
		setUnknown(&f.Connector, err)
		setUnknown(&f.Status, err)
		setUnknown(&f.Active, err)
		return
	}
	f.Connector = connectorFact(p.Connect.Connector(ctx, p.Connector))
	if f.Connector.IsAbsent() {
		setAbsent(&f.Status)
		setAbsent(&f.Active)
	} else {
		f.Status = connectorFact(p.Connect.Status(ctx, p.Connector))
	}
	p.assumeConnector(f)
	p.both(func() { p.observeOffsets(ctx, f) }, func() { p.observeSetup(ctx, f) })
}

// observeOffsets reads the connector's active topics and its offsets. The offsets remain after
// their connector is deleted, but a worker shows them only for a connector that exists.
func (p Probe) observeOffsets(ctx context.Context, f *Facts) {
	if f.assumed {
		return
	}
	if !f.Connector.IsAbsent() {
		f.Active = p.activeTopics(ctx, p.Connector)
	}
	f.Stored = connectorFact(p.storedOffsets(ctx, valueOf(f.Status)))
}

// observeSetup reads the worker's plugins, and finds the clusters that the connector's config points to.
func (p Probe) observeSetup(ctx context.Context, f *Facts) {
	f.Plugins = fact(p.Connect.Plugins(ctx))
	c, ok := f.Connector.Get()
	if !ok {
		// The clusters that the connector's config points to are unknown for the same reason.
		if err := f.Connector.Err(); err != nil {
			setUnknown(&f.SourceReached, err)
			setUnknown(&f.ProducerReached, err)
		}
		return
	}
	f.SourceReached = p.resolveSource(ctx, c.Config, mm2config.SourceConsumer)
	if s := (mm2config.Settings{Config: c.Config}); s.SeparateSourceAdmin() { // a method of f would read the fields that observeOffsets writes
		f.adminReached = p.resolveSource(ctx, c.Config, mm2config.SourceAdmin)
	}
	f.ProducerReached = p.producerCluster(ctx, f.Worker, c.Config)
}

// activeTopics reads the topics that a connector has written. The fact is absent with topic.tracking.enable=false.
func (p Probe) activeTopics(ctx context.Context, connector string) offsetmap.Fact[[]string] {
	active, err := p.Connect.ActiveTopics(ctx, connector)
	if errors.Is(err, connectrest.ErrUnsupported) {
		return offsetmap.Absent[[]string]()
	}
	return connectorFact(active, err)
}

// producerCluster finds the cluster of a connector's producer: the worker's own, unless the config says otherwise.
func (p Probe) producerCluster(ctx context.Context, worker offsetmap.Fact[connectrest.WorkerInfo], config connectrest.Config) offsetmap.Fact[string] {
	if config[mm2config.KeyProducerBootstrap] != "" {
		return resolve(ctx, p.ResolveProducer, config)
	}
	if id := valueOf(worker).KafkaClusterID; id != "" {
		return offsetmap.Known(id)
	}
	return offsetmap.NotKnown[string](cmp.Or(worker.Err(), errors.New("the worker does not report its cluster id")))
}

// storedOffsets reads the offsets until two responses are equal. The offsets of a running
// connector may never stop changing, so the latest of several responses is enough for one.
func (p Probe) storedOffsets(ctx context.Context, status connectrest.Status) ([]connectrest.Offset, error) {
	// With exactly-once support, the offsets change with every poll, and a worker reads all of them again for each response.
	if len(status.Tasks) > 0 && valueOf(fact(ExactlyOnceWorkers(ctx, p.Connect))) {
		const firstResponse = -1
		return p.Connect.AwaitStableOffsets(ctx, p.Connector, firstResponse, stableWithin)
	}
	if status.Connector.State == connectrest.StateRunning {
		latest, err := p.Connect.AwaitStableOffsets(ctx, p.Connector, stableQuiet, 2*time.Second)
		moving, timedOut := errors.AsType[*connectrest.ReadBackError](err)
		if !timedOut || ctx.Err() != nil {
			return latest, err
		}
		if moving.Reads > 2 {
			return latest, nil
		}
	}
	return p.Connect.AwaitStableOffsets(ctx, p.Connector, stableQuiet, stableWithin)
}

// resolveSource finds the cluster at the effective addresses of a source client.
func (p Probe) resolveSource(ctx context.Context, config connectrest.Config, client mm2config.Client) offsetmap.Fact[string] {
	if addresses, key := (mm2config.Settings{Config: config}).Bootstrap(client); key != mm2config.KeySourceBootstrap {
		config = maps.Clone(config)
		config[mm2config.KeySourceBootstrap] = addresses
	}
	return resolve(ctx, p.ResolveSource, config)
}

func resolve(ctx context.Context, r Resolver, config connectrest.Config) offsetmap.Fact[string] {
	if r == nil {
		return offsetmap.NotKnown[string](errNoResolver)
	}
	id, err := r(ctx, config)
	if err == nil && id == "" {
		err = kafkaread.ErrNoClusterID
	}
	return fact(id, err)
}

func (p Probe) observeSource(ctx context.Context, f *Facts) {
	if p.measureSource(ctx, f) {
		f.Open = describeHeld(ctx, p.Source, setOf(f.Ranges, func(r offsetmap.Range) bool { return isHeld(r.Stable, r.End) }))
	}
}

// measureSource reads the source's topics and their offset ranges. It returns false if the topics are unknown.
func (p Probe) measureSource(ctx context.Context, f *Facts) bool {
	f.Source = fact(readCluster(ctx, p.Source, f.Topics))
	source, ok := f.Source.Get()
	if ok {
		f.Ranges, f.unmeasured = measured(kafkaread.RangesOf(ctx, p.Source, source.described(f.Topics)))
	}
	return ok
}

// observeEarlier measures the topics of earlier plans. Their target end offsets are unknown
// if their target names are.
func (p Probe) observeEarlier(ctx context.Context, all Facts) offsetmap.Fact[byPartition[offsetmap.Measured]] {
	if len(p.Earlier) == 0 {
		return offsetmap.Absent[byPartition[offsetmap.Measured]]()
	}
	f := Facts{Topics: collect.SortedUnique(p.Earlier), Connector: all.Connector, given: all.given}
	p.measureSource(ctx, &f)
	p.observeTarget(ctx, &f, f.config())
	return fact(f.Measured(func(topic string) string {
		name, _ := TargetTopic(f.config(), topic)
		return name
	}))
}

func (p Probe) observeTarget(ctx context.Context, f *Facts, config connectrest.Config) {
	var names []string
	for _, t := range f.Topics {
		if name, err := TargetTopic(config, t); err == nil {
			names = append(names, name)
		}
	}
	f.Target = fact(readCluster(ctx, p.Target, names))
	target, ok := f.Target.Get()
	if !ok {
		return
	}
	f.TargetTails, f.unfinishedStates = measured(kafkaread.TailsOf(ctx, p.Target, target.described(names)))
	f.TargetOpen = describeHeld(ctx, p.Target, setOf(f.TargetTails, func(t Tail) bool { return isHeld(t.Stable, t.End) }))
}

// ReachedBy returns a resolver that connects to the addresses under the config's
// key, such as "source.cluster.bootstrap.servers", and asks for the cluster id.
// The options say how to connect (TLS, SASL, dialer); the credentials of the
// config itself are not used, since they may be references that only the worker
// resolves.
//
// The addresses are resolved from this process, so the worker may reach a different
// cluster at the same addresses.
func ReachedBy(key string, opts ...kgo.Opt) Resolver {
	return func(ctx context.Context, config connectrest.Config) (string, error) {
		value, set, err := mm2config.Settings{Config: config}.Get(key)
		switch {
		case err != nil:
			return "", err
		case !set:
			return "", fmt.Errorf("%s is not set", key)
		}
		seeds, err := userfile.Brokers(value)
		if err != nil {
			return "", fmt.Errorf("%s: %w", key, err)
		}
		// The last SeedBrokers option takes precedence.
		id, err := ClusterID(ctx, append(slices.Clone(opts), kgo.SeedBrokers(seeds...))...)
		if err != nil {
			return "", fmt.Errorf("%s %s: %w", key, strings.Join(seeds, ","), err)
		}
		return id, nil
	}
}

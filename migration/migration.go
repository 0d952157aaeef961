package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/answers"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/sharedlock"
	"github.com/flinkmm2/flinkmm2/kube/flinkoperator"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Cluster gives access to one Kafka cluster: an admin client for metadata, and
// client options for reading records.
type Cluster struct {
	Admin Admin
	// Options connect to the same cluster as Admin: seed brokers, TLS, SASL and dialer.
	// Watch, Preflight and MakePlan use them to read records. Those steps set the
	// partitions, offsets and isolation level themselves.
	Options []kgo.Opt
}

// Admin is the part of a Kafka admin client that a migration needs.
// *kadm.Client satisfies it. A cutover uses it concurrently.
type Admin interface {
	preflight.Admin

	// CommitBoundary calls this on the source. It is the only write.
	CommitOffsets(ctx context.Context, group string, offsets kadm.Offsets) (kadm.OffsetResponses, error)

	// Start and AcceptanceList call this on the target, for the baseline.
	FetchManyOffsets(ctx context.Context, groups ...string) kadm.FetchOffsetsResponses
}

// Connect is the part of a Connect REST client that a migration needs.
// *connectrest.Client satisfies it. A cutover uses it concurrently.
// On workers with exactly-once support, it must also have the methods Validate and FenceTasks of that client.
type Connect interface {
	preflight.Connect
	Create(ctx context.Context, req connectrest.CreateRequest) (connectrest.ConnectorInfo, error)
	CreateThenStop(ctx context.Context, req connectrest.CreateRequest, idle connectrest.Config) (connectrest.ConnectorInfo, error)
	AwaitStopped(ctx context.Context, name string) (connectrest.Status, error)
	AwaitOffsets(ctx context.Context, name string, want func([]connectrest.Offset) error, within time.Duration) ([]connectrest.Offset, error)
	AlterOffsetsInParts(ctx context.Context, name string, offsets []connectrest.Offset, opts ...connectrest.PartsOption) error
	ReplaceConfig(ctx context.Context, name string, config connectrest.Config) (connectrest.ConnectorInfo, error)
	Stop(ctx context.Context, name string) error
	Resume(ctx context.Context, name string) error
	ListConnectors(ctx context.Context, expand ...connectrest.Expansion) (connectrest.ConnectorList, error)
	Delete(ctx context.Context, name string) error
}

// Config identifies the clusters, the Connect worker and the connector of a migration.
type Config struct {
	Source  Cluster
	Target  Cluster
	Connect Connect

	// Connector is the connector's name. Connect stores the offsets under this name.
	Connector string
	// ConnectorConfig is the config that Create gives the connector. Preflight, MakePlan,
	// Apply, Verify and Start refuse a connector whose config differs, except in secrets.
	// If it is nil, those steps use the config that the worker has, and Create fails.
	// Watch and the rollback methods ignore it. With Strimzi, see [WithConnectorResource].
	ConnectorConfig connectrest.Config
	// Rename maps source topics to target topics of another name. [preflight.Renamed] adds the
	// settings for it to ConnectorConfig, which must be set. Include the topics of earlier waves.
	Rename map[string]string

	// Topics are the source topics to migrate. If it is empty, the topics in the Flink
	// job's state are migrated.
	Topics []string

	// Journal records every operation. It is required. Store it with the plan.
	Journal journal.Journal
}

// A Migration moves the offsets of a stopped Flink job to MirrorMaker 2, and back in a
// rollback. The package documentation lists the steps in order.
//
// Every step can be run again. A Migration keeps no state between steps: each step
// reads the clusters, the worker and the journal again.
type Migration struct {
	source, target  Cluster
	connect         Connect
	connector       string   // its name
	topics          []string // see Config.Topics
	journalStore    journal.Journal
	connectorConfig connectrest.Config // as the worker shows it; nil when none was given

	resource *connectorResource // nil unless Strimzi owns the connector
	service  Service            // zero without a state topic

	log             *slog.Logger
	now             func() time.Time
	sleep           func(context.Context, time.Duration) error
	actor           string
	host            string
	job             *journal.JobIdentity
	locks           []*sharedlock.Lock
	observers       []Observer
	tool            offsetmap.Tool
	lifetime        time.Duration
	flushTimeout    time.Duration
	readBack        time.Duration
	stopWait        time.Duration
	startWait       time.Duration
	windows         windows
	principals      preflight.Principals
	connectTopics   preflight.ConnectTopics
	resolveProducer preflight.Resolver
	resolveSource   preflight.Resolver
	flink           preflight.Flink
	flinkJob        flinkrest.Job
	operator        *flinkoperator.Job
	predecessor     predecessor.Reader
	checks          []preflight.Check
	saveBackup      func(context.Context, *OffsetsBackup) error

	readState    func(context.Context, *observer) engine.Observed // reads the live state
	readAccount  func(context.Context, *service.Connector) (verify.Account, error)
	configDigest func(map[string]string) (string, error)

	delivery       preflight.DeliveryReader
	deliverySet    bool
	deliveryBounds preflight.DeliveryBounds

	partOfJob bool

	drainLimit   time.Duration // 0 without WithDrain
	drainWaivers []offsetmap.Acceptance

	sharedAnswers
}

type sharedAnswers = answers.Holder

// shared returns what the caller has already read.
func (m *Migration) shared() *answers.Shared { return answers.In(&m.sharedAnswers) }

const defaultStartWait = time.Minute

// New returns a Migration for cfg. It does not contact the clusters. It returns an error
// if a client, client options or the journal is missing, or if the connector name or an
// option is invalid.
func New(cfg Config, opts ...Option) (*Migration, error) {
	config, renameErr := preflight.Renamed(cfg.ConnectorConfig, cfg.Rename)
	if renameErr != nil && cfg.ConnectorConfig == nil {
		renameErr = errors.New("no connector config, which Rename needs")
	}
	given, nameErr := namedConfig(cfg.Connector, config)
	host, _ := os.Hostname() // it is only informational
	m := &Migration{
		source:          cfg.Source,
		target:          cfg.Target,
		connect:         cfg.Connect,
		connector:       cfg.Connector,
		topics:          cfg.Topics,
		journalStore:    cfg.Journal,
		connectorConfig: given,
		log:             slog.New(slog.DiscardHandler),
		now:             time.Now,
		sleep:           ctxtime.Sleep,
		actor:           cmp.Or(program.User(), fmt.Sprintf("uid %d", os.Getuid())), // container images often have no user database
		host:            host,
		tool:            offsetmap.Tool{Name: "flinkmm2", Version: "devel"},
		flushTimeout:    30 * time.Second,
		readBack:        time.Minute,
		stopWait:        2 * time.Minute,
		startWait:       defaultStartWait,
		windows:         windows{observation: defaultWindow},
		readState:       func(ctx context.Context, o *observer) engine.Observed { return o.readClusterState(ctx) },
		readAccount:     verify.AccountFor,
		configDigest:    offsetmap.ConfigDigest,
		resolveProducer: preflight.ReachedBy("producer.override.bootstrap.servers", cfg.Target.Options...),
		resolveSource:   preflight.ReachedBy("source.cluster.bootstrap.servers", cfg.Source.Options...),
	}
	for _, o := range opts {
		if o != nil {
			o(m)
		}
	}
	m.lifetime = cmp.Or(m.lifetime, offsetmap.DefaultLifetime)
	err := errors.Join(m.checkParts(), connectrest.CheckName(cfg.Connector), prefixed("rename", renameErr), nameErr,
		m.windows.check(m.lifetime), m.principals.Check(), m.connectTopics.Check(), m.service.check(), m.checkDrainOption())
	if err != nil {
		return nil, fmt.Errorf("new migration: %w", err)
	}
	if !m.deliverySet {
		m.delivery = delivery.New(cfg.Source.Options, cfg.Target.Options, m.deliveryBounds)
	}
	return m, nil
}

// checkParts returns an error for each part of the config or the options that is missing or invalid.
func (m *Migration) checkParts() (err error) {
	reject := func(invalid bool, problem string) {
		if invalid {
			err = errors.Join(err, errors.New(problem))
		}
	}
	isNil := jsonfile.IsNil
	reject(isNil(m.source.Admin), "no source admin client")
	reject(isNil(m.target.Admin), "no target admin client")
	reject(len(m.source.Options) == 0, "no source client options (Watch needs them to read records)")
	reject(len(m.target.Options) == 0, "no target client options (Watch needs them to read records)")
	reject(isNil(m.connect), "no Connect client")
	reject(isNil(m.journalStore), "no journal")
	reject(strings.TrimSpace(m.actor) == "", "the name passed to WithActor is blank")
	// Ignoring these nil values would silently skip the locking or the Flink checks.
	for _, l := range m.locks {
		reject(isNil(l.Locker), "a lock passed to WithLock is nil")
	}
	reject(m.flink != nil && isNil(m.flink), "the server passed to WithFlink is nil")
	if m.operator != nil {
		reject(m.flink == nil || isNil(m.operator.API), "WithFlinkOperator needs a job with an API, and WithFlink")
	}
	if r := m.resource; r != nil {
		reject(isNil(r.api), "WithConnectorResource: the API is nil")
		_, invalid := strimzi.ParseRef(r.ref.String())
		err = errors.Join(err, prefixed("WithConnectorResource", invalid))
	}
	if m.flink != nil && !m.jobComesFromOperator() {
		err = errors.Join(err, prefixed("the job passed to WithFlink", m.flinkJob.Check()))
	}
	return err
}

// namedConfig returns config as the worker reports it, with the connector's name added.
func namedConfig(name string, config connectrest.Config) (connectrest.Config, error) {
	if config == nil {
		return nil, nil
	}
	if n, ok := config["name"]; ok && n != name {
		return nil, fmt.Errorf("the connector config has the name %q, but the migration is for connector %q", n, name)
	}
	named := maps.Clone(config)
	named["name"] = name
	return named, nil
}

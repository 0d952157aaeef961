package preflight

import (
	"context"
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/lint"
)

// ErrTemplate is returned when a [Template] is incomplete or invalid. The error lists every
// invalid field.
var ErrTemplate = errors.New("cannot generate a config from the template")

// Naming selects how the target topics are named.
type Naming string

const (
	// KeepNames keeps the source topic names (IdentityReplicationPolicy).
	KeepNames Naming = "keep"
	// AliasInFront prefixes each name with the source alias and a dot (DefaultReplicationPolicy).
	AliasInFront Naming = "alias"
)

// Template is the input of [GenerateConfig]. It holds the settings that have no safe default.
type Template struct {
	// Version is the version of the worker's plugin. It must be 3.6 or later.
	Version connectrest.Version
	// SourceAlias is part of every stored offset, so it must never change.
	SourceAlias string
	// TargetAlias is by default "target".
	TargetAlias                      string
	SourceBootstrap, TargetBootstrap []string // HOST:PORT
	// Topics are names, not regexes.
	Topics []string
	// TopicPattern is a Java regex that also selects later topics. By default, there is none.
	TopicPattern string
	// Naming is required. It must produce the topic names that the old job wrote to.
	Naming Naming
	// Isolation is the old job's isolation level.
	Isolation offsetmap.Isolation
	// Tasks is how many tasks share the partitions, 1 or more.
	Tasks int
	// TargetBrokers is the number of target brokers, which limits the replication factors.
	// Zero means unknown, and is allowed only for 3.9 and later.
	TargetBrokers int
	// MaxRequestSize is the data producer's max.request.size, in bytes. It must be at least the
	// size of the largest source record. Zero keeps Kafka's default of 1 MiB.
	MaxRequestSize int
	// Compression is the data producer's compression.type: gzip, snappy, lz4 or zstd. By default,
	// the worker's setting applies, which is none unless its config file changes it.
	Compression string
	// ProducerBootstrap lists the target's brokers if the worker belongs to another cluster.
	// Leave it empty if the worker's own cluster is the target.
	ProducerBootstrap []string
	// SourceSecurity, TargetSecurity and ProducerSecurity hold security.protocol,
	// ssl.* and sasl.* without a prefix. A secret is a reference to a config provider
	// of the worker, such as ${file:/etc/kafka/secrets:password}.
	SourceSecurity, TargetSecurity, ProducerSecurity connectrest.Config
	// ExactlyOnceWorkers is the result of [ExactlyOnceWorkers].
	ExactlyOnceWorkers bool
	// ExactlyOnceJob means that the old job's sink is exactly-once. The connector keeps that guarantee
	// only with ExactlyOnceWorkers.
	ExactlyOnceJob bool
}

// GeneratedConfig is a connector's config with a reason for each key.
type GeneratedConfig struct {
	Config connectrest.Config `json:"config"`
	// Reasons explains why each key is set.
	Reasons map[string]string `json:"reasons"`
	// Left explains why keys that a reader might expect are omitted.
	Left map[string]string `json:"left"`
	// LeftFrom holds the properties, as they are written, that each key in Left stands for.
	// Only [ConvertFlow] sets it.
	LeftFrom map[string][]string `json:"leftFrom,omitempty"`
	// Needed lists the keys in Left without which the connector does not behave as the flow did, sorted.
	// Add them to the config or to the workers, as Left says. Only [ConvertFlow] sets it.
	//
	// Deprecated: It only joins the packages of this module. Left has every key, and what to do about it.
	Needed []string `json:"needed,omitempty"`
}

// GenerateConfig generates the config of a MirrorSourceConnector that only copies
// records. Any finding that [Lint] reports for the result cannot be fixed by changing the
// config. Every error wraps [ErrTemplate].
//
// The result has Kafka's default batches and buffers, which suit only a light load. Pass it to [Probe.Tune].
func GenerateConfig(t Template) (GeneratedConfig, error) {
	template := lint.Template[Naming](t)
	if err := template.Check(); err != nil {
		return GeneratedConfig{}, fmt.Errorf("%w: %w", ErrTemplate, err)
	}
	return GeneratedConfig(template.Generate()), nil
}

// PlaintextSecrets returns the sorted keys of a connector's config whose values contain a secret
// instead of a reference to a config provider.
func PlaintextSecrets(config connectrest.Config) (keys []string) {
	return lint.PlaintextSecrets(config)
}

// MentionsGroups reports whether a config asks for the offsets of consumer groups to be
// translated. The connectors of a flow often share their settings, so the config may be that
// of a MirrorSourceConnector.
func MentionsGroups(config connectrest.Config) bool { return lint.MentionsGroups(config) }

// Tune returns a copy of a config with the tasks, batches and buffers that fit the load of [Probe.Topics], as
// init chooses them. It takes the config's tasks.max as the job's parallelism. A config without compression gets the source's.
//
// Tune needs [Probe.SourceOptions] and [Probe.TargetOptions], and fails if the source cannot be read.
// The workers must allow producer overrides, which is the default. With [Probe.Connect], it also sizes the
// transactions of workers with exactly-once support.
func (p Probe) Tune(ctx context.Context, config connectrest.Config) (connectrest.Config, error) {
	if len(p.SourceOptions) == 0 || len(p.TargetOptions) == 0 || len(p.Topics) == 0 {
		return nil, errors.New("tuning a config needs Probe.SourceOptions, Probe.TargetOptions and Probe.Topics")
	}
	load, err := capacity.Observe(ctx, p.SourceOptions, p.TargetOptions, config, p.Topics)
	if err != nil {
		return nil, fmt.Errorf("observe the load: %w", err)
	}
	load.IsTransactional, _ = ExactlyOnceWorkers(ctx, p.Connect) // a draft suggests what is missing
	return load.Fit(config), nil
}

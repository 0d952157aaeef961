package mm2config

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Keys of the connector's config that more than one place reads.
const (
	KeySourceAlias       = "source.cluster.alias"
	KeyTargetAlias       = "target.cluster.alias"
	KeySourceBootstrap   = "source.cluster.bootstrap.servers"
	KeyTargetBootstrap   = "target.cluster.bootstrap.servers"
	KeyProducerBootstrap = "producer.override.bootstrap.servers"
	KeyReset             = "auto.offset.reset"
	KeyIsolation         = "isolation.level"
	KeyGroup             = "group.id"
	KeyExactlyOnce       = "exactly.once.support"
	KeyIdempotence       = ProducerPrefix + "enable.idempotence"
	KeyTasks             = "tasks.max"
	KeyBatchSize         = ProducerPrefix + "batch.size"
	KeyRequestSize       = ProducerPrefix + "max.request.size"
	KeyBufferMemory      = ProducerPrefix + "buffer.memory"
	KeyProducerCodec     = ProducerPrefix + "compression.type"
)

// DefaultBufferMemory is ProducerConfig's default of buffer.memory.
const DefaultBufferMemory = 32 << 20

// OffsetsSegmentMs is a segment.ms that keeps the workers' offsets topic small, even if every transaction writes to it.
const OffsetsSegmentMs = "600000"

// Settings reads a connector's config as Kafka's ConfigDef does.
type Settings struct {
	Config map[string]string
	Read   *[]string // if not nil, collects the keys that are read
}

// Reference returns the config provider references in a value. Only the worker can resolve them.
func Reference(value string) string {
	const secret = "password"
	return strings.ReplaceAll(offsetmap.RedactSetting(secret, value), offsetmap.RedactSetting(secret, "x"), "")
}

// Get returns the trimmed value of a key (ConfigDef.parseType), and whether the key is set.
// It fails if the value refers to a config provider, which only the worker can resolve.
func (s Settings) Get(key string) (string, bool, error) {
	v, set := s.Config[key]
	if s.Read != nil {
		*s.Read = append(*s.Read, key)
	}
	if ref := Reference(v); ref != "" {
		return "", true, fmt.Errorf("%s refers to a config provider (%s), which only the worker resolves", key, ref)
	}
	return userfile.Trim(v), set, nil
}

// GetOr returns the value of a key, or its default when the key is not there.
func (s Settings) GetOr(key, def string) (string, error) {
	v, set, err := s.Get(key)
	if !set {
		v = def
	}
	return v, err
}

// Flag returns the value of a BOOLEAN key, or def if the key is not set.
func (s Settings) Flag(key, def string) (bool, error) {
	v, err := s.GetOr(key, def)
	if err != nil {
		return false, err
	}
	return ParseFlag(key, v)
}

// MayBeOn reports whether a BOOLEAN key is true or cannot be read.
func (s Settings) MayBeOn(key, def string) bool {
	on, err := s.Flag(key, def)
	return on || err != nil
}

// ParseFlag reads a BOOLEAN as ConfigDef.parseType does.
func ParseFlag(key, v string) (bool, error) {
	switch {
	case strings.EqualFold(v, "true"):
		return true, nil
	case strings.EqualFold(v, "false"):
		return false, nil
	}
	return false, fmt.Errorf("%s is %q, neither true nor false", key, v)
}

// ExactlyOnce reports whether the config requires exactly-once support. A worker without that
// support rejects such a config. By default the connector follows the worker's setting
// (SourceConnectorConfig.ExactlyOnceSupportLevel).
func (s Settings) ExactlyOnce() (bool, error) {
	v, err := s.GetOr(KeyExactlyOnce, "requested")
	return strings.EqualFold(v, "required"), err
}

// CommitsEachPoll reports whether each poll is a transaction, given workers with exactly-once support.
func (s Settings) CommitsEachPoll() bool {
	boundary, _ := s.GetOr("transaction.boundary", "poll")
	return strings.EqualFold(boundary, "poll")
}

// ProducerPrefix is the prefix of the data producer's settings
// (ConnectorConfig.CONNECTOR_CLIENT_PRODUCER_OVERRIDES_PREFIX).
const ProducerPrefix = "producer.override."

// OffsetClientPrefixes returns the prefixes of the clients with which workers that have exactly-once support read
// a connector's offsets and fence its tasks. Both must reach the data producer's cluster.
func OffsetClientPrefixes() []string { return []string{"consumer.override.", "admin.override."} }

// HasOwnOffsetClients reports whether the config is for exactly-once workers of another cluster than the target.
func (s Settings) HasOwnOffsetClients() bool {
	return s.IsSet(KeyProducerBootstrap) && s.IsSet("consumer.override."+BootstrapServers)
}

// OverridePrefixes returns the prefixes of all clients that the workers create for a connector.
func OverridePrefixes() []string { return append(OffsetClientPrefixes(), ProducerPrefix) }

// Consumer returns a setting of the replication consumer and the key that it comes from. The
// key is empty when the setting is not set.
func (s Settings) Consumer(name string) (value, key string, err error) {
	for _, key := range SourceConsumer.Keys(name) {
		if v, set, err := s.Get(key); set {
			return v, key, err
		}
	}
	return "", "", nil
}

// Isolation returns the isolation level of the replication consumer, which by default is read_uncommitted.
func (s Settings) Isolation() (offsetmap.Isolation, error) {
	level, _, err := s.Consumer(KeyIsolation)
	return cmp.Or(offsetmap.Isolation(level), offsetmap.ReadUncommitted), err
}

// Bootstrap returns the addresses that a client connects to, as the config has them, and
// their key.
func (s Settings) Bootstrap(client Client) (addresses, key string) {
	key, _ = client.Key(s.Config, BootstrapServers)
	return s.Config[key], key
}

// SeparateSourceAdmin reports whether the source admin client has other addresses than the
// consumer.
func (s Settings) SeparateSourceAdmin() bool {
	consumer, _ := s.Bootstrap(SourceConsumer)
	admin, _ := s.Bootstrap(SourceAdmin)
	return admin != consumer
}

// Idempotent reports whether the data producer is idempotent. It is if the config enables
// idempotence, or requires exactly-once
// (Worker.exactlyOnceSourceTaskProducerConfigs).
func (s Settings) Idempotent() (bool, error) {
	once, err := s.ExactlyOnce()
	on, errOn := s.Flag(KeyIdempotence, "false")
	if once || on {
		return true, nil
	}
	return false, errors.Join(err, errOn)
}

// IsSet reports whether the connector's config sets a key. For a consumer setting, either prefix counts.
func (s Settings) IsSet(key string) bool {
	if name, ok := strings.CutPrefix(key, "source.consumer."); ok {
		_, from, _ := s.Consumer(name)
		return from != ""
	}
	_, set := s.Config[key]
	return set
}

// Milliseconds returns a LONG setting as a duration. It returns false if the value is not a
// number or refers to a config provider.
func (s Settings) Milliseconds(key, def string) (time.Duration, bool) {
	v, _ := s.GetOr(key, def)
	n, err := strconv.ParseInt(v, 10, 64)
	const longest = math.MaxInt64 / int64(time.Millisecond) // Long.MAX_VALUE is a common way to write "for ever"
	return time.Duration(min(n, longest)) * time.Millisecond, err == nil
}

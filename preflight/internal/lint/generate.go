package lint

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The values of preflight.Naming.
const (
	KeepNames    = "keep"
	AliasInFront = "alias"
)

// Template has the fields of preflight.Template, which documents them. Convert a value of that type with
// Template[preflight.Naming](t).
type Template[Naming ~string] struct {
	Version                                          connectrest.Version
	SourceAlias                                      string
	TargetAlias                                      string
	SourceBootstrap, TargetBootstrap                 []string
	Topics                                           []string
	TopicPattern                                     string
	Naming                                           Naming
	Isolation                                        offsetmap.Isolation
	Tasks                                            int
	TargetBrokers                                    int
	MaxRequestSize                                   int
	Compression                                      string
	ProducerBootstrap                                []string
	SourceSecurity, TargetSecurity, ProducerSecurity connectrest.Config
	ExactlyOnceWorkers, ExactlyOnceJob               bool
}

// GeneratedConfig has the fields of preflight.GeneratedConfig, which documents them.
type GeneratedConfig struct {
	Config   connectrest.Config
	Reasons  map[string]string
	Left     map[string]string
	LeftFrom map[string][]string
	Needed   []string
}

// Generate returns the config of a template that has passed [Template.Check].
func (t Template[_]) Generate() GeneratedConfig {
	g := GeneratedConfig{Config: connectrest.Config{}, Reasons: map[string]string{}, Left: map[string]string{}}
	t.setCopyKeys(g)
	t.byVersion(g)
	t.producer(g)
	t.setGuarantee(g)
	security := map[string]connectrest.Config{"source.cluster.": t.SourceSecurity, "target.cluster.": t.TargetSecurity, mm2config.ProducerPrefix: t.ProducerSecurity}
	if t.ExactlyOnceWorkers && len(t.ProducerBootstrap) > 0 {
		for _, prefix := range mm2config.OffsetClientPrefixes() {
			g.set(prefix+mm2config.BootstrapServers, strings.Join(t.ProducerBootstrap, ","),
				"workers with exactly-once support read the offsets and fence old tasks on the cluster that records are written to")
			security[prefix] = t.ProducerSecurity
		}
	}
	for side, settings := range security {
		for key, value := range settings {
			g.set(side+key, value, "a security setting for the cluster; secrets stay in the worker's config provider")
		}
	}
	return g
}

func (g GeneratedConfig) set(key, value, why string) {
	g.Config[key], g.Reasons[key] = value, why
}

// Check returns everything that is wrong with a template.
func (t Template[_]) Check() error {
	var found []error
	bad := func(field, format string, args ...any) {
		found = append(found, fmt.Errorf("%s: %w", field, fmt.Errorf(format, args...)))
	}
	switch {
	case !t.Version.Known():
		bad("version", "%s is not a version of Kafka", t.Version)
	case !t.Version.AtLeast(3, 6):
		bad("version", "%s is older than 3.6, the first version that can alter offsets", t.Version)
	}
	// An alias is used in topic names, metrics and client ids.
	for field, alias := range map[string]string{"source alias": t.SourceAlias, "target alias": t.targetAlias()} {
		if alias == "" {
			bad(field, "missing")
		} else if !topicText.MatchString(alias) {
			bad(field, "%q has characters that are not allowed in a topic name", alias)
		}
	}
	if t.SourceAlias == t.targetAlias() {
		bad("target alias", "%q is also the source alias: every topic would count as a replication cycle", t.SourceAlias)
	}
	if t.Naming == AliasInFront && strings.Contains(t.SourceAlias+t.targetAlias(), ".") {
		bad("source alias", "an alias must not contain a dot, because the dot separates the alias from the topic name")
	}
	for field, servers := range map[string][]string{
		"source bootstrap": t.SourceBootstrap, "target bootstrap": t.TargetBootstrap, "producer bootstrap": t.ProducerBootstrap,
	} {
		if len(servers) == 0 && field != "producer bootstrap" {
			bad(field, "missing")
		}
		for _, s := range servers {
			if !isHostPort(s) {
				bad(field, "%q is not HOST:PORT", s)
			}
		}
	}
	t.checkTopics(bad)
	if t.Naming != KeepNames && t.Naming != AliasInFront {
		bad("naming", "%q, want %s or %s: it must match the topic names that the old job wrote to", t.Naming, KeepNames, AliasInFront)
	}
	if t.Isolation != offsetmap.ReadCommitted && t.Isolation != offsetmap.ReadUncommitted {
		bad("isolation", "%q, want %s or %s: it must match the old job's isolation level",
			t.Isolation, offsetmap.ReadCommitted, offsetmap.ReadUncommitted)
	}
	if t.Tasks < 1 {
		bad("tasks", "%d, want at least 1", t.Tasks)
	}
	switch {
	case t.TargetBrokers < 0:
		bad("target brokers", "%d", t.TargetBrokers)
	case t.TargetBrokers == 0 && t.Version.Known() && !t.Version.AtLeast(3, 9):
		bad("target brokers", "missing: versions before 3.9 always create an offset-syncs topic, and replication stalls if there are too few brokers for it")
	}
	if t.MaxRequestSize < 0 {
		bad("max request size", "%d", t.MaxRequestSize)
	}
	if !slices.Contains([]string{"", "gzip", "snappy", "lz4", "zstd"}, t.Compression) {
		bad("compression", "%q, want gzip, snappy, lz4 or zstd", t.Compression)
	}
	if len(t.ProducerBootstrap) == 0 && len(t.ProducerSecurity) > 0 {
		bad("producer security", "security settings for the producer are set, but its bootstrap servers are not")
	}
	for field, settings := range map[string]connectrest.Config{"source security": t.SourceSecurity, "target security": t.TargetSecurity, "producer security": t.ProducerSecurity} {
		checkSecurity(field, settings, bad)
	}
	slices.SortFunc(found, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(found...)
}

func (t Template[_]) checkTopics(bad func(field, format string, args ...any)) {
	if len(t.Topics) == 0 {
		bad("topics", "missing")
	}
	if _, _, err := mm2config.CompileJobPattern(t.TopicPattern); err != nil {
		bad("topic pattern", "%w", err)
	}
	p := mm2config.Policy{SourceAlias: t.SourceAlias, TargetAlias: t.targetAlias(), Separator: ".", InternalSeparator: ".", Identity: t.Naming == KeepNames}
	for i, topic := range t.Topics {
		switch err := offsetmap.ValidateTopic(topic); {
		case err != nil:
			bad("topics", "%w", err)
			continue
		case slices.Contains(t.Topics[:i], topic):
			bad("topics", "%s is listed twice", topic)
		case p.IsInternal(topic, !t.Version.AtLeast(4, 0)):
			bad("topics", "%s counts as an internal topic, and is never copied", topic)
		case p.Identity && p.LooksLikeHeartbeat(topic):
			bad("topics", "%s would be written to %s, since its name ends in heartbeats", topic, p.Target(topic))
		case p.IsCycle(topic) && t.SourceAlias != t.targetAlias():
			bad("topics", "%s begins with the target's alias, which counts as a replication cycle", topic)
		}
		if err := offsetmap.ValidateTopic(p.Target(topic)); err != nil {
			bad("topics", "%s would be written to %w", topic, err)
		}
	}
}

func (t Template[_]) targetAlias() string { return cmp.Or(t.TargetAlias, "target") }

func isHostPort(s string) bool {
	host, port, err := net.SplitHostPort(s)
	if err != nil || host == "" || strings.ContainsAny(s, " ,") {
		return false
	}
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n > 0
}

// checkSecurity allows only the security settings that are read under a cluster prefix
// (MirrorClientConfig.CLIENT_CONFIG_DEF), and rejects plaintext secrets.
func checkSecurity(field string, settings connectrest.Config, bad func(field, format string, args ...any)) {
	for key, value := range settings {
		switch {
		case key != "security.protocol" && !hasPrefix(key, "ssl.", "sasl."):
			bad(field, "%s is not a security setting: use only security.protocol, ssl.* and sasl.*", key)
		case hasSecret(key, value):
			bad(field, "%s contains a secret: store it where a config provider on the worker can read it, and refer to it as ${file:/path:key}", key)
		}
	}
}

// usualReplicas is the replication factor if there are enough brokers.
const usualReplicas = 3

func (t Template[_]) replicas() string {
	return strconv.Itoa(min(usualReplicas, cmp.Or(t.TargetBrokers, usualReplicas)))
}

// setCopyKeys sets the keys that control what is copied, from where and how.
func (t Template[_]) setCopyKeys(g GeneratedConfig) {
	g.set("connector.class", mm2config.SourceClass, "only this connector: MirrorCheckpointConnector and MirrorHeartbeatConnector are not deployed")
	g.set("tasks.max", strconv.Itoa(t.Tasks), "how many tasks share the partitions")
	g.set(mm2config.KeySourceAlias, t.SourceAlias, "part of every stored offset: never change this alias afterwards")
	g.set(mm2config.KeyTargetAlias, t.targetAlias(), "must differ from the source alias, or every topic counts as a replication cycle")
	g.set(mm2config.KeySourceBootstrap, strings.Join(t.SourceBootstrap, ","), "the cluster that records are read from")
	g.set(mm2config.KeyTargetBootstrap, strings.Join(t.TargetBootstrap, ","), "used only by the admin client; the worker's producer writes the records")
	t.setTopics(g)
	if t.Naming == KeepNames {
		g.set("replication.policy.class", mm2config.PolicyPackage+"IdentityReplicationPolicy", "keeps the names that the old job wrote to; "+
			"no mirror may copy these topics in the opposite direction")
	} else {
		g.set("replication.policy.class", mm2config.PolicyDefault, "prefixes each topic name with the source alias")
	}
	g.set("refresh.topics.enabled", "true", "discovers partitions that are added to the source")
	g.set("refresh.topics.interval.seconds", "60", "discovers new partitions within a minute; the default is ten minutes")
	g.set("source.consumer.auto.offset.reset", "earliest", "a partition without a stored offset (cutover offset 0, or a new partition) starts at its first record")
	g.set("source.consumer.allow.auto.create.topics", "false", "the connector does not create a deleted source topic again")
	g.set("source.consumer.isolation.level", string(t.Isolation), "the old job's isolation level; a different level copies more or fewer records")
	g.set("key.converter", byteArrayConverter, "keys are copied byte for byte")
	g.set("value.converter", byteArrayConverter, "values are copied byte for byte")
	g.set("header.converter", byteArrayConverter, "headers are copied byte for byte; the worker's default writes binary headers as base64")
	g.set("errors.tolerance", "none", "a record that cannot be written fails the task and is not skipped")
	g.set("replication.factor", t.replicas(), "applies to topics that MirrorMaker 2 creates; create the target topics in advance")
	g.set("sync.topic.configs.enabled", "false", "the target topics keep their own configs; the sync is enabled by default")
	g.set("sync.topic.acls.enabled", "false", "ACLs are managed separately; the sync is enabled by default")
	g.Left["offset.consistency.enabled"] = "no version of MirrorMaker 2 has this key; it exists only in forks"
	g.Left["transforms"] = "a transform may drop or change records"
	g.Left["topic.creation.*"] = "the Connect framework would create topics with its own settings"
	g.Left["source.consumer.group.id"] = "the group's committed offsets would determine where a partition without a stored offset starts"
}

func (t Template[_]) setTopics(g GeneratedConfig) {
	why := "only the migration's topics"
	if t.TopicPattern != "" {
		why = "the job's topic pattern, and its other topics"
	}
	entries, _ := mm2config.TopicEntries(t.TopicPattern, t.Topics) // Check has compiled the pattern
	g.set("topics", strings.Join(entries, ","), why+"; each entry is a regex, so dots are escaped")
}

// byVersion sets the keys that not every version has.
func (t Template[_]) byVersion(g GeneratedConfig) {
	const heartbeats = "heartbeats.replication.enabled"
	if t.Version.AtLeast(3, 9) {
		g.set(keyEmitSyncs, "false", "no offset syncs are written (KIP-1031); do not set any other offset-syncs key")
	} else {
		g.set("offset-syncs.topic.location", "target", "versions before 3.9 always write offset syncs; on the source, a missing ACL could stall replication")
		g.set("offset-syncs.topic.replication.factor", t.replicas(), "at most the number of target brokers; replication stalls if the topic cannot be created")
		g.Left[keyEmitSyncs] = "added in 3.9; older versions silently ignore this key"
	}
	if t.Version.AtLeast(4, 0) {
		g.set(heartbeats, "false", "otherwise heartbeats topics are copied even if they are not selected (KAFKA-17534)")
	} else {
		g.Left[heartbeats] = "added in 4.0; older versions always copy heartbeats topics"
	}
}

// setGuarantee states that the connector of an exactly-once job depends on the workers' transactions.
func (t Template[_]) setGuarantee(g GeneratedConfig) {
	switch {
	case !t.ExactlyOnceJob || !t.ExactlyOnceWorkers:
	case t.Isolation == offsetmap.ReadCommitted:
		g.set(mm2config.KeyExactlyOnce, "required", "the old job is exactly-once; workers without exactly-once support refuse this config")
	default:
		g.set(mm2config.KeyExactlyOnce, "requested", "the old job is exactly-once, and these workers write each record exactly once; "+
			"they accept the value required only with read_committed")
	}
}

// producer sets the data producer's overrides.
func (t Template[_]) producer(g GeneratedConfig) {
	if len(t.ProducerBootstrap) > 0 {
		g.set(mm2config.KeyProducerBootstrap, strings.Join(t.ProducerBootstrap, ","), "the cluster that records are written to; "+
			"the worker belongs to another cluster and must allow overrides (connector.client.config.override.policy)")
	} else {
		g.Left[mm2config.KeyProducerBootstrap] = "the worker's own cluster is the target"
	}
	const size = "producer.override.max.request.size"
	if t.MaxRequestSize > 0 {
		g.set(size, strconv.Itoa(t.MaxRequestSize), "must fit the largest source record; a larger record fails the task")
	} else {
		g.Left[size] = "Kafka's default of 1 MiB is enough unless the source has larger records"
	}
	if t.MaxRequestSize > mm2config.DefaultBufferMemory {
		g.set(mm2config.KeyBufferMemory, strconv.Itoa(t.MaxRequestSize), "must also fit the largest source record")
	}
	if t.Compression != "" {
		g.set(mm2config.KeyProducerCodec, t.Compression, "MirrorMaker 2 does not keep the source's compression, and the target's max.message.bytes applies to the compressed size")
	}
}

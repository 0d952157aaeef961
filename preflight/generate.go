package preflight

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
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
}

// GenerateConfig generates the config of a MirrorSourceConnector that only copies
// records. Any finding that [Lint] reports for the result cannot be fixed by changing the
// config. Every error wraps [ErrTemplate].
func GenerateConfig(t Template) (GeneratedConfig, error) {
	if err := t.check(); err != nil {
		return GeneratedConfig{}, err
	}
	g := GeneratedConfig{Config: connectrest.Config{}, Reasons: map[string]string{}, Left: map[string]string{}}
	g.setCopyKeys(t)
	g.byVersion(t)
	g.producer(t)
	for side, settings := range map[string]connectrest.Config{"source.cluster.": t.SourceSecurity, "target.cluster.": t.TargetSecurity, mm2config.ProducerPrefix: t.ProducerSecurity} {
		for key, value := range settings {
			g.set(side+key, value, "a security setting for the cluster; secrets stay in the worker's config provider")
		}
	}
	return g, nil
}

func (g *GeneratedConfig) set(key, value, why string) {
	g.Config[key], g.Reasons[key] = value, why
}

// check returns everything that is wrong with a template.
func (t Template) check() error {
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
	if err := checkAlias(t.SourceAlias); err != nil {
		bad("source alias", "%w", err)
	}
	if t.TargetAlias != "" {
		if err := checkAlias(t.TargetAlias); err != nil {
			bad("target alias", "%w", err)
		}
	}
	if t.SourceAlias == t.targetAlias() {
		bad("target alias", "%q is also the source alias: every topic would count as a replication cycle", t.SourceAlias)
	}
	if t.Naming == AliasInFront && strings.Contains(t.SourceAlias+t.targetAlias(), ".") {
		bad("source alias", "an alias must not contain a dot, because the dot separates the alias from the topic name")
	}
	for _, list := range []struct {
		field   string
		servers []string
		needed  bool
	}{{"source bootstrap", t.SourceBootstrap, true}, {"target bootstrap", t.TargetBootstrap, true}, {"producer bootstrap", t.ProducerBootstrap, false}} {
		if list.needed && len(list.servers) == 0 {
			bad(list.field, "missing")
		}
		for _, s := range list.servers {
			if !isHostPort(s) {
				bad(list.field, "%q is not HOST:PORT", s)
			}
		}
	}
	t.checkTopics(bad)
	if t.Naming != KeepNames && t.Naming != AliasInFront {
		bad("naming", "%q, want %s or %s: it must match the topic names that the old job wrote to", t.Naming, KeepNames, AliasInFront)
	}
	if t.Isolation != offsetmap.ReadCommitted && t.Isolation != offsetmap.ReadUncommitted {
		bad("isolation", "%q, want %s or %s: it must match the old job's isolation level", t.Isolation, offsetmap.ReadCommitted, offsetmap.ReadUncommitted)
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
	if found == nil {
		return nil
	}
	slices.SortFunc(found, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return fmt.Errorf("%w: %w", ErrTemplate, errors.Join(found...))
}

func (t Template) checkTopics(bad func(field, format string, args ...any)) {
	if len(t.Topics) == 0 {
		bad("topics", "missing")
	}
	if _, err := mm2config.CompileJavaList(t.TopicPattern); err != nil {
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

func (t Template) targetAlias() string {
	if t.TargetAlias == "" {
		return "target"
	}
	return t.TargetAlias
}

// checkAlias allows only the characters of a topic name, because an alias is used in topic
// names, metrics and client ids.
func checkAlias(alias string) error {
	switch {
	case alias == "":
		return errors.New("missing")
	case !topicText.MatchString(alias):
		return fmt.Errorf("%q has characters that are not allowed in a topic name", alias)
	}
	return nil
}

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
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		switch value := settings[key]; {
		case key != "security.protocol" && !strings.HasPrefix(key, "ssl.") && !strings.HasPrefix(key, "sasl."):
			bad(field, "%s is not a security setting: use only security.protocol, ssl.* and sasl.*", key)
		case hasSecret(key, value):
			bad(field, "%s contains a secret: store it where a config provider on the worker can read it, and refer to it as ${file:/path:key}", key)
		}
	}
}

// usualReplicas is the replication factor if there are enough brokers.
const usualReplicas = 3

func (t Template) replicas() int {
	if t.TargetBrokers == 0 {
		return usualReplicas
	}
	return min(usualReplicas, t.TargetBrokers)
}

// setCopyKeys sets the keys that control what is copied, from where and how.
func (g *GeneratedConfig) setCopyKeys(t Template) {
	const bytesOf = "org.apache.kafka.connect.converters.ByteArrayConverter"
	g.set("connector.class", mirrorSource, "only this connector: MirrorCheckpointConnector and MirrorHeartbeatConnector are not deployed")
	g.set("tasks.max", strconv.Itoa(t.Tasks), "how many tasks share the partitions")
	g.set(mm2config.KeySourceAlias, t.SourceAlias, "part of every stored offset: never change this alias afterwards")
	g.set(mm2config.KeyTargetAlias, t.targetAlias(), "must differ from the source alias, or every topic counts as a replication cycle")
	g.set(mm2config.KeySourceBootstrap, strings.Join(t.SourceBootstrap, ","), "the cluster that records are read from")
	g.set(mm2config.KeyTargetBootstrap, strings.Join(t.TargetBootstrap, ","), "used only by the admin client; the worker's producer writes the records")
	g.setTopics(t)
	if t.Naming == KeepNames {
		g.set("replication.policy.class", mm2config.PolicyPackage+"IdentityReplicationPolicy", "keeps the names that the old job wrote to; no mirror may copy these topics in the opposite direction")
	} else {
		g.set("replication.policy.class", mm2config.PolicyDefault, "prefixes each topic name with the source alias")
	}
	g.set("refresh.topics.enabled", "true", "discovers partitions that are added to the source")
	g.set("refresh.topics.interval.seconds", "60", "discovers new partitions within a minute; the default is ten minutes")
	g.set("source.consumer.auto.offset.reset", "earliest", "a partition without a stored offset (cutover offset 0, or a new partition) starts at its first record")
	g.set("source.consumer.isolation.level", string(t.Isolation), "the old job's isolation level; a different level copies more or fewer records")
	g.set("key.converter", bytesOf, "keys are copied byte for byte")
	g.set("value.converter", bytesOf, "values are copied byte for byte")
	g.set("header.converter", bytesOf, "headers are copied byte for byte; the worker's default writes binary headers as base64")
	g.set("errors.tolerance", "none", "a record that cannot be written fails the task and is not skipped")
	g.set("replication.factor", strconv.Itoa(t.replicas()), "applies to topics that MirrorMaker 2 creates; create the target topics in advance")
	g.set("sync.topic.configs.enabled", "false", "the target topics keep their own configs; the sync is enabled by default")
	g.set("sync.topic.acls.enabled", "false", "ACLs are managed separately; the sync is enabled by default")
	g.Left["offset.consistency.enabled"] = "no version of MirrorMaker 2 has this key; it exists only in forks"
	g.Left["transforms"] = "a transform may drop or change records"
	g.Left["topic.creation.*"] = "the Connect framework would create topics with its own settings"
	g.Left["source.consumer.group.id"] = "the group's committed offsets would determine where a partition without a stored offset starts"
}

// setTopics selects the pattern, and each topic that it does not match.
func (g *GeneratedConfig) setTopics(t Template) {
	var entries []string
	why := "only the migration's topics"
	pattern, _ := mm2config.CompileJavaList(t.TopicPattern) // check has compiled it
	if t.TopicPattern != "" {
		entries, why = []string{t.TopicPattern}, "the job's topic pattern, and its other topics"
	}
	for _, topic := range t.Topics {
		if t.TopicPattern == "" || !pattern.Matches(topic) {
			entries = append(entries, strings.ReplaceAll(topic, ".", `\.`))
		}
	}
	g.set("topics", strings.Join(entries, ","), why+"; each entry is a regex, so dots are escaped")
}

// byVersion sets the keys that not every version has.
func (g *GeneratedConfig) byVersion(t Template) {
	const (
		emit       = "emit.offset-syncs.enabled"
		heartbeats = "heartbeats.replication.enabled"
	)
	if t.Version.AtLeast(3, 9) {
		g.set(emit, "false", "no offset syncs are written (KIP-1031); do not set any other offset-syncs key")
	} else {
		g.set("offset-syncs.topic.location", "target", "versions before 3.9 always write offset syncs; on the source, a missing ACL could stall replication")
		g.set("offset-syncs.topic.replication.factor", strconv.Itoa(t.replicas()), "at most the number of target brokers; replication stalls if the topic cannot be created")
		g.Left[emit] = "added in 3.9; older versions silently ignore this key"
	}
	if t.Version.AtLeast(4, 0) {
		g.set(heartbeats, "false", "otherwise heartbeats topics are copied even if they are not selected (KAFKA-17534)")
	} else {
		g.Left[heartbeats] = "added in 4.0; older versions always copy heartbeats topics"
	}
}

// producer sets the data producer's overrides.
func (g *GeneratedConfig) producer(t Template) {
	if len(t.ProducerBootstrap) > 0 {
		g.set(mm2config.KeyProducerBootstrap, strings.Join(t.ProducerBootstrap, ","), "the cluster that records are written to; the worker belongs to another cluster and must allow overrides (connector.client.config.override.policy)")
	} else {
		g.Left[mm2config.KeyProducerBootstrap] = "the worker's own cluster is the target"
	}
	const size = mm2config.ProducerPrefix + "max.request.size"
	if t.MaxRequestSize > 0 {
		g.set(size, strconv.Itoa(t.MaxRequestSize), "must fit the largest source record; a larger record fails the task")
	} else {
		g.Left[size] = "Kafka's default of 1 MiB is enough unless the source has larger records"
	}
	if t.MaxRequestSize > defaultBufferMemory {
		g.set(keyBufferMemory, strconv.Itoa(t.MaxRequestSize), "must also fit the largest source record")
	}
	if t.Compression != "" {
		g.set(keyProducerCodec, t.Compression, "MirrorMaker 2 does not keep the source's compression, and the target's max.message.bytes applies to the compressed size")
	}
}

// optionInLine matches one option of a JAAS config.
var optionInLine = regexp.MustCompile(`([\w.-]+)\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s;=]+))`)

// aroundOptions matches a JAAS config without its options: module, flag and references. Anything
// else, such as a comment or a mistyped option, may hold a password.
var aroundOptions = regexp.MustCompile(`^(?:[\w.$]+|\$\{[^}:]+:[^}]*\})\s+(?i:required|requisite|sufficient|optional)(?:[\s;]|\$\{[^}:]+:[^}]*\})*$`)

// publicOptions are options of the login modules of Kafka, Java and Amazon MSK that name no secret.
// Every other option must be a config provider reference.
func publicOptions() []string {
	return []string{
		"username", "clientId", "scope", "serviceName", "principal", "realm", "keyTab", "useKeyTab", "storeKey", "useTicketCache", "ticketCache",
		"doNotPrompt", "refreshKrb5Config", "renewTGT", "isInitiator", "debug", "tokenauth",
		"awsProfileName", "awsRoleArn", "awsRoleSessionName", "awsStsRegion", "awsDebugCreds", "awsMaxRetries", "awsMaxBackOffTimeMs", "awsAddDefaultProviders",
	}
}

// isKerberosSwitch recognizes the remaining options of Krb5LoginModule, and two options from
// vendors' guides. It also checks the value, because storePass may be a password in another
// module.
func isKerberosSwitch(name, value string) bool {
	return slices.Contains([]string{"useFirstPass", "tryFirstPass", "storePass", "clearPass", "renewTicket", "client"}, name) &&
		(strings.EqualFold(value, "true") || strings.EqualFold(value, "false"))
}

// onlyReferences matches a value that consists only of config provider references.
var onlyReferences = regexp.MustCompile(`^(?:\$\{[^}:]+:[^}]*\})+$`)

// PlaintextSecrets returns the sorted keys of a connector's config whose values contain a secret
// instead of a reference to a config provider.
func PlaintextSecrets(config connectrest.Config) (keys []string) {
	for _, key := range slices.Sorted(maps.Keys(config)) {
		name := key
		if strings.HasSuffix(key, ".sasl.jaas.config") {
			name = "sasl.jaas.config"
		}
		if hasSecret(name, config[key]) {
			keys = append(keys, key)
		}
	}
	return keys
}

// hasSecret reports whether a value contains a plaintext secret. A JAAS config does if it
// cannot be parsed, or if an option that may be secret is not a reference. Any other secret
// setting does unless its whole value is a reference.
func hasSecret(key, value string) bool {
	value = userfile.Trim(value)
	if !offsetmap.IsSecretSetting(key) {
		return offsetmap.RedactSetting(key, value) != value
	}
	if value == "" || onlyReferences.MatchString(value) {
		return false
	}
	if key != "sasl.jaas.config" {
		return true
	}
	for _, m := range optionInLine.FindAllStringSubmatch(value, -1) {
		name, given := m[1], m[2]+m[3]+m[4]
		if !slices.Contains(publicOptions(), name) && !isKerberosSwitch(name, given) && !onlyReferences.MatchString(given) {
			return true
		}
	}
	return !aroundOptions.MatchString(optionInLine.ReplaceAllString(value, ""))
}

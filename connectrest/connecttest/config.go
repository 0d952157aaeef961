package connecttest

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// config is a connector's configuration as it was sent. A nil value is JSON
// null, which some versions store.
type config map[string]*string

// get returns the value of key, and false where there is none or null.
func (c config) get(key string) (string, bool) {
	if v := c[key]; v != nil {
		return *v, true
	}
	return "", false
}

func (c config) clone() config {
	return maps.Clone(c)
}

func (c config) equal(d config) bool {
	if len(c) != len(d) {
		return false
	}
	for k, v := range c {
		w, ok := d[k]
		if !ok || (v == nil) != (w == nil) || (v != nil && *v != *w) {
			return false
		}
	}
	return true
}

// String is how the worker prints the configuration in messages: a copy that
// ConfigTransformer made.
func (c config) String() string {
	m := make(javaMap, len(c))
	for k, v := range c {
		if v == nil {
			m[k] = nil
		} else {
			m[k] = *v
		}
	}
	return m.print(m.copyKeys())
}

// configKey is one key of MirrorSourceConnector's ConfigDef, with the keys that
// the framework adds.
type configKey struct {
	name, kind, importance, group, width, displayName string
	required                                          bool
	order                                             int
	fallback                                          *string // default value
}

// configKeys returns the keys that a version knows, in the order of its
// ConfigDef.
func (v version) configKeys() []configKey {
	defined := mm2config.SourceAt(mm2config.Version{v.major, v.minor, v.patch})
	keys := make([]configKey, len(defined))
	for i, k := range defined {
		keys[i] = configKey{
			name: k.Name, kind: k.Kind, importance: k.Importance, group: k.Group, width: k.Width, displayName: k.DisplayName,
			required: k.Required, order: k.Order, fallback: k.Default,
		}
	}
	return keys
}

// value returns what key is set to, or its default in this version, or "".
func (o *options) value(c config, key string) string {
	if s, ok := c.get(key); ok {
		return userfile.Trim(s)
	}
	for _, k := range o.keys {
		if k.name == key && k.fallback != nil {
			return *k.fallback
		}
	}
	return ""
}

// parse returns ConfigDef's error message for a value of this kind. nullAfter
// reports that the value counts as null for the validators that follow.
func (k configKey) parse(s string) (message string, nullAfter bool) {
	trimmed := userfile.Trim(s)
	bits := 0
	switch k.kind {
	case "BOOLEAN":
		if !strings.EqualFold(trimmed, "true") && !strings.EqualFold(trimmed, "false") {
			return k.invalid(s, "Expected value to be either true or false"), true
		}
	case "SHORT":
		bits = 16
	case "INT":
		bits = 32
	case "LONG":
		bits = 64
	case "DOUBLE":
		if _, err := strconv.ParseFloat(trimmed, 64); err != nil {
			return k.invalid(s, "Not a number of type DOUBLE"), true
		}
	case "CLASS":
		if !slices.Contains(knownClasses, trimmed) && k.name != "ssl.engine.factory.class" && !strings.HasPrefix(k.name, "sasl.") {
			return k.invalid(s, fmt.Sprintf("Class %s could not be found.", trimmed)), true
		}
	}
	if bits > 0 {
		if _, err := strconv.ParseInt(trimmed, 10, bits); err != nil {
			return k.invalid(s, "Not a number of type "+k.kind), true
		}
	}
	return "", false
}

func (k configKey) invalid(value, why string) string {
	return fmt.Sprintf("Invalid value %s for configuration %s: %s", value, k.name, why)
}

// splitList is ConfigDef's parsing of a LIST.
func splitList(s string) []string {
	s = userfile.Trim(s)
	if s == "" {
		return nil
	}
	parts := strings.Split(s, ",")
	for i := range parts {
		parts[i] = userfile.Trim(parts[i])
	}
	return parts
}

const (
	byteArrayConverter    = "org.apache.kafka.connect.converters.ByteArrayConverter"
	jsonConverter         = "org.apache.kafka.connect.json.JsonConverter"
	simpleHeaderConverter = "org.apache.kafka.connect.storage.SimpleHeaderConverter"
	mirrorPackage         = "org.apache.kafka.connect.mirror."
	mirrorSourceConnector = mirrorPackage + "MirrorSourceConnector"
	defaultPolicyClass    = mirrorPackage + "DefaultReplicationPolicy"
	identityPolicyClass   = mirrorPackage + "IdentityReplicationPolicy"
)

// knownClasses are the classes that this package can imitate.
var knownClasses = []string{
	byteArrayConverter, jsonConverter, simpleHeaderConverter,
	defaultPolicyClass, identityPolicyClass,
	mirrorPackage + "DefaultTopicFilter", mirrorPackage + "DefaultConfigPropertyFilter",
	"org.apache.kafka.clients.admin.ForwardingAdmin",
}

// converterKeys are the settings of a converter class that the connector
// configures, read and checked on their own (AbstractHerder.validateConverterConfig).
// They were listed by workers of 3.8.1 to 4.3.1.
func (o *options) converterKeys(class string) []configKey {
	text := func(s string) *string { return &s }
	kind := configKey{name: "converter.type", kind: "STRING", required: true, importance: "LOW", group: "-", order: -1, width: "NONE", displayName: "converter.type"}
	switch class {
	case byteArrayConverter:
		return []configKey{kind}
	case jsonConverter:
		keys := []configKey{
			{name: "decimal.format", kind: "STRING", importance: "LOW", group: "Serialization", order: 0, width: "MEDIUM", displayName: "Decimal Format", fallback: text("BASE64")},
			kind,
			{name: "schemas.cache.size", kind: "INT", importance: "HIGH", group: "Schemas", order: 1, width: "MEDIUM", displayName: "Schema Cache Size", fallback: text("1000")},
			{name: "replace.null.with.default", kind: "BOOLEAN", importance: "LOW", group: "Serialization", order: 1, width: "MEDIUM", displayName: "Replace null with default", fallback: text("true")},
			{name: "schemas.enable", kind: "BOOLEAN", importance: "HIGH", group: "Schemas", order: 0, width: "MEDIUM", displayName: "Enable Schemas", fallback: text("true")},
		}
		if o.version.hasSchemaContent() {
			keys = append(keys, configKey{name: "schema.content", kind: "STRING", importance: "HIGH", group: "Schemas", order: 0, width: "MEDIUM", displayName: "Schema Content"})
		}
		return keys
	default:
		return nil
	}
}

// checkConverters reports on the converters' own settings, under their full
// names; messages have the short ones.
func (o *options) checkConverters(c config) []keyReport {
	if !o.version.checksConverters() {
		return nil
	}
	var reports []keyReport
	for _, role := range []string{"header", "key", "value"} {
		class, ok := c.get(role + ".converter")
		if !ok {
			continue
		}
		prefix := role + ".converter."
		own := config{"converter.type": &role}
		for k, v := range c {
			if setting, ok := strings.CutPrefix(k, prefix); ok {
				own[setting] = v
			}
		}
		for _, k := range o.converterKeys(userfile.Trim(class)) {
			r := o.checkKey(k, own)
			r.name = prefix + k.name
			reports = append(reports, r)
		}
	}
	return reports
}

// keyReport is what validation says about one key.
type keyReport struct {
	key    configKey // zero for a key without a definition
	name   string    // in full: a converter's key has the prefix
	value  *string
	errors []string
}

// validateConfig is AbstractHerder.validateConnectorConfig for
// MirrorSourceConnector: the reports of every defined key, in the order of the
// ConfigDef, then of keys that only a check knows.
func (o *options) validateConfig(c config) []keyReport {
	var reports []keyReport
	for _, k := range o.keys {
		reports = append(reports, o.checkKey(k, c))
	}
	report := func(name string) *keyReport {
		i := slices.IndexFunc(reports, func(r keyReport) bool { return r.name == name })
		if i < 0 {
			reports = append(reports, keyReport{name: name, value: c[name]})
			i = len(reports) - 1
		}
		return &reports[i]
	}
	complain := func(name, message string) {
		r := report(name)
		r.errors = append(r.errors, message)
	}

	if s, _ := c.get("exactly.once.support"); s == "required" {
		if clientConfig(c, "source", "consumer")["isolation.level"] != readCommitted {
			complain("exactly.once.support", "MirrorSourceConnector can only provide exactly-once guarantees when its source consumer is configured with "+
				"isolation.level set to 'read_committed'; otherwise, records from aborted and uncommitted transactions will be replicated from the source cluster to the target cluster.")
		} else if !o.exactlyOnce {
			complain("exactly.once.support", "This worker does not have exactly-once source support enabled.")
		}
	}
	if s, _ := c.get("emit.offset-syncs.enabled"); s == "false" && o.version.hasEmitOffsetSyncs() && c.hasPrefix("offset-syncs.topic.", "offset-syncs-") {
		complain("emit.offset-syncs.enabled", "MirrorSourceConnector can't setup offset-syncs feature while emit.offset-syncs.enabled set to false")
	}
	reports = append(reports, o.checkConverters(c)...)
	for _, key := range c.sortedKeys() {
		if setting, ok := strings.CutPrefix(key, producerOverride); ok && o.overridePolicy == OverrideNone {
			complain(key, fmt.Sprintf("The 'None' policy does not allow '%s' to be overridden in the connector configuration.", setting))
		}
		if c[key] == nil && !slices.ContainsFunc(reports, func(r keyReport) bool { return r.name == key }) {
			complain(key, "Null value can not be supplied as the configuration value.")
		}
	}
	if _, err := readTransforms(c); err != nil {
		complain("transforms", err.Error())
	}
	return reports
}

// checkKey parses one key and runs its validator.
func (o *options) checkKey(k configKey, c config) keyReport {
	r := keyReport{key: k, name: k.name, value: k.fallback}
	raw, present := c[k.name]
	switch {
	case present && raw == nil:
		r.value = nil
	case present:
		r.value = raw
		message, nullAfter := k.parse(*raw)
		if message != "" {
			r.errors = append(r.errors, message)
		}
		if nullAfter {
			r.value = nil
		}
	case k.required:
		r.errors = append(r.errors, fmt.Sprintf(`Missing required configuration "%s" which has no default value.`, k.name))
		return r
	}
	if message := o.validateValue(k, r.value, present); message != "" {
		r.errors = append(r.errors, message)
	}
	return r
}

// validators of single values; a list stands for "one of these".
var (
	exactChoices = map[string][]string{
		"config.action.reload":        {"none", "restart"},
		"errors.tolerance":            {"none", "all"},
		"offset-syncs.topic.location": {"source", "target"},
	}
	anyCaseChoices = map[string][]string{
		"exactly.once.support": {"REQUIRED", "REQUESTED"},
		"transaction.boundary": {"INTERVAL", "POLL", "CONNECTOR"},
		"security.protocol":    {"SASL_SSL", "PLAINTEXT", "SSL", "SASL_PLAINTEXT"},
	}
	uniqueLists = []string{"topics", "topics.exclude", "config.properties.exclude", "metric.reporters", "config.providers", "metric.names.formats"}
)

func (o *options) validateValue(k configKey, value *string, present bool) string {
	if k.name == "tasks.max" {
		if value == nil {
			return k.invalid("null", "Value must be non-null")
		}
		if n, err := strconv.Atoi(userfile.Trim(*value)); err == nil && n < 1 {
			return k.invalid(*value, "Value must be at least 1")
		}
	}
	if slices.Contains(uniqueLists, k.name) && o.version.refusesDuplicates() {
		if value == nil {
			if present {
				return fmt.Sprintf("Configuration '%s' values must not be null.", k.name)
			}
			return ""
		}
		list := splitList(*value)
		if slices.Contains(list, "") {
			return fmt.Sprintf("Configuration '%s' values must not be empty.", k.name)
		}
		if sorted := slices.Sorted(slices.Values(list)); len(slices.Compact(sorted)) != len(list) {
			return fmt.Sprintf("Configuration '%s' values must not be duplicated.", k.name)
		}
	}
	if value == nil {
		return ""
	}
	if k.name == "name" {
		if *value == "" {
			return k.invalid(*value, "String may not be empty")
		}
		var controls []string
		for _, r := range *value {
			if r < 0x20 || r == 0x7f {
				controls = append(controls, strconv.Itoa(int(r)))
			}
		}
		if controls != nil {
			return k.invalid(*value, "String may not contain control sequences but had the following ASCII chars: "+strings.Join(controls, ", "))
		}
	}
	if choices, ok := exactChoices[k.name]; ok && !slices.Contains(choices, *value) {
		return k.invalid(*value, "String must be one of: "+strings.Join(choices, ", "))
	}
	if choices, ok := anyCaseChoices[k.name]; ok && !slices.Contains(choices, strings.ToUpper(*value)) {
		return k.invalid(*value, "String must be one of (case insensitive): "+strings.Join(choices, ", "))
	}
	return ""
}

// invalidConfig is the 400 for a configuration with errors, nil for none.
func invalidConfig(reports []keyReport) *restError {
	var messages []string
	for _, r := range reports {
		messages = append(messages, r.errors...)
	}
	if len(messages) == 0 {
		return nil
	}
	return badRequest("Connector configuration is invalid and contains the following %d error(s):\n%s\n"+
		"You can also find the above list of errors at the endpoint `/connector-plugins/{connectorType}/config/validate`",
		len(messages), strings.Join(messages, "\n"))
}

func (c config) hasPrefix(prefixes ...string) bool {
	for k := range c {
		for _, p := range prefixes {
			if strings.HasPrefix(k, p) {
				return true
			}
		}
	}
	return false
}

func (c config) sortedKeys() []string {
	keys := make([]string, 0, len(c))
	for k := range c {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

// producerOverride is the prefix of the connector's keys that reach the data
// producer.
const producerOverride = "producer.override."

const (
	readCommitted   = "read_committed"
	readUncommitted = "read_uncommitted"
)

// clientConfig returns the configuration of one of MirrorMaker's own clients
// (MirrorConnectorConfig): of "source.cluster." only addresses and security,
// then "consumer.", then "source.consumer.", later ones win. Everything else is
// not read: not source.cluster.auto.offset.reset, not consumer.override.*.
func clientConfig(c config, side, role string) map[string]string {
	props := make(map[string]string)
	for k, v := range c {
		setting, ok := strings.CutPrefix(k, side+".cluster.")
		if ok && v != nil && (setting == "bootstrap.servers" || setting == "security.protocol" ||
			strings.HasPrefix(setting, "ssl.") || strings.HasPrefix(setting, "sasl.")) {
			props[setting] = *v
		}
	}
	for _, prefix := range []string{role + ".", side + "." + role + "."} {
		for k, v := range c {
			if setting, ok := strings.CutPrefix(k, prefix); ok && v != nil {
				props[setting] = *v
			}
		}
	}
	return props
}

// overrides returns the connector's producer.override.* settings.
func (c config) overrides() map[string]string {
	props := make(map[string]string)
	for k, v := range c {
		if setting, ok := strings.CutPrefix(k, producerOverride); ok && v != nil {
			props[setting] = *v
		}
	}
	return props
}

// javaError is an exception as the trace of a FAILED connector or task shows it.
type javaError struct {
	class, message, thrower string
}

func (e *javaError) Error() string { return e.class + ": " + e.message }

// trace is the text that a real worker shows, without the frames.
func (e *javaError) trace() string {
	return fmt.Sprintf("%s: %s\n\tat %s(connecttest)\n", e.class, e.message, e.thrower)
}

// parseBootstrap reads a bootstrap.servers list as ClientUtils does: every entry
// needs a port, and at least one entry must be there.
func parseBootstrap(s string) ([]string, error) {
	var addresses []string
	for _, a := range splitList(s) {
		if a == "" {
			continue
		}
		a = strings.TrimPrefix(a, "PLAINTEXT://")
		if _, port, err := net.SplitHostPort(a); err != nil || port == "" {
			return nil, fmt.Errorf("invalid url in bootstrap.servers: %s", a)
		}
		addresses = append(addresses, a)
	}
	if len(addresses) == 0 {
		return nil, errors.New("no resolvable bootstrap urls given in bootstrap.servers")
	}
	return addresses, nil
}

// newClient opens a Kafka client on a bootstrap.servers list. The connector's
// options come after the worker's, so that they win.
func (o *options) newClient(bootstrap, clientID string, opts ...kgo.Opt) (*kgo.Client, error) {
	addresses, err := parseBootstrap(bootstrap)
	if err != nil {
		return nil, err
	}
	all := append([]kgo.Opt{}, o.kafka...)
	all = append(all,
		kgo.SeedBrokers(addresses...),
		kgo.ClientID(clientID),
		kgo.MetadataMinAge(metadataMinAge),
	)
	return kgo.NewClient(append(all, opts...)...)
}

// mirrorConfig is MirrorSourceConfig: a connector's configuration, read.
type mirrorConfig struct {
	raw                      config
	version                  version
	name                     string
	sourceAlias, targetAlias string
	enabled                  bool
	tasksMax                 int
	filter                   topicFilter
	policy                   replicationPolicy
	heartbeats               bool
	refresh                  time.Duration // 0: never
	adminTimeout             time.Duration
	pollTimeout              time.Duration
	replicationFactor        int16
	configExclude            *pattern
	emitSyncs                bool
	syncsOnTarget            bool
	syncsReplication         int16
	offsetLagMax             int64
	toleratesErrors          bool
	transforms               []transform
	consumer                 map[string]string
}

// readMirrorConfig reads a configuration that passed validation. An error is
// what makes the start of a real connector fail.
func (o *options) readMirrorConfig(name string, c config) (*mirrorConfig, error) {
	v := func(key string) string { return o.value(c, key) }
	m := &mirrorConfig{
		raw: c, version: o.version, name: name,
		sourceAlias: v("source.cluster.alias"), targetAlias: v("target.cluster.alias"),
		enabled:         strings.EqualFold(v("enabled"), "true"),
		heartbeats:      !o.version.hasHeartbeatsSwitch() || strings.EqualFold(v("heartbeats.replication.enabled"), "true"),
		emitSyncs:       !o.version.hasEmitOffsetSyncs() || strings.EqualFold(v("emit.offset-syncs.enabled"), "true"),
		syncsOnTarget:   v("offset-syncs.topic.location") == "target",
		toleratesErrors: v("errors.tolerance") == "all",
		consumer:        clientConfig(c, "source", "consumer"),
	}
	var err error
	number := func(key string, bits int) int64 {
		n, e := strconv.ParseInt(v(key), 10, bits)
		if e != nil && err == nil {
			err = fmt.Errorf("%s: %w", key, e)
		}
		return n
	}
	m.tasksMax = int(number("tasks.max", 32))
	m.replicationFactor = int16(number("replication.factor", 16))
	m.syncsReplication = int16(number("offset-syncs.topic.replication.factor", 16))
	m.offsetLagMax = number("offset.lag.max", 64)
	m.adminTimeout = time.Duration(number("admin.timeout.ms", 64)) * time.Millisecond
	m.pollTimeout = time.Duration(number("consumer.poll.timeout.ms", 64)) * time.Millisecond
	if strings.EqualFold(v("refresh.topics.enabled"), "true") {
		m.refresh = time.Duration(number("refresh.topics.interval.seconds", 64)) * time.Second
		if o.refreshInterval > 0 {
			m.refresh = o.refreshInterval
		}
	}
	if err != nil {
		return nil, &javaError{"org.apache.kafka.common.config.ConfigException", err.Error(), mirrorSourceConnector + ".start"}
	}
	if m.filter, err = newTopicFilter(v("topics"), v("topics.exclude")); err != nil {
		return nil, err
	}
	if m.configExclude, err = compileList(v("config.properties.exclude")); err != nil {
		return nil, err
	}
	if m.transforms, err = readTransforms(c); err != nil {
		return nil, err
	}
	m.policy = replicationPolicy{
		identity:     v("replication.policy.class") == identityPolicyClass,
		sourceAlias:  m.sourceAlias,
		separator:    v("replication.policy.separator"),
		allInternals: o.version.neverCopiesInternal(),
	}
	m.policy.internalSeparator = m.policy.separator
	if strings.EqualFold(v("replication.policy.internal.topic.separator.enabled"), "false") {
		m.policy.internalSeparator = "."
	}
	return m, nil
}

// replicates is MirrorSourceConnector.shouldReplicateTopic.
func (m *mirrorConfig) replicates(topic string) bool {
	return (m.filter.replicates(topic) || (m.heartbeats && m.policy.isHeartbeats(topic))) &&
		!m.policy.isInternal(topic) && !m.policy.isCycle(topic, m.targetAlias)
}

// offsetSyncsTopic returns the name of the offset-syncs topic. The name contains
// the alias of the cluster that does not host the topic.
func (m *mirrorConfig) offsetSyncsTopic() string {
	other := m.targetAlias
	if m.syncsOnTarget {
		other = m.sourceAlias
	}
	return "mm2-offset-syncs" + m.policy.internalSeparator + other + m.policy.internalSeparator + "internal"
}

// clientID is MirrorConnectorConfig.addClientId of 3.5 and later.
func (m *mirrorConfig) clientID(role string) string {
	return fmt.Sprintf("%s->%s|%s|%s", m.sourceAlias, m.targetAlias, m.name, role)
}

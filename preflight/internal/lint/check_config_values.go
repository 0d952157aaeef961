package lint

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// valueConfigChecks cover single values: those that can change or drop a record, and those that enable
// features other than copying.
var valueConfigChecks = checks{
	checkid.ConfigConverters:      converters,
	checkid.ConfigErrorsTolerance: errorsTolerance,
	checkid.ConfigTransforms:      transforms,
	checkid.ConfigInterceptors:    interceptors,
	checkid.ConfigCheckCRCs:       checkCRCs,
	checkid.ConfigTopicCreation: func(c *Connector) {
		for key := range c.Config {
			if strings.HasPrefix(key, "topic.creation.") {
				c.Warn(key, "%s is set", key)
			}
		}
	},
	checkid.ConfigExactlyOnce: exactlyOnce,
	checkid.ConfigDisabled: func(c *Connector) {
		if on, ok := c.flag("enabled"); ok && !on {
			c.Block("enabled", "enabled is false")
		}
	},
	checkid.ConfigTopicConfigSync: mustBeOff("sync.topic.configs.enabled"),
	checkid.ConfigACLSync:         mustBeOff("sync.topic.acls.enabled"),
	checkid.ConfigOffsetSyncs:     offsetSyncs,
	checkid.ConfigOffsetSyncsUnavoidable: func(c *Connector) {
		if c.VersionErr == nil && !c.Version.AtLeast(3, 9) {
			c.Warn("", "MirrorMaker 2 %s always writes offset-syncs", c.Version)
		}
	},
	checkid.ConfigInvalidValue:       invalidValues,
	checkid.ConfigErrorsLogMessages:  errorsLogMessages,
	checkid.ConfigExactlyOnceOffsets: exactlyOnceOffsets,
	checkid.ConfigExactlyOnceWorker:  exactlyOnceWorker,
	checkid.ConfigActionReload:       actionReload,
	checkid.ConfigAdminTimeout:       adminTimeout,
	checkid.ConfigPollTimeout:        pollTimeout,
	checkid.ConfigSeparator:          separator,
	checkid.ConfigMalformedValue:     malformedValues,
}

// OfflineChecks holds the checks that run only without clusters, by id.
// With access to the clusters and a worker, other
// checks know more: which topics and connectors exist, and that the worker accepted the config.
var OfflineChecks = checks{
	checkid.ConfigHeartbeatsReplication: heartbeatsReplication,
	checkid.ConfigIdentityLoop:          identityLoop,
	checkid.ConfigRefused:               refusedConfig,
	checkid.ConfigCheckpoints:           checkpointsNeedSyncs,
	checkid.ConfigCheckpointsDiffer:     sharedSettings,
}

const byteArrayConverter = "org.apache.kafka.connect.converters.ByteArrayConverter"

var converterKeys = []string{"key.converter", "value.converter", "header.converter"}

func converters(c *Connector) {
	for _, key := range converterKeys {
		switch v, set, err := c.Get(key); {
		case !c.ran(key, err):
		case !set && key == "header.converter":
			c.Block(key, "%s is not set, so the worker's converter is used; its default, SimpleHeaderConverter, writes binary headers as base64", key)
		case !set:
			c.Block(key, "%s is not set, so the worker's converter is used, and no API shows which one that is", key)
		case !slices.Contains([]string{byteArrayConverter, "ByteArrayConverter", "ByteArray"}, v): // plugin aliases
			c.Block(key, "%s is %s", key, v)
		}
	}
}

func errorsTolerance(c *Connector) {
	const key = "errors.tolerance"
	if v, ok := c.value(key, "none"); ok && !strings.EqualFold(v, "none") {
		c.Block(key, "%s is %q: records that cannot be written are skipped", key, v)
	}
}

func interceptors(c *Connector) {
	if v, key, ok := c.consumer("interceptor.classes"); ok && v != "" {
		c.Block(key, "%s is %q", key, v)
	}
	const key = "producer.override.interceptor.classes"
	if v, _ := c.value(key, ""); v != "" {
		c.Block(key, "%s is %q", key, v)
	}
}

func checkCRCs(c *Connector) {
	if v, key, ok := c.consumer("check.crcs"); ok {
		if on, err := mm2config.ParseFlag(key, v); c.ran(key, err) && !on {
			c.Block(key, "%s is false", key)
		}
	}
}

func exactlyOnce(c *Connector) {
	const key, boundary = mm2config.KeyExactlyOnce, "transaction.boundary"
	offsetClients(c)
	required, err := c.ExactlyOnce()
	if err == nil && !required {
		return
	}
	level, errLevel := c.Isolation()
	edge, errEdge := c.GetOr(boundary, "poll")
	switch {
	case !c.ran(key, errors.Join(err, errLevel, errEdge)):
	case level != offsetmap.ReadCommitted:
		c.Block(key, "%s is required, but the connector's isolation level is not read_committed", key)
	case strings.EqualFold(edge, "connector"):
		c.Block(boundary, "%s is %q, which MirrorSourceConnector does not support", boundary, edge)
	default:
		c.Info(key, "%s is required: each poll is a transaction, so the target has control records, and a crash causes no duplicates", key)
	}
}

// mustBeOff requires a setting that defaults to true to be false.
func mustBeOff(key string) func(*Connector) {
	return func(c *Connector) {
		switch on, _ := c.flag(key); {
		case on && c.Config[key] == "":
			c.Block(key, "%s is not set, and is on by default", key)
		case on:
			c.Block(key, "%s is true", key)
		}
	}
}

func offsetSyncs(c *Connector) {
	const factor = "offset-syncs.topic.replication.factor"
	if !c.ran("", c.VersionErr) {
		return
	}
	if c.Version.AtLeast(3, 9) {
		mustBeOff(keyEmitSyncs)(c)
		return
	}
	where, ok := c.value(keySyncsLocation, "source")
	if !ok {
		return
	}
	if !strings.EqualFold(where, "target") {
		c.Block(keySyncsLocation, "MirrorMaker 2 %s writes offset-syncs to the %s (this version does not support emit.offset-syncs.enabled)",
			c.Version, where)
		return
	}
	text, ok := c.value(factor, "3")
	brokers, known := c.TargetBrokers.Get()
	if n, err := strconv.Atoi(text); ok && c.ran(factor, err) && known && n > brokers {
		c.Block(factor, "%s is %d, but the target has %s: the topic cannot be created, and replication would stall",
			factor, n, english.Count(brokers, "broker"))
	}
}

func invalidValues(c *Connector) {
	seen := map[string]bool{}
	for _, k := range mm2config.Source() {
		if !k.Holds(c.Version) || seen[k.Name] {
			continue
		}
		seen[k.Name] = true
		v, set, err := c.Get(k.Name)
		switch {
		case err != nil: // only the worker resolves it
		case set:
			if want := k.Wants(v); want != "" {
				c.Block(k.Name, "%s is %s, want %s%s", k.Name, strconv.Quote(offsetmap.RedactSetting(k.Name, v)), want, describeStrayText(v))
			}
		case k.Required && k.Name != "name" && k.Name != "connector.class" && k.Name != mm2config.KeySourceAlias: // connector/class, config/source-alias
			c.Block(k.Name, "%s is not set, and has no default", k.Name)
		}
	}
}

func errorsLogMessages(c *Connector) {
	const enable, messages = "errors.log.enable", "errors.log.include.messages"
	if c.MayBeOn(enable, "false") && c.MayBeOn(messages, "false") {
		c.Warn(messages, "%s is %q, %s is %q", enable, c.Config[enable], messages, c.Config[messages])
	}
}

func (c *Connector) mayBeExactlyOnce() bool {
	once, err := c.ExactlyOnce()
	return once || err != nil
}

func exactlyOnceOffsets(c *Connector) {
	const key = "offsets.storage.topic"
	if v := c.Config[key]; v != "" {
		c.Warn(key, "with exactly-once, offsets are stored in the topic %s", v)
	}
	isTransactional := c.mayBeExactlyOnce() || c.hasExactlyOnceWorkers()
	if isTransactional && c.Config[mm2config.KeyProducerBootstrap] != "" {
		c.Warn(mm2config.KeyProducerBootstrap, "with exactly-once support, offsets are stored on the producer's cluster, where Connect cannot delete one. "+
			"A repair from offset 0 then needs a new target topic. Workers that belong to the target do not have this limit")
	}
}

func (c *Connector) hasExactlyOnceWorkers() bool {
	enabled, _ := c.ExactlyOnceWorkers.Get()
	return enabled
}

// missingOffsetClients returns the prefixes of the clients that stay on the workers' cluster, although the producer does not.
func (c *Connector) missingOffsetClients() []string {
	if c.Config[mm2config.KeyProducerBootstrap] == "" || c.WritesToWorkersCluster {
		return nil
	}
	return slices.DeleteFunc(mm2config.OffsetClientPrefixes(), func(prefix string) bool { return c.IsSet(prefix + mm2config.BootstrapServers) })
}

func offsetClients(c *Connector) {
	if !c.hasExactlyOnceWorkers() {
		return
	}
	for _, prefix := range c.missingOffsetClients() {
		c.Block(prefix+mm2config.BootstrapServers, "the workers have exactly-once support, so they store the offsets on the producer's cluster, but their client %s* does not reach it. "+
			"Repeat %s and the producer's security settings with that prefix", prefix, mm2config.KeyProducerBootstrap)
	}
}

func exactlyOnceWorker(c *Connector) {
	const key = mm2config.KeyExactlyOnce
	enabled, known := c.ExactlyOnceWorkers.Get()
	isAccepted := func(k connectrest.ConfigKey) bool { return k.Name == key && len(k.Errors) == 0 }
	switch {
	case enabled && c.WorkerVersion.Known() && !c.WorkerVersion.AtLeast(3, 8):
		c.Warn("version", "the workers have exactly-once support, but are %s. Before 3.8, they can fail to fence old tasks (KAFKA-16047, KAFKA-16570), "+
			"and a deleted offset can return (KAFKA-15018), so upgrade them", c.WorkerVersion)
	case enabled, !c.mayBeExactlyOnce():
	case known:
		c.Warn(key, "%s is %q, but exactly.once.source.support is not enabled on the workers", key, c.Config[key])
	case c.Offline && slices.ContainsFunc(c.Validated, isAccepted): // the workers have validated this config
	default:
		c.Warn(key, "%s is %q; cannot verify that exactly.once.source.support is enabled on the workers", key, c.Config[key])
	}
}

func actionReload(c *Connector) {
	const key = "config.action.reload"
	if v, _ := c.GetOr(key, "restart"); v == "none" {
		return
	}
	n := 0
	for _, v := range c.Config {
		if mm2config.Reference(v) != "" {
			n++
		}
	}
	if n > 0 {
		c.Info(key, "the connector restarts when a value from a config provider expires, and the config has %d of them", n)
	}
}

func adminTimeout(c *Connector) {
	const key, usual = "admin.timeout.ms", "60000"
	if d, ok := c.Milliseconds(key, usual); ok && d < time.Minute {
		c.Warn(key, "%s is %s, less than the default of %s", key, c.Config[key], usual)
	}
}

func pollTimeout(c *Connector) {
	const key, grace = "consumer.poll.timeout.ms", 5 * time.Second
	if d, ok := c.Milliseconds(key, "1000"); ok && d >= grace {
		c.Warn(key, "%s is %s, and a worker waits %s by default for a task to end", key, c.Config[key], grace)
	}
}

// topicText matches the characters that are allowed in a topic name.
var topicText = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

func separator(c *Connector) {
	p, _ := c.Policy.Get()
	invalidTarget := func(topic string) bool { return !topicText.MatchString(p.Target(topic)) }
	switch {
	case p.Separator == "": // config/replication-policy
	case !topicText.MatchString(p.Separator):
		// Transforms may remove the separator: see Renamed.
		removed := p.HasRoutes() && !slices.ContainsFunc(c.Topics, invalidTarget) && topicText.MatchString(p.InternalSeparator)
		if !removed {
			c.blockIf(!p.Identity)(keySeparator, "replication.policy.separator is %q, which is not allowed in a topic name", p.Separator)
		}
	case !p.Identity:
		for key, alias := range map[string]string{mm2config.KeySourceAlias: p.SourceAlias, mm2config.KeyTargetAlias: p.TargetAlias} {
			if strings.Contains(alias, p.Separator) {
				c.Warn(key, "%s is %q, which contains the separator %q", key, alias, p.Separator)
			}
		}
	}
}

func heartbeatsReplication(c *Connector) {
	const key = "heartbeats.replication.enabled"
	if !c.Version.AtLeast(4, 0) {
		return // there is no switch
	}
	switch on, _ := c.Flag(key, "true"); {
	case on && c.IsSet(key):
		c.Info(key, "%s is %q", key, c.Config[key])
	case on:
		c.Info(key, "%s is true by default", key)
	}
}

func identityLoop(c *Connector) {
	if p, ok := c.Policy.Get(); p.HasRoutes() {
		c.Info("transforms", "transforms choose the target topic names, so a mirror in the opposite direction may copy the records back")
	} else if ok && p.KeepsNames() {
		c.Info("replication.policy.class", "topic names are kept, so a mirror in the opposite direction would copy the records back")
	}
}

func refusedConfig(c *Connector) {
	for _, k := range c.Validated {
		if len(k.Errors) > 0 {
			c.Block(k.Name, "the worker rejects the setting: %s", strings.Join(k.Errors, "; "))
		}
	}
}

// transforms accepts transforms that only choose the target topic.
func transforms(c *Connector) {
	const key = "transforms"
	p, named := c.Policy.Get()
	if !p.HasRoutes() {
		if v := userfile.Trim(c.Config[key]); v != "" && p.Opaque != nil {
			c.Block(key, "%s is %q: %v", key, v, p.Opaque)
		} else if v != "" && !named {
			c.Block(key, "%s is %q", key, v)
		}
		if v := userfile.Trim(c.Config["predicates"]); v != "" {
			c.Block("predicates", "predicates is %q", v)
		}
		return
	}
	topics := collect.SortedUnique(slices.Concat(c.Topics, c.Earlier))
	sourceOf := map[string]string{}
	var stray []string
	for _, topic := range topics {
		target := p.Target(topic)
		c.Saw(topic, "written to %s", target)
		other, taken := sourceOf[target]
		// plan/topic-ambiguous reports two topics of one plan.
		ofOnePlan := !c.Offline && slices.Contains(c.Topics, topic) && slices.Contains(c.Topics, other)
		if taken && !ofOnePlan {
			c.Block(target, "%s", sameTarget(other, topic, target))
		}
		sourceOf[target] = topic
		if p.Routed(topic) && offsetmap.ValidateTopic(p.Remote(topic)) == nil {
			stray = append(stray, p.Remote(topic))
		}
	}
	if len(stray) > 0 {
		c.Warn(key, "MirrorMaker 2 also creates %s on the target, or adds partitions there, although the RegexRouter writes the records elsewhere; "+
			"to avoid that, replace the transforms with rename in the migration file",
			english.List(stray, maxListed))
	}
	if c.Offline { // the topics of earlier waves are unknown
		return
	}
	for _, topic := range p.Named() {
		if !slices.Contains(topics, topic) {
			c.Warn(topic, "%s is renamed to %s, but is not a topic of the migration; check the spelling", topic, p.Target(topic))
		}
	}
}

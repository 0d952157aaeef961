package lint

import (
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// keyConfigChecks cover keys that have no effect, which a worker accepts silently, and the classes
// that the config names.
var keyConfigChecks = checks{
	checkid.ConfigUnreadPrefix:      unreadPrefix,
	checkid.ConfigKeyWithoutEffect:  keysWithoutEffect,
	checkid.ConfigUnknownKey:        unknownKeys,
	checkid.ConfigKeyOfOtherVersion: keysOfOtherVersions,
	checkid.ConfigWorkerKey:         workerKeys,
	checkid.ConfigOffsetSyncsKeys:   offsetSyncsKeys,
	checkid.ConfigForeignClass: func(c *Connector) {
		for _, class := range foreignClassesOf(c.Settings) {
			c.Warn(class.key, "%s is %s", class.key, class.name)
		}
	},
	checkid.ConfigPluginVersion: func(c *Connector) {
		for key, value := range c.Config {
			if key == "connector.plugin.version" || strings.HasSuffix(key, ".converter.plugin.version") {
				c.Warn(key, "%s is %q", key, value)
			}
		}
	},
}

func unreadPrefix(c *Connector) {
	for key := range c.Config {
		name, isOverride := strings.CutPrefix(key, "consumer.override.")
		readsOffsets := isOverride && mm2config.IsConnectionSetting(name) && c.IsSet(mm2config.KeyProducerBootstrap)
		if why := whyIgnored(key); why != "" && !readsOffsets && !slices.Contains(c.Generated, key) {
			c.Warn(key, "MirrorMaker 2 does not read %s: %s", key, why)
		}
	}
}

// whyIgnored returns the reason why a key does not reach the clients that copy records, or ""
// if it does (MirrorConnectorConfig.sourceConsumerConfig, Worker.producerConfigs).
func whyIgnored(key string) string {
	_, name, _ := strings.Cut(key, ".cluster.")
	readForCluster := name == "alias" || mm2config.IsConnectionSetting(name)
	switch {
	case hasPrefix(key, "source.cluster.") && !readForCluster:
		return "only addresses and security settings are read under source.cluster.*; for the consumer, use the prefix source.consumer."
	case hasPrefix(key, "target.cluster.") && !readForCluster:
		return "only addresses and security settings are read under target.cluster.*, for the admin client"
	case hasPrefix(key, "consumer.override."):
		return "this connector passes it to the consumer as an unknown setting; use the prefix source.consumer."
	case hasPrefix(key, "producer.", "source.producer.", "target.producer.") && !hasPrefix(key, mm2config.ProducerPrefix):
		return "it applies to the offset-syncs producer, not to the data producer; use the prefix producer.override."
	}
	return ""
}

func keysWithoutEffect(c *Connector) {
	for key := range c.Config {
		if instead := withoutEffect(c.Defined, key); instead != "" && key != keyOffsetConsistency {
			c.Warn(key, "no version of MirrorSourceConnector reads %s; %s", key, instead)
		}
	}
	if _, set := c.Config[keyOffsetConsistency]; !set {
		return
	}
	if value, ok := c.value(keyOffsetConsistency, "false"); ok && !strings.EqualFold(value, "false") {
		c.blockIf(!c.Mirror)(keyOffsetConsistency, "%s is %q: a fork of MirrorMaker 2 then requires equal offsets on both clusters, "+
			"which a migration does not keep, and Apache Kafka ignores the key; set it to false", keyOffsetConsistency, value)
	}
}

// keyOffsetConsistency exists only in forks. With the value false, they copy as Apache Kafka does.
const keyOffsetConsistency = "offset.consistency.enabled"

// withoutEffect returns advice for a key that belongs to another component or exists only in
// third-party guides. It returns "" for any other key.
func withoutEffect(d mm2config.DefinedKeys, key string) string {
	if instead, known := adviceForNonexistentKey[key]; known {
		return instead
	}
	if d.EverHad(key) || d.Worker[key] {
		return ""
	}
	if flow, name, ok := strings.Cut(key, "->"); ok && flow != "" {
		_, name, ok = strings.Cut(name, ".")
		if ok {
			return "it is a key of dedicated mode (connect-mirror-maker); on a connector the key is " + name
		}
		return "only dedicated mode (connect-mirror-maker) has keys of this form"
	}
	if _, has := d.Clients[mm2config.Checkpoint][key]; has {
		return ofCheckpoint
	}
	if _, has := d.Clients[mm2config.Heartbeat][key]; has {
		return ofHeartbeat
	}
	return ""
}

const (
	ofReplicator = "it is a key of Confluent Replicator"
	ofCheckpoint = "it is a key of MirrorCheckpointConnector"
	ofHeartbeat  = "it is a key of MirrorHeartbeatConnector"
)

// adviceForNonexistentKey has advice for keys that appear in guides and forks, but that no
// MirrorMaker 2 connector reads.
var adviceForNonexistentKey = map[string]string{
	keyOffsetConsistency:                  "it exists only in forks",
	"refresh.topics.interval.ms":          "the key is refresh.topics.interval.seconds",
	"sync.topic.configs.interval.ms":      "the key is sync.topic.configs.interval.seconds",
	"sync.topic.acls.interval.ms":         "the key is sync.topic.acls.interval.seconds",
	"default.replication.factor":          "the key is replication.factor",
	"topics.whitelist":                    "the key is topics",
	"topics.regex":                        "it is a key of sink connectors; this connector takes a list of regexes in \"topics\"",
	"clusters":                            "it is a key of dedicated mode (connect-mirror-maker); on a connector use source.cluster.alias and target.cluster.alias",
	"dedicated.mode.enable.internal.rest": "it is a key of dedicated mode (connect-mirror-maker)",
	"exactly.once.source.support":         "it is a worker setting; the connector's key is exactly.once.support",
	"emit.checkpoints.interval.ms":        ofCheckpoint + ", emit.checkpoints.interval.seconds",
	"refresh.groups.interval.ms":          ofCheckpoint + ", refresh.groups.interval.seconds",
	"sync.group.offsets.interval.ms":      ofCheckpoint + ", sync.group.offsets.interval.seconds",
	"emit.heartbeats.interval.ms":         ofHeartbeat + ", emit.heartbeats.interval.seconds",
	"provenance.header.enable":            ofReplicator,
	"topic.rename.format":                 ofReplicator,
	"topic.poll.interval.ms":              ofReplicator,
	"topic.config.sync":                   ofReplicator,
	"topic.auto.create":                   ofReplicator,
	"offset.timestamps.commit":            ofReplicator,
	"offset.translator.tasks.max":         ofReplicator,
	"src.kafka.bootstrap.servers":         ofReplicator + "; here it is source.cluster.bootstrap.servers",
	"dest.kafka.bootstrap.servers":        ofReplicator + "; here it is target.cluster.bootstrap.servers",
}

// isKnownOrCovered reports whether a key is known, is covered by another check, or belongs to a
// class that the config names.
func isKnownOrCovered(d mm2config.DefinedKeys, key string) bool {
	return d.Has(key) || d.EverHad(key) || mm2config.OwnKey(key) || whyIgnored(key) != "" || withoutEffect(d, key) != "" || isWorkerOnlyKey(d, key) ||
		key == restartKey || hasPrefix(key, "offset-syncs.topic.", "offset-syncs-") // config/offset-syncs-keys
}

// restartKey is a setting that MirrorMaker 2 ignores. A person changes it to restart the tasks.
const restartKey = "flinkmm2.restart"

// maxSuggested is the number of unknown keys that are compared with every known key, which is slow.
const maxSuggested = 1000

func unknownKeys(c *Connector) {
	if c.WorkerConfig != nil {
		return // driver/unknown-key
	}
	d := c.Defined
	c.Saw("", "%s, %s", english.Count(len(c.Config), "key"), d.Origin())
	if d.WorkerErr != nil { // the built-in table is used instead, and is less precise
		c.Unmade("", d.WorkerErr)
	}
	unknown := 0
	for key := range collect.InOrder(c.Config) {
		if isKnownOrCovered(d, key) {
			continue
		}
		p, name, prefixed := mm2config.ClientSetting(key)
		if prefixed && d.ClientHas(p.Of, name) {
			continue
		}
		if unknown++; unknown > maxSuggested { // one of the rest may be a misspelling that blocks
			c.Unmade(key, fmt.Errorf("the config has more than %d unknown keys: remove them", maxSuggested))
			return
		}
		what := fmt.Sprintf("%s is an unknown key %s", key, d.Origin())
		if prefixed {
			what = fmt.Sprintf("the %s has no setting %s %s", p.Of, name, d.Origin())
			if _, other := d.Clients[p.Of][name]; other {
				what += ", though other versions have it"
			}
		}
		what += describeLookalike(key)
		if own := foreignClasses(c.Settings); len(own) > 0 {
			what += ", unless " + strings.Join(own, " or ") + " reads it"
		}
		near, distance := nearest(d, key)
		if len(near) == 0 {
			c.Warn(key, "%s", what)
			continue
		}
		needed := func(meant string) bool { return affectsRecords(meant) && !c.IsSet(meant) }
		misspelled := distance <= mm2config.MostTypos && slices.ContainsFunc(near, needed)
		c.blockIf(misspelled)(key, "%s; %s", what, didYouMean(near))
	}
}

// nearest returns the likely intended keys for an unknown key, as [mm2config.Suggest] does. For a
// client setting that lacks its prefix, it returns the prefixed setting.
func nearest(d mm2config.DefinedKeys, key string) (keys []string, distance int) {
	if prefixed := bare(d, key); prefixed != nil {
		return prefixed, 0
	}
	return mm2config.Suggest(key, candidates(d, key))
}

func didYouMean(keys []string) string {
	const most = 3
	return "did you mean " + strings.Join(keys[:min(len(keys), most)], ", or ") + "?"
}

// candidates returns the keys that the user may have meant by an unknown key.
func candidates(d mm2config.DefinedKeys, key string) []string {
	out := collect.SortedKeys(d.Worker)
	for k := range d.Source {
		if d.Worker == nil && d.Has(k) {
			out = append(out, k)
		}
	}
	prefixes := copyingClients
	if p, _, prefixed := mm2config.ClientSetting(key); prefixed {
		prefixes = []mm2config.ClientPrefix{p}
	}
	for _, p := range prefixes {
		for name := range d.Clients[p.Of] {
			if d.ClientHas(p.Of, name) && whyIgnored(p.Prefix+name) == "" {
				out = append(out, p.Prefix+name)
			}
		}
	}
	return out
}

// copyingClients are the usual prefixes of the consumer and the producer that copy the records.
var copyingClients = []mm2config.ClientPrefix{{Prefix: "source.consumer.", Of: mm2config.Consumer}, {Prefix: mm2config.ProducerPrefix, Of: mm2config.Producer}}

// bare returns the prefixed keys that pass a setting to the clients that support it.
func bare(d mm2config.DefinedKeys, name string) []string {
	var out []string
	for _, p := range copyingClients {
		if d.ClientHas(p.Of, name) {
			out = append(out, p.Prefix+name)
		}
	}
	return out
}

// affectsRecords reports whether ignoring a key could lose, duplicate or misplace records.
func affectsRecords(key string) bool {
	if name, ok := strings.CutPrefix(key, "source.consumer."); ok {
		key = "consumer." + name
	}
	return slices.Contains([]string{
		"producer.override.bootstrap.servers", "producer.override.acks", "producer.override.enable.idempotence",
		"producer.override.max.in.flight.requests.per.connection", "producer.override.max.request.size",
		"consumer.bootstrap.servers", "consumer.auto.offset.reset", "consumer.isolation.level", "consumer.group.id", "consumer.check.crcs",
		"topics", "topics.exclude", "source.cluster.alias", "target.cluster.alias", "source.cluster.bootstrap.servers", keyPolicy, keySeparator,
		"key.converter", "value.converter", "header.converter", "errors.tolerance", "refresh.topics.enabled", "sync.topic.configs.enabled",
		keyEmitSyncs, keySyncsLocation, "exactly.once.support",
	}, key)
}

func keysOfOtherVersions(c *Connector) {
	d := c.Defined
	for key := range c.Config {
		if d.Has(key) || !d.EverHad(key) {
			continue
		}
		switch since, until := d.Bounds(key); {
		case d.MissingInVersion(key) && !d.Version.AtLeast(since[0], since[1]):
			c.Warn(key, "%s was added in %d.%d, so MirrorMaker 2 %s does not read it%s", key, since[0], since[1], d.Version, insteadOfNew[key])
		case d.MissingInVersion(key):
			text := fmt.Sprintf("%s was removed in %d.%d, so MirrorMaker 2 %s does not read it%s",
				key, until[0], until[1], d.Version, insteadOfOld[key])
			if key == "topics.blacklist" && !c.IsSet("topics.exclude") {
				c.Block(key, "%s; the topics that it should exclude are copied", text)
				continue
			}
			c.Warn(key, "%s", text)
		default:
			c.Warn(key, "the worker's plugin does not define %s, which MirrorMaker 2 has in other versions", key)
		}
	}
}

// insteadOfNew and insteadOfOld end the finding about a key that a version does not have yet, or any more.
var (
	insteadOfNew = map[string]string{
		"emit.offset-syncs.enabled":      "; older versions always write offset syncs: set offset-syncs.topic.location to target",
		"heartbeats.replication.enabled": "; older versions always copy heartbeats topics",
		"tasks.max.enforce":              "; remove it",
		"connector.plugin.version":       "; remove it",
	}
	insteadOfOld = map[string]string{
		"topics.blacklist":              "; the key is topics.exclude",
		"config.properties.blacklist":   "; the key is config.properties.exclude",
		"add.source.alias.to.metrics":   "; the key is no longer needed",
		"use.incremental.alter.configs": "; the key is no longer needed",
		"auto.include.jmx.reporter":     "; the key is no longer needed",
	}
)

// isWorkerOnlyKey reports whether a key is a worker setting and not also a connector setting.
func isWorkerOnlyKey(d mm2config.DefinedKeys, key string) bool {
	return d.ClientHas(mm2config.Worker, key) && !d.Has(key) && !d.EverHad(key) && withoutEffect(d, key) == ""
}

func workerKeys(c *Connector) {
	d := c.Defined
	for key := range c.Config {
		if !isWorkerOnlyKey(d, key) {
			continue
		}
		if instead := bare(d, key); len(instead) > 0 {
			c.Warn(key, "%s is a worker setting; for the connector's clients, use %s", key, strings.Join(instead, ", or "))
			continue
		}
		c.Warn(key, "%s is a worker setting and has no effect in a connector's config", key)
	}
}

func offsetSyncsKeys(c *Connector) {
	if !c.Version.AtLeast(3, 9) || c.MayBeOn(keyEmitSyncs, "true") {
		return // config/offset-syncs
	}
	for key := range c.Config {
		if hasPrefix(key, "offset-syncs.topic.", "offset-syncs-") {
			c.Block(key, "%s is set together with emit.offset-syncs.enabled=false, which MirrorMaker 2 %s rejects", key, c.Version)
		}
	}
}

// foreignClass is a class that a config names and that is not Kafka's own.
type foreignClass struct{ key, name string }

// foreignClassesOf lists the config's custom classes by key.
func foreignClassesOf(s mm2config.Settings) []foreignClass {
	own := map[string]string{
		"topic.filter.class":           mm2config.FilterDefault,
		"config.property.filter.class": mm2config.PolicyPackage + "DefaultConfigPropertyFilter",
		"forwarding.admin.class":       "org.apache.kafka.clients.admin.ForwardingAdmin",
		"metric.reporters":             "org.apache.kafka.common.metrics.JmxReporter",
	}
	var out []foreignClass
	for key, kafkas := range collect.InOrder(own) {
		for _, class := range mm2config.SplitList(s.Config[key]) {
			if class != "" && class != kafkas {
				out = append(out, foreignClass{key, class})
			}
		}
	}
	return out
}

// foreignClasses lists the custom classes, which may read keys of their own.
func foreignClasses(s mm2config.Settings) []string {
	var out []string
	for _, c := range foreignClassesOf(s) {
		out = append(out, fmt.Sprintf("%s (%s)", c.name, c.key))
	}
	if v := userfile.Trim(s.Config[keyPolicy]); v != "" && !strings.HasPrefix(v, mm2config.PolicyPackage) {
		out = append(out, fmt.Sprintf("%s (replication.policy.class)", v))
	}
	return out
}

// SetWorkerKeys gives the keys that the worker's plugin defines precedence over the built-in table.
func (c *Connector) SetWorkerKeys(described offsetmap.Fact[[]connectrest.ConfigKey]) {
	keys, known := described.Get()
	names := map[string]bool{}
	for _, k := range keys {
		names[k.Name] = true
	}
	c.Validated = keys
	switch {
	case !known:
		c.Defined.WorkerErr = described.Err()
	case names[mm2config.KeySourceAlias]: // every version defines this key
		c.Defined.Worker = names
	default:
		c.Defined.WorkerErr = fmt.Errorf("the worker lists %s of the plugin, without source.cluster.alias", english.Count(len(keys), "key"))
	}
}

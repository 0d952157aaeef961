package lint

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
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
		for _, key := range c.Settings.SortedKeys() {
			if key == "connector.plugin.version" || strings.HasSuffix(key, ".converter.plugin.version") {
				c.Warn(key, "%s is %q", key, c.Settings.Config[key])
			}
		}
	},
}

func unreadPrefix(c *Connector) {
	for _, key := range c.Settings.SortedKeys() {
		if why := whyIgnored(key); why != "" && !slices.Contains(c.Generated, key) {
			c.Warn(key, "MirrorMaker 2 does not read %s: %s", key, why)
		}
	}
}

// whyIgnored returns the reason why a key does not reach the clients that copy records, or ""
// if it does (MirrorConnectorConfig.sourceConsumerConfig, Worker.producerConfigs).
func whyIgnored(key string) string {
	for _, side := range []string{"source", "target"} {
		name, is := strings.CutPrefix(key, side+".cluster.")
		if !is || name == "alias" || mm2config.IsConnectionSetting(name) {
			continue
		}
		if side == "source" {
			return "only addresses and security settings are read under source.cluster.*; for the consumer, use the prefix source.consumer."
		}
		return "only addresses and security settings are read under target.cluster.*, for the admin client"
	}
	switch {
	case strings.HasPrefix(key, "consumer.override."):
		return "this connector passes it to the consumer as an unknown setting; use the prefix source.consumer."
	case strings.HasPrefix(key, mm2config.ProducerPrefix):
		return ""
	case strings.HasPrefix(key, "producer."), strings.HasPrefix(key, "source.producer."), strings.HasPrefix(key, "target.producer."):
		return "it applies to the offset-syncs producer, not to the data producer; use the prefix producer.override."
	}
	return ""
}

func keysWithoutEffect(c *Connector) {
	d := c.Defined
	for _, key := range c.Settings.SortedKeys() {
		if instead := withoutEffect(d, key); instead != "" {
			c.Warn(key, "no version of MirrorSourceConnector reads %s; %s", key, instead)
		}
	}
}

// withoutEffect returns advice for a key that belongs to another component or exists only in
// third-party guides. It returns "" for any other key.
func withoutEffect(d mm2config.DefinedKeys, key string) string {
	if instead, known := adviceForNonexistentKey()[key]; known {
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
	for _, of := range []struct {
		definition mm2config.Definition
		text       string
	}{
		{mm2config.Checkpoint, ofCheckpoint}, {mm2config.Heartbeat, ofHeartbeat},
	} {
		if _, has := d.Clients[of.definition][key]; has {
			return of.text
		}
	}
	return ""
}

const (
	ofReplicator = "it is a key of Confluent Replicator"
	ofCheckpoint = "it is a key of MirrorCheckpointConnector"
	ofHeartbeat  = "it is a key of MirrorHeartbeatConnector"
)

// adviceForNonexistentKey returns advice for keys that appear in guides and forks, but that no
// MirrorMaker 2 connector reads.
func adviceForNonexistentKey() map[string]string {
	return map[string]string{
		"offset.consistency.enabled":          "it exists only in forks",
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
}

// isKnownOrCovered reports whether a key is known, is covered by another check, or belongs to a
// class that the config names.
func isKnownOrCovered(d mm2config.DefinedKeys, key string) bool {
	return d.Has(key) || d.EverHad(key) || mm2config.OwnKey(key) || whyIgnored(key) != "" || withoutEffect(d, key) != "" || isWorkerOnlyKey(d, key) ||
		strings.HasPrefix(key, "offset-syncs.topic.") || strings.HasPrefix(key, "offset-syncs-") // config/offset-syncs-keys
}

func unknownKeys(c *Connector) {
	d := c.Defined
	c.Saw("", "%s, %s", english.Count(len(c.Settings.Config), "key"), d.Origin())
	if d.WorkerErr != nil { // the built-in table is used instead, and is less precise
		c.Unmade("", d.WorkerErr)
	}
	for _, key := range c.Settings.SortedKeys() {
		if isKnownOrCovered(d, key) {
			continue
		}
		p, name, prefixed := mm2config.ClientSetting(key)
		if prefixed && d.ClientHas(p.Of, name) {
			continue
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
		near := nearest(d, key)
		switch {
		case len(near) == 0:
			c.Warn(key, "%s", what)
		case near[0].Typos <= mm2config.MostTypos && slices.ContainsFunc(near, func(n mm2config.Suggestion) bool { return affectsRecords(n.Key) && !c.Settings.IsSet(n.Key) }):
			c.Block(key, "%s; %s", what, didYouMean(near))
		default:
			c.Warn(key, "%s; %s", what, didYouMean(near))
		}
	}
}

// nearest returns the likely intended keys for an unknown key. For a client setting that
// lacks its prefix, it returns the prefixed setting.
func nearest(d mm2config.DefinedKeys, key string) []mm2config.Suggestion {
	var out []mm2config.Suggestion
	for _, full := range bare(d, key) {
		out = append(out, mm2config.Suggestion{Key: full})
	}
	if out == nil {
		out = mm2config.Suggest(key, candidates(d, key))
	}
	return out
}

func didYouMean(near []mm2config.Suggestion) string {
	const most = 3
	var keys []string
	for _, n := range near[:min(len(near), most)] {
		keys = append(keys, n.Key)
	}
	return "did you mean " + strings.Join(keys, ", or ") + "?"
}

// candidates returns the keys that the user may have meant by an unknown key.
func candidates(d mm2config.DefinedKeys, key string) []string {
	var out []string
	if d.Worker != nil {
		out = slices.Collect(maps.Keys(d.Worker))
	} else {
		for k := range d.Source {
			if d.Has(k) {
				out = append(out, k)
			}
		}
	}
	p, _, prefixed := mm2config.ClientSetting(key)
	for _, of := range mm2config.ClientPrefixes() {
		switch {
		case prefixed && of != p, !prefixed && !slices.Contains([]string{"source.consumer.", mm2config.ProducerPrefix}, of.Prefix):
			continue
		}
		for name := range d.Clients[of.Of] {
			if full := of.Prefix + name; d.ClientHas(of.Of, name) && whyIgnored(full) == "" {
				out = append(out, full)
			}
		}
	}
	return out
}

// bare returns the prefixed keys that pass a setting to the clients that support it.
func bare(d mm2config.DefinedKeys, name string) []string {
	var out []string
	for _, p := range mm2config.ClientPrefixes()[:3] {
		if p.Prefix != "consumer." && d.ClientHas(p.Of, name) {
			out = append(out, p.Prefix+name)
		}
	}
	return out
}

// affectsRecords reports whether ignoring a key could lose, duplicate or misplace records.
func affectsRecords(key string) bool {
	if name, ok := strings.CutPrefix(key, mm2config.ProducerPrefix); ok {
		return slices.Contains([]string{"bootstrap.servers", "acks", "enable.idempotence", "max.in.flight.requests.per.connection", "max.request.size"}, name)
	}
	for _, prefix := range []string{"source.consumer.", "consumer."} {
		if name, ok := strings.CutPrefix(key, prefix); ok {
			return slices.Contains([]string{mm2config.BootstrapServers, mm2config.KeyReset, mm2config.KeyIsolation, mm2config.KeyGroup, "check.crcs"}, name)
		}
	}
	return slices.Contains([]string{
		"topics", "topics.exclude", mm2config.KeySourceAlias, mm2config.KeyTargetAlias, mm2config.KeySourceBootstrap, "replication.policy.class", "replication.policy.separator",
		"key.converter", "value.converter", "header.converter", "errors.tolerance", "refresh.topics.enabled", "sync.topic.configs.enabled",
		"emit.offset-syncs.enabled", "offset-syncs.topic.location", mm2config.KeyExactlyOnce,
	}, key)
}

func keysOfOtherVersions(c *Connector) {
	d := c.Defined
	for _, key := range c.Settings.SortedKeys() {
		if d.Has(key) || !d.EverHad(key) {
			continue
		}
		switch since, until := d.Bounds(key); {
		case d.MissingInVersion(key) && !d.Version.AtLeast(since[0], since[1]):
			c.Warn(key, "%s was added in %d.%d, so MirrorMaker 2 %s does not read it%s", key, since[0], since[1], d.Version, insteadOfNew(key))
		case d.MissingInVersion(key):
			text := fmt.Sprintf("%s was removed in %d.%d, so MirrorMaker 2 %s does not read it%s", key, until[0], until[1], d.Version, insteadOfOld(key))
			if key == "topics.blacklist" && !c.Settings.IsSet("topics.exclude") {
				c.Block(key, "%s; the topics that it should exclude are copied", text)
				continue
			}
			c.Warn(key, "%s", text)
		default:
			c.Warn(key, "the worker's plugin does not define %s, which MirrorMaker 2 has in other versions", key)
		}
	}
}

func insteadOfNew(key string) string {
	switch key {
	case "emit.offset-syncs.enabled":
		return "; older versions always write offset syncs: set offset-syncs.topic.location to target"
	case "heartbeats.replication.enabled":
		return "; older versions always copy heartbeats topics"
	case "tasks.max.enforce", "connector.plugin.version":
		return "; remove it"
	}
	return ""
}

func insteadOfOld(key string) string {
	switch key {
	case "topics.blacklist":
		return "; the key is topics.exclude"
	case "config.properties.blacklist":
		return "; the key is config.properties.exclude"
	case "add.source.alias.to.metrics", "use.incremental.alter.configs", "auto.include.jmx.reporter":
		return "; the key is no longer needed"
	}
	return ""
}

// isWorkerOnlyKey reports whether a key is a worker setting and not also a connector setting.
func isWorkerOnlyKey(d mm2config.DefinedKeys, key string) bool {
	span, known := d.Clients[mm2config.Worker][key]
	return known && mm2config.Holds(span, d.Version) && !d.Has(key) && !d.EverHad(key) && withoutEffect(d, key) == ""
}

func workerKeys(c *Connector) {
	d := c.Defined
	for _, key := range c.Settings.SortedKeys() {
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
	v, err := c.Version, c.VersionErr
	if err != nil || !v.AtLeast(3, 9) {
		return // reported by config/offset-syncs, which needs the version
	}
	if emit, err := c.Settings.Flag("emit.offset-syncs.enabled", "true"); err != nil || emit {
		return // config/offset-syncs
	}
	for _, key := range c.Settings.SortedKeys() {
		if strings.HasPrefix(key, "offset-syncs.topic.") || strings.HasPrefix(key, "offset-syncs-") {
			c.Block(key, "%s is set together with emit.offset-syncs.enabled=false, which MirrorMaker 2 %s rejects", key, v)
		}
	}
}

// foreignClass is a class that a config names and that is not Kafka's own.
type foreignClass struct{ key, name string }

// foreignClassesOf lists the config's custom classes by key.
func foreignClassesOf(s mm2config.Settings) []foreignClass {
	own := map[string][]string{
		"topic.filter.class":           {mm2config.FilterDefault},
		"config.property.filter.class": {mm2config.PolicyPackage + "DefaultConfigPropertyFilter"},
		"forwarding.admin.class":       {"org.apache.kafka.clients.admin.ForwardingAdmin"},
		"metric.reporters":             {"org.apache.kafka.common.metrics.JmxReporter"},
	}
	var out []foreignClass
	for _, key := range s.SortedKeys() {
		known, names := own[key]
		if !names {
			continue
		}
		for _, class := range mm2config.SplitList(s.Config[key]) {
			if class != "" && !slices.Contains(known, class) {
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
	const policy = "replication.policy.class"
	if v := userfile.Trim(s.Config[policy]); v != "" && !strings.HasPrefix(v, mm2config.PolicyPackage) {
		out = append(out, fmt.Sprintf("%s (%s)", v, policy))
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
		c.Defined.WorkerErr = fmt.Errorf("the worker lists %s of the plugin, without %s", english.Count(len(keys), "key"), mm2config.KeySourceAlias)
	}
}

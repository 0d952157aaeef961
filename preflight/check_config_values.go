package preflight

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// recordConfigChecks cover the settings that can change or drop a record.
func recordConfigChecks() []Check {
	return []Check{{
		ID:         checkid.ConfigConverters,
		Title:      "Keys, values and headers are copied byte for byte",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "key.converter, value.converter and header.converter",
		Why:        "If a converter is not set, the worker's converter is used, and no API shows which one that is. The default header converter, SimpleHeaderConverter, writes binary headers as base64. JsonConverter wraps values and fails on a null value.",
		Remedy:     `Set all three to "org.apache.kafka.connect.converters.ByteArrayConverter".`,
		Judge:      withConfig(converters),
	}, {
		ID:         checkid.ConfigErrorsTolerance,
		Title:      "Records that cannot be written are not skipped",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "errors.tolerance (default none)",
		Why:        "With errors.tolerance=all, a record that the producer cannot write is skipped and its offset is committed. The record is silently lost.",
		Remedy:     `Set "errors.tolerance": "none", or remove it.`,
		Judge:      withConfig(errorsTolerance),
	}, {
		ID:         checkid.ConfigTransforms,
		Title:      "No transform changes or drops records",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "transforms and predicates. RegexRouter, and Filter with TopicNameMatches, are evaluated for each topic. Any other transform blocks",
		Why:        "The proof requires every record to be copied unchanged, and each source topic to have its own target topic.",
		Remedy:     `Remove "transforms" and "predicates". To write a topic under another name, set rename in the migration file, as in rename: {pay: pay_dr}.`,
		Judge:      withConfig(transforms),
	}, {
		ID:         checkid.ConfigInterceptors,
		Title:      "No interceptor changes or drops records",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "interceptor.classes of the consumer (source.consumer. or consumer.) and of the producer (producer.override.)",
		Why:        "An interceptor can drop or change any record, and the record's offset is still committed.",
		Remedy:     `Remove the key. If the interceptor only observes records, accept the finding for that key.`,
		Judge:      withConfig(interceptors),
	}, {
		ID:         checkid.ConfigCheckCRCs,
		Title:      "Corrupt records are not copied",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "check.crcs of the consumer (default true)",
		Why:        "Without the CRC check, a batch that was corrupted on disk or in transit is copied with a new, valid checksum.",
		Remedy:     `Remove "source.consumer.check.crcs" and "consumer.check.crcs".`,
		Judge:      withConfig(checkCRCs),
	}, {
		ID:         checkid.ConfigTopicCreation,
		Title:      "Topics are not created by the Connect framework",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "topic.creation.* (KIP-158)",
		Why:        "MirrorMaker 2 creates topics itself, with the source's partition count and configs. With these keys, the Connect framework creates them with different settings.",
		Remedy:     `Remove "topic.creation.*", and create the target topics in advance.`,
		Judge: withConfig(func(_ *Case, s mm2config.Settings, r *Reporter) {
			for _, key := range s.SortedKeys() {
				if strings.HasPrefix(key, "topic.creation.") {
					r.Warn(key, "%s is set", key)
				}
			}
		}),
	}, {
		ID:         checkid.ConfigExactlyOnce,
		Title:      "Exactly-once is compatible with the isolation level",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "exactly.once.support, transaction.boundary and the effective isolation level",
		Why:        "MirrorMaker 2 supports exactly-once only with read_committed, and does not support connector-defined transaction boundaries. Exactly-once writes control records to the target and needs ACLs on transactional ids there.",
		Remedy:     `If the old job used read_committed, set "source.consumer.isolation.level": "read_committed". Otherwise remove "exactly.once.support".`,
		Judge:      withConfig(exactlyOnce),
	}}
}

func converters(_ *Case, s mm2config.Settings, r *Reporter) {
	const class = "org.apache.kafka.connect.converters.ByteArrayConverter"
	for _, key := range []string{"key.converter", "value.converter", "header.converter"} {
		switch v, set, err := s.Get(key); {
		case err != nil:
			r.Unmade(key, err)
		case !set && key == "header.converter":
			r.Block(key, "%s is not set, so the worker's converter is used; its default, SimpleHeaderConverter, writes binary headers as base64", key)
		case !set:
			r.Block(key, "%s is not set, so the worker's converter is used, and no API shows which one that is", key)
		case !slices.Contains([]string{class, "ByteArrayConverter", "ByteArray"}, v): // plugin aliases
			r.Block(key, "%s is %s", key, v)
		}
	}
}

func errorsTolerance(_ *Case, s mm2config.Settings, r *Reporter) {
	const key = "errors.tolerance"
	switch v, err := s.GetOr(key, "none"); {
	case err != nil:
		r.Unmade(key, err)
	case !strings.EqualFold(v, "none"):
		r.Block(key, "%s is %q: records that cannot be written are skipped", key, v)
	}
}

func interceptors(_ *Case, s mm2config.Settings, r *Reporter) {
	const name = "interceptor.classes"
	judge := func(v, key string, err error) {
		switch {
		case err != nil:
			r.Unmade(key, err)
		case v != "":
			r.Block(key, "%s is %q", key, v)
		}
	}
	judge(s.Consumer(name))
	v, _, err := s.Get(mm2config.ProducerPrefix + name)
	judge(v, mm2config.ProducerPrefix+name, err)
}

func checkCRCs(_ *Case, s mm2config.Settings, r *Reporter) {
	v, key, err := s.Consumer("check.crcs")
	if key == "" {
		return
	}
	on := false
	if err == nil {
		on, err = mm2config.ParseFlag(key, v)
	}
	switch {
	case err != nil:
		r.Unmade(key, err)
	case !on:
		r.Block(key, "%s is false", key)
	}
}

func exactlyOnce(_ *Case, s mm2config.Settings, r *Reporter) {
	const key, boundary = mm2config.KeyExactlyOnce, "transaction.boundary"
	required, err := s.ExactlyOnce()
	if err == nil && !required {
		return
	}
	level, _, errLevel := s.Consumer(mm2config.KeyIsolation)
	edge, errEdge := s.GetOr(boundary, "poll")
	switch err := errors.Join(err, errLevel, errEdge); {
	case err != nil:
		r.Unmade(key, err)
	case level != string(offsetmap.ReadCommitted):
		r.Block(key, "%s is required, but the connector's isolation level is not read_committed", key)
	case strings.EqualFold(edge, "connector"):
		r.Block(boundary, "%s is %q, which MirrorSourceConnector does not support", boundary, edge)
	default:
		r.Info(key, "%s is required: each poll is a transaction, so the target has control records, and a crash causes no duplicates", key)
	}
}

// switchConfigChecks cover the connector's features other than copying records.
func switchConfigChecks() []Check {
	return []Check{{
		ID:         checkid.ConfigDisabled,
		Title:      "The connector is enabled",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "enabled (default true)",
		Why:        "With enabled=false, the connector shows RUNNING, but has no tasks and copies nothing.",
		Remedy:     `Remove "enabled".`,
		Judge: withConfig(func(_ *Case, s mm2config.Settings, r *Reporter) {
			switch on, err := s.Flag("enabled", "true"); {
			case err != nil:
				r.Unmade("enabled", err)
			case !on:
				r.Block("enabled", "enabled is false")
			}
		}),
	}, {
		ID:         checkid.ConfigTopicConfigSync,
		Title:      "Topic config sync is disabled",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "sync.topic.configs.enabled (default true)",
		Why:        "The sync is enabled by default. Every ten minutes it overwrites the target topics' retention, compaction and size settings with the source's.",
		Remedy:     `Set "sync.topic.configs.enabled": "false".`,
		Judge:      withConfig(mustBeOff("sync.topic.configs.enabled")),
	}, {
		ID:         checkid.ConfigACLSync,
		Title:      "ACL sync is disabled",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.ByScope,
		Looks:      "sync.topic.acls.enabled (default true)",
		Why:        "The sync is enabled by default. It copies topic ACLs to the target, but omits WRITE grants and downgrades ALL to READ.",
		Remedy:     `Set "sync.topic.acls.enabled": "false".`,
		Judge:      withConfig(mustBeOff("sync.topic.acls.enabled")),
	}, {
		ID:         checkid.ConfigOffsetSyncs,
		Title:      "Offset syncs are disabled, or cannot stall replication",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "in 3.9 and later, emit.offset-syncs.enabled (KIP-1031). Before 3.9, offset-syncs.topic.location, and offset-syncs.topic.replication.factor compared with the number of target brokers",
		Why:        "Offset syncs are written from the data producer's callback. If their topic cannot be created, replication stalls while the connector shows RUNNING with no error. Typical causes are missing write permission on the source, or a replication factor of 3 with fewer brokers. Versions before 3.9 silently ignore emit.offset-syncs.enabled.",
		Remedy:     `If consumer groups will fail over, keep the offset syncs: accept the finding, or run lint with --mirror. Otherwise, in 3.9 and later, set "emit.offset-syncs.enabled": "false" and remove every key that begins with offset-syncs. Before 3.9, set "offset-syncs.topic.location": "target", and set "offset-syncs.topic.replication.factor" to at most the number of target brokers.`,
		Judge:      withConfig(offsetSyncs),
	}, {
		ID:         checkid.ConfigOffsetSyncsUnavoidable,
		Title:      "This version of MirrorMaker 2 can disable offset syncs",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "the version of MirrorMaker 2",
		Why:        "Versions before 3.9 always create and write an offset-syncs topic.",
		Remedy:     "Use a worker of version 3.9 or later, or tolerate one small compacted topic. With that topic, the final acceptance checklist cannot verify that no offset sync was written, so a person must confirm its point \"no-synchronisation\".",
		Judge: withConfig(func(c *Case, _ mm2config.Settings, r *Reporter) {
			if v, err := c.Facts.MirrorVersion(); err == nil && !v.AtLeast(3, 9) {
				r.Warn("", "MirrorMaker 2 %s always writes offset-syncs", v)
			}
		}),
	}}
}

// mustBeOff requires a setting that defaults to true to be false.
func mustBeOff(key string) func(*Case, mm2config.Settings, *Reporter) {
	return func(_ *Case, s mm2config.Settings, r *Reporter) {
		switch on, err := s.Flag(key, "true"); {
		case err != nil:
			r.Unmade(key, err)
		case on && s.Config[key] == "":
			r.Block(key, "%s is not set, and is on by default", key)
		case on:
			r.Block(key, "%s is true", key)
		}
	}
}

func offsetSyncs(c *Case, s mm2config.Settings, r *Reporter) {
	const emit, location, factor = "emit.offset-syncs.enabled", "offset-syncs.topic.location", "offset-syncs.topic.replication.factor"
	v, err := c.Facts.MirrorVersion()
	if err != nil {
		r.Unmade("", err)
		return
	}
	if v.AtLeast(3, 9) {
		mustBeOff(emit)(c, s, r)
		return
	}
	where, err := s.GetOr(location, "source")
	switch {
	case err != nil:
		r.Unmade(location, err)
		return
	case !strings.EqualFold(where, "target"):
		r.Block(location, "MirrorMaker 2 %s writes offset-syncs to the %s (this version does not support %s)", v, where, emit)
		return
	}
	text, err := s.GetOr(factor, "3")
	if err != nil {
		r.Unmade(factor, err)
		return
	}
	target, ok := c.Facts.Target.Get()
	n, err := strconv.Atoi(text)
	switch {
	case err != nil:
		r.Unmade(factor, err)
	case ok && n > len(target.Brokers):
		r.Block(factor, "%s is %d, but the target has %s: the topic cannot be created, and replication would stall", factor, n, english.Count(len(target.Brokers), "broker"))
	}
}

// lintValueChecks are about single values.
func lintValueChecks() []Check {
	return []Check{{
		ID:         checkid.ConfigInvalidValue,
		Title:      "Every value is valid for its key",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "numbers, booleans and required keys, according to the built-in table for the version",
		Why:        "A worker rejects a config with an invalid value (HTTP 400).",
		Remedy:     "Correct the value.",
		Judge:      withConfig(invalidValues),
	}, malformedValueCheck(), {
		ID:         checkid.ConfigErrorsLogMessages,
		Title:      "Records are not written to the worker's log",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "errors.log.enable and errors.log.include.messages",
		Why:        "With both settings enabled, the keys and values of failed records are written to the worker's log. Anyone who can read the log can see them.",
		Remedy:     `Remove "errors.log.include.messages". The topic, partition and offset are still logged.`,
		Judge:      withConfig(errorsLogMessages),
	}, {
		ID:         checkid.ConfigExactlyOnceOffsets,
		Title:      "Source offsets are stored in the worker's offsets topic",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "offsets.storage.topic, and producer.override.bootstrap.servers with exactly-once",
		Why:        "With exactly-once, the connector's offsets are stored in offsets.storage.topic on the producer's cluster (KIP-618). The worker's topic is used only for offsets that are missing there. A backup of the worker's topic may therefore be incomplete.",
		Remedy:     `Remove "offsets.storage.topic", unless the connector has already stored offsets there.`,
		Judge:      withConfig(exactlyOnceOffsets),
	}, {
		ID:         checkid.ConfigExactlyOnceWorker,
		Title:      "The workers support exactly-once if the connector requires it",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "exactly.once.support=required",
		Why:        "Every worker needs exactly.once.source.support=enabled in its properties file, which no API shows. The workers also need ACLs on the transactional ids GROUP-CONNECTOR-TASK and connect-cluster-GROUP on the target. Otherwise the tasks fail when they start.",
		Remedy:     "Set exactly.once.source.support=enabled on every worker (first preparing, then enabled, in two rolling restarts), and allow the transactional ids: `kafka-acls.sh --bootstrap-server <WORKERS-CLUSTER> --add --allow-principal <PRINCIPAL> --transactional-id <CONNECT-GROUP> --resource-pattern-type prefixed --operation Write --operation Describe`.",
		Judge:      withConfig(exactlyOnceWorker),
	}, {
		ID:         checkid.ConfigActionReload,
		Title:      "Config providers do not restart the connector",
		Severity:   offsetmap.Info,
		Acceptable: offsetmap.Never,
		Looks:      "config.action.reload (default restart), if the config refers to config providers",
		Why:        "If a provider gives its value a time to live, the worker restarts the connector when the value expires. Records whose offsets were not committed are then duplicated.",
		Remedy:     `If the provider's values expire, set "config.action.reload": "none", and restart the connector yourself after a secret changes.`,
		Judge:      withConfig(actionReload),
	}, {
		ID:         checkid.ConfigAdminTimeout,
		Title:      "The admin timeout is long enough to list the topics",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "admin.timeout.ms (default 60000)",
		Why:        "At startup, the connector lists the topics of both clusters. After a timeout it logs one line and shows RUNNING with no tasks until the next refresh (refresh.topics.interval.seconds).",
		Remedy:     `Remove "admin.timeout.ms", or set it higher than the longest time that listing the topics takes.`,
		Judge:      withConfig(adminTimeout),
	}, {
		ID:         checkid.ConfigPollTimeout,
		Title:      "Tasks stop within the worker's shutdown timeout",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      "consumer.poll.timeout.ms (default 1000), compared with a worker's task.shutdown.graceful.timeout.ms (default 5000)",
		Why:        "A task notices a stop request only between polls. If a poll outlasts the shutdown timeout, the worker abandons the task, which can commit offsets after the connector shows STOPPED.",
		Remedy:     `Remove "consumer.poll.timeout.ms".`,
		Judge:      withConfig(pollTimeout),
	}, {
		ID:         checkid.ConfigSeparator,
		Title:      "The separator is valid and does not occur in an alias",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "replication.policy.separator (a dot by default) and the aliases, if the policy prefixes topic names",
		Why:        "MirrorMaker 2 reads the text before the first separator as the alias. If an alias contains the separator, copied topics are not recognized, and two mirrors can copy them back and forth. A separator that is not allowed in topic names makes every target topic name invalid.",
		Remedy:     "Choose a valid separator, and aliases that do not contain it. Do this before any offsets are stored, because the source alias is part of them.",
		Judge:      withConfig(separator),
	}}
}

func invalidValues(c *Case, s mm2config.Settings, r *Reporter) {
	table, err := mm2config.Source()
	if err != nil {
		r.Unmade("", err)
		return
	}
	version, _ := c.Facts.MirrorVersion()
	seen := map[string]bool{}
	for _, k := range table {
		if !mm2config.Holds(k.Span, version) || seen[k.Name] {
			continue
		}
		seen[k.Name] = true
		v, set, err := s.Get(k.Name)
		switch {
		case err != nil: // only the worker resolves it
		case set:
			if want := k.Wants(v); want != "" {
				r.Block(k.Name, "%s is %s, want %s%s", k.Name, strconv.Quote(offsetmap.RedactSetting(k.Name, v)), want, describeStrayText(v))
			}
		case k.Required && k.Name != "name" && k.Name != "connector.class" && k.Name != mm2config.KeySourceAlias: // connector/class, config/source-alias
			r.Block(k.Name, "%s is not set, and has no default", k.Name)
		}
	}
}

func errorsLogMessages(_ *Case, s mm2config.Settings, r *Reporter) {
	const enable, messages = "errors.log.enable", "errors.log.include.messages"
	on, err := s.Flag(enable, "false")
	with, errWith := s.Flag(messages, "false")
	if (on || err != nil) && (with || errWith != nil) {
		r.Warn(messages, "%s is %q, %s is %q", enable, s.Config[enable], messages, s.Config[messages])
	}
}

func exactlyOnceOffsets(_ *Case, s mm2config.Settings, r *Reporter) {
	const key = "offsets.storage.topic"
	if v := s.Config[key]; v != "" {
		r.Warn(key, "with exactly-once, offsets are stored in the topic %s", v)
	}
	if once, err := s.ExactlyOnce(); (once || err != nil) && s.Config[mm2config.KeyProducerBootstrap] != "" {
		r.Warn(mm2config.KeyProducerBootstrap, "with %s=required, offsets are stored on the producer's cluster, not on the worker's cluster", mm2config.KeyExactlyOnce)
	}
}

func exactlyOnceWorker(_ *Case, s mm2config.Settings, r *Reporter) {
	if once, err := s.ExactlyOnce(); !once && err == nil {
		return
	}
	r.Warn(mm2config.KeyExactlyOnce, "%s is %q; cannot verify that exactly.once.source.support is enabled on the workers", mm2config.KeyExactlyOnce, s.Config[mm2config.KeyExactlyOnce])
}

func actionReload(_ *Case, s mm2config.Settings, r *Reporter) {
	const key = "config.action.reload"
	if v, err := s.GetOr(key, "restart"); err == nil && v == "none" {
		return
	}
	n := 0
	for _, v := range s.Config {
		if mm2config.Reference(v) != "" {
			n++
		}
	}
	if n > 0 {
		r.Info(key, "the connector restarts when a value from a config provider expires, and the config has %d of them", n)
	}
}

func adminTimeout(_ *Case, s mm2config.Settings, r *Reporter) {
	const key, usual = "admin.timeout.ms", "60000"
	if d, ok := s.Milliseconds(key, usual); ok && d < time.Minute {
		r.Warn(key, "%s is %s, less than the default of %s", key, s.Config[key], usual)
	}
}

func pollTimeout(_ *Case, s mm2config.Settings, r *Reporter) {
	const key, grace = "consumer.poll.timeout.ms", 5 * time.Second
	if d, ok := s.Milliseconds(key, "1000"); ok && d >= grace {
		r.Warn(key, "%s is %s, and a worker waits %s by default for a task to end", key, s.Config[key], grace)
	}
}

// topicText matches the characters that are allowed in a topic name.
var topicText = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

func separator(c *Case, s mm2config.Settings, r *Reporter) {
	const key = "replication.policy.separator"
	p, ok := c.policy.Get()
	if !ok || p.Separator == "" {
		return // config/replication-policy
	}
	if !topicText.MatchString(p.Separator) {
		if p.HasRoutes() && !slices.ContainsFunc(c.Facts.Topics, func(t string) bool { return !topicText.MatchString(p.Target(t)) }) && topicText.MatchString(p.InternalSeparator) {
			return // the transforms remove the separator; see Renamed
		}
		if p.Identity {
			r.Warn(key, "%s is %q, which is not allowed in a topic name", key, p.Separator)
			return
		}
		r.Block(key, "%s is %q, which is not allowed in a topic name", key, p.Separator)
		return
	}
	if p.Identity {
		return // names are kept
	}
	for _, alias := range []struct{ key, value string }{{mm2config.KeySourceAlias, p.SourceAlias}, {mm2config.KeyTargetAlias, p.TargetAlias}} {
		if strings.Contains(alias.value, p.Separator) {
			r.Warn(alias.key, "%s", fmt.Sprintf("%s is %q, which contains the separator %q", alias.key, alias.value, p.Separator))
		}
	}
}

// lintOnlyChecks are run only by [Lint]. With access to the clusters and a worker, other
// checks know more: which topics and connectors exist, and that the worker accepted the config.
func lintOnlyChecks() []Check {
	return []Check{{
		ID:         checkid.ConfigHeartbeatsReplication,
		Title:      "Heartbeats topics are not copied automatically",
		Severity:   offsetmap.Info,
		Acceptable: offsetmap.Never,
		Looks:      "heartbeats.replication.enabled (default true), which exists in 4.0 and later",
		Why:        "MirrorMaker 2 copies topics named heartbeats, with or without an alias prefix, even if \"topics\" does not select them. It also creates their target topics.",
		Remedy:     `Set "heartbeats.replication.enabled": "false" (4.0 and later).`,
		Judge:      withConfig(heartbeatsReplication),
	}, {
		ID:         checkid.ConfigIdentityLoop,
		Title:      "No other mirror copies the topics back",
		Severity:   offsetmap.Info,
		Acceptable: offsetmap.Never,
		Looks:      "replication.policy.class. For a deployed connector, connector/reverse-flow checks the other connectors on the same workers",
		Why:        "IdentityReplicationPolicy keeps topic names, so MirrorMaker 2 cannot recognize a copied topic (KAFKA-9726). Two mirrors that copy the same topics in opposite directions copy every record forever.",
		Remedy:     "Review the configs of all mirrors between the two clusters. No mirror in the opposite direction may select these topics.",
		Judge:      identityLoop,
	}, {
		ID:         checkid.ConfigRefused,
		Title:      "The worker accepts the config",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the worker's response to PUT /connector-plugins/MirrorSourceConnector/config/validate, if the linter was given one. It covers the values, the override policy (connector.client.config.override.policy) and the worker's exactly-once support",
		Why:        "A worker validates a config only when the config is submitted. After an upgrade or a change to the worker's properties, an existing config can become invalid. The connector may then fail when it starts, or config changes may be rejected.",
		Remedy:     "Fix the errors that the worker reports. If a producer.override.* key is rejected, set connector.client.config.override.policy=All in the worker's properties file. All is the default since 3.0.",
		Judge:      refusedConfig,
	}, checkpointsCheck(), sharedSettingsCheck()}
}

func heartbeatsReplication(c *Case, s mm2config.Settings, r *Reporter) {
	const key = "heartbeats.replication.enabled"
	v, err := c.Facts.MirrorVersion()
	if err != nil || !v.AtLeast(4, 0) {
		return // there is no switch
	}
	if on, err := s.Flag(key, "true"); err == nil && on {
		r.Info(key, "%s is %s", key, orDefault(s, key, "true by default"))
	}
}

func orDefault(s mm2config.Settings, key, text string) string {
	if v, set := s.Config[key]; set {
		return strconv.Quote(v)
	}
	return text
}

func identityLoop(c *Case, r *Reporter) {
	if p, ok := c.policy.Get(); ok && p.HasRoutes() {
		r.Info("transforms", "transforms choose the target topic names, so a mirror in the opposite direction may copy the records back")
	} else if ok && p.KeepsNames() {
		r.Info("replication.policy.class", "topic names are kept, so a mirror in the opposite direction would copy the records back")
	}
}

func refusedConfig(c *Case, r *Reporter) {
	keys, _ := c.Facts.Surroundings.KnownKeys.Get()
	for _, k := range keys {
		if len(k.Errors) > 0 {
			r.Block(k.Name, "the worker rejects the setting: %s", strings.Join(k.Errors, "; "))
		}
	}
}

package lint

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
	"github.com/flinkmm2/flinkmm2/internal/userfile"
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
		for _, key := range c.Settings.SortedKeys() {
			if strings.HasPrefix(key, "topic.creation.") {
				c.Warn(key, "%s is set", key)
			}
		}
	},
	checkid.ConfigExactlyOnce: exactlyOnce,
	checkid.ConfigDisabled: func(c *Connector) {
		switch on, err := c.Settings.Flag("enabled", "true"); {
		case err != nil:
			c.Unmade("enabled", err)
		case !on:
			c.Block("enabled", "enabled is false")
		}
	},
	checkid.ConfigTopicConfigSync: mustBeOff("sync.topic.configs.enabled"),
	checkid.ConfigACLSync:         mustBeOff("sync.topic.acls.enabled"),
	checkid.ConfigOffsetSyncs:     offsetSyncs,
	checkid.ConfigOffsetSyncsUnavoidable: func(c *Connector) {
		if v, err := c.Version, c.VersionErr; err == nil && !v.AtLeast(3, 9) {
			c.Warn("", "MirrorMaker 2 %s always writes offset-syncs", v)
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

func converters(c *Connector) {
	const class = "org.apache.kafka.connect.converters.ByteArrayConverter"
	for _, key := range []string{"key.converter", "value.converter", "header.converter"} {
		switch v, set, err := c.Settings.Get(key); {
		case err != nil:
			c.Unmade(key, err)
		case !set && key == "header.converter":
			c.Block(key, "%s is not set, so the worker's converter is used; its default, SimpleHeaderConverter, writes binary headers as base64", key)
		case !set:
			c.Block(key, "%s is not set, so the worker's converter is used, and no API shows which one that is", key)
		case !slices.Contains([]string{class, "ByteArrayConverter", "ByteArray"}, v): // plugin aliases
			c.Block(key, "%s is %s", key, v)
		}
	}
}

func errorsTolerance(c *Connector) {
	const key = "errors.tolerance"
	switch v, err := c.Settings.GetOr(key, "none"); {
	case err != nil:
		c.Unmade(key, err)
	case !strings.EqualFold(v, "none"):
		c.Block(key, "%s is %q: records that cannot be written are skipped", key, v)
	}
}

func interceptors(c *Connector) {
	const name = "interceptor.classes"
	judge := func(v, key string, err error) {
		switch {
		case err != nil:
			c.Unmade(key, err)
		case v != "":
			c.Block(key, "%s is %q", key, v)
		}
	}
	judge(c.Settings.Consumer(name))
	v, _, err := c.Settings.Get(mm2config.ProducerPrefix + name)
	judge(v, mm2config.ProducerPrefix+name, err)
}

func checkCRCs(c *Connector) {
	v, key, err := c.Settings.Consumer("check.crcs")
	if key == "" {
		return
	}
	on := false
	if err == nil {
		on, err = mm2config.ParseFlag(key, v)
	}
	switch {
	case err != nil:
		c.Unmade(key, err)
	case !on:
		c.Block(key, "%s is false", key)
	}
}

func exactlyOnce(c *Connector) {
	const key, boundary = mm2config.KeyExactlyOnce, "transaction.boundary"
	required, err := c.Settings.ExactlyOnce()
	if err == nil && !required {
		return
	}
	level, _, errLevel := c.Settings.Consumer(mm2config.KeyIsolation)
	edge, errEdge := c.Settings.GetOr(boundary, "poll")
	switch err := errors.Join(err, errLevel, errEdge); {
	case err != nil:
		c.Unmade(key, err)
	case level != string(offsetmap.ReadCommitted):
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
		switch on, err := c.Settings.Flag(key, "true"); {
		case err != nil:
			c.Unmade(key, err)
		case on && c.Settings.Config[key] == "":
			c.Block(key, "%s is not set, and is on by default", key)
		case on:
			c.Block(key, "%s is true", key)
		}
	}
}

func offsetSyncs(c *Connector) {
	const emit, location, factor = "emit.offset-syncs.enabled", "offset-syncs.topic.location", "offset-syncs.topic.replication.factor"
	v, err := c.Version, c.VersionErr
	if err != nil {
		c.Unmade("", err)
		return
	}
	if v.AtLeast(3, 9) {
		mustBeOff(emit)(c)
		return
	}
	where, err := c.Settings.GetOr(location, "source")
	switch {
	case err != nil:
		c.Unmade(location, err)
		return
	case !strings.EqualFold(where, "target"):
		c.Block(location, "MirrorMaker 2 %s writes offset-syncs to the %s (this version does not support %s)", v, where, emit)
		return
	}
	text, err := c.Settings.GetOr(factor, "3")
	if err != nil {
		c.Unmade(factor, err)
		return
	}
	brokers, ok := c.TargetBrokers.Get()
	n, err := strconv.Atoi(text)
	switch {
	case err != nil:
		c.Unmade(factor, err)
	case ok && n > brokers:
		c.Block(factor, "%s is %d, but the target has %s: the topic cannot be created, and replication would stall", factor, n, english.Count(brokers, "broker"))
	}
}

func invalidValues(c *Connector) {
	version, _ := c.Version, c.VersionErr
	seen := map[string]bool{}
	for _, k := range mm2config.Source() {
		if !mm2config.Holds(k.Span, version) || seen[k.Name] {
			continue
		}
		seen[k.Name] = true
		v, set, err := c.Settings.Get(k.Name)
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
	on, err := c.Settings.Flag(enable, "false")
	with, errWith := c.Settings.Flag(messages, "false")
	if (on || err != nil) && (with || errWith != nil) {
		c.Warn(messages, "%s is %q, %s is %q", enable, c.Settings.Config[enable], messages, c.Settings.Config[messages])
	}
}

func exactlyOnceOffsets(c *Connector) {
	const key = "offsets.storage.topic"
	if v := c.Settings.Config[key]; v != "" {
		c.Warn(key, "with exactly-once, offsets are stored in the topic %s", v)
	}
	if once, err := c.Settings.ExactlyOnce(); (once || err != nil) && c.Settings.Config[mm2config.KeyProducerBootstrap] != "" {
		c.Warn(mm2config.KeyProducerBootstrap, "with %s=required, offsets are stored on the producer's cluster, not on the worker's cluster", mm2config.KeyExactlyOnce)
	}
}

func exactlyOnceWorker(c *Connector) {
	if once, err := c.Settings.ExactlyOnce(); !once && err == nil {
		return
	}
	c.Warn(mm2config.KeyExactlyOnce, "%s is %q; cannot verify that exactly.once.source.support is enabled on the workers", mm2config.KeyExactlyOnce, c.Settings.Config[mm2config.KeyExactlyOnce])
}

func actionReload(c *Connector) {
	const key = "config.action.reload"
	if v, err := c.Settings.GetOr(key, "restart"); err == nil && v == "none" {
		return
	}
	n := 0
	for _, v := range c.Settings.Config {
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
	if d, ok := c.Settings.Milliseconds(key, usual); ok && d < time.Minute {
		c.Warn(key, "%s is %s, less than the default of %s", key, c.Settings.Config[key], usual)
	}
}

func pollTimeout(c *Connector) {
	const key, grace = "consumer.poll.timeout.ms", 5 * time.Second
	if d, ok := c.Settings.Milliseconds(key, "1000"); ok && d >= grace {
		c.Warn(key, "%s is %s, and a worker waits %s by default for a task to end", key, c.Settings.Config[key], grace)
	}
}

// topicText matches the characters that are allowed in a topic name.
var topicText = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

func separator(c *Connector) {
	const key = "replication.policy.separator"
	p, ok := c.Policy.Get()
	if !ok || p.Separator == "" {
		return // config/replication-policy
	}
	if !topicText.MatchString(p.Separator) {
		if p.HasRoutes() && !slices.ContainsFunc(c.Topics, func(t string) bool { return !topicText.MatchString(p.Target(t)) }) && topicText.MatchString(p.InternalSeparator) {
			return // the transforms remove the separator; see Renamed
		}
		if p.Identity {
			c.Warn(key, "%s is %q, which is not allowed in a topic name", key, p.Separator)
			return
		}
		c.Block(key, "%s is %q, which is not allowed in a topic name", key, p.Separator)
		return
	}
	if p.Identity {
		return // names are kept
	}
	for _, alias := range []struct{ key, value string }{{mm2config.KeySourceAlias, p.SourceAlias}, {mm2config.KeyTargetAlias, p.TargetAlias}} {
		if strings.Contains(alias.value, p.Separator) {
			c.Warn(alias.key, "%s", fmt.Sprintf("%s is %q, which contains the separator %q", alias.key, alias.value, p.Separator))
		}
	}
}

func heartbeatsReplication(c *Connector) {
	const key = "heartbeats.replication.enabled"
	v, err := c.Version, c.VersionErr
	if err != nil || !v.AtLeast(4, 0) {
		return // there is no switch
	}
	if on, err := c.Settings.Flag(key, "true"); err == nil && on {
		c.Info(key, "%s is %s", key, orDefault(c.Settings, key, "true by default"))
	}
}

func orDefault(s mm2config.Settings, key, text string) string {
	if v, set := s.Config[key]; set {
		return strconv.Quote(v)
	}
	return text
}

func identityLoop(c *Connector) {
	if p, ok := c.Policy.Get(); ok && p.HasRoutes() {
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
		if v := userfile.Trim(c.Settings.Config[key]); v != "" && p.Opaque != nil {
			c.Block(key, "%s is %q: %v", key, v, p.Opaque)
		} else if v != "" && !named {
			c.Block(key, "%s is %q", key, v)
		}
		if v := userfile.Trim(c.Settings.Config["predicates"]); v != "" {
			c.Block("predicates", "predicates is %q", v)
		}
		return
	}
	topics := slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.Topics, c.Earlier))))
	sourceOf := map[string]string{}
	var stray []string
	for _, topic := range topics {
		target := p.Target(topic)
		c.Saw(topic, "written to %s", target)
		other, taken := sourceOf[target]
		// plan/topic-ambiguous reports two topics of one plan.
		if taken && (c.Offline || !slices.Contains(c.Topics, topic) || !slices.Contains(c.Topics, other)) {
			c.Block(target, "%s", sameTarget(other, topic, target))
		}
		sourceOf[target] = topic
		if p.Routed(topic) && offsetmap.ValidateTopic(p.Remote(topic)) == nil {
			stray = append(stray, p.Remote(topic))
		}
	}
	if len(stray) > 0 {
		c.Warn(key, "MirrorMaker 2 also creates %s on the target, or adds partitions there, although the RegexRouter writes the records elsewhere; to avoid that, replace the transforms with rename in the migration file", english.List(stray, maxListed))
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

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

// valueConfigChecks cover single values: those that can change or drop a record, and those that enable
// features other than copying.
var valueConfigChecks = judges{
	checkid.ConfigConverters:      withConfig(converters),
	checkid.ConfigErrorsTolerance: withConfig(errorsTolerance),
	checkid.ConfigTransforms:      withConfig(transforms),
	checkid.ConfigInterceptors:    withConfig(interceptors),
	checkid.ConfigCheckCRCs:       withConfig(checkCRCs),
	checkid.ConfigTopicCreation: withConfig(func(_ *Case, s mm2config.Settings, r *Reporter) {
		for _, key := range s.SortedKeys() {
			if strings.HasPrefix(key, "topic.creation.") {
				r.Warn(key, "%s is set", key)
			}
		}
	}),
	checkid.ConfigExactlyOnce: withConfig(exactlyOnce),
	checkid.ConfigDisabled: withConfig(func(_ *Case, s mm2config.Settings, r *Reporter) {
		switch on, err := s.Flag("enabled", "true"); {
		case err != nil:
			r.Unmade("enabled", err)
		case !on:
			r.Block("enabled", "enabled is false")
		}
	}),
	checkid.ConfigTopicConfigSync: withConfig(mustBeOff("sync.topic.configs.enabled")),
	checkid.ConfigACLSync:         withConfig(mustBeOff("sync.topic.acls.enabled")),
	checkid.ConfigOffsetSyncs:     withConfig(offsetSyncs),
	checkid.ConfigOffsetSyncsUnavoidable: withConfig(func(c *Case, _ mm2config.Settings, r *Reporter) {
		if v, err := c.Facts.MirrorVersion(); err == nil && !v.AtLeast(3, 9) {
			r.Warn("", "MirrorMaker 2 %s always writes offset-syncs", v)
		}
	}),
	checkid.ConfigInvalidValue:       withConfig(invalidValues),
	checkid.ConfigErrorsLogMessages:  withConfig(errorsLogMessages),
	checkid.ConfigExactlyOnceOffsets: withConfig(exactlyOnceOffsets),
	checkid.ConfigExactlyOnceWorker:  withConfig(exactlyOnceWorker),
	checkid.ConfigActionReload:       withConfig(actionReload),
	checkid.ConfigAdminTimeout:       withConfig(adminTimeout),
	checkid.ConfigPollTimeout:        withConfig(pollTimeout),
	checkid.ConfigSeparator:          withConfig(separator),
	checkid.ConfigMalformedValue:     withConfig(malformedValues),
}

// lintOnlyChecks are run only by [Lint]. With access to the clusters and a worker, other
// checks know more: which topics and connectors exist, and that the worker accepted the config.
var lintOnlyChecks = judges{
	checkid.ConfigHeartbeatsReplication: withConfig(heartbeatsReplication),
	checkid.ConfigIdentityLoop:          identityLoop,
	checkid.ConfigRefused:               refusedConfig,
	checkid.ConfigCheckpoints:           withConfig(checkpointsNeedSyncs),
	checkid.ConfigCheckpointsDiffer:     withConfig(sharedSettings),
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

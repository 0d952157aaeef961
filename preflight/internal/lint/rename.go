package lint

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Renamed implements preflight.Renamed, which documents the settings that it adds.
func Renamed(config connectrest.Config, rename map[string]string) (connectrest.Config, error) {
	if len(rename) == 0 {
		return config, nil
	}
	s := mm2config.Settings{Config: config}
	for _, key := range []string{"transforms", "predicates"} {
		if v := userfile.Trim(config[key]); v != "" {
			return nil, fmt.Errorf("the connector's config already has %s=%s, and rename sets that key; remove %s and its settings from the config",
				key, v, key)
		}
	}
	plain, err := mm2config.PolicyOf(s)
	if err != nil {
		return nil, err
	}
	if plain.SourceAlias == "" || plain.Separator == "" {
		return nil, fmt.Errorf("%w: rename needs a source alias and a separator that are not empty", mm2config.ErrPolicy)
	}
	if err := checkRename(s, plain, rename); err != nil {
		return nil, err
	}

	out := maps.Clone(config)
	var chain []string
	add := func(alias, class string, settings map[string]string) {
		chain = append(chain, alias)
		out["transforms."+alias+".type"] = class
		for key, value := range settings {
			out["transforms."+alias+"."+key] = value
		}
	}
	remote := regexp.QuoteMeta(plain.SourceAlias) + ":"
	// The aliases are numbered, because a key that contains a topic name such as "tokens" would be redacted.
	for i, topic := range collect.SortedKeys(rename) {
		add("rename-"+strconv.Itoa(i+1), mm2config.RegexRouter, map[string]string{"regex": remote + regexp.QuoteMeta(topic), "replacement": rename[topic]})
	}
	// MirrorMaker 2 reads heartbeats even if topics does not select it. The new separator also
	// disables the cycle detection of DefaultReplicationPolicy, so the Filter takes that over.
	skipped, prefix := "heartbeats", ""
	if !plain.Identity {
		separator := regexp.QuoteMeta(plain.Separator)
		skipped = "(heartbeats|(.*" + separator + ")?" + regexp.QuoteMeta(plain.TargetAlias) + separator + ".+)"
		prefix = plain.Remote("")
	}
	add("skip", mm2config.FilterTransform, map[string]string{"predicate": "skipped"})
	add("others", mm2config.RegexRouter, map[string]string{"regex": remote + "(.*)", "replacement": prefix + "$1"})
	maps.Copy(out, connectrest.Config{
		"transforms":                   strings.Join(chain, ","),
		"predicates":                   "skipped",
		"predicates.skipped.type":      mm2config.TopicNameMatches,
		"predicates.skipped.pattern":   remote + skipped,
		"replication.policy.class":     mm2config.PolicyDefault,
		"replication.policy.separator": ":",
		// The offset-syncs topic needs a valid name.
		"replication.policy.internal.topic.separator.enabled": "false",
	})
	derived, err := mm2config.PolicyOfConfig(out)
	if err := errors.Join(err, derived.Opaque); err != nil {
		return nil, fmt.Errorf("the cluster aliases or the separator cannot be used in a transform: %w", err)
	}
	return out, nil
}

// checkRename finds the errors that need no cluster. Preflight finds the
// rest, once the source topics are known.
func checkRename(s mm2config.Settings, plain mm2config.Policy, rename map[string]string) error {
	topics, errGet := s.GetOr("topics", ".*")
	selected, errList := mm2config.CompileJavaList(topics)
	sourceOf := map[string]string{}
	for _, entry := range mm2config.SplitList(topics) {
		topic := mm2config.UnescapeDots(entry)
		if _, renamed := rename[topic]; !renamed && offsetmap.ValidateTopic(topic) == nil {
			sourceOf[plain.Target(topic)] = topic
		}
	}
	var errs []error
	for topic, target := range collect.InOrder(rename) {
		other, taken := sourceOf[target]
		sourceOf[target] = topic
		switch errSource, errTarget := offsetmap.ValidateTopic(topic), offsetmap.ValidateTopic(target); {
		case errSource != nil:
			errs = append(errs, errSource)
		case errTarget != nil:
			errs = append(errs, fmt.Errorf("fill in the target topic of %s: %w", topic, errTarget))
		case taken:
			errs = append(errs, errors.New(sameTarget(other, topic, target)))
		case errGet == nil && errList == nil && !selected.Matches(topic): // config/topics-unselected reports the errors
			errs = append(errs, fmt.Errorf("the connector does not copy %s (topics=%s); write each entry as SOURCE: TARGET, or add the topic to topics",
				topic, topics))
		}
	}
	return errors.Join(errs...)
}

func sameTarget(one, other, target string) string {
	return fmt.Sprintf("%s and %s would both be written to %s; each source topic needs its own target topic", one, other, target)
}

package preflight

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Renamed returns a MirrorSourceConnector's config with the settings that write each source
// topic in rename to the target topic that it maps to. Other topics keep the target names
// that config gives them. If rename is empty, Renamed returns config itself.
//
// The result needs only classes that come with Kafka. MirrorMaker 2 always tries to create the
// topics that its replication policy names, so the policy is set to ALIAS:TOPIC, which brokers
// reject, and RegexRouter transforms produce the real names. As a result, the connector neither
// creates a target topic nor adds partitions to one, and it does not copy the topic heartbeats.
// No rule applies to the result of another, so {a: b, b: c} writes a to b, and b to c.
//
// For the source alias old, IdentityReplicationPolicy and {pay: pay_dr}, these settings are
// added:
//
//   - DefaultReplicationPolicy with the separator ":". Brokers reject old:pay, so the target
//     gets no stray topic. The worker logs one warning for this at each topic refresh.
//   - replication.policy.internal.topic.separator.enabled=false, which keeps the name of the
//     offset-syncs topic valid.
//   - A RegexRouter for each entry, which turns old:pay into pay_dr.
//   - A Filter for old:heartbeats, unless rename lists that topic. MirrorMaker 2 reads
//     heartbeats even if the topics setting does not select it.
//   - A last RegexRouter, which turns old:orders back into orders.
//
// It fails if a name is invalid, if two topics would have the same target, if the topics
// setting does not select a renamed topic, if config has transforms or predicates, or if its
// replication policy is unknown ([ErrPolicy]).
func Renamed(config connectrest.Config, rename map[string]string) (connectrest.Config, error) {
	if len(rename) == 0 {
		return config, nil
	}
	s := mm2config.Settings{Config: config}
	for _, key := range []string{"transforms", "predicates"} {
		if v := userfile.Trim(config[key]); v != "" {
			return nil, fmt.Errorf("the connector's config already has %s=%s, and rename sets that key; remove %s and its settings from the config", key, v, key)
		}
	}
	plain, err := mm2config.PolicyOf(s)
	if err != nil {
		return nil, err
	}
	if plain.SourceAlias == "" || plain.Separator == "" {
		return nil, fmt.Errorf("%w: rename needs a source alias and a separator that are not empty", ErrPolicy)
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
	for i, topic := range slices.Sorted(maps.Keys(rename)) {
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
	derived, err := mm2config.PolicyOf(mm2config.Settings{Config: out})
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
		topic := strings.ReplaceAll(entry, `\.`, ".")
		if _, renamed := rename[topic]; !renamed && offsetmap.ValidateTopic(topic) == nil {
			sourceOf[plain.Target(topic)] = topic
		}
	}
	var errs []error
	for _, topic := range slices.Sorted(maps.Keys(rename)) {
		target := rename[topic]
		other, taken := sourceOf[target]
		sourceOf[target] = topic
		switch errSource, errTarget := offsetmap.ValidateTopic(topic), offsetmap.ValidateTopic(target); {
		case errSource != nil:
			errs = append(errs, errSource)
		case errTarget != nil:
			errs = append(errs, fmt.Errorf("the target of %s: %w", topic, errTarget))
		case taken:
			errs = append(errs, errors.New(sameTarget(other, topic, target)))
		case errGet == nil && errList == nil && !selected.Matches(topic): // config/topics-unselected reports the errors
			errs = append(errs, fmt.Errorf("the connector does not copy %s (topics=%s); write each entry as SOURCE: TARGET, or add the topic to topics", topic, topics))
		}
	}
	return errors.Join(errs...)
}

func sameTarget(one, other, target string) string {
	return fmt.Sprintf("%s and %s would both be written to %s; each source topic needs its own target topic", one, other, target)
}

// TargetNamesOf returns how a connector names the targets of the given source topics: the
// value that [offsetmap.Confirmations.TargetNames] must have. Every error wraps [ErrPolicy].
func TargetNamesOf(config connectrest.Config, topics []string) (offsetmap.TargetNames, error) {
	p, err := mm2config.PolicyOf(mm2config.Settings{Config: config})
	if err != nil {
		return "", err
	}
	return targetNames(p, topics), nil
}

func targetNames(p mm2config.Policy, topics []string) offsetmap.TargetNames {
	switch {
	case slices.ContainsFunc(topics, func(t string) bool { return p.Routed(t) && p.Target(t) != t }):
		return offsetmap.RenamedNames
	case p.Identity, slices.ContainsFunc(topics, p.Routed):
		return offsetmap.SameNames
	}
	return offsetmap.PrefixedNames
}

// transforms accepts transforms that only choose the target topic.
func transforms(c *Case, s mm2config.Settings, r *Reporter) {
	const key = "transforms"
	p, named := c.policy.Get()
	if !p.HasRoutes() {
		if v := userfile.Trim(s.Config[key]); v != "" && p.Opaque != nil {
			r.Block(key, "%s is %q: %v", key, v, p.Opaque)
		} else if v != "" && !named {
			r.Block(key, "%s is %q", key, v)
		}
		if v := userfile.Trim(s.Config["predicates"]); v != "" {
			r.Block("predicates", "predicates is %q", v)
		}
		return
	}
	topics := sortedUnique(slices.AppendSeq(slices.Clone(c.Facts.Topics), maps.Keys(c.earlierTopics())))
	sourceOf := map[string]string{}
	var stray []string
	for _, topic := range topics {
		target := p.Target(topic)
		r.Saw(topic, "written to %s", target)
		other, taken := sourceOf[target]
		// plan/topic-ambiguous reports two topics of one plan.
		if taken && (c.offline || !slices.Contains(c.Facts.Topics, topic) || !slices.Contains(c.Facts.Topics, other)) {
			r.Block(target, "%s", sameTarget(other, topic, target))
		}
		sourceOf[target] = topic
		if p.Routed(topic) && offsetmap.ValidateTopic(p.Remote(topic)) == nil {
			stray = append(stray, p.Remote(topic))
		}
	}
	if len(stray) > 0 {
		r.Warn(key, "MirrorMaker 2 also creates %s on the target, or adds partitions there, although the RegexRouter writes the records elsewhere; to avoid that, replace the transforms with rename in the migration file", english.List(stray, maxListed))
	}
	if c.offline { // the topics of earlier waves are unknown
		return
	}
	for _, topic := range p.Named() {
		if !slices.Contains(topics, topic) {
			r.Warn(topic, "%s is renamed to %s, but is not a topic of the migration; check the spelling", topic, p.Target(topic))
		}
	}
}

// MissingPartitions describes the stall that follows if the target of a source topic has too
// few partitions, and gives the command that ends it. The counts are those of the two topics,
// with 0 for a missing target topic. The result is empty if the target has enough partitions,
// or if MirrorMaker 2 adds them itself, as it does unless a transform routes the topic.
func MissingPartitions(config connectrest.Config, topic string, onSource, onTarget int) string {
	if onTarget >= onSource {
		return ""
	}
	p, err := mm2config.PolicyOf(mm2config.Settings{Config: config})
	if err != nil || !p.Routed(topic) {
		return ""
	}
	name, servers := p.Target(topic), bootstrapOf(config, "<TARGET>", mm2config.DataProducer, mm2config.TargetAdmin)
	has, does, flag := fmt.Sprintf("has %d", onTarget), "add partitions", "--alter"
	if onTarget == 0 {
		has, does, flag = "does not exist", "create topics", "--create"
	}
	return fmt.Sprintf("source topic %s has %s, but its target topic %s %s. A connector that renames topics does not %s. "+
		"A record for a missing partition stalls its task, which still shows RUNNING. Run `kafka-topics.sh --bootstrap-server %s %s --topic %s --partitions %d`",
		topic, english.Count(onSource, "partition"), name, has, does, servers, flag, name, onSource)
}

// reportStall blocks a target topic that would stall the connector, and reports whether it did.
// A waiver cannot help, because the connector would never copy the records.
func (c *Case) reportStall(source, target Topic, name string, r *Reporter) bool {
	text := MissingPartitions(c.Facts.config(), source.Name, len(source.Partitions), len(target.Partitions))
	if text != "" {
		r.report(offsetmap.Finding{Severity: offsetmap.Block, Scope: name, Acceptable: offsetmap.Never}, "%s", []any{text})
	}
	return text != ""
}

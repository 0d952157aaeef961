package preflight

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/lint"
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
	return lint.Renamed(config, rename)
}

// TargetNamesOf returns how a connector names the targets of the given source topics: the
// value that [offsetmap.Confirmations.TargetNames] must have. Every error wraps [ErrPolicy].
func TargetNamesOf(config connectrest.Config, topics []string) (offsetmap.TargetNames, error) {
	p, err := mm2config.PolicyOfConfig(config)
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

// MissingPartitions describes the stall that follows if the target of a source topic has too
// few partitions, and gives the command that ends it. The counts are those of the two topics,
// with 0 for a missing target topic. The result is empty if the target has enough partitions,
// or if MirrorMaker 2 adds them itself, as it does unless a transform routes the topic.
func MissingPartitions(config connectrest.Config, topic string, onSource, onTarget int) string {
	if onTarget >= onSource {
		return ""
	}
	s := mm2config.Settings{Config: config}
	p, err := mm2config.PolicyOf(s)
	if err != nil || !p.Routed(topic) {
		return ""
	}
	name, servers := p.Target(topic), bootstrapOf(s, "<TARGET>", mm2config.DataProducer, mm2config.TargetAdmin)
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
		r.report(offsetmap.Block, name, "%s", text)
		r.wants(strconv.Itoa(len(source.Partitions)))
	}
	return text != ""
}

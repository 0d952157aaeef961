package compare

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Selection chooses topics for [Options.Select]. The zero value chooses no further topic.
type Selection struct {
	// Pattern is a regular expression for whole names of source topics. It matches neither
	// internal topics nor topics that the client may not describe. It may have one negative
	// lookahead after a fixed beginning, as in orders-(?!test).*.
	Pattern string
	// Prefix precedes the names of the copies, and includes its separator: "east.". Pattern then
	// leaves out the topics that a flow in the opposite direction has copied from the target.
	Prefix string
	// Exclude leaves out topics that Pattern or Connector would choose. Like a connector's
	// topics.exclude, it is a comma-separated list of regular expressions for whole names.
	Exclude string
	// Connector, if not nil, names the copies and sets the isolation level. Without Pattern and
	// [Options.Topics], the topics that its setting topics matches are chosen. A chosen topic that it
	// does not copy is not compared, and [Run] reports it as a [FindingNotCopied], unless the
	// connector's own topics.exclude or transforms leave it out, it belongs to Kafka, Connect or
	// MirrorMaker 2, or it is a copy of a target topic. Connector cannot be combined with Prefix.
	Connector *Connector
}

// Select adds the chosen topics to [Options.Topics], and names each copy whose name is empty.
// With a connector, it also sets [Options.ReadUncommitted]. It returns a warning for each
// setting that could make a good copy differ, for a connector that is not running, and if it leaves out
// the topic heartbeats or those of the opposite flow. Source and Target must be set. Select connects to them only for a pattern or a connector.
//
// After an error, the options are unchanged. The error wraps [ErrInvalid] if the selection is
// wrong or matches no topic, and is a [*ClusterError] if a cluster does not answer.
func (o *Options) Select(ctx context.Context, s Selection) (warnings []string, err error) {
	chooses, err := s.compile()
	if err != nil {
		return nil, err
	}
	var source, target *flow.Cluster
	if s.Pattern != "" || s.Connector != nil {
		var sourceErr, targetErr error
		parallel.Do(
			func() { source, sourceErr = identify(ctx, "source", o.Source) },
			func() { target, targetErr = identify(ctx, "target", o.Target) },
		)
		for _, c := range []*flow.Cluster{source, target} {
			if c != nil {
				defer c.Client.Close()
			}
		}
		if err := cmp.Or(sourceErr, targetErr); err != nil {
			return nil, err
		}
	}

	uncommitted := o.ReadUncommitted
	targetOf := func(topic string) (string, error) { return s.Prefix + topic, nil }
	var f *flow.Flow
	if s.Connector != nil {
		if f, err = s.Connector.flow(source, target); err != nil {
			return nil, err
		}
		targetOf = f.TargetTopic
		uncommitted = f.Isolation != kgo.ReadCommitted()
		warnings = s.Connector.warnings(target)
	}
	topics := map[string]string{}
	var notCopied map[string]string
	if allOfConnector := f != nil && len(o.Topics) == 0; allOfConnector || s.Pattern != "" {
		if topics, notCopied, err = s.choose(ctx, source, f, chooses); err != nil {
			return nil, err
		}
		if missing := missingTopics(f, chooses, topics); len(missing) > 0 {
			warnings = append(warnings, "the connector's config lists topics that the source does not have, so their copies are not compared: "+english.Few(missing))
		}
	}
	if f == nil && s.Prefix != "" && s.Pattern != "" {
		opposite, err := oppositeTopics(ctx, source, target, s.Prefix, collect.SortedKeys(topics))
		if err != nil {
			return nil, err
		}
		for _, topic := range opposite {
			delete(topics, topic)
		}
		if len(opposite) > 0 {
			warnings = append(warnings, "the pattern leaves out what the opposite flow seems to have copied from the target: "+english.Few(opposite))
		}
	}
	// Each cluster has its own heartbeats. MirrorMaker 2 prefixes their copy under every replication policy.
	if _, chosen := topics["heartbeats"]; chosen && f == nil && s.Prefix == "" {
		delete(topics, "heartbeats")
		warnings = append(warnings, "the pattern leaves out the topic heartbeats, because each cluster has its own; it is compared only if it is named")
	}
	maps.Copy(topics, o.Topics)
	for topic, name := range topics {
		if name != "" {
			continue
		}
		if topics[topic], err = targetOf(topic); err != nil {
			return nil, err
		}
	}
	earlier := o.notCopied // it stays, as the topics of an earlier selection do
	o.Topics = topics
	o.ReadUncommitted = uncommitted
	o.flow = f
	o.notCopied = map[string]string{}
	maps.Copy(o.notCopied, earlier)
	maps.Copy(o.notCopied, notCopied)
	o.writesElsewhere = f != nil && s.Connector.writesElsewhere(target)
	return warnings, nil
}

// compile validates the selection, and returns a function that reports whether it chooses a topic.
func (s Selection) compile() (chooses func(topic string) bool, _ error) {
	switch {
	case s.Prefix != "" && s.Connector != nil:
		return nil, invalidf("a target prefix cannot be combined with a connector, whose config names the target topics")
	case offsetmap.ValidateTopic(s.Prefix+"a") != nil:
		return nil, invalidf("the target prefix %q is invalid: want only letters, digits, dots, - and _", s.Prefix)
	}
	matches, err := compilePattern(s.Pattern)
	if err != nil {
		return nil, invalidf("the topic pattern is invalid: %v; want a regular expression, such as 'orders.*'", err)
	}
	excluded, _, err := mm2config.CompileJobPattern(s.Exclude)
	if err != nil {
		return nil, invalidf("the pattern of excluded topics is invalid: %v", errors.Unwrap(err))
	}
	return func(topic string) bool {
		wanted := s.Pattern == "" || (matches(topic) && !isInternal(topic))
		return wanted && !excluded.Matches(topic)
	}, nil
}

// compilePattern returns a function that matches whole names.
func compilePattern(pattern string) (func(string) bool, error) {
	if strings.Contains(pattern, "(?!") { // Go has no lookahead
		list, _, err := mm2config.CompileJobPattern(pattern)
		return list.Matches, errors.Unwrap(err)
	}
	re, err := regexp.Compile(pattern) // without anchors first, so that the error quotes what was given
	if err == nil {
		re, err = regexp.Compile("^(?:" + pattern + ")$")
	}
	return re.MatchString, err
}

// isInternal reports whether a topic belongs to Kafka, or to a MirrorMaker 2 with the default separator.
func isInternal(topic string) bool {
	return mm2config.Policy{InternalSeparator: "."}.IsInternal(topic, false)
}

// choose returns the chosen topics, each without the name of its copy, and the reason for each chosen
// topic that the flow does not copy. The flow is nil without a connector.
func (s Selection) choose(ctx context.Context, source *flow.Cluster, f *flow.Flow, chooses func(string) bool) (topics, notCopied map[string]string, _ error) {
	listed, err := source.Topics(ctx)
	if err != nil {
		return nil, nil, err
	}
	chosen := collect.Without(listed, func(topic string) bool { return !chooses(topic) })
	if f != nil {
		if notCopied, err = skippedTopics(ctx, f, chosen, s.Pattern != ""); err != nil {
			return nil, nil, err
		}
		hidden, err := unlistedTopics(ctx, f, listed)
		if err != nil {
			return nil, nil, err
		}
		chosen = slices.DeleteFunc(append(chosen, hidden...), func(topic string) bool {
			copied, _ := f.Copies(topic)
			return !copied || !chooses(topic)
		})
	}
	topics = map[string]string{}
	for _, topic := range chosen {
		topics[topic] = ""
	}
	const unlisted = "; a topic without the Describe ACL is not listed"
	switch {
	case len(topics) > 0:
		return topics, notCopied, nil
	case f != nil:
		return nil, nil, invalidf("the connector copies none of the selected topics; it skips %s"+unlisted,
			cmp.Or(english.Few(collect.SortedKeys(notCopied)), "0 topics"))
	default:
		return nil, nil, invalidf("the topic pattern matches no whole topic name that is not excluded, among %s"+unlisted,
			cmp.Or(english.Few(listed), "0 topics"))
	}
}

// A ClusterError reports that the first request to a cluster failed.
type ClusterError struct {
	Side string // "source" or "target"
	Err  error
}

// Error names the cluster and the cause.
func (e *ClusterError) Error() string { return "cluster " + e.Side + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *ClusterError) Unwrap() error { return e.Err }

// identify connects to a cluster. The caller closes the client.
func identify(ctx context.Context, side string, options []kgo.Opt) (*flow.Cluster, error) {
	if len(options) == 0 {
		return nil, invalidf("the %s needs client options with seed brokers", side)
	}
	client, err := kafkaread.NewClient(options...)
	if err != nil {
		return nil, invalidf("%s: %w", side, err)
	}
	c, err := flow.NewCluster(ctx, side, client)
	if err != nil {
		client.Close()
		return nil, &ClusterError{side, errors.Unwrap(err)}
	}
	return c, nil
}

package compare

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Selection chooses topics for [Options.Select]. The zero value chooses no further topic.
type Selection struct {
	// Pattern is a regular expression for whole names of source topics. It matches neither
	// internal topics nor topics that the client may not describe.
	Pattern string
	// Prefix precedes the names of the copies, and includes its separator: "east.".
	Prefix string
	// Connector, if not nil, names the copies and sets the isolation level. Pattern then matches
	// only topics that the connector copies. Without Pattern and [Options.Topics], all of those
	// topics are chosen. Connector cannot be combined with Prefix.
	Connector *Connector
}

// Select adds the chosen topics to [Options.Topics], and names each copy whose name is empty.
// With a connector, it also sets [Options.ReadUncommitted], and returns a warning for each
// setting that could make a good copy differ. Source and Target must be set. Select connects
// to them only for a pattern or a connector.
//
// After an error, the options are unchanged. The error wraps [ErrInvalid] if the selection is
// wrong or matches no topic, and is a [*ClusterError] if a cluster does not answer.
func (o *Options) Select(ctx context.Context, s Selection) (warnings []string, err error) {
	pattern, err := s.compile()
	if err != nil {
		return nil, err
	}
	var source, target *flow.Cluster
	if pattern != nil || s.Connector != nil {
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

	list, uncommitted := source.Topics, o.ReadUncommitted
	targetOf := func(topic string) (string, error) { return s.Prefix + topic, nil }
	var f *flow.Flow
	if s.Connector != nil {
		if f, err = s.Connector.flow(source, target); err != nil {
			return nil, err
		}
		list = func(ctx context.Context) ([]string, error) { return copiedTopics(ctx, f) }
		targetOf = f.TargetTopic
		uncommitted = f.Isolation != kgo.ReadCommitted()
		warnings = s.Connector.warnings(target)
	}
	topics := map[string]string{}
	if allOfConnector := s.Connector != nil && len(o.Topics) == 0; allOfConnector || pattern != nil {
		listed, err := list(ctx)
		if err != nil {
			return nil, err
		}
		if topics, err = matching(listed, pattern); err != nil {
			return nil, err
		}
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
	o.Topics = topics
	o.ReadUncommitted = uncommitted
	o.flow = f
	o.writesElsewhere = f != nil && s.Connector.writesElsewhere(target)
	return warnings, nil
}

// compile validates the selection. It returns nil if there is no pattern.
func (s Selection) compile() (*regexp.Regexp, error) {
	switch {
	case s.Prefix != "" && s.Connector != nil:
		return nil, invalidf("a target prefix cannot be combined with a connector, whose config names the target topics")
	case offsetmap.ValidateTopic(s.Prefix+"a") != nil:
		return nil, invalidf("the target prefix %q is invalid: want only letters, digits, dots, - and _", s.Prefix)
	case s.Pattern == "":
		return nil, nil
	}
	pattern, err := regexp.Compile(s.Pattern) // without anchors first, so that the error quotes what was given
	if err == nil {
		pattern, err = regexp.Compile("^(?:" + s.Pattern + ")$")
	}
	if err != nil {
		return nil, invalidf("the topic pattern is invalid: %v; want a regular expression, such as 'orders.*'", err)
	}
	return pattern, nil
}

// matching returns the topics that match, each without the name of its copy. A nil pattern
// matches all of a connector's topics.
func matching(listed []string, pattern *regexp.Regexp) (map[string]string, error) {
	topics := map[string]string{}
	for _, topic := range listed {
		internal := mm2config.Policy{InternalSeparator: "."}.IsInternal(topic, false)
		if chosen := pattern == nil || pattern.MatchString(topic) && !internal; chosen {
			topics[topic] = ""
		}
	}
	const unlisted = "; a topic without the Describe ACL is not listed"
	switch {
	case len(topics) > 0:
		return topics, nil
	case pattern == nil:
		return nil, invalidf("the connector copies none of the source's topics" + unlisted)
	default:
		return nil, invalidf("the topic pattern matches no whole topic name among %s"+unlisted, cmp.Or(english.Few(listed), "0 topics"))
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

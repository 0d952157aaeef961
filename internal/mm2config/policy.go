package mm2config

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
)

// ErrPolicy is returned when the target topic names cannot be derived from a connector's
// config. Either the replication policy is not one of Kafka's built-in policies, or a setting
// that the policy needs is missing or unreadable.
var ErrPolicy = errors.New("target names are not known")

// Policy names topics as Kafka's DefaultReplicationPolicy and
// IdentityReplicationPolicy do (connect-mirror-client 3.7 to 4.3), followed by the
// connector's transforms.
type Policy struct {
	SourceAlias, TargetAlias string // source.cluster.alias and target.cluster.alias
	Separator                string
	InternalSeparator        string // the separator inside the names of MM2's own topics
	Identity                 bool
	// Opaque says why the connector's transforms may do more than choose the target topic.
	// It is nil if there are none, or if all are understood.
	Opaque error
	routes []route
}

// Names of Kafka's classes and topics.
const (
	PolicyPackage = "org.apache.kafka.connect.mirror."
	PolicyDefault = PolicyPackage + "DefaultReplicationPolicy"
	SourceClass   = PolicyPackage + "MirrorSourceConnector"
	heartbeats    = "heartbeats"
)

// PolicyOfConfig is [PolicyOf] for a config.
func PolicyOfConfig(config map[string]string) (Policy, error) {
	return PolicyOf(Settings{Config: config})
}

// PolicyOf reads the replication policy of a config. Every error is an [ErrPolicy].
func PolicyOf(s Settings) (Policy, error) {
	const separatorKey = "replication.policy.separator"
	class, errClass := s.GetOr("replication.policy.class", PolicyDefault)
	identity := class == PolicyPackage+"IdentityReplicationPolicy"
	if errClass == nil && !identity && class != PolicyDefault {
		errClass = fmt.Errorf("replication.policy.class %s is not supported", class)
	}
	source, hasSource, errSource := s.Get(KeySourceAlias)
	if !hasSource {
		errSource = errors.New("source.cluster.alias is not set")
	}
	target, errTarget := s.GetOr(KeyTargetAlias, "target")
	_, hasSeparator, errSeparator := s.Get(separatorKey)
	if err := cmp.Or(errClass, errSource, errTarget, errSeparator); err != nil {
		return Policy{}, fmt.Errorf("%w: %w", ErrPolicy, err)
	}
	p := Policy{SourceAlias: source, TargetAlias: target, Separator: ".", InternalSeparator: ".", Identity: identity}
	if hasSeparator {
		p.Separator = s.Config[separatorKey] // the policy reads it from the raw map, so it is not trimmed
	}
	// Boolean.parseBoolean: whatever is not true is false.
	if raw, set := s.Config["replication.policy.internal.topic.separator.enabled"]; !set || strings.EqualFold(raw, "true") {
		p.InternalSeparator = p.Separator
	}
	p.routes, p.Opaque = routesOf(s)
	return p, nil
}

// KeepsNames reports whether the policy adds no prefix. Before IdentityReplicationPolicy
// existed, people achieved that with an empty source alias and an empty separator.
func (p Policy) KeepsNames() bool { return p.Identity || p.SourceAlias+p.Separator == "" }

// LooksLikeHeartbeat reports whether a name ends in "heartbeats".
func (p Policy) LooksLikeHeartbeat(topic string) bool { return strings.HasSuffix(topic, heartbeats) }

// Remote returns the name of a source topic before any transform
// (ReplicationPolicy.formatRemoteTopic). MirrorMaker 2 creates this topic on the target.
func (p Policy) Remote(topic string) string {
	if p.Identity && !p.LooksLikeHeartbeat(topic) {
		return topic
	}
	return p.SourceAlias + p.Separator + topic
}

// upstream combines Java's topicSource and upstreamTopic. It returns a name's alias prefix
// and the rest, or false if the name has no alias.
func (p Policy) upstream(topic string) (alias, rest string, remote bool) {
	if p.Identity && !p.LooksLikeHeartbeat(topic) {
		return p.SourceAlias, topic, true
	}
	if p.Separator == "" { // Java splits the name after every character
		first := min(len(topic), 1)
		return topic[:first], topic[first:], len(topic) > 1
	}
	alias, rest, remote = strings.Cut(topic, p.Separator)
	// Java's split drops trailing empty strings: "a." and "a.." have one part.
	tail := rest
	for strings.HasPrefix(tail, p.Separator) {
		tail = strings.TrimPrefix(tail, p.Separator)
	}
	return alias, rest, remote && tail != ""
}

// isHeartbeats is ReplicationPolicy.isHeartbeatsTopic.
func (p Policy) isHeartbeats(topic string) bool {
	_, rest, remote := p.upstream(topic)
	if !remote || rest == topic {
		return topic == heartbeats
	}
	return p.isHeartbeats(rest)
}

// IsCycle is MirrorSourceConnector.isCycle: whether the name says that the
// topic comes from the target.
func (p Policy) IsCycle(topic string) bool {
	alias, rest, remote := p.upstream(topic)
	switch {
	case !remote:
		return false
	case alias == p.TargetAlias:
		return true
	case rest == topic:
		return false
	}
	return p.IsCycle(rest)
}

// IsInternal follows ReplicationPolicy.isInternalTopic. Before 4.0, every name that ends in
// ".internal" or "-internal" counts as internal.
func (p Policy) IsInternal(topic string, before4 bool) bool {
	suffix := p.InternalSeparator + "internal"
	switch {
	case strings.HasPrefix(topic, "__"), strings.HasPrefix(topic, "."):
		return true
	case before4:
		return strings.HasSuffix(topic, suffix) || strings.HasSuffix(topic, "-internal") || strings.HasSuffix(topic, ".internal")
	}
	ofMirrorMaker := strings.HasPrefix(topic, "mm2") && strings.HasSuffix(topic, suffix)
	return ofMirrorMaker ||
		strings.HasSuffix(topic, p.InternalSeparator+"checkpoints"+suffix)
}

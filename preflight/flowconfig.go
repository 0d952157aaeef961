package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Filter reports whether a connector selects a topic or a group, and gives the reason.
type Filter func(name string) (taken bool, reason string)

// TopicFilter returns the [Filter] for the topics that a MirrorSourceConnector of version mm2
// copies. It fails if the version is unknown, or if the filter class, the policy or a pattern
// cannot be evaluated exactly as in Java.
func TopicFilter(config connectrest.Config, mm2 connectrest.Version) (Filter, error) {
	p, errPolicy := mm2config.PolicyOfConfig(config)
	selects, err := mm2config.NewSelector(mm2config.Settings{Config: config}, p, mm2)
	if err := cmp.Or(errPolicy, err); err != nil {
		return nil, err
	}
	return selects.Select, nil
}

// GroupFilter returns the [Filter] for the groups whose offsets a MirrorCheckpointConnector of
// version mm2 translates (DefaultGroupFilter). It fails if the filter class or a pattern cannot
// be evaluated exactly as in Java.
func GroupFilter(config connectrest.Config, mm2 connectrest.Version) (Filter, error) {
	const standard, excluded = mm2config.PolicyPackage + "DefaultGroupFilter", "console-consumer-.*, connect-.*, __.*"
	f, err := mm2config.NewFilter(mm2config.Settings{Config: config}, mm2, "group", standard, excluded)
	if err != nil {
		return nil, err
	}
	return func(group string) (bool, string) {
		switch {
		case !f.Include.Matches(group):
			return false, "groups=" + f.Include.Value + " does not select it"
		case f.Exclude.Matches(group):
			return false, f.Exclude.Key + "=" + f.Exclude.Value + " excludes it"
		}
		return true, "groups=" + f.Include.Value + " selects it"
	}, nil
}

// ConfigValue returns a setting of a connector as Kafka reads it, or def when it is not
// set. A reference to a config provider is an error: only the worker can resolve it.
func ConfigValue(config connectrest.Config, key, def string) (string, error) {
	return mm2config.Settings{Config: config}.GetOr(key, def)
}

// ConfigFlag is [ConfigValue] for a setting that must be true or false.
func ConfigFlag(config connectrest.Config, key, def string) (bool, error) {
	return mm2config.Settings{Config: config}.Flag(key, def)
}

// ConsumerValue is [ConfigValue] for a setting of the replication consumer, such as
// isolation.level. It is empty when it is not set.
func ConsumerValue(config connectrest.Config, name string) (string, error) {
	value, _, err := mm2config.Settings{Config: config}.Consumer(name)
	return value, err
}

// FlowTopics holds the names of MirrorMaker 2's internal topics for one flow, that is,
// one pair of source and target cluster. Both built-in policies use the same names
// (DefaultReplicationPolicy.offsetSyncsTopic and checkpointsTopic). The setting
// offset-syncs.topic.location selects which offset-syncs topic is written.
type FlowTopics struct {
	SyncsOnSource string // offset-syncs on the source, named after the target's alias
	SyncsOnTarget string // offset-syncs on the target, named after the source's alias
	Checkpoints   string // of MirrorCheckpointConnector, on the target
}

const offsetSyncsPrefix = "mm2-offset-syncs"

// FlowTopicsOf returns the internal topic names for a MirrorSourceConnector's config.
// Every error wraps [ErrPolicy].
func FlowTopicsOf(config connectrest.Config) (FlowTopics, error) {
	p, err := mm2config.PolicyOfConfig(config)
	if err != nil {
		return FlowTopics{}, err
	}
	return flowTopics(p), nil
}

func flowTopics(p mm2config.Policy) FlowTopics {
	syncs := func(alias string) string {
		return offsetSyncsPrefix + p.InternalSeparator + alias + p.InternalSeparator + "internal"
	}
	return FlowTopics{
		SyncsOnSource: syncs(p.TargetAlias), SyncsOnTarget: syncs(p.SourceAlias),
		Checkpoints: p.SourceAlias + p.InternalSeparator + "checkpoints" + p.InternalSeparator + "internal",
	}
}

// OffsetSyncs is where a MirrorSourceConnector writes its offset syncs.
type OffsetSyncs struct {
	Topic    string // empty when it writes none
	OnTarget bool
}

// OffsetSyncsOf returns where a connector writes its offset syncs. Versions before 3.9 ignore
// emit.offset-syncs.enabled and always write them (KIP-1031). If the version is unknown, the
// key is honored, so that callers never rely on syncs that may have stopped long ago.
// It fails if the policy is unknown ([ErrPolicy]) or an offset-syncs setting is invalid.
func OffsetSyncsOf(config connectrest.Config, mm2 connectrest.Version) (OffsetSyncs, error) {
	s := mm2config.Settings{Config: config}
	p, err := mm2config.PolicyOf(s)
	if err != nil {
		return OffsetSyncs{}, err
	}
	return placeOffsetSyncs(p, s, mm2)
}

func placeOffsetSyncs(p mm2config.Policy, s mm2config.Settings, mm2 connectrest.Version) (OffsetSyncs, error) {
	const location = "offset-syncs.topic.location"
	syncs := OffsetSyncs{Topic: flowTopics(p).SyncsOnSource}
	switch where, err := s.GetOr(location, "source"); {
	case err != nil:
		return OffsetSyncs{}, err
	case where == "target":
		syncs = OffsetSyncs{Topic: flowTopics(p).SyncsOnTarget, OnTarget: true}
	case where != "source":
		return OffsetSyncs{}, fmt.Errorf("%s is %q, neither source nor target", location, where)
	}
	if mm2.Known() && !mm2.AtLeast(3, 9) {
		return syncs, nil
	}
	emits, err := s.Flag("emit.offset-syncs.enabled", "true")
	if !emits {
		syncs.Topic = ""
	}
	return syncs, err
}

// IsFlowTopic reports whether a topic has a name that MirrorMaker 2 gives to offset-syncs
// or checkpoints topics, with any cluster aliases and any separator.
func IsFlowTopic(name string) bool {
	ofFlow := strings.HasPrefix(name, offsetSyncsPrefix) || strings.Contains(name, "checkpoints")
	return strings.HasSuffix(name, "internal") && ofFlow
}

// Companion returns the connector's simple class name, and whether the class is
// MirrorCheckpointConnector or MirrorHeartbeatConnector.
func Companion(config connectrest.Config) (class string, is bool) {
	class = simpleClass(config["connector.class"])
	return class, class == checkpointConnector || class == heartbeatConnector
}

// Copying holds a MirrorSourceConnector's isolation level and the names of its internal topics.
// It is derived from the config, so it needs no running worker.
type Copying struct {
	Isolation offsetmap.Isolation
	// SyncsTopic and SyncsOnTarget are what [OffsetSyncsOf] says for an unknown version.
	SyncsTopic       string
	SyncsOnTarget    bool
	CheckpointsTopic string
}

// CopyingOf parses a connector's config. It fails if transforms or errors.tolerance may change
// or drop records, if a setting cannot be read, or if the policy is unknown ([ErrPolicy]).
func CopyingOf(config connectrest.Config) (Copying, error) {
	s := mm2config.Settings{Config: config}
	p, errPolicy := mm2config.PolicyOf(s)
	level, errLevel := s.Isolation()
	syncs, errSyncs := placeOffsetSyncs(p, s, connectrest.Version{})
	errs := []error{errPolicy, errLevel, errSyncs}
	if tolerance, _ := s.GetOr("errors.tolerance", "none"); !strings.EqualFold(tolerance, "none") {
		errs = append(errs, errors.New("errors.tolerance is set, so the target may not hold every record unchanged"))
	}
	if p.Opaque != nil {
		errs = append(errs, errors.New("transforms is set, so the target may not hold every record unchanged"))
	}
	if err := errors.Join(errs...); err != nil {
		return Copying{}, err
	}
	return Copying{
		Isolation:  level,
		SyncsTopic: syncs.Topic, SyncsOnTarget: syncs.OnTarget, CheckpointsTopic: flowTopics(p).Checkpoints,
	}, nil
}

// ErrPolicy is returned when the target topic names cannot be derived from a connector's
// config. Either the replication policy is not one of Kafka's built-in policies, or a setting
// that the policy needs is missing or unreadable.
var ErrPolicy = mm2config.ErrPolicy

// TargetTopic returns the target name of a source topic under a MirrorSourceConnector's config.
// IdentityReplicationPolicy keeps the name, unless it ends in "heartbeats".
// DefaultReplicationPolicy, the default, prefixes it with the source alias and the separator.
// RegexRouter transforms, such as those of [Renamed], then apply. They are ignored if the
// connector also has a transform that the check config/transforms blocks.
//
// The error wraps [ErrPolicy] for any other policy, and [offsetmap.ErrTopicName] if the result
// is not a valid topic name.
func TargetTopic(config connectrest.Config, topic string) (string, error) {
	p, err := mm2config.PolicyOfConfig(config)
	if err != nil {
		return "", err
	}
	name := p.Target(topic)
	if err := offsetmap.ValidateTopic(name); err != nil {
		return "", fmt.Errorf("topic %s: %w", topic, err)
	}
	return name, nil
}

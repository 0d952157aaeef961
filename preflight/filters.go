package preflight

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

// Filter says whether a connector takes a topic or a group, and why.
type Filter func(name string) (taken bool, reason string)

// TopicFilter returns which topics a MirrorSourceConnector of a version copies. A filter
// class, policy or pattern that cannot be evaluated as Java would is an error.
func TopicFilter(config connectrest.Config, mm2 connectrest.Version) (Filter, error) {
	s := settings{m: config}
	p, err := policyOf(s)
	if err != nil {
		return nil, err
	}
	selects, err := newSelector(s, p, mm2)
	if err != nil {
		return nil, err
	}
	return func(topic string) (bool, string) {
		v := selects.judge(topic)
		return v.copied, v.reason
	}, nil
}

// GroupFilter returns which groups a MirrorCheckpointConnector of a version translates
// (DefaultGroupFilter). Errors are as with [TopicFilter].
func GroupFilter(config connectrest.Config, mm2 connectrest.Version) (Filter, error) {
	const standard = policyPackage + "DefaultGroupFilter"
	s := settings{m: config}
	if class, err := s.or("group.filter.class", standard); err != nil {
		return nil, err
	} else if class != standard {
		return nil, fmt.Errorf("group.filter.class %s is none that this program knows", class)
	}
	excludeKey := "groups.exclude"
	_, current := config[excludeKey]
	if _, old := config["groups.blacklist"]; old && !current && !mm2.AtLeast(4, 0) {
		excludeKey = "groups.blacklist"
	}
	list := func(key, def string) (javaList, string, error) {
		value, err := s.or(key, def)
		if err != nil {
			return javaList{}, "", err
		}
		l, err := compileFor(mm2, value)
		if err != nil {
			return l, "", fmt.Errorf("%s: %w", key, err)
		}
		return l, key + "=" + value, nil
	}
	include, included, err := list("groups", ".*")
	if err != nil {
		return nil, err
	}
	exclude, excluded, err := list(excludeKey, "console-consumer-.*, connect-.*, __.*")
	if err != nil {
		return nil, err
	}
	return func(group string) (bool, string) {
		switch {
		case !include.matches(group):
			return false, included + " does not select it"
		case exclude.matches(group):
			return false, excluded + " excludes it"
		}
		return true, included + " selects it"
	}, nil
}

// ConfigValue returns a setting of a connector as Kafka reads it, or def when it is not
// set. A reference to a config provider is an error: only the worker can resolve it.
func ConfigValue(config connectrest.Config, key, def string) (string, error) {
	return settings{m: config}.or(key, def)
}

// ConfigFlag is [ConfigValue] for a setting that must be true or false.
func ConfigFlag(config connectrest.Config, key, def string) (bool, error) {
	return settings{m: config}.flag(key, def)
}

// ConsumerValue is [ConfigValue] for a setting of the replication consumer, such as
// isolation.level. It is empty when it is not set.
func ConsumerValue(config connectrest.Config, name string) (string, error) {
	value, _, err := settings{m: config}.consumer(name)
	return value, err
}

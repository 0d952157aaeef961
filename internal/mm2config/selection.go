package mm2config

import (
	"cmp"
	"fmt"
)

// Selector decides which source topics a MirrorSourceConnector copies, as
// MirrorSourceConnector.shouldReplicateTopic does with DefaultTopicFilter.
type Selector struct {
	Filter
	policy     Policy
	version    Release
	heartbeats bool // heartbeats topics are copied whatever topics says
}

const (
	// FilterDefault is the default of topic.filter.class.
	FilterDefault = PolicyPackage + "DefaultTopicFilter"

	// The default of topics.exclude (DefaultTopicFilter.TOPICS_EXCLUDE_DEFAULT).
	excludeBefore4 = `.*[\-\.]internal, .*\.replica, __.*`
	excludeFrom4   = `mm2.*\.internal, .*\.replica, __.*`
)

// NewSelector compiles the topic filter of a config. An unknown version, a custom filter class
// and a pattern that cannot be evaluated as in Java are errors.
func NewSelector(s Settings, p Policy, mm2 Release) (*Selector, error) {
	if !mm2.Known() {
		return nil, fmt.Errorf("the version of MirrorMaker 2 is not known (%s), and defaults differ between versions", mm2)
	}
	out := &Selector{policy: p, version: mm2, heartbeats: true}
	exclude := excludeBefore4
	var errHeartbeats error
	if mm2.AtLeast(4, 0) { // KAFKA-17534; before, the key is not read
		exclude = excludeFrom4
		out.heartbeats, errHeartbeats = s.Flag("heartbeats.replication.enabled", "true")
	}
	var err error
	out.Filter, err = NewFilter(s, mm2, "topic", FilterDefault, exclude)
	if err := cmp.Or(err, errHeartbeats); err != nil {
		return nil, err
	}
	return out, nil
}

// A Filter holds the lists of DefaultTopicFilter or DefaultGroupFilter.
type Filter struct {
	Include, Exclude FilterList
}

// A FilterList is a list of regexes, and where it comes from.
type FilterList struct {
	JavaList
	Key, Value string
	IsSet      bool
}

// NewFilter compiles the filter of a subject, which is "topic" or "group". The filter's class must be
// the standard one. The argument exclude is the default of the list of exclusions.
func NewFilter(s Settings, mm2 Release, subject, standard, exclude string) (Filter, error) {
	class, errClass := s.GetOr(subject+".filter.class", standard)
	if errClass == nil && class != standard {
		errClass = fmt.Errorf("%s.filter.class %s is not supported", subject, class)
	}
	list := func(key, def string) (FilterList, error) {
		value, errGet := s.GetOr(key, def)
		compiled, err := CompileFor(mm2, value)
		if err != nil {
			err = fmt.Errorf("%s: %w", key, err)
		}
		return FilterList{compiled, key, value, s.IsSet(key)}, cmp.Or(errGet, err)
	}
	excludeKey, oldKey := subject+"s.exclude", subject+"s.blacklist"
	if !s.IsSet(excludeKey) && s.IsSet(oldKey) && !mm2.AtLeast(4, 0) { // 4.0 has removed the old name
		excludeKey = oldKey
	}
	included, errInclude := list(subject+"s", ".*")
	excluded, errExclude := list(excludeKey, exclude)
	return Filter{included, excluded}, cmp.Or(errClass, errInclude, errExclude)
}

// CompileFor compiles a list as the given version does. Versions 4.2 and later reject empty
// and duplicate entries (ValidList.anyNonDuplicateValues).
func CompileFor(mm2 Release, value string) (JavaList, error) {
	if mm2.AtLeast(4, 2) {
		seen := map[string]bool{}
		for _, e := range SplitList(value) {
			switch {
			case e == "":
				return JavaList{}, fmt.Errorf("an entry of %q is empty, which MirrorMaker 2 %s refuses", value, mm2)
			case seen[e]:
				return JavaList{}, fmt.Errorf("the entry %q is listed twice, which MirrorMaker 2 %s refuses", e, mm2)
			}
			seen[e] = true
		}
	}
	return CompileJavaList(value)
}

// Copies reports whether the connector copies a topic.
func (s *Selector) Copies(topic string) bool {
	copied, _ := s.Select(topic)
	return copied
}

// Skips returns why the connector does not copy a topic that its setting topics matches. It returns "" if
// the topic is copied, if the config itself leaves it out, or if it belongs to Kafka or MirrorMaker 2.
func (s *Selector) Skips(topic string) string {
	if !s.Include.Matches(topic) { // most topics of a cluster
		return ""
	}
	return s.Omits(topic)
}

// Omits is like [Selector.Skips], but also has a reason for a topic that the setting topics does not match.
func (s *Selector) Omits(topic string) string {
	_, dropped := s.policy.follow(topic)
	excluded := s.Exclude.IsSet && s.Exclude.Matches(topic)
	copied, reason := s.Select(topic)
	if copied || dropped || excluded || s.policy.IsInternal(topic, false) {
		return ""
	}
	return reason
}

// Select says whether the connector copies a topic, and why.
func (s *Selector) Select(topic string) (copied bool, reason string) {
	included := s.Include.Matches(topic)
	heartbeat := s.heartbeats && s.policy.isHeartbeats(topic)
	_, dropped := s.policy.follow(topic)
	selected := included && !s.Exclude.Matches(topic)
	switch {
	case dropped:
		return false, "a Filter transform drops its records"
	case s.policy.IsInternal(topic, !s.version.AtLeast(4, 0)):
		return false, fmt.Sprintf("MirrorMaker 2 %s treats it as an internal topic and never copies it, regardless of topics and topics.exclude", s.version)
	case s.policy.IsCycle(topic) && s.policy.SourceAlias == s.policy.TargetAlias:
		return false, fmt.Sprintf("source and target have the same alias %q, so every topic counts as a cycle", s.policy.TargetAlias)
	case s.policy.IsCycle(topic):
		return false, fmt.Sprintf("the name begins with the target's alias %q, which counts as a cycle", s.policy.TargetAlias)
	case heartbeat && !selected:
		return true, "heartbeats topics are copied although topics does not select them"
	case selected:
		return true, "topics selects it"
	case !included:
		return false, "topics does not select it"
	case !s.Exclude.IsSet:
		return false, fmt.Sprintf("topics.exclude is not set, and its default in MirrorMaker 2 %s excludes it", s.version)
	default:
		return false, s.Exclude.Key + " excludes it"
	}
}

package mm2config

import (
	"fmt"
)

// Selector decides which source topics a MirrorSourceConnector copies, as
// MirrorSourceConnector.shouldReplicateTopic does with DefaultTopicFilter.
type Selector struct {
	policy     Policy
	include    JavaList
	exclude    JavaList
	excludedBy string // the key that exclude comes from, or "" for the version's default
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
	filter, err := s.GetOr("topic.filter.class", FilterDefault)
	if err != nil {
		return nil, err
	}
	if filter != FilterDefault {
		return nil, fmt.Errorf("topic.filter.class %s is not supported", filter)
	}
	out := &Selector{policy: p, version: mm2, heartbeats: true}
	topics, err := s.GetOr("topics", ".*")
	if err != nil {
		return nil, err
	}
	if out.include, err = CompileFor(mm2, topics); err != nil {
		return nil, fmt.Errorf("topics: %w", err)
	}
	exclude := excludeFrom4
	keys := []string{"topics.exclude"}
	if !mm2.AtLeast(4, 0) {
		exclude = excludeBefore4
		keys = append(keys, "topics.blacklist") // its old name, removed in 4.0
	}
	for _, key := range keys {
		v, set, err := s.Get(key)
		if err != nil {
			return nil, err
		}
		if set {
			exclude, out.excludedBy = v, key
			break
		}
	}
	if out.exclude, err = CompileFor(mm2, exclude); err != nil {
		return nil, fmt.Errorf("%s: %w", out.excludedBy, err)
	}
	if mm2.AtLeast(4, 0) { // KAFKA-17534; before, the key is not read
		if out.heartbeats, err = s.Flag("heartbeats.replication.enabled", "true"); err != nil {
			return nil, err
		}
	}
	return out, nil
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

// Verdict says whether a topic is copied, and why.
type Verdict struct {
	Copied bool
	Reason string
}

// Select says whether the connector copies a topic, and why.
func (s *Selector) Select(topic string) Verdict {
	included, excluded := s.include.Matches(topic), s.exclude.Matches(topic)
	heartbeat := s.heartbeats && s.policy.isHeartbeats(topic)
	_, dropped := s.policy.follow(topic)
	switch {
	case dropped:
		return Verdict{false, "a Filter transform drops its records"}
	case s.policy.IsInternal(topic, !s.version.AtLeast(4, 0)):
		return Verdict{false, fmt.Sprintf("MirrorMaker 2 %s treats it as an internal topic and never copies it, regardless of topics and topics.exclude", s.version)}
	case s.policy.IsCycle(topic) && s.policy.SourceAlias == s.policy.TargetAlias:
		return Verdict{false, fmt.Sprintf("source and target have the same alias %q, so every topic counts as a cycle", s.policy.TargetAlias)}
	case s.policy.IsCycle(topic):
		return Verdict{false, fmt.Sprintf("the name begins with the target's alias %q, which counts as a cycle", s.policy.TargetAlias)}
	case heartbeat && (!included || excluded):
		return Verdict{true, "heartbeats topics are copied although topics does not select them"}
	case included && !excluded:
		return Verdict{true, "topics selects it"}
	case !included:
		return Verdict{false, "topics does not select it"}
	case s.excludedBy == "":
		return Verdict{false, fmt.Sprintf("topics.exclude is not set, and its default in MirrorMaker 2 %s excludes it", s.version)}
	default:
		return Verdict{false, s.excludedBy + " excludes it"}
	}
}

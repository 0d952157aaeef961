package service

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A selection says which topics a config copies, and where to.
type selection struct {
	policy    mm2config.Policy
	hasPolicy bool
	// selector is nil if only Java can evaluate the config, as with a custom filter class.
	selector *mm2config.Selector
	// names are the topics that the config spells out. Every other topic that it selects has one of the prefixes.
	names, prefixes []string
}

func (s *state) selectionOf(config connectrest.Config) *selection {
	key := fmt.Sprint(map[string]string(config))
	if known := s.selections[key]; known != nil {
		return known
	}
	sel := &selection{}
	sel.names, sel.prefixes = mm2config.NamesAndPrefixes(cmp.Or(config["topics"], ".*"))
	if policy, err := mm2config.PolicyOfConfig(config); err == nil {
		sel.policy = policy
		sel.hasPolicy = true
		sel.selector, _ = mm2config.NewSelector(mm2config.Settings{Config: config}, policy, s.version)
	}
	s.selections[key] = sel
	return sel
}

// copies reports whether the config selects a topic. MirrorMaker 2 also copies heartbeats that it does not select.
func (sel *selection) copies(topic string) bool {
	if sel.selector == nil {
		return slices.Contains(sel.names, topic)
	}
	return sel.mayMatch(topic) && sel.selector.Copies(topic) && !sel.isUnaskedHeartbeats(topic)
}

func (sel *selection) mayMatch(topic string) bool {
	return slices.Contains(sel.names, topic) || slices.ContainsFunc(sel.prefixes, func(prefix string) bool { return strings.HasPrefix(topic, prefix) })
}

func (sel *selection) isUnaskedHeartbeats(topic string) bool {
	isHeartbeats := topic == "heartbeats" || strings.HasSuffix(topic, ".heartbeats")
	return isHeartbeats && !slices.Contains(sel.names, topic)
}

// target returns the name of a topic's copy, or "" if the config has a replication policy of its own.
func (sel *selection) target(topic string) string {
	if !sel.hasPolicy {
		return ""
	}
	return sel.policy.Target(topic)
}

// writes reports whether a config copies a source topic to a target topic.
func (s *state) writes(config connectrest.Config, source, target string) bool {
	if config == nil {
		return false
	}
	sel := s.selectionOf(config)
	return sel.selector == nil || sel.copies(source) && sel.target(source) == target
}

// selected returns the sorted source topics that a config selects. A topic that was copied stays among them after its deletion.
func (s *state) selected(config connectrest.Config) []string {
	sel := s.selectionOf(config)
	var names []string
	add := func(name string) {
		if listed, exists := s.source.Topics[name]; exists && !listed.Internal && sel.copies(name) {
			names = append(names, name)
		}
	}
	for _, name := range sel.names {
		add(name)
	}
	if len(sel.prefixes) > 0 {
		for name := range s.source.Topics {
			add(name)
		}
	}
	for name, recorded := range s.record.Topics {
		if sel.copies(name) || sel.selector == nil && !recorded.Removed {
			names = append(names, name)
		}
	}
	for name, progress := range s.progress.Topics {
		if progress.Epoch == s.record.Origin && sel.copies(name) {
			names = append(names, name)
		}
	}
	return collect.SortedUnique(names)
}

// A topic is one source topic with its target, as it was recorded and as it is now.
type topic struct {
	statetopic.Topic
	name     string
	progress statetopic.TopicProgress
	// source and target have no partitions if the cluster does not list them.
	source, target kafkaread.Topic
}

// topics returns the topics that a config selects.
func (s *state) topics(config connectrest.Config) []*topic {
	var all []*topic
	for _, name := range s.selected(config) {
		all = append(all, s.topic(name, config))
	}
	return all
}

func (s *state) topic(name string, config connectrest.Config) *topic {
	recorded, found := s.record.Topics[name]
	if !found {
		recorded = statetopic.Topic{Target: s.selectionOf(config).target(name), Epoch: s.record.Origin, Adopted: !s.record.Phase.InService()}
	}
	t := &topic{Topic: recorded, name: name, source: s.source.Topics[name], target: s.target.Topics[recorded.Target]}
	if progress, found := s.progress.Topics[name]; found && progress.Epoch == t.Epoch {
		t.progress = progress
		t.progress.Partitions = maps.Clone(progress.Partitions)
		maps.DeleteFunc(t.progress.Partitions, func(partition int32, p statetopic.PartitionProgress) bool { return p.From != t.Start[partition] })
		if wasRewound := len(t.progress.Partitions) < len(progress.Partitions); wasRewound {
			t.progress.ProvenAt = time.Time{}
		}
	}
	t.progress.Epoch = t.Epoch
	t.ID = cmp.Or(t.ID, t.progress.ID)
	t.TargetID = cmp.Or(t.TargetID, t.progress.TargetID)
	return t
}

// withIDs returns the topic's record, with the current ids where it has none.
func (t *topic) withIDs() statetopic.Topic {
	recorded := t.Topic
	recorded.ID = cmp.Or(recorded.ID, t.source.ID)
	recorded.TargetID = cmp.Or(recorded.TargetID, t.target.ID)
	return recorded
}

func (t *topic) sourceOf(partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: t.name, Partition: partition}
}

func (t *topic) targetOf(partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: t.Target, Partition: partition}
}

// isDeleted reports whether the source no longer lists the topic.
func (t *topic) isDeleted() bool { return t.source.Name == "" }

var noID offsetmap.TopicID

func (t *topic) sourceWasRecreated() bool {
	return t.ID != noID && t.source.ID != noID && t.source.ID != t.ID
}

func (t *topic) targetWasReplaced() bool {
	recreated := t.target.ID != noID && t.target.ID != t.TargetID
	return t.TargetID != noID && (recreated || t.target.Name == "")
}

// replacement says how the topic or its target was replaced. It is empty if both are the ones that were copied.
func (t *topic) replacement() string {
	switch {
	case t.isDeleted():
		return ""
	case t.sourceWasRecreated():
		return fmt.Sprintf("source topic %s was recreated, so the connector may have skipped its first records", t.name)
	case t.targetWasReplaced() && t.target.Name == "":
		return fmt.Sprintf("target topic %s was deleted, with the records that were copied to it", t.Target)
	case t.targetWasReplaced():
		return fmt.Sprintf("target topic %s was recreated, so it lacks the records that were copied before", t.Target)
	default:
		return ""
	}
}

// hasFault reports whether a comparison has found a fault that is not repaired.
func (t *topic) hasFault() bool {
	for _, p := range t.progress.Partitions {
		if p.Fault != nil {
			return true
		}
	}
	return false
}

// needed returns the source offset from which the target still needs records, as far as the store knows.
// It is -1 if the partition is copied from whatever its first record is.
func (t *topic) needed(partition int32) int64 {
	start, hasStart := t.Start[partition]
	p, found := t.progress.Partitions[partition]
	switch {
	case t.Adopted && !hasStart && p.Copied == 0: // its comparison begins at the source's end, which the connector may not have reached
		return -1
	case found:
		return max(p.Source, p.Verified)
	case hasStart:
		return start.Source
	default:
		return -1
	}
}

// sourceNames returns the names of the topics that the source has.
func sourceNames(topics []*topic) (names []string) {
	for _, t := range topics {
		if !t.isDeleted() {
			names = append(names, t.name)
		}
	}
	return names
}

// targetNames returns the names of the target topics that exist.
func targetNames(topics []*topic) (names []string) {
	for _, t := range topics {
		if t.target.Name != "" {
			names = append(names, t.Target)
		}
	}
	return collect.SortedUnique(names)
}

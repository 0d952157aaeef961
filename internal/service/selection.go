package service

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Selection says which topics a config copies, and where to.
type Selection struct {
	policy    mm2config.Policy
	HasPolicy bool
	// selector is nil if only Java can evaluate the config, as with a custom filter class.
	selector *mm2config.Selector
	// Names are the topics that the config spells out. Every other topic that it selects has one of the prefixes.
	Names, prefixes []string
}

// SelectionOf returns which topics a config copies, and where to.
func (s *Snapshot) SelectionOf(config connectrest.Config) *Selection {
	key := fmt.Sprint(map[string]string(config))
	if known := s.selections[key]; known != nil {
		return known
	}
	sel := &Selection{}
	sel.Names, sel.prefixes = mm2config.NamesAndPrefixes(cmp.Or(config["topics"], ".*"))
	if policy, err := mm2config.PolicyOfConfig(config); err == nil {
		sel.policy = policy
		sel.HasPolicy = true
		sel.selector, _ = mm2config.NewSelector(mm2config.Settings{Config: config}, policy, s.Version)
	}
	if s.selections == nil {
		s.selections = map[string]*Selection{}
	}
	s.selections[key] = sel
	return sel
}

// Copies reports whether the config selects a topic. MirrorMaker 2 also copies heartbeats that it does not select.
func (sel *Selection) Copies(topic string) bool {
	if sel.selector == nil {
		return slices.Contains(sel.Names, topic)
	}
	return sel.mayMatch(topic) && sel.selector.Copies(topic) && !sel.isUnaskedHeartbeats(topic)
}

// mayCopy is like [Selection.Copies], but is true for every topic if only Java can evaluate the config.
func (sel *Selection) mayCopy(topic string) bool { return sel.selector == nil || sel.Copies(topic) }

// maySelectUnlisted reports whether the connector's config may select a topic that the source does not list.
func (s *Snapshot) maySelectUnlisted() bool {
	sel := s.SelectionOf(s.Live)
	isUnlisted := func(name string) bool { return s.SourceCluster.Topics[name].Name == "" }
	return sel.selector == nil || len(sel.prefixes) > 0 || slices.ContainsFunc(sel.Names, isUnlisted)
}

func (sel *Selection) mayMatch(topic string) bool {
	return slices.Contains(sel.Names, topic) || slices.ContainsFunc(sel.prefixes, func(prefix string) bool { return strings.HasPrefix(topic, prefix) })
}

func (sel *Selection) isUnaskedHeartbeats(topic string) bool {
	if !isHeartbeats(topic) || slices.Contains(sel.Names, topic) {
		return false
	}
	return sel.selector == nil || !sel.selector.Include.Matches(topic)
}

func isHeartbeats(topic string) bool {
	return topic == "heartbeats" || strings.HasSuffix(topic, ".heartbeats")
}

// Target returns the name of a topic's copy, or "" if the config has a replication policy of its own.
func (sel *Selection) Target(topic string) string {
	if !sel.HasPolicy {
		return ""
	}
	return sel.policy.Target(topic)
}

// writes reports whether a config copies a source topic to a target topic.
func (s *Snapshot) writes(config connectrest.Config, source, target string) bool {
	if config == nil {
		return false
	}
	sel := s.SelectionOf(config)
	return sel.selector == nil || sel.Copies(source) && sel.Target(source) == target
}

// candidates returns the source's topics that a selection may match.
func (s *Snapshot) candidates(sel *Selection) []string {
	names := sel.Names
	if len(sel.prefixes) > 0 {
		names = slices.Collect(maps.Keys(s.SourceCluster.Topics))
	}
	return collect.Without(names, func(name string) bool {
		listed, exists := s.SourceCluster.Topics[name]
		return !exists || listed.Internal || !sel.mayMatch(name)
	})
}

// Selected returns the sorted source topics that a config selects. A topic that was copied stays among them after its deletion.
func (s *Snapshot) Selected(config connectrest.Config) []string {
	if config == nil { // the connector is gone, and an early journal has only the digest of its config
		return collect.SortedKeys(s.Record.Topics)
	}
	sel := s.SelectionOf(config)
	names := slices.DeleteFunc(s.candidates(sel), func(name string) bool { return !sel.Copies(name) })
	for _, name := range s.observed.topics {
		if _, exists := s.SourceCluster.Topics[name]; exists && sel.selector == nil && !sel.isUnaskedHeartbeats(name) {
			names = append(names, name)
		}
	}
	for name, recorded := range s.Record.Topics {
		mayBeCopied := sel.selector == nil && !recorded.Removed && !s.IsWaived(checkid.ConnectorTopicRemoved, name)
		if sel.Copies(name) || mayBeCopied {
			names = append(names, name)
		}
	}
	for name, progress := range s.Progress.Topics {
		if isOwed := sel.Copies(name) || s.hidden[name] && sel.mayCopy(name); isOwed && progress.Epoch == s.Record.Origin {
			names = append(names, name)
		}
	}
	return collect.SortedUnique(names)
}

// observed is what the workers show of a selection that only Java can evaluate.
type observed struct {
	// topics are those that the tasks are assigned, or else those with stored offsets. written are the topics that the tasks have written to.
	topics, written []string
	err             error
}

// observe asks the workers which topics they copy, unless the config says that.
func (s *Snapshot) observe(ctx context.Context) {
	if !s.Exists || s.SelectionOf(s.Live).selector != nil {
		return
	}
	o := &s.observed
	if lister, can := s.Connect.(TaskLister); can && s.Tasks > 0 {
		var tasks []connectrest.TaskInfo
		tasks, o.err = lister.Tasks(ctx, s.Name)
		for partition := range TaskOfPartitions(tasks) {
			o.topics = append(o.topics, partition[:max(0, strings.LastIndex(partition, "-"))])
		}
	}
	if len(o.topics) == 0 && o.err == nil {
		var stored Offsets
		stored, o.err = s.ReadOffsets(ctx)
		for tp := range stored {
			o.topics = append(o.topics, tp.Topic)
		}
	}
	o.topics = collect.SortedUnique(o.topics)
	if !s.SelectionOf(s.Live).HasPolicy {
		o.written, _ = s.Connect.ActiveTopics(ctx, s.Name) // each topic then has an unknown target
	}
}

// UnknownTarget says why the target of a topic is not known.
const UnknownTarget = "only the workers can evaluate the connector's replication policy, and they show no single topic that it writes and whose name ends with this one's"

// target returns the one written topic whose name ends with a source topic's, or "". A name belongs to the longest source topic with which it ends.
func (o observed) target(topic string) string {
	candidates := collect.Without(o.written, func(name string) bool {
		isOfOther := func(other string) bool { return len(other) > len(topic) && strings.HasSuffix(name, other) }
		return !strings.HasSuffix(name, topic) || slices.ContainsFunc(o.topics, isOfOther)
	})
	if len(candidates) != 1 {
		return ""
	}
	return candidates[0]
}

// skipped returns the reason for each topic that matches the connector's topics, and that MirrorMaker 2 never copies.
func (s *Snapshot) skipped() map[string]string {
	sel, reasons := s.SelectionOf(s.Effective()), map[string]string{}
	if sel.selector == nil {
		return nil
	}
	for _, name := range s.candidates(sel) {
		if reason := sel.selector.Skips(name); reason != "" && !slices.Contains(s.Record.Unwanted, name) {
			reasons[name] = fmt.Sprintf("topic %s matches the connector's topics, but is not copied: %s; "+
				"move its producers to a topic with another name, or copy it with another tool, and then add it to the connector's topics.exclude", name, reason)
		}
	}
	return reasons
}

// An Omission describes topics that should be copied, and that no comparison covers.
type Omission struct {
	Cause  Cause
	Detail string
}

// A Cause says why no comparison covers a topic.
type Cause int

// These are the causes.
const (
	WorkersUnreachable Cause = iota + 1
	NoTopicShown             // only the workers can evaluate the selection
	SkippedTopic             // MirrorMaker 2 never copies it
)

// Uncovered returns the topics that should be copied, and that no comparison covers. A skipped topic is only a note while it is empty.
func (s *Snapshot) Uncovered(ctx context.Context) (found []Omission, notes []string) {
	add := func(cause Cause, format string, args ...any) {
		found = append(found, Omission{cause, fmt.Sprintf(format, args...)})
	}
	config := s.Effective()
	sel := s.SelectionOf(config)
	switch {
	case s.AreWorkersUnknown():
		add(WorkersUnreachable, "the topics that connector %s selects could not be found: %v", s.Name, s.observed.err)
	case s.observed.err != nil:
		add(WorkersUnreachable, "only the workers can evaluate which topics connector %s selects, and they could not be asked: %v", s.Name, s.observed.err)
	case s.offsetsErr != nil:
		add(WorkersUnreachable, "the offsets of connector %s could not be read, so it is unknown whether it copies a topic that this login cannot see: %v", s.Name, s.offsetsErr)
	case sel.selector == nil && s.IsActive() && len(s.Selected(config)) == 0:
		add(NoTopicShown, "only the workers can evaluate which topics connector %s selects, and they show none that this login may describe", s.Name)
	}
	reasons := s.skipped()
	logs, err := kafkaread.Ranges(ctx, s.Source.Admin, collect.SortedKeys(reasons)...)
	for name, reason := range collect.InOrder(reasons) {
		hasRecords := func(partition int32) bool {
			return ValueOf(logs[offsetmap.TopicPartition{Topic: name, Partition: partition}].End) != 0
		}
		if err != nil || slices.ContainsFunc(s.SourceCluster.Topics[name].Partitions, hasRecords) {
			add(SkippedTopic, "%s", reason)
		} else {
			notes = append(notes, reason)
		}
	}
	return found, notes
}

// Missing returns the topics that the config spells out, and that the source does not list.
func (s *Snapshot) Missing() []string {
	config := s.Effective()
	sel := s.SelectionOf(config)
	return collect.Without(sel.Names, func(name string) bool {
		_, exists := s.SourceCluster.Topics[name]
		_, wasCopied := s.Record.Topics[name]
		isEntry := slices.Contains(mm2config.SplitList(mm2config.UnescapeDots(config["topics"])), name) // a pattern need not have all its matches
		return exists || s.hidden[name] || !sel.Copies(name) || !wasCopied && !isEntry
	})
}

// Targets returns the target of each source topic that the connector selects now and the source lists. It leaves out a target that is not known.
func (c *Connector) Targets(ctx context.Context) (map[string]string, error) {
	s, err := c.Read(ctx)
	if err != nil || !s.Exists {
		return nil, err
	}
	targets := map[string]string{}
	for _, t := range s.Topics(s.Live) {
		if t.Target != "" && t.SourceTopic.Name != "" {
			targets[t.Name] = t.Target
		}
	}
	return targets, nil
}

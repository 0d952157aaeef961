package service

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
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
	if !isHeartbeats(topic) || slices.Contains(sel.names, topic) {
		return false
	}
	return sel.selector == nil || !sel.selector.Include.Matches(topic)
}

func isHeartbeats(topic string) bool {
	return topic == "heartbeats" || strings.HasSuffix(topic, ".heartbeats")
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

// candidates returns the source's topics that a selection may match.
func (s *state) candidates(sel *selection) []string {
	names := sel.names
	if len(sel.prefixes) > 0 {
		names = slices.Collect(maps.Keys(s.source.Topics))
	}
	return collect.Without(names, func(name string) bool {
		listed, exists := s.source.Topics[name]
		return !exists || listed.Internal || !sel.mayMatch(name)
	})
}

// selected returns the sorted source topics that a config selects. A topic that was copied stays among them after its deletion.
func (s *state) selected(config connectrest.Config) []string {
	sel := s.selectionOf(config)
	names := slices.DeleteFunc(s.candidates(sel), func(name string) bool { return !sel.copies(name) })
	for _, name := range s.observed.topics {
		if _, exists := s.source.Topics[name]; exists && sel.selector == nil && !sel.isUnaskedHeartbeats(name) {
			names = append(names, name)
		}
	}
	for name, recorded := range s.record.Topics {
		mayBeCopied := sel.selector == nil && !recorded.Removed && !s.isWaived(checkid.ConnectorTopicRemoved, name)
		if sel.copies(name) || mayBeCopied {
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

// observed is what the workers show of a selection that only Java can evaluate.
type observed struct {
	// topics are those that the tasks are assigned, or else those with stored offsets. written are the topics that the tasks have written to.
	topics, written []string
	err             error
}

// observe asks the workers which topics they copy, unless the config says that.
func (s *state) observe(ctx context.Context) {
	if !s.exists || s.selectionOf(s.live).selector != nil {
		return
	}
	o := &s.observed
	if lister, can := s.Connect.(taskLister); can && s.tasks > 0 {
		var tasks []connectrest.TaskInfo
		tasks, o.err = lister.Tasks(ctx, s.Name)
		for partition := range TaskOfPartitions(tasks) {
			o.topics = append(o.topics, partition[:max(0, strings.LastIndex(partition, "-"))])
		}
	}
	if len(o.topics) == 0 && o.err == nil {
		var stored offsets
		stored, o.err = s.readOffsets(ctx)
		for tp := range stored {
			o.topics = append(o.topics, tp.Topic)
		}
	}
	o.topics = collect.SortedUnique(o.topics)
	if !s.selectionOf(s.live).hasPolicy {
		o.written, _ = s.Connect.ActiveTopics(ctx, s.Name) // each topic then has an unknown target
	}
}

const unknownTarget = "only the workers can evaluate the connector's replication policy, and they show no single topic that it writes and whose name ends with this one's"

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
func (s *state) skipped() map[string]string {
	sel, reasons := s.selectionOf(s.effective()), map[string]string{}
	if sel.selector == nil {
		return nil
	}
	for _, name := range s.candidates(sel) {
		if reason := sel.selector.Skips(name); reason != "" && !slices.Contains(s.record.Unwanted, name) {
			reasons[name] = fmt.Sprintf("topic %s matches the connector's topics, but is not copied: %s; "+
				"move its producers to a topic with another name, or copy it with another tool, and then add it to the connector's topics.exclude", name, reason)
		}
	}
	return reasons
}

// uncovered returns the problems of the topics that should be copied, and that no comparison covers. A skipped topic is only a note while it is empty.
func (s *state) uncovered(ctx context.Context) (found Problems, notes []string) {
	config := s.effective()
	sel := s.selectionOf(config)
	switch {
	case s.observed.err != nil:
		found.add(Unreadable, "only the workers can evaluate which topics connector %s selects, and they could not be asked: %v", s.Name, s.observed.err)
	case sel.selector == nil && s.isActive() && len(s.selected(config)) == 0:
		found.add(Unverifiable, "only the workers can evaluate which topics connector %s selects, and they show none that this login may describe", s.Name)
	}
	reasons := s.skipped()
	logs, err := kafkaread.Ranges(ctx, s.Source.Admin, collect.SortedKeys(reasons)...)
	for name, reason := range collect.InOrder(reasons) {
		hasRecords := func(partition int32) bool {
			return valueOf(logs[offsetmap.TopicPartition{Topic: name, Partition: partition}].End) != 0
		}
		if err != nil || slices.ContainsFunc(s.source.Topics[name].Partitions, hasRecords) {
			found.add(NeverCopied, "%s", reason)
		} else {
			notes = append(notes, reason)
		}
	}
	return found, notes
}

// missing returns the topics that the config spells out, and that the source does not list.
func (s *state) missing() []string {
	config := s.effective()
	sel := s.selectionOf(config)
	return collect.Without(sel.names, func(name string) bool {
		_, exists := s.source.Topics[name]
		_, wasCopied := s.record.Topics[name]
		isEntry := slices.Contains(mm2config.SplitList(strings.ReplaceAll(config["topics"], `\.`, ".")), name) // a pattern need not have all its matches
		return exists || !sel.copies(name) || !wasCopied && !isEntry
	})
}

// Coverage says which topics a connector copies.
type Coverage struct {
	Source kafkaread.Cluster // with all topics
	// Targets has the target of each selected source topic. It is empty if it is not known.
	Targets map[string]string
	// Skipped and SkippedEmpty describe the topics that match, and that MirrorMaker 2 never copies.
	Skipped, SkippedEmpty []string
}

// Coverage returns the topics that the connector copies now. With an error, there may be others.
func (c *Connector) Coverage(ctx context.Context) (Coverage, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*lagTimeout)
	defer cancel()
	s, err := c.read(ctx)
	if err != nil {
		return Coverage{}, err
	}
	out := Coverage{Source: s.source, Targets: map[string]string{}}
	if !s.exists {
		return out, nil
	}
	for _, t := range s.topics(s.live) {
		out.Targets[t.name] = t.Target
	}
	var found Problems
	found, out.SkippedEmpty = s.uncovered(ctx)
	for _, p := range found {
		if p.Kind == NeverCopied {
			out.Skipped = append(out.Skipped, p.Detail)
		}
	}
	stored, err := s.readOffsets(ctx)
	var unlisted []string
	for tp := range stored {
		_, isListed := s.source.Topics[tp.Topic]
		_, isRecorded := s.record.Topics[tp.Topic]
		if sel := s.selectionOf(s.live); !isListed && !isRecorded && (sel.selector == nil || sel.copies(tp.Topic)) {
			unlisted = append(unlisted, tp.Topic)
		}
	}
	if len(unlisted) > 0 {
		err = fmt.Errorf("the connector has stored offsets of %s, which the source does not list: "+
			"grant this login Describe and Read there, or, if a topic was deleted, add it to the connector's topics.exclude", english.Join(collect.SortedUnique(unlisted)))
	}
	return out, cmp.Or(s.observed.err, err)
}

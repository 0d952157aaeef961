package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// coveredPartition is a source partition that the target must have from Next on.
type coveredPartition struct {
	offsetmap.TopicPartition
	TopicID     offsetmap.TopicID
	TargetTopic string
	Next        offsetmap.NextOffset
	// Added is true if the plan does not have the partition. Next is then 0, even if
	// retention has deleted the first records: those cannot be compared, and a proof must
	// say so.
	Added bool
	// Old is true if an added partition existed at the start or at an update, in a topic that the connector
	// did not select then. Records that expired before the connector read it are not required.
	Old bool
	// Of is the number of partitions of the source topic. It is set only for an added partition.
	Of int
}

func (p coveredPartition) target() offsetmap.TopicPartition {
	return partitionOf(p.TargetTopic, p.Partition)
}

// skippedTopics describes the topics that match the connector's setting topics, and that MirrorMaker 2 never copies.
type skippedTopics struct {
	details []string // one for each topic
	// haveRecords is true if any of them has, or may have, a record. The copy is then not proven.
	haveRecords bool
}

// coveredPartitions returns the partitions that a started migration covers now, sorted: those of
// the plan, those that were added to its topics, and those of topics that the connector
// has begun to select. An error means that the list may be incomplete. The list always
// has the plan's partitions.
func (m *Migration) coveredPartitions(ctx context.Context, plan *offsetmap.Plan, past *history.Plan) (_ []coveredPartition, skipped skippedTopics, _ error) {
	out := make([]coveredPartition, 0, len(plan.Body.Rows))
	planned, targets := cutoverOffsets(plan), engine.TargetsOf(plan.Body.Rows)
	for _, r := range plan.Body.Rows {
		out = append(out, coveredPartition{TopicPartition: r.TopicPartition, TopicID: r.TopicID, TargetTopic: r.TargetTopic, Next: r.Next})
	}
	source, err := allTopics(ctx, m.source, m.servers.Source)
	if err != nil {
		return out, skipped, fmt.Errorf("list the source's topics to find added partitions: %w", err)
	}
	old := past.OtherTopics
	if !past.LaterWave {
		var selected, reasons map[string]string
		selected, reasons, err = m.newlySelected(ctx, plan, source)
		err = prefixed("find the topics that connector "+m.connector+" selects", err)
		maps.Copy(targets, selected)
		if preflight.LaterTopics(plan.Body.Findings) == "" { // the pattern need not be the job's, and the job did not read the old topics
			maps.DeleteFunc(reasons, func(name, _ string) bool { return old[source.Topics[name].ID.String()] > 0 })
		}
		skipped = m.describeSkipped(ctx, reasons)
	}
	for name, target := range targets {
		topic := source.Topics[name]
		if topic.Err != nil && !topic.Missing() {
			err = errors.Join(err, fmt.Errorf("list the partitions of source topic %s: %w", name, topic.Err))
		}
		for _, p := range topic.Partitions {
			tp := partitionOf(name, p)
			if _, inPlan := planned[tp]; !inPlan {
				out = append(out, coveredPartition{
					TopicPartition: tp, TopicID: topic.ID, TargetTopic: target, Next: firstOffset, Added: true,
					Old: int(p) < old[topic.ID.String()], Of: len(topic.Partitions),
				})
			}
		}
	}
	slices.SortFunc(out, func(a, b coveredPartition) int { return a.Compare(b.TopicPartition) })
	return out, skipped, err
}

// describeSkipped describes the skipped topics, given the reason for each.
func (m *Migration) describeSkipped(ctx context.Context, reasons map[string]string) (skipped skippedTopics) {
	if len(reasons) == 0 {
		return skipped
	}
	topics := collect.SortedKeys(reasons)
	for _, topic := range topics {
		skipped.details = append(skipped.details, fmt.Sprintf("topic %s matches the connector's topics, but is not copied: %s; "+
			"move its producers to a topic with another name, or copy it with another tool, and then add it to the connector's topics.exclude", topic, reasons[topic]))
	}
	ranges, err := kafkaread.Ranges(ctx, m.source.Admin, topics...)
	skipped.haveRecords = err != nil
	for _, r := range ranges {
		skipped.haveRecords = skipped.haveRecords || r.End != firstOffset
	}
	return skipped
}

// otherTopics returns the number of partitions of each source topic that the plan does not
// have, by topic id. A topic that the facts do not list or identify later counts as a new one,
// which is the stricter case.
func otherTopics(plan *offsetmap.Plan, facts preflight.Facts) map[string]int {
	source := valueOf(facts.Source)
	planned := engine.WaveTopics(plan)
	out := map[string]int{}
	for name, t := range source.Topics {
		if !planned[name] && !t.Internal && t.ID != (offsetmap.TopicID{}) {
			out[t.ID.String()] = len(t.Partitions)
		}
	}
	if len(out) == 0 {
		return nil // as a journal returns it
	}
	return out
}

// accountedTopics returns the topics that a plan accounts for: its own, those of earlier waves, and those
// that a waiver of config/topics-unplanned has left out.
func accountedTopics(plan *offsetmap.Plan) map[string]bool {
	topics := engine.WaveTopics(plan)
	for _, f := range findingsOf(plan.Body, checkid.ConfigTopicsUnplanned) {
		topics[f.Scope] = true
	}
	return topics
}

// newlySelected returns the target name of each source topic that the connector selects
// and that the plan does not account for, and the reason for each such topic that it skips.
// A selected topic that has a stored offset and that the source does not list is an error.
func (m *Migration) newlySelected(ctx context.Context, plan *offsetmap.Plan, source kafkaread.Cluster) (targets, skipped map[string]string, _ error) {
	known := accountedTopics(plan)
	ctx, cancel := context.WithTimeout(ctx, storedOffsetsTimeout)
	defer cancel()
	var stored history.Offsets
	var err error
	// An overview saves a request for each connector whose config says what it selects.
	if listed := m.servers.Connector; listed == nil || selectorOf(plan, listed.Info.Config) == nil {
		if stored, err = m.storedOffsets(ctx, plan); err != nil {
			return nil, nil, ignoreDeleted(err)
		}
	}
	copied := map[string]bool{}
	for tp := range stored {
		copied[tp.Topic] = true
	}
	others := maps.Clone(copied)
	for name := range source.Topics {
		others[name] = true
	}
	maps.DeleteFunc(others, func(name string, _ bool) bool { return known[name] || source.Topics[name].Internal })
	if len(others) == 0 {
		return nil, nil, nil
	}
	info, err := m.connectorInfo(ctx)
	if err != nil {
		return nil, nil, ignoreDeleted(err)
	}
	selector := selectorOf(plan, info.Config)
	targets, skipped = map[string]string{}, map[string]string{}
	var unlisted []string
	for _, name := range collect.SortedKeys(others) {
		selected := copied[name] // also if the workers have been upgraded, and no longer skip it
		if selector != nil {
			if reason := selector.Skips(name); reason == "" {
				selected = selector.Copies(name)
			} else if !selected {
				skipped[name] = reason
			}
		}
		if !selected || onlyHeartbeats(info.Config, name) {
			continue
		}
		if _, listed := source.Topics[name]; !listed {
			unlisted = append(unlisted, name)
			continue
		}
		targets[name], err = preflight.TargetTopic(info.Config, name)
		if err != nil {
			return nil, nil, err
		}
	}
	if len(unlisted) > 0 {
		return targets, skipped, fmt.Errorf("the connector has stored offsets of %s, which the source does not list: "+
			"grant this login Describe and Read there, or, if a topic was deleted, add it to the connector's topics.exclude", strings.Join(unlisted, ", "))
	}
	return targets, skipped, nil
}

// ignoreDeleted drops the error of a deleted connector, which selects no topic.
func ignoreDeleted(err error) error {
	if errors.Is(err, connectrest.ErrNotFound) {
		return nil
	}
	return err
}

// onlyHeartbeats reports whether a topic has the name of a heartbeats topic, which
// MirrorMaker 2 copies whatever it selects, and the connector's topics do not match it.
func onlyHeartbeats(config connectrest.Config, topic string) bool {
	if topic != "heartbeats" && !strings.HasSuffix(topic, ".heartbeats") {
		return false
	}
	topics, err := mm2config.CompileJavaList(cmp.Or(config["topics"], ".*"))
	return err == nil && !topics.Matches(topic)
}

// selectorOf tells which topics the connector copies. It returns nil if only Java can evaluate
// the config, as with a custom filter class.
func selectorOf(plan *offsetmap.Plan, config connectrest.Config) *mm2config.Selector {
	policy, err := mm2config.PolicyOfConfig(config)
	if err != nil {
		return nil
	}
	version, _ := connectrest.ParseVersion(plan.Body.Worker.PluginVersion) // NewSelector refuses an unknown one
	selector, _ := mm2config.NewSelector(mm2config.Settings{Config: config}, policy, version)
	return selector
}

// HasPlanned reports whether the proof compared each of the plan's partitions in rows, starting
// at its cutover offset. The only other partitions that the proof may have are those created
// after the start, and they must start at offset 0.
func (p *Proof) HasPlanned(rows []offsetmap.Row) bool {
	planned := collect.Without(p.Partitions, func(one PartitionProof) bool {
		return one.Added && one.Next == firstOffset && one.Lost == 0
	})
	return slices.EqualFunc(planned, rows, func(one PartitionProof, r offsetmap.Row) bool {
		return !one.Added && one.TopicPartition == r.TopicPartition && one.TargetTopic == r.TargetTopic && one.Next == r.Next && one.Lost == r.Lost
	})
}

// Partition returns the proof of one partition, if the proof has it.
func (p *Proof) Partition(tp offsetmap.TopicPartition) (PartitionProof, bool) {
	i, found := slices.BinarySearchFunc(p.Partitions, tp, func(one PartitionProof, tp offsetmap.TopicPartition) int { return one.Compare(tp) })
	if !found {
		return PartitionProof{}, false
	}
	return p.Partitions[i], true
}

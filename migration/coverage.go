package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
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
	out := plannedPartitions(plan)
	planned, targets := cutoverOffsets(plan), engine.TargetsOf(plan.Body.Rows)
	c, done := m.inService(plan, m.readJournal(ctx))
	defer done()
	c.Store, c.Files = nil, new(statetopic.Files) // a proof and a rollback must work without the state
	found, err := c.Coverage(ctx)
	source, old := found.Source, past.OtherTopics
	if source.Topics == nil {
		return out, skipped, fmt.Errorf("find the topics that connector %s selects: %w", m.connector, err)
	}
	if past.LaterWave {
		found, err = service.Coverage{}, nil
	}
	accounted := accountedTopics(plan)
	for name, target := range found.Targets {
		switch {
		case accounted[name]:
		case target == "":
			err = errors.Join(err, fmt.Errorf("the target of topic %s is not known", name))
		default:
			targets[name] = target
		}
	}
	err = prefixed("find the topics that connector "+m.connector+" selects", err)
	skipped = skippedTopics{slices.Concat(found.Skipped, found.SkippedEmpty), len(found.Skipped) > 0}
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

func plannedPartitions(plan *offsetmap.Plan) []coveredPartition {
	out := make([]coveredPartition, 0, len(plan.Body.Rows))
	for _, r := range plan.Body.Rows {
		out = append(out, coveredPartition{TopicPartition: r.TopicPartition, TopicID: r.TopicID, TargetTopic: r.TargetTopic, Next: r.Next})
	}
	return out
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

// selectorOf tells which topics the connector copies. It returns nil if only Java can evaluate
// the config, as with a custom filter class.
func selectorOf(plan *offsetmap.Plan, config connectrest.Config) *mm2config.Selector {
	version, _ := connectrest.ParseVersion(plan.Body.Worker.PluginVersion) // NewSelector refuses an unknown one
	return selectorFor(version, config)
}

func selectorFor(version connectrest.Version, config connectrest.Config) *mm2config.Selector {
	policy, err := mm2config.PolicyOfConfig(config)
	if err != nil {
		return nil
	}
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

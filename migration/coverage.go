package migration

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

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

package translate

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Flow holds the settings of a MirrorSourceConnector that translation depends on.
type Flow struct {
	// Topics maps each source topic to its name on the target.
	Topics map[string]string `json:"topics"`
	// Isolation is the isolation level of the connector's consumer. It decides which records are copied.
	Isolation offsetmap.Isolation `json:"isolation"`
	// SyncsTopic holds the offset syncs, on the source unless SyncsOnTarget. Empty means
	// that the connector writes none.
	SyncsTopic    string `json:"syncsTopic"`
	SyncsOnTarget bool   `json:"syncsOnTarget"`
	// CheckpointsTopic, on the target, is only read to show MirrorMaker 2's own
	// translation. It may be empty, and need not exist.
	CheckpointsTopic string `json:"checkpointsTopic"`
}

// FlowOf builds the [Flow] for the given source topics from a connector's config. It refuses a
// connector that may change or drop records.
func FlowOf(config connectrest.Config, topics ...string) (Flow, error) {
	c, err := preflight.CopyingOf(config)
	if err != nil {
		return Flow{}, err
	}
	f := Flow{Topics: map[string]string{}, Isolation: c.Isolation, SyncsTopic: c.SyncsTopic, SyncsOnTarget: c.SyncsOnTarget, CheckpointsTopic: c.CheckpointsTopic}
	for _, topic := range topics {
		if f.Topics[topic], err = preflight.TargetTopic(config, topic); err != nil {
			return Flow{}, err
		}
	}
	return f, f.check()
}

func (f Flow) check() error {
	var errs []error
	if len(f.Topics) == 0 {
		errs = append(errs, errors.New("the flow has no topics"))
	}
	for _, topic := range slices.Concat(f.sources(), f.targets()) {
		errs = append(errs, offsetmap.ValidateTopic(topic))
	}
	if len(slices.Compact(f.targets())) != len(f.Topics) {
		errs = append(errs, errors.New("two topics of the flow have the same name on the target"))
	}
	if f.Isolation != offsetmap.ReadCommitted && f.Isolation != offsetmap.ReadUncommitted {
		errs = append(errs, fmt.Errorf("isolation %q is neither %s nor %s", f.Isolation, offsetmap.ReadCommitted, offsetmap.ReadUncommitted))
	}
	return errors.Join(errs...)
}

func (f Flow) sources() []string { return collect.SortedKeys(f.Topics) }
func (f Flow) targets() []string { return slices.Sorted(maps.Values(f.Topics)) }

func (f Flow) target(tp offsetmap.TopicPartition) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: f.Topics[tp.Topic], Partition: tp.Partition}
}

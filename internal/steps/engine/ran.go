package engine

import (
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// WrittenSince describes the first target partition whose end offset has changed since the start was
// recorded, or else since the plan was made. If there is none, it names the topics that have become active.
// It returns "" if there is no sign that anything has written to the target.
func WrittenSince(plan *offsetmap.Plan, seen Observed) (string, error) {
	h, _ := seen.History.Get()
	now, ok := seen.Measured.Get()
	if !ok {
		return "", fmt.Errorf("the target end offsets: %w", WhyMissing(seen.Measured))
	}
	fresh, err := newlyActive(plan, seen)
	if err != nil {
		return "", fmt.Errorf("the connector's active topics: %w", err)
	}
	for _, r := range plan.Body.Rows {
		was, recorded := h.StartEnds[r.TopicPartition]
		if !recorded {
			was = r.TargetEnd
		}
		m, exists := now[r.TopicPartition]
		switch {
		case !exists || m.TargetEnd == was || MayMove(plan, r.String()):
		case m.TargetEnd.IsNone():
			return "", fmt.Errorf("could not read the end offset of target partition %s-%d", r.TargetTopic, r.Partition)
		default:
			return fmt.Sprintf("the end offset of target partition %s-%d is %s, but was %s", r.TargetTopic, r.Partition, m.TargetEnd, was), nil
		}
	}
	if len(fresh) > 0 {
		return fmt.Sprintf("the connector has written to %v since the plan was made", fresh), nil
	}
	return "", nil
}

// newlyActive lists the connector's active topics that were not active when the plan was
// made. The list is empty if the worker does not track them.
func newlyActive(plan *offsetmap.Plan, seen Observed) ([]string, error) {
	active, _ := seen.Active.Get()
	wasActive := func(topic string) bool { return slices.Contains(plan.Body.Connector.ActiveTopics, topic) }
	return collect.Without(active, wasActive), seen.Active.Err()
}

// WhyMissing returns why a fact has no value.
func WhyMissing[T any](f offsetmap.Fact[T]) error {
	if f.IsAbsent() {
		return errors.New("there are none")
	}
	return f.Err()
}

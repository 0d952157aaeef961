package flow

import (
	"context"
	"errors"
	"slices"
	"strings"
)

// ErrOnlyHeartbeats keeps a mistyped filter from passing a check: a flow copies heartbeats
// regardless of its filter.
var ErrOnlyHeartbeats = errors.New("the connector copies no visible topic except heartbeats: check its topics setting and your ACLs, or exclude the connector")

// ID identifies a flow in a report. The name is not enough, because two Connect clusters may
// use the same one.
type ID struct {
	Name   string `json:"name"`
	Source string `json:"source"`
	Target string `json:"target"`
}

// ID returns the names of the flow and of its clusters.
func (f *Flow) ID() ID { return ID{f.Name, f.Source.Name, f.Target.Name} }

// A NotCopiedError lists source topics that no flow copies.
type NotCopiedError struct{ Topics []string }

// Error names the topics.
func (e *NotCopiedError) Error() string { return "no flow copies " + strings.Join(e.Topics, ", ") }

// Copying returns the given source topics that each flow copies, and omits the flows that copy
// none of them. Without topics, every flow maps to nil, which means all of its topics.
//
// It fails if a cluster's topics cannot be listed. If [Set.Unread] is empty and no flow copies a
// topic, the error is a [*NotCopiedError].
func (s *Set) Copying(ctx context.Context, topics ...string) (map[*Flow][]string, error) {
	byFlow, left := map[*Flow][]string{}, slices.Clone(topics)
	for _, f := range s.Flows {
		if len(topics) == 0 {
			byFlow[f] = nil
			continue
		}
		all, err := f.Topics(ctx)
		if err != nil {
			return nil, err
		}
		own := slices.DeleteFunc(all, func(t string) bool { return !slices.Contains(topics, t) })
		if len(own) > 0 {
			byFlow[f], left = own, slices.DeleteFunc(left, func(t string) bool { return slices.Contains(own, t) })
		}
	}
	if len(left) > 0 && len(s.Unread) == 0 {
		return nil, &NotCopiedError{left}
	}
	return byFlow, nil
}

package predecessor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ErrNoPosition is returned when the previous replicator has no offset to resume from.
var ErrNoPosition = hint.Sentinel(hint.Finding, "no position", matchReplicator)

// A Reader reads the previous replicator's current state on each call. After an error the state
// is unknown.
type Reader func(context.Context) (Reading, error)

// readerOf returns a Reader that lets read fill in each Reading, and names the replicator in its errors.
func readerOf(of offsetmap.Predecessor, read func(context.Context, *Reading) error) Reader {
	return func(ctx context.Context) (Reading, error) {
		r := Reading{Of: of}
		if err := read(ctx, &r); err != nil {
			return Reading{}, fmt.Errorf("%s: %w", of, err)
		}
		return r, nil
	}
}

// A Reading is the state of the previous replicator at one time.
type Reading struct {
	Of offsetmap.Predecessor
	// Positions holds C, the next offset to read, for each partition that has one. It is sorted.
	Positions []offsetmap.Position
	// Running reports whether the previous replicator is running. It is absent if that cannot be
	// observed, as with a file. The zero value is unknown, which blocks a plan. State
	// describes what was observed.
	Running offsetmap.Fact[bool]
	State   string
	// Config is a MirrorSourceConnector's config, including secrets. It is nil for other kinds.
	Config connectrest.Config
}

// In returns the positions in the given topics, or all positions if topics is empty.
func (r Reading) In(topics []string) []offsetmap.Position {
	wanted := make(map[string]bool, len(topics))
	for _, t := range topics {
		wanted[t] = true
	}
	return collect.Without(r.Positions, func(p offsetmap.Position) bool { return len(topics) > 0 && !wanted[p.Topic] })
}

// Given returns a Reader for offsets that the caller knows, such as a cluster's end offsets
// at a failover. The name describes the offsets and is recorded in the plan. The migration
// that starts the plan must be given the same name and offsets.
//
// Only this kind of Reader allows planning without checking the records before the cutover offset
// (migration.WithDeliveryReader(nil)), because those records need not have been copied.
func Given(name string, next map[offsetmap.TopicPartition]offsetmap.NextOffset) Reader {
	at := positions(next)
	return func(context.Context) (Reading, error) {
		return Reading{
			Of:        offsetmap.Predecessor{Kind: offsetmap.PredecessorGiven, Name: name},
			Positions: slices.Clone(at), Running: offsetmap.Absent[bool](), State: "offsets supplied by the caller do not show whether a replicator is running",
		}, nil
	}
}

// Group reads the committed offsets of a consumer group on the source. The group counts as
// running while it has a member. A consumer that assigns its own partitions is never a
// member, and is visible only through its commits. To detect one, set
// migration.WithGroupWindow to more than its commit interval.
func Group(source flinkstate.GroupAdmin, group string) Reader {
	return func(ctx context.Context) (Reading, error) {
		g, err := flinkstate.ReadGroup(ctx, source, group)
		if errors.Is(err, flinkstate.ErrNoGroup) || errors.Is(err, flinkstate.ErrNoCommit) {
			return Reading{}, hint.Usually(err, matchReplicator)
		} else if err != nil {
			return Reading{}, err
		}
		return Reading{
			Of:        offsetmap.Predecessor{Kind: offsetmap.PredecessorGroup, Name: group},
			Positions: g.Positions, Running: offsetmap.Known(g.Active()), State: g.GroupDescription.String(),
		}, nil
	}
}

type nextByPartition = map[offsetmap.TopicPartition]offsetmap.NextOffset

func positions(next nextByPartition) []offsetmap.Position {
	out := make([]offsetmap.Position, 0, len(next))
	for tp, c := range next {
		out = append(out, offsetmap.Position{TopicPartition: tp, Next: c})
	}
	slices.SortFunc(out, func(a, b offsetmap.Position) int { return a.Compare(b.TopicPartition) })
	return out
}

const matchReplicator = "{run:offsets}, after you change [[the Reader and Config.Topics||positions and topics in {file}]] to match the previous replicator"

package translate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func (r *recorded) readGroups(ctx context.Context, client *kgo.Client, named []string, filter func(string) bool) (map[offsetmap.TopicPartition]groupsAt, error) {
	admin, names := kadm.NewClient(client), collect.SortedUnique(named)
	if len(named) == 0 {
		listed, err := admin.ListGroups(ctx)
		if err != nil {
			return nil, fmt.Errorf("list groups: %w", err)
		}
		for _, g := range listed.Sorted() {
			wanted := filter == nil || filter(g.Group)
			// Connect workers, registries and share groups have no committed offsets.
			if wanted && slices.Contains([]string{"", "consumer", "streams"}, g.ProtocolType) {
				names = append(names, g.Group)
			}
		}
	}
	reader := flinkstate.NewGroupReader(admin, flinkstate.WithRequestor(client))
	groups, absent := make([]*flinkstate.Group, len(names)), make([]error, len(names))
	if err := parallel.Try(ctx, len(names), maxConcurrent, func(ctx context.Context, i int) error {
		g, err := reader.Read(ctx, names[i], r.Flow.sources()...)
		if errors.Is(err, flinkstate.ErrNoGroup) || errors.Is(err, flinkstate.ErrNoCommit) || errors.Is(err, flinkstate.ErrNotConsumerGroup) {
			absent[i], err = err, nil
		}
		groups[i] = g
		return err
	}); err != nil {
		return nil, err
	}
	committed := map[offsetmap.TopicPartition]groupsAt{}
	for i, g := range groups {
		switch {
		case absent[i] == nil:
			r.addGroup(committed, g)
		case len(named) > 0 || errors.Is(absent[i], flinkstate.ErrNotConsumerGroup):
			r.Findings = append(r.Findings, block(CheckGroupUnread, offsetmap.ByScope, names[i], "%v", absent[i]))
		}
	}
	return committed, nil
}

func (r *recorded) addGroup(committed map[offsetmap.TopicPartition]groupsAt, g *flinkstate.Group) {
	offsets, reads := g.Committed(), map[string]bool{}
	for tp := range offsets {
		reads[tp.Topic] = true
	}
	for _, tp := range g.Missing {
		if reads[tp.Topic] {
			offsets[tp] = offsetmap.NextOffset{}
		}
	}
	for tp, at := range offsets {
		if committed[tp] == nil {
			committed[tp] = groupsAt{}
		}
		committed[tp][number(at)] = append(committed[tp][number(at)], g.ID)
	}
	if g.Active() {
		r.Findings = append(r.Findings, warn(CheckSourceActive, g.ID,
			"the group had members on the source at %s: records that they read after that time are read again, in addition to the reported number of duplicates", r.At))
	}
}

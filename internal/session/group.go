package session

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A GroupQuery says how to read the old job's consumer group.
type GroupQuery struct {
	Group     string
	Cluster   config.Cluster
	Window    time.Duration       // between two reads; 0 reads once
	Isolation offsetmap.Isolation // of the old job
}

// read reads the group's committed offsets in the topics, or in all topics if none is given.
func (q GroupQuery) read(ctx context.Context, client *kgo.Client, topics []string) (*flinkstate.Group, flinkstate.Movement, error) {
	return flinkstate.NewGroupReader(kadm.NewClient(client), flinkstate.WithRequestor(client)).Watch(ctx, q.Window, q.Group, topics...)
}

// Compare compares the group with a source from [SourceForGroup]. If the group does not exist or
// has no offsets, every partition is reported as missing, with a warning. Compare fails only if
// the group cannot be read.
func (q GroupQuery) Compare(ctx context.Context, client *kgo.Client, source flinkstate.Source) (c GroupComparison, err error) {
	c = GroupComparison{Group: q.Group, Location: strings.Join(q.Cluster.Bootstrap, ","), Warnings: []flinkstate.Warning{}}
	warn := func(code flinkstate.WarningCode, format string, args ...any) {
		c.Warnings = append(c.Warnings, flinkstate.Warning{Code: code, Text: fmt.Sprintf(format, args...)})
	}
	group, movement, err := q.read(ctx, client, TopicsOf(source.Partitions))
	switch {
	case errors.Is(err, flinkstate.ErrNoGroup), errors.Is(err, flinkstate.ErrNoCommit):
		group = &flinkstate.Group{}
		warn(flinkstate.GroupAbsent, "%v: the group name is wrong, or its offsets have expired: %s", err, flinkstate.OffsetExpiry)
	case err != nil:
		return c, err
	}
	c.Type = group.Type
	c.State = group.State
	c.Description = group.GroupDescription
	c.Movement = movementOf(movement)
	if c.Partitions, err = flinkstate.Compare(source.Partitions, group.Committed()).Explain(ctx, client, q.Isolation); err != nil {
		warn(flinkstate.DifferenceUnexplained, "%v", err)
	}
	var uncommitted []string
	for _, p := range c.Partitions.Lacking() {
		uncommitted = append(uncommitted, p.TopicPartition.String())
	}
	if len(group.Positions) > 0 && len(uncommitted) > 0 {
		warn(flinkstate.CommitMissing,
			"the group has no committed offset for %s, although the savepoint has one: it was never committed, or has expired: %s",
			strings.Join(uncommitted, ", "), flinkstate.OffsetExpiry)
	}
	for _, w := range group.Warnings {
		if w.Code == flinkstate.GroupJoined {
			c.Warnings = append(c.Warnings, w)
		}
	}
	return c, nil
}

// SourceForGroup returns the source that an operator id, uid or name selects. It refuses a source
// with several clusters: a group belongs to one, and equally named topics could not be told apart.
func SourceForGroup(snapshot *flinkstate.Snapshot, operator string) (flinkstate.Source, error) {
	source, err := snapshot.Source(operator)
	if all := clustersOf(source); err == nil && len(all) > 1 {
		err = hint.Usagef("source %s reads %d clusters (%s), but a group belongs to one: choose it with --cluster, or with positions.cluster in {file}",
			source.OperatorID, len(all), strings.Join(all, ", "))
	}
	return source, err
}

// ComparedPositions is the Positions document of a savepoint, with a comparison to a
// group's offsets.
type ComparedPositions struct {
	*migration.Positions
	Comparison GroupComparison `json:"comparison"`
}

// A GroupComparison compares the offsets of a savepoint with those of a group.
type GroupComparison struct {
	Group      string                `json:"group"`
	Location   string                `json:"location"`
	Type       flinkstate.GroupType  `json:"type,omitempty"` // empty if the group does not exist
	State      string                `json:"state,omitempty"`
	Partitions flinkstate.Comparison `json:"partitions"`
	Movement   Movement              `json:"movement"`
	Warnings   []flinkstate.Warning  `json:"warnings"`

	Description flinkstate.GroupDescription `json:"-"` // the JSON form shortens it to Type and State
}

// clustersOf returns the clusters in which a DynamicKafkaSource has partitions.
func clustersOf(source flinkstate.Source) []string {
	var clusters []string
	for _, p := range source.Partitions {
		if p.Cluster != "" {
			clusters = append(clusters, p.Cluster)
		}
	}
	return collect.SortedUnique(clusters)
}

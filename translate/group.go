package translate

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// commit is a group's committed offset for a partition. The zero value means no commit.
type commit struct {
	at       offsetmap.NextOffset
	metadata string
}

func translated(r Row) commit { return commit{at: r.Translated} }
func backup(r Row) commit     { return commit{r.Backup, r.BackupMetadata} }

// group is a group of the target at one moment.
type group struct {
	name      string
	rows      []Row  // its part of the plan's rows, not a copy
	active    string // describes its members; empty if there are none
	committed map[offsetmap.TopicPartition]commit
}

// readTargetGroups reads the groups of rows, which are sorted by group.
func readTargetGroups(ctx context.Context, client *kgo.Client, rows []Row) ([]*group, error) {
	var groups []*group
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].TargetGroup == rows[0].TargetGroup {
			n++
		}
		groups, rows = append(groups, &group{name: rows[0].TargetGroup, rows: rows[:n]}), rows[n:]
	}
	return groups, parallel.Try(ctx, len(groups), maxConcurrent, func(ctx context.Context, i int) error {
		return groups[i].readOffsets(ctx, kadm.NewClient(client))
	})
}

func (g *group) readOffsets(ctx context.Context, admin *kadm.Client) error {
	d, err := flinkstate.NewGroupReader(admin).Describe(ctx, g.name)
	if err != nil && !errors.Is(err, flinkstate.ErrNoGroup) {
		return err
	}
	if err == nil && d.Active() {
		g.active = d.String()
	}
	fetched, err := admin.FetchOffsets(kadm.RequireStable(ctx), g.name)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return fmt.Errorf("consumer group %s: %w", g.name, err)
	}
	g.committed = map[offsetmap.TopicPartition]commit{}
	for _, row := range g.rows {
		o, there := fetched.Lookup(row.Target.Topic, row.Target.Partition)
		if o.Err != nil {
			return fmt.Errorf("consumer group %s, %s: %w", g.name, row.Target, o.Err)
		}
		if there {
			g.committed[row.Target] = commit{place(o.At), o.Metadata}
		}
	}
	return nil
}

func activeAmong(groups []*group) (findings []offsetmap.Finding) {
	for _, g := range groups {
		if g.active != "" {
			findings = append(findings, block(CheckTargetActive, offsetmap.Never, g.name, "on the target, %s", g.active))
		}
	}
	return findings
}

// write commits the offsets that the group does not have yet. Brokers refuse
// such a commit if a member has joined since the group was read.
func (g *group) write(ctx context.Context, admin *kadm.Client, want func(Row) commit) error {
	var set kadm.Offsets
	var unset kadm.TopicsSet
	for _, row := range g.rows {
		switch c := want(row); {
		case c.at == g.committed[row.Target].at:
		case c.at.IsNone():
			unset.Add(row.Target.Topic, row.Target.Partition)
		default:
			set.Add(kadm.Offset{Topic: row.Target.Topic, Partition: row.Target.Partition, At: number(c.at), LeaderEpoch: -1, Metadata: c.metadata})
		}
	}
	if len(set) > 0 {
		if err := admin.CommitAllOffsets(ctx, g.name, set); err != nil {
			return fmt.Errorf("commit to group %s: %w", g.name, err)
		}
	}
	if len(unset) > 0 {
		answer, err := admin.DeleteOffsets(ctx, g.name, unset)
		if err := errors.Join(err, answer.Error()); err != nil {
			return fmt.Errorf("delete offsets of group %s: %w", g.name, err)
		}
	}
	return nil
}

package translate

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Apply commits the plan's offsets to the target's groups, reads them back, and returns
// how many offsets it had to write. It is safe to call again.
//
// Apply writes nothing and returns an error that wraps:
//   - [offsetmap.ErrEdited] if the plan was edited;
//   - [offsetmap.ErrExpired] if the plan has expired at the time "now";
//   - [*offsetmap.BlockedError] if a group has members;
//   - [ErrMoved] if the cluster, topics or log ranges no longer match the plan, or a current
//     offset matches neither the backup nor the plan.
//
// Kafka cannot commit to several groups atomically, so Apply can also fail with [ErrIncomplete].
func Apply(ctx context.Context, target *kgo.Client, plan *Plan, now time.Time) (int, error) {
	if err := plan.check(); err != nil {
		return 0, err
	}
	life := offsetmap.Plan{Digest: plan.Digest, Body: offsetmap.Body{CreatedAt: plan.Body.CreatedAt, ExpiresAt: plan.Body.ExpiresAt}}
	if err := life.CheckExpiry(now); err != nil {
		return 0, err
	}
	return plan.move(ctx, target, backup, translated)
}

// Restore undoes [Apply]: it resets each offset to its backup, and deletes offsets that have no
// backup. It fails as Apply does, except that it accepts an expired plan. Restore refuses to
// run once a consumer has committed on the target.
func Restore(ctx context.Context, target *kgo.Client, plan *Plan) (int, error) {
	if err := plan.check(); err != nil {
		return 0, err
	}
	return plan.move(ctx, target, translated, backup)
}

// Verify checks that the target's groups have exactly the plan's offsets, and that the offsets
// are still within their logs. Otherwise the error wraps [ErrMoved].
func Verify(ctx context.Context, target *kgo.Client, plan *Plan) error {
	if err := plan.check(); err != nil {
		return err
	}
	groups, err := plan.checkAndReadGroups(ctx, target, translated)
	if err != nil {
		return err
	}
	return listed(ErrMoved, differences(groups, translated, translated))
}

func (p *Plan) move(ctx context.Context, client *kgo.Client, from, to func(Row) commit) (int, error) {
	groups, err := p.checkAndReadGroups(ctx, client, to)
	if err == nil {
		err = blocked(activeAmong(groups))
	}
	if err == nil {
		err = listed(ErrMoved, differences(groups, from, to))
	}
	if err != nil {
		return 0, fmt.Errorf("nothing was written: %w", err)
	}
	toWrite := len(differences(groups, to, to))
	// One group's failure does not cancel the others, because that would leave commits in flight.
	failures := make([]error, len(groups))
	parallel.Each(len(groups), maxConcurrent, func(i int) { failures[i] = groups[i].write(ctx, kadm.NewClient(client), to) })
	failed := errors.Join(failures...)
	// Trust only the offsets that are read back, not the commit responses.
	if groups, err = readTargetGroups(ctx, client, p.Body.Rows); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrIncomplete, errors.Join(err, failed))
	}
	if err := listed(ErrIncomplete, differences(groups, to, to)); err != nil {
		return 0, errors.Join(err, failed)
	}
	return toWrite, nil
}

// checkAndReadGroups checks that the target matches the plan, and then reads the groups.
func (p *Plan) checkAndReadGroups(ctx context.Context, client *kgo.Client, want func(Row) commit) ([]*group, error) {
	var topics []string
	for _, row := range p.Body.Rows {
		topics = append(topics, row.Target.Topic)
	}
	s, err := measure(ctx, client, offsetmap.ReadUncommitted, topics...)
	if err != nil {
		return nil, fmt.Errorf("target: %w", err)
	}
	if s.ClusterID != p.Body.Target {
		return nil, fmt.Errorf("%w: the target is cluster %s, the plan is for %s", ErrMoved, s.ClusterID, p.Body.Target)
	}
	var moved []string
	for _, row := range p.Body.Rows {
		r, at := s.partition(row.Target), want(row).at
		outside := number(at) < r.Start || number(at) > r.High
		switch {
		case s.Topics[row.Target.Topic].ID != row.TargetID:
			moved = append(moved, "topic "+row.Target.Topic+" was recreated")
		case at == row.Translated && outside:
			// The consumer would fall back on auto.offset.reset. A backup is restored without this check.
			moved = append(moved, fmt.Sprintf("group %s, %s: %s is outside the log, %d to %d", row.TargetGroup, row.Target, at, r.Start, r.High))
		}
	}
	if err := listed(ErrMoved, moved); err != nil {
		return nil, err
	}
	return readTargetGroups(ctx, client, p.Body.Rows)
}

// differences lists the offsets that have neither the expected nor the tolerated value.
func differences(groups []*group, expected, tolerated func(Row) commit) (lines []string) {
	for _, g := range groups {
		for _, row := range g.rows {
			if at := g.committed[row.Target].at; at != expected(row).at && at != tolerated(row).at {
				lines = append(lines, fmt.Sprintf("group %s, %s: the offset is %s, not %s", g.name, row.Target, at, expected(row).at))
			}
		}
	}
	return lines
}

func listed(kind error, lines []string) error {
	if len(lines) == 0 {
		return nil
	}
	return fmt.Errorf("%w:\n  %s", kind, strings.Join(collect.SortedUnique(lines), "\n  "))
}

package cutover

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// rollbackBeforeStart rolls back a plan that was applied but never started. It expects that the
// offsets are restored, absent offsets stay absent, the connector is deleted, the target is
// unchanged, and the plan can no longer be used.
func rollbackBeforeStart(ctx context.Context, env *testEnv) error {
	topic, mig, plan, err := env.applied(ctx)
	if err != nil {
		return err
	}
	before, err := env.ends(ctx, topic)
	if err != nil {
		return err
	}
	back, err := mig.Rollback(ctx, plan, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	if err := check(!back.Started && back.Deleted && back.Boundary == nil && len(back.Restored) == 2 && len(back.Untouched) == 2, "rollback: %+v", back); err != nil {
		return err
	}
	if _, err := env.connect.Connector(ctx, env.connector); !errors.Is(err, connectrest.ErrNotFound) {
		return fmt.Errorf("the connector is still there: %w", err)
	}
	if err := env.expectUntouched(ctx, before, topic); err != nil {
		return err
	}
	if again, err := mig.Rollback(ctx, plan, migration.RollbackOptions{}); err != nil || again.Started {
		return fmt.Errorf("rollback again: %+v, %w", again, err)
	}
	// Offsets outlive their connector: only a connector of the same name shows
	// that none was left behind.
	if _, err := mig.Create(ctx); err != nil {
		return err
	}
	if err := env.expectStored(ctx, map[topicPartition]string{}); err != nil {
		return err
	}
	return env.expectStartedPlanRefused(ctx, mig, plan, topic)
}

// rollbackToOlderOffset checks that a rollback restores Connect's earlier offsets, and keeps a
// connector that existed before the migration.
func rollbackToOlderOffset(ctx context.Context, env *testEnv) error {
	topic, mig, err := env.fillSmallTopic(ctx)
	if err != nil {
		return err
	}
	// The connector was created and used before the migration.
	config := env.config([]string{topic})
	if _, err := env.connect.CreateThenStop(ctx, connectrest.CreateRequest{Name: env.connector, Config: config, InitialState: connectrest.StateStopped}, connectrest.MirrorSourceIdle(config)); err != nil {
		return err
	}
	if err := env.alter(ctx, topicPartition{Topic: topic}, 20); err != nil {
		return err
	}
	accept := offsetmap.Acceptance{Check: "offsets/skip", Scope: topic + "-0:29", Reason: "the old mirror stopped there", By: "suite"}
	_, err = planWhenStable(ctx, mig, request(snapshot(positionAt(topic, 0, 50), positionAt(topic, 1, 40))))
	var blocked *offsetmap.BlockedError
	if !errors.As(err, &blocked) || len(blocked.Findings) != 1 || blocked.Findings[0].Check != accept.Check {
		return fmt.Errorf("a stored offset below the plan must block: %w", err)
	}
	accept.Scope = blocked.Findings[0].Scope
	plan, err := planWhenStable(ctx, mig, request(snapshot(positionAt(topic, 0, 50), positionAt(topic, 1, 40)), accept))
	if err != nil {
		return err
	}
	if _, err := mig.Apply(ctx, plan); err != nil {
		return err
	}
	if err := env.expectStored(ctx, map[topicPartition]string{{Topic: topic}: "49", {Topic: topic, Partition: 1}: "39"}); err != nil {
		return err
	}
	back, err := mig.Rollback(ctx, plan, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	if err := check(!back.Started && !back.Deleted, "rollback: %+v", back); err != nil {
		return err
	}
	return env.expectStored(ctx, map[topicPartition]string{{Topic: topic}: "20"})
}

// nothingCopied starts and stops a connector for which every C is the end offset. The stored
// offsets do not change, but the old plan is still refused.
func nothingCopied(ctx context.Context, env *testEnv) error {
	topic := env.topic("t")
	if err := env.create(ctx, 1, topic); err != nil {
		return err
	}
	if err := env.flinkCopied(ctx, topicPartition{Topic: topic}, 30, 30); err != nil {
		return err
	}
	mig, err := env.created(ctx, []string{topic})
	if err != nil {
		return err
	}
	plan, err := planWhenStable(ctx, mig, request(snapshot(positionAt(topic, 0, 30))))
	if err != nil {
		return err
	}
	if _, err := mig.Apply(ctx, plan); err != nil {
		return err
	}
	if _, err := mig.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: "suite"}); err != nil {
		return err
	}
	if err := env.expectNothingHappens(ctx, []string{topic}, func() error {
		_, err := mig.Apply(ctx, plan)
		return refusedFor(err, "journal/started")
	}); err != nil {
		return err
	}
	if err := env.connect.Stop(ctx, env.connector); err != nil {
		return err
	}
	if _, err := env.connect.AwaitStopped(ctx, env.connector); err != nil {
		return err
	}
	if err := env.expectStored(ctx, map[topicPartition]string{{Topic: topic}: "29"}); err != nil {
		return err
	}
	return env.expectNothingHappens(ctx, []string{topic}, func() error {
		_, err := mig.Apply(ctx, plan)
		return refusedFor(err, "journal/started")
	})
}

// planned brings a small migration up to the sealed plan.
func (env *testEnv) planned(ctx context.Context) (string, *migration.Migration, *offsetmap.Plan, error) {
	topic, mig, err := env.fillSmallTopic(ctx)
	if err != nil {
		return "", nil, nil, err
	}
	if _, err := mig.Create(ctx); err != nil {
		return "", nil, nil, err
	}
	plan, err := planWhenStable(ctx, mig, request(snapshot(positionAt(topic, 0, 50), positionAt(topic, 1, 40))))
	return topic, mig, plan, err
}

// applied brings a small migration up to the point before the start.
func (env *testEnv) applied(ctx context.Context) (string, *migration.Migration, *offsetmap.Plan, error) {
	topic, mig, plan, err := env.planned(ctx)
	if err != nil {
		return "", nil, nil, err
	}
	_, err = mig.Apply(ctx, plan)
	return topic, mig, plan, err
}

// fillSmallTopic fills one topic of two partitions: one in the middle, one at its end.
func (env *testEnv) fillSmallTopic(ctx context.Context) (string, *migration.Migration, error) {
	topic := env.topic("t")
	if err := env.create(ctx, 2, topic); err != nil {
		return "", nil, err
	}
	if err := errors.Join(
		env.flinkCopied(ctx, topicPartition{Topic: topic}, 100, 50),
		env.flinkCopied(ctx, topicPartition{Topic: topic, Partition: 1}, 40, 40),
	); err != nil {
		return "", nil, err
	}
	mig, err := env.migration([]string{topic})
	return topic, mig, err
}

// expectBoundary checks the rollback offset C' of each partition.
func expectBoundary(back *migration.RolledBack, want ...string) error {
	if err := check(back.Started && back.Boundary != nil, "rollback: %+v", back); err != nil {
		return err
	}
	got := make([]string, 0, len(want))
	for _, p := range back.Boundary.Partitions {
		got = append(got, p.Next.String())
	}
	return check(slices.Equal(got, want), "the boundary %v goes back to %v, want %v", back.Boundary.Partitions, got, want)
}

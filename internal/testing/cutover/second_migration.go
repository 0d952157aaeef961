package cutover

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// migrateRollBackMigrate migrates, rolls back, resumes Flink from C', and migrates again from
// Flink's new savepoint. Across both runs, every record reaches the target once. A plan from the
// first savepoint is refused.
func migrateRollBackMigrate(ctx context.Context, env *testEnv) error {
	topic, mig, err := env.fillSmallTopic(ctx)
	if err != nil {
		return err
	}
	tps := []topicPartition{{Topic: topic}, {Topic: topic, Partition: 1}}
	if _, err := mig.Create(ctx); err != nil {
		return err
	}
	old := snapshot(positionAt(topic, 0, 50), positionAt(topic, 1, 40))
	first, err := env.startedAndProven(ctx, mig, old)
	if err != nil {
		return fmt.Errorf("there: %w", err)
	}
	back, err := mig.Rollback(ctx, first, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	handed, err := mig.Failback(ctx, first, back.Boundary, migration.Failback{
		Form: journal.FormInitializer, FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "suite", "there never was one"),
	})
	if err != nil {
		return err
	}
	// Flink resumes from C' and copies up to its next savepoint. More records follow.
	for _, start := range handed.Partitions {
		c, _ := start.Next.Value()
		if err := errors.Join(
			produce(ctx, env.source, start.TopicPartition, int(c), int(c)+50),
			produce(ctx, env.target, start.TopicPartition, int(c), int(c)+30),
		); err != nil {
			return err
		}
	}
	if _, err := planWhenStable(ctx, mig, request(old)); err == nil || !strings.Contains(err.Error(), "journal/handed-back") {
		return fmt.Errorf("a plan from the savepoint of the first time: %w", err)
	}
	later := snapshot(positionAt(topic, 0, 130), positionAt(topic, 1, 70))
	later.CheckpointID, later.Files[0].SHA256 = 8, strings.Repeat("fedcba9876543210", 4)
	second, err := env.startedAndProven(ctx, mig, later)
	if err != nil {
		return fmt.Errorf("there again: %w", err)
	}
	if err := env.expectDelivered(ctx, map[topicPartition]int64{tps[0]: 0, tps[1]: 0}, map[topicPartition]expectedRecords{
		tps[0]: span(tps[0], 0, 150), tps[1]: span(tps[1], 0, 90),
	}); err != nil {
		return fmt.Errorf("the oracle, over both runs: %w", err)
	}
	again, err := mig.Rollback(ctx, second, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	if err := expectBoundary(again, "150", "90"); err != nil {
		return err
	}
	return errors.Join(env.expectStartedPlanRefused(ctx, mig, first, topic), env.expectStartedPlanRefused(ctx, mig, second, topic))
}

// startedAndProven plans from a savepoint, applies, starts, and proves what was copied.
func (env *testEnv) startedAndProven(ctx context.Context, mig *migration.Migration, from *flinkstate.Snapshot) (*offsetmap.Plan, error) {
	plan, err := planWhenStable(ctx, mig, request(from))
	if err != nil {
		return nil, err
	}
	if _, err := mig.Apply(ctx, plan); err != nil {
		return nil, err
	}
	if err := start(ctx, mig, plan); err != nil {
		return nil, err
	}
	_, err = mig.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
	return plan, err
}

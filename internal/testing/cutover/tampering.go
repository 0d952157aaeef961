package cutover

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// editedInMemory changes a plan after it was sealed. Every step must refuse the plan.
func editedInMemory(ctx context.Context, env *testEnv) error {
	topic, mig, plan, err := env.planned(ctx)
	if err != nil {
		return err
	}
	later, err := offsetmap.Next(70)
	if err != nil {
		return err
	}
	edited := *plan
	edited.Body.Rows = slices.Clone(plan.Body.Rows)
	row := &edited.Body.Rows[0]
	row.Found.Next, row.Next = later, later
	if row.Write, err = later.Write(); err != nil {
		return err
	}
	return env.expectNothingHappens(ctx, []string{topic}, func() error {
		_, apply := mig.Apply(ctx, &edited)
		_, start := mig.Start(ctx, &edited, migration.Approval{Digest: plan.Digest, By: "suite"})
		_, watch := mig.Watch(ctx, &edited, migration.WatchOptions{})
		_, back := mig.Rollback(ctx, &edited, migration.RollbackOptions{})
		_, none := mig.Apply(ctx, nil)
		for step, err := range map[string]error{"apply": apply, "start": start, "watch": watch, "rollback": back} {
			if !errors.Is(err, offsetmap.ErrEdited) {
				return fmt.Errorf("%s of a plan edited in memory: %w", step, err)
			}
		}
		return check(errors.Is(none, offsetmap.ErrPlan), "apply of no plan: %v", none)
	})
}

// readersOnWrongCluster gives a migration record readers that lead to another cluster
// than its admin client: the target would be compared with itself.
func readersOnWrongCluster(ctx context.Context, env *testEnv) error {
	topic, _, plan, err := env.planned(ctx)
	if err != nil {
		return err
	}
	for side, stage := range map[string]Stage{
		"source": {Source: env.Target, Target: env.Target},
		"target": {Source: env.Source, Target: env.Source},
	} {
		astray, err := env.migrationReadingFrom(stage, topic)
		if err != nil {
			return err
		}
		if _, err := planWhenStable(ctx, astray, request(snapshot(positionAt(topic, 0, 50), positionAt(topic, 1, 40)))); !errors.Is(err, migration.ErrDrift) {
			return fmt.Errorf("a plan with readers of the %s astray: %w", side, err)
		}
		if _, err := astray.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience}); err == nil || errors.Is(err, migration.ErrProofFailed) {
			return fmt.Errorf("a watch with readers of the %s astray: %w", side, err)
		}
	}
	return nil
}

// writtenByHand sets an offset above the plan's on a connector that never ran. Treating that
// offset as progress would make Flink skip records that were never copied.
func writtenByHand(ctx context.Context, env *testEnv) error {
	topic, mig, plan, err := env.applied(ctx)
	if err != nil {
		return err
	}
	if err := env.alter(ctx, topicPartition{Topic: topic}, 90); err != nil {
		return err
	}
	return env.expectNothingHappens(ctx, []string{topic}, func() error {
		_, err := mig.Rollback(ctx, plan, migration.RollbackOptions{})
		return refusedFor(err, "offsets/changed")
	})
}

// deletedByHand deletes the connector, which leaves its offsets. They cannot be restored without
// the connector, and a rollback must not claim that they were.
func deletedByHand(ctx context.Context, env *testEnv) error {
	topic, mig, plan, err := env.applied(ctx)
	if err != nil {
		return err
	}
	if err := env.curl(ctx, http.MethodDelete, "/connectors/"+env.connector, nil); err != nil {
		return err
	}
	if err := env.expectNothingHappens(ctx, []string{topic}, func() error {
		_, err := mig.Rollback(ctx, plan, migration.RollbackOptions{})
		return refusedFor(err, "connector/state")
	}); err != nil {
		return err
	}
	if _, err := mig.Create(ctx); err != nil { // the fix that the refusal suggests
		return err
	}
	if _, err := mig.Rollback(ctx, plan, migration.RollbackOptions{}); err != nil {
		return err
	}
	if _, err := mig.Create(ctx); err != nil {
		return err
	}
	return env.expectStored(ctx, map[topicPartition]string{})
}

// recreatedAfterTheStart recreates the source topic while the connector runs. Offsets of the old
// log have no meaning in the new log.
func recreatedAfterTheStart(ctx context.Context, env *testEnv) error {
	topic, mig, plan, err := env.started(ctx)
	if err != nil {
		return err
	}
	if err := env.recreate(ctx, topic, 200); err != nil {
		return err
	}
	_, err = mig.Rollback(ctx, plan, migration.RollbackOptions{})
	var blocked *offsetmap.BlockedError
	if !errors.As(err, &blocked) {
		return fmt.Errorf("rollback over a topic that was created again: %w", err)
	}
	named := slices.ContainsFunc(blocked.Findings, func(f offsetmap.Finding) bool { return f.Check == "source/topic-recreated" })
	if err := check(named, "the rollback does not name the new topic: %v", err); err != nil {
		return err
	}
	_, err = mig.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
	return check(errors.Is(err, migration.ErrNotProven), "a watch over a topic that was created again: %v", err)
}

// addedAfterTheStart adds a partition while the connector runs, which copies it
// from its first record. Flink gets a boundary for it too.
func addedAfterTheStart(ctx context.Context, env *testEnv) error {
	topic, mig, plan, err := env.started(ctx)
	if err != nil {
		return err
	}
	r, err := env.admin.source.UpdatePartitions(ctx, 3, topic)
	if err := errors.Join(err, r.Error()); err != nil {
		return err
	}
	added := topicPartition{Topic: topic, Partition: 2}
	if err := env.withClient(env.Source, func(c producer) error { return produce(ctx, c, added, 0, 7) }); err != nil {
		return err
	}
	if err := env.until(ctx, func() (bool, error) {
		ends, err := env.ends(ctx, topic)
		return ends[added] == 7, err
	}); err != nil {
		return fmt.Errorf("the added partition was not copied: %w", err)
	}
	back, err := mig.Rollback(ctx, plan, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	for _, p := range back.Boundary.Partitions {
		if p.TopicPartition == added {
			return check(p.Added && p.Next.String() == "7", "the added partition goes back to %s, want 7: %+v", p.Next, p)
		}
	}
	return fmt.Errorf("the boundary lacks the added partition: %+v", back.Boundary.Partitions)
}

// started brings a small migration up to where everything is copied.
func (env *testEnv) started(ctx context.Context) (string, *migration.Migration, *offsetmap.Plan, error) {
	topic, mig, plan, err := env.applied(ctx)
	if err != nil {
		return "", nil, nil, err
	}
	if _, err := mig.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: "suite"}); err != nil {
		return "", nil, nil, err
	}
	_, err = mig.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
	return topic, mig, plan, err
}

package cutover

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// fromAnotherConnector moves a topic to a connector with another alias, and back. The start is
// refused while the old connector runs. Across all three phases, every record reaches the target
// once.
func fromAnotherConnector(ctx context.Context, env *testEnv) error {
	topic := env.topic("t")
	a, b := topicPartition{Topic: topic}, topicPartition{Topic: topic, Partition: 1}
	grow := func(from, to int) error {
		return errors.Join(produce(ctx, env.source, a, from, to), produce(ctx, env.source, b, 2*from, 2*to))
	}
	delivered := func(to int) error {
		return env.expectDelivered(ctx, map[topicPartition]int64{a: 0, b: 0}, map[topicPartition]expectedRecords{a: span(a, 0, to), b: span(b, 0, 2*to)})
	}
	if err := env.create(ctx, 2, topic); err != nil {
		return err
	}
	old := *env
	old.connector += "-old"
	defer old.stop(context.WithoutCancel(ctx))
	read := predecessor.Connector(env.connect, old.connector, env.Connect)
	env.options = append(env.options, migration.WithPredecessor(read))
	mig, err := env.created(ctx, []string{topic})
	if err != nil {
		return err
	}
	halt := func() error {
		if err := env.connect.Stop(ctx, old.connector); err != nil {
			return err
		}
		_, err := env.connect.AwaitStopped(ctx, old.connector)
		return err
	}
	var plan *offsetmap.Plan
	for _, step := range []struct {
		name string
		do   func() error
	}{
		{"records for the old connector", func() error { return grow(0, 20) }},
		{"it is created", func() error {
			config := env.config([]string{topic})
			config["source.cluster.alias"], config["tasks.max"] = "before", "1"
			_, err := env.connect.Create(ctx, connectrest.CreateRequest{Name: old.connector, Config: config})
			return err
		}},
		{"it commits", func() error {
			return env.until(ctx, func() (bool, error) {
				now, err := read(ctx) // a new connector has no status at first
				return err == nil && slices.Equal(now.Positions, []offsetmap.Position{positionAt(topic, 0, 20), positionAt(topic, 1, 40)}), nil
			})
		}},
		{"it is stopped", halt},
		{"plan", func() error {
			plan, err = planWhenStable(ctx, mig, withoutFlink())
			return err
		}},
		{"apply", func() error {
			_, err := mig.Apply(ctx, plan)
			return err
		}},
		// The old connector has nothing to copy, so only its state shows that it runs.
		{"somebody resumes the old one", func() error { return env.connect.Resume(ctx, old.connector) }},
		{"that shows", func() error {
			return env.until(ctx, func() (bool, error) {
				s, err := env.connect.Status(ctx, old.connector)
				return len(s.Tasks) > 0 && s.Tasks[0].State == connectrest.StateRunning, err
			})
		}},
		{"no start beside it", func() error {
			return env.expectNothingHappens(ctx, []string{topic}, func() error { return refusedFor(start(ctx, mig, plan), "predecessor/running") })
		}},
		{"it is stopped again", halt},
		{"records for the new connector", func() error { return grow(20, 50) }},
		{"start", func() error { return start(ctx, mig, plan) }},
		{"proof", func() error {
			_, err := mig.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
			return errors.Join(err, delivered(50))
		}},
		{"back", func() error { return old.rollBackAndResume(ctx, mig, plan) }},
		{"records for the old one again", func() error { return grow(50, 60) }},
		{"the oracle, over all three stretches", func() error { return delivered(60) }},
	} {
		if err := step.do(); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return nil
}

// rollBackAndResume rolls the plan back, and resumes this environment's connector at the rollback offsets.
func (env *testEnv) rollBackAndResume(ctx context.Context, mig *migration.Migration, plan *offsetmap.Plan) error {
	back, err := mig.Rollback(ctx, plan, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	offsets, err := predecessor.ConnectOffsets(*plan.Body.Predecessor, back.Boundary.Positions())
	if err != nil {
		return err
	}
	if err := env.connect.AlterOffsets(ctx, env.connector, offsets); err != nil {
		return err
	}
	return env.connect.Resume(ctx, env.connector)
}

func withoutFlink() migration.PlanRequest {
	a := attested()
	a.FlinkStopped, a.SinkGuarantee, a.Confirm.FlinkVersions, a.Confirm.SinkEvidence = nil, nil, nil, nil
	a.PredecessorStopped = offsetmap.Attest(true, "suite", "the scenario made it so")
	return migration.PlanRequest{Attestations: a}
}

package cutover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// twoWaves migrates orders and then payments under one connector, while both receive records
// continuously. Then payments is rolled back, and orders resumes. Neither topic loses a record,
// and payments starts at its C although the connector has already been running.
func twoWaves(ctx context.Context, env *testEnv) error {
	orders, payments := env.topic("orders"), env.topic("payments")
	first := []topicPartition{{Topic: orders}, {Topic: orders, Partition: 1}}
	second := topicPartition{Topic: payments}
	all := append(slices.Clone(first), second)
	if err := errors.Join(env.create(ctx, 2, orders), env.create(ctx, 1, payments)); err != nil {
		return err
	}
	before, want := map[topicPartition]int64{}, map[topicPartition]expectedRecords{}
	for _, tp := range all {
		before[tp] = 50
		if err := env.flinkCopied(ctx, tp, 100, 50); err != nil {
			return err
		}
	}
	producers := env.produceContinuously(ctx, 100, 5, 20*time.Millisecond, all...)
	defer producers.stop() //nolint:errcheck // asked below

	narrow, err := env.created(ctx, []string{orders})
	if err != nil {
		return err
	}
	one, err := env.planAndStart(ctx, narrow, request(snapshot(positionAt(orders, 0, 50), positionAt(orders, 1, 50))))
	if err != nil {
		return fmt.Errorf("the first wave: %w", err)
	}
	if err := env.awaitEnd(ctx, first[0], 150); err != nil {
		return err
	}
	env.selects = []string{orders, payments}
	wider, err := env.migration([]string{payments})
	if err != nil {
		return err
	}
	widened, err := wider.Reconfigure(ctx, one, migration.ReconfigureOptions{})
	if err != nil {
		return err
	}
	if err := check(widened.Put && slices.Equal(widened.Added, []string{payments}) && slices.Equal(widened.Halted, []string{orders}), "widened: %+v", widened); err != nil {
		return err
	}
	req := request(snapshot(positionAt(payments, 0, 50)))
	req.Earlier = []*offsetmap.Plan{one}
	two, err := env.planAndStart(ctx, wider, req)
	if err != nil {
		return fmt.Errorf("the second wave: %w", err)
	}
	if err := env.awaitEnd(ctx, second, 150); err != nil {
		return err
	}
	produced, err := producers.stop()
	if err != nil {
		return err
	}
	for _, tp := range all {
		want[tp] = span(tp, 50, produced[tp])
	}
	if _, err := env.expectNoLoss(ctx, before, want); err != nil {
		return fmt.Errorf("the oracle over both waves: %w", err)
	}
	for _, p := range []*offsetmap.Plan{one, two} {
		proof, err := wider.Watch(ctx, p, migration.WatchOptions{Within: env.Patience})
		if err != nil {
			return fmt.Errorf("the proof of %d partitions: %w", len(p.Body.Rows), err)
		}
		if err := check(proof.Missing == 0 && len(proof.Partitions) == len(p.Body.Rows), "the proof: %+v", proof); err != nil {
			return err
		}
	}
	return env.secondWaveAborted(ctx, one, two, wider, produced)
}

// secondWaveAborted rolls payments back, and resumes orders with its own config.
func (env *testEnv) secondWaveAborted(ctx context.Context, one, two *offsetmap.Plan, wider *migration.Migration, produced map[topicPartition]int) error {
	orders, payments := env.topic("orders"), env.topic("payments")
	back, err := wider.Rollback(ctx, two, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	end := produced[topicPartition{Topic: payments}]
	if err := errors.Join(
		expectBoundary(back, strconv.Itoa(end)),
		check(slices.Equal(back.Halted, []string{orders}), "what stands still: %v", back.Halted),
	); err != nil {
		return err
	}
	env.selects = nil
	narrow, err := env.migration([]string{orders})
	if err != nil {
		return err
	}
	beside := migration.ReconfigureOptions{GivenUp: []*offsetmap.Plan{two}}
	if _, err := narrow.Reconfigure(ctx, one, beside); err != nil {
		return err
	}
	at := produced[topicPartition{Topic: orders}]
	if err := errors.Join(
		produce(ctx, env.source, topicPartition{Topic: orders}, at, at+20),
		produce(ctx, env.source, topicPartition{Topic: payments}, end, end+20), // Flink copies these
	); err != nil {
		return err
	}
	if _, err := narrow.ResumeWave(ctx, one, migration.Approval{Digest: one.Digest, By: "suite"}, beside); err != nil {
		return err
	}
	before := map[topicPartition]int64{{Topic: orders}: 50, {Topic: payments}: 50}
	want := map[topicPartition]expectedRecords{
		{Topic: orders}:   span(topicPartition{Topic: orders}, 50, at+20),
		{Topic: payments}: span(topicPartition{Topic: payments}, 50, end),
	}
	if _, err := env.expectNoLoss(ctx, before, want); err != nil {
		return fmt.Errorf("the oracle after the second wave was given up: %w", err)
	}
	return nil
}

func (env *testEnv) planAndStart(ctx context.Context, m *migration.Migration, req migration.PlanRequest) (*offsetmap.Plan, error) {
	plan, err := planWhenStable(ctx, m, req)
	if err != nil {
		return nil, err
	}
	if _, err := m.Apply(ctx, plan); err != nil {
		return nil, err
	}
	if _, err := m.Verify(ctx, plan); err != nil {
		return nil, err
	}
	return plan, start(ctx, m, plan)
}

// awaitEnd waits until a target partition has the given number of records.
func (env *testEnv) awaitEnd(ctx context.Context, tp topicPartition, n int64) error {
	for {
		ends, err := env.ends(ctx, tp.Topic)
		if err != nil {
			return err
		}
		if ends[tp] >= n {
			return nil
		}
		if ctxtime.Sleep(ctx, 50*time.Millisecond) != nil {
			return fmt.Errorf("the target has %d records of %s, want %d: %w", ends[tp], tp, n, ctx.Err())
		}
	}
}

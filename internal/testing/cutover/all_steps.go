package cutover

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strconv"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// allSteps runs every step of a migration: create, plan, apply twice, verify, start, watch until
// caught up, and roll back. The old plan must then be unusable. The partitions cover every kind of
// C:
//
//	orders-0    in the middle of the log
//	orders-1    at 0, with records: a clear
//	orders-2    at the end: nothing to copy until more comes
//	orders-3    never read and empty: C = end = 0
//	payments-0  in a log whose beginning has expired
//	payments-1  never read, emptied by retention: C = end > 0
func allSteps(ctx context.Context, env *testEnv) error {
	orders, payments := env.topic("orders"), env.topic("payments")
	if err := env.fillTopics(ctx, orders, payments); err != nil {
		return fmt.Errorf("fill: %w", err)
	}
	before, err := env.ends(ctx, orders, payments)
	if err != nil {
		return err
	}
	m, err := env.created(ctx, []string{orders, payments})
	if err != nil {
		return err
	}
	if again, err := m.Create(ctx); err != nil || !again.Existed {
		return fmt.Errorf("create again: existed %v, %w", again, err)
	}
	plan, err := planWhenStable(ctx, m, request(snapshot(
		positionAt(orders, 0, 400), positionAt(orders, 1, 0), positionAt(orders, 2, 1000), unread(orders, 3, offsetmap.Earliest),
		positionAt(payments, 0, 120), unread(payments, 1, offsetmap.Committed),
	)))
	if err != nil {
		return err
	}
	if plan, err = env.throughAFile(plan); err != nil {
		return err
	}
	if err := env.applyTwiceAndVerify(ctx, m, plan, 4); err != nil {
		return err
	}
	if err := env.expectUntouched(ctx, before, orders, payments); err != nil {
		return fmt.Errorf("before the start: %w", err)
	}
	if _, err := m.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: "suite"}); err != nil {
		return err
	}
	if err := errors.Join(
		produce(ctx, env.source, topicPartition{Topic: orders, Partition: 2}, 1000, 1010),
		produce(ctx, env.source, topicPartition{Topic: orders, Partition: 3}, 0, 5),
	); err != nil {
		return err
	}
	if err := env.expectCopied(ctx, before, map[topicPartition][2]int{
		{Topic: orders, Partition: 0}: {400, 1000}, {Topic: orders, Partition: 1}: {0, 300},
		{Topic: orders, Partition: 2}: {1000, 1010}, {Topic: orders, Partition: 3}: {0, 5},
		{Topic: payments, Partition: 0}: {120, 200}, {Topic: payments, Partition: 1}: {10, 10},
	}); err != nil && !env.noOracle {
		return fmt.Errorf("the oracle: %w", err)
	}
	proof, err := m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
	if err != nil {
		return err
	}
	if err := check(proof.Records == 600+300+10+5+80 && proof.Missing == 0 && proof.Repeated == 0 && len(proof.Partitions) == 6,
		"the proof counts %d records, %d missing, %d repeated, %d partitions", proof.Records, proof.Missing, proof.Repeated, len(proof.Partitions)); err != nil {
		return err
	}
	if err := env.expectAccepted(ctx, m, plan, proof); err != nil {
		return fmt.Errorf("acceptance: %w", err)
	}
	return env.rollBackAfterStart(ctx, m, plan, orders, payments)
}

func start(ctx context.Context, m *migration.Migration, p *offsetmap.Plan) error {
	_, err := m.Start(ctx, p, migration.Approval{Digest: p.Digest, By: "suite"})
	return err
}

func (env *testEnv) fillTopics(ctx context.Context, orders, payments string) error {
	if err := errors.Join(env.create(ctx, 4, orders), env.create(ctx, 2, payments)); err != nil {
		return err
	}
	return errors.Join(
		env.flinkCopied(ctx, topicPartition{Topic: orders, Partition: 0}, 1000, 400),
		env.flinkCopied(ctx, topicPartition{Topic: orders, Partition: 1}, 300, 0),
		env.flinkCopied(ctx, topicPartition{Topic: orders, Partition: 2}, 1000, 1000),
		env.flinkCopied(ctx, topicPartition{Topic: payments, Partition: 0}, 200, 120),
		env.expire(ctx, topicPartition{Topic: payments, Partition: 0}, 50),
		env.flinkCopied(ctx, topicPartition{Topic: payments, Partition: 1}, 10, 0),
		env.expire(ctx, topicPartition{Topic: payments, Partition: 1}, 10),
	)
}

// rollBackAfterStart rolls back after the start. It checks that the old plan is then refused, and
// that trying it changes nothing.
func (env *testEnv) rollBackAfterStart(ctx context.Context, m *migration.Migration, plan *offsetmap.Plan, topics ...string) error {
	back, err := m.Rollback(ctx, plan, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	if err := check(back.Started && back.Boundary != nil && len(back.Boundary.Partitions) == len(plan.Body.Rows), "rollback after the start: %+v", back); err != nil {
		return err
	}
	want := map[string]string{
		topics[0] + "-0": "1000", topics[0] + "-1": "300", topics[0] + "-2": "1010", topics[0] + "-3": "5",
		topics[1] + "-0": "200", topics[1] + "-1": "10",
	}
	for _, p := range back.Boundary.Partitions {
		if err := check(p.Next.String() == want[p.String()], "%s: C' is %s, want %s", p.TopicPartition, p.Next, want[p.String()]); err != nil {
			return err
		}
	}
	return env.expectStartedPlanRefused(ctx, m, plan, topics...)
}

// expectStartedPlanRefused checks that apply and start refuse a plan that was already started, and that
// the offsets, the connector's state and the target do not change.
func (env *testEnv) expectStartedPlanRefused(ctx context.Context, m *migration.Migration, plan *offsetmap.Plan, topics ...string) error {
	return env.expectNothingHappens(ctx, topics, func() error {
		_, applied := m.Apply(ctx, plan)
		_, started := m.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: "suite"})
		return errors.Join(
			check(errors.Is(applied, migration.ErrDrift), "apply of an old plan: %v", applied),
			check(errors.Is(started, migration.ErrDrift), "start of an old plan: %v", started),
		)
	})
}

// expectNothingHappens checks that do changes neither the stored offsets, the connector's state
// nor the target.
func (env *testEnv) expectNothingHappens(ctx context.Context, topics []string, do func() error) error {
	before, err := env.visible(ctx, topics)
	if err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	after, err := env.visible(ctx, topics)
	if err != nil {
		return err
	}
	for k, v := range before {
		if after[k] != v {
			return fmt.Errorf("a refusal moved %s from %s to %s", k, v, after[k])
		}
	}
	return check(len(before) == len(after), "a refusal changed what is there from %v to %v", before, after)
}

func (env *testEnv) visible(ctx context.Context, topics []string) (map[string]string, error) {
	out := map[string]string{}
	ends, err := env.ends(ctx, topics...)
	if err != nil {
		return nil, err
	}
	for tp, end := range ends {
		out["the end of target "+tp.String()] = strconv.FormatInt(end, 10)
	}
	// The status of a connector that is gone may show for a moment longer.
	if _, err := env.connect.Connector(ctx, env.connector); errors.Is(err, connectrest.ErrNotFound) {
		return out, nil
	}
	// The connector is UNASSIGNED during a rebalance, which other scenarios may cause.
	var status connectrest.Status
	if err := env.until(ctx, func() (_ bool, err error) {
		status, err = env.connect.Status(ctx, env.connector)
		return status.Connector.State != connectrest.StateUnassigned, err
	}); err != nil {
		return nil, fmt.Errorf("connector %s in state %s: %w", env.connector, status.Connector.State, err)
	}
	out["the state"] = fmt.Sprintf("%s with %d tasks", status.Connector.State, len(status.Tasks))
	offsets, err := env.stored(ctx)
	for tp, m := range offsets {
		out["the stored offset of "+tp.String()] = m.String()
	}
	return out, err
}

// stored asks Connect for the offsets of this scenario's connector.
func (env *testEnv) stored(ctx context.Context) (map[topicPartition]offsetmap.SourceOffset, error) {
	all, err := env.connect.AwaitStableOffsets(ctx, env.connector, 300*time.Millisecond, env.Patience)
	if err != nil {
		return nil, err
	}
	view, err := connectrest.MirrorSourceOffsets("source", all)
	if err != nil {
		return nil, err
	}
	return view.Stored, check(len(view.Foreign) == 0, "foreign offsets: %v", view.Foreign)
}

func (env *testEnv) expectStored(ctx context.Context, want map[topicPartition]string) error {
	got, err := env.stored(ctx)
	if err != nil {
		return err
	}
	have := map[topicPartition]string{}
	for tp, m := range got {
		have[tp] = m.String()
	}
	return check(maps.Equal(have, want), "Connect holds %v, want %v", have, want)
}

// throughAFile writes the plan to a file and reads it back, as a program would.
func (env *testEnv) throughAFile(plan *offsetmap.Plan) (*offsetmap.Plan, error) {
	path := filepath.Join(env.dir, "plan.json")
	if err := migration.WritePlan(path, plan); err != nil {
		return nil, err
	}
	return migration.ReadPlan(path)
}

// applyTwiceAndVerify expects the first apply to write the given number of offsets, and the second
// to write none.
func (env *testEnv) applyTwiceAndVerify(ctx context.Context, m *migration.Migration, plan *offsetmap.Plan, writes int) error {
	if _, err := m.Verify(ctx, plan); !errors.Is(err, migration.ErrDrift) {
		return fmt.Errorf("verify before apply: %w", err)
	}
	first, err := m.Apply(ctx, plan)
	if err != nil {
		return err
	}
	if err := check(len(first.Written) == writes, "the first apply wrote %v, want %d", first.Written, writes); err != nil {
		return err
	}
	second, err := m.Apply(ctx, plan)
	if err != nil {
		return fmt.Errorf("the second apply: %w", err)
	}
	if err := check(len(second.Written) == 0, "the second apply wrote %v", second.Written); err != nil {
		return err
	}
	want := map[topicPartition]string{}
	for _, r := range plan.Body.Rows {
		if !r.Write.IsClear() {
			want[r.TopicPartition] = r.Write.Result().String()
		}
	}
	if err := env.expectStored(ctx, want); err != nil && !env.noOracle {
		return fmt.Errorf("the oracle: %w", err)
	}
	_, err = m.Verify(ctx, plan)
	return err
}

// expectUntouched checks that the target's end offsets have not changed.
func (env *testEnv) expectUntouched(ctx context.Context, before map[topicPartition]int64, topics ...string) error {
	now, err := env.ends(ctx, topics...)
	if err != nil {
		return err
	}
	return check(maps.Equal(before, now), "the target moved from %v to %v", before, now)
}

package cutover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// renamedTopic migrates pay to pay_dr and orders to orders, and rolls back. The target of pay
// lacks a partition before the plan, and again after the start.
func renamedTopic(ctx context.Context, env *testEnv) error {
	pay, payDR, orders := env.topic("pay"), env.topic("pay_dr"), env.topic("orders")
	env.rename = map[string]string{pay: payDR}
	if err := errors.Join(env.create(ctx, 1, orders), env.setPartitions(ctx, env.admin.source, pay, 2), env.setPartitions(ctx, env.admin.target, payDR, 1)); err != nil {
		return err
	}
	first, second, added := topicPartition{Topic: pay}, topicPartition{Topic: pay, Partition: 1}, topicPartition{Topic: pay, Partition: 2}
	if err := errors.Join(
		env.flinkCopied(ctx, topicPartition{Topic: orders}, 30, 10),
		produce(ctx, env.source, first, 0, 100), produceTo(ctx, env.target, payDR, first, 50), produce(ctx, env.source, second, 0, 20),
	); err != nil {
		return err
	}
	mig, err := env.created(ctx, []string{orders, pay})
	if err != nil {
		return err
	}
	req := request(snapshot(positionAt(orders, 0, 10), positionAt(pay, 0, 50), positionAt(pay, 1, 0)), offsetmap.Acceptance{Check: "target/partition-count", Scope: payDR, By: "suite", Reason: "must not help"})
	req.Attestations.Confirm.TargetNames.Value = offsetmap.RenamedNames
	_, err = planWhenStable(ctx, mig, req)
	if f, other := blockedFor(err, "target/partition-count"); other != nil || !strings.Contains(f.Detail, "--alter --topic "+payDR+" --partitions 2") {
		return errors.Join(errors.New("the plan is not refused with the command that adds the partition"), err)
	}
	if err := env.setPartitions(ctx, env.admin.target, payDR, 2); err != nil {
		return err
	}
	req.Acceptances = nil
	plan, err := env.planAndStart(ctx, mig, req)
	if err != nil {
		return err
	}
	proves := func(copied int64) error {
		p, err := mig.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience, Until: migration.UntilCaughtUp()})
		return errors.Join(err, check(p != nil && p.Copied == copied && p.Missing == 0, "want %d records copied, but the proof is %+v", copied, p))
	}
	if err := proves(90); err != nil {
		return err
	}

	if err := env.setPartitions(ctx, env.admin.source, pay, 3); err != nil {
		return err
	}
	if err := env.withClient(env.Source, func(c producer) error { return produce(ctx, c, added, 0, 5) }); err != nil {
		return err
	}
	_, err = mig.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience, Until: migration.UntilCaughtUp(), Quiet: env.Patience / 20})
	if err == nil || !strings.Contains(err.Error(), "--alter --topic "+payDR+" --partitions 3") {
		return errors.Join(errors.New("the watch does not name the missing partition"), err)
	}
	if err := errors.Join(env.setPartitions(ctx, env.admin.target, payDR, 3), proves(95)); err != nil {
		return err
	}

	target, err := kafkaread.Topics(ctx, env.admin.target)
	if err != nil {
		return err
	}
	for name := range target.Topics {
		if strings.Contains(name, env.prefix) && !slices.Contains([]string{orders, payDR}, name) {
			return fmt.Errorf("the target has the stray topic %s", name)
		}
	}
	ends, err := env.ends(ctx, payDR)
	if err := errors.Join(err, check(ends[topicPartition{Topic: payDR}] == 100 && ends[topicPartition{Topic: payDR, Partition: 1}] == 20 && ends[topicPartition{Topic: payDR, Partition: 2}] == 5, "the target ends at %v", ends)); err != nil {
		return err
	}
	back, err := mig.Rollback(ctx, plan, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	return expectBoundary(back, "30", "100", "20", "5")
}

// produceTo writes the first n records of a source partition to a topic of another name.
func produceTo(ctx context.Context, c *kgo.Client, topic string, from topicPartition, n int) error {
	batch := make([]*kgo.Record, n)
	for i := range batch {
		batch[i] = record(from, i)
		batch[i].Topic = topic
	}
	return c.ProduceSync(ctx, batch...).FirstErr()
}

// setPartitions creates or grows a topic on one cluster, and waits until the brokers serve it.
func (env *testEnv) setPartitions(ctx context.Context, admin *kadm.Client, topic string, n int32) error {
	if _, exists := admin.CreateTopic(ctx, n, 1, forever(), topic); exists != nil {
		grown, err := admin.UpdatePartitions(ctx, int(n), topic)
		if err := errors.Join(err, grown.Error()); err != nil {
			return errors.Join(exists, err)
		}
	}
	return env.until(ctx, func() (bool, error) {
		ranges, err := kafkaread.Ranges(ctx, admin, topic)
		return err == nil && len(ranges) == int(n), nil
	})
}

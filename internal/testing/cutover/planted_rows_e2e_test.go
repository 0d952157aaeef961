//go:build e2e

package cutover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
)

func plantedFaults() []planted {
	record := func(topic string) connecttest.Record { return connecttest.Record{Topic: topic, Offset: 70} }
	altered := func(change func(*kgo.Record)) func(string) connecttest.Fault {
		return func(topic string) connecttest.Fault {
			return connecttest.AlterRecord{Record: record(topic), Change: change}
		}
	}
	return []planted{
		{fault: "none", step: "proof", by: passedAllSteps},
		{fault: "none", onReal: true, step: "proof", by: passedAllSteps},

		{fault: "the last record before C is not on the target", before: atTheBoundary(lastNotDelivered), step: "plan", by: "boundary/not-delivered", exit: migration.ExitBlocked},
		{fault: "C is one higher than what the old job delivered", c: [2]int64{51, 20}, step: "plan", by: "boundary/not-delivered", exit: migration.ExitBlocked},
		{fault: "records from C on are on the target", before: atTheBoundary(deliveredOnward), step: "plan", by: "boundary/delivered-beyond", exit: migration.ExitBlocked},
		{fault: "C is one lower than what the old job delivered", c: [2]int64{49, 20}, step: "plan", by: "boundary/delivered-beyond", exit: migration.ExitBlocked},

		{fault: "a record in the middle is dropped", copying: func(topic string) connecttest.Fault { return connecttest.DropRecord{Record: record(topic)} }, step: "proof", by: "failed, 1 missing", exit: migration.ExitProof},
		{fault: "a value is altered", copying: altered(func(r *kgo.Record) { r.Value = append(r.Value, '~') }), step: "proof", by: "failed, 1 altered (value)", exit: migration.ExitProof},
		{fault: "a key is altered", copying: altered(func(r *kgo.Record) { r.Key = nil }), step: "proof", by: "failed, 1 altered (key)", exit: migration.ExitProof},
		{fault: "a header is altered", copying: altered(func(r *kgo.Record) { r.Headers = nil }), step: "proof", by: "failed, 1 altered (headers)", exit: migration.ExitProof},
		{fault: "a timestamp is altered", copying: altered(func(r *kgo.Record) { r.Timestamp = r.Timestamp.Add(time.Millisecond) }), step: "proof", by: "failed, 1 altered (timestamp)", exit: migration.ExitProof},
		{fault: "a record is written twice", copying: func(topic string) connecttest.Fault { return connecttest.RepeatRecord{Record: record(topic)} }, step: "proof", by: "too-many-repeated, 1 repeated", exit: migration.ExitProof},
		{fault: "two records are swapped", copying: func(topic string) connecttest.Fault { return connecttest.SwapRecords{Record: record(topic)} }, step: "proof", by: "failed, 1 out of order", exit: migration.ExitProof},
		{fault: "a partition is silent", copying: func(topic string) connecttest.Fault { return connecttest.SilencePartition{Topic: topic} }, step: "proof", by: "not-proven, 50 not there", exit: migration.ExitNotProven},
		{fault: "the worker begins at M", copying: func(string) connecttest.Fault { return connecttest.WrongSeek{By: -1} }, step: "proof", by: "failed, 2 from before C", exit: migration.ExitProof},
		{fault: "the worker begins at M + 2", copying: func(string) connecttest.Fault { return connecttest.WrongSeek{By: 1} }, step: "proof", by: "failed, 2 missing", exit: migration.ExitProof},

		{fault: "M is set one lower between verify and start", behind: storedByHand(48), step: "start", by: "offsets/changed", exit: migration.ExitDrift},
		{fault: "M is set one higher between verify and start", behind: storedByHand(50), step: "start", by: "offsets/changed", exit: migration.ExitDrift},

		{fault: "the old job's producer is gone and has left a transaction open on the target", before: leftOpen, step: "plan", by: "target/open-transaction", exit: migration.ExitBlocked},
		{fault: "a transaction on the target hangs: its producer is fenced, and no coordinator knows of it", before: hangs, step: "plan", by: "target/open-transaction", exit: migration.ExitBlocked},
		{fault: "a transaction is left open on the target between verify and start", behind: leftOpen, step: "start", by: "target/ends-moved, target/open-transaction", exit: migration.ExitDrift},

		{fault: "C was read from the topic of equal name on the target", before: readOnTheTarget, c: [2]int64{75, 20}, step: "plan", by: "boundary/not-delivered", exit: migration.ExitBlocked},
		{fault: "the worker stands on the source cluster", onReal: true, swapped: true, step: "plan", by: "worker/producer-cluster", exit: migration.ExitBlocked},
		{fault: "the connector's alias is changed between verify and start", onReal: true, behind: func(ctx context.Context, env *testEnv, topic string) error {
			if err := env.put(ctx, "/connectors/"+env.connector+"/config", env.configWith(topic, "source.cluster.alias", "old")); err != nil {
				return err
			}
			_, err := env.connect.AwaitStopped(ctx, env.connector) // the workers reassign the connectors
			return err
		}, step: "start", by: "connector/config, connector/other-config", exit: migration.ExitDrift},
		{fault: "offsets are stored under another alias, and read back as if they were not", onReal: true, prepare: func(env *testEnv) { env.client = aliasIgnored{env.connect} }, step: "proof", by: "failed, 70 from before C", exit: migration.ExitProof},
	}
}

// atTheBoundary changes what the old job has delivered of partition 0.
func atTheBoundary(change func(ctx context.Context, env *testEnv, tp topicPartition) error) func(context.Context, *testEnv, string) error {
	return func(ctx context.Context, env *testEnv, topic string) error {
		return change(ctx, env, topicPartition{Topic: topic})
	}
}

// lastNotDelivered recreates the target topic without the record at C - 1.
func lastNotDelivered(ctx context.Context, env *testEnv, tp topicPartition) error {
	return env.deliveredToRecreatedTopic(ctx, tp.Topic, 0, 49)
}

// deliveredOnward simulates a job that was canceled after its last checkpoint.
func deliveredOnward(ctx context.Context, env *testEnv, tp topicPartition) error {
	return produce(ctx, env.target, tp, 50, 53)
}

// readOnTheTarget begins the target's log with 25 older records. The target's end offset then
// differs from the source offset, but is still within the source's range.
func readOnTheTarget(ctx context.Context, env *testEnv, topic string) error {
	if err := env.deliveredToRecreatedTopic(ctx, topic, 25, 50); err != nil {
		return err
	}
	ends, err := env.ends(ctx, topic)
	if err != nil {
		return err
	}
	end := ends[topicPartition{Topic: topic}]
	return check(end == 75, "the target ends at %d, want 75", end)
}

// deliveredToRecreatedTopic recreates the target topic with a number of unrelated records in partition 0,
// followed by the source's records before c.
func (env *testEnv) deliveredToRecreatedTopic(ctx context.Context, topic string, others, c int) error {
	r, err := env.admin.target.DeleteTopics(ctx, topic)
	if err := errors.Join(err, r.Error()); err != nil {
		return err
	}
	if err := env.until(ctx, func() (bool, error) {
		listed, err := env.admin.target.ListTopics(kadm.WithAuthorizedOps(ctx), topic)
		return err == nil && !listed.Has(topic), err
	}); err != nil {
		return err
	}
	made, err := env.admin.target.CreateTopics(ctx, 2, 1, forever(), topic)
	if err := errors.Join(err, made.Error()); err != nil {
		return err
	}
	if err := env.until(ctx, func() (bool, error) {
		listed, err := env.admin.target.ListEndOffsets(ctx, topic)
		return err == nil && listed.Error() == nil && len(listed[topic]) == 2, nil
	}); err != nil {
		return err
	}
	tp := topicPartition{Topic: topic}
	return env.withClient(env.Target, func(fresh producer) error {
		for n := range others {
			r := record(tp, n)
			r.Value = fmt.Appendf(nil, "earlier/%d", n)
			if err := fresh.ProduceSync(ctx, r).FirstErr(); err != nil {
				return err
			}
		}
		return errors.Join(produce(ctx, fresh, tp, 0, c), produce(ctx, fresh, topicPartition{Topic: topic, Partition: 1}, 0, 20))
	})
}

func storedByHand(m int64) func(context.Context, *testEnv, string) error {
	return func(ctx context.Context, env *testEnv, topic string) error {
		return env.alter(ctx, topicPartition{Topic: topic}, m)
	}
}

// leftOpen leaves a transaction open on the target.
func leftOpen(ctx context.Context, env *testEnv, topic string) error {
	c, err := kgo.NewClient(append(clientOptions(env.Target), kgo.TransactionalID(topic+"-left"), kgo.TransactionTimeout(10*time.Minute))...)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.BeginTransaction(); err != nil {
		return err
	}
	return produce(ctx, c, topicPartition{Topic: topic}, 200, 203)
}

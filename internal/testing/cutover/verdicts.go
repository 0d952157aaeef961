package cutover

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// addedAreCompared adds a partition and makes the connector select another topic. A
// watch must not be proven while the target lacks their records, and a rollback must
// return their offsets.
func addedAreCompared(ctx context.Context, env *testEnv) error {
	topic, mig, plan, err := env.started(ctx)
	if err != nil {
		return err
	}
	partition, selected := topicPartition{Topic: topic, Partition: 2}, topicPartition{Topic: env.topic("new")}
	if err := env.connect.Stop(ctx, env.connector); err != nil {
		return err
	}
	if _, err := env.connect.AwaitStopped(ctx, env.connector); err != nil {
		return err
	}
	grown, err := env.admin.source.UpdatePartitions(ctx, 3, topic)
	if err := errors.Join(err, grown.Error(), env.create(ctx, 1, selected.Topic)); err != nil {
		return err
	}
	if err := env.withClient(env.Source, func(c producer) error {
		return errors.Join(produce(ctx, c, partition, 0, 25), produce(ctx, c, selected, 0, 7))
	}); err != nil {
		return err
	}
	if _, err := env.connect.ReplaceConfig(ctx, env.connector, env.config([]string{topic, selected.Topic})); err != nil {
		return err
	}
	o := migration.WatchOptions{Within: env.Patience, Until: migration.UntilCaughtUp(), Quiet: env.Patience / 20}
	if p, err := mig.Watch(ctx, plan, o); p == nil || !errors.Is(err, migration.ErrNotProven) && !errors.Is(err, migration.ErrNoProgress) || len(p.Partitions) != 4 {
		return errors.Join(fmt.Errorf("while the target lacks the added records, the proof is %+v", p), err)
	}
	if err := env.connect.Resume(ctx, env.connector); err != nil {
		return err
	}
	if err := env.until(ctx, func() (bool, error) { // Connect answers before it has resumed the connector
		s, err := env.connect.Status(ctx, env.connector)
		return len(s.Tasks) > 0 && s.Tasks[0].State == connectrest.StateRunning, err
	}); err != nil {
		return err
	}
	o.Quiet = 0
	p, err := mig.Watch(ctx, plan, o)
	if err != nil {
		return err
	}
	want, copied := map[topicPartition]int64{partition: 25, selected: 7}, map[topicPartition]int64{}
	for _, one := range p.Partitions {
		if one.Added {
			copied[one.TopicPartition] = one.Copied
		}
	}
	if !maps.Equal(copied, want) {
		return fmt.Errorf("the proof of the added partitions counts %v, want %v", copied, want)
	}
	back, err := mig.Rollback(ctx, plan, migration.RollbackOptions{})
	if err != nil {
		return err
	}
	for tp, n := range want {
		if next, _ := back.Boundary.Next(tp).Value(); next != n {
			return fmt.Errorf("%s goes back to %d, want %d", tp, next, n)
		}
	}
	return nil
}

// duplicatesAcknowledged kills the worker of a migration that allows no duplicates,
// before it has committed what it copied. Acknowledging them makes the proof pass.
func duplicatesAcknowledged(ctx context.Context, env *testEnv) error {
	topic, mig, plan, err := env.applied(ctx)
	if err != nil {
		return err
	}
	if err := start(ctx, mig, plan); err != nil {
		return err
	}
	tp := topicPartition{Topic: topic}
	copied := func(n int) error {
		return env.until(ctx, func() (bool, error) {
			ends, err := env.ends(ctx, topic)
			return ends[tp] >= int64(n), err
		})
	}
	o := migration.WatchOptions{Within: env.Patience}
	var excess *migration.DuplicatesError
	// The worker may commit just before it is killed, which leaves no duplicates.
	for end := 100; !errors.As(err, &excess); end += 2 {
		if err != nil || end > 120 {
			return errors.Join(errors.New("killing the worker caused no duplicates"), err)
		}
		if err := errors.Join(produce(ctx, env.source, tp, end, end+1), copied(end+1)); err != nil {
			return err
		}
		env.kill()
		env.restart()
		// Every duplicate is on the target before this record is.
		if err := produce(ctx, env.source, tp, end+1, end+2); err != nil {
			return err
		}
		_, err = mig.Watch(ctx, plan, o)
	}
	status, err := mig.Status(ctx, plan)
	if err != nil {
		return err
	}
	if status.Stage != migration.StageFailed || !slices.Equal(status.Next.Command, excess.Command()) {
		return fmt.Errorf("after %d duplicates the stage is %s, and the next command %v", excess.Counted, status.Stage, status.Next.Command)
	}
	if err := mig.AcknowledgeDuplicates(ctx, plan, *offsetmap.Attest(excess.Counted, "suite", "the worker was killed")); err != nil {
		return err
	}
	p, err := mig.Watch(ctx, plan, o)
	if err != nil {
		return err
	}
	ends, err := env.ends(ctx, topic)
	end, _ := p.Partitions[0].End.Value()
	env.log("%d duplicates were acknowledged", excess.Counted)
	return errors.Join(err, check(ends[tp]-end == excess.Counted, "%d duplicates were acknowledged, and the target has %d records more than the source", excess.Counted, ends[tp]-end))
}

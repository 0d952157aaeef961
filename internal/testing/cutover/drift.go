package cutover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// move is a change to the cluster state after a plan was made.
type move struct {
	name  string
	check string // the id of the finding that must name it
	apply func(ctx context.Context, env *testEnv, topic string) error
}

// moves are tried between plan and apply, and between apply and start.
var moves = []move{
	{"records deleted", "source/offset-expired", func(ctx context.Context, env *testEnv, topic string) error {
		return env.expire(ctx, topicPartition{Topic: topic}, 60)
	}},
	{"topic created again, C out of range", "source/topic-recreated", func(ctx context.Context, env *testEnv, topic string) error {
		return env.recreate(ctx, topic, 10)
	}},
	{"topic created again, C in range", "source/topic-recreated", func(ctx context.Context, env *testEnv, topic string) error {
		return env.recreate(ctx, topic, 200)
	}},
	{"topic deleted", "source/partition-missing", func(ctx context.Context, env *testEnv, topic string) error {
		return env.remove(ctx, topic)
	}},
	{"partition added", "source/partition-added", func(ctx context.Context, env *testEnv, topic string) error {
		r, err := env.admin.source.UpdatePartitions(ctx, 3, topic)
		return errors.Join(err, r.Error())
	}},
	{"config changed", "connector/config", func(ctx context.Context, env *testEnv, topic string) error {
		return env.put(ctx, "/connectors/"+env.connector+"/config", env.configWith(topic, "tasks.max", "1"))
	}},
	{"offset altered by hand", "offsets/changed", func(ctx context.Context, env *testEnv, topic string) error {
		return env.alter(ctx, topicPartition{Topic: topic}, 70)
	}},
	{"offset of a stranger", "offsets/unplanned", func(ctx context.Context, env *testEnv, topic string) error {
		return env.alter(ctx, topicPartition{Topic: topic + "-x"}, 1)
	}},
	{"connector paused", "connector/state", func(ctx context.Context, env *testEnv, _ string) error {
		if err := env.put(ctx, "/connectors/"+env.connector+"/pause", nil); err != nil {
			return err
		}
		return env.until(ctx, func() (bool, error) {
			s, err := env.connect.Status(ctx, env.connector)
			return s.Connector.State == connectrest.StatePaused, err
		})
	}},
}

// movedBefore makes a plan, lets the move happen before the step, and expects
// the step to refuse, to name the finding, and to write nothing.
func movedBefore(step string, m move) func(context.Context, *testEnv) error {
	return func(ctx context.Context, env *testEnv) error {
		topic, mig, plan, err := env.planned(ctx)
		if err != nil {
			return err
		}
		if step == "start" {
			if _, err := mig.Apply(ctx, plan); err != nil {
				return err
			}
		}
		if err := m.apply(ctx, env, topic); err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
		return env.expectNothingHappens(ctx, []string{topic}, func() error {
			if step == "start" {
				_, err = mig.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: "suite"})
			} else {
				_, err = mig.Apply(ctx, plan)
			}
			return refusedFor(err, m.check)
		})
	}
}

// refusedFor expects a refusal because the cluster state changed, with a finding of the given id.
func refusedFor(err error, id string) error {
	var r *migration.RefusedError
	if !errors.As(err, &r) || !errors.Is(err, migration.ErrDrift) || migration.ExitStatus(err) != migration.ExitDrift {
		return fmt.Errorf("want a refusal for %s, got %w", id, err)
	}
	named := slices.ContainsFunc(r.Findings, func(f offsetmap.Finding) bool { return f.Check == id })
	return check(named, "the refusal does not name %s: %v", id, err)
}

func (env *testEnv) remove(ctx context.Context, topic string) error {
	r, err := env.admin.source.DeleteTopics(ctx, topic)
	if err := errors.Join(err, r.Error()); err != nil {
		return err
	}
	return env.until(ctx, func() (bool, error) {
		listed, err := env.admin.source.ListTopics(kadm.WithAuthorizedOps(ctx), topic)
		return err == nil && !listed.Has(topic), err
	})
}

// recreate recreates the topic with n records in each partition.
func (env *testEnv) recreate(ctx context.Context, topic string, n int) error {
	if err := env.remove(ctx, topic); err != nil {
		return err
	}
	r, err := env.admin.source.CreateTopics(ctx, 2, 1, forever(), topic)
	if err := errors.Join(err, r.Error()); err != nil {
		return err
	}
	// The shared client still knows the old topic's id, and would produce to it.
	return env.withClient(env.Source, func(c producer) error {
		return errors.Join(
			produce(ctx, c, topicPartition{Topic: topic}, 0, n),
			produce(ctx, c, topicPartition{Topic: topic, Partition: 1}, 0, n),
		)
	})
}

// alter sets a stored offset as an operator with curl would.
func (env *testEnv) alter(ctx context.Context, tp topicPartition, m int64) error {
	return env.patch(ctx, "/connectors/"+env.connector+"/offsets", strings.NewReader(fmt.Sprintf(
		`{"offsets":[{"partition":{"cluster":"source","topic":%q,"partition":%d},"offset":{"offset":%d}}]}`, tp.Topic, tp.Partition, m)))
}

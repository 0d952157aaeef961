package cutover

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/migration/lock"
)

// lockedByKafka tests a connector's Kafka lock on the target. One process holds the lock, a second
// is refused, and a third takes over from a killed holder after an operator confirms.
func lockedByKafka(ctx context.Context, env *testEnv) error {
	locker, err := lock.NewKafka(env.connector, kgo.SeedBrokers(env.Target))
	if err != nil {
		return err
	}
	who := lock.Owner{Connector: env.connector, By: "suite"}
	for range 2 { // the second holder reuses the id that the first left
		held, err := locker.Acquire(ctx, who)
		if err != nil {
			return err
		}
		if _, err := locker.Acquire(ctx, who); !errors.Is(err, lock.ErrLocked) {
			return fmt.Errorf("two hold the lock: %w", err)
		}
		if err := errors.Join(held.Check(ctx), held.Release()); err != nil {
			return err
		}
	}
	killed, err := locker.Acquire(ctx, who)
	if err != nil {
		return err
	}
	if was, err := locker.Break(ctx); err != nil || !was {
		return fmt.Errorf("broken: %v: %w", was, err)
	}
	next, err := locker.Acquire(ctx, who)
	if err != nil {
		return err
	}
	lost := killed.Check(ctx)
	if err := errors.Join(next.Check(ctx), killed.Release(), next.Check(ctx), next.Release()); err != nil {
		return err
	}
	return check(errors.Is(lost, lock.ErrLost), "one whose lock was broken may go on: %v", lost)
}

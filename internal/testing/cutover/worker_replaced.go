package cutover

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Replace gracefully stops and starts workers. It calls copying to wait until the last worker's
// tasks run again, before it stops the next worker. A RUNNING status does not prove that.
type Replace func(ctx context.Context, copying func(context.Context) error) error

// Replaced is a scenario in which workers are replaced while a connector copies under load. A
// worker that stops gracefully commits what its tasks have copied, so no record may be lost or
// duplicated.
func Replaced(name string, replace Replace) Scenario {
	return Scenario{Name: name, Alone: true, run: func(ctx context.Context, env *testEnv) error {
		return workerReplaced(ctx, env, replace)
	}}
}

func workerReplaced(ctx context.Context, env *testEnv, replace Replace) error {
	l, err := env.underLoad(ctx, "replaced")
	if err != nil {
		return err
	}
	defer l.stop(context.WithoutCancel(ctx))
	producers := env.produceContinuously(ctx, filledWith, 5, 20*time.Millisecond, l.partitions()...)
	defer producers.stop() //nolint:errcheck // asked below
	mark, err := l.commits(ctx)
	if err != nil {
		return err
	}
	if err := replace(ctx, l.copying); err != nil {
		return err
	}
	produced, err := producers.stop()
	if err != nil {
		return err
	}
	before, want := map[topicPartition]int64{}, map[topicPartition]expectedRecords{}
	for _, tp := range l.partitions() {
		before[tp], want[tp] = copiedByFlink, span(tp, copiedByFlink, produced[tp])
	}
	repeated, err := env.expectNoLoss(ctx, before, want)
	if err != nil {
		return fmt.Errorf("the oracle: %w", err)
	}
	for tp, n := range repeated {
		if n > 0 {
			err = errors.Join(err, fmt.Errorf("%s: %d of %d records came twice, although every worker was told to stop", tp, n, len(want[tp].records)))
		}
	}
	return errors.Join(err, l.expectProof(ctx, want, repeated), l.expectRestart(ctx, mark))
}

// copying waits until every target partition has received a record.
func (l *loaded) copying(ctx context.Context) error {
	before, err := l.ends(ctx, l.topic)
	if err != nil {
		return err
	}
	return l.until(ctx, func() (bool, error) {
		now, err := l.ends(ctx, l.topic)
		for tp, end := range now {
			if end <= before[tp] {
				return false, err
			}
		}
		return true, err
	})
}

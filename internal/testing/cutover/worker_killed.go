package cutover

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// workerKilled kills the worker under load, at a moment that the stage's seed decides. One
// connector has committed offsets since its start and is still copying. Another has only just been
// resumed. Neither may lose a record. Both the oracle and the proof count the duplicates.
func workerKilled(ctx context.Context, env *testEnv) error {
	random := rand.New(rand.NewPCG(env.Seed, 0)) //nolint:gosec // to be repeated, not to be guessed
	old, err := env.underLoad(ctx, "running")
	if err != nil {
		return err
	}
	young, err := env.underLoad(ctx, "resumed")
	if err != nil {
		return err
	}
	defer old.stop(context.WithoutCancel(ctx))
	defer young.stop(context.WithoutCancel(ctx))
	all := append(old.partitions(), young.partitions()...)
	producers := env.produceContinuously(ctx, filledWith, 20, 20*time.Millisecond, all...)
	defer producers.stop() //nolint:errcheck // asked below

	mark, err := old.commits(ctx)
	if err != nil {
		return err
	}
	if err := young.start(ctx); err != nil {
		return err
	}
	if err := young.awaitCopied(ctx, copiedByFlink+random.IntN(5000)); err != nil {
		return err
	}
	env.kill()
	atKill, err := env.settledEndOffsets(ctx, old.topic, young.topic)
	if err != nil {
		return err
	}
	env.restart()
	if err := errors.Join(old.awaitCopied(ctx, int(atKill[old.partitions()[0]])), young.awaitCopied(ctx, int(atKill[young.partitions()[0]]))); err != nil {
		return fmt.Errorf("after the worker was started again: %w", err)
	}
	produced, err := producers.stop()
	if err != nil {
		return err
	}
	before, want := map[topicPartition]int64{}, map[topicPartition]expectedRecords{}
	for _, tp := range all {
		d := span(tp, copiedByFlink, produced[tp])
		d.what = "offsets committed before the kill"
		if tp.Topic == young.topic {
			d.what = "killed before the first commit"
		}
		before[tp], want[tp] = copiedByFlink, d
	}
	repeated, err := env.expectNoLoss(ctx, before, want)
	if err != nil {
		return fmt.Errorf("the oracle: %w", err)
	}
	for _, tp := range all {
		copied := int(atKill[tp]) - copiedByFlink
		env.log("seed %d: %s: %d records copied when the worker was killed, %d in all, %d repeated", env.Seed, tp, copied, len(want[tp].records), repeated[tp])
		switch {
		case copied == 0:
			return fmt.Errorf("%s: nothing was copied before the kill", tp)
		case tp.Topic == young.topic && repeated[tp] != copied:
			return fmt.Errorf("%s: %d records were copied before the kill and %d were duplicated: C was not where the connector began again", tp, copied, repeated[tp])
		case tp.Topic == old.topic && repeated[tp] >= copied:
			return fmt.Errorf("%s: all %d records were duplicated, although offsets had been committed", tp, copied)
		}
	}
	return errors.Join(old.expectProof(ctx, want, repeated), young.expectProof(ctx, want, repeated), old.expectRestart(ctx, mark))
}

// expectRestart requires that the restart is proven if the workers have a group. A restart that
// cannot be observed must not count as proven.
func (l *loaded) expectRestart(ctx context.Context, mark *migration.RestartMark) error {
	proof, err := l.m.AfterRestart(ctx, l.plan, mark, migration.WatchOptions{Within: l.Patience})
	// As an operator would, wait for a rebalance that follows the restart.
	for deadline := time.Now().Add(l.Patience); err != nil && strings.Contains(err.Error(), "tasks are RUNNING") && time.Now().Before(deadline); {
		if err := ctxtime.Sleep(ctx, time.Second); err != nil {
			return err
		}
		proof, err = l.m.AfterRestart(ctx, l.plan, mark, migration.WatchOptions{Within: l.Patience})
	}
	if inMemory := l.Compact != nil; inMemory {
		if !errors.Is(err, migration.ErrNotProven) {
			return fmt.Errorf("a restart that nothing shows: %w", err)
		}
	} else if err != nil {
		return fmt.Errorf("the restart of the worker is not shown: %w", err)
	}
	r := proof.Restart
	l.log("since the mark %d records copied, %d repeated of at most %d, tasks %+v", r.Copied, r.Repeated, r.Allowed, r.Tasks)
	if r.Copied <= 0 || r.Repeated < 0 || r.Repeated > r.Allowed {
		return fmt.Errorf("since the mark %d records were copied and %d repeated, at most %d", r.Copied, r.Repeated, r.Allowed)
	}
	return nil
}

// settledEndOffsets returns the target's end offsets once the records in flight have arrived.
func (env *testEnv) settledEndOffsets(ctx context.Context, topics ...string) (ends map[topicPartition]int64, err error) {
	err = env.until(ctx, func() (bool, error) {
		last := ends
		if ends, err = env.ends(ctx, topics...); err != nil {
			return false, err
		}
		return maps.Equal(last, ends), nil
	})
	return ends, err
}

const (
	filledWith    = 2000 // records of a source partition before the load begins
	copiedByFlink = 1000 // those of them that the target has
)

// loaded is a migration whose topic receives records continuously.
type loaded struct {
	*testEnv
	topic string
	m     *migration.Migration
	plan  *offsetmap.Plan
}

// underLoad brings a migration up to the point before its start. It has names
// and a journal of its own.
func (env *testEnv) underLoad(ctx context.Context, name string) (*loaded, error) {
	own := *env
	own.connector += "-" + name
	own.dir = filepath.Join(env.dir, name)
	l := &loaded{testEnv: &own, topic: env.topic(name)}
	if err := errors.Join(os.Mkdir(own.dir, 0o700), env.create(ctx, 3, l.topic)); err != nil {
		return nil, err
	}
	positions := make([]offsetmap.Position, 0, 3)
	for _, tp := range l.partitions() {
		if err := env.flinkCopied(ctx, tp, filledWith, copiedByFlink); err != nil {
			return nil, err
		}
		positions = append(positions, positionAt(tp.Topic, tp.Partition, copiedByFlink))
	}
	var err error
	if l.m, err = own.migration([]string{l.topic}); err != nil {
		return nil, err
	}
	if _, err = l.m.Create(ctx); err != nil {
		return nil, err
	}
	req := request(snapshot(positions...))
	req.Attestations.MaxDuplicates = offsetmap.Attest(int64(1_000_000), "suite", "a worker that is killed copies again what it has not committed")
	if l.plan, err = planWhenStable(ctx, l.m, req); err != nil {
		return nil, err
	}
	_, err = l.m.Apply(ctx, l.plan)
	return l, err
}

func (l *loaded) partitions() []topicPartition {
	return []topicPartition{{Topic: l.topic}, {Topic: l.topic, Partition: 1}, {Topic: l.topic, Partition: 2}}
}

// commits starts the connector, waits until it has committed offsets under load, and records the
// state before the restart.
func (l *loaded) commits(ctx context.Context) (*migration.RestartMark, error) {
	if err := l.start(ctx); err != nil {
		return nil, err
	}
	if err := l.awaitCommit(ctx); err != nil {
		return nil, fmt.Errorf("no offset was committed under load: %w", err)
	}
	mark, _, err := l.m.MarkRestart(ctx, l.plan, migration.WatchOptions{Within: l.Patience})
	return mark, err
}

func (l *loaded) start(ctx context.Context) error { return start(ctx, l.m, l.plan) }

// awaitCopied waits until the end offset of the first target partition is past n, and the other
// end offsets are past what Flink copied.
func (l *loaded) awaitCopied(ctx context.Context, n int) error {
	return l.until(ctx, func() (bool, error) {
		ends, err := l.ends(ctx, l.topic)
		for tp, end := range ends {
			if end <= copiedByFlink || (tp.Partition == 0 && end <= int64(n)) {
				return false, err
			}
		}
		return true, err
	})
}

// awaitCommit waits until the worker has committed an offset of every partition.
func (l *loaded) awaitCommit(ctx context.Context) error {
	return l.until(ctx, func() (bool, error) {
		now, err := l.stored(ctx)
		for _, row := range l.plan.Body.Rows {
			if now[row.TopicPartition] == row.Write.Result() {
				return false, err
			}
		}
		return true, err
	})
}

func (l *loaded) expectProof(ctx context.Context, want map[topicPartition]expectedRecords, repeated map[topicPartition]int) error {
	proof, err := l.m.Watch(ctx, l.plan, migration.WatchOptions{Within: l.Patience})
	if err != nil {
		return err
	}
	own := map[topicPartition]expectedRecords{}
	for _, tp := range l.partitions() {
		own[tp] = want[tp]
	}
	return expectProof(proof, own, repeated)
}

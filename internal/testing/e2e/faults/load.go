package faults

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// copying is a running connector whose source topic is under constant load.
type copying struct {
	*trial
	cancel context.CancelFunc
	done   chan struct{}
	err    error // the producer's error, valid once done is closed
	rng    *rand.Rand
}

// copying starts the migration and then the load.
func (tr *trial) copying(ctx context.Context) (*copying, error) {
	if err := tr.must(ctx, forwardSteps...); err != nil {
		return nil, err
	}
	return tr.underLoad(ctx), nil
}

// underLoad produces to the source until stopLoad is called.
func (tr *trial) underLoad(ctx context.Context) *copying {
	ctx, cancel := context.WithCancel(ctx)
	c := &copying{trial: tr, cancel: cancel, done: make(chan struct{}), rng: rand.New(rand.NewPCG(tr.Seed, 0))} //nolint:gosec // the numbers must be repeatable, not secret
	go func() {
		defer close(c.done)
		for ctx.Err() == nil && c.err == nil {
			// A batch is always finished, so that the expected records are exactly those on the source.
			c.err = tr.produceMore(context.WithoutCancel(ctx))
			_ = ctxtime.Sleep(ctx, 20*time.Millisecond) // the loop checks ctx
		}
	}()
	return c
}

// stopLoad ends the load.
func (c *copying) stopLoad() error {
	c.cancel()
	<-c.done
	return c.err
}

// until waits for a condition. An error does not end the wait, because the servers may be recovering.
func until(ctx context.Context, what string, ask func() (bool, error)) error {
	return harness.Waiter{Patience: time.Minute}.Poll(ctx, func() error {
		if ok, err := ask(); !ok {
			return errors.Join(errors.New(what), err)
		}
		return nil
	})
}

// copied waits until n records of every partition under load have been copied.
func (c *copying) copied(ctx context.Context, n int64) error {
	return c.waitForRecords(ctx, n, c.targetEnds)
}

// waitForRecords waits until every partition under load has n more records than at the given end offsets.
func (c *copying) waitForRecords(ctx context.Context, n int64, than map[offsetmap.TopicPartition]int64) error {
	return until(ctx, fmt.Sprintf("%d more records of each partition copied", n), func() (bool, error) {
		ends, err := c.Ends(ctx, c.name)
		for p := range int32(3) {
			if err == nil && ends[c.at(p)] < than[c.at(p)]+n {
				return false, nil
			}
		}
		return err == nil, err
	})
}

// committed waits until the worker has committed an offset of every partition under load
// since the start.
func (c *copying) committed(ctx context.Context) error {
	plan, err := c.plan()
	if err != nil {
		return err
	}
	return until(ctx, "an offset of every partition committed", func() (bool, error) {
		now := c.watch.stored()
		for _, row := range plan.Body.Rows {
			if row.Partition < 3 && now[row.TopicPartition] == row.Write.Result() {
				return false, nil
			}
		}
		return true, nil
	})
}

// settledEnds returns the target's end offsets once they no longer change.
func (c *copying) settledEnds(ctx context.Context) (ends map[offsetmap.TopicPartition]int64, err error) {
	err = until(ctx, "the target's end offsets settle", func() (bool, error) {
		last := ends
		time.Sleep(300 * time.Millisecond)
		ends, err = c.Ends(ctx, c.name)
		return err == nil && maps.Equal(last, ends), err
	})
	return ends, err
}

// endsOfFullCopy returns the end offsets that the target would have with every record that the source has now.
func (c *copying) endsOfFullCopy(ctx context.Context) (map[offsetmap.TopicPartition]int64, error) {
	listed, err := c.Env.Source().ListEndOffsets(ctx, c.name)
	ends := map[offsetmap.TopicPartition]int64{}
	for tp, from := range c.cutoverOffsets {
		ends[tp] = c.targetEnds[tp] + listed[tp.Topic][tp.Partition].Offset - from
	}
	return ends, errors.Join(err, listed.Error())
}

// uncommitted counts the records that are on the target but not committed by Connect. A restarted worker
// duplicates those records. No record may be in flight.
func (c *copying) uncommitted(ctx context.Context) (int, error) {
	stored := c.watch.stored()
	ends, err := c.settledEnds(ctx)
	return c.countUncommitted(stored, ends), err
}

// countUncommitted counts the records between the Connect offsets and the target's end offsets.
func (c *copying) countUncommitted(stored map[offsetmap.TopicPartition]offsetmap.SourceOffset, ends map[offsetmap.TopicPartition]int64) int {
	n := int64(0)
	for tp, from := range c.cutoverOffsets {
		next := from
		if m, ok := stored[tp].Value(); ok {
			next = m + 1
		}
		n += max(0, ends[tp]-c.targetEnds[tp]-(next-from))
	}
	return int(n)
}

func watchStatus(duplicates int) int {
	if duplicates > 0 {
		return migration.ExitProof
	}
	return 0
}

// finish stops the load, counts the records, and runs the program's proof.
func (c *copying) finish(ctx context.Context, out *Outcome) error {
	if err := c.stopLoad(); err != nil {
		return fmt.Errorf("the source: %w", err)
	}
	lost, duplicates, err := c.count(ctx)
	if err != nil {
		return err
	}
	out.Lost, out.Duplicates = lost, duplicates
	proof, err := c.run(ctx, "watch")
	if err != nil {
		return err
	}
	// The migration allows no duplicate, so the proof must fail exactly if there is one.
	if want := watchStatus(duplicates); proof.Status != want {
		return fmt.Errorf("watch: exit %d, want %d, because there are %d duplicates:\n%s", proof.Status, want, duplicates, proof.stderr)
	}
	out.Result = finished
	return c.countRewinds(out)
}

package compare_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
)

// begin writes records in a transaction, and returns the function that commits it.
func (c *cluster) begin(log []kgo.Record) (commit func()) {
	c.t.Helper()
	client, err := kgo.NewClient(append(slices.Clone(c.options), kgo.TransactionalID("copier"), kgo.DefaultProduceTopic("orders"))...)
	check(c.t, err)
	c.t.Cleanup(client.Close)
	check(c.t, client.BeginTransaction())
	for _, r := range log {
		check(c.t, client.ProduceSync(c.t.Context(), &r).FirstErr())
	}
	return func() { check(c.t, client.EndTransaction(c.t.Context(), kgo.TryCommit)) }
}

// equalAt gives the records at some positions the same contents, apart from the timestamp.
func equalAt(log []kgo.Record, value string, positions ...int) []kgo.Record {
	return changed(log, func(i int, r *kgo.Record) {
		if slices.Contains(positions, i) {
			r.Key, r.Value, r.Headers = nil, []byte(value), nil
		}
	})
}

func TestATargetThatBeginsWithATransactionMarkerHasLostNothing(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 40)), start(t, 1)
		target.begin(orders(0, 10))()
		target.write(orders(10, 40)).expire(10)
		o := options(source, target)
		o.Wait = time.Minute
		for _, o.Ignore = range []compare.Ignore{0, compare.IgnoreTimestamp} {
			if r := run(t, o, compare.NotProven); r.Unprovable != 10 {
				t.Errorf("%+v, want 10 unprovable", r.Counts)
			}
		}
	})
}

func TestATargetThatBeginsWithALateEventHasLostNothing(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := orders(0, 200)
		log[150].Timestamp = at(-1000)
		target := start(t, 1).write(log)
		target.expire(150)
		o := options(start(t, 1).write(log), target)
		o.Wait = time.Minute
		if r := run(t, o, compare.NotProven); r.Unprovable != 150 {
			t.Errorf("%+v, want 150 unprovable", r.Counts)
		}
	})
}

func TestALossAtSinceIsNotBlamedOnRetention(t *testing.T) {
	bubble(t, func(t *testing.T) {
		target := start(t, 1).write(orders(0, 50), orders(150, 200))
		target.expire(20)
		o := options(start(t, 1).write(orders(0, 200)), target)
		o.Since, o.Wait = at(50), time.Minute
		if r := run(t, o, compare.Failed); r.Missing != 100 {
			t.Errorf("%+v, want 100 missing", r.Counts)
		}
	})
}

func TestCopiesOfEarlierEqualRecordsShowNoLoss(t *testing.T) {
	t.Parallel()
	log := equalAt(equalAt(orders(0, 100), "ping", 0, 50), "pong", 5, 55)
	inBubble(t, "they have expired on the source", func(t *testing.T) {
		source := start(t, 1).write(log)
		source.expire(50)
		o := options(source, start(t, 1).write(log))
		o.Ignore = compare.IgnoreTimestamp
		run(t, o, compare.Proven)
	})
	inBubble(t, "the copy has not reached since", func(t *testing.T) {
		target := start(t, 1).write(log[:30])
		o := options(start(t, 1).write(log), target)
		o.Ignore, o.Since, o.Checkpoint = compare.IgnoreTimestamp, at(51), filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.NotProven)
		target.write(log[30:])
		run(t, o, compare.Proven)
	})
}

func TestAnEmptyPartitionIsAlignedByItsFirstRecords(t *testing.T) {
	t.Parallel()
	inBubble(t, "the copier was ahead of an open transaction", func(t *testing.T) {
		source, target := start(t, 1), start(t, 1).write(orders(0, 5))
		commit := source.begin(orders(0, 5))
		o := options(source, target)
		o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.NotProven)
		commit()
		source.write(orders(5, 10))
		target.write(orders(5, 10))
		run(t, o, compare.Proven)
	})
	inBubble(t, "the copier was behind with equal records", func(t *testing.T) {
		pings := equalAt(orders(0, 4), "ping", 0, 1, 2, 3)
		source, target := start(t, 1).write(pings[:2]), start(t, 1)
		o := options(source, target)
		o.Ignore, o.Since, o.Checkpoint = compare.IgnoreTimestamp, at(2), filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.Empty)
		source.write(pings[2:])
		target.write(pings[:2])
		run(t, o, compare.NotProven)
	})
	inBubble(t, "its first records have expired", func(t *testing.T) {
		source, target := start(t, 1), start(t, 1)
		o := options(source, target)
		o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
		run(t, o, compare.Empty)
		source.write(orders(0, 10)).expire(5)
		target.write(orders(5, 10))
		run(t, o, compare.NotProven)
	})
}

// A dial timeout is also a context.DeadlineExceeded.
func TestOnlyTheCallersDeadlineEndsFollowWithoutAnError(t *testing.T) {
	bubble(t, func(t *testing.T) {
		o := options(start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10)))
		timeout := fmt.Errorf("dial: %w", context.DeadlineExceeded)
		if _, err := compare.Follow(t.Context(), o, time.Second, func(*compare.Report) error { return timeout }); !errors.Is(err, timeout) {
			t.Errorf("the error is %v, want %v", err, timeout)
		}
	})
}

func TestALateCopyOfAnEarlierRecordProvesNothing(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := equalAt(orders(0, 20), "ping", 8, 15)
		stamped := func(l []kgo.Record) []kgo.Record {
			return changed(l, func(_ int, r *kgo.Record) { r.Timestamp = at(1000) })
		}
		source := start(t, 1).write(log)
		o := options(source, start(t, 1).write(stamped(log[:15]), stamped(log[16:])))
		o.Ignore, o.Since = compare.IgnoreTimestamp|compare.IgnorePartition, at(10)
		if r, err := compare.Run(t.Context(), o); r == nil || r.Outcome == compare.Proven {
			t.Errorf("the report %+v and the error %v, although a record is lost", r, err)
		}
		o.Target = start(t, 1).write(stamped(log)).options
		run(t, o, compare.Proven)
	})
}

func TestTheTargetsClockDoesNotHideACopy(t *testing.T) {
	bubble(t, func(t *testing.T) {
		slow := changed(orders(0, 20), func(i int, r *kgo.Record) { r.Timestamp = at(i - 3) })
		o := options(start(t, 1).write(orders(0, 20)), start(t, 1).write(slow))
		o.Ignore, o.Since = compare.IgnoreTimestamp|compare.IgnorePartition, at(10)
		run(t, o, compare.Proven)
	})
}

func TestALateEventAtTheTargetsStartShowsNoLossWithoutOrder(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := orders(0, 200)
		log[150].Timestamp = at(-1000)
		target := start(t, 1).write(log)
		target.expire(150)
		o := options(start(t, 1).write(log), target)
		o.Ignore, o.Since = compare.IgnorePartition, at(100)
		run(t, o, compare.NotProven)
	})
}

func TestACopyThatHasNotReachedSinceShowsNoLossWithoutOrder(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 1).write(orders(0, 20), orders(5, 10)) // the producer sent old records again
		o := options(source, start(t, 1).write(orders(0, 10)))
		o.Ignore, o.Since = compare.IgnorePartition, at(15)
		run(t, o, compare.NotProven)
	})
}

package compare_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/compare"
)

func wantLimits(t *testing.T, r *compare.Report, want ...compare.Limit) {
	t.Helper()
	if diff := cmp.Diff(want, r.Partitions[0].Limits); diff != "" {
		t.Errorf("limits (-want +got):\n%s", diff)
	}
}

// beginTransaction writes records in a transaction, and returns the function that commits it.
func (c *cluster) beginTransaction(id string, records []kgo.Record) (commit func()) {
	c.t.Helper()
	client, err := kgo.NewClient(append(slices.Clone(c.options), kgo.TransactionalID(id), kgo.TransactionTimeout(10*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	check(c.t, err)
	c.t.Cleanup(client.Close)
	check(c.t, client.BeginTransaction())
	(&cluster{t: c.t, client: client}).write(records)
	return func() {
		if err := client.EndTransaction(c.t.Context(), kgo.TryCommit); err != nil {
			c.t.Error(err)
		}
	}
}

// whenAwaited calls fn, in its own goroutine, when a comparison reads the last stable offsets a third
// time. The survey reads them twice if a transaction is open. The returned function waits for fn.
func (c *cluster) whenAwaited(fn func()) (wait func()) {
	var done sync.WaitGroup
	readings := 0
	c.broker.ControlKey(int16(kmsg.ListOffsets), func(req kmsg.Request) (kmsg.Response, error, bool) {
		if req.(*kmsg.ListOffsetsRequest).IsolationLevel == 1 {
			if readings++; readings == 3 {
				done.Go(fn)
			}
		}
		return nil, nil, false
	})
	return done.Wait
}

var everyMethod = map[compare.Method]struct {
	settings []string
	ignore   compare.Ignore
}{
	compare.InOrder:      {},
	compare.LatestValue:  {settings: []string{"cleanup.policy=compact"}},
	compare.AnyPartition: {ignore: compare.IgnorePartition},
}

func TestOffsetsThatAnOpenTransactionHidesAreNotProven(t *testing.T) {
	t.Parallel()
	for method, tt := range everyMethod {
		inBubble(t, string(method), func(t *testing.T) {
			source, target := start(t, 1, tt.settings...).write(orders(0, 1)), start(t, 1, tt.settings...).write(orders(0, 1))
			source.beginTransaction("open", orders(1, 2))
			source.write(orders(2, 1000))
			o := options(source, target)
			o.Ignore, o.Wait = tt.ignore, 100*time.Millisecond
			r := run(t, o, compare.NotProven)
			p := r.Partitions[0]
			if p.Method != method || !slices.Contains(p.Limits, compare.Limit{Kind: compare.LimitHidden, Count: 999}) {
				t.Errorf("got %+v, want 999 hidden offsets with the method %s", p, method)
			}
			if p.Copied == 1 && !errors.Is(r.Err(), compare.ErrOpenTransaction) && !strings.Contains(p.Reason, "has been read only") {
				t.Errorf("got the error %v, want one about the transaction", r.Err())
			}
		})
	}
}

// The producer begins each transaction before it ends the previous one.
func TestOffsetsAreComparedOnceTheirTransactionEnds(t *testing.T) {
	t.Parallel()
	for method, tt := range everyMethod {
		inBubble(t, string(method), func(t *testing.T) {
			source, target := start(t, 1, tt.settings...).write(orders(0, 1)), start(t, 1, tt.settings...).write(orders(0, 5))
			commit := source.beginTransaction("first", orders(1, 3))
			source.write(orders(3, 5))
			defer source.whenAwaited(func() {
				source.beginTransaction("second", orders(5, 6))
				commit()
			})()
			o := options(source, target)
			o.Ignore = tt.ignore
			if p := run(t, o, compare.Proven).Partitions[0]; p.Copied != 5 || slices.ContainsFunc(p.Limits, func(l compare.Limit) bool { return l.Kind == compare.LimitHidden }) {
				t.Errorf("got %+v, want 5 copied records and no hidden offset", p)
			}
		})
	}
}

func TestFollowWaitsForATransactionLongerThanItsInterval(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 1)), start(t, 1).write(orders(0, 3))
		commit := source.beginTransaction("first", orders(1, 3))
		const every = 20 * time.Millisecond
		defer source.whenAwaited(func() {
			time.Sleep(5 * every)
			commit()
		})()
		o, enough := options(source, target), errors.New("enough")
		o.Wait = time.Minute
		r, err := compare.Follow(t.Context(), o, every, func(*compare.Report) error { return enough })
		if !errors.Is(err, enough) || r.Partitions[0].To != 3 {
			t.Fatalf("got %+v and %v, want a round up to offset 3", r, err)
		}
		wantLimits(t, r)
	})
}

func TestAnInterruptDuringTheWaitForATransactionIsNotProven(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 1).write(orders(0, 1))
		source.beginTransaction("open", orders(1, 3))
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		defer source.whenAwaited(cancel)()
		o := options(source, start(t, 1).write(orders(0, 1)))
		o.Wait = time.Minute
		r, err := compare.Run(ctx, o)
		if r == nil || !errors.Is(err, compare.ErrNotProven) {
			t.Fatalf("got %+v and %v, want a report that is not proven", r, err)
		}
		wantLimits(t, r, compare.Limit{Kind: compare.LimitHidden, Count: 2})
	})
}

func TestExtraRecordsAreAnotherWritersOnlyIfTheyCannotBeCopies(t *testing.T) {
	t.Parallel()
	const deleted = "10 earlier offsets are deleted on the source, and were not compared"
	strangers := changed(orders(500, 503), func(_ int, r *kgo.Record) { r.Key = nil })
	for name, tt := range map[string]struct {
		target  []kgo.Record
		expired int64
		ignore  compare.Ignore
		want    string
	}{
		"a plain copy":                 {target: orders(0, 20)},
		"a copy of expired records":    {target: orders(0, 20), expired: 10, want: deleted},
		"another writer":               {target: slices.Concat(orders(0, 20), strangers), want: "another producer wrote 3 target records"},
		"another writer, or a replay":  {target: slices.Concat(orders(0, 20), strangers), expired: 10, want: deleted + "; 3 target records are another producer's, or copies of deleted records"},
		"another writer, in any order": {target: slices.Concat(strangers, orders(0, 20)), ignore: compare.IgnorePartition, want: "compared in any partition and order; another producer wrote 3 target records"},
	} {
		inBubble(t, name, func(t *testing.T) {
			source := start(t, 1).write(orders(0, 20))
			source.expire(tt.expired)
			o := options(source, start(t, 1).write(tt.target))
			o.Ignore = tt.ignore
			if got := strings.Join(run(t, o, compare.Proven).Limits(), "; "); got != tt.want {
				t.Errorf("got the limits %q, want %q", got, tt.want)
			}
		})
	}
}

// withoutTopicIDs returns options whose clients speak only the protocol of Kafka 2.4.
func withoutTopicIDs(source, target *cluster) compare.Options {
	o, old := options(source, target), kgo.MaxVersions(kversion.V2_4_0())
	o.Source, o.Target = append(slices.Clone(o.Source), old), append(slices.Clone(o.Target), old)
	return o
}

// refill deletes the topic, and creates it again with other records.
func (c *cluster) refill(parts ...[]kgo.Record) {
	c.t.Helper()
	_, err := c.admin.DeleteTopic(c.t.Context(), "orders")
	check(c.t, err)
	_, err = c.admin.CreateTopic(c.t.Context(), 1, 1, nil, "orders")
	check(c.t, err)
	client, err := kgo.NewClient(append(slices.Clone(c.options), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	check(c.t, err)
	defer client.Close()
	(&cluster{t: c.t, client: client}).write(parts...)
}

func TestARecreatedTopicIsNoticedWithoutTopicIDs(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change func(source, target *cluster)
		// needsTimestamp says that a checkpoint without a timestamp cannot show the change.
		needsTimestamp bool
	}{
		"the source": {change: func(source, target *cluster) {
			source.refill(orders(1000, 1200))
			target.write(orders(1100, 1200))
		}},
		"the source, with a trimmed target": {change: func(source, target *cluster) {
			source.refill(orders(1000, 1200))
			target.write(orders(1100, 1200)).expire(50)
		}},
		"the target": {change: func(source, target *cluster) {
			source.write(orders(100, 200))
			target.refill(orders(1000, 1100), orders(100, 200))
		}},
		"the target, with the last copy in another place": {change: func(source, target *cluster) {
			source.write(orders(100, 200))
			target.refill(orders(10, 100), orders(80, 90), orders(100, 200))
		}},
		"both": {needsTimestamp: true, change: func(source, target *cluster) {
			source.refill(orders(1000, 1200))
			target.refill(orders(2000, 2099), orders(1099, 1200))
		}},
	} {
		for _, keepTimestamp := range slices.Compact([]bool{true, tt.needsTimestamp}) {
			inBubble(t, fmt.Sprint(name, ", timestamp ", keepTimestamp), func(t *testing.T) {
				source, target := start(t, 1).write(orders(0, 100)), start(t, 1).write(orders(0, 100))
				o := withoutTopicIDs(source, target)
				o.Checkpoint = filepath.Join(t.TempDir(), "progress.json")
				run(t, o, compare.Proven)
				if !keepTimestamp {
					saved, err := os.ReadFile(o.Checkpoint)
					check(t, err)
					check(t, os.WriteFile(o.Checkpoint, regexp.MustCompile(`"timestamp": *\d+,`).ReplaceAll(saved, nil), 0o600))
				}
				tt.change(source, target)
				for range 2 { // the checkpoint does not move on
					if r, err := compare.Run(t.Context(), o); r != nil || !errors.Is(err, compare.ErrInvalid) || !strings.Contains(err.Error(), "was recreated") {
						t.Fatalf("got %+v and %v, want only an error about a recreated topic", r, err)
					}
				}
			})
		}
	}
}

func TestFollowNoticesARecreatedTopicWithoutTopicIDs(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 100)), start(t, 1).write(orders(0, 100))
		proven := 0
		r, err := compare.Follow(t.Context(), withoutTopicIDs(source, target), 100*time.Millisecond, func(r *compare.Report) error {
			if r.Outcome != compare.Proven {
				return nil
			}
			wantLimits(t, r) // an earlier round is not an earlier run
			if proven++; proven == 2 {
				source.refill(orders(1000, 1200))
				target.write(orders(1100, 1200))
			} else if proven > 2 {
				return errors.New("a recreated topic is proven")
			}
			return nil
		})
		if !errors.Is(err, compare.ErrInvalid) || r == nil || r.Outcome != compare.NotProven {
			t.Errorf("got %+v and %v, want an end that is not proven", r, err)
		}
	})
}

func TestAResumedRunSaysWhatItTakesOnTrust(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 100)), start(t, 1).write(orders(0, 100))
		o := withoutTopicIDs(source, target)
		o.Checkpoint, o.Ignore = filepath.Join(t.TempDir(), "progress.json"), compare.IgnoreTimestamp
		ignored := compare.Limit{Kind: compare.LimitIgnored, Detail: "timestamp"}
		wantLimits(t, run(t, o, compare.Proven), ignored)
		source.write(orders(100, 110))
		target.write(orders(100, 110))
		wantLimits(t, run(t, o, compare.Proven), ignored, compare.Limit{Kind: compare.LimitResumed, Count: 100})
		target.expire(110)
		wantLimits(t, run(t, o, compare.Proven), ignored, compare.Limit{Kind: compare.LimitResumed, Count: 110}, compare.Limit{Kind: compare.LimitUnchecked})
		source.expire(110)
		wantLimits(t, run(t, o, compare.Proven), ignored, compare.Limit{Kind: compare.LimitResumed, Count: 110})
	})
}

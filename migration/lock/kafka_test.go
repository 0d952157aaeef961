package lock_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/migration/lock"
)

func newCluster(t *testing.T, opts ...kfake.Opt) *kfake.Cluster {
	t.Helper()
	c, err := fakekafka.NewCluster(append(opts, kfake.NumBrokers(2))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func kafkaLock(t *testing.T, on *kfake.Cluster, connector string) *lock.Kafka {
	t.Helper()
	l, err := lock.NewKafka(connector, kgo.SeedBrokers(on.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestKafkaLockHasOneHolderAndIsNeverTakenSilently(t *testing.T) {
	on := newCluster(t)
	ctx := t.Context()
	l := kafkaLock(t, on, "mm2")
	if was, err := l.Break(ctx); was || err != nil {
		t.Fatalf("nobody ever held it: %v, %v", was, err)
	}
	held, err := l.Acquire(ctx, owner("li"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = kafkaLock(t, on, "mm2").Acquire(ctx, owner("mo"))
	if !errors.Is(err, lock.ErrLocked) || !strings.Contains(err.Error(), "transactional id flinkmm2-lock-mm2 on the target is held by another process (epoch 0 of producer id ") {
		t.Errorf("%v", err)
	}
	if err := held.Check(ctx); err != nil {
		t.Errorf("the attempt of another has taken it: %v", err)
	}
	other, err := kafkaLock(t, on, "mm3").Acquire(ctx, owner("mo"))
	if err != nil {
		t.Fatalf("the lock of another connector: %v", err)
	}
	if err := errors.Join(other.Release(), held.Release()); err != nil {
		t.Fatal(err)
	}

	// A killed holder leaves the lock held.
	killed, err := l.Acquire(ctx, owner("mo"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.Acquire(ctx, owner("li")); !errors.Is(err, lock.ErrLocked) {
		t.Errorf("%v", err)
	}
	if was, err := l.Break(ctx); !was || err != nil {
		t.Fatalf("%v, %v", was, err)
	}
	if err := killed.Check(ctx); !errors.Is(err, lock.ErrLost) {
		t.Errorf("it was broken and goes on: %v", err)
	}
	next, err := l.Acquire(ctx, owner("li"))
	if err != nil {
		t.Fatal(err)
	}
	if err := killed.Release(); err != nil {
		t.Error(err)
	}
	if err := next.Check(ctx); err != nil {
		t.Errorf("one who has lost it gave it away: %v", err)
	}
	if err := next.Release(); err != nil {
		t.Error(err)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(on.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	transactions, err := kadm.NewClient(client).DescribeTransactions(ctx, lock.KafkaID("mm2"))
	if err != nil {
		t.Fatal(err)
	}
	transactions.Each(func(tx kadm.DescribedTransaction) {
		if tx.State != "Empty" || len(tx.Topics) > 0 {
			t.Errorf("a transaction was begun: %+v", tx)
		}
	})
}

func TestKafkaLockOfManyAtOnceIsHeldByOneAtMost(t *testing.T) {
	on := newCluster(t)
	l := kafkaLock(t, on, "mm2")
	for range 3 {
		var all sync.WaitGroup
		var mu sync.Mutex
		var got []lock.Handle
		for range 8 {
			all.Go(func() {
				held, err := l.Acquire(t.Context(), owner("li"))
				if err != nil && !errors.Is(err, lock.ErrLocked) {
					t.Error(err)
				}
				if err == nil {
					mu.Lock()
					got = append(got, held)
					mu.Unlock()
				}
			})
		}
		all.Wait()
		holds := 0
		for _, held := range got {
			switch err := held.Check(t.Context()); {
			case err == nil:
				holds++
			case !errors.Is(err, lock.ErrLost):
				t.Error(err)
			}
		}
		if holds > 1 {
			t.Errorf("%d hold it", holds)
		}
		for _, held := range got {
			if err := held.Release(); err != nil {
				t.Error(err)
			}
		}
		after, err := l.Acquire(t.Context(), owner("mo"))
		if err != nil {
			t.Fatalf("it stays held by nobody: %v", err)
		}
		if err := after.Release(); err != nil {
			t.Error(err)
		}
	}
}

func TestKafkaLockIsFreedAfterManyCompetingRequests(t *testing.T) {
	on := newCluster(t)
	// Before each of the first ten requests, a competitor takes the odd epoch.
	var epoch atomic.Int32
	on.ControlKey(int16(kmsg.InitProducerID), func(req kmsg.Request) (kmsg.Response, error, bool) {
		on.KeepControl()
		if epoch.Load() < 20 {
			epoch.Add(1)
		}
		resp := kmsg.NewPtrInitProducerIDResponse()
		resp.Version, resp.ProducerID, resp.ProducerEpoch = req.GetVersion(), 1, int16(epoch.Add(1))
		return resp, nil, true
	})
	if _, err := kafkaLock(t, on, "mm2").Acquire(t.Context(), owner("li")); !errors.Is(err, lock.ErrLocked) {
		t.Errorf("Acquire: got %v, want ErrLocked", err)
	}
	if got := epoch.Load(); got != 21 {
		t.Errorf("the lock is left at epoch %d, want the odd epoch 21", got)
	}
}

func TestKafkaLockWithoutBrokersIsAnErrorAndNotLocked(t *testing.T) {
	refuse := func(context.Context, string, string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	l, err := lock.NewKafka("mm2", kgo.Dialer(refuse), kgo.RetryTimeout(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	if _, err := l.Acquire(ctx, owner("li")); err == nil || errors.Is(err, lock.ErrLocked) || !strings.Contains(err.Error(), "flinkmm2-lock-mm2") {
		t.Errorf("%v", err)
	}
	if _, err := lock.NewKafka(""); err == nil {
		t.Error("a lock of no connector")
	}
}

func TestKafkaLockNamesTheBrokerVersionThatItNeeds(t *testing.T) {
	old := newCluster(t, kfake.MaxVersions(kversion.V2_8_0()))
	_, err := kafkaLock(t, old, "mm2").Acquire(t.Context(), owner("li"))
	if want := "Kafka 3.0 or later"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

package statetopic

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

// withCluster runs a test on a virtual clock. Each call of open returns the store of another process.
func withCluster(t *testing.T, test func(t *testing.T, cluster *kfake.Cluster, open func() *Store)) {
	synctest.Test(t, func(t *testing.T) {
		var network kfake.VirtualNetwork
		cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ListenFn(network.Listen))
		check(t, err)
		defer cluster.Close()
		test(t, cluster, func() *Store {
			s, err := Open(Default, kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.Dialer(network.DialContext))
			check(t, err)
			t.Cleanup(s.Close)
			return s
		})
	})
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAnotherProcessReadsTheLastRecord(t *testing.T) {
	withCluster(t, func(t *testing.T, _ *kfake.Cluster, open func() *Store) {
		writer, reader := open(), open()
		check(t, reader.Refresh(t.Context())) // the topic does not exist yet
		for _, phase := range []Phase{Running, Stopped} {
			check(t, writer.SaveRecord(t.Context(), Record{Key: "a/b/orders", Connector: "a/b", Phase: phase}))
		}
		check(t, reader.Refresh(t.Context()))
		records, err := reader.Records("a/b")
		if err != nil || len(records) != 1 || records[0].Phase != Stopped {
			t.Errorf("got %+v and %v, want the stopped connector", records, err)
		}
	})
}

func TestOneProcessHoldsTheLeaseAtATime(t *testing.T) {
	withCluster(t, func(t *testing.T, _ *kfake.Cluster, open func() *Store) {
		var holders, turns atomic.Int32
		var processes sync.WaitGroup
		for range 4 {
			s := open()
			processes.Go(func() {
				held, release, err := s.Lease(t.Context(), "a process", "orders", func(string) {})
				if err != nil {
					t.Error(err)
					return
				}
				defer release()
				if holders.Add(1) > 1 {
					t.Error("two processes hold the lease")
				}
				time.Sleep(2 * claimLifetime)
				holders.Add(-1)
				if held.Err() == nil {
					turns.Add(1)
				}
			})
		}
		processes.Wait()
		if turns.Load() != 4 {
			t.Errorf("%d of 4 processes kept the lease to their end", turns.Load())
		}
	})
}

func TestTheClaimOfAKilledProcessExpires(t *testing.T) {
	withCluster(t, func(t *testing.T, _ *kfake.Cluster, open func() *Store) {
		check(t, open().writeClaim(t.Context(), claim{Holder: "killed", key: leasePrefix + "killed"}))
		began, waitedFor := time.Now(), ""
		_, release, err := open().Lease(t.Context(), "next", "orders", func(holder string) { waitedFor = holder })
		check(t, err)
		release()
		if waited := time.Since(began); waitedFor != "killed" || waited < claimLifetime || waited > 2*claimLifetime {
			t.Errorf("waited %s for %q", waited, waitedFor)
		}
	})
}

func TestAHolderGivesUpBeforeItsClaimExpires(t *testing.T) {
	withCluster(t, func(t *testing.T, cluster *kfake.Cluster, open func() *Store) {
		held, release, err := open().Lease(t.Context(), "cut off", "orders", func(string) {})
		check(t, err)
		defer release()
		began := time.Now()
		cluster.Close()
		<-held.Done()
		if cause, took := context.Cause(held), time.Since(began); !errors.Is(cause, ErrLeaseLost) || took >= claimLifetime {
			t.Errorf("got %v after %s", cause, took)
		}
	})
}

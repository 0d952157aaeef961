package statetopic

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
)

// withCluster runs a test on a virtual clock. Each call of open returns the store of another process.
func withCluster(t *testing.T, test func(t *testing.T, cluster *kfake.Cluster, open func() *Store), options ...kgo.Opt) {
	synctest.Test(t, func(t *testing.T) {
		var network kfake.VirtualNetwork
		cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ListenFn(network.Listen))
		check(t, err)
		defer cluster.Close()
		test(t, cluster, func() *Store {
			s, err := Open(Default, append(options, kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.Dialer(network.DialContext))...)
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

// progressOf returns a progress in which each topic has so many partitions.
func progressOf(topics, partitions int) Progress {
	p := Progress{Imported: "a cutover"}.Clone()
	for i := range topics {
		t := TopicProgress{Epoch: "first", ComparedAt: time.Now().UTC(), Partitions: map[int32]PartitionProgress{}}
		for n := range int32(partitions) {
			t.Partitions[n] = Opened(ledger.Open(0, Position{Source: int64(n), Target: int64(i)}.In(LeaderEpochs{})))
		}
		p.Topics[fmt.Sprint("topic-", i)] = t
	}
	return p
}

// withGap returns a progress in which the target lacks the record at the position.
func withGap(at PartitionProgress) PartitionProgress {
	gap := ledger.Between(at.Source, at.Source+1)
	return at.With(at.Ledger.Compared(ledger.Comparison{Start: at.Ledger.Position(), Missing: []ledger.Range{gap}}))
}

func readProgress(t *testing.T, s *Store) Progress {
	t.Helper()
	check(t, s.Read(t.Context()))
	p, err := s.Progress(Record{Key: "a/b/orders"})
	check(t, err)
	return p
}

func TestOnlyTheChangedPartsOfAProgressAreWritten(t *testing.T) {
	withCluster(t, func(t *testing.T, cluster *kfake.Cluster, open func() *Store) {
		s, end := open(), int64(0)
		save := func(p Progress, records int64) {
			t.Helper()
			check(t, s.SaveProgress(t.Context(), "a/b/orders", p))
			before := end
			if end = cluster.PartitionInfo(Default, 0).HighWatermark; end-before != records {
				t.Errorf("wrote %d records, want %d", end-before, records)
			}
			if diff := cmp.Diff(p, readProgress(t, open())); diff != "" {
				t.Errorf("(-saved +read):\n%s", diff)
			}
			time.Sleep(time.Minute)
		}
		save(progressOf(3, 4), 12+3+2)
		p := progressOf(3, 4)
		save(p, 1)
		save(p, 0)
		later := progressOf(3, 4)
		later.Topics["topic-0"] = p.Topics["topic-0"]
		later.Topics["topic-0"].Partitions[1] = withGap(later.Topics["topic-0"].Partitions[1])
		delete(later.Topics["topic-2"].Partitions, 3)
		save(later, 4)
	})
}

func TestALostPartitionHasNoLedger(t *testing.T) {
	withCluster(t, func(t *testing.T, cluster *kfake.Cluster, open func() *Store) {
		check(t, open().SaveProgress(t.Context(), "a/b/orders", progressOf(1, 2)))
		check(t, cluster.DeleteRecords(Default, 0, 1))
		if got := readProgress(t, open()).Topics["topic-0"]; got.Partitions[0].Ledger.IsOpen() || !got.Partitions[1].Ledger.IsOpen() {
			t.Errorf("got %+v, want only the ledger of partition 1", got)
		}
	})
}

func TestAnEarlierReleaseErasesNoFault(t *testing.T) {
	withCluster(t, func(t *testing.T, _ *kfake.Cluster, open func() *Store) {
		s, p := open(), progressOf(1, 2)
		p.Topics["topic-0"].Partitions[1] = withGap(p.Topics["topic-0"].Partitions[1])
		check(t, s.SaveProgress(t.Context(), "a/b/orders", p))
		const passed = `{"from":{"source":5,"target":4},"source":9,"target":8,"verified":9}`
		check(t, s.write(t.Context(), "progress/a/b/orders", []byte(`{"topics":{"topic-0":{"epoch":"first","partitions":{"1":`+passed+`}}}}`)))
		check(t, s.write(t.Context(), "partition/a/b/orders/topic-0/1", []byte(passed)))
		if got := readProgress(t, open()).Topics["topic-0"].Partitions[1]; got.Fault() == nil || got.Fault().First != 1 {
			t.Errorf("got %+v, want the gap at offset 1", got)
		}
	})
}

func TestARecreatedTopicIsNoticedWithoutTopicIDs(t *testing.T) {
	withCluster(t, func(t *testing.T, cluster *kfake.Cluster, open func() *Store) {
		watcher := open()
		check(t, watcher.SaveRecord(t.Context(), Record{Key: "a/orders", Connector: "a", Phase: Running}))
		check(t, cluster.DeleteTopic(Default))
		time.Sleep(time.Second)
		check(t, open().SaveRecord(t.Context(), Record{Key: "a/orders", Connector: "a", Phase: Rollback}))
		check(t, watcher.Read(t.Context()))
		if all := watcher.AllRecords(); len(all) != 1 || all[0].Phase != Rollback {
			t.Errorf("got %+v, want the rollback", all)
		}
	}, kgo.MaxVersions(kversion.V2_4_0()))
}

func TestAReadingDoesNotFailTheWriteThatCreatesTheTopicAgain(t *testing.T) {
	withCluster(t, func(t *testing.T, cluster *kfake.Cluster, open func() *Store) {
		watcher := open()
		check(t, watcher.SaveRecord(t.Context(), Record{Key: "a/orders", Connector: "a", Phase: Running}))
		check(t, cluster.DeleteTopic(Default))
		time.Sleep(time.Minute) // the client caches the list of topics
		check(t, watcher.Read(t.Context()))

		var readErr error
		var reading sync.WaitGroup
		reading.Go(func() {
			time.Sleep(5 * time.Millisecond) // the write lingers for longer
			readErr = watcher.Read(t.Context())
		})
		restored, err := watcher.Restore(t.Context())
		reading.Wait()
		if restored != 1 || err != nil || readErr != nil {
			t.Errorf("got %d restored values, %v, and %v from the reading, want the record", restored, err, readErr)
		}
	})
}

// refuse lets a cluster refuse each topic that has a setting.
func refuse(cluster *kfake.Cluster, setting string) {
	cluster.ControlKey(int16(kmsg.CreateTopics), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		answer := r.ResponseKind().(*kmsg.CreateTopicsResponse)
		answer.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: Default, ErrorCode: kerr.PolicyViolation.Code, ErrorMessage: new("not in your plan")}}
		configs := r.(*kmsg.CreateTopicsRequest).Topics[0].Configs
		return answer, nil, slices.ContainsFunc(configs, func(c kmsg.CreateTopicsRequestTopicConfig) bool { return c.Name == setting })
	})
}

func TestTheTopicGetsTheSettingsThatTheBrokersAllow(t *testing.T) {
	withCluster(t, func(t *testing.T, cluster *kfake.Cluster, open func() *Store) {
		refuse(cluster, "segment.ms")
		s := open()
		check(t, s.SaveRecord(t.Context(), Record{Key: "a/orders"}))
		topics, _, err := proof.DescribeOrAssume(t.Context(), s.client, Default)
		if got := topics[Default]; err != nil || !got.Compacted || got.KeepsTombstones != time.Hour {
			t.Errorf("got %+v and %v, want the other settings", got, err)
		}
	})
}

func TestARefusalHasTheReasonOfTheBrokers(t *testing.T) {
	withCluster(t, func(t *testing.T, cluster *kfake.Cluster, open func() *Store) {
		refuse(cluster, "cleanup.policy")
		s := open()
		s.CheckCreation(t.Context())
		if text := fmt.Sprint(s.Denied()); !strings.Contains(text, "not in your plan") || strings.Contains(text, "login") {
			t.Errorf("got %s, want the reason, and no word of the ACLs", text)
		}
	})
}

package readers_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/consumers/readers"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A target has the topic orders with three partitions, and a drain of it.
type target struct {
	*testing.T
	readers.Drain
	brokers []string
}

func newTarget(t *testing.T) *target {
	t.Helper()
	c := &target{T: t}
	cluster, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(3, "orders"))
	c.must(err)
	t.Cleanup(cluster.Close)
	c.brokers = cluster.ListenAddrs()
	client := c.client()
	c.Drain = readers.Drain{Admin: kadm.NewClient(client), Client: client, Topics: []string{"orders"}}
	return c
}

func (c *target) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *target) client(opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	c.must(err)
	c.Cleanup(client.Close)
	return client
}

// produce writes a record of each age.
func (c *target) produce(client *kgo.Client, partition int32, ages ...time.Duration) {
	for _, age := range ages {
		c.must(client.ProduceSync(c.Context(), &kgo.Record{Topic: "orders", Partition: partition, Timestamp: time.Now().Add(-age)}).FirstErr())
	}
}

// commit commits without a member, as Flink does.
func (c *target) commit(group string, partition int32, next int64) {
	var offsets kadm.Offsets
	offsets.AddOffset("orders", partition, next, -1)
	c.must(kadm.NewClient(c.Client).CommitAllOffsets(c.Context(), group, offsets))
}

func (c *target) wantPending(want string) {
	c.Helper()
	if lags, err := c.Pending(c.Context()); err != nil || fmt.Sprint(lags) != want {
		c.Fatalf("the lags are %v (%v), want %s", lags, err, want)
	}
}

func TestDrain_EndsAtTheLastCommittedRecord(t *testing.T) {
	t.Parallel()
	c := newTarget(t)
	job := c.client(kgo.TransactionalID("job"))
	c.must(job.BeginTransaction())
	c.produce(job, 0, 0, 0)
	c.must(job.EndTransaction(t.Context(), kgo.TryCommit))
	c.must(job.BeginTransaction())
	c.produce(job, 0, 0, 0, 0, 0, 0)
	c.produce(c.Client, 1, 0)
	ends := map[offsetmap.TopicPartition]int64{{Topic: "orders"}: 8, {Topic: "orders", Partition: 1}: 1}
	if err := c.SetEnds(t.Context(), ends); err == nil || !strings.Contains(err.Error(), "still open at offset 3") {
		t.Fatalf("got %v, want an error about the open transaction", err)
	}
	c.must(job.EndTransaction(t.Context(), kgo.TryAbort))
	c.produce(c.Client, 1, 0) // another producer continues
	c.must(c.SetEnds(t.Context(), ends))

	c.commit("flink", 0, 1)
	c.wantPending("[{flink orders 2}]")
	c.commit("flink", 0, 2)
	c.wantPending("[{flink orders 1}]") // the partition without a commit
	c.commit("flink", 1, 1)
	c.wantPending("[]")
}

func TestDrain_SkipsOnlyAGroupWithoutASignOfLife(t *testing.T) {
	t.Parallel()
	c := newTarget(t)
	c.produce(c.Client, 0, 50*time.Hour, 49*time.Hour, 24*time.Hour+time.Minute, 24*time.Hour)
	c.commit("abandoned", 0, 0)
	c.commit("flink", 0, 2)
	c.commit("slow", 0, 0)
	member := c.client(kgo.ConsumerGroup("member"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	c.must(member.PollFetches(t.Context()).Err())
	c.must(c.SetEnds(t.Context(), nil))
	c.wantPending("[{abandoned orders 4} {flink orders 2} {member orders 4} {slow orders 4}]")
	c.commit("slow", 0, 1) // it is still a day behind
	c.wantPending("[{abandoned orders 4} {flink orders 2} {member orders 4} {slow orders 3}]")
	c.SkipIdle(nil)
	c.wantPending("[{flink orders 2} {member orders 4} {slow orders 3}]")
	c.commit("slow", 0, 5)

	c.produce(c.Client, 0, 0)
	c.must(c.SetEnds(t.Context(), nil))
	c.wantPending("[{flink orders 3} {member orders 5}]") // flink is a day behind now, and stays active

	c.commit("abandoned", 0, 1)
	c.commit("new", 0, 0)
	c.wantPending("[{abandoned orders 4} {flink orders 3} {member orders 5} {new orders 5}]")

	c.Census = c.Census.OnlyInactive()
	lags, err := c.Pending(t.Context())
	if got := fmt.Sprint(c.SkipIdle(lags)); err != nil || got != "[{member orders 5}]" {
		t.Errorf("the lags are %s (%v) after the groups were judged again, want only that of the member", got, err)
	}
}

// denying answers as brokers do for a user without an ACL on any group.
type denying struct{ readers.Admin }

func (denying) FetchManyOffsets(_ context.Context, groups ...string) kadm.FetchOffsetsResponses {
	answers := kadm.FetchOffsetsResponses{}
	for _, name := range groups {
		answers[name] = kadm.FetchOffsetsResponse{Err: &kadm.AuthError{Err: kerr.GroupAuthorizationFailed}}
	}
	return answers
}

func TestCheckVisible_DoesNotTrustAnEmptyList(t *testing.T) {
	t.Parallel()
	c := newTarget(t)
	c.must(readers.CheckVisible(t.Context(), c.Admin))
	if err := readers.CheckVisible(t.Context(), denying{c.Admin}); !errors.Is(err, readers.ErrHidden) {
		t.Errorf("got %v, want ErrHidden", err)
	}
}

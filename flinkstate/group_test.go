package flinkstate_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var _ flinkstate.GroupAdmin = (*kadm.Client)(nil)

// groupBroker is a broker with topic orders, of three partitions, and payments,
// of one.
func groupBroker(t *testing.T) (*kfake.Cluster, *kgo.Client, *kadm.Client) {
	t.Helper()
	c, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(3, "orders"), kfake.SeedTopics(1, "payments"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return c, client, kadm.NewClient(client)
}

func commit(t *testing.T, admin *kadm.Client, group string, offsets map[offsetmap.TopicPartition]int64) {
	t.Helper()
	all := kadm.Offsets{}
	for tp, at := range offsets {
		all.AddOffset(tp.Topic, tp.Partition, at, -1)
	}
	if err := admin.CommitAllOffsets(t.Context(), group, all); err != nil {
		t.Fatal(err)
	}
}

func orders(n int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: "orders", Partition: n}
}

// hiding is an admin client that cannot see one topic, as when it may describe only the group.
type hiding struct {
	*kadm.Client
	topic string
}

func (h hiding) Metadata(ctx context.Context, topics ...string) (kadm.Metadata, error) {
	m, err := h.Client.Metadata(ctx, topics...)
	delete(m.Topics, h.topic)
	return m, err
}

func TestGroupWithPartitionsThatItNeverCommitted(t *testing.T) {
	t.Parallel()
	_, _, admin := groupBroker(t)
	commit(t, admin, "copy", map[offsetmap.TopicPartition]int64{orders(2): 7, orders(0): 0, {Topic: "payments"}: 12})
	all, err := flinkstate.ReadGroup(t.Context(), hiding{admin, "payments"}, "copy")
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for tp, next := range all.Committed() {
		got[tp.String()] = next.String()
	}
	want := map[string]string{"orders-0": "0", "orders-2": "7", "payments-0": "12"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("committed (-want +got):\n%s", diff)
	}
	if !slices.IsSortedFunc(all.Positions, func(a, b offsetmap.Position) int { return a.Compare(b.TopicPartition) }) {
		t.Errorf("not sorted: %v", all.Positions)
	}
	if diff := cmp.Diff([]offsetmap.TopicPartition{orders(1)}, all.Missing); diff != "" {
		t.Errorf("missing (-want +got):\n%s", diff)
	}
	var codes []flinkstate.WarningCode
	for _, w := range all.Warnings {
		codes = append(codes, w.Code)
	}
	if diff := cmp.Diff([]flinkstate.WarningCode{flinkstate.CommitMissing, flinkstate.CommitWithoutTopic}, codes); diff != "" {
		t.Errorf("warnings (-want +got):\n%s\n%v", diff, all.Warnings)
	}
	if text := all.Warnings[0].Text; !strings.Contains(text, "orders-1") || strings.Contains(text, "orders-2") {
		t.Errorf("the warning is %q", text)
	}

	one, err := flinkstate.ReadGroup(t.Context(), admin, "copy", "orders")
	if err != nil {
		t.Fatal(err)
	}
	if len(one.Positions) != 2 || one.Positions[0].TopicPartition != orders(0) || len(one.Missing) != 1 {
		t.Errorf("of orders alone: %+v", one)
	}
}

func TestGroupReadIsRetriedWhileTheCoordinatorLoads(t *testing.T) {
	t.Parallel()
	cluster, _, admin := groupBroker(t)
	commit(t, admin, "copy", map[offsetmap.TopicPartition]int64{orders(0): 5})
	another, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...)) // which knows no coordinator yet
	if err != nil {
		t.Fatal(err)
	}
	defer another.Close()
	cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.FindCoordinator}, Err: kerr.CoordinatorNotAvailable, Count: 2})
	if got, err := flinkstate.ReadGroup(t.Context(), kadm.NewClient(another), "copy"); err != nil || len(got.Positions) != 1 {
		t.Errorf("got %+v, error %v, want the one position", got, err)
	}
}

func TestGroupThatCannotBeReadIsAnError(t *testing.T) {
	t.Parallel()
	_, _, admin := groupBroker(t)
	commit(t, admin, "copy", map[offsetmap.TopicPartition]int64{orders(0): 5})
	for name, c := range map[string]struct {
		group  string
		topics []string
		want   error
		text   string
	}{
		"unknown group":          {group: "copi", want: flinkstate.ErrNoGroup, text: "copi"},
		"no name":                {text: "no name"},
		"no commit of the topic": {group: "copy", topics: []string{"payments"}, want: flinkstate.ErrNoCommit, text: "payments"},
		"topic that does not exist": {
			group: "copy", topics: []string{"orders", "order"}, want: kerr.UnknownTopicOrPartition, text: "topic order:",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := flinkstate.ReadGroup(t.Context(), admin, c.group, c.topics...)
			if err == nil || c.want != nil && !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.text) {
				t.Errorf("got %+v, error %v, want %v", got, err, c.want)
			}
		})
	}
}

// A group that has been joined exists, though it has committed nothing.
func TestGroupWithoutACommitIsNotAnUnknownOne(t *testing.T) {
	t.Parallel()
	c, _, admin := groupBroker(t)
	member, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.ConsumerGroup("joined"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(member.Close)
	for deadline := time.Now().Add(20 * time.Second); ; {
		poll, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		member.PollFetches(poll)
		cancel()
		_, err := flinkstate.ReadGroup(t.Context(), admin, "joined")
		switch {
		case errors.Is(err, flinkstate.ErrNoCommit):
			return
		case !errors.Is(err, flinkstate.ErrNoGroup):
			t.Fatalf("a group that is being joined: %v", err)
		case time.Now().After(deadline):
			t.Fatalf("the group was joined and is still unknown: %v", err)
		}
	}
}

// stepClock advances only during a sleep.
type stepClock struct {
	mu  sync.Mutex
	at  time.Time
	nap func() // called in each sleep, before the clock advances
}

func newStepClock() *stepClock { return &stepClock{at: time.Unix(1_790_000_000, 0)} }

func (c *stepClock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.at
}

func (c *stepClock) Sleep(ctx context.Context, d time.Duration) error {
	if c.nap != nil {
		c.nap()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.at = c.at.Add(d)
	return ctx.Err()
}

func (c *stepClock) option() flinkstate.GroupOption {
	return flinkstate.WithGroupClock(c.Now, c.Sleep)
}

// transaction is an open transaction that holds offsets of a group.
type transaction struct {
	t      testing.TB
	client *kgo.Client
	id     string
	producer,
	epoch int64
}

// openOffsets begins a transaction that holds offsets of a group, and leaves it
// open.
func openOffsets(t testing.TB, client *kgo.Client, id, group string, offsets map[offsetmap.TopicPartition]int64) *transaction {
	t.Helper()
	ctx := t.Context()
	must := func(err error, code int16) {
		t.Helper()
		if err := errors.Join(err, kerr.ErrorForCode(code)); err != nil {
			t.Fatal(err)
		}
	}
	init := kmsg.NewPtrInitProducerIDRequest()
	init.TransactionalID, init.TransactionTimeoutMillis = &id, 600_000
	producer, err := init.RequestWith(ctx, client)
	must(err, producer.ErrorCode)
	add := kmsg.NewPtrAddOffsetsToTxnRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch, add.Group = id, producer.ProducerID, producer.ProducerEpoch, group
	added, err := add.RequestWith(ctx, client)
	must(err, added.ErrorCode)
	known, err := kadm.NewClient(client).Metadata(ctx)
	must(err, 0)
	commit := kmsg.NewPtrTxnOffsetCommitRequest()
	commit.TransactionalID, commit.ProducerID, commit.ProducerEpoch, commit.Group = id, producer.ProducerID, producer.ProducerEpoch, group
	commit.Generation = -1
	for tp, at := range offsets {
		partition := kmsg.NewTxnOffsetCommitRequestTopicPartition()
		partition.Partition, partition.Offset = tp.Partition, at
		topic := kmsg.NewTxnOffsetCommitRequestTopic()
		topic.Topic, topic.TopicID = tp.Topic, known.Topics[tp.Topic].ID
		topic.Partitions = append(topic.Partitions, partition)
		commit.Topics = append(commit.Topics, topic)
	}
	done, err := commit.RequestWith(ctx, client)
	must(err, 0)
	for _, topic := range done.Topics {
		for _, p := range topic.Partitions {
			must(nil, p.ErrorCode)
		}
	}
	return &transaction{t: t, client: client, id: id, producer: producer.ProducerID, epoch: int64(producer.ProducerEpoch)}
}

// end commits or aborts it.
func (x *transaction) end(how kgo.TransactionEndTry) {
	x.t.Helper()
	end := kmsg.NewPtrEndTxnRequest()
	end.TransactionalID, end.ProducerID, end.ProducerEpoch, end.Commit = x.id, x.producer, int16(x.epoch), bool(how)
	ended, err := end.RequestWith(context.WithoutCancel(x.t.Context()), x.client)
	if err := errors.Join(err, kerr.ErrorForCode(ended.ErrorCode)); err != nil {
		x.t.Error(err)
	}
}

// An offset in an open transaction may never be committed. Neither that offset nor the older one
// that it would replace is a valid result.
func TestOffsetOfAnOpenTransactionIsWaitedFor(t *testing.T) {
	t.Parallel()
	_, client, admin := groupBroker(t)
	for name, c := range map[string]struct {
		how  kgo.TransactionEndTry
		want string
	}{"commit": {kgo.TryCommit, "9"}, "abort": {kgo.TryAbort, "5"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			group := "copy-" + name
			commit(t, admin, group, map[offsetmap.TopicPartition]int64{orders(0): 5})
			open := openOffsets(t, client, name, group, map[offsetmap.TopicPartition]int64{orders(0): 9})
			clock, naps := newStepClock(), 0
			clock.nap = func() {
				if naps++; naps == 4 {
					open.end(c.how)
				}
			}
			got, err := flinkstate.NewGroupReader(admin, clock.option()).Read(t.Context(), group)
			if err != nil || got.Committed()[orders(0)].String() != c.want {
				t.Fatalf("got %+v, error %v, want %s", got, err, c.want)
			}
			if naps < 4 {
				t.Errorf("%d naps: an answer came while the transaction was open", naps)
			}
		})
	}
}

func TestWaitForOpenTransactionsEndsAtItsBound(t *testing.T) {
	t.Parallel()
	_, client, admin := groupBroker(t)
	commit(t, admin, "copy", map[offsetmap.TopicPartition]int64{orders(0): 5, {Topic: "payments"}: 1})
	open := openOffsets(t, client, "hangs", "copy", map[offsetmap.TopicPartition]int64{orders(0): 9})
	defer open.end(kgo.TryAbort)
	clock := newStepClock()
	began := clock.Now()
	got, err := flinkstate.NewGroupReader(admin, clock.option(), flinkstate.WithRequestor(client)).Read(t.Context(), "copy", "orders")
	var unstable *flinkstate.UnstableOffsetsError
	if !errors.As(err, &unstable) || !errors.Is(err, kerr.UnstableOffsetCommit) || got != nil {
		t.Fatalf("got %+v, error %v", got, err)
	}
	// An embedded broker holds back every partition of such a group.
	if diff := cmp.Diff([]offsetmap.TopicPartition{orders(0), orders(1), orders(2)}, unstable.Partitions); diff != "" {
		t.Errorf("partitions (-want +got):\n%s", diff)
	}
	if waited := clock.Now().Sub(began); unstable.Waited != waited || waited < 29*time.Second || waited > 30*time.Second {
		t.Errorf("waited %s, says %s; by default 30 seconds are the bound", waited, unstable.Waited)
	}
	for _, part := range []string{"copy", "orders-0", "wait of 30s"} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%v does not say %q", err, part)
		}
	}

	ctx, cancel := context.WithCancel(t.Context())
	cut := newStepClock()
	cut.nap = cancel
	_, err = flinkstate.NewGroupReader(admin, cut.option()).Read(ctx, "copy", "orders")
	if !errors.Is(err, kerr.UnstableOffsetCommit) || !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled while it waited: %v", err)
	}
}

// A fetch of all offsets omits a partition whose first commit is pending, so the partition would
// look as if it was never read.
func TestFirstOffsetInAnOpenTransactionIsNotMissing(t *testing.T) {
	t.Parallel()
	_, client, admin := groupBroker(t)
	commit(t, admin, "copy", map[offsetmap.TopicPartition]int64{{Topic: "payments"}: 1})
	open := openOffsets(t, client, "first", "copy", map[offsetmap.TopicPartition]int64{orders(1): 3})
	clock, naps := newStepClock(), 0
	clock.nap = func() {
		if naps++; naps == 2 {
			open.end(kgo.TryCommit)
		}
	}
	reader := flinkstate.NewGroupReader(admin, clock.option(), flinkstate.WithRequestor(client))
	got, err := reader.Read(t.Context(), "copy", "orders")
	if err != nil {
		t.Fatal(err)
	}
	if naps != 2 || got.Committed()[orders(1)].String() != "3" {
		t.Errorf("after %d naps: %+v", naps, got)
	}
	if diff := cmp.Diff([]offsetmap.TopicPartition{orders(0), orders(2)}, got.Missing); diff != "" {
		t.Errorf("missing (-want +got):\n%s", diff)
	}
}

// The offsets of a frozen job expire one by one. An expired offset is reported as missing, never
// as 0, and is never omitted.
func TestOffsetsThatExpiredAfterTheJobStopped(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(2, "orders"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	admin := kadm.NewClient(client)
	commit(t, admin, "copy", map[offsetmap.TopicPartition]int64{orders(0): 100})
	saved := []offsetmap.Position{{TopicPartition: orders(0), Next: c(100)}, {TopicPartition: orders(1), Next: c(200)}}
	reader := flinkstate.NewGroupReader(admin, flinkstate.WithRequestor(client))

	got, err := reader.Read(t.Context(), "copy", "orders")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]offsetmap.TopicPartition{orders(1)}, got.Missing); diff != "" || len(got.Positions) != 1 {
		t.Errorf("positions %v; missing (-want +got):\n%s", got.Positions, diff)
	}
	if len(got.Warnings) != 1 || got.Warnings[0].Code != flinkstate.CommitMissing {
		t.Fatalf("warnings %v", got.Warnings)
	}
	for _, part := range []string{"orders-1", "expired", "offsets.retention.minutes", "own last commit", "savepoint", "the better source"} {
		if !strings.Contains(got.Warnings[0].Text, part) {
			t.Errorf("%q does not say %q", got.Warnings[0].Text, part)
		}
	}
	compared := fmt.Sprint([]flinkstate.Compared(flinkstate.Compare(saved, got.Committed())))
	if diff := cmp.Diff("[equal missing]", compared); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	if _, err := admin.DeleteGroups(t.Context(), "copy"); err != nil {
		t.Fatal(err)
	}
	if got, err := reader.Read(t.Context(), "copy", "orders"); !errors.Is(err, flinkstate.ErrNoGroup) || got != nil {
		t.Errorf("the whole group is gone: %+v, %v", got, err)
	}
	if compared := flinkstate.Compare(saved, nil); compared.String() != "2 missing" {
		t.Errorf("against nothing: %s", compared)
	}
}

// The number of requests does not grow with the topics, and the time does not grow
// quadratically.
func TestTwoThousandTopicsAreReadInAFewRequests(t *testing.T) {
	t.Parallel()
	const topics, partitions = 2000, 3
	names := make([]string, topics)
	for i := range names {
		names[i] = fmt.Sprintf("topic-%04d", i)
	}
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(partitions, names...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	admin := kadm.NewClient(client)
	offsets := map[offsetmap.TopicPartition]int64{}
	for i, name := range names {
		for p := range int32(partitions) {
			if i > 0 || p > 0 {
				offsets[offsetmap.TopicPartition{Topic: name, Partition: p}] = int64(i)
			}
		}
	}
	commit(t, admin, "copy", offsets)

	var total, fetches atomic.Int64
	cluster.Control(func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		total.Add(1)
		if kmsg.Key(r.Key()) == kmsg.OffsetFetch {
			fetches.Add(1)
		}
		return nil, nil, false
	})
	for name, asked := range map[string][]string{"all": nil, "named": names} {
		total.Store(0)
		fetches.Store(0)
		got, err := flinkstate.NewGroupReader(admin, flinkstate.WithRequestor(client)).Read(t.Context(), "copy", asked...)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if len(got.Positions) != topics*partitions-1 || len(got.Missing) != 1 || got.Missing[0].Topic != names[0] {
			t.Errorf("%s: %d positions, missing %v", name, len(got.Positions), got.Missing)
		}
		// DescribeGroups, OffsetFetch for all and by name, Metadata, and what the
		// client itself looks up.
		if total.Load() > 10 || fetches.Load() != 2 {
			t.Errorf("%s: %d requests, %d of them OffsetFetch", name, total.Load(), fetches.Load())
		}
	}
}

// failing answers for one topic's committed offsets with an error.
type failing struct {
	*kadm.Client
	topic string
	err   error
}

func (f failing) FetchOffsets(ctx context.Context, group string) (kadm.OffsetResponses, error) {
	all, err := f.Client.FetchOffsets(ctx, group)
	for p, o := range all[f.topic] {
		o.Err = f.err
		all[f.topic][p] = o
	}
	return all, err
}

// A group may also read topics outside the migration. Its offsets for those topics are ignored,
// readable or not. Every offset of the requested topics counts.
func TestAnUnreadableOffsetOfAnotherTopicLeavesTheGroupReadable(t *testing.T) {
	t.Parallel()
	payments := offsetmap.TopicPartition{Topic: "payments"}
	negative := func(t *testing.T, admin *kadm.Client) flinkstate.GroupAdmin {
		commit(t, admin, "copy", map[offsetmap.TopicPartition]int64{payments: -5})
		return admin
	}
	unstable := func(_ *testing.T, admin *kadm.Client) flinkstate.GroupAdmin {
		return failing{admin, payments.Topic, kerr.UnstableOffsetCommit}
	}
	for name, c := range map[string]struct {
		spoil func(*testing.T, *kadm.Client) flinkstate.GroupAdmin
		text  string
	}{
		"negative": {negative, "payments-0: not an offset: next offset -5"},
		"unstable": {unstable, ": an open transaction has pending offsets for payments-0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, _, client := groupBroker(t)
			commit(t, client, "copy", map[offsetmap.TopicPartition]int64{orders(0): 5, orders(1): 6, orders(2): 7, payments: 8})
			commit(t, client, "other", map[offsetmap.TopicPartition]int64{payments: 8})
			admin := c.spoil(t, client)

			read := flinkstate.NewGroupReader(admin, flinkstate.WithStableTimeout(0)).Read
			got, err := read(t.Context(), "copy", "orders")
			if err != nil {
				t.Fatal(err)
			}
			if len(got.Positions) != 3 || len(got.Missing)+len(got.Warnings) != 0 {
				t.Errorf("%+v", got)
			}
			for _, topics := range [][]string{{"payments"}, {"orders", "payments"}, nil} {
				if got, err := read(t.Context(), "copy", topics...); err == nil || !strings.Contains(err.Error(), c.text) {
					t.Errorf("asked for %q: %+v, error %v, want %q", topics, got, err, c.text)
				}
			}
			if _, err := read(t.Context(), "other", "orders"); !errors.Is(err, flinkstate.ErrNoCommit) || !strings.Contains(err.Error(), "1 for other topics)") {
				t.Errorf("without a commit of the topic: %v", err)
			}
		})
	}
}

package kafkaread_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// connect returns a client with franz-go's default retry settings.
func connect(t *testing.T, c *kfake.Cluster, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	return cl
}

// readOrders reads offsets 0..9 of orders-0, one batch for each fetch, and
// calls halfway after the fifth record.
func readOrders(ctx context.Context, cl *kgo.Client, halfway func()) (offsets []int64, at int64, err error) {
	at, err = kafkaread.NewFetcher(cl).Read(ctx, tp("orders", 0), 0, 10, kafkaread.Reading{Bytes: 1}, func(r *kgo.Record) bool {
		if offsets = append(offsets, r.Offset); len(offsets) == 5 {
			halfway()
		}
		return true
	})
	return offsets, at, err
}

func expectAllOrders(t *testing.T, cl *kgo.Client, halfway func()) {
	t.Helper()
	offsets, at, err := readOrders(t.Context(), cl, halfway)
	if err != nil || at != 10 || !slices.Equal(offsets, []int64{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}) {
		t.Errorf("read %v up to %d: %v", offsets, at, err)
	}
}

// answerEmpty answers the next n fetches without records, with a high watermark of 10 unless
// change alters the response.
func answerEmpty(c *kfake.Cluster, n int, change func(*kmsg.FetchResponse)) {
	c.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		if n--; n > 0 {
			c.KeepControl()
		} else {
			c.DropControl()
		}
		resp := emptyAnswer(r)
		change(resp)
		return resp, nil, true
	})
}

func emptyAnswer(r kmsg.Request) *kmsg.FetchResponse {
	req := r.(*kmsg.FetchRequest)
	resp := req.ResponseKind().(*kmsg.FetchResponse)
	part := kmsg.NewFetchResponseTopicPartition()
	part.HighWatermark, part.LastStableOffset = 10, 10
	resp.Topics = []kmsg.FetchResponseTopic{{Topic: req.Topics[0].Topic, TopicID: req.Topics[0].TopicID, Partitions: []kmsg.FetchResponseTopicPartition{part}}}
	return resp
}

type disturbance func(*testing.T, *kfake.Cluster) error

// disturbances returns the failures that a consumer of orders-0 on broker 1 survives.
func disturbances() map[string]disturbance {
	empty := func(change func(*kmsg.FetchResponse)) disturbance {
		return func(_ *testing.T, c *kfake.Cluster) error { answerEmpty(c, 2, change); return nil }
	}
	return map[string]disturbance{
		"throttled without the partition":   empty(func(r *kmsg.FetchResponse) { r.ThrottleMillis, r.Topics = 5, nil }),
		"throttled with an empty partition": empty(func(r *kmsg.FetchResponse) { r.ThrottleMillis = 5 }),
		"a new leader that is catching up":  empty(func(r *kmsg.FetchResponse) { r.Topics[0].Partitions[0].HighWatermark = 5 }),
		"a preferred read replica":          empty(func(r *kmsg.FetchResponse) { r.Topics[0].Partitions[0].PreferredReadReplica = 1 }),
		"an empty answer that passes":       empty(func(*kmsg.FetchResponse) {}),
		"UNKNOWN_SERVER_ERROR":              empty(func(r *kmsg.FetchResponse) { r.Topics[0].Partitions[0].ErrorCode = kerr.UnknownServerError.Code }),
		"a leader that always redirects":    redirectToBroker0,
		"a leader change":                   func(_ *testing.T, c *kfake.Cluster) error { return c.MoveTopicPartition("orders", 0, 0) },
		"a leader that is gone": func(t *testing.T, c *kfake.Cluster) error {
			address := c.ListenAddrs()[1]
			if err := c.RemoveNode(1); err != nil {
				return err
			}
			harness.KeepClosed(t, address)
			return nil
		},
		"a broken connection": func(_ *testing.T, c *kfake.Cluster) error {
			c.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) { return nil, errors.New("restart"), true })
			return nil
		},
	}
}

func redirectToBroker0(_ *testing.T, c *kfake.Cluster) error {
	c.SetFollowers("orders", 0, []int32{0})
	c.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		resp := emptyAnswer(r)
		resp.Topics[0].Partitions[0].PreferredReadReplica = 0
		return resp, nil, c.CurrentNode() == 1
	})
	return nil
}

func TestAReadSurvivesTheSameFailuresAsAConsumer(t *testing.T) {
	t.Parallel()
	for name, disturb := range disturbances() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := orders(t)
			expectAllOrders(t, connect(t, c), func() {
				if err := disturb(t, c); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// Kafka answers without data and without an error when a read from tiered storage is late.
func TestAnEmptyAnswerNeverEndsARead(t *testing.T) {
	t.Parallel()
	c := orders(t)
	expectAllOrders(t, connect(t, c), func() { answerEmpty(c, 4, func(*kmsg.FetchResponse) {}) })
	_, at, err := readOrders(t.Context(), connect(t, c, kgo.RetryTimeout(200*time.Millisecond)), func() {
		answerEmpty(c, 100, func(*kmsg.FetchResponse) {})
	})
	if at != 5 || !errors.Is(err, kafkaread.ErrNoBatch) {
		t.Errorf("read up to %d: %v; want 5 and an error", at, err)
	}
}

// Kafka 3.6 and 3.7 use a request's maximum wait as the time limit of a read from tiered storage.
func TestEveryFetchAllowsTimeForTieredStorage(t *testing.T) {
	t.Parallel()
	c := orders(t)
	c.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		return emptyAnswer(r), nil, r.(*kmsg.FetchRequest).MaxWaitMillis < 1000
	})
	expectAllOrders(t, connect(t, c), func() {})
	streamOrders(t, c, func() {}, nil).expectAll(t)
}

// The cleaner may remove every batch before an open transaction. A committed fetch there is empty.
func TestAHoleBeforeAnOpenTransactionIsReadOnlyIfTheNextBatchShowsIt(t *testing.T) {
	t.Parallel()
	for nextBatch, want := range map[int64]int64{5: 5, 8: 8} {
		c := orders(t)
		c.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
			c.KeepControl()
			req, resp := r.(*kmsg.FetchRequest), emptyAnswer(r)
			resp.Topics[0].Partitions[0].LastStableOffset = 8
			if req.IsolationLevel == 0 {
				req.Topics[0].Partitions[0].FetchOffset = nextBatch
			}
			return resp, nil, req.IsolationLevel == 1
		})
		wait := 200 * time.Millisecond
		if want == 8 {
			wait = time.Minute
		}
		f := kafkaread.NewFetcher(connect(t, c, kgo.RetryTimeout(wait)))
		at, err := f.Read(t.Context(), tp("orders", 0), 5, 8, kafkaread.Reading{Isolation: kgo.ReadCommitted(), Bytes: 1}, func(r *kgo.Record) bool {
			t.Errorf("offset %d was read without isolation", r.Offset)
			return true
		})
		if at != want || (err == nil) != (want == 8) {
			t.Errorf("the next batch is at %d: read up to %d: %v; want %d", nextBatch, at, err, want)
		}
	}
}

func TestABrokerWithoutOffsetForLeaderEpochIsRead(t *testing.T) {
	t.Parallel()
	for _, most := range []int16{-1, 2} {
		versions := kversion.Stable()
		versions.SetMaxKeyVersion(int16(kmsg.OffsetForLeaderEpoch), most)
		c := orders(t, kfake.MaxVersions(versions))
		expectAllOrders(t, connect(t, c), c.ShufflePartitionLeaders)
		streamOrders(t, c, c.ShufflePartitionLeaders, nil).expectAll(t)
	}
}

func TestAReadWaitsOutAQuotaUntilItsContextEnds(t *testing.T) {
	c, cl, _ := cluster(t)
	create(t, c, "orders", 1)
	produce(t, cl, "orders", 0, 10)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	responses := 0
	_, at, err := readOrders(ctx, cl, func() {
		answerEmpty(c, 100, func(r *kmsg.FetchResponse) {
			r.ThrottleMillis = 1
			if responses++; responses == 20 {
				cancel()
			}
		})
	})
	if at != 5 || !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "quota") {
		t.Errorf("throttled: read up to %d: %v", at, err)
	}
}

func TestAReadDoesNotContinueInARecreatedTopic(t *testing.T) {
	c, cl, _ := cluster(t)
	create(t, c, "orders", 1)
	produce(t, cl, "orders", 0, 10)
	_, at, err := readOrders(t.Context(), connect(t, c), func() {
		if err := c.DeleteTopic("orders"); err != nil {
			t.Error(err)
		}
		create(t, c, "orders", 1)
		produce(t, connect(t, c), "orders", 0, 10)
	})
	if at != 5 || err == nil || !strings.Contains(err.Error(), "recreated") {
		t.Errorf("read up to %d: %v", at, err)
	}
}

func TestBrokersWithoutTopicIDsAreRead(t *testing.T) {
	t.Parallel()
	// A cluster whose inter.broker.protocol.version is below 2.8 offers Fetch v13 all the same.
	noIDs := kversion.Stable()
	noIDs.SetMaxKeyVersion(int16(kmsg.Metadata), 9)
	for name, versions := range map[string]*kversion.Versions{"2.4": kversion.V2_4_0(), "2.7": kversion.V2_7_0(), "2.8": kversion.V2_8_0(), "Fetch v13 without ids": noIDs} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, cl, admin := cluster(t, kfake.MaxVersions(versions))
			create(t, c, "orders", 1)
			produce(t, cl, "orders", 0, 10)
			expectAllOrders(t, cl, func() {})
			if ranges, err := kafkaread.Ranges(t.Context(), admin, "orders"); err != nil || ranges[tp("orders", 0)] != rng(t, 0, 10, 10) {
				t.Errorf("ranges %v: %v", ranges, err)
			}
		})
	}
}

func TestAPassingLoginFailureIsRetried(t *testing.T) {
	c, _, _ := cluster(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "reader", "right"))
	create(t, c, "orders", 1)
	login := kgo.SASL(plain.Auth{User: "reader", Pass: "right"}.AsMechanism())
	produce(t, connect(t, c, login), "orders", 0, 10)
	var refusals atomic.Int32
	c.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		resp := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		resp.ErrorCode = kerr.SaslAuthenticationFailed.Code
		return resp, nil, refusals.Add(-1) >= 0
	})
	refusals.Store(2)
	expectAllOrders(t, connect(t, c, login), func() {})
	refusals.Store(1)
	if _, err := kafkaread.Ranges(t.Context(), kadm.NewClient(connect(t, c, login)), "orders"); err != nil {
		t.Error(err)
	}
}

func TestListingsWaitForANewLeader(t *testing.T) {
	t.Parallel()
	for _, failure := range []*kerr.Error{kerr.OffsetNotAvailable, kerr.LeaderNotAvailable, kerr.FencedLeaderEpoch} {
		t.Run(failure.Message, func(t *testing.T) {
			t.Parallel()
			c, cl, admin := cluster(t)
			create(t, c, "orders", 2)
			produce(t, cl, "orders", 1, 4)
			fault := kfake.Fault{Keys: []kmsg.Key{kmsg.ListOffsets}, Topic: "orders", Partitions: []int32{1}, Err: failure, Count: 1}
			c.Fault(fault)
			if ranges, err := kafkaread.Ranges(t.Context(), admin, "orders"); err != nil || ranges[tp("orders", 1)] != rng(t, 0, 4, 4) {
				t.Errorf("ranges %v: %v", ranges, err)
			}
			c.Fault(fault)
			hourAgo := time.Now().Add(-time.Hour).UnixMilli()
			if got, err := kafkaread.Since(t.Context(), cl, hourAgo, tp("orders", 0), tp("orders", 1)); err != nil || len(got) != 2 || got[tp("orders", 1)].Offset != next(t, 0) {
				t.Errorf("offsets by time %v: %v", got, err)
			}
		})
	}
}

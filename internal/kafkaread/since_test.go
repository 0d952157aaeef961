package kafkaread_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The second request confirms that the other partitions have no such record.
func TestATimestampLookupCostsEachBrokerTwoRequests(t *testing.T) {
	c, cl, _ := cluster(t)
	create(t, c, "orders", 20)
	create(t, c, "payments", 20)
	at := time.UnixMilli(1_700_000_000_000)
	var records []*kgo.Record
	for p := range int32(20) {
		for _, topic := range []string{"orders", "payments"} {
			records = append(records, &kgo.Record{Topic: topic, Partition: p, Timestamp: at.Add(-time.Second)})
		}
	}
	records = append(records, &kgo.Record{Topic: "orders", Partition: 7, Timestamp: at})
	if err := cl.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	asked := map[int32]int{}
	c.ControlKey(int16(kmsg.ListOffsets), func(kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		mu.Lock()
		defer mu.Unlock()
		asked[c.CurrentNode()]++
		return nil, nil, false
	})
	var partitions []offsetmap.TopicPartition
	for p := range int32(20) {
		partitions = append(partitions, tp("orders", p), tp("payments", p))
	}
	got, err := kafkaread.Since(t.Context(), cl, at.UnixMilli(), partitions...)
	if err != nil || len(got) != 40 {
		t.Fatalf("%d partitions, %v", len(got), err)
	}
	for _, one := range partitions {
		want := kafkaread.Listed{Timestamp: -1}
		if one == tp("orders", 7) {
			want = kafkaread.Listed{Offset: next(t, 1), Timestamp: at.UnixMilli()}
		}
		if d := cmp.Diff(want, got[one], values); d != "" {
			t.Errorf("%s (-want +got):\n%s", one, d)
		}
	}
	mu.Lock()
	defer mu.Unlock()
	if n := slices.Collect(maps.Values(asked)); len(n) < 2 || slices.Max(n) != 2 {
		t.Errorf("requests by broker: %v", asked)
	}
}

func TestSince_FindsTheRecordsAfterASegmentThatCompactionHasEmptied(t *testing.T) {
	c, cl, _ := cluster(t)
	create(t, c, "orders", 1)
	const first = 1_700_000_000_000
	for i := range int64(5) {
		if err := cl.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("v"), Timestamp: time.UnixMilli(first + i)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	c.ControlKey(int16(kmsg.ListOffsets), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		list, _ := req.(*kmsg.ListOffsetsRequest)
		if list.Topics[0].Partitions[0].Timestamp < 0 {
			return nil, nil, false
		}
		resp, _ := list.ResponseKind().(*kmsg.ListOffsetsResponse)
		none := kmsg.ListOffsetsResponseTopicPartition{Offset: -1, Timestamp: -1}
		resp.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "orders", Partitions: []kmsg.ListOffsetsResponseTopicPartition{none}}}
		return resp, nil, true
	})
	old, err := kafkaread.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.MaxVersions(kversion.V2_4_0()))
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	for version, client := range map[string]*kgo.Client{"newest": cl, "2.4": old} {
		for moment, want := range map[int64]int64{0: 0, first + 2: 2, first + 4: 4, first + 5: -1} {
			if got, err := kafkaread.FirstSince(t.Context(), client, tp("orders", 0), moment, -1); got != want || err != nil {
				t.Errorf("Kafka %s: the first offset since %d is %d (%v), want %d", version, moment, got, err, want)
			}
		}
	}
}

func TestAFailedTimestampLookupHasItsReason(t *testing.T) {
	c, cl, _ := cluster(t)
	create(t, c, "orders", 2)
	produce(t, cl, "orders", 0, 3)
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListOffsets}, Topic: "orders", Partitions: []int32{1}, Err: kerr.UnsupportedVersion, Count: -1})
	got, err := kafkaread.Since(t.Context(), cl, 1, tp("orders", 0), tp("orders", 1), tp("payments", 0))
	unmeasured, ok := errors.AsType[*kafkaread.UnmeasuredError](err)
	if !ok || !errors.Is(unmeasured.Reason(tp("orders", 1)), kerr.UnsupportedVersion) || !errors.Is(unmeasured.Reason(tp("payments", 0)), kerr.UnknownTopicOrPartition) {
		t.Fatalf("error %v", err)
	}
	if len(got) != 1 || got[tp("orders", 0)].Offset != next(t, 0) {
		t.Errorf("got %v", got)
	}
	if got, err := kafkaread.Since(t.Context(), cl, 1); err != nil || len(got) > 0 {
		t.Errorf("of no partition: %v, %v", got, err)
	}
	if got, err := kafkaread.Since(t.Context(), cl, -1, tp("orders", 0)); err == nil || len(got) > 0 {
		t.Errorf("-1 asks for the end: %v", got)
	}
	cl.Close()
	if _, err := kafkaread.Since(t.Context(), cl, 1, tp("orders", 0)); !errors.Is(err, kgo.ErrClientClosed) {
		t.Errorf("no broker: %v", err)
	}
}

// writesAfterTheStableOffset makes Bounds read the last stable offset, then lets a producer write,
// and only then lets Bounds read the end offset.
type writesAfterTheStableOffset struct {
	*kgo.Client
	write   func() // at most once
	written chan struct{}
}

func (w writesAfterTheStableOffset) RequestSharded(ctx context.Context, req kmsg.Request) []kgo.ResponseShard {
	if req.(*kmsg.ListOffsetsRequest).IsolationLevel == 1 {
		defer w.write()
	} else {
		<-w.written
	}
	return w.Client.RequestSharded(ctx, req)
}

func TestBoundsDoesNotMistakeAWriterForAnOpenTransaction(t *testing.T) {
	c, cl, _ := cluster(t)
	create(t, c, "orders", 1)
	produce(t, cl, "orders", 0, 4)
	written := make(chan struct{})
	write := sync.OnceFunc(func() {
		defer close(written)
		produce(t, cl, "orders", 0, 2)
	})
	got, err := kafkaread.Bounds(t.Context(), writesAfterTheStableOffset{cl, write, written}, tp("orders", 0), tp("payments", 0))
	if len(got) != 1 || got[tp("orders", 0)] != rng(t, 0, 6, 6) {
		t.Errorf("got %v, want only orders-0, with the last stable offset at its end", got)
	}
	if unmeasured, _ := errors.AsType[*kafkaread.UnmeasuredError](err); !errors.Is(unmeasured.Reason(tp("payments", 0)), kerr.UnknownTopicOrPartition) {
		t.Errorf("got the error %v, want a reason for payments-0", err)
	}
}

func TestConnectOpensAConnectionAndSendsNoRequest(t *testing.T) {
	c, _, _ := cluster(t)
	create(t, c, "orders", 1)
	var sent sentRequests
	cl, err := kafkaread.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.WithHooks(&sent))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	found, err := kafkaread.Topics(t.Context(), kadm.NewClient(cl), "orders")
	if err != nil {
		t.Fatal(err)
	}
	kafkaread.Connect(t.Context(), cl, kmsg.ListOffsets, found.Leaders)
	want := []kmsg.Key{kmsg.ApiVersions, kmsg.Metadata, kmsg.ApiVersions}
	if got := sent.keys(); !slices.Equal(got, want) {
		t.Errorf("sent %v, want %v", got, want)
	}
	kafkaread.Starts(t.Context(), cl, tp("orders", 0))
	if got := sent.keys(); !slices.Equal(got, append(want, kmsg.ListOffsets)) {
		t.Errorf("sent %v, want ListOffsets on the open connection", got)
	}
}

type sentRequests struct {
	mu   sync.Mutex
	sent []kmsg.Key
}

func (s *sentRequests) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sent = append(s.sent, kmsg.Key(key))
}

func (s *sentRequests) keys() []kmsg.Key {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.sent)
}

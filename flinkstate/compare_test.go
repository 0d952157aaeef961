package flinkstate_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"pgregory.net/rapid"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func c(v int64) offsetmap.NextOffset {
	next, err := offsetmap.Next(v)
	if err != nil {
		panic(err)
	}
	return next
}

func TestCompareNamesEveryRelation(t *testing.T) {
	t.Parallel()
	at := func(n int32, next int64) offsetmap.Position {
		return offsetmap.Position{TopicPartition: orders(n), Next: c(next)}
	}
	positions := []offsetmap.Position{
		at(3, 10), at(0, 5), at(1, 20), at(2, 0),
		{TopicPartition: orders(4), Unread: offsetmap.Earliest},
		{TopicPartition: orders(5), Unread: offsetmap.Committed},
		{TopicPartition: orders(6), State: offsetmap.Unassigned, Start: c(9)}, // 9 is not C
	}
	committed := map[offsetmap.TopicPartition]offsetmap.NextOffset{
		orders(0): c(5), orders(1): c(8), orders(2): c(3), orders(5): c(7), orders(6): c(9), orders(7): c(1),
	}
	got := map[string]string{}
	compared := flinkstate.Compare(positions, committed)
	for i, p := range compared {
		if p.Partition != int32(i) {
			t.Errorf("not sorted: %v", compared)
		}
		got[p.TopicPartition.String()] = p.String()
	}
	want := map[string]string{
		"orders-0": "equal", "orders-1": "behind 12", "orders-2": "ahead 3", "orders-3": "missing",
		"orders-4": "missing", "orders-5": "unread", "orders-6": "unread", "orders-7": "unread",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if got, want := compared.String(), "1 equal, 1 behind by at most 12, 1 ahead by at most 3, 2 missing, 3 unread"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got := flinkstate.Compare(nil, nil).String(); got != "no partition" {
		t.Errorf("of nothing: %q", got)
	}
}

func TestComparedOmitsUnsetFieldsFromJSON(t *testing.T) {
	t.Parallel()
	compared := flinkstate.Compare([]offsetmap.Position{
		{TopicPartition: orders(0), Next: c(20)}, {TopicPartition: orders(1), Unread: offsetmap.Earliest}, {TopicPartition: orders(2), Next: c(0)},
	}, map[offsetmap.TopicPartition]offsetmap.NextOffset{orders(0): c(8), orders(2): c(0)})
	text, err := json.Marshal(compared)
	if err != nil {
		t.Fatal(err)
	}
	want := `[{"topic":"orders","partition":0,"next":20,"committed":8,"relation":"behind","by":12},` +
		`{"topic":"orders","partition":1,"relation":"missing"},` +
		`{"topic":"orders","partition":2,"next":0,"committed":0,"relation":"equal"}]`
	if d := cmp.Diff(want, string(text)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

// The comparison is consistent: each partition occurs once, and C and By give the committed
// offset.
func TestCompareLosesNothing(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		offsets := rapid.MapOf(rapid.Int32Range(0, 9), rapid.Int64Range(0, 1<<62))
		committed := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
		for n, at := range offsets.Draw(t, "committed") {
			committed[orders(n)] = c(at)
		}
		named := map[offsetmap.TopicPartition]bool{}
		for tp := range committed {
			named[tp] = true
		}
		var positions []offsetmap.Position
		for n, at := range offsets.Draw(t, "positions") {
			positions = append(positions, offsetmap.Position{TopicPartition: orders(n), Next: c(at)})
			named[orders(n)] = true
		}
		compared := flinkstate.Compare(positions, committed)
		if len(compared) != len(named) {
			t.Fatalf("%d compared, %d named", len(compared), len(named))
		}
		total := 0
		for _, r := range []flinkstate.Relation{flinkstate.Equal, flinkstate.Behind, flinkstate.Ahead, flinkstate.Missing, flinkstate.Unread} {
			n, _ := compared.Count(r)
			total += n
		}
		if total != len(compared) {
			t.Fatalf("%d in a relation, of %d", total, len(compared))
		}
		for _, p := range compared {
			if p.Committed != committed[p.TopicPartition] {
				t.Fatalf("%s: committed %s, want %s", p.TopicPartition, p.Committed, committed[p.TopicPartition])
			}
			sign := map[flinkstate.Relation]int64{flinkstate.Behind: -1, flinkstate.Ahead: 1}[p.Relation]
			if n, both := p.Committed.Sub(p.Next); both && n != sign*p.By || sign != 0 && p.By <= 0 {
				t.Fatalf("%s is %s: C = %s, committed %s", p.TopicPartition, p, p.Next, p.Committed)
			}
		}
	})
}

func ExampleCompare() {
	position := func(partition int32, next int64) offsetmap.Position {
		return offsetmap.Position{TopicPartition: orders(partition), Next: c(next)}
	}
	saved := []offsetmap.Position{position(0, 1000), position(1, 40)}
	committed := map[offsetmap.TopicPartition]offsetmap.NextOffset{orders(0): c(940), orders(1): c(40)}
	compared := flinkstate.Compare(saved, committed)
	for _, p := range compared {
		fmt.Println(p.TopicPartition, p)
	}
	fmt.Println(compared)
	// Output:
	// orders-0 behind 60
	// orders-1 equal
	// 1 equal, 1 behind by at most 60
}

// source writes to one cluster.
type source struct {
	t      testing.TB
	seeds  []string
	client *kgo.Client
	admin  *kadm.Client
}

func newSource(t testing.TB, seeds ...string) *source {
	t.Helper()
	s := &source{t: t, seeds: seeds}
	s.client = s.connect()
	s.admin = kadm.NewClient(s.client)
	return s
}

func newKfakeSource(t *testing.T, brokers int) (*kfake.Cluster, *source) {
	t.Helper()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(brokers))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	return cluster, newSource(t, cluster.ListenAddrs()...)
}

func (s *source) connect(opts ...kgo.Opt) *kgo.Client {
	s.t.Helper()
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(s.seeds...), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(client.Close)
	return client
}

func (s *source) create(topic string, partitions int32, configs map[string]*string) {
	s.t.Helper()
	if _, err := s.admin.CreateTopic(s.t.Context(), partitions, 1, configs, topic); err != nil {
		s.t.Fatal(err)
	}
}

func (s *source) write(client *kgo.Client, tp offsetmap.TopicPartition, n int) {
	s.t.Helper()
	for i := range n { // each in a batch of its own
		r := &kgo.Record{Topic: tp.Topic, Partition: tp.Partition, Key: []byte{byte(i % 2)}, Value: []byte("v")}
		if err := client.ProduceSync(s.t.Context(), r).FirstErr(); err != nil {
			s.t.Fatal(err)
		}
	}
}

// begin writes records in a transaction of its own, and returns how to end it.
func (s *source) begin(tp offsetmap.TopicPartition, n int) func(kgo.TransactionEndTry) {
	s.t.Helper()
	// The timeout is Kafka's maximum, because the transaction must stay open while parallel subtests wait for their turn.
	client := s.connect(kgo.TransactionalID(fmt.Sprintf("%s-%d", tp, time.Now().UnixNano())), kgo.TransactionTimeout(15*time.Minute))
	if err := client.BeginTransaction(); err != nil {
		s.t.Fatal(err)
	}
	s.write(client, tp, n)
	return func(how kgo.TransactionEndTry) {
		s.t.Helper()
		if err := client.EndTransaction(context.WithoutCancel(s.t.Context()), how); err != nil {
			s.t.Error(err)
		}
		client.Close()
	}
}

func TestExplainTellsMarkersFromRecords(t *testing.T) {
	t.Parallel()
	_, s := newKfakeSource(t, 2)
	explainTellsMarkersFromRecords(t, s, "orders")
}

// explainTellsMarkersFromRecords writes partitions whose offsets hold different
// things, and compares positions on both sides of these.
func explainTellsMarkersFromRecords(t *testing.T, s *source, topic string) {
	at := func(p int32) offsetmap.TopicPartition { return offsetmap.TopicPartition{Topic: topic, Partition: p} }
	s.create(topic, 6, nil)
	s.begin(at(0), 2)(kgo.TryCommit) // 0, 1, marker 2
	s.begin(at(0), 1)(kgo.TryCommit) // 3, marker 4
	s.begin(at(1), 2)(kgo.TryAbort)  // 0, 1, marker 2
	s.begin(at(1), 1)(kgo.TryAbort)  // 3, marker 4
	s.write(s.client, at(2), 5)
	hang := s.begin(at(3), 3) // 0, 1, 2, not visible to consumers yet
	t.Cleanup(func() { hang(kgo.TryAbort) })
	s.write(s.client, at(4), 8)
	gone := kadm.Offsets{}
	gone.AddOffset(topic, 4, 4, -1)
	if r, err := s.admin.DeleteRecords(t.Context(), gone); err != nil || r.Error() != nil {
		t.Fatal(err, r.Error())
	}

	const uncommitted, committed = offsetmap.ReadUncommitted, offsetmap.ReadCommitted
	for name, x := range map[string]struct {
		partition       int32
		next, committed int64
		isolation       offsetmap.Isolation
		want            string // of the partition
		why             string // of the error
	}{
		"a marker, behind":                     {0, 3, 2, uncommitted, "behind 1, only transaction markers between", ""},
		"a marker, ahead":                      {0, 4, 5, committed, "ahead 1, only transaction markers between", ""},
		"a marker and a record":                {0, 2, 4, uncommitted, "ahead 2", ""},
		"a record and a marker":                {0, 5, 3, committed, "behind 2", ""},
		"aborted, read committed":              {1, 0, 5, committed, "ahead 5, only aborted records between", ""},
		"aborted, read uncommitted":            {1, 0, 5, uncommitted, "ahead 5", ""},
		"the marker of an abort":               {1, 2, 3, uncommitted, "ahead 1, only transaction markers between", ""},
		"records":                              {2, 5, 1, uncommitted, "behind 4", ""},
		"an open transaction":                  {3, 3, 0, committed, "behind 3", "from offset 0: the broker returned no batch"},
		"an open transaction, uncommitted":     {3, 3, 0, uncommitted, "behind 3", ""},
		"expired":                              {4, 6, 2, uncommitted, "behind 4", "OFFSET_OUT_OF_RANGE"},
		"beyond the end":                       {2, 5, 7, uncommitted, "ahead 2", "from offset 5: the broker returned no batch"},
		"a partition that does not exist":      {9, 5, 6, uncommitted, "ahead 1", "UNKNOWN_TOPIC_OR_PARTITION"},
		"an isolation level that was not told": {0, 3, 2, "", "behind 1", "isolation level"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tp := at(x.partition)
			compared := flinkstate.Compare([]offsetmap.Position{{TopicPartition: tp, Next: c(x.next)}}, map[offsetmap.TopicPartition]offsetmap.NextOffset{tp: c(x.committed)})
			got, err := compared.Explain(t.Context(), s.client, x.isolation)
			if (x.why == "") != (err == nil) || err != nil && !strings.Contains(err.Error(), x.why) {
				t.Errorf("error %v, want %q", err, x.why)
			}
			if diff := cmp.Diff(x.want, got[0].String()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if known := got[0].Between != ""; known != (x.why == "") {
				t.Errorf("between %q, error %v: only what could be read is known", got[0].Between, err)
			}
			if compared[0].Between != "" {
				t.Error("the comparison itself has changed")
			}
		})
	}
}

// Compaction removes records that were once readable. So the remaining records do not prove that
// no consumer read one.
func TestExplainKnowsThatCompactionLeavesGaps(t *testing.T) {
	t.Parallel()
	cluster, s := newKfakeSource(t, 1)
	s.create("orders", 1, map[string]*string{"cleanup.policy": new("compact")})
	if err := s.client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Key: []byte("only once"), Value: []byte("v")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	s.write(s.client, orders(0), 6)
	cluster.Compact() // leaves the first record, and the last one of each of the two keys
	compared := flinkstate.Compare([]offsetmap.Position{{TopicPartition: orders(0), Next: c(2)}}, map[offsetmap.TopicPartition]offsetmap.NextOffset{orders(0): c(4)})
	got, err := compared.Explain(t.Context(), s.client, offsetmap.ReadCommitted)
	if err != nil || got[0].Between != flinkstate.BetweenGaps || got[0].Between.Hollow() {
		t.Errorf("%s, %v", got, err)
	}
}

func TestExplainIsBounded(t *testing.T) {
	t.Parallel()
	_, s := newKfakeSource(t, 1)
	s.create("orders", 3, nil)
	s.begin(orders(0), 1)(kgo.TryCommit)
	s.begin(orders(1), 1)(kgo.TryCommit)
	s.write(s.client, orders(2), 3)
	compared := flinkstate.Compare([]offsetmap.Position{
		{TopicPartition: orders(0), Next: c(1)}, {TopicPartition: orders(1), Next: c(0)}, {TopicPartition: orders(2), Next: c(2)},
	}, map[offsetmap.TopicPartition]offsetmap.NextOffset{orders(0): c(2), orders(1): c(2), orders(2): c(2)})
	got, err := compared.Explain(t.Context(), s.client, offsetmap.ReadUncommitted, flinkstate.WithMostOffsets(1))
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(got)
	if err != nil {
		t.Fatal(err)
	}
	want := `[{"topic":"orders","partition":0,"next":1,"committed":2,"relation":"ahead","by":1,"between":"transaction-markers"},` +
		`{"topic":"orders","partition":1,"next":0,"committed":2,"relation":"ahead","by":2},` +
		`{"topic":"orders","partition":2,"next":2,"committed":2,"relation":"equal"}]`
	if diff := cmp.Diff(want, string(text)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if got, want := got.String(), "1 equal, 2 ahead by at most 2 (1 only by transaction markers or aborted records)"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if again := compared.WithBetween(got); !cmp.Equal(again, got, cmp.Comparer(func(a, b flinkstate.Compared) bool { return a == b })) {
		t.Errorf("taken over: %v, want %v", again, got)
	}
	moved := flinkstate.Compare([]offsetmap.Position{{TopicPartition: orders(0), Next: c(0)}}, map[offsetmap.TopicPartition]offsetmap.NextOffset{orders(0): c(1)})
	if taken := moved.WithBetween(got); taken[0].Between != "" {
		t.Errorf("of other offsets: %s", taken)
	}
	if got, err := compared.Explain(t.Context(), s.client, offsetmap.ReadUncommitted, flinkstate.WithExplainTimeout(0)); err == nil || got[0].Between != "" {
		t.Errorf("no time: %v, %v", got, err)
	}
}

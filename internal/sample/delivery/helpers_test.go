package delivery_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/goleak"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestMain(m *testing.M) {
	harness.Setup(4)
	goleak.VerifyTestMain(m)
}

const orders = "orders"

// side is one cluster in memory.
type side struct {
	t      testing.TB
	fake   *kfake.Cluster
	client *kgo.Client
}

// testEnv is two clusters, and what an old job has done between them.
type testEnv struct {
	t              testing.TB
	source, target *side
	bounds         preflight.DeliveryBounds
	isolation      offsetmap.Isolation
	running        bool
	compacted      bool // of both sides
	sample         func(preflight.DeliverySample)
	from           map[offsetmap.TopicPartition]offsetmap.NextOffset
	tails          map[offsetmap.TopicPartition]preflight.Tail
}

func newTestEnv(t testing.TB, partitions int32) *testEnv {
	t.Helper()
	env := &testEnv{t: t, source: newSide(t), target: newSide(t), isolation: offsetmap.ReadUncommitted}
	env.source.create(partitions, nil)
	env.target.create(partitions, nil)
	return env
}

func newSide(t testing.TB) *side {
	t.Helper()
	c, err := fakekafka.NewCluster(kfake.NumBrokers(2))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	s := &side{t: t, fake: c}
	s.client = s.connect()
	return s
}

func (s *side) options() []kgo.Opt {
	return []kgo.Opt{kgo.SeedBrokers(s.fake.ListenAddrs()...), kgo.RetryTimeout(time.Second), kgo.RequestRetries(2)}
}

func (s *side) connect(opts ...kgo.Opt) *kgo.Client {
	s.t.Helper()
	cl, err := kgo.NewClient(append(append(s.options(), kgo.RecordPartitioner(kgo.ManualPartitioner())), opts...)...)
	s.must(err)
	s.t.Cleanup(cl.Close)
	return cl
}

func (s *side) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *side) create(partitions int32, configs map[string]string) {
	s.t.Helper()
	s.must(s.fake.CreateTopic(orders, partitions, configs))
}

func (s *side) write(rs ...*kgo.Record) {
	s.t.Helper()
	s.must(s.client.ProduceSync(s.t.Context(), changed(rs, func(*kgo.Record) {})...).FirstErr())
}

func (s *side) deleteBefore(partition int32, offset int64) {
	s.t.Helper()
	o := kadm.Offsets{}
	o.AddOffset(orders, partition, offset, -1)
	resp, err := kadm.NewClient(s.client).DeleteRecords(s.t.Context(), o)
	s.must(err)
	s.must(resp.Error())
}

// began is when the first records were written, some days ago.
var began = time.Now().Add(-72 * time.Hour).Truncate(time.Millisecond)

// record is record n of a source partition: one a second.
func record(partition int32, n int) *kgo.Record {
	return &kgo.Record{
		Topic: orders, Partition: partition, Timestamp: began.Add(time.Duration(n) * time.Second),
		Key: fmt.Appendf(nil, "key-%d", n%3), Value: fmt.Appendf(nil, "value %d/%d", partition, n),
		Headers: []kgo.RecordHeader{{Key: "trace", Value: fmt.Appendf(nil, "%d", n)}},
	}
}

func records(partition int32, from, to int) []*kgo.Record {
	var out []*kgo.Record
	for n := from; n < to; n++ {
		out = append(out, record(partition, n))
	}
	return out
}

func copied(r *kgo.Record) *kgo.Record {
	return &kgo.Record{Topic: r.Topic, Partition: r.Partition, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: r.Timestamp}
}

// changed are copies of the records, each changed by a function.
func changed(rs []*kgo.Record, by func(*kgo.Record)) []*kgo.Record {
	out := make([]*kgo.Record, len(rs))
	for i, r := range rs {
		out[i] = copied(r)
		by(out[i])
	}
	return out
}

func tp(partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: orders, Partition: partition}
}

func at(t testing.TB, partition int32, c int64) offsetmap.Position {
	t.Helper()
	next, err := offsetmap.Next(c)
	if err != nil {
		t.Fatal(err)
	}
	return offsetmap.Position{TopicPartition: tp(partition), Next: next}
}

// check runs the delivery check at the positions.
func (env *testEnv) check(positions ...offsetmap.Position) map[offsetmap.TopicPartition]preflight.Delivery {
	env.t.Helper()
	return env.checkWith(env.reader(), positions...)
}

func (env *testEnv) reader() *delivery.Reader {
	return delivery.New(env.source.options(), env.target.options(), env.bounds)
}

// request returns a request for the positions, without their ranges.
func (env *testEnv) request(positions []offsetmap.Position) preflight.DeliveryRequest {
	compacted := func(string) bool { return env.compacted }
	return preflight.DeliveryRequest{
		Positions: positions, From: env.from, TargetTopic: func(topic string) string { return topic }, Isolation: env.isolation, TargetTails: env.tails,
		MayBeCompacted: compacted, SourceMayBeCompacted: compacted, Sample: env.sample, Running: env.running,
	}
}

func (env *testEnv) checkWith(reader preflight.DeliveryReader, positions ...offsetmap.Position) map[offsetmap.TopicPartition]preflight.Delivery {
	env.t.Helper()
	request := env.request(positions)
	var err error
	request.Ranges, err = kafkaread.Ranges(env.t.Context(), kadm.NewClient(env.source.client), orders)
	env.source.must(err)
	got, err := reader.Deliveries(env.t.Context(), request)
	if err != nil {
		env.t.Fatal(err)
	}
	if len(got) != len(positions) {
		env.t.Errorf("%d deliveries of %d positions", len(got), len(positions))
	}
	return got
}

// one runs the delivery check at C in partition 0.
func (env *testEnv) one(c int64) preflight.Delivery {
	env.t.Helper()
	return env.check(at(env.t, 0, c))[tp(0)]
}

package preflight_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestTransactionStartsAreOfTheTransactionAskedFor(t *testing.T) {
	t.Parallel()
	l, orders := newLab(t, setup{}), tp("orders", 0)
	producer, err := kgo.NewClient(kgo.SeedBrokers(l.source.ListenAddrs()...), kgo.TransactionalID("tx"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	l.must(err)
	defer producer.Close()
	l.must(producer.BeginTransaction())
	record := &kgo.Record{Topic: "orders"}
	l.must(producer.ProduceSync(t.Context(), record).FirstErr())
	for name, c := range map[string]struct {
		offset, start int64
		partition     int32
		told          bool
	}{
		"told":                 {record.Offset, 1000, 0, true},
		"from another offset":  {record.Offset - 1, 1000, 0, false},
		"without a start":      {record.Offset, -1, 0, false},
		"of another partition": {record.Offset, 1000, 1, false},
	} {
		mend := described(l.source, record.ProducerID, func(s *kmsg.DescribeTransactionsResponseTransactionState) {
			s.State, s.StartTimestamp = "Ongoing", c.start
			s.Topics = []kmsg.DescribeTransactionsResponseTransactionStateTopic{{Topic: "orders", Partitions: []int32{c.partition}}}
		})
		starts, err := preflight.TransactionStarts(t.Context(), l.probe.Source, map[offsetmap.TopicPartition]offsetmap.NextOffset{orders: next(c.offset)})
		if at, told := starts[orders]; err != nil || told != c.told || told && !at.Equal(time.UnixMilli(c.start)) {
			t.Errorf("%s: %v, %v", name, starts, err)
		}
		mend()
	}
}

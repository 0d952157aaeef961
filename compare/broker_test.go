package compare_test

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// silentFrom answers the fetches from an offset on without data and without an error, as Kafka
// does when a read from tiered storage is late. It does so the given number of times, or for ever
// if that is negative. Other fetches return one batch.
func (c *cluster) silentFrom(offset, end int64, times int) *cluster {
	c.broker.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.broker.KeepControl()
		req := r.(*kmsg.FetchRequest)
		asked := &req.Topics[0].Partitions[0]
		if asked.PartitionMaxBytes = 1; asked.FetchOffset < offset || times == 0 {
			return nil, nil, false
		}
		times--
		resp, part := req.ResponseKind().(*kmsg.FetchResponse), kmsg.NewFetchResponseTopicPartition()
		part.HighWatermark, part.LastStableOffset = end, end
		resp.Topics = []kmsg.FetchResponseTopic{{Topic: req.Topics[0].Topic, TopicID: req.Topics[0].TopicID, Partitions: []kmsg.FetchResponseTopicPartition{part}}}
		return resp, nil, true
	})
	return c
}

// eachMethod runs a test for each method of comparison. Its function starts a cluster with a topic for that method.
func eachMethod(t *testing.T, test func(t *testing.T, ignore compare.Ignore, start func() *cluster)) {
	t.Helper()
	for name, tt := range map[string]struct {
		ignore compare.Ignore
		policy string
	}{"in order": {0, "delete"}, "repartitioned": {compare.IgnorePartition, "delete"}, "compacted": {0, "compact"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				test(t, tt.ignore, func() *cluster {
					c := start(t, 1)
					check(t, c.broker.DeleteTopic("orders"))
					check(t, c.broker.CreateTopic("orders", 1, map[string]string{"cleanup.policy": tt.policy}))
					return c
				})
			})
		})
	}
}

func TestASilentBrokerLeavesItsRecordsUnread(t *testing.T) {
	t.Parallel()
	eachMethod(t, func(t *testing.T, ignore compare.Ignore, start func() *cluster) {
		halves := func() *cluster { return start().write(orders(0, 50)).write(orders(50, 100)) }
		for side, o := range map[string]compare.Options{
			"source": options(halves().silentFrom(50, 100, -1), start().write(orders(0, 50))),
			"target": options(halves(), halves().silentFrom(50, 100, -1)),
		} {
			o.Ignore, o.Wait = ignore, 10*time.Second
			r := run(t, o, compare.NotProven)
			if reason := r.Partitions[0].Reason; r.Missing > 0 || !strings.Contains(reason, "no batch") || strings.Contains(reason, "not on the target") {
				t.Errorf("a silent %s: %d missing, and the reason %q; want it to say only what was not read", side, r.Missing, reason)
			}
		}
	})
}

func TestABrokerThatRecoversIsReadToTheEnd(t *testing.T) {
	t.Parallel()
	eachMethod(t, func(t *testing.T, ignore compare.Ignore, start func() *cluster) {
		source := start().write(orders(0, 50)).write(orders(50, 100)).silentFrom(50, 100, 8)
		target := start().write(orders(0, 100))
		target.broker.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Err: kerr.UnknownServerError, Count: 3})
		o := options(source, target)
		o.Ignore = ignore
		run(t, o, compare.Proven)
	})
}

func TestWriteMissingFailsAtASilentSource(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 1).write(orders(0, 50)).write(orders(50, 100))
		r := run(t, options(source, start(t, 1).write(orders(0, 40), orders(60, 100))), compare.Failed)
		source.silentFrom(50, 100, -1)
		if n, err := r.WriteMissing(t.Context(), io.Discard, source.options); n != 10 || !errors.Is(err, kafkaread.ErrNoBatch) {
			t.Errorf("%d records were written, with the error %v; want 10 and an error", n, err)
		}
	})
}

// The producer's next transaction is committed, and the target lacks it.
func TestATransactionThatIsListedTwiceHidesNoLaterRecords(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1).write(orders(0, 10)), start(t, 1).write(orders(0, 10))
		direct := source.client
		producer, err := kgo.NewClient(append([]kgo.Opt{kgo.TransactionalID("writer")}, source.options...)...)
		check(t, err)
		defer producer.Close()
		source.client = producer
		for i, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
			check(t, producer.BeginTransaction())
			source.write(orders(10*i+10, 10*i+20))
			check(t, producer.EndTransaction(t.Context(), end))
		}
		whole := kmsg.NewPtrFetchRequest()
		topics, err := source.admin.ListTopics(t.Context(), "orders")
		check(t, err)
		part := kmsg.NewFetchRequestTopicPartition()
		whole.IsolationLevel, part.PartitionMaxBytes = 1, 1<<20
		whole.Topics = []kmsg.FetchRequestTopic{{Topic: "orders", TopicID: topics["orders"].ID, Partitions: []kmsg.FetchRequestTopicPartition{part}}}
		answer, err := whole.RequestWith(t.Context(), direct.Broker(0))
		check(t, err)
		got := &answer.Topics[0].Partitions[0]
		got.AbortedTransactions = append(got.AbortedTransactions, got.AbortedTransactions[0])
		source.broker.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
			source.broker.KeepControl()
			return answer, nil, r.(*kmsg.FetchRequest).Topics[0].Partitions[0].FetchOffset < got.HighWatermark
		})
		if r := run(t, options(source, target), compare.NotProven); r.Records != 20 {
			t.Errorf("%d source records, want 20", r.Records)
		}
	})
}

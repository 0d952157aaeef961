package migration

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Kafka before 3.9.2 can remove the last batch of a compacted log.
func TestForgetEmptyAwaitsNoCopyOfABatchThatCompactionRemoved(t *testing.T) {
	t.Parallel()
	source, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()
	source.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		source.KeepControl()
		asked, part := r.(*kmsg.FetchRequest).Topics[0], kmsg.NewFetchResponseTopicPartition()
		part.HighWatermark, part.LastStableOffset = 10, 10
		resp := r.ResponseKind().(*kmsg.FetchResponse)
		resp.Topics = []kmsg.FetchResponseTopic{{Topic: asked.Topic, TopicID: asked.TopicID, Partitions: []kmsg.FetchResponseTopicPartition{part}}}
		return resp, nil, true
	})
	tp := offsetmap.TopicPartition{Topic: "orders"}
	f := &firstCopies{m: new(Migration), plan: new(offsetmap.Plan), busy: map[offsetmap.TopicPartition]awaitedCopy{tp: {source: tp, from: 9, to: 10}}}
	f.m.source.Options = []kgo.Opt{kgo.SeedBrokers(source.ListenAddrs()...), kgo.RetryTimeout(time.Second)}
	if f.forgetEmpty(t.Context()); len(f.busy) != 0 {
		t.Error("the partition is still busy, want it to be idle")
	}
}

package migration

import (
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestSharedMeter_CountsOnlyCopies(t *testing.T) {
	t.Parallel()
	cluster, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "from", "to"))
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	now := time.Now()
	write := func(topic, prefix string, from, to int) {
		var records []*kgo.Record
		for i := from; i < to; i++ {
			records = append(records, &kgo.Record{Topic: topic, Value: []byte(prefix + strconv.Itoa(i)), Timestamp: now})
		}
		if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	row := offsetmap.Row{TopicPartition: partitionOf("from", 0), TargetTopic: "to"}
	meter := sharedMeter{source: client, target: client, partitions: []*sharedPartition{{Row: row}}}
	want := func(when string, lag int64) {
		t.Helper()
		if tasks, err := meter.sample(t.Context()); err != nil || tasks[0].lag != lag {
			t.Errorf("%s: got %+v and %v; want a lag of %d", when, tasks, err, lag)
		}
	}

	const orders = lag.NewestRecords + 10
	write("from", "order", 0, orders)
	write("to", "order", 0, 4)
	write("to", "local", 0, 50)
	want("in a stall", orders-4)
	write("to", "local", 0, lag.NewestRecords+1)
	want("after many records of another producer", orders-4)
	write("to", "order", 4, orders-3)
	write("to", "local", 0, 20*lag.NewestRecords+1)
	want("if the copies are far from the target's end", 3)
	write("to", "order", orders-3, orders)
	want("after the last copy", 0)
}

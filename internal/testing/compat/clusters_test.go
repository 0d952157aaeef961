package compat_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

// cluster starts a broker with the topic orders, and returns a function
// that writes the records from..to-1 to one of its partitions.
func cluster(t *testing.T, id string, partitions int32, stamp time.Time, opts ...kfake.Opt) (address string, produce func(partition int32, from, to int)) {
	t.Helper()
	c := must(fakekafka.NewCluster(append(opts, kfake.NumBrokers(1), kfake.ClusterID(id), kfake.SeedTopics(partitions, "orders"))...))
	t.Cleanup(c.Close)
	client := must(kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner())))
	t.Cleanup(client.Close)
	return c.ListenAddrs()[0], func(partition int32, from, to int) {
		for n := from; n < to; n++ {
			r := &kgo.Record{Topic: "orders", Partition: partition, Value: fmt.Appendf(nil, "order %d-%d", partition, n), Timestamp: stamp}
			if err := client.ProduceSync(t.Context(), r).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

//go:build e2e

package delivery_test

import (
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

func BenchmarkOnRealBrokers(b *testing.B) {
	l := lab.Start(b, lab.Options{BrokersOnly: true})
	for _, partitions := range []int32{6, 1000, 5000} {
		b.Run(strconv.Itoa(int(partitions)), func(b *testing.B) {
			benchmarkJobs(b, []kgo.Opt{kgo.SeedBrokers(l.Source.Bootstrap)}, []kgo.Opt{kgo.SeedBrokers(l.Target.Bootstrap)}, partitions)
		})
	}
}

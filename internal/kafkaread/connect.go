package kafkaread

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/internal/parallel"
)

// NewClient returns a client that consumes nothing by itself, and saves the round trips that
// reading does not need. The options take precedence, except for the topics to consume.
func NewClient(options ...kgo.Opt) (*kgo.Client, error) {
	// A broker refuses a version of ApiVersions that it does not know, and the client asks again.
	// Brokers know version 3 since Kafka 2.4.
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(int16(kmsg.ApiVersions), 3)
	return kgo.NewClient(slices.Concat([]kgo.Opt{kgo.MaxVersions(versions), kgo.DisableClientMetrics()}, options, []kgo.Opt{kgo.ConsumeTopics()})...)
}

// Connect opens the connections on which the client sends one kind of request to the brokers. A
// connection takes two round trips, and more with TLS and SASL, which can overlap with other work.
// Failures are left for the requests to retry and report.
func Connect(ctx context.Context, client *kgo.Client, kind kmsg.Key, brokers []int32) {
	parallel.Each(len(brokers), len(brokers), func(i int) {
		_, _ = client.Broker(int(brokers[i])).Request(ctx, unsent{kind.Request()})
	})
}

// unsent is a request of a version that no broker has. franz-go connects before it finds that out.
type unsent struct{ kmsg.Request }

func (unsent) MaxVersion() int16 { return -1 }

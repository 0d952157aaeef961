package proof

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Connection is a client that reads records, and its Fetcher. Runs that follow each other
// can share one, which saves them the round trips to connect and to find the leaders.
type Connection struct {
	Client  *kgo.Client
	Fetcher *kafkaread.Fetcher

	own bool // a run has created the client for itself
}

// connect returns the cluster's Connection. It creates one if there is none, or if the client
// must keep a pace. The caller closes it.
func (c *Cluster) connect(w sideID, p *pace) (Connection, error) {
	conn := c.Connection
	if conn.Client == nil || p != nil {
		client, err := kafkaread.NewClient(slices.Concat(c.Options, p.options())...)
		if err != nil {
			return Connection{}, fmt.Errorf("%s client: %w", w, err)
		}
		conn = Connection{Client: client, Fetcher: kafkaread.NewFetcher(client), own: true}
	}
	if conn.Client.OptValue(kgo.ConsumerGroup) != "" {
		conn.close()
		return Connection{}, fmt.Errorf("%s client: the options name a consumer group, but a proof joins none", w)
	}
	return conn, nil
}

func (c Connection) close() {
	if c.own {
		c.Client.Close()
	}
}

// measure is like [kafkaread.Ranges], but its first call returns the caller's Ranges, if there are any.
func (c *Cluster) measure(ctx context.Context, topics []string) (map[offsetmap.TopicPartition]offsetmap.Range, error) {
	if known := c.Ranges; known != nil {
		c.Ranges = nil
		return known, nil
	}
	return kafkaread.Ranges(ctx, c.Admin, topics...)
}

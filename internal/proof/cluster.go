package proof

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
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

var _ kgo.HookBrokerRead = (*pace)(nil)

// pace limits the bytes per second that all clients fetch together. The clients report the
// bytes that their connections read. Before each fetch, a reader waits until those bytes fit
// the rate.
type pace struct {
	limit int64

	mu        sync.Mutex
	bytesRead int64     // bytes read since the last wait
	next      time.Time // the time at which all earlier bytes fit the rate
}

// newPace returns nil if there is no limit. The methods of a nil pace do nothing.
func newPace(bytesPerSecond int64) *pace {
	if bytesPerSecond == 0 {
		return nil
	}
	return &pace{limit: bytesPerSecond}
}

// Bounds on the fetch size of a rate-limited client.
const (
	minFetch = 16 << 10
	maxFetch = 4 << 20
)

// options limits each fetch to the client's share of one second. A broker still returns
// at least one whole batch, however large.
func (p *pace) options() []kgo.Opt {
	if p == nil {
		return nil
	}
	most := int32(min(max(p.limit/2, minFetch), maxFetch))
	return []kgo.Opt{kgo.WithHooks(p), kgo.FetchMaxBytes(most), kgo.FetchMaxPartitionBytes(most)}
}

// OnBrokerRead counts the bytes of fetch responses.
func (p *pace) OnBrokerRead(_ kgo.BrokerMetadata, key int16, bytesRead int, _, _ time.Duration, _ error) {
	if key != int16(kmsg.Fetch) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bytesRead += int64(bytesRead)
}

// wait blocks until the bytes read so far fit the rate.
func (p *pace) wait(ctx context.Context) {
	if p == nil {
		return
	}
	p.mu.Lock()
	now := time.Now()
	if p.next.Before(now) {
		p.next = now
	}
	p.next = p.next.Add(time.Duration(float64(p.bytesRead) / float64(p.limit) * float64(time.Second)))
	p.bytesRead = 0
	until := time.Until(p.next)
	p.mu.Unlock()
	if until <= 0 {
		return
	}
	_ = ctxtime.Sleep(ctx, until) // the caller checks ctx
}

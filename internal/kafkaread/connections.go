package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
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

const (
	// A Stream has at most laneConnections to one broker, and at most extraConnections in
	// addition to those of its client.
	laneConnections, extraConnections = 8, 16
	// connectionBytes is the smallest response that is worth a connection of its own. A broker's
	// send buffer holds 100 KB by default, so a larger response takes several round trips.
	connectionBytes = 128 << 10
)

// connection is a connection for fetches. A broker answers the requests of one connection one
// after the other, and a client has only one to each broker, so an extra connection has its own
// client. The Stream's mutex guards broker and flying.
type connection struct {
	broker  *kgo.Broker // nil until the connection is ready
	extra   *kgo.Client // nil for the Fetcher's client
	flying  int
	closing sync.Once
}

func (c *connection) close() {
	if c.extra != nil {
		c.closing.Do(c.extra.Close)
	}
}

// failed closes an extra connection, and returns the failure for the spans of a request. The
// failure of an extra connection is never permanent, because the Fetcher's client can take its place.
func (c *connection) failed(err error) error {
	if c.extra == nil {
		return err
	}
	c.close()
	return errors.New(err.Error())
}

// connection returns the lane's least busy connection. If that one is busy,
// it opens another for later requests.
func (s *Stream) connection(ctx context.Context, l *lane) *connection {
	best := l.conns[0]
	for _, c := range l.conns {
		if c.broker != nil && c.flying < best.flying {
			best = c
		}
	}
	most := laneConnections
	if s.Lean {
		most = extraConnections
	}
	if best.flying > 0 && l.large && s.fastest >= distantLatency && len(l.conns) < min(most, l.flying+1) && s.extras < extraConnections {
		c := new(connection)
		l.conns = append(l.conns, c)
		s.extras++
		s.running.Go(func() { s.open(ctx, l, c) })
	}
	return best
}

// open makes an extra connection ready. If the broker refuses it, the others are used without it.
func (s *Stream) open(ctx context.Context, l *lane, c *connection) {
	f := s.fetcher
	if cmp.Or(f.Client.OptValue(kgo.ConsumerGroup), "") != "" || cmp.Or(f.Client.OptValue(kgo.ShareGroup), "") != "" {
		return // a second client would join the group
	}
	client, err := kgo.NewClient(slices.Concat(f.Client.Opts(), []kgo.Opt{
		kgo.SeedBrokers(f.address(l.broker)), kgo.ConsumeTopics(), kgo.ConsumePartitions(nil), kgo.DisableClientMetrics(),
	})...)
	if err != nil {
		return
	}
	broker := client.SeedBrokers()[0]
	if _, err := broker.Request(ctx, (&request{lane: l, limit: 1}).message(s.Isolation)); err != nil { // it names no partition
		client.Close()
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	c.broker = broker
	c.extra = client
}

// disconnect closes the extra connections, once no request is in flight.
func (s *Stream) disconnect() {
	var extras []*connection
	s.mu.Lock()
	for _, l := range s.lanes {
		extras = append(extras, l.conns[1:]...)
		l.conns = slices.Clip(l.conns[:1])
	}
	s.extras = 0
	s.mu.Unlock()
	for _, c := range extras {
		c.close()
	}
}

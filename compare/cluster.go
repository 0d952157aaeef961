package compare

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// cluster is the source or the target, as a round has last measured it.
type cluster struct {
	side   string
	client *kgo.Client // for everything but fetches
	reader *kgo.Client // for the engine's fetches
	engine proof.Cluster

	kafkaread.Cluster
	logs        map[offsetmap.TopicPartition]span
	unmeasured  error
	undescribed map[string]error // why the settings of a topic are unknown, or nil
}

// span is the readable offsets start..end-1 of a log. From is the first offset at or after
// Options.Since. An open transaction hides the offsets end..written-1.
type span struct{ start, from, end, written int64 }

func connect(side string, options []kgo.Opt, isolation offsetmap.Isolation) (*cluster, error) {
	client, err := kafkaread.NewClient(options...)
	if err != nil {
		return nil, invalidf("%s: %w", side, err)
	}
	// A client opens its connections to one broker one after the other, so two clients are ready sooner.
	reader, _ := kafkaread.NewClient(options...) // only invalid options are an error
	engine := proof.Cluster{Options: options, Isolation: isolation, Admin: kadm.NewClient(client)}
	return &cluster{side: side, client: client, reader: reader, engine: engine}, nil
}

func (c *cluster) close() {
	c.client.Close()
	c.reader.Close()
}

// describe reads the partitions of the topics. Meanwhile, the engine's client finds their leaders.
func (c *cluster) describe(ctx context.Context, topics []string) (err error) {
	finding, stop := context.WithCancel(ctx)
	defer stop()
	c.engine.Fetcher = kafkaread.NewFetcher(c.reader) // a round finds the leaders and the topic ids again
	c.logs = map[offsetmap.TopicPartition]span{}
	parallel.Do(func() { c.engine.Fetcher.Prepare(finding, topics...) }, func() {
		if c.Cluster, err = kafkaread.Topics(ctx, c.engine.Admin, topics...); errors.Is(err, kafkaread.ErrNoClusterID) {
			err = nil
		} else if err != nil {
			stop()
		}
	})
	if _, denied := errors.AsType[*kadm.AuthError](err); denied {
		return fmt.Errorf("%s: %w", c.side, err)
	} else if err != nil {
		return &ClusterError{c.side, err}
	}
	for _, name := range topics {
		if t := c.Topics[name]; t.Err != nil && !t.Missing() {
			return fmt.Errorf("%s topic %s: %w", c.side, name, t.Err)
		}
	}
	return nil
}

// dial opens the connections to the leaders in the background.
func (c *cluster) dial(ctx context.Context, wg *sync.WaitGroup) {
	leaders, reader := c.Leaders, c.reader
	wg.Go(func() { kafkaread.Connect(ctx, c.client, kmsg.ListOffsets, leaders) })
	wg.Go(func() { kafkaread.Connect(ctx, reader, kmsg.Fetch, leaders) })
}

// readSettings reads the settings of those topics that exist.
func (c *cluster) readSettings(ctx context.Context) (err error) {
	existing := slices.DeleteFunc(collect.SortedKeys(c.Topics), func(name string) bool { return c.Topics[name].Missing() })
	if c.engine.Topics, c.undescribed, err = proof.DescribeOrAssume(ctx, c.client, existing...); err != nil {
		return fmt.Errorf("%s: %w", c.side, err)
	}
	return nil
}

// measure reads the bounds of every partition. One that cannot be measured keeps its earlier bounds
// of the round, or is not in logs.
func (c *cluster) measure(ctx context.Context, since time.Time) error {
	c.engine.Ranges, c.unmeasured = kafkaread.Bounds(ctx, c.client, c.AllPartitions()...)
	for tp, r := range c.engine.Ranges {
		start, end := offsetOf(r.Start), offsetOf(r.End)
		if c.engine.Isolation == offsetmap.ReadCommitted {
			end = max(start, offsetOf(r.Stable))
		}
		c.logs[tp] = span{start, start, end, offsetOf(r.End)}
	}
	if since.IsZero() {
		return ctx.Err()
	}
	listed, err := kafkaread.Since(ctx, c.client, since.UnixMilli(), collect.KeysInOrder(c.logs)...)
	if err != nil {
		return fmt.Errorf("%s: find the offsets at %s: %w", c.side, since.Format(time.RFC3339), err)
	}
	for tp, s := range c.logs {
		s.from = listed[tp].OrEnd(s.written)
		c.logs[tp] = s
	}
	return nil
}

// log returns the bounds of a partition, or why they are not known.
func (c *cluster) log(tp offsetmap.TopicPartition) (span, error) {
	s, measured := c.logs[tp]
	switch t := c.Topics[tp.Topic]; {
	case measured:
		return s, nil
	case t.Missing():
		return s, hint.Next(fmt.Errorf("the %s has %w %s", c.side, ErrNoTopic, tp.Topic),
			"check the topic's name; if the copy has another name, [[give it in Options.Topics||use --topic SOURCE=TARGET or --target-prefix]]; "+
				"if it is not meant to be copied, leave it out with [[Selection.Exclude||--exclude REGEX]]")
	case !t.Has(tp.Partition):
		return s, fmt.Errorf("the %s has %w %s", c.side, ErrNoPartition, tp)
	}
	return s, fmt.Errorf("the %s offsets of %s could not be read: %w", c.side, tp, kafkaread.WhyUnmeasured(c.unmeasured, tp))
}

// identity distinguishes a topic from all others, and from a recreated one if the brokers
// have topic ids.
func (c *cluster) identity(topic string) string {
	return fmt.Sprintf("%s/%s/%s", c.ClusterID, topic, c.Topics[topic].ID)
}

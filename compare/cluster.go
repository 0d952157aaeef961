package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// cluster is the source or the target, as it was at the start of a round.
type cluster struct {
	side   string
	client *kgo.Client
	engine proof.Cluster

	kafkaread.Cluster
	logs       map[offsetmap.TopicPartition]span
	unmeasured *kafkaread.UnmeasuredError
}

// span is the readable offsets start..end-1 of a log. From is the first offset at or after
// Options.Since. An open transaction hides the offsets end..written-1.
type span struct{ start, from, end, written int64 }

func connect(side string, options []kgo.Opt, isolation offsetmap.Isolation) (*cluster, error) {
	client, err := kgo.NewClient(options...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", side, err)
	}
	return &cluster{side: side, client: client, engine: proof.Cluster{Options: options, Isolation: isolation, Admin: kadm.NewClient(client)}}, nil
}

// describe reads the partitions and the settings of those topics that exist.
func (c *cluster) describe(ctx context.Context, topics []string, configs func(context.Context, proof.Admin, ...string) (map[string]proof.Topic, error)) (err error) {
	if c.Cluster, err = kafkaread.Topics(ctx, c.engine.Admin, topics...); err != nil && !errors.Is(err, kafkaread.ErrNoClusterID) {
		return fmt.Errorf("%s: %w", c.side, err)
	}
	var existing []string
	for _, name := range topics {
		switch t := c.Topics[name]; {
		case t.Err == nil:
			existing = append(existing, name)
		case !t.Missing():
			return fmt.Errorf("%s topic %s: %w", c.side, name, t.Err)
		}
	}
	c.engine.Topics, err = configs(ctx, c.engine.Admin, existing...)
	return err
}

// measure reads the bounds of every partition. One that cannot be measured is not in logs.
func (c *cluster) measure(ctx context.Context, since time.Time) error {
	ranges, err := kafkaread.Ranges(ctx, c.engine.Admin, slices.Sorted(maps.Keys(c.engine.Topics))...)
	if c.unmeasured = nil; err != nil && !errors.As(err, &c.unmeasured) {
		return fmt.Errorf("%s: %w", c.side, err)
	}
	c.logs = make(map[offsetmap.TopicPartition]span, len(ranges))
	for tp, r := range ranges {
		written := offsetOf(r.End)
		if c.engine.Isolation == offsetmap.ReadCommitted {
			r.End = r.Stable
		}
		if start, end := offsetOf(r.Start), offsetOf(r.End); min(start, end, written) >= 0 {
			c.logs[tp] = span{start, start, max(start, end), max(start, written)}
		}
	}
	if since.IsZero() {
		return ctx.Err()
	}
	listed, err := kafkaread.Since(ctx, c.client, since.UnixMilli(), slices.Collect(maps.Keys(c.logs))...)
	if err != nil {
		return fmt.Errorf("%s: find the offsets at %s: %w", c.side, since.Format(time.RFC3339), err)
	}
	for tp, s := range c.logs {
		if s.from = s.written; !listed[tp].Offset.IsNone() {
			s.from = min(offsetOf(listed[tp].Offset), s.written)
		}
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
		return s, fmt.Errorf("the %s has %w %s", c.side, ErrNoTopic, tp.Topic)
	case !t.Has(tp.Partition):
		return s, fmt.Errorf("the %s has %w %s; if the copy repartitions records, ignore partition numbers", c.side, ErrNoPartition, tp)
	}
	return s, fmt.Errorf("the %s offsets of %s could not be read: %w", c.side, tp, cmp.Or(c.unmeasured.Reason(tp), errNoOffsets))
}

var errNoOffsets = errors.New("the broker returned none")

// identity distinguishes a topic from all others, and from a recreated one if the brokers
// have topic ids.
func (c *cluster) identity(topic string) string {
	return fmt.Sprintf("%s/%s/%s", c.ClusterID, topic, c.Topics[topic].ID)
}

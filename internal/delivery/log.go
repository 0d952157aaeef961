package delivery

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// maxConcurrentReads is how many partitions of a cluster are read at once. Their fetches share requests.
const maxConcurrentReads = 512

// errReadLimit is returned when a topic's read limit is reached.
var errReadLimit = errors.New("the read limit was reached")

// cluster reads one cluster with explicit fetch requests. A consumer would silently skip
// aborted and compacted records, so the range that was read would be unknown.
type cluster struct {
	side      string
	client    *kgo.Client
	admin     *kadm.Client
	isolation kgo.IsolationLevel
	fetcher   *kafkaread.Fetcher
	slots     chan struct{} // one for each read in progress
	described map[string]kafkaread.Topic
	ranges    map[offsetmap.TopicPartition]offsetmap.Range
}

func open(side string, opts []kgo.Opt, isolation offsetmap.Isolation) (*cluster, error) {
	// The caller's options must not turn this client into a consumer.
	client, err := kgo.NewClient(append(append([]kgo.Opt{}, opts...), kgo.ConsumeTopics(), kgo.DisableClientMetrics())...)
	if err != nil {
		return nil, fmt.Errorf("%s client: %w", side, err)
	}
	c := &cluster{side: side, client: client, admin: kadm.NewClient(client), fetcher: kafkaread.NewFetcher(client), isolation: kgo.ReadUncommitted(), slots: make(chan struct{}, maxConcurrentReads)}
	if isolation == offsetmap.ReadCommitted {
		c.isolation = kgo.ReadCommitted()
	}
	return c, nil
}

// readable returns the end offset that is visible at the isolation level.
func (c *cluster) readable(r offsetmap.Range) (int64, bool) {
	if c.isolation == kgo.ReadCommitted() {
		return r.Stable.Value()
	}
	return r.End.Value()
}

// topic is one topic of a cluster, as it was measured.
type topic struct {
	*cluster
	name       string
	partitions []int32 // sorted
	ranges     map[int32]offsetmap.Range
	budget     *budget
}

// budget bounds what is read of a topic, on both sides.
type budget struct {
	records, bytes int64
	until          time.Time

	usedRecords, usedBytes atomic.Int64
}

func (b *budget) left() bool {
	return b.usedRecords.Load() < b.records && b.usedBytes.Load() < b.bytes && time.Now().Before(b.until)
}

// allows reports whether the budget still allows this many records and bytes.
func (b *budget) allows(records, bytes int64) bool {
	return b.left() && b.usedRecords.Load()+records <= b.records && b.usedBytes.Load()+bytes <= b.bytes
}

// describe reads the partitions and leaders of all the topics at once.
func (c *cluster) describe(ctx context.Context, names []string) error {
	found, err := kafkaread.Topics(ctx, c.admin, names...)
	if _, denied := errors.AsType[*kadm.AuthError](err); denied && len(names) == 1 {
		found.Topics = map[string]kafkaread.Topic{names[0]: {Err: err}}
	} else if err != nil && !errors.Is(err, kafkaread.ErrNoClusterID) {
		return fmt.Errorf("%s: %w", c.side, err)
	}
	c.described = found.Topics
	c.fetcher.Prepare(ctx, names...)
	return nil
}

// measure reads the bounds of every described partition. A partition that fails has none.
func (c *cluster) measure(ctx context.Context) {
	var all []offsetmap.TopicPartition
	for name, t := range c.described {
		for _, partition := range t.Partitions {
			all = append(all, offsetmap.TopicPartition{Topic: name, Partition: partition})
		}
	}
	c.ranges = kafkaread.Bounds(ctx, c.client, all...)
}

func (c *cluster) topic(name string, b *budget) (*topic, error) {
	d, told := c.described[name]
	switch {
	case !told:
		return nil, fmt.Errorf("%s topic %s: the brokers returned no metadata for it", c.side, name)
	case d.Err != nil:
		return nil, fmt.Errorf("%s topic %s: %w", c.side, name, d.Err)
	}
	t := &topic{cluster: c, name: name, budget: b, partitions: d.Partitions, ranges: make(map[int32]offsetmap.Range, len(d.Partitions))}
	for _, partition := range d.Partitions {
		t.ranges[partition] = c.ranges[offsetmap.TopicPartition{Topic: name, Partition: partition}]
	}
	return t, nil
}

// maxFetchBytes is the size of one fetch, which always returns at least one batch.
const maxFetchBytes = 1 << 20

// reading says how a range is read.
type reading struct {
	most      int32 // bytes of one fetch
	compacted bool
	once      bool        // the read ends after one fetch
	skipped   func(int64) // see [kafkaread.Reading]
	free      func() bool // if not nil, whether the read is now exempt from the limits on records and bytes
}

var errFetchedOnce = errors.New("one fetch was made")

// read calls each with the readable records of from..to-1, in order, until each returns
// false. It returns the offset up to which everything was read, and the error that stopped
// it, if any.
func (t *topic) read(ctx context.Context, partition int32, from, to int64, how reading, each func(*kgo.Record) bool) (int64, error) {
	t.slots <- struct{}{}
	defer func() { <-t.slots }()
	charged := func() bool { return how.free == nil || !how.free() }
	var records int64
	fetched := false
	charge := func() { t.budget.usedRecords.Add(records); records = 0 }
	defer charge()
	at, err := t.fetcher.Read(ctx, offsetmap.TopicPartition{Topic: t.name, Partition: partition}, from, to, kafkaread.Reading{
		Isolation: t.isolation, Compacted: how.compacted, Bytes: how.most, Skipped: how.skipped,
		Ahead: func() error {
			charge()
			switch {
			case how.once && fetched:
				return errFetchedOnce
			case charged() && !t.budget.left():
				return errReadLimit
			}
			return nil
		},
		Fetched: func(bytes int) {
			fetched = true
			if charged() {
				t.budget.usedBytes.Add(int64(bytes))
			}
		},
	}, func(r *kgo.Record) bool {
		if charged() {
			records++
		}
		return each(r)
	})
	switch {
	case err == nil, errors.Is(err, errFetchedOnce):
		return at, nil
	case errors.Is(err, errReadLimit):
		return at, err
	}
	return at, fmt.Errorf("%s %w", t.side, err)
}

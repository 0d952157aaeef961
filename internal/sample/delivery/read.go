package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// maxConcurrentReads is how many partitions of a cluster are read at once. Their fetches share requests.
	maxConcurrentReads = 512
	// firstReadBytes is the size of the fetches around C, and of the first read of each range of the
	// target. Later fetches have maxFetchBytes. A fetch always returns at least one batch.
	firstReadBytes = 128 << 10
	maxFetchBytes  = 1 << 20
)

var (
	errReadLimit   = errors.New("the read limit was reached")
	errFetchedOnce = errors.New("one fetch was made")
)

// A cluster is the source or the target during one pass.
type cluster struct {
	sample.Cluster
	slots  chan struct{}                                // one for each read in progress
	epochs map[offsetmap.TopicPartition]kafkaread.Epoch // from before the first read
	ranges map[offsetmap.TopicPartition]offsetmap.Range
	cache  cache

	mu      sync.Mutex
	learned cache // receives what is read; nil unless the session reads ahead
}

func newCluster(c sample.Cluster, known cache) *cluster {
	c.Cluster = peek.NewCluster(c.Client) // a topic may have been recreated since the last pass
	return &cluster{Cluster: c, slots: make(chan struct{}, maxConcurrentReads), cache: known}
}

// describe reads the partitions and leaders of all the topics at once.
func (c *cluster) describe(ctx context.Context, names []string) error {
	err := c.Describe(ctx, names...)
	if _, denied := errors.AsType[*kadm.AuthError](err); denied && len(names) == 1 {
		c.Metadata.Topics = map[string]kafkaread.Topic{names[0]: {Err: errors.Unwrap(err)}} // without the side
	} else if err != nil && !errors.Is(err, kafkaread.ErrNoClusterID) {
		return err
	}
	c.Fetcher.Prepare(ctx, names...)
	c.epochs = c.Fetcher.Epochs()
	return nil
}

// measure reads the bounds of every described partition. A partition that fails has none. If the
// tails have the end offsets of all partitions, only the log start offsets are read.
func (c *cluster) measure(ctx context.Context, tails map[offsetmap.TopicPartition]kafkaread.Tail) {
	all := c.Metadata.AllPartitions()
	if slices.ContainsFunc(all, func(tp offsetmap.TopicPartition) bool { return tails[tp].End.IsNone() || tails[tp].Stable.IsNone() }) {
		c.ranges, _ = kafkaread.Bounds(ctx, c.Client, all...)
		return
	}
	c.ranges = make(map[offsetmap.TopicPartition]offsetmap.Range, len(all))
	for tp, start := range kafkaread.Starts(ctx, c.Client, all...) {
		r := offsetmap.Range{Start: start.Offset, Stable: tails[tp].Stable, End: tails[tp].End}
		if r.Stable.Compare(r.End) > 0 { // it was read later
			r.Stable = r.End
		}
		c.ranges[tp] = r
	}
}

// A budget bounds what is read of a topic, on both sides.
type budget struct {
	records, bytes int64
	until          time.Time

	usedRecords, usedBytes atomic.Int64
}

// allows reports whether this many more records and bytes may be read.
func (b *budget) allows(records, bytes int64) bool {
	return b.usedRecords.Load()+records <= b.records && b.usedBytes.Load()+bytes <= b.bytes && time.Now().Before(b.until)
}

// A topic is read within a budget, and from the cache where that is possible.
type topic struct {
	*sample.Topic
	cluster   *cluster
	budget    *budget
	compacted bool // compaction may remove records
}

// open returns a described topic of a cluster.
func (c *topicCheck) open(in *cluster, name string, compacted bool) (*topic, error) {
	switch described, told := in.Metadata.Topics[name]; {
	case !told:
		return nil, fmt.Errorf("%s topic %s: the brokers returned no metadata for it", in.Side, name)
	case described.Err != nil:
		return nil, fmt.Errorf("%s topic %s: %w", in.Side, name, described.Err)
	}
	t := in.NewTopic(name, in.Logs(name, in.Partitions(name), in.ranges))
	t.AsJSON = c.asJSON
	return &topic{t, in, c.budget, compacted}, nil
}

// A reading says how a span is read.
type reading struct {
	fetchBytes int32
	once       bool        // the read ends after one fetch
	free       func() bool // if not nil, whether the read is now exempt from the limits on records and bytes
	// each, if not nil, receives the readable records in order, until it returns false. The read then
	// keeps none.
	each func(*sample.Record) bool
}

// read returns the part of a span that was read, and the error that ended it early, if any.
func (t *topic) read(ctx context.Context, s sample.Span, how reading) (run, error) {
	got := run{Span: s}
	keep := how.each == nil || t.cluster.learned != nil
	skip := func(offset int64) { got.skipped = append(got.skipped, offset) }
	take := func(r *sample.Record) bool {
		if keep {
			got.records = append(got.records, r)
		}
		return how.each == nil || how.each(r)
	}
	var records, bytes int64
	var ended bool
	got.To, ended = t.cached(s.Partition).replay(s.From, s.To, skip, func(r *sample.Record) bool {
		records++
		bytes += int64(r.Size)
		return take(r)
	})
	t.budget.usedRecords.Add(records)
	t.budget.usedBytes.Add(bytes)
	var err error
	if s.From = got.To; !ended {
		got.To, err = t.fetch(ctx, s, how, skip, take)
	}
	if err == nil {
		t.learn(s.Partition, func(l *cachedLog) { l.addRun(got) })
	}
	return got, err
}

// fetch reads a span from the brokers. It returns the offset up to which everything was read.
func (t *topic) fetch(ctx context.Context, s sample.Span, how reading, skip func(int64), take func(*sample.Record) bool) (int64, error) {
	t.cluster.slots <- struct{}{}
	defer func() { <-t.cluster.slots }()
	charged := func() bool { return how.free == nil || !how.free() }
	fetched := false
	at, err := t.Scan(ctx, s, kafkaread.Reading{
		Compacted: t.compacted, Bytes: how.fetchBytes, Skipped: skip,
		Ahead: func() error {
			switch {
			case how.once && fetched:
				return errFetchedOnce
			case charged() && !t.budget.allows(1, 1):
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
	}, func(r *sample.Record) bool {
		if charged() {
			t.budget.usedRecords.Add(1)
		}
		return take(r)
	})
	if errors.Is(err, errFetchedOnce) {
		err = nil
	}
	return at, err
}

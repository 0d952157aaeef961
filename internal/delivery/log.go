package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"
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
	connection
	admin     *kadm.Client
	isolation kgo.IsolationLevel
	fetcher   *kafkaread.Fetcher
	slots     chan struct{} // one for each read in progress
	described map[string]kafkaread.Topic
	epochs    map[offsetmap.TopicPartition]kafkaread.Epoch // from before the first read
	ranges    map[offsetmap.TopicPartition]offsetmap.Range
	learned   *memory // receives what is read; nil unless the session reads ahead
}

func newCluster(to connection, isolation offsetmap.Isolation) *cluster {
	c := &cluster{connection: to, admin: kadm.NewClient(to.client), fetcher: kafkaread.NewFetcher(to.client), isolation: kgo.ReadUncommitted(), slots: make(chan struct{}, maxConcurrentReads)}
	if isolation == offsetmap.ReadCommitted {
		c.isolation = kgo.ReadCommitted()
	}
	return c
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
	hash       hasher
	compacted  bool // compaction may remove records
	reveal     bool // samples include the contents of their records
}

// view identifies a partition in a [memory], and reports whether the partition can be remembered.
func (t *topic) view(partition int32) (logView, bool) {
	tp := offsetmap.TopicPartition{Topic: t.name, Partition: partition}
	epoch, has := t.epochs[tp]
	return logView{tp, epoch, t.isolation == kgo.ReadCommitted(), t.hash.asJSON}, has && !t.compacted && !t.reveal
}

// recall returns what was read ahead of a partition, or nil.
func (t *topic) recall(partition int32) *knownLog {
	if view, ok := t.view(partition); ok {
		return t.known.logs[view]
	}
	return nil
}

// learn adds to what is remembered of a partition, if the session reads ahead.
func (t *topic) learn(partition int32, change func(*knownLog)) {
	if t.learned == nil {
		return
	}
	if view, ok := t.view(partition); ok {
		t.learned.add(view, change)
	}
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
	c.epochs = c.fetcher.Epochs()
	return nil
}

// measure reads the bounds of every described partition. A partition that fails has none. If the
// tails have the end offsets of all partitions, only the log start offsets are read.
func (c *cluster) measure(ctx context.Context, tails map[offsetmap.TopicPartition]kafkaread.Tail) {
	var all []offsetmap.TopicPartition
	for name, t := range c.described {
		for _, partition := range t.Partitions {
			all = append(all, offsetmap.TopicPartition{Topic: name, Partition: partition})
		}
	}
	if slices.ContainsFunc(all, func(tp offsetmap.TopicPartition) bool { return tails[tp].End.IsNone() || tails[tp].Stable.IsNone() }) {
		c.ranges, _ = kafkaread.Bounds(ctx, c.client, all...)
		return
	}
	c.ranges = make(map[offsetmap.TopicPartition]offsetmap.Range, len(all))
	for tp, start := range kafkaread.Starts(ctx, c.client, all...) {
		r := offsetmap.Range{Start: start.Offset, Stable: tails[tp].Stable, End: tails[tp].End}
		if r.Stable.Compare(r.End) > 0 { // it was read later
			r.Stable = r.End
		}
		c.ranges[tp] = r
	}
}

// topic returns a described topic, to be read for a check.
func (c *cluster) topic(name string, l *topicCheck, compacted bool) (*topic, error) {
	d, told := c.described[name]
	switch {
	case !told:
		return nil, fmt.Errorf("%s topic %s: the brokers returned no metadata for it", c.side, name)
	case d.Err != nil:
		return nil, fmt.Errorf("%s topic %s: %w", c.side, name, d.Err)
	}
	t := &topic{cluster: c, name: name, budget: l.budget, hash: l.hash, compacted: compacted, partitions: d.Partitions, ranges: make(map[int32]offsetmap.Range, len(d.Partitions))}
	for _, partition := range d.Partitions {
		t.ranges[partition] = c.ranges[offsetmap.TopicPartition{Topic: name, Partition: partition}]
	}
	return t, nil
}

// maxFetchBytes is the size of one fetch, which always returns at least one batch.
const maxFetchBytes = 1 << 20

// reading says how a range is read.
type reading struct {
	most    int32       // bytes of one fetch
	once    bool        // the read ends after one fetch
	skipped func(int64) // see [kafkaread.Reading]
	free    func() bool // if not nil, whether the read is now exempt from the limits on records and bytes
}

var errFetchedOnce = errors.New("one fetch was made")

// read calls each with the readable records of from..to-1, in order, until each returns
// false. It returns the offset up to which everything was read, and the error that stopped
// it, if any. A sample is valid only during the call of each, which must not change it.
func (t *topic) read(ctx context.Context, partition int32, from, to int64, how reading, each func(*sample) bool) (at int64, err error) {
	if how.skipped == nil {
		how.skipped = func(int64) {}
	}
	if t.learned != nil {
		r, skipped, take := run{from: from}, how.skipped, each
		how.skipped = func(offset int64) { r.skipped = append(r.skipped, offset); skipped(offset) }
		each = func(one *sample) bool { r.records = append(r.records, *one); return take(one) }
		defer func() {
			if r.to = at; err == nil {
				t.learn(partition, func(l *knownLog) { l.addRun(r) })
			}
		}()
	}
	var records, bytes int64
	at, ended := t.recall(partition).replay(from, to, how.skipped, func(one *sample) bool {
		records, bytes = records+1, bytes+one.size
		return each(one)
	})
	t.budget.usedRecords.Add(records)
	t.budget.usedBytes.Add(bytes)
	if ended {
		return at, nil
	}
	return t.fetch(ctx, partition, at, to, how, each)
}

// fetch is like read, but reads every record from the brokers.
func (t *topic) fetch(ctx context.Context, partition int32, from, to int64, how reading, each func(*sample) bool) (int64, error) {
	t.slots <- struct{}{}
	defer func() { <-t.slots }()
	charged := func() bool { return how.free == nil || !how.free() }
	var records int64
	var one sample
	fetched := false
	charge := func() { t.budget.usedRecords.Add(records); records = 0 }
	defer charge()
	at, err := t.fetcher.Read(ctx, offsetmap.TopicPartition{Topic: t.name, Partition: partition}, from, to, kafkaread.Reading{
		Isolation: t.isolation, Compacted: t.compacted, Bytes: how.most, Skipped: how.skipped,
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
		one = t.sample(r)
		return each(&one)
	})
	switch {
	case err == nil, errors.Is(err, errFetchedOnce):
		return at, nil
	case errors.Is(err, errReadLimit):
		return at, err
	}
	return at, fmt.Errorf("%s %w", t.side, err)
}

package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// bounds are the offsets of a log at one moment. An offset that could not be read is unknownOffset.
type bounds struct {
	start, stable, end int64
	// readable is the end offset that is visible at the cluster's isolation level.
	readable int64
}

var unmeasured = bounds{unknownOffset, unknownOffset, unknownOffset, unknownOffset}

func boundsOf(r offsetmap.Range, i offsetmap.Isolation) bounds {
	b := bounds{offsetOf(r.Start), offsetOf(r.Stable), offsetOf(r.End), offsetOf(r.End)}
	if i == offsetmap.ReadCommitted {
		b.readable = b.stable
	}
	return b
}

// hasEnds reports whether the last stable offset and the high watermark are known.
func (b bounds) hasEnds() bool { return min(b.stable, b.end) >= 0 }

// hidesRecords reports whether an open transaction hides the offsets from readable to end.
func (b bounds) hidesRecords() bool { return 0 <= b.readable && b.readable < b.end }

func (b bounds) hidden() OffsetRun {
	if b.hidesRecords() {
		return OffsetRun{b.readable, b.end}
	}
	return OffsetRun{}
}

// endsBelow reports whether the log is known to end below an offset.
func (b bounds) endsBelow(offset int64) bool { return 0 <= b.end && b.end < offset }

// clusterReader is the connection to one cluster. Every comparison reads through one.
type clusterReader struct {
	*Cluster // its Topics has each of names
	side     sideID
	names    []string // of the topics to measure
	fetcher  *kafkaread.Fetcher
	pace     *Pace
	stream   *kafkaread.Stream

	// The latest measurement, and why it is incomplete.
	ranges     map[offsetmap.TopicPartition]offsetmap.Range
	incomplete error
}

// describe replaces Topics by the settings of the named topics. It asks only for those that Topics lacks.
func (c *Cluster) describe(ctx context.Context, w sideID, names []string) error {
	topics := map[string]Topic{}
	var unknown []string
	for _, name := range collect.SortedUnique(names) {
		if t, known := c.Topics[name]; known {
			topics[name] = t
		} else {
			unknown = append(unknown, name)
		}
	}
	described, err := Describe(ctx, w.String(), c.Admin, unknown...)
	maps.Copy(topics, described)
	c.Topics = topics
	return err
}

// open describes the topics. It creates a client if the cluster has no Fetcher, or if the client must
// keep a pace. The caller closes the result.
func (c *Cluster) open(ctx context.Context, w sideID, names []string, p *Pace) (*clusterReader, error) {
	if err := c.describe(ctx, w, names); err != nil {
		return nil, err
	}
	r := &clusterReader{Cluster: c, side: w, names: collect.SortedKeys(c.Topics), fetcher: c.Fetcher, pace: p}
	if c.Fetcher == nil || p != nil {
		client, err := kafkaread.NewClient(slices.Concat(c.Options, p.options())...)
		if err != nil {
			return nil, fmt.Errorf("%s client: %w", w, err)
		}
		r.fetcher = kafkaread.NewFetcher(client)
	}
	if r.fetcher.Client.OptValue(kgo.ConsumerGroup) != "" {
		r.close()
		return nil, fmt.Errorf("%s client: the options name a consumer group, but a proof joins none", w)
	}
	return r, nil
}

// close closes the client, unless it is the caller's.
func (c *clusterReader) close() {
	if c.fetcher != c.Fetcher {
		c.fetcher.Client.Close()
	}
}

// measure reads the bounds of the logs. The first call takes the caller's Ranges, if there are any.
// It fails only if no partition is known.
func (c *clusterReader) measure(ctx context.Context) error {
	c.ranges = c.Ranges
	if c.Ranges == nil {
		c.ranges, c.incomplete = kafkaread.Ranges(ctx, c.Admin, c.names...)
	}
	c.Ranges = nil
	if c.incomplete != nil && len(c.ranges) == 0 {
		return fmt.Errorf("%s log ends: %w", c.side, c.incomplete)
	}
	return nil
}

// bounds returns the latest measurement of a log.
func (c *clusterReader) bounds(tp offsetmap.TopicPartition) bounds {
	return boundsOf(c.ranges[tp], c.Isolation)
}

var errNoPartition = errors.New("the partition does not exist")

// whyUnmeasured returns nil if every bound of a log is known.
func (c *clusterReader) whyUnmeasured(tp offsetmap.TopicPartition) error {
	if b := c.bounds(tp); b.start >= 0 && b.hasEnds() {
		return nil
	}
	return cmp.Or(kafkaread.WhyUnmeasured(c.incomplete, tp), errNoPartition)
}

// newStream creates the stream that reads all partitions. The callbacks are those of [kafkaread.Streaming].
func (c *clusterReader) newStream(of *Options, taker func() func(int, *kafkaread.Piece), failed func(int, error, bool)) {
	o := kafkaread.Streaming{Isolation: kafkaread.Level(c.Isolation), Poll: min(of.Interval/pollsPerInterval, slowestPoll), Taker: taker, Failed: failed}
	o.Aborted, o.Lean = c.Aborted, of.Incremental
	if c.pace != nil {
		o.Wait = c.pace.wait
	}
	c.stream = c.fetcher.Stream(o)
}

// clusterPair is both clusters of a comparison.
type clusterPair struct{ source, target *clusterReader }

// topicNames holds the topics of a comparison, by side.
type topicNames [2][]string

func (n *topicNames) add(w sideID, topic string) { n[w] = append(n[w], topic) }

func openClusters(ctx context.Context, source, target *Cluster, names topicNames, p *Pace) (c clusterPair, err error) {
	if c.target, err = target.open(ctx, targetSide, names[targetSide], p); err != nil {
		return c, err
	}
	if c.source, err = source.open(ctx, sourceSide, names[sourceSide], p); err != nil {
		c.target.close()
	}
	return c, err
}

// sides returns the clusters, indexed by sideID.
func (c clusterPair) sides() [2]*clusterReader { return [2]*clusterReader{c.source, c.target} }

// measure measures the target first, so that every copy below its end has its original below the source's end.
func (c clusterPair) measure(ctx context.Context) error {
	targetErr := c.target.measure(ctx)
	sourceErr := c.source.measure(ctx)
	return cmp.Or(targetErr, sourceErr)
}

func (c clusterPair) close() {
	c.source.close()
	c.target.close()
}

// logs reads the two logs of one partition again, outside its streams.
type logs interface {
	// scan calls fn with each readable record of [from, to), in order, until fn returns true.
	scan(ctx context.Context, w sideID, from, to int64, fetchBytes int32, fn func(Print) (stop bool))
	// since is [kafkaread.FirstSince].
	since(ctx context.Context, w sideID, timestamp, otherwise int64) int64
}

// brokerLogs reads the logs of a partition from the brokers. After an error it reads nothing more, and
// whatever was concluded from the records must be discarded.
type brokerLogs struct {
	*runner
	timestamps Timestamps
	p          *partition
	err        error
}

func (r *runner) logsOf(p *partition) *brokerLogs {
	return &brokerLogs{runner: r, p: p, timestamps: p.timestamps}
}

func (l *brokerLogs) scan(ctx context.Context, w sideID, from, to int64, fetchBytes int32, fn func(Print) bool) {
	if l.err != nil {
		return
	}
	c := l.sides()[w]
	reading := kafkaread.Reading{Isolation: kafkaread.Level(c.Isolation), Bytes: fetchBytes, Ahead: func() error {
		c.pace.wait(ctx)
		return ctx.Err()
	}}
	_, l.err = c.fetcher.Scan(ctx, l.p.name(w), from, to, reading, func(r *kafkaread.Record) bool {
		return !fn(l.digester.printOf(r, l.timestamps))
	})
}

func (l *brokerLogs) since(ctx context.Context, w sideID, timestamp, otherwise int64) (offset int64) {
	if l.err == nil {
		offset, l.err = kafkaread.FirstSince(ctx, l.sides()[w].fetcher.Client, l.p.name(w), timestamp, otherwise)
	}
	return offset
}

const (
	// A log that was read to its end is polled pollsPerInterval times in each Interval, and
	// at least once in slowestPoll.
	pollsPerInterval = 4
	slowestPoll      = 250 * time.Millisecond
)

var _ kgo.HookBrokerRead = (*Pace)(nil)

// A Pace limits the bytes per second that all clients fetch together. The clients report the
// bytes that their connections read. Before each fetch, a reader waits until those bytes fit
// the rate.
type Pace struct {
	limit int64

	mu        sync.Mutex
	bytesRead int64     // bytes read since the last wait
	next      time.Time // the time at which all earlier bytes fit the rate
}

// NewPace returns nil if there is no limit. The methods of a nil Pace do nothing.
func NewPace(bytesPerSecond int64) *Pace {
	if bytesPerSecond == 0 {
		return nil
	}
	return &Pace{limit: bytesPerSecond}
}

// Limit returns the bytes for each second, or 0.
func (p *Pace) Limit() int64 {
	if p == nil {
		return 0
	}
	return p.limit
}

// Paced returns a Reading whose scans share a limit of bytes for each second. Zero is no limit.
func Paced(ctx context.Context, bytesPerSecond int64) kafkaread.Reading {
	p := NewPace(bytesPerSecond)
	if p == nil {
		return kafkaread.Reading{}
	}
	return kafkaread.Reading{Fetched: p.add, Ahead: func() error {
		p.wait(ctx)
		return ctx.Err()
	}}
}

// Bounds on the fetch size of a rate-limited client.
const (
	minFetch = 16 << 10
	maxFetch = 24 << 20
)

// options limits each fetch to the client's share of one second. A broker still returns
// at least one whole batch, however large.
func (p *Pace) options() []kgo.Opt {
	if p == nil {
		return nil
	}
	most := int32(min(max(p.limit/2, minFetch), maxFetch))
	return []kgo.Opt{kgo.WithHooks(p), kgo.FetchMaxBytes(most), kgo.FetchMaxPartitionBytes(most)}
}

// OnBrokerRead counts the bytes of fetch responses.
func (p *Pace) OnBrokerRead(_ kgo.BrokerMetadata, key int16, bytesRead int, _, _ time.Duration, _ error) {
	if key == int16(kmsg.Fetch) {
		p.add(bytesRead)
	}
}

func (p *Pace) add(bytesRead int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bytesRead += int64(bytesRead)
}

// longestCredit is the longest pause that later fetches may make up for. A round trip would otherwise lower the rate.
const longestCredit = 2 * time.Second

// wait blocks until the bytes read so far fit the rate.
func (p *Pace) wait(ctx context.Context) {
	if p == nil {
		return
	}
	p.mu.Lock()
	now := time.Now()
	if now.Sub(p.next) > longestCredit {
		p.next = now
	}
	p.next = p.next.Add(time.Duration(float64(p.bytesRead) / float64(p.limit) * float64(time.Second)))
	p.bytesRead = 0
	until := time.Until(p.next)
	p.mu.Unlock()
	_ = ctxtime.Sleep(ctx, until) // the caller checks ctx
}

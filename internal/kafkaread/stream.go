package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// maxWorkers limits the goroutines that decode for one Stream.
	maxWorkers = 4
	// defaultPartBytes is franz-go's default for [kgo.FetchMaxPartitionBytes].
	defaultPartBytes = 1 << 20
)

// Streaming configures a [Stream].
type Streaming struct {
	Isolation kgo.IsolationLevel
	// Poll is the time between two fetches of a partition that was read to its end.
	Poll time.Duration
	// Wait, if set, is called before each fetch. The fetches in flight then share the client's [kgo.FetchMaxBytes].
	Wait func(context.Context)
	// Lean is for one of many Streams that run at once. It fetches less far ahead, in smaller responses, over more connections.
	Lean bool
	// Taker returns the function that receives the pieces that one goroutine reads.
	Taker func() func(id int, p *Piece)
	// Failed is told why a partition could not be read. The Stream tries again, unless it has
	// stopped the cursor: after an offset out of range, or an error that will not clear.
	// An old leader epoch is reported only if it outlasts the wait for a new leader.
	Failed func(id int, err error, stopped bool)
	// Aborted, if set, is told each time that a partition is found to have an aborted transaction.
	// Under read_committed, record is the offset of one of its records. Otherwise it is -1.
	Aborted func(tp offsetmap.TopicPartition, record int64)
}

// Stream reads many partitions at once, as a consumer does, but allocates nothing for a
// record, and reports how far each log was read even where it has no readable records.
//
// It waits out quotas, follows leader changes, and retries broken connections and failed
// logins for as long as it runs. It never skips an offset that it cannot read: a position
// advances only past batches that a broker has returned, so an empty answer below the end of a log
// is a failure like any other. It notices a recreated topic and a log that a new leader has
// truncated. No fetch waits for new records, so a resumed partition is read at once.
//
// It fetches ahead, within a fixed amount of memory, and decodes a response batch by batch while
// its cursor is not paused. From a distant cluster it fetches several ranges of a partition at
// once, over several connections, as far as the sizes of its records are predictable. It keeps to the client's [kgo.FetchMaxBytes], and to a
// [kgo.FetchMaxPartitionBytes] that is not the default.
type Stream struct {
	Streaming
	fetcher             *Fetcher
	maxBytes, partBytes int64
	wake                chan struct{} // signals that a request may be due
	lost                chan struct{} // signals that unrouted has grown
	running             sync.WaitGroup

	mu       sync.Mutex
	topics   map[string]bool // to look up next
	unrouted []*Cursor       // those without a route
	lanes    []*lane
	turn     int // the lane that was scheduled last
	// Memory that scheduling reuses.
	calls []call
	named map[offsetmap.TopicPartition]bool

	working sync.Cond // signals that ready has grown
	ready   []*Cursor // those that wait for a worker
	busy    int       // those that wait for a worker or are being decoded

	flying   int   // requests
	extras   int   // connections
	room     int64 // see distantRoom
	mostRoom int64
	buffered int64         // the size of the responses that are in flight or not decoded
	fastest  time.Duration // of all fetches, or zero
	clock    int64         // counts the answers with batches
	shape    shape         // of the latest answer
}

// Cursor is one partition of a [Stream]. Its methods do not block, and may be called from the
// Stream's callbacks. The rest of a batch may still arrive after Pause or Close.
type Cursor struct {
	stream *Stream
	id     int
	tp     offsetmap.TopicPartition
	caller *caller     // nil if the Stream's workers decode the cursor
	paused atomic.Bool // also set once it is closed

	// The Stream's mutex guards the rest. Only the goroutine that decodes changes the position.
	position
	route    route
	lane     *lane
	checked  int32 // the leader epoch under which the position is known to be valid
	failures failures

	spans  []*span
	flying int   // requests
	end    int64 // the readable end of the log as last reported, or the highest offset
	shape  shape
	trust  int64 // see trustGain
	served int64 // the Stream's clock when batches last arrived

	busy      bool
	closed    bool
	idle      bool // the log was read to its end, and no span but a poll's is left
	evicted   bool // nothing is fetched until the cursor is resumed
	throttled bool // a quota held back the last answer
	alone     bool // the next request must name no other partition
	silent    bool // the last request named no other partition, and was answered without a batch
	probe     bool // the next request ignores the isolation level, to find the next batch
}

// Stream returns a Stream without partitions.
func (f *Fetcher) Stream(o Streaming) *Stream {
	maxBytes, _ := f.Client.OptValue(kgo.FetchMaxBytes).(int32)
	partBytes, _ := f.Client.OptValue(kgo.FetchMaxPartitionBytes).(int32)
	if partBytes == defaultPartBytes {
		partBytes = maxBytes
	}
	s := &Stream{
		Streaming: o, fetcher: f, maxBytes: int64(maxBytes), partBytes: int64(partBytes), room: distantRoom, mostRoom: distantRoom,
		wake: make(chan struct{}, 1), lost: make(chan struct{}, 1), topics: map[string]bool{}, named: map[offsetmap.TopicPartition]bool{},
	}
	s.working.L = &s.mu
	return s
}

// Add returns a stopped cursor. The id identifies it in the callbacks.
func (s *Stream) Add(id int, tp offsetmap.TopicPartition) *Cursor {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.topics[tp.Topic] = true
	return &Cursor{stream: s, id: id, tp: tp, end: math.MaxInt64}
}

// Start reads from an offset on. The cursor must be stopped. Unless it is negative, expectedEnd says
// where the log probably ends, so that the first requests can be sized.
func (c *Cursor) Start(offset, expectedEnd int64) {
	c.change(func() {
		if expectedEnd >= 0 {
			c.end = expectedEnd
		}
		c.position = position{next: offset, epoch: -1}
		c.idle = false
		c.failures = failures{}
		c.stream.place(c)
	})
}

// Pause suspends reading until Resume.
func (c *Cursor) Pause() { c.paused.Store(true) }

// Resume undoes Pause.
func (c *Cursor) Resume() {
	c.change(func() {
		c.paused.Store(c.closed)
		c.evicted = false
		c.offer()
	})
}

// Close ends reading for good.
func (c *Cursor) Close() {
	c.change(func() {
		c.paused.Store(true)
		if c.closed = true; !c.busy {
			c.dropFrom(0)
		}
	})
}

func (c *Cursor) change(f func()) {
	c.stream.mu.Lock()
	defer c.stream.mu.Unlock()
	f()
	Signal(c.stream.wake)
}

// wakeAll wakes the workers, so that they see that the stream has ended.
func (s *Stream) wakeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.working.Broadcast()
	Signal(s.wake)
}

// Signal sends on a channel, unless its buffer already holds a signal.
func Signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Run reads the started cursors until ctx ends.
func (s *Stream) Run(ctx context.Context) {
	defer s.disconnect()
	defer s.running.Wait()
	defer s.wakeAll()
	s.running.Go(func() { repeat(ctx, s.lost, s.findRoutes) })
	for i := 0; s.Taker != nil && i < min(runtime.GOMAXPROCS(0), maxWorkers); i++ {
		s.running.Go(func() { s.work(ctx) })
	}
	repeat(ctx, s.wake, s.schedule)
}

// repeat calls step at once, after each signal, and at the time that it returns, if any.
func repeat(ctx context.Context, wake <-chan struct{}, step func(context.Context) time.Time) {
	for ctx.Err() == nil {
		var due <-chan time.Time
		if next := step(ctx); !next.IsZero() {
			due = time.After(time.Until(next))
		}
		select {
		case <-ctx.Done():
		case <-wake:
		case <-due:
		}
	}
}

// sooner returns the earlier of two times. The first may be zero, which means never.
func sooner(a, b time.Time) time.Time {
	if a.IsZero() || b.Before(a) {
		return b
	}
	return a
}

// work decodes for the cursors that are ready, until ctx ends.
func (s *Stream) work(ctx context.Context) {
	d, take := newDecoder(), s.Taker()
	for {
		c, sp := s.nextReady(ctx)
		if c == nil {
			return
		}
		c.consume(d, sp, func(int64) bool { return !c.paused.Load() }, func(p *Piece) bool {
			switch {
			case s.Aborted == nil:
			case p.Aborted > 0:
				s.Aborted(c.tp, p.lastAborted)
			case p.aborts:
				s.Aborted(c.tp, -1)
			}
			take(c.id, p)
			return true
		})
	}
}

func (s *Stream) nextReady(ctx context.Context) (*Cursor, *span) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ctx.Err() == nil {
		if len(s.ready) == 0 {
			s.working.Wait()
			continue
		}
		c := s.ready[0]
		s.ready = s.ready[1:]
		if sp := c.reached(); sp != nil && !c.paused.Load() {
			return c, sp
		}
		c.rest()
	}
	return nil, nil
}

// place gives a cursor to its leader's lane, or has its leader looked up. The Stream's mutex must be held.
func (s *Stream) place(c *Cursor) {
	var known bool
	if c.route, known = s.fetcher.knownRoute(c.tp); !known {
		s.unrouted = append(s.unrouted, c)
		Signal(s.lost)
		return
	}
	key := laneKey{broker: c.route.broker, byName: c.route.topicID == [16]byte{}}
	i := slices.IndexFunc(s.lanes, func(l *lane) bool { return l.laneKey == key })
	if i < 0 {
		i = len(s.lanes)
		s.lanes = append(s.lanes, &lane{laneKey: key, conns: []*connection{{broker: s.fetcher.Client.Broker(int(key.broker))}}})
	}
	c.lane = s.lanes[i]
	c.lane.cursors = append(c.lane.cursors, c)
}

// leave takes a cursor from its lane. The Stream's mutex must be held.
func (c *Cursor) leave() {
	c.dropFrom(0)
	c.lane.cursors = slices.DeleteFunc(c.lane.cursors, func(other *Cursor) bool { return other == c })
	c.lane = nil
	c.idle = false
}

// retry applies the retry rule to a cursor without a lane. Unless the cursor stops, it is placed
// again after a backoff.
func (s *Stream) retry(c *Cursor, err error, report bool) {
	s.mu.Lock()
	patient := c.failures.add(c.patience(err))
	stop := isPermanent(err) || c.caller != nil && !patient
	if c.caller != nil {
		c.caller.err = err
		c.caller.stopped = stop
		Signal(c.caller.wake)
	}
	s.mu.Unlock()
	hasOldRoute := patient && errors.Is(err, kerr.FencedLeaderEpoch) // the next lookup finds the new leader
	if report && c.caller == nil && !hasOldRoute {
		s.Failed(c.id, err, stop)
	}
	if !stop {
		c.change(func() { s.unrouted = append(s.unrouted, c) })
		Signal(s.lost)
	}
}

// findRoutes places the cursors without a route whose backoff is over, or nearly so, with one
// lookup. It returns when the next backoff ends, if any.
func (s *Stream) findRoutes(ctx context.Context) (next time.Time) {
	var due []*Cursor
	unknown, soon := false, time.Now().Add(firstBackoff/2)
	s.mu.Lock()
	s.unrouted = slices.DeleteFunc(s.unrouted, func(c *Cursor) bool {
		if at := c.failures.retryAt; !c.closed && at.After(soon) {
			next = sooner(next, at)
			return false
		}
		if !c.closed {
			due = append(due, c)
			if _, known := s.fetcher.knownRoute(c.tp); !known {
				unknown = true
				s.topics[c.tp.Topic] = true
			}
		}
		return true
	})
	topics := slices.Collect(maps.Keys(s.topics))
	if unknown {
		clear(s.topics)
	}
	s.mu.Unlock()
	var failed reasons
	var err error
	if unknown {
		failed, err = s.fetcher.lookUp(ctx, topics...)
	}
	var unplaced []*Cursor
	s.mu.Lock()
	for _, c := range due {
		if _, known := s.fetcher.knownRoute(c.tp); known || !unknown || !slices.Contains(topics, c.tp.Topic) {
			s.place(c)
		} else if ctx.Err() == nil {
			unplaced = append(unplaced, c)
		}
	}
	s.mu.Unlock()
	Signal(s.wake)
	for _, c := range unplaced {
		s.retry(c, cmp.Or(err, whyNoRoute(failed, c.tp)), true)
	}
	return next
}

package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// responseBytes limits one response, and streamBytes those of all brokers together.
	responseBytes, streamBytes = 4 << 20, 32 << 20
	// workersPerBroker lets one response be decoded while the next is fetched.
	workersPerBroker = 2
	// pollPerPartition slows the polls of many idle partitions, which are all named in each request.
	pollPerPartition = 100 * time.Microsecond
	// remoteWait is how long a broker may wait for tiered storage. It waits for nothing else,
	// because a request has no minimum size.
	remoteWait = 500 * time.Millisecond
)

// Streaming configures a [Stream].
type Streaming struct {
	Isolation kgo.IsolationLevel
	// Records is about how many records of one partition a fetch should return.
	Records int
	// Poll is the time between two fetches of a partition that was read to its end.
	Poll time.Duration
	// Wait, if set, is called before each fetch, and only one fetch is in flight at a time.
	Wait func(context.Context)
	// Taker returns the function that receives the pieces that one goroutine reads.
	Taker func() func(id int, p *Piece)
	// Failed is told why a partition could not be read. The Stream tries again, unless it has
	// stopped the cursor: after an offset out of range, or an error that will not clear.
	Failed func(id int, err error, stopped bool)
}

// Stream reads many partitions at once, as a consumer does, but allocates nothing for a
// record, and reports how far each log was read even where it has no readable records.
//
// It waits out quotas, follows leader changes, and retries broken connections and failed
// logins for as long as it runs. It never skips an offset that it cannot read, and it notices
// a recreated topic and a log that a new leader has truncated. It keeps to the client's
// [kgo.FetchMaxBytes] and [kgo.FetchMaxPartitionBytes]. No fetch waits for new records, so a
// resumed partition is read at once.
type Stream struct {
	Streaming
	fetcher             *Fetcher
	maxBytes, partBytes int32
	turn                chan struct{} // held during a fetch, if Wait is set
	needsRouting        chan struct{} // signals that lost or fresh is not empty

	mu        sync.Mutex
	topics    map[string]bool // to look up next
	unrouted  []*Cursor       // those without a route
	brokers   map[fetchGroup]*broker
	fresh     []*broker // those without workers
	paused    bool
	clock     int64 // counts the answers with records
	fetchSize int32 // of the cursor that had the latest answer, for those without one
}

// broker holds the cursors of one lane.
type broker struct {
	fetchGroup
	wake     chan struct{}
	cursors  []*Cursor
	fetching bool
	pollAt   time.Time
}

// Cursor is one partition of a [Stream]. Its methods do not block, and may be called from the
// Stream's callbacks. Pieces that were already fetched may still arrive after Pause or Close.
type Cursor struct {
	stream    *Stream
	id        int
	tp        offsetmap.TopicPartition
	compacted bool

	// The worker that has taken the cursor owns these fields.
	position
	route
	checked    int32 // the leader epoch under which the position is known to be valid
	fetchSize  int32 // the size limit of the next fetch
	served     int64 // the Stream's clock when records last arrived
	idle       bool  // the log was read to its end
	empty      int   // the empty answers at this position, below the end of the log
	fetchAlone bool  // the next request must name no other partition

	// The Stream's mutex guards these.
	broker                *broker
	taken, paused, closed bool
}

// Stream returns a Stream without partitions.
func (f *Fetcher) Stream(o Streaming) *Stream {
	s := &Stream{Streaming: o, fetcher: f, turn: make(chan struct{}, 1), needsRouting: make(chan struct{}, 1), topics: map[string]bool{}, brokers: map[fetchGroup]*broker{}}
	s.maxBytes, _ = f.client.OptValue(kgo.FetchMaxBytes).(int32)
	s.partBytes, _ = f.client.OptValue(kgo.FetchMaxPartitionBytes).(int32)
	return s
}

// Add returns a stopped cursor. The id identifies it in the callbacks. Compacted says that
// the last offsets of the log may have no batch.
func (s *Stream) Add(id int, tp offsetmap.TopicPartition, compacted bool) *Cursor {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.topics[tp.Topic] = true
	return &Cursor{stream: s, id: id, tp: tp, compacted: compacted}
}

// Start reads from an offset on. The cursor must be stopped.
func (c *Cursor) Start(offset int64) {
	c.change(func() {
		c.position, c.idle, c.empty = position{next: offset, epoch: -1}, false, 0
		c.stream.place(c)
	})
}

// Pause suspends reading until Resume.
func (c *Cursor) Pause() { c.change(func() { c.paused = true }) }

// Resume undoes Pause.
func (c *Cursor) Resume() { c.change(func() { c.paused = false }) }

// Close ends reading for good.
func (c *Cursor) Close() { c.change(func() { c.closed = true }) }

func (c *Cursor) change(f func()) {
	c.stream.mu.Lock()
	defer c.stream.mu.Unlock()
	if f(); c.broker != nil {
		signal(c.broker.wake)
	}
}

// Pause suspends or resumes the reading of all partitions.
func (s *Stream) Pause(paused bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paused = paused
	for _, b := range s.brokers {
		signal(b.wake)
	}
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// place gives a cursor to its leader's workers, or has its leader looked up.
func (s *Stream) place(c *Cursor) {
	var known bool
	c.route, known = s.fetcher.knownRoute(c.tp)
	if !known {
		s.unrouted, s.topics[c.tp.Topic] = append(s.unrouted, c), true
		signal(s.needsRouting)
		return
	}
	l := c.route.fetchGroup(s.Isolation)
	if s.brokers[l] == nil {
		s.brokers[l] = &broker{fetchGroup: l, wake: make(chan struct{}, 1)}
		s.fresh = append(s.fresh, s.brokers[l])
		signal(s.needsRouting)
	}
	c.broker = s.brokers[l]
	c.broker.cursors = append(c.broker.cursors, c)
	signal(c.broker.wake)
}

// Run reads the started cursors until ctx ends.
func (s *Stream) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	var lookedUp time.Time
	var backoff time.Duration
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.needsRouting:
		}
		s.mu.Lock()
		fresh, lost := s.fresh, len(s.unrouted) > 0
		s.fresh = nil
		s.mu.Unlock()
		for _, b := range fresh {
			for range workersPerBroker {
				wg.Go(func() { s.work(ctx, b) })
			}
		}
		if !lost {
			continue
		}
		if time.Since(lookedUp) > 2*maxBackoff {
			backoff = 0
		}
		if ctxtime.Sleep(ctx, time.Until(lookedUp.Add(backoff))) != nil {
			return
		}
		s.lookUp(ctx)
		lookedUp, backoff = time.Now(), min(max(2*backoff, firstBackoff), maxBackoff)
	}
}

// lookUp finds the leaders of the lost cursors.
func (s *Stream) lookUp(ctx context.Context) {
	s.mu.Lock()
	lost, topics := slices.DeleteFunc(s.unrouted, func(c *Cursor) bool { return c.closed }), slices.Collect(maps.Keys(s.topics))
	s.unrouted = nil
	clear(s.topics)
	s.mu.Unlock()
	if len(lost) == 0 {
		return
	}
	failed, err := s.fetcher.lookUp(ctx, topics...)
	if ctx.Err() != nil {
		return
	}
	for _, c := range lost {
		if _, known := s.fetcher.knownRoute(c.tp); !known {
			why := cmp.Or(err, whyNoRoute(failed, c.tp))
			stopped := err == nil && isPermanent(why)
			if s.Failed(c.id, why, stopped); stopped {
				continue
			}
		}
		c.change(func() { s.place(c) })
	}
}

// isPermanent reports whether a broker's answer for a partition will not change by itself.
func isPermanent(err error) bool {
	return errors.Is(err, errRecreated) || isBrokerError(err) && !Transient(err)
}

// work fetches from one broker until ctx ends.
func (s *Stream) work(ctx context.Context, b *broker) {
	d, take := newDecoder(), s.Taker()
	poll := time.NewTimer(0)
	defer poll.Stop()
	for ctx.Err() == nil {
		cursors, pollAt := s.take(b)
		if len(cursors) > 0 {
			answers := s.fetch(ctx, b, cursors)
			s.mu.Lock()
			b.fetching = false
			s.mu.Unlock()
			signal(b.wake)
			for _, a := range answers {
				s.deliver(d, a.Cursor, a.got, take)
			}
			continue
		}
		if poll.Stop(); !pollAt.IsZero() {
			poll.Reset(time.Until(pollAt))
		}
		select {
		case <-ctx.Done():
		case <-b.wake:
		case <-poll.C:
		}
	}
}

// take returns the cursors for the next request, or else the time of the next poll, if any.
func (s *Stream) take(b *broker) (cursors []*Cursor, pollAt time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if b.fetching || s.paused {
		return nil, time.Time{}
	}
	b.cursors = slices.DeleteFunc(b.cursors, func(c *Cursor) bool { return c.closed })
	now, idle := time.Now(), 0
	due := !now.Before(b.pollAt)
	for _, c := range b.cursors {
		if c.taken || c.paused {
			continue
		}
		if c.idle {
			idle++
		}
		if due || !c.idle {
			cursors = append(cursors, c)
		}
	}
	if len(cursors) == 0 {
		if idle > 0 {
			pollAt = b.pollAt
		}
		return nil, pollAt
	}
	// A broker fills a response in the order of the request, so the longest wait goes first.
	slices.SortStableFunc(cursors, func(a, b *Cursor) int { return cmp.Compare(a.served, b.served) })
	if i := slices.IndexFunc(cursors, func(c *Cursor) bool { return c.fetchAlone }); i >= 0 {
		cursors = cursors[i : i+1]
	} else if due {
		b.pollAt = now.Add(s.Poll + time.Duration(idle)*pollPerPartition)
	}
	for _, c := range cursors {
		c.taken, c.fetchSize = true, cmp.Or(c.fetchSize, s.fetchSize, s.partBytes)
	}
	b.fetching = true
	return cursors, time.Time{}
}

// release makes a taken cursor available for the next request.
func (c *Cursor) release() { c.change(func() { c.taken = false }) }

// leave takes a taken cursor from its broker. The Stream's mutex must be held.
func (c *Cursor) leave() {
	c.broker.cursors = slices.DeleteFunc(c.broker.cursors, func(o *Cursor) bool { return o == c })
	c.broker, c.taken, c.fetchAlone = nil, false, false
}

// fail takes a cursor from its broker. Unless it is stopped, its leader is looked up again.
func (s *Stream) fail(c *Cursor, err error, stop bool) {
	s.fetcher.forget(c.tp)
	c.change(c.leave)
	if s.Failed(c.id, err, stop); !stop {
		c.change(func() { s.place(c) })
	}
}

// request sends a request for the cursors. If that fails, so do they.
func (s *Stream) request(ctx context.Context, b *broker, cursors []*Cursor, req kmsg.Request) (kmsg.Response, bool) {
	resp, err := s.fetcher.client.Broker(int(b.broker)).Request(ctx, req)
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("broker %d: %s: %w", b.broker, kmsg.NameForKey(req.Key()), err)
		for _, c := range cursors {
			s.fail(c, err, false)
		}
	}
	return resp, err == nil
}

// delivery is a cursor's part of a response.
type delivery struct {
	*Cursor
	got *kmsg.FetchResponseTopicPartition
}

// fetch sends one request. It returns what is to be delivered, and is done with the other cursors.
func (s *Stream) fetch(ctx context.Context, b *broker, cursors []*Cursor) (answers []delivery) {
	if s.Wait != nil {
		select {
		case s.turn <- struct{}{}:
			defer func() { <-s.turn }()
		case <-ctx.Done():
			return nil
		}
		s.Wait(ctx)
	}
	cursors = s.checkEpochs(ctx, b, cursors)
	if len(cursors) == 0 {
		return nil
	}
	s.mu.Lock()
	limit := min(s.maxBytes, responseBytes, int32(streamBytes/workersPerBroker/len(s.brokers)))
	s.mu.Unlock()
	// The response ends where a partition's limit does, because a batch that is cut off is wasted.
	calls, most, full := make([]*call, len(cursors)), int32(0), false
	for i, c := range cursors {
		calls[i] = &call{route: c.route, tp: c.tp, from: c.next, maxBytes: c.fetchSize}
		full = full || c.fetchSize > limit-most
		if !full && !c.idle {
			most += c.fetchSize
		}
	}
	if !full || most == 0 {
		most = limit
	}
	raw, ok := s.request(ctx, b, cursors, b.request(calls, most, remoteWait))
	resp, _ := raw.(*kmsg.FetchResponse)
	if !ok {
		return nil
	}
	parts, size := partitionsOf(resp)
	longest := true // no cursor with something to read has waited longer
	for i, c := range cursors {
		got := parts.of(calls[i])
		switch err := failure(resp, got); {
		case errors.Is(err, errThrottled): // franz-go holds the next request back
			c.release()
		case errors.Is(err, errRedirected) && got.PreferredReadReplica != b.broker:
			s.fetcher.redirect(c.tp, c.route, got.PreferredReadReplica)
			c.change(func() {
				c.leave()
				s.place(c)
			})
		case err != nil && !errors.Is(err, errNotAnswered):
			s.fail(c, err, isPermanent(err))
		case err == nil && (batchSize(got.RecordBatches) > 0 || c.next >= readableEnd(got, s.Isolation)):
			answers, longest = append(answers, delivery{c, got}), longest && len(got.RecordBatches) == 0
		// A broker exceeds the size limits only for the first batch of a response. Only a
		// request for one partition therefore shows that a log has no batch.
		case len(cursors) > 1:
			c.fetchAlone, c.idle, longest = longest || size == 0, false, false
			c.release()
		case err == nil && c.compacted && len(got.RecordBatches) == 0:
			c.empty++
			if c.empty < emptyAnswers {
				c.fetchAlone, c.idle = false, true // the next poll asks again
				c.release()
				continue
			}
			c.next = readableEnd(got, s.Isolation)
			answers = append(answers, delivery{c, got})
		default:
			s.fail(c, cmp.Or(err, fmt.Errorf("%w at offset %d", ErrNoBatch, c.next)), false)
		}
	}
	return answers
}

func (s *Stream) deliver(d *decoder, c *Cursor, got *kmsg.FetchResponseTopicPartition, take func(int, *Piece)) {
	from := c.next
	read, err := d.decode(got, s.Isolation, &c.position, 2*s.Records, func(p *Piece) bool {
		take(c.id, p)
		return true
	})
	c.idle, c.fetchAlone, c.empty = d.piece.Last, false, 0
	switch {
	case err != nil:
		s.fail(c, err, true)
	case c.next == from && !c.idle:
		s.fail(c, fmt.Errorf("%w at offset %d", ErrNoBatch, from), false)
	default:
		c.change(func() {
			c.taken = false
			if c.next > from {
				s.clock++
				c.served = s.clock
			}
			if read.records > 0 {
				c.fetchSize = s.nextFetchSize(read)
				s.fetchSize = c.fetchSize
			}
		})
	}
}

// nextFetchSize returns the size of as many whole batches as hold about the wanted number of records,
// if they are like those that were just read.
func (s *Stream) nextFetchSize(read amount) int32 {
	batch, most := int64(read.bytes/read.batches), int64(s.partBytes)
	batches := max(1, min(int64(s.Records)*int64(read.batches)/int64(read.records), most/batch))
	return int32(min(batches*batch+batch/16, most))
}

// checkEpochs asks a new leader whether it has all that was read from the previous one
// (KIP-320). It returns the cursors that can be fetched, and is done with the others.
func (s *Stream) checkEpochs(ctx context.Context, b *broker, cursors []*Cursor) (valid []*Cursor) {
	var moved []*Cursor
	req, at := kmsg.NewPtrOffsetForLeaderEpochRequest(), map[string]int{}
	req.ReplicaID = -1
	for _, c := range cursors {
		if c.checked == c.route.epoch || c.position.epoch < 0 || c.route.epoch < 0 {
			c.checked, valid = c.route.epoch, append(valid, c)
			continue
		}
		if _, named := at[c.tp.Topic]; !named {
			at[c.tp.Topic] = len(req.Topics)
			req.Topics = append(req.Topics, kmsg.OffsetForLeaderEpochRequestTopic{Topic: c.tp.Topic})
		}
		t := &req.Topics[at[c.tp.Topic]]
		t.Partitions = append(t.Partitions, kmsg.OffsetForLeaderEpochRequestTopicPartition{Partition: c.tp.Partition, CurrentLeaderEpoch: c.route.epoch, LeaderEpoch: c.position.epoch})
		moved = append(moved, c)
	}
	if len(moved) == 0 {
		return valid
	}
	raw, ok := s.request(ctx, b, moved, req)
	resp, _ := raw.(*kmsg.OffsetForLeaderEpochResponse)
	if !ok {
		return valid
	}
	ends := map[offsetmap.TopicPartition]kmsg.OffsetForLeaderEpochResponseTopicPartition{}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			ends[offsetmap.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p
		}
	}
	for _, c := range moved {
		end, answered := ends[c.tp]
		switch err := kerr.ErrorForCode(end.ErrorCode); {
		case !answered:
			s.fail(c, errNotAnswered, false)
		case err != nil:
			s.fail(c, err, isPermanent(err))
		case end.EndOffset >= 0 && end.EndOffset < c.epochEnd:
			s.fail(c, fmt.Errorf("the log was truncated from %d to %d while it was read", c.epochEnd, end.EndOffset), true)
		default:
			c.checked, valid = c.route.epoch, append(valid, c)
		}
	}
	return valid
}

package kafkaread

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
)

const (
	// A Stream fetches ahead until its responses, in flight or not yet decoded, fill its room. Over
	// a distant link, the room for each round trip is its highest speed.
	nearRoom, distantRoom = 20 << 20, 24 << 20
	// sharedRoom is the room of all scans together. They often run while a Stream has filled its own.
	sharedRoom = 16 << 20
	// leanRoom is the room with [Streaming.Lean].
	leanRoom = 6 << 20
	// leastRoom is what a slow link can reduce the room to.
	leastRoom = 256 << 10
	// The room is divided among at least this many responses.
	nearResponses, distantResponses = 4, 8
	// At most this many requests to one broker are in flight.
	nearFlying, distantFlying = 3, 16
	// distantLatency is how long the fastest fetch from a distant cluster takes at least.
	distantLatency = 10 * time.Millisecond
	// A response that takes slowResponse halves the room, long before a request times out.
	slowResponse = 2 * time.Second

	// pacedResponse is the smallest share of the room for each request in flight, if the read rate is limited.
	pacedResponse = 384 << 10
	// leastFetch is the smallest share of the room that is fetched for a partition.
	leastFetch = 64 << 10
	// rangeBatches is the fewest batches in a range whose first offset is estimated. About one of
	// them is fetched twice.
	rangeBatches = 8
	// A cursor may fetch as many bytes at estimated offsets as its trust. Each byte of an answer adds
	// trustGain, and each byte by which its size was misjudged takes trustLoss away. A wrong estimate
	// can waste the whole room, so leastTrust takes four times the room to make up.
	trustGain, trustLoss  = 3, 24
	leastTrust, mostTrust = -4 * trustGain * distantRoom, distantRoom
	// usualDensity is the number of bytes for each offset that is assumed before the first answer.
	usualDensity = 256
	// pollPerPartition slows the polls of many idle partitions, which are all named in each request.
	pollPerPartition = 100 * time.Microsecond
)

// laneKey holds what fetches must have in common to share a request.
type laneKey struct {
	broker int32
	byName bool // the brokers have no topic ids
}

// lane holds the cursors that are fetched from one broker.
type lane struct {
	laneKey
	cursors []*Cursor
	conns   []*connection // the first is that of the Fetcher's client
	flying  int
	// small says that a small request is in flight. Further small fetches collect until it lands.
	small  bool
	large  bool // the last response was worth a connection of its own
	pollAt time.Time
}

// shape describes the batches of a log. It is zero until one was fetched.
type shape struct {
	batch, largest int64   // their mean and their largest size
	offsets        float64 // the mean number of offsets that one covers
}

// bytes estimates the size of a number of offsets.
func (h shape) bytes(offsets int64) int64 {
	density := float64(usualDensity)
	if h.batch > 0 {
		density = float64(h.batch) / h.offsets
	}
	return int64(min(float64(max(offsets, 0))*density, math.MaxInt32))
}

// fit returns the size limit for as many whole batches as fit in the given size, but at least one,
// and the number of offsets that they cover. A batch that is cut off is wasted.
func (h shape) fit(size int64) (limit, offsets int64) {
	if h.batch == 0 {
		return max(size, h.largest+h.largest/16), 0
	}
	n := max(1, size/h.batch)
	return max(n*h.batch, h.largest) + h.batch/16, int64(float64(n) * h.offsets)
}

// sizes holds the limits for one pass over the lanes.
type sizes struct {
	distant  bool
	room     int64
	response int64
	flying   int   // how many requests may be in flight
	share    int64 // of the room, for each cursor that has something to read
}

func (s *Stream) sizes() sizes {
	z := sizes{distant: s.fastest == 0 || s.fastest >= distantLatency, room: s.room}
	responses := distantResponses
	if s.Lean {
		z.room, responses = min(z.room, leanRoom), distantFlying
	}
	if !z.distant {
		z.room = min(z.room, nearRoom)
		responses = nearResponses
	}
	active, lanes := 0, 0
	for _, l := range s.lanes {
		before := active
		l.cursors = slices.DeleteFunc(l.cursors, func(c *Cursor) bool { return c.closed })
		for _, c := range l.cursors {
			if needsRoom := !c.paused.Load() || len(c.spans) > 0; needsRoom && !c.idle {
				active++
			}
		}
		lanes += min(active-before, 1)
	}
	z.response = min(z.room/int64(max(responses, lanes)), s.maxBytes)
	z.room = min(z.room, s.maxBytes)
	switch {
	case s.Wait == nil:
		z.flying = math.MaxInt
	case s.fastest >= distantLatency: // one connection may be too slow for the rate
		z.flying = int(min(max(z.room/pacedResponse, 1), int64(responses)))
		z.response = min(z.response, z.room/int64(z.flying))
	default:
		z.flying = 1
	}
	z.share = z.room / int64(max(active, 1))
	return z
}

// schedule sends every request that can be sent now. It returns the time of the next poll, if any.
func (s *Stream) schedule(ctx context.Context) (pollAt time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.lanes) == 0 {
		return time.Time{}
	}
	z, now := s.sizes(), time.Now()
	// The lanes take turns, because the room may not suffice for all of them.
	for quiet := 0; quiet < len(s.lanes); quiet++ {
		if s.flying >= z.flying {
			break
		}
		s.turn = (s.turn + 1) % len(s.lanes)
		l := s.lanes[s.turn]
		if isFull := l.flying >= distantFlying || !z.distant && l.flying >= nearFlying; isFull {
			continue
		}
		calls, idle := s.wanted(l, z, now)
		if r := s.compose(l, calls, z); r != nil {
			if !now.Before(l.pollAt) && !r.single {
				l.pollAt = now.Add(s.Poll + time.Duration(idle)*pollPerPartition)
			}
			s.launch(ctx, r)
			quiet = -1
		} else if idle > 0 && l.pollAt.After(now) {
			pollAt = sooner(pollAt, l.pollAt)
		}
	}
	return pollAt
}

// wanted returns the next fetch of each cursor that needs one, and the number of idle cursors. A
// broker fills a response in the order of the request, so the longest wait goes first.
func (s *Stream) wanted(l *lane, z sizes, now time.Time) (calls []call, idle int) {
	calls = s.calls[:0]
	for _, c := range l.cursors {
		if c.idle {
			if len(c.spans) > 0 || c.paused.Load() {
				continue
			}
			if idle++; now.Before(l.pollAt) {
				continue
			}
		}
		if next, ok := c.plan(z); ok {
			calls = append(calls, next)
		}
	}
	slices.SortStableFunc(calls, func(a, b call) int {
		if a.urgent == b.urgent {
			return cmp.Compare(a.served, b.served)
		} else if a.urgent {
			return -1
		}
		return 1
	})
	s.calls = calls
	return calls, idle
}

// plan returns the cursor's next fetch, if it needs one. That is the first range that its spans
// leave out. While the last span is in flight, its end can only be estimated.
func (c *Cursor) plan(z sizes) (_ call, ok bool) {
	at, exact, index := c.next, true, 0
	var held, guessed int64 // the bytes of all spans, and of those whose first offset is an estimate
	for ; index < len(c.spans); index++ {
		sp := c.spans[index]
		if sp.from > at && exact && sp.answered {
			break
		}
		if !exact {
			guessed += sp.bytes
		}
		at = max(at, sp.until)
		exact = sp.answered
		held += sp.bytes
	}
	urgent := index == 0 && !c.paused.Load() && (c.caller == nil || c.caller.waits)
	gap, end, share, least := index < len(c.spans), c.end, z.share, int64(leastFetch)
	if c.caller != nil {
		end = min(end, c.caller.to)
		share = min(share, c.caller.ahead)
		least = c.caller.bytes
	}
	h := c.shape
	if h.largest == 0 && c.caller == nil {
		h.largest = c.stream.shape.largest
	}
	size, ranged := c.fetchSize(z, share, exact)
	size = min(max(size, min(least, z.response)), c.stream.partBytes)
	if gap {
		end = c.spans[index].from
		size = min(size, h.bytes(end-at)+2*h.largest)
	}
	limit, offsets := h.fit(size)
	if !exact { // the range begins inside a batch, and should not end before the next range
		limit += h.largest + limit/32
	}
	exceedsShare := held+size > share && (ranged || c.paused.Load())
	switch {
	case urgent:
	case at >= end, c.evicted, c.shape.batch == 0, c.needsConfirming(), c.silent:
		return call{}, false
	case !exact && !ranged, !exact && guessed+size > c.trust:
		return call{}, false
	case !gap && held >= share, !gap && exceedsShare:
		return call{}, false
	}
	next := call{
		Cursor: c, route: c.route, from: at, until: math.MaxInt64, index: index,
		maxBytes: min(limit, c.stream.partBytes, c.stream.maxBytes), assumed: c.shape, urgent: urgent,
	}
	if offsets > 0 {
		next.until = at + offsets
	}
	if gap {
		next.until = min(next.until, end)
	}
	if end < math.MaxInt64 && !c.idle {
		next.expected = min(size, cmp.Or(c.shape, c.stream.shape).bytes(end-at))
	}
	return next, true
}

// fetchSize returns the size of the cursor's next fetch, and whether its share has room for several
// ranges at once. Exact says that the first offset of the fetch is not an estimate.
func (c *Cursor) fetchSize(z sizes, share int64, exact bool) (size int64, ranged bool) {
	if !z.distant {
		return min(share/2, z.response), false
	}
	s := c.stream
	size = min(share, z.response)
	if c.shape.batch == 0 || z.flying == 1 {
		return size, false
	}
	if wide := max(z.response, rangeBatches*c.shape.batch); 2*wide <= share {
		size = wide
		ranged = true
	}
	// One large fetch takes the place of the ranges that the cursor's trust does not allow.
	if isFastLink := s.room == s.mostRoom; isFastLink && exact && c.trust < share && c.caller == nil {
		size = max(size, share/2)
	}
	return size, ranged
}

// needsConfirming reports whether the partition's leader has changed since its last batch was read.
func (c *Cursor) needsConfirming() bool { return c.checked != c.route.epoch }

// compose returns a request for the first of the calls, or nil if they must wait.
func (s *Stream) compose(l *lane, calls []call, z sizes) *request {
	if len(calls) == 0 {
		return nil
	}
	r := &request{lane: l, room: s.room}
	if i := slices.IndexFunc(calls, func(c call) bool { return c.urgent && (c.alone || c.silent) }); i >= 0 {
		r.single = true
		r.silent = calls[i].silent
		r.probe = calls[i].probe
		calls = calls[i : i+1]
	}
	asked, full := int64(0), false
	clear(s.named)
	for i, c := range calls {
		if !c.urgent && s.buffered+r.expected+c.expected > z.room {
			break
		}
		// A call that expects nothing is a poll, or does not know where its log ends.
		if i > 0 && c.expected > 0 && r.expected+c.expected > z.response {
			full = true
			continue
		}
		if s.named[c.tp] { // a request can name a partition only once
			continue
		}
		calls[len(r.calls)], s.named[c.tp] = c, true
		r.calls = calls[:len(r.calls)+1]
		r.expected += c.expected
		asked += c.maxBytes
		r.limit = max(r.limit, c.maxBytes)
	}
	if len(r.calls) == 0 {
		return nil
	}
	r.small = !full && !r.single && r.expected < z.response/4
	needsRoom := r.calls[0].urgent && r.calls[0].caller == nil
	if waits := r.small && l.small || needsRoom && !s.makeRoom(); waits {
		return nil
	}
	r.calls = collect.Without(r.calls, func(c call) bool { return c.evicted && !c.urgent })
	r.limit = min(max(r.limit, z.response+z.response/8), s.maxBytes)
	if r.bytes = min(asked, r.limit); asked <= r.limit {
		r.limit = s.maxBytes // the limits of the partitions suffice
	}
	return r
}

// makeRoom reports whether a cursor that waits may be fetched. If necessary, paused cursors lose
// their responses, which are fetched again later.
func (s *Stream) makeRoom() bool {
	evictAt := s.mostRoom + s.mostRoom/4
	for _, l := range s.lanes {
		for _, c := range l.cursors {
			if s.buffered < evictAt {
				return true
			}
			if c.paused.Load() && !c.busy && len(c.spans) > 0 {
				c.dropFrom(0)
				c.evicted = true
			}
		}
	}
	noneWillFreeRoom := s.flying == 0 && s.busy == 0
	return s.buffered < evictAt || noneWillFreeRoom
}

// launch gives the cursors their spans, and sends the request.
func (s *Stream) launch(ctx context.Context, r *request) {
	for i := range r.calls {
		c := &r.calls[i]
		c.span = &span{asked: c.from, from: c.from, until: c.until, bytes: c.expected}
		// A gap that is still wide after this fetch shows that the estimates were wrong.
		if c.index < len(c.spans) && c.shape.bytes(c.spans[c.index].from-c.until) > 2*c.maxBytes {
			c.dropFrom(c.index)
		}
		c.spans = slices.Insert(c.spans, c.index, c.span)
		if c.flying++; c.position.epoch < 0 || c.route.epoch < 0 {
			c.checked = c.route.epoch
		} else if c.needsConfirming() {
			if r.moved == nil {
				r.moved = map[*Cursor]position{}
			}
			r.moved[c.Cursor] = c.position
		}
	}
	l := r.lane
	r.conn = s.connection(ctx, l)
	r.conn.flying++
	l.flying++
	l.small = l.small || r.small
	s.flying++
	s.buffered += r.bytes
	s.running.Go(func() { s.send(ctx, r) })
}

// landed notes the end of a request, and adapts the room to the link.
func (s *Stream) landed(r *request, size int64, took time.Duration, err error) {
	l := r.lane
	r.conn.flying--
	l.flying--
	l.small = l.small && !r.small
	s.flying--
	s.buffered = s.buffered - r.bytes + size
	r.bytes = size
	if i := slices.Index(l.conns, r.conn); err != nil && i > 0 {
		l.conns = slices.Delete(l.conns, i, i+1)
		s.extras--
	}
	if err == nil {
		l.large = size >= connectionBytes
		s.fastest = max(min(cmp.Or(s.fastest, took), took), 1)
	}
	switch {
	case took >= slowResponse:
		s.room = min(s.room, max(r.room/2, leastRoom))
	case took < slowResponse/4 && err == nil && !r.small:
		s.room = min(s.room+s.room/8, s.mostRoom)
	}
	Signal(s.wake)
}

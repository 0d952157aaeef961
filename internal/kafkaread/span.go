package kafkaread

import (
	"errors"
	"fmt"
	"math"
	"slices"
)

// span is one fetch of a cursor, in flight or answered. The spans of a cursor are in order, and
// come from one leader epoch. They may overlap or leave gaps, because a span is often fetched
// before the end of the previous one is known. Nothing is skipped, because a span is decoded only
// when the cursor has reached its first offset.
//
// The Stream's mutex guards a span, except that the goroutine that decodes it owns its answer.
type span struct {
	asked int64 // the offset in the request
	// The span covers from..until-1. Until and bytes are estimates while it is in flight.
	from, until int64
	bytes       int64

	answered, dropped bool
	answer            answer
	response          *request // holds the answer's bytes
	err               error
}

// fail notes a failure, which takes effect when the cursor reaches the span.
func (sp *span) fail(err error) {
	sp.answered = true
	sp.err = err
	sp.until = math.MaxInt64
	sp.bytes = 0
}

// The Stream's mutex must be held for the methods from here to consume.

func (c *Cursor) drop(sp *span) {
	c.spans = slices.DeleteFunc(c.spans, func(other *span) bool { return other == sp })
	sp.dropped = true
	sp.answer = answer{}
	if sp.response != nil {
		c.stream.release(sp.response)
	}
}

// dropFrom drops the spans from an index on.
func (c *Cursor) dropFrom(index int) {
	for len(c.spans) > index {
		c.drop(c.spans[len(c.spans)-1])
	}
}

// reached returns the span that can be decoded now, or nil. It drops those that the cursor has
// passed. That includes a failure at a lower offset, which says nothing about the cursor's own.
func (c *Cursor) reached() *span {
	for len(c.spans) > 0 && c.spans[0].answered && c.spans[0].from <= c.next {
		sp := c.spans[0]
		if coversNext := sp.err == nil && sp.until > c.next; coversNext || sp.asked >= c.next {
			return sp
		}
		c.drop(sp)
		Signal(c.stream.wake)
	}
	return nil
}

// offer passes the cursor to a worker, if it has something to decode.
func (c *Cursor) offer() {
	if s := c.stream; c.caller == nil && !c.busy && !c.paused.Load() && c.reached() != nil {
		c.busy = true
		s.busy++
		s.ready = append(s.ready, c)
		s.working.Signal()
	}
}

// consume decodes a span that a busy cursor has reached, for as long as more returns true, or acts
// on its failure.
func (c *Cursor) consume(d *decoder, sp *span, more func(next int64) bool, take func(*Piece) bool) {
	at, err, last := c.position, sp.err, false
	if err == nil {
		last, err = d.decode(&sp.answer, &at, more, take)
	}
	done := batchSize(sp.answer.batches) == 0
	switch {
	case err == nil && done && at.next == c.next && c.caller != nil:
		err = errBeyondEnd
	case err == nil && done && at.next == c.next && !last, errors.Is(err, ErrNoBatch):
		err = ErrNoBatch
		if c.caller == nil {
			err = fmt.Errorf("%w at offset %d", err, at.next)
		}
	}

	s := c.stream
	s.mu.Lock()
	if advanced := at.next > c.next || last; advanced && err == nil {
		c.failures = failures{}
	}
	if c.position = at; done {
		c.drop(sp)
		c.idle = last && c.caller == nil && c.end <= at.next
		if c.idle { // an answer can be older than the later spans, which would hold up the next poll
			c.dropFrom(0)
		}
		Signal(s.wake)
	}
	if err != nil {
		c.leave()
	}
	c.rest()
	s.mu.Unlock()
	if moved, ok := errors.AsType[redirectError](err); ok {
		s.fetcher.redirect(c.tp, c.route, moved.replica)
		s.retry(c, err, false)
	} else if err != nil {
		s.fetcher.forget(c.tp)
		s.retry(c, err, true)
	}
}

// rest ends the turn of a busy cursor. The Stream's mutex must be held.
func (c *Cursor) rest() {
	s := c.stream
	c.busy = false
	s.busy--
	if c.closed {
		c.dropFrom(0)
	}
	if c.offer(); s.busy == 0 || c.closed {
		Signal(s.wake)
	}
}

package kafkaread_test

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// history is a run that is drawn from a seed: logs that grow in bursts once their ends were fetched,
// and the time that each request, response, piece and pass of the scheduler takes. The clock is a
// bubble's, and no two delays are equal, so the seed decides the order of the events.
type history struct {
	seed    uint64
	began   time.Time
	logs    []*scriptedLog
	written [2]atomic.Int64 // the number of batches that each log has so far
	faulty  bool            // some answers are errors, or are empty although the log has more
}

// historyBatches is the final number of batches in each log of a history.
const historyBatches = 300

func newHistory(seed uint64) *history {
	h, random := &history{seed: seed, began: time.Now(), faulty: seed%4 == 0}, rand.New(rand.NewPCG(seed, 0))
	for range 1 + seed%3/2 {
		log, size := newScriptedLog(), 40
		for range historyBatches {
			if changes := seed%5 == 0; changes && random.IntN(60) == 0 {
				size = 10 << random.IntN(5)
			}
			log.add(2, size)
		}
		h.logs = append(h.logs, log)
	}
	return h
}

// draw returns the random numbers of an event. They do not depend on which goroutine runs first.
func (h *history) draw(partition int32, offset int64) *rand.Rand {
	return rand.New(rand.NewPCG(h.seed<<40|uint64(partition)<<32|uint64(offset), uint64(time.Since(h.began))))
}

// delay is usually up to four times the least, and sometimes up to 100 times.
func delay(random *rand.Rand, least time.Duration) time.Duration {
	most := []time.Duration{4 * least, 4 * least, 4 * least, 100 * least}[random.IntN(4)]
	return least + time.Duration(random.Int64N(int64(most-least)))
}

func (h *history) answer(c *bubble, req *kmsg.FetchRequest) (resp *kmsg.FetchResponse) {
	if len(req.Topics) == 0 {
		return respond(req, nil)
	}
	first := req.Topics[0].Partitions[0]
	random := h.draw(first.Partition, first.FetchOffset)
	c.SleepControl(func() {
		time.Sleep(delay(random, 5*time.Millisecond))
		resp = respond(req, func(p int32) *scriptedLog { return h.logs[p].prefix(int(h.written[p].Load())) })
		part, written := &resp.Topics[0].Partitions[0], &h.written[first.Partition]
		if reachedEnd := len(part.RecordBatches) < int(first.PartitionMaxBytes); reachedEnd && random.IntN(4) > 0 {
			written.Store(min(written.Load()+random.Int64N(60), historyBatches))
		}
		if h.faulty && random.IntN(10) == 0 {
			part.RecordBatches = nil
			part.ErrorCode = kerr.NotLeaderForPartition.Code * int16(random.IntN(2))
		}
		time.Sleep(delay(random, 5*time.Millisecond))
	})
	return resp
}

// read requires that a Stream passes on each record once and in order.
func (h *history) read(t *testing.T, clients []*kgo.Client) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	cursors, next := make([]*kafkaread.Cursor, len(h.logs)), make([]int64, len(h.logs))
	var ended atomic.Int64
	take := func(id int, p *kafkaread.Piece) {
		random := h.draw(int32(id), p.Next)
		time.Sleep(delay(random, 100*time.Microsecond))
		for _, r := range p.Records {
			if r.Offset != next[id] {
				t.Errorf("seed %d, partition %d: got offset %d, want %d", h.seed, id, r.Offset, next[id])
			}
			next[id] = r.Offset + 1
		}
		if p.Next == h.logs[id].end() && p.Last {
			if cursors[id].Close(); ended.Add(1) == int64(len(cursors)) {
				cancel()
			}
		} else if random.IntN(8) == 0 {
			cursors[id].Pause()
			time.AfterFunc(delay(random, time.Millisecond), cursors[id].Resume)
		}
	}
	f := kafkaread.NewFetcher(clients[0])
	f.Prepare(ctx, "orders")
	s := f.Stream(kafkaread.Streaming{
		Poll:  100 * time.Millisecond,
		Taker: func() func(int, *kafkaread.Piece) { return take },
		Failed: func(id int, err error, stopped bool) {
			if stopped || !h.faulty {
				t.Errorf("seed %d, partition %d: %v", h.seed, id, err)
			}
		},
	})
	s.SetRoom(10 << 10)
	for id := range cursors {
		cursors[id] = s.Add(id, tp("orders", int32(id)))
		cursors[id].Start(0, -1)
	}
	s.AddConnections(clients[1:])
	s.RunDelayed(ctx, func(step int64) { time.Sleep(delay(h.draw(int32(len(cursors)), step), 500*time.Microsecond)) })
	if ended.Load() < int64(len(cursors)) {
		t.Errorf("seed %d: the Stream stopped without an error at the offsets %v, want %d", h.seed, next, h.logs[0].end())
	} else if s.Buffered() != 0 {
		t.Errorf("seed %d: %d bytes are still counted, want none", h.seed, s.Buffered())
	}
}

func TestAStreamReadsAGrowingLogInAnyOrderOfResponses(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *bubble) {
		var current atomic.Pointer[history]
		c.serve(t, 2, func(req *kmsg.FetchRequest) *kmsg.FetchResponse { return current.Load().answer(c, req) })
		var clients []*kgo.Client
		for range 8 {
			clients = append(clients, c.connect(t))
		}
		for seed := range uint64(60) {
			current.Store(newHistory(seed))
			current.Load().read(t, clients)
			time.Sleep(10 * time.Second) // the brokers may still hold a response
		}
	})
}

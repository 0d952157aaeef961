package kafkaread

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// SetRoom makes a Stream divide a small log as it would a large one.
func (s *Stream) SetRoom(bytes int64) { s.room, s.mostRoom = bytes, bytes }

// Buffered returns the size of the responses that the Stream counts against its room.
func (s *Stream) Buffered() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buffered
}

// Tails is [TailsOf] for topics that have not been read yet.
func Tails(ctx context.Context, admin Admin, topics ...string) (map[offsetmap.TopicPartition]Tail, error) {
	return TailsOf(ctx, admin, describe(ctx, admin, topics))
}

// AddConnections gives each lane a connection of each client, so that even small responses can
// overtake each other. The cursors must have been placed, and the Stream must not run yet.
func (s *Stream) AddConnections(clients []*kgo.Client) {
	for _, l := range s.lanes {
		for _, client := range clients {
			l.conns = append(l.conns, &connection{broker: client.Broker(int(l.broker))})
		}
	}
}

// RunDelayed is Run with one worker. It calls wait before each pass of the scheduler and of the
// search for routes, so that a test decides whether they or the worker come first.
func (s *Stream) RunDelayed(ctx context.Context, wait func(step int64)) {
	defer s.running.Wait()
	defer s.wakeAll()
	s.running.Go(func() { s.work(ctx) })
	s.running.Go(func() {
		repeat(ctx, s.lost, func(ctx context.Context) time.Time { wait(0); return s.findRoutes(ctx) })
	})
	repeat(ctx, s.wake, func(ctx context.Context) time.Time { wait(1); return s.schedule(ctx) })
}

package kafkaread

import (
	"context"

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

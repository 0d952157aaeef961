package kafkaread

// SetRoom makes a Stream divide a small log as it would a large one.
func (s *Stream) SetRoom(bytes int64) { s.room, s.mostRoom = bytes, bytes }

// Buffered returns the size of the responses that the Stream counts against its room.
func (s *Stream) Buffered() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buffered
}

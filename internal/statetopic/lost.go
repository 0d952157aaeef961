package statetopic

import (
	"context"
	"encoding/json"
	"strings"
)

// This file handles a topic that was deleted or truncated, or whose records have expired.

// markLost marks the entries below an offset as lost. Claims are dropped, because their holders renew them.
func (s *Store) markLost(below int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, e := range s.entries {
		switch {
		case e.offset >= below, e.at.IsZero(): // the latter was never in the topic
		case strings.HasPrefix(key, leasePrefix):
			delete(s.entries, key)
		default:
			e.lost = true
			s.entries[key] = e
		}
	}
}

// outranks reports whether a lost entry counts instead of one that was read afterwards. A process that began after the topic
// was recreated knows no earlier fault, and no start of a copy. So its progress and its adoption count for less.
func (e entry) outranks(key string, read entry) bool {
	switch {
	case read.topic == e.topic:
		return read.at.Before(e.at)
	case !strings.HasPrefix(key, recordPrefix):
		return true
	}
	var lost, other Record
	if json.Unmarshal(e.value, &lost) != nil || json.Unmarshal(read.value, &other) != nil {
		return false
	}
	for _, t := range other.Topics {
		if !t.Adopted {
			return false
		}
	}
	return other.Phase == lost.Phase && other.Pending == nil && other.RepairedAt.IsZero()
}

// Restore writes back the values that the store has read, and that the topic has lost since. It returns their number.
func (s *Store) Restore(ctx context.Context) (restored int, _ error) {
	if key, _ := s.nextLost(); key == "" {
		return 0, nil
	}
	if err := s.Read(ctx); err != nil { // the last reading may have ended before it found them again
		return 0, err
	}
	for key, value := s.nextLost(); key != ""; key, value = s.nextLost() {
		if err := s.write(ctx, key, value); err != nil {
			return restored, err
		}
		restored++
	}
	return restored, nil
}

// nextLost returns the first key of a lost entry, or "". Records come before their progress.
func (s *Store) nextLost() (first string, value []byte) {
	s.reading <- struct{}{}
	defer func() { <-s.reading }()
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, e := range s.entries {
		if isFirst := first == "" || key < first; e.lost && isFirst {
			first, value = key, e.value
		}
	}
	return first, value
}

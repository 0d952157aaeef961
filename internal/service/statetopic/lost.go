package statetopic

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file handles a topic that was deleted or truncated, or whose records have expired.

// isAnother reports whether the topic that was read has been deleted since. Brokers before 2.8
// have no topic ids. A new topic then shows by a first record that is newer than all that were read.
func (s *Store) isAnother(ctx context.Context, now kafkaread.Topic) (bool, error) {
	if now.ID != s.id {
		return true, nil
	}
	if hasID := now.ID != (offsetmap.TopicID{}); hasID || s.newest.IsZero() {
		return false, nil
	}
	if now.Missing() {
		return true, nil
	}
	first, err := kafkaread.FirstSince(ctx, s.client, offsetmap.TopicPartition{Topic: s.topic}, s.newest.UnixMilli()+1, -1)
	return first == 0, err
}

// rewind lets the topic be read from its start, which shows what it still has.
func (s *Store) rewind() {
	s.next, s.newest = 0, time.Time{}
	clear(s.pieces)
	s.markLost(math.MaxInt64)
}

// markLost marks the entries below an offset as lost. Claims are dropped, because their holders renew them.
func (s *Store) markLost(below int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, e := range s.entries {
		switch {
		case e.offset >= below:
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
	case read.generation == e.generation:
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
	if len(s.lostValues()) == 0 {
		return 0, nil
	}
	if err := s.Read(ctx); err != nil { // the last reading may have ended before it found them again
		return 0, err
	}
	s.saving <- struct{}{}
	defer func() { <-s.saving }()
	lost := s.lostValues()
	if err := s.writeAll(ctx, lost); err != nil {
		return 0, err
	}
	return len(lost), nil
}

// lostValues returns the lost entries in the order in which to write them. A partition counts only with its topic and its record, so it comes last.
func (s *Store) lostValues() (lost []keyValue) {
	s.reading <- struct{}{}
	defer func() { <-s.reading }()
	s.mu.Lock()
	defer s.mu.Unlock()
	var partitions []keyValue
	for key, e := range s.entries {
		if k, _ := parsePart(key); e.lost && k.isPartition() {
			partitions = append(partitions, keyValue{key, e.value})
		} else if e.lost {
			lost = append(lost, keyValue{key, e.value})
		}
	}
	slices.SortFunc(partitions, func(a, b keyValue) int { return cmp.Compare(s.entries[a.key].offset, s.entries[b.key].offset) })
	return append(lost, partitions...)
}

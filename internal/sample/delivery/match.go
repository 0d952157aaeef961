package delivery

import (
	"math"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/sample"
)

// matching relates the source records to what was read of the target so far.
type matching struct {
	// kept is the parts that the sink keeps. The indexes use them.
	kept sample.Parts
	// keyless and transactional are those of [Result].
	keyless, transactional bool
	// copies holds the hits. beforeC and fromC hold the source records that were read on each side of C.
	// Unless compaction has changed the source, they leave out the values that have no copy.
	copies, beforeC, fromC *sample.Index
	// countedAfter is the timestamp after which every source record before C was read.
	countedAfter int64
	// missing holds the samples before C that have too few copies.
	missing []*sample.Record
	// changed holds the identities of the lookalikes with a value that the source does not have.
	changed map[keyAndTime]bool
	// duplicates counts the records of each class that were judged to be on the target already.
	duplicates map[sample.Content]int
}

// match determines which parts the sink keeps, and then matches the source records with their copies
// by those parts.
func (s *search) match() {
	copied := make(map[uint64]bool, len(s.hits))
	var known sample.Parts
	compacted := slices.ContainsFunc(s.sought, func(p *partition) bool { return p.compacted })
	for _, r := range s.hits {
		copied[r.Value] = true
		// An equal value under another key may be the copy of a record that compaction has
		// removed, so it does not show that the sink changes keys.
		if compacted && r.Key != 0 {
			known = sample.Key
		}
	}
	relevant := func(all, records []*sample.Record) []*sample.Record {
		for _, r := range records {
			if copied[r.Value] || len(s.compactedKeys) > 0 {
				all = append(all, r)
			}
		}
		return all
	}
	var samples, before, after []*sample.Record
	for _, p := range s.sought {
		samples = append(samples, p.before...)
	}
	s.countedAfter = -1
	for _, p := range s.parts {
		before = relevant(before, p.history)
		after = relevant(after, p.after)
		switch partial := p.c > 0 && !p.complete; {
		case p.err != nil, partial && len(p.history) == 0:
			s.countedAfter = math.MaxInt64
		case partial:
			s.countedAfter = max(s.countedAfter, p.history[0].Time)
		}
	}
	s.kept = sample.Kept(samples, s.hits, known)
	s.keyless = !slices.ContainsFunc(s.hits, func(r *sample.Record) bool { return r.Has(sample.Key) })
	s.transactional = len(s.hits) > 0 && !slices.ContainsFunc(s.hits, func(r *sample.Record) bool { return !r.Transactional })
	s.copies = sample.NewIndex(s.hits, s.kept)
	s.beforeC = sample.NewIndex(before, s.kept)
	s.fromC = sample.NewIndex(after, s.kept)
	s.duplicates = map[sample.Content]int{}
	s.missing = slices.DeleteFunc(samples, func(r *sample.Record) bool { return s.delivered(r) != NotDelivered })
	s.changed = map[keyAndTime]bool{}
	for _, r := range s.notOnSource(s.lookalikes, func(r *sample.Record) uint64 { return r.Value }) {
		s.changed[identityOf(r)] = true
	}
}

// originals counts the source records that were read, and that cannot be told apart from r.
func (m *matching) originals(r *sample.Record) int {
	return len(m.beforeC.Like(r)) + len(m.fromC.Like(r))
}

// isTimed reports whether a record is matched by its timestamp.
func (m *matching) isTimed(r *sample.Record) bool { return m.kept.Has(sample.Timestamp) && r.Time >= 0 }

// isCounted reports whether every record before C that is like r was read. That is so if all
// unread records are older than r. Only then is the number of equal records known.
func (m *matching) isCounted(r *sample.Record) bool { return m.isTimed(r) && r.Time > m.countedAfter }

// delivered says whether a record before C is on the target.
func (m *matching) delivered(r *sample.Record) Outcome {
	switch have := len(m.copies.Like(r)); {
	case have == 0:
		return NotDelivered
	case m.originals(r) == 1:
		return Delivered
	case !m.isCounted(r):
		return CannotTell
	case have < len(m.beforeC.Like(r)):
		return NotDelivered
	}
	return Delivered
}

// notOnSource returns the target records whose hash is that of no value that was read from the source,
// as compared or as bytes.
func (c *topicCheck) notOnSource(targets []*sample.Record, hash func(*sample.Record) uint64) []*sample.Record {
	unknown := map[uint64]bool{}
	for _, r := range targets {
		unknown[hash(r)] = true
	}
	for _, p := range c.parts {
		if len(unknown) == 0 {
			return nil
		}
		for _, r := range slices.Concat(p.history, p.after) {
			delete(unknown, r.Value)
			delete(unknown, r.Bytes)
		}
	}
	return collect.Without(targets, func(r *sample.Record) bool { return !unknown[hash(r)] })
}

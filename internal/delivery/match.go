package delivery

import (
	"math"
	"slices"
)

// matchedParts returns the parts by which a record is matched: those that the sink preserves,
// without the timestamp if the record has none.
func (s *search) matchedParts(c content) preservedParts {
	by := s.preserved
	by.time = by.time && c.time >= 0
	return by
}

// tally counts the records of one class.
type tally struct {
	before, after int // on the source, among the records that were read
	copies        []location
}

// tally returns the counts of a record's class. Unless compaction has changed the source, they
// are zero for a value that has no copy.
func (s *search) tally(c content) tally {
	if t := s.classes[c.class(s.preserved)]; t != nil {
		return *t
	}
	return tally{}
}

// compare determines which parts the sink preserves, then counts the source records and
// their copies by those parts.
func (s *search) compare() {
	if s.compared {
		return
	}
	s.compared, s.preserved, s.classes = true, s.findPreserved(), make(map[content]*tally, len(s.hits))
	// A sample without a timestamp matches records with any timestamp.
	timeless := func(one sample) bool { return one.time < 0 }
	both := s.preserved.time && slices.ContainsFunc(s.sought, func(p *part) bool {
		return slices.ContainsFunc(p.before, timeless) || slices.ContainsFunc(p.after, timeless)
	})
	count := func(c content, add func(*tally)) {
		add(s.tallyFor(c))
		if both && c.time >= 0 {
			c.time = -1
			add(s.tallyFor(c))
		}
	}
	copied := make(map[digest]bool, len(s.hits))
	for c, h := range s.hits {
		copied[c.value] = true
		count(c, func(t *tally) { t.copies = append(t.copies, h.at...) })
	}
	countAll := func(samples []sample, add func(*tally)) {
		for i := range samples {
			if copied[samples[i].value] || len(s.compactedKeys) > 0 {
				count(samples[i].content, add)
			}
		}
	}
	s.countedAfter = -1
	for _, p := range s.parts {
		countAll(p.seen, func(t *tally) { t.before++ })
		countAll(p.after, func(t *tally) { t.after++ })
		switch partial := p.c > 0 && !p.whole; {
		case p.err != nil, partial && len(p.seen) == 0:
			s.countedAfter = math.MaxInt64
		case partial:
			s.countedAfter = max(s.countedAfter, p.seen[0].time)
		}
	}
	s.findChanged()
	s.findUnfound()
}

func (s *search) findUnfound() {
	s.unfound = nil
	for _, p := range s.sought {
		for _, b := range p.before {
			if s.copied(b.content) == NotDelivered {
				s.unfound = append(s.unfound, b)
			}
		}
	}
}

func (s *search) tallyFor(c content) *tally {
	class := c.class(s.preserved)
	t := s.classes[class]
	if t == nil {
		t = &tally{}
		s.classes[class] = t
	}
	return t
}

// findChanged leaves out the lookalikes that are copies of other source records.
func (s *search) findChanged() {
	foreign := map[digest]bool{}
	for _, values := range s.lookalikes {
		for _, value := range values {
			foreign[value] = true
		}
	}
	s.dropSourceValues(foreign)
	s.changed = map[stamp]bool{}
	for at, values := range s.lookalikes {
		s.changed[at] = slices.ContainsFunc(values, func(value digest) bool { return foreign[value] })
	}
}

// dropSourceValues deletes the digests of the values that were read from the source, as
// compared and as bytes.
func (l *topicCheck) dropSourceValues(values map[digest]bool) {
	for _, p := range l.parts {
		for _, samples := range [][]sample{p.seen, p.after} {
			for i := 0; i < len(samples) && len(values) > 0; i++ {
				delete(values, samples[i].value)
				delete(values, samples[i].raw)
			}
		}
	}
}

// findPreserved compares the records before C with target records of equal value, one part
// at a time. Each part is compared only among records that match in the earlier parts. A
// part is preserved if it matches for most records. A majority is needed because a copy may
// have its original's timestamp by chance, and a record that only resembles a lost one does
// not.
func (s *search) findPreserved() preservedParts {
	var samples []content
	compacted := false
	for _, p := range s.sought {
		compacted = compacted || p.compacted
		for _, b := range p.before {
			samples = append(samples, b.content)
		}
	}
	if s.allIdentical(samples) {
		return preservedParts{time: true, key: true, headers: true}
	}
	by := preservedParts{} // the parts in which what was found agrees so far
	// An equal value under another key may be the copy of a record that compaction has
	// removed, so it does not show that the sink changes keys.
	for c := range s.hits {
		by.key = by.key || compacted && c.key != 0
	}
	for _, part := range []struct {
		preservedParts
		has func(content) bool
	}{
		{preservedParts{time: true}, func(c content) bool { return c.time >= 0 }},
		{preservedParts{key: true}, func(c content) bool { return c.key != 0 }},
		{preservedParts{headers: true}, func(c content) bool { return c.headers != 0 }},
	} {
		with := merge(by, part.preservedParts)
		alike, agreeing := make(map[content]bool, len(s.hits)), make(map[content]bool, len(s.hits))
		for c := range s.hits {
			alike[c.class(by)], agreeing[c.class(with)] = true, true
		}
		told, agree := 0, 0
		// Records without the part count only if no record has it.
		for _, telling := range []func(content) bool{part.has, func(content) bool { return true }} {
			for _, b := range samples {
				if !telling(b) {
					continue
				}
				if alike[b.class(by)] {
					told++
				}
				if agreeing[b.class(with)] {
					agree++
				}
			}
			if told > 0 {
				break
			}
		}
		if 2*agree > told || told == 0 {
			by = with
		}
	}
	return by
}

// allIdentical reports whether each sample has a copy that equals it in every part.
func (s *search) allIdentical(samples []content) bool {
	return !slices.ContainsFunc(samples, func(c content) bool { return s.hits[c] == nil })
}

func merge(a, b preservedParts) preservedParts {
	return preservedParts{time: a.time || b.time, key: a.key || b.key, headers: a.headers || b.headers}
}

// notPreserved names the parts that the sink did not preserve.
func (c preservedParts) notPreserved() []string {
	var out []string
	for _, part := range []struct {
		name      string
		preserved bool
	}{{"timestamp", c.time}, {"key", c.key}, {"headers", c.headers}} {
		if !part.preserved {
			out = append(out, part.name)
		}
	}
	return out
}

// isCounted reports whether every record of a class before C was read. That is so if all
// unread records are older than the class's timestamp. Only then is the number of equal
// records known.
func (s *search) isCounted(c content) bool {
	return s.preserved.time && c.time > s.countedAfter
}

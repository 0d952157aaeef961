package proof

// Limits of a stretch. After enough consecutive records in order, everything before them
// counts as certain. A stretch that grows too long between two such runs is abandoned.
const (
	certainRun = 64
	maxStretch = 4096
)

// stretch holds the target records since the last certain position that equal source
// records. It begins with an apparent duplicate. With equal records, that may really be
// the record after a lost one.
type stretch struct {
	base    int // the head where it begins
	records []stretchRecord
	run     int // records in order since the last repeat
	checked int // how many records there were at the last [Comparer.runAhead]
}

type stretchRecord struct {
	like   int // a position with its sum: its own, or for a repeat the first
	sum    sum
	repeat bool
	offset int64
}

func (s *stretch) follow(position int, t sum) {
	if len(s.records) == 0 {
		return
	}
	s.run++
	if s.run == certainRun || len(s.records) == maxStretch {
		s.forget()
		return
	}
	s.records = append(s.records, stretchRecord{like: position, sum: t})
}

func (s *stretch) repeat(head, first int, t Print) {
	if len(s.records) == maxStretch {
		s.forget()
	}
	if len(s.records) == 0 {
		s.base = head
	}
	s.run = 0
	s.records = append(s.records, stretchRecord{like: first, sum: t.sum, repeat: true, offset: t.offset})
}

func (s *stretch) forget() { s.records, s.run, s.checked = s.records[:0], 0, 0 }

// sinceHead returns the repeats since the head last moved.
func (s *stretch) sinceHead() []stretchRecord {
	i := len(s.records)
	for i > 0 && s.records[i-1].repeat {
		i--
	}
	return s.records[i:]
}

// matchSubsequence reports whether the stretch is a subsequence of the source records from base to a
// position, and if so which positions it keeps. Records that match none of those positions
// are duplicates of older records, and are ignored.
func (s *stretch) matchSubsequence(src *source, to int) (kept []bool, used []stretchRecord, ok bool) {
	if len(s.records) == 0 {
		return nil, nil, false
	}
	inside := make(map[sum]struct{}, to-s.base)
	for i := s.base; i < to; i++ {
		inside[*src.sums.at(i)] = struct{}{}
	}
	kept = make([]bool, to-s.base)
	i := s.base
	for _, r := range s.records {
		if _, found := inside[r.sum]; !found {
			continue
		}
		for i < to && *src.sums.at(i) != r.sum {
			i++
		}
		if i == to {
			return nil, nil, false
		}
		kept[i-s.base] = true
		used = append(used, r)
		i++
	}
	return kept, used, true
}

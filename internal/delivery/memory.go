package delivery

import (
	"slices"
	"sort"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// maxRemembered is how many records are remembered of one read. The last ones are kept.
const maxRemembered = 256

// memory holds what [Session.ReadAhead] has read of one cluster. It only saves requests: each
// answer is the one that the brokers would give. That holds because a log without compaction
// only grows at its end and shrinks at its start, for as long as its leader epoch is the same.
type memory struct {
	mu   sync.Mutex // guards additions; nothing reads the memory until they have ended
	logs map[logView]*knownLog
}

// logView is a partition, and everything that decides which samples a read of it returns.
type logView struct {
	offsetmap.TopicPartition
	epoch             kafkaread.Epoch
	committed, asJSON bool
}

// knownLog is what is known of one partition. A nil *knownLog knows nothing.
type knownLog struct {
	runs  []run
	marks []mark
}

// run holds every readable record at the offsets from..to-1.
type run struct {
	from, to int64
	records  []sample
	skipped  []int64 // the offsets of markers and aborted records
}

// mark says that every record below an offset is older than a timestamp.
type mark struct{ offset, time int64 }

func newMemory() *memory { return &memory{logs: map[logView]*knownLog{}} }

// add changes the log of a view.
func (m *memory) add(view logView, change func(*knownLog)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.logs[view] == nil {
		m.logs[view] = &knownLog{}
	}
	change(m.logs[view])
}

func (l *knownLog) addRun(r run) {
	if extra := len(r.records) - maxRemembered; extra > 0 {
		r.from, r.records = r.records[extra].offset, slices.Clone(r.records[extra:])
	}
	l.runs = append(l.runs, r)
}

func (l *knownLog) addMark(m mark) {
	if !slices.ContainsFunc(l.marks, func(known mark) bool { return known.offset >= m.offset && known.time <= m.time }) {
		l.marks = append(l.marks, m)
	}
}

// runFrom returns the rest of a run from an offset on.
func (l *knownLog) runFrom(offset int64) (run, bool) {
	if l == nil {
		return run{}, false
	}
	for _, r := range l.runs {
		if r.from <= offset && offset < r.to {
			r.from, r.records = offset, r.records[sort.Search(len(r.records), func(i int) bool { return r.records[i].offset >= offset }):]
			return r, true
		}
	}
	return run{}, false
}

// replay reads like [topic.read], for as far as the records from the first offset on are known.
// It returns the offset that it has reached, and whether each has ended the read.
func (l *knownLog) replay(from, to int64, skipped func(int64), each func(*sample) bool) (at int64, ended bool) {
	for at = from; at < to && !ended; {
		r, known := l.runFrom(at)
		if !known {
			break
		}
		at = min(r.to, to)
		for i := 0; i < len(r.records) && r.records[i].offset < at; i++ {
			if !each(&r.records[i]) {
				at, ended = r.records[i].offset+1, true
			}
		}
		for _, offset := range r.skipped {
			if r.from <= offset && offset < at {
				skipped(offset)
			}
		}
	}
	return at, ended
}

// firstSince returns the first record at or after a timestamp in a log that has the offsets
// start..end-1, if that is known.
func (l *knownLog) firstSince(since, start, end int64) (found first, known bool) {
	if l == nil {
		return first{}, false
	}
	older := start // every record below this offset is older
	for _, m := range l.marks {
		if m.time <= since {
			older = max(older, m.offset)
		}
	}
	l.replay(older, end, func(int64) {}, func(one *sample) bool {
		switch {
		case one.offset != older: // markers and aborted records have timestamps too, which are not known
			return false
		case one.time >= since:
			found, known = first{one.offset, one.time}, true
			return false
		}
		older++
		return true
	})
	if !known && older >= end {
		return noneBefore(end), true
	}
	return found, known
}

package delivery

import (
	"slices"
	"sort"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A cache holds what [Session.ReadAhead] has read. It only saves requests: each answer is the one
// that the brokers would give. That holds because a log without compaction only grows at its end and
// shrinks at its start, for as long as its leader epoch is the same.
type cache map[logView]cachedLog

// maxCached is how many records are cached of one read. The last ones are kept.
const maxCached = 256

// A logView is a partition, and everything that decides which records a read of it returns.
type logView struct {
	offsetmap.TopicPartition
	epoch               kafkaread.Epoch
	uncommitted, asJSON bool
}

// A cachedLog is what is known of one partition.
type cachedLog struct {
	runs  []run
	marks []sample.First // every record below the offset of a mark is older than its time
}

// A run holds every readable record of a span.
type run struct {
	sample.Span
	records []*sample.Record
	skipped []int64 // the offsets of markers and aborted records
}

// view returns a partition's key in the cache, and reports whether the partition can be cached.
func (t *topic) view(partition int32) (logView, bool) {
	tp := offsetmap.TopicPartition{Topic: t.Name, Partition: partition}
	epoch, known := t.cluster.epochs[tp]
	return logView{tp, epoch, t.Uncommitted, t.AsJSON}, known && !t.compacted && t.ExcerptBytes == 0
}

// cached returns what was read ahead of a partition.
func (t *topic) cached(partition int32) *cachedLog {
	if view, ok := t.view(partition); ok {
		return new(t.cluster.cache[view])
	}
	return &cachedLog{}
}

// learn adds to what is cached of a partition, if the session reads ahead.
func (t *topic) learn(partition int32, change func(*cachedLog)) {
	c := t.cluster
	if c.learned == nil {
		return
	}
	if view, ok := t.view(partition); ok {
		c.mu.Lock()
		defer c.mu.Unlock()
		log := c.learned[view]
		change(&log)
		c.learned[view] = log
	}
}

func (l *cachedLog) addRun(r run) {
	if extra := len(r.records) - maxCached; extra > 0 {
		r.From = r.records[extra].Offset
	}
	r.records = slices.Clone(r.recordsFrom(r.From))
	l.runs = append(l.runs, r)
}

func (l *cachedLog) addMark(m sample.First) {
	if !slices.ContainsFunc(l.marks, func(known sample.First) bool { return known.Offset >= m.Offset && known.Time <= m.Time }) {
		l.marks = append(l.marks, m)
	}
}

func (r run) recordsFrom(offset int64) []*sample.Record {
	return r.records[sort.Search(len(r.records), func(i int) bool { return r.records[i].Offset >= offset }):]
}

// replay reads the offsets from..to-1, for as far as the records from the first offset on are known.
// It returns the offset that it has reached, and whether each has ended the read.
func (l *cachedLog) replay(from, to int64, skip func(int64), each func(*sample.Record) bool) (at int64, ended bool) {
	for at = from; at < to && !ended; from = at {
		i := slices.IndexFunc(l.runs, func(r run) bool { return r.From <= from && from < r.To })
		if i < 0 {
			break
		}
		known := l.runs[i]
		at = min(known.To, to)
		for _, r := range known.recordsFrom(from) {
			if r.Offset < at && !each(r) {
				at = r.Offset + 1
				ended = true
			}
		}
		for _, offset := range known.skipped {
			if from <= offset && offset < at {
				skip(offset)
			}
		}
	}
	return at, ended
}

// firstSince returns a log's first record at or after a timestamp, if that is known.
func (l *cachedLog) firstSince(since int64, log peek.Log) (found sample.First, known bool) {
	older := log.Start // every record below this offset is older
	for _, m := range l.marks {
		if m.Time <= since {
			older = max(older, m.Offset)
		}
	}
	l.replay(older, log.High, func(int64) {}, func(r *sample.Record) bool {
		if r.Offset != older { // markers and aborted records have timestamps too, which are not known
			return false
		}
		found = sample.First{Offset: r.Offset, Time: r.Time}
		known = r.Time >= since
		older++
		return !known
	})
	if !known && older >= log.High {
		return sample.NoFirst(log), true
	}
	return found, known
}

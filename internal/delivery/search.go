package delivery

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// firstReadBytes is the number of bytes that are read first at each range.
const firstReadBytes = 128 << 10

// hit is where a content was found.
type hit struct {
	at   []location
	raws []digest // of the values' bytes, if values are compared as JSON
}

// location is where a record is on the target.
type location struct {
	partition int32
	offset    int64
}

// search is the search for the records of one topic.
type search struct {
	*topicCheck
	target *topic

	ranges []*searchRange // by time, the oldest first
	begin  []int64        // the offsets at which the ranges begin that are not pending
	hidden []string       // partitions of the target with an open transaction

	values map[digest]bool // of the records that are looked for
	want   map[stamp]bool  // of the records before C
	newest int64           // the latest timestamp of a record that is looked for
	// arrived is set when the newest range has shown a copy.
	arrived atomic.Bool

	mu   sync.Mutex
	hits map[content]*hit
	// lookalikes holds the values of target records that match an entry of want and no sample.
	lookalikes map[stamp][]digest
	// tails holds the last record that was read of each target partition.
	tails map[int32]tail
	// skipped holds the offsets of markers and aborted records that were passed, by partition.
	skipped map[int32][]int64
	// latest holds the last record that was read of each key in compactedKeys.
	latest        map[partitionKey]version
	compactedKeys map[digest]bool // of the samples from before C of partitions that compaction has changed
	err           error           // the first error from reading the target

	compared  bool // the following fields cover everything that was read
	preserved preservedParts
	classes   map[content]*tally
	unfound   []sample       // the records before C that have too few copies
	changed   map[stamp]bool // the entries of lookalikes with a value that the source does not have
	// countedAfter is the timestamp after which every source record before C was read.
	countedAfter int64

	taken map[content]int // classes of copies that were counted as beyond
}

// stamp holds the parts of a record that stay the same when its value is changed.
type stamp struct {
	key  digest
	time int64
}

// newSearch prepares the search for the samples in all of the target topic.
func (l *topicCheck) newSearch(ctx context.Context, target *cluster) (*search, error) {
	name := l.request.TargetTopic(l.name)
	t, err := target.topic(name, l, l.request.MayBeCompacted(name))
	if err != nil {
		return nil, err
	}
	n := 0
	for _, p := range l.sought {
		n += len(p.before) + len(p.after)
	}
	s := &search{
		topicCheck: l, target: t,
		taken: map[content]int{}, values: make(map[digest]bool, n), want: make(map[stamp]bool, n), hits: make(map[content]*hit, n), lookalikes: map[stamp][]digest{},
		tails: make(map[int32]tail, len(t.partitions)), skipped: map[int32][]int64{}, latest: map[partitionKey]version{}, compactedKeys: map[digest]bool{},
	}
	times := make([]int64, 0, n)
	for _, p := range l.sought {
		for _, samples := range [][]sample{p.before, p.after} {
			for _, one := range samples {
				s.values[one.value] = true
				times = append(times, max(one.time, 0))
			}
		}
		for _, one := range p.before {
			// While the job runs, a key's latest copy may be of a record from C onward.
			if one.key != 0 && p.compacted && !l.request.Running {
				s.compactedKeys[one.key] = true
			}
			if one.key != 0 && one.time >= 0 {
				s.want[stamp{one.key, one.time}] = true
			}
		}
	}
	if err := s.measure(); err != nil {
		return nil, err
	}
	for _, since := range rangeStarts(times) {
		s.ranges = append(s.ranges, &searchRange{since: since, pending: true})
	}
	s.newest = slices.Max(times)
	// The range before the oldest sample is needed only if a record is missing.
	s.begin, err = s.locate(ctx, s.ranges[s.firstRangeFor(slices.Min(times)):], slices.Repeat([]int64{math.MaxInt64}, len(t.partitions)))
	return s, err
}

// measure checks that the bounds of each target partition are known.
func (s *search) measure() error {
	for _, partition := range s.target.partitions {
		tp := offsetmap.TopicPartition{Topic: s.target.name, Partition: partition}
		r := s.target.ranges[partition]
		_, start := r.Start.Value()
		end, measured := r.End.Value()
		stable, measuredStable := r.Stable.Value()
		if !start || !measured || !measuredStable {
			return fmt.Errorf("could not read the log start and end of %s on the target", tp)
		}
		if stable < end && !s.request.Running {
			s.hidden = append(s.hidden, tp.String())
		}
	}
	return nil
}

// start reads where copies are most likely: the beginning of each range that is home to a record
// before C, and then the newest range if it is still needed.
func (s *search) start(ctx context.Context) {
	var spans []*span
	home := map[int]bool{}
	for _, p := range s.sought {
		for _, b := range p.before {
			if i := s.firstRangeFor(b.time); !home[i] {
				spans, home[i] = append(spans, s.ranges[i].spans...), true
			}
		}
	}
	s.read(ctx, spans, firstReadBytes)
	if last := len(s.ranges) - 1; s.err == nil && !s.ranges[last].complete() && s.next() == last {
		s.readToEnd(ctx, last)
	}
	s.compare()
}

// finish reads until all records before C are found and the copies from C on are counted, or
// until nothing more can be read.
func (s *search) finish(ctx context.Context) {
	for s.err == nil {
		next := s.next()
		if next < 0 {
			break
		}
		s.readToEnd(ctx, next)
	}
	s.compare()
}

// readToEnd reads a range to its end. While the job runs, it reads only the next part, because the
// target keeps receiving the records from C onward.
func (s *search) readToEnd(ctx context.Context, i int) {
	if s.ranges[i].pending {
		_, s.err = s.locate(ctx, s.ranges[:i+1], s.begin)
		if s.err != nil {
			return
		}
	}
	var most int32
	if s.request.Running {
		most = maxFetchBytes
	}
	s.read(ctx, s.ranges[i].spans, most)
}

// next returns the next range to read to its end, or -1. The newest ranges come first,
// because copies are more likely there. Ranges before a record's timestamp come last.
func (s *search) next() int {
	unfound := s.notFound()
	home, from := len(s.ranges), len(s.ranges)
	for _, p := range s.sought {
		if len(p.after) > 0 {
			home = min(home, s.firstRangeOf(p.after))
		}
		if s.lostUpdates(p) > 0 { // the update may follow what was read so far
			home = min(home, s.firstRangeOf(p.before))
		}
	}
	for _, b := range unfound {
		home, from = min(home, s.firstRangeFor(b.time)), min(from, s.from(b.time))
	}
	for _, first := range []int{home, from} {
		for i := len(s.ranges) - 1; i >= first; i-- {
			if !s.ranges[i].complete() {
				return i
			}
		}
	}
	return -1
}

// notFound returns the records before C that have too few copies so far.
func (s *search) notFound() []sample {
	s.compare()
	return s.unfound
}

// read reads each span to its end, or up to the given number of bytes.
func (s *search) read(ctx context.Context, spans []*span, most int32) {
	parallel.Each(len(spans), maxConcurrentReads, func(i int) {
		one := spans[i]
		var size int64
		var skipped []int64
		last := tail{offset: -1}
		how := reading{most: cmp.Or(most, maxFetchBytes), skipped: func(offset int64) { skipped = append(skipped, offset) }}
		if s.request.Running { // the search after the stop will not meet the records that follow the copies
			how.free = func() bool { return one.newer && s.arrived.Load() }
		}
		read, err := s.target.read(ctx, one.partition, one.read, one.to, how, func(r *sample) bool {
			if s.take(one.partition, r) && one.searchRange == s.ranges[len(s.ranges)-1] {
				s.arrived.Store(true)
			}
			one.newer = one.newer || r.time > s.newest
			last = tail{r.offset, r.value, r.json}
			size += r.size
			return most == 0 || size < int64(most)
		})
		one.read = read
		s.mu.Lock()
		defer s.mu.Unlock()
		s.err = cmp.Or(s.err, err)
		if len(skipped) > 0 {
			s.skipped[one.partition] = append(s.skipped[one.partition], skipped...)
		}
		if last.offset >= s.tails[one.partition].offset {
			s.tails[one.partition] = last
		}
	})
	for _, p := range s.ranges {
		p.dropRead()
	}
}

// take notes a record of the target. It reports whether the record may be the copy of a sample.
func (s *search) take(partition int32, r *sample) bool {
	if s.compactedKeys[r.key] {
		s.noteVersion(partition, r)
	}
	if s.values[r.value] {
		s.mu.Lock()
		defer s.mu.Unlock()
		h := s.hits[r.content]
		if h == nil {
			h = &hit{}
			s.hits[r.content] = h
		}
		h.at, s.compared = append(h.at, location{partition, r.offset}), false
		if r.value != r.raw {
			h.raws = append(h.raws, r.raw)
		}
		return true
	}
	if at := (stamp{r.key, r.time}); s.want[at] {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.lookalikes[at], s.compared = append(s.lookalikes[at], r.value), false
		return true
	}
	return false
}

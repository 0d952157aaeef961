package delivery

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A search reads the target for the samples of one topic.
type search struct {
	*topicCheck
	targetTopic *topic
	ranges      []*searchRange // by time, the oldest first
	located     []int64        // the offsets at which the ranges begin that are not pending
	hidden      []string       // partitions of the target with an open transaction

	values        map[uint64]bool     // of the samples
	identities    map[keyAndTime]bool // of the samples before C
	compactedKeys map[uint64]bool     // of the samples before C of partitions that compaction has changed
	newest        int64               // the latest timestamp of a sample
	// arrived is set when the newest range has shown a copy.
	arrived atomic.Bool

	mu sync.Mutex
	// hits holds the target records that have the value of a sample.
	hits []*sample.Record
	// lookalikes holds the other target records that have the key and the timestamp of a sample before C.
	lookalikes []*sample.Record
	// tails holds the last record that was read of each target partition.
	tails map[int32]*sample.Record
	// skipped holds the offsets of markers and aborted records that were passed, by partition.
	skipped map[int32][]int64
	// latest holds the last record that was read of each key in compactedKeys.
	latest map[partitionKey]*sample.Record
	err    error // the first error from reading the target

	matching
}

// keyAndTime holds the parts of a record that stay the same when its value is changed.
type keyAndTime struct {
	key  uint64
	time int64
}

func identityOf(r *sample.Record) keyAndTime { return keyAndTime{r.Key, r.Time} }

// partitionKey is a record key in one partition of the target.
type partitionKey struct {
	partition int32
	key       uint64
}

// startSearch begins the search for the samples in the target topic.
//
// The samples can be far apart in time, if the job lags or a partition is quiet. A busy topic then has many
// records between them. Unless each copy is in its own partition, they must all be read, so they raise the default limits.
func (c *topicCheck) startSearch(ctx context.Context) (*search, error) {
	s, err := c.newSearch(ctx)
	if err != nil {
		return nil, err
	}
	if between := s.unreadOffsets(); between > c.usualRecords()/4 {
		c.setLimits(between)
		if readsAhead := c.target.learned != nil; s.readOwnPartitions(ctx) || readsAhead {
			return s, nil
		}
		if s, err = c.newSearch(ctx); err != nil {
			return nil, err
		}
	}
	s.readLikeliest(ctx)
	return s, nil
}

// newSearch returns a search that has located its ranges, and has read nothing.
func (c *topicCheck) newSearch(ctx context.Context) (*search, error) {
	t, err := c.open(c.target, c.targetName, c.MayBeCompacted(c.targetName))
	if err != nil {
		return nil, err
	}
	s := &search{
		topicCheck: c, targetTopic: t, located: slices.Repeat([]int64{math.MaxInt64}, len(t.Logs)),
		tails: map[int32]*sample.Record{}, skipped: map[int32][]int64{}, latest: map[partitionKey]*sample.Record{},
	}
	for _, log := range t.Logs {
		if log.Err != nil {
			return nil, fmt.Errorf("could not read the log start and end of %s on the target", log.TopicPartition)
		}
		if log.End < log.High && !c.Running {
			s.hidden = append(s.hidden, log.String())
		}
	}
	times := s.indexSamples()
	s.ranges = rangesFor(times)
	s.newest = slices.Max(times)
	// The range before the oldest sample is needed only if a record is missing.
	if err := s.locate(ctx, s.ranges[s.homeOf(slices.Min(times)):]); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *search) unreadOffsets() (offsets int64) {
	for _, r := range s.ranges {
		for _, one := range r.spans {
			offsets += one.Len()
		}
	}
	return offsets
}

// readOwnPartitions skips, in each partition of the target, the records that are older than the samples of the source
// partition with its number. It reports whether every record before C has its copy there. If not, the search must be discarded.
func (s *search) readOwnPartitions(ctx context.Context) bool {
	s.match()
	moments := map[offsetmap.TopicPartition]int64{}
	for _, p := range s.sought {
		if int(p.Partition) >= len(s.targetTopic.Logs) {
			return false
		}
		oldest := slices.MinFunc(slices.Concat(p.before, p.after), sample.ByTime)
		moments[s.targetTopic.Log(p.Partition).TopicPartition] = max(oldest.Time, 0)
	}
	firsts, err := kafkaread.SinceEach(ctx, s.targetTopic.Client, moments)
	if err != nil {
		return false
	}
	var spans []*span
	for _, r := range s.ranges {
		for _, one := range r.spans {
			if first, listed := firsts[s.targetTopic.Log(one.Partition).TopicPartition]; listed {
				one.From = max(one.From, first.OrEnd(one.To))
			}
			spans = append(spans, one)
		}
	}
	for _, most := range []int32{firstReadBytes, maxFetchBytes} {
		spans = slices.DeleteFunc(spans, func(one *span) bool { return one.Len() <= 0 })
		if s.read(ctx, spans, most); len(s.missing) == 0 {
			break
		}
	}
	hasNoCopyAtHome := func(r *sample.Record) bool { return len(s.copiesAtHome(r)) == 0 }
	isElsewhere := func(p *partition) bool { return slices.ContainsFunc(p.before, hasNoCopyAtHome) }
	return s.err == nil && len(s.missing) == 0 && !slices.ContainsFunc(s.sought, isElsewhere)
}

// readLikeliest reads the beginning of each range that is home to a record before C, and then the newest range
// if it is still needed.
func (s *search) readLikeliest(ctx context.Context) {
	var spans []*span
	home := map[int]bool{}
	for _, p := range s.sought {
		for _, r := range p.before {
			if i := s.homeOf(r.Time); !home[i] {
				spans = append(spans, s.ranges[i].spans...)
				home[i] = true
			}
		}
	}
	s.read(ctx, spans, firstReadBytes)
	if last := len(s.ranges) - 1; s.err == nil && s.nextRange() == last {
		s.readRange(ctx, last)
	}
}

// indexSamples notes what is searched for, and returns the timestamps of the samples.
func (s *search) indexSamples() (times []int64) {
	s.values = map[uint64]bool{}
	s.identities = map[keyAndTime]bool{}
	s.compactedKeys = map[uint64]bool{}
	for _, p := range s.sought {
		for _, r := range slices.Concat(p.before, p.after) {
			s.values[r.Value] = true
			times = append(times, max(r.Time, 0))
		}
		for _, r := range p.before {
			// While the job runs, a key's latest copy may be of a record from C onward.
			if r.Key != 0 && p.compacted && !s.Running {
				s.compactedKeys[r.Key] = true
			}
			if r.Key != 0 && r.Time >= 0 {
				s.identities[identityOf(r)] = true
			}
		}
	}
	return times
}

// readRange reads a range to its end. While the job runs, it reads only the next part, because the
// target keeps receiving the records from C onward.
func (s *search) readRange(ctx context.Context, i int) {
	if s.ranges[i].pending {
		if s.err = s.locate(ctx, s.ranges[:i+1]); s.err != nil {
			return
		}
	}
	var most int32
	if s.Running {
		most = maxFetchBytes
	}
	s.read(ctx, s.ranges[i].spans, most)
}

// nextRange returns the next range to read to its end, or -1. The newest ranges come first, because
// copies are more likely there. Ranges before a record's timestamp come last.
func (s *search) nextRange() int {
	oldest := len(s.ranges)
	for _, p := range s.sought {
		oldest = min(oldest, s.oldestHome(p.after))
		if s.lostUpdates(p) > 0 { // the update may follow what was read so far
			oldest = min(oldest, s.oldestHome(p.before))
		}
	}
	for _, r := range s.missing {
		oldest = min(oldest, s.earliestFor(r.Time))
	}
	for i := len(s.ranges) - 1; i >= oldest; i-- {
		if s.ranges[i].isUnread() {
			return i
		}
	}
	return -1
}

// read reads each span to its end, or up to the given number of bytes, and matches what it finds.
func (s *search) read(ctx context.Context, spans []*span, most int32) {
	found := len(s.hits) + len(s.lookalikes)
	parallel.Each(len(spans), maxConcurrentReads, func(i int) { s.readSpan(ctx, spans[i], most) })
	for _, r := range s.ranges {
		r.spans = slices.DeleteFunc(r.spans, func(one *span) bool { return one.Len() <= 0 })
	}
	if s.copies == nil || len(s.hits)+len(s.lookalikes) > found {
		s.match()
	}
}

func (s *search) readSpan(ctx context.Context, one *span, most int32) {
	var size int64
	var last *sample.Record
	how := reading{fetchBytes: cmp.Or(most, maxFetchBytes), each: func(r *sample.Record) bool {
		if s.take(r) && one.searchRange == s.ranges[len(s.ranges)-1] {
			s.arrived.Store(true)
		}
		one.newer = one.newer || r.Time > s.newest
		last = r
		size += int64(r.Size)
		return most == 0 || size < int64(most)
	}}
	if s.Running { // the search after the stop will not meet the records that follow the copies
		how.free = func() bool { return one.newer && s.arrived.Load() }
	}
	got, err := s.targetTopic.read(ctx, one.Span, how)
	one.From = got.To
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = cmp.Or(s.err, err)
	s.skipped[one.Partition] = append(s.skipped[one.Partition], got.skipped...)
	if last != nil {
		s.tails[one.Partition] = later(s.tails[one.Partition], last)
	}
}

// later returns the record with the higher offset. The known one may be nil.
func later(known, r *sample.Record) *sample.Record {
	if known != nil && known.Offset > r.Offset {
		return known
	}
	return r
}

// take notes a record of the target. It reports whether the record may be the copy of a sample.
func (s *search) take(r *sample.Record) bool {
	isVersion, isHit := s.compactedKeys[r.Key], s.values[r.Value]
	isLookalike := !isHit && s.identities[identityOf(r)]
	if !isVersion && !isHit && !isLookalike {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if key := (partitionKey{r.Partition, r.Key}); isVersion {
		s.latest[key] = later(s.latest[key], r)
	}
	if isHit {
		s.hits = append(s.hits, r)
	} else if isLookalike {
		s.lookalikes = append(s.lookalikes, r)
	}
	return isHit || isLookalike
}

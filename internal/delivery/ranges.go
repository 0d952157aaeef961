package delivery

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// clockSkew is the allowed clock skew. A copy with a new timestamp may appear this much older
	// than its original.
	clockSkew = 10 * time.Minute
	// rangeGap is the gap between timestamps above which records get separate search ranges. The
	// last record of a quiet partition may be months old, and finding it should not require
	// reading everything written since.
	rangeGap = time.Minute
	// maxRanges limits the number of search ranges, and so of ListOffsets requests. Above it,
	// each range covers a longer time.
	maxRanges = 256
)

// searchRange is a search range: the target offsets, in each partition, of the copies from one
// period. It ends where the next range begins.
type searchRange struct {
	since   int64   // the oldest timestamp of the period
	spans   []*span // the spans that are not fully read yet
	cut     bool    // the log of a partition starts here, or later, and has lost records
	pending bool    // the spans are not known yet
}

// span is an offset range of one target partition. [read, to) is not read yet.
type span struct {
	partition   int32
	read, to    int64
	searchRange *searchRange
	newer       bool // a record was read that is newer than every sample
}

func (p *searchRange) complete() bool {
	return !p.pending && len(p.spans) == 0
}

// dropRead forgets the spans that were read to their end.
func (p *searchRange) dropRead() {
	p.spans = slices.DeleteFunc(p.spans, func(s *span) bool { return s.read >= s.to })
}

// rangeStarts returns the start times of the ranges for the given record timestamps, in order.
// Timestamps that are close together share a range. An extra range covers the clock skew,
// unless an earlier range already does.
func rangeStarts(times []int64) []int64 {
	if len(times) == 0 {
		return nil
	}
	slices.Sort(times)
	width := max(rangeGap.Milliseconds(), (times[len(times)-1]-times[0])/maxRanges)
	var out []int64
	for _, t := range times {
		begin := len(out) == 0 || t-out[len(out)-1] > width
		if !begin {
			continue
		}
		if early := t - clockSkew.Milliseconds(); t > 0 && (len(out) == 0 || out[len(out)-1] < early) {
			out = append(out, max(early, 0))
		}
		if len(out) == 0 || out[len(out)-1] < t {
			out = append(out, t)
		}
	}
	return out
}

// firstRangeFor returns the first range that can hold the copy of a record with timestamp t,
// ignoring clock skew.
func (s *search) firstRangeFor(t int64) int {
	after := sort.Search(len(s.ranges), func(i int) bool { return s.ranges[i].since > max(t, 0) })
	return max(after-1, 0)
}

// firstRangeOf returns the lowest home of any of the samples.
func (s *search) firstRangeOf(samples []sample) int {
	first := len(s.ranges)
	for _, one := range samples {
		first = min(first, s.firstRangeFor(one.time))
	}
	return first
}

// from returns the first range that must be read before a record with timestamp t counts as
// missing.
func (s *search) from(t int64) int {
	return s.firstRangeFor(s.ranges[s.firstRangeFor(t)].since - clockSkew.Milliseconds())
}

// readSince reports whether everything from a range on was read.
func (s *search) readSince(i int) bool {
	return !slices.ContainsFunc(s.ranges[i:], func(p *searchRange) bool { return !p.complete() })
}

// locate finds the spans of consecutive ranges. The last one ends at the given offsets, in the
// order of the target's partitions. It returns the offsets at which the first one begins.
func (s *search) locate(ctx context.Context, places []*searchRange, end []int64) ([]int64, error) {
	firsts := make([]first, len(s.target.partitions))
	from := make([][]int64, len(places))
	for i, p := range places {
		if err := s.advanceTo(ctx, p.since, firsts); err != nil {
			return nil, err
		}
		from[i] = make([]int64, len(firsts))
		for n, f := range firsts {
			from[i][n] = f.offset
			s.target.learn(s.target.partitions[n], func(l *knownLog) { l.addMark(mark{f.offset, p.since}) })
		}
	}
	for i, p := range slices.Backward(places) {
		for n, partition := range s.target.partitions {
			r := s.target.ranges[partition]
			start, _ := r.Start.Value()
			readable, _ := s.target.readable(r)
			if to := min(readable, end[n]); from[i][n] < to {
				p.spans = append(p.spans, &span{searchRange: p, partition: partition, read: from[i][n], to: to})
			}
			p.cut = p.cut || start > 0 && from[i][n] <= start
		}
		p.pending, end = false, from[i]
	}
	return end, nil
}

// first is a partition's first record at or after some time, or its log end if there is none.
type first struct{ offset, time int64 }

// noneBefore is the first of a log that has no such record below its end offset.
func noneBefore(end int64) first { return first{end, math.MaxInt64} }

// advanceTo moves each partition's first record on to a later time. It asks the brokers only
// about partitions whose record is older than that time, and whose next one was not read ahead.
// Time 0 stands for the log start, because negative timestamps have special meanings in ListOffsets.
func (s *search) advanceTo(ctx context.Context, since int64, firsts []first) error {
	var ask []offsetmap.TopicPartition
	for n, partition := range s.target.partitions {
		start, _ := s.target.ranges[partition].Start.Value()
		end, _ := s.target.ranges[partition].End.Value()
		switch {
		case since <= 0:
			firsts[n].offset = start
		case firsts[n].time < since:
			var known bool
			if firsts[n], known = s.target.recall(partition).firstSince(since, start, end); !known {
				ask = append(ask, offsetmap.TopicPartition{Topic: s.target.name, Partition: partition})
			}
		}
	}
	listed, err := kafkaread.Since(ctx, s.target.client, since, ask...)
	if err != nil {
		return fmt.Errorf("list target offsets by timestamp: %w", err)
	}
	for tp, found := range listed {
		n, _ := slices.BinarySearch(s.target.partitions, tp.Partition)
		if at, some := found.Offset.Value(); some {
			firsts[n] = first{at, found.Timestamp}
		} else { // records written after the end offsets were measured are ignored
			end, _ := s.target.ranges[tp.Partition].End.Value()
			firsts[n] = noneBefore(end)
		}
	}
	return nil
}

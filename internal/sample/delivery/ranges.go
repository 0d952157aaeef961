package delivery

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
)

const (
	// clockSkew is the allowed clock skew, in milliseconds. A copy with a new timestamp may appear this
	// much older than its original.
	clockSkew = 10 * 60_000
	// rangeGap is the gap between timestamps above which records get separate search ranges. The
	// last record of a quiet partition may be months old, and finding it should not require
	// reading everything written since.
	rangeGap = 60_000
	// maxRanges limits the number of search ranges, and so of ListOffsets requests. Above it,
	// each range covers a longer time.
	maxRanges = 256
)

// A searchRange is the target offsets, in each partition, of the copies from one period. It ends where
// the next range begins.
type searchRange struct {
	since   int64   // the oldest timestamp of the period
	spans   []*span // the spans that are not fully read yet
	expired bool    // the log of a partition starts here, or later, and has lost records
	pending bool    // the spans are not known yet
}

// A span is the offsets of a search range in one partition that are not read yet.
type span struct {
	sample.Span
	searchRange *searchRange
	newer       bool // a record was read that is newer than every sample
}

func (r *searchRange) isUnread() bool { return r.pending || len(r.spans) > 0 }

// rangesFor returns the ranges for one or more record timestamps, in order. Timestamps that are close
// together share a range. An extra range covers the clock skew, unless an earlier range already does.
func rangesFor(times []int64) (ranges []*searchRange) {
	slices.Sort(times)
	width := max(rangeGap, (times[len(times)-1]-times[0])/maxRanges)
	last := int64(-1) // the start of the last range
	for _, t := range times {
		if last >= 0 && t-last <= width {
			continue
		}
		for _, since := range []int64{max(t-clockSkew, 0), t} {
			if since > last {
				ranges = append(ranges, &searchRange{since: since, pending: true})
				last = since
			}
		}
	}
	return ranges
}

// homeOf returns the first range that can hold the copy of a record with timestamp t, ignoring clock skew.
func (s *search) homeOf(t int64) int {
	after := sort.Search(len(s.ranges), func(i int) bool { return s.ranges[i].since > max(t, 0) })
	return max(after-1, 0)
}

// oldestHome returns the lowest home of any of the records, and the number of ranges if there is no record.
func (s *search) oldestHome(records []*sample.Record) int {
	if len(records) == 0 {
		return len(s.ranges)
	}
	return s.homeOf(slices.MinFunc(records, sample.ByTime).Time)
}

// earliestFor returns the first range that must be read before a record with timestamp t counts as missing.
func (s *search) earliestFor(t int64) int { return s.homeOf(s.ranges[s.homeOf(t)].since - clockSkew) }

// readSince reports whether everything from a range on was read.
func (s *search) readSince(i int) bool {
	return !slices.ContainsFunc(s.ranges[i:], (*searchRange).isUnread)
}

// locate finds the spans of consecutive ranges. The last one ends where the located ranges begin.
func (s *search) locate(ctx context.Context, ranges []*searchRange) error {
	t := s.targetTopic
	firsts := make(map[int32]sample.First, len(t.Logs))
	begins := make([][]int64, len(ranges))
	for i, r := range ranges {
		if err := s.advanceTo(ctx, r.since, firsts); err != nil {
			return fmt.Errorf("list offsets by timestamp: %w", err)
		}
		for _, log := range t.Logs {
			mark := sample.First{Offset: firsts[log.Partition].Offset, Time: r.since}
			begins[i] = append(begins[i], mark.Offset)
			t.learn(log.Partition, func(l *cachedLog) { l.addMark(mark) })
		}
	}
	for i, r := range slices.Backward(ranges) {
		for n, log := range t.Logs {
			unread := sample.Span{Partition: log.Partition, From: begins[i][n], To: min(t.Visible(log.Partition).End, s.located[n])}
			if unread.Len() > 0 {
				r.spans = append(r.spans, &span{Span: unread, searchRange: r})
			}
			if log.Start > 0 && unread.From <= log.Start {
				r.expired = true
			}
		}
		r.pending = false
		s.located = begins[i]
	}
	return nil
}

// advanceTo moves each partition's first record on to a later time. It asks the brokers only
// about partitions whose record is older than that time, and whose next one was not read ahead.
// Time 0 stands for the log start, because negative timestamps have special meanings in ListOffsets.
func (s *search) advanceTo(ctx context.Context, since int64, firsts map[int32]sample.First) error {
	var ask []peek.Log
	for _, log := range s.targetTopic.Logs {
		known := true
		switch p := log.Partition; {
		case since <= 0:
			firsts[p] = sample.First{Offset: log.Start}
		case firsts[p].Time < since:
			firsts[p], known = s.targetTopic.cached(p).firstSince(since, log)
		}
		if !known {
			ask = append(ask, log)
		}
	}
	listed, err := s.targetTopic.Since(ctx, since, ask)
	maps.Copy(firsts, listed)
	return err
}

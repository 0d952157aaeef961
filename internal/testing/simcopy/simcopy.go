// Package simcopy generates the history of one copied partition, and checks a verdict
// against it. It is the oracle of the property tests, and shares no code with the proof.
//
// [Draw] generates any copy, a [Broker] serves it, and [Copy.Judge] checks the result of a
// comparison. [Generate] and [History.Check] cover the copy after a cutover, whose start is recorded.
package simcopy

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
)

// Record is a record with its offset. An empty value is a tombstone.
type Record struct {
	Offset     int64
	Key, Value string
	Time       int64 // milliseconds from the start of the history
}

// Setup is how the two topics are configured and used.
type Setup struct {
	SourceCompacted, TargetCompacted bool
	LogAppendTime                    bool // on the target
	SecondWriter                     bool
}

// Setups returns every combination.
func Setups() []Setup {
	all := make([]Setup, 16)
	for i := range all {
		all[i] = Setup{i&1 != 0, i&2 != 0, i&4 != 0, i&8 != 0}
	}
	return all
}

// History is what was written to both sides, before any compaction.
type History struct {
	Setup
	Source, Target []Record
	Lost           bool // the copier dropped a record
	Lagging        bool // the copier has not reached the end
	Duplicates     int64
}

// Generate draws a history of up to size source records. The first record has a key of
// its own and is always copied, so that compaction keeps the start of both logs.
func Generate(r *rand.Rand, setup Setup, size int) History {
	h := History{Setup: setup, Source: []Record{{Key: "first", Value: "first"}}}
	// Few keys, values and timestamps make equal records common.
	keys, values, sameTime := 1+r.IntN(size), 1+r.IntN(size), r.IntN(4)
	for n := 1 + r.IntN(size); len(h.Source) <= n; {
		rec := Record{Offset: int64(len(h.Source)), Key: "k" + strconv.Itoa(r.IntN(keys)), Time: h.Source[len(h.Source)-1].Time}
		if r.IntN(5) > 0 {
			rec.Value = "v" + strconv.Itoa(r.IntN(values))
		}
		if r.IntN(3) >= sameTime {
			rec.Time++
		}
		if r.IntN(20) == 0 && len(h.Source) > 1 { // the producer sent an earlier record again
			again := h.Source[1+r.IntN(len(h.Source)-1)]
			rec.Key, rec.Value, rec.Time = again.Key, again.Value, again.Time
		}
		h.Source = append(h.Source, rec)
	}
	copyInto(&h, r)
	return h
}

// copyInto fills the target of h as a copier does that may drop records, replay and stop early.
func copyInto(h *History, r *rand.Rand) {
	dropped := map[int]bool{}
	for range max(0, r.IntN(5)-2) {
		dropped[1+r.IntN(len(h.Source)-1)] = true
	}
	stop := -1
	if r.IntN(4) == 0 {
		stop = 1 + r.IntN(len(h.Source))
	}
	write := func(rec Record) {
		rec.Offset = int64(len(h.Target))
		h.Target = append(h.Target, rec)
	}
	replays, next, reached := r.IntN(3), 0, 0
	for step := 0; next < len(h.Source) && step != stop; step++ {
		if h.SecondWriter && next > 0 && r.IntN(8) == 0 {
			other := Record{Key: "other" + strconv.Itoa(step), Value: "other", Time: 1000 + int64(step)}
			if r.IntN(2) == 0 { // the same key and value as a record that is still to come
				like := h.Source[next+r.IntN(len(h.Source)-next)]
				other.Key, other.Value = like.Key, like.Value
			}
			write(other)
		}
		switch {
		case dropped[next]:
			h.Lost = true
		case next < reached:
			h.Duplicates++
			fallthrough
		default:
			write(h.Source[next])
		}
		next++
		reached = max(reached, next)
		if replays > 0 && r.IntN(len(h.Source)) == 0 {
			replays--
			next = 1 + r.IntN(next)
		}
	}
	h.Lagging = next < len(h.Source)
}

// Compact returns what the log cleaner leaves of a log after it has cleaned the first n records.
func Compact(log []Record, n int) []Record {
	last := map[string]int64{}
	for _, rec := range log[:n] {
		last[rec.Key] = rec.Offset
	}
	return slices.DeleteFunc(slices.Clone(log), func(rec Record) bool { return rec.Offset < last[rec.Key] })
}

// Verdict is what a proof says of a partition.
type Verdict struct {
	Proven, Failed bool
	Duplicates     int64
	// SmallWindow says that the proof could not hold the whole source in memory.
	SmallWindow bool
	// LatestValues says that only the latest value of each key was compared.
	LatestValues bool
}

// Check returns an error if the verdict is wrong for the records that both logs hold now.
func (h History) Check(source, target []Record, v Verdict) error {
	intact := len(source) == len(h.Source) && len(target) == len(h.Target)
	switch {
	case v.Failed && !h.Lost:
		return errors.New("failed, but no record was lost")
	case v.Proven && !v.LatestValues && !h.holdsAll(source, target):
		return errors.New("proven, but the target lacks a record")
	case v.Proven && (h.SourceCompacted || h.TargetCompacted) && !h.latestAgree(source, target):
		return errors.New("proven, but the latest value of a key differs")
	case h.Lost || h.Lagging:
		return nil
	case v.Proven && intact && !h.SecondWriter && !v.LatestValues && v.Duplicates != h.Duplicates:
		return fmt.Errorf("%d duplicates are counted, and there are %d", v.Duplicates, h.Duplicates)
	case !v.Proven && len(target) == len(h.Target) && !h.SecondWriter && (!v.SmallWindow || h.Duplicates <= 0):
		return errors.New("not proven, but the copy is complete")
	}
	return nil
}

// content is what a copy keeps of a record.
func (h History) content(rec Record) Record {
	rec.Offset = 0
	if h.LogAppendTime {
		rec.Time = 0
	}
	return rec
}

// holdsAll reports whether the target holds the source's records in order.
func (h History) holdsAll(source, target []Record) bool {
	for _, rec := range target {
		if len(source) > 0 && h.content(rec) == h.content(source[0]) {
			source = source[1:]
		}
	}
	return len(source) == 0
}

func (h History) latestAgree(source, target []Record) bool {
	latest := func(log []Record) map[string]string {
		values := map[string]string{}
		for _, rec := range log {
			values[rec.Key] = rec.Value
		}
		return values
	}
	got := latest(target)
	for key, want := range latest(source) {
		if got[key] != want {
			return false
		}
	}
	return true
}

package proof

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Unaligned is a partition for which it is not known where the copy begins on the target.
type Unaligned struct {
	Source, Target offsetmap.TopicPartition
	// From..End-1 are the source offsets to compare. SourceStart is the log start, which
	// may have passed From.
	SourceStart, From, End int64
	// TargetStart and TargetEnd bound the readable target log. They were measured before End.
	TargetStart, TargetEnd int64
}

// Alignment is a pair of offsets from which both logs can be compared.
type Alignment struct {
	// Source is the partition's From. If timestamps are not compared and an earlier source
	// record equals the first one, it is the offset of that record, whose copy could
	// otherwise be taken for the first one's.
	Source int64 `json:"source"`
	// Target is below the log start if copies may have expired.
	Target int64 `json:"target"`
	// Ambiguous says that copies of expired source records may equal later ones.
	Ambiguous bool `json:"ambiguous"`
	// Guessed says that timestamps are not compared and the first records were not found, so
	// copies of earlier source records may look like faults.
	Guessed bool `json:"guessed"`
	// Begins is the time of the target's first record, in milliseconds, if that is later than
	// the first source record and the latter was not found. Otherwise it is zero.
	Begins int64 `json:"begins"`
}

const (
	alignConcurrency = 64
	// alignSample is how many of the first source records are looked for on the target.
	alignSample = 64
	// alignSearchLimit is how many target records are searched from the sample's timestamp on.
	alignSearchLimit = 1024
	alignBytes       = 16 << 10
)

// Align finds the copy of each partition's first records on the target, by their content. It
// uses the clusters, Ignore and BytesPerSecond of o. Both clusters must have their Topics.
// A partition that could not be read has its error in the second result.
//
// Aligning only leaves out a prefix of the target, so it cannot hide a missing record.
func Align(ctx context.Context, o Options, partitions []Unaligned) ([]Alignment, []error, error) {
	a := aligner{Options: &o, pace: newPace(o.BytesPerSecond)}
	for w, c := range []Cluster{sourceSide: o.Source, targetSide: o.Target} {
		conn, err := c.connect(sideID(w), a.pace)
		if err != nil {
			return nil, nil, err
		}
		defer conn.close()
		a.clusters[w], a.clients[w], a.fetchers[w] = c, conn.Client, conn.Fetcher
	}
	found, errs := make([]Alignment, len(partitions)), make([]error, len(partitions))
	parallel.Each(len(partitions), alignConcurrency, func(i int) { found[i], errs[i] = a.align(ctx, partitions[i]) })
	return found, errs, ctx.Err()
}

type aligner struct {
	*Options
	pace     *pace
	clusters [2]Cluster
	clients  [2]*kgo.Client
	fetchers [2]*kafkaread.Fetcher
}

// scanFunc calls each with the readable records at from..to-1, until each returns false.
type scanFunc func(w sideID, from, to int64, fetchBytes int32, each func(Print) bool) error

func (a *aligner) scanner(ctx context.Context, p Unaligned, timestamps Timestamps) scanFunc {
	digester := NewDigester(a.Ignore)
	return func(w sideID, from, to int64, fetchBytes int32, each func(Print) bool) error {
		tp, c := [...]offsetmap.TopicPartition{sourceSide: p.Source, targetSide: p.Target}[w], a.clusters[w]
		_, err := a.fetchers[w].Scan(ctx, tp, from, to, kafkaread.Reading{
			Isolation: isolation(c.Isolation), Compacted: c.Topics[tp.Topic].Compacted, Bytes: fetchBytes,
			Ahead: func() error {
				a.pace.wait(ctx)
				return ctx.Err()
			},
		}, func(r *kafkaread.Record) bool { return each(digester.printOf(r, timestamps)) })
		if err != nil {
			return fmt.Errorf("%s: %w", w, err)
		}
		return nil
	}
}

// sample holds the first source records.
type sample struct {
	index  map[sum]int64 // the position of the first record with each sum
	first  sum
	size   int64
	oldest int64 // the lowest timestamp
}

func readSample(scan scanFunc, from, to int64) (sample, error) {
	s := sample{index: map[sum]int64{}}
	err := scan(sourceSide, from, to, alignBytes, func(r Print) bool {
		if s.size == 0 {
			s.first, s.oldest = r.sum, r.parts.time
		}
		if _, seen := s.index[r.sum]; !seen {
			s.index[r.sum] = s.size
		}
		s.oldest = min(s.oldest, r.parts.time)
		s.size++
		return s.size < alignSample
	})
	return s, err
}

func (a *aligner) align(ctx context.Context, p Unaligned) (Alignment, error) {
	timestamps := a.Target.Topics[p.Target.Topic].Timestamps
	scan := a.scanner(ctx, p, timestamps)
	s, err := readSample(scan, max(p.From, p.SourceStart), p.End)
	switch {
	case err != nil || s.size == 0:
		return Alignment{Source: p.From, Target: p.TargetEnd}, err
	case timestamps == Stamped:
		return alignUntimed(scan, p, s)
	}
	// A copy keeps its timestamp, so the target's time index leads close to it.
	out, from := Alignment{Source: p.From}, p.TargetStart
	var first *Print
	err = scan(targetSide, from, p.TargetEnd, alignBytes, func(r Print) bool {
		first = &r
		return false
	})
	switch {
	case err != nil || first == nil:
		return out, err
	case first.parts.time > s.oldest:
		out.Begins = first.parts.time
	case first.parts.time < s.oldest && s.oldest >= 0:
		at, err := kafkaread.FirstSince(ctx, a.clients[targetSide], p.Target, s.oldest)
		if err != nil {
			return out, fmt.Errorf("target: %w", err)
		}
		from = p.TargetEnd
		if !at.IsNone() {
			offset, _ := at.Value()
			from = min(from, offset)
		}
		out.Target = from
	}
	read, found := 0, false
	err = scan(targetSide, from, p.TargetEnd, alignBytes, func(r Print) bool {
		var position int64
		position, found = s.index[r.sum]
		if found && position == 0 {
			out.Target, out.Begins = r.offset, 0
		} else if found { // the copies of the records before it may be altered, or may have expired
			out.Target = max(0, from-position)
		}
		read++
		return !found && read < alignSearchLimit
	})
	if err != nil || found || out.Target == 0 || p.TargetStart == 0 {
		return out, err
	}
	// The target's first record is older than the sample. It may still be the copy of a later
	// source record, and then the copies of the sample may have expired.
	err = scan(sourceSide, max(p.From, p.SourceStart), p.End, tailBytes, func(r Print) bool {
		if r.sum == first.sum {
			out.Target = 0
		}
		return out.Target > 0
	})
	return out, err
}

// alignUntimed searches the whole target, because timestamps neither locate a copy nor
// distinguish equal records.
func alignUntimed(scan scanFunc, p Unaligned, s sample) (Alignment, error) {
	out := Alignment{Source: p.From}
	err := scan(sourceSide, p.SourceStart, p.From, tailBytes, func(r Print) bool {
		if r.sum == s.first {
			out.Source = r.offset
		}
		return r.sum != s.first
	})
	if err == nil && out.Source < p.From {
		s, err = readSample(scan, out.Source, p.End)
	}
	if err != nil {
		return out, err
	}
	out.Ambiguous = p.SourceStart > 0 && int64(len(s.index)) < s.size
	// The first record equals no earlier one that the source still has. If it may equal an
	// expired one, the second record must follow it.
	need := int64(1)
	if p.SourceStart > 0 && !out.Ambiguous {
		need = min(2, s.size)
	}
	var run, runFrom int64
	matched := false
	err = scan(targetSide, p.TargetStart, p.TargetEnd, tailBytes, func(r Print) bool {
		position, found := s.index[r.sum]
		switch {
		case !found:
			return true
		case position == 0:
			run, runFrom = 1, r.offset
		case position == run:
			run++
		default:
			run = 0
		}
		switch {
		case run == need:
			out.Target = runFrom
		case !matched && position == 0:
			out.Target = r.offset
		case !matched:
			out.Target = max(0, p.TargetStart-position)
		}
		matched = true
		return run < need && out.Source > 0
	})
	out.Guessed = run < need && out.Source > 0
	return out, err
}

// BeginsAt returns the time from which the target has every copy that it ever received, or
// false if Begins is not known.
func (a Alignment) BeginsAt() (time.Time, bool) {
	return time.UnixMilli(a.Begins + 1).UTC(), a.Begins > 0
}

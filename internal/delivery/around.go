package delivery

import (
	"context"
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// How much to read around each C. At least neighbours records are read on each side, to
// find equal records among them, unless they exceed neighborBytes.
const (
	neighbors     = 64
	neighborBytes = 1 << 20
	// firstStep is the number of offsets before C that are read first. Each further step is
	// stepFactor times as long.
	firstStep, stepFactor = 8, 8
	// firstTwoSteps is where the one fetch begins that usually covers both sides of C.
	firstTwoSteps = firstStep + firstStep*stepFactor
)

// sample is a hashed record: one of the source to search for, or one of the target.
type sample struct {
	content
	raw      digest // of the value's bytes
	json     bool   // the value looks like JSON
	offset   int64
	size     int64   // of key and value
	revealed *Sample // nil unless the caller asked to see samples
}

// part is one partition of the source around its C.
type part struct {
	tp            offsetmap.TopicPartition
	c             int64
	before, after []sample // the last records before C, and the first from C on
	// seen holds every readable record before C that was read. It ends with those in before.
	seen []sample
	// whole is true if no record precedes those in seen.
	whole bool
	// skipped holds the offsets of markers and aborted records among those read before C.
	skipped []int64
	// compacted says that records of a compacted log are gone from the offsets read before C, or
	// from directly below them.
	compacted bool
	// more says that the source has records beyond those in after.
	more bool
	next int64 // the first offset from C on that was not read

	nothing Outcome // why no record before C is searched for
	reason  string
	err     error
}

// readAround reads the records around each position.
func (l *topicCheck) readAround(ctx context.Context, t *topic, positions []offsetmap.Position) []*part {
	parts := make([]*part, len(positions))
	parallel.Each(len(parts), maxConcurrentReads, func(i int) {
		parts[i] = &part{tp: positions[i].TopicPartition}
		parts[i].read(ctx, l, t, positions[i])
	})
	return parts
}

func (p *part) read(ctx context.Context, l *topicCheck, t *topic, position offsetmap.Position) {
	r := t.ranges[p.tp.Partition]
	start, measured := r.Start.Value()
	end, measuredEnd := t.readable(r)
	switch {
	case !measured || !measuredEnd:
		p.err = fmt.Errorf("could not read the log start and end of %s on the source", p.tp)
		return
	}
	var read bool
	p.c, read = position.Next.Value()
	if !read {
		p.c = start // the C that a plan would use after an acceptance
		if position.Unread != offsetmap.Earliest && position.Unread != 0 {
			p.nothing, p.reason = NothingBefore, "the job's starting offset is not known"
			return
		}
	}
	switch {
	case !read:
		p.nothing, p.reason = NothingBefore, "the job has read no record from this partition"
	case p.c == 0:
		p.nothing, p.reason = NothingBefore, "C is 0"
	case p.c > end:
		p.err = fmt.Errorf("the cutover offset C = %d is beyond the readable end offset %d", p.c, end)
		return
	case p.c < start:
		p.nothing, p.reason = CannotTell, fmt.Sprintf("the source no longer has any record before the cutover offset C = %d: the log start is %d", p.c, start)
		return
	}
	p.next = p.c
	from, bound := l.request.From[p.tp].Value()
	bound = bound && from > start
	if bound {
		start = from
	}
	p.compacted = t.compacted && start > 0 // unless readBefore finds that no record near C is gone
	if p.c > start && p.nothing == "" {
		p.err = p.readBefore(ctx, l, t, start, end)
		if p.err != nil {
			return
		}
	}
	switch {
	case p.nothing != "" || len(p.before) > 0:
	case bound && p.c <= from:
		p.nothing, p.reason = NothingBefore, fmt.Sprintf("there are no records between offset %d and the cutover offset", from)
	case (bound || start == 0) && !t.compacted:
		p.nothing, p.reason = NothingBefore, "there are only transaction markers and aborted records before the cutover offset"
	default:
		p.nothing, p.reason = CannotTell, fmt.Sprintf("the source has no readable record between its log start %d and the cutover offset C = %d", start, p.c)
	}
	if !l.request.Running {
		p.err = p.readAfter(ctx, l, t, neighbors)
	}
}

// readNear reads from..to-1 with one fetch. It keeps the records only if that fetch reaches C,
// which it does unless they are large.
func (p *part) readNear(ctx context.Context, t *topic, from, to int64) (reached bool, err error) {
	near := make([]sample, 0, to-from)
	var skipped []int64
	before := 0
	read, err := t.read(ctx, p.tp.Partition, from, to, reading{most: firstReadBytes, once: true, skipped: func(offset int64) {
		if offset < p.c {
			skipped = append(skipped, offset)
		}
	}}, func(one *sample) bool {
		near = append(near, *one)
		if one.offset < p.c {
			before++
		}
		return true
	})
	if err != nil || read < p.c {
		return false, err
	}
	p.seen, p.after, p.skipped, p.next = near[:before:before], near[before:], skipped, read
	return true, nil
}

// readBefore reads backward in growing steps, until it has enough records.
func (p *part) readBefore(ctx context.Context, l *topicCheck, t *topic, start, end int64) error {
	if l.request.Running {
		end = p.c
	}
	to, step := max(start, p.c-firstTwoSteps), int64(firstStep*stepFactor*stepFactor)
	reached, err := p.readNear(ctx, t, to, min(end, p.c+neighbors))
	if err != nil {
		return err
	}
	if !reached {
		to, step = p.c, firstStep
	}
	how := reading{most: firstReadBytes, skipped: func(offset int64) { p.skipped = append(p.skipped, offset) }}
	for ; to > start && (len(p.seen) < l.samples || len(p.seen) < neighbors && sizeOf(p.seen) < neighborBytes); step *= stepFactor {
		from := max(start, to-step)
		var earlier []sample
		if _, err := t.read(ctx, p.tp.Partition, from, to, how, func(one *sample) bool {
			earlier = append(earlier, *one)
			return true
		}); err != nil {
			return err
		}
		p.seen, to = append(earlier, p.seen...), from
	}
	p.compacted = int64(len(p.seen)+len(p.skipped)) < p.c-to || t.compacted && to == start && start > 0
	p.whole = to == 0
	first := max(0, len(p.seen)-l.samples)
	p.before = p.seen[first:]
	conceal(p.seen[:first])
	return nil
}

// readAfter reads on until it has most records from C onward, or fewer if they are large.
func (p *part) readAfter(ctx context.Context, l *topicCheck, t *topic, most int) (err error) {
	size, mostSize := sizeOf(p.after), neighborBytes*int64(most/neighbors)
	end, _ := t.readable(t.ranges[p.tp.Partition])
	wanted := func() bool { return len(p.after) < most && size < mostSize }
	if wanted() {
		p.next, err = t.read(ctx, p.tp.Partition, p.next, end, reading{most: firstReadBytes}, func(one *sample) bool {
			p.after, size = append(p.after, *one), size+one.size
			return wanted()
		})
	}
	p.more = p.next < end
	conceal(p.after[min(l.samples, len(p.after)):])
	if errors.Is(err, errReadLimit) && len(p.after) > 0 {
		return nil // fewer are looked for
	}
	return err
}

func sizeOf(samples []sample) (size int64) {
	for i := range samples {
		size += samples[i].size
	}
	return size
}

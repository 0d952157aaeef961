package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// How much to read around each C. At least neighbours records are read on each side, to
// find equal records among them, unless they exceed neighbourBytes.
const (
	neighbours     = 64
	neighbourBytes = 1 << 20
	// firstStep is the number of offsets before C that are read first. Each further step is
	// stepFactor times as long.
	firstStep, stepFactor = 8, 8
)

// sample is a source record to search for on the target.
type sample struct {
	content
	offset   int64
	size     int64                     // of key and value
	revealed *preflight.DeliverySample // nil unless the caller asked to see samples
}

// part is one partition of the source around its C.
type part struct {
	tp            offsetmap.TopicPartition
	c             int64
	before, after []sample // the last records before C, and the first from C on
	// seen counts every readable record before C that was read, including those in before.
	seen map[content]int
	// since is the timestamp of the first record that was read. whole is true if no record
	// precedes it.
	since int64
	whole bool
	// skipped holds the offsets of markers and aborted records among those read before C.
	skipped []int64
	// compacted says that records of a compacted log are gone from the offsets read before C, or
	// from directly below them.
	compacted bool
	// more says that the source has records beyond those in after.
	more bool

	nothing preflight.DeliveryOutcome // why no record before C is searched for
	reason  string
	err     error
}

// around reads the records around each position.
func (l *look) around(ctx context.Context, t *topic, positions []offsetmap.Position) []*part {
	parts := make([]*part, len(positions))
	for i, p := range positions {
		parts[i] = &part{tp: p.TopicPartition, seen: map[content]int{}}
	}
	type one struct {
		*part
		position offsetmap.Position
	}
	all := make([]one, len(positions))
	for i := range positions {
		all[i] = one{parts[i], positions[i]}
	}
	inParallel(all, func(o one) { o.part.read(ctx, l, t, o.position) })
	return parts
}

func (p *part) read(ctx context.Context, l *look, t *topic, position offsetmap.Position) {
	r := t.ranges[p.tp.Partition]
	start, measured := r.Start.Value()
	end, measuredEnd := t.readable(r)
	switch {
	case !measured || !measuredEnd:
		p.err = fmt.Errorf("could not read the log start and end of %s on the source", p.tp)
		return
	}
	var read bool
	if p.c, read = position.Next.Value(); !read {
		p.c = start // the C that a plan would use after an acceptance
		if position.Unread != offsetmap.Earliest && position.Unread != 0 {
			p.nothing, p.reason = preflight.NothingBefore, "the job's starting offset is not known"
			return
		}
	}
	switch {
	case !read:
		p.nothing, p.reason = preflight.NothingBefore, "the job has read no record from this partition"
	case p.c == 0:
		p.nothing, p.reason = preflight.NothingBefore, "C is 0"
	case p.c > end:
		p.err = fmt.Errorf("the cutover offset C = %d is beyond the readable end offset %d", p.c, end)
		return
	case p.c < start:
		p.nothing, p.reason = preflight.CannotTell, fmt.Sprintf("the source no longer has any record before the cutover offset C = %d: the log start is %d", p.c, start)
		return
	}
	compacted := l.request.SourceMayBeCompacted(p.tp.Topic)
	hash := newHasher(l.key)
	from, bound := l.request.From[p.tp].Value()
	if bound = bound && from > start; bound {
		start = from
	}
	p.compacted = compacted && start > 0 // unless readBefore finds that no record near C is gone
	if p.c > start && p.nothing == "" {
		if p.err = p.readBefore(ctx, l, t, hash, start, compacted); p.err != nil {
			return
		}
	}
	switch {
	case p.nothing != "" || len(p.before) > 0:
	case bound && p.c <= from:
		p.nothing, p.reason = preflight.NothingBefore, fmt.Sprintf("there are no records between offset %d and the cutover offset", from)
	case (bound || start == 0) && !compacted:
		p.nothing, p.reason = preflight.NothingBefore, "there are only transaction markers and aborted records before the cutover offset"
	default:
		p.nothing, p.reason = preflight.CannotTell, fmt.Sprintf("the source has no readable record between its log start %d and the cutover offset C = %d", start, p.c)
	}
	p.err = p.readAfter(ctx, l, t, neighbours)
}

// readBefore reads backward in growing steps, until it has enough records.
func (p *part) readBefore(ctx context.Context, l *look, t *topic, hash hasher, start int64, compacted bool) error {
	var found [][]*kgo.Record // the steps, the nearest to C first
	n, size := 0, int64(0)
	skip := func(offset int64) { p.skipped = append(p.skipped, offset) }
	for to, step := p.c, int64(firstStep); to > start; step *= stepFactor {
		from := max(start, to-step)
		var records []*kgo.Record
		if _, err := t.read(ctx, p.tp.Partition, from, to, glance, compacted, skip, func(r *kgo.Record) bool {
			records = append(records, r)
			size += int64(len(r.Key) + len(r.Value))
			return true
		}); err != nil {
			return err
		}
		found = append(found, records)
		n += len(records)
		to = from
		p.compacted = int64(n+len(p.skipped)) < p.c-from || compacted && from == start && start > 0
		p.whole = to == start && start == 0
		if n >= max(neighbours, l.samples) || n >= l.samples && size >= neighbourBytes {
			break
		}
	}
	slices.Reverse(found)
	all := slices.Concat(found...)
	for i, r := range all {
		c := hash.content(r, hash.bytes(r.Value))
		p.seen[c]++
		if i >= len(all)-l.samples {
			p.before = append(p.before, l.sample(r, c, true))
		}
	}
	if len(all) > 0 {
		p.since = all[0].Timestamp.UnixMilli()
	}
	return nil
}

// readAfter reads up to most records from C onward, or fewer if they are large.
func (p *part) readAfter(ctx context.Context, l *look, t *topic, most int) error {
	var size int64
	mostSize := neighbourBytes * int64(most/neighbours)
	end, _ := t.readable(t.ranges[p.tp.Partition])
	hash, compacted := newHasher(l.key), l.request.SourceMayBeCompacted(p.tp.Topic)
	p.after = nil
	read, err := t.read(ctx, p.tp.Partition, p.c, end, glance, compacted, nil, func(r *kgo.Record) bool {
		one := l.sample(r, hash.content(r, hash.bytes(r.Value)), false)
		if len(p.after) >= l.samples {
			one.revealed = nil
		}
		p.after = append(p.after, one)
		size += one.size
		return len(p.after) < most && size < mostSize
	})
	p.more = read < end
	if errors.Is(err, errBound) && len(p.after) > 0 {
		return nil // fewer are looked for
	}
	return err
}

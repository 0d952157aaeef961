package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// How much to read around each C. At least neighbors records are read on each side, to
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

// A partition is one partition of the source around its C.
type partition struct {
	offsetmap.TopicPartition
	c int64
	// before and after are the samples: the last records before C, and the first from C on.
	before, after []*sample.Record
	// history holds every readable record before C that was read. It ends with those in before.
	history []*sample.Record
	// complete means that no record precedes those in history.
	complete bool
	// skipped holds the offsets of markers and aborted records among those read before C.
	skipped []int64
	// compacted means that records of a compacted log are gone from the offsets read before C, or
	// from directly below them.
	compacted bool
	// more means that the source has records beyond those in after.
	more bool
	next int64 // the first offset from C on that was not read

	// withoutSamples is the result if there is no record before C to search for. Otherwise it is zero.
	withoutSamples Result
	err            error
	result         Result
}

// isSought reports whether the partition has records to search for.
func (p *partition) isSought() bool { return p.err == nil && len(p.before)+len(p.after) > 0 }

// readAround reads the records around a position.
func (c *topicCheck) readAround(ctx context.Context, p *partition, position offsetmap.Position) error {
	t := c.sourceTopic
	log := t.Visible(p.Partition)
	if log.TopicPartition != p.TopicPartition || log.Start < 0 || log.End < 0 {
		return fmt.Errorf("could not read the log start and end of %s on the source", p.TopicPartition)
	}
	var hasRead bool
	p.c, hasRead = position.Next.Value()
	switch {
	case !hasRead && position.Unread != offsetmap.Earliest && position.Unread != 0:
		p.c = log.Start
		p.withoutSamples.conclude(NothingBefore, "the job's starting offset is not known")
		return nil
	case !hasRead:
		p.c = log.Start // the C that a plan would use after a waiver
		p.withoutSamples.conclude(NothingBefore, "the job has read no record from this partition")
	case p.c == 0:
		p.withoutSamples.conclude(NothingBefore, "C is 0")
	case p.c > log.End:
		return fmt.Errorf("the cutover offset C = %d is beyond the readable end offset %d", p.c, log.End)
	case p.c < log.Start:
		p.withoutSamples.conclude(CannotTell, "the source no longer has any record before the cutover offset C = %d: the log start is %d", p.c, log.Start)
		return nil
	}
	p.next = p.c
	from, _ := c.From[p.TopicPartition].Value() // -1 for none
	start, bounded := max(from, log.Start), from > log.Start
	p.compacted = t.compacted && start > 0 // unless readBefore finds that no record near C is gone
	if p.c > start {
		if err := c.readBefore(ctx, p, start, log.End); err != nil {
			return err
		}
	}
	nothingDeleted := !t.compacted && (bounded || start == 0)
	switch {
	case p.withoutSamples.Outcome != "" || len(p.before) > 0:
	case bounded && p.c <= from:
		p.withoutSamples.conclude(NothingBefore, "there are no records between offset %d and the cutover offset", from)
	case nothingDeleted:
		p.withoutSamples.conclude(NothingBefore, "there are only transaction markers and aborted records before the cutover offset")
	default:
		p.withoutSamples.conclude(CannotTell, "the source has no readable record between its log start %d and the cutover offset C = %d", start, p.c)
	}
	if c.Running {
		return nil
	}
	return c.readAfter(ctx, p, neighbors)
}

// readBefore reads backward in growing steps, until it has enough records. It first tries to read both
// sides of C with one fetch, which reaches C unless the records are large.
func (c *topicCheck) readBefore(ctx context.Context, p *partition, start, end int64) error {
	t := c.sourceTopic
	if c.Running {
		end = p.c
	}
	near, err := t.read(ctx, p.span(max(start, p.c-firstTwoSteps), min(end, p.c+neighbors)), reading{fetchBytes: firstReadBytes, once: true})
	if err != nil {
		return err
	}
	near = c.withoutDropped(p, near)
	to, step := p.c, int64(firstStep)
	if near.To >= p.c {
		p.after = near.recordsFrom(p.c)
		p.history = slices.Clip(near.records[:len(near.records)-len(p.after)])
		skippedBefore, _ := slices.BinarySearch(near.skipped, p.c)
		p.skipped = slices.Clip(near.skipped[:skippedBefore])
		p.next = near.To
		to = near.From
		step *= stepFactor * stepFactor
	}
	for ; to > start && !p.hasHistory(c.samples); step *= stepFactor {
		earlier, err := t.read(ctx, p.span(max(start, to-step), to), reading{fetchBytes: firstReadBytes})
		if err != nil {
			return err
		}
		earlier = c.withoutDropped(p, earlier)
		p.history = append(earlier.records, p.history...)
		p.skipped = append(p.skipped, earlier.skipped...)
		to = earlier.From
	}
	hasGaps := int64(len(p.history)+len(p.skipped)) < p.c-to
	mayFollowGap := t.compacted && to == start && start > 0
	p.compacted = hasGaps || mayFollowGap
	p.complete = to == 0
	first := max(0, len(p.history)-c.samples)
	p.before = p.history[first:]
	dropExcerpts(p.history[:first])
	return nil
}

// drops reports whether a source record is a tombstone that the job does not copy.
func (c *topicCheck) drops(p *partition, r *sample.Record) bool {
	return r.Value == 0 && slices.Contains(c.DropsTombstones, p.Topic)
}

// withoutDropped treats the records that the job drops like aborted ones, which have no copy either.
// It does not write to the run's slices, which the cache may share.
func (c *topicCheck) withoutDropped(p *partition, all run) run {
	if !slices.Contains(c.DropsTombstones, p.Topic) {
		return all
	}
	kept := run{Span: all.Span, skipped: slices.Clone(all.skipped)}
	for _, r := range all.records {
		if c.drops(p, r) {
			kept.skipped = append(kept.skipped, r.Offset)
		} else {
			kept.records = append(kept.records, r)
		}
	}
	slices.Sort(kept.skipped)
	return kept
}

func (p *partition) span(from, to int64) sample.Span {
	return sample.Span{Partition: p.Partition, From: from, To: to}
}

// hasHistory reports whether enough was read before C for the samples and their neighbors.
func (p *partition) hasHistory(samples int) bool {
	hasNeighbors := len(p.history) >= neighbors || sizeOf(p.history) >= neighborBytes
	return hasNeighbors && len(p.history) >= samples
}

// readAfter reads on until it has most records from C onward, or fewer if they are large.
func (c *topicCheck) readAfter(ctx context.Context, p *partition, most int) (err error) {
	size, mostSize := sizeOf(p.after), neighborBytes*int64(most/neighbors)
	end := c.sourceTopic.Visible(p.Partition).End
	wanted := func() bool { return len(p.after) < most && size < mostSize }
	if wanted() {
		var got run
		got, err = c.sourceTopic.read(ctx, p.span(p.next, end), reading{fetchBytes: firstReadBytes, each: func(r *sample.Record) bool {
			if c.drops(p, r) {
				return true
			}
			p.after = append(p.after, r)
			size += int64(r.Size)
			return wanted()
		}})
		p.next = got.To
	}
	p.more = p.next < end
	dropExcerpts(p.after[min(c.samples, len(p.after)):])
	if errors.Is(err, errReadLimit) && len(p.after) > 0 {
		return nil // fewer are looked for
	}
	return err
}

func sizeOf(records []*sample.Record) (size int64) {
	for _, r := range records {
		size += int64(r.Size)
	}
	return size
}

// dropExcerpts drops the contents of records that the caller is not shown. It does not write to a
// record without contents, which the cache may share.
func dropExcerpts(records []*sample.Record) {
	for _, r := range records {
		if r.Excerpt != nil {
			r.Excerpt = nil
		}
	}
}

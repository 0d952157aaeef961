package proof

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// DeliveredOptions configures [Delivered]. The zero value of an optional field selects
// its default.
type DeliveredOptions struct {
	Source, Target Cluster
	Partitions     []Stopped
	ReadLimits
}

// Stopped is a partition whose replicator has stopped permanently.
type Stopped struct {
	Source, Target offsetmap.TopicPartition
	// Begin is C. No source record before Begin was copied to the target at or after
	// TargetBegin.
	Begin, TargetBegin offsetmap.NextOffset
	// Next is the offset at which the replicator would resume. Every readable record from
	// Begin to Next is on the target. The replicator may have copied more.
	Next offsetmap.NextOffset
	// TargetEnd is the target end offset after all writes have stopped.
	TargetEnd offsetmap.NextOffset
}

// Delivery describes what the target has beyond the replicator's committed offset.
type Delivery struct {
	Source offsetmap.TopicPartition
	// Next is the offset at which a source consumer can resume without loss: the target
	// certainly has every readable record before it. It is at least Stopped.Next.
	Next offsetmap.NextOffset
	// Beyond counts the records from Next on that were also found on the target. These
	// records will be duplicated.
	Beyond int64
	// Doubt says why there may be more duplicates than Beyond. It is empty if there are
	// certainly no more.
	Doubt string
}

// firstSought is how many source records the first search covers. If the last of them is
// on the target, the search grows in steps, up to the end of the log.
const firstSought = 1 << 10

// Delivered determines how far a stopped replicator copied beyond its committed offset. A
// replicator that was killed may have copied records without committing them.
//
// Delivered searches the target for the source records from Next on, using the proof's
// digests. It also searches the source for older, equal records, whose copies would look
// the same. If the target keeps timestamps, a timestamp lookup on each cluster finds where
// to start reading. If the target sets its own timestamps, both searches read from the
// beginning.
//
// If something cannot be determined, Next stays unchanged or stops before the uncertain
// record, and Doubt says why. An error means that nothing could be checked.
func Delivered(ctx context.Context, o DeliveredOptions) ([]Delivery, error) {
	bounded, cancel := context.WithTimeout(ctx, cmp.Or(o.Within, kafkaread.TimeFor(len(o.Partitions), 5*time.Minute)))
	defer cancel()
	var names topicNames
	for _, p := range o.Partitions {
		names.add(sourceSide, p.Source.Topic)
		names.add(targetSide, p.Target.Topic)
	}
	clusters, err := openClusters(bounded, &o.Source, &o.Target, names, nil)
	if err != nil {
		return nil, err
	}
	defer clusters.close()
	if err := clusters.source.prepare(bounded); err != nil {
		return nil, err
	}
	if err := clusters.target.prepare(bounded); err != nil {
		return nil, err
	}
	out := make([]Delivery, len(o.Partitions))
	parallel.Each(len(out), budgetConcurrency, func(i int) {
		out[i] = clusters.inspect(bounded, o.Partitions[i], o.budget())
	})
	// If the target's end offset has moved, a producer is still writing, and an absent record may have arrived since.
	_ = clusters.target.measure(ctx) // each partition gets its own reason
	for i, p := range o.Partitions {
		switch end := clusters.target.ranges[p.Target].End; {
		case end == p.TargetEnd, p.TargetEnd.IsNone():
		case end.IsNone():
			out[i] = p.undetermined("could not check that the target's end offset is still %s: %v", p.TargetEnd, clusters.target.whyUnmeasured(p.Target))
		default:
			out[i] = p.undetermined("the target's end offset moved from %s to %s: a producer is writing to the partition", p.TargetEnd, end)
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	slices.SortFunc(out, func(a, b Delivery) int { return a.Source.Compare(b.Source) })
	return out, nil
}

// undetermined returns the result for a partition about which nothing could be determined.
func (p Stopped) undetermined(format string, args ...any) Delivery {
	return Delivery{Source: p.Source, Next: p.Next, Doubt: fmt.Sprintf(format, args...)}
}

// deliveryCheck is the check of one partition.
type deliveryCheck struct {
	clusterPair
	Stopped
	budget     budget
	digester   *Digester
	timestamps Timestamps

	sought []Print      // source records from Next on, in order
	oldest int64        // their lowest timestamp if timestamps are kept; negative if one has none
	found  map[sum]bool // the target has a record with the sum
	// hasEqual has a key for each sought sum. It says that another source record with the sum may have been copied.
	hasEqual map[sum]bool
	// err is the first error. Nothing is read after it.
	err error
}

// inspect finds out what the target has of one partition.
func (c clusterPair) inspect(ctx context.Context, p Stopped, b budget) Delivery {
	for timestamps := c.target.Topics[p.Target.Topic].Timestamps; ; timestamps = Stamped {
		d := deliveryCheck{
			clusterPair: c, Stopped: p, budget: b, digester: NewDigester(Ignore{}), timestamps: timestamps,
			found: map[sum]bool{}, hasEqual: map[sum]bool{},
		}
		// MirrorMaker 2 gives a timestamp to a record without one.
		if out := d.run(ctx); timestamps == Stamped || d.oldest >= 0 {
			return out
		}
	}
}

func (d *deliveryCheck) run(ctx context.Context) Delivery {
	source, target := d.source.bounds(d.Source), d.target.bounds(d.Target)
	begin, next := offsetOf(d.Begin), offsetOf(d.Next)
	targetBegin, targetEnd := offsetOf(d.TargetBegin), offsetOf(d.TargetEnd)
	switch {
	case min(begin, next) < 0:
		return d.undetermined("the connector's start offset or current offset is not known")
	case source.readable < 0:
		return d.undetermined("the source's end offset could not be read")
	case min(targetBegin, targetEnd) < 0:
		return d.undetermined("the target's end offset, now or before the start, is not known")
	case targetEnd <= targetBegin, source.readable <= next: // nothing was copied, or there is nothing more
		return Delivery{Source: d.Source, Next: d.Next}
	case target.readable < 0:
		return d.undetermined("the target's end offset could not be read")
	}

	var targetFrom int64
	for at, most := next, firstSought; ; most *= 4 {
		at = d.addSought(ctx, at, source.readable, most)
		targetFrom = d.markSought(ctx, d.target, d.Target, targetBegin, min(targetEnd, target.readable), d.found)
		if d.err != nil || at >= source.readable || len(d.sought) == 0 || !d.found[d.sought[len(d.sought)-1].sum] {
			break
		}
	}
	// The copy of an earlier source record would look the same as that of an equal sought one.
	sourceFrom := d.markSought(ctx, d.source, d.Source, begin, next, d.hasEqual)
	if d.err != nil {
		return d.undetermined("%v", d.err)
	}

	out, found := d.judge()
	earlierRecordsExpired := begin < source.start && sourceFrom <= source.start
	earlierCopiesExpired := targetBegin < target.start && targetFrom <= target.start
	switch {
	case earlierRecordsExpired && out.Next != d.Next: // the matches may be copies of those records
		out = d.undetermined("the source's log now starts at offset %d, so older records cannot be compared with the target's records", source.start)
		out.Beyond = found
	case out.Doubt != "":
	case target.readable < targetEnd:
		out.Doubt = fmt.Sprintf("an open transaction on the target hides the records from offset %d on", target.readable)
	case d.target.Topics[d.Target.Topic].Compacted:
		out.Doubt = "the target is compacted, so a copied record may have been removed"
	case earlierCopiesExpired:
		out.Doubt = fmt.Sprintf("the target's log now starts at offset %d, so earlier copies cannot be read", target.start)
	}
	return out
}

// judge computes from the matches the offset up to which the target has every record. It also counts
// the sought records that the target seems to have.
func (d *deliveryCheck) judge() (out Delivery, found int64) {
	out = Delivery{Source: d.Source, Next: d.Next}
	certain := true // the target certainly has every record so far
	for _, r := range d.sought {
		certain = certain && d.found[r.sum] && !d.hasEqual[r.sum]
		if !d.found[r.sum] {
			continue
		}
		if found++; certain {
			out.Next = nextOffset(r.offset + 1)
		} else {
			out.Beyond++
		}
		if d.hasEqual[r.sum] && out.Doubt == "" {
			out.Doubt = fmt.Sprintf("another source record is identical to the one at offset %d, so it is not known which of them the target has", r.offset)
		}
	}
	return out, found
}

// addSought reads source records until most are sought, and returns the offset that it reached.
func (d *deliveryCheck) addSought(ctx context.Context, from, to int64, most int) int64 {
	return d.read(ctx, d.source, d.Source, from, to, func(p Print) bool {
		_, isSought := d.hasEqual[p.sum]
		d.hasEqual[p.sum] = isSought
		if isOldest := len(d.sought) == 0 || p.parts.time < d.oldest; isOldest && d.timestamps == Kept {
			d.oldest = p.parts.time
		}
		d.sought = append(d.sought, p)
		return len(d.sought) < most
	})
}

// markSought marks the sought sums that a log has at the offsets from..to-1, and returns the offset at
// which it began to read. An equal record has the same timestamp, so it skips older ones. The lookup
// allows one millisecond for the way brokers index timestamps.
func (d *deliveryCheck) markSought(ctx context.Context, c *clusterReader, tp offsetmap.TopicPartition, from, to int64, marks map[sum]bool) int64 {
	log := c.bounds(tp)
	first := from
	if d.oldest > 0 && d.err == nil {
		first, d.err = kafkaread.FirstSince(ctx, c.fetcher.Client, tp, d.oldest-1, log.end)
	}
	from = max(from, first, log.start)
	d.read(ctx, c, tp, from, to, func(p Print) bool {
		if _, isSought := d.hasEqual[p.sum]; isSought {
			marks[p.sum] = true
		}
		return true
	})
	return from
}

// read passes records to each within the budget, until that returns false. It returns the offset that it reached.
func (d *deliveryCheck) read(ctx context.Context, c *clusterReader, tp offsetmap.TopicPartition, from, to int64, each func(Print) bool) int64 {
	if d.err != nil {
		return from
	}
	at, err := c.fetcher.Read(ctx, tp, from, to, d.budget.reading(ctx, c), func(r *kgo.Record) bool {
		d.budget.records++
		return each(d.digester.Print(r, d.timestamps))
	})
	if err != nil {
		d.err = fmt.Errorf("%s: %w", c.side, err)
	}
	return at
}

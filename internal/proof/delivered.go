package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// DeliveredOptions configures [Delivered]. The zero value of an optional field selects
// its default.
type DeliveredOptions struct {
	Source, Target Cluster
	Partitions     []Stopped
	// Records and Bytes bound what is read of one partition, on both sides together.
	// Zero is 1,000,000 and 256 MiB.
	Records, Bytes int64
	// Within is the total time limit. Zero is 200 ms for each partition, and at least five minutes.
	Within time.Duration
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
	Doubt     string
	TargetEnd offsetmap.NextOffset
}

const (
	deliveredRecords = 1_000_000
	deliveredBytes   = 256 << 20
	deliveredWithin  = 5 * time.Minute

	deliveredConcurrency = 8
	tailBytes            = 1 << 20 // of one fetch
	// firstTail is how many source records the first search covers. If the last of them is
	// on the target, the search grows in steps, up to the end of the log.
	firstTail = 1 << 10
)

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
	o.Records, o.Bytes, o.Within = cmp.Or(o.Records, deliveredRecords), cmp.Or(o.Bytes, deliveredBytes), cmp.Or(o.Within, kafkaread.TimeFor(len(o.Partitions), deliveredWithin))
	bounded, cancel := context.WithTimeout(ctx, o.Within)
	defer cancel()
	var err error
	l := &tails{DeliveredOptions: o, digester: NewDigester()}
	defer l.close()
	var names [2][]string
	for _, p := range o.Partitions {
		names[sourceSide], names[targetSide] = append(names[sourceSide], p.Source.Topic), append(names[targetSide], p.Target.Topic)
	}
	for w, c := range [2]Cluster{sourceSide: o.Source, targetSide: o.Target} {
		if l.sides[w], err = openTail(bounded, sideID(w), c, names[w]); err != nil {
			return nil, fmt.Errorf("%s: %w", sideID(w), err)
		}
	}
	out := make([]Delivery, len(o.Partitions))
	parallel.Each(len(out), deliveredConcurrency, func(i int) { out[i] = l.inspect(bounded, o.Partitions[i]) })
	l.withdrawIfTargetMoved(ctx, out)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	slices.SortFunc(out, func(a, b Delivery) int { return a.Source.Compare(b.Source) })
	return out, nil
}

// tails checks the last records of partitions.
type tails struct {
	DeliveredOptions
	sides    [2]*tailSide
	digester *Digester
}

// tailSide is one cluster, read with explicit fetch requests.
type tailSide struct {
	conn      Connection
	isolation kgo.IsolationLevel
	fetcher   *kafkaread.Fetcher
	ranges    map[offsetmap.TopicPartition]offsetmap.Range
	topics    map[string]Topic
}

func (l *tails) close() {
	for _, s := range l.sides {
		if s != nil {
			s.conn.close()
		}
	}
}

func openTail(ctx context.Context, w sideID, c Cluster, names []string) (*tailSide, error) {
	names = topicNames(names)
	s := &tailSide{isolation: isolation(c.Isolation)}
	var err error
	if s.topics, err = describe(ctx, w, c, names); err != nil {
		return nil, err
	}
	// A partition whose offsets could not be read has no bounds, and is not checked.
	s.ranges, err = c.measure(ctx, names)
	if len(s.ranges) == 0 && err != nil {
		return nil, err
	}
	if s.conn, err = c.connect(w, nil); err != nil {
		return nil, err
	}
	if s.fetcher = s.conn.Fetcher; s.conn.own {
		s.fetcher.Prepare(ctx, names...)
	}
	return s, nil
}

// withdrawIfTargetMoved withdraws the results of partitions whose target end offset moved during the
// check. A producer is still writing there, so an absent record may have arrived since.
func (l *tails) withdrawIfTargetMoved(ctx context.Context, out []Delivery) {
	names := map[string]bool{}
	target := map[offsetmap.TopicPartition]Stopped{}
	for _, p := range l.Partitions {
		names[p.Target.Topic], target[p.Source] = true, p
	}
	now, err := kafkaread.Ranges(ctx, l.Target.Admin, sortedKeys(names)...)
	var unmeasured *kafkaread.UnmeasuredError
	errors.As(err, &unmeasured)
	for i, d := range out {
		p := target[d.Source]
		switch end := now[p.Target].End; {
		case end == p.TargetEnd, p.TargetEnd.IsNone():
		case end.IsNone():
			out[i] = p.undetermined("could not check that the target's end offset is still %s: %v", p.TargetEnd, cmp.Or(unmeasured.Reason(p.Target), err))
		default:
			out[i] = p.undetermined("the target's end offset moved from %s to %s: a producer is writing to the partition", p.TargetEnd, end)
		}
	}
}

// undetermined returns the result for a partition about which nothing could be determined.
func (p Stopped) undetermined(format string, args ...any) Delivery {
	return Delivery{Source: p.Source, Next: p.Next, Doubt: fmt.Sprintf(format, args...), TargetEnd: p.TargetEnd}
}

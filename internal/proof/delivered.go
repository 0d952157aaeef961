package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/english"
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

// errTailBound is returned when a partition's read limit is reached.
var errTailBound = errors.New("the read limit for the partition was reached")

// tail is the check of one partition.
type tail struct {
	*tails
	Stopped
	digester *Digester
	stamps   Timestamps

	readRecords, readBytes int64

	sought []sought    // source records from Next on, in order
	at     map[sum]int // index of the first sought record with each sum
	oldest int64       // their lowest timestamp; untimed if one has no timestamp
}

// sought is a source record that is looked for.
type sought struct {
	offset int64
	sum    sum
	found  bool
	twin   bool // another source record that may have been copied equals it
}

// inspect finds out what the target has of one partition.
func (l *tails) inspect(ctx context.Context, p Stopped) Delivery {
	t := &tail{tails: l, Stopped: p, digester: l.digester.Clone(), stamps: l.sides[targetSide].topics[p.Target.Topic].Timestamps, at: map[sum]int{}}
	out, err := t.deliver(ctx)
	if t.stamps == Kept && t.oldest < 0 { // MirrorMaker 2 gives a timestamp to a record without one
		t = &tail{tails: l, Stopped: p, digester: t.digester, stamps: Stamped, at: map[sum]int{}}
		out, err = t.deliver(ctx)
	}
	if err != nil {
		return p.undetermined("%v", err)
	}
	return out
}

func (t *tail) deliver(ctx context.Context) (Delivery, error) {
	source, target := t.sides[sourceSide], t.sides[targetSide]
	from, known := t.Next.Value()
	end, ends := source.readable(source.ranges[t.Source]).Value()
	begin, begins := t.TargetBegin.Value()
	last, lasts := t.TargetEnd.Value()
	switch {
	case !known || t.Begin.IsNone():
		return Delivery{}, errors.New("the connector's start offset or current offset is not known")
	case !ends:
		return Delivery{}, errors.New("the source's end offset could not be read")
	case !begins || !lasts:
		return Delivery{}, errors.New("the target's end offset, now or before the start, is not known")
	case last <= begin, end <= from:
		return Delivery{Source: t.Source, Next: t.Next, TargetEnd: t.TargetEnd}, nil // nothing was copied, or there is nothing more
	}
	readable, measured := target.readable(target.ranges[t.Target]).Value()
	if !measured {
		return Delivery{}, errors.New("the target's end offset could not be read")
	}
	var since int64
	for next, most := from, firstTail; ; most *= 4 {
		var err error
		if next, err = t.seek(ctx, next, end, most); err != nil {
			return Delivery{}, err
		}
		if since, err = t.since(ctx, targetSide, t.Target, begin); err != nil {
			return Delivery{}, err
		}
		if err := t.find(ctx, since, min(last, readable)); err != nil {
			return Delivery{}, err
		}
		if next >= end || len(t.sought) == 0 || !t.sought[len(t.sought)-1].found {
			break
		}
	}
	lookback, err := t.twins(ctx, from)
	if err != nil {
		return Delivery{}, err
	}
	out := t.judge()
	switch {
	case lookback != nil && out.Next != t.Next:
		// The matches may be copies of records that the source no longer has.
		out.Next, out.Beyond, out.Doubt = t.Next, t.found(), lookback.Error()
		return out, nil
	case out.Doubt != "":
		return out, nil
	}
	logStart, _ := target.ranges[t.Target].Start.Value()
	switch {
	case readable < last:
		out.Doubt = fmt.Sprintf("an open transaction on the target hides the records from offset %d on", readable)
	case target.topics[t.Target.Topic].Compacted:
		out.Doubt = "the target is compacted, so a copied record may have been removed"
	case since <= logStart && logStart > begin:
		out.Doubt = fmt.Sprintf("the target's log now starts at offset %d, so earlier copies cannot be read", logStart)
	}
	return out, nil
}

// found counts what the target seems to have.
func (t *tail) found() (n int64) {
	for _, s := range t.sought {
		if s.found {
			n++
		}
	}
	return n
}

// judge computes from the matches the offset up to which the target has every record.
func (t *tail) judge() Delivery {
	out := Delivery{Source: t.Source, Next: t.Next, TargetEnd: t.TargetEnd}
	at := 0
	for ; at < len(t.sought) && t.sought[at].found && !t.sought[at].twin; at++ {
		out.Next = nextOffset(t.sought[at].offset + 1)
	}
	for _, s := range t.sought[at:] {
		if s.found {
			out.Beyond++
		}
		if s.found && s.twin && out.Doubt == "" {
			out.Doubt = fmt.Sprintf("another source record is identical to the one at offset %d, so it is not known which of them the target has", s.offset)
		}
	}
	return out
}

// seek reads source records until most are sought, and returns the offset that it reached.
func (t *tail) seek(ctx context.Context, from, to int64, most int) (int64, error) {
	return t.read(ctx, sourceSide, t.Source, from, to, func(r *kgo.Record) bool {
		p := t.digester.Print(r, t.stamps)
		if first, some := t.at[p.sum]; some {
			t.sought[first].twin = true
			t.sought = append(t.sought, sought{offset: p.offset, sum: p.sum, twin: true})
		} else {
			t.at[p.sum] = len(t.sought)
			t.sought = append(t.sought, sought{offset: p.offset, sum: p.sum})
		}
		if moment := r.Timestamp.UnixMilli(); len(t.sought) == 1 || moment < t.oldest {
			t.oldest = moment
		}
		return len(t.sought) < most
	})
}

// since returns the first offset, from begin on, at which a record can equal a sought one.
// A copy has its original's timestamp. The lookup allows one millisecond for the way
// brokers index timestamps.
func (t *tail) since(ctx context.Context, w sideID, tp offsetmap.TopicPartition, begin int64) (int64, error) {
	s := t.sides[w]
	if start, known := s.ranges[tp].Start.Value(); known {
		begin = max(begin, start)
	}
	if t.stamps == Stamped || t.oldest < 1 || len(t.sought) == 0 {
		return begin, nil
	}
	first, err := kafkaread.FirstSince(ctx, s.conn.Client, tp, t.oldest-1)
	if err != nil {
		return begin, err
	}
	if at, some := first.Value(); some {
		return max(begin, at), nil
	}
	if end, known := s.ranges[tp].End.Value(); known {
		return max(begin, end), nil
	}
	return begin, nil
}

// find marks what the target has.
func (t *tail) find(ctx context.Context, from, to int64) error {
	_, err := t.read(ctx, targetSide, t.Target, from, to, func(r *kgo.Record) bool {
		if at, some := t.at[t.digester.Print(r, t.stamps).sum]; some {
			t.mark(at)
		}
		return true
	})
	return err
}

// mark marks a sought record, and all equal ones, as present on the target.
func (t *tail) mark(at int) {
	if t.sought[at].twin {
		for i := range t.sought {
			if t.sought[i].sum == t.sought[at].sum {
				t.sought[i].found = true
			}
		}
	}
	t.sought[at].found = true
}

// twins searches the earlier source records for one that equals a sought record, because
// its copy would look the same. The result gone says why the source may have had such a
// record and no longer has it.
func (t *tail) twins(ctx context.Context, next int64) (gone, err error) {
	begin, _ := t.Begin.Value()
	since, err := t.since(ctx, sourceSide, t.Source, begin)
	if err != nil {
		return nil, err
	}
	_, err = t.read(ctx, sourceSide, t.Source, since, next, func(r *kgo.Record) bool {
		if at, some := t.at[t.digester.Print(r, t.stamps).sum]; some {
			t.sought[at].twin = true
		}
		return true
	})
	if start, _ := t.sides[sourceSide].ranges[t.Source].Start.Value(); since <= start && start > begin {
		gone = fmt.Errorf("the source's log now starts at offset %d, so older records cannot be compared with the target's records", start)
	}
	return gone, err
}

// read reads records with explicit fetch requests, within the partition's limits.
func (t *tail) read(ctx context.Context, w sideID, tp offsetmap.TopicPartition, from, to int64, each func(*kgo.Record) bool) (int64, error) {
	s := t.sides[w]
	at, err := s.fetcher.Read(ctx, tp, from, to, kafkaread.Reading{
		Isolation: s.isolation, Bytes: tailBytes,
		Ahead: func() error {
			if t.readRecords >= t.Records || t.readBytes >= t.Bytes {
				return fmt.Errorf("%w: %s, %s", errTailBound, english.Count(t.readRecords, "record"), english.Count(t.readBytes, "byte"))
			}
			return ctx.Err()
		},
		Fetched: func(bytes int) { t.readBytes += int64(bytes) },
	}, func(r *kgo.Record) bool {
		t.readRecords++
		return each(r)
	})
	if err != nil {
		err = fmt.Errorf("%s: %w", w, err)
	}
	return at, err
}

// readable returns the end offset that is visible at the isolation level.
func (s *tailSide) readable(r offsetmap.Range) offsetmap.NextOffset {
	if s.isolation == kgo.ReadCommitted() {
		return r.Stable
	}
	return r.End
}

func sortedKeys(m map[string]bool) []string { return slices.Sorted(maps.Keys(m)) }

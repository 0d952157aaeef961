package proof

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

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
		out.Next = place(t.sought[at].offset + 1)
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

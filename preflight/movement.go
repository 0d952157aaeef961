package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// Movement holds the differences between two samples of the end offsets.
type Movement struct {
	// Over is the time from the end of the first sample to the start of the second.
	Over time.Duration
	// Source and Target hold each partition whose end offset changed.
	Source, Target map[offsetmap.TopicPartition]Moved
	// Added lists the source partitions that were not in the first sample, sorted.
	Added []offsetmap.TopicPartition
	// Writers lists the producers of the partitions in Target (DescribeProducers,
	// KIP-664). Non-idempotent producers are not listed. Writers is absent if no target
	// partition changed.
	Writers offsetmap.Fact[[]Writer]
}

// shortInterval is the time between two samples below which they can miss a steady producer.
const shortInterval = time.Second

// roundInterval rounds the time between two samples to seconds, or a short one to milliseconds.
func roundInterval(d time.Duration) time.Duration {
	if d < shortInterval {
		return d.Round(time.Millisecond)
	}
	return d.Round(time.Second)
}

// describe says how many partitions changed, and whether the interval was too short for its purpose.
func (m Movement) describe(changed int, purpose string) string {
	text := fmt.Sprintf("sampled twice, %s apart: %s changed", roundInterval(m.Over), english.Count(changed, "partition"))
	if m.Over < shortInterval {
		text += "; this interval is too short to " + purpose
	}
	return text
}

// Moved holds a partition's end offset in each of the two samples of a [Movement].
type Moved struct{ From, To offsetmap.NextOffset }

// Writer is a producer that a partition's leader lists (DescribeProducers).
type Writer struct {
	offsetmap.TopicPartition
	ProducerID int64
	Epoch      int16
	// LastTimestamp is the timestamp of its last record. A replicator may keep the source's.
	LastTimestamp time.Time
}

// move samples the end offsets again at the time due, if a window is set.
func (p Probe) move(ctx context.Context, f Facts, due time.Time) offsetmap.Fact[Movement] {
	if p.window() <= 0 || !f.bothKnown() {
		return offsetmap.Absent[Movement]()
	}
	if err := p.waitUntil(ctx, due); err != nil {
		return offsetmap.NotKnown[Movement](err)
	}
	m := Movement{Over: p.now().Sub(f.measuredAt)}
	first, tails := ends{}, ends{}
	for tp, r := range f.Ranges {
		first[tp] = r.End
	}
	for tp, t := range f.TargetTails {
		tails[tp] = t.End
	}
	var source, target byPartition[kafkaread.Listed]
	var errSource, errTarget error
	p.both(
		func() { source, errSource = first.resample(ctx, p.Source) },
		func() { target, errTarget = tails.resample(ctx, p.Target) },
	)
	if err := errors.Join(errSource, errTarget); err != nil {
		return offsetmap.NotKnown[Movement](fmt.Errorf("the second sample: %w", err))
	}
	m.Source = first.moved(source)
	for tp := range source {
		if _, there := f.Ranges[tp]; !there {
			m.Added = append(m.Added, tp)
		}
	}
	slices.SortFunc(m.Added, offsetmap.TopicPartition.Compare)
	m.Target = tails.moved(target)
	m.Writers = writers(ctx, p.Target, setOf(m.Target, nil))
	return offsetmap.Known(m)
}

func (p Probe) now() time.Time {
	if p.Now == nil {
		return time.Now()
	}
	return p.Now()
}

// window returns the time between the two samples.
func (p Probe) window() time.Duration { return cmp.Or(p.Window, p.GroupLook.Window) }

func (p Probe) waitUntil(ctx context.Context, due time.Time) error {
	if rest := due.Sub(p.now()); rest > 0 {
		return p.wait(ctx, rest)
	}
	return nil
}

func (p Probe) wait(ctx context.Context, d time.Duration) error {
	if p.Sleep != nil {
		return p.Sleep(ctx, d)
	}
	if ctxtime.Sleep(ctx, d) != nil {
		return context.Cause(ctx)
	}
	return nil
}

func topicsOf[T any](m byPartition[T]) []string {
	return collect.SortedKeys(setOf(m, nil))
}

// ends holds the end offsets of the first sample. An offset that could not be read is none,
// and has its own finding.
type ends byPartition[offsetmap.NextOffset]

// resample samples the same topics. It fails if a previously known end offset cannot be read.
func (e ends) resample(ctx context.Context, admin Admin) (byPartition[kafkaread.Listed], error) {
	second, err := kafkaread.List(ctx, admin, "high watermark", admin.ListEndOffsets, topicsOf(e)...)
	if unmeasured, ok := errors.AsType[*kafkaread.UnmeasuredError](err); ok {
		for tp, end := range e {
			if !end.IsNone() && unmeasured.Reason(tp) != nil {
				return nil, err
			}
		}
		return second, nil
	}
	return second, err
}

// moved compares the end offsets that are in both samples.
func (e ends) moved(second byPartition[kafkaread.Listed]) byPartition[Moved] {
	out := byPartition[Moved]{}
	for tp, listed := range second {
		if from := e[tp]; !from.IsNone() && from != listed.Offset {
			out[tp] = Moved{From: from, To: listed.Offset}
		}
	}
	return out
}

func writers(ctx context.Context, admin Admin, partitions kadm.TopicsSet) offsetmap.Fact[[]Writer] {
	if len(partitions) == 0 { // kadm would ask for all partitions
		return offsetmap.Absent[[]Writer]()
	}
	producers, err := probe.Producers(ctx, admin, partitions)
	var out []Writer
	for _, p := range producers {
		out = append(out, Writer{
			TopicPartition: partitionOf(p.Topic, p.Partition),
			ProducerID:     p.ProducerID, Epoch: p.ProducerEpoch, LastTimestamp: time.UnixMilli(p.LastTimestamp),
		})
	}
	return fact(out, err)
}

// bothKnown reports whether the topics of both clusters could be read.
func (f Facts) bothKnown() bool { return isKnown(f.Source) && isKnown(f.Target) }

func needsMovement(judge func(Movement, *Reporter)) checkFunc {
	return needsSurroundings(func(_ *Case, s *Surroundings, r *Reporter) {
		if m, ok := needsIfAny(r, s.Movement); ok {
			judge(m, r)
		}
	})
}

// growthByTopic returns, for each topic, the number of offsets written and of partitions written to.
func growthByTopic(partitions byPartition[Moved]) map[string]growth {
	out := map[string]growth{}
	for _, tp := range collect.KeysInOrder(partitions) {
		g := out[tp.Topic]
		n, _ := partitions[tp].To.Sub(partitions[tp].From)
		g.offsets += n
		g.partitions = append(g.partitions, tp)
		out[tp.Topic] = g
	}
	return out
}

type growth struct {
	offsets    int64
	partitions []offsetmap.TopicPartition
}

func movedOnTarget(m Movement, r *Reporter) {
	r.Saw("", "target end offsets %s", m.describe(len(m.Target), "rule out another producer"))
	for name, g := range growthByTopic(m.Target) {
		r.Block(name, "the end offsets advanced by %d in %s, while the connector is STOPPED: %s; %s",
			g.offsets, roundInterval(m.Over), english.List(g.partitions, maxListed), m.describeProducers(name))
	}
}

// describeProducers names the producers of a topic's partitions whose end offsets changed.
func (m Movement) describeProducers(topic string) string {
	all, ok := m.Writers.Get()
	if !ok {
		return undescribed(m.Writers.Err())
	}
	var ids []string
	for _, w := range all {
		if w.Topic == topic {
			ids = append(ids, fmt.Sprintf("%d (epoch %d)", w.ProducerID, w.Epoch))
		}
	}
	if len(ids) == 0 {
		return "no producer is listed, so the writer is not idempotent"
	}
	return "the partition leaders list the producer ids " + english.Few(ids)
}

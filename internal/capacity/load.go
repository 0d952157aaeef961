// Package capacity sizes a connector for its load. It observes the load, chooses the tasks, batches and
// buffers, and estimates the rate that a config can carry and the heap that it needs.
//
// The constants come from "make bench-copy" and "make volume". Nothing here blocks an operation.
package capacity

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Load is what one connector has to copy.
type Load struct {
	Partitions    int
	SourceBrokers int
	// Stored is the number of records that the source has.
	Stored int64
	// Rate is the number of records a second now. DailyRate is the average of the last day, by the records' timestamps.
	Rate, DailyRate float64
	// BusiestShare is the share of the busiest partition in the last day's records.
	BusiestShare float64

	// RecordBytes is the average size of a record in a batch, by codec. It is nil if no record was sampled.
	RecordBytes map[string]float64
	// Headers is the average number of a record's headers.
	Headers float64
	// Codec is the source's compression, or "".
	Codec string
	// Largest holds [Sizes.Largest] of each sampled topic.
	Largest map[string]map[string]int

	Limits
}

// bytes returns the average size of a record with a codec. Without a sample, it assumes JSON of 500 bytes.
func (l *Load) bytes(codec string) float64 {
	if codec == "" || codec == noCodec {
		return cmp.Or(l.RecordBytes[noCodec], 500)
	}
	return cmp.Or(l.RecordBytes[codec], l.bytes(noCodec)/4)
}

// Clusters are the clients of a source and a target.
type Clusters struct{ Source, Target *kgo.Client }

// Observe is [Clusters.Observe] with clients of its own.
func Observe(ctx context.Context, source, target []kgo.Opt, config map[string]string, topics []string) (_ Load, err error) {
	var c Clusters
	if c.Source, err = kafkaread.NewClient(source...); err != nil {
		return Load{}, err
	}
	defer c.Source.Close()
	if c.Target, err = kafkaread.NewClient(target...); err != nil {
		return Load{}, err
	}
	defer c.Target.Close()
	return c.Observe(ctx, config, topics)
}

// A depth says how many of the last records are sampled, in how many of the busiest partitions.
type depth struct{ partitions, records int }

var (
	// brief is enough for the average record.
	brief = depth{partitions: 4, records: 200}
	// thorough also looks for large records, because the tuning limits their size.
	thorough = depth{partitions: 64, records: 1000}
)

const (
	day = 24 * time.Hour
	// observeWithin limits an observation, and sampleWithin the part of it that reads records.
	observeWithin, sampleWithin = 30 * time.Second, 10 * time.Second
	// rateWindow is the time between the two readings of the end offsets.
	rateWindow = 2 * time.Second
	// smallSource is the number of bytes below which a source cannot be busy, so that its exact rate is not worth a wait.
	smallSource = 4 << 20
)

// Observe observes the load of source topics. The config gives their names on the target.
// It takes two seconds unless they hold few records.
func (c Clusters) Observe(ctx context.Context, config map[string]string, topics []string) (Load, error) {
	ctx, cancel := context.WithTimeout(ctx, observeWithin)
	defer cancel()
	topics = collect.SortedUnique(slices.Clone(topics))
	d := brief
	if !isTuned(config) {
		d = thorough
	}
	l, err := c.sample(ctx, topics, d)
	if err != nil {
		return l, err
	}
	l.Limits = c.readLimits(ctx, config, topics)
	l.Rate = l.DailyRate
	if float64(l.Stored)*l.bytes(noCodec) >= smallSource {
		l.Rate, err = measureRate(ctx, kadm.NewClient(c.Source), topics)
	}
	return l, err
}

func measureRate(ctx context.Context, admin *kadm.Client, topics []string) (float64, error) {
	before, err := kafkaread.List(ctx, admin, "end offset", admin.ListEndOffsets, topics...)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if err := ctxtime.Sleep(ctx, rateWindow); err != nil {
		return 0, err
	}
	after, err := kafkaread.List(ctx, admin, "end offset", admin.ListEndOffsets, topics...)
	var written int64
	for tp, end := range after {
		grown, _ := end.Offset.Sub(before[tp].Offset) // zero for a new partition
		written += max(grown, 0)
	}
	return float64(written) / time.Since(began).Seconds(), err
}

// A partition is a source partition with its sample.
type partition struct {
	peek.Log
	recent int64 // the number of offsets of the last day
	Sizes
}

// Sample is the part of [Clusters.Observe] that [Load.Heap] needs. It leaves out the Rate and the Limits.
func (c Clusters) Sample(ctx context.Context, topics []string) (Load, error) {
	return c.sample(ctx, topics, brief)
}

func (c Clusters) sample(ctx context.Context, topics []string, d depth) (Load, error) {
	if len(topics) == 0 {
		return Load{}, nil
	}
	source, opened, err := peek.OpenCluster(ctx, c.Source, kgo.ReadUncommitted(), topics...)
	if err != nil {
		return Load{}, fmt.Errorf("source: %w", err)
	}
	l := Load{SourceBrokers: len(source.Brokers), Largest: map[string]map[string]int{}}
	var filled []*partition
	for _, topic := range collect.InOrder(opened) {
		l.Partitions += len(topic.Logs)
		for _, log := range topic.Logs {
			if log.Err == nil && log.Start < log.End {
				filled = append(filled, &partition{Log: log})
				l.Stored += log.End - log.Start
			}
		}
	}
	l.countRecent(ctx, c.Source, filled)
	slices.SortStableFunc(filled, func(a, b *partition) int { return cmp.Compare(b.recent, a.recent) })
	l.sampleRecords(ctx, filled[:min(len(filled), d.partitions)], d.records)
	return l, ctx.Err()
}

// countRecent sets the daily rate. For a younger topic, that is the average since its first record.
func (l *Load) countRecent(ctx context.Context, source *kgo.Client, partitions []*partition) {
	var names []offsetmap.TopicPartition
	for _, p := range partitions {
		names = append(names, p.TopicPartition)
	}
	firsts, _ := kafkaread.Since(ctx, source, time.Now().Add(-day).UnixMilli(), names...) // without them, only the present rate counts
	var busiest float64
	for _, p := range partitions {
		first := firsts[p.TopicPartition]
		p.recent = max(p.End-first.OrEnd(p.End), 0)
		age := time.Since(time.UnixMilli(first.Timestamp))
		if age < -time.Minute { // a timestamp in the future says nothing
			continue
		}
		rate := float64(p.recent) / max(age, time.Minute).Seconds()
		l.DailyRate += rate
		busiest = max(busiest, rate)
	}
	if busiest > 0 {
		l.BusiestShare = busiest / l.DailyRate
	}
}

// sampleRecords reads the last records of the partitions. Each counts in the averages by its recent records.
func (l *Load) sampleRecords(ctx context.Context, partitions []*partition, records int) {
	ctx, cancel := context.WithTimeout(ctx, sampleWithin)
	defer cancel()
	parallel.Each(len(partitions), 8, func(i int) {
		p := partitions[i]
		p.Compacted = true
		_ = p.Read(ctx, p.End-int64(records), p.End, func(r *kgo.Record) bool { // a part of the sample will do
			p.Add(r)
			return true
		})
	})
	partitions = collect.Without(partitions, func(p *partition) bool { return p.records == 0 })
	if len(partitions) == 0 {
		return
	}
	var total int64
	for _, p := range partitions {
		total += p.recent + 1
	}
	compressors := newCompressors()
	l.RecordBytes = map[string]float64{}
	for _, p := range partitions {
		weight := float64(p.recent+1) / float64(total) / float64(p.records)
		for codec, size := range p.total(compressors) {
			l.RecordBytes[codec] += weight * size
		}
		l.Headers += weight * float64(p.headers)
		l.Codec = cmp.Or(l.Codec, p.Codec)
		l.AddLargest(p.Topic, p.Largest())
	}
}

// AddLargest notes a sampled record of a topic, unless a larger one is known.
func (l *Load) AddLargest(topic string, sizes map[string]int) {
	if sizes[noCodec] > l.Largest[topic][noCodec] {
		l.Largest[topic] = sizes
	}
}

// AddBacklog is for a copy that begins with the stored records. It should copy them within a day.
func (l *Load) AddBacklog() { l.DailyRate += float64(l.Stored) / day.Seconds() }

package migration

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file finds out whether a job has dropped tombstones, if the job was not sampled while it ran.

// The search runs in the pause, alongside the other checks, so it is small.
const (
	tombstoneSearchTime = 2 * time.Second
	tombstonePartitions = 4   // of each source topic
	tombstoneRecords    = 250 // of each of those partitions
)

// findDroppedTombstones returns a warning for each such topic. It leaves out what it cannot read in time.
func (m *Migration) findDroppedTombstones(ctx context.Context, config connectrest.Config, positions []offsetmap.Position) []offsetmap.Finding {
	ctx, cancel := context.WithTimeout(ctx, tombstoneSearchTime)
	defer cancel()
	source, err := kafkaread.NewClient(m.source.Options...)
	if err != nil {
		return nil
	}
	defer source.Close()
	sampled := map[string][]offsetmap.Position{}
	for _, p := range positions {
		if p.Next.Compare(firstOffset) > 0 && len(sampled[p.Topic]) < tombstonePartitions {
			sampled[p.Topic] = append(sampled[p.Topic], p)
		}
	}
	topics := collect.SortedKeys(sampled)
	logs := peek.Open(ctx, source, kgo.ReadCommitted(), topics...)
	found := make([][]offsetmap.Finding, len(topics))
	peek.Each(len(topics), func(i int) {
		topic := topics[i]
		values := valuesBeforeTombstones(ctx, logs[topic], sampled[topic])
		if target, err := preflight.TargetTopic(config, topic); err == nil && len(values) > 0 && m.hasOnlyValues(ctx, target, values) {
			found[i] = consumers.Copy{DropsTombstones: true}.Changes(topic, nil, false)
		}
	})
	return slices.Concat(found...)
}

// valuesBeforeTombstones returns the value that precedes each tombstone among the job's last records.
func valuesBeforeTombstones(ctx context.Context, topic peek.Topic, positions []offsetmap.Position) map[string]bool {
	values := map[string]bool{}
	for _, p := range positions {
		log := topic.Log(p.Partition)
		log.Compacted = true // it may be
		end, _ := p.Next.Value()
		var previous []byte
		_ = log.Read(ctx, end-tombstoneRecords, end, func(r *kgo.Record) bool { // a part of the records is a sample too
			if r.Value == nil && previous != nil {
				values[string(previous)] = true
			}
			previous = r.Value
			return true
		})
	}
	return values
}

// hasOnlyValues reports whether the last records of a target topic include one of the values, and no tombstone.
func (m *Migration) hasOnlyValues(ctx context.Context, topic string, values map[string]bool) bool {
	target, err := kafkaread.NewClient(m.target.Options...)
	if err != nil {
		return false
	}
	defer target.Close()
	hasValue := false
	for _, log := range peek.Open(ctx, target, kgo.ReadCommitted(), topic)[topic].Logs {
		log.Compacted = true // it may be
		records, err := log.Newest(ctx, tombstonePartitions*tombstoneRecords)
		if err != nil || slices.ContainsFunc(records, func(r *kgo.Record) bool { return r.Value == nil }) {
			return false
		}
		hasValue = hasValue || slices.ContainsFunc(records, func(r *kgo.Record) bool { return values[string(r.Value)] })
	}
	return hasValue
}

package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file names the producers that write to the target while the connector is stopped.

// A producerState changes whenever its producer writes to the partition.
type producerState struct {
	offsetmap.TopicPartition
	id       int64
	epoch    int16
	sequence int32
}

// readProducers lists the idempotent producers of the target partitions that have changed most recently.
// Brokers also list producers that stopped up to a day ago, so only two readings show which one writes.
func (o *observer) readProducers(ctx context.Context) (map[producerState]bool, error) {
	all := map[producerState]bool{}
	if len(o.movedTargets) == 0 { // kadm would ask for all partitions
		return all, nil
	}
	if kafkaread.SupportOf(ctx, o.m.target.Admin).LacksProducers {
		return all, errors.New("that needs Kafka 2.8")
	}
	asked := kadm.TopicsSet{}
	for _, tp := range o.movedTargets {
		asked.Add(tp.Topic, tp.Partition)
	}
	described, err := o.m.target.Admin.DescribeProducers(ctx, asked)
	described.EachPartition(func(p kadm.DescribedProducersPartition) {
		if p.Err != nil {
			err = p.Err
		}
		all[producerState{TopicPartition: partitionOf(p.Topic, p.Partition), id: -1}] = true // it was read
	})
	described.EachProducer(func(p kadm.DescribedProducer) {
		all[producerState{partitionOf(p.Topic, p.Partition), p.ProducerID, p.ProducerEpoch, p.LastSequence}] = true
	})
	return all, err
}

// describeWriters says who has written to the target since the earlier reading of readProducers. It
// returns "" if the target has not changed.
func (o *observer) describeWriters(ctx context.Context, earlier map[producerState]bool) string {
	if len(o.movedTargets) == 0 {
		return ""
	}
	text := fmt.Sprintf("connector %s is STOPPED, so another producer writes to %s on the target", o.m.connector, english.List(o.movedTargets, 5))
	if o.m.flink != nil {
		if job, _ := o.m.JobState(ctx); job.Running { // without an answer, the producer ids remain
			text += fmt.Sprintf("; Flink job %s is running", job.Job)
		}
	}
	now, err := o.readProducers(ctx)
	if err != nil {
		return fmt.Sprintf("%s; its producers could not be listed: %v", text, err)
	}
	writers := map[int64]string{}
	for p := range now {
		if earlier[producerState{TopicPartition: p.TopicPartition, id: -1}] && !earlier[p] {
			writers[p.id] = fmt.Sprintf("producer id %d", p.id)
		}
	}
	if len(writers) == 0 {
		return text + "; the brokers list no active producer, so the writer is probably not idempotent: their request log or quota metrics show its client id"
	}
	transactions, _ := o.m.target.Admin.ListTransactions(ctx, collect.SortedKeys(writers), nil) // the ids are enough
	for _, t := range transactions {
		if writers[t.ProducerID] != "" {
			writers[t.ProducerID] += " with the transactional id " + escape.Name(t.TxnID)
		}
	}
	return text + ": " + english.List(slices.Sorted(maps.Values(writers)), 5)
}

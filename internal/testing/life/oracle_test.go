package life

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file imports nothing of the product. The oracle knows only what it has read from the two logs, and what the
// operator has given up. Every value is unique, so a record is copied if the target's partition has its value.
// That also sets the records of another producer apart.

// A partition is the name of a log, which is the same on both clusters.
type partition struct {
	topic string
	index int32
}

func (p partition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

// A record is a source record that the oracle has read.
type record struct {
	partition
	offset  int64
	value   string
	seenAt  time.Time // it was written at this time, or earlier
	expired bool
	givenUp bool
}

func (r *record) String() string {
	if r.expired {
		return fmt.Sprintf("%s@%d (expired)", r.partition, r.offset)
	}
	return fmt.Sprintf("%s@%d", r.partition, r.offset)
}

// A log is the content of a partition. Its id is zero if the topic does not exist.
type log struct {
	id         [16]byte
	start, end int64
	records    []*kgo.Record
}

// A history is every record that a source partition has had since its topic was created.
type history struct {
	id      [16]byte
	records []*record // by offset
}

type oracle struct {
	source, target *kgo.Client
	histories      map[partition]*history
}

// readLog reads a whole partition.
func readLog(ctx context.Context, client *kgo.Client, p partition) (log, error) {
	describe := kmsg.NewPtrMetadataRequest()
	describe.Topics = []kmsg.MetadataRequestTopic{{Topic: &p.topic}}
	described, err := describe.RequestWith(ctx, client.SeedBrokers()[0])
	if err != nil || described.Topics[0].ErrorCode == kerr.UnknownTopicOrPartition.Code {
		return log{}, err
	}
	l := log{id: described.Topics[0].TopicID}
	if int(p.index) >= len(described.Topics[0].Partitions) { // the target gets an added partition later
		return l, nil
	}

	const earliest = -2
	first := kmsg.NewListOffsetsRequestTopicPartition()
	first.Partition = p.index
	first.Timestamp = earliest
	list := kmsg.NewPtrListOffsetsRequest()
	list.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: p.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{first}}}
	listed, err := list.RequestWith(ctx, client.SeedBrokers()[0])
	if err != nil {
		return l, err
	}
	l.start = listed.Topics[0].Partitions[0].Offset

	all := kmsg.NewFetchRequestTopicPartition()
	all.Partition = p.index
	all.FetchOffset = l.start
	all.PartitionMaxBytes = 1 << 24
	fetch := kmsg.NewPtrFetchRequest()
	fetch.Topics = []kmsg.FetchRequestTopic{{Topic: p.topic, TopicID: l.id, Partitions: []kmsg.FetchRequestTopicPartition{all}}}
	fetched, err := fetch.RequestWith(ctx, client.SeedBrokers()[0])
	if err != nil {
		return l, err
	}
	options := kgo.ProcessFetchPartitionOpts{Topic: p.topic, Partition: p.index, Offset: l.start}
	read, _ := kgo.ProcessFetchPartition(options, &fetched.Topics[0].Partitions[0], decompressor, nil)
	l.records = read.Records
	l.end = read.HighWatermark
	return l, read.Err
}

var decompressor = kgo.DefaultDecompressor()

// observe reads a source partition. It must be called after each change of that partition.
func (o *oracle) observe(ctx context.Context, p partition) error {
	l, err := readLog(ctx, o.source, p)
	if err != nil {
		return err
	}
	h := o.histories[p]
	if h == nil || h.id != l.id {
		h = &history{id: l.id}
		o.histories[p] = h
	}
	h.records = slices.DeleteFunc(h.records, func(r *record) bool { return r.offset >= l.end }) // the log was truncated
	for _, r := range l.records {
		if n := len(h.records); n == 0 || r.Offset > h.records[n-1].offset {
			h.records = append(h.records, &record{partition: p, offset: r.Offset, value: string(r.Value), seenAt: time.Now()})
		}
	}
	for _, r := range h.records {
		r.expired = r.offset < l.start
	}
	return nil
}

// giveUp says that some records of a partition need no copy.
func (o *oracle) giveUp(p partition, which func(*record) bool) {
	if h := o.histories[p]; h != nil {
		for _, r := range h.records {
			r.givenUp = r.givenUp || which(r)
		}
	}
}

// A comparison is what is wrong with the copy of a partition.
type comparison struct {
	missing    []*record
	outOfOrder bool
}

// compare reads a target partition, and looks there for the source records that were written before a time.
func (o *oracle) compare(ctx context.Context, p partition, before time.Time) (comparison, error) {
	var c comparison
	l, err := readLog(ctx, o.target, p)
	if err != nil || o.histories[p] == nil {
		return c, err
	}
	firstCopy := map[string]int64{}
	for _, r := range l.records {
		if _, found := firstCopy[string(r.Value)]; !found {
			firstCopy[string(r.Value)] = r.Offset
		}
	}
	last := int64(-1)
	for _, r := range o.histories[p].records {
		at, found := firstCopy[r.value]
		switch {
		case found:
			c.outOfOrder = c.outOfOrder || at < last
			last = at
		case !r.givenUp && r.seenAt.Before(before):
			c.missing = append(c.missing, r)
		}
	}
	return c, nil
}

// beforeFirstCopy returns the records that precede the first one that both clusters have. If there is no such record, it returns all.
func (o *oracle) beforeFirstCopy(ctx context.Context, p partition) ([]*record, error) {
	l, err := readLog(ctx, o.target, p)
	if err != nil || o.histories[p] == nil {
		return nil, err
	}
	copied := map[string]bool{}
	for _, r := range l.records {
		copied[string(r.Value)] = true
	}
	records := o.histories[p].records
	if first := slices.IndexFunc(records, func(r *record) bool { return !r.expired && copied[r.value] }); first >= 0 {
		return records[:first], nil
	}
	return records, nil
}

// readTable returns the latest value of each key of a compacted partition. It is nil for a tombstone.
func readTable(ctx context.Context, client *kgo.Client, p partition) (map[string][]byte, error) {
	l, err := readLog(ctx, client, p)
	values := map[string][]byte{}
	for _, r := range l.records {
		values[string(r.Key)] = r.Value
	}
	return values, err
}

// A tableComparison has the keys whose latest values differ, sorted.
type tableComparison struct {
	// outdated has those that the source has a record of, so that a repair can copy it. onlyOnTarget has the others.
	outdated, onlyOnTarget []string
}

// compareTables reads a compacted partition on both clusters.
func (o *oracle) compareTables(ctx context.Context, p partition) (tableComparison, error) {
	var c tableComparison
	source, err := readTable(ctx, o.source, p)
	if err != nil {
		return c, err
	}
	target, err := readTable(ctx, o.target, p)
	for key, value := range source {
		if !bytes.Equal(value, target[key]) {
			c.outdated = append(c.outdated, key)
		}
	}
	for key, value := range target {
		if _, found := source[key]; !found && value != nil {
			c.onlyOnTarget = append(c.onlyOnTarget, key)
		}
	}
	slices.Sort(c.outdated)
	slices.Sort(c.onlyOnTarget)
	return c, err
}

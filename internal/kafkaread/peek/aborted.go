package peek

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// abortedTail is how many offsets at the end of a partition are searched first.
const abortedTail = 1000

// Aborted is the result of [FindAborted], by partition.
type Aborted map[offsetmap.TopicPartition]abortedInLog

type abortedInLog struct {
	end       int64 // the offset up to which the log was searched
	producers []kafkaread.Producer
}

// Has reports whether an aborted record of the producer was found.
func (a Aborted) Has(p kafkaread.Producer) bool {
	for _, log := range a {
		if slices.Contains(log.producers, p) {
			return true
		}
	}
	return false
}

// Topics returns the sorted topics in which an aborted record was found.
func (a Aborted) Topics() (topics []string) {
	for tp, log := range a {
		if len(log.producers) > 0 {
			topics = append(topics, tp.Topic)
		}
	}
	return collect.SortedUnique(topics)
}

// FindAborted searches the last 1,000 offsets of each partition of the topics for aborted records.
//
// With the result of an earlier search, it keeps those findings, and reads only what was written since. It reads that from the
// end backwards, until it has seen a record of a wanted producer or has read 16 MiB. After an error, the result has the other partitions.
func FindAborted(ctx context.Context, options []kgo.Opt, topics []string, earlier Aborted, wanted []kafkaread.Producer) (Aborted, error) {
	if len(options) == 0 {
		return nil, errors.New("no client options were given")
	}
	client, err := kafkaread.NewClient(options...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	var logs []Log
	for _, topic := range Open(ctx, client, kgo.ReadCommitted(), topics...) {
		err = cmp.Or(err, topic.Err)
		logs = append(logs, topic.Logs...)
	}
	results, errs := make([]abortedInLog, len(logs)), make([]error, len(logs))
	Each(len(logs), func(i int) {
		known, wasSearched := earlier[logs[i].TopicPartition]
		if !wasSearched || known.end > logs[i].End {
			known.end = logs[i].End - abortedTail
		}
		results[i], errs[i] = logs[i].abortedSince(ctx, known, wanted)
	})
	found := Aborted{}
	for i, log := range logs {
		if errs[i] == nil {
			found[log.TopicPartition] = results[i]
		}
	}
	return found, cmp.Or(err, cmp.Or(errs...))
}

func (l Log) abortedSince(ctx context.Context, known abortedInLog, wanted []kafkaread.Producer) (abortedInLog, error) {
	found := abortedInLog{l.End, slices.Clone(known.producers)}
	left, sawWanted := readBytes, false
	see := func(p kafkaread.Producer) { sawWanted = sawWanted || slices.Contains(wanted, p) }
	reading := kafkaread.Reading{
		Bytes:   fetchBytes,
		Fetched: func(n int) { left -= n },
		Aborted: func(p kafkaread.Producer) {
			see(p)
			if !slices.Contains(found.producers, p) {
				found.producers = append(found.producers, p)
			}
		},
	}
	from, err := max(l.Start, known.end), l.Err
	for to, step := l.End, int64(abortedTail); err == nil && to > from && left > 0 && !sawWanted; to, step = to-step, 2*step {
		_, err = l.Fetch(ctx, max(from, to-step), to, reading, func(r *kgo.Record) bool {
			see(kafkaread.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch})
			return true
		})
	}
	return found, err
}

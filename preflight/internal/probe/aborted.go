package probe

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
)

// A Producer is the producer id and the epoch of a record.
type Producer struct {
	ID    int64
	Epoch int16
}

// abortedTail is how many offsets at the end of a partition are searched for aborted records.
const abortedTail = 1000

// AbortedProducers returns the producers of the aborted records at the end of each partition of the topics.
func AbortedProducers(ctx context.Context, options []kgo.Opt, topics []string) (_ map[Producer]bool, failure error) {
	if len(options) == 0 {
		return nil, errors.New("no client options for the target were given")
	}
	client, err := kafkaread.NewClient(options...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	var logs []peek.Log
	for _, topic := range peek.Open(ctx, client, kgo.ReadCommitted(), topics...) {
		failure = cmp.Or(failure, topic.Err)
		logs = append(logs, topic.Logs...)
	}
	var mu sync.Mutex
	found := map[Producer]bool{}
	peek.Each(len(logs), func(i int) {
		producers, err := abortedIn(ctx, logs[i])
		mu.Lock()
		defer mu.Unlock()
		failure = cmp.Or(failure, err)
		for _, p := range producers {
			found[p] = true
		}
	})
	return found, failure
}

func abortedIn(ctx context.Context, log peek.Log) (producers []Producer, _ error) {
	from := max(log.Start, log.End-abortedTail)
	committed := map[int64]bool{}
	err := log.Scan(ctx, from, log.End, func(r *kgo.Record) bool {
		committed[r.Offset] = true
		return true
	})
	if err != nil {
		return nil, err
	}
	err = log.Uncommitted().Scan(ctx, from, log.End, func(r *kgo.Record) bool {
		if !committed[r.Offset] {
			producers = append(producers, Producer{r.ProducerID, r.ProducerEpoch})
		}
		return true
	})
	return producers, err
}

//go:build e2e

package alljobs

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// This file uses plain producers and consumers, and none of the product's code.

const (
	partitions = 2
	// backlog is how many records a topic has before its job starts.
	backlog = 200
	tick    = 200 * time.Millisecond
)

func client(t testing.TB, broker *lab.Broker, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(broker.Bootstrap))...)
	must(t, err)
	return c
}

// createTopics returns when every partition has a leader.
func createTopics(t testing.TB, broker *lab.Broker, topics ...string) {
	t.Helper()
	c := client(t, broker)
	defer c.Close()
	admin := kadm.NewClient(c)
	created, err := admin.CreateTopics(t.Context(), partitions, -1, nil, topics...)
	must(t, err)
	must(t, created.Error())
	await(t, "the new topics", func() bool {
		ends, err := admin.ListEndOffsets(t.Context(), topics...)
		return err == nil && ends.Error() == nil && len(ends) == len(topics)
	})
}

// An order is the value of a record. Its name is the source topic, and every tenth name ends in " drop".
type order struct {
	ID   int
	Name string
}

// A load writes numbered orders to the source.
type load struct {
	t        testing.TB
	producer *kgo.Client

	mu      sync.Mutex
	written map[string]int // by topic
	every   map[string]int // the ticks between two records in each partition of a busy topic
}

func startLoad(t testing.TB, source *lab.Broker) *load {
	t.Helper()
	l := &load{t: t, written: map[string]int{}, every: map[string]int{}}
	l.producer = client(t, source, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	var wg sync.WaitGroup
	t.Cleanup(func() {
		wg.Wait()
		l.producer.Close()
	})
	wg.Go(func() {
		for n, ticks := 0, time.Tick(tick); t.Context().Err() == nil; n++ {
			<-ticks
			l.mu.Lock()
			var due []string
			for topic, every := range l.every {
				if n%every == 0 {
					due = append(due, topic)
				}
			}
			l.mu.Unlock()
			l.write(partitions, due...)
		}
	})
	return l
}

// write adds n records to each topic, and returns when the source has them.
func (l *load) write(n int, topics ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var records []*kgo.Record
	for _, topic := range topics {
		for range n {
			o := orderOf(topic, l.written[topic])
			l.written[topic]++
			records = append(records, &kgo.Record{
				Topic: topic, Partition: int32(o.ID % partitions), Key: fmt.Appendf(nil, "customer-%d", o.ID%partitions),
				Value: fmt.Appendf(nil, `{"id": %d, "name": %q, "amount": %d.50}`, o.ID, o.Name, o.ID%1000),
			})
		}
	}
	if err := l.producer.ProduceSync(context.WithoutCancel(l.t.Context()), records...).FirstErr(); err != nil {
		l.t.Errorf("produce: %v", err)
	}
}

func orderOf(topic string, id int) order {
	if id%10 == 3 {
		return order{id, topic + " drop"}
	}
	return order{id, topic}
}

// keepWriting writes a record to each partition of the topics at an interval, which is a multiple of tick.
func (l *load) keepWriting(interval time.Duration, topics ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, topic := range topics {
		l.every[topic] = int(interval / tick)
	}
}

func (l *load) end(topics ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, topic := range topics {
		delete(l.every, topic)
	}
}

// A route is a source topic, and a target topic that must get its records.
type route struct {
	from, to string
	filtered bool // the target must not get the names that end in " drop"
}

// A tally compares the target with the records that the source has acknowledged.
type tally struct{ records, missing, duplicated, foreign int }

// count reads the target topics from their start, until they have every record that the load has written before
// the call. The load keeps running, so later records count only if they are duplicated.
func (s *stage) count(routes []route) (total tally) {
	s.T.Helper()
	s.load.mu.Lock()
	written := maps.Clone(s.load.written)
	s.load.mu.Unlock()
	byTarget := map[string]route{}
	lacking := map[string]map[order]bool{}
	for _, r := range routes {
		byTarget[r.to] = r
		lacking[r.to] = map[order]bool{}
		for id := range written[r.from] {
			if o := orderOf(r.from, id); r.copies(o) {
				lacking[r.to][o] = true
				total.records++
			}
		}
	}
	total.missing = total.records

	c := client(s.T, s.Target, kgo.ConsumeTopics(slices.Collect(maps.Keys(byTarget))...), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer c.Close()
	ctx, cancel := context.WithTimeout(s.T.Context(), 2*time.Minute)
	defer cancel()
	type copied struct {
		topic string
		order
	}
	seen := map[copied]bool{}
	for total.missing > 0 && ctx.Err() == nil {
		for record := range c.PollFetches(ctx).RecordsAll() {
			o := decode[order](s.T, record.Value)
			switch {
			case !byTarget[record.Topic].copies(o):
				total.foreign++
			case seen[copied{record.Topic, o}]:
				total.duplicated++
			case lacking[record.Topic][o]:
				delete(lacking[record.Topic], o)
				total.missing--
			}
			seen[copied{record.Topic, o}] = true
		}
	}
	for topic, orders := range lacking {
		if len(orders) > 0 {
			s.T.Errorf("%s lacks %d records", topic, len(orders))
		}
	}
	if total.missing > 0 {
		s.T.FailNow()
	}
	return total
}

// copies reports whether an order belongs on the route's target topic.
func (r route) copies(o order) bool {
	dropped := r.filtered && strings.HasSuffix(o.Name, " drop")
	return o == orderOf(r.from, o.ID) && !dropped
}

//go:build e2e

package onecommand

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// This file uses plain consumers, and none of the product's code.

// An order is the value of a record of a [load].
type order struct {
	ID     int
	Name   string
	Amount float64
}

func ends(t testing.TB, broker *lab.Broker, topic string) map[int32]int64 {
	t.Helper()
	c := client(t, broker)
	defer c.Close()
	listed, err := kadm.NewClient(c).ListEndOffsets(t.Context(), topic)
	must(t, err)
	must(t, listed.Error())
	out := map[int32]int64{}
	listed.Each(func(o kadm.ListedOffset) { out[o.Partition] = o.Offset })
	return out
}

// orders counts the committed values in a topic, up to its current end offsets.
func orders(t testing.TB, broker *lab.Broker, topic string) map[order]int {
	t.Helper()
	unread := ends(t, broker, topic)
	c := client(t, broker, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	counts := map[order]int{}
	for len(unread) > 0 {
		fetches := c.PollFetches(ctx)
		must(t, fetches.Err())
		for _, r := range fetches.Records() {
			if !r.Attrs.IsControl() {
				counts[decode[order](t, r.Value)]++
			}
			if r.Offset+1 >= unread[r.Partition] {
				delete(unread, r.Partition)
			}
		}
	}
	return counts
}

// compare checks that the target has every source record, and returns how many other records it
// has. The load must have stopped.
func (m *migration) compare(r route) int {
	m.T.Helper()
	source := orders(m.T, m.Source, r.from)
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(500 * time.Millisecond) {
		target, missing, extra := orders(m.T, m.Target, r.to), 0, 0
		for value := range source {
			if target[value] == 0 && m.optional[value] == 0 {
				missing++
			}
		}
		for value, n := range target {
			extra += n - source[value]
		}
		if missing == 0 || time.Now().After(deadline) {
			m.T.Logf("independent comparison of %s: %d records, %d missing, %d duplicated or foreign", r.from, len(source), missing, extra)
			if missing > 0 {
				m.T.Errorf("%s lacks %d records", r.to, missing)
			}
			return extra
		}
	}
}

// repeats returns how many records of a topic have the value of an earlier record.
func repeats(t testing.TB, broker *lab.Broker, topic string) (count int) {
	t.Helper()
	for _, n := range orders(t, broker, topic) {
		count += n - 1
	}
	return count
}

// awaitCopying waits until a record that is written after this call reaches each target topic.
func (m *migration) awaitCopying() {
	m.T.Helper()
	for _, r := range m.routes {
		m.awaitCopyingTo(m.Target, r)
	}
}

func (m *migration) awaitCopyingTo(target *lab.Broker, r route) {
	m.T.Helper()
	var written int
	for _, end := range ends(m.T, m.Source, r.from) {
		written += int(end)
	}
	c := client(m.T, target, kgo.ConsumeTopics(r.to), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer c.Close()
	ctx, cancel := context.WithTimeout(m.T.Context(), patience)
	defer cancel()
	for ctx.Err() == nil {
		for _, record := range c.PollFetches(ctx).Records() {
			if decode[order](m.T, record.Value).ID > written {
				return
			}
		}
	}
	m.T.Fatalf("nothing is being copied to %s", r.to)
}

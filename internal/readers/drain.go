package readers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Census says which groups are active, by topic and then by group. An active group has the value [Active].
// An inactive one has the sum of its offsets, so that a later commit is noticed.
//
// Kafka does not report when a group has committed, and the group of a Flink job has no members. A group is therefore
// inactive only if the topic's first census finds it without members and [AbandonedAfter] behind, and it stays so.
type Census map[string]map[string]int64

// Active marks an active group in a [Census].
const Active = -1

// AbandonedAfter is how much older than a topic's last record the next records of an inactive group are.
const AbandonedAfter = time.Hour

// Groups returns the sorted names of a topic's groups.
func (c Census) Groups(topic string) (active, inactive []string) {
	for name, mark := range collect.InOrder(c[topic]) {
		if mark == Active {
			active = append(active, name)
		} else {
			inactive = append(inactive, name)
		}
	}
	return active, inactive
}

// A Drain finds the active groups that have not committed the last records of some topics.
type Drain struct {
	Admin  Admin
	Client *kgo.Client
	Topics []string
	// Census is the result of an earlier Drain, or nil. [Drain.Pending] replaces it.
	Census Census

	tails map[string][]tail // by topic
}

// A tail is the last committed record of a partition. Transaction markers and aborted records can follow
// it, and Flink commits no offset past those.
type tail struct {
	log  peek.Log
	next int64 // the offset after the record
	at   time.Time
}

// A Lag says how many offsets of a topic a group has yet to commit.
type Lag struct {
	Group, Topic string
	Offsets      int64
}

// SetEnds chooses the records to wait for: those below the offset of each listed partition. With nil, they are
// all that can be read now. SetEnds fails while a transaction is open below one of the offsets.
func (d *Drain) SetEnds(ctx context.Context, ends map[offsetmap.TopicPartition]int64) error {
	var tails []tail
	for name, topic := range collect.InOrder(peek.Open(ctx, d.Client, kgo.ReadCommitted(), d.Topics...)) {
		if topic.Err != nil && !topic.Missing() {
			return fmt.Errorf("reading topic %s: %w", name, topic.Err)
		}
		for _, log := range topic.Logs {
			if log.Err != nil {
				return log.Err
			}
			if ends != nil {
				end := min(ends[log.TopicPartition], log.High)
				if log.End < end {
					return fmt.Errorf("a transaction is still open at offset %d of %s", log.End, log.TopicPartition)
				}
				log.End = end
			}
			log.Compacted = true // it may be
			tails = append(tails, tail{log: log})
		}
	}
	const readsAtOnce = 8
	if err := parallel.Try(ctx, len(tails), readsAtOnce, func(ctx context.Context, i int) error { return tails[i].read(ctx) }); err != nil {
		return fmt.Errorf("reading the last records: %w", err)
	}
	d.tails = map[string][]tail{}
	for _, t := range tails {
		if t.next > 0 {
			d.tails[t.log.Topic] = append(d.tails[t.log.Topic], t)
		}
	}
	return nil
}

// read searches backward for the record. It leaves next at 0 if there is none.
func (t *tail) read(ctx context.Context) error {
	for to, step := t.log.End, int64(4); to > t.log.Start && t.next == 0; to, step = to-step, step*4 {
		err := t.log.Scan(ctx, to-step, to, func(r *kgo.Record) bool {
			t.next = r.Offset + 1
			t.at = r.Timestamp
			return true
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Pending reads the groups, and returns the active ones that lag. Call [Drain.SetEnds] first.
// It leaves out the groups that ACLs hide: see [CheckVisible].
func (d *Drain) Pending(ctx context.Context) (lags []Lag, _ error) {
	var known []string
	for _, topic := range d.Topics {
		known = slices.AppendSeq(known, maps.Keys(d.Census[topic]))
	}
	groups, err := find(ctx, d.Admin, d.Topics, known)
	if err != nil {
		return nil, err
	}
	census := Census{}
	for _, topic := range d.Topics {
		census[topic] = map[string]int64{}
		for _, g := range groups {
			if !g.Reads(topic) {
				continue
			}
			if d.isInactive(ctx, g, topic) {
				census[topic][g.Name] = g.sum(topic)
				continue
			}
			census[topic][g.Name] = Active
			lag := Lag{Group: g.Name, Topic: topic}
			for _, t := range d.tails[topic] {
				lag.Offsets += max(0, t.next-t.positionOf(g))
			}
			if lag.Offsets > 0 {
				lags = append(lags, lag)
			}
		}
	}
	d.Census = census
	return lags, nil
}

// positionOf returns the group's next offset. Without a commit, it may have every record left to read.
func (t *tail) positionOf(g Group) int64 { return max(t.log.Start, g.Committed[t.log.TopicPartition]) }

func (g Group) sum(topic string) (sum int64) {
	for tp, offset := range g.Committed {
		if tp.Topic == topic {
			sum += offset
		}
	}
	return sum
}

func (d *Drain) isInactive(ctx context.Context, g Group, topic string) bool {
	if slices.Contains(g.Subscribed, topic) {
		return false
	}
	if earlier, counted := d.Census[topic]; counted {
		mark, existed := earlier[g.Name]
		return existed && mark == g.sum(topic)
	}
	return isFarBehind(ctx, g, d.tails[topic])
}

// isFarBehind reports whether the group has unread records, and the first one is old in each partition that has any.
// It compares records with each other, because a copy keeps the timestamp of its original.
func isFarBehind(ctx context.Context, g Group, tails []tail) bool {
	var newest time.Time
	for _, t := range tails {
		if t.at.After(newest) {
			newest = t.at
		}
	}
	behind := false
	for _, t := range tails {
		if _, committed := g.Committed[t.log.TopicPartition]; !committed || t.positionOf(g) >= t.next {
			continue
		}
		first, err := t.log.First(ctx, t.positionOf(g))
		if err != nil || first == nil || newest.Sub(first.Timestamp) <= AbandonedAfter { // in doubt, the group is active
			return false
		}
		behind = true
	}
	return behind
}

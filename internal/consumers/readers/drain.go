package readers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Census says which groups are active, by topic and then by group. An active group has the value [Active].
// An inactive one has the sum of its offsets, so that a later commit is noticed.
//
// Kafka does not report when a group has committed, and the group of a Flink job has no members. A group is therefore
// inactive only if it is first seen without members and [AbandonedAfter] behind, and commits nothing during a whole wait.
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

// OnlyInactive returns the census without its active groups, so that a [Drain] judges those again.
func (c Census) OnlyInactive() Census {
	kept := Census{}
	for topic, groups := range c {
		kept[topic] = maps.Clone(groups)
		maps.DeleteFunc(kept[topic], func(_ string, mark int64) bool { return mark == Active })
	}
	return kept
}

// A Drain finds the active groups that have not committed the last records of some topics.
type Drain struct {
	Admin  Admin
	Client *kgo.Client
	Topics []string
	// Census is the result of an earlier Drain, or nil. [Drain.Pending] replaces it.
	Census Census

	tails map[string][]tail // by topic
	// idle has the sum of the offsets of each group that [Drain.SkipIdle] would make inactive.
	idle map[reader]int64
}

type reader struct{ group, topic string }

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
	census, idle := Census{}, map[reader]int64{}
	for _, topic := range d.Topics {
		census[topic] = map[string]int64{}
		for _, g := range groups {
			if !g.Reads(topic) {
				continue
			}
			if d.isInactive(g, topic) {
				census[topic][g.Name] = g.sum(topic)
				continue
			}
			if d.isIdle(ctx, g, topic) {
				idle[reader{g.Name, topic}] = g.sum(topic)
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
	d.idle = idle
	return lags, nil
}

// SkipIdle makes the groups inactive that have shown no sign of life in any call of [Drain.Pending], and returns
// the other lags. Call it only after a wait that is longer than the time between the commits of a live group.
func (d *Drain) SkipIdle(lags []Lag) []Lag {
	for r, sum := range d.idle {
		d.Census[r.topic][r.group] = sum
	}
	return collect.Without(lags, func(l Lag) bool { return d.Census[l.Topic][l.Group] != Active })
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

func (d *Drain) isInactive(g Group, topic string) bool {
	mark, known := d.Census[topic][g.Name]
	return known && mark == g.sum(topic) && !slices.Contains(g.Subscribed, topic)
}

func (d *Drain) isIdle(ctx context.Context, g Group, topic string) bool {
	if slices.Contains(g.Subscribed, topic) {
		return false
	}
	if _, known := d.Census[topic][g.Name]; !known {
		return isFarBehind(ctx, g, d.tails[topic])
	}
	sum, wasIdle := d.idle[reader{g.Name, topic}]
	return wasIdle && sum == g.sum(topic)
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

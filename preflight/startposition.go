package preflight

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// startPosition is the Flink job's position in a partition.
type startPosition struct {
	offsetmap.TopicPartition
	next offsetmap.NextOffset // C
	rng  offsetmap.Range
}

// unread reports whether the partition has any offsets from C onward.
func (p startPosition) unread() bool { return p.next.Compare(p.rng.End) < 0 }

// startPositions returns the known start position of each partition of the topic, sorted: the Flink
// job's offset, or the connector's for a topic of an earlier plan. It uses the rows, or the
// positions if a rule blocks. Expired offsets are reported as source/offset-expired.
func (c *Case) startPositions(topic string) []startPosition {
	if c.byTopic == nil {
		c.byTopic = c.allStartPositions()
	}
	return c.byTopic[topic]
}

// resumedTopics returns the sorted topics that a start resumes: those of the migration and of
// earlier plans.
func (c *Case) resumedTopics() []string {
	all := slices.Clone(c.Facts.Topics)
	for tp := range valueOf(c.Facts.Earlier) {
		all = append(all, tp.Topic)
	}
	return collect.SortedUnique(all)
}

func (c *Case) allStartPositions() map[string][]startPosition {
	out := map[string][]startPosition{}
	ranges := c.Facts.resumedRanges()
	add := func(tp offsetmap.TopicPartition, next offsetmap.NextOffset) {
		rg, there := ranges[tp]
		if there && !next.IsNone() && !rg.End.IsNone() && next.Compare(rg.Start) >= 0 {
			out[tp.Topic] = append(out[tp.Topic], startPosition{tp, next, rg})
		}
	}
	for _, row := range c.Rows {
		add(row.TopicPartition, row.Next)
	}
	if c.Rows == nil {
		for _, p := range c.Question.Positions {
			add(p.TopicPartition, p.Next)
		}
	}
	for tp := range valueOf(c.Facts.Earlier) {
		next := offset0 // without a stored offset, MirrorMaker 2 starts at the first record
		if m, held := valueOf(c.stored).Stored[tp]; held {
			next = m.Next()
		}
		add(tp, next)
	}
	for _, places := range out {
		slices.SortFunc(places, func(a, b startPosition) int { return a.Compare(b.TopicPartition) })
	}
	return out
}

// unreadPositions is like startPositions, without the partitions that have nothing from C onward.
func (c *Case) unreadPositions(topic string) []startPosition {
	return collect.Without(c.startPositions(topic), func(at startPosition) bool { return !at.unread() })
}

package preflight

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// offsetChecks cover the connector's stored offsets.
var offsetChecks = judges{
	checkid.OffsetsUnknown:        withConfig(offsetsUnknown),
	checkid.OffsetsForeign:        offsetsForeign,
	checkid.OffsetsUnplanned:      blockStored(offsetmap.Unplanned),
	checkid.OffsetsEarlierRewound: blockStored(offsetmap.Rewound),
	checkid.OffsetsRewind:         offsetsRewind,
	checkid.OffsetsSkip:           offsetsSkip,
}.observing(sawStored)

// mirrorOffsets reads the stored offsets as the connector would.
func (c *Case) mirrorOffsets() offsetmap.Fact[connectrest.MirrorOffsets] {
	alias, all := valueOf(c.policy).SourceAlias, valueOf(c.Facts.Stored)
	switch err := cmp.Or(c.policy.Err(), c.Facts.Stored.Err()); {
	case c.policy.IsAbsent() || c.Facts.Stored.IsAbsent():
		return offsetmap.Absent[connectrest.MirrorOffsets]()
	case err != nil:
		return offsetmap.NotKnown[connectrest.MirrorOffsets](err)
	case alias == "": // config/source-alias blocks
		return fact(connectrest.EmptyAliasOffsets(all))
	}
	return fact(connectrest.MirrorSourceOffsets(alias, all))
}

func offsetsUnknown(c *Case, _ mm2config.Settings, r *Reporter) {
	switch {
	case !isKnown(c.policy) || isKnown(c.stored): // without the alias, config/replication-policy blocks
	case c.stored.IsAbsent():
		r.Unknown("", fmt.Errorf("the worker returned connector %s, but then did not find it when asked for its offsets", c.Facts.Name))
	default:
		r.Unknown("", c.stored.Err())
	}
}

func offsetsForeign(c *Case, r *Reporter) {
	for _, f := range valueOf(c.stored).Foreign {
		scope, err := offsetmap.Canonical(f.Partition)
		if err != nil {
			scope = f.Partition
		}
		r.Block(string(scope), "the stored entry %s", f)
	}
}

// diff compares the stored offsets with the partitions of the migration and of the earlier
// plans. Apply and start later do the same with the sealed plan.
func (c *Case) diff() offsetmap.Diff {
	stored, ok := c.stored.Get()
	if !isKnown(c.Facts.Source) || !ok {
		return offsetmap.Diff{} // source/unknown, offsets/unknown
	}
	plan := offsetmap.Plan{Body: offsetmap.Body{Earlier: c.Question.Earlier, Rows: make([]offsetmap.Row, 0, len(c.measured))}}
	for tp := range c.measured {
		plan.Body.Rows = append(plan.Body.Rows, offsetmap.Row{TopicPartition: tp})
	}
	return plan.Diff(stored.Stored)
}

// earlierCanResume checks that the topics of earlier plans can resume from their stored
// offsets. Apply and start repeat this check.
func (c *Case) earlierCanResume() []offsetmap.Finding {
	at := offsetmap.Standstill{Topics: offsetmap.EarlierTopics(c.Question.Earlier), Stored: offsetmap.EarlierOffsets(c.Question.Earlier)}
	for _, topic := range c.Facts.Topics {
		delete(at.Topics, topic)
	}
	if len(at.Topics) == 0 {
		return nil
	}
	now, ok := c.Facts.Earlier.Get()
	if !ok {
		r := reporterOf(checkid.SourceRangeUnknown)
		r.report(offsetmap.Block, "", "the offset ranges of the topics of earlier plans could not be read: %v", c.Facts.Earlier.Err()).Unmade = true
		return r.findings
	}
	return at.Recheck(checkid.EarlierOtherLog, checkid.EarlierOffsetExpired, now)
}

// blockStored returns the check that blocks on each stored offset with the given relation to the migration's.
func blockStored(kind offsetmap.Standing) checkFunc {
	return func(c *Case, r *Reporter) {
		for _, row := range c.storedDiff.Only(kind) {
			r.Block(row.TopicPartition.String(), "%s", row)
		}
	}
}

// planned returns each partition's planned C. If the rules block and there are no rows, it
// returns the old job's offsets.
func (c *Case) planned() byPartition[offsetmap.NextOffset] {
	out := byPartition[offsetmap.NextOffset]{}
	for _, p := range c.Question.Positions {
		if !p.Next.IsNone() {
			out[p.TopicPartition] = p.Next
		}
	}
	for _, row := range c.Rows {
		out[row.TopicPartition] = row.Next
	}
	return out
}

// eachMoved calls f for every stored offset that the plan would move, with the
// distance from the current position to C.
func (c *Case) eachMoved(f func(tp offsetmap.TopicPartition, m offsetmap.SourceOffset, next offsetmap.NextOffset, by int64)) {
	planned := c.planned()
	stored := valueOf(c.stored).Stored
	for _, tp := range collect.KeysInOrder(stored) {
		next, ok := planned[tp].Value()
		m, there := stored[tp].Value()
		if by := next - 1 - m; ok && there && by != 0 {
			f(tp, stored[tp], planned[tp], by)
		}
	}
}

func offsetsRewind(c *Case, r *Reporter) {
	c.eachMoved(func(tp offsetmap.TopicPartition, m offsetmap.SourceOffset, next offsetmap.NextOffset, by int64) {
		if by < 0 {
			n := uint64(-by) // also correct for M = 2^63 - 1 and C = 0
			r.Block(withCount(tp, n), "the stored Connect offset is %s and the plan's cutover offset is %s: %s would be copied again",
				m, next, english.Count(n, "offset"))
		}
	})
}

// offsetsSkip lets the offsets of an earlier attempt move forward if the target was searched. The
// boundary checks then block unless the records before each C were found.
func offsetsSkip(c *Case, r *Reporter) {
	reported := map[string]bool{}
	c.eachMoved(func(tp offsetmap.TopicPartition, m offsetmap.SourceOffset, next offsetmap.NextOffset, by int64) {
		switch {
		case by < 0 || reported[tp.Topic]:
		case c.Facts.searched() && slices.Contains(c.Question.OwnRuns.Offsets, tp.Topic):
			reported[tp.Topic] = true
			r.Info(tp.Topic, "the stored Connect offsets are from an earlier attempt in the journal; the plan moves them past the records that the old job has read since")
		default:
			r.Block(withCount(tp, by), "the stored Connect offset is %s and the plan's cutover offset is %s: the connector would skip %s",
				m, next, english.Count(by, "offset"))
		}
	})
}

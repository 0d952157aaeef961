package preflight

import (
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// deleteAll and patch are the commands that change Connect's stored offsets. The worker
// accepts them only while the connector is STOPPED and has no tasks.
const deleteAll = "`curl -X DELETE <WORKER>/connectors/<CONNECTOR>/offsets`"

// mirrorPartition is how Connect names a partition of this connector.
const mirrorPartition = `{"cluster":"<ALIAS>","topic":"<TOPIC>","partition":<N>}`

func patch(partition, offset string) string {
	return "`curl -X PATCH -H 'Content-Type: application/json' <WORKER>/connectors/<CONNECTOR>/offsets -d '{\"offsets\":[{\"partition\":" + partition + `,"offset":` + offset + "}]}'`"
}

func offsetChecks() []Check {
	return []Check{{
		ID:         checkid.OffsetsUnknown,
		Title:      "The stored offsets can be read",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "GET /connectors/NAME/offsets, repeated until two responses are equal",
		Why:        "The plan keeps the stored offsets as a backup. Without the backup, they could not be restored.",
		Remedy:     "Wait until the workers answer, and run the preflight command again.",
		Judge:      withConfig(offsetsUnknown),
	}, {
		ID:         checkid.OffsetsForeign,
		Title:      "Every stored offset has this connector's format and alias",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "stored offsets whose partition has a different alias, keys or types, or whose offset is not a number",
		Why:        "No task reads these stored offsets. They come from an earlier alias or an incorrect import, so the progress that they record is ignored. The apply and start commands also refuse them.",
		Remedy:     "Find out where the stored offset came from. Then remove the partition that the finding names, while the connector is STOPPED: " + patch(`<SCOPE>`, `null`) + ". If none of the connector's offsets are needed, remove them all: " + deleteAll + ".",
		Judge:      offsetsForeign,
	}, {
		ID:         checkid.OffsetsUnplanned,
		Title:      "Every stored offset belongs to this plan or to a listed earlier plan",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "stored partitions of this alias that neither the migration nor an earlier plan covers",
		Why:        "Connect keeps offsets even after a connector is deleted. A partition that is not in the plan would resume from such a leftover offset. The apply and start commands also refuse these offsets.",
		Remedy:     "List the plan that wrote the offset under \"earlier\" in the migration file, or add the topic to the migration, and plan again. If that plan was rolled back, the offset is no longer needed. Remove it while the connector is STOPPED: " + patch(mirrorPartition, `null`) + ". If none of the connector's offsets are needed, remove them all: " + deleteAll + ".",
		Judge:      offsetsUnplanned,
	}, {
		ID:         checkid.OffsetsEarlierRewound,
		Title:      "No offset of an earlier plan was rewound",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the stored offsets of the partitions of earlier plans, compared with the offsets that those plans wrote",
		Why:        "The connector would copy the partition again from the rewound offset, or from its first record if the offset was removed. This plan does not account for those duplicates.",
		Remedy:     "Find out who rewound the offset, and which offset the connector copied last. Unless the topic was recreated or truncated, write that offset while the connector is STOPPED: " + patch(mirrorPartition, `{"offset":<M>}`) + ". The offset must not be lower than the earlier plan's.",
		Judge:      offsetsRewound,
	}, {
		ID:         checkid.OffsetsRewind,
		Title:      "No stored offset is above the planned one",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "each stored Connect offset, compared with the cutover offset minus 1",
		Why:        "The connector or an earlier plan has already passed the cutover offset. Rewinding to that offset duplicates records.",
		Remedy:     "If the connector has copied beyond the cutover offset, the partition needs no offset migration. To rewind anyway, accept <PARTITION>:<COUNT>.",
		Judge:      offsetsRewind,
	}, {
		ID:         checkid.OffsetsSkip,
		Title:      "No stored offset is below the planned one",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "each stored Connect offset, compared with the cutover offset minus 1",
		Why:        "The connector or an earlier plan stopped before the cutover offset. Applying the plan skips the records in between, which only the old job can have copied. Offsets that the journal's own rollback or unstarted plan left do not block, because the boundary checks verify the job's copies.",
		Remedy:     "Make sure that the old job copied those records (the target has the record before the cutover offset). Then accept <PARTITION>:<COUNT>.",
		Judge:      offsetsSkip,
	}}
}

// mirrorOffsets reads the stored offsets as the connector would.
func (c *Case) mirrorOffsets() offsetmap.Fact[connectrest.MirrorOffsets] {
	return derive(c.policy, c.Facts.Stored, func(p mm2config.Policy, all []connectrest.Offset) (connectrest.MirrorOffsets, error) {
		if p.SourceAlias == "" { // config/source-alias blocks
			return connectrest.EmptyAliasOffsets(all)
		}
		return connectrest.MirrorSourceOffsets(p.SourceAlias, all)
	})
}

func offsetsUnknown(c *Case, _ mm2config.Settings, r *Reporter) {
	_, named := c.policy.Get()
	_, ok := c.stored.Get()
	switch {
	case !named || ok: // without the alias, config/replication-policy blocks
	case c.stored.IsAbsent():
		r.Unknown("", fmt.Errorf("the worker returned connector %s, but then did not find it when asked for its offsets", c.Facts.Name))
	default:
		r.Unknown("", c.stored.Err())
	}
}

func offsetsForeign(c *Case, r *Reporter) {
	stored, _ := c.stored.Get()
	for _, f := range stored.Foreign {
		scope, err := offsetmap.Canonical(f.Partition)
		if err != nil {
			scope = f.Partition
		}
		r.Block(string(scope), "the stored entry %s", f)
	}
}

// sortedStored returns the stored partitions, sorted.
func (c *Case) sortedStored() ([]offsetmap.TopicPartition, map[offsetmap.TopicPartition]offsetmap.SourceOffset) {
	stored, _ := c.stored.Get()
	return slices.SortedFunc(maps.Keys(stored.Stored), offsetmap.TopicPartition.Compare), stored.Stored
}

// diff compares the stored offsets with the partitions of the migration and of the earlier
// plans. Apply and start later do the same with the sealed plan.
func (c *Case) diff() offsetmap.Diff {
	plan := offsetmap.Plan{Body: offsetmap.Body{Earlier: c.Question.Earlier, Rows: make([]offsetmap.Row, 0, len(c.measured))}}
	for tp := range c.measured {
		plan.Body.Rows = append(plan.Body.Rows, offsetmap.Row{TopicPartition: tp})
	}
	_, source := c.Facts.Source.Get()
	stored, ok := c.stored.Get()
	if !source || !ok {
		return offsetmap.Diff{} // source/unknown, offsets/unknown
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
		return []offsetmap.Finding{{
			Check: checkid.SourceRangeUnknown, Severity: offsetmap.Block, Acceptable: offsetmap.Never, Unmade: true,
			Detail: oneLine(fmt.Sprintf("the offset ranges of the topics of earlier plans could not be read: %v", c.Facts.Earlier.Err())),
		}}
	}
	return at.Recheck(checkid.EarlierOtherLog, checkid.EarlierOffsetExpired, now)
}

func offsetsUnplanned(c *Case, r *Reporter) {
	for _, row := range c.storedDiff.Only(offsetmap.Unplanned) {
		r.Block(row.TopicPartition.String(), "%s", row)
	}
}

func offsetsRewound(c *Case, r *Reporter) {
	for _, row := range c.storedDiff.Only(offsetmap.Rewound) {
		r.Block(row.TopicPartition.String(), "%s", row)
	}
}

// planned returns each partition's planned C. If the rules block and there are no rows, it
// returns the old job's offsets.
func (c *Case) planned() map[offsetmap.TopicPartition]offsetmap.NextOffset {
	out := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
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
	order, stored := c.sortedStored()
	for _, tp := range order {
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
			r.Block(fmt.Sprintf("%s:%d", tp, n), "the stored Connect offset is %s and the plan's cutover offset is %s: %s would be copied again", m, next, english.Count(n, "offset"))
		}
	})
}

// offsetsSkip lets the offsets of an earlier attempt move forward if the target was searched. The
// boundary checks then block unless the records before each C were found.
func offsetsSkip(c *Case, r *Reporter) {
	searched := c.Facts.Surroundings != nil && !c.Facts.Surroundings.Delivery.IsAbsent()
	reported := map[string]bool{}
	c.eachMoved(func(tp offsetmap.TopicPartition, m offsetmap.SourceOffset, next offsetmap.NextOffset, by int64) {
		switch {
		case by < 0 || reported[tp.Topic]:
		case searched && slices.Contains(c.Question.OwnRuns.Offsets, tp.Topic):
			reported[tp.Topic] = true
			r.Info(tp.Topic, "the stored Connect offsets are from an earlier attempt in the journal; the plan moves them past the records that the old job has read since")
		default:
			r.Block(fmt.Sprintf("%s:%d", tp, by), "the stored Connect offset is %s and the plan's cutover offset is %s: the connector would skip %s", m, next, english.Count(by, "offset"))
		}
	})
}

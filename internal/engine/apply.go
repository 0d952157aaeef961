package engine

import (
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// apply decides for Apply and Verify. It writes the offsets that still equal the backup,
// keeps those that already equal the plan, and refuses any other.
func (d *decider) apply(goal Goal) Decision {
	if goal == Apply {
		d.checkExpiry()
	}
	h, journal := known(d, d.seen.History, checkid.JournalUnreadable, "journal")
	switch {
	case !journal:
	case d.refuseIfRolledBack(h):
	case h.StartEnds != nil || h.Resumed:
		d.find(Moved, checkid.JournalStarted, "", "the plan was already started; applying it again would rewind the connector's offsets")
	}
	if journal {
		d.checkNoOtherPlan(h)
	}
	d.checkClusters()
	d.checkVersions()
	d.checkConfig()
	tasks := d.checkStopped()
	d.checkPartitions()
	diff, read := d.checkStoredOffsets()
	d.checkEarlierWaves()
	if journal && !h.Planned {
		// Only the plan's own journal can show that the plan was not started. A connector that ran
		// with C = log end leaves no trace in the offsets.
		d.checkTargetEnds("when the plan was made", func(r offsetmap.Row) offsetmap.NextOffset { return r.TargetEnd })
		d.checkNoNewActiveTopics()
		d.dropAccepted()
	}
	if d.refused() || !read {
		return d.refusal()
	}
	if tasks > 0 {
		return Decision{Action: AwaitTasks}
	}
	if diff.Equal() {
		return Decision{Action: Done}
	}
	if goal == Verify {
		for _, r := range diff.Only(offsetmap.AsBackup) {
			d.find(Moved, checkid.OffsetsNotApplied, r.TopicPartition.String(), "%s; the plan is not applied", r)
		}
		return d.refusal()
	}
	if d.everRan() && !d.seen.Settled {
		return Decision{Action: Settle}
	}
	writes := make([]Change, 0, len(d.plan.Body.Rows))
	at := rowsByPartition(d.plan)
	for _, r := range diff.Only(offsetmap.AsBackup) {
		writes = append(writes, Change{r.TopicPartition, at[r.TopicPartition].Write})
	}
	return Decision{Action: Write, Writes: writes}
}

// checkNoNewActiveTopics requires that the connector has written to no new topic since the plan was made,
// if the worker tracks active topics.
func (d *decider) checkNoNewActiveTopics() {
	fresh, unknown := newlyActive(d.plan, d.seen)
	switch {
	case unknown != nil:
		d.find(Unknown, checkid.ConnectorActiveTopics, "", "could not read the connector's active topics: %v", unknown)
	case len(fresh) > 0:
		d.find(Moved, checkid.ConnectorActiveTopics, "", "the connector has written to %v since the plan was made, but the journal has no record of that run", fresh)
	}
}

func rowsByPartition(p *offsetmap.Plan) map[offsetmap.TopicPartition]offsetmap.Row {
	out := make(map[offsetmap.TopicPartition]offsetmap.Row, len(p.Body.Rows))
	for _, r := range p.Body.Rows {
		out[r.TopicPartition] = r
	}
	return out
}

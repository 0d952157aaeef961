package engine

import (
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// apply decides for Apply and Verify. It writes the offsets that still equal the backup,
// keeps those that already equal the plan, and refuses any other.
func (d *decider) apply(goal Goal) Action {
	if goal == Apply {
		d.checkExpiry()
	}
	h, journal := d.history()
	if started := h.StartEnds != nil || h.Resumed; !d.refuseIfRolledBack(h) && started {
		d.find(Moved, checkid.JournalStarted, "", "the plan was already started; applying it again would rewind the connector's offsets")
	}
	tasks, diff := d.checkAsPlanned(h)
	if journal && !h.Planned {
		// Only the plan's own journal can show that the plan was not started. A connector that ran
		// with C = log end leaves no trace in the offsets.
		d.checkTargetEnds("when the plan was made", plannedEnd)
		d.checkNoNewActiveTopics()
	}
	pending := diff.Only(offsetmap.AsBackup)
	switch {
	case d.refused():
		return refuse
	case tasks > 0:
		return AwaitTasks
	case diff.Equal():
		return Done
	case goal == Verify:
		d.findRows(checkid.OffsetsNotApplied, pending, "; the plan is not applied")
		return refuse
	case d.everRan() && !d.seen.Settled:
		return Settle
	}
	var writes []Change
	for _, r := range pending {
		writes = append(writes, Change{r.TopicPartition, r.Planned.Restore()})
	}
	return d.write(writes)
}

// checkNoNewActiveTopics requires that the connector has written to no new topic since the plan was made,
// if the worker tracks active topics.
func (d *decider) checkNoNewActiveTopics() {
	if fresh := d.newlyActive(); len(fresh) > 0 {
		d.find(Moved, checkid.ConnectorActiveTopics, "", "the connector has written to %v since the plan was made, but the journal has no record of that run", fresh)
	}
}

// newlyActive returns the topics that the connector has first written since the plan was made. It adds a
// finding if they could not be read.
func (d *decider) newlyActive() []string {
	fresh, unknown := newlyActive(d.plan, d.seen)
	if unknown != nil {
		d.find(Unknown, checkid.ConnectorActiveTopics, "", "could not read the connector's active topics: %v", unknown)
	}
	return fresh
}

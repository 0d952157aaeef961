package engine

import (
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// rollback decides for Rollback. The steps depend on whether the connector ever ran under
// the plan. The offsets cannot show that: Connect commits only once per flush interval, an
// idle connector commits nothing, and any client can write an offset. So the decision uses
// the journal, the connector's state, the target end offsets and the active topics. It
// refuses if one that it needs is unknown.
func (d *decider) rollback() Action {
	h, journal := d.history()
	if !journal || d.refuseIfRestored(h) {
		return refuse
	}
	earlierResumed := EarlierResumed(d.plan, h)
	if h.OtherStarted != "" && !earlierResumed {
		d.find(Moved, checkid.JournalOtherPlan, "", "plan %s was started on the connector later; roll back that plan instead", h.OtherStarted)
	}
	d.checkClusters()
	if d.seen.Connector.IsAbsent() && h.Deleted {
		d.findings = nil // a deleted connector has no config to find the producer's cluster from
		return Done
	}
	c, _ := known(d, d.seen.Connector, checkid.ConnectorState, "connector "+d.name()+" (the rollback needs its offsets)")
	if d.refused() {
		return refuse
	}
	if earlierResumed {
		return d.rollbackWithEarlierWave(c, h)
	}
	// A stopped connector is UNASSIGNED while its worker rejoins the group. Without tasks,
	// that is no sign of a run.
	rejoining := c == Connector{State: "UNASSIGNED"}
	idle := c.State == stateStopped || rejoining
	if h.Resumed || h.Stopped || !idle || d.wroteSincePlan() {
		return d.rollbackAfterStart(c, h)
	}
	return d.rollbackBeforeStart(c, h)
}

// wroteSincePlan reports whether the target or the active topics show that something was
// written since the plan was made. It adds a finding for each required fact that is unknown.
func (d *decider) wroteSincePlan() bool {
	now, ok := d.measured()
	if !ok {
		return false
	}
	moved := false
	for _, r := range d.plan.Body.Rows {
		m, exists := now[r.TopicPartition]
		switch {
		case MayMove(d.plan, r.String()):
		case !exists || m.TargetEnd.IsNone():
			d.findUnreadEnd(r.TopicPartition, r.TargetTopic)
		case m.TargetEnd != r.TargetEnd:
			moved = true
		}
	}
	fresh := d.newlyActive()
	return moved || len(fresh) > 0
}

// rollbackBeforeStart restores the offsets, and deletes the connector if this migration created it.
func (d *decider) rollbackBeforeStart(c Connector, h History) Action {
	diff := d.checkStoredOffsets()
	if d.refused() {
		return refuse
	}
	if !c.IsIdle() {
		return AwaitTasks
	}
	switch writes := d.undoWrites(diff, h); {
	case len(writes) > 0:
		return d.write(writes)
	case h.Created:
		return Delete
	default:
		return Done
	}
}

// undoWrites lists the writes that restore the backup of the plan's partitions. It leaves an offset that the workers
// cannot delete. The old job does not read that offset, and the next cutover replaces it.
func (d *decider) undoWrites(diff offsetmap.Diff, h History) []Change {
	var writes []Change
	toRestore := []offsetmap.Standing{offsetmap.AsPlanned}
	if h.Written {
		// A worker's response may be older than the write. So written offsets are restored once,
		// whatever the response shows, because offsets outlive the connector.
		toRestore = append(toRestore, offsetmap.AsBackup)
	}
	for _, r := range diff.Only(toRestore...) {
		if stays := r.Backup.IsNone() && d.seen.KeepsOffsets; r.Planned != r.Backup && !stays {
			writes = append(writes, Change{r.TopicPartition, r.Backup.Restore()})
		}
	}
	return writes
}

// rollbackAfterStart stops the connector, waits for its tasks, and then computes C'. It sends the
// stop even if the connector shows STOPPED. An accepted resume may still be pending (16
// seconds were measured with a hanging source), and only a later stop overrides it.
func (d *decider) rollbackAfterStart(c Connector, h History) Action {
	d.findings = nil // these findings matter only for a rollback before the start
	if !h.StoppedNow || c.State != stateStopped {
		return Stop
	}
	d.stored()
	d.measured()
	return d.onceSettled(c.Tasks, Reverse)
}

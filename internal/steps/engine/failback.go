package engine

import "github.com/flinkmm2/flinkmm2/internal/checks/checkid"

// failback decides for CommitToGroup, RewriteSavepoint and ManualFailback whether Flink may be
// given the rollback offsets. It changes nothing and never stops the connector. A running
// connector has moved past those offsets, and needs another rollback.
func (d *decider) failback() Action {
	h, journal := d.history()
	switch {
	case !journal || d.refuseIfRestored(h) || d.refuseIfSuperseded(h):
	case !h.RollbackDone:
		d.find(Blocked, checkid.RollbackNotDone, "", "the journal has no completed rollback since the plan was last started, so the rollback offsets for Flink are not known")
	case !h.Stopped:
		d.find(Blocked, checkid.RollbackNothingStarted, "", "the plan was rolled back before it was started: nothing was copied, so there are no rollback offsets for Flink")
	}
	d.checkFlinkForFailback()
	d.checkClusters()
	tasks := d.checkStopped()
	d.stored()
	d.measured()
	return d.onceSettled(tasks, Reverse)
}

// oldSavepoint decides whether Flink may restore the plan's savepoint. Everything copied
// since then is duplicated, so C' and moving offsets do not matter, provided that only
// Flink will write.
func (d *decider) oldSavepoint() Action {
	h, journal := d.history()
	switch {
	case !journal || d.refuseIfSuperseded(h):
	case !h.RolledBack, h.Resumed && !h.Stopped:
		d.find(Blocked, checkid.RollbackNotDone, "", "the journal has no rollback since the plan was last started, so the connector could be started again while Flink runs")
	}
	d.checkFlinkForFailback()
	tasks := 0
	if !d.seen.Connector.IsAbsent() || !h.Deleted { // a deleted connector has no config to find the producer's cluster from
		d.checkClusters()
		tasks = d.checkStopped()
	}
	d.measured()
	switch {
	case d.refused():
		return refuse
	case tasks > 0:
		return AwaitTasks
	default:
		return Done
	}
}

// checkFlinkForFailback adds Flink's findings about running jobs.
func (d *decider) checkFlinkForFailback() {
	for _, f := range d.seen.Flink {
		if !planWaives(d.plan, f) {
			d.add(Blocked, f)
		}
	}
}

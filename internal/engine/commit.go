package engine

// handBack decides for CommitBoundary, RewriteSavepoint and HandBack whether Flink may be
// given the rollback offsets. It changes nothing and never stops the connector. A running
// connector has moved past those offsets, and needs another rollback.
func (d *decider) handBack() Decision {
	h, journal := known(d, d.seen.History, "journal/unreadable", "journal")
	switch {
	case !journal || d.restored(h) || d.passedOver(h):
	case !h.RollbackDone:
		d.find(Blocked, "rollback/not-done", "", "the journal has no completed rollback since the plan was last started, so the rollback offsets for Flink are not known")
	case !h.Stopped:
		d.find(Blocked, "rollback/nothing-started", "", "the plan was rolled back before it was started: nothing was copied, so there are no rollback offsets for Flink")
	}
	d.flinkRuns()
	d.clusters()
	tasks := d.stopped()
	known(d, d.seen.Stored, "offsets/unknown", "Connect offsets of connector "+d.plan.Body.Connector.Name)
	known(d, d.seen.Measured, "source/range-unknown", "measurement of source and target")
	return d.onceStill(tasks, Reverse)
}

// oldSavepoint decides whether Flink may restore the plan's savepoint. Everything copied
// since then is duplicated, so C' and moving offsets do not matter, provided that only
// Flink will write.
func (d *decider) oldSavepoint() Decision {
	h, journal := known(d, d.seen.History, "journal/unreadable", "journal")
	switch {
	case !journal || d.passedOver(h):
	case !h.RolledBack || h.Resumed && !h.Stopped:
		d.find(Blocked, "rollback/not-done", "", "the journal has no rollback since the plan was last started, so the connector could be started again while Flink runs")
	}
	d.flinkRuns()
	tasks := 0
	if !d.seen.Connector.IsAbsent() || !h.Deleted { // a deleted connector has no config to find the producer's cluster from
		d.clusters()
		tasks = d.stopped()
	}
	known(d, d.seen.Measured, "source/range-unknown", "measurement of source and target")
	switch {
	case d.refused():
		return d.refusal()
	case tasks > 0:
		return Decision{Act: AwaitTasks}
	default:
		return Decision{Act: Done}
	}
}

// flinkRuns adds Flink's findings about running jobs.
func (d *decider) flinkRuns() {
	for _, f := range d.seen.Flink {
		if !accepts(d.plan, f) {
			d.add(Blocked, f)
		}
	}
}

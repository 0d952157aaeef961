package engine

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// widen decides for Widen, which leaves the connector STOPPED with the wanted config and
// the offsets that the wave had reached. A connector that is running, paused or starting
// would copy a topic from its first record as soon as the config selects it.
//
// The stop is sent even if the connector shows STOPPED, because a pending resume would run
// with the new config.
func (d *decider) widen() Action {
	h, journal := d.history()
	if journal {
		d.checkWaveStarted(h, checkid.WidenNotStarted, "the plan was never started, so a second wave of topics cannot be added to it: make one plan for all topics")
	}
	d.checkClusters()
	has, _ := d.config()
	c, _ := d.connector()
	if d.refused() {
		return refuse
	}
	if has == d.seen.WantedConfig {
		switch {
		case has == h.ConfigOf(d.plan):
		case c.State != stateStopped:
			d.find(Moved, checkid.ConnectorTopicsWidened, "",
				"the connector already has the new config and is %s: topics that are not in the plan may now be copied from their first record; stop the connector immediately", c.State)
			return refuse
		case c.Tasks > 0:
			return AwaitTasks
		}
		return Done
	}
	d.checkWaveOffsets()
	switch {
	case d.refused():
		return refuse
	case !h.StoppedNow || c.State != stateStopped:
		return Stop
	case c.Tasks == 0:
		d.measured() // without it nothing settles
	}
	return d.onceSettled(c.Tasks, PutConfig)
}

// checkWaveStarted checks that the plan and its earlier waves were started and not rolled back, and
// that no other plan is in progress on the connector. It refuses a plan with a start
// conflict, which may have skipped records that no later run copies.
func (d *decider) checkWaveStarted(h History, check, notStarted string) {
	if h.StartConflict {
		d.add(Moved, StartConflict(Start, "", "the check after the resume found a conflict"))
	}
	d.refuseIfRolledBack(h)
	d.checkNoOtherPlan(h)
	if h.StartEnds == nil || !h.Resumed {
		d.find(Blocked, check, "", "%s", notStarted)
	}
	for _, f := range CheckEarlierHistories(d.plan.Body.Earlier, d.seen.Earlier) {
		if !d.waive(f) && !planWaives(d.plan, f) {
			d.addObserved(f)
		}
	}
}

// checkWaveOffsets checks Connect's offsets against the wave and its earlier waves. No offset
// may be rewound, and any other offset must belong to an aborted wave.
func (d *decider) checkWaveOffsets() {
	stored, ok := d.storedOffsets()
	if !ok {
		return
	}
	now, _ := MeasuredWaves(d.plan, d.seen).Get()
	var later offsetmap.Plan
	for _, e := range d.plan.Body.Earlier {
		later.Body.Earlier = append(later.Body.Earlier, e.CameTo(stored).InLogs(stored, now))
	}
	later.Body.Earlier = append(later.Body.Earlier, d.plan.AsEarlier(stored).InLogs(stored, now))
	diff := later.Diff(stored)
	d.findRows(checkid.OffsetsEarlierRewound, diff.Only(offsetmap.Rewound), "")
	for _, r := range diff.Only(offsetmap.Unplanned) {
		if !slices.Contains(d.seen.AbortedTopics, r.Topic) {
			d.find(Moved, checkid.OffsetsUnplanned, r.TopicPartition.String(), "%s", r)
		}
	}
}

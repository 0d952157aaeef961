package engine

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// EarlierResumed reports whether the plan that was resumed after this plan was aborted is
// one of its earlier waves. Such a wave copies none of this plan's topics, so this plan's
// rollback offsets are still valid.
func EarlierResumed(plan *offsetmap.Plan, h History) bool {
	stillStarted := h.Resumed && !h.RolledBack
	if stillStarted || !slices.ContainsFunc(plan.Body.Earlier, func(e offsetmap.EarlierPlan) bool { return e.Digest == h.OtherStarted }) {
		return false
	}
	earlier := EarlierTopics(plan)
	return !slices.ContainsFunc(plan.Body.Rows, func(r offsetmap.Row) bool { return earlier[r.Topic] })
}

// rollbackWithEarlierWave decides the rollback of a plan whose earlier wave was resumed. The plan
// cannot be returned to Flink while the connector runs, so that wave is stopped again. It
// is not stopped if Flink already has the topics, because a repeated rollback must not stop
// a working wave.
func (d *decider) rollbackWithEarlierWave(c Connector, h History) Action {
	ran := h.Resumed || h.Stopped
	returned := h.ReturnedToFlink || h.OtherReturned != ""
	if c.State != stateStopped && returned {
		d.find(Moved, checkid.JournalOtherPlan, "",
			"plan %s was resumed, and the plan was, or may have been, returned to Flink: to return the plan to Flink again, stop the connector first", h.OtherStarted)
	}
	d.measured()
	// The earlier wave writes to none of these topics, so a moved end offset may come from
	// Flink.
	d.checkTargetEnds("when the plan was aborted", func(r offsetmap.Row) offsetmap.NextOffset {
		if ran {
			return h.Progress[r.TopicPartition].TargetEnd
		}
		return r.TargetEnd
	})
	if d.refused() {
		return refuse
	}
	next := d.rollbackAfterStart(c, h)
	if next != Reverse || ran {
		return next
	}
	stored, _ := d.seen.Stored.Get()
	if writes := d.undoWrites(d.plan.Diff(stored.Offsets), h); h.Written && len(writes) > 0 {
		return d.write(writes)
	}
	return Done
}

// refuseIfSuperseded refuses to return a plan to Flink if another plan was resumed after it, and
// reports whether it did. A stopped earlier wave is allowed.
func (d *decider) refuseIfSuperseded(h History) bool {
	c, _ := d.seen.Connector.Get()
	switch {
	case h.OtherStarted == "":
		return false
	case !EarlierResumed(d.plan, h):
		d.find(Moved, checkid.JournalOtherPlan, "", "plan %s was started on the connector later; roll back that plan to get the offsets for Flink", h.OtherStarted)
	case c.State == stateStopped && !d.seen.Earlier[h.OtherStarted].ResumedSinceStop: // else its resume may still arrive
		return false
	default:
		d.find(Blocked, checkid.RollbackNotDone, "",
			"an earlier wave of topics (plan %s) was resumed after the rollback: roll back this plan again, which stops that wave, return this plan to Flink, then resume that wave", h.OtherStarted)
	}
	return true
}

package engine

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// EarlierWentOn reports whether the plan that was resumed after this plan was aborted is
// one of its earlier waves. Such a wave copies none of this plan's topics, so this plan's
// rollback offsets are still valid.
func EarlierWentOn(plan *offsetmap.Plan, h History) bool {
	if h.Resumed && !h.RolledBack || !slices.ContainsFunc(plan.Body.Earlier, func(e offsetmap.EarlierPlan) bool { return e.Digest == h.Other }) {
		return false
	}
	earlier := EarlierTopics(plan)
	return !slices.ContainsFunc(plan.Body.Rows, func(r offsetmap.Row) bool { return earlier[r.Topic] })
}

// besideEarlier decides the rollback of a plan whose earlier wave was resumed. The plan
// cannot be returned to Flink while the connector runs, so that wave is stopped again. It
// is not stopped if Flink already has the topics, because a repeated rollback must not stop
// a working wave.
func (d *decider) besideEarlier(c Connector, h History) Decision {
	ran := h.Resumed || h.Stopped
	if c.State != stopped && (h.GaveBack || h.HandedBack != "") {
		d.find(Moved, "journal/other-plan", "", "plan %s was resumed, and %s: to return the plan to Flink again, stop the connector first", h.Other, gaveBack)
	}
	known(d, d.seen.Measured, "source/range-unknown", "measurement of source and target")
	// The earlier wave writes to none of these topics, so a moved end offset may come from
	// Flink.
	d.ends("when the plan was aborted", func(r offsetmap.Row) offsetmap.NextOffset {
		if ran {
			return h.CameTo[r.TopicPartition].TargetEnd
		}
		return r.TargetEnd
	})
	d.dropAccepted()
	if d.refused() {
		return d.refusal()
	}
	next := d.afterStart(c, h)
	if next.Act != Reverse || ran {
		return next
	}
	stored, _ := d.seen.Stored.Get()
	if writes := undo(d.plan.Diff(stored.Offsets), h); h.Written && len(writes) > 0 {
		return Decision{Act: Write, Writes: writes}
	}
	return Decision{Act: Done}
}

// passedOver refuses to return a plan to Flink if another plan was resumed after it, and
// reports whether it did. A stopped earlier wave is allowed.
func (d *decider) passedOver(h History) bool {
	c, _ := d.seen.Connector.Get()
	switch {
	case h.Other == "":
		return false
	case !EarlierWentOn(d.plan, h):
		d.find(Moved, "journal/other-plan", "", "plan %s was started on the connector later; roll back that plan to get the offsets for Flink", h.Other)
	case c.State == stopped && !d.seen.Earlier[h.Other].Again: // else its resume may still arrive
		return false
	default:
		d.find(Blocked, "rollback/not-done", "", "an earlier wave of topics (plan %s) was resumed after the rollback: roll back this plan again, which stops that wave, return this plan to Flink, then resume that wave", h.Other)
	}
	return true
}

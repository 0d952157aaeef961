package engine

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// EarlierWentOn reports whether what was resumed since the plan was given up is an earlier
// wave of it. That copies none of the plan's topics, so the plan still knows where Flink
// goes on in them.
func EarlierWentOn(plan *offsetmap.Plan, h History) bool {
	if h.Resumed && !h.RolledBack || !slices.ContainsFunc(plan.Body.Earlier, func(e offsetmap.EarlierPlan) bool { return e.Digest == h.Other }) {
		return false
	}
	earlier := EarlierTopics(plan)
	return !slices.ContainsFunc(plan.Body.Rows, func(r offsetmap.Row) bool { return earlier[r.Topic] })
}

// besideEarlier is the rollback of a plan whose earlier wave went on. Flink is handed nothing
// while the connector runs, so that wave is halted once more; but not where Flink has the
// topics already, since a rollback that is merely tried again must not stop what works.
func (d *decider) besideEarlier(c Connector, h History) Decision {
	ran := h.Resumed || h.Stopped
	if c.State != stopped && (h.GaveBack || h.HandedBack != "") {
		d.find(Moved, "journal/other-plan", "", "plan %s goes on, and %s: to hand over anew, stop the connector first", h.Other, gaveBack)
	}
	known(d, d.seen.Measured, "source/range-unknown", "measurement of source and target")
	if !ran {
		d.ends("when the plan was made", func(r offsetmap.Row) offsetmap.NextOffset { return r.TargetEnd })
		d.dropAccepted()
	}
	if d.refused() {
		return d.refusal()
	}
	next := d.afterStart(c, h)
	if next.Act == Reverse && !ran {
		return Decision{Act: Done}
	}
	return next
}

// passedOver refuses to hand back by a plan since which another one was resumed, unless that
// is an earlier wave and stands still, and reports whether it has.
func (d *decider) passedOver(h History) bool {
	c, _ := d.seen.Connector.Get()
	switch {
	case h.Other == "":
		return false
	case !EarlierWentOn(d.plan, h):
		d.find(Moved, "journal/other-plan", "", "plan %s was started on the connector since; its rollback knows where Flink goes on", h.Other)
	case c.State == stopped:
		return false
	default:
		d.find(Blocked, "rollback/not-done", "", "the earlier wave of plan %s went on since: roll this plan back again, which halts that wave, hand over, and let it continue", h.Other)
	}
	return true
}

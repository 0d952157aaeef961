package engine

import (
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// start decides for Start. The live state must match the plan at this moment. That check,
// and not a lock, ensures that at most one plan starts.
func (d *decider) start() Action {
	h, journal := d.history()
	if d.refuseIfRolledBack(h) {
		return refuse
	}
	if h.StartConflict {
		d.add(Moved, StartConflict(Start, "", "the check after the resume found a conflict"))
		return refuse
	}
	if c, ok := d.seen.Connector.Get(); ok && h.OtherStarted == "" && h.Resumed && h.StartEnds != nil {
		switch {
		case c.State == "RUNNING":
			return Done
		case c.State == stateStopped && !d.seen.StayedStopped:
			return AwaitResume
		}
	}
	d.checkExpiry()
	tasks, diff := d.checkAsPlanned(h)
	d.findRows(checkid.OffsetsNotApplied, diff.Only(offsetmap.AsBackup), "; the plan is not applied")
	switch {
	case !journal:
	case h.StartEnds != nil:
		d.checkTargetEnds("when the start was recorded", func(r offsetmap.Row) offsetmap.NextOffset { return h.StartEnds[r.TopicPartition] })
	default:
		d.checkTargetEnds("when the plan was made", plannedEnd)
		if !h.Planned {
			d.checkNoNewActiveTopics()
		}
	}
	d.addUnlessWaived(collect.Without(d.seen.Open, d.isOnSharedTarget))
	d.addUnlessWaived(d.seen.Flink)
	d.checkGroup()
	switch {
	case d.refused():
		return refuse
	case tasks > 0:
		return AwaitTasks
	case d.everRan() && !d.seen.Settled:
		return Settle
	case h.StartEnds == nil:
		return RecordStart
	default:
		return Resume
	}
}

// isOnSharedTarget reports whether a finding is about an open transaction in a shared topic. The plan's checks
// have shown that none holds the job's records, and the other producers keep opening new ones.
func (d *decider) isOnSharedTarget(f offsetmap.Finding) bool {
	partition, _, _ := strings.Cut(f.Scope, ":")
	tp, err := offsetmap.ParseTopicPartition(partition)
	return err == nil && !f.Unmade && sharing.IsStated(d.plan.Body.Acceptances, tp.Topic)
}

// addUnlessWaived adds the findings that the plan does not waive. These checks are repeated at the
// start because nothing else detects their problems. A new open transaction is invisible
// where target end offsets may move, and only Flink knows of a restarted job that has not
// copied yet.
func (d *decider) addUnlessWaived(findings []offsetmap.Finding) {
	for _, f := range findings {
		if !planWaives(d.plan, f) {
			d.addObserved(f)
		}
	}
}

// checkGroup requires that the old job's group has not committed since the plan was made,
// because a commit means that a consumer is reading. A missing offset has only expired.
func (d *decider) checkGroup() {
	if d.plan.Body.Group == nil || d.seen.Group.IsAbsent() {
		return
	}
	id := d.plan.Body.Group.ID
	now, ok := d.seen.Group.Get()
	if !ok {
		d.find(Unknown, checkid.SourceGroupUnknown, id, "the offsets of group %s could not be read: %v", id, d.seen.Group.Err())
		return
	}
	for _, r := range d.plan.Body.Rows {
		if c := now[r.TopicPartition]; !c.IsNone() && c != r.Group {
			d.find(Moved, checkid.SourceGroupMoved, r.String(),
				"group %s has committed offset %s, but had %s when the plan was made: a consumer is still reading, possibly the old job", id, c, r.Group)
		}
	}
}

// MayMove reports whether the plan waives other producers on the target of the partition
// with the given scope, so that its end offset may move.
func MayMove(plan *offsetmap.Plan, scope string) bool {
	tp, _ := offsetmap.ParseTopicPartition(scope) // another scope has no row
	rows := plan.Body.Rows
	i, found := slices.BinarySearchFunc(rows, tp.Topic, func(r offsetmap.Row, topic string) int { return strings.Compare(r.Topic, topic) })
	if found && sharing.IsStated(plan.Body.Acceptances, rows[i].TargetTopic) {
		return true
	}
	return planWaives(plan, offsetmap.Finding{Check: checkid.TargetEndsMoved, Severity: offsetmap.Block, Scope: scope, Acceptable: offsetmap.ByScope})
}

// planWaives reports whether the plan's waivers cover the finding.
func planWaives(plan *offsetmap.Plan, f offsetmap.Finding) bool {
	return isWaived(plan.Body.Acceptances, f)
}

func isWaived(waivers []offsetmap.Acceptance, f offsetmap.Finding) bool {
	var matching []offsetmap.Acceptance
	for _, a := range waivers {
		if a.Check == f.Check {
			matching = append(matching, a)
		}
	}
	return len(matching) > 0 && offsetmap.Blocked(offsetmap.Accept([]offsetmap.Finding{f}, matching)) == nil
}

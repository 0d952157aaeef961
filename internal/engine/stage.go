package engine

import (
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Stage says how far a plan has progressed, according to the observed state.
type Stage string

// The stages of a plan.
const (
	StageNoConnector Stage = "no-connector" // the worker has no connector with the plan's name
	StagePlanned     Stage = "planned"      // none of the plan's offsets is written
	StageApplying    Stage = "applying"     // some offsets are written, or may be soon
	StageApplied     Stage = "applied"      // all offsets are written
	StageStarted     Stage = "started"      // a start was begun, and the connector was not seen running
	StageRunning     Stage = "running"      // started, and neither stopped nor rolled back
	StageProven      Stage = "proven"       // running, and a proof found every record
	StageOvertaken   Stage = "overtaken"    // started, but another client changed the offsets first
	StageStopped     Stage = "stopped"      // the connector ran under the plan, and is STOPPED
	StageCarried     Stage = "carried"      // a later wave that includes the plan was started
	StageHalted      Stage = "halted"       // the connector ran under the plan, and is stopped for another wave
	StageRollingBack Stage = "rolling-back" // a rollback began and has not completed
	StageRolledBack  Stage = "rolled-back"
	StageHandedBack  Stage = "handed-back" // the plan was, or may have been, returned to Flink
	StageSpent       Stage = "spent"       // a later operation has superseded the plan
	StageAstray      Stage = "astray"      // the plan cannot explain the observed state
	StageUnknown     Stage = "unknown"
)

// Standing is a plan's status.
type Standing struct {
	Stage Stage
	Why   []string // the observations that show the stage
	// Next is the next goal, or empty if there is none.
	Next Goal
	// Against lists the findings that would refuse Next now, sorted.
	Against []offsetmap.Finding
}

// StageOf returns a plan's status from the observed state. The journal is one observation,
// and does not override the others. StageOf never refuses.
func StageOf(plan *offsetmap.Plan, seen Observed) Standing {
	s := standing(plan, seen)
	if s.Next != "" {
		if r := Next(s.Next, plan, seen).Refusal; r != nil {
			s.Against = r.Findings
		}
	}
	return s
}

func standing(plan *offsetmap.Plan, seen Observed) Standing {
	h, journal := seen.History.Get()
	c, there := seen.Connector.Get()
	switch {
	case !journal:
		return unclear("the journal could not be read: %v", seen.History.Err())
	case !there && !seen.Connector.IsAbsent():
		return unclear("could not read the connector's state: %v", seen.Connector.Err())
	case h.Other != "" && h.RolledBack && h.GaveBack:
		return at(StageHandedBack, "", "%s, and the connector was later resumed for plan %s", gaveBack, h.Other)
	case h.RollbackDone && EarlierWentOn(plan, h):
		return backwards(c, h)
	case h.RolledBack && EarlierWentOn(plan, h):
		return at(StageRolledBack, Rollback, "the plan has not been returned to Flink yet, and an earlier wave of topics (plan %s) was resumed: stop that wave, return this plan to Flink, then resume that wave", h.Other)
	case h.Other != "" && h.RolledBack:
		return at(StageRolledBack, "", "the plan was rolled back, and the connector was later resumed for plan %s", h.Other)
	case h.Other != "" && h.Carried && h.Resumed:
		return at(StageCarried, "", "plan %s, which lists this plan as an earlier wave of topics, was started later; the connector is %s", h.Other, c.State)
	case h.Other != "":
		return at(StageSpent, "", "plan %s was started on the connector later", h.Other)
	case !there && h.Deleted && h.RolledBack && h.GaveBack:
		return at(StageHandedBack, "", gaveBack)
	case !there && h.Deleted && h.RolledBack:
		return at(StageRolledBack, "", "the rollback deleted the connector that was created for the plan")
	case !there:
		return at(StageNoConnector, "", "the worker has no connector %s", plan.Body.Connector.Name)
	case h.RolledBack:
		return backwards(c, h)
	case h.Restored:
		return at(StageSpent, "", "a backup of the connector's offsets was restored later, perhaps only in part")
	case h.Overtaken:
		return at(StageOvertaken, Rollback, "the connector is %s, and another client changed its offsets before it was resumed", c.State)
	case h.Resumed:
		return resumed(plan, seen, c, h)
	case c.State != stopped:
		return at(StageAstray, Rollback, "the connector is %s, but the journal has no resume of the plan", c.State)
	}
	d := &decider{plan: plan, seen: seen}
	d.alone(h)
	if d.refused() {
		s := Standing{Stage: StageSpent}
		for _, f := range d.findings {
			s.Why = append(s.Why, f.Detail)
		}
		return s
	}
	return forwards(plan, seen, h)
}

const (
	stopped  = "STOPPED"
	gaveBack = "the plan was, or may have been, returned to Flink"
)

func at(stage Stage, next Goal, format string, args ...any) Standing {
	return Standing{Stage: stage, Why: []string{fmt.Sprintf(format, args...)}, Next: next}
}

func unclear(format string, args ...any) Standing { return at(StageUnknown, "", format, args...) }

// backwards returns the status of a plan that was rolled back.
func backwards(c Connector, h History) Standing {
	switch {
	case c.State != stopped && h.GaveBack:
		return at(StageAstray, Rollback, gaveBack+", but the connector is %s: the target may have two writers", c.State)
	case c.State != stopped:
		return at(StageAstray, Rollback, "the plan was rolled back, but the connector is %s", c.State)
	case h.GaveBack:
		return at(StageHandedBack, "", gaveBack)
	case !h.RollbackDone:
		return at(StageRollingBack, Rollback, "a rollback began, but the journal does not show that it completed")
	case h.Stopped:
		return at(StageRolledBack, "", "the connector ran and is now STOPPED; the journal does not show that the rollback offsets were handed over")
	default:
		return at(StageRolledBack, "", "Connect's offsets are as they were before the plan")
	}
}

// resumed returns the status of a plan whose resume was, or was about to be, sent.
func resumed(plan *offsetmap.Plan, seen Observed, c Connector, h History) Standing {
	switch {
	case c.State == "RUNNING" && c.Tasks > 0 && h.Proven:
		return at(StageProven, "", "the connector is RUNNING, tasks: %d, and a proof after the resume found every record on the target", c.Tasks)
	case c.State == "RUNNING" && c.Tasks > 0:
		return at(StageRunning, "", "the connector is RUNNING, tasks: %d", c.Tasks)
	case c.State != stopped:
		return at(StageRunning, "", "the connector is %s, tasks: %d: it may not be copying", c.State, c.Tasks)
	case h.Stopped:
		return at(StageStopped, Rollback, "a stop was sent, and the connector is STOPPED")
	case h.Halted:
		return at(StageHalted, Continue, "the connector was stopped to add another wave of topics, and is STOPPED")
	case h.Again && h.From != nil:
		return at(StageHalted, Continue, "this plan's topics were to be resumed, but the connector is still STOPPED for another wave of topics: the resume request may not have arrived")
	}
	ran, err := ranSince(plan, seen, h)
	switch {
	case err != nil:
		return unclear("a resume began and the connector is STOPPED; could not determine whether it ran: %v", err)
	case ran != "":
		return at(StageStopped, Rollback, "a resume began and the connector is STOPPED: %s", ran)
	default:
		return at(StageStarted, Start, "a resume began and the connector is STOPPED; there is no sign that it ran")
	}
}

// ranSince returns the evidence that the connector has run since the start was recorded, or
// "".
func ranSince(plan *offsetmap.Plan, seen Observed, h History) (string, error) {
	stored, ok := seen.Stored.Get()
	if !ok {
		return "", fmt.Errorf("the connector's offsets: %w", unknownOr(seen.Stored))
	}
	for _, r := range plan.Diff(stored.Offsets).Rows {
		if r.Standing != offsetmap.AsPlanned {
			return r.String(), nil
		}
	}
	return grownSince(plan, seen, func(r offsetmap.Row) offsetmap.NextOffset {
		if end, there := h.StartEnds[r.TopicPartition]; there {
			return end
		}
		return r.TargetEnd
	})
}

// grownSince describes the first target partition whose end offset changed, or else the
// topics that became active after the plan was made.
func grownSince(plan *offsetmap.Plan, seen Observed, was func(offsetmap.Row) offsetmap.NextOffset) (string, error) {
	now, ok := seen.Measured.Get()
	if !ok {
		return "", fmt.Errorf("the target end offsets: %w", unknownOr(seen.Measured))
	}
	d := &decider{plan: plan, seen: seen}
	fresh, err := d.newlyActive()
	if err != nil {
		return "", fmt.Errorf("the connector's active topics: %w", err)
	}
	for _, r := range plan.Body.Rows {
		m, there := now[r.TopicPartition]
		switch {
		case !there || m.TargetEnd == was(r) || MayMove(plan, r.String()):
		case m.TargetEnd.IsNone():
			return "", fmt.Errorf("could not read the end offset of target partition %s-%d", r.TargetTopic, r.Partition)
		default:
			return fmt.Sprintf("the end offset of target partition %s-%d is %s, but was %s", r.TargetTopic, r.Partition, m.TargetEnd, was(r)), nil
		}
	}
	if len(fresh) > 0 {
		return fmt.Sprintf("the connector has written to %v since the plan was made", fresh), nil
	}
	return "", nil
}

func unknownOr[T any](f offsetmap.Fact[T]) error {
	if f.IsAbsent() {
		return errors.New("there are none")
	}
	return f.Err()
}

// forwards returns the status of a plan that has not been resumed.
func forwards(plan *offsetmap.Plan, seen Observed, h History) Standing {
	stored, ok := seen.Stored.Get()
	if !ok {
		return unclear("could not read the connector's offsets: %v", unknownOr(seen.Stored))
	}
	if len(stored.Foreign) > 0 {
		return at(StageAstray, "", "Connect stores an offset entry that does not belong to source alias %q: %s", plan.Body.Connector.SourceAlias, stored.Foreign[0])
	}
	grown, err := grownSince(plan, seen, func(r offsetmap.Row) offsetmap.NextOffset {
		if end, there := h.StartEnds[r.TopicPartition]; there {
			return end
		}
		return r.TargetEnd
	})
	if grown != "" {
		return at(StageAstray, Rollback, "%s; the journal has no resume of the plan", grown)
	}
	written, left := 0, 0
	for _, r := range plan.Diff(stored.Offsets).Rows {
		switch {
		case r.Standing == offsetmap.AsBackup:
			left++
		case r.Standing != offsetmap.AsPlanned:
			return at(StageAstray, "", "%s", r)
		case r.Planned != r.Backup:
			written++
		}
	}
	of := fmt.Sprintf("%d of %d offsets that the plan changes are written", written, written+left)
	switch {
	case err != nil:
		return unclear("%s; could not determine whether the target has new records: %v", of, err)
	case h.StartEnds != nil:
		return at(StageStarted, Start, "a start was recorded, but no resume began; %s", of)
	case left == 0:
		return at(StageApplied, Start, "%s", of)
	case written > 0 || h.Written:
		return at(StageApplying, Apply, "%s", of)
	default:
		return at(StagePlanned, Apply, "%s", of)
	}
}

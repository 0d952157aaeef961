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

// Status is a plan's status.
type Status struct {
	Stage   Stage
	Reasons []string // the observations that show the stage
	// Next is the next goal, or empty if there is none.
	Next Goal
	// Blockers lists the findings that would refuse Next now, sorted.
	Blockers []offsetmap.Finding
}

// StageOf returns a plan's status from the observed state. The journal is one observation,
// and does not override the others. StageOf never refuses.
func StageOf(plan *offsetmap.Plan, seen Observed) Status {
	s := planStatus(plan, seen)
	if s.Next != "" {
		if r := Next(s.Next, plan, seen).Refusal; r != nil {
			s.Blockers = r.Findings
		}
	}
	return s
}

func planStatus(plan *offsetmap.Plan, seen Observed) Status {
	h, journal := seen.History.Get()
	c, exists := seen.Connector.Get()
	switch {
	case !journal:
		return unknownStatus("the journal could not be read: %v", seen.History.Err())
	case !exists && !seen.Connector.IsAbsent():
		return unknownStatus("could not read the connector's state: %v", seen.Connector.Err())
	case h.OtherStarted != "" && h.RolledBack && h.ReturnedToFlink:
		return newStatus(StageHandedBack, "", "%s, and the connector was later resumed for plan %s", returnedToFlink, h.OtherStarted)
	case h.RollbackDone && EarlierResumed(plan, h):
		return rolledBackStatus(c, h)
	case h.RolledBack && EarlierResumed(plan, h):
		return newStatus(StageRolledBack, Rollback, "the plan has not been returned to Flink yet, and an earlier wave of topics (plan %s) was resumed: stop that wave, return this plan to Flink, then resume that wave", h.OtherStarted)
	case h.OtherStarted != "" && h.RolledBack:
		return newStatus(StageRolledBack, "", "the plan was rolled back, and the connector was later resumed for plan %s", h.OtherStarted)
	case h.OtherStarted != "" && h.OtherIncludesPlan && h.Resumed:
		return newStatus(StageCarried, "", "plan %s, which lists this plan as an earlier wave of topics, was started later; the connector is %s", h.OtherStarted, c.State)
	case h.OtherStarted != "":
		return newStatus(StageSpent, "", "plan %s was started on the connector later", h.OtherStarted)
	case !exists && h.Deleted && h.RolledBack && h.ReturnedToFlink:
		return newStatus(StageHandedBack, "", returnedToFlink)
	case !exists && h.Deleted && h.RolledBack:
		return newStatus(StageRolledBack, "", "the rollback deleted the connector that was created for the plan")
	case !exists:
		return newStatus(StageNoConnector, "", "the worker has no connector %s", plan.Body.Connector.Name)
	case h.RolledBack:
		return rolledBackStatus(c, h)
	case h.Restored:
		return newStatus(StageSpent, "", "a backup of the connector's offsets was restored later, perhaps only in part")
	case h.StartConflict:
		return newStatus(StageOvertaken, Rollback, "the connector is %s, and another client changed its offsets before it was resumed", c.State)
	case h.Resumed:
		return resumedStatus(plan, seen, c, h)
	case c.State != stateStopped:
		return newStatus(StageAstray, Rollback, "the connector is %s, but the journal has no resume of the plan", c.State)
	}
	d := &decider{plan: plan, seen: seen}
	d.checkNoOtherPlan(h)
	if d.refused() {
		s := Status{Stage: StageSpent}
		for _, f := range d.findings {
			s.Reasons = append(s.Reasons, f.Detail)
		}
		return s
	}
	return notResumedStatus(plan, seen, h)
}

const (
	stateStopped    = "STOPPED"
	returnedToFlink = "the plan was, or may have been, returned to Flink"
)

func newStatus(stage Stage, next Goal, format string, args ...any) Status {
	return Status{Stage: stage, Reasons: []string{fmt.Sprintf(format, args...)}, Next: next}
}

func unknownStatus(format string, args ...any) Status {
	return newStatus(StageUnknown, "", format, args...)
}

// rolledBackStatus returns the status of a plan that was rolled back.
func rolledBackStatus(c Connector, h History) Status {
	switch {
	case c.State != stateStopped && h.ReturnedToFlink:
		return newStatus(StageAstray, Rollback, returnedToFlink+", but the connector is %s: the target may have two writers", c.State)
	case c.State != stateStopped:
		return newStatus(StageAstray, Rollback, "the plan was rolled back, but the connector is %s", c.State)
	case h.ReturnedToFlink:
		return newStatus(StageHandedBack, "", returnedToFlink)
	case !h.RollbackDone:
		return newStatus(StageRollingBack, Rollback, "a rollback began, but the journal does not show that it completed")
	case h.Stopped:
		return newStatus(StageRolledBack, "", "the connector ran and is now STOPPED; the journal does not show that the rollback offsets were handed over")
	default:
		return newStatus(StageRolledBack, "", "Connect's offsets are as they were before the plan")
	}
}

// resumedStatus returns the status of a plan whose resume was, or was about to be, sent.
func resumedStatus(plan *offsetmap.Plan, seen Observed, c Connector, h History) Status {
	switch {
	case c.State == "RUNNING" && c.Tasks > 0 && h.Proven:
		return newStatus(StageProven, "", "the connector is RUNNING, tasks: %d, and a proof since its start found every record on the target", c.Tasks)
	case c.State == "RUNNING" && c.Tasks > 0:
		return newStatus(StageRunning, "", "the connector is RUNNING, tasks: %d", c.Tasks)
	case c.State != stateStopped:
		return newStatus(StageRunning, "", "the connector is %s, tasks: %d: it may not be copying", c.State, c.Tasks)
	case h.Stopped:
		return newStatus(StageStopped, Rollback, "a stop was sent, and the connector is STOPPED")
	case h.StoppedForWave:
		return newStatus(StageHalted, Continue, "the connector was stopped to add another wave of topics, and is STOPPED")
	case h.ResumedSinceStop && h.ResumedFrom != nil:
		return newStatus(StageHalted, Continue, "this plan's topics were to be resumed, but the connector is still STOPPED for another wave of topics: the resume request may not have arrived")
	}
	ran, err := ranSince(plan, seen, h)
	switch {
	case err != nil:
		return unknownStatus("a resume began and the connector is STOPPED; could not determine whether it ran: %v", err)
	case ran != "":
		return newStatus(StageStopped, Rollback, "a resume began and the connector is STOPPED: %s", ran)
	default:
		return newStatus(StageStarted, Start, "a resume began and the connector is STOPPED; there is no sign that it ran")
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
		if end, exists := h.StartEnds[r.TopicPartition]; exists {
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
		m, exists := now[r.TopicPartition]
		switch {
		case !exists || m.TargetEnd == was(r) || MayMove(plan, r.String()):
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

// notResumedStatus returns the status of a plan that has not been resumed.
func notResumedStatus(plan *offsetmap.Plan, seen Observed, h History) Status {
	stored, ok := seen.Stored.Get()
	if !ok {
		return unknownStatus("could not read the connector's offsets: %v", unknownOr(seen.Stored))
	}
	if len(stored.Foreign) > 0 {
		return newStatus(StageAstray, "", "Connect stores an offset entry that does not belong to source alias %q: %s", plan.Body.Connector.SourceAlias, stored.Foreign[0])
	}
	grown, err := grownSince(plan, seen, func(r offsetmap.Row) offsetmap.NextOffset {
		if end, exists := h.StartEnds[r.TopicPartition]; exists {
			return end
		}
		return r.TargetEnd
	})
	if grown != "" {
		return newStatus(StageAstray, Rollback, "%s; the journal has no resume of the plan", grown)
	}
	written, left := 0, 0
	for _, r := range plan.Diff(stored.Offsets).Rows {
		switch {
		case r.Standing == offsetmap.AsBackup:
			left++
		case r.Standing != offsetmap.AsPlanned:
			return newStatus(StageAstray, "", "%s", r)
		case r.Planned != r.Backup:
			written++
		}
	}
	of := fmt.Sprintf("%d of %d offsets that the plan changes are written", written, written+left)
	switch {
	case err != nil:
		return unknownStatus("%s; could not determine whether the target has new records: %v", of, err)
	case h.StartEnds != nil:
		return newStatus(StageStarted, Start, "a start was recorded, but no resume began; %s", of)
	case left == 0:
		return newStatus(StageApplied, Start, "%s", of)
	case written > 0 || h.Written:
		return newStatus(StageApplying, Apply, "%s", of)
	default:
		return newStatus(StagePlanned, Apply, "%s", of)
	}
}

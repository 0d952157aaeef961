package migration

import (
	"cmp"
	"errors"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file chooses the next step after a refusal. The step after any other error is declared with
// its sentinel, and the step after blocking findings in offsetmap/advice.go.

// adviseFor changes the usual next step of an error, where another one fits the goal.
func adviseFor(goal engine.Goal, err error) error {
	verifiable := goal == engine.Apply || goal == engine.Start || goal == engine.Verify
	if hint.Of(err).Kind == hint.Unknown && !verifiable { // Verify only checks a plan's offsets
		return hint.Usually(err, "{again}, which checks the current state and completes the operation")
	}
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if ok && undoes(goal) && !aboutFailback(blocked.Findings) {
		return hint.Usually(err, "{again}, after you fix the findings, or waive them in {file} where that is allowed")
	}
	return err
}

// aboutFailback reports whether a finding is about the group or the savepoint that receives C'.
// Another rollback does not fix such a finding.
func aboutFailback(findings []offsetmap.Finding) bool {
	return slices.ContainsFunc(findings, func(f offsetmap.Finding) bool {
		switch f.Check {
		case checkid.RollbackSavepointChanged, checkid.RollbackSavepointExpired, checkid.RollbackPartitionKept, checkid.RollbackAnotherForm,
			checkid.RollbackGroupActive, checkid.RollbackGroupAhead, checkid.RollbackGroupExpiring, checkid.RollbackGroupMoved, checkid.RollbackGroupUnknown:
			return true
		}
		return false
	})
}

// next says how to continue when the live state no longer matches the plan. The first rule that applies counts.
func (e *RefusedError) next() hint.Text {
	has := map[string]bool{}
	var first, oldJobRuns string
	for _, f := range e.Findings {
		has[f.Check] = true
		first = cmp.Or(first, f.Check)
		switch f.Check {
		case checkid.FlinkJobRunning, checkid.FlinkNamesakeRunning, checkid.FlinkNamesakeRan, checkid.PredecessorRunning:
			oldJobRuns = f.Check
		}
	}
	only := func(check string) bool { return has[check] && len(has) == 1 }
	goal, unread := engine.Goal(e.Act), errors.Is(e.kind, ErrNotKnown)
	rollsBack := undoes(goal)
	const whenJobIsKnown = "{again}, when Flink reports the job again; if it never will, waive " + checkid.FlinkJobUnknown + " in {file}"
	switch {
	case errors.Is(e.kind, ErrNotProven):
		return hint.Textf("{run:watch}")
	case goal == engine.Continue && only(checkid.FlinkJobUnknown): // it reads the current waivers, and needs no other plan
		return hint.Textf(whenJobIsKnown)
	case unread && has[checkid.FlinkJobUnknown]:
		return hint.Textf(whenJobIsKnown + " and run {run:plan --replace}")
	case unread:
		return hint.Textf("{again}, after you fix the cause of the failed read")
	case has[checkid.StartOvertaken]:
		return hint.Textf("{run:rollback} now, because the connector is running; then %s", hint.Explain(checkid.StartOvertaken))
	case aboutFailback(e.Findings):
		return hint.Explain(first)
	case oldJobRuns != "":
		return hint.Explain(oldJobRuns)
	case has[checkid.JournalOtherPlan] && rollsBack:
		return hint.Textf("{run:rollback}, after you swap {the:plan} with the plan that the finding names[[||; plan --replace keeps replaced plans in the same directory]]")
	case goal == engine.CommitToGroup:
		return hint.Textf("{run:rollback}, which computes the rollback offsets again; then commit the new offsets")
	case goal == engine.ManualFailback:
		return hint.Textf("{run:rollback}, which computes the rollback offsets again; then give the new offsets to Flink")
	case goal == engine.OldSavepoint:
		return hint.Textf("{run:rollback}, which stops the connector; then repeat this [[call||command]]")
	case only(checkid.ConnectorConfig) && len(e.Before) > 0: // the connector is running
		return hint.Textf(hint.ReviewUpdate)
	case goal == engine.Continue && has[checkid.ConnectorConfig]:
		return hint.Textf("{run:widen}, with that wave's config in [[Config.ConnectorConfig||{file}]]")
	case goal == engine.Widen, goal == engine.Continue, goal == engine.Restore:
		return hint.Explain(first)
	case has[checkid.JournalStarted]:
		return hint.Textf("{run:watch}")
	case has[checkid.JournalRolledBack]:
		return hint.Textf("{run:plan --replace}")
	case only(checkid.ConnectorOtherConfig):
		return hint.Textf(hint.MatchConfig + ", and make a new plan: {run:plan --replace}")
	case has[checkid.ConnectorState]:
		return hint.Explain(checkid.ConnectorState)
	case only(checkid.OffsetsNotApplied):
		return hint.Textf("{run:apply}")
	case rollsBack:
		return hint.Textf("{run:show}")
	default:
		return hint.Textf("{run:plan --replace}")
	}
}

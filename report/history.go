package report

import (
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// actsOf returns a plan's operations from the journal, including those from before the plan had a digest.
func actsOf(plan *offsetmap.Plan, entries []journal.Entry) []Act {
	actions := []Act{}
	planned := false
	for _, e := range entries {
		this := e.Plan == plan.Digest
		beforePlan := e.Plan == "" && !planned
		if shown := this || beforePlan; !shown || e.Connector != plan.Body.Connector.Name {
			continue
		}
		actions = append(actions, Act{
			At: offsetmap.At(e.At), Act: e.Act, Phase: e.Phase, By: clean(e.By), Approved: clean(e.Approved), Detail: clean(e.Detail), ThisPlan: this,
			Host: clean(e.Host), Job: e.Job, Request: e.Request, Accepted: findingsOf(e.Accepted, preflight.Names{}),
		})
		planned = planned || this
	}
	return actions
}

// stageOf returns the stage that a plan has reached through its operations.
func stageOf(actions []Act) Stage {
	stage := Planned
	unfinished := map[string]bool{} // operations that began and have no recorded outcome
	for _, a := range actions {
		switch done := a.Phase == journal.PhaseDone; {
		case !a.ThisPlan:
			continue
		case a.Act == journal.OpRollback && done: // the rollback has read everything back
			stage = WentBack
			clear(unfinished)
		case a.Act == journal.OpRollback: // after a rollback begins, the plan cannot go forward
			stage = GoingBack
		case a.Phase == journal.PhaseBegin, a.Phase == journal.PhaseUnknown:
			unfinished[a.Act] = true
			continue
		case !done: // the stage does not change
		case a.Act == journal.OpApply:
			stage = Applied
		case a.Act == journal.OpResume:
			stage = Started
			delete(unfinished, journal.OpApply) // a start requires that Connect stores the plan's offsets
		case a.Act == journal.OpStop, a.Act == journal.OpRestore, a.Act == journal.OpDelete: // parts of a rollback, whatever its outcome
			stage = GoingBack
		case history.IsFailback(a.Act):
			stage = HandedBack
		}
		delete(unfinished, a.Act)
	}
	if len(unfinished) > 0 {
		return Unknown
	}
	return stage
}

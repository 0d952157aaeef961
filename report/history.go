package report

import (
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// actsOf returns a plan's operations and stage from the journal. The operations
// include those from before the plan had a digest.
func actsOf(plan *offsetmap.Plan, entries []journal.Entry) ([]Act, Stage) {
	actions := []Act{}
	course := stageTracker{stage: Planned, open: map[string]bool{}}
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
		if !this {
			continue
		}
		planned = true
		course.apply(e)
	}
	if len(course.open) > 0 {
		return actions, Unknown
	}
	return actions, course.stage
}

// stageTracker tracks the stage of one plan through its operations.
type stageTracker struct {
	stage Stage
	open  map[string]bool // operations that began and have no recorded outcome
}

func (c *stageTracker) apply(e journal.Entry) {
	done := e.Phase == journal.PhaseDone
	switch {
	case e.Act == journal.OpRollback && done: // the rollback has read everything back
		c.stage = WentBack
		clear(c.open)
	case e.Act == journal.OpRollback: // after a rollback begins, the plan cannot go forward
		c.stage = GoingBack
	case e.Phase == journal.PhaseBegin, e.Phase == journal.PhaseUnknown:
		c.open[e.Act] = true
		return
	case !done: // the stage does not change
	case e.Act == journal.OpApply:
		c.stage = Applied
	case e.Act == journal.OpResume:
		c.stage = Started
		delete(c.open, journal.OpApply) // a start requires that Connect stores the plan's offsets
	case e.Act == journal.OpStop, e.Act == journal.OpRestore, e.Act == journal.OpDelete: // parts of a rollback, whatever its outcome
		c.stage = GoingBack
	case history.IsFailback(e.Act):
		c.stage = HandedBack
	}
	delete(c.open, e.Act)
}

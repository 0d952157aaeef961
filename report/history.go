package report

import (
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// history returns a plan's operations, stage and approval from the journal. The operations
// include those from before the plan had a digest.
func history(plan *offsetmap.Plan, journal []journal.Entry) ([]Act, Stage, *Approval) {
	actions := []Act{}
	course := stageTracker{stage: Planned, open: map[string]bool{}}
	var approval *Approval
	planned := false
	for _, e := range journal {
		this := e.Plan == plan.Digest
		if e.Connector != plan.Body.Connector.Name || !this && (e.Plan != "" || planned) {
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
		if e.Act == "start" && approval == nil { // once per plan: a second start reuses the first record
			approval = &Approval{By: clean(e.Approved), At: offsetmap.At(e.At), Draft: clean(e.Draft)}
		}
		course.apply(e)
	}
	return actions, course.now(), approval
}

// stageTracker tracks the stage of one plan through its operations.
type stageTracker struct {
	stage Stage
	open  map[string]bool // operations that began and have no recorded outcome
}

func (c *stageTracker) apply(e journal.Entry) {
	if e.Act == "rollback" { // after a rollback begins, the plan cannot go forward
		c.stage = GoingBack
		if e.Phase == journal.PhaseDone { // the rollback has read everything back
			c.stage, c.open = WentBack, map[string]bool{}
		}
		return
	}
	switch e.Phase {
	case journal.PhaseBegin, journal.PhaseUnknown:
		c.open[e.Act] = true
		return
	case journal.PhaseFailed: // the stage does not change
		delete(c.open, e.Act)
		return
	case journal.PhaseDone:
		delete(c.open, e.Act)
	}
	switch e.Act {
	case "apply":
		c.stage = Applied
	case "resume":
		c.stage = Started
		delete(c.open, "apply") // a start requires that Connect stores the plan's offsets
	case "stop", "restore", "delete": // parts of a rollback, whatever its outcome
		c.stage = GoingBack
	case "hand-back", "commit-boundary", "rewrite-savepoint":
		c.stage = HandedBack
	}
}

func (c *stageTracker) now() Stage {
	if len(c.open) > 0 {
		return Unknown
	}
	return c.stage
}

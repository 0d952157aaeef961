package engine

import (
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// JournalRefusal returns the refusal that the journal alone causes for the goals [Apply] and
// [Start]. It ignores the clusters and the worker. It returns nil if there is none.
func JournalRefusal(history offsetmap.Fact[History]) *Refusal {
	d := &decider{seen: Observed{History: history}}
	h, _ := d.history()
	d.refuseIfRolledBack(h)
	d.checkNoOtherPlan(h)
	if !d.refused() {
		return nil
	}
	return d.refusal()
}

// refuseIfRolledBack refuses a plan that was rolled back, and reports whether it did.
func (d *decider) refuseIfRolledBack(h History) bool {
	if h.RolledBack {
		d.find(Moved, checkid.JournalRolledBack, "", "the plan was rolled back; another cutover needs a new plan")
	}
	return h.RolledBack
}

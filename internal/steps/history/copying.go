package history

import "github.com/flinkmm2/flinkmm2/migration/journal"

// A Run is the time since a resume of the connector.
type Run struct {
	// Resume is the resume's last journal entry, and Index is its position among those of the connector.
	Resume *journal.Entry
	Index  int
	// Confirmed is false if the resume may not have arrived: the journal has neither its result, nor a
	// later proof that found every record.
	Confirmed bool
}

// CurrentRun returns the run in which the connector should be copying the plan's topics now. A later wave
// may have begun it. There is none if the plan was not started or was rolled back, or if the connector was
// stopped for another wave.
func (v *View) CurrentRun(digest string) (Run, bool) {
	type state struct {
		Run
		resumed bool // the connector was resumed, and not stopped since
		started bool // the plan was resumed, and not rolled back since
	}
	var now, beforeBegin state
	begun := "" // the operation that began in the state beforeBegin
	for i, e := range v.own {
		next := now
		switch own := e.Plan == digest; {
		case e.Act == journal.OpWatch:
			now.Confirmed = now.Confirmed || FoundEveryRecord(e.ProofOutcome())
			continue
		case e.Phase == journal.PhaseFailed:
			if e.Act == begun { // the operation had no effect
				now, begun = beforeBegin, ""
			}
			continue
		case e.Act == journal.OpResume:
			next = state{Run{e, i, e.Phase == journal.PhaseDone}, true, now.started || own}
		case own && undoes(e.Act):
			next = state{}
		case e.Act == journal.OpStop, e.Act == journal.OpReconfigureStop, e.Act == journal.OpReconfigure: // a wave may find the connector stopped
			next.resumed = false
		default:
			continue
		}
		if begun = ""; e.Phase == journal.PhaseBegin {
			beforeBegin, begun = now, e.Act
		}
		now = next
	}
	return now.Run, now.resumed && now.started
}

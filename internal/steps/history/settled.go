package history

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// isStop reports whether an entry stops the connector.
func isStop(e *journal.Entry) bool {
	return e.Act == journal.OpStop || e.Act == journal.OpReconfigureStop
}

// sinceLastRun returns the connector's entries after its last resume or stop, newest first. A stop counts as a run,
// because another client may have resumed the connector. The result ran is false if the journal has no resume or stop.
func (v *View) sinceLastRun() (since []*journal.Entry, ran bool) {
	since, ran = v.sinceLastResume()
	if i := slices.IndexFunc(since, isStop); i >= 0 {
		return since[:i], true
	}
	return since, ran
}

// sinceLastResume returns the connector's entries after its last resume, newest first. It
// leaves out the begin entries of operations that failed.
func (v *View) sinceLastResume() (since []*journal.Entry, wasResumed bool) {
	failed := map[[2]string]int{} // by operation and plan
	for _, e := range slices.Backward(v.own) {
		op := [2]string{e.Act, e.Plan}
		switch {
		case e.Phase == journal.PhaseFailed:
			failed[op]++
			since = append(since, e)
		case e.Phase == journal.PhaseBegin && failed[op] > 0:
			failed[op]--
		case e.Act == journal.OpResume:
			return since, true
		default:
			since = append(since, e)
		}
	}
	return since, false
}

// Settled returns the states that the journal recorded for the connector since its tasks could
// last commit an offset. A connector that the journal created and never resumed is settled with
// no offsets.
func (v *View) Settled() []journal.Settled {
	var out []journal.Settled
	since, ran := v.sinceLastRun()
	for _, e := range since {
		switch {
		case e.Settled != nil:
			out = append(out, *e.Settled)
		case e.Act == journal.OpCreate && e.Phase == journal.PhaseDone && !ran:
			out = append(out, journal.Settled{})
		}
	}
	return out
}

// OwnOffsets returns the sorted topics whose stored offsets were left by a rollback, or written
// for a plan that was not started. The parameter stored has a digest for each topic, as in
// [journal.Settled]. A refused rollback counts only once Flink has returned to the old savepoint,
// because the reason for the refusal may be an offset that another client wrote.
func (v *View) OwnOffsets(stored map[string]string) []string {
	if len(v.Settled()) == 0 {
		return nil
	}
	var out []string
	returned := map[string]bool{} // by plan
	since, _ := v.sinceLastResume()
	precedesStop := false // a repeated rollback stops the connector again, and leaves its offsets as they are
	for _, e := range since {
		precedesStop = precedesStop || isStop(e)
		if IsFailback(e.Act) && e.Form == journal.FormOldSavepoint && e.Phase == journal.PhaseDone {
			returned[e.Plan] = true
		}
		finished := e.Phase == journal.PhaseDone || returned[e.Plan]
		leftByRollback := e.Act == journal.OpRollback && finished
		notStarted := e.Act == journal.OpApply && !precedesStop
		own := notStarted || leftByRollback
		if e.Settled == nil || !own {
			continue
		}
		for topic, digest := range e.Settled.Offsets {
			if stored[topic] == digest {
				out = append(out, topic)
			}
		}
	}
	return collect.SortedUnique(out)
}

// OwnActiveTopics returns the sorted target topics that the connector had written when the
// journal ended a run that it had started.
func (v *View) OwnActiveTopics() []string {
	var out []string
	resumed := false
	for _, e := range v.own {
		switch e.Act {
		case journal.OpResume:
			resumed = resumed || e.Phase != journal.PhaseFailed
		case journal.OpRollback, journal.OpReconfigure:
			if resumed && e.Settled != nil {
				out = append(out, e.Settled.ActiveTopics...)
			}
		}
	}
	return collect.SortedUnique(out)
}

package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// An Event is one step of the cutover, from the journal.
type Event struct {
	At    time.Time     `json:"at"`
	Act   string        `json:"act"` // the journal's operation
	Phase journal.Phase `json:"phase"`
	What  string        `json:"what"`
	// Digest is that of the draft or the plan that the event made. A start has the digest of the
	// approved draft, if that draft is not on the timeline.
	Digest string `json:"digest,omitempty"`
}

// cutover is the part of a journal that led to one plan, and the plan's own entries.
type cutover struct {
	entries []journal.Entry
	stop    *journal.Entry // the end of the stop that wrote the plan's savepoint; nil if there is none
}

// cutoverOf leaves out earlier and later cutovers of the same connector. Their drafts and stops
// have no plan digest, so they are told apart by the savepoint.
func cutoverOf(plan *offsetmap.Plan, all []journal.Entry) (c cutover) {
	all = collect.Without(all, func(e journal.Entry) bool { return e.Connector != plan.Body.Connector.Name })
	if savepoint := plan.Body.Savepoint; savepoint != nil {
		c.stop = history.Of(all, "").AnyStopOf(savepoint.Location)
	}
	created, stopped, planned := -1, -1, false
	for i, e := range all {
		planned = planned || e.Plan == plan.Digest
		if &all[i] == c.stop {
			stopped = i
		} else if e.Act == journal.OpCreate && e.Phase == journal.PhaseDone && !planned {
			created = i
		}
	}
	for i, e := range all {
		ledToPlan := e.Plan == "" && i <= stopped && belongsTo(c.stop, e)
		if i == created || e.Plan == plan.Digest || ledToPlan {
			c.entries = append(c.entries, e)
		}
	}
	return c
}

// setDigest returns the last digest of a directory under which a draft was approved, or "".
func (c cutover) setDigest(draft string) string {
	for _, e := range slices.Backward(c.entries) {
		if e.Draft == draft && e.SetDigest != "" {
			return clean(e.SetDigest)
		}
	}
	return ""
}

// belongsTo reports whether an entry is about a stop of the job, or about the draft that was approved for it.
func belongsTo(stop *journal.Entry, e journal.Entry) bool {
	sameStop := e.Stop != nil && e.Stop.ID == stop.Stop.ID
	sameDraft := e.Draft != "" && e.Draft == stop.Draft
	return sameStop || sameDraft
}

// steps has the name of each operation on the timeline, and what it means when it is done.
var steps = map[string]struct{ name, done string }{
	journal.OpDraft:            {"The draft", "Draft made while the Flink job was running"},
	journal.OpCreate:           {"Creating the connector", "Connector created, stopped"},
	journal.OpStopJob:          {"The stop of the Flink job", "Flink job stopped with a savepoint"},
	journal.OpPlan:             {"The plan", "Plan made"},
	journal.OpApply:            {"Writing the offsets", "Offsets written to Connect and read back"},
	history.OpDrain:            {"The drain", "Wait for the target's consumers finished"},
	journal.OpStart:            {"The start", "Start approved by "},
	journal.OpResume:           {"Resuming the connector", "Connector resumed"},
	journal.OpFirstCopy:        {"The first copy", "First copied record seen on the target"},
	journal.OpConflict:         {"The check after the resume", "Another client changed the offsets just before the resume"},
	journal.OpReconfigureStop:  {"Stopping the connector", "Connector stopped for another wave"},
	journal.OpUpdate:           {"The update of the connector's config", "Connector's config updated, approved by "},
	journal.OpRollback:         {"The rollback", "Rolled back"},
	journal.OpFailback:         {"Returning the offsets", "Rollback offsets returned"},
	journal.OpCommitBoundary:   {"Returning the offsets", "Rollback offsets returned"},
	journal.OpRewriteSavepoint: {"Returning the offsets", "Rollback offsets returned"},
}

// timeline returns the main events. Of repeated proofs, it has those that changed the outcome.
func (c cutover) timeline() (out []Event) {
	outcome := ""
	for _, e := range c.entries {
		event := Event{At: e.At.UTC(), Act: e.Act, Phase: e.Phase, What: describe(e)}
		draftShown := c.stop != nil && c.stop.Draft == e.Draft
		switch {
		case e.Act == journal.OpWatch && e.Shard == "" && outcomeOf(e.ProofOutcome(), e.Limited) != outcome:
			outcome = outcomeOf(e.ProofOutcome(), e.Limited)
			event.What = "Records compared: " + outcome
		case e.Act == journal.OpDraft, e.Act == journal.OpStart && !draftShown:
			event.Digest = clean(e.Draft)
		case e.Act == journal.OpPlan:
			event.Digest = e.Plan
		}
		event.What = clean(event.What)
		if event.What == "" {
			continue
		}
		at := len(out)
		if e.Pause != nil { // a record can arrive before the resume is confirmed
			event.At = e.Pause.To.UTC()
			if e.Pause.Stalled > 0 {
				event.What = "No copy yet in " + count(e.Pause.Stalled, "busy partition")
			}
			if at > 0 && out[at-1].Act == journal.OpResume && out[at-1].At.After(event.At) {
				at--
			}
		}
		out = slices.Insert(out, at, event)
	}
	return out
}

// describe returns "" for an entry that is not on the timeline.
func describe(e journal.Entry) string {
	step, shown := steps[e.Act]
	switch {
	case !shown:
		return ""
	case e.Phase == journal.PhaseFailed:
		return step.name + " failed: " + e.Detail
	case e.Phase == journal.PhaseUnknown:
		return step.name + " has an unknown outcome: " + e.Detail
	case e.Phase == journal.PhaseBegin && e.Act == journal.OpStopJob:
		return "Stop of the Flink job requested"
	case e.Phase == journal.PhaseBegin && e.Act == journal.OpRollback:
		return "Rollback begun"
	case e.Phase == journal.PhaseBegin:
		return ""
	case e.Act == journal.OpStopJob && e.Stop != nil && e.Stop.CancelAt != "":
		return "Flink job canceled just after a savepoint"
	case e.Act == journal.OpStart && e.Draft != "":
		return "Plan covered by the draft that " + e.Approved + " approved"
	case e.Act == journal.OpStart, e.Act == journal.OpUpdate:
		return step.done + e.Approved
	}
	return step.done
}

// stopTime returns when the successful stop was requested, or else when it was reported. It
// returns the zero time if the timeline has no stop.
func stopTime(events []Event) (at time.Time) {
	var requested time.Time
	for _, e := range events {
		switch {
		case e.Act != journal.OpStopJob:
		case e.Phase == journal.PhaseBegin:
			requested = e.At
		case e.Phase == journal.PhaseFailed:
			requested = time.Time{}
		case e.Phase == journal.PhaseDone:
			at = cmp.Or(requested, e.At)
		}
	}
	return at
}

// shownEvent is an event prepared for display. Since is empty if the timeline has no stop.
type shownEvent struct {
	Event
	Time, Since string
}

func shownEvents(events []Event) []shownEvent {
	stop := stopTime(events)
	out := make([]shownEvent, 0, len(events))
	for _, e := range events {
		one := shownEvent{Event: e, Time: e.At.Format("2006-01-02 15:04:05.000")}
		if !stop.IsZero() {
			one.Since = seconds(e.At.Sub(stop))
			if e.At.After(stop) {
				one.Since = "+" + one.Since
			}
		}
		out = append(out, one)
	}
	return out
}

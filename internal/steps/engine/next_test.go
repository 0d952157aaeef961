package engine

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func writes(d Decision) map[string]string {
	out := map[string]string{}
	for _, c := range d.Writes {
		out[c.TopicPartition.String()] = c.Write.String()
	}
	return out
}

func TestApplyWritesOnceThenIsDone(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	w := plannedState(t, p)
	d := wantAction(t, Next(Apply, p, w), Write)
	// orders-1 clears an offset that is already absent, so there is nothing to write.
	if diff := cmp.Diff(map[string]string{"orders-0": "set 399", "orders-2": "set 999"}, writes(d)); diff != "" {
		t.Errorf("writes (-want +got):\n%s", diff)
	}
	store(&w, 0, source(t, 399))
	d = wantAction(t, Next(Apply, p, w), Write) // killed in between: only the rest is written
	if diff := cmp.Diff(map[string]string{"orders-2": "set 999"}, writes(d)); diff != "" {
		t.Errorf("writes (-want +got):\n%s", diff)
	}
	wantAction(t, Next(Apply, p, applied(t, p)), Done)
	wantAction(t, Next(Verify, p, applied(t, p)), Done)
}

func TestApplyWaitsForTasksAndStragglers(t *testing.T) {
	p := plan(t, source(t, 10))
	w := plannedState(t, p)
	w.Connector = offsetmap.Known(Connector{State: "STOPPED", Tasks: 2})
	wantAction(t, Next(Apply, p, w), AwaitTasks)
	w.Connector = offsetmap.Known(Connector{State: "STOPPED"})
	wantAction(t, Next(Apply, p, w), Settle) // it ran: an offset of it is stored
	w.Settled = true
	wantAction(t, Next(Apply, p, w), Write)

	fresh := plan(t, offsetmap.SourceOffset{})
	w = plannedState(t, fresh)
	w.Active = offsetmap.Known([]string{"orders"}) // it ran, and committed nothing
	wantAction(t, Next(Apply, fresh, w), Settle)
	w.Active = offsetmap.Absent[[]string]() // the worker does not say whether it ran
	wantAction(t, Next(Apply, fresh, w), Settle)
}

func TestStartRecordsTheTargetsEndsBeforeItResumesOnce(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	w := applied(t, p)
	wantAction(t, Next(Start, p, w), RecordStart)
	history(&w, func(h *History) { h.StartEnds = ends(t, p) })
	wantAction(t, Next(Start, p, w), Resume)
	history(&w, func(h *History) { h.Resumed = true })
	w.Connector = offsetmap.Known(Connector{State: "RUNNING", Tasks: 2})
	wantAction(t, Next(Start, p, w), Done)
}

// The process was killed between the intent and the call. The connector is still STOPPED
// and everything equals the plan, so an operator may start again.
// Resending a resume whose response was lost could start a connector that was stopped in the
// meantime.
func TestStartAfterALostResume(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	w := applied(t, p)
	history(&w, func(h *History) { h.StartEnds, h.Resumed = ends(t, p), true })
	wantAction(t, Next(Start, p, w), AwaitResume) // it may have been sent, and show in a moment
	w.StayedStopped = true
	wantAction(t, Next(Start, p, w), Resume)
	store(&w, 0, source(t, 450)) // it did run, and another client stopped it
	wantRefusal(t, Next(Start, p, w), Moved, "offsets/changed")
}

func TestRunningWithoutOurResumeIsNotAStart(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	w := applied(t, p)
	w.Connector = offsetmap.Known(Connector{State: "RUNNING", Tasks: 2})
	wantRefusal(t, Next(Start, p, w), Moved, "connector/state")
}

func TestRollbackBeforeTheStartRestoresOffsetsAndDeletesItsConnector(t *testing.T) {
	p := plan(t, source(t, 10))
	w := applied(t, p)
	d := wantAction(t, Next(Rollback, p, w), Write)
	want := map[string]string{"orders-0": "set 10", "orders-2": "clear"}
	if diff := cmp.Diff(want, writes(d)); diff != "" {
		t.Errorf("writes (-want +got):\n%s", diff)
	}
	restored := plannedState(t, p)
	wantAction(t, Next(Rollback, p, restored), Delete)
	history(&restored, func(h *History) { h.Created = false })
	wantAction(t, Next(Rollback, p, restored), Done)

	gone := plannedState(t, p)
	gone.Connector = offsetmap.Absent[Connector]()
	gone.Stored, gone.Config = offsetmap.Absent[Stored](), offsetmap.Absent[string]()
	gone.ProducerID = offsetmap.NotKnown[string](errLost)
	for _, began := range []bool{false, true} { // a rollback that was begun does not explain it
		history(&gone, func(h *History) { h.RolledBack = began })
		wantRefusal(t, Next(Rollback, p, gone), Moved, "connector/state", "worker/producer-cluster")
	}
	history(&gone, func(h *History) { h.Deleted = true })
	wantAction(t, Next(Rollback, p, gone), Done)
}

func TestRollbackRefusesOffsetsThatAnotherClientWrote(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	w := applied(t, p)
	store(&w, 0, source(t, 200))
	wantRefusal(t, Next(Rollback, p, w), Moved, "offsets/changed")
}

func TestRollbackAfterTheStartStopsSettlesReverses(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	w := applied(t, p)
	history(&w, func(h *History) { h.StartEnds, h.Resumed = ends(t, p), true })
	w.Connector = offsetmap.Known(Connector{State: "RUNNING", Tasks: 2})
	wantAction(t, Next(Rollback, p, w), Stop)
	w.Connector = offsetmap.Known(Connector{State: "STOPPED"})
	wantAction(t, Next(Rollback, p, w), Stop) // a resume may still be pending although the state is STOPPED
	history(&w, func(h *History) { h.StoppedNow = true })
	w.Connector = offsetmap.Known(Connector{State: "RUNNING"})
	wantAction(t, Next(Rollback, p, w), Stop)
	w.Connector = offsetmap.Known(Connector{State: "STOPPED", Tasks: 1})
	wantAction(t, Next(Rollback, p, w), AwaitTasks)
	w.Connector = offsetmap.Known(Connector{State: "STOPPED"})
	wantAction(t, Next(Rollback, p, w), Settle)
	w.Settled = true
	wantAction(t, Next(Rollback, p, w), Reverse)
	w.Connector = offsetmap.Absent[Connector]()
	wantRefusal(t, Next(Rollback, p, w), Moved, "connector/state")
}

// A rollback stops nothing if the clusters differ from the plan's or another plan was
// started, because the connector's owner is unknown. This also holds after the start.
func TestRollbackDoesNotStopAConnectorThatIsNotThePlans(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Observed)
		check  string
	}{
		"another source":  {func(w *Observed) { w.SourceID = offsetmap.Known("x") }, "source/cluster"},
		"another target":  {func(w *Observed) { w.TargetID = offsetmap.Known("x") }, "target/cluster"},
		"another plan":    {func(w *Observed) { history(w, func(h *History) { h.OtherStarted = "sha256:other" }) }, "journal/other-plan"},
		"another cluster": {func(w *Observed) { w.ProducerID = offsetmap.Known("source-id") }, "worker/producer-cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			p := plan(t, offsetmap.SourceOffset{})
			w := applied(t, p)
			history(&w, func(h *History) { h.StartEnds, h.Resumed = ends(t, p), true })
			w.Connector = offsetmap.Known(Connector{State: "RUNNING", Tasks: 2})
			c.change(&w)
			wantRefusal(t, Next(Rollback, p, w), Moved, c.check)
		})
	}
}

// A connector that has copied but not committed still has the plan's offsets. The journal,
// the state, the end offsets and the active topics show that it ran.
func TestRollbackSeesThatTheConnectorRan(t *testing.T) {
	for name, change := range map[string]func(t *testing.T, w *Observed){
		"it runs":         func(_ *testing.T, w *Observed) { w.Connector = offsetmap.Known(Connector{State: "RUNNING"}) },
		"resume begun":    func(_ *testing.T, w *Observed) { history(w, func(h *History) { h.Resumed = true }) },
		"stopped before":  func(_ *testing.T, w *Observed) { history(w, func(h *History) { h.Stopped = true }) },
		"active topics":   func(_ *testing.T, w *Observed) { w.Active = offsetmap.Known([]string{"orders"}) },
		"the target grew": func(t *testing.T, w *Observed) { edit(w, 0, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 71) }) },
		"the target grew, topics not tracked": func(t *testing.T, w *Observed) {
			w.Active = offsetmap.Absent[[]string]()
			edit(w, 0, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 71) })
		},
		"the target grew, journal gone": func(t *testing.T, w *Observed) {
			w.History = offsetmap.Known(History{})
			edit(w, 0, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 71) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := plan(t, source(t, 10)) // it had run before: an offset is stored
			w := applied(t, p)
			change(t, &w)
			wantAction(t, Next(Rollback, p, w), Stop)
		})
	}
}

// A broker restart leaves a stopped connector UNASSIGNED for a moment. A stop would make this a
// rollback after the start, which refuses the offsets that it has already restored.
func TestRollbackBeforeTheStartWaitsForAnUnassignedConnector(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	for _, w := range []Observed{applied(t, p), plannedState(t, p)} {
		w.Connector = offsetmap.Known(Connector{State: "UNASSIGNED"})
		wantAction(t, Next(Rollback, p, w), AwaitTasks)
		w.Connector = offsetmap.Known(Connector{State: "UNASSIGNED", Tasks: 1})
		wantAction(t, Next(Rollback, p, w), Stop)
		w.Connector = offsetmap.Known(Connector{State: "UNASSIGNED"})
		history(&w, func(h *History) { h.Resumed = true })
		wantAction(t, Next(Rollback, p, w), Stop)
	}
}

// An offset above the plan's shows that a client wrote it, not that anything was copied.
func TestRollbackDoesNotTakeAHandWrittenOffsetForARun(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	w := applied(t, p)
	store(&w, 0, source(t, 700))
	wantRefusal(t, Next(Rollback, p, w), Moved, "offsets/changed")
}

// Topics that were already active when the plan was made do not show a new run.
func TestRollbackOfAConnectorThatRanBeforeThePlan(t *testing.T) {
	body := plan(t, source(t, 10)).Body
	body.Connector.ActiveTopics = []string{"orders"}
	p, err := offsetmap.Seal(body)
	if err != nil {
		t.Fatal(err)
	}
	w := plannedState(t, p)
	w.Active = offsetmap.Known([]string{"orders"})
	history(&w, func(h *History) { h.Created = false })
	wantAction(t, Next(Rollback, p, w), Done)
	w.Active = offsetmap.Known([]string{"orders", "payments"})
	wantAction(t, Next(Rollback, p, w), Stop)
}

// A worker may answer with offsets older than the apply. They look like the
// backup, and the connector would be deleted with the plan's offsets left behind.
func TestRollbackRestoresAWriteThatIsNotVisibleYet(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	w := plannedState(t, p)
	history(&w, func(h *History) { h.Written = true })
	d := Next(Rollback, p, w)
	wantAction(t, d, Write)
	if len(d.Writes) != 2 { // orders-1 is cleared by the plan too
		t.Errorf("%v is restored, want the two that the plan set", d.Writes)
	}
	history(&w, func(h *History) { h.Written = false })
	wantAction(t, Next(Rollback, p, w), Delete)
}

func TestUnknownGoal(t *testing.T) {
	p := plan(t, offsetmap.SourceOffset{})
	wantRefusal(t, Next("launch", p, plannedState(t, p)), Blocked, "engine/goal")
}

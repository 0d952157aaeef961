package engine

import (
	"maps"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var wider = "sha256:" + "c1"

// copying returns the state of a plan that was started and has copied orders-0 up to 450,
// while another config is wanted.
func copying(t testing.TB, p *offsetmap.Plan) Observed {
	w := applied(t, p)
	w.Connector = offsetmap.Known(Connector{State: "RUNNING", Tasks: 1})
	w.WantedConfig = wider
	store(&w, 0, source(t, 450))
	history(&w, func(h *History) { h.Written, h.Resumed, h.StartEnds = true, true, ends(t, p) })
	return w
}

// stoppedForWave is like copying, after the connector has stopped and the offsets have settled.
func stoppedForWave(t testing.TB, p *offsetmap.Plan) Observed {
	w := copying(t, p)
	w.Connector, w.Settled = offsetmap.Known(Connector{State: "STOPPED"}), true
	s, _ := w.Stored.Get()
	now, _ := w.Measured.Get()
	endsAtStop := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for at, m := range now {
		endsAtStop[at] = m.TargetEnd
	}
	history(&w, func(h *History) {
		h.StoppedNow, h.OffsetsAtStop, h.EndsAtStop = true, DigestByTopic(s.Offsets), endsAtStop
	})
	return w
}

// A connector that is not stopped would copy newly selected topics from their first record.
func TestAConfigIsPutOnlyToAStoppedConnector(t *testing.T) {
	p := plan(t, none)
	for _, state := range []string{"RUNNING", "PAUSED", "UNASSIGNED", "FAILED", "RESTARTING", "STOPPED"} {
		w := copying(t, p)
		w.Connector = offsetmap.Known(Connector{State: state})
		w.Settled = true
		wantAction(t, Next(Widen, p, w), Stop) // even if STOPPED, because a resume may be pending
		w.Config = offsetmap.Known(wider)
		if state != "STOPPED" {
			wantRefusal(t, Next(Widen, p, w), Moved, "connector/topics-widened")
		}
	}
	w := stoppedForWave(t, p)
	wantAction(t, Next(Widen, p, w), PutConfig)
	w.Settled = false
	wantAction(t, Next(Widen, p, w), Settle)
	w.Connector = offsetmap.Known(Connector{State: "STOPPED", Tasks: 2})
	wantAction(t, Next(Widen, p, w), AwaitTasks)
	w.Config = offsetmap.Known(wider)
	wantAction(t, Next(Widen, p, w), AwaitTasks)
	w.Connector = offsetmap.Known(Connector{State: "STOPPED"})
	wantAction(t, Next(Widen, p, w), Done)

	w = copying(t, p)
	w.WantedConfig = configDigest // the plan's own: nothing to do
	wantAction(t, Next(Widen, p, w), Done)
}

func TestAWaveIsAddedOnlyToAStartedOne(t *testing.T) {
	p := plan(t, none)
	for name, c := range map[string]struct {
		change func(*History)
		reason Reason
		check  string
	}{
		"not started":              {func(h *History) { h.StartEnds, h.Resumed = nil, false }, Blocked, "widen/not-started"},
		"recorded and not resumed": {func(h *History) { h.Resumed = false }, Blocked, "widen/not-started"},
		"rolled back":              {func(h *History) { h.RolledBack = true }, Moved, "journal/rolled-back"},
		"restored over":            {func(h *History) { h.Restored = true }, Moved, "journal/restored"},
		"another was started":      {func(h *History) { h.OtherStarted = "sha256:other" }, Moved, "journal/other-plan"},
		"another is written":       {func(h *History) { h.OtherWriting = "sha256:other" }, Moved, "journal/other-plan"},
	} {
		t.Run(name, func(t *testing.T) {
			w := copying(t, p)
			history(&w, c.change)
			wantRefusal(t, Next(Widen, p, w), c.reason, c.check)
		})
	}
	w := copying(t, p)
	w.SourceID = offsetmap.Known("other")
	wantRefusal(t, Next(Widen, p, w), Moved, "source/cluster")
	w = copying(t, p)
	store(&w, 0, source(t, 398))
	wantRefusal(t, Next(Widen, p, w), Moved, "offsets/earlier-rewound")
}

func TestAWaveResumesWhereItStopped(t *testing.T) {
	p := plan(t, none)
	w := stoppedForWave(t, p)
	wantAction(t, Next(Continue, p, w), Resume)
	w.Settled = false
	wantAction(t, Next(Continue, p, w), Settle)
	w.Connector = offsetmap.Known(Connector{State: "STOPPED", Tasks: 2})
	wantAction(t, Next(Continue, p, w), AwaitTasks)
	runs := copying(t, p)
	wantRefusal(t, Next(Continue, p, runs), Moved, "connector/state") // resumed without a journal entry
	history(&runs, func(h *History) { h.ResumedSinceStop = true })
	wantAction(t, Next(Continue, p, runs), Done)
	history(&w, func(h *History) { h.ResumedSinceStop = true })
	wantAction(t, Next(Continue, p, w), AwaitResume)
	w.StayedStopped, w.Settled = true, true
	w.Connector = offsetmap.Known(Connector{State: "STOPPED"})
	wantAction(t, Next(Continue, p, w), Resume)
}

// A wave must not resume from raised offsets, after expired records, or after another machine
// returned its topics to Flink.
func TestAWaveDoesNotResumeFromOtherOffsets(t *testing.T) {
	p := plan(t, none)
	for name, c := range map[string]struct {
		change func(*Observed)
		reason Reason
		check  string
	}{
		"never started":   {func(w *Observed) { history(w, func(h *History) { h.Resumed = false }) }, Blocked, "continue/not-started"},
		"another config":  {func(w *Observed) { w.Config = offsetmap.Known(wider) }, Moved, "connector/config"},
		"paused":          {func(w *Observed) { w.Connector = offsetmap.Known(Connector{State: "PAUSED"}) }, Moved, "connector/state"},
		"raised by hand":  {func(w *Observed) { store(w, 0, source(t, 451)) }, Moved, "continue/offsets-changed"},
		"of another wave": {func(w *Observed) { storeTopic(w, tp("pay", 0), source(t, 7)) }, Moved, "offsets/unplanned"},
		"expired":         {func(w *Observed) { edit(w, 0, func(m *offsetmap.Measured) { m.Range.Start = next(t, 452) }) }, Moved, "continue/offset-expired"},
		"expired unread": {func(w *Observed) {
			edit(w, 1, func(m *offsetmap.Measured) { m.Range.Start, m.Range.End = next(t, 100), next(t, 120) })
		}, Moved, "continue/offset-expired"},
		"cut":               {func(w *Observed) { edit(w, 0, func(m *offsetmap.Measured) { m.Range.End = next(t, 450) }) }, Moved, "continue/other-log"},
		"created again":     {func(w *Observed) { edit(w, 0, func(m *offsetmap.Measured) { m.TopicID = offsetmap.TopicID{9} }) }, Moved, "continue/other-log"},
		"Flink has written": {func(w *Observed) { edit(w, 0, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 71) }) }, Moved, "continue/target-moved"},
		"records are gone":  {func(w *Observed) { edit(w, 1, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 1) }) }, Moved, "continue/target-moved"},
		"the target's end is not known": {func(w *Observed) {
			edit(w, 0, func(m *offsetmap.Measured) { m.TargetEnd = offsetmap.NextOffset{} })
		}, Unknown, "target/ends-moved"},
		"Flink runs":         {func(w *Observed) { w.Flink = []offsetmap.Finding{sameNameJobFinding(false)} }, Moved, "flink/namesake-running"},
		"Flink is not heard": {func(w *Observed) { w.Flink = []offsetmap.Finding{sameNameJobFinding(true)} }, Unknown, "flink/namesake-running"},
		"not measured":       {func(w *Observed) { edit(w, 0, func(m *offsetmap.Measured) { m.Range.Start = offsetmap.NextOffset{} }) }, Unknown, "source/range-unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			w := stoppedForWave(t, p)
			c.change(&w)
			wantRefusal(t, Next(Continue, p, w), c.reason, c.check)
		})
	}
	w := stoppedForWave(t, p)
	edit(&w, 0, func(m *offsetmap.Measured) { m.Range.Start = next(t, 452) })
	for scope, passes := range map[string]bool{"orders-0:1": true, "orders-0:2": true, "orders-0:0": false, "*": false} {
		w.Acceptances = []offsetmap.Acceptance{{Check: "continue/offset-expired", Scope: scope, By: "test", Reason: "so"}}
		if d := Next(Continue, p, w); (d.Action == Resume) != passes {
			t.Errorf("accepted for %s: %+v", scope, d)
		}
	}
	w = stoppedForWave(t, p)
	w.Flink = []offsetmap.Finding{sameNameJobFinding(false)}
	edit(&w, 0, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 71) })
	w.Acceptances = []offsetmap.Acceptance{{Check: "continue/target-moved", Scope: "orders-0", By: "test", Reason: "so"}}
	wantRefusal(t, Next(Continue, p, w), Moved, "flink/namesake-running")
	w.Acceptances = append(w.Acceptances, offsetmap.Acceptance{Check: "flink/namesake-running", Scope: "copy", By: "test", Reason: "it copies other topics"})
	wantAction(t, Next(Continue, p, w), Resume)
	w.Acceptances = nil
	w.Flink = nil
	others := plan(t, none, offsetmap.Acceptance{Check: checkid.TargetEndsMoved, Scope: "orders", By: "test", Reason: "audit writes too"})
	wantAction(t, Next(Continue, others, w), Resume)
	history(&w, func(h *History) { h.EndsAtStop = nil })
	wantAction(t, Next(Continue, p, w), Resume)

	w = stoppedForWave(t, p)
	storeTopic(&w, tp("pay", 0), source(t, 7))
	w.AbortedTopics = []string{"pay"}
	wantAction(t, Next(Continue, p, w), Resume)
	storeTopic(&w, tp("refunds", 0), source(t, 7))
	wantRefusal(t, Next(Continue, p, w), Moved, "offsets/unplanned")
}

// sameNameJobFinding returns a finding that a job with the old job's name is running, or that this
// could not be checked.
func sameNameJobFinding(nothing bool) offsetmap.Finding {
	return offsetmap.Finding{Check: "flink/namesake-running", Severity: offsetmap.Block, Scope: "copy", Detail: "Flink says so", Acceptable: offsetmap.Exact, Unmade: nothing}
}

func storeTopic(w *Observed, at offsetmap.TopicPartition, m offsetmap.SourceOffset) {
	s, _ := w.Stored.Get()
	s.Offsets = maps.Clone(s.Offsets)
	s.Offsets[at] = m
	w.Stored = offsetmap.Known(s)
}

func TestStoredOffsetsAreDigestedByTopic(t *testing.T) {
	stored := map[offsetmap.TopicPartition]offsetmap.SourceOffset{tp("orders", 0): source(t, 1), tp("orders", 1): source(t, 2), tp("pay", 0): source(t, 3)}
	before := DigestByTopic(stored)
	if len(before) != 2 || before["orders"] == before["pay"] {
		t.Fatalf("%v", before)
	}
	stored[tp("orders", 1)] = source(t, 3)
	after := DigestByTopic(stored)
	if after["orders"] == before["orders"] || after["pay"] != before["pay"] {
		t.Errorf("%v, then %v", before, after)
	}
	delete(stored, tp("orders", 1))
	if sum := DigestByTopic(stored)["orders"]; sum == before["orders"] || sum == after["orders"] {
		t.Error("what is absent counts as what was there")
	}
}

package engine

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const firstWave = "sha256:first"

// behind is a plan of orders whose earlier wave has copied a topic up to 40.
func behind(t *testing.T, topic string, acceptances ...offsetmap.Acceptance) *offsetmap.Plan {
	p := plan(t, none, acceptances...)
	p.Body.Earlier = []offsetmap.EarlierPlan{{Digest: firstWave, Partitions: []offsetmap.EarlierPartition{
		{TopicPartition: tp(topic, 0), Offset: source(t, 40), TopicID: offsetmap.TopicID{7}},
	}}}
	return p
}

// wentOn returns the state of a plan that was rolled back, and whose earlier wave runs again.
func wentOn(t *testing.T, p *offsetmap.Plan) Observed {
	w := rolledBack(t, p)
	w.Connector = offsetmap.Known(Connector{State: "RUNNING", Tasks: 1})
	history(&w, func(h *History) { h.OtherStarted, h.RollbackDone = firstWave, false })
	noteEnds(&w)
	return w
}

// noteEnds records the current target end offsets in the journal.
func noteEnds(w *Observed) {
	now, _ := w.Measured.Get()
	history(w, func(h *History) {
		h.Progress = map[offsetmap.TopicPartition]offsetmap.CameTo{}
		for tp, m := range now {
			h.Progress[tp] = offsetmap.CameTo{TopicPartition: tp, TargetEnd: m.TargetEnd}
		}
	})
}

func haltAgain(w *Observed) {
	w.Connector = offsetmap.Known(Connector{State: "STOPPED"})
	history(w, func(h *History) { h.StoppedNow = true })
}

func TestAResumedPlanIsRecognizedAsAnEarlierWaveOfOtherTopics(t *testing.T) {
	for name, c := range map[string]struct {
		topic string
		h     History
		want  bool
	}{
		"rolled back":     {"audit", History{OtherStarted: firstWave, Resumed: true, RolledBack: true}, true},
		"never started":   {"audit", History{OtherStarted: firstWave}, true},
		"not rolled back": {"audit", History{OtherStarted: firstWave, Resumed: true}, false},
		"a stranger":      {"audit", History{OtherStarted: "sha256:other"}, false},
		"nobody":          {"audit", History{}, false},
		"the same topic":  {"orders", History{OtherStarted: firstWave}, false},
	} {
		if EarlierResumed(behind(t, c.topic), c.h) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

func TestAnEarlierWaveIsHaltedForAHandBack(t *testing.T) {
	p := behind(t, "audit")
	w := wentOn(t, p)
	edit(&w, 0, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 99) })
	refuse(t, Next(Rollback, p, w), Moved, OtherWriters)
	noteEnds(&w)
	if s := StageOf(p, w); s.Stage != StageRolledBack || s.Next != Rollback {
		t.Errorf("%+v", s)
	}
	refuse(t, Next(ManualFailback, p, w), Moved, "connector/state", "rollback/not-done")
	refuse(t, Next(OldSavepoint, p, w), Moved, "connector/state", "rollback/not-done")
	act(t, Next(Rollback, p, w), Stop)
	haltAgain(&w)
	act(t, Next(Rollback, p, w), Reverse)
	refuse(t, Next(ManualFailback, p, w), Blocked, "rollback/not-done")
	history(&w, func(h *History) { h.RollbackDone = true })
	act(t, Next(ManualFailback, p, w), Reverse)
	act(t, Next(OldSavepoint, p, w), Done)
	if s := StageOf(p, w); s.Stage != StageRolledBack || s.Next != "" {
		t.Errorf("%+v", s)
	}
	w.Earlier = map[string]History{firstWave: {ResumedSinceStop: true}}
	refuse(t, Next(OldSavepoint, p, w), Blocked, "rollback/not-done")
	history(&w, func(h *History) { h.Resumed = false }) // it was resumed by hand
	act(t, Next(Rollback, p, w), Reverse)
	history(&w, func(h *History) { h.RolledBack, h.RollbackDone = false, false })
	if s := StageOf(p, w); s.Stage != StageSpent {
		t.Errorf("%+v", s)
	}
}

func TestAnEarlierWaveIsNotHaltedInVain(t *testing.T) {
	p := behind(t, "audit")
	for _, handed := range []func(*History){func(h *History) { h.ReturnedToFlink = true }, func(h *History) { h.OtherReturned = "sha256:other" }} {
		w := wentOn(t, p)
		history(&w, handed)
		refuse(t, Next(Rollback, p, w), Moved, "journal/other-plan")
		haltAgain(&w)
		act(t, Next(Rollback, p, w), Reverse)
	}
	w := wentOn(t, p)
	history(&w, func(h *History) { h.Resumed, h.Stopped = false, false })
	act(t, Next(Rollback, p, w), Stop)
	haltAgain(&w)
	written := w
	written.Stored = applied(t, p).Stored
	history(&written, func(h *History) { h.Written = true })
	act(t, Next(Rollback, p, written), Write)
	history(&written, func(h *History) { h.Written = false }) // the stored offsets are another plan's
	act(t, Next(Rollback, p, written), Done)
	history(&w, func(h *History) { h.Written = true })
	for partition := range int32(3) {
		store(&w, partition, source(t, 777))
	}
	act(t, Next(Rollback, p, w), Done)
	edit(&w, 0, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 99) })
	refuse(t, Next(Rollback, p, w), Moved, OtherWriters)
	act(t, Next(Rollback, behind(t, "audit", offsetmap.Acceptance{Check: OtherWriters, Scope: "orders", By: "test", Reason: "so"}), w), Done)

	w = wentOn(t, p)
	w.Measured = offsetmap.NotKnown[map[offsetmap.TopicPartition]offsetmap.Measured](errLost)
	refuse(t, Next(Rollback, p, w), Unknown, "source/range-unknown")
}

func TestAnOffsetOfAnotherLogIsNotReportedAsRewound(t *testing.T) {
	p := plan(t, none)
	w := copying(t, p)
	store(&w, 0, source(t, 7))
	for partition := range int32(3) {
		edit(&w, partition, func(m *offsetmap.Measured) { m.TopicID = offsetmap.TopicID{9} })
	}
	act(t, Next(Widen, p, w), Stop)

	p = behind(t, "audit")
	w = applied(t, p)
	w.Earlier = map[string]History{firstWave: {Planned: true, Resumed: true, StartEnds: ends(t, p)}}
	w.MeasuredEarlier = offsetmap.Known(map[offsetmap.TopicPartition]offsetmap.Measured{tp("audit", 0): measured(t, 0)})
	storeTopic(&w, tp("audit", 0), source(t, 7))
	refuse(t, Next(Apply, p, w), Moved, "earlier/other-log")
	// A plan that accepts the new log was made over its offsets.
	p = behind(t, "audit", offsetmap.Acceptance{Check: "earlier/other-log", Scope: "audit-0", By: "test", Reason: "so"})
	refuse(t, Next(Apply, p, w), Moved, "offsets/earlier-rewound")
}

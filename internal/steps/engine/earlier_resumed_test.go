package engine

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const firstWave = "sha256:first"

// planWithEarlierWave is a plan of orders whose earlier wave has copied a topic up to 40.
func planWithEarlierWave(t *testing.T, topic string, acceptances ...offsetmap.Acceptance) *offsetmap.Plan {
	p := plan(t, none, acceptances...)
	p.Body.Earlier = []offsetmap.EarlierPlan{{Digest: firstWave, Partitions: []offsetmap.EarlierPartition{
		{TopicPartition: tp(topic, 0), Offset: source(t, 40), TopicID: offsetmap.TopicID{7}},
	}}}
	return p
}

// earlierResumedState returns the state of a plan that was rolled back, and whose earlier wave runs again.
func earlierResumedState(t *testing.T, p *offsetmap.Plan) Observed {
	w := rolledBack(t, p)
	w.Connector = offsetmap.Known(Connector{State: "RUNNING", Tasks: 1})
	history(&w, func(h *History) { h.OtherStarted, h.RollbackDone = firstWave, false })
	recordEnds(&w)
	return w
}

// recordEnds records the current target end offsets in the journal.
func recordEnds(w *Observed) {
	now, _ := w.Measured.Get()
	history(w, func(h *History) {
		h.Progress = map[offsetmap.TopicPartition]offsetmap.CameTo{}
		for tp, m := range now {
			h.Progress[tp] = offsetmap.CameTo{TopicPartition: tp, TargetEnd: m.TargetEnd}
		}
	})
}

func stopAgain(w *Observed) {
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
		if EarlierResumed(planWithEarlierWave(t, c.topic), c.h) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

func TestAnEarlierWaveIsStoppedForAFailback(t *testing.T) {
	p := planWithEarlierWave(t, "audit")
	w := earlierResumedState(t, p)
	edit(&w, 0, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 99) })
	wantRefusal(t, Next(Rollback, p, w), Moved, checkid.TargetEndsMoved)
	recordEnds(&w)
	wantRefusal(t, Next(ManualFailback, p, w), Moved, "connector/state", "rollback/not-done")
	wantRefusal(t, Next(OldSavepoint, p, w), Moved, "connector/state", "rollback/not-done")
	wantAction(t, Next(Rollback, p, w), Stop)
	stopAgain(&w)
	wantAction(t, Next(Rollback, p, w), Reverse)
	wantRefusal(t, Next(ManualFailback, p, w), Blocked, "rollback/not-done")
	history(&w, func(h *History) { h.RollbackDone = true })
	wantAction(t, Next(ManualFailback, p, w), Reverse)
	wantAction(t, Next(OldSavepoint, p, w), Done)
	w.Earlier = map[string]History{firstWave: {ResumedSinceStop: true}}
	wantRefusal(t, Next(OldSavepoint, p, w), Blocked, "rollback/not-done")
	history(&w, func(h *History) { h.Resumed = false }) // it was resumed by hand
	wantAction(t, Next(Rollback, p, w), Reverse)
}

func TestAnEarlierWaveIsNotStoppedNeedlessly(t *testing.T) {
	p := planWithEarlierWave(t, "audit")
	for _, returned := range []func(*History){func(h *History) { h.ReturnedToFlink = true }, func(h *History) { h.OtherReturned = "sha256:other" }} {
		w := earlierResumedState(t, p)
		history(&w, returned)
		wantRefusal(t, Next(Rollback, p, w), Moved, "journal/other-plan")
		stopAgain(&w)
		wantAction(t, Next(Rollback, p, w), Reverse)
	}
	w := earlierResumedState(t, p)
	history(&w, func(h *History) { h.Resumed, h.Stopped = false, false })
	wantAction(t, Next(Rollback, p, w), Stop)
	stopAgain(&w)
	written := w
	written.Stored = applied(t, p).Stored
	history(&written, func(h *History) { h.Written = true })
	wantAction(t, Next(Rollback, p, written), Write)
	history(&written, func(h *History) { h.Written = false }) // the stored offsets are another plan's
	wantAction(t, Next(Rollback, p, written), Done)
	history(&w, func(h *History) { h.Written = true })
	for partition := range int32(3) {
		store(&w, partition, source(t, 777))
	}
	wantAction(t, Next(Rollback, p, w), Done)
	edit(&w, 0, func(m *offsetmap.Measured) { m.TargetEnd = next(t, 99) })
	wantRefusal(t, Next(Rollback, p, w), Moved, checkid.TargetEndsMoved)
	wantAction(t, Next(Rollback, planWithEarlierWave(t, "audit", offsetmap.Acceptance{Check: checkid.TargetEndsMoved, Scope: "orders", By: "test", Reason: "so"}), w), Done)

	w = earlierResumedState(t, p)
	w.Measured = offsetmap.NotKnown[map[offsetmap.TopicPartition]offsetmap.Measured](errLost)
	wantRefusal(t, Next(Rollback, p, w), Unknown, "source/range-unknown")
}

func TestAnOffsetOfAnotherLogIsNotReportedAsRewound(t *testing.T) {
	p := plan(t, none)
	w := copying(t, p)
	store(&w, 0, source(t, 7))
	for partition := range int32(3) {
		edit(&w, partition, func(m *offsetmap.Measured) { m.TopicID = offsetmap.TopicID{9} })
	}
	wantAction(t, Next(Widen, p, w), Stop)

	p = planWithEarlierWave(t, "audit")
	w = applied(t, p)
	w.Earlier = map[string]History{firstWave: {Planned: true, Resumed: true, StartEnds: ends(t, p)}}
	w.MeasuredEarlier = offsetmap.Known(map[offsetmap.TopicPartition]offsetmap.Measured{tp("audit", 0): measured(t, 0)})
	storeTopic(&w, tp("audit", 0), source(t, 7))
	wantRefusal(t, Next(Apply, p, w), Moved, "earlier/other-log")
	// A plan that accepts the new log was made over its offsets.
	p = planWithEarlierWave(t, "audit", offsetmap.Acceptance{Check: "earlier/other-log", Scope: "audit-0", By: "test", Reason: "so"})
	wantRefusal(t, Next(Apply, p, w), Moved, "offsets/earlier-rewound")
}

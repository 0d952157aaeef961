package engine

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

type (
	targetEnds   = map[offsetmap.TopicPartition]offsetmap.NextOffset
	measurements = map[offsetmap.TopicPartition]offsetmap.Measured
)

func earlierOrdersPlan() []offsetmap.EarlierPlan {
	return []offsetmap.EarlierPlan{{Digest: "first", Partitions: []offsetmap.EarlierPartition{{TopicPartition: tp("orders", 0)}}}}
}

func TestEachOperationOfAnEarlierPlanCountsByItself(t *testing.T) {
	for _, c := range []struct {
		h    History
		want string
	}{
		{History{}, "earlier/journal-missing"},
		{History{Planned: true}, "earlier/not-started"},
		{History{Resumed: true}, "earlier/not-started"},
		{History{StartEnds: targetEnds{}}, "earlier/not-started"},
		{History{RolledBack: true}, "earlier/gone-back"},
		{History{ReturnedToFlink: true}, "earlier/gone-back"},
	} {
		if got := CheckEarlierHistories(earlierOrdersPlan(), map[string]History{"first": c.h}); len(got) != 1 || got[0].Check != c.want {
			t.Errorf("%+v: %v, want %s", c.h, got, c.want)
		}
	}
}

func TestEarlierOffsetsAreComparedWithThoseAtTheStop(t *testing.T) {
	held := func(m int64) map[offsetmap.TopicPartition]offsetmap.SourceOffset {
		return map[offsetmap.TopicPartition]offsetmap.SourceOffset{tp("orders", 0): source(t, m)}
	}
	histories := map[string]History{"first": {OffsetsAtStop: DigestByTopic(held(7))}}
	for m, want := range map[int64]int{7: 0, 8: 1} {
		if got := CheckEarlierOffsets(earlierOrdersPlan(), map[string]offsetmap.TopicID{"orders": topicID}, histories, held(m)); len(got) != want {
			t.Errorf("M = %d: %v", m, got)
		}
	}
}

func TestEarlierEndOffsetsAreComparedWithTheRecordedOnes(t *testing.T) {
	endsAtStop := targetEnds{tp("orders", 0): next(t, 70), tp("orders", 1): next(t, 69), tp("orders", 2): {}, tp("orders", 3): next(t, 1)}
	now := measurements{}
	for p := range int32(3) {
		now[tp("orders", p)] = measured(t, p)
	}
	if got := CheckEarlierTargetEnds(earlierOrdersPlan(), map[string]History{"first": {EndsAtStop: endsAtStop}}, now); len(got) != 1 || got[0].Scope != "orders-1" {
		t.Error(got)
	}
	p := plan(t, none)
	w := stoppedForWave(t, p)
	history(&w, func(h *History) { h.EndsAtStop = targetEnds{tp("orders", 0): {}} })
	wantAction(t, Next(Continue, p, w), Resume)
}

func TestAResumeIsAwaitedOnlyOfAStoppedConnector(t *testing.T) {
	p := plan(t, none)
	w := stoppedForWave(t, p)
	history(&w, func(h *History) { h.ResumedSinceStop = true })
	w.Connector = offsetmap.Known(Connector{State: "PAUSED"})
	wantRefusal(t, Next(Continue, p, w), Moved, "connector/state")
}

func TestNothingIsConcludedFromOffsetsThatWereNotRead(t *testing.T) {
	p := plan(t, none)
	w := stoppedForWave(t, p)
	edit(&w, 0, func(m *offsetmap.Measured) { m.Range.Start = next(t, 100) })
	w.Stored = offsetmap.NotKnown[Stored](errLost)
	wantRefusal(t, Next(Continue, p, w), Unknown, "offsets/unknown")
}

func TestTheWantedConfigOnAnotherClusterIsNotDone(t *testing.T) {
	p := plan(t, none)
	w := stoppedForWave(t, p)
	w.Config, w.SourceID = offsetmap.Known(wider), offsetmap.Known("other")
	wantRefusal(t, Next(Widen, p, w), Moved, "source/cluster")
}

func TestARestoreWithNothingToWriteNeedsNoSource(t *testing.T) {
	w := stateWithOffsets(t, source(t, 399), source(t, 9))
	w.Measured = offsetmap.NotKnown[measurements](errLost)
	wantAction(t, Next(Restore, backup(t), w), Done)
}

func TestAConflictNamesTheExpectedStartingPoint(t *testing.T) {
	for goal, want := range map[Goal]string{Start: "started at C", Continue: "resumed where it stopped"} {
		if f := StartConflict(goal, "", "so"); !strings.Contains(f.Detail, want) {
			t.Errorf("%s: %s", goal, f)
		}
	}
}

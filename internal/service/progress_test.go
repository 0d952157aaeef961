package service

import (
	"slices"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// startedTopic returns a topic whose partition 0 is copied from source offset 100 and target offset 40.
func startedTopic() *Topic {
	return &Topic{Start: map[int32]statetopic.Position{0: {Source: 100, Target: 40}}, beginsAtZero: true}
}

func TestTopic_PartitionIsOpenOnlyIfItsStartIsKnown(t *testing.T) {
	forgotten := startedTopic()
	forgotten.Adopted = true
	forgotten.IsForgotten = true
	adopted := &Topic{Adopted: true, Progress: statetopic.TopicProgress{Adopted: 2}}
	for name, c := range map[string]struct {
		topic     *Topic
		partition int32
		isOpen    bool
		needed    int64
	}{
		"a recorded start":                    {startedTopic(), 0, true, 100},
		"a partition added after the start":   {startedTopic(), 1, true, 0},
		"a topic that is older than the copy": {&Topic{}, 0, false, -1},
		"an adopted partition":                {adopted, 1, false, -1},
		"a partition added after an adoption": {adopted, 2, true, 0},
		"a start after the state was lost":    {forgotten, 0, false, 100},
	} {
		at := c.topic.Partition(c.partition)
		if needed := c.topic.Needed(c.partition); at.Ledger.IsOpen() != c.isOpen || needed != c.needed {
			t.Errorf("%s: got open %t and the needed offset %d, want %t and %d", name, at.Ledger.IsOpen(), needed, c.isOpen, c.needed)
		}
		if verdict := verdictOf(at); verdict != ledger.NotCompared {
			t.Errorf("%s: got the verdict %d, want a partition that is not compared", name, verdict)
		}
	}
}

func TestTopic_NeededStopsAtTheFirstGap(t *testing.T) {
	topic := startedTopic()
	compare(topic, 0, 150)
	if got := topic.Needed(0); got != 150 {
		t.Errorf("got %d, want the end of the comparison, 150", got)
	}
	compare(topic, 0, 200, ledger.Between(160, 162), ledger.Between(180, 181))
	if got := topic.Needed(0); got != 160 {
		t.Errorf("got %d, want the first missing offset, 160", got)
	}
}

// A process can be killed after it has recorded a repair, and before it has saved the ledger.
func TestTopic_PartitionAppliesTheRepairInTheRecord(t *testing.T) {
	gap := ledger.Between(160, 162)
	for name, c := range map[string]struct {
		to       int64
		accepted []ledger.Range
		missing  []ledger.Range
		needed   int64
		verdict  ledger.Verdict
	}{
		"a rewind to the gap":            {to: 160, accepted: []ledger.Range{}, needed: 160, verdict: ledger.NotCompared},
		"a waiver for the gap":           {to: 170, accepted: []ledger.Range{gap}, needed: 170, verdict: ledger.NotCompared},
		"a rewind that leaves out a gap": {to: 170, accepted: []ledger.Range{}, missing: []ledger.Range{gap}, needed: 160, verdict: ledger.Damaged},
	} {
		t.Run(name, func(t *testing.T) {
			before := startedTopic()
			compare(before, 0, 200, gap)

			topic := startedTopic()
			topic.Start[0] = statetopic.Position{Source: c.to, Target: 138}
			topic.Repaired = map[int32]statetopic.Repaired{0: {Count: 1, Began: new(before.Start[0]), Accepted: c.accepted}}
			topic.takeProgress(before.Progress)
			at := topic.Partition(0)
			if missing := at.Ledger.Ranges(ledger.Missing); !slices.Equal(missing, c.missing) || topic.Needed(0) != c.needed || verdictOf(at) != c.verdict {
				t.Errorf("got the missing ranges %v, the needed offset %d and the verdict %d, want %+v", missing, topic.Needed(0), verdictOf(at), c)
			}

			compare(topic, 0, 200)
			if got := topic.Needed(0); got != 200 {
				t.Errorf("after the next comparison, got the needed offset %d, want 200, because a repair is applied once", got)
			}
		})
	}
}

func TestTopic_ProgressOfAnotherStartIsVoid(t *testing.T) {
	before := startedTopic()
	compare(before, 0, 200)

	topic := startedTopic()
	topic.Start[0] = statetopic.Position{Source: 120, Target: 500}
	topic.takeProgress(before.Progress)
	if verdict := verdictOf(topic.Partition(0)); verdict != ledger.NotCompared || topic.Needed(0) != 120 {
		t.Errorf("got the verdict %d and the needed offset %d, want nothing compared from the new start, 120", verdict, topic.Needed(0))
	}
}

func TestTakeProgress_ForgetsTheWriterThatAComparisonFromAnotherStartHasSeen(t *testing.T) {
	planned := statetopic.Position{Source: 160, Target: 28}
	saved := statetopic.TopicProgress{OtherWriter: "a sign", Partitions: map[int32]statetopic.PartitionProgress{0: {Start: planned}}}
	for start, want := range map[statetopic.Position]string{planned: "a sign", {Source: 28, Target: 28}: ""} {
		topic := Topic{Start: map[int32]statetopic.Position{0: start}}
		topic.takeProgress(saved)
		if got := topic.Progress.OtherWriter; got != want {
			t.Errorf("with the start %v, the sign is %q, want %q", start, got, want)
		}
	}
}

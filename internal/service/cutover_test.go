package service

import (
	"slices"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var noon = time.Date(2026, time.March, 2, 12, 0, 0, 0, time.UTC)

// markAt150 returns the mark of a proof that has compared orders-0 from its start up to offset 150.
func markAt150(missing int64) map[offsetmap.TopicPartition]proof.Mark {
	copied := 50 - missing
	return map[offsetmap.TopicPartition]proof.Mark{orders: {
		Source: 150, Target: 40 + copied, Read: copied, Copied: copied, Missing: missing, First: proof.First{Source: Next(100), Target: Next(40)},
	}}
}

func failureBefore150() map[offsetmap.TopicPartition]Failure {
	return map[offsetmap.TopicPartition]Failure{orders: {Fault: statetopic.Fault{At: noon, Detail: "2 records are missing", Missing: 2}, End: 150}}
}

func TestImportProofs(t *testing.T) {
	covered := []ledger.Range{ledger.Between(100, 150)}
	for name, c := range map[string]struct {
		proofs             Proofs
		repairedAt         time.Time
		verdict            ledger.Verdict
		needed, duplicates int64
		missing            []ledger.Range
	}{
		"no proof":                   {verdict: ledger.NotCompared, needed: 100},
		"a proof with a mark":        {proofs: Proofs{ProvenAt: noon, Marks: markAt150(0)}, verdict: ledger.Proven, needed: 150},
		"a proof without a mark":     {proofs: Proofs{ProvenAt: noon, Duplicates: 7}, verdict: ledger.Proven, needed: 100, duplicates: 7},
		"an unfinished proof's mark": {proofs: Proofs{Marks: markAt150(0)}, verdict: ledger.NotCompared, needed: 150},
		"a mark with faults":         {proofs: Proofs{Marks: markAt150(2)}, verdict: ledger.NotCompared, needed: 100},
		"a failure":                  {proofs: Proofs{Failed: failureBefore150()}, verdict: ledger.Damaged, needed: 100, missing: covered},
		"a failure after a proof": {
			proofs:  Proofs{ProvenAt: noon.Add(-time.Hour), Marks: markAt150(0), Failed: failureBefore150()},
			verdict: ledger.Damaged, needed: 100, missing: covered,
		},
		"a failure after a repair":  {proofs: Proofs{Failed: failureBefore150()}, repairedAt: noon.Add(-time.Hour), verdict: ledger.Damaged, needed: 100, missing: covered},
		"a failure before a repair": {proofs: Proofs{Failed: failureBefore150()}, repairedAt: noon.Add(time.Hour), verdict: ledger.NotCompared, needed: 100},
		"a journaled repair":        {proofs: Proofs{Failed: failureBefore150(), RepairedUntil: noon}, verdict: ledger.NotCompared, needed: 100},
		"a proof before a repair":   {proofs: Proofs{ProvenAt: noon, Marks: markAt150(0)}, repairedAt: noon.Add(time.Hour), verdict: ledger.NotCompared, needed: 100},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				if !c.repairedAt.IsZero() {
					w.recordRepairOfPartition1(c.repairedAt)
				}
				w.cutover.Proofs = c.proofs
				_, topic := w.read()
				at := topic.Partition(0)
				if verdictOf(at) != c.verdict || topic.Needed(0) != c.needed || at.Duplicates() != c.duplicates {
					w.T.Errorf("got the verdict %d, the needed offset %d and %d duplicates, want %d, %d and %d",
						verdictOf(at), topic.Needed(0), at.Duplicates(), c.verdict, c.needed, c.duplicates)
				}
				if missing := at.Ledger.Ranges(ledger.Missing); !slices.Equal(missing, c.missing) {
					w.T.Errorf("got the missing ranges %v, want %v", missing, c.missing)
				}
				if f := at.Fault(); f != nil && f.Detail != c.proofs.Failed[orders].Detail {
					w.T.Errorf("got the fault %q, want that of the proof", f.Detail)
				}
				if other := topic.Partition(1); other.Ledger.IsDamaged() || other.Duplicates() != 0 {
					w.T.Errorf("got %+v for partition 1, want neither the fault nor the duplicates of partition 0", other)
				}
			})
		})
	}
}

func (w *world) recordRepairOfPartition1(at time.Time) {
	s, topic := w.read()
	topic.Repaired = map[int32]statetopic.Repaired{1: {Count: 1}}
	s.Record.Topics[topic.Name] = topic.Topic
	s.Record.RepairedAt = at
	w.Must(s.Save(w.T.Context()))
}

func TestImportProofs_DoesNotRestoreAFailureThatAComparisonHasDisproved(t *testing.T) {
	inWorld(t, func(w *world) {
		w.cutover.Proofs.Failed = failureBefore150()
		s, topic := w.read()
		compare(topic, 0, 150)
		s.SaveProgress(w.T.Context(), []*Topic{topic})
		if _, topic = w.read(); topic.Partition(0).Fault() != nil || topic.Needed(0) != 150 {
			w.T.Errorf("got %+v and the needed offset %d, want no fault up to 150", topic.Partition(0).Fault(), topic.Needed(0))
		}
	})
}

func TestImportProofs_IgnoresTheProofOfAnotherCutover(t *testing.T) {
	inWorld(t, func(w *world) {
		w.cutover.Origin = "another plan"
		w.cutover.Proofs = Proofs{ProvenAt: noon, Marks: markAt150(0)}
		if _, topic := w.read(); verdictOf(topic.Partition(0)) != ledger.NotCompared || topic.Needed(0) != 100 {
			w.T.Errorf("got the verdict %d and the needed offset %d, want nothing compared from 100 on", verdictOf(topic.Partition(0)), topic.Needed(0))
		}
	})
}

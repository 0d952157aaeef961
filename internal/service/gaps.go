package service

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Gap is the fault in the ledger of a source partition.
type Gap struct {
	offsetmap.TopicPartition
	statetopic.Fault
}

// Scope returns the scope of the waiver that accepts the gap if the copy of its topic ends.
func (g Gap) Scope() string { return ScopeOf(g.TopicPartition, g.First) }

// Advice says what a person can do about the gap of a topic whose copy has ended.
func (g Gap) Advice(t *Topic) string {
	repair := "The connector no longer selects the topic. To copy those records, add the topic again, and repair it"
	if t.SourceIsGone() {
		repair = "The source topic has been deleted, so no repair copies those records"
	}
	return fmt.Sprintf("%s. To accept their loss, add this waiver under accept: {check: %s, scope: %s, by: NAME, reason: WHY}",
		repair, checkid.ConnectorRecordsLost, g.Scope())
}

// Gaps returns the sorted gaps of a topic. They outlast the source topic, but not its target.
// Once the source topic is gone, they include the records that were still pending at the last comparison.
func (s *Snapshot) Gaps(t *Topic) (gaps []Gap) {
	if t.TargetWasReplaced() && !t.IsHidden {
		return nil
	}
	for _, partition := range collect.SortedKeys(t.Progress.Partitions) {
		at := t.Partition(partition)
		if t.SourceIsGone() && !s.Unverified && !at.Ledger.IsDamaged() {
			at.Ledger = at.Ledger.SourceDeleted()
			n := at.Ledger.Count(ledger.Missing, at.Ledger.Owed(), at.Ledger.Seen())
			at.Finding = statetopic.Fault{Missing: n, Detail: "the last comparison did not find the records of " + english.Count(n, "offset") + " on the target"}
		}
		if f := at.Fault(); f != nil {
			gaps = append(gaps, Gap{t.SourceOf(partition), *f})
		}
	}
	return gaps
}

// Accepts reports whether the files accept a gap of a topic that was deleted on the source, or removed from the connector.
func (s *Snapshot) Accepts(g Gap) bool { return s.IsWaived(checkid.ConnectorRecordsLost, g.Scope()) }

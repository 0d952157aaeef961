package history

import (
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// planEntries returns the index of each plan's plan entry, by digest.
func planEntries(entries []journal.Entry) map[string]int {
	out := map[string]int{}
	for i, e := range entries {
		if e.Act == journal.OpPlan {
			out[e.Plan] = i
		}
	}
	return out
}

// mayShareTopics reports whether two plan entries have a topic in common. It returns true
// if either entry does not list its topics.
func mayShareTopics(a, b journal.Entry) bool {
	return len(a.Topics) == 0 || len(b.Topics) == 0 || slices.ContainsFunc(a.Topics, func(topic string) bool {
		_, shared := slices.BinarySearch(b.Topics, topic)
		return shared
	})
}

// OverlappingFailbacks returns, by digest, the failbacks of other plans that share a topic
// with a failback to the given destination. Failbacks from before this plan was made do
// not count, because the plan's savepoint ended those jobs (journal/handed-back).
func OverlappingFailbacks(entries []journal.Entry, digest string, to Destination) map[string]Destination {
	made := planEntries(entries)
	planned := func(digest string) journal.Entry {
		if i, found := made[digest]; found {
			return entries[i]
		}
		return journal.Entry{}
	}
	own, out := planned(digest), map[string]Destination{}
	for _, i := range SentFailbacks(entries) {
		e := entries[i]
		if e.Plan == digest || i < made[digest] {
			continue
		}
		// A restored job reads every partition of its savepoint, regardless of the plan.
		whole := (to.restores() || destinationOf(e).restores()) && e.Savepoint == own.Savepoint
		if whole || mayShareTopics(own, planned(e.Plan)) {
			out[e.Plan] = destinationOf(e)
		}
	}
	return out
}

// Aborted are the topics of later waves that were rolled back, by the digest of their plan.
type Aborted map[string][]string

// Digests returns the sorted digests of the plans.
func (g Aborted) Digests() []string { return slices.Sorted(maps.Keys(g)) }

// Topics returns the topics of all the plans.
func (g Aborted) Topics() []string { return slices.Concat(slices.Collect(maps.Values(g))...) }

// AbortedAfter finds in the journal the plans that ReconfigureOptions.GivenUp would name for
// a wave with the given topics. The topics must be sorted.
func AbortedAfter(entries []journal.Entry, connector, digest string, topics []string) Aborted {
	out := Aborted{}
	for other, i := range planEntries(entries) {
		if e := entries[i]; slices.Contains(e.Earlier, digest) && RolledBack(entries, connector, other) && !mayShareTopics(e, journal.Entry{Topics: topics}) {
			out[other] = e.Topics
		}
	}
	return out
}

// RolledBack reports whether the plan was rolled back successfully and not resumed since.
func RolledBack(entries []journal.Entry, connector, digest string) (rolledBack bool) {
	for _, e := range entries {
		switch {
		case e.Connector != connector || e.Plan != digest || e.Phase == journal.PhaseFailed:
		case e.Act == journal.OpRollback:
			rolledBack = rolledBack || e.Phase == journal.PhaseDone // a failed rerun does not undo a finished rollback
		case e.Act == journal.OpResume:
			rolledBack = false
		}
	}
	return rolledBack
}

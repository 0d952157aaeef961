package history

import (
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// planEntry returns the entry that made a plan, or an empty one.
func (v *View) planEntry(digest string) journal.Entry {
	if i, found := v.planAt[digest]; found {
		return v.Entries[i]
	}
	return journal.Entry{}
}

// mayShareTopics reports whether two sorted lists have a topic in common. It returns true if either is
// empty, because older journals do not list the topics of a plan.
func mayShareTopics(a, b []string) bool {
	return len(a) == 0 || len(b) == 0 || slices.ContainsFunc(a, func(topic string) bool {
		_, shared := slices.BinarySearch(b, topic)
		return shared
	})
}

// overlappingFailbacks returns, by digest, the failbacks of other plans that share a topic
// with a failback to the given destination. Failbacks from before this plan was made do
// not count, because the plan's savepoint ended those jobs (journal/handed-back).
func (v *View) overlappingFailbacks(digest string, to Destination) map[string]Destination {
	own, out := v.planEntry(digest), map[string]Destination{}
	for _, i := range v.failbacks {
		e := &v.Entries[i]
		if e.Plan == digest || i < v.planAt[digest] {
			continue
		}
		// A restored job reads every partition of its savepoint, regardless of the plan.
		restores := to.Restores() || destinationOf(e).Restores()
		whole := restores && e.Savepoint == own.Savepoint
		if whole || mayShareTopics(own.Topics, v.planEntry(e.Plan).Topics) {
			out[e.Plan] = destinationOf(e)
		}
	}
	return out
}

// StartedFrom maps the partitions of the other plans that were made from the savepoint and started to
// the digest of their plan. Those plans may be of any connector.
func (v *View) StartedFrom(savepoint, except string) map[offsetmap.TopicPartition]string {
	out := map[offsetmap.TopicPartition]string{}
	for _, e := range v.Entries {
		if e.Act == journal.OpStart && e.Plan != except && v.planEntry(e.Plan).Savepoint == savepoint {
			for _, p := range e.Ends {
				out[p.TopicPartition] = e.Plan
			}
		}
	}
	return out
}

// Aborted are the topics of later waves that were rolled back, by the digest of their plan.
type Aborted map[string][]string

// Has reports whether the plan with the digest is one of them.
func (g Aborted) Has(digest string) bool {
	_, found := g[digest]
	return found
}

// Topics returns the topics of all the plans.
func (g Aborted) Topics() []string { return slices.Concat(slices.Collect(maps.Values(g))...) }

// AbortedAfter finds in the journal the plans that ReconfigureOptions.GivenUp would name for
// a wave with the given topics. The topics must be sorted.
func (v *View) AbortedAfter(digest string, topics []string) Aborted {
	out := Aborted{}
	for other := range v.planAt {
		e := v.planEntry(other)
		if slices.Contains(e.Earlier, digest) && v.Plan(other).Aborted && !mayShareTopics(e.Topics, topics) {
			out[other] = e.Topics
		}
	}
	return out
}

package proof

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// A Limit is one reason why the outcome of a partition says less than "the target is an exact copy
// of the source, and this run has read all of it". A plain healthy copy has no limit.
type Limit struct {
	Kind LimitKind `json:"kind"`
	// Count is the number of records or offsets that the limit concerns, if its kind has one.
	Count int64 `json:"count,omitempty"`
	// Detail completes the kind, for example with the names of the ignored parts.
	Detail string `json:"detail,omitempty"`
}

// A LimitKind identifies the kind of a [Limit].
type LimitKind string

// The kinds of limits. Packages compare and migration export and document them.
const (
	LimitHidden          LimitKind = "hidden-offsets"
	LimitOtherWriter     LimitKind = "other-writer"
	LimitUnmatched       LimitKind = "unmatched-records"
	LimitIgnored         LimitKind = "ignored-parts"
	LimitEqualJSON       LimitKind = "equal-json"
	LimitLatestValues    LimitKind = "latest-values"
	LimitAnyOrder        LimitKind = "any-order"
	LimitCompactedTarget LimitKind = "compacted-target"
	LimitEqualRecords    LimitKind = "equal-records"
	LimitResumed         LimitKind = "resumed"
	LimitRepaired        LimitKind = "repaired"
	LimitAdopted         LimitKind = "adopted"
	LimitDeletedStart    LimitKind = "deleted-start"
	LimitNotFound        LimitKind = "not-found"
	LimitUnchecked       LimitKind = "unchecked-topic"
	LimitUnknownSettings LimitKind = "unknown-settings"
)

// String returns a clause for a verdict line.
func (l Limit) String() string {
	switch l.Kind {
	case LimitHidden:
		return "an open transaction hides " + english.Count(l.Count, "source offset")
	case LimitOtherWriter:
		return "another producer wrote " + english.Count(l.Count, "target record")
	case LimitUnmatched:
		return english.Phrase(l.Count, "target record is another producer's, or among the copies of ", "target records are another producer's, or copies of ") + l.Detail
	case LimitIgnored:
		return "compared without " + l.Detail
	case LimitEqualJSON:
		return "JSON values were compared by content"
	case LimitLatestValues:
		return "compared only by the latest value of each key, so a key may count as one record"
	case LimitCompactedTarget:
		return "the target is compacted and the source is not"
	case LimitAnyOrder:
		return "compared in any partition and order"
	case LimitEqualRecords:
		return "where the source has or had equal records, a duplicate can stand in for a lost record"
	case LimitResumed:
		return english.Count(l.Count, "record") + " verified by an earlier run"
	case LimitRepaired:
		return "the duplicates of a repair are not counted"
	case LimitAdopted:
		return "duplicates from before the adoption or the loss of the state topic are not counted"
	case LimitDeletedStart:
		if l.Detail != "" {
			return english.Phrase(l.Count, "source offset was", "source offsets were") + " not compared, " + l.Detail
		}
		return english.Phrase(l.Count, "earlier offset is deleted on the source, and was", "earlier offsets are deleted on the source, and were") + " not compared"
	case LimitNotFound:
		return "the records that were not found may have been deleted on the target, or never copied"
	case LimitUnchecked:
		return "not checked for a recreated topic, because the brokers have no topic ids"
	case LimitUnknownSettings: // Detail is the whole clause
	}
	return cmp.Or(l.Detail, string(l.Kind))
}

// limits returns those of a partition that only the engine knows.
func (p *partition) limits() (limits []Limit) {
	if n := p.Hidden.To - max(p.Hidden.From, p.end); n > 0 {
		limits = append(limits, Limit{Kind: LimitHidden, Count: n})
	}
	if p.From != nil && p.From.Trusted > 0 {
		limits = append(limits, Limit{Kind: LimitResumed, Count: p.From.Trusted})
	}
	if p.unchecked {
		limits = append(limits, Limit{Kind: LimitUnchecked})
	}
	return limits
}

// A LimitSummary adds up the limits of many partitions. The zero value is empty.
type LimitSummary struct {
	sums   []limitSum
	topics map[string]bool
}

type limitSum struct {
	Limit
	topics map[string]bool
}

// Add adds the limits of one partition. Call it also for a partition that has none.
func (s *LimitSummary) Add(topic string, limits []Limit) {
	if s.topics == nil {
		s.topics = map[string]bool{}
	}
	s.topics[topic] = true
	for _, l := range limits {
		i := slices.IndexFunc(s.sums, func(sum limitSum) bool {
			alike := sum.Detail == l.Detail || l.Kind == LimitUnmatched
			return sum.Kind == l.Kind && alike
		})
		if i < 0 {
			i = len(s.sums)
			s.sums = append(s.sums, limitSum{Limit{Kind: l.Kind, Detail: l.Detail}, map[string]bool{}})
		}
		if s.sums[i].Detail != l.Detail {
			s.sums[i].Detail = "source records that were not compared"
		}
		s.sums[i].Count += l.Count
		s.sums[i].topics[topic] = true
	}
}

// Clauses describes each limit once. It names the topics of a limit that not all topics have.
func (s *LimitSummary) Clauses() (clauses []string) {
	for _, sum := range s.sums {
		text := sum.String()
		if len(sum.topics) < len(s.topics) {
			text = fmt.Sprintf("%s (%s)", text, english.Few(collect.SortedKeys(sum.topics)))
		}
		clauses = append(clauses, text)
	}
	return clauses
}

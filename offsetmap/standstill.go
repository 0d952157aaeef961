package offsetmap

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
)

// A Standstill holds the offsets from which a stopped connector will resume the topics that
// it was already copying.
type Standstill struct {
	// Topics maps each topic that will resume to the id of the log that its offsets refer to.
	// The zero id means unknown.
	Topics map[string]TopicID
	Stored map[TopicPartition]SourceOffset
}

// EarlierTopics returns the id of each topic in the given earlier plans, by topic name.
func EarlierTopics(plans []EarlierPlan) map[string]TopicID {
	out := map[string]TopicID{}
	for _, e := range plans {
		for _, p := range e.Partitions {
			if id, known := out[p.Topic]; !known || id == (TopicID{}) {
				out[p.Topic] = p.TopicID
			}
		}
	}
	return out
}

// EarlierOffsets returns the highest offset that the plans reached in each partition.
func EarlierOffsets(plans []EarlierPlan) map[TopicPartition]SourceOffset { return highest(plans) }

// Recheck checks that the source still has the records after each offset, in the same log.
// A partition without an offset must still have its first record, because MirrorMaker 2
// starts such a partition at the log start. The sorted findings have these check ids:
//
//   - otherLog, if the partition was deleted, recreated or truncated. An acceptance names
//     the partition.
//   - expired, if records expired before they were copied. An acceptance names
//     PARTITION:COUNT.
//   - source/range-unknown, if the log could not be measured.
func (s Standstill) Recheck(otherLog, expired string, now map[TopicPartition]Measured) []Finding {
	partitions := map[TopicPartition]bool{}
	for tp := range now {
		_, partitions[tp] = s.Topics[tp.Topic]
	}
	for tp := range s.Stored {
		_, partitions[tp] = s.Topics[tp.Topic]
	}
	var out []Finding
	for tp, ours := range partitions {
		if ours {
			out = append(out, s.recheck(otherLog, expired, tp, now)...)
		}
	}
	slices.SortFunc(out, Finding.Compare)
	return out
}

func (s Standstill) recheck(otherLog, expired string, tp TopicPartition, all map[TopicPartition]Measured) []Finding {
	other := func(format string, args ...any) []Finding {
		return []Finding{{Check: otherLog, Severity: Block, Scope: tp.String(), Acceptable: Exact, Detail: fmt.Sprintf(format, args...)}}
	}
	now, there := all[tp]
	id := s.Topics[tp.Topic]
	at, held := s.Stored[tp]
	next := at.Next()
	if !held || at.IsNone() {
		next = offset0
	}
	switch rg := now.Range; {
	case !there && next == offset0:
		return nil // the partition does not exist, and nothing was copied from it
	case !there:
		return other("the partition no longer exists on the source, but Connect stores offset %s for it", at)
	case id != (TopicID{}) && now.TopicID != id:
		return other("the topic was recreated: its id is %s but was %s, and the target's records and Connect's offset M = %s belong to the old topic", now.TopicID, id, at)
	case rg.Start.IsNone() || rg.End.IsNone():
		return []Finding{{
			Check: checkid.SourceRangeUnknown, Severity: Block, Scope: tp.String(), Acceptable: Never, Unmade: true,
			Detail: fmt.Sprintf("log start %s and log end %s could not both be measured", rg.Start, rg.End),
		}}
	case next.IsNone() || rg.End.Compare(next) < 0:
		return other("the log end is %s, but Connect stores offset %s: the log was truncated", rg.End, at)
	case rg.Start.Compare(next) > 0:
		n, _ := rg.Start.Sub(next)
		return []Finding{{
			Check: expired, Severity: Block, Scope: fmt.Sprintf("%s:%d", tp, n), Acceptable: Exact,
			Detail: fmt.Sprintf("%s from %s to the log start %s %s copied: the connector would skip %s",
				english.Count(n, "offset"), next, rg.Start, english.Agree(n, "was deleted before it was", "were deleted before they were"), english.Agree(n, "it", "them")),
		}}
	}
	return nil
}

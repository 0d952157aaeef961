package offsetmap

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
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
func EarlierOffsets(plans []EarlierPlan) map[TopicPartition]SourceOffset {
	out := map[TopicPartition]SourceOffset{}
	for _, e := range plans {
		for _, p := range e.Partitions {
			if m, known := out[p.TopicPartition]; !known || m.Compare(p.Offset) < 0 {
				out[p.TopicPartition] = p.Offset
			}
		}
	}
	return out
}

// Recheck checks that the source still has the records after each offset, in the same log.
// A partition without an offset must still have its first record, because MirrorMaker 2
// starts such a partition at the log start. The sorted findings have these check ids:
//
//   - otherLog, if the partition was deleted, recreated or truncated. A waiver names
//     the partition.
//   - expired, if records expired before they were copied. A waiver names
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
	var out blocks
	for tp, ours := range partitions {
		if ours {
			s.recheck(&out, otherLog, expired, tp, now)
		}
	}
	slices.SortFunc(out, Finding.Compare)
	return out
}

func (s Standstill) recheck(out *blocks, otherLog, expired string, tp TopicPartition, all map[TopicPartition]Measured) {
	now, there := all[tp]
	id, at := s.Topics[tp.Topic], s.Stored[tp]
	next := at.Next()
	if at.IsNone() {
		next = offset0
	}
	switch scope, rg := tp.String(), now.Range; {
	case !there && next == offset0: // the partition does not exist, and nothing was copied from it
	case !there:
		out.waivable(otherLog, scope, Exact, "the partition no longer exists on the source, but Connect stores offset %s for it", at)
	case id != (TopicID{}) && now.TopicID != id:
		out.waivable(otherLog, scope, Exact,
			"the topic was recreated: its id is %s but was %s, and the target's records and Connect's offset M = %s belong to the old topic",
			now.TopicID, id, at)
	case rg.Start.IsNone() || rg.End.IsNone():
		out.rangeUnknown(scope, rg)
	case next.IsNone() || rg.End.Compare(next) < 0:
		out.waivable(otherLog, scope, Exact, "the log end is %s, but Connect stores offset %s: the log was truncated", rg.End, at)
	case rg.Start.Compare(next) > 0:
		n, _ := rg.Start.Sub(next)
		out.waivable(expired, fmt.Sprintf("%s:%d", tp, n), Exact, "%s from %s to the log start %s %s", english.Count(n, "offset"), next, rg.Start,
			english.Agree(n, "was deleted before it was copied: the connector would skip it",
				"were deleted before they were copied: the connector would skip them"))
	}
}

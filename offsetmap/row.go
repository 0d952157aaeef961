package offsetmap

import (
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Row is the decision for one partition: what was found and what will be
// written.
type Row struct {
	TopicPartition
	TopicID     TopicID    `json:"topicId"`
	Found       *Found     `json:"found"`  // the position in the job's state; null if the state does not list the partition
	Origin      Origin     `json:"origin"` // where Found comes from
	Rule        Rule       `json:"rule"`   // how Next was derived from Found
	Next        NextOffset `json:"next"`   // C
	Write       Write      `json:"write"`  // set M = C - 1, or clear
	LogStart    NextOffset `json:"logStart"`
	LogEnd      NextOffset `json:"logEnd"`
	LastStable  NextOffset `json:"lastStable"`
	TargetTopic string     `json:"targetTopic"`
	TargetEnd   NextOffset `json:"targetEnd"`
	Group       NextOffset `json:"group"` // the old group's committed offset, raw; null when none
	// Backup is the connector's stored offset when the plan was made. It is null if there was
	// none, and a restore then clears the offset.
	Backup SourceOffset `json:"backup"`
	// Lost is the number of expired offsets, from the stored C to the log start, that a person
	// has waived as lost.
	Lost int64 `json:"lost"`
}

// Found is one partition's position in the old job's state, unchanged. It has the fields of
// a [Position], without the topic and partition.
type Found struct {
	Next   NextOffset      `json:"next"`
	Unread Marker          `json:"unread"`
	Stop   NextOffset      `json:"stop"`
	State  AssignmentState `json:"state"`
	Start  NextOffset      `json:"start"`
}

// Origin names the evidence that a position comes from.
type Origin string

const (
	FromSavepoint   Origin = "savepoint"   // a reader's split
	FromGroup       Origin = "group"       // the group's committed offset
	FromPredecessor Origin = "predecessor" // not Flink's: see Body.Predecessor
	FromNothing     Origin = "none"        // only the brokers know the partition, or the enumerator
)

var origins = []Origin{FromSavepoint, FromGroup, FromPredecessor, FromNothing}

// A Rule says how the cutover offset was derived from a position. The constants list
// every rule.
type Rule string

const (
	// RuleStored uses the stored C unchanged.
	RuleStored Rule = "stored"
	// RuleMarkedEmpty applies to a marker on a partition without records: C = log end.
	RuleMarkedEmpty Rule = "marked-empty"
	// RuleUnnamedEmpty applies to an unlisted partition with log start = log end = 0: C = 0.
	RuleUnnamedEmpty Rule = "unnamed-empty"
	// RuleEarliestAccepted applies to the marker earliest, with a waiver: C = log start.
	RuleEarliestAccepted Rule = "earliest-accepted"
	// RuleUnnamedAccepted applies to an unlisted partition with a waiver: C = log
	// start.
	RuleUnnamedAccepted Rule = "unnamed-accepted"
	// RuleExpiredAccepted applies to a C below the log start, if the loss was waived: C = log
	// start, and Lost > 0.
	RuleExpiredAccepted Rule = "expired-accepted"
	// RuleFirstRecords applies to any other marker on a partition that was still empty in the approved
	// draft of a cutover: C = log start.
	RuleFirstRecords Rule = "first-records"
)

var rules = []Rule{RuleStored, RuleMarkedEmpty, RuleUnnamedEmpty, RuleEarliestAccepted, RuleUnnamedAccepted, RuleExpiredAccepted, RuleFirstRecords}

// Range returns the row's bounds as measured when the plan was made.
func (r Row) Range() Range { return Range{Start: r.LogStart, End: r.LogEnd, Stable: r.LastStable} }

// Recheck compares a new measurement of the partition with the row. It returns a finding if
// the topic was recreated, the cutover offset is no longer readable, the log was
// truncated, or the measurement is incomplete. No findings means that the row is still valid.
func (r Row) Recheck(now Measured) []Finding {
	var out blocks
	scope, rg := r.String(), now.Range
	switch {
	case now.TopicPartition != r.TopicPartition:
		out.couldNotRun(checkid.SourceRangeUnknown, scope, "%s was measured instead", now)
		return out
	case now.TopicID != r.TopicID:
		out.block(checkid.SourceTopicRecreated, scope, "the topic was recreated after the plan was made: its id is %s, but the plan has %s",
			now.TopicID, r.TopicID)
		return out // the offsets refer to a different log
	case rg.Start.IsNone() || rg.End.IsNone():
		out.rangeUnknown(scope, rg)
		return out
	}
	if n, _ := rg.Start.Sub(r.Next); n > 0 {
		last, _ := rg.Start.Value()
		out.block(checkid.SourceOffsetExpired, scope,
			"%s from the cutover offset %s to %d %s deleted after the plan was made: the log start is %s, but was %s",
			english.Count(n, "offset"), r.Next, last-1, english.Agree(n, "was", "were"), rg.Start, r.LogStart)
	}
	if rg.End.Compare(r.LogEnd) < 0 {
		out.block(checkid.SourceLogTruncated, scope, "the log was truncated: the log end is %s, but was %s when the plan was made", rg.End, r.LogEnd)
	}
	return out
}

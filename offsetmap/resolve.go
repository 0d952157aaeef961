package offsetmap

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Input is the input of [Resolve].
type Input struct {
	Origin      Origin       // FromSavepoint, FromGroup or FromPredecessor
	Positions   []Position   // the old job's positions
	Measured    []Measured   // a fresh measurement of every partition of the migration's topics
	Isolation   Isolation    // the old job's isolation level
	Acceptances []Acceptance // the findings that a person has waived
	// Tolerates, if not nil, selects blocking findings that do not withhold the rows. It may select
	// source/offset-above-stable if that can be waived, and the findings about a partition without an
	// offset, which then gets C = log start. The findings are returned unchanged.
	//
	// Deprecated: It only joins the packages of this module. Use Acceptances.
	Tolerates func(Finding) bool
}

// Resolve decides the cutover offset C for every partition, using only these rules:
//
//   - A stored C between the log start and the log end is used unchanged. A C above the
//     last stable offset needs a waiver, and always blocks if the job used
//     read_committed.
//   - A marker on an empty partition gives C = log end. The marker [Unknown] blocks,
//     because Flink never writes such a number.
//   - A partition that the state does not list, or that only the enumerator knows, gives C
//     = 0 if log start = log end = 0.
//   - With a waiver, the marker [Earliest] or an unlisted partition gives C = log
//     start.
//   - With a waiver, a C below the log start gives C = log start, and the lost offsets
//     are counted.
//
// Anything else blocks. If any partition blocks, the rows are nil, and [Blocked] of the
// findings returns an error that lists every blocking finding. The rows are sorted by topic
// and partition. The findings are sorted, and include warnings and waived findings.
func Resolve(in Input) ([]Row, []Finding) {
	r := resolver{in: in, positions: make(map[TopicPartition]Position, len(in.Positions))}
	r.collect()
	measured, order := in.Measured, func(a, b Measured) int { return a.Compare(b.TopicPartition) }
	if !slices.IsSortedFunc(measured, order) {
		measured = slices.Clone(measured)
		slices.SortStableFunc(measured, order)
	}
	rows := make([]Row, 0, len(measured))
	var topics topicChecker
	for i, m := range measured {
		if i > 0 && m.TopicPartition == measured[i-1].TopicPartition {
			r.block(checkid.PlanDuplicatePartition, m.String(), "the partition was measured twice")
			continue
		}
		if text := topics.next(m.Topic, m.TopicID, m.TargetTopic); text != "" {
			r.block(checkid.PlanTopicAmbiguous, m.String(), "%s", text)
		}
		rows = append(rows, r.row(m))
		delete(r.positions, m.TopicPartition)
	}
	for tp, p := range r.positions {
		r.block(checkid.SourcePartitionMissing, tp.String(),
			"the job's position is %s, but the migration's topics on the source have no such partition: the partition was deleted, or the source cluster or topic list is wrong", describe(p))
	}
	if len(measured) == 0 {
		r.block(checkid.SourceNoPartition, "", "no topic of the migration has a partition")
	}
	findings := Accept(r.blocks, in.Acceptances)
	for _, f := range findings {
		if tolerated := in.Tolerates != nil && in.Tolerates(f); f.Severity == Block && !tolerated {
			return nil, findings
		}
	}
	return rows, findings
}

type resolver struct {
	in        Input
	positions map[TopicPartition]Position
	blocks
}

// requireWaiver records the finding that blocks the row unless it is waived.
func (r *resolver) requireWaiver(row *Row, format string, args ...any) {
	f, _ := row.needs()
	r.add(f, format, args...)
}

// collect validates the input as a whole, and indexes the positions.
func (r *resolver) collect() {
	if !slices.Contains([]Origin{FromSavepoint, FromGroup, FromPredecessor}, r.in.Origin) {
		r.block(checkid.PlanOriginUnknown, "", "positions come from %q, want %q, %q or %q", r.in.Origin, FromSavepoint, FromGroup, FromPredecessor)
	}
	if !slices.Contains(isolations, r.in.Isolation) {
		r.block(checkid.PlanIsolationUnknown, "", "isolation level %q, want one of %q", r.in.Isolation, isolations)
	}
	for _, p := range r.in.Positions {
		if _, dup := r.positions[p.TopicPartition]; dup {
			r.block(checkid.PlanDuplicatePosition, p.String(), "the partition has two positions")
			continue
		}
		r.positions[p.TopicPartition] = p
		if err := p.Validate(); err != nil {
			r.block(checkid.PlanPositionInvalid, p.String(), "%v", err)
		}
	}
}

// row decides one partition. If the partition blocks, the row is incomplete, and [Resolve] returns no rows.
func (r *resolver) row(m Measured) Row {
	row := Row{
		TopicPartition: m.TopicPartition, TopicID: m.TopicID, Origin: FromNothing,
		LogStart: m.Range.Start, LogEnd: m.Range.End, LastStable: m.Range.Stable,
		TargetTopic: m.TargetTopic, TargetEnd: m.TargetEnd, Group: m.Group, Backup: m.Backup,
	}
	if !r.measured(m) {
		return row
	}
	p, named := r.positions[m.TopicPartition]
	if named {
		row.Found = &Found{Next: p.Next, Unread: p.Unread, Stop: p.Stop, State: p.State, Start: p.Start}
		if p.State.IsNone() {
			row.Origin = r.in.Origin
		}
		if p.Validate() != nil { // collect has reported it
			return row
		}
	}
	switch {
	case !named || !p.State.IsNone():
		r.unnamed(&row)
	case p.Next.IsNone():
		r.marked(&row)
	default:
		r.stored(&row)
	}
	row.Write, _ = row.Next.Write() // only a partition that blocks has no cutover offset
	return row
}

// measured reports whether everything that the rules need was measured.
func (r *resolver) measured(m Measured) bool {
	scope, before := m.String(), len(r.blocks)
	if err := m.Validate(); err != nil {
		r.block(checkid.PlanPartitionInvalid, scope, "%v", err)
	}
	if err := ValidateTopic(m.TargetTopic); err != nil {
		r.block(checkid.PlanPartitionInvalid, scope, "target topic: %v", err)
	}
	if m.TargetEnd.IsNone() {
		r.couldNotRun(checkid.TargetEndUnknown, scope, "could not read the end offset of target partition %s-%d", m.TargetTopic, m.Partition)
	}
	switch rg := m.Range; {
	case rg.Start.IsNone() || rg.End.IsNone() || rg.Stable.IsNone():
		r.couldNotRun(checkid.SourceRangeUnknown, scope, "log start %s, log end %s, last stable offset %s could not all be measured", rg.Start, rg.End, rg.Stable)
	case rg.Start.Compare(rg.End) > 0 || rg.Start.Compare(rg.Stable) > 0:
		r.couldNotRun(checkid.SourceRangeInconsistent, scope,
			"the log start %s is above the log end %s or the last stable offset %s: the offsets changed while they were read; try again",
			rg.Start, rg.End, rg.Stable)
	}
	return len(r.blocks) == before
}

func (r *resolver) stored(row *Row) {
	c := row.Found.Next
	row.Rule = RuleStored
	row.Next = c
	if row.Origin == FromGroup && row.Group != c {
		r.block(checkid.SourceGroupMoved, row.String(), "the cutover offset C = %s was read from the group, but its committed offset is now %s: a consumer is still committing", c, row.Group)
		return
	}
	if stop := row.Found.Stop; !stop.IsNone() {
		r.warn(checkid.SourceSplitBounded, row.String(),
			"the job was set to stop before offset %s; MirrorMaker 2 will copy past that offset", stop)
	}
	aboveStable := c.Compare(row.LastStable) > 0
	switch expired, _ := row.LogStart.Sub(c); {
	case c.Compare(row.LogEnd) > 0:
		r.block(checkid.SourceOffsetBeyondEnd, row.String(),
			"the cutover offset C = %s is beyond the log end %s: this is a different topic, the topic was recreated, or its log was truncated", c, row.LogEnd)
	case expired > 0:
		row.Rule = RuleExpiredAccepted
		row.Next = row.LogStart
		row.Lost = expired
		r.requireWaiver(row, "the cutover offset C = %s is below the log start %s: %s expired and cannot be copied",
			c, row.LogStart, english.Phrase(expired, "offset has", "offsets have"))
	case aboveStable && r.in.Isolation == ReadUncommitted:
		r.requireWaiver(row,
			"the cutover offset C = %s is above the last stable offset %s: the job copied records of a transaction that is still open",
			c, row.LastStable)
	case aboveStable:
		r.block(checkid.SourceOffsetAboveStable, row.String(),
			"the cutover offset C = %s is above the last stable offset %s, which a %s job cannot have passed", c, row.LastStable, r.in.Isolation)
	}
}

func (r *resolver) marked(row *Row) {
	marker := row.Found.Unread
	switch {
	case r.in.Origin == FromGroup, r.in.Origin == FromPredecessor:
		r.block(checkid.PlanPositionInvalid, row.String(), "a position from a %s cannot have a marker, but this one has %q", r.in.Origin, marker)
	case marker == Unknown:
		r.block(checkid.SourceMarkerUnknown, row.String(), "the split stores a negative number that Flink never writes: the state cannot be interpreted")
	case row.Range().Empty():
		row.Rule = RuleMarkedEmpty
		row.Next = row.LogEnd
		r.expiredUnread(row)
	case marker == Earliest:
		row.Rule = RuleEarliestAccepted
		row.Next = row.LogStart
		r.expiredUnread(row)
		r.requireWaiver(row,
			"the job was set to start at the earliest offset and had read nothing; an earlier run may already have copied records between the log start %s and the log end %s",
			row.LogStart, row.LogEnd)
	default:
		row.Rule = RuleFirstRecords
		row.Next = row.LogStart
		r.requireWaiver(row,
			"the split has the marker %q instead of an offset, but the partition has records (log start %s, log end %s)", marker, row.LogStart, row.LogEnd)
	}
}

func (r *resolver) unnamed(row *Row) {
	row.Next = row.LogStart
	if row.LogEnd == offset0 {
		row.Rule = RuleUnnamedEmpty
		return
	}
	row.Rule = RuleUnnamedAccepted
	r.expiredUnread(row)
	what := "the job's state does not list the partition"
	if row.Found != nil {
		what = fmt.Sprintf("only the enumerator knows the partition (%s)", row.Found.State)
	}
	r.requireWaiver(row, "%s; log start %s, log end %s; copying would begin at the log start", what, row.LogStart, row.LogEnd)
}

// expiredUnread warns if the log start is above 0. There is no way to know whether the
// expired records were copied.
func (r *resolver) expiredUnread(row *Row) {
	if row.LogStart != offset0 {
		r.warn(checkid.SourceUnreadExpired, row.String(),
			"the job's state shows no record read, and the log start is %s, not 0: records may have expired unread", row.LogStart)
	}
}

func describe(p Position) string {
	switch {
	case !p.Next.IsNone():
		return p.Next.String()
	case !p.State.IsNone():
		return p.State.String()
	default:
		return fmt.Sprintf("the marker %q", p.Unread)
	}
}

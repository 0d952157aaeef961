package offsetmap

import (
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// A Reverse is the rollback offset of one partition: the offset at which Flink must
// resume.
type Reverse struct {
	TopicPartition
	TopicID TopicID      `json:"topicId"`
	Next    NextOffset   `json:"next"`   // C' = M + 1, or the log start
	Stored  SourceOffset `json:"stored"` // M; null when absent
	// Added is true if the partition is not in the plan. The partition or its topic was added
	// after the start, and copied from its first record.
	Added bool `json:"added"`
	// Copied is the number of offsets from the plan's C (or from 0, if Added) to M + 1. It is
	// based on Connect's offset, which may lack the last flush of a killed worker.
	Copied int64 `json:"copied"`
	// Lost is the number of offsets that expired before they were copied, and that a person
	// has waived as lost.
	Lost int64 `json:"lost"`
}

// CameTo is a partition's Connect offset and target end offset, recorded while the
// connector was stopped.
type CameTo struct {
	TopicPartition
	Offset    SourceOffset `json:"offset"` // the last record copied; null if none was
	TargetEnd NextOffset   `json:"targetEnd"`
}

// Return is the input of [Plan.Reverse]. Collect it after the connector's tasks have
// stopped and its offsets no longer change.
type Return struct {
	Stored map[TopicPartition]SourceOffset // Connect's offsets
	// Measured holds a fresh measurement of every partition of the plan's topics, including
	// partitions that were added later. Each TargetEnd must also have stopped changing.
	Measured map[TopicPartition]Measured
	// Selected has the topics that the connector has begun to select since the start, each
	// with the id that it had when it was copied. Their partitions are in Measured, and
	// are returned as added partitions. A topic of the plan is ignored here.
	Selected map[string]TopicID
	// Ends holds the target end offsets before the first resume.
	Ends map[TopicPartition]NextOffset
	// CameTo holds the progress that was recorded at earlier stops after the first resume.
	CameTo map[TopicPartition]CameTo
	// Overtaken is true if another client changed the offsets before the first resume, so
	// copying may not have started at C.
	Overtaken bool
	// ProofFailed says that records were found missing, altered or out of order on the target.
	ProofFailed bool
	// Unrecorded is true if the journal has no start of the plan. If the offsets moved, the
	// connector was started manually or by another plan, and perhaps not at C.
	Unrecorded bool
	// Acceptances are those of the rollback, not those of the plan.
	Acceptances []Acceptance
}

// Reverse converts the offsets of a stopped connector into the offsets at which Flink
// resumes. Each of these rollback offsets is the last offset that Connect copied, plus 1.
// Below, C' is the rollback offset, M is Connect's offset, and C is the cutover offset.
//
//   - A partition that was added to one of the plan's topics is included. It was copied
//     from offset 0, and its target partition began at 0.
//   - A partition without a stored offset has C' = 0, if the plan cleared it (C = 0) or it
//     was added later. No copied record was committed for it.
//   - A topic in [Return.Selected] is treated like added partitions, unless a waiver
//     of rollback/unplanned leaves it out.
//
// These cases need a waiver:
//
//   - Records from C' onward have expired. C' becomes the log start. The waiver names
//     the partition and the count ("orders-0:200").
//   - M does not show that all earlier records were copied: copying may not have started at
//     C, the offsets advanced without a recorded start, or a proof failed. The waiver
//     names the connector.
//   - Connect stores an offset for a topic that is in neither the plan nor an earlier wave.
//     The topic gets no row.
//   - One of several topics was deleted on the source. It gets no row either.
//
// These cases always block:
//
//   - The offset advanced after the start or an earlier stop, but the target end offset did
//     not. The offset was set manually, or the copied records are gone.
//   - The partition no longer exists, its topic was recreated, or its log was truncated.
//   - The offset was cleared or rewound, or C' is beyond the log end.
//
// If anything blocks, no rows are returned: either all partitions are rolled back or none
// is. Rows and findings are sorted.
func (p *Plan) Reverse(now Return) ([]Reverse, []Finding) {
	r := reverser{now: now}
	planned, topics := make(map[TopicPartition]bool, len(p.Body.Rows)), now.selectedTopics()
	deleted := now.deletedTopics(p)
	for _, row := range p.Body.Rows {
		planned[row.TopicPartition] = true
		if deleted[row.Topic] {
			continue
		}
		topics[row.Topic] = row.TopicID
		r.rollbackOffset(stateAtResume{
			TopicPartition: row.TopicPartition, id: row.TopicID, logEnd: row.LogEnd,
			next: row.Next, wrote: row.Write.Result(), end: now.Ends[row.TopicPartition],
		})
	}
	for topic := range deleted {
		r.waivable(checkid.RollbackTopicDeleted, topic, Exact, "the topic was deleted on the source, so it has no rollback offsets; the job can resume only its other topics")
	}
	for tp := range now.Measured {
		if id, ours := topics[tp.Topic]; ours && !planned[tp] {
			r.rollbackOffset(stateAtResume{TopicPartition: tp, id: id, logEnd: offset0, next: offset0, end: offset0, added: true})
		}
	}
	earlier := EarlierTopics(p.Body.Earlier) // partitions added to these topics belong to their own wave
	for _, d := range p.Diff(now.Stored).Only(Unplanned) {
		_, ours := topics[d.Topic]
		_, ofEarlierWave := earlier[d.Topic]
		_, measured := now.Measured[d.TopicPartition]
		switch {
		case !ours && ofEarlierWave, deleted[d.Topic]:
		case !ours:
			r.waivable(checkid.RollbackUnplanned, d.TopicPartition.String(), ByScope,
				"%s; the topic is not in the plan, so the rollback does not include it", d)
		case !measured:
			r.block(checkid.SourcePartitionMissing, d.TopicPartition.String(), "%s, and the source has no such partition", d)
		}
	}
	connector := p.Body.Connector.Name
	if now.Unrecorded && r.hasRun {
		r.waivable(checkid.RollbackStartUnrecorded, connector, Exact,
			"the journal has no start of the plan, but Connect's offsets are above the plan's: the connector was started manually or by another plan, "+
				"perhaps not at the cutover offset, so records before the rollback offset may never have been copied")
	}
	if now.Overtaken {
		r.waivable(checkid.RollbackOvertaken, connector, Exact,
			"another client changed the offsets before the connector was resumed, so it may not have started at the cutover offset: records before the rollback offset may never have been copied")
	}
	if now.ProofFailed {
		r.waivable(checkid.RollbackProofFailed, connector, Exact,
			"a proof of the plan failed: resuming at the rollback offset does not repair earlier records that are missing or wrong on the target")
	}
	findings := Accept(r.blocks, now.Acceptances)
	if Blocked(findings) != nil {
		return nil, findings
	}
	slices.SortFunc(r.rows, func(a, b Reverse) int { return a.Compare(b.TopicPartition) })
	return r.rows, findings
}

// deletedTopics returns the plan's topics that no longer exist. It returns none if that leaves nothing to roll back.
func (now Return) deletedTopics(p *Plan) map[string]bool {
	if len(now.Measured) == 0 {
		return nil
	}
	deleted := map[string]bool{}
	for _, row := range p.Body.Rows {
		deleted[row.Topic] = true
	}
	for tp := range now.Measured {
		delete(deleted, tp.Topic)
	}
	return deleted
}

// selectedTopics returns the Selected topics that no waiver leaves out.
func (now Return) selectedTopics() map[string]TopicID {
	out := map[string]TopicID{}
	maps.Copy(out, now.Selected)
	waivers := indexWaivers(now.Acceptances)
	for tp := range now.Measured {
		if len(waivers.covering(Finding{Check: checkid.RollbackUnplanned, Scope: tp.String(), Acceptable: ByScope})) > 0 {
			delete(out, tp.Topic)
		}
	}
	return out
}

// stateAtResume is the state of one partition when the connector was first resumed.
type stateAtResume struct {
	TopicPartition
	id     TopicID
	logEnd NextOffset
	next   NextOffset   // where copying began
	wrote  SourceOffset // the offset that Connect stored
	end    NextOffset   // of the target partition
	added  bool         // the partition did not exist yet
}

type reverser struct {
	now    Return
	hasRun bool // Connect holds an offset above the plan's
	rows   []Reverse
	blocks
}

// rollbackOffset computes the rollback offset of one partition, if a run that began at b can explain
// the stored and measured offsets.
func (r *reverser) rollbackOffset(b stateAtResume) {
	scope, m := b.String(), r.now.Stored[b.TopicPartition]
	now, there := r.now.Measured[b.TopicPartition]
	progress, noted := r.now.CameTo[b.TopicPartition]
	log := now.Range
	next := b.next
	r.hasRun = r.hasRun || m.Compare(b.wrote) > 0
	if !m.IsNone() {
		next = m.Next()
	}
	switch {
	case !there:
		r.block(checkid.SourcePartitionMissing, scope, "the partition no longer exists: its topic was deleted or recreated")
	case now.TopicID != b.id && b.added:
		r.block(checkid.SourceTopicRecreated, scope,
			"the topic was recreated: its id is %s, but was %s when the connector copied it, "+
				"so Connect's offset may belong to the old topic; if the topic is not in the plan, waive %s for %s to leave it out",
			now.TopicID, b.id, checkid.RollbackUnplanned, b.Topic)
	case now.TopicID != b.id:
		r.block(checkid.SourceTopicRecreated, scope, "the topic was recreated: its id is %s, but the plan has %s, and the old offsets are not valid in the new topic", now.TopicID, b.id)
	case log.Start.IsNone() || log.End.IsNone():
		r.rangeUnknown(scope, log)
	case log.Start.Compare(log.End) > 0:
		r.couldNotRun(checkid.SourceRangeInconsistent, scope, "the log start %s is above the log end %s: the offsets changed while they were read; try again", log.Start, log.End)
	case log.End.Compare(b.logEnd) < 0:
		r.block(checkid.SourceLogTruncated, scope,
			"the log end is %s, but was %s when the plan was made: the log was truncated, so offsets up to the Connect offset %s may now hold different records",
			log.End, b.logEnd, m)
	case m.IsNone() && !b.wrote.IsNone():
		r.block(checkid.RollbackOffsetAbsent, scope, "Connect has no offset, but the plan wrote %s: the offset was cleared later", b.wrote)
	case m.Compare(b.wrote) < 0:
		r.block(checkid.RollbackOffsetBelowPlan, scope, "the Connect offset %s is below the plan's %s: the offset was rewound later", m, b.wrote)
	case m != b.wrote && (now.TargetEnd.IsNone() || b.end.IsNone()):
		r.couldNotRun(checkid.RollbackTargetUnknown, scope, "cannot tell whether anything was copied: the target end offset was %s before the start, and is %s now", b.end, now.TargetEnd)
	case m != b.wrote && now.TargetEnd.Compare(b.end) <= 0:
		r.block(checkid.RollbackOffsetWithoutRecords, scope,
			"the Connect offset moved from %s to %s, but the target end offset was %s before the start, and is %s now: the offset was set manually, or the copied records are gone",
			b.wrote, m, b.end, now.TargetEnd)
	case next.IsNone() || next.Compare(log.End) > 0:
		r.block(checkid.RollbackOffsetBeyondEnd, scope, "the Connect offset M = %s points beyond the log end %s: the offset was set manually, or the log was truncated", m, log.End)
	case noted && now.TargetEnd == progress.TargetEnd && m.Compare(progress.Offset) > 0:
		r.block(checkid.RollbackOffsetWithoutRecords, scope,
			"the Connect offset moved from %s to %s after the connector stopped, but the target end offset is still %s: the records in between were never copied",
			progress.Offset, m, now.TargetEnd)
	default:
		r.row(b, next, m, log)
	}
}

// row records the rollback offset. If next has expired, it uses the log start.
func (r *reverser) row(b stateAtResume, next NextOffset, m SourceOffset, log Range) {
	row := Reverse{TopicPartition: b.TopicPartition, TopicID: b.id, Next: next, Stored: m, Added: b.added}
	row.Copied, _ = next.Sub(b.next)
	if n, _ := log.Start.Sub(next); n > 0 {
		row.Next = log.Start
		row.Lost = n
		r.waivable(checkid.RollbackOffsetExpired, fmt.Sprintf("%s:%d", b, n), Exact,
			"the rollback offset %s is below the log start %s: %s expired, and Connect has no record that %s copied",
			next, log.Start, english.Phrase(n, "offset has", "offsets have"), english.Agree(n, "it was", "they were"))
	}
	r.rows = append(r.rows, row)
}

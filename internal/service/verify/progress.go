package verify

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file turns the reports of a comparison into the progress of the topics.

const (
	// baseAge is how far back a comparison can recognize a duplicate, at least.
	baseAge = time.Hour
	// doubledPasses is how many consecutive comparisons must find new copies and new duplicates to show a second
	// writer. A task that replays records after a crash copies nothing new meanwhile, so it affects at most two.
	doubledPasses = 3
)

// markOf returns the mark from which a comparison continues.
func markOf(at statetopic.PartitionProgress) *proof.Mark {
	m := &proof.Mark{
		Source: at.Source, Window: min(at.Source, max(at.Window, at.Base.Source)), Target: at.Target,
		Read: at.Copied + at.Repeated + at.Foreign, Copied: at.Copied, Repeated: at.Repeated, Foreign: at.Foreign,
		Timestamp: at.Timestamp, Untimed: at.Untimed, Epochs: proof.Epochs{Source: at.SourceEpoch, Target: at.TargetEpoch},
		First: proof.First{Source: service.Next(*cmp.Or(at.FirstCopy, &at.From.Source)), Target: service.Next(at.From.Target)},
	}
	if at.FirstCopy == nil && at.Copied == 0 {
		m.First = proof.First{Source: service.Next(at.Source), Target: service.Next(at.Target)}
	}
	m.Trust()
	return m
}

// judgeUnprovable decides a partition in which not every record could be compared. Records that the source has deleted
// need no copy if the target has enough other records in their place. Otherwise the connector has skipped them.
// A doubt that retention does not explain counts as a fault, because only a repair can remove it.
func judgeUnprovable(r *proof.PartitionReport, at statetopic.PartitionProgress, target offsetmap.Range) {
	targetIsWhole := service.ValueOf(target.Start) <= at.Target && !HasLatestValues(*r)
	if r.Outcome == proof.PartitionUnprovable && r.Counts.Unprovable > 0 && targetIsWhole {
		r.Outcome = proof.PartitionFailed
	}
	if r.Outcome != proof.PartitionUnprovable || r.SourceExpired == 0 || r.Counts.Unprovable > 0 {
		return
	}
	unverified := r.SourceExpired - (at.Verified - at.Source)
	inTheirPlace := r.Counts.Foreign + r.Counts.Older - at.Foreign
	offsetsAreRecords := at.Copied > 0 && !at.SourceGaps
	tooFew := inTheirPlace == 0 || offsetsAreRecords && inTheirPlace < unverified
	switch {
	case at.Fault != nil && at.Fault.First < at.Source+r.SourceExpired:
		r.Outcome = proof.PartitionFailed
		r.Reason = at.Fault.Detail
		r.Counts.Missing = at.Fault.Missing
	case unverified > 0 && tooFew && targetIsWhole:
		r.Outcome = proof.PartitionFailed
		r.Counts.Missing = unverified - inTheirPlace
		r.Reason = fmt.Sprintf("the target has no copies of %s, which the source has deleted", english.Count(r.Counts.Missing, "offset"))
	default:
		r.Outcome = proof.PartitionProven
	}
}

// mayContinueFrom reports whether the next comparison may begin at a mark, which may be nil. That comparison will not see the
// removed records before the mark. So an unfinished report is judged by them now, and fails if the connector has skipped them.
func (p *pass) mayContinueFrom(mark *proof.Mark, r *proof.PartitionReport, at statetopic.PartitionProgress) bool {
	if mark == nil || mark.Expired+mark.Unprovable == 0 || isSettled(*r) || IsFault(*r) {
		return true
	}
	logStart := max(at.Source, service.ValueOf(p.source[r.Source].Start))
	followsExpired := mark.Source > logStart && r.SourceExpired == logStart-at.Source
	if !followsExpired || mark.HasFaults() || HasLatestValues(*r) {
		return false
	}
	upToMark := *r
	upToMark.Outcome = proof.PartitionUnprovable
	upToMark.Counts.Unprovable = mark.Unprovable
	upToMark.Counts.Foreign = mark.Foreign
	upToMark.Counts.Older = mark.Older
	judgeUnprovable(&upToMark, at, p.target[r.Target])
	if IsFault(upToMark) && mark.Unprovable == 0 {
		*r = upToMark
	}
	return !IsFault(upToMark)
}

// HasLatestValues reports whether a comparison has covered only the latest value of each key.
func HasLatestValues(r proof.PartitionReport) bool {
	return slices.ContainsFunc(r.Limits, func(l proof.Limit) bool { return l.Kind == proof.LimitLatestValues })
}

// IsFault reports whether a report shows a damaged copy.
func IsFault(r proof.PartitionReport) bool {
	return r.Outcome == proof.PartitionFailed || r.Outcome == proof.PartitionWithoutRecords
}

// lacksRecords reports whether a report has a fault other than copies of records before its start.
func lacksRecords(r proof.PartitionReport) bool {
	onlyEarly := r.Counts.Early > 0 && r.Counts.Early == r.Counts.Faults()
	return IsFault(r) && !onlyEarly
}

// IsComplete reports whether the target has every record up to the report's end.
func IsComplete(r proof.PartitionReport) bool {
	return r.Outcome == proof.PartitionProven || r.Outcome == proof.PartitionNothingToCopy
}

// isSettled reports whether another comparison up to the report's end would find no more.
func isSettled(r proof.PartitionReport) bool {
	return IsComplete(r) || r.Outcome == proof.PartitionWaiting || r.Outcome == proof.PartitionUnprovable
}

// note updates the progress of the compared partitions, with the signs of other writers.
func (p *pass) note(reports []proof.PartitionReport, marks map[offsetmap.TopicPartition]*proof.Mark) {
	byName := TopicsByName(p.topics)
	for _, r := range reports {
		t, partition := byName[r.Source.Topic], r.Source.Partition
		if r.Outcome == proof.PartitionUnread {
			continue
		}
		before := t.Progress.Partitions[partition]
		after := advance(p.Snapshot, before, r, marks[r.Source])
		if sign := p.judgeWriters(t, r, before, &after); sign != "" {
			p.goal.writers[t.Name] = sign
		}
		t.Progress.OtherWriter = p.goal.writers[t.Name]
		t.SetProgress(partition, after)
	}
}

// judgeWriters classifies the new records of a partition that are no first copies. It describes the sign of another writer, or returns "".
func (p *pass) judgeWriters(t *service.Topic, r proof.PartitionReport, before statetopic.PartitionProgress, after *statetopic.PartitionProgress) string {
	foreign := after.Foreign + after.LaterForeign - before.Foreign - before.LaterForeign
	repeated := after.Repeated + after.LaterRepeated - before.Repeated - before.LaterRepeated
	copied := max(after.Copied-before.Copied, after.Verified-before.Verified) // the position does not move while duplicates keep arriving
	_, hasStart := t.Start[r.Source.Partition]
	followsEarlierCopies := !hasStart && before.Copied == 0
	if followsEarlierCopies && t.Adopted {
		after.Excused, after.LaterExcused = after.Repeated, after.LaterRepeated
	}
	// A new leader of the source may lack records that were copied, and never compared.
	lacksOriginals := r.Compacted || r.SourceExpired > 0 || hasNewLeader(t.SourceEpochs, r.Source.Partition, before.SourceEpoch)
	if t.Shared || lacksOriginals || followsEarlierCopies || before.Fault != nil || after.Fault != nil {
		after.Explained += max(0, foreign)
		after.Doubled = 0
		return ""
	}
	switch {
	case foreign > 0:
		return service.DescribeWriter(max(foreign, after.Foreign+after.LaterForeign-after.Explained), r.Target)
	case copied <= 0: // a quiet partition shows nothing
	case repeated <= 0:
		after.Doubled = 0
	default:
		if after.Doubled++; after.Doubled >= doubledPasses {
			return fmt.Sprintf("new records keep arriving twice in %s", r.Target)
		}
		p.isDoubled = true
		p.mayBeDoubled = p.mayBeDoubled || 4*repeated >= copied
	}
	return ""
}

// advance returns the progress of a partition after a comparison. The mark may be nil.
func advance(s *service.Snapshot, at statetopic.PartitionProgress, r proof.PartitionReport, mark *proof.Mark) statetopic.PartitionProgress {
	at.SourceEpoch, at.TargetEpoch = r.Epochs.Source, r.Epochs.Target
	at.Settled = nil
	if at.FirstCopy == nil && at.Copied == 0 && r.Counts.Copied > 0 && !IsFault(r) {
		at.FirstCopy = new(max(at.Source, service.ValueOf(r.First.Source)))
	}
	if IsFault(r) {
		at.Fault = faultOf(s, r, at)
		return at
	}
	end, counts := service.ValueOf(r.End), r.Counts
	if at.Fault != nil {
		if !IsComplete(r) || end <= at.Fault.First {
			return at
		}
		at.Fault = nil // the connector was rewound over it
	}

	before := at
	isSettled, older := isSettled(r), int64(0)
	endsTogether := counts.Later+counts.Undecided == 0 && !HasLatestValues(r)
	switch {
	case isSettled && endsTogether && end >= at.Source && service.ValueOf(r.TargetRead) >= at.Target:
		at.Position = statetopic.Position{Source: end, Target: service.ValueOf(r.TargetRead)}
		at.Copied, at.Repeated, at.Foreign = counts.Copied, counts.Repeated+counts.Older, counts.Foreign
		older = counts.Older
		at.Timestamp = 0
		if mark != nil && mark.Source == end {
			at.Timestamp = mark.Timestamp
		}
	case mark != nil && !mark.HasFaults() && mark.Source > at.Source:
		at.Position = statetopic.Position{Source: mark.Source, Target: mark.Target}
		at.Copied, at.Repeated, at.Foreign = mark.Copied, mark.Repeated+mark.Older, mark.Foreign
		older = mark.Older
		at.Timestamp = mark.Timestamp
	}
	if mark != nil {
		at.Untimed = mark.Untimed
		at.Window = max(at.Window, mark.Window, at.Source-service.Window)
	}
	expired := max(0, r.SourceExpired-(before.Verified-before.Source))
	if isSettled && end > at.Verified {
		at.Uncompared += expired + counts.Unprovable
		at.Verified = end
	} else if !isSettled && mark != nil && at.Source > at.Verified {
		at.Uncompared += expired + mark.Unprovable
	}
	at.Verified = max(at.Verified, at.Source)
	if IsComplete(r) {
		at.Settled = &statetopic.Settled{Target: service.ValueOf(r.TargetRead), LatestValues: HasLatestValues(r), Untimed: r.Untimed}
	}
	at.LaterRepeated = max(0, counts.Repeated+counts.Older-at.Repeated)
	at.Excused += older
	at.LaterExcused = max(0, counts.Older-older)
	at.LaterForeign = max(0, counts.Foreign-at.Foreign)

	read := at.Copied + at.Repeated + at.Foreign - before.Copied - before.Repeated - before.Foreign
	at.SourceGaps = at.SourceGaps || at.Source-before.Source > at.Copied-before.Copied+r.SourceExpired
	at.TargetGaps = at.TargetGaps || at.Target-before.Target > read || HasLatestValues(r)
	if now := s.Now(); now.Sub(at.NextBaseAt) > baseAge {
		at.Base, at.NextBase, at.NextBaseAt = at.NextBase, at.Position, now
	}
	return at
}

// faultOf describes the fault in a report. It keeps the offset of an earlier fault, whose record may have expired since.
func faultOf(s *service.Snapshot, r proof.PartitionReport, at statetopic.PartitionProgress) *statetopic.Fault {
	f := &statetopic.Fault{
		At: s.Now(), Detail: r.Reason, First: FirstLacking(r),
		Missing: r.Counts.Missing, Altered: r.Counts.Altered, OutOfOrder: r.Counts.OutOfOrder,
	}
	if r.Outcome == proof.PartitionWithoutRecords {
		f.Missing = max(1, r.Counts.Missing)
	}
	if f.First < 0 || r.SourceExpired > at.Verified-at.Source && at.Fault == nil {
		f.First = min(at.Verified, at.Source+r.SourceExpired) // only the position was checked for a truncation
	}
	if earlier := at.Fault; earlier != nil && earlier.First < at.Source+r.SourceExpired {
		f.First = earlier.First
	}
	return f
}

// FirstLacking returns the source offset of the first record that the report shows as not copied, or -1.
func FirstLacking(r proof.PartitionReport) int64 {
	var candidates []int64
	for _, e := range r.Examples {
		lacks := e.Fault == proof.Missing || e.Fault == proof.Altered || e.Fault == proof.OutOfOrder
		if lacks && !e.Source.IsNone() {
			candidates = append(candidates, service.ValueOf(e.Source))
		}
	}
	if hasAll := int64(len(candidates)) >= max(1, r.Counts.Faults()+r.Counts.Undecided); HasLatestValues(r) && !hasAll { // its examples are in no order
		return -1
	}
	if len(r.Missing) > 0 {
		candidates = append(candidates, r.Missing[0].From)
	}
	if !r.Waits.IsNone() {
		candidates = append(candidates, service.ValueOf(r.Waits))
	}
	if len(candidates) == 0 {
		return -1
	}
	return slices.Min(candidates)
}

// noteProven records the time for each topic whose partitions are all complete in the reports.
func (p *pass) noteProven(reports []proof.PartitionReport) {
	complete := map[string]int{}
	for _, r := range reports {
		if IsComplete(r) {
			complete[r.Source.Topic]++
		}
	}
	allAreComplete := len(p.topics) >= len(p.Selected(p.Effective()))
	for _, t := range p.topics {
		if complete[t.Name] < len(t.SourceTopic.Partitions) || t.HasFault() {
			allAreComplete = false
			continue
		}
		t.Progress.ProvenAt, t.Progress.Covered = p.goal.at, len(t.SourceTopic.Partitions)
		for _, at := range t.Progress.Partitions {
			if at.Hidden.End > 0 && at.Hidden.VisibleAt.Before(t.Progress.ProvenAt) {
				t.Progress.ProvenAt = at.Hidden.VisibleAt
			}
		}
	}
	if allAreComplete {
		p.Progress.Restarts = statetopic.Restarts{}
	}
}

// FirstNotCopied returns the offset of the first source record that a report does not show on the target.
func FirstNotCopied(r proof.PartitionReport) int64 {
	if first := FirstLacking(r); first >= 0 || HasLatestValues(r) {
		return first
	}
	if r.Counts.Unprovable > 0 || r.Counts.Undecided > 0 {
		return -1
	}
	return min(service.ValueOf(r.End), service.ValueOf(r.SourceRead))
}

// DescribeUncompared describes the offsets that expired before they were compared.
func DescribeUncompared(offsets int64) string {
	return "retention removed " + english.Phrase(offsets, "offset before it was", "offsets before they were") + " compared"
}

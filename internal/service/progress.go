package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file turns the reports of a comparison into the progress of the topics.

const (
	// baseAge is how far back a comparison can recognize a duplicate, at least.
	baseAge = time.Hour
	// DoubledPasses is how many consecutive comparisons must find new copies and new duplicates to show a second
	// writer. A task that replays records after a crash copies nothing new meanwhile, so it affects at most two.
	DoubledPasses = 3
)

func startAt(p statetopic.Position) statetopic.PartitionProgress {
	return statetopic.PartitionProgress{Position: p, Window: p.Source, Verified: p.Source, Base: p, NextBase: p}
}

func (t *topic) setProgress(partition int32, p statetopic.PartitionProgress) {
	if t.progress.Partitions == nil {
		t.progress.Partitions = map[int32]statetopic.PartitionProgress{}
	}
	p.From = t.Start[partition]
	t.progress.Partitions[partition] = p
}

// markOf returns the mark from which a comparison continues. It is nil at the start of a copy.
func markOf(at statetopic.PartitionProgress) *proof.Mark {
	if at.Position == at.Base && at.Window >= at.Source && at.Copied+at.Repeated+at.Foreign == 0 {
		return nil
	}
	m := &proof.Mark{
		Source: at.Source, Window: min(at.Source, max(at.Window, at.Base.Source)), Target: at.Target,
		Read: at.Copied + at.Repeated + at.Foreign, Copied: at.Copied, Repeated: at.Repeated, Foreign: at.Foreign,
		Timestamp: at.Timestamp, Untimed: at.Untimed, First: proof.First{Source: next(at.Base.Source), Target: next(at.Base.Target)},
	}
	m.Trust()
	return m
}

// judgeUnprovable decides a partition in which not every record could be compared. Records that the source has deleted
// need no copy if the target has enough other records in their place. Otherwise the connector has skipped them.
// A doubt that retention does not explain counts as a fault, because only a repair can remove it.
func judgeUnprovable(r *proof.PartitionReport, at statetopic.PartitionProgress, target offsetmap.Range) {
	targetIsWhole := valueOf(target.Start) <= at.Target && !hasLatestValues(*r)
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
		r.Reason = fmt.Sprintf("the source deleted %s before the connector copied them", english.Count(r.Counts.Missing, "offset"))
	default:
		r.Outcome = proof.PartitionProven
	}
}

func hasLatestValues(r proof.PartitionReport) bool {
	return slices.ContainsFunc(r.Limits, func(l proof.Limit) bool { return l.Kind == proof.LimitLatestValues })
}

func isFault(r proof.PartitionReport) bool {
	return r.Outcome == proof.PartitionFailed || r.Outcome == proof.PartitionWithoutRecords || r.Recreated
}

// isComplete reports whether the target has every record up to the report's end.
func isComplete(r proof.PartitionReport) bool {
	return r.Outcome == proof.PartitionProven || r.Outcome == proof.PartitionNothingToCopy || r.Outcome == proof.PartitionWaiting
}

// note updates the progress of the compared partitions, and adds the signs of other writers to v.
func (s *state) note(v *Verification, topics []*topic, reports []proof.PartitionReport, marks []proof.PartitionMark) {
	byName := topicsByName(topics)
	markOf := map[offsetmap.TopicPartition]*proof.Mark{}
	for _, m := range marks {
		markOf[m.Source] = &m.Mark
	}
	for _, r := range reports {
		byName[r.Source.Topic].progress.OtherWriter = ""
	}
	for _, r := range reports {
		t, partition := byName[r.Source.Topic], r.Source.Partition
		before := t.progress.Partitions[partition]
		after := s.advance(before, r, markOf[r.Source])

		_, hasStart := t.Start[partition]
		followsEarlierCopies := !hasStart && before.Copied == 0
		v.Shared[r.Source] = t.Shared || r.Compacted || r.SourceExpired > 0 || followsEarlierCopies || before.Fault != nil || after.Fault != nil
		foreign := after.Foreign + after.LaterForeign - before.Foreign - before.LaterForeign
		repeated := after.Repeated + after.LaterRepeated - before.Repeated - before.LaterRepeated
		after.Doubled = 0
		hasNewCopies := after.Copied > before.Copied || after.Verified > before.Verified // the position does not move while duplicates keep arriving
		if repeated > 0 && hasNewCopies && before.Fault == nil {
			after.Doubled = before.Doubled + 1
		}
		sign := ""
		switch {
		case v.Shared[r.Source]:
		case foreign > 0:
			sign = fmt.Sprintf("another producer has written %s to %s", english.Count(foreign, "record"), r.Target)
		case after.Doubled >= DoubledPasses:
			sign = fmt.Sprintf("new records keep arriving twice in %s", r.Target)
		case after.Doubled > 0:
			v.doubled = true
		}
		if sign != "" {
			t.progress.OtherWriter = sign
			v.OtherWriters = append(v.OtherWriters, sign)
		}
		t.setProgress(partition, after)
	}
}

// isDoubled reports whether new records keep arriving twice in any of the topic's partitions.
func (t *topic) isDoubled() bool {
	for _, at := range t.progress.Partitions {
		if at.Doubled >= DoubledPasses {
			return true
		}
	}
	return false
}

// advance returns the progress of a partition after a comparison. The mark may be nil.
func (s *state) advance(at statetopic.PartitionProgress, r proof.PartitionReport, mark *proof.Mark) statetopic.PartitionProgress {
	if isFault(r) {
		at.Fault = s.faultOf(r, at)
		return at
	}
	end, counts := valueOf(r.End), r.Counts
	if at.Fault != nil {
		if !isComplete(r) || end <= at.Fault.First {
			return at
		}
		at.Fault = nil // the connector was rewound over it
	}

	before := at
	isSettled := isComplete(r) || r.Outcome == proof.PartitionUnprovable
	endsTogether := counts.Later+counts.Undecided == 0 && !hasLatestValues(r)
	switch {
	case isSettled && endsTogether && end >= at.Source && valueOf(r.TargetRead) >= at.Target:
		at.Position = statetopic.Position{Source: end, Target: valueOf(r.TargetRead)}
		at.Copied, at.Repeated, at.Foreign = counts.Copied, counts.Repeated+counts.Older, counts.Foreign
		at.Timestamp = 0
		if mark != nil && mark.Source == end {
			at.Timestamp = mark.Timestamp
		}
	case mark != nil && !mark.HasFaults() && mark.Source > at.Source && (isSettled || mark.Expired == 0):
		at.Position = statetopic.Position{Source: mark.Source, Target: mark.Target}
		at.Copied, at.Repeated, at.Foreign = mark.Copied, mark.Repeated+mark.Older, mark.Foreign
		at.Timestamp = mark.Timestamp
	}
	if mark != nil {
		at.Untimed = mark.Untimed
		at.Window = max(at.Window, mark.Window, at.Source-window)
	}
	if isSettled && end > at.Verified {
		at.Uncompared += max(0, r.SourceExpired-(before.Verified-before.Source)) + counts.Unprovable
		at.Verified = end
	}
	at.Verified = max(at.Verified, at.Source)
	at.LaterRepeated = max(0, counts.Repeated+counts.Older-at.Repeated)
	at.LaterForeign = max(0, counts.Foreign-at.Foreign)

	read := at.Copied + at.Repeated + at.Foreign - before.Copied - before.Repeated - before.Foreign
	at.SourceGaps = at.SourceGaps || at.Source-before.Source > at.Copied-before.Copied+r.SourceExpired
	at.TargetGaps = at.TargetGaps || at.Target-before.Target > read || hasLatestValues(r)
	if now := s.Now(); now.Sub(at.NextBaseAt) > baseAge {
		at.Base, at.NextBase, at.NextBaseAt = at.NextBase, at.Position, now
	}
	return at
}

// faultOf describes the fault in a report. It keeps the offset of an earlier fault, whose record may have expired since.
func (s *state) faultOf(r proof.PartitionReport, at statetopic.PartitionProgress) *statetopic.Fault {
	f := &statetopic.Fault{
		At: s.Now(), Detail: r.Reason, First: firstLacking(r), Truncated: r.Recreated,
		Missing: r.Counts.Missing, Altered: r.Counts.Altered, OutOfOrder: r.Counts.OutOfOrder,
	}
	if r.Outcome == proof.PartitionWithoutRecords {
		f.Missing = max(1, r.Counts.Missing)
	}
	if f.First < 0 || r.SourceExpired > at.Verified-at.Source && at.Fault == nil {
		f.First = at.Verified
	}
	if earlier := at.Fault; earlier != nil && earlier.First < at.Source+r.SourceExpired {
		f.First = earlier.First
	}
	return f
}

// firstLacking returns the source offset of the first record that the report shows as not copied, or -1.
func firstLacking(r proof.PartitionReport) int64 {
	if hasLatestValues(r) { // its examples are in no order
		return -1
	}
	var candidates []int64
	if len(r.Missing) > 0 {
		candidates = append(candidates, r.Missing[0].From)
	}
	for _, e := range r.Examples {
		lacks := e.Fault == proof.Missing || e.Fault == proof.Altered || e.Fault == proof.OutOfOrder
		if lacks && !e.Source.IsNone() {
			candidates = append(candidates, valueOf(e.Source))
		}
	}
	if !r.Waits.IsNone() {
		candidates = append(candidates, valueOf(r.Waits))
	}
	if len(candidates) == 0 {
		return -1
	}
	return slices.Min(candidates)
}

// noteProven records the time for each topic whose partitions are all complete in the reports.
func (s *state) noteProven(topics []*topic, reports []proof.PartitionReport) {
	complete := map[string]int{}
	for _, r := range reports {
		if isComplete(r) {
			complete[r.Source.Topic]++
		}
	}
	for _, t := range topics {
		if !t.isDeleted() && complete[t.name] == len(t.source.Partitions) {
			t.progress.ProvenAt = s.Now()
		}
	}
}

// saveProgress keeps the progress of the topics, and writes it to the store.
func (s *state) saveProgress(ctx context.Context, topics []*topic) {
	for _, t := range topics {
		ids := t.withIDs()
		t.progress.ID, t.progress.TargetID = ids.ID, ids.TargetID
		s.progress.Topics[t.name] = t.progress
	}
	if s.Store != nil {
		s.saveQuietly(ctx, s.Store.SaveProgress(ctx, s.record.Key, s.progress))
	}
}

// saveQuietly logs the error of a write that only saves work later. The status names a store that is denied.
func (s *state) saveQuietly(ctx context.Context, err error) {
	if err != nil && !errors.Is(err, statetopic.ErrDenied) && ctx.Err() == nil {
		s.Log.WarnContext(ctx, "the progress of the comparison could not be saved", "connector", s.Name, "error", err)
	}
}

// A Comparison is one that the caller has made from the start of a cutover's topics.
type Comparison struct {
	Origin string // see [statetopic.Record]
	proof.Report
	Marks []proof.PartitionMark
	// Whole is false if the comparison has ended before the source's end offsets.
	Whole bool
	// OtherWriter and Doubt are those of [statetopic.TopicProgress] and [statetopic.Progress].
	OtherWriter, Doubt string
}

// Note saves what a cutover's proof has found, as if [Connector.Verify] had found it. It saves nothing
// after a repair, because the copy has had another start then.
func (c *Connector) Note(ctx context.Context, done Comparison) error {
	s, err := c.read(ctx)
	if err != nil {
		return err
	}
	if s.record.Origin != done.Origin || !s.record.Phase.InService() || !s.record.RepairedAt.IsZero() {
		return nil
	}
	if err := s.saveKnown(ctx); err != nil {
		return err
	}
	topics := slices.DeleteFunc(s.topics(s.effective()), func(t *topic) bool { return t.Epoch != done.Origin || t.Adopted || t.replacement() != "" })
	byName := topicsByName(topics)
	var reports []proof.PartitionReport
	unnoted := map[string]bool{}
	for _, r := range done.Partitions {
		t := byName[r.Source.Topic]
		if t == nil || r.TargetEnd.IsNone() || r.Outcome == proof.PartitionUnprovable {
			unnoted[r.Source.Topic] = true
			continue
		}
		if !done.Whole && isComplete(r) {
			r.Outcome = proof.PartitionPending
		}
		at, found := t.progress.Partitions[r.Source.Partition]
		if !found || isFault(r) && firstLacking(r) < at.Source {
			t.setProgress(r.Source.Partition, startAt(statetopic.Position{Source: valueOf(r.Next), Target: valueOf(r.TargetEnd)}))
		}
		reports = append(reports, r)
	}
	s.note(&Verification{Shared: map[offsetmap.TopicPartition]bool{}}, topics, reports, done.Marks)
	if done.Whole {
		s.noteProven(topics, slices.DeleteFunc(slices.Clone(done.Partitions), isFault))
	}
	for _, t := range topics {
		// Each round of a follower is a new proof, so only the progress shows duplicates that keep arriving.
		if done.OtherWriter != "" || !t.isDoubled() {
			t.progress.OtherWriter = done.OtherWriter
		}
	}
	s.progress.Doubt = done.Doubt
	s.saveProgress(ctx, topics)

	// The status compares the end offsets with the progress, so progress that the proof cannot continue must not stay behind.
	behind := slices.DeleteFunc(s.topics(s.effective()), func(t *topic) bool { return !unnoted[t.name] || len(t.progress.Partitions) == 0 })
	if len(behind) == 0 {
		return nil
	}
	if _, err := s.compare(ctx, behind, map[offsetmap.TopicPartition]int64{}, VerifyOptions{Round: true}, quietPass); err != nil {
		return err
	}
	s.saveProgress(ctx, behind)
	return nil
}

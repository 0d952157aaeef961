package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A pass is one comparison of some topics.
type pass struct {
	*state
	topics []*topic
	goal   *goal
	o      VerifyOptions

	source, target                 map[offsetmap.TopicPartition]offsetmap.Range
	stored                         offsets                 // nil if they could not be read
	sourceSettings, targetSettings map[string]proof.Topic  // see settings
	skipped                        []proof.PartitionReport // of the partitions that are not compared

	// isDoubled says that a partition has new copies and new duplicates, and mayBeDoubled that those are as many as a second copier makes.
	isDoubled, mayBeDoubled bool
	// isCutShort says that the comparison has used all its time.
	isCutShort bool
}

func (s *state) newPass(topics []*topic, g *goal, o VerifyOptions) *pass {
	return &pass{state: s, topics: topics, goal: g, o: o}
}

// compare makes one pass, and updates the progress of the topics. An election can make it repeat the pass.
func (s *state) compare(ctx context.Context, topics []*topic, g *goal, o VerifyOptions, within time.Duration) (*Verification, error) {
	deadline := time.Now().Add(within)
	p := s.newPass(topics, g, o)
	if err := p.measure(ctx); err != nil {
		return nil, err
	}
	// The run checks its own positions. This call is for the partitions that it skips, because they have a fault.
	_ = s.checkPositions(ctx, topics, func(t *topic, partition int32) (source, target int64) {
		return valueOf(p.source[t.sourceOf(partition)].End), valueOf(p.target[t.targetOf(partition)].End)
	})
	var due []proof.Partition
	for _, t := range topics {
		for _, partition := range t.source.Partitions {
			due = append(due, p.prepare(ctx, t, partition)...)
			// No record can confirm a position without copies, so only the epochs will show a truncation.
			if at, known := t.position(partition); o.offsetsOnly && known && at.Copied == 0 && at.SourceEpoch == nil {
				t.saveEpochs(partition, at)
			}
		}
	}
	reports, marks, err := p.run(ctx, due, within)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(reports, func(r proof.PartitionReport) bool { return r.SourceExpired > 0 }) {
		// The target's retention may have deleted their copies during the run.
		if target, err := kafkaread.Ranges(ctx, p.Target.Admin, targetNames(topics)...); err == nil {
			p.target = target
		}
	}
	byName := topicsByName(topics)
	for i, r := range reports {
		t := byName[r.Source.Topic]
		if r.Recreated {
			s.diverge(t, r.Source.Partition, r.Divergence)
		}
		judgeUnprovable(&reports[i], t.progress.Partitions[r.Source.Partition], p.target[r.Target])
		if r.MustRepeat && isSettled(reports[i]) {
			reports[i].Outcome = proof.PartitionPending
			reports[i].Reason = "the source or target partition got a new leader, so the next comparison checks it again"
		}
		if r.MustRepeat || !p.mayContinueFrom(marks[r.Source], &reports[i], t.progress.Partitions[r.Source.Partition]) {
			delete(marks, r.Source)
		}
	}
	p.note(reports, marks)
	mustRepeat := slices.ContainsFunc(reports, func(r proof.PartitionReport) bool { return r.MustRepeat })
	if mustRepeat && !p.isCutShort && o.repeats < mostRepeats {
		o.repeats++
		if v, err := s.compare(ctx, topics, g, o, max(time.Until(deadline), quietPass)); err == nil { // otherwise this pass counts
			v.isDoubled = v.isDoubled || p.isDoubled
			v.mayBeDoubled = v.mayBeDoubled || p.mayBeDoubled
			return v, nil
		}
	}
	p.noteBehind(ctx, due, reports)
	reports = append(reports, p.skipped...)
	for _, r := range reports {
		s.checkStored(byName[r.Source.Topic], r.Source.Partition, p.stored[r.Source], p.source[r.Source])
	}
	var again []proof.PartitionReport
	if whole := collect.Without(topics, func(t *topic) bool { return !o.rereads(t) }); len(whole) > 0 {
		again, err = s.reread(ctx, whole, o)
	} else if !o.Round {
		err = s.locate(ctx, topics, within)
	}
	return p.conclude(reports, again), err
}

// measure reads Connect's offsets, then the target's, and then the source's. So every record below
// a stored offset is on the target as measured, and every copy there is of a record in the source as measured.
func (p *pass) measure(ctx context.Context) (err error) {
	if p.exists {
		// Without them, the loss of a partition's last records shows only when a later record arrives.
		if p.stored, err = p.readOffsets(ctx); err != nil && p.o.Committed {
			return fmt.Errorf("read the connector's offsets: %w", err)
		}
	}
	var unmeasured *kafkaread.UnmeasuredError
	p.target, err = kafkaread.Ranges(ctx, p.Target.Admin, targetNames(p.topics)...)
	if err != nil && !errors.As(err, &unmeasured) {
		return fmt.Errorf("read the target's offsets: %w", err)
	}
	p.source, err = kafkaread.Ranges(ctx, p.Source.Admin, sourceNames(p.topics)...)
	if err != nil && !errors.As(err, &unmeasured) {
		return fmt.Errorf("read the source's offsets: %w", err)
	}
	return nil
}

// readableEnd returns the source offset up to which the connector can read.
func (s *state) readableEnd(r offsetmap.Range) int64 {
	if isolationOf(s.effective()) == offsetmap.ReadCommitted {
		return valueOf(r.Stable)
	}
	return valueOf(r.End)
}

// canCompare reports whether both logs of a partition can be compared, and sets the end of its comparison. Otherwise it notes why not.
func (p *pass) canCompare(t *topic, partition int32) bool {
	tp := t.sourceOf(partition)
	source, target := p.source[tp], p.target[t.targetOf(partition)]
	if _, fixed := p.goal.ends[tp]; !fixed && p.readableEnd(source) >= 0 {
		p.goal.ends[tp] = p.readableEnd(source)
		if p.o.Committed {
			p.goal.ends[tp] = min(p.readableEnd(source), max(0, valueOf(p.stored[tp].Next())))
		}
	}
	skip := func(result proof.PartitionOutcome, reason string) bool {
		p.skipped = append(p.skipped, proof.PartitionReport{Source: tp, Target: t.targetOf(partition), End: source.End, Outcome: result, Reason: reason})
		return false
	}
	switch {
	case t.replacement() != "":
		return skip(proof.PartitionFailed, t.replacement())
	case source.Start.IsNone() || p.readableEnd(source) < 0:
		return skip(proof.PartitionUnread, "the source's offsets could not be read")
	case t.Target == "":
		return skip(proof.PartitionUnread, unknownTarget)
	case !t.target.Has(partition) && (source.Empty() || p.o.Committed && p.goal.ends[tp] <= t.Start[partition].Source):
		return skip(proof.PartitionNothingToCopy, "")
	case !t.target.Has(partition):
		stall := preflight.MissingPartitions(p.effective(), t.name, len(t.source.Partitions), len(t.target.Partitions))
		return skip(proof.PartitionPending, cmp.Or(stall, "the target does not have this partition yet; MirrorMaker 2 creates it within refresh.topics.interval.seconds"))
	case target.Start.IsNone() || target.End.IsNone():
		return skip(proof.PartitionUnread, "the target's offsets could not be read")
	}
	return true
}

// prepare returns what to compare of a partition, which may be nothing.
func (p *pass) prepare(ctx context.Context, t *topic, partition int32) []proof.Partition {
	tp := t.sourceOf(partition)
	_, wasFixed := p.goal.ends[tp]
	if !p.canCompare(t, partition) {
		return nil
	}
	at := p.positionOf(ctx, t, partition, p.source[tp], p.target[t.targetOf(partition)])
	hidden := proof.HiddenIn(p.source[tp], isolationOf(p.effective()))
	at.SourceGaps = at.SourceGaps || hidden.From < hidden.To // the transaction will end with a marker
	if !wasFixed && !p.o.Committed {
		at.Hidden = p.hiddenSince(t, tp, at.Hidden, hidden)
	}
	t.setProgress(partition, at)
	if isSticky(at.Fault) || at.Fault != nil && p.o.Round || at.Fault == nil && p.o.offsetsOnly {
		p.skipped = append(p.skipped, t.lastReport(partition))
		return nil
	}
	hasSameLeaders := at.SourceEpoch != nil && at.TargetEpoch != nil && !t.hasNewLeader(partition, at)
	if p.o.Committed && hasSameLeaders && at.Fault == nil && at.Source >= p.goal.ends[tp] {
		p.skipped = append(p.skipped, t.verifiedReport(partition))
		return nil
	}
	if p.o.Round && p.isUnchanged(t, partition, at) {
		t.progress.OtherWriter = p.goal.writers[t.name]
		p.skipped = append(p.skipped, t.settledReport(partition))
		return nil
	}
	one := p.partitionAt(t, partition, at, p.goal.ends[tp])
	if p.goal.ends[tp] == p.readableEnd(p.source[tp]) {
		one.Committed, one.Written = valueOf(p.stored[tp].Next()), valueOf(p.target[one.Target].Stable)
	}
	if p.o.Round && at.Settled != nil && !t.progress.ProvenAt.IsZero() {
		one.LatestAgreed, one.Age = true, min(one.Age, p.Now().Sub(t.progress.ProvenAt))
	}
	if at.Hidden.End > 0 && at.Hidden.VisibleAt.Before(p.goal.at) {
		one.Hidden = hidden
	}
	return []proof.Partition{one}
}

// isUnchanged reports whether both logs of a partition are as its last comparison has found them.
func (p *pass) isUnchanged(t *topic, partition int32, at statetopic.PartitionProgress) bool {
	isInEpoch := func(epochs []int32, epoch *int32) bool {
		return int(partition) < len(epochs) && epochs[partition] == *cmp.Or(epoch, new(int32(-1)))
	}
	return at.Settled != nil && isInEpoch(t.sourceEpochs, at.SourceEpoch) && isInEpoch(t.targetEpochs, at.TargetEpoch) &&
		valueOf(p.source[t.sourceOf(partition)].End) == at.Verified && valueOf(p.target[t.targetOf(partition)].End) == at.Settled.Target
}

// hiddenSince returns what is known of the offsets that an open transaction hides now.
func (p *pass) hiddenSince(t *topic, tp offsetmap.TopicPartition, seen statetopic.Hidden, now proof.OffsetRun) statetopic.Hidden {
	if now.From >= now.To {
		return statetopic.Hidden{}
	}
	if hasEnded := now.From >= seen.End; hasEnded {
		seen = statetopic.Hidden{End: now.To, Since: p.goal.at, VisibleAt: cmp.Or(seen.Since, t.progress.ProvenAt)}
	}
	switch awaited := p.goal.hidden[tp]; {
	case now.From < awaited.To, p.Now().Sub(seen.Since) >= longestTransaction:
		seen.Overdue = true
	case p.goal.hidden != nil: // it began during the wait for the others
		seen.VisibleAt = p.goal.at
	}
	return seen
}

// partitionAt describes the comparison of a partition from a position up to a source offset.
func (s *state) partitionAt(t *topic, partition int32, at statetopic.PartitionProgress, end int64) proof.Partition {
	p := proof.Partition{
		Source: t.sourceOf(partition), Next: next(at.Base.Source), End: next(max(end, at.Source)), Target: t.targetOf(partition), TargetEnd: next(at.Base.Target),
		OtherWriters: t.Shared, LatestValues: t.LatestValues, ChecksMark: true, NoTopicID: t.source.ID == noID || t.target.ID == noID,
		Age: s.Now().Sub(s.record.ChangedAt), GivenUp: t.Repaired[partition].GivenUp(), GivenUpBelow: at.From.Target,
	}
	isAtStart := at.Position == at.Base && at.Window >= at.Source && at.Copied+at.Repeated+at.Foreign == 0
	if isAtStart {
		p.StartEpochs = proof.Epochs{Source: at.SourceEpoch, Target: at.TargetEpoch}
	} else {
		p.From = markOf(at)
	}
	return p
}

func (s *state) proofOptions(within time.Duration) proof.Options {
	return proof.Options{
		Source: proof.Cluster{Options: s.Source.Options, Admin: s.Source.Admin, Isolation: isolationOf(s.effective())},
		Target: proof.Cluster{Options: s.Target.Options, Admin: s.Target.Admin, Isolation: offsetmap.ReadCommitted},
		Bound:  within, Quiet: quietPass, Interval: 250 * time.Millisecond, Window: window, Lookback: -1, StampsUntimed: true, OmitsLag: true,
	}
}

// run compares partitions.
func (p *pass) run(ctx context.Context, due []proof.Partition, within time.Duration) ([]proof.PartitionReport, map[offsetmap.TopicPartition]*proof.Mark, error) {
	if len(due) == 0 {
		return nil, nil, nil
	}
	o := p.proofOptions(within)
	o.Partitions, o.Pace, o.Progress = due, p.o.Pace, p.o.Progress
	var marks []proof.PartitionMark
	o.Marks = func(last []proof.PartitionMark) { marks = last }
	if o.Incremental = p.o.Round; o.Incremental {
		o.Source.Topics, o.Target.Topics = p.settings(ctx)
		o.Source.Ranges, o.Target.Ranges = p.source, p.target
	}
	began := time.Now()
	report, err := proof.Run(ctx, o)
	p.isCutShort = time.Since(began) >= within
	if err != nil {
		return nil, nil, err
	}
	if slices.ContainsFunc(report.Partitions, proof.WaitsForRecords) && p.stored != nil {
		targets, _ := kafkaread.Ranges(ctx, p.Target.Admin, targetNames(p.topics)...) // a partition that is not measured keeps waiting
		proof.FindWithoutRecords(report.Partitions, p.stored, targets)
	}
	return report.Partitions, bySource(marks), nil
}

func bySource(marks []proof.PartitionMark) map[offsetmap.TopicPartition]*proof.Mark {
	all := map[offsetmap.TopicPartition]*proof.Mark{}
	for _, m := range marks {
		all[m.Source] = &m.Mark
	}
	return all
}

// positionOf returns where the comparison of a partition continues.
func (p *pass) positionOf(ctx context.Context, t *topic, partition int32, source, target offsetmap.Range) statetopic.PartitionProgress {
	logStart := valueOf(source.Start)
	_, found := t.progress.Partitions[partition]
	if _, isRepaired := t.Repaired[partition]; t.Adopted && (!found && !isRepaired || t.progress.Since.IsZero()) {
		t.progress.Since = p.Now()
	}
	if at, known := t.position(partition); known {
		return at
	}
	if !t.Adopted {
		return startAt(statetopic.Position{Source: logStart, Target: valueOf(target.Start)})
	}
	// The copies of the records from Connect's offset on may still arrive. They are recognized as repeated. A compacted topic may be
	// compared by its latest values from the base on, so its base must not precede the copies that are searched.
	at := startAt(statetopic.Position{Source: p.readableEnd(source), Target: valueOf(target.End)})
	sources, _ := p.settings(ctx)
	if settings, known := sources[t.name]; known && !settings.Compacted {
		at.Base.Source = min(at.Source, max(logStart, valueOf(p.stored[t.sourceOf(partition)].Next())))
		at.NextBase = at.Base
		at.Window = max(at.Base.Source, at.Source-window)
	}
	return at
}

// conclude returns the result of the pass. again has the reports of the earlier records, if those were compared again.
func (p *pass) conclude(reports, again []proof.PartitionReport) *Verification {
	v := &Verification{
		Record: p.record, Expected: map[offsetmap.TopicPartition]bool{}, TopicIDs: map[string]offsetmap.TopicID{}, isDoubled: p.isDoubled, mayBeDoubled: p.mayBeDoubled,
	}
	whole := map[offsetmap.TopicPartition]proof.PartitionReport{}
	for _, r := range again {
		whole[r.Source] = r
	}
	// A repair or a new copy may have moved the start back during this pass, so that the first copies look foreign. The next pass counts again.
	startMayMove := p.record.Pending != nil && p.isUpdating() && (p.record.Pending.Creates || p.record.Pending.Repairs)
	byName := topicsByName(p.topics)
	for i, r := range reports {
		t := byName[r.Source.Topic]
		v.TopicIDs[t.name] = t.source.ID
		at, found := t.progress.Partitions[r.Source.Partition]
		if !found || t.replacement() != "" {
			continue
		}
		if reread, found := whole[r.Source]; found {
			if r = reread; r.Outcome == proof.PartitionUnprovable && r.Counts.Unprovable == 0 { // the target also has the copies of expired records
				r.Outcome, r.Reason = proof.PartitionProven, ""
			}
			p.goal.rereading = p.goal.rereading || !isComplete(r)
			if reports[i].MustRepeat && isComplete(r) { // no position covers the new records yet
				r = reports[i]
			}
		}
		v.Uncompared += at.Uncompared
		reports[i] = p.withProgress(t, at, r)
		v.Expected[r.Source] = r.Compacted || startMayMove || p.foreignIn(t, r.Source.Partition) == 0
	}
	slices.SortFunc(reports, func(a, b proof.PartitionReport) int { return a.Source.Compare(b.Source) })
	if !p.o.Committed {
		p.noteProven(reports)
	}
	v.Report = proof.Conclude(reports)
	return v
}

// withProgress corrects a report by what is known from before its comparison.
func (p *pass) withProgress(t *topic, at statetopic.PartitionProgress, r proof.PartitionReport) proof.PartitionReport {
	partition := r.Source.Partition
	switch isVisible := isComplete(r) || r.Outcome == proof.PartitionWaiting; {
	case isSticky(at.Fault), isFault(r) != (at.Fault != nil):
		r = t.lastReport(partition)
	case isVisible && at.Hidden.Overdue && !p.o.Committed:
		r.Outcome = proof.PartitionWaiting
		r.Reason = proof.HiddenReason(proof.OffsetRun{From: valueOf(r.End), To: at.Hidden.End}, p.Now().Sub(at.Hidden.Since).Round(time.Second))
	case r.Outcome == proof.PartitionWaiting:
		r.Outcome = proof.PartitionNothingToCopy
	}
	r.Counts.Repeated, r.Counts.Older = t.duplicates(partition), 0
	repaired, isRepaired := t.Repaired[partition]
	if first := cmp.Or(repaired.FirstCopy, at.FirstCopy); first != nil {
		r.First.Source = next(*first)
	}
	if at.Uncompared > 0 && r.Outcome == proof.PartitionProven {
		r.Reason = describeUncompared(at.Uncompared)
		r.Limits = append(slices.Clip(r.Limits), proof.Limit{Kind: proof.LimitDeletedStart, Count: at.Uncompared})
	}
	if t.isPartial() && isComplete(r) && r.Reason == "" && !p.o.rereads(t) {
		r.Reason = "the state topic does not have the start of this copy, so its earlier records are not compared"
	}
	if isRepaired && r.Outcome == proof.PartitionProven && r.Reason == "" && !p.o.FromStart {
		r.Reason = fmt.Sprintf("since a repair, the records are counted from offset %d", at.From.Source)
	}
	return r
}

// lastReport describes a partition by its progress alone.
func (t *topic) lastReport(partition int32) proof.PartitionReport {
	at := t.progress.Partitions[partition]
	r := proof.PartitionReport{
		Source: t.sourceOf(partition), Target: t.targetOf(partition), Next: next(at.Base.Source), End: next(at.Verified),
		Outcome: proof.PartitionPending, Reason: "the new records have not been compared yet", Counts: proof.Counts{Source: at.Copied, Copied: at.Copied},
	}
	if at.FirstCopy != nil {
		r.First.Source = next(*at.FirstCopy)
	}
	if f := at.Fault; f != nil {
		r.Outcome, r.Reason = proof.PartitionFailed, f.Detail
		if isSticky(f) {
			r.Counts.Copied = max(0, at.Copied-f.Missing-f.Altered)
		}
		r.Counts.Missing, r.Counts.Altered, r.Counts.OutOfOrder = f.Missing, f.Altered, f.OutOfOrder
		r.Counts.Source = r.Counts.Copied + f.Missing + f.Altered
	}
	return r
}

// verifiedReport is lastReport for a partition whose later records need no comparison.
func (t *topic) verifiedReport(partition int32) proof.PartitionReport {
	r := t.lastReport(partition)
	switch {
	case isFault(r):
	case r.Counts.Copied == 0:
		r.Outcome, r.Reason = proof.PartitionNothingToCopy, ""
	case t.Removed:
		r.Outcome, r.Reason = proof.PartitionProven, "the topic was removed from the connector, so its later records are not compared"
	default:
		r.Outcome, r.Reason = proof.PartitionProven, ""
	}
	return r
}

// settledReport is the report of a partition that has not changed since a comparison settled it.
func (t *topic) settledReport(partition int32) proof.PartitionReport {
	at, r := t.progress.Partitions[partition], t.verifiedReport(partition)
	r.Counts.Foreign, r.Untimed, r.Moved = at.Foreign+at.LaterForeign, at.Settled.Untimed, at.Copied > 0
	if at.Copied > 0 {
		r.Limits = []proof.Limit{{Kind: proof.LimitResumed, Count: at.Copied}}
	}
	if r.Compacted = at.Settled.LatestValues; r.Compacted {
		r.Outcome, r.Limits = proof.PartitionProven, append(r.Limits, proof.Limit{Kind: proof.LimitLatestValues})
	}
	return r
}

func topicsByName(topics []*topic) map[string]*topic {
	byName := map[string]*topic{}
	for _, t := range topics {
		byName[t.name] = t
	}
	return byName
}

// settings returns the settings of the topics. It asks at its first call.
func (p *pass) settings(ctx context.Context) (sources, targets map[string]proof.Topic) {
	if p.sourceSettings == nil && p.targetSettings == nil {
		p.sourceSettings, p.targetSettings = p.Source.describe(ctx, sourceNames(p.topics)), p.Target.describe(ctx, targetNames(p.topics))
	}
	return p.sourceSettings, p.targetSettings
}

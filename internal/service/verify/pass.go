package verify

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
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A pass is one comparison of some topics.
type pass struct {
	*service.Snapshot
	topics []*service.Topic
	goal   *Goal
	o      Options

	source, target                 map[offsetmap.TopicPartition]offsetmap.Range
	stored                         service.Offsets         // nil if they could not be read
	sourceSettings, targetSettings map[string]proof.Topic  // see settings
	skipped                        []proof.PartitionReport // of the partitions that are not compared

	// isDoubled says that a partition has new copies and new duplicates, and mayBeDoubled that those are as many as a second copier makes.
	isDoubled, mayBeDoubled bool
	// isCutShort says that the comparison has used all its time.
	isCutShort bool
}

func newPass(s *service.Snapshot, topics []*service.Topic, g *Goal, o Options) *pass {
	return &pass{Snapshot: s, topics: topics, goal: g, o: o}
}

// Compare makes one pass, and updates the progress of the topics. An election can make it repeat the pass.
func Compare(ctx context.Context, s *service.Snapshot, topics []*service.Topic, g *Goal, o Options, within time.Duration) (*Result, error) {
	deadline := time.Now().Add(within)
	p := newPass(s, topics, g, o)
	if err := p.measure(ctx); err != nil {
		return nil, err
	}
	// The run checks its own positions. This call is for the partitions that it skips, because they have a fault.
	_ = CheckPositions(ctx, s, topics, func(t *service.Topic, partition int32) (source, target int64) {
		return service.ValueOf(p.source[t.SourceOf(partition)].End), service.ValueOf(p.target[t.TargetOf(partition)].End)
	})
	var due []proof.Partition
	for _, t := range topics {
		for _, partition := range t.SourceTopic.Partitions {
			due = append(due, p.prepare(ctx, t, partition)...)
			// No record can confirm a position without copies, so only the epochs will show a truncation.
			if at, known := t.Position(partition); o.OffsetsOnly && known && at.Copied == 0 && at.SourceEpoch == nil {
				saveEpochs(t, partition, at)
			}
		}
	}
	reports, marks, err := p.run(ctx, due, within)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(reports, func(r proof.PartitionReport) bool { return r.SourceExpired > 0 }) {
		// The target's retention may have deleted their copies during the run.
		if target, err := kafkaread.Ranges(ctx, p.Target.Admin, service.TargetNames(topics)...); err == nil {
			p.target = target
		}
	}
	byName := TopicsByName(topics)
	for i, r := range reports {
		t := byName[r.Source.Topic]
		if r.Recreated {
			diverge(s, t, r.Source.Partition, r.Divergence)
		}
		judgeUnprovable(&reports[i], t.Progress.Partitions[r.Source.Partition], p.target[r.Target])
		if r.MustRepeat && isSettled(reports[i]) {
			reports[i].Outcome = proof.PartitionPending
			reports[i].Reason = "the source or target partition got a new leader, so the next comparison checks it again"
		}
		if r.MustRepeat || !p.mayContinueFrom(marks[r.Source], &reports[i], t.Progress.Partitions[r.Source.Partition]) {
			delete(marks, r.Source)
		}
	}
	p.note(reports, marks)
	mustRepeat := slices.ContainsFunc(reports, func(r proof.PartitionReport) bool { return r.MustRepeat })
	if mustRepeat && !p.isCutShort && o.repeats < service.MostRepeats {
		o.repeats++
		if v, err := Compare(ctx, s, topics, g, o, max(time.Until(deadline), service.QuietPass)); err == nil { // otherwise this pass counts
			v.isDoubled = v.isDoubled || p.isDoubled
			v.mayBeDoubled = v.mayBeDoubled || p.mayBeDoubled
			return v, nil
		}
	}
	p.noteBehind(ctx, due, reports)
	reports = append(reports, p.skipped...)
	for _, r := range reports {
		checkStored(s, byName[r.Source.Topic], r.Source.Partition, p.stored[r.Source], p.source[r.Source])
	}
	var again []proof.PartitionReport
	if whole := collect.Without(topics, func(t *service.Topic) bool { return !o.rereads(t) }); len(whole) > 0 {
		again, err = reread(ctx, s, whole, o)
	} else if !o.Round {
		err = locate(ctx, s, topics, within)
	}
	return p.conclude(reports, again), err
}

// measure reads Connect's offsets, then the target's, and then the source's. So every record below
// a stored offset is on the target as measured, and every copy there is of a record in the source as measured.
func (p *pass) measure(ctx context.Context) (err error) {
	if p.Exists {
		// Without them, the loss of a partition's last records shows only when a later record arrives.
		if p.stored, err = p.ReadOffsets(ctx); err != nil && p.o.Committed {
			return fmt.Errorf("read the connector's offsets: %w", err)
		}
	}
	var unmeasured *kafkaread.UnmeasuredError
	p.target, err = kafkaread.Ranges(ctx, p.Target.Admin, service.TargetNames(p.topics)...)
	if err != nil && !errors.As(err, &unmeasured) {
		return fmt.Errorf("read the target's offsets: %w", err)
	}
	p.source, err = kafkaread.Ranges(ctx, p.Source.Admin, service.SourceNames(p.topics)...)
	if err != nil && !errors.As(err, &unmeasured) {
		return fmt.Errorf("read the source's offsets: %w", err)
	}
	return nil
}

// ReadableEnd returns the source offset up to which the connector can read.
func ReadableEnd(s *service.Snapshot, r offsetmap.Range) int64 {
	if service.IsolationOf(s.Effective()) == offsetmap.ReadCommitted {
		return service.ValueOf(r.Stable)
	}
	return service.ValueOf(r.End)
}

// canCompare reports whether both logs of a partition can be compared, and sets the end of its comparison. Otherwise it notes why not.
func (p *pass) canCompare(t *service.Topic, partition int32) bool {
	tp := t.SourceOf(partition)
	source, target := p.source[tp], p.target[t.TargetOf(partition)]
	if _, fixed := p.goal.ends[tp]; !fixed && ReadableEnd(p.Snapshot, source) >= 0 {
		p.goal.ends[tp] = ReadableEnd(p.Snapshot, source)
		if p.o.Committed {
			p.goal.ends[tp] = min(ReadableEnd(p.Snapshot, source), max(0, service.ValueOf(p.stored[tp].Next())))
		}
	}
	skip := func(result proof.PartitionOutcome, reason string) bool {
		p.skipped = append(p.skipped, proof.PartitionReport{Source: tp, Target: t.TargetOf(partition), End: source.End, Outcome: result, Reason: reason})
		return false
	}
	switch {
	case t.Replacement() != "":
		return skip(proof.PartitionFailed, t.Replacement())
	case source.Start.IsNone() || ReadableEnd(p.Snapshot, source) < 0:
		return skip(proof.PartitionUnread, "the source's offsets could not be read")
	case t.Target == "":
		return skip(proof.PartitionUnread, service.UnknownTarget)
	case !t.TargetTopic.Has(partition) && (source.Empty() || p.o.Committed && p.goal.ends[tp] <= t.Start[partition].Source):
		return skip(proof.PartitionNothingToCopy, "")
	case !t.TargetTopic.Has(partition):
		stall := preflight.MissingPartitions(p.Effective(), t.Name, len(t.SourceTopic.Partitions), len(t.TargetTopic.Partitions))
		return skip(proof.PartitionPending, cmp.Or(stall, "the target does not have this partition yet; MirrorMaker 2 creates it within refresh.topics.interval.seconds"))
	case target.Start.IsNone() || target.End.IsNone():
		return skip(proof.PartitionUnread, "the target's offsets could not be read")
	}
	return true
}

// prepare returns what to compare of a partition, which may be nothing.
func (p *pass) prepare(ctx context.Context, t *service.Topic, partition int32) []proof.Partition {
	tp := t.SourceOf(partition)
	_, wasFixed := p.goal.ends[tp]
	if !p.canCompare(t, partition) {
		return nil
	}
	at := p.positionOf(ctx, t, partition, p.source[tp], p.target[t.TargetOf(partition)])
	hidden := proof.HiddenIn(p.source[tp], service.IsolationOf(p.Effective()))
	at.SourceGaps = at.SourceGaps || hidden.From < hidden.To // the transaction will end with a marker
	if !wasFixed && !p.o.Committed {
		at.Hidden = p.hiddenSince(t, tp, at.Hidden, hidden)
	}
	t.SetProgress(partition, at)
	if service.IsSticky(at.Fault) || at.Fault != nil && p.o.Round || at.Fault == nil && p.o.OffsetsOnly {
		p.skipped = append(p.skipped, lastReport(t, partition))
		return nil
	}
	hasSameLeaders := at.SourceEpoch != nil && at.TargetEpoch != nil && !HasNewLeader(t, partition, at)
	if p.o.Committed && hasSameLeaders && at.Fault == nil && at.Source >= p.goal.ends[tp] {
		p.skipped = append(p.skipped, verifiedReport(t, partition))
		return nil
	}
	if p.o.Round && p.isUnchanged(t, partition, at) {
		t.Progress.OtherWriter = p.goal.writers[t.Name]
		p.skipped = append(p.skipped, settledReport(t, partition))
		return nil
	}
	one := partitionAt(p.Snapshot, t, partition, at, p.goal.ends[tp])
	if p.goal.ends[tp] == ReadableEnd(p.Snapshot, p.source[tp]) {
		one.Committed, one.Written = service.ValueOf(p.stored[tp].Next()), service.ValueOf(p.target[one.Target].Stable)
	}
	if p.o.Round && at.Settled != nil && !t.Progress.ProvenAt.IsZero() {
		one.LatestAgreed, one.Age = true, min(one.Age, p.Now().Sub(t.Progress.ProvenAt))
	}
	if at.Hidden.End > 0 && at.Hidden.VisibleAt.Before(p.goal.at) {
		one.Hidden = hidden
	}
	return []proof.Partition{one}
}

// isUnchanged reports whether both logs of a partition are as its last comparison has found them.
func (p *pass) isUnchanged(t *service.Topic, partition int32, at statetopic.PartitionProgress) bool {
	isInEpoch := func(epochs []int32, epoch *int32) bool {
		return int(partition) < len(epochs) && epochs[partition] == *cmp.Or(epoch, new(int32(-1)))
	}
	return at.Settled != nil && isInEpoch(t.SourceEpochs, at.SourceEpoch) && isInEpoch(t.TargetEpochs, at.TargetEpoch) &&
		service.ValueOf(p.source[t.SourceOf(partition)].End) == at.Verified && service.ValueOf(p.target[t.TargetOf(partition)].End) == at.Settled.Target
}

// hiddenSince returns what is known of the offsets that an open transaction hides now.
func (p *pass) hiddenSince(t *service.Topic, tp offsetmap.TopicPartition, seen statetopic.Hidden, now proof.OffsetRun) statetopic.Hidden {
	if now.From >= now.To {
		return statetopic.Hidden{}
	}
	if hasEnded := now.From >= seen.End; hasEnded {
		seen = statetopic.Hidden{End: now.To, Since: p.goal.at, VisibleAt: cmp.Or(seen.Since, t.Progress.ProvenAt)}
	}
	switch awaited := p.goal.hidden[tp]; {
	case now.From < awaited.To, p.Now().Sub(seen.Since) >= lag.LongestTransaction:
		seen.Overdue = true
	case p.goal.hidden != nil: // it began during the wait for the others
		seen.VisibleAt = p.goal.at
	}
	return seen
}

// partitionAt describes the comparison of a partition from a position up to a source offset.
func partitionAt(s *service.Snapshot, t *service.Topic, partition int32, at statetopic.PartitionProgress, end int64) proof.Partition {
	p := proof.Partition{
		Source: t.SourceOf(partition), Next: service.Next(at.Base.Source), End: service.Next(max(end, at.Source)), Target: t.TargetOf(partition), TargetEnd: service.Next(at.Base.Target),
		OtherWriters: t.Shared, LatestValues: t.LatestValues, ChecksMark: true, NoTopicID: t.SourceTopic.ID == service.NoID || t.TargetTopic.ID == service.NoID,
		Age: s.Now().Sub(s.Record.ChangedAt), GivenUp: t.Repaired[partition].GivenUp(), GivenUpBelow: at.From.Target,
	}
	isAtStart := at.Position == at.Base && at.Window >= at.Source && at.Copied+at.Repeated+at.Foreign == 0
	if isAtStart {
		p.StartEpochs = proof.Epochs{Source: at.SourceEpoch, Target: at.TargetEpoch}
	} else {
		p.From = markOf(at)
	}
	return p
}

func proofOptions(s *service.Snapshot, within time.Duration) proof.Options {
	return proof.Options{
		Source: proof.Cluster{Options: s.Source.Options, Admin: s.Source.Admin, Isolation: service.IsolationOf(s.Effective())},
		Target: proof.Cluster{Options: s.Target.Options, Admin: s.Target.Admin, Isolation: offsetmap.ReadCommitted},
		Bound:  within, Quiet: service.QuietPass, Interval: 250 * time.Millisecond, Window: service.Window, Lookback: -1, StampsUntimed: true, OmitsLag: true,
	}
}

// run compares partitions.
func (p *pass) run(ctx context.Context, due []proof.Partition, within time.Duration) ([]proof.PartitionReport, map[offsetmap.TopicPartition]*proof.Mark, error) {
	if len(due) == 0 {
		return nil, nil, nil
	}
	o := proofOptions(p.Snapshot, within)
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
		targets, _ := kafkaread.Ranges(ctx, p.Target.Admin, service.TargetNames(p.topics)...) // a partition that is not measured keeps waiting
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
func (p *pass) positionOf(ctx context.Context, t *service.Topic, partition int32, source, target offsetmap.Range) statetopic.PartitionProgress {
	logStart := service.ValueOf(source.Start)
	_, found := t.Progress.Partitions[partition]
	if _, isRepaired := t.Repaired[partition]; t.Adopted && (!found && !isRepaired || t.Progress.Since.IsZero()) {
		t.Progress.Since = p.Now()
	}
	if at, known := t.Position(partition); known {
		return at
	}
	if !t.Adopted {
		return service.StartAt(statetopic.Position{Source: logStart, Target: service.ValueOf(target.Start)})
	}
	// The copies of the records from Connect's offset on may still arrive. They are recognized as repeated. A compacted topic may be
	// compared by its latest values from the base on, so its base must not precede the copies that are searched.
	at := service.StartAt(statetopic.Position{Source: ReadableEnd(p.Snapshot, source), Target: service.ValueOf(target.End)})
	sources, _ := p.settings(ctx)
	if settings, known := sources[t.Name]; known && !settings.Compacted {
		at.Base.Source = min(at.Source, max(logStart, service.ValueOf(p.stored[t.SourceOf(partition)].Next())))
		at.NextBase = at.Base
		at.Window = max(at.Base.Source, at.Source-service.Window)
	}
	return at
}

// conclude returns the result of the pass. again has the reports of the earlier records, if those were compared again.
func (p *pass) conclude(reports, again []proof.PartitionReport) *Result {
	v := &Result{
		Record: p.Record, Expected: map[offsetmap.TopicPartition]bool{}, TopicIDs: map[string]offsetmap.TopicID{}, isDoubled: p.isDoubled, mayBeDoubled: p.mayBeDoubled,
	}
	whole := map[offsetmap.TopicPartition]proof.PartitionReport{}
	for _, r := range again {
		whole[r.Source] = r
	}
	// A repair or a new copy may have moved the start back during this pass, so that the first copies look foreign. The next pass counts again.
	startMayMove := p.Record.Pending != nil && p.IsUpdating() && (p.Record.Pending.Creates || p.Record.Pending.Repairs)
	byName := TopicsByName(p.topics)
	for i, r := range reports {
		t := byName[r.Source.Topic]
		v.TopicIDs[t.Name] = t.SourceTopic.ID
		at, found := t.Progress.Partitions[r.Source.Partition]
		if !found || t.Replacement() != "" {
			continue
		}
		if reread, found := whole[r.Source]; found {
			if r = reread; r.Outcome == proof.PartitionUnprovable && r.Counts.Unprovable == 0 { // the target also has the copies of expired records
				r.Outcome, r.Reason = proof.PartitionProven, ""
			}
			p.goal.rereading = p.goal.rereading || !IsComplete(r)
			if reports[i].MustRepeat && IsComplete(r) { // no position covers the new records yet
				r = reports[i]
			}
		}
		v.Uncompared += at.Uncompared
		reports[i] = p.withProgress(t, at, r)
		v.Expected[r.Source] = r.Compacted || startMayMove || p.ForeignIn(t, r.Source.Partition) == 0
	}
	slices.SortFunc(reports, func(a, b proof.PartitionReport) int { return a.Source.Compare(b.Source) })
	if !p.o.Committed {
		p.noteProven(reports)
	}
	v.Report = proof.Conclude(reports)
	return v
}

// withProgress corrects a report by what is known from before its comparison.
func (p *pass) withProgress(t *service.Topic, at statetopic.PartitionProgress, r proof.PartitionReport) proof.PartitionReport {
	partition := r.Source.Partition
	switch isVisible := IsComplete(r) || r.Outcome == proof.PartitionWaiting; {
	case service.IsSticky(at.Fault), IsFault(r) != (at.Fault != nil):
		r = lastReport(t, partition)
	case isVisible && at.Hidden.Overdue && !p.o.Committed:
		r.Outcome = proof.PartitionWaiting
		r.Reason = proof.HiddenReason(proof.OffsetRun{From: service.ValueOf(r.End), To: at.Hidden.End}, p.Now().Sub(at.Hidden.Since).Round(time.Second))
	case r.Outcome == proof.PartitionWaiting:
		r.Outcome = proof.PartitionNothingToCopy
	}
	r.Counts.Repeated, r.Counts.Older = t.Duplicates(partition), 0
	repaired, isRepaired := t.Repaired[partition]
	if first := cmp.Or(repaired.FirstCopy, at.FirstCopy); first != nil {
		r.First.Source = service.Next(*first)
	}
	if at.Uncompared > 0 && r.Outcome == proof.PartitionProven {
		r.Reason = DescribeUncompared(at.Uncompared)
		r.Limits = append(slices.Clip(r.Limits), proof.Limit{Kind: proof.LimitDeletedStart, Count: at.Uncompared})
	}
	if isPartial(t) && IsComplete(r) && r.Reason == "" && !p.o.rereads(t) {
		r.Reason = "the state topic does not have the start of this copy, so its earlier records are not compared"
	}
	if isRepaired && r.Outcome == proof.PartitionProven && r.Reason == "" && !p.o.FromStart {
		r.Reason = fmt.Sprintf("since a repair, the records are counted from offset %d", at.From.Source)
	}
	return r
}

// lastReport describes a partition by its progress alone.
func lastReport(t *service.Topic, partition int32) proof.PartitionReport {
	at := t.Progress.Partitions[partition]
	r := proof.PartitionReport{
		Source: t.SourceOf(partition), Target: t.TargetOf(partition), Next: service.Next(at.Base.Source), End: service.Next(at.Verified),
		Outcome: proof.PartitionPending, Reason: "the new records have not been compared yet", Counts: proof.Counts{Source: at.Copied, Copied: at.Copied},
	}
	if at.FirstCopy != nil {
		r.First.Source = service.Next(*at.FirstCopy)
	}
	if f := at.Fault; f != nil {
		r.Outcome, r.Reason = proof.PartitionFailed, f.Detail
		if service.IsSticky(f) {
			r.Counts.Copied = max(0, at.Copied-f.Missing-f.Altered)
		}
		r.Counts.Missing, r.Counts.Altered, r.Counts.OutOfOrder = f.Missing, f.Altered, f.OutOfOrder
		r.Counts.Source = r.Counts.Copied + f.Missing + f.Altered
	}
	return r
}

// verifiedReport is lastReport for a partition whose later records need no comparison.
func verifiedReport(t *service.Topic, partition int32) proof.PartitionReport {
	r := lastReport(t, partition)
	switch {
	case IsFault(r):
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
func settledReport(t *service.Topic, partition int32) proof.PartitionReport {
	at, r := t.Progress.Partitions[partition], verifiedReport(t, partition)
	r.Counts.Foreign, r.Untimed, r.Moved = at.Foreign+at.LaterForeign, at.Settled.Untimed, at.Copied > 0
	if at.Copied > 0 {
		r.Limits = []proof.Limit{{Kind: proof.LimitResumed, Count: at.Copied}}
	}
	if r.Compacted = at.Settled.LatestValues; r.Compacted {
		r.Outcome, r.Limits = proof.PartitionProven, append(r.Limits, proof.Limit{Kind: proof.LimitLatestValues})
	}
	return r
}

// TopicsByName indexes topics by the name of their source topic.
func TopicsByName(topics []*service.Topic) map[string]*service.Topic {
	byName := map[string]*service.Topic{}
	for _, t := range topics {
		byName[t.Name] = t
	}
	return byName
}

// settings returns the settings of the topics. It asks at its first call.
func (p *pass) settings(ctx context.Context) (sources, targets map[string]proof.Topic) {
	if p.sourceSettings == nil && p.targetSettings == nil {
		p.sourceSettings, p.targetSettings = p.Source.Describe(ctx, service.SourceNames(p.topics)), p.Target.Describe(ctx, service.TargetNames(p.topics))
	}
	return p.sourceSettings, p.targetSettings
}

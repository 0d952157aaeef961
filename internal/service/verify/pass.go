package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A pass is one reading of some topics.
type pass struct {
	*service.Snapshot
	topics []*service.Topic
	byName map[string]*service.Topic
	goal   *goal
	o      Options

	source, target                 ranges
	stored                         service.Offsets         // nil if they could not be read
	sourceSettings, targetSettings map[string]proof.Topic  // see settings
	skipped                        []proof.PartitionReport // of the partitions that are not compared
	copiers                        map[string]copierSign   // of the shared topics
	// complete has the complete reports of the earlier passes that this one repeats.
	complete map[offsetmap.TopicPartition]proof.PartitionReport

	// isDoubled says that a partition has new copies and new duplicates, and mayBeDoubled that those are as many as a second copier makes.
	isDoubled, mayBeDoubled bool
	// isCutShort says that the comparison has used all its time, and isLagging that it was to catch up and has not.
	isCutShort, isLagging bool
}

type ranges = map[offsetmap.TopicPartition]offsetmap.Range

// mostRepeats limits how often elections make a pass start again. A partition then stays pending.
const mostRepeats = 3

// Try makes one pass, and notes what it finds only in the given topics.
func Try(ctx context.Context, s *service.Snapshot, topics []*service.Topic, o Options, within time.Duration) (*Result, error) {
	return newGoal(s.Now()).repeat(ctx, s.Clone(), topics, o, within)
}

// Compare is like [Try], but also saves the progress, and returns a snapshot as [Verify] does.
func Compare(ctx context.Context, before *service.Snapshot, topics []*service.Topic, o Options, within time.Duration) (*Result, *service.Snapshot, error) {
	s := before.Clone()
	v, err := newGoal(s.Now()).repeat(ctx, s, topics, o, within)
	if err == nil {
		s.SaveProgress(ctx, topics)
	}
	return v, s, err
}

// compare is one pass over the topics, and over the hidden ones that Connect's offsets name. It also returns all of those.
func (g *goal) compare(ctx context.Context, s *service.Snapshot, topics []*service.Topic, o Options, within time.Duration) (*Result, []*service.Topic, error) {
	topics = slices.Concat(topics, s.AddHidden(ctx))
	v, err := g.repeat(ctx, s, topics, o, within)
	return v, topics, err
}

// repeat makes a pass, and makes it again while elections leave a position unchecked.
func (g *goal) repeat(ctx context.Context, s *service.Snapshot, topics []*service.Topic, o Options, within time.Duration) (*Result, error) {
	deadline := time.Now().Add(within)
	var earlier *pass
	var reports []proof.PartitionReport
	complete := map[offsetmap.TopicPartition]proof.PartitionReport{}
	for repeats := 0; ; repeats++ {
		p := &pass{Snapshot: s, topics: topics, byName: TopicsByName(topics), goal: g, o: o, complete: complete}
		found, err := p.read(ctx, within)
		if err != nil && earlier == nil {
			return nil, err
		}
		if err != nil { // the earlier pass counts
			return earlier.finish(ctx, reports, within)
		}
		if earlier != nil {
			p.isDoubled = p.isDoubled || earlier.isDoubled
			p.mayBeDoubled = p.mayBeDoubled || earlier.mayBeDoubled
		}
		if !slices.ContainsFunc(found, p.mustRepeat) || p.isCutShort || repeats == mostRepeats {
			return p.finish(ctx, found, within)
		}
		earlier, reports = p, found
		for _, r := range found {
			delete(complete, r.Source)
			if IsComplete(r) && !r.MustRepeat && !p.isLagging {
				complete[r.Source] = r
			}
		}
		within = max(time.Until(deadline), QuietPass)
	}
}

func (p *pass) mustRepeat(r proof.PartitionReport) bool {
	t := p.byName[r.Source.Topic]
	isUnchecked := r.Outcome != proof.PartitionUnread && t.Partition(r.Source.Partition).Ledger.NeedsCheck(p.logsOf(t, r.Source.Partition))
	return r.MustRepeat || r.Recreated || isUnchecked
}

// read checks the positions, compares from there, and notes the result in the ledgers. It returns the reports of the compared partitions.
func (p *pass) read(ctx context.Context, within time.Duration) ([]proof.PartitionReport, error) {
	if err := p.measure(ctx); err != nil {
		return nil, err
	}
	if err := p.open(ctx, within); err != nil {
		return nil, err
	}
	p.inspect(ctx)
	var due []proof.Partition
	for _, t := range p.topics {
		for _, partition := range p.o.partitionsOf(t) {
			due = append(due, p.prepare(t, partition)...)
		}
	}
	reports, marks, err := p.run(ctx, due, within)
	if err != nil {
		return nil, err
	}
	p.copiers = p.sampleCopiers(ctx, reports)
	for _, r := range reports {
		p.note(ctx, r, marks[r.Source])
	}
	p.noteBehind(ctx, due, reports)
	return reports, nil
}

// finish compares the earlier records and the tables where that is due, and returns the result.
func (p *pass) finish(ctx context.Context, reports []proof.PartitionReport, within time.Duration) (*Result, error) {
	again, err := p.reread(ctx)
	reports = slices.Concat(reports, p.skipped)
	p.compareTables(ctx, reports, within)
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
	var sourceEpochs, targetEpochs map[string][]int32
	if p.target, targetEpochs, err = measure(ctx, p.Target, service.TargetNames(p.topics)); err != nil {
		return fmt.Errorf("read the target's offsets: %w", err)
	}
	if p.source, sourceEpochs, err = measure(ctx, p.Source, service.SourceNames(p.topics)); err != nil {
		return fmt.Errorf("read the source's offsets: %w", err)
	}
	for _, t := range p.topics {
		if epochs := sourceEpochs[t.Name]; epochs != nil {
			t.SourceEpochs = epochs
		}
		if epochs := targetEpochs[t.Target]; epochs != nil {
			t.TargetEpochs = epochs
		}
	}
	return nil
}

// measure returns the offsets of some topics, as far as they can be read, and their leader epochs from before that.
func measure(ctx context.Context, c service.Cluster, names []string) (ranges, map[string][]int32, error) {
	described, epochs := kafkaread.Describe(ctx, c.Admin, names)
	logs, err := kafkaread.RangesOf(ctx, c.Admin, described)
	if errors.As(err, new(*kafkaread.UnmeasuredError)) {
		err = nil
	}
	return logs, epochs, err
}

// ends returns the measured end offsets of a partition. One that could not be read is -1, and a target that does not exist is empty.
func (p *pass) ends(t *service.Topic, partition int32) (source, target int64) {
	if t.TargetTopic.Has(partition) {
		target = service.ValueOf(p.target[t.TargetOf(partition)].End)
	}
	return service.ValueOf(p.source[t.SourceOf(partition)].End), target
}

// logsOf returns the logs of a partition as the pass has seen them. It has read beyond the end offsets that it has measured.
func (p *pass) logsOf(t *service.Topic, partition int32) ledger.Logs {
	source, target := p.ends(t, partition)
	now := t.Logs(partition, source, target)
	at := t.Partition(partition)
	now.SourceEnd = max(now.SourceEnd, at.Ledger.Settled())
	now.TargetEnd = max(now.TargetEnd, at.Target)
	return now
}

// ReadableEnd returns the source offset up to which the connector can read.
func ReadableEnd(s *service.Snapshot, r offsetmap.Range) int64 {
	if service.IsolationOf(s.Effective()) == offsetmap.ReadCommitted {
		return service.ValueOf(r.Stable)
	}
	return service.ValueOf(r.End)
}

// endOf returns the source offset up to which a partition is compared. The first call that knows it fixes it.
func (p *pass) endOf(t *service.Topic, partition int32) int64 {
	tp := t.SourceOf(partition)
	if end, isFixed := p.goal.ends[tp]; isFixed {
		return min(end, max(ReadableEnd(p.Snapshot, p.source[tp]), 0))
	}
	end := ReadableEnd(p.Snapshot, p.source[tp])
	if end < 0 {
		return end
	}
	if p.o.endsAtOffsets(t) {
		end = min(end, max(0, service.ValueOf(p.stored[tp].Next())))
	}
	if latest, isLimited := p.o.Ends[tp]; isLimited {
		end = min(end, latest)
	}
	p.goal.ends[tp] = end
	return end
}

// obstacle returns the outcome of a partition whose logs cannot be compared, with its reason. Otherwise it returns no outcome.
func (p *pass) obstacle(t *service.Topic, partition int32) (proof.PartitionOutcome, string) {
	source, target := p.source[t.SourceOf(partition)], p.target[t.TargetOf(partition)]
	lacksTarget := !t.TargetTopic.Has(partition)
	switch {
	case t.IsHidden:
		return proof.PartitionUnread, t.DescribeHidden()
	case t.Replacement() != "":
		return proof.PartitionFailed, t.Replacement()
	case source.Start.IsNone() || ReadableEnd(p.Snapshot, source) < 0:
		return proof.PartitionUnread, "the source's offsets could not be read"
	case t.Target == "":
		return proof.PartitionUnread, service.UnknownTarget
	case lacksTarget && (source.Empty() || p.o.Committed && p.endOf(t, partition) <= t.Start[partition].Source):
		return proof.PartitionNothingToCopy, ""
	case lacksTarget:
		stall := preflight.MissingPartitions(p.Effective(), t.Name, len(t.SourceTopic.Partitions), len(t.TargetTopic.Partitions))
		return proof.PartitionPending, cmp.Or(stall, fmt.Sprintf("the target does not list %s yet; MirrorMaker 2 creates it within refresh.topics.interval.seconds (600 by default), "+
			"if it has DescribeConfigs on every new source topic, and Create or Alter on the target", t.TargetOf(partition)))
	case target.Start.IsNone() || target.End.IsNone():
		return proof.PartitionUnread, "the target's offsets could not be read"
	}
	return "", ""
}

// prepare returns what to compare of a partition, which may be nothing.
func (p *pass) prepare(t *service.Topic, partition int32) []proof.Partition {
	tp := t.SourceOf(partition)
	_, wasFixed := p.goal.ends[tp]
	end, at := p.endOf(t, partition), t.Partition(partition)
	skip := func(r proof.PartitionReport) []proof.Partition {
		p.skipped = append(p.skipped, r)
		return nil
	}
	result, reason := p.obstacle(t, partition)
	if result == "" && !at.Ledger.IsOpen() {
		result, reason = proof.PartitionPending, "the first copy on the target has not been found yet"
	}
	if result == proof.PartitionNothingToCopy && at.Ledger.IsOpen() { // there is no target, so it has no copy of a deleted record
		logStart := service.ValueOf(p.source[tp].Start)
		p.noteEvidence(t, partition, ledger.Comparison{Start: at.Ledger.Position(), Expired: min(logStart, end), Lacking: logStart})
	}
	if result != "" {
		r := proof.PartitionReport{Source: tp, Target: t.TargetOf(partition), Next: service.Next(at.Source), End: service.Next(end), Outcome: result, Reason: reason}
		if result == proof.PartitionPending {
			r.Unread = max(0, end-at.Source)
		}
		return skip(r)
	}

	hidden := proof.HiddenIn(p.source[tp], service.IsolationOf(p.Effective()))
	at.SourceGaps = at.SourceGaps || hidden.From < hidden.To // the transaction will end with a marker
	if !wasFixed && p.o.reachesEnd() {
		at.Hidden = p.hiddenSince(t, tp, at.Hidden, hidden)
	}
	t.SetPartition(partition, at)
	if _, isCounted := p.goal.trusted[tp]; !isCounted {
		p.goal.trusted[tp] = at.Copied
	}
	if r, found := p.complete[tp]; found && at.Ledger.VerdictUpTo(service.ValueOf(r.End), p.logsOf(t, partition)) == ledger.Proven {
		return skip(r) // it only needed the check of its position, and another reading could meet another election
	}
	verdict := at.Ledger.VerdictUpTo(end, p.logsOf(t, partition))
	switch isDamaged := at.Ledger.IsDamaged(); {
	case isDamaged && p.o.Round && p.Now().Before(at.Finding.RetryAt):
		return skip(lastReport(t, partition))
	case isDamaged:
	case p.o.OffsetsOnly && !at.Ledger.Table().IsOwed:
		if verdict != ledger.Proven && at.Ledger.Verdict(p.logsOf(t, partition)) == ledger.Proven {
			t.SetPartition(partition, at.With(at.Ledger.Demanded(end))) // the last proof must not count when the comparison is turned on
		}
		return skip(lastReport(t, partition))
	case p.o.Committed && verdict == ledger.Proven && at.Source >= end:
		return skip(verifiedReport(t, partition))
	case p.o.Round && verdict == ledger.Proven && p.isUnchanged(t, partition):
		t.Progress.OtherWriter = p.goal.writers[t.Name]
		return skip(settledReport(t, partition))
	}
	if p.o.isLimited() {
		began, _ := t.Began(partition)
		at = statetopic.Opened(ledger.Open(0, ledger.Position{Source: max(began.Source, at.Ledger.Owed()), Target: began.Target, Epochs: at.Ledger.Position().Epochs}))
	}
	one := partitionAt(p.Snapshot, t, partition, at, end)
	if one.From != nil {
		one.From.Trusted = min(at.Copied, p.goal.trusted[tp])
	}
	if end == ReadableEnd(p.Snapshot, p.source[tp]) {
		one.Committed, one.Written = service.ValueOf(p.stored[tp].Next()), service.ValueOf(p.target[one.Target].Stable)
	}
	if p.o.Round && at.Settled != nil && !t.Progress.ComparedAt.IsZero() {
		one.LatestAgreed, one.Age = true, min(one.Age, p.Now().Sub(t.Progress.ComparedAt))
	}
	if at.Hidden.End > 0 && at.Hidden.VisibleAt.Before(p.goal.at) || p.o.Strict && p.o.VisibleOnly {
		one.Hidden = hidden
	}
	return []proof.Partition{one}
}

// isUnchanged reports whether both logs of a partition end where its last comparison has.
func (p *pass) isUnchanged(t *service.Topic, partition int32) bool {
	at := t.Partition(partition)
	source, target := p.ends(t, partition)
	return at.Settled != nil && source == at.Ledger.Settled() && target == at.Settled.Target
}

// hiddenSince returns what is known of the offsets that an open transaction hides now.
func (p *pass) hiddenSince(t *service.Topic, tp offsetmap.TopicPartition, seen statetopic.Hidden, now proof.OffsetRun) statetopic.Hidden {
	if now.From >= now.To {
		return statetopic.Hidden{}
	}
	if hasEnded := now.From >= seen.End; hasEnded {
		seen = statetopic.Hidden{End: now.To, Since: p.goal.extendedAt, VisibleAt: cmp.Or(seen.Since, t.Progress.ComparedAt)}
	}
	switch awaited := p.goal.hidden[tp]; {
	case now.From < awaited.To, p.Now().Sub(seen.Since) >= lag.LongestTransaction:
		p.goal.overdue[tp] = true
	case p.goal.hidden != nil: // it began during the wait for the others
		seen.VisibleAt = p.goal.at
	}
	return seen
}

// partitionAt describes the comparison of a partition from its cursor up to a source offset.
func partitionAt(s *service.Snapshot, t *service.Topic, partition int32, at statetopic.PartitionProgress, end int64) proof.Partition {
	p := proof.Partition{
		Source: t.SourceOf(partition), Next: service.Next(at.Base.Source), End: service.Next(max(end, at.Source)),
		Target: t.TargetOf(partition), TargetEnd: service.Next(at.Base.Target),
		OtherWriters: s.WaivesWriters(t), LatestValues: t.LatestValues,
		ChecksMark: true, NoTopicID: t.SourceTopic.ID == service.NoID || t.TargetTopic.ID == service.NoID,
		Age: s.Now().Sub(s.Record.ChangedAt), GivenUp: t.Repaired[partition].GivenUp(), GivenUpBelow: t.Start[partition].Target,
	}
	if m := markOf(at); at.Position == at.Base && at.Window >= at.Source && m.Read == 0 {
		p.StartEpochs = m.Epochs
	} else {
		p.From = m
	}
	return p
}

// markOf returns the mark from which a comparison continues.
func markOf(at statetopic.PartitionProgress) *proof.Mark {
	m := &proof.Mark{
		Source: at.Source, Window: min(at.Source, max(at.Window, at.Base.Source)), Target: at.Target,
		Read: at.Copied + at.Repeated + at.Foreign, Copied: at.Copied, Repeated: at.Repeated, Foreign: at.Foreign,
		Timestamp: at.Timestamp, Untimed: at.Untimed, Epochs: proof.Epochs(statetopic.EpochsOf(at.Ledger.Position().Epochs)),
		First: proof.First{Source: service.Next(max(at.From.Source, *cmp.Or(at.FirstCopy, &at.From.Source))), Target: service.Next(at.From.Target)},
	}
	if at.FirstCopy == nil && at.Copied == 0 {
		m.First = proof.First{Source: service.Next(at.Source), Target: service.Next(at.Target)}
	}
	return m
}

// marksOf returns the progress of the partitions that have a copy, as a checkpoint stores it.
func marksOf(topics []*service.Topic, o Options) (marks []Mark) {
	for _, t := range topics {
		for _, partition := range o.partitionsOf(t) {
			if at := t.Partition(partition); at.Copied > 0 && fitsMark(at) {
				m := markOf(at)
				m.Expired = at.Ledger.Count(ledger.Uncompared, at.Ledger.Owed(), at.Source)
				m.Gaps, m.Repeats, m.Examples = []proof.GapRun{}, []proof.RepeatRun{}, []proof.Example{}
				marks = append(marks, Mark{proof.PartitionMark{Source: t.SourceOf(partition), Mark: *m}, t})
			}
		}
	}
	return marks
}

// fitsMark reports whether a mark can say all that a partition's ledger knows.
func fitsMark(at statetopic.PartitionProgress) bool {
	return !at.Ledger.IsDamaged() && at.Ledger.Repairs() == 0 && !at.Finding.Truncated
}

func proofOptions(s *service.Snapshot, within time.Duration) proof.Options {
	return proof.Options{
		Source: proof.Cluster{Options: s.Source.Options, Admin: s.Source.Admin, Isolation: service.IsolationOf(s.Effective())},
		Target: proof.Cluster{Options: s.Target.Options, Admin: s.Target.Admin, Isolation: offsetmap.ReadCommitted},
		Bound:  within, Quiet: QuietPass, Interval: 250 * time.Millisecond, Window: service.Window, Lookback: -1, StampsUntimed: true, OmitsLag: true,
	}
}

type marks = map[offsetmap.TopicPartition]*proof.Mark

// run compares partitions. Those with the same target are read in turn, and a topic that cannot be described is left out.
func (p *pass) run(ctx context.Context, due []proof.Partition, within time.Duration) (reports []proof.PartitionReport, _ marks, _ error) {
	reached := marks{}
	began := time.Now()
	for turns := byTurns(due); len(turns) > 0; turns = turns[1:] {
		found, err := p.runTogether(ctx, turns[0], max(within-time.Since(began), QuietPass), reached)
		if err != nil {
			described, unread := p.describable(ctx, turns[0])
			if len(described) == 0 || len(unread) == 0 || ctx.Err() != nil {
				return nil, nil, err
			}
			found, turns = unread, append(turns, described)
		}
		p.isCutShort = time.Since(began) >= within
		reports = append(reports, found...)
	}
	return reports, reached, nil
}

// byTurns divides partitions into groups in which no two have the same target.
func byTurns(all []proof.Partition) (turns [][]proof.Partition) {
	sources := map[offsetmap.TopicPartition]int{}
	for _, one := range all {
		turn := sources[one.Target]
		sources[one.Target]++
		if turn == len(turns) {
			turns = append(turns, nil)
		}
		turns[turn] = append(turns[turn], one)
	}
	return turns
}

// describable returns the partitions whose topics' settings can be read, and reports of the others.
func (p *pass) describable(ctx context.Context, all []proof.Partition) (described []proof.Partition, unread []proof.PartitionReport) {
	sources, targets := p.settings(ctx)
	for _, one := range all {
		_, hasSource := sources[one.Source.Topic]
		_, hasTarget := targets[one.Target.Topic]
		if hasSource && hasTarget {
			described = append(described, one)
			continue
		}
		unread = append(unread, proof.PartitionReport{
			Source: one.Source, Target: one.Target, Next: one.Next, End: one.End, Outcome: proof.PartitionUnread,
			Reason: "the settings of the topic or its target could not be read: this login needs DescribeConfigs on both",
		})
	}
	return described, unread
}

// runTogether compares partitions with different targets, and adds their marks to reached.
func (p *pass) runTogether(ctx context.Context, due []proof.Partition, within time.Duration, reached marks) ([]proof.PartitionReport, error) {
	o := proofOptions(p.Snapshot, within)
	o.Partitions, o.Until, o.Pace, o.Progress = due, p.o.Until, p.o.Pace, p.o.Progress
	o.Window = cmp.Or(p.o.Window, o.Window)
	if p.o.Strict {
		o.Window, o.Interval, o.OmitsLag = p.o.Window, 0, false
	}
	if p.o.Until.Kind == proof.CaughtUp { // the ends advance within one run
		o.Quiet = max(0, p.o.Quiet)
	}
	if p.o.Strict && !slices.ContainsFunc(due, p.followsItsStart) {
		o.Lookback = 0 // the default
	}
	o.Marks = func(last []proof.PartitionMark) {
		var plain []Mark
		for _, m := range last {
			reached[m.Source] = &m.Mark
			t := p.byName[m.Source.Topic]
			excuses := m.Mark.Expired+m.Mark.Unprovable+t.Uncompared(m.Source.Partition) > 0
			if !excuses && !m.Mark.HasFaults() && fitsMark(t.Partition(m.Source.Partition)) {
				plain = append(plain, Mark{m, t})
			}
		}
		if p.o.Marks != nil && !p.o.isLimited() {
			p.o.Marks(plain)
		}
	}
	if o.Incremental = p.o.Round; o.Incremental {
		o.Source.Topics, o.Target.Topics = p.settings(ctx)
		o.Source.Ranges, o.Target.Ranges = p.source, p.target
	}
	report, err := proof.Run(ctx, o)
	if err != nil {
		return nil, err
	}
	p.isLagging = p.isLagging || report.Outcome != proof.Conclude(report.Partitions).Outcome
	if slices.ContainsFunc(report.Partitions, func(r proof.PartitionReport) bool { return r.SourceExpired > 0 || proof.WaitsForRecords(r) }) {
		// A partition that is not measured keeps waiting. The target's retention may also have deleted copies during the run.
		targets, _ := kafkaread.Ranges(ctx, p.Target.Admin, service.TargetNames(p.topics)...)
		proof.FindWithoutRecords(report.Partitions, p.certainOffsets(), targets)
		for tp, log := range targets {
			if measured := p.target[tp]; log.Start.Compare(measured.Start) > 0 {
				measured.Start = log.Start
				p.target[tp] = measured
			}
		}
	}
	return report.Partitions, nil
}

// followsItsStart reports whether a comparison begins after the start of its copy, so that earlier records may have copies.
func (p *pass) followsItsStart(one proof.Partition) bool {
	t := p.byName[one.Source.Topic]
	_, isRepaired := t.Repaired[one.Source.Partition]
	began, known := t.Began(one.Source.Partition)
	return isRepaired || !known || service.ValueOf(one.Next) != began.Source && len(t.Start) > 0
}

// certainOffsets returns Connect's offsets, except for those that a running connector may have
// stored before the source was truncated. A round leaves the connector time to rewind itself.
func (p *pass) certainOffsets() service.Offsets {
	certain := maps.Clone(p.stored)
	maps.DeleteFunc(certain, func(tp offsetmap.TopicPartition, stored offsetmap.SourceOffset) bool {
		t, last := p.byName[tp.Topic], service.ValueOf(stored.Next())-1
		return p.o.Round && t != nil && t.Partition(tp.Partition).Ledger.Count(ledger.Doubtful, last, last+1) > 0
	})
	return certain
}

// settings returns the settings of the topics. It asks at its first call.
func (p *pass) settings(ctx context.Context) (sources, targets map[string]proof.Topic) {
	if p.sourceSettings == nil && p.targetSettings == nil {
		p.sourceSettings, p.targetSettings = p.Source.Describe(ctx, service.SourceNames(p.topics)), p.Target.Describe(ctx, service.TargetNames(p.topics))
	}
	return p.sourceSettings, p.targetSettings
}

// TopicsByName returns the topics by their names.
func TopicsByName(topics []*service.Topic) map[string]*service.Topic {
	byName := map[string]*service.Topic{}
	for _, t := range topics {
		byName[t.Name] = t
	}
	return byName
}

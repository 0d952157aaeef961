package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file makes the proof from the cutover offsets.

// prove compares the plan's partitions from the cutover offsets, or from the watcher's marks.
func (w *watcher) prove(ctx context.Context) (*Proof, error) {
	report, err := w.compareAll(ctx)
	if err != nil {
		return nil, err
	}
	return w.conclude(ctx, report)
}

// compareAll compares the covered partitions, and then those that have appeared
// meanwhile, until none is left or the time is up.
func (w *watcher) compareAll(ctx context.Context) (none proof.Report, _ error) {
	if err := w.begin(ctx); err != nil {
		return none, err
	}
	var deadline time.Time
	var compared []proof.PartitionReport
	lagging := false // a run did not catch up, although each of its partitions is proven
	for lastRun := time.Now(); !w.abandoned; {
		ready, waiting, err := w.remaining(ctx, compared)
		if err != nil {
			return none, err
		}
		report := joinReports(compared, waiting, notCompared(ready))
		left := time.Until(deadline)
		if deadline.IsZero() {
			left = cmp.Or(max(w.o.Within, 0), defaultWatchTimeout)
			deadline = time.Now().Add(left)
		}
		quiet := w.o.Quiet > 0 && len(ready) == 0 && time.Since(lastRun) >= w.o.Quiet
		done := len(ready) == 0 && !slices.ContainsFunc(waiting, isPending)
		over := done || quiet || w.isRound && len(ready) == 0 || report.Outcome == proof.Failed || left < refreshInterval
		if over && len(compared) > 0 {
			if lagging && report.Outcome == proof.Proven {
				report.Outcome = proof.NotProven
			}
			return report, nil
		}
		if len(ready) == 0 {
			if i := slices.IndexFunc(waiting, isPending); i >= 0 && w.o.Progress != nil {
				w.o.Progress(WatchProgress{
					Partitions: len(report.Partitions), Decided: len(report.Partitions) - report.Count(proof.PartitionPending),
					WaitsFor: waiting[i].Source, ProofCounts: countsOf(report.Total),
				})
			}
			if err := ctxtime.Sleep(ctx, refreshInterval); err != nil { // in real time, as the comparison waits
				return none, err
			}
		} else {
			left -= w.awaitTransactions(ctx, ready, left/2)
			options, err := w.options(ctx, ready, left, report.Total.Copied)
			if err != nil {
				return none, err
			}
			run, err := proof.Run(ctx, options)
			if err != nil {
				return none, err
			}
			lagging = lagging || run.Outcome != proof.Conclude(run.Partitions).Outcome
			compared, lastRun = append(compared, run.Partitions...), time.Now()
		}
		w.refresh(ctx)
	}
	return none, nil
}

// refreshInterval is how often a watch asks whether the target has an added partition.
const refreshInterval = time.Second

// begin checks that the plan can be proven, and finds its partitions.
func (w *watcher) begin(ctx context.Context) error {
	m, plan := w.m, w.plan
	if err := errors.Join(plan.Check(), w.o.Shard.validate()); err != nil {
		return err
	}
	w.past = m.readJournal(ctx)
	if w.past.Err != nil {
		return fmt.Errorf("%w: the journal could not be read: %w", ErrNotProven, w.past.Err)
	}
	recorded := w.past.Plan(plan.Digest)
	w.startEnds = recorded.StartEnds
	if w.startEnds == nil {
		return fmt.Errorf("%w: the journal has no start record of plan %s, so the target's end offsets before the start are unknown; "+
			"either the plan was not started yet, or it was started with another journal (connector %q)",
			ErrNotProven, plan.Digest, m.connector)
	}
	if err := errors.Join(
		m.checkClusterID(ctx, "source", m.source, plan.Body.Source.ID),
		m.checkClusterID(ctx, "target", m.target, plan.Body.Target.ID),
	); err != nil {
		return err
	}
	if len(w.o.Shard.rows(plan)) == 0 {
		return fmt.Errorf("shard %s has no partition: the plan has %d", w.o.Shard, len(plan.Body.Rows))
	}
	earlier := recorded.Proofs
	w.began = m.now()
	w.reached = map[offsetmap.TopicPartition]proof.PartitionMark{}
	w.failed, w.topicIDs = earlier.Unprovable, map[string]offsetmap.TopicID{}
	if w.o.Checkpoint == nil { // a checkpoint skips records, so it cannot disprove a fault
		w.failed = append(w.failed, earlier.Failed...)
	}
	w.refresh(ctx)
	var err error
	if w.marks == nil {
		w.marks, err = m.loadMarks(ctx, plan, w.o.Checkpoint, w.partitions)
	}
	if w.marks == nil && w.isRound {
		w.marks = m.newMarks(plan, nil)
	}
	return prefixed("checkpoint", err)
}

func (w *watcher) refreshJournal(ctx context.Context) {
	if past := w.m.readJournal(ctx); past.Err == nil { // else recording the proof reports the error
		w.past = past
	}
}

// refresh reads the journal and the covered partitions again.
func (w *watcher) refresh(ctx context.Context) {
	w.refreshJournal(ctx)
	recorded := w.past.Plan(w.plan.Digest)
	all, skipped, err := w.m.coveredPartitions(ctx, w.plan, recorded)
	for _, detail := range skipped.details {
		if !skipped.haveRecords && !slices.Contains(w.skipped.details, detail) { // otherwise the proof names the topic
			w.m.log.WarnContext(ctx, "an empty topic will not be copied", "connector", w.m.connector, "detail", detail)
		}
	}
	w.partitions, w.skipped, w.incomplete = w.o.Shard.partitions(all), skipped, err
	if recorded.Aborted && !w.abandoned {
		// Flink can be resumed without an entry in the journal. An end offset that cannot be read counts as changed.
		ends := w.targetRanges(ctx)
		w.abandoned = slices.ContainsFunc(w.partitions, func(p coveredPartition) bool {
			return ends[p.target()].End != recorded.Progress[p.TopicPartition].TargetEnd
		})
	}
}

// targetRanges measures the target's partitions. It leaves out those that cannot be read.
func (w *watcher) targetRanges(ctx context.Context) map[offsetmap.TopicPartition]offsetmap.Range {
	ranges, _ := kafkaread.Ranges(ctx, w.m.target.Admin, distinct(w.partitions, func(p coveredPartition) string { return p.TargetTopic })...)
	return ranges
}

// unjudged is the report of an abandoned plan. The records that Flink writes after a rollback need not
// equal the source's, so a comparison would report faults that the connector has not made.
func (w *watcher) unjudged() proof.Report {
	var parts []proof.PartitionReport
	for _, p := range w.partitions {
		parts = append(parts, uncomparedReport(proof.Partition{Source: p.TopicPartition, Target: p.target(), Next: p.Next, End: p.Next},
			"not judged: the plan was rolled back, and the target has changed since"))
	}
	return proof.Conclude(parts)
}

// remaining returns the covered partitions that are not among those compared. Ready ones
// can be compared now. Waiting ones were added to the source and do not exist on the
// target yet: MirrorMaker 2 creates them at its next topic refresh.
func (w *watcher) remaining(ctx context.Context, compared []proof.PartitionReport) (ready []proof.Partition, waiting []proof.PartitionReport, err error) {
	seen := make(map[offsetmap.TopicPartition]bool, len(compared))
	for _, p := range compared {
		seen[p.Source] = true
	}
	rest := collect.Without(w.partitions, func(p coveredPartition) bool { return seen[p.TopicPartition] })
	if len(rest) == 0 {
		w.stalls = nil
		return nil, nil, nil
	}
	measured, err := w.measure(ctx, rest)
	if err != nil {
		return nil, nil, err
	}
	var target kafkaread.Cluster
	if slices.ContainsFunc(rest, func(p coveredPartition) bool { return p.Added }) {
		target, err = kafkaread.Topics(ctx, w.m.target.Admin)
		if err != nil {
			return nil, nil, fmt.Errorf("list the target's topics: %w", err)
		}
	}
	before := w.stalls
	w.stalls = w.m.findStalls(ctx, rest, target)
	for topic, text := range w.stalls {
		if text != before[topic] { // the watch may wait long
			w.m.log.WarnContext(ctx, "the target lacks partitions", "connector", w.m.connector, "detail", text)
		}
	}
	for i, p := range measured {
		switch added := rest[i].Added; {
		case added && p.End.IsNone():
			waiting = append(waiting, uncomparedReport(p, "the end offset of this added partition could not be read"))
		case !added || target.Topics[p.Target.Topic].Has(p.Target.Partition):
			ready = append(ready, p)
		case p.End == p.Next:
			waiting = append(waiting, proof.PartitionReport{Source: p.Source, Target: p.Target, Next: p.Next, End: p.End, Outcome: proof.PartitionNothingToCopy})
		case w.stalls[p.Source.Topic] != "":
			waiting = append(waiting, uncomparedReport(p, fmt.Sprintf("the target has no partition %s, and the connector does not create it", p.Target)))
		default:
			waiting = append(waiting, uncomparedReport(p, fmt.Sprintf("the target does not list %s yet; MirrorMaker 2 creates it within refresh.topics.interval.seconds (600 by default), "+
				"if it has DescribeConfigs on every new source topic, and Create or Alter on the target", p.Target)))
		}
	}
	return ready, waiting, nil
}

// findStalls describes each source topic with added partitions that the target lacks, and that the connector does not create.
func (m *Migration) findStalls(ctx context.Context, partitions []coveredPartition, target kafkaread.Cluster) map[string]string {
	stalls := map[string]string{}
	connector := sync.OnceValues(func() (connectrest.ConnectorInfo, error) { return m.connectorInfo(ctx) })
	for _, p := range partitions {
		if topic := target.Topics[p.TargetTopic]; p.Added && !topic.Has(p.Partition) {
			info, _ := connector() // without a config, no topic is renamed
			if text := preflight.MissingPartitions(info.Config, p.Topic, p.Of, len(topic.Partitions)); text != "" {
				stalls[p.Topic] = text
			}
		}
	}
	return stalls
}

// uncomparedReport is the report of a partition that was not compared.
func uncomparedReport(p proof.Partition, reason string) proof.PartitionReport {
	offsets, _ := p.End.Sub(p.Next)
	return proof.PartitionReport{Source: p.Source, Target: p.Target, Next: p.Next, End: p.End, Outcome: proof.PartitionPending, Reason: reason, Unread: max(0, offsets)}
}

func notCompared(ready []proof.Partition) []proof.PartitionReport {
	var out []proof.PartitionReport
	for _, p := range ready {
		out = append(out, uncomparedReport(p, "the partition appeared while the comparison was running, and has not been compared yet"))
	}
	return out
}

func isPending(p proof.PartitionReport) bool { return p.Outcome == proof.PartitionPending }

// joinReports merges the reports of distinct partitions.
func joinReports(parts ...[]proof.PartitionReport) proof.Report {
	all := slices.Concat(parts...)
	slices.SortFunc(all, func(a, b proof.PartitionReport) int { return a.Source.Compare(b.Source) })
	return proof.Conclude(all)
}

// readAt returns the cluster as a comparison reads it, at an isolation level.
func (c Cluster) readAt(isolation offsetmap.Isolation) proof.Cluster {
	return proof.Cluster{Options: c.Options, Isolation: isolation, Admin: c.Admin}
}

// options describes one run of the comparison. Earlier runs have found copied records.
func (w *watcher) options(ctx context.Context, partitions []proof.Partition, within time.Duration, copied int64) (proof.Options, error) {
	m := w.m
	options := proof.Options{
		Source:        m.source.readAt(w.plan.Body.Isolation),
		Target:        m.target.readAt(offsetmap.ReadCommitted),
		Partitions:    partitions,
		Until:         proof.Until{Kind: w.o.Until.name, Records: w.o.Until.records},
		Bound:         within,
		Quiet:         max(0, w.o.Quiet),
		Window:        w.o.Window,
		StampsUntimed: true,
		Pace:          w.pace,
		Progress: func(p proof.Progress) {
			if p.Measured && p.Partitions == len(w.partitions) { // a later run has only the added partitions
				now := m.now().UTC().Truncate(time.Millisecond)
				w.lag.add(LagPoint{At: offsetmap.At(now), MeasuredAt: now, Lag: p.ReplicationLag, Copied: copied + p.Counts.Copied})
			}
			w.showProgress(ctx, p)
		},
	}
	if w.marks != nil {
		if err := w.marks.attach(ctx, &options, w.partitions); err != nil {
			return options, prefixed("checkpoint", err)
		}
	}
	save := options.Marks
	options.Marks = func(marks []proof.PartitionMark) {
		for _, mark := range marks {
			w.reached[mark.Source] = mark
		}
		if save != nil {
			save(marks)
		}
	}
	return options, nil
}

// conclude returns the proof of a report that was made just now, and its verdict.
func (w *watcher) conclude(ctx context.Context, r proof.Report) (*Proof, error) {
	if w.abandoned {
		r = w.unjudged()
	}
	w.judgeHidden(&r)
	w.progressWithoutRecords(ctx, &r)
	complete := r.Outcome == proof.Proven || r.Outcome == proof.NothingToCopy
	unsure := complete && w.incomplete != nil
	lacksTopics := complete && w.skipped.haveRecords
	if unsure || lacksTopics {
		r.Outcome = proof.NotProven
	}
	now := w.note(ctx, r)
	out := proofOf(w.plan, r).WithJournal(w.plan, w.past.Entries)
	out.CreatedAt, out.Until = offsetmap.At(w.m.now()), w.o.Until
	out.RolledBack = w.past.Plan(w.plan.Digest).Aborted
	if w.m.isUnverified() && !w.owesProof(ctx) {
		out.markComparedOnce()
	}
	if shard := w.o.Shard; shard.Of > 0 {
		out.Shard = &shard
	}
	out.Lag = collect.NonNil(w.lag.points)
	if len(out.Lag) > 0 {
		out.Lag[len(out.Lag)-1].Copied = r.Total.Copied
	}
	out.Causes = w.findCauses(ctx, r)
	if w.skipped.haveRecords {
		out.Causes = append(out.Causes, w.skipped.details...)
	}
	if now != nil {
		out.Disruptions = disruptionsOf(now.Problems)
	}
	var err error
	if unsure {
		err = fmt.Errorf("%w: the compared partitions are complete, but there may be others: %w", ErrNotProven, w.incomplete)
	} else {
		err = w.verdict(ctx, out)
	}
	err = errors.Join(out.Disruptions.Err(), err)
	if now == nil || w.m.service == nil {
		return out, err
	}
	s := w.m.statusOf(now, w.plan)
	switch coversAll := out.Shard == nil && out.ReachesEnd(); {
	case s.Failure == FailureProof && coversAll && !isFault(err): // a truncated log, for example
		return out, errors.Join(s.Err(), err)
	case s.InService: // the usual steps include a rollback
		return out, hint.Next(err, "{run:status}")
	}
	return out, err
}

// measure determines the range to compare in each partition. A recreated topic has no
// record sequence to compare with.
func (w *watcher) measure(ctx context.Context, partitions []coveredPartition) ([]proof.Partition, error) {
	topics := distinct(partitions, func(p coveredPartition) string { return p.Topic })
	source, err := kafkaread.Topics(ctx, w.m.source.Admin, topics...)
	if err != nil {
		return nil, err
	}
	ranges, err := kafkaread.Ranges(ctx, w.m.source.Admin, topics...)
	var unmeasured *kafkaread.UnmeasuredError
	if err != nil && !errors.As(err, &unmeasured) {
		return nil, err
	}
	shared, compacted := sharedTargets(w.plan), waivedScopes(w.plan, checkid.TargetCleanupPolicy)
	returned := w.rollbackOffsets(ctx)
	var moved []offsetmap.Finding
	out := make([]proof.Partition, 0, len(partitions))
	for _, p := range partitions {
		rg := ranges[p.TopicPartition]
		end := readableEnd(w.plan, rg)
		if back := returned[p.TopicPartition]; !back.IsNone() && back.Compare(end) < 0 { // the later records are Flink's to copy
			end = back
		}
		targetEnd := w.startEnds[p.TopicPartition]
		switch id := source.Topics[p.Topic].ID; {
		case p.Added:
			// No end offset was recorded before the first copy, so any target record may be a copy.
			targetEnd = firstOffset
			if _, known := w.topicIDs[p.Topic]; !known {
				w.topicIDs[p.Topic] = id
			}
		case id != p.TopicID:
			moved = append(moved, blocking(checkid.SourceTopicRecreated, p.String(),
				"the topic's id is %s, but the plan has %s: the copied records no longer exist on the source", id, p.TopicID))
		case end.IsNone():
			moved = append(moved, blocking(checkid.SourceRangeUnknown, p.String(),
				"the end offset could not be read: %v", unmeasured.Reason(p.TopicPartition)))
		}
		out = append(out, proof.Partition{
			Source: p.TopicPartition, Next: p.Next, End: end, Target: p.target(), TargetEnd: targetEnd, OtherWriters: shared[p.TargetTopic],
			LatestValues: compacted[p.TargetTopic], ChecksMark: true, Age: w.m.now().Sub(w.plan.Body.CreatedAt.Time),
			FromLogStart: p.Old && rg.Start.Compare(firstOffset) > 0, Hidden: proof.HiddenIn(rg, w.plan.Body.Isolation),
		})
	}
	if len(moved) > 0 {
		return nil, &RefusedError{Act: "watch", Findings: moved, kind: ErrNotProven}
	}
	return out, nil
}

// rollbackOffsets returns where Flink resumes, if the plan was rolled back. It leaves out a partition
// whose stored offset has moved beyond that, because the records in between may be lost.
func (w *watcher) rollbackOffsets(ctx context.Context) history.Ends {
	recorded := w.past.Plan(w.plan.Digest)
	if !recorded.Aborted || w.isRound { // a round must not replace the proof from before the rollback
		return nil
	}
	offsets := history.Ends{}
	stored, _ := w.m.awaitPlannedOffsets(ctx, w.plan) // without them, the comparison goes to the end of the source
	for tp, last := range stored {
		if back := recorded.Progress[tp].Offset.Next(); last.Next().Compare(back) <= 0 {
			offsets[tp] = back
		}
	}
	return offsets
}

// verdict returns the error of the proof's outcome, with the connector's status and the known stalls added.
func (w *watcher) verdict(ctx context.Context, p *Proof) error {
	err := p.outcomeErr()
	if err == nil || p.Outcome == string(proof.NothingToCopy) || p.Disruptions.Has(CauseConnectorDeleted, CauseConnectorStopped) {
		return err
	}
	stalled := slices.ContainsFunc(p.Partitions, func(one PartitionProof) bool {
		return one.Outcome == string(proof.PartitionPending) && one.Pending > 0 && one.First.IsNone()
	})
	stalls := slices.Sorted(maps.Values(w.stalls))
	if stalled && len(stalls) == 0 {
		stalls = []string{w.m.explainStall(ctx, w.plan, p.Copied > 0)}
	} else if tasks, err := w.m.readTasks(ctx); err == nil && tasks.problem != "" {
		stalls = append([]string{tasks.problem}, stalls...)
	}
	return fmt.Errorf("%w%s", err, strings.Join(append([]string{""}, stalls...), "\n  "))
}

// storedOffsetsTimeout limits the wait for the stored offsets, which help to explain an
// incomplete proof.
const storedOffsetsTimeout = 10 * time.Second

// anyOffsets makes AwaitOffsets return its first read.
func anyOffsets([]connectrest.Offset) error { return nil }

// storedOffsets returns the current Connect offsets of the plan's connector.
func (m *Migration) storedOffsets(ctx context.Context, plan *offsetmap.Plan) (history.Offsets, error) {
	all, err := m.connect.AwaitOffsets(ctx, m.connector, anyOffsets, storedOffsetsTimeout)
	if err != nil {
		return nil, err
	}
	stored, err := mirrorOffsets(plan.Body.Connector.SourceAlias, all)
	return stored.Offsets, err
}

// progressWithoutRecords finds the partitions where Connect stores the offset of a record that the target lacks.
func (w *watcher) progressWithoutRecords(ctx context.Context, r *proof.Report) {
	m := w.m
	if !slices.ContainsFunc(r.Partitions, proof.WaitsForRecords) {
		return
	}
	stored, err := m.storedOffsets(ctx, w.plan)
	if err != nil {
		m.log.DebugContext(ctx, "the stored offsets are not known", "connector", m.connector, "error", err)
		return
	}
	if proof.FindWithoutRecords(r.Partitions, stored, w.targetRanges(ctx)) { // a partition that cannot be measured is not reported
		*r = proof.Conclude(r.Partitions)
	}
}

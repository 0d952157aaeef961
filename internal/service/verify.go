package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/outcome"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// VerifyOptions configure [Connector.Verify].
type VerifyOptions struct {
	// Within limits the wait for records that are not on the target yet.
	Within time.Duration
	// Round makes a single pass, and does not compare a partition with a known fault again.
	Round          bool
	BytesPerSecond int64
	Progress       func(proof.Progress)
}

// A Verification is the result of [Connector.Verify]. Its counts include those of earlier comparisons.
type Verification struct {
	proof.Report
	// OtherWriters describes the signs of another producer that are new.
	OtherWriters []string
	// Shared has the source partitions in which records that are no copies are expected.
	Shared map[offsetmap.TopicPartition]bool
	// Lost is that of [statetopic.Record].
	Lost int64

	doubled bool // a partition may be written twice
}

// Err returns nil unless the target lacks records, or some are not compared yet.
func (v *Verification) Err() error {
	var open strings.Builder
	for _, p := range v.Partitions {
		if !isComplete(p) {
			fmt.Fprintf(&open, "\n  %s: %s: %s", p.Source, p.Outcome, p.Reason)
		}
	}
	switch {
	case slices.ContainsFunc(v.Partitions, isFault):
		return hint.Next(fmt.Errorf("%w:%s", outcome.ErrProofFailed, &open), "{run:update --dry-run --repair}")
	case open.Len() > 0:
		return fmt.Errorf("%w:%s", outcome.ErrNotProven, &open)
	default:
		return nil
	}
}

const (
	// window is how many source records a comparison remembers. It is small, because each one reads them again.
	window = 1 << 12
	// quietPass ends a pass in which nothing arrives, so that Connect's offsets can show whether anything still will.
	quietPass = 2 * time.Second
	// passInterval is the time between two passes.
	passInterval = time.Second
)

// Verify compares the records that are new since the last comparison, each topic by itself, and saves how far it has come.
// A source topic that was deleted is left out. The error says why nothing could be compared.
func (c *Connector) Verify(ctx context.Context, o VerifyOptions) (*Verification, error) {
	s, err := c.read(ctx)
	if err != nil {
		return nil, err
	}
	s.saveQuietly(ctx, s.saveKnown(ctx))
	return s.verify(ctx, o)
}

func (s *state) verify(ctx context.Context, o VerifyOptions) (*Verification, error) {
	deadline := time.Now().Add(o.Within)
	ends := map[offsetmap.TopicPartition]int64{}
	var otherWriters []string
	for {
		topics := s.topics(s.effective())
		v, err := s.compare(ctx, topics, ends, o, max(time.Until(deadline), quietPass))
		if err != nil {
			return nil, err
		}
		waits := v.Count(proof.PartitionPending)+v.Count(proof.PartitionHidden) > 0 && v.Outcome != proof.Failed && v.Outcome != proof.ProgressWithoutRecords
		isOverdue := time.Until(deadline) < passInterval
		s.progress.Doubt = ""
		if waits && isOverdue && !o.Round {
			s.progress.Doubt = string(v.Outcome)
		}
		s.saveProgress(ctx, topics)
		if len(v.OtherWriters) > 0 {
			otherWriters = v.OtherWriters
		}
		v.OtherWriters = otherWriters
		unsure := v.doubled && len(otherWriters) == 0
		if o.Round || !waits && !unsure || isOverdue {
			return v, nil
		}
		if !waits {
			clear(ends)
		}
		if err := s.Sleep(ctx, passInterval); err != nil {
			return nil, err
		}
		// The connector may have been stopped, or may have created a target partition.
		again, err := s.read(ctx)
		if err != nil {
			return nil, err
		}
		s.target, s.exists, s.status = again.target, again.exists, again.status
		if !s.isActive() || FailureOf(s.status, s.live) != "" {
			return v, nil
		}
	}
}

// A pass is one comparison of some topics.
type pass struct {
	*state
	source, target map[offsetmap.TopicPartition]offsetmap.Range
	stored         offsets // nil if they could not be read
	mayBeCompacted func(topic string) bool
	run            []proof.Partition
	reports        []proof.PartitionReport // of the partitions that are not compared
}

// compare makes one pass, and updates the progress of the topics. ends has the source offset up to which each
// partition is compared. It gets the current end offset of a partition that it lacks.
func (s *state) compare(ctx context.Context, topics []*topic, ends map[offsetmap.TopicPartition]int64, o VerifyOptions, within time.Duration) (*Verification, error) {
	p := &pass{state: s}
	if err := p.measure(ctx, topics); err != nil {
		return nil, err
	}
	for _, t := range topics {
		for _, partition := range t.source.Partitions {
			p.add(t, partition, ends, o.Round)
		}
	}
	var marks []proof.PartitionMark
	var compared []proof.PartitionReport
	if len(p.run) > 0 {
		report, err := proof.Run(ctx, proof.Options{
			Source:     proof.Cluster{Options: s.Source.Options, Admin: s.Source.Admin, Isolation: isolationOf(s.effective())},
			Target:     proof.Cluster{Options: s.Target.Options, Admin: s.Target.Admin, Isolation: offsetmap.ReadCommitted},
			Partitions: p.run, Bound: within, Quiet: quietPass, Interval: 250 * time.Millisecond,
			Window: window, Lookback: -1, StampsUntimed: true, OmitsLag: true, BytesPerSecond: o.BytesPerSecond,
			Progress: o.Progress, Marks: func(last []proof.PartitionMark) { marks = last },
		})
		if err != nil {
			return nil, err
		}
		compared = report.Partitions
		if slices.ContainsFunc(compared, proof.WaitsForRecords) && p.stored != nil {
			targets, _ := kafkaread.Ranges(ctx, s.Target.Admin, targetNames(topics)...) // a partition that is not measured keeps waiting
			proof.FindWithoutRecords(compared, p.stored, targets)
		}
	}
	return p.conclude(topics, compared, marks), nil
}

// measure reads Connect's offsets, then the target's, and then the source's. So every record below
// a stored offset is on the target as measured, and every copy there is of a record in the source as measured.
func (p *pass) measure(ctx context.Context, topics []*topic) (err error) {
	if p.exists {
		p.stored, _ = p.readOffsets(ctx) // without them, only the loss of a partition's last records is noticed later
	}
	p.mayBeCompacted = compacted(ctx, p.Source.Admin, sourceNames(topics))
	var unmeasured *kafkaread.UnmeasuredError
	p.target, err = kafkaread.Ranges(ctx, p.Target.Admin, targetNames(topics)...)
	if err != nil && !errors.As(err, &unmeasured) {
		return fmt.Errorf("read the target's offsets: %w", err)
	}
	p.source, err = kafkaread.Ranges(ctx, p.Source.Admin, sourceNames(topics)...)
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

// add adds a partition to the run, or reports why it is not compared.
func (p *pass) add(t *topic, partition int32, ends map[offsetmap.TopicPartition]int64, skipsFaults bool) {
	tp := t.sourceOf(partition)
	source, target := p.source[tp], p.target[t.targetOf(partition)]
	if _, fixed := ends[tp]; !fixed && p.readableEnd(source) >= 0 {
		ends[tp] = p.readableEnd(source)
	}
	skip := func(result proof.PartitionOutcome, reason string) {
		p.reports = append(p.reports, proof.PartitionReport{Source: tp, Target: t.targetOf(partition), End: source.End, Outcome: result, Reason: reason})
	}
	switch {
	case t.replacement() != "":
		skip(proof.PartitionFailed, t.replacement())
		return
	case t.Target == "":
		skip(proof.PartitionUnread, "the connector has a replication policy of its own, so the target topic is not known")
		return
	case source.Start.IsNone() || p.readableEnd(source) < 0:
		skip(proof.PartitionUnread, "the source's offsets could not be read")
		return
	case !t.target.Has(partition) && source.Empty():
		skip(proof.PartitionNothingToCopy, "")
		return
	case !t.target.Has(partition):
		stall := preflight.MissingPartitions(p.effective(), t.name, len(t.source.Partitions), len(t.target.Partitions))
		skip(proof.PartitionPending, cmp.Or(stall, "the target does not have this partition yet; MirrorMaker 2 creates it within refresh.topics.interval.seconds"))
		return
	case target.Start.IsNone() || target.End.IsNone():
		skip(proof.PartitionUnread, "the target's offsets could not be read")
		return
	}

	at := p.positionOf(t, partition, source, target)
	if detail := truncation(at, valueOf(source.End), valueOf(target.End)); detail != "" && at.Fault == nil {
		at.Fault = &statetopic.Fault{At: p.Now(), Detail: detail, Truncated: true}
	}
	t.setProgress(partition, at)
	if f := at.Fault; f != nil && (skipsFaults || f.Truncated) {
		skip(proof.PartitionFailed, f.Detail)
		p.reports[len(p.reports)-1].Counts = proof.Counts{
			Source: at.Copied + f.Missing + f.Altered, Copied: at.Copied, Missing: f.Missing, Altered: f.Altered, OutOfOrder: f.OutOfOrder,
		}
		return
	}
	p.run = append(p.run, proof.Partition{
		Source: tp, Next: next(at.Base.Source), End: next(max(ends[tp], at.Source)), Target: t.targetOf(partition), TargetEnd: next(at.Base.Target),
		From: markOf(at), OtherWriters: t.Shared, LatestValues: t.LatestValues, NoTopicID: t.source.ID == noID || t.target.ID == noID,
		Age: p.Now().Sub(p.record.ChangedAt),
	})
}

// positionOf returns where the comparison of a partition continues.
func (p *pass) positionOf(t *topic, partition int32, source, target offsetmap.Range) statetopic.PartitionProgress {
	logStart := valueOf(source.Start)
	if at, found := t.progress.Partitions[partition]; found {
		return at
	}
	if start, found := t.Start[partition]; found {
		return startAt(start)
	}
	if !t.Adopted {
		return startAt(statetopic.Position{Source: logStart, Target: valueOf(target.Start)})
	}
	// The copies of the records from Connect's offset on may still arrive. They count as duplicates. A compacted topic may be
	// compared by its latest values from the base on, so its base must not precede the copies that are searched.
	at := startAt(statetopic.Position{Source: p.readableEnd(source), Target: valueOf(target.End)})
	if !p.mayBeCompacted(t.name) {
		at.Base.Source = min(at.Source, max(logStart, valueOf(p.stored[t.sourceOf(partition)].Next())))
		at.NextBase = at.Base
		at.Window = max(at.Base.Source, at.Source-window)
	}
	return at
}

// truncation says which log now ends before a position, or returns "". An end offset of -1 is not known.
func truncation(at statetopic.PartitionProgress, sourceEnd, targetEnd int64) string {
	switch {
	case sourceEnd >= 0 && sourceEnd < at.Source:
		return fmt.Sprintf("the source ends at offset %d, but it was copied up to %d, so it was truncated", sourceEnd, at.Source)
	case targetEnd >= 0 && targetEnd < at.Target:
		return fmt.Sprintf("the target ends at offset %d, but it had copies up to %d, so it was truncated", targetEnd, at.Target)
	default:
		return ""
	}
}

// conclude notes the reports in the progress of the topics.
func (p *pass) conclude(topics []*topic, compared []proof.PartitionReport, marks []proof.PartitionMark) *Verification {
	v := &Verification{Shared: map[offsetmap.TopicPartition]bool{}, Lost: p.record.Lost}
	byName := topicsByName(topics)
	for i := range compared {
		r := &compared[i]
		judgeUnprovable(r, byName[r.Source.Topic].progress.Partitions[r.Source.Partition], p.target[r.Target])
	}
	p.note(v, topics, compared, marks)
	all := slices.Concat(compared, p.reports)
	slices.SortFunc(all, func(a, b proof.PartitionReport) int { return a.Source.Compare(b.Source) })
	p.noteProven(topics, all)
	v.Report = proof.Conclude(all)
	return v
}

func topicsByName(topics []*topic) map[string]*topic {
	byName := map[string]*topic{}
	for _, t := range topics {
		byName[t.name] = t
	}
	return byName
}

// compacted returns a function that reports whether one of the topics may be compacted. It asks at its first call.
func compacted(ctx context.Context, admin preflight.Admin, topics []string) func(topic string) bool {
	settings := sync.OnceValue(func() map[string]proof.Topic {
		described, _ := proof.Describe(ctx, "", admin, topics...) // a topic that is not described may be compacted
		return described
	})
	return func(topic string) bool {
		described, known := settings()[topic]
		return !known || described.Compacted
	}
}

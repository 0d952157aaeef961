package drill

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/translate"
)

type ranges = map[offsetmap.TopicPartition]offsetmap.Range

func (r *run) measure(ctx context.Context, s *side) (ranges, error) {
	all, err := kafkaread.Ranges(ctx, s.admin, r.cfg.Topics...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.name, err)
	}
	return all, nil
}

// idleRanges returns the ranges of a side if no producer writes to it. Brokers cannot show a
// producer that is connected but idle, so later gates check the end offsets again.
func (r *run) idleRanges(ctx context.Context, s *side) (ranges, error) {
	before, err := r.measure(ctx, s)
	if err != nil {
		return nil, err
	}
	if err := ctxtime.Sleep(ctx, r.cfg.Window); err != nil {
		return nil, err
	}
	after, err := r.measure(ctx, s)
	if err != nil {
		return nil, err
	}
	var findings []offsetmap.Finding
	for tp, now := range after {
		if now.End != before[tp].End {
			findings = append(findings, block(checkWriting, offsetmap.Never, tp.String(),
				"on the %s, the end offset moved from %s to %s within %s", s.name, before[tp].End, now.End, r.cfg.Window))
		} else if now.Stable != now.End {
			findings = append(findings,
				block(checkWriting, offsetmap.Never, tp.String(), "on the %s, a producer has a transaction open since offset %s", s.name, now.Stable))
		}
	}
	return after, r.judge(findings...)
}

func (r *run) noteEnds(source ranges) {
	r.leg.Ends = nil
	for _, from := range r.leg.From {
		r.leg.Ends = append(r.leg.Ends, translate.Landmark{TopicPartition: from.TopicPartition, Source: source[from.TopicPartition].Stable})
	}
}

func (r *run) writesStopped(ctx context.Context) (string, error) {
	source, err := r.idleRanges(ctx, r.from)
	if err != nil {
		return "", err
	}
	r.noteEnds(source)
	return fmt.Sprintf("%s of the %s had no writes for %s, and no open transaction", english.Count(len(source), "partition"), r.from.name, r.cfg.Window), nil
}

// lateWrites finds records written to the source since its end offsets were recorded.
func (r *run) lateWrites(ctx context.Context) (findings []offsetmap.Finding, _ ranges, _ error) {
	source, err := r.measure(ctx, r.from)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range r.leg.Ends {
		now := source[e.TopicPartition].End
		if n, _ := now.Sub(e.Source); now != e.Source {
			findings = append(findings, block(checkLateWrites, offsetmap.Exact, fmt.Sprintf("%s:%d", e.TopicPartition, n),
				"on the %s, the end offset was %s when the applications switched and is %s now", r.from.name, e.Source, now))
		}
	}
	return findings, source, nil
}

// settleLateWrites blocks on records written after the connector was stopped. If the finding
// is waived, the recorded end offsets advance, so that the failback starts after those records.
func (r *run) settleLateWrites(ctx context.Context) error {
	late, source, err := r.lateWrites(ctx)
	if err != nil || len(late) == 0 {
		return err
	}
	if err := r.judge(late...); err != nil {
		return err
	}
	for i, e := range r.leg.Ends {
		r.leg.Ends[i].Source = source[e.TopicPartition].End
	}
	// The current gate may need more calls, and the waiver must not be lost.
	last := &r.leg.Passed[len(r.leg.Passed)-1]
	last.Accepted, r.waived = append(last.Accepted, r.waived...), nil
	return r.save()
}

// reopenAfterWrites reopens the gates that depend on the source's end offsets, as long as
// the connector can still copy a late record.
func (r *run) reopenAfterWrites(ctx context.Context) error {
	if !r.leg.Has(WritesStopped) || r.leg.Has(CopyStopped) {
		return nil
	}
	late, _, err := r.lateWrites(ctx)
	if err != nil || len(late) == 0 {
		return err
	}
	r.leg.Passed = slices.DeleteFunc(r.leg.Passed, func(p Passed) bool { return p.Gate == WritesStopped || p.Gate == Copied })
	if err := r.journal(ctx, "reopened", journal.PhaseDone, late[0].String()); err != nil {
		return err
	}
	return r.save()
}

func (r *run) copiedSoFar(ctx context.Context) (string, error) {
	source, err := r.measure(ctx, r.from)
	if err != nil {
		return "", err
	}
	r.noteEnds(source)
	return r.copied(ctx)
}

func (r *run) copied(ctx context.Context) (string, error) {
	// Otherwise the proof would wait for records that are never copied.
	if err := r.expectRunning(ctx); err != nil {
		return "", err
	}
	return r.prove(ctx)
}

// prove compares both sides up to the recorded end offsets, and records how far the target was read.
func (r *run) prove(ctx context.Context) (string, error) {
	if len(r.leg.From) != len(r.leg.Ends) {
		return "", fmt.Errorf("%s was edited: its start offsets and end offsets list different numbers of partitions", r.path(reportFile))
	}
	var parts []proof.Partition
	for i, from := range r.leg.From {
		tp := from.TopicPartition
		parts = append(parts, proof.Partition{Source: tp, Next: from.Source, End: r.leg.Ends[i].Source, Target: tp, TargetEnd: from.Target})
	}
	report, err := proof.Run(ctx, proof.Options{
		Source:     proof.Cluster{Options: r.from.Client, Admin: r.from.admin, Isolation: r.from.flow.Isolation},
		Target:     proof.Cluster{Options: r.to.Client, Admin: r.to.admin, Isolation: offsetmap.ReadCommitted},
		Partitions: parts, Bound: r.cfg.Within, Interval: min(r.cfg.Window, time.Second), Lookback: -1,
	})
	if err != nil {
		return "", err
	}
	var findings []offsetmap.Finding
	var unproven strings.Builder
	for _, p := range report.Partitions {
		switch p.Outcome {
		case proof.PartitionProven, proof.PartitionNothingToCopy:
		case proof.PartitionUnprovable:
			findings = append(findings, block(checkUnprovable, offsetmap.ByScope, p.Source.String(), "%s", p.Reason))
		default:
			fmt.Fprintf(&unproven, "\n  %s: %s: %s", p.Source, p.Outcome, p.Reason)
		}
		if n := p.Counts.Foreign + p.Counts.Older; n > 0 {
			findings = append(findings,
				block(checkForeign, offsetmap.Exact, fmt.Sprintf("%s:%d", p.Source, n), "from offset %s on, the %s has %s that %s of the compared records",
					p.TargetEnd, r.to.name, english.Count(n, "record"), english.Agree(n, "is not a copy", "are not copies")))
		}
	}
	switch {
	case report.Outcome == proof.Failed:
		return "", fmt.Errorf("%w:%s", migration.ErrProofFailed, &unproven)
	case unproven.Len() > 0:
		return "", fmt.Errorf("%w within %s:%s", migration.ErrNotProven, r.cfg.Within, &unproven)
	}
	if err := r.judge(findings...); err != nil {
		return "", err
	}
	for i, p := range report.Partitions { // both are sorted
		r.leg.Ends[i].Target = p.TargetRead
	}
	t := report.Total
	return fmt.Sprintf("%d of %s %s on the %s: %d missing, %s",
		t.Copied, english.Count(t.Source, "record"), english.Agree(t.Copied, "is", "are"), r.to.name, t.Missing, english.Count(t.Repeated, "duplicate")), nil
}

// proofStart returns offsets before every record that a group has not read. For a failback,
// they are the offsets at which the reverse connector started.
func (r *run) proofStart(ctx context.Context, source, target ranges) ([]translate.Landmark, error) {
	if r.leg.Way == Back {
		return r.reverseStartOffsets(), nil
	}
	recording, err := r.record(ctx)
	if err != nil {
		return nil, err
	}
	marks := recording.Landmarks()
	for i, m := range marks {
		// What had expired before the drill is not part of it.
		if start := source[m.TopicPartition].Start; m.Source.Compare(start) < 0 {
			marks[i].Source = start
		}
		if start := target[m.TopicPartition].Start; m.Target.Compare(start) < 0 {
			marks[i].Target = start
		}
	}
	return marks, nil
}

// reverseStartOffsets returns the offsets at which the reverse connector was started, during a failback.
func (r *run) reverseStartOffsets() (marks []translate.Landmark) {
	if r.leg.Way == Back {
		for _, e := range r.report.Legs[0].Ends {
			marks = append(marks, translate.Landmark{TopicPartition: e.TopicPartition, Source: e.Target, Target: e.Source})
		}
	}
	return marks
}

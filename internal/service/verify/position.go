package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds out whether a log has changed behind a ledger's position.

// checkTimeout limits the check of the positions.
const checkTimeout = 30 * time.Second

// LeaderEpochs returns the current epochs by topic, or none. Call it after
// reading the offsets, because an epoch that has ended before an offset looks like a truncation.
func LeaderEpochs(ctx context.Context, c service.Cluster, topics []string) map[string][]int32 {
	if len(topics) == 0 {
		return nil
	}
	now, _ := kafkaread.Topics(ctx, c.Admin, topics...) // otherwise the first comparison saves them
	return now.LeaderEpochs
}

// Ends returns the end offsets of a partition and its target. One that could not be read is -1.
type Ends func(t *service.Topic, partition int32) (source, target int64)

// CheckPositions checks the positions whose logs have a new leader or have become shorter, and notes
// the result in the ledgers, without saving them. The error names the positions that stay unchecked.
func CheckPositions(ctx context.Context, s *service.Snapshot, topics []*service.Topic, ends Ends) error {
	p := &pass{Snapshot: s, topics: topics, byName: TopicsByName(topics)}
	return p.check(ctx, ends)
}

// inspect notes what the measured offsets show, before any record is compared.
func (p *pass) inspect(ctx context.Context) {
	_ = p.check(ctx, p.ends) // an unchecked ledger proves nothing
	if p.stored == nil || p.startMayMove() {
		return
	}
	willResume := p.IsIdle() && !p.o.leavesBacklog && (p.IsManaged() || p.Record.Phase == "") // after a rollback, the old job continues instead
	for _, t := range p.topics {
		for _, partition := range p.o.partitionsOf(t) {
			tp := t.SourceOf(partition)
			noteOffset(t, partition, p.stored[tp], p.source[tp], willResume && !t.Removed && !p.CopiesDespiteFailure(tp))
		}
	}
}

func (p *pass) check(ctx context.Context, ends Ends) error {
	o := proofOptions(p.Snapshot, checkTimeout)
	logs := map[offsetmap.TopicPartition]ledger.Logs{}
	var due []proof.Partition
	for _, t := range p.topics {
		for _, partition := range p.o.partitionsOf(t) {
			source, target := ends(t, partition)
			at, now := t.Partition(partition), t.Logs(partition, source, target)
			if !at.Ledger.IsOpen() || !now.AreSeen || now.AreReplaced || !at.Ledger.NeedsCheck(now) {
				continue
			}
			isShorter := source < at.Source || target < at.Target
			if !t.TargetTopic.Has(partition) || at.Copied == 0 && !isShorter && !at.Ledger.Position().Epochs.HaveEnded(now.Epochs) {
				noteChecked(t, partition, now) // neither an epoch nor a record could show a truncation
				continue
			}
			one := partitionAt(p.Snapshot, t, partition, at, at.Source)
			one.From = markOf(at)
			due = append(due, one)
			logs[one.Source] = now
		}
	}
	var failed error
	var elected []offsetmap.TopicPartition
	for _, o.Partitions = range byTurns(due) {
		found, unchecked, err := proof.CheckMarks(ctx, o)
		failed = errors.Join(failed, err)
		for _, one := range o.Partitions {
			t, partition := p.byName[one.Source.Topic], one.Source.Partition
			d, isStale := found[one.Source]
			epoch := t.Partition(partition).Ledger.Position().Epochs.Target
			switch {
			case isStale:
				p.diverge(ctx, t, partition, d)
			case unchecked[one.Source]:
				continue
			case epoch != ledger.NoEpoch && epoch != logs[one.Source].Epochs.Target:
				elected = append(elected, one.Source)
			}
			noteChecked(t, partition, logs[one.Source])
		}
	}
	p.countCopies(ctx, elected)
	return failed
}

func noteChecked(t *service.Topic, partition int32, now ledger.Logs) {
	at := t.Partition(partition)
	if epoch := at.Ledger.Position().Epochs.Source; epoch != ledger.NoEpoch && epoch != now.Epochs.Source {
		at.ExpectsOrphans = true // the new leader may lack records that were copied, and never compared
	}
	at.Settled = nil
	t.SetPartition(partition, at.With(at.Ledger.Checked(now)))
}

// countCopies finds the targets whose new leader lacks copies that were never compared. Their logs are too short for Connect's offsets.
func (p *pass) countCopies(ctx context.Context, elected []offsetmap.TopicPartition) {
	var targets []string
	elected = slices.DeleteFunc(elected, func(tp offsetmap.TopicPartition) bool {
		t := p.byName[tp.Topic]
		at := t.Partition(tp.Partition)
		targets = append(targets, t.Target)
		return at.Copied == 0 || at.SourceGaps || at.ExpectsOrphans || at.Ledger.IsDamaged()
	})
	if len(elected) == 0 || !p.Exists {
		return
	}
	stored, _ := p.ReadOffsets(ctx) // without either, only a comparison finds the loss
	logs, _ := kafkaread.Ranges(ctx, p.Target.Admin, targets...)
	for _, tp := range elected {
		t := p.byName[tp.Topic]
		at := t.Partition(tp.Partition)
		passed, end := service.ValueOf(stored[tp].Next()), service.ValueOf(logs[t.TargetOf(tp.Partition)].End)
		lost := passed - at.Source - (end - at.Target)
		if end >= at.Target && lost > 0 { // some of those offsets may have no record
			lost = Count(ctx, p.Snapshot, tp, at.Source, passed) - (end - at.Target)
		}
		if end < at.Target || lost <= 0 {
			continue
		}
		unknown := ledger.Range{From: at.Source, To: passed, Count: lost}
		at = at.With(at.Ledger.Compared(ledger.Comparison{Start: at.Ledger.Position(), Missing: []ledger.Range{unknown}}))
		at.Finding = statetopic.Fault{Truncated: true, Missing: lost, Detail: fmt.Sprintf(
			"the target has a new leader, and has %s fewer than the connector has copied since the last comparison, so it was probably truncated", english.Count(lost, "record"))}
		t.SetPartition(tp.Partition, at)
	}
}

// diverge notes in a partition's ledger that a log was truncated below its position.
func (p *pass) diverge(ctx context.Context, t *service.Topic, partition int32, d proof.Divergence) {
	at := t.Partition(partition)
	began, hasStart := t.Began(partition)
	if d.CountsExpired && (at.SourceGaps || t.Repaired[partition].SourceGaps) {
		d.First = min(d.First, intactBefore(at.Cursor, d.Target))
	}
	from := statetopic.Position{Source: d.First, Target: at.Target}
	if d.Target >= 0 { // if some of the lost offsets held no first copy, the copies of that many records remain
		others := max(0, at.Target-at.From.Target-at.Copied)
		remain := min(others, at.Target-d.Target)
		if sources, _ := p.settings(ctx); sources[t.Name].Compacted { // the cleaner may have removed the originals of the lost copies
			remain = max(remain, at.Source-d.First+others-(at.Target-d.Target))
		}
		from.Target = max(min(began.Target, d.Target), d.Target-remain)
	}
	mayPrecedeAdoption := !hasStart && d.Target >= 0 && (at.FirstCopy == nil || d.First <= *at.FirstCopy)
	if d.First < 0 || mayPrecedeAdoption {
		from = p.earliestDamage(ctx, t, partition, d)
		if d.Target >= 0 {
			from.Target = min(from.Target, d.Target)
		}
	}

	l, f := at.Ledger, statetopic.Fault{Truncated: true}
	if d.Target >= 0 || d.Source < 0 {
		first, earlier := max(from.Source, began.Source), int64(0)
		f.Detail = "the records that were compared have changed, so the source or the target was truncated"
		if d.Target >= 0 {
			earlier = max(0, began.Target-d.Target)
			f.Detail = fmt.Sprintf("the target was truncated at offset %d, and has lost its copies up to offset %d", d.Target, at.Target)
			f.Missing = max(0, min(at.Target-d.Target, at.Source-first))
		}
		if earlier > 0 {
			f.Detail += fmt.Sprintf("; the target has also lost %s from before the connector's start, which no repair copies", english.Count(earlier, "offset"))
		}
		l = l.TargetTruncated(first, from.Target, earlier)
	}
	if d.Source >= 0 {
		first := min(d.Source, max(from.Source, began.Source))
		f.Detail = fmt.Sprintf("the source was truncated at offset %d, after it was copied up to %d, so the connector may skip the records that now have those offsets", d.Source, at.Source)
		if d.MayBeEarlier { // the truncation may be at any expired offset
			f.Detail = fmt.Sprintf("the source was truncated at offset %d or earlier, after it was copied up to %d, so the connector may skip records, and those may have expired", d.Source, at.Source)
			if first = began.Source; first >= d.Source {
				first = 0
			}
		}
		l = l.SourceTruncated(first, service.ValueOf(p.stored[t.SourceOf(partition)].Next()), from.Target)
		at.Orphans += at.Source - d.Source
	}
	at = at.With(l)
	at.IsRecounting = true
	at.Finding = f
	t.SetPartition(partition, at)
}

// intactBefore returns a source offset before which every record had its copy below a target offset.
func intactBefore(at statetopic.Cursor, target int64) int64 {
	for _, p := range []statetopic.Position{at.NextBase, at.Base, at.From} {
		if p.Target <= target {
			return p.Source
		}
	}
	return 0
}

// earliestDamage returns from where a copy must be compared again if the leader epochs do not locate a truncation. That is its
// start, unless the target has the source's first record. No repair must have put the copy of an earlier record after that one.
func (p *pass) earliestDamage(ctx context.Context, t *service.Topic, partition int32, d proof.Divergence) statetopic.Position {
	at := t.Partition(partition)
	began, hasStart := t.Began(partition)
	if !hasStart {
		began.Source = at.Ledger.Owed()
	}
	if p.goal == nil { // a status reads no more
		return began
	}
	s := p.wholeOf(t, partition)
	if hasStart && s.from.Source <= began.Source {
		return began
	}
	found, _ := p.findStarts(ctx, []search{s}, searchTime) // without a result, the whole copy is in question
	r := found[t.SourceOf(partition)]
	start := statetopic.Position{Source: service.ValueOf(r.Next), Target: service.ValueOf(r.TargetEnd)}
	_, isRepaired := t.Repaired[partition]
	beginsIntact := !r.First.Source.IsNone() && r.First.Fault == ""
	switch {
	case r.Next.IsNone():
		return began
	case !hasStart && r.First.Source.IsNone(): // every copy is lost, so the copy may have begun with the source's first record
		return statetopic.Position{Source: min(began.Source, s.from.Source)}
	case beginsIntact && !isRepaired && t.IsForgotten: // the lost state may have had such a repair
		start.Source = min(start.Source, max(d.First, s.from.Source))
		return start
	case beginsIntact && !isRepaired, start.Source < began.Source:
		return start
	default:
		return began
	}
}

// noteOffset notes what Connect's offset shows about a source partition. isIdle says that the connector is not copying it.
func noteOffset(t *service.Topic, partition int32, stored offsetmap.SourceOffset, log offsetmap.Range, isIdle bool) {
	at := t.Partition(partition)
	logStart, end := service.ValueOf(log.Start), service.ValueOf(log.End)
	if !at.Ledger.IsOpen() || t.Replacement() != "" || min(logStart, end) < 0 {
		return
	}
	passed := service.ValueOf(stored.Next())
	if passed > end && passed > at.Ledger.Seen() {
		at = at.With(at.Ledger.SourceTruncated(min(at.Ledger.Settled(), end), passed, at.Target))
		at.ExpectsOrphans = true
		if !at.Finding.Truncated {
			at.Finding.Truncated = true
			at.Finding.Detail = fmt.Sprintf("the source was truncated: it ends at offset %d, but the connector resumes at %d, and may skip the records in between", end, passed)
		}
	}
	if resumes := resumesAt(t, partition, stored); isIdle && resumes >= 0 {
		hasOtherFault := at.Ledger.IsDamaged() && at.Fault().First != resumes
		at = at.With(at.Ledger.Idle(resumes, logStart))
		if resumes < logStart && !hasOtherFault && !at.Finding.Truncated {
			at.Finding = statetopic.Fault{Missing: logStart - resumes, Detail: Loss{t.SourceOf(partition), resumes, logStart}.String()}
		}
	}
	t.SetPartition(partition, at)
}

// resumesAt returns the offset of the first record that a stopped connector has yet to copy, or -1 if that is not known.
func resumesAt(t *service.Topic, partition int32, stored offsetmap.SourceOffset) int64 {
	if stored.IsNone() {
		return t.ResumesAt(partition)
	}
	return max(service.ValueOf(stored.Next()), t.Needed(partition))
}

// Count returns the number of source records from an offset up to another. An offset that cannot be read counts as one.
func Count(ctx context.Context, s *service.Snapshot, tp offsetmap.TopicPartition, from, to int64) int64 {
	if from >= to {
		return 0
	}
	source := proof.Cluster{Options: s.Source.Options, Admin: s.Source.Admin, Isolation: service.IsolationOf(s.Effective())}
	counted, err := proof.Count(ctx, source, []proof.Span{{TopicPartition: tp, From: service.Next(from), To: service.Next(to)}}, proof.ReadLimits{})
	if err != nil {
		return to - from
	}
	return counted[0].Records + counted[0].Rest
}

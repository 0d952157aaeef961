package verify

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// This file turns the reports of package proof into events of the ledgers, and moves their cursors.

const (
	// baseAge is how far back a comparison can recognize a duplicate, at least.
	baseAge = time.Hour
	// doubledPasses is how many consecutive comparisons must find new copies and new duplicates to show a second
	// writer. A task that replays records after a crash copies nothing new meanwhile, so it affects at most two.
	doubledPasses = 3
	// retryAfter is how long the rounds leave out a damaged partition, because each one would read the same records again.
	retryAfter = 5 * time.Minute
)

// HasLatestValues reports whether only the latest value of each key was compared.
func HasLatestValues(r proof.PartitionReport) bool {
	return slices.ContainsFunc(r.Limits, func(l proof.Limit) bool { return l.Kind == proof.LimitLatestValues })
}

// IsFault reports whether a report shows that the target is not a correct copy.
func IsFault(r proof.PartitionReport) bool {
	return r.Outcome == proof.PartitionFailed || r.Outcome == proof.PartitionWithoutRecords
}

// IsComplete reports whether the target has every record up to the report's end.
func IsComplete(r proof.PartitionReport) bool {
	return r.Outcome == proof.PartitionProven || r.Outcome == proof.PartitionNothingToCopy
}

// hasOnlyEarlyCopies reports whether the only faults of a report are copies of records from before its start.
func hasOnlyEarlyCopies(r proof.PartitionReport) bool {
	return r.Counts.Early > 0 && r.Counts.Early == r.Counts.Faults()
}

// isSettled reports whether another comparison up to the report's end would find no more.
func isSettled(r proof.PartitionReport) bool {
	return IsComplete(r) || r.Outcome == proof.PartitionWaiting || r.Outcome == proof.PartitionUnprovable
}

// note updates the progress of a partition that was compared from its cursor. The mark may be nil.
func (p *pass) note(ctx context.Context, r proof.PartitionReport, mark *proof.Mark) {
	t, partition := p.byName[r.Source.Topic], r.Source.Partition
	switch {
	case r.Recreated:
		p.diverge(ctx, t, partition, r.Divergence)
		return
	case r.Outcome == proof.PartitionUnread:
		return
	case p.o.isLimited():
		p.noteWhole(ctx, t, r)
		return
	}
	before := t.Partition(partition)
	start := before.Ledger.Position()
	if HasLatestValues(r) {
		start.Source = max(before.Base.Source, min(start.Source, service.ValueOf(p.source[r.Source].Start)))
		start.Target = before.Base.Target
	}
	c, counted := p.evidenceOf(ctx, before, start, r, mark, p.exceedsHole(t, r))
	after := p.noteEvidence(t, partition, c)
	if c.Reached != nil && after.Ledger.Position() == *c.Reached {
		after.Cursor = p.advance(before.Cursor, c, counted, r)
	}
	after.Settled = nil
	if after.From == before.From && !IsFault(r) {
		after.Cursor = countLater(after.Cursor, r, mark, counted)
	}
	excusesExpired := r.Outcome == proof.PartitionUnprovable && r.SourceExpired > 0 && after.Source == service.ValueOf(r.End)
	if (IsComplete(r) || excusesExpired) && !after.Ledger.IsDamaged() {
		after.Settled = &statetopic.Settled{Target: service.ValueOf(r.TargetRead), LatestValues: HasLatestValues(r), Untimed: r.Untimed}
	}
	if sign := p.judgeWriters(t, r, before, &after); sign != "" {
		p.goal.writers[t.Name] = sign
	}
	t.Progress.OtherWriter = p.goal.writers[t.Name]
	if mayHaveLostTombstone := r.Outcome == proof.PartitionUnprovable && HasLatestValues(r); mayHaveLostTombstone && r.SourceExpired == 0 {
		after.Ledger = after.Ledger.Orphaned()
	}
	if after.Ledger.IsDamaged() && after.Position == before.Position && (IsFault(r) || r.SourceExpired > 0) {
		after.Finding.RetryAt = p.Now().Add(retryAfter)
	}
	t.SetPartition(partition, after)
	p.describeFault(t, r, c)
}

// exceedsHole reports whether a comparison from the cursor has more unprovable records than the target has deleted offsets. That
// can happen without timestamps or with the latest values, where a deletion excuses records by their place, and not by their number.
func (p *pass) exceedsHole(t *service.Topic, r proof.PartitionReport) bool {
	switch {
	case r.TargetExpired == 0, r.SourceExpired > 0:
		return false
	case HasLatestValues(r):
		return !p.WaivesWriters(t) && r.Counts.Unprovable > r.TargetExpired
	default:
		mayBeFirstCopies := max(0, r.Counts.Repeated-t.Partition(r.Source.Partition).Repeated) // of equal records
		return r.Untimed && r.Counts.Unprovable > r.TargetExpired+mayBeFirstCopies
	}
}

// noteEvidence gives a comparison to a partition's ledger, and returns its progress.
func (p *pass) noteEvidence(t *service.Topic, partition int32, c ledger.Comparison) statetopic.PartitionProgress {
	before := t.Partition(partition)
	after := before.With(before.Ledger.Compared(c))
	if after.Ledger.IsDamaged() && !before.Ledger.IsDamaged() {
		lost := after.Ledger.Count(ledger.Missing, c.Start.Source, c.Expired)
		after.Finding = statetopic.Fault{At: p.Now(), Missing: lost, Truncated: before.Finding.Truncated}
		after.Finding.Detail = fmt.Sprintf("the target has no copies of %s, which the source has deleted", english.Count(lost, "offset"))
		if before.Finding.Truncated {
			after.Finding.Detail = before.Finding.Detail
		}
	}
	if isSound := after.Ledger.Settled() >= after.Ledger.Seen() && !after.Ledger.IsDamaged(); isSound {
		after.Finding = statetopic.Fault{}
		if after.Ledger.Table().IsOwed && !before.Ledger.IsDamaged() { // its last comparison may have failed
			after.Finding.RetryAt = before.Finding.RetryAt
		}
	}
	t.SetPartition(partition, after)
	return after
}

// describeFault words the faults that a report has given to a ledger. A truncation stays their cause.
func (p *pass) describeFault(t *service.Topic, r proof.PartitionReport, c ledger.Comparison) {
	at := t.Partition(r.Source.Partition)
	if len(c.Missing) == 0 && c.Early == 0 || !at.Ledger.IsDamaged() {
		return
	}
	f := &at.Finding
	f.At = p.Now()
	expired := at.Ledger.Count(ledger.Missing, at.Ledger.Owed(), c.Expired)
	f.Missing, f.Altered, f.OutOfOrder = r.Counts.Missing+expired, r.Counts.Altered, r.Counts.OutOfOrder
	if r.Outcome == proof.PartitionWithoutRecords {
		f.Missing = max(1, c.Missing[0].Count) + expired
	}
	switch {
	case f.Truncated:
	case hasOnlyEarlyCopies(r):
		f.Detail = "the connector has copied " + english.Count(c.Early, "record") + " from before its start, which the old job had copied too"
	case !IsFault(r) && r.TargetExpired > 0:
		f.Detail = fmt.Sprintf("the target lacks up to %s, and has deleted only %s", english.Count(r.Counts.Unprovable, "record"), english.Count(r.TargetExpired, "offset"))
	default:
		f.Detail = r.Reason
	}
	t.SetPartition(r.Source.Partition, at)
}

// evidenceOf returns what a report and its mark, which may be nil, show about the records from a position on.
// If the comparison has reached another position, the counts are those of the records before it.
func (p *pass) evidenceOf(ctx context.Context, at statetopic.PartitionProgress, start ledger.Position, r proof.PartitionReport, mark *proof.Mark, exceedsHole bool) (ledger.Comparison, proof.Mark) {
	c := ledger.Comparison{Start: start, Early: r.Counts.Early}
	atEnd := markAtEnd(r, mark)
	targetIsWhole := service.ValueOf(p.target[r.Target].Start) <= start.Target && !HasLatestValues(r)
	if mark != nil && (mark.HasFaults() || mark.Source <= at.Source) {
		mark = nil
	}
	reached, isCutShort := mark, false
	if endsTogether := isClassified(r) && r.Counts.Later == 0 && (!HasLatestValues(r) || IsFault(r)); endsTogether {
		reached = &atEnd
	}
	switch {
	case hasOnlyEarlyCopies(r), p.o.Strict && r.Outcome == proof.PartitionUnprovable && r.SourceExpired == 0 && targetIsWhole:
		return c, atEnd
	case IsFault(r), exceedsHole, isSettled(r) && r.Counts.Unprovable > 0 && targetIsWhole: // only a repair removes a doubt that retention does not explain
		c.To, c.Missing = p.faultsOf(r, start.Source)
		c.Unprovable = r.Counts.Unprovable
		c.MayBeMissing = mayBeMissing(r, start.Source)
	case isSettled(r):
		c.To, c.Unprovable = atEnd.Source, r.Counts.Unprovable
		if mark != nil && mark.Unprovable == 0 { // a busy partition is compared beyond the report's end
			c.To = max(c.To, mark.Source)
		}
	case mark != nil && (mark.Unprovable == 0 || !targetIsWhole) && (mark.Expired == 0 || !HasLatestValues(r)):
		c.To, c.Unprovable = mark.Source, mark.Unprovable
		reached, isCutShort = mark, true
	default:
		reached = nil
	}
	if isInOrder := !HasLatestValues(r) && r.Counts.Faults()+r.Counts.Unprovable == 0 && r.SourceExpired == 0; isInOrder && proof.WaitsForRecords(r) {
		c.To = max(c.To, service.ValueOf(r.Waits))
	}
	if r.SourceExpired > 0 && c.To > 0 {
		c.Expired = min(p.logStartAfter(ctx, r, start.Source), max(atEnd.Source, c.To))
		// The target's records in the place of the expired ones must all be counted.
		counted, coversExpired := atEnd, r.Counts.Undecided == 0
		if isCutShort {
			counted, coversExpired = *mark, mark.Source > c.Expired
		}
		if targetIsWhole && coversExpired {
			c.Lacking = lacking(at, min(r.SourceExpired, at.Ledger.Unknown(start.Source, c.Expired)), counted)
		}
	}
	if reached == nil {
		return c, atEnd
	}
	if !r.MustRepeat {
		c.Reached = &ledger.Position{Source: reached.Source, Target: reached.Target, Epochs: statetopic.LeaderEpochs(r.Epochs).ForLedger()}
	}
	return c, *reached
}

// markAtEnd returns the offsets and the counts at the end of a report. The comparison's own mark may be nil.
func markAtEnd(r proof.PartitionReport, own *proof.Mark) proof.Mark {
	m := proof.Mark{
		Source: service.ValueOf(r.End), Target: service.ValueOf(r.TargetRead),
		Copied: r.Counts.Copied, Repeated: r.Counts.Repeated, Older: r.Counts.Older, Foreign: r.Counts.Foreign,
	}
	if own != nil && own.Source == m.Source {
		m.Timestamp = own.Timestamp
	}
	return m
}

// isClassified reports whether a comparison has decided on each source record up to its end, and on each target record that it has read.
func isClassified(r proof.PartitionReport) bool {
	return r.Counts.Pending+r.Counts.Undecided == 0 && service.ValueOf(r.SourceRead) >= service.ValueOf(r.End)
}

// logStartAfter returns the offset below which a comparison has missed source records. Retention may have overtaken it.
func (p *pass) logStartAfter(ctx context.Context, r proof.PartitionReport, start int64) int64 {
	logStart := service.ValueOf(p.source[r.Source].Start)
	if r.SourceExpired <= logStart-start {
		return logStart
	}
	now, _ := kafkaread.Ranges(ctx, p.Source.Admin, r.Source.Topic)
	if now[r.Source].Start.IsNone() {
		return service.ValueOf(r.SourceRead)
	}
	return service.ValueOf(now[r.Source].Start)
}

// lacking returns how many of some expired offsets certainly have no copy. The target has too few other records in their place then.
func lacking(at statetopic.PartitionProgress, expired int64, counted proof.Mark) int64 {
	inTheirPlace := counted.Foreign + counted.Older - at.Foreign
	if offsetsAreRecords := at.Copied > 0 && !at.SourceGaps; inTheirPlace > 0 && !offsetsAreRecords {
		return 0
	}
	return max(0, expired-inTheirPlace)
}

// faultsOf returns the ranges in which a report has faults, and the offset up to which it has found every other record.
func (p *pass) faultsOf(r proof.PartitionReport, start int64) (matchedTo int64, faults []ledger.Range) {
	end, waits := service.ValueOf(r.End), service.ValueOf(r.Waits)
	switch {
	case isClassified(r):
		matchedTo = end
	case !HasLatestValues(r) && r.Counts.Undecided == 0:
		matchedTo = max(0, waits)
	}
	if r.Outcome == proof.PartitionWithoutRecords {
		passed := ledger.Between(waits, min(end, service.ValueOf(p.stored[r.Source].Next())))
		passed.Count = min(passed.Count, max(1, r.Counts.Pending+r.Unread))
		return matchedTo, []ledger.Range{passed}
	}
	var listed int64
	for _, run := range r.Missing {
		faults = append(faults, ledger.Between(run.From, run.To))
		listed += run.To - run.From
	}
	for _, e := range r.Examples {
		isWrong := e.Fault == proof.Altered || e.Fault == proof.OutOfOrder || e.Fault == proof.Unprovable && !IsFault(r)
		if offset := service.ValueOf(e.Source); isWrong && offset >= 0 && !HasLatestValues(r) {
			faults = append(faults, ledger.Between(offset, offset+1))
			listed++
		}
	}
	slices.SortFunc(faults, func(a, b ledger.Range) int { return cmp.Compare(a.From, b.From) })
	total := r.Counts.Missing + r.Counts.Altered + r.Counts.OutOfOrder
	if !IsFault(r) {
		total = r.Counts.Unprovable
	}
	if listed >= total {
		return matchedTo, faults
	}
	all := ledger.Between(start, max(matchedTo, min(end, service.ValueOf(r.SourceRead))))
	if len(faults) > 0 && !HasLatestValues(r) { // the examples of each kind are the first ones
		all = ledger.Between(faults[0].From, all.To)
	}
	all.Count = min(all.Count, total)
	return matchedTo, []ledger.Range{all}
}

// mayBeMissing returns the ranges of unprovable records that may be the missing ones. The latest values show no place for those.
func mayBeMissing(r proof.PartitionReport, start int64) (ranges []ledger.Range) {
	if HasLatestValues(r) && r.TargetExpired > 0 && r.Counts.Unprovable > 0 && len(r.Missing) > 0 {
		return []ledger.Range{ledger.Between(start, r.Missing[0].From)}
	}
	for _, run := range r.MayBeMissing {
		ranges = append(ranges, ledger.Between(run.From, run.To))
	}
	return ranges
}

// advance moves a cursor to the position that a comparison has reached.
func (p *pass) advance(at statetopic.Cursor, c ledger.Comparison, counted proof.Mark, r proof.PartitionReport) statetopic.Cursor {
	before := at
	at.Position = statetopic.Position{Source: counted.Source, Target: counted.Target}
	at.Copied, at.Repeated, at.Foreign = counted.Copied, counted.Repeated+counted.Older, counted.Foreign
	at.Excused += counted.Older
	at.LaterRepeated, at.LaterExcused, at.LaterForeign = 0, 0, 0
	at.Timestamp = counted.Timestamp
	read := at.Copied + at.Repeated + at.Foreign - before.Copied - before.Repeated - before.Foreign
	expired := max(0, c.Expired-before.Source)
	at.SourceGaps = at.SourceGaps || at.Source-before.Source > at.Copied-before.Copied+expired
	at.TargetGaps = at.TargetGaps || at.Target-before.Target > read || HasLatestValues(r)
	if now := p.Now(); now.Sub(at.NextBaseAt) > baseAge {
		at.Base = at.NextBase
		at.NextBase = at.Position
		at.NextBaseAt = now.Truncate(time.Second) // equal times compress better in the state topic
	}
	return at
}

// countLater notes what a report has found after the cursor. The mark may be nil.
func countLater(at statetopic.Cursor, r proof.PartitionReport, mark *proof.Mark, counted proof.Mark) statetopic.Cursor {
	if at.FirstCopy == nil && r.Counts.Copied > 0 {
		at.FirstCopy = new(max(at.From.Source, service.ValueOf(r.First.Source)))
	}
	if mark != nil {
		at.Untimed = mark.Untimed
		at.Window = max(at.Window, min(at.Source, mark.Window), at.Source-service.Window)
	}
	older := r.Counts.Older
	if at.Source == counted.Source && at.Target == counted.Target {
		older -= counted.Older
	}
	at.LaterRepeated = max(0, r.Counts.Repeated+r.Counts.Older-at.Repeated)
	at.LaterExcused = max(0, older)
	at.LaterForeign = max(0, r.Counts.Foreign-at.Foreign)
	at.TargetGaps = at.TargetGaps || HasLatestValues(r)
	return at
}

// judgeWriters classifies the new records of a partition that are no first copies. It describes the sign of another writer, or returns "".
func (p *pass) judgeWriters(t *service.Topic, r proof.PartitionReport, before statetopic.PartitionProgress, after *statetopic.PartitionProgress) string {
	foreign := max(0, after.Foreign+after.LaterForeign-before.Foreign-before.LaterForeign)
	repeated := after.Repeated + after.LaterRepeated - before.Repeated - before.LaterRepeated
	copied := max(after.Copied-before.Copied, after.Ledger.Settled()-before.Ledger.Settled()) // the position does not move while duplicates keep arriving
	_, hasStart := t.Start[r.Source.Partition]
	followsEarlierCopies := !hasStart && before.Copied == 0
	if before.IsRecounting || followsEarlierCopies && t.Adopted {
		after.Excused, after.LaterExcused = after.Repeated, after.LaterRepeated
	}
	if before.ExpectsOrphans && foreign > 0 && !p.WaivesWriters(t) {
		after.Ledger = after.Ledger.Orphaned()
		if !r.Compacted && r.SourceExpired == 0 && !before.IsRecounting {
			after.Orphans += foreign
		}
	}
	if isSettled(r) && after.From == before.From {
		after.IsRecounting, after.ExpectsOrphans = false, false
	}
	lacksOriginals := r.Compacted || r.SourceExpired > 0 || before.ExpectsOrphans
	isDamaged := before.Ledger.IsDamaged() || after.Ledger.IsDamaged()
	if t.IsMerged || lacksOriginals || followsEarlierCopies || before.IsRecounting || isDamaged {
		after.Explained += foreign
		after.Doubled = 0
		return ""
	}
	isKnown := true
	if p.WaivesWriters(t) {
		after.Explained += foreign
		repeated, isKnown = p.secondCopies(t, before, *after, copied)
		foreign = 0
	}
	switch {
	case foreign > 0:
		return service.DescribeWriter(max(foreign, after.Foreign+after.LaterForeign-after.Explained), r.Target)
	case copied <= 0: // a quiet partition shows nothing
		return ""
	case !isKnown: // what the earlier comparisons have shown still holds
	case repeated <= 0:
		after.Doubled = 0
	default:
		after.Doubled++
		p.isDoubled = true
		p.mayBeDoubled = p.mayBeDoubled || 4*repeated >= copied
	}
	if after.Doubled >= doubledPasses {
		return fmt.Sprintf("new records keep arriving twice in %s", r.Target)
	}
	return ""
}

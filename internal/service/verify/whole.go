package verify

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds out where a copy without a recorded start begins, and compares a copy again from its start.

// isPartial reports whether the topic has copies from before its adoption that were never compared.
func isPartial(t *service.Topic) bool { return t.Adopted && !t.Progress.Reread }

// searchTime limits the first search for the start of a copy, which needs only its first records.
const searchTime = 30 * time.Second

// open gives a ledger to each partition for which the record has no start.
func (p *pass) open(ctx context.Context, within time.Duration) error {
	var searches []search
	for _, t := range p.topics {
		if t.Adopted && t.Progress.Adopted == 0 && len(t.Progress.Partitions) == 0 && !t.IsHidden {
			t.Progress.Adopted = len(t.SourceTopic.Partitions)
			t.Progress.Reread = t.IsForgotten
		}
		for _, partition := range p.o.partitionsOf(t) {
			tp := t.SourceOf(partition)
			result, _ := p.obstacle(t, partition)
			lacksTarget := result == proof.PartitionNothingToCopy || result == proof.PartitionPending
			if t.Partition(partition).Ledger.IsOpen() || result != "" && !lacksTarget {
				continue
			}
			logStart := statetopic.Position{Source: service.ValueOf(p.source[tp].Start)}
			_, targetEnd := p.ends(t, partition)
			switch isOlder := !t.Adopted && p.IsOlderThanCopy(t); {
			case isOlder && (targetEnd == 0 || logStart.Source == 0):
				p.openAt(t, partition, logStart.Source, logStart)
			case isOlder:
				searches = append(searches, search{t, partition, logStart, logStart.Source, min(p.endOf(t, partition), logStart.Source+service.Window), 0})
			case !t.Adopted, t.Progress.Reread && p.Start == service.Earliest:
				p.openAt(t, partition, 0, logStart)
			case !t.Progress.Reread:
				p.adopt(ctx, t, partition)
			case lacksTarget, targetEnd == 0 && p.Start == "": // the old job or the connector has copied whatever the source has
				p.openAt(t, partition, 0, logStart)
			default:
				passed := max(logStart.Source, min(p.endOf(t, partition), service.ValueOf(p.stored[tp].Next())))
				searches = append(searches, search{t, partition, logStart, passed, p.endOf(t, partition), 0})
			}
		}
	}
	for _, limit := range []time.Duration{min(within, searchTime), within} {
		found, err := p.findStarts(ctx, searches, limit)
		if err != nil {
			return err
		}
		searches = slices.DeleteFunc(searches, func(s search) bool { return p.openFound(s, found[s.topic.SourceOf(s.partition)].PartitionReport) })
		if within <= searchTime {
			break
		}
	}
	return nil
}

// openAt opens a ledger at a position, whose target may have earlier copies after it.
func (p *pass) openAt(t *service.Topic, partition int32, owed int64, start statetopic.Position) {
	tp := t.SourceOf(partition)
	isIdle := p.IsIdle() && !p.CopiesDespiteFailure(tp)
	if resumes := service.ValueOf(p.stored[tp].Next()); isIdle && resumes >= 0 && resumes < service.ValueOf(p.source[tp].Start) {
		owed, start.Source = min(owed, resumes), resumes // the connector has yet to copy the expired records from there on
	}
	at := statetopic.Opened(ledger.Open(owed, start.In(statetopic.LeaderEpochs{})))
	at.IsRecounting = t.Adopted
	if t.IsForgotten { // it may have been damaged
		at.Ledger = at.Ledger.Orphaned()
	}
	t.SetPartition(partition, at)
}

// openFound opens a ledger where a search has found the start, and reports whether it has. The earlier records count as
// uncompared, unless the connector has selected an older topic, and the target begins with the source's first record.
func (p *pass) openFound(s search, r proof.PartitionReport) bool {
	start := statetopic.Position{Source: service.ValueOf(r.Next), Target: service.ValueOf(r.TargetEnd)}
	isFound := isSettled(r) || !r.First.Target.IsNone() || start.Source >= s.latest
	switch {
	case !isFound, r.Outcome == proof.PartitionUnread:
		return false
	case !s.topic.Adopted && service.ValueOf(r.First.Target) == 0:
		p.openAt(s.topic, s.partition, start.Source, start)
	default:
		p.openAt(s.topic, s.partition, 0, start)
	}
	return true
}

// adopt opens the ledger of an adopted partition at the present end offsets.
func (p *pass) adopt(ctx context.Context, t *service.Topic, partition int32) {
	tp := t.SourceOf(partition)
	_, targetEnd := p.ends(t, partition)
	start := statetopic.Position{Source: ReadableEnd(p.Snapshot, p.source[tp]), Target: targetEnd}
	p.openAt(t, partition, start.Source, start)
	t.Progress.Since = p.Now()
	// The copies of the records from Connect's offset on may still arrive. They are recognized as repeated. A compacted topic may be
	// compared by its latest values from the base on, so its base must not precede the copies that are searched.
	sources, _ := p.settings(ctx)
	if settings, known := sources[t.Name]; known && !settings.Compacted {
		at := t.Partition(partition)
		at.Base.Source = min(at.Source, max(service.ValueOf(p.source[tp].Start), service.ValueOf(p.stored[tp].Next())))
		at.NextBase = at.Base
		at.Window = max(at.Base.Source, at.Source-service.Window)
		t.SetPartition(partition, at)
	}
}

// A search is a comparison from a position up to an end offset. The copy may begin later, but not after the source offset latest.
type search struct {
	topic       *service.Topic
	partition   int32
	from        statetopic.Position
	latest, end int64
	// copied counts the records before from that the search has found already.
	copied int64
}

// A searchResult has the report of the records from the first copy on.
type searchResult struct {
	proof.PartitionReport
	// omitted counts the earlier source offsets. lacksCopies says that the target's retention does not explain them.
	omitted     int64
	lacksCopies bool
}

// unowed counts the omitted offsets, unless the partition's ledger has them.
func (r searchResult) unowed(t *service.Topic) int64 {
	if t.Partition(r.Source.Partition).Ledger.Owed() < service.ValueOf(r.Next) {
		return 0
	}
	return r.omitted
}

type searchResults = map[offsetmap.TopicPartition]searchResult

// findStarts makes the searches.
func (p *pass) findStarts(ctx context.Context, searches []search, within time.Duration) (searchResults, error) {
	reader := *p // a search is no part of the pass's progress
	reader.o = Options{Pace: p.o.Pace, Progress: p.o.Progress}
	found := searchResults{}
	for len(searches) > 0 {
		var due []proof.Partition
		bySource := map[offsetmap.TopicPartition]search{}
		for _, s := range searches {
			at := statetopic.Opened(ledger.Open(s.from.Source, s.from.In(statetopic.LeaderEpochs{})))
			due = append(due, partitionAt(p.Snapshot, s.topic, s.partition, at, s.end))
			bySource[s.topic.SourceOf(s.partition)] = s
		}
		reports, _, err := reader.run(ctx, due, within)
		if err != nil {
			return nil, err
		}
		searches = nil
		for _, r := range reports {
			s := bySource[r.Source]
			result := found[r.Source]
			result.PartitionReport = withEarlierCopies(r, s.copied)
			later := s.laterStart(r)
			if first := p.firstLacking(r); slices.Contains(s.topic.Repaired[s.partition].Skipped, first) { // it would make a later repair's copies look reordered
				later = statetopic.Position{Source: first + 1, Target: s.from.Target}
				s.copied += Count(ctx, p.Snapshot, r.Source, s.from.Source, first)
			} else {
				result.omitted += later.Source - s.from.Source
				result.lacksCopies = result.lacksCopies || first >= 0 && first < later.Source
			}
			found[r.Source] = result
			if later != s.from {
				s.from = later
				searches = append(searches, s)
			}
		}
	}
	return found, nil
}

// firstLacking returns the source offset of the first fault of a report, or -1.
func (p *pass) firstLacking(r proof.PartitionReport) int64 {
	if !IsFault(r) {
		return -1
	}
	if _, faults := p.faultsOf(r, service.ValueOf(r.Next)); len(faults) > 0 {
		return faults[0].From
	}
	return -1
}

// withEarlierCopies adds the copies of the records before its start to a report, which has taken them for foreign records.
func withEarlierCopies(r proof.PartitionReport, n int64) proof.PartitionReport {
	r.Counts.Source += n
	r.Counts.Copied += n
	r.Counts.Foreign = max(0, r.Counts.Foreign-n)
	if n > 0 && r.Outcome == proof.PartitionNothingToCopy {
		r.Outcome = proof.PartitionProven
	}
	return r
}

// laterStart returns where a search continues, or where it began if it is done. The source offset
// of the first copy shows only once the target is read from that copy on.
func (s search) laterStart(r proof.PartitionReport) statetopic.Position {
	switch {
	case IsComplete(r), s.from.Source >= s.latest:
		return s.from
	case !r.First.Target.IsNone():
		return statetopic.Position{Source: max(s.from.Source, min(service.ValueOf(r.First.Source), s.latest)), Target: max(s.from.Target, service.ValueOf(r.First.Target))}
	case IsFault(r):
		return statetopic.Position{Source: s.latest, Target: s.from.Target}
	default:
		return s.from
	}
}

// wholeOf returns the search for all that the source still has of a partition's copy.
func (p *pass) wholeOf(t *service.Topic, partition int32) search {
	s := search{topic: t, partition: partition, end: p.endOf(t, partition)}
	began, isKnown := t.Began(partition)
	_, targetEnd := p.ends(t, partition)
	s.from.Source = min(max(began.Source, service.ValueOf(p.source[t.SourceOf(partition)].Start)), s.end)
	s.from.Target = min(began.Target, targetEnd)
	if at := t.Partition(partition); !isKnown && p.Start != service.Earliest {
		s.latest = min(at.Base.Source, *cmp.Or(at.FirstCopy, &at.Base.Source))
		if !t.IsForgotten {
			s.latest = min(s.latest, at.Ledger.Owed())
		}
	}
	return s
}

// reread compares the chosen topics again from their start, for as long as that makes progress.
func (p *pass) reread(ctx context.Context) (searchResults, error) {
	var searches []search
	for _, t := range p.topics {
		for _, partition := range p.o.partitionsOf(t) {
			if result, _ := p.obstacle(t, partition); result == "" && p.o.rereads(t) && t.Partition(partition).Ledger.IsOpen() {
				searches = append(searches, p.wholeOf(t, partition))
			}
		}
	}
	found, err := p.findStarts(ctx, searches, longestPass)
	settled, unowed := map[string]int{}, map[string]int64{}
	for tp, result := range found {
		t, r := p.byName[tp.Topic], result.PartitionReport
		owed := t.Partition(tp.Partition).Ledger.Owed()
		p.noteWhole(ctx, t, r)
		if p.Start == service.Earliest { // the ledger has taken over the omitted offsets that the source still has
			t.Progress.Omitted = max(0, t.Progress.Omitted-(owed-t.Partition(tp.Partition).Ledger.Owed()))
		}
		if isSettled(r) || IsFault(r) {
			settled[t.Name]++
			unowed[t.Name] += result.unowed(t)
		}
	}
	for _, t := range p.topics {
		if !t.Adopted || p.o.Committed || settled[t.Name] != len(t.Partitions()) {
			continue
		}
		t.Progress.Reread = true
		t.Progress.Omitted = max(t.Progress.Omitted, unowed[t.Name]) // the earlier ones may have expired since
	}
	return found, err
}

// noteWhole notes a comparison that began before a partition's position. It moves the position only back, to a fault.
func (p *pass) noteWhole(ctx context.Context, t *service.Topic, r proof.PartitionReport) {
	at := t.Partition(r.Source.Partition)
	start := ledger.Position{Source: service.ValueOf(r.Next), Target: service.ValueOf(r.TargetEnd)}
	c, _ := p.evidenceOf(ctx, statetopic.PartitionProgress{Ledger: at.Ledger}, start, r, nil, false)
	c.Reached = nil
	if leavesHole := c.To < at.Ledger.Owed() && len(c.Missing) == 0; leavesHole || r.Outcome == proof.PartitionUnread {
		return
	}
	p.noteEvidence(t, r.Source.Partition, c)
	p.describeFault(t, r, c)
}

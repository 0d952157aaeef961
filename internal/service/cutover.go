package service

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file takes over what a migration knows: the start of its cutover, its rollback, and its proofs from the cutover offsets.

// A Cutover is what a plan and its journal say about the connector.
type Cutover struct {
	statetopic.Record
	// Unconfirmed says that the resume may not have arrived. The connector is then in service only if it is not stopped.
	Unconfirmed bool
	// Earlier has the origins of the journal's other cutovers.
	Earlier []string
	// Added has the topics that updates have added since.
	Added []string
	// OtherTopics has the ids of the source topics that the old job did not read, although they existed.
	OtherTopics []string
	// Proofs are imported once.
	Proofs Proofs
}

// Proofs is what the proofs of a journal have found.
type Proofs struct {
	// ProvenAt is when one found every record of so many Partitions of each topic. It is zero if the store has been given that proof.
	ProvenAt   time.Time
	Partitions map[string]int
	TopicIDs   map[string]offsetmap.TopicID // of the topics with added partitions
	Faults     map[offsetmap.TopicPartition]statetopic.Fault
	Duplicates int64
	// Foreign counts another producer's records by the name of the source partition. OtherWriter says that the last proof found new ones.
	Foreign     map[string]int64
	OtherWriter bool
	// Doubt is that of [statetopic.Progress].
	Doubt string
	// Marks is the saved progress of the last one.
	Marks map[offsetmap.TopicPartition]proof.Mark
}

// withCutover returns the record that counts, given a saved one, which may be nil. A migration saves each of its steps itself,
// so the journal adds only a step whose write has failed. The origins and revisions show which is later, and no clock does.
func (s *state) withCutover(saved *statetopic.Record) statetopic.Record {
	known := s.Cutover.Record
	if s.Cutover.Unconfirmed && s.isActive() {
		known.Phase = statetopic.Running
	}
	if saved == nil {
		return known
	}
	r := *saved
	wasAdopted := r.Origin == "" && r.Phase.InService() && r.Phase != statetopic.Absent
	wasStarted := r.Origin == "" && !r.Phase.InService() && s.hasStarted()
	switch {
	case known.Origin == "":
		return r
	case known.Origin == r.Origin:
		isCanceled := known.Revision != r.Revision || r.Pending != nil
		rollsBack := known.Phase == statetopic.Rollback && r.Phase.InService() && !isCanceled
		if isReturned := known.Phase == statetopic.Returned && r.Phase != statetopic.Returned; rollsBack || isReturned {
			r.Phase, r.ChangedAt, r.PausedAt = known.Phase, known.ChangedAt, time.Time{}
		}
		r.MaxDuplicates = cmp.Or(r.MaxDuplicates, known.MaxDuplicates)
		return r
	case !known.Phase.InService():
		return r
	case wasAdopted:
		return withOrigin(r, known)
	case wasStarted, s.entering, slices.Contains(s.Cutover.Earlier, r.Origin):
		return succeeding(r, known)
	default:
		return r
	}
}

// withOrigin adds what a migration knows of its cutover to the record of a connector that was adopted without that knowledge.
func withOrigin(stored, known statetopic.Record) statetopic.Record {
	stored.Origin = known.Origin
	stored.Job, stored.OtherJobs = known.Job, known.OtherJobs
	stored.Savepoint = known.Savepoint
	stored.RollbackUntil = known.RollbackUntil
	stored.MaxDuplicates = higher(stored.MaxDuplicates, known.MaxDuplicates)
	stored.Topics = maps.Clone(stored.Topics)
	for name, topic := range known.Topics {
		if adopted := stored.Topics[name]; adopted.Adopted && adopted.Start == nil && !topic.Adopted {
			topic.Removed, topic.Ends, topic.TargetID = adopted.Removed, adopted.Ends, adopted.TargetID
			stored.Topics[name] = topic
		}
	}
	return stored
}

// succeeding returns the record of another cutover, or of another wave of topics. The earlier waves keep their starts.
func succeeding(stored, known statetopic.Record) statetopic.Record {
	known.Key = stored.Key
	known.Topics = maps.Clone(known.Topics)
	for name, topic := range known.Topics {
		earlier, found := stored.Topics[name]
		if continues := topic.Adopted || earlier.Epoch == topic.Epoch; found && continues {
			earlier.Ends = nil
			known.Topics[name] = earlier
			known.MaxDuplicates = higher(known.MaxDuplicates, stored.MaxDuplicates)
		}
	}
	for name, topic := range stored.Topics {
		if _, found := known.Topics[name]; !found && (topic.LeftBehind || topic.Removed) { // an update can continue its copy
			topic.Removed = true
			known.Topics[name] = topic
		}
	}
	return known
}

// higher returns the higher of two limits, each of which may be nil.
func higher(a, b *statetopic.Limit) *statetopic.Limit {
	if a == nil || b != nil && b.Count > a.Count {
		return b
	}
	return a
}

// completeRecord adds what the records of earlier releases lack. Their repairs have replaced a partition's start without keeping it.
func (s *state) completeRecord() {
	r := &s.record
	r.MaxDuplicates = cmp.Or(r.MaxDuplicates, s.MaxDuplicates)
	known := cmp.Or(s.Cutover, new(Cutover))
	lacksStarts := !r.RepairedAt.IsZero() && !slices.ContainsFunc(slices.Collect(maps.Values(r.Topics)), func(t statetopic.Topic) bool { return len(t.Repaired) > 0 })
	for name, t := range r.Topics {
		repaired := map[int32]statetopic.Repaired{}
		for partition := range t.Start {
			one, found := t.Repaired[partition]
			if began, planned := known.Topics[name].Start[partition]; planned && t.Epoch == known.Origin && one.Began == nil {
				one.Began = &began
			}
			if lacksStarts {
				one.Lost = r.Lost // it may be in any partition
			}
			if found || lacksStarts {
				repaired[partition] = one
			}
		}
		t.Repaired = repaired
		r.Topics[name] = t
	}
	for name := range s.skipped() {
		if known.Origin == r.Origin && slices.Contains(known.OtherTopics, s.source.Topics[name].ID.String()) {
			r.Unwanted = append(slices.Clip(r.Unwanted), name)
		}
	}
}

// importProofs adds the journal's proofs to the progress, unless that was done before. The next comparison saves the result.
func (s *state) importProofs() {
	if s.Cutover == nil || s.Cutover.Origin != s.record.Origin || s.progress.Imported == s.record.Origin || s.record.Origin == "" {
		return
	}
	s.progress.Imported = s.record.Origin
	proofs := s.Cutover.Proofs
	for _, t := range s.topics(s.effective()) {
		if t.Adopted || t.Epoch != s.record.Origin {
			continue
		}
		if isNew := len(t.progress.Partitions) == 0 && s.record.RepairedAt.IsZero(); isNew {
			t.importCounts(&proofs)
			s.progress.Doubt = cmp.Or(s.progress.Doubt, proofs.Doubt)
		}
		for _, partition := range t.source.Partitions {
			f, failed := proofs.Faults[t.sourceOf(partition)]
			at, _ := t.position(partition)
			if isOpen := f.At.After(s.record.RepairedAt) && s.progress.Overruled != s.record.Origin; failed && isOpen && at.Fault == nil {
				began, _ := t.began(partition)
				f.First = max(f.First, began.Source)
				f.Passed = f.First < at.Source
				t.addFault(partition, &f)
			}
		}
		s.progress.Topics[t.name] = t.progress
	}
}

// importCounts gives a topic that was never compared in service what the proofs have found. The journal has
// only the total of the duplicates, so the first partition gets them, until a comparison counts them again.
func (t *topic) importCounts(proofs *Proofs) {
	isSameTopic := cmp.Or(proofs.TopicIDs[t.name], t.source.ID) == t.source.ID
	if n := proofs.Partitions[t.name]; n > 0 && isSameTopic && !proofs.ProvenAt.IsZero() {
		t.progress.ProvenAt, t.progress.Covered, t.progress.Journaled = proofs.ProvenAt, n, true
	}
	for partition, start := range collect.InOrder(t.Start) {
		at, _ := t.position(partition)
		if m, saved := proofs.Marks[t.sourceOf(partition)]; saved && !m.HasFaults() {
			at.Position, at.Verified, at.Window = statetopic.Position{Source: m.Source, Target: m.Target}, m.Source, max(m.Window, m.Source-window)
			at.Copied, at.Repeated, at.Excused, at.Foreign = m.Copied, m.Repeated+m.Older, m.Older, m.Foreign
			at.Timestamp, at.Untimed, at.FirstCopy = m.Timestamp, m.Untimed, new(valueOf(m.First.Source))
			at.SourceEpoch, at.TargetEpoch = m.Epochs.Source, m.Epochs.Target
			at.Uncompared = m.Expired + m.Unprovable
			at.SourceGaps, at.TargetGaps = m.Source-start.Source > m.Copied, m.Target-start.Target > m.Read
		} else if len(proofs.Marks) == 0 {
			at.LaterRepeated, proofs.Duplicates = proofs.Duplicates, 0
		}
		foreign := proofs.Foreign[t.sourceOf(partition).String()]
		at.LaterForeign = max(0, foreign-at.Foreign)
		if foreign > 0 && proofs.OtherWriter {
			t.progress.OtherWriter = describeWriter(foreign, t.targetOf(partition))
		}
		t.setProgress(partition, at)
	}
}

// A Comparison is a proof that the caller has made from the cutover offsets.
type Comparison struct {
	proof.Report
	Marks []proof.PartitionMark
	// At is when the source's end offsets were read. Whole is false if the comparison has ended before them.
	At    time.Time
	Whole bool
	// Hidden has the partitions in which an open transaction has kept the comparison from reaching them.
	Hidden map[offsetmap.TopicPartition]statetopic.Hidden
	// IsRound says that another comparison follows, which shows whether duplicates keep arriving.
	IsRound bool
}

// Note saves what a proof of the cutover has found, as if [Connector.Verify] had found it.
func (c *Connector) Note(ctx context.Context, done Comparison) error {
	s, err := c.read(ctx)
	switch {
	case err != nil:
		return err
	case s.isManaged():
		s.saveQuietly(ctx, s.saveKnown(ctx))
	case s.record.Origin == "" || s.record.Origin != c.Cutover.Origin:
		return nil
	}
	return s.noteProof(ctx, done)
}

func (s *state) noteProof(ctx context.Context, done Comparison) error {
	topics := slices.DeleteFunc(s.topics(s.effective()), func(t *topic) bool { return t.Adopted || t.replacement() != "" })
	p := s.newPass(topics, newGoal(done.At), VerifyOptions{})
	if err := s.checkPositions(ctx, topics, s.readLogs(ctx, topics).ends); err != nil {
		return err
	}
	byName, behind := topicsByName(topics), map[string]*topic{}
	var taken, complete []proof.PartitionReport
	for _, r := range done.Partitions {
		t := byName[r.Source.Topic]
		if t == nil || r.Recreated {
			continue
		}
		if isComplete(r) && done.Whole && !r.MustRepeat {
			complete = append(complete, r)
		}
		switch at, found := t.progress.Partitions[r.Source.Partition]; {
		case r.TargetEnd.IsNone(), r.Outcome == proof.PartitionUnread:
		case s.canTake(t, r, done.Whole):
			if !found {
				at = startAt(statetopic.Position{Source: valueOf(r.Next), Target: valueOf(r.TargetEnd)})
			}
			if done.Whole {
				at.Hidden = done.Hidden[r.Source]
			}
			t.setProgress(r.Source.Partition, at)
			if !done.Whole && isComplete(r) {
				r.Outcome = proof.PartitionPending
			}
			taken = append(taken, r)
		default:
			isResumed := slices.ContainsFunc(r.Limits, func(l proof.Limit) bool { return l.Kind == proof.LimitResumed })
			if _, isRepaired := t.Repaired[r.Source.Partition]; found && (!isResumed || !isRepaired) { // a checkpoint keeps the faults from before a repair
				s.noteWhole(t, r)
			}
			if done.Whole && s.Store != nil {
				behind[t.name] = t
			}
		}
	}
	passesRemoved := func(m proof.PartitionMark) bool { return m.Mark.Expired+m.Mark.Unprovable > 0 } // a later comparison judges those records
	p.note(taken, bySource(collect.Without(done.Marks, passesRemoved)))
	p.noteProven(complete)
	if len(behind) > 0 { // the status compares the end offsets with the progress
		if _, err := s.compare(ctx, slices.Collect(maps.Values(behind)), newGoal(s.Now()), VerifyOptions{Round: true}, quietPass); err != nil {
			return err
		}
	}
	s.saveProgress(ctx, topics)
	if p.mayBeDoubled && !done.IsRound && done.Whole && done.Outcome == proof.Proven {
		if _, err := s.verifyWhile(ctx, VerifyOptions{Within: doubledWait, VisibleOnly: true}, doubledPatience); err != nil {
			return err
		}
	}
	if doubt := doubtOf(done.Report); done.Whole && doubt != s.progress.Doubt {
		s.progress.Doubt = doubt
		s.saveProgress(ctx, nil)
	}
	return nil
}

// canTake reports whether the report of a proof continues a partition's progress. It does not if its counts
// have another start or lack records, or if it has a fault that a comparison from the position would not find.
func (s *state) canTake(t *topic, r proof.PartitionReport, whole bool) bool {
	at := t.progress.Partitions[r.Source.Partition]
	start, hasStart := t.Start[r.Source.Partition]
	switch {
	case hasStart && start != statetopic.Position{Source: valueOf(r.Next), Target: valueOf(r.TargetEnd)}:
		return false
	case r.Outcome == proof.PartitionUnprovable, isSticky(at.Fault), r.MustRepeat && !isFault(r):
		return false
	case at.Copied == 0:
		return true
	case isFault(r):
		return lacksRecords(r) && firstLacking(r) >= at.Source && r.SourceExpired == 0
	default:
		return whole && r.SourceExpired == 0 && r.Counts.Copied >= at.Copied
	}
}

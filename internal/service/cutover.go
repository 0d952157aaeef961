package service

import (
	"cmp"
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
func (s *Snapshot) withCutover(saved *statetopic.Record) statetopic.Record {
	known := s.Cutover.Record
	if s.Cutover.Unconfirmed && s.IsActive() {
		known.Phase = statetopic.Running
	}
	if saved == nil {
		return known
	}
	r := *saved
	wasAdopted := r.Origin == "" && r.Phase.InService() && r.Phase != statetopic.Absent
	wasStarted := r.Origin == "" && !r.Phase.InService() && s.HasStarted()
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
func (s *Snapshot) completeRecord() {
	r := &s.Record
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
		if known.Origin == r.Origin && slices.Contains(known.OtherTopics, s.SourceCluster.Topics[name].ID.String()) {
			r.Unwanted = append(slices.Clip(r.Unwanted), name)
		}
	}
}

// importProofs adds the journal's proofs to the progress, unless that was done before. The next comparison saves the result.
func (s *Snapshot) importProofs() {
	if s.Cutover == nil || s.Cutover.Origin != s.Record.Origin || s.Progress.Imported == s.Record.Origin || s.Record.Origin == "" {
		return
	}
	s.Progress.Imported = s.Record.Origin
	proofs := s.Cutover.Proofs
	for _, t := range s.Topics(s.Effective()) {
		if t.Adopted || t.Epoch != s.Record.Origin {
			continue
		}
		if isNew := len(t.Progress.Partitions) == 0 && s.Record.RepairedAt.IsZero(); isNew {
			t.importCounts(&proofs)
			s.Progress.Doubt = cmp.Or(s.Progress.Doubt, proofs.Doubt)
		}
		for _, partition := range t.SourceTopic.Partitions {
			f, failed := proofs.Faults[t.SourceOf(partition)]
			at, _ := t.Position(partition)
			if isOpen := f.At.After(s.Record.RepairedAt) && s.Progress.Overruled != s.Record.Origin; failed && isOpen && at.Fault == nil {
				began, _ := t.Began(partition)
				f.First = max(f.First, began.Source)
				f.Passed = f.First < at.Source
				t.AddFault(partition, &f)
			}
		}
		s.Progress.Topics[t.Name] = t.Progress
	}
}

// importCounts gives a topic that was never compared in service what the proofs have found. The journal has
// only the total of the duplicates, so the first partition gets them, until a comparison counts them again.
func (t *Topic) importCounts(proofs *Proofs) {
	isSameTopic := cmp.Or(proofs.TopicIDs[t.Name], t.SourceTopic.ID) == t.SourceTopic.ID
	if n := proofs.Partitions[t.Name]; n > 0 && isSameTopic && !proofs.ProvenAt.IsZero() {
		t.Progress.ProvenAt, t.Progress.Covered, t.Progress.Journaled = proofs.ProvenAt, n, true
	}
	for partition, start := range collect.InOrder(t.Start) {
		at, _ := t.Position(partition)
		if m, saved := proofs.Marks[t.SourceOf(partition)]; saved && !m.HasFaults() {
			at.Position, at.Verified, at.Window = statetopic.Position{Source: m.Source, Target: m.Target}, m.Source, max(m.Window, m.Source-Window)
			at.Copied, at.Repeated, at.Excused, at.Foreign = m.Copied, m.Repeated+m.Older, m.Older, m.Foreign
			at.Timestamp, at.Untimed, at.FirstCopy = m.Timestamp, m.Untimed, new(ValueOf(m.First.Source))
			at.SourceEpoch, at.TargetEpoch = m.Epochs.Source, m.Epochs.Target
			at.Uncompared = m.Expired + m.Unprovable
			at.SourceGaps, at.TargetGaps = m.Source-start.Source > m.Copied, m.Target-start.Target > m.Read
		} else if len(proofs.Marks) == 0 {
			at.LaterRepeated, proofs.Duplicates = proofs.Duplicates, 0
		}
		foreign := proofs.Foreign[t.SourceOf(partition).String()]
		at.LaterForeign = max(0, foreign-at.Foreign)
		if foreign > 0 && proofs.OtherWriter {
			t.Progress.OtherWriter = DescribeWriter(foreign, t.TargetOf(partition))
		}
		t.SetProgress(partition, at)
	}
}

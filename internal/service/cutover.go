package service

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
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
	// OtherTopics has the [TopicKey] of each source topic that the old job did not read, although it existed.
	OtherTopics []string
	// Existing has the number of partitions of each source topic that existed before the connector selected it, by [TopicKey].
	Existing map[string]int
	// Proofs are imported once.
	Proofs Proofs
}

// Proofs is what the proofs of a journal and a checkpoint have found.
type Proofs struct {
	// ProvenAt is when one found every record of the plan's partitions, and of the Added ones up to an
	// offset. It is zero if the store has been given that proof.
	ProvenAt time.Time
	Added    map[offsetmap.TopicPartition]AddedProof
	// TopicIDs has the ids of the topics of the added partitions.
	TopicIDs map[string]offsetmap.TopicID
	Failed   map[offsetmap.TopicPartition]Failure
	// RepairedUntil is a time up to which the journal knows that the failures were repaired.
	RepairedUntil time.Time
	Duplicates    int64
	// Foreign counts another producer's records by the name of the source partition. OtherWriter says that the last proof found new ones.
	Foreign     map[string]int64
	OtherWriter bool
	// Marks is the saved progress of the last one.
	Marks map[offsetmap.TopicPartition]proof.Mark
}

// An AddedProof has found every record of an added partition before a source offset.
type AddedProof struct {
	End int64
	// SourceEpochs and TargetEpochs have the leader epochs of that proof, by the name of each topic.
	SourceEpochs, TargetEpochs map[string][]int32
}

// A Failure is a fault that a proof has found somewhere before a source offset.
type Failure struct {
	statetopic.Fault
	End int64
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
	if known.Origin == r.Origin && known.Phase.IsRolledBack() && r.Phase.IsRolledBack() {
		r = withRollback(r, known)
	}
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

// withRollback adds what the journal knows of a rollback. Before the start, only the plan says where the job has stopped.
func withRollback(stored, known statetopic.Record) statetopic.Record {
	stored.IdleSince = known.IdleSince
	stored.RestartFrom = known.RestartFrom
	if known.Origin == "" {
		topics := map[string]statetopic.Topic{}
		maps.Copy(topics, stored.Topics)
		maps.Copy(topics, known.Topics)
		stored.Topics = topics
	}
	return stored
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
			topic.Removed, topic.Ends = adopted.Removed, adopted.Ends
			topic.TargetID = cmp.Or(topic.TargetID, adopted.TargetID)
			topic.ExistedAtRemoval = adopted.ExistedAtRemoval
			stored.Topics[name] = topic
			for _, repaired := range topic.Repaired {
				stored.Lost += repaired.Lost
			}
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

// importProofs adds the journal's proofs to the ledgers, unless that was done before. The next comparison saves the result.
func (s *Snapshot) importProofs() {
	if s.Cutover == nil || s.Cutover.Origin != s.Record.Origin || s.Progress.Imported == s.Record.Origin || s.Record.Origin == "" {
		return
	}
	s.Progress.Imported = s.Record.Origin
	proofs := s.Cutover.Proofs
	repairedUntil := slices.MaxFunc([]time.Time{s.Record.RepairedAt, proofs.RepairedUntil}, time.Time.Compare)
	for _, t := range s.AllTopics() {
		isSameTopic := cmp.Or(proofs.TopicIDs[t.Name], t.SourceTopic.ID) == t.SourceTopic.ID
		if t.Adopted || t.Epoch != s.Record.Origin || !isSameTopic && len(t.Start) == 0 {
			continue
		}
		if isNew := len(t.Progress.Partitions) == 0 && s.Record.RepairedAt.IsZero(); isNew {
			t.importMatches(&proofs)
		}
		for _, partition := range t.Partitions() {
			if f, failed := proofs.Failed[t.SourceOf(partition)]; failed && f.At.After(repairedUntil) {
				t.importFailure(partition, f)
			}
		}
		s.Progress.Topics[t.Name] = t.Progress
	}
}

// importMatches gives a topic that has no ledgers what the proofs have found. The journal has only
// the total of the duplicates, so the first partition gets them, until a comparison counts them again.
func (t *Topic) importMatches(proofs *Proofs) {
	for _, partition := range t.Partitions() {
		tp, at := t.SourceOf(partition), t.Partition(partition)
		_, isPlanned := t.Start[partition]
		added, isAdded := proofs.Added[tp]
		isProven := !proofs.ProvenAt.IsZero() && (isPlanned || isAdded)
		m, hasMark := proofs.Marks[tp]
		switch {
		case hasMark && !m.HasFaults():
			at = markedProgress(at, m)
		case isProven && isAdded: // the journal does not say where the copies of its first records end
			epochs := statetopic.LeaderEpochs{Source: EpochOf(added.SourceEpochs[t.Name], partition), Target: EpochOf(added.TargetEpochs[t.Target], partition)}
			at = statetopic.Opened(ledger.Open(added.End, statetopic.Position{Source: added.End}.In(epochs)))
			at.IsRecounting = true
		case !at.Ledger.IsOpen():
			continue
		case isPlanned && len(proofs.Marks) == 0:
			at.LaterRepeated, proofs.Duplicates = proofs.Duplicates, 0
		}
		if isProven { // the journal has no end offsets, so the ledger vouches for no record after its position
			at.Ledger = at.Ledger.Demanded(at.Source)
			t.Progress.ComparedAt, t.Progress.Journaled = proofs.ProvenAt, true
		}
		foreign := proofs.Foreign[tp.String()]
		at.LaterForeign = max(0, foreign-at.Foreign)
		if foreign > 0 && proofs.OtherWriter {
			t.Progress.OtherWriter = DescribeWriter(foreign, t.TargetOf(partition))
		}
		t.SetPartition(partition, at)
	}
}

// markedProgress returns the progress of a partition that a proof has compared from its start up to a mark without faults.
func markedProgress(at statetopic.PartitionProgress, m proof.Mark) statetopic.PartitionProgress {
	first, epochs := ValueOf(m.First.Source), statetopic.LeaderEpochs(m.Epochs)
	if !at.Ledger.IsOpen() {
		at = statetopic.Opened(ledger.Open(first, statetopic.Position{Source: first}.In(epochs)))
	}
	at.Position = statetopic.Position{Source: m.Source, Target: m.Target}
	at.Ledger = at.Ledger.Compared(ledger.Comparison{Start: at.Ledger.Position(), To: m.Source, Unprovable: m.Expired + m.Unprovable, Reached: new(at.In(epochs))})
	at.Window = max(m.Window, m.Source-Window)
	at.Copied, at.Foreign = m.Copied, m.Foreign
	at.Repeated, at.Excused = m.Repeated+m.Older, m.Older
	at.Timestamp, at.Untimed = m.Timestamp, m.Untimed
	at.FirstCopy = &first
	at.SourceGaps = m.Source-at.From.Source > m.Copied
	at.TargetGaps = m.Target-at.From.Target > m.Read
	return at.With(at.Ledger)
}

// importFailure counts all that a failed proof has covered as missing, until a comparison finds where the fault is.
func (t *Topic) importFailure(partition int32, f Failure) {
	at := t.Partition(partition)
	if at.Ledger.IsDamaged() {
		return
	}
	began, _ := t.Began(partition)
	start := began.In(statetopic.LeaderEpochs{})
	if !at.Ledger.IsOpen() {
		at = statetopic.Opened(ledger.Open(start.Source, start))
	}
	covered := ledger.Between(began.Source, max(f.End, began.Source+1))
	at = at.With(at.Ledger.Compared(ledger.Comparison{Start: start, Missing: []ledger.Range{covered}}))
	at.Finding = f.Fault
	t.SetPartition(partition, at)
}

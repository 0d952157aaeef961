package service

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Topic is one source topic with its target, as it was recorded and as it is now.
type Topic struct {
	statetopic.Topic
	Name     string
	Progress statetopic.TopicProgress
	// SourceTopic and TargetTopic have no partitions if the cluster does not list them.
	SourceTopic, TargetTopic   kafkaread.Topic
	SourceEpochs, TargetEpochs []int32 // of their leaders
	// IsHidden says that the topic or its target is not listed, and that the brokers have not confirmed its deletion.
	IsHidden bool
	// IsMerged says that the connector writes another topic to the same target.
	IsMerged bool
	// IsForgotten says that the start of the copy is not known, although the files describe no adoption. The state was lost then.
	IsForgotten bool

	// beginsAtZero says that the connector has selected the topic since its creation, or that the record has its start.
	// A partition without a recorded start is then new, and all its records need copies.
	beginsAtZero bool
	// isTargetHidden can also be true of a topic that the source has deleted.
	isTargetHidden bool
}

// Topics returns the topics that a config selects.
func (s *Snapshot) Topics(config connectrest.Config) []*Topic {
	return s.named(s.Selected(config), config)
}

func (s *Snapshot) named(names []string, config connectrest.Config) (all []*Topic) {
	sources := map[string]int{}
	for _, name := range names {
		t := s.Topic(name, config)
		all = append(all, t)
		if !t.Removed && !t.IsDeleted() {
			sources[t.Target]++
		}
	}
	for _, t := range all {
		t.IsMerged = t.Target != "" && sources[t.Target] > 1
	}
	return all
}

// Topic returns one source topic, with the target that the record or the config gives it.
func (s *Snapshot) Topic(name string, config connectrest.Config) *Topic {
	recorded, found := s.Record.Topics[name]
	if !found {
		// Earlier releases have adopted a connector without its heartbeats, and without any topic if they could not evaluate its selection.
		wasLeftOut := isHeartbeats(name) || len(s.Record.Topics) == 0 && s.SelectionOf(config).selector == nil
		isAdopted := s.Record.Origin == "" && (!s.Record.Phase.InService() || wasLeftOut)
		recorded = statetopic.Topic{Epoch: s.Record.Origin, Adopted: isAdopted}
	}
	if recorded.Target == "" {
		recorded.Target = cmp.Or(s.SelectionOf(config).Target(name), s.observed.target(name))
	}
	t := &Topic{Topic: recorded, Name: name, SourceTopic: s.SourceCluster.Topics[name], TargetTopic: s.TargetCluster.Topics[recorded.Target]}
	t.SourceEpochs, t.TargetEpochs = s.SourceCluster.LeaderEpochs[name], s.TargetCluster.LeaderEpochs[recorded.Target]
	t.IsHidden = s.hidden[name]
	t.isTargetHidden = s.hiddenTargets[t.Target]
	t.IsForgotten = t.Adopted && s.Record.Origin == "" && !s.MustExist && !s.Unverified
	t.beginsAtZero = s.beginsAtZero(t, found)
	if s.IsOlderThanCopy(t) && slices.Contains(s.Cutover.Added, name) { // the journal knows this even after the state was lost
		t.OlderPartitions = cmp.Or(t.OlderPartitions, s.widthBeforeCopy(t))
	}
	if progress, found := s.Progress.Topics[name]; found && progress.Epoch == t.Epoch {
		t.takeProgress(progress)
	}
	t.Progress.Epoch = t.Epoch
	t.ID = cmp.Or(t.ID, t.Progress.ID)
	t.TargetID = cmp.Or(t.TargetID, t.Progress.TargetID)
	return t
}

func (s *Snapshot) beginsAtZero(t *Topic, isRecorded bool) bool {
	switch {
	case len(t.Start) > 0:
		return true
	case s.IsOlderThanCopy(t):
		return false
	case isRecorded:
		return t.Epoch == s.Record.Origin
	default:
		return s.Record.Config != nil && s.SelectionOf(s.Record.Config).Copies(t.Name)
	}
}

// IsOlderThanCopy reports whether the journal shows that a topic existed before the connector selected it.
func (s *Snapshot) IsOlderThanCopy(t *Topic) bool { return s.widthBeforeCopy(t) > 0 }

// widthBeforeCopy returns the number of partitions that a topic had before the connector selected it, or 0.
func (s *Snapshot) widthBeforeCopy(t *Topic) int {
	if s.Cutover == nil {
		return 0
	}
	return cmp.Or(s.Cutover.Existing[TopicKey(t.SourceTopic)], s.Cutover.Existing[t.SourceTopic.Name]) // an upgrade of the brokers may have given it an id
}

// TopicKey identifies a topic in the journal: by its id, or by its name if the brokers have no ids.
func TopicKey(t kafkaread.Topic) string {
	if t.ID == NoID {
		return t.Name
	}
	return t.ID.String()
}

// WithIDs returns the topic's record, with the current ids where it has none.
func (t *Topic) WithIDs() statetopic.Topic {
	recorded := t.Topic
	recorded.ID = cmp.Or(recorded.ID, t.SourceTopic.ID)
	recorded.TargetID = cmp.Or(recorded.TargetID, t.TargetTopic.ID)
	return recorded
}

// SourceOf names a partition of the source topic.
func (t *Topic) SourceOf(partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: t.Name, Partition: partition}
}

// TargetOf names a partition of the target topic.
func (t *Topic) TargetOf(partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: t.Target, Partition: partition}
}

// IsDeleted reports whether the source certainly does not have the topic.
func (t *Topic) IsDeleted() bool { return t.SourceTopic.Name == "" && !t.IsHidden }

// NoID is the id of a topic whose id is not known.
var NoID offsetmap.TopicID

// SourceWasRecreated reports whether the source topic has another id than the recorded one.
func (t *Topic) SourceWasRecreated() bool {
	return t.ID != NoID && t.SourceTopic.ID != NoID && t.SourceTopic.ID != t.ID
}

// SourceIsGone reports whether the source topic that was copied has been deleted, even if another one has its name now.
func (t *Topic) SourceIsGone() bool { return t.IsDeleted() || t.SourceWasRecreated() }

// SourceExists reports whether the source lists the topic that was copied. It is false for a hidden topic.
func (t *Topic) SourceExists() bool { return t.SourceTopic.Name != "" && !t.SourceWasRecreated() }

// TargetWasReplaced reports whether the recorded target topic was deleted or recreated.
func (t *Topic) TargetWasReplaced() bool {
	recreated := t.TargetTopic.ID != NoID && t.TargetTopic.ID != t.TargetID
	deleted := t.TargetTopic.Name == "" && !t.isTargetHidden
	return t.TargetID != NoID && (recreated || deleted)
}

// Replacement says how the topic or its target was replaced. It is empty if both are the ones that were copied.
func (t *Topic) Replacement() string {
	switch {
	case t.IsDeleted(), t.IsHidden:
		return ""
	case t.SourceWasRecreated():
		return fmt.Sprintf("source topic %s was recreated, so the connector may have skipped its first records", t.Name)
	case t.TargetWasReplaced() && t.TargetTopic.Name == "":
		return fmt.Sprintf("target topic %s was deleted, with the records that were copied to it", t.Target)
	case t.TargetWasReplaced():
		return fmt.Sprintf("target topic %s was recreated, so it lacks the records that were copied before", t.Target)
	default:
		return ""
	}
}

// SourceNames returns the names of the topics that the source lists.
func SourceNames(topics []*Topic) (names []string) {
	for _, t := range topics {
		if t.SourceTopic.Name != "" {
			names = append(names, t.Name)
		}
	}
	return names
}

// TargetNames returns the names of the target topics that exist.
func TargetNames(topics []*Topic) (names []string) {
	for _, t := range topics {
		if t.TargetTopic.Name != "" {
			names = append(names, t.Target)
		}
	}
	return collect.SortedUnique(names)
}

// AllTopics returns the topics that the connector selects, and those that it has selected.
func (s *Snapshot) AllTopics() []*Topic {
	config := s.Effective()
	return s.named(collect.SortedUnique(slices.AppendSeq(s.Selected(config), maps.Keys(s.Record.Topics))), config)
}

// ScopeOf returns the scope of a waiver for a source offset.
func ScopeOf(tp offsetmap.TopicPartition, offset int64) string {
	return fmt.Sprintf("%s@%d", tp, offset)
}

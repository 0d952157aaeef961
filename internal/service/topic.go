package service

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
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
}

// Topics returns the topics that a config selects.
func (s *Snapshot) Topics(config connectrest.Config) []*Topic {
	var all []*Topic
	for _, name := range s.Selected(config) {
		all = append(all, s.Topic(name, config))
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
	if progress, found := s.Progress.Topics[name]; found && progress.Epoch == t.Epoch {
		t.Progress = progress
		t.Progress.Partitions = maps.Clone(progress.Partitions)
		maps.DeleteFunc(t.Progress.Partitions, func(partition int32, p statetopic.PartitionProgress) bool {
			return p.From != t.Start[partition] || p.Repairs != t.Repaired[partition].Count
		})
		if wasRewound := len(t.Progress.Partitions) < len(progress.Partitions); wasRewound {
			t.Progress.ProvenAt = time.Time{}
			t.Progress.OtherWriter = "" // a comparison from the earlier start takes the rewound records for foreign ones
		}
	}
	t.Progress.Epoch = t.Epoch
	t.ID = cmp.Or(t.ID, t.Progress.ID)
	t.TargetID = cmp.Or(t.TargetID, t.Progress.TargetID)
	return t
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

// IsDeleted reports whether the source no longer lists the topic.
func (t *Topic) IsDeleted() bool { return t.SourceTopic.Name == "" }

// NoID is the id of a topic whose id is not known.
var NoID offsetmap.TopicID

// SourceWasRecreated reports whether the source topic has another id than the recorded one.
func (t *Topic) SourceWasRecreated() bool {
	return t.ID != NoID && t.SourceTopic.ID != NoID && t.SourceTopic.ID != t.ID
}

// TargetWasReplaced reports whether the recorded target topic was deleted or recreated.
func (t *Topic) TargetWasReplaced() bool {
	recreated := t.TargetTopic.ID != NoID && t.TargetTopic.ID != t.TargetID
	return t.TargetID != NoID && (recreated || t.TargetTopic.Name == "")
}

// Replacement says how the topic or its target was replaced. It is empty if both are the ones that were copied.
func (t *Topic) Replacement() string {
	switch {
	case t.IsDeleted():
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

// HasFault reports whether a comparison has found a fault that is not repaired.
func (t *Topic) HasFault() bool {
	for _, p := range t.Progress.Partitions {
		if p.Fault != nil {
			return true
		}
	}
	return false
}

// Needed returns the source offset from which the target still needs records, as far as the store knows.
// It is -1 if the partition is copied from whatever its first record is.
func (t *Topic) Needed(partition int32) int64 {
	start, hasStart := t.Start[partition]
	p, found := t.Progress.Partitions[partition]
	switch {
	case t.Adopted && !hasStart && p.Copied == 0: // its comparison begins at the source's end, which the connector may not have reached
		return -1
	case found:
		return max(p.Source, p.Verified)
	case hasStart:
		return start.Source
	default:
		return -1
	}
}

// ResumesAt is like needed, but also counts what was copied before a stop, and not compared.
func (t *Topic) ResumesAt(partition int32) int64 {
	if stopped := t.Ends[partition].Source; stopped > 0 {
		return max(stopped, t.Needed(partition))
	}
	return t.Needed(partition)
}

// SourceNames returns the names of the topics that the source has.
func SourceNames(topics []*Topic) (names []string) {
	for _, t := range topics {
		if !t.IsDeleted() {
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
func (s *Snapshot) AllTopics() (all []*Topic) {
	config := s.Effective()
	for _, name := range collect.SortedUnique(slices.AppendSeq(s.Selected(config), maps.Keys(s.Record.Topics))) {
		all = append(all, s.Topic(name, config))
	}
	return all
}

// ScopeOf returns the scope of a waiver for a source offset.
func ScopeOf(tp offsetmap.TopicPartition, offset int64) string {
	return fmt.Sprintf("%s@%d", tp, offset)
}

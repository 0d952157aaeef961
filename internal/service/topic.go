package service

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A topic is one source topic with its target, as it was recorded and as it is now.
type topic struct {
	statetopic.Topic
	name     string
	progress statetopic.TopicProgress
	// source and target have no partitions if the cluster does not list them.
	source, target             kafkaread.Topic
	sourceEpochs, targetEpochs []int32 // of their leaders
}

// topics returns the topics that a config selects.
func (s *state) topics(config connectrest.Config) []*topic {
	var all []*topic
	for _, name := range s.selected(config) {
		all = append(all, s.topic(name, config))
	}
	return all
}

func (s *state) topic(name string, config connectrest.Config) *topic {
	recorded, found := s.record.Topics[name]
	if !found {
		// Earlier releases have adopted a connector without its heartbeats, and without any topic if they could not evaluate its selection.
		wasLeftOut := isHeartbeats(name) || len(s.record.Topics) == 0 && s.selectionOf(config).selector == nil
		isAdopted := s.record.Origin == "" && (!s.record.Phase.InService() || wasLeftOut)
		recorded = statetopic.Topic{Epoch: s.record.Origin, Adopted: isAdopted}
	}
	if recorded.Target == "" {
		recorded.Target = cmp.Or(s.selectionOf(config).target(name), s.observed.target(name))
	}
	t := &topic{Topic: recorded, name: name, source: s.source.Topics[name], target: s.target.Topics[recorded.Target]}
	t.sourceEpochs, t.targetEpochs = s.source.LeaderEpochs[name], s.target.LeaderEpochs[recorded.Target]
	if progress, found := s.progress.Topics[name]; found && progress.Epoch == t.Epoch {
		t.progress = progress
		t.progress.Partitions = maps.Clone(progress.Partitions)
		maps.DeleteFunc(t.progress.Partitions, func(partition int32, p statetopic.PartitionProgress) bool {
			return p.From != t.Start[partition] || p.Repairs != t.Repaired[partition].Count
		})
		if wasRewound := len(t.progress.Partitions) < len(progress.Partitions); wasRewound {
			t.progress.ProvenAt = time.Time{}
			t.progress.OtherWriter = "" // a comparison from the earlier start takes the rewound records for foreign ones
		}
	}
	t.progress.Epoch = t.Epoch
	t.ID = cmp.Or(t.ID, t.progress.ID)
	t.TargetID = cmp.Or(t.TargetID, t.progress.TargetID)
	return t
}

// withIDs returns the topic's record, with the current ids where it has none.
func (t *topic) withIDs() statetopic.Topic {
	recorded := t.Topic
	recorded.ID = cmp.Or(recorded.ID, t.source.ID)
	recorded.TargetID = cmp.Or(recorded.TargetID, t.target.ID)
	return recorded
}

func (t *topic) sourceOf(partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: t.name, Partition: partition}
}

func (t *topic) targetOf(partition int32) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: t.Target, Partition: partition}
}

// isDeleted reports whether the source no longer lists the topic.
func (t *topic) isDeleted() bool { return t.source.Name == "" }

var noID offsetmap.TopicID

func (t *topic) sourceWasRecreated() bool {
	return t.ID != noID && t.source.ID != noID && t.source.ID != t.ID
}

func (t *topic) targetWasReplaced() bool {
	recreated := t.target.ID != noID && t.target.ID != t.TargetID
	return t.TargetID != noID && (recreated || t.target.Name == "")
}

// replacement says how the topic or its target was replaced. It is empty if both are the ones that were copied.
func (t *topic) replacement() string {
	switch {
	case t.isDeleted():
		return ""
	case t.sourceWasRecreated():
		return fmt.Sprintf("source topic %s was recreated, so the connector may have skipped its first records", t.name)
	case t.targetWasReplaced() && t.target.Name == "":
		return fmt.Sprintf("target topic %s was deleted, with the records that were copied to it", t.Target)
	case t.targetWasReplaced():
		return fmt.Sprintf("target topic %s was recreated, so it lacks the records that were copied before", t.Target)
	default:
		return ""
	}
}

// hasFault reports whether a comparison has found a fault that is not repaired.
func (t *topic) hasFault() bool {
	for _, p := range t.progress.Partitions {
		if p.Fault != nil {
			return true
		}
	}
	return false
}

// needed returns the source offset from which the target still needs records, as far as the store knows.
// It is -1 if the partition is copied from whatever its first record is.
func (t *topic) needed(partition int32) int64 {
	start, hasStart := t.Start[partition]
	p, found := t.progress.Partitions[partition]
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

// resumesAt is like needed, but also counts what was copied before a stop, and not compared.
func (t *topic) resumesAt(partition int32) int64 {
	if stopped := t.Ends[partition].Source; stopped > 0 {
		return max(stopped, t.needed(partition))
	}
	return t.needed(partition)
}

// sourceNames returns the names of the topics that the source has.
func sourceNames(topics []*topic) (names []string) {
	for _, t := range topics {
		if !t.isDeleted() {
			names = append(names, t.name)
		}
	}
	return names
}

// targetNames returns the names of the target topics that exist.
func targetNames(topics []*topic) (names []string) {
	for _, t := range topics {
		if t.target.Name != "" {
			names = append(names, t.Target)
		}
	}
	return collect.SortedUnique(names)
}

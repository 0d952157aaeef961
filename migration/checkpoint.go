package migration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// CheckpointKind is the kind of the data that Watch saves in a [CheckpointStore].
const CheckpointKind = "ProofCheckpoint"

// A CheckpointStore saves the progress of a proof. The data is JSON with offsets, counts and
// timestamps, and has no keys, values or headers; see [CheckpointSchema].
type CheckpointStore interface {
	// Load returns the last saved checkpoint. If there is none, the error wraps
	// [fs.ErrNotExist].
	Load(ctx context.Context) ([]byte, error)
	// Save replaces the checkpoint atomically.
	Save(ctx context.Context, checkpoint []byte) error
}

// FileCheckpoint returns a store that saves the checkpoint to path with [WriteFile].
func FileCheckpoint(path string) CheckpointStore { return fileCheckpoint(path) }

type fileCheckpoint string

func (f fileCheckpoint) Load(context.Context) ([]byte, error) {
	return userfile.ReadStored(string(f))
}

func (f fileCheckpoint) Save(_ context.Context, checkpoint []byte) error {
	return WriteFile(string(f), checkpoint)
}

// checkpoint is the format of a saved checkpoint.
type checkpoint struct {
	APIVersion string         `json:"apiVersion"`
	Kind       string         `json:"kind"`
	CreatedAt  offsetmap.Time `json:"createdAt"`
	Plan       string         `json:"plan"` // digest
	Connector  string         `json:"connector"`
	// TargetTopics has the IDs of the target topics, because the offsets of a recreated
	// topic are meaningless. The plan has the IDs of the source topics.
	TargetTopics []topicID `json:"targetTopics"` // sorted
	// SourceTopics are the source topics of added partitions, for the same reason.
	SourceTopics []topicID             `json:"sourceTopics,omitempty"` // sorted
	Partitions   []partitionCheckpoint `json:"partitions"`             // sorted
}

type topicID struct {
	Topic string            `json:"topic"`
	ID    offsetmap.TopicID `json:"id"`
}

type partitionCheckpoint struct {
	offsetmap.TopicPartition
	proof.Mark
}

// progressMarks records how far each partition has been compared. The marks last across the runs
// of one watch and, if there is a store, across watches.
type progressMarks struct {
	m     *Migration
	plan  *offsetmap.Plan
	store CheckpointStore // may be nil

	savedAt          time.Time // of the loaded marks
	at               map[offsetmap.TopicPartition]proof.Mark
	sources, targets map[string]offsetmap.TopicID // the topics that the marks refer to
}

func (m *Migration) newMarks(plan *offsetmap.Plan, store CheckpointStore) *progressMarks {
	return &progressMarks{
		m: m, plan: plan, store: store, at: map[offsetmap.TopicPartition]proof.Mark{},
		sources: map[string]offsetmap.TopicID{}, targets: map[string]offsetmap.TopicID{},
	}
}

// loadMarks reads a store, and returns nil if none is given. A checkpoint of another plan
// or shard is an error: to start at C again, give an empty store.
func (m *Migration) loadMarks(ctx context.Context, plan *offsetmap.Plan, store CheckpointStore, partitions []coveredPartition) (*progressMarks, error) {
	if store == nil {
		return nil, nil
	}
	k := m.newMarks(plan, store)
	raw, err := store.Load(ctx)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return k, nil
	case err != nil:
		return nil, fmt.Errorf("load: %w", err)
	}
	var old checkpoint
	if err := offsetmap.DecodeKind(raw, CheckpointKind, &old); err != nil {
		return nil, err
	}
	if err := checkMadeFor(plan, "the file", old.Plan, old.Connector); err != nil {
		return nil, err
	}
	k.savedAt = old.CreatedAt.Time
	var names english.ListBuilder
	for _, t := range old.TargetTopics {
		k.targets[t.Topic] = t.ID
		names.Add("%s", t.Topic)
	}
	for _, t := range old.SourceTopics {
		k.sources[t.Topic] = t.ID
	}
	planned := map[offsetmap.TopicPartition]bool{}
	for _, p := range partitions {
		planned[p.TopicPartition] = !p.Added
		if _, known := k.targets[p.TargetTopic]; !known && !p.Added {
			return nil, fmt.Errorf("the file has the target topic %s, but the plan has %s", &names, p.TargetTopic)
		}
	}
	for _, p := range old.Partitions {
		_, duplicate := k.at[p.TopicPartition]
		_, added := k.sources[p.Topic]
		if known := added || planned[p.TopicPartition]; duplicate || !known {
			return nil, fmt.Errorf("%s is not a partition of the plan, or is listed twice", p.TopicPartition)
		}
		p.Trust()
		k.at[p.TopicPartition] = p.Mark
	}
	return k, nil
}

// attach makes a run resume from the marks, and update them.
func (k *progressMarks) attach(ctx context.Context, o *proof.Options, covered []coveredPartition) error {
	if err := k.checkTargets(ctx, o.Partitions); err != nil {
		return err
	}
	noID := map[string]bool{} // by source topic
	for _, p := range covered {
		noID[p.Topic] = p.TopicID == offsetmap.TopicID{} || k.targets[p.TargetTopic] == offsetmap.TopicID{}
		if !p.Added {
			continue
		}
		if id, known := k.sources[p.Topic]; known && id != p.TopicID { // the topic was recreated
			maps.DeleteFunc(k.at, func(tp offsetmap.TopicPartition, _ proof.Mark) bool { return tp.Topic == p.Topic })
		}
		k.sources[p.Topic] = p.TopicID
	}
	for i, p := range o.Partitions {
		o.Partitions[i].NoTopicID = noID[p.Source.Topic]
		if mark, some := k.at[p.Source]; some {
			o.Partitions[i].From = &mark
		}
	}
	o.Marks = func(marks []proof.PartitionMark) {
		for _, p := range marks {
			k.at[p.Source] = p.Mark
		}
		// The marks of an interrupted watch are worth saving too. The proof does not need them.
		if err := k.save(context.WithoutCancel(ctx)); err != nil {
			k.m.log.WarnContext(ctx, "the proof's checkpoint could not be saved; the next comparison resumes from the previous checkpoint", "connector", k.m.connector, "error", err)
		}
	}
	return nil
}

// checkTargets records the ids of the target topics, and fails if one was recreated.
func (k *progressMarks) checkTargets(ctx context.Context, partitions []proof.Partition) error {
	topics := distinct(partitions, func(p proof.Partition) string { return p.Target.Topic })
	found, err := kafkaread.Topics(ctx, k.m.target.Admin, topics...)
	if err != nil {
		return fmt.Errorf("the target's topics: %w", err)
	}
	for _, name := range topics {
		t := found.Topics[name]
		if t.Err != nil {
			return fmt.Errorf("target topic %s: %w", name, t.Err)
		}
		if was, known := k.targets[name]; known && was != t.ID {
			return fmt.Errorf("target topic %s was recreated: its id is %s and was %s", name, t.ID, was)
		}
		k.targets[name] = t.ID
	}
	return nil
}

func (k *progressMarks) save(ctx context.Context) error {
	if k.store == nil {
		return nil
	}
	c := checkpoint{
		APIVersion: offsetmap.APIVersion, Kind: CheckpointKind, CreatedAt: offsetmap.At(k.m.now()), Plan: k.plan.Digest, Connector: k.plan.Body.Connector.Name,
		TargetTopics: topicList(k.targets), SourceTopics: topicList(k.sources), Partitions: make([]partitionCheckpoint, 0, len(k.at)),
	}
	for _, tp := range collect.KeysInOrder(k.at) {
		c.Partitions = append(c.Partitions, partitionCheckpoint{tp, k.at[tp]})
	}
	data, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return k.store.Save(ctx, append(data, '\n'))
}

func topicList(ids map[string]offsetmap.TopicID) []topicID {
	out := make([]topicID, 0, len(ids))
	for name, id := range collect.InOrder(ids) {
		out = append(out, topicID{name, id})
	}
	return out
}

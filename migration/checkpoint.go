package migration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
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

// A checkpointFile is the content of a [CheckpointStore].
type checkpointFile struct {
	m     *Migration
	plan  *offsetmap.Plan
	store CheckpointStore

	savedAt          time.Time // of the loaded marks
	marks            map[offsetmap.TopicPartition]proof.Mark
	sources, targets map[string]offsetmap.TopicID // the topics that the marks refer to
}

// loadCheckpoint reads the watcher's store. A checkpoint of another plan or shard is an error: to start at C again, give an empty store.
func (w *watcher) loadCheckpoint(ctx context.Context) (*checkpointFile, error) {
	k := &checkpointFile{
		m: w.m, plan: w.plan, store: w.o.Checkpoint, marks: map[offsetmap.TopicPartition]proof.Mark{},
		sources: map[string]offsetmap.TopicID{}, targets: map[string]offsetmap.TopicID{},
	}
	rows := w.o.Shard.rows(w.plan)
	switch raw, err := k.store.Load(ctx); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return nil, fmt.Errorf("load: %w", err)
	default:
		if err := k.decode(raw, rows, w.past.Plan(w.plan.Digest).StartEnds); err != nil {
			return nil, err
		}
	}
	if err := k.checkTargets(ctx, rows); err != nil {
		return nil, err
	}
	return k, k.checkSources(ctx)
}

func (k *checkpointFile) decode(raw []byte, rows []offsetmap.Row, startEnds history.Ends) error {
	var saved checkpoint
	if err := offsetmap.DecodeKind(raw, CheckpointKind, &saved); err != nil {
		return err
	}
	if err := checkMadeFor(k.plan, "the file", saved.Plan, saved.Connector); err != nil {
		return err
	}
	k.savedAt = saved.CreatedAt.Time
	var names english.ListBuilder
	for _, t := range saved.TargetTopics {
		k.targets[t.Topic] = t.ID
		names.Add("%s", t.Topic)
	}
	for _, t := range saved.SourceTopics {
		k.sources[t.Topic] = t.ID
	}
	planned := history.Ends{}
	for _, r := range rows {
		planned[r.TopicPartition] = r.Next
		if _, known := k.targets[r.TargetTopic]; !known {
			return fmt.Errorf("the file has the target topic %s, but the plan has %s", &names, r.TargetTopic)
		}
	}
	for _, p := range saved.Partitions {
		_, isRepeated := k.marks[p.TopicPartition]
		_, isAdded := k.sources[p.Topic]
		next, isPlanned := planned[p.TopicPartition]
		if isRepeated || !isAdded && !isPlanned {
			return fmt.Errorf("%s is not a partition of the plan, or is listed twice", p.TopicPartition)
		}
		targetEnd := startEnds[p.TopicPartition]
		if !isPlanned {
			next, targetEnd = firstOffset, firstOffset
		}
		if err := p.Mark.Validate(next, targetEnd); err != nil {
			return fmt.Errorf("%s: %w", p.TopicPartition, err)
		}
		k.marks[p.TopicPartition] = p.Mark
	}
	return nil
}

// checkTargets records the ids of the target topics. If one was recreated, only a state topic can know which of its copies are good.
func (k *checkpointFile) checkTargets(ctx context.Context, rows []offsetmap.Row) error {
	names := slices.AppendSeq(distinct(rows, func(r offsetmap.Row) string { return r.TargetTopic }), maps.Keys(k.targets))
	found, err := kafkaread.Topics(ctx, k.m.target.Admin, collect.SortedUnique(names)...)
	if err != nil {
		return fmt.Errorf("the target's topics: %w", err)
	}
	for _, name := range names {
		t := found.Topics[name]
		was, isKnown := k.targets[name]
		switch {
		case t.Err == nil && (!isKnown || was == t.ID):
		case k.m.hasStateTopic():
			clear(k.marks)
		case t.Err != nil:
			return fmt.Errorf("target topic %s: %w", name, t.Err)
		default:
			return fmt.Errorf("target topic %s was recreated: its id is %s and was %s", name, t.ID, was)
		}
		k.targets[name] = t.ID
	}
	return nil
}

// checkSources drops the marks of the added partitions whose topic was recreated.
func (k *checkpointFile) checkSources(ctx context.Context) error {
	if len(k.sources) == 0 {
		return nil
	}
	found, err := kafkaread.Topics(ctx, k.m.source.Admin, collect.SortedKeys(k.sources)...)
	if err != nil {
		return fmt.Errorf("the source's topics: %w", err)
	}
	maps.DeleteFunc(k.marks, func(tp offsetmap.TopicPartition, _ proof.Mark) bool {
		id, isAdded := k.sources[tp.Topic]
		return isAdded && id != found.Topics[tp.Topic].ID
	})
	return nil
}

// addTo adds the marks to what the journal's proofs have found.
func (k *checkpointFile) addTo(p *service.Proofs) {
	p.Marks = maps.Clone(k.marks)
	for tp, m := range k.marks {
		if _, hasFailed := p.Failed[tp]; !m.HasFaults() || hasFailed {
			continue
		}
		if p.Failed == nil {
			p.Failed = map[offsetmap.TopicPartition]service.Failure{}
		}
		fault := statetopic.Fault{At: k.savedAt, Detail: "the saved progress of a proof has a fault", Missing: m.Missing, Altered: m.Altered}
		p.Failed[tp] = service.Failure{Fault: fault, End: m.Source}
	}
}

// update saves later marks. Those of an interrupted watch are worth saving too. The proof does not need them.
func (k *checkpointFile) update(ctx context.Context, marks []verify.Mark) {
	cutover := cutoverOffsets(k.plan)
	for _, m := range marks {
		// A truncation of the source can move a mark below the cutover offset. The next watch would refuse that checkpoint.
		if m.Mark.Window < service.ValueOf(cutover[m.Source]) {
			continue
		}
		k.marks[m.Source] = m.Mark
		k.targets[m.Topic.Target] = m.Topic.TargetTopic.ID
		if _, isPlanned := m.Topic.Start[m.Source.Partition]; !isPlanned {
			k.sources[m.Source.Topic] = m.Topic.SourceTopic.ID
		}
	}
	c := checkpoint{
		APIVersion: offsetmap.APIVersion, Kind: CheckpointKind, CreatedAt: offsetmap.At(k.m.now()), Plan: k.plan.Digest, Connector: k.plan.Body.Connector.Name,
		TargetTopics: topicList(k.targets), SourceTopics: topicList(k.sources), Partitions: make([]partitionCheckpoint, 0, len(k.marks)),
	}
	for _, tp := range collect.KeysInOrder(k.marks) {
		c.Partitions = append(c.Partitions, partitionCheckpoint{tp, k.marks[tp]})
	}
	data, err := json.Marshal(c)
	if err == nil {
		err = k.store.Save(context.WithoutCancel(ctx), append(data, '\n'))
	}
	if err != nil {
		k.m.log.WarnContext(ctx, "the proof's checkpoint could not be saved; the next comparison resumes from the previous checkpoint", "connector", k.m.connector, "error", err)
	}
}

func topicList(ids map[string]offsetmap.TopicID) []topicID {
	out := make([]topicID, 0, len(ids))
	for name, id := range collect.InOrder(ids) {
		out = append(out, topicID{name, id})
	}
	return out
}

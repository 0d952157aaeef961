package migration

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// OffsetsBackupKind is the kind of an OffsetsBackup file.
const OffsetsBackupKind = "ConnectOffsets"

// An OffsetsBackup has all of a connector's offsets from just before a plan was applied,
// including those of earlier waves. [Migration.Restore] writes them back.
type OffsetsBackup struct {
	APIVersion string     `json:"apiVersion"`
	Kind       string     `json:"kind"`
	Digest     string     `json:"digest"` // offsetmap.Digest of the body
	Body       BackupBody `json:"body"`
}

// BackupBody is the content of an [OffsetsBackup], which its digest covers.
type BackupBody struct {
	CreatedAt   offsetmap.Time `json:"createdAt"`
	Plan        string         `json:"plan"` // digest of the plan that was about to be written
	SourceID    string         `json:"sourceClusterId"`
	TargetID    string         `json:"targetClusterId"`
	ProducerID  string         `json:"producerClusterId"` // the cluster that the connector's producer writes to
	Connector   string         `json:"connector"`
	SourceAlias string         `json:"sourceAlias"`
	// Topics lists the source topics of the offsets, sorted. An offset is valid only for the
	// topic with the recorded ID.
	Topics []BackupTopic `json:"topics"`
	// Offsets has the entries that Connect returned, sorted by the canonical form of their
	// partition. A partition that is not listed had no offset.
	Offsets []connectrest.Offset `json:"offsets"`
}

// A BackupTopic identifies a source topic at the time of a backup.
type BackupTopic struct {
	Topic string            `json:"topic"`
	ID    offsetmap.TopicID `json:"topicId"`
}

// WithBackup sets the function that stores the backup that Apply takes before a plan's first
// write. Apply writes nothing unless keep returns nil. If Apply is retried before anything
// was written, keep is called again, and may retain the first backup.
// By default, no backup is stored, and only the plan's rows record the previous offsets.
func WithBackup(keep func(context.Context, *OffsetsBackup) error) Option {
	return func(m *Migration) { m.saveBackup = keep }
}

// backUp passes the observed offsets to saveBackup and returns the backup's digest. It returns
// "" if no backup is configured, or if the plan has already written offsets.
func (r *reconciler) backUp(ctx context.Context) (string, error) {
	if r.goal != engine.Apply || r.saveBackup == nil || valueOf(r.seen.History).Written {
		return "", nil
	}
	b, err := r.m.backupOf(r.plan, r.observer.facts)
	if err == nil {
		err = r.saveBackup(ctx, b)
	}
	if err != nil {
		return "", fmt.Errorf("nothing was written, because the current offsets could not be backed up: %w", err)
	}
	return b.Digest, nil
}

func (m *Migration) backupOf(plan *offsetmap.Plan, f preflight.Facts) (*OffsetsBackup, error) {
	stored, ok := f.Stored.Get()
	source, known := f.Source.Get()
	if !ok || !known {
		return nil, fmt.Errorf("%w: the stored offsets, or the topics of the source", ErrNotKnown)
	}
	p := plan.Body
	b := BackupBody{
		CreatedAt: offsetmap.At(f.At), Plan: plan.Digest, SourceID: p.Source.ID, TargetID: p.Target.ID, ProducerID: p.Worker.ProducerClusterID,
		Connector: m.connector, SourceAlias: p.Connector.SourceAlias, Topics: []BackupTopic{},
		Offsets: collect.Without(stored, connectrest.Offset.IsNull), // shown for an instant after a deletion
	}
	view, err := connectrest.MirrorSourceOffsets(b.SourceAlias, b.Offsets)
	if err != nil {
		return nil, err
	}
	for _, name := range distinct(collect.KeysInOrder(view.Stored), func(tp offsetmap.TopicPartition) string { return tp.Topic }) {
		b.Topics = append(b.Topics, BackupTopic{name, source.Topics[name].ID})
	}
	return sealBackup(b)
}

// sealBackup sorts the entries and takes the digest.
func sealBackup(b BackupBody) (*OffsetsBackup, error) {
	canonical := map[string][]byte{}
	for _, o := range b.Offsets {
		name, err := offsetmap.Canonical(o.Partition)
		if err != nil {
			return nil, fmt.Errorf("the entry %s: %w", o.Partition, err)
		}
		canonical[string(o.Partition)] = name
	}
	b.Offsets = collect.NonNil(b.Offsets)
	slices.SortFunc(b.Offsets, func(x, y connectrest.Offset) int {
		return bytes.Compare(canonical[string(x.Partition)], canonical[string(y.Partition)])
	})
	digest, err := history.DigestOf(b)
	return &OffsetsBackup{APIVersion: offsetmap.APIVersion, Kind: OffsetsBackupKind, Digest: digest, Body: b}, err
}

// Encode returns the backup as JSON, with one offset on each line.
func (b *OffsetsBackup) Encode() ([]byte, error) {
	if b == nil {
		return nil, jsonfile.ErrNil
	}
	head := *b
	head.Body.Offsets = []connectrest.Offset{}
	var file bytes.Buffer
	err := jsonfile.WriteWithRows(&file, head, b.Body.Offsets, bytes.Clone)
	return file.Bytes(), err
}

// ReadOffsetsBackup reads an [OffsetsBackup] file. It returns an error for missing, repeated
// or unknown fields, and if [OffsetsBackup.Check] fails.
func ReadOffsetsBackup(path string) (*OffsetsBackup, error) {
	return readDocument(path, OffsetsBackupKind, decoderOf(OffsetsBackupKind, (*OffsetsBackup).Check))
}

// Check validates the backup's version, kind, digest and entries. The error wraps
// [offsetmap.ErrEdited] if the content does not match the digest.
func (b *OffsetsBackup) Check() error {
	if b == nil {
		return errors.New("there is no backup")
	}
	if b.APIVersion != offsetmap.APIVersion || b.Kind != OffsetsBackupKind {
		return fmt.Errorf("apiVersion %q, kind %q: want %q and %q", b.APIVersion, b.Kind, offsetmap.APIVersion, OffsetsBackupKind)
	}
	sealed, err := sealBackup(b.Body)
	switch {
	case err != nil:
		return err
	case sealed.Digest != b.Digest:
		return fmt.Errorf("%w: the content has digest %s, but the file states %s", offsetmap.ErrEdited, sealed.Digest, b.Digest)
	}
	_, err = b.Stored()
	return err
}

// Stored returns the backup's offsets by partition. It returns an error if an entry is null,
// belongs to another source alias, or has a topic that [BackupBody.Topics] does not list.
func (b *OffsetsBackup) Stored() (map[offsetmap.TopicPartition]offsetmap.SourceOffset, error) {
	view, err := connectrest.MirrorSourceOffsets(b.Body.SourceAlias, b.Body.Offsets)
	if err != nil {
		return nil, err
	}
	if len(view.Foreign) > 0 {
		return nil, fmt.Errorf("offsets: an entry does not belong to source alias %q: %s", b.Body.SourceAlias, view.Foreign[0])
	}
	if len(view.Stored) != len(b.Body.Offsets) {
		return nil, errors.New("offsets: an entry is null; a partition without an offset must have no entry")
	}
	ids := map[string]bool{}
	for i, t := range b.Body.Topics {
		if i > 0 && b.Body.Topics[i-1].Topic >= t.Topic {
			return nil, fmt.Errorf("topics[%d]: %s is listed after %s: topics must be sorted and unique", i, t.Topic, b.Body.Topics[i-1].Topic)
		}
		ids[t.Topic] = true
	}
	for tp := range view.Stored {
		if !ids[tp.Topic] {
			return nil, fmt.Errorf("topics: %s has an offset but is not listed", tp.Topic)
		}
	}
	return view.Stored, nil
}

// RestoreOptions configures [Migration.Restore].
type RestoreOptions struct {
	// Approval must have the backup's digest.
	Approval Approval
	// Acceptances are waivers for restore/rewind and restore/skip, one for each offset.
	Acceptances []offsetmap.Acceptance
}

// Restored is the result of [Migration.Restore].
type Restored struct {
	Digest     string `json:"digest"`     // of the backup
	Partitions int    `json:"partitions"` // the number of partitions in the backup
	// Changed lists the offsets that were changed, sorted. It is empty if Connect already
	// matched the backup.
	Changed []RestoredOffset `json:"changed"`
}

// RestoredOffset is one stored offset before and after a Restore; null is absent.
type RestoredOffset struct {
	offsetmap.TopicPartition
	Before offsetmap.SourceOffset `json:"before"`
	Stored offsetmap.SourceOffset `json:"stored"`
}

// Restore sets the connector's offsets to exactly those of a backup, and deletes the offsets
// of all other partitions of the source alias. It reads everything back and can be run again.
//
// Use Restore if the offsets were damaged or the plan was lost. To undo a plan, use
// [Migration.Rollback], which knows what the plan wrote and how far the connector copied.
//
// Restore requires that:
//
//   - the connector is STOPPED with no tasks, and its offsets are stable for longer than
//     the flush timeout;
//   - the clusters are those of the backup;
//   - each offset that is rewound or deleted is waived (restore/rewind), because records
//     will be duplicated;
//   - each offset that advances over existing records is waived (restore/skip), because
//     those records will be skipped;
//   - each topic has the same ID, and no offset is after the log end (restore/other-log).
//
// Once a restore has begun, all earlier plans are refused, because their offsets are out of
// date. The exception is a wave that was stopped for another wave, if the backup has exactly
// the offsets at which it was stopped.
func (m *Migration) Restore(ctx context.Context, b *OffsetsBackup, o RestoreOptions) (*Restored, error) {
	return lockedStep(ctx, m, "restore", nil, func(ctx context.Context) (*Restored, error) {
		plan, err := m.restorePlan(b, o)
		if err != nil {
			return nil, prefixed("restore", err)
		}
		r, err := m.reachGoal(ctx, engine.Restore, goalInput{plan: plan, approvedBy: o.Approval.By})
		if err != nil {
			return nil, err
		}
		out := &Restored{Digest: b.Digest, Partitions: len(plan.Body.Rows), Changed: []RestoredOffset{}}
		for _, c := range r.written {
			out.Changed = append(out.Changed, RestoredOffset{c.TopicPartition, r.before[c.TopicPartition], c.Write.Result()})
		}
		return out, nil
	})
}

// restorePlan checks a backup and its approval. It returns a plan that writes the backup, with one row for each offset.
func (m *Migration) restorePlan(b *OffsetsBackup, o RestoreOptions) (*offsetmap.Plan, error) {
	if err := b.Check(); err != nil {
		return nil, err
	}
	body := b.Body
	if body.Connector != m.connector {
		return nil, fmt.Errorf("%w: the backup is for connector %q, but this migration is for %q", ErrDrift, body.Connector, m.connector)
	}
	stored, _ := b.Stored() // Check has called it
	ids := make(map[string]offsetmap.TopicID, len(body.Topics))
	for _, t := range body.Topics {
		ids[t.Topic] = t.ID
	}
	p := &offsetmap.Plan{Digest: b.Digest, Body: offsetmap.Body{
		Source: offsetmap.Cluster{ID: body.SourceID}, Target: offsetmap.Cluster{ID: body.TargetID},
		Worker:      offsetmap.Worker{ProducerClusterID: body.ProducerID},
		Connector:   offsetmap.Connector{Name: body.Connector, SourceAlias: body.SourceAlias},
		Acceptances: o.Acceptances,
	}}
	for tp, at := range stored {
		p.Body.Rows = append(p.Body.Rows, offsetmap.Row{TopicPartition: tp, TopicID: ids[tp.Topic], Write: at.Restore()})
	}
	return p, o.Approval.checkDigest("backup", b.Digest)
}

package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds and saves the connector's record, and passes the connector between a migration and the service.

// findRecord sets the record and the progress.
func (s *Snapshot) findRecord() (err error) {
	if s.Stored, err = s.findStored(); err != nil {
		return err
	}
	if s.Stored == nil {
		if s.Local, err = s.Files.Record(s.Name); err != nil {
			return err
		}
	}
	if saved := cmp.Or(s.Stored, s.Local); s.Cutover != nil {
		s.Record = s.withCutover(saved)
	} else if saved != nil {
		s.Record = *saved
	}
	s.Record.Connector = s.Name
	for _, config := range []connectrest.Config{s.Live, s.Wanted()} {
		if digest, _ := offsetmap.ConfigDigest(config); s.Record.Config == nil && digest == s.Record.ConfigDigest {
			s.Record.Config = config.Redacted()
		}
	}
	s.Record.Topics = maps.Clone(s.Record.Topics)
	if s.Record.Topics == nil {
		s.Record.Topics = map[string]statetopic.Topic{}
	}
	if s.Record.Phase == statetopic.Cutover && s.IsManaged() { // the old job has written to these topics since their rollback
		maps.DeleteFunc(s.Record.Topics, func(_ string, t statetopic.Topic) bool { return t.Ends != nil && !t.LeftBehind && !t.Removed })
	}
	if s.Record.Key == "" {
		s.Record.Key = s.Name + "/" + s.keyTopic()
	}
	s.Progress, err = s.loadProgress()
	s.loaded = s.Progress.Clone()
	return err
}

// keyTopic returns the topic in the key of a connector that has no record. That is its first topic, unless progress
// was saved under another one. The key must stay when the source creates or deletes topics.
func (s *Snapshot) keyTopic() string {
	config := s.Effective()
	selected := s.Selected(config)
	var saved []string
	if s.Store != nil {
		saved = s.Store.UnrecordedKeys(s.Name)
	}
	for _, key := range append(saved, s.Files.ProgressKey()) {
		topic, isOfName := strings.CutPrefix(key, s.Name+"/")
		isOwn := topic == "" || slices.Contains(selected, topic) || s.SelectionOf(config).Copies(topic)
		if isOfName && isOwn {
			return topic
		}
	}
	if len(selected) == 0 {
		return ""
	}
	return selected[0]
}

// findStored returns the connector's record in the store, or nil. A connector of another Connect
// cluster can have the same name, but it cannot write to the same topics.
func (s *Snapshot) findStored() (*statetopic.Record, error) {
	if s.Store == nil {
		return nil, nil
	}
	all, err := s.Store.Records(s.Name)
	if err != nil {
		return nil, err
	}
	var withoutTopics *statetopic.Record
	for _, r := range all {
		if len(r.Topics) == 0 {
			withoutTopics = &r
		}
		for name, topic := range r.Topics {
			if s.writes(s.Live, name, topic.Target) || s.writes(s.Config, name, topic.Target) {
				return &r, nil
			}
		}
	}
	return withoutTopics, nil
}

// ErrNoStore is the error of a write without a store.
var ErrNoStore = fmt.Errorf("the connector has no state topic: %w", statetopic.ErrDenied)

// Save writes the record to the store. If that is denied and has never had the record, it writes it to the files.
func (s *Snapshot) Save(ctx context.Context) error {
	err := s.saveInStore(ctx)
	if !errors.Is(err, statetopic.ErrDenied) || s.Stored != nil || s.Files.Dir == "" {
		return err
	}
	if failed := s.Files.SaveRecord(s.Record); failed != nil {
		return errors.Join(err, failed)
	}
	s.Local = new(s.Record)
	return nil
}

// saveInStore writes the record, unless another process has changed it since it was read.
func (s *Snapshot) saveInStore(ctx context.Context) error {
	if s.Store == nil {
		return ErrNoStore
	}
	if err := s.Store.Refresh(ctx); err != nil {
		return err
	}
	now, err := s.loadRecord()
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(now, s.Stored) {
		return outcome.ErrConflict
	}
	if err := s.Store.SaveRecord(ctx, s.Record); err != nil {
		return err
	}
	s.Stored, err = s.loadRecord()
	return err
}

// loadRecord returns the store's record with the key of this one, or nil.
func (s *Snapshot) loadRecord() (*statetopic.Record, error) {
	all, err := s.Store.Records(s.Name)
	i := slices.IndexFunc(all, func(r statetopic.Record) bool { return r.Key == s.Record.Key })
	if i < 0 {
		return nil, err
	}
	return &all[i], nil
}

// IsIn reports whether a saved record, which may be nil, has all that the caller knows.
func (s *Snapshot) IsIn(saved *statetopic.Record) bool {
	if saved == nil || saved.Phase != s.Record.Phase || saved.Origin != s.Record.Origin {
		return false
	}
	return (saved.MaxDuplicates == nil) == (s.Record.MaxDuplicates == nil) && len(saved.Unwanted) == len(s.Record.Unwanted)
}

// SaveKnown writes what the caller knows, unless the store has it.
func (s *Snapshot) SaveKnown(ctx context.Context) error {
	if knows := s.Cutover != nil || s.Local != nil; !knows || s.IsIn(s.Stored) || s.Record.Config == nil {
		return nil
	}
	if s.IsIn(s.Local) { // the brokers may allow it now
		return s.saveInStore(ctx)
	}
	for _, t := range s.Topics(s.Effective()) {
		if _, recorded := s.Record.Topics[t.Name]; recorded {
			if s.entering {
				t.StartEpochs = WithEpochs(t.Topic, t.SourceEpochs, t.TargetEpochs)
			}
			s.Record.Topics[t.Name] = t.WithIDs()
		}
	}
	return s.Save(ctx)
}

// Enter puts the connector in service, with the record in [Connector.Cutover]. It also fails if only the files have the record then.
// Like [Connector.Hold], it does nothing without a store.
func (c *Connector) Enter(ctx context.Context) error {
	if c.Store == nil {
		return nil
	}
	entering := *c
	entering.entering = true
	s, err := entering.Read(ctx)
	if err != nil || !s.Record.Phase.InService() {
		return err
	}
	if err := s.SaveKnown(ctx); err != nil || s.Stored != nil {
		return err
	}
	return s.Store.Denied()
}

// ReadRecord returns what is known about the connector. The record has no phase if nothing is known.
func (c *Connector) ReadRecord(ctx context.Context) (statetopic.Record, error) {
	s, err := c.Read(ctx)
	if err != nil {
		return statetopic.Record{}, err
	}
	return s.Record, nil
}

// StoredPhase returns the phase of the connector's record in the store. It is empty if there is none, or if a server cannot be read.
func (c *Connector) StoredPhase(ctx context.Context) statetopic.Phase {
	if c.Store == nil || c.Store.Refresh(ctx) != nil || !slices.Contains(c.Store.Connectors(), c.Name) {
		return ""
	}
	s, err := c.Read(ctx)
	if err != nil || s.Stored == nil {
		return ""
	}
	return s.Stored.Phase
}

// holdWait limits how long Hold waits for an update.
const holdWait = 2 * time.Minute

// Hold takes the connector out of service, so that no update starts it. If pauses is true, a pause begins or
// continues, during which no unattended update changes any connector. Before a cutover's pause, Hold also
// waits for the updates that have begun, because their rebalance would prolong it.
func (c *Connector) Hold(ctx context.Context, phase statetopic.Phase, pauses bool) error {
	if c.Store == nil {
		return nil
	}
	err := c.hold(ctx, phase, pauses)
	if errors.Is(err, outcome.ErrConflict) {
		err = c.hold(ctx, phase, pauses)
	}
	if err != nil || !pauses {
		return err
	}
	awaited := func() []string {
		return collect.Without(c.Store.Claimed(), func(name string) bool { return name != c.Name && phase != statetopic.Cutover })
	}
	updating := awaited()
	if len(updating) == 0 {
		return nil
	}
	c.LogWait(ctx, "the update of "+english.Few(updating)+" to end", holdWait)
	err = c.Poll(ctx, holdWait, func() (bool, error) {
		err := c.Store.Refresh(ctx)
		return len(awaited()) == 0, err
	})
	if err != nil {
		return err
	}
	return c.hold(ctx, phase, pauses) // that update may have written its record at the same moment
}

func (c *Connector) hold(ctx context.Context, phase statetopic.Phase, pauses bool) error {
	s, err := c.Read(ctx)
	if err != nil {
		return err
	}
	r := &s.Record
	if r.Phase == statetopic.Returned && phase == statetopic.Rollback { // a repeated rollback does not stop the old job
		return nil
	}
	if phase == statetopic.Cutover { // if this cutover is rolled back before its start, there is no copy to continue
		r.Origin = ""
		r.Savepoint = ""
	}
	if phase == statetopic.Returned && r.Origin != "" { // whatever the target receives from now on shows that the old job runs
		for name, t := range r.Topics {
			if !t.LeftBehind && !t.Removed { // the next cutover clears the Connect offsets of the others
				t.Ends = nil
			}
			r.Topics[name] = t
		}
	}
	r.Phase = phase
	s.markLeftBehind()
	r.ChangedAt = c.Now()
	r.By = c.Actor
	r.Pending = nil
	r.PausedAt = time.Time{}
	if pauses {
		r.PausedAt = c.Now()
	}
	if phase != statetopic.Cutover && s.IsStopped() && len(s.Status.Tasks) == 0 {
		if err := s.RecordEnds(ctx, s.Topics(s.Live)); err != nil {
			return err
		}
	}
	return s.Save(ctx)
}

// RecordEnds records where the copy of each topic has stopped, unless the record has that.
func (s *Snapshot) RecordEnds(ctx context.Context, topics []*Topic) error {
	if len(topics) == 0 {
		return nil
	}
	stored, err := s.ReadOffsets(ctx)
	if err != nil {
		return err
	}
	ends, err := s.TargetEnds(ctx, topics)
	if err != nil {
		return err
	}
	for _, t := range topics {
		recorded, found := s.Record.Topics[t.Name]
		if !found {
			recorded = t.WithIDs()
		}
		if recorded.Ends == nil {
			recorded.Ends = map[int32]statetopic.Position{}
			for _, p := range t.TargetTopic.Partitions {
				recorded.Ends[p] = statetopic.Position{Source: max(0, ValueOf(stored[t.SourceOf(p)].Next())), Target: ends[t.TargetOf(p)]}
			}
		}
		s.Record.Topics[t.Name] = recorded
	}
	return nil
}

// TargetEnds returns the end offsets of the topics' targets, as far as those exist.
func (s *Snapshot) TargetEnds(ctx context.Context, topics []*Topic) (map[offsetmap.TopicPartition]int64, error) {
	ranges, err := kafkaread.Ranges(ctx, s.Target.Admin, TargetNames(topics)...)
	if err != nil {
		return nil, fmt.Errorf("read the target's end offsets: %w", err)
	}
	ends := map[offsetmap.TopicPartition]int64{}
	for tp, r := range ranges {
		ends[tp] = ValueOf(r.End)
	}
	return ends, nil
}

// longestPause is the time after which a cutover or a rollback counts as abandoned, and no longer holds up other connectors.
const longestPause = 15 * time.Minute

// Paused returns a connector whose cutover or rollback is in its pause, or "".
func Paused(store *statetopic.Store, now time.Time) string {
	for _, r := range store.AllRecords() {
		if !r.Phase.InService() && now.Sub(r.PausedAt) < longestPause {
			return r.Connector
		}
	}
	return ""
}

// RecordOf returns the record of the connector with a name and a config. It returns nil if the store has none that can be read.
func RecordOf(store *statetopic.Store, name string, config connectrest.Config, version connectrest.Version) *statetopic.Record {
	s := &Snapshot{Connector: &Connector{Name: name, Store: store}, Version: version, Live: config}
	r, _ := s.findStored() // the connector's own status reports the error
	return r
}

// InService returns the sorted names of the listed connectors that should be running or stopped.
func InService(store *statetopic.Store, listed connectrest.ConnectorList, version connectrest.Version, except func(name string) bool) []string {
	var names []string
	for _, name := range collect.SortedKeys(listed) {
		if except(name) {
			continue
		}
		if r := RecordOf(store, name, listed[name].Info.Config, version); r != nil && r.Phase.InService() {
			names = append(names, name)
		}
	}
	return names
}

// IsRedacted reports whether a config value has had a secret removed.
func IsRedacted(value string) bool { return strings.Contains(value, offsetmap.SecretMark) }

// LogWait logs a wait as the steps of a migration do.
func (c *Connector) LogWait(ctx context.Context, what string, limit time.Duration) {
	c.Log.InfoContext(ctx, "wait", "for", what, "duration", limit, "limit", true)
}

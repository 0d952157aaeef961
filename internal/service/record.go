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
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/outcome"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds and saves the connector's record, and passes the connector between a migration and the service.

// findRecord sets the record and the progress.
func (s *state) findRecord() (err error) {
	if s.stored, err = s.findStored(); err != nil {
		return err
	}
	if s.stored == nil {
		if s.local, err = s.Files.Record(s.Name); err != nil {
			return err
		}
	}
	if saved := cmp.Or(s.stored, s.local); s.Cutover != nil {
		s.record = s.withCutover(saved)
	} else if saved != nil {
		s.record = *saved
	}
	s.record.Connector = s.Name
	for _, config := range []connectrest.Config{s.live, s.wanted()} {
		if digest, _ := offsetmap.ConfigDigest(config); s.record.Config == nil && digest == s.record.ConfigDigest {
			s.record.Config = config.Redacted()
		}
	}
	s.record.Topics = maps.Clone(s.record.Topics)
	if s.record.Topics == nil {
		s.record.Topics = map[string]statetopic.Topic{}
	}
	if s.record.Phase == statetopic.Cutover && s.isManaged() { // the old job has written to these topics since their rollback
		maps.DeleteFunc(s.record.Topics, func(_ string, t statetopic.Topic) bool { return t.Ends != nil && !t.LeftBehind && !t.Removed })
	}
	if s.record.Key == "" {
		s.record.Key = s.Name + "/"
		if topics := s.selected(s.effective()); len(topics) > 0 {
			s.record.Key += topics[0]
		}
	}
	s.progress, err = s.loadProgress()
	s.loaded = s.progress.Clone()
	return err
}

// findStored returns the connector's record in the store, or nil. A connector of another Connect
// cluster can have the same name, but it cannot write to the same topics.
func (s *state) findStored() (*statetopic.Record, error) {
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
			if s.writes(s.live, name, topic.Target) || s.writes(s.Config, name, topic.Target) {
				return &r, nil
			}
		}
	}
	return withoutTopics, nil
}

// errNoStore is the error of a write without a store.
var errNoStore = fmt.Errorf("the connector has no state topic: %w", statetopic.ErrDenied)

// save writes the record to the store. If that is denied and has never had the record, it writes it to the files.
func (s *state) save(ctx context.Context) error {
	err := s.saveInStore(ctx)
	if !errors.Is(err, statetopic.ErrDenied) || s.stored != nil || s.Files.Dir == "" {
		return err
	}
	if failed := s.Files.SaveRecord(s.record); failed != nil {
		return errors.Join(err, failed)
	}
	s.local = new(s.record)
	return nil
}

// saveInStore writes the record, unless another process has changed it since it was read.
func (s *state) saveInStore(ctx context.Context) error {
	if s.Store == nil {
		return errNoStore
	}
	if err := s.Store.Refresh(ctx); err != nil {
		return err
	}
	now, err := s.loadRecord()
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(now, s.stored) {
		return outcome.ErrConflict
	}
	if err := s.Store.SaveRecord(ctx, s.record); err != nil {
		return err
	}
	s.stored, err = s.loadRecord()
	return err
}

// loadRecord returns the store's record with the key of this one, or nil.
func (s *state) loadRecord() (*statetopic.Record, error) {
	all, err := s.Store.Records(s.Name)
	i := slices.IndexFunc(all, func(r statetopic.Record) bool { return r.Key == s.record.Key })
	if i < 0 {
		return nil, err
	}
	return &all[i], nil
}

// isIn reports whether a saved record, which may be nil, has all that the caller knows.
func (s *state) isIn(saved *statetopic.Record) bool {
	if saved == nil || saved.Phase != s.record.Phase || saved.Origin != s.record.Origin {
		return false
	}
	return (saved.MaxDuplicates == nil) == (s.record.MaxDuplicates == nil) && len(saved.Unwanted) == len(s.record.Unwanted)
}

// saveKnown writes what the caller knows, unless the store has it.
func (s *state) saveKnown(ctx context.Context) error {
	if knows := s.Cutover != nil || s.local != nil; !knows || s.isIn(s.stored) || s.record.Config == nil {
		return nil
	}
	if s.isIn(s.local) { // the brokers may allow it now
		return s.saveInStore(ctx)
	}
	for _, t := range s.topics(s.effective()) {
		if _, recorded := s.record.Topics[t.name]; recorded {
			if s.entering {
				t.StartEpochs = withEpochs(t.Topic, t.sourceEpochs, t.targetEpochs)
			}
			s.record.Topics[t.name] = t.withIDs()
		}
	}
	return s.save(ctx)
}

// Enter puts the connector in service, with the record in [Connector.Cutover]. It also fails if only the files have the record then.
func (c *Connector) Enter(ctx context.Context) error {
	entering := *c
	entering.entering = true
	s, err := entering.read(ctx)
	if err != nil || !s.record.Phase.InService() {
		return err
	}
	if err := s.saveKnown(ctx); err != nil || s.stored != nil {
		return err
	}
	return s.Store.Denied()
}

// Record returns what is known about the connector. The record has no phase if nothing is known.
// isOverruled says that a repair has found every record that the cutover's proof has missed.
func (c *Connector) Record(ctx context.Context) (_ statetopic.Record, isOverruled bool, _ error) {
	s, err := c.read(ctx)
	if err != nil {
		return statetopic.Record{}, false, err
	}
	return s.record, s.progress.Overruled == s.record.Origin, nil
}

// StoredPhase returns the phase of the connector's record in the store. It is empty if there is none, or if a server cannot be read.
func (c *Connector) StoredPhase(ctx context.Context) statetopic.Phase {
	if c.Store == nil || c.Store.Refresh(ctx) != nil || !slices.Contains(c.Store.Connectors(), c.Name) {
		return ""
	}
	s, err := c.read(ctx)
	if err != nil || s.stored == nil {
		return ""
	}
	return s.stored.Phase
}

// holdWait limits how long Hold waits for an update.
const holdWait = 2 * time.Minute

// Hold takes the connector out of service, so that no update starts it. If pauses is true, a pause begins or
// continues, during which no unattended update changes any connector. Before a cutover's pause, Hold also
// waits for the updates that have begun, because their rebalance would prolong it.
func (c *Connector) Hold(ctx context.Context, phase statetopic.Phase, pauses bool) error {
	err := c.hold(ctx, phase, pauses)
	if errors.Is(err, outcome.ErrConflict) {
		err = c.hold(ctx, phase, pauses)
	}
	if err != nil || !pauses {
		return err
	}
	connector := c.Name
	if phase == statetopic.Cutover {
		connector = ""
	}
	if !c.Store.Claimed(connector) {
		return nil
	}
	c.logWait(ctx, "an update to end", holdWait)
	err = c.poll(ctx, holdWait, func() (bool, error) {
		err := c.Store.Refresh(ctx)
		return !c.Store.Claimed(connector), err
	})
	if err != nil {
		return err
	}
	return c.hold(ctx, phase, pauses) // that update may have written its record at the same moment
}

func (c *Connector) hold(ctx context.Context, phase statetopic.Phase, pauses bool) error {
	s, err := c.read(ctx)
	if err != nil {
		return err
	}
	r := &s.record
	if r.Phase == statetopic.Returned && phase == statetopic.Rollback { // a repeated rollback does not stop the old job
		return nil
	}
	if phase == statetopic.Cutover { // if this cutover is rolled back before its start, there is no copy to continue
		r.Origin = ""
		r.Savepoint = ""
	}
	if phase == statetopic.Returned { // whatever the target receives from now on shows that the old job runs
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
	if phase != statetopic.Cutover && s.isStopped() && len(s.status.Tasks) == 0 {
		if err := s.recordEnds(ctx, s.topics(s.live)); err != nil {
			return err
		}
	}
	return s.save(ctx)
}

// recordEnds records where the copy of each topic has stopped, unless the record has that.
func (s *state) recordEnds(ctx context.Context, topics []*topic) error {
	if len(topics) == 0 {
		return nil
	}
	stored, err := s.readOffsets(ctx)
	if err != nil {
		return err
	}
	ends, err := s.targetEnds(ctx, topics)
	if err != nil {
		return err
	}
	for _, t := range topics {
		recorded, found := s.record.Topics[t.name]
		if !found {
			recorded = t.withIDs()
		}
		if recorded.Ends == nil {
			recorded.Ends = map[int32]statetopic.Position{}
			for _, p := range t.target.Partitions {
				recorded.Ends[p] = statetopic.Position{Source: max(0, valueOf(stored[t.sourceOf(p)].Next())), Target: ends[t.targetOf(p)]}
			}
		}
		s.record.Topics[t.name] = recorded
	}
	return nil
}

// targetEnds returns the end offsets of the topics' targets, as far as those exist.
func (s *state) targetEnds(ctx context.Context, topics []*topic) (map[offsetmap.TopicPartition]int64, error) {
	ranges, err := kafkaread.Ranges(ctx, s.Target.Admin, targetNames(topics)...)
	if err != nil {
		return nil, fmt.Errorf("read the target's end offsets: %w", err)
	}
	ends := map[offsetmap.TopicPartition]int64{}
	for tp, r := range ranges {
		ends[tp] = valueOf(r.End)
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
	s := &state{Connector: &Connector{Name: name, Store: store}, version: version, live: config, selections: map[string]*selection{}}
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

func isRedacted(value string) bool { return strings.Contains(value, offsetmap.SecretMark) }

// logWait logs a wait as the steps of a migration do.
func (c *Connector) logWait(ctx context.Context, what string, limit time.Duration) {
	c.Log.InfoContext(ctx, "wait", "for", what, "duration", limit, "limit", true)
}

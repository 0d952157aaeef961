package service

import (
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
	switch {
	case s.Known != nil && s.stored == nil:
		s.record = *s.Known
	case s.Known != nil:
		s.record = newer(withOrigin(*s.stored, *s.Known), *s.Known)
	case s.stored != nil:
		s.record = *s.stored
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
	if s.record.Key == "" {
		s.record.Key = s.Name + "/"
		if topics := s.selected(s.effective()); len(topics) > 0 {
			s.record.Key += topics[0]
		}
	}
	s.progress.Topics = map[string]statetopic.TopicProgress{}
	if s.Store != nil {
		s.progress, err = s.Store.Progress(s.record.Key)
	}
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

// withOrigin adds what a migration knows of its cutover to the record of a connector that was adopted without that knowledge.
func withOrigin(stored, known statetopic.Record) statetopic.Record {
	isCurrent := known.Phase.InService() || known.ChangedAt.After(stored.ChangedAt)
	if stored.Origin != "" || !stored.Phase.InService() || known.Origin == "" || !isCurrent {
		return stored
	}
	stored.Origin = known.Origin
	stored.Job, stored.OtherJobs = known.Job, known.OtherJobs
	stored.Savepoint = known.Savepoint
	stored.RollbackUntil = known.RollbackUntil
	stored.Topics = maps.Clone(stored.Topics)
	for name, topic := range known.Topics {
		if adopted := stored.Topics[name]; adopted.Adopted && adopted.Start == nil && !topic.Adopted {
			topic.Removed, topic.Ends, topic.TargetID = adopted.Removed, adopted.Ends, adopted.TargetID
			stored.Topics[name] = topic
		}
	}
	return stored
}

// newer returns the stored record, with what a migration has done since.
func newer(stored, known statetopic.Record) statetopic.Record {
	if !known.ChangedAt.After(stored.ChangedAt) {
		return stored
	}
	if known.Origin != stored.Origin && known.Phase.InService() { // another cutover, or another wave of topics
		known.Key = stored.Key
		known.Topics = maps.Clone(known.Topics)
		for name, topic := range known.Topics {
			if earlier, found := stored.Topics[name]; found && topic.Adopted {
				earlier.Ends = nil
				known.Topics[name] = earlier
			}
		}
		return known
	}
	bothInService := known.Phase.InService() && stored.Phase.InService()
	staysReturned := stored.Phase == statetopic.Returned && known.Phase == statetopic.Rollback
	if !bothInService && !staysReturned {
		stored.Phase = known.Phase
		stored.ChangedAt = known.ChangedAt
	}
	if stored.Phase.InService() || stored.Phase == statetopic.Returned {
		stored.PausedAt = time.Time{}
	}
	return stored
}

// errNoStore is the error of a write without a store.
var errNoStore = fmt.Errorf("the connector has no state topic: %w", statetopic.ErrDenied)

// save writes the record, unless another process has changed it since it was read.
func (s *state) save(ctx context.Context) error {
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

// isSaved reports whether the store has all that the caller knows.
func (s *state) isSaved() bool {
	return s.stored != nil && s.stored.Phase == s.record.Phase && s.stored.Origin == s.record.Origin
}

// saveKnown writes what the caller knows, unless the store has it.
func (s *state) saveKnown(ctx context.Context) error {
	if s.isSaved() || s.Known == nil || s.record.Config == nil {
		return nil
	}
	for _, t := range s.topics(s.effective()) {
		if _, recorded := s.record.Topics[t.name]; recorded {
			s.record.Topics[t.name] = t.withIDs()
		}
	}
	return s.save(ctx)
}

// Enter puts the connector in service, with the record in [Connector.Known].
func (c *Connector) Enter(ctx context.Context) error {
	s, err := c.read(ctx)
	if err != nil || !s.record.Phase.InService() {
		return err
	}
	return s.saveKnown(ctx)
}

// Record returns what is known about the connector, and whether a topic has a fault or was recreated. The record has no phase if nothing is known.
func (c *Connector) Record(ctx context.Context) (r statetopic.Record, hasFault bool, _ error) {
	s, err := c.read(ctx)
	if err != nil {
		return r, false, err
	}
	config := s.effective()
	for _, t := range s.topics(config) {
		hasFault = hasFault || t.hasFault() || t.replacement() != ""
	}
	for name, t := range s.record.Topics { // a rollback returns a removed topic to Flink too
		hasFault = hasFault || t.Removed && s.topic(name, config).hasFault()
	}
	return s.record, hasFault, nil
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
	r.Phase = phase
	r.ChangedAt = c.Now()
	r.By = c.Actor
	r.Pending = nil
	r.PausedAt = time.Time{}
	if pauses {
		r.PausedAt = c.Now()
	}
	if phase == statetopic.Rollback && s.isStopped() && len(s.status.Tasks) == 0 {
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

// VerifiedTopics returns the source topics that have progress in the store, and their targets, as far as the clusters list them.
func VerifiedTopics(store *statetopic.Store, source, target kafkaread.Cluster) (sources, targets []string) {
	for _, r := range store.AllRecords() {
		s := &state{Connector: &Connector{}, source: source, target: target, record: r, selections: map[string]*selection{}}
		s.progress, _ = store.Progress(r.Key)
		var topics []*topic
		for name := range s.progress.Topics {
			topics = append(topics, s.topic(name, r.Config))
		}
		sources = append(sources, sourceNames(topics)...)
		targets = append(targets, targetNames(topics)...)
	}
	return collect.SortedUnique(sources), collect.SortedUnique(targets)
}

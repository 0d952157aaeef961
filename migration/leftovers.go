package migration

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A topic that an update has added, or that the source has deleted, does not return to the old job, so a rollback leaves it in the connector's
// config and offsets. The next cutover removes both before it stops the job, and applies any other change of the config. Its draft is checked as if that were done.

// addedOffsets returns the digest of Connect's offsets for each topic that only an update has selected.
func (r *reconciler) addedOffsets(ctx context.Context) map[string]string {
	h := r.m.readJournal(ctx).Plan(r.plan.Digest)
	if h.Update == nil && len(h.AddedTopics) == 0 {
		return nil
	}
	first := selectorOf(r.plan, h.FirstConfig)
	last := selectorOf(r.plan, h.Config)
	if first == nil || last == nil {
		return nil
	}
	stored, _ := mirrorOffsets(r.plan.Body.Connector.SourceAlias, valueOf(r.observer.facts.Stored)) // the engine reports a failure
	topics := map[string]bool{}
	for _, topic := range h.AddedTopics {
		topics[topic] = true
	}
	for tp := range stored.Offsets {
		if last.Copies(tp.Topic) {
			topics[tp.Topic] = true
		}
	}
	maps.DeleteFunc(topics, func(topic string, _ bool) bool { return first.Copies(topic) })
	return topicOffsets(topics, stored.Offsets)
}

// leftovers is what a rollback has left in the connector. The zero value is nothing.
type leftovers struct {
	selected []string // the added topics that the migration still selects, sorted
	cleared  []string // the added and the deleted topics whose offsets are to be removed
	alias    string
	offsets  history.Offsets    // of the cleared topics
	keys     []string           // in which the connector differs from config
	config   connectrest.Config // the migration's
}

// findLeftovers reads the leftovers of the last plan that ran. It asks no server unless that plan was rolled back.
func (m *Migration) findLeftovers(ctx context.Context) (left leftovers, err error) {
	defer addPrefix(&err, "read what the rollback has left in connector "+m.connector)
	past := m.readJournal(ctx)
	if past.LastResume == nil {
		return left, nil
	}
	h := past.Plan(past.LastResume.Plan)
	if !h.Aborted && !h.ReturnedToFlink {
		return left, nil
	}
	info, err := m.connectorInfo(ctx)
	exists := err == nil
	if !exists && !errors.Is(err, connectrest.ErrNotFound) {
		return left, err
	}
	worker, err := m.connect.Info(ctx)
	if err != nil {
		return left, err
	}
	left.config = orConfig(m.connectorConfig, info.Config)
	if m.resource != nil { // it holds the config
		left.config = info.Config
	}
	left.alias = h.Config[mm2config.KeySourceAlias]
	selector := selectorFor(worker.Version, left.config)
	if selector == nil || left.config[mm2config.KeySourceAlias] != left.alias {
		return left, nil // the checks report such a config
	}
	left.cleared = collect.SortedUnique(h.DeletedTopics)
	for _, topic := range collect.SortedUnique(h.AddedTopics) {
		if selector.Copies(topic) || slices.Contains(m.topics, topic) {
			left.selected = append(left.selected, topic)
		} else {
			left.cleared = append(left.cleared, topic)
		}
	}
	if !exists { // the worker shows the offsets only once the connector is created again
		return left, nil
	}
	status, err := m.awaitFirstStatus(ctx)
	if err != nil || status.Connector.State != connectrest.StateStopped || len(status.Tasks) > 0 {
		return leftovers{}, err // connector/state blocks
	}
	for _, f := range (preflight.Facts{Connector: offsetmap.Known(info)}).OtherConfig(left.config) {
		left.keys = append(left.keys, f.Scope)
	}
	if len(left.cleared) == 0 {
		return left, nil
	}
	left.offsets, err = m.unchangedOffsets(ctx, h, left.alias, left.cleared)
	left.cleared = collect.SortedKeys(engine.DigestByTopic(left.offsets))
	return left, err
}

// unchangedOffsets returns Connect's offsets of those topics that are exactly as the rollback has left them.
func (m *Migration) unchangedOffsets(ctx context.Context, h *history.Plan, alias string, topics []string) (history.Offsets, error) {
	all, err := m.connect.AwaitOffsets(ctx, m.connector, anyOffsets, storedOffsetsTimeout)
	if err != nil {
		return nil, err
	}
	stored, err := mirrorOffsets(alias, all)
	if err != nil {
		return nil, err
	}
	now := engine.DigestByTopic(stored.Offsets)
	unchanged := map[string]bool{}
	for _, topic := range topics {
		was, isJournaled := h.OffsetsAtStop[topic]
		if !isJournaled && now[topic] != "" {
			if was, err = m.offsetsInRecord(ctx, topic); err != nil {
				return nil, err
			}
		}
		unchanged[topic] = was == now[topic]
	}
	maps.DeleteFunc(stored.Offsets, func(tp offsetmap.TopicPartition, _ offsetmap.SourceOffset) bool { return !unchanged[tp.Topic] })
	return stored.Offsets, nil
}

// offsetsInRecord returns the digest of the offsets at which the state topic says that a topic's copy has stopped.
// The rollbacks of earlier releases have recorded them only there.
func (m *Migration) offsetsInRecord(ctx context.Context, topic string) (string, error) {
	c, done := m.inService(nil, m.readJournal(ctx))
	defer done()
	record, err := c.ReadRecord(ctx)
	return digestOfEnds(record, topic), err
}

// digestOfEnds returns the digest of the offsets at which a topic's copy has stopped.
func digestOfEnds(record statetopic.Record, topic string) string {
	offsets := history.Offsets{}
	for partition, end := range record.Topics[topic].Ends {
		if end.Source > 0 {
			next, _ := offsetmap.Next(end.Source) // neither call fails for a positive offset
			write, _ := next.Write()
			offsets[partitionOf(topic, partition)] = write.Result()
		}
	}
	return engine.DigestByTopic(offsets)[topic]
}

// assumeCleared hides the leftovers from the probe of a draft, and returns the findings that announce their removal.
func (m *Migration) assumeCleared(ctx context.Context, req planInput, probe *preflight.Probe) ([]offsetmap.Finding, error) {
	if !req.clearsLeftovers {
		return nil, nil
	}
	left, err := m.findLeftovers(ctx)
	if err != nil {
		return nil, err
	}
	read := distinct(probe.Positions, func(p offsetmap.Position) string { return p.Topic })
	unread := collect.Without(left.selected, func(topic string) bool { return slices.Contains(read, topic) })
	if err := m.checkClearable(ctx, left.config, slices.Concat(left.cleared, unread)); err != nil {
		return nil, err
	}
	if left.needClearing() {
		probe.Connect = clearedConnect{m.connectAfter(req.prior), m.connector, left}
	}
	return left.findings(), m.checkNotSelected(unread)
}

// checkClearable refuses the topics if the workers could not clear their offsets.
func (m *Migration) checkClearable(ctx context.Context, config connectrest.Config, topics []string) error {
	if len(topics) == 0 || !service.KeepsOffsets(ctx, m.connect, config) {
		return nil
	}
	err := hint.Blockedf("the rollback has left offsets of %s in connector %s, and these exactly-once workers cannot delete an offset", english.Join(topics), m.connector)
	return hint.Fix(err, "remove this migration from your files, and leave its connector STOPPED; "+
		"then [[call workspace.Init||run init||add an entry]] for the job again, with another connector name in {set:Setup.Connector}")
}

// checkNotSelected refuses the added topics that the migration still selects, and that the job does not read.
func (m *Migration) checkNotSelected(unread []string) error {
	if len(unread) == 0 {
		return nil
	}
	where := hint.Textf("[[Config.ConnectorConfig, Config.Topics and Config.Rename||the topics of the connector's config, and from topics and rename in {file}||topics and rename in {file}]]")
	if m.resource != nil {
		where = hint.Textf("the topics of %s, and from {file}", m.resource.ref)
	}
	names := english.Join(unread)
	err := hint.Blockedf("an update added %s before the rollback, but a cutover can transfer only the topics that the job reads", names)
	return hint.Fix(err, "for the cutover, remove %s from %s; add %s again afterwards, and the copy continues where the rollback stopped it", names, where, names)
}

// findings tells the approver what the cutover will change.
func (left leftovers) findings() (found []offsetmap.Finding) {
	warn := func(check, scope, detail string) {
		found = append(found, offsetmap.Finding{Check: check, Severity: offsetmap.Warn, Scope: scope, Acceptable: offsetmap.Never, Detail: detail})
	}
	for _, topic := range left.cleared {
		warn(checkid.OffsetsUnplanned, topic, "the cutover clears the Connect offsets of this topic, which the rollback did not return to the job")
	}
	if len(left.keys) > 0 {
		warn(checkid.ConnectorOtherConfig, "", "the cutover gives the stopped connector the migration's config, which differs in "+english.Join(escape.Names(left.keys)))
	}
	return found
}

// has reports whether an entry of Connect's offsets is to be cleared.
func (left leftovers) has(entry connectrest.Offset) bool {
	one, _ := mirrorOffsets(left.alias, []connectrest.Offset{entry}) // an entry that cannot be read is not ours
	for tp, offset := range one.Offsets {
		if was, found := left.offsets[tp]; found && was == offset {
			return true
		}
	}
	return false
}

func (left leftovers) needClearing() bool { return len(left.offsets)+len(left.keys) > 0 }

// clearedConnect shows a connector as it will be without its leftovers.
type clearedConnect struct {
	Connect
	connector string
	left      leftovers
}

// Unwrap is for [preflight.ExactlyOnceWorkers].
func (c clearedConnect) Unwrap() preflight.Connect { return c.Connect }

func (c clearedConnect) Connector(ctx context.Context, name string) (connectrest.ConnectorInfo, error) {
	info, err := c.Connect.Connector(ctx, name)
	if name == c.connector && len(c.left.keys) > 0 {
		info.Config = c.left.config
	}
	return info, err
}

func (c clearedConnect) AwaitStableOffsets(ctx context.Context, name string, quiet, within time.Duration) ([]connectrest.Offset, error) {
	all, err := c.Connect.AwaitStableOffsets(ctx, name, quiet, within)
	if name == c.connector {
		all = collect.Without(all, c.left.has)
	}
	return all, err
}

// clearLeftovers removes the leftovers from the connector, if that exists. The journal keeps the offsets.
func (m *Migration) clearLeftovers(ctx context.Context) error {
	entries := len(m.readJournal(ctx).Entries)
	left, err := m.findLeftovers(ctx)
	if err != nil || !left.needClearing() {
		return err
	}
	if err := m.checkClearable(ctx, left.config, left.cleared); err != nil {
		return err
	}
	intent := journal.Entry{Act: history.OpClearLeftovers, Topics: left.cleared, Config: left.config.Redacted()}
	for _, tp := range collect.KeysInOrder(left.offsets) {
		intent.From = append(intent.From, journal.PartitionOffset{TopicPartition: tp, Offset: left.offsets[tp]})
	}
	return m.performAfter(ctx, entries, intent, func(ctx context.Context) error {
		m.hold(ctx, nil, statetopic.Cutover, true) // the rollback can no longer be canceled
		// The config comes first, because a selected topic without offsets would be copied from its first record.
		if len(left.keys) > 0 {
			if err := m.replaceConfig(ctx, left.config); err != nil {
				return err
			}
			if err := m.awaitConfig(ctx, left.config); err != nil {
				return err
			}
			if err := m.awaitStopped(ctx); err != nil {
				return err
			}
		}
		return m.clearOffsets(ctx, left)
	})
}

func (m *Migration) clearOffsets(ctx context.Context, left leftovers) error {
	writes := map[offsetmap.TopicPartition]offsetmap.Write{}
	for tp := range left.offsets {
		writes[tp] = offsetmap.SourceOffset{}.Restore()
	}
	entries, err := connectrest.MirrorSourceWrites(left.alias, writes)
	if err != nil || len(entries) == 0 {
		return err
	}
	return m.connect.AlterOffsetsInParts(ctx, m.connector, entries)
}

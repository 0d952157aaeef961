package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// An Update is the difference between the config of a running connector and the migration's config.
type Update struct {
	State UpdateState `json:"state"`
	// Digest identifies the update for an [Approval]. It covers both configs without their secrets, and the
	// keys that change. If nothing differs, it is the digest of the last update, or "none".
	Digest  string         `json:"digest"`
	Changes []ConfigChange `json:"changes,omitempty"` // sorted by key
	// Drift lists the keys that were changed on the connector without an approval. The update restores
	// those that are in Changes, and approves the others.
	Drift []string `json:"drift,omitempty"`
	// Added lists the new source topics, which are copied from their first record.
	Added []string `json:"added,omitempty"`
	// Copied is true if records reached the target with the new config. It is false if the source was idle.
	Copied bool `json:"copied"`
}

// An UpdateState says how far an [Update] has come.
type UpdateState string

// These are the states of an update.
const (
	UpdateNotCopying UpdateState = "not-copying" // the plan is not started, is rolled back, or is not the latest wave
	UpdateUnchanged  UpdateState = "unchanged"   // the connector has the migration's config, which is approved
	UpdatePending    UpdateState = "pending"     // there is a difference, or an interrupted update
	UpdateApplied    UpdateState = "applied"
)

// A ConfigChange is one changed setting. Secrets are redacted, and a setting that is not set is empty.
type ConfigChange struct {
	Key string `json:"key"`
	Old string `json:"old"`
	New string `json:"new"`
}

// updatingConnect is what an update needs in addition to [Connect].
type updatingConnect interface {
	Tasks(ctx context.Context, name string) ([]connectrest.TaskInfo, error)
	Validate(ctx context.Context, class string, config connectrest.Config) (connectrest.Validation, error)
}

// An updater is one call of [Migration.Update].
type updater struct {
	Update
	m       *Migration
	plan    *offsetmap.Plan
	connect updatingConnect
	past    *history.Plan
	entries int // the length of the journal

	// live is the connector's config. old differs from it only after an interrupted update.
	live, old, wanted connectrest.Config
	keys              []string                  // in which old and wanted differ
	topics            []string                  // the source topics that are copied before or after the update
	delivery          preflight.DeliveryRequest // for those topics
	intent            journal.Entry
}

// Update gives the running connector of a started plan [Config.ConnectorConfig]. The connector keeps its offsets, and
// is not stopped. Its tasks restart, and a task that cannot commit its offsets first duplicates records.
// With a nil approval, Update only checks the difference, and returns its digest. If nothing differs, it changes nothing,
// whatever the approval is. The waivers apply in addition to those of the plan.
//
// Update returns when the tasks run with the new config, and every partition with waiting records has received copies.
// The journal then records the config as approved. [Migration.Watch] proves an added topic from its first record, and
// [Migration.Rollback] does not return it to Flink. After an interruption, call Update again with the same approval.
// That call cannot restore a secret that the interrupted one has replaced, because no secret is stored.
// With [WithConnectorResource], Update patches the resource.
//
// [Config.Connect] must also have the methods Tasks and Validate of [connectrest.Client]. The result is never nil. The error:
//
//   - is an [*offsetmap.BlockedError] if the change could lose or misplace records;
//   - wraps [ErrApproval] if the approval is for another difference;
//   - wraps [ErrDisrupted] if the connector was deleted, stopped or paused;
//   - wraps [ErrNoProgress] if the new config did not copy within [WithStartTimeout], and the old one was restored;
//   - wraps [ErrOutcomeUnknown] if the old config could not be restored.
func (m *Migration) Update(ctx context.Context, plan *offsetmap.Plan, approval *Approval, waivers ...offsetmap.Acceptance) (*Update, error) {
	u := &updater{Update: Update{State: UpdateNotCopying, Digest: "none"}, m: m, plan: plan}
	if approval == nil {
		return &u.Update, prefixed("update", u.prepare(ctx, waivers))
	}
	_, err := lockedStep(ctx, m, "update", plan, func(ctx context.Context) (*Update, error) {
		if err := u.prepare(ctx, waivers); err != nil || u.State != UpdatePending {
			return nil, err
		}
		if err := approval.checkDigest("update", u.Digest); err != nil {
			return nil, hint.Next(err, hint.ReviewUpdate)
		}
		u.intent.Approved = approval.By
		return nil, m.performAfter(ctx, u.entries, u.intent, u.apply)
	})
	return &u.Update, inOperation("update", err)
}

// prepare finds the difference, and checks it.
func (u *updater) prepare(ctx context.Context, waivers []offsetmap.Acceptance) error {
	m, plan := u.m, u.plan
	if err := m.checkPlan(plan); err != nil {
		return hint.Blocked(err)
	}
	past := m.readJournal(ctx)
	if !isCopying(past, plan) {
		return past.Err
	}
	u.past, u.entries = past.Plan(plan.Digest), len(past.Entries)
	info, err := m.connectorInfo(ctx)
	if err != nil {
		return err
	}
	u.live, u.old = info.Config, info.Config
	if interrupted := u.past.Updating; interrupted != nil {
		u.old = configBefore(interrupted, u.live)
	} else {
		u.Drift = m.unapprovedKeys(plan, u.past, u.live)
	}
	u.wanted = m.intendedFor(u.old)
	if u.connect, _ = m.connect.(updatingConnect); u.connect == nil || u.wanted == nil {
		return errors.New("a connector config and a Connect client with the methods Tasks and Validate are needed")
	}
	if last := u.past.Update; last != nil {
		u.Digest = last.Draft
	}
	u.State = UpdateUnchanged
	u.keys = mm2config.ChangedKeys(u.old, u.wanted)
	if len(u.keys)+len(u.Drift) == 0 && u.past.Updating == nil {
		return nil
	}

	u.State = UpdatePending
	old, wanted := u.old.Redacted(), u.wanted.Redacted()
	for _, key := range u.keys {
		u.Changes = append(u.Changes, ConfigChange{key, old[key], wanted[key]})
	}
	// The last update is included, so that an approval cannot change the same secret twice.
	u.Digest, err = history.DigestOf([]any{plan.Digest, u.Digest, old, wanted, u.keys})
	if interrupted := u.past.Updating; interrupted != nil && maps.Equal(wanted, interrupted.Config) {
		u.Digest = interrupted.Draft
	}
	u.intent = journal.Entry{
		Act: journal.OpUpdate, Plan: plan.Digest, Draft: u.Digest, Config: wanted, PreviousConfig: old,
		Request: m.changeRequest("/config"), Detail: english.Join(u.keys), OtherTopics: map[string]int{},
	}
	u.intent.ConfigDigest, _ = offsetmap.ConfigDigest(u.wanted) // if it fails, the journal's config gives the digest
	if err := cmp.Or(err, (&disruptionFinder{m: m, plan: plan}).ofConnector(ctx, past.LastResume).Err()); err != nil {
		return err
	}
	return u.check(ctx, slices.Concat(plan.Body.Acceptances, waivers))
}

// configBefore returns the config that the connector had before an interrupted update. The journal
// stores no secrets, so those are the connector's current ones.
func configBefore(interrupted *journal.Entry, live connectrest.Config) connectrest.Config {
	old := maps.Clone(interrupted.PreviousConfig)
	for key, value := range old {
		if strings.Contains(value, offsetmap.SecretMark) {
			old[key] = live[key]
		}
	}
	return old
}

// withConfig shows the connector as if it had another config.
type withConfig struct {
	Connect
	config connectrest.Config
}

func (c withConfig) Connector(_ context.Context, name string) (connectrest.ConnectorInfo, error) {
	return connectrest.ConnectorInfo{Name: name, Config: c.config}, nil
}

// These checks of a plan also apply to an update, as do those of the config. The second list applies if topics are added.
var (
	updateChecks = []string{
		checkid.SourceUnknown, checkid.TargetUnknown, checkid.WorkerUnknown, checkid.WorkerProducerCluster,
		checkid.ConnectorResource, checkid.ConnectorGitOps, checkid.ConnectorOtherController,
	}
	newTopicChecks = []string{
		checkid.OffsetsUnknown, checkid.ConnectorDoubleWriter, checkid.ConnectorReverseFlow, checkid.TargetTopicMissing,
		checkid.TargetPartitionCount, checkid.TargetCleanupPolicy, checkid.TargetMaxMessageBytes, checkid.TargetTimestampLimits,
	}
)

// check blocks an update that could lose or misplace records. It compares the new config with the approved
// one, because the connector's own may have been changed without an approval.
func (u *updater) check(ctx context.Context, waivers []offsetmap.Acceptance) error {
	m, plan := u.m, u.plan
	source, err := kafkaread.Topics(ctx, m.source.Admin)
	if err := cmp.Or(
		err,
		m.checkClusterID(ctx, "source", m.source, plan.Body.Source.ID),
		m.checkClusterID(ctx, "target", m.target, plan.Body.Target.ID),
	); err != nil {
		return hint.Blocked(err)
	}
	approved := m.approvedConfig(plan, u.past, u.live)
	if approved == nil {
		return blockedBy(blocking(checkid.ConnectorConfig, "", "neither the connector nor the migration has the plan's config, and the journal "+
			"has only its digest: first update the connector with the plan's config"))
	}
	copiedBefore := selectedTopics(plan, approved, source)
	for _, topic := range selectedTopics(plan, u.wanted, source) {
		if !slices.Contains(copiedBefore, topic) {
			u.Added = append(u.Added, topic)
			u.intent.OtherTopics[source.Topics[topic].ID.String()] = len(source.Topics[topic].Partitions)
		}
	}
	for name := range strings.SplitSeq(strings.NewReplacer(`\.`, ".", " ", "").Replace(u.wanted["topics"]), ",") {
		if _, exists := source.Topics[name]; !exists && offsetmap.ValidateTopic(name) == nil { // other entries are patterns
			m.log.WarnContext(ctx, "check the new config", "reason", "it lists topic "+name+", which the source does not have")
		}
	}
	u.intent.Topics = u.Added
	u.topics = slices.Concat(copiedBefore, u.Added)
	targets := map[string]string{}
	for _, topic := range u.topics {
		targets[topic], _ = preflight.TargetTopic(u.wanted, topic) // config/replication-policy reports the error
	}
	u.delivery = m.deliveryRequest(ctx, targets, plan.Body.Isolation)

	probe := m.probe(u.topics)
	probe.Connect = withConfig{m.connect, u.wanted}
	facts := probe.Survey(ctx)
	if validation, err := u.connect.Validate(ctx, mm2config.SourceClass, u.wanted); err == nil { // the worker also validates the write
		facts.Surroundings.KnownKeys = offsetmap.Known(validation.Keys)
	}
	facts.Resource = m.withResource(ctx, preflight.Facts{Connector: offsetmap.Known(connectrest.ConnectorInfo{Config: u.live})}).Resource
	found := preflight.Judge(facts, preflight.Question{Attestations: plan.Body.Attestations}).Findings
	found = slices.DeleteFunc(found, func(f offsetmap.Finding) bool { return !u.concerns(f) })
	unsafe := func(scope, format string, args ...any) {
		found = append(found, blocking(checkid.ConnectorUnsafeUpdate, scope, format, args...))
	}

	sameTargets := keepsTargets(slices.Values(copiedBefore), approved, u.wanted)
	for _, key := range mm2config.ChangedKeys(approved, u.intent.Config) {
		switch {
		case slices.Contains([]string{mm2config.KeySourceAlias, mm2config.KeyTargetAlias, "connector.class", "offsets.storage.topic"}, key):
			unsafe(key, "it identifies the connector's offsets or its internal topics, and must stay %q", approved[key])
		case mm2config.IsNamingKey(key) && !sameTargets:
			unsafe(key, "the change may give the topics that are being copied other target names")
		case key == mm2config.KeyTargetBootstrap && m.resolveProducer != nil: // only the admin client uses it, so no check of a plan does
			if id, _ := m.resolveProducer(ctx, connectrest.Config{mm2config.KeyProducerBootstrap: u.wanted[key]}); id != "" && id != plan.Body.Target.ID {
				unsafe(key, "it points to cluster %s, but the target is %s", id, plan.Body.Target.ID)
			}
		}
	}

	measured, stored, _ := u.positions(facts) // other findings report what is not known
	copiedNow := selectedTopics(plan, u.live, source)
	for tp, p := range measured {
		hasRecords, hasOffset := p.TargetEnd != firstOffset, !stored[tp].IsNone()
		resumes := hasRecords && hasOffset && slices.Contains(u.past.AddedTopics, tp.Topic) // after a failed update
		switch {
		case resumes, !slices.Contains(u.Added, tp.Topic), slices.Contains(copiedNow, tp.Topic):
		case hasRecords:
			unsafe(tp.String(), "the target topic %s already has records, and a copy from the start would duplicate them", p.TargetTopic)
		case hasOffset:
			unsafe(tp.String(), "the connector has stale offsets of this topic, and would skip the records before them: "+
				"remove them through Connect's REST API while the connector is STOPPED")
		}
	}

	found = offsetmap.Accept(found, waivers)
	for _, f := range found {
		if f.Accepted != nil {
			u.intent.Accepted = append(u.intent.Accepted, f)
		} else if f.Severity == offsetmap.Warn && slices.Contains(u.keys, f.Scope) { // such as an unknown key
			m.log.WarnContext(ctx, "check the new config", "reason", f.Detail)
		}
	}
	return preflight.Blocked(found)
}

// concerns reports whether a finding of a plan's checks also counts against the update.
func (u *updater) concerns(f offsetmap.Finding) bool {
	switch f.Check {
	case checkid.ConfigOffsetSyncs: // they may be turned on
		return f.Scope == "offset-syncs.topic.replication.factor"
	case checkid.ConnectorGitOps: // the tool's own change can be approved
		return len(u.keys) > 0
	case checkid.ConnectorResource: // an interrupted update may have patched it
		return f.Scope != preflight.ResourceState && u.past.Updating == nil
	case checkid.TargetTopicMissing: // MirrorMaker 2 creates it, unless it is renamed
		return len(u.Added) > 0 && f.Acceptable == offsetmap.Never
	}
	ofNewTopic := len(u.Added) > 0 && slices.Contains(newTopicChecks, f.Check)
	return ofNewTopic || strings.HasPrefix(f.Check, "config/") || slices.Contains(updateChecks, f.Check)
}

// selectedTopics returns the sorted source topics that are in the plan's waves, or that a config selects.
func selectedTopics(plan *offsetmap.Plan, config connectrest.Config, source kafkaread.Cluster) []string {
	planned, selector := engine.WaveTopics(plan), selectorOf(plan, config)
	return slices.DeleteFunc(collect.SortedKeys(source.Topics), func(topic string) bool {
		selected := selector != nil && selector.Copies(topic) && !source.Topics[topic].Internal && !onlyHeartbeats(config, topic)
		return !selected && !planned[topic]
	})
}

// positions returns the measurements and Connect's offsets that the facts have.
func (u *updater) positions(facts preflight.Facts) (measuredByPartition, history.Offsets, error) {
	stored, errStored := mirrorOffsets(u.plan.Body.Connector.SourceAlias, valueOf(facts.Stored))
	measured, err := facts.Measured(u.delivery.TargetTopic)
	return measured, stored.Offsets, cmp.Or(err, facts.Target.Err(), facts.Stored.Err(), errStored)
}

// apply sets the new config, and restores the old one unless the new one copies.
func (u *updater) apply(ctx context.Context) error {
	before, _ := u.m.readTasks(ctx)
	cause := u.put(ctx, u.wanted)
	if cause == nil {
		cause = u.awaitCopying(ctx, !before.failed)
	}
	if cause == nil {
		u.State = UpdateApplied
		return nil
	}
	err := u.put(ctx, u.old)
	if err == nil {
		err = u.m.awaitConfig(ctx, u.old)
	}
	if err != nil {
		return fmt.Errorf("%w: the new config is not confirmed (%v), and the old one was not restored: %w", ErrOutcomeUnknown, cause, err) //nolint:errorlint // the cause does not decide the status
	}
	_ = u.m.poll(ctx, 100*time.Millisecond, u.m.startWait, func() (bool, error) { // so that a status shows the restored tasks
		_, err := u.checkTasks(ctx)
		return err == nil || before.failed, nil
	})
	restored := "the new config does not copy, so the old one was restored"
	if u.past.Updating != nil {
		restored += ", except for any secret that the interrupted update had replaced"
	}
	// The cause is not wrapped, because the outcome is now known.
	return hint.Next(restapi.WithText(ErrNoProgress, restored+": "+cause.Error()), "{run:update --dry-run}, after you correct the config")
}

// put gives the config to the connector's owner, without a stop.
func (u *updater) put(ctx context.Context, config connectrest.Config) error {
	m, from := u.m, u.live
	u.live = config // even a request that fails may take effect
	if err := cmp.Or(ctx.Err(), m.checkLocksHeld(ctx)); err != nil {
		return err
	}
	if m.resource != nil {
		r, err := m.readResource(ctx)
		if err != nil {
			return err
		}
		if u.past.Updating != nil { // the operator may not have acted on the last patch
			from = maps.Clone(from)
			maps.Copy(from, r.Config)
		}
		return r.Apply(ctx, r.ChangeConfig(from, config))
	}
	if maps.Equal(from, config) {
		return nil
	}
	_, err := m.connect.ReplaceConfig(ctx, m.connector, config)
	return err
}

// awaitCopying waits until the tasks run with the config that was set, and no partition has stalled. The target must
// grow twice, because a producer can stall after its first batch. The tasks must also run for [idlePatience], because the old
// ones can still copy for a moment, and new ones can fail at their first request. failFast is false if a task had failed before.
func (u *updater) awaitCopying(ctx context.Context, failFast bool) error {
	m := u.m
	m.log.InfoContext(ctx, LogWait, "for", "the tasks to copy with the new config", "duration", m.startWait, "limit", true)
	probe := m.probe(u.topics)
	var last measuredByPartition
	var since time.Time
	grown := map[offsetmap.TopicPartition]int{}
	return m.poll(ctx, 100*time.Millisecond, m.startWait, func() (bool, error) {
		if failed, err := u.checkTasks(ctx); err != nil {
			return failed && failFast, err
		}
		since = cmp.Or(since, m.now())
		waited := m.now().Sub(since) >= idlePatience
		now, stored, err := u.positions(probe.Observe(ctx))
		if err != nil {
			return false, err
		}
		request := u.delivery
		request.From = history.Ends{}
		request.Ranges = map[offsetmap.TopicPartition]offsetmap.Range{}
		for tp, p := range now {
			if n, _ := p.TargetEnd.Sub(last[tp].TargetEnd); n > 0 && !engine.MayMove(u.plan, tp.String()) {
				grown[tp]++
			}
			from, end := cmp.Or(stored[tp].Next(), p.Range.Start), readableEnd(u.plan, p.Range)
			if grown[tp] < 2 && from.Compare(end) < 0 {
				request.From[tp], request.Ranges[tp] = from, p.Range
				request.Positions = append(request.Positions, offsetmap.Position{TopicPartition: tp, Next: end})
			}
		}
		last, u.Copied = now, len(grown) > 0
		if !waited {
			return false, errors.New("the tasks have only just started")
		}
		err = u.checkCopied(ctx, request)
		return err == nil, err
	})
}

// checkTasks returns an error unless all tasks have the config that was set, and are RUNNING. The old tasks keep
// copying until the connector has listed the source's topics, so the status alone shows nothing.
func (u *updater) checkTasks(ctx context.Context) (failed bool, _ error) {
	tasks, errTasks := u.connect.Tasks(ctx, u.m.connector)
	health, err := u.m.readTasks(ctx)
	if err := cmp.Or(errTasks, err); err != nil || health.problem != "" {
		return health.failed, cmp.Or(err, errors.New(health.problem))
	}
	isOld := func(t connectrest.TaskInfo) bool {
		return slices.ContainsFunc(mm2config.ChangedKeys(t.Config, u.live), func(key string) bool {
			return slices.Contains(u.keys, key) || offsetmap.IsSecretSetting(key) // an interrupted update may have replaced a secret
		})
	}
	if len(tasks) == 0 || slices.ContainsFunc(tasks, isOld) {
		return false, errors.New("the tasks have not received the new config: check that the connector can list the source's topics, and that its operator is running")
	}
	return false, nil
}

// checkCopied returns an error unless the target has the last records of the partitions in the request. Connect's offsets
// cannot show that: they are stored late, and never include a transaction marker at the end of a log.
func (u *updater) checkCopied(ctx context.Context, request preflight.DeliveryRequest) error {
	var found map[offsetmap.TopicPartition]preflight.Delivery
	if u.m.delivery != nil && len(request.Positions) > 0 {
		found, _ = u.m.delivery.Deliveries(ctx, request) // after a failure, the partitions keep waiting
	}
	var waiting english.ListBuilder
	for _, tp := range collect.KeysInOrder(request.From) {
		if outcome := found[tp].Outcome; outcome != preflight.Delivered && outcome != preflight.NothingBefore {
			waiting.Add("%s", tp)
		}
	}
	if waiting.N == 0 {
		return nil
	}
	return fmt.Errorf("records are waiting in %s, and are not copied: %s", &waiting, u.m.explainStall(ctx, u.plan, false))
}

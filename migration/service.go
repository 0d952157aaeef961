package migration

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file passes the connector between the migration and package service, which runs it after the start.

// A Service says how the connector runs after its start. See [WithService].
type Service struct {
	// Topic is the compacted topic on the target that holds the state of running connectors. It is
	// created when it is first needed. By default, it is mm2-flinkmm2.internal.
	Topic string
	// State is what the connector should be: "running", "stopped" or "absent". By default, "running".
	State string
	// Start makes the connector a new copy, which replaces no job. It is "earliest", "latest" or a time in RFC 3339.
	Start string
	// Waivers apply to updates.
	Waivers []offsetmap.Acceptance
	// Dir is a directory for the state, in case the brokers deny the topic. Without one, each comparison then starts from the beginning.
	Dir string
	// Unverified turns the comparison of new records off, so the copy is never proven after its cutover.
	// A repair, a rollback, the end of the copy and [WatchOptions.FromStart] still compare.
	Unverified bool
}

// WithService keeps the state of the running connector in Kafka. [Migration.Status], [Migration.Watch], [Migration.Follow],
// [Migration.FollowOnce] and the updates then accept a nil plan, and need no entry of the journal. They give the same
// verdict with and without the plan, which only adds the deadlines of a rollback and the files for an audit.
//
// If the brokers deny the topic, the steps use [Service.Dir] instead, and say so. Package workspace always uses this option.
//
// By default, the plan and the journal are all that is remembered. In that case, watch the whole plan again after each
// leader election. That watch needs [WatchOptions.Checkpoint] if the source has deleted the records at the cutover offsets.
// If the source was truncated below the cutover offsets, use WithService to repair the copy and to get a proven status.
func WithService(s Service) Option {
	return func(m *Migration) {
		s.Topic = cmp.Or(s.Topic, statetopic.Default)
		m.service = s
	}
}

// check returns an error if a field has an invalid value.
func (s *Service) check() error {
	if s.State != "" && !statetopic.Phase(s.State).InService() {
		return errors.New("WithService: the state must be running, stopped or absent")
	}
	if _, err := time.Parse(time.RFC3339, s.Start); err != nil && !slices.Contains([]string{"", "earliest", "latest"}, s.Start) {
		return errors.New("WithService: the start must be earliest, latest or a time in RFC 3339")
	}
	return prefixed("WithService", offsetmap.ValidateTopic(cmp.Or(s.Topic, statetopic.Default)))
}

// hasStateTopic reports whether [WithService] was given. Without it, the same code runs on a connector that has no store.
// Only the journal then remembers anything, so every step needs the plan.
func (m *Migration) hasStateTopic() bool { return m.service.Topic != "" }

// stateTopics returns the value of [journal.Entry.Topics] for an entry whose content the state topic has too.
func (m *Migration) stateTopics() []string {
	if !m.hasStateTopic() {
		return nil
	}
	return []string{m.service.Topic}
}

// checkOptionalPlan is [Migration.checkPlan], but allows a nil plan if there is a state topic.
func (m *Migration) checkOptionalPlan(plan *offsetmap.Plan) error {
	if plan == nil && m.hasStateTopic() {
		return nil
	}
	return m.checkPlan(plan)
}

// inService returns the connector for package service, with what the journal knows. The plan may be nil. Call done afterwards.
func (m *Migration) inService(plan *offsetmap.Plan, past *history.View) (_ *service.Connector, done func()) {
	var closers []func()
	cluster := func(of Cluster, client *kgo.Client) service.Cluster {
		if client == nil {
			var err error
			if client, err = kafkaread.NewClient(of.Options...); err == nil { // otherwise the connector reports that it has none
				closers = append(closers, client.Close)
			}
		}
		return service.Cluster{Admin: of.Admin, Options: of.Options, Client: client}
	}
	c := &service.Connector{
		Name: m.connector, Config: m.connectorConfig, State: cmp.Or(statetopic.Phase(m.service.State), statetopic.Running),
		Start: m.service.Start, Unverified: m.service.Unverified, MaxDuplicates: m.shared().MaxDuplicates, MustExist: m.shared().MustExist,
		Earlier: m.shared().Earlier, InForceSince: m.shared().InForceSince,
		Source: cluster(m.source, m.shared().SourceClient), Target: cluster(m.target, m.shared().TargetClient), Files: &statetopic.Files{Dir: m.service.Dir},
		Connect: m.connect, Cutover: m.cutoverOf(plan, past), Jobs: m.jobsNamed, HowToStop: m.howToStop, Job: m.jobName(past),
		Probe: m.probe(nil), Checks: m.checks, Delivery: m.delivery,
		Actor: m.actor + " on " + m.host, Log: m.log, Now: m.now, Sleep: m.sleep,
		StartWait: m.startWait, StopWait: m.stopWait, FlushTimeout: m.flushTimeout, Observation: cmp.Or(m.windows.observation, time.Second),
	}
	if m.resource != nil {
		c.Resource = &service.Resource{API: m.resource.api, Ref: m.resource.ref}
	}
	if plan != nil {
		c.Waivers = slices.Clone(plan.Body.Acceptances)
	}
	c.Waivers = append(c.Waivers, m.service.Waivers...)
	if store := m.shared().Store; store != nil && store.Topic() == m.service.Topic {
		c.Store, c.Listing = store, m.shared().Listing
	} else if m.hasStateTopic() {
		if store, err := statetopic.Open(m.service.Topic, m.target.Options...); err == nil { // as above
			c.Store = store
			closers = append(closers, store.Close)
		}
	}
	return c, func() {
		for _, closeClient := range closers {
			closeClient()
		}
	}
}

// isCopying reports whether the journal says that the connector is copying, and that this plan has resumed it.
func isCopying(past *history.View, plan *offsetmap.Plan) bool {
	run, copying := past.CurrentRun(plan.Digest)
	return copying && run.Resume.Plan == plan.Digest
}

// cutoverOf returns what the journal says about the connector, or nil if it says nothing. The plan may be nil.
func (m *Migration) cutoverOf(plan *offsetmap.Plan, past *history.View) *service.Cutover {
	c := &service.Cutover{Phase: statetopic.Cutover}
	switch isPaused := past.Stop != nil && past.Progress.Stop > 0 && !past.Progress.Started && !past.ReturnedSinceStop(); {
	case plan == nil && !isPaused && (past.Progress.Started || !past.HasWrites()):
		return nil
	case plan == nil || isPaused:
		return c
	}
	h := past.Plan(plan.Digest)
	run, copying := past.CurrentRun(plan.Digest)
	// The connector may run for a later wave. Only a store has that wave's record.
	copying = copying && !h.StartConflict && (run.Resume.Plan == plan.Digest || !m.hasStateTopic())
	if h.OtherStarted != "" && !copying {
		return c
	}
	if h.Resumed && h.Start != nil {
		c = m.startedCutover(plan, past)
		applyNewStarts(&c.Record, h.NewStarts)
	}
	for _, e := range past.Entries {
		if e.Act == journal.OpResume && e.Plan != plan.Digest {
			c.Earlier = append(c.Earlier, e.Plan)
		}
	}
	switch {
	case copying && run.Confirmed:
		c.Phase, c.ChangedAt = statetopic.Running, run.Resume.At
	case copying:
		c.Unconfirmed, c.ChangedAt = true, run.Resume.At
	case h.ReturnedToFlink && h.Undone != nil:
		c.Phase, c.ChangedAt = statetopic.Returned, h.Undone.At
	case h.RolledBack && h.Undone != nil:
		c.Phase, c.ChangedAt = statetopic.Rollback, h.Undone.At
	}
	if c.Phase.IsRolledBack() {
		addRollback(&c.Record, plan, past)
	}
	return c
}

// startedCutover returns what the journal says about a plan that has a start record.
func (m *Migration) startedCutover(plan *offsetmap.Plan, past *history.View) *service.Cutover {
	h := past.Plan(plan.Digest)
	c := &service.Cutover{Record: *m.recordOf(plan, past, h), Proofs: proofsOf(plan, h), Added: h.AddedTopics, Existing: h.OtherTopics}
	if preflight.LaterTopics(plan.Body.Findings) == "" { // the pattern need not be the job's, and the job did not read the old topics
		c.OtherTopics = collect.SortedKeys(h.OtherTopics)
	}
	return c
}

// applyNewStarts replaces the starts of the plan that are offsets of a deleted target. The plan's proofs do not cover the new copies.
func applyNewStarts(r *statetopic.Record, starts map[string]history.NewStart) {
	for name, start := range starts {
		t := r.Topics[name]
		t.Epoch = start.Update
		t.Start, t.StartEpochs = map[int32]statetopic.Position{}, nil
		t.Repaired = map[int32]statetopic.Repaired{}
		for _, c := range start.Partitions {
			began := statetopic.Position{Source: max(0, service.ValueOf(c.Offset.Next())), Target: service.ValueOf(c.TargetEnd)}
			t.Start[c.Partition] = began
			// The repair has needed a waiver for every earlier offset.
			t.Repaired[c.Partition] = statetopic.Repaired{Count: 1, Began: &began, Lost: began.Source}
			r.Lost += began.Source
		}
		r.Topics[name] = t
	}
}

// proofsOf returns what the journal's proofs of a plan have found.
func proofsOf(plan *offsetmap.Plan, h *history.Plan) service.Proofs {
	p := service.Proofs{Failed: map[offsetmap.TopicPartition]service.Failure{}, Added: map[offsetmap.TopicPartition]service.AddedProof{}, TopicIDs: map[string]offsetmap.TopicID{}}
	p.RepairedUntil = h.Proofs.RepairedUntil
	for _, e := range h.Proofs.Failed {
		faults := e.Faults
		if len(faults) == 0 { // older journals do not name them
			for _, row := range plan.Body.Rows {
				faults = append(faults, journal.PartitionEnd{TopicPartition: row.TopicPartition})
			}
		}
		for _, f := range faults {
			fault := statetopic.Fault{At: e.At, Detail: strings.TrimPrefix(e.Detail, "failed: ")}
			p.Failed[f.TopicPartition] = service.Failure{Fault: fault, End: max(service.ValueOf(f.End), p.Failed[f.TopicPartition].End)}
		}
	}
	// If a store had the later results and has lost them, only the faults are sure to hold.
	if last := h.Proofs.Last; last == nil || history.IsInStore(last) {
		return p
	}
	p.Duplicates, p.Foreign = h.Proofs.Counted(), h.Proofs.Foreign
	_, p.OtherWriter = h.Proofs.OtherWriters()
	if complete := h.Proofs.Complete; complete != nil && h.Proven && len(h.Proofs.Unprovable) == 0 {
		p.ProvenAt = complete.At
	}
	for tp, added := range h.Proofs.Added {
		p.Added[tp] = service.AddedProof{End: service.ValueOf(added.Proven), SourceEpochs: added.Entry.SourceEpochs, TargetEpochs: added.Entry.TargetEpochs}
		p.TopicIDs[tp.Topic] = added.TopicID
	}
	return p
}

// defaultRollbackWindow is how long a rollback is advised if no window is attested.
const defaultRollbackWindow = 72 * time.Hour

// recordOf returns the record of a plan that was started, with the updates in the journal.
func (m *Migration) recordOf(plan *offsetmap.Plan, past *history.View, h *history.Plan) *statetopic.Record {
	window, err := rollbackWindow(plan.Body.Attestations)
	if err != nil {
		window = defaultRollbackWindow
	}
	r := &statetopic.Record{
		Phase: statetopic.Cutover, By: cmp.Or(h.FirstResume, h.Start).Approved, Origin: plan.Digest, RollbackUntil: h.Start.At.Add(window),
		SourceCluster: plan.Body.Source.ID, TargetCluster: plan.Body.Target.ID,
		Config: h.Config, ConfigDigest: h.ConfigOf(plan), Topics: map[string]statetopic.Topic{},
	}
	if len(preflight.NotReplaced(plan.Body.Findings)) == 0 {
		r.Job = m.jobName(past)
	}
	if s := plan.Body.Savepoint; s != nil {
		r.Savepoint = strings.TrimSuffix(reportedLocation(past, s.Location), "/_metadata")
	}
	r.OtherJobs = slices.Clone(past.Sample.OtherJobs)
	for _, f := range cmp.Or(past.LastResume, h.Start).Accepted {
		if f.Check == checkid.FlinkNamesakeRunning {
			r.OtherJobs = append(r.OtherJobs, f.Scope)
		}
	}
	if limit := h.Proofs.DuplicateLimit(plan); limit != nil {
		r.MaxDuplicates = &statetopic.Limit{Count: limit.Value, By: limit.By}
	}
	if h.Update != nil {
		r.Revision = h.Update.Draft
	}
	if e := h.Updating; e != nil {
		r.Pending = &statetopic.Pending{Digest: e.Draft, At: e.At, Phase: statetopic.Running, Config: e.Config, Before: e.PreviousConfig}
	}

	selector := selectorOf(plan, h.Config)
	add := func(name string, t statetopic.Topic) {
		if t.Target == "" {
			t.Target, _ = preflight.TargetTopic(orConfig(h.Config, m.connectorConfig), name) // a comparison reports a target that is not known
		}
		t.Epoch = plan.Digest
		t.Removed = h.Config != nil && selector != nil && !selector.Copies(name)
		r.Topics[name] = t
	}
	for _, name := range h.AddedTopics {
		add(name, statetopic.Topic{})
	}
	for name := range accountedTopics(plan) {
		add(name, statetopic.Topic{Adopted: true})
	}
	compacted := waivedScopes(plan, checkid.TargetCleanupPolicy)
	for _, row := range plan.Body.Rows {
		t := r.Topics[row.Topic]
		if t.Adopted {
			t = statetopic.Topic{Target: row.TargetTopic, ID: row.TopicID, Start: map[int32]statetopic.Position{}, LatestValues: compacted[row.TargetTopic]}
			t.TargetID = h.TargetIDs[row.Topic]
		}
		t.Shared = t.Shared || sharing.Allows(plan.Body.Acceptances, row.TargetTopic) || engine.MayMove(plan, row.TopicPartition.String())
		source, _ := row.Next.Value()
		target, _ := h.StartEnds[row.TopicPartition].Value()
		t.Start[row.Partition] = statetopic.Position{Source: source, Target: target}
		if stopped, found := h.Progress[row.TopicPartition]; found && h.RolledBack {
			source, _ = stopped.Offset.Next().Value()
			target, _ = stopped.TargetEnd.Value()
			if t.Ends == nil {
				t.Ends = map[int32]statetopic.Position{}
			}
			t.Ends[row.Partition] = statetopic.Position{Source: max(0, source), Target: target}
		}
		add(row.Topic, t)
	}
	for name, t := range r.Topics {
		t.StartEpochs = startEpochs(h, name, t)
		r.Topics[name] = t
	}
	return r
}

func orConfig(config, otherwise map[string]string) map[string]string {
	if config == nil {
		return otherwise
	}
	return config
}

// stateTimeout limits a change of the state topic that a step can do without.
const stateTimeout = 20 * time.Second

// enterService puts the connector of a started plan in service.
func (m *Migration) enterService(ctx context.Context, plan *offsetmap.Plan) {
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	c, done := m.inService(plan, m.readJournal(ctx))
	defer done()
	if err := c.Enter(ctx); err != nil {
		m.log.WarnContext(ctx, "the connector is not in service, so keep the state directory until the update command has recorded it", "connector", m.connector, "error", err)
	}
}

// hold takes the connector out of service, as [service.Connector.Hold] does. A failure blocks no step,
// because an update starts no stopped connector without a person's approval. The plan may be nil.
func (m *Migration) hold(ctx context.Context, plan *offsetmap.Plan, phase statetopic.Phase, pauses bool) {
	c, done := m.inService(plan, m.readJournal(ctx))
	defer done()
	if err := c.Hold(ctx, phase, pauses); err != nil && !errors.Is(err, statetopic.ErrDenied) && ctx.Err() == nil {
		m.log.WarnContext(ctx, "the state topic was not updated", "connector", m.connector, "error", err)
	}
}

// checkNotInService refuses to prepare a cutover for a connector that has replaced its job from another state directory.
func (m *Migration) checkNotInService(ctx context.Context) error {
	past := m.readJournal(ctx)
	if past.LastResume != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	c, done := m.inService(nil, past)
	defer done()
	if phase := c.StoredPhase(ctx); phase == statetopic.Running || phase == statetopic.Stopped {
		return hint.Next(hint.Blockedf("connector %s is already in service, so there is nothing to cut over. "+
			"If this is another job, give its connector another {set:connector.name}", m.connector), "{run:status}")
	}
	return nil
}

// readRecord returns the record of the plan's connector in the state topic.
// The record is empty if there is none for this plan, or if it cannot be read.
func (m *Migration) readRecord(ctx context.Context, plan *offsetmap.Plan) (r statetopic.Record) {
	if !m.hasStateTopic() || m.checkPlan(plan) != nil {
		return r
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	past := m.readJournal(ctx)
	c, done := m.inService(plan, past)
	defer done()
	r, err := c.ReadRecord(ctx)
	if err != nil && !errors.Is(err, context.Canceled) {
		m.log.WarnContext(ctx, "updates that only the state topic has are not taken into account", "connector", m.connector, "error", err)
	}
	if err != nil || past.Err != nil || r.Origin != plan.Digest { // the step reports a journal that cannot be read
		return statetopic.Record{}
	}
	return r
}

// catchUp adds to the journal what updates from elsewhere have done to the plan's connector, so that a rollback, a later
// wave and the sign-off take it into account.
func (m *Migration) catchUp(ctx context.Context, plan *offsetmap.Plan) {
	r := m.readRecord(ctx, plan)
	if r.Origin == "" {
		return
	}
	m.journalLimit(ctx, plan, r)
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	h := m.readJournal(ctx).Plan(plan.Digest)
	if r.Phase.InService() && h.RolledBack && !h.ReturnedToFlink {
		m.journalChange(ctx, r, journal.Entry{Act: journal.OpResume, CancelsRollback: true, Detail: "the rollback was canceled", Request: m.changeRequest("/resume")})
	}
	m.journalRevision(ctx, plan, h, r)
}

// journalRepair records a repair from elsewhere, if it has fixed a failed proof of the plan or a recreated
// target. Otherwise that fault would count again if the state topic is lost or denied.
func (m *Migration) journalRepair(ctx context.Context, plan *offsetmap.Plan, r statetopic.Record) {
	if plan == nil || r.Origin != plan.Digest || r.RepairedAt.IsZero() {
		return
	}
	past := m.readJournal(ctx)
	h := past.Plan(plan.Digest)
	endsFault := len(h.Proofs.RepairedBy(r.RepairedAt)) > 0 || len(changedTargetIDs(h, r)) > 0
	if isCopying(past, plan) && h.Updating == nil && endsFault {
		m.journalRevision(ctx, plan, h, r)
	}
}

// changedTargetIDs returns the ids of the target topics in a record that differ from the journal's.
func changedTargetIDs(h *history.Plan, r statetopic.Record) map[string]offsetmap.TopicID {
	changed := map[string]offsetmap.TopicID{}
	for name, id := range h.TargetIDs {
		if t, found := r.Topics[name]; found && !t.Adopted && t.TargetID != id {
			changed[name] = t.TargetID
		}
	}
	return changed
}

// newStarts returns where a repair has begun the copies again, for the topics whose targets have new ids.
func newStarts(r statetopic.Record, targetIDs map[string]offsetmap.TopicID) (starts []offsetmap.CameTo) {
	for _, name := range collect.SortedKeys(targetIDs) {
		t := service.Topic{Topic: r.Topics[name]}
		if t.Epoch == r.Origin {
			continue
		}
		for _, partition := range collect.SortedKeys(t.Start) {
			began, _ := t.Began(partition)
			last, _ := offsetmap.Source(began.Source - 1) // none for a copy from offset 0
			starts = append(starts, offsetmap.CameTo{TopicPartition: partitionOf(name, partition), Offset: last, TargetEnd: service.Next(began.Target)})
		}
	}
	return starts
}

// journalRevision records the last update of a record and its new target topics, unless the journal has them.
func (m *Migration) journalRevision(ctx context.Context, plan *offsetmap.Plan, h *history.Plan, r statetopic.Record) {
	isKnown, targetIDs := h.Update != nil && h.Update.Draft == r.Revision, changedTargetIDs(h, r)
	hasNews := !isKnown || len(targetIDs) > 0
	if !hasNews || r.Revision == "" || r.Pending != nil {
		return
	}
	e := journal.Entry{
		Act: journal.OpUpdate, Draft: r.Revision, Config: r.Config, ConfigDigest: r.ConfigDigest, PreviousConfig: h.Config,
		Detail: "made from another directory", Request: m.changeRequest("/config"), Supersedes: h.Proofs.RepairedBy(r.RepairedAt),
		TargetIDs: targetIDs, CameTo: newStarts(r, targetIDs),
	}
	if isKnown {
		e.Detail = "a target topic has a new id"
	}
	for name, t := range collect.InOrder(r.Topics) {
		if t.Epoch != plan.Digest && !accountedTopics(plan)[name] && !slices.Contains(h.AddedTopics, name) {
			e.Topics = append(e.Topics, name)
		}
	}
	m.journalChange(ctx, r, e)
}

// journalChange records an operation that another directory has carried out.
func (m *Migration) journalChange(ctx context.Context, r statetopic.Record, e journal.Entry) {
	e.Plan, e.Approved = r.Origin, r.By
	if err := m.perform(ctx, e, func(context.Context) error { return nil }); err != nil {
		m.log.WarnContext(ctx, "the journal lacks an update of the connector", "connector", m.connector, "error", err)
	}
}

// leaveOutAddedTopics removes from an observation the topics that only an update has selected. The old job must
// not get their offsets: a restored source reads every partition in its state, and its sink may write to one fixed topic.
func leaveOutAddedTopics(plan *offsetmap.Plan, past *history.Plan, seen engine.Observed) {
	first := selectorOf(plan, past.FirstConfig)
	updated := past.Update != nil || len(past.AddedTopics) > 0
	if !updated || first == nil {
		return
	}
	stored := valueOf(seen.Stored)
	measured := valueOf(seen.Measured)
	maps.DeleteFunc(stored.Offsets, func(tp offsetmap.TopicPartition, _ offsetmap.SourceOffset) bool { return !first.Copies(tp.Topic) })
	maps.DeleteFunc(measured, func(tp offsetmap.TopicPartition, _ offsetmap.Measured) bool { return !first.Copies(tp.Topic) })
}

package migration

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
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
}

// WithService keeps the state of the running connector in Kafka. [Migration.Status], [Migration.Watch], [Migration.Follow],
// [Migration.FollowOnce] and the updates then accept a nil plan, and need no entry of the journal. A plan that is given
// governs them only during its rollback window, and only until the copy is repaired, stopped or loses a topic.
//
// If the brokers deny the topic, the steps continue without it, and say so. Package workspace always uses this option.
// By default, the plan and the journal are all that is remembered.
func WithService(s Service) Option {
	return func(m *Migration) {
		s.Topic = cmp.Or(s.Topic, statetopic.Default)
		m.service = &s
	}
}

// check returns an error if a field has an invalid value.
func (s *Service) check() error {
	if s == nil {
		return nil
	}
	if s.State != "" && !statetopic.Phase(s.State).InService() {
		return errors.New("WithService: the state must be running, stopped or absent")
	}
	if _, err := time.Parse(time.RFC3339, s.Start); err != nil && !slices.Contains([]string{"", "earliest", "latest"}, s.Start) {
		return errors.New("WithService: the start must be earliest, latest or a time in RFC 3339")
	}
	return prefixed("WithService", offsetmap.ValidateTopic(s.Topic))
}

// inService returns the connector for package service, with what the journal knows. The plan may be nil. Call done afterwards.
func (m *Migration) inService(ctx context.Context, plan *offsetmap.Plan, past *history.View) (_ *service.Connector, done func()) {
	shared := service.SharedOf(ctx)
	c := &service.Connector{
		Name: m.connector, Config: m.connectorConfig, State: statetopic.Running,
		Source: service.Cluster{Admin: m.source.Admin, Options: m.source.Options}, Target: service.Cluster{Admin: m.target.Admin, Options: m.target.Options},
		Connect: m.connect, Known: m.knownRecord(plan, past), Listing: shared.Listing, Jobs: m.jobsNamed, Job: m.jobName(past),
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
	if m.service == nil {
		return c, func() {}
	}
	c.State = statetopic.Phase(cmp.Or(m.service.State, string(statetopic.Running)))
	c.Start = m.service.Start
	c.Waivers = append(c.Waivers, m.service.Waivers...)
	if shared.Store != nil && shared.Store.Topic() == m.service.Topic {
		c.Store = shared.Store
		return c, func() {}
	}
	c.Listing = nil
	store, err := statetopic.Open(m.service.Topic, m.target.Options...)
	if err != nil { // every step reports options that are invalid
		return c, func() {}
	}
	c.Store = store
	return c, store.Close
}

// jobName returns the name of the old job, or else its id.
func (m *Migration) jobName(past *history.View) string {
	if m.partOfJob {
		return ""
	}
	if past.Stop != nil && past.Stop.Stop.Name != "" {
		return past.Stop.Stop.Name
	}
	return cmp.Or(m.flinkJob.Name, string(m.flinkJob.ID))
}

// jobsNamed lists the jobs that may be the old one. Its cluster may be gone for good, so silence counts as no job.
func (m *Migration) jobsNamed(ctx context.Context, name string) []flinkrest.JobSummary {
	isOther := func(job flinkrest.JobSummary) bool {
		hasName := job.Name == name || string(job.ID) == name
		return !hasName || m.isOtherJob(ctx, job)
	}
	if m.servers.Files != nil || m.flink == nil { // the caller has asked Flink
		return collect.Without(m.servers.Jobs, isOther)
	}
	if server, ok := m.flink.(jobManager); ok { // the evidence about a job that has just ended would wait for Flink's cache
		listing, cancel := context.WithTimeout(restapi.WithoutRetries(ctx), silentFlink)
		defer cancel()
		jobs, _ := server.Jobs(listing)
		return collect.Without(jobs, isOther)
	}
	job := flinkrest.Job{Name: name}
	if id, err := flinkrest.ParseJobID(name); err == nil {
		job = flinkrest.Job{ID: id}
	}
	evidence, _ := impatientFlink{m.flink}.Evidence(ctx, job)
	return collect.Without(valueOf(evidence.Running()), isOther)
}

// isCopying reports whether the journal says that the connector is copying, and that this plan has resumed it.
func isCopying(past *history.View, plan *offsetmap.Plan) bool {
	run, copying := past.CurrentRun(plan.Digest)
	return copying && run.Resume.Plan == plan.Digest
}

// knownRecord returns what the journal says about the connector, or nil if it says nothing. The plan may be nil.
func (m *Migration) knownRecord(plan *offsetmap.Plan, past *history.View) *statetopic.Record {
	inCutover := &statetopic.Record{Phase: statetopic.Cutover}
	if past.Stop != nil && past.Progress.Stop > 0 && !past.Progress.Started && !past.ReturnedSinceStop() {
		inCutover.ChangedAt = past.Stop.At
		return inCutover
	}
	if plan == nil && (past.Progress.Started || !past.HasWrites()) {
		return nil
	} else if plan == nil {
		return inCutover
	}
	h := past.Plan(plan.Digest)
	r := inCutover
	if h.Resumed && h.Start != nil {
		r = m.recordOf(plan, past, h)
	}
	run, _ := past.CurrentRun(plan.Digest)
	switch {
	case isCopying(past, plan) && run.Confirmed && !h.StartConflict:
		r.Phase, r.ChangedAt = statetopic.Running, run.Resume.At
	case h.OtherStarted != "": // the connector runs for another plan
		return inCutover
	case h.ReturnedToFlink && h.Undone != nil:
		r.Phase, r.ChangedAt = statetopic.Returned, h.Undone.At
	case h.RolledBack && h.Undone != nil:
		r.Phase, r.ChangedAt = statetopic.Rollback, h.Undone.At
	}
	return r
}

// defaultRollbackWindow is how long a plan governs its connector if no window is attested.
const defaultRollbackWindow = 72 * time.Hour

// hasOutlivedWindow reports whether the plan's connector is in service, and its rollback window has ended.
func (m *Migration) hasOutlivedWindow(plan *offsetmap.Plan, past *history.View) bool {
	if m.service == nil {
		return false
	}
	r := m.knownRecord(plan, past)
	return r != nil && r.Phase.InService() && m.now().After(r.RollbackUntil)
}

// recordOf returns the record of a plan that was started, with the updates in the journal.
func (m *Migration) recordOf(plan *offsetmap.Plan, past *history.View, h *history.Plan) *statetopic.Record {
	window, err := rollbackWindow(plan.Body.Attestations)
	if err != nil {
		window = defaultRollbackWindow
	}
	r := &statetopic.Record{
		Phase: statetopic.Cutover, By: h.FirstResume.Approved, Origin: plan.Digest, RollbackUntil: h.Start.At.Add(window),
		SourceCluster: plan.Body.Source.ID, TargetCluster: plan.Body.Target.ID,
		Config: h.Config, ConfigDigest: h.ConfigOf(plan), Topics: map[string]statetopic.Topic{},
	}
	if len(preflight.NotReplaced(plan.Body.Findings)) == 0 {
		r.Job = m.jobName(past)
	}
	if s := plan.Body.Savepoint; s != nil {
		r.Savepoint = strings.TrimSuffix(reportedLocation(past, s.Location), "/_metadata")
	}
	for _, f := range past.LastResume.Accepted {
		if f.Check == checkid.FlinkNamesakeRunning {
			r.OtherJobs = append(r.OtherJobs, f.Scope)
		}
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
	shared, compacted := sharedTargets(plan), waivedScopes(plan, checkid.TargetCleanupPolicy)
	for _, row := range plan.Body.Rows {
		t := r.Topics[row.Topic]
		if t.Adopted {
			t = statetopic.Topic{Target: row.TargetTopic, ID: row.TopicID, Start: map[int32]statetopic.Position{}, LatestValues: compacted[row.TargetTopic]}
		}
		t.Shared = t.Shared || shared[row.TargetTopic] || engine.MayMove(plan, row.TopicPartition.String())
		source, _ := row.Next.Value()
		target, _ := h.StartEnds[row.TopicPartition].Value()
		t.Start[row.Partition] = statetopic.Position{Source: source, Target: target}
		add(row.Topic, t)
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
	if m.service == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	c, done := m.inService(ctx, plan, m.readJournal(ctx))
	defer done()
	if err := c.Enter(ctx); err != nil {
		m.log.WarnContext(ctx, "the connector is not in service, so keep the state directory until the update command has recorded it", "connector", m.connector, "error", err)
	}
}

// hold takes the connector out of service, as [service.Connector.Hold] does. A failure blocks no step,
// because an update starts no stopped connector without a person's approval. The plan may be nil.
func (m *Migration) hold(ctx context.Context, plan *offsetmap.Plan, phase statetopic.Phase, pauses bool) {
	if m.service == nil {
		return
	}
	c, done := m.inService(ctx, plan, m.readJournal(ctx))
	defer done()
	if err := c.Hold(ctx, phase, pauses); err != nil && !errors.Is(err, statetopic.ErrDenied) && ctx.Err() == nil {
		m.log.WarnContext(ctx, "the state topic was not updated", "connector", m.connector, "error", err)
	}
}

// checkNotInService refuses to prepare a cutover for a connector that has replaced its job from another state directory.
func (m *Migration) checkNotInService(ctx context.Context) error {
	past := m.readJournal(ctx)
	if m.service == nil || past.LastResume != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	c, done := m.inService(ctx, nil, past)
	defer done()
	if phase := c.StoredPhase(ctx); phase == statetopic.Running || phase == statetopic.Stopped {
		return hint.Next(hint.Blockedf("connector %s is already in service, so there is nothing to cut over. "+
			"If this is another job, give its connector another {set:connector.name}", m.connector), "{run:status}")
	}
	return nil
}

// readRecord returns the record of the plan's connector in the state topic, and whether a topic has a
// fault or was recreated. The record is empty if there is none for this plan, or if it cannot be read.
func (m *Migration) readRecord(ctx context.Context, plan *offsetmap.Plan) (r statetopic.Record, hasFault bool) {
	if m.service == nil || m.checkPlan(plan) != nil {
		return r, false
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	past := m.readJournal(ctx)
	c, done := m.inService(ctx, plan, past)
	defer done()
	r, hasFault, err := c.Record(ctx)
	if err != nil && !errors.Is(err, context.Canceled) {
		m.log.WarnContext(ctx, "faults and updates that only the state topic has are not taken into account", "connector", m.connector, "error", err)
	}
	if err != nil || past.Err != nil || r.Origin != plan.Digest { // the step reports a journal that cannot be read
		return statetopic.Record{}, false
	}
	return r, hasFault
}

// catchUp adds to the journal what updates from elsewhere have done to the plan's connector, so that a rollback, a later
// wave and the sign-off take it into account. It returns the connector's record, and whether the target is known to lack records.
func (m *Migration) catchUp(ctx context.Context, plan *offsetmap.Plan) (statetopic.Record, bool) {
	r, hasFault := m.readRecord(ctx, plan)
	if r.Origin == "" {
		return r, false
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	h := m.readJournal(ctx).Plan(plan.Digest)
	var entries []journal.Entry
	if r.Phase.InService() && h.RolledBack && !h.ReturnedToFlink {
		entries = append(entries, journal.Entry{Act: journal.OpResume, CancelsRollback: true, Detail: "the rollback was canceled", Request: m.changeRequest("/resume")})
	}
	if r.Revision != "" && r.Pending == nil && (h.Update == nil || h.Update.Draft != r.Revision) {
		e := journal.Entry{
			Act: journal.OpUpdate, Draft: r.Revision, Config: r.Config, ConfigDigest: r.ConfigDigest, PreviousConfig: h.Config,
			Detail: "made from another directory", Request: m.changeRequest("/config"),
		}
		for name, t := range r.Topics {
			if t.Epoch != plan.Digest && !accountedTopics(plan)[name] && !slices.Contains(h.AddedTopics, name) {
				e.Topics = append(e.Topics, name)
			}
		}
		slices.Sort(e.Topics)
		entries = append(entries, e)
	}
	for _, e := range entries {
		e.Plan, e.Approved = plan.Digest, r.By
		if err := m.perform(ctx, e, func(context.Context) error { return nil }); err != nil {
			m.log.WarnContext(ctx, "the journal lacks an update of the connector", "connector", m.connector, "error", err)
		}
	}
	return r, hasFault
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

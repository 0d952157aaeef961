package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// wave holds the extra inputs of a step on a connector that has several waves.
type wave struct {
	config       connectrest.Config // the config to put
	wantedConfig string             // its digest
	aborted      history.Aborted
	acceptances  []offsetmap.Acceptance // the caller's waivers, also for a rollback or a failback
	accepted     []offsetmap.Finding    // waived findings about the new config
}

// ReconfigureOptions configures [Migration.Reconfigure] and [Migration.ResumeWave].
type ReconfigureOptions struct {
	// GivenUp has the plans of aborted later waves. Each must be rolled back, name this wave
	// as earlier, and share no topic with it. These plans explain why Connect still has
	// offsets of their topics, and why their rollback offsets were returned to Flink. They
	// do not excuse restoring Flink from the savepoint that this wave was planned from.
	GivenUp []*offsetmap.Plan
	// Acceptances are waivers. Reconfigure takes them for widen/other-setting and config/*.
	// ResumeWave takes them for continue/offset-expired, continue/other-log,
	// continue/target-moved, continue/predecessor-moved and flink/*.
	Acceptances []offsetmap.Acceptance
}

func (o ReconfigureOptions) abortedWaves() history.Aborted {
	out := history.Aborted{}
	for _, p := range o.GivenUp {
		out[p.Digest] = topicsOf(p)
	}
	return out
}

// ReconfigureResult is the result of [Migration.Reconfigure].
type ReconfigureResult struct {
	Digest       string `json:"digest"` // of the plan that was passed in
	ConfigDigest string `json:"configDigest"`
	Put          bool   `json:"put"` // false: the connector had the config already
	// Added lists the source topics that the new config adds, sorted. They are not copied
	// until a plan for them is started.
	Added []string `json:"added"`
	// Halted lists the topics that are now stopped, sorted: those of the plan and of earlier
	// waves. They resume when the next wave starts, or with [Migration.ResumeWave].
	Halted []string `json:"halted"`
}

// Reconfigure stops the connector and gives it [Config.ConnectorConfig], so that another wave
// of topics can be planned. Pass the plan of the latest started wave. Then call MakePlan
// with [PlanRequest.Earlier], Apply, Verify and Start. The journal, check IDs and [Step]
// call this operation "widen".
//
// Reconfigure validates the config and stops the connector. It waits until no tasks remain
// and the offsets have been stable for longer than the flush timeout. It then sets the
// config, and verifies that the connector has it and is STOPPED. It never changes a running
// connector, which would copy a new topic from its first record. It can be run again.
//
// While the connector is copying, a config that adds no topic is refused: see [Migration.Update].
//
// To abort the next wave, call Reconfigure again with the plan's original config.
//
// Blocking findings are listed in an [*offsetmap.BlockedError]. The error wraps [ErrDrift]
// if the clusters or the connector no longer match the plan. The connector may already be
// STOPPED after an error; the message says so.
func (m *Migration) Reconfigure(ctx context.Context, plan *offsetmap.Plan, o ReconfigureOptions) (*ReconfigureResult, error) {
	return lockedStep(ctx, m, string(engine.Widen), plan, func(ctx context.Context) (*ReconfigureResult, error) {
		out, err := m.widen(ctx, plan, o)
		return out, inOperation(engine.Widen, err)
	})
}

func (m *Migration) widen(ctx context.Context, plan *offsetmap.Plan, o ReconfigureOptions) (*ReconfigureResult, error) {
	if m.connectorConfig == nil {
		return nil, errors.New("no connector config was given")
	}
	config, err := m.intendedConfig(ctx)
	if err != nil {
		return nil, err
	}
	wanted, err := offsetmap.ConfigDigest(config)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(m.checkPlan(plan), m.checkAborted(ctx, plan, o.GivenUp)); err != nil {
		return nil, err
	}
	m.catchUp(ctx, plan)
	added, accepted, err := m.checkNewConfig(ctx, plan, config, o.Acceptances)
	if err != nil {
		return nil, err
	}
	w := wave{config: config, wantedConfig: wanted, aborted: o.abortedWaves(), acceptances: o.Acceptances, accepted: accepted}
	return m.widenTo(ctx, plan, w, added)
}

func (m *Migration) widenTo(ctx context.Context, plan *offsetmap.Plan, w wave, added []string) (*ReconfigureResult, error) {
	r, err := m.reachGoal(ctx, engine.Widen, goalInput{plan: plan, wave: w})
	if err != nil {
		return nil, err
	}
	out := &ReconfigureResult{Digest: plan.Digest, ConfigDigest: w.wantedConfig, Put: r.did(engine.PutConfig), Added: collect.NonNil(added), Halted: []string{}}
	if valueOf(r.seen.Connector).State == string(connectrest.StateStopped) {
		out.Halted = collect.SortedKeys(engine.WaveTopics(plan))
	}
	return out, nil
}

// checkAborted checks that the later plans are for this connector, were rolled back, and have
// other topics.
func (m *Migration) checkAborted(ctx context.Context, plan *offsetmap.Plan, later []*offsetmap.Plan) error {
	topics := engine.WaveTopics(plan)
	past := m.readJournal(ctx)
	if past.Err != nil {
		return blockedBy(unreadableJournalFinding(past.Err))
	}
	for _, p := range later {
		if err := m.checkPlan(p); err != nil {
			return fmt.Errorf("the plan of an aborted wave: %w", err)
		}
		if !past.Plan(p.Digest).Aborted {
			return fmt.Errorf("%w: plan %s was not aborted: the journal has no finished rollback since its last start", ErrDrift, p.Digest)
		}
		if !slices.Contains(earlierDigests(p.Body.Earlier), plan.Digest) {
			return fmt.Errorf("%w: the aborted plan %s is not a later wave: it does not name plan %s as earlier", ErrDrift, p.Digest, plan.Digest)
		}
		for _, r := range p.Body.Rows {
			if topics[r.Topic] {
				return fmt.Errorf("%w: the aborted plan %s also has topic %s", ErrDrift, p.Digest, r.Topic)
			}
		}
	}
	return nil
}

// checkNewConfig validates the new config before the connector is stopped. It returns the topics
// that the config adds, and the findings that the caller has waived.
func (m *Migration) checkNewConfig(ctx context.Context, plan *offsetmap.Plan, config connectrest.Config, waivers []offsetmap.Acceptance) (added []string, waived []offsetmap.Finding, err error) {
	topics := engine.WaveTopics(plan)
	for _, t := range m.topics {
		topics[t] = true
	}
	names := collect.SortedKeys(topics)
	facts := m.probe(names).Observe(ctx)
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	findings := withoutFindings(m.withResource(ctx, facts).ResourceFindings(), preflight.ResourceState)
	version, err := facts.MirrorVersion()
	if err != nil {
		return nil, nil, fmt.Errorf("%w: the version of MirrorMaker 2: %w", ErrNotKnown, err)
	}
	for _, f := range preflight.Lint(config, preflight.LintOptions{Version: version, Topics: names}) {
		if !f.Unmade { // the next preflight runs the checks that need a cluster
			findings = append(findings, f)
		}
	}
	added, err = facts.NewlyCopied(config)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: which topics the config selects: %w", ErrNotKnown, err)
	}
	info := valueOf(facts.Connector)
	past := m.readJournal(ctx)
	onlySettings := len(added) == 0 && info.Config["topics"] == config["topics"] && isCopying(past, plan) // an update applies them without a stop
	sameTargets := mm2config.KeepsTargets(maps.Keys(accountedTopics(plan)), info.Config, config)
	for _, d := range facts.OtherConfig(config) {
		selectsTopics := slices.Contains([]string{"topics", "topics.exclude", "topics.blacklist"}, d.Scope)
		onlyNamesNewTopics := sameTargets && mm2config.IsNamingKey(d.Scope)
		partOfWave := selectsTopics || onlyNamesNewTopics || d.Scope == "tasks.max"
		if onlySettings || !partOfWave {
			findings = append(findings, waivable(checkid.WidenOtherSetting, d.Scope, "%s", d.Detail))
		}
	}
	if alias := config["source.cluster.alias"]; alias != plan.Body.Connector.SourceAlias {
		findings = append(findings, blocking(checkid.OffsetsForeign, alias,
			"the config has source.cluster.alias %q, but Connect's offsets are stored under %q, so no task would read them", alias, plan.Body.Connector.SourceAlias))
	}
	if unplanned := past.Plan(plan.Digest).AddedTopics; len(added) > 0 && len(unplanned) > 0 {
		return nil, nil, hint.Blockedf("an update has added %s to the connector, and the plan of a wave cannot include such topics: "+
			"give the next wave a migration of its own, or add topics that no job has copied with {run:update --dry-run}", english.Few(unplanned))
	}
	for _, topic := range added {
		if len(m.topics) > 0 && !topics[topic] {
			findings = append(findings, offsetmap.Finding{
				Check: checkid.ConfigTopicsUnplanned, Severity: offsetmap.Block, Scope: topic, Acceptable: offsetmap.ByScope,
				Detail: fmt.Sprintf("the connector would copy the topic %s, which is not in the migration", topic),
			})
		}
	}
	findings = offsetmap.Accept(findings, slices.Concat(plan.Body.Acceptances, waivers))
	for _, f := range findings {
		if f.Accepted != nil && slices.Contains(waivers, *f.Accepted) && !slices.Contains(plan.Body.Acceptances, *f.Accepted) {
			waived = append(waived, f)
		}
	}
	return added, waived, preflight.Blocked(findings)
}

// putConfig sets the config of the STOPPED connector, and reads back the config and state.
// If another process has just resumed the connector, putConfig stops it at once.
func (r *reconciler) putConfig(ctx context.Context, accepted []offsetmap.Finding) error {
	m, plan, seen := r.m, r.plan, r.seen
	ends := append(targetEnds(plan, seen), earlierEnds(seen)...)
	stored := valueOf(seen.Stored)
	intent := journal.Entry{
		Act: journal.OpReconfigure, Plan: plan.Digest, Detail: "config " + r.wave.wantedConfig, Request: m.changeRequest("/config"),
		Accepted: slices.Concat(r.wave.accepted, accepted),
		Stood:    topicOffsets(engine.WaveTopics(plan), stored.Offsets), Ends: ends, CameTo: progressOf(ends, stored.Offsets),
		Settled: settledAt(stored.Offsets, seen.Active),
	}
	return m.performAfter(ctx, r.entries, intent, func(ctx context.Context) error {
		if err := m.replaceConfig(ctx, r.wave.config); err != nil {
			return err
		}
		if err := m.awaitConfig(ctx, r.wave.config); err != nil {
			return err
		}
		status, err := m.awaitFirstStatus(ctx)
		switch {
		case err != nil:
			return fmt.Errorf("%w: whether connector %s is still STOPPED: %w", ErrOutcomeUnknown, m.connector, err)
		case status.Connector.State == connectrest.StateStopped:
			return nil
		}
		stopped := "and was stopped again at once"
		if err := m.stopConnector(ctx); err != nil {
			stopped = fmt.Sprintf("and could not be stopped: %v", err)
		}
		refusal := refused(engine.Widen, ErrDrift, blocking(checkid.ConnectorTopicsWidened, "", "another process resumed connector %s: it was %s with the new config, %s; "+
			"the added topics may have been copied from their first records", m.connector, status.Connector.State, stopped))
		refusal.Before = []string{string(engine.Stop), string(engine.PutConfig)}
		return refusal
	})
}

// awaitConfig waits until the worker reports the new config.
func (m *Migration) awaitConfig(ctx context.Context, config connectrest.Config) error {
	return m.poll(ctx, 100*time.Millisecond, m.readBack, func() (bool, error) {
		info, err := m.connectorInfo(ctx)
		if err == nil && maps.Equal(info.Config.Redacted(), config.Redacted()) {
			return true, nil
		}
		return false, errors.Join(fmt.Errorf("%w: the worker accepted the config of connector %s, but still does not report it after %s",
			ErrOutcomeUnknown, m.connector, m.readBack), err)
	})
}

// earlierEnds returns the known target end offsets of earlier waves.
func earlierEnds(seen engine.Observed) (ends []journal.PartitionEnd) {
	earlier := valueOf(seen.MeasuredEarlier)
	for _, tp := range collect.KeysInOrder(earlier) {
		if end := earlier[tp].TargetEnd; !end.IsNone() {
			ends = append(ends, journal.PartitionEnd{TopicPartition: tp, End: end})
		}
	}
	return ends
}

// topicOffsets summarizes Connect's offsets for each topic, including topics without offsets.
func topicOffsets(topics map[string]bool, stored history.Offsets) map[string]string {
	all, out := engine.DigestByTopic(stored), make(map[string]string, len(topics))
	for t := range topics {
		out[t] = all[t]
	}
	return out
}

// ResumeWave resumes the connector for earlier waves after a later wave was aborted. A
// wave is the set of topics that one plan moves to the connector. Like
// [Migration.Start], it requires an approval. The plan and the approval are those of the
// latest wave that resumes. The journal, check IDs and [Step] call this operation "continue".
//
// ResumeWave requires that:
//
//   - the plan was started and not rolled back, and every plan started since was rolled back;
//   - the connector is STOPPED with the plan's config, and its offsets are stable for longer
//     than the flush timeout;
//   - the offsets of this and earlier waves are those that the journal recorded at the stop,
//     and are not below those that the plans wrote;
//   - Connect has no other offsets, except those of [ReconfigureOptions.GivenUp];
//   - each source log is still the same log, and still has the next record to copy;
//   - the target end offsets have not changed since the stop (continue/target-moved), unless
//     the plan waives other producers;
//   - with [WithFlink], no job with the old job's name is running. Such a job can be waived
//     by name if it copies other topics;
//   - a previous replicator is not running and is at the plan's offsets
//     (continue/predecessor-moved).
//
// After the resume, ResumeWave checks the config and offsets again, and returns the same
// errors as Start. [Migration.Watch] still proves the wave from its original start record.
func (m *Migration) ResumeWave(ctx context.Context, plan *offsetmap.Plan, approval Approval, o ReconfigureOptions) (*Started, error) {
	return observedStep(ctx, m, "continue", plan, func(ctx context.Context) (*Started, error) {
		err := errors.Join(approval.check(plan), m.checkPlan(plan))
		if err == nil {
			err = m.checkAborted(ctx, plan, o.GivenUp)
		}
		if err != nil {
			return nil, prefixed("continue", err)
		}
		ctx, release, err := m.lock(ctx)
		if err != nil {
			return nil, prefixed("continue", err)
		}
		defer release()
		r, err := m.reachGoal(ctx, engine.Continue, goalInput{
			plan: plan, approvedBy: approval.By, wave: wave{aborted: o.abortedWaves(), acceptances: o.Acceptances},
		})
		if err != nil {
			return nil, err
		}
		check := resumeCheck{goal: engine.Continue, plan: plan, from: valueOf(r.seen.History).ResumedFrom, sentByThisCall: r.did(engine.Resume)}
		if check.sentByThisCall {
			check.from = valueOf(r.seen.Stored).Offsets
		}
		return m.confirmRunning(ctx, check)
	})
}

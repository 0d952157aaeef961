package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/usertime"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A PlanRequest holds the inputs of a plan that do not come from the clusters or the worker.
type PlanRequest struct {
	// Origin says where C comes from: [offsetmap.FromSavepoint], which is the default, or
	// [offsetmap.FromGroup]. Leave it empty with [WithPredecessor].
	//
	// Committed offsets do not prove where the job stopped or what it delivered, so
	// FromGroup has three more conditions. The records before each C must be on the target
	// (flink/group-only), the offsets must not change during [WithGroupWindow], and the
	// group must have no members.
	Origin offsetmap.Origin
	// Snapshot is the Flink job's savepoint or checkpoint. It must be read with file
	// hashes, which is the default. It is nil with FromGroup.
	Snapshot *flinkstate.Snapshot
	// Group is the Flink job's consumer group on the source. Its offsets are compared with
	// the snapshot, or used as C with FromGroup. If it is empty, a cutover looks for the group by its
	// offsets, and records it as [offsetmap.Body.FoundGroup].
	Group string
	// Source chooses one of the snapshot's sources, by operator id, uid or name.
	// By default, all sources are migrated.
	Source string
	// Attestations are the operator's statements about the Flink job.
	Attestations offsetmap.Attestations
	// Observe completes Attestations with what the clusters and Flink show, and with a checklist
	// that the approval confirms: see [preflight.Facts.Attest].
	Observe bool
	// Running tells [Migration.Preflight] that the job has not been stopped yet. It then reports
	// what would block the plan after the stop, and the connector need not exist. Snapshot can be
	// any recent savepoint. [Migration.MakePlan] refuses such a request.
	Running bool
	// Assessment is used with Running. By default, it is made through the server of [WithFlink].
	// If Snapshot is nil, its positions are used, and the checks of the job's state are skipped.
	Assessment *assess.Result
	// Acceptances are waivers, each for a named finding.
	Acceptances []offsetmap.Acceptance
	// Copies is set by package workspace for the migrations of one job that share a stop. It names, by source
	// topic, those that each copy the topic to a different target. The key "" has all of them. flink/not-replaced
	// counts these copies, but looks only for its own, so every one of them must pass its checks before the stop.
	//
	// Deprecated: It only joins the packages of this module. Use workspace.Set.
	Copies map[string][]string
	// Earlier holds the plans of earlier waves that use the same connector.
	Earlier []*offsetmap.Plan
	// Judged, if not nil, receives the preflight report before the plan is sealed. The
	// report lists what each check observed, which the plan does not.
	Judged func(preflight.Report)
	// Sample, if not nil, receives records around each C that were searched for on the
	// target, for the operator to inspect. Their keys and values are never stored in the
	// report, the plan or the journal.
	Sample func(preflight.DeliverySample)
}

// planInput is the input of the checks. [Migration.Cutover] sets more of it than its caller can.
type planInput struct {
	PlanRequest
	windows windows
	prior   priorReads
	// wholeJob requires that the plan replaces every source of the job.
	wholeJob bool
	// findsGroup looks for the job's consumer group while the job runs, unless the request names one.
	findsGroup bool
	// skipsLoad leaves out the findings about the load, which never block.
	skipsLoad bool
	// stoppedByOthers says that a [Stopper] stops the job.
	stoppedByOthers bool
	// clearsLeftovers says that the cutover has yet to remove what a rollback has left in the connector.
	clearsLeftovers bool
	// sampled is what the first checks of the running job have seen, for those that repeat them before the stop.
	sampled consumers.Job
	// approved is the draft whose approval is to start the plan, or nil.
	approved *Draft
	// tolerates is [preflight.Question.Tolerates].
	tolerates func(offsetmap.Finding) bool
}

// planInput returns the input of a step that runs outside a cutover.
func (m *Migration) planInput(req PlanRequest) planInput {
	return planInput{PlanRequest: req, windows: m.windows}
}

// A checkResult is the result of the checks.
type checkResult struct {
	oldOffsets
	facts      preflight.Facts
	report     preflight.Report
	sample     journal.JobSample
	foundGroup *offsetmap.Group
	body       offsetmap.Body // set only by checkAndPlan
}

// Preflight runs every check and computes the offset of every partition. It writes
// nothing. Blocking findings are returned in the report, not as an error.
//
// After a rollback has returned the topics to Flink, a savepoint from before that rollback
// is a blocking finding.
func (m *Migration) Preflight(ctx context.Context, req PlanRequest) (preflight.Report, error) {
	ctx, end := m.beginStep(ctx, "preflight", nil)
	result, err := m.runChecks(ctx, m.planInput(req))
	end(cmp.Or(err, result.report.Err()))
	return result.report, err
}

// MakePlan runs every check, computes the offset of every partition, and returns a plan
// that is sealed with a digest. The connector must exist and be STOPPED. The plan keeps
// the connector's current offsets as a backup.
//
// MakePlan records the plan in the journal, and writes nothing to Connect or Kafka. If any
// finding blocks, the error is an [*offsetmap.BlockedError] that lists all of them.
func (m *Migration) MakePlan(ctx context.Context, req PlanRequest) (*offsetmap.Plan, error) {
	if err := m.checkNotInService(ctx); err != nil {
		return nil, prefixed("plan", err)
	}
	return m.makePlan(ctx, m.planInput(req))
}

func (m *Migration) makePlan(ctx context.Context, req planInput) (*offsetmap.Plan, error) {
	return observedStep(ctx, m, "plan", nil, func(ctx context.Context) (_ *offsetmap.Plan, err error) {
		defer addPrefix(&err, "plan")
		if req.Running {
			return nil, errors.New("the job must have stopped; only a preflight can be run while it is running")
		}
		result, err := m.checkAndPlan(ctx, req)
		if err == nil && req.approved != nil {
			err = req.approved.admit(result.body)
		}
		if err != nil {
			return nil, err
		}
		if req.Judged != nil {
			req.Judged(result.report)
		}
		plan, err := offsetmap.Seal(result.body)
		if err != nil {
			return nil, err
		}
		e := planEntry(plan)
		e.SourceEpochs = epochsOfPlan(result.facts)
		if err := m.journal(ctx, e); err != nil {
			return nil, err
		}
		return plan, nil
	})
}

// checkAndPlan runs the checks, and builds the body of the plan. It fails if a finding blocks.
func (m *Migration) checkAndPlan(ctx context.Context, req planInput) (checkResult, error) {
	result, err := m.runChecks(ctx, req)
	if err != nil {
		return result, err
	}
	if err := result.report.Err(); err != nil {
		return result, err
	}
	result.body, err = result.report.PlanBody(preflight.PlanOptions{Tool: m.tool, Lifetime: m.lifetime})
	if err != nil { // a fact is missing on which no finding has blocked
		return result, restapi.WithText(errors.Join(ErrNotKnown, err), err.Error())
	}
	result.body.FoundGroup = result.foundGroup
	return result, nil
}

// runChecks reads the old job's offsets and the facts, and runs every check on them.
func (m *Migration) runChecks(ctx context.Context, req planInput) (none checkResult, _ error) {
	if req.Group != "" {
		if err := CheckGroup(req.Group); err != nil {
			return none, err
		}
	}
	for _, p := range req.Earlier {
		if err := m.checkPlan(p); err != nil {
			return none, fmt.Errorf("an earlier plan: %w", err)
		}
	}
	from, err := m.readOldOffsets(ctx, req)
	if err != nil {
		return none, err
	}
	if req.Observe {
		req.Attestations = req.Attestations.WithChecklist() // the rollback window decides what is measured
	}
	question := &from.question
	if question.Config, err = m.intendedConfig(ctx); err != nil {
		return none, err
	}
	probe := m.surveyProbe(req, from)
	toClear, err := m.assumeCleared(ctx, req, &probe)
	if err != nil {
		return none, err
	}
	past := m.readJournal(ctx) // checkNoLaterFailback reports an error
	before := cmp.Or(req.prior.beforeStop, &preflight.Facts{})
	stop := past.StopOf(question.Location)
	isFirstLook := req.Running && req.prior.beforeStop == nil
	assessed := assessment{sample: journal.JobSample{Consumers: req.sampled}}
	if isFirstLook {
		assessed = m.assessRunningJob(ctx, req, probe)
	}
	assessed.sample.Copies = req.Copies
	stoppedByCutover := stop != nil && stop.Draft != ""
	followsDraft := stoppedByCutover || req.approved != nil
	if followsDraft {
		assessed.sample = past.Sample
	}
	question.Job.Copies = assessed.sample.Copies
	question.Assessed = assessed.findings
	question.Sampled = assessed.sample.Consumers
	question.Sampled.Drains = m.drainLimit > 0
	question.LargestRecords = assessed.largest
	if probe.Delivery != nil {
		probe.Delivery = assessedReader{sharedTargetReader{probe.Delivery, m, req.Acceptances}, assessed}
	}
	var groups []nearGroup
	var searching sync.WaitGroup
	searching.Go(func() {
		switch {
		case req.Group != "" || question.Origin != offsetmap.FromSavepoint:
		case req.findsGroup && req.Running:
			groups = m.searchGroups(ctx, question.Positions)
		case !req.Running:
			groups = m.rereadGroups(ctx, assessed.sample.Groups, question.Positions)
		}
	})
	var load []offsetmap.Finding
	if isFirstLook && !req.skipsLoad {
		searching.Go(func() { load = m.reviewLoad(ctx, probe, req.Attestations) })
	}
	var tombstones []offsetmap.Finding
	if hasSample := req.Running || followsDraft || req.prior.beforeStop != nil; !hasSample && probe.Delivery != nil {
		searching.Go(func() { tombstones = m.findDroppedTombstones(ctx, question.Config, question.Positions) })
	}
	facts := m.withResource(ctx, probe.Resurvey(ctx, *before)) // without earlier facts, this is a full survey
	searching.Wait()
	if req.Running && len(groups) > 0 && !m.jobCommits(ctx, valueOf(facts.Flink)) {
		groups = nil
	}
	if isFirstLook {
		assessed.sample.OtherJobs = slices.Concat(past.Sample.OtherJobs, m.dropOtherRegions(ctx, &facts, probe.Config, req.Acceptances))
	}
	assessed.sample.Groups = idsOf(groups)
	if !req.Running {
		req.prior.recent.keep(facts, m.now(), len(past.Entries))
	}
	if err := m.checkSameClusters(ctx, facts, *before); err != nil {
		return none, err
	}
	if err := ctx.Err(); err != nil {
		return none, err
	}

	question.Attestations = req.Attestations
	question.Acceptances = req.Acceptances
	question.Tolerates = m.toleratingMovedKeys(req.tolerates)
	question.Earlier = earlierWaves(req.Earlier, facts)
	later := m.readJournal(ctx)
	question.OwnRuns, err = m.ownRuns(ctx, later, facts)
	if err != nil {
		return none, err
	}
	question.EarlierFindings = earlierFindings(later, question.Earlier, req.Earlier, facts)
	question.OtherActs = m.otherOperators(past, later)
	question.Running = req.Running
	question.Stop = m.stopMethod(req, facts)
	if stop != nil && stop.Stop.CancelAt != "" {
		question.Stop = preflight.StopByCancel
	}
	question.Job.Whole = req.wholeJob && question.Origin == offsetmap.FromSavepoint
	if req.Observe {
		question.Attestations = facts.Attest(*question)
		if !req.Running && !attestsStop(question.Attestations) && stop != nil {
			const reason = "the journal records the stop with this savepoint"
			question.Attestations.FlinkStopped = offsetmap.Attest(offsetmap.StoppedWithSavepoint, offsetmap.ByObservation, reason)
		}
	}
	report := preflight.Judge(facts, *question, m.checks...)
	report.Findings = append(report.Findings, tombstones...)
	if !followsDraft && req.prior.beforeStop == nil { // the search must not lengthen the pause
		m.findAffectedGroups(ctx, report, &assessed.sample.Consumers)
	}
	nameAffectedGroups(&report, assessed.sample.Consumers)
	report.Findings = slices.Concat(report.Findings, checkNoLaterFailback(later, question.Savepoint), m.shortLifetimeFindings(facts.At, report))
	report.Findings = slices.Concat(report.Findings, assessed.startFindings(), load, toClear)
	report.Findings = append(report.Findings, m.untriedFindings(ctx, facts, req.Acceptances, isFirstLook)...)
	if isFirstLook && m.resource == nil {
		report.Findings = append(report.Findings, service.Refused(question.Config, service.Validate(ctx, m.connect, m.connector, question.Config))...)
	}
	assessed.sample.Readers = m.planDrain(ctx, req, &report, past.Sample.Readers)
	if err := ctx.Err(); err != nil {
		return none, err
	}
	foundGroup := addFoundGroup(&report, groups, question.Positions, !req.Running && !hasLegacySource(req.Snapshot))
	slices.SortStableFunc(report.Findings, offsetmap.Finding.Compare)
	if report.Err() != nil {
		report.Rows = nil
	}
	return checkResult{oldOffsets: from, facts: facts, report: report, sample: assessed.sample, foundGroup: foundGroup}, nil
}

// attestsStop reports whether the attestations say how the job has ended.
func attestsStop(a offsetmap.Attestations) bool {
	return a.FlinkStopped != nil && a.FlinkStopped.By != ""
}

// surveyProbe returns the probe that reads every fact that the checks need.
func (m *Migration) surveyProbe(req planInput, from oldOffsets) preflight.Probe {
	topics := m.topics
	if len(topics) == 0 {
		for _, p := range from.question.Positions {
			topics = append(topics, p.Topic)
		}
	}
	probe := m.probeAfter(req.prior, topics, true)
	for topic := range offsetmap.EarlierTopics(earlierWaves(req.Earlier, preflight.Facts{})) {
		if !slices.Contains(topics, topic) {
			probe.Earlier = append(probe.Earlier, topic)
		}
	}
	probe.Running = req.Running
	probe.Config = from.question.Config
	probe.Sinks = from.question.Sinks
	probe.Positions = from.question.Positions
	probe.Delivery = cmp.Or(req.prior.delivery, m.delivery)
	probe.Sample = req.Sample
	if a := req.Attestations.Isolation; a != nil {
		probe.Isolation = a.Value
	}
	probe.Group = req.Group
	probe.GroupLook = m.groupSampling(req, probe)
	probe.Sleep = m.awaitSecondSample
	probe.Calm = req.windows.rebalance
	probe.Window = req.windows.observation
	if req.Running && req.Origin != offsetmap.FromGroup { // the old job's offsets are expected to move
		probe.GroupLook.Window = 0
	} else {
		probe.Window = max(probe.Window, from.stableFor)
	}
	probe.Spans = []time.Duration{m.lifetime}
	if window, err := rollbackWindow(req.Attestations); err == nil { // attest/rollback-window reports the error
		probe.Spans = append(probe.Spans, window)
	}
	return probe
}

// rollbackWindow returns the attested time for which a rollback must stay possible.
func rollbackWindow(a offsetmap.Attestations) (time.Duration, error) {
	if a.RollbackWindow == nil {
		return 0, errors.New("the plan has no rollbackWindow attestation")
	}
	return usertime.ParseDuration(a.RollbackWindow.Value)
}

// planEntry returns the journal entry for a new plan.
func planEntry(plan *offsetmap.Plan) journal.Entry {
	return journal.Entry{
		Act: journal.OpPlan, Phase: journal.PhaseDone, Plan: plan.Digest, Savepoint: history.SavepointID(plan.Body.Savepoint),
		Topics: topicsOf(plan), Earlier: earlierDigests(plan.Body.Earlier), Detail: english.Count(len(plan.Body.Rows), "partition"),
	}
}

func earlierDigests(waves []offsetmap.EarlierPlan) (out []string) {
	for _, e := range waves {
		out = append(out, e.Digest)
	}
	return out
}

// earlierFindings checks the plans of earlier waves against the journal.
func earlierFindings(past *history.View, waves []offsetmap.EarlierPlan, plans []*offsetmap.Plan, f preflight.Facts) []offsetmap.Finding {
	if len(plans) == 0 || past.Err != nil { // checkNoLaterFailback reports the error
		return nil
	}
	histories := past.EarlierHistories(waves)
	found := engine.CheckEarlierHistories(waves, histories)
	if measured, ok := f.Earlier.Get(); ok { // else source/range-unknown
		found = append(found, engine.CheckEarlierTargetEnds(waves, histories, measured)...)
	}
	stored, ok := f.Stored.Get()
	view, err := connectrest.MirrorSourceOffsets(plans[0].Body.Connector.SourceAlias, stored)
	if !ok || err != nil {
		return found // offsets/unknown
	}
	topics := offsetmap.EarlierTopics(waves)
	for _, own := range f.Topics {
		delete(topics, own)
	}
	return append(found, engine.CheckEarlierOffsets(waves, topics, histories, view.Stored)...)
}

// shortLifetimeFindings returns a finding if the plan expires before its configured lifetime.
func (m *Migration) shortLifetimeFindings(now time.Time, report preflight.Report) []offsetmap.Finding {
	d, ends := report.LatestStart.Get()
	left := max(d.At.Sub(now), preflight.StartMargin)
	if !ends || left >= m.lifetime {
		return nil
	}
	end := now.Add(left)
	return []offsetmap.Finding{{
		Check: offsetmap.CheckPlanLifetime, Severity: offsetmap.Info, Scope: d.Scope, Acceptable: offsetmap.Never,
		Detail: fmt.Sprintf("the plan expires at %s, before its usual lifetime of %s, because at that time %s", offsetmap.At(end), m.lifetime, d.Why),
	}}
}

// earlierWaves returns the plans of earlier waves with their current Connect offsets. Another
// check blocks if those offsets are unknown.
func earlierWaves(plans []*offsetmap.Plan, f preflight.Facts) []offsetmap.EarlierPlan {
	stored := valueOf(f.Stored)
	now := valueOf(f.Earlier)
	var out []offsetmap.EarlierPlan
	for _, p := range plans {
		view, _ := connectrest.MirrorSourceOffsets(p.Body.Connector.SourceAlias, stored)
		out = append(out, p.AsEarlier(view.Stored).InLogs(view.Stored, now))
	}
	return out
}

// checkNoLaterFailback blocks a plan from a savepoint that predates a failback in the journal.
// The attestation that Flink has stopped cannot override this, because the attestation
// may predate the failback too.
func checkNoLaterFailback(past *history.View, s *offsetmap.Savepoint) []offsetmap.Finding {
	if past.Err != nil {
		return []offsetmap.Finding{unreadableJournalFinding(past.Err)}
	}
	h := past.LastFailback()
	if !h.Forbids(history.SavepointID(s)) {
		return nil
	}
	why := "this savepoint was taken before that rollback"
	if s == nil {
		why = "the group's offsets may be from before that rollback; plan from a savepoint that Flink took after it"
	} else if h.SavepointUnknown {
		why = "the journal does not show which savepoints were taken before that rollback"
	}
	return []offsetmap.Finding{blocking(checkid.JournalHandedBack, "",
		"plan %s was returned to Flink, to resume %s, so Flink may be running; %s", h.Plan, h.Destination, why)}
}

func unreadableJournalFinding(err error) offsetmap.Finding {
	return unchecked(checkid.JournalUnreadable, "", "the journal could not be read: %v", err)
}

// checkSameClusters checks that Cluster.Options and Cluster.Admin connect to the same cluster.
// If the target's options led to the source, the proof would compare the source with itself.
// It does not repeat the check for a cluster id that the facts from before have too.
func (m *Migration) checkSameClusters(ctx context.Context, now, before preflight.Facts) error {
	check := func(side string, cluster Cluster, now, before offsetmap.Fact[preflight.Cluster]) error {
		admin, known := now.Get() // otherwise a finding reports it
		if !known || valueOf(before).ClusterID == admin.ClusterID {
			return nil
		}
		return m.checkClusterID(ctx, side, cluster, admin.ClusterID)
	}
	return cmp.Or(check("source", m.source, now.Source, before.Source), check("target", m.target, now.Target, before.Target))
}

// checkClusterID checks that a cluster's client options connect to the cluster ID want.
func (m *Migration) checkClusterID(ctx context.Context, side string, c Cluster, want string) error {
	id, err := preflight.ClusterID(ctx, c.Options...)
	switch {
	case err != nil:
		return fmt.Errorf("the %s client options: %w", side, err)
	case id != want:
		return fmt.Errorf("%w: the %s client options connect to cluster %s instead of %s", ErrDrift, side, id, want)
	}
	return nil
}

package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/localfs"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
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
	// the snapshot, or used as C with FromGroup. If it is empty, no group is read.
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

// Preflight runs every check and computes the offset of every partition. It writes
// nothing. Blocking findings are returned in the report, not as an error.
//
// After a rollback has returned the topics to Flink, a savepoint from before that rollback
// is a blocking finding.
func (m *Migration) Preflight(ctx context.Context, req PlanRequest) (preflight.Report, error) {
	ctx, end := m.beginStep(ctx, "preflight", nil)
	_, _, report, err := m.preflight(ctx, req)
	if err != nil {
		end(err)
	} else {
		end(report.Err())
	}
	return report, err
}

// MakePlan runs every check, computes the offset of every partition, and returns a plan
// that is sealed with a digest. The connector must exist and be STOPPED. The plan keeps
// the connector's current offsets as a backup.
//
// MakePlan records the plan in the journal, and writes nothing to Connect or Kafka. If any
// finding blocks, the error is an [*offsetmap.BlockedError] that lists all of them.
func (m *Migration) MakePlan(ctx context.Context, req PlanRequest) (*offsetmap.Plan, error) {
	return observedStep(ctx, m, "plan", nil, func(ctx context.Context) (*offsetmap.Plan, error) { return m.makePlan(ctx, req) })
}

func (m *Migration) makePlan(ctx context.Context, req PlanRequest) (*offsetmap.Plan, error) {
	if req.Running {
		return nil, errors.New("plan: the job must have stopped; only a preflight can be run while it is running")
	}
	from, facts, report, err := m.preflight(ctx, req)
	if err != nil {
		return nil, fmt.Errorf("plan: %w", err)
	}
	if err := report.Err(); err != nil {
		return nil, fmt.Errorf("plan: %w", err)
	}
	if req.Judged != nil {
		req.Judged(report)
	}
	body, err := m.planBody(req, from, facts, report)
	if err != nil {
		return nil, fmt.Errorf("plan: %w", err)
	}
	plan, err := offsetmap.Seal(body)
	if err != nil {
		return nil, fmt.Errorf("plan: %w", err)
	}
	if err := m.journal(ctx, planEntry(plan)); err != nil {
		return nil, fmt.Errorf("plan: %w", err)
	}
	return plan, nil
}

func (m *Migration) preflight(ctx context.Context, req PlanRequest) (oldOffsets, preflight.Facts, preflight.Report, error) {
	var none preflight.Report
	if req.Group != "" {
		if err := CheckGroup(req.Group); err != nil {
			return oldOffsets{}, preflight.Facts{}, none, err
		}
	}
	for _, p := range req.Earlier {
		if err := m.checkPlan(p); err != nil {
			return oldOffsets{}, preflight.Facts{}, none, fmt.Errorf("an earlier plan: %w", err)
		}
	}
	from, err := m.readOldOffsets(ctx, req)
	if err != nil {
		return from, preflight.Facts{}, none, err
	}
	topics := m.cfg.Topics
	if len(topics) == 0 {
		for _, p := range from.question.Positions {
			topics = append(topics, p.Topic)
		}
	}
	if req.Observe {
		req.Attestations = req.Attestations.WithChecklist() // the rollback window decides what is measured
	}
	probe := m.probe(topics)
	probe.Running = req.Running
	for topic := range offsetmap.EarlierTopics(earlierWaves(req.Earlier, preflight.Facts{})) {
		if !slices.Contains(topics, topic) {
			probe.Earlier = append(probe.Earlier, topic)
		}
	}
	probe.Group, probe.GroupLook = req.Group, m.groupSampling(req, from)
	probe.Window, probe.Sleep = max(m.window, from.stableFor), m.awaitSecondSample
	if req.Running && req.Origin != offsetmap.FromGroup { // the old job's offsets are expected to move
		probe.Window, probe.GroupLook.Window = m.window, 0
	}
	probe.Predecessor = m.predecessor
	probe.Flink, probe.FlinkJob = m.flinkServer(), m.flinkJob
	probe.Sinks = from.question.Sinks
	if probe.Config, err = m.intendedConfig(ctx); err != nil {
		return from, preflight.Facts{}, none, err
	}
	probe.Spans = []time.Duration{m.planLifetime()}
	if a := req.Attestations.RollbackWindow; a != nil {
		if window, err := time.ParseDuration(a.Value); err == nil { // attest/rollback-window reports an invalid value
			probe.Spans = append(probe.Spans, window)
		}
	}
	probe.Delivery, probe.Positions, probe.Sample = m.delivery, from.question.Positions, req.Sample
	if a := req.Attestations.Isolation; a != nil {
		probe.Isolation = a.Value
	}
	otherActions := m.trackOtherOperators(ctx)
	entries, _ := m.cfg.Journal.Read(ctx) // checkNoLaterFailback reports the error
	var assessed []offsetmap.Finding
	if req.Running && m.factsBeforeStop == nil {
		assessed, from.question.LargestRecords = m.assessRunningJob(ctx, req, probe.Config, topics)
	}
	var facts preflight.Facts
	if m.factsBeforeStop != nil {
		facts = probe.Resurvey(ctx, *m.factsBeforeStop)
	} else {
		facts = probe.Survey(ctx)
	}
	facts = m.withResource(ctx, facts)
	if !req.Running {
		m.recent.keep(facts, m.now(), len(entries))
	}
	if err := m.checkSameClusters(ctx, facts); err != nil {
		return from, facts, none, err
	}
	if err := ctx.Err(); err != nil {
		return from, facts, none, err
	}
	question := from.question
	question.Config, question.Attestations, question.Acceptances, question.Earlier = probe.Config, req.Attestations, req.Acceptances, earlierWaves(req.Earlier, facts)
	question.OwnRuns = m.ownRuns(ctx, facts)
	question.EarlierFindings = m.earlierFindings(ctx, req.Earlier, facts)
	question.OtherActs = otherActions(ctx)
	question.Running, question.Assessed, question.Stop = req.Running, assessed, m.stopMethod(req, facts, entries)
	question.Job.Whole = m.inCutover && !m.partOfJob && question.Origin == offsetmap.FromSavepoint
	if req.Observe {
		question.Attestations = facts.Attest(question)
		if a := question.Attestations.FlinkStopped; (a == nil || a.By == "") && !req.Running && m.stopOf(entries, question.Location) != nil {
			question.Attestations.FlinkStopped = offsetmap.Attest(offsetmap.StoppedWithSavepoint, offsetmap.ByObservation, "the journal records the stop with this savepoint")
		}
	}
	from.question = question
	report := preflight.Judge(facts, question, m.checks...)
	more := append(m.checkNoLaterFailback(ctx, from.savepoint), m.shortLifetimeFindings(facts.At, report)...)
	return from, facts, withFindings(report, more), nil
}

// planEntry returns the journal entry for a new plan.
func planEntry(plan *offsetmap.Plan) journal.Entry {
	return journal.Entry{
		Act: journal.OpPlan, Phase: journal.PhaseDone, Plan: plan.Digest, Savepoint: history.SavepointID(plan.Body.Savepoint),
		Topics: topicsOf(plan), Earlier: earlierDigests(plan), Detail: english.Count(len(plan.Body.Rows), "partition"),
	}
}

func earlierDigests(plan *offsetmap.Plan) []string {
	var out []string
	for _, e := range plan.Body.Earlier {
		out = append(out, e.Digest)
	}
	return out
}

// earlierFindings checks the plans of earlier waves against the journal.
func (m *Migration) earlierFindings(ctx context.Context, plans []*offsetmap.Plan, f preflight.Facts) []offsetmap.Finding {
	if len(plans) == 0 {
		return nil
	}
	past := m.readJournal(ctx)
	if past.Err != nil {
		return nil // checkNoLaterFailback reports the error
	}
	waves := earlierWaves(plans, f)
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

func (m *Migration) planLifetime() time.Duration {
	return cmp.Or(m.lifetime, offsetmap.DefaultLifetime)
}

// expiry returns when a plan made now expires: at the latest when retention may delete
// records that it must copy. If less than an hour is left, source/retention blocks, and a
// plan that waives that finding gets one hour.
func (m *Migration) expiry(now time.Time, report preflight.Report) time.Time {
	end := now.Add(m.planLifetime())
	if d, ends := report.LatestStart.Get(); ends && d.At.Before(end) {
		least := now.Add(min(preflight.StartMargin, m.planLifetime()))
		end = d.At.Time
		if end.Before(least) {
			end = least
		}
	}
	return end
}

// shortLifetimeFindings returns a finding if the plan expires before its configured lifetime.
func (m *Migration) shortLifetimeFindings(now time.Time, report preflight.Report) []offsetmap.Finding {
	end := m.expiry(now, report)
	if !end.Before(now.Add(m.planLifetime())) {
		return nil
	}
	d, _ := report.LatestStart.Get()
	return []offsetmap.Finding{{
		Check: offsetmap.CheckPlanLifetime, Severity: offsetmap.Info, Scope: d.Scope, Acceptable: offsetmap.Never,
		Detail: fmt.Sprintf("the plan expires at %s, before its usual lifetime of %s, because at that time %s", offsetmap.At(end), m.planLifetime(), d.Why),
	}}
}

// earlierWaves returns the plans of earlier waves with their current Connect offsets. Another
// check blocks if those offsets are unknown.
func earlierWaves(plans []*offsetmap.Plan, f preflight.Facts) []offsetmap.EarlierPlan {
	stored, _ := f.Stored.Get()
	now, _ := f.Earlier.Get()
	var out []offsetmap.EarlierPlan
	for _, p := range plans {
		view, _ := connectrest.MirrorSourceOffsets(p.Body.Connector.SourceAlias, stored)
		out = append(out, p.AsEarlier(view.Stored).InLogs(view.Stored, now))
	}
	return out
}

// planBody builds the plan from the observed facts. A missing fact is an error here, because
// the report should already have blocked on it.
func (m *Migration) planBody(req PlanRequest, at oldOffsets, f preflight.Facts, report preflight.Report) (offsetmap.Body, error) {
	from, known := f.Source.Get()
	to, known2 := f.Target.Get()
	worker, known3 := f.Worker.Get()
	connector, known4 := f.Connector.Get()
	reached, known5 := f.ProducerReached.Get()
	if !known || !known2 || !known3 || !known4 || !known5 {
		return offsetmap.Body{}, fmt.Errorf("some facts that the plan needs %w", ErrNotKnown)
	}
	digest, err := offsetmap.ConfigDigest(connector.Config)
	if err != nil {
		return offsetmap.Body{}, err
	}
	plugin, err := f.PluginVersion()
	if err != nil {
		return offsetmap.Body{}, err
	}
	var topics []string // null in the plan when the worker does not track them
	active, tracked := f.Active.Get()
	if tracked {
		topics = append([]string{}, slices.Sorted(slices.Values(active))...)
	}
	if !tracked && !f.Active.IsAbsent() {
		return offsetmap.Body{}, fmt.Errorf("%w: the topics that the connector has written: %w", ErrNotKnown, f.Active.Err())
	}
	return offsetmap.Body{
		Tool:      offsetmap.Tool{Name: m.toolName, Version: m.toolVersion},
		CreatedAt: offsetmap.At(f.At), ExpiresAt: offsetmap.At(m.expiry(f.At, report)),
		Source: offsetmap.Cluster{ID: from.ClusterID}, Target: offsetmap.Cluster{ID: to.ClusterID},
		Connector: offsetmap.Connector{Name: m.cfg.Connector, SourceAlias: connector.Config["source.cluster.alias"], Config: digest, ActiveTopics: topics},
		Worker: offsetmap.Worker{
			Version: worker.Version.String(), Commit: worker.Commit, ClusterID: worker.KafkaClusterID,
			PluginVersion: plugin, ProducerClusterID: reached,
		},
		Savepoint:    at.savepoint,
		Predecessor:  at.predecessor,
		Group:        report.Group,
		Isolation:    req.Attestations.Isolation.Value,
		Attestations: at.question.Attestations,
		Acceptances:  req.Acceptances,
		Findings:     report.Findings,
		Earlier:      earlierWaves(req.Earlier, f),
		Rows:         report.Rows,
	}, nil
}

// checkNoLaterFailback blocks a plan from a savepoint that predates a failback in the journal.
// The attestation that Flink has stopped cannot override this, because the attestation
// may predate the failback too.
func (m *Migration) checkNoLaterFailback(ctx context.Context, s *offsetmap.Savepoint) []offsetmap.Finding {
	past := m.readJournal(ctx)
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
	return []offsetmap.Finding{{
		Check: checkid.JournalHandedBack, Severity: offsetmap.Block, Acceptable: offsetmap.Never,
		Detail: fmt.Sprintf("plan %s was returned to Flink, to resume %s, so Flink may be running; %s", h.Plan, h.Destination, why),
	}}
}

func unreadableJournalFinding(err error) offsetmap.Finding {
	return offsetmap.Finding{
		Check: checkid.JournalUnreadable, Severity: offsetmap.Block, Acceptable: offsetmap.Never, Unmade: true,
		Detail: fmt.Sprintf("the journal could not be read: %v", err),
	}
}

// withFindings adds findings to a report, which has no rows when one blocks.
func withFindings(r preflight.Report, more []offsetmap.Finding) preflight.Report {
	r.Findings = slices.Concat(r.Findings, more)
	slices.SortStableFunc(r.Findings, offsetmap.Finding.Compare)
	if r.Err() != nil {
		r.Rows = nil
	}
	return r
}

// DiffPlan describes the first difference between plan and a plan made now from req. It
// returns "" if there is none. It ignores what is expected to change: end offsets, the
// time, and the backup after Apply. It writes nothing.
//
// The error is an [*offsetmap.BlockedError] if no plan can be made now. It wraps
// [ErrDrift] if plan is for another connector.
func (m *Migration) DiffPlan(ctx context.Context, plan *offsetmap.Plan, req PlanRequest) (string, error) {
	if err := plan.Check(); err != nil {
		return "", err
	}
	if err := m.checkPlanConnector(plan); err != nil {
		return "", err
	}
	from, facts, report, err := m.preflight(ctx, req)
	if err == nil {
		err = report.Err()
	}
	if err != nil {
		return "", fmt.Errorf("plan: %w", err)
	}
	now, err := m.planBody(req, from, facts, report)
	if err != nil {
		return "", fmt.Errorf("plan: %w", err)
	}
	return difference(plan.Body, now), nil
}

// difference describes the first difference between two plans.
func difference(was, now offsetmap.Body) string {
	for _, part := range []struct{ what, was, now string }{
		{"source cluster %s", was.Source.ID, now.Source.ID},
		{"target cluster %s", was.Target.ID, now.Target.ID},
		{"connector %s", was.Connector.Name, now.Connector.Name},
		{"source.cluster.alias %s", was.Connector.SourceAlias, now.Connector.SourceAlias},
		{"connector config digest %s", was.Connector.Config, now.Connector.Config},
		{"worker version %s", was.Worker.Version, now.Worker.Version},
		{"MirrorSourceConnector version %s", was.Worker.PluginVersion, now.Worker.PluginVersion},
		{"the connector's producer writing to cluster %s", was.Worker.ProducerClusterID, now.Worker.ProducerClusterID},
	} {
		if part.was != part.now {
			return fmt.Sprintf("the plan was made with "+part.what+", which is now %s", part.was, part.now)
		}
	}
	if text := stateDifference(was, now); text != "" {
		return text
	}
	if !reflect.DeepEqual(was.Attestations, now.Attestations) {
		return "the attestations have changed"
	}
	if !slices.Equal(was.Acceptances, now.Acceptances) {
		return "the acceptances have changed"
	}
	if was, now := groupName(was.Group), groupName(now.Group); was != now {
		return fmt.Sprintf("the plan was compared with %s, and would now be compared with %s", was, now)
	}
	if was, now := checkedJobs(was), checkedJobs(now); was != now {
		return fmt.Sprintf("the plan checked %s in Flink, and would now check %s", was, now)
	}
	if !slices.EqualFunc(was.Earlier, now.Earlier, func(a, b offsetmap.EarlierPlan) bool { return a.Digest == b.Digest }) {
		return "the earlier plans have changed"
	}
	return rowDifference(was, now)
}

// stateDifference compares what the positions come from.
func stateDifference(was, now offsetmap.Body) string {
	a, b := was.Savepoint, now.Savepoint
	switch {
	case !reflect.DeepEqual(was.Predecessor, now.Predecessor):
		return fmt.Sprintf("the plan takes over from %s, and would now take over from %s", history.Predecessor(was), history.Predecessor(now))
	case (a == nil) != (b == nil):
		return "the origin of the offsets has changed between a savepoint and a consumer group"
	case a == nil:
	case a.Location != b.Location || !slices.EqualFunc(a.Files, b.Files, func(x, y offsetmap.File) bool { return x.SHA256 == y.SHA256 }):
		return fmt.Sprintf("the plan was made from %s, checkpoint %d; the savepoint given now has different content or a different location", a.Location, a.CheckpointID)
	case a.OperatorID != b.OperatorID:
		return fmt.Sprintf("the plan was made from the offsets of operator %s, and would now use operator %s", a.OperatorID, b.OperatorID)
	}
	// Two clusters of a DynamicKafkaSource can have the same C, so compare the evidence too.
	// Older plans do not record it.
	x, y := evidence(was, checkid.FlinkStateEvidence), evidence(now, checkid.FlinkStateEvidence)
	if x != nil && y != nil && dynamicClusters(x[0]) != dynamicClusters(y[0]) {
		return fmt.Sprintf("the plan was based on %s; it would now be based on %s", x[0].Detail, y[0].Detail)
	}
	return ""
}

// clustersInEvidence matches both wordings that stored plans have.
var clustersInEvidence = regexp.MustCompile(`; the positions (?:are of|belong to) (.*)$`)

// dynamicClusters returns the DynamicKafkaSource clusters that a state evidence names. The
// rest of its text follows from the savepoint's files, and its wording may change.
func dynamicClusters(f offsetmap.Finding) string {
	if m := clustersInEvidence.FindStringSubmatch(f.Detail); m != nil {
		return m[1]
	}
	return ""
}

func evidence(b offsetmap.Body, check string) []offsetmap.Finding {
	var out []offsetmap.Finding
	for _, f := range b.Findings {
		if f.Check == check {
			out = append(out, f)
		}
	}
	return out
}

// checkedJobs names the Flink jobs that the plan checked.
func checkedJobs(b offsetmap.Body) string {
	var jobs []string
	for _, f := range evidence(b, checkid.FlinkJobEvidence) {
		jobs = append(jobs, "job "+f.Scope)
	}
	if jobs == nil {
		return "no job"
	}
	return strings.Join(jobs, ", ")
}

func rowDifference(was, now offsetmap.Body) string {
	if len(was.Rows) != len(now.Rows) {
		return fmt.Sprintf("the plan has %s, and now there are %d", english.Count(len(was.Rows), "partition"), len(now.Rows))
	}
	for i, b := range now.Rows {
		a := was.Rows[i]
		if a.TopicPartition != b.TopicPartition || a.TopicID != b.TopicID || a.TargetTopic != b.TargetTopic ||
			a.Next != b.Next || a.Rule != b.Rule || a.Lost != b.Lost {
			return fmt.Sprintf("the plan has %s at cutover offset %s (%s), and would now have %s at cutover offset %s (%s)", a.TopicPartition, a.Next, a.Rule, b.TopicPartition, b.Next, b.Rule)
		}
		// A missing commit has only expired. A new commit means that a consumer is active.
		if b.Group != a.Group && !b.Group.IsNone() {
			return fmt.Sprintf("%s has committed offset %s for %s, and the plan has %s: a consumer is still reading, possibly the Flink job", groupName(now.Group), b.Group, b.TopicPartition, a.Group)
		}
	}
	return ""
}

func groupName(g *offsetmap.Group) string {
	if g == nil {
		return "no group"
	}
	return "group " + g.ID
}

// WriteFile writes data to path atomically, with mode 0600. It writes and syncs a
// temporary file in the same directory, and then renames that file to path.
func WriteFile(path string, data []byte) (err error) { return localfs.WriteFile(path, data) }

// WritePlan writes a plan atomically; see [WriteFile].
func WritePlan(path string, p *offsetmap.Plan) error {
	data, err := p.Encode()
	if err != nil {
		return fmt.Errorf("write plan: %w", err)
	}
	return WriteFile(path, data)
}

// ReadPlan reads and validates a plan file; see [offsetmap.ReadPlan]. The error wraps [ErrMemory]
// if the plan does not fit in memory.
func ReadPlan(path string) (*offsetmap.Plan, error) {
	raw, err := userfile.ReadKind(path, offsetmap.PlanKind)
	if err != nil {
		return nil, fmt.Errorf("read plan: %w", err)
	}
	p, err := offsetmap.DecodePlan(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return p, nil
}

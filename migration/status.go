package migration

import (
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
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/stage"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// StatusKind is the kind of a Status document.
const StatusKind = "Status"

// statusTimeout limits how long Status reads. Anything not read by then is unknown.
const statusTimeout = 2 * time.Minute

// statusAttempts limits how often Status reads while another process keeps changing the migration.
const statusAttempts = 10

// A Stage says how far a migration has progressed.
type Stage string

// These are the stages. Without a plan and without [WithService], only the first two and StageUnknown occur.
//
// Four stages are spelled differently in JSON: StageConflict is "overtaken", StageAdopted
// is "carried", StageSuperseded is "spent" and StageDrifted is "astray".
const (
	StageNoConnector = Stage(stage.NoConnector) // the connector does not exist
	StageCreated     = Stage(stage.Created)     // the connector exists, and no plan was given
	StagePlanned     = Stage(stage.Planned)     // none of the plan's offsets are written
	StageApplying    = Stage(stage.Applying)    // some offsets are written, or a write is pending
	StageApplied     = Stage(stage.Applied)     // all offsets are written
	StageStarted     = Stage(stage.Started)     // a start began, but there is no sign that the connector ran
	StageRunning     = Stage(stage.Running)     // started, and neither stopped nor rolled back
	StageProven      = Stage(stage.Proven)      // running, and a proof since the resume found every record
	StageFailed      = Stage(stage.Failed)      // started, and a proof, the connector or a task has failed, or a topic stalls: see Status.Failure
	StageConflict    = Stage(stage.Conflict)    // started, but another process wrote offsets just before the resume
	StageStopped     = Stage(stage.Stopped)     // started, and now STOPPED
	StageAdopted     = Stage(stage.Adopted)     // started, and a later wave now includes the plan's topics
	StageHalted      = Stage(stage.Halted)      // started, and now stopped for another wave
	StageRollingBack = Stage(stage.RollingBack) // a rollback began and has not finished
	StageRolledBack  = Stage(stage.RolledBack)  // rolled back, but no offsets were returned to Flink yet
	StageHandedBack  = Stage(stage.HandedBack)  // offsets were returned to Flink, or may have been
	StageSuperseded  = Stage(stage.Superseded)  // later operations have made the plan unusable
	StageDrifted     = Stage(stage.Drifted)     // the live state has changes that the plan did not make
	StageSuspended   = Stage("suspended")       // in service, and stopped because its state is "stopped"
	StageEnded       = Stage("ended")           // in service, and deleted because its state is "absent"
	StageUnknown     = Stage(stage.Unknown)     // the facts that determine the stage could not be read
)

// Failure is the reason for StageFailed.
type Failure string

// The failures. If several apply, the first of this list is given, and Status.Why has all.
const (
	FailureProof       Failure = stage.FailureProof      // records are missing, altered or out of order
	FailureConnector   Failure = stage.FailureConnector  // the connector or one of its tasks is FAILED
	FailureStalled     Failure = stage.FailureStalled    // the target lacks a partition that the connector does not create, or a task does not run
	FailureDuplicates  Failure = stage.FailureDuplicates // more duplicates were counted than are allowed
	FailureRetention   Failure = "retention"             // the connector is stopped, and retention will soon delete records that it has not read
	FailureTopic       Failure = "topic-deleted"         // the config names a topic that the source no longer has
	FailureUnexplained Failure = "unexplained-records"   // the target has grown by more than the source since the last comparison
	FailureNoFiles     Failure = "no-files"              // the connector is in service, but no migration of the directory names it
)

// Status describes the current state of a migration.
type Status struct {
	APIVersion string         `json:"apiVersion"`
	Kind       string         `json:"kind"`
	At         offsetmap.Time `json:"at"`
	Connector  string         `json:"connector"`
	Plan       string         `json:"plan"` // digest; empty if no plan was given
	Stage      Stage          `json:"stage"`
	Why        []string       `json:"why"` // the observations that determine Stage
	// Savepoint is the final savepoint of the old job. It is empty until a cutover has stopped the job with one.
	Savepoint string `json:"savepoint,omitempty"`
	// InService is true if the connector has outlived its plan, or has none: see [WithService]. The status then has no deadlines.
	InService bool `json:"inService,omitempty"`
	// UpdatePending is true if [Migration.UpdateWith] has a change of the config or the state to apply.
	UpdatePending bool `json:"updatePending,omitempty"`
	// Failure says what has failed. It is empty unless the stage is StageFailed.
	Failure Failure `json:"failure,omitempty"`
	// Disruptions lists what has undone the cutover since the start. Why has their details too. Only a
	// proof finds another writer, so that disruption is as recent as the last one.
	Disruptions Disruptions `json:"disruptions,omitempty"`
	// DriftedKeys lists the keys in which the running connector's config differs from the approved one, sorted.
	// It is empty during an update.
	DriftedKeys []string `json:"driftedKeys,omitempty"`
	// NotCopyingSince is set if neither the old job nor the connector is copying, as in the pause of a cutover.
	// It is when the job or the connector was stopped. If the journal does not record that, it is the first
	// time at which the stop was known: that of the plan, or At. A stop of the job that has no result
	// in the journal counts, unless Flink reports the job as running. Without [WithFlink], a job that was
	// restarted without a rollback or a new draft is not noticed.
	NotCopyingSince *offsetmap.Time `json:"notCopyingSince,omitempty"`
	// Copying says what copies the records now: "flink", "mirrormaker2", "both", "nothing" or "unknown".
	// MirrorMaker 2 counts if any of the connector's tasks is RUNNING.
	Copying string `json:"copying,omitempty"`
	// ConnectorState is the state that the workers report. It is empty if they report none.
	ConnectorState string `json:"connectorState,omitempty"`
	// Tasks counts the connector's tasks by state.
	Tasks map[string]int `json:"tasks,omitempty"`
	// Selects is the setting topics of the migration's connector config. Only package workspace sets it.
	Selects string `json:"selects,omitempty"`
	// Topics maps the source topics of the plan, and those that the connector has selected since, to their
	// target topics. It is nil unless the journal says that the connector should be copying.
	Topics map[string]string `json:"topics,omitempty"`
	// LagSeconds is the age of the oldest record of Topics that is not copied yet, by its timestamp. It is
	// 0 if there is no such record, and nil if it is unknown. Only the status of a directory measures it.
	LagSeconds *float64 `json:"lagSeconds,omitempty"`
	// LastProof is the outcome of the last proof, and LastProofAt is its time. Both are zero without one.
	// The outcome is "outdated" if a current fact contradicts a proof that found every record.
	LastProof   string    `json:"lastProof,omitempty"`
	LastProofAt time.Time `json:"lastProofAt,omitzero"`
	// Down describes each server that the migration needs, and that has not answered within seconds.
	// Only package workspace sets it.
	Down []string `json:"down,omitempty"`
	// Next is the step to run next.
	Next NextStep `json:"next"`
	// Against lists the findings that would block Next now, sorted.
	Against []offsetmap.Finding `json:"against"`
	// Unknown lists the facts that could not be read, sorted. Stage, Against and the
	// deadlines do not take those facts into account.
	Unknown []offsetmap.Finding `json:"unknown"`
	// LatestStart is the deadline for starting the plan before retention deletes records.
	// It is nil without a plan, and after the plan was started or superseded.
	LatestStart *preflight.Latest `json:"latestStart"`
	// LatestRollback has the deadline of each rollback path, earliest first. Paths without
	// a deadline come last.
	LatestRollback []RollbackPath `json:"latestRollback"`
	// Earlier has the digests of the plan's earlier waves. Those waves run and stop with
	// the connector.
	Earlier []string `json:"earlier"`
}

// A NextStep is a flinkmm2 command to run next, with the reason.
type NextStep struct {
	Command []string `json:"command"` // such as "apply"; empty if there is no next step
	Why     string   `json:"why"`
}

// A RollbackPath is one way to resume the Flink job, with its deadline.
type RollbackPath struct {
	// Way is one of:
	//   - "savepoint" or "committed offsets": the origin of the plan;
	//   - "boundary": the current rollback offsets C';
	//   - "group NAME": a group to which C' was committed;
	//   - "rollbackWindow": the plan's rollback window.
	Way string `json:"way"`
	preflight.Latest
}

// Status reads the clusters, the worker, Flink and the journal, and returns the current
// stage and the next step. It changes nothing and takes at most two minutes. Pass a nil
// plan if there is none yet.
//
// Status may be called while a cutover runs. If the journal records a change to the job or the connector
// while the clusters are read, both are read again. If that keeps happening, the journal is listed in
// [Status.Unknown], and the stage of a plan is [StageUnknown].
//
// Any state that cannot be read is listed in [Status.Unknown]. Status returns an error only
// if the plan is invalid or for another connector, or if ctx is done.
func (m *Migration) Status(ctx context.Context, plan *offsetmap.Plan) (*Status, error) {
	if plan != nil {
		if err := m.checkPlan(plan); err != nil {
			return nil, fmt.Errorf("status: %w", err)
		}
	}
	readCtx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	informed := *m
	informed.servers = stage.ServersOf(ctx)
	var now *service.Status
	var unread error
	if len(informed.servers.Down) == 0 {
		past := m.readJournal(readCtx)
		now, unread = informed.readService(readCtx, plan, past)
		if m.serviceGoverns(plan, past, now) {
			return m.statusWithJournal(now, plan, past), ctx.Err()
		}
		if now != nil && plan == nil && !past.HasWrites() && past.Draft == nil {
			if s := m.statusOnHold(now); s != nil {
				return s, ctx.Err()
			}
		}
	}
	r := informed.readConsistently(readCtx, plan)
	if r.replaced && now != nil && now.Managed {
		r.drift, r.ToUpdate = now.Drift, now.ToUpdate
	}
	var files *stage.Files
	if read := informed.servers.Files; read != nil {
		files = read(r.past)
	}
	verdict := stage.Of(stage.Facts{Connector: m.connector, Plan: plan, Journal: r.past, Live: &r.Live, Files: files})
	s := &Status{
		APIVersion: offsetmap.APIVersion, Kind: StatusKind, At: offsetmap.At(m.now()), Connector: m.connector,
		Stage: Stage(verdict.Stage), Why: verdict.Why, Failure: Failure(verdict.Failure), Disruptions: r.disruptions, Next: NextStep(verdict.Next),
		Against: collect.NonNil(verdict.Blockers), Unknown: r.unknownFindings(), LatestRollback: []RollbackPath{}, Earlier: []string{},
	}
	s.DriftedKeys = r.drift
	if r.past.StopState == history.StopDone {
		s.Savepoint = r.past.Stop.Stop.Savepoint
	}
	if !verdict.IdleSince.IsZero() {
		s.NotCopyingSince = new(offsetmap.At(verdict.IdleSince))
	}
	r.fillOverview(s, files)
	if plan != nil {
		s.Plan = plan.Digest
		s.Earlier = append(s.Earlier, earlierDigests(plan.Body.Earlier)...)
	}
	if r.complete {
		r.fillDeadlines(readCtx, s)
	}
	if m.service != nil {
		r.fillService(s, now, unread)
	}
	return s, ctx.Err()
}

// fillService adds what the state topic shows to the status of a migration. now is nil if that could not be read.
func (r *statusReading) fillService(s *Status, now *service.Status, unread error) {
	if unread != nil && len(s.Down) == 0 {
		s.Down = []string{unread.Error()}
	}
	if now == nil && s.LastProof == history.OutcomeProven { // the state topic may have a later comparison, or a fact against this one
		s.LastProof, s.LastProofAt = "", time.Time{}
	}
	if len(r.Unproven) > 0 && s.LastProof == history.OutcomeProven { // it does not cover the partitions that were added since
		s.LastProof = "outdated"
	}
	runs := s.Copying == "mirrormaker2"
	switch {
	case now == nil && r.plan == nil && runs:
		s.Next = NextStep{[]string{"status"}, "after you fix the cause of the read errors"}
	case now == nil:
	case now.Record.Phase == "" && !now.Exists && r.m.service.Start != "":
		s.UpdatePending = r.m.service.State != string(statetopic.Absent)
	case now.Managed && r.replaced:
		s.addService(now)
	case now.Record.Phase == statetopic.Rollback && now.Record.Origin != "" && s.Stage == StageDrifted && runs:
		s.Next = cancelRollback
	case now.Record.Phase == statetopic.Rollback && now.Record.Origin == s.Plan && s.Plan != "" && !now.Exists:
		s.Next = recreateInRollback
	}
}

// A statusReading is one view of the journal, with the live state that was read after it.
type statusReading struct {
	stage.Live
	observer    // its plan may be nil
	past        *history.View
	disruptions Disruptions
	topics      map[string]string // see Status.Topics
	complete    bool              // every fact about the plan was asked for
	addedErr    error             // why partitions may have been added that are not known
	drift       []string
}

// readConsistently returns a reading during which no operation has changed the job or the connector. An operation
// is journaled before it begins, so the journal then explains everything that this migration has done to the clusters.
// Proofs and the entries of other connectors do not invalidate a reading. Nor does a journal that cannot
// be read again, as when a silent cluster has used up the time.
func (m *Migration) readConsistently(ctx context.Context, plan *offsetmap.Plan) *statusReading {
	past := m.readJournal(ctx)
	for attempt := 1; ; attempt++ {
		r := &statusReading{observer: observer{m: m, plan: plan, goal: engine.Start}, past: past} // this goal reads every fact
		r.read(ctx)
		past = m.readJournal(ctx)
		if !past.Since(len(r.past.Entries)).Conflicts() {
			return r
		}
		if attempt == statusAttempts {
			r.past = &history.View{Err: errors.New("another process kept adding to it while the clusters were read")}
			r.Live = stage.Live{Observed: r.Observed}
			r.History, r.disruptions = r.past.History(""), nil
			return r
		}
	}
}

// read reads the live state.
func (r *statusReading) read(ctx context.Context) {
	if r.plan == nil {
		r.readUnplanned(ctx)
		return
	}
	m, plan := r.m, r.plan
	past := r.past.Plan(plan.Digest)
	if run, copying := r.past.CurrentRun(plan.Digest); copying {
		finder := disruptionFinder{m: m, plan: plan}
		if r.jobIsGone(ctx) {
			finder.skip = 1
		}
		r.disruptions, r.replaced = finder.during(ctx, run)
	}
	if records, writing := past.Proofs.OtherWriters(); r.replaced && writing {
		r.disruptions = append(r.disruptions, otherWriter(records, ""))
	}
	r.wave.aborted = r.past.AbortedAfter(plan.Digest, collect.SortedKeys(engine.WaveTopics(plan)))
	down := len(m.servers.Down) > 0
	listedAsCopying := r.replaced && m.servers.Connector != nil
	if r.complete = !down && !listedAsCopying; r.complete {
		r.Observed = r.observeAfter(ctx, r.past)
	} else {
		r.readConnector(ctx)
		r.History = r.past.WithoutFailbacks(plan.Digest, r.wave.aborted.Has).History(plan.Digest)
		r.Unread = !r.replaced
	}
	r.FlinkForWave, r.Disruptions = r.waveFindings, r.disruptions.details()
	r.JobRuns = r.disruptions.Has(CauseJobRunning) || slices.ContainsFunc(r.Flink, preflight.JobRuns)
	r.JustResumed = r.past.LastResume != nil && m.now().Sub(r.past.LastResume.At) < m.startWait
	r.TaskFailure = m.failure(ctx, valueOf(r.facts.Status))
	if r.replaced {
		r.topics = engine.TargetsOf(plan.Body.Rows)
	}
	copies := listedAsCopying || r.replaced && r.Stored.Err() == nil // a silent worker is not asked again
	started := past.Proven || copies
	if !started || past.RolledBack || down {
		return
	}
	covered, skipped, err := m.coveredPartitions(ctx, plan, past)
	r.Skipped, r.SkippedRecords = skipped.details, skipped.haveRecords
	if copies {
		for _, p := range covered {
			r.topics[p.Topic] = p.TargetTopic
		}
		if target, err := allTopics(ctx, m.target, m.servers.Target); err == nil {
			r.Stalls = slices.Sorted(maps.Values(m.findStalls(ctx, covered, target)))
		}
	}
	if !past.Proven {
		return
	}
	r.addedErr = err
	for _, p := range covered {
		if _, proven := past.Proofs.ProvenEnd(p.TopicPartition, p.TopicID); p.Added && !proven {
			r.Unproven = append(r.Unproven, p.TopicPartition)
		}
	}
}

// readUnplanned reads the connector's state. After a stop of the job, it also asks Flink.
func (r *statusReading) readUnplanned(ctx context.Context) {
	m := r.m
	r.readConnector(ctx)
	r.History = r.past.History("")
	if r.past.IdleSince.IsZero() {
		r.JobRuns = r.jobIsListed(ctx)
	} else if m.flink != nil && m.servers.FlinkErr == nil {
		evidence, _ := impatientFlink{m.flinkServer()}.Evidence(ctx, m.flinkJob) // the cluster may be gone
		r.JobRuns = len(valueOf(evidence.Running())) > 0
	}
}

// readConnector reads only the connector's state.
func (r *statusReading) readConnector(ctx context.Context) {
	_, err := r.m.connectorInfo(ctx) // a new connector has no status yet
	var status connectrest.Status
	if err == nil {
		status, err = r.m.connectorStatus(ctx)
	}
	r.Now = r.m.now()
	r.facts.Status = factOf(status, err)
	r.Connector = factOf(engine.Connector{State: string(status.Connector.State), Tasks: len(status.Tasks)}, err)
	if errors.Is(err, connectrest.ErrNotFound) {
		r.Connector = offsetmap.Absent[engine.Connector]()
	}
}

// Err returns nil if the migration can continue. Otherwise the error wraps:
//
//   - [ErrNotKnown] if state that the next step needs could not be read, or if [Status.Down] is not empty;
//   - [ErrDrift] if the plan cannot continue as it is, or if [Status.DriftedKeys] is not empty;
//   - [ErrDisrupted] if [Status.Disruptions] is not empty;
//   - [ErrProofFailed], [ErrNoProgress], [ErrTooManyDuplicates], [ErrNotProven] or [ErrDrift] in [StageFailed].
//
// It is also an error, with [ExitBlocked], if nothing is being copied and the next step is to continue a cutover.
func (s *Status) Err() error {
	var down, ofStage error
	if len(s.Down) > 0 {
		down = restapi.WithText(ErrNotKnown, strings.Join(s.Down, "\n"))
	}
	if explained := len(s.Disruptions) > 0 || down != nil; !explained || s.Failure != "" {
		ofStage = s.stageErr()
	}
	err := errors.Join(s.Disruptions.err(s.InService), ofStage, down)
	if inPause := s.NotCopyingSince != nil && len(s.Next.Command) > 0 && s.Next.Command[0] == "cutover"; inPause && down == nil {
		if err == nil {
			err = hint.Blockedf("nothing has been copied since %s, because a cutover has stopped the job and has not started the connector", s.NotCopyingSince)
		}
		return hint.Next(err, "%s, %s", hint.Step(s.Next.Command), s.Next.Why)
	}
	if ownStep := s.InService || slices.Contains(s.Next.Command, "update"); ownStep && len(s.Next.Command) > 0 && down == nil {
		return hint.Next(err, "%s, %s", hint.Step(s.Next.Command), s.Next.Why) // the usual steps include a rollback
	}
	return err
}

func (s *Status) stageErr() error {
	why := strings.Join(s.Why[min(len(s.Disruptions), len(s.Why)):], "; ")
	onlyUnchecked := !slices.ContainsFunc(s.Against, func(f offsetmap.Finding) bool { return !f.Unmade })
	switch {
	case s.Failure == FailureProof:
		return fmt.Errorf("%w: %s", ErrProofFailed, why)
	case s.Failure == FailureUnexplained:
		return fmt.Errorf("%w: %s", ErrNotProven, why)
	case s.Failure == FailureTopic, s.Failure == FailureNoFiles:
		return restapi.WithText(ErrDrift, why)
	case s.Failure == FailureRetention:
		return restapi.WithText(ErrNoProgress, why)
	case s.Failure == FailureConnector, s.Failure == FailureStalled:
		return fmt.Errorf("%w: %s", ErrNoProgress, why)
	case s.Failure == FailureDuplicates:
		return fmt.Errorf("%w: %s", ErrTooManyDuplicates, why)
	case s.Stage == StageUnknown:
		return fmt.Errorf("the stage of the migration %w: %s", ErrNotKnown, why)
	case s.Stage == StageSuperseded || s.Stage == StageDrifted || s.Stage == StageConflict:
		return fmt.Errorf("the live state %w: %s", ErrDrift, why)
	case len(s.DriftedKeys) > 0:
		return hint.Next(restapi.WithText(ErrDrift, service.DescribeDrift(s.DriftedKeys)), hint.ReviewUpdate)
	case len(s.Against) == 0:
		return nil
	case onlyUnchecked:
		return fmt.Errorf("the state that the next step must check %w (findings: %d)", ErrNotKnown, len(s.Against))
	default:
		return fmt.Errorf("the live state %w: the next step would be refused (findings: %d)", ErrDrift, len(s.Against))
	}
}

// unknownFindings lists the facts that could not be read, each under the id of its check.
func (r *statusReading) unknownFindings() []offsetmap.Finding {
	out := []offsetmap.Finding{}
	add := func(check, what string, err error) {
		if err != nil {
			out = append(out, offsetmap.Finding{
				Check: check, Severity: offsetmap.Warn, Acceptable: offsetmap.Never, Unmade: true,
				Detail: strings.TrimSpace(fmt.Sprintf("%s could not be determined: %v", what, err)),
			})
		}
	}
	add(checkid.ConnectorState, "the state of the connector", r.Connector.Err())
	add(checkid.JournalUnreadable, "the journal", r.History.Err())
	if r.complete {
		add(checkid.SourceCluster, "the id of the source cluster", r.SourceID.Err())
		add(checkid.TargetCluster, "the id of the target cluster", r.TargetID.Err())
		add(checkid.WorkerProducerCluster, "the id of the cluster that the connector's producer writes to", r.ProducerID.Err())
		add(checkid.WorkerVersion, "the versions of worker and plugin", r.Worker.Err())
		add(checkid.ConnectorConfig, "the config of the connector", r.Config.Err())
		add(checkid.ConnectorActiveTopics, "the topics that the connector has written", r.Active.Err())
		add(checkid.OffsetsUnknown, "the connector's offsets", r.Stored.Err())
		add(checkid.SourceRangeUnknown, "the source's log ranges and the target's end offsets", r.Measured.Err())
		add(checkid.SourceRangeUnknown, "whether partitions were added", r.addedErr)
		if group := r.plan.Body.Group; group != nil {
			add(checkid.SourceGroupUnknown, "the offsets of group "+group.ID, r.Group.Err())
		}
	}
	for _, f := range slices.Concat(r.Flink, r.Open) {
		if f.Unmade {
			out = append(out, f)
		}
	}
	slices.SortStableFunc(out, offsetmap.Finding.Compare)
	return out
}

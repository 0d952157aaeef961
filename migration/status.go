package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// StatusKind is the kind of a Status document.
const StatusKind = "Status"

// statusTimeout limits how long Status reads. Anything not read by then is unknown.
// The lag of a shared topic can take two of Connect's commits to measure, which is up to 145 seconds.
const statusTimeout = 3 * time.Minute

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
	StageFailed      = Stage(stage.Failed)      // started, and the copy has a problem: see Status.Failure
	StageConflict    = Stage(stage.Conflict)    // started, but another process wrote offsets just before the resume
	StageStopped     = Stage(stage.Stopped)     // started, and now STOPPED
	StageAdopted     = Stage(stage.Adopted)     // started, and a later wave now includes the plan's topics
	StageHalted      = Stage(stage.Halted)      // started, and now stopped for another wave
	StageRollingBack = Stage(stage.RollingBack) // a rollback began and has not finished
	StageRolledBack  = Stage(stage.RolledBack)  // rolled back, but no offsets were returned to Flink yet
	StageHandedBack  = Stage(stage.HandedBack)  // offsets were returned to Flink, or may have been
	StageSuperseded  = Stage(stage.Superseded)  // later operations have made the plan unusable
	StageDrifted     = Stage(stage.Drifted)     // the live state has changes that the plan did not make
	StageSuspended   = Stage(stage.Suspended)   // in service, and stopped because its state is "stopped"
	StageEnded       = Stage(stage.Ended)       // in service, and deleted because its state is "absent"
	StageUnknown     = Stage(stage.Unknown)     // the facts that determine the stage could not be read
)

// Failure is the reason for StageFailed.
type Failure string

// The failures. If several apply, the most urgent is given, and Status.Why has all.
const (
	FailureProof            Failure = "proof"               // records are missing, altered or out of order
	FailureConnector        Failure = "connector"           // the connector or one of its tasks is FAILED
	FailureStalled          Failure = "stalled"             // the target lacks a partition that the connector does not create, or a task does not run
	FailureNoProgress       Failure = "no-progress"         // records wait and are not copied, although the tasks run
	FailureFallsBehind      Failure = "falls-behind"        // the lag keeps growing
	FailureOpenTransaction  Failure = "open-transaction"    // a transaction on the source has held records back for too long
	FailureUncovered        Failure = "uncovered-topic"     // a topic is not copied, or cannot be verified
	FailureDuplicates       Failure = "duplicates"          // more duplicates were counted than are allowed
	FailureRetention        Failure = "retention"           // retention will soon delete records that the connector has not read
	FailureTopic            Failure = "topic-deleted"       // the config names a topic that the source does not have
	FailureUnexplained      Failure = "unexplained-records" // the target has grown by more than the source since the last comparison
	FailureComparisonBehind Failure = "comparison-behind"   // the watching process does not keep up with the copy
	FailureStateTopic       Failure = "state-topic"         // the state topic is not compacted, or does not take the progress of the comparison
	FailureNoFiles          Failure = "no-files"            // the connector is in service, but no migration of the directory names it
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
	// NeedsRestart is true if the connector or a task has failed, or the connector has no tasks: see [UpdateOptions.OnlyRestart].
	NeedsRestart bool `json:"needsRestart,omitempty"`
	// Failure says what has failed. It is empty unless the stage is StageFailed, or a rollback has left a topic without a copy.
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
	// target topics. It is nil before the start, after a rollback, and once the copy has ended.
	Topics map[string]string `json:"topics,omitempty"`
	// LagSeconds is the age of the oldest record of Topics that is not copied yet, by its timestamp. It is
	// 0 if there is no such record, and nil if it is unknown.
	LagSeconds *float64 `json:"lagSeconds,omitempty"`
	// LagIsUpperBound means that LagSeconds is counted from Connect's last commit, so the real lag may be lower.
	LagIsUpperBound bool `json:"lagIsUpperBound,omitempty"`
	// LastProof is the outcome of the last proof, and LastProofAt is its time. Both are zero without one.
	// The outcome is "outdated" if a current fact contradicts a proof that found every record.
	LastProof   string    `json:"lastProof,omitempty"`
	LastProofAt time.Time `json:"lastProofAt,omitzero"`
	// ProvenSince is set if the comparisons began later than the copy did, so that earlier records are not verified.
	ProvenSince time.Time `json:"provenSince,omitzero"`
	// Lost counts the source offsets whose loss a waiver has accepted since the start. Uncompared counts those that
	// retention removed before they were compared. The last proof covers neither.
	Lost       int64 `json:"lost,omitempty"`
	Uncompared int64 `json:"uncompared,omitempty"`
	// PartlyCompared lists the deleted and removed topics whose last records the proof may not cover, sorted.
	PartlyCompared []string `json:"partlyCompared,omitempty"`
	// Unverified is true if new records are not compared: see [Service.Unverified].
	Unverified bool `json:"unverified,omitempty"`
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
// stage and the next step. It changes nothing and takes at most three minutes. Pass a nil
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
	r := m.readConsistently(readCtx, plan)
	facts := stage.Facts{Connector: m.connector, Plan: plan, Journal: r.past, Live: &r.Live}
	if read := m.shared().Files; read != nil {
		facts.Files = read(r.past)
	}
	var s *Status
	if r.isJudged() {
		if s = m.statusOf(r.verdict, plan); s.InService || plan == nil {
			return s, ctx.Err()
		}
		r.addSignOff(s, facts)
	} else {
		s = r.statusOfPlan(facts)
	}
	s.Unknown = r.unknownFindings()
	if s.Savepoint = ""; r.past.StopState == history.StopDone {
		s.Savepoint = r.past.Stop.Stop.Savepoint
	}
	if plan != nil {
		s.Plan = plan.Digest
		s.Earlier = append(s.Earlier, earlierDigests(plan.Body.Earlier)...)
	}
	if r.complete {
		r.fillDeadlines(readCtx, s)
	}
	return s, ctx.Err()
}

// isJudged reports whether the stage is that of package service. The journal gives those of a cutover, a wave and a rollback.
func (r *statusReading) isJudged() bool {
	switch now := r.verdict; {
	case now == nil:
		return false
	case r.plan == nil:
		return now.Managed || now.Stage != "" && !r.past.HasWrites() && r.past.Draft == nil
	}
	h := r.past.Plan(r.plan.Digest)
	awaitsFlink := h.OtherStarted != "" && h.RolledBack && !h.ReturnedToFlink
	isEarlierWave := h.OtherStarted != "" && !r.m.hasStateTopic() && len(disruptionsOf(r.verdict.Problems)) == 0
	return r.verdict.Managed && !awaitsFlink && !isEarlierWave
}

// addSignOff gives a healthy copy the next step of its migration.
func (r *statusReading) addSignOff(s *Status, facts stage.Facts) {
	switch past := r.past.Plan(r.plan.Digest); {
	case s.UpdatePending, whyObsolete(r.plan, past, r.verdict.Record) != "":
	case s.Stage == StageProven:
		s.Next = NextStep(stage.AfterProof(facts))
	case s.Stage == StageRunning && len(past.Proofs.Unprovable) > 0 && !r.m.hasStateTopic():
		s.Next = NextStep(stage.Unprovable())
	}
}

// statusOfPlan returns the status before the start, in a wave's stop, and after a rollback.
func (r *statusReading) statusOfPlan(facts stage.Facts) *Status {
	m, now, verdict := r.m, r.verdict, stage.Of(facts)
	s := &Status{
		APIVersion: offsetmap.APIVersion, Kind: StatusKind, At: offsetmap.At(m.now()), Connector: m.connector,
		Stage: Stage(verdict.Stage), Why: verdict.Why, Next: NextStep(verdict.Next),
		Against: collect.NonNil(verdict.Blockers), LatestRollback: []RollbackPath{}, Earlier: []string{},
	}
	if !verdict.IdleSince.IsZero() {
		s.NotCopyingSince = new(offsetmap.At(verdict.IdleSince))
	}
	r.fillOverview(s, facts.Files)
	switch {
	case now == nil:
	case now.Record.Phase == "" && !now.Exists && m.service.Start != "":
		s.UpdatePending = m.service.State != string(statetopic.Absent)
	case now.Record.Phase.IsRolledBack() && !r.past.StopIsNew:
		r.addRollbackVerdict(s)
	}
	for _, p := range cmp.Or(now, new(judge.Status)).Problems {
		if p.Kind == judge.LeftBehind {
			s.Failure = failures[p.Kind]
			s.Why = slices.Insert(s.Why, 0, p.Detail)
		}
	}
	if s.Failure == FailureUncovered && r.hasNoUrgentStep(s.Stage) {
		s.Next = NextStep(judge.LeftBehindStep())
	}
	return s
}

// hasNoUrgentStep reports whether a topic that a rollback has left without a copy can be dealt with first. The verdict must not be nil.
func (r *statusReading) hasNoUrgentStep(current Stage) bool {
	if current == StageNoConnector {
		return !r.verdict.CancelsRollback() && !r.past.StopIsNew
	}
	return current == StageRolledBack || current == StageHandedBack
}

// A statusReading is one view of the journal, with the live state that was read after it.
type statusReading struct {
	stage.Live
	observer // its plan may be nil
	past     *history.View
	// verdict is nil if it could not be read, which unread then explains, or if no store and no start call for one.
	verdict  *judge.Status
	unread   error
	complete bool // every fact about the plan was asked for
}

// readConsistently returns a reading during which no operation has changed the job or the connector. An operation
// is journaled before it begins, so the journal then explains everything that this migration has done to the clusters.
// Proofs and the entries of other connectors do not invalidate a reading. Nor does a journal that cannot
// be read again, as when a silent cluster has used up the time.
func (m *Migration) readConsistently(ctx context.Context, plan *offsetmap.Plan) *statusReading {
	past := m.readJournal(ctx)
	for attempt := 1; ; attempt++ {
		r := &statusReading{m: m, plan: plan, goal: engine.Start, past: past} // this goal reads every fact
		r.read(ctx)
		past = m.readJournal(ctx)
		if !past.Since(len(r.past.Entries)).Conflicts() {
			return r
		}
		if attempt == statusAttempts {
			r.past = &history.View{Err: errors.New("another process kept adding to it while the clusters were read")}
			r.Live = stage.Live{Observed: r.Observed}
			r.History, r.verdict = r.past.History(""), nil
			return r
		}
	}
}

// read reads the live state.
func (r *statusReading) read(ctx context.Context) {
	m, plan := r.m, r.plan
	down := len(m.shared().Down) > 0
	wasResumed := plan != nil && r.past.Plan(plan.Digest).Resumed
	if !down && r.past.Err == nil && (m.hasStateTopic() || wasResumed) {
		c, done := m.inService(plan, r.past)
		defer done()
		r.verdict, r.unread = m.ask(ctx, r.past, c, judge.Read)
		if r.verdict != nil && m.shared().OmitsLeftBehind {
			r.verdict.OmitLeftBehind()
		}
	}
	if r.replaced = r.isJudged(); r.replaced && (m.shared().Connector() != nil || !m.offersRollback(r.verdict.Record, plan)) {
		r.Connector, r.History = offsetmap.Known(engine.Connector{}), r.past.History("")
		return
	}
	if plan == nil {
		r.readUnplanned(ctx)
		r.Unread = (down || r.unread != nil) && !r.past.HasWrites() && r.past.Draft == nil
		return
	}
	_, copying := r.past.CurrentRun(plan.Digest)
	r.replaced = r.replaced || copying && r.verdict != nil && r.verdict.Managed
	r.Unread = down || r.unread != nil && copying
	r.wave.aborted = r.past.AbortedAfter(plan.Digest, collect.SortedKeys(engine.WaveTopics(plan)))
	if r.complete = !down; r.complete {
		r.Observed = r.observeAfter(ctx, r.past)
	} else {
		r.readConnector(ctx)
		r.History = r.past.WithoutFailbacks(plan.Digest, r.wave.aborted.Has).History(plan.Digest)
	}
	r.FlinkForWave = r.waveFindings
	r.JobRuns = slices.ContainsFunc(r.Flink, preflight.JobRuns)
	r.JustResumed = r.past.LastResume != nil && m.now().Sub(r.past.LastResume.At) < m.startWait
}

// readUnplanned reads the connector's state. After a stop of the job, it also asks Flink.
func (r *statusReading) readUnplanned(ctx context.Context) {
	m := r.m
	r.readConnector(ctx)
	r.History = r.past.History("")
	if r.past.IdleSince.IsZero() {
		r.JobRuns = r.jobIsListed(ctx)
	} else if m.flink != nil && m.shared().FlinkErr == nil {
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
//   - [ErrProofFailed], [ErrNoProgress], [ErrTooManyDuplicates], [ErrNotProven] or [ErrDrift] in [StageFailed];
//   - [ErrNoProgress] after a rollback, until the old job runs.
//
// It is also an error, with [ExitBlocked], if nothing is being copied and the next step is to continue a cutover.
func (s *Status) Err() error {
	var down, ofStage error
	if len(s.Down) > 0 {
		down = hint.Fix(restapi.WithText(ErrNotKnown, strings.Join(s.Down, "\n")),
			"check the address and the network; if only one broker or worker is down, list the others too in {file}")
	}
	if explained := len(s.Disruptions) > 0 || down != nil; !explained || s.Failure != "" {
		ofStage = s.stageErr()
	}
	err := errors.Join(s.Disruptions.err(s.InService || s.Plan == ""), ofStage, down)
	if inPause := s.NotCopyingSince != nil && len(s.Next.Command) > 0 && s.Next.Command[0] == "cutover"; inPause && down == nil {
		if err == nil {
			err = hint.Blockedf("nothing has been copied since %s, because a cutover has stopped the job and has not started the connector", s.NotCopyingSince)
		}
		return hint.Next(err, "%s, %s", hint.Step(s.Next.Command), s.Next.Why)
	}
	if ownStep := s.Topics != nil || s.InService || slices.Contains(s.Next.Command, "update"); ownStep && len(s.Next.Command) > 0 && down == nil {
		return hint.Next(err, "%s, %s", hint.Step(s.Next.Command), s.Next.Why) // the usual steps include a rollback
	}
	return err
}

// awaitsFlink reports whether a rollback has stopped the connector, and nothing copies in its place.
func (s *Status) awaitsFlink() bool {
	isRolledBack := s.Stage == StageRollingBack || s.Stage == StageRolledBack || s.Stage == StageHandedBack || s.Stage == StageNoConnector && s.Plan != ""
	return isRolledBack && s.Copying == string(judge.Nothing) && s.NotCopyingSince != nil
}

func (s *Status) stageErr() error {
	why := strings.Join(s.Why[min(len(s.Disruptions), len(s.Why)):], "; ")
	onlyUnchecked := !slices.ContainsFunc(s.Against, func(f offsetmap.Finding) bool { return !f.Unmade })
	switch {
	case s.Failure == FailureUncovered && s.Topics == nil: // a rollback has left the topic behind
		return hint.Next(restapi.WithText(ErrNotProven, why), "{run:status}, %s", judge.LeftBehindStep().Why)
	case s.Failure == FailureProof:
		return fmt.Errorf("%w: %s", ErrProofFailed, why)
	case s.Failure == FailureUnexplained, s.Failure == FailureOpenTransaction, s.Failure == FailureUncovered, s.Failure == FailureComparisonBehind:
		return fmt.Errorf("%w: %s", ErrNotProven, why)
	case s.Failure == FailureTopic, s.Failure == FailureNoFiles, s.Failure == FailureStateTopic:
		return restapi.WithText(ErrDrift, why)
	case s.Failure == FailureRetention, s.Failure == FailureFallsBehind:
		return restapi.WithText(ErrNoProgress, why)
	case s.Failure == FailureConnector, s.Failure == FailureStalled, s.Failure == FailureNoProgress:
		return fmt.Errorf("%w: %s", ErrNoProgress, why)
	case s.Failure == FailureDuplicates:
		return fmt.Errorf("%w: %s", ErrTooManyDuplicates, why)
	case s.Stage == StageUnknown:
		return fmt.Errorf("the stage of the migration %w: %s", ErrNotKnown, why)
	case s.Stage == StageSuperseded || s.Stage == StageDrifted || s.Stage == StageConflict:
		return fmt.Errorf("the live state %w: %s", ErrDrift, why)
	case len(s.DriftedKeys) > 0:
		return hint.Next(restapi.WithText(ErrDrift, judge.DescribeDrift(s.DriftedKeys)), hint.ReviewUpdate)
	case len(s.Against) == 0 && s.awaitsFlink():
		cause := "the connector is rolled back, and nothing has taken its place"
		if s.Stage == StageRollingBack {
			cause = "a rollback has stopped the connector, and has not finished"
		}
		idle := restapi.WithText(ErrNoProgress, fmt.Sprintf("nothing has been copied since %s, because %s", s.NotCopyingSince, cause))
		if len(s.Next.Command) == 0 {
			return hint.Next(idle, "%s", s.Next.Why)
		}
		return hint.Next(idle, "%s, %s", hint.Step(s.Next.Command), s.Next.Why)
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

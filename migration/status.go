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
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// StatusKind is the kind of a Status document.
const StatusKind = "Status"

// statusTimeout limits how long Status reads. Anything not read by then is unknown.
const statusTimeout = 2 * time.Minute

// A Stage says how far a migration has progressed.
type Stage string

// These are the stages. Without a plan, only the first two and StageUnknown occur.
//
// Four stages are spelled differently in JSON: StageConflict is "overtaken", StageAdopted
// is "carried", StageSuperseded is "spent" and StageDrifted is "astray".
const (
	StageNoConnector = Stage(engine.StageNoConnector) // the connector does not exist
	StageCreated     = Stage("created")               // the connector exists, and no plan was given
	StagePlanned     = Stage(engine.StagePlanned)     // none of the plan's offsets are written
	StageApplying    = Stage(engine.StageApplying)    // some offsets are written, or a write is pending
	StageApplied     = Stage(engine.StageApplied)     // all offsets are written
	StageStarted     = Stage(engine.StageStarted)     // a start began, but there is no sign that the connector ran
	StageRunning     = Stage(engine.StageRunning)     // started, and neither stopped nor rolled back
	StageProven      = Stage(engine.StageProven)      // running, and a proof since the resume found every record
	StageFailed      = Stage("failed")                // started, and a proof, the connector or a task has failed: see Status.Failure
	StageConflict    = Stage(engine.StageOvertaken)   // started, but another process wrote offsets just before the resume
	StageStopped     = Stage(engine.StageStopped)     // started, and now STOPPED
	StageAdopted     = Stage(engine.StageCarried)     // started, and a later wave now includes the plan's topics
	StageHalted      = Stage(engine.StageHalted)      // started, and now stopped for another wave
	StageRollingBack = Stage(engine.StageRollingBack) // a rollback began and has not finished
	StageRolledBack  = Stage(engine.StageRolledBack)  // rolled back, but no offsets were returned to Flink yet
	StageHandedBack  = Stage(engine.StageHandedBack)  // offsets were returned to Flink, or may have been
	StageSuperseded  = Stage(engine.StageSpent)       // later operations have made the plan unusable
	StageDrifted     = Stage(engine.StageAstray)      // the live state has changes that the plan did not make
	StageUnknown     = Stage(engine.StageUnknown)     // the facts that determine the stage could not be read
)

// Failure is the reason for StageFailed.
type Failure string

// The failures. If several apply, the first of this list is given, and Status.Why has all.
const (
	FailureProof      Failure = "proof"      // records are missing, altered or out of order
	FailureConnector  Failure = "connector"  // the connector or one of its tasks is FAILED
	FailureDuplicates Failure = "duplicates" // more duplicates were counted than are allowed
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
	// Failure says what has failed. It is empty unless the stage is StageFailed.
	Failure Failure `json:"failure,omitempty"`
	// Disruptions lists what has undone the cutover since the start. Why has their details too. Only a
	// proof finds another writer, so that disruption is as recent as the last one.
	Disruptions Disruptions `json:"disruptions,omitempty"`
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
// Any state that cannot be read is listed in [Status.Unknown]. Status returns an error only
// if the plan is invalid or for another connector, or if ctx is done.
func (m *Migration) Status(ctx context.Context, plan *offsetmap.Plan) (*Status, error) {
	s := &Status{
		APIVersion: offsetmap.APIVersion, Kind: StatusKind, At: offsetmap.At(m.now()), Connector: m.cfg.Connector,
		Why: []string{}, Next: NextStep{Command: []string{}}, Against: []offsetmap.Finding{}, Unknown: []offsetmap.Finding{}, LatestRollback: []RollbackPath{}, Earlier: []string{},
	}
	if plan == nil {
		readCtx, cancel := context.WithTimeout(ctx, statusTimeout)
		defer cancel()
		m.fillUnplanned(readCtx, s)
		return s, ctx.Err()
	}
	if err := errors.Join(plan.Check(), m.checkPlanConnector(plan)); err != nil {
		return nil, fmt.Errorf("status: %w", err)
	}
	readCtx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	disruptions, copying := (&disruptionFinder{m: m, plan: plan}).find(readCtx)
	o := &observer{m: m, plan: plan, goal: engine.Start, replaced: copying} // this goal reads every fact
	seen, stage := o.readStage(readCtx)
	s.Plan, s.Stage = plan.Digest, Stage(stage.Stage)
	s.Why, s.Against, s.Unknown = append(s.Why, stage.Reasons...), append(s.Against, stage.Blockers...), append(s.Unknown, unknownFindings(plan, seen)...)
	s.Next = nextStep(plan, stage)
	s.adjustForWaves(plan, seen, stage)
	if s.Stage == StageRolledBack || s.Stage == StageHandedBack {
		entries, _ := m.cfg.Journal.Read(readCtx) // Status.Unknown reports an error
		s.unplannedCutover(entries)
	}
	m.addFailures(readCtx, s, plan, o.facts)
	s.Earlier = append(s.Earlier, earlierDigests(plan)...)
	if copying {
		m.addDisruptions(readCtx, s, disruptions)
	}
	m.fillDeadlines(readCtx, s, plan, o.facts, seen)
	return s, ctx.Err()
}

// addDisruptions adds those of Flink and the workers, and the other writer that the last proof found.
// A disrupted migration is neither running nor proven.
func (m *Migration) addDisruptions(ctx context.Context, s *Status, found Disruptions) {
	entries, _ := m.cfg.Journal.Read(ctx) // Status.Unknown reports an error
	switch records, writing := history.Of(entries, m.cfg.Connector).Plan(s.Plan).Proofs.OtherWriters(); {
	case writing:
		found = append(found, otherWriter(records, ""))
	case records > 0:
		s.Why = append(s.Why, fmt.Sprintf("another producer wrote %s to the target, but the last proof found no new ones", english.Count(records, "record")))
	}
	if len(found) == 0 {
		return
	}
	s.Disruptions = found
	switch s.Stage { // the disruptions replace the first reason, which explains the stage
	case StageRunning, StageProven, StageAdopted:
		s.Stage, s.Why = StageDrifted, s.Why[1:]
	case StageStarted, StageStopped:
		s.Stage, s.Why, s.Against = StageStopped, s.Why[1:], []offsetmap.Finding{}
	case StageNoConnector:
		s.Why = s.Why[1:]
	}
	s.Why = append(found.details(), s.Why...)
	if s.Failure != FailureProof && s.Stage != StageConflict {
		s.Next = NextStep{[]string{"watch"}, "after you fix what disrupts the cutover; or roll back"}
	}
}

// Err returns nil if the migration can continue. Otherwise the error wraps:
//
//   - [ErrNotKnown] if state that the next step needs could not be read;
//   - [ErrDrift] if the plan cannot continue as it is;
//   - [ErrDisrupted] if [Status.Disruptions] is not empty;
//   - [ErrProofFailed], [ErrNoProgress] or [ErrTooManyDuplicates] in [StageFailed].
func (s *Status) Err() error {
	if len(s.Disruptions) > 0 && s.Failure == "" {
		return s.Disruptions.Err()
	}
	return errors.Join(s.Disruptions.Err(), s.stageErr())
}

func (s *Status) stageErr() error {
	why := strings.Join(s.Why[min(len(s.Disruptions), len(s.Why)):], "; ")
	onlyUnchecked := !slices.ContainsFunc(s.Against, func(f offsetmap.Finding) bool { return !f.Unmade })
	switch {
	case s.Failure == FailureProof:
		return fmt.Errorf("%w: %s", ErrProofFailed, why)
	case s.Failure == FailureConnector:
		return fmt.Errorf("%w: %s", ErrNoProgress, why)
	case s.Failure == FailureDuplicates:
		return fmt.Errorf("%w: %s", ErrTooManyDuplicates, why)
	case s.Stage == StageUnknown:
		return fmt.Errorf("the stage of the migration %w: %s", ErrNotKnown, why)
	case s.Stage == StageSuperseded || s.Stage == StageDrifted || s.Stage == StageConflict:
		return fmt.Errorf("the live state %w: %s", ErrDrift, why)
	case len(s.Against) > 0 && onlyUnchecked:
		return fmt.Errorf("the state that the next step must check %w (findings: %d)", ErrNotKnown, len(s.Against))
	case len(s.Against) > 0:
		return fmt.Errorf("the live state %w: the next step would be refused (findings: %d)", ErrDrift, len(s.Against))
	default:
		return nil
	}
}

// addFailures adds what has failed since the start, and what to do about it. It also withdraws
// StageProven if partitions are unprovable, or were added and not compared.
func (m *Migration) addFailures(ctx context.Context, s *Status, plan *offsetmap.Plan, facts preflight.Facts) {
	entries, _ := m.cfg.Journal.Read(ctx) // Status.Unknown reports an error
	proofs := history.Of(entries, m.cfg.Connector).Plan(plan.Digest).Proofs
	copying := s.Stage == StageRunning || s.Stage == StageProven
	var why []string
	fail := func(f Failure, what string, next NextStep) {
		why = append(why, what)
		if copying && s.Failure == "" {
			s.Stage, s.Failure, s.Next = StageFailed, f, next
		}
	}
	if len(proofs.Failed) > 0 {
		fail(FailureProof, proofs.Failure(), NextStep{[]string{"rollback"}, "the target is not a correct copy, and the proof has example offsets; if you have fixed the cause, a complete run of \"flinkmm2 watch\" that finds every record clears the failure"})
	}
	status, _ := facts.Status.Get()
	if trace := m.failure(ctx, status); trace != "" {
		fail(FailureConnector, trace, NextStep{[]string{"watch"}, "first fix the cause and restart what failed with `curl -X POST <WORKER>/connectors/<CONNECTOR>/restart?includeTasks=true&onlyFailed=true`; or roll back"})
	}
	if excess := excessDuplicates(proofs, plan); excess != nil {
		fail(FailureDuplicates, fmt.Sprintf("%s counted, and %s allowed %d", english.Phrase(excess.Counted, "duplicate was", "duplicates were"), escape.Line(excess.Limit.By), excess.Limit.MaxDuplicates),
			acknowledgeStep(excess.Counted))
	}
	if s.Stage != StageFailed {
		s.Why = append(s.Why, why...)
	} else {
		s.Why = why // saying that the connector is RUNNING would mislead
	}
	if copying && s.Failure == "" && len(proofs.Unprovable) > 0 {
		var where english.ListBuilder
		for _, tp := range history.Unproven(proofs.Unprovable) {
			where.Add("%s", tp)
		}
		s.Stage, s.Next = StageRunning, unprovableAdvice()
		s.Why = []string{"the connector is RUNNING, and these partitions are unprovable: " + where.String()}
	}
	if s.Stage != StageProven {
		return
	}
	covered, err := m.coveredPartitions(ctx, plan, history.Of(entries, m.cfg.Connector).Plan(plan.Digest))
	if err != nil {
		s.Unknown = append(s.Unknown, unknownFactFinding(checkid.SourceRangeUnknown, "whether partitions were added", err))
		slices.SortStableFunc(s.Unknown, offsetmap.Finding.Compare)
	}
	var added english.ListBuilder
	for _, p := range covered {
		if _, proven := proofs.ProvenEnd(p.TopicPartition, p.TopicID); p.Added && !proven {
			added.Add("%s", p.TopicPartition)
		}
	}
	if added.N > 0 {
		s.Stage, s.Next = StageRunning, NextStep{[]string{"watch"}, "to compare the added partitions too"}
		s.Why = []string{"the connector is RUNNING, and these partitions were added after the start and are not proven: " + added.String()}
	}
}

// fillUnplanned fills in the status of a migration that has no plan.
func (m *Migration) fillUnplanned(ctx context.Context, s *Status) {
	_, err := m.cfg.Connect.Connector(ctx, m.cfg.Connector) // a new connector has no status yet
	var status connectrest.Status
	if err == nil {
		status, err = m.cfg.Connect.Status(ctx, m.cfg.Connector)
	}
	switch {
	case errors.Is(err, connectrest.ErrNotFound):
		s.Stage, s.Why = StageNoConnector, []string{"the worker has no connector " + m.cfg.Connector}
		s.Next = NextStep{[]string{"create"}, "to create the connector in the STOPPED state"}
	case err != nil:
		s.Stage, s.Why = StageUnknown, []string{fmt.Sprintf("the state of the connector could not be determined: %v", err)}
		s.Unknown = []offsetmap.Finding{unknownFactFinding(checkid.ConnectorState, "connector "+m.cfg.Connector, err)}
		s.Next = nextStepRetry
	default:
		s.Stage, s.Why = StageCreated, []string{fmt.Sprintf("connector %s is %s, tasks: %d", m.cfg.Connector, status.Connector.State, len(status.Tasks))}
		s.Next = NextStep{[]string{"plan"}, "there is no plan yet"}
	}
	entries, err := m.cfg.Journal.Read(ctx)
	if err != nil {
		s.Unknown = append(s.Unknown, unreadableJournalFinding(err))
		slices.SortStableFunc(s.Unknown, offsetmap.Finding.Compare)
	}
	for _, e := range slices.Backward(entries) {
		if e.Plan != "" && e.Connector == m.cfg.Connector {
			s.Why = append(s.Why, fmt.Sprintf("the journal has plan %s (last operation: %s at %s); the plan file is needed to show its progress", e.Plan, e.Act, offsetmap.At(e.At)))
			break
		}
	}
	if s.Stage != StageUnknown {
		s.unplannedCutover(entries)
	}
}

// unplannedCutover reports a cutover that has begun since the last operation of any plan.
func (s *Status) unplannedCutover(entries []journal.Entry) {
	for _, e := range slices.Backward(entries) {
		var why, next string
		switch at := offsetmap.At(e.At); {
		case e.Connector != s.Connector:
			continue
		case e.Plan != "":
			return
		case e.Act == journal.OpDraft:
			why, next = fmt.Sprintf("draft %s was made at %s, while the Flink job was running", e.Draft, at), "to stop the job and switch to the connector"
		case e.Act != journal.OpStopJob || e.Stop == nil:
			continue
		case e.Phase == journal.PhaseDone:
			why = fmt.Sprintf("the Flink job was stopped at %s with savepoint %s, and the connector has not been started", at, e.Stop.Savepoint)
			next = "to continue, because nothing is being copied; or restart the Flink job from that savepoint"
		case e.Stop.RestartFrom != "":
			why = fmt.Sprintf("the Flink job failed during its stop at %s, and nothing is copied until it is restarted from %s", at, e.Stop.RestartFrom)
			next = "after you have restarted the job"
		case e.Phase == journal.PhaseFailed:
			why, next = fmt.Sprintf("the stop of the Flink job failed at %s: %s", at, e.Detail), "to try again, after you fix the cause"
		default:
			why, next = fmt.Sprintf("the Flink job may have stopped: the journal has no result of the stop at %s", at), "to wait for the result of that stop"
		}
		s.Why, s.Next = append(s.Why, why), NextStep{[]string{"cutover"}, next}
		return
	}
}

// nextStepRetry is the next step while the stage is unknown.
var nextStepRetry = NextStep{[]string{"status"}, "after you fix the cause of the read errors"}

// nextStep returns the step to run in a stage.
func nextStep(plan *offsetmap.Plan, s engine.Status) NextStep {
	refused := func(step, otherwise []string, why string) NextStep {
		switch {
		case len(s.Blockers) == 0:
			return NextStep{step, why}
		case !slices.ContainsFunc(s.Blockers, func(f offsetmap.Finding) bool { return !f.Unmade }):
			return NextStep{[]string{"status"}, fmt.Sprintf("after you fix the checks that could not run; until then %s would be refused", step[0])}
		default:
			return NextStep{otherwise, fmt.Sprintf("%s would be refused: fix the findings, or make a new plan", step[0])}
		}
	}
	replan := []string{"plan", "--replace"}
	switch s.Stage {
	case engine.StageNoConnector:
		return NextStep{[]string{"create"}, "then run \"flinkmm2 plan --replace\", because the plan's connector no longer exists"}
	case engine.StagePlanned, engine.StageApplying:
		return refused([]string{"apply"}, replan, "to write the remaining offsets")
	case engine.StageApplied, engine.StageStarted:
		return refused([]string{"start", "--digest", plan.Digest}, replan, "everything matches the plan; the start needs your approval")
	case engine.StageRunning:
		return NextStep{[]string{"watch"}, "the connector is running, but the copy is not proven yet"}
	case engine.StageProven:
		if len(preflight.NotReplaced(plan.Body.Findings)) > 0 {
			return NextStep{[]string{"accept"}, "the copy is proven, but only part of the job is replaced; this sign-off is optional"}
		}
		return NextStep{[]string{"accept"}, "the migration is done, and this sign-off is optional"}
	case engine.StageOvertaken:
		return NextStep{[]string{"rollback"}, "roll back now: records before the connector's offset may never be copied"}
	case engine.StageStopped:
		return NextStep{[]string{"rollback"}, "the plan was already started and cannot be started again"}
	case engine.StageCarried:
		return NextStep{[]string{"watch"}, "to prove this plan's records; for other steps, see the status of the later plan"}
	case engine.StageHalted:
		return refused([]string{"continue", "--digest", plan.Digest}, replan, "only if you abort the next wave of topics; otherwise plan that wave (docs/steps.md#waves)")
	case engine.StageRollingBack:
		return refused([]string{"rollback"}, []string{"rollback"}, "to finish the interrupted rollback")
	case engine.StageRolledBack:
		if p := plan.Body.Predecessor; p != nil {
			return NextStep{[]string{"rollback"}, fmt.Sprintf("to show again how to resume %s", p)}
		}
		return NextStep{[]string{"rollback"}, "to show again how to resume Flink; if the connector has run, add --commit-group, --rewrite-savepoint or --form to return the offsets to Flink"}
	case engine.StageHandedBack:
		return NextStep{[]string{}, "the offsets were returned to Flink; to migrate again, stop the job with a savepoint and make a new plan"}
	case engine.StageSpent:
		return NextStep{replan, "the plan can no longer be applied or started"}
	case engine.StageAstray:
		if s.Next == engine.Rollback {
			return refused([]string{"rollback"}, []string{"rollback"}, "to stop the connector and show how to resume "+history.Predecessor(plan.Body)+"; first find out who resumed the connector or is writing to the target")
		}
		return NextStep{replan, "first find out who made the change"}
	default:
		return nextStepRetry
	}
}

// unknownFindings lists the facts that could not be read, each under the id of its check.
func unknownFindings(plan *offsetmap.Plan, seen engine.Observed) []offsetmap.Finding {
	var out []offsetmap.Finding
	add := func(check, what string, err error) {
		if err != nil {
			out = append(out, unknownFactFinding(check, what, err))
		}
	}
	add(checkid.SourceCluster, "the id of the source cluster", seen.SourceID.Err())
	add(checkid.TargetCluster, "the id of the target cluster", seen.TargetID.Err())
	add(checkid.WorkerProducerCluster, "the id of the cluster that the connector's producer writes to", seen.ProducerID.Err())
	add(checkid.WorkerVersion, "the versions of worker and plugin", seen.Worker.Err())
	add(checkid.ConnectorState, "the state of the connector", seen.Connector.Err())
	add(checkid.ConnectorConfig, "the config of the connector", seen.Config.Err())
	add(checkid.ConnectorActiveTopics, "the topics that the connector has written", seen.Active.Err())
	add(checkid.OffsetsUnknown, "the connector's offsets", seen.Stored.Err())
	add(checkid.SourceRangeUnknown, "the source's log ranges and the target's end offsets", seen.Measured.Err())
	add(checkid.JournalUnreadable, "the journal", seen.History.Err())
	if plan.Body.Group != nil {
		add(checkid.SourceGroupUnknown, "the offsets of group "+plan.Body.Group.ID, seen.Group.Err())
	}
	for _, f := range slices.Concat(seen.Flink, seen.Open) {
		if f.Unmade {
			out = append(out, f)
		}
	}
	slices.SortStableFunc(out, offsetmap.Finding.Compare)
	return out
}

func unknownFactFinding(check, what string, err error) offsetmap.Finding {
	return offsetmap.Finding{
		Check: check, Severity: offsetmap.Warn, Acceptable: offsetmap.Never, Unmade: true,
		Detail: strings.TrimSpace(fmt.Sprintf("%s could not be determined: %v", what, err)),
	}
}

// fillDeadlines fills in the deadlines for the start and for each rollback path.
func (m *Migration) fillDeadlines(ctx context.Context, s *Status, plan *offsetmap.Plan, facts preflight.Facts, seen engine.Observed) {
	probe := m.probe(facts.Topics)
	at := make([]offsetmap.Position, 0, len(plan.Body.Rows))
	for _, r := range plan.Body.Rows {
		at = append(at, offsetmap.Position{TopicPartition: r.TopicPartition, Next: r.Next})
	}
	question := preflight.Question{Origin: plan.Body.Origin(), Positions: at, Attestations: plan.Body.Attestations}
	result := "savepoint"
	if plan.Body.Savepoint == nil {
		result = "committed offsets"
	}
	start, rollback := probe.Deadlines(ctx, facts, question)
	switch s.Stage {
	case StagePlanned, StageApplying, StageApplied, StageStarted:
		latest := earlierDeadline(preflight.LatestOf(start), plan.Body.ExpiresAt, "the plan expires")
		s.LatestStart = &latest
	case StageUnknown:
		latest := preflight.Latest{Unknown: "it is unknown whether the plan was started"}
		s.LatestStart = &latest
	}
	s.LatestRollback = append(s.LatestRollback, RollbackPath{result, preflight.LatestOf(rollback)})
	started := []Stage{StageRunning, StageProven, StageFailed, StageStopped, StageAdopted, StageHalted, StageRollingBack, StageRolledBack, StageHandedBack, StageConflict}
	if slices.Contains(started, s.Stage) || len(s.Disruptions) > 0 {
		if offsets, ran := currentRollbackOffsets(plan, seen); ran {
			records, _ := probe.Deadlines(ctx, facts, preflight.Question{Origin: offsetmap.FromSavepoint, Positions: offsets})
			s.LatestRollback = append(s.LatestRollback, RollbackPath{"boundary", preflight.LatestOf(records)})
		}
		s.LatestRollback = append(s.LatestRollback, m.rollbackWindow(ctx, plan)...)
		s.LatestRollback = append(s.LatestRollback, m.groupOffsetsExpiry(ctx, plan)...)
	}
	slices.SortStableFunc(s.LatestRollback, compareDeadlines)
}

// earlierDeadline is the earlier of a deadline and a moment.
func earlierDeadline(l preflight.Latest, at offsetmap.Time, why string) preflight.Latest {
	if l.At != nil && l.At.Before(at.Time) {
		return l
	}
	return preflight.Latest{At: &at, Why: why, Unknown: l.Unknown}
}

// compareDeadlines orders rollback paths: by deadline, then unknown deadlines, then no deadline.
func compareDeadlines(a, b RollbackPath) int {
	rank := func(w RollbackPath) int {
		switch {
		case w.At != nil:
			return 0
		case w.Unknown != "":
			return 1
		default:
			return 2
		}
	}
	if rank(a) == 0 && rank(b) == 0 {
		return a.At.Compare(b.At.Time)
	}
	return cmp.Compare(rank(a), rank(b))
}

// currentRollbackOffsets computes C' from Connect's current offsets, if the connector has run.
func currentRollbackOffsets(plan *offsetmap.Plan, seen engine.Observed) (at []offsetmap.Position, ran bool) {
	history, _ := seen.History.Get()
	stored, ok := seen.Stored.Get()
	if !ok || !history.Resumed && !history.Stopped {
		return nil, false
	}
	for _, r := range plan.Body.Rows {
		next := r.Next
		if m, found := stored.Offsets[r.TopicPartition]; found {
			next = m.Next()
		}
		at = append(at, offsetmap.Position{TopicPartition: r.TopicPartition, Next: next})
	}
	return at, true
}

// rollbackWindow returns the end of the plan's rollback window, counted from the first resume.
func (m *Migration) rollbackWindow(ctx context.Context, plan *offsetmap.Plan) []RollbackPath {
	entries, _ := m.cfg.Journal.Read(ctx) // Status.Unknown reports an error
	i := slices.IndexFunc(entries, func(e journal.Entry) bool {
		return e.Act == journal.OpResume && e.Phase == journal.PhaseBegin && e.Plan == plan.Digest && e.Connector == m.cfg.Connector
	})
	attestation := plan.Body.Attestations.RollbackWindow
	if i < 0 || attestation == nil {
		return nil
	}
	window, err := time.ParseDuration(attestation.Value)
	if err != nil {
		return nil // attest/rollback-window has reported the error
	}
	end := offsetmap.At(entries[i].At.Add(window))
	return []RollbackPath{{"rollbackWindow", preflight.Latest{At: &end, Why: fmt.Sprintf("the end of the window of %s, counted from the resume", attestation.Value)}}}
}

// groupOffsetsExpiry returns when the offsets C' may expire in each group that they were committed to.
func (m *Migration) groupOffsetsExpiry(ctx context.Context, plan *offsetmap.Plan) []RollbackPath {
	entries, _ := m.cfg.Journal.Read(ctx)
	since := map[string]time.Time{}
	for _, i := range history.SentFailbacks(entries) {
		if e := entries[i]; e.Plan == plan.Digest && e.Connector == m.cfg.Connector && e.Group != "" {
			since[e.Group] = e.At
		}
	}
	if len(since) == 0 {
		return nil
	}
	var out []RollbackPath
	settings := m.offsetSettings(ctx)
	for group, at := range since {
		kept := settings.expiry(at)
		w := RollbackPath{Way: "group " + group, Latest: preflight.Latest{Unknown: kept.Unknown}}
		if kept.Earliest != nil {
			w.At, w.Why = kept.Earliest, fmt.Sprintf("the group's offsets may expire: %s is %d", preflight.KeyOffsetsRetention, *kept.RetentionMinutes)
		}
		out = append(out, w)
	}
	slices.SortFunc(out, func(a, b RollbackPath) int { return cmp.Or(compareDeadlines(a, b), cmp.Compare(a.Way, b.Way)) })
	return out
}

// readStage determines the plan's stage. It takes aborted later waves into account, as
// ResumeWave does.
func (o *observer) readStage(ctx context.Context) (engine.Observed, engine.Status) {
	entries, _ := o.m.cfg.Journal.Read(ctx) // observe reports an error
	o.wave.aborted = history.Of(entries, o.m.cfg.Connector).AbortedAfter(o.plan.Digest, slices.Sorted(maps.Keys(engine.WaveTopics(o.plan))))
	seen := o.observe(ctx)
	stage := engine.StageOf(o.plan, seen)
	if stage.Next == engine.Continue {
		seen.Flink = o.waveFindings
		stage = engine.StageOf(o.plan, seen)
	}
	return seen, stage
}

// adjustForWaves replaces the next step if it depends on other waves of the connector.
func (s *Status) adjustForWaves(plan *offsetmap.Plan, seen engine.Observed, stage engine.Status) {
	h, _ := seen.History.Get()
	c, _ := seen.Connector.Get()
	config, known := seen.Config.Get()
	switch {
	case s.Stage == StageHalted && len(seen.AbortedTopics) > 0 && known && config != plan.Body.Connector.Config:
		s.Next = NextStep{[]string{"widen"}, "a later wave of topics was aborted: use this wave's config, then run \"flinkmm2 continue\"; or plan the later wave again (docs/steps.md#waves)"}
	case s.Stage == StageRolledBack && h.OtherStarted != "" && stage.Next == "" && !engine.EarlierResumed(plan, h):
		s.Next = NextStep{[]string{}, "for the next step, see the status of plan " + h.OtherStarted}
	case s.Stage == StageHandedBack && len(plan.Body.Earlier) > 0 && c.State == string(connectrest.StateStopped):
		s.Next = NextStep{[]string{"widen"}, "this wave of topics was returned to Flink, and the earlier waves are stopped: use the previous wave's config, then run \"flinkmm2 continue\""}
	}
}

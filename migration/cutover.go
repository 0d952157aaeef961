package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A CutoverRequest holds the inputs of [Migration.Cutover].
type CutoverRequest struct {
	// PlanRequest holds the attestations and waivers. Cutover sets Observe and Running itself.
	// Snapshot is needed only if Flink's REST API cannot take a savepoint. Give any recent
	// savepoint of the running job, or the final one of a job that is attested as stopped.
	PlanRequest
	// Dir is an existing directory for the drafts, the plan, the exported offsets, the results of
	// the checks, the backup of Connect's offsets and the proof. It is required. If the journal is
	// Dir/journal.jsonl, the directory holds all the evidence that an audit needs.
	Dir string
	// Names fill the placeholders of the remedies in Dir/preflight.json. They are optional.
	Names preflight.Names

	// Stopper stops the job. By default, the job is stopped through the REST API of [WithFlink],
	// or through the resource of [WithFlinkOperator].
	Stopper Stopper
	// SavepointDir is where Flink writes savepoints that are requested through its REST API.
	// By default, the cluster's savepoint directory is used. With [WithFlinkOperator], the operator decides.
	SavepointDir string
	// StoppedAt is the final savepoint of a job that you have stopped yourself.
	StoppedAt string
	// Read reads a savepoint. By default, only local savepoints are read. Package stores reads
	// object stores.
	Read func(ctx context.Context, location string) (*flinkstate.Snapshot, error)

	// Approval has the digest of a draft or of the final plan. Without it, the cutover halts once
	// the offsets are written and read back.
	Approval Approval
	// SetDigest is the digest that the person has approved, if that covers the drafts of several migrations. It is only recorded.
	SetDigest string
	// Confirm, if not nil, receives the draft just before the stop, unless Approval is set. It may
	// return an approval of the draft. If it returns an error, the job is not stopped.
	Confirm func(context.Context, *Draft) (Approval, error)
	// Until ends the cutover at [StageDrafted] or [StageStarted]. By default, it ends with the proof.
	Until Stage
	// Watch configures the proof. If it selects a shard or only the first records, the cutover
	// ends at [StageStarted].
	Watch WatchOptions
	// Prove, if not nil, makes and saves the proof of the started plan, and Watch is ignored. It returns
	// what [Migration.Watch] does. The cutover still calls [Migration.ConfirmCopying] afterwards.
	//
	// Deprecated: It only joins the packages of this module. Use Watch.
	Prove func(context.Context, *CutoverResult) (*Proof, error)
}

// WithPartOfJob says that the migration replaces only the selected source of a job, and that
// other migrations replace the rest. [Migration.Cutover] then reports the rest without blocking.
// By default, a cutover must replace the whole job.
func WithPartOfJob() Option { return func(m *Migration) { m.partOfJob = true } }

// StageDrafted is reached by a cutover that has checked everything and has changed nothing.
// [Migration.Status] never reports it, because there is no plan yet.
const StageDrafted Stage = "drafted"

// A CutoverResult says how far a cutover has come. It is also returned with an error.
type CutoverResult struct {
	// Stage is StageDrafted, StageApplied (an approval is needed), StageStarted or StageProven.
	// It is empty if none of them was reached.
	Stage Stage
	// Draft is nil if the job had stopped before this call.
	Draft *Draft
	// Savepoint is the location of the job's final savepoint.
	Savepoint string
	Plan      *offsetmap.Plan
	// Unapproved says why the approval of a draft does not cover Plan.
	Unapproved string
	// Resume is the command that abandons a cutover at StageApplied, by restarting the job from Savepoint.
	Resume string
	// Doubts are those of [Started], if this call started the connector.
	Doubts []offsetmap.Finding
	// Pause is nil unless this call made or continued the start, and had records to copy. It ends with
	// the first copy of the slowest partition that had records waiting.
	Pause *journal.Pause
	Proof *Proof
	// Pace says whether the connector had caught up after the proof. It is nil if that was not measured.
	Pace *Pace
}

// NotReplaced returns a sentence for each part of the job that nothing copies, because a waiver
// has left it out of the plan. The job is fully replaced only if there is none.
func (r *CutoverResult) NotReplaced() []string {
	if r.Plan == nil {
		return nil
	}
	return preflight.NotReplaced(r.Plan.Body.Findings)
}

// NewFindings returns the warnings of the plan that the approved draft lacks. None of them is a danger
// to records, so they did not halt the cutover.
func (r *CutoverResult) NewFindings() []offsetmap.Finding {
	if r.Plan == nil {
		return nil
	}
	return collect.Without(r.Plan.Body.Findings, func(f offsetmap.Finding) bool { return f.SinceDraft == "" })
}

// Cutover replaces the running Flink job with the connector. While the job runs, it runs every
// check, makes a [Draft] and creates the connector. It then stops the job with a savepoint, makes
// the plan, writes the offsets and reads them back. With an approval, it starts the connector and
// proves that no record was lost. It saves every file in [CutoverRequest.Dir]. Without an
// approval, it returns [StageApplied] and no error: call it again with the plan's digest.
//
// The approval of a draft does not stop the job if there is a new warning, or if the migration lacks one
// of [Draft.Checks]; the error then wraps [ErrApproval]. After the stop, that cutover halts only if a start
// could lose records, write the wrong data, exceed the approved duplicates or make two writers, or for a
// check of [WithChecks]. docs/troubleshooting.md lists the conditions. Any other new finding, even one that
// would block [Migration.MakePlan], is recorded as a warning: see [CutoverResult.NewFindings].
//
// A job with a FlinkKafkaConsumer, and any job before Flink 1.15, copies some records after its last
// stored offsets. The draft announces these duplicates, and the attestation MaxDuplicates must allow them.
//
// Cutover can be interrupted at any point and called again. It continues from the journal, and
// never sends a second, different stop. It does not migrate later waves.
//
// Canceling ctx between the stop and the start abandons the pause: the job stays stopped, the connector
// is not resumed, and nothing is copied until Cutover is called again. The error says so, and wraps the
// error of ctx. To let a cutover finish when your service shuts down, use [context.WithoutCancel].
//
// The error is a [*StoppedError] if the job has stopped and nothing has copied records since. It
// wraps [ErrJobFailed] if the job failed during its stop, [ErrNotStopped] if only the stop failed,
// and [ErrOutcomeUnknown] if the job may have stopped. It wraps [ErrNoProgress] if a task does not
// run, if a partition with waiting records gets no copy, or if the lag grows. Other errors are those of the single steps.
func (m *Migration) Cutover(ctx context.Context, req CutoverRequest) (*CutoverResult, error) {
	p := m.PhasedCutover(req)
	defer p.c.release(ctx) // also after a panic of the caller's code
	if _, err := p.Check(ctx); err == nil && p.CreateConnector(ctx) == nil {
		ReplaceJob(ctx, p)
	}
	return p.Finish(ctx)
}

// cutover is one call of [Migration.Cutover]. It never changes the Migration: it passes to each step
// what that step needs.
type cutover struct {
	CutoverResult
	m   *Migration
	req CutoverRequest

	err error // of the phase that has failed

	stored   *offsetmap.Plan // the plan that was in the directory, or nil
	resumed  bool            // the connector was resumed for that plan
	jobRuns  bool            // this call has found the job running, and has not stopped it yet
	trial    *trial          // nil unless this call has found the job running
	approved *Draft          // read before the stop, so that the pause does not include the read

	intent      journal.Entry // to stop the job
	repeatsStop bool          // a Stopper was already called for this stop

	locks          heldLocks
	announcedPause bool // the state topic says that the job is about to be stopped
	prior          priorReads
	closeDelivery  func()
	saving         sync.WaitGroup // the results of the checks are being saved
}

func (m *Migration) newCutover(req CutoverRequest) *cutover {
	req.Observe = true
	req.Running = false
	if req.Read == nil {
		req.Read = func(_ context.Context, location string) (*flinkstate.Snapshot, error) {
			return flinkstate.ReadDir(location, flinkstate.WithSinkFiles())
		}
	}
	return &cutover{
		m: m, req: req, closeDelivery: func() {},
		prior: priorReads{connect: &rememberingConnect{Connect: m.connect}, recent: &recentFacts{}},
	}
}

// planInput returns the input of the checks after the stop.
func (c *cutover) planInput() planInput {
	return planInput{
		PlanRequest: c.req.PlanRequest, windows: c.m.windows, prior: c.prior,
		wholeJob: !c.m.partOfJob, stoppedByOthers: c.trial != nil && c.req.Stopper != nil,
	}
}

// goalInput returns the input of the steps that carry out the plan.
func (c *cutover) goalInput() goalInput {
	return goalInput{
		plan: c.Plan, prior: c.prior, saveBackup: c.saveBackup,
		validated:         true,                               // the cutover has sealed the plan, or has read it and found it in the journal
		offsetsPerRequest: 5 * connectrest.DefaultPartEntries, // each request has a fixed cost on the worker
	}
}

func (req CutoverRequest) validate() error {
	switch {
	case req.Dir == "":
		return errors.New("the cutover needs a directory for its files")
	case len(req.Earlier) > 0:
		return errors.New("a later wave cannot be migrated in one step: follow docs/special-jobs.md#migrate-in-waves")
	case req.Until != "" && req.Until != StageDrafted && req.Until != StageStarted:
		return fmt.Errorf("a cutover cannot end at the stage %q", req.Until)
	case req.Approval != Approval{} && strings.TrimSpace(req.Approval.By) == "":
		return errNoApprover
	}
	return nil
}

// check finds out how far earlier cutovers have come, and checks a job that still runs.
func (c *cutover) check(ctx context.Context) (err error) {
	if err := c.req.validate(); err != nil {
		return err
	}
	c.stored, err = ReadPlan(c.path(statedir.Plan))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	past := c.m.readJournal(ctx)
	c.resumed = wasResumed(past, c.stored)
	if c.resumed {
		c.Plan = c.stored
		if s := c.stored.Body.Savepoint; s != nil {
			c.Savepoint = reportedLocation(past, s.Location)
		}
	} else if err := c.m.checkNotInService(ctx); err != nil {
		return err
	} else if err := c.prepare(ctx); err != nil {
		return err
	}
	if c.req.Until == StageDrafted {
		return c.endAtDraft(ctx)
	}
	return nil
}

// endAtDraft ends a cutover that was asked only for a draft, or says why there is none.
func (c *cutover) endAtDraft(ctx context.Context) error {
	switch {
	case c.Draft != nil:
		c.Stage = StageDrafted
		return nil
	case c.req.Origin == offsetmap.FromGroup:
		return hint.Usagef("there is no draft to make, because a consumer group shows the final offsets only after the stop: " +
			"rehearse while the job runs, stop the job yourself, and then run the cutover")
	case c.resumed:
		return errors.New("there is no draft to make, because the connector has already been started: run the cutover to compare both clusters again")
	case c.connectorRuns(ctx):
		return hint.Next(fmt.Errorf("there is no draft to make, because the job has already stopped, and connector %s is running", c.m.connector), "{run:status}")
	}
	return errors.New("there is no draft to make, because the job has already stopped: run the cutover to finish it")
}

// explainFailure adds to the error of a cutover that nothing is being copied, if that is or may be so.
func (c *cutover) explainFailure(ctx context.Context, err error) error {
	canceled := ctx.Err()
	ctx = context.WithoutCancel(ctx)
	past := c.m.readJournal(ctx)
	stopped := c.Savepoint != "" && c.req.Until != StageDrafted && !c.mayCopy(past, err)
	// The resume request may have been sent, or the old job has no savepoint to restart from.
	unconfirmed := c.Plan != nil && !past.IdleSince.IsZero()
	if inPause := stopped || unconfirmed; inPause && canceled != nil {
		if !errors.Is(err, canceled) { // a check reports a canceled request as a finding
			err = errors.Join(canceled, err)
		}
		what := "it was canceled in the pause. To finish it instead, run the cutover again"
		if !stopped {
			what = "the cutover was canceled in the pause, before the connector was known to run. " +
				"Assume that nothing is being copied: keep the old job stopped, and run the cutover again"
		}
		err = hint.Next(prefixed(what, err), "{again}, which continues where this run ended")
	}
	if stopped && c.Draft != nil {
		if warning := history.RestoreWarning(c.Draft.Body.Rows); warning != "" {
			err = fmt.Errorf("%w\nwarning: %s", err, warning)
		}
	}
	if stopped {
		err = &StoppedError{Savepoint: reportedLocation(past, c.Savepoint), Err: err}
	}
	if stoppedErr, ok := errors.AsType[*StoppedError](err); ok && c.m.operator != nil {
		stoppedErr.Resume = c.m.ResumeCommand(ctx, stoppedErr.Savepoint)
	}
	return err
}

// wasResumed reports whether the connector was resumed for a plan, which may be nil, and was not
// rolled back since.
func wasResumed(past *history.View, plan *offsetmap.Plan) bool {
	if plan == nil {
		return false
	}
	h := past.Plan(plan.Digest)
	return h.Resumed && !h.RolledBack
}

// reportedLocation returns the location that the stop reported for a savepoint, which may be a copy.
func reportedLocation(past *history.View, location string) string {
	if stop := past.StopOf(location); stop != nil {
		return stop.Stop.Savepoint
	}
	return location
}

// mayCopy reports whether anything may have copied records since the stop, or may be about to.
// A job that is restarted from the savepoint would then duplicate them.
func (c *cutover) mayCopy(past *history.View, failure error) bool {
	var found []offsetmap.Finding
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](failure); ok {
		found = blocked.Findings
	} else if refusal, ok := errors.AsType[*RefusedError](failure); ok {
		found = refusal.Findings
	}
	showsWriter := func(f offsetmap.Finding) bool {
		switch f.Check {
		case checkid.FlinkStopContradicted: // with an operator, the resource shows whether the job runs
			return !f.Unmade && c.m.operator == nil
		case checkid.ConnectorState, checkid.JournalHandedBack:
			return !f.Unmade
		}
		return preflight.JobRuns(f)
	}
	otherProcess := errors.Is(failure, lock.ErrLocked) || errors.Is(failure, lock.ErrLost) || errors.Is(failure, ErrConflict)
	return past.Err != nil || past.ResumedSinceStop() || otherProcess || slices.ContainsFunc(found, showsWriter)
}

func (c *cutover) connectorRuns(ctx context.Context) bool {
	status, _ := c.m.connectorStatus(ctx)
	return status.Connector.State == connectrest.StateRunning
}

// planAndStart is the part of the pause after the stop.
func (c *cutover) planAndStart(ctx context.Context) error {
	ctx, err := c.lock(ctx)
	if err != nil {
		return err
	}
	defer c.release(ctx)
	if !c.resumed {
		if err := c.apply(ctx, c.stored); err != nil {
			return err
		}
	}
	if c.m.operator != nil {
		return c.startWithoutJobManager(ctx)
	}
	return c.start(ctx)
}

// start resumes the connector if the approval covers the plan.
func (c *cutover) start(ctx context.Context) error {
	m, approval, in := c.m, c.req.Approval, c.goalInput()
	past := m.readJournal(ctx)
	if past.Err != nil {
		return past.Err
	}
	c.Stage = StageApplied
	planDigest := c.Plan.Digest
	if approval.Digest != "" && approval.Digest != planDigest {
		if err := c.readApprovedDraft(past); err != nil {
			c.Unapproved = err.Error()
		} else if c.Unapproved = c.approved.Difference(c.Plan.Body); c.Unapproved == "" {
			if lacking := c.lackingChecks(); len(lacking) > 0 { // another program has stopped the job, and a refusal would prolong the pause
				m.log.WarnContext(ctx, "custom checks of the draft are not available to this caller", "checks", lacking)
			}
			in.approvedDraft = approval.Digest
			in.setDigest = c.req.SetDigest
			approval.Digest = planDigest
		}
	}
	recorded := past.Plan(planDigest)
	sent := recorded.Resumed
	first := &firstCopies{m: m, plan: c.Plan}
	defer first.stop()
	if sent && approvesStart(approval, c.Plan, recorded.Start) && recorded.Proofs.Complete == nil { // after a proof, the user runs an update
		c.Pause = recordedPause(past, recorded, c.Savepoint)
		first.beginUnlessCopied(ctx, past)
		if err := m.restartIfFailed(ctx, c.Plan, approval.By); err != nil {
			return err
		}
	}
	switch {
	case approval.Digest == planDigest:
	case recorded.ResumeConfirmed:
		c.Stage = StageStarted
		c.Unapproved = ""
		return m.ConfirmCopying(ctx, c.Plan)
	case sent && c.connectorRuns(ctx): // only the checks after the resume are left of the approved start
		approval = Approval{Digest: planDigest, By: recorded.FirstResume.Approved}
		c.Unapproved = ""
	case sent && m.resource != nil:
		return fmt.Errorf("%w: an approved start was sent to %s, and the operator may still carry it out: "+
			"keep the job stopped, and approve plan %s again, or roll back", ErrOutcomeUnknown, m.resource.ref, planDigest)
	default:
		return nil
	}
	if !sent {
		in.onResume = func(measured measuredByPartition) { first.begin(ctx, measured) }
	}
	started, err := m.start(ctx, in, approval)
	if err != nil {
		return err
	}
	c.Stage = StageStarted
	c.Doubts = started.Doubts
	stall := first.await(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	measured := first.pause(past, c.Savepoint)
	if measured == nil {
		return stall
	}
	c.Pause = measured
	return errors.Join(stall, m.record(ctx, journal.Entry{Act: journal.OpFirstCopy, Plan: planDigest, Pause: c.Pause}, nil))
}

// approvesStart reports whether an approval is for a plan, or for the draft with which the plan was started. start may be nil.
func approvesStart(a Approval, plan *offsetmap.Plan, start *journal.Entry) bool {
	isOfDraft := start != nil && start.Draft != "" && a.Digest == start.Draft
	return isOfDraft || a.Digest == plan.Digest
}

// prove compares both clusters, and then confirms that the connector is still copying, and keeps up.
func (c *cutover) prove(ctx context.Context) (err error) {
	began := c.m.now().Truncate(time.Second)
	if c.req.Prove != nil {
		c.Proof, err = c.req.Prove(ctx, &c.CutoverResult)
	} else if c.Proof, err = c.m.Watch(ctx, c.Plan, c.req.Watch); c.Proof != nil {
		_, unsaved := ReplaceProof(c.path(statedir.Proof), c.Proof)
		err = errors.Join(err, unsaved)
	}
	if proofs := c.m.readJournal(ctx).Plan(c.Plan.Digest).Proofs; err == nil && proofs.Complete == nil && len(proofs.Unprovable) > 0 && !c.Proof.provesWhole(c.Plan) {
		err = hint.Next(fmt.Errorf("%w: records were gone before the cutover's proof could compare them", ErrNotProven), "{run:status}")
	}
	incomplete := ExitStatus(err) == ExitNotProven && !errors.Is(err, ErrDisrupted)
	if err == nil || incomplete {
		err = errors.Join(c.confirmKeepsUp(ctx, began), err)
	}
	if err == nil && c.Proof.provesWhole(c.Plan) {
		c.Stage = StageProven
	}
	return err
}

// confirmKeepsUp fails if the connector does not copy, or falls behind. The lag can be counted only from a
// proof that was made since began, because later duplicates would hide it.
func (c *cutover) confirmKeepsUp(ctx context.Context, began time.Time) (err error) {
	if err := c.m.ConfirmCopying(ctx, c.Plan); err != nil {
		return err
	}
	if c.Proof == nil || c.Proof.Plan != c.Plan.Digest || c.Proof.CreatedAt.Before(began) {
		return nil
	}
	c.Pace, err = c.m.MeasurePace(ctx, c.Plan, c.Proof)
	switch {
	case c.Pace == nil:
		return fmt.Errorf("%w: %w", ErrNotProven, err)
	case c.Pace.CaughtUp:
		return nil
	}
	return cmp.Or(c.m.ConfirmCopying(ctx, c.Plan), err) // a task may have failed meanwhile
}

// provesWhole reports whether a proof, which may be nil, has found every record of every partition of the plan.
func (p *Proof) provesWhole(plan *offsetmap.Plan) bool {
	return p != nil && p.Plan == plan.Digest && p.Shard == nil && p.ReachesEnd() && p.Err() == nil
}

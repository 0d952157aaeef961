package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/report"
)

// CutoverOptions configure [Workspace.Cutover]. A running job is stopped only if Approval or
// ConfirmDraft is set, or if Until is [migration.StageApplied].
type CutoverOptions struct {
	// Approval has the digest of a draft or of the final plan, and the approver's name. The name is
	// only recorded, so you must authenticate the approver.
	Approval migration.Approval
	// ConfirmDraft receives the draft just before the stop, unless Approval is set. It may return an
	// approval of the draft. If it returns the zero Approval, the job is stopped, and the plan needs
	// an approval. If it returns an error, the job keeps running.
	ConfirmDraft func(context.Context, *migration.Draft) (migration.Approval, error)
	// ConfirmPlan is called if the job has stopped and no approval covers the plan. Nothing is copied
	// while it runs. It may return an approval of the plan.
	ConfirmPlan func(context.Context, *migration.CutoverResult) (migration.Approval, error)
	// Until ends the cutover early. [migration.StageApplied] stops the job without an approval and
	// writes the offsets, so nothing is copied afterwards; if an earlier call has started the connector,
	// it has no effect. [migration.StageStarted] skips the proof. By default, the cutover ends with the evidence.
	Until migration.Stage

	// Stopper stops the job. By default, it is stopped as the migration file says: through Flink's
	// REST API, through the operator's resource, by a command, or by a person.
	Stopper migration.Stopper
	// Savepoint is the final savepoint of a job that you have stopped yourself.
	Savepoint string
	// AskSavepoint returns the final savepoint once a person has stopped the job. It is needed only
	// if Flink's REST API is not configured, or if the cluster exits with the job.
	AskSavepoint func(context.Context) (string, error)

	// Within limits how long the proof waits for all records. By default, ten minutes.
	Within time.Duration
	// Progress, if not nil, is called about once a second during the proof.
	Progress func(migration.WatchProgress)
}

// A CutoverResult says how far a cutover has come. It is also returned with an error.
type CutoverResult struct {
	migration.CutoverResult
	// Report and Evidence are nil unless they were written. They are written whatever the outcome of the proof.
	Report   *report.Document
	Evidence *evidence.Bundle
}

// ErrUnapproved means that the job has stopped and the offsets are written, but no approval covers
// the plan. Nothing is copied until [Workspace.Cutover] is called with an approval of the plan's digest.
var ErrUnapproved = errors.New("the plan needs a person's approval")

// DryRun takes a trial savepoint, runs every check, and returns the draft of the plan. The job keeps
// running, and nothing is written to Kafka or Connect. A person can approve the draft's digest for
// 14 days. DryRun fails if a finding would block the cutover, or if the job has stopped.
//
// If the job was restarted with a new id after a cutover had stopped it, DryRun calls [Workspace.SetJob].
//
// The draft has the job's rate, and warns if the connector cannot be expected to carry twice that.
// [Options.Logger] receives the heap that the workers need.
func (w *Workspace) DryRun(ctx context.Context) (*migration.Draft, error) {
	draft, err := w.draft(ctx)
	if err == nil {
		w.session().AdviseHeap(ctx, w.session())
	}
	return draft, err
}

func (w *Workspace) draft(ctx context.Context) (_ *migration.Draft, err error) {
	defer func() {
		if hint.Of(err).Next.IsZero() {
			err = adviseCutover(ctx, hint.Step{"cutover", "--dry-run"}, &migration.CutoverResult{}, err)
		}
	}()
	req, err := w.cutoverRequest(ctx, CutoverOptions{})
	if err != nil {
		return nil, err
	}
	req.Until = migration.StageDrafted
	done, err := w.session().Steps.Cutover(ctx, req)
	if w.followRestart(err) {
		return w.draft(ctx)
	}
	switch {
	case err != nil && done.Savepoint != "" && !hasNothingToCutOver(done, err):
		if step := continuation(w.history()); step != nil {
			return nil, hint.Next(err, "%s, to continue the interrupted cutover", step)
		}
		return nil, hint.Next(err, "{run:cutover}")
	case err != nil:
		return nil, err
	}
	noteManualStop(ctx, w.session())
	return done.Draft, nil
}

// followRestart writes the job's new id to the migration file, if a dry run has failed because the job that this
// migration stopped has been restarted. It reports whether it did. The approver sees that job in the draft.
func (w *Workspace) followRestart(failure error) bool {
	restarted, ok := errors.AsType[*outcome.RestartedError](failure)
	if !ok {
		return false
	}
	if stop := w.history().Stop; stop == nil || stop.Stop.Job != restarted.OldID {
		return false
	}
	s := w.session()
	if restarted.NewID == string(s.Job.ID) || w.SetJob(restarted.NewID, "") != nil { // the failure says what to set
		return false
	}
	s.Notef("note: the job was restarted, so flink.job in %s is now %s", s.Path, restarted.NewID)
	return true
}

// Cutover replaces the job with MirrorMaker 2. It runs every check while the job runs, stops the job
// with a savepoint, writes the offsets to Connect, and starts the connector if an approval covers
// the plan. It then compares both clusters record by record, and writes the report and the evidence.
// The result is never nil.
//
// Cutover can be interrupted at any point and called again, also by another process. It never sends
// a second, different stop. Once the connector has started, it only repeats the proof.
//
// Canceling ctx between the stop and the start abandons the pause: nothing is copied until Cutover is
// called again. The error says so, and wraps the error of ctx.
//
// Nothing is being copied if the error wraps [ErrUnapproved] or is a [*migration.StoppedError]. If it
// wraps [migration.ErrOutcomeUnknown], call Cutover again. If it wraps [migration.ErrNotProven], the
// connector is copying, but the proof is incomplete, for example because the source is idle. If it wraps
// [migration.ErrNoProgress], a task does not run, a partition is stalled or the lag grows: fix the cause, and call Cutover again.
// If it wraps [migration.ErrDrift] after the start, the old job may be running again: the error names it.
//
// A waiver can leave a part of the job out. Check [migration.CutoverResult.NotReplaced] even if the error is nil.
func (w *Workspace) Cutover(ctx context.Context, o CutoverOptions) (*CutoverResult, error) {
	c, err := w.newCutover(ctx, o, w.proveCutover)
	if err != nil {
		return &CutoverResult{}, err
	}
	done, err := w.session().Steps.Cutover(ctx, c.req)
	return c.finish(ctx, done, err)
}

// cutover is what a workspace adds to one call of [migration.Migration.Cutover].
type cutover struct {
	w        *Workspace
	options  CutoverOptions
	req      migration.CutoverRequest
	compared bool // the proof has begun
}

// A prover makes and saves the proof of a started plan.
type prover func(context.Context, *offsetmap.Plan, WatchOptions) (*migration.Proof, error)

func (w *Workspace) proveCutover(ctx context.Context, _ *offsetmap.Plan, o WatchOptions) (*migration.Proof, error) {
	return w.Watch(ctx, o)
}

// newCutover connects, and builds the request.
func (w *Workspace) newCutover(ctx context.Context, o CutoverOptions, prove prover) (_ *cutover, err error) {
	defer func() { err = adviseCutover(ctx, o.step(), &migration.CutoverResult{}, err) }()
	if err := o.check(); err != nil {
		return nil, err
	}
	s, c := w.session(), &cutover{w: w, options: o}
	if c.req, err = w.cutoverRequest(ctx, o); err != nil {
		return nil, err
	}
	if s.Positions.From != "savepoint" && !hasLivePlan(ctx, s) {
		if err := s.ExportPositions(ctx); err != nil {
			return nil, err
		}
	}
	if o.Until == migration.StageApplied {
		c.options.ConfirmPlan = nil
	} else {
		c.req.Until = o.Until
	}
	c.req.Prove = func(ctx context.Context, started *migration.CutoverResult) (*migration.Proof, error) {
		c.compared = true
		noteDoubts(s, started)
		s.Notef("note: connector %s has been started; comparing both clusters", s.Connector.Name)
		return prove(ctx, started.Plan, WatchOptions{Within: o.Within, VisibleOnly: true, Progress: o.Progress})
	}
	return c, nil
}

// finish takes the outcome of the request. It asks for an approval of the plan if that is needed, and writes the report and the evidence.
func (c *cutover) finish(ctx context.Context, done *migration.CutoverResult, err error) (*CutoverResult, error) {
	s, o := c.w.session(), c.options
	if err == nil {
		done, err = confirmHalted(ctx, s, c.req, done, o.ConfirmPlan)
	}
	result := &CutoverResult{CutoverResult: *done}
	if c.compared {
		err = c.w.writeResults(ctx, result, err)
		return result, adviseCutover(ctx, o.step(), done, err)
	}
	noteDoubts(s, done)
	if err == nil && done.Stage != o.Until {
		err = unapproved(done)
	}
	if err != nil && done.Savepoint != "" && c.w.history().Sample.Copies != nil {
		err = hint.Errorf("another migration of this job may be copying, so restart the job only after {run:rollback}, which stops them all\n%w", err)
	}
	return result, adviseCutover(ctx, o.step(), done, err)
}

// continuation returns the command that continues an approved cutover in its pause, or nil.
func continuation(past *history.View) hint.Step {
	request := past.StopRequest
	stopped := past.StopState == history.StopPending || past.StopState == history.StopDone && past.Progress.Stop > 0
	if !stopped || past.IdleSince.IsZero() || request == nil || request.Approved == "" {
		return nil
	}
	return hint.Step{"cutover", "--approve", request.Draft, "--by", request.Approved}
}

// check rejects options that contradict each other.
func (o CutoverOptions) check() error {
	switch {
	case o.Until != "" && o.Until != migration.StageApplied && o.Until != migration.StageStarted:
		return hint.Usagef("CutoverOptions.Until: a cutover cannot end at the stage %q", o.Until)
	case o.Until == migration.StageApplied && o.Approval != migration.Approval{}:
		return hint.Usagef("CutoverOptions.Approval would start the connector, but Until ends the cutover before the start")
	case o.Within < 0:
		return hint.Usagef("CutoverOptions.Within is negative: %s", o.Within)
	}
	return nil
}

func noteDoubts(s *session.Session, done *migration.CutoverResult) {
	for _, doubt := range done.Doubts {
		s.Notef("%s", doubt)
	}
}

// confirmHalted asks for an approval of the plan if a cutover has halted for one, and continues that cutover.
// If the approval is not valid, the cutover is still at the halt.
func confirmHalted(
	ctx context.Context, s *session.Session, req migration.CutoverRequest, halted *migration.CutoverResult,
	confirmPlan func(context.Context, *migration.CutoverResult) (migration.Approval, error),
) (_ *migration.CutoverResult, err error) {
	if halted.Stage != migration.StageApplied || confirmPlan == nil {
		return halted, nil
	}
	if req.Approval, err = confirmPlan(ctx, halted); err != nil {
		return halted, errors.Join(unapproved(halted), err)
	}
	if req.Approval.Digest != halted.Plan.Digest {
		return halted, nil
	}
	done, err := s.Steps.Cutover(ctx, req)
	if errors.Is(err, migration.ErrApproval) && done.Savepoint == "" && done.Plan == nil {
		return halted, errors.Join(unapproved(halted), err)
	}
	done.Draft = cmp.Or(done.Draft, halted.Draft)
	return done, err
}

// cutoverRequest connects, and returns the request that the migration file and the options describe.
func (w *Workspace) cutoverRequest(ctx context.Context, o CutoverOptions) (req migration.CutoverRequest, err error) {
	s := w.session()
	if err := s.RequirePositions(); err != nil {
		return req, err
	}
	if err := s.Dial(ctx); err != nil {
		return req, err
	}
	unsigned := s.Attest.Isolation == nil || s.Attest.Isolation.By == ""
	if by := s.Attest.By; unsigned && by != nil && strings.TrimSpace(*by) == "" { // as init leaves it
		return req, config.InFile(s.SignedIn, errors.New("attest.by: missing: your name; also fill in the other lines that are marked TODO"))
	}
	req = migration.CutoverRequest{
		Dir: s.Dir, Names: s.Names(nil), SavepointDir: savepointDirOf(s.Flink.StopCommand, s.Flink.SavepointDir),
		StoppedAt: o.Savepoint, Read: s.ReadSavepoint, Approval: o.Approval, Confirm: o.confirmDraft, Stopper: o.Stopper,
	}
	if req.Stopper == nil {
		if req.Stopper, err = stopperOf(s, o.AskSavepoint); err != nil {
			return req, err
		}
	}
	if req.PlanRequest, err = s.StatedRequest(); err != nil {
		return req, err
	}
	// A stop through the REST API takes its own trial savepoint.
	stoppedByOthers := req.Stopper != nil || s.StopAttested()
	if at := s.Positions.Savepoint; stoppedByOthers && s.Positions.From == "savepoint" && at != "" && o.Savepoint == "" {
		if req.Snapshot, err = s.ReadSavepoint(ctx, at); err != nil {
			return req, fmt.Errorf("positions.savepoint: %w", err)
		}
	}
	return req, nil
}

// confirmDraft is called before a stop that has no approval. It keeps a caller who has forgotten
// the approval from causing an outage.
func (o CutoverOptions) confirmDraft(ctx context.Context, d *migration.Draft) (approval migration.Approval, err error) {
	switch {
	case o.ConfirmDraft != nil:
		approval, err = o.ConfirmDraft(ctx, d)
	case o.Until != migration.StageApplied:
		err = hint.Fix(fmt.Errorf("%w: the job keeps running, because draft %s has no approval", migration.ErrApproval, d.Digest),
			"review the draft, then set {set:CutoverOptions.Approval} to its digest and your name")
	}
	if o.Until == migration.StageApplied {
		return migration.Approval{}, err
	}
	return approval, err
}

// hasLivePlan reports whether there is a plan that was started, or that can still be started.
func hasLivePlan(ctx context.Context, s *session.Session) bool {
	plan, err := session.ReadPlan(s.Dir)
	if err != nil || s.Steps.CheckApplicable(ctx, plan) != nil {
		return false
	}
	return plan.CheckExpiry(time.Now()) == nil || session.History(s.Dir).Plan(plan.Digest).Start != nil
}

// unapproved describes the halt for an approval.
func unapproved(done *migration.CutoverResult) error {
	more := ""
	if done.Unapproved != "" {
		more = "\nThe approval does not cover this plan: " + done.Unapproved
	}
	if done.Savepoint != "" {
		more += fmt.Sprintf("\nTo abandon the cutover instead, restart the job from its savepoint:\n  %s", done.Resume)
	}
	return hint.Blockedf("%w. The job is stopped, and nothing is copied until the plan is approved.%s", ErrUnapproved, more)
}

// writeResults adds the report and the evidence to the result of a cutover whose proof has ended with the verdict.
func (w *Workspace) writeResults(ctx context.Context, result *CutoverResult, verdict error) error {
	if ctx.Err() != nil {
		return cmp.Or(verdict, ctx.Err())
	}
	var reportErr, evidenceErr error
	status := w.presentStatus(ctx)
	result.Report, reportErr = w.report("", status)
	result.Evidence, evidenceErr = w.evidence("", status)
	if migration.ExitStatus(verdict) == migration.ExitNotProven {
		verdict = fmt.Errorf("MirrorMaker 2 has been started, but the cutover is not proven yet: %w", verdict)
	}
	unwritten := errors.Join(reportErr, evidenceErr)
	if verdict != nil && unwritten != nil { // the verdict alone decides the exit status
		w.session().Warnf("%v", unwritten)
	}
	return cmp.Or(verdict, unwritten)
}

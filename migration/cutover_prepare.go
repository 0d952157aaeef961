package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file holds the part of a cutover that ends with the stop of the job.

// prepare finds out whether the job runs. If it does, prepare sets c.trial and c.Draft. Otherwise it
// completes a stop that was begun earlier, and sets c.Savepoint.
func (c *cutover) prepare(ctx context.Context) error {
	m, req := c.m, c.req
	if m.predecessor != nil || cmp.Or(req.Origin, offsetmap.FromSavepoint) != offsetmap.FromSavepoint {
		return nil // the plan's checks require that it has stopped
	}
	past := m.readJournal(ctx)
	if past.Err != nil {
		return past.Err
	}
	last, pending := past.Stop, past.StopState == history.StopPending
	if req.StoppedAt != "" {
		return c.adopt(ctx, past)
	}
	var id string
	if pending && !last.Stop.IsOwn() && req.Stopper != nil && !c.isFresh(last.At) {
		if state, _ := m.JobState(ctx); state.Running { // check again before a person is asked to stop it
			return c.prepareStop(ctx, state.Job, past, last.Stop.ID)
		}
	}
	// A dry run does not call a Stopper, which may ask a person to stop the job.
	if awaitsResult := pending && (last.Stop.IsOwn() || req.Until != StageDrafted); awaitsResult {
		stop := *last.Stop
		m.log.WarnContext(ctx, "an earlier cutover has begun to stop the job, so this one waits for the result")
		if err := c.sendStop(ctx, &stop, true); !errors.Is(err, flinkrest.ErrNoSuchStop) {
			return c.endStop(ctx, journal.Entry{Act: journal.OpStopJob, Draft: last.Draft, Stop: &stop}, err)
		}
		id = stop.ID // the earlier request may still arrive
	}
	attested := attestsStop(req.Attestations)
	if err := m.stillFailed(ctx, last); err != nil && !attested {
		return err
	}
	state, err := m.JobState(ctx)
	switch returned := past.StopOf(state.Savepoint) != nil && past.ReturnedSinceStop(); {
	case state.Running:
	case req.Snapshot != nil && attested:
		c.Savepoint = req.Snapshot.Location
		return nil // the plan's checks compare the attestation with Flink's answer
	case err != nil:
		return err
	case returned && m.operator != nil:
		return hint.Blockedf("a rollback has returned the topics to Flink, and %s is still suspended: "+
			"resume the job as the rollback said, and make a new draft", m.operator.Ref)
	case returned:
		return hint.Fix(hint.Blockedf("a rollback has returned the topics to Flink, and job %s has not run since: "+
			"restart the job, and make a new draft", m.flinkJob),
			"if the restarted job has another name or address, set {set:flink.job} and {set:flink.rest}")
	case state.Savepoint != "":
		c.Savepoint = state.Savepoint
		return c.adoptSuspend(ctx, past)
	case m.flink != nil:
		return hint.Fix(fmt.Errorf("job %s has ended without a savepoint: restart it, or plan from its last checkpoint", m.flinkJob),
			"set {set:positions.savepoint} to that checkpoint, and attest flinkStopped")
	case req.Stopper == nil:
		return errors.New("the cutover cannot stop the job: configure Flink's REST API, or give it another way to stop the job")
	}
	return c.prepareStop(ctx, state.Job, past, id)
}

// endStop records the result of a stop that an earlier cutover began. If the job has been
// submitted again since then, the cutover starts over with the new job.
func (c *cutover) endStop(ctx context.Context, e journal.Entry, result error) error {
	m := c.m
	if errors.Is(result, ErrNotStopped) || errors.Is(result, ErrJobFailed) {
		return m.record(ctx, e, result)
	}
	if result == nil {
		if err := m.record(ctx, e, nil); err != nil {
			return err
		}
	}
	switch state, _ := m.JobState(ctx); { // the plan's checks report a failure
	case !state.Running || e.Stop.Job == "" || string(state.Job.ID) == e.Stop.Job:
		if result == nil {
			c.Savepoint = e.Stop.Savepoint
		}
		return result
	case result != nil:
		e.Phase = journal.PhaseFailed
		e.Detail = fmt.Sprintf("job %s has replaced the job", state.Job.ID)
		if err := m.journal(ctx, e); err != nil {
			return err
		}
	}
	return c.prepare(ctx)
}

// adopt records a stop that the user made.
func (c *cutover) adopt(ctx context.Context, past *history.View) error {
	last, pending := past.Stop, past.StopState == history.StopPending
	location := withoutUser(c.req.StoppedAt)
	if past.StopOf(location) != nil { // it may be a copy
		c.Savepoint = location
		return nil
	}
	snapshot, err := c.req.Read(ctx, c.req.StoppedAt)
	if err != nil {
		return fmt.Errorf("the final savepoint: %w", err)
	}
	canceled := pending && sameLocation(last.Stop.CancelAt, location)
	if keepsRunning := snapshot.Kind == flinkstate.KindSavepoint || snapshot.Kind == flinkstate.KindCheckpoint; keepsRunning && !canceled {
		return fmt.Errorf("%s was written as a %s, which does not stop the job: give the savepoint that flink stop printed", location, snapshot.Kind)
	}
	e := journal.Entry{Act: journal.OpStopJob, Stop: &journal.JobStop{ID: flinkrest.NewTriggerID()}}
	if pending {
		*e.Stop = *last.Stop
		e.Draft = last.Draft
	}
	// The directory of a stop through the REST API is its own, so the pause began with that request.
	leftBehind := pending && last.Stop.Directory != "" && path.Base(path.Dir(strings.TrimSuffix(location, "/"))) == path.Base(last.Stop.Directory)
	if !canceled && !leftBehind {
		e.Stop.REST = false
		e.Stop.Suspend = false
		e.Stop.CancelAt = ""
	}
	e.Stop.Savepoint = location
	c.Savepoint = location
	return c.m.record(ctx, e, nil)
}

// freshFor is how long the checks of a draft stand in for those that are skipped after the stop.
const freshFor = 5 * time.Minute

// isFresh reports whether less than freshFor has passed since the given time.
func (c *cutover) isFresh(at time.Time) bool { return c.m.now().Sub(at) < freshFor }

// prepareStop checks the running job, makes the draft and asks for its approval. past is the
// journal from when the job was found running. If id is not empty, it identifies a stop that was begun earlier.
func (c *cutover) prepareStop(ctx context.Context, job flinkrest.Job, past *history.View, id string) error {
	c.jobRuns = true
	c.prior.job = job
	c.trial = &trial{entries: len(past.Entries), earlierID: id}
	if err := c.checkApproval(past); err != nil {
		return err
	}
	if err := c.prepareConnector(ctx, past); err != nil {
		return err
	}
	if err := c.checkSuspend(ctx); err != nil {
		return err
	}
	if err := c.runTrial(ctx); err != nil {
		return err
	}
	if err := c.newStop(ctx); err != nil {
		return err
	}
	if c.Draft = c.approved; c.Draft != nil {
		return c.checkMatchesDraft(c.trial.body)
	}
	if err := c.saveDraft(ctx); err != nil {
		return err
	}
	return c.confirm(ctx)
}

// createBeforeStop tries the connector's config, creates the connector, and waits until the workers have settled.
func (c *cutover) createBeforeStop(ctx context.Context) error {
	ctx, err := c.lock(ctx)
	if err != nil {
		return err
	}
	if err := c.tryConnector(ctx); err != nil {
		return c.unlessOvertaken(c.m.readJournal(ctx), prefixed("the job keeps running", err))
	}
	c.m.hold(ctx, nil, statetopic.Cutover, true)
	c.announcedPause = true
	err = c.renewConnector(ctx)
	if err == nil {
		err = c.tryTransaction(ctx)
	}
	if err == nil {
		err = c.m.settleBeforeStop(ctx, c.Draft.Body, c.prior.connect)
	}
	return c.unlessOvertaken(c.m.readJournal(ctx), prefixed("the job keeps running", err))
}

// unlessOvertaken returns err, unless another cutover has begun to stop the job. That comes first, because err says that the job keeps running.
func (c *cutover) unlessOvertaken(past *history.View, err error) error {
	if past.Since(c.trial.entries).Stop != nil {
		return fmt.Errorf("%w: another cutover has begun to stop the job", ErrConflict)
	}
	return err
}

// recheck repeats the quick checks just before the stop. Only now does the worker show the offsets
// that a deleted connector of the same name has left.
func (c *cutover) recheck(ctx context.Context) error {
	switch {
	case !c.jobRuns:
		return hint.Blockedf("the job keeps running, because this migration has recorded its stop, but another migration of the job has found it running")
	case !c.announcedPause:
		return errors.New("the job keeps running, because the connector has not been created")
	}
	if err := c.checkStillApproved(ctx); err != nil {
		return c.unlessOvertaken(c.m.readJournal(ctx), err)
	}
	c.readAhead(ctx) // before the last savepoint of a FlinkKafkaConsumer, because the job duplicates what it copies after that
	return nil
}

func (c *cutover) checkStillApproved(ctx context.Context) error {
	if c.req.Approval.Digest != "" { // this call will start the connector
		if err := c.readApprovedDraft(c.m.readJournal(ctx)); err != nil { // it may have expired meanwhile
			return err
		}
		c.prior.baseline = c.m.baseline(ctx, &offsetmap.Plan{Body: c.Draft.Body}) // the baseline cannot halt the cutover
	}
	if c.isFresh(c.trial.facts.At) {
		c.prior.beforeStop = &c.trial.facts
	}
	now, err := c.checkRunningJob(ctx)
	if err != nil {
		return err
	}
	c.prior.beforeStop = new(now.facts)
	return c.checkMatchesDraft(now.body)
}

// recordIntent journals that the job is about to be stopped. All migrations of a job record the same stop.
func (c *cutover) recordIntent(ctx context.Context, stop *journal.JobStop) error {
	past := c.m.readJournal(ctx)
	if err := c.unlessOvertaken(past, past.Err); err != nil {
		return err
	}
	c.intent = journal.Entry{Act: journal.OpStopJob, Draft: c.Draft.Digest, Stop: stop, Sample: c.trial.sample, Approved: c.req.Approval.By}
	c.intent.SetDigest = c.req.SetDigest
	c.repeatsStop = c.trial.earlierID != "" && !stop.IsOwn()
	c.trial = &trial{} // its facts are large with 100,000 partitions
	return c.m.recordIntent(ctx, len(past.Entries), c.intent)
}

// recordStop journals the result of the stop.
func (c *cutover) recordStop(ctx context.Context, result error) error {
	c.Savepoint = c.intent.Stop.Savepoint
	if result == nil {
		c.jobRuns = false
		c.announcedPause = false
	}
	return errors.Join(result, c.m.journalEnd(ctx, outcomeOf(c.intent, result)))
}

// checkApproval reads the draft that the request approves, if it has an approval.
func (c *cutover) checkApproval(past *history.View) error {
	digest := c.req.Approval.Digest
	if digest == "" {
		return nil
	}
	if past.Plan(digest).Planned {
		return fmt.Errorf("%w: plan %s belongs to an earlier stop, and the job runs again", ErrApproval, digest)
	}
	if err := c.readApprovedDraft(past); err != nil {
		return err
	}
	if lacking := c.lackingChecks(); len(lacking) > 0 {
		return hint.Errorf("%w: the job keeps running, because draft %s was made with custom checks that [[this caller||this program]] lacks: %s. "+
			"Run the cutover from the program that made the draft, or make and approve a new draft without those checks",
			ErrApproval, digest, english.Few(escape.Names(lacking)))
	}
	return nil
}

// customCheckIDs returns the sorted ids of the checks of [WithChecks].
func (m *Migration) customCheckIDs() []string {
	return distinct(m.checks, func(check preflight.Check) string { return check.ID })
}

// lackingChecks returns the custom checks of the approved draft that the migration does not have.
func (c *cutover) lackingChecks() []string {
	has := c.m.customCheckIDs()
	return collect.Without(c.approved.Checks, func(id string) bool { return slices.Contains(has, id) })
}

// prepareConnector completes a create that was interrupted, after which the connector may have no
// status yet, or a temporary config. It refuses a running connector that this migration did not create.
func (c *cutover) prepareConnector(ctx context.Context, past *history.View) error {
	m := c.m
	if past.EndsWithCreate() && c.req.Until != StageDrafted {
		if err := c.createConnector(ctx); err != nil {
			return fmt.Errorf("the job keeps running: %w", err)
		}
	}
	if m.resource == nil && c.connectorRuns(ctx) && past.Create == nil {
		return hint.Fix(fmt.Errorf("connector %s is already RUNNING, and this migration did not create it: the new connector needs another name", m.connector),
			"change {set:connector.name}")
	}
	return nil
}

// A trial is the check of the running job, as if it had stopped at a recent savepoint.
type trial struct {
	entries   int    // the length of the journal when the job was found running
	earlierID string // of a stop that was begun earlier, or ""
	snapshot  *flinkstate.Snapshot
	checkResult
	stop *journal.JobStop // the stop to send
}

// trialInput returns the input of the checks while the job runs.
func (c *cutover) trialInput() planInput {
	in := c.planInput()
	in.Running = true
	in.Snapshot = c.trial.snapshot
	in.sampled = c.trial.sample.Consumers
	in.skipsLoad = c.approved != nil || c.req.Dir == "" // only a new draft shows them
	in.clearsLeftovers = !c.announcedPause
	in.findsGroup = c.prior.beforeStop == nil
	if stopsUnapproved := c.Draft != nil && c.req.Approval.Digest == ""; !stopsUnapproved { // its plan would tolerate nothing
		in.tolerates = c.approved.isBadTiming
	}
	return in
}

// LogTrialSavepoint is the message of the log record whose attribute "location" names a trial savepoint
// of [Migration.Cutover]. Such savepoints are in the subdirectory flinkmm2-trial. Nothing deletes them, and nothing needs them after the cutover.
const LogTrialSavepoint = "trial savepoint"

// runTrial runs every check. A stop through the REST API always takes a trial savepoint, which also
// tests the directory for the final one.
func (c *cutover) runTrial(ctx context.Context) (err error) {
	t := c.trial
	t.snapshot = c.req.Snapshot
	given := t.snapshot != nil && c.req.Stopper != nil
	if !given {
		location, err := c.m.TakeTrialSavepoint(ctx, c.prior.job, c.req.SavepointDir)
		if err != nil {
			return err
		}
		c.m.log.InfoContext(ctx, LogTrialSavepoint, "location", withoutUser(location))
		if t.snapshot, err = c.req.Read(ctx, location); err != nil {
			return unreadable("its trial savepoint", location, err)
		}
	}
	if err := checkRecordable(t.snapshot.Location); err != nil {
		return err
	}
	if t.checkResult, err = c.checkRunningJob(ctx); err != nil || !given {
		return err
	}
	return c.checkFinalIsReadable(ctx)
}

// checkFinalIsReadable refuses a Stopper whose savepoint this program could not read. The given
// savepoint does not show that, because it may be a local copy.
func (c *cutover) checkFinalIsReadable(ctx context.Context) error {
	evidence := valueOf(c.trial.facts.Flink)
	original := pathOf(valueOf(evidence.Checkpoints).Savepoint)
	dir := c.req.SavepointDir
	switch match := flinkrest.MatchLocation(original, c.trial.snapshot.Location); {
	case dir != "":
	case match == flinkrest.MatchPath:
		return nil
	case match == flinkrest.MatchName:
		if _, err := c.req.Read(ctx, original); err != nil {
			return unreadable("its latest savepoint", original, err)
		}
		return nil
	default:
		if _, dir, _ = c.m.savepointsIn(ctx, ""); dir == "" { // only the Stopper knows the directory
			return nil
		}
	}
	// The directory is not a savepoint, so other errors are expected.
	if _, err := c.req.Read(ctx, dir); errors.Is(err, flinkstate.ErrUnsupported) || errors.Is(err, fs.ErrPermission) {
		return unreadable("the savepoint directory", dir, err)
	}
	return nil
}

func unreadable(what, location string, err error) error {
	return hint.Fix(fmt.Errorf("the job keeps running, because %s %s cannot be read from here, "+
		"and the final savepoint would not be readable either: %w", what, withoutUser(location), err),
		"[[set the savepoint directory to one that this program can read||"+
			"set flink.savepointDir to a directory that this program can read; if there is a stop command, give it the same directory||"+
			"for savepoints on a volume, set savepoints.claim, and set savepoints.mountPath to where Flink mounts it; for an object store, set jobs.envFrom]]")
}

// newStop describes the stop for the journal. A stop through the REST API gets its own directory.
func (c *cutover) newStop(ctx context.Context) error {
	stop := c.m.describeStop(ctx, valueOf(c.trial.facts.Flink))
	c.trial.stop = stop
	stop.ID = cmp.Or(c.trial.earlierID, stop.ID)
	switch {
	case c.req.Stopper != nil:
	case c.m.operator != nil:
		stop.Suspend = true
	default:
		_, dir, err := c.m.savepointsIn(ctx, c.req.SavepointDir)
		stop.REST = true
		stop.Directory = strings.TrimSuffix(dir, "/") + "/flinkmm2-" + stop.ID[:8]
		return err
	}
	return nil
}

// confirm asks for an approval of the new draft, unless the cutover ends with the draft.
func (c *cutover) confirm(ctx context.Context) error {
	if c.req.Until == StageDrafted || c.req.Confirm == nil {
		return nil
	}
	approval, err := c.req.Confirm(ctx, c.Draft)
	c.req.Approval = approval
	if err != nil || approval == (Approval{}) {
		return err
	}
	c.approved = c.Draft
	return approval.checkDigest("draft", c.Draft.Digest)
}

// checkRunningJob runs the checks before the stop, and returns the plan that they allow.
func (c *cutover) checkRunningJob(ctx context.Context) (checkResult, error) {
	result, err := observedStep(ctx, c.m, "preflight", nil, func(ctx context.Context) (checkResult, error) {
		return c.m.checkAndPlan(ctx, c.trialInput())
	})
	return result, prefixed("the job keeps running, because the cutover would fail", err)
}

// createConnector creates the connector, if its config is known.
func (c *cutover) createConnector(ctx context.Context) (err error) {
	if c.m.connectorConfig != nil || c.m.resource != nil {
		_, err = c.m.Create(ctx)
	}
	return err
}

// renewConnector is createConnector for a connector in which a rollback may have left offsets or an old config.
func (c *cutover) renewConnector(ctx context.Context) error {
	if err := c.m.clearLeftovers(ctx); err != nil {
		return err
	}
	if err := c.createConnector(ctx); err != nil {
		return err
	}
	return c.m.clearLeftovers(ctx) // only now does the worker show the offsets of a connector that was deleted
}

// checkMatchesDraft refuses before the stop if the approval would not cover the final plan, or there is a new warning.
func (c *cutover) checkMatchesDraft(now offsetmap.Body) error {
	if differs := c.Draft.differenceBeforeStop(now); differs != "" && c.req.Approval.Digest != "" {
		return fmt.Errorf("%w: the job keeps running, because %s: make and approve a new draft", ErrApproval, differs)
	}
	return nil
}

// draftLifetime is how long a draft can be approved. It is longer than the lifetime of a plan, because the
// approval repeats every check on the offsets of a new savepoint, and refuses any other difference.
const draftLifetime = 14 * 24 * time.Hour

// saveDraft sets c.Draft to a new draft of the trial's plan.
func (c *cutover) saveDraft(ctx context.Context) error {
	body := &c.trial.body
	for i := range body.Findings {
		body.Findings[i].SinceDraft = ""
	}
	if c.m.lifetime == offsetmap.DefaultLifetime {
		body.ExpiresAt = offsetmap.At(body.CreatedAt.Add(draftLifetime))
		body.Findings = collect.Without(body.Findings, func(f offsetmap.Finding) bool { return f.Check == offsetmap.CheckPlanLifetime })
	}
	draft, err := sealDraft(*body, c.m.customCheckIDs())
	if err == nil {
		err = writeEncoded(c.path(DraftFile(draft.Digest)), draft)
	}
	if err != nil {
		return err
	}
	c.Draft = draft
	return c.m.record(ctx, journal.Entry{
		Act: journal.OpDraft, Draft: draft.Digest, Sample: c.trial.sample, Detail: fmt.Sprintf("%d partitions", len(draft.Body.Rows)),
	}, nil)
}

// readApprovedDraft sets c.approved to the draft of the approval, and fails unless it can still be approved.
func (c *cutover) readApprovedDraft(past *history.View) (err error) {
	digest := c.req.Approval.Digest
	switch made, spent := past.DraftState(digest, c.Savepoint); {
	case !made:
		return fmt.Errorf("%w: %s is not the digest of a draft in the journal, or of the current plan", ErrApproval, digest)
	case spent:
		return fmt.Errorf("%w: draft %s belongs to an earlier cutover", ErrApproval, digest)
	}
	if c.approved == nil {
		if c.approved, err = ReadDraft(c.path(DraftFile(digest))); err != nil {
			return fmt.Errorf("%w: %w", ErrApproval, err)
		}
	}
	if expiry := c.approved.Body.ExpiresAt; !c.m.now().Before(expiry.Time) {
		return fmt.Errorf("%w: draft %s expired at %s", ErrApproval, digest, expiry)
	}
	return c.req.Approval.checkDigest("draft", c.approved.Digest)
}

package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file holds the part of a cutover that ends with the stop of the job.

// stopJob returns when the job has stopped, or when there is a draft and only that was wanted.
func (c *cutover) stopJob(ctx context.Context) error {
	m, req := c.m, c.req
	if m.predecessor != nil || req.Origin != "" && req.Origin != offsetmap.FromSavepoint {
		return nil // the plan's checks require that it has stopped
	}
	entries, err := m.cfg.Journal.Read(ctx)
	if err != nil {
		return err
	}
	last := m.lastStop(entries)
	pending := last != nil && (last.Phase == journal.PhaseBegin || last.Phase == journal.PhaseUnknown)
	if req.StoppedAt != "" {
		return c.adopt(ctx, last, pending)
	}
	var id string
	if pending && !last.Stop.IsOwn() && req.Stopper != nil && m.now().Sub(last.At) >= freshFor {
		if state, _ := m.JobState(ctx); state.Running { // check again before anybody is asked to stop it
			m.flinkJob = state.Job
			return c.prepareAndStop(ctx, entries, last.Stop.ID)
		}
	}
	if pending && (last.Stop.IsOwn() || req.Until != StageDrafted) { // a Stopper may ask a person to stop the job
		stop := *last.Stop
		m.log.WarnContext(ctx, "an earlier cutover has begun to stop the job, so this one waits for the result")
		if err := m.sendStop(ctx, &stop, req.Stopper, true); !errors.Is(err, flinkrest.ErrNoSuchStop) {
			return c.endStop(ctx, journal.Entry{Act: journal.OpStopJob, Draft: last.Draft, Stop: &stop}, err)
		}
		id = stop.ID // the earlier request may still arrive
	}
	attested := req.Attestations.FlinkStopped != nil && req.Attestations.FlinkStopped.By != ""
	if err := m.stillFailed(ctx, last); err != nil && !attested {
		return err
	}
	state, err := m.JobState(ctx)
	switch returned := m.stopOf(entries, state.Savepoint) != nil && m.lastStop(afterLastFailback(entries)) == nil; {
	case state.Running:
		m.flinkJob = state.Job
	case req.Snapshot != nil && attested:
		c.Savepoint = req.Snapshot.Location
		return nil // the plan's checks compare the attestation with Flink's answer
	case err != nil:
		return err
	case returned && m.operator != nil:
		return hint.Blockedf("a rollback has returned the topics to Flink, and %s is still suspended: resume the job as the rollback said, and make a new draft", m.operator.Ref)
	case returned:
		return hint.Fix(hint.Blockedf("a rollback has returned the topics to Flink, and job %s has not run since: restart the job, give the migration its new id and address, and make a new draft", m.flinkJob),
			"after the restart, set flink.job, and flink.rest if it has changed")
	case state.Savepoint != "":
		c.Savepoint = state.Savepoint
		return c.adoptSuspend(ctx, entries)
	case m.flink != nil:
		return hint.Fix(fmt.Errorf("job %s has ended without a savepoint: restart it, or plan from its last checkpoint", m.flinkJob),
			"set positions.savepoint to that checkpoint, and attest flinkStopped")
	case req.Stopper == nil:
		return errors.New("the cutover cannot stop the job: configure Flink's REST API, or give it another way to stop the job")
	}
	return c.prepareAndStop(ctx, entries, id)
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
		e.Phase, e.Detail = journal.PhaseFailed, fmt.Sprintf("job %s has replaced the job", state.Job.ID)
		if err := m.journal(ctx, e); err != nil {
			return err
		}
	}
	return c.stopJob(ctx)
}

// adopt records a stop that the user made.
func (c *cutover) adopt(ctx context.Context, last *journal.Entry, pending bool) error {
	location := withoutUser(c.req.StoppedAt)
	if last != nil && last.Phase == journal.PhaseDone && flinkrest.MatchLocation(last.Stop.Savepoint, location) != flinkrest.MatchNone { // it may be a copy
		c.Savepoint = location
		return nil
	}
	snapshot, err := c.req.Read(ctx, c.req.StoppedAt)
	if err != nil {
		return fmt.Errorf("the final savepoint: %w", err)
	}
	canceled := pending && flinkrest.MatchLocation(last.Stop.CancelAt, location) != flinkrest.MatchNone
	if !canceled && (snapshot.Kind == flinkstate.KindSavepoint || snapshot.Kind == flinkstate.KindCheckpoint) {
		return fmt.Errorf("%s was written as a %s, which does not stop the job: give the savepoint that flink stop printed", location, snapshot.Kind)
	}
	e := journal.Entry{Act: journal.OpStopJob, Stop: &journal.JobStop{ID: flinkrest.NewTriggerID()}}
	if pending {
		*e.Stop, e.Draft = *last.Stop, last.Draft
	}
	if !canceled {
		e.Stop.REST, e.Stop.Suspend, e.Stop.CancelAt = false, false, ""
	}
	e.Stop.Savepoint, c.Savepoint = location, location
	return c.m.record(ctx, e, nil)
}

// freshFor is how long the checks of a draft stand in for those that are skipped after the stop.
const freshFor = 5 * time.Minute

// prepareAndStop does everything that can be done while the job runs, and then stops it. The journal
// had the entries before when the job was found running. If id is not empty, it identifies a stop
// that was begun earlier.
func (c *cutover) prepareAndStop(ctx context.Context, before []journal.Entry, id string) error {
	approved, err := c.draftOfApproval(before)
	if err != nil {
		return err
	}
	if err := c.prepareConnector(ctx, before); err != nil {
		return err
	}
	if err := c.checkSuspend(ctx); err != nil {
		return err
	}
	trial, err := c.runTrial(ctx)
	if err != nil {
		return err
	}
	stop, err := c.newStop(ctx, trial.facts, id)
	if err != nil {
		return err
	}
	if err := c.chooseDraft(ctx, approved, trial.body); err != nil {
		return err
	}
	if c.req.Until == StageDrafted {
		c.Stage = StageDrafted
		return nil
	}
	if err := c.confirm(ctx); err != nil {
		return err
	}
	ctx, err = c.lock(ctx)
	if err != nil {
		return err
	}
	recheckErr := c.createAndRecheck(ctx, trial)
	if recheckErr == nil {
		c.readAhead(ctx) // first, because the job duplicates what it copies after the next savepoint
		recheckErr = c.saveLegacyOffsets(ctx, trial, stop)
	}
	entries, err := c.m.cfg.Journal.Read(ctx)
	if c.m.lastStop(entriesAfter(entries, len(before))) != nil { // this wins, because recheckErr says that the job keeps running
		return fmt.Errorf("%w: another cutover has begun to stop the job", ErrConflict)
	}
	if err := cmp.Or(recheckErr, err); err != nil {
		return err
	}
	return c.performStop(ctx, len(entries), stop, id != "" && !stop.IsOwn())
}

// draftOfApproval returns the draft that the request approves, or nil if it has no approval.
func (c *cutover) draftOfApproval(entries []journal.Entry) (*Draft, error) {
	if c.req.Approval.Digest == "" {
		return nil, nil //nolint:nilnil // the draft is still to be made
	}
	if slices.ContainsFunc(entries, func(e journal.Entry) bool { return e.Act == journal.OpPlan && e.Plan == c.req.Approval.Digest }) {
		return nil, fmt.Errorf("%w: plan %s belongs to an earlier stop, and the job runs again", ErrApproval, c.req.Approval.Digest)
	}
	return c.approvedDraft(entries, c.req.Approval.Digest, "")
}

// prepareConnector completes a create that was interrupted, after which the connector may have no
// status yet, or a temporary config. It refuses a running connector that this migration did not create.
func (c *cutover) prepareConnector(ctx context.Context, entries []journal.Entry) error {
	m := c.m
	isCreate := func(e journal.Entry) bool { return e.Act == journal.OpCreate && e.Connector == m.cfg.Connector }
	endsWithCreate := len(entries) > 0 && isCreate(entries[len(entries)-1])
	if endsWithCreate && m.canCreate() && c.req.Until != StageDrafted {
		if _, err := m.Create(ctx); err != nil {
			return fmt.Errorf("the job keeps running: %w", err)
		}
	}
	if m.resource == nil && c.connectorRuns(ctx) && !slices.ContainsFunc(entries, isCreate) {
		return hint.Fix(fmt.Errorf("connector %s is already RUNNING, and this migration did not create it: the new connector needs another name", m.cfg.Connector), "change connector.name")
	}
	return nil
}

// A trial is the result of checking the running job, as if it had stopped at a recent savepoint.
type trial struct {
	request PlanRequest
	body    offsetmap.Body
	facts   preflight.Facts
}

// LogTrialSavepoint is the message of the log record whose attribute "location" names a trial savepoint
// of [Migration.Cutover]. Nothing deletes that savepoint, and nothing needs it after the cutover.
const LogTrialSavepoint = "trial savepoint"

// runTrial runs every check. A stop through the REST API always takes a trial savepoint, which also
// tests the directory for the final one.
func (c *cutover) runTrial(ctx context.Context) (t trial, err error) {
	c.m.groupWindow = 0 // a running job always commits
	c.m.stoppedByOthers = c.req.Stopper != nil
	t.request = c.req.PlanRequest
	t.request.Running, t.request.Judged = true, nil
	given := t.request.Snapshot != nil && c.req.Stopper != nil
	if !given {
		location, err := c.m.TakeSavepoint(ctx, c.m.flinkJob, c.req.SavepointDir)
		if err != nil {
			return t, err
		}
		c.m.log.InfoContext(ctx, LogTrialSavepoint, "location", withoutUser(location))
		t.request.Snapshot, err = c.req.Read(ctx, location)
		if err != nil {
			return t, unreadable("its trial savepoint "+withoutUser(location), err)
		}
	}
	if err := checkRecordable(t.request.Snapshot.Location); err != nil {
		return t, err
	}
	t.body, t.facts, err = c.m.draft(ctx, t.request)
	if err == nil && given {
		err = c.checkFinalIsReadable(ctx, t)
	}
	return t, err
}

// checkFinalIsReadable refuses a Stopper whose savepoint this program could not read. The given
// savepoint does not show that, because it may be a local copy.
func (c *cutover) checkFinalIsReadable(ctx context.Context, t trial) error {
	evidence, _ := t.facts.Flink.Get()
	checkpoints, _ := evidence.Checkpoints.Get()
	latest, _ := checkpoints.Savepoint.Get()
	original, _ := latest.Path.Get()
	dir := c.req.SavepointDir
	switch match := flinkrest.MatchLocation(original, t.request.Snapshot.Location); {
	case dir != "":
	case match == flinkrest.MatchPath:
		return nil
	case match == flinkrest.MatchName:
		if _, err := c.req.Read(ctx, original); err != nil {
			return unreadable("its latest savepoint "+withoutUser(original), err)
		}
		return nil
	default:
		if _, dir, _ = c.m.savepointsIn(ctx, ""); dir == "" { // only the Stopper knows the directory
			return nil
		}
	}
	// The directory is not a savepoint, so other errors are expected.
	if _, err := c.req.Read(ctx, dir); errors.Is(err, flinkstate.ErrUnsupported) || errors.Is(err, fs.ErrPermission) {
		return unreadable("the savepoint directory "+withoutUser(dir), err)
	}
	return nil
}

func unreadable(what string, err error) error {
	return hint.Fix(fmt.Errorf("the job keeps running, because %s cannot be read from here, and the final savepoint would not be readable either: %w", what, err),
		"set flink.savepointDir to a directory that this program can read; if there is a stop command, give it the same directory")
}

// newStop describes the stop for the journal. A stop through the REST API gets its own directory.
func (c *cutover) newStop(ctx context.Context, facts preflight.Facts, id string) (*journal.JobStop, error) {
	evidence, _ := facts.Flink.Get()
	stop := c.m.describeStop(ctx, evidence)
	own := c.req.Stopper == nil
	stop.ID, stop.REST, stop.Suspend = cmp.Or(id, stop.ID), own && c.m.operator == nil, own && c.m.operator != nil
	if !stop.REST {
		return stop, nil
	}
	_, dir, err := c.m.savepointsIn(ctx, c.req.SavepointDir)
	if err != nil {
		return nil, err
	}
	stop.Directory = strings.TrimSuffix(dir, "/") + "/flinkmm2-" + stop.ID[:8]
	return stop, nil
}

// chooseDraft sets c.Draft to the approved draft, which must still match. If there is none, it
// saves a new one.
func (c *cutover) chooseDraft(ctx context.Context, approved *Draft, now offsetmap.Body) (err error) {
	if approved == nil {
		c.Draft, err = c.saveDraft(ctx, now)
		return err
	}
	c.Draft = approved
	return c.checkMatchesDraft(now)
}

// confirm asks for an approval of the draft, unless the request has one.
func (c *cutover) confirm(ctx context.Context) error {
	if c.req.Approval.Digest != "" || c.req.Confirm == nil {
		return nil
	}
	approval, err := c.req.Confirm(ctx, c.Draft)
	c.req.Approval = approval
	if err != nil || approval == (Approval{}) {
		return err
	}
	return approval.checkDigest("draft", c.Draft.Digest)
}

// performStop journals and sends the stop, unless the journal has grown beyond the given number of entries.
func (c *cutover) performStop(ctx context.Context, entries int, stop *journal.JobStop, repeated bool) error {
	intent := journal.Entry{Act: journal.OpStopJob, Draft: c.Draft.Digest, Stop: stop, Approved: c.req.Approval.By}
	return c.m.performAfter(ctx, entries, intent, func(ctx context.Context) error {
		if err := c.m.sendStop(ctx, stop, c.req.Stopper, repeated); err != nil {
			return err
		}
		c.Savepoint = stop.Savepoint
		return nil
	})
}

// draft runs the checks for a running job, and returns the body of the plan that they allow.
func (m *Migration) draft(ctx context.Context, req PlanRequest) (offsetmap.Body, preflight.Facts, error) {
	ctx, end := m.beginStep(ctx, "preflight", nil)
	from, facts, report, err := m.preflight(ctx, req)
	err = cmp.Or(err, report.Err())
	if err != nil {
		end(err)
		return offsetmap.Body{}, facts, fmt.Errorf("the job keeps running, because the cutover would fail: %w", err)
	}
	body, err := m.planBody(req, from, facts, report)
	end(err)
	return body, facts, err
}

// createAndRecheck creates the connector and repeats the checks. Only now does the worker show
// the offsets that a deleted connector of the same name has left.
func (c *cutover) createAndRecheck(ctx context.Context, t trial) error {
	m := c.m
	if m.canCreate() {
		if _, err := m.Create(ctx); err != nil {
			return fmt.Errorf("the job keeps running: %w", err)
		}
	}
	if err := m.settleBeforeStop(ctx, c.Draft.Body); err != nil {
		return fmt.Errorf("the job keeps running: %w", err)
	}
	if m.now().Sub(t.facts.At) < freshFor {
		m.factsBeforeStop = &t.facts
	}
	body, facts, err := m.draft(ctx, t.request)
	if err != nil {
		return err
	}
	m.factsBeforeStop = &facts
	return c.checkMatchesDraft(body)
}

// checkMatchesDraft refuses before the stop if the approval would not cover the final plan.
func (c *cutover) checkMatchesDraft(now offsetmap.Body) error {
	if differs := c.Draft.Difference(now); differs != "" && c.req.Approval.Digest != "" {
		return fmt.Errorf("%w: the job keeps running, because %s: make and approve a new draft", ErrApproval, differs)
	}
	return nil
}

func (c *cutover) saveDraft(ctx context.Context, body offsetmap.Body) (*Draft, error) {
	draft, err := sealDraft(body)
	if err != nil {
		return nil, err
	}
	text, err := draft.Encode()
	if err != nil {
		return nil, err
	}
	if err := WriteFile(c.path(DraftFile(draft.Digest)), text); err != nil {
		return nil, err
	}
	return draft, c.m.record(ctx, journal.Entry{Act: journal.OpDraft, Draft: draft.Digest, Detail: fmt.Sprintf("%d partitions", len(body.Rows))}, nil)
}

// approvedDraft reads the draft with the digest, if it can still be approved. An approval is good
// for one stop, which may be the one that wrote the savepoint, and ends with a rollback.
func (c *cutover) approvedDraft(entries []journal.Entry, digest, savepoint string) (*Draft, error) {
	made := -1
	for i, e := range entries {
		if e.Act == journal.OpDraft && e.Draft == digest && e.Connector == c.m.cfg.Connector {
			made = i
		}
	}
	if made < 0 {
		return nil, fmt.Errorf("%w: %s is not the digest of a draft in the journal, or of the current plan", ErrApproval, digest)
	}
	for _, e := range entries[made:] {
		otherStop := e.Act == journal.OpStopJob && e.Phase == journal.PhaseDone && e.Stop != nil && flinkrest.MatchLocation(e.Stop.Savepoint, savepoint) == flinkrest.MatchNone
		if e.Connector == c.m.cfg.Connector && (otherStop || e.Act == journal.OpRollback) {
			return nil, fmt.Errorf("%w: draft %s belongs to an earlier cutover", ErrApproval, digest)
		}
	}
	var err error
	draft := c.checked
	if draft == nil || draft.Digest != digest {
		draft, err = ReadDraft(c.path(DraftFile(digest)))
		c.checked = draft
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrApproval, err)
	case !c.m.now().Before(draft.Body.ExpiresAt.Time):
		return nil, fmt.Errorf("%w: draft %s expired at %s", ErrApproval, digest, draft.Body.ExpiresAt)
	}
	return draft, c.req.Approval.checkDigest("draft", draft.Digest)
}

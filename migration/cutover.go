package migration

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/migration/internal/history"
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
	// Dir is an existing directory for the drafts, plan.json and positions.json. It is required,
	// and must be kept with the journal.
	Dir string

	// Stopper stops the job. By default, the job is stopped through the REST API of [WithFlink].
	Stopper Stopper
	// SavepointDir is where Flink writes savepoints that are requested through its REST API.
	// By default, the cluster's savepoint directory is used.
	SavepointDir string
	// StoppedAt is the final savepoint of a job that you have stopped yourself.
	StoppedAt string
	// Read reads a savepoint. By default, only local savepoints are read. Package stores reads
	// object stores.
	Read func(ctx context.Context, location string) (*flinkstate.Snapshot, error)

	// Approval has the digest of a draft or of the final plan. Without it, the cutover halts once
	// the offsets are written and read back.
	Approval Approval
	// Confirm, if not nil, receives the draft just before the stop, unless Approval is set. It may
	// return an approval of the draft. If it returns an error, the job is not stopped.
	Confirm func(context.Context, *Draft) (Approval, error)
	// Until ends the cutover at [StageDrafted] or [StageStarted]. By default, it ends with the proof.
	Until Stage
	// Watch configures the proof.
	Watch WatchOptions
}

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
	// Doubts are those of [Started], if this call started the connector.
	Doubts []offsetmap.Finding
	// Pause is nil unless this call started the connector, and saw it copy a record.
	Pause *journal.Pause
	Proof *Proof
}

// Cutover replaces the running Flink job with the connector. While the job runs, it runs every
// check, makes a [Draft] and creates the connector. It then stops the job with a savepoint, makes
// the plan, writes the offsets and reads them back. With an approval, it starts the connector and
// proves that no record was lost. Without one, it returns [StageApplied] and no error: call it
// again with the plan's digest.
//
// The approval of a draft starts the connector only if [Draft.Difference] finds no difference.
//
// Cutover can be interrupted at any point and called again. It continues from the journal, and
// never sends a second, different stop. It does not migrate later waves.
//
// The error is a [*StoppedError] if the job has stopped and nothing has copied records since. It
// wraps [ErrNotStopped] if the stop failed, and [ErrOutcomeUnknown] if the job may have stopped.
// Other errors are those of the single steps.
func (m *Migration) Cutover(ctx context.Context, req CutoverRequest) (*CutoverResult, error) {
	own := *m
	own.recent = &recentFacts{}
	own.cfg.Connect = &rememberingConnect{Connect: m.cfg.Connect}
	c := &cutover{m: &own, req: req}
	c.req.Observe, c.req.Running = true, false
	if c.req.Read == nil {
		c.req.Read = func(_ context.Context, location string) (*flinkstate.Snapshot, error) {
			return flinkstate.ReadDir(location, flinkstate.WithSinkFiles())
		}
	}
	err := c.run(ctx)
	if err == nil && c.Stage == StageStarted && req.Until != StageStarted {
		if c.Proof, err = m.Watch(ctx, c.Plan, req.Watch); err == nil {
			c.Stage = StageProven
		}
	}
	if err != nil && c.Savepoint != "" && req.Until != StageDrafted && !c.mayCopy(context.WithoutCancel(ctx), err) {
		err = &StoppedError{Savepoint: c.Savepoint, Err: err}
	}
	return &c.CutoverResult, err
}

// cutover is one call of [Migration.Cutover].
type cutover struct {
	CutoverResult
	m   *Migration // a copy, whose job and windows the cutover changes
	req CutoverRequest

	checked *Draft // read before the stop, so that the pause does not include the read
	held    heldLocks
	release func() // nil until the locks are held
}

func (c *cutover) run(ctx context.Context) error {
	switch req := c.req; {
	case req.Dir == "":
		return errors.New("the cutover needs a directory for its files")
	case len(req.Earlier) > 0:
		return errors.New("a later wave cannot be migrated in one step: follow docs/waves.md")
	case req.Until != "" && req.Until != StageDrafted && req.Until != StageStarted:
		return fmt.Errorf("a cutover cannot end at the stage %q", req.Until)
	case req.Approval != Approval{} && strings.TrimSpace(req.Approval.By) == "":
		return fmt.Errorf("%w: the approval has no name", ErrApproval)
	}
	defer func() {
		if c.release != nil {
			c.release()
		}
	}()
	stored, err := ReadPlan(filepath.Join(c.req.Dir, planFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	begun := false
	if stored != nil {
		h, _ := c.m.history(ctx, stored.Digest).Get()
		begun = h.Resumed && !h.RolledBack
	}
	if begun {
		if c.Plan = stored; stored.Body.Savepoint != nil {
			c.Savepoint = stored.Body.Savepoint.Location
		}
	} else if err := c.stopJob(ctx); err != nil || c.Stage == StageDrafted {
		return err
	}
	if c.req.Until == StageDrafted {
		return errors.New("there is no draft to make, because the job has already stopped: run the cutover to continue")
	}
	if ctx, err = c.lock(ctx); err != nil {
		return err
	}
	if !begun {
		if err := c.apply(ctx, stored); err != nil {
			return err
		}
	}
	return c.start(ctx)
}

// lock takes the locks, unless the cutover has them. They are kept from before the stop until
// the start, so that the pause includes no wait for a lock.
func (c *cutover) lock(ctx context.Context) (_ context.Context, err error) {
	if c.release != nil {
		return context.WithValue(ctx, heldKey{c.m}, c.held), nil
	}
	if ctx, c.release, err = c.m.lock(ctx); err != nil {
		return ctx, fmt.Errorf("cutover: %w", err)
	}
	c.held, _ = ctx.Value(heldKey{c.m}).(heldLocks)
	return ctx, nil
}

// mayCopy reports whether anything may have copied records since the stop, or may be about to.
// A job that is restarted from the savepoint would then duplicate them.
func (c *cutover) mayCopy(ctx context.Context, failure error) bool {
	var found []offsetmap.Finding
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](failure); ok {
		found = blocked.Findings
	} else if refusal, ok := errors.AsType[*RefusedError](failure); ok {
		found = refusal.Findings
	}
	copies := func(f offsetmap.Finding) bool {
		return preflight.JobRuns(f) || !f.Unmade && slices.Contains([]string{"connector/state", "journal/handed-back", "flink/stop-contradicted"}, f.Check)
	}
	entries, err := c.m.cfg.Journal.Read(ctx)
	if err != nil || slices.ContainsFunc(found, copies) || errors.Is(failure, lock.ErrLocked) || errors.Is(failure, lock.ErrLost) || errors.Is(failure, ErrConflict) {
		return true
	}
	for _, e := range slices.Backward(entries) {
		switch {
		case e.Connector != c.m.cfg.Connector:
		case e.Act == journal.OpResume && history.Replay(entries, e.Connector, e.Plan, false).Resumed:
			return true
		case e.Act == journal.OpStopJob && e.Phase == journal.PhaseBegin:
			return false
		}
	}
	return false
}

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
	if pending && !last.Stop.REST && req.Stopper != nil && m.now().Sub(last.At) >= freshFor {
		if state, _ := m.JobState(ctx); state.Running { // check again before anybody is asked to stop it
			m.flinkJob = state.Job
			return c.prepareAndStop(ctx, entries, last.Stop.ID)
		}
	}
	if pending && (last.Stop.REST || req.Until != StageDrafted) { // a Stopper may ask a person to stop the job
		stop := *last.Stop
		if err := m.sendStop(ctx, &stop, req.Stopper, true); !errors.Is(err, flinkrest.ErrNoSuchStop) {
			return c.endStop(ctx, journal.Entry{Act: journal.OpStopJob, Draft: last.Draft, Stop: &stop}, err)
		}
		id = stop.ID // the earlier request may still arrive
	}
	state, err := m.JobState(ctx)
	attested := req.Attestations.FlinkStopped != nil && req.Attestations.FlinkStopped.By != ""
	switch {
	case state.Running:
		m.flinkJob = state.Job
	case req.Snapshot != nil && attested:
		c.Savepoint = req.Snapshot.Location
		return nil // the plan's checks compare the attestation with Flink's answer
	case err != nil:
		return err
	case state.Savepoint != "":
		c.Savepoint = state.Savepoint
		return nil
	case m.flink != nil:
		return fmt.Errorf("job %s has ended without a savepoint: restart it, or set positions.savepoint to its last checkpoint and attest flinkStopped", m.flinkJob)
	case req.Stopper == nil:
		return errors.New("the cutover cannot stop the job: configure Flink's REST API, or give it another way to stop the job")
	}
	return c.prepareAndStop(ctx, entries, id)
}

// endStop records the result of a stop that an earlier cutover began. If the job has been
// submitted again since then, the cutover starts over with the new job.
func (c *cutover) endStop(ctx context.Context, e journal.Entry, result error) error {
	m := c.m
	if errors.Is(result, ErrNotStopped) {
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
	if last != nil && last.Phase == journal.PhaseDone && last.Stop.Savepoint == location {
		c.Savepoint = location
		return nil
	}
	snapshot, err := c.req.Read(ctx, c.req.StoppedAt)
	if err != nil {
		return fmt.Errorf("the final savepoint: %w", err)
	}
	if snapshot.Kind == flinkstate.KindSavepoint || snapshot.Kind == flinkstate.KindCheckpoint {
		return fmt.Errorf("%s was written as a %s, which does not stop the job: give the savepoint that flink stop printed", location, snapshot.Kind)
	}
	e := journal.Entry{Act: journal.OpStopJob, Stop: &journal.JobStop{ID: flinkrest.NewTriggerID()}}
	if pending {
		*e.Stop, e.Draft = *last.Stop, last.Draft
	}
	e.Stop.REST, e.Stop.Savepoint, c.Savepoint = false, location, location
	return c.m.record(ctx, e, nil)
}

// freshFor is how long the checks of a draft stand in for those that are skipped after the stop.
const freshFor = 5 * time.Minute

// prepareAndStop makes the draft, creates the connector and stops the job. The journal had
// the entries before when the job was found running. If id is not empty, it identifies a stop that was begun earlier.
func (c *cutover) prepareAndStop(ctx context.Context, before []journal.Entry, id string) (err error) {
	m := c.m
	var approved *Draft
	if digest := c.req.Approval.Digest; digest != "" {
		if approved, err = c.approvedDraft(before, digest, ""); err != nil {
			return err
		}
	}
	// After an interrupted create, the connector may have no status yet, or a temporary config.
	if n := len(before); n > 0 && before[n-1].Act == journal.OpCreate && before[n-1].Connector == m.cfg.Connector && m.connectorConfig != nil && c.req.Until != StageDrafted {
		if _, err := m.Create(ctx); err != nil {
			return fmt.Errorf("the job keeps running: %w", err)
		}
	}
	if c.connectorRuns(ctx) && !slices.ContainsFunc(before, func(e journal.Entry) bool { return e.Act == journal.OpCreate && e.Connector == m.cfg.Connector }) {
		return fmt.Errorf("connector %s is already RUNNING, and this migration did not create it: choose another connector.name", m.cfg.Connector)
	}
	m.groupWindow = 0 // a running job always commits
	running := c.req.PlanRequest
	running.Running, running.Judged = true, nil
	if running.Snapshot == nil || c.req.Stopper == nil { // this also tests the directory for the final savepoint
		location, err := m.TakeSavepoint(ctx, m.flinkJob, c.req.SavepointDir)
		if err != nil {
			return err
		}
		if running.Snapshot, err = c.req.Read(ctx, location); err != nil {
			return fmt.Errorf("the job keeps running, because its trial savepoint %s cannot be read from here: %w", withoutUser(location), err)
		}
	}
	if err := checkRecordable(running.Snapshot.Location); err != nil {
		return err
	}
	body, facts, err := m.draft(ctx, running)
	if err != nil {
		return err
	}
	evidence, _ := facts.Flink.Get()
	stop := m.describeStop(ctx, evidence)
	if stop.ID, stop.REST = cmp.Or(id, stop.ID), c.req.Stopper == nil; stop.REST {
		_, dir, err := m.savepointsIn(ctx, c.req.SavepointDir)
		if err != nil {
			return err
		}
		if !repeatsStops(stop.FlinkVersion) {
			return fmt.Errorf("a stop through the REST API cannot be repeated safely on Flink %s: set flink.stop to manual, or set flink.stopCommand", stop.FlinkVersion)
		}
		stop.Directory = strings.TrimSuffix(dir, "/") + "/flinkmm2-" + stop.ID[:8]
	}
	if c.Draft = approved; approved == nil {
		if c.Draft, err = c.saveDraft(ctx, body); err != nil {
			return err
		}
	}
	if err := c.checkMatchesDraft(body); err != nil {
		return err
	}
	if c.req.Until == StageDrafted {
		c.Stage = StageDrafted
		return nil
	}
	if approved == nil && c.req.Confirm != nil {
		if c.req.Approval, err = c.req.Confirm(ctx, c.Draft); err != nil {
			return err
		}
		if c.req.Approval != (Approval{}) {
			if err := c.req.Approval.checkDigest("draft", c.Draft.Digest); err != nil {
				return err
			}
		}
	}
	if ctx, err = c.lock(ctx); err != nil {
		return err
	}
	recheckErr := c.createAndRecheck(ctx, running, facts)
	entries, err := m.cfg.Journal.Read(ctx)
	if m.lastStop(entriesAfter(entries, len(before))) != nil { // the job may not keep running, as unfit says
		return fmt.Errorf("%w: another cutover has begun to stop the job", ErrConflict)
	}
	if err := cmp.Or(recheckErr, err); err != nil {
		return err
	}
	intent := journal.Entry{Act: journal.OpStopJob, Draft: c.Draft.Digest, Stop: stop, Approved: c.req.Approval.By}
	return m.performAfter(ctx, len(entries), intent, func(ctx context.Context) error {
		err := m.sendStop(ctx, stop, c.req.Stopper, id != "" && !stop.REST)
		if err == nil {
			c.Savepoint = stop.Savepoint
		}
		return err
	})
}

// draft runs the checks for a running job, and returns the body of the plan that they allow.
func (m *Migration) draft(ctx context.Context, req PlanRequest) (offsetmap.Body, preflight.Facts, error) {
	ctx, end := m.beginStep(ctx, "preflight", nil)
	from, facts, report, err := m.preflight(ctx, req)
	if err = cmp.Or(err, report.Err()); err != nil {
		end(err)
		return offsetmap.Body{}, facts, fmt.Errorf("the job keeps running, because the cutover would fail: %w", err)
	}
	body, err := m.planBody(req, from, facts, report)
	end(err)
	return body, facts, err
}

// createAndRecheck creates the connector and repeats the checks. Only now does the worker show
// the offsets that a deleted connector of the same name has left.
func (c *cutover) createAndRecheck(ctx context.Context, running PlanRequest, facts preflight.Facts) error {
	m := c.m
	if m.connectorConfig != nil {
		if _, err := m.Create(ctx); err != nil {
			return fmt.Errorf("the job keeps running: %w", err)
		}
	}
	if err := m.settleBeforeStop(ctx, c.Draft.Body); err != nil {
		return fmt.Errorf("the job keeps running: %w", err)
	}
	if m.now().Sub(facts.At) < freshFor {
		m.factsBeforeStop = &facts
	}
	body, facts, err := m.draft(ctx, running)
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
	if err := WriteFile(filepath.Join(c.req.Dir, DraftFile(draft.Digest)), text); err != nil {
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
		draft, err = ReadDraft(filepath.Join(c.req.Dir, DraftFile(digest)))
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

const (
	planFile      = "plan.json"
	positionsFile = "positions.json"
)

// apply makes the plan unless the stored one is still good, writes its offsets and reads them back.
func (c *cutover) apply(ctx context.Context, stored *offsetmap.Plan) error {
	m := c.m
	entries, err := m.cfg.Journal.Read(ctx)
	if err != nil {
		return err
	}
	if m.factsBeforeStop != nil && m.now().Sub(m.factsBeforeStop.At) >= freshFor { // the stop has taken long
		m.factsBeforeStop = nil
	}
	stop := m.stopOf(entries, c.Savepoint)
	justStopped := stop != nil && stop.Draft != "" && m.now().Sub(stop.At) < freshFor
	if justStopped { // the windows have passed before the stop
		m.window, m.groupWindow, m.rebalanceWindow = min(m.window, time.Millisecond), 0, min(m.rebalanceWindow, time.Millisecond)
	}
	if c.Plan = stored; !c.isPlanReusable(ctx, stored) {
		// A plan from the same second could have the digest of the one that it replaces.
		if now := m.now(); stored != nil && stored.Body.CreatedAt.Equal(offsetmap.At(now).Time) {
			if err := m.sleep(ctx, stored.Body.CreatedAt.Add(time.Second).Sub(now)); err != nil {
				return err
			}
		}
		if stop != nil && m.flink == nil && m.now().Sub(stop.At) >= freshFor && c.req.StoppedAt == "" {
			c.Savepoint = "" // the job may be copying
			return fmt.Errorf("the job was stopped at %s, and without flink.rest this program cannot see whether it was restarted since. "+
				"If it is still stopped, pass --savepoint %s. Otherwise stop it, and pass its new savepoint", offsetmap.At(stop.At), stop.Stop.Savepoint)
		}
		if c.Plan, err = c.plan(ctx, justStopped); err != nil {
			return err
		}
	} else if history.Replay(entries, m.cfg.Connector, stored.Digest, false).StartEnds != nil {
		return nil // the start has begun, and checks the offsets itself
	}
	m.rebalanceWindow = min(m.rebalanceWindow, time.Millisecond) // the plan has waited for it
	if _, err := m.Apply(ctx, c.Plan); err != nil {
		return err
	}
	_, err = m.Verify(ctx, c.Plan)
	return err
}

// isPlanReusable reports whether a stored plan is for this stop of the job, and may still be applied.
func (c *cutover) isPlanReusable(ctx context.Context, plan *offsetmap.Plan) bool {
	if plan == nil || plan.CheckExpiry(c.m.now()) != nil || !slices.Equal(plan.Body.Acceptances, c.req.Acceptances) {
		return false
	}
	if s := plan.Body.Savepoint; (s == nil) != (c.Savepoint == "") || s != nil && flinkrest.MatchLocation(c.Savepoint, s.Location) == flinkrest.MatchNone {
		return false
	}
	return !errors.Is(c.m.CheckApplicable(ctx, plan), ErrDrift)
}

// transientAfterStop lists the findings that a job which has just stopped resolves within moments.
var transientAfterStop = []string{
	"flink/job-running", "flink/sink-transactions", "flink/sink-transactions-open",
	"target/open-transaction", "target/other-writers", "source/offset-above-stable", "boundary/unproven", "attest/flink-stopped", "attest/sink-none",
}

// plan makes and stores the plan. Just after the stop, it waits for the settling findings to end.
func (c *cutover) plan(ctx context.Context, justStopped bool) (plan *offsetmap.Plan, err error) {
	m, req := c.m, c.req.PlanRequest
	if m.factsBeforeStop == nil && m.connectorConfig != nil { // somebody else has stopped the job, or a rollback has deleted the connector
		if _, err := m.Create(ctx); err != nil {
			return nil, err
		}
	}
	if c.Savepoint != "" {
		if req.Snapshot == nil || req.Snapshot.Location != c.Savepoint {
			if req.Snapshot, err = c.req.Read(ctx, c.Savepoint); err != nil {
				return nil, fmt.Errorf("the final savepoint: %w", err)
			}
		}
		if err := c.savePositions(ctx, req.Snapshot); err != nil {
			return nil, err
		}
	}
	deadline := m.now().Add(30 * time.Second)
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		mayWait := justStopped && m.now().Before(deadline)
		// This is much faster than a plan, so an exactly-once sink does not cost a second one.
		if err = nil; mayWait {
			err = offsetmap.Blocked(preflight.Probe{Target: m.cfg.Target.Admin, Sinks: req.Snapshot.Sinks}.SinksCommitted(ctx))
		}
		if err == nil {
			plan, err = m.MakePlan(ctx, req)
		}
		blocked, _ := errors.AsType[*offsetmap.BlockedError](err)
		if blocked == nil || !mayWait || slices.ContainsFunc(blocked.Findings, func(f offsetmap.Finding) bool { return !slices.Contains(transientAfterStop, f.Check) }) {
			break
		}
		m.log.DebugContext(ctx, "waiting for the stopped job to settle", "reason", blocked)
		if err := m.sleep(ctx, pause); err != nil {
			return nil, err
		}
	}
	if err != nil {
		return nil, err
	}
	m.sealed = plan
	return plan, ReplacePlan(filepath.Join(c.req.Dir, planFile), plan)
}

func (c *cutover) savePositions(ctx context.Context, s *flinkstate.Snapshot) error {
	text, err := Export(s).Encode()
	if err != nil {
		return err
	}
	if err := WriteFile(filepath.Join(c.req.Dir, positionsFile), text); err != nil {
		return err
	}
	return c.m.record(ctx, journal.Entry{Act: journal.OpPositions, File: jsonfile.SumText(sha256.Sum256(text))}, nil)
}

// ReplacePlan is like [WritePlan], but keeps the plan that it replaces in the same directory, as
// plan-HASH.json. That plan holds the backup of the offsets that it overwrote in Connect.
func ReplacePlan(path string, plan *offsetmap.Plan) error {
	before, err := userfile.ReadStored(path)
	if err == nil {
		sum := sha256.Sum256(before)
		err = WriteFile(filepath.Join(filepath.Dir(path), fmt.Sprintf("plan-%x.json", sum[:6])), before)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return WritePlan(path, plan)
}

func (c *cutover) connectorRuns(ctx context.Context) bool {
	status, _ := c.m.cfg.Connect.Status(ctx, c.m.cfg.Connector)
	return status.Connector.State == connectrest.StateRunning
}

// start resumes the connector if the approval covers the plan.
func (c *cutover) start(ctx context.Context) error {
	m, approval := c.m, c.req.Approval
	entries, err := m.cfg.Journal.Read(ctx)
	if err != nil {
		return err
	}
	resumed := slices.ContainsFunc(entries, func(e journal.Entry) bool {
		return e.Act == journal.OpResume && e.Phase == journal.PhaseDone && e.Plan == c.Plan.Digest
	})
	c.Stage = StageApplied
	if approval.Digest != "" && approval.Digest != c.Plan.Digest {
		draft, err := c.approvedDraft(entries, approval.Digest, c.Savepoint)
		if err != nil {
			c.Unapproved = err.Error()
		} else if c.Unapproved = draft.Difference(c.Plan.Body); c.Unapproved == "" {
			m.approvedDraft, approval.Digest = draft.Digest, c.Plan.Digest
		}
	}
	sent := history.Replay(entries, m.cfg.Connector, c.Plan.Digest, false).Resumed
	switch {
	case approval.Digest == c.Plan.Digest:
	case resumed:
		c.Stage, c.Unapproved = StageStarted, ""
		return nil
	case sent && c.connectorRuns(ctx): // only the checks after the resume are left of the approved start
		i := slices.IndexFunc(entries, func(e journal.Entry) bool { return e.Act == journal.OpResume && e.Plan == c.Plan.Digest })
		approval, c.Unapproved = Approval{Digest: c.Plan.Digest, By: entries[i].Approved}, ""
	default:
		return nil
	}
	var first *firstCopy
	if !sent {
		first = m.awaitFirstCopy(ctx, c.Plan)
		defer first.stop()
	}
	started, err := m.Start(ctx, c.Plan, approval)
	if err != nil {
		return err
	}
	c.Stage, c.Doubts = StageStarted, started.Doubts
	if c.Pause = first.pause(entries, m.stopOf(entries, c.Savepoint)); c.Pause != nil {
		return m.record(ctx, journal.Entry{Act: journal.OpFirstCopy, Plan: c.Plan.Digest, Pause: c.Pause, Lag: first.lag}, nil)
	}
	return nil
}

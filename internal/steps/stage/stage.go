package stage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Of returns the stage of a migration and its next step. The journal is one observation, and does not
// override the others. In each switch of this file, the first case that applies decides.
func Of(f Facts) Status {
	j := &judge{Facts: f}
	if f.Plan != nil {
		j.past = f.Journal.Plan(f.Plan.Digest)
	}
	if f.Live == nil {
		return Status{Next: j.nextAfterReview()}
	}
	j.h, _ = f.Live.History.Get()
	j.connector, _ = f.Live.Connector.Get()

	s := j.stage()
	s.Blockers = j.blockers(s.Goal)
	s.Why = append(s.Why, j.notes(s)...)
	s.Next = j.next(s)
	s.Next.Why += j.unfinishedDrain(s)
	s.IdleSince = j.idleSince(s)
	return s
}

// A judge holds the facts, and the parts of them that most rules need.
type judge struct {
	Facts
	past      *history.Plan    // nil without a plan
	h         engine.History   // the plan's history, without the failbacks of aborted waves
	connector engine.Connector // zero if it does not exist, or could not be read
}

func (j *judge) stopped() bool { return j.connector.State == "STOPPED" }

// cutoverPending reports whether a cutover has begun that has not made the plan, if there is one.
func (j *judge) cutoverPending() bool {
	v := j.Journal
	if v.Draft != nil || v.StopIsNew {
		return true
	}
	hasLastPlan := j.Plan != nil && v.LastOfPlan != nil && v.LastOfPlan.Plan == j.Plan.Digest
	return j.paused() && !hasLastPlan
}

// paused reports whether a cutover has stopped the job, and nothing has resumed copying since.
func (j *judge) paused() bool {
	v := j.Journal
	return v.Stop != nil && v.Progress.Stop > 0 && !v.Progress.Started && !v.ReturnedSinceStop()
}

// The stage.

func status(stage Stage, goal engine.Goal, format string, args ...any) Status {
	return Status{Stage: stage, Goal: goal, Why: []string{fmt.Sprintf(format, args...)}}
}

const returnedToFlink = "the plan was, or may have been, returned to Flink"

func (j *judge) stage() Status {
	h, c := j.h, j.connector
	absent := j.Live.Connector.IsAbsent()
	switch {
	case j.Plan != nil && j.Live.History.Err() != nil:
		return status(Unknown, "", "the journal could not be read: %v", j.Live.History.Err())
	case j.Live.Connector.Err() != nil:
		return status(Unknown, "", "could not read the connector's state: %v", j.Live.Connector.Err())
	case j.Live.Unread:
		return status(Unknown, "", "a server could not be read")
	case h.OtherStarted != "":
		return j.stageAfterOtherPlan()
	case absent && h.Deleted && h.RolledBack && h.ReturnedToFlink:
		return status(HandedBack, "", returnedToFlink)
	case absent && h.Deleted && h.RolledBack:
		return status(RolledBack, "", "the rollback deleted the connector that was created for the plan")
	case absent:
		return status(NoConnector, "", "the worker has no connector %s", j.Connector)
	case j.Plan == nil:
		return status(Created, "", "connector %s is %s, tasks: %d", j.Connector, c.State, c.Tasks)
	case j.awaitsWorker():
		return status(Unknown, "", "a cutover is in progress, and no worker has been assigned the connector yet")
	case h.RolledBack:
		return j.stageAfterRollback()
	case h.Restored:
		return status(Superseded, "", "a backup of the connector's offsets was restored later, perhaps only in part")
	case h.StartConflict:
		return status(Conflict, engine.Rollback, "the connector is %s, and another client changed its offsets before it was resumed", c.State)
	case h.Resumed && j.stopped():
		return j.stageWhenStopped()
	case h.Resumed:
		return status(Running, "", "the connector is %s, tasks: %d", c.State, c.Tasks)
	case !j.stopped():
		return status(Drifted, engine.Rollback, "the connector is %s, but the journal has no resume of the plan", c.State)
	default:
		return j.stageBeforeResume()
	}
}

// awaitsWorker reports whether a cutover has just created or configured the connector. Without tasks,
// its state is no sign of a run.
func (j *judge) awaitsWorker() bool {
	v := j.Journal
	inCutover := v.Draft != nil || v.Progress.Stop > 0
	return inCutover && !v.Progress.Started && j.connector == engine.Connector{State: "UNASSIGNED"}
}

// stageAfterOtherPlan is for a connector that was resumed for another plan after this one was made.
func (j *judge) stageAfterOtherPlan() Status {
	h := j.h
	earlierWave := engine.EarlierResumed(j.Plan, h)
	adopted := h.OtherIncludesPlan && h.Resumed
	switch {
	case h.RolledBack && h.ReturnedToFlink:
		return status(HandedBack, "", "%s, and the connector was later resumed for plan %s", returnedToFlink, h.OtherStarted)
	case h.RollbackDone && earlierWave:
		return j.stageAfterRollback()
	case h.RolledBack && earlierWave:
		return status(RolledBack, engine.Rollback, "the plan has not been returned to Flink yet, and an earlier wave of topics (plan %s) was resumed: "+
			"stop that wave, return this plan to Flink, then resume that wave", h.OtherStarted)
	case h.RolledBack:
		return status(RolledBack, "", "the plan was rolled back, and the connector was later resumed for plan %s", h.OtherStarted)
	case adopted:
		return status(Adopted, "", "plan %s, which lists this plan as an earlier wave of topics, was started later; the connector is %s",
			h.OtherStarted, j.connector.State)
	default:
		return status(Superseded, "", "plan %s was started on the connector later", h.OtherStarted)
	}
}

func (j *judge) stageAfterRollback() Status {
	switch h, state := j.h, j.connector.State; {
	case !j.stopped() && h.ReturnedToFlink:
		return status(Drifted, engine.Rollback, returnedToFlink+", but the connector is %s: the target may have two writers", state)
	case !j.stopped():
		return status(Drifted, engine.Rollback, "the plan was rolled back, but the connector is %s", state)
	case h.ReturnedToFlink:
		return status(HandedBack, "", returnedToFlink)
	case !h.RollbackDone:
		return status(RollingBack, engine.Rollback, "a rollback began, but the journal does not show that it completed")
	case h.Stopped:
		return status(RolledBack, "", "the connector ran and is now STOPPED; the journal does not show that the rollback offsets were handed over")
	default:
		return status(RolledBack, "", "the plan was rolled back before its start")
	}
}

// stageWhenStopped is for a STOPPED connector whose resume was, or was about to be, sent.
func (j *judge) stageWhenStopped() Status {
	h := j.h
	switch ran, err := j.signOfRun(); {
	case h.Stopped:
		return status(Stopped, engine.Rollback, "a stop was sent, and the connector is STOPPED")
	case h.StoppedForWave:
		return status(Halted, engine.Continue, "the connector was stopped to add another wave of topics, and is STOPPED")
	case h.ResumedSinceStop && h.ResumedFrom != nil:
		return status(Halted, engine.Continue,
			"this plan's topics were to be resumed, but the connector is still STOPPED for another wave of topics: the resume request may not have arrived")
	case err != nil:
		return status(Unknown, "", "a resume began and the connector is STOPPED; could not determine whether it ran: %v", err)
	case ran != "" && j.Live.JustResumed:
		return status(Unknown, "", "the connector has just been resumed, and the worker still reported it as STOPPED: %s", ran)
	case ran != "":
		return status(Stopped, engine.Rollback, "a resume began and the connector is STOPPED: %s", ran)
	default:
		return status(Started, engine.Start, "a resume began and the connector is STOPPED; there is no sign that it ran")
	}
}

// signOfRun returns the evidence that the connector has run since the start was recorded, or "".
func (j *judge) signOfRun() (string, error) {
	stored, ok := j.Live.Stored.Get()
	if !ok {
		return "", fmt.Errorf("the connector's offsets: %w", engine.WhyMissing(j.Live.Stored))
	}
	for _, r := range j.Plan.Diff(stored.Offsets).Rows {
		if r.Standing != offsetmap.AsPlanned {
			return r.String(), nil
		}
	}
	return engine.WrittenSince(j.Plan, j.Live.Observed)
}

// stageBeforeResume is for a STOPPED connector that the plan has not resumed.
func (j *judge) stageBeforeResume() Status {
	if refusal := engine.JournalRefusal(j.Live.History); refusal != nil {
		s := Status{Stage: Superseded}
		for _, f := range refusal.Findings {
			s.Why = append(s.Why, f.Detail)
		}
		return s
	}
	stored, read := j.Live.Stored.Get()
	grown, err := engine.WrittenSince(j.Plan, j.Live.Observed)
	switch {
	case !read:
		return status(Unknown, "", "could not read the connector's offsets: %v", engine.WhyMissing(j.Live.Stored))
	case len(stored.Foreign) > 0:
		return status(Drifted, "", "Connect stores an offset entry that does not belong to source alias %q: %s", j.Plan.Body.Connector.SourceAlias, stored.Foreign[0])
	case grown != "" && j.cutoverPending():
		return status(Superseded, "", "the Flink job has run since the plan was made: %s", grown)
	case grown != "" && j.paused(): // a new plan continues the cutover, and its checks notice a run of the connector
		return status(Drifted, "", "another producer has written to the target since the plan was made: %s", grown)
	case grown != "":
		return status(Drifted, engine.Rollback, "%s; the journal has no resume of the plan", grown)
	}
	written, left := 0, 0
	for _, r := range j.Plan.Diff(stored.Offsets).Rows {
		switch {
		case r.Standing == offsetmap.AsBackup:
			left++
		case r.Standing != offsetmap.AsPlanned:
			return status(Drifted, "", "%s", r)
		case r.Planned != r.Backup:
			written++
		}
	}
	of := fmt.Sprintf("%d of %d offsets that the plan changes are written", written, written+left)
	switch {
	case err != nil:
		return status(Unknown, "", "%s; could not determine whether the target has new records: %v", of, err)
	case j.h.StartEnds != nil:
		return status(Started, engine.Start, "a start was recorded, but no resume began; %s", of)
	case left == 0:
		return status(Applied, engine.Start, "%s", of)
	case written > 0 || j.h.Written:
		return status(Applying, engine.Apply, "%s", of)
	default:
		return status(Planned, engine.Apply, "%s", of)
	}
}

// blockers returns the findings that would refuse the goal, which may be empty.
func (j *judge) blockers(goal engine.Goal) []offsetmap.Finding {
	seen := j.Live.Observed
	switch goal {
	case "":
		return nil
	case engine.Continue:
		seen.Flink = j.Live.FlinkForWave
	}
	if refusal := engine.Next(goal, j.Plan, seen).Refusal; refusal != nil {
		return refusal.Findings
	}
	return nil
}

// notes returns the observations that matter, although they do not decide the stage.
func (j *judge) notes(s Status) (notes []string) {
	if last := j.Journal.LastOfPlan; j.Plan == nil && last != nil {
		notes = append(notes, fmt.Sprintf("the journal has plan %s (last operation: %s at %s); the plan file is needed to show its progress",
			last.Plan, last.Act, offsetmap.At(last.At)))
	}
	if j.awaitsCutover(s) {
		why, _ := j.pendingCutover()
		notes = append(notes, why)
	}
	return notes
}

// unfinishedDrain returns what the next step's reason has to add about a drain, or "".
func (j *judge) unfinishedDrain(s Status) string {
	drain := j.Journal.Drain
	waits := s.Stage == Applied || s.Stage == RollingBack
	switch {
	case drain == nil || !waits || drain.Phase == journal.PhaseDone:
		return ""
	case drain.Phase == journal.PhaseBegin:
		return fmt.Sprintf(". The drain began to wait for the target's consumers at %s", offsetmap.At(drain.At))
	default:
		return fmt.Sprintf(". The drain has halted: %s. It waits again, unless you waive %s", drain.Detail, checkid.BoundaryDrain)
	}
}

// idleSince returns since when nothing has been copying, or the zero time.
func (j *judge) idleSince(s Status) time.Time {
	idle := j.stopped() || j.connector.State == "PAUSED" || j.Live.Connector.IsAbsent()
	if j.Live.Connector.Err() != nil || j.awaitsWorker() { // the pause continues while the worker is silent
		idle = !j.Journal.Progress.Started
	}
	mayHaveRun := s.Stage == Stopped || s.Stage == Unknown
	switch {
	case !idle, j.Live.JobRuns,
		mayHaveRun && j.h.ResumePending && !j.h.Stopped: // the journal does not show whether the pause has ended
		return time.Time{}
	case s.Stage == Stopped: // another client may have stopped the connector, at an unknown time
		return cmp.Or(j.Journal.IdleSince, j.Live.Now)
	default:
		return j.Journal.IdleSince
	}
}

// The next step.

// step returns a step whose arguments have no spaces.
func step(command, why string) Step { return Step{strings.Fields(command), why} }

const (
	replan         = "plan --replace"
	restartedSince = "the job has been restarted since its stop, so another cutover needs a new draft"
)

func (j *judge) next(s Status) Step {
	switch {
	case s.Stage == Conflict:
		return step("rollback", "roll back now: records before the connector's offset may never be copied")
	case j.awaitsCutover(s):
		_, next := j.pendingCutover()
		return next
	case j.paused() && j.Live.JobRuns && j.stopped() && s.Goal != engine.Rollback:
		return step("cutover --dry-run", restartedSince)
	}
	switch s.Stage {
	case NoConnector:
		return j.nextWithoutConnector()
	case Created:
		return step("plan", "there is no plan yet")
	case Planned, Applying, Applied, Started:
		return j.nextInPause(s)
	case Running:
		return step("watch", "the connector is running, but the copy is not proven yet")
	case Stopped:
		return step("rollback", "the plan was already started and cannot be started again")
	case Adopted:
		return step("watch", "to prove this plan's records; for other steps, see the status of the later plan")
	case Halted:
		if config, known := j.Live.Config.Get(); known && len(j.Live.AbortedTopics) > 0 && config != j.h.ConfigOf(j.Plan) {
			return step("widen", "a later wave of topics was aborted: use this wave's config, then the continue command; "+
				"or plan the later wave again (docs/special-jobs.md#migrate-in-waves)")
		}
		return s.unlessBlocked("continue --digest "+j.Plan.Digest, replan,
			"only if you abort the next wave of topics; otherwise plan that wave (docs/special-jobs.md#migrate-in-waves)")
	case RollingBack:
		return s.unlessBlocked("rollback", "rollback", "with the same flags as before, to finish the rollback unless it is still running")
	case RolledBack:
		return j.nextAfterRollback()
	case HandedBack:
		if len(j.Plan.Body.Earlier) > 0 && j.stopped() {
			return step("widen", "this wave of topics was returned to Flink, and the earlier waves are stopped: "+
				"use the previous wave's config, then the continue command")
		}
		return step("", "the offsets were returned to Flink, so start the job if nothing copies its topics; another cutover needs a new draft or plan")
	case Superseded:
		return step(replan, "the plan can no longer be applied or started")
	case Drifted:
		if s.Goal == engine.Rollback {
			return s.unlessBlocked("rollback", "rollback", "to stop the connector and show how to resume "+history.Predecessor(j.Plan.Body)+
				"; first find out who resumed the connector or is writing to the target")
		}
		return step(replan, "first find out who made the change")
	default:
		return step("status", "in a moment, or after you fix the cause of any read errors")
	}
}

// unlessBlocked returns the step with the command, unless findings would refuse it.
func (s Status) unlessBlocked(command, otherwise, why string) Step {
	name, _, _ := strings.Cut(command, " ")
	switch {
	case len(s.Blockers) == 0:
		return step(command, why)
	case !slices.ContainsFunc(s.Blockers, func(f offsetmap.Finding) bool { return !f.Unmade }):
		return step("status", "after you fix the checks that could not run; until then "+name+" would be refused")
	default:
		return step(otherwise, name+" would be refused: fix the findings, or make a new plan")
	}
}

func (j *judge) nextWithoutConnector() Step {
	switch files := j.Files; {
	case j.Plan != nil:
		return step("create", "then make a new plan, because the plan's connector no longer exists")
	case files != nil && files.NewCopy:
		return step("update --dry-run", "to start the new copy")
	case files != nil && files.NoJob:
		return step("", "the files name neither a job to replace nor the start of a new copy: set connector.start, or check connector.name")
	case files == nil || files.StopAttested:
		return step("create", "to create the connector in the STOPPED state")
	case files.InSet && files.FromSavepoint:
		return step("cutover --dry-run", "to draft the cutover of every job that still runs")
	case j.Live.JobRuns && files.FromSavepoint:
		return step("cutover --dry-run", "to check and draft the cutover while the job runs")
	case files.Strimzi:
		return step("preflight", "the checks can run while the old job runs")
	case !files.Rehearsed:
		return step("rehearse", "a rehearsal tries the migration while the old job runs")
	case files.FromSavepoint:
		return step("cutover --dry-run", "the rehearsal has passed")
	default:
		return step("run", "the rehearsal has passed")
	}
}

// awaitsCutover reports whether the next step is that of a cutover which has not made the plan, if there is one.
func (j *judge) awaitsCutover(s Status) bool {
	notCopying := []Stage{NoConnector, Created, Planned, Applying, Applied, RolledBack, HandedBack, Superseded}
	return slices.Contains(notCopying, s.Stage) && j.cutoverPending()
}

// pendingCutover says how far such a cutover has come, and how to continue it.
func (j *judge) pendingCutover() (why string, next Step) {
	if draft := j.Journal.Draft; draft != nil {
		why = fmt.Sprintf("draft %s was made at %s, while the Flink job was running", draft.Draft, offsetmap.At(draft.At))
		switch {
		case j.Files == nil:
			return why, step("cutover", "to stop the job and switch to the connector")
		case j.Files.DraftValid: // there is no digest to paste, because an approval follows a review
			return why, step("cutover --approve DIGEST",
				"the draft is not approved yet; review it, then give its digest as DIGEST to stop the job and switch to the connector")
		default:
			return why, step("cutover --dry-run", "the last draft has expired or cannot be read")
		}
	}
	stop := j.Journal.Stop
	switch at := offsetmap.At(stop.At); j.Journal.StopState {
	case history.StopDone:
		if request := j.Journal.StopRequest; request != nil && stop.Stop.IsOwn() { // a later process may have recorded the result
			at = offsetmap.At(request.At)
		}
		why = fmt.Sprintf("the Flink job was stopped at %s with savepoint %s, and the connector has not been started", at, stop.Stop.Savepoint)
		if j.Live.JobRuns {
			return why, step("cutover --dry-run", restartedSince)
		}
		return why, j.sameCutover("to continue, because nothing is being copied; or restart the Flink job from that savepoint")
	case history.JobFailed:
		why = fmt.Sprintf("the Flink job failed during its stop at %s, and nothing is copied until it is restarted from %s", at, stop.Stop.RestartFrom)
		return why, step("cutover", "after you have restarted the job")
	case history.StopFailed:
		why = fmt.Sprintf("the stop of the Flink job failed at %s: %s", at, stop.Detail)
		return why, step("cutover", "to try again, after you fix the cause")
	default:
		why = fmt.Sprintf("the Flink job may have stopped: the journal has no result of the stop at %s", at)
		return why, j.sameCutover("to wait for the result of that stop")
	}
}

// approved reports whether the last stop was requested with an approval that is still valid. Without the
// files, only the cutover itself can find that it is not.
func (j *judge) approved() bool {
	request := j.Journal.StopRequest
	filesAgree := j.Files == nil || j.Files.ApprovalValid
	return request != nil && request.Approved != "" && filesAgree
}

// sameCutover returns the command that began the last stop.
func (j *judge) sameCutover(why string) Step {
	if request := j.Journal.StopRequest; j.approved() {
		return Step{[]string{"cutover", "--approve", request.Draft, "--by", request.Approved}, why}
	}
	return step("cutover", why)
}

// nextInPause is for a plan that has not begun to copy.
func (j *judge) nextInPause(s Status) Step {
	ofCutover := j.Journal.StopRequest != nil && j.Journal.StoppedFor(j.Plan) && !j.Live.JobRuns
	needsNoApproval := s.Goal == engine.Apply || j.approved()
	switch {
	case ofCutover && needsNoApproval && len(s.Blockers) > 0:
		return j.sameCutover("to continue after you fix the findings, because nothing is being copied")
	case ofCutover && needsNoApproval:
		return j.sameCutover("to continue the cutover unless it is still running, because nothing is being copied")
	case s.Goal == engine.Apply:
		return s.unlessBlocked("apply", replan, "to write the remaining offsets")
	case s.Stage == Applied && j.Files != nil && len(s.Blockers) == 0: // there is no digest to paste, because an approval follows a review
		return step("show", "MirrorMaker 2 is not copying yet; review the plan, then start it with the digest that the show command prints")
	default:
		return s.unlessBlocked("start --digest "+j.Plan.Digest, replan, "everything matches the plan; the start needs your approval")
	}
}

// nextAfterReview is for a person who has just read the plan. It needs only the journal.
func (j *judge) nextAfterReview() Step {
	switch {
	case j.past.Start != nil:
		return step("status", "the plan was already started")
	case j.past.Verified:
		return step("start --digest "+j.Plan.Digest, "the start needs your approval")
	default:
		return step("apply", "to write the offsets")
	}
}

// AfterProof returns the next step of a migration whose copy is proven. It needs only the plan and the files.
func AfterProof(f Facts) Step {
	optional, done := "the migration is done, and this sign-off is optional", "the migration is done,"
	if len(preflight.NotReplaced(f.Plan.Body.Findings)) > 0 {
		optional = "the copy is proven, but only part of the job is replaced; this sign-off is optional"
		done = "only part of the job is replaced, and that part was"
	}
	files := f.Files
	if files == nil {
		return step("accept", optional)
	}
	const afterRestart = "watch --after-restart"
	restart := files.RestartOutcome
	untested := restart == "" && !files.RestartAttested
	switch {
	case restart == history.OutcomeRestartNotProven && !files.RestartAttested:
		return step(afterRestart, "the proof of the restart ended with "+restart+"; if the restart cannot be proven, attest it under acceptance.restart")
	case restart != "" && restart != history.OutcomeRestartNotProven && !history.IsSuccess(restart):
		return step(afterRestart, "the proof of the restart ended with "+restart)
	case untested && files.RestartMarked:
		return step(afterRestart, "a restart was marked; restart the workers one by one first")
	case !files.SignedOff.IsZero():
		return step("", fmt.Sprintf("%s accepted at %s; keep its report, its evidence and the savepoint until the rollback window has passed",
			done, offsetmap.At(files.SignedOff)))
	case untested && files.InSet: // a row has no room for what the sign-off needs first
		return step("", "there is nothing to do")
	case untested:
		return step("accept", optional+"; the sign-off needs a restart test first (watch --mark-restart, restart the workers, watch --after-restart), "+
			"or an attestation under acceptance.restart")
	default:
		return step("accept", optional)
	}
}

func (j *judge) nextAfterRollback() Step {
	neverRan := !j.h.Resumed && !j.h.Stopped && len(j.Plan.Body.Earlier) == 0
	switch other := j.h.OtherStarted; {
	case other != "" && !engine.EarlierResumed(j.Plan, j.h):
		return step("", "for the next step, see the status of plan "+other)
	case j.Plan.Body.Predecessor != nil:
		return step("rollback", "to show again how to resume "+history.Predecessor(j.Plan.Body))
	case neverRan:
		return step("", "the connector never ran, so start the job where it stopped if nothing copies its topics; another cutover needs a new draft or plan")
	default:
		return step("rollback", "to show again how to resume Flink; "+
			"if the connector has run, add --commit-group, --rewrite-savepoint or --form to return the offsets to Flink")
	}
}

// Acknowledge is the step after a proof that has counted too many duplicates.
func Acknowledge(counted int64) Step {
	return step(fmt.Sprintf("watch --acknowledge-duplicates %d --reason WHY", counted),
		"if the old job does not run again and the consumers tolerate the duplicates; otherwise roll back")
}

// Unprovable is the step after a proof in which records were gone before they were compared.
func Unprovable() Step {
	return step("report", "another comparison cannot check records that are gone, unless it resumes from a checkpoint that has them (watch --resume); "+
		"check the unprovable partitions against the consumers' or producers' own data, and decide whether to keep the connector running without a proof")
}

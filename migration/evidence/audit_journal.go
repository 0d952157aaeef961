package evidence

import (
	"cmp"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// auditSkew is how far the clocks of a journal's writers may differ.
const auditSkew = 5 * time.Minute

// timeline is the plan's history according to the journal.
type timeline struct {
	returned bool // the job was, or may have been, given its offsets
	// Each is the last such entry, except start, which is the first. Each is nil if there was
	// none.
	planned, start, applied, resumed, rollback *journal.Entry
	firstResume                                *journal.Entry // the first resume; a later one resumes the stopped wave
	stoppedForWave                             bool           // stopped for another wave since the last resume
	restored                                   *journal.Entry // a backup was restored, which supersedes the plan
	laterStop                                  *journal.Entry // the job was stopped with another savepoint after the plan was made
	startEnds                                  history.Ends
	stopRecord                                 history.StopRecord
	writes                                     []journal.Entry
	unfinished                                 map[string]string // operations whose last entry has no outcome
	startedBefore                              bool              // the rollback began after a resume
	fileHashes                                 map[string]bool   // SHA-256 of files that entries name
	rollbackFile                               string            // the hash of the last rollback's file
}

// journalPoint reads the journal.
func (a *audit) journalPoint() {
	content := a.require(RoleJournal, "journal")
	if content == nil {
		return
	}
	entries, err := journal.Parse(content)
	if err != nil {
		a.addViolation("%v", err)
		return
	}
	a.entries = entries
	unchained := 0
	for i, e := range entries {
		if e.Prev == "" {
			unchained++
		}
		if i > 0 && entries[i-1].At.Sub(e.At) > auditSkew {
			a.addUnknown("journal entry %d is %s earlier than the one before it: a clock was wrong", i+1, entries[i-1].At.Sub(e.At).Round(time.Second))
		}
	}
	switch {
	case len(entries) == 0:
		a.addUnknown("the journal has no entry")
	case unchained > 0:
		a.addUnknown("the first %d of %d entries cannot be verified: they have no digest of the preceding lines", unchained, len(entries))
	default:
		a.addEvidence("%s from %s to %s, each with the digest of all preceding lines",
			english.Phrase(len(entries), "entry", "entries"), entries[0].At, entries[len(entries)-1].At)
	}
	if len(content) > 0 && content[len(content)-1] != '\n' {
		a.addUnknown("the journal's last line was truncated by a crash")
	}
}

// orderPoint checks that the plan's operations ran in an order that the engine allows.
func (a *audit) orderPoint() {
	a.unfinished, a.fileHashes = map[string]string{}, map[string]bool{}
	for i := range a.entries {
		e := &a.entries[i]
		if e.Connector != a.connector {
			continue
		}
		if e.Act == journal.OpRollback && e.Plan == a.plan.Digest && e.File != "" {
			delete(a.fileHashes, a.rollbackFile) // a later rollback may have found another C'
			a.rollbackFile = e.File
		}
		if e.File != "" {
			a.fileHashes[e.File] = true
		}
		if e.Act == journal.OpRestoreBackup && a.planned != nil && !a.stopRecord.KeepsPlanValid(e, a.startEnds) {
			a.restored = e // even a failed restore may have written some offsets
		}
		a.stopRecord.Add(e)
		if e.Act == journal.OpStopJob {
			a.addStop(i+1, e)
		}
		if e.Plan == a.plan.Digest {
			a.add(i+1, e)
		} else if e.Act == journal.OpResume && e.Phase != journal.PhaseFailed && a.planned != nil && a.resumed == nil && a.rollback == nil {
			a.addUnknown("journal entry %d resumed the connector for plan %s after this plan was made, so this plan cannot be started", i+1, e.Plan)
		}
	}
	for op, why := range collect.InOrder(a.unfinished) {
		a.addUnknown("%s: %s", op, why)
	}
	if a.planned == nil {
		a.addUnknown("the journal does not record that the plan was made")
	} else if want := history.SavepointID(a.plan.Body.Savepoint); a.planned.Savepoint != want {
		a.addViolation("the journal says that the plan was made from savepoint %q, but the plan says %q", a.planned.Savepoint, want)
	}
	a.checkStops()
	for _, step := range []struct {
		what string
		e    *journal.Entry
	}{{"planned", a.planned}, {"applied", a.applied}, {"target end offsets recorded", a.start}, {"resumed", a.firstResume}, {"rolled back", a.rollback}} {
		if step.e != nil {
			a.addEvidence("%s at %s by %s", step.what, step.e.At, journal.Actor(step.e))
		}
	}
}

// add checks the next operation against the earlier ones.
func (a *audit) add(n int, e *journal.Entry) {
	switch e.Phase {
	case journal.PhaseBegin:
		a.unfinished[e.Act] = fmt.Sprintf("journal entry %d begins the operation, but no entry records its outcome", n)
	case journal.PhaseUnknown:
		a.unfinished[e.Act] = fmt.Sprintf("journal entry %d says that the outcome is unknown", n)
	default:
		delete(a.unfinished, e.Act)
	}
	for _, waived := range e.Accepted {
		if waived.Accepted == nil {
			a.addViolation("entry %d: %s despite %s %s, with no record of who waived it", n, e.Act, waived.Check, waived.Scope)
			continue
		}
		a.addEvidence("entry %d: %s at %s despite %s %s, waived by %s: %s", n, e.Act, e.At, waived.Check, waived.Scope, waived.Accepted.By, waived.Accepted.Reason)
	}
	if e.Act == journal.OpConflict {
		a.addViolation("entry %d: the check after the resume found that another client had written first: %s", n, e.Detail)
	}
	if e.Act == journal.OpFirstCopy && a.resumed == nil {
		a.addViolation("entry %d: the first copied record was seen before the connector was resumed", n)
	}
	onlyReads := history.IsReadOnly(e.Act) && e.Act != journal.OpPlan
	if onlyReads || e.Phase == journal.PhaseFailed {
		return
	}
	if e.CancelsRollback && a.resumed != nil && !a.returned {
		a.rollback = nil
		if e.Phase == journal.PhaseDone {
			a.addEvidence("entry %d: the rollback was canceled, approved by %s", n, e.Approved)
		}
		return
	}
	a.returned = a.returned || history.IsFailback(e.Act)
	forward := e.Act == journal.OpApply || e.Act == journal.OpStart || e.Act == journal.OpResume
	partOfRollback := e.Act == journal.OpRestore || e.Act == journal.OpDelete
	switch {
	case e.Act != journal.OpPlan && a.planned == nil:
		a.addViolation("entry %d: %s before the plan was made", n, e.Act)
	case forward && a.rollback != nil:
		a.addViolation("entry %d: %s after the rollback began at %s", n, e.Act, a.rollback.At)
	case forward && a.restored != nil:
		a.addViolation("entry %d: %s after a backup was restored at %s", n, e.Act, a.restored.At)
	case forward && a.laterStop != nil:
		a.addViolation("entry %d: %s, although the Flink job ran until %s, after the plan was made", n, e.Act, a.laterStop.At)
	case forward && e.Phase == journal.PhaseBegin && !a.resumesStoppedWave(e) && !e.At.Before(a.plan.Body.ExpiresAt.Add(auditSkew)):
		a.addViolation("entry %d: %s at %s, but the plan expired at %s", n, e.Act, e.At, a.plan.Body.ExpiresAt)
	case e.Act == journal.OpApply && a.resumed != nil:
		a.addViolation("entry %d: the plan was applied after the start at %s", n, a.resumed.At)
	case e.Act == journal.OpStart && len(a.writes) == 0 && len(changingWrites(a.plan)) > 0:
		a.addViolation("entry %d: the connector was started before the plan was applied", n)
	case e.Act == journal.OpResume && a.start == nil:
		a.addViolation("entry %d: the connector was resumed before the target end offsets were recorded", n)
	case partOfRollback && a.rollback == nil:
		a.addViolation("entry %d: %s without a rollback", n, e.Act)
	case history.IsFailback(e.Act) && !a.mayReturnToFlink(e.Form):
		a.addViolation("entry %d: %s before the rollback completed", n, e.Act)
	}
	switch e.Act {
	case journal.OpPlan:
		a.planned, a.laterStop = e, nil
	case journal.OpApply:
		switch e.Phase {
		case journal.PhaseBegin:
			a.writes = append(a.writes, *e)
		case journal.PhaseDone:
			a.applied = e
		}
	case journal.OpStart:
		if a.start == nil { // a second start reuses the first record
			a.start, a.startEnds = e, history.EndsOf(e.Ends)
		}
		delete(a.unfinished, journal.OpApply) // a start requires that Connect stores the plan's offsets
	case journal.OpStop: // also for a connector that another client resumed
		a.startedBefore = true
	case journal.OpResume:
		a.firstResume = cmp.Or(a.firstResume, e)
		a.resumed = e
		a.stoppedForWave = a.stoppedForWave && e.Phase == journal.PhaseBegin
	case journal.OpReconfigureStop, journal.OpReconfigure:
		a.stoppedForWave = true
	case journal.OpRollback:
		if a.rollback == nil {
			a.startedBefore = a.resumed != nil
		}
		a.rollback = e
	}
}

// resumesStoppedWave reports whether an entry resumes a stopped wave. The plan's expiry does not apply
// then, because the wave has already run.
func (a *audit) resumesStoppedWave(e *journal.Entry) bool {
	return e.Act == journal.OpResume && a.firstResume != nil && (a.stoppedForWave || len(e.From) > 0)
}

// mayReturnToFlink reports whether the rollback has come far enough for a failback. The old savepoint needs
// no rollback offsets.
func (a *audit) mayReturnToFlink(form journal.FailbackMode) bool {
	return a.rollback != nil && (a.rollback.Phase == journal.PhaseDone || form == journal.FormOldSavepoint)
}

package evidence

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// auditSkew is how far the clocks of a journal's writers may differ.
const auditSkew = 5 * time.Minute

// timeline is the plan's history according to the journal.
type timeline struct {
	// Each is the last such entry, except start, which is the first. Each is nil if there was
	// none.
	planned, start, applied, resumed, rollback *journal.Entry
	firstResume                                *journal.Entry // the first resume; a later one resumes the stopped wave
	stoppedForWave                             bool           // stopped for another wave since the last resume
	restored                                   *journal.Entry // a backup was restored, which supersedes the plan
	laterStop                                  *journal.Entry // the job was stopped with another savepoint after the plan was made
	stopRecord                                 history.StopRecord
	writes                                     []journal.Entry
	unfinished                                 map[string]string // operations whose last entry has no outcome
	startedBefore                              bool              // the rollback began after a resume
	fileHashes                                 map[string]bool   // SHA-256 of files that entries name
	rollbackFile                               string            // the hash of the last rollback's file
}

// journalPoint reads the journal.
func (a *audit) journalPoint() AuditPoint {
	f := newFinding(AuditJournal, "no line of the journal was altered")
	content := a.file(RoleJournal)
	if content == nil {
		f.addUnknown("the bundle has no journal")
		return f.done()
	}
	entries, err := journal.Parse(content)
	if err != nil {
		f.addViolation("%v", err)
		return f.done()
	}
	a.entries = entries
	unchained := 0
	for i, e := range entries {
		if e.Prev == "" {
			unchained++
		}
		if i > 0 && entries[i-1].At.Sub(e.At) > auditSkew {
			f.addUnknown("journal entry %d is %s earlier than the one before it: a clock was wrong", i+1, entries[i-1].At.Sub(e.At).Round(time.Second))
		}
	}
	switch {
	case len(entries) == 0:
		f.addUnknown("the journal has no entry")
	case unchained > 0:
		f.addUnknown("the first %d of %d entries cannot be verified: they have no digest of the preceding lines", unchained, len(entries))
	default:
		f.addEvidence("%s from %s to %s, each with the digest of all preceding lines", english.Phrase(len(entries), "entry", "entries"), offsetmap.At(entries[0].At), offsetmap.At(entries[len(entries)-1].At))
	}
	if len(content) > 0 && content[len(content)-1] != '\n' {
		f.addUnknown("the journal's last line was truncated by a crash")
	}
	return f.done()
}

// orderPoint checks that the plan's operations ran in an order that the engine allows.
func (a *audit) orderPoint() AuditPoint {
	f := newFinding(AuditStory, "the operations ran in a valid order from plan to start, and the cutover did not continue after a rollback began")
	s := &a.timeline
	s.unfinished, s.fileHashes = map[string]string{}, map[string]bool{}
	for i := range a.entries {
		e := &a.entries[i]
		if e.Connector != a.plan.Body.Connector.Name {
			continue
		}
		if e.Act == journal.OpRollback && e.Plan == a.plan.Digest && e.File != "" {
			delete(s.fileHashes, s.rollbackFile) // a later rollback may have found another C'
			s.rollbackFile = e.File
		}
		if e.File != "" {
			s.fileHashes[e.File] = true
		}
		if e.Act == journal.OpRestoreBackup && s.planned != nil && (s.start == nil || !s.stopRecord.KeepsPlanValid(e, history.EndsOf(s.start.Ends))) {
			s.restored = e // even a failed restore may have written some offsets
		}
		s.stopRecord.Add(e)
		if e.Act == journal.OpStopJob {
			s.addStop(f, a.plan, i+1, e)
		}
		if e.Plan == a.plan.Digest {
			s.add(f, a.plan, i+1, e)
		} else if e.Act == journal.OpResume && e.Phase != journal.PhaseFailed && s.planned != nil && s.resumed == nil && s.rollback == nil {
			f.addUnknown("journal entry %d resumed the connector for plan %s after this plan was made, so this plan cannot be started", i+1, e.Plan)
		}
	}
	for _, op := range slices.Sorted(maps.Keys(s.unfinished)) {
		f.addUnknown("%s: %s", op, s.unfinished[op])
	}
	if s.planned == nil {
		f.addUnknown("the journal does not record that the plan was made")
	} else if want := history.SavepointID(a.plan.Body.Savepoint); s.planned.Savepoint != want {
		f.addViolation("the journal says that the plan was made from savepoint %q, but the plan says %q", s.planned.Savepoint, want)
	}
	a.checkStops(f)
	for _, step := range []struct {
		what string
		e    *journal.Entry
	}{{"planned", s.planned}, {"applied", s.applied}, {"target end offsets recorded", s.start}, {"resumed", s.firstResume}, {"rolled back", s.rollback}} {
		if step.e != nil {
			f.addEvidence("%s at %s by %s", step.what, offsetmap.At(step.e.At), journal.Actor(step.e))
		}
	}
	return f.done()
}

// add checks the next operation against the earlier ones.
func (s *timeline) add(f *finding, plan *offsetmap.Plan, n int, e *journal.Entry) {
	switch e.Phase {
	case journal.PhaseBegin:
		s.unfinished[e.Act] = fmt.Sprintf("journal entry %d begins the operation, but no entry records its outcome", n)
	case journal.PhaseUnknown:
		s.unfinished[e.Act] = fmt.Sprintf("journal entry %d says that the outcome is unknown", n)
	default:
		delete(s.unfinished, e.Act)
	}
	for _, accepted := range e.Accepted {
		if accepted.Accepted == nil {
			f.addViolation("entry %d: %s despite %s %s, with no record of who accepted it", n, e.Act, accepted.Check, accepted.Scope)
			continue
		}
		f.addEvidence("entry %d: %s at %s despite %s %s, accepted by %s: %s", n, e.Act, offsetmap.At(e.At), accepted.Check, accepted.Scope, accepted.Accepted.By, accepted.Accepted.Reason)
	}
	if e.Act == journal.OpConflict {
		f.addViolation("entry %d: the check after the resume found that another client had written first: %s", n, e.Detail)
	}
	if e.Act == journal.OpFirstCopy && s.resumed == nil {
		f.addViolation("entry %d: the first copied record was seen before the connector was resumed", n)
	}
	if history.IsReadOnly(e.Act) && e.Act != journal.OpPlan || e.Phase == journal.PhaseFailed {
		return
	}
	forward := e.Act == journal.OpApply || e.Act == journal.OpStart || e.Act == journal.OpResume
	switch {
	case e.Act != journal.OpPlan && s.planned == nil:
		f.addViolation("entry %d: %s before the plan was made", n, e.Act)
	case forward && s.rollback != nil:
		f.addViolation("entry %d: %s after the rollback began at %s", n, e.Act, offsetmap.At(s.rollback.At))
	case forward && s.restored != nil:
		f.addViolation("entry %d: %s after a backup was restored at %s", n, e.Act, offsetmap.At(s.restored.At))
	case forward && s.laterStop != nil:
		f.addViolation("entry %d: %s, although the Flink job ran until %s, after the plan was made", n, e.Act, offsetmap.At(s.laterStop.At))
	case forward && e.Phase == journal.PhaseBegin && !s.resumesStoppedWave(e) && !e.At.Before(plan.Body.ExpiresAt.Add(auditSkew)):
		f.addViolation("entry %d: %s at %s, but the plan expired at %s", n, e.Act, offsetmap.At(e.At), plan.Body.ExpiresAt)
	case e.Act == journal.OpApply && s.resumed != nil:
		f.addViolation("entry %d: the plan was applied after the start at %s", n, offsetmap.At(s.resumed.At))
	case e.Act == journal.OpStart && len(s.writes) == 0 && len(changingWrites(plan)) > 0:
		f.addViolation("entry %d: the connector was started before the plan was applied", n)
	case e.Act == journal.OpResume && s.start == nil:
		f.addViolation("entry %d: the connector was resumed before the target end offsets were recorded", n)
	case (e.Act == journal.OpRestore || e.Act == journal.OpDelete) && s.rollback == nil:
		f.addViolation("entry %d: %s without a rollback", n, e.Act)
	case history.IsFailback(e.Act) && (s.rollback == nil || s.rollback.Phase != journal.PhaseDone && e.Form != journal.FormOldSavepoint):
		f.addViolation("entry %d: %s before the rollback completed", n, e.Act)
	}
	switch e.Act {
	case journal.OpPlan:
		s.planned, s.laterStop = e, nil
	case journal.OpApply:
		switch e.Phase {
		case journal.PhaseBegin:
			s.writes = append(s.writes, *e)
		case journal.PhaseDone:
			s.applied = e
		}
	case journal.OpStart:
		if s.start == nil { // a second start reuses the first record
			s.start = e
		}
		delete(s.unfinished, journal.OpApply) // a start requires that Connect stores the plan's offsets
	case journal.OpStop: // also for a connector that another client resumed
		s.startedBefore = true
	case journal.OpResume:
		if s.firstResume == nil {
			s.firstResume = e
		}
		s.resumed, s.stoppedForWave = e, s.stoppedForWave && e.Phase == journal.PhaseBegin
	case journal.OpReconfigureStop, journal.OpReconfigure:
		s.stoppedForWave = true
	case journal.OpRollback:
		if s.rollback == nil {
			s.startedBefore = s.resumed != nil
		}
		s.rollback = e
	}
}

// resumesStoppedWave reports whether an entry resumes a stopped wave. The plan's expiry does not apply
// then, because the wave has already run.
func (s *timeline) resumesStoppedWave(e *journal.Entry) bool {
	return e.Act == journal.OpResume && s.firstResume != nil && (s.stoppedForWave || len(e.From) > 0)
}

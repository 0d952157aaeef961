// Package history gives one typed view of a journal, so that no other code has to interpret the
// sequence of its entries.
//
// A [View] describes the connector and the Flink job: the last stop, the drafts and the failbacks.
// [View.Plan] describes one plan: its start, its proofs and its rollback. To answer a new question,
// add a field to one of them, and set it where the operation is handled.
package history

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A View is what a journal says about one connector, and about the Flink job that it replaces.
// A field that points to an entry is nil if the journal has no such entry.
type View struct {
	// Entries are those of every connector, oldest first.
	Entries []journal.Entry
	// Err says why the journal could not be read. The view is then that of an empty journal.
	Err error

	Create     *journal.Entry // the last entry about the creation of the connector
	LastResume *journal.Entry // the last entry about a resume, of any plan
	LastOfPlan *journal.Entry // the last entry that belongs to a plan

	Stop      *journal.Entry // the last entry about a stop of the job; its field Stop is not nil
	StopState StopState
	// StopRequest is the entry that began Stop. It is nil if the user stopped the job without a cutover.
	StopRequest *journal.Entry
	// Draft is the last draft, unless a stop of the job or an operation of a plan came after it.
	Draft *journal.Entry
	// StopIsNew is true if no draft and no operation of a plan came after Stop.
	StopIsNew bool
	Progress  Progress
	// Sample is the last one that a cutover has taken of the running job.
	Sample journal.JobSample
	// Drain is the last entry about a drain, unless the job or the connector may have written since.
	Drain *journal.Entry
	// IdleSince is when the job or the connector was stopped, if the journal shows nothing after that
	// which copies records. Otherwise it is zero. A stop of the job whose outcome is unknown counts.
	IdleSince time.Time
	// PauseBegan is the last IdleSince, unless the connector was resumed since. A rollback keeps it, although the job may run again.
	PauseBegan time.Time

	connector string
	own       []*journal.Entry // the entries of the connector
	stopAt    int              // the index of Stop
	failbacks []int            // the indexes of the entries that began a failback which has not certainly failed
	planAt    map[string]int   // the index of the entry that made each plan, by digest
}

// OpClearLeftovers is the operation in which a cutover removes what a rollback has left in the connector.
const OpClearLeftovers = "clear-leftovers"

// OpJobOffsets records that the file of the rollback offsets has been given the lowest offsets of the job's connectors.
const OpJobOffsets = "job-offsets"

// OpDrain is the wait until the target's consumers have committed the last records of the job or of the connector.
const OpDrain = "drain"

// StopState is the outcome of the last stop of the job.
type StopState int

// The outcomes of a stop.
const (
	NoStop      StopState = iota // the journal has no stop
	StopPending                  // the stop has begun, and its outcome is unknown
	StopDone                     // the job has stopped with a savepoint
	StopFailed                   // the job keeps running
	JobFailed                    // the job failed during the stop, and must be restarted
)

// Progress is how far the migration has come since its last finished rollback.
type Progress struct {
	Created string // the connector that the migration has begun to create; a rollback does not clear it
	// Stop is the position of the last stop of the job in the journal, from 1. It is 0 if the job has
	// been seen running since.
	Stop    int
	Planned bool // a plan was made
	Started bool // the last resume of the connector was sent, or was about to be
}

// Read returns the view of a journal for a connector, as [Of] does. It reports an error in [View.Err].
func Read(ctx context.Context, j journal.Journal, connector string) *View {
	entries, err := j.Read(ctx)
	if err != nil {
		return &View{Err: err}
	}
	return Of(entries, connector)
}

// Of returns the view of the entries for a connector. If connector is empty, all entries count as its own.
func Of(entries []journal.Entry, connector string) *View {
	v := &View{Entries: entries, connector: connector, planAt: map[string]int{}}
	for i := range entries {
		e := &entries[i]
		if e.Act == journal.OpPlan {
			v.planAt[e.Plan] = i
		}
		if IsFailback(e.Act) {
			v.addFailback(i)
		}
		if v.owns(e) {
			v.add(e, i)
			v.PauseBegan = cmp.Or(v.IdleSince, v.PauseBegan)
		}
	}
	return v
}

func (v *View) owns(e *journal.Entry) bool { return v.connector == "" || e.Connector == v.connector }

// add records the connector's entry with the index i.
func (v *View) add(e *journal.Entry, i int) {
	v.own = append(v.own, e)
	if e.Plan != "" {
		v.LastOfPlan, v.Draft, v.StopIsNew = e, nil, false
	}
	switch e.Act {
	case OpDrain:
		v.Drain = e
	case journal.OpDraft, journal.OpStopJob, journal.OpResume, journal.OpStop, journal.OpFailback:
		v.Drain = nil
	}
	done := e.Phase == journal.PhaseDone
	switch {
	case e.Act == journal.OpCreate:
		v.Create, v.Progress.Created = e, e.Connector
	case e.Act == journal.OpDraft: // the job is running
		v.Draft, v.StopIsNew = e, false
		v.Sample = e.Sample
		v.Progress.Stop = 0
		v.IdleSince = time.Time{}
	case e.Act == journal.OpStopJob:
		v.addStop(e, i)
	case e.Act == journal.OpResume:
		v.LastResume = e
		v.PauseBegan = time.Time{}
		v.Progress.Started = e.Phase != journal.PhaseFailed
		if done {
			v.Progress.Planned = v.Progress.Planned || e.CancelsRollback
			v.IdleSince = time.Time{}
		}
	case e.Act == journal.OpWatch && v.Progress.Started && v.IdleSince.Before(v.LastResume.At) && FoundEveryRecord(e.ProofOutcome()):
		v.IdleSince = time.Time{} // the resume has arrived, even if a kill has left it without a result
	case !done:
	case e.Act == journal.OpPlan: // a plan requires that the job has stopped
		v.Progress.Planned = true
		v.IdleSince = cmp.Or(v.IdleSince, e.At)
	case e.Act == journal.OpStop && !v.Progress.Planned && v.ReturnedSinceStop(): // a repeated rollback does not stop Flink
	case e.Act == journal.OpStop, e.Act == journal.OpReconfigureStop:
		v.IdleSince = cmp.Or(v.IdleSince, e.At)
	case e.Act == journal.OpRollback:
		v.Progress = Progress{Created: v.Progress.Created}
		if e.File == "" { // without rollback offsets, the job is restarted without another entry
			v.IdleSince = time.Time{}
		}
	case IsFailback(e.Act):
		v.IdleSince = time.Time{}
	}
}

func (v *View) addStop(e *journal.Entry, i int) {
	v.Progress.Stop = i + 1
	if e.Phase == journal.PhaseFailed {
		v.Progress.Stop = 0
	}
	if e.Stop == nil { // the audit reports such an entry
		return
	}
	if e.Phase == journal.PhaseBegin {
		v.StopRequest = e
		v.Sample = e.Sample
	} else if v.StopRequest != nil && v.StopRequest.Stop.ID != e.Stop.ID {
		v.StopRequest = nil
	}
	v.Stop, v.stopAt = e, i
	v.Draft, v.StopIsNew = nil, true
	v.IdleSince = e.At
	switch {
	case e.Phase == journal.PhaseDone:
		v.StopState = StopDone
		v.IdleSince, _ = v.StoppedAt()
	case e.Stop.RestartFrom != "":
		v.StopState = JobFailed
	case e.Phase == journal.PhaseFailed:
		v.StopState, v.IdleSince = StopFailed, time.Time{}
	default:
		v.StopState = StopPending
	}
}

// StoppedAt returns when the last stop, which must be done, ended the copying. The time is exact if the
// cutover sent the stop itself. Otherwise it is when the stop was known to be done.
func (v *View) StoppedAt() (at time.Time, exact bool) {
	if v.Stop.Stop.IsOwn() && v.StopRequest != nil {
		return v.StopRequest.At, true
	}
	return v.Stop.At, false
}

// StopOf returns the last stop if it is done and wrote the savepoint, or else nil.
func (v *View) StopOf(savepoint string) *journal.Entry {
	if v.StopState == StopDone && wrote(v.Stop, savepoint) {
		return v.Stop
	}
	return nil
}

// StoppedFor reports whether the plan, which may be nil, was made from the savepoint of the last stop.
func (v *View) StoppedFor(plan *offsetmap.Plan) bool {
	return plan != nil && plan.Body.Savepoint != nil && v.StopOf(plan.Body.Savepoint.Location) != nil
}

// AnyStopOf is [View.StopOf] for a savepoint of any stop. It returns the last stop that wrote it.
func (v *View) AnyStopOf(savepoint string) *journal.Entry {
	for _, e := range slices.Backward(v.own) {
		if isFinishedStop(e) && wrote(e, savepoint) {
			return e
		}
	}
	return nil
}

func isFinishedStop(e *journal.Entry) bool {
	return e.Act == journal.OpStopJob && e.Phase == journal.PhaseDone && e.Stop != nil
}

// wrote reports whether a stop wrote the savepoint, or the original of which the savepoint is a copy.
func wrote(stop *journal.Entry, savepoint string) bool {
	return flinkrest.MatchLocation(stop.Stop.Savepoint, savepoint) != flinkrest.MatchNone
}

// ReturnedSinceStop reports whether the topics were, or may have been, returned to Flink after the last stop.
func (v *View) ReturnedSinceStop() bool {
	return len(v.failbacks) > 0 && v.failbacks[len(v.failbacks)-1] > v.stopAt
}

// ResumedSinceStop reports whether the connector was, or may have been, resumed since a stop of the job last began.
func (v *View) ResumedSinceStop() bool {
	for _, e := range slices.Backward(v.own) {
		switch {
		case e.Act == journal.OpResume && v.Plan(e.Plan).Resumed:
			return true
		case e.Act == journal.OpStopJob && e.Phase == journal.PhaseBegin:
			return false
		}
	}
	return false
}

// EndsWithCreate reports whether the last entry of the journal is about the creation of the connector.
func (v *View) EndsWithCreate() bool {
	return v.Create != nil && v.Create == &v.Entries[len(v.Entries)-1]
}

// DraftState reports whether the journal has the draft, and whether its approval is spent. An approval is
// good for one stop, which may be the one that wrote the savepoint, and ends with a rollback.
func (v *View) DraftState(digest, savepoint string) (made, spent bool) {
	for _, e := range slices.Backward(v.own) {
		switch {
		case e.Act == journal.OpDraft && e.Draft == digest:
			return true, spent
		case e.Act == journal.OpRollback, isFinishedStop(e) && !wrote(e, savepoint):
			spent = true
		}
	}
	return false, false
}

// Since returns the view of the entries after the first n.
func (v *View) Since(n int) *View { return Of(v.Entries[min(n, len(v.Entries)):], v.connector) }

// HasWrites reports whether the journal has an operation that changes the clusters, Connect or Flink.
func (v *View) HasWrites() bool {
	return slices.ContainsFunc(v.Entries, func(e journal.Entry) bool { return !IsReadOnly(e.Act) && e.Act != journal.OpStart })
}

// HasPaused reports whether a cutover has begun to stop the job, or to continue after a stop.
func (v *View) HasPaused() (paused bool) {
	for _, e := range v.own {
		switch e.Act {
		case journal.OpStopJob:
			paused = e.Phase != journal.PhaseFailed
		case journal.OpPlan, journal.OpApply, OpDrain, journal.OpStart, journal.OpResume:
			paused = true
		}
	}
	return paused
}

// Conflicts reports whether the journal has an operation that excludes a concurrent one on the connector.
// A failback of any connector does.
func (v *View) Conflicts() bool {
	return slices.ContainsFunc(v.Entries, func(e journal.Entry) bool {
		concerns := v.owns(&e) || IsFailback(e.Act)
		return concerns && e.Phase != journal.PhaseFailed && !IsReadOnly(e.Act)
	})
}

// IsReadOnly reports whether an operation changes nothing outside the journal, and so never conflicts
// with another operation.
func IsReadOnly(op string) bool {
	return slices.Contains([]string{
		journal.OpPositions, journal.OpPlan, journal.OpVerify, journal.OpWatch, journal.OpAcknowledge,
		journal.OpDraft, journal.OpSettle, journal.OpFirstCopy, OpJobOffsets, OpDrain,
	}, op)
}

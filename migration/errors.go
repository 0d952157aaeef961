package migration

import (
	"errors"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/memory"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

var (
	// ErrDrift means that the clusters, the connector or the plan file changed since planning.
	ErrDrift = outcome.ErrDrift
	// ErrDisrupted means that the old job runs again, that another producer writes to the target, or
	// that the connector was deleted, stopped or paused after the start. See [Disruption]. An error
	// that wraps it also wraps [ErrDrift].
	ErrDisrupted = hint.Next(hint.Sentinel(hint.Drift, "the cutover is disrupted", ""), // its step comes before that of a failed proof
		"{run:watch}, after you fix what disrupts the cutover; or {run:rollback}")
	// ErrNotKnown means that a fact that a step needs could not be read.
	ErrNotKnown = errors.New("could not be determined")
	// ErrOutcomeUnknown means that a write could not be read back, so it may or may not
	// have taken effect.
	ErrOutcomeUnknown = outcome.ErrOutcomeUnknown
	// ErrPartlyCommitted means that the rollback offsets were committed to the group for
	// only some partitions. Do not start Flink from the group until all are committed.
	ErrPartlyCommitted = errors.New("only partly committed")
	// ErrConflict means that another process wrote to the journal after an operation was
	// validated. The operation was not performed.
	ErrConflict = outcome.ErrConflict
	// ErrNotJournaled means that an operation was performed, or may have been, but its
	// result could not be written to the journal. After [Migration.Start] or
	// [Migration.ResumeWave] the connector may be copying, so keep Flink stopped. Run the
	// step again: it detects what was done. On its own, this error maps to [ExitFailed],
	// so that status does not guarantee that nothing was changed.
	ErrNotJournaled = hint.Sentinel(hint.Failure, "the result is not recorded in the journal", repeatWhenJournaled)
	// ErrNoProgress means that the connector is running but is not copying the pending
	// records.
	ErrNoProgress = outcome.ErrNoProgress
	// ErrProgressWithoutRecords means that Connect stores the offsets of records that are
	// not on the target. A transform drops them, errors.tolerance skips them, or the
	// producer writes elsewhere. Treat the records as lost.
	ErrProgressWithoutRecords = hint.Sentinel(hint.ProofFailed, "progress without records", "{run:rollback}")
	// ErrProofFailed means that records are missing, altered or out of order.
	ErrProofFailed = outcome.ErrProofFailed
	// ErrTooManyDuplicates means that the target has every record, but more duplicates
	// than the limit allows. See [DuplicatesError].
	ErrTooManyDuplicates = hint.Sentinel(hint.ProofFailed, "too many duplicates", "")
	// ErrNotProven means that the proof is incomplete, for example after a timeout.
	ErrNotProven = outcome.ErrNotProven
	// ErrApproval means that an [Approval] has no name, or has the wrong digest.
	ErrApproval = outcome.ErrApproval
)

const repeatWhenJournaled = "{again}, after you make the journal in {set:state.dir} writable; it detects what was already done. " +
	"If Flink is stopped, leave it stopped"

// A RefusedError explains why an operation was refused. It wraps [ErrDrift] or
// [ErrNotKnown]. From [Migration.Watch] it wraps [ErrNotProven].
type RefusedError struct {
	Act      string              // apply, verify, start, watch, rollback, commit-boundary, rewrite-savepoint, hand-back or old-savepoint
	Findings []offsetmap.Finding // every reason, sorted
	// Before lists what the call had done before it was refused, such as "write".
	// It is empty if nothing was changed.
	Before []string
	kind   error
}

// Error lists each finding on its own line, with the fix. If Act is empty, it gives only the reasons.
func (e *RefusedError) Error() string {
	list := offsetmap.BlockedError{Findings: e.Findings, Remedies: preflight.Remedies(e.Findings)}
	reasons := fmt.Sprint(e.kind) + list.List()
	switch {
	case e.Act == "":
		return reasons
	case len(e.Before) == 0:
		return fmt.Sprintf("%s refused, and this step wrote nothing: %s", e.Act, reasons)
	default:
		return fmt.Sprintf("%s refused after %s: %s", e.Act, strings.Join(e.Before, ", "), reasons)
	}
}

// Unwrap returns the sentinel error that classifies the refusal.
func (e *RefusedError) Unwrap() error { return e.kind }

// Is matches nothing. It gives the next step to package advice.
func (e *RefusedError) Is(target error) bool {
	return hint.Offer(target, hint.Hint{Kind: hint.Of(e.kind).Kind, Usual: e.next()})
}

func newRefusedError(goal engine.Goal, r *engine.Refusal, before []string) error {
	if r.Reason == engine.Blocked {
		return inOperation(goal, preflight.Blocked(r.Findings))
	}
	kind := ErrDrift
	if r.Reason == engine.Unknown {
		kind = ErrNotKnown
	}
	return &RefusedError{Act: string(goal), Findings: r.Findings, Before: before, kind: kind}
}

// An operationError prefixes an error with the goal that has failed.
type operationError struct {
	goal engine.Goal
	err  error
}

func (e *operationError) Error() string { return fmt.Sprintf("%s: %v", e.goal, e.err) }
func (e *operationError) Unwrap() error { return e.err }

// inOperation prefixes an error with the name of the goal, unless it is nil or already has that name.
// It adds the advice that depends on the goal.
func inOperation(goal engine.Goal, err error) error {
	_, refused := errors.AsType[*RefusedError](err)
	inner, named := errors.AsType[*operationError](err)
	named = named && inner.goal == goal
	if err == nil || refused || named {
		return err
	}
	return &operationError{goal, adviseFor(goal, err)}
}

// These are the exit statuses for programs that use this package. A program defines
// success (0) and usage errors (2) itself.
const (
	ExitFailed     = 1 // any other error, such as an unreadable savepoint, a failed connection or a full disk
	ExitBlocked    = 3 // a finding blocks, no offsets are stored, or one of several sources must be selected
	ExitDrift      = 4 // the clusters or a file changed since planning, or the approval or lock is missing
	ExitUnknown    = 5 // the response to a write was lost, and the write could not be read back
	ExitNoProgress = 6 // the connector is running but is not copying
	ExitProof      = 7 // records are missing, altered or out of order, there are too many duplicates, or progress has no records
	ExitNotProven  = 8 // the proof is incomplete
)

// ExitStatus returns the status with which the program exits after err, or 0 if err is nil. It knows
// the errors of every package of this module. A wrong setting has status 2.
//
// If err wraps several errors, their statuses take precedence in the order 7, 6, 8, 5, 4, 3 and 1.
// Status 2 precedes all of them, and so does status 3 for a step that needs an earlier step or a decision.
//
// compare.ErrFailed has status 7, compare.ErrNotProven has 8, and translate.ErrIncomplete has 5.
// translate.ErrMoved and report.ErrSources have status 4. An error of another module has status 1.
func ExitStatus(err error) int {
	if err == nil {
		return 0
	}
	return hint.Of(err).Kind.Status()
}

// ErrEvidence means that an evidence bundle was modified after it was packed, or that its
// files contradict each other.
var ErrEvidence = hint.Sentinel(hint.Drift, "the evidence is inconsistent", "")

// ErrMemory means that a plan, draft, proof, archive, savepoint or export of offsets was not read,
// because it does not fit in the memory that the process may use.
// The message gives the limit and the memory that is needed.
// GOMEMLIMIT causes no refusal. A program that runs under a hard limit should set it below that
// limit, so that garbage is collected in time.
var ErrMemory = memory.ErrNotEnough

// addPrefix puts the name of an operation before an error, unless that is nil. It is meant to be deferred.
func addPrefix(err *error, operation string) { *err = prefixed(operation, *err) }

func prefixed(operation string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", operation, err)
}

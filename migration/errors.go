package migration

import (
	"errors"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/memory"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

var (
	// ErrDrift means that the clusters, the connector or the plan file changed since planning.
	ErrDrift = errors.New("no longer matches the plan")
	// ErrDisrupted means that the old job runs again, that another producer writes to the target, or
	// that the connector was deleted, stopped or paused after the start. See [Disruption]. An error
	// that wraps it also wraps [ErrDrift].
	ErrDisrupted = errors.New("the cutover is disrupted")
	// ErrNotKnown means that a fact that a step needs could not be read.
	ErrNotKnown = errors.New("could not be determined")
	// ErrOutcomeUnknown means that a write could not be read back, so it may or may not
	// have taken effect.
	ErrOutcomeUnknown = errors.New("outcome unknown")
	// ErrPartlyCommitted means that the rollback offsets were committed to the group for
	// only some partitions. Do not start Flink from the group until all are committed.
	ErrPartlyCommitted = errors.New("only partly committed")
	// ErrConflict means that another process wrote to the journal after an operation was
	// validated. The operation was not performed.
	ErrConflict = errors.New("another process is changing the connector")
	// ErrNotJournaled means that an operation was performed, or may have been, but its
	// result could not be written to the journal. After [Migration.Start] or
	// [Migration.ResumeWave] the connector may be copying, so keep Flink stopped. Run the
	// step again: it detects what was done. On its own, this error maps to [ExitFailed],
	// so that status does not guarantee that nothing was changed.
	ErrNotJournaled = errors.New("the result is not recorded in the journal")
	// ErrNoProgress means that the connector is running but is not copying the pending
	// records.
	ErrNoProgress = errors.New("running without progress")
	// ErrProgressWithoutRecords means that Connect stores the offsets of records that are
	// not on the target. A transform drops them, errors.tolerance skips them, or the
	// producer writes elsewhere. Treat the records as lost.
	ErrProgressWithoutRecords = errors.New("progress without records")
	// ErrProofFailed means that records are missing, altered or out of order.
	ErrProofFailed = errors.New("proof failed")
	// ErrTooManyDuplicates means that the target has every record, but more duplicates
	// than the limit allows. See [DuplicatesError].
	ErrTooManyDuplicates = errors.New("too many duplicates")
	// ErrNotProven means that the proof is incomplete, for example after a timeout.
	ErrNotProven = errors.New("not proven")
	// ErrApproval means that an [Approval] has no name, or has the wrong digest.
	ErrApproval = errors.New("not approved")
)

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

// Error lists each finding on its own line, with the fix.
func (e *RefusedError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s refused", e.Act)
	if len(e.Before) == 0 {
		b.WriteString(", nothing was written")
	} else {
		fmt.Fprintf(&b, " after %s", strings.Join(e.Before, ", "))
	}
	fmt.Fprintf(&b, ": %v", e.kind)
	b.WriteString((&offsetmap.BlockedError{Findings: e.Findings, Remedies: preflight.Remedies(e.Findings)}).List())
	return b.String()
}

// Unwrap returns the sentinel error that classifies the refusal.
func (e *RefusedError) Unwrap() error { return e.kind }

func newRefusedError(goal engine.Goal, r *engine.Refusal, before []string) error {
	if r.Reason == engine.Blocked {
		return fmt.Errorf("%s: %w", goal, preflight.Blocked(r.Findings))
	}
	kind := ErrDrift
	if r.Reason == engine.Unknown {
		kind = ErrNotKnown
	}
	return &RefusedError{Act: string(goal), Findings: r.Findings, Before: before, kind: kind}
}

// inOperation prefixes an error with the name of the goal, unless it is nil or already has that name.
func inOperation(goal engine.Goal, err error) error {
	if _, isRefusal := errors.AsType[*RefusedError](err); err == nil || isRefusal || strings.HasPrefix(err.Error(), string(goal)+": ") {
		return err
	}
	return fmt.Errorf("%s: %w", goal, err)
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

const exitUsage = 2

// ExitStatus returns the exit status for err, or 0 if err is nil. It also knows the errors of
// package workspace, where a wrong setting has status 2.
func ExitStatus(err error) int {
	var blocked *offsetmap.BlockedError
	switch {
	case err == nil:
		return 0
	case hint.Of(err).Kind == hint.Misuse:
		return exitUsage
	case hint.Of(err).Kind == hint.Waiting:
		return ExitBlocked
	case errors.Is(err, ErrProofFailed), errors.Is(err, ErrTooManyDuplicates), errors.Is(err, ErrProgressWithoutRecords):
		return ExitProof
	case errors.Is(err, ErrNoProgress):
		return ExitNoProgress
	case errors.Is(err, ErrNotProven):
		return ExitNotProven
	case errors.Is(err, ErrOutcomeUnknown), errors.Is(err, connectrest.ErrOutcomeUnknown), errors.Is(err, connectrest.ErrReadBack):
		return ExitUnknown
	case errors.Is(err, ErrDrift), errors.Is(err, ErrDisrupted), errors.Is(err, offsetmap.ErrPlan), errors.Is(err, offsetmap.ErrEdited), errors.Is(err, offsetmap.ErrExpired), errors.Is(err, ErrApproval), errors.Is(err, ErrShardMismatch), errors.Is(err, ErrEvidence), errors.Is(err, lock.ErrLocked), errors.Is(err, lock.ErrLost):
		return ExitDrift
	case errors.As(err, &blocked), noPosition(err):
		return ExitBlocked
	default:
		return ExitFailed
	}
}

// noPosition reports whether the job's state was read but has no offsets to resume from,
// or several sets of them. The operator must then decide.
func noPosition(err error) bool {
	return errors.Is(err, flinkstate.ErrNoPosition) || errors.Is(err, flinkstate.ErrSelector) || errors.Is(err, predecessor.ErrNoPosition) ||
		errors.Is(err, flinkstate.ErrNoGroup) || errors.Is(err, flinkstate.ErrNoCommit) || errors.Is(err, flinkstate.ErrNotConsumerGroup)
}

// ErrEvidence means that an evidence bundle was modified after it was packed, or that its
// files contradict each other.
var ErrEvidence = errors.New("the evidence is inconsistent")

// ErrMemory means that a plan, draft, proof or archive was not read, because it does not fit in the
// memory that the process may use. The message gives the limit and the memory that is needed.
// GOMEMLIMIT causes no refusal. A program that runs under a hard limit should set it below that
// limit, so that garbage is collected in time.
var ErrMemory = memory.ErrNotEnough

// Package outcome declares the errors that both a migration and a connector in service can end with.
// Package migration exports and documents them.
package outcome

import (
	"errors"

	"github.com/flinkmm2/flinkmm2/internal/hint"
)

// Each has its exit status and its usual next step.
var (
	ErrDrift          = hint.Sentinel(hint.Drift, "no longer matches the plan", "")
	ErrOutcomeUnknown = hint.Sentinel(hint.Unknown, "outcome unknown", "{run:verify}")
	ErrNoProgress     = hint.Sentinel(hint.NoProgress, "running without progress", "{run:watch}, after you check the worker's log; or {run:rollback}")
	ErrProofFailed    = hint.Sentinel(hint.ProofFailed, "proof failed", "{run:rollback}")
	ErrNotProven      = hint.Sentinel(hint.NotProven, "not proven", "{run:watch}")
	ErrApproval       = hint.Sentinel(hint.Drift, "not approved", "{run:show}, and start with the digest that it [[returns||prints]]")
	// ErrNotInService is not exported: there is neither a plan nor a running connector to compare the records of.
	ErrNotInService = errors.New("the connector is not in service")
	ErrConflict     = errors.New("another process is changing the connector")
)

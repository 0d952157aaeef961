package migration

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// blocking returns a finding that blocks and cannot be waived.
func blocking(check, scope, format string, args ...any) offsetmap.Finding {
	return offsetmap.Finding{Check: check, Severity: offsetmap.Block, Scope: scope, Acceptable: offsetmap.Never, Detail: fmt.Sprintf(format, args...)}
}

// waivable returns a blocking finding that a waiver of exactly its scope lifts.
func waivable(check, scope, format string, args ...any) offsetmap.Finding {
	f := blocking(check, scope, format, args...)
	f.Acceptable = offsetmap.Exact
	return f
}

// unchecked returns a blocking finding about a check that could not run.
func unchecked(check, scope, format string, args ...any) offsetmap.Finding {
	f := blocking(check, scope, format, args...)
	f.Unmade = true
	return f
}

// refused returns the refusal of a goal. kind is the sentinel error that classifies it.
func refused(goal engine.Goal, kind error, findings ...offsetmap.Finding) *RefusedError {
	return &RefusedError{Act: string(goal), Findings: findings, kind: kind}
}

// drifted returns a refusal that wraps [ErrDrift], or nil if there is no finding.
func drifted(goal engine.Goal, findings []offsetmap.Finding) error {
	if len(findings) == 0 {
		return nil
	}
	return refused(goal, ErrDrift, findings...)
}

// blockedBy returns the error for one blocking finding.
func blockedBy(f offsetmap.Finding) error { return preflight.Blocked([]offsetmap.Finding{f}) }

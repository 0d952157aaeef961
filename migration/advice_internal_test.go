package migration

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
)

// Verify checks only a plan's offsets in Connect. It cannot check a config update, a resume, a
// backup or a rollback. For those, the advice is to repeat the call.
func TestInOperation_AdvisesWhatResolvesAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	const again = "the same call, which checks the current state and completes the operation"
	for goal, want := range map[engine.Goal]string{
		engine.Widen: again, engine.Continue: again, engine.Restore: again, engine.Rollback: again,
		engine.Apply: "Migration.Verify", engine.Start: "Migration.Verify",
	} {
		err := inOperation(goal, inOperation(goal, ErrOutcomeUnknown))
		if got := advice.Of(err).Next; got != want || err.Error() != string(goal)+": outcome unknown" {
			t.Errorf("%q: advice %q, want %q", err, got, want)
		}
	}
}

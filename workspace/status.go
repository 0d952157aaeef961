package workspace

import (
	"context"

	"github.com/flinkmm2/flinkmm2/migration"
)

// Status returns the stage of the migration and the next step, as [migration.Migration.Status] does. It
// also takes the rehearsal, the drafts, the proofs and the acceptance list into account. It needs no
// plan, and changes nothing.
//
// [migration.Status.Err] says whether the migration is healthy. After the start, it wraps
// [migration.ErrDisrupted] if the old job runs again, or if the connector was deleted, stopped or paused.
func (w *Workspace) Status(ctx context.Context) (*migration.Status, error) {
	s := w.session()
	if err := s.Dial(ctx); err != nil {
		return nil, err
	}
	status, err := s.Status(ctx)
	if err == nil && status.Failure == migration.FailureConnector {
		status.Next.Why = s.Names(nil).Fill(status.Next.Why)
	}
	return status, err
}

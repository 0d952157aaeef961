package workspace

import (
	"cmp"
	"context"

	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
)

// Status returns the stage of the migration and the next step, as [migration.Migration.Status] does. It
// also takes the rehearsal, the drafts, the proofs and the acceptance list into account. It needs no
// plan, and changes nothing. A server that does not answer within seconds is named in [migration.Status.Down].
//
// [migration.Status.Err] says whether the migration is healthy. After the start, it wraps
// [migration.ErrDisrupted] if the old job runs again, or if the connector was deleted, stopped or paused.
func (w *Workspace) Status(ctx context.Context) (*migration.Status, error) {
	var round session.Round
	defer round.Close()
	return round.Status(ctx, w.session())
}

// Status returns the status of each migration, and measures [migration.Status.LagSeconds]. Migrations
// with the same settings share their requests. It changes nothing, and logs nothing.
//
// A result has no Value if its migration cannot be read. Otherwise its Err is that of [migration.Status.Err].
// The status of a healthy migration that is copying has no deadlines and no findings: [Workspace.Status] has both.
//
// The error wraps those of the results, which are valid with it.
func (s Set) Status(ctx context.Context) ([]Result[*migration.Status], error) {
	s.Options.Logger = nil // every migration would repeat the same warnings
	members, err := s.open()
	if err != nil {
		return nil, err
	}
	round := session.Round{OfSet: true}
	defer round.Close()
	results := each(members, session.RoundWidth, func(w *Workspace) (*migration.Status, error) {
		status, err := round.Status(ctx, w.session())
		if err != nil {
			return nil, err
		}
		return status, status.Err()
	})
	round.MeasureLag(ctx)
	return results, cmp.Or(ctx.Err(), failure(results))
}

package workspace

import (
	"context"

	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
)

// Status returns the stage of the migration and the next step, as [migration.Migration.Status] does. It
// also takes the rehearsal, the drafts, the proofs and the acceptance list into account. It needs no
// state directory, and changes nothing. A server that does not answer within seconds is named in [migration.Status.Down].
//
// [migration.Status.Err] says whether the migration is healthy. After the start, it wraps
// [migration.ErrDisrupted] if the old job runs again, or if the connector was deleted, stopped or paused.
func (w *Workspace) Status(ctx context.Context) (*migration.Status, error) {
	var round session.Round
	defer round.Close()
	return round.Status(ctx, w.session())
}

// Status returns the status of each migration. Migrations
// with the same settings share their requests. It changes nothing, and logs nothing.
//
// A result has no Value if its migration cannot be read. Otherwise its Err is that of [migration.Status.Err].
// The status of a healthy migration that is copying has no deadlines and no findings: [Workspace.Status] has both.
//
// Two migrations of one connector both have an error. A connector in service that no migration names has a result without a Path.
//
// The error wraps those of the results, which are valid with it.
func (s Set) Status(ctx context.Context) ([]Result[*migration.Status], error) {
	members, err := s.quiet().openConnectors()
	if err != nil {
		return nil, err
	}
	round := &session.Round{OfSet: true}
	defer round.Close()
	results := s.statusOf(ctx, round, members, nil)
	if err := ctx.Err(); err != nil {
		return results, err
	}
	return results, failure(results)
}

// statusOf returns a result for each member, and then one for each connector without files. earlier may be nil.
func (s Set) statusOf(ctx context.Context, round *session.Round, members, earlier []member) []Result[*migration.Status] {
	results := each(members, session.RoundWidth, func(w *Workspace) (*migration.Status, error) {
		status, err := round.Status(ctx, w.session())
		if err != nil {
			return nil, err
		}
		return status, status.Err()
	})
	for _, name := range s.withoutFiles(ctx, round, members, earlier) {
		results = append(results, rowWithoutFiles(name))
	}
	return results
}

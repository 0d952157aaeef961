package workspace

import (
	"cmp"
	"context"
	"errors"

	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
)

// Watch calls [Workspace.Watch] for each connector that should be copying. The proof of any other migration is nil.
//
// With o.Follow, Watch instead makes rounds until ctx is done. Each round reads the directory again, calls [Set.Status],
// and passes what it found to o.Rounds. Between the rounds, it continues each proof as [migration.Migration.FollowOnce] does,
// and a slow proof never delays a round. A migration's stage or problem is logged when it changes. A problem does not end Watch.
// There are no results, and the only error is that the directory cannot be listed. If Follow.For is
// set, Watch ends after that time, and also compares after a migration's rollback window.
// Follow.BytesPerSecond applies to each proof. With o.Apply, Watch also keeps the connectors as the files say.
// Otherwise it takes a lock only to journal a repair from another directory. The other fields of o are ignored.
func (s Set) Watch(ctx context.Context, o WatchOptions) ([]Result[*migration.Proof], error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	if o.Follow != nil {
		return nil, newFollower(s, s.quiet().openConnectors, o).run(ctx)
	}
	members, err := s.openConnectors()
	var round session.Round
	defer round.Close()
	results := each(members, proofsAtOnce, func(w *Workspace) (*migration.Proof, error) {
		round.Share(ctx, w.session())
		if past := session.History(w.Dir()); !past.Progress.Started {
			switch status, err := round.Status(ctx, w.session()); {
			case err != nil || past.Err != nil:
				return nil, cmp.Or(past.Err, err)
			case status.InService:
			case status.Stage == migration.StageUnknown || len(status.Disruptions) > 0, // it may have to be compared
				errors.Is(status.Err(), migration.ErrNoProgress): // no job runs after a rollback
				return nil, status.Err()
			default:
				return nil, nil //nolint:nilnil // see above
			}
		}
		proof, err := w.Watch(ctx, o)
		if errors.Is(err, ErrNoPlan) {
			return nil, nil //nolint:nilnil // see above
		}
		return proof, err
	})
	if err != nil {
		return results, err
	}
	return results, failure(results)
}

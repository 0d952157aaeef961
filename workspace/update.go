package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/migration"
)

// DryRunUpdate compares the running connector with the config in the migration's files, checks the difference,
// and returns it with a digest for [Workspace.Update]. It changes nothing. The errors
// are those of [migration.Migration.Update]. A migration that is not cut over, or is rolled back, is no error.
// It is an error if the connector has tasks, and the state directory has no plan.
func (w *Workspace) DryRunUpdate(ctx context.Context) (*migration.Update, error) {
	return w.update(ctx, nil)
}

// Update gives the running connector the config in the migration's files, as [migration.Migration.Update] does.
// The approval needs the digest from [Workspace.DryRunUpdate]. If nothing differs, Update changes nothing and succeeds.
func (w *Workspace) Update(ctx context.Context, approval migration.Approval) (*migration.Update, error) {
	return w.update(ctx, &approval)
}

func (w *Workspace) update(ctx context.Context, approval *migration.Approval) (*migration.Update, error) {
	s, plan, err := w.planned(ctx)
	if errors.Is(err, ErrNoPlan) {
		if info, _ := s.Workers.Connector(ctx, s.Connector.Name); len(info.Tasks) > 0 { // as in a pipeline's fresh checkout
			return nil, hint.Blockedf("connector %s has tasks, but %s has no plan: update needs the state directory of the cutover", info.Name, s.Dir)
		}
		return &migration.Update{State: migration.UpdateNotCopying, Digest: "none"}, nil
	}
	if err != nil {
		return nil, err
	}
	return s.Steps.Update(ctx, plan, approval, s.Waivers(config.OfCutover)...)
}

// DryRunUpdate calls [Workspace.DryRunUpdate] for each migration. It also returns one digest for all differences
// that are not refused. That digest stays the same while they are applied. The error names the migrations that have one.
func (s Set) DryRunUpdate(ctx context.Context) (_ []Result[*migration.Update], digest string, _ error) {
	members, err := s.open()
	if len(members) == 0 {
		return nil, "", cmp.Or(err, hint.Usagef("%s has no migrations", s.Dir))
	}
	results := each(members, 8, func(w *Workspace) (*migration.Update, error) { return w.DryRunUpdate(ctx) })
	digests := map[string]string{}
	for _, r := range results {
		if r.Err == nil && r.Value.Digest != "none" {
			digests[r.Name] = r.Value.Digest
		}
	}
	digest, err = history.DigestOf(digests)
	return results, digest, errors.Join(err, failure(results))
}

// Update applies the differences that the digest from [Set.DryRunUpdate] covers, one after another. It ends at the
// first that fails, because the same mistake may be in the others. A migration that is refused or cannot be read does
// not hold up the others. After an interruption, call Update again with the same approval.
//
// The error wraps [migration.ErrApproval] if there is a difference and the digest is another one. Nothing is changed then.
func (s Set) Update(ctx context.Context, approval migration.Approval) ([]Result[*migration.Update], error) {
	results, digest, err := s.DryRunUpdate(ctx)
	for i := range results {
		r := &results[i]
		if r.Err != nil || r.Value.State != migration.UpdatePending {
			continue
		}
		if approval.Digest != digest {
			wrong := fmt.Errorf("update: %w: the approval is for digest %q, but the differences have digest %s", migration.ErrApproval, approval.Digest, digest)
			return results, hint.Next(wrong, hint.ReviewUpdate)
		}
		var w *Workspace
		if w, r.Err = Open(r.Path, s.optionsOf(r.Name)); r.Err == nil {
			r.Value, r.Err = w.Update(ctx, migration.Approval{Digest: r.Value.Digest, By: approval.By})
			w.Close()
		}
		if r.Err != nil {
			return results, failure(results)
		}
	}
	return results, err
}

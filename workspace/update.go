package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration"
)

// SetConnector replaces the connector's config and its state for this Workspace, and changes no file. For a lasting
// change, edit connector.json instead. The state is "running", "stopped" or "absent". A nil config or an empty state keeps the one in the files.
// The settings for the migration file's rename are added to the config.
func (w *Workspace) SetConnector(config connectrest.Config, state string) error {
	w.Close() // the steps know the old values
	return w.session().SetConnector(config, state)
}

// DryRunUpdate compares the connector with the migration's files, checks the difference, and returns it with a digest
// for [Workspace.Update]. It changes nothing, and needs no state directory. The errors are those of
// [migration.Migration.UpdateWith]. A migration that is not cut over, or is rolled back, is no error.
//
// [Options.Logger] receives the heap that the workers need, and any tuning that the config lacks for its load.
func (w *Workspace) DryRunUpdate(ctx context.Context) (*migration.Update, error) {
	return w.UpdateWith(ctx, migration.UpdateOptions{})
}

// Update makes the connector what the migration's files say, as [migration.Migration.UpdateWith] does.
// The approval needs the digest from [Workspace.DryRunUpdate]. If nothing differs, Update changes nothing and succeeds.
func (w *Workspace) Update(ctx context.Context, approval migration.Approval) (*migration.Update, error) {
	approval.Digest = cmp.Or(approval.Digest, noDigest)
	return w.UpdateWith(ctx, migration.UpdateOptions{Approval: approval})
}

// noDigest approves no difference.
const noDigest = "none"

// UpdateWith is [Workspace.Update] with options, such as a repair. Without an approval, it is a dry run.
func (w *Workspace) UpdateWith(ctx context.Context, o migration.UpdateOptions) (*migration.Update, error) {
	u, err := w.update(ctx, o)
	if err == nil && needsAdvice(u, o) {
		w.session().AdviseHeapAndTuning(ctx, w.session())
	}
	return u, err
}

// needsAdvice reports whether an update ends with the advice on heap and tuning. An unattended one has had no dry run to give it.
func needsAdvice(u *migration.Update, o migration.UpdateOptions) bool {
	if o.Unattended {
		return len(u.Changes)+len(u.Added) > 0
	}
	return o.Approval.Digest == "" && u.State != migration.UpdateNotCopying
}

func (w *Workspace) update(ctx context.Context, o migration.UpdateOptions) (*migration.Update, error) {
	s, plan, err := w.running(ctx)
	if err != nil {
		return nil, err
	}
	return s.Steps.UpdateWith(ctx, plan, o)
}

// DryRunUpdate calls [Workspace.DryRunUpdate] for each migration. It also returns one digest for all differences
// that are not refused. That digest stays the same while they are applied. The error names the migrations that have one.
// A connector in service that has no files gets a result with an error, and so do two migrations of one connector.
func (s Set) DryRunUpdate(ctx context.Context) (_ []Result[*migration.Update], digest string, _ error) {
	return s.UpdateWith(ctx, migration.UpdateOptions{})
}

// Update applies the differences that the digest from [Set.DryRunUpdate] covers, one after another. It ends at the
// first that fails, because the same mistake may be in the others. A migration that is refused or cannot be read does
// not hold up the others. After an interruption, call Update again with the same approval.
//
// The error wraps [migration.ErrApproval] if there is a difference and the digest is another one. Nothing is changed then.
func (s Set) Update(ctx context.Context, approval migration.Approval) ([]Result[*migration.Update], error) {
	approval.Digest = cmp.Or(approval.Digest, noDigest)
	results, _, err := s.UpdateWith(ctx, migration.UpdateOptions{Approval: approval})
	return results, err
}

// UpdateWith is [Set.Update] with options, such as a repair. Without an approval, it is [Set.DryRunUpdate].
func (s Set) UpdateWith(ctx context.Context, o migration.UpdateOptions) (_ []Result[*migration.Update], digest string, _ error) {
	members, err := s.openConnectors()
	if len(members) == 0 {
		return nil, "", cmp.Or(err, hint.Usagef("%s has no migrations", s.Dir))
	}
	// Without a state directory, no cutover of this directory can be running.
	_, noState := os.Stat(s.stateDir())
	applies := o.Approval.Digest != "" || o.Unattended
	if applies && noState == nil {
		unlock, err := s.lock(ctx)
		if err != nil {
			return nil, "", err
		}
		defer unlock()
	}
	var round session.Round
	defer round.Close()
	dryRun := migration.UpdateOptions{Repair: o.Repair, CancelRollback: o.CancelRollback, OnlyRestart: o.OnlyRestart}
	results := each(members, 8, func(w *Workspace) (*migration.Update, error) {
		round.Share(ctx, w.session())
		if logger := w.session().Logger; applies { // the update repeats the checks, and logs their warnings
			w.session().Logger = nil
			defer func() { w.session().Logger = logger }()
		}
		return w.update(ctx, dryRun)
	})
	digests := map[string]string{}
	var advised []*session.Session
	for i, r := range results {
		if r.Err == nil && needsAdvice(r.Value, o) {
			advised = append(advised, members[i].Value.session())
		}
		if r.Err == nil && r.Value.Digest != noDigest {
			digests[r.Name] = r.Value.Digest
		}
	}
	s.Options.internal().AdviseHeapAndTuning(ctx, advised...)
	if digest, err = history.DigestOf(digests); err != nil {
		return results, "", err
	}
	for _, name := range s.withoutFiles(ctx, &round, members, nil) {
		results = append(results, Result[*migration.Update]{Name: name, Err: errNoFiles(name)})
	}
	if !applies {
		return results, digest, failure(results)
	}

	for i, m := range members {
		r := &results[i]
		if r.Err != nil || r.Value.State != migration.UpdatePending {
			continue
		}
		one := o
		if !o.Unattended {
			if o.Approval.Digest != digest {
				return results, digest, errOtherDigest(o, digest)
			}
			one.Approval.Digest = r.Value.Digest
		}
		r.Value, r.Err = m.Value.update(ctx, one)
		m.Value.Close()
		if needsPerson := o.Unattended && errors.Is(r.Err, migration.ErrApproval); r.Err != nil && !needsPerson {
			break
		}
	}
	return results, digest, failure(results)
}

func errOtherDigest(o migration.UpdateOptions, digest string) error {
	step := hint.Step{"update", "--dry-run"}
	if o.Repair {
		step = append(step, "--repair")
	}
	if o.CancelRollback {
		step = append(step, "--cancel-rollback")
	}
	wrong := fmt.Errorf("update: %w: the approval is for digest %q, but the differences have digest %s", migration.ErrApproval, o.Approval.Digest, digest)
	return hint.Next(wrong, "%s, which shows the differences and their digest", step)
}

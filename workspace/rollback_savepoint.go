package workspace

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/stores"
)

// toSavepoint rolls back to a rewritten savepoint. Nothing is copied from the stop of the connector
// until Flink runs, so it tries both locations first.
func (r *rollback) toSavepoint(ctx context.Context) error {
	from, err := r.finalSavepoint()
	if err != nil {
		return err
	}
	if _, err := r.s.ReadSavepoint(ctx, from); err != nil {
		return fmt.Errorf("nothing was changed, because the final savepoint cannot be read: %w", err)
	}
	store, err := stores.Open(ctx, from)
	if err != nil {
		return err
	}
	defer store.Close()
	paths, err := store.PathMap(r.s.Positions.PathMap)
	if err != nil {
		return err
	}
	request := migration.SavepointFailback{
		FS: store, From: store.Dir(), To: r.NewSavepoint, Read: []flinkstate.Option{paths}, Cluster: r.s.Positions.Cluster,
		WithoutCommittables: r.WithoutCommittables, FlinkStopped: r.FlinkStopped, Acceptances: r.waivers(),
	}
	if err := request.Check(); err != nil {
		return refused(err)
	}
	if err := request.CheckSavepoint(r.plan); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	if localfs.IsRemote(request.To) {
		request.Write = r.upload
		if err := stores.WriteSavepoint(ctx, request.To, r.plan.Digest, nil); err != nil {
			return refused(hint.Fix(err, "give a new directory that these credentials may list, read and write, or a local directory"))
		}
	} else if err := checkDirectory(request.To); err != nil {
		return err
	}
	if err := r.findLowestOffsets(ctx, "no savepoint was written"); err != nil {
		return err
	}
	r.result.Savepoint, err = r.s.Steps.RewriteSavepoint(ctx, r.plan, r.result.Offsets, request)
	return r.repeatable(err)
}

// upload writes and verifies the new savepoint in the state directory, and copies it to its store.
func (r *rollback) upload(ctx context.Context, p *flinkstate.PreparedRewrite) error {
	local := r.s.PathOf(".savepoint")
	_ = os.RemoveAll(local)   // a killed process may have left it; if it stays, WriteDir says so
	defer os.RemoveAll(local) //nolint:errcheck // the next rollback removes it
	if _, err := p.WriteDir(ctx, local); err != nil {
		return err
	}
	return hint.Next(stores.WriteSavepoint(ctx, r.NewSavepoint, r.plan.Digest, os.DirFS(local)), "{again}, which writes only the missing files")
}

// checkDirectory refuses a local directory that cannot be written.
func checkDirectory(to string) error {
	if localfs.IsURI(to) {
		to, _ = localfs.FromURI(to) // the rewrite reports an invalid one
	}
	switch err := os.Mkdir(to, 0o700); {
	case err == nil:
		return os.Remove(to)
	case !errors.Is(err, fs.ErrExist):
		return refused(hint.Fix(fmt.Errorf("%s cannot be created: %w", escape.Argument(to), errors.Unwrap(err)),
			"give a directory [[that can be written||that this program can write||in an object store or below /state, as rollback.savepoint or in the step. "+
				"On the savepoints' volume, the Jobs' user must be able to write to the parent directory, and a step also needs savepoints.writable]]"))
	}
	// An earlier call may have written this directory. That is checked later.
	if _, err := os.Stat(filepath.Join(to, "_metadata")); err != nil {
		return hint.Usagef("%s: the path exists and is not a savepoint: give a directory that does not exist yet", escape.Argument(to))
	}
	return nil
}

package migration

import (
	"context"
	"os"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file saves the files of a cutover in its directory.

func (c *cutover) path(name string) string { return filepath.Join(c.req.Dir, name) }

// saveBackup passes a backup to the function of [WithBackup], and writes it to the directory unless
// that function has done so.
func (c *cutover) saveBackup(ctx context.Context, b *OffsetsBackup) error {
	if c.m.saveBackup != nil {
		if err := c.m.saveBackup(ctx, b); err != nil {
			return err
		}
	}
	path := c.path(statedir.Backup(b.Digest))
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	return writeEncoded(path, b)
}

// saveResults saves the results of the checks while the plan is sealed, and passes them to
// [PlanRequest.Judged]. The job has stopped by then, so a failure is only logged.
func (c *cutover) saveResults(ctx context.Context, r preflight.Report) {
	document := r.Document(c.m.now(), c.req.Names)
	c.saving.Go(func() {
		if err := writeEncoded(c.path(statedir.Preflight), document); err != nil {
			c.m.log.WarnContext(ctx, "the results of the checks could not be saved", "reason", err)
		}
	})
	if c.req.Judged != nil {
		c.saving.Wait() // Judged may read the file, or change the report
		c.req.Judged(r)
	}
}

func (c *cutover) savePositions(ctx context.Context, s *flinkstate.Snapshot) error {
	text, err := Export(s).Encode()
	if err != nil {
		return err
	}
	if err := WriteFile(c.path(statedir.Positions), text); err != nil {
		return err
	}
	return c.m.record(ctx, journal.Entry{Act: journal.OpPositions, File: jsonfile.Sum(text)}, nil)
}

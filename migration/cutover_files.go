package migration

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/localfs"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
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

// writeEncoded writes a document atomically.
func writeEncoded(path string, document interface{ Encode() ([]byte, error) }) error {
	text, err := document.Encode()
	if err != nil {
		return err
	}
	return WriteFile(path, text)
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
	return c.m.record(ctx, journal.Entry{Act: journal.OpPositions, File: fileDigest(text)}, nil)
}

// fileDigest returns the SHA-256 of a text, as the journal and the files write it.
func fileDigest(text []byte) string { return jsonfile.SumText(sha256.Sum256(text)) }

// ReplacePlan is like [WritePlan], but keeps the plan that it replaces in the same directory, as
// plan-HASH.json. That plan holds the backup of the offsets that it overwrote in Connect.
func ReplacePlan(path string, plan *offsetmap.Plan) error {
	before, err := userfile.ReadStored(path)
	if err == nil {
		err = WriteFile(filepath.Join(filepath.Dir(path), "plan-"+statedir.Hash(before)+".json"), before)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return WritePlan(path, plan)
}

// ReplaceProof writes a proof atomically. If the file holds a proof of the same plan that found
// every record, and the new one does not, the earlier proof is first copied to the subdirectory
// proofs. ReplaceProof returns the path of that copy, or "". It writes the new proof even if the
// copy fails. An earlier proof that does not fit in memory is kept whatever its outcome.
func ReplaceProof(path string, p *Proof) (kept string, err error) {
	text, err := p.Encode()
	if err != nil {
		return "", err
	}
	if !p.ShowsEveryRecord() {
		kept, err = keepProof(path, p.Plan)
	}
	return kept, errors.Join(err, WriteFile(path, text))
}

// keepProof copies the proof in a file if it may have found every record of the plan. It returns the
// path of the copy, or "".
func keepProof(path, plan string) (string, error) {
	prefix := "last-proven-"
	before, err := ReadProof(path)
	if errors.Is(err, ErrMemory) { // the copy is named after its content, so that a worse proof never replaces it
		prefix, err = statedir.HashFile(path)
		prefix = "previous-" + prefix + "-"
	} else if err != nil || before.Plan != plan || !before.ShowsEveryRecord() {
		return "", nil //nolint:nilerr // there is no proof to keep
	}
	kept := filepath.Join(filepath.Dir(path), statedir.OtherProofs, prefix+filepath.Base(path))
	if err = errors.Join(err, os.MkdirAll(filepath.Dir(kept), 0o700)); err == nil {
		err = localfs.Copy(kept, path) // the journal refers to these exact bytes
	}
	if err != nil {
		return "", fmt.Errorf("the previous proof could not be saved: %w", err)
	}
	return kept, nil
}

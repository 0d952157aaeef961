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
	before, unread := ReadProof(path)
	if unread == nil && before.Plan == p.Plan && before.ShowsEveryRecord() && !p.ShowsEveryRecord() {
		kept, err = keepProof(path)
	} else if errors.Is(unread, ErrMemory) && !p.ShowsEveryRecord() {
		kept, err = keepUnreadProof(path)
	}
	return kept, errors.Join(err, WriteFile(path, text))
}

func keepProof(path string) (string, error) {
	kept := filepath.Join(filepath.Dir(path), statedir.OtherProofs, "last-proven-"+filepath.Base(path))
	text, err := userfile.ReadStored(path) // the journal refers to these exact bytes
	err = errors.Join(err, os.MkdirAll(filepath.Dir(kept), 0o700))
	if err == nil {
		err = WriteFile(kept, text)
	}
	if err != nil {
		return "", fmt.Errorf("the previous proof could not be saved: %w", err)
	}
	return kept, nil
}

// keepUnreadProof names the copy after its content, so that a worse proof never replaces it.
func keepUnreadProof(path string) (string, error) {
	hash, err := statedir.HashFile(path)
	kept := filepath.Join(filepath.Dir(path), statedir.OtherProofs, "previous-"+hash+"-"+filepath.Base(path))
	err = errors.Join(err, os.MkdirAll(filepath.Dir(kept), 0o700))
	if err == nil {
		err = localfs.Copy(kept, path)
	}
	if err != nil {
		return "", fmt.Errorf("the previous proof could not be saved: %w", err)
	}
	return kept, nil
}

package migration

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// WriteFile writes data to path atomically, with mode 0600. It writes and syncs a
// temporary file in the same directory, and then renames that file to path.
func WriteFile(path string, data []byte) (err error) { return localfs.WriteFile(path, data) }

// WritePlan writes a plan atomically; see [WriteFile].
func WritePlan(path string, p *offsetmap.Plan) error { return writeEncoded(path, p) }

// ReadPlan reads and validates a plan file; see [offsetmap.ReadPlan]. The error wraps [ErrMemory]
// if the plan does not fit in memory.
func ReadPlan(path string) (*offsetmap.Plan, error) {
	return readDocument(path, offsetmap.PlanKind, offsetmap.DecodePlan)
}

// readDocument reads and decodes a file of the given kind.
func readDocument[T any](path, kind string, decode func([]byte) (*T, error)) (*T, error) {
	text, err := userfile.ReadKind(path, kind)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", strings.ToLower(kind), err)
	}
	document, err := decode(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return document, nil
}

// checkMadeFor returns an error unless a document, which what names, is for the plan and its connector.
func checkMadeFor(plan *offsetmap.Plan, what, digest, connector string) error {
	if name := plan.Body.Connector.Name; digest != plan.Digest || connector != name {
		return fmt.Errorf("%s is for plan %s and connector %q, not for plan %s and connector %q", what, digest, connector, plan.Digest, name)
	}
	return nil
}

// writeEncoded writes a document atomically.
func writeEncoded(path string, document interface{ Encode() ([]byte, error) }) error {
	text, err := document.Encode()
	if err != nil {
		return err
	}
	return WriteFile(path, text)
}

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

// decoderOf returns a function that decodes a stored file of the given kind, and then checks its content.
func decoderOf[T any](kind string, check func(*T) error) func([]byte) (*T, error) {
	return func(text []byte) (*T, error) {
		document := new(T)
		if err := offsetmap.DecodeKind(text, kind, document); err != nil {
			return nil, err
		}
		return document, check(document)
	}
}

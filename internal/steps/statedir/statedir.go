// Package statedir names, reads and locks the files in a state directory. Operators, retried Jobs and
// later releases all rely on these names.
package statedir

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// These are the files of a migration.
const (
	Journal      = "journal.jsonl"
	Plan         = "plan.json"
	Positions    = "positions.json"
	Preflight    = "preflight.json"
	Proof        = "proof.json"
	Checkpoint   = "proof.checkpoint.json" // the progress of a proof that can be resumed
	RestartMark  = "restart.json"          // the state before a restart of the workers
	RestartProof = "restart-proof.json"    // the proof after that restart, which a later watch does not replace
	Boundary     = "boundary.json"         // the rollback offsets
	Acceptance   = "acceptance.json"
	Status       = "status.json" // the problems that the last evidence has found, if there were any
	Evidence     = "evidence.tar"
	Lock         = "lock" // held while a step changes something

	// OtherProofs is the directory of the proofs other than the current one. Next to proof.json,
	// they would be mistaken for additional proofs.
	OtherProofs = "proofs"
	// Jobs is the directory of the files that only unattended runs, such as Kubernetes Jobs, need.
	Jobs       = "jobs"
	Requests   = Jobs + "/requests.json"   // which run has used each request
	Discovered = Jobs + "/discovered.json" // what was last found out about the job
	Pinned     = Jobs + "/pinned.json"     // the connector that the plan was made for
	Done       = Jobs + "/done.json"       // the plan whose cutover a directory has finished
	// Values is next to a migration file that the watch of a release has written. It has what the declaration lacks.
	Values = "values.json"
	// Service is the directory of the files that take the place of a state topic that is denied.
	Service         = "service"
	ServiceRecord   = Service + "/record.json"
	ServiceProgress = Service + "/progress.json"

	// Rehearsal is the directory of the rehearsals' files.
	Rehearsal       = "rehearsal"
	RehearsalLedger = Rehearsal + "/ledger.json" // what is still to be removed
	RehearsalResult = Rehearsal + "/result.json" // of the last rehearsal, if it passed
)

// Backup returns the name of the offset backup with the digest: offsets-0123456789ab.json.
// There may be one for each plan that was applied, and none replaces another.
func Backup(digest string) string { return Named("offsets", digest) }

// Named returns the name of a file by its digest or [Hash], such as plan-0123456789ab.json.
func Named(prefix, digest string) string {
	return fmt.Sprintf("%s-%.12s.json", prefix, strings.TrimPrefix(digest, "sha256:"))
}

// Hash returns the short hash of a file's content, which names a copy of that file.
func Hash(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:6])
}

// HashFile is like [Hash], for a file that it does not hold in memory.
func HashFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close() //nolint:errcheck // it was only read
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return hex.EncodeToString(sum.Sum(nil)[:6]), err
}

// Read reads a file of one kind strictly. It returns nil if there is no such file.
func Read[T any](path, kind string) (*T, error) {
	raw, err := userfile.ReadKind(path, kind)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // a missing file is not a failure
	}
	if err != nil {
		return nil, err
	}
	v := new(T)
	if err := offsetmap.DecodeKind(raw, kind, v); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return v, nil
}

// Load reads a stored file, and decodes it. The error wraps [fs.ErrNotExist] if there is no such file.
func Load[T any](path string, decode func([]byte) (T, error)) (v T, _ error) {
	raw, err := userfile.ReadStored(path)
	if err != nil {
		return v, err
	}
	if v, err = decode(raw); err != nil {
		return v, fmt.Errorf("%s: %w", path, err)
	}
	return v, nil
}

// Write replaces a JSON file atomically, and creates its directory if needed.
func Write(path string, v any) error {
	text, err := jsonfile.Encode(v)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return localfs.WriteFile(path, text)
}

// Create creates a state directory unless it exists. It keeps a new one out of Git, because the migration's files are usually in a checkout.
func Create(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, ".gitignore"), []byte("*\n"), 0o600)
}

// TakeLock takes the lock of a directory, where the operating system has file locks.
func TakeLock(ctx context.Context, dir, connector, by string) (release func(), _ error) {
	if !localfs.Locks {
		return func() {}, nil
	}
	held, err := lock.NewFile(filepath.Join(dir, Lock)).Acquire(ctx, lock.Owner{Connector: connector, By: by, Since: offsetmap.At(time.Now())})
	return func() { _ = held.Release() }, err // the lock is released at exit anyway
}

package session

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// PathOf returns the path of a file in the state directory.
func (s *Session) PathOf(name string) string { return filepath.Join(s.Dir, name) }

// filesLike returns the sorted paths of the files in the state directory whose names match a pattern.
func (s *Session) filesLike(pattern string) []string {
	files, _ := fs.Glob(os.DirFS(s.Dir), pattern) // only a malformed pattern is an error
	for i, name := range files {
		files[i] = s.PathOf(name)
	}
	return files
}

// Journal returns the migration's journal.
func (s *Session) Journal() *journal.File { return journal.NewFile(s.PathOf(statedir.Journal)) }

// A Document is a stored file that encodes itself.
type Document interface{ Encode() ([]byte, error) }

// Save writes a document to the state directory.
func (s *Session) Save(name string, d Document) error {
	text, err := d.Encode()
	if err != nil {
		return err
	}
	return migration.WriteFile(s.PathOf(name), text)
}

// ErrNoPlan means that the state directory has no plan.
var ErrNoPlan = errors.New("there is no plan yet")

// ReadPlan reads the plan in a state directory. If there is none, the error wraps [ErrNoPlan].
func ReadPlan(dir string) (*offsetmap.Plan, error) {
	plan, err := migration.ReadPlan(filepath.Join(dir, statedir.Plan))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, hint.Next(hint.Blockedf("%w: %w", ErrNoPlan, err), "{run:plan}")
	}
	return plan, err
}

// History returns the view of the journal in a state directory, for every connector. It reads the journal
// even after an interrupt, when the last round of a watch is saved. Use it to select hints and file names:
// package migration decides whether a step is allowed, and reports a journal that cannot be read.
func History(dir string) *history.View {
	return history.Read(context.Background(), journal.NewFile(filepath.Join(dir, statedir.Journal)), "")
}

// RehearsalLeft reports whether a rehearsal may have anything on the clusters.
func RehearsalLeft(m *config.Migration) bool {
	_, err := os.Stat(filepath.Join(m.State.Dir, statedir.RehearsalLedger))
	return err == nil
}

// Rehearsed returns when the migration, as it is set up now, passed its last rehearsal.
func Rehearsed(m *config.Migration) (at offsetmap.Time, passed bool) {
	var r struct {
		CreatedAt offsetmap.Time `json:"createdAt"`
		Setup     string         `json:"setup"`
	}
	text, err := userfile.ReadStored(filepath.Join(m.State.Dir, statedir.RehearsalResult))
	passed = err == nil && json.Unmarshal(text, &r) == nil && r.Setup == SetupOf(m)
	return r.CreatedAt, passed
}

// SetupOf hashes what a rehearsal or an answer depends on: the clusters, the workers, the topics
// and the connector. It omits the savepoint and the attestations, which change during a cutover.
func SetupOf(m *config.Migration) string {
	return statedir.Hash(fmt.Appendf(nil, "%q %q %q %q %q", m.Source.Bootstrap, m.Target.Bootstrap,
		m.ConnectorURL(), m.Topics, map[string]string(m.Config.Redacted())))
}

// A FileError carries the migration that was being described when an error occurred, before its
// file was written. The program lists the ACLs that this migration lacks.
type FileError struct {
	Migration *config.Migration
	Err       error
}

func (e *FileError) Error() string { return e.Err.Error() }
func (e *FileError) Unwrap() error { return e.Err }

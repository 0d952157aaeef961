package compat_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// The chart's Jobs of this release made a draft, and carried out its approval, in storedStateDir.
const (
	storedVolume   = "testdata/9153ab63"
	storedStateDir = "/state/migration"
)

// volume copies the stored files of the chart's volume to a new state directory.
func volume(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(storedVolume)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestAStoredRequestIsNotCarriedOutAgain(t *testing.T) {
	t.Parallel()
	draft := must(migration.ReadDraft(storedVolume + "/draft.json"))
	request := workspace.Request{Dir: storedStateDir, Claims: volume(t), Action: "cutover --approve=" + draft.Digest, Attempt: 1, Run: "second"}
	if _, err := request.Claim(t.Context()); !errors.Is(err, workspace.ErrDone) {
		t.Errorf("Claim returned %v, want ErrDone", err)
	}
}

func TestAStoredDiscoveryCompletesTheSameMigrationFile(t *testing.T) {
	t.Parallel()
	dir := volume(t)
	relocated := func(name string) []byte {
		return bytes.ReplaceAll(read(t, filepath.Join(dir, name)), []byte(storedStateDir), []byte(dir))
	}
	// The stored plan pins the connector, so this change must have no effect.
	declared := bytes.Replace(relocated("declared.yaml"), []byte("connector: {}"), []byte("connector: {config: {tasks.max: 3}}"), 1)
	path := filepath.Join(dir, "declared.yaml")
	if err := os.WriteFile(path, declared, 0o600); err != nil {
		t.Fatal(err)
	}
	completed, _, err := must(workspace.ReadDeclaration(path, workspace.Options{})).Complete(t.Context(), workspace.CompleteOptions{})
	if err != nil {
		t.Fatal(err)
	}
	wantUnchanged(t, relocated("jobs/migration.yaml"), read(t, completed))
}

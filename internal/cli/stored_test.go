package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestFilesOfTheReleaseOpenWhole(t *testing.T) {
	opensWhole[preflight.Document](t, "preflight.json", preflight.DocumentKind)
	opensWhole[workspace.Rehearsal](t, "rehearsal-result.json", "Rehearsal")
}

func opensWhole[T any](t *testing.T, name, kind string) {
	t.Helper()
	path := "../testing/compat/testdata/544b173/" + name
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	v, err := statedir.Read[T](path, kind)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := json.MarshalIndent(v, "", "  "); err != nil || !bytes.Equal(got, bytes.TrimSpace(raw)) {
		t.Errorf("%s is written back as %s (%v)", name, got, err)
	}
}

package migration

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestACheckpointOfTheReleaseOpensWhole(t *testing.T) {
	raw, err := os.ReadFile("../internal/testing/compat/testdata/544b173/proof.checkpoint.json")
	if err != nil {
		t.Fatal(err)
	}
	var c checkpoint
	if err := offsetmap.DecodeKind(raw, CheckpointKind, &c); err != nil {
		t.Fatal(err)
	}
	if got, err := json.Marshal(c); err != nil || !bytes.Equal(got, bytes.TrimSpace(raw)) {
		t.Errorf("written back as %s (%v), want %s", got, err, raw)
	}
}

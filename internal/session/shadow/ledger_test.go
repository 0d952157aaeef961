package shadow

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"
)

func TestALedgerOfTheReleaseOpensWhole(t *testing.T) {
	const path = "../../testing/compat/testdata/544b173/rehearsal-ledger.json"
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	l, err := readLedger(path)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := json.MarshalIndent(l, "", "  "); err != nil || !bytes.Equal(got, bytes.TrimSpace(raw)) {
		t.Errorf("written back as %s (%v), want %s", got, err, raw)
	}
}

package cli

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// The worker starts each partition one record late, as it would if C had been written instead of M.
func TestDemo_FailsIfARecordIsLost(t *testing.T) {
	t.Parallel()
	env, err := workspacetest.Start(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer env.Close()
	fault := env.Worker.Inject(connecttest.WrongSeek{By: 1})

	var out strings.Builder
	err = demo{out: &out, env: env}.run(t.Context())
	if fault.Hits() == 0 || migration.ExitStatus(err) != migration.ExitProof || !strings.Contains(out.String(), "missing 3,") || strings.Contains(out.String(), "PROVEN") {
		t.Errorf("got %v after %d faults, want a failed proof with 3 missing records in:\n%s", err, fault.Hits(), &out)
	}
}

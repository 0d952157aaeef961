package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestARehearsalOfManyPartitionsFitsOnAScreen(t *testing.T) {
	t.Parallel()
	r := &workspace.Rehearsal{Proof: &migration.Proof{Partitions: slices.Repeat([]migration.PartitionProof{{Outcome: "proven"}}, 500)}}
	r.Proof.Partitions[499].Outcome = "failed"
	var table, wide strings.Builder
	rehearsalTable(&table, r)
	if got := table.String(); strings.Count(got, "\n") > 30 || !strings.Contains(got, "failed") || !strings.Contains(got, "and 480 more") {
		t.Error(got)
	}
	rehearsalTable(tables.Wide{Writer: &wide}, r)
	if n := strings.Count(wide.String(), "proven"); n != 499 {
		t.Errorf("-o wide has %d proven partitions", n)
	}
}

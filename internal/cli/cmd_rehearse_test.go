package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestARehearsalOfManyPartitionsFitsOnAScreen(t *testing.T) {
	t.Parallel()
	r := rehearsal{Proof: &migration.Proof{Partitions: slices.Repeat([]migration.PartitionProof{{Outcome: "proven"}}, 500)}}
	r.Proof.Partitions[499].Outcome = "failed"
	var table, wide strings.Builder
	r.table(&table)
	if got := table.String(); strings.Count(got, "\n") > 30 || !strings.Contains(got, "failed") || !strings.Contains(got, "and 480 more") {
		t.Error(got)
	}
	r.table(wideTable{&wide})
	if n := strings.Count(wide.String(), "proven"); n != 499 {
		t.Errorf("-o wide has %d proven partitions", n)
	}
}

func TestARehearsalReadsTheIsolationLevelAsKafkaDoes(t *testing.T) {
	t.Parallel()
	m := config.Migration{Config: map[string]string{"consumer.isolation.level": "read_committed"}}
	if got, err := standIns(&m, "a", "b"); err != nil || got.Isolation.Value != offsetmap.ReadCommitted {
		t.Errorf("%+v, %v", got.Isolation, err)
	}
	m.Config["consumer.isolation.level"] = "${env:LEVEL}"
	if _, err := standIns(&m, "a", "b"); err == nil {
		t.Error("a level that only the worker knows was guessed")
	}
}

package migration

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/internal/checks/catalog"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// HaltConditions returns the check ids of each condition by its name, for the external tests.
func HaltConditions() map[string][]string {
	all := map[string][]string{}
	for _, c := range haltConditions {
		all[c.name] = c.checks
	}
	return all
}

// neverHalt has, by reason, each blocking check that is not in haltConditions.
var neverHalt = map[string]string{
	"the start is what saves the records, and source/offset-expired guards it": "source/compacted source/retention",
	"it blocks only before the stop":                                           "connector/trial",
	"it concerns only a rollback":                                              "source/rollback-until",
	"only update or status runs it":                                            "connector/no-files connector/records-lost connector/topic-removed connector/unsafe-update",
	"the connector waits or fails, and skips no record": "source/hanging-transaction source/partition-leaderless source/rights " +
		"target/max-message-bytes target/min-insync-replicas target/partition-count target/partition-leaderless target/rights target/timestamp-limits",
	"the offsets are read back, whatever the workers' health": "worker/advertised worker/forwarding worker/internal-topics " +
		"worker/rebalancing worker/unhealthy",
	"that connector does not write to the migration's topics": "connector/checkpoint connector/heartbeat",
	"the offsets come from the savepoint":                     "source/group-absent source/group-active source/group-missing source/group-unproven",
	"no cutover with a draft runs it before the resume":       "continue/* driver/* earlier/* engine/* predecessor/* restore/* rollback/* start/* widen/*",
}

// blockingInArea counts the blocking checks of each area that is decided as a whole.
var blockingInArea = map[string]int{
	"attest": 10, "config": 38, "confirm": 7, "journal": 6, "offsets": 9, "plan": 10,
	"continue": 6, "driver": 3, "earlier": 7, "engine": 1, "predecessor": 5, "restore": 3, "rollback": 29, "start": 1, "widen": 2,
}

func TestEveryBlockingCheckIsDecided(t *testing.T) {
	t.Parallel()
	decisions := map[string]int{}
	lists := slices.Collect(maps.Values(neverHalt))
	for _, c := range haltConditions {
		lists = append(lists, c.checks...)
		for _, id := range c.warnings {
			if _, exists := catalog.Lookup(id); !exists {
				t.Errorf("there is no check %s", id)
			}
		}
	}
	for id := range strings.FieldsSeq(strings.Join(lists, " ")) {
		decisions[id]++
		if _, exists := catalog.Lookup(id); !exists && !strings.HasSuffix(id, "/*") {
			t.Errorf("there is no check %s", id)
		}
	}
	inArea := map[string]int{}
	for _, id := range catalog.IDs() {
		if check, _ := catalog.Lookup(id); check.Severity != offsetmap.Block {
			continue
		}
		area, _, _ := strings.Cut(id, "/")
		if decisions[area+"/*"] > 0 {
			inArea[area]++
		}
		if n := decisions[id] + decisions[area+"/*"]; n != 1 {
			t.Errorf("%s is decided %d times: add it to haltConditions if it shows a danger to records, and otherwise to neverHalt", id, n)
		}
	}
	if diff := cmp.Diff(blockingInArea, inArea); diff != "" {
		t.Errorf("check that the decision for the whole area is right for its new check, and update blockingInArea (-want +got):\n%s", diff)
	}
}

func TestHalts_ACheckThatCouldNotRunHaltsOnlyIfItGuardsRecords(t *testing.T) {
	t.Parallel()
	for check, want := range map[string]bool{"boundary/unproven": true, "flink/job-unknown": true, "acme/freeze": true, "worker/unhealthy": false} {
		if got := new(Draft).halts(unchecked(check, "", "no answer")); got != want {
			t.Errorf("%s halts: %t, want %t", check, got, want)
		}
	}
	if contradiction := blocking("source/offset-above-stable", "orders-0", "read_committed"); !new(Draft).halts(contradiction) {
		t.Errorf("want %s to halt", contradiction)
	}
}

func TestTheManualListsTheHaltConditions(t *testing.T) {
	t.Parallel()
	var want strings.Builder
	want.WriteString("| Condition | Danger |\n|---|---|\n")
	for _, c := range haltConditions {
		fmt.Fprintf(&want, "| %s | %s |\n", c.name, c.danger)
	}
	page, err := os.ReadFile("../docs/troubleshooting.md")
	if err != nil || !strings.Contains(string(page), "\n"+want.String()+"\n") {
		t.Errorf("want this table in docs/troubleshooting.md (error: %v):\n%s", err, &want)
	}
}

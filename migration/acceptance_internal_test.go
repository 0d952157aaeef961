package migration

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A criterion's next step is a command that can be pasted, except for values that cannot be known.
func TestCriterionRemediesHaveTheirPlaceholdersFilled(t *testing.T) {
	names := preflight.Names{
		Source: preflight.Brokers{Servers: "source:9092"}, Target: preflight.Brokers{Servers: "target:9092"},
		Worker: "http://connect:8083", Connector: "mm2", Migration: "migration.yaml",
	}
	for _, p := range criteria() {
		got := names.Fill(p.next)
		for _, left := range regexp.MustCompile(`<[^>]*>`).FindAllString(got, -1) {
			if !slices.Contains([]string{"<NAME>", "<OTHER>", "<CONSUMER-GROUP>"}, left) {
				t.Errorf("%s: %s is left: %s", p.id, left, got)
			}
		}
		for i, part := range strings.Split(got, "`") {
			if strings.Contains(part, "flinkmm2 -f") != (i%2 == 1 && strings.HasPrefix(part, "flinkmm2")) || strings.Contains(part, "flinkmm2 watch") {
				t.Errorf("%s: %q is no whole command: %s", p.id, part, got)
			}
		}
	}
}

// A companion connector that the plan waives by name belongs to another flow, and does not
// count against this one.
func TestACompanionThatThePlanAcceptsIsNamed(t *testing.T) {
	t.Parallel()
	list := connectrest.ConnectorList{"mm2": {}, "dr-checkpoints": {Info: connectrest.ConnectorInfo{Config: connectrest.Config{"connector.class": "MirrorCheckpoint"}}}}
	for scope, blockers := range map[string]bool{"dr-checkpoints": false, "dr": true, "*": true} {
		f := acceptanceFacts{others: offsetmap.Known(list), plan: &offsetmap.Plan{Body: offsetmap.Body{
			Connector:   offsetmap.Connector{Name: "mm2"},
			Acceptances: []offsetmap.Acceptance{{Check: "connector/checkpoint", Scope: scope, By: "ana", Reason: "it is for the rollback"}},
		}}}
		var j evaluation
		checkNoCompanions(f, &j)
		if j.violated != blockers || !blockers && !strings.Contains(strings.Join(j.evidence, "\n"), "which ana accepted in the plan: it is for the rollback") {
			t.Errorf("accepted for %s: seen %q, open %q", scope, j.evidence, j.unverified)
		}
	}
}

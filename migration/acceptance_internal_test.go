package migration

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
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
		if j.violated != blockers || !blockers && !strings.Contains(strings.Join(j.evidence, "\n"), "which ana waived in the plan: it is for the rollback") {
			t.Errorf("accepted for %s: seen %q, open %q", scope, j.evidence, j.unverified)
		}
	}
}

// Such a proof has neither foreignExpected nor targetGaps.
func TestCheckOneWriter_ReadsAProofOfAnEarlierVersion(t *testing.T) {
	t.Parallel()
	orders := offsetmap.TopicPartition{Topic: "orders"}
	at := func(n int64) offsetmap.NextOffset { o, _ := offsetmap.Next(n); return o }
	evaluate := func(foreign int64, waivers ...offsetmap.Acceptance) Criterion {
		f := acceptanceFacts{
			plan: &offsetmap.Plan{Body: offsetmap.Body{Rows: []offsetmap.Row{{TopicPartition: orders, TargetTopic: "orders"}}, Acceptances: waivers}},
			proof: &Proof{Outcome: "proven", Partitions: []PartitionProof{
				{TopicPartition: orders, TargetTopic: "orders", End: at(5), Records: 5, Foreign: foreign},
			}},
			past:     &history.Plan{Start: &journal.Entry{Ends: []journal.PartitionEnd{{TopicPartition: orders, End: at(0)}}}},
			verified: offsetmap.Known(new(verify.Result)),
		}
		all := criteria()
		return all[slices.IndexFunc(all, func(c criterion) bool { return c.id == AcceptOneWriter })].evaluate(f, AcceptanceRequest{})
	}
	if got := evaluate(3, offsetmap.Acceptance{Check: "target/other-writers", Scope: "orders"}); got.State != Verified {
		t.Errorf("with a waived writer: %+v, want it verified", got)
	}
	if got := evaluate(3); got.State != NotProven || !strings.Contains(got.Open[0], "another producer wrote") || !strings.Contains(got.Next, " watch ") {
		t.Errorf("without a waiver: %+v, want the other producer and the advice to watch again", got)
	}
}

func TestCheckTopicLayout_RecordsFromBeforeTheJobsStartAreNotChecked(t *testing.T) {
	t.Parallel()
	older := assessment{sample: journal.JobSample{Starts: []offsetmap.Position{{Topic: "orders"}}}}
	var j evaluation
	checkTopicLayout(acceptanceFacts{plan: &offsetmap.Plan{Body: offsetmap.Body{Findings: older.startFindings()}}}, &j)
	const want = "no record from the old job was checked"
	if got := strings.Join(j.unverified, "; "); !strings.Contains(got, want) {
		t.Errorf("got %q, want it to say %q", got, want)
	}
}

package tables_test

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestDraftGroupsItsRowsAndShowsEachWaiverOnce(t *testing.T) {
	waiver := offsetmap.Acceptance{Check: "a/b", Scope: "orders", By: "li", Reason: "agreed"}
	var page strings.Builder
	tables.Draft(&page, &migration.Draft{Body: offsetmap.Body{
		Attestations: offsetmap.Attestations{
			SinkGuarantee: offsetmap.Attest(offsetmap.SinkNone, offsetmap.ByObservation, "not shown"),
			Isolation:     offsetmap.Attest(offsetmap.ReadUncommitted, "li", offsetmap.DefaultReason),
			MaxDuplicates: offsetmap.Attest[int64](5, "li", "agreed"),
		}.WithChecklist(),
		Acceptances: []offsetmap.Acceptance{waiver, {Check: "c/d", Scope: "pay", By: "li", Reason: "for later"}},
		Findings: []offsetmap.Finding{
			{Severity: offsetmap.Warn, Check: "a/b", Scope: "orders-0", Detail: "waived", Accepted: &waiver},
			{Severity: offsetmap.Warn, Check: "e/f", Scope: "pay", Detail: "not waived"},
		},
	}}, hint.Reader{Audience: hint.ForChart, Command: func(s hint.Step) string { return "helm step=" + strings.Join(s, " ") }})
	for _, want := range []string{
		"attested\tmaxDuplicates: 5, by li: agreed\nassumed\tThe checks assume that the sink has no delivery guarantee, because Flink does not show whether it is at-least-once.\nchecklist\tThe job only copies.",
		"attested\tisolation: read_uncommitted, by li: stated in the migration file\n",
		"for 72h. That is the default, which attest.rollbackWindow changes.\n",
		"waiver\ta/b for orders, by li: agreed\n\t  orders-0: waived\nwaiver\tc/d for pay, by li: for later\n\n",
		"\nhelm step=explain CHECK describes a finding.\n",
		"WHAT\nwarn\te/f\tpay\tnot waived\n",
	} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the page lacks %q:\n%s", want, &page)
		}
	}
}

func TestAttestationsNamesWhoChoseAnIsolationLevel(t *testing.T) {
	for _, a := range []*offsetmap.Attestation[offsetmap.Isolation]{
		offsetmap.Attest(offsetmap.ReadCommitted, "li", offsetmap.DefaultReason),
		offsetmap.Attest(offsetmap.ReadUncommitted, "li", "read its source"),
	} {
		var page strings.Builder
		tables.Attestations(&page, offsetmap.Attestations{Isolation: a})
		if want := "attested\tisolation: " + string(a.Value) + ", by li: " + a.Reason + "\n"; page.String() != want {
			t.Errorf("got %q, want %q", &page, want)
		}
	}
}

func TestDrafts_LeavesWhatNeedsNoDecisionToTheWideTable(t *testing.T) {
	drafts := map[string]*migration.Draft{"orders": {Body: offsetmap.Body{
		FoundGroup: &offsetmap.Group{ID: "copy-orders"},
		Findings: []offsetmap.Finding{
			{Severity: offsetmap.Warn, Check: "connector/capacity", Detail: "too slow"},
			{Severity: offsetmap.Info, Check: "connector/capacity", Detail: "5 MB/s"},
		},
	}}}
	var brief, wide strings.Builder
	tables.Drafts(&brief, drafts, "")
	tables.Drafts(tables.Wide{Writer: &wide}, drafts, "")
	for text, always := range map[string]bool{"too slow": true, "5 MB/s": false, "copy-orders": false} {
		if strings.Contains(brief.String(), text) != always || !strings.Contains(wide.String(), text) {
			t.Errorf("want %q in the wide table, and in the other one only if it is a warning:\n%s%s", text, &brief, &wide)
		}
	}
}

func TestDrafts_NamesAMigrationOnceInARow(t *testing.T) {
	warning := offsetmap.Finding{Severity: offsetmap.Warn, Check: "connector/capacity", Detail: "too slow"}
	var page strings.Builder
	tables.Drafts(&page, map[string]*migration.Draft{"orders": {Body: offsetmap.Body{Findings: []offsetmap.Finding{warning, warning}}}, "pay": {}}, "")
	if want := "\norders\twarning\t"; !strings.Contains(page.String(), want) {
		t.Errorf("got %q, want %q", &page, want)
	}
}

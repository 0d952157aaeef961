package preflight_test

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// libraryErrors returns the text of an error for each check, as a finding and as a check that
// could not run.
func libraryErrors() []string {
	var out []string
	for _, c := range preflight.Checks() {
		for _, unmade := range []bool{false, true} {
			out = append(out, preflight.Blocked([]offsetmap.Finding{{Check: c.ID, Severity: offsetmap.Block, Unmade: unmade}}).Error())
		}
	}
	return out
}

// programTerms matches the program's commands and flags, and the fields of its migration file.
func programTerms(t *testing.T) *regexp.Regexp {
	t.Helper()
	raw, err := os.ReadFile("../docs/migration.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	var schema struct {
		Properties map[string]struct{ Properties map[string]json.RawMessage }
	}
	if err := json.Unmarshal(raw, &schema); err != nil || len(schema.Properties) == 0 {
		t.Fatalf("the schema has no fields: %v", err)
	}
	terms := []string{`flinkmm2`, `<MIGRATION>`, `migration file`, `migration\.yaml`, `the (create|preflight|plan|apply|start|watch|rollback) command`, ` --[a-z]+`}
	for section, s := range schema.Properties {
		terms = append(terms, `[Uu]nder "?`+section+`\b`)
		for field := range s.Properties {
			terms = append(terms, `[ ("]`+section+`\.`+field+`\b`)
		}
	}
	return regexp.MustCompile(strings.Join(terms, "|"))
}

func TestBlockedNamesNoCommandOrFieldOfTheProgram(t *testing.T) {
	t.Parallel()
	terms := programTerms(t)
	otherTools := regexp.MustCompile("`(flink|kubectl|kafka-[a-z-]+\\.sh) [^`]*`|--command-config")
	for _, text := range libraryErrors() {
		if term := terms.FindString(otherTools.ReplaceAllString(text, "")); term != "" {
			t.Errorf("write %q as a reference of package hint: %s", term, text)
		}
	}
}

func TestBlockedNamesOnlyGoIdentifiersThatExist(t *testing.T) {
	t.Parallel()
	var source strings.Builder
	for _, dir := range []string{".", "../migration", "../offsetmap", "../assess", "../flinkstate", "../workspace"} {
		for _, text := range sourceTexts(t, dir) {
			source.WriteString(text)
		}
	}
	declared := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^(?:\t|type |func (?:\([^)]*\) )?)([A-Z]\w+)[ (]`).FindAllStringSubmatch(source.String(), -1) {
		declared[m[1]] = true
	}
	selector := regexp.MustCompile(`\b(?:[A-Z]\w+|migration|preflight|offsetmap|journal|assess)\.([A-Z]\w+)`)
	for _, text := range libraryErrors() {
		for _, m := range selector.FindAllStringSubmatch(text, -1) {
			if !declared[m[1]] {
				t.Errorf("%s is not declared: %s", m[0], text)
			}
		}
	}
}

func TestEveryRemedyIsWordedForEveryReader(t *testing.T) {
	t.Parallel()
	chart := hint.Reader{Audience: hint.ForChart, Command: func(step hint.Step) string { return "helm " + strings.Join(step, ",") }}
	reference := regexp.MustCompile(`\[\[|\]\]|\|\||\{(run:|set:|file|again)`)
	notOfTheChart := regexp.MustCompile(`flinkmm2 |migration file`)
	acceptance := regexp.MustCompile(`[Aa]cceptances? |[Aa]ccept (the|this|<)`)
	for _, c := range preflight.Checks() {
		findings := []offsetmap.Finding{{Check: c.ID}}
		ofGo, ofChart := preflight.Remedies(findings)[c.ID], remedy.ByCheck(findings, chart)[c.ID]
		if left := reference.FindString(c.Remedy + ofGo + ofChart); left != "" {
			t.Errorf("%s: a reference with %q is not closed", c.ID, left)
		}
		if term := notOfTheChart.FindString(ofChart); term != "" {
			t.Errorf("%s: write %q as a reference of package hint: %s", c.ID, term, ofChart)
		}
		if word := acceptance.FindString(c.Remedy); word != "" {
			t.Errorf("%s: write waiver or waive, not %q", c.ID, word)
		}
	}
}

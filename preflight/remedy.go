package preflight

import (
	"errors"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Blocked is offsetmap.Blocked with the catalogue's remedies.
func Blocked(findings []offsetmap.Finding) error {
	err := offsetmap.Blocked(findings)
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		blocked.Remedies = Remedies(findings)
	}
	return err
}

// Remedies returns the catalogue's remedies for the checks of the findings, with
// their placeholders. Beside journal/started, what only follows from the start has none.
func Remedies(findings []offsetmap.Finding) map[string]string {
	out, template := map[string]string{}, templates(findings)
	for _, f := range findings {
		if text := template(f); text != "" && (out[f.Check] == "" || !f.Unmade) {
			out[f.Check] = text
		}
	}
	return out
}

// templates tells the remedy of each of the findings, with its placeholders. That a
// plan which was started runs, and has moved its offsets, is nothing to mend, unless
// the journal has more against it.
func templates(findings []offsetmap.Finding) func(offsetmap.Finding) string {
	all, started, more := byID(), false, false
	for _, f := range findings {
		if f.Check == "journal/started" {
			started = true
		} else if strings.HasPrefix(f.Check, "journal/") {
			more = true
		}
	}
	return func(f offsetmap.Finding) string {
		if started && !more && (f.Check == "connector/state" || strings.HasPrefix(f.Check, "offsets/")) {
			return ""
		}
		return remedyOf(all[f.Check], f)
	}
}

// ofTransactions are the checks that are mended by ending a transaction, which loses its
// records: that is advised only for one that was seen.
var ofTransactions = []string{
	"flink/sink-transactions", "flink/sink-transactions-open", checkTargetOpen, "source/open-transaction",
	"source/hanging-transaction", "target/hanging-transaction",
}

const lookAgain = "Nothing is known of the transactions yet, so leave them and the job as they are. Where a broker or a coordinator is not available, wait for it or bring it back; where access is denied, grant what `runbook -f <MIGRATION> acls` lists. Then run the step again."

func remedyOf(c Check, f offsetmap.Finding) string {
	if f.Unmade && slices.Contains(ofTransactions, c.ID) {
		return lookAgain
	}
	return c.Remedy
}

// Remedy is how to mend what a check has found.
type Remedy struct {
	Check string `json:"check"`
	// Scopes are those of the findings that are mended so.
	Scopes []string `json:"scopes"`
	// Text has its commands between backticks.
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
}

// RemedyFor is the catalogue's remedy for a finding, its placeholders filled by the
// finding's scope and by names. A placeholder that stays, such as <OFFSET>, is for
// whoever runs the command. It is empty for a check that the catalogue does not have.
func RemedyFor(f offsetmap.Finding, n Names) string {
	c, known := Explain(f.Check)
	if !known {
		return ""
	}
	return n.filler().remedy(remedyOf(c, f), f.Scope)
}

// RemediesFor is RemedyFor of findings, in their order. Those of one check that are
// mended by the same words are one.
func RemediesFor(findings []offsetmap.Finding, n Names) []Remedy {
	type key struct{ check, text string }
	out, at, template, with := []Remedy{}, map[key]int{}, templates(findings), n.filler()
	for _, f := range findings {
		text := with.remedy(template(f), f.Scope)
		if text == "" {
			continue
		}
		i, known := at[key{f.Check, text}]
		if !known {
			i = len(out)
			at[key{f.Check, text}] = i
			out = append(out, Remedy{Check: f.Check, Scopes: []string{}, Text: text, Commands: commands(text)})
		}
		out[i].Scopes = append(out[i].Scopes, f.Scope)
	}
	return out
}

package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// names returns the names from the migration file and its plan, if the file was read.
func (a *app) names() preflight.Names {
	if a.read == nil {
		return preflight.Names{Program: program.Name, Topics: a.topics}
	}
	if a.topics == nil {
		if plan, err := session.ReadPlan(a.read.State.Dir); err == nil { // otherwise use the migration file's names
			a.topics = session.TargetsOf(plan)
		}
	}
	return a.read.Names(a.topics)
}

// remedyReader is like reader, but leaves the file as a placeholder if there is none.
func (a *app) remedyReader() hint.Reader {
	if a.pod != nil {
		return a.reader()
	}
	return remedy.Program
}

// remedies returns the fixes of all findings that are not merely informational.
func (a *app) remedies(findings []offsetmap.Finding) []remedy.Remedy {
	serious := collect.Without(findings, func(f offsetmap.Finding) bool { return f.Severity == offsetmap.Info })
	return remedy.Names[preflight.Brokers](a.names()).Filler().For(serious, a.remedyReader())
}

// remediesTable prints the fixes in the order of the findings.
func remediesTable(w io.Writer, all []remedy.Remedy) {
	if len(all) == 0 {
		return
	}
	fmt.Fprintln(w)
	tables.Line(w, "CHECK", "ABOUT", "FIX")
	listed, left := map[string]int{}, map[string]int{}
	for _, r := range all {
		// Each topic or partition may have its own fix. Those without a command differ only in the scope to waive.
		most := 1
		if len(r.Commands) > 0 {
			most = 3
		}
		if listed[r.Check] >= tables.Limit(w, most) {
			left[r.Check]++
			continue
		}
		listed[r.Check]++
		var scopes []any
		for _, scope := range r.Scopes {
			scopes = append(scopes, tables.Dash(scope))
		}
		lines := remedy.Lines(r.Text)
		tables.Line(w, r.Check, english.List(scopes, 3), lines[0])
		tables.Lines(w, "\t\t", lines[1:])
	}
	for check, n := range collect.InOrder(left) {
		fmt.Fprintf(w, "and %d more similar fixes for %s: -o json lists all\n", n, check)
	}
}

// printWaivers prints the YAML that waives an error's findings.
func (a *app) printWaivers(err error) {
	if text := a.waiversOf(err); text != "" {
		a.tell(text)
	}
}

// waiversOf returns that YAML, or "". Checks outside the catalog are left out, because their commands may take waivers as flags.
func (a *app) waiversOf(err error) string {
	findings := collect.Without(blocking(err), func(f offsetmap.Finding) bool {
		_, known := preflight.Explain(f.Check)
		return !known
	})
	if hasFile := a.read != nil || a.pod != nil; !hasFile || len(findings) == 0 {
		return ""
	}
	var offers []string
	if topics := sharing.Needed(findings); len(topics) > 0 {
		const how = "if other producers write there by design, state that in {file}:\nsharedTargets: [\"%s\"]"
		if a.read != nil {
			isOfOthers := func(topic string) bool { return !sharing.IsStated(a.read.Accept, topic) } // a shared file may list those
			topics = slices.Concat(collect.Without(a.read.SharedTargets, isOfOthers), topics)
		}
		offers = append(offers, a.reader().Sprintf(how, strings.Join(topics, `", "`)))
	}
	if items := preflight.Waivers(collect.Without(findings, sharing.Settles), a.names()); len(items) > 0 {
		offers = append(offers, a.offerWaivers(items))
	}
	return strings.Join(offers, "\n")
}

// offerWaivers says how to add items to the accept section.
func (a *app) offerWaivers(items []string) string {
	if more := len(items) - tables.MostOfACheck; more > 0 && !a.wide {
		items = append(items[:tables.MostOfACheck], fmt.Sprintf("# and %d more: -o wide lists all", more))
	}
	const how = `to waive a finding instead of fixing it, add its line to {file} and fill in "by" and "reason":` + "\naccept:\n  %s"
	return a.reader().Sprintf(how, strings.Join(items, "\n  "))
}

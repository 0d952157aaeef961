package cli

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/checks/catalog"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// checkText is a check as explain shows it.
type checkText struct {
	ID         string `json:"id"`
	Title      string `json:"title"`
	Severity   string `json:"severity"`
	Acceptable string `json:"acceptable"`
	Looks      string `json:"looks"`
	Why        string `json:"why"`
	Remedy     string `json:"remedy"`
}

func (a *app) explainCommand() *cobra.Command {
	cmd := a.step("explain [ID]", "Explain a check and how to fix its findings",
		`explain prints what a check examines, why that matters, and how to fix its findings.
Without an ID it lists all checks. You can give only the part of an ID after the
slash, if that part is unique. offsets and inspect name their warnings that way.

A fix may contain placeholders between < and >. preflight and plan fill them in from
their findings and the migration file. With -f, explain fills in those that the file
defines. Without -f it reads no file. It never contacts a cluster.`, "", a.explain)
	cmd.Args = cobra.MaximumNArgs(1)
	cmd.ValidArgsFunction = completeCheck
	cmd.Example = "  {program} explain source/offset-expired\n  {program} -f migration.yaml explain source/retention"
	return cmd
}

func (a *app) explain(context.Context) error {
	if len(a.args) == 0 {
		return a.listChecks()
	}
	c, err := checkNamed(a.args[0])
	if err != nil {
		return err
	}
	a.ignoreUnwrittenFile()
	if a.file != "" {
		if err := a.readFile(); err != nil {
			return err
		}
	}
	entry, _ := catalog.Lookup(c.ID)
	c.Remedy = a.names().Fill(a.remedyReader().Expand(entry.Remedy))
	return a.printValue(textOf(c), func(w io.Writer) {
		checkPage(w, c)
		tables.Line(w, "waiver", a.reader().Expand(waiverText(c)))
	})
}

func checkPage(w io.Writer, c preflight.Check) {
	tables.Line(w, "check", c.ID)
	tables.Field(w, "requires", c.Title)
	tables.Field(w, "examines", c.Looks)
	tables.Field(w, "why", c.Why)
	tables.Field(w, "fix", c.Remedy)
	tables.Field(w, "severity", string(c.Severity))
}

// checkNamed finds a check by its id. It also accepts the part after the slash, which is a
// warning's code, if only one check matches.
func checkNamed(name string) (preflight.Check, error) {
	if c, known := preflight.Explain(name); known {
		return c, nil
	}
	ids := slices.DeleteFunc(catalog.IDs(), func(id string) bool { return !strings.HasSuffix(id, "/"+name) })
	switch len(ids) {
	case 0:
		return preflight.Check{}, hint.Usagef("there is no check %q; {run:explain} lists them all", name)
	case 1:
		return checkNamed(ids[0])
	default:
		return preflight.Check{}, hint.Usagef("%q matches several checks: %s", name, strings.Join(ids, ", "))
	}
}

func (a *app) listChecks() error {
	var all []checkText
	for _, c := range preflight.Checks() {
		all = append(all, textOf(c))
	}
	return printAs(a, all, checksTable)
}

func checksTable(w io.Writer, checks []checkText) {
	tables.Line(w, "CHECK", "SEVERITY", "REQUIRES", tables.IfWide("EXAMINES"))
	for _, c := range checks {
		tables.Line(w, c.ID, c.Severity, c.Title, tables.IfWide(tables.Dash(c.Looks)))
	}
}

func textOf(c preflight.Check) checkText {
	return checkText{c.ID, c.Title, string(c.Severity), string(c.Acceptable), c.Looks, c.Why, c.Remedy}
}

// waiverText says whether a finding of the check can be waived, and how to write the
// waiver in the migration file.
func waiverText(c preflight.Check) string {
	scope := "the scope exactly as the finding prints it"
	switch c.Acceptable {
	case "exact":
	case "scope":
		scope = "the finding's scope, its topic, or *"
	default:
		return "cannot be waived"
	}
	return "to waive a finding, add {check: " + c.ID + ", scope: SCOPE, reason: WHY, by: WHO} under accept in {file}, where SCOPE is " + scope
}

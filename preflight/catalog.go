package preflight

import (
	"maps"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/catalog"
	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/lint"
)

// A checkFunc is the function of a check. A surveyFunc is one that needs the surroundings.
type (
	checkFunc  = func(*Case, *Reporter)
	surveyFunc = func(*Case, *Surroundings, *Reporter)
)

// judges holds the functions of built-in checks by id. Package catalog has the rest of each check.
type judges map[string]checkFunc

// builtIn holds the checks that [Judge] runs.
var builtIn = join(
	sourceChecks, sourceSurveyChecks, sourceGroupChecks, retentionChecks,
	targetChecks, targetSurveyChecks, targetConfigChecks,
	workerChecks, workersProbeChecks, workerStateChecks,
	connectorChecks, intendedConfigChecks, otherConnectorChecks, controllerChecks, resourceChecks,
	configChecks, lintJudges(lint.Checks...),
	flinkStateChecks, flinkJobChecks, sinkChecks, wholeJobChecks,
	standstillChecks, predecessorChecks, offsetChecks, boundaryChecks, consumerChecks, confirmChecks,
)

// allJudges also holds the checks that only [Lint] and [LintDriver] run.
var allJudges = join(builtIn, lintJudges(lint.OfflineChecks), driverJudges())

func join(groups ...judges) judges {
	all := judges{}
	for _, group := range groups {
		maps.Copy(all, group)
	}
	return all
}

// run returns the findings of the checks, in the order of their ids.
func (js judges) run(c *Case) (findings []offsetmap.Finding) {
	for id, judge := range collect.InOrder(js) {
		r := reporterOf(id)
		judge(c, r)
		findings = append(findings, r.findings...)
	}
	return findings
}

// reporterOf returns the reporter for a built-in check.
func reporterOf(id string) *Reporter {
	entry, _ := catalog.Lookup(id)
	return &Reporter{check: Check{ID: id, Acceptable: entry.Waiver}}
}

// Checks returns all built-in checks, sorted by id. The list has the checks that [Judge]
// runs, the rules of package offsetmap, the checks of [Lint] and [LintDriver], and the
// checks of the steps after planning.
func Checks() (all []Check) {
	for _, id := range catalog.IDs() {
		c, _ := Explain(id)
		all = append(all, c)
	}
	return all
}

// Explain returns the built-in check with the given id, and whether that check exists.
func Explain(id string) (Check, bool) {
	e, known := catalog.Lookup(id)
	return Check{
		ID: e.ID, Title: e.Title, Severity: e.Severity, Acceptable: e.Waiver,
		Looks: e.Examines, Why: e.Why, Remedy: remedy.Program.Expand(e.Remedy), Judge: allJudges[id],
	}, known
}

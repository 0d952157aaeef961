package tables

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Findings lists all findings.
func Findings(w io.Writer, findings []offsetmap.Finding) {
	if len(findings) == 0 {
		fmt.Fprintln(w, "no findings")
		return
	}
	Line(w, "FINDING", "CHECK", "ABOUT", "WHAT")
	for _, f := range findings {
		what := f.Detail
		if f.Accepted != nil {
			what = fmt.Sprintf("waived by %s (%s): %s", f.Accepted.By, f.Accepted.Reason, what)
		}
		Line(w, f.Severity, f.Check, Dash(f.Scope), what)
	}
}

// MostOfACheck limits the findings that a table lists for one check. Each of 10,000 partitions may
// have a finding.
const MostOfACheck = 10

// FoldedFindings shows the first findings of each check, and counts the others.
func FoldedFindings(w io.Writer, all []offsetmap.Finding) {
	findings, left := folded(all, Limit(w, MostOfACheck))
	Findings(w, findings)
	for _, l := range left {
		fmt.Fprintln(w, l)
	}
}

// folded returns the first findings of each check and severity, and lines that count the
// rest. The findings must be sorted by severity and check.
func folded(findings []offsetmap.Finding, most int) (shown []offsetmap.Finding, left []string) {
	for len(findings) > 0 {
		f := findings[0]
		n := slices.IndexFunc(findings, func(o offsetmap.Finding) bool { return o.Severity != f.Severity || o.Check != f.Check })
		if n < 0 {
			n = len(findings)
		}
		shown = append(shown, findings[:min(n, most)]...)
		if more := n - most; more > 0 {
			left = append(left, fmt.Sprintf("and %d more of %s %s: -o json lists all", more, f.Severity, f.Check))
		}
		findings = findings[n:]
	}
	return shown, left
}

// Attestations lists who has stated or observed what, and then the checklist for the approver.
func Attestations(w io.Writer, a offsetmap.Attestations) {
	attestations(w, a, "attested", "observed", "assumed", "checklist")
}

// attestations lists the attestations of some kinds.
func attestations(w io.Writer, a offsetmap.Attestations, kinds ...string) {
	rows := map[string][]string{}
	addRow(rows, "copyOnly", a.CopyOnly)
	addRow(rows, "flinkStopped", a.FlinkStopped)
	addRow(rows, "predecessorStopped", a.PredecessorStopped)
	addRow(rows, "autoRestartOff", a.AutoRestartOff)
	addRow(rows, "sinkGuarantee", a.SinkGuarantee)
	addRow(rows, "isolation", a.Isolation)
	addRow(rows, "checkpointing", a.Checkpointing)
	addRow(rows, "rollbackWindow", a.RollbackWindow)
	addRow(rows, "maxDuplicates", a.MaxDuplicates)
	c := a.Confirm
	addRow(rows, "confirm.flinkVersions", c.FlinkVersions)
	addRow(rows, "confirm.sinkEvidence", c.SinkEvidence)
	addRow(rows, "confirm.clustersAndTopics", c.ClustersAndTopics)
	addRow(rows, "confirm.targetNames", c.TargetNames)
	addRow(rows, "confirm.image", c.Image)
	addRow(rows, "confirm.kubernetes", c.Kubernetes)
	addRow(rows, "confirm.limits", c.Limits)
	for _, kind := range kinds {
		for _, text := range rows[kind] {
			Line(w, kind, text)
		}
	}
}

// addRow adds an attestation to the rows of its kind.
func addRow[T any](rows map[string][]string, name string, a *offsetmap.Attestation[T]) {
	if a == nil {
		return
	}
	kind, value := "checklist", fmt.Sprint(a.Value)
	text := value
	switch {
	case a.By == offsetmap.ByObservation && name == "sinkGuarantee" && value == string(offsetmap.SinkNone):
		kind, text = "assumed", "The checks assume that the sink has no delivery guarantee, because Flink does not show whether it is at-least-once."
	case a.By == offsetmap.ByObservation:
		kind, text = "observed", fmt.Sprintf("%s: %s (%s)", name, value, a.Reason)
	case a.By != offsetmap.ByApprover:
		kind, text = "attested", fmt.Sprintf("%s: %s, by %s: %s", name, value, a.By, strings.TrimSpace(a.Reason))
	case name == "copyOnly":
		text = "The job only copies. flinkmm2 has seen only a sample, which can miss a filter that rarely applies."
	case name == "rollbackWindow":
		text = fmt.Sprintf("A rollback must remain possible for %s.", value)
		if value == offsetmap.DefaultRollbackWindow {
			text += " That is the default, which attest.rollbackWindow changes."
		}
	}
	rows[kind] = append(rows[kind], text)
}

// waivers lists each waiver above the findings that it waives, and returns the other findings.
func waivers(w io.Writer, all []offsetmap.Acceptance, findings []offsetmap.Finding) (others []offsetmap.Finding) {
	accepted := map[offsetmap.Acceptance][]offsetmap.Finding{}
	for _, f := range findings {
		if f.Accepted != nil && slices.Contains(all, *f.Accepted) {
			accepted[*f.Accepted] = append(accepted[*f.Accepted], f)
		} else {
			others = append(others, f)
		}
	}
	for _, a := range all { // some match a finding only after the stop
		Fieldf(w, "waiver", "%s for %s, by %s: %s", a.Check, Dash(a.Scope), a.By, a.Reason)
		shown, left := folded(accepted[a], Limit(w, MostOfACheck))
		for _, f := range shown {
			if f.Scope != a.Scope {
				f.Detail = fmt.Sprintf("%s: %s", Dash(f.Scope), f.Detail)
			}
			Line(w, "", "  "+f.Detail)
		}
		for _, l := range left {
			Line(w, "", "  "+l)
		}
	}
	return others
}

// Draft prints everything that the approval of a draft covers. r words the step that explains a finding.
func Draft(w io.Writer, d *migration.Draft, r hint.Reader) {
	b := d.Body
	if id, name := JobOf(b); id != "" {
		Fieldf(w, "job", "%s (%s)", id, escape.Name(name))
	}
	Fieldf(w, "connector", "%s on MirrorMaker 2 of Kafka %s", b.Connector.Name, b.Worker.PluginVersion)
	targets, partitions := map[string]string{}, map[string]int{}
	for _, row := range b.Rows {
		targets[row.Topic] = row.TargetTopic
		partitions[row.Topic]++
	}
	for topic, target := range collect.InOrder(targets) {
		Fieldf(w, "topic", "%s -> %s (partitions: %d)", topic, target, partitions[topic])
	}
	if later := preflight.LaterTopics(b.Findings); later != "" {
		Line(w, "later", later)
	}
	sinks, more := First(w, SinkLines(b, ""), 5)
	if more > 0 {
		sinks = append(sinks, fmt.Sprintf("and %d more (-o wide lists them)", more))
	}
	for _, line := range append(sinks, SinkLines(b, jobgraph.Unproven)...) {
		Line(w, "sink", line)
	}
	remarks(w, d)
	background(w, d)
	Attestations(w, b.Attestations)
	warnings := warningsOf(b)
	others := waivers(w, b.Acceptances, warnings)
	changes := consumers.List(b)
	Changes(w, changes)
	if len(others) > 0 || len(warnings)+len(changes) == 0 {
		fmt.Fprintln(w)
		FoldedFindings(w, others)
	}
	if len(warnings) > 0 {
		fmt.Fprintln(w, r.Expand("{run:explain CHECK} describes a finding."))
	}
	fmt.Fprintf(w, "\nNothing blocks the cutover. An approval confirms the checklist, the waivers and the warnings.\ndraft %s\nexpires %s\n", d.Digest, b.ExpiresAt)
}

// Changes prints the list of what consumers will see, unless it is empty.
func Changes(w io.Writer, changes []string) {
	if len(changes) > 0 {
		fmt.Fprintf(w, "\n%s:\n", consumers.Heading)
		Lines(w, "  - ", changes)
	}
}

// warningsOf returns the warnings that are not in the list of changes.
func warningsOf(b offsetmap.Body) []offsetmap.Finding {
	return collect.Without(b.Findings, func(f offsetmap.Finding) bool { return f.Severity == offsetmap.Info || consumers.IsChange(f) })
}

// remarks lists the job's other migrations, what the checks and the connector's trial leave out, its shared topics, and the custom checks.
func remarks(w io.Writer, d *migration.Draft) {
	for _, f := range d.Body.Findings {
		if f.Check == checkid.FlinkSinks && f.Scope == jobgraph.Together {
			Line(w, "sink", f.Detail)
		}
		if f.Check == checkid.ConnectorTrial && f.Severity == offsetmap.Info {
			Line(w, "checklist", f.Detail)
		}
		if f.Check == checkid.BoundaryDeliveredEvidence && f.Scope != "" {
			Line(w, "skipped", f.Detail)
		}
	}
	for _, a := range d.Body.Acceptances {
		if a == offsetmap.SharedTarget(a.Scope) {
			Fieldf(w, "checklist", "If another producer of %s has a transaction open at the stop, the pause lasts until that transaction ends.", a.Scope)
		}
	}
	for _, id := range d.Checks {
		Line(w, "check", id+" (custom)")
	}
}

// background lists what needs no decision: the job's load and its group.
func background(w io.Writer, d *migration.Draft) {
	for _, f := range d.Body.Findings {
		if f.Check == checkid.ConnectorCapacity && f.Severity == offsetmap.Info {
			Line(w, "load", f.Detail)
		}
	}
	if g := d.Body.FoundGroup; g != nil {
		Fieldf(w, "group", "%s is the only group that can be the job's, so the plan will record it; no action is needed", escape.Name(g.ID))
	}
}

// Drafts prints what a person must decide about several drafts, which are given by name, and the digest that covers
// them. A line that several drafts have is printed once, with their names. A [Wide] table adds what needs no decision.
func Drafts(w io.Writer, drafts map[string]*migration.Draft, digest string) {
	var lines []string
	names := map[string][]string{}
	for _, name := range collect.SortedKeys(drafts) {
		b := drafts[name].Body
		page := &strings.Builder{}
		attestations(page, b.Attestations, "attested", "assumed", "checklist")
		if later := preflight.LaterTopics(b.Findings); later != "" {
			Line(page, "later", later)
		}
		for _, line := range SinkLines(b, jobgraph.Unproven) {
			Line(page, "sink", line)
		}
		remarks(page, drafts[name])
		Lines(page, "consumers\t", consumers.List(b))
		if IsWide(w) {
			background(page, drafts[name])
			attestations(page, b.Attestations, "observed")
		}
		for _, f := range waivers(page, b.Acceptances, warningsOf(b)) {
			if f.Scope == "" {
				Fieldf(page, "warning", "%s: %s", f.Check, f.Detail)
			} else {
				Fieldf(page, "warning", "%s for %s: %s", f.Check, f.Scope, f.Detail)
			}
		}
		for line := range strings.Lines(page.String()) {
			if names[line] == nil {
				lines = append(lines, line)
			}
			if !slices.Contains(names[line], name) { // a draft can have a line twice
				names[line] = append(names[line], name)
			}
		}
	}
	fmt.Fprintln(w)
	for _, line := range lines {
		who := english.List(names[line], Limit(w, 3))
		if len(names[line]) == len(drafts) {
			who = "all"
		}
		fmt.Fprint(w, who, "\t", line)
	}
	fmt.Fprintf(w, "\n%s ready. An approval confirms the checklist, the waivers and the warnings, and is valid for 14 days.\ndraft %s\n",
		english.Phrase(len(drafts), "migration is", "migrations are"), digest)
}

// SinkLines returns what a plan or a draft says about the sinks of the job, in the findings with the scope.
func SinkLines(b offsetmap.Body, scope string) (lines []string) {
	for _, f := range b.Findings {
		if f.Check == checkid.FlinkSinks && f.Scope == scope {
			lines = append(lines, f.Detail)
		}
	}
	return lines
}

// CopiedTwice returns the number of duplicates that a plan expects. The proof does not count them, because the
// old job wrote the first copies before the start. upTo precedes a number that is only a bound. The sentence is empty if there are none.
func CopiedTwice(f *preflight.Forecast) (records int64, upTo, sentence string) {
	if f == nil || f.AtMost == 0 {
		return 0, "", ""
	}
	if f.AtLeast {
		upTo = "up to "
	}
	return f.AtMost, upTo, fmt.Sprintf("The old job had already copied %s%s from the cutover offsets onward, so the target has them twice.",
		upTo, english.Count(f.AtMost, "record"))
}

// JobOf returns the job that the checks of a plan or a draft have asked Flink about. The id is empty
// if no Flink server was configured. Released plans store the job's name only in the text of a finding.
func JobOf(b offsetmap.Body) (id, name string) {
	for _, f := range b.Findings {
		if f.Check == checkid.FlinkJobEvidence { // its wording is part of the stored format
			_, rest, _ := strings.Cut(f.Detail, "says of "+f.Scope+" (")
			quoted, _ := strconv.QuotedPrefix(rest)
			name, _ := strconv.Unquote(quoted)
			return f.Scope, name
		}
	}
	return "", ""
}

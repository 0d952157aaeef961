package tables

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/program"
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
			what = fmt.Sprintf("accepted by %s (%s): %s", f.Accepted.By, f.Accepted.Reason, what)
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

// Attestations lists who has stated or observed what, and the checklist for the approver.
func Attestations(w io.Writer, a offsetmap.Attestations) {
	attested(w, "copyOnly", a.CopyOnly)
	attested(w, "flinkStopped", a.FlinkStopped)
	attested(w, "predecessorStopped", a.PredecessorStopped)
	attested(w, "autoRestartOff", a.AutoRestartOff)
	attested(w, "sinkGuarantee", a.SinkGuarantee)
	attested(w, "isolation", a.Isolation)
	attested(w, "checkpointing", a.Checkpointing)
	attested(w, "rollbackWindow", a.RollbackWindow)
	attested(w, "maxDuplicates", a.MaxDuplicates)
	c := a.Confirm
	attested(w, "confirm.flinkVersions", c.FlinkVersions)
	attested(w, "confirm.sinkEvidence", c.SinkEvidence)
	attested(w, "confirm.clustersAndTopics", c.ClustersAndTopics)
	attested(w, "confirm.targetNames", c.TargetNames)
	attested(w, "confirm.image", c.Image)
	attested(w, "confirm.kubernetes", c.Kubernetes)
	attested(w, "confirm.limits", c.Limits)
}

func attested[T any](w io.Writer, name string, a *offsetmap.Attestation[T]) {
	switch {
	case a == nil:
	case a.By == offsetmap.ByObservation:
		Line(w, "observed", fmt.Sprintf("%s: %v (%s)", name, a.Value, a.Reason))
	case a.By == offsetmap.ByApprover && name == "copyOnly":
		Line(w, "checklist", "The job only copies. A sample cannot show a filter that rarely applies.")
	case a.By == offsetmap.ByApprover && name == "rollbackWindow":
		Line(w, "checklist", fmt.Sprintf("A rollback must remain possible for %v.", a.Value))
	case a.By == offsetmap.ByApprover:
		Line(w, "checklist", a.Value)
	default:
		Line(w, "attested", fmt.Sprintf("%s: %v, by %s: %s", name, a.Value, a.By, strings.TrimSpace(a.Reason)))
	}
}

// Draft prints everything that the approval of a draft covers.
func Draft(w io.Writer, d *migration.Draft) {
	b := d.Body
	if id, name := JobOf(b); id != "" {
		Line(w, "job", fmt.Sprintf("%s (%s)", id, escape.Name(name)))
	}
	Line(w, "connector", fmt.Sprintf("%s on MirrorMaker 2 of Kafka %s", b.Connector.Name, b.Worker.PluginVersion))
	targets, partitions := map[string]string{}, map[string]int{}
	for _, r := range b.Rows {
		targets[r.Topic] = r.TargetTopic
		partitions[r.Topic]++
	}
	for _, topic := range slices.Sorted(maps.Keys(targets)) {
		Line(w, "topic", fmt.Sprintf("%s -> %s (partitions: %d)", topic, targets[topic], partitions[topic]))
	}
	if later := preflight.LaterTopics(b.Findings); later != "" {
		Line(w, "later", later)
	}
	Attestations(w, b.Attestations)
	for _, a := range b.Acceptances { // some match a finding only after the stop
		Line(w, "waiver", fmt.Sprintf("%s for %s, by %s: %s", a.Check, Dash(a.Scope), a.By, a.Reason))
	}
	fmt.Fprintln(w)
	warnings := slices.DeleteFunc(slices.Clone(b.Findings), func(f offsetmap.Finding) bool { return f.Severity == offsetmap.Info })
	FoldedFindings(w, warnings)
	if len(warnings) > 0 {
		fmt.Fprintf(w, "%s explain CHECK describes a finding.\n", program.Name)
	}
	fmt.Fprintf(w, "\nNothing blocks the cutover. An approval confirms the checklist, and accepts the waivers and the warnings.\ndraft %s\nexpires %s\n", d.Digest, b.ExpiresAt)
}

// JobOf returns the job that the checks of a plan or a draft have asked Flink about. The id is empty
// if no Flink server was configured.
func JobOf(b offsetmap.Body) (id, name string) {
	for _, f := range b.Findings {
		if f.Check == "flink/job-evidence" { // its wording is part of the stored format
			_, rest, _ := strings.Cut(f.Detail, "says of "+f.Scope+" (")
			quoted, _ := strconv.QuotedPrefix(rest)
			name, _ := strconv.Unquote(quoted)
			return f.Scope, name
		}
	}
	return "", ""
}

package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Limits on what a section lists before it refers to the JSON report. One check can have as
// many findings as there are partitions.
const (
	maxFindings = 100
	maxFaults   = 200
)

// changes returns the list of what consumers see.
func (d *Document) changes() []string {
	var findings []offsetmap.Finding
	for _, f := range d.Findings {
		findings = append(findings, f.Finding)
	}
	targets := map[string]string{}
	for _, p := range d.Partitions {
		targets[p.Topic] = p.TargetTopic
	}
	return consumers.Fold(consumers.ByTopic(findings, collect.SortedKeys(targets)), targets)
}

// findingGroup is what one check has found, of one kind.
type findingGroup struct {
	Check, Title   string
	Remedies       []remedy // the first few distinct remedies
	RemediesLeft   int
	severity       offsetmap.Severity
	Word           string
	Accepted, Open bool
	Count, Left    int
	Shown          []Finding
}

// findingGroups groups sorted findings by check. Waived findings come first, because a
// person is responsible for them.
func findingGroups(findings []Finding) []findingGroup {
	var out []findingGroup
	for _, f := range findings {
		waived := f.Accepted != nil
		i := slices.IndexFunc(out, func(g findingGroup) bool {
			return g.Check == f.Check && g.severity == f.Severity && g.Accepted == waived
		})
		if i < 0 {
			i = len(out)
			g := findingGroup{Check: f.Check, Title: f.Title, severity: f.Severity, Word: string(f.Severity), Accepted: waived, Open: f.Severity != offsetmap.Info}
			if waived {
				g.Word = "waived"
			}
			out = append(out, g)
		}
		g := &out[i]
		g.Count++
		g.addRemedy(f)
		if len(g.Shown) < maxFindings {
			g.Shown = append(g.Shown, f)
		} else {
			g.Left++
		}
	}
	rank := func(g findingGroup) int { return slices.Index([]string{"waived", "block", "warn", "info"}, g.Word) }
	slices.SortStableFunc(out, func(a, b findingGroup) int { return cmp.Compare(rank(a), rank(b)) })
	return out
}

// remedy says how to fix some findings.
type remedy struct {
	text   string
	scopes []string
	Parts  []remedyPart
}

// remedyPart is prose, or a command.
type remedyPart struct {
	Text    string
	Command bool
}

// maxRemedies limits the remedies shown for a group. maxScopes limits the scopes shown for
// a remedy.
const (
	maxRemedies = 5
	maxScopes   = 3
)

// addRemedy adds the remedy of a finding.
func (g *findingGroup) addRemedy(f Finding) {
	if f.Remedy == "" {
		return
	}
	i := slices.IndexFunc(g.Remedies, func(r remedy) bool { return r.text == f.Remedy })
	scope := cmp.Or(f.Scope, "the migration")
	switch {
	case i >= 0:
		g.Remedies[i].scopes = append(g.Remedies[i].scopes, scope)
	case len(g.Remedies) < maxRemedies:
		g.Remedies = append(g.Remedies, remedy{f.Remedy, []string{scope}, partsOf(f.Remedy)})
	default:
		g.RemediesLeft++
	}
}

func partsOf(text string) []remedyPart {
	var out []remedyPart
	for i, part := range strings.Split(text, "`") {
		if part != "" {
			out = append(out, remedyPart{part, i%2 == 1})
		}
	}
	return out
}

// For lists the scopes that a remedy applies to, for groups with several remedies.
func (r remedy) For() string { return english.List(r.scopes, maxScopes) }

// duplicates describes the expected number of duplicates.
func (d *Document) duplicates() string {
	if d.Checks == nil {
		return "not saved when this plan was made"
	}
	return d.Forecast.String()
}

// fault is a record that differs from the source, or a partition that is not proven.
type fault struct{ Partition, Outcome, Fault, Source, Target, Differs string }

// faultsOf lists the first faults, and counts the partitions whose faults are left out.
func faultsOf(partitions []Partition) (out []fault, left int) {
	for _, p := range partitions {
		if p.Proof == nil {
			continue
		}
		tone := toneOf(p.Proof.Outcome)
		if faultless := (tone == good || tone == plain) && len(p.Proof.Examples) == 0; faultless {
			continue
		}
		if len(out)+max(1, len(p.Proof.Examples)) > maxFaults {
			left++
			continue
		}
		outcome := p.Proof.Outcome
		if p.Proof.Reason != "" {
			outcome += ": " + p.Proof.Reason
		}
		if len(p.Proof.Examples) == 0 {
			out = append(out, fault{Partition: p.String(), Outcome: outcome, Fault: "–", Source: "–", Target: "–"})
		}
		for _, e := range p.Proof.Examples {
			out = append(out, fault{p.String(), outcome, e.Fault, orDash(e.Source), orDash(e.Target), english.Join(e.Differs)})
		}
	}
	return out, left
}

// area is the checks of one part of a migration.
type area struct {
	Name   string
	Checks []shownCheck
}

// About counts the results of an area's checks.
func (a area) About() string {
	n := map[string]int{}
	for _, r := range a.Checks {
		n[r.Word]++
	}
	var all []string
	for _, word := range []string{"block", "warn", "info", string(preflight.NotMade), string(preflight.Passed), string(preflight.NotAsked)} {
		if n[word] > 0 {
			all = append(all, group(n[word])+" "+word)
		}
	}
	return strings.Join(all, " · ")
}

type shownCheck struct {
	Check
	Tone tone
	Word string
}

// areasOf groups checks by the part of their id before the slash.
func areasOf(c *Checks) []area {
	if c == nil {
		return nil
	}
	var out []area
	for _, r := range c.Results {
		name, _, _ := strings.Cut(r.Check, "/")
		i := slices.IndexFunc(out, func(a area) bool { return a.Name == name })
		if i < 0 {
			i = len(out)
			out = append(out, area{Name: name})
		}
		out[i].Checks = append(out[i].Checks, shownCheck{r, stateTone(r.Result), stateWord(r.Result)})
	}
	return out
}

// stateWord returns a check's highest severity, or its state if it found nothing.
func stateWord(r preflight.Result) string {
	if r.State == preflight.Found {
		return string(r.Severity)
	}
	return string(r.State)
}

func stateTone(r preflight.Result) tone {
	switch {
	case r.State == preflight.Passed:
		return good
	case r.State == preflight.NotMade, r.Severity == offsetmap.Warn:
		return open
	case r.Severity == offsetmap.Block:
		return bad
	}
	return plain
}

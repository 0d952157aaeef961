package report

import (
	"bufio"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

var (
	//go:embed page.html
	pageText string
	//go:embed page.js
	scriptText string
)

var htmlPage = sync.OnceValue(func() *template.Template {
	functions := template.FuncMap{"group": group, "tool": program.Shown}
	return template.Must(template.New("page").Funcs(functions).Parse(pageText))
})

// WriteHTML writes the report as one self-contained page, whose content security policy
// forbids network access. Without JavaScript the page shows only the first partitions, but
// everything else.
func (d *Document) WriteHTML(w io.Writer) error {
	return buffered(w, func(out *bufio.Writer) error { return htmlPage().Execute(escapeControls{out}, pageOf(d)) })
}

// buffered writes a report through a buffer, which keeps the first error of any write.
func buffered(w io.Writer, write func(*bufio.Writer) error) error {
	out := bufio.NewWriterSize(w, 1<<16)
	err := write(out)
	if err == nil {
		err = out.Flush()
	}
	if err != nil {
		return fmt.Errorf("report: %w", err)
	}
	return nil
}

// escapeControls escapes control characters and bidirectional text marks, which html/template keeps.
// The template writes each value whole, so no character is split between two writes.
type escapeControls struct{ to io.Writer }

func (w escapeControls) Write(p []byte) (int, error) {
	_, err := w.to.Write(escape.JSON(p))
	return len(p), err
}

// page is what the template shows.
type page struct {
	*Document
	Title         string
	Headlines     []headline
	Events        []shownEvent
	Statements    []statements
	Policy        string
	CSS           template.CSS
	Script        template.JS
	Tone          tone
	Table         table
	Filters       []filter
	Faults        []fault
	FaultsLeft    int
	Changes       []string
	FindingGroups []findingGroup
	Areas         []area
	Chart         *chart
	Points        []shownPoint
	Duplicates    string
	Twice         []preflight.PartitionForecast
	TwiceLeft     int
}

type filter struct {
	Name  string
	Flag  int
	Count int
}

func pageOf(d *Document) page {
	t := tableOf(d)
	p := page{
		Document: d, Title: d.title(), Headlines: d.headlines(), Events: shownEvents(d.Timeline), Statements: statementsOf(d),
		// Both texts are embedded in the program, and the policy allows no others.
		CSS: template.CSS(tables.CSS), Script: template.JS(scriptText), //nolint:gosec // not a text of anybody else
		Policy: fmt.Sprintf("default-src 'none'; style-src 'sha256-%s'; script-src 'sha256-%s'; base-uri 'none'; form-action 'none'", hashOf(tables.CSS), hashOf(scriptText)),
		Tone:   d.tone(), Table: t, Changes: d.changes(),
		FindingGroups: findingGroups(d.Findings), Areas: areasOf(d.Checks), Chart: chartOf(d), Points: pointsOf(d.Acceptance), Duplicates: d.duplicates(),
	}
	if f := d.Forecast; f != nil {
		p.Twice = f.Partitions[:min(len(f.Partitions), maxFindings)]
		p.TwiceLeft = len(f.Partitions) - len(p.Twice)
	}
	p.Faults, p.FaultsLeft = faultsOf(d.compared())
	for _, f := range []filter{
		{"not proven", flagNotProven, 0},
		{"with offsets lost", flagLost, 0},
		{"with a finding", flagFinding, 0},
		{"cleared, C = 0", flagCleared, 0},
	} {
		if f.Count = t.flagged(f.Flag); f.Count > 0 {
			p.Filters = append(p.Filters, f)
		}
	}
	return p
}

// hashOf returns a text's hash for the content security policy.
func hashOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.StdEncoding.EncodeToString(sum[:])
}

// shownTopic and shownRow are the rows that the page shows before its script runs.
type shownTopic struct {
	Name, About string
	Open        bool
	Rows        []shownRow
	More        string
}

// shownRow replaces some fields of a row with their texts.
type shownRow struct {
	partitionRow
	Name                 string
	Unstable             int
	Offsets              []string
	Rule, Lost, Returned string
	Outcome              *outcome
}

// Columns counts the columns of the table.
func (t table) Columns() int {
	n := 10
	for _, has := range []bool{t.Group, t.Proof, t.Returned} {
		if has {
			n++
		}
	}
	return n
}

// First returns the rows that the script draws first. Both expand topics until the row
// limit is reached.
func (t table) First() []shownTopic {
	var out []shownTopic
	left := t.Rows
	for _, topic := range t.Topics[:min(len(t.Topics), t.Page)] {
		here := topic.Partitions[:min(len(topic.Partitions), left)]
		left -= len(here)
		one := shownTopic{Name: topic.Name, About: topic.About, Open: len(here) > 0}
		for _, r := range here {
			one.Rows = append(one.Rows, t.Row(topic.Name, r))
		}
		if rest := len(topic.Partitions) - len(here); len(here) > 0 && rest > 0 {
			one.More = fmt.Sprintf("Show %s more of %s", group(min(t.Rows, rest)), group(len(topic.Partitions)))
		}
		out = append(out, one)
	}
	return out
}

// Row prepares one partition for display.
func (t table) Row(topic string, r partitionRow) shownRow {
	out := shownRow{
		partitionRow: r, Name: offsetmap.TopicPartition{Topic: topic, Partition: r.Partition}.String(), Unstable: t.Width - r.StableAt,
		Offsets: []string{r.LogStart.String(), r.C.String(), r.Stable.String(), r.LogEnd.String(), orDash(r.Before), r.After.String()},
		Rule:    t.Rules[r.Rule], Lost: group(r.Lost), Returned: orDash(r.Returned),
	}
	if r.After.IsNone() {
		out.Offsets[len(out.Offsets)-1] = "clear"
	}
	if t.Group {
		out.Offsets = append(out.Offsets, orDash(r.Group))
	}
	if r.Outcome >= 0 {
		out.Outcome = &t.Outcomes[r.Outcome]
	}
	return out
}

func orDash(o interface {
	IsNone() bool
	String() string
},
) string {
	if o.IsNone() {
		return "–"
	}
	return o.String()
}

package report

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/program"
)

// WriteMarkdown writes the document as GitHub-flavored Markdown, for a review or a ticket.
// It includes every partition.
func (d *Document) WriteMarkdown(w io.Writer) error {
	return buffered(w, func(out *bufio.Writer) error {
		markdown{out}.document(d)
		return nil
	})
}

func (m markdown) document(d *Document) {
	m.text("# %s", d.title())
	m.text("**%s**", d.Summary)
	for _, h := range d.headlines() {
		if h.Note != "" {
			h.Note = " (" + h.Note + ")"
		}
		m.printf("- %s: **%s**%s\n", h.Label, h.Value, h.Note)
	}
	m.timeline(d)
	m.proof(d)
	m.approval(d)
	m.heading("Attestations")
	for _, s := range statementsOf(d) {
		m.text("### %s", s.Title)
		m.table(s.Columns...)
		for _, row := range s.Rows {
			m.cells(row)
		}
		m.printf("\n")
	}
	m.findings(d)
	m.acceptance(d)
	m.checks(d)
	m.heading("Journal")
	m.table("Time", "Operation", "Phase", "By", "Host", "Approved by", "Detail")
	for _, a := range d.Acts {
		m.row(a.At, a.Act, a.Phase, a.By, a.Where(), a.Approved, a.Tells())
	}
	m.partitions(d)
	m.text("\nReport created at %s. All times are UTC.", d.CreatedAt)
}

// markdown writes a report. A write error is reported by Flush.
type markdown struct{ w *bufio.Writer }

// special escapes the characters that format text or end a table cell.
var special = strings.NewReplacer(
	`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`, "<", `\<`, ">", `\>`, "|", `\|`, "#", `\#`, "~", `\~`, "$", `\$`, "&", `\&`, "!", `\!`,
)

// addresses escapes the prefixes that Markdown turns into links automatically.
var addresses = strings.NewReplacer("http://", `http:\/\/`, "https://", `https:\/\/`, "ftp://", `ftp:\/\/`, "www.", `www\.`)

// esc escapes untrusted text so that it is shown literally, on one line. URLs do not become
// links, because they may come from a broker.
func esc(s string) string { return addresses.Replace(special.Replace(escape.Line(s))) }

// formatted is text that is already Markdown.
type formatted string

// printf escapes each argument of type string, and formats each count with commas.
func (m markdown) printf(format string, args ...any) {
	for i, arg := range args {
		switch arg := arg.(type) {
		case string:
			args[i] = esc(arg)
		case int, int64:
			args[i] = withCommas(fmt.Sprint(arg))
		}
	}
	_, _ = fmt.Fprintf(m.w, format, args...)
}

func (m markdown) text(format string, args ...any) { m.printf(format+"\n\n", args...) }

func (m markdown) heading(s string) { m.text("\n## %s", s) }

func (m markdown) table(columns ...string) {
	m.cells(columns)
	m.printf("|%s\n", formatted(strings.Repeat(" --- |", len(columns))))
}

func (m markdown) cells(row []string) {
	for _, cell := range row {
		m.printf("| %s ", cell)
	}
	m.printf("|\n")
}

// row is like cells for values of any type.
func (m markdown) row(values ...any) {
	var row []string
	for _, v := range values {
		if n, isCount := v.(int64); isCount {
			v = group(n)
		}
		row = append(row, fmt.Sprint(v))
	}
	m.cells(row)
}

// more refers to the JSON report for what a table has left out, if anything.
func (m markdown) more(left int, what string) {
	if left > 0 {
		m.text("\n%v %s are in the JSON report.", left, what)
	}
}

func (m markdown) timeline(d *Document) {
	m.heading("Timeline")
	m.table("Time (UTC)", "Since the stop", "Event")
	for _, e := range shownEvents(d.Timeline) {
		m.row(e.Time, cmp.Or(e.Since, "–"), strings.TrimSuffix(e.What+": "+e.Digest, ": "))
	}
	if c := chartOf(d); c != nil {
		m.text("\n%s", c.Label)
	}
}

func (m markdown) approval(d *Document) {
	m.heading("Approval")
	if a := d.Approval; a != nil && a.Draft != "" {
		m.text("Approved by **%s** as draft %s. At %s, that approval started the plan with this digest:", a.By, a.Draft, a.At)
	} else if a != nil {
		m.text("Approved by **%s** at %s, for the plan with this digest:", a.By, a.At)
	} else {
		m.text("Not approved: this plan has not been started. Starting it requires this digest:")
	}
	m.text("    %s", d.Plan.Digest)
	m.text("C is the next offset to read. M = C − 1 is the last offset handled, which Connect stores.")
	m.table("Fact", "Value")
	t, p := d.Totals, d.Plan
	m.row("set to M, cleared (C = 0)", group(t.Set)+", "+group(t.Cleared))
	m.row("offsets from C to the log end, when planned", t.ToCopy)
	m.row("offsets lost with a waiver", t.Lost)
	m.row("connector", fmt.Sprintf("%s, source alias %s, config %s", p.Connector, p.SourceAlias, p.ConfigDigest))
	m.row("source cluster, target cluster", p.Source+", "+p.Target)
	m.row("worker", fmt.Sprintf("Kafka %s, MirrorSourceConnector %s, on cluster %s", p.Worker, p.Plugin, p.WorkerCluster))
	if s := p.Savepoint; s != nil {
		m.row("positions", fmt.Sprintf("%s, checkpoint %d, operator %s", s.Location, s.CheckpointID, s.OperatorID))
	} else {
		m.row("positions", cmp.Or(p.Predecessor, "the consumer group only"))
	}
	if p.Group != "" {
		m.row("consumer group", p.Group)
	}
	m.row("isolation", p.Isolation)
	m.row("duplicates expected", d.duplicates())
	m.row("start possible at least until", d.LatestStart)
	m.row("rollback to the cutover offsets possible at least until (as of the plan; status shows the current deadlines)", d.LatestRollback)
	m.row("plan created, expires", fmt.Sprintf("%s by %s %s, %s", p.CreatedAt, program.Shown(p.Tool.Name), p.Tool.Version, p.ExpiresAt))
	for _, e := range p.Earlier {
		m.row("earlier plan", e)
	}
	m.duplicates(d)
}

// duplicates lists the partitions with expected duplicates, after the approval's facts.
func (m markdown) duplicates(d *Document) {
	twice, left := duplicatesOf(d.Forecast)
	if len(twice) == 0 {
		return
	}
	m.printf("\n")
	m.table("Partition", "Records found", "Bytes", "At most", "Why")
	for _, p := range twice {
		m.row(p.TopicPartition, p.Records, p.Bytes, p.AtMost, p.Why)
	}
	m.more(left, "more partitions")
}

func (m markdown) proof(d *Document) {
	m.heading("Proof")
	p := d.Proof
	if p == nil {
		m.text("There is no proof yet.")
	} else {
		m.text("**%s**, verified at %s.", p.Outcome, p.CreatedAt)
		m.table("Records since the cutover", "Copied", "Missing", "Altered", "Out of order", "From before the cutover", "Pending", "Unprovable",
			"Duplicates", "From other producers", "Not counted", "Lag", "Offsets not read")
		m.row(p.Records, p.Copied, p.Missing, p.Altered, p.OutOfOrder, p.Early, p.Pending, p.Unprovable, p.Repeated, p.Foreign, p.Older, p.Lag, p.Unread)
	}
	if r := d.Return; r != nil {
		m.text("\nRolled back at %s: %s %s copied from the cutover offsets (C) to the rollback offsets (C'), %v had expired.",
			r.CreatedAt, count(r.Copied, "offset"), english.Agree(r.Copied, "was", "were"), r.Lost)
		for _, a := range r.Added {
			m.text("%s was added after the start, and resumes at %s.", a.TopicPartition, a.Next)
		}
	}
	faults, left := faultsOf(d.compared())
	if len(faults) == 0 {
		return
	}
	m.printf("\n")
	m.table("Partition", "Outcome", "Fault", "Source offset", "Target offset", "Differs in")
	for _, f := range faults {
		m.row(f.Partition, f.Outcome, f.Fault, f.Source, f.Target, f.Differs)
	}
	m.more(left, "more partitions")
}

func (m markdown) acceptance(d *Document) {
	m.heading("Acceptance")
	a := d.Acceptance
	if a == nil {
		m.text("The acceptance criteria have not been checked yet.")
		return
	}
	verdict := "Not complete"
	if a.Complete {
		verdict = "Complete"
	}
	m.text("**%s**, as of %s.", verdict, a.CreatedAt)
	m.table("Criterion", "State", "Requirement", "Evidence")
	for _, p := range pointsOf(a) {
		m.row(p.ID, p.Word, p.Title, strings.Join(p.Seen, "; "))
	}
}

func (m markdown) findings(d *Document) {
	m.heading("Findings")
	groups := findingGroups(d.Findings)
	if len(groups) == 0 {
		m.text("The plan has no findings.")
	}
	for _, g := range groups {
		m.text("### %s %s", g.Word, g.Check)
		m.text("Requirement: %s", g.Title)
		for _, r := range g.Remedies {
			of := ""
			if len(g.Remedies) > 1 {
				of = " for " + r.For()
			}
			m.text("Remedy%s: %s", of, markdownOf(r))
		}
		if g.RemediesLeft > 0 {
			m.text("Remedies for %v more findings are in the JSON report.", g.RemediesLeft)
		}
		m.table("Scope", "Finding", "Waived by", "Reason")
		for _, f := range g.Shown {
			by, reason := "", ""
			if f.Accepted != nil {
				by, reason = f.Accepted.By, f.Accepted.Reason
			}
			m.row(cmp.Or(f.Scope, "the migration"), f.Detail, by, reason)
		}
		m.more(g.Left, "more")
		m.printf("\n")
	}
}

// markdownOf formats a remedy, with its commands as code spans.
func markdownOf(r remedy) formatted {
	var b strings.Builder
	for _, p := range r.Parts {
		if p.Command {
			b.WriteString("`" + escape.Line(p.Text) + "`")
		} else {
			b.WriteString(esc(p.Text))
		}
	}
	return formatted(b.String())
}

func (m markdown) checks(d *Document) {
	m.heading("Checks")
	if d.Checks == nil {
		m.text("The check results were not saved when this plan was made.")
		return
	}
	m.text("The checks ran at %s, for this plan.", d.Checks.At)
	m.table("Check", "Result", "Requirement", "Observed")
	for _, c := range d.Checks.Results {
		m.row(c.Check, stateWord(c.Result), c.Title, strings.Join(c.Saw, "; "))
	}
}

func (m markdown) partitions(d *Document) {
	m.heading("Partitions")
	t := tableOf(d)
	columns := []string{"Partition", "Log start", "C", "Last stable", "Log end", "M before", "M after"}
	if t.Group {
		columns = append(columns, "Group")
	}
	columns = append(columns, "Rule", "Lost")
	if t.Proof {
		columns = append(columns, "Proof")
	}
	if t.Returned {
		columns = append(columns, "C'")
	}
	m.table(columns...)
	for _, topic := range t.Topics {
		for _, r := range topic.Partitions {
			s := t.row(topic.Name, r)
			cells := slices.Concat([]string{s.Name}, s.Offsets, []string{s.Rule, s.Lost})
			if s.Outcome != nil {
				cells = append(cells, s.Outcome.Name+": "+s.Note)
			}
			if t.Returned {
				cells = append(cells, s.Returned)
			}
			m.cells(cells)
		}
	}
}

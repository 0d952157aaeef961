package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// rollbackFlags choose how the topics return to Flink, and hold the operator's attestation that
// Flink has stopped. The attestation is a flag, not a field of migration.yaml, so that an old
// one cannot be reused by accident.
type rollbackFlags struct {
	workspace.RollbackOptions
	form, flinkStopped, by, reason string
	choices                        bool
	given                          func(flag string) bool // nil in a value that only builds a command line
}

func (f *rollbackFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	f.given = flags.Changed
	flags.StringVar(&f.Group, "commit-group", "", "commit the rollback offsets to this consumer group, the group.id that Flink will have")
	flags.StringVar(&f.NewSavepoint, "rewrite-savepoint", "", "write a copy of the savepoint with the rollback offsets into this new directory: a local path, or a URI such as hdfs:// or s3://")
	flags.StringVar(&f.From, "from", "", "the directory or URI of the plan's savepoint, if it differs from the one in migration.yaml")
	flags.BoolVar(&f.WithoutCommittables, "without-committables", false, "omit the sink's prepared transactions from the new savepoint, if their transactional ids have expired")
	flags.StringVar(&f.form, "form", "", "print the rollback offsets as starting offsets: "+
		"initializer (Java, KafkaSource), legacy (Java, FlinkKafkaConsumer) or sql; or old-savepoint, to restore the plan's savepoint")
	flags.BoolVar(&f.choices, "choices", false, "only count the records that each rollback method would duplicate and lose; safe at any time")
	flags.StringVar(&f.flinkStopped, "flink-stopped", "", "attest how Flink ended: stopped-with-savepoint, canceled or failed")
	flags.StringVar(&f.reason, "reason", "", "how you know that the job ended that way and is not running now")
	flags.StringVar(&f.by, "by", program.User(), "who attests it; attest.by of the migration file replaces the default")
}

// check refuses several rollback methods at once, and flags that need a method when none is given.
func (f *rollbackFlags) check() error {
	group, savepoint, form := f.given("commit-group"), f.given("rewrite-savepoint"), f.given("form")
	anyMethod := group || savepoint || form
	switch {
	case f.given("from") && !savepoint && f.form != string(journal.FormOldSavepoint):
		return hint.Usagef("--from only applies when a savepoint is rewritten or restored: " +
			"add --rewrite-savepoint FOLDER or --form old-savepoint, or leave --from out")
	case f.given("without-committables") && !savepoint:
		return hint.Usagef("--without-committables only applies when a savepoint is rewritten: add --rewrite-savepoint FOLDER, or leave the flag out")
	case f.choices && anyMethod:
		return hint.Usagef("--choices changes nothing, so it cannot be combined with --commit-group, --rewrite-savepoint or --form")
	case group && savepoint, group && form, savepoint && form:
		return hint.Usagef("--commit-group, --rewrite-savepoint and --form are alternative rollback methods: give only one")
	case form && !slices.Contains(forms, f.form):
		return hint.Usagef("--form %s: want one of %s", escape.Argument(f.form), strings.Join(forms, ", "))
	case group && migration.CheckGroup(f.Group) != nil:
		return hint.Usagef("--commit-group: %w", migration.CheckGroup(f.Group))
	case savepoint && strings.TrimSpace(f.NewSavepoint) == "":
		return hint.Usagef("--rewrite-savepoint: give the directory for the new savepoint")
	}
	for _, name := range []string{"flink-stopped", "reason", "by"} {
		if f.given(name) && !anyMethod {
			return hint.Usagef("--%s only applies when the topics return to Flink: "+
				"add --commit-group GROUP, --rewrite-savepoint FOLDER or --form FORM, or leave the flag out", name)
		}
	}
	return nil
}

// options converts the flags to the library's options.
func (f *rollbackFlags) options() workspace.RollbackOptions {
	o := f.RollbackOptions
	o.Form = journal.FailbackMode(f.form)
	if f.flinkStopped != "" {
		o.FlinkStopped = offsetmap.Attest(offsetmap.FlinkEnd(f.flinkStopped), f.by, f.reason)
	}
	return o
}

// withRetry fills in the command of an error that asks for the same call again.
func (a *app) withRetry(f rollbackFlags, plan *offsetmap.Plan, err error) error {
	if !hint.Of(err).Next.Repeats() {
		return err
	}
	switch {
	case errors.Is(err, session.ErrNoSavepoint):
		f.RollbackOptions = workspace.RollbackOptions{}
		return hint.Next(err, "%s, to commit the rollback offsets to that group", hint.Step(f.with("--commit-group", plan.Body.Group.ID)))
	case f.NewSavepoint != "":
		a.retry = f.with("--rewrite-savepoint", f.NewSavepoint)
	case f.Group != "":
		a.retry = f.with("--commit-group", f.Group)
	case f.form != "":
		a.retry = f.with("--form", f.form)
	default:
		a.retry = []string{"rollback"}
	}
	return err
}

// with returns the arguments of a rollback by one method, with placeholders for missing values.
func (f *rollbackFlags) with(method, value string) []string {
	args := []string{"rollback", method, value}
	if f.From != "" {
		args = append(args, "--from", f.From)
	}
	if f.WithoutCommittables {
		args = append(args, "--without-committables")
	}
	ends := flagWords["flink-stopped"]
	end := f.flinkStopped
	if !slices.Contains(ends, end) {
		end = strings.Join(ends, "|")
	}
	args = append(args, "--flink-stopped", end, "--reason", cmp.Or(strings.TrimSpace(f.reason), "TEXT"))
	if f.given != nil && f.given("by") {
		args = append(args, "--by", cmp.Or(strings.TrimSpace(f.by), "NAME"))
	}
	return args
}

func committedPage(w io.Writer, c *migration.CommittedBoundary) {
	how := "committed and read back"
	if !c.Written {
		how = "already committed by an earlier run"
	}
	fmt.Fprintf(w, "group %s holds the rollback offsets (C') for %s, %s\n\n", c.Group, english.Count(len(c.Partitions), "partition"), how)
	tables.Line(w, "PARTITION", "C'", "BEFORE")
	for _, p := range c.Partitions {
		tables.Line(w, p.TopicPartition, p.Next, tables.Dash(p.Before))
	}
	fmt.Fprintln(w)
	for _, finding := range c.Findings {
		fmt.Fprintln(w, finding)
	}
	fmt.Fprintln(w, stoppedText(c.FlinkStopped))
	if e := c.Expiry; e.Earliest != nil && e.RetentionMinutes != nil {
		fmt.Fprintf(w, "these offsets may expire at %s (offsets.retention.minutes = %d): start Flink before then\n", e.Earliest, *e.RetentionMinutes)
	} else {
		fmt.Fprintf(w, "the expiry time of these offsets is not known: %s\n", e.Unknown)
	}
	fmt.Fprintf(w, `
in Flink, start the job without a savepoint, with group.id %s, and
  - DataStream: OffsetsInitializer.committedOffsets(), without a reset strategy,
    so that a partition without an offset fails the job and none is skipped
  - SQL: 'scan.startup.mode' = 'group-offsets'
  - FlinkKafkaConsumer: setStartFromGroupOffsets(), and the property
    auto.offset.reset=none; the default would skip to the latest record
restored state overrides a group's offsets: a job that restores a savepoint resumes
at the cutover offsets, and duplicates everything copied since
`, c.Group)
}

func stoppedText(a offsetmap.Attestation[offsetmap.FlinkEnd]) string {
	return escape.Line(fmt.Sprintf("Flink %s, attested by %s: %s", a.Value, a.By, a.Reason))
}

// oneWriterText says what to do with the connector before Flink runs.
func (a *app) oneWriterText(plan *offsetmap.Plan, pending bool) string {
	switch name := plan.Body.Connector.Name; {
	case pending:
		return a.pendingText()
	case len(plan.Body.Earlier) > 0:
		return fmt.Sprintf("do not resume connector %s by hand, or it and Flink would both write to the target; resume earlier waves with the widen and continue commands", name)
	default:
		return fmt.Sprintf("leave connector %s STOPPED, or it and Flink would both write to the target", name)
	}
}

// pendingText warns that a resume request may still reach the connector.
func (a *app) pendingText() string {
	if resource := a.read.Connector.Resource; resource != "" {
		return `a request to start the connector was sent, and its outcome is unknown. Just before you start
the job, check that ` + resource + " still has state: stopped."
	}
	return `a resume request was sent, and its outcome is unknown. If it still reaches the worker,
the connector will run at the same time as Flink. After you give the rollback offsets to Flink,
and before you start the job, delete the connector (its offsets are kept) with this request:
    DELETE ` + a.read.ConnectorURL()
}

// forms lists the values of --form.
var forms = []string{string(journal.FormInitializer), string(journal.FormLegacy), string(journal.FormSQL), string(journal.FormOldSavepoint)}

// formDocument is the result of a failback, with the text to give to Flink.
type formDocument struct {
	*migration.FailbackResult
	// Text is Java or SQL; empty for the old savepoint.
	Text string `json:"text"`
}

// printForm prints the offsets at which Flink resumes, and how to use them.
func (a *app) printForm(plan *offsetmap.Plan, done *workspace.RollbackResult) error {
	d := formDocument{done.Failback, done.Code}
	for _, f := range d.Findings {
		a.note("%s", f)
	}
	if err := printAs(a, d, formTable); err != nil {
		return err
	}
	a.note("%s", formInstructions(d, plan, done.Offsets, a.oneWriterText(plan, d.ResumePending)))
	return nil
}

func formTable(w io.Writer, h formDocument) {
	if h.Form != journal.FormOldSavepoint {
		fmt.Fprint(w, h.Text)
		return
	}
	cutoverOffsetsTable(w, h.FailbackResult)
}

func cutoverOffsetsTable(w io.Writer, r *migration.FailbackResult) {
	tables.Line(w, "PARTITION", "C")
	for _, p := range r.Partitions {
		tables.Line(w, p.TopicPartition, p.Next)
	}
}

// formInstructions says how to use the printed offsets in Flink.
func formInstructions(h formDocument, plan *offsetmap.Plan, b *migration.FailbackOffsets, last string) string {
	out := fmt.Sprintf("recorded in the journal at %s; %s\n", h.Since, stoppedText(h.FlinkStopped))
	switch h.Form {
	case journal.FormInitializer:
		out += `save the printed code as FlinkMM2Boundary.java, and give the job's KafkaSource
setStartingOffsets(FlinkMM2Boundary.offsets()); start the job without a savepoint,
because restored state overrides starting offsets`
	case journal.FormLegacy:
		out += `save the printed code as FlinkMM2Boundary.java, and give the job's FlinkKafkaConsumer
setStartFromSpecificOffsets(FlinkMM2Boundary.next()) and the property
auto.offset.reset=none (by default, a partition whose offset has expired skips to the
latest record); start the job without a savepoint, because restored state overrides
starting offsets`
	case journal.FormSQL:
		out += `in Flink, define one table for each topic, WITH the options printed for that topic;
start the job without a savepoint, because restored state overrides these options`
		if topics := b.Topics(); len(topics) > 1 {
			out += fmt.Sprintf("\na single table that reads %s cannot use these options: split it, or use --form initializer", strings.Join(topics, ", "))
		}
	case journal.FormOldSavepoint:
		out += fmt.Sprintf("in Flink, restore the job from %s: everything copied since C will be duplicated\n", escape.Argument(session.PlannedSavepoint(plan))) +
			"no new plan can be made from that savepoint or an older one"
	}
	return out + "\n" + last
}

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func (a *app) rollbackCommand() *cobra.Command {
	var to rollbackFlags
	cmd := a.step("rollback", "Undo the cutover, and show where Flink resumes",
		`rollback undoes the cutover for all partitions of the plan.

Before the start, it restores the offsets that Connect had at planning and reads them
back. It deletes the connector if create made it, unless Strimzi owns it. Flink then
resumes from its savepoint. An offset that the workers cannot delete stays.

After the start, it first compares the records that are not verified yet, while the
connector still runs, and refuses if the target lacks any. In an emergency, the waiver
rollback/unverified skips that comparison, and the loss is then unknown.

It stops the connector, waits until the offsets no longer change, and
compares the last records. It then prints each partition's rollback
offset C', at which Flink resumes. C' is M + 1, or higher if the target already has the
records after M. The wait takes at least connect.flushTimeout plus one second (31 seconds
by default), and starts again after each change.

To return the topics to Flink, choose one of the next three flags. Each requires you to
attest how the job ended and that it is not running (--flink-stopped, --reason). Brokers
cannot show that, because Flink's source never joins its group. Without the attestation
nothing is changed. Rollback offsets from an earlier rollback of this plan are reused
while they are valid; if there are none, the rollback runs first.

--rewrite-savepoint writes a copy of the plan's savepoint with C' as its offsets, and
nothing else changed. Flink restores all job state from the copy, and reads each record
once. The original savepoint stays as it is. The original and the copy may each be local,
on HDFS or in an object store. Before the connector is stopped, the original is read and
the new directory is tried. In a remote store, that leaves a small file, DIRECTORY.flinkmm2,
which lets the same command continue after an interruption. No file is overwritten.

--commit-group commits C' to a consumer group on the source, for a job that starts from
its group's offsets. It commits all partitions in one request and reads them back. If
the brokers accept only some, it fails: start Flink only after a run that commits all.
If the connector never started, there is no C'. The rollback is then done, but exits with
status 3, so that a script does not start Flink from the group.

--form prints C' as Java code or SQL options, for a job that starts without a savepoint.
--form old-savepoint instead records that you restore the plan's savepoint, which needs no
C' and duplicates everything copied since C. The journal records the form, and no plan can
be made from that savepoint afterwards.

--choices stops nothing. It makes the same comparison, and counts the records that each
method would duplicate or lose. While the connector runs, the counts are a
snapshot, and records copied since its last commit are not known. It also prints the
command that writes a savepoint next to the original.

These four flags are only for Flink. If the plan replaced another connector or a
consumer, rollback writes C' to state.dir/way-back.json or way-back.csv, and prints the
commands that resume the previous replicator there.

rollback writes to Connect, to state.dir/journal.jsonl and, after a start, to
state.dir/boundary.json. Another plan's boundary.json is kept under a new name. rollback
never starts Flink or resumes the connector. Afterwards, the plan cannot be applied or
started again. Only waivers of boundary/drain and of the rollback/ checks apply here.`,
		"start Flink as the output describes; or {program} -f migration.yaml plan --replace, to try the cutover again",
		func(ctx context.Context) error { return a.rollback(ctx, to) })
	to.add(cmd)
	return cmd
}

func (a *app) rollback(ctx context.Context, f rollbackFlags) error {
	if err := f.check(); err != nil {
		return err
	}
	s, err := a.open(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	w := workspaceOf(s)
	plan, err := w.Plan()
	toFlink := f.choices || f.Group+f.NewSavepoint+f.form != ""
	switch {
	case errors.Is(err, workspace.ErrNoPlan) && f.choices:
		return s.WithoutPlan(ctx, err)
	case errors.Is(err, workspace.ErrNoPlan): // another migration of the job may be copying
		_, err = w.Rollback(ctx, f.options())
		return err
	case err != nil:
		return err
	case plan.Body.Predecessor != nil && toFlink:
		return hint.Usagef("these flags only apply to a rollback to Flink, but this plan replaced %s: run rollback without them to see how to resume it", plan.Body.Predecessor)
	case f.choices:
		return a.choices(ctx, s, plan)
	}
	if by := s.Attest.By; by != nil && strings.TrimSpace(*by) != "" && !f.given("by") {
		f.by = *by
	}
	done, err := w.Rollback(ctx, f.options())
	printErr := a.printRollback(s, plan, done, err)
	if isPending := done.RolledBack != nil && done.RolledBack.ResumePending || done.Savepoint != nil && done.Savepoint.ResumePending; isPending && a.pod != nil {
		a.pod.Said("warning: " + a.pendingText())
	}
	if done.Resume != "" {
		a.tell(resumeText(done))
	}
	return errors.Join(a.withRetry(f, plan, err), printErr)
}

// resumeText says how to resume a job of the Flink Kubernetes Operator.
func resumeText(done *workspace.RollbackResult) string {
	const stateless = " while the resource stays suspended, or the job loses or duplicates records. Then start it without state with this command, and set spec.job.upgradeMode back when it runs"
	text := "To resume the job, run this command"
	switch {
	case done.Savepoint != nil:
		text = "The JobManager must be able to read the savepoint at initialSavepointPath, so copy it and change that path if needed. Then resume the job with this command"
	case done.Committed != nil:
		text = "First make the job start from its group's committed offsets," + stateless
	case done.Code != "":
		text = "First deploy the job with these starting offsets," + stateless
	}
	return text + ". If a GitOps tool owns the resource, keep its sync off until the job runs, and then make the same change in Git.\n  " + done.Resume
}

// printRollback prints the result of the chosen method. After a failure, it prints only a rollback
// that is complete, because the connector never ran.
func (a *app) printRollback(s *session.Session, plan *offsetmap.Plan, done *workspace.RollbackResult, failure error) error {
	switch back := done.RolledBack; {
	case failure != nil && !errors.Is(failure, session.ErrNeverRan):
		return nil
	case done.Savepoint != nil:
		return a.printValue(done.Savepoint, func(w io.Writer) {
			rewrittenPage(w, done)
			fmt.Fprintln(w, a.oneWriterText(plan, done.Savepoint.ResumePending))
		})
	case done.Committed != nil:
		return a.printValue(done.Committed, func(w io.Writer) {
			committedPage(w, done.Committed)
			fmt.Fprintln(w, a.oneWriterText(plan, done.Committed.ResumePending))
		})
	case done.Failback != nil:
		return a.printForm(plan, done)
	case plan.Body.Predecessor != nil:
		return a.printPredecessorRollback(s, plan, done)
	default:
		return a.printValue(back, func(w io.Writer) { a.rollbackTable(w, s, plan, back) })
	}
}

func (a *app) rollbackTable(w io.Writer, s *session.Session, plan *offsetmap.Plan, back *migration.RolledBack) {
	if !back.Started {
		a.notStartedText(w, plan, back, "in Flink: restore the job from its savepoint, "+session.PlannedSavepoint(plan))
		return
	}
	fmt.Fprintf(w, "connector %s is STOPPED and was not deleted; Flink resumes at the rollback offsets (C')\n\n", plan.Body.Connector.Name)
	copied, lost := jobRows(w, back)
	method := func(flag, value string) string { return a.methodCommand(plan, flag, value) }
	fmt.Fprintf(w, `
%s
in Flink, choose one of four methods:
  - restore a savepoint with these offsets and all job state; when the job is not
    running, write that savepoint with:
    %s
  - start the job without a savepoint, at these offsets; print them as Java for a
    KafkaSource (for a FlinkKafkaConsumer use --form legacy, and for SQL --form sql):
    %s
  - start the job without a savepoint, from its group's offsets; when the job is
    not running, commit them with:
    %s
  - restore the old savepoint, %s: this is safe
    while the source has the records from the cutover offsets (C) on, but it
    duplicates the %s copied since C; record this choice with
    --form old-savepoint
use only one method: restored state overrides starting offsets and group offsets
`, a.lossText(back, lost), a.rewriteCommand(s, plan), method("--form", string(journal.FormInitializer)),
		method("--commit-group", cmp.Or(s.Positions.Group, "GROUP")), session.PlannedSavepoint(plan), english.Count(copied, "offset"))
	a.haltedText(w, back.Halted, plan)
	if back.ResumePending {
		fmt.Fprintf(w, "\n%s\n", a.pendingText())
	}
}

// notStartedText describes a rollback before the start. resume says how copying resumes.
func (a *app) notStartedText(w io.Writer, plan *offsetmap.Plan, back *migration.RolledBack, resume string) {
	fmt.Fprintf(w, "the connector was never started; %d stored offsets were restored\n", len(back.Restored))
	if back.Deleted {
		fmt.Fprintf(w, "connector %s was deleted, because this migration had created it\n", plan.Body.Connector.Name)
	}
	fmt.Fprintf(w, "%s\n\n%s\n", untouchedText(len(back.Untouched), len(plan.Body.Rows)), resume)
	a.haltedText(w, back.Halted, plan)
}

// jobRows is boundaryRows for a job that may have several connectors. The sums are those of this one.
func jobRows(w io.Writer, back *migration.RolledBack) (copied, lost int64) {
	if back.Boundary.ResumeAt == nil {
		return boundaryRows(w, back)
	}
	tables.Line(w, "PARTITION", "C'")
	for _, p := range back.Boundary.ResumeAt {
		tables.Line(w, p.TopicPartition, p.Next)
	}
	fmt.Fprintln(w, "\nall connectors of the job are STOPPED, and these are their lowest offsets. Resume Flink there; boundary.json has them in resumeAt")
	return boundaryRows(io.Discard, back)
}

// boundaryRows prints C' of every partition, and returns the sums.
func boundaryRows(w io.Writer, back *migration.RolledBack) (copied, lost int64) {
	b := back.Boundary
	unknown := map[offsetmap.TopicPartition]bool{}
	for _, tp := range back.Unproven {
		unknown[tp] = true
	}
	allUnknown := back.Unverified != "" || back.ProofFailure != "" && len(back.Unproven) == 0 // older journals name no partitions
	tables.Line(w, "PARTITION", "C'", "COPIED SINCE C", "LOST", "DUPLICATES")
	for i, r := range b.Partitions {
		next := b.Next(r.TopicPartition)
		beyond, _ := next.Sub(r.Next) // copied, but not committed
		copied += r.Copied + beyond
		lost += r.Lost
		loss := strconv.FormatInt(r.Lost, 10)
		if allUnknown || unknown[r.TopicPartition] {
			loss = "unknown"
		}
		tables.Line(w, r.TopicPartition, next, r.Copied+beyond, loss, atLeast(b.Delivered[i].Beyond, b.Delivered[i].Doubt != ""))
	}
	return copied, lost
}

// rewriteCommand returns the command that writes a savepoint next to the plan's. It uses the scheme that
// Flink has reported, because Flink may not know s3a:// as s3://.
func (a *app) rewriteCommand(s *session.Session, plan *offsetmap.Plan) string {
	to := "FOLDER"
	if plan.Body.Savepoint != nil {
		to = cmp.Or(s.ReportedSavepoint(plan), session.PlannedSavepoint(plan)) + "-rollback"
	}
	return a.methodCommand(plan, "--rewrite-savepoint", to)
}

// methodCommand returns the command of a rollback method, with the end of the job that the plan records.
func (a *app) methodCommand(plan *offsetmap.Plan, flag, value string) string {
	flags := rollbackFlags{flinkStopped: string(plan.Body.Attestations.FlinkStopped.Value)}
	return a.command(flags.with(flag, value)...)
}

// untouchedText says that nothing was written to the target, and what shows it.
func untouchedText(untouched, partitions int) string {
	switch untouched {
	case partitions:
		return fmt.Sprintf("nothing was written to the target: the end offsets of %s are unchanged since planning", english.Count(partitions, "partition"))
	case 0:
		return "the target's end offsets could not be compared with the plan: there is no connector that names the target topics"
	default:
		return fmt.Sprintf("nothing was written to the target: the end offsets of %d of %s are unchanged since planning, and a waiver allows other writers on the rest",
			untouched, english.Count(partitions, "partition"))
	}
}

// lossText describes the losses and duplicates if copying resumes at C'.
func (a *app) lossText(back *migration.RolledBack, lost int64) string {
	var losses []string
	switch {
	case back.ProofFailure != "":
		losses = append(losses, "records before the rollback offsets stay missing or wrong on the target, because "+escape.Line(back.ProofFailure))
	case len(back.Unproven) > 0:
		losses = append(losses, fmt.Sprintf("it is not known whether records before the rollback offsets are lost: records expired before they were compared or repaired in %s, first %s",
			english.Count(len(back.Unproven), "partition"), back.Unproven[0]))
	}
	if back.Unverified != "" {
		losses = append(losses, fmt.Sprintf("it is not known whether records before the rollback offsets are lost, because %s;\nto compare them: %s",
			escape.Line(back.Unverified), a.command("watch", "--within", "1m")))
	}
	out := "no record from the rollback offsets on is lost"
	switch {
	case lost > 0:
		out = fmt.Sprintf("resuming at the rollback offsets loses %s, as waived", english.Count(lost, "offset"))
	case len(losses) > 0:
		out = "no record from the rollback offsets on has expired"
	}
	out = withDuplicates(out, back.Boundary)
	if len(losses) == 0 {
		out += "\nthe comparison up to the rollback offsets has found no gap on the target"
	}
	return strings.Join(append(losses, out), "\n")
}

// withDuplicates adds to a sentence what is duplicated if copying resumes at C'.
func withDuplicates(out string, b *migration.FailbackOffsets) string {
	switch n, doubts := b.Repeated(); {
	case len(doubts) > 0:
		const most = 5
		out += fmt.Sprintf(", and records may be duplicated: %s known", english.Phrase(n, "duplicate is", "duplicates are"))
		out += "\n  " + strings.Join(doubts[:min(most, len(doubts))], "\n  ")
		if rest := len(doubts) - most; rest > 0 {
			out += fmt.Sprintf("\n  and %s, listed in boundary.json", english.Count(rest, "more partition"))
		}
		return out
	case n > 0:
		return out + fmt.Sprintf(", and %s duplicated", english.Phrase(n, "record is", "records are"))
	default:
		return out + ", and nothing is duplicated: the end of the target was compared with the source"
	}
}

// choices prints the duplicates and losses of each rollback method. It changes nothing.
func (a *app) choices(ctx context.Context, s *session.Session, plan *offsetmap.Plan) error {
	found, err := workspaceOf(s).RollbackChoices(ctx)
	if err != nil {
		return err
	}
	return a.printValue(found, func(w io.Writer) {
		choicesTable(w, plan, found)
		has := func(check string) bool {
			return slices.ContainsFunc(found.Findings, func(f offsetmap.Finding) bool { return f.Check == check })
		}
		allows := func(form journal.FailbackMode) bool {
			return slices.ContainsFunc(found.Forms, func(f migration.FormChoice) bool { return f.Form == form && f.Possible })
		}
		switch {
		case found.Repairable && has(checkid.RollbackLostBeforeCutover):
			fmt.Fprintf(w, "\nevery form would skip a gap, so first repair it:\n    %s\n", a.command("update", "--dry-run", "--repair"))
		case found.Repairable:
			fmt.Fprintf(w, "\nthe rollback offsets would skip a gap, so use the old savepoint, or first repair the gap:\n    %s\n", a.command("update", "--dry-run", "--repair"))
		case has(checkid.RollbackProofFailed) && allows(journal.FormOldSavepoint):
			fmt.Fprintf(w, "\nthe rollback offsets would skip a gap that no repair covers, so use the old savepoint:\n    %s\n",
				a.methodCommand(plan, "--form", string(journal.FormOldSavepoint)))
		case allows(journal.FormSavepoint):
			fmt.Fprintf(w, "\nto stop the connector and write a savepoint with the rollback offsets:\n    %s\n", a.rewriteCommand(s, plan))
			if preflight.Blocked(found.Findings) != nil {
				fmt.Fprintln(w, "each blocking finding needs a fix or a waiver, which that command prints")
			}
		}
	})
}

func choicesTable(w io.Writer, plan *offsetmap.Plan, c *migration.RollbackChoices) {
	fmt.Fprintf(w, "connector %s is %s at %s; nothing was changed\n\n", plan.Body.Connector.Name, c.State, c.At)
	if len(c.Siblings) > 0 {
		fmt.Fprintf(w, "a rollback also stops %s, so these are the job's lowest offsets, and the counts of all its targets\n\n", english.Join(escape.Names(c.Siblings)))
	}
	choicesCounts(w, c)
	doubts := map[string]bool{}
	for _, p := range c.Partitions {
		if p.Doubt != "" && !doubts[p.Doubt] {
			doubts[p.Doubt] = true
			fmt.Fprintf(w, "there may be more duplicates than counted, for example in %s: %s\n", p.TopicPartition, p.Doubt)
		}
	}
	printEach(w, c.Findings)
	if len(c.Partitions) == 0 {
		return
	}
	fmt.Fprint(w, `records are counted on the source; C is the cutover offset, C' the rollback offset;
SINCE C: records that the old savepoint duplicates;
SINCE M + 1: records that were copied but not committed by Connect, which C' skips
`)
}

func choicesCounts(w io.Writer, c *migration.RollbackChoices) {
	if len(c.Partitions) > 0 {
		tables.Line(w, "PARTITION", "C", "M + 1", "C'", "SINCE C", "SINCE M + 1", "BEYOND C'", "EXPIRED")
		for _, p := range c.Partitions {
			isOpen := p.Uncounted > 0 || c.State != string(connectrest.StateStopped)
			sinceC := countOrUnknown(p.SinceC, isOpen)
			sinceCommit := countOrUnknown(p.SinceCommit, isOpen)
			beyond := countOrUnknown(p.Beyond, p.Doubt != "")
			tables.Line(w, p.TopicPartition, tables.Dash(p.C), p.Committed, p.Next, sinceC, sinceCommit, beyond, p.Expired)
		}
		fmt.Fprintln(w)
	}
	tables.Line(w, "FORM", "POSSIBLE", "DUPLICATES", "LOST", "WHY")
	for _, f := range c.Forms {
		possible := "no"
		if f.Possible {
			possible = "yes"
		}
		lost := strconv.FormatInt(f.Lost, 10)
		if isUncounted := c.Unverified != "" || len(c.Partitions) == 0; isUncounted && f.Form != journal.FormOldSavepoint {
			lost = "unknown"
		}
		tables.Line(w, f.Form, possible, countOrUnknown(f.Repeated, !f.Certain), lost, tables.Dash(f.Why))
	}
	fmt.Fprintln(w)
}

// countOrUnknown is atLeast, but does not show an unknown count as 0.
func countOrUnknown(n int64, more bool) string {
	if n == 0 && more {
		return "unknown"
	}
	return atLeast(n, more)
}

// atLeast is a count that may be too low.
func atLeast(n int64, more bool) string {
	if more {
		return fmt.Sprintf("%d or more", n)
	}
	return strconv.FormatInt(n, 10)
}

// printPredecessorRollback prints how to resume the previous replicator after a rollback.
func (a *app) printPredecessorRollback(s *session.Session, plan *offsetmap.Plan, done *workspace.RollbackResult) error {
	old, back := *plan.Body.Predecessor, done.RolledBack
	name := escape.Line(old.String())
	if earlier := collect.SortedKeys(offsetmap.EarlierTopics(plan.Body.Earlier)); len(earlier) > 0 {
		a.note("warning: earlier waves stay with MirrorMaker 2: if %s copied their topics (%s), remove those topics from it first, or it will duplicate their records",
			name, english.List(earlier, 3))
	}
	if !back.Started {
		return a.printValue(back, func(w io.Writer) {
			a.notStartedText(w, plan, back, "restart "+name+" as it is: its offsets were not changed")
		})
	}
	at := back.Boundary.Positions()
	commands := resumeCommands(s, old, done.OffsetsFile)
	cleared := func(p offsetmap.Position) bool {
		c, known := p.Next.Value()
		return known && c == 0
	}
	if old.Kind == offsetmap.PredecessorConnector && slices.ContainsFunc(at, cleared) {
		a.note("warning: where the rollback offset is 0, the stored offset is cleared: set source.consumer.auto.offset.reset=earliest on %s, or it may skip those partitions' records", name)
	}
	return a.printValue(back, func(w io.Writer) {
		fmt.Fprintf(w, "connector %s is STOPPED and was not deleted; C' is the rollback offset, C the cutover offset\n\n", plan.Body.Connector.Name)
		copied, lost := boundaryRows(w, back)
		fmt.Fprintf(w, "\n%s\n", a.lossText(back, lost))
		if back.ResumePending && s.Connector.Resource != "" {
			fmt.Fprintln(w, a.pendingText())
		} else if back.ResumePending {
			fmt.Fprintf(w, "a resume request may still reach the worker, so delete the connector first (its offsets are kept) with this request:\n    DELETE %s\n", s.ConnectorURL())
		}
		fmt.Fprintf(w, "to roll back to %s:\n", name)
		if commands != "" {
			fmt.Fprintf(w, "  - set its offsets to the rollback offsets while it is stopped, then start it:\n    %s\n    or\n", commands)
		}
		fmt.Fprintf(w, "  - start it unchanged, if it still has its offsets and the source still has the records\n    from C on: this duplicates the %s copied since C\n", english.Count(copied, "offset"))
		a.haltedText(w, back.Halted, plan)
	})
}

// resumeCommands returns the commands or requests that give the offsets in a file to a predecessor, or "" if
// there is no such file.
func resumeCommands(s *session.Session, old offsetmap.Predecessor, file string) string {
	if file == "" {
		return ""
	}
	if old.Kind == offsetmap.PredecessorConnector {
		worker, _, _ := strings.Cut(old.Location, ",")
		base := worker + "/connectors/" + url.PathEscape(old.Name)
		return fmt.Sprintf("send PATCH %s with the JSON in %s, and only if that succeeds,\n    send PUT %s",
			escape.Line(base+"/offsets"), escape.Argument(file), escape.Line(base+"/resume"))
	}
	group := "<GROUP>"
	if old.Kind == offsetmap.PredecessorGroup {
		group = escape.Argument(old.Name)
	}
	return fmt.Sprintf("kafka-consumer-groups.sh --bootstrap-server %s --group %s --reset-offsets --from-file %s --execute",
		sourceArguments(s.Migration), group, escape.Argument(file))
}

// rewrittenPage offers flink run only if there is no command that resumes the job through its operator.
func rewrittenPage(w io.Writer, done *workspace.RollbackResult) {
	s := done.Savepoint
	if s == nil {
		return
	}
	how := "written and read back"
	if !s.Written {
		how = "already written by an earlier run"
	}
	returned := collect.Without(s.Splits, func(c flinkstate.SplitChange) bool {
		return c.How == flinkstate.SplitKept || c.How == flinkstate.SplitRemoved
	})
	fmt.Fprintf(w, "savepoint %s holds the rollback offsets (C') for %s, %s\n\n", s.Location, english.Count(len(returned), "partition"), how)
	tables.Line(w, "PARTITION", "C'", "BEFORE", "SPLIT")
	for _, split := range s.Splits {
		before := tables.Dash(split.From)
		if !split.Marker.IsNone() {
			before = split.Marker
		}
		tables.Line(w, split.TopicPartition, tables.Dash(split.To), before, split.How)
	}
	fmt.Fprintln(w)
	for _, finding := range s.Findings {
		fmt.Fprintln(w, finding)
	}
	fmt.Fprintln(w, stoppedText(s.FlinkStopped))
	fmt.Fprint(w, "\nin Flink, restore the job from this savepoint")
	if done.Resume == "" {
		fmt.Fprintf(w, ": flink run -s %s ...", escape.Argument(s.Location))
	}
	fmt.Fprintf(w, `
the directory is self-contained, so you can copy it to where Flink can read it
the job must keep its source's uid and every topic that still exists, and must read from source
cluster %s: the offsets are only valid there, and a savepoint does not record the cluster
`, escape.Name(s.SourceID))
	if len(s.Committables) > 0 {
		fmt.Fprintf(w, "the savepoint leaves out %s that the sink had prepared\n", english.Count(len(s.Committables), "transaction"))
		return
	}
	fmt.Fprint(w, `an exactly-once sink commits its prepared transactions again; if the job then fails with
InvalidPidMappingException, the transactional ids have expired (after 7 days by default):
rewrite the savepoint into another directory with --without-committables
`)
}

package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/flink/savepointdir"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
)

type cutoverFlags struct {
	approve, by, savepoint string
	dryRun, noStart        bool
	within                 time.Duration
	in                     *bufio.Reader // nil unless a person can answer
}

func (a *app) cutoverCommand() *cobra.Command {
	f := cutoverFlags{by: program.User()}
	cmd := a.step("cutover", "Stop the Flink job, start MirrorMaker 2, and prove that no record was lost",
		`cutover replaces the running Flink job. While the job runs, it takes a trial savepoint,
runs every check, prints a draft of the plan, and creates the connector STOPPED. It then
stops the job with a savepoint, writes the offsets to Connect and reads them back. After a
person's approval it starts the connector, compares the records, and writes the report and
the evidence to state.dir.

There are two ways to approve:

  before the stop  cutover --dry-run prints the draft and its digest. Pass that digest to
                   --approve. A new warning refuses the stop. After the stop, cutover halts
                   only for a danger to records, and reports any other new finding.
  after the stop   Without --approve, cutover halts after the read-back and prints the
                   plan. Nothing is copied until you pass the plan's digest to --approve.

On a terminal, cutover asks for these digests. Elsewhere it exits with status 3 at the halt.

The job is stopped through Flink's REST API, or through flink.resource if the Flink Kubernetes
Operator owns it, unless the migration file sets flink.stopCommand, or flink.stop: manual.

It ends with what is being copied, the verdict and the next command. -o wide adds the
table of the proof, the digests and the files that were written. If no source topic receives
a record, the exit status is 8. If the connector falls behind the source, it is 6, and the
error names the settings to change.

You can interrupt cutover at any point and run it again. It continues from the journal,
and never sends a second, different stop. If it cannot continue after the stop, it prints
how to restart the job.

If -f is a directory of migrations, --dry-run prints a line for each, and one digest for
those that are ready. -o wide adds each job's load and group, and what was observed.
Blocked jobs are listed and keep running. The exit status is 0 if
there is a digest, or if every job is cut over. --approve replaces the ready jobs one after
another, so that only one is paused at a time. The migrations of one job share one stop.
It ends at the first job that fails, with that job's exit status. An idle source is no
failure there. After a failure or a kill, the same command continues.`,
		"keep the savepoint and state.dir until the rollback window has passed",
		func(ctx context.Context) error {
			if term.IsTerminal(os.Stdin) && a.output == "table" {
				f.in = bufio.NewReader(os.Stdin)
			}
			return a.cutover(ctx, f)
		})
	cmd.Example = "  {program} -f migration.yaml cutover --dry-run\n  {program} -f migration.yaml cutover --approve sha256:...\n" +
		"  {program} -f migrations cutover --dry-run"
	flags := cmd.Flags()
	flags.BoolVar(&f.dryRun, "dry-run", false, "only run the checks and print the draft, with the connector's config under -o wide; the job keeps running")
	flags.StringVar(&f.approve, "approve", "", "the digest of the draft or the plan that you approve")
	flags.StringVar(&f.by, "by", f.by, "who approves")
	flags.BoolVar(&f.noStart, "no-start", false, "exit with status 0 after the read-back, for a Kubernetes Job that runs up to the approval")
	flags.StringVar(&f.savepoint, "savepoint", "", "the final savepoint, if you have stopped the job yourself")
	flags.DurationVar(&f.within, "within", 10*time.Minute, "how long the proof waits for all records")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "approve", "no-start")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "savepoint")
	return cmd
}

// cutoverDocument is the JSON output of cutover.
type cutoverDocument struct {
	Stage       migration.Stage  `json:"stage"`
	Draft       *migration.Draft `json:"draft,omitempty"` // only with --dry-run
	Savepoint   string           `json:"savepoint,omitempty"`
	Plan        string           `json:"plan,omitempty"`
	Unapproved  string           `json:"unapproved,omitempty"`
	PauseMillis int64            `json:"pauseMillis,omitempty"`
	Pace        *migration.Pace  `json:"pace,omitempty"`
	NotReplaced []string         `json:"notReplaced,omitempty"`
	// NewFindings are the warnings that the approved draft lacks.
	NewFindings []offsetmap.Finding `json:"newFindings,omitempty"`
}

// documentOfCutover describes a result, which may be nil.
func documentOfCutover(done *workspace.CutoverResult) (d cutoverDocument) {
	if done == nil {
		return d
	}
	d = cutoverDocument{
		Stage: done.Stage, Savepoint: done.Savepoint, Unapproved: done.Unapproved, Pace: done.Pace,
		NotReplaced: done.NotReplaced(), NewFindings: done.NewFindings(),
	}
	if done.Plan != nil {
		d.Plan = done.Plan.Digest
	}
	if p := done.Pause; p != nil {
		d.PauseMillis = p.To.Sub(p.From).Milliseconds()
	}
	return d
}

func (a *app) cutover(ctx context.Context, f cutoverFlags) error {
	approves := f.approve != "" || f.in != nil
	switch {
	case f.approve != "" && !digestForm.MatchString(f.approve):
		return hint.Usagef("--approve %q: give the full digest of the draft or the plan (sha256: and 64 hex digits)", f.approve)
	case approves && strings.TrimSpace(f.by) == "":
		return hint.Usagef("--by is required: give the approver's name")
	}
	signal.Ignore(syscall.SIGPIPE, syscall.SIGHUP) // a lost terminal must not prolong the pause
	o := workspace.CutoverOptions{Savepoint: f.savepoint, Within: f.within}
	if f.approve != "" {
		o.Approval = migration.Approval{Digest: f.approve, By: f.by}
	}
	if f.noStart {
		o.Until = migration.StageApplied
	}
	switch {
	case a.isSet && f.dryRun:
		return a.dryRunSet(ctx)
	case a.isSet:
		return a.cutoverSet(ctx, o)
	}
	s, err := a.open(ctx, a.withCutoverLog())
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.RequirePositions(); err != nil {
		return err
	}
	if f.dryRun {
		return a.dryRun(ctx, s, f)
	}
	a.brief = !a.wide
	progress := a.progress()
	o.Progress = progress.Show
	if a.pod != nil {
		o.Progress = func(p migration.WatchProgress) { a.pod.Proving(); progress.Show(p) }
	}
	a.addQuestions(&o, f)
	done, err := workspaceOf(s).Cutover(ctx, o)
	progress.End()
	if printErr := a.printCutover(s, f, done, err); printErr != nil {
		return errors.Join(err, printErr)
	}
	switch {
	case errors.Is(err, migration.ErrNotProven) && isIdle(done.Proof) && !errors.Is(err, migration.ErrDisrupted):
		if a.pod != nil && a.hints().IsWatched() {
			a.note("note: the release's watching process proves the copy when the source has new records, unless follow is false")
		} else {
			a.note("next: {run:cutover}, when the source has new records")
		}
		return printedError{err}
	case errors.Is(err, errStopUnseen):
		again := hint.Step{"cutover"}
		if f.approve != "" {
			again = append(again, "--approve", f.approve)
		}
		again = append(again, "--savepoint", "PATH")
		return hint.Next(errStopUnseen, "%s, with the path that flink stop prints", again)
	case err != nil:
		return err
	case done.Stage == migration.StageApplied:
		a.note("the Flink job is stopped, and nothing is copied until the plan is approved")
		a.next("cutover", "--approve", done.Plan.Digest)
	case a.pod != nil && a.hints().IsWatched():
		a.note("note: the release's watching process keeps verifying the copy, unless follow is false")
	default:
		a.note("note: the next command is optional; it keeps verifying the copy")
		a.next("watch", "--follow")
	}
	return nil
}

func isIdle(p *migration.Proof) bool { return p != nil && p.Outcome == "nothing-to-copy" }

func (a *app) dryRun(ctx context.Context, s *session.Session, f cutoverFlags) error {
	draft, err := workspaceOf(s).DryRun(ctx)
	if err != nil {
		return err
	}
	if a.wide {
		if err := a.options().ReadConnectorConfig(ctx, s.Migration); err != nil {
			return err
		}
	}
	if err := a.printValue(cutoverDocument{Stage: migration.StageDrafted, Draft: draft}, func(w io.Writer) {
		if a.pod != nil || a.wide { // the approver of a chart has no file to read it in
			configLines(w, s.Config)
		}
		tables.Draft(w, draft, a.reader())
	}); err != nil {
		return err
	}
	if a.pod != nil { // the release's status offers the digest too
		for _, change := range consumers.List(draft.Body) {
			a.pod.Said("consumers: " + change)
		}
	}
	if a.pod == nil && f.by == program.User() {
		a.note("note: the approver is recorded as %s, unless you add --by NAME to the next command", escape.Name(f.by))
	}
	a.next("cutover", "--approve", draft.Digest)
	return nil
}

// configLines prints a connector's config without its secrets.
func configLines(w io.Writer, config connectrest.Config) {
	shown := config.Redacted()
	for _, key := range collect.SortedKeys(shown) {
		if mm2config.MayBeSecret(key, shown[key]) {
			shown[key] = "<not printed, because it may be a secret>"
		}
		tables.Line(w, "config", key+"="+shown[key])
	}
}

var errStopUnseen = hint.Blockedf("this program cannot see when the job stops")

// addQuestions makes the cutover print what is to be approved, and ask if a person can answer.
func (a *app) addQuestions(o *workspace.CutoverOptions, f cutoverFlags) {
	o.ConfirmDraft = func(ctx context.Context, d *migration.Draft) (migration.Approval, error) {
		if a.pod != nil { // the log must offer only the plan's digest
			return migration.Approval{}, nil
		}
		if err := a.printPage(func(w io.Writer) { tables.Draft(w, d, a.reader()) }); err != nil || f.in == nil {
			return migration.Approval{}, err
		}
		question := "\nTo stop Flink and then review the final plan while copying pauses, type stop"
		if !f.noStart {
			question += ".\nTo stop Flink and start MirrorMaker 2 at once, type the draft's digest"
		}
		switch answer := a.answer(ctx, f.in, question); {
		case answer == "stop":
			return migration.Approval{}, nil
		case answer == d.Digest && !f.noStart:
			return migration.Approval{Digest: answer, By: f.by}, nil
		}
		return migration.Approval{}, hint.Next(hint.Blockedf("the job keeps running, because that is not one of the requested answers"), "{run:cutover}")
	}
	o.ConfirmPlan = func(ctx context.Context, halted *migration.CutoverResult) (migration.Approval, error) {
		if err := a.printPage(func(w io.Writer) { a.showTable(w, halted.Plan) }); err != nil || f.in == nil {
			return migration.Approval{}, err
		}
		if halted.Unapproved != "" {
			a.note("warning: the approval does not cover this plan: %s", halted.Unapproved)
		}
		a.note("note: the help of the show command explains the columns of this table")
		return migration.Approval{Digest: a.answer(ctx, f.in, "\nFlink is stopped, and copying has paused. To start MirrorMaker 2, type the plan's digest"), By: f.by}, nil
	}
	o.AskSavepoint = func(ctx context.Context) (string, error) {
		if f.in == nil {
			return "", errStopUnseen
		}
		return a.answer(ctx, f.in, "When the job has stopped, type the path of its final savepoint"), ctx.Err()
	}
}

// printCutover prints how far the cutover has come, unless it failed before the halt or the start.
func (a *app) printCutover(s *session.Session, f cutoverFlags, done *workspace.CutoverResult, failure error) error {
	halted := done.Stage == migration.StageApplied && (failure == nil || errors.Is(failure, workspace.ErrUnapproved))
	if !halted && done.Stage != migration.StageStarted && done.Stage != migration.StageProven {
		return nil
	}
	return a.printValue(documentOfCutover(done), func(w io.Writer) {
		switch {
		case halted && f.noStart:
			a.showTable(w, done.Plan)
		case halted:
		default:
			if a.wide && done.Proof != nil {
				proofTable(w, done.Proof, maxRows)
			}
			if a.wide && done.Evidence != nil {
				fmt.Fprintf(w, "evidence %s\n", done.Evidence.Digest)
			}
			lastScreen(w, done, s.Dir)
		}
	})
}

// lastScreen says in a few lines what is copying after the start, and what the proof has found.
func lastScreen(w io.Writer, done *workspace.CutoverResult, dir string) {
	b := done.Plan.Body
	targets := session.TargetsOf(done.Plan)
	if done.Proof != nil { // it also has later topics
		for _, p := range done.Proof.Partitions {
			targets[p.Topic] = p.TargetTopic
		}
	}
	state := "was started for"
	if done.Stage == migration.StageProven {
		state = "is copying"
	}
	fmt.Fprintf(w, "\nConnector %s %s %s: %s.\n", escape.Name(b.Connector.Name), state, english.Count(len(targets), "topic"), topicList(targets))
	printEach(w, notCovered(done))
	keep := dir
	if done.Savepoint != "" {
		keep += " and the final savepoint " + done.Savepoint
	}
	fmt.Fprintf(w, "The old job must stay stopped.\nTo be able to roll back, keep %s\n", keep)
	printEach(w, trialSavepoints(done))
	if done.Report != nil {
		fmt.Fprintf(w, "The report is %s\n", filepath.Join(dir, "report.html"))
	}
	fmt.Fprintln(w)

	fmt.Fprintln(w, verdictOf(done))
	if p := done.Proof; p != nil && !isIdle(p) {
		copiedTwice, upTo, _ := tables.CopiedTwice(forecastOf(done))
		period := "since the stop"
		if done.Pace == nil || !done.Pace.CaughtUp {
			period = "from the stop to the beginning of the proof"
		}
		fmt.Fprintf(w, "The target has %d of %s %s: missing %d, altered %d, out of order %d, duplicates %s%d.\n",
			p.Copied, english.Count(p.Records, "record"), period, p.Missing, p.Altered, p.OutOfOrder, upTo, p.Repeated+copiedTwice)
		fmt.Fprintln(w, done.Pace)
	}
	printEach(w, proofRemarks(done))
	printEach(w, tables.SinkLines(b, jobgraph.Together))
	printCaveats(w, done)
}

func forecastOf(done *workspace.CutoverResult) *preflight.Forecast {
	if done.Report == nil {
		return nil
	}
	return done.Report.Forecast
}

// notCovered returns a sentence for each thing that the connector may not copy although the job did.
func notCovered(done *workspace.CutoverResult) (sentences []string) {
	if later := preflight.LaterTopics(done.Plan.Body.Findings); later != "" {
		sentences = append(sentences, later)
	}
	for _, line := range tables.SinkLines(done.Plan.Body, jobgraph.Unproven) {
		sentences = append(sentences, "Unproven sink: "+line+".")
	}
	return sentences
}

// trialSavepoints returns the sentence about the savepoints that are no longer needed, if their directory is known.
func trialSavepoints(done *workspace.CutoverResult) []string {
	dir := savepointdir.TrialsOf(done.Savepoint)
	if d := done.Draft; d != nil && d.Body.Savepoint != nil {
		dir = savepointdir.TrialsOf(d.Body.Savepoint.Location)
	}
	if dir == "" {
		return nil
	}
	return []string{"The savepoints in " + dir + " only served the checks. You can delete them when no cutover is left to do."}
}

// proofRemarks returns a sentence for each way in which the target differs from the source, although the proof allows it.
func proofRemarks(done *workspace.CutoverResult) (sentences []string) {
	if p := done.Proof; p != nil && !isIdle(p) {
		if i := slices.IndexFunc(p.Partitions, func(one migration.PartitionProof) bool { return history.IsSuccess(one.Outcome) && one.Reason != "" }); i >= 0 {
			sentences = append(sentences, fmt.Sprintf("In %s, %s.", p.Partitions[i].TopicPartition, p.Partitions[i].Reason))
		}
		if p.Foreign > 0 {
			sentences = append(sentences, fmt.Sprintf("The target also has %s from another producer, or whose originals the source has deleted.", english.Count(p.Foreign, "record")))
		}
		if p.Lost > 0 {
			sentences = append(sentences, fmt.Sprintf("A waiver allows the loss of %s.", english.Count(p.Lost, "expired offset")))
		}
	}
	if _, _, why := tables.CopiedTwice(forecastOf(done)); why != "" {
		sentences = append(sentences, why)
	}
	return sentences
}

// topicList names the first source topics, with their targets if those have other names.
func topicList(targets map[string]string) string {
	topics := collect.SortedKeys(targets)
	for i, topic := range topics {
		if targets[topic] != topic {
			topics[i] += " (as " + targets[topic] + ")"
		}
	}
	return english.Few(topics)
}

// verdictOf says what the proof of a started cutover has found, and how long its pause was.
func verdictOf(done *workspace.CutoverResult) string {
	verdict := "The cutover is not proven."
	switch {
	case done.Proof != nil && len(done.Proof.Disruptions) > 0:
		verdict = "The cutover is disrupted."
	case done.Pace != nil && done.Pace.FallsBehind:
		verdict = "The cutover is not done, because the lag grows."
	case isIdle(done.Proof):
		verdict = "The source has had no new records since the stop, so the cutover is not proven yet."
	case done.Stage == migration.StageProven && len(done.NotReplaced()) > 0:
		verdict = "The copy is proven, but only part of the job is replaced."
	case done.Stage == migration.StageProven:
		verdict = "The cutover is done and proven."
	}
	if p := done.Pause; p != nil {
		length := fmt.Sprintf("%.1f s", p.To.Sub(p.From).Seconds())
		if p.AtLeast {
			length = "at least " + length
		}
		verdict += " Copying paused for " + length + "."
	}
	return verdict
}

// printCaveats names the parts of the job that nothing replaces, and the findings that the approver has not seen.
func printCaveats(w io.Writer, done *workspace.CutoverResult) {
	for _, part := range done.NotReplaced() {
		tables.Line(w, part)
	}
	if found := done.NewFindings(); len(found) > 0 {
		fmt.Fprintf(w, "\n%s new since the draft, and did not halt the cutover:\n", english.Phrase(len(found), "finding is", "findings are"))
		tables.FoldedFindings(w, found)
	}
}

// answer reads one line. It returns "" if the line is too long, or if the input ends or the
// context is canceled first.
func (a *app) answer(ctx context.Context, in *bufio.Reader, question string) string {
	fmt.Fprintf(a.errs, "%s: ", question)
	read := make(chan string, 1)
	go func() { // a read of standard input cannot be canceled; it ends with the process
		text, err := in.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			a.note("\nwarning: standard input: the limit for an answer is %d bytes", in.Size())
		}
		if err != nil {
			text = nil
		}
		read <- strings.TrimSpace(string(text))
	}()
	select {
	case <-ctx.Done():
		return ""
	case text := <-read:
		return text
	}
}

package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// guidedStep is one of the twelve steps of the run command.
type guidedStep struct {
	Title    string `json:"title"`
	Commands string `json:"commands"`
	Person   string `json:"person"` // what a person does
	// do is nil if the previous step includes this one.
	do func(*guide, context.Context) error
}

// The numbers of the steps at which a run can resume.
const (
	stepExport = 6
	stepStart  = 10
)

func twelveSteps() []guidedStep {
	const prepare = "cutover --no-start"
	return []guidedStep{
		{"run the early checks", "preflight", "confirms that the job only copies", (*guide).precheck},
		{"deploy the workers", "preflight", "deploys them", (*guide).deployed},
		{"rehearse", "rehearse", "allows it, or skips it", (*guide).rehearseOrSkip},
		{"freeze changes", "", "freezes topics and workers", (*guide).freeze},
		{"stop Flink", "", "stops the job with a savepoint", (*guide).stopJob},
		{"export the positions", prepare, "", (*guide).prepare},
		{"create the connector, STOPPED", prepare, "", nil},
		{"convert and import", prepare, "", nil},
		{"read back", prepare, "", nil},
		{"start MirrorMaker 2", "show, cutover --approve DIGEST", "reads the plan, and types its digest", (*guide).startAndProve},
		{"prove a restart", "watch --mark-restart, watch --after-restart", "restarts the workers one by one", (*guide).proveRestart},
		{"finish", "watch --until caught-up, accept, report, evidence", "lifts the freeze, and keeps the files", (*guide).finish},
	}
}

// checkEarly runs the checks for a running job, unless this run has already done so. It fails if
// a finding would block the plan after the stop.
func (g *guide) checkEarly(ctx context.Context) error {
	if g.checked {
		return nil
	}
	g.announce("preflight")
	s, err := g.open(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	request, err := s.EarlyRequest(ctx)
	if err != nil {
		return err
	}
	report, err := s.Foresee(ctx, request)
	if err != nil {
		return err
	}
	found := report.Findings
	g.topics = report.Topics
	if !stopObserved(s.Migration) { // the operator attests these at step 5, with the stop
		found = exceptChecks(found, checkid.AttestAutoRestartOff, checkid.AttestCheckpointing)
	}
	if err := g.blockedBy(found); err != nil {
		return err
	}
	g.checked = true
	return g.print(nil, func(w io.Writer) { tables.FoldedFindings(w, found) })
}

// runAgain reports what the operator must do before the run can continue.
func runAgain(format string, args ...any) error {
	return hint.Next(hint.Blockedf(format, args...), "{run:run}")
}

func (g *guide) blockedBy(findings []offsetmap.Finding) error {
	if err := preflight.Blocked(findings); err != nil {
		return hint.Next(fmt.Errorf("run: step %d: %w", g.at, err), "{run:run}, after you fix the findings")
	}
	return nil
}

func (g *guide) precheck(ctx context.Context) error {
	if err := g.checkEarly(ctx); err != nil {
		return err
	}
	var mapping []string
	for from, to := range g.topics {
		mapping = append(mapping, from+" -> "+to)
	}
	slices.Sort(mapping)
	g.say("topics: %s", english.Join(mapping))
	return g.confirm(ctx, "Does the job only copy these topics, and do nothing else?")
}

func (g *guide) deployed(ctx context.Context) error {
	if err := g.checkEarly(ctx); err != nil {
		return err
	}
	return g.confirm(ctx, "Do the workers run a pinned image, with their secrets and monitoring in place?")
}

func (g *guide) rehearseOrSkip(ctx context.Context) error {
	if g.read.Connector.Resource != "" {
		g.say("skipped, because Strimzi would delete the rehearsal's connector")
		return nil
	}
	if at, passed := session.Rehearsed(g.read); passed {
		g.say("passed at %s, with these clusters and this config", at)
		return nil
	}
	g.say("A rehearsal copies real records into scratch topics on the target, and then deletes those topics.")
	answer, err := g.ask(ctx, "Type yes to rehearse, or skip", "yes", "skip")
	switch {
	case err != nil:
		return err
	case answer == "skip":
		return g.keep(answer)
	}
	g.announce("rehearse", "--within", g.within.String())
	return g.rehearse(ctx, workspace.RehearseOptions{Within: g.within})
}

func (g *guide) freeze(ctx context.Context) error {
	g.say("Until the last step, do not create or delete these topics, add partitions to them, or scale or redeploy the workers.")
	return g.confirm(ctx, "Is this change freeze in place?")
}

func (g *guide) stopJob(ctx context.Context) error {
	question := "Is the job stopped, and the file saved? Type yes"
	stop := "Copying pauses from here. Disable anything that restarts the job, stop the job, and wait until its sink has committed:\n  " +
		strings.Trim(g.names().Fill("`flink stop --savepointPath <DIR> <JOB>`"), "`")
	switch m := g.read; {
	case m.Positions.OfPredecessor():
		g.say("Copying pauses from here. Stop the previous replicator, and disable anything that restarts it. If its offsets come from a file, export them again.")
		g.say("Then attest predecessorStopped and autoRestartOff in %s.", g.file)
	case m.Flink.Resource != "":
		return hint.Next(hint.Blockedf("run: the job belongs to the Flink Kubernetes Operator, and only the cutover command suspends it"), "{run:cutover --dry-run}")
	case stopObserved(m):
		g.say("%s", stop)
		g.say("Flink's REST API must still answer after the stop. If the cluster exits with the job, as in application mode, do not stop the job: run {run:cutover} instead.")
		question = "Is the job stopped? Type yes"
	default:
		attest := "flinkStopped and autoRestartOff"
		if m.Attest.By == nil {
			attest = "flinkStopped, autoRestartOff and confirm.sinkEvidence"
		}
		g.say("%s\nThen, in %s, set positions.savepoint to the final savepoint, and attest %s.", stop, g.file, attest)
	}
	if g.read.Positions.From == "group" && !stopObserved(g.read) {
		g.say("Also change positions.from to savepoint. Otherwise the plan uses the group's offsets.")
	}
	if _, err := g.ask(ctx, question, "yes"); err != nil {
		return err
	}
	m, err := config.Read(g.file)
	if err != nil {
		return err
	}
	if session.SetupOf(m) != session.SetupOf(g.read) || m.State.Dir != g.read.State.Dir {
		return runAgain("run: the clusters, topics, connector or state.dir in %s have changed since they were checked", g.file)
	}
	g.read = m
	origin := offsetmap.FromSavepoint
	if m.Positions.OfPredecessor() {
		origin = offsetmap.FromPredecessor
	}
	// The plan evaluates a sink without a delivery guarantee, using the records on the target.
	missing := exceptChecks(m.Attest.CheckFor(origin), offsetmap.CheckSinkNone)
	if m.Attest.By != nil { // the plan observes the other attestations
		missing = slices.DeleteFunc(missing, func(f offsetmap.Finding) bool {
			aboutStop := f.Check == checkid.AttestFlinkStopped || f.Check == checkid.AttestPredecessorStopped || f.Check == checkid.AttestAutoRestartOff
			return stopObserved(m) || !aboutStop
		})
	}
	if err := g.blockedBy(missing); err != nil {
		return err
	}
	return g.keep("yes")
}

// stopObserved reports whether Flink shows how the job ended, so that the migration file needs
// no edit after the stop.
func stopObserved(m *config.Migration) bool { return m.Attest.By != nil && m.Flink.Configured() }

// prepare takes the cutover from the stopped job to the read-back.
func (g *guide) prepare(ctx context.Context) error {
	g.say("$ {run:cutover --no-start}  # for a job that has stopped")
	done, err := g.advance(ctx, "")
	if err != nil {
		return err
	}
	g.say("the offsets in Connect match the plan: %s, the connector has not started", english.Count(len(done.Plan.Body.Rows), "partition"))
	return nil
}

// advance continues the cutover of a stopped job. With the plan's digest, it starts the connector.
func (g *guide) advance(ctx context.Context, digest string) (*workspace.CutoverResult, error) {
	s, err := g.open(ctx, g.withCutoverLog(), migration.WithPartOfJob())
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if job, running := stillRunning(ctx, s); running {
		err := fmt.Errorf("run: step %d: job %s is running, and the run command never stops it: stop it with a savepoint", g.at, job)
		if digest != "" {
			return nil, hint.Next(fmt.Errorf("%w: %w", migration.ErrDrift, err), "{run:run}, after the job has stopped")
		}
		return nil, runAgain("%w", err)
	}
	o := workspace.CutoverOptions{Until: migration.StageApplied}
	if digest != "" {
		o.Approval, o.Until = migration.Approval{Digest: digest, By: g.by}, migration.StageStarted
	}
	o.ConfirmDraft = func(context.Context, *migration.Draft) (migration.Approval, error) {
		return migration.Approval{}, runAgain("the job is not known to have stopped: stop it with a savepoint")
	}
	done, err := workspaceOf(s).Cutover(ctx, o)
	if errors.Is(err, workspace.ErrUnapproved) {
		return done, hint.Next(fmt.Errorf("run: %w: the plan was replaced while you reviewed it", migration.ErrApproval), "{run:run}, which prints the new plan")
	}
	if err != nil {
		return done, guidedError{err}
	}
	return done, nil
}

// stillRunning reports whether Flink says that the job runs. It asks for a few seconds, because
// Flink caches its answers. The plan's checks report a state that is unknown.
func stillRunning(ctx context.Context, s *session.Session) (flinkrest.Job, bool) {
	for deadline := time.Now().Add(4 * time.Second); ; {
		state, _ := s.Steps.JobState(ctx)
		if !state.Running || time.Now().After(deadline) || ctxtime.Sleep(ctx, 200*time.Millisecond) != nil {
			return state.Job, state.Running
		}
	}
}

// proofIn returns the proof in a file of state.dir if it covers the whole plan and has passed.
// Otherwise it returns nil, and the proof is made again.
func (g *guide) proofIn(file string, plan *offsetmap.Plan) *migration.Proof {
	p, err := migration.ReadProof(filepath.Join(g.read.State.Dir, file))
	if err != nil || p.Plan != plan.Digest || p.Err() != nil || !p.ReachesEnd() {
		return nil
	}
	return p
}

func (g *guide) startAndProve(ctx context.Context) error {
	plan, err := session.ReadPlan(g.read.State.Dir)
	if err != nil {
		return err
	}
	if p := g.proofIn(statedir.Proof, plan); p != nil && g.stage == migration.StageProven {
		g.say("proven at %s: %s", p.CreatedAt, english.Count(p.Records, "record"))
		return nil
	}
	if g.stage != migration.StageRunning && g.stage != migration.StageProven {
		g.announce("show")
		if err := g.show(ctx); err != nil {
			return err
		}
		g.say("Nothing has been copied yet. Review the plan above: once started, MirrorMaker 2 writes to the target.")
		digest, err := g.ask(ctx, "To start, type the plan's full digest (sha256:...)", plan.Digest)
		if err != nil {
			return err
		}
		g.say("$ %s  # up to the start", g.command("cutover", "--approve", digest, "--by", g.by))
		if _, err := g.advance(ctx, digest); err != nil {
			return err
		}
		g.say("connector %s is RUNNING, started by %s; no record is verified yet", g.read.Connector.Name, escape.Line(g.by))
	}
	return g.watch(ctx, workspace.WatchOptions{VisibleOnly: true})
}

func (g *guide) proveRestart(ctx context.Context) error {
	plan, err := session.ReadPlan(g.read.State.Dir)
	if err != nil {
		return err
	}
	if p := g.proofIn(statedir.RestartProof, plan); p != nil && p.Restart != nil && len(p.Restart.Open) == 0 {
		g.say("%s at %s", p.Outcome, p.CreatedAt)
		return nil
	}
	if restart, attested := g.read.Acceptance[migration.AcceptRestart]; attested {
		g.say("attested by %s: %s", escape.Line(restart.By), escape.Line(restart.Value))
		return nil
	}
	// A second mark would hide a restart that has happened since the first.
	if mark, err := migration.ReadRestartMark(filepath.Join(g.read.State.Dir, statedir.RestartMark)); err == nil && mark.Plan == plan.Digest {
		g.say("marked at %s", mark.CreatedAt)
	} else if err := g.watch(ctx, workspace.WatchOptions{BeforeRestart: true}, "--mark-restart"); err != nil {
		return err
	}
	g.say("Restart the workers one by one. If you cannot, add an attestation under acceptance.restart in %s, and repeat the run command.", g.file)
	if _, err := g.ask(ctx, "Are all tasks running again, and has the source received new records? Type yes", "yes"); err != nil {
		return err
	}
	return g.watch(ctx, workspace.WatchOptions{AfterRestart: true}, "--after-restart")
}

func (g *guide) finish(ctx context.Context) error {
	// accept uses the last proof, which may be days old when a run is resumed.
	if err := g.watch(ctx, workspace.WatchOptions{Until: migration.UntilCaughtUp()}, "--until", "caught-up"); err != nil {
		return err
	}
	g.announce("accept", "--between", g.between.String())
	if err := g.accept(ctx, g.between, ""); err != nil {
		return err
	}
	g.announce("report")
	if err := g.writeReport(""); err != nil {
		return err
	}
	g.announce("evidence")
	if err := g.packEvidence(""); err != nil {
		return err
	}
	g.say("\nThe migration is done: you may change the topics and workers again. Keep the final savepoint and %s until the rollback window has passed.\n"+
		"Until then, {run:watch --follow} keeps verifying records, and {run:rollback} rolls back.", g.read.State.Dir)
	return nil
}

// guide leads the operator through the twelve steps. It asks the questions, and leaves every
// change to the workspace.
type guide struct {
	*app
	in              *bufio.Reader
	by              string
	within, between time.Duration

	at      int // the number of the current step
	stage   migration.Stage
	checked bool // checkEarly has passed
}

func (a *app) runCommand() *cobra.Command {
	g, list := &guide{app: a}, false
	cmd := a.step("run", "Perform the whole migration, with guidance at each step",
		`run guides you through the twelve steps of a migration (--list shows them). It tells
you when to freeze changes, stop the job and restart the workers, and waits until you have
done so. For the shortest pause, use the cutover command instead.

run reads your answers from standard input. If it does not get the requested answer, it
exits with status 3. The connector starts
only after you type the plan's full digest; no flag replaces that.

You can stop run at any point and repeat it, even after using individual commands. It
continues from the stage that status reports. Answers are saved in
state.dir/run/answers.jsonl. They stay valid for a day, unless the clusters, topics or
connector change. The digest is never saved.

If a step fails, run exits with the status of its command. run never stops Flink, rolls
back or restarts a worker. It replaces a plan that was not started if the savepoint or the
waivers have changed, and then asks for the new plan's digest.`,
		"keep the savepoint and state.dir until the rollback window has passed",
		func(ctx context.Context) error {
			if list {
				return a.listSteps()
			}
			g.in = bufio.NewReader(os.Stdin)
			return g.walk(ctx)
		})
	flags := cmd.Flags()
	flags.BoolVar(&list, "list", false, "only print the steps and their commands")
	flags.StringVar(&g.by, "by", "", "who answers (default the operating system's user)")
	flags.DurationVar(&g.within, "within", 10*time.Minute, "how long each proof waits for all records")
	flags.DurationVar(&g.between, "between", 10*time.Second, "the time between the accept command's two samples of the connector")
	return cmd
}

func (a *app) listSteps() error {
	steps := twelveSteps()
	return a.printValue(steps, func(w io.Writer) {
		tables.Line(w, "STEP", "WHAT", "COMMANDS", "THE OPERATOR")
		for i, s := range steps {
			tables.Line(w, i+1, s.Title, tables.Dash(s.Commands), tables.Dash(s.Person))
		}
	})
}

func (g *guide) walk(ctx context.Context) error {
	g.by = cmp.Or(g.by, program.User())
	switch {
	case g.output != "table":
		return hint.Usagef("the run command is interactive and does not support -o %s: use the individual commands", g.output)
	case strings.TrimSpace(g.by) == "":
		return hint.Usagef("--by is required, because the operating system reports no user name: give your name")
	}
	first, err := g.resume(ctx)
	if err != nil {
		return err
	}
	steps := twelveSteps()
	for g.at = first; g.at <= len(steps); g.at++ {
		step := steps[g.at-1]
		switch {
		case step.do == nil:
			continue
		case g.at == stepExport:
			g.say("\nSteps %d to %d of %d: export the positions, create the connector, write its offsets and read them back", stepExport, stepStart-1, len(steps))
		default:
			g.say("\nStep %d of %d: %s", g.at, len(steps), step.Title)
		}
		before, err := g.answered()
		if err != nil {
			return err
		}
		if before != nil {
			g.say("answered %q by %s at %s", before.Answer, escape.Line(before.By), before.At)
		} else if err := step.do(g, ctx); err != nil {
			return err
		}
	}
	return nil
}

// resume returns the step to continue with. It uses the live state, not the last command.
func (g *guide) resume(ctx context.Context) (int, error) {
	s, err := g.open(ctx)
	if err != nil {
		return 0, err
	}
	defer s.Close()
	if len(s.Earlier) > 0 {
		return 0, hint.Next(hint.Blockedf("run: only the first wave of topics is guided; docs/special-jobs.md#migrate-in-waves describes the steps of a later wave"), "{run:status}")
	}
	if session.RehearsalLeft(s.Migration) {
		g.announce("rehearse", "--cleanup")
		if err := g.rehearse(ctx, workspace.RehearseOptions{Within: g.within, CleanupOnly: true}); err != nil {
			return 0, err
		}
	}
	plan, err := session.ReadPlan(s.Dir)
	if errors.Is(err, session.ErrNoPlan) {
		return 1, nil
	} else if err != nil {
		return 0, err
	}
	status, err := s.Steps.Status(ctx, plan)
	if err != nil {
		return 0, err
	}
	g.stage = status.Stage
	g.say("There is a plan, and its stage is %s: %s.", status.Stage, strings.Join(status.Why, "; "))
	switch status.Stage {
	case migration.StagePlanned, migration.StageApplying, migration.StageApplied:
		return stepExport, nil
	case migration.StageStarted, migration.StageRunning, migration.StageProven:
		return stepStart, nil
	case migration.StageFailed:
		return 0, hint.Next(fmt.Errorf("run: %w", status.Err()), "{run:status}, which says what to do")
	}
	err = fmt.Errorf("run: cannot continue from the stage %s", status.Stage)
	if why := status.Err(); why != nil && !errors.Is(why, migration.ErrNoProgress) { // after a rollback, that is about the old job
		return 0, hint.Next(fmt.Errorf("%w: %w", err, why), "{run:status}")
	}
	return 0, hint.Next(hint.Blocked(err), "{run:status}")
}

// announce prints the command whose work follows.
func (g *guide) announce(args ...string) { g.say("$ %s", g.command(args...)) }

// say prints part of the dialogue. Unlike a note, it is never suppressed by --quiet.
func (g *guide) say(format string, args ...any) {
	fmt.Fprintln(g.errs, escape.Text(g.reader().Sprintf(format, args...)))
}

// watch prints the watch command with these flags, and does what it does.
func (g *guide) watch(ctx context.Context, o workspace.WatchOptions, flags ...string) error {
	o.Within = g.within
	g.announce(slices.Concat([]string{"watch"}, flags, []string{"--within", g.within.String()})...)
	return g.app.watch(ctx, o, watchFlags{})
}

// answersFile records who confirmed the steps before the plan, which no cluster shows. It has
// its own directory: next to the journal, evidence would mistake it for a second journal.
const answersFile = "run/answers.jsonl"

type keptAnswer struct {
	Step   int            `json:"step"`
	Answer string         `json:"answer"`
	By     string         `json:"by"`
	At     offsetmap.Time `json:"at"`
	Setup  string         `json:"setup"` // see session.SetupOf
}

// ask returns one of the wanted answers. Any other input stops the run, including a line that
// has no line end. A wrong answer is not echoed: it may be a password typed in the wrong window.
func (g *guide) ask(ctx context.Context, question string, wanted ...string) (string, error) {
	answer := g.answer(ctx, g.in, question)
	why := "that is not the requested answer"
	switch {
	case ctx.Err() != nil:
		g.say("")
		return "", hint.Next(fmt.Errorf("run: stopped at step %d: %w", g.at, ctx.Err()), "{run:run}")
	case answer == "":
		why = "no answer"
	case slices.Contains(wanted, "sha256:"+answer):
		why = "type the full digest, including sha256:"
	case slices.Contains(wanted, answer):
		if !term.IsTerminal(os.Stdin) { // a terminal has echoed it
			g.say("%s", answer)
		}
		return answer, nil
	}
	g.say("")
	return "", runAgain("run: stopped at step %d: %s", g.at, why)
}

// confirm asks for a yes, and saves the answer.
func (g *guide) confirm(ctx context.Context, question string) error {
	if _, err := g.ask(ctx, question+" Type yes", "yes"); err != nil {
		return err
	}
	return g.keep("yes")
}

func (g *guide) answers() (path string, text []byte, err error) {
	path = filepath.Join(g.read.State.Dir, answersFile)
	text, err = userfile.ReadStored(path)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return path, text, err
}

func (g *guide) keep(answer string) error {
	path, before, err := g.answers()
	if err != nil {
		return err
	}
	text, err := json.Marshal(keptAnswer{g.at, answer, g.by, offsetmap.At(time.Now()), session.SetupOf(g.read)})
	if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700)); err != nil {
		return err
	}
	return migration.WriteFile(path, slices.Concat(before, text, []byte("\n")))
}

// answered returns the saved answer to the current step, if it is still valid. From the export
// step on, a saved answer never replaces a step.
func (g *guide) answered() (found *keptAnswer, _ error) {
	if g.at >= stepExport {
		return nil, nil
	}
	path, text, err := g.answers()
	if err != nil {
		return nil, err
	}
	setup := session.SetupOf(g.read)
	for one := range bytes.Lines(text) {
		var a keptAnswer
		if err := json.Unmarshal(one, &a); err != nil {
			return nil, fmt.Errorf("%s: %w; move the file away, and the run command will ask its questions again", path, err)
		}
		if a.Step == g.at && a.Setup == setup && time.Since(a.At.Time).Abs() < offsetmap.DefaultLifetime {
			found = &a
		}
	}
	return found, nil
}

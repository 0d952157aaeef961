package cli

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// The chart sets these variables. They are not flags, so that the chart also works with an image that does not know them.
const (
	// jobUIDVariable holds the UID of the pod's Job, which differs when a Job is created again under its name.
	jobUIDVariable = "JOB_UID"
	// directoryVariable holds the directory of the release's migrations.
	directoryVariable = "JOB_DIRECTORY"
	// wholeVariable is set if the command is for that whole directory.
	wholeVariable = "JOB_WHOLE_DIRECTORY"
	// approvalVariable holds the value approve, for the Job of a rollback.
	approvalVariable = "JOB_APPROVAL"
)

// errPodEnded reports that Kubernetes has ended the pod. Its exit status, that of SIGTERM, makes the Job retry.
var errPodEnded = hint.Sentinel(hint.Terminated, "the pod was ended", "")

// leaseExpiry is longer than the Lease of a killed pod lasts.
const leaseExpiry = 2 * time.Minute

func (a *app) jobCommand() *cobra.Command {
	j := &chartJob{}
	cmd := a.step("job COMMAND", "Run a command as a Job of the Helm chart",
		`job is what the Jobs of the Helm chart run. COMMAND is one argument, which holds any other
command with its flags. The file of -f may leave out what init discovers: a dry run fills
that in, and keeps it in state.dir/jobs. Hints are printed as helm commands.

A command that changes something is carried out only by the first Job that runs it, as
JOB_UID identifies it. If that Job's pod is killed, its next pod continues. Any other Job
changes nothing until a person raises --attempt. It exits with status 3, or with 0 if the
command has succeeded and no other has followed it.

SIGTERM does not end such a command, except a cutover before its stop of the job or during
its proof. A command that SIGTERM has ended exits with status 143.

If JOB_DIRECTORY is set, the completed file is also written to that directory of migrations,
and the Jobs of that directory take turns. Once the connector has started, a dry run and an
approval are those of update. The other *.yaml files beside -f describe the other copies of
the same Flink job, or all migrations if JOB_WHOLE_DIRECTORY is set.`, "",
		func(ctx context.Context) error {
			j.directory = os.Getenv(directoryVariable)
			j.name = nameOf(a.file)
			inner := &app{out: a.out, errs: a.errs, file: a.file, output: "table", chart: j}
			if err := inner.asJob(ctx, a.args[0]); err != nil {
				return printedError{err}
			}
			return nil
		})
	cmd.Example = "  {program} -f /work/migration.yaml job --upgrade 'helm upgrade mm2 ./chart' 'cutover --dry-run'"
	cmd.Args = cobra.ExactArgs(1)
	cmd.Flags().IntVar(&j.attempt, "attempt", 1, "raise it to run a command again that changes something")
	cmd.Flags().StringVar(&j.claims, "claims", "", "the directory that records which Job has run each command; by default, state.dir")
	cmd.Flags().StringVar(&j.upgrade, "upgrade", "helm upgrade RELEASE CHART", "how the hints begin")
	return cmd
}

// asJob parses and runs the command of a Job.
func (a *app) asJob(ctx context.Context, line string) (err error) {
	j := a.chart
	var c stepCommand
	if j.words, err = splitWords(line); err == nil {
		c, err = parseStep(j.words)
	}
	if err == nil && c.flags["by"] == namePlaceholder {
		err = errors.New("--by: write your own name in place of " + namePlaceholder)
	}
	if err != nil {
		a.note("{program}: step: %v", withoutTypedSecrets(err))
		return hint.Usage(err)
	}
	if c.name == "explain" || c.name == "version" {
		a.file = ""
		return a.performStep(ctx, j.words...)
	}
	r := &jobRun{app: a, step: c, words: j.words}
	if err := r.read(); err != nil {
		return a.failJob(err)
	}
	if j.name == "" {
		return r.performOnAll(ctx)
	}
	if j.directory != "" && slices.Contains([]string{"cutover", "update", "rehearse"}, c.name) {
		set := workspace.Set{Dir: j.directory, Options: a.workspaceOptions(), Only: a.only}
		release, err := set.Await(ctx, c.name == "cutover" && c.changes() && !r.hasStarted(j.name))
		if err != nil {
			return markEnded(ctx, a.failJob(err))
		}
		defer release()
	}
	if c.changes() {
		return r.performOnce(ctx)
	}
	return r.performNow(ctx)
}

// failJob prints an error that occurred before the command of a Job began.
func (a *app) failJob(err error) error {
	a.report("job", err)
	return err
}

// markEnded marks an error that may be the result of a signal.
func markEnded(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return errors.Join(errPodEnded, err)
	}
	return err
}

// performNow runs a command that changes nothing.
func (r *jobRun) performNow(ctx context.Context) error {
	err := r.prepare(ctx, workspace.CompleteOptions{Refresh: r.step.isDryRun()})
	if err == nil && r.words != nil {
		err = r.performStep(ctx, r.words...)
	}
	return markEnded(ctx, err)
}

// performOnce runs a command that changes something, unless another Job has claimed it.
func (r *jobRun) performOnce(ctx context.Context) error {
	a, j, c := r.app, r.chart, r.step
	request := workspace.Request{Dir: j.dir, Claims: j.claims, Action: c.action(), Attempt: j.attempt, Run: os.Getenv(jobUIDVariable), Name: "Job " + os.Getenv(journal.EnvJob)}
	if c.name == "rollback" {
		request.After = "cutover --approve=" + os.Getenv(approvalVariable)
	}
	resumed, err := request.Claim(ctx)
	switch {
	case errors.Is(err, workspace.ErrDone):
		a.note("%v", err)
		if j.directory == "" || !c.isApproval() {
			return nil
		}
		// The approval stays in the values, so its Job shows a setting that was changed later.
		r.words = []string{"cutover", "--dry-run"}
		r.step, _ = parseStep(r.words)
		return r.performNow(ctx)
	case errors.Is(err, workspace.ErrSpent):
		if plan, _ := session.ReadPlan(j.dir); c.name == "cutover" && plan != nil && session.History(j.dir).Plan(plan.Digest).LastRollbackDone {
			return a.failJob(hint.Next(err, "{run:cutover --dry-run}, if you want a new cutover: the last one was rolled back"))
		}
		return a.failJob(hint.Next(err, "%s, if you want it to run again", hint.Step(j.words)))
	case err != nil:
		return markEnded(ctx, a.failJob(err))
	}
	// An upgrade deletes the Jobs that it no longer renders, so there may be no next pod. A signal
	// therefore ends only a cutover, and not in its pause.
	stopsJob := c.name == "cutover" && !r.isUpdate()
	work, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		if stopsJob && !request.HasPaused(work) {
			cancel()
		} else {
			a.note("note: the pod is being ended, but the command continues while copying may be paused")
		}
	})()
	j.proving = func() {
		if ctx.Err() != nil {
			cancel()
		}
	}
	if err = r.prepare(work, workspace.CompleteOptions{Pin: true}); err == nil {
		if resumed {
			a.note("note: an earlier pod of this Job was killed, so this one continues")
			a.awaitLocks(work)
		}
		err = a.performStep(work, r.words...)
	}
	if err == nil && r.words[0] == "update" && r.hasStarted(j.name) {
		err = r.complete(work, j.name, workspace.CompleteOptions{Update: true, Pin: true})
	}
	if err = markEnded(work, err); errors.Is(err, errPodEnded) {
		return err
	}
	if lost := request.End(context.WithoutCancel(ctx), err); lost != nil {
		a.note("warning: the result could not be recorded: %v", lost)
	}
	return err
}

// performStep runs the command of a Job.
func (a *app) performStep(ctx context.Context, words ...string) error {
	a.typed = words
	if a.file != "" {
		a.typed = append([]string{"-f", a.file}, words...)
	}
	root := a.root()
	for _, cmd := range commandsOf(root) {
		if by := cmd.Flags().Lookup("by"); by != nil {
			_ = by.Value.Set("") // the image's user is not a person
		}
	}
	return a.perform(ctx, root)
}

func (a *app) awaitLocks(ctx context.Context) {
	if s, err := a.openFiles(); err == nil { // otherwise the command reports it
		ctx, cancel := context.WithTimeout(ctx, leaseExpiry)
		defer cancel()
		s.AwaitLocks(ctx)
	}
}

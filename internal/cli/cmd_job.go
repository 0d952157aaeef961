package cli

import (
	"cmp"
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
approval are those of update, and the Job of a used approval makes that dry run. The other
*.yaml files beside -f describe the other copies of the same Flink job, or all migrations if
JOB_WHOLE_DIRECTORY is set.`, "",
		func(ctx context.Context) error {
			j.directory = os.Getenv(directoryVariable)
			j.name = either(os.Getenv(wholeVariable) == "", nameOf(a.file), "")
			r := &jobRun{app: &app{out: a.out, errs: a.errs, file: a.file, output: "table", chart: j}, chartJob: j}
			if err := r.start(ctx, a.args[0]); err != nil {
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

// A jobRun is the command of a pod, with the migrations that it may work on.
type jobRun struct {
	*app
	*chartJob
	step     stepCommand // what the values ask for; the words that are run differ from it for an update
	declared map[string]*workspace.Declaration
}

// start parses and runs the command of a Job.
func (r *jobRun) start(ctx context.Context, line string) (err error) {
	if r.words, err = splitWords(line); err == nil {
		r.step, err = parseStep(r.words)
	}
	c := r.step
	if err == nil && c.flags["by"] == namePlaceholder {
		err = errors.New("--by: write your own name in place of " + namePlaceholder)
	}
	if err != nil {
		r.note("{program}: step: %v", withoutTypedSecrets(err))
		return hint.Usage(err)
	}
	if c.name == "explain" || c.name == "version" {
		r.file = "" // they need none, and a declaration is no migration file
		return r.performStep(ctx)
	}
	if err := r.readDeclarations(); err != nil {
		return r.failJob(err)
	}
	if r.name == "" {
		return r.performOnAll(ctx)
	}
	if r.directory != "" && slices.Contains([]string{"cutover", "update", "rehearse"}, c.name) {
		set := workspace.Set{Dir: r.directory, Options: r.workspaceOptions(), Only: r.only}
		release, err := set.Await(ctx, c.name == "cutover" && c.changes() && !r.hasStarted(r.name))
		if err != nil {
			return markEnded(ctx, r.failJob(err))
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
	if err == nil {
		err = r.performStep(ctx)
	}
	return markEnded(ctx, err)
}

// performOnAll runs the command on the release's directory. A migration with a plan gets the file that its values describe.
// The others are left to their own Jobs, which discover them.
func (r *jobRun) performOnAll(ctx context.Context) error {
	if r.step.changes() || r.step.isDryRun() {
		return r.failJob(hint.NoNext(hint.Usagef("step: %s works on one migration: set it under migrations.NAME", r.step.name)))
	}
	for name := range r.declared {
		if r.history(name).Progress.Planned {
			_ = r.complete(ctx, name, workspace.CompleteOptions{}) // it has printed the error, and the last file stays
		}
	}
	_ = os.MkdirAll(r.directory, 0o700) // the command reports a missing directory
	r.file = r.directory
	return markEnded(ctx, r.performStep(ctx))
}

// performOnce runs a command that changes something, unless another Job has claimed it.
func (r *jobRun) performOnce(ctx context.Context) error {
	request := r.request(r.step)
	request.Run = os.Getenv(jobUIDVariable)
	request.Name = "Job " + os.Getenv(journal.EnvJob)
	if r.step.name == "rollback" {
		request.After = approvalAction + os.Getenv(approvalVariable)
	}
	resumed, err := request.Claim(ctx)
	if err != nil {
		return markEnded(ctx, r.decline(ctx, err))
	}
	// An upgrade deletes the Jobs that it no longer renders, so there may be no next pod. A signal
	// therefore ends only a cutover, and not in its pause.
	isUpdate := r.isUpdate()
	work, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		if r.step.name == "cutover" && !isUpdate && !request.HasPaused(work) {
			cancel()
		} else {
			r.note("note: the pod is being ended, but the command continues while copying may be paused")
		}
	})()
	r.proving = func() {
		if ctx.Err() != nil {
			cancel()
		}
	}
	if err = r.prepare(work, workspace.CompleteOptions{Pin: true}); err == nil {
		if resumed {
			r.note("note: an earlier pod of this Job was killed, so this one continues")
			r.awaitLocks(work)
		}
		err = r.performStep(work)
	}
	if err == nil && isUpdate && r.hasStarted(r.name) {
		err = r.complete(work, r.name, workspace.CompleteOptions{Update: true, Pin: true})
	}
	if err = markEnded(work, err); errors.Is(err, errPodEnded) {
		return err
	}
	if lost := request.End(context.WithoutCancel(ctx), err); lost != nil {
		r.note("warning: the result could not be recorded: %v", lost)
	}
	return err
}

// decline ends a Job whose claim has failed with err.
func (r *jobRun) decline(ctx context.Context, err error) error {
	started := r.hasStarted(r.name)
	isUndone := started && r.step.name == "rollback" || !started && r.step.isApproval() // by a request in a sibling's entry
	if errors.Is(err, workspace.ErrDone) && isUndone {
		err = hint.Blockedf("nothing was changed, because %w: it has succeeded, but a later request has undone it", workspace.ErrSpent)
	}
	plan, _ := session.ReadPlan(r.dir) // without one, nothing was rolled back
	switch {
	case errors.Is(err, workspace.ErrDone):
		r.note("%v", err)
		err = nil
	case !errors.Is(err, workspace.ErrSpent):
		return r.failJob(err)
	case r.step.name == "cutover" && plan != nil && r.history(r.name).Plan(plan.Digest).LastRollbackDone:
		err = r.failJob(hint.Next(err, "{run:cutover --dry-run}, if you want a new cutover: the last one was rolled back"))
	default:
		err = r.failJob(hint.Next(err, "%s, if you want it to run again", hint.Step(r.words)))
	}
	if r.directory == "" || !r.step.isApproval() || !started {
		return err
	}
	// The approval stays in the values, so its Job shows a setting that was changed later.
	r.step = stepCommand{name: "update"}
	return cmp.Or(err, r.performNow(ctx))
}

// performStep runs the command of a Job.
func (r *jobRun) performStep(ctx context.Context) error {
	r.typed = r.words
	if r.file != "" {
		r.typed = append([]string{"-f", r.file}, r.words...)
	}
	root := r.root()
	for _, cmd := range commandsOf(root) {
		if by := cmd.Flags().Lookup("by"); by != nil {
			_ = by.Value.Set("") // the image's user is not a person
		}
	}
	return r.perform(ctx, root)
}

// awaitLocks waits for the locks that a killed pod has left, also those of siblings.
func (r *jobRun) awaitLocks(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaseExpiry)
	defer cancel()
	for _, name := range r.only {
		one := r.about(either(len(r.only) > 1, r.pathOf(name), r.file))
		if s, err := one.openFiles(); err == nil { // otherwise the command reports it
			s.AwaitLocks(ctx)
		}
	}
}
